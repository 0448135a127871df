//! A name that only one entity can have, such as a SKU code.
//!
//! Invariant: a name has at most one owner. Of two concurrent creations with the same name, one is
//! refused, even if they were sent to different nodes.

use serde::{Deserialize, Serialize};

use crate::{
    entity::{At, Entity, Impossible, Kind},
    id::{ClaimId, Uid},
};

/// The realm of the codes of SKUs.
pub const SKU_CODES: &str = "sku_code";
/// The realm of the references of cash and transfers. Each belongs to the first order that has recorded it.
pub const ORDER_RECEIPTS: &str = "order_receipt";

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Claim {
    /// The realm and the name, such as `sku_code:T-1`. All owners of names in a realm are of one
    /// kind: SKUs in [`SKU_CODES`], orders in [`ORDER_RECEIPTS`], in other realms the documents that
    /// the realm is named after.
    pub name: String,
    pub owner: Uid,
    /// Log index of the entry in which the name was taken.
    pub index: u64,
}

/// Returns the id of a name in a realm: the hash of `realm:name`, so that each name belongs to
/// exactly one entity.
pub fn claim_id(realm: &str, name: &str) -> ClaimId {
    ClaimId(Uid::hash_of(format!("{realm}:{name}").as_bytes()))
}

/// Returns the realm and the name that a [`Claim`] combines.
pub fn parts(name: &str) -> (&str, &str) {
    name.split_once(':').unwrap_or(("", name))
}

#[derive(Clone, Debug, PartialEq)]
pub enum ClaimCommand {
    Take {
        /// The realm and the name.
        name: String,
        owner: Uid,
    },
    /// Makes the name free for another owner.
    Release {
        /// The realm and the name.
        name: String,
        owner: Uid,
    },
    /// Takes the name if it is free or belongs to `from`.
    Pass {
        /// The realm and the name.
        name: String,
        from: Option<Uid>,
        owner: Uid,
    },
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum ClaimEvent {
    Taken {
        /// The realm and the name.
        name: String,
        owner: Uid,
    },
    /// The name is free again. Used from feature level 3.
    Released {
        /// The realm and the name.
        name: String,
        owner: Uid,
    },
}

#[derive(Clone, Debug, PartialEq)]
pub enum ClaimRefusal {
    Taken { owner: Uid },
}

impl Entity for Claim {
    const KIND: Kind = Kind::Claim;
    type Command = ClaimCommand;
    type Event = ClaimEvent;
    type Terms = ();
    type Refusal = ClaimRefusal;
    type Extension = ();

    fn commutes(_command: &ClaimCommand) -> bool {
        false
    }

    fn decide(state: Option<&Self>, command: &ClaimCommand) -> Result<Vec<ClaimEvent>, ClaimRefusal> {
        match (command, state) {
            (ClaimCommand::Pass { name, from, owner }, Some(claim)) if *from == Some(claim.owner) => Ok(vec![
                ClaimEvent::Released { name: name.clone(), owner: claim.owner },
                ClaimEvent::Taken { name: name.clone(), owner: *owner },
            ]),
            (ClaimCommand::Take { .. } | ClaimCommand::Pass { .. }, Some(claim)) => {
                Err(ClaimRefusal::Taken { owner: claim.owner })
            }
            (ClaimCommand::Take { name, owner } | ClaimCommand::Pass { name, owner, .. }, None) => {
                Ok(vec![ClaimEvent::Taken { name: name.clone(), owner: *owner }])
            }
            (ClaimCommand::Release { name, owner }, Some(claim)) if claim.owner == *owner => {
                Ok(vec![ClaimEvent::Released { name: name.clone(), owner: *owner }])
            }
            // The name does not belong to this owner, so there is nothing to release.
            (ClaimCommand::Release { .. }, _) => Ok(Vec::new()),
        }
    }

    fn evolve(state: &mut Option<Self>, event: &ClaimEvent, at: At) -> Result<(), Impossible> {
        match (event, state.as_ref()) {
            (ClaimEvent::Taken { name, owner }, None) => {
                *state = Some(Self { name: name.clone(), owner: *owner, index: at.index });
            }
            (ClaimEvent::Taken { name, owner }, Some(claim)) => {
                return Err(Impossible::because(format!("{name} taken twice, by {} and {owner}", claim.owner)));
            }
            (ClaimEvent::Released { name, owner }, Some(claim)) if (&claim.name, claim.owner) == (name, *owner) => {
                *state = None;
            }
            (ClaimEvent::Released { name, owner }, _) => {
                return Err(Impossible::because(format!("{name} released by {owner}, who does not have it")));
            }
        }
        Ok(())
    }

    fn take(&mut self, _event: &ClaimEvent) {}

    fn give(&mut self, _event: &ClaimEvent) {}

    fn terms(_state: Option<&Self>) -> Option<()> {
        Some(())
    }

    fn index(&self) -> u64 {
        self.index
    }
}
