//! Merged and ranked groups of SKUs and promotions are compared with plain sums. In tests, the limits of the
//! tables are so low that these rows exceed them.

use std::{
    collections::{BTreeMap, BTreeSet},
    ops::ControlFlow,
};

use agora_domain::{
    id::{SkuId, Uid},
    money::Currency,
};

use super::{ArchiveBench, BERLIN, FactDice, ms};
use crate::{
    FactBatch, FactColumns, FactDetail, FactLimits, FactRow, FactScan, FactSeries, FactSums,
    calendar::DAY_MS,
    groups::{ChosenGoods, FactClass, FactMerger, FactRanking, FactSide, group_digest},
};

fn classify(side: FactSide, row: &FactRow) -> Option<FactClass> {
    let (number, shares) = match side {
        FactSide::Goods => {
            let product = row.sku.map_or(u32::from(row.line_keys.is_shipping), |sku| sku.0.0 as u32 / 2);
            (product % 7 != 3).then(|| (product, vec![u64::from(product) << 8]))?
        }
        FactSide::Keys => {
            row.order_keys.region.as_ref()?;
            let shares: Vec<_> = row.line_keys.promotions.iter().map(|id| id.0 as u64).collect();
            (shares.iter().map(|share| 1 << share).sum(), shares)
        }
    };
    Some(FactClass { number, exclusion_shares: shares.clone(), shares })
}

/// Returns an archive with roll-ups, segments of several batches, and recent rows.
fn random_archive(dice: &mut FactDice, start_ms: i64) -> ArchiveBench {
    let limits = FactLimits { segment_rows: 200, roll_up_rows: 300, ..FactLimits::default() };
    let mut bench = ArchiveBench::new(BERLIN, limits);
    for (day, count) in [(0, 600), (1, 250), (2, 4_000), (2, 150)] {
        let time_ms = start_ms + day * DAY_MS;
        let row = |_| {
            let mut row = dice.row(time_ms);
            row.sku = row.sku.map(|_| SkuId(Uid::new(dice.below(2), 0, dice.below(120) as u64)));
            row.line_keys.promotions = (0..=dice.below(2)).map(|at| Uid((at * 4 + dice.below(4)) as u128)).collect();
            // Some values and many sums exceed 32 bits.
            row.sums.tax = (dice.below(9) - 4) * 700_000_001;
            row
        };
        bench.add(time_ms, (0..count).map(row).collect());
    }
    bench
}

fn visit_batches(bench: &ArchiveBench, scan: &FactScan<'_>, sums: FactColumns, visit: &mut dyn FnMut(&mut FactBatch)) {
    let columns = sums | FactColumns::GOODS | FactColumns::PROMOTIONS | FactColumns::REGION;
    let scanned = bench.archive.scan_batches(scan, columns, None, &mut |batch| {
        visit(batch);
        ControlFlow::Continue(())
    });
    scanned.unwrap();
}

type CellSums = BTreeMap<(usize, Option<u32>, u32), FactSums>;

fn merged(bench: &ArchiveBench, scan: &FactScan<'_>, mut merger: FactMerger) -> CellSums {
    let mut cells = Vec::new();
    visit_batches(bench, scan, FactColumns::SUMS, &mut |batch| {
        if merger.is_due(batch) {
            cells.extend(merger.take());
        }
        merger.add(batch, &mut classify);
    });

    let mut sums = CellSums::new();
    for cell in cells.into_iter().chain(merger.take()) {
        sums.entry((cell.period, cell.goods, cell.keys)).or_default().add(&cell.sums);
    }
    sums
}

#[track_caller]
fn check_ranking(ranking: &FactRanking, sums: &BTreeMap<(Currency, u64), i64>) {
    assert_eq!(ranking.groups(), sums.len());
    let mut sorted: Vec<_> = sums.keys().copied().collect();
    sorted.sort_by_key(|group| (group.0, sums[group], group.1.rotate_left(32)));
    for limit in [1, 2, 30, 200, 10_000] {
        let lowest = sorted.chunk_by(|a, b| a.0 == b.0).flat_map(|groups| groups.iter().copied().take(limit));
        assert_eq!(ranking.lowest(limit).into_keys().collect::<BTreeSet<_>>(), lowest.collect::<BTreeSet<_>>());
    }
}

