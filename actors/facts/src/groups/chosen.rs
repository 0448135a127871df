//! Sets aside the rows of goods that are in no kept group. They are nearly all, and need no classes.

use super::{DIGEST_MIXER, FactClassifier, goods::KnownGoods};
use crate::{
    batch::{BatchColumn, FactBatch},
    columns::{CURRENCY, FactColumns, SKU, SUMS},
    row::FactRow,
};

/// Number of bits in the hash of a SKU.
const HASH_BITS: u32 = if cfg!(test) { 6 } else { 15 };

/// A set of goods. It also contains some that were not chosen, which only costs time.
pub struct ChosenGoods {
    /// By the hash of the SKU.
    marks: Vec<bool>,
    known: KnownGoods,
}

impl Default for ChosenGoods {
    fn default() -> Self {
        Self { marks: vec![false; 1 << HASH_BITS], known: KnownGoods::default() }
    }
}

impl ChosenGoods {
    /// Chooses the goods of a batch that have a class.
    pub fn add(&mut self, batch: &mut FactBatch, classify: FactClassifier<'_>) {
        self.known.sort_if_due();
        let positions = self.known.classify(batch, classify);

        let hash_of = sku_hashes(batch);
        for (row, position) in batch.rows.iter().zip(positions) {
            self.marks[hash_of(row.at)] |= self.known.classes[position].is_accepted;
        }
    }

    /// Removes the first row of other goods, and all such rows with its period, currency and `keys`.
    /// Returns that period, and the row with the sums of them all.
    pub fn take_others(&self, batch: &mut FactBatch, keys: FactColumns) -> Option<(usize, FactRow)> {
        let mut is_taken: Vec<_> = {
            let hash_of = sku_hashes(batch);
            batch.rows.iter().map(|row| !self.marks[hash_of(row.at)]).collect()
        };
        let first = batch.rows[is_taken.iter().position(|it| *it)?];
        for column in (CURRENCY..SKU).filter(|column| keys.has(*column)) {
            let BatchColumn::Varying(cells) = batch.column(column) else { continue };
            for (is_taken, row) in is_taken.iter_mut().zip(&batch.rows) {
                *is_taken &= cells[row.at] == cells[first.at];
            }
        }

        let mut taken = Vec::with_capacity(batch.rows.len());
        for (row, is_taken) in std::mem::take(&mut batch.rows).into_iter().zip(is_taken) {
            if is_taken && row.period == first.period {
                taken.push(row.at);
            } else {
                batch.rows.push(row);
            }
        }

        let mut others = batch.row(first.at).clone();
        for (column, sum) in (SUMS..).zip(others.sums.fields_mut()) {
            let exact: i128 = match batch.column(column) {
                BatchColumn::Constant(cell) => i128::from(cell) * taken.len() as i128,
                // It cannot wrap, and a check would slow the loop.
                BatchColumn::Varying(cells) => taken.iter().map(|at| cells[*at].into()).fold(0, i128::wrapping_add),
            };
            *sum = exact.clamp(i64::MIN.into(), i64::MAX.into()) as i64;
        }
        Some((first.period, others))
    }
}

/// Returns the hash for each position in the columns.
fn sku_hashes(batch: &FactBatch) -> impl Fn(usize) -> usize {
    let high = batch.column(SKU);
    let low = batch.column(SKU + 1);
    move |at| {
        let bits = (high.cell(at).rotate_left(32) ^ low.cell(at)).cast_unsigned();
        (bits.wrapping_mul(DIGEST_MIXER) >> (u64::BITS - HASH_BITS)) as usize
    }
}
