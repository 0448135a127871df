//! The generic actor for all entities. It decides a command and *takes* (subtracts) what the
//! command uses. When the entry is applied, it evolves the entity and *gives* (adds) what became
//! available.
//!
//! A host is a `ractor` actor that holds the entities whose ids hash to it. Its handlers never
//! await, so no message finds an entity half changed. An entity is loaded from its row on first
//! use, with the index of its last change. Applied entries up to this index are ignored, so the load
//! and the entry may arrive in either order. While a row is read from disk, the commands for its
//! entity are parked, see [`ColdRows`].
//!
//! Entities stay in memory for one reign at most: the first message of a later reign removes them
//! all, and messages of an earlier reign have no effect.

use std::{
    collections::{BTreeMap, BTreeSet, HashMap, VecDeque},
    marker::PhantomData,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
};

use agora_domain::{Change, Decision, Entity, Live};
use ractor::{Actor, ActorProcessingErr, ActorRef};
use tokio::{sync::oneshot, time::Instant};

use crate::{
    activity::{
        names::Inspected,
        ring::{CommandRecord, CommandResult, DecisionRing, HostActivity, KindCounters, PendingWork, SHOWN_MAX},
    },
    cold_reads::ColdReads,
    grant::Grant,
};
pub use crate::{
    cold_reads::ColdRows,
    grant::{Ask, Feed, HostMessage, HostReply},
};

/// Maximum number of commands in one entity's queue. Further ones get [`HostReply::Overloaded`].
pub const QUEUE_MAX: usize = 4_096;
/// Number of requests waiting for one entity to settle above which cancelled ones are removed.
const SETTLING_MAX: usize = 4_096;
/// Maximum number of entities checked for eviction when another one is loaded.
const EVICT_STEPS_MAX: usize = 64;
/// Maximum number of parked commands of a host. Beyond it, the host waits for the disk itself.
pub const PARKED_MAX: usize = 16_384;

/// A kind of entity that a host can hold.
pub trait Hosted: Inspected {
    /// Returns the entity's id and event if the change concerns this kind of entity.
    fn of(change: &Change) -> Option<(u128, &Self::Event)>;
}

/// Reads an entity's committed state from its row, with the log index of the last change that it
/// includes, see [`agora_apply::schema::load_at`].
pub type Load<E> = Arc<dyn Fn(u128) -> agora_storage::Result<(Option<E>, u64)> + Send + Sync>;

/// Called when an entity in memory cannot apply an event that its row accepted. The reign must then
/// end, because the entity's pending grants are lost.
pub type Wrong = Arc<dyn Fn() + Send + Sync>;

struct Resident<E: Entity> {
    live: Live<E>,
    queue: VecDeque<Ask<E>>,
    settling: Vec<oneshot::Sender<()>>,
    /// Used since the eviction clock last checked it.
    warm: bool,
}

impl<E: Entity> Resident<E> {
    fn may_leave(&self) -> bool {
        self.live.is_clean() && self.queue.is_empty() && self.settling.is_empty()
    }
}

pub struct HostConfig<E: Entity> {
    pub load: Load<E>,
    /// `None` if the host reads all rows itself.
    pub cold: Option<Arc<dyn ColdRows>>,
    pub wrong: Wrong,
    /// Maximum number of entities in memory. Entities with pending grants or requests may exceed
    /// it; admission limits their number.
    pub residents_max: usize,
    /// Number of entities in memory, updated by the host.
    pub residents: Arc<AtomicU64>,
    pub counters: Arc<KindCounters>,
}

pub struct Host<E>(PhantomData<fn() -> E>);

impl<E> Default for Host<E> {
    fn default() -> Self {
        Self(PhantomData)
    }
}

/// The entities in a host's memory, all of one reign.
pub struct HostState<E: Entity> {
    config: HostConfig<E>,
    reign: u64,
    residents: HashMap<u128, Resident<E>, ahash::RandomState>,
    /// Entities in the order in which they are checked for eviction.
    clock: VecDeque<u128>,
    /// Entities for which requests wait, so that a report need not search for them.
    awaited: BTreeSet<u128>,
    ring: DecisionRing,
    reads: Option<Arc<ColdReads>>,
    /// Commands of this reign for entities that are not in memory, in the order of arrival.
    parked: HashMap<u128, Vec<Ask<E>>, ahash::RandomState>,
    parked_count: usize,
}

