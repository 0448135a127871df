//! The links between the machines with their faults.
//!
//! Turmoil delivers whole segments within a few milliseconds and never loses one. The sender's end
//! of each stream ([`crate::stream`]) applies the faults, with the effects that TCP would show. A
//! cut link does not break a connection, but delays it until it is healed or a timeout passes. A
//! lost packet delays everything after it. A machine without power is silent and does not refuse
//! connections.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{
        Arc, Weak,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use agora_history::NodeId;
use agora_scenario::{cluster::Link, rng::Rng};
use parking_lot::Mutex;
use tokio::sync::watch;

use crate::stream::Fate;

/// First pause before a lost packet is sent again. It doubles each time.
const RESEND_MS: u64 = 200;
/// Maximum number of consecutive losses of a packet.
const LOSSES_MAX: u32 = 5;

/// A sender or receiver.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Place {
    /// The common machine of all clients.
    Clients,
    Node(NodeId),
}

impl Place {
    /// Returns its name in the simulated network.
    pub fn name(self) -> String {
        match self {
            Place::Clients => "clients".to_owned(),
            Place::Node(node) => format!("n{node}"),
        }
    }

    /// Returns the place with this name.
    pub fn of(name: &str) -> Option<Place> {
        if name == "clients" {
            return Some(Place::Clients);
        }
        name.strip_prefix('n')?.parse().ok().map(Place::Node)
    }
}

/// All links. Cheap to clone.
#[derive(Clone)]
pub struct Wires {
    shared: Arc<Shared>,
}

struct Shared {
    table: Mutex<Table>,
    /// Increases with every change, so that streams need not lock the table for every write.
    version: AtomicU64,
    changed: watch::Sender<u64>,
}

struct Table {
    links: BTreeMap<(Place, Place), Link>,
    /// Pairs of places between which no connection can be opened.
    blocked: BTreeSet<(Place, Place)>,
    /// Machines that do not respond: without power, paused, or dying.
    silent: BTreeSet<Place>,
    /// Machines that disappeared without closing their connections.
    dark: BTreeSet<Place>,
    /// Machines whose process has ended.
    ended: BTreeSet<Place>,
    streams: Vec<(Place, Place, Weak<Fate>)>,
    chance: Rng,
}

impl Wires {
    /// Creates links without faults.
    pub fn new(seed: u64) -> Wires {
        Wires {
            shared: Arc::new(Shared {
                table: Mutex::new(Table {
                    links: BTreeMap::new(),
                    blocked: BTreeSet::new(),
                    silent: BTreeSet::new(),
                    dark: BTreeSet::new(),
                    ended: BTreeSet::new(),
                    streams: Vec::new(),
                    chance: Rng::new(seed).fork("wires"),
                }),
                version: AtomicU64::new(1),
                changed: watch::Sender::new(1),
            }),
        }
    }

    fn change<T>(&self, change: impl FnOnce(&mut Table) -> T) -> T {
        let changed = change(&mut self.shared.table.lock());
        let version = self.shared.version.fetch_add(1, Ordering::Relaxed) + 1;
        self.shared.changed.send_replace(version);
        changed
    }

    /// Sets the link in one direction.
    pub fn set(&self, from: Place, to: Place, link: Link) {
        self.change(|table| {
            if link == Link::default() {
                table.links.remove(&(from, to));
            } else {
                table.links.insert((from, to), link);
            }
        });
    }

    /// Heals all links. Silent machines stay silent.
    pub fn heal(&self) {
        self.change(|table| {
            table.links.clear();
            table.blocked.clear();
        });
    }

    /// Sets whether a machine neither sends nor receives anything.
    pub fn set_silent(&self, place: Place, silent: bool) {
        self.change(|table| if silent { table.silent.insert(place) } else { table.silent.remove(&place) });
    }

    /// Sets whether a machine is without power. Its streams break when it loses power.
    pub fn set_dark(&self, place: Place, dark: bool) {
        self.change(|table| if dark { table.dark.insert(place) } else { table.dark.remove(&place) });
    }

    /// Sets whether a machine's process has ended. Its kernel then refuses the clients' connections.
    /// Turmoil would let them wait, until no client is left to request anything from the other nodes.
    /// Peers do wait, which is the harder case for them.
    pub fn set_ended(&self, place: Place, ended: bool) {
        self.change(|table| if ended { table.ended.insert(place) } else { table.ended.remove(&place) });
    }

