//! The archive is compared with a plain list of rows.

mod groups;

use std::{collections::HashMap, fs, ops::ControlFlow, path::PathBuf, sync::Arc};

use agora_domain::{
    id::{AccountId, SkuId, Uid},
    money::Currency,
    time_returns::{TimeReturn, TimeReturns},
};
use bytes::Bytes;
use parquet::file::reader::{FileReader, SerializedFileReader};
use tempfile::TempDir;

use crate::{
    archive::{FactArchive, FactLimits},
    calendar::{DAY_MS, FactCalendar, QUARTER_MS, RollUpSpan},
    columns::{CHANNELS, KINDS},
    error::FactError,
    row::{
        FactDetail, FactKind, FactRow, FactScan, FactSeries, FactSieve, FactSums, LineKeys, OrderKeys, SalesChannel,
    },
    store::claim_directory,
};

const BERLIN: &str = "Europe/Berlin";
/// Each zone with a time about two days before its clocks change, or its month ends.
const ZONES: [(&str, &str); 4] = [
    (BERLIN, "2027-10-29T12:00:00Z"),
    ("America/Santiago", "2024-09-06T12:00:00Z"),
    ("Australia/Lord_Howe", "2023-09-29T12:00:00Z"),
    ("Asia/Kathmandu", "2024-02-27T12:00:00Z"),
];
const SMALL: FactLimits =
    FactLimits { segment_rows: 100, segment_events: 1_000, roll_up_rows: 15, roll_up_groups: 150, scan_rows: 100_000 };
const ALL_TIME: [i64; 2] = [i64::MIN, i64::MAX];

fn ms(time: &str) -> i64 {
    time.parse::<jiff::Timestamp>().unwrap().as_millisecond()
}

fn sale(time_ms: i64) -> FactRow {
    FactRow { time_ms, sums: FactSums { count: 1, ..FactSums::default() }, ..FactRow::default() }
}

fn past_sale(time_ms: i64) -> FactRow {
    FactRow { order_keys: OrderKeys { channel: SalesChannel::Imported, ..OrderKeys::default() }, ..sale(time_ms) }
}

struct FactDice(u64);

impl FactDice {
    fn below(&mut self, limit: i64) -> i64 {
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.0 >> 24) as i64 % limit
    }

    fn pick<T: Copy>(&mut self, all: &[T]) -> T {
        all[self.below(all.len() as i64) as usize]
    }

    fn id(&mut self) -> Option<Uid> {
        self.pick(&[None, None, Some(Uid(0)), Some(Uid(u128::MAX - 1)), Some(Uid(u64::MAX.into()))])
    }

    fn row(&mut self, log_ms: i64) -> FactRow {
        let (channel, mut sums) = (self.pick(CHANNELS).0, FactSums::default());
        for sum in sums.fields_mut() {
            *sum = self.below(2_000) - 500;
        }
        let kind = if self.below(3) == 0 { self.pick(KINDS).0 } else { FactKind::Sale };
        let is_step = kind.series() == FactSeries::Steps;
        FactRow {
            time_ms: log_ms - if channel == SalesChannel::Imported { self.below(3 * DAY_MS) } else { 0 },
            index: 0,
            kind,
            since_ms: is_step.then(|| log_ms - self.below(2 * DAY_MS)),
            minutes: self.pick(&[None, Some(0), Some(u32::MAX)]).filter(|_| is_step),
            order: self.id(),
            line: self.pick(&[None, Some(0), Some(7)]),
            account: self.id().map(AccountId),
            sku: self.id().map(SkuId),
            order_keys: OrderKeys {
                currency: self.pick(&[None, Some(Currency::CNY), "JPY".parse().ok()]),
                channel,
                provider: self.pick(&[None, Some("mock"), Some("stripe")]).map(Arc::from),
                region: self.pick(&[None, Some(""), Some("DE-\"BE\"\n")]).map(Arc::from),
                agent: self.id(),
                is_returning: self.below(2) == 0,
                is_unknown_buyer: false,
                is_test: false,
            },
            line_keys: LineKeys {
                is_shipping: self.below(3) == 0,
                tax_ppm: self.pick(&[None, Some(0), Some(190_000)]),
                tax_reason: self.pick(&[None, Some(agora_domain::pricing::TaxReason::HomeRate)]),
                tax_place: self.pick(&[None, Some("AT")]).map(Into::into),
                promotions: [self.id(), self.id()].into_iter().flatten().collect(),
                coupon_batches: self.id().into_iter().collect(),
            },
            sums,
        }
    }
}

