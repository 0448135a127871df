//! The report of one run: tables for people, and one line of JSON for programs.

use agora_client::table;
use serde::Serialize;

use crate::{
    histogram::Histogram,
    nodes::{NodeUse, Used},
    recorder::{Point, Recorder},
};

/// Stages of a write within a node, in order.
const STAGES: [&str; 6] = ["decide", "queue", "append", "commit", "apply", "answer"];

/// Percentiles and maximum of latencies in milliseconds; `None` if nothing was counted.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize)]
pub struct Quantiles {
    pub p50_ms: Option<f64>,
    pub p95_ms: Option<f64>,
    pub p99_ms: Option<f64>,
    pub p999_ms: Option<f64>,
    pub max_ms: Option<f64>,
}

impl Quantiles {
    /// Returns the latencies of a histogram.
    pub fn of(histogram: &Histogram) -> Quantiles {
        let ms = |us: u64| us as f64 / 1_000.0;
        let quantile = |share| histogram.quantile_us(share).map(ms);
        Quantiles {
            p50_ms: quantile(0.5),
            p95_ms: quantile(0.95),
            p99_ms: quantile(0.99),
            p999_ms: quantile(0.999),
            max_ms: histogram.max_us().map(ms),
        }
    }
}

/// Figures about one kind of request.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct OpFigures {
    pub name: &'static str,
    /// Responses per second.
    pub per_second: f64,
    /// Number of requests that the shop rejected.
    pub refused: u64,
    /// Number of failures and unexpected responses.
    pub errors: u64,
    /// Latency without errors.
    #[serde(flatten)]
    pub latency: Quantiles,
}

/// Figures about one node.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct NodeFigures {
    /// Position in the list of addresses, from 1.
    pub node: usize,
    /// Whether the node was the leader at the end.
    pub leads: Option<bool>,
    /// Processor time per order (or request), in microseconds.
    pub cpu_us: Option<f64>,
    /// Bytes that the kernel wrote to disk per order (or request).
    pub disk_bytes: Option<f64>,
    /// Orders (or requests) per fsync.
    pub per_fsync: Option<f64>,
    /// Memory in use at the end.
    pub memory_bytes: Option<u64>,
}

/// Figures about one part of a run.
#[derive(Clone, Debug, Serialize)]
pub struct PeriodFigures {
    /// End of the period, from the start of measuring.
    pub until_s: f64,
    pub per_second: f64,
    #[serde(flatten)]
    pub latency: Quantiles,
    pub errors: u64,
    /// Processor time of all nodes for each successful unit.
    pub cpu_us: Option<f64>,
    /// Mean memory of the largest node.
    pub memory_bytes: Option<u64>,
    pub memory_bytes_max: Option<u64>,
    /// Size of the files of all rows of a node at the end of the period, including the feed.
    pub row_disk_bytes: Option<f64>,
    /// Number of log entries that the feed on the nodes covers, without its archive.
    pub feed_entries: Option<u64>,
}

/// Time that requests spend in one stage.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Stage {
    pub name: &'static str,
    /// Mean over all requests, including those that do not pass this stage, in microseconds.
    pub mean_us: f64,
    /// Median over the requests that pass this stage.
    pub p50_us: Option<f64>,
    /// 99th percentile over the requests that pass this stage.
    pub p99_us: Option<f64>,
}

/// Description of a run, for its report.
#[derive(Clone, Debug)]
pub struct Subject {
    /// The command line, such as `agora bench orders --distribution hot …`.
    pub title: String,
    /// Name of the counted unit, in the singular.
    pub unit: &'static str,
    /// Kinds of requests that write.
    pub writes: &'static [usize],
    /// Intended sessions per second.
    pub rate: Option<f64>,
    /// Measured time in seconds.
    pub seconds: f64,
    /// Name and value of additional results of the scenario.
    pub remarks: Vec<(String, String)>,
}

