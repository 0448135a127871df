//! Pending idempotency keys: a second request with the same key waits for the first.
//!
//! A key stays in the table until the outcome of its transaction is known, even if the request is
//! cancelled, the reign ends or the client disconnects. So while the outcome is open, no other
//! request is decided under the same key.

use std::{
    collections::HashMap,
    sync::{Arc, OnceLock},
};

use agora_domain::KeyRef;
use parking_lot::Mutex;
use tokio::{sync::Notify, time::Instant};

use crate::request::{WriteError, Written};

/// Number of parts of the table. Each has its own lock, which reduces contention.
const SHARDS: usize = 16;
/// Maximum number of pending keys.
pub const KEYS_MAX: usize = 1 << 20;

/// The result of a request, as returned to all requests with the same key.
pub type Ending = Result<Written, WriteError>;

/// The first request under a key, while it is in progress.
#[derive(Default)]
pub struct Running {
    fingerprint: u128,
    ended: OnceLock<Ending>,
    wake: Notify,
}

impl Running {
    /// Waits for the result of the first request. Returns `None` if the deadline passes first.
    pub async fn wait(&self, deadline: Instant) -> Option<Ending> {
        loop {
            let woken = self.wake.notified();
            if let Some(ending) = self.ended.get() {
                return Some(ending.clone());
            }
            tokio::time::timeout_at(deadline, woken).await.ok()?;
        }
    }
}

type Shard = Mutex<HashMap<u128, Arc<Running>, ahash::RandomState>>;

/// All pending keys of this node.
pub struct InFlight {
    shards: [Shard; SHARDS],
}

impl Default for InFlight {
    fn default() -> Self {
        Self { shards: std::array::from_fn(|_| Mutex::default()) }
    }
}

/// The state of a key when a request enters it.
pub enum Entered {
    /// This is the first request. Later ones wait until the ticket is ended or dropped.
    First(Ticket),
    /// The same request is already in progress.
    Same(Arc<Running>),
    /// A different request with the same key is in progress.
    Other,
    /// There are too many pending keys.
    Full,
}

/// Held by the first request under a key.
pub struct Ticket {
    table: Arc<InFlight>,
    hash: u128,
    running: Arc<Running>,
    sent: bool,
}

impl Ticket {
    /// Records that the transaction is in the journal. If the ticket is dropped afterwards without
    /// a result, the outcome is unknown.
    pub fn sent(&mut self) {
        self.sent = true;
    }

    /// Returns the result to all waiting requests and frees the key.
    pub fn end(self, ending: Ending) {
        let _ = self.running.ended.set(ending);
    }
}

impl Drop for Ticket {
    fn drop(&mut self) {
        self.table.shard(self.hash).lock().remove(&self.hash);
        // These errors apply only if `end` was not called. If nothing was sent, nothing was
        // applied, and the waiting requests may retry.
        let dropped = if self.sent { WriteError::Unknown } else { WriteError::CONTENDED };
        let _ = self.running.ended.set(Err(dropped));
        self.running.wake.notify_waiters();
    }
}

impl InFlight {
    fn shard(&self, hash: u128) -> &Shard {
        &self.shards[(hash as usize) % SHARDS]
    }

    /// Returns whether a request with this key is in progress.
    pub fn holds(&self, hash: u128) -> bool {
        self.shard(hash).lock().contains_key(&hash)
    }

    /// Registers a request under its key, unless another one is in progress.
    pub fn enter(self: &Arc<Self>, key: KeyRef) -> Entered {
        let mut shard = self.shard(key.hash).lock();
        if let Some(running) = shard.get(&key.hash) {
            return if running.fingerprint == key.fingerprint {
                Entered::Same(Arc::clone(running))
            } else {
                Entered::Other
            };
        }
        if shard.len() >= KEYS_MAX / SHARDS {
            return Entered::Full;
        }
        let running = Arc::new(Running { fingerprint: key.fingerprint, ..Running::default() });
        shard.insert(key.hash, Arc::clone(&running));
        Entered::First(Ticket { table: Arc::clone(self), hash: key.hash, running, sent: false })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::time::Duration;

    const KEY: KeyRef = KeyRef { hash: 7, fingerprint: 1 };

    #[tokio::test]
    async fn the_second_waits_for_the_first_and_another_body_is_told_apart() {
        let table = Arc::new(InFlight::default());
        let Entered::First(ticket) = table.enter(KEY) else { panic!("the first is first") };
        let Entered::Same(running) = table.enter(KEY) else { panic!("the second is the same") };
        assert!(matches!(table.enter(KeyRef { fingerprint: 2, ..KEY }), Entered::Other));
        let soon = Instant::now() + Duration::from_millis(20);
        assert!(running.wait(soon).await.is_none());
        ticket.end(Err(WriteError::Unknown));
        let later = Instant::now() + Duration::from_secs(60);
        assert_eq!(running.wait(later).await, Some(Err(WriteError::Unknown)));
        assert!(matches!(table.enter(KEY), Entered::First(_)));
    }

    #[tokio::test]
    async fn a_dropped_ticket_is_a_no_before_the_journal_and_unknown_after_it() {
        let table = Arc::new(InFlight::default());
        let later = Instant::now() + Duration::from_secs(60);
        for sent in [false, true] {
            let Entered::First(mut ticket) = table.enter(KEY) else { panic!("the first is first") };
            let Entered::Same(running) = table.enter(KEY) else { panic!("the second is the same") };
            if sent {
                ticket.sent();
            }
            drop(ticket);
            let unknown = running.wait(later).await == Some(Err(WriteError::Unknown));
            assert_eq!(unknown, sent, "unknown is never turned into no");
        }
    }
}