impl<E: Hosted> Actor for Host<E> {
    type Msg = HostMessage<E>;
    type State = HostState<E>;
    type Arguments = HostConfig<E>;

    async fn pre_start(
        &self,
        myself: ActorRef<Self::Msg>,
        config: HostConfig<E>,
    ) -> Result<HostState<E>, ActorProcessingErr> {
        let ring = DecisionRing { counters: Arc::clone(&config.counters), decisions: VecDeque::new() };
        let notify = Box::new(move |ids| drop(myself.cast(HostMessage::Warmed(ids))));
        Ok(HostState {
            reads: config.cold.clone().map(|rows| ColdReads::new(rows, notify)),
            parked: HashMap::default(),
            parked_count: 0,
            config,
            ring,
            reign: 0,
            residents: HashMap::default(),
            clock: VecDeque::new(),
            awaited: BTreeSet::new(),
        })
    }

    async fn handle(
        &self,
        myself: ActorRef<Self::Msg>,
        message: HostMessage<E>,
        state: &mut HostState<E>,
    ) -> Result<(), ActorProcessingErr> {
        match message {
            HostMessage::Ask { reign, ask } => state.ask(&myself, reign, ask),
            HostMessage::Settle { reign, id, reply } => state.settle(reign, id, reply),
            HostMessage::Journalled { reign, id, grant } => {
                state.changed(&myself, reign, id, |live| live.journalled(grant));
            }
            HostMessage::Dropped { reign, id, grant } => {
                state.changed(&myself, reign, id, |live| live.dropped(grant));
            }
            HostMessage::Warmed(ids) => ids.into_iter().for_each(|id| state.unpark(&myself, id)),
            HostMessage::Applied(feed) => state.applied(&myself, &feed),
            HostMessage::Rewritten { id, state: rewritten } => {
                state.changed(&myself, state.reign, id, |live| live.rewritten(*rewritten));
            }
            HostMessage::Report { id, reply } => {
                let _ = reply.send(state.activity(id));
            }
            // A late command of that reign must not load its entity again: the new grants would have the
            // numbers of those that requests still hold.
            HostMessage::Forget { reign } => {
                state.enter(reign + 1);
            }
        }
        state.config.residents.store(state.residents.len() as u64, Ordering::Relaxed);
        Ok(())
    }
}

impl<E: Hosted> HostState<E> {
    /// Enters `reign` if it is later than the current one. Returns false if `reign` is over.
    fn enter(&mut self, reign: u64) -> bool {
        if reign > self.reign {
            self.forget();
            self.reign = reign;
        }
        reign == self.reign
    }

    fn forget(&mut self) {
        self.residents.clear();
        self.clock.clear();
        self.awaited.clear();
        self.parked.clear();
        self.parked_count = 0;
    }

    /// Commands wait meanwhile, so the time must not depend on the number of entities in memory.
    fn activity(&self, only: Option<u128>) -> HostActivity {
        let ids: BTreeSet<u128> = match only {
            Some(id) => BTreeSet::from([id]),
            None => self.ring.decisions.iter().map(|(id, ..)| *id).chain(self.awaited.iter().copied()).collect(),
        };
        let residents = ids.iter().filter_map(|id| self.residents.get_key_value(id));
        let busy = residents.filter(|(_, resident)| !resident.may_leave());
        let pending = busy.map(|(id, resident)| (*id, resident.pending())).collect();
        HostActivity { decisions: self.ring.decisions.clone(), pending }
    }

    fn resident(&mut self, id: u128) -> Result<(&mut Resident<E>, &mut DecisionRing), String> {
        if !self.residents.contains_key(&id) {
            let (committed, index) = (self.config.load)(id).map_err(|error| error.to_string())?;
            self.ring.counters.loads.one();
            self.make_room();
            let live = Live::new(committed.or_else(E::initial_state), index);
            self.residents.insert(id, Resident { live, queue: VecDeque::new(), settling: Vec::new(), warm: true });
            self.clock.push_back(id);
        }
        Ok((self.residents.get_mut(&id).expect("just inserted"), &mut self.ring))
    }

