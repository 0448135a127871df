//! Feeds the schedule of one webhook, makes its calls, and reports the receiver's health.
//!
//! Each call is a task, so a receiver that hangs occupies only its own places.

use std::{
    future::pending,
    sync::{Arc, atomic::Ordering},
    time::Duration,
};

use agora_actors::BoxFuture;
use agora_api_base::{
    kinds::{WaitingEvent, Webhook, WebhookAction, WebhookStatus},
    outlets::{OutletWorker, log_time_ms},
    response::problem::ApiResult,
    service_record::ServiceRecord,
    state::ApiState,
};
use agora_domain::{Document, Uid, document::DocumentRequest, time::Timestamp};
use tokio::{
    task::{JoinSet, yield_now},
    time::sleep,
};

use super::rows;
use crate::{
    board::{SharedSchedule, WebhookBoard},
    schedule::{READ_EVENTS_MAX, ReceiverHealth, SendResult},
    sender::{WebhookSender, allowed_calls},
    subscription::id_of,
};

/// Interval between checks of what changes with time alone: the expiry of a key, and the health.
const REFRESH_INTERVAL: Duration = Duration::from_secs(30);

pub struct WebhookWorker {
    api: ApiState,
    id: Uid,
    shared: Arc<SharedSchedule>,
    calls: JoinSet<()>,
    /// The address and the status that were read last.
    target: Option<(String, WebhookStatus)>,
    /// The number of the last replay that the schedule has got.
    replay: Option<u64>,
    has_announced: bool,
}

impl OutletWorker for WebhookWorker {
    fn deliver<'a>(&'a mut self, document: &'a Document) -> BoxFuture<'a, ApiResult<DocumentRequest>> {
        Box::pin(async move {
            let webhook: Webhook = document.read()?;
            let manager = webhook.managed_by.split_once('_').and_then(|(_, id)| id.parse::<Uid>().ok());
            let api = self.api.clone();
            let mut manager_changes = api.shop.watch_document(manager.unwrap_or(self.id));
            let action = loop {
                tokio::select! {
                    biased;
                    () = manager_changes.changed() => {}
                    () = sleep(REFRESH_INTERVAL) => {}
                    action = self.send(&webhook, document.version) => break action?,
                }
            };

            if matches!(action, WebhookAction::Disable(_)) {
                // A person may resume it before it is read again.
                self.target = Some((webhook.url, WebhookStatus::Disabled));
            }
            Ok(DocumentRequest::perform::<Webhook>(self.id, &action))
        })
    }
}

impl WebhookWorker {
    pub fn new(api: &ApiState, id: Uid, shared: Arc<SharedSchedule>) -> Self {
        Self { api: api.clone(), id, shared, calls: JoinSet::new(), target: None, replay: None, has_announced: false }
    }

    /// Sends events until the webhook's document has to change. Dropping the future loses nothing.
    async fn send(&mut self, webhook: &Webhook, version: u64) -> ApiResult<WebhookAction> {
        let target = (webhook.url.clone(), webhook.status);
        if self.target.replace(target.clone()).is_some_and(|before| before != target) {
            self.shared.schedule.lock().retry_now();
        }
        if webhook.status != WebhookStatus::Active {
            return pending().await;
        }
        let sender = match WebhookSender::new(&self.api, &self.api.shop.read_local()?, self.id, webhook)? {
            Ok(sender) => Arc::new(sender),
            Err(fault) => return Ok(WebhookAction::Disable(fault)),
        };
        self.take_requests(webhook, &sender)?;
        let mut applied = self.api.shop.feed_wake();
        loop {
            let head = *applied.borrow_and_update();
            let has_read = self.read(&sender, version, head)?;
            let now = log_time_ms(&self.api);
            if let Some(action) = self.report(webhook, now) {
                return Ok(action);
            }
            self.start_calls(&sender, now);
            if has_read {
                yield_now().await;
                continue;
            }
            let (has_room, wake_at) = {
                let schedule = self.shared.schedule.lock();
                (!schedule.wanted().is_empty(), schedule.wake_at(now))
            };
            let pause = wake_at.map_or(REFRESH_INTERVAL, |at| Duration::from_millis(at.abs_diff(now)));
            tokio::select! {
                biased;
                () = self.shared.changed.notified() => {}
                Ok(()) = applied.changed(), if has_room => {}
                () = sleep(pause) => {}
            }
        }
    }

