//! Reads the rows of some periods from roll-ups, segments and memory, each row exactly once.
//!
//! A roll-up replaces only the rows up to its index. Those that came later for its time, such as past
//! orders, are read beside it. So an outdated roll-up makes a scan slower, but never wrong.

use std::{collections::BTreeMap, ops::ControlFlow, sync::Arc};

use crate::{
    batch::{BatchRow, FactBatch},
    calendar::{QUARTER_MS, RollUpSpan},
    columns::FactColumns,
    error::FactError,
    file::{FactFile, FactLabel, IMPORTED, LAYERS, LOGGED, RollUpKey, SERIES},
    row::{FactRow, FactScan, FactSieve, SalesChannel},
};

/// The rows of a store at one moment. A copy shares all of them.
#[derive(Clone, Default)]
pub struct FactContents {
    /// Files of single rows, sorted by their indexes.
    pub segments: Vec<Arc<FactFile>>,
    pub roll_ups: BTreeMap<RollUpKey, Arc<FactFile>>,
    /// The rows that are in no segment yet.
    pub recent: Vec<Arc<Vec<FactRow>>>,
}

/// Some rows of a scan.
enum ScannedRows<'a> {
    Filed(&'a mut FactBatch),
    /// The number that a batch would have as its source, and the rows with their periods.
    Recent(usize, &'a [(usize, &'a FactRow)]),
}

pub fn layer_of(row: &FactRow) -> usize {
    if row.order_keys.channel == SalesChannel::Imported { IMPORTED } else { LOGGED }
}

impl FactContents {
    pub fn files(&self) -> impl Iterator<Item = &Arc<FactFile>> {
        self.segments.iter().chain(self.roll_ups.values())
    }

    /// Visits roll-ups, then the rows of past orders, then the others. Single rows come in the order in
    /// which they were derived, wherever the files begin.
    pub fn scan(
        &self,
        scan: &FactScan<'_>,
        sieve: Option<FactSieve<'_>>,
        rows_max: u64,
        visit: &mut dyn FnMut(usize, &FactRow) -> ControlFlow<()>,
    ) -> Result<(), FactError> {
        self.walk(scan, FactColumns::of_detail(scan.detail), sieve, rows_max, &mut |rows| match rows {
            ScannedRows::Filed(batch) => (0..batch.rows.len()).try_for_each(|row| {
                let BatchRow { at, period } = batch.rows[row];
                visit(period, batch.row(at))
            }),
            ScannedRows::Recent(_, rows) => rows.iter().try_for_each(|(period, row)| visit(*period, row)),
        })
    }

    /// Visits some columns of the rows that [`Self::scan`] visits.
    pub fn scan_batches(
        &self,
        scan: &FactScan<'_>,
        columns: FactColumns,
        sieve: Option<FactSieve<'_>>,
        rows_max: u64,
        visit: &mut dyn FnMut(&mut FactBatch) -> ControlFlow<()>,
    ) -> Result<(), FactError> {
        self.walk(scan, columns, sieve, rows_max, &mut |rows| match rows {
            ScannedRows::Filed(batch) => visit(batch),
            ScannedRows::Recent(source, rows) => visit(&mut FactBatch::of_rows(rows, columns, source)),
        })
    }

