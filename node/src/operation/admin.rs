//! `agora cluster …`: shows a cluster and changes its members, over HTTP, through any node.
//!
//! Responses are printed as a table, or unchanged with `--json`. Every change is safe to repeat,
//! and the node that receives it finds the leader itself. Two commands send requests to several
//! nodes: `status` searches for a node that sees a quorum, and `address` informs every node,
//! because without a leader the nodes do not reliably inform each other.

use std::time::Duration;

use agora_api::responses::{ClusterStatus, MemberAddress, MemberList, MemberView};
use agora_client::{
    Answer, Client,
    table::{self, Column, figures, grouped, words},
};
use anyhow::{anyhow, bail};
use http::Method;
use serde_json::{Value, json};
use tokio::task::JoinSet;

use crate::{
    cli::{ClusterAccess, ClusterCommand, TimeAction},
    joining::{invite, reader},
    operation::{
        access::{TIMEOUT, address, connect, resolve_admin},
        time::{postdated_text, preview_text, returned_text, time_text},
    },
    running::peer_mark,
    setup::init,
    terminal::output::{or_dash, show, typed},
    upgrade,
};

/// Timeout of the status requests to all nodes, which follow a response without a quorum.
const LOOK_TIMEOUT: Duration = Duration::from_secs(2);
/// Number of hex digits of a digest in a table. The JSON contains all of them.
const DIGEST_CHARS: usize = 12;

/// Runs `agora cluster …`.
pub async fn cluster(command: &ClusterCommand) -> anyhow::Result<()> {
    match command {
        ClusterCommand::Status { access } => {
            let status = status(access).await?;
            show(access, &status, status_text)?;
            check_voters(&status)
        }
        ClusterCommand::Members { access } => {
            let members = connect(access, TIMEOUT)?.get("/api/v2/cluster/members").await?;
            show(access, &members, members_text)
        }
        ClusterCommand::Invite(args) => invite::run(args).await,
        ClusterCommand::Reader(args) => Box::pin(reader::run(args)).await,
        ClusterCommand::Add { id, peer, http, access } => {
            let body = json!({"id": id, "peer": address(peer)?.to_string(), "http": address(http)?.to_string()});
            let answer = change(access, Method::POST, "/api/v2/cluster/members", Some(body)).await?;
            if let Some(file) = access.config.as_ref().filter(|_| access.endpoints.is_empty()) {
                peer_mark::set_by_command(file);
            }
            show(access, &answer, |answer| added_text(*id, answer))
        }
        ClusterCommand::Address { id, peer, http, access } => {
            let peer = address(peer)?.to_string();
            let mut body = json!({"peer": peer});
            if let Some(http) = http {
                body["http"] = address(http)?.to_string().into();
            }
            correct(access, *id, &peer, &body).await
        }
        ClusterCommand::Promote { id, access } => {
            let answer =
                change(access, Method::POST, &format!("/api/v2/cluster/members/{id}/promote"), Some(json!({}))).await?;
            show(access, &answer, |_: &ClusterStatus| format!("node {id} is a voter\n"))
        }
        ClusterCommand::Remove { id, access } => {
            let answer = change(access, Method::DELETE, &format!("/api/v2/cluster/members/{id}"), None).await?;
            show(access, &answer, |_: &ClusterStatus| {
                format!("node {id} is removed; stop it, and never use its id again\n")
            })
        }
        ClusterCommand::Time { action: None, access, .. } => {
            show(access, &connect(access, TIMEOUT)?.get("/api/v2/cluster/time").await?, time_text)
        }
        ClusterCommand::Time { action: Some(TimeAction::Confirm), access, .. } => {
            show(access, &change(access, Method::POST, "/api/v2/cluster/time/confirm", None).await?, time_text)
        }
        ClusterCommand::Time { action: Some(TimeAction::Return), yes: false, access } => {
            show(access, &connect(access, TIMEOUT)?.get("/api/v2/cluster/time/return").await?, preview_text)?;
            bail!("nothing was changed: if the right time is as shown, repeat the command with --yes")
        }
        ClusterCommand::Time { action: Some(TimeAction::Return), yes: true, access } => {
            show(access, &change(access, Method::POST, "/api/v2/cluster/time/return", None).await?, returned_text)
        }
        ClusterCommand::Time { action: Some(TimeAction::Postdated), access, .. } => {
            show(access, &connect(access, TIMEOUT)?.get("/api/v2/cluster/time/postdated").await?, postdated_text)
        }
        ClusterCommand::Upgrade(args) => upgrade::upgrade(args).await,
        ClusterCommand::Transfer { to, access } => {
            let to = match to {
                Some(to) => Some(*to),
                // The target is chosen here, so that a retry does not transfer leadership a second
                // time.
                None => successor(&typed(&connect(access, TIMEOUT)?.get("/api/v2/cluster/status").await?.body)?),
            };
            let body = to.map_or_else(|| json!({}), |to| json!({"to": to}));
            let answer = change(access, Method::POST, "/api/v2/cluster/leader/transfer", Some(body)).await?;
            show(access, &answer, |status: &ClusterStatus| {
                format!("node {} leads\n", or_dash(status.leader.map(grouped)))
            })
        }
    }
}

