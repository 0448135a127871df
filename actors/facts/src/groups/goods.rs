//! The classes of the goods that a scan has met.
//!
//! They do not fit into the processor's fast caches, so a hash table would take most of a scan's time. But
//! roll-ups are sorted by SKU: in a sorted list, the goods of a row are mostly just behind those of the last one.

use std::{array, hint::select_unpredictable};

use super::{FactClass, FactClassifier, FactSide};
use crate::{
    batch::FactBatch,
    columns::{IS_SHIPPING, SKU, id_bits},
    grid::NumberMap,
};

/// Number of SKUs above which their classes are forgotten. They take about 50 MB.
const GOODS_MAX: usize = if cfg!(test) { 200 } else { 450_000 };
/// Maximum number of known SKUs that are passed for each row. Beyond it, a binary search is faster.
const STEPS_PER_ROW_MAX: usize = 16;
/// Number of parts of a batch that are walked in turn. Each step of one walk must wait for the one before it.
const WALKS: usize = 4;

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
        let sorted = &self.skus[..self.sorted];
        let mut positions = walk_to(&skus, sorted).unwrap_or_else(|| search_for(&skus, sorted));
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
}

/// Guesses the positions of SKUs by passing the known ones. Returns `None` unless they ascend and are close together.
fn walk_to(skus: &[u128], sorted: &[u128]) -> Option<Vec<usize>> {
    let last = skus.len().checked_sub(1).filter(|_| skus.is_sorted())?;
    let edges: [_; WALKS + 1] = array::from_fn(|walk| {
        let row = last * walk / WALKS;
        (row, sorted.partition_point(|known| *known < skus[row]))
    });
    let steps = edges.map(|(row, at)| row + at).windows(2).map(|ends| ends[1] - ends[0]).max()?;
    if steps * WALKS > STEPS_PER_ROW_MAX * skus.len() {
        return None;
    }

    let mut positions = vec![0; skus.len()];
    let [mut walks @ .., _] = edges;
    for _ in 0..=steps {
        for (row, at) in &mut walks {
            if *at < sorted.len() && *row < skus.len() {
                // A branch on the comparison could not be predicted.
                let is_passed = sorted[*at] < skus[*row];
                positions[*row] = *at;
                *at += usize::from(is_passed);
                *row += usize::from(!is_passed);
            }
        }
    }
    Some(positions)
}

/// Guesses the positions of SKUs by binary searches. These advance together, so their waits for memory overlap.
fn search_for(skus: &[u128], sorted: &[u128]) -> Vec<usize> {
    let mut positions = vec![0; skus.len()];
    let mut width = sorted.len();
    while width > 1 {
        let half = width / 2;
        for (at, sku) in positions.iter_mut().zip(skus) {
            let middle = *at + half;
            *at = select_unpredictable(sorted[middle] <= *sku, middle, *at);
        }
        width -= half;
    }
    positions
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A wrong guess only costs time, so no test of sums would notice it.
    #[test]
    fn the_positions_of_known_skus_are_guessed() {
        let sorted: Vec<u128> = (0..1_000).collect();
        let positions: Vec<usize> = (0..500).map(|row| row * row / 250).collect();
        let skus: Vec<_> = positions.iter().map(|at| sorted[*at]).collect();
        assert_eq!(search_for(&skus, &sorted), positions);
        assert_eq!(search_for(&[999, 0, 7], &sorted), [999, 0, 7]);

        // A walk can stop in a row of the next one.
        let walked = walk_to(&skus, &sorted).unwrap();
        assert!(walked.iter().zip(&positions).filter(|(guess, at)| guess != at).count() < WALKS);
        for unsuitable in [&[][..], &[2, 1], &[0, 999]] {
            assert_eq!(walk_to(unsuitable, &sorted), None);
        }
    }
}
