//! `/cluster`: the members of the cluster and its leader. Needs the administrator's key.
//!
//! Every node accepts these requests and finds the leader itself. All actions are idempotent:
//! repeating one changes nothing and gives the same response, so they need no idempotency key. The
//! response is the status of the cluster after the action, as far as the node that received the
//! request knows.

use std::time::Duration;

use agora_actors::{Member, MembershipError};
use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint},
    request::{
        body::{Nothing, parse, parse_or_empty},
        check::Check,
        fields::Whole,
    },
    response::{
        problem::{ApiResult, Code, Details, Problem, Success, WasApplied},
        reply::Reply,
        schema::{body, boolean, count, hex, list, maybe_count, object, one_of, string},
    },
};
use agora_domain::people::Permission;
use agora_raft::{CheckpointReport, DiskReport, MemberStatus, Status};
use http::Method;
use serde::{Deserialize, Deserializer, Serialize, de};
use serde_json::{Value, json};

use crate::health::{health_word, role_word};

/// Maximum length of a member's address, in characters.
const ADDRESS_CHARS_MAX: usize = 255;

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/cluster/status", Access::Admin, "getClusterStatus", status)
            .needs(Permission::ClusterRead)
            .about("Returns the status of the cluster, as far as this node knows.")
            .gives("ClusterStatus"),
        Endpoint::get("/api/v2/cluster/members", Access::Admin, "listMembers", members)
            .needs(Permission::ClusterRead)
            .about("Lists the members of the cluster.")
            .gives("Members"),
        Endpoint::act(Method::POST, "/api/v2/cluster/members", "addMember", add)
            .needs(Permission::ClusterWrite)
            .about("Adds a node as a learner. Its id must never have been used before.")
            .takes("NewMember")
            .gives("ClusterStatus"),
        Endpoint::get("/api/v2/cluster/members/{id}", Access::Admin, "getMember", member)
            .needs(Permission::ClusterRead)
            .about("Returns a member of the cluster.")
            .describes(member_parameter)
            .gives("Member"),
        Endpoint::act(Method::DELETE, "/api/v2/cluster/members/{id}", "removeMember", remove)
            .needs(Permission::ClusterWrite)
            .about("Removes a node from the cluster. Rejected if the cluster would lose its quorum.")
            .describes(member_parameter)
            .gives("ClusterStatus"),
        Endpoint::act(Method::POST, "/api/v2/cluster/members/{id}/promote", "promoteMember", promote)
            .needs(Permission::ClusterWrite)
            .about("Promotes a learner that has caught up to a voter.")
            .describes(member_parameter)
            .may_take("Nothing")
            .gives("ClusterStatus"),
        Endpoint::act(Method::POST, "/api/v2/cluster/leader/transfer", "transferLeader", transfer)
            .needs(Permission::ClusterWrite)
            .about("Transfers leadership to the given voter, or to the most suitable one.")
            .may_take("Transfer")
            .gives("ClusterStatus"),
    ]
}

pub(crate) fn member_parameter(name: &str) -> Option<Value> {
    (name == "id").then(|| json!({"type": "integer", "minimum": 1, "description": "The id of the node."}))
}

pub fn schemas() -> Value {
    let roles = one_of(&["leader", "follower", "candidate", "learner"]);
    let maybe_text = json!({"type": ["string", "null"]});
    let checkpoint = object([("index", count()), ("digest", hex(32)), ("chain_head", hex(64))]);
    json!({
        "NewMember": body([("id", json!({"type": "integer", "minimum": 1})), ("peer", string()), ("http", string())]),
        "Transfer": body([("to?", maybe_count())]),
        "Member": object([
            ("id", count()),
            ("role", roles.clone()),
            ("peer", string()),
            ("http", string()),
            ("term", count()),
            ("last_log_index", count()),
            ("commit_index", count()),
            ("applied_index", count()),
            ("lag", count()),
            ("version", string()),
            ("feature_level", count()),
            ("health", string()),
            ("failure?", string()),
            ("disk?", object([("free_bytes", count()), ("state", one_of(&["ok", "low", "full", "exhausted"]))])),
            ("digest", maybe_text),
            ("checkpoint", json!({"oneOf": [checkpoint, {"type": "null"}]})),
            ("heard_ms", maybe_count()),
        ]),
        "Members": object([("leader", maybe_count()), ("members", list("Member"))]),
        "ClusterStatus": object([
            ("cluster", string()),
            ("lineage", hex(32)),
            ("node", count()),
            ("role", roles),
            ("leader", maybe_count()),
            ("term", count()),
            ("reign", maybe_count()),
            ("last_log_index", count()),
            ("commit_index", count()),
            ("applied_index", count()),
            ("purged_index", count()),
            ("quorum_age_ms", maybe_count()),
            ("health", string()),
            ("health_detail?", string()),
            ("unlisted_proxy?", string()),
            ("disk_guard", boolean()),
            ("clock_trusted", boolean()),
            ("changing_members", boolean()),
            ("voters", count()),
            ("voters_reached", count()),
            ("quorum", count()),
            ("members", list("Member")),
        ]),
    })
}

