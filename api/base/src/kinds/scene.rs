//! The occasions on which the shop sends a message.

use agora_domain::document::{AUDIT_LEVEL, GUARDS_LEVEL, TERMS_LEVEL};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The media, scenes and fields that are newer than messages and templates, with their feature levels.
pub(super) const MESSAGE_ADDITIONS: &[(&str, u32)] = &[
    ("medium=ALIPAY", TERMS_LEVEL),
    ("scene=revocation.received", TERMS_LEVEL),
    ("scene=revocation.declined", TERMS_LEVEL),
    ("scene=gift_card.issued", TERMS_LEVEL),
    ("scene=stock.confirm", TERMS_LEVEL),
    ("scene=newsletter.confirm", TERMS_LEVEL),
    ("scene=cart.reminder", TERMS_LEVEL),
    ("scene=invoice.issued", TERMS_LEVEL),
    ("scene=order.vat_kept", TERMS_LEVEL),
    ("scene=review.request", TERMS_LEVEL),
    ("scene=automation.buyer", TERMS_LEVEL),
    ("scene=automation.staff", TERMS_LEVEL),
    ("scene=aftersale.requested", TERMS_LEVEL),
    ("scene=order.changed", GUARDS_LEVEL),
    ("scene=ops.status", GUARDS_LEVEL),
    ("fault", GUARDS_LEVEL),
    ("refused/fault", GUARDS_LEVEL),
    ("dropped/fault", GUARDS_LEVEL),
    ("failed/fault", GUARDS_LEVEL),
];

/// Who receives the messages of a scene.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
#[schemars(inline)]
pub enum Audience {
    /// A guest or a customer, who may be an agent.
    Buyer,
    Staff,
    /// The owner of an e-mail address. Such a message concerns access to an account or an order, so it
    /// is sent only by e-mail, and cannot be turned off.
    Mailbox,
    /// The owner of a telephone number. Such a message opens an account, so it is sent only by SMS.
    /// The settings of sign-in turn it on, not the channel.
    Phone,
}

impl Audience {
    /// Whether its messages give access to an account or an order. No channel can turn those off.
    pub fn is_about_access(self) -> bool {
        matches!(self, Self::Mailbox | Self::Phone)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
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
    #[serde(rename = "invoice.issued")]
    InvoiceIssued,
    #[serde(rename = "order.vat_kept")]
    VatKept,
    #[serde(rename = "aftersale.updated")]
    AftersaleUpdated,
    #[serde(rename = "stock.back")]
    StockBack,
    #[serde(rename = "commission.credited")]
    CommissionCredited,
    #[serde(rename = "balance.corrected")]
    BalanceCorrected,
    #[serde(rename = "withdrawal.reviewed")]
    WithdrawalReviewed,
    #[serde(rename = "agent.reviewed")]
    AgentReviewed,
    #[serde(rename = "order.new")]
    OrderNew,
    #[serde(rename = "stock.low")]
    StockLow,
    #[serde(rename = "aftersale.requested")]
    AftersaleRequested,
    #[serde(rename = "dispute.opened")]
    DisputeOpened,
    #[serde(rename = "withdrawal.requested")]
    WithdrawalRequested,
    #[serde(rename = "agent.applied")]
    AgentApplied,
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
    #[serde(rename = "order.payment_link")]
    PaymentLink,
    #[serde(rename = "stock.confirm")]
    StockConfirm,
    #[serde(rename = "newsletter.confirm")]
    NewsletterConfirm,
    #[serde(rename = "cart.reminder")]
    CartReminder,
    #[serde(rename = "revocation.received")]
    RevocationReceived,
    #[serde(rename = "revocation.declined")]
    RevocationDeclined,
    #[serde(rename = "gift_card.issued")]
    GiftCardIssued,
    #[serde(rename = "auth.code")]
    SignInCode,
    #[serde(rename = "review.request")]
    ReviewRequest,
    #[serde(rename = "automation.buyer")]
    AutomationBuyer,
    #[serde(rename = "automation.staff")]
    AutomationStaff,
    #[serde(rename = "order.changed")]
    OrderChanged,
    #[serde(rename = "ops.status")]
    OpsStatus,
}

impl Scene {
    pub const ALL: [Self; 42] = [
        Self::OrderConfirmed,
        Self::OrderBankDetails,
        Self::OrderReminder,
        Self::OrderPaid,
        Self::OrderShipped,
        Self::OrderCompleted,
        Self::OrderCancelled,
        Self::RefundSucceeded,
        Self::InvoiceIssued,
        Self::VatKept,
        Self::AftersaleUpdated,
        Self::StockBack,
        Self::CommissionCredited,
        Self::BalanceCorrected,
        Self::WithdrawalReviewed,
        Self::AgentReviewed,
        Self::OrderNew,
        Self::StockLow,
        Self::AftersaleRequested,
        Self::DisputeOpened,
        Self::WithdrawalRequested,
        Self::AgentApplied,
        Self::OpsAlert,
        Self::PasswordReset,
        Self::Invitation,
        Self::VerifyEmail,
        Self::ChangeEmail,
        Self::EmailChanged,
        Self::OrderLink,
        Self::PaymentLink,
        Self::StockConfirm,
        Self::NewsletterConfirm,
        Self::CartReminder,
        Self::RevocationReceived,
        Self::RevocationDeclined,
        Self::GiftCardIssued,
        Self::SignInCode,
        Self::ReviewRequest,
        Self::AutomationBuyer,
        Self::AutomationStaff,
        Self::OrderChanged,
        Self::OpsStatus,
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
            Self::InvoiceIssued => "invoice.issued",
            Self::VatKept => "order.vat_kept",
            Self::AftersaleUpdated => "aftersale.updated",
            Self::StockBack => "stock.back",
            Self::CommissionCredited => "commission.credited",
            Self::BalanceCorrected => "balance.corrected",
            Self::WithdrawalReviewed => "withdrawal.reviewed",
            Self::AgentReviewed => "agent.reviewed",
            Self::OrderNew => "order.new",
            Self::StockLow => "stock.low",
            Self::AftersaleRequested => "aftersale.requested",
            Self::DisputeOpened => "dispute.opened",
            Self::WithdrawalRequested => "withdrawal.requested",
            Self::AgentApplied => "agent.applied",
            Self::OpsAlert => "ops.alert",
            Self::PasswordReset => "auth.password_reset",
            Self::Invitation => "auth.invitation",
            Self::VerifyEmail => "auth.verify_email",
            Self::ChangeEmail => "auth.change_email",
            Self::EmailChanged => "auth.email_changed",
            Self::OrderLink => "order.link",
            Self::PaymentLink => "order.payment_link",
            Self::StockConfirm => "stock.confirm",
            Self::NewsletterConfirm => "newsletter.confirm",
            Self::CartReminder => "cart.reminder",
            Self::RevocationReceived => "revocation.received",
            Self::RevocationDeclined => "revocation.declined",
            Self::GiftCardIssued => "gift_card.issued",
            Self::SignInCode => "auth.code",
            Self::ReviewRequest => "review.request",
            Self::AutomationBuyer => "automation.buyer",
            Self::AutomationStaff => "automation.staff",
            Self::OrderChanged => "order.changed",
            Self::OpsStatus => "ops.status",
        }
    }

