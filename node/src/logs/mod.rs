//! Structured logs: one event per line, as JSON or as text, on standard error or in files. Errors can
//! also go to an error tracker, and spans to a collector.
//!
//! An event about a request contains the `trace_id` that the client received. Standard output is
//! reserved for the result of a command. Every output has a bounded queue and its own thread, so none
//! blocks a node.

mod exporter;
mod files;
mod last_lines;
mod masks;
mod otlp;
mod rotation;
mod sentry;
#[cfg(test)]
mod tests;

use std::{
    io::{self, Write},
    panic::PanicHookInfo,
    sync::{
        OnceLock,
        atomic::{AtomicBool, Ordering},
    },
    time::{Duration, Instant},
};

use agora_actors::spans::IS_EXPORTING;
use agora_api::telemetry::keep_line;
use jiff::Timestamp;
use tracing::{Event, Level, Metadata, Subscriber};
use tracing_subscriber::{
    EnvFilter, Layer, Registry, fmt,
    fmt::{MakeWriter, writer::OptionalWriter},
    layer::{Context, SubscriberExt},
    reload::{Handle, Layer as Reloadable},
    util::SubscriberInitExt,
};

use self::{masks::MaskedEvent, otlp::COLLECTOR, rotation::LogDirectory, sentry::TRACKER};
use crate::config::{Config, LogFormat};

/// Maximum time that the end of the process waits for the collector and the error tracker.
const EXPORT_TIMEOUT: Duration = Duration::from_secs(2);
/// Targets of the errors that openraft logs for messages of peers after its shutdown. Peers send
/// them until they notice, so every orderly stop has some. The last target reports a lost majority:
/// when all nodes stop, the leader is still archiving after the others have gone.
const LATE_MESSAGES: [&str; 3] =
    ["openraft::raft::raft_inner", "openraft::raft::stream_append", "agora_raft::supervisor::majority"];

static IS_STOPPING: AtomicBool = AtomicBool::new(false);
static FILTER: OnceLock<Handle<EnvFilter, Registry>> = OnceLock::new();

/// Starts logging for the process. Does nothing if it was already started.
pub fn start(config: &Config) {
    let (filter, handle) = Reloadable::new(EnvFilter::default());
    let lines = match config.log_format {
        LogFormat::Json => fmt::layer().json().flatten_event(true).with_span_list(false).with_writer(LogLines).boxed(),
        LogFormat::Text => fmt::layer().with_ansi(false).with_writer(LogLines).boxed(),
    };
    if Registry::default().with(filter).with(lines).with(MaskedCopies).try_init().is_ok() {
        FILTER.get_or_init(|| handle);
        reload(config);
    }
}

/// Applies the sections `[log]`, `[traces]` and `[errors]`, except for `log.format`.
pub fn reload(config: &Config) {
    if let Some(filter) = FILTER.get() {
        // The level was validated with the configuration, and the subscriber is never dropped.
        let _ = filter.reload(EnvFilter::builder().parse_lossy(&config.log_level));
    }
    let settings = &config.telemetry;
    files::configure(directory(config));
    COLLECTOR.configure(settings.collector.as_ref(), config);
    TRACKER.configure(settings.error_tracker.as_ref(), config);
    settings.sampling.apply();
    IS_EXPORTING.store(settings.collector.is_some(), Ordering::Relaxed);
}

fn directory(config: &Config) -> Option<LogDirectory> {
    Some(LogDirectory { node: config.node_id, settings: config.telemetry.files.clone()? })
}

/// Returns the masked end of the node's log file, or nothing if there is none.
pub fn last_lines_of_file(config: &Config) -> Vec<String> {
    directory(config).and_then(|directory| last_lines::read(&directory.current()).ok()).unwrap_or_default()
}

/// Whether there is an output besides standard error, which gets the reason for an exit anyway.
fn has_other_outputs() -> bool {
    files::are_on() || TRACKER.is_on()
}

/// Logs why a node has failed, if it has, and flushes.
pub fn finish(ended: &anyhow::Result<()>) {
    if let Some(error) = ended.as_ref().err().filter(|_| has_other_outputs()) {
        tracing::error!(event = "node_failed", error = format!("{error:#}"), "this node exits after an error");
    }
    flush();
}

pub fn panicked(panic: &PanicHookInfo<'_>) {
    if has_other_outputs() {
        let (location, reason) = (panic.location().map(ToString::to_string), panic.payload_as_str());
        tracing::error!(event = "panic", location, reason, "this node has panicked; aborting");
        flush();
    }
}

/// Waits for the files, the collector and the error tracker, for a limited time.
pub fn flush() {
    let deadline = Instant::now() + EXPORT_TIMEOUT;
    for sent in [TRACKER.flush(), COLLECTOR.flush()] {
        let _ = sent.recv_timeout(deadline.saturating_duration_since(Instant::now()));
    }
    files::flush();
}

/// Suppresses errors that only say that the node is stopping.
pub fn stopping() {
    IS_STOPPING.store(true, Ordering::Relaxed);
}

/// Passes formatted events to the thread that writes them.
struct LogLines;

impl MakeWriter<'_> for LogLines {
    type Writer = OptionalWriter<LogLine>;

    fn make_writer(&self) -> Self::Writer {
        OptionalWriter::some(LogLine)
    }

    fn make_writer_for(&self, event: &Metadata<'_>) -> Self::Writer {
        let is_late = LATE_MESSAGES.contains(&event.target()) && *event.level() == Level::ERROR;
        if is_late && IS_STOPPING.load(Ordering::Relaxed) { OptionalWriter::none() } else { self.make_writer() }
    }
}

/// Writer for one event, which arrives in a single call of `write`.
struct LogLine;

impl Write for LogLine {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        files::push(line);
        Ok(line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Passes masked events to the latest lines in memory, and errors to the tracker.
struct MaskedCopies;

impl<S: Subscriber> Layer<S> for MaskedCopies {
    fn on_event(&self, event: &Event<'_>, _: Context<'_, S>) {
        let (level, target) = (*event.metadata().level(), event.metadata().target());
        if level > Level::INFO {
            return;
        }
        let mut masked = MaskedEvent::default();
        event.record(&mut masked);
        // The engine logs errors whenever a peer is down. The node itself logs those that matter.
        let is_frequent = target == "access" || target.starts_with("openraft");
        keep_line(masked.line(&format!("{:.6}", Timestamp::now()), level.as_str(), target), is_frequent);
        if level == Level::ERROR && !is_frequent && TRACKER.is_on() {
            sentry::report(event.metadata(), &masked);
        }
    }
}