/// Deserializes a node id. The handler decides whether it is a valid one.
fn node_id<'de, D: Deserializer<'de>>(deserializer: D) -> Result<u64, D::Error> {
    let Whole(number) = Whole::deserialize(deserializer)?;
    let id = number.and_then(|number| u64::try_from(number).ok());
    id.ok_or_else(|| de::Error::custom("must be a whole number that is not negative"))
}

/// Deserializes a node id or `null`.
fn maybe_node_id<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<u64>, D::Error> {
    #[derive(Deserialize)]
    struct Id(#[serde(deserialize_with = "node_id")] u64);
    Ok(Option::<Id>::deserialize(deserializer)?.map(|Id(id)| id))
}

/// `POST /cluster/members`
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct NewMember {
    /// Node ids start at 1.
    #[serde(deserialize_with = "node_id")]
    pub id: u64,
    /// `host:port` for connections between nodes. The name is `peer` in responses and in the
    /// configuration; requests may also use `peer_addr`.
    #[serde(rename = "peer", alias = "peer_addr")]
    pub peer_addr: String,
    /// `host:port` of the HTTP API.
    #[serde(rename = "http", alias = "http_addr")]
    pub http_addr: String,
}

/// `POST /cluster/leader/transfer`
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct LeaderTransfer {
    /// The new leader. If it is missing, the most suitable voter is chosen.
    #[serde(default, deserialize_with = "maybe_node_id")]
    pub to: Option<u64>,
}

impl NewMember {
    /// Checks only the format. Whether the node responds is checked when it is added.
    ///
    /// # Errors
    /// 400 with all errors of the body.
    pub fn checked(self) -> ApiResult<Self> {
        let mut check = Check::default();
        if self.id == 0 {
            check.wrong(format_args!("/id"), "OUT_OF_RANGE", format_args!("node ids start at 1"));
        }
        for (at, text) in [("/peer", &self.peer_addr), ("/http", &self.http_addr)] {
            let port = text.rsplit_once(':').filter(|(host, _)| !host.is_empty()).map(|(_, port)| port.parse::<u16>());
            let is_plain = text.len() <= ADDRESS_CHARS_MAX && text.bytes().all(|byte| byte.is_ascii_graphic());
            if !is_plain || !matches!(port, Some(Ok(1..))) {
                check.wrong(format_args!("{at}"), "INVALID", format_args!("must be host:port"));
            }
        }
        check.done(Some(self))
    }
}

#[derive(Serialize)]
struct StatusView<'a> {
    cluster: &'a str,
    lineage: String,
    node: u64,
    role: &'static str,
    leader: Option<u64>,
    term: u64,
    reign: Option<u64>,
    last_log_index: u64,
    commit_index: u64,
    applied_index: u64,
    purged_index: u64,
    quorum_age_ms: Option<u64>,
    health: &'static str,
    #[serde(skip_serializing_if = "str::is_empty")]
    health_detail: &'a str,
    /// A proxy in front of this node that is missing in `limits.proxies`.
    #[serde(skip_serializing_if = "Option::is_none")]
    unlisted_proxy: Option<std::net::IpAddr>,
    disk_guard: bool,
    clock_trusted: bool,
    changing_members: bool,
    voters: usize,
    voters_reached: usize,
    quorum: usize,
    members: Vec<MemberView<'a>>,
}

