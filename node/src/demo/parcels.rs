//! Orders of the demo shop that are shipped in tracked parcels, their after-sales cases, and
//! orders that are changed before their shipment.

use agora_client::Client;
use serde_json::{Value, json};

use super::sales::{address, take_steps};

/// Status, description and place of the tracking events of a delivered parcel.
const ROUTE: [(&str, &str, &str); 3] = [
    ("PICKED_UP", "Collected from the warehouse", "Hangzhou"),
    ("IN_TRANSIT", "Left the sorting centre", "Hangzhou"),
    ("DELIVERED", "Signed for by the recipient", "Shanghai"),
];
/// Type, reason and steps of each case.
const CASES: [(&str, &str, &[&str]); 6] = [
    ("RETURN_REFUND", "Ordered twice by mistake", &["approve", "buyer-ship", "receive", "inspect", "refund"]),
    ("RETURN_REFUND", "未拆封，想退货", &["approve", "buyer-ship", "receive"]),
    ("EXCHANGE", "The tin is dented", &["approve"]),
    ("REFUND_ONLY", "One was missing from the parcel", &[]),
    ("EXCHANGE", "封口破损，请换一件", &[]),
    ("CLAIM", "The parcel got wet on the way", &[]),
];
/// Number of orders of which only the first line has been shipped.
const PARTLY_SHIPPED: usize = 2;

/// `goods` has the ids of at least two SKUs with enough stock.
pub async fn ship_and_return(client: &Client, customers: &[String], goods: &[&str]) -> anyhow::Result<()> {
    let settings = json!({"return_address": "Three Hills Tea, Returns, 1 Example Road, Hangzhou"});
    client.patch("/api/v2/config/aftersales", "demo-aftersales", "*", &settings).await?.success()?;
    for (at, customer) in customers.iter().take(CASES.len() + PARTLY_SHIPPED).enumerate() {
        let key = format!("demo-parcel-{at}");
        let items = [at, at + 1].map(|sku| json!({"sku_id": goods[sku % goods.len()], "quantity": 2}));
        let order = json!({"user_id": customer, "items": items, "address": address(at)});
        let placed = client.post("/api/v2/orders", &key, &order).await?;
        take_steps(client, &key, &placed.id()?, at, &["pay"]).await?;
        let order_no = &placed.body["order_no"];
        let mut parcel = json!({"order_no": order_no, "carrier": "sf", "tracking_no": format!("SF10000000{at:04}")});
        let Some((kind, reason, steps)) = CASES.get(at) else {
            parcel["lines"] = json!([{"line_id": 1, "qty": 2}]);
            ship(client, &key, &parcel, ROUTE.len() - 1).await?;
            continue;
        };
        ship(client, &key, &parcel, ROUTE.len()).await?;
        let case =
            json!({"order_no": order_no, "type": kind, "lines": [{"line_id": 1, "quantity": 1}], "reason": reason});
        let case = client.post("/api/v2/aftersales", &format!("{key}-case"), &case).await?.id()?;
        for step in *steps {
            let body = match *step {
                "buyer-ship" => json!({"carrier": "SF Express", "tracking_no": format!("SF20000000{at:04}")}),
                "inspect" => json!({"disposition": "GOOD"}),
                _ => json!({}),
            };
            client.post(&format!("/api/v2/aftersales/{case}/{step}"), &format!("{key}-{step}"), &body).await?;
        }
    }
    Ok(())
}

/// Removes a line from an order that is paid on delivery. `goods` has the ids of at least two SKUs.
pub async fn correct_order(client: &Client, customers: &[String], goods: &[&str]) -> anyhow::Result<()> {
    let items: Vec<Value> = goods.iter().take(2).map(|sku| json!({"sku_id": sku, "quantity": 1})).collect();
    let order =
        json!({"user_id": customers[1], "items": items, "address": address(1), "payment_provider": "cash_on_delivery"});
    let id = client.post("/api/v2/orders", "demo-corrected", &order).await?.id()?;
    let removal = json!({"lines": [{"line_id": 2, "quantity": 1}], "reason": "Damaged in the warehouse"});
    client.post(&format!("/api/v2/orders/{id}/lines:remove"), "demo-corrected-remove", &removal).await?;
    Ok(())
}

/// Adds an item to a paid order, and pays the difference. `goods` has the ids of at least two SKUs.
pub async fn add_to_order(client: &Client, customers: &[String], goods: &[&str]) -> anyhow::Result<()> {
    let items = |sku: &str| json!([{"sku_id": sku, "quantity": 1}]);
    let order = json!({"user_id": customers[9], "items": items(goods[0]), "address": address(9)});
    let id = client.post("/api/v2/orders", "demo-extended", &order).await?.id()?;
    take_steps(client, "demo-extended", &id, 0, &["pay"]).await?;

    let more = json!({"items": items(goods[1])});
    let addition = client.post(&format!("/api/v2/orders/{id}/lines:add"), "demo-addition", &more).await?.id()?;
    take_steps(client, "demo-addition", &addition, 0, &["pay"]).await
}

/// Leaves an open shortfall: five units of `goods[0]` earn the discount from ¥500, and four do not.
pub async fn withdraw_unit(client: &Client, customers: &[String], goods: &[&str]) -> anyhow::Result<()> {
    let items = json!([{"sku_id": goods[0], "quantity": 5}]);
    let order = json!({"user_id": customers[11], "items": items, "address": address(11)});
    let id = client.post("/api/v2/orders", "demo-shortfall", &order).await?.id()?;
    take_steps(client, "demo-shortfall", &id, 0, &["pay"]).await?;

    // The demo declines all protections, so this one is on only for the withdrawal.
    let settings = "/api/v2/config/aftersales";
    let unit = json!({"lines": [{"line_id": 1, "quantity": 1}]});
    client.patch(settings, "demo-shortfall-on", "*", &json!({"shortfalls_held": true})).await?.success()?;
    client.post(&format!("/api/v2/orders/{id}/revoke"), "demo-shortfall-revoke", &unit).await?;
    client.patch(settings, "demo-shortfall-off", "*", &json!({"shortfalls_held": false})).await?.success()?;
    Ok(())
}

/// Ships a parcel, and adds the first `events` of its route.
async fn ship(client: &Client, key: &str, parcel: &Value, events: usize) -> anyhow::Result<()> {
    let id = client.post("/api/v2/shipments", &format!("{key}-ship"), parcel).await?.id()?;
    for (status, description, place) in &ROUTE[..events] {
        let event = json!({"status": status, "description": description, "place": place});
        client.post(&format!("/api/v2/shipments/{id}/events"), &format!("{key}-{status}"), &event).await?;
    }
    Ok(())
}
