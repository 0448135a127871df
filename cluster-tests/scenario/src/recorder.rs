//! Records the calls and faults of a run, and counts the requests in flight.
//!
//! Calls are kept in memory up to a limit. They can also be written to a file, so that a killed run
//! leaves its history. Recording never waits.

use std::{
    collections::BTreeMap,
    fs::File,
    io::{self, BufWriter, Write},
    path::Path,
    sync::{
        Mutex, MutexGuard, PoisonError,
        atomic::{AtomicU64, Ordering},
    },
};

use agora_history::{ApiKey, Call, Fault, Level, Micros, NodeId, Op, Record, Reply, Run, Target};

/// Maximum number of calls of a run. Then its workloads stop.
pub const CALLS_MAX: usize = 4_000_000;
/// Maximum number of faults of a run.
const FAULTS_MAX: usize = 10_000;

/// Identifies an active fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct FaultId(usize);

/// A request of a client before its first attempt.
#[derive(Clone, Debug)]
pub struct Intent {
    pub op: u64,
    pub client: u32,
    pub key: Option<String>,
    /// Sent instead of the shop's key.
    pub api_key: Option<ApiKey>,
    pub trace: String,
    pub level: Option<Level>,
    pub min_index: Option<u64>,
    pub request: Op,
}

/// The result of an attempt before it is recorded.
#[derive(Clone, Debug, PartialEq)]
pub struct Answered {
    pub reply: Reply,
    pub index: Option<u64>,
    pub staleness_ms: Option<u64>,
    pub leader: Option<NodeId>,
    pub replayed: bool,
    pub body_hash: Option<u64>,
}

impl Answered {
    /// Returns a result without the optional headers of a response.
    pub fn nothing_but(reply: Reply) -> Answered {
        Answered { reply, index: None, staleness_ms: None, leader: None, replayed: false, body_hash: None }
    }
}

pub struct Recorder {
    seed: u64,
    ops: AtomicU64,
    in_flight: AtomicU64,
    writes_in_flight: AtomicU64,
    nodes: AtomicU64,
    inner: Mutex<Inner>,
}

#[derive(Default)]
struct Inner {
    calls: Vec<Call>,
    faults: Vec<Fault>,
    stream: Option<BufWriter<File>>,
    problem: Option<String>,
}

/// Counts a request as in flight until it is dropped.
pub struct InFlight<'a> {
    recorder: &'a Recorder,
    is_write: bool,
}

impl Drop for InFlight<'_> {
    fn drop(&mut self) {
        self.recorder.in_flight.fetch_sub(1, Ordering::Relaxed);
        if self.is_write {
            self.recorder.writes_in_flight.fetch_sub(1, Ordering::Relaxed);
        }
    }
}

impl Recorder {
    /// Creates an empty record. The seed is part of keys and trace ids, so that two runs on one
    /// cluster share none.
    pub fn new(seed: u64) -> Recorder {
        Recorder {
            seed,
            ops: AtomicU64::new(0),
            in_flight: AtomicU64::new(0),
            writes_in_flight: AtomicU64::new(0),
            nodes: AtomicU64::new(0),
            inner: Mutex::default(),
        }
    }

    /// Also writes every record to a file at once.
    ///
    /// # Errors
    /// The error of the file system.
    pub fn stream_to(&self, path: &Path, run: &Run) -> io::Result<()> {
        let mut out = BufWriter::new(File::create(path)?);
        line(&mut out, &Record::Run(run.clone()))?;
        self.inner().stream = Some(out);
        Ok(())
    }

    fn inner(&self) -> MutexGuard<'_, Inner> {
        // The lock protects no operation that can panic halfway, so the data is valid after a
        // panic.
        self.inner.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Creates a request with a unique id, a unique trace id, and a key if it is a write.
    pub fn intend(&self, client: u32, request: Op) -> Intent {
        let op = self.ops.fetch_add(1, Ordering::Relaxed) + 1;
        let key = request.is_write().then(|| format!("{:016x}-{op:x}", self.seed));
        Intent { op, client, key, api_key: None, trace: self.trace(op), level: None, min_index: None, request }
    }

    /// Creates another request under the same key, with its own operation and trace id.
    pub fn altered(&self, intent: &Intent, request: Op) -> Intent {
        let op = self.ops.fetch_add(1, Ordering::Relaxed) + 1;
        Intent { op, trace: self.trace(op), request, ..intent.clone() }
    }

    fn trace(&self, op: u64) -> String {
        // The upper half is the seed with one bit set, because a trace id of zeroes is invalid.
        format!("{:016x}{op:016x}", self.seed | 1 << 63)
    }

    /// Returns a node id that was never used in this run. `free` is the next free id of the
    /// cluster.
    pub fn fresh_node(&self, free: NodeId) -> NodeId {
        let given = self.nodes.try_update(Ordering::Relaxed, Ordering::Relaxed, |last| Some(free.max(last + 1)));
        free.max(given.unwrap_or(0) + 1)
    }

