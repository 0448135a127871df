//! Records the prices for guests, while the shop must name prior prices.
//!
//! The cursor is stored after all prices up to it, so readers can tell whether a history is current.

use std::{mem, time::Duration};

use agora_actors::Job;
use agora_api_base::{
    documents::own_writes::{accepted, write_once},
    endpoint::disk_guard::check_room,
    kinds::{PriceCursor, PriceHistory},
    pacer::Pacer,
    response::problem::{ApiResult, Problem},
    state::ApiState,
};
use agora_domain::{
    Command,
    document::{DocumentBody, DocumentRequest},
    shop::ConsumerRules,
};
use tokio::time::{Instant, sleep};

use super::price_replay::PriceReplay;

/// Time for which events are collected.
const PAUSE: Duration = Duration::from_millis(200);
/// Size from which a transaction takes no further history. Orders in the same log entry wait for it.
const BATCH_BYTES_MAX: usize = 8 * 1024;
const COMMIT_TIMEOUT: Duration = Duration::from_secs(10);

pub async fn record(api: ApiState, job: Job) -> ApiResult<()> {
    let id = ConsumerRules::KIND.only_id();
    let mut watch = api.shop.watch_document(id);
    let mut running: Option<PriceReplay> = None;
    loop {
        let duties = api.shop.read_local()?.content::<ConsumerRules>(id)?;
        let Some(days) = duties.and_then(|duties| duties.prior_price_days) else {
            running = None;
            watch.changed().await;
            continue;
        };

        let now_ms = job.log_time_ms();
        let shop = api.shop.clone();
        let earlier = running.take();
        let step = api.shop.run_blocking(move || -> ApiResult<(PriceReplay, bool)> {
            let rows = shop.read_local()?;
            let rules = shop.rules()?;
            let resume = || PriceReplay::resume(&rows, &rules, days, now_ms, Pacer::new(&shop));
            let mut replay = earlier.map_or_else(resume, Ok)?;
            let is_current = replay.step(&rows, &rules, now_ms)?;

            // The sort is stable, so the prices of each history stay in their order.
            replay.observed.sort_by_key(|price| price.history);
            Ok((replay, is_current))
        });
        let (mut replay, is_current) = step.await.map_err(Problem::storage)??;

        if mem::take(&mut replay.must_store) {
            store(&api, &mut replay).await?;
        }
        running = Some(replay);
        if is_current {
            api.shop.cluster().pause(PAUSE).await;
        } else {
            sleep(Duration::from_millis(1)).await;
        }
    }
}

async fn store(api: &ApiState, replay: &mut PriceReplay) -> ApiResult<()> {
    let mut observed = mem::take(&mut replay.observed).into_iter().peekable();
    let mut requests = Vec::new();
    let mut bytes = 0;
    while let Some(id) = observed.peek().map(|price| price.history) {
        let stored = api.shop.read_local()?.stored::<PriceHistory>(id)?;
        // If staff dismiss a price meanwhile, the job fails and resumes at the stored cursor.
        let if_version = stored.as_ref().map(|stored| stored.version);
        let mut history = stored.map(|stored| stored.content).unwrap_or_default();

        let mut has_changed = false;
        while let Some(price) = observed.next_if(|price| price.history == id) {
            has_changed |= history.record(price.sku, price.price_minor, price.after, price.time_ms);
        }

        if has_changed {
            let put = DocumentRequest::put(id, &history).if_version(if_version);
            bytes += put.json_bytes();
            requests.push(put);
        }
        if bytes >= BATCH_BYTES_MAX {
            let began = Instant::now();
            commit(api, mem::take(&mut requests)).await?;
            bytes = 0;
            // Orders have the log to themselves for three quarters of the time.
            sleep(3 * began.elapsed()).await;
        }
        tokio::task::yield_now().await;
    }

    requests.push(DocumentRequest::put(PriceCursor::id(), &replay.cursor));
    commit(api, requests).await
}

async fn commit(api: &ApiState, requests: Vec<DocumentRequest>) -> ApiResult<()> {
    check_room(api)?;
    let request = write_once(api, Command::Documents(requests));
    accepted(api.shop.submit(request, Instant::now() + COMMIT_TIMEOUT).await?).map(drop)
}
