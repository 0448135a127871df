//! The fields of an order that a plain order does not have, and those that only staff see.

use std::collections::BTreeSet;

use agora_api_base::response::{money::MoneyView, text::Text, time::Time};
use agora_domain::{
    Money, Order, OrderStatus,
    address::Address,
    document::DocumentId,
    order::{HoldReason, LineUnits, Part, PaymentMethod},
    payments::{Payment, Refund, Reversal},
};
use schemars::JsonSchema;
use serde::Serialize;

use super::goods_views::{OrderGoodsView, SkuUnitsView};

/// Where the order goes, what has been paid, and what it waits for.
#[derive(Serialize, JsonSchema)]
#[schemars(description = "")]
pub struct OrderProgressView {
    /// Without `customers:read`, `shipments:write` or `orders:write`, staff see only country and
    /// region.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) address: Option<Address>,
    /// With cash on delivery, between the first and the last parcel: the part of `amount_due` that
    /// the parcels so far collect.
    #[serde(skip_serializing_if = "Option::is_none")]
    due_for_shipped: Option<MoneyView>,
    /// The attempts to pay that have not ended.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    open_payment_ids: Vec<DocumentId<Payment>>,
    /// True while the buyer's bank processes a payment, for which the order waits.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    payment_in_transit: bool,
    /// True if it was paid with test keys or the mock.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    test: bool,
    /// Its disputes, and refunds that were made at the provider.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    reversal_ids: Vec<DocumentId<Reversal>>,
    /// True while a dispute prevents refunds.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    disputed: bool,
    /// The money that has arrived.
    receipts: Vec<PaymentReceiptView>,
    /// Units or fees that were taken out before the order was paid in full.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    reductions: Vec<ReductionView>,
    /// The sum of `reductions`.
    #[serde(skip_serializing_if = "Option::is_none")]
    reduced: Option<MoneyView>,
    /// Its approved refunds.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    refunds: Vec<OrderRefundView>,
    /// The sum of `refunds`.
    #[serde(skip_serializing_if = "Option::is_none")]
    refunded: Option<MoneyView>,
    /// The refund that waits for approval. Until then, the order cannot be shipped or cancelled.
    #[serde(skip_serializing_if = "Option::is_none")]
    requested_refund_id: Option<DocumentId<Refund>>,
    /// The money that staff must pay back, and then confirm with `confirm-refund`.
    #[serde(skip_serializing_if = "Option::is_none")]
    refund_due: Option<MoneyView>,
    /// Whether the deposit of a presale is returned if the balance is not paid.
    #[serde(skip_serializing_if = "Option::is_none")]
    deposit_refundable: Option<bool>,
    /// The deposit that the shop keeps even if the paid order is cancelled.
    #[serde(skip_serializing_if = "Option::is_none")]
    deposit_kept_on_cancel: Option<MoneyView>,
    /// The units that it waits for, as backorders or in a presale, before it can be shipped.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    awaited_stock: Vec<SkuUnitsView>,
    #[serde(flatten)]
    goods: OrderGoodsView,
    /// The times of its next automatic steps.
    deadlines: OrderDeadlines,
}

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
struct PaymentReceiptView {
    provider: PaymentMethod,
    amount: MoneyView,
    time: Time,
    #[serde(skip_serializing_if = "Option::is_none")]
    payment_id: Option<DocumentId<Payment>>,
    /// True if it arrived after the order had expired, and has revived it.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    late: bool,
}

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
struct ReductionView {
    /// What the order no longer charges for.
    amount: MoneyView,
    tax: MoneyView,
    /// The shipping fee that was waived.
    shipping: MoneyView,
    /// The price of gifts that the remaining units do not earn.
    withheld: MoneyView,
    lines: Vec<LineUnits>,
    /// Whether the units had been shipped.
    shipped: bool,
    time: Time,
}

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
struct OrderRefundView {
    id: DocumentId<Refund>,
    amount: MoneyView,
    /// Whether all of the amount has reached the buyer.
    paid_out: bool,
    time: Time,
}

#[derive(Serialize, JsonSchema)]
#[serde(untagged)]
#[schemars(inline)]
enum OrderDeadlines {
    Payment {
        /// The end of the time to pay.
        pay_by: Time,
    },
    Transfer {
        /// Until then, a late bank transfer revives this expired order.
        transfer_until: Time,
    },
    Balance {
        /// The time in which the balance of a presale is paid.
        balance_from: Time,
        /// The time in which the balance of a presale is paid.
        balance_until: Time,
    },
    Confirmation {
        /// When it counts as received and becomes `COMPLETED`.
        confirm_at: Time,
    },
    Closing {
        /// When it becomes `CLOSED`.
        close_at: Time,
    },
    Nothing {},
}

