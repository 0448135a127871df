//! A provider's statement: the money that it has moved for the shop, from its file or from queries.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::reversal::ReversalStatus;
use crate::money::Money;

/// Maximum number of rows on each side of a comparison. Both sides are in memory.
pub const STATEMENT_ROWS_MAX: usize = 1_000_000;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Statement {
    pub rows: Vec<StatementRow>,
    /// One sum per currency; negative if the provider has returned more fees than it has charged.
    pub fees: Vec<Money>,
    /// Money that the provider holds for undecided disputes. The `number` of each row is the transaction id
    /// of its payment. The books have no such transfer, so a row counts only if they lack its dispute.
    pub holds: Vec<StatementRow>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StatementRow {
    pub kind: TransferKind,
    /// The shop's `pay_no` or `refund_no`. Any text, if another system has moved the money.
    pub number: String,
    pub provider_ref: String,
    /// Positive for payments and for refunds.
    pub amount: Money,
    pub at_ms: i64,
    /// Line of the file, from 1.
    pub line: Option<u64>,
    /// The meaning of the row if the shop has not requested the transfer.
    pub reversal: Option<RowReversal>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RowReversal {
    /// The `pay_no` or the transaction id of the payment.
    pub payment: String,
    /// The id that the provider's callbacks and queries have for the reversal.
    pub provider_ref: String,
    pub status: ReversalStatus,
    /// Set if `payment` is only UnionPay's trace of an earlier transaction: the start of that one's day.
    pub traced_day_ms: Option<i64>,
}

/// Sent between nodes: append only.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
#[schemars(inline, description = "")]
pub enum TransferKind {
    Payment,
    Refund,
    /// The provider has undone a payment or a refund by itself, for example after a dispute.
    Reversal,
}
