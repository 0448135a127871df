//! The frequently read state of a node: whether it leads, whether a majority has responded
//! recently, whether the clock can be trusted. It is stored in atomics, so that reading it is
//! cheap.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use parking_lot::RwLock;

use crate::activity::Activity;
use crate::clock::{Clocks, Comparison};
use crate::disk_space::Disks;
use crate::status::{Health, Role};
use crate::types::MembershipRecord;
use crate::world::Clock;
use agora_storage::meta::LogPosition;

/// Value of `quorum_at_ms` without a response from a majority.
const NEVER: u64 = u64::MAX;

/// The engine's last reported state.
#[derive(Clone, Debug, Default)]
pub(crate) struct Observed {
    pub(crate) role: Role,
    pub(crate) term: u64,
    pub(crate) leader: Option<u64>,
    pub(crate) last_log: u64,
    pub(crate) committed: LogPosition,
    /// The members in effect, which may not be committed yet.
    pub(crate) members: MembershipRecord,
    /// Whether the members in effect are committed.
    pub(crate) members_committed: bool,
}

/// The state, shared by all parts of a node.
pub(crate) struct Pulse {
    clock: Arc<dyn Clock>,
    /// Term that this node leads; 0 if it does not lead.
    leading: AtomicU64,
    /// Time of the last response of a majority, in monotonic milliseconds.
    quorum_at_ms: AtomicU64,
    quorum_max_ms: u64,
    /// Whether this node alone is a majority.
    alone: AtomicBool,
    clock_trusted: AtomicBool,
    /// Whether this node's clock is close enough to those of the other voters to lead.
    clock_leads: AtomicBool,
    handing_over: AtomicBool,
    silent: AtomicBool,
    stalled: AtomicBool,
    damaged: AtomicBool,
    stopping: AtomicBool,
    /// Copy of [`Disks::is_guarded`], which every write reads.
    disk_guarded: AtomicBool,
    pub(crate) disks: RwLock<Disks>,
    diverged: RwLock<Option<String>>,
    pub(crate) clocks: Clocks,
    pub(crate) observed: RwLock<Observed>,
    pub(crate) activity: Activity,
}

impl Pulse {
    pub(crate) fn new(clock: Arc<dyn Clock>, quorum_max_ms: u64) -> Pulse {
        Pulse {
            activity: Activity::new(clock.clone()),
            clock,
            leading: AtomicU64::new(0),
            quorum_at_ms: AtomicU64::new(NEVER),
            quorum_max_ms,
            alone: AtomicBool::new(false),
            clock_trusted: AtomicBool::new(true),
            clock_leads: AtomicBool::new(true),
            handing_over: AtomicBool::new(false),
            silent: AtomicBool::new(false),
            stalled: AtomicBool::new(false),
            damaged: AtomicBool::new(false),
            stopping: AtomicBool::new(false),
            disk_guarded: AtomicBool::new(false),
            disks: RwLock::default(),
            diverged: RwLock::default(),
            clocks: Clocks::default(),
            observed: RwLock::default(),
        }
    }

    /// Returns the monotonic time in milliseconds.
    pub(crate) fn now_ms(&self) -> u64 {
        u64::try_from(self.clock.monotonic().as_millis()).unwrap_or(u64::MAX - 1)
    }

    pub(crate) fn set_leading(&self, term: Option<u64>) {
        self.leading.store(term.unwrap_or(0), Ordering::Release);
        if term.is_none() {
            self.quorum_at_ms.store(NEVER, Ordering::Release);
        }
    }

    /// Returns the term that this node leads.
    pub(crate) fn leading(&self) -> Option<u64> {
        Some(self.leading.load(Ordering::Acquire)).filter(|term| *term > 0)
    }

    /// Records the age of the last response of a majority. `alone` means that no other vote is
    /// needed.
    pub(crate) fn set_quorum(&self, age_ms: Option<u64>, alone: bool) {
        self.alone.store(alone, Ordering::Release);
        let at = age_ms.map_or(NEVER, |age| self.now_ms().saturating_sub(age));
        self.quorum_at_ms.store(at, Ordering::Release);
    }

