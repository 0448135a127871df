//! Sums sales by group and period, with the least detail that the groups need.

use std::collections::{BTreeMap, BTreeSet};

use agora_api_base::response::problem::ApiResult;
use agora_domain::{Currency, Uid};
use agora_facts::{FactDetail, FactError, FactKind, FactRow, FactSeries, FactSums};
use agora_views::id_hash::IdMap;

use crate::{
    range::bounds,
    reading::{
        FactReading, GroupKey, KeptGroups, MergedSales, ReportDimension, RowFilter, RowSelection, SalesGrouping,
        fact_problem, is_too_many_rows, too_many_groups,
    },
};

/// Maximum number of groups times periods in one scan. Each takes about 100 bytes.
pub const TALLIES_MAX: usize = 400_000;
/// Maximum number of order lines that are read one by one only to count distinct orders.
const COUNTED_LINES_MAX: u64 = 500_000;
/// Maximum number of groups in all [`OverlappingSales`] of one scan. Each takes up to about 200 bytes.
const OVERLAPS_MAX: usize = 100_000;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum GroupPart {
    Total,
    Keys([GroupKey; 2]),
    /// All groups beyond the limit.
    Rest,
}

pub type SalesGroup = (Currency, GroupPart);

/// The step of an order whose rows are being visited. Only its first row counts the order.
#[derive(Default)]
pub struct VisitedStep {
    key: Option<(u64, Option<Uid>, bool)>,
    /// From 1.
    serial: u64,
    first: FactSums,
}

impl VisitedStep {
    /// Must see every row, also those that a filter rejects.
    pub fn observe(&mut self, row: &FactRow) {
        let key = Some((row.index, row.order, row.kind == FactKind::Sale));
        // A corrected past order has its reversed rows and its new ones in one entry.
        if self.key != key || row.sums.count != 0 {
            *self = Self { key, serial: self.serial + 1, first: row.sums };
        }
    }

    /// Returns the sums of one of its rows, as if that counted the order.
    pub fn counted(&self, row: &FactRow) -> FactSums {
        FactSums { count: self.first.count, new_customers: self.first.new_customers, ..row.sums }
    }
}

#[derive(Clone, Copy, Default)]
pub struct SalesTally {
    pub sums: FactSums,
    last_step: u64,
}

impl SalesTally {
    /// With a step, counts its order once, whichever of its rows are added.
    pub fn add(&mut self, sums: &FactSums, step: Option<&VisitedStep>) {
        let Some(step) = step else { return self.sums.add(sums) };
        let first = if self.last_step == step.serial { FactSums::default() } else { step.first };
        self.sums.add(&FactSums { count: first.count, new_customers: first.new_customers, ..*sums });
        self.last_step = step.serial;
    }
}

/// The sum of some rows, which counts in each of their groups but only once in the rest.
struct OverlappingSales {
    currency: Currency,
    period: usize,
    groups: Vec<[GroupKey; 2]>,
    sums: FactSums,
}

/// The sums of one range.
pub struct SalesTallies {
    /// One tally for each period.
    pub groups: IdMap<SalesGroup, Vec<SalesTally>>,
    /// False if the periods were too many, so that each group has one tally for the whole range.
    pub has_periods: bool,
    /// All sales, if groups overlap and are few. The rest then needs no second scan.
    overlaps: Option<Vec<OverlappingSales>>,
    detail: FactDetail,
    counts_totals: bool,
    counts_groups: bool,
}

impl SalesTallies {
    /// Returns whether the numbers of orders and new customers of a group are known.
    pub fn counts(&self, part: &GroupPart) -> bool {
        if *part == GroupPart::Total { self.counts_totals } else { self.counts_groups }
    }

    pub fn counts_all(&self) -> bool {
        self.counts_groups
    }

    /// Returns the sums of a period, or of the whole range.
    pub fn sums(&self, group: &SalesGroup, period: Option<usize>) -> FactSums {
        let tallies = self.groups.get(group).map_or(&[][..], Vec::as_slice);
        if let Some(period) = period {
            return tallies.get(period).map(|tally| tally.sums).unwrap_or_default();
        }
        let mut sums = FactSums::default();
        for tally in tallies {
            sums.add(&tally.sums);
        }
        sums
    }
}

