//! The errors of this crate.
//!
//! They distinguish *definite* rejections (nothing was changed, and nothing will be) from *unknown*
//! outcomes (the change may have happened, or may still happen). An unknown outcome is never
//! reported as a rejection.

use std::sync::Arc;

use parking_lot::Mutex;
use tokio::sync::watch;

use crate::broken_link::BrokenLink;

/// The reason why [`crate::Journal::propose`] rejected a transaction. The transaction will
/// definitely not be applied.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Refused {
    /// The reign is not, or no longer, the current one here: the caller must decide again in the
    /// next one.
    #[error("the epoch is over")]
    ReignOver,
    /// No majority has responded recently.
    #[error("no quorum")]
    NoQuorum,
    /// The queue is full.
    #[error("the journal's queue is full")]
    Overloaded,
    /// This node is transferring leadership or stopping.
    #[error("the node is transferring leadership or stopping")]
    Draining,
    /// The transaction is larger than the maximum size of an entry.
    #[error("transaction too large: {bytes} bytes, at most {bytes_max}")]
    TooLarge {
        /// Size of the transaction in bytes.
        bytes: usize,
        /// Maximum size in bytes.
        bytes_max: usize,
    },
}

/// The reason why an accepted transaction has no outcome.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Lost {
    /// The transaction was not applied and never will be.
    #[error("never applied")]
    NeverApplied,
    /// The transaction may have been applied, or may still be: the node is stopping or has
    /// installed a snapshot.
    #[error("outcome unknown")]
    Unknown,
}

/// The reason why there is no read index.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum BarrierError {
    /// No leader is known, or it cannot be reached.
    #[error("no leader")]
    NoLeader,
    /// The leader received no response from a majority.
    #[error("no quorum")]
    NoQuorum,
    /// The deadline passed.
    #[error("timed out")]
    Timeout,
}

/// The reason why a call to another node has no response.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CallError {
    /// The request was not sent, so it was definitely not handled.
    #[error("not sent")]
    NotSent,
    /// The request may have been handled.
    #[error("no response, outcome unknown")]
    Unknown,
}

/// The error for a deadline that has passed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("timed out")]
pub struct Timeout;

/// Value of `lag` in [`MembershipError::NotCaughtUp`] for a learner from which the leader has
/// received no confirmation.
pub const LAG_UNKNOWN: u64 = u64::MAX;

/// The reason why the membership was not changed. Nodes send this to each other, so new variants
/// must be added at the end.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error, serde::Serialize, serde::Deserialize)]
pub enum MembershipError {
    /// The remaining voters that respond are not a majority.
    #[error("{}", would_lose_quorum(*live, *voters, *needed))]
    WouldLoseQuorum {
        /// Number of voters after the change that respond now.
        live: usize,
        /// Number of voters after the change.
        voters: usize,
        /// Number of voters that form a majority after the change.
        needed: usize,
    },
    /// The id belonged to an earlier member, or belongs to a member with another address.
    #[error(
        "node id {0} is in use or was used before: give a new node an id of its own; if the member moved, `agora cluster address {0} --peer HOST:PORT` corrects its address"
    )]
    NodeIdReused(u64),
    /// No such member.
    #[error("node {0} is not a member")]
    NotFound(u64),
    /// Another membership change is in progress.
    #[error("another membership change is in progress: repeat the request when it has finished")]
    InProgress,
    /// The learner is too far behind to vote.
    #[error("{}", not_caught_up(*node, *lag, *lag_max))]
    NotCaughtUp {
        node: u64,
        /// Number of entries that the learner lacks, or [`LAG_UNKNOWN`].
        lag: u64,
        /// Maximum lag of a new voter.
        lag_max: u64,
    },
    /// No leader is known, or it cannot be reached; nothing was changed.
    #[error("no leader")]
    NoLeader,
    /// The leader receives no response from a majority; nothing was changed.
    #[error("no quorum")]
    NoQuorum,
    /// The membership may have been changed: the caller should check it, or repeat the request.
    #[error("outcome unknown: {0}")]
    Unknown(String),
    /// The node that should become the leader does not respond; nothing was changed.
    #[error("node {0} does not answer, so it cannot lead: nothing was changed")]
    NotAnswering(u64),
    /// Some members do not support the new feature level, or their level is unknown; nothing was
    /// changed.
    #[error("the upgrade cannot be finished: {}", .0.join("; "))]
    UpgradeBlocked(Vec<String>),
    /// There is no other voter to transfer leadership to.
    #[error("node {0} is the only voter, so no other node can lead: promote a learner first")]
    OnlyVoter(u64),
    /// The node that should become the leader has no vote.
    #[error("node {0} is a learner, so it cannot lead: promote it first")]
    Learner(u64),
    /// One of the future voters does not reach another; nothing was changed.
    #[error("{}", link.describe(peer_addr))]
    NotConnected { link: BrokenLink, peer_addr: String },
}

