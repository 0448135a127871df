//! Who causes a transaction: the actor that its events name, and the credential that the leader checks.
//!
//! These types are stored in the log or sent between nodes: never change a struct, and only append
//! variants.

use core::net::IpAddr;
use std::{fmt, str::FromStr};

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{api_key::ApiKey, role::Role, staff::Staff};
use crate::{
    document::DocumentId,
    id::{AccountId, PrefixedId, Uid},
};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[schemars(inline, description = "", with = "String")]
#[schemars(extend("x-rule" = "The id of a member of staff, a key or an account, or `shop`, `guest`, `provider` or `timer`."))]
pub enum Actor {
    /// The shop itself, without a request: deadlines and periodic work.
    Timer,
    /// A payment provider or a carrier, by a callback or by its response to a call.
    Provider,
    /// A buyer who has not signed in.
    Guest,
    /// A key in the configuration.
    Shop,
    Customer(AccountId),
    Staff(Uid),
    /// A program with an [`ApiKey`].
    Key(Uid),
}

impl Actor {
    pub fn is_buyer(self) -> bool {
        matches!(self, Self::Guest | Self::Customer(_))
    }

    pub fn is_program(self) -> bool {
        matches!(self, Self::Shop | Self::Key(_))
    }

    /// Whether the actor is a member of staff or a program.
    pub fn works_for_shop(self) -> bool {
        self.is_program() || matches!(self, Self::Staff(_))
    }
}

impl fmt::Display for Actor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            Self::Timer => f.write_str("timer"),
            Self::Provider => f.write_str("provider"),
            Self::Guest => f.write_str("guest"),
            Self::Shop => f.write_str("shop"),
            Self::Customer(id) => id.fmt(f),
            Self::Staff(id) => DocumentId::<Staff>::from(id).fmt(f),
            Self::Key(id) => DocumentId::<ApiKey>::from(id).fmt(f),
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("no actor: expected the id of a member of staff, a key or an account, or shop, guest, provider or timer")]
pub struct BadActor;

impl FromStr for Actor {
    type Err = BadActor;

    fn from_str(text: &str) -> Result<Self, BadActor> {
        match text {
            "timer" => Ok(Self::Timer),
            "provider" => Ok(Self::Provider),
            "guest" => Ok(Self::Guest),
            "shop" => Ok(Self::Shop),
            _ => AccountId::parse_prefixed(text)
                .map(Self::Customer)
                .or_else(|_| DocumentId::<Staff>::parse_prefixed(text).map(|id| Self::Staff(id.uid())))
                .or_else(|_| DocumentId::<ApiKey>::parse_prefixed(text).map(|id| Self::Key(id.uid())))
                .map_err(|_| BadActor),
        }
    }
}

/// The part of a [`Requester`] that the log and the feed keep, from feature level 8.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Origin {
    pub actor: Actor,
    /// The client's network address. `None` if there was no client.
    pub address: Option<IpAddr>,
}

/// The proof by which a client was admitted, if it can be revoked.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Credential {
    /// A key in the configuration, the token of a guest, or no client at all.
    Permanent,
    /// The id of an [`ApiKey`], whose permissions never change.
    Key(Uid),
    /// A session of a member of staff, with the rights that the member had at the admission.
    StaffSession {
        id: Uid,
        role: Role,
        account: Option<AccountId>,
    },
    CustomerSession(Uid),
    /// A session of a member of staff with a report scope. `limits` is a hash of the scope and the account.
    ScopedSession {
        id: Uid,
        role: Role,
        limits: Uid,
    },
}

impl Credential {
    /// Returns the credential of the session `id`, with the rights that its member has now.
    pub fn of_staff(id: Uid, staff: &Staff) -> Self {
        let (role, account) = (staff.role, staff.account_id);
        let Some(scope) = &staff.report_scope else { return Self::StaffSession { id, role, account } };
        Self::ScopedSession {
            id,
            role,
            limits: Uid::hash_of(&serde_json::to_vec(&(scope, account)).unwrap_or_default()),
        }
    }
}

/// The sender of a write.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Requester {
    pub actor: Actor,
    /// The client's network address. `None` if there is no client.
    pub address: Option<IpAddr>,
    pub credential: Credential,
}

impl Requester {
    /// Returns a requester without an address, whose access cannot be revoked.
    pub const fn of(actor: Actor) -> Self {
        Self { actor, address: None, credential: Credential::Permanent }
    }

    /// Returns the role of a member of staff who has signed in.
    pub fn role(&self) -> Option<Role> {
        match self.credential {
            Credential::StaffSession { role, .. } | Credential::ScopedSession { role, .. } => Some(role),
            Credential::Permanent | Credential::Key(_) | Credential::CustomerSession(_) => None,
        }
    }

    pub fn is_owner(&self) -> bool {
        self.role() == Some(Role::Owner)
    }

    pub fn origin(&self) -> Origin {
        Origin { actor: self.actor, address: self.address }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_actor_is_read_as_it_is_written() {
        let id = Uid(5);
        for (actor, text) in [
            (Actor::Timer, "timer"),
            (Actor::Provider, "provider"),
            (Actor::Guest, "guest"),
            (Actor::Shop, "shop"),
            (Actor::Customer(AccountId(id)), "acc_00000000000000000000000005"),
            (Actor::Staff(id), "stf_00000000000000000000000005"),
            (Actor::Key(id), "key_00000000000000000000000005"),
        ] {
            assert_eq!((actor.to_string().as_str(), text.parse()), (text, Ok(actor)));
        }
        for text in ["", "Shop", "stf_5", "sku_00000000000000000000000005"] {
            assert_eq!(text.parse::<Actor>(), Err(BadActor), "{text}");
        }
    }
}
