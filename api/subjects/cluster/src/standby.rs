//! `/cluster/standby/promote`: makes the learner that receives the request the shop.
//!
//! This module only decides whether that is safe. The process then restarts as a new cluster.

use std::time::Duration;

use agora_api_base::{
    config::ApiConfig,
    endpoint::{Call, Endpoint, JsonBody},
    parts::Part,
    response::{
        problem::{ApiResult, Code, Problem},
        typed::Json,
    },
    state::ApiState,
};
use agora_domain::{form, people::Permission, time::Timestamp};
use agora_raft::{Health, Member, MemberStatus, Role, Status};
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use tokio::{sync::watch, task::JoinSet, time::timeout};

use crate::{backups::is_cut_off, wire::HexText};

/// Time for which no voter may have responded, in milliseconds.
const SILENCE_MS: u64 = 5_000;
/// Time within which the host of a voter must accept a connection to count as running.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::act(Method::POST, "/api/v2/cluster/standby/promote", "promoteStandby", promote)
            .needs(Permission::ClusterWrite)
            .about("Makes the standby that receives the request the shop. Rejected while a voter responds."),
    ]
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct NewStandbyPromotion {
    /// With `false`, the request only checks, and changes nothing.
    confirm: bool,
    /// Promotes although something accepts connections at the address of a silent voter, such as a
    /// proxy.
    #[serde(default)]
    #[schemars(transform = form::optional)]
    ignore_open_ports: bool,
    /// Promotes although the first region still writes to the backup store. That region is then
    /// fenced through the store.
    #[serde(default)]
    #[schemars(transform = form::optional)]
    cut_off: bool,
}

#[derive(Serialize, Deserialize, JsonSchema)]
pub struct StandbyPromotion {
    /// The id of the node that responds.
    pub node: u64,
    /// The history that ends. The promotion is complete when the node is ready with another one.
    pub lineage: HexText<32>,
    /// The index of the last entry in the node's log.
    pub last_log_index: u64,
    /// The time of the last applied entry. Later writes may be missing.
    pub last_entry_at: Timestamp,
    /// Whether the node now restarts as the shop.
    pub started: bool,
}

struct PromotionSignal(watch::Sender<Option<Member>>);

impl Part for PromotionSignal {
    fn new(_: &ApiConfig) -> Self {
        Self(watch::Sender::new(None))
    }
}

/// Watches for a confirmed promotion. The value is this node, with its addresses as a member.
pub fn watch_promotion(api: &ApiState) -> watch::Receiver<Option<Member>> {
    api.part::<PromotionSignal>().0.subscribe()
}

async fn promote(call: Call, JsonBody(request): JsonBody<NewStandbyPromotion>) -> ApiResult<Json<StandbyPromotion>> {
    let api = &call.api;
    let refused = |reason: String| Problem::new(Code::InvalidTransition, reason);
    check_members(&api.status()).map_err(refused)?;
    if !request.ignore_open_ports {
        check_ports(api).await.map_err(refused)?;
    }
    if !request.cut_off && is_cut_off(api).await {
        let reason = "the first region is alive: it still writes to the backup store; repair the network, or repeat \
                      this with --cut-off, which stops that region and loses its orders since the cut";
        return Err(refused(reason.to_owned()));
    }
    // A voter may have returned meanwhile.
    let status = api.status();
    let own = check_members(&status).map_err(refused)?;
    if request.confirm {
        let own = Member { id: own.id, peer_addr: own.peer_addr.clone(), http_addr: own.http_addr.clone() };
        api.part::<PromotionSignal>().0.send_replace(Some(own));
    }
    let view = StandbyPromotion {
        node: status.node,
        lineage: HexText::of(status.lineage),
        last_log_index: status.last_log,
        last_entry_at: Timestamp::clamped(api.shop.cluster().journal().log_time_ms()),
        started: request.confirm,
    };
    Ok(Json::sorted(&view))
}

/// Returns this node as a member, or the reason why it must not become the shop.
fn check_members(status: &Status) -> Result<&MemberStatus, String> {
    let node = status.node;
    let Some(own) = status.members.iter().find(|member| member.id == node) else {
        return Err(format!("node {node} has not received the shop yet: restore a backup instead"));
    };
    if own.role != Role::Learner {
        return Err(format!("node {node} is a voter, not a standby: see `agora cluster status`"));
    }
    if matches!(status.health, Health::Diverged | Health::Damaged) {
        return Err(format!(
            "the data of node {node} is in doubt ({}): restore a backup instead",
            status.health_detail
        ));
    }
    if let Some(voter) = status.voters().find(|voter| voter.heard_ms.is_some_and(|age_ms| age_ms < SILENCE_MS)) {
        return Err(format!(
            "the first region is alive: node {} has responded in the last {} s; stop all its nodes and repeat this, \
             or use `agora recover` on a survivor",
            voter.id,
            SILENCE_MS / 1_000
        ));
    }
    if let Some(refusal) = &status.refused {
        return Err(format!("the first region is alive, and this standby is {refusal}"));
    }
    if status.disks.is_paused {
        return Err(format!("the disk of node {node} is full, and its data may be old: free space first"));
    }
    match status.members.iter().find(|other| other.is_reached() && other.last_log > own.last_log) {
        Some(other) => Err(format!("node {} has more of the log than node {node}: promote that one", other.id)),
        None => Ok(own),
    }
}

/// Finds a voter that runs although its handshake fails, such as after a change of keys or of a firewall.
async fn check_ports(api: &ApiState) -> Result<(), String> {
    let mut probes = JoinSet::new();
    for voter in api.status().voters() {
        for address in [voter.peer_addr.clone(), voter.http_addr.clone()] {
            let (id, net) = (voter.id, api.config.net.clone());
            probes.spawn(async move {
                let is_open = matches!(timeout(CONNECT_TIMEOUT, net.connect(&address)).await, Ok(Ok(_)));
                is_open.then_some((id, address))
            });
        }
    }
    let Some((id, address)) = probes.join_all().await.into_iter().flatten().min() else { return Ok(()) };
    Err(format!(
        "the first region may be alive: node {id} accepts connections at {address}; stop it, or if that is only a \
         proxy, repeat this with --ignore-open-ports"
    ))
}
