//! Consecutive rows of one file, column by column. A [`FactRow`] is built only for a reader who asks for it.

use std::ops::ControlFlow;

use bytes::Bytes;
use parquet::{
    column::reader::{ColumnReader, ColumnReaderImpl},
    data_type::Int64Type,
    errors::Result,
    file::{
        reader::{FileReader, SerializedFileReader},
        statistics::Statistics,
    },
};

use crate::{
    columns::{AGENT, COLUMNS, FactColumns, FactDecoder, FactEncoder, INDEX, REGION, TIME, malformed},
    grid::{KEY_PAIRS_MAX, PairGrid},
    row::{FactRow, FactSieve},
};

/// Number of rows that are decoded at a time.
const BATCH_ROWS: usize = 2_048;

/// A row that a scan has selected.
#[derive(Clone, Copy)]
pub struct BatchRow {
    /// Position in the columns.
    pub at: usize,
    pub period: usize,
}

#[derive(Clone, Copy)]
pub enum BatchColumn<'a> {
    Constant(i64),
    Varying(&'a [i64]),
}

impl BatchColumn<'_> {
    pub fn cell(self, at: usize) -> i64 {
        match self {
            Self::Constant(cell) => cell,
            Self::Varying(cells) => cells[at],
        }
    }

    /// Returns whether all cells of the batch are 0, as the shipping fees of goods are.
    pub fn is_zero(self) -> bool {
        match self {
            Self::Constant(cell) => cell == 0,
            Self::Varying(cells) => cells.chunks(64).all(|some| some.iter().fold(0, |bits, cell| bits | cell) == 0),
        }
    }
}

pub struct FactBatch {
    /// Counts the files of a scan. Each has its own numbers for texts and lists.
    pub(crate) source: usize,
    pub(crate) rows: Vec<BatchRow>,
    /// The values of constant columns, and zero for those that are not read.
    cells: [i64; COLUMNS],
    /// The positions and cells of the other columns.
    varying: Vec<(usize, Vec<i64>)>,
    decoder: FactDecoder,
}

impl FactBatch {
    fn new(decoder: FactDecoder) -> Self {
        Self { source: 0, rows: Vec::new(), cells: [0; COLUMNS], varying: Vec::new(), decoder }
    }

    /// Converts rows that are in no file yet. Each comes with its period.
    pub(crate) fn of_rows(rows: &[(usize, &FactRow)], columns: FactColumns, source: usize) -> Self {
        let mut encoder = FactEncoder::default();
        let cells: Vec<_> = rows.iter().map(|(_, row)| encoder.cells(row)).collect();
        let read = (0..COLUMNS).filter(|column| columns.has(*column));
        Self {
            source,
            rows: rows.iter().enumerate().map(|(at, &(period, _))| BatchRow { at, period }).collect(),
            varying: read.map(|column| (column, cells.iter().map(|row| row[column]).collect())).collect(),
            ..Self::new(encoder.into_decoder())
        }
    }

    pub(crate) fn column(&self, column: usize) -> BatchColumn<'_> {
        let varying = self.varying.iter().find(|(own, _)| *own == column);
        varying.map_or(BatchColumn::Constant(self.cells[column]), |(_, cells)| BatchColumn::Varying(cells))
    }

    pub(crate) fn row(&mut self, at: usize) -> &FactRow {
        for (column, cells) in &self.varying {
            self.cells[*column] = cells[at];
        }
        self.decoder.fill(&self.cells)
    }

    /// Keeps the rows for whose time and log index there is a period.
    pub(crate) fn assign_periods(&mut self, mut period_of: impl FnMut(i64, u64) -> Option<usize>) {
        let mut rows = std::mem::take(&mut self.rows);
        let times = self.column(TIME);
        let indexes = self.column(INDEX);
        if let (BatchColumn::Constant(time_ms), BatchColumn::Constant(index)) = (times, indexes) {
            let Some(period) = period_of(time_ms, index.cast_unsigned()) else { return };
            for row in &mut rows {
                row.period = period;
            }
        } else {
            rows.retain_mut(|row| {
                let period = period_of(times.cell(row.at), indexes.cell(row.at).cast_unsigned());
                row.period = period.unwrap_or_default();
                period.is_some()
            });
        }
        self.rows = rows;
    }

    fn sift(&mut self, sieve: FactSieve<'_>, tested: &mut PairGrid<Option<bool>>) {
        let mut rows = std::mem::take(&mut self.rows);
        let regions = self.column(REGION);
        let agents = self.column(AGENT);
        rows.retain(|row| {
            let region = regions.cell(row.at);
            let agent = agents.cell(row.at);
            *tested.value(agent as u32, region as u32).get_or_insert_with(|| self.decoder.passes(sieve, region, agent))
        });
        self.rows = rows;
    }
}

