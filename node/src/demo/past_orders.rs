//! The orders that the demo shop has taken in its former shop.

use agora_load::client::Client;
use serde_json::json;

use super::{CURRENCY, sales::address};

/// Number of past orders. Each has another customer.
const ORDERS: usize = 3;
const PRICE_MINOR: usize = 6_800;
const SHIPPING_MINOR: usize = 800;

pub async fn create(client: &Client, customers: &[String]) -> anyhow::Result<()> {
    for (at, customer) in customers.iter().enumerate().take(ORDERS) {
        let quantity = at + 1;
        let body = json!({
            "source": "shopify", "number": format!("#{}", 1_001 + at), "customer_id": customer,
            "placed_at": format!("2024-0{}-12T09:30:00+08:00", at + 3),
            "payment_status": "PAID", "shipping_status": "SHIPPED",
            "lines": [{"name": "Spring tea, 100 g", "quantity": quantity, "unit_price_minor": PRICE_MINOR}],
            "currency": CURRENCY, "shipping_minor": SHIPPING_MINOR,
            "total_minor": quantity * PRICE_MINOR + SHIPPING_MINOR,
            "shipping_address": address(at),
            "parcels": [{"carrier": "SF Express", "tracking_no": format!("SF900000000000{at}")}],
        });
        client.post("/api/v2/past-orders", &format!("demo-past-order-{at}"), &body).await?;
    }
    Ok(())
}
