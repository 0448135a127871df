//! `agora bench overload`: the behaviour of the nodes when they receive more orders than they can
//! process.
//!
//! The first phase finds the maximum in a closed loop. The next two are open loops with two and
//! four times as many orders. The last one sends half of the maximum, like a shop after a sale, and
//! begins without a pause. A node rejects excess orders with 503 `OVERLOADED`. This is a correct
//! response here and not an error, and its latency is recorded separately from that of accepted
//! orders.
//!
//! If the generator runs on the same machine as the nodes, it takes processor time from them, and
//! more at higher rates. Therefore:
//!
//! - The report also shows the accepted orders per second of the nodes' own processor time.
//! - Latency counts from the time at which an order was sent.
//! - Orders that could not be sent in time are reported, and not sent later.

use std::{cell::RefCell, rc::Rc, time::Duration};

use agora_client::{http_port::HttpPort, table};
use anyhow::{Context, ensure};
use serde::Serialize;
use tokio::time::{Instant, sleep};

use super::basket::Basket;
use crate::{
    args::{Load, OverloadArgs},
    connection::Tcp,
    console::Console,
    engine::{self, CONNECTIONS_MAX, DRAIN_TIMEOUT, START_MARGIN, Schedule, Script, Shared, Verdict, wait},
    ground::Ground,
    nodes::Used,
    plot,
    recorder::{Count, Point, Recorder},
    report::{Quantiles, Report, Subject, title},
    request::Request,
    response, telemetry,
};

/// Default warm-up in seconds, in which the connections are opened.
const WARMUP_DEFAULT_S: u64 = 2;
/// Time after which an order that is due but could not be sent is skipped.
const PATIENCE: Duration = Duration::from_millis(100);

/// Runs all phases and shows their figures.
pub async fn run(args: &OverloadArgs, ground: &Ground) -> anyhow::Result<()> {
    let load = &args.load;
    ensure!((1..=CONNECTIONS_MAX).contains(&args.crowd), "--crowd {}: give 1 to {CONNECTIONS_MAX}", args.crowd);
    let most = Load { connections: args.crowd.max(load.connections), ..load.clone() };
    let baskets = ground.baskets(&args.goods, &most, 0).await?;
    let baskets = baskets.into_iter().map(|basket| Rc::new(RefCell::new(basket))).collect();
    let stage = Stage { ground, targets: ground.targets().await?, baskets };
    let warmup = Duration::from_secs(load.warmup.unwrap_or(WARMUP_DEFAULT_S));
    let closed = stage.play("maximum", None, load.connections, warmup, None).await?;
    let found = closed.figures(1.0);
    ensure!(found.accepted_per_second > 0.0, "nothing was accepted: {}", found.first_error.unwrap_or_default());
    let maximum = load.rate.unwrap_or(found.accepted_per_second);
    let mut played = vec![closed];
    for (name, times, connections, warmup) in [
        ("twice", 2.0, args.crowd, warmup),
        ("four times", 4.0, args.crowd, warmup),
        // No warm-up: this phase measures how the service recovers.
        ("half", 0.5, args.crowd.min(load.connections.max(256)), Duration::ZERO),
    ] {
        let phase = stage.play(name, Some(maximum * times), connections, warmup, played.last()).await?;
        played.push(phase);
    }
    wait(Instant::now() + DRAIN_TIMEOUT, || played.iter().all(|phase| phase.shared.is_done())).await;
    let phases: Vec<Phase> = played.iter().map(|phase| phase.figures(maximum)).collect();
    show(&phases, load, ground.console)
}

/// The cluster and the baskets, which all phases share.
struct Stage<'a> {
    ground: &'a Ground,
    targets: Vec<HttpPort>,
    baskets: Vec<Rc<RefCell<Basket>>>,
}

/// A phase that was measured. Some responses may still be outstanding.
struct Played {
    name: &'static str,
    rate: Option<f64>,
    shared: Rc<Shared>,
    took: Duration,
    /// Average number of processors used by the nodes, and by this process.
    processors: (Option<f64>, Option<f64>),
    memory_bytes: Option<u64>,
}

