//! `/cluster`: the members of the cluster and its leader. Needs the administrator's key.
//!
//! Every node accepts these requests and finds the leader itself. All actions are idempotent:
//! repeating one changes nothing and gives the same response, so they need no idempotency key. The
//! response is the status of the cluster after the action, as far as the node that received the
//! request knows.

use std::fmt;

use agora_actors::Member;
use agora_api_base::{
    access::auth::Access,
    components::alias,
    duties::{JOINING, READER, SPARE, STANDBY, VOTER, duty, known_roster},
    endpoint::{Call, Endpoint, Later, NoBody, OptionalBody, Valid},
    kinds::{Awaited, JoinsAs, Roster},
    request::{check::Check, fields::Whole, inputs::Unchecked},
    response::{
        problem::{ApiResult, Problem},
        typed::Json,
    },
};
use agora_domain::people::Permission;
use agora_raft::{BrokenLink, CheckpointReport, DiskState, Health, MemberStatus, Role, Status};
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Deserializer, Serialize, de};
use serde_json::{Value, json};

use crate::{
    health::{health_word, readiness, role_word},
    refusals::refused,
    roster::{self, Enrolment},
    wire::{HexText, variant_name},
};

/// Maximum length of a member's address, in characters.
const ADDRESS_CHARS_MAX: usize = 255;
const ROLES: [&str; 4] = ["leader", "follower", "candidate", "learner"];

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/cluster/status", Access::Admin, "getClusterStatus", status)
            .packed()
            .needs(Permission::ClusterRead)
            .about("Returns the status of the cluster, as far as this node knows."),
        Endpoint::get("/api/v2/cluster/members", Access::Admin, "listMembers", members)
            .needs(Permission::ClusterRead)
            .about("Lists the members of the cluster."),
        Endpoint::act(Method::POST, "/api/v2/cluster/members", "addMember", add)
            .needs(Permission::ClusterWrite)
            .about("Adds a node as a learner. Its id must never have been used before."),
        Endpoint::get("/api/v2/cluster/members/{id}", Access::Admin, "getMember", member)
            .needs(Permission::ClusterRead)
            .about("Returns a member of the cluster.")
            .describes(member_parameter),
        Endpoint::act(Method::DELETE, "/api/v2/cluster/members/{id}", "removeMember", remove)
            .needs(Permission::ClusterWrite)
            .about("Removes a node from the cluster. Rejected if the cluster would lose its quorum.")
            .describes(member_parameter),
        Endpoint::act(Method::POST, "/api/v2/cluster/members/{id}/promote", "promoteMember", promote)
            .needs(Permission::ClusterWrite)
            .about("Promotes a learner that has caught up to a voter, if it and the live voters reach each other.")
            .describes(member_parameter),
        Endpoint::act(Method::POST, "/api/v2/cluster/leader/transfer", "transferLeader", transfer)
            .needs(Permission::ClusterWrite)
            .about("Transfers leadership to the given voter, or to the most suitable one."),
    ]
}

pub(crate) fn member_parameter(name: &str) -> Option<Value> {
    (name == "id").then(|| json!({"type": "integer", "minimum": 1, "description": "The id of the node."}))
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

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(transform = alias("peer_addr", "peer"), transform = alias("http_addr", "http"))]
pub struct NewMember {
    /// The id of the node.
    #[serde(deserialize_with = "node_id")]
    #[schemars(range(min = 1))]
    pub id: u64,
    /// `host:port` for connections between nodes.
    #[serde(rename = "peer", alias = "peer_addr")]
    pub peer_addr: String,
    /// `host:port` of the API.
    #[serde(rename = "http", alias = "http_addr")]
    pub http_addr: String,
    /// A `voter` gets its vote from the leader when that is safe. A `reader` never votes, and is removed
    /// when it stays away. Default: a standby, which only requests change.
    #[serde(default)]
    pub joins_as: Option<JoinsAs>,
}

/// Chooses the next leader.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "Transfer")]
pub struct LeaderTransfer {
    /// The id of the node. Default: the most suitable voter.
    #[serde(default, deserialize_with = "maybe_node_id")]
    pub to: Option<u64>,
}

impl Unchecked for NewMember {
    type Valid = Self;