/// Reports: apache/datafusion#7647 (each file has another dictionary), manticoresoftware/manticoresearch#524
/// (a group appears twice when a table is full).
#[test]
fn merged_and_ranked_groups_equal_plain_sums() {
    let start_ms = ms("2026-06-09T22:00:00Z");
    let mut dice = FactDice(1);
    let bench = random_archive(&mut dice, start_ms);
    for round in 0..12 {
        let edges = [0, start_ms + (dice.below(8) - 2) * DAY_MS / 2, i64::MAX];
        let as_of = dice.pick(&[1, 3, 4, 4]);
        let scan = FactScan { series: FactSeries::Sales, edges: &edges, as_of, detail: FactDetail::SkusAndKeys };
        let mut digest = || group_digest((dice.below(60) as u64) << 8, dice.below(8) as u64);
        let excluded: Option<Vec<_>> = (round % 2 == 0).then(|| (0..100).map(|_| digest()).collect());
        let kept: Option<Vec<_>> = (round % 3 == 0).then(|| (0..100).map(|_| digest()).collect());

        let mut cells = CellSums::new();
        let mut figures = BTreeMap::new();
        let rows = bench.log.iter().flat_map(|(_, rows)| rows);
        for row in rows.filter(|row| row.kind.series() == FactSeries::Sales && row.index <= as_of) {
            let Some((goods, keys)) = classify(FactSide::Goods, row).zip(classify(FactSide::Keys, row)) else {
                continue;
            };
            let digests: Vec<_> = keys.shares.iter().map(|share| group_digest(goods.shares[0], *share)).collect();
            if excluded.as_ref().is_some_and(|excluded| digests.iter().all(|it| excluded.contains(it))) {
                continue;
            }

            let is_kept = kept.as_ref().is_none_or(|kept| digests.iter().any(|it| kept.contains(it)));
            let period = usize::from(row.time_ms >= edges[1]);
            cells.entry((period, is_kept.then_some(goods.number), keys.number)).or_default().add(&row.sums);
            for group in digests.iter().filter_map(|digest| Some((row.order_keys.currency?, *digest))) {
                *figures.entry(group).or_default() -= row.sums.net_sales();
            }
        }

        let merger = FactMerger::new(excluded.as_deref(), kept.as_deref());
        assert_eq!(merged(&bench, &scan, merger), cells, "round {round}");

        let mut ranking = FactRanking::new(excluded.as_deref(), &|sums| -sums.net_sales());
        visit_batches(&bench, &scan, ranking.columns(), &mut |batch| ranking.add(batch, &mut classify));
        check_ranking(&ranking, &figures);
    }
}

#[test]
fn taking_other_goods_keeps_the_sums_of_periods_currencies_keys_and_chosen_goods() {
    let start_ms = ms("2026-06-09T22:00:00Z");
    let bench = random_archive(&mut FactDice(2), start_ms);
    let edges = [0, start_ms + DAY_MS / 2, i64::MAX];
    let scan = FactScan { series: FactSeries::Sales, edges: &edges, as_of: 4, detail: FactDetail::SkusAndKeys };
    let chosen_sku = |row: &FactRow| row.sku.filter(|sku| sku.0.0.is_multiple_of(20));
    let mut chosen = ChosenGoods::default();
    visit_batches(&bench, &scan, FactColumns::GOODS, &mut |batch| {
        chosen.add(batch, &mut |_, row| chosen_sku(row).map(|_| FactClass::default()));
    });

    let [(plain, all_rows), (shortened, left_rows)] = [None, Some(&chosen)].map(|chosen| {
        let mut rows = Vec::new();
        visit_batches(&bench, &scan, FactColumns::SUMS, &mut |batch| {
            rows.extend(chosen.and_then(|chosen| chosen.take_others(batch, FactColumns::REGION)));
            let left = std::mem::take(&mut batch.rows);
            rows.extend(left.iter().map(|row| (row.period, batch.row(row.at).clone())));
        });

        let mut sums = BTreeMap::<_, FactSums>::new();
        for (period, row) in &rows {
            let key = (*period, row.order_keys.currency, row.order_keys.region.clone(), chosen_sku(row));
            sums.entry(key).or_default().add(&row.sums);
        }
        (sums, rows.len())
    });
    assert_eq!(shortened, plain);
    assert!(left_rows < all_rows);
}