    fn take_requests(&mut self, webhook: &Webhook, sender: &WebhookSender) -> ApiResult<()> {
        if let Some(replay) = webhook.replay.filter(|replay| Some(replay.number) != self.replay) {
            let source = rows::load_replay(&self.api.shop.read_local()?, self.id, replay, &sender.subscription)?;
            self.shared.schedule.lock().start_replay(replay.number, source);
            self.replay = Some(replay.number);
        }
        if webhook.announces_restore && !self.has_announced {
            self.shared.schedule.lock().announce_restore();
            self.has_announced = true;
        }
        Ok(())
    }

    /// Reads one page for each source that has room and is behind `head`. Returns whether any has moved.
    fn read(&self, sender: &WebhookSender, version: u64, head: u64) -> ApiResult<bool> {
        let wanted = self.shared.schedule.lock().wanted();
        let mut has_read = false;
        for (number, after) in wanted.into_iter().filter(|(_, after)| *after < head) {
            let view = self.api.shop.read_local()?;
            // The rows have a change before its watch reports it. The old types would skip later events.
            if view.document::<Webhook>(self.id.into())?.is_none_or(|document| document.version != version) {
                break;
            }
            let page = view.feed_page(after, READ_EVENTS_MAX)?;
            let read_to = page.items.last().filter(|_| page.more).map_or(view.index(), |last| last.index);
            let selected = page.items.iter().filter(|item| sender.subscription.selects(item));
            let events = selected.map(|item| (rows::object_of(&item.fact.change), id_of(item), item.time_ms)).collect();
            self.shared.schedule.lock().read(number, read_to, events);
            has_read |= read_to > after;
        }
        Ok(has_read)
    }

    fn report(&self, webhook: &Webhook, now: i64) -> Option<WebhookAction> {
        let mut schedule = self.shared.schedule.lock();
        match (schedule.health(now), webhook.failing_since) {
            (ReceiverHealth::Lost(fault), _) => Some(WebhookAction::Disable(fault)),
            (ReceiverHealth::Failing { since }, None) => Some(WebhookAction::Fail { since: Timestamp::clamped(since) }),
            (ReceiverHealth::Fine, Some(_)) => Some(WebhookAction::Recover),
            (ReceiverHealth::Fine, None) | (ReceiverHealth::Failing { .. }, Some(_)) => {
                (webhook.announces_restore && !schedule.is_announcing()).then_some(WebhookAction::FinishAnnouncement)
            }
        }
    }

    fn start_calls(&mut self, sender: &Arc<WebhookSender>, now: i64) {
        while self.calls.try_join_next().is_some() {}
        let mut schedule = self.shared.schedule.lock();
        while let Some((object, event)) = schedule.start_call(now) {
            let (api, id, sender, shared) = (self.api.clone(), self.id, Arc::clone(sender), Arc::clone(&self.shared));
            self.calls.spawn(async move {
                let result = call(&api, id, &sender, &shared, event).await;
                let result = result.unwrap_or_else(|problem| SendResult::Failed(problem.detail.to_string()));
                let now = log_time_ms(&api);
                shared.schedule.lock().finish_call(object, result, now);
                shared.changed.notify_one();
            });
        }
    }
}

async fn call(
    api: &ApiState,
    id: Uid,
    sender: &WebhookSender,
    shared: &SharedSchedule,
    event: WaitingEvent,
) -> ApiResult<SendResult> {
    let message = sender.subscription.message(&api.shop.read_local()?, event)?;
    let (attempt, result) = sender.send(message).await;
    if result == SendResult::Accepted {
        shared.schedule.lock().allow_calls(allowed_calls(&attempt));
        api.part::<ServiceRecord>().delivered_events.fetch_add(1, Ordering::Relaxed);
    }
    WebhookBoard::of(api).record(id, attempt);
    Ok(result)
}
