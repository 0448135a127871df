//! The files and roll-ups of a node. It is given rows, and knows neither the shop nor the feed.
//!
//! Rows stay in memory until there are enough for a file. Then all of them become *segments*, which
//! continue the indexes of the last ones. If segments are lost, the archive goes back to the gap, and
//! after filling it continues behind the segments that are left.
//!
//! Any thread may scan. Only one calls the functions that change the archive.

use std::{collections::BTreeMap, fs, io, ops::ControlFlow, path::PathBuf, sync::Arc};

use agora_domain::time_returns::TimeReturns;
use parking_lot::Mutex;

use crate::{
    batch::FactBatch,
    calendar::{FactCalendar, QUARTER_MS},
    columns::{FactColumns, FactEncoder},
    error::FactError,
    file::{FactFile, FactLabel, IMPORTED, LOGGED, RollUpKey, SERIES},
    roll_up::{due_roll_ups, sum_up},
    row::{FactRow, FactScan, FactSieve},
    scan::{FactContents, layer_of},
};

/// Recent rows are added to the last list below this length, which is copied if a scan reads it.
const RECENT_LIST_ROWS: usize = 1_000;

#[derive(Clone, Copy, Debug)]
pub struct FactLimits {
    /// Number of rows in memory, of about 350 bytes each, at which they become segments.
    pub segment_rows: usize,
    /// Number of events after which there are segments in any case. A restart reads at most these again.
    pub segment_events: usize,
    /// Minimum number of rows that a new roll-up replaces.
    pub roll_up_rows: u64,
    /// Maximum number of sums in a roll-up. Each takes about 300 bytes while it is built.
    pub roll_up_groups: usize,
    /// Maximum number of rows that a scan reads from segments.
    pub scan_rows: u64,
}

impl Default for FactLimits {
    fn default() -> Self {
        Self {
            segment_rows: 100_000,
            segment_events: 250_000,
            roll_up_rows: 10_000,
            roll_up_groups: 400_000,
            scan_rows: 50_000_000,
        }
    }
}

/// How far an archive is complete.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct FactPosition {
    pub index: u64,
    /// Log time at `index`.
    pub time_ms: i64,
    /// Time of the earliest row.
    pub first_ms: Option<i64>,
    /// The end of the gap that is being filled. No rows beyond it may be appended.
    pub gap_end: Option<u64>,
}

pub struct FactArchive {
    dir: Option<PathBuf>,
    limits: FactLimits,
    state: Mutex<ArchivedFacts>,
}

struct ArchivedFacts {
    contents: FactContents,
    calendar: FactCalendar,
    position: FactPosition,
    /// The segments have no gap up to this index.
    filed: u64,
    /// The highest index that was ever reached.
    reached: u64,
    recent_events: usize,
    /// Roll-ups that had too many sums, with the index at which they were tried.
    too_large: BTreeMap<RollUpKey, u64>,
    may_need_roll_ups: bool,
    /// How often postdated rows were discarded. A roll-up that was begun earlier has summed them.
    returns: u64,
}

impl ArchivedFacts {
    /// Removes damaged and incomplete sets of segments, and moves the position to the first gap.
    fn chain_segments(&mut self) {
        let mut segments = std::mem::take(&mut self.contents.segments);
        segments.sort_by_key(|file| (file.label.after, file.label.through));
        let (mut position, mut end) = (FactPosition::default(), 0);
        for parts in segments.chunk_by(|a, b| (a.label.after, a.label.through) == (b.label.after, b.label.through)) {
            let FactLabel { after, through, log_ms, parts: count, .. } = parts[0].label;
            if parts.len() != count || after < end || parts.iter().any(|file| file.is_damaged()) {
                parts.iter().for_each(|file| file.remove());
                continue;
            }
            if after == position.index {
                (position.index, position.time_ms) = (through, log_ms);
            } else {
                position.gap_end.get_or_insert(after);
            }
            let firsts = parts.iter().filter(|file| file.label.rows > 0).map(|file| file.label.from_ms);
            position.first_ms = firsts.chain(position.first_ms).min();
            self.contents.segments.extend_from_slice(parts);
            end = through;
        }
        (self.position, self.filed, self.reached) = (position, position.index, self.reached.max(end));
        (self.recent_events, self.may_need_roll_ups) = (0, true);
        self.contents.recent.clear();
    }

