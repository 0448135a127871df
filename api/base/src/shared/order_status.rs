//! The statuses of an order: their names for people, and the allowed transitions.

use agora_domain::{Order, OrderStatus};
use agora_language::{Language, TextArea};
use schemars::JsonSchema;
use serde::{Serialize, Serializer};

/// The statuses that may follow the current one, serialized as a list of names.
#[derive(Clone, Copy, Debug, JsonSchema)]
#[schemars(inline, description = "")]
pub struct Transitions(pub &'static [OrderStatus]);

impl Serialize for Transitions {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(self.0.iter().map(|status| status.as_str()))
    }
}

pub fn status_text(status: OrderStatus, language: &Language) -> &str {
    let english = match status {
        OrderStatus::Created => "awaiting payment",
        OrderStatus::Paying => "being paid",
        OrderStatus::Confirmed => "to be shipped, cash on delivery",
        OrderStatus::DepositPaid => "deposit paid",
        OrderStatus::AwaitingBalance => "awaiting balance",
        OrderStatus::Paid => "to be shipped",
        OrderStatus::OnHold => "on hold",
        OrderStatus::PartiallyShipped => "partly shipped",
        OrderStatus::Shipped => "shipped",
        OrderStatus::Delivered => "delivered",
        OrderStatus::Completed => "completed",
        OrderStatus::Closed => "closed",
        OrderStatus::Refunding => "being refunded",
        OrderStatus::Refunded => "refunded",
        OrderStatus::Cancelled => "cancelled",
    };
    language.text(TextArea::Errors, english)
}

pub fn payment_and_refund_status(order: &Order) -> (&'static str, &'static str) {
    let paid = if order.is_paid() { "PAID" } else { "PARTIALLY_PAID" };
    match order.status() {
        _ if order.received_minor().is_none() => ("UNPAID", "NONE"),
        OrderStatus::Refunding => (paid, "PENDING"),
        OrderStatus::Cancelled | OrderStatus::Refunded if !order.is_deposit_forfeited() => ("REFUNDED", "FULL"),
        _ if order.refunds().next().is_some() => (paid, "PARTIAL"),
        _ => (paid, "NONE"),
    }
}

pub fn fulfilment_status(order: &Order) -> &'static str {
    if order.delivered_ms().is_some() {
        "DELIVERED"
    } else if order.step_to(OrderStatus::Shipped).is_some() {
        "SHIPPED"
    } else if order.was_shipped() {
        "PARTIALLY_SHIPPED"
    } else {
        "UNFULFILLED"
    }
}
