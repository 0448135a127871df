//! Money that a provider takes from a payment without a request of the shop: a refund that was made
//! in its dashboard, or a dispute.
//!
//! ```text
//! SUSPECTED ─▶ REFUNDED ─▶ FAILED
//!     └──────▶ INQUIRY ─▶ DISMISSED ─▶ OPEN ─▶ LOST ─▶ WON
//! ```
//!
//! Invariant: the status only moves to the right, and can skip any step. So the books end the same
//! in whatever order, and however often, the reports arrive.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{payment::Payment, refund::Refund, reversal_id::ReversalId, sign_off::SignOff};
use crate::{
    document::{AUDIT_LEVEL, CodedRefusal, DocumentBody, DocumentId, DocumentKind, ListKey, PersonalData},
    id::{OrderId, PrefixedId, Uid, as_text},
    json_text::{is_default, optional_money},
    money::Money,
    order::PaymentMethod,
    people::{AuditTopic, Permission},
    time::Timestamp,
};

/// Maximum number of reversals of one payment. WeChat Pay allows 50 refunds.
pub const REVERSALS_MAX: usize = 100;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
#[schemars(inline)]
pub enum ReversalKind {
    Refund,
    Dispute,
}

/// Of two statuses of one kind, the later variant wins. Sent between nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
#[schemars(description = "")]
pub enum ReversalStatus {
    /// Nothing is booked yet, because the amount is unknown or the payment is not captured.
    Suspected,
    Refunded,
    /// The refund has not reached the buyer, and its money is back.
    Failed,
    /// The buyer's bank asks about the payment. No money has moved.
    Inquiry,
    /// The inquiry has ended without a dispute.
    Dismissed,
    /// The provider withholds the money until the bank decides.
    Open,
    Lost,
    /// Follows `Lost` too, because a bank can revise its decision.
    Won,
}

impl ReversalStatus {
    pub const ALL: [Self; 8] = [
        Self::Suspected,
        Self::Refunded,
        Self::Failed,
        Self::Inquiry,
        Self::Dismissed,
        Self::Open,
        Self::Lost,
        Self::Won,
    ];

    /// Returns the name that the API uses.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Suspected => "SUSPECTED",
            Self::Refunded => "REFUNDED",
            Self::Failed => "FAILED",
            Self::Inquiry => "INQUIRY",
            Self::Dismissed => "DISMISSED",
            Self::Open => "OPEN",
            Self::Lost => "LOST",
            Self::Won => "WON",
        }
    }

    pub fn kind(self) -> ReversalKind {
        if self <= Self::Failed { ReversalKind::Refund } else { ReversalKind::Dispute }
    }

    /// Whether the buyer has the money.
    pub fn is_paid_back(self) -> bool {
        matches!(self, Self::Refunded | Self::Lost)
    }

    /// Whether the provider has taken the money and returned it to the shop.
    pub fn is_returned(self) -> bool {
        matches!(self, Self::Failed | Self::Won)
    }

    /// Whether the buyer's bank has still to decide.
    pub fn is_undecided(self) -> bool {
        matches!(self, Self::Inquiry | Self::Open)
    }

    fn verb(self) -> &'static str {
        match self {
            Self::Suspected => "suspected",
            Self::Refunded => "refunded",
            Self::Failed => "failed",
            Self::Inquiry => "inquired",
            Self::Dismissed => "dismissed",
            Self::Open => "disputed",
            Self::Lost => "lost",
            Self::Won => "won",
        }
    }
}

/// The state of a reversal at its provider. Sent between nodes and part of idempotency fingerprints.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReversalReport {
    /// The provider's id of the refund or dispute. It is empty if the provider reports only that the
    /// payment has refunds (`Suspected`) or is refunded in full (`Refunded`).
    pub provider_ref: String,
    pub status: ReversalStatus,
    /// `None` for all that the provider has left of the payment.
    pub amount: Option<Money>,
    pub reason: String,
    /// By the provider's clock, in milliseconds since the Unix epoch. `None` for now.
    pub withdrawn_ms: Option<i64>,
    pub returned_ms: Option<i64>,
    pub respond_by_ms: Option<i64>,
    /// The part of a lost dispute that the provider has returned to the shop.
    pub won_minor: i64,
    /// `None` if the report does not name it. See [`Reversal::fee_minor`].
    pub fee_minor: Option<i64>,
    /// The number under which a queried refund claims to be the shop's. It is checked before the report is sent.
    #[serde(skip)]
    pub refund_no: Option<String>,
}

impl ReversalReport {
    pub fn new(provider_ref: impl Into<String>, status: ReversalStatus, amount: Option<Money>) -> Self {
        let (provider_ref, reason) = (provider_ref.into(), String::new());
        Self {
            provider_ref,
            status,
            amount,
            reason,
            withdrawn_ms: None,
            returned_ms: None,
            respond_by_ms: None,
            won_minor: 0,
            fee_minor: None,
            refund_no: None,
        }
    }
}

