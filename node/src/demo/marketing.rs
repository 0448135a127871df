//! The demo's product feeds, subscribers and reminder of carts.

use agora_client::Client;
use http::Method;
use serde_json::json;

use crate::terminal::output::list;

pub async fn create(client: &Client, brand: &str) -> anyhow::Result<()> {
    for service in ["GOOGLE", "META"] {
        let feed = json!({"service": service, "own_brand": brand});
        client.post("/api/v2/product-feeds", &format!("demo-feed-{service}"), &feed).await?;
    }

    let message =
        json!({"action": "MESSAGE_BUYER", "title": "Still thinking it over?", "text": "We have saved your cart."});
    let steps = [json!({"action": "WAIT", "duration": "4h"}), message];
    let reminder = json!({"name": "Abandoned cart", "trigger": "cart.abandoned", "steps": steps});
    client.post("/api/v2/automations", "demo-cart-reminder", &reminder).await?;

    client.put("/api/v2/config/newsletter", "demo-newsletter", &json!({"enabled": true})).await?;
    for name in ["dana", "emil", "fen"] {
        // A refusal is no error: the shop may have no channel.
        let body = json!({"email": format!("{name}@example.com")});
        client.send(Method::POST, "/api/v2/subscribers", None, Some(&body)).await?;
    }
    Ok(())
}

/// Follows the links in the e-mails that have been sent by now. The channel of previews shows them.
pub async fn confirm_subscribers(client: &Client) -> anyhow::Result<()> {
    let sent = client.get("/api/v2/notifications?scene=newsletter.confirm&status=SENT").await?;
    for id in list(&sent.body, "data").iter().filter_map(|mail| mail["id"].as_str()) {
        let mail = client.get(&format!("/api/v2/notifications/{id}")).await?;
        let text = mail.body["content"]["text"].as_str().unwrap_or_default();
        let token = text.lines().find_map(|line| line.split_once("#subscribe=")).map(|(_, token)| token);
        client.send(Method::POST, "/api/v2/subscribers/confirm", None, Some(&json!({"token": token}))).await?;
    }
    Ok(())
}
