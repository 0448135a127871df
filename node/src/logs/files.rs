//! Sends log lines to the files, or to standard error if there are none or they cannot be written.

use std::{
    sync::{Arc, Once},
    thread,
    time::Duration,
};

use agora_api::telemetry::LOG;
use jiff::Timestamp;
use parking_lot::Mutex;

use super::rotation::{LogDirectory, RotatingLog};
use crate::terminal::stderr::{self, FLUSH_TIMEOUT, Queue};

/// Time without a line after which an empty write rotates and deletes the files that are due.
const SILENCE_MAX: Duration = Duration::from_secs(3_600);

static QUEUE: Queue = Queue::new();
static DIRECTORY: Mutex<Option<Arc<LogDirectory>>> = Mutex::new(None);

pub fn configure(directory: Option<LogDirectory>) {
    static STARTED: Once = Once::new();
    *DIRECTORY.lock() = directory.map(Arc::new);
    if !are_on() {
        return;
    }
    // Without the thread, lines are dropped and counted.
    STARTED.call_once(|| drop(thread::Builder::new().name("agora-log-file".to_owned()).spawn(write_lines)));
}

pub fn are_on() -> bool {
    DIRECTORY.lock().is_some()
}

pub fn push(line: &[u8]) {
    if are_on() { QUEUE.push(line) } else { stderr::push(line) }
}

pub fn flush() {
    QUEUE.flush(FLUSH_TIMEOUT);
}

fn write_lines() {
    let mut log: Option<RotatingLog> = None;
    // The second of the last failure, and its line. The file is tried once a second: in a quiet node
    // with that line, so that the alert ends.
    let mut failed: Option<(i64, Vec<u8>)> = None;
    loop {
        let is_new = QUEUE.has_line_within(if failed.is_some() { Duration::from_secs(1) } else { SILENCE_MAX });
        let line = if is_new { QUEUE.next() } else { failed.take().map_or_else(Vec::new, |(_, line)| line) };
        let (directory, now_s) = (DIRECTORY.lock().clone(), Timestamp::now().as_second());
        if directory.as_deref() != log.as_ref().map(|log| &log.directory) {
            (log, failed) = (directory.as_deref().cloned().map(RotatingLog::new), None);
        }
        failed = failed.filter(|(second, _)| *second == now_s);
        let written = log.as_mut().filter(|_| failed.is_none()).map(|log| log.write(&line, now_s));
        if is_new && !matches!(written, Some(Ok(()))) {
            stderr::push(&line);
        }
        if let Some(Err(error)) = written {
            failed = Some((now_s, line));
            LOG.failed(&error.to_string(), "cannot write to log.dir; logging to standard error until it can");
        } else if failed.is_none() {
            LOG.recovered();
        }
        if let Some(lines) = QUEUE.finish(true) {
            tracing::warn!(lines, "the log file was too slow; log lines were dropped");
        }
    }
}
