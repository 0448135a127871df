//! `agora doctor`: what is wrong with a cluster, and what to do.
//!
//! The nodes evaluate their alerts and check their configuration themselves. This collects the results,
//! and adds what only a view of all nodes shows.

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt::Write,
    path::Path,
};

use agora_api::responses::{
    AlertOverview, ClusterStatus, MaintenanceNotices, MemberView, NodeConfiguration, UpgradeView,
};
use agora_domain::document::AUDIT_LEVEL;
use anyhow::ensure;
use serde::Serialize;
use serde_json::{Value, json};

use super::{
    connections,
    finding::{ERROR, Finding, WARNING, finding},
    reachability,
    survey::{ALERTS, CONFIG, Survey},
};
use crate::{
    cli::ClusterAccess,
    config::{ConfigError, SERVICE_DATA, SERVICE_FILE},
    operation::configure::findings_of_file,
    operation::resume::pause_text,
    running::guard::InspectedFile,
    terminal::{
        output::{counted, print, typed},
        stderr,
    },
};

const MANUAL: &str = "deploy/docs";
const LOST_NODE: &str = "Start it, and read its log.
If it is lost, delete its A record, and run `agora cluster invite` for a new host: deploy/docs/nodes.md#replace-a-node";
const DEEPER_CHECKS: &str = "deeper checks, which this command does not run:
  agora smoke          can a customer buy?
  agora backup drill   can the latest backup be restored?
  agora audit books    do orders, stock and money agree?
  agora verify         are the rows of a stopped node intact?";

#[derive(Serialize)]
pub(super) struct ReportedFinding {
    #[serde(flatten)]
    finding: Finding,
    nodes: BTreeSet<u64>,
}

impl Finding {
    /// Whether both have the same rule and labels. Each node reports an alert with the value of its own moment.
    fn is_same_alert(&self, other: &Self) -> bool {
        let [own, others] =
            [self, other].map(|one| Vec::from_iter(one.problem.split(' ').filter(|word| word.contains('='))));
        self.check == other.check && own == others
    }
}

/// Turns one response of a node into findings.
type Examine = fn(&Value) -> anyhow::Result<Vec<Finding>>;

const OF_EACH_NODE: [(&str, Examine); 4] = [
    (ALERTS, |body| Ok(of_alerts(&typed(body)?))),
    (CONFIG, |body| Ok(of_config(&typed(body)?))),
    ("/api/v2/storefront/maintenance", |body| Ok(of_maintenance(&typed(body)?))),
    ("/api/v2/cluster/upgrade", |body| Ok(of_upgrade(&typed(body)?))),
];

pub async fn run(access: &ClusterAccess) -> anyhow::Result<()> {
    let file = access.config.as_deref().map(InspectedFile::read);
    let loaded = file.as_ref().and_then(|file| file.loaded.as_ref().ok()).map(|(config, _)| config);
    if let Some(advice) =
        access.config.as_deref().filter(|_| loaded.is_none()).and_then(crate::tls::lost_authority_advice)
    {
        anyhow::bail!(advice);
    }

    let in_file = file.as_ref().map(findings_of_file).unwrap_or_default();
    let survey = Survey::take(access, loaded).await.inspect_err(|error| {
        // They may be the reason why no node runs.
        for problem in in_file.iter().filter(|_| !error.is::<ConfigError>()) {
            stderr::say(&format!("warning: {problem}"));
        }
        if access.config.is_none() && has_service_lost_its_file() {
            stderr::say(&format!(
                "warning: {SERVICE_FILE} is lost: `sudo agora restore FILE` writes it from the recovery file"
            ));
        }
    })?;

    let mut findings = examine(&survey).await;
    findings.extend(of_file(&in_file, &findings));
    let errors = findings.iter().filter(|one| one.finding.level == ERROR).count() as u64;
    let mut out = String::new();
    if access.json {
        writeln!(out, "{}", json!({"ok": errors == 0, "findings": findings}))?;
    } else {
        let manual = installed_manual().unwrap_or_else(|| MANUAL.to_owned());
        for ReportedFinding { finding: one, nodes } in &findings {
            let nodes = nodes.iter().fold(String::new(), |all, id| format!("{all} n{id}"));
            let level = one.level.to_uppercase();
            let source = if nodes.is_empty() { nodes } else { format!(" (reported by{nodes})") };
            writeln!(out, "{level:<8}{}: {}{source}", one.check, one.problem)?;
            one.advice.replace(MANUAL, &manual).lines().try_for_each(|line| writeln!(out, "        {line}"))?;
        }
        writeln!(out, "{DEEPER_CHECKS}")?;
        let (nodes, warnings) = (survey.nodes.len() as u64, findings.len() as u64 - errors);
        let [nodes, errors, warnings] = [counted(nodes, "node"), counted(errors, ERROR), counted(warnings, WARNING)];
        writeln!(out, "checked members, alerts and configuration on {nodes}: {errors}, {warnings}")?;
    }
    print(&out)?;
    ensure!(errors == 0, "the cluster needs attention: {}", counted(errors, ERROR));
    Ok(())
}

