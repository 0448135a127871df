//! Personal data of buyers: its export, its erasure, and the times for which it is kept.
//!
//! Reading order: `kinds` and `orders` (what is personal), `scope` (whose it is), `eraser` (the steps).

mod eraser;
mod export;
mod holdings;
mod kinds;
mod marks;
mod obstacles;
mod old_carts;
mod old_guests;
mod orders;
mod routes;
mod scope;
pub mod settings;

use std::time::Duration;

use agora_actors::{Job, JobResult};
use agora_api_base::state::ApiState;
use agora_domain::time::MINUTE_MS;

pub(crate) use self::routes::endpoints;
pub use self::{
    eraser::erase_due, export::PersonalDataFile, old_carts::clear_old_carts, old_guests::OldGuests,
    scope::redact_content,
};

/// Interval at which the leader searches for erasures.
const INTERVAL: Duration = Duration::from_secs(1);
/// Ratio of the pause after erasures to the time that they took.
const REST_RATIO: u32 = 3;
/// Interval at which it searches for old carts and guests, in milliseconds.
const SWEEP_INTERVAL_MS: i64 = 10 * MINUTE_MS;

pub(crate) fn start(api: &ApiState) {
    let state = api.clone();
    api.shop.start_job("personal data", move |job| work(state.clone(), job));
}

/// One job does all of it, because two rewrites at the same time would reject each other.
async fn work(api: ApiState, job: Job) -> JobResult {
    let mut carts_ms = job.log_time_ms() + SWEEP_INTERVAL_MS;
    let mut guests_ms = carts_ms;
    let mut guests = OldGuests::default();
    loop {
        api.shop.cluster().pause(INTERVAL).await;
        let (began, now_ms) = (tokio::time::Instant::now(), job.log_time_ms());
        let erased = erase_due(&api, now_ms).await;
        // Anybody can register and erase an account, and each run reads the whole feed.
        tokio::time::sleep(began.elapsed() * REST_RATIO).await;
        if let Err(problem) = erased {
            tracing::warn!(error = %problem.detail, "an erasure has failed; beginning again");
            tokio::time::sleep(5 * INTERVAL).await;
        }
        if now_ms >= guests_ms {
            guests_ms = now_ms + SWEEP_INTERVAL_MS;
            if let Err(problem) = guests.close(&api, now_ms).await {
                tracing::warn!(error = %problem.detail, "cannot close the accounts of old guests; retrying later");
            }
        }
        if now_ms >= carts_ms && !clear_old_carts(&api, now_ms).await.map_err(|problem| problem.detail.to_string())? {
            carts_ms = now_ms + SWEEP_INTERVAL_MS;
        }
    }
}
