//! The engine's interface to the log: its storage and reader traits, implemented with
//! [`LogHandle`].

use std::collections::VecDeque;
use std::fmt::Debug;
use std::io;
use std::ops::{Bound, Range, RangeBounds};

use agora_storage::codec;
use agora_storage::log::LogOp;
use bytes::Bytes;
use futures_util::Stream;
use futures_util::stream;
use openraft::storage::{IOFlushed, RaftLogReader, RaftLogStorage};
use openraft::{EntryPayload, LogState, OptionalSend};

use super::{After, LogHandle, LogTask, READ_BYTES_MAX};
use crate::record;
use crate::types::{Entry, LogId, Sealed, TypeConfig, Vote, VoteRecord, position};

/// Maximum size of the entries in one append request, in bytes.
const REPLICATE_BYTES_MAX: usize = 1024 * 1024;

/// Implements the engine's traits.
#[derive(Clone)]
pub(crate) struct LogAdapter {
    log: LogHandle,
}

impl LogAdapter {
    pub(crate) fn new(log: LogHandle) -> LogAdapter {
        LogAdapter { log }
    }

    /// Returns the part of a range that the log contains. The engine allows entries to be missing
    /// at both ends only.
    fn clip(&self, range: impl RangeBounds<u64>) -> Range<u64> {
        let start = match range.start_bound() {
            Bound::Included(at) => *at,
            Bound::Excluded(at) => at + 1,
            Bound::Unbounded => 0,
        };
        let end = match range.end_bound() {
            Bound::Included(at) => at + 1,
            Bound::Excluded(at) => *at,
            Bound::Unbounded => u64::MAX,
        };
        let ends = *self.log.shared.ends.lock();
        let after = ends.last.map_or(0, |at| at.index + 1);
        start.max(ends.first)..end.min(after)
    }

    /// Returns entries from the start of a range: about `bytes_max` at most, but at least one.
    fn read(&self, range: Range<u64>, bytes_max: usize) -> io::Result<Vec<Entry>> {
        if range.is_empty() {
            return Ok(Vec::new());
        }
        {
            let cache = self.log.shared.cache.lock();
            if range.start >= cache.first() {
                let entries = cache.read(range.clone(), bytes_max);
                return check_start(&range, entries);
            }
        }
        self.log.shared.counters.log_cache_misses.one();
        let from_disk = range.start + 1..range.end.saturating_add(1);
        let rows = self.log.shared.store.read(from_disk, bytes_max.min(READ_BYTES_MAX)).map_err(io::Error::other)?;
        let mut entries = Vec::with_capacity(rows.len());
        for (index, bytes) in rows {
            let next = range.start + entries.len() as u64;
            if index != next + 1 {
                return Err(io::Error::other(format!(
                    "log entry {} is missing, {index} was found: the log is damaged",
                    next + 1
                )));
            }
            entries.push(record::decode(next, bytes).map_err(io::Error::other)?);
        }
        check_start(&range, entries)
    }

    fn read_all(&self, range: Range<u64>) -> io::Result<Vec<Entry>> {
        let mut entries = self.read(range.clone(), READ_BYTES_MAX)?;
        while !entries.is_empty() && range.start + (entries.len() as u64) < range.end {
            let more = self.read(range.start + entries.len() as u64..range.end, READ_BYTES_MAX)?;
            entries.extend(more);
        }
        Ok(entries)
    }
}

fn remove_content(entry: &mut Entry) {
    if let EntryPayload::Normal(sealed) = &mut entry.payload {
        *sealed = Sealed(Bytes::new());
    }
}

/// Gives the entries of [`LogAdapter::entries_stream`] their contents back, in the order of the log.
pub(crate) struct ContentReader {
    log: LogAdapter,
    ahead: VecDeque<Entry>,
}

impl ContentReader {
    pub(crate) fn new(log: LogHandle) -> Self {
        Self { log: LogAdapter::new(log), ahead: VecDeque::new() }
    }

    pub(crate) fn complete(&mut self, entry: Entry) -> io::Result<Entry> {
        // Every record has a trailer, so no real content is empty.
        if !matches!(&entry.payload, EntryPayload::Normal(sealed) if sealed.0.is_empty()) {
            return Ok(entry);
        }

        let index = entry.log_id.index;
        while self.ahead.pop_front_if(|earlier| earlier.log_id.index < index).is_some() {}
        if self.ahead.is_empty() {
            self.ahead = self.log.read(self.log.clip(index..), READ_BYTES_MAX)?.into();
        }
        match self.ahead.pop_front().filter(|stored| stored.log_id == entry.log_id) {
            Some(stored) => Ok(stored),
            None => Err(io::Error::other(format!("log entry {} is missing: the log is damaged", index + 1))),
        }
    }
}

fn check_start(range: &Range<u64>, entries: Vec<Entry>) -> io::Result<Vec<Entry>> {
    match entries.first() {
        Some(first) if first.log_id.index == range.start => Ok(entries),
        _ => Err(io::Error::other(format!("log entry {} is missing: the log is damaged", range.start + 1))),
    }
}