    fn add_roll_up(&mut self, file: Arc<FactFile>) {
        if file.label.zone != self.calendar.mark {
            file.retire();
        } else if let Some(older) = self.contents.roll_ups.insert(file.label.key(), file) {
            older.retire();
        }
    }
}

impl FactArchive {
    /// Continues after the files in `dir`. Without a directory, files stay in memory.
    pub fn open(dir: Option<PathBuf>, zone: Option<&str>, limits: FactLimits) -> Self {
        let mut state = ArchivedFacts {
            contents: FactContents::default(),
            calendar: FactCalendar::named(zone),
            position: FactPosition::default(),
            filed: 0,
            reached: 0,
            recent_events: 0,
            too_large: BTreeMap::new(),
            may_need_roll_ups: true,
            returns: 0,
        };
        let mut files = Vec::new();
        for path in dir.iter().flat_map(fs::read_dir).flatten().flatten().map(|entry| entry.path()) {
            match FactFile::found(&path) {
                Some(file) => files.push(Arc::new(file)),
                None => drop(fs::remove_file(path)),
            }
        }
        files.sort_by_key(|file| file.label.through);
        for file in files {
            if file.label.layer <= LOGGED { state.contents.segments.push(file) } else { state.add_roll_up(file) }
        }
        state.chain_segments();
        Self { dir, limits, state: Mutex::new(state) }
    }

    pub fn position(&self) -> FactPosition {
        self.state.lock().position
    }

    /// Whether a scan has found damage that is not repaired yet.
    pub fn is_repairing(&self) -> bool {
        let state = self.state.lock();
        state.position.index < state.reached || state.contents.files().any(|file| file.is_damaged())
    }

    /// Discards the files that scans could not read. The position may go back.
    pub fn discard_damaged(&self) {
        let state = &mut *self.state.lock();
        for (_, file) in state.contents.roll_ups.extract_if(.., |_, file| file.is_damaged()) {
            file.remove();
            state.may_need_roll_ups = true;
        }
        if state.contents.segments.iter().any(|file| file.is_damaged()) {
            state.chain_segments();
        }
    }

    /// Discards the rows that were derived from postdated entries before the return. The position goes back.
    pub fn discard_postdated(&self, returns: &TimeReturns) {
        let state = &mut *self.state.lock();
        let is_postdated = |index: u64, time_ms: i64| returns.entry_ms(index, time_ms) < time_ms;
        let has_postdated = |file: &Arc<FactFile>| is_postdated(file.label.through, file.label.log_ms);
        let FactPosition { index, time_ms, .. } = state.position;
        if !is_postdated(index, time_ms) && !state.contents.segments.iter().any(has_postdated) {
            return;
        }

        // They go first, because after a crash only the segments show what is left to do.
        std::mem::take(&mut state.contents.roll_ups).values().for_each(|file| file.remove());
        state.contents.segments.extract_if(.., |file| has_postdated(file)).for_each(|file| file.remove());
        state.too_large.clear();
        state.returns += 1;
        state.chain_segments();
    }

    /// Discards the roll-ups if the shop's time zone has changed.
    pub fn set_zone(&self, zone: Option<&str>) {
        let (calendar, mut state) = (FactCalendar::named(zone), self.state.lock());
        if calendar.mark != state.calendar.mark {
            let outdated = std::mem::take(&mut state.contents.roll_ups);
            (state.calendar, state.too_large, state.may_need_roll_ups) = (calendar, BTreeMap::new(), true);
            drop(state);
            outdated.values().for_each(|file| file.retire());
        }
    }