fn would_lose_quorum(live: usize, voters: usize, needed: usize) -> String {
    match voters {
        0 => "would lose quorum: it is the only voter; promote another node first".to_owned(),
        _ => format!("would lose quorum: {live} of the {voters} voters after the change answer, {needed} are needed"),
    }
}

fn not_caught_up(node: u64, lag: u64, lag_max: u64) -> String {
    match lag {
        LAG_UNKNOWN => format!(
            "the leader has not seen node {node} yet: start it with a peer.listen that other hosts reach, and check its address with `agora cluster members`; `agora cluster address {node} --peer HOST:PORT` corrects it"
        ),
        _ => format!(
            "node {node} is {lag} entries behind, at most {lag_max} to become a voter: repeat the request in a moment"
        ),
    }
}

/// The reason why a node did not start.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// The directory cannot be used; the message says why and what to do.
    #[error(transparent)]
    Storage(#[from] agora_storage::Error),
    /// The peer port cannot be opened.
    #[error("cannot listen for peers on {addr}: {source}")]
    Listen {
        addr: String,
        /// Error of the operating system.
        source: std::io::Error,
    },
    /// A setting has an invalid value.
    #[error("raft settings: {0}")]
    Config(String),
    /// The rows must be rebuilt, and no peer provided a snapshot in time.
    #[error(
        "rows are lost ({reason}), and no peer sent a snapshot of index {need_index} or later: start another node first"
    )]
    RowsLost {
        /// Reason why the rows are lost.
        reason: String,
        /// Minimum index of the snapshot.
        need_index: u64,
    },
    /// Any other error, in one line.
    #[error("{0}")]
    Other(String),
}

/// The first error after which the process must exit. Shared by all parts of a node.
#[derive(Clone, Debug)]
pub struct Fatal {
    inner: Arc<FatalInner>,
}

#[derive(Debug)]
struct FatalInner {
    sent: watch::Sender<Option<String>>,
    first: Mutex<()>,
}

impl Fatal {
    pub(crate) fn new() -> Fatal {
        Fatal { inner: Arc::new(FatalInner { sent: watch::Sender::new(None), first: Mutex::new(()) }) }
    }

    /// Reports a reason to stop; only the first is kept.
    pub(crate) fn report(&self, message: impl Into<String>) {
        let message = message.into();
        let _first = self.inner.first.lock();
        if self.inner.sent.borrow().is_none() {
            tracing::error!(reason = %message, "this node must stop");
            self.inner.sent.send_replace(Some(message));
        }
    }

    /// Returns the reason to stop, if there is one.
    pub fn get(&self) -> Option<String> {
        self.inner.sent.borrow().clone()
    }

    /// Resolves with the reason to stop, as soon as there is one.
    pub async fn wait(self) -> String {
        let mut receiver = self.inner.sent.subscribe();
        loop {
            if let Some(reason) = self.get() {
                return reason;
            }
            if receiver.changed().await.is_err() {
                // Unreachable: `self` owns the sender.
                std::future::pending::<()>().await;
            }
        }
    }
}
