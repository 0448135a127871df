//! Requests to an order, and its refusals.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{
    goods::{CaseHold, LineUnits},
    hold_reason::HoldReason,
    parts::{Line, Overtimes, Part, ShippingDetails, StaffNote},
    payment::{CapturedPayment, OfferedCard, PaidOut, PaymentRequest, RefundOrder, ReversalMark},
    status::OrderStatus,
};
use crate::{
    address::Address,
    buyers::CustomerLevels,
    document::{AUDIT_LEVEL, CodedRefusal, SELLING_LEVEL, TERMS_LEVEL},
    fields::FieldCorrection,
    id::{OrderId, Uid},
    money::Money,
    sku::LocationId,
    stock::SkuPolicies,
};

/// A request that needs feature level 5. It is sent between nodes and is part of idempotency
/// fingerprints: append only.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum OrderAction {
    Pay(PaymentRequest),
    /// Chooses cash on delivery, so that the order can be shipped unpaid.
    PayOnDelivery {
        expected_total: Option<Money>,
    },
    ChangeAddress(Box<Address>),
    /// Takes the step whose deadline has passed. Only the leader's timer sends this action.
    ProcessDue,
    Staff(StaffOrderAction),
    Correct(OrderCorrection),
    /// Pays as much as possible with this gift card. Needs feature level 9.
    PayByCard(Uid),
}

impl OrderAction {
    pub(crate) fn required_level(&self) -> u32 {
        match self {
            Self::Pay(payment) => payment.method.required_level(),
            Self::PayOnDelivery { .. } | Self::ChangeAddress(_) | Self::ProcessDue => SELLING_LEVEL,
            Self::Staff(action) => action.required_level(),
            Self::Correct(correction) => correction.required_level(),
            Self::PayByCard(_) => TERMS_LEVEL,
        }
    }
}

/// A request of staff that needs feature level 8. Append only.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum OrderCorrection {
    Remove(Box<Removal>),
    /// Records cash or a transfer with the amount that has arrived.
    Receive(Box<PaymentRequest>, Money),
    /// Replaces the address even if the order would have another shipping fee or tax there.
    ChangeAddressAtSamePrice(Box<Address>),
    /// Records cash or a transfer even if another order has its reference. No amount means all that is due.
    ReceiveShared(Box<PaymentRequest>, Option<Money>),
    /// Taxes a paid order by the shop's present policy. Needs feature level 9.
    Tax {
        /// The change of the tax that the client has seen in a preview.
        expected_minor: Option<i64>,
        /// The member of staff or the key that also refunds the removed tax.
        refund_by: Option<Box<str>>,
    },
}

impl OrderCorrection {
    pub(crate) fn required_level(&self) -> u32 {
        match self {
            Self::Remove(_) | Self::ChangeAddressAtSamePrice(_) => AUDIT_LEVEL,
            Self::Receive(payment, _) | Self::ReceiveShared(payment, _) => {
                payment.method.required_level().max(AUDIT_LEVEL)
            }
            Self::Tax { .. } => TERMS_LEVEL,
        }
    }
}

/// A request to charge no longer for a part of an order that is not paid in full.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Removal {
    /// In ascending order of their ids, each once.
    pub lines: Vec<LineUnits>,
    /// Only after-sales cases remove shipped units.
    pub is_shipped: bool,
    /// Whether the shipping fee is included.
    pub shipping: bool,
    pub reason: String,
}

/// The actions that only staff may request and that need no settings. Append only.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum StaffOrderAction {
    /// Blocks the shipment, optionally with a reason.
    Hold(Option<StaffNote>),
    Release,
    Deliver,
    Close,
    /// Cancels the order and returns a deposit even if the presale would keep it.
    CancelWithRefund {
        reason: String,
    },
    /// Confirms that cash or a bank transfer has been paid back.
    ConfirmRefund {
        reference: String,
    },
    Note(StaffNote),
    Tag(Vec<String>),
    CorrectFields(Box<FieldCorrection>),
}

impl StaffOrderAction {
    pub(crate) fn required_level(&self) -> u32 {
        match self {
            Self::Hold(_)
            | Self::Release
            | Self::Deliver
            | Self::Close
            | Self::CancelWithRefund { .. }
            | Self::ConfirmRefund { .. }
            | Self::Note(_)
            | Self::Tag(_) => SELLING_LEVEL,
            Self::CorrectFields(_) => TERMS_LEVEL,
        }
    }
}

