//! The statuses of an order: their schema, their names for people, and the allowed transitions.

use agora_domain::{Order, OrderStatus};
use serde::{Serialize, Serializer};
use serde_json::{Value, json};

use crate::{request::language::Language, response::schema::one_of};

pub fn schemas() -> Value {
    json!({
        "OrderStatus": one_of(&OrderStatus::ALL.map(OrderStatus::as_str)),
    })
}

/// The statuses that may follow the current one, serialized as a list of names.
#[derive(Clone, Copy, Debug)]
pub struct Transitions(pub &'static [OrderStatus]);

impl Serialize for Transitions {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(self.0.iter().map(|status| status.as_str()))
    }
}

pub fn status_text(status: OrderStatus, language: Language) -> &'static str {
    let (chinese, english) = match status {
        OrderStatus::Created => ("待支付", "awaiting payment"),
        OrderStatus::Paying => ("支付中", "being paid"),
        OrderStatus::Confirmed => ("待发货（货到付款）", "to be shipped, cash on delivery"),
        OrderStatus::DepositPaid => ("已付定金", "deposit paid"),
        OrderStatus::AwaitingBalance => ("待付尾款", "awaiting balance"),
        OrderStatus::Paid => ("待发货", "to be shipped"),
        OrderStatus::OnHold => ("已挂起", "on hold"),
        OrderStatus::PartiallyShipped => ("部分发货", "partly shipped"),
        OrderStatus::Shipped => ("已发货", "shipped"),
        OrderStatus::Delivered => ("已签收", "delivered"),
        OrderStatus::Completed => ("已完成", "completed"),
        OrderStatus::Closed => ("交易关闭", "closed"),
        OrderStatus::Refunding => ("退款中", "being refunded"),
        OrderStatus::Refunded => ("已退款", "refunded"),
        OrderStatus::Cancelled => ("已取消", "cancelled"),
    };
    match language {
        Language::Chinese => chinese,
        Language::English => english,
    }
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
