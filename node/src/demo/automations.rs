//! The demo's automations, and an order that one of them holds.

use agora_client::Client;
use serde_json::json;

use super::sales::address;

pub async fn create(client: &Client, customers: &[String], goods: &[&str]) -> anyhow::Result<()> {
    let review = json!({
        "name": "Review large orders on delivery", "trigger": "order.ready",
        "condition": "cart.quantity >= 12 and order.payment_method == \"cash_on_delivery\"",
        "steps": [
            {"action": "HOLD"},
            {"action": "MESSAGE_STAFF", "title": "Large order to review", "text": "Call the buyer, then release it."},
        ],
    });
    client.post("/api/v2/automations", "demo-review", &review).await?.id()?;

    // It is paused, so that the orders of a benchmark have no runs.
    let late = json!({
        "name": "Late order", "trigger": "order.ready", "status": "PAUSED",
        "steps": [
            {"action": "WAIT", "duration": "2d"},
            {"action": "CHECK", "condition": "order.awaits_shipment"},
            {"action": "TAG", "tag": "late"},
        ],
    });
    client.post("/api/v2/automations", "demo-late", &late).await?.id()?;

    let rating = json!({
        "name": "Review request", "trigger": "order.delivered", "status": "PAUSED",
        "steps": [{"action": "WAIT", "duration": "5d"}, {"action": "REQUEST_REVIEW"}],
    });
    client.post("/api/v2/automations", "demo-review-request", &rating).await?.id()?;

    let order = json!({
        "user_id": customers[10], "items": [{"sku_id": goods[0], "quantity": 12}],
        "address": address(10), "payment_provider": "cash_on_delivery",
    });
    client.post("/api/v2/orders", "demo-reviewed", &order).await?.id().map(drop)
}