impl From<&Order> for OrderProgressView {
    fn from(order: &Order) -> Self {
        let (status, holdings) = (order.status(), order.holdings());
        let receipts = order.receipts().zip(0..).map(|((step, paid), position)| PaymentReceiptView {
            provider: paid.method,
            amount: paid.amount.into(),
            time: Time(step.at_ms),
            payment_id: order.source_of(position).map(|source| source.payment.into()),
            late: order.source_of(position).is_some_and(|source| source.late),
        });
        let money = |minor| MoneyView::from(Money::new(minor, order.total.currency));
        let open_payouts = order.open_payouts();
        let refunds = order.parts_with_steps().filter_map(|(step, part)| {
            part.as_refund().filter(|refund| !order.is_undone(refund.id)).map(|refund| OrderRefundView {
                id: refund.id.into(),
                amount: money(refund.amount_minor()),
                paid_out: open_payouts.iter().all(|((id, _), _)| *id != refund.id),
                time: Time(step.at_ms),
            })
        });
        let reductions = order.parts_with_steps().filter_map(|(step, part)| {
            part.as_reduction().map(|reduction| ReductionView {
                amount: money(reduction.shares.amount_minor()),
                tax: money(reduction.shares.tax_minor()),
                shipping: money(reduction.shares.shipping.amount_minor),
                withheld: money(reduction.shares.withheld_minor),
                lines: reduction.lines(),
                shipped: reduction.is_shipped,
                time: Time(step.at_ms),
            })
        });
        let awaited = holdings.awaited().filter(|_| status.holds_stock());
        Self {
            address: order.address().cloned(),
            due_for_shipped: order.due_for_shipped().map(MoneyView::from),
            open_payment_ids: order.open_attempts().iter().map(|attempt| attempt.payment.into()).collect(),
            payment_in_transit: order.transit_until_ms().is_some(),
            test: order.is_test(),
            reversal_ids: order.reversals().iter().map(|mark| mark.reversal.into()).collect(),
            disputed: order.blocking_reversal().is_some(),
            receipts: receipts.collect(),
            reductions: reductions.collect(),
            reduced: order.reductions().next().map(|_| money(order.total.minor - order.payable().minor)),
            refunds: refunds.collect(),
            refunded: order.refunds().next().map(|_| money(order.refunded_minor())),
            requested_refund_id: order.requested_refund().map(DocumentId::from),
            refund_due: order.manual_refund().filter(|_| status == OrderStatus::Refunding).map(MoneyView::from),
            deposit_refundable: order.presale().map(|_| order.is_deposit_refundable()),
            deposit_kept_on_cancel: order.deposit_to_keep().map(MoneyView::from),
            awaited_stock: awaited.map(|(sku, quantity)| SkuUnitsView { sku_id: Text(sku), quantity }).collect(),
            goods: order.into(),
            deadlines: deadlines(order),
        }
    }
}

fn deadlines(order: &Order) -> OrderDeadlines {
    match (order.status(), order.presale(), order.due()) {
        (OrderStatus::Created | OrderStatus::Paying, ..) => {
            OrderDeadlines::Payment { pay_by: Time(order.expires_ms()) }
        }
        (OrderStatus::DepositPaid | OrderStatus::AwaitingBalance, Some(presale), _) => OrderDeadlines::Balance {
            balance_from: Time(presale.balance_from_ms),
            balance_until: Time(presale.balance_until_ms),
        },
        (OrderStatus::Shipped | OrderStatus::Delivered, _, Some(due)) => {
            OrderDeadlines::Confirmation { confirm_at: Time(due.at_ms) }
        }
        (OrderStatus::Completed, _, Some(due)) => OrderDeadlines::Closing { close_at: Time(due.at_ms) },
        (OrderStatus::Cancelled, ..) => match order.transfer_until_ms() {
            Some(at_ms) => OrderDeadlines::Transfer { transfer_until: Time(at_ms) },
            None => OrderDeadlines::Nothing {},
        },
        _ => OrderDeadlines::Nothing {},
    }
}

#[derive(Serialize, JsonSchema)]
pub struct StaffRemarksView<'a> {
    /// Hidden from buyers, and from keys for one account.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    staff_notes: Vec<StaffNoteView<'a>>,
    /// Hidden from buyers, and from keys for one account.
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    tags: &'a [String],
    /// Why it is on hold, or will be once it is paid. `UNKNOWN` is a hold from before release 0.10. Hidden from
    /// buyers, and from keys for one account.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    hold_reasons: Vec<HoldReasonView>,
    /// The shortfalls that staff have accepted or caused. Hidden from buyers, and from keys for one account.
    #[serde(skip_serializing_if = "Option::is_none")]
    accepted_shortfall: Option<MoneyView>,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
enum HoldReasonView {
    Shortfall,
    Dispute,
    Withdrawal,
    Automation,
    FirstOrder,
    Staff,
    Unknown,
}

fn hold_reasons(order: &Order) -> Vec<HoldReasonView> {
    let open = if order.status().holds_stock() { order.hold_reasons() } else { Vec::new() };
    let shown = open.into_iter().map(|reason| match reason {
        HoldReason::Shortfall(_) => HoldReasonView::Shortfall,
        HoldReason::Dispute => HoldReasonView::Dispute,
        HoldReason::Withdrawal => HoldReasonView::Withdrawal,
        HoldReason::Automation(_) => HoldReasonView::Automation,
        HoldReason::FirstOrder => HoldReasonView::FirstOrder,
        HoldReason::Staff => HoldReasonView::Staff,
        HoldReason::Unrecorded => HoldReasonView::Unknown,
    });
    Vec::from_iter(shown.collect::<BTreeSet<_>>())
}

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
struct StaffNoteView<'a> {
    text: &'a str,
    /// The name of the member of staff; empty for a program.
    author: &'a str,
    time: Time,
}

impl<'a> From<&'a Order> for StaffRemarksView<'a> {
    fn from(order: &'a Order) -> Self {
        let notes = order.parts_with_steps().filter_map(|(step, part)| match part {
            Part::StaffNote(note) => {
                Some(StaffNoteView { text: &note.text, author: &note.author, time: Time(step.at_ms) })
            }
            _ => None,
        });
        let accepted = Money::new(order.accepted_minor(), order.total.currency);
        Self {
            staff_notes: notes.collect(),
            tags: order.tags(),
            hold_reasons: hold_reasons(order),
            accepted_shortfall: (accepted.minor > 0).then(|| accepted.into()),
        }
    }
}
