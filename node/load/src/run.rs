//! One run: checks the load, prepares the scenario, sends the requests, and shows the report.
//!
//! Goods and customers are created before the run, and the warm-up is not counted.

use std::{io::IsTerminal, rc::Rc, time::Duration};

use agora_client::table;
use anyhow::{Context, bail, ensure};
use futures_util::future::join;
use tokio::time::{Instant, sleep, sleep_until};

use crate::{
    args::{Load, Scenario},
    connection::Tcp,
    console::Console,
    engine::{self, CONNECTIONS_MAX, DRAIN_TIMEOUT, START_MARGIN, Schedule, Shared, TICK, wait},
    ground::{Cluster, Ground},
    nodes::Used,
    outage::OutageSender,
    periods::{PeriodLog, feed_entries},
    plot,
    recorder::Recorder,
    report::{PeriodFigures, Report, Subject, title},
    request::Request,
    scenario::{
        Prepared, agents, callbacks, flash, guests, live, marketplace, mixed, orders, overload, pages, pay, payments,
        reads,
        reports::LiveWatcher,
        soak::{self, Soak},
        storefront::BenchShop,
    },
};

/// Maximum duration of a run, and of its warm-up, in seconds.
const SECONDS_MAX: u64 = 90 * 86_400;
/// Maximum number of sessions per second in an open loop.
const RATE_MAX: f64 = 1_000_000.0;
/// Maximum number of periods in a report.
const PERIODS_MAX: u64 = 1_000;
/// Default warm-up in seconds. There is none if the number of orders is given, because then all of
/// them count.
const WARMUP_DEFAULT_S: u64 = 2;

/// Runs a scenario against a cluster and shows the figures. Must be called within a `LocalSet`.
pub async fn run(
    command: &Scenario,
    cluster: Cluster,
    outages: Option<OutageSender>,
    console: Console,
) -> anyhow::Result<()> {
    let mut ground = Ground::new(command.load(), cluster, console)?;
    ground.outages = outages;
    measure(command, &ground).await
}

/// Returns an error if a value of the load is out of range.
pub fn check(load: &Load) -> anyhow::Result<()> {
    ensure!(
        (1..=CONNECTIONS_MAX).contains(&load.connections),
        "--connections {}: give 1 to {CONNECTIONS_MAX}",
        load.connections
    );
    ensure!((1..=SECONDS_MAX).contains(&load.seconds), "--seconds {}: give 1 to {SECONDS_MAX}", load.seconds);
    ensure!(load.warmup.unwrap_or(0) <= SECONDS_MAX, "--warmup: give at most {SECONDS_MAX}");
    let rate = load.rate.unwrap_or(1.0);
    ensure!(rate > 0.0 && rate <= RATE_MAX, "--rate {rate}: give more than 0 and at most {RATE_MAX}");
    let (period, shortest) = (load.period.unwrap_or(load.seconds), load.seconds.div_ceil(PERIODS_MAX));
    ensure!((shortest..=load.seconds).contains(&period), "--period {period}: give {shortest} to {}", load.seconds);
    load.plot.as_deref().map_or(Ok(()), plot::check)
}

