//! Sends the batches of one sink, and retries each until it is delivered.

use std::{future::pending, time::Duration};

use agora_actors::BoxFuture;
use agora_api_base::{
    kinds::{Sink, SinkAction, WebhookStatus},
    outlets::OutletWorker,
    response::problem::ApiResult,
    state::ApiState,
};
use agora_connectors::OutletError;
use agora_domain::{
    Document, Uid,
    document::{DocumentId, DocumentRequest},
    time::Timestamp,
};
use tokio::time::{Instant, sleep, sleep_until};

use super::{
    batch::SinkBatch,
    progress::{SinkBoard, SinkRun, subscription},
    target::{SinkTarget, batch_bytes_max, clearance},
};

/// Minimum interval between reads of the feed, unless a sink is behind. Events collect in it.
const LINGER: Duration = Duration::from_millis(50);
/// Time after which a connection is replaced, so that new partitions and addresses are found.
const CONNECTION_AGE_MAX: Duration = Duration::from_secs(300);

pub struct SinkWorker {
    pub api: ApiState,
    pub id: Uid,
}

/// A connection, and the time at which it was opened.
type SinkConnection = Option<(SinkTarget, Instant)>;

impl OutletWorker for SinkWorker {
    fn deliver<'a>(&'a mut self, document: &'a Document) -> BoxFuture<'a, ApiResult<DocumentRequest>> {
        Box::pin(async move {
            let action = self.follow(&document.read()?, document.version).await?;
            Ok(DocumentRequest::perform::<Sink>(self.id, &action))
        })
    }
}

impl SinkWorker {
    fn with_run<T>(&self, change: impl FnOnce(&mut SinkRun) -> T) -> T {
        match SinkBoard::of(&self.api).runs.lock().get_mut(&self.id) {
            Some(run) => change(run),
            // The job has ended, and this task is being aborted.
            None => change(&mut SinkRun { after: u64::MAX, ..SinkRun::default() }),
        }
    }

    /// Sends events until the sink's document has to change. Dropping the future loses nothing.
    async fn follow(&self, sink: &Sink, version: u64) -> ApiResult<SinkAction> {
        if sink.status != WebhookStatus::Active {
            self.with_run(|run| run.health.recover());
            return pending().await;
        }
        let api = &self.api;
        let wanted = subscription(api, sink)?;
        let mut connection = None;
        let mut applied = api.shop.feed_wake();
        loop {
            applied.borrow_and_update();
            if let Err(fault) = clearance(api, &api.shop.read_local()?, sink)? {
                return Ok(SinkAction::Disable(fault));
            }
            let (after, begun) = (self.with_run(|run| run.after), Instant::now());
            let mut batch = if sink.announces_restore {
                SinkBatch::announcement(&wanted, after, api.shop.now_ms())
            } else {
                SinkBatch::read(api, &wanted, after, batch_bytes_max(sink)).await?
            };
            // The rows have a change before its watch reports it. The old types would skip later events.
            if api.shop.read_local()?.document::<Sink>(self.id.into())?.is_none_or(|now| now.version != version) {
                return pending().await;
            }
            let (is_full, is_empty) = (batch.is_full, batch.messages.is_empty());
            if is_empty {
                // The events that have failed may no longer be selected.
                self.with_run(|run| run.advance(batch.read_to));
            } else if let Some(action) = self.send(&mut connection, sink, &mut batch).await? {
                return Ok(action);
            }
            // It is not kept during the pause.
            drop(batch);
            if sink.announces_restore {
                return Ok(SinkAction::FinishAnnouncement);
            }
            if sink.failing_since.is_some() && !(is_empty && is_full) {
                return Ok(SinkAction::Recover);
            }
            if !is_full {
                let has_stored = sink.s3.is_some() && !is_empty;
                sleep_until(begun + if has_stored { Duration::from_secs(sink.batch_seconds) } else { LINGER }).await;
                if applied.changed().await.is_err() {
                    return pending().await;
                }
            }
        }
    }

    /// Returns `None` when the batch is delivered, or a change that the document needs first.
    async fn send(
        &self,
        connection: &mut SinkConnection,
        sink: &Sink,
        batch: &mut SinkBatch,
    ) -> ApiResult<Option<SinkAction>> {
        let (api, id) = (&self.api, DocumentId::<Sink>::from(self.id));
        loop {
            let cleared = clearance(api, &api.shop.read_local()?, sink)?;
            let result = match cleared {
                Ok(secret) => self.attempt(connection, sink, &secret, batch).await,
                Err(fault) => return Ok(Some(SinkAction::Disable(fault))),
            };
            let now_ms = api.shop.now_ms();
            let Err(error) = result else {
                self.note_delivery(sink, batch, now_ms);
                return Ok(None);
            };
            if self.with_run(|run| !run.health.is_retrying()) {
                tracing::warn!(sink = %id, error = error.message.as_str(), "a sink cannot deliver; retrying");
            }
            let (pause, since) = self.with_run(|run| (run.fail(error, now_ms), run.health.failing_since(now_ms)));
            if let (Some(since), None) = (since, sink.failing_since) {
                return Ok(Some(SinkAction::Fail { since }));
            }
            sleep(pause).await;
        }
    }

    async fn attempt(
        &self,
        connection: &mut SinkConnection,
        sink: &Sink,
        secret: &str,
        batch: &mut SinkBatch,
    ) -> Result<(), OutletError> {
        let (target, opened) = match connection.take().filter(|(_, at)| at.elapsed() < CONNECTION_AGE_MAX) {
            Some(open) => open,
            None => (SinkTarget::connect(&self.api, sink, secret).await?, Instant::now()),
        };
        target.send(self.id.into(), batch, self.api.shop.wall_ms()).await?;
        *connection = Some((target, opened));
        Ok(())
    }

    fn note_delivery(&self, sink: &Sink, batch: &SinkBatch, now_ms: i64) {
        let (id, mut shortened) = (DocumentId::<Sink>::from(self.id), 0);
        for message in batch.messages.iter().filter(|message| message.is_shortened) {
            tracing::warn!(sink = %id, event_id = message.id, "an event is too large for a broker; sent without data");
            shortened += 1;
        }
        self.with_run(|run| {
            run.advance(batch.read_to);
            run.delivered = batch.read_to;
            run.sent_events += batch.messages.len() as u64;
            run.shortened_events += shortened;
            run.last_sent_at = Some(Timestamp::clamped(now_ms));
        });
        if sink.s3.is_some() {
            // Until then, a new leader would write these events into a second object.
            SinkBoard::of(&self.api).store_wanted.notify_one();
        }
    }
}
