//! Finds all members from the given addresses, with or without a quorum.

use std::{collections::BTreeMap, time::Duration};

use agora_api::responses::ClusterStatus;
use agora_client::{Client, http_port::HttpPort};
use anyhow::{Context, ensure};
use futures_util::future::join_all;
use serde_json::Value;

use crate::{
    cli::ClusterAccess,
    config::Config,
    operation::access::{address, resolve_admin, resolve_admin_in},
    running::failure,
    terminal::output::typed,
};

pub const ALERTS: &str = "/api/v2/cluster/alerts";
pub const CONFIG: &str = "/api/v2/cluster/config";
const STATUS: &str = "/api/v2/cluster/status";
const READ_TIMEOUT: Duration = Duration::from_secs(5);
/// Maximum number of times that the status of a node is read while it meets a new member.
const READS_MAX: usize = 8;
const READ_PAUSE: Duration = Duration::from_millis(200);

pub struct ReachedNode {
    port: HttpPort,
    key: String,
    pub status: ClusterStatus,
}

impl ReachedNode {
    async fn at(port: HttpPort, key: &str) -> anyhow::Result<(u64, Self)> {
        let mut node = Self { port, key: key.to_owned(), status: ClusterStatus::default() };
        for _ in 0..READS_MAX {
            node.status = typed(&node.get(STATUS).await?).with_context(|| node.port.to_string())?;
            if !is_meeting(&node.status) {
                break;
            }
            tokio::time::sleep(READ_PAUSE).await;
        }

        let id = node.status.node;
        ensure!(id > 0, "{} is not a node of Agora", node.port);
        Ok((id, node))
    }

    pub fn client(&self, deadline: Duration) -> anyhow::Result<Client> {
        Ok(Client::new(vec![self.port.clone()], Some(&self.key), deadline)?.patient())
    }

    pub async fn get(&self, path: &str) -> anyhow::Result<Value> {
        Ok(self.client(READ_TIMEOUT)?.get(path).await?.body)
    }
}

/// Whether the first pings between a new member and the others may be pending. Until then, they show each
/// other as unreachable.
fn is_meeting(status: &ClusterStatus) -> bool {
    let is_learner = status.member(status.node).is_some_and(|own| !own.is_voter());
    let has_untried = status.members.iter().any(|member| member.heard_ms.is_none() && member.failure.is_empty());
    has_untried || is_learner && !status.not_ready.is_empty()
}

#[derive(Default)]
pub struct Survey {
    pub nodes: BTreeMap<u64, ReachedNode>,
    /// The other members, each with the reason.
    pub missing: BTreeMap<u64, String>,
    /// The errors of the given addresses that did not respond.
    pub failures: Vec<String>,
    /// The status of the node that has applied the most.
    pub status: ClusterStatus,
}

impl Survey {
    /// Fails if no node responds.
    pub async fn take(access: &ClusterAccess, loaded: Option<&Config>) -> anyhow::Result<Self> {
        let (ports, key) = loaded.map_or_else(|| resolve_admin(access), |config| resolve_admin_in(config, access))?;
        let (mut given, mut failures) = (BTreeMap::new(), Vec::new());
        for reached in join_all(ports.into_iter().map(|port| ReachedNode::at(port, &key))).await {
            match reached {
                Ok(reached) => given.extend([reached]),
                Err(error) => failures.push(format!("{error:#}")),
            }
        }
        let Some(newest) = given.values().max_by_key(|node| node.status.applied_index) else {
            let own = loaded.filter(|_| access.endpoints.is_empty());
            if let Some(reason) = own.and_then(failure::reason).or_else(|| failure::ended_from_outside(own?)) {
                anyhow::bail!("the node of this host does not run: {reason}");
            }
            anyhow::bail!(
                "no node returns its status: {}; check the addresses and the admin key, then `systemctl status agora` \
                 and `agora config check` on each host; to ask a node that was added later, give it in --endpoints",
                failures.join("; ")
            );
        };
        let (status, port) = (newest.status.clone(), newest.port.clone());
        // A given address may be that of a load balancer, so a member's own is preferred.
        let members = &status.members;
        let direct = members.iter().map(async |member| ReachedNode::at(port.at(address(&member.http)?), &key).await);
        let reached = join_all(direct).await;
        let mut missing = BTreeMap::new();
        for (id, reached) in members.iter().map(|member| member.id).zip(reached) {
            match reached {
                Ok((found, node)) if found == id => given.extend([(id, node)]),
                _ if given.contains_key(&id) => {}
                Ok((found, _)) => missing.extend([(id, format!("node {found} responds at its address"))]),
                Err(error) => missing.extend([(id, format!("{error:#}"))]),
            }
        }
        Ok(Self { nodes: given, missing, failures, status })
    }
}
