//! The lines of an order, and the data that only some orders have. All of it is stored in rows.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{
    agents::OrderAgents,
    goods::{CaseHold, Parcel, Replaces, Withdrawn},
    hold_reason::{HoldReason, ShortfallMark, ShortfallSource},
    payment::{OpenAttempt, OrderRefund, PaidOut, PaymentMethod, PaymentReceipt, ReceiptSource, ReversalMark},
    reduction::Reduction,
    refund_shares::RefundShares,
    terms_dates::TermsDates,
};
use crate::{
    address::Address,
    fields::OrderFields,
    id::{OrderId, SkuId, Uid},
    media::PictureHash,
    money::Money,
    pricing::{Bill, DeliveryDays, FeePart, ManualTerms, OrderTax, PromotionTerms, RateOrigins},
    quota::QuotaKey,
    sku::{LocatedUnits, LocationId},
    stock::{SkuPolicies, units_of},
};

/// Maximum number of lines in one order.
pub const LINES_MAX: usize = 100;
/// Feature level from which orders keep the pictures of their lines.
pub const LINE_PICTURES_LEVEL: u32 = 4;

/// One line of an order. Code, name and price are those at the time of the order.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Line {
    pub sku: SkuId,
    pub code: String,
    pub name: String,
    pub quantity: u32,
    /// Price per unit.
    pub unit_price: Money,
    /// `unit_price × quantity`.
    pub total: Money,
}

/// The carrier, tracking number and note of a shipment. Each field is free text and may be empty.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShippingDetails {
    /// Name or code of the carrier.
    pub carrier: String,
    /// The number that the carrier assigned to the parcel.
    pub tracking_no: String,
    pub note: String,
}

impl ShippingDetails {
    /// Returns all fields in one text, separated by spaces, which is what release 0.1 stores. The
    /// format is part of rows and idempotency fingerprints, so it must never change.
    pub fn text(&self) -> String {
        let mut text = String::with_capacity(self.carrier.len() + self.tracking_no.len() + self.note.len() + 2);
        for part in [&self.carrier, &self.tracking_no, &self.note] {
            if !text.is_empty() && !part.is_empty() {
                text.push(' ');
            }
            text.push_str(part);
        }
        text
    }

    /// Returns true if there is no carrier or tracking number, so that [`ShippingDetails::text`]
    /// contains everything.
    pub fn is_note_only(&self) -> bool {
        self.carrier.is_empty() && self.tracking_no.is_empty()
    }
}

/// The picture of each line at the time of the order, in the order of the lines.
pub type LinePictures = Arc<[Option<PictureHash>]>;

/// Everything but money that an order has taken from other entities.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Holdings {
    /// Reserved units, including gifts and the components of bundles.
    pub reserved: Vec<(SkuId, u32)>,
    /// Units without stock, which count in `QuotaKey::Backordered` until shipment or cancellation.
    pub backordered: Vec<(SkuId, u32)>,
    /// Units without stock, which count in `QuotaKey::Presold` unless the order is cancelled.
    pub presold: Vec<(SkuId, u32)>,
    /// Ids and amounts of the quotas that are released if the order is cancelled unpaid.
    pub quotas: Vec<(Uid, u64)>,
    pub coupons: Vec<Uid>,
}

impl Holdings {
    /// Returns the units that have to be taken from the stock when the order is shipped.
    pub fn awaited(&self) -> impl Iterator<Item = (SkuId, u32)> {
        self.backordered.iter().chain(&self.presold).copied()
    }

    /// Returns the reserved and the awaited units together.
    pub fn units(&self) -> BTreeMap<SkuId, u64> {
        units_of(&SkuPolicies::new(), self.awaited().chain(self.reserved.iter().copied()))
    }

    /// Returns ids and amounts of the quotas that the shipment releases.
    pub fn waiting_quotas(&self) -> impl Iterator<Item = (Uid, u64)> {
        let backordered = self.backordered.iter().map(|&(sku, units)| (QuotaKey::Backordered(sku).id(), units.into()));
        self.awaited().map(|(sku, units)| (QuotaKey::Awaited(sku).id(), units.into())).chain(backordered)
    }

    /// Returns ids and amounts of the quotas that every cancellation releases.
    pub fn stock_quotas(&self) -> impl Iterator<Item = (Uid, u64)> {
        let presold = self.presold.iter().map(|&(sku, units)| (QuotaKey::Presold(sku).id(), units.into()));
        self.waiting_quotas().chain(presold)
    }

