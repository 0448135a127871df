//! Sends the load: each connection sends a request, waits for the response, and sends the next one.
//!
//! All connections run on one thread. The script of a connection chooses its requests. The engine
//! decides when they are sent, and measures their latency.
//!
//! **Closed loop.** A connection begins a session when its previous one has ended. The result is
//! the throughput for this number of clients.
//!
//! **Open loop.** Sessions are due at fixed times, independent of earlier ones, and each is taken
//! by the next free connection. Latency counts from the time at which a session was *due*, not from
//! when a connection was free to send it. If a server stalls for a second, all sessions of that
//! second are late and counted as late. A generator that waits for the end of the stall would count
//! only one late session ("coordinated omission").
//!
//! A broken connection is counted as an error, and the next connection goes to the next node.

use std::{
    cell::{Cell, RefCell},
    rc::Rc,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use futures_util::future::LocalBoxFuture;
use tokio::{
    sync::Semaphore,
    time::{Instant, sleep, timeout},
};

use crate::{
    connection::{Connection, Dial},
    histogram::Histogram,
    recorder::{Count, Recorder},
    request::Request,
};

/// Maximum time to wait for a response. It is longer than a node's own deadline, so that the node
/// responds first.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(30);
/// Pause after an error, so that a stopped node does not receive thousands of requests per second.
const ERROR_PAUSE: Duration = Duration::from_millis(20);
/// Time after which an unused connection is replaced, because a node closes it after 75 s.
const IDLE_MAX: Duration = Duration::from_secs(70);
/// Minimum sleep of the pacer. Sessions that fall due meanwhile are released together, but their
/// latency counts from their own due time.
const PACE_SLEEP_MIN: Duration = Duration::from_micros(100);
/// Minimum sleep of the pacer for loads that are not measured to the millisecond. Each wake-up
/// takes processor time from the nodes.
const PACE_SLEEP_COARSE: Duration = Duration::from_millis(2);
/// Maximum sleep of the pacer, after which it checks whether the run has ended.
const PACE_SLEEP_MAX: Duration = Duration::from_millis(20);
/// Maximum number of sessions that are due but have not begun. Further sessions are only released
/// when there is room, and at most this many are reported as unanswered.
const BACKLOG_MAX: u64 = 4_000_000;
/// Maximum number of connections in a run.
pub const CONNECTIONS_MAX: usize = 10_000;
/// Interval at which the state of a run is checked.
pub const TICK: Duration = Duration::from_millis(20);
/// Time between the setup and the first session of an open loop, so that the first session is
/// counted.
pub const START_MARGIN: Duration = Duration::from_millis(5);
/// Maximum time to wait for the last responses after a run.
pub const DRAIN_TIMEOUT: Duration = Duration::from_secs(5);

/// The requests of one connection.
pub trait Script {
    /// Returns work outside this connection that must precede the next request. Its time counts
    /// only for the session.
    fn prepare(&mut self) -> Option<LocalBoxFuture<'_, anyhow::Result<()>>> {
        None
    }

    /// Writes the next request of the current session, or the first one of a new session. Returns
    /// the kind of the request, or `None` if the script has finished.
    fn next(&mut self, request: &mut Request) -> Option<usize>;

    /// Evaluates the response to the last request.
    fn answered(&mut self, status: u16, body: &[u8]) -> Verdict;

    /// Handles a request without a response, which ends the session.
    fn broken(&mut self) {}
}

/// A script's evaluation of a response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Verdict {
    pub count: Count,
    /// Whether the session continues with another request.
    pub more: bool,
}

impl Verdict {
    /// The session ends with this response.
    pub const fn end(count: Count) -> Verdict {
        Verdict { count, more: false }
    }

    /// The session continues with another request.
    pub const fn then(count: Count) -> Verdict {
        Verdict { count, more: true }
    }
}

/// The times at which the sessions of an open loop are due.
#[derive(Clone)]
pub struct Schedule {
    start: Instant,
    interval: Duration,
    /// One permit per session that is due and has not begun.
    due: Arc<Semaphore>,
    /// Set when no further sessions fall due.
    ended: Arc<AtomicBool>,
    /// Minimum sleep of the pacer.
    sleep_min: Duration,
}

