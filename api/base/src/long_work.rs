//! Runs work whose size a client chooses, such as a page or a GraphQL query, away from the threads
//! that serve orders.
//!
//! The work waits for a turn, and its processor time is charged to the buyer's network. A network that
//! has used its share waits in a second queue, whose threads have a low priority. It is rejected only
//! after a long wait, because all buyers behind a front end's server have one address.

use std::{
    cell::Cell,
    hash::{BuildHasher, RandomState},
    net::IpAddr,
    num::NonZero,
    sync::{
        Arc, LazyLock, OnceLock,
        atomic::{AtomicU64, Ordering},
    },
    task::{Context, Poll, Wake, Waker},
    thread::available_parallelism,
    time::Duration,
};

use agora_actors::spawn_blocking;
use agora_views::ViewExtent;
use futures_util::{FutureExt, future::BoxFuture};
use rustix::{
    process::setpriority_process,
    time::{ClockId, clock_gettime},
};
use tokio::{
    runtime::{Builder, Handle, Runtime},
    sync::{Mutex, Notify, OwnedSemaphorePermit, Semaphore},
    time::{sleep, timeout},
};

use crate::{
    access::limits::WORK_SHARE,
    config::ApiConfig,
    parts::Part,
    response::problem::{ApiResult, Code, Problem},
    state::ApiState,
};

/// Maximum number of networks in the slow queue.
const SLOW_PLACES: usize = 64;
/// Maximum number of turns of a queue for visitors at the same time.
const TURNS_MAX: usize = 2;
/// Maximum time that work waits for its turn.
const PATIENCE: Duration = Duration::from_secs(3);
/// Processor time after which a future that yields loses its turn.
const SLICE: Duration = Duration::from_millis(10);
/// The nice value of the slow queue's threads. They take locks that orders need, so it is not the lowest.
const SLOW_NICE: i32 = 10;
/// After work beside writes, a turn of the slow queue stays unused for this many times as long. A low
/// priority alone still delays them, because each step of a write has to displace a running thread.
const REST_FACTOR: u32 = 4;
/// Estimate of the processor time that the request of a turn takes on other threads.
const TURN_OVERHEAD: Duration = Duration::from_millis(1);
/// Maximum length of a rest, so that one long turn does not use up the patience of others.
const REST_MAX: Duration = Duration::from_millis(250);

/// A thread cannot raise its priority again, so the slow queue needs threads of its own.
static SLOW_THREADS: LazyLock<Option<Runtime>> = LazyLock::new(|| {
    let mut builder = Builder::new_multi_thread();
    builder.worker_threads(1).thread_name("agora-slow").enable_time();
    // Other systems would lower the priority of the whole process.
    if cfg!(target_os = "linux") {
        builder.on_thread_start(|| _ = setpriority_process(None, SLOW_NICE));
    }
    builder.build().ok()
});

thread_local! {
    static HAS_TURN: Cell<bool> = const { Cell::new(false) };
}

struct WorkQueues {
    /// For staff and programs, so that they and visitors never wait for each other.
    trusted: Arc<Semaphore>,
    ordinary: Arc<Semaphore>,
    slow: Arc<Semaphore>,
    /// A network has one place in the slow queue, however many requests it sends. Its hash selects the place.
    slow_places: [Mutex<()>; SLOW_PLACES],
    /// The applied index at the end of the last slow turn.
    slow_index: AtomicU64,
    hasher: RandomState,
    paced: Semaphore,
}

impl Part for WorkQueues {
    fn new(_: &ApiConfig) -> Self {
        let cores = available_parallelism().map_or(1, NonZero::get);
        let slow_turns = (cores / 2).clamp(1, TURNS_MAX);
        Self {
            trusted: Arc::new(Semaphore::new(cores)),
            ordinary: Arc::new(Semaphore::new(TURNS_MAX)),
            slow: Arc::new(Semaphore::new(slow_turns)),
            slow_places: std::array::from_fn(|_| Mutex::default()),
            slow_index: AtomicU64::new(0),
            hasher: RandomState::new(),
            paced: Semaphore::new(1),
        }
    }
}

/// The permission to use a thread for long work.
pub struct WorkTurn {
    api: ApiState,
    network: Option<IpAddr>,
    /// `None` within another turn, where waiting for a second one could deadlock.
    place: Option<(OwnedSemaphorePermit, Handle)>,
}

impl WorkTurn {
    /// Waits for a turn. Staff and programs have no `network`, and are neither charged nor rejected.
    ///
    /// # Errors
    /// 503 if the work of others takes too long.
    pub async fn wait(api: &ApiState, network: Option<IpAddr>) -> ApiResult<Self> {
        let turn = Self::take(api, network);
        if network.is_none() { turn.await } else { timeout(PATIENCE, turn).await.map_err(|_| busy())? }
    }

