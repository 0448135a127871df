//! The parts of a running node. Not generic over the outcomes of apply.

use std::collections::BTreeMap;
use std::sync::Arc;

use openraft::async_runtime::watch::WatchReceiver;
use openraft::{Instant as _, Raft, RaftMetrics};
use parking_lot::Mutex;
use tokio::sync::watch;

use agora_storage::meta::LogPosition;

use crate::applier::ApplyHandle;
use crate::barrier::Barriers;
use crate::broken_link::BrokenLink;
use crate::committed::CommittedIndex;
use crate::config::RaftConfig;
use crate::counters::Counters;
use crate::error::Fatal;
use crate::identity::Who;
use crate::journal::ReignGate;
use crate::log_store::LogHandle;
use crate::machine::{EngineMachine, Syncer};
use crate::pulse::{Observed, Pulse};
use crate::reach::Reach;
use crate::snapshot::{Sender, Template};
use crate::status::{CheckpointReport, Health, LAG_MAX, MemberStatus, NodeReport, Role, Status};
use crate::transport::link::Links;
use crate::types::TypeConfig;
use crate::world::{BoxFuture, World};

/// The journal as used by the supervisor, independent of the type of its outcomes.
pub(crate) trait JournalControl: Send + Sync + 'static {
    fn set_leading(&self, term: Option<u64>);
    fn end_reign(&self, reason: &str);
    fn set_draining(&self, draining: bool);
    fn drained(&self) -> BoxFuture<'_, ()>;
    fn want_checkpoint(&self, body: agora_storage::entry::CheckpointBody);
    fn reign_number(&self) -> Option<u64>;
    fn feature_level(&self) -> u32;
    fn raise_feature_level(&self, to: Option<u32>);
    fn holds_time(&self) -> bool;
    fn compare_time(&self);
    fn now_ms(&self) -> i64;
    fn stop(&self);
}

impl<O: Send + 'static> JournalControl for ReignGate<O> {
    fn set_leading(&self, term: Option<u64>) {
        ReignGate::set_leading(self, term);
    }

    fn end_reign(&self, reason: &str) {
        ReignGate::end_reign(self, reason);
    }

    fn set_draining(&self, draining: bool) {
        ReignGate::set_draining(self, draining);
    }

    fn drained(&self) -> BoxFuture<'_, ()> {
        Box::pin(ReignGate::drained(self))
    }

    fn want_checkpoint(&self, body: agora_storage::entry::CheckpointBody) {
        ReignGate::want_checkpoint(self, body);
    }

    fn reign_number(&self) -> Option<u64> {
        self.reign().map(|reign| reign.number)
    }

    fn feature_level(&self) -> u32 {
        ReignGate::feature_level(self)
    }

    fn raise_feature_level(&self, to: Option<u32>) {
        ReignGate::raise_feature_level(self, to);
    }

    fn holds_time(&self) -> bool {
        ReignGate::holds_time(self)
    }

    fn compare_time(&self) {
        ReignGate::compare_time(self);
    }

    fn now_ms(&self) -> i64 {
        ReignGate::now_ms(self)
    }

    fn stop(&self) {
        ReignGate::stop(self);
    }
}

/// Everything a running node consists of.
pub(crate) struct Core {
    pub(crate) config: RaftConfig,
    /// Highest feature level that this program supports.
    pub(crate) feature_level: u32,
    pub(crate) world: World,
    pub(crate) who: Arc<Who>,
    pub(crate) http_addr: String,
    pub(crate) log: LogHandle,
    pub(crate) apply: ApplyHandle,
    pub(crate) raft: Raft<TypeConfig, EngineMachine>,
    pub(crate) links: Arc<Links>,
    pub(crate) pulse: Arc<Pulse>,
    pub(crate) barriers: Arc<Barriers>,
    pub(crate) committed: Arc<CommittedIndex>,
    pub(crate) journal: Arc<dyn JournalControl>,
    pub(crate) counters: Arc<Counters>,
    pub(crate) fatal: Fatal,
    pub(crate) template: Arc<Template>,
    pub(crate) syncer: Syncer,
    pub(crate) sender: Arc<Sender>,
    /// The last report of each peer, from its ping or its response to ours. Only [`Reach`] knows
    /// whether the peer can be reached.
    pub(crate) heard: Mutex<BTreeMap<u64, NodeReport>>,
    /// Which members reach each other. Not held together with `heard`.
    pub(crate) reach: Mutex<Reach>,
    pub(crate) status: watch::Sender<Arc<Status>>,
    /// Held during a membership change by this node.
    pub(crate) changing: tokio::sync::Mutex<()>,
    /// Held during a transfer of leadership.
    pub(crate) handing: tokio::sync::Mutex<()>,
    /// End of this node's log when its rows were rebuilt or applied again from the beginning; the
    /// default if they were not. Nothing is read from the rows before they have reached it.
    pub(crate) serves_from: LogPosition,
    /// Whether this node has started alone on rows that nothing could replace. They report no damage themselves.
    pub(crate) has_damaged_rows: bool,
}

