//! The workloads of clients while a cluster is attacked.
//!
//! | kind | requests |
//! |---|---|
//! | W1 [`Kind::Rush`] | few units of few SKUs and many buyers: place, pay, cancel, let expire |
//! | W2 [`Kind::Baskets`] | orders of several SKUs, single and in batches |
//! | W3 [`Kind::Payments`] | holds, captures, refunds and manual adjustments, several clients per
//! order |
//! | W4 [`Kind::Storm`] | dropped responses, repetitions on other nodes, used keys with other
//! bodies |
//! | W5 [`Kind::Receiving`] | receipts, counts and prices that change while orders come in |
//! | W6 [`Kind::Feed`] | readers of the feed that resume anywhere, on any node |
//! | W7 [`Kind::Reads`] | reads at every consistency level |
//! | W8 [`Kind::Operators`] | leadership transfers, snapshots, membership changes |
//! | W9 [`Kind::Documents`] | a tree of categories with schedules, and settings, changed by all
//! clients |
//! | W10 [`Kind::Selling`] | orders and carts with coupons, while promotions and limits change |
//! | W11 [`Kind::Providers`] | payments through the mock provider, and refunds |
//! | W12 [`Kind::Warehouse`] | parcels, returns, reservations, transfers and counts at three locations |
//! | W13 [`Kind::ApiKeys`] | API keys that are created, used and deleted |
//! | W14 [`Kind::Books`] | refunds and disputes at the provider, removed units, cash in parts |
//! | W15 [`Kind::Agents`] | commissions, withdrawals, moves, restocks and deliveries of agents |
//! | W16 [`Kind::RefusedReceipts`] | receipts that are refused, and orders for their units |
//! | [`Kind::Bulk`] | batches, to get many orders acknowledged quickly |
//!
//! Each client is a task with its own random stream. Clients share the orders that they know, so
//! that several work on the same one. They only record; checkers judge later.

mod agents;
mod api_keys;
mod baskets;
mod books;
mod bulk;
mod documents;
mod feed;
mod operators;
mod payments;
mod providers;
mod reads;
mod receiving;
mod recent;
mod refused_receipts;
mod rush;
mod selling;
mod shop;
mod storm;
mod warehouse;

use std::{
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use agora_history::{Answer, Basket, Item, Level, NodeId, Op, Order, Reply};
use tokio::{sync::watch, task::JoinSet};

pub use self::{
    agents::{AGENT_SKU_PREFIX, Team},
    books::Books,
    providers::Till,
    selling::Offers,
    shop::{Catalogue, Goods, Shop},
    warehouse::Warehouses,
};
use crate::{
    admin::Admin,
    client::{Client, Misbehaviour, RetryLimits},
    cluster::{BoxFuture, Cluster},
    recorder::{Answered, Recorder},
    rng::Rng,
};

const UNKNOWN_SKU: &str = "sku_00000000000000000000000001";

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Kind {
    Rush,
    Baskets,
    Payments,
    Storm,
    Receiving,
    Feed,
    Reads,
    Operators,
    Documents,
    Selling,
    Providers,
    Warehouse,
    ApiKeys,
    Books,
    Agents,
    RefusedReceipts,
    Bulk,
}

impl Kind {
    pub const ALL: [Kind; 17] = [
        Kind::Rush,
        Kind::Baskets,
        Kind::Payments,
        Kind::Storm,
        Kind::Receiving,
        Kind::Feed,
        Kind::Reads,
        Kind::Operators,
        Kind::Documents,
        Kind::Selling,
        Kind::Providers,
        Kind::Warehouse,
        Kind::ApiKeys,
        Kind::Books,
        Kind::Agents,
        Kind::RefusedReceipts,
        Kind::Bulk,
    ];

    /// Returns the name in reports and on the command line.
    pub fn name(self) -> &'static str {
        match self {
            Kind::Rush => "W1",
            Kind::Baskets => "W2",
            Kind::Payments => "W3",
            Kind::Storm => "W4",
            Kind::Receiving => "W5",
            Kind::Feed => "W6",
            Kind::Reads => "W7",
            Kind::Operators => "W8",
            Kind::Documents => "W9",
            Kind::Selling => "W10",
            Kind::Providers => "W11",
            Kind::Warehouse => "W12",
            Kind::ApiKeys => "W13",
            Kind::Books => "W14",
            Kind::Agents => "W15",
            Kind::RefusedReceipts => "W16",
            Kind::Bulk => "bulk",
        }
    }

    pub fn named(name: &str) -> Option<Kind> {
        Kind::ALL.into_iter().find(|kind| kind.name().eq_ignore_ascii_case(name))
    }
}

