//! A refund: its figures, and the payouts that bring the money to the buyer.
//!
//! ```text
//! REQUESTED ─▶ APPROVED ─▶ PROCESSING ─▶ SUCCEEDED
//!     └▶ REJECTED  ▲           └▶ FAILED ─▶ (paid by hand) SUCCEEDED
//!                  └──── retry ─────┘
//! ```
//!
//! The order decides how much can be refunded. `refund_creation` turns its decision into a
//! document, and `refund_steps` has the transitions.

use std::ops::Not;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{
    payment::Payment,
    refund_payout::{Payout, PayoutCall, PayoutNumber},
    refund_request::RefundDestination,
};
use crate::{
    calls::CallAttempts,
    document::ListKey,
    id::{AccountId, OrderId, Uid, as_text},
    json_text::money_object,
    money::Money,
    order::{LineUnits, PaymentMethod, RefundScope},
};

const BY_ORDER: u8 = 1;
const BY_STATUS: u8 = 2;
const BY_PAYOUT_TIME: u8 = 3;

/// The numbers are stored in list keys: append only.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline, description = "")]
pub enum RefundStatus {
    /// It waits for a second person, and has moved neither money nor stock.
    Requested,
    /// Also the refund of a lost dispute that is undone.
    Rejected,
    /// It waits for the call to the provider, or for staff to pay it.
    Approved,
    Processing,
    Succeeded,
    /// A payout has failed. The shop still owes the money.
    Failed,
}

impl RefundStatus {
    pub const ALL: [Self; 6] =
        [Self::Requested, Self::Rejected, Self::Approved, Self::Processing, Self::Succeeded, Self::Failed];

