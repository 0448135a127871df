//! Requests for refunds, and the reports of providers about them.
//!
//! These types are sent between nodes and are part of idempotency fingerprints: append only.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    document::{AUDIT_LEVEL, PAYMENTS_LEVEL},
    id::{OrderId, Uid},
    money::Money,
    order::{PaymentMethod, RefundScope},
};

/// `by` identifies the member of staff or the key that sends the request.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum RefundRequest {
    Create(Box<NewRefund>),
    Approve {
        refund: Uid,
        by: String,
    },
    Reject {
        refund: Uid,
        by: String,
        reason: String,
    },
    /// Sends failed payouts again, and makes the next call due now.
    Retry {
        refund: Uid,
    },
    /// Repeats the call of a dead letter.
    Redeliver {
        refund: Uid,
    },
    Confirm {
        refund: Uid,
        payout: Box<ManualPayout>,
    },
    /// Records the result of a call or a verified callback.
    Report {
        refund_no: String,
        report: RefundReport,
    },
}

impl RefundRequest {
    pub(crate) fn required_level(&self) -> u32 {
        match self {
            Self::Create(new) => new.to.method().map_or(0, PaymentMethod::required_level).max(PAYMENTS_LEVEL),
            Self::Approve { .. }
            | Self::Reject { .. }
            | Self::Retry { .. }
            | Self::Redeliver { .. }
            | Self::Report { .. } => PAYMENTS_LEVEL,
            Self::Confirm { payout, .. } => payout.method.map_or(0, PaymentMethod::required_level).max(PAYMENTS_LEVEL),
        }
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct NewRefund {
    pub order: OrderId,
    pub scope: RefundScope,
    pub to: RefundDestination,
    /// Whether shipped units return to the stock.
    pub restock: bool,
    pub reason: String,
    /// The amount that the client has seen in a preview.
    pub expected_amount: Option<Money>,
    /// The member of staff or the key that sends the request.
    pub by: String,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub enum RefundDestination {
    /// The way that the payment took.
    #[default]
    Original,
    Wallet,
    GiftCard,
}

impl RefundDestination {
    /// Returns the method that replaces those of the payments.
    pub fn method(self) -> Option<PaymentMethod> {
        match self {
            Self::Original => None,
            Self::Wallet => Some(PaymentMethod::Balance),
            Self::GiftCard => Some(PaymentMethod::GiftCard),
        }
    }
}

/// A confirmation that staff have paid a buyer outside the system.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ManualPayout {
    /// Required if several payouts wait for staff, and for a dead letter, whose result is unknown.
    pub refund_no: Option<String>,
    /// Cash, bank transfer, or the payout's provider. `None` means cash for cash, else a transfer.
    pub method: Option<PaymentMethod>,
    /// Free text, such as the number of a bank statement.
    pub reference: String,
}

/// The state of a payout at its provider. Reports may be repeated and arrive in any order.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RefundReport {
    Processing {
        provider_ref: Option<String>,
    },
    Succeeded {
        provider_ref: Option<String>,
        /// By the provider's clock, in milliseconds since the Unix epoch.
        at_ms: i64,
    },
    /// The provider will never pay under this number.
    Failed {
        reason: String,
    },
    /// The provider has taken the money from the shop and cannot deliver it to the buyer.
    Abnormal {
        reason: String,
    },
    /// The result of the call is unknown, so it is repeated under the same number.
    CallFailed {
        error: String,
    },
    /// The provider has created nothing, and expects a retry under the same number. Used from feature
    /// level 8, like all following variants.
    Refused {
        reason: String,
    },
    /// The result is unknown, and the provider would give every repetition the same error.
    Unsettled {
        error: String,
    },
}

impl RefundReport {
    /// Returns the report in a form that a cluster at a feature level can decide and store.
    pub fn at_level(self, level: u32) -> Self {
        match self {
            Self::Refused { reason } if level < AUDIT_LEVEL => Self::Failed { reason },
            Self::Unsettled { error } if level < AUDIT_LEVEL => Self::CallFailed { error },
            Self::Processing { .. }
            | Self::Succeeded { .. }
            | Self::Failed { .. }
            | Self::Abnormal { .. }
            | Self::CallFailed { .. }
            | Self::Refused { .. }
            | Self::Unsettled { .. } => self,
        }
    }
}
