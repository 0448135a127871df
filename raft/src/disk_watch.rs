//! Measures this node's disk, requests the peers' measurements, and moves leadership off a full disk.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join;
use tokio::time::timeout;

use crate::core::Core;
use crate::disk_space::{DiskReport, DiskState};
use crate::hand_over::hand_over;
use crate::status::Health;
use crate::transport::Lane;
use crate::transport::frame::Body;
use crate::transport::link::{LinkError, after};
use crate::transport::wire::{self, kind};
use crate::world::Exec;

/// Interval between two measurements, and between two checks whether another node should lead.
const INTERVAL: Duration = Duration::from_millis(500);
const REQUEST_TIMEOUT: Duration = Duration::from_secs(1);
/// Minimum time between two attempts to transfer leadership, in milliseconds: each delays writes.
const HAND_OVER_PAUSE_MS: u64 = 10_000;

pub(crate) async fn run(core: Arc<Core>) {
    if has_sized_disks(&core) {
        join(watch_own(&core), watch_leadership(&core)).await;
    }
}

/// The disks of the simulation have no size.
fn has_sized_disks(core: &Core) -> bool {
    !matches!(core.world.exec, Exec::Inline)
}

async fn watch_own(core: &Core) {
    let (own, config) = (core.who.node(), &core.config);
    let mut last = DiskState::Ok;
    loop {
        // A disk that hangs must not block Raft.
        let disk = core.world.disk.clone();
        if let Ok(Some(free_bytes)) = tokio::task::spawn_blocking(move || disk.free_bytes()).await {
            let state = last.next(free_bytes, config.free_bytes_min, config.free_bytes_warning);
            if state > last {
                tracing::warn!(event = "disk_low", free_bytes, ?state, "disk space is running out: free or add some");
            } else if state < last {
                tracing::info!(free_bytes, ?state, "disk space was freed");
            }
            if std::mem::replace(&mut last, state) != state {
                core.pulse.activity.record();
            }
            core.pulse.disks.write().reports.insert(own, DiskReport { free_bytes, state });
        }
        judge(core);
        core.pulse.activity.pause(INTERVAL).await;
    }
}

async fn watch_leadership(core: &Arc<Core>) {
    let mut next_transfer_ms = 0;
    loop {
        core.pulse.activity.pause(INTERVAL).await;
        if let Some(to) = successor(core).filter(|_| core.pulse.now_ms() >= next_transfer_ms) {
            // `hand_over` logs a failure.
            let _ = hand_over(core, Some(to), "the disk is full").await;
            next_transfer_ms = core.pulse.now_ms() + HAND_OVER_PAUSE_MS;
        }
    }
}

/// Requests a peer's measurement, beside each ping.
pub(crate) async fn request(core: &Core, peer: u64) {
    if !has_sized_disks(core) {
        return;
    }

    let requested = async {
        let link = core.links.get(peer, Lane::Control).await?;
        link.call(kind::DISK, Body::default(), after(REQUEST_TIMEOUT)).await
    };
    let report: Option<DiskReport> = match timeout(REQUEST_TIMEOUT, requested).await {
        Ok(Ok((kind::DISK_REPORT, body))) => wire::decode(&body).ok().flatten(),
        Ok(Err(LinkError::Failed(_))) => None,
        _ => return,
    };
    match report {
        Some(report) => core.pulse.disks.write().reports.insert(peer, report),
        None => core.pulse.disks.write().reports.remove(&peer),
    };
    judge(core);
}

fn judge(core: &Core) {
    let status = core.status.borrow().clone();
    let voters: Vec<u64> = status.voters().filter(|voter| voter.is_reached()).map(|voter| voter.id).collect();
    let is_guarded = {
        let mut disks = core.pulse.disks.write();
        disks.reports.retain(|id, _| *id == status.node || status.members.iter().any(|member| member.id == *id));
        disks.judge(status.node, &voters, status.quorum());
        disks.is_guarded
    };
    match (core.pulse.swap_disk_guarded(is_guarded), is_guarded) {
        (false, true) => tracing::error!(event = "disk_guard_on", "no majority has disk space; refusing new writes"),
        (true, false) => tracing::info!(event = "disk_guard_off", "disk space no longer limits writes"),
        _ => {}
    }
}

/// Returns a voter with more room if this node leads on a full disk.
fn successor(core: &Core) -> Option<u64> {
    core.pulse.leading()?;
    let status = core.status.borrow().clone();
    let own = Some(status.disks.state(status.node)).filter(|own| *own >= DiskState::Full)?;
    let better = status.voters().filter(|voter| voter.health == Health::Ok && status.disks.state(voter.id) < own);
    better.min_by_key(|voter| (status.disks.state(voter.id), voter.lag)).map(|voter| voter.id)
}