    /// Checks only the format. Whether the node responds is checked when it is added.
    fn check(self, check: &mut Check, _: fmt::Arguments<'_>) -> Option<Self> {
        if self.id == 0 {
            check.wrong("/id", "OUT_OF_RANGE", "node ids start at 1");
        }
        for (at, text) in [("/peer", &self.peer_addr), ("/http", &self.http_addr)] {
            let port = text.rsplit_once(':').filter(|(host, _)| !host.is_empty()).map(|(_, port)| port.parse::<u16>());
            let is_plain = text.len() <= ADDRESS_CHARS_MAX && text.bytes().all(|byte| byte.is_ascii_graphic());
            if !is_plain || !matches!(port, Some(Ok(1..))) {
                check.wrong(at, "INVALID", "must be host:port");
            }
        }
        Some(self)
    }
}

#[derive(Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct ClusterStatus {
    /// The name of the cluster.
    pub cluster: String,
    pub lineage: HexText<32>,
    /// The id of the node that responds.
    pub node: u64,
    #[schemars(extend("enum" = ROLES))]
    pub role: String,
    /// The id of the leader that the node knows; null for none.
    pub leader: Option<u64>,
    /// The Raft term.
    pub term: u64,
    /// The number of the current epoch; null unless the node leads.
    pub reign: Option<u64>,
    /// The index of the last entry in the node's log.
    pub last_log_index: u64,
    /// The highest index that the node knows to be committed.
    pub commit_index: u64,
    /// The index of the last entry that the node has applied.
    pub applied_index: u64,
    /// The last index that was removed from the node's log.
    pub purged_index: u64,
    /// Milliseconds since a majority last responded; null unless the node leads.
    pub quorum_age_ms: Option<u64>,
    /// `ok`, `stalled`, `clock_off`, `diverged`, `handing_over`, `unreachable` or `damaged`.
    pub health: String,
    /// The reason for a `health` other than `ok`.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub health_detail: String,
    /// Why this node cannot serve requests, as in `/readyz`. Missing if it can.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub not_ready: Vec<String>,
    /// The connections that other members lack, to members that this node reaches. Missing if there are none.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub broken_links: Vec<BrokenLinkView>,
    /// A proxy in front of this node that is missing in `limits.proxies`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unlisted_proxy: Option<String>,
    /// Whether new writes are refused, because no majority has disk space.
    pub disk_guard: bool,
    /// Whether the clocks of the voters agree.
    pub clock_trusted: bool,
    /// Whether a membership change is in progress.
    pub changing_members: bool,
    /// The number of members that vote.
    pub voters: usize,
    /// How many of them this node reaches, including itself.
    pub voters_reached: usize,
    /// How many of them are a majority.
    pub quorum: usize,
    pub members: Vec<MemberView>,
}

#[derive(Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(rename = "Members")]
pub struct MemberList {
    /// The id of the leader that the node knows; null for none.
    pub leader: Option<u64>,
    pub members: Vec<MemberView>,
}

#[derive(Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(rename = "Member")]
pub struct MemberView {
    pub id: u64,
    #[schemars(extend("enum" = ROLES))]
    pub role: String,
    /// Its purpose. A `spare` gets a vote together with another one, or when a voter is removed. A
    /// `standby` was added by hand.
    #[schemars(extend("enum" = [VOTER, JOINING, SPARE, READER, STANDBY]))]
    pub duty: String,
    /// The next condition of its join. Missing once that is complete.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Option<Awaited>")]
    pub waits_for: Option<String>,
    /// That condition and what to do, in English.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub waits_detail: String,
    /// `host:port` for connections between nodes.
    pub peer: String,
    /// `host:port` of the API.
    pub http: String,
    /// The Raft term.
    pub term: u64,
    /// The index of the last entry in the node's log.
    pub last_log_index: u64,
    /// The highest index that the node knows to be committed.
    pub commit_index: u64,
    /// The index of the last entry that the node has applied.
    pub applied_index: u64,
    /// The number of committed entries that it has not applied yet.
    pub lag: u64,
    /// The version of the member's program; empty if it was never seen.
    pub version: String,
    /// The highest level that the member's program supports; 0 if it was never seen.
    pub feature_level: u32,
    /// `ok`, `stalled`, `clock_off`, `diverged`, `handing_over`, `unreachable` or `damaged`.
    pub health: String,
    /// True if it serves no requests, because it and the leader lack a connection. Otherwise missing.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub cut_off: bool,
    /// Why this node cannot reach it.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub failure: String,
    /// Its last report on the disk of its data directory. Missing for releases before 0.8.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub disk: Option<DiskView>,
    /// The digest of the state at the checkpoint. Members with the same index have the same one.
    pub digest: Option<String>,
    /// Its state at its last checkpoint; null before the first.
    pub checkpoint: Option<CheckpointView>,
    /// Milliseconds since the member last responded to this node; null if it never did.
    pub heard_ms: Option<u64>,
}

