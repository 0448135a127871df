//! The events of orders in the change feed.

use agora_api_base::{access::auth::Caller, response::money::MoneyView, shared::bill_views::BillView};
use agora_domain::{
    OrderEvent, OrderStatus, Uid,
    document::DocumentId,
    fulfilment::Shipment,
    order::{Cause, Line, OrderRefund, Part, Reduction},
    payments::{Payment, Refund, Reversal},
};
use serde_json::{Value, json};

use super::{
    goods_views::{describe_exchange, describe_hold, describe_parcel},
    history::{ShipmentView, cause},
};

const EDITED: &str = "order.order.edited";
const RELEASED: &str = "order.order.released";
const ADDRESS_CHANGED: &str = "order.order.address_changed";
/// Follows the edit of an order with cash on delivery.
const RECONFIRMED: &str = "order.order.reconfirmed";
/// Another order adds items to this one.
const EXTENDED: &str = "order.order.extended";
const NOTED: &str = "order.order.noted";
const TAGGED: &str = "order.order.tagged";
/// A payment that does not change the status, such as cash after the delivery.
const PAYMENT_RECEIVED: &str = "order.order.payment_received";
const LATE_PAID: &str = "order.order.late_paid";
/// An attempt to pay began or ended, and the order is still unpaid.
const ATTEMPTS_CHANGED: &str = "order.order.attempts_changed";
const PARTIALLY_REFUNDED: &str = "order.order.partially_refunded";
/// A refund was undone, or it was requested, rejected or paid out and the order keeps its status.
const REFUNDS_CHANGED: &str = "order.order.refunds_changed";
const PARCEL_DELIVERED: &str = "order.order.parcel_delivered";
const AFTERSALES_CHANGED: &str = "order.order.aftersales_changed";
/// After a late payment, the stock is reserved at other locations than before.
const REALLOCATED: &str = "order.order.reallocated";
/// The order charges for less, and keeps its status.
const REDUCED: &str = "order.order.reduced";
/// The order was not completed on time, because a parcel has not arrived.
const POSTPONED: &str = "order.order.postponed";
const DEPOSIT_KEPT: &str = "order.order.deposit_kept";
/// A dispute or a refund at the provider began or changed, and the order keeps its status.
const REVERSALS_CHANGED: &str = "order.order.reversals_changed";
const PAYMENT_IN_TRANSIT: &str = "order.order.payment_in_transit";
/// The expired order was cancelled, so a late payment no longer revives it.
const REVIVAL_ENDED: &str = "order.order.revival_ended";

pub fn order_event_types() -> impl Iterator<Item = &'static str> {
    OrderStatus::ALL.map(type_of_status).into_iter().chain([
        EDITED,
        EXTENDED,
        RECONFIRMED,
        RELEASED,
        ADDRESS_CHANGED,
        NOTED,
        TAGGED,
        PAYMENT_RECEIVED,
        LATE_PAID,
        ATTEMPTS_CHANGED,
        PARTIALLY_REFUNDED,
        REFUNDS_CHANGED,
        PARCEL_DELIVERED,
        AFTERSALES_CHANGED,
        REALLOCATED,
        REDUCED,
        POSTPONED,
        DEPOSIT_KEPT,
        REVERSALS_CHANGED,
        PAYMENT_IN_TRANSIT,
        REVIVAL_ENDED,
    ])
}

fn type_of_status(status: OrderStatus) -> &'static str {
    match status {
        OrderStatus::Created => "order.order.created",
        OrderStatus::Paying => "order.order.paying",
        OrderStatus::Confirmed => "order.order.confirmed",
        OrderStatus::DepositPaid => "order.order.deposit_paid",
        OrderStatus::AwaitingBalance => "order.order.balance_due",
        OrderStatus::Paid => "order.order.paid",
        OrderStatus::OnHold => "order.order.held",
        OrderStatus::PartiallyShipped => "order.order.partially_shipped",
        OrderStatus::Shipped => "order.order.shipped",
        OrderStatus::Delivered => "order.order.delivered",
        OrderStatus::Completed => "order.order.completed",
        OrderStatus::Closed => "order.order.closed",
        OrderStatus::Refunding => "order.order.refunding",
        OrderStatus::Refunded => "order.order.refunded",
        OrderStatus::Cancelled => "order.order.cancelled",
    }
}