#[derive(Serialize)]
struct MemberView<'a> {
    id: u64,
    role: &'static str,
    peer: &'a str,
    http: &'a str,
    term: u64,
    last_log_index: u64,
    commit_index: u64,
    applied_index: u64,
    lag: u64,
    version: &'a str,
    feature_level: u32,
    health: &'static str,
    /// The reason why this node cannot reach the member.
    #[serde(skip_serializing_if = "str::is_empty")]
    failure: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    disk: Option<DiskReport>,
    /// Digest of the last checkpoint. It is also part of `checkpoint`, and repeated here to compare
    /// members at a glance.
    digest: Option<String>,
    checkpoint: Option<CheckpointView>,
    heard_ms: Option<u64>,
}

#[derive(Serialize)]
struct CheckpointView {
    index: u64,
    digest: String,
    chain_head: String,
}

impl From<&CheckpointReport> for CheckpointView {
    fn from(report: &CheckpointReport) -> Self {
        let chain_head = report.chain_head.iter().map(|byte| format!("{byte:02x}")).collect();
        Self { index: report.index, digest: format!("{:032x}", report.digest), chain_head }
    }
}

impl<'a> MemberView<'a> {
    fn new(member: &'a MemberStatus, status: &Status) -> Self {
        let checkpoint = member.checkpoint.as_ref().map(CheckpointView::from);
        Self {
            id: member.id,
            role: role_word(member.role),
            peer: &member.peer_addr,
            http: &member.http_addr,
            term: member.term,
            last_log_index: member.last_log,
            commit_index: member.commit,
            applied_index: member.applied,
            lag: member.lag,
            version: &member.version,
            feature_level: member.feature_level,
            health: health_word(member.health),
            failure: &member.failure,
            disk: status.disks.reports.get(&member.id).copied(),
            digest: checkpoint.as_ref().map(|checkpoint| checkpoint.digest.clone()),
            checkpoint,
            heard_ms: member.heard_ms,
        }
    }
}

impl<'a> From<&'a Status> for StatusView<'a> {
    fn from(status: &'a Status) -> Self {
        Self {
            cluster: &status.cluster,
            lineage: format!("{:032x}", status.lineage),
            node: status.node,
            role: role_word(status.role),
            leader: status.leader,
            term: status.term,
            reign: status.reign,
            last_log_index: status.last_log,
            commit_index: status.commit,
            applied_index: status.applied,
            purged_index: status.purged,
            quorum_age_ms: status.quorum_age_ms,
            health: health_word(status.health),
            health_detail: &status.health_detail,
            unlisted_proxy: None,
            disk_guard: status.disks.is_guarded,
            clock_trusted: status.clock_trusted,
            changing_members: status.changing_members,
            voters: status.voters().count(),
            voters_reached: status.voters_reached(),
            quorum: status.quorum(),
            members: status.members.iter().map(|member| MemberView::new(member, status)).collect(),
        }
    }
}

fn show(call: &Call) -> Reply {
    let status = call.api.status();
    let view = StatusView { unlisted_proxy: call.api.limits.unlisted_proxy.address(), ..StatusView::from(&status) };
    Reply::json(Success::Ok, &view).read(status.applied, None)
}

async fn status(call: Call) -> ApiResult<Reply> {
    Ok(show(&call))
}

async fn members(call: Call) -> ApiResult<Reply> {
    #[derive(Serialize)]
    struct View<'a> {
        leader: Option<u64>,
        members: Vec<MemberView<'a>>,
    }
    let status = call.api.status();
    let members = status.members.iter().map(|member| MemberView::new(member, &status)).collect();
    Ok(Reply::json(Success::Ok, &View { leader: status.leader, members }))
}

pub(crate) fn node_of(call: &Call) -> ApiResult<u64> {
    let text = call.param("id");
    let is_plain = !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    let id = if is_plain { text.parse().ok() } else { None };
    id.ok_or_else(|| Problem::not_found("member", text.chars().take(80).collect::<String>()))
}

