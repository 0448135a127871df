//! `--period`: figures for each part of a long run, which show whether the nodes slow down or grow.

use std::time::Duration;

use tokio::time::Instant;

use crate::{
    engine::Shared,
    ground::Ground,
    nodes::{Reading, Used},
    recorder::Count,
    report::{PeriodFigures, Quantiles},
    telemetry,
};

/// Memory rises and falls with each flush, so a period reports the mean of samples at this interval.
const SAMPLE_INTERVAL: Duration = Duration::from_millis(500);
const FEED_TIMEOUT: Duration = Duration::from_secs(3);

pub struct PeriodLog {
    length: Duration,
    started: Instant,
    /// Time, results and resources at the start of the current period.
    since: (Instant, Count, Reading),
    sampled: Instant,
    /// Samples of the largest node in the current period, in bytes.
    memory: Vec<u64>,
    pub figures: Vec<PeriodFigures>,
}

impl PeriodLog {
    pub fn new(seconds: u64, started: Instant, reading: Reading) -> PeriodLog {
        let (length, since) = (Duration::from_secs(seconds), (started, Count::NOTHING, reading));
        PeriodLog { length, started, since, sampled: started, memory: Vec::new(), figures: Vec::new() }
    }

    /// Samples the memory, and closes the period if it is over. The caller closes the last one.
    pub async fn tick(&mut self, shared: &Shared, ground: &Ground) {
        if self.sampled.elapsed() >= SAMPLE_INTERVAL {
            self.sampled = Instant::now();
            self.memory.extend(ground.pids.borrow().iter().filter_map(|pid| telemetry::memory_bytes(*pid)).max());
        }
        let end = self.length * (self.figures.len() as u32 + 1);
        if self.started.elapsed() >= end && end.as_secs() < ground.load.seconds {
            // Processor time is read last, at the same moment as the results.
            let feed = feed_entries(ground).await;
            self.close(shared, ground.read().await, feed, Instant::now());
        }
    }

    pub fn close(&mut self, shared: &Shared, reading: Reading, feed_entries: Option<u64>, now: Instant) {
        let count = shared.look(|recorder| Count { errors: recorder.total.errors, ..recorder.in_time });
        let ((begun, before, earlier), memory) = (&self.since, std::mem::take(&mut self.memory));
        let done = (count.done - before.done) as f64;
        self.figures.push(PeriodFigures {
            until_s: (now - self.started).as_secs_f64().round(),
            per_second: done / (now - *begun).as_secs_f64().max(1e-9),
            latency: Quantiles::of(&shared.take_period()),
            errors: count.errors - before.errors,
            cpu_us: Used::between(earlier, &reading).cpu_us().filter(|_| done > 0.0).map(|us| us / done),
            memory_bytes: memory.iter().sum::<u64>().checked_div(memory.len() as u64),
            memory_bytes_max: memory.iter().max().copied(),
            row_disk_bytes: reading.row_disk_bytes(),
            feed_entries,
        });
        self.since = (now, count, reading);
    }
}

/// Returns `None` without the admin key, and before release 0.8.
pub async fn feed_entries(ground: &Ground) -> Option<u64> {
    let feed = ground.admin(FEED_TIMEOUT).ok()?.get("/api/v2/cluster/feed-retention").await.ok()?.body;
    feed["head_index"].as_u64()?.checked_sub(feed["archived_through_index"].as_u64().unwrap_or(0))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::recorder::Recorder;

    /// Hyperfoil/Hyperfoil#626: a run without responses had no report.
    #[test]
    fn a_period_without_responses_does_not_repeat_the_figures_before_it() {
        let mut recorder = Recorder::new(&["order"], 4);
        recorder.answer(0, Count::DONE, 5_000, Some(0), true);
        recorder.session(5_000, Some(0));
        recorder.fail("no connection");
        let (shared, start) = (Shared::new(recorder, None), Instant::now());
        let mut log = PeriodLog::new(2, start, Reading::default());
        for seconds in [2, 4] {
            log.close(&shared, Reading::default(), None, start + Duration::from_secs(seconds));
        }
        let figures = log.figures.iter().map(|period| (period.per_second, period.latency.max_ms, period.errors));
        assert_eq!(Vec::from_iter(figures), [(0.5, Some(5.0), 1), (0.0, None, 0)]);
    }

    /// scylladb/scylla-bench#80: a period that ended late had twice its real rate.
    #[test]
    fn the_rate_of_a_late_or_short_period_is_that_of_its_real_length() {
        assert_eq!([rate_after(4, &[Some(0)]), rate_after(1, &[Some(0)])], [0.25, 1.0]);
    }

    /// hyrise/hyrise#2677: work that finished after the time limit was counted.
    #[test]
    fn a_response_after_the_end_does_not_raise_the_last_rate() {
        assert_eq!(rate_after(2, &[Some(0), None]), 0.5);
    }

    /// Closes a period of nominally two seconds. A response without a time arrives after the run.
    fn rate_after(seconds: u64, responses_us: &[Option<u64>]) -> f64 {
        let (mut recorder, start) = (Recorder::new(&["order"], 4), Instant::now());
        for at_us in responses_us {
            recorder.answer(0, Count::DONE, 5_000, *at_us, true);
        }
        let mut log = PeriodLog::new(2, start, Reading::default());
        log.close(&Shared::new(recorder, None), Reading::default(), None, start + Duration::from_secs(seconds));
        log.figures[0].per_second
    }
}
