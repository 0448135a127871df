//! A planned maintenance window and a past disruption of the demo shop, for its status page and its console.

use agora_client::Client;
use http::Method;
use jiff::{SignedDuration, Timestamp};
use serde_json::json;

const UPDATES: &str = "/api/v2/cluster/status-updates";

/// Each start moves the window, so it never gets in the way. The shop also works without it.
pub async fn plan(admin: &Client) {
    let window = json!({
        "reason": "We are moving to faster servers.",
        "translations": {"zh-CN": "我们正在迁移到更快的服务器。"},
        "starts_at": (Timestamp::now() + SignedDuration::from_hours(7 * 24)).strftime("%Y-%m-%dT18:00:00Z").to_string(),
        "duration": "30m",
    });
    let _ = admin.send(Method::PUT, "/api/v2/cluster/maintenance/new-servers", None, Some(&window)).await;

    let is_first_start = admin.get(UPDATES).await.is_ok_and(|listed| listed.body["data"] == json!([]));
    if is_first_start {
        let update = json!({
            "title": "Card payments work again",
            "text": "Our payment provider was down for ten minutes. No order was lost.",
            "translations": {"zh-CN": {"title": "银行卡支付已恢复", "text": "支付服务商中断了十分钟，没有订单丢失。"}},
        });
        let _ = admin.send(Method::POST, UPDATES, Some("demo-status-update"), Some(&update)).await;
    }
}