fn has_service_lost_its_file() -> bool {
    Path::new(SERVICE_DATA).join("log.redb").exists() && !Path::new(SERVICE_FILE).exists()
}

/// These are only warnings, because the node may have another user, environment or host than this command.
fn of_file(problems: &[String], known: &[ReportedFinding]) -> Vec<ReportedFinding> {
    let advice = "Correct the configuration file before the next restart: deploy/docs/configuration.md";
    let unreported = problems.iter().filter(|problem| !known.iter().any(|one| one.finding.problem.contains(*problem)));
    unreported
        .map(|problem| ReportedFinding { finding: finding(WARNING, "file", problem, advice), nodes: BTreeSet::new() })
        .collect()
}

/// Returns the folder in which a package has put the manual of this program.
fn installed_manual() -> Option<String> {
    let folder = std::env::current_exe().ok()?.parent()?.parent()?.join("share/agora").join(MANUAL);
    folder.is_dir().then(|| folder.display().to_string())
}

/// Returns each finding once, with the nodes that report it.
pub(super) async fn examine(survey: &Survey) -> Vec<ReportedFinding> {
    let statuses: Vec<&ClusterStatus> = survey.nodes.values().map(|node| &node.status).collect();
    let of_all: Vec<Finding> = if statuses.iter().all(|status| status.voters == 0) {
        vec![not_formed(&survey.failures)]
    } else {
        of_quorum(&statuses).into_iter().chain(of_members(&survey.status, &survey.missing)).collect()
    };
    let of_all = of_all.into_iter().chain(statuses.iter().copied().filter_map(of_proxy));
    let of_all = of_all.chain(reachability::of_shop(survey).await);
    let mut found: BTreeMap<Finding, BTreeSet<u64>> = of_all.map(|one| (one, BTreeSet::new())).collect();
    let mut profiles = BTreeSet::new();
    for (id, node) in &survey.nodes {
        if let Some(reason) = why_unchecked(&node.status, &survey.status) {
            found.entry(reason).or_default().insert(*id);
            continue;
        }
        for one in connections::of_node(&node.status) {
            found.entry(one).or_default().insert(*id);
        }
        for (path, examine) in OF_EACH_NODE {
            let body = node.get(path).await;
            if path == CONFIG
                && let Ok(body) = &body
            {
                profiles.extend(typed::<NodeConfiguration>(body).map(|config| config.profile));
            }
            let has_alerts = path == ALERTS && body.is_ok();
            let findings = body.and_then(|body| examine(&body)).unwrap_or_else(|error| {
                vec![finding(WARNING, "not_checked", &format!("{path}: {error:#}"), "Repeat the command.")]
            });
            for one in findings {
                let known = found.keys().find(|known| has_alerts && known.is_same_alert(&one)).cloned();
                found.entry(known.unwrap_or(one)).or_default().insert(*id);
            }
        }
    }
    if profiles.len() > 1 {
        let advice = "Give all the same node.profile: deploy/docs/production.md";
        found.insert(finding(WARNING, "profiles", "only some nodes refuse test money", advice), BTreeSet::new());
    }
    found.into_iter().map(|(finding, nodes)| ReportedFinding { finding, nodes }).collect()
}

