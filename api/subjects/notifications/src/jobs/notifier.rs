//! Follows the feed while a channel is active or paused, or e-mail has just been stopped, and
//! stores the notifications that its events cause.
//!
//! Invariant: notifications are stored in one transaction with the position after their events, and
//! that needs the version of the previous position. So each exists once, whichever node leads.

use std::{
    sync::atomic::{AtomicU64, Ordering},
    time::Duration,
};

use agora_actors::{FeedItem, FeedReader, ReadView};
use agora_api_base::{
    config::ApiConfig,
    documents::own_writes::{accepted, write_once},
    kinds::{Notification, NotificationChannel},
    parts::Part,
    response::problem::{ApiResult, Problem},
    state::ApiState,
};
use agora_api_feed::events::event_id;
use agora_domain::{
    AUDIT_LEVEL, Change, Command, Document, DocumentEvent, Uid, document::DocumentBody, feed_cursor::FeedCursor,
    messages::Medium, time::DAY_MS, time_returns::TimeReturns,
};
use tokio::time::Instant;

use super::{delivery::deliveries, held, occasions::occasions};
use crate::{agents::credits::CreditPeriods, channels};

/// Maximum number of notifications in one transaction, unless a single event has more.
const BATCH_MAX: usize = 100;
const EVENTS_PER_READ: usize = 1_000;
/// Number of events without a notification after which the position is stored all the same.
const SKIPPED_MAX: usize = 10_000;
/// Shortest time between two searches for a first channel. Its events are not lost meanwhile.
const IDLE_PAUSE: Duration = Duration::from_millis(200);
/// Number of events in one read from which the shop counts as busy.
const BUSY_EVENTS: usize = 50;
/// Time for which a busy shop's events are collected, so that their messages share a transaction.
const BUSY_PAUSE: Duration = Duration::from_millis(100);
const COMMIT_TIMEOUT: Duration = Duration::from_secs(10);
/// The stored index while no channel is active.
const RESTING: u64 = 0;
/// Time for which e-mails to buyers are still created after their channel has stopped.
const MAIL_GAP_MS: i64 = 6 * 60 * 60 * 1_000;
/// The end of that time while e-mail has a channel. The feed shows it, so JSON must keep it exact.
const MAIL_OPEN_MS: i64 = (1 << 53) - 1;

/// The stored position: all entries up to `after` are handled, and `events` events of the next one.
/// An entry can cause more notifications than one transaction takes.
struct NotifierPosition {
    /// Each history has its own, so a restored shop does not continue where its backup was.
    consumer: String,
    version: u64,
    after: u64,
    events: u64,
    /// Time up to which events cause e-mails to buyers; see [`MAIL_OPEN_MS`].
    mail_until_ms: i64,
    stored_mail_until_ms: i64,
}

impl NotifierPosition {
    fn read(view: &ReadView, lineage: u128) -> ApiResult<Self> {
        let consumer = format!("notifier:{lineage:032x}");
        let mut position =
            Self { consumer, version: 0, after: RESTING, events: 0, mail_until_ms: 0, stored_mail_until_ms: 0 };
        if let Some(document) = view.document::<FeedCursor>(FeedCursor::id_of(&position.consumer).into())? {
            let cursor = document.read::<FeedCursor>()?;
            (position.version, position.after) = (document.version, cursor.after);
            (position.events, position.mail_until_ms) = (cursor.events.unwrap_or(0), cursor.mail_until_ms.unwrap_or(0));
        }
        position.stored_mail_until_ms = position.mail_until_ms;
        Ok(position)
    }

    /// Returns the log index after which a resting notifier begins, if it has a channel.
    fn beginning(
        &self,
        view: &ReadView,
        enabled: &[(Uid, NotificationChannel)],
        lineage: u128,
        now_ms: i64,
    ) -> ApiResult<Option<u64>> {
        if self.after != RESTING {
            return Ok(None);
        }

        let mut beginnings = Vec::new();
        for (id, channel) in enabled {
            let Some(Document { index, .. }) = view.document::<NotificationChannel>((*id).into())? else { continue };
            beginnings.push(if !channel.may_send(lineage) {
                index.max(self.pause_index(view, now_ms)?)
            } else if view.feed_between(index - 1, index)?.iter().any(is_resumption) {
                // `agora resume` waits for the first leader, so it can be faster than this job.
                index.min(self.pause_index(view, now_ms)?)
            } else {
                index
            });
        }
        Ok(beginnings.into_iter().min())
    }