/// The report, which is also the line of `--json`. Unknown figures are null.
#[derive(Clone, Debug, Serialize)]
pub struct Report {
    /// Accepted orders per second; null if the run counts another unit.
    pub orders_per_second: Option<f64>,
    /// Time to the last response of a session, from when it was due (open loop) or sent (closed
    /// loop).
    #[serde(flatten)]
    pub latency: Quantiles,
    /// Processor time of all nodes per order (or request), in microseconds.
    pub cpu_us_per_order: Option<f64>,
    /// Orders (or requests) per fsync, as the mean over the nodes.
    pub orders_per_fsync: Option<f64>,
    /// Number of failures and unexpected responses.
    pub errors: u64,
    /// Name of the counted unit. All figures "per order" are per one of these.
    pub unit: &'static str,
    /// Successful units per second.
    pub per_second: f64,
    /// Intended units per second in an open loop.
    pub rate: Option<f64>,
    /// Measured time in seconds.
    pub seconds: f64,
    /// Number of units that the shop rejected.
    pub refused: u64,
    /// Errors as a share of all units, from 0 to 1.
    pub error_share: Option<f64>,
    pub mean_ms: Option<f64>,
    /// Orders per log entry.
    pub orders_per_entry: Option<f64>,
    /// Bytes written to the log of one node.
    pub log_bytes_per_order: Option<f64>,
    /// Bytes of keys and values written to the rows of one node.
    pub row_bytes_per_order: Option<f64>,
    /// Bytes that the kernel wrote to disk, as the mean over the nodes.
    pub disk_bytes_per_order: Option<f64>,
    /// Processor time of the generator.
    pub generator_cpu_us_per_order: Option<f64>,
    /// Figures per kind of request.
    pub operations: Vec<OpFigures>,
    /// Figures per node.
    pub nodes: Vec<NodeFigures>,
    /// Empty without `--period`.
    pub periods: Vec<PeriodFigures>,
    /// Time per stage of a write, or of a read if the run has no writes. The means add up to the
    /// mean latency of the client.
    pub stages: Vec<Stage>,
    /// Name and value of additional results of the scenario.
    pub remarks: Vec<(String, String)>,
    /// The command line.
    pub title: String,
    /// Whether the run contains writes.
    #[serde(skip)]
    pub writes: bool,
    /// Throughput and latency over time, for the plot.
    #[serde(skip)]
    pub points: Vec<Point>,
    /// Pairs of percentile and latency in milliseconds, for the plot.
    #[serde(skip)]
    pub curve: Vec<(f64, f64)>,
    /// Message of the first error.
    #[serde(skip)]
    pub first_error: Option<String>,
}

fn rounded(value: f64) -> f64 {
    (value * 1_000.0).round() / 1_000.0
}

impl Report {
    /// Calculates the report from the recorded responses and the resources used.
    pub fn new(recorder: &Recorder, subject: Subject, used: &Used) -> Report {
        // The cheap rejections of an overload must not lower the cost of a success.
        let refused = if recorder.refusals.is_some() { 0 } else { recorder.in_time.refused };
        let decided = (recorder.in_time.done + refused) as f64;
        let each = |value: Option<f64>| value.filter(|_| decided > 0.0).map(|value| rounded(value / decided));
        let per = |value: Option<f64>| value.filter(|value| *value > 0.0).map(|value| rounded(decided / value));
        let per_second = rounded(recorder.in_time.done as f64 / subject.seconds.max(1e-9));
        let node = |(at, node): (usize, &NodeUse)| NodeFigures {
            node: at + 1,
            leads: node.leads,
            cpu_us: each(node.cpu_us),
            disk_bytes: each(node.disk_bytes),
            per_fsync: per(node.fsyncs),
            memory_bytes: node.memory_bytes,
        };
        let op = |op: &crate::recorder::Op| OpFigures {
            name: op.name,
            per_second: rounded(op.answers as f64 / subject.seconds.max(1e-9)),
            refused: op.count.refused,
            errors: op.count.errors,
            latency: Quantiles::of(&op.latency),
        };
        let all = recorder.total.done + recorder.total.refused + recorder.total.errors;
        Report {
            orders_per_second: (subject.unit == "order").then_some(per_second),
            latency: Quantiles::of(&recorder.sessions),
            cpu_us_per_order: each(used.cpu_us()),
            orders_per_fsync: per(used.fsyncs()),
            errors: recorder.total.errors,
            error_share: (all > 0).then(|| recorder.total.errors as f64 / all as f64),
            periods: Vec::new(),
            unit: subject.unit,
            per_second,
            rate: subject.rate,
            seconds: rounded(subject.seconds),
            refused: recorder.total.refused,
            mean_ms: recorder.sessions.mean_us().map(|us| rounded(us / 1_000.0)),
            orders_per_entry: per(used.entries),
            log_bytes_per_order: each(used.log_bytes),
            row_bytes_per_order: each(used.row_bytes),
            disk_bytes_per_order: each(used.disk_bytes()),
            generator_cpu_us_per_order: each(used.generator_cpu_us),
            operations: recorder.ops.iter().map(op).collect(),
            nodes: used.nodes.iter().enumerate().map(node).collect(),
            stages: stages(recorder, subject.writes, used),
            remarks: subject.remarks,
            title: subject.title,
            writes: !subject.writes.is_empty(),
            points: recorder.points().to_vec(),
            curve: curve(&recorder.sessions),
            first_error: recorder.first_error.clone(),
        }
    }

