//! Orders of the demo shop that are paid through the mock provider, their refunds, a dispute, and a
//! credit that waits for approval.

use agora_client::Client;
use http::Method;
use serde_json::{Value, json};

use super::{
    CURRENCY,
    sales::{address, take_steps},
};

/// Number of orders, each of another SKU.
const ORDERS: usize = 8;

/// `skus` has codes and ids.
pub async fn pay_and_refund(client: &Client, customers: &[String], skus: &[(String, String)]) -> anyhow::Result<()> {
    for (at, (customer, (_, sku))) in customers.iter().zip(skus).take(ORDERS).enumerate() {
        let key = format!("demo-online-{at}");
        let items = [json!({"sku_id": sku, "quantity": 2})];
        let order = json!({"user_id": customer, "items": items, "address": address(at), "payment_provider": "mock"});
        let placed = client.send(Method::POST, "/api/v2/orders", Some(&key), Some(&order)).await?;
        // Some products are sold out on purpose.
        if placed.status == 409 {
            continue;
        }
        let placed = placed.success()?;
        let order_no = &placed.body["order_no"];
        let payment = json!({"order_no": order_no, "provider": "mock"});
        let payment = client.post("/api/v2/payments", &format!("{key}-pay"), &payment).await?.id()?;
        let ended = client.get(&format!("/api/v2/payments/{payment}?wait=3s")).await?;
        if ended.success()?.body["status"] != "CAPTURED" {
            continue;
        }
        if let Some(reversal) = reversal(at) {
            client
                .post(&format!("/api/v2/payments/{payment}/reversals"), &format!("{key}-reversal"), &reversal)
                .await?;
        }
        if let Some(mut refund) = refund(at) {
            take_steps(client, &key, &placed.id()?, at, &["ship"]).await?;
            refund["order_no"] = order_no.clone();
            client.post("/api/v2/refunds", &format!("{key}-refund"), &refund).await?;
        }
    }
    Ok(())
}

/// The limit is removed again, so that programs can fill wallets in the demo shop.
pub async fn request_credit(client: &Client, customer: &str) -> anyhow::Result<()> {
    let limit = |minor: Value| json!({"wallet_approval_above_minor": minor});
    client.patch("/api/v2/config/refunds", "demo-credit-limit", "*", &limit(0.into())).await?.success()?;
    let credit = json!({"amount": {"amount": 20_000, "currency": CURRENCY}, "reason": "Prize of the spring tasting"});
    client.post(&format!("/api/v2/wallets/{customer}/adjust"), "demo-credit", &credit).await?;
    client.patch("/api/v2/config/refunds", "demo-credit-no-limit", "*", &limit(Value::Null)).await?.success()?;
    Ok(())
}

/// Returns the refund of an order, by its number.
fn refund(at: usize) -> Option<Value> {
    match at {
        1 => Some(json!({"lines": [{"line_id": 1, "quantity": 1}], "reason": "One arrived damaged"})),
        3 => Some(json!({"amount": {"amount": 1_000, "currency": CURRENCY}, "reason": "Late delivery"})),
        5 => Some(json!({"all": true, "restock": true, "reason": "Returned unopened"})),
        _ => None,
    }
}

/// Returns what happens to the payment of an order at the provider, by its number.
fn reversal(at: usize) -> Option<Value> {
    match at {
        2 => Some(json!({"provider_ref": "dispute", "status": "OPEN", "reason": "fraudulent"})),
        4 => Some(
            json!({"provider_ref": "refund", "status": "REFUNDED", "amount": {"amount": 500, "currency": CURRENCY}}),
        ),
        _ => None,
    }
}