/// Sent between nodes and part of idempotency fingerprints: append only.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum ReversalRequest {
    Report {
        payment: Uid,
        report: ReversalReport,
    },
    /// Ends the query of a captured payment, after its reports were recorded.
    Queried {
        payment: Uid,
        /// The time for which the query was scheduled. One that was requested since is still made.
        scheduled: Option<Timestamp>,
    },
    Review {
        reversal: Uid,
        review: SignOff,
    },
    /// Makes the change that the next payout of a refund needs before it can be sent.
    CheckPayout {
        refund: Uid,
    },
}

impl ReversalRequest {
    pub(crate) fn required_level(&self) -> u32 {
        match self {
            Self::Report { .. } | Self::Queried { .. } | Self::Review { .. } | Self::CheckPayout { .. } => AUDIT_LEVEL,
        }
    }
}

/// Money that a provider takes from a payment without a request of the shop.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Reversal {
    pub kind: ReversalKind,
    pub status: ReversalStatus,
    #[serde(with = "as_text")]
    #[schemars(with = "OrderId")]
    pub order_id: OrderId,
    pub payment_id: DocumentId<Payment>,
    pub provider: PaymentMethod,
    /// The provider's id of the refund or dispute. May be empty.
    pub provider_ref: String,
    /// Null while it is `SUSPECTED`.
    #[serde(with = "optional_money")]
    #[schemars(with = "Option<Money>")]
    pub amount: Option<Money>,
    /// In the provider's words.
    pub reason: String,
    /// The provider's deadline for a response to the dispute.
    pub respond_by: Option<Timestamp>,
    /// When the money has left, by the provider's clock.
    ///
    /// It decides the daily file that lists the reversal.
    pub withdrawn_at: Option<Timestamp>,
    /// When the money has come back, by the provider's clock.
    pub returned_at: Option<Timestamp>,
    /// The refund that it has added to the order.
    pub refund_id: Option<DocumentId<Refund>>,
    /// The payouts that it has paid, including that of its own refund.
    pub refund_nos: Vec<String>,
    /// The part that the order could not take, in minor units. Later payouts send that much less.
    ///
    /// It is negative if the excess of earlier reversals has helped to pay a payout.
    pub excess_minor: i64,
    /// The part of a lost dispute that the provider has returned, in minor units.
    #[serde(default, skip_serializing_if = "is_default")]
    pub won_minor: i64,
    /// The provider's fee for the dispute, in minor units.
    ///
    /// The day's reconciliation posts it.
    #[serde(default, skip_serializing_if = "is_default")]
    pub fee_minor: i64,
    /// The returned money of a lost dispute of which the buyer may still be owed a part, in minor
    /// units. Check that before the review.
    ///
    /// After a review, the next report counts from 0.
    #[serde(default, skip_serializing_if = "is_default")]
    pub unsettled_minor: i64,
    /// Null while it is a task. Every new status removes it.
    pub review: Option<SignOff>,
}

impl Reversal {
    pub const TO_REVIEW: ListKey = ListKey { list: 2, value: 0 };

    pub fn of_order(order: OrderId) -> ListKey {
        ListKey { list: 1, value: order.0.0 }
    }

    /// Returns a place in the list that is sorted by provider and the times at which money moved.
    pub fn moved_key(provider: PaymentMethod, at_ms: i64) -> ListKey {
        ListKey { list: 3, ..Payment::paid_key(provider, at_ms) }
    }

    /// Whether it stands for all refunds of its payment that the shop does not know by their ids.
    pub fn is_rest(&self) -> bool {
        self.status == ReversalStatus::Refunded && self.provider_ref.is_empty()
    }

    /// Whether a refund by the shop could pay the buyer twice.
    pub fn blocks_refunds(&self) -> bool {
        self.status == ReversalStatus::Open || (self.status == ReversalStatus::Suspected && self.review.is_none())
    }
}

impl DocumentBody for Reversal {
    const KIND: DocumentKind = DocumentKind {
        number: 47,
        name: ReversalId::KIND,
        id_prefix: ReversalId::PREFIX,
        event_prefix: "payment.reversal",
        event_verbs: &[
            "suspected",
            "refunded",
            "failed",
            "inquired",
            "dismissed",
            "disputed",
            "lost",
            "won",
            "changed",
        ],
        read_permission: Permission::PaymentsRead,
        audit_topic: AuditTopic::Money,
        level: AUDIT_LEVEL,
        additions: &[],
        personal_data: Some(&PersonalData { owners: "order_id", texts: "review/note", ..PersonalData::EMPTY }),
    };
    /// The next content. Only the flow of reversals may write it, because it also moves the money.
    type Action = Self;

    fn creation_verb(&self) -> &'static str {
        self.status.verb()
    }

    fn perform(self, next: Self) -> Result<(Self, &'static str), CodedRefusal> {
        let verb = if next.status == self.status { "changed" } else { next.status.verb() };
        Ok((next, verb))
    }

    fn list_keys(&self) -> Vec<ListKey> {
        let mut keys = vec![ListKey::ALL, Self::of_order(self.order_id)];
        keys.extend(self.review.is_none().then_some(Self::TO_REVIEW));
        let moved = [self.withdrawn_at, self.returned_at].into_iter().flatten();
        keys.extend(moved.map(|at| Self::moved_key(self.provider, at.ms())));
        keys
    }
}