#[derive(Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(inline)]
pub struct BrokenLinkView {
    /// The id of the node that cannot connect.
    pub from: u64,
    /// The id of the node that it does not reach.
    pub to: u64,
    /// The problem and what to do, in English.
    pub detail: String,
}

impl BrokenLinkView {
    fn new(link: BrokenLink, status: &Status) -> Self {
        let target = status.members.iter().find(|member| member.id == link.to);
        let detail = link.describe(target.map_or("", |member| &member.peer_addr));
        Self { from: link.from, to: link.to, detail }
    }
}

#[derive(Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(inline)]
pub struct DiskView {
    /// The bytes that it can still write.
    pub free_bytes: u64,
    /// `low` is a warning. A `full` disk has no room for new writes, and an `exhausted` one has
    /// used most of its reserve.
    #[schemars(extend("enum" = ["ok", "low", "full", "exhausted"]))]
    pub state: String,
}

#[derive(Clone, PartialEq, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(inline)]
pub struct CheckpointView {
    /// The index of the checkpoint entry.
    pub index: u64,
    /// The digest of the state at the checkpoint. Members with the same index have the same one.
    pub digest: HexText<32>,
    /// The head of the audit chain at this index.
    pub chain_head: HexText<64>,
}

impl From<&CheckpointReport> for CheckpointView {
    fn from(report: &CheckpointReport) -> Self {
        Self {
            index: report.index,
            digest: HexText::of(report.digest),
            chain_head: HexText::of_hash(report.chain_head),
        }
    }
}

impl MemberView {
    pub fn is_voter(&self) -> bool {
        self.role != role_word(Role::Learner)
    }

    pub fn is_spare(&self) -> bool {
        self.duty == SPARE
    }

    pub fn is_reader(&self) -> bool {
        self.duty == READER
    }

    /// Whether its join is complete. A node that has not copied its own record yet shows itself as a standby.
    pub fn has_joined(&self) -> bool {
        [VOTER, SPARE, READER].contains(&self.duty.as_str()) && self.waits_for.is_none()
    }

    /// Returns the health, or what else keeps a healthy member from selling.
    pub fn shown_health(&self) -> &str {
        match self.is_healthy() {
            true if self.cut_off => "cut_off",
            true if self.has_full_disk() => "disk_full",
            _ => &self.health,
        }
    }

    pub fn can_lead(&self) -> bool {
        self.is_healthy() && !self.cut_off && !self.has_full_disk()
    }

    fn has_full_disk(&self) -> bool {
        let full = [DiskState::Full, DiskState::Exhausted].map(variant_name);
        self.disk.as_ref().is_some_and(|disk| full.contains(&disk.state))
    }

    /// Returns the duty of a learner that has joined, and otherwise the role.
    pub fn shown_role(&self) -> &str {
        if [JOINING, SPARE, READER].contains(&self.duty.as_str()) { &self.duty } else { &self.role }
    }

    pub fn is_healthy(&self) -> bool {
        self.health == health_word(Health::Ok)
    }

    pub fn is_unreachable(&self) -> bool {
        self.health == health_word(Health::Unreachable)
    }

    fn new(member: &MemberStatus, status: &Status, roster: &Roster) -> Self {
        let awaited = roster.node(member.id).and_then(|node| node.waits_for);
        let checkpoint = member.checkpoint.as_ref().map(CheckpointView::from);
        let disk = status.disks.reports.get(&member.id);
        Self {
            id: member.id,
            role: role_word(member.role).to_owned(),
            duty: duty(member, roster).to_owned(),
            waits_for: awaited.map(variant_name),
            waits_detail: awaited.map(roster::describe).unwrap_or_default().to_owned(),
            peer: member.peer_addr.clone(),
            http: member.http_addr.clone(),
            term: member.term,
            last_log_index: member.last_log,
            commit_index: member.commit,
            applied_index: member.applied,
            lag: member.lag,
            version: member.version.clone(),
            feature_level: member.feature_level,
            health: health_word(member.health).to_owned(),
            cut_off: is_cut_off(member.id, status),
            failure: member.failure.clone(),
            disk: disk.map(|disk| DiskView { free_bytes: disk.free_bytes, state: variant_name(disk.state) }),
            digest: checkpoint.as_ref().map(|checkpoint| checkpoint.digest.0.clone()),
            checkpoint,
            heard_ms: member.heard_ms,
        }
    }
}

