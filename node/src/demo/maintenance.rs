//! A planned maintenance window of the demo shop, for its status page and its console.

use agora_client::Client;
use http::Method;
use jiff::{SignedDuration, Timestamp};
use serde_json::json;

/// Each start moves the window, so it never gets in the way. The shop also works without it.
pub async fn plan(admin: &Client) {
    let window = json!({
        "reason": "We are moving to faster servers.",
        "translations": {"zh-CN": "我们正在迁移到更快的服务器。"},
        "starts_at": (Timestamp::now() + SignedDuration::from_hours(7 * 24)).strftime("%Y-%m-%dT18:00:00Z").to_string(),
        "duration": "30m",
    });
    let _ = admin.send(Method::PUT, "/api/v2/cluster/maintenance/new-servers", None, Some(&window)).await;
}
