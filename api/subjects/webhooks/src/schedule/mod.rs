//! Decides which event one webhook sends next. It has no I/O and no clock: times are arguments, in
//! milliseconds of log time.
//!
//! Each object has a queue, of which only the first event is ever in flight. An event holds the cursor
//! of its source until it is delivered, or until a [`ScheduleChanges`] has it in a parked delivery.
//! So the stored cursors and parked deliveries together always cover all that was not delivered.

mod source;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use agora_api_base::kinds::{ParkedDelivery, ParkedStatus, WaitingEvent, WebhookFault};
use agora_domain::{Backoff, EventId, Uid, time::Timestamp};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub use source::{EventSource, READ_EVENTS_MAX, SKIPPED_ENTRIES_MAX, SourceMark};

const SECOND: i64 = 1_000;
const MINUTE: i64 = 60 * SECOND;
const HOUR: i64 = 60 * MINUTE;

/// The number of the source of new events. A replay has its own number.
pub const LIVE: u64 = 0;
/// The object of [`EventId::RESTORE`]. No entity has this id.
pub const HISTORY: Uid = Uid(0);
/// Maximum number of calls in flight, unless the receiver allows more. Released receivers may rely on it.
const CALLS_MAX: usize = 16;
/// Maximum number of calls in flight that a receiver can allow.
const ALLOWED_CALLS_MAX: usize = 64;
/// Failures after which an event is parked, if others succeed.
const PARKING_FAILURES: u32 = 3;
/// Maximum number of parked objects.
pub const PARKED_MAX: usize = 1_000;
/// Maximum number of events in a parked delivery, so that it fits into a document.
const PARKED_EVENTS_MAX: usize = 500;
/// Pauses before the retries of a parked event.
const RETRY_PAUSES: [i64; 12] = [
    5 * SECOND,
    30 * SECOND,
    2 * MINUTE,
    10 * MINUTE,
    30 * MINUTE,
    HOUR,
    2 * HOUR,
    4 * HOUR,
    8 * HOUR,
    12 * HOUR,
    24 * HOUR,
    24 * HOUR,
];
const DEAD_KEPT: i64 = 30 * 24 * HOUR;
/// Consecutive failures of events that are not parked, from which the receiver counts as down.
const OUTAGE_FAILURES: u32 = 5;
const PAUSE: Backoff<i64> = Backoff { first: 5 * SECOND, max: 5 * MINUTE };
/// Maximum time for which `Retry-After` stops all calls.
const HOLD_MAX: i64 = HOUR;
const FAILING_AFTER: i64 = 15 * MINUTE;
const DISABLED_AFTER: i64 = 72 * HOUR;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SendResult {
    Accepted,
    Failed(String),
    /// The receiver asks for fewer calls, perhaps after a pause in milliseconds.
    Throttled(Option<i64>),
    Gone,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReceiverHealth {
    Fine,
    Failing { since: i64 },
    Lost(WebhookFault),
}

/// What has to be stored, in this order.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct ScheduleChanges {
    /// Parked deliveries by their ids. `None` removes one.
    pub deliveries: Vec<(Uid, Option<ParkedDelivery>)>,
    /// Positions by the numbers of their sources.
    pub marks: Vec<(u64, SourceMark)>,
    pub finished_replay: Option<u64>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct WebhookProgress {
    /// All selected events up to this log index are delivered, or in stored parked deliveries.
    pub delivered_index: u64,
    /// Events that were read from the feed and are not delivered.
    pub waiting: usize,
    /// Objects whose events are parked.
    pub parked: usize,
    /// Age of the oldest event that is neither delivered nor parked.
    pub lag_ms: i64,
}

struct QueuedEvent {
    event: WaitingEvent,
    /// The source whose cursor it holds. `None` if it is in a parked delivery: those come first.
    source: Option<u64>,
}

#[derive(Default)]
struct ObjectQueue {
    events: VecDeque<QueuedEvent>,
    is_in_flight: bool,
    /// Whether the call in flight began before a person changed something, such as the address.
    is_call_outdated: bool,
    /// Failures of the first event, without those during an outage.
    failures: u32,
    /// The receiver's number of successes when the first event first failed.
    successes_before: Option<u64>,
    last_error: String,
    retry_at: i64,
    /// The id of its parked delivery.
    parked_as: Option<Uid>,
    /// Whether the parked delivery has to be stored again.
    is_changed: bool,
}

impl ObjectQueue {
    fn stored(&self) -> impl Iterator<Item = WaitingEvent> + '_ {
        self.events.iter().take_while(|queued| queued.source.is_none()).map(|queued| queued.event)
    }
}

