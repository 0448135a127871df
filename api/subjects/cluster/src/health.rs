//! Health probes, the only endpoints without a key. They report the state of the node, and nothing
//! about the shop.
//!
//! `livez`: the process responds. `readyz`: the node can serve requests now. `healthz`: the state
//! of the node in detail, always with status 200.

use std::{
    sync::atomic::{AtomicBool, Ordering},
    time::Duration,
};

use agora_api_base::{
    access::auth::Access,
    config::ApiConfig,
    endpoint::{Call, Endpoint},
    parts::Part,
    request::parameters,
    response::{
        problem::{ApiResult, Code, Details, Problem},
        typed::Json,
    },
    state::ApiState,
};
use agora_raft::{DiskState, Health, Role, Status};
use parking_lot::Mutex;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::Value;
use tokio::time::Instant;

/// Maximum number of committed entries that a ready node may not have applied yet.
const LAG_ENTRIES_MAX: u64 = 10_000;
/// Maximum interval between the checks of a load balancer.
const PROBE_INTERVAL_MAX: Duration = Duration::from_secs(60);

#[derive(Default)]
struct StopNotice {
    last_ready: Mutex<Option<Instant>>,
    is_stopping: AtomicBool,
}

impl Part for StopNotice {
    fn new(_: &ApiConfig) -> Self {
        Self::default()
    }
}

/// Makes `/readyz` fail from now on. Returns whether a load balancer may take this node for ready.
pub fn withdraw_readiness(api: &ApiState) -> bool {
    let notice = api.part::<StopNotice>();
    notice.is_stopping.store(true, Ordering::Relaxed);
    notice.last_ready.lock().is_some_and(|at| at.elapsed() < PROBE_INTERVAL_MAX)
}

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/livez", Access::Open, "livez", live).about("Returns 200 while the process is running."),
        Endpoint::get("/readyz", Access::Open, "readyz", ready)
            .about("Returns 200 if the node can serve requests, otherwise 503 with the reasons."),
        Endpoint::get("/healthz", Access::Open, "healthz", health)
            .about("Returns the state of the node in detail, always with status 200.")
            .reads(&["verbose"])
            .describes(parameter),
    ]
}

fn parameter(name: &str) -> Option<Value> {
    (name == "verbose").then(|| {
        parameters::like("1", "With any value, adds the term, the log indexes and the state of clock and quorum.")
    })
}

#[derive(Serialize, JsonSchema)]
struct Alive {
    status: &'static str,
}

async fn live(_call: Call) -> ApiResult<Json<Alive>> {
    Ok(Json::new(&Alive { status: "ok" }))
}

async fn ready(call: Call) -> ApiResult<Json<Alive>> {
    let (code, reasons) = readiness(&call.api, &call.api.status());
    if reasons.is_empty() {
        *call.api.part::<StopNotice>().last_ready.lock() = Some(Instant::now());
        return Ok(Json::new(&Alive { status: "ready" }));
    }
    let problem = Problem::new(code, format!("not ready: {}", reasons.join(", ")));
    Err(problem.with(Details::Reasons { reasons }).after(Duration::from_secs(1)))
}

/// Returns the reasons why a node cannot serve requests now; empty if it can.
pub fn readiness(api: &ApiState, status: &Status) -> (Code, Vec<String>) {
    if api.part::<StopNotice>().is_stopping.load(Ordering::Relaxed) {
        return (Code::Overloaded, vec!["the node is stopping".to_owned()]);
    }
    let cluster = api.shop.cluster();
    let (code, mut reasons) = why_not_ready(status, cluster.serves_from());
    // Such a node would refuse all but the requests of the first release.
    if reasons.is_empty() && !cluster.journal().knows_feature_level() {
        reasons.push("no log entry is applied yet".to_owned());
    }
    (code, reasons)
}

/// Unlike a ready node, this may have a wrong clock, damaged rows, or a disk that only refuses uploads.
pub(crate) fn can_sell(api: &ApiState, status: &Status) -> bool {
    let is_connected = why_no_leader(status).is_none() && why_no_quorum(status).is_none();
    let is_behind = status.members.iter().any(|member| member.id == status.node && member.lag > LAG_ENTRIES_MAX);
    let has_current_rows = !is_behind && !status.disks.is_paused && api.shop.cluster().serves_from().is_none();
    is_connected && has_current_rows && !matches!(status.health, Health::Stalled | Health::Diverged)
}