/// Returns why a node's own checks would say nothing about the shop. `newest` is the status with the most data.
fn why_unchecked(own: &ClusterStatus, newest: &ClusterStatus) -> Option<Finding> {
    let member = newest.member(own.node)?;
    if own.applied_index == 0 && newest.applied_index != 0 {
        return Some(connections::of_empty_member(member, newest.node));
    }
    let is_older = (1..AUDIT_LEVEL).contains(&member.feature_level);
    let problem = "a release before 0.8 reports neither alerts nor its configuration";
    is_older.then(|| finding(WARNING, "not_checked", problem, "Upgrade it: deploy/docs/upgrade.md"))
}

fn of_upgrade(upgrade: &UpgradeView) -> Vec<Finding> {
    let problem = "the upgrade is not finished, so the new release's features and settings are not available";
    let advice = "When you no longer need the way back, run `agora upgrade --finish`: deploy/docs/upgrade.md";
    Vec::from_iter((!upgrade.finished).then(|| finding(WARNING, "upgrade", problem, advice)))
}

fn not_formed(failures: &[String]) -> Finding {
    let advice = "For a new shop, start every node of cluster.members, and open the peer port between them.\n\
                  A later node, or one that has lost its data, must be added: deploy/docs/nodes.md#replace-a-node";
    let advice = failures.iter().fold(advice.to_owned(), |all, failure| format!("{all}\nNo response from {failure}"));
    finding(ERROR, "not_formed", "no node that responds belongs to a cluster yet", &advice)
}

fn of_proxy(status: &ClusterStatus) -> Option<Finding> {
    let problem = format!("all buyers behind the proxy {} share one limit", status.unlisted_proxy.as_ref()?);
    let advice = "If it is yours, add it to limits.proxies on every node, and reload: deploy/docs/load-balancer.md";
    Some(finding(WARNING, "proxy", &problem, advice))
}

fn of_quorum(statuses: &[&ClusterStatus]) -> Option<Finding> {
    let lineages: BTreeSet<_> = statuses.iter().filter(|one| one.applied_index > 0).map(|one| &one.lineage.0).collect();
    if lineages.len() > 1 {
        let advice = "Check the addresses. After a restore, stop the old nodes at once: deploy/docs/restore.md";
        return Some(finding(ERROR, "lineage", "the nodes belong to different histories", advice));
    }
    if statuses.iter().any(|one| one.leader.is_some() && one.voters_reached >= one.quorum) {
        return None;
    }
    let newest = statuses.iter().max_by_key(|one| (one.commit_index, one.last_log_index))?;
    let last_resort = if newest.role == "learner" {
        "promote it with `agora standby promote`: deploy/docs/standby.md"
    } else {
        "stop it, and run `sudo -u agora agora recover --config /etc/agora/node.toml` on its host: \
         deploy/docs/restore.md#last-resort"
    };
    let advice = format!(
        "Start the other nodes, or repair the network between them. That loses nothing.\n\
         Of those that respond, node {} has the newest data (entry {}).\n\
         Only if a majority has lost its data for good, {last_resort}",
        newest.node, newest.last_log_index
    );
    Some(finding(ERROR, "quorum", "no node that responds has a leader and a majority, so none accepts writes", &advice))
}