/// A kind of load with its amount.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Load {
    pub kind: Kind,
    /// Number of clients, each with one request in flight.
    pub clients: u32,
    /// Average pause of each client between two operations.
    pub pace: Duration,
    /// Maximum number of operations of all clients together.
    pub ops_max: u64,
}

impl Load {
    /// Creates a load without a maximum number of operations.
    pub fn new(kind: Kind, clients: u32, pace: Duration) -> Load {
        Load { kind, clients, pace, ops_max: u64::MAX }
    }

    /// Sets the maximum number of operations.
    pub fn at_most(mut self, ops: u64) -> Load {
        self.ops_max = ops;
        self
    }
}

/// The environment of the clients.
#[derive(Clone)]
pub struct Stage {
    pub cluster: Arc<dyn Cluster>,
    pub recorder: Arc<Recorder>,
    pub shop: Arc<Shop>,
    pub rng: Rng,
    pub limits: RetryLimits,
    pub stop: watch::Receiver<bool>,
}

/// Clients with lower numbers belong to the runner and to attacks.
const CLIENT_FIRST: u32 = 10;

/// Starts the clients of all loads. After `stop`, they finish their current operations and return.
pub fn start(stage: &Stage, loads: &[Load]) -> JoinSet<()> {
    let mut tasks = JoinSet::new();
    let mut id = CLIENT_FIRST;
    for load in loads {
        let budget = Arc::new(AtomicU64::new(load.ops_max));
        for _ in 0..load.clients {
            let Stage { cluster, recorder, shop, rng, limits, stop } = stage.clone();
            let client = Client::new(id, cluster.clone(), recorder.clone(), &rng, limits);
            // Only a client that sometimes does not retry after *not applied* can show that this
            // was false.
            let client = client.misbehaving(Misbehaviour { abandon_per_mille: 100, ..Misbehaviour::default() });
            let admin = Admin::new(cluster.clone());
            let (budget, pace) = (budget.clone(), load.pace);
            tasks.spawn(run(load.kind, Task { client, admin, cluster, recorder, shop, stop, pace, budget }));
            id += 1;
        }
    }
    tasks
}

fn run(kind: Kind, task: Task) -> BoxFuture<'static, ()> {
    match kind {
        Kind::Rush => Box::pin(rush::run(task)),
        Kind::Baskets => Box::pin(baskets::run(task)),
        Kind::Payments => Box::pin(payments::run(task)),
        Kind::Storm => Box::pin(storm::run(task)),
        Kind::Receiving => Box::pin(receiving::run(task)),
        Kind::Feed => Box::pin(feed::run(task)),
        Kind::Reads => Box::pin(reads::run(task)),
        Kind::Operators => Box::pin(operators::run(task)),
        Kind::Documents => Box::pin(documents::run(task)),
        Kind::Selling => Box::pin(selling::run(task)),
        Kind::Providers => Box::pin(providers::run(task)),
        Kind::Warehouse => Box::pin(warehouse::run(task)),
        Kind::ApiKeys => Box::pin(api_keys::run(task)),
        Kind::Books => Box::pin(books::run(task)),
        Kind::Agents => Box::pin(agents::run(task)),
        Kind::RefusedReceipts => Box::pin(refused_receipts::run(task)),
        Kind::Bulk => Box::pin(bulk::run(task)),
    }
}

/// The task of one client.
struct Task {
    client: Client,
    admin: Admin,
    cluster: Arc<dyn Cluster>,
    recorder: Arc<Recorder>,
    shop: Arc<Shop>,
    stop: watch::Receiver<bool>,
    pace: Duration,
    budget: Arc<AtomicU64>,
}

