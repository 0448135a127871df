//! The spans of sampled requests, queued for the process's exporter.
//!
//! A task knows its current span, so no function needs it as a parameter. Outside a sampled request,
//! a span is `None`, and reads neither a clock nor a random number. The simulation samples nothing.

use std::{
    collections::VecDeque,
    hash::{BuildHasher, RandomState},
    sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed},
    time::{Duration, Instant, SystemTime},
};

use agora_domain::{Uid, document::DocumentEvent, transaction::Change};
use parking_lot::Mutex;
use tokio::task::futures::TaskLocalFuture;

/// Maximum number of spans that wait for the exporter. Further ones are dropped.
const QUEUED_MAX: usize = 8_192;
/// Maximum number of documents whose calls are traced at a time.
const CAUSES_MAX: usize = 1_024;
/// Time after a request in which the calls for its documents belong to its trace.
const CAUSE_AGE_MAX: Duration = Duration::from_secs(60);

/// Whether this process has a collector.
pub static IS_EXPORTING: AtomicBool = AtomicBool::new(false);
static FINISHED: Mutex<Vec<SpanRecord>> = Mutex::new(Vec::new());
static DROPPED: AtomicU64 = AtomicU64::new(0);
/// Documents that sampled requests have made due, oldest first.
static CAUSES: Mutex<VecDeque<(Uid, SpanRef, Instant)>> = Mutex::new(VecDeque::new());

tokio::task_local! {
    static CURRENT: Option<SpanRef>;
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SpanRef {
    pub trace: u128,
    /// 0 stands for the parent of a trace's root.
    pub id: u64,
}

#[derive(Clone, Copy, Debug)]
pub enum SpanRole {
    Server,
    Client,
    Internal,
}

/// Text is constant, so that no data of a request can get into a trace.
#[derive(Clone, Copy, Debug)]
pub enum SpanValue {
    Text(&'static str),
    Number(u64),
}

#[derive(Debug)]
pub struct SpanRecord {
    pub parent: SpanRef,
    pub id: u64,
    /// An operation, and its object or nothing.
    pub name: [&'static str; 2],
    pub role: SpanRole,
    pub started: SystemTime,
    pub ended: SystemTime,
    pub attributes: Vec<(&'static str, SpanValue)>,
    pub error: Option<&'static str>,
}

/// A span that ends when it is dropped.
pub struct OpenSpan(Option<Box<SpanRecord>>);

impl OpenSpan {
    /// Begins a span, which is recorded if it has a parent.
    pub fn under(parent: Option<SpanRef>, name: [&'static str; 2], role: SpanRole) -> Self {
        Self(parent.filter(|_| IS_EXPORTING.load(Relaxed)).map(|parent| {
            let (id, started) = (new_span_id(), SystemTime::now());
            let attributes = Vec::new();
            Box::new(SpanRecord { parent, id, name, role, started, ended: started, attributes, error: None })
        }))
    }

    /// Begins a child of the task's current span.
    pub(crate) fn child(name: &'static str, role: SpanRole) -> Self {
        Self::under(current(), [name, ""], role)
    }

    /// Returns `None` unless the span is recorded.
    #[inline]
    pub fn reference(&self) -> Option<SpanRef> {
        self.0.as_ref().map(|span| SpanRef { trace: span.parent.trace, id: span.id })
    }

    /// Makes this the current span of `work`. Pass a large future pinned, so that it is not copied.
    pub fn around<F: Future>(&self, work: F) -> TaskLocalFuture<Option<SpanRef>, F> {
        CURRENT.scope(self.reference(), work)
    }

    pub fn set(&mut self, key: &'static str, value: SpanValue) {
        if let Some(span) = &mut self.0 {
            span.attributes.push((key, value));
        }
    }

    pub fn end(mut self, error: Option<&'static str>) {
        self.set_error(error);
    }

    pub fn set_error(&mut self, error: Option<&'static str>) {
        if let Some(span) = &mut self.0 {
            span.error = error;
        }
    }
}

impl Drop for OpenSpan {
    fn drop(&mut self) {
        let Some(mut span) = self.0.take() else { return };
        span.ended = SystemTime::now().max(span.started);
        let mut finished = FINISHED.lock();
        if finished.len() < QUEUED_MAX {
            finished.push(*span);
        } else {
            DROPPED.fetch_add(1, Relaxed);
        }
    }
}

pub fn new_span_id() -> u64 {
    RandomState::new().hash_one(()).max(1)
}

/// Removes the oldest finished spans. Also returns the number of those dropped since the last call.
pub fn take_finished(count_max: usize) -> (Vec<SpanRecord>, u64) {
    let mut finished = FINISHED.lock();
    let count = finished.len().min(count_max);
    (finished.drain(..count).collect(), DROPPED.swap(0, Relaxed))
}

fn current() -> Option<SpanRef> {
    CURRENT.try_with(|span| *span).ok().flatten()
}

/// Remembers the current span as the cause of the calls that a transaction schedules.
pub(crate) fn note_causes(changes: &[Change]) {
    let Some(span) = current() else { return };
    let mut causes = CAUSES.lock();
    for change in changes {
        if let Change::Document(id, event) = change
            && matches!(**event, DocumentEvent::Written { due: Some(_), .. })
        {
            if causes.len() == CAUSES_MAX {
                causes.pop_front();
            }
            causes.push_back((*id, span, Instant::now()));
        }
    }
}

/// Returns the span of the sampled request that has lately made a document due on this node.
pub(crate) fn cause_of(document: Uid) -> Option<SpanRef> {
    let (_, span, at) = *CAUSES.lock().iter().rfind(|(id, ..)| *id == document)?;
    (at.elapsed() < CAUSE_AGE_MAX).then_some(span)
}