    /// Returns the line of `--json`.
    pub fn json(&self) -> String {
        serde_json::to_string(self).expect("figures are JSON")
    }

    /// Returns name and value of each figure, for tables.
    pub fn figures(&self) -> Vec<(String, String)> {
        let unit = self.unit;
        let number = |value: Option<f64>, unit: &str| {
            value.map_or_else(|| "not available".to_owned(), |value| format!("{value:.2}{unit}"))
        };
        let bytes = |value: Option<f64>| {
            value.map_or_else(
                || "not available".to_owned(),
                |value| format!("{} B", table::grouped(value.round() as u64)),
            )
        };
        let mut rows = vec![(format!("{unit}s per second"), table::grouped(self.per_second.round() as u64))];
        if let Some(rate) = self.rate {
            rows.push(("scheduled per second".to_owned(), table::grouped(rate.round() as u64)));
        }
        rows.extend([
            ("p50".to_owned(), number(self.latency.p50_ms, " ms")),
            ("p95".to_owned(), number(self.latency.p95_ms, " ms")),
            ("p99".to_owned(), number(self.latency.p99_ms, " ms")),
            ("p99.9".to_owned(), number(self.latency.p999_ms, " ms")),
            ("longest".to_owned(), number(self.latency.max_ms, " ms")),
            (format!("CPU per {unit}, all nodes"), number(self.cpu_us_per_order, " µs")),
            (format!("CPU per {unit}, generator"), number(self.generator_cpu_us_per_order, " µs")),
        ]);
        let of_writes = [
            (format!("{unit}s per entry"), number(self.orders_per_entry, "")),
            (format!("{unit}s per fsync"), number(self.orders_per_fsync, "")),
            (format!("log per {unit}, each node"), bytes(self.log_bytes_per_order)),
            (format!("rows per {unit}, each node"), bytes(self.row_bytes_per_order)),
        ];
        rows.extend(of_writes.into_iter().filter(|_| self.writes));
        rows.extend([
            ("refused".to_owned(), table::grouped(self.refused)),
            ("errors".to_owned(), table::grouped(self.errors)),
        ]);
        rows.extend(self.error_share.map(|share| ("share of errors".to_owned(), format!("{:.4} %", share * 100.0))));
        rows.extend(self.remarks.iter().cloned());
        rows
    }

