//! The request that reloads one node, and its outcome as text.

use std::time::Duration;

use agora_api::responses::ConfigReload;
use agora_client::{Answer, Client, http_port::HttpPort};
use http::Method;
use serde_json::json;

/// Longer than the commands of several secrets may take.
const RELOAD_TIMEOUT: Duration = Duration::from_secs(60);

pub async fn request(port: HttpPort, admin_key: &str) -> anyhow::Result<Answer> {
    let client = Client::new(vec![port], Some(admin_key), RELOAD_TIMEOUT)?.patient();
    client.send(Method::POST, "/api/v2/cluster/config/reload", None, Some(&json!({}))).await
}

pub fn outcome_text(reload: &ConfigReload) -> String {
    remarks("applied", &reload.applied)
        + &remarks("needs a restart", &reload.needs_restart)
        + &remarks("warning", &reload.warnings)
}

pub fn remarks(label: &str, items: &[String]) -> String {
    items.iter().map(|item| format!("  {label}: {item}\n")).collect()
}
