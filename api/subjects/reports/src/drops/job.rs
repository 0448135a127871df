//! The leader's check for drops, every quarter of an hour.
//!
//! It keeps no state: the facts and the stored episodes decide, so a new leader continues them.

use std::{collections::BTreeMap, ops::ControlFlow, sync::Arc, time::Duration};

use agora_actors::{OrderFilter, ReadView};
use agora_api_base::{
    documents::own_writes::{accepted, write_once},
    kinds::{DropEnd, DropMetric, SalesDrop},
    response::{
        problem::{ApiResult, Problem},
        time::ShopZone,
    },
    shared::settings::settings_in,
    state::ApiState,
};
use agora_domain::{
    AUDIT_LEVEL, Uid,
    document::{DocumentBody, DocumentRequest, ListKey},
    id::PrefixedId,
    shop::OpeningSettings,
    time::Timestamp,
};
use agora_facts::{FactDetail, FactError, FactKind, FactScan, FactSeries, FactStore, SalesChannel};
use tokio::time::{Instant, sleep};

use super::rule::{WEEKS, WINDOW_HOURS, WindowOutcomes, find_drop, has_ended};
use crate::{
    facts::fact_store,
    range::{DAY_MS, HOUR_MS, QUARTER_MS},
};

/// Time after the end of a quarter in which its last entries are applied.
const SETTLING_MS: i64 = 5_000;
/// Maximum time that a check waits for the facts, and for each write.
const PATIENCE: Duration = Duration::from_secs(60);
/// Maximum number of open and of recent episodes that a check reads.
const EPISODES_MAX: usize = 100;

/// The outcomes of each payment provider, and under `None` those of orders.
type ShopOutcomes = BTreeMap<Option<Arc<str>>, WindowOutcomes>;

pub fn start(api: &ApiState) {
    let state = api.clone();
    api.shop.start_job("drops", move |_| {
        let api = state.clone();
        async move { run(&api).await.map_err(|problem| problem.detail.to_string()) }
    });
}

async fn run(api: &ApiState) -> ApiResult<()> {
    loop {
        let left_ms = QUARTER_MS - api.shop.now_ms().rem_euclid(QUARTER_MS) + SETTLING_MS;
        sleep(Duration::from_millis(left_ms.unsigned_abs())).await;
        check_drops(api).await?;
    }
}

/// Begins and ends episodes, by the figures up to the last full quarter of an hour.
///
/// # Errors
/// The facts or the rows cannot be read, or a write has failed. The next check repeats it.
pub async fn check_drops(api: &ApiState) -> ApiResult<()> {
    let rows = api.shop.read_local()?;
    let now_ms = api.shop.now_ms();
    let end_ms = now_ms - now_ms.rem_euclid(QUARTER_MS);
    // Without an earlier week there is nothing to compare. This also keeps threads out of the simulation.
    let first = rows.orders(OrderFilter::default(), None, false, 1)?.0.items.pop();
    if first.is_none_or(|order| order.created_ms() > end_ms - 7 * DAY_MS)
        || api.shop.cluster().journal().feature_level() < AUDIT_LEVEL
    {
        return Ok(());
    }
    let (settings, store) = (settings_in(&rows, &api.shop)?, fact_store(api).clone());
    let is_wanted = settings.drop_alerts.unwrap_or_else(|| settings.set_up_at.is_some() || store.progress().is_some());
    let plan = api.shop.maintenance();
    let resumed = plan.windows.iter().filter(|window| window.is_over(now_ms)).map(|window| window.ends_at.ms());
    let resumed_ms = resumed.max().unwrap_or(0);
    let opened_ms = opened_ms(&rows)?.filter(|_| is_wanted && plan.active(now_ms).is_none());
    let opened_ms = opened_ms.map(|opened_ms| opened_ms.max(resumed_ms));
    let (open, recent, index) = (episodes(&rows, SalesDrop::OPEN)?, episodes(&rows, ListKey::ALL)?, rows.index());
    drop(rows);
    let end = |id| DocumentRequest::perform::<SalesDrop>(id, &DropEnd { at: Timestamp::clamped(end_ms) });
    let Some(opened_ms) = opened_ms else {
        for (id, _) in open {
            write(api, end(id)).await?;
        }
        return Ok(());
    };

    let progress = store.reach(index, PATIENCE).await;
    if !progress.is_built || progress.index < index {
        return Ok(());
    }
    let zone = ShopZone::named(settings.time_zone.as_deref());
    let counting = api.shop.run_blocking(move || count(&store, &zone, end_ms, index));
    let mut outcomes = counting.await.map_err(Problem::storage)?.map_err(Problem::storage)?;
    for (id, episode) in open {
        let of_episode = outcomes.remove(&episode.provider.map(Arc::<str>::from)).unwrap_or_default();
        if has_ended(episode.metric, &of_episode, end_ms - episode.detected_at.ms()) {
            write(api, end(id)).await?;
        }
    }
    for (provider, outcomes) in outcomes {
        let metric = if provider.is_some() { DropMetric::PaymentSuccess } else { DropMetric::Orders };
        let provider = provider.as_deref().map(str::to_owned);
        // The hours of a closed shop and of an earlier episode are no news.
        let earlier = recent.iter().filter(|(_, earlier)| earlier.provider == provider);
        let from_ms = earlier.filter_map(|(_, earlier)| earlier.ended_at).map(Timestamp::ms).fold(opened_ms, i64::max);
        let Some(window) = find_drop(metric, &outcomes, end_ms - from_ms) else { continue };
        let episode = SalesDrop {
            metric,
            provider,
            since: Timestamp::clamped(end_ms - window.length_ms),
            detected_at: Timestamp::clamped(end_ms),
            observed: window.observed,
            usual: window.usual.round() as u64,
            ended_at: None,
        };
        write(api, DocumentRequest::create(&episode)).await?;
    }
    Ok(())
}