impl Schedule {
    /// A schedule with `rate` sessions per second, beginning at `start`.
    pub fn new(start: Instant, rate: f64) -> Schedule {
        assert!(rate.is_finite() && rate > 0.0, "a rate is above 0, not {rate}");
        let interval = Duration::from_secs_f64(1.0 / rate);
        let (due, ended) = (Arc::new(Semaphore::new(0)), Arc::default());
        Schedule { start, interval, due, ended, sleep_min: PACE_SLEEP_MIN }
    }

    /// Releases sessions less often and more at once, for loads that are not measured to the
    /// millisecond.
    pub fn coarse(self) -> Schedule {
        Schedule { sleep_min: PACE_SLEEP_COARSE, ..self }
    }

    /// Returns the time at which a session is due.
    fn due_at(&self, number: u64) -> Instant {
        let nanos = self.interval.as_nanos() * u128::from(number);
        self.start + Duration::from_nanos(u64::try_from(nanos).unwrap_or(u64::MAX))
    }

    /// Returns the number of sessions that are due by `now`.
    fn due_by(&self, now: Instant) -> u64 {
        let Some(since) = now.checked_duration_since(self.start) else { return 0 };
        u64::try_from(since.as_nanos() / self.interval.as_nanos().max(1)).unwrap_or(u64::MAX) + 1
    }

    /// Releases the sessions that are due. Returns the number of sessions released so far, and the
    /// time until the next call.
    fn release(&self, released: u64, now: Instant) -> (u64, Duration) {
        let due = self.due_by(now).max(released);
        let room = BACKLOG_MAX.saturating_sub(self.due.available_permits() as u64);
        let more = (due - released).min(room);
        self.due.add_permits(more as usize);
        let next = self.due_at(released + more).saturating_duration_since(now);
        (released + more, next.clamp(self.sleep_min, PACE_SLEEP_MAX))
    }

    /// Starts a thread that releases sessions until the schedule has ended. Timers of the runtime
    /// would be too coarse: their resolution is one millisecond.
    pub fn pace(&self) -> std::io::Result<std::thread::JoinHandle<()>> {
        let schedule = self.clone();
        std::thread::Builder::new().name("pacer".to_owned()).spawn(move || {
            let mut released = 0;
            loop {
                // Releases once more after the end, so that all sessions that were due by then are
                // included.
                let ended = schedule.ended.load(Ordering::Acquire);
                let pause;
                (released, pause) = schedule.release(released, Instant::now());
                if ended {
                    return;
                }
                std::thread::sleep(pause);
            }
        })
    }
}

/// State shared by all connections, which run on one thread.
pub struct Shared {
    schedule: Option<Schedule>,
    /// Number of sessions taken from the schedule.
    taken: Cell<u64>,
    /// Number of sessions that may still begin.
    sessions_left: Cell<u64>,
    /// Start of the time in which sessions count; `until` is its end.
    from: Cell<Option<Instant>>,
    until: Cell<Option<Instant>>,
    stopped: Cell<bool>,
    /// Time after which a session that is due but could not begin is skipped.
    patience: Cell<Option<Duration>>,
    left_out: Cell<u64>,
    /// Number of calls of [`Shared::reconnect`].
    reconnections: Cell<u64>,
    /// Number of connections that have not finished.
    live: Cell<usize>,
    /// Due time of the session in progress on each connection.
    in_progress: RefCell<Vec<Option<Instant>>>,
    recorder: RefCell<Recorder>,
}

/// The start of one session.
#[derive(Clone, Copy)]
struct Session {
    due: Instant,
    counts: bool,
}

impl Shared {
    /// State of a run before its first request.
    pub fn new(recorder: Recorder, schedule: Option<Schedule>) -> Rc<Shared> {
        Rc::new(Shared {
            schedule,
            taken: Cell::new(0),
            sessions_left: Cell::new(u64::MAX),
            from: Cell::new(None),
            until: Cell::new(None),
            stopped: Cell::new(false),
            patience: Cell::new(None),
            left_out: Cell::new(0),
            reconnections: Cell::new(0),
            live: Cell::new(0),
            in_progress: RefCell::default(),
            recorder: RefCell::new(recorder),
        })
    }