    /// Returns the report as tables.
    pub fn text(&self) -> String {
        let figures: Vec<Vec<String>> = self.figures().into_iter().map(|(name, value)| vec![name, value]).collect();
        let mut out = table::render(&[table::words("FIGURE"), table::figures("VALUE")], &figures);
        let shown =
            |value: Option<f64>, digits: usize| value.map_or_else(String::new, |value| format!("{value:.digits$}"));
        if self.operations.len() > 1 {
            let rows = self.operations.iter().map(|op| {
                let latency = &op.latency;
                let mut row = vec![op.name.to_owned(), table::grouped(op.per_second.round() as u64)];
                let all = [latency.p50_ms, latency.p95_ms, latency.p99_ms, latency.p999_ms, latency.max_ms];
                row.extend(all.map(|ms| shown(ms, 2)));
                row.extend([table::grouped(op.refused), table::grouped(op.errors)]);
                row
            });
            let titles =
                ["REQUEST", "PER SECOND", "P50 MS", "P95 MS", "P99 MS", "P99.9 MS", "LONGEST MS", "REFUSED", "ERRORS"];
            out.push('\n');
            out.push_str(&titled(&titles, 1, &rows.collect::<Vec<_>>()));
        }
        if self.nodes.iter().any(|node| node.cpu_us.is_some() || node.per_fsync.is_some()) {
            let rows = self.nodes.iter().map(|node| {
                let role = node.leads.map_or("", |leads| if leads { "leader" } else { "follower" });
                vec![
                    node.node.to_string(),
                    role.to_owned(),
                    shown(node.cpu_us, 1),
                    shown(node.per_fsync, 1),
                    node.disk_bytes.map_or_else(String::new, |bytes| table::grouped(bytes.round() as u64)),
                    node.memory_bytes.map_or_else(String::new, |bytes| format!("{}", bytes >> 20)),
                ]
            });
            let unit = self.unit.to_uppercase();
            let (cpu, fsync, disk) = (format!("CPU µs/{unit}"), format!("{unit}S/FSYNC"), format!("DISK BYTES/{unit}"));
            out.push('\n');
            let titles = ["NODE", "ROLE", &cpu, &fsync, &disk, "MEMORY MIB"];
            out.push_str(&titled(&titles, 2, &rows.collect::<Vec<_>>()));
        }
        if !self.stages.is_empty() {
            let total: f64 = self.stages.iter().map(|stage| stage.mean_us).sum();
            let rows = self.stages.iter().map(|stage| {
                vec![
                    stage.name.to_owned(),
                    format!("{:.0}", stage.mean_us),
                    format!("{:.0} %", stage.mean_us * 100.0 / total.max(1e-9)),
                    shown(stage.p50_us, 0),
                    shown(stage.p99_us, 0),
                ]
            });
            out.push('\n');
            let title = format!("WHERE THE TIME OF ONE {} GOES", if self.writes { "WRITE" } else { "READ" });
            let titles = [title.as_str(), "MEAN µS", "SHARE", "P50 µS", "P99 µS"];
            out.push_str(&titled(&titles, 1, &rows.collect::<Vec<_>>()));
        }
        if !self.periods.is_empty() {
            out.push('\n');
            out.push_str(&periods(&self.periods));
        }
        out
    }
}

fn periods(periods: &[PeriodFigures]) -> String {
    let shown = |value: Option<f64>| value.map_or_else(String::new, |value| format!("{value:.1}"));
    let mib = |bytes: Option<f64>| shown(bytes.map(|bytes| bytes / f64::from(1 << 20)));
    let rows = periods.iter().map(|period| {
        let mut row = vec![period.until_s.to_string(), table::grouped(period.errors)];
        row.extend([Some(period.per_second), period.latency.p50_ms, period.latency.p99_ms, period.cpu_us].map(shown));
        row.extend([period.memory_bytes, period.memory_bytes_max].map(|bytes| mib(bytes.map(|bytes| bytes as f64))));
        row.extend([mib(period.row_disk_bytes), period.feed_entries.map_or_else(String::new, table::grouped)]);
        row
    });
    let titles = [
        "UNTIL S",
        "ERRORS",
        "PER SECOND",
        "P50 MS",
        "P99 MS",
        "CPU µS",
        "MEMORY MIB",
        "PEAK MIB",
        "ROWS MIB",
        "FEED ENTRIES",
    ];
    titled(&titles, 0, &rows.collect::<Vec<_>>())
}

/// Renders a table whose first `words` columns contain text and are aligned to the left.
fn titled(titles: &[&str], words: usize, rows: &[Vec<String>]) -> String {
    let columns: Vec<table::Column<'_>> =
        titles.iter().enumerate().map(|(at, title)| table::Column { title, right: at >= words }).collect();
    table::render(&columns, rows)
}

/// Returns the points of the latency curve. They become denser towards the slowest requests, as far
/// as there are enough requests.
fn curve(histogram: &Histogram) -> Vec<(f64, f64)> {
    const STEPS_PER_DECADE: u32 = 24;
    let decades = (histogram.count().max(1) as f64).log10();
    let steps = (decades * f64::from(STEPS_PER_DECADE)) as u32;
    let at = |step: u32| 1.0 - 10_f64.powf(-f64::from(step) / f64::from(STEPS_PER_DECADE));
    let point = |share: f64| histogram.quantile_us(share.max(1e-9)).map(|us| (share, us as f64 / 1_000.0));
    (0..=steps).filter_map(|step| point(at(step))).collect()
}

