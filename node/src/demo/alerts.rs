//! A silence in the demo shop, so that the page of alerts has one to show.

use agora_client::Client;
use serde_json::json;

/// A failure is ignored, because the shop works without it.
pub async fn show(admin: &Client) {
    let silence = json!({"rules": ["AccessChanged"], "duration": "1d", "reason": "The team is being set up"});
    let _ = admin.post("/api/v2/cluster/alert-silences", "demo", &silence).await;
}
