//! The JSON of payments and refunds.

use agora_history::{Payment, Refund, RefundScope};
use serde_json::{Value, json};

use super::{money, text};

/// Returns an id without its prefix.
pub(super) fn number(id: &str) -> &str {
    id.split_once('_').map_or(id, |(_, number)| number)
}

pub(super) fn refund_body(order: &str, scope: RefundScope, restock: bool) -> Value {
    let (field, value) = match scope {
        RefundScope::Units { line, quantity } => ("lines", json!([{"line_id": line, "quantity": quantity}])),
        RefundScope::Amount(amount) => ("amount", money(amount)),
        RefundScope::Rest => ("all", json!(true)),
    };
    json!({"order_no": number(order), field: value, "restock": restock})
}

fn order_id(body: &Value) -> Option<String> {
    Some(format!("ord_{}", body["order_no"].as_str()?))
}

pub fn read_payment(body: &Value) -> Option<Payment> {
    Some(Payment {
        id: text(&body["id"])?,
        order: order_id(body)?,
        status: serde_json::from_value(body["status"].clone()).ok()?,
        amount: body["amount"]["amount"].as_i64()?,
        refunded: body["refunded"]["amount"].as_i64()?,
        late: body["late"].as_bool()?,
        surplus: body["surplus"].as_bool()?,
        version: body["version"].as_u64()?,
    })
}

pub fn read_refund(body: &Value) -> Option<Refund> {
    Refund::read(body["id"].as_str()?, &order_id(body)?, body["version"].as_u64()?, body)
}
