//! Messages between requests and hosts, and the [`Grant`] that an entity returns.
//!
//! A grant is a value. Dropping it returns what the entity reserved; it is kept only when its
//! transaction is in the journal. This holds wherever it is dropped: in a request that fails half
//! way, in a future that is cancelled because the client disconnected, or in a reply that is never
//! received. Grants do not expire by themselves.
//!
//! The messages are defined here and not in `host`, because a reply contains a grant, and a grant
//! sends messages to its host.

use std::sync::Arc;

use agora_domain::{At, Change, Entity, people::Actor};
use ractor::ActorRef;
use tokio::{sync::oneshot, time::Instant};

use crate::activity::ring::HostActivity;

/// The changes made by one applied log entry.
#[derive(Debug)]
pub struct Feed {
    /// Reign in which the entry was decided.
    pub reign: u64,
    pub at: At,
    /// In log order.
    pub changes: Vec<Change>,
}

/// An entity's reply to a command.
pub enum HostReply<E: Entity> {
    Granted(Grant<E>),
    /// Refused. The refusal is true of the state at log index `decided_at` or at a later one.
    Refused {
        refusal: E::Refusal,
        /// Applied index of the state it was decided on.
        decided_at: u64,
    },
    /// The decision depends on pending grants. The request must drop all its grants, wait until the
    /// entity has changed, and send the command again.
    NotNow,
    /// The request's reign is over.
    Stale,
    /// The entity's queue is full.
    Overloaded,
    /// Internal error, such as a row that could not be read.
    Failed(String),
}

/// The request that sends a command.
#[derive(Clone, Copy)]
pub struct Asker {
    pub reign: u64,
    pub caller: Actor,
}

/// One command for one entity.
pub struct Ask<E: Entity> {
    pub id: u128,
    pub command: E::Command,
    /// Numbers of the grants from this entity that the same transaction already holds.
    pub own: Vec<u64>,
    /// Whether the command may wait in the entity's queue. Only for requests without grants, and for
    /// changes of products (see `flows/products.rs`).
    pub may_wait: bool,
    pub reply: oneshot::Sender<HostReply<E>>,
    pub(crate) caller: Actor,
    pub(crate) sent: Instant,
    pub(crate) _ticket: Arc<()>,
}

/// A message to a host. `reign` is the reign of the request or grant, `id` the entity.
pub enum HostMessage<E: Entity> {
    /// Sends a command to an entity.
    Ask { reign: u64, ask: Ask<E> },
    /// Requests a notification when an entity that replied [`HostReply::NotNow`] has changed.
    Settle {
        reign: u64,
        id: u128,
        /// Dropped without a notification when the reign is over.
        reply: oneshot::Sender<()>,
    },
    /// The transaction of a grant is in the journal.
    Journalled { reign: u64, id: u128, grant: u64 },
    /// A grant was dropped before its transaction reached the journal.
    Dropped { reign: u64, id: u128, grant: u64 },
    /// The rows of these entities were read from disk.
    Warmed(Vec<u128>),
    /// A log entry was applied.
    Applied(Arc<Feed>),
    /// The row of an entity has lost personal data.
    Rewritten { id: u128, state: Box<E> },
    /// This reign and all earlier ones are over, so their entities leave memory.
    Forget { reign: u64 },
    /// Requests the latest decisions and the pending work, of one entity or of the busy ones.
    Report { id: Option<u128>, reply: oneshot::Sender<HostActivity> },
}

/// What an entity reserved for a request, until the grant is kept or dropped.
pub struct Grant<E: Entity> {
    /// The entity's id.
    pub id: u128,
    /// Events that take effect at commit. Empty if the command only uses the entity's terms.
    pub events: Vec<E::Event>,
    /// The entity's terms, such as a SKU's price, as they will be when the transaction commits.
    pub terms: E::Terms,
    number: u64,
    reign: u64,
    host: Option<ActorRef<HostMessage<E>>>,
}

impl<E: Entity> Grant<E> {
    pub(crate) fn new(
        host: ActorRef<HostMessage<E>>,
        reign: u64,
        id: u128,
        number: u64,
        events: Vec<E::Event>,
        terms: E::Terms,
    ) -> Self {
        Self { id, events, terms, number, reign, host: Some(host) }
    }

    /// Returns the number that identifies this grant within its entity.
    pub fn number(&self) -> u64 {
        self.number
    }

    /// Keeps what was reserved. Called when the transaction is in the journal, so that only the log
    /// determines its outcome.
    pub fn keep(mut self) {
        if let Some(host) = self.host.take() {
            // A host stops only when its node shuts down, and then the message is not needed.
            let _ = host.cast(HostMessage::Journalled { reign: self.reign, id: self.id, grant: self.number });
        }
    }
}

/// Returns the numbers of those grants that the entity `id` has given.
pub(crate) fn numbers_of<E: Entity>(grants: &[Grant<E>], id: u128) -> Vec<u64> {
    grants.iter().filter(|grant| grant.id == id).map(Grant::number).collect()
}

impl<E: Entity> Drop for Grant<E> {
    fn drop(&mut self) {
        if let Some(host) = self.host.take() {
            let _ = host.cast(HostMessage::Dropped { reign: self.reign, id: self.id, grant: self.number });
        }
    }
}
