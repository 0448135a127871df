//! The façade of the shop: one write path and one read path, on any node.
//!
//! An `async fn` or a generic function is compiled in each crate that uses it, with all others that
//! it calls. So the methods here return boxed futures, or pass their work to one that does.

use std::sync::{Arc, OnceLock, atomic::AtomicU64};

use agora_apply::archive::SegmentStore;
use agora_domain::{
    Account, Claim, Document, Order, OrderId, PAYMENTS_LEVEL, Quota, Rejection, Sku, Uid,
    buyers::Cart,
    pricing::{RateAnswer, RateQuestion, RuleStatus},
    purchase::Purchase,
    shop::{GeneralSettings, MaintenancePlan},
};
use agora_raft::{Boot, BoxFuture, RaftConfig, RaftNode, StartError, World};
use tokio::{sync::watch, task::JoinError, time::Instant};

use crate::{
    activity::ring::KindCounters,
    admission::Gates,
    config::ShopConfig,
    document_watches::DocumentWatch,
    doubt,
    external::{Connector, LaneConfig, LaneStatus, worker},
    forward::{PeerDesk, lanes_of, query},
    freshness::FreshRows,
    hosts::Hosts,
    jobs::{self, InDoubt, Job, JobResult},
    leader::{Leader, watch_reigns},
    leader_services::{LeaderService, LeaderServices},
    machine::ShopMachine,
    metrics::{ShopCounters, ShopMetrics, WriteStages},
    node::ShopNode,
    purchase_gate::PurchaseStage,
    quote::{CartQuote, Quote, QuoteOptions, Supply},
    rate_cache::RateCache,
    read::ReadView,
    request::{Consistency, ReadError, WriteError, WriteRequest, Written},
    rules::ShopRules,
    settings::SettingsInForce,
    source::RowSource,
    stock_control,
    submit::Submitter,
    timers,
};

/// The shop on one node. Clones share the same node.
#[derive(Clone)]
pub struct Shop {
    inner: Arc<ShopParts>,
}

struct ShopParts {
    node: Arc<ShopNode>,
    leader: Arc<Leader>,
    writes: Submitter,
    reads: FreshRows,
    rates: Arc<RateCache>,
}