fn is_cut_off(node: u64, status: &Status) -> bool {
    let Some(leader) = status.leader else { return false };
    let both = [BrokenLink { from: leader, to: node }, BrokenLink { from: node, to: leader }];
    both.iter().any(|link| status.broken_links.contains(link))
}

impl ClusterStatus {
    pub fn member(&self, id: u64) -> Option<&MemberView> {
        self.members.iter().find(|member| member.id == id)
    }

    pub(crate) fn new(status: &Status, roster: &Roster) -> Self {
        Self {
            cluster: status.cluster.clone(),
            lineage: HexText::of(status.lineage),
            node: status.node,
            role: role_word(status.role).to_owned(),
            leader: status.leader,
            term: status.term,
            reign: status.reign,
            last_log_index: status.last_log,
            commit_index: status.commit,
            applied_index: status.applied,
            purged_index: status.purged,
            quorum_age_ms: status.quorum_age_ms,
            health: health_word(status.health).to_owned(),
            health_detail: status.health_detail.clone(),
            not_ready: Vec::new(),
            broken_links: status.broken_links.iter().map(|link| BrokenLinkView::new(*link, status)).collect(),
            unlisted_proxy: None,
            disk_guard: status.disks.is_guarded,
            clock_trusted: status.clock_trusted,
            changing_members: status.changing_members,
            voters: status.voters().count(),
            voters_reached: status.voters_reached(),
            quorum: status.quorum(),
            members: status.members.iter().map(|member| MemberView::new(member, status, roster)).collect(),
        }
    }
}

fn show(call: &Call) -> Json<ClusterStatus> {
    let status = call.api.status();
    let unlisted_proxy = call.api.limits.unlisted_proxy.address().map(|address| address.to_string());
    let (_, not_ready) = readiness(&call.api, &status);
    let view =
        ClusterStatus { not_ready, unlisted_proxy, ..ClusterStatus::new(&status, &known_roster(&call.api, &status)) };
    Json::new(&view).read_at(status.applied, None)
}

async fn status(call: Call) -> ApiResult<Json<ClusterStatus>> {
    Ok(show(&call))
}

async fn members(call: Call) -> ApiResult<Json<MemberList>> {
    let status = call.api.status();
    let roster = known_roster(&call.api, &status);
    let members = status.members.iter().map(|member| MemberView::new(member, &status, &roster)).collect();
    Ok(Json::new(&MemberList { leader: status.leader, members }))
}

pub(crate) fn node_of(call: &Call) -> ApiResult<u64> {
    let text = call.param("id");
    let is_plain = !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    let id = if is_plain { text.parse().ok() } else { None };
    id.ok_or_else(|| Problem::not_found("member", text.chars().take(80).collect::<String>()))
}

async fn member(call: Call) -> ApiResult<Json<MemberView>> {
    let id = node_of(&call)?;
    let status = call.api.status();
    let member = status.members.iter().find(|member| member.id == id);
    let member = member.ok_or_else(|| Problem::not_found("member", id.to_string()))?;
    Ok(Json::new(&MemberView::new(member, &status, &known_roster(&call.api, &status))))
}

async fn add(call: Call, Valid(given): Valid<NewMember>) -> ApiResult<Json<ClusterStatus>> {
    let NewMember { id, peer_addr, http_addr, joins_as } = given;
    if let Some(joins_as) = joins_as {
        let new = Enrolment { ticket: format!("node {id}"), id: Some(id), peer_addr, http_addr, joins_as };
        roster::enrol(&call.api, &new).await?;
    } else {
        roster::check_unreserved(&call.api, id)?;
        call.api.shop.cluster().add_learner(Member { id, peer_addr, http_addr }).await.map_err(refused)?;
    }
    Ok(show(&call))
}

async fn promote(mut call: Call, body: Later<NoBody>) -> ApiResult<Json<ClusterStatus>> {
    let id = node_of(&call)?;
    body.receive(&mut call).await?;
    roster::check_may_vote(&call.api, id).await?;
    call.api.shop.cluster().promote(id).await.map_err(refused)?;
    Ok(show(&call))
}

async fn remove(call: Call) -> ApiResult<Json<ClusterStatus>> {
    let id = node_of(&call)?;
    agora_api_pictures::check_removable(&call.api, id).await?;
    call.api.shop.cluster().remove(id).await.map_err(refused)?;
    Ok(show(&call))
}

async fn transfer(call: Call, OptionalBody(given): OptionalBody<LeaderTransfer>) -> ApiResult<Json<ClusterStatus>> {
    call.api.shop.cluster().transfer_leader(given.to).await.map_err(refused)?;
    Ok(show(&call))
}
