//! `/cluster/audit-chain/verify`: verifies the audit chain in the rows of the node that responds.

use agora_actors::read::ChainReport;
use agora_api_base::{
    config::ApiConfig,
    endpoint::{Call, Endpoint},
    parts::Part,
    prometheus::MetricsPage,
    request::body::{Nothing, parse_or_empty},
    response::{
        problem::{ApiResult, Success},
        reply::Reply,
        schema::{about, boolean, count, hex, object, or_null, time},
        time::Time,
    },
    state::ApiState,
};
use agora_domain::people::Permission;
use http::Method;
use serde_json::{Value, json};
use tokio::sync::Mutex;

/// Lets one verification run at a time, and remembers whether the last one has passed.
struct ChainTurn(Mutex<()>, parking_lot::Mutex<Option<bool>>);

impl Part for ChainTurn {
    fn new(_: &ApiConfig) -> Self {
        Self(Mutex::new(()), parking_lot::Mutex::new(None))
    }
}

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::act(Method::POST, "/api/v2/cluster/audit-chain/verify", "verifyAuditChain", verify)
            .needs(Permission::ClusterWrite)
            .about("Reads the whole audit chain of this node, and names the first entry that was changed.")
            .may_take("Nothing")
            .gives("AuditChainCheck"),
    ]
}

pub fn schemas() -> Value {
    let entry = object([
        ("index", about(count(), "Its log index.")),
        ("time", about(or_null(time()), "Its stored time; null if that is unreadable.")),
    ]);
    let mut head = about(hex(64), "The hash of the chain after these entries.");
    head["examples"] = json!(["3cde88d31c019e6040e7916d37fe281139c9553cea6e3a02a451fb25c1acedb9"]);
    json!({"AuditChainCheck": object([
        ("ok", about(boolean(), "Whether every entry is unchanged or attested.")),
        ("as_of_index", count()),
        ("entries", about(count(), "The number of entries before the first changed one, or of all.")),
        ("head", head),
        ("rewritten", about(count(), "The number of these entries whose new content a later one attests.")),
        ("last_rewrite_index", about(or_null(count()), "The log index of the latest such attestation.")),
        ("first_changed", about(or_null(entry), "The first entry that was changed, or next to which entries are missing.")),
    ])})
}

/// Returns the body of the response, also for a command that reads rows itself.
pub fn chain_view(report: &ChainReport, index: u64) -> Value {
    let head: String = report.head.iter().map(|byte| format!("{byte:02x}")).collect();
    let changed = report.first_changed.map(|entry| json!({"index": entry.index, "time": entry.time_ms.map(Time)}));
    json!({
        "ok": changed.is_none(), "as_of_index": index, "entries": report.entries, "head": head,
        "rewritten": report.rewritten, "last_rewrite_index": report.last_rewrite_index, "first_changed": changed,
    })
}

async fn verify(mut call: Call) -> ApiResult<Reply> {
    parse_or_empty::<Nothing>(&call.body().await?)?;
    let _turn = call.api.part::<ChainTurn>().0.lock().await;
    let view = call.api.shop.read_local()?;
    let index = view.index();
    let report = call.api.shop.verify_chain(view).await?;
    *call.api.part::<ChainTurn>().1.lock() = Some(report.first_changed.is_none());
    Ok(Reply::json(Success::Ok, &chain_view(&report, index)))
}

pub fn write_metrics(api: &ApiState, page: &mut MetricsPage) {
    if let Some(is_valid) = *api.part::<ChainTurn>().1.lock() {
        page.gauge("agora_chain_ok", "1 if the last verification of the audit chain has passed.", is_valid.into());
    }
}
