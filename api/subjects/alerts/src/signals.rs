//! The metrics that exist for alerts. They already leave out what is expected, so Prometheus needs no
//! knowledge of restarts and upgrades.

use agora_api_base::{
    duties::{TRIAL_ID_MIN, duty, known_roster},
    kinds::SalesDrop,
    prometheus::MetricsPage,
    state::ApiState,
};
use agora_domain::AUDIT_LEVEL;
use agora_raft::{Health, MemberStatus, Role, Status};

use crate::board::{QUIET, board_of};

/// Time that the nodes of a cluster have to find each other after a start.
const START_MS: u64 = 60_000;
/// Maximum number of drops of sales that are counted.
const COUNTED_MAX: usize = 100;

/// Returns the members that take part in alerting. There are none unless this node is one of them.
pub fn members(status: &Status) -> Vec<&MemberStatus> {
    let all: Vec<_> = status.members.iter().filter(|one| one.role != Role::Learner || one.id < TRIAL_ID_MIN).collect();
    if all.iter().any(|member| member.id == status.node) { all } else { Vec::new() }
}

pub fn write_metrics(api: &ApiState, page: &mut MetricsPage) {
    write_from_memory(api, &api.status(), page);
    let Ok(view) = api.shop.read_local() else { return };
    let drops = view.document_ids::<SalesDrop>(SalesDrop::OPEN, None, false).take(COUNTED_MAX).count();
    page.gauge("agora_sales_drops_open", "Drops of orders or payments that have not ended.", drops as u64);

    let failing = api.shop.rules().map_or(0, |rules| rules.conditions.failing());
    page.gauge(
        "agora_conditions_failing",
        "Conditions that have failed since the last change of a rule.",
        failing as u64,
    );
}

pub fn write_from_memory(api: &ApiState, status: &Status, page: &mut MetricsPage) {
    let (now_ms, members) = (api.shop.wall_ms(), members(status));
    let is_quiet = api.shop.maintenance().active(now_ms).is_some_and(|window| now_ms < window.ends_at.ms());
    page.gauge(QUIET, "1 during a maintenance that is not overdue.", is_quiet.into());

    let (mut board, has_quorum) = (board_of(api), status.voters_reached() >= status.quorum());
    board.has_joined |= has_quorum && status.reaches_leader();
    let is_starting = now_ms.abs_diff(board.started_ms) < START_MS;
    let should_serve = !members.is_empty() && (board.has_joined || !is_starting);
    page.head("agora_cluster_outage", "gauge", "1 while this node lacks a majority or a leader, except as it starts.");
    for (what, is_lacking) in [("majority", !has_quorum), ("leader", has_quorum && !status.reaches_leader())] {
        page.sample("agora_cluster_outage", &format!("lacks=\"{what}\""), u8::from(should_serve && is_lacking));
    }
    let help = "1 during the alert NoQuorum, and for five minutes after it.";
    page.gauge("agora_alerts_recent_outage", help, board.has_recent_outage(now_ms).into());

    let roster = known_roster(api, status);
    let mut gauge = |name: &str, help: &str, value: &dyn Fn(&MemberStatus) -> u64| {
        page.head(name, "gauge", help);
        for member in &members {
            let role = duty(member, &roster);
            page.sample(name, &format!("node=\"{}\",role=\"{role}\"", member.id), value(member));
        }
    };
    gauge("agora_member_lost", "1 while this node has a majority, and a member is away unexpectedly.", &|member| {
        // Release 0.7 does not announce its stop.
        let may_start = member.heard_ms.map_or(is_starting, |ms| member.feature_level < AUDIT_LEVEL && ms < START_MS);
        let is_expected = may_start || board.is_restarting(member.id, now_ms);
        u64::from(has_quorum && !member.is_reached() && !is_expected)
    });
    gauge("agora_member_crashed", "1 for 15 minutes after a member has died and returned at once.", &|member| {
        u64::from(board.has_crashed(member.id))
    });
    gauge("agora_member_lag_entries", "Committed entries that a reachable member has not applied.", &|member| {
        if member.is_reached() { member.lag } else { 0 }
    });
    gauge("agora_member_fault", "0 none, 1 clock off, 2 stalled, 3 rows damaged, 4 diverged.", &|member| match member
        .health
    {
        Health::Ok | Health::HandingOver | Health::Unreachable => 0,
        Health::ClockOff => 1,
        Health::Stalled => 2,
        Health::Damaged => 3,
        Health::Diverged => 4,
    });
    let receivers = board.policy.iter().flat_map(|policy| policy.receivers.keys());
    let failing = receivers.filter(|id| board.last_error(id, now_ms).is_some()).count();
    page.gauge("agora_alerts_receivers_failing", "Receivers of alerts that no node can send to.", failing as u64);
}
