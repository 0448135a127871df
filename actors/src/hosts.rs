//! The registry of hosts: finds the host that holds an entity, and sends it commands.
//!
//! The entity's id alone determines its host. So an entity is never in memory twice, and an order
//! needs no lookup and starts no actor. `ractor`'s own names and groups are not used, because they
//! are global to the process, and several nodes may run in one process.

use std::sync::{
    Arc,
    atomic::{AtomicU64, Ordering},
};

use agora_domain::{
    Account, AccountEvent, Change, Claim, ClaimEvent, Document, DocumentEvent, Entity, Kind, Order, OrderEvent, Quota,
    QuotaEvent, Sku, SkuEvent, rewrite::RewrittenEntity, shop::GeneralSettings,
};
use ractor::{Actor, ActorRef};
use tokio::{sync::oneshot, time::Instant};

use crate::{
    activity::{
        report::{ActivityQuery, ActivityReport, KindActivity},
        ring::KindCounters,
    },
    document_watches::DocumentWatches,
    grant::{Ask, Asker, Feed, HostMessage, HostReply},
    host::{ColdRows, Host, HostConfig, Hosted, Load, Wrong},
    items::SkuItems,
    read::ReservationsInUse,
    rulebook::Rulebook,
    rules::AppliedRules,
};

/// Maximum number of hosts per kind of entity.
pub const HOSTS_MAX: usize = 64;

impl Hosted for Sku {
    fn of(change: &Change) -> Option<(u128, &SkuEvent)> {
        match change {
            Change::Sku(id, event) => Some((id.0.0, event)),
            _ => None,
        }
    }
}

impl Hosted for Order {
    fn of(change: &Change) -> Option<(u128, &OrderEvent)> {
        match change {
            Change::Order(id, event) => Some((id.0.0, event)),
            _ => None,
        }
    }
}

impl Hosted for Account {
    fn of(change: &Change) -> Option<(u128, &AccountEvent)> {
        match change {
            Change::Account(id, event) => Some((id.0.0, event)),
            _ => None,
        }
    }
}

impl Hosted for Claim {
    fn of(change: &Change) -> Option<(u128, &ClaimEvent)> {
        match change {
            Change::Claim(id, event) => Some((id.0.0, event)),
            _ => None,
        }
    }
}

impl Hosted for Document {
    fn of(change: &Change) -> Option<(u128, &DocumentEvent)> {
        match change {
            Change::Document(id, event) => Some((id.0, event)),
            _ => None,
        }
    }
}

impl Hosted for Quota {
    fn of(change: &Change) -> Option<(u128, &QuotaEvent)> {
        match change {
            Change::Quota(id, event) => Some((id.0, event)),
            _ => None,
        }
    }
}

/// The hosts of one kind of entity.
pub struct HostSet<E: Entity> {
    hosts: Vec<ActorRef<HostMessage<E>>>,
    residents: Vec<Arc<AtomicU64>>,
    pub counters: Arc<KindCounters>,
}

impl<E: Hosted> HostSet<E> {
    /// Starts `count` hosts that together keep up to `residents_max` entities in memory. An entity
    /// that contradicts its row does not end the reign; see [`HostSet::start_with`].
    ///
    /// # Errors
    /// When an actor cannot be spawned.
    pub async fn start(count: usize, residents_max: usize, load: Load<E>) -> Result<Self, ractor::SpawnErr> {
        Self::start_with(count, residents_max, load, None, Arc::new(|| ())).await
    }

    /// Starts `count` hosts that together keep up to `residents_max` entities in memory. `wrong`
    /// must end the reign; it is called when an entity contradicts its row.
    ///
    /// # Errors
    /// When an actor cannot be spawned.
    pub async fn start_with(
        count: usize,
        residents_max: usize,
        load: Load<E>,
        cold: Option<Arc<dyn ColdRows>>,
        wrong: Wrong,
    ) -> Result<Self, ractor::SpawnErr> {
        let count = count.clamp(1, HOSTS_MAX);
        let mut set =
            Self { hosts: Vec::with_capacity(count), residents: Vec::with_capacity(count), counters: Arc::default() };
        for _ in 0..count {
            let residents = Arc::new(AtomicU64::new(0));
            let config = HostConfig {
                load: Arc::clone(&load),
                cold: cold.clone(),
                wrong: Arc::clone(&wrong),
                residents_max: (residents_max / count).max(1),
                residents: Arc::clone(&residents),
                counters: Arc::clone(&set.counters),
            };
            let (host, _handle) = Actor::spawn(None, Host::default(), config).await?;
            set.hosts.push(host);
            set.residents.push(residents);
        }
        Ok(set)
    }