/// Sends a request to every node separately, and returns one result per node.
async fn each(
    access: &ClusterAccess,
    deadline: Duration,
    method: Method,
    path: &str,
    body: Option<&Value>,
) -> anyhow::Result<Vec<anyhow::Result<Answer>>> {
    let (endpoints, key) = resolve_admin(access)?;
    let mut asks = JoinSet::new();
    for endpoint in endpoints {
        let client = Client::new(vec![endpoint], Some(&key), deadline)?;
        let (method, path, body) = (method.clone(), path.to_owned(), body.cloned());
        asks.spawn(async move { client.send(method, &path, None, body.as_ref()).await });
    }
    Ok(asks.join_all().await)
}

/// Returns the status from a node that sees a quorum, if there is one: an isolated node knows
/// little about the others.
async fn status(access: &ClusterAccess) -> anyhow::Result<Answer> {
    const PATH: &str = "/api/v2/cluster/status";
    let first = connect(access, TIMEOUT)?.get(PATH).await?;
    if check_voters(&first).is_ok() {
        return Ok(first);
    }
    let all = each(access, LOOK_TIMEOUT, Method::GET, PATH, None).await?;
    let mut all = all.into_iter().filter_map(|answer| answer.ok()?.success().ok());
    Ok(all.find(|status| check_voters(status).is_ok()).unwrap_or(first))
}

fn check_voters(status: &Answer) -> anyhow::Result<()> {
    Voters::of(&typed(&status.body)?).check()
}

/// Returns the voter that should become the leader: the healthy follower with the highest applied
/// index.
fn successor(status: &ClusterStatus) -> Option<u64> {
    let fit = |member: &&MemberView| member.role == "follower" && member.can_lead() && Some(member.id) != status.leader;
    Some(status.members.iter().filter(fit).max_by_key(|member| member.applied_index)?.id)
}

/// Sends the address of a member to every node.
async fn correct(access: &ClusterAccess, id: u64, peer: &str, body: &Value) -> anyhow::Result<()> {
    let path = format!("/api/v2/cluster/members/{id}/address");
    let answers = each(access, TIMEOUT, Method::PUT, &path, Some(body)).await?;
    let asked = answers.len();
    let (mut taken, mut failures) = (Vec::new(), Vec::new());
    for answer in answers {
        match answer.and_then(Answer::success) {
            Ok(answer) => taken.push((typed::<MemberAddress>(&answer.body)?, answer)),
            Err(error) => failures.push(format!("{error:#}")),
        }
    }
    // The shown response is the most informative one: of a node that replicated the address, else
    // of a node that knows a leader.
    let replicated = taken.iter().find(|(address, _)| address.replicated);
    let best = replicated.or_else(|| taken.iter().find(|(address, _)| address.leader.is_some())).or(taken.first());
    let Some((_, best)) = best else { bail!("no node accepted the address: {}", failures.join("; ")) };
    show(access, best, |answer| corrected_text(answer, peer, taken.len(), asked))
}