/// Sums the rows of one selection, in the caller's scope.
pub struct SalesCounter<'a> {
    reading: &'a FactReading,
    selection: &'a RowSelection,
    filter: RowFilter<'a>,
    dimensions: &'a [ReportDimension],
    wants_orders: bool,
}

impl<'a> SalesCounter<'a> {
    pub fn new(
        reading: &'a FactReading,
        selection: &'a RowSelection,
        dimensions: &'a [ReportDimension],
        wants_orders: bool,
    ) -> Self {
        Self { reading, selection, filter: reading.filter(selection), dimensions, wants_orders }
    }

    /// Sums every group, or those that are `kept` and the rest. Returns `None` if they are too many.
    pub fn sum(&mut self, edges: &[i64], kept: Option<&KeptGroups>) -> ApiResult<Option<SalesTallies>> {
        let (least, whole) = (self.filter.detail_with(self.dimensions), <[i64; 2]>::from(bounds(edges)));
        let mut tallies = self.scan(edges, least, kept)?;
        let has_periods = tallies.is_some();
        if !has_periods && edges.len() > 2 {
            tallies = self.scan(&whole, least, kept)?;
        }
        if self.wants_orders && tallies.as_ref().is_some_and(|it| !it.counts_groups) && self.has_few_lines(&whole)? {
            tallies = self.scan(if has_periods { edges } else { &whole }, FactDetail::Rows, kept)?;
        }
        Ok(tallies.map(|tallies| SalesTallies { has_periods, ..tallies }))
    }

    /// Returns whether a range has few enough lines, before any filter, to read them one by one.
    fn has_few_lines(&self, edges: &[i64]) -> ApiResult<bool> {
        let mut lines = 0u64;
        let scanned = self.reading.scan_all(FactSeries::Sales, edges, FactDetail::Totals, &mut |_, row| {
            lines = lines.saturating_add(row.sums.lines.unsigned_abs().max(1));
            if lines > COUNTED_LINES_MAX {
                return Err(fact_problem(FactError::TooManyRows { limit: COUNTED_LINES_MAX }));
            }
            Ok(())
        });
        match scanned {
            Err(problem) if is_too_many_rows(&problem) => Ok(false),
            other => other.map(|()| true),
        }
    }

    /// Returns the `limit` groups of each currency in which `value` has the lowest sum.
    pub fn rank(&mut self, edges: &[i64], value: &dyn Fn(&FactSums) -> i64, limit: usize) -> ApiResult<KeptGroups> {
        let Self { reading, filter, dimensions, .. } = self;
        SalesGrouping { reading, filter, dimensions }.rank(bounds(edges).into(), value, limit)
    }

    /// Merges the groups that are not `kept` into the rest. The result has periods.
    pub fn fold(
        &mut self,
        mut tallies: SalesTallies,
        edges: &[i64],
        kept: &BTreeSet<SalesGroup>,
    ) -> ApiResult<SalesTallies> {
        let is_rest = |group: &SalesGroup| group.1 != GroupPart::Total && !kept.contains(group);
        // A row or an order that is in two groups of the rest counts once in it.
        let is_shared = |it: &ReportDimension| it.overlaps() || (it.divides_orders() && tallies.counts_groups);
        let can_add = tallies.overlaps.is_some() || !self.dimensions.iter().any(is_shared);
        if !tallies.has_periods || (!can_add && tallies.groups.keys().any(is_rest)) {
            let dimensions = self.dimensions;
            let digests = kept.iter().filter_map(|(currency, part)| match part {
                GroupPart::Keys(keys) => {
                    Some(((*currency, GroupKey::digest_of(keys)), GroupKey::goods_share(dimensions, keys)))
                }
                GroupPart::Total | GroupPart::Rest => None,
            });
            return self
                .scan(edges, tallies.detail, Some(&digests.collect()))?
                .ok_or_else(|| too_many_groups(TALLIES_MAX));
        }

        let mut rests = BTreeMap::<Currency, Vec<SalesTally>>::new();
        let mut add = |currency: Currency, period: usize, sums: &FactSums| {
            let rest = rests.entry(currency).or_insert_with(|| vec![SalesTally::default(); edges.len() - 1]);
            rest[period].sums.add(sums);
        };
        if let Some(overlaps) = tallies.overlaps.take() {
            tallies.groups.retain(|group, _| !is_rest(group));
            for OverlappingSales { currency, period, groups, sums } in overlaps {
                if groups.into_iter().any(|keys| is_rest(&(currency, GroupPart::Keys(keys)))) {
                    add(currency, period, &sums);
                }
            }
        } else {
            for (group, merged) in tallies.groups.extract_if(|group, _| group.1 == GroupPart::Rest || is_rest(group)) {
                for (period, tally) in merged.iter().enumerate() {
                    add(group.0, period, &tally.sums);
                }
            }
        }
        tallies.groups.extend(rests.into_iter().map(|(currency, rest)| ((currency, GroupPart::Rest), rest)));
        Ok(tallies)
    }