/// Returns the time per stage. Means are per request of the client, and add up to its mean latency.
fn stages(recorder: &Recorder, writes: &[usize], used: &Used) -> Vec<Stage> {
    let of_writes = !writes.is_empty();
    let (count, node_us) = if of_writes { used.writes } else { used.reads };
    let ops = recorder.ops.iter().enumerate().filter(|(at, _)| !of_writes || writes.contains(at));
    let (mut answers, mut client_us) = (0.0, 0.0);
    for (_, op) in ops {
        answers += op.latency.count() as f64;
        client_us += op.latency.mean_us().unwrap_or(0.0) * op.latency.count() as f64;
    }
    if count <= 0.0 || answers <= 0.0 {
        return Vec::new();
    }
    let (client_us, node_us) = (client_us / answers, node_us / count);
    let outside = Stage {
        name: "outside: network, kernel, generator",
        mean_us: (client_us - node_us).max(0.0),
        p50_us: None,
        p99_us: None,
    };
    let Some(submit) = used.stages.get("submit").filter(|_| of_writes) else {
        return vec![outside, Stage { name: "in the node", mean_us: node_us, p50_us: None, p99_us: None }];
    };
    // The stages include the writes of jobs, such as mails, for which no client waits.
    let client_share = count / submit.count().max(count);
    let sum = |name: &str| used.stages.get(name).map_or(0.0, |stage| stage.sum_us() * client_share);
    let one = |name: &'static str, of: &str, us: f64| {
        let stage = used.stages.get(of);
        let quantile = |share| stage.and_then(|stage| stage.quantile_us(share));
        Stage { name, mean_us: (us / count).max(0.0), p50_us: quantile(0.5), p99_us: quantile(0.99) }
    };
    // The time of HTTP is everything except the write. Its percentiles are those of receiving the
    // request, because sending the response does not wait.
    let http = one("http", "receive", node_us * count - sum("submit"));
    // A forwarded write is decided by the leader, which measures that time itself. The rest is the
    // way there and back.
    let forward_us = (sum("forward") - sum("serve")) / count;
    let forward = Stage { name: "forward, there and back", mean_us: forward_us.max(0.0), p50_us: None, p99_us: None };
    let mut all = vec![outside, http, forward];
    all.extend(STAGES.map(|name| one(name, name, sum(name))));
    let known: f64 = all.iter().map(|stage| stage.mean_us).sum();
    all.push(Stage { name: "rest", mean_us: (client_us - known).max(0.0), p50_us: None, p99_us: None });
    all
}

/// Returns the command line without options for the nodes, the keys and the output.
pub fn title() -> String {
    let words: Vec<String> = std::env::args().skip(1).collect();
    let mut kept = vec!["agora".to_owned()];
    let mut words = words.into_iter();
    while let Some(word) = words.next() {
        let name = word.split('=').next().unwrap_or_default();
        match name {
            "--json" => {}
            "--plot" | "--shop-key" | "--admin-key" | "--config" | "--endpoints" => {
                if !word.contains('=') {
                    words.next();
                }
            }
            _ => kept.push(word),
        }
    }
    kept.join(" ")
}

#[cfg(test)]
pub mod tests {
    use super::*;
    use crate::{
        nodes::{Reading, tests::reading},
        recorder::Count,
    };

    /// A report of a thousand orders.
    pub fn report() -> Report {
        let mut recorder = Recorder::new(&["order", "payment"], 2);
        for us in 1..=900_u64 {
            recorder.answer(0, Count::DONE, us * 10, Some(us * 2_000), true);
            recorder.session(us * 10, Some(us * 2_000));
        }
        for _ in 0..100 {
            recorder.answer(0, Count::REFUSED, 20, Some(1_900_000), true);
        }
        recorder.fail("gone & <away>");
        recorder.finish(2_000_000);
        let used = Used::between(&reading(0, 0), &reading(1_000, 20_000));
        Report::new(&recorder, subject(), &used)
    }

    fn subject() -> Subject {
        Subject {
            title: "agora bench orders".to_owned(),
            unit: "order",
            writes: &[0, 1],
            rate: None,
            seconds: 2.0,
            remarks: Vec::new(),
        }
    }