struct ReceiverOutage {
    pause: i64,
    probe_at: i64,
    is_probing: bool,
}

pub struct DeliverySchedule {
    webhook: Uid,
    sources: BTreeMap<u64, EventSource>,
    /// Each queue has events, and is in flight, in `ready` or in `delayed`.
    queues: BTreeMap<Uid, ObjectQueue>,
    ready: VecDeque<Uid>,
    delayed: BTreeSet<(i64, Uid)>,
    parked: usize,
    /// Dead and emptied deliveries that are not stored yet.
    settled: Vec<(Uid, Option<ParkedDelivery>)>,
    in_flight: usize,
    calls_max: usize,
    /// The number up to which successes raise `calls_max`.
    allowed_calls: usize,
    hold_until: i64,
    successes: u64,
    consecutive_failures: u32,
    outage: Option<ReceiverOutage>,
    failing_since: Option<i64>,
    /// Since when only parked objects fill the window.
    stalled_since: Option<i64>,
    is_gone: bool,
    /// The position of the new events before the parked deliveries that are being stored.
    unstored_after: Option<u64>,
}

impl DeliverySchedule {
    pub fn new(webhook: Uid, live: EventSource, failing_since: Option<i64>) -> Self {
        Self {
            webhook,
            sources: BTreeMap::from([(LIVE, live)]),
            queues: BTreeMap::new(),
            ready: VecDeque::new(),
            delayed: BTreeSet::new(),
            parked: 0,
            settled: Vec::new(),
            in_flight: 0,
            calls_max: CALLS_MAX,
            allowed_calls: CALLS_MAX,
            hold_until: 0,
            successes: 0,
            consecutive_failures: 0,
            outage: None,
            failing_since,
            stalled_since: None,
            is_gone: false,
            unstored_after: None,
        }
    }

    /// Adds a stored delivery that is parked. Must precede all reading.
    pub fn load_parked(&mut self, id: Uid, object: Uid, delivery: ParkedDelivery) {
        let retry_at = delivery.next_attempt_at.map_or(0, Timestamp::ms);
        let queue = ObjectQueue {
            events: delivery.events.into_iter().map(|event| QueuedEvent { event, source: None }).collect(),
            failures: delivery.attempts,
            last_error: delivery.last_error,
            retry_at,
            parked_as: Some(id),
            ..ObjectQueue::default()
        };
        self.queues.insert(object, queue);
        self.delayed.insert((retry_at, object));
        self.parked += 1;
    }

    /// Replaces the replay in progress. Its events are dropped, except those that were already tried.
    pub fn start_replay(&mut self, number: u64, source: EventSource) {
        if let Some(replaced) = self.sources.keys().copied().find(|number| *number != LIVE) {
            self.sources.remove(&replaced);
            self.queues.retain(|_, queue| {
                let mut was_tried = queue.is_in_flight || queue.failures > 0;
                queue.events.retain(|queued| std::mem::take(&mut was_tried) || queued.source != Some(replaced));
                !queue.events.is_empty()
            });
            self.ready.retain(|object| self.queues.contains_key(object));
        }
        self.sources.insert(number, source);
    }

    /// Queues the message that the history has changed. Nothing else is sent until it has been
    /// accepted or has failed three times.
    pub fn announce_restore(&mut self) {
        // No source has this number.
        self.enqueue(HISTORY, WaitingEvent { id: EventId::RESTORE, previous_id: None }, u64::MAX);
    }

    pub fn is_announcing(&self) -> bool {
        self.queues.contains_key(&HISTORY)
    }

    /// Forgets the receiver's failures and retries at once, because a person has changed something.
    pub fn retry_now(&mut self) {
        self.note_health();
        (self.is_gone, self.hold_until, self.calls_max) = (false, 0, CALLS_MAX);
        for queue in self.queues.values_mut() {
            queue.is_call_outdated = queue.is_in_flight;
        }
        self.ready.extend(std::mem::take(&mut self.delayed).into_iter().map(|(_, object)| object));
    }