    /// Counts a request as in flight.
    pub fn begin(&self, intent: &Intent) -> InFlight<'_> {
        let is_write = intent.request.is_write();
        self.in_flight.fetch_add(1, Ordering::Relaxed);
        if is_write {
            self.writes_in_flight.fetch_add(1, Ordering::Relaxed);
        }
        InFlight { recorder: self, is_write }
    }

    /// Records an attempt.
    pub fn record(&self, intent: &Intent, attempt: u32, node: NodeId, times: (Micros, Micros), answered: Answered) {
        let (invoked, returned) = times;
        let Answered { reply, index, staleness_ms, leader, replayed, body_hash } = answered;
        let Intent { op, client, key, api_key, trace, level, min_index, request } = intent.clone();
        let call = Call {
            op,
            attempt,
            client,
            node,
            invoked,
            returned,
            key,
            api_key: api_key.map(|api_key| api_key.id),
            trace,
            level,
            min_index,
            request,
            reply,
            index,
            staleness_ms,
            leader,
            replayed,
            body_hash,
        };
        let mut inner = self.inner();
        if inner.calls.len() >= CALLS_MAX {
            inner.problem.get_or_insert_with(|| format!("more than {CALLS_MAX} calls in one run"));
            return;
        }
        if inner.stream.is_some() {
            inner.write(&Record::Call(Box::new(call.clone())));
        }
        inner.calls.push(call);
    }

    pub fn in_flight(&self) -> u64 {
        self.in_flight.load(Ordering::Relaxed)
    }

    pub fn writes_in_flight(&self) -> u64 {
        self.writes_in_flight.load(Ordering::Relaxed)
    }

    /// Returns whether the maximum number of calls is reached.
    pub fn is_full(&self) -> bool {
        self.inner().calls.len() >= CALLS_MAX
    }

    /// Returns the number of recorded attempts.
    pub fn calls_count(&self) -> usize {
        self.inner().calls.len()
    }

    /// Records the beginning of a fault, with the number of requests in flight.
    pub fn begin_fault(&self, nemesis: &str, kind: &str, from: Micros, targets: Vec<Target>, detail: &str) -> FaultId {
        let mut inner = self.inner();
        if inner.faults.len() >= FAULTS_MAX {
            inner.problem.get_or_insert_with(|| format!("more than {FAULTS_MAX} faults in one run"));
        }
        inner.faults.push(Fault {
            nemesis: nemesis.to_owned(),
            kind: kind.to_owned(),
            from,
            until: None,
            targets,
            hits: BTreeMap::new(),
            in_flight: self.in_flight(),
            detail: detail.to_owned(),
        });
        FaultId(inner.faults.len() - 1)
    }

    /// Records the nodes that each of several combined attacks hits.
    pub fn note_hits(&self, fault: FaultId, hits: BTreeMap<String, Vec<NodeId>>) {
        if let Some(known) = self.inner().faults.get_mut(fault.0) {
            known.hits = hits;
        }
    }

    /// Renames an active fault. One that has ended keeps its name, because it has been written.
    pub fn rename_fault(&self, fault: FaultId, nemesis: &str, kind: &str) {
        if let Some(known) = self.inner().faults.get_mut(fault.0).filter(|known| known.until.is_none()) {
            (known.nemesis, known.kind) = (nemesis.to_owned(), kind.to_owned());
        }
    }

    /// Records the end of a fault. Does nothing the second time.
    pub fn end_fault(&self, fault: FaultId, until: Micros) {
        let mut inner = self.inner();
        let Some(known) = inner.faults.get_mut(fault.0) else { return };
        if known.until.is_some() {
            return;
        }
        known.until = Some(until);
        let known = known.clone();
        inner.write(&Record::Fault(known));
    }

    /// Records the end of all active faults.
    pub fn end_all_faults(&self, until: Micros) {
        let count = self.inner().faults.len();
        for fault in 0..count {
            self.end_fault(FaultId(fault), until);
        }
    }

    /// Takes the whole record.
    ///
    /// # Errors
    /// If a limit was reached or the file could not be written.
    pub fn take(&self) -> Result<(Vec<Call>, Vec<Fault>), String> {
        let mut inner = self.inner();
        if let Some(Err(error)) = inner.stream.as_mut().map(Write::flush) {
            inner.problem.get_or_insert(format!("the history could not be written: {error}"));
        }
        inner.stream = None;
        match inner.problem.take() {
            Some(problem) => Err(problem),
            None => Ok((std::mem::take(&mut inner.calls), std::mem::take(&mut inner.faults))),
        }
    }
}

impl Inner {
    fn write(&mut self, record: &Record) {
        let Some(out) = self.stream.as_mut() else { return };
        if let Err(error) = line(out, record) {
            self.problem.get_or_insert(format!("the history could not be written: {error}"));
            self.stream = None;
        }
    }
}

fn line(out: &mut impl Write, record: &Record) -> io::Result<()> {
    serde_json::to_writer(&mut *out, record)?;
    out.write_all(b"\n")
}