impl Task {
    /// Waits for the pause between two operations. Returns false if the client should stop.
    async fn next(&mut self) -> bool {
        let pace_us = u64::try_from(self.pace.as_micros()).unwrap_or(u64::MAX);
        let wait = Duration::from_micros(self.client.rng().between(pace_us / 2, pace_us + pace_us / 2));
        tokio::select! {
            biased;
            _ = self.stop.wait_for(|stop| *stop) => return false,
            () = tokio::time::sleep(wait) => {}
        }
        !self.is_over()
    }

    fn is_over(&self) -> bool {
        *self.stop.borrow() || self.budget.load(Ordering::Relaxed) == 0 || self.recorder.is_full()
    }

    /// Returns true in `cases` of a hundred cases.
    fn percent(&mut self, cases: u64) -> bool {
        self.client.rng().per_mille(cases * 10)
    }

    fn spend(&self) {
        // Concurrent clients may exceed the maximum by a few operations, which is harmless.
        let left = self.budget.load(Ordering::Relaxed);
        self.budget.store(left.saturating_sub(1), Ordering::Relaxed);
    }

    async fn write(&mut self, op: Op) -> Reply {
        self.spend();
        let is_order = matches!(op, Op::Place(_));
        let reply = self.client.write(op).await;
        if let Some(key) = self.client.last_key().filter(|_| is_order) {
            self.shop.note_key(key);
        }
        self.shop.learn(&reply);
        reply
    }

    async fn read(&mut self, op: Op, level: Level, min_index: Option<u64>, node: NodeId) -> Answered {
        self.spend();
        self.client.read(op, level, min_index, node).await
    }

    fn misbehaving(mut self, misbehaviour: Misbehaviour) -> Task {
        self.client = self.client.misbehaving(misbehaviour);
        self
    }

    /// Returns a basket with up to `lines` of these SKUs and up to `most` units of each.
    fn basket(&mut self, account: String, goods: &[Goods], lines: u64, most: u64, hold: bool) -> Basket {
        let rng = self.client.rng();
        let mut all: Vec<&Goods> = goods.iter().collect();
        rng.shuffle(&mut all);
        let lines = usize::try_from(rng.between(1, lines)).unwrap_or(1);
        let mut items: Vec<(String, u32)> = all
            .into_iter()
            .take(lines)
            .map(|goods| (goods.id.clone(), u32::try_from(rng.between(1, most)).unwrap_or(1)))
            .collect();
        if rng.per_mille(50) {
            // A SKU that is named twice is summed.
            items.extend(items.first().cloned());
        }
        Basket { account, items, hold, coupon: None }
    }

    fn some_account(&mut self) -> String {
        let shop = self.shop.clone();
        self.client.rng().pick(&shop.accounts).cloned().unwrap_or_default()
    }

    /// Places an order and returns it if it was accepted.
    async fn place(&mut self, basket: Basket) -> Option<Order> {
        match self.write(Op::Place(basket)).await {
            Reply::Yes { answer: Answer::Order(order), .. } => Some(order),
            _ => None,
        }
    }

    /// Places several orders in a batch and returns the accepted ones.
    async fn place_many(&mut self, baskets: Vec<Basket>) -> Vec<Order> {
        match self.write(Op::PlaceBatch(baskets)).await {
            Reply::Yes { answer: Answer::Orders(items), .. } => items
                .into_iter()
                .filter_map(|item| match item {
                    Item::Order(order) => Some(order),
                    Item::Refused(_) => None,
                })
                .collect(),
            _ => Vec::new(),
        }
    }

    /// Changes the status of a known order, usually to the next one, sometimes to any.
    async fn move_some_order(&mut self) {
        let shop = self.shop.clone();
        let Some((order, status)) = shop.some_order(self.client.rng()) else { return };
        let choice = self.client.rng().below(100);
        let op = match (status.as_str(), choice) {
            ("CREATED", 0..60) => Op::Pay { order },
            ("CREATED", 60..90) => Op::Cancel { order },
            ("PAID", 0..60) => Op::Ship { order },
            ("PAID", 60..85) => Op::Cancel { order },
            ("SHIPPED", 0..80) => Op::Confirm { order },
            (_, 85..88) => Op::Pay { order },
            (_, 88..92) => Op::Ship { order },
            (_, 92..96) => Op::Confirm { order },
            _ => Op::Cancel { order },
        };
        self.write(op).await;
    }
}