    /// Returns the name that the API uses.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Requested => "REQUESTED",
            Self::Rejected => "REJECTED",
            Self::Approved => "APPROVED",
            Self::Processing => "PROCESSING",
            Self::Succeeded => "SUCCEEDED",
            Self::Failed => "FAILED",
        }
    }

    /// Returns the last part of the type of the event that leads to this status.
    pub(super) fn verb(self) -> &'static str {
        match self {
            Self::Requested => "requested",
            Self::Rejected => "rejected",
            Self::Approved => "approved",
            Self::Processing => "processing",
            Self::Succeeded => "succeeded",
            Self::Failed => "failed",
        }
    }

    /// Whether the buyer is entitled to the money, or has received it.
    pub fn is_granted(self) -> bool {
        !matches!(self, Self::Requested | Self::Rejected)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum RefundCause {
    Request,
    Cancellation,
    /// Money that the shop holds beyond its order, such as a payment that the order could not take.
    /// The order does not record this refund.
    Surplus,
    /// It was made in the provider's dashboard. Used from feature level 8, like `Chargeback`.
    External,
    /// The buyer's bank has taken the money back in a dispute.
    Chargeback,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RefundedLine {
    pub line_id: u32,
    /// 0 if only money is refunded.
    pub quantity: u32,
    /// Including `tax`.
    #[serde(with = "money_object")]
    #[schemars(with = "Money")]
    pub amount: Money,
    #[serde(with = "money_object")]
    #[schemars(with = "Money")]
    pub tax: Money,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct RefundedShipping {
    #[serde(with = "money_object")]
    #[schemars(with = "Money")]
    pub amount: Money,
    #[serde(with = "money_object")]
    #[schemars(with = "Money")]
    pub tax: Money,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Refund {
    #[serde(with = "as_text")]
    #[schemars(with = "OrderId")]
    pub order_id: OrderId,
    #[serde(with = "as_text")]
    #[schemars(with = "AccountId")]
    pub customer_id: AccountId,
    /// `SURPLUS`: a payment that its order could not take. `EXTERNAL` and `CHARGEBACK`: the
    /// provider has returned the money.
    pub cause: RefundCause,
    pub status: RefundStatus,
    /// `lines` + `shipping` − `withheld`, including `tax`.
    ///
    /// It is the sum of the payouts.
    #[serde(with = "money_object")]
    #[schemars(with = "Money")]
    pub amount: Money,
    #[serde(with = "money_object")]
    #[schemars(with = "Money")]
    pub tax: Money,
    pub lines: Vec<RefundedLine>,
    /// The refunded part of the shipping fee.
    pub shipping: RefundedShipping,
    /// The price of kept gifts that the buyer no longer earns. Negative when such a gift is returned.
    #[serde(with = "money_object")]
    #[schemars(with = "Money")]
    pub withheld: Money,
    /// The amount of the order's lines and shipping that remains after this refund; 0 for surplus.
    #[serde(with = "money_object")]
    #[schemars(with = "Money")]
    pub left: Money,
    /// The codes of the coupons that the buyer can use again, once the refund is approved.
    pub coupons_returned: Vec<String>,
    /// The buyer sees it.
    pub reason: String,
    /// Whether shipped units return to the stock. Unshipped ones always do.
    pub restock: bool,
    /// Where the money goes. Default: `ORIGINAL`, the way that it came.
    pub to: RefundDestination,
    /// The member of staff or the key; null if it is automatic.
    pub requested_by: Option<String>,
    /// Who has approved or rejected it, if it needed that.
    pub reviewed_by: Option<String>,
    /// The reason for the rejection.
    pub rejection: Option<String>,
    /// Kept only until the review, because the order decides the refund when it is approved.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(skip)]
    pub scope: Option<RefundScope>,
    /// One for each payment that is refunded, the latest first.
    pub payouts: Vec<Payout>,
    /// The state of the shop's calls to the provider.
    pub calls: CallAttempts,
    /// Numbers that the provider has reported as paid, but that do not count as paid. Repetitions of
    /// these reports are ignored.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(skip)]
    pub void_successes: Vec<String>,
    /// True until a person has checked that the buyer is paid only once.
    ///
    /// Until then it stays a dead letter.
    #[serde(default, skip_serializing_if = "Not::not")]
    pub needs_check: bool,
    /// The after-sales case that has made the refund, and follows its status.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("pattern" = crate::id::id_pattern("afs_")))]
    pub aftersale_id: Option<String>,
    /// Shipped gifts that the buyer keeps for free, although all money is returned.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub gifts_kept: Vec<LineUnits>,
}

impl Refund {
    pub fn of_order(order: OrderId) -> ListKey {
        ListKey { list: BY_ORDER, value: order.0.0 }
    }

    pub fn with_status(status: RefundStatus) -> ListKey {
        ListKey { list: BY_STATUS, value: status as u128 }
    }

    /// Whether it is approved, and stays so until staff pay cash or a transfer.
    pub fn awaits_payout_by_hand(&self) -> bool {
        self.status == RefundStatus::Approved && self.payouts.iter().any(Payout::awaits_staff)
    }

    /// Returns a place in the list of payouts that providers have made, which is sorted by provider
    /// and [`Payout::succeeded_at`].
    pub fn paid_out_key(provider: PaymentMethod, at_ms: i64) -> ListKey {
        ListKey { list: BY_PAYOUT_TIME, ..Payment::paid_key(provider, at_ms) }
    }

    /// Returns the id of the refund that a [`Payout::refund_no`] belongs to.
    pub fn id_of(refund_no: &str) -> Option<Uid> {
        PayoutNumber::parse(refund_no).map(|number| number.refund)
    }

    /// Returns the payout that has this number, or had it before a retry.
    pub fn payout(&self, refund_no: &str) -> Option<&Payout> {
        self.number(refund_no).map(|number| &self.payouts[number.position])
    }

    /// Whether the provider's refund `provider_ref` of a payment, which carries a number, can be one that
    /// the shop has sent. Staff see every number, also those of payouts that are paid or never sent.
    pub fn may_have_sent(&self, refund_no: &str, payment: Uid, provider_ref: &str) -> bool {
        let Some(payout) = self.payout(refund_no) else { return false };
        let is_reversal = matches!(self.cause, RefundCause::External | RefundCause::Chargeback) && payout.retries == 0;
        let is_paid = payout.refund_no == refund_no && payout.has_succeeded() && !payout.by_hand;
        let is_copy = is_paid && payout.provider_ref.as_deref().is_some_and(|paid| paid != provider_ref);
        payout.payment_id == Some(payment.into()) && payout.provider.lane().is_some() && !is_reversal && !is_copy
    }

    /// Parses a number if it is one that this refund has issued.
    pub(super) fn number(&self, refund_no: &str) -> Option<PayoutNumber> {
        let number = PayoutNumber::parse(refund_no)?;
        let latest = PayoutNumber::parse(&self.payouts.get(number.position)?.refund_no)?;
        (self.status.is_granted() && number.refund == latest.refund && number.retries <= latest.retries)
            .then_some(number)
    }

    /// Returns the call to make when the refund is due. A payout that waits for staff or for a dispute
    /// does not delay the next one, and a retried one waits for that which may be in flight.
    pub fn next_call(&self) -> Option<(PayoutCall, &Payout)> {
        let calls = self.payouts.iter().filter_map(|payout| Some((payout.next_call()?, payout)));
        calls.min_by_key(|(_, payout)| (payout.deferred, payout.retries)).filter(|_| self.status.is_granted())
    }
}
