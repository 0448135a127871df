//! Progress of a long operation: a moving bar on a terminal, and occasional lines elsewhere.

use std::{
    io::IsTerminal,
    time::{Duration, Instant},
};

use agora_client::table::grouped;

use crate::console::Console;

/// Length of the bar in characters.
const BAR_WIDTH: u64 = 30;
/// Interval between updates of the bar. [`PAUSE_LINES`] is the one between lines if there is no
/// terminal.
const PAUSE_TERMINAL: Duration = Duration::from_millis(500);
const PAUSE_LINES: Duration = Duration::from_secs(10);

/// Progress of an operation with a known size.
pub struct Progress {
    what: &'static str,
    total: u64,
    done: u64,
    started: Instant,
    shown: Instant,
    is_terminal: bool,
    console: Console,
}

impl Progress {
    /// Starts the clock of an operation with `total` steps.
    pub fn new(what: &'static str, total: u64, console: Console) -> Progress {
        let now = Instant::now();
        let is_terminal = std::io::stderr().is_terminal();
        Progress { what, total, done: 0, started: now, shown: now, is_terminal, console }
    }

    /// Sets the number of completed steps, and shows it from time to time.
    pub fn reached(&mut self, done: u64) {
        self.done = done;
        let pause = if self.is_terminal { PAUSE_TERMINAL } else { PAUSE_LINES };
        if !self.console.json && self.shown.elapsed() >= pause {
            self.shown = Instant::now();
            let line = picture(self.what, self.done, self.total, self.started.elapsed());
            let line = if self.is_terminal { format!("\r{line}  ") } else { format!("{line}\n") };
            (self.console.push)(line.as_bytes());
        }
    }

    /// Ends the line that contains the bar.
    pub fn end(&self) {
        if self.is_terminal && !self.console.json && self.shown > self.started {
            (self.console.say)("");
        }
    }
}

fn picture(what: &str, done: u64, total: u64, took: Duration) -> String {
    let total = total.max(1);
    let filled = (done * BAR_WIDTH / total).min(BAR_WIDTH) as usize;
    let rate = done as f64 / took.as_secs_f64().max(0.001);
    let left_s = total.saturating_sub(done) as f64 / rate.max(1.0);
    format!(
        "[{}{}] {:3} %  {} of {} {what}, {}/s, {left_s:.0} s left",
        "#".repeat(filled),
        ".".repeat(BAR_WIDTH as usize - filled),
        done * 100 / total,
        grouped(done),
        grouped(total),
        grouped(rate as u64),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_bar_shows_rate_and_time_left() {
        let line = picture("orders", 500, 2_000, Duration::from_secs(5));
        let total = grouped(2_000);
        assert_eq!(line, format!("[#######.......................]  25 %  500 of {total} orders, 100/s, 15 s left"));
        assert!(picture("orders", 0, 0, Duration::ZERO).contains("0 of 1"));
    }
}
