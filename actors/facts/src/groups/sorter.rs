//! Finds the classes of both sides for each row of a batch.

use super::{
    DigestSet, FactClass, FactClassifier, FactSide, digest_set,
    goods::{GoodsClass, KnownGoods},
    group_digest,
};
use crate::{
    batch::{BatchColumn, FactBatch},
    columns::{CURRENCY, SKU},
    grid::{KEY_PAIRS_MAX, PairNumbering},
};

pub struct SortedRow<'a> {
    /// Position in the columns.
    pub at: u32,
    pub period: u32,
    pub goods: &'a GoodsClass,
    pub keys: &'a FactClass,
}

#[derive(Default)]
pub struct FactSorter {
    /// A row is rejected if all of its groups have one of these digests.
    excluded: Option<DigestSet>,
    goods: KnownGoods,
    /// The file whose keys are numbered. Its rows limit their number.
    source: usize,
    /// Each numbers the result of the one before it together with one more column. The last gives
    /// positions in `keys`.
    stages: Vec<PairNumbering>,
    keys: Vec<Option<FactClass>>,
}

impl FactSorter {
    pub fn new(excluded: Option<&[u64]>) -> Self {
        Self { excluded: excluded.map(digest_set), ..Self::default() }
    }

    /// Returns the accepted rows. All batches must be of one scan.
    pub fn sort(&mut self, batch: &mut FactBatch, classify: FactClassifier<'_>) -> Vec<SortedRow<'_>> {
        if self.source != batch.source {
            self.source = batch.source;
            self.stages.clear();
            self.keys.clear();
            self.goods.sort_if_due();
        }
        let keys = self.classify_keys(batch, classify);
        let goods = self.goods.classify(batch, classify);

        let mut rows = Vec::with_capacity(batch.rows.len());
        for (row, (&goods, &keys)) in batch.rows.iter().zip(goods.iter().zip(&keys)) {
            let goods = &self.goods.classes[goods];
            if let Some(keys) = self.keys[keys as usize].as_ref().filter(|_| goods.is_accepted) {
                rows.push(SortedRow { at: row.at as u32, period: row.period as u32, goods, keys });
            }
        }

        if let Some(excluded) = &self.excluded {
            rows.retain(|row| {
                let is_excluded = |share: &u64| excluded.contains(&group_digest(row.goods.exclusion_share, *share));
                !row.keys.exclusion_shares.iter().all(is_excluded)
            });
        }
        rows
    }

    /// Returns a position in `keys` for each row.
    fn classify_keys(&mut self, batch: &mut FactBatch, classify: FactClassifier<'_>) -> Vec<u32> {
        let mut numbers = vec![0; batch.rows.len()];
        self.stages.resize_with(SKU - CURRENCY, || PairNumbering::new(KEY_PAIRS_MAX));
        for (column, stage) in (CURRENCY..SKU).zip(&mut self.stages) {
            let BatchColumn::Varying(cells) = batch.column(column) else { continue };
            for (number, row) in numbers.iter_mut().zip(&batch.rows) {
                *number = stage.number(*number, cells[row.at] as u32);
            }
        }

        for (row, &number) in numbers.iter().enumerate() {
            if number as usize == self.keys.len() {
                self.keys.push(classify(FactSide::Keys, batch.row(batch.rows[row].at)));
            }
        }
        numbers
    }
}
