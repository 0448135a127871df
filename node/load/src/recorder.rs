//! Counts and latencies of a run: per kind of request, for whole sessions, and over time.

use crate::histogram::Histogram;

/// Maximum number of points over time. Longer runs have longer intervals.
const POINTS_MAX: u64 = 600;
/// Minimum length of an interval, in microseconds.
const INTERVAL_US_MIN: u64 = 100_000;
/// Time without a rejection after which an overload counts as over, in microseconds.
const CALM_US: u64 = 1_000_000;
/// Maximum number of bytes of a response that are shown in an error.
const SHOWN_BYTES_MAX: usize = 400;

/// The result of a response, in units of the scenario such as orders or requests.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Count {
    /// Successful units.
    pub done: u64,
    /// Units that the shop rejected, for example because they are out of stock.
    pub refused: u64,
    /// Units that failed, or whose outcome is unknown.
    pub errors: u64,
}

impl Count {
    pub const DONE: Count = Count { done: 1, refused: 0, errors: 0 };
    pub const REFUSED: Count = Count { done: 0, refused: 1, errors: 0 };
    pub const ERROR: Count = Count { done: 0, refused: 0, errors: 1 };
    /// An intermediate response that is not counted.
    pub const NOTHING: Count = Count { done: 0, refused: 0, errors: 0 };

    fn add(&mut self, more: Count) {
        self.done += more.done;
        self.refused += more.refused;
        self.errors += more.errors;
    }
}

/// Figures about one kind of request.
#[derive(Clone)]
pub struct Op {
    pub name: &'static str,
    /// Number of responses.
    pub answers: u64,
    pub count: Count,
    /// Latency without errors.
    pub latency: Histogram,
}

/// One interval of the run.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Point {
    /// End of the interval, in seconds from the start of measuring.
    pub at_s: f64,
    /// Successful units per second.
    pub per_second: f64,
    /// Median latency of the sessions that ended in the interval, in milliseconds.
    pub p50_ms: Option<f64>,
    /// 99th percentile of these latencies, in milliseconds.
    pub p99_ms: Option<f64>,
}

/// The points over time, and the current interval.
struct Series {
    interval_us: u64,
    end_us: u64,
    done: u64,
    latency: Histogram,
    points: Vec<Point>,
}

impl Series {
    fn advance(&mut self, now_us: u64) {
        while now_us >= self.end_us && (self.points.len() as u64) < 2 * POINTS_MAX {
            let ms = |share| self.latency.quantile_us(share).map(|us| us as f64 / 1e3);
            self.points.push(Point {
                at_s: self.end_us as f64 / 1e6,
                per_second: self.done as f64 * 1e6 / self.interval_us as f64,
                p50_ms: ms(0.5),
                p99_ms: ms(0.99),
            });
            self.latency.clear();
            self.done = 0;
            self.end_us += self.interval_us;
        }
    }
}

/// All figures of a run. Times are in microseconds from the start of measuring.
pub struct Recorder {
    /// Latency of whole sessions, without errors.
    pub sessions: Histogram,
    /// Latency of the sessions since the end of the last period.
    pub period: Histogram,
    /// Figures per kind of request.
    pub ops: Vec<Op>,
    /// Results of all sessions that count. In an open loop these were due while measuring, whenever
    /// the response arrived.
    pub total: Count,
    /// Results of all responses that arrived while measuring, whenever their session was due. This
    /// is the work that the nodes did in that time.
    pub in_time: Count,
    /// Time of the last success.
    pub last_done_us: u64,
    /// Latency of rejected sessions, if they are recorded separately.
    pub refusals: Option<Histogram>,
    /// Time of the last rejection. `calm_after_us` is the time of the last one before a second
    /// without any.
    last_refused_us: u64,
    calm_after_us: Option<u64>,
    /// Message of the first error.
    pub first_error: Option<String>,
    /// Whether a fault is in progress. Failures and latencies then count only in `fault_errors` and
    /// `fault_sessions`.
    pub is_faulty: bool,
    pub fault_errors: u64,
    pub fault_sessions: Histogram,
    series: Series,
}