    /// Evicts entities that have nothing pending and were not used lately (second-chance
    /// algorithm). At most [`EVICT_STEPS_MAX`] are checked. If none of them can be evicted, the
    /// number of entities exceeds `residents_max`.
    fn make_room(&mut self) {
        for _ in 0..EVICT_STEPS_MAX {
            if self.residents.len() < self.config.residents_max {
                return;
            }
            let Some(id) = self.clock.pop_front() else { return };
            let Some(resident) = self.residents.get_mut(&id) else { continue };
            if resident.may_leave() && !std::mem::take(&mut resident.warm) {
                self.residents.remove(&id);
            } else {
                self.clock.push_back(id);
            }
        }
    }

    fn ask(&mut self, myself: &ActorRef<HostMessage<E>>, reign: u64, ask: Ask<E>) {
        if !self.enter(reign) {
            let _ = ask.reply.send(HostReply::Stale);
            return;
        }
        if let Some(reads) = self.reads.as_ref().filter(|_| !self.residents.contains_key(&ask.id)) {
            let is_reading = self.parked.contains_key(&ask.id);
            if self.parked_count < PARKED_MAX && (is_reading || reads.rows.is_cold(ask.id)) {
                if !is_reading {
                    reads.start(ask.id);
                }
                self.parked_count += 1;
                self.parked.entry(ask.id).or_default().push(ask);
                return;
            }
            self.unpark(myself, ask.id);
        }
        self.decide(myself, ask);
    }

    fn unpark(&mut self, myself: &ActorRef<HostMessage<E>>, id: u128) {
        for ask in self.parked.remove(&id).unwrap_or_default() {
            self.parked_count -= 1;
            if !ask.reply.is_closed() {
                self.decide(myself, ask);
            }
        }
    }

    fn decide(&mut self, myself: &ActorRef<HostMessage<E>>, ask: Ask<E>) {
        let reign = self.reign;
        let (resident, ring) = match self.resident(ask.id) {
            Ok(found) => found,
            Err(message) => {
                let _ = ask.reply.send(HostReply::Failed(message));
                return;
            }
        };
        resident.warm = true;
        // Commands are decided in the order of arrival. Otherwise a price change could wait
        // permanently while a SKU is in constant demand.
        let undecided = if resident.queue.is_empty() { resident.answer(myself, reign, ask, ring) } else { Some(ask) };
        if let Some(ask) = undecided {
            let id = ask.id;
            resident.wait_or_refuse(ask, ring);
            if !resident.queue.is_empty() {
                self.awaited.insert(id);
            }
        }
    }

    fn settle(&mut self, reign: u64, id: u128, reply: oneshot::Sender<()>) {
        if !self.enter(reign) {
            return;
        }
        match self.residents.get_mut(&id) {
            Some(resident) if !resident.live.is_clean() || !resident.queue.is_empty() => {
                if resident.settling.len() >= SETTLING_MAX {
                    // Admission limits the requests that still wait, but cancelled ones would
                    // accumulate as long as the entity does not change.
                    resident.settling.retain(|waiting| !waiting.is_closed());
                }
                resident.settling.push(reply);
                self.awaited.insert(id);
            }
            _ => {
                let _ = reply.send(());
            }
        }
    }

    fn changed(&mut self, myself: &ActorRef<HostMessage<E>>, reign: u64, id: u128, change: impl FnOnce(&mut Live<E>)) {
        if reign != self.reign {
            return;
        }
        if let Some(resident) = self.residents.get_mut(&id) {
            change(&mut resident.live);
            resident.pump(myself, reign, &mut self.ring);
            if resident.queue.is_empty() {
                self.awaited.remove(&id);
            }
        }
    }

    fn applied(&mut self, myself: &ActorRef<HostMessage<E>>, feed: &Feed) {
        // Entities left from an earlier reign have missed entries since then.
        if !self.enter(feed.reign) {
            return;
        }
        // This order decides which waiting request continues first, so a simulated seed must repeat it.
        let mut events: BTreeMap<u128, Vec<&E::Event>> = BTreeMap::new();
        for (id, event) in feed.changes.iter().filter_map(E::of) {
            if self.residents.contains_key(&id) {
                events.entry(id).or_default().push(event);
            }
        }
        for (id, events) in events {
            let Some(resident) = self.residents.get_mut(&id) else { continue };
            self.ring.counters.batches.one();
            self.ring.counters.batched_events.add(events.len() as u64);
            if let Err(impossible) = resident.live.applied(events.into_iter(), feed.at) {
                // The row accepted an event that this copy cannot apply, so the copy is wrong. A
                // reloaded copy would not know the pending grants and could grant the same units
                // again. So the reign ends, and the next one loads the committed state.
                tracing::error!(
                    event = "entity_differs_from_rows",
                    index = feed.at.index,
                    %impossible,
                    "an entity in memory differs from its rows; loading it again"
                );
                self.residents.remove(&id);
                (self.config.wrong)();
                continue;
            }
            resident.pump(myself, self.reign, &mut self.ring);
            if resident.queue.is_empty() {
                self.awaited.remove(&id);
            }
        }
    }
}