/// Describes how far a corrected address is known.
fn corrected_text(answer: &MemberAddress, wanted: &str, taken: usize, asked: usize) -> String {
    let id = grouped(answer.id);
    let peer = &answer.peer;
    match answer.leader {
        _ if answer.replicated => format!("node {id} is at {wanted}\n"),
        None => {
            format!(
                "{taken} of {asked} nodes use {wanted} for node {id}; the others receive it when there is a leader\n"
            )
        }
        _ if peer != wanted => {
            format!("node {id} still responds at {peer}; {wanted} is used as soon as the node responds there\n")
        }
        _ => format!("{taken} of {asked} nodes use {wanted} for node {id}; the others receive it soon\n"),
    }
}

/// Sends a change of the cluster with a new idempotency key.
async fn change(access: &ClusterAccess, method: Method, path: &str, body: Option<Value>) -> anyhow::Result<Answer> {
    let key = init::random_hex(16)?;
    connect(access, TIMEOUT)?.send(method, path, Some(&key), body.as_ref()).await?.success()
}

/// Formats the table of `cluster status`, with a summary in the last line.
fn status_text(status: &ClusterStatus) -> String {
    const COLUMNS: [Column; 11] = [
        words("NODE"),
        words("ADDR"),
        words("ROLE"),
        figures("TERM"),
        figures("COMMIT"),
        figures("APPLIED"),
        figures("LAG"),
        words("VERSION"),
        words("HEALTH"),
        figures("HEARD, MS AGO"),
        words("DIGEST"),
    ];
    let rows: Vec<Vec<String>> = status
        .members
        .iter()
        .map(|member| {
            vec![
                node_name(member),
                member.http.clone(),
                member.shown_role().to_owned(),
                grouped(member.term),
                grouped(member.commit_index),
                grouped(member.applied_index),
                if member.role == "leader" { "-".to_owned() } else { grouped(member.lag) },
                member.version.clone(),
                member.shown_health().to_owned(),
                or_dash(member.heard_ms.map(grouped)),
                digest(member),
            ]
        })
        .collect();
    let Voters { leader, all, ok, answering, needed } = Voters::of(status);
    let leader = match leader {
        Some(leader) if answering < needed => format!("NO QUORUM, last leader n{leader}"),
        Some(leader) => format!("leader n{leader}"),
        None if answering < needed => "NO QUORUM".to_owned(),
        None => "no leader".to_owned(),
    };
    let disks = disks_text(status);
    let problems = problems_text(status);
    format!("{}{disks}{problems}{leader} · {ok} of {all} voters ok, {needed} needed\n", table::render(&COLUMNS, &rows))
}

/// Returns a line for each missing connection and unfinished join, and for each reason why the responding node is not ready.
fn problems_text(status: &ClusterStatus) -> String {
    let links = status.broken_links.iter().map(|link| format!("{}\n", link.detail));
    let reasons = status.not_ready.iter().map(|reason| format!("n{} is not ready: {reason}\n", status.node));
    let joining = status.members.iter().filter(|member| member.waits_for.is_some());
    let joins = joining.map(|member| format!("n{} is joining: {}\n", member.id, member.waits_detail));
    links.chain(joins).chain(reasons).collect()
}

/// Returns a line for each member that is short of disk space.
fn disks_text(status: &ClusterStatus) -> String {
    let line = |member: &MemberView| {
        let disk = member.disk.as_ref().filter(|disk| disk.state != "ok")?;
        Some(format!("disk of {}: {}, {} MiB free\n", node_name(member), disk.state, grouped(disk.free_bytes >> 20)))
    };
    let guard = if status.disk_guard { "DISK GUARD: new writes are refused until space is freed\n" } else { "" };
    status.members.iter().filter_map(line).collect::<String>() + guard
}

/// Numbers of voters in a status.
struct Voters {
    /// The last known leader.
    leader: Option<u64>,
    all: usize,
    /// Voters whose health is `ok`.
    ok: usize,
    /// Voters that can vote and store entries, whatever else is wrong with them.
    answering: usize,
    needed: usize,
}

impl Voters {
    fn of(status: &ClusterStatus) -> Voters {
        let voters = status.members.iter().filter(|member| member.is_voter());
        let healths = Vec::from_iter(voters.map(MemberView::shown_health));
        let count = |is_counted: fn(&str) -> bool| healths.iter().filter(|health| is_counted(health)).count();
        Voters {
            leader: status.leader,
            all: healths.len(),
            ok: count(|health| health == "ok"),
            answering: count(|health| !matches!(health, "unreachable" | "diverged")),
            needed: healths.len() / 2 + 1,
        }
    }