    /// Removes some units and returns them. Units without stock go first, so that the rest of the
    /// order can be shipped sooner.
    pub fn split_off(&mut self, units: &[(SkuId, u32)]) -> Self {
        let mut wanted: BTreeMap<SkuId, u32> = units.iter().copied().collect();
        let [backordered, presold, reserved] =
            [&mut self.backordered, &mut self.presold, &mut self.reserved].map(|held| {
                let mut removed = Vec::new();
                held.retain_mut(|(sku, quantity)| {
                    if let Some(wanted) = wanted.get_mut(sku).filter(|wanted| **wanted > 0) {
                        let taken = (*wanted).min(*quantity);
                        *wanted -= taken;
                        *quantity -= taken;
                        removed.push((*sku, taken));
                    }
                    *quantity > 0
                });
                removed
            });
        Self { reserved, backordered, presold, ..Self::default() }
    }
}

/// The times after which a shipped order continues without a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Overtimes {
    /// Time from the shipment to the confirmation of receipt.
    pub confirm_ms: u64,
    /// Time from the confirmation of receipt to closing; `u64::MAX` for never.
    pub finish_ms: u64,
}

/// A remark that buyers never see.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline, description = "")]
pub struct StaffNote {
    pub text: String,
    /// Name of the member of staff; empty for a program.
    pub author: String,
}

/// How the order of a customer or a guest is counted while it is unpaid.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct VisitorOrder {
    /// The same for all orders that share a limit.
    pub counter: Uid,
    /// The same for all orders from one network, whatever their accounts. `None` if the shop did not
    /// limit the holds of networks when the order was placed. A restock has its account instead, if
    /// the shop limited unpaid restocks.
    pub network: Option<Uid>,
    /// Whether the time to pay is longer than [`crate::shop::SHORT_HOLD_MS`].
    pub has_long_to_pay: bool,
}

/// Data that only some orders have. Append only.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Part {
    ShippingDetails(ShippingDetails),
    /// Used from feature level 4, and only if a line has a picture.
    Pictures(LinePictures),
    /// Used from feature level 5, like all following variants.
    Bill(Arc<Bill>),
    Holdings(Holdings),
    Address(Box<Address>),
    /// The method that the buyer has chosen.
    PaymentMethod(PaymentMethod),
    /// Absent if the wallet paid the whole total of an order that was `CREATED`.
    Receipt(PaymentReceipt),
    /// Growth points that the buyer received for the order.
    Growth(u64),
    Overtimes(Overtimes),
    /// The shop keeps the deposit of the cancelled order.
    DepositForfeited,
    /// The lines and the total before an edit.
    Replaced {
        lines: Arc<[Line]>,
        total: Money,
    },
    StaffNote(StaffNote),
    /// Replaces all earlier tags. Buyers never see them.
    Tags(Arc<[String]>),
    /// Used from feature level 6, like all following variants.
    AttemptOpened(OpenAttempt),
    /// The payment has failed or was closed. Absent if a step ends all open attempts.
    AttemptEnded(Uid),
    ReceiptSource(ReceiptSource),
    /// The refund waits for its approval, and has no effect yet.
    RefundRequested(Uid),
    RefundRejected(Uid),
    Refund(Arc<OrderRefund>),
    PaidOut(PaidOut),
    /// The locations of the reserved units. Used from feature level 7, like all following variants.
    Allocation(Vec<LocatedUnits>),
    /// Bundle, component and units per bundle, at the time of the order.
    Bundles(Vec<(SkuId, SkuId, u32)>),
    Parcel(Arc<Parcel>),
    ParcelDelivered(Uid),
    /// Follows the refund that it belongs to.
    Withdrawn(Withdrawn),
    /// Replaces the earlier hold of the same case.
    Case(Arc<CaseHold>),
    Replaces(Replaces),
    /// Used from feature level 8, like all following variants.
    Reduction(Arc<Reduction>),
    /// Money that leaves a rest to be paid. The last payment is a [`Self::Receipt`].
    PartialReceipt(PaymentReceipt),
    /// The order is not completed for this many milliseconds, because a parcel has not arrived.
    Postponed(u64),
    /// The shop keeps the deposit of a paid order, which the next step cancels.
    KeptDeposit(Arc<RefundShares>),
    /// Replaces the earlier mark of the same reversal.
    Reversal(ReversalMark),
    /// The buyer's bank is processing this payment.
    InTransit(Uid),
    /// The order was cancelled after its expiry, so a late payment is surplus.
    RevivalEnded,
    /// Follows the receipt of a payment that was made with test keys.
    TestPayment(Uid),
    /// Belongs to the bill of the same step.
    PromotionTerms(Arc<PromotionTerms>),
    /// A customer or a guest has placed the order.
    Visitor(VisitorOrder),
    /// The order waits this many milliseconds beyond the deadline of its balance for an open transfer.
    /// Directly after the step that makes the balance due, it also counts without one.
    TransferGrace(u64),
    /// The refund of a lost dispute no longer counts, because its money is back.
    RefundUndone(Arc<OrderRefund>),
    /// Replaces the earlier one after an edit. Buyers see only their own agent prices.
    Agents(Arc<OrderAgents>),
    /// The agent whose stock receives the goods.
    Restock(Uid),
    /// Staff have placed the order on their own terms. Replaces the earlier one after an edit.
    Manual {
        terms: Arc<ManualTerms>,
        /// See [`crate::pricing::Priced::waived_minor`].
        waived_minor: i64,
    },
    /// Follows a bill whose shipping fee has several rates. Used from feature level 9, like all following variants.
    FeeParts(Vec<FeePart>),
    /// The edit of the same step has kept earlier terms.
    KeptTerms(Arc<TermsDates>),
    /// The order is still paid on delivery after the edit of the previous step.
    Reconfirmed,
    /// The order with whose goods these are to be sent.
    AddsTo(OrderId),
    /// An order that [`Self::AddsTo`] this one.
    Addition(OrderId),
    /// A part of a chargeback that is for goods which never leave, and so is no sale any more.
    /// Follows that refund, or has a step of its own if the goods are cancelled later.
    Unsold(Uid, Arc<RefundShares>),
    /// Follows a bill that was calculated with a tax policy.
    Tax(Arc<OrderTax>),
    /// The promise to the buyer. Follows the pictures of the lines for which it was made.
    DeliveryDays(DeliveryDays),
    /// Precedes the bill that corrects the tax of a paid order. It has the tax that a bill with net prices
    /// still shows, and that is no longer owed. Replaces the earlier one.
    TaxCorrection(Arc<RefundShares>),
    /// Follows the pictures of the lines whose fee or tax is up to an app.
    Rates(RateOrigins),
    /// Replaces all earlier values of own fields.
    Fields(Arc<OrderFields>),
    /// The ids of the lines that sell gift cards. Follows the pictures of these lines.
    GiftCardLines(Vec<u32>),
    /// Follows the receipt that this gift card has paid.
    PaidByCard(Uid),
    /// Used from feature level 10, like all following variants. A release ends all reasons without a part.
    Hold {
        reason: HoldReason,
        is_open: bool,
    },
    Shortfall(ShortfallMark),
    /// Staff have accepted or caused a shortfall of this amount.
    Accepted {
        source: ShortfallSource,
        minor: i64,
    },
}