/// A column that has several values.
struct VaryingColumn {
    /// Position among the varying columns of the batch.
    at: usize,
    reader: ColumnReaderImpl<Int64Type>,
    /// The first row that `reader` has not passed.
    next: usize,
}

impl VaryingColumn {
    fn read_batch(&mut self, first: usize, count: usize, batch: &mut FactBatch) -> Result<()> {
        let cells = &mut batch.varying[self.at].1;
        self.next += self.reader.skip_records(first - self.next)?;
        cells.clear();
        self.reader.read_records(count, None, None, cells)?;
        self.next += cells.len();
        if self.next == first + count { Ok(()) } else { Err(malformed("a column is too short")) }
    }
}

/// Visits the rows of a file that pass the sieve. Its checksum must have been verified: `parquet`
/// can panic on other bytes.
pub fn read_batches(
    bytes: Bytes,
    columns: FactColumns,
    sieve: Option<FactSieve<'_>>,
    visit: &mut dyn FnMut(&mut FactBatch) -> ControlFlow<()>,
) -> Result<ControlFlow<()>> {
    let file = SerializedFileReader::new(bytes)?;
    if file.num_row_groups() == 0 {
        return Ok(ControlFlow::Continue(()));
    }
    let words = file.metadata().file_metadata().key_value_metadata().and_then(|all| all.first()?.value.as_deref());
    let (texts, lists) = serde_json::from_str(words.unwrap_or_default()).map_err(malformed)?;
    let mut batch = FactBatch::new(FactDecoder::new(texts, lists));

    let group = file.get_row_group(0)?;
    let mut sifted = Vec::new();
    let mut others = Vec::new();
    for (at, column) in (0..COLUMNS).zip(group.metadata().columns()).filter(|(at, _)| columns.has(*at)) {
        // Many columns have one value in all rows.
        if let Some(Statistics::Int64(range)) = column.statistics()
            && let Some(value) = range.min_opt().filter(|min| Some(*min) == range.max_opt())
        {
            batch.cells[at] = *value;
        } else if let ColumnReader::Int64ColumnReader(reader) = group.get_column_reader(at)? {
            let readers = if sieve.is_some() && matches!(at, REGION | AGENT) { &mut sifted } else { &mut others };
            readers.push(VaryingColumn { at: batch.varying.len(), reader, next: 0 });
            batch.varying.push((at, Vec::with_capacity(BATCH_ROWS)));
        }
    }

    let rows = usize::try_from(group.metadata().num_rows())?;
    let mut tested = PairGrid::new(None, KEY_PAIRS_MAX);
    for first in (0..rows).step_by(BATCH_ROWS) {
        let count = BATCH_ROWS.min(rows - first);
        batch.rows.clear();
        batch.rows.extend((0..count).map(|at| BatchRow { at, period: 0 }));
        if let Some(sieve) = sieve {
            sifted.iter_mut().try_for_each(|column| column.read_batch(first, count, &mut batch))?;
            batch.sift(sieve, &mut tested);
        }
        if batch.rows.is_empty() {
            continue;
        }

        others.iter_mut().try_for_each(|column| column.read_batch(first, count, &mut batch))?;
        if visit(&mut batch).is_break() {
            return Ok(ControlFlow::Break(()));
        }
    }
    Ok(ControlFlow::Continue(()))
}
