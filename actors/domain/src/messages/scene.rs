//! The occasions on which the shop sends a message.

use serde::{Deserialize, Serialize};

/// Who receives the messages of a scene.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Audience {
    Buyer,
    Staff,
    /// The owner of an e-mail address. Such a message concerns access to an account or an order, so it
    /// is sent only by e-mail, and cannot be turned off.
    Mailbox,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Scene {
    #[serde(rename = "order.confirmed")]
    OrderConfirmed,
    #[serde(rename = "order.bank_details")]
    OrderBankDetails,
    #[serde(rename = "order.reminder")]
    OrderReminder,
    #[serde(rename = "order.paid")]
    OrderPaid,
    #[serde(rename = "order.shipped")]
    OrderShipped,
    #[serde(rename = "order.completed")]
    OrderCompleted,
    #[serde(rename = "order.cancelled")]
    OrderCancelled,
    #[serde(rename = "refund.succeeded")]
    RefundSucceeded,
    #[serde(rename = "aftersale.updated")]
    AftersaleUpdated,
    #[serde(rename = "stock.back")]
    StockBack,
    #[serde(rename = "order.new")]
    OrderNew,
    #[serde(rename = "stock.low")]
    StockLow,
    #[serde(rename = "dispute.opened")]
    DisputeOpened,
    #[serde(rename = "ops.alert")]
    OpsAlert,
    #[serde(rename = "auth.password_reset")]
    PasswordReset,
    #[serde(rename = "auth.invitation")]
    Invitation,
    #[serde(rename = "auth.verify_email")]
    VerifyEmail,
    #[serde(rename = "auth.change_email")]
    ChangeEmail,
    #[serde(rename = "auth.email_changed")]
    EmailChanged,
    #[serde(rename = "order.link")]
    OrderLink,
}

impl Scene {
    pub const ALL: [Self; 20] = [
        Self::OrderConfirmed,
        Self::OrderBankDetails,
        Self::OrderReminder,
        Self::OrderPaid,
        Self::OrderShipped,
        Self::OrderCompleted,
        Self::OrderCancelled,
        Self::RefundSucceeded,
        Self::AftersaleUpdated,
        Self::StockBack,
        Self::OrderNew,
        Self::StockLow,
        Self::DisputeOpened,
        Self::OpsAlert,
        Self::PasswordReset,
        Self::Invitation,
        Self::VerifyEmail,
        Self::ChangeEmail,
        Self::EmailChanged,
        Self::OrderLink,
    ];

    /// Returns the name that the API uses.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::OrderConfirmed => "order.confirmed",
            Self::OrderBankDetails => "order.bank_details",
            Self::OrderReminder => "order.reminder",
            Self::OrderPaid => "order.paid",
            Self::OrderShipped => "order.shipped",
            Self::OrderCompleted => "order.completed",
            Self::OrderCancelled => "order.cancelled",
            Self::RefundSucceeded => "refund.succeeded",
            Self::AftersaleUpdated => "aftersale.updated",
            Self::StockBack => "stock.back",
            Self::OrderNew => "order.new",
            Self::StockLow => "stock.low",
            Self::DisputeOpened => "dispute.opened",
            Self::OpsAlert => "ops.alert",
            Self::PasswordReset => "auth.password_reset",
            Self::Invitation => "auth.invitation",
            Self::VerifyEmail => "auth.verify_email",
            Self::ChangeEmail => "auth.change_email",
            Self::EmailChanged => "auth.email_changed",
            Self::OrderLink => "order.link",
        }
    }

    pub fn find(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|scene| scene.as_str() == name)
    }

    pub fn audience(self) -> Audience {
        match self {
            Self::OrderConfirmed
            | Self::OrderBankDetails
            | Self::OrderReminder
            | Self::OrderPaid
            | Self::OrderShipped
            | Self::OrderCompleted
            | Self::OrderCancelled
            | Self::RefundSucceeded
            | Self::AftersaleUpdated
            | Self::StockBack => Audience::Buyer,
            Self::OrderNew | Self::StockLow | Self::DisputeOpened | Self::OpsAlert => Audience::Staff,
            Self::PasswordReset
            | Self::Invitation
            | Self::VerifyEmail
            | Self::ChangeEmail
            | Self::EmailChanged
            | Self::OrderLink => Audience::Mailbox,
        }
    }
}