pub fn order_event_type(event: &OrderEvent) -> &'static str {
    match event {
        OrderEvent::Edited { .. } => EDITED,
        // Consumers must not see a second `confirmed` for the same order.
        _ if matches!(event.parts(), [Part::Reconfirmed]) => RECONFIRMED,
        // Consumers must not see a second `shipped` for the same order.
        _ if matches!(event.parts(), [Part::RefundUndone(_)]) => REFUNDS_CHANGED,
        OrderEvent::Stepped { from, to, parts, .. } if from == to || *to == OrderStatus::Created => match parts.first()
        {
            Some(Part::Receipt(_) | Part::PartialReceipt(_)) => PAYMENT_RECEIVED,
            Some(Part::Reduction(_)) => REDUCED,
            Some(Part::Postponed(_)) => POSTPONED,
            Some(Part::KeptDeposit(_)) => DEPOSIT_KEPT,
            // Consumers must not see a second `created` for the same order.
            _ if from != to => ATTEMPTS_CHANGED,
            Some(Part::Address(_)) => ADDRESS_CHANGED,
            Some(Part::Tags(_)) => TAGGED,
            Some(Part::Addition(_)) => EXTENDED,
            Some(Part::PaymentMethod(_) | Part::AttemptOpened(_) | Part::AttemptEnded(_) | Part::TransferGrace(_)) => {
                ATTEMPTS_CHANGED
            }
            Some(Part::Refund(_)) => PARTIALLY_REFUNDED,
            Some(Part::RefundRequested(_) | Part::RefundRejected(_) | Part::PaidOut(_)) => REFUNDS_CHANGED,
            Some(Part::PromotionTerms(_)) => REFUNDS_CHANGED,
            Some(Part::Parcel(_)) => type_of_status(*to),
            Some(Part::ParcelDelivered(_)) => PARCEL_DELIVERED,
            Some(Part::Case(hold)) if hold.is_split() => REFUNDS_CHANGED,
            Some(Part::Case(_)) => AFTERSALES_CHANGED,
            Some(Part::Allocation(_)) => REALLOCATED,
            Some(Part::Reversal(_)) => REVERSALS_CHANGED,
            Some(Part::InTransit(_)) => PAYMENT_IN_TRANSIT,
            Some(Part::RevivalEnded) => REVIVAL_ENDED,
            _ => NOTED,
        },
        OrderEvent::Stepped { from: OrderStatus::Cancelled, .. } => LATE_PAID,
        // Consumers must not see a second `paid` for the same order.
        OrderEvent::Stepped { from: OrderStatus::OnHold, to, .. } if !to.is_cancelled() => RELEASED,
        _ => type_of_status(event.status()),
    }
}

/// Returns the data of an event.
pub fn describe_order(event: &OrderEvent, caller: Caller) -> Value {
    let status = event.status().as_str();
    let mut data = match event {
        OrderEvent::Placed { id, account, lines, total, held, ttl_ms, note }
        | OrderEvent::PlacedWithPictures { id, account, lines, total, held, ttl_ms, note, .. }
        | OrderEvent::PlacedWithParts { id, account, lines, total, held, ttl_ms, note, .. } => json!({
            "order_id": id.to_string(),
            "order_no": id.number(),
            "user_id": account.to_string(),
            "lines": describe_lines(lines),
            "grand_total": MoneyView::from(*total),
            "held": held,
            "ttl_ms": ttl_ms,
            "note": note,
        }),
        OrderEvent::Edited { lines, total, .. } => {
            json!({"lines": describe_lines(lines), "grand_total": MoneyView::from(*total)})
        }
        OrderEvent::Moved { cause: why, note, .. } | OrderEvent::Stepped { cause: why, note, .. } => {
            json!({"status": status, "cause": cause(*why), "note": note})
        }
        OrderEvent::Shipped(details) => {
            let shipment = ShipmentView::from(details);
            json!({"status": status, "cause": cause(Cause::Request), "note": details.text(), "shipment": shipment})
        }
    };
    for (name, value) in event.parts().iter().filter_map(|part| describe_part(part, caller)) {
        data[name] = value;
    }
    data
}

