//! Webhooks as an outlet: each has a schedule, and the changes of all schedules are stored together.

mod rows;
mod worker;

use std::{
    collections::BTreeSet,
    sync::{Arc, atomic::Ordering},
};

use agora_actors::{BoxFuture, ReadView};
use agora_api_base::{
    kinds::{ParkedStatus, Webhook, WebhookAction},
    outlets::{self, Outlet, OutletWorker},
    response::problem::ApiResult,
    service_record::ServiceRecord,
    state::ApiState,
};
use agora_domain::{
    Document, Uid,
    document::{DocumentBody, DocumentId, DocumentRequest},
    id::PrefixedId,
};
use parking_lot::Mutex;
use tokio::sync::Notify;

pub use self::rows::stored_previous_index;
use self::worker::WebhookWorker;
use crate::board::{BoardQuery, SERVICE, SharedSchedule, WebhookBoard};

pub fn start(api: &ApiState) {
    outlets::start(api, SERVICE, &Webhook::KIND, WebhookBoard::of(api).clone());
}

impl Outlet for WebhookBoard {
    fn load(&self, api: &ApiState, view: &ReadView, document: &Document) -> ApiResult<Box<dyn OutletWorker>> {
        let schedule = rows::load(api, view, document.id, &document.read()?)?;
        let shared = Arc::new(SharedSchedule { schedule: Mutex::new(schedule), changed: Notify::new() });
        self.schedules.lock().insert(document.id, Arc::clone(&shared));
        Ok(Box::new(WebhookWorker::new(api, document.id, shared)))
    }

    fn retain(&self, ids: &BTreeSet<Uid>) {
        self.schedules.lock().retain(|id, _| ids.contains(id));
        self.attempts.lock().retain(|id, _| ids.contains(id));
    }

    fn answer(&self, query: &[u8], now_ms: i64) -> Option<Vec<u8>> {
        let (webhook, query): (DocumentId<Webhook>, BoardQuery) = serde_json::from_slice(query).ok()?;
        serde_json::to_vec(&self.reply(webhook.uid(), query, now_ms)).ok()
    }

    /// The schedule would wait for calls that were aborted with the worker.
    fn discard(&self, id: Uid) {
        self.schedules.lock().remove(&id);
    }

    fn store<'a>(&'a self, api: &'a ApiState) -> BoxFuture<'a, ApiResult<()>> {
        Box::pin(store(api, self))
    }

    fn store_wanted(&self) -> BoxFuture<'_, ()> {
        Box::pin(self.store_wanted.notified())
    }

    fn orphans(&self, view: &ReadView) -> ApiResult<Vec<DocumentRequest>> {
        rows::orphaned_deliveries(view)
    }
}

async fn store(api: &ApiState, running: &WebhookBoard) -> ApiResult<()> {
    let schedules = running.schedules.lock().clone();
    let (mut requests, mut finished) = (Vec::new(), Vec::new());
    for (&id, shared) in &schedules {
        let changes = shared.schedule.lock().take_changes();
        // Parked events have left the window.
        shared.changed.notify_one();
        let statuses = changes.deliveries.iter().filter_map(|(_, delivery)| Some(delivery.as_ref()?.status));
        let dead = statuses.filter(|status| *status == ParkedStatus::Dead).count();
        api.part::<ServiceRecord>().dead_events.fetch_add(dead as u64, Ordering::Relaxed);
        finished.extend(changes.finished_replay.map(|number| (id, number)));
        requests.extend(rows::requests(&api.shop.read_local()?, id, changes)?);
    }
    outlets::write_groups(api, requests).await?;
    for shared in schedules.values() {
        shared.schedule.lock().note_stored();
    }
    for (id, number) in finished {
        let finish = DocumentRequest::perform::<Webhook>(id, &WebhookAction::FinishReplay { number });
        outlets::submit(api, finish.into()).await?;
        rows::remove_replay_cursors(api, id).await?;
    }
    Ok(())
}