/// Prepares a scenario, runs it and shows the report.
async fn measure(command: &Scenario, ground: &Ground) -> anyhow::Result<()> {
    let (mut sale, mut sockets, mut books, mut watcher, mut shop, mut storm) = (None, None, None, None, None, None);
    let mut soak = None;
    let prepared = match command {
        Scenario::Soak(args) => {
            let prepared = keep(soak::prepare(args, ground).await?, &mut soak);
            shop = soak.as_ref().map(|soak| Rc::clone(&soak.shop));
            prepared
        }
        Scenario::Checkout(args) => keep(guests::checkout(args, ground).await?, &mut shop),
        Scenario::Storefront(args) => keep(guests::storefront(args, ground).await?, &mut shop),
        Scenario::Shop(args) => keep(guests::shop(args, ground).await?, &mut shop),
        Scenario::Callbacks(args) => keep(callbacks::prepare(args, ground).await?, &mut storm),
        Scenario::Orders(args) => orders::prepare(args, ground).await?,
        Scenario::Pay(args) => pay::prepare(args, ground).await?,
        Scenario::Payments(args) => payments::prepare(args, ground).await?,
        Scenario::Agents(args) => keep(agents::prepare(args, ground).await?, &mut books),
        Scenario::Live(args) => keep(live::prepare(args, ground).await?, &mut sockets),
        Scenario::Reports(args) => {
            let prepared = pay::prepare(args, ground).await?;
            watcher = Some(LiveWatcher::start(ground).await?);
            prepared
        }
        Scenario::Reads(args) => reads::prepare(args, ground).await?,
        Scenario::Pages(args) => pages::prepare(args, ground).await?,
        Scenario::Mixed(args) => mixed::prepare(args, ground).await?,
        Scenario::Flash(args) => keep(flash::prepare(args, ground).await?, &mut sale),
        Scenario::Overload(args) if args.load.period.is_some() => bail!("overload has phases: leave out --period"),
        Scenario::Overload(args) if args.load.sessions.is_some() => bail!("overload has phases: leave out --sessions"),
        Scenario::Overload(args) => return overload::run(args, ground).await,
        Scenario::Marketplace(args) => marketplace::prepare(args, ground).await?,
    };
    let subject = Subject {
        title: title(),
        unit: prepared.unit,
        writes: prepared.writes,
        rate: ground.load.rate.or(prepared.rate),
        seconds: 0.0,
        remarks: Vec::new(),
    };
    let (shared, seconds, used, periods) = load_up(prepared, shop.as_deref(), soak.as_ref(), ground).await?;
    let checked = match (sale, sockets, books, watcher, &shop, storm) {
        _ if let Some(soak) = &soak => soak.verify(&shared, &periods, ground).await,
        (Some(sale), ..) => sale.verify(ground, &shared).await,
        (_, Some(sockets), ..) => sockets.remarks(ground).await,
        (_, _, Some(books), ..) => books.verify(ground).await,
        (.., Some(watcher), _, _) => watcher.remarks().await,
        (.., Some(shop), _) => shop.verify(ground).await,
        (.., Some(storm)) => storm.verify(ground).await,
        _ => Ok(Vec::new()),
    };
    // The figures of a long run help to explain why its check has failed.
    let remarks = checked.as_ref().map_or_else(|_| vec![("final check".to_owned(), "FAILED".to_owned())], Vec::clone);
    let mut report = shared.look(|recorder| Report::new(recorder, Subject { seconds, remarks, ..subject }, &used));
    if shop.is_some() {
        guests::complete(&mut report);
    }
    report.periods = periods;
    checked.and(show(&report, &ground.load, ground.console))?;
    soak.map_or(Ok(()), |_| soak::judge(&report))
}

/// Stores what a scenario checks after its load.
fn keep<T>((prepared, check): (Prepared, T), place: &mut Option<T>) -> Prepared {
    *place = Some(check);
    prepared
}