    /// Returns `None` if there would be more than [`TALLIES_MAX`].
    fn scan(
        &mut self,
        edges: &[i64],
        detail: FactDetail,
        kept: Option<&KeptGroups>,
    ) -> ApiResult<Option<SalesTallies>> {
        let Self { reading, selection, filter, dimensions, .. } = self;
        let (periods, has_rows) = (edges.len().saturating_sub(1), detail == FactDetail::Rows);
        let mut groups = IdMap::<SalesGroup, Vec<SalesTally>>::default();
        let mut is_full = false;
        let keeps_overlaps = kept.is_none() && !has_rows && dimensions.iter().any(|it| it.overlaps());
        let mut overlaps = keeps_overlaps.then(Vec::new);
        let mut overlap_count = 0;
        let mut add_sales = |sales: &MergedSales<'_>, step: Option<&VisitedStep>| {
            let Some(currency) = sales.currency else { return Ok(()) };
            overlap_count += sales.groups.len();
            if overlap_count > OVERLAPS_MAX {
                overlaps = None;
            } else if let Some(overlaps) = &mut overlaps {
                let MergedSales { period, sums, .. } = *sales;
                overlaps.push(OverlappingSales { currency, period, groups: sales.groups.to_vec(), sums });
            }

            let mut add = |part: GroupPart| {
                let tallies = groups.entry((currency, part)).or_insert_with(|| vec![SalesTally::default(); periods]);
                if let Some(tally) = tallies.get_mut(sales.period) {
                    tally.add(&sales.sums, step);
                }
            };
            add(GroupPart::Total);
            if !dimensions.is_empty() {
                let mut is_in_rest = sales.groups.is_empty();
                for keys in sales.groups {
                    if kept.is_none_or(|kept| kept.contains_key(&(currency, GroupKey::digest_of(keys)))) {
                        add(GroupPart::Keys(keys.clone()));
                    } else {
                        is_in_rest = true;
                    }
                }
                if is_in_rest {
                    add(GroupPart::Rest);
                }
            }
            is_full = sales.cells_min.max(groups.len() * periods) > TALLIES_MAX;
            if is_full { Err(too_many_groups(TALLIES_MAX)) } else { Ok(()) }
        };

        // Counting orders and splitting bundles need each row.
        let scanned = if has_rows || selection.is_from_stock {
            let mut step = VisitedStep::default();
            let mut keys = Vec::new();
            reading.scan_about(FactSeries::Sales, edges, detail, selection, &mut |period, row| {
                step.observe(row);
                if !filter.accepts(row)? {
                    return Ok(());
                }
                filter.places.groups(dimensions, row, &mut keys)?;
                let currency = row.order_keys.currency;
                let sales = MergedSales { period, currency, groups: &keys, sums: row.sums, cells_min: 0 };
                add_sales(&sales, has_rows.then_some(&step))
            })
        } else {
            SalesGrouping { reading, filter, dimensions }.merge(edges, kept, &mut |sales| add_sales(sales, None))
        };
        if is_full {
            return Ok(None);
        }
        scanned?;
        let counts_totals = has_rows || !filter.divides_orders();
        let counts_groups = has_rows || (counts_totals && !dimensions.iter().any(|it| it.divides_orders()));
        Ok(Some(SalesTallies { groups, has_periods: true, overlaps, detail, counts_totals, counts_groups }))
    }
}