    /// Returns an error if there is no quorum or no leader.
    fn check(&self) -> anyhow::Result<()> {
        let Voters { leader, all, answering, needed, .. } = self;
        match leader {
            _ if answering < needed => {
                Err(anyhow!("no quorum: {answering} of {all} voters answer, {needed} are needed"))
            }
            None => Err(anyhow!("no leader: {answering} of {all} voters answer, and they elect one within seconds")),
            Some(_) => Ok(()),
        }
    }
}

/// Describes the result of adding a node. The command is safe to repeat, so the node may already be
/// a voter.
fn added_text(id: u64, status: &ClusterStatus) -> String {
    match status.member(id) {
        Some(member) if member.is_voter() => format!("node {id} is a voter already; nothing was changed\n"),
        _ => format!(
            "node {id} is a learner; unless it is a standby, give it a vote when it has caught up: agora cluster promote {id}\n"
        ),
    }
}

/// Formats the name of a node, such as `n12345`. Digits of a name are not grouped.
fn node_name(member: &MemberView) -> String {
    format!("n{}", member.id)
}

/// Formats the digest at a member's last checkpoint with the index of that checkpoint, because
/// digests are only comparable at equal indexes.
fn digest(member: &MemberView) -> String {
    let start: String = or_dash(member.digest.as_ref()).chars().take(DIGEST_CHARS).collect();
    match &member.checkpoint {
        Some(checkpoint) => format!("{start}@{}", checkpoint.index),
        None => start,
    }
}