/// The figures of one phase.
#[derive(Debug, Serialize)]
struct Phase {
    name: &'static str,
    /// Intended orders per second.
    rate: Option<f64>,
    /// Orders per second that this process could not send.
    not_sent_per_second: f64,
    accepted_per_second: f64,
    /// Accepted orders per second as a share of the maximum.
    of_maximum: f64,
    refused_per_second: f64,
    errors: u64,
    accepted: Quantiles,
    refused: Quantiles,
    /// Average number of processors used by all nodes together.
    node_processors: Option<f64>,
    /// Accepted orders per second of the nodes' processor time.
    accepted_per_cpu_second: Option<f64>,
    generator_processors: Option<f64>,
    /// Memory of the largest node at the end, in bytes.
    memory_bytes: Option<u64>,
    /// Time from the start of the phase until the first second without a rejection began.
    calm_after_s: Option<f64>,
    #[serde(skip)]
    points: Vec<Point>,
    #[serde(skip)]
    first_error: Option<String>,
}

impl Stage<'_> {
    /// Runs one phase. Its last responses may arrive during the next one.
    async fn play(
        &self,
        name: &'static str,
        rate: Option<f64>,
        connections: usize,
        warmup: Duration,
        before: Option<&Played>,
    ) -> anyhow::Result<Played> {
        self.ground.console.progress(&format!("{name} …"));
        if !warmup.is_zero() {
            // Requests of the previous phase must not be measured in this one.
            wait(Instant::now() + DRAIN_TIMEOUT, || before.is_none_or(|before| before.shared.is_done())).await;
        }
        let run = format!("{}{}", self.ground.run, name.replace(' ', "-"));
        let lines = self.baskets.iter().take(connections).enumerate().map(|(number, basket)| {
            let script: Box<dyn Script> = Box::new(Caller(Rc::clone(basket)));
            (script, Request::new(&self.targets, &self.ground.cluster.shop_key, &run, number))
        });
        let schedule = rate.map(|rate| Schedule::new(Instant::now() + START_MARGIN, rate).coarse());
        let recorder = Recorder::new(&["order"], self.ground.load.seconds).apart();
        let shared = Shared::new(recorder, schedule.clone());
        shared.leave_out_after(PATIENCE);
        // The pacer thread stops when the phase is sealed.
        let _pacer = schedule.map(|schedule| schedule.pace()).transpose().context("cannot start a thread")?;
        engine::start(&shared, Tcp(self.targets.clone()), lines.collect());
        sleep(warmup).await;
        let cpu_before = self.cpu_us();
        shared.measure();
        let started = Instant::now();
        sleep(Duration::from_secs(self.ground.load.seconds)).await;
        shared.seal();
        shared.stop();
        let took = started.elapsed();
        let after = self.cpu_us();
        let used = |before: Option<u64>, after: Option<u64>| {
            Some(after?.saturating_sub(before?) as f64 / 1e6 / took.as_secs_f64())
        };
        let processors = (used(cpu_before.0, after.0), used(cpu_before.1, after.1));
        let memory_bytes = self.ground.cluster.pids.iter().filter_map(|pid| telemetry::memory_bytes(*pid)).max();
        Ok(Played { name, rate, shared, took, processors, memory_bytes })
    }

    /// Returns the processor time of the nodes, if this program has started them, and of this
    /// process.
    fn cpu_us(&self) -> (Option<u64>, Option<u64>) {
        let pids = &self.ground.cluster.pids;
        let nodes: Option<u64> = pids.iter().map(|pid| telemetry::cpu_us(*pid)).sum();
        (nodes.filter(|_| !pids.is_empty()), telemetry::cpu_us(std::process::id()))
    }
}

impl Played {
    fn figures(&self, maximum: f64) -> Phase {
        let per_second = |count: u64| count as f64 / self.took.as_secs_f64();
        let end_us = u64::try_from(self.took.as_micros()).unwrap_or(u64::MAX);
        self.shared.look(|recorder| {
            let accepted_per_second = per_second(recorder.in_time.done);
            let (nodes, generator) = self.processors;
            Phase {
                name: self.name,
                rate: self.rate,
                not_sent_per_second: per_second(self.shared.left_out()),
                accepted_per_second,
                of_maximum: accepted_per_second / maximum,
                refused_per_second: per_second(recorder.in_time.refused),
                errors: recorder.total.errors,
                accepted: Quantiles::of(&recorder.sessions),
                refused: recorder.refusals.as_ref().map(Quantiles::of).unwrap_or_default(),
                node_processors: nodes,
                accepted_per_cpu_second: nodes.map(|nodes| accepted_per_second / nodes.max(1e-9)),
                generator_processors: generator,
                memory_bytes: self.memory_bytes,
                calm_after_s: recorder.calm_after_us(end_us).map(|us| us as f64 / 1e6),
                points: recorder.points().to_vec(),
                first_error: recorder.first_error.clone(),
            }
        })
    }
}