/// `serves_from` is the index up to which the node must rebuild its rows before it serves them.
fn why_not_ready(status: &Status, serves_from: Option<u64>) -> (Code, Vec<String>) {
    let mut code = Code::Syncing;
    let mut reasons = Vec::new();
    if let Some(reason) = why_no_leader(status) {
        code = Code::NoLeader;
        reasons.push(reason);
    }
    if let Some(reason) = why_no_quorum(status) {
        code = Code::NoQuorum;
        reasons.push(reason);
    }
    let lag = status.commit.saturating_sub(status.applied);
    if lag > LAG_ENTRIES_MAX {
        reasons.push(format!("{lag} committed entries are not applied yet, at most {LAG_ENTRIES_MAX} are allowed"));
    }
    // No other node could take its buyers, and most of its rows are intact.
    let sells_alone = status.health == Health::Damaged && status.members.len() == 1;
    if status.health != Health::Ok && !sells_alone {
        let detail = if status.health_detail.is_empty() { "no detail" } else { &status.health_detail };
        reasons.push(format!("{}: {detail}", health_word(status.health)));
    }
    if status.members.iter().all(|member| member.id != status.node) {
        reasons.push("not a member of the cluster".to_owned());
    }
    // While writes are refused, full nodes stay ready: a load balancer would otherwise drop all of
    // them, and with them reads and payments.
    let disks = &status.disks;
    if disks.is_paused || disks.state(status.node) >= DiskState::Full && !disks.is_guarded {
        reasons.push("the disk of this node is full: free or add space".to_owned());
    }
    if let Some(needed) = serves_from {
        reasons.push(format!("the data is being rebuilt up to index {needed}"));
    }
    if let Some(refused) = status.refused.as_ref().filter(|_| !reasons.is_empty()) {
        reasons.push(refused.clone());
    }
    (code, reasons)
}

/// Returns the reason why this node cannot work with a leader. The two must reach each other:
/// requests go to the leader, and entries come from it.
fn why_no_leader(status: &Status) -> Option<String> {
    let Some(id) = status.leader else { return Some("no leader is known".to_owned()) };
    let leader = status.members.iter().find(|member| member.id == id && id != status.node)?;
    if !leader.is_reached() {
        return Some(format!("the leader, node {id}, cannot be reached{}", because(&leader.failure)));
    }
    let is_cut_off = leader.reaches_this == Some(false);
    is_cut_off.then(|| format!("the leader, node {id}, cannot reach this node: check its peer address and port"))
}

/// Returns the reason why this node does not reach a majority, with the connection error of each
/// missing voter.
pub fn why_no_quorum(status: &Status) -> Option<String> {
    let (all, reached, needed) = (status.voters().count(), status.voters_reached(), status.quorum());
    if reached >= needed {
        return None;
    }
    let missing = status.voters().filter(|voter| !voter.is_reached() && !voter.failure.is_empty());
    let failures: Vec<String> = missing.map(|voter| format!("node {}: {}", voter.id, voter.failure)).collect();
    Some(format!("{reached} of {all} voters can be reached, {needed} are needed{}", because(&failures.join("; "))))
}

fn because(failure: &str) -> String {
    if failure.is_empty() { String::new() } else { format!(" ({failure})") }
}

/// The name of a health state in responses.
pub fn health_word(health: Health) -> &'static str {
    match health {
        Health::Ok => "ok",
        Health::Stalled => "stalled",
        Health::ClockOff => "clock_off",
        Health::Diverged => "diverged",
        Health::HandingOver => "handing_over",
        Health::Unreachable => "unreachable",
        Health::Damaged => "damaged",
    }
}

/// The name of a role in responses.
pub fn role_word(role: Role) -> &'static str {
    match role {
        Role::Leader => "leader",
        Role::Follower => "follower",
        Role::Candidate => "candidate",
        Role::Learner => "learner",
    }
}

#[derive(Serialize, JsonSchema)]
struct Healthz {
    #[schemars(extend("enum" = ["ok", "degraded"]))]
    status: &'static str,
    /// The id of the node that responds.
    node: u64,
    role: &'static str,
    /// The id of the leader that the node knows; null for none.
    leader: Option<u64>,
    /// `ok`, `stalled`, `clock_off`, `diverged`, `handing_over`, `unreachable` or `damaged`.
    health: &'static str,
    /// Why the node is `degraded`.
    reasons: Vec<String>,
    #[serde(flatten)]
    verbose: Option<VerboseHealth>,
}

#[derive(Serialize, JsonSchema)]
struct VerboseHealth {
    /// The Raft term.
    term: u64,
    /// The index of the last entry in the node's log.
    last_log_index: u64,
    /// The highest index that the node knows to be committed.
    commit_index: u64,
    /// The index of the last entry that the node has applied.
    applied_index: u64,
    /// Whether the clocks of the voters agree.
    clock_trusted: bool,
    /// Milliseconds since a majority last responded; null unless the node leads.
    #[schemars(extend("nullable" = true))]
    quorum_age_ms: Option<u64>,
}