/// An archive, and the entries that it is derived from.
struct ArchiveBench {
    home: TempDir,
    archive: FactArchive,
    zone: &'static str,
    limits: FactLimits,
    /// Log time and rows of the entries from index 1.
    log: Vec<(i64, Vec<FactRow>)>,
}

impl ArchiveBench {
    fn new(zone: &'static str, limits: FactLimits) -> Self {
        let home = TempDir::new().unwrap();
        let archive = FactArchive::open(Some(home.path().join("facts")), Some(zone), limits);
        Self { home, archive, zone, limits, log: Vec::new() }
    }

    /// Returns a shop with 20 sales in each of the hours after a time.
    fn hourly(zone: &'static str, from: &str, hours: i64) -> Self {
        let mut bench = Self::new(zone, SMALL);
        for time_ms in (0..hours).map(|hour| ms(from) + hour * 4 * QUARTER_MS) {
            bench.log.push((time_ms, vec![FactRow { index: bench.log.len() as u64 + 1, ..sale(time_ms) }; 20]));
        }
        bench.add(ms(from) + 40 * DAY_MS, Vec::new());
        bench
    }

    fn add(&mut self, time_ms: i64, rows: Vec<FactRow>) {
        let index = self.log.len() as u64 + 1;
        self.log.push((time_ms, rows.into_iter().map(|row| FactRow { index, ..row }).collect()));
        self.follow();
    }

    /// Does what the thread does, and returns the number of entries that it has read.
    fn follow(&self) -> usize {
        self.archive.discard_damaged();
        let mut read = 0;
        while let Some((time_ms, rows)) = self.log.get(self.archive.position().index as usize) {
            self.archive.append(rows.clone(), 1, self.archive.position().index + 1, *time_ms).unwrap();
            read += 1;
        }
        self.archive.roll_up(&mut |_| ControlFlow::Continue(()));
        let _ = self.archive.save();
        read
    }

    fn restart(&mut self) -> usize {
        self.archive = FactArchive::open(Some(self.home.path().join("facts")), Some(self.zone), self.limits);
        self.follow()
    }

    fn files(&self, word: &str) -> Vec<PathBuf> {
        let all = fs::read_dir(self.home.path().join("facts")).into_iter().flatten().map(|file| file.unwrap().path());
        let mut files: Vec<_> = all.filter(|path| path.file_name().unwrap().to_str().unwrap().contains(word)).collect();
        files.sort();
        files
    }

    fn read(&self, scan: &FactScan<'_>) -> Result<Vec<(usize, FactRow)>, FactError> {
        let mut rows = Vec::new();
        let scanned = self.archive.scan(scan, &mut |period, row| {
            rows.push((period, row.clone()));
            ControlFlow::Continue(())
        });
        scanned.map(|()| rows)
    }

    /// Returns the sales of each period, and the number of rows that were read for them.
    fn sales(&self, edges: &[i64]) -> Result<(Vec<i64>, usize), FactError> {
        let rows =
            self.read(&FactScan { series: FactSeries::Sales, edges, as_of: u64::MAX, detail: FactDetail::Totals })?;
        let mut counts = vec![0; edges.len() - 1];
        rows.iter().for_each(|(period, row)| counts[*period] += row.sums.count);
        Ok((counts, rows.len()))
    }

    #[track_caller]
    fn check(&self, scan: &FactScan<'_>, seed: u64) {
        // Each attempt can find another damaged file.
        let read = (0..20).find_map(|_| self.read(scan).inspect_err(|_| _ = self.follow()).ok()).unwrap();
        let all = self.log.iter().flat_map(|(_, rows)| rows);
        let period =
            |row: &FactRow| scan.edges.windows(2).position(|edges| (edges[0]..edges[1]).contains(&row.time_ms));
        let mut expected: Vec<_> = all
            .filter(|row| row.kind.series() == scan.series && row.index <= scan.as_of)
            .filter_map(|row| Some((period(row)?, row.clone())))
            .collect();
        if scan.detail == FactDetail::Rows {
            expected.sort_by_key(|(_, row)| row.order_keys.channel != SalesChannel::Imported);
            assert_eq!(read, expected, "seed {seed}: {scan:?}");
        } else {
            assert_eq!(self.sums(read, scan.detail), self.sums(expected, scan.detail), "seed {seed}: {scan:?}");
        }
    }

