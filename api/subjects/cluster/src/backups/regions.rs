//! The backup store as the link between two regions that do not reach each other.

use std::time::Duration;

use agora_actors::JobResult;
use agora_api_base::{response::problem::ApiResult, state::ApiState};
use agora_backup::LiveShop;
use agora_raft::{MemberStatus, Role};
use tokio::time::{Instant, sleep, timeout};

use super::state::{BackupTask, blocking, idle_without_store, interval};

/// Maximum interval between two searches for a promotion while a standby is silent.
const SEARCH_INTERVAL: Duration = Duration::from_secs(3);
/// Time in which a standby can refute its promotion by responding. It is longer than a member counts
/// as reached after its last response.
const REFUTE_TIME: Duration = Duration::from_secs(3);
/// Maximum time that a promotion waits for the store, which may be lost too.
const STORE_TIMEOUT: Duration = Duration::from_secs(3);
/// Allowance for clocks, and for a round that began just before its region was lost, in milliseconds.
const SLACK_MS: u64 = 3_000;

/// Fences this node when the store shows that its standby is the shop.
pub async fn watch_promotions(api: ApiState) -> JobResult {
    idle_without_store(&api).await;

    let interval = interval(&api);
    let mut due = Instant::now();
    loop {
        let is_due = |member: &MemberStatus| !member.is_reached() || Instant::now() >= due;
        if api.status().members.iter().any(|member| member.role == Role::Learner && is_due(member)) {
            due = Instant::now() + interval;
            // The status reports a store that fails.
            let _ = follow_notices(&api).await;
        }
        api.shop.cluster().pause(SEARCH_INTERVAL.min(interval)).await;
    }
}

async fn follow_notices(api: &ApiState) -> ApiResult<()> {
    for notice in blocking(api, BackupTask::Reading, |node| node.library().store()?.promotions(node.lineage())).await? {
        sleep(REFUTE_TIME).await;
        let (standby, status) = (notice.standby, api.status());
        match status.members.iter().find(|member| member.id == standby && member.role == Role::Learner) {
            Some(member) if !member.is_reached() => api.shop.cluster().fence(),
            // The members that a node knows without a leader may be outdated.
            None if !status.reaches_leader() => {}
            _ => {
                blocking(api, BackupTask::Reading, move |node| node.library().store()?.void(notice)).await?;
                tracing::warn!(standby, "a copy of a standby, or a removed one, was promoted; ignoring it");
            }
        }
    }
    Ok(())
}

/// Whether the voters still archive, although this standby no longer reaches them.
pub async fn is_cut_off(api: &ApiState) -> bool {
    let read = blocking(api, BackupTask::Reading, |node| node.library().store()?.head());
    let Ok(Ok(Some(head))) = timeout(STORE_TIMEOUT, read).await else { return false };
    let (status, now_ms) = (api.status(), api.shop.wall_ms());
    let silence_ms = status.voters().filter_map(|voter| voter.heard_ms).min();
    head.end.lineage == status.lineage
        && now_ms < head.alive_until_ms
        && silence_ms.is_none_or(|silence_ms| now_ms.abs_diff(head.end.time_ms) + SLACK_MS < silence_ms)
}