impl Part {
    /// Records where units are reserved, unless all are at the default location.
    pub fn allocation(reserved: Vec<LocatedUnits>) -> Option<Self> {
        reserved.iter().any(|units| units.location_id != LocationId::DEFAULT).then_some(Self::Allocation(reserved))
    }

    /// Records the components of the bundles among some lines, if there are any.
    pub fn bundles(policies: &SkuPolicies, lines: &[Line]) -> Option<Self> {
        let mut components = Vec::new();
        for sku in lines.iter().map(|line| line.sku).collect::<BTreeSet<_>>() {
            let bundle = policies.get(&sku).into_iter().flat_map(|policy| &policy.bundle);
            components.extend(bundle.map(|component| (sku, component.sku_id, component.quantity)));
        }
        (!components.is_empty()).then_some(Self::Bundles(components))
    }

    /// Whether the part records a payment that has collected no real money.
    pub fn is_test_money(&self) -> bool {
        matches!(self, Self::TestPayment(_) | Self::Receipt(PaymentReceipt { method: PaymentMethod::Mock, .. }))
    }

    pub fn as_parcel(&self) -> Option<&Parcel> {
        if let Self::Parcel(parcel) = self { Some(parcel) } else { None }
    }

    /// Returns the bill among the parts of one event.
    pub fn bill_in(parts: &[Self]) -> Option<&Bill> {
        parts.iter().find_map(|part| if let Self::Bill(bill) = part { Some(bill.as_ref()) } else { None })
    }

    /// Returns the refund among the parts of one event.
    pub fn refund_in(parts: &[Self]) -> Option<&OrderRefund> {
        parts.iter().find_map(Self::as_refund)
    }

    pub fn as_refund(&self) -> Option<&OrderRefund> {
        if let Self::Refund(refund) = self { Some(refund) } else { None }
    }

    pub fn as_reduction(&self) -> Option<&Reduction> {
        if let Self::Reduction(reduction) = self { Some(reduction) } else { None }
    }

    /// Whether the parts of one event lower the amount due to what has been received.
    pub(super) fn reduce_to_paid(parts: &[Self]) -> bool {
        parts.first().and_then(Self::as_reduction).is_some_and(|reduction| reduction.completes_payment)
    }

    /// Returns the payment among the parts of one event.
    pub fn receipt_in(parts: &[Self]) -> Option<PaymentReceipt> {
        parts.iter().find_map(|part| if let Self::Receipt(receipt) = part { Some(*receipt) } else { None })
    }
}
