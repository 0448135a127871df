//! The reports that nodes send to each other, and the status of the cluster built from them.

use agora_storage::meta::LogPosition;
use serde::{Deserialize, Serialize};

use crate::broken_link::BrokenLink;
use crate::disk_space::Disks;
use crate::reach::LOST_MS;

/// Maximum number of entries that a learner may lack to become a voter.
pub const LAG_MAX: u64 = 1_000;
/// The end of the rejection of a removed node.
pub(crate) const REMOVED: &str = "was removed from the cluster: join under a new id, with `agora join TOKEN --replace`";

/// A node's role in the cluster.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Role {
    Leader,
    Follower,
    Candidate,
    /// Replicates the log, but has no vote.
    #[default]
    Learner,
}

/// A node's health.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Health {
    #[default]
    Ok,
    /// Its log or apply thread makes no progress although work is pending.
    Stalled,
    /// Its clock differs too much from the median of the voters' clocks.
    ClockOff,
    /// Its state differs from that of another node at the same index.
    Diverged,
    /// It is transferring leadership or stopping.
    HandingOver,
    /// It has not responded recently.
    Unreachable,
    /// Some of its rows cannot be read; it rebuilds them as soon as the other nodes can do without
    /// it.
    Damaged,
}

/// The state of a node right after a checkpoint entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CheckpointReport {
    /// Index of the checkpoint entry.
    pub index: u64,
    /// Head of the audit chain at this index.
    pub chain_head: [u8; 32],
    /// State digest at this index.
    pub digest: u128,
}

/// A node's report on itself; exchanged with every ping.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeReport {
    pub node: u64,
    pub role: Role,
    pub term: u64,
    /// The leader that the node knows.
    pub leader: Option<u64>,
    /// Position of the last entry in the node's log.
    pub last_log: LogPosition,
    /// Highest index that the node knows to be committed.
    pub committed: u64,
    /// Index of the last entry that the node has applied.
    pub applied: u64,
    pub version: String,
    pub http_addr: String,
    /// Highest feature level that the node's program supports.
    pub feature_level: u32,
    pub health: Health,
    /// The node's wall clock, in milliseconds since the Unix epoch.
    pub wall_ms: i64,
    /// The node's last checkpoints, oldest first.
    pub checkpoints: Vec<CheckpointReport>,
}

/// One member as this node sees it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MemberStatus {
    pub id: u64,
    pub role: Role,
    pub peer_addr: String,
    pub http_addr: String,
    /// Term, as last reported.
    pub term: u64,
    /// Index of the last entry in the node's log.
    pub last_log: u64,
    /// Highest index that the node knows to be committed.
    pub commit: u64,
    /// Index of the last entry that the node has applied.
    pub applied: u64,
    /// Number of entries that the member still has to apply, compared with those that this node
    /// or the leader knows to be committed.
    pub lag: u64,
    /// Version of the member's program; empty if it never reported.
    pub version: String,
    /// Highest feature level that the member's program supports; 0 if it never reported.
    pub feature_level: u32,
    pub health: Health,
    /// Why the member did not respond to this node's last ping; empty if it did.
    pub failure: String,
    /// Whether the member reaches this node, as it reports; `None` without a recent report.
    pub reaches_this: Option<bool>,
    /// State of the member at its last checkpoint.
    pub checkpoint: Option<CheckpointReport>,
    /// Milliseconds since the member last responded to this node; 0 for this node itself, `None` if
    /// it never did.
    pub heard_ms: Option<u64>,
}

impl MemberStatus {
    /// Whether this node reaches the member. A connection in the other direction does not count.
    pub fn is_reached(&self) -> bool {
        self.heard_ms.is_some_and(|age_ms| age_ms <= LOST_MS)
    }

    /// Whether the member has answered the latest ping. This ends sooner than [`Self::is_reached`].
    pub fn is_responding(&self) -> bool {
        self.health != Health::Unreachable && self.failure.is_empty()
    }
}

/// The cluster as this node sees it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Status {
    pub node: u64,
    pub cluster: String,
    /// Identity of the cluster's history; 0 while a joining node does not know it.
    pub lineage: u128,
    /// Number of times that this node's directory was opened.
    pub incarnation: u64,
    pub role: Role,
    pub term: u64,
    /// The leader that the node knows.
    pub leader: Option<u64>,
    /// Number of the current reign, if this node leads it.
    pub reign: Option<u64>,
    /// Index of the last entry in the node's log.
    pub last_log: u64,
    /// Highest index that the node knows to be committed.
    pub commit: u64,
    /// Index of the last entry that the node has applied.
    pub applied: u64,
    /// Last index purged from the node's log.
    pub purged: u64,
    /// Milliseconds since a majority last responded to this node; `None` unless it leads.
    pub quorum_age_ms: Option<u64>,
    pub health: Health,
    /// Reason for a health other than [`Health::Ok`].
    pub health_detail: String,
    /// Which member rejects this node, and why; `None` if none did recently.
    pub refused: Option<String>,
    /// Whether the voters' clocks agree.
    pub clock_trusted: bool,
    /// Free space in bytes where the data directory is; `None` if unknown.
    pub disk_free_bytes: Option<u64>,
    pub disks: Disks,
    /// Whether a membership change is in progress.
    pub changing_members: bool,
    /// Connections that other members lack, to members that this node reaches.
    pub broken_links: Vec<BrokenLink>,
    /// All members, by id.
    pub members: Vec<MemberStatus>,
}

impl Status {
    /// Returns the members that have a vote.
    pub fn voters(&self) -> impl Iterator<Item = &MemberStatus> {
        self.members.iter().filter(|member| member.role != Role::Learner)
    }

    /// Returns the number of voters that this node reaches, including itself if it votes.
    pub fn voters_reached(&self) -> usize {
        self.voters().filter(|member| member.is_reached()).count()
    }

    /// Returns the number of voters that form a majority.
    pub fn quorum(&self) -> usize {
        self.voters().count() / 2 + 1
    }

    /// Whether a member rejects this node because it was removed.
    pub fn is_removed(&self) -> bool {
        self.refused.as_ref().is_some_and(|reason| reason.ends_with(REMOVED))
    }

    /// Whether this node leads or reaches the leader.
    pub fn reaches_leader(&self) -> bool {
        self.members.iter().any(|member| Some(member.id) == self.leader && member.is_reached())
    }
}