    /// Refuses connections from one place to another and resets open ones. Those opened by the
    /// other side continue.
    pub fn block(&self, from: Place, to: Place) {
        let broken: Vec<_> = self.change(|table| {
            table.blocked.insert((from, to));
            let dialled = table.streams.iter().filter(|(dialler, listener, _)| (*dialler, *listener) == (from, to));
            dialled.filter_map(|(_, _, fate)| fate.upgrade()).filter(|fate| fate.is_dialled()).collect()
        });
        for fate in broken {
            fate.reset();
        }
    }

    /// Returns whether connections from one place to another are refused.
    pub fn is_blocked(&self, from: Place, to: Place) -> bool {
        let table = self.shared.table.lock();
        table.blocked.contains(&(from, to)) || (from == Place::Clients && table.ended.contains(&to))
    }

    /// Resets the open streams between these places.
    pub fn reset(&self, places: &BTreeSet<Place>) {
        let streams: Vec<_> = {
            let mut table = self.shared.table.lock();
            table.streams.retain(|(_, _, fate)| fate.strong_count() > 0);
            let hit = |(from, to, _): &&(Place, Place, Weak<Fate>)| places.contains(from) && places.contains(to);
            table.streams.iter().filter(hit).filter_map(|(_, _, fate)| fate.upgrade()).collect()
        };
        for fate in streams {
            fate.reset();
        }
    }

    pub(crate) fn enrol(&self, from: Place, to: Place, fate: &Arc<Fate>) {
        let mut table = self.shared.table.lock();
        if table.streams.len() >= 1_024 {
            table.streams.retain(|(_, _, fate)| fate.strong_count() > 0);
        }
        table.streams.push((from, to, Arc::downgrade(fate)));
    }

    pub fn version(&self) -> u64 {
        self.shared.version.load(Ordering::Relaxed)
    }

    /// Notifies about changes of the version.
    pub fn watch(&self) -> watch::Receiver<u64> {
        self.shared.changed.subscribe()
    }

    /// Returns whether both directions have no fault.
    pub fn is_clean(&self, from: Place, to: Place) -> bool {
        let table = self.shared.table.lock();
        !table.is_mute(from)
            && !table.is_mute(to)
            && !table.links.contains_key(&(from, to))
            && !table.links.contains_key(&(to, from))
    }

    /// Returns whether nothing passes in this direction.
    pub fn is_cut(&self, from: Place, to: Place) -> bool {
        let table = self.shared.table.lock();
        table.is_mute(from) || table.is_mute(to) || table.links.get(&(from, to)).is_some_and(|link| link.loss >= 1.0)
    }

    /// Returns the machines that are not notified if this one's process ends now.
    pub fn out_of_reach(&self, from: Place, others: &[Place]) -> Vec<Place> {
        others.iter().copied().filter(|to| *to != from && self.is_cut(from, *to)).collect()
    }

    /// Returns the additional delay of a packet, including repetitions.
    pub fn delay(&self, from: Place, to: Place, bytes: usize) -> Duration {
        let mut table = self.shared.table.lock();
        let Some(link) = table.links.get(&(from, to)).copied() else { return Duration::ZERO };
        let mut delay = Duration::from_millis(link.delay_ms);
        if link.jitter_ms > 0 {
            delay += Duration::from_millis(table.chance.below(link.jitter_ms + 1));
        }
        if let Some(passing_us) = (bytes as u64 * 1_000_000).checked_div(link.rate_bytes) {
            delay += Duration::from_micros(passing_us);
        }
        let lost_per_mille = (link.loss.clamp(0.0, 1.0) * 1_000.0) as u64;
        for resend in 0..LOSSES_MAX {
            if lost_per_mille >= 1_000 || !table.chance.per_mille(lost_per_mille) {
                break;
            }
            delay += Duration::from_millis(RESEND_MS << resend);
        }
        delay
    }

    /// Waits until a connection is possible, which needs both directions.
    pub async fn reachable(&self, from: Place, to: Place) {
        let mut changed = self.watch();
        while self.is_cut(from, to) || self.is_cut(to, from) {
            if changed.changed().await.is_err() {
                return;
            }
        }
        if !self.is_clean(from, to) {
            let delay = self.delay(from, to, 60) + self.delay(to, from, 60);
            tokio::time::sleep(delay).await;
        }
    }
}

impl Table {
    fn is_mute(&self, place: Place) -> bool {
        self.silent.contains(&place) || self.dark.contains(&place)
    }
}