impl Recorder {
    /// Prepares for a run that is measured for about `seconds` seconds.
    pub fn new(ops: &[&'static str], seconds: u64) -> Recorder {
        let interval_us = (seconds * 1_000_000 / POINTS_MAX).max(INTERVAL_US_MIN);
        let op = |name: &&'static str| Op { name, answers: 0, count: Count::default(), latency: Histogram::default() };
        Recorder {
            sessions: Histogram::default(),
            period: Histogram::default(),
            ops: ops.iter().map(op).collect(),
            total: Count::default(),
            in_time: Count::default(),
            last_done_us: 0,
            refusals: None,
            last_refused_us: 0,
            calm_after_us: None,
            first_error: None,
            is_faulty: false,
            fault_errors: 0,
            fault_sessions: Histogram::default(),
            series: Series {
                interval_us,
                end_us: interval_us,
                done: 0,
                latency: Histogram::default(),
                points: Vec::new(),
            },
        }
    }

    /// Records the latency of rejections separately, so that fast rejections do not improve the
    /// latency of successes.
    pub fn apart(self) -> Recorder {
        Recorder { refusals: Some(Histogram::default()), ..self }
    }

    /// Returns the time of the last rejection before the first second without any, or `None` if
    /// there was no such second by `end_us`.
    pub fn calm_after_us(&self, end_us: u64) -> Option<u64> {
        self.calm_after_us.or_else(|| (end_us >= self.last_refused_us + CALM_US).then_some(self.last_refused_us))
    }

    /// Records the response to a request of kind `op`. `now_us` is `None` if it arrived before or
    /// after measuring. `counts` is false if its session was not due while measuring.
    pub fn answer(&mut self, op: usize, count: Count, took_us: u64, now_us: Option<u64>, counts: bool) {
        if self.is_faulty && count.refused + count.errors > 0 {
            self.fault_errors += count.refused + count.errors;
            return;
        }
        if let Some(now_us) = now_us {
            self.ops[op].answers += 1;
            self.in_time.add(count);
            if count.refused > 0 {
                self.calm_after_us = self.calm_after_us(now_us);
                self.last_refused_us = now_us;
            }
            if count.done > 0 {
                self.series.advance(now_us);
                self.series.done += count.done;
                self.last_done_us = self.last_done_us.max(now_us);
            }
        }
        if counts {
            let op = &mut self.ops[op];
            op.count.add(count);
            self.total.add(count);
            if count.errors == 0 && !self.is_faulty {
                op.latency.record(took_us);
            }
        }
    }

    /// Records a rejected session. Returns false if rejections are not recorded separately.
    pub fn refusal(&mut self, took_us: u64) -> bool {
        self.refusals.as_mut().map(|refusals| refusals.record(took_us)).is_some()
    }

    /// Records a session without errors.
    pub fn session(&mut self, took_us: u64, now_us: Option<u64>) {
        if self.is_faulty {
            return self.fault_sessions.record(took_us);
        }
        self.sessions.record(took_us);
        self.period.record(took_us);
        if let Some(now_us) = now_us {
            self.series.advance(now_us);
            self.series.latency.record(took_us);
        }
    }

    /// Records a request without a response.
    pub fn fail(&mut self, error: &str) {
        if self.is_faulty {
            self.fault_errors += 1;
        } else {
            self.fail_regardless(error);
        }
    }

    /// Records a failure as an error, even during a fault.
    pub fn fail_regardless(&mut self, error: &str) {
        self.total.errors += 1;
        self.first_error.get_or_insert_with(|| error.to_owned());
    }

    /// Keeps an error response for the report, if it is the first error.
    pub fn note(&mut self, status: u16, body: &[u8]) {
        if self.is_faulty {
            return;
        }
        let shown = &body[..body.len().min(SHOWN_BYTES_MAX)];
        self.first_error.get_or_insert_with(|| format!("{status}: {}", String::from_utf8_lossy(shown)));
    }

    /// Records a session that was due but had no response at the end of the run, with the time for
    /// which it has waited.
    pub fn unanswered(&mut self, waited_us: u64) {
        self.sessions.record(waited_us);
        self.period.record(waited_us);
        self.fail("no response when the run ended");
    }

    /// Completes the intervals up to the end of the run.
    pub fn finish(&mut self, end_us: u64) {
        self.series.advance(end_us);
    }

    /// Returns the points over time.
    pub fn points(&self) -> &[Point] {
        &self.series.points
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn successes_are_counted_in_their_interval() {
        let mut recorder = Recorder::new(&["a"], 1);
        for (now_us, took_us) in [(10_000, 1_000), (99_999, 3_000), (250_000, 5_000)] {
            recorder.answer(0, Count::DONE, took_us, Some(now_us), true);
            recorder.session(took_us, Some(now_us));
        }
        recorder.answer(0, Count::ERROR, 9, Some(260_000), true);
        recorder.finish(300_000);
        recorder.answer(0, Count::DONE, 60_000, None, true);
        recorder.session(60_000, None);
        let points: Vec<(f64, f64, Option<f64>)> =
            recorder.points().iter().map(|point| (point.at_s, point.per_second, point.p99_ms)).collect();
        assert_eq!(points, [(0.1, 20.0, Some(3.0)), (0.2, 0.0, None), (0.3, 10.0, Some(5.0))]);
        assert_eq!((recorder.ops[0].answers, recorder.ops[0].latency.count(), recorder.last_done_us), (4, 4, 250_000));
        assert_eq!(recorder.total, Count { done: 4, refused: 0, errors: 1 });
        assert_eq!((recorder.in_time, recorder.sessions.count()), (Count { done: 3, refused: 0, errors: 1 }, 4));
        // A session that was due before measuring, but was answered while measuring, counts as work
        // of the nodes and not as a due session.
        recorder.answer(0, Count::DONE, 900_000, Some(290_000), false);
        assert_eq!((recorder.in_time.done, recorder.total.done, recorder.ops[0].latency.count()), (4, 4, 4));
    }

    #[test]
    fn an_overload_ends_with_the_first_second_without_a_rejection() {
        let mut recorder = Recorder::new(&["a"], 9);
        assert_eq!(recorder.calm_after_us(999_999), None);
        for now_us in [10_000, 1_009_999, 2_500_000] {
            assert_eq!(recorder.calm_after_us, None);
            recorder.answer(0, Count::REFUSED, 1, Some(now_us), true);
        }
        assert_eq!(recorder.calm_after_us(9_000_000), Some(1_009_999));
    }

    /// scylladb/scylla-cluster-tests#6553: work failed because of a fault, and was blamed for it.
    #[test]
    fn what_happens_during_a_fault_counts_apart() {
        let mut recorder = Recorder::new(&["a"], 9);
        for is_faulty in [true, false] {
            recorder.is_faulty = is_faulty;
            recorder.note(503, b"");
            recorder.fail("no connection");
            for count in [Count::DONE, Count::REFUSED, Count::ERROR] {
                recorder.answer(0, count, 1, Some(0), true);
            }
            recorder.session(1, Some(0));
            assert_eq!(recorder.first_error.is_none(), is_faulty);
        }
        assert_eq!(recorder.total, Count { done: 2, refused: 1, errors: 2 });
        assert_eq!((recorder.fault_errors, recorder.fault_sessions.count(), recorder.period.count()), (3, 1, 1));
    }

    /// PragmaticFlow/NBomber#683: the report of a long run ended after twelve minutes.
    #[test]
    fn the_points_cover_a_month() {
        let seconds = 30 * 86_400;
        let mut recorder = Recorder::new(&["a"], seconds);
        recorder.finish(seconds * 1_000_000);
        assert_eq!(recorder.points().last().map(|point| point.at_s), Some(seconds as f64));
    }

    #[test]
    fn the_number_of_points_is_bounded() {
        let mut recorder = Recorder::new(&["a"], 86_400);
        recorder.answer(0, Count::DONE, 1, Some(u64::MAX / 2), true);
        assert!(recorder.points().len() as u64 <= 2 * POINTS_MAX);
    }
}
