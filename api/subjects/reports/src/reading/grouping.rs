//! Sums and ranks groups of sales with [`agora_facts::groups`]. Filters and dimensions are evaluated once for
//! each SKU and each combination of other keys, not for each row.

use std::{
    collections::{BTreeMap, BTreeSet},
    ops::ControlFlow,
    rc::Rc,
};

use agora_api_base::response::problem::ApiResult;
use agora_domain::Currency;
use agora_facts::{
    FactBatch, FactColumns, FactDetail, FactRow, FactScan, FactSeries, FactSieve, FactSums,
    groups::{ChosenGoods, FactClass, FactClassifier, FactMerger, FactRanking, FactSide},
};
use agora_views::id_hash::IdMap;

use super::{FactReading, GroupKey, ReportDimension, RowFilter, fact_problem, too_many_groups};
use crate::range::bounds;

/// Maximum number of groups that are ranked by one figure. Together they take up to about 140 MB.
const RANKED_MAX: usize = 3_500_000;
/// Number of classes above which they are forgotten. Each takes about 150 bytes.
const CLASSES_MAX: usize = 450_000;

/// The groups that have sums of their own, by currency and [`GroupKey::digest_of`]. The others are the rest.
/// Each has its [`GroupKey::goods_share`].
pub type KeptGroups = BTreeMap<(Currency, u64), u64>;

/// The sum of some rows that are in the same groups.
pub struct MergedSales<'a> {
    pub period: usize,
    pub currency: Option<Currency>,
    /// Can be empty if none of them is kept.
    pub groups: &'a [[GroupKey; 2]],
    pub sums: FactSums,
    /// A lower bound of the number of groups times periods, so that a reader can give up early.
    pub cells_min: usize,
}

/// The keys that one side gives to the groups of its rows. Those of the other side are missing.
#[derive(PartialEq, Eq, Hash)]
struct SideGroups {
    side: FactSide,
    currency: Option<Currency>,
    groups: Vec<[GroupKey; 2]>,
}

#[derive(Default)]
struct NumberedClasses {
    numbers: IdMap<Rc<SideGroups>, u32>,
    goods: Vec<Rc<SideGroups>>,
    keys: Vec<Rc<SideGroups>>,
}

impl NumberedClasses {
    fn number(&mut self, class: SideGroups) -> u32 {
        *self.numbers.entry(Rc::new(class)).or_insert_with_key(|class| {
            let of_side = if class.side == FactSide::Goods { &mut self.goods } else { &mut self.keys };
            of_side.push(Rc::clone(class));
            of_side.len() as u32 - 1
        })
    }