    /// Adds all rows after the position, up to `index` with its log time. They come from this many events.
    ///
    /// # Errors
    /// The rows cannot be encoded. They stay in memory.
    pub fn append(&self, rows: Vec<FactRow>, events: usize, index: u64, time_ms: i64) -> Result<(), FactError> {
        let mut state = self.state.lock();
        let FactPosition { first_ms, gap_end, time_ms: before_ms, .. } = state.position;
        let first_ms = rows.iter().map(|row| row.time_ms).chain(first_ms).min();
        state.position = FactPosition { index, time_ms, first_ms, gap_end };
        state.reached = state.reached.max(index);
        state.recent_events = state.recent_events.saturating_add(events);
        state.may_need_roll_ups |= time_ms / QUARTER_MS != before_ms / QUARTER_MS;
        if !rows.is_empty() {
            match state.contents.recent.last_mut().filter(|last| last.len() < RECENT_LIST_ROWS) {
                Some(last) => Arc::make_mut(last).extend(rows),
                None => state.contents.recent.push(Arc::new(rows)),
            }
        }
        let count: usize = state.contents.recent.iter().map(|rows| rows.len()).sum();
        if count < self.limits.segment_rows
            && state.recent_events < self.limits.segment_events
            && gap_end != Some(index)
        {
            return Ok(());
        }
        let recent = state.contents.recent.clone();
        let label = FactLabel { after: state.filed, through: index, log_ms: time_ms, ..FactLabel::default() };
        drop(state);
        let segments = self.segments_of(&recent, label)?;
        let mut state = self.state.lock();
        state.contents.segments.extend(segments);
        state.chain_segments();
        Ok(())
    }

    fn segments_of(&self, recent: &[Arc<Vec<FactRow>>], label: FactLabel) -> Result<Vec<Arc<FactFile>>, FactError> {
        let mut parts = Vec::new();
        for (series, layer) in [(0, LOGGED), (0, IMPORTED), (1, LOGGED), (1, IMPORTED)] {
            let all = recent.iter().flat_map(|rows| rows.iter());
            let rows: Vec<_> =
                all.filter(|row| row.kind.series() == SERIES[series].0 && layer_of(row) == layer).collect();
            // The first part records the indexes even without rows.
            if parts.is_empty() || !rows.is_empty() {
                parts.push((series, layer, rows));
            }
        }
        let file = |&(series, layer, ref rows): &(usize, usize, Vec<&FactRow>)| {
            let times = || rows.iter().map(|row| row.time_ms);
            let label = FactLabel {
                series,
                layer,
                highest: rows.last().map_or(0, |row| row.index),
                from_ms: times().min().unwrap_or(0),
                to_ms: times().max().map_or(0, |last_ms| last_ms.saturating_add(1)),
                rows: rows.len() as u64,
                parts: parts.len(),
                ..label
            };
            let mut encoder = FactEncoder::default();
            let cells: Vec<_> = rows.iter().map(|row| encoder.cells(row)).collect();
            let bytes = encoder.finish(&|column| cells.iter().map(|row| row[column]).collect(), false);
            let bytes = bytes.map_err(|error| FactError::Unreadable(error.to_string()))?;
            Ok(Arc::new(FactFile::new(self.dir.as_deref(), label, bytes)))
        };
        parts.iter().map(file).collect()
    }

    /// Writes the new files. Until this succeeds they are read from memory.
    ///
    /// # Errors
    /// Those of the disk, with the number of bytes that are not written.
    pub fn save(&self) -> Result<(), (io::Error, usize)> {
        let unsaved: Vec<_> =
            self.state.lock().contents.files().filter(|file| file.unsaved_bytes() > 0).cloned().collect();
        let saved = unsaved.iter().try_for_each(|file| file.save());
        saved.map_err(|error| (error, unsaved.iter().map(|file| file.unsaved_bytes()).sum()))
    }

