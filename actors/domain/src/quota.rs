//! A quota: how much of a limited amount has been used.
//!
//! Examples are the uses of a coupon batch, one customer's uses of it, the budget of a campaign, and
//! the units of a flash sale. Many requests may use a quota at once.
//!
//! The limit belongs to the rule that sets it, and is part of every use. A quota is therefore never
//! created: one that was never used counts as 0. All uses that are in flight at the same time must
//! have the same limit, because they may commit in any order. So a rule changes only when none is in
//! flight.
//!
//! Invariant: the used amount never exceeds the limit under which it was granted.

use serde::{Deserialize, Serialize};

use crate::{
    entity::{At, Entity, Impossible, Kind},
    id::{AccountId, SkuId, Uid},
};

/// The first 64 bits of the id of each quota that can belong to a network.
const NETWORK_MARK: u128 = u64::MAX as u128;

/// Names a quota. A [`Uid`] in it is the id of the rule that sets the limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum QuotaKey {
    /// Orders that use a promotion, units of a flash sale, or coupons claimed from a batch.
    Uses(Uid),
    /// One customer's part of [`Self::Uses`].
    CustomerUses(Uid, AccountId),
    /// Discounts that a promotion has given, in minor units.
    Budget(Uid),
    /// Units of a SKU that a customer has ordered.
    Purchased(SkuId, AccountId),
    /// Units of a SKU that open orders wait for, from backorders and presales.
    Awaited(SkuId),
    /// The backorders among [`Self::Awaited`].
    Backordered(SkuId),
    /// Units of a SKU that were sold in presales.
    Presold(SkuId),
    /// Growth points of a customer.
    Growth(AccountId),
    /// The points among [`Self::Growth`] whose orders can still be cancelled.
    PendingGrowth(AccountId),
    /// Customers whom the queue of a flash sale admits in one second since the Unix epoch.
    Admissions(Uid, u64),
    /// Money that a person has credited to wallets alone, see [`crate::payments::ApprovalRules`].
    Credited(Uid, Uid),
    /// Money that a person has granted in after-sales cases under the limits for support.
    Granted(Uid, Uid),
    /// Money that a person has waived in manual orders.
    Waived(Uid, Uid),
    /// Money that a member of staff has refunded alone.
    Refunded(Uid, Uid),
    /// Unpaid orders of a customer, or of the guests in a network.
    UnpaidOrders(Uid),
    /// Units of a SKU that visitors' unpaid orders hold for long.
    UnpaidUnits(SkuId),
    /// Units of a SKU that the unpaid orders from one network hold, for whatever time.
    NetworkUnits(Uid, SkuId),
    /// The part of a supply that the unpaid orders from all networks hold. The id is that of a SKU, or
    /// that of a promotion's [`Self::Uses`] or [`Self::Budget`].
    Unpaid(Uid),
    /// Shares of a SKU's stock or of a promotion's limits that the visitors in a network have ordered
    /// and not paid, in basis points. The first id stands for the network and a period.
    Abandoned(Uid, Uid),
    /// Orders that have used the limits which the accounts of this mailbox share.
    SharedOrders(Uid),
    /// Reserved units of a SKU that agents' unpaid restocks hold.
    UnpaidRestocks(SkuId),
}

impl QuotaKey {
    /// Returns the id of the quota's row. Never change or reuse a tag.
    pub fn id(self) -> Uid {
        let none = Uid(0);
        let (tag, first, second) = match self {
            Self::Uses(rule) => (1, rule, none),
            Self::CustomerUses(rule, account) => (2, rule, account.0),
            Self::Budget(rule) => (3, rule, none),
            Self::Purchased(sku, account) => (4, sku.0, account.0),
            Self::Backordered(sku) => (5, sku.0, none),
            Self::Presold(sku) => (6, sku.0, none),
            Self::Growth(account) => (7, account.0, none),
            Self::Admissions(rule, second) => (8, rule, Uid(second.into())),
            Self::Credited(person, day) => (30, person, day),
            Self::Granted(person, day) => (31, person, day),
            Self::Waived(person, day) => (33, person, day),
            Self::Refunded(person, day) => (34, person, day),
            Self::Awaited(sku) => (9, sku.0, none),
            Self::PendingGrowth(account) => (10, account.0, none),
            Self::UnpaidOrders(counter) => (20, counter, none),
            Self::UnpaidUnits(sku) => (21, sku.0, none),
            Self::Abandoned(counter, subject) => (22, counter, subject),
            Self::SharedOrders(mailbox) => (23, mailbox, none),
            Self::NetworkUnits(network, sku) => (24, network, sku.0),
            Self::Unpaid(supply) => (25, supply, none),
            Self::UnpaidRestocks(sku) => (32, sku.0, none),
        };
        let mut bytes = [tag; 33];
        bytes[1..17].copy_from_slice(&first.0.to_be_bytes());
        bytes[17..].copy_from_slice(&second.0.to_be_bytes());
        let hash = Uid::hash_of(&bytes);
        let is_of_network = matches!(self, Self::UnpaidOrders(_) | Self::NetworkUnits(..) | Self::Abandoned(..));
        if is_of_network { Uid(NETWORK_MARK << 64 | hash.0 >> 64) } else { hash }
    }

