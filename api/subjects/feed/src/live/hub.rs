//! The task that reads new events once for all clients of this node. It runs only while one is connected.
//!
//! Buyers and hints receive notices through queues. Clients of the whole feed have only a position: they
//! share the newest batch, and read the feed themselves while they are behind it.
//!
//! Invariant: a client receives every entry after the index of a view that was opened after it subscribed.

use std::{
    collections::{BTreeMap, HashMap},
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use agora_actors::{Consistency, FeedItem, FeedReader, ReadView, network_of};
use agora_api_base::{
    access::{
        auth::{Caller, Principal},
        identity::read,
    },
    config::ApiConfig,
    endpoint::Call,
    parts::Part,
    prometheus::MetricsPage,
    response::problem::{ApiResult, Code, Details, Problem},
    state::ApiState,
};
use agora_raft::Histogram;
use parking_lot::Mutex;
use serde_json::json;
use tokio::{
    sync::{mpsc, watch},
    task::AbortHandle,
    time::{Instant, sleep, sleep_until},
};

use super::{
    hints::PendingHints,
    listeners::{EntryNotices, LiveListeners, LiveTopic},
    notices::{LiveNotice, OrderNotice, new_in_inbox},
};
use crate::events::TypeFilter;

/// Number of events after which a batch ends with its entry.
const BATCH_EVENTS: usize = 256;
/// Minimum time between two hints.
const HINT_PAUSE: Duration = Duration::from_millis(250);
/// Interval between checks that this node still receives the cluster's entries.
const CHECK_PAUSE: Duration = Duration::from_secs(1);
/// Time after which a client that was refused may try again.
const RETRY_AFTER: Duration = Duration::from_secs(5);

/// The events of all entries after `after`, up to `last`.
pub struct LiveBatch {
    after: u64,
    pub last: u64,
    items: Vec<FeedItem>,
}

impl LiveBatch {
    pub fn items_after(&self, index: u64) -> &[FeedItem] {
        &self.items[self.items.partition_point(|item| item.index <= index)..]
    }
}

#[derive(Default)]
struct LiveClients {
    open: usize,
    /// Number of connections of each client and each address.
    held: HashMap<String, usize>,
    last_id: u64,
    refused: u64,
    listeners: LiveListeners,
    /// The running task, and the batch that it has read last.
    task: Option<(AbortHandle, watch::Receiver<Arc<LiveBatch>>)>,
}

impl LiveClients {
    /// Ends the task, and with it all subscriptions.
    fn stop(&mut self) {
        self.listeners.clear();
        if let Some((task, _)) = self.task.take() {
            task.abort();
        }
    }

    fn check_room(&self, open_max: usize, holders: &[LiveHolder]) -> ApiResult<()> {
        let is_full = |holder: &&LiveHolder| self.held.get(&holder.name).is_some_and(|held| *held >= holder.limit);
        if let Some(LiveHolder { scope, limit, .. }) = holders.iter().find(is_full) {
            let detail = format!("at most {limit} sockets and event streams may be open: close one");
            let details = Details::Coded(json!({"scope": scope, "limit": limit}));
            return Err(Problem::new(Code::RateLimited, detail).with(details).after(RETRY_AFTER));
        }
        if self.open >= open_max {
            let detail = "this node has no room for more sockets and event streams: use another node, or poll";
            return Err(Problem::new(Code::Overloaded, detail).after(RETRY_AFTER));
        }
        Ok(())
    }
}

/// A client or an address that may hold a limited number of connections.
struct LiveHolder {
    name: String,
    scope: &'static str,
    limit: usize,
}

fn holders(call: &Call, caller: Caller) -> Vec<LiveHolder> {
    let limits = call.api.limits.config();
    let client = (caller.principal != Principal::Shop).then(|| LiveHolder {
        name: caller.principal.name().into_owned(),
        scope: if matches!(caller.principal, Principal::Program(_)) { "key" } else { "user" },
        limit: limits.sockets_per_client,
    });
    let address = call.requester().address.filter(|_| caller.is_buyer()).map(|address| LiveHolder {
        name: network_of(address).to_string(),
        scope: "ip",
        limit: limits.sockets_per_address,
    });
    client.into_iter().chain(address).filter(|holder| holder.limit > 0).collect()
}

#[derive(Default)]
struct LiveHub {
    clients: Mutex<LiveClients>,
    frames: AtomicU64,
    push: Histogram,
}

impl Part for LiveHub {
    fn new(_: &ApiConfig) -> Self {
        Self::default()
    }
}

pub enum LiveNews {
    Notices(EntryNotices),
    Batch(Arc<LiveBatch>),
}

/// One connection. Dropping it frees its place.
pub struct LiveSubscription {
    api: ApiState,
    id: u64,
    holders: Vec<LiveHolder>,
    /// `None` for a client of the whole feed.
    queue: Option<(LiveTopic, mpsc::Receiver<EntryNotices>)>,
    newest: watch::Receiver<Arc<LiveBatch>>,
}

impl LiveSubscription {
    /// Subscribes to a topic, or without one to the whole feed.
    ///
    /// # Errors
    /// 429 if the client holds too many connections, 503 if the node does.
    pub fn open(call: &Call, caller: Caller, topic: Option<(LiveTopic, TypeFilter)>) -> ApiResult<Self> {
        let (api, holders) = (&call.api, holders(call, caller));
        // Sockets must leave connections for requests, and buyers must leave sockets for staff.
        let node_max = api.limits.config().sockets_max.min(api.config.connections_max / 4 * 3);
        let open_max = if caller.is_buyer() { node_max - node_max / 10 } else { node_max };
        let after = api.shop.read_local()?.index();
        let mut clients = api.part::<LiveHub>().clients.lock();
        if let Err(problem) = clients.check_room(open_max, &holders) {
            clients.refused += 1;
            return Err(problem);
        }
        clients.open += 1;
        clients.last_id += 1;
        for holder in &holders {
            *clients.held.entry(holder.name.clone()).or_default() += 1;
        }
        let id = clients.last_id;
        let queue = topic.map(|(topic, types)| (topic, clients.listeners.add(topic, id, caller, types)));
        let (_, newest) = clients.task.get_or_insert_with(|| {
            let (batches, newest) = watch::channel(Arc::new(LiveBatch { after, last: after, items: Vec::new() }));
            (tokio::spawn(run(api.clone(), after, batches)).abort_handle(), newest)
        });
        let newest = newest.clone();
        Ok(Self { api: api.clone(), id, holders, queue, newest })
    }

    /// Waits for what follows the entry `after`. Dropping the future loses nothing.
    ///
    /// # Errors
    /// The subscription has ended, or the rows cannot be read.
    pub async fn next(&mut self, after: u64) -> ApiResult<LiveNews> {
        let ended = || Problem::new(Code::Overloaded, "the client reads too slowly, or the node is not ready: resume");
        if let Some((_, queue)) = &mut self.queue {
            return queue.recv().await.map(LiveNews::Notices).ok_or_else(ended);
        }
        let newest = Arc::clone(&*self.newest.wait_for(|batch| batch.last > after).await.map_err(|_| ended())?);
        if newest.after <= after {
            return Ok(LiveNews::Batch(newest));
        }
        // A client that is far behind would otherwise never let other tasks of its thread run.
        tokio::task::yield_now().await;
        let items = self.api.shop.read_local()?.feed(after, BATCH_EVENTS)?;
        let last = items.last().map_or(newest.last, |item| item.index);
        Ok(LiveNews::Batch(Arc::new(LiveBatch { after, last, items })))
    }

    pub fn count_frames(&self, count: usize) {
        self.api.part::<LiveHub>().frames.fetch_add(count as u64, Ordering::Relaxed);
    }
}

impl Drop for LiveSubscription {
    fn drop(&mut self) {
        let mut clients = self.api.part::<LiveHub>().clients.lock();
        for holder in &self.holders {
            if let Some(held) = clients.held.remove(&holder.name).filter(|held| *held > 1) {
                clients.held.insert(holder.name.clone(), held - 1);
            }
        }
        if let Some((topic, _)) = &self.queue {
            clients.listeners.remove(*topic, self.id);
        }
        clients.open -= 1;
        if clients.open == 0 {
            clients.stop();
        }
    }
}

/// Resolves when the node begins to stop.
pub async fn stopping(api: &ApiState) {
    let mut stop = api.stop.subscribe();
    // The sender lives as long as `api`.
    let _ = stop.wait_for(|stop| *stop).await;
}

async fn run(api: ApiState, after: u64, batches: watch::Sender<Arc<LiveBatch>>) {
    let result = tokio::select! {
        result = follow(&api, after, &batches) => result,
        problem = cut_off(&api) => Err(problem),
    };
    if let Err(problem) = result {
        tracing::warn!(reason = %problem.detail, "cannot follow the feed; closing all sockets and event streams");
    }
    api.part::<LiveHub>().clients.lock().stop();
}

/// Resolves when this node's rows are no longer current. A node that is cut off applies nothing, which
/// its clients could not tell from a quiet shop. One failure is tolerated, because elections cause one.
async fn cut_off(api: &ApiState) -> Box<Problem> {
    let mut has_failed = false;
    loop {
        sleep(CHECK_PAUSE).await;
        match read(api, Consistency::Bounded { max_staleness: CHECK_PAUSE }, None).await {
            Err(problem) if has_failed => return problem,
            result => has_failed = result.is_err(),
        }
    }
}

async fn follow(api: &ApiState, mut after: u64, batches: &watch::Sender<Arc<LiveBatch>>) -> ApiResult<()> {
    let clients = &api.part::<LiveHub>().clients;
    let mut reader = FeedReader::new(&api.shop, after);
    let (mut hints, mut hint_at) = (PendingHints::default(), Instant::now());
    loop {
        tokio::select! {
            found = reader.next(&api.shop, BATCH_EVENTS) => {
                let (view, items) = found.map_err(Problem::storage)?;
                route(clients, &view, &items, &mut hints)?;
                if let Some(oldest) = items.first() {
                    let age_ms = (api.shop.now_ms() - oldest.time_ms).max(0).unsigned_abs();
                    api.part::<LiveHub>().push.record_us(age_ms.saturating_mul(1_000));
                }
                batches.send_replace(Arc::new(LiveBatch { after, last: reader.after(), items }));
                after = reader.after();
            }
            () = sleep_until(hint_at), if !hints.is_empty() => {
                let due = std::mem::take(&mut hints);
                let listeners = &mut clients.lock().listeners;
                listeners.deliver(LiveTopic::Hints, due.index, |one| due.notices(one.caller, &one.types));
                hint_at = Instant::now() + HINT_PAUSE;
            }
        }
    }
}

fn route(clients: &Mutex<LiveClients>, view: &ReadView, items: &[FeedItem], hints: &mut PendingHints) -> ApiResult<()> {
    if clients.lock().listeners.want_hints() {
        for item in items {
            hints.add(item);
        }
    }
    if !clients.lock().listeners.want_orders() {
        return Ok(());
    }
    let want_accounts = clients.lock().listeners.want_accounts();
    let mut due: BTreeMap<(u64, LiveTopic), Vec<LiveNotice>> = BTreeMap::new();
    for item in items {
        let mut add = |topic: LiveTopic, notice: LiveNotice| due.entry((item.index, topic)).or_default().push(notice);
        if let Some(notice) = OrderNotice::of(item) {
            add(LiveTopic::Order(notice.order), LiveNotice::Order(notice));
            if want_accounts && let Some(order) = view.order(notice.order)? {
                add(LiveTopic::Account(order.account), LiveNotice::Order(notice));
            }
        } else if want_accounts
            && let Some((id, notification)) = new_in_inbox(item)
            && let Some(customer) = notification.customer_id
        {
            add(LiveTopic::Account(customer), LiveNotice::Inbox(id));
        }
    }
    let mut clients = clients.lock();
    let mut joint: BTreeMap<(u64, LiveTopic), Vec<LiveNotice>> = BTreeMap::new();
    for ((index, topic), notices) in &due {
        for wider in clients.listeners.including(*topic) {
            for notice in notices.iter().filter(|notice| wider.takes(*topic, notice)) {
                joint.entry((*index, wider)).or_default().push(notice.clone());
            }
        }
    }
    for ((index, topic), notices) in due.into_iter().chain(joint) {
        clients.listeners.deliver(topic, index, |_| notices.clone());
    }
    Ok(())
}

pub fn write_metrics(api: &ApiState, page: &mut MetricsPage) {
    let hub = api.part::<LiveHub>();
    let clients = hub.clients.lock();
    page.gauge("agora_sockets", "Open WebSockets and event streams.", clients.open as u64);
    let help = "WebSockets and event streams refused because too many were open.";
    page.counter("agora_sockets_refused_total", help, clients.refused);
    let help = "WebSockets closed because their client read too slowly.";
    page.counter("agora_sockets_overflowed_total", help, clients.listeners.overflowed);
    let help = "Frames sent on WebSockets, and events sent on event streams.";
    page.counter("agora_socket_frames_total", help, hub.frames.load(Ordering::Relaxed));
    page.durations("agora_socket_push_seconds", "Age of events when they are handed to the sockets.", &hub.push);
}