/// A request together with the settings that its decision needs. `now_ms` is the current log time
/// in milliseconds since the Unix epoch.
#[derive(Clone, Debug, PartialEq)]
pub enum OrderCommand {
    Pay {
        payment: PaymentRequest,
        now_ms: i64,
        levels: CustomerLevels,
    },
    PayOnDelivery {
        expected_total: Option<Money>,
    },
    Cancel {
        reason: String,
    },
    /// Cancels the order if it is unpaid and its time to pay has run out.
    Expire {
        now_ms: i64,
    },
    Ship {
        details: ShippingDetails,
        /// `None` below feature level 5.
        overtimes: Option<Overtimes>,
        /// Whether a plain order closes by itself, like all others.
        closes_plain: bool,
    },
    ConfirmReceipt,
    /// Replaces the lines of an unpaid order. The parts must include a bill and holdings.
    Edit {
        expected_version: u64,
        lines: Arc<[Line]>,
        total: Money,
        parts: Vec<Part>,
    },
    ChangeAddress {
        address: Box<Address>,
        /// Whether shipping fee and tax are the same there, or staff accept the difference.
        keeps_price: bool,
        is_by_buyer: bool,
    },
    ProcessDue {
        now_ms: i64,
    },
    Staff(StaffOrderAction),
    /// Begins a payment of the amount that is due. The wallet pays immediately.
    OpenAttempt {
        payment: Uid,
        request: PaymentRequest,
        now_ms: i64,
        levels: CustomerLevels,
    },
    EndAttempt {
        payment: Uid,
    },
    /// Takes the money of a payment, open or not. A refusal means that the money is surplus.
    Capture {
        captured: CapturedPayment,
        now_ms: i64,
        levels: CustomerLevels,
    },
    Refund {
        request: Box<RefundOrder>,
        policies: Arc<SkuPolicies>,
        /// If the order's refunds would together exceed this amount, the refund is only requested.
        approval_above_minor: Option<i64>,
    },
    /// Records as much as possible of the money that a provider has returned as the refund `refund`.
    Reverse {
        refund: Uid,
        payment: Uid,
        amount_minor: i64,
        /// Whether it is a chargeback that records its part for unshipped goods.
        records_unsold: bool,
    },
    /// Takes back the refund of a lost dispute whose money has returned.
    UndoRefund {
        refund: Uid,
        /// The part of it that has not returned.
        lost_minor: i64,
        /// Ids for the refunds of the units that have lost their stock, and of the money that the order owes.
        new_ids: [Uid; 2],
        /// The sum of the order's refunds above which that money is left for staff to refund.
        approval_above_minor: Option<i64>,
    },
    MarkReversal {
        mark: ReversalMark,
        holds: bool,
    },
    /// Postpones the expiry, because the buyer's bank is processing an open payment.
    AwaitTransit {
        payment: Uid,
    },
    /// Gives a transfer of the balance the time to arrive after the deadline.
    AwaitTransfer {
        grace_ms: u64,
    },
    /// Records an order that adds goods to this one.
    Extend(OrderId),
    /// Adds the parts of a [`super::TaxPlan`], which was made under the grant of [`Self::Use`].
    CorrectTax(Vec<Part>),
    /// Cancels an expired order for good.
    EndRevival {
        reason: String,
    },
    RejectRefund {
        refund: Uid,
    },
    PayOut(PaidOut),
    /// Changes nothing, and keeps the order from changing until the transaction is in the journal.
    Use,
    SendParcel(Box<ParcelRequest>),
    DeliverParcel {
        shipment: Uid,
        /// Nothing changes if the parcel has this many deliveries.
        deliveries_max: usize,
    },
    SetCase(CaseHold),
    /// Cancels the replacement of an exchange, which only its case may do.
    CancelReplacement {
        reason: String,
    },
    /// Records cash or a transfer, which may be a part of the amount that is due.
    Receive {
        payment: PaymentRequest,
        amount: Money,
        now_ms: i64,
        levels: CustomerLevels,
    },
    Remove {
        removal: Box<Removal>,
        policies: Arc<SkuPolicies>,
        levels: CustomerLevels,
    },
    /// Closes the order and, if it is not paid in full, reduces it. Used from feature level 8.
    CloseAndReduce {
        policies: Arc<SkuPolicies>,
        levels: CustomerLevels,
    },
    /// Replaces `ProcessDue` while a parcel has not arrived.
    Postpone {
        now_ms: i64,
    },
    /// Pays as much as a gift card allows.
    PayByCard {
        card: OfferedCard,
        now_ms: i64,
        levels: CustomerLevels,
    },
    /// Opens a reason of a hold. Needs feature level 10.
    Hold {
        reason: HoldReason,
        note: Option<StaffNote>,
    },
    /// Ends one reason, and releases the order with its last.
    EndHold(HoldReason),
    /// Adds [`Part::Shortfall`] and [`Part::Accepted`], which were decided under a grant of the order.
    MarkShortfall(Vec<Part>),
    /// Repeats a command that was refused with [`OrderRefusal::NeedsRefundId`].
    WithRefundId(Uid, Box<Self>),
}

