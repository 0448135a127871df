//! The demo's product feeds.

use agora_client::Client;
use serde_json::json;

pub async fn create(client: &Client, brand: &str) -> anyhow::Result<()> {
    for service in ["GOOGLE", "META"] {
        let feed = json!({"service": service, "own_brand": brand});
        client.post("/api/v2/product-feeds", &format!("demo-feed-{service}"), &feed).await?;
    }
    Ok(())
}