fn record_of<E: Hosted>(ask: &Ask<E>, now: Instant) -> Option<CommandRecord> {
    let name = E::command_name(&ask.command)?.into();
    Some(CommandRecord { name, caller: ask.caller, result: None, reason: None, wait: now - ask.sent })
}

fn send_reply<E: Hosted>(ask: Ask<E>, reply: HostReply<E>, ring: &mut DecisionRing) {
    let (result, reason) = match &reply {
        HostReply::Granted(_) => (CommandResult::Granted, None),
        HostReply::Refused { refusal, .. } => (CommandResult::Refused, E::refusal_name(refusal)),
        HostReply::Stale | HostReply::Failed(_) => (CommandResult::Refused, None),
        HostReply::NotNow => (CommandResult::NotNow, None),
        HostReply::Overloaded => (CommandResult::Overloaded, None),
    };
    let now = Instant::now();
    ring.counters.results[result as usize].one();
    ring.counters.wait.record_us((now - ask.sent).as_micros() as u64);
    if let Some(record) = record_of(&ask, now) {
        ring.push((ask.id, now, CommandRecord { result: Some(result), reason, ..record }));
    }
    // If the request was cancelled, this drops the grant, which returns what it reserved.
    let _ = ask.reply.send(reply);
}

impl<E: Hosted> Resident<E> {
    fn pending(&self) -> PendingWork {
        let queued = || self.queue.iter().filter(|ask| !ask.reply.is_closed());
        PendingWork {
            in_flight: self.live.flights(),
            waiting: queued().count() + self.settling.iter().filter(|reply| !reply.is_closed()).count(),
            queue: queued().take(SHOWN_MAX).filter_map(|ask| record_of(ask, Instant::now())).collect(),
        }
    }

    /// Decides a command and sends the reply. On *not now*, returns the command instead.
    fn answer(
        &mut self,
        myself: &ActorRef<HostMessage<E>>,
        reign: u64,
        ask: Ask<E>,
        ring: &mut DecisionRing,
    ) -> Option<Ask<E>> {
        let reply = match self.live.ask_after(&ask.command, &ask.own) {
            Decision::NotNow => return Some(ask),
            Decision::Refused { refusal, decided_at } => HostReply::Refused { refusal, decided_at },
            Decision::Granted { grant, events } => match self.live.terms() {
                Some(terms) => HostReply::Granted(Grant::new(myself.clone(), reign, ask.id, grant, events, terms)),
                None => {
                    self.live.dropped(grant);
                    HostReply::Failed("an entity that does not exist granted something".into())
                }
            },
        };
        send_reply(ask, reply, ring);
        None
    }

    fn wait_or_refuse(&mut self, ask: Ask<E>, ring: &mut DecisionRing) {
        if !ask.may_wait {
            send_reply(ask, HostReply::NotNow, ring);
        } else if self.queue.len() >= QUEUE_MAX && !self.forget_closed() {
            send_reply(ask, HostReply::Overloaded, ring);
        } else {
            self.queue.push_back(ask);
        }
    }

    /// Removes cancelled commands from the queue. Returns true if it has room afterwards.
    fn forget_closed(&mut self) -> bool {
        self.queue.retain(|ask| !ask.reply.is_closed());
        self.queue.len() < QUEUE_MAX
    }

    /// Decides waiting commands after a change and notifies requests that wait for the change.
    fn pump(&mut self, myself: &ActorRef<HostMessage<E>>, reign: u64, ring: &mut DecisionRing) {
        while let Some(ask) = self.queue.pop_front() {
            if ask.reply.is_closed() {
                continue;
            }
            if let Some(ask) = self.answer(myself, reign, ask, ring) {
                self.queue.push_front(ask);
                break;
            }
        }
        for settled in self.settling.drain(..) {
            let _ = settled.send(());
        }
    }
}