    pub fn find(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|scene| scene.as_str() == name)
    }

    /// Returns the feature level from which messages, channels and templates can have it.
    pub fn level(self) -> u32 {
        if matches!(self, Self::OrderChanged | Self::OpsStatus) {
            GUARDS_LEVEL
        } else if matches!(
            self,
            Self::RevocationReceived
                | Self::RevocationDeclined
                | Self::GiftCardIssued
                | Self::AftersaleRequested
                | Self::StockConfirm
                | Self::NewsletterConfirm
                | Self::CartReminder
                | Self::InvoiceIssued
                | Self::VatKept
                | Self::ReviewRequest
                | Self::AutomationBuyer
                | Self::AutomationStaff
        ) {
            TERMS_LEVEL
        } else {
            AUDIT_LEVEL
        }
    }

    /// Returns the scene by which a channel turns this one on. The readers of new orders also get their changes,
    /// and those of alerts the updates of the status page.
    pub fn switch(self) -> Self {
        match self {
            Self::OrderChanged => Self::OrderNew,
            Self::OpsStatus => Self::OpsAlert,
            own => own,
        }
    }

    /// Whether a scene for buyers has no other medium than e-mail.
    pub fn is_only_mailed(self) -> bool {
        matches!(self, Self::InvoiceIssued | Self::VatKept)
    }

    /// Whether it answers a consumer's withdrawal, at the address in that statement.
    pub fn is_about_revocation(self) -> bool {
        matches!(self, Self::RevocationReceived | Self::RevocationDeclined)
    }

    /// Whether its e-mail has a link to unsubscribe, and is not sent to an address that has declined offers.
    pub fn is_advertising(self) -> bool {
        matches!(self, Self::CartReminder | Self::ReviewRequest)
    }

    pub fn is_about_agents(self) -> bool {
        matches!(
            self,
            Self::CommissionCredited
                | Self::BalanceCorrected
                | Self::WithdrawalReviewed
                | Self::AgentReviewed
                | Self::WithdrawalRequested
                | Self::AgentApplied
        )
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
            | Self::InvoiceIssued
            | Self::VatKept
            | Self::AftersaleUpdated
            | Self::StockBack
            | Self::CommissionCredited
            | Self::BalanceCorrected
            | Self::WithdrawalReviewed
            | Self::ReviewRequest
            | Self::AutomationBuyer
            | Self::AgentReviewed => Audience::Buyer,
            Self::OrderNew
            | Self::OrderChanged
            | Self::StockLow
            | Self::AftersaleRequested
            | Self::DisputeOpened
            | Self::WithdrawalRequested
            | Self::AgentApplied
            | Self::AutomationStaff
            | Self::OpsStatus
            | Self::OpsAlert => Audience::Staff,
            Self::PasswordReset
            | Self::Invitation
            | Self::VerifyEmail
            | Self::ChangeEmail
            | Self::EmailChanged
            | Self::OrderLink
            | Self::PaymentLink
            | Self::GiftCardIssued
            | Self::RevocationReceived
            | Self::RevocationDeclined
            | Self::NewsletterConfirm
            | Self::CartReminder
            | Self::StockConfirm => Audience::Mailbox,
            Self::SignInCode => Audience::Phone,
        }
    }
}