/// Runs the load. Returns the recorded responses, the measured time in seconds, the resources that
/// the nodes used, and the figures of the periods.
async fn load_up(
    prepared: Prepared,
    shop: Option<&BenchShop>,
    soak: Option<&Soak>,
    ground: &Ground,
) -> anyhow::Result<(Rc<Shared>, f64, Used, Vec<PeriodFigures>)> {
    let load = &ground.load;
    let targets = ground.targets().await?;
    let ends = prepared.ends || load.sessions.is_some();
    let warmup = load.warmup.unwrap_or(if ends { 0 } else { WARMUP_DEFAULT_S });
    let lines = prepared.scripts.into_iter().enumerate().map(|(number, script)| {
        let request = Request::new(&targets, &ground.cluster.shop_key, &ground.run, number);
        (script, request)
    });
    let lines = lines.collect();
    let mut before = if warmup == 0 { Some(ground.read().await) } else { None };
    let schedule = prepared.rate.map(|rate| Schedule::new(Instant::now() + START_MARGIN, rate));
    let recorder = Recorder::new(prepared.ops, load.seconds);
    let refusals_mean_overload = shop.is_some_and(|shop| shop.scarce_units.is_none());
    let shared = Shared::new(if refusals_mean_overload { recorder.apart() } else { recorder }, schedule.clone());
    shared.end_after(load.sessions.unwrap_or(u64::MAX));
    if before.is_some() {
        shared.measure();
    }
    let pacer = schedule.map(|schedule| schedule.pace()).transpose().context("cannot start a thread")?;
    engine::start(&shared, Tcp(targets), lines);
    if before.is_none() {
        sleep(Duration::from_secs(warmup)).await;
        before = Some(ground.read().await);
        shared.measure();
    }
    let started = Instant::now();
    let before = before.unwrap_or_default();
    let period = load.period.or(soak.map(|_| load.seconds.div_ceil(soak::PERIODS)));
    let mut periods = period.map(|seconds| PeriodLog::new(seconds, started, before.clone()));
    let watching = watch(&shared, ground, prepared.unit, &mut periods);
    match soak {
        Some(soak) => join(watching, soak.work(&shared, ground)).await.0,
        None => watching.await,
    }
    let ended_by_itself = shared.is_done();
    if ends {
        // All requests that were sent count.
        let late = Instant::now() + DRAIN_TIMEOUT;
        shared.stop();
        wait(late, || shared.is_done()).await;
    }
    shared.seal();
    let ended = Instant::now();
    // Late mails are a part of the cost.
    if let Some(mail) = shop.and_then(|shop| shop.mail.as_ref()) {
        mail.drain().await;
    }
    let after = ground.read().await;
    if let Some(pacer) = pacer.filter(|_| !ended_by_itself) {
        wait(Instant::now() + DRAIN_TIMEOUT, || pacer.is_finished() && shared.is_drained()).await;
    }
    shared.stop();
    // If all scripts have finished, nothing is missing, even if the schedule contains more
    // sessions.
    if !ended_by_itself {
        shared.settle();
    }
    wait(Instant::now() + DRAIN_TIMEOUT, || shared.is_done()).await;
    let used = Used::between(&before, &after);
    if let Some(periods) = &mut periods {
        periods.close(&shared, after, feed_entries(ground).await, ended);
    }
    let periods = periods.map_or_else(Vec::new, |periods| periods.figures);
    Ok((shared, (ended - started).as_secs_f64(), used, periods))
}

/// Waits until the run ends, and shows its progress every second.
async fn watch(shared: &Shared, ground: &Ground, unit: &str, periods: &mut Option<PeriodLog>) {
    let (load, console) = (&ground.load, ground.console);
    let started = Instant::now();
    let end = started + Duration::from_secs(load.seconds);
    let is_shown = !console.json && std::io::stderr().is_terminal();
    let (mut shown, mut shown_count) = (started, 0);
    while Instant::now() < end && !shared.is_done() && !ground.is_cut_short() {
        sleep_until((Instant::now() + TICK).min(end)).await;
        if let Some(periods) = periods {
            periods.tick(shared, ground).await;
        }
        if is_shown && shown.elapsed() >= Duration::from_secs(1) {
            let (count, errors, p99) = shared.look(|recorder| {
                let total = recorder.total;
                (total.done + total.refused, total.errors, recorder.sessions.quantile_us(0.99).unwrap_or(0))
            });
            let rate = (count - shown_count) as f64 / shown.elapsed().as_secs_f64();
            let line = format!(
                "\r{:4} of {} s  {:>9} {unit}s/s  p99 {:.1} ms  {errors} errors   ",
                started.elapsed().as_secs(),
                load.seconds,
                table::grouped(rate as u64),
                p99 as f64 / 1_000.0
            );
            (console.push)(line.as_bytes());
            (shown, shown_count) = (Instant::now(), count);
        }
    }
    if is_shown {
        (console.say)("");
    }
}

/// Prints the figures and writes the plot.
fn show(report: &Report, load: &Load, console: Console) -> anyhow::Result<()> {
    if console.json {
        (console.print)(&format!("{}\n", report.json()))?;
        if report.refused > 0 {
            (console.say)(&format!("agora: {} were refused", report.refused));
        }
    } else {
        (console.print)(&report.text())?;
    }
    if let Some(error) = &report.first_error {
        (console.say)(&format!("agora: the first of {} errors: {error}", report.errors));
    }
    if let Some(path) = &load.plot {
        plot::write(path, report)?;
        console.progress(&format!("wrote the chart to {}", path.display()));
    }
    if report.per_second == 0.0 && report.refused == 0 {
        return Err(anyhow::anyhow!("no request succeeded")).context("bench");
    }
    Ok(())
}