/// Returns a copy of the engine's latest metrics, so that their channel is not locked.
pub(crate) fn metrics(raft: &Raft<TypeConfig, EngineMachine>) -> RaftMetrics<TypeConfig> {
    let receiver = raft.metrics();
    let metrics = receiver.borrow_watched();
    metrics.clone()
}

impl Core {
    /// Returns this node's report on itself.
    pub(crate) fn report(&self) -> NodeReport {
        let (role, term, leader, committed) = {
            let observed = self.pulse.observed.read();
            (observed.role, observed.term, observed.leader, observed.committed.index)
        };
        let mut checkpoints = self.checkpoints();
        // The members of an idle node have the same newest checkpoint, so the older ones only take room.
        if self.pulse.activity.is_idle() {
            checkpoints = Vec::from_iter(checkpoints.pop());
        }
        NodeReport {
            node: self.who.node(),
            role,
            term,
            leader,
            last_log: self.log.durable_end(),
            committed,
            applied: self.apply.rows().applied(),
            version: self.config.version.clone(),
            http_addr: self.http_addr.clone(),
            feature_level: self.feature_level,
            health: self.pulse.health().0,
            wall_ms: self.world.clock.wall_ms(),
            checkpoints,
        }
    }

    pub(crate) fn checkpoints(&self) -> Vec<CheckpointReport> {
        self.apply.with_progress(|progress| {
            let report = |at: &crate::applier::Checkpoint| CheckpointReport {
                index: at.index,
                chain_head: at.state.chain_head,
                digest: at.state.digest,
            };
            progress.checkpoints.iter().map(report).collect()
        })
    }

    /// Returns the ids of the other members.
    pub(crate) fn peers(&self) -> Vec<u64> {
        let own = self.who.node();
        self.pulse.observed.read().members.nodes.keys().copied().filter(|node| *node != own).collect()
    }

    /// Stores a peer's report. The caller records in `reach` whether the peer responded.
    pub(crate) fn hear(&self, report: NodeReport) {
        self.heard.lock().insert(report.node, report);
    }

    /// Builds the current status of the cluster, as this node sees it.
    pub(crate) fn build_status(&self) -> Status {
        let observed = self.pulse.observed.read().clone();
        let own = self.report();
        let now = self.pulse.now_ms();
        let heard = self.heard.lock().clone();
        let (health, health_detail) = self.pulse.health();
        let voters: std::collections::BTreeSet<u64> = observed.members.configs.iter().flatten().copied().collect();
        let members: Vec<MemberStatus> = {
            let reach = self.reach.lock();
            let seen = MemberFacts { own: &own, heard: &heard, reach: &reach, observed: &observed, now_ms: now };
            let nodes = observed.members.nodes.iter();
            nodes
                .map(|(id, addr)| seen.member_status(*id, &self.links.addresses.in_use(*id, addr), voters.contains(id)))
                .collect()
        };
        let disks = self.pulse.disks.read().clone();
        Status {
            node: own.node,
            cluster: self.who.cluster().to_owned(),
            lineage: self.who.lineage(),
            incarnation: self.who.incarnation(),
            role: observed.role,
            term: observed.term,
            leader: observed.leader,
            reign: self.journal.reign_number(),
            last_log: observed.last_log,
            commit: observed.committed.index,
            applied: own.applied,
            purged: self.log.purged().index,
            quorum_age_ms: self.pulse.quorum_age_ms(),
            health,
            health_detail,
            refused: self.who.refused(),
            clock_trusted: self.pulse.clock_trusted(),
            disk_free_bytes: disks.reports.get(&own.node).map(|report| report.free_bytes),
            disks,
            changing_members: observed.members.configs.len() > 1 || !observed.members_committed,
            broken_links: self.broken_links(&members, now),
            members,
        }
    }

