//! The events of orders in the change feed.

use agora_api_base::components::DeriveSchema;
use agora_domain::{OrderEvent, OrderStatus, order::Part};

use super::event_data::{OrderEditedData, OrderPlacedData, OrderStepData, with_parts};

const CREATED: &str = "order.order.created";
const EDITED: &str = "order.order.edited";
const RELEASED: &str = "order.order.released";
/// A reason of a hold began or ended, and the order keeps its status.
const HOLDS_CHANGED: &str = "order.order.holds_changed";
/// A shortfall was found, changed or accepted, and the order keeps its status.
const SHORTFALLS_CHANGED: &str = "order.order.shortfalls_changed";
const ADDRESS_CHANGED: &str = "order.order.address_changed";
/// Follows the edit of an order with cash on delivery.
const RECONFIRMED: &str = "order.order.reconfirmed";
/// Another order adds items to this one.
const EXTENDED: &str = "order.order.extended";
const NOTED: &str = "order.order.noted";
const FIELDS_CHANGED: &str = "order.order.fields_changed";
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
const TAX_CORRECTED: &str = "order.order.tax_corrected";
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
        HOLDS_CHANGED,
        SHORTFALLS_CHANGED,
        ADDRESS_CHANGED,
        NOTED,
        TAGGED,
        FIELDS_CHANGED,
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
        TAX_CORRECTED,
    ])
}

fn type_of_status(status: OrderStatus) -> &'static str {
    match status {
        OrderStatus::Created => CREATED,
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
            Some(Part::Fields(_)) => FIELDS_CHANGED,
            Some(Part::Tags(_)) => TAGGED,
            Some(Part::Addition(_)) => EXTENDED,
            Some(Part::PaymentMethod(_) | Part::AttemptOpened(_) | Part::AttemptEnded(_) | Part::TransferGrace(_)) => {
                ATTEMPTS_CHANGED
            }
            Some(Part::Refund(_)) => PARTIALLY_REFUNDED,
            Some(Part::RefundRequested(_) | Part::RefundRejected(_) | Part::PaidOut(_)) => REFUNDS_CHANGED,
            Some(Part::PromotionTerms(_) | Part::Unsold(..)) => REFUNDS_CHANGED,
            Some(Part::Parcel(_)) => type_of_status(*to),
            Some(Part::ParcelDelivered(_)) => PARCEL_DELIVERED,
            Some(Part::Case(hold)) if hold.is_split() => REFUNDS_CHANGED,
            Some(Part::Case(_)) => AFTERSALES_CHANGED,
            Some(Part::Allocation(_)) => REALLOCATED,
            Some(Part::Reversal(_)) => REVERSALS_CHANGED,
            Some(Part::InTransit(_)) => PAYMENT_IN_TRANSIT,
            Some(Part::RevivalEnded) => REVIVAL_ENDED,
            Some(Part::TaxCorrection(_)) => TAX_CORRECTED,
            Some(Part::Hold { .. }) => HOLDS_CHANGED,
            Some(Part::Shortfall(_) | Part::Accepted { .. }) => SHORTFALLS_CHANGED,
            _ => NOTED,
        },
        OrderEvent::Stepped { from: OrderStatus::Cancelled, .. } => LATE_PAID,
        // Consumers must not see a second `paid` for the same order.
        OrderEvent::Stepped { from: OrderStatus::OnHold, to, .. } if !to.is_cancelled() => RELEASED,
        _ => type_of_status(event.status()),
    }
}

pub fn order_event_schema(event_type: &str) -> DeriveSchema {
    match event_type {
        CREATED => with_parts::<OrderPlacedData>,
        EDITED => with_parts::<OrderEditedData>,
        _ => with_parts::<OrderStepData>,
    }
}