    fn sums(&self, rows: Vec<(usize, FactRow)>, detail: FactDetail) -> HashMap<String, FactSums> {
        let (calendar, mut sums) = (FactCalendar::named(Some(self.zone)), HashMap::<_, FactSums>::new());
        for (period, FactRow { kind, since_ms, minutes, sku, order_keys: order, line_keys: line, sums: add, .. }) in
            rows
        {
            let keys = match detail {
                FactDetail::Totals => format!("{:?}", (order.provider, order.is_returning)),
                FactDetail::Keys | FactDetail::Rows => format!("{order:?} {line:?}"),
                FactDetail::SkusAndKeys => format!("{sku:?} {order:?} {line:?}"),
                FactDetail::Skus => format!("{:?}", (sku, line.is_shipping, order.provider.as_deref() == Some("mock"))),
            };
            let since = since_ms.and_then(|ms| calendar.around(RollUpSpan::Day, ms));
            let key = format!("{:?}", (period, kind, since, minutes, order.currency, order.channel, keys));
            sums.entry(key).or_default().add(&add);
        }
        sums
    }
}

#[test]
fn scans_agree_with_a_list_of_rows_through_restarts_damage_and_changes_of_the_zone() {
    for seed in 0..if std::env::var_os("AGORA_LONG").is_some() { 400 } else { 4 } {
        let (zone, start) = ZONES[seed as usize % ZONES.len()];
        let (mut bench, mut dice, mut now_ms) = (ArchiveBench::new(zone, SMALL), FactDice(seed), ms(start));
        for step in 0..60 {
            now_ms += dice.pick(&[0, 1, QUARTER_MS, DAY_MS / 7, DAY_MS / 5]) + if step == 50 { 31 * DAY_MS } else { 0 };
            let count = if dice.below(20) == 0 { 200 } else { dice.below(20) };
            bench.add(now_ms, (0..count).map(|_| dice.row(now_ms)).collect());
            let files = bench.files("");
            let file = files.get(dice.below(files.len().max(1) as i64) as usize);
            match (dice.below(30), file) {
                (0 | 1, _) => _ = bench.restart(),
                (2, Some(file)) => fs::remove_file(file).unwrap(),
                (3, Some(file)) => fs::write(file, "PAR1").unwrap(),
                (4, _) if step < 20 => {
                    bench.zone = dice.pick(&ZONES).0;
                    bench.archive.set_zone(Some(bench.zone));
                }
                _ => {}
            }
            let calendar = FactCalendar::named(Some(bench.zone));
            let finer = [FactDetail::Keys, FactDetail::Skus, FactDetail::SkusAndKeys, FactDetail::Rows];
            for detail in [FactDetail::Totals, dice.pick(&finer)] {
                let span =
                    dice.pick(&[None, Some(RollUpSpan::Quarter), Some(RollUpSpan::Day), Some(RollUpSpan::Month)]);
                let times = (0..dice.below(6)).map(|_| ms(start) + dice.below(10 * DAY_MS) - 3 * DAY_MS);
                let mut edges: Vec<_> =
                    times.map(|ms| span.map_or(ms, |span| calendar.around(span, ms).unwrap().0)).collect();
                edges.extend(ALL_TIME.into_iter().filter(|_| dice.below(3) > 0));
                edges.sort_unstable();
                let as_of = if dice.below(3) == 0 { dice.below(step + 2) as u64 } else { u64::MAX };
                let series = dice.pick(&[FactSeries::Sales, FactSeries::Sales, FactSeries::Steps]);
                bench.check(&FactScan { series, edges: &edges, as_of, detail }, seed);
            }
        }
    }
}

/// matomo #12240 and #12251: days around a change of the clocks had each other's figures, or none.
#[test]
fn days_of_23_and_25_hours_have_their_own_sales() {
    for (first, second, third, hours) in [
        ("2026-10-24T22:00:00Z", "2026-10-25T23:00:00Z", "2026-10-26T23:00:00Z", 25),
        ("2026-03-28T23:00:00Z", "2026-03-29T22:00:00Z", "2026-03-30T22:00:00Z", 23),
    ] {
        let bench = ArchiveBench::hourly(BERLIN, first, 50);
        assert_eq!(bench.sales(&[first, second, third].map(ms)), Ok((vec![hours * 20, 24 * 20], 2)));
    }
}

