//! Sends log lines to the files, or to standard error if there are none or they cannot be written.

use std::{
    sync::{Arc, Once},
    thread,
};

use agora_api::telemetry::LOG;
use jiff::Timestamp;
use parking_lot::Mutex;

use super::rotation::{LogDirectory, RotatingLog};
use crate::diagnostics::{self, FLUSH_TIMEOUT, Queue};

static QUEUE: Queue = Queue::new();
static DIRECTORY: Mutex<Option<Arc<LogDirectory>>> = Mutex::new(None);

pub fn configure(directory: Option<LogDirectory>) {
    static STARTED: Once = Once::new();
    *DIRECTORY.lock() = directory.map(Arc::new);
    if !are_on() {
        return LOG.recovered();
    }
    // Without the thread, lines are dropped and counted.
    STARTED.call_once(|| drop(thread::Builder::new().name("agora-log-file".to_owned()).spawn(write_lines)));
}

pub fn are_on() -> bool {
    DIRECTORY.lock().is_some()
}

pub fn push(line: &[u8]) {
    if are_on() { QUEUE.push(line) } else { diagnostics::push(line) }
}

pub fn flush() {
    QUEUE.flush(FLUSH_TIMEOUT);
}

fn write_lines() {
    let mut log: Option<RotatingLog> = None;
    // After a failure, the file is tried again in the next second.
    let mut failed_s = None;
    loop {
        let line = QUEUE.next();
        let (directory, now_s) = (DIRECTORY.lock().clone(), Timestamp::now().as_second());
        if directory.as_deref() != log.as_ref().map(|log| &log.directory) {
            (log, failed_s) = (directory.as_deref().cloned().map(RotatingLog::new), None);
        }
        match log.as_mut().filter(|_| failed_s != Some(now_s)).map(|log| log.write(&line, now_s)) {
            Some(Ok(())) => LOG.recovered(),
            Some(Err(error)) => {
                failed_s = Some(now_s);
                LOG.failed(&error.to_string(), "cannot write to log.dir; logging to standard error until it can");
                diagnostics::push(&line);
            }
            None => diagnostics::push(&line),
        }
        if let Some(lines) = QUEUE.finish(true) {
            tracing::warn!(lines, "the log file was too slow; log lines were dropped");
        }
    }
}