impl OrderCommand {
    /// Returns the reason, if the command is a buyer's or staff's request to cancel the order.
    pub fn cancellation_reason(&self) -> Option<&str> {
        match self {
            Self::Cancel { reason } => Some(reason),
            Self::Staff(action) => match action {
                StaffOrderAction::CancelWithRefund { reason } => Some(reason),
                StaffOrderAction::Hold(_)
                | StaffOrderAction::Release
                | StaffOrderAction::Deliver
                | StaffOrderAction::Close
                | StaffOrderAction::ConfirmRefund { .. }
                | StaffOrderAction::Note(_)
                | StaffOrderAction::CorrectFields(_)
                | StaffOrderAction::Tag(_) => None,
            },
            Self::Pay { .. }
            | Self::PayOnDelivery { .. }
            | Self::Expire { .. }
            | Self::Ship { .. }
            | Self::ConfirmReceipt
            | Self::Edit { .. }
            | Self::ChangeAddress { .. }
            | Self::ProcessDue { .. }
            | Self::OpenAttempt { .. }
            | Self::EndAttempt { .. }
            | Self::Capture { .. }
            | Self::Refund { .. }
            | Self::Reverse { .. }
            | Self::UndoRefund { .. }
            | Self::MarkReversal { .. }
            | Self::AwaitTransit { .. }
            | Self::AwaitTransfer { .. }
            | Self::Extend(_)
            | Self::CorrectTax(_)
            | Self::EndRevival { .. }
            | Self::RejectRefund { .. }
            | Self::PayOut(_)
            | Self::Use
            | Self::SendParcel(_)
            | Self::DeliverParcel { .. }
            | Self::SetCase(_)
            | Self::CancelReplacement { .. }
            | Self::Receive { .. }
            | Self::Remove { .. }
            | Self::CloseAndReduce { .. }
            | Self::Postpone { .. }
            | Self::PayByCard { .. }
            | Self::Hold { .. }
            | Self::EndHold(_)
            | Self::MarkShortfall(_)
            | Self::WithRefundId(..) => None,
        }
    }
}

#[derive(Clone, Debug, PartialEq)]
pub struct ParcelRequest {
    pub shipment: Uid,
    /// In ascending order of their ids, each once. Empty for all units that can be shipped.
    pub lines: Vec<LineUnits>,
    /// `None` for the location at which the units are reserved.
    pub location: Option<LocationId>,
    /// The case that sends its replacement.
    pub case: Option<Uid>,
    pub overtimes: Overtimes,
    pub policies: Arc<SkuPolicies>,
}

/// Reasons for refusing a command, in order of precedence.
#[derive(Clone, Debug, PartialEq)]
pub enum OrderRefusal {
    NotFound,
    /// The status of a plain order does not allow the transition.
    InvalidTransition {
        from: OrderStatus,
        to: OrderStatus,
    },
    /// No deadline has passed.
    NotDue,
    Coded(CodedRefusal),
    /// The command cancels the order with a refund, for which only the leader can make an id.
    NeedsRefundId,
}

impl From<CodedRefusal> for OrderRefusal {
    fn from(refusal: CodedRefusal) -> Self {
        Self::Coded(refusal)
    }
}