    /// Lets the connections finish after this number of sessions in all.
    pub fn end_after(&self, sessions: u64) {
        self.sessions_left.set(sessions);
    }

    /// Skips sessions that could not begin within `patience` after they were due, instead of
    /// sending them later. Latency then counts from the time of sending. This is for loads that may
    /// exceed what this process can send; the number of skipped sessions is reported.
    pub fn leave_out_after(&self, patience: Duration) {
        self.patience.set(Some(patience));
    }

    /// Returns the number of sessions that were skipped while measuring.
    pub fn left_out(&self) -> u64 {
        self.left_out.get()
    }

    /// Starts counting.
    pub fn measure(&self) {
        self.from.set(Some(Instant::now()));
    }

    /// Stops counting. In an open loop, sessions that were due earlier still count.
    pub fn seal(&self) {
        let now = Instant::now();
        self.until.set(Some(now));
        if let Some(schedule) = &self.schedule {
            schedule.ended.store(true, Ordering::Release);
        }
        let measured = now.saturating_duration_since(self.from.get().unwrap_or(now));
        self.recorder.borrow_mut().finish(micros(measured));
    }

    /// Returns whether a session is due but has not begun.
    fn has_backlog(&self) -> bool {
        self.schedule.as_ref().is_some_and(|schedule| schedule.due.available_permits() > 0)
    }

    /// Returns whether every session that was due has received its response.
    pub fn is_drained(&self) -> bool {
        !self.has_backlog() && self.in_progress.borrow().iter().all(Option::is_none)
    }

    /// Returns whether no session waits for a connection, and all that were due before `time` have
    /// ended.
    pub fn has_caught_up_with(&self, time: Instant) -> bool {
        !self.has_backlog() && self.in_progress.borrow().iter().flatten().all(|due| *due >= time)
    }

    /// Makes every connection reconnect to its initial node before its next session.
    pub fn reconnect(&self) {
        self.reconnections.update(|count| count + 1);
    }

    /// Lets every connection finish after the response for which it waits.
    pub fn stop(&self) {
        self.stopped.set(true);
        if let Some(schedule) = &self.schedule {
            schedule.due.close();
        }
    }

    /// Returns whether all connections have finished.
    pub fn is_done(&self) -> bool {
        self.live.get() == 0
    }

    /// Returns whether this is an open loop.
    pub fn is_open(&self) -> bool {
        self.schedule.is_some()
    }

    /// Passes the recorded figures to `look`.
    pub fn look<T>(&self, look: impl FnOnce(&Recorder) -> T) -> T {
        look(&self.recorder.borrow())
    }

    /// Passes the recorder to `change`, for results that no connection reports.
    pub fn record(&self, change: impl FnOnce(&mut Recorder)) {
        change(&mut self.recorder.borrow_mut());
    }

    /// Returns the latency of the sessions since the last call.
    pub fn take_period(&self) -> Histogram {
        std::mem::take(&mut self.recorder.borrow_mut().period)
    }

    /// Records sessions of an open loop that were due before the end but have no response. The time
    /// since they were due counts as their latency.
    pub fn settle(&self) {
        let Some((from, until)) = self.from.get().zip(self.until.get()) else { return };
        let Some(schedule) = &self.schedule else { return };
        let now = Instant::now();
        let first = self.taken.get();
        let never_begun =
            (first..schedule.due_by(until).min(first + BACKLOG_MAX)).map(|number| schedule.due_at(number));
        let in_progress = self.in_progress.borrow();
        let late = in_progress.iter().flatten().copied().chain(never_begun).filter(|due| *due >= from && *due < until);
        let mut recorder = self.recorder.borrow_mut();
        for due in late {
            recorder.unanswered(micros(now.saturating_duration_since(due)));
        }
    }