    /// Returns each source that has room for [`READ_EVENTS_MAX`] events, with the index after which it
    /// continues.
    pub fn wanted(&self) -> Vec<(u64, u64)> {
        self.sources.iter().filter_map(|(number, source)| Some((*number, source.wanted()?))).collect()
    }

    /// Takes the selected events of all entries up to `read_to`, each with its object and its time.
    pub fn read(&mut self, number: u64, read_to: u64, events: Vec<(Uid, EventId, i64)>) {
        for (object, id, time) in events {
            let Some(event) = self.sources.get_mut(&number).and_then(|source| source.open(id, time)) else { break };
            self.enqueue(object, event, number);
        }
        if let Some(source) = self.sources.get_mut(&number) {
            source.advance(read_to);
        }
    }

    fn enqueue(&mut self, object: Uid, event: WaitingEvent, source: u64) {
        if !self.queues.contains_key(&object) {
            match &mut self.outage {
                // The failures of a single object say little about the receiver.
                Some(outage) if self.queues.len() == self.parked + 1 => {
                    outage.probe_at = 0;
                    self.ready.push_front(object);
                }
                _ => self.ready.push_back(object),
            }
        }
        let queue = self.queues.entry(object).or_default();
        // A cursor that another object has held leads to parked events again.
        if queue.stored().any(|stored| stored.id == event.id) {
            release(&mut self.sources, &QueuedEvent { event, source: Some(source) });
        } else {
            queue.events.push_back(QueuedEvent { event, source: Some(source) });
        }
    }

    /// Returns the next event to send and its object, if a call may begin now.
    pub fn start_call(&mut self, now: i64) -> Option<(Uid, WaitingEvent)> {
        while let Some(&(_, object)) = self.delayed.first().filter(|(at, _)| *at <= now) {
            self.delayed.pop_first();
            self.ready.push_back(object);
        }
        let (limit, probe_at) = self.outage.as_ref().map_or((self.calls_max, 0), |outage| (1, outage.probe_at));
        if self.is_gone || self.in_flight >= limit || now < self.hold_until.max(probe_at) {
            return None;
        }
        let is_barred =
            self.queues.get(&HISTORY).is_some_and(|queue| queue.failures < PARKING_FAILURES) && self.outage.is_none();
        let place = if is_barred { self.ready.iter().position(|object| *object == HISTORY)? } else { 0 };
        let object = self.ready.remove(place)?;
        let queue = self.queues.get_mut(&object)?;
        queue.is_in_flight = true;
        self.in_flight += 1;
        if let Some(outage) = &mut self.outage {
            outage.is_probing = true;
        }
        Some((object, queue.events.front()?.event))
    }

    /// Returns the next time at which [`Self::start_call`] can succeed although nothing has happened.
    pub fn wake_at(&self, now: i64) -> Option<i64> {
        let probe_at = self.outage.as_ref().map(|outage| outage.probe_at);
        let times = [self.delayed.first().map(|(at, _)| *at), probe_at, Some(self.hold_until)];
        times.into_iter().flatten().filter(|at| *at > now).min()
    }

    /// Takes the number of simultaneous calls that the receiver's latest response allows.
    pub fn allow_calls(&mut self, count: Option<usize>) {
        self.allowed_calls = count.map_or(CALLS_MAX, |count| count.clamp(CALLS_MAX, ALLOWED_CALLS_MAX));
        self.calls_max = self.calls_max.min(self.allowed_calls);
    }

    pub fn finish_call(&mut self, object: Uid, result: SendResult, now: i64) {
        let Some(queue) = self.queues.get_mut(&object) else { return };
        queue.is_in_flight = false;
        self.in_flight -= 1;
        if std::mem::take(&mut queue.is_call_outdated) && result != SendResult::Accepted {
            self.ready.push_back(object);
            return;
        }
        match result {
            SendResult::Accepted => self.succeed(object),
            SendResult::Failed(error) => {
                queue.last_error = error;
                self.fail(object, now);
            }
            SendResult::Throttled(pause) => {
                // Calls that were in flight together are one request to slow down.
                if now >= self.hold_until {
                    self.calls_max = (self.calls_max / 2).max(1);
                }
                self.hold_until = self.hold_until.max(now + pause.unwrap_or(PAUSE.first).clamp(SECOND, HOLD_MAX));
                self.failing_since.get_or_insert(now);
                self.ready.push_back(object);
            }
            SendResult::Gone => {
                self.is_gone = true;
                self.ready.push_back(object);
            }
        }
    }

