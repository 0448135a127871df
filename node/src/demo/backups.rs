//! A backup and a drill of the demo shop, so that their page has something to show.

use agora_client::Client;
use serde_json::json;

/// Failures are ignored: the shop works without backups, and their page gives the reason.
pub async fn show(admin: &Client) {
    let status = admin.get("/api/v2/cluster/backup-status").await;
    if status.is_ok_and(|status| status.body["store"] == "directory" && status.body["last_drill"].is_null()) {
        for path in ["/api/v2/cluster/backups", "/api/v2/cluster/backup-drills"] {
            let _ = admin.post(path, "demo", &json!({})).await;
        }
    }
}