    /// Returns the host that holds an entity.
    pub fn host(&self, id: u128) -> &ActorRef<HostMessage<E>> {
        // The low bits of most ids are a sequence number, while ids of claims are hashes. Folding
        // both halves distributes either kind evenly.
        let folded = (id as u64) ^ ((id >> 64) as u64).rotate_left(32);
        &self.hosts[(folded.wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 32) as usize % self.hosts.len()]
    }

    /// Sends a command. The reply arrives through the receiver, which fails if the host has
    /// stopped.
    pub fn ask(
        &self,
        Asker { reign, caller }: Asker,
        id: u128,
        command: E::Command,
        own: Vec<u64>,
        may_wait: bool,
    ) -> oneshot::Receiver<HostReply<E>> {
        let (reply, answer) = oneshot::channel();
        let ask = Ask {
            id,
            command,
            own,
            may_wait,
            reply,
            caller,
            sent: Instant::now(),
            _ticket: Arc::clone(&self.counters.ticket),
        };
        let _ = self.host(id).cast(HostMessage::Ask { reign, ask });
        answer
    }

    /// Waits until an entity that replied *not now* has changed, or until the reign is over.
    pub async fn settle(&self, reign: u64, id: u128) {
        let (reply, settled) = oneshot::channel();
        let _ = self.host(id).cast(HostMessage::Settle { reign, id, reply });
        let _ = settled.await;
    }

    /// Adds the entities that a query selects to a report. Loads none of them.
    pub async fn report(&self, query: ActivityQuery, report: &mut ActivityReport) {
        if query.kind.is_some_and(|kind| kind != E::KIND) {
            return;
        }
        let hosts = query.id.map_or(self.hosts.as_slice(), |id| std::slice::from_ref(self.host(id.0)));
        for host in hosts {
            let (reply, activity) = oneshot::channel();
            let _ = host.cast(HostMessage::Report { id: query.id.map(|id| id.0), reply });
            if let Ok(activity) = activity.await {
                report.add(E::KIND, activity, query, Instant::now());
            }
        }
    }

    fn feed(&self, feed: &Arc<Feed>, changed: ChangedKinds) {
        if changed.contains(E::KIND) {
            for host in &self.hosts {
                let _ = host.cast(HostMessage::Applied(Arc::clone(feed)));
            }
        }
    }

    fn rewritten(&self, id: u128, state: E) {
        let _ = self.host(id).cast(HostMessage::Rewritten { id, state: Box::new(state) });
    }

    fn forget(&self, reign: u64) {
        for host in &self.hosts {
            let _ = host.cast(HostMessage::Forget { reign });
        }
    }

    /// Returns the number of entities in memory.
    pub fn residents(&self) -> u64 {
        self.residents.iter().map(|count| count.load(Ordering::Relaxed)).sum()
    }

    async fn stop(&self) {
        for host in &self.hosts {
            let _ = host.stop_and_wait(None, None).await;
        }
    }
}

/// The kinds of entities that an entry has changed, one bit for each.
#[derive(Clone, Copy)]
struct ChangedKinds(u32);

impl ChangedKinds {
    fn of(changes: &[Change]) -> Self {
        Self(changes.iter().fold(0, |kinds, change| kinds | 1 << change.kind() as u8))
    }

    fn contains(self, kind: Kind) -> bool {
        self.0 & 1 << kind as u8 != 0
    }
}

/// All hosts of a node.
pub struct Hosts {
    pub skus: HostSet<Sku>,
    pub orders: HostSet<Order>,
    pub accounts: HostSet<Account>,
    /// Names that can be taken only once, such as SKU codes.
    pub claims: HostSet<Claim>,
    pub documents: HostSet<Document>,
    pub quotas: HostSet<Quota>,
    pub(crate) items: SkuItems,
    pub(crate) rules: AppliedRules,
    pub(crate) rulebook: Rulebook,
    pub(crate) watches: DocumentWatches,
    pub(crate) reservations: ReservationsInUse,
    /// Held by a request that waits for several SKUs whose terms it changes.
    pub terms_turn: tokio::sync::Mutex<()>,
    /// The latest reign in which a command was sent; 0 before the first. Only entities of this
    /// reign are in use.
    reign: AtomicU64,
}

impl Hosts {
    pub fn new(
        skus: HostSet<Sku>,
        orders: HostSet<Order>,
        accounts: HostSet<Account>,
        claims: HostSet<Claim>,
        documents: HostSet<Document>,
        quotas: HostSet<Quota>,
        default_settings: GeneralSettings,
    ) -> Self {
        Self {
            skus,
            orders,
            accounts,
            claims,
            documents,
            quotas,
            items: SkuItems::default(),
            rules: AppliedRules::new(default_settings),
            rulebook: Rulebook::default(),
            watches: DocumentWatches::default(),
            reservations: ReservationsInUse::default(),
            terms_turn: tokio::sync::Mutex::default(),
            reign: AtomicU64::new(0),
        }
    }