/// Places one order after the other.
struct Caller(Rc<RefCell<Basket>>);

impl Script for Caller {
    fn next(&mut self, request: &mut Request) -> Option<usize> {
        self.0.borrow_mut().order(request.write("POST", &["/api/v2/orders"]).body());
        Some(0)
    }

    fn answered(&mut self, status: u16, body: &[u8]) -> Verdict {
        Verdict::end(match status {
            201 => Count::DONE,
            503 if response::count(body, b"\"OVERLOADED\"") > 0 => Count::REFUSED,
            _ => Count::ERROR,
        })
    }
}

fn show(phases: &[Phase], load: &Load, console: Console) -> anyhow::Result<()> {
    if console.json {
        (console.print)(&format!("{}\n", serde_json::json!({ "title": title(), "phases": phases })))?;
    } else {
        (console.print)(&text(phases))?;
    }
    for phase in phases {
        if let Some(error) = &phase.first_error {
            (console.say)(&format!("agora: {}: the first of {} errors: {error}", phase.name, phase.errors));
        }
    }
    let Some(path) = &load.plot else { return Ok(()) };
    plot::write(path, &picture(phases))?;
    console.progress(&format!("wrote the chart to {}", path.display()));
    Ok(())
}

fn text(phases: &[Phase]) -> String {
    let titles = [
        "PHASE",
        "ACCEPTED/S",
        "OF MAXIMUM",
        "PER CPU SECOND",
        "REFUSED/S",
        "NOT SENT/S",
        "ERRORS",
        "P50 MS",
        "P99 MS",
        "REFUSED P50 MS",
        "P99 MS",
        "MEMORY MIB",
    ];
    let whole = |value: f64| table::grouped(value.round() as u64);
    let ms = |value: Option<f64>| value.map_or_else(String::new, |value| format!("{value:.1}"));
    let rows = phases.iter().map(|phase| {
        vec![
            phase.name.to_owned(),
            whole(phase.accepted_per_second),
            format!("{:.0} %", phase.of_maximum * 100.0),
            phase.accepted_per_cpu_second.map_or_else(String::new, whole),
            whole(phase.refused_per_second),
            whole(phase.not_sent_per_second),
            table::grouped(phase.errors),
            ms(phase.accepted.p50_ms),
            ms(phase.accepted.p99_ms),
            ms(phase.refused.p50_ms),
            ms(phase.refused.p99_ms),
            phase.memory_bytes.map_or_else(String::new, |bytes| (bytes >> 20).to_string()),
        ]
    });
    let columns: Vec<table::Column<'_>> =
        titles.iter().enumerate().map(|(at, title)| table::Column { title, right: at > 0 }).collect();
    let rows: Vec<Vec<String>> = rows.collect();
    let calm = match phases.last().and_then(|phase| phase.calm_after_s) {
        Some(after) => format!("the first second without a rejection began {after:.2} s after the overload"),
        None => "there was no second without a rejection after the overload".to_owned(),
    };
    format!("{}\n{calm}\n", table::render(&columns, &rows))
}

/// Returns a report for the plot, with the throughput and latency of all phases in a row.
fn picture(phases: &[Phase]) -> Report {
    let subject = Subject {
        title: title(),
        unit: "order",
        writes: &[],
        rate: None,
        seconds: 0.0,
        remarks: text(phases).lines().map(|line| (line.to_owned(), String::new())).collect(),
    };
    let mut report = Report::new(&Recorder::new(&["order"], 1), subject, &Used::default());
    let mut begun = 0.0;
    for phase in phases {
        report.points.extend(phase.points.iter().map(|point| Point { at_s: begun + point.at_s, ..*point }));
        begun = report.points.last().map_or(begun, |point| point.at_s);
    }
    report.per_second = phases.first().map_or(0.0, |phase| phase.accepted_per_second);
    report
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{args::Distribution, scenario::basket::tests::basket};

    #[test]
    fn only_an_overload_rejection_is_no_error() {
        let mut caller = Caller(Rc::new(RefCell::new(basket(Distribution::Uniform, 1))));
        let mut count = |status, body: &[u8]| caller.answered(status, body).count;
        assert_eq!(count(201, b"{}"), Count::DONE);
        assert_eq!(count(503, b"{\"code\":\"OVERLOADED\"}"), Count::REFUSED);
        assert_eq!(count(503, b"{\"code\":\"NO_QUORUM\"}"), Count::ERROR);
        assert_eq!(count(504, b"{\"code\":\"OUTCOME_UNKNOWN\"}"), Count::ERROR);
    }
}
