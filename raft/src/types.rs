//! The engine's type parameters, and the conversions between its types and ours.
//!
//! None of the engine's types is visible outside this crate. Two facts are important:
//!
//! - The engine's indexes start at 0. Everywhere else in Agora they start at 1, so that 0 can mean
//!   "nothing". [`position`] and [`log_id`] convert between the two, at every boundary (log, rows,
//!   network, status).
//! - `leader_id_std` is used: there is one leader per term, so the committed leader id of an entry
//!   *is* its term.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use agora_storage::meta::LogPosition;
use bytes::Bytes;
use openraft::impls::leader_id_std;
use openraft::raft::responder::Responder;
use openraft::vote::RaftLeaderId;
use openraft::{OptionalSend, RaftTypeConfig};
use serde::{Deserialize, Serialize};

/// The engine's type parameters.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct TypeConfig;

impl RaftTypeConfig for TypeConfig {
    type D = Sealed;
    type R = ();
    type NodeId = u64;
    type Node = MemberAddr;
    type Term = u64;
    type LeaderId = leader_id_std::LeaderId<u64, u64>;
    type Vote = openraft::impls::Vote<Self::LeaderId>;
    type Membership = Membership;
    type MembershipEdit = openraft::ChangeMembers<u64, MemberAddr>;
    type Payload = openraft::EntryPayload<Sealed, Membership>;
    type Entry = openraft::Entry<TermId, Self::Payload>;
    type AsyncRuntime = openraft_rt_tokio::TokioRuntime;
    type Responder<T>
        = Callback<T>
    where
        T: OptionalSend + 'static;
    type Batch<T>
        = openraft::impls::InlineBatch<T>
    where
        T: OptionalSend + 'static;
    type ErrorSource = openraft::AnyError;
}

/// The engine's type for a term.
pub type TermId = <leader_id_std::LeaderId<u64, u64> as RaftLeaderId>::Committed;
pub type LogId = openraft::LogId<TermId>;
pub type Vote = openraft::impls::Vote<leader_id_std::LeaderId<u64, u64>>;
pub type Entry = openraft::Entry<TermId, openraft::EntryPayload<Sealed, Membership>>;
pub type Membership = openraft::Membership<u64, MemberAddr>;
/// The engine's membership, with the id of the log entry that set it.
pub type EngineMembership = openraft::StoredMembership<TermId, Membership>;

/// A proposed entry in the format of log and network (see `record`). The bytes are shared, never
/// copied.
#[derive(Clone, PartialEq, Eq)]
pub struct Sealed(pub Bytes);

impl fmt::Debug for Sealed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} bytes", self.0.len())
    }
}

impl fmt::Display for Sealed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} bytes", self.0.len())
    }
}

/// The addresses of a member.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MemberAddr {
    /// Address of the peer port, for other nodes.
    pub peer_addr: String,
    /// Address of the HTTP port, for clients.
    pub http_addr: String,
}

/// Receives the result of a write by a function call on the engine's task, without a channel or a
/// wake-up.
pub struct Callback<T>(Box<dyn FnOnce(T) + Send + 'static>);

impl<T> Callback<T> {
    /// Creates a responder that calls this function with the result.
    pub fn new(call: impl FnOnce(T) + Send + 'static) -> Callback<T> {
        Callback(Box::new(call))
    }
}

impl<T: OptionalSend + 'static> Responder<TypeConfig, T> for Callback<T> {
    fn on_complete(self, result: T) {
        (self.0)(result);
    }
}

/// Converts the engine's log id to a position, whose index starts at 1.
pub fn position(id: &LogId) -> LogPosition {
    LogPosition { index: id.index + 1, term: term_of(id) }
}

/// Converts a position, whose index starts at 1, to the engine's log id.
pub fn log_id(at: LogPosition) -> LogId {
    assert!(at.index >= 1, "position {} of term {} cannot be an entry: indexes start at 1", at.index, at.term);
    LogId::new(term_id(at.term), at.index - 1)
}

/// Converts a term to the engine's type.
pub fn term_id(term: u64) -> TermId {
    // A committed leader id contains only the term, so this node id has no effect.
    leader_id_std::LeaderId { term, voted_for: 0 }.to_committed()
}

pub fn term_of(id: &LogId) -> u64 {
    id.leader_id.term
}

/// A vote in the format in which it is stored and sent.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct VoteRecord {
    /// Term voted in.
    pub term: u64,
    /// Node voted for.
    pub node: u64,
    /// Whether a majority voted for the node, so that it leads the term.
    pub committed: bool,
}

impl From<&Vote> for VoteRecord {
    fn from(vote: &Vote) -> VoteRecord {
        VoteRecord { term: vote.leader_id.term, node: vote.leader_id.voted_for, committed: vote.committed }
    }
}

impl VoteRecord {
    /// Converts to the engine's type.
    pub fn to_vote(self) -> Vote {
        if self.committed { Vote::new_committed(self.term, self.node) } else { Vote::new(self.term, self.node) }
    }
}

/// The members in the format in which they are stored in the log and, with all ids ever used, in
/// rows and snapshots.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MembershipRecord {
    /// Sets of voters: two during a membership change, otherwise one.
    pub configs: Vec<BTreeSet<u64>>,
    /// All members, including learners, with their addresses.
    pub nodes: BTreeMap<u64, MemberAddr>,
    /// All node ids that were ever members, because none may be reused. Empty in the log, complete
    /// in the rows.
    pub used_ids: BTreeSet<u64>,
}

impl MembershipRecord {
    /// Converts the engine's membership. Its ids are added to `used_ids`, which contains those used
    /// before.
    pub fn new(membership: &Membership, used_ids: &BTreeSet<u64>) -> MembershipRecord {
        let nodes: BTreeMap<u64, MemberAddr> = membership.nodes().map(|(id, node)| (*id, node.clone())).collect();
        let mut used_ids = used_ids.clone();
        used_ids.extend(nodes.keys());
        MembershipRecord { configs: membership.get_joint_config().clone(), nodes, used_ids }
    }

    /// Converts to the engine's type.
    pub fn to_membership(&self) -> Membership {
        if self.configs.is_empty() {
            return Membership::default();
        }
        Membership::new(self.configs.clone(), self.nodes.clone())
            .expect("a stored membership names an address for every voter")
    }
}