    /// Returns the log index after which events belong to the pause of a restore. Release 0.8 rests
    /// beside a paused channel, so the restore itself can be too long ago.
    fn pause_index(&self, view: &ReadView, now_ms: i64) -> ApiResult<u64> {
        let cursor = view.document::<FeedCursor>(FeedCursor::id_of(&self.consumer).into())?;
        let rests_since = cursor.map_or(RESTING + 1, |cursor| cursor.index);
        Ok(view.inherited_index()?.max(rests_since).max(view.index_at(now_ms - DAY_MS)?))
    }

    fn has_passed(&self, item: &FeedItem) -> bool {
        (item.index - 1, u64::from(item.sub)) <= (self.after, self.events)
    }

    async fn store(&mut self, api: &ApiState, after: u64, events: u64, batch: &[Notification]) -> ApiResult<()> {
        let (consumer, mail_until_ms) = (self.consumer.clone(), Some(self.mail_until_ms));
        let cursor = FeedCursor { consumer, after, events: Some(events), mail_until_ms };
        let mut requests = vec![cursor.put(Some(self.version))];
        requests.extend(batch.iter().map(Notification::create));
        let request = write_once(api, Command::Documents(requests));
        accepted(api.shop.submit(request, Instant::now() + COMMIT_TIMEOUT).await?)?;
        (self.version, self.after, self.events) = (self.version + 1, after, events);
        self.stored_mail_until_ms = self.mail_until_ms;
        Ok(())
    }
}

/// The log index up to which this node's notifier has handled the events, or [`RESTING`].
struct NotifierProgress(AtomicU64);

impl Part for NotifierProgress {
    fn new(_: &ApiConfig) -> Self {
        Self(AtomicU64::new(RESTING))
    }
}

/// Clears the progress when the notifier stops, also if the node loses the leadership.
struct ProgressLease<'a>(&'a AtomicU64);

impl Drop for ProgressLease<'_> {
    fn drop(&mut self) {
        self.0.store(RESTING, Ordering::Relaxed);
    }
}

pub fn feed_positions(api: &ApiState) -> Vec<(String, u64)> {
    let index = api.part::<NotifierProgress>().0.load(Ordering::Relaxed);
    if index == RESTING { Vec::new() } else { vec![("notifier".to_owned(), index)] }
}

pub(super) async fn run(api: &ApiState) -> ApiResult<()> {
    let mut applied = api.shop.feed_wake();
    loop {
        applied.mark_unchanged();
        if api.shop.cluster().journal().feature_level() >= AUDIT_LEVEL
            && let Some(lineage) = api.lineage()
        {
            follow(api, lineage).await?;
        }
        if applied.changed().await.is_err() {
            return Ok(());
        }
        tokio::time::sleep(IDLE_PAUSE).await;
    }
}

