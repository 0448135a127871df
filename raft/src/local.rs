//! The node as used by the transport's server.

use std::sync::Arc;

use openraft::storage::{Snapshot, SnapshotMeta};

use crate::core::Core;
use crate::disk_space::DiskReport;
use crate::error::{LAG_UNKNOWN, MembershipError};
use crate::membership;
use crate::snapshot::{Prepared, SnapshotHandle, serve};
use crate::status::NodeReport;
use crate::transport::server::Local;
use crate::transport::wire::{Barrier, Manage, Managed, ReadIndex};
use crate::types::{EngineMembership, MembershipRecord, VoteRecord, log_id};
use crate::world::{BoxFuture, NetStream};

/// Implements the server's interface to the node.
pub(crate) struct LocalNode {
    core: Arc<Core>,
}

impl LocalNode {
    pub(crate) fn new(core: Arc<Core>) -> LocalNode {
        LocalNode { core }
    }
}

impl Local for LocalNode {
    fn report(&self) -> NodeReport {
        self.core.report()
    }

    fn heard(&self, report: NodeReport) {
        self.core.reach.lock().pinged_by(report.node, self.core.pulse.now_ms());
        self.core.hear(report);
    }

    fn reached(&self) -> Vec<u64> {
        self.core.reach.lock().reached(self.core.pulse.now_ms())
    }

    fn disk(&self) -> Option<DiskReport> {
        self.core.pulse.disks.read().reports.get(&self.core.who.node()).copied()
    }

    fn is_paused(&self) -> bool {
        self.core.pulse.disks.read().is_paused
    }

    fn was_removed(&self, node: u64) -> bool {
        let is_gone = self.core.apply.with_progress(|progress| {
            progress.members.used_ids.contains(&node) && !progress.members.nodes.contains_key(&node)
        });
        // A leader that removed itself still has to transfer leadership.
        let leads = || self.core.pulse.observed.read().leader == Some(node);
        is_gone && !leads()
    }

    fn saw_term(&self, node: u64, term: u64) {
        self.core.log.saw_term(node, term);
    }

    fn read_index(&self, barrier: Barrier) -> BoxFuture<'static, ReadIndex> {
        let barriers = self.core.barriers.clone();
        Box::pin(async move { barriers.as_leader(barrier).await })
    }

    fn manage(&self, change: Manage) -> BoxFuture<'static, Managed> {
        let core = self.core.clone();
        Box::pin(async move {
            // Release 0.1.0 cannot decode the newer errors and would repeat the request.
            let is_mixed = core.heard.lock().values().any(|report| report.feature_level < 2);
            let has_release_0_8 = core.heard.lock().values().any(|report| report.feature_level < 9);
            let own = core.who.node();
            match membership::as_leader(core, change).await {
                Managed::Refused(MembershipError::Learner(node)) if is_mixed => {
                    Managed::Refused(MembershipError::NotFound(node))
                }
                Managed::Refused(MembershipError::OnlyVoter(_)) if is_mixed => {
                    Managed::Refused(MembershipError::NoQuorum)
                }
                Managed::Refused(MembershipError::NotConnected { link, peer_addr }) if has_release_0_8 => {
                    tracing::warn!(reason = link.describe(&peer_addr), "promotion refused");
                    let node = if link.to == own { link.from } else { link.to };
                    Managed::Refused(MembershipError::NotCaughtUp { node, lag: LAG_UNKNOWN, lag_max: 0 })
                }
                managed => managed,
            }
        })
    }

    fn serve_snapshot(&self, stream: Box<dyn NetStream>, from: u64) -> BoxFuture<'static, ()> {
        let core = self.core.clone();
        Box::pin(async move {
            let offer = |vote: VoteRecord, prepared: Prepared| -> BoxFuture<'static, Result<VoteRecord, String>> {
                Box::pin(install(core.clone(), vote, prepared))
            };
            let own_vote = || core.log.vote();
            let served = serve(stream, from, &core.sender, core.apply.rows(), &core.template, own_vote, &offer).await;
            if let Err(error) = served {
                tracing::warn!(from, %error, "snapshot transfer failed");
            }
        })
    }
}

/// Offers a complete generation to the engine as the leader's snapshot.
async fn install(core: Arc<Core>, vote: VoteRecord, prepared: Prepared) -> Result<VoteRecord, String> {
    let header = prepared.header();
    let at = agora_storage::meta::LogPosition { index: header.index, term: header.term };
    let members: MembershipRecord =
        agora_storage::codec::decode(&header.membership.bytes).map_err(|error| error.to_string())?;
    let last_membership = EngineMembership::new(header.membership.at.map(log_id), members.to_membership());
    let meta = SnapshotMeta { last_log_id: Some(log_id(at)), last_membership };
    let snapshot = Snapshot { meta, snapshot: SnapshotHandle::Prepared(Box::new(prepared)) };
    let response =
        core.raft.install_full_snapshot(vote.to_vote(), snapshot).await.map_err(|error| error.to_string())?;
    Ok((&response.vote).into())
}