    #[test]
    fn json_begins_with_the_documented_keys() {
        let json = report().json();
        let begins = concat!(
            r#"{"orders_per_second":450.0,"p50_ms":4.5,"p95_ms":8.57"#,
            r#"5,"p99_ms":8.959,"p999_ms":9.0,"max_ms":9.0,"#,
            r#""cpu_us_per_order":60.0,"orders_per_fsync":10.0,"errors":1,"unit":"order","#
        );
        let value: serde_json::Value = serde_json::from_str(&json).unwrap();
        let keys = |text: &str| -> Vec<String> {
            text.split(',').filter_map(|pair| pair.split_once(':')).map(|(key, _)| key.replace('{', "")).collect()
        };
        assert_eq!(keys(&json)[..10], keys(begins)[..10], "{json}");
        assert_eq!(value["orders_per_second"], 450.0);
        assert_eq!(value["cpu_us_per_order"], 60.0);
        assert_eq!(value["orders_per_fsync"], 10.0);
        assert_eq!(value["orders_per_entry"], 5.0);
        assert_eq!(value["log_bytes_per_order"], 300.0);
        assert_eq!(value["disk_bytes_per_order"], 5_000.0);
        assert_eq!(value["row_bytes_per_order"], 1_000.0);
        assert_eq!(value["nodes"][1]["leads"], true);
        assert_eq!(value["nodes"][1]["cpu_us"], 20.0);
        assert_eq!(value["operations"][0]["refused"], 100);
        assert!((value["p50_ms"].as_f64().unwrap() - 4.5).abs() < 0.05, "{json}");
    }

    #[test]
    fn unknown_figures_are_null_and_shown_as_not_available() {
        let recorder = Recorder::new(&["order"], 1);
        let used = Used::between(&Reading::default(), &Reading::default());
        let report = Report::new(&recorder, subject(), &used);
        let json: serde_json::Value = serde_json::from_str(&report.json()).unwrap();
        for key in ["p50_ms", "p999_ms", "max_ms", "cpu_us_per_order", "orders_per_fsync", "row_bytes_per_order"] {
            assert!(json[key].is_null(), "{key}");
        }
        assert!(report.text().contains("orders per fsync"), "{}", report.text());
        assert!(report.text().contains("not available\n"), "{}", report.text());
        assert!(report.stages.is_empty());
    }

    #[test]
    fn stages_add_up_to_the_latency_of_the_client() {
        let mut recorder = Recorder::new(&["order"], 1);
        for _ in 0..10 {
            recorder.answer(0, Count::DONE, 3_000, Some(1), true);
        }
        let mut used = Used::between(&reading(0, 0), &reading(1_000, 1));
        let stages_without = stages(&recorder, &[0], &used);
        assert_eq!(stages_without.len(), 2, "nodes that keep no time of writes");
        // The stage `decide` takes the whole time of the write.
        used.stages.insert("submit".to_owned(), used.stages["decide"].clone());
        let stages = stages(&recorder, &[0], &used);
        let mean = |name: &str| stages.iter().find(|stage| stage.name.starts_with(name)).map(|stage| stage.mean_us);
        let near = |name: &str, us: f64| assert!((mean(name).unwrap() - us).abs() < 1.0, "{name}: {stages:?}");
        near("outside", 1_000.0);
        near("http", 1_900.0);
        near("forward", 0.0);
        near("decide", 100.0);
        near("rest", 0.0);
        assert!((stages.iter().map(|stage| stage.mean_us).sum::<f64>() - 3_000.0).abs() < 1.0);
    }

    #[test]
    fn writes_of_jobs_do_not_reduce_the_time_of_http() {
        let mut recorder = Recorder::new(&["order"], 1);
        recorder.answer(0, Count::DONE, 3_000, Some(1), true);
        let mut used = Used::between(&reading(0, 0), &reading(1_000, 1));
        // Of 3,000 writes that take 100 µs, 1,000 belong to requests that take 150 µs.
        used.stages.insert("submit".to_owned(), used.stages["decide"].clone());
        used.writes = (1_000.0, 150_000.0);

        let stages = stages(&recorder, &[0], &used);
        assert!((stages[1].mean_us - 50.0).abs() < 1.0, "{stages:?}");
    }

    #[test]
    fn tables_contain_every_figure() {
        let text = report().text();
        for words in [
            "orders per second",
            "p99.9",
            "REQUEST",
            "payment",
            "ORDERS/FSYNC",
            "leader",
            "WHERE THE TIME OF ONE WRITE GOES",
        ] {
            assert!(text.contains(words), "{words} is missing in\n{text}");
        }
        assert!(text.lines().all(|line| line == line.trim_end()));
    }

    /// locustio/locust#384: failures were divided by the successes instead of all requests.
    #[test]
    fn the_share_of_errors_is_that_of_all_units() {
        assert_eq!(report().error_share, Some(1.0 / 1_001.0));
    }
}