    fn broken_links(&self, members: &[MemberStatus], now_ms: u64) -> Vec<BrokenLink> {
        // A new node does not know the members before it has copied them.
        let is_copying =
            |member: &MemberStatus| member.role == Role::Learner && (member.applied == 0 || member.lag > LAG_MAX);
        let reach = self.reach.lock();
        members
            .iter()
            .filter(|member| !is_copying(member))
            .flat_map(|member| reach.broken_from(member.id, now_ms))
            .collect()
    }

    /// Sends the current status to all watchers.
    pub(crate) fn publish_status(&self) {
        self.status.send_replace(Arc::new(self.build_status()));
    }

    /// Returns the other voters that responded recently, each with the last index at which its log
    /// matches this node's. Only meaningful on a leader.
    pub(crate) fn live_voters(&self) -> BTreeMap<u64, u64> {
        let metrics = metrics(&self.raft);
        let own = self.who.node();
        let limit = std::time::Duration::from_millis(self.config.election_max_ms);
        let mut live = BTreeMap::new();
        for voter in metrics.membership_config.membership().voter_ids() {
            let acked = metrics.heartbeat.as_ref().and_then(|acked| acked.get(&voter).cloned().flatten());
            if voter == own || acked.is_none_or(|at| at.elapsed() > limit) {
                continue;
            }
            let matched = metrics.replication.as_ref().and_then(|matched| matched.get(&voter).copied().flatten());
            live.insert(voter, matched.map_or(0, |at| at.index + 1));
        }
        live
    }
}

/// Everything that this node knows about the members at one moment.
struct MemberFacts<'a> {
    own: &'a NodeReport,
    heard: &'a BTreeMap<u64, NodeReport>,
    reach: &'a Reach,
    observed: &'a Observed,
    now_ms: u64,
}

impl MemberFacts<'_> {
    fn member_status(&self, id: u64, addr: &crate::types::MemberAddr, votes: bool) -> MemberStatus {
        let is_own = id == self.own.node;
        let report = if is_own { Some(self.own) } else { self.heard.get(&id) };
        let heard_ms = self.reach.age_ms(id, self.now_ms);
        let fresh = self.reach.is_shown(id, self.now_ms);
        let leads = self.observed.leader == Some(id);
        let own_word = report.map_or(Role::Follower, |report| report.role);
        let role = match (leads, votes, own_word) {
            (true, _, _) => Role::Leader,
            (false, false, _) => Role::Learner,
            (false, true, Role::Candidate) if fresh => Role::Candidate,
            (false, true, _) => Role::Follower,
        };
        let applied = report.map_or(0, |report| report.applied);
        // A leader that cannot reach this node sends it no entries, but responds to its pings.
        let of_leader = self.observed.leader.and_then(|leader| self.heard.get(&leader));
        let committed = self.observed.committed.index.max(of_leader.map_or(0, |report| report.committed));
        MemberStatus {
            id,
            role,
            peer_addr: addr.peer_addr.clone(),
            http_addr: addr.http_addr.clone(),
            term: report.map_or(0, |report| report.term),
            last_log: report.map_or(0, |report| report.last_log.index),
            commit: report.map_or(0, |report| report.committed),
            applied,
            // The other members are compared with the leader. Its own last report is older than the
            // newest committed entries.
            lag: if leads { 0 } else { committed.saturating_sub(applied) },
            version: report.map_or_else(String::new, |report| report.version.clone()),
            feature_level: report.map_or(0, |report| report.feature_level),
            health: report.filter(|_| fresh).map_or(Health::Unreachable, |report| report.health),
            failure: self.reach.failure(id).to_owned(),
            reaches_this: self.reach.reaches(id, self.own.node, self.now_ms),
            checkpoint: report.and_then(|report| report.checkpoints.last().copied()),
            heard_ms,
        }
    }
}
