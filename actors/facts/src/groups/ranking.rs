//! Sums one figure for each of millions of groups, to find the first ones. Groups are known by their digests.

use std::{
    collections::{BTreeMap, BinaryHeap},
    hash::Hash,
    hint::select_unpredictable,
};

use agora_domain::money::Currency;

use super::{FactClassifier, FactSide, group_digest, sorter::FactSorter};
use crate::{
    batch::FactBatch,
    columns::{COLUMNS, FactColumns, SUMS},
    grid::{NumberMap, PairGrid},
    row::FactSums,
};

/// Maximum number of sums in all arrays, of 8 bytes each. Further groups are in a slower hash table.
const ARRAY_SUMS_MAX: usize = if cfg!(test) { 300 } else { 4_000_000 };
/// The sum of a group without rows.
const ABSENT: i64 = i64::MIN;

/// Numbers keys from 0.
struct NumberedKeys<K> {
    numbers: NumberMap<K, u32>,
    all: Vec<K>,
}

impl<K: Copy + Eq + Hash> NumberedKeys<K> {
    fn new() -> Self {
        Self { numbers: NumberMap::default(), all: Vec::new() }
    }

    fn number(&mut self, key: K) -> u32 {
        *self.numbers.entry(key).or_insert_with(|| {
            self.all.push(key);
            self.all.len() as u32 - 1
        })
    }
}

pub struct FactRanking {
    sorter: FactSorter,
    /// The columns that the figure adds up, each with its factor.
    terms: Vec<(usize, i64)>,
    /// The shares of keys, which are the lines of `sums`.
    lines: NumberedKeys<(Currency, u64)>,
    /// The shares of goods, which are the positions in a line.
    positions: NumberedKeys<u64>,
    sums: PairGrid<i64>,
    groups: usize,
}

impl FactRanking {
    /// `figure` may only add and subtract fields. A row is left out if the digests of all its groups are `excluded`.
    pub fn new(excluded: Option<&[u64]>, figure: &dyn Fn(&FactSums) -> i64) -> Self {
        let term = |column: usize| {
            let mut unit = FactSums::default();
            *unit.fields_mut()[column - SUMS] = 1;
            (column, figure(&unit))
        };
        Self {
            sorter: FactSorter::new(excluded),
            terms: (SUMS..COLUMNS).map(term).filter(|(_, factor)| *factor != 0).collect(),
            lines: NumberedKeys::new(),
            positions: NumberedKeys::new(),
            sums: PairGrid::new(ABSENT, ARRAY_SUMS_MAX),
            groups: 0,
        }
    }

    /// Returns the columns of the figure.
    pub fn columns(&self) -> FactColumns {
        FactColumns::matching(|column| self.terms.iter().any(|term| term.0 == column))
    }

    /// Returns the number of groups, or of the classes of one side if these are more. The reader must limit it.
    pub fn groups(&self) -> usize {
        self.groups.max(self.lines.all.len()).max(self.positions.all.len())
    }

    /// All batches must be of one scan. Rows without a currency are left out.
    pub fn add(&mut self, batch: &mut FactBatch, classify: FactClassifier<'_>) {
        let rows = self.sorter.sort(batch, &mut |side, row| {
            // Shares are translated here once, so that no row needs a hash table.
            let mut class = classify(side, row)?;
            for share in &mut class.shares {
                *share = u64::from(match side {
                    FactSide::Keys => self.lines.number((row.order_keys.currency?, *share)),
                    FactSide::Goods => self.positions.number(*share),
                });
            }
            Some(class)
        });

        let mut values = vec![0_i64; rows.len()];
        for &(column, factor) in &self.terms {
            let cells = batch.column(column);
            if cells.is_zero() {
                continue;
            }
            for (value, row) in values.iter_mut().zip(&rows) {
                *value = value.saturating_add(cells.cell(row.at as usize).saturating_mul(factor));
            }
        }

        let mut places = Vec::with_capacity(rows.len());
        for (row, value) in rows.iter().zip(values) {
            for &line in &row.keys.shares {
                places.push((line as u32, row.goods.share as u32, value));
            }
        }

        self.sums.prefetch(places.iter().map(|&(line, at, _)| (line, at)));
        for (line, at, value) in places {
            let sum = self.sums.value(line, at);
            let is_new = *sum == ABSENT;
            *sum = value.saturating_add(select_unpredictable(is_new, 0, *sum)).max(ABSENT + 1);
            self.groups += usize::from(is_new);
        }
    }

    /// Returns the digests of the `limit` groups with the lowest sums in each currency, each with the share of its goods.
    pub fn lowest(&self, limit: usize) -> BTreeMap<(Currency, u64), u64> {
        let mut of_currencies = BTreeMap::<Currency, BinaryHeap<_>>::new();
        for (line, at, sum) in self.sums.entries() {
            let (currency, share) = self.lines.all[line as usize];
            let goods_share = self.positions.all[at as usize];
            let digest = group_digest(goods_share, share);
            // Equal sums have the same order on all nodes and in all releases.
            let group = (sum, digest.rotate_left(32), (currency, digest), goods_share);
            let lowest = of_currencies.entry(currency).or_default();
            if lowest.len() < limit {
                lowest.push(group);
            } else if let Some(mut last) = lowest.peek_mut().filter(|last| group < **last) {
                *last = group;
            }
        }
        of_currencies.into_values().flatten().map(|(.., group, goods_share)| (group, goods_share)).collect()
    }
}