/// matomo #11799: a week in which the month changed was empty. shopware #739: the first hours of a day
/// counted for the day before.
#[test]
fn a_period_across_two_months_is_summed_from_the_days_of_the_shop() {
    let bench = ArchiveBench::hourly(BERLIN, "2026-06-28T22:00:00Z", 100);
    assert_eq!(bench.sales(&["2026-06-29T22:00:00Z", "2026-07-01T22:00:00Z"].map(ms)), Ok((vec![48 * 20], 2)));
    let months = [0, ms("2026-06-30T22:00:00Z"), i64::MAX];
    assert_eq!(bench.sales(&months), Ok((vec![48 * 20, 52 * 20], 2)));
}

/// matomo #7372: imported history needed its reports invalidated. matomo #22024 and #22299: valid
/// sums were built again.
#[test]
fn a_past_order_counts_at_once_and_rewrites_no_file() {
    let mut bench = ArchiveBench::hourly(BERLIN, "2026-06-09T22:00:00Z", 50);
    let (files, day) = (bench.files(""), ["2026-06-09T22:00:00Z", "2026-06-10T22:00:00Z"].map(ms));
    bench.add(ms("2026-09-01T00:00:00Z"), vec![past_sale(day[0])]);
    assert_eq!(bench.sales(&day), Ok((vec![481], 2)));
    assert_eq!((bench.restart(), bench.files("")), (2, files));
    bench.add(ms("2026-09-01T00:00:00Z"), vec![past_sale(day[0]); 100]);
    assert_eq!(bench.sales(&day), Ok((vec![581], 2)), "many past orders are summed");
}

/// woocommerce #39255 and #44340, matomo #22342: the days did not follow the shop's zone.
#[test]
fn a_change_of_the_zone_rebuilds_only_roll_ups() {
    let bench = ArchiveBench::hourly(BERLIN, "2026-06-09T22:00:00Z", 50);
    let (segments, roll_ups) = (bench.files("logged"), bench.files("day-"));
    bench.archive.set_zone(Some("Asia/Kathmandu"));
    let day = ["2026-06-10T18:15:00Z", "2026-06-11T18:15:00Z"].map(ms);
    assert_eq!(bench.sales(&day), Ok((vec![480], 480)));
    assert_eq!((bench.follow(), bench.files("logged")), (0, segments));
    assert_eq!(bench.sales(&day), Ok((vec![480], 1)));
    assert!(roll_ups.iter().all(|file| !file.exists()));
}

#[test]
fn an_import_of_years_makes_few_files() {
    let limits = FactLimits { segment_rows: 10_000, roll_up_rows: 1_000, ..FactLimits::default() };
    let (mut bench, now_ms) = (ArchiveBench::new(BERLIN, limits), ms("2026-06-10T00:00:00Z"));
    for entry in 0..100 {
        bench.add(now_ms, (0..300).map(|row| past_sale(now_ms - (entry * 300 + row) * DAY_MS / 20)).collect());
    }
    assert_eq!(bench.sales(&ALL_TIME).unwrap().0, [30_000]);
    assert_eq!((bench.files("").len(), bench.archive.position().first_ms), (4, Some(now_ms - 29_999 * DAY_MS / 20)));
}

#[test]
fn only_the_entries_of_a_lost_file_are_read_again() {
    let mut bench = ArchiveBench::hourly(BERLIN, "2026-06-09T22:00:00Z", 20);
    let (segments, hour) = (bench.files("logged"), [0, ms("2026-06-09T22:00:00Z") + 1]);
    let mut bytes = fs::read(&segments[0]).unwrap();
    bytes[30] ^= 1;
    fs::write(&segments[0], bytes).unwrap();
    assert!(matches!(bench.sales(&hour), Err(FactError::Unreadable(_))) && bench.archive.is_repairing());
    bench.archive.discard_damaged();
    assert!(matches!(bench.sales(&hour), Err(FactError::Unreadable(_))), "a gap is not reported as no sales");
    // Five entries are in each segment, and the last one is in none.
    assert_eq!((bench.follow(), bench.sales(&hour)), (6, Ok((vec![20], 20))));
    fs::remove_file(&segments[1]).unwrap();
    fs::write(segments[2].with_extension("partial"), "cut off").unwrap();
    assert_eq!((bench.restart(), bench.files("logged"), bench.archive.is_repairing()), (6, segments, false));
}

