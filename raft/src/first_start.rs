//! The first start of a founding member: it creates the cluster, unless another member objects.
//!
//! Each founding member writes the first entry itself, and any majority of them can start the
//! cluster. If two members whose disks were replaced did that again, they would open an empty shop,
//! which the third node, with all orders, could not join. So a node without a log asks the other
//! members first. It creates the cluster when all of them admit it, or when those that never
//! responded have had time to start. A member that once rejected it must admit it later: no
//! response is not enough then.
//!
//! The only founder of a cluster knows no member to ask. But members that were added later keep
//! connecting to it, so it listens first, and stops whenever one of them appears.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use openraft::error::{InitializeError, RaftError};
use tokio::time::Instant;

use crate::addresses::addr_of;
use crate::config::{Boot, Member};
use crate::core::Core;
use crate::error::StartError;
use crate::transport::Lane;
use crate::transport::hello::HandshakeError;
use crate::types::MemberAddr;

/// Time to wait for members that do not respond: the nodes of a new cluster are started one after
/// the other.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(10);
/// Pause between two rounds of requests.
const PAUSE: Duration = Duration::from_millis(100);
/// Pause while another member rejects this node, which does not change until an operator acts.
const REFUSED_PAUSE: Duration = Duration::from_secs(1);

/// Returns the members of the cluster that this node should create; `None` if it has a log, or
/// waits to be added.
pub(crate) fn to_create(core: &Core, boot: &Boot) -> Result<Option<Vec<Member>>, StartError> {
    let Boot::Create { members, .. } = boot else { return Ok(None) };
    let ids: BTreeSet<u64> = members.iter().map(|member| member.id).collect();
    if ids.len() != members.len() || ids.contains(&0) {
        return Err(StartError::Config("the first members must have different ids, from 1".to_owned()));
    }
    Ok((core.log.durable_end().index == 0).then(|| members.clone()))
}

/// Returns the configured lineage if this node is the only founding member.
pub(crate) fn lone_lineage(boot: &Boot) -> Option<u128> {
    let Boot::Create { lineage, members } = boot else { return None };
    (members.len() == 1).then_some(*lineage)
}

/// Creates the cluster as soon as no other member objects.
pub(crate) async fn create_cluster(core: Arc<Core>, members: Vec<Member>) {
    if members.len() == 1 && core.config.founder_listen_ms > 0 {
        tokio::time::sleep(Duration::from_millis(core.config.founder_listen_ms)).await;
    }
    wait_for_consent(&core, &members).await;
    if core.fatal.get().is_some() {
        return;
    }

    let nodes: BTreeMap<u64, MemberAddr> = members.iter().map(|member| (member.id, addr_of(member))).collect();
    match core.raft.initialize(nodes).await {
        // Another member was faster: this node has voted for it or received its entries.
        Ok(()) | Err(RaftError::APIError(InitializeError::NotAllowed(_))) => {}
        Err(error) => tracing::error!(%error, "the cluster was not created"),
    }
}

async fn wait_for_consent(core: &Core, members: &[Member]) {
    let mut missing: BTreeMap<u64, &Member> =
        members.iter().filter(|member| member.id != core.who.node()).map(|member| (member.id, member)).collect();
    let mut refused_by = BTreeSet::new();
    let deadline = Instant::now() + ANSWER_TIMEOUT;
    loop {
        let asked = missing.values().map(async |member| {
            (member.id, core.links.connect_at(member.id, &member.peer_addr, Lane::Control).await.map(drop))
        });
        for (node, answer) in join_all(asked).await {
            match answer {
                Ok(()) => {
                    missing.remove(&node);
                    refused_by.remove(&node);
                }
                Err(HandshakeError::Refused(reason)) => {
                    if refused_by.insert(node) {
                        tracing::error!(
                            node,
                            reason,
                            "this node has no data, and it creates no new cluster while another member refuses it; if its disk was replaced, add it under a new id"
                        );
                    }
                }
                Err(_) => {}
            }
        }
        // With entries in the log, another member has already created the cluster.
        if missing.is_empty() || core.log.durable_end().index > 0 {
            return;
        }
        // A member that was added later is not in the list, and objects on its own connections.
        if refused_by.is_empty() && core.who.refused().is_none() && Instant::now() >= deadline {
            return;
        }
        tokio::time::sleep(if refused_by.is_empty() { PAUSE } else { REFUSED_PAUSE }).await;
    }
}
