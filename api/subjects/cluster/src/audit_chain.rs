//! `/cluster/audit-chain/verify`: verifies the audit chain in the rows of the node that responds.
//! Every node also does so each night, because the check of the books reads only the leader's rows.

use std::time::Duration;

use agora_actors::{JobResult, read::ChainReport};
use agora_api_base::{
    config::ApiConfig,
    endpoint::{Call, Endpoint, NoBody},
    parts::Part,
    prometheus::MetricsPage,
    response::{
        problem::ApiResult,
        time::{ShopZone, Time},
        typed::Json,
    },
    shared::settings::settings_in,
    state::ApiState,
};
use agora_domain::{
    people::Permission,
    time::{DAY_MS, HOUR_MS, MINUTE_MS},
};
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::json;
use tokio::{sync::Mutex, time::sleep};

use crate::wire::HexText;

/// The hour of the shop's day in which the nodes verify, after the backup and the check of the books.
const NIGHTLY_HOUR: i64 = 4;
const POLL_INTERVAL: Duration = Duration::from_secs(60);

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
            .about("Reads the whole audit chain of this node, and names the first entry that was changed."),
    ]
}

#[derive(Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct AuditChainCheck {
    /// Whether every entry is unchanged or attested.
    pub ok: bool,
    pub as_of_index: u64,
    /// The number of entries before the first changed one, or of all.
    pub entries: u64,
    /// The hash of the chain after these entries.
    #[schemars(extend("examples" = ["3cde88d31c019e6040e7916d37fe281139c9553cea6e3a02a451fb25c1acedb9"]))]
    pub head: HexText<64>,
    /// The number of these entries whose new content a later one attests.
    pub rewritten: u64,
    /// The log index of the latest such attestation.
    pub last_rewrite_index: Option<u64>,
    /// The first entry that was changed, or next to which entries are missing.
    pub first_changed: Option<ChangedEntryView>,
}

#[derive(Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(inline)]
pub struct ChangedEntryView {
    /// Its log index.
    pub index: u64,
    /// Its stored time; null if that is unreadable.
    #[schemars(with = "Option<Time>")]
    pub time: Option<String>,
}

impl AuditChainCheck {
    pub fn new(report: &ChainReport, as_of_index: u64) -> Self {
        // An altered time can be outside the range of a `Timestamp`.
        let text = |time_ms| json!(Time(time_ms)).as_str().map(str::to_owned);
        let first_changed = report
            .first_changed
            .map(|entry| ChangedEntryView { index: entry.index, time: entry.time_ms.and_then(text) });
        Self {
            ok: first_changed.is_none(),
            as_of_index,
            entries: report.entries,
            head: HexText::of_hash(report.head),
            rewritten: report.rewritten,
            last_rewrite_index: report.last_rewrite_index,
            first_changed,
        }
    }
}

async fn verify(call: Call, _: NoBody) -> ApiResult<Json<AuditChainCheck>> {
    let (report, index) = verify_own(&call.api).await?;
    Ok(Json::new(&AuditChainCheck::new(&report, index)))
}

async fn verify_own(api: &ApiState) -> ApiResult<(ChainReport, u64)> {
    let _turn = api.part::<ChainTurn>().0.lock().await;
    let view = api.shop.read_local()?;
    let index = view.index();
    let report = api.shop.verify_chain(view).await?;
    *api.part::<ChainTurn>().1.lock() = Some(report.first_changed.is_none());
    Ok((report, index))
}

pub(crate) fn start(api: &ApiState) {
    let state = api.clone();
    api.shop.start_node_job("audit chain", move || verify_nightly(state.clone()));
}

async fn verify_nightly(api: ApiState) -> JobResult {
    let mut last = night(&api);
    loop {
        sleep(POLL_INTERVAL).await;
        let Some(current) = night(&api) else { continue };
        if last.replace(current).is_some_and(|before| before != current) {
            verify_own(&api).await.map_err(|problem| problem.detail.into_owned())?;
        }
    }
}

/// Returns a number that changes when this node's turn begins. The nodes are ten minutes apart.
fn night(api: &ApiState) -> Option<i64> {
    let now_ms = api.shop.now_ms();
    let settings = settings_in(&api.shop.read_local().ok()?, &api.shop).ok()?;
    let local_ms = now_ms + ShopZone::named(settings.time_zone.as_deref()).offset_ms(now_ms);
    Some((local_ms - NIGHTLY_HOUR * HOUR_MS - (api.node % 6) as i64 * 10 * MINUTE_MS).div_euclid(DAY_MS))
}

pub fn write_metrics(api: &ApiState, page: &mut MetricsPage) {
    if let Some(is_valid) = *api.part::<ChainTurn>().1.lock() {
        page.gauge("agora_chain_ok", "1 if the last verification of the audit chain has passed.", is_valid.into());
    }
}
