//! The parts by which an order records why it is held, and which benefits it no longer earns.

use serde::{Deserialize, Serialize};

use crate::id::Uid;

/// Stored in rows: append only.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum HoldReason {
    /// The hold began below feature level 10.
    Unrecorded,
    Staff,
    /// The id is that of the automation, which has one run for each order.
    Automation(Uid),
    Dispute,
    /// A consumer's withdrawal waits for staff.
    Withdrawal,
    /// The order is an addition that cannot travel with its first order.
    FirstOrder,
    /// Follows from an open [`ShortfallMark`], while units wait for their shipment.
    Shortfall(Uid),
}

impl HoldReason {
    /// Whether a person or an automation chooses it. The others guard money, so no limit refuses them.
    pub fn is_chosen(self) -> bool {
        matches!(self, Self::Staff | Self::Automation(_))
    }
}

/// The benefit that is missing. An order has at most one open shortfall for each. Stored in rows: append only.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ShortfallSource {
    /// The kept goods cost more than the buyer pays for them, or break a rule.
    Price,
    /// This coupon rewards an order that no longer earns it.
    Reward(Uid),
    /// The money that has bought this gift card is disputed or lost.
    GiftCard(Uid),
    /// A late payment has revived a first order, although its buyer has ordered since.
    NotNew,
}

/// Replaces the earlier mark of the same source.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShortfallMark {
    pub id: Uid,
    pub source: ShortfallSource,
    pub is_open: bool,
}
