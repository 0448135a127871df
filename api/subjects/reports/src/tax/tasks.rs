//! `GET /reports/tax-tasks`: the tasks that need a scan of past sales, and are too much work for `/reports/tasks`.

use std::sync::{Arc, Weak};

use agora_actors::ShopRules;
use agora_api_base::{
    config::ApiConfig,
    endpoint::Call,
    parts::Part,
    request::headers::{self, Reading},
    response::{
        problem::{ApiResult, Code},
        typed::Json,
    },
    state::ApiState,
};
use agora_domain::time::HOUR_MS;
use parking_lot::Mutex;
use schemars::JsonSchema;
use serde::Serialize;
use tokio::time::Instant;

use super::{
    threshold::{TaxThreshold, threshold},
    untaxed,
};
use crate::{
    busy_figures::BusyFigures,
    reading::{FactReading, read_facts},
};

/// Cost of checking one order, in summed orders. The tasks are kept a second for each 100.
const SUSPECT_COST: u64 = 500;

#[derive(Serialize, JsonSchema)]
pub struct TaxTasks {
    /// True while this node is reading the shop's history. Figures are incomplete.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    building: bool,
    /// The number of orders in `/reports/untaxed-sales`.
    untaxed_sales: usize,
    /// Absent if the policy has no threshold, or the shop charges the rates of destinations.
    #[serde(skip_serializing_if = "Option::is_none")]
    threshold: Option<TaxThreshold>,
}

/// The time before which no sale lacks tax under some rules. It spares each visit the reading of all old exports.
struct ClearedPast {
    rules: Weak<ShopRules>,
    before_ms: i64,
    expires_ms: i64,
}

struct KeptPast(Mutex<Option<ClearedPast>>);

impl Part for KeptPast {
    fn new(_: &ApiConfig) -> Self {
        Self(Mutex::default())
    }
}

impl Part for BusyFigures<TaxTasks> {
    fn new(_: &ApiConfig) -> Self {
        Self::empty()
    }
}

pub async fn report(call: Call) -> ApiResult<Json<TaxTasks>> {
    let rows = call.view(Reading::Many).await?;
    let min_index = headers::freshness(&call.headers, Reading::Many)?.min_index.unwrap_or(0);
    let api = call.api.clone();
    let index = rows.index();
    let staleness = rows.staleness();

    match read_facts(&call, rows, None, move |reading| read(&api, reading, min_index)).await {
        Ok((tasks, reading)) => Ok(reading.json(&*tasks)),
        // The first page of the console must open while the facts are being built.
        Err(problem) if matches!(problem.code, Code::StaleRead | Code::Syncing) => {
            let unknown = TaxTasks { building: true, untaxed_sales: 0, threshold: None };
            Ok(Json::new(&unknown).read_at(index, staleness))
        }
        Err(problem) => Err(problem),
    }
}

fn read(api: &ApiState, reading: &FactReading, min_index: u64) -> ApiResult<Arc<TaxTasks>> {
    let busy = api.part::<BusyFigures<TaxTasks>>();
    let period = ("tax", None, reading.shop_currency);
    if let Some((kept, _)) = busy.get(period, min_index, Instant::now()) {
        return Ok(kept);
    }

    let rules = api.shop.rules()?;
    let (untaxed_sales, checked) = count_untaxed(api, reading, &rules)?;
    let threshold = threshold(reading, rules.pricing.set())?;
    let tasks = TaxTasks { building: !reading.progress.is_built, untaxed_sales, threshold };
    Ok(busy.keep(period, (tasks, reading.as_of), checked as u64 * SUSPECT_COST).0)
}

/// Returns the numbers of untaxed sales and of the orders that were read.
fn count_untaxed(api: &ApiState, reading: &FactReading, rules: &Arc<ShopRules>) -> ApiResult<(usize, usize)> {
    let kept = &api.part::<KeptPast>().0;
    let is_current =
        |past: &&ClearedPast| past.rules.ptr_eq(&Arc::downgrade(rules)) && reading.now_ms < past.expires_ms;
    let from_ms = kept.lock().as_ref().filter(is_current).map(|past| past.before_ms);

    let to_ms = reading.zone.day_start(reading.now_ms, 1);
    let (sales, checked) = untaxed::find(reading, rules, from_ms.filter(|ms| *ms < to_ms).unwrap_or(0), to_ms)?;

    // The next visit continues a search that has reached its limit.
    let stopped_ms = checked.get(untaxed::SUSPECTS_MAX).copied();
    if reading.progress.is_built && (from_ms.is_none() || stopped_ms.is_some()) {
        let open_ms = sales.first().map(|sale| sale.paid_ms).or(stopped_ms);
        let before_ms = reading.zone.day_start(open_ms.unwrap_or(reading.as_of_ms), 0);
        // Old orders can change too, as when staff remove a tag.
        let expires_ms = reading.now_ms + HOUR_MS;
        *kept.lock() = Some(ClearedPast { rules: Arc::downgrade(rules), before_ms, expires_ms });
    }
    Ok((sales.len(), checked.len()))
}
