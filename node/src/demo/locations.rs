//! The warehouses of the demo shop, and transfers between them.

use agora_client::Client;
use serde_json::{Value, json};

/// Code of a popular SKU that runs out at the default location. Restock advice moves its units from Chengdu.
const SCARCE: &str = "JAS-1";

/// `goods` has the ids of SKUs with enough stock to share, and `skus` the codes and ids of all.
pub async fn create(client: &Client, goods: &[&str], skus: &[(String, String)]) -> anyhow::Result<()> {
    let place = |region, city| json!({"country": "CN", "region": region, "city": city});
    let main = json!({"default_location": {
        "name": "Hangzhou warehouse", "address": "1 Example Road", "priority": 10, "place": place("CN-33", "Hangzhou"),
    }});
    client.patch("/api/v2/config/stock", "demo-stock", "*", &main).await?.success()?;
    let alerts = json!({"low_threshold": 5});
    client.patch("/api/v2/config/stock-alerts", "demo-stock-alerts", "*", &alerts).await?.success()?;

    let lines = |quantity: u32| goods.iter().map(|sku| json!({"sku_id": sku, "quantity": quantity})).collect::<Value>();
    for (code, name, place, received) in [
        ("CTU", "Chengdu warehouse", place("CN-51", "Chengdu"), 12),
        ("SHA", "Shanghai store", place("CN-31", "Shanghai"), 8),
    ] {
        let key = |step| format!("demo-location-{code}-{step}");
        let location = json!({"code": code, "name": name, "address": "2 Example Road", "place": place});
        let location = client.post("/api/v2/locations", &key("create"), &location).await?.id()?;
        let transfer = json!({"from_location_id": "default", "to_location_id": location, "lines": lines(12)});
        let transfer = client.post("/api/v2/stock/transfers", &key("transfer"), &transfer).await?.id()?;
        for (step, body) in [("ship", json!({})), ("receive", json!({"lines": lines(received)}))] {
            client.post(&format!("/api/v2/stock/transfers/{transfer}/{step}"), &key(step), &body).await?;
        }
        if let Some((_, sku)) = skus.iter().find(|(sku_code, _)| code == "CTU" && sku_code == SCARCE) {
            let receipt = json!({"location_id": location, "lines": [{"sku_id": sku, "quantity": 12}]});
            client.post("/api/v2/stock/receive", &key("scarce"), &receipt).await?;
        }
    }
    let delivery = json!({"to_location_id": "default", "lines": lines(60), "reference": "PO-1042"});
    client.post("/api/v2/stock/transfers", "demo-delivery", &delivery).await?;
    Ok(())
}