/// Returns when no channel is active, and e-mails are no longer held for the next one.
async fn follow(api: &ApiState, lineage: u128) -> ApiResult<()> {
    let view = api.shop.read_local()?;
    let mut position = NotifierPosition::read(&view, lineage)?;
    let mut active = channels::enabled(&view)?;
    let first = position.beginning(&view, &active, lineage, api.shop.now_ms())?;
    // They change only with the epoch, which ends this job.
    let returns = view.time_returns()?.clone();
    drop(view);

    held::release(api, &active, lineage).await?;
    if let Some(first) = first {
        position.mail_until_ms = if has_mail(&active, &returns, i64::MAX) { MAIL_OPEN_MS } else { 0 };
        position.store(api, first, 0, &[]).await?;
    }
    let (mut reader, mut skipped) = (FeedReader::new(&api.shop, position.after), 0);
    let mut credits = CreditPeriods::default();
    let progress = ProgressLease(&api.part::<NotifierProgress>().0);
    while !active.is_empty() || position.mail_until_ms > api.shop.now_ms() {
        progress.0.store(reader.after(), Ordering::Relaxed);
        let (view, mut items) = reader.next(&api.shop, EVENTS_PER_READ).await.map_err(Problem::storage)?;
        for item in &mut items {
            item.time_ms = returns.entry_ms(item.index, item.time_ms);
        }
        let has_other_channels = items.iter().any(is_about::<NotificationChannel>);
        if has_other_channels {
            active = channels::enabled(&view)?;
            held::release(api, &active, lineage).await?;
        }
        let level = api.shop.cluster().journal().feature_level();
        let (mut batch, mut alerts) = (Vec::new(), Vec::new());
        for item in &items {
            if position.has_passed(item) {
                continue;
            }
            skipped += usize::from(!is_about::<Notification>(item) && !is_about::<FeedCursor>(item));
            let holds_mail = item.time_ms < position.mail_until_ms;
            let caused = occasions(&view, item, lineage, &mut alerts, &mut credits).and_then(|all| {
                let storable = all.iter().filter(|occasion| occasion.message.scene.level() <= level);
                storable.map(|occasion| deliveries(api, &view, &active, holds_mail, item, occasion)).collect()
            });
            let caused = or_skipped(item.index, item.sub, caused);
            if !batch.is_empty() && batch.len() + caused.len() > BATCH_MAX {
                position.store(api, item.index - 1, u64::from(item.sub) - 1, &batch).await?;
                batch.clear();
            }
            batch.extend(caused);
        }
        drop(view);
        if let Some(last) = items.last() {
            position.mail_until_ms =
                mail_until_ms(position.mail_until_ms, has_mail(&active, &returns, last.time_ms), last.time_ms);
        }
        // The next leader must not read earlier events again with the present channels.
        let has_changed = has_other_channels || position.mail_until_ms != position.stored_mail_until_ms;
        if !batch.is_empty() || has_changed || skipped >= SKIPPED_MAX {
            position.store(api, reader.after(), 0, &batch).await?;
            skipped = 0;
        }
        credits.shrink();

        if items.len() >= BUSY_EVENTS && !reader.has_more() {
            tokio::time::sleep(BUSY_PAUSE).await;
        }
    }
    if position.after != RESTING {
        position.mail_until_ms = 0;
        position.store(api, RESTING, 0, &[]).await?;
    }
    Ok(())
}

fn has_mail(active: &[(Uid, NotificationChannel)], returns: &TimeReturns, at_ms: i64) -> bool {
    active.iter().any(|(id, channel)| channel.medium == Medium::Email && returns.id_ms(*id) <= at_ms)
}

fn mail_until_ms(before_ms: i64, has_channel: bool, now_ms: i64) -> i64 {
    if has_channel { MAIL_OPEN_MS } else { before_ms.min(now_ms + MAIL_GAP_MS) }
}

/// An event that fails would fail again after each restart, and keep all later ones from being announced.
fn or_skipped(index: u64, sub: u32, caused: ApiResult<Vec<Vec<Notification>>>) -> Vec<Notification> {
    match caused {
        Ok(all) => all.into_iter().flatten().collect(),
        Err(problem) => {
            let id = event_id(index, sub);
            tracing::error!(%id, error = %problem.detail, "cannot turn an event into messages; skipping it");
            Vec::new()
        }
    }
}

fn is_resumption(item: &FeedItem) -> bool {
    let Change::Document(_, event) = &item.fact.change else { return false };
    matches!(event.as_ref(), DocumentEvent::Written { event_type, .. } if event_type == "notifications.channel.resumed")
}

fn is_about<T: DocumentBody>(item: &FeedItem) -> bool {
    matches!(&item.fact.change, Change::Document(_, event) if event.kind() == T::KIND.number)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn mail_is_held_for_six_hours_after_a_stop_and_never_before_a_first_channel() {
        let until_ms = mail_until_ms(mail_until_ms(0, true, 1_000), false, 2_000);
        assert_eq!(until_ms, 2_000 + MAIL_GAP_MS);
        assert_eq!(mail_until_ms(until_ms, false, 3_000), until_ms);
        assert_eq!(mail_until_ms(0, false, 3_000), 0);
    }

    #[test]
    fn an_unreadable_event_causes_no_message_and_no_error() {
        assert!(or_skipped(7, 1, Err(Problem::storage("a refund is unreadable"))).is_empty());
    }
}
