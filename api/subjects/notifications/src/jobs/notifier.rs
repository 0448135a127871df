//! Follows the feed while a channel is active, and stores the notifications that its events cause.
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
    parts::Part,
    response::problem::{ApiResult, Problem},
    state::ApiState,
};
use agora_domain::{
    AUDIT_LEVEL, Change, Command,
    document::DocumentBody,
    feed_cursor::FeedCursor,
    messages::{Notification, NotificationChannel},
};
use tokio::time::Instant;

use super::{delivery::deliveries, occasions::occasions};
use crate::channels;

/// Maximum number of notifications in one transaction, unless a single event has more.
const BATCH_MAX: usize = 100;
const EVENTS_PER_READ: usize = 1_000;
/// Number of events without a notification after which the position is stored all the same.
const SKIPPED_MAX: usize = 10_000;
/// Shortest time between two searches for a first channel. Its events are not lost meanwhile.
const IDLE_PAUSE: Duration = Duration::from_millis(200);
const COMMIT_TIMEOUT: Duration = Duration::from_secs(10);
/// The stored index while no channel is active.
const RESTING: u64 = 0;

/// The stored position: all entries up to `after` are handled, and `events` events of the next one.
/// An entry can cause more notifications than one transaction takes.
struct NotifierPosition {
    /// Each history has its own, so a restored shop does not continue where its backup was.
    consumer: String,
    version: u64,
    after: u64,
    events: u64,
}

impl NotifierPosition {
    fn read(view: &ReadView, lineage: u128) -> ApiResult<Self> {
        let mut position = Self { consumer: format!("notifier:{lineage:032x}"), version: 0, after: RESTING, events: 0 };
        if let Some(document) = view.document::<FeedCursor>(FeedCursor::id_of(&position.consumer).into())? {
            (position.version, position.after) = (document.version, document.read::<FeedCursor>()?.after);
        }
        let within = view.content::<FeedCursor>(FeedCursor::id_of(&position.within_entry()))?;
        position.events = within.map_or(0, |cursor| cursor.after);
        Ok(position)
    }

    fn within_entry(&self) -> String {
        format!("{}:events", self.consumer)
    }

    fn has_passed(&self, item: &FeedItem) -> bool {
        (item.index - 1, u64::from(item.sub)) <= (self.after, self.events)
    }

    async fn store(&mut self, api: &ApiState, after: u64, events: u64, batch: &[Notification]) -> ApiResult<()> {
        let mut requests = vec![FeedCursor { consumer: self.consumer.clone(), after }.put(Some(self.version))];
        if events != self.events {
            requests.push(FeedCursor { consumer: self.within_entry(), after: events }.put(None));
        }
        requests.extend(batch.iter().map(Notification::create));
        let request = write_once(api, Command::Documents(requests));
        accepted(api.shop.submit(request, Instant::now() + COMMIT_TIMEOUT).await?)?;
        (self.version, self.after, self.events) = (self.version + 1, after, events);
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

/// Returns when no channel is active.
async fn follow(api: &ApiState, lineage: u128) -> ApiResult<()> {
    let view = api.shop.read_local()?;
    let mut position = NotifierPosition::read(&view, lineage)?;
    let mut active = channels::active(api, &view)?;
    let mut enabled = Vec::new();
    for (id, _) in &active {
        enabled.extend(view.document::<NotificationChannel>((*id).into())?.map(|document| document.index));
    }
    drop(view);
    if let Some(first) = enabled.into_iter().min().filter(|_| position.after == RESTING) {
        position.store(api, first, 0, &[]).await?;
    }
    let (mut reader, mut skipped) = (FeedReader::new(&api.shop, position.after), 0);
    let progress = ProgressLease(&api.part::<NotifierProgress>().0);
    while !active.is_empty() {
        progress.0.store(reader.after(), Ordering::Relaxed);
        let (view, items) = reader.next(&api.shop, EVENTS_PER_READ).await.map_err(Problem::storage)?;
        let has_other_channels = items.iter().any(is_about::<NotificationChannel>);
        if has_other_channels {
            active = channels::active(api, &view)?;
        }
        let (mut batch, mut alerts) = (Vec::new(), Vec::new());
        for item in &items {
            if position.has_passed(item) {
                continue;
            }
            skipped += usize::from(!is_about::<Notification>(item) && !is_about::<FeedCursor>(item));
            let mut caused = Vec::new();
            for occasion in occasions(&view, item, lineage, &mut alerts)? {
                caused.extend(deliveries(&view, &active, item, &occasion)?);
            }
            if !batch.is_empty() && batch.len() + caused.len() > BATCH_MAX {
                position.store(api, item.index - 1, u64::from(item.sub) - 1, &batch).await?;
                batch.clear();
            }
            batch.extend(caused);
        }
        drop(view);
        // The next leader must not read earlier events again with the present channels.
        if !batch.is_empty() || has_other_channels || skipped >= SKIPPED_MAX {
            position.store(api, reader.after(), 0, &batch).await?;
            skipped = 0;
        }
    }
    if position.after != RESTING {
        position.store(api, RESTING, 0, &[]).await?;
    }
    Ok(())
}

fn is_about<T: DocumentBody>(item: &FeedItem) -> bool {
    matches!(&item.fact.change, Change::Document(_, event) if event.kind() == T::KIND.number)
}
