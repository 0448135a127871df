//! The other nodes of a cluster, as seen by a command on the host of a stopped node: which of them
//! run, and with which data.

use std::{collections::BTreeSet, io::ErrorKind, time::Duration};

use agora_api::responses::ClusterStatus;
use agora_client::Client;
use agora_raft::Member;
use anyhow::ensure;
use tokio::{net::TcpStream, time::timeout};

use crate::{config::Config, operation::access::member, terminal::output::typed};

/// Time within which a host must accept a connection.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);
/// Time within which a running node must report its status.
const STATUS_TIMEOUT: Duration = Duration::from_secs(3);

/// A node that accepts connections.
pub struct Neighbour {
    /// Node id, from the configuration or from the stored members.
    pub id: u64,
    pub http_addr: String,
    /// Response of `/api/v2/cluster/status`; `None` if the node reports no status.
    pub status: Option<ClusterStatus>,
}

impl Neighbour {
    /// Returns the node's lineage, if it reports one.
    pub fn lineage(&self) -> Option<u128> {
        u128::from_str_radix(&self.status.as_ref()?.lineage.0, 16).ok()
    }

    /// Returns the last index of the node's log, if it reports one.
    pub fn last_log(&self) -> Option<u64> {
        Some(self.status.as_ref()?.last_log_index)
    }
}

/// Returns the members that the configuration names.
pub fn members(config: &Config) -> Vec<Member> {
    let member = |member: &crate::config::MemberConfig| Member {
        id: member.id,
        peer_addr: member.peer.to_string(),
        http_addr: member.http.to_string(),
    };
    config.members.iter().map(member).collect()
}

/// Returns the former voters that a restore omits.
pub fn omitted(config: &Config, voters: impl IntoIterator<Item = u64>) -> BTreeSet<u64> {
    voters.into_iter().filter(|id| config.members.iter().all(|member| member.id != *id)).collect()
}

pub fn omitted_text(omitted: &BTreeSet<u64>) -> String {
    if omitted.is_empty() {
        return String::new();
    }

    let names: Vec<String> = omitted.iter().map(|id| format!("node {id}")).collect();
    format!(
        "warning: cluster.members lacks {}. Never start such a node with its old data: it could sell as a second \
         shop. To keep it, write all present nodes into cluster.members on every host, and then restore on each\n",
        names.join(" and ")
    )
}

/// Returns the other nodes that run. Those in `members` count as running if they accept connections.
/// `stored` are the members in this node's data, which may have moved or been added since the
/// configuration was written. Another service may use such an address now, so they only count if
/// they report the expected node id and cluster.
pub async fn running(config: &Config, members: &[Member], stored: &[Member]) -> Vec<Neighbour> {
    let mut found = Vec::new();
    for member in members.iter().filter(|member| member.id != config.node_id) {
        let accepts = accepts(&member.peer_addr).await || accepts(&member.http_addr).await;
        if accepts {
            let status = status(config, &member.http_addr).await.ok();
            found.push(Neighbour { id: member.id, http_addr: member.http_addr.clone(), status });
        }
    }
    for member in stored.iter().filter(|member| member.id != config.node_id) {
        let is_new = found.iter().all(|known| known.id != member.id);
        if is_new
            && let Ok(status) = status(config, &member.http_addr).await
            && status.node == member.id
            && status.cluster == config.cluster.as_str()
        {
            found.push(Neighbour { id: member.id, http_addr: member.http_addr.clone(), status: Some(status) });
        }
    }
    found
}

async fn accepts(addr: &str) -> bool {
    probe(addr).await.is_ok()
}

/// Returns why an address accepts no connection.
pub async fn probe(addr: &str) -> Result<(), ErrorKind> {
    let connected = timeout(CONNECT_TIMEOUT, TcpStream::connect(addr)).await.map_err(|_| ErrorKind::TimedOut)?;
    connected.map(drop).map_err(|error| error.kind())
}

async fn status(config: &Config, addr: &str) -> anyhow::Result<ClusterStatus> {
    let client = Client::new(vec![member(config, addr)?], Some(config.admin_key.reveal()), STATUS_TIMEOUT)?;
    let status: ClusterStatus = typed(&client.get("/api/v2/cluster/status").await?.body)?;
    ensure!(status.node > 0, "{addr} is not a node of Agora");
    Ok(status)
}