async fn member(call: Call) -> ApiResult<Reply> {
    let id = node_of(&call)?;
    let status = call.api.status();
    let member = status.members.iter().find(|member| member.id == id);
    let member = member.ok_or_else(|| Problem::not_found("member", id.to_string()))?;
    Ok(Reply::json(Success::Ok, &MemberView::new(member, &status)))
}

async fn add(mut call: Call) -> ApiResult<Reply> {
    let body = call.body().await?;
    let NewMember { id, peer_addr, http_addr } = parse::<NewMember>(&body)?.checked()?;
    call.api.shop.cluster().add_learner(Member { id, peer_addr, http_addr }).await.map_err(refused)?;
    Ok(show(&call))
}

async fn promote(mut call: Call) -> ApiResult<Reply> {
    let id = node_of(&call)?;
    let Nothing {} = parse_or_empty(&call.body().await?)?;
    call.api.shop.cluster().promote(id).await.map_err(refused)?;
    Ok(show(&call))
}

async fn remove(call: Call) -> ApiResult<Reply> {
    let id = node_of(&call)?;
    agora_api_pictures::check_removable(&call.api, id).await?;
    call.api.shop.cluster().remove(id).await.map_err(refused)?;
    Ok(show(&call))
}

async fn transfer(mut call: Call) -> ApiResult<Reply> {
    let LeaderTransfer { to } = parse_or_empty(&call.body().await?)?;
    call.api.shop.cluster().transfer_leader(to).await.map_err(refused)?;
    Ok(show(&call))
}

const SOON: Duration = Duration::from_secs(1);

pub(crate) fn refused(error: MembershipError) -> Box<Problem> {
    let detail = error.to_string();
    match error {
        MembershipError::WouldLoseQuorum { .. } | MembershipError::NotAnswering(_) => {
            Problem::new(Code::WouldLoseQuorum, detail)
        }
        MembershipError::NodeIdReused(id) => {
            Problem::new(Code::NodeIdReused, detail).with(Details::Id { kind: "node", id: id.to_string() })
        }
        MembershipError::NotFound(id) => Problem::not_found("member", id.to_string()),
        MembershipError::Learner(_) => Problem::new(Code::NotFound, detail),
        MembershipError::OnlyVoter(_) => Problem::new(Code::InvalidTransition, detail),
        MembershipError::InProgress => Problem::new(Code::ConfigChangeInProgress, detail).after(SOON),
        MembershipError::NotCaughtUp { .. } => Problem::new(Code::Syncing, detail).after(SOON),
        MembershipError::UpgradeBlocked(reasons) => {
            Problem::new(Code::UpgradeBlocked, detail).with(Details::Reasons { reasons })
        }
        MembershipError::NoLeader => Problem::new(Code::NoLeader, detail).after(SOON),
        MembershipError::NoQuorum => Problem::new(Code::NoQuorum, detail).after(SOON),
        MembershipError::Unknown(_) => {
            let mut problem = Problem::new(Code::OutcomeUnknown, detail).after(SOON);
            problem.applied = WasApplied::Unknown;
            problem
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_refusal_has_its_code_and_only_unknown_is_unknown() {
        for (error, code) in [
            (MembershipError::WouldLoseQuorum { live: 1, voters: 3, needed: 2 }, Code::WouldLoseQuorum),
            (MembershipError::NotAnswering(3), Code::WouldLoseQuorum),
            (MembershipError::NodeIdReused(3), Code::NodeIdReused),
            (MembershipError::NotFound(9), Code::NotFound),
            (MembershipError::Learner(9), Code::NotFound),
            (MembershipError::OnlyVoter(1), Code::InvalidTransition),
            (MembershipError::InProgress, Code::ConfigChangeInProgress),
            (MembershipError::NotCaughtUp { node: 4, lag: 9, lag_max: 1 }, Code::Syncing),
            (MembershipError::UpgradeBlocked(vec!["node 3 is older".into()]), Code::UpgradeBlocked),
            (MembershipError::NoLeader, Code::NoLeader),
            (MembershipError::NoQuorum, Code::NoQuorum),
            (MembershipError::Unknown("lost".into()), Code::OutcomeUnknown),
        ] {
            let problem = refused(error);
            assert_eq!(problem.code, code);
            assert_eq!(problem.applied == WasApplied::Unknown, code == Code::OutcomeUnknown);
        }
    }
}
