//! One reader of the feed for a webhook: how far it has read, and which events hold its cursor.

use std::collections::BTreeMap;

use agora_api_base::kinds::WaitingEvent;
use agora_domain::EventId;

/// Maximum number of events that hold the cursor. A large entry, which is read whole, can exceed it.
const WINDOW_EVENTS_MAX: usize = 1_024;
/// Maximum number of events that are read at once.
pub const READ_EVENTS_MAX: usize = 256;
/// Number of entries after which a cursor is stored although it has only skipped events.
pub const SKIPPED_ENTRIES_MAX: u64 = 10_000;

/// A position from which a source can continue.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SourceMark {
    /// All selected events up to this log index are delivered or parked.
    pub after: u64,
    /// Log index of the last of them, or 0.
    pub previous: u64,
}

struct OpenEntry {
    events: usize,
    /// Log index of the last selected event before this entry, or 0.
    previous: u64,
    time: i64,
}

pub struct EventSource {
    read_to: u64,
    /// The last log index of a replay, or `u64::MAX`.
    end: u64,
    last: Option<EventId>,
    entries: BTreeMap<u64, OpenEntry>,
    open_events: usize,
    stored: SourceMark,
}

impl EventSource {
    /// `last` is the last selected event up to `after`.
    pub fn new(after: u64, end: u64, last: Option<EventId>) -> Self {
        let stored = SourceMark { after, previous: last.map_or(0, |last| last.index) };
        Self { read_to: after, end, last, entries: BTreeMap::new(), open_events: 0, stored }
    }

    pub(super) fn wanted(&self) -> Option<u64> {
        (self.read_to < self.end && self.open_events + READ_EVENTS_MAX <= WINDOW_EVENTS_MAX).then_some(self.read_to)
    }

    /// Lets the next selected event hold the cursor. Returns `None` if it is beyond the end.
    pub(super) fn open(&mut self, id: EventId, time: i64) -> Option<WaitingEvent> {
        if id.index > self.end {
            return None;
        }
        let previous_id = self.last.replace(id);
        let previous = previous_id.map_or(0, |previous| previous.index);
        self.entries.entry(id.index).or_insert(OpenEntry { events: 0, previous, time }).events += 1;
        self.open_events += 1;
        Some(WaitingEvent { id, previous_id })
    }

    pub(super) fn advance(&mut self, read_to: u64) {
        self.read_to = self.read_to.max(read_to).min(self.end);
    }

    pub(super) fn release(&mut self, id: EventId) {
        let Some(entry) = self.entries.get_mut(&id.index) else { return };
        entry.events -= 1;
        self.open_events -= 1;
        if entry.events == 0 {
            self.entries.remove(&id.index);
        }
    }

    pub(super) fn mark(&self) -> SourceMark {
        match self.entries.first_key_value() {
            Some((index, entry)) => SourceMark { after: index - 1, previous: entry.previous },
            None => SourceMark { after: self.read_to, previous: self.last.map_or(0, |last| last.index) },
        }
    }

    /// Returns the position if it is worth storing. The entry that stores it has no selected event, so
    /// it causes no further write.
    pub(super) fn take_mark(&mut self) -> Option<SourceMark> {
        let mark = self.mark();
        if mark.previous == self.stored.previous && mark.after < self.stored.after + SKIPPED_ENTRIES_MAX {
            return None;
        }
        self.stored = mark;
        Some(mark)
    }

    pub(super) fn oldest_time(&self) -> Option<i64> {
        self.entries.first_key_value().map(|(_, entry)| entry.time)
    }

    pub(super) fn is_finished(&self) -> bool {
        self.read_to >= self.end && self.entries.is_empty()
    }
}