    /// Waits until a session may begin. Returns `None` if there are no further sessions.
    async fn begin(&self) -> Option<Session> {
        self.sessions_left.set(self.sessions_left.get().checked_sub(1)?);

        let due = match &self.schedule {
            Some(schedule) => loop {
                schedule.due.acquire().await.ok()?.forget();
                let due = schedule.due_at(self.taken.replace(self.taken.get() + 1));
                match self.patience.get() {
                    None => break due,
                    Some(patience) if due.elapsed() < patience => break Instant::now(),
                    Some(_) => {}
                }
                let is_measured = self.from.get().is_some() && self.until.get().is_none();
                self.left_out.set(self.left_out.get() + u64::from(is_measured));
            },
            None => Instant::now(),
        };
        if self.stopped.get() {
            return None;
        }
        let counts = self.is_open() && self.from.get().is_some_and(|from| due >= from);
        Some(Session { due, counts })
    }

    /// Returns whether a response that arrives now is counted. A closed loop counts responses that
    /// arrive in the measured time, an open loop counts sessions that were due in it.
    fn counts(&self, session: Session) -> bool {
        match (self.is_open(), self.from.get(), self.until.get()) {
            (true, _, Some(until)) => session.counts && session.due < until,
            (true, _, None) => session.counts,
            (false, Some(_), None) => true,
            (false, ..) => false,
        }
    }

    /// Returns the microseconds since counting began, or `None` before it began and after it ended.
    fn now_us(&self, now: Instant) -> Option<u64> {
        let from = self.from.get().filter(|_| self.until.get().is_none())?;
        Some(micros(now.saturating_duration_since(from)))
    }

    fn fail(&self, session: Session, error: &str) {
        if self.counts(session) {
            self.recorder.borrow_mut().fail(error);
        }
    }
}

fn micros(duration: Duration) -> u64 {
    u64::try_from(duration.as_micros()).unwrap_or(u64::MAX)
}

/// Starts one task per script on the current `LocalSet`.
pub fn start<D: Dial>(shared: &Rc<Shared>, dial: D, lines: Vec<(Box<dyn Script>, Request)>) {
    shared.live.set(lines.len());
    shared.in_progress.borrow_mut().resize(lines.len(), None);
    let dial = Rc::new(dial);
    for (number, (script, request)) in lines.into_iter().enumerate() {
        let at = number % dial.nodes();
        let (shared, dial) = (Rc::clone(shared), Rc::clone(&dial));
        let mut line = Line { shared, dial, number, at, open: None, script, request };
        tokio::task::spawn_local(async move {
            line.run().await;
            line.shared.live.set(line.shared.live.get() - 1);
        });
    }
}

/// One connection with its script.
struct Line<D: Dial> {
    shared: Rc<Shared>,
    dial: Rc<D>,
    /// Index of this connection.
    number: usize,
    /// Index of the node in use.
    at: usize,
    open: Option<Connection<D::Stream>>,
    script: Box<dyn Script>,
    request: Request,
}

impl<D: Dial> Line<D> {
    async fn run(&mut self) {
        let mut reconnections = 0;
        while !self.shared.stopped.get() {
            let idle_since = Instant::now();
            let Some(session) = self.shared.begin().await else { return };
            if reconnections != self.shared.reconnections.get() || idle_since.elapsed() > IDLE_MAX {
                reconnections = self.shared.reconnections.get();
                self.open = None;
                self.at = self.number % self.dial.nodes();
            }

            self.shared.in_progress.borrow_mut()[self.number] = Some(session.due);
            let ended = self.session(session).await;
            self.shared.in_progress.borrow_mut()[self.number] = None;
            match ended {
                Ok(true) => {}
                Ok(false) => return,
                Err(error) => {
                    self.shared.fail(session, &format!("{}: {error}", self.dial.name(self.at)));
                    self.script.broken();
                    self.open = None;
                    self.at = (self.at + 1) % self.dial.nodes();
                    sleep(ERROR_PAUSE).await;
                }
            }
        }
    }

