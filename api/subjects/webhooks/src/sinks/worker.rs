//! Sends the batches of one sink, and retries each until it is delivered.

use std::{future::pending, time::Duration};

use agora_api_base::{
    kinds::{Sink, SinkAction, WebhookStatus},
    response::problem::ApiResult,
    state::ApiState,
};
use agora_connectors::OutletError;
use agora_domain::{Uid, document::DocumentId, time::Timestamp};
use tokio::time::{Instant, sleep, sleep_until};

use super::{
    batch::SinkBatch,
    progress::{SinkBoard, SinkRun, subscription},
    target::{SinkTarget, batch_bytes_max, clearance},
};
use crate::jobs::perform;

/// Minimum interval between reads of the feed, unless a sink is behind. Events collect in it.
const LINGER: Duration = Duration::from_millis(50);
/// Time after which a connection is replaced, so that new partitions and addresses are found.
const CONNECTION_AGE_MAX: Duration = Duration::from_secs(300);

struct SinkWorker<'a> {
    api: &'a ApiState,
    id: Uid,
    connection: Option<(SinkTarget, Instant)>,
}

/// Returns when the sink has been deleted.
pub async fn run(api: &ApiState, id: Uid) -> ApiResult<()> {
    let mut changes = api.shop.watch_document(id);
    loop {
        let Some(document) = api.shop.read_local()?.document::<Sink>(id.into())? else { return Ok(()) };
        let (sink, version): (Sink, _) = (document.read()?, document.version);
        let changed = async {
            while has_version(api, id, version)? {
                changes.changed().await;
            }
            ApiResult::Ok(())
        };
        let mut worker = SinkWorker { api, id, connection: None };
        let action = tokio::select! {
            biased;
            result = changed => result.map(|()| None)?,
            action = worker.deliver(&sink, version) => Some(action?),
        };
        if let Some(action) = action {
            perform::<Sink>(api, id, Some(version), &action).await?;
        }
    }
}

fn has_version(api: &ApiState, id: Uid, version: u64) -> ApiResult<bool> {
    Ok(api.shop.read_local()?.document::<Sink>(id.into())?.is_some_and(|document| document.version == version))
}

impl SinkWorker<'_> {
    fn with_run<T>(&self, change: impl FnOnce(&mut SinkRun) -> T) -> T {
        match self.api.part::<SinkBoard>().runs.lock().get_mut(&self.id) {
            Some(run) => change(run),
            // The job has ended, and this task is being aborted.
            None => change(&mut SinkRun { after: u64::MAX, ..SinkRun::default() }),
        }
    }

    /// Sends events until the sink's document has to change. Dropping the future loses nothing.
    async fn deliver(&mut self, sink: &Sink, version: u64) -> ApiResult<SinkAction> {
        if sink.status != WebhookStatus::Active {
            self.with_run(|run| run.streak = None);
            return pending().await;
        }
        let (api, wanted) = (self.api, subscription(self.api, sink)?);
        let mut applied = api.shop.feed_wake();
        loop {
            applied.borrow_and_update();
            if let Err(fault) = clearance(api, &api.shop.read_local()?, sink)? {
                return Ok(SinkAction::Disable(fault));
            }
            let (after, begun) = (self.with_run(|run| run.after), Instant::now());
            let mut batch = if sink.announces_restore {
                SinkBatch::announcement(&wanted, after, api.shop.wall_ms())
            } else {
                SinkBatch::read(api, &wanted, after, batch_bytes_max(sink)).await?
            };
            // The rows have a change before its watch reports it. The old types would skip later events.
            if !has_version(api, self.id, version)? {
                return pending().await;
            }
            let (is_full, is_empty) = (batch.is_full, batch.messages.is_empty());
            if is_empty {
                // The events that have failed may no longer be selected.
                self.with_run(|run| (run.after, run.streak) = (batch.read_to, None));
            } else if let Some(action) = self.send(sink, &mut batch).await? {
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
    async fn send(&mut self, sink: &Sink, batch: &mut SinkBatch) -> ApiResult<Option<SinkAction>> {
        let (api, id) = (self.api, DocumentId::<Sink>::from(self.id));
        loop {
            let cleared = clearance(api, &api.shop.read_local()?, sink)?;
            let result = match cleared {
                Ok(secret) => self.attempt(sink, &secret, batch).await,
                Err(fault) => return Ok(Some(SinkAction::Disable(fault))),
            };
            let now_ms = api.shop.wall_ms();
            let Err(error) = result else {
                self.note_delivery(sink, batch, now_ms);
                return Ok(None);
            };
            if self.with_run(|run| run.streak.is_none()) {
                tracing::warn!(sink = %id, error = error.message.as_str(), "a sink cannot deliver; retrying");
            }
            let (pause, since) = self.with_run(|run| (run.fail(error, now_ms), run.failing_since(now_ms)));
            if let (Some(since), None) = (since, sink.failing_since) {
                return Ok(Some(SinkAction::Fail { since }));
            }
            sleep(pause).await;
        }
    }

    async fn attempt(&mut self, sink: &Sink, secret: &str, batch: &mut SinkBatch) -> Result<(), OutletError> {
        let (target, opened) = match self.connection.take().filter(|(_, at)| at.elapsed() < CONNECTION_AGE_MAX) {
            Some(connection) => connection,
            None => (SinkTarget::connect(self.api, sink, secret).await?, Instant::now()),
        };
        target.send(self.id.into(), batch, self.api.shop.wall_ms()).await?;
        self.connection = Some((target, opened));
        Ok(())
    }

    fn note_delivery(&self, sink: &Sink, batch: &SinkBatch, now_ms: i64) {
        let (id, mut shortened) = (DocumentId::<Sink>::from(self.id), 0);
        for message in batch.messages.iter().filter(|message| message.is_shortened) {
            tracing::warn!(sink = %id, event_id = message.id, "an event is too large for a broker; sent without data");
            shortened += 1;
        }
        self.with_run(|run| {
            (run.after, run.delivered, run.streak) = (batch.read_to, batch.read_to, None);
            run.sent_events += batch.messages.len() as u64;
            run.shortened_events += shortened;
            run.last_sent_at = Some(Timestamp::clamped(now_ms));
        });
        if sink.s3.is_some() {
            // Until then, a new leader would write these events into a second object.
            self.api.part::<SinkBoard>().store_wanted.notify_one();
        }
    }
}
