//! Requests that correct orders, and reports about money that a provider has taken back.

use serde::{Deserialize, Serialize};

/// The status of a refund in the provider's dashboard, or of a dispute. Of two reports about one of
/// them, the later variant counts, in whatever order they arrive.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "UPPERCASE")]
pub enum ReversalStatus {
    Refunded,
    Failed,
    Inquiry,
    Dismissed,
    Open,
    Lost,
    Won,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum BooksOp {
    /// Places an order with cash on delivery. The second item of a SKU is engraved.
    PlaceForCash { account: String, items: Vec<(String, u32)> },
    /// Removes units from an order that is not paid in full. Lines are numbered from 1.
    Remove { order: String, line: usize, quantity: i64 },
    /// Records cash. A reference always has the same amount.
    ReceiveCash { order: String, reference: String, amount: i64 },
    /// Ends the hold of an order.
    Release { order: String },
    /// Lets the mock provider report a refund or a dispute. A reference always has the same amount.
    Reverse { payment: String, reference: String, amount: i64, status: ReversalStatus },
    /// Creates the own field of engraved items.
    OfferEngraving,
}

impl BooksOp {
    /// The surcharge for one engraved unit.
    pub const ENGRAVING: i64 = 50;
}