fn of_members(status: &ClusterStatus, missing: &BTreeMap<u64, String>) -> Vec<Finding> {
    let mut found = Vec::new();
    let has_spare = status.members.iter().any(|member| member.is_spare() && member.is_healthy());
    for (id, reason) in missing {
        let is_well = status.member(*id).is_some_and(MemberView::is_healthy);
        let (level, advice) = if is_well {
            (WARNING, "The other nodes reach it. Check http.advertise and its firewall, or run this on its host.")
        } else if status.member(*id).is_some_and(MemberView::is_reader) {
            (WARNING, "Start this reader, or take it out of DNS. If it stays away, it is removed: deploy/docs/roles.md")
        } else if has_spare && status.member(*id).is_some_and(MemberView::is_voter) && status.voters > 1 {
            (ERROR, "Start it, and read its log. If it is lost, `agora cluster remove` gives its vote to the spare.")
        } else {
            (ERROR, LOST_NODE)
        };
        found.push(finding(level, "member", &format!("node {id} was not checked: {reason}"), advice));
    }
    for member in status.members.iter().filter(|member| member.waits_for.is_some()) {
        let problem = format!("node {} is joining: {}", member.id, member.waits_detail);
        found.push(finding(WARNING, "joining", &problem, "The leader continues by itself: deploy/docs/roles.md"));
    }
    let voters = status.voters as u64;
    if voters == 1 || voters.is_multiple_of(2) {
        let survived = counted(voters.saturating_sub(1) / 2, "node");
        let problem = format!("with {}, the shop survives the loss of {survived}", counted(voters, "voter"));
        let advice = if has_spare {
            "A spare gets its vote together with one more host. Run `agora cluster invite`: deploy/docs/roles.md"
        } else {
            "Run three or five voters. `agora cluster invite` adds a host: deploy/docs/nodes.md"
        };
        found.push(finding(WARNING, "voters", &problem, advice));
    }
    let versions = status.members.iter().map(|member| member.version.as_str());
    let versions: BTreeSet<&str> = versions.filter(|version| !version.is_empty()).collect();
    if versions.len() > 1 {
        let problem = format!("the nodes run the releases {}", Vec::from_iter(versions).join(" and "));
        found.push(finding(WARNING, "releases", &problem, "Complete or revert the upgrade: deploy/docs/upgrade.md"));
    }
    found
}

fn of_alerts(alerts: &AlertOverview) -> Vec<Finding> {
    let mut found = Vec::new();
    for alert in &alerts.data {
        let runbook = &alert.runbook;
        let silenced = if alert.silenced { ", silenced" } else { "" };
        let problem = format!("{} ({}{silenced}) {}", runbook.title, runbook.level, alert.instances.join(", "));
        let lines = [&runbook.cause].into_iter().chain(&runbook.advice).chain([&runbook.runbook_url]);
        let advice = Vec::from_iter(lines.cloned()).join("\n");
        let level = if runbook.level == "P1" || runbook.level == "P2" { ERROR } else { WARNING };
        found.push(finding(level, &runbook.rule, problem.trim(), &advice));
    }
    if let Some(problem) = pause_text(&alerts.paused) {
        let level = if alerts.has_paused_channel() { ERROR } else { WARNING };
        let advice = "If this is the real shop, run `agora resume`: deploy/docs/restore.md#resume";
        found.push(finding(level, "paused", &problem, advice));
    }
    if alerts.receivers.is_empty() && !alerts.has_paused_channel() {
        found.push(finding(
            WARNING,
            "receivers",
            "the shop sends its alerts to nobody",
            "Add a receiver: deploy/docs/alerts.md",
        ));
    }
    found
}

fn of_config(config: &NodeConfiguration) -> Vec<Finding> {
    let checked = config.findings.iter().map(|one| {
        let level = if one.level == ERROR { ERROR } else { WARNING };
        finding(level, &one.check, &one.message, "")
    });
    // Without these keys, the ports for buyers are closed, or have no certificate.
    let keeps_buyers_out = config.needs_restart.iter().any(|key| key == "http.public" || key == "acme.domains");
    let restart_level = if keeps_buyers_out { ERROR } else { WARNING };
    let pending = [
        (
            ERROR,
            "reload_problems",
            &config.reload_problems,
            "The node would not start with this file. Correct it, and run `agora config reload`.",
        ),
        (
            restart_level,
            "needs_restart",
            &config.needs_restart,
            "Restart one node after the other to apply these keys.",
        ),
    ];
    let pending = pending.map(|(level, name, items, advice)| finding(level, name, &items.join(", "), advice));
    let lacks_store = config.values.iter().any(|one| one.key == "backup.store" && one.value == "node");
    let backups = (lacks_store && config.profile == "production")
        .then(|| finding(WARNING, "backups", "no backup is made by itself", "Set backup.store: deploy/docs/backup.md"));
    checked.chain(pending.into_iter().filter(|one| !one.problem.is_empty())).chain(backups).collect()
}