    /// Removes the cells of a merger and visits them.
    fn flush(
        &self,
        merger: &mut FactMerger,
        keeps_all: bool,
        visit: &mut dyn FnMut(&MergedSales<'_>) -> ApiResult<()>,
    ) -> ApiResult<()> {
        let is_one_group = |keys: &u32| self.keys[*keys as usize].groups.len() == 1;
        let cells_min = if keeps_all { merger.keys().filter(is_one_group).count() } else { 0 };

        let mut groups = Vec::new();
        merger.take().try_for_each(|cell| {
            let keys = &self.keys[cell.keys as usize];
            groups.clear();
            if let Some(goods) = cell.goods {
                let of_goods = &self.goods[goods as usize].groups[0];
                groups.extend(keys.groups.iter().map(|of_keys| joined(of_goods, of_keys)));
            }
            visit(&MergedSales {
                period: cell.period,
                currency: keys.currency,
                groups: &groups,
                sums: cell.sums,
                cells_min,
            })
        })
    }
}

/// The sales that a filter accepts, in up to two dimensions. It cannot split bundles for a selection from stock.
pub struct SalesGrouping<'a, 'r> {
    pub reading: &'a FactReading,
    pub filter: &'a mut RowFilter<'r>,
    pub dimensions: &'a [ReportDimension],
}

impl SalesGrouping<'_, '_> {
    /// Visits sums that together contain each row once. The same groups and period can come several times.
    pub fn merge(
        mut self,
        edges: &[i64],
        kept: Option<&KeptGroups>,
        visit: &mut dyn FnMut(&MergedSales<'_>) -> ApiResult<()>,
    ) -> ApiResult<()> {
        let chosen = kept.map_or(Ok(None), |kept| self.chosen_goods(edges, kept))?;
        let filtered = self.filtered().filter(|it| it.side() == FactSide::Keys);
        let filtered = filtered.fold(FactColumns::SUMS, |columns, dimension| columns | dimension.columns());

        let kept: Option<Vec<u64>> = kept.map(|kept| kept.keys().map(|(_, digest)| *digest).collect());
        let mut merger = FactMerger::new(self.excluded(), kept.as_deref());
        let mut classes = NumberedClasses::default();
        self.scan(edges, FactColumns::SUMS, &mut |this, batch| {
            if let Some((period, others)) = chosen.as_ref().and_then(|chosen| chosen.take_others(batch, filtered))
                && this.filter.accepts_side(FactSide::Keys, &others)?
            {
                let currency = others.order_keys.currency;
                visit(&MergedSales { period, currency, groups: &[], sums: others.sums, cells_min: 0 })?;
            }

            let is_full = classes.numbers.len() > CLASSES_MAX;
            if is_full || merger.is_due(batch) {
                classes.flush(&mut merger, kept.is_none(), visit)?;
            }
            if is_full {
                merger = FactMerger::new(this.excluded(), kept.as_deref());
                classes = NumberedClasses::default();
            }
            this.classifying(&mut |class| classes.number(class), &mut |classify| merger.add(batch, classify))
        })?;
        classes.flush(&mut merger, kept.is_none(), visit)
    }

    /// Finds the goods that are in a kept group or that the filter rejects, in the much smaller roll-ups by SKU.
    /// Returns `None` if that would not help.
    fn chosen_goods(&mut self, edges: &[i64], kept: &KeptGroups) -> ApiResult<Option<ChosenGoods>> {
        let has_both_sides = self.filter.detail_with(self.dimensions) == FactDetail::SkusAndKeys;
        let groups_goods = self.dimensions.iter().any(|it| it.side() == FactSide::Goods);
        if !has_both_sides || !groups_goods || self.excluded().is_some() {
            return Ok(None);
        }

        let reading = self.reading;
        let range: [i64; 2] = bounds(edges).into();
        let scan =
            FactScan { series: FactSeries::Sales, edges: &range, as_of: reading.as_of, detail: FactDetail::Skus };
        let shares: BTreeSet<u64> = kept.values().copied().collect();
        let mut chosen = ChosenGoods::default();
        scan_batches(reading, &scan, FactColumns::GOODS, None, &mut |batch| {
            self.classifying(&mut |_| 0, &mut |classify| {
                chosen.add(batch, &mut |side, row| {
                    let is_chosen = classify(side, row).is_none_or(|class| shares.contains(&class.shares[0]));
                    is_chosen.then(FactClass::default)
                });
            })
        })?;
        Ok(Some(chosen))
    }

    /// Returns the `limit` groups of each currency in which `figure` has the lowest sum.
    pub fn rank(mut self, range: [i64; 2], figure: &dyn Fn(&FactSums) -> i64, limit: usize) -> ApiResult<KeptGroups> {
        assert!(!self.filter.selection.is_from_stock, "only drills select from stock, and they do not rank");
        let mut ranking = FactRanking::new(self.excluded(), figure);
        self.scan(&range, ranking.columns(), &mut |this, batch| {
            this.classifying(&mut |_| 0, &mut |classify| ranking.add(batch, classify))?;
            if ranking.groups() > RANKED_MAX { Err(too_many_groups(RANKED_MAX)) } else { Ok(()) }
        })?;
        Ok(ranking.lowest(limit))
    }

    fn excluded(&self) -> Option<&[u64]> {
        self.filter.selection.rest.as_ref().map(|(_, listed)| listed.as_slice())
    }

    /// Returns the dimensions that the filter tests.
    fn filtered(&self) -> impl Iterator<Item = ReportDimension> {
        let selection = &self.filter.selection;
        selection.dimensions().chain(selection.without_mock.then_some(ReportDimension::Provider))
    }

    fn scan(
        &mut self,
        edges: &[i64],
        sums: FactColumns,
        visit: &mut dyn FnMut(&mut Self, &mut FactBatch) -> ApiResult<()>,
    ) -> ApiResult<()> {
        let reading = self.reading;
        let selection = self.filter.selection.clone();
        let sieve: FactSieve<'_> = &|region, agent| selection.admits(region, agent);
        let sieve = selection.dimensions().any(ReportDimension::is_sifted).then_some(sieve);

        let used = self.filtered().chain(self.dimensions.iter().copied());
        let columns = used.fold(sums, |columns, dimension| columns | dimension.columns());
        let detail = self.filter.detail_with(self.dimensions);
        let scan = FactScan { series: FactSeries::Sales, edges, as_of: reading.as_of, detail };

        scan_batches(reading, &scan, columns, sieve, &mut |batch| visit(self, batch))
    }

    /// Calls `add` with a classifier, and returns an error that this has met.
    fn classifying(
        &mut self,
        number: &mut dyn FnMut(SideGroups) -> u32,
        add: &mut dyn FnMut(FactClassifier<'_>),
    ) -> ApiResult<()> {
        let mut result = Ok(());
        add(&mut |side, row| {
            self.classify(side, row, number).unwrap_or_else(|problem| {
                result = Err(problem);
                None
            })
        });
        result
    }

    fn classify(
        &mut self,
        side: FactSide,
        row: &FactRow,
        number: &mut dyn FnMut(SideGroups) -> u32,
    ) -> ApiResult<Option<FactClass>> {
        if !self.filter.accepts_side(side, row)? {
            return Ok(None);
        }

        let RowFilter { places, selection, .. } = &mut *self.filter;
        let shares_of = |groups: &[[GroupKey; 2]]| groups.iter().map(|keys| GroupKey::share_of(side, keys)).collect();
        let exclusion_shares = match &selection.rest {
            Some((dimensions, _)) => shares_of(&places.side_groups(side, dimensions, row)?),
            None => Vec::new(),
        };
        let groups = places.side_groups(side, self.dimensions, row)?;
        let shares = shares_of(&groups);
        let currency = row.order_keys.currency.filter(|_| side == FactSide::Keys);
        Ok(Some(FactClass { number: number(SideGroups { side, currency, groups }), shares, exclusion_shares }))
    }
}

fn scan_batches(
    reading: &FactReading,
    scan: &FactScan<'_>,
    columns: FactColumns,
    sieve: Option<FactSieve<'_>>,
    visit: &mut dyn FnMut(&mut FactBatch) -> ApiResult<()>,
) -> ApiResult<()> {
    let mut result = Ok(());
    let scanned = reading.store.scan_batches(scan, columns, sieve, &mut |batch| {
        result = visit(batch);
        if result.is_ok() { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
    });
    scanned.map_err(fact_problem).and(result)
}

fn joined(of_goods: &[GroupKey; 2], of_keys: &[GroupKey; 2]) -> [GroupKey; 2] {
    [0, 1].map(|at| if of_goods[at] == GroupKey::Missing { of_keys[at].clone() } else { of_goods[at].clone() })
}