impl Shop {
    /// Opens the node's directory, joins its peers and starts the actors.
    ///
    /// # Errors
    /// If the directory cannot be used, the port is in use, or the settings are invalid.
    pub fn start(
        world: World,
        raft: RaftConfig,
        boot: Boot,
        config: ShopConfig,
    ) -> BoxFuture<'static, Result<Self, StartError>> {
        Box::pin(Self::assemble(world, raft, boot, config))
    }

    async fn assemble(world: World, raft: RaftConfig, boot: Boot, config: ShopConfig) -> Result<Self, StartError> {
        let counters = Arc::new(ShopCounters::default());
        let source = Arc::new(RowSource::default());
        // All kinds of entities share the limit. SKUs get half of it, because most entities in use
        // are SKUs. Orders get little: each takes kilobytes, and is seldom changed after its
        // payment.
        let share = |part: usize| (config.live_entities_max / part).max(1);
        let hosts = Arc::new(Hosts::new(
            source.hosts::<Sku>(config.hosts, share(2), source.cold::<Sku>(world.exec)).await?,
            source.hosts::<Order>(config.hosts, share(32), None).await?,
            source.hosts::<Account>(config.hosts, share(8), source.cold::<Account>(world.exec)).await?,
            source.hosts::<Claim>(1, share(16), None).await?,
            source.hosts::<Document>(1, share(32), None).await?,
            source.hosts::<Quota>(1, share(32), None).await?,
            config.default_settings(),
        ));
        let settings = Arc::new(SettingsInForce::default());
        let machine = ShopMachine::new(raft.node_id, Arc::clone(&hosts), Arc::clone(&counters), Arc::clone(&settings));
        let (lanes, stock) = (Arc::clone(&machine.lanes), Arc::clone(&machine.stock));
        let desk = Arc::new(PeerDesk::default());
        let id = raft.node_id;
        let raft = RaftNode::start(world.clone(), raft, boot, machine, Arc::clone(&desk) as _).await?;
        source.set(raft.clone());
        let node = Arc::new(ShopNode {
            raft,
            hosts,
            gates: Gates::new(&world.clock, config.admission_max),
            counters,
            config,
            id,
            world,
            acknowledged: AtomicU64::new(0),
            stopping: watch::Sender::new(false),
            settings,
            lanes,
            stock,
            services: LeaderServices::default(),
            feed_archive: OnceLock::new(),
        });
        let leader = Arc::new(Leader::new(Arc::clone(&node)));
        let rates = RateCache::serve(&node);
        desk.open(&leader);
        tokio::spawn(watch_reigns(Arc::clone(&node)));
        tokio::spawn(timers::run(Arc::clone(&leader)));
        stock_control::start(&leader);
        let (writes, reads) = (Submitter::new(Arc::clone(&leader)), FreshRows::new(Arc::clone(&node)));
        Ok(Self { inner: Arc::new(ShopParts { node, leader, writes, reads, rates }) })
    }

    /// Returns the Raft node: status, members, snapshots, counters, shutdown.
    pub fn cluster(&self) -> &RaftNode<ShopMachine> {
        &self.inner.node.raft
    }

    pub fn node_id(&self) -> u64 {
        self.inner.node.id
    }

    /// Returns the id of the leader, as far as this node knows it.
    pub fn leader(&self) -> Option<u64> {
        self.inner.node.raft.leader()
    }

    /// Watches the applied index, for long polls of the feed.
    pub fn feed_wake(&self) -> watch::Receiver<u64> {
        self.inner.node.raft.applied_watch()
    }

    /// Lets the views of this node read archived events. Only the first call has an effect.
    pub fn set_feed_archive(&self, store: Arc<dyn SegmentStore>) {
        self.inner.node.feed_archive.get_or_init(|| store);
    }

    /// Watches a document for changes that this node applies.
    pub fn watch_document(&self, id: Uid) -> DocumentWatch<'_> {
        self.inner.node.hosts.watches.watch(id)
    }

    /// Watches all documents of a kind, also new ones.
    pub fn watch_kind(&self, kind: u16) -> DocumentWatch<'_> {
        self.inner.node.hosts.watches.watch_kind(kind)
    }

    /// Returns the shop's time, in milliseconds since the Unix epoch. A jump of the clock does not
    /// move it further from log time than a quarter of an hour.
    pub fn now_ms(&self) -> i64 {
        self.inner.node.journal().now_ms()
    }

    /// Returns the shop's time, in seconds since the Unix epoch.
    pub fn now_s(&self) -> u64 {
        u64::try_from(self.now_ms() / 1_000).unwrap_or(0)
    }

    /// Returns the time for certificates, one-time codes and signatures of other services, in milliseconds
    /// since the Unix epoch. It is that of this node's clock, unless a witness contradicts it.
    pub fn wall_ms(&self) -> i64 {
        self.inner.node.journal().outside_ms()
    }

    /// Whether the clocks are far from log time without evidence, or log time has lately leapt by days
    /// without any. Ask the leader: a follower that catches up is in doubt too.
    pub fn is_time_in_doubt(&self) -> bool {
        doubt::is_time_in_doubt(&self.inner.node)
    }

    /// Starts the worker that calls an external service. It stops with the shop.
    ///
    /// # Panics
    /// If the lane already has a worker.
    pub fn start_lane(&self, config: LaneConfig, connector: impl Connector) {
        self.spawn_lane(config, Box::new(connector));
    }

    fn spawn_lane(&self, config: LaneConfig, connector: Box<dyn Connector>) {
        let lane = self.inner.node.lanes.add(config);
        tokio::spawn(worker::run(Arc::clone(&self.inner.leader), lane, connector));
    }

    /// Starts work of the leader. `work` is called at the beginning of each epoch of this node, when
    /// its rows contain all earlier writes. The future is dropped when the epoch ends or the shop
    /// stops, so it must find its work in the rows, and its writes must be safe to repeat. It is also
    /// dropped while [the time is in doubt](Self::is_time_in_doubt).
    ///
    /// If the future returns, `work` is called again after five seconds. An error is logged with
    /// `name`.
    pub fn start_job<F>(&self, name: &'static str, work: impl Fn(Job) -> F + Send + 'static)
    where
        F: Future<Output = JobResult> + Send + 'static,
    {
        jobs::start_on_leader(&self.inner.leader, name, InDoubt::Waits, Box::new(move |job| Box::pin(work(job))));
    }

    /// Starts work of the leader like [`Self::start_job`], which continues while the time is in doubt. It
    /// must delete, cancel and pay nothing because of its age.
    pub fn start_steady_job<F>(&self, name: &'static str, work: impl Fn(Job) -> F + Send + 'static)
    where
        F: Future<Output = JobResult> + Send + 'static,
    {
        jobs::start_on_leader(&self.inner.leader, name, InDoubt::Continues, Box::new(move |job| Box::pin(work(job))));
    }

    /// Starts work that every node does for itself, with or without a leader. It is restarted and
    /// stopped like that of [`Self::start_job`], but epochs do not affect it.
    pub fn start_node_job<F>(&self, name: &'static str, work: impl Fn() -> F + Send + 'static)
    where
        F: Future<Output = JobResult> + Send + 'static,
    {
        jobs::start_on_node(&self.inner.node, name, Box::new(move || Box::pin(work())));
    }

    /// Runs long work outside the threads of requests, or at once in the simulation, which has no
    /// other threads. Work that has begun continues if the future is dropped.
    ///
    /// # Errors
    /// The work has panicked, or the runtime is stopping.
    pub async fn run_blocking<T: Send + 'static>(
        &self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, JoinError> {
        self.inner.node.run_blocking(work).await
    }

    /// Returns the state of the lanes on this node. They are idle unless it is the leader.
    ///
    /// # Errors
    /// Storage errors.
    pub fn local_lanes(&self) -> agora_storage::Result<Vec<LaneStatus>> {
        self.inner.node.lane_statuses()
    }

    /// Returns the state of the lanes on the leader. One whose service refuses all has an open breaker.
    ///
    /// # Errors
    /// [`ReadError::NoLeader`] and [`ReadError::Storage`].
    pub fn lanes(&self, deadline: Instant) -> BoxFuture<'_, Result<Vec<LaneStatus>, ReadError>> {
        Box::pin(async move {
            let (node, leader) = (&self.inner.node, self.leader().ok_or(ReadError::NoLeader)?);
            if leader == node.id || node.journal().feature_level() < PAYMENTS_LEVEL {
                return node.displayed_lanes().map_err(|error| ReadError::Storage(error.to_string()));
            }
            lanes_of(node, leader, deadline).await.ok_or(ReadError::NoLeader)
        })
    }

    /// Lets this node answer [`Self::ask_leader`] and [`Self::ask_member`] under a name.
    pub fn serve_as_leader(&self, name: &'static str, service: LeaderService) {
        self.inner.node.services.add(name, service);
    }

    /// Returns the reply of a service on the leader. Do not call it below feature level 8.
    ///
    /// # Errors
    /// [`ReadError::NoLeader`], also if the leader has no such service.
    pub fn ask_leader(
        &self,
        name: &str,
        request: &[u8],
        deadline: Instant,
    ) -> BoxFuture<'_, Result<Vec<u8>, ReadError>> {
        let message = LeaderServices::message(name, request);
        Box::pin(async move {
            let leader = self.leader().ok_or(ReadError::NoLeader)?;
            query(&self.inner.node, leader, message, deadline).await.ok_or(ReadError::NoLeader)
        })
    }

    /// Returns the reply of a service on any member, or `None` without one. Do not call it below
    /// feature level 8.
    pub fn ask_member(
        &self,
        member: u64,
        name: &str,
        request: &[u8],
        deadline: Instant,
    ) -> BoxFuture<'_, Option<Vec<u8>>> {
        Box::pin(query(&self.inner.node, member, LeaderServices::message(name, request), deadline))
    }

    /// Returns the current values of all counters and gauges.
    pub fn metrics(&self) -> ShopMetrics {
        let node = &self.inner.node;
        node.counters
            .read(node.hosts.residents(), node.gates.deciding.inside() + node.gates.deciding_purchases.pending())
    }

    /// Returns the name and the counters of each kind of entity. They change only on the leader.
    pub fn kind_counters(&self) -> [(&'static str, &KindCounters); 6] {
        self.inner.node.hosts.kinds().map(|(kind, _, counters)| (kind, counters))
    }

    /// Returns the general settings that apply as long as no others are set.
    pub fn default_settings(&self) -> GeneralSettings {
        self.inner.node.config.default_settings()
    }

    /// Returns the short number of an order without reading a row. `None` for an order from before
    /// feature level 8, and while this node has not applied the order's prefix.
    pub fn short_no(&self, order: OrderId) -> Option<String> {
        self.inner.node.settings.short_no(order)
    }

    /// Returns the maintenance windows as this node has applied them, without reading a row.
    pub fn maintenance(&self) -> Arc<MaintenancePlan> {
        self.inner.node.settings.maintenance()
    }

    pub fn is_in_maintenance(&self) -> bool {
        self.inner.node.settings.is_in_maintenance(self.now_ms())
    }

    /// Returns the rules as this node has applied them.
    ///
    /// # Errors
    /// Storage errors.
    pub fn rules(&self) -> agora_storage::Result<Arc<ShopRules>> {
        self.inner.node.hosts.rules.get(self.cluster().rows().as_ref())
    }

    /// Returns the log index at which this node last saw the uploaded languages change. It takes no lock.
    pub fn languages_index(&self) -> u64 {
        self.inner.node.hosts.rules.languages_index()
    }

    /// Prices a purchase with the code that prices orders, and writes nothing. The buyer counts as
    /// admitted to every flash sale.
    ///
    /// # Errors
    /// Storage errors.
    pub fn quote(
        &self,
        view: &ReadView,
        purchase: &Purchase,
        options: &QuoteOptions,
    ) -> agora_storage::Result<Result<Quote, Rejection>> {
        Ok(self.quote_each(view, [purchase], options)?.remove(0))
    }

    /// Returns a [`Self::quote`] for each purchase. SKUs and products that they share are read once.
    ///
    /// # Errors
    /// Storage errors.
    pub fn quote_each<'a>(
        &self,
        view: &ReadView,
        purchases: impl IntoIterator<Item = &'a Purchase>,
        options: &QuoteOptions,
    ) -> agora_storage::Result<Vec<Result<Quote, Rejection>>> {
        self.quote_all(view, &mut purchases.into_iter(), options, false)
    }

    /// Returns a [`Self::quote`] for each purchase as a restock of the buyer, who is an agent.
    ///
    /// # Errors
    /// Storage errors.
    pub fn quote_restocks(
        &self,
        view: &ReadView,
        purchases: &[Purchase],
        options: &QuoteOptions,
    ) -> agora_storage::Result<Vec<Result<Quote, Rejection>>> {
        self.quote_all(view, &mut purchases.iter(), options, true)
    }

    fn quote_all(
        &self,
        view: &ReadView,
        purchases: &mut dyn Iterator<Item = &Purchase>,
        options: &QuoteOptions,
        is_restock: bool,
    ) -> agora_storage::Result<Vec<Result<Quote, Rejection>>> {
        Supply::of_view(view, &*self.rules()?, |supply| {
            let answer = |question: RateQuestion| self.rates().get(question.key(), self.now_ms());
            let supply = supply.answering(&answer);
            purchases.map(|purchase| supply.preview(purchase, options, is_restock)).collect()
        })
    }

    /// Prices a cart at the present time.
    ///
    /// # Errors
    /// Storage errors.
    pub fn quote_cart(&self, view: &ReadView, cart: &Cart, for_visitor: bool) -> agora_storage::Result<CartQuote> {
        let options = QuoteOptions { now_ms: self.now_ms(), simulation: None, for_visitor };
        let answer = |question: RateQuestion| self.rates().get(question.key(), options.now_ms);
        Supply::of_view(view, &*self.rules()?, |supply| CartQuote::new(&supply.answering(&answer), cart, &options))
    }

    /// Returns the answers of apps that the quotes on this node use.
    pub fn rates(&self) -> &RateCache {
        &self.inner.rates
    }

    /// Returns the answer to a question that all nodes use. If there is none yet, `received` becomes it.
    pub fn agreed_rate(&self, key: Uid, received: Option<RateAnswer>) -> BoxFuture<'_, Option<RateAnswer>> {
        Box::pin(self.inner.rates.agree(&self.inner.node, key, received))
    }

    pub fn has_rate_apps(&self) -> bool {
        self.rules().is_ok_and(|rules| rules.pricing.set().has_rate_apps())
    }

    /// Returns the questions to apps about a purchase, with any shipping method or none. Some may be equal.
    ///
    /// # Errors
    /// Storage errors.
    pub fn rate_questions(
        &self,
        view: &ReadView,
        mut purchase: Purchase,
        options: &QuoteOptions,
        is_restock: bool,
    ) -> agora_storage::Result<Vec<RateQuestion>> {
        let rules = self.rules()?;
        let methods = rules.pricing.set().shipping_methods.iter();
        let active = methods.filter(|(_, method)| method.status == RuleStatus::Active).map(|(id, _)| Some(*id));
        let questions = std::cell::RefCell::new(Vec::new());
        let note = |question: RateQuestion| {
            questions.borrow_mut().push(question);
            None
        };

        Supply::of_view(view, &rules, |supply| {
            let supply = supply.answering(&note);
            for method in active.chain([None]) {
                purchase.shipping_method = method;
                supply.preview(&purchase, options, is_restock)?.ok();
            }
            Ok(questions.take())
        })
    }

    /// Returns the latency of the stages of writes.
    pub fn stages(&self) -> &WriteStages {
        &self.inner.node.counters.stages
    }

    /// Transfers leadership, completes pending writes, makes the rows durable and stops the node.
    pub fn shutdown(&self) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            self.inner.node.stopping.send_replace(true);
            self.inner.node.raft.shutdown().await;
            self.inner.node.hosts.stop().await;
        })
    }

    /// Rejects a new write while too many are pending, before any work is done for it.
    ///
    /// `key_hash` returns the hash under which the outcome of the write is stored. If a request
    /// with this key is known here to be in progress or decided, the write is admitted, because its
    /// answer exists or is pending. A follower does not know all such requests. So the error refers
    /// only to this request, not to an earlier one with the same key.
    ///
    /// # Errors
    /// [`WriteError::Overloaded`].
    pub fn admit(&self, key_hash: impl FnOnce() -> u128) -> Result<(), WriteError> {
        self.inner.writes.admit(key_hash)
    }

    /// Replaces [`Self::admit`] for the writes of a purchase that has begun, which have a higher limit.
    ///
    /// # Errors
    /// [`WriteError::Overloaded`].
    pub fn admit_purchase_step(&self, key_hash: impl FnOnce() -> u128) -> Result<(), WriteError> {
        self.inner.writes.admit_purchase_step(key_hash)
    }

    /// Rejects a new cart while the purchases that have begun need all the capacity.
    ///
    /// # Errors
    /// [`WriteError::Overloaded`].
    pub fn admit_new_cart(&self) -> Result<(), WriteError> {
        let node = &self.inner.node;
        if node.gates.asked_purchases.admits(PurchaseStage::NewCart) { Ok(()) } else { Err(node.overloaded()) }
    }

    /// Submits a write to the leader, on whichever node it is, and retries with the same key until
    /// the deadline.
    ///
    /// # Errors
    /// See [`WriteError`]. After every error except [`WriteError::Unknown`] and
    /// [`WriteError::KeyInFlight`], the write was not applied and never will be.
    pub fn submit(&self, request: WriteRequest, deadline: Instant) -> BoxFuture<'_, Result<Written, WriteError>> {
        Box::pin(self.inner.writes.submit(request, deadline))
    }

    /// Returns a consistent view of this node's rows that is as fresh as requested.
    ///
    /// # Errors
    /// See [`ReadError`].
    pub async fn read(
        &self,
        consistency: Consistency,
        min_index: Option<u64>,
        deadline: Instant,
    ) -> Result<ReadView, ReadError> {
        if let Some(view) = self.inner.reads.read_at_once(consistency, min_index) {
            return view;
        }
        self.wait_and_read(consistency, min_index, deadline).await
    }

    fn wait_and_read(
        &self,
        consistency: Consistency,
        min_index: Option<u64>,
        deadline: Instant,
    ) -> BoxFuture<'_, Result<ReadView, ReadError>> {
        Box::pin(self.inner.reads.read(consistency, min_index, deadline))
    }

    /// Returns a consistent view of this node's rows as they are now, without waiting.
    ///
    /// # Errors
    /// [`ReadError::Syncing`] and [`ReadError::Storage`].
    pub fn read_local(&self) -> Result<ReadView, ReadError> {
        self.inner.reads.read_local()
    }
}