fn of_maintenance(notices: &MaintenanceNotices) -> Vec<Finding> {
    let Some(end) = notices.active.as_ref().map(|notice| notice.ends_at) else { return Vec::new() };
    let problem = format!("new orders are refused; the expected end is {end}");
    vec![finding(WARNING, "maintenance", &problem, "When the work is done, run `agora maintenance end`.")]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn without_a_quorum_the_newest_survivor_is_named() {
        let status = |node: u64, reached: usize, commit: u64, last: u64| ClusterStatus {
            node,
            leader: Some(1),
            voters_reached: reached,
            quorum: 3,
            commit_index: commit,
            last_log_index: last,
            ..ClusterStatus::default()
        };
        // A former leader can have many entries that were never committed.
        let advice = of_quorum(&[&status(1, 2, 7, 30), &status(2, 2, 9, 10)]).unwrap().advice;
        assert!(
            advice.contains("node 2 has the newest data (entry 10)") && advice.contains("agora recover"),
            "{advice}"
        );
        assert!(of_quorum(&[&status(1, 1, 7, 7), &status(2, 3, 9, 9)]).is_none());
    }

    #[test]
    fn a_forgotten_proxy_and_store_of_backups_are_named() {
        assert!(
            of_proxy(&typed(&json!({"unlisted_proxy": "10.0.0.4"})).unwrap()).unwrap().problem.contains("10.0.0.4")
        );
        let with = |store: &str| json!({"profile": "production", "values": [{"key": "backup.store", "value": store}]});
        assert_eq!(of_config(&typed(&with("node")).unwrap())[0].check, "backups");
        assert!(of_config(&typed(&with("s3")).unwrap()).is_empty() && of_proxy(&typed(&json!({})).unwrap()).is_none());
    }

    #[test]
    fn a_restart_that_buyers_wait_for_is_an_error() {
        let level = |key: &str| of_config(&typed(&json!({"needs_restart": [key]})).unwrap())[0].level;
        assert_eq!([level("acme.domains"), level("raft.heartbeat_ms")], [ERROR, WARNING]);
    }

    #[test]
    fn an_alert_is_the_same_whatever_its_value() {
        let alert = |instance: &str| {
            let alert = json!({
                "rule": "Errors", "level": "P2", "since": "2026-12-17T22:00:00.000Z", "acknowledged": false,
                "silenced": true, "instances": [instance],
            });
            of_alerts(&typed(&json!({"data": [alert]})).unwrap()).remove(0)
        };
        let first = alert("node=1: 56 %");
        assert!(first.is_same_alert(&alert("node=1: 57 %")) && !first.is_same_alert(&alert("node=2: 56 %")));
        assert!(first.problem.contains("(P2, silenced)"));
    }

    #[test]
    fn an_empty_node_an_older_one_and_an_unfinished_upgrade_are_named() {
        let reason = |applied: u64, health: &str, level: u32| {
            let newest = json!({"applied_index": 9, "members": [{"id": 2, "health": health, "feature_level": level}]});
            let own = ClusterStatus { node: 2, applied_index: applied, ..ClusterStatus::default() };
            let found = why_unchecked(&own, &typed(&newest).unwrap());
            found.map(|one| format!("{} {}", one.level, one.check)).unwrap_or_default()
        };
        assert_eq!([reason(0, "unreachable", 8), reason(0, "ok", 8)], ["error no_data", "warning no_data"]);
        assert_eq!([reason(9, "ok", 7), reason(9, "ok", 8)], ["warning not_checked", ""]);
        assert_eq!(
            [false, true].map(|finished| of_upgrade(&typed(&json!({"finished": finished})).unwrap()).len()),
            [1, 0]
        );
    }

    #[test]
    fn a_member_behind_a_firewall_is_no_error() {
        let members = json!([{"id": 1, "health": "ok"}, {"id": 2, "health": "unreachable"}]);
        let missing = BTreeMap::from([1, 2].map(|id| (id, "refused".to_owned())));
        let found = of_members(&typed(&json!({"voters": 4, "members": members})).unwrap(), &missing);
        assert_eq!(found.iter().map(|one| one.level).collect::<Vec<_>>(), [WARNING, ERROR, WARNING]);
        assert_eq!(found[2].problem, "with 4 voters, the shop survives the loss of 1 node");
    }
}
