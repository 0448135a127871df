//! The statuses of a case.
//!
//! ```text
//! REQUESTED ─▶ APPROVED ─────────── without goods ──────────▶ REFUNDING ─▶ REFUNDED ─▶ CLOSED
//!  │ ▲            ▼                                              ▲  ⇅
//!  │ │     AWAITING_RETURN ─▶ IN_TRANSIT ─▶ RECEIVED ─▶ INSPECTED   REFUND_FAILED
//!  │ │appeal      └▶ CANCELLED, CLOSED                   │  └▶ REPLACEMENT_SHIPPED ─▶ CLOSED
//!  ├▶ REJECTED ◀─────────────────────────────────────────┘
//!  │     └▶ CLOSED
//!  └▶ CANCELLED
//! ```

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The numbers are stored in list keys: append only.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(description = "")]
pub enum CaseStatus {
    Requested,
    /// Appears only in the history, because the approval also takes the next step.
    Approved,
    /// Appears only in the history of an approved exchange.
    ReplacementReserved,
    AwaitingReturn,
    InTransit,
    Received,
    Inspected,
    Refunding,
    RefundFailed,
    Refunded,
    ReplacementShipped,
    Rejected,
    Cancelled,
    Closed,
}

impl CaseStatus {
    pub const ALL: [Self; 14] = [
        Self::Requested,
        Self::Approved,
        Self::ReplacementReserved,
        Self::AwaitingReturn,
        Self::InTransit,
        Self::Received,
        Self::Inspected,
        Self::Refunding,
        Self::RefundFailed,
        Self::Refunded,
        Self::ReplacementShipped,
        Self::Rejected,
        Self::Cancelled,
        Self::Closed,
    ];

    /// Returns the name that the API uses.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Requested => "REQUESTED",
            Self::Approved => "APPROVED",
            Self::ReplacementReserved => "REPLACEMENT_RESERVED",
            Self::AwaitingReturn => "AWAITING_RETURN",
            Self::InTransit => "IN_TRANSIT",
            Self::Received => "RECEIVED",
            Self::Inspected => "INSPECTED",
            Self::Refunding => "REFUNDING",
            Self::RefundFailed => "REFUND_FAILED",
            Self::Refunded => "REFUNDED",
            Self::ReplacementShipped => "REPLACEMENT_SHIPPED",
            Self::Rejected => "REJECTED",
            Self::Cancelled => "CANCELLED",
            Self::Closed => "CLOSED",
        }
    }

    /// Whether the case holds its units, and has neither paid for them nor replaced them.
    pub fn is_unsettled(self) -> bool {
        matches!(self, Self::Requested | Self::AwaitingReturn | Self::InTransit | Self::Received | Self::Inspected)
    }
}