fn describe_lines(lines: &[Line]) -> Value {
    let describe = |line: &Line| {
        json!({
            "sku_id": line.sku.to_string(),
            "sku_code": line.code,
            "quantity": line.quantity,
            "unit_price": MoneyView::from(line.unit_price),
            "total": MoneyView::from(line.total),
        })
    };
    lines.iter().map(describe).collect()
}

fn describe_refund(refund: &OrderRefund) -> Value {
    json!({"id": DocumentId::<Refund>::from(refund.id), "amount_minor": refund.amount_minor(), "lines": refund.lines()})
}

fn describe_reduction(reduction: &Reduction) -> Value {
    json!({
        "amount_minor": reduction.shares.amount_minor(),
        "lines": reduction.lines(),
        "shipped": reduction.is_shipped,
        "completes_payment": reduction.completes_payment,
    })
}

/// Returns the field that a part adds to the data of its event.
fn describe_part(part: &Part, caller: Caller) -> Option<(&'static str, Value)> {
    let payment_id = |id: Uid| json!(DocumentId::<Payment>::from(id));
    let refund_id = |id: Uid| json!(DocumentId::<Refund>::from(id));
    Some(match part {
        Part::ShippingDetails(details) => ("shipment", json!(ShipmentView::from(details))),
        Part::Bill(bill) if !bill.is_plain() => ("bill", json!(BillView::of(bill))),
        Part::Address(address) => ("address", json!(caller.shown_order_address(address.as_ref().clone()))),
        Part::PaymentMethod(method) => ("payment_provider", json!(method)),
        Part::Receipt(paid) => ("payment", json!({"provider": paid.method, "amount": MoneyView::from(paid.amount)})),
        Part::PartialReceipt(paid) => {
            ("payment", json!({"provider": paid.method, "amount": MoneyView::from(paid.amount), "partial": true}))
        }
        Part::Reduction(reduction) => ("reduction", describe_reduction(reduction)),
        Part::KeptDeposit(shares) => ("kept_deposit_minor", json!(shares.amount_minor())),
        Part::DepositForfeited => ("deposit_forfeited", json!(true)),
        Part::StaffNote(note) => ("staff_note", json!(note)),
        Part::Tags(tags) => ("tags", json!(tags)),
        Part::Manual { waived_minor, .. } => ("manual", json!({"waived_minor": waived_minor})),
        Part::AttemptOpened(attempt) => ("opened_payment_id", payment_id(attempt.payment)),
        Part::AttemptEnded(payment) => ("ended_payment_id", payment_id(*payment)),
        Part::ReceiptSource(source) => ("payment_id", payment_id(source.payment)),
        Part::RefundRequested(refund) => ("requested_refund_id", refund_id(*refund)),
        Part::RefundRejected(refund) => ("rejected_refund_id", refund_id(*refund)),
        Part::Refund(refund) => ("refund", describe_refund(refund)),
        Part::RefundUndone(refund) => ("undone_refund_id", refund_id(refund.id)),
        Part::PaidOut(paid) => ("paid_out_refund_id", refund_id(paid.refund)),
        Part::Allocation(reserved) => ("allocation", json!(reserved)),
        Part::Parcel(parcel) => ("parcel", describe_parcel(parcel)),
        Part::ParcelDelivered(id) => ("delivered_shipment_id", json!(DocumentId::<Shipment>::from(*id))),
        Part::Reversal(mark) => ("reversal_id", json!(DocumentId::<Reversal>::from(mark.reversal))),
        Part::InTransit(payment) => ("payment_id", payment_id(*payment)),
        Part::TransferGrace(ms) => ("transfer_grace_ms", json!(ms)),
        Part::TestPayment(_) => ("test", json!(true)),
        Part::Withdrawn(withdrawn) => ("unshipped_lines", json!(withdrawn.lines)),
        Part::Case(hold) if !hold.is_split() => ("aftersale", describe_hold(hold)),
        Part::AddsTo(first) => ("adds_to", json!(first.number())),
        Part::Addition(id) => ("additions", json!([id.number()])),
        Part::Replaces(exchange) => ("replaces", describe_exchange(*exchange)),
        _ => return None,
    })
}