    /// Builds the roll-ups that are due. `pause` is called after each and during long ones, with the
    /// number that are left. It may change the archive, and breaks to stop.
    pub fn roll_up(&self, pause: &mut dyn FnMut(usize) -> ControlFlow<()>) {
        let mut state = self.state.lock();
        if state.position.gap_end.is_some() || !std::mem::take(&mut state.may_need_roll_ups) {
            return;
        }
        let (contents, calendar, too_large) = (state.contents.clone(), state.calendar.clone(), state.too_large.clone());
        let now_ms = state.position.time_ms;
        let returns = state.returns;
        drop(state);
        let done = |key: &RollUpKey| {
            let built = contents.roll_ups.get(key).map(|file| file.label.through);
            built.max(too_large.get(key).copied()).unwrap_or(0)
        };
        let due = due_roll_ups(&contents, &calendar, now_ms, self.limits.roll_up_rows, &done);
        drop(contents);
        for (left, &((layer, series, from_ms), to_ms)) in (0..due.len()).rev().zip(&due) {
            let state = self.state.lock();
            if state.position.gap_end.is_some() || state.calendar.mark != calendar.mark {
                return;
            }
            let (contents, through, zone) = (state.contents.clone(), state.filed, calendar.mark);
            drop(state);
            let mut label = FactLabel { series, layer, through, from_ms, to_ms, zone, ..FactLabel::default() };
            match sum_up(&contents, &calendar, &mut label, self.limits.roll_up_groups, &mut || pause(left)) {
                _ if self.state.lock().returns != returns => return,
                Ok(Some(bytes)) => {
                    self.state.lock().add_roll_up(Arc::new(FactFile::new(self.dir.as_deref(), label, bytes)));
                }
                Ok(None) => _ = self.state.lock().too_large.insert(label.key(), through),
                // Discarding the damaged file makes the roll-ups due again.
                Err(_) => {}
            }
            if pause(left).is_break() {
                return;
            }
        }
    }

    /// Calls `visit` with the number of the period and each row, or a roll-up in place of several.
    ///
    /// # Errors
    /// See [`FactError`].
    pub fn scan(
        &self,
        scan: &FactScan<'_>,
        visit: &mut dyn FnMut(usize, &FactRow) -> ControlFlow<()>,
    ) -> Result<(), FactError> {
        self.scan_from(0, scan, None, visit)
    }

    /// Scans without the segments that end before the log index `first`. It may still visit earlier rows.
    pub(crate) fn scan_from(
        &self,
        first: u64,
        scan: &FactScan<'_>,
        sieve: Option<FactSieve<'_>>,
        visit: &mut dyn FnMut(usize, &FactRow) -> ControlFlow<()>,
    ) -> Result<(), FactError> {
        let (mut contents, as_of) = self.contents_at(scan.as_of)?;
        contents.segments.retain(|file| file.label.through >= first);
        contents.scan(&FactScan { as_of, ..*scan }, sieve, self.limits.scan_rows, visit)
    }

    /// Visits some columns of the rows, for [`crate::groups`]. The detail must have these columns, and they
    /// must have the keys that the sieve tests.
    ///
    /// # Errors
    /// See [`FactError`].
    pub fn scan_batches(
        &self,
        scan: &FactScan<'_>,
        columns: FactColumns,
        sieve: Option<FactSieve<'_>>,
        visit: &mut dyn FnMut(&mut FactBatch) -> ControlFlow<()>,
    ) -> Result<(), FactError> {
        let (contents, as_of) = self.contents_at(scan.as_of)?;
        contents.scan_batches(&FactScan { as_of, ..*scan }, columns, sieve, self.limits.scan_rows, visit)
    }

    /// Returns the contents, and the log index up to which a scan may read them.
    fn contents_at(&self, as_of: u64) -> Result<(FactContents, u64), FactError> {
        let state = self.state.lock();
        if state.position.index < as_of.min(state.reached) {
            return Err(FactError::Unreadable("a file is being rebuilt".to_owned()));
        }
        Ok((state.contents.clone(), as_of.min(state.position.index)))
    }
}