async fn health(call: Call) -> ApiResult<Json<Healthz>> {
    let status = call.api.status();
    let (_, mut reasons) = readiness(&call.api, &status);
    if status.disks.is_guarded {
        reasons.push("no majority has disk space, so new writes are refused".to_owned());
    }

    let verbose = call.query()?.get("verbose").map(|_| VerboseHealth {
        term: status.term,
        last_log_index: status.last_log,
        commit_index: status.commit,
        applied_index: status.applied,
        clock_trusted: status.clock_trusted,
        quorum_age_ms: status.quorum_age_ms,
    });
    let body = Healthz {
        status: if reasons.is_empty() { "ok" } else { "degraded" },
        node: status.node,
        role: role_word(status.role),
        leader: status.leader,
        health: health_word(status.health),
        reasons,
        verbose,
    };
    Ok(Json::new(&body))
}

#[cfg(test)]
mod tests {
    use agora_raft::MemberStatus;

    use super::*;

    fn member(id: u64, role: Role) -> MemberStatus {
        MemberStatus {
            id,
            role,
            peer_addr: String::new(),
            http_addr: String::new(),
            term: 1,
            last_log: 5,
            commit: 5,
            applied: 5,
            lag: 0,
            version: String::new(),
            feature_level: 1,
            health: Health::Ok,
            failure: String::new(),
            reaches_this: Some(true),
            checkpoint: None,
            heard_ms: Some(0),
        }
    }

    /// Node 1 follows node 2, and both reach all members.
    fn good() -> Status {
        let members = vec![member(1, Role::Follower), member(2, Role::Leader), member(3, Role::Follower)];
        Status { node: 1, leader: Some(2), commit: 5, applied: 5, members, ..Status::default() }
    }

    #[track_caller]
    fn check(spoil: fn(&mut Status), expected: &[&str]) {
        let mut status = good();
        spoil(&mut status);
        assert_eq!(why_not_ready(&status, None).1, expected);
    }

    #[test]
    fn a_node_is_ready_when_it_has_a_leader_is_a_member_well_and_near_the_end() {
        check(|_| (), &[]);
        check(|status| status.leader = None, &["no leader is known"]);
        check(
            |status| status.commit = 20_000,
            &["19995 committed entries are not applied yet, at most 10000 are allowed"],
        );
        check(|status| status.health = Health::ClockOff, &["clock_off: no detail"]);
        check(
            |status| status.members.clear(),
            &["0 of 0 voters can be reached, 1 are needed", "not a member of the cluster"],
        );
        assert_eq!(why_not_ready(&good(), Some(9)).1, ["the data is being rebuilt up to index 9"]);
    }

    #[test]
    fn a_follower_is_not_ready_unless_it_and_its_leader_reach_each_other() {
        check(
            |status| {
                status.members[1].heard_ms = Some(2_001);
                status.members[1].failure = "connection refused".to_owned();
            },
            &["the leader, node 2, cannot be reached (connection refused)"],
        );
        check(
            |status| status.members[1].reaches_this = Some(false),
            &["the leader, node 2, cannot reach this node: check its peer address and port"],
        );
        // Earlier releases do not report which members they reach.
        check(|status| status.members[1].reaches_this = None, &[]);
        // The connection to another follower does not matter.
        check(|status| status.members[2].reaches_this = Some(false), &[]);
        check(|status| status.members[2].heard_ms = None, &[]);
    }

    #[test]
    fn a_node_that_is_refused_says_so_when_it_is_not_ready() {
        check(|status| status.refused = Some("refused by node 2: its log is empty".to_owned()), &[]);
        check(
            |status| {
                status.refused = Some("refused by node 2: its log is empty".to_owned());
                status.leader = None;
            },
            &["no leader is known", "refused by node 2: its log is empty"],
        );
    }

    #[test]
    fn a_removed_node_is_not_ready_and_says_why() {
        check(
            |status| {
                for member in &mut status.members[1..] {
                    member.heard_ms = Some(9_000);
                    member.failure = "refused: node 1 was removed".to_owned();
                }
            },
            &[
                "the leader, node 2, cannot be reached (refused: node 1 was removed)",
                "1 of 3 voters can be reached, 2 are needed (node 2: refused: node 1 was removed; node 3: refused: \
                 node 1 was removed)",
            ],
        );
    }
}