    /// Returns the milliseconds since a majority last responded to this leader; `None` on other
    /// nodes.
    pub(crate) fn quorum_age_ms(&self) -> Option<u64> {
        self.leading()?;
        if self.alone.load(Ordering::Acquire) {
            return Some(0);
        }
        let at = self.quorum_at_ms.load(Ordering::Acquire);
        (at != NEVER).then(|| self.now_ms().saturating_sub(at))
    }

    /// Whether this node leads and a majority has responded within the lease.
    pub(crate) fn quorum_fresh(&self) -> bool {
        self.quorum_age_ms().is_some_and(|age| age < self.quorum_max_ms)
    }

    /// Compares this node's clock with the known clocks of the other voters.
    pub(crate) fn compare_clocks(&self, clock: &dyn Clock, own: u64) -> Comparison {
        // In this order, a delay between the two readings makes this clock look slow, never fast.
        let wall_ms = clock.wall_ms();
        let now_ms = self.now_ms();
        let own_ms = wall_ms.saturating_sub_unsigned(now_ms);
        let observed = self.observed.read();
        self.clocks.compare(own, own_ms, now_ms, &observed.members.configs)
    }

    pub(crate) fn set_clock(&self, trusted: bool, leads: bool) {
        self.clock_trusted.store(trusted, Ordering::Release);
        self.clock_leads.store(leads, Ordering::Release);
    }

    pub(crate) fn clock_trusted(&self) -> bool {
        self.clock_trusted.load(Ordering::Acquire)
    }

    pub(crate) fn clock_leads(&self) -> bool {
        self.clock_leads.load(Ordering::Acquire)
    }

    pub(crate) fn set_handing_over(&self, on: bool) {
        self.handing_over.store(on, Ordering::Release);
    }

    pub(crate) fn handing_over(&self) -> bool {
        self.handing_over.load(Ordering::Acquire)
    }

    /// Records that this leader sends no heartbeats, so that another node can be elected.
    pub(crate) fn set_silent(&self, on: bool) {
        self.silent.store(on, Ordering::Release);
    }

    pub(crate) fn silent(&self) -> bool {
        self.silent.load(Ordering::Acquire)
    }

    /// Records that the node is being stopped on purpose, so parts that stop are not a failure.
    pub(crate) fn set_stopping(&self) {
        self.stopping.store(true, Ordering::Release);
    }

    pub(crate) fn stopping(&self) -> bool {
        self.stopping.load(Ordering::Acquire)
    }

    pub(crate) fn swap_disk_guarded(&self, on: bool) -> bool {
        self.disk_guarded.swap(on, Ordering::Relaxed)
    }

    pub(crate) fn disk_guarded(&self) -> bool {
        self.disk_guarded.load(Ordering::Relaxed)
    }

    pub(crate) fn set_damaged(&self, on: bool) {
        self.damaged.store(on, Ordering::Release);
    }

    /// Records whether the log or apply thread makes no progress although work is pending.
    pub(crate) fn set_stalled(&self, on: bool) {
        self.stalled.store(on, Ordering::Release);
    }

    /// Records that this node's state differs from that of another node. This lasts until a
    /// majority agrees with this node, or the process exits.
    pub(crate) fn set_diverged(&self, why: String) {
        self.diverged.write().get_or_insert(why);
    }

    /// Records that a majority agrees with this node. Returns true if that changes anything.
    pub(crate) fn clear_diverged(&self) -> bool {
        self.diverged.write().take().is_some()
    }

    pub(crate) fn diverged(&self) -> Option<String> {
        self.diverged.read().clone()
    }

    /// Returns this node's health, and the reason for it.
    pub(crate) fn health(&self) -> (Health, String) {
        if let Some(why) = self.diverged() {
            return (Health::Diverged, why);
        }
        if self.stalled.load(Ordering::Acquire) {
            return (Health::Stalled, "the log or apply thread is stalled with work pending".to_owned());
        }
        if self.damaged.load(Ordering::Acquire) {
            let is_alone = self.observed.read().members.nodes.len() == 1;
            let cure = if is_alone { "" } else { "; this node rebuilds them when the other nodes can do without it" };
            return (Health::Damaged, format!("some rows cannot be read{cure}"));
        }
        if self.handing_over() {
            return (Health::HandingOver, "leadership is being transferred".to_owned());
        }
        if !self.clock_leads() {
            return (Health::ClockOff, "the clock differs too much from the median of the voters' clocks".to_owned());
        }
        (Health::Ok, String::new())
    }
}