    fn walk(
        &self,
        scan: &FactScan<'_>,
        columns: FactColumns,
        sieve: Option<FactSieve<'_>>,
        rows_max: u64,
        visit: &mut dyn FnMut(ScannedRows<'_>) -> ControlFlow<()>,
    ) -> Result<(), FactError> {
        let &[from_ms, .., to_ms] = scan.edges else { return Ok(()) };
        let is_wanted = |label: &FactLabel| {
            SERIES[label.series].0 == scan.series
                && label.from_ms.max(from_ms) < label.to_ms.min(to_ms)
                && label.after < scan.as_of
        };
        let roll_ups = self.usable_roll_ups(scan, &is_wanted);
        let lacks_roll_up = |label: &FactLabel| {
            let mut at_ms = label.from_ms.max(from_ms);
            for file in overlapping(&roll_ups, label) {
                if file.label.from_ms <= at_ms && file.label.through >= label.highest {
                    at_ms = at_ms.max(file.label.to_ms);
                }
            }
            at_ms < label.to_ms.min(to_ms)
        };
        let segments: Vec<_> =
            self.segments.iter().filter(|file| is_wanted(&file.label) && lacks_roll_up(&file.label)).collect();
        if segments.iter().fold(0, |rows, file| file.label.rows.saturating_add(rows)) > rows_max {
            return Err(FactError::TooManyRows { limit: rows_max });
        }

        let (mut period, mut times) = (0, 0..0);
        let mut period_of = |time_ms: i64, index: u64, replacing: &[&FactFile]| {
            if index > scan.as_of || !(from_ms..to_ms).contains(&time_ms) {
                return None;
            }
            let roll_up = replacing.get(replacing.partition_point(|file| file.label.to_ms <= time_ms));
            if roll_up.is_some_and(|file| file.label.from_ms <= time_ms && index <= file.label.through) {
                return None;
            }
            if !times.contains(&time_ms) {
                period = scan.edges.partition_point(|edge| *edge <= time_ms).clamp(1, scan.edges.len() - 1) - 1;
                times = scan.edges[period]..scan.edges[period + 1];
            }
            Some(period)
        };

        let mut source = 0;
        let mut files: Vec<(&FactFile, &[&FactFile])> = roll_ups.iter().map(|file| (*file, &[][..])).collect();
        for layer in [IMPORTED, LOGGED] {
            let of_layer = segments.iter().filter(|file| file.label.layer == layer);
            files.extend(of_layer.map(|file| (file.as_ref(), overlapping(&roll_ups, &file.label))));
            for (file, replacing) in files.drain(..) {
                source += 1;
                let flow = file.read(columns, sieve, &mut |batch| {
                    batch.source = source;
                    batch.assign_periods(|time_ms, index| period_of(time_ms, index, replacing));
                    if batch.rows.is_empty() { ControlFlow::Continue(()) } else { visit(ScannedRows::Filed(batch)) }
                })?;
                if flow.is_break() {
                    return Ok(());
                }
            }

            for rows in self.recent.iter().take_while(|rows| rows.first().is_some_and(|row| row.index <= scan.as_of)) {
                source += 1;
                let rows = rows.iter().filter(|row| row.kind.series() == scan.series && layer_of(row) == layer);
                let rows: Vec<_> =
                    rows.filter_map(|row| Some((period_of(row.time_ms, row.index, &roll_ups)?, row))).collect();
                if !rows.is_empty() && visit(ScannedRows::Recent(source, &rows)).is_break() {
                    return Ok(());
                }
            }
        }
        Ok(())
    }

    /// Returns the coarsest roll-ups whose sums each lie in one period. They are sorted, and do not overlap.
    fn usable_roll_ups(&self, scan: &FactScan<'_>, is_wanted: &dyn Fn(&FactLabel) -> bool) -> Vec<&FactFile> {
        let mut chosen = BTreeMap::<i64, &FactFile>::new();
        for file in self.roll_ups.values().rev() {
            let label = &file.label;
            let Some((span, detail)) = LAYERS[label.layer].1 else { continue };
            if detail != scan.detail || !is_wanted(label) || label.highest > scan.as_of {
                continue;
            }
            let later_edges = &scan.edges[scan.edges.partition_point(|edge| *edge <= label.from_ms)..];
            let mut inner_edges = later_edges.iter().take_while(|edge| **edge < label.to_ms);
            let is_free = chosen.range(..label.to_ms).next_back().is_none_or(|(_, it)| it.label.to_ms <= label.from_ms);
            if is_free && inner_edges.all(|edge| span == RollUpSpan::DayByQuarter && edge % QUARTER_MS == 0) {
                chosen.insert(label.from_ms, file);
            }
        }
        chosen.into_values().collect()
    }
}

fn overlapping<'a>(roll_ups: &'a [&'a FactFile], label: &FactLabel) -> &'a [&'a FactFile] {
    let later = &roll_ups[roll_ups.partition_point(|file| file.label.to_ms <= label.from_ms)..];
    &later[..later.partition_point(|file| file.label.from_ms < label.to_ms)]
}
