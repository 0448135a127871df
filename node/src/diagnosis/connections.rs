//! The doctor's findings on connections and readiness. They come from the status, because alerts wait.

use agora_api::responses::{ClusterStatus, MemberView};
use agora_raft::{BrokenLink, is_loopback};

use super::finding::{ERROR, Finding, WARNING, finding};

const GROWING: &str = "deploy/docs/nodes.md#change-addresses";

/// Returns what one node's own status shows.
pub(super) fn of_node(status: &ClusterStatus) -> Vec<Finding> {
    let mut found = Vec::new();
    for link in &status.broken_links {
        let has_voter = [link.from, link.to].into_iter().filter_map(|id| status.member(id)).any(MemberView::is_voter);
        found.push(finding(if has_voter { ERROR } else { WARNING }, "link", &link.detail, ""));
    }

    if let Some(own) = status.member(status.node).filter(|_| !status.not_ready.is_empty()) {
        let level = if own.is_voter() { ERROR } else { WARNING };
        let problem = format!("node {} is not ready for requests", status.node);
        found.push(finding(level, "not_ready", &problem, &status.not_ready.join("\n")));
    }

    let spans_hosts = status.members.len() > 1 && status.members.iter().any(|member| !is_loopback(&member.peer));
    for MemberView { id, http, .. } in status.members.iter().filter(|member| spans_hosts && is_loopback(&member.http)) {
        let problem = format!("other hosts cannot fetch pictures from node {id} at {http}");
        found.push(finding(WARNING, "loopback", &problem, &format!("Give it an address that they reach: {GROWING}")));
    }
    found
}

/// Explains why a running member has no data, as the node `seen_by` knows it.
pub(super) fn of_empty_member(member: &MemberView, seen_by: u64) -> Finding {
    let problem = format!("node {} runs, but has no data", member.id);
    if !member.is_unreachable() {
        return finding(
            WARNING,
            "no_data",
            &problem,
            "It is still copying. `agora cluster status` shows how far it is.",
        );
    }

    let has_had_data = member.is_voter() || member.applied_index > 0;
    let advice = if has_had_data {
        "If it has lost its data, stop it, and replace it under a new id: deploy/docs/nodes.md#replace-a-node"
            .to_owned()
    } else {
        BrokenLink { from: seen_by, to: member.id }.describe(&member.peer)
    };
    finding(ERROR, "no_data", &format!("{problem}, and cannot be reached"), &format!("{advice}\n{}", member.failure))
}