#[test]
fn files_that_a_power_failure_has_emptied_are_rebuilt_before_a_scan_fails() {
    let mut bench = ArchiveBench::hourly(BERLIN, "2026-06-09T22:00:00Z", 20);
    let files = bench.files("");
    for file in &files {
        fs::write(file, "").unwrap();
    }
    assert_eq!((bench.restart(), bench.sales(&ALL_TIME).unwrap().0), (21, vec![400]));
}

#[test]
fn files_that_cannot_be_written_are_read_from_memory_and_written_later() {
    let mut bench = ArchiveBench::new(BERLIN, SMALL);
    let obstacle = bench.home.path().join("facts");
    fs::write(&obstacle, "").unwrap();
    bench.add(1, vec![sale(1); 100]);
    assert!(bench.archive.save().is_err_and(|(_, bytes)| bytes > 0));
    assert_eq!(bench.sales(&ALL_TIME).unwrap().0, [100]);
    fs::remove_file(obstacle).unwrap();
    bench.archive.save().unwrap();
    assert_eq!((bench.restart(), bench.sales(&ALL_TIME).unwrap().0), (0, vec![100]));
}

#[test]
fn a_rush_is_summed_before_its_day_ends_and_too_many_single_rows_are_refused() {
    let mut bench = ArchiveBench::new(BERLIN, FactLimits { scan_rows: 99, ..SMALL });
    let noon_ms = ms("2026-11-11T11:00:00Z");
    bench.add(noon_ms, vec![sale(noon_ms); 100]);
    assert_eq!(bench.sales(&ALL_TIME), Err(FactError::TooManyRows { limit: 99 }));
    bench.add(noon_ms + QUARTER_MS, Vec::new());
    assert_eq!(bench.sales(&ALL_TIME), Ok((vec![100], 1)));
}

#[test]
fn the_skus_of_one_region_or_agent_are_read_from_roll_ups_without_the_others() {
    let limits = FactLimits { segment_rows: 1, scan_rows: 0, ..FactLimits::default() };
    let (mut bench, noon_ms) = (ArchiveBench::new(BERLIN, limits), ms("2026-11-11T11:00:00Z"));
    let regions = [None, Some("DE"), Some("FR")].map(|region| region.map(Arc::<str>::from));
    // Each region fills more than one batch of the reader.
    let row = |number: usize| {
        let (region, agent) = (regions[number % 3].clone(), (number % 100 == 1).then_some(Uid(7)));
        let order_keys = OrderKeys { region, agent, ..OrderKeys::default() };
        FactRow { sku: Some(SkuId(Uid(number as u128))), order_keys, ..sale(noon_ms) }
    };
    let rows: Vec<FactRow> = (0..12_000).map(row).collect();
    bench.add(noon_ms + DAY_MS, rows.clone());
    let scan = FactScan { series: FactSeries::Sales, edges: &ALL_TIME, as_of: 1, detail: FactDetail::SkusAndKeys };
    let check = |sieve: FactSieve<'_>| {
        let mut read = Vec::new();
        let scanned = bench.archive.scan_from(0, &scan, Some(sieve), &mut |_, row| {
            read.push((row.sku, row.order_keys.clone()));
            ControlFlow::Continue(())
        });
        read.sort_by_key(|row| row.0);
        let wanted = rows.iter().filter(|row| sieve(row.order_keys.region.as_ref(), row.order_keys.agent));
        let expected: Vec<_> = wanted.map(|row| (row.sku, row.order_keys.clone())).collect();
        assert!(scanned.is_ok() && read == expected, "{scanned:?}: {} of {} rows", read.len(), expected.len());
    };
    for wanted in &regions {
        check(&|region, _| region == wanted.as_ref());
    }
    check(&|_, agent| agent == Some(Uid(7)));
    check(&|_, _| false);
}