    /// Sends all requests of one session. Returns `false` if the script has finished. After an
    /// error, the connection cannot be used again.
    async fn session(&mut self, session: Session) -> Result<bool, String> {
        let mut sent = session.due;
        let mut failed = false;
        loop {
            while let Some(work) = self.script.prepare() {
                work.await.map_err(|error| format!("{error:#}"))?;
                sent = Instant::now();
            }
            self.request.at(self.at);
            let Some(op) = self.script.next(&mut self.request) else { return Ok(false) };
            let open = match &mut self.open {
                Some(open) => open,
                None => self.open.insert(Connection::new(self.dial.dial(self.at).await?)),
            };
            let response = timeout(ANSWER_TIMEOUT, open.exchange(self.request.bytes())).await;
            let head = response.map_err(|_| "no response in time".to_owned())??;
            let now = Instant::now();
            let verdict = self.script.answered(head.status, open.body(&head));
            failed |= verdict.count.errors > 0;
            let (now_us, counts) = (self.shared.now_us(now), self.shared.counts(session));
            if now_us.is_some() || counts {
                let mut recorder = self.shared.recorder.borrow_mut();
                recorder.answer(op, verdict.count, micros(now.saturating_duration_since(sent)), now_us, counts);
                if verdict.count.errors > 0 {
                    recorder.note(head.status, open.body(&head));
                }
                if counts && !verdict.more && !failed {
                    let took_us = micros(now.saturating_duration_since(session.due));
                    if verdict.count.refused == 0 || !recorder.refusal(took_us) {
                        recorder.session(took_us, now_us);
                    }
                }
            }
            open.done(&head);
            if head.close {
                self.open = None;
            }
            let must_pause = verdict.count.errors > 0 || !self.shared.is_open();
            if must_pause && matches!(head.status, 429 | 500..) {
                sleep(ERROR_PAUSE).await;
            }
            if !verdict.more {
                return Ok(true);
            }
            sent = now;
        }
    }
}

/// Waits until `is_over` returns true, but no longer than `until`.
pub async fn wait(until: Instant, is_over: impl Fn() -> bool) {
    while !is_over() && Instant::now() < until {
        sleep(TICK).await;
    }
}

#[cfg(test)]
mod tests {
    use tokio::{
        io::{AsyncReadExt, AsyncWriteExt, DuplexStream, duplex},
        task::LocalSet,
    };

    use super::*;
    use crate::connection::Tcp;
    use agora_client::http_port::HttpPort;

    /// Repeats a request the given number of times.
    struct Again(u64);

    impl Script for Again {
        fn next(&mut self, request: &mut Request) -> Option<usize> {
            self.0 = self.0.checked_sub(1)?;
            request.begin("GET", &["/"]);
            Some(0)
        }

        fn answered(&mut self, status: u16, _body: &[u8]) -> Verdict {
            Verdict::end(if status == 200 { Count::DONE } else { Count::ERROR })
        }
    }

    fn lines(connections: usize, times: u64) -> Vec<(Box<dyn Script>, Request)> {
        let endpoints = ["127.0.0.1:1".parse().unwrap(), "127.0.0.1:2".parse().unwrap()];
        let line = |number| (Box::new(Again(times)) as Box<dyn Script>, Request::new(&endpoints, "k", "r", number));
        (0..connections).map(line).collect()
    }

    /// A node in memory that responds after a millisecond, and not at all during a stall.
    struct Stalls {
        from: Instant,
        length: Duration,
    }

    impl Dial for Stalls {
        type Stream = DuplexStream;

        fn nodes(&self) -> usize {
            1
        }

        fn name(&self, _node: usize) -> String {
            "memory".to_owned()
        }

        async fn dial(&self, _node: usize) -> Result<DuplexStream, String> {
            let (ours, mut theirs) = duplex(4096);
            let (from, until) = (self.from, self.from + self.length);
            tokio::task::spawn_local(async move {
                let mut buffer = [0_u8; 4096];
                while theirs.read(&mut buffer).await.is_ok_and(|read| read > 0) {
                    sleep(Duration::from_millis(1)).await;
                    if Instant::now() >= from {
                        tokio::time::sleep_until(until).await;
                    }
                    if theirs.write_all(b"HTTP/1.1 200 OK\r\ncontent-length: 0\r\n\r\n").await.is_err() {
                        return;
                    }
                }
            });
            Ok(ours)
        }
    }

