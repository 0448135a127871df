//! The demo's gift cards: a product, an issued card, and an imported one whose code the manual names.

use agora_client::Client;
use bytes::Bytes;
use serde_json::json;

use super::CURRENCY;

pub async fn create(client: &Client) -> anyhow::Result<()> {
    let money = |yuan: i64| json!({"amount": yuan * 100, "currency": CURRENCY});
    let variants = [100, 200, 500].map(|yuan| {
        json!({"code": format!("VOUCHER-{yuan}"), "options": [format!("¥{yuan}")], "price": money(yuan), "gift_card": true})
    });
    let product = json!({"title": "Gift card", "status": "ACTIVE", "options": ["Value"], "variants": variants});
    client.post("/api/v2/products", "demo-product-VOUCHER", &product).await?;

    let issued = json!({"amount": money(50), "note": "For a late parcel"});
    client.post("/api/v2/gift-cards", "demo-gift-card", &issued).await?;

    let file = Bytes::from(format!("Gift card code,Balance,Currency\nDEMO-GIFT-CARD-2468,150,{CURRENCY}\n"));
    client.upload("/api/v2/imports?name=gift-cards.csv", "demo-gift-cards", "text/csv", file).await.map(drop)
}
