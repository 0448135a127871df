//! Sums the rows that have the same period and the same classes.

use super::{
    DigestSet, FactClassifier, digest_set, group_digest,
    sorter::{FactSorter, SortedRow},
};
use crate::{
    batch::{BatchColumn, FactBatch},
    columns::{COLUMNS, SUMS},
    grid::{KEY_PAIRS_MAX, PairNumbering},
    row::FactSums,
};

/// Number of cells above which they are due. They take up to about 70 MB.
const CELLS_MAX: usize = 450_000;
/// Maximum number of places in the arrays that find the cells, of 4 bytes each.
const ARRAY_CELLS_MAX: usize = if cfg!(test) { 300 } else { 4_000_000 };

pub struct FactCell {
    pub period: usize,
    /// The number of the class. `None` for rows that are in no kept group.
    pub goods: Option<u32>,
    pub keys: u32,
    pub sums: FactSums,
}

/// One field of the sums of all cells. Zeros at the end may be missing.
#[derive(Default)]
struct SumColumn {
    /// Adding mostly waits for memory, so these have half the size of a sum.
    recent: Vec<i32>,
    /// The amounts that have not fitted into `recent`.
    carried: Vec<i64>,
}

impl SumColumn {
    /// Each target is a position in `values`, and one of `count` cells.
    fn add(&mut self, values: BatchColumn<'_>, targets: &[(usize, usize)], count: usize) {
        self.recent.resize(count, 0);
        let recent = self.recent.as_mut_slice();
        for &(at, cell) in targets {
            let sum = values.cell(at).saturating_add(recent[cell].into());
            recent[cell] = i32::try_from(sum).unwrap_or_else(|_| {
                self.carried.resize(count, 0);
                self.carried[cell] = self.carried[cell].saturating_add(sum);
                0
            });
        }
    }

    fn sum(&self, cell: usize) -> i64 {
        let recent = self.recent.get(cell).copied().unwrap_or_default();
        let carried = self.carried.get(cell).copied().unwrap_or_default();
        carried.saturating_add(recent.into())
    }
}

pub struct FactMerger {
    sorter: FactSorter,
    kept: Option<DigestSet>,
    /// Numbers the pairs of a period and a class of keys.
    lines: PairNumbering,
    /// Positions in `sums`, by line and by the class of goods plus 1, or 0 for rows without a kept group.
    cells: PairNumbering,
    /// One column for each field of [`FactSums`].
    sums: [SumColumn; COLUMNS - SUMS],
    /// The period of the first row of the last batch.
    period: Option<usize>,
}

impl FactMerger {
    /// Both lists have digests of groups. A row is left out if all of its groups are `excluded`. If none
    /// of them is `kept`, it is merged with such rows of other goods.
    pub fn new(excluded: Option<&[u64]>, kept: Option<&[u64]>) -> Self {
        Self {
            sorter: FactSorter::new(excluded),
            kept: kept.map(digest_set),
            lines: PairNumbering::new(KEY_PAIRS_MAX),
            cells: PairNumbering::new(ARRAY_CELLS_MAX),
            sums: Default::default(),
            period: None,
        }
    }

    /// Returns whether the cells must be taken before a batch: they are many, or their period has passed.
    pub fn is_due(&self, next: &FactBatch) -> bool {
        self.cells.count() > CELLS_MAX || next.rows.first().is_some_and(|row| Some(row.period) != self.period)
    }

    /// All batches must be of one scan.
    pub fn add(&mut self, batch: &mut FactBatch, classify: FactClassifier<'_>) {
        self.period = batch.rows.first().map(|row| row.period).or(self.period);
        let cell_of = |row: &SortedRow<'_>| {
            let mut digests = row.keys.shares.iter().map(|share| group_digest(row.goods.share, *share));
            let is_kept = self.kept.as_ref().is_none_or(|kept| digests.any(|digest| kept.contains(&digest)));
            let goods = if is_kept { row.goods.number + 1 } else { 0 };
            let line = self.lines.number(row.period, row.keys.number);
            (row.at as usize, self.cells.number(line, goods) as usize)
        };
        let targets: Vec<_> = self.sorter.sort(batch, classify).iter().map(cell_of).collect();

        for (column, sums) in (SUMS..).zip(&mut self.sums) {
            let values = batch.column(column);
            if !values.is_zero() {
                sums.add(values, &targets, self.cells.count());
            }
        }
    }

    /// Returns the class of keys of each cell.
    pub fn keys(&self) -> impl Iterator<Item = u32> {
        self.cells.pairs().iter().map(|(line, _)| self.lines.pairs()[*line as usize].1)
    }

    /// Removes all cells. Later rows can make the same ones again.
    pub fn take(&mut self) -> impl Iterator<Item = FactCell> {
        let columns = std::mem::take(&mut self.sums);
        let lines = self.lines.take();
        self.cells.take().into_iter().enumerate().map(move |(at, (line, goods))| {
            let (period, keys) = lines[line as usize];
            let mut sums = FactSums::default();
            for (sum, column) in sums.fields_mut().into_iter().zip(&columns) {
                *sum = column.sum(at);
            }
            FactCell { period: period as usize, goods: goods.checked_sub(1), keys, sums }
        })
    }
}