    /// Runs for ten seconds on a paused clock, with a stall of one second in the middle. Returns
    /// the number of sessions, and the p50, p99 and maximum latency in milliseconds.
    async fn with_a_stall(rate: Option<f64>) -> (u64, u64, u64, u64) {
        let begun = Instant::now();
        let schedule = rate.map(|rate| Schedule::new(begun, rate));
        let shared = Shared::new(Recorder::new(&["get"], 10), schedule.clone());
        shared.measure();
        let stalls = Stalls { from: begun + Duration::from_secs(5), length: Duration::from_secs(1) };
        start(&shared, stalls, lines(4, u64::MAX));
        let mut released = 0;
        while begun.elapsed() < Duration::from_secs(10) {
            if let Some(schedule) = &schedule {
                (released, _) = schedule.release(released, Instant::now());
            }
            sleep(Duration::from_millis(1)).await;
        }
        shared.seal();
        while !shared.is_drained() && shared.is_open() {
            sleep(Duration::from_millis(1)).await;
        }
        shared.stop();
        shared.settle();
        shared.look(|recorder| {
            let ms = |share| recorder.sessions.quantile_us(share).unwrap() / 1_000;
            (recorder.sessions.count(), ms(0.5), ms(0.99), recorder.sessions.max_us().unwrap() / 1_000)
        })
    }

    #[tokio::test(start_paused = true)]
    async fn only_an_open_loop_shows_a_stall_of_the_server() {
        let (count, p50, p99, max) = LocalSet::new().run_until(with_a_stall(Some(100.0))).await;
        // A hundred of the thousand sessions were due during the stall, so the slowest percent
        // waited for nearly all of it.
        assert!((999..=1_001).contains(&count), "{count} sessions");
        assert!(p50 <= 3, "p50 {p50} ms");
        assert!((800..=1_010).contains(&p99), "p99 {p99} ms");
        assert!((900..=1_010).contains(&max), "longest {max} ms");
        let (count, p50, p99, max) = LocalSet::new().run_until(with_a_stall(None)).await;
        // The same stall delayed only four of thousands of sessions, so it does not show in the
        // p99.
        assert!(count > 5_000, "{count} sessions");
        assert!(p50 <= 3 && p99 <= 3, "p50 {p50} ms, p99 {p99} ms");
        assert!(max >= 900, "longest {max} ms");
    }

    #[tokio::test(start_paused = true)]
    async fn sessions_that_never_began_count_with_their_waiting_time() {
        let run = async {
            let begun = Instant::now();
            let schedule = Schedule::new(begun, 10.0);
            let shared = Shared::new(Recorder::new(&["get"], 1), Some(schedule.clone()));
            shared.measure();
            // One connection, and a server that never responds.
            let stalls = Stalls { from: begun, length: Duration::from_secs(3_600) };
            start(&shared, stalls, lines(1, u64::MAX));
            let (released, _) = schedule.release(0, begun);
            sleep(Duration::from_secs(1)).await;
            let (released, _) = schedule.release(released, Instant::now());
            assert_eq!(released, 11);
            shared.seal();
            sleep(Duration::from_secs(4)).await;
            shared.stop();
            shared.settle();
            shared.look(|recorder| {
                // Ten sessions were due before the end: one is in progress, and nine never began.
                assert_eq!((recorder.total.errors, recorder.sessions.count()), (10, 10));
                assert_eq!(recorder.sessions.max_us(), Some(5_000_000));
            });
        };
        LocalSet::new().run_until(run).await;
    }

    #[tokio::test(start_paused = true)]
    async fn a_number_of_sessions_is_completed_however_late() {
        for rate in [None, Some(100.0)] {
            let begun = Instant::now();
            let end = begun + Duration::from_secs(60);
            let schedule = rate.map(|rate| Schedule::new(begun, rate));
            if let Some(schedule) = &schedule {
                schedule.release(0, end);
            }
            let shared = Shared::new(Recorder::new(&["get"], 60), schedule);
            shared.end_after(10);
            shared.measure();

            let run = async {
                start(&shared, Stalls { from: begun, length: Duration::from_secs(20) }, lines(4, u64::MAX));
                wait(end, || shared.is_done()).await;
            };
            LocalSet::new().run_until(run).await;

            assert!(shared.is_done());
            assert_eq!(shared.look(|recorder| recorder.in_time), Count { done: 10, refused: 0, errors: 0 });
        }
    }

    /// Two nodes in memory. Records the node of each connection attempt, and refuses the first
    /// attempt.
    struct Dialled(Rc<RefCell<Vec<usize>>>);