    /// Whether the id of a quota can reveal a buyer's network address: there are so few addresses that
    /// all of them can be tried.
    pub fn reveals_address(id: Uid) -> bool {
        id.0 >> 64 == NETWORK_MARK
    }
}

/// The amount of a quota that a request needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct QuotaUse {
    pub quota: QuotaKey,
    pub amount: u64,
    /// `u64::MAX` if the quota only counts.
    pub limit: u64,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Quota {
    /// Units, or money in minor units.
    pub used: u64,
    /// Log index of the last entry that changed the quota.
    pub index: u64,
    /// Amount that pending grants take. Zero in every stored row.
    #[serde(skip)]
    taken: i128,
}

impl Quota {
    /// Returns the amount that can still be used.
    fn available(&self, limit: u64) -> u64 {
        let left = i128::from(limit) - i128::from(self.used) - self.taken;
        u64::try_from(left.max(0)).unwrap_or(u64::MAX)
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum QuotaCommand {
    Use {
        /// The order or other entity that uses the quota.
        by: Uid,
        amount: u64,
        /// Maximum of the sum of all uses.
        limit: u64,
    },
    /// Uses an amount under a limit that may differ between uses in flight. The limit holds when the
    /// use is granted, and is not part of the event.
    Count { by: Uid, amount: u64, limit: u64 },
    /// Returns an amount that was used, for example when an order is cancelled.
    Release { by: Uid, amount: u64 },
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum QuotaEvent {
    Used { by: Uid, amount: u64, limit: u64 },
    Released { by: Uid, amount: u64 },
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum QuotaRefusal {
    Exhausted { requested: u64, available: u64 },
}

impl Entity for Quota {
    const KIND: Kind = Kind::Quota;
    type Command = QuotaCommand;
    type Event = QuotaEvent;
    type Terms = ();
    type Refusal = QuotaRefusal;
    type Extension = ();

    fn initial_state() -> Option<Self> {
        Some(Self::default())
    }

    fn commutes(_command: &QuotaCommand) -> bool {
        true
    }

    fn decide(state: Option<&Self>, command: &QuotaCommand) -> Result<Vec<QuotaEvent>, QuotaRefusal> {
        Ok(vec![match *command {
            QuotaCommand::Use { by, amount, limit } | QuotaCommand::Count { by, amount, limit } => {
                let available = state.map_or(limit, |quota| quota.available(limit));
                if amount > available {
                    return Err(QuotaRefusal::Exhausted { requested: amount, available });
                }
                let is_fixed = matches!(command, QuotaCommand::Use { .. });
                QuotaEvent::Used { by, amount, limit: if is_fixed { limit } else { u64::MAX } }
            }
            QuotaCommand::Release { by, amount } => QuotaEvent::Released { by, amount },
        }])
    }

    fn evolve(state: &mut Option<Self>, event: &QuotaEvent, at: At) -> Result<(), Impossible> {
        let before = state.as_ref().map_or(0, |quota| quota.used);
        let used = match *event {
            QuotaEvent::Used { amount, limit, .. } => before.checked_add(amount).filter(|used| *used <= limit),
            QuotaEvent::Released { amount, .. } => before.checked_sub(amount),
        };
        let used = used.ok_or_else(|| Impossible::because(format!("{event:?} with {before} used")))?;
        *state = Some(Self { used, index: at.index, taken: 0 });
        Ok(())
    }

    fn take(&mut self, event: &QuotaEvent) {
        if let QuotaEvent::Used { amount, .. } = event {
            self.taken += i128::from(*amount);
        }
    }

    fn give(&mut self, event: &QuotaEvent) {
        if let QuotaEvent::Released { amount, .. } = event {
            self.taken -= i128::from(*amount);
        }
    }

    fn terms(_state: Option<&Self>) -> Option<()> {
        Some(())
    }

    fn index(&self) -> u64 {
        self.index
    }
}