    /// Waits without a time limit, to continue work that was admitted before.
    pub async fn take(api: &ApiState, network: Option<IpAddr>) -> ApiResult<Self> {
        let turn = |place| Self { api: api.clone(), network, place };
        if HAS_TURN.get() {
            return Ok(turn(None));
        }

        let queues = api.part::<WorkQueues>();
        if api.limits.has_work_left(network) {
            let queue = if network.is_none() { &queues.trusted } else { &queues.ordinary };
            let permit = Arc::clone(queue).acquire_owned().await.map_err(Problem::storage)?;
            // Requests that were sent together are charged while the later ones wait.
            if api.limits.has_work_left(network) {
                return Ok(turn(Some((permit, Handle::current()))));
            }
        }

        // The thread of the tables would inherit the low priority if the work started it.
        api.tables.reach_in(ViewExtent::Catalogue, 0, Duration::ZERO).await;
        let _place = queues.slow_places[queues.hasher.hash_one(network) as usize % SLOW_PLACES].lock().await;
        let permit = Arc::clone(&queues.slow).acquire_owned().await.map_err(Problem::storage)?;
        let threads = SLOW_THREADS.as_ref().map_or_else(Handle::current, |slow| slow.handle().clone());
        Ok(turn(Some((permit, threads))))
    }

    /// Runs the work. It keeps its turn and is charged even if the client disconnects.
    ///
    /// # Errors
    /// 500 if the node stops.
    pub async fn run<T: Send + 'static>(self, work: impl FnOnce() -> T + Send + 'static) -> ApiResult<T> {
        let Some((permit, threads)) = self.place else { return Ok(work()) };
        let running = threads.spawn_blocking(move || {
            let started = thread_time();
            HAS_TURN.set(true);
            let result = work();
            HAS_TURN.set(false);

            let used = thread_time() - started;
            self.api.limits.charge_work(self.network, used);
            release(&self.api, permit, used);
            result
        });
        running.await.map_err(Problem::storage)
    }
}

/// Ends a turn. One of the slow queue rests first, if there were writes since the previous one.
fn release(api: &ApiState, permit: OwnedSemaphorePermit, used: Duration) {
    let queues = api.part::<WorkQueues>();
    if !Arc::ptr_eq(permit.semaphore(), &queues.slow) {
        return;
    }

    let index = *api.shop.feed_wake().borrow();
    if queues.slow_index.swap(index, Ordering::Relaxed) != index {
        let rest = REST_MAX.min((used + TURN_OVERHEAD) * REST_FACTOR);
        tokio::spawn(sleep(rest).map(move |()| drop(permit)));
    }
}

/// Runs a future in turns, and holds none while it waits. It continues work that [`WorkTurn::wait`]
/// has admitted, so a long queue does not reject it.
///
/// The future must not call other nodes: a connection that it opens would stay on the slow threads.
///
/// # Errors
/// 500 if the node stops.
pub async fn in_turns<T: Send + 'static>(
    api: &ApiState,
    network: Option<IpAddr>,
    mut future: BoxFuture<'static, T>,
) -> ApiResult<T> {
    let wakeup = Arc::new(WorkWakeup::default());
    loop {
        let shared = Arc::clone(&wakeup);
        let turn = WorkTurn::take(api, network).await?;
        match turn.run(move || (shared.poll_for_a_slice(&mut future), future)).await? {
            (Poll::Ready(result), _) => return Ok(result),
            (Poll::Pending, rest) => future = rest,
        }
        wakeup.0.notified().await;
    }
}

/// Charges work that stays on the threads that serve orders. All networks that are beyond their share
/// wait here, so that together they get one more share.
///
/// # Errors
/// 503 if the work of others takes too long.
pub(crate) async fn pace(api: &ApiState, network: Option<IpAddr>, estimate: Duration) -> ApiResult<()> {
    if !api.limits.charge_work(network, estimate) {
        let _place = timeout(PATIENCE, api.part::<WorkQueues>().paced.acquire()).await.map_err(|_| busy())?;
        sleep(PATIENCE.min(estimate * WORK_SHARE)).await;
    }
    Ok(())
}

fn busy() -> Box<Problem> {
    Problem::new(Code::Overloaded, "too many pages, queries or large bodies are waiting: repeat the request")
}

/// Returns a value that takes long to make, and that the first request makes for all later ones.
///
/// # Errors
/// 500 if the node stops.
pub async fn made_once<T: Send + Sync>(
    cell: &'static OnceLock<T>,
    make: impl FnOnce() -> T + Send + 'static,
) -> ApiResult<&'static T> {
    match cell.get() {
        Some(made) => Ok(made),
        None => spawn_blocking(move || cell.get_or_init(make)).await.map_err(Problem::storage),
    }
}

#[derive(Default)]
struct WorkWakeup(Notify);

impl Wake for WorkWakeup {
    fn wake(self: Arc<Self>) {
        self.0.notify_one();
    }
}

impl WorkWakeup {
    fn poll_for_a_slice<T>(self: Arc<Self>, future: &mut BoxFuture<'static, T>) -> Poll<T> {
        let waker = Waker::from(Arc::clone(&self));
        let until = thread_time() + SLICE;
        loop {
            let polled = future.poll_unpin(&mut Context::from_waker(&waker));
            let can_continue =
                polled.is_pending() && thread_time() < until && self.0.notified().now_or_never().is_some();
            if !can_continue {
                return polled;
            }
        }
    }
}

/// Returns the processor time that this thread has used.
fn thread_time() -> Duration {
    clock_gettime(ClockId::ThreadCPUTime).try_into().unwrap_or_default()
}
