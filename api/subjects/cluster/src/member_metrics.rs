//! Metrics of the disk guard and of standbys.

use agora_api_base::{prometheus::MetricsPage, state::ApiState};
use agora_raft::Role;

pub fn write(api: &ApiState, page: &mut MetricsPage) {
    let status = api.status();
    let state = status.disks.state(status.node);
    page.gauge("agora_disk_state", "This node's disk: 0 ok, 1 low, 2 full, 3 exhausted.", state as u64);
    page.gauge("agora_disk_guard", "1 while new writes are refused with 507.", u64::from(status.disks.is_guarded));
    let standbys = || status.members.iter().filter(|member| member.role == Role::Learner);
    let label = |id: u64| format!("node=\"{id}\"");
    page.head("agora_standby_reached", "gauge", "1 while this node reaches a member without a vote.");
    for standby in standbys() {
        page.sample("agora_standby_reached", &label(standby.id), u64::from(standby.is_reached()));
    }
    page.head("agora_standby_lag_entries", "gauge", "Committed entries that a member without a vote has not applied.");
    for standby in standbys() {
        page.sample("agora_standby_lag_entries", &label(standby.id), standby.lag);
    }
}