#[test]
fn postdated_rows_are_derived_again_at_the_time_of_the_return_also_after_a_restart() {
    for restarts in [false, true] {
        let mut bench = ArchiveBench::hourly(BERLIN, "2027-04-10T00:00:00Z", 72);
        let to_ms = ms("2027-04-11T00:00:00Z");
        let returns = TimeReturns(vec![TimeReturn { index: 74, reign: 2, from_ms: to_ms + 39 * DAY_MS, to_ms }]);
        let days = [0, to_ms, to_ms + 1, to_ms + 50 * DAY_MS];
        assert_eq!(bench.sales(&days).unwrap().0, [24 * 20, 20, 47 * 20]);
        if restarts {
            bench.restart();
        }

        for (time_ms, rows) in &mut bench.log {
            *time_ms = to_ms.min(*time_ms);
            rows.iter_mut().for_each(|row| row.time_ms = *time_ms);
        }
        bench.archive.discard_postdated(&returns);
        bench.add(to_ms, Vec::new());
        bench.add(to_ms + 60 * DAY_MS, Vec::new());
        assert_eq!(bench.sales(&days).unwrap().0, [24 * 20, 48 * 20, 0]);

        bench.archive.discard_postdated(&returns);
        assert_eq!(bench.follow(), 0, "they are derived again only once");
    }
}

#[test]
fn directories_of_other_versions_and_lineages_are_removed() {
    let home = TempDir::new().unwrap();
    let (older, foreign) = (home.path().join(format!("0.1.0.1-{:032x}", 2)), home.path().join("my-notes"));
    [&older, &foreign].into_iter().for_each(|dir| fs::create_dir(dir).unwrap());
    let dirs = [older, foreign, claim_directory(home.path(), 1), claim_directory(home.path(), 2)];
    assert_eq!(dirs.map(|dir| dir.exists()), [false, true, false, true]);
}

#[test]
fn published_files_have_the_words_of_the_api_and_do_not_depend_on_segments() {
    let first = FactRow {
        order: Some(Uid(1)),
        sku: Some(SkuId(Uid(2))),
        order_keys: OrderKeys { currency: "JPY".parse().ok(), ..past_sale(0).order_keys },
        line_keys: LineKeys { promotions: vec![Uid(3), Uid(4)], ..LineKeys::default() },
        sums: FactSums { gross_sales: 500, discounts: 20, ..FactSums::default() },
        ..sale(1_000)
    };
    for series in [FactSeries::Steps, FactSeries::Sales] {
        let [(count, bytes), other] = [SMALL, FactLimits::default()].map(|limits| {
            let (mut bench, mut dice, mut bytes) = (ArchiveBench::new(BERLIN, limits), FactDice(1), Vec::new());
            bench.add(9 * DAY_MS, vec![first.clone()]);
            (0..5).for_each(|_| bench.add(9 * DAY_MS, (0..50).map(|_| dice.row(9 * DAY_MS)).collect()));
            let write = |indexes, out: &mut (dyn std::io::Write + Send)| {
                bench.archive.write_parquet(series, 0..i64::MAX, indexes, true, out)
            };
            let count = write(0..=u64::MAX, &mut bytes).unwrap();
            let parts = [0..=2, 3..=3, 4..=u64::MAX].map(|part| write(part, &mut std::io::sink()).unwrap());
            assert_eq!(parts.iter().sum::<u64>(), count);
            let full = write(0..=u64::MAX, &mut std::io::Cursor::new([0_u8; 100]));
            assert!(matches!(full, Err(FactError::Unwritable(std::io::ErrorKind::WriteZero, _))), "{full:?}");
            (count, bytes)
        });
        assert!(count == other.0 && bytes == other.1);
        let file = SerializedFileReader::new(Bytes::from(bytes)).unwrap();
        let rows: Vec<_> = file.get_row_iter(None).unwrap().map(|row| row.unwrap().to_string()).collect();
        assert_eq!(rows.len() as u64, count);
        for part in [
            "time: 1970-01-01 00:00:01".to_owned(),
            format!(r#"kind: "SALE", order_id: "pso_{}", account_id: null, channel: "imported""#, Uid(1)),
            format!(r#"promotion_ids: ["pro_{}", "pro_{}"], coupon_batch_ids: []"#, Uid(3), Uid(4)),
            format!(r#"currency: "JPY", exponent: 0, line: null, sku_id: "sku_{}""#, Uid(2)),
            "net_sales_minor: 480".to_owned(),
        ] {
            assert!(series == FactSeries::Steps || rows[0].contains(&part), "{part} is not in {}", rows[0]);
        }
    }
}