/// Returns a time since which the shop has been open, or `None` while it is closed.
fn opened_ms(rows: &ReadView) -> ApiResult<Option<i64>> {
    let Some(document) = rows.document::<OpeningSettings>(OpeningSettings::KIND.only_id().into())? else {
        return Ok(Some(0));
    };
    Ok(document.read::<OpeningSettings>()?.is_open().then_some(rows.time_returns()?.updated_ms(&document)))
}

fn episodes(rows: &ReadView, list: ListKey) -> ApiResult<Vec<(Uid, SalesDrop)>> {
    let mut episodes = Vec::new();
    for id in rows.document_ids::<SalesDrop>(list, None, true).take(EPISODES_MAX) {
        let id = id?.uid();
        episodes.extend(rows.content::<SalesDrop>(id)?.map(|episode| (id, episode)));
    }
    Ok(episodes)
}

fn count(store: &FactStore, zone: &ShopZone, end_ms: i64, as_of: u64) -> Result<ShopOutcomes, FactError> {
    let mut outcomes = ShopOutcomes::new();
    for week in 0..WEEKS {
        let end_ms = if week == 0 { end_ms } else { zone.shifted(end_ms, 0, -7 * week as i32) };
        let edges: Vec<i64> = WINDOW_HOURS.iter().rev().map(|hours| end_ms - hours * HOUR_MS).chain([end_ms]).collect();
        let scan = FactScan { series: FactSeries::Steps, edges: &edges, as_of, detail: FactDetail::Totals };
        store.scan(&scan, &mut |period, row| {
            let key = match (row.kind, &row.order_keys.provider) {
                (FactKind::Placed, _) if row.order_keys.channel != SalesChannel::Imported => None,
                (FactKind::AttemptCaptured | FactKind::AttemptFailed, Some(provider)) => Some(Arc::clone(provider)),
                _ => return ControlFlow::Continue(()),
            };
            // The first period is only in the longest window, and the last one in all.
            for weeks in outcomes.entry(key).or_default().iter_mut().rev().take(period + 1) {
                let sums = &mut weeks[week];
                let sum = if row.kind == FactKind::AttemptFailed { &mut sums.failed } else { &mut sums.good };
                *sum = sum.saturating_add_signed(row.sums.count);
            }
            ControlFlow::Continue(())
        })?;
    }
    Ok(outcomes)
}

async fn write(api: &ApiState, request: DocumentRequest) -> ApiResult<()> {
    accepted(api.shop.submit(write_once(api, request.into()), Instant::now() + PATIENCE).await?)?;
    Ok(())
}
