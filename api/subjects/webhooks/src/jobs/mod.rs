//! The leader's job: it runs a worker for each webhook, and stores the progress of all of them.
//!
//! A lane does not fit, because it commits a transaction for each call.

mod rows;
mod worker;

use std::{
    collections::BTreeSet,
    sync::{Arc, atomic::Ordering},
    time::Duration,
};

use agora_api_base::{
    kinds::{ParkedStatus, Webhook, WebhookAction},
    response::problem::ApiResult,
    state::ApiState,
};
use agora_domain::{
    Uid,
    document::{DocumentId, ListKey},
    id::PrefixedId,
};
use parking_lot::Mutex;
use tokio::{
    sync::Notify,
    task::JoinSet,
    time::{Instant, sleep},
};

pub use self::rows::{perform, remove_cursors_of_deleted, stored_previous_index, write};
use crate::board::{self, RunningWebhooks, SharedSchedule, WebhookBoard};

/// Interval between checks for webhooks that were created through other nodes.
pub const LIST_INTERVAL: Duration = Duration::from_secs(1);
/// Minimum interval between writes of the progress, unless a request waits for one.
pub const STORE_INTERVAL: Duration = Duration::from_secs(5);
/// Maximum number of workers. Concurrent requests can exceed the shop's limit by a few.
pub const WORKERS_MAX: usize = 200;

pub fn start(api: &ApiState) {
    board::serve(api);
    let shared = api.clone();
    api.shop.start_job("webhooks", move |_| {
        let api = shared.clone();
        async move { run(&api).await.map_err(|problem| problem.detail.to_string()) }
    });
}

/// Empties the board when the job ends, because the next one begins from the rows.
struct BoardLease<'a>(&'a RunningWebhooks);

impl Drop for BoardLease<'_> {
    fn drop(&mut self) {
        self.0.schedules.lock().clear();
        self.0.attempts.lock().clear();
    }
}

async fn run(api: &ApiState) -> ApiResult<()> {
    let board = api.part::<WebhookBoard>();
    let _lease = BoardLease(&board.running);
    let (mut workers, mut started) = (JoinSet::new(), BTreeSet::new());
    let (mut stored_at, mut may_have_orphans) = (Instant::now(), true);
    loop {
        for id in listed(api)? {
            if started.insert(id) {
                let api = api.clone();
                workers.spawn(async move { (id, work(&api, id).await) });
            }
        }
        let is_wanted = tokio::select! {
            biased;
            () = board.running.store_wanted.notified() => true,
            () = board.created.notified() => false,
            () = sleep(LIST_INTERVAL) => false,
        };
        if !is_wanted && stored_at.elapsed() < STORE_INTERVAL {
            continue;
        }
        // Workers begin again only here, between two writes, so that they load what was stored.
        while let Some(Ok((id, result))) = workers.try_join_next() {
            started.remove(&id);
            board.running.schedules.lock().remove(&id);
            if let Err(problem) = result {
                let (webhook, error) = (DocumentId::<Webhook>::from(id), problem.detail);
                tracing::warn!(%webhook, %error, "the worker of a webhook failed; beginning again");
            } else {
                board.running.attempts.lock().remove(&id);
            }
            may_have_orphans = true;
        }
        store(api, &board.running).await?;
        may_have_orphans = may_have_orphans && rows::remove_orphans(api).await?;
        stored_at = Instant::now();
    }
}

fn listed(api: &ApiState) -> ApiResult<Vec<Uid>> {
    let view = api.shop.read_local()?;
    let ids = view.document_ids::<Webhook>(ListKey::ALL, None, false).take(WORKERS_MAX);
    Ok(ids.map(|id| id.map(PrefixedId::uid)).collect::<Result<_, _>>()?)
}

/// Returns when the webhook has been deleted.
async fn work(api: &ApiState, id: Uid) -> ApiResult<()> {
    let Some(schedule) = rows::load(api, id)? else { return Ok(()) };
    let shared = Arc::new(SharedSchedule { schedule: Mutex::new(schedule), changed: Notify::new() });
    api.part::<WebhookBoard>().running.schedules.lock().insert(id, Arc::clone(&shared));
    worker::run(api, id, shared).await
}

async fn store(api: &ApiState, running: &RunningWebhooks) -> ApiResult<()> {
    let schedules = running.schedules.lock().clone();
    let (mut requests, mut finished) = (Vec::new(), Vec::new());
    for (&id, shared) in &schedules {
        let changes = shared.schedule.lock().take_changes();
        // Parked events have left the window.
        shared.changed.notify_one();
        let statuses = changes.deliveries.iter().filter_map(|(_, delivery)| Some(delivery.as_ref()?.status));
        let dead = statuses.filter(|status| *status == ParkedStatus::Dead).count();
        running.dead.fetch_add(dead as u64, Ordering::Relaxed);
        finished.extend(changes.finished_replay.map(|number| (id, number)));
        requests.extend(rows::requests(&api.shop.read_local()?, id, changes)?);
    }
    write(api, requests).await?;
    for shared in schedules.values() {
        shared.schedule.lock().note_stored();
    }
    for (id, number) in finished {
        perform::<Webhook>(api, id, None, &WebhookAction::FinishReplay { number }).await?;
        rows::remove_replay_cursors(api, id).await?;
    }
    Ok(())
}