    /// Starts to send applied entries of this reign to the hosts. Must be called before the first
    /// command of the reign is sent.
    ///
    /// An entry applied before this call is already in the rows when the first entity is loaded.
    pub fn open(&self, reign: u64) {
        self.reign.fetch_max(reign, Ordering::SeqCst);
    }

    /// Returns the latest reign passed to [`Hosts::open`], or 0 if there was none.
    pub fn opened(&self) -> u64 {
        self.reign.load(Ordering::SeqCst)
    }

    /// Replaces an entity in memory. Must be called before [`Self::applied`] for the same entry.
    pub(crate) fn rewritten(&self, entity: RewrittenEntity) {
        match entity {
            RewrittenEntity::Order(order, parts) => self.orders.rewritten(order.id.0.0, Order { parts, ..order }),
            RewrittenEntity::Account(account) => self.accounts.rewritten(account.id.0.0, account),
            RewrittenEntity::Document(document) => self.documents.rewritten(document.id.0, document),
            RewrittenEntity::Claim(id, claim) => self.claims.rewritten(id.0.0, claim),
        }
    }

    /// Sends the changes of an applied entry to the entities in memory. Apply calls this before any
    /// client receives its answer.
    pub fn applied(&self, feed: Feed) {
        if feed.changes.is_empty() || self.opened() != feed.reign {
            return;
        }
        let changed = ChangedKinds::of(&feed.changes);
        if changed.contains(Kind::Document) {
            self.items.applied(&feed.changes);
        }
        let feed = Arc::new(feed);
        self.skus.feed(&feed, changed);
        self.orders.feed(&feed, changed);
        self.accounts.feed(&feed, changed);
        self.claims.feed(&feed, changed);
        self.documents.feed(&feed, changed);
        self.quotas.feed(&feed, changed);
    }

    /// Waits until an entity that replied *not now* has changed, or until the reign is over.
    pub async fn settle(&self, reign: u64, kind: Kind, id: u128) {
        match kind {
            Kind::Sku => self.skus.settle(reign, id).await,
            Kind::Order => self.orders.settle(reign, id).await,
            Kind::Account => self.accounts.settle(reign, id).await,
            Kind::Claim => self.claims.settle(reign, id).await,
            Kind::Document => self.documents.settle(reign, id).await,
            Kind::Quota => self.quotas.settle(reign, id).await,
            // Ledger accounts decide nothing, so they have no host.
            Kind::Ledger => {}
        }
    }

    /// Removes the entities of this reign and all earlier ones from memory, because these reigns
    /// are over. Requests that wait for an entity are woken.
    pub fn forget(&self, reign: u64) {
        self.skus.forget(reign);
        self.orders.forget(reign);
        self.accounts.forget(reign);
        self.claims.forget(reign);
        self.documents.forget(reign);
        self.quotas.forget(reign);
    }

    /// Returns the number of entities in memory.
    pub fn residents(&self) -> u64 {
        self.kinds().iter().map(|(_, residents, _)| residents).sum()
    }

    /// Returns the name of each kind, its entities in memory and its counters.
    pub(crate) fn kinds(&self) -> [(&'static str, u64, &KindCounters); 6] {
        [
            ("sku", self.skus.residents(), &*self.skus.counters),
            ("order", self.orders.residents(), &*self.orders.counters),
            ("account", self.accounts.residents(), &*self.accounts.counters),
            ("claim", self.claims.residents(), &*self.claims.counters),
            ("document", self.documents.residents(), &*self.documents.counters),
            ("quota", self.quotas.residents(), &*self.quotas.counters),
        ]
    }

    pub(crate) async fn report(&self, node: u64, query: ActivityQuery) -> ActivityReport {
        let kinds = self.kinds().map(|(kind, in_memory, counters)| KindActivity {
            kind: kind.to_owned(),
            in_memory,
            undecided: counters.undecided(),
            decided: counters.results.iter().map(|count| count.get()).sum(),
        });
        let mut report = ActivityReport { node, kinds: kinds.into(), entities: Vec::new() };
        self.skus.report(query, &mut report).await;
        self.orders.report(query, &mut report).await;
        self.accounts.report(query, &mut report).await;
        report
    }

    /// Stops all hosts and waits until they have stopped.
    pub async fn stop(&self) {
        self.skus.stop().await;
        self.orders.stop().await;
        self.accounts.stop().await;
        self.claims.stop().await;
        self.documents.stop().await;
        self.quotas.stop().await;
    }
}
