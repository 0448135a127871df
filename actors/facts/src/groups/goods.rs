//! The classes of the goods that a scan has met.
//!
//! They do not fit into the processor's fast caches, so a hash table would take most of a scan's time. But
//! roll-ups are sorted by SKU: in a sorted list, the goods of a row are mostly just behind those of the last one.

use super::{FactClass, FactClassifier, FactSide};
use crate::{
    batch::FactBatch,
    columns::{IS_SHIPPING, SKU, id_bits},
    grid::NumberMap,
};

/// Number of SKUs above which their classes are forgotten. They take about 50 MB.
const GOODS_MAX: usize = if cfg!(test) { 200 } else { 450_000 };
/// Maximum number of known SKUs that are passed for each row. Beyond it, the hash table is faster.
const STEPS_PER_ROW_MAX: usize = 16;

/// A [`FactClass`] without allocations, because there is one for each SKU.
pub struct GoodsClass {
    is_shipping: bool,
    pub is_accepted: bool,
    pub number: u32,
    pub share: u64,
    pub exclusion_share: u64,
}

impl GoodsClass {
    fn new(is_shipping: bool, class: Option<FactClass>) -> Self {
        let is_accepted = class.is_some();
        let FactClass { number, shares, exclusion_shares } = class.unwrap_or_default();
        let only = |shares: &[u64]| shares.first().copied().unwrap_or_default();
        Self { is_shipping, is_accepted, number, share: only(&shares), exclusion_share: only(&exclusion_shares) }
    }
}

#[derive(Default)]
pub struct KnownGoods {
    pub classes: Vec<GoodsClass>,
    /// One for each class.
    skus: Vec<u128>,
    /// Number of classes when they were last sorted.
    sorted: usize,
    /// Number of rows since then that had a later class.
    unsorted_rows: usize,
    positions: NumberMap<(u128, bool), usize>,
}

impl KnownGoods {
    /// Sorts the classes when looking up the unsorted ones has cost about as much.
    pub fn sort_if_due(&mut self) {
        if self.unsorted_rows <= self.classes.len() / 2 {
            return;
        }

        let mut all: Vec<_> = self.skus.drain(..).zip(self.classes.drain(..)).collect();
        all.sort_by_key(|(sku, _)| *sku);
        self.positions.clear();
        self.positions.extend(all.iter().map(|(sku, class)| (*sku, class.is_shipping)).zip(0..));
        self.sorted = all.len();
        self.unsorted_rows = 0;
        (self.skus, self.classes) = all.into_iter().unzip();
    }

    /// Returns a position in `classes` for each row.
    pub fn classify(&mut self, batch: &mut FactBatch, classify: FactClassifier<'_>) -> Vec<usize> {
        if self.classes.len() > GOODS_MAX {
            *self = Self::default();
        }

        let [high, low, shipping] = [SKU, SKU + 1, IS_SHIPPING].map(|column| batch.column(column));
        let skus: Vec<_> = batch.rows.iter().map(|row| id_bits(high.cell(row.at), low.cell(row.at))).collect();
        let mut positions = self.guess_positions(&skus);
        let mut new_goods = Vec::new();
        for ((position, sku), row) in positions.iter_mut().zip(skus).zip(&batch.rows) {
            let key = (sku, shipping.cell(row.at) != 0);
            let is_guessed = self.skus.get(*position) == Some(&sku) && self.classes[*position].is_shipping == key.1;
            if !is_guessed {
                let next = self.positions.len();
                *position = *self.positions.entry(key).or_insert(next);
                self.unsorted_rows += usize::from(*position >= self.sorted);
                new_goods.extend((*position == next).then_some((key, row.at)));
            }
        }

        for ((sku, is_shipping), at) in new_goods {
            self.skus.push(sku);
            self.classes.push(GoodsClass::new(is_shipping, classify(FactSide::Goods, batch.row(at))));
        }
        positions
    }

    /// Most guesses are right if the SKUs ascend and are close together.
    fn guess_positions(&self, skus: &[u128]) -> Vec<usize> {
        let mut positions = vec![0; skus.len()];
        let Some(first) = skus.first().filter(|_| skus.is_sorted()) else { return positions };

        let sorted = &self.skus[..self.sorted];
        let mut at = sorted.partition_point(|known| known < first);
        let is_sparse = sorted.get(at + STEPS_PER_ROW_MAX * skus.len()).is_some_and(|far| Some(far) < skus.last());
        if is_sparse {
            return positions;
        }

        let mut row = 0;
        // A branch on the comparison could not be predicted.
        while at < sorted.len() && row < skus.len() {
            let is_passed = sorted[at] < skus[row];
            positions[row] = at;
            at += usize::from(is_passed);
            row += usize::from(!is_passed);
        }
        positions
    }
}
