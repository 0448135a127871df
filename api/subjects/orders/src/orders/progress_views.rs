//! The fields of an order that a plain order does not have, and those that only staff see.

use std::collections::BTreeMap;

use agora_api_base::response::{money::MoneyView, text::Text, time::Time};
use agora_domain::{
    Money, Order, OrderStatus, SkuId,
    address::Address,
    document::DocumentId,
    order::{LineUnits, Part, PaymentMethod},
    payments::{Payment, Refund, Reversal},
};
use serde::Serialize;

use super::goods_views::OrderGoodsView;

/// Where the order goes, what has been paid, and what it waits for.
#[derive(Debug, Serialize)]
pub struct OrderProgressView {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) address: Option<Address>,
    #[serde(skip_serializing_if = "Option::is_none")]
    amount_due: Option<MoneyView>,
    #[serde(skip_serializing_if = "Option::is_none")]
    due_for_shipped: Option<MoneyView>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    open_payment_ids: Vec<DocumentId<Payment>>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    payment_in_transit: bool,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    test: bool,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    reversal_ids: Vec<DocumentId<Reversal>>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    disputed: bool,
    receipts: Vec<PaymentReceiptView>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    reductions: Vec<ReductionView>,
    #[serde(skip_serializing_if = "Option::is_none")]
    reduced: Option<MoneyView>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    refunds: Vec<OrderRefundView>,
    #[serde(skip_serializing_if = "Option::is_none")]
    refunded: Option<MoneyView>,
    #[serde(skip_serializing_if = "Option::is_none")]
    requested_refund_id: Option<DocumentId<Refund>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    refund_due: Option<MoneyView>,
    #[serde(skip_serializing_if = "Option::is_none")]
    deposit_refundable: Option<bool>,
    #[serde(skip_serializing_if = "Option::is_none")]
    deposit_kept_on_cancel: Option<MoneyView>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    awaited_stock: Vec<AwaitedUnitsView>,
    #[serde(flatten)]
    goods: OrderGoodsView,
    deadlines: BTreeMap<&'static str, Time>,
}

#[derive(Debug, Serialize)]
struct PaymentReceiptView {
    provider: PaymentMethod,
    amount: MoneyView,
    time: Time,
    #[serde(skip_serializing_if = "Option::is_none")]
    payment_id: Option<DocumentId<Payment>>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    late: bool,
}

#[derive(Debug, Serialize)]
struct ReductionView {
    amount: MoneyView,
    tax: MoneyView,
    shipping: MoneyView,
    /// The price of gifts that the remaining units do not earn.
    withheld: MoneyView,
    lines: Vec<LineUnits>,
    shipped: bool,
    time: Time,
}

#[derive(Debug, Serialize)]
struct OrderRefundView {
    id: DocumentId<Refund>,
    amount: MoneyView,
    /// Whether all of the amount has reached the buyer.
    paid_out: bool,
    time: Time,
}

#[derive(Debug, Serialize)]
struct AwaitedUnitsView {
    sku_id: Text<SkuId>,
    quantity: u32,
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
            amount_due: order.amount_due().map(MoneyView::from),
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
            awaited_stock: awaited.map(|(sku, quantity)| AwaitedUnitsView { sku_id: Text(sku), quantity }).collect(),
            goods: order.into(),
            deadlines: deadlines(order).into_iter().map(|(name, at_ms)| (name, Time(at_ms))).collect(),
        }
    }
}

fn deadlines(order: &Order) -> Vec<(&'static str, i64)> {
    match (order.status(), order.presale(), order.due()) {
        (OrderStatus::Created | OrderStatus::Paying, ..) => vec![("pay_by", order.expires_ms())],
        (OrderStatus::DepositPaid | OrderStatus::AwaitingBalance, Some(presale), _) => {
            vec![("balance_from", presale.balance_from_ms), ("balance_until", presale.balance_until_ms)]
        }
        (OrderStatus::Shipped | OrderStatus::Delivered, _, Some(due)) => vec![("confirm_at", due.at_ms)],
        (OrderStatus::Completed, _, Some(due)) => vec![("close_at", due.at_ms)],
        (OrderStatus::Cancelled, ..) => {
            Vec::from_iter(order.transfer_until_ms().map(|at_ms| ("transfer_until", at_ms)))
        }
        _ => Vec::new(),
    }
}

#[derive(Debug, Serialize)]
pub struct StaffRemarksView<'a> {
    #[serde(skip_serializing_if = "Vec::is_empty")]
    staff_notes: Vec<StaffNoteView<'a>>,
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    tags: &'a [String],
}

#[derive(Debug, Serialize)]
struct StaffNoteView<'a> {
    text: &'a str,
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
        Self { staff_notes: notes.collect(), tags: order.tags() }
    }
}