    /// Notes that a person has redelivered the first event of a parked delivery.
    pub fn redelivered(&mut self, delivery: Uid, id: EventId) {
        let found = self.queues.iter().find(|(_, queue)| {
            queue.parked_as == Some(delivery)
                && !queue.is_in_flight
                && queue.events.front().is_some_and(|first| first.event.id == id)
        });
        let Some((&object, _)) = found else { return };
        self.ready.retain(|other| *other != object);
        self.delayed.retain(|(_, other)| *other != object);
        self.succeed(object);
    }

    fn note_health(&mut self) {
        (self.consecutive_failures, self.outage, self.failing_since, self.stalled_since) = (0, None, None, None);
    }

    fn succeed(&mut self, object: Uid) {
        self.successes += 1;
        self.note_health();
        if self.successes.is_multiple_of(CALLS_MAX as u64) {
            self.calls_max = (self.calls_max + 1).min(self.allowed_calls);
        }
        self.drop_first(object);
    }

    fn drop_first(&mut self, object: Uid) {
        let Some(queue) = self.queues.get_mut(&object) else { return };
        if let Some(first) = queue.events.pop_front() {
            release(&mut self.sources, &first);
        }
        (queue.failures, queue.successes_before, queue.retry_at, queue.is_changed) = (0, None, 0, true);
        if queue.stored().next().is_none()
            && let Some(id) = queue.parked_as.take()
        {
            self.settled.push((id, None));
            self.parked -= 1;
        }
        if queue.events.is_empty() {
            self.queues.remove(&object);
        } else {
            self.ready.push_back(object);
        }
    }

    fn fail(&mut self, object: Uid, now: i64) {
        if let Some(outage) = &mut self.outage {
            if std::mem::take(&mut outage.is_probing) {
                outage.pause = PAUSE.after(Some(outage.pause));
                outage.probe_at = now + outage.pause;
            }
            self.ready.push_back(object);
            return;
        }
        let Some(queue) = self.queues.get_mut(&object) else { return };
        let Some(event) = queue.events.front().map(|first| first.event) else { return };
        let new_id = || delivery_id(self.webhook, event.id, now);
        (queue.failures, queue.is_changed) = (queue.failures + 1, true);
        let is_alone = self.successes > *queue.successes_before.get_or_insert(self.successes);
        if queue.parked_as.is_none() && is_alone && queue.failures >= PARKING_FAILURES && self.parked < PARKED_MAX {
            (queue.parked_as, queue.failures) = (Some(new_id()), PARKING_FAILURES);
            self.parked += 1;
            (self.consecutive_failures, self.failing_since) = (0, None);
        }
        if queue.parked_as.is_none() {
            self.consecutive_failures += 1;
            self.failing_since.get_or_insert(now);
            if self.consecutive_failures >= OUTAGE_FAILURES {
                self.outage =
                    Some(ReceiverOutage { pause: PAUSE.first, probe_at: now + PAUSE.first, is_probing: false });
            }
        }
        let retries = queue.parked_as.and(queue.failures.checked_sub(PARKING_FAILURES));
        let pause = match retries.map(|retries| RETRY_PAUSES.get(retries as usize)) {
            None => (i64::from(queue.failures) * SECOND).min(PAUSE.max),
            // Up to a tenth more, so that events which were parked together are not retried together.
            Some(Some(pause)) => pause + pause * (object.0 % 100) as i64 / 1_000,
            Some(None) => {
                let expires_at = Some(Timestamp::clamped(now + DEAD_KEPT));
                let parked = delivery_of(self.webhook, queue);
                let (status, events) = (ParkedStatus::Dead, vec![event]);
                let dead = ParkedDelivery { status, events, next_attempt_at: None, expires_at, ..parked };
                self.settled.push((new_id(), Some(dead)));
                self.drop_first(object);
                return;
            }
        };
        queue.retry_at = now + pause;
        self.delayed.insert((queue.retry_at, object));
    }