impl RaftLogReader<TypeConfig> for LogAdapter {
    async fn try_get_log_entries<RB: RangeBounds<u64> + Clone + Debug + OptionalSend>(
        &mut self,
        range: RB,
    ) -> Result<Vec<Entry>, io::Error> {
        self.read_all(self.clip(range))
    }

    async fn read_vote(&mut self) -> Result<Option<Vote>, io::Error> {
        Ok(self.log.shared.hard.lock().state.vote.map(VoteRecord::to_vote))
    }

    async fn limited_get_log_entries(&mut self, start: u64, end: u64) -> Result<Vec<Entry>, io::Error> {
        self.read(self.clip(start..end), REPLICATE_BYTES_MAX)
    }

    async fn entries_stream<RB>(&mut self, range: RB) -> impl Stream<Item = Result<Entry, io::Error>> + OptionalSend
    where
        RB: RangeBounds<u64> + Clone + Debug + OptionalSend,
    {
        // The engine collects the whole range before it applies any entry. After a restart, that may be too much for
        // the memory, so it gets no contents. The machine reads them when it needs them.
        let pieces = stream::unfold(Some((self.clone(), self.clip(range))), |state| async move {
            let (reader, rest) = state?;
            if rest.is_empty() {
                return None;
            }
            match reader.read(rest.clone(), READ_BYTES_MAX) {
                Ok(mut entries) => {
                    entries.iter_mut().for_each(remove_content);
                    let next = rest.start + entries.len() as u64..rest.end;
                    if !next.is_empty() {
                        // Heartbeats and votes use the same thread.
                        tokio::task::yield_now().await;
                    }
                    Some((entries.into_iter().map(Ok).collect::<Vec<_>>(), Some((reader, next))))
                }
                Err(error) => Some((vec![Err(error)], None)),
            }
        });
        futures_util::StreamExt::flat_map(pieces, stream::iter)
    }
}

impl RaftLogStorage<TypeConfig> for LogAdapter {
    type LogReader = LogAdapter;

    async fn get_log_state(&mut self) -> Result<LogState<TypeConfig>, io::Error> {
        let ends = *self.log.shared.ends.lock();
        Ok(LogState { last_purged_log_id: ends.purged, last_log_id: ends.last })
    }

    async fn get_log_reader(&mut self) -> LogAdapter {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote) -> Result<(), io::Error> {
        self.log.save_vote(vote.into()).await
    }

    async fn append<I>(&mut self, entries: I, callback: IOFlushed<TypeConfig>) -> Result<(), io::Error>
    where
        I: IntoIterator<Item = Entry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        let mut records = Vec::new();
        let mut span: Option<(LogId, LogId)> = None;
        {
            let mut cache = self.log.shared.cache.lock();
            for entry in entries {
                let record = record::encode(&entry);
                let first = span.map_or(entry.log_id, |(first, _)| first);
                span = Some((first, entry.log_id));
                cache.push(entry, &record);
                records.push(record);
            }
        }
        let Some((first, last)) = span else {
            callback.io_completed(Ok(()));
            return Ok(());
        };
        {
            let mut ends = self.log.shared.ends.lock();
            if ends.last == ends.purged {
                ends.first = first.index;
            }
            ends.last = Some(last);
        }
        let task = LogTask::Append { first: first.index + 1, records, last: position(&last), flushed: callback };
        self.log.shared.hand(task);
        Ok(())
    }

    async fn truncate_after(&mut self, last_log_id: Option<LogId>) -> Result<(), io::Error> {
        let from = last_log_id.map_or(0, |at| at.index + 1);
        {
            let mut ends = self.log.shared.ends.lock();
            if ends.last.is_none_or(|last| last.index < from) {
                return Ok(());
            }
            // This is the id of an existing entry, or of the last purged one.
            ends.last = last_log_id;
        }
        self.log.shared.cache.lock().truncate(from);
        let then = After::TruncatedTo(last_log_id.as_ref().map(position));
        self.log.write_then(vec![LogOp::TruncateFrom(from + 1)], then).await
    }

    async fn purge(&mut self, log_id: LogId) -> Result<(), io::Error> {
        {
            let mut ends = self.log.shared.ends.lock();
            if ends.purged.is_some_and(|purged| purged.index >= log_id.index) {
                return Ok(());
            }
            ends.purged = Some(log_id);
            ends.first = ends.first.max(log_id.index + 1);
            if ends.last.is_none_or(|last| last.index <= log_id.index) {
                ends.last = Some(log_id);
            }
        }
        self.log.shared.cache.lock().purge(log_id.index + 1);
        let mark = position(&log_id);
        let op = LogOp::PurgeTo { index: mark.index, mark: codec::encode(&mark) };
        self.log.write_then(vec![op], After::PurgedTo(mark)).await
    }
}