    impl Dial for Dialled {
        type Stream = DuplexStream;

        fn nodes(&self) -> usize {
            2
        }

        fn name(&self, node: usize) -> String {
            node.to_string()
        }

        async fn dial(&self, node: usize) -> Result<DuplexStream, String> {
            self.0.borrow_mut().push(node);
            if self.0.borrow().len() == 1 {
                return Err("down".to_owned());
            }
            Stalls { from: Instant::now(), length: Duration::ZERO }.dial(node).await
        }
    }

    /// nats-io/nats-server#1556: a restarted node got no clients. spray/spray#1000: a request used
    /// a closed connection.
    #[tokio::test(start_paused = true)]
    async fn a_connection_is_replaced_after_a_fault_and_after_a_long_pause() {
        let schedule = Schedule::new(Instant::now(), 1.0);
        let shared = Shared::new(Recorder::new(&["get"], 60), Some(schedule.clone()));
        let dialled = Rc::new(RefCell::new(Vec::new()));
        let after_a_session = async || {
            schedule.due.add_permits(1);
            sleep(Duration::from_secs(1)).await;
            dialled.borrow().clone()
        };

        let run = async {
            start(&shared, Dialled(Rc::clone(&dialled)), lines(1, u64::MAX));
            assert_eq!(after_a_session().await, [0]);
            assert_eq!(after_a_session().await, [0, 1]);
            assert_eq!(after_a_session().await, [0, 1]);
            shared.reconnect();
            assert_eq!(after_a_session().await, [0, 1, 0]);
            sleep(IDLE_MAX).await;
            assert_eq!(after_a_session().await, [0, 1, 0, 0]);
        };
        LocalSet::new().run_until(run).await;
    }

    #[test]
    fn sessions_are_due_at_equal_intervals() {
        let start = Instant::now();
        let schedule = Schedule::new(start, 1_000.0);
        for (after_us, due) in [(0, 1), (999, 1), (1_000, 2), (10_500, 11)] {
            assert_eq!(schedule.due_by(start + Duration::from_micros(after_us)), due, "after {after_us} µs");
        }
        assert_eq!(schedule.due_at(10), start + Duration::from_millis(10));
        let (released, pause) = schedule.release(0, start + Duration::from_micros(10_500));
        assert_eq!((released, schedule.due.available_permits(), pause), (11, 11, Duration::from_micros(500)));
        let (released, pause) = schedule.release(released, start + Duration::from_micros(10_990));
        assert_eq!((released, pause), (11, PACE_SLEEP_MIN), "the pacer does not spin");
    }

    /// A node that cuts off every tenth response and sends the others in two packets.
    async fn clumsy_node() -> HttpPort {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap().to_string().parse().unwrap();
        tokio::task::spawn_local(async move {
            let mut answered = 0;
            while let Ok((mut stream, _)) = listener.accept().await {
                let mut buffer = [0_u8; 4096];
                while stream.read(&mut buffer).await.is_ok_and(|read| read > 0) {
                    answered += 1;
                    stream.write_all(b"HTTP/1.1 200 OK\r\ncontent-le").await.unwrap();
                    if answered % 10 == 0 {
                        break;
                    }
                    tokio::task::yield_now().await;
                    stream.write_all(b"ngth: 2\r\n\r\n{}").await.unwrap();
                }
            }
        });
        address
    }

    #[tokio::test]
    async fn a_run_counts_responses_and_continues_after_broken_connections() {
        let run = async {
            let shared = Shared::new(Recorder::new(&["get"], 1), None);
            shared.measure();
            start(&shared, Tcp(vec![clumsy_node().await]), lines(1, 25));
            while !shared.is_done() {
                sleep(Duration::from_millis(1)).await;
            }
            shared.look(|recorder| {
                assert_eq!(recorder.total, Count { done: 23, refused: 0, errors: 2 });
                assert_eq!((recorder.sessions.count(), recorder.ops[0].latency.count()), (23, 23));
                let error = recorder.first_error.as_deref().unwrap();
                assert!(error.ends_with("connection closed before the response"), "{error}");
            });
        };
        timeout(Duration::from_secs(10), LocalSet::new().run_until(run)).await.unwrap();
    }
}