    pub fn health(&mut self, now: i64) -> ReceiverHealth {
        let is_full = self.sources.get(&LIVE).is_some_and(|live| live.wanted().is_none());
        let is_stalled = is_full && self.queues.len() == self.parked;
        self.stalled_since = is_stalled.then_some(self.stalled_since.unwrap_or(now));
        match self.failing_since.or(self.stalled_since) {
            _ if self.is_gone => ReceiverHealth::Lost(WebhookFault::Gone),
            Some(since) if now - since >= DISABLED_AFTER && !self.queues.is_empty() => {
                ReceiverHealth::Lost(WebhookFault::Failing)
            }
            Some(since) if now - since >= FAILING_AFTER => ReceiverHealth::Failing { since },
            Some(_) | None => ReceiverHealth::Fine,
        }
    }

    pub fn progress(&self, now: i64) -> WebhookProgress {
        let live = self.sources.get(&LIVE);
        WebhookProgress {
            delivered_index: self.unstored_after.or(live.map(|live| live.mark().after)).unwrap_or(0),
            waiting: self.queues.values().map(|queue| queue.events.len()).sum(),
            parked: self.parked,
            lag_ms: live.and_then(EventSource::oldest_time).map_or(0, |time| (now - time).max(0)),
        }
    }

    /// Returns the log index of the last new event before all open ones, or 0.
    pub fn previous_index(&self) -> u64 {
        self.sources.get(&LIVE).map_or(0, |live| live.mark().previous)
    }

    pub fn note_stored(&mut self) {
        self.unstored_after = None;
    }

    /// Returns what has changed since the last call. [`Self::note_stored`] must follow. If it cannot be
    /// stored, the schedule must be discarded.
    pub fn take_changes(&mut self) -> ScheduleChanges {
        let after = self.sources.get(&LIVE).map(|live| live.mark().after);
        let mut changes = ScheduleChanges { deliveries: std::mem::take(&mut self.settled), ..Default::default() };
        for queue in self.queues.values_mut() {
            let Some(id) = queue.parked_as else { continue };
            // A queue whose events are accepted again takes no further ones into its delivery.
            let room = if queue.failures > 0 { PARKED_EVENTS_MAX } else { 0 };
            for queued in queue.events.iter_mut().take(room).filter(|queued| queued.source.is_some()) {
                release(&mut self.sources, queued);
                (queued.source, queue.is_changed) = (None, true);
            }
            if std::mem::take(&mut queue.is_changed) {
                changes.deliveries.push((id, Some(delivery_of(self.webhook, queue))));
            }
        }
        self.unstored_after = after.filter(|_| !changes.deliveries.is_empty());
        changes.finished_replay =
            self.sources.iter().find(|(_, source)| source.is_finished()).map(|(number, _)| *number);
        self.sources.retain(|_, source| !source.is_finished());
        changes
            .marks
            .extend(self.sources.iter_mut().filter_map(|(number, source)| Some((*number, source.take_mark()?))));
        changes
    }
}

fn release(sources: &mut BTreeMap<u64, EventSource>, queued: &QueuedEvent) {
    if let Some(source) = queued.source.and_then(|number| sources.get_mut(&number)) {
        source.release(queued.event.id);
    }
}

fn delivery_of(webhook: Uid, queue: &ObjectQueue) -> ParkedDelivery {
    ParkedDelivery {
        webhook_id: webhook.into(),
        status: ParkedStatus::Parked,
        events: queue.stored().collect(),
        attempts: queue.failures,
        last_error: queue.last_error.clone(),
        next_attempt_at: (queue.retry_at > 0).then(|| Timestamp::clamped(queue.retry_at)),
        expires_at: None,
    }
}

/// Returns an id that sorts by time, like those that the leader assigns.
fn delivery_id(webhook: Uid, event: EventId, now: i64) -> Uid {
    let hash = Uid::hash_of(format!("parked_delivery:{webhook}:{event}").as_bytes());
    Uid((u128::from(now.unsigned_abs()) << 80) | (hash.0 >> 48))
}