fn members_text(answer: &MemberList) -> String {
    const COLUMNS: [Column; 4] = [words("NODE"), words("ROLE"), words("PEER"), words("HTTP")];
    let rows: Vec<Vec<String>> = answer
        .members
        .iter()
        .map(|member| vec![node_name(member), member.shown_role().to_owned(), member.peer.clone(), member.http.clone()])
        .collect();
    table::render(&COLUMNS, &rows)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_status_is_a_table_and_a_sum() {
        let member = |id: u64, role: &str, applied: u64, health: &str| {
            json!({
                "id": id, "http": format!("10.0.0.{id}:8081"), "role": role, "term": 3, "commit_index": 120_331,
                "applied_index": applied, "lag": 0, "version": "0.1.0", "health": health,
                "heard_ms": (health == "ok").then_some(id * 120 - 120), "digest": "0123456789abcdef0123456789abcdef",
                "checkpoint": {"index": 120_000},
            })
        };
        let status = json!({
            "leader": 1,
            "members": [
                member(1, "leader", 120_331, "ok"),
                member(2, "follower", 120_329, "ok"),
                member(3, "follower", 0, "unreachable"),
            ],
        });
        let expected = "\
NODE  ADDR           ROLE      TERM   COMMIT  APPLIED  LAG  VERSION  HEALTH       HEARD, MS AGO  DIGEST
n1    10.0.0.1:8081  leader       3  120 331  120 331    -  0.1.0    ok                       0  0123456789ab@120000
n2    10.0.0.2:8081  follower     3  120 331  120 329    0  0.1.0    ok                     120  0123456789ab@120000
n3    10.0.0.3:8081  follower     3  120 331        0    0  0.1.0    unreachable              -  0123456789ab@120000
leader n1 · 2 of 3 voters ok, 2 needed
";
        assert_eq!(status_text(&typed(&status).unwrap()), expected);
        let lonely = json!({"leader": 1, "members": [member(1, "leader", 1, "unreachable"), status["members"][2], status["members"][1]]});
        assert!(
            status_text(&typed(&lonely).unwrap())
                .ends_with("\nNO QUORUM, last leader n1 · 1 of 3 voters ok, 2 needed\n")
        );
    }

    #[test]
    fn a_voter_that_the_leader_cannot_reach_is_not_ok() {
        let members = json!([{"id": 1, "health": "ok", "cut_off": true}, {"id": 2, "health": "ok"}]);
        let status = json!({"leader": 2, "members": members, "broken_links": [{"detail": "the pair"}]});
        let shown = status_text(&typed(&status).unwrap());
        assert!(shown.contains("cut_off") && shown.contains("the pair\nleader n2 · 1 of 2 voters ok"), "{shown}");
    }

    #[test]
    fn a_voter_with_a_full_disk_is_not_ok() {
        let member = |id: u64, state: &str| json!({"id": id, "health": "ok", "disk": {"state": state}});
        let members = [member(1, "low"), member(2, "ok"), member(3, "exhausted")];
        let shown = status_text(&typed(&json!({"leader": 2, "members": members})).unwrap());
        assert!(shown.contains("disk_full") && shown.contains("leader n2 · 2 of 3 voters ok"), "{shown}");
    }

    #[test]
    fn a_status_of_a_later_release_is_shown_with_its_new_values() {
        let member = json!({"id": 1, "role": "witness", "health": "tired", "disk": {"state": "slow"}, "zone": "a"});
        let shown = status_text(&typed(&json!({"members": [member], "zones": 1})).unwrap());
        assert!(["witness", "tired", "disk of n1: slow"].iter().all(|word| shown.contains(word)), "{shown}");
    }

    #[track_caller]
    fn check_quorum(leader: Option<u64>, healths: [&str; 3], expected: Result<(), &str>) {
        let members = healths.map(|health| json!({"role": "follower", "health": health}));
        let learner = json!({"role": "learner", "health": "ok"});
        let [first, second, third] = members;
        let status = json!({"leader": leader, "members": [first, second, third, learner]});
        assert_eq!(
            Voters::of(&typed(&status).unwrap()).check().map_err(|error| error.to_string()),
            expected.map_err(str::to_owned)
        );
    }

    #[test]
    fn a_status_without_a_quorum_is_a_failure() {
        check_quorum(Some(1), ["ok", "ok", "unreachable"], Ok(()));
        // A node with a wrong clock still votes.
        check_quorum(Some(1), ["ok", "clock_off", "unreachable"], Ok(()));
        check_quorum(
            Some(1),
            ["ok", "unreachable", "unreachable"],
            Err("no quorum: 1 of 3 voters answer, 2 are needed"),
        );
        check_quorum(
            None,
            ["ok", "ok", "ok"],
            Err("no leader: 3 of 3 voters answer, and they elect one within seconds"),
        );
    }

    #[test]
    fn leadership_goes_to_the_healthy_voter_that_is_furthest() {
        let member = |id: u64, role: &str, health: &str, applied: u64| json!({"id": id, "role": role, "health": health, "applied_index": applied});
        let members = json!([
            member(1, "leader", "ok", 9),
            member(2, "follower", "ok", 7),
            member(3, "follower", "ok", 8),
            member(4, "follower", "unreachable", 9),
            member(5, "learner", "ok", 9),
        ]);
        assert_eq!(successor(&typed(&json!({"leader": 1, "members": members})).unwrap()), Some(3));
        assert_eq!(successor(&typed(&json!({"leader": 1, "members": [members[0]]})).unwrap()), None);
    }

    #[test]
    fn a_corrected_address_says_who_uses_it() {
        let told = |peer: &str, replicated: bool, leader: Value| {
            let answer = json!({"id": 3, "peer": peer, "replicated": replicated, "leader": leader});
            corrected_text(&typed(&answer).unwrap(), "new:1", 2, 3)
        };
        assert_eq!(told("new:1", true, json!(1)), "node 3 is at new:1\n");
        assert!(
            told("new:1", false, Value::Null)
                .starts_with("2 of 3 nodes use new:1 for node 3; the others receive it when")
        );
        assert!(told("old:1", false, json!(1)).starts_with("node 3 still responds at old:1; new:1 is used"));
    }

    #[test]
    fn adding_again_says_what_the_node_is_and_names_are_not_figures() {
        let answer = json!({"members": [{"id": 2, "role": "follower"}, {"id": 12_345, "role": "learner"}]});
        assert_eq!(added_text(2, &typed(&answer).unwrap()), "node 2 is a voter already; nothing was changed\n");
        assert!(added_text(12_345, &typed(&answer).unwrap()).starts_with("node 12345 is a learner; "));
        assert!(members_text(&typed(&answer).unwrap()).contains("\nn12345  learner"));
    }
}
