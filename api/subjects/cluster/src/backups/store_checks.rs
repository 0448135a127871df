//! Whether the store protects the shop: it is on another disk, all nodes see the same one, and it still
//! has what was written. Each node checks for itself, and a request collects the results.

use std::{
    os::unix::fs::MetadataExt,
    path::{Path, absolute},
    sync::{Arc, atomic::Ordering},
    time::Duration,
};

use agora_actors::JobResult;
use agora_api_base::{
    config::{BackupConfig, BackupPlace},
    recovery::NodeRecovery,
    state::ApiState,
};
use agora_backup::{Archiver, BackupLoss, StoreMove};
use agora_domain::{AUDIT_LEVEL, document::TERMS_LEVEL};
use futures_util::future::{join, join_all};
use tokio::time::{Instant, sleep, timeout};

use super::{
    feed_trimmer::head_seen_by,
    opened::{BackupOverview, LastInventory, StoreReport},
    state::{
        BackupTask, BackupWorker, NodeBackups, blocking, idle_without_store, interval, last_inventory, opened,
        start_store_job,
    },
};
use crate::configuration::findings::ConfigFinding;

/// The name under which each node returns its [`StoreReport`].
const SERVICE: &str = "backup store";
/// Maximum time that a request waits for the store, and for the members.
const WAIT_MAX: Duration = Duration::from_millis(1_500);
/// Interval between attempts to compare the store while the leader reports no head.
const RETRY_INTERVAL: Duration = Duration::from_secs(2);
/// Number of the archive's intervals between two inventories that nobody has requested.
const INVENTORY_INTERVALS: u32 = 5;
/// Pause after an inventory for each listed object. A bucket lists 1,000 a request, so a store of any
/// size gets about three requests a minute.
const PAUSE_PER_OBJECT: Duration = Duration::from_millis(20);

fn own_report(api: &ApiState) -> StoreReport {
    opened(api).report.lock().clone()
}

pub fn start(api: &ApiState) {
    let store = api.part::<NodeBackups>().store.subscribe();
    let report = move |_: &[u8], _: i64| serde_json::to_vec(&*store.borrow().report.lock()).ok();
    api.shop.serve_as_leader(SERVICE, Arc::new(report));

    start_store_job(api, "backup checks", watch);
}

async fn watch(api: ApiState) -> JobResult {
    idle_without_store(&api).await;

    let period = Archiver::period(interval(&api));
    loop {
        let is_compared = check(&api, interval(&api) * INVENTORY_INTERVALS).await;
        sleep(if is_compared { period } else { period.min(RETRY_INTERVAL) }).await;
    }
}

fn may_ask_members(api: &ApiState) -> bool {
    api.shop.cluster().journal().feature_level() >= AUDIT_LEVEL
}

/// Returns false if the leader has reported no head to compare with.
async fn check(api: &ApiState, inventory_age_max: Duration) -> bool {
    let leaders_ms = match api.leader().filter(|_| may_ask_members(api)) {
        Some(leader) => head_seen_by(api, leader).await,
        None => None,
    };

    let work = move |node: &BackupWorker| {
        let compared = leaders_ms.map_or(Ok(()), |time_ms| compare_heads(node, time_ms));
        take_inventory(node, inventory_age_max);
        compared
    };
    // The job `backup status` reports a head that cannot be read.
    let _ = blocking(api, BackupTask::Listing, work).await;
    leaders_ms.is_some()
}

/// The leader has seen its head before this node reads one, so the same store cannot have an older one.
fn compare_heads(node: &BackupWorker, leaders_ms: i64) -> agora_backup::Result<()> {
    let api = &node.api;
    // Allows for the cache of a file server, and for a late write of a former leader.
    let oldest_ms = leaders_ms - node.store.config.archive_interval_ms.cast_signed();
    let is_leader = api.leader() == Some(api.node);

    let differs = !is_leader && node.library().store()?.head()?.is_none_or(|head| head.end.time_ms < oldest_ms);
    node.store.report.lock().differs_from_leader = differs;
    Ok(())
}

fn take_inventory(node: &BackupWorker, age_max: Duration) {
    let api = &node.api;
    let last = last_inventory(api);
    let pause = age_max.max(PAUSE_PER_OBJECT * u32::try_from(last.found.objects).unwrap_or(u32::MAX));
    if last.ended.is_some_and(|ended| ended.elapsed() < pause) {
        return;
    }

    let is_on_data_disk = is_on_data_disk(&node.store.config);
    node.store.report.lock().is_on_data_disk = is_on_data_disk;
    api.part::<NodeRecovery>().is_on_data_disk.store(is_on_data_disk, Ordering::Relaxed);

    let taken_ms = Some(api.shop.now_ms());
    let found = node.library().store().and_then(|store| {
        let found = store.inventory()?;
        // A backup that was deleted meanwhile must leave the overview before it counts as incomplete.
        node.read_overview().map(|_| found)
    });

    let ended = Some(Instant::now());
    *node.store.inventory.lock() = match found {
        Ok(found) => LastInventory { found, taken_ms, ended, failure: None },
        Err(error) => LastInventory { ended, failure: Some(error.to_string()), ..last },
    };
}

/// Compares file systems, so it does not recognize two partitions of one disk. It may block.
fn is_on_data_disk(config: &BackupConfig) -> bool {
    let device = |dir: &Path| Some(absolute(dir).ok()?.ancestors().find_map(|above| above.metadata().ok())?.dev());
    let store = config.dir.as_deref().filter(|_| matches!(config.place, BackupPlace::Directory));
    store.and_then(device).is_some_and(|store| Some(store) == device(&config.data_dir))
}

/// Returns the name of the shop's newest backup with its loss, if it has one.
pub fn newest_loss<'a>(api: &ApiState, overview: &'a BackupOverview) -> Option<(&'a str, BackupLoss)> {
    let head = overview.own_head(api)?;
    let newest = overview.backups.iter().rfind(|one| head.continues(one))?;
    Some((&newest.backup.name, last_inventory(api).found.loss(Some(head), newest)?))
}

/// Whether this node's own checks have found an error.
pub fn has_error(api: &ApiState, overview: &BackupOverview) -> bool {
    let report = own_report(api);
    report.differs_from_leader || report.move_failure.is_some() || newest_loss(api, overview).is_some()
}

/// Repeats this node's checks as far as their cost allows, and adds the results of the other members.
pub async fn store_findings(api: &ApiState) -> Vec<ConfigFinding> {
    if api.config.backups.dir.is_none() {
        return Vec::new();
    }

    let own_check = async { own_report(api).has_store && check(api, Duration::ZERO).await };
    let (checked, mut reports) = join(timeout(WAIT_MAX, own_check), reports_of_others(api)).await;
    reports.push((api.node, own_report(api)));
    reports.sort_by_key(|(node, _)| *node);

    let mut findings = [of_losses(api), of_places(&reports), of_moves(api, &reports)].concat();
    findings.extend(crate::recovery_file::finding(api));
    let is_recent = last_inventory(api).ended.is_some_and(|ended| ended.elapsed() < interval(api));
    if checked.is_err() && !is_recent {
        let text = "the backup store is still being checked, so a recent loss is not shown: ask again";
        findings.push(ConfigFinding::new(ConfigFinding::ADVICE, text));
    }
    findings
}

async fn reports_of_others(api: &ApiState) -> Vec<(u64, StoreReport)> {
    let mut members = if may_ask_members(api) { api.status().members } else { Vec::new() };
    members.retain(|member| member.id != api.node && member.is_reached() && member.feature_level >= TERMS_LEVEL);

    let reports = members.into_iter().map(|member| async move {
        let reply = api.shop.ask_member(member.id, SERVICE, &[], Instant::now() + WAIT_MAX).await?;
        Some((member.id, serde_json::from_slice(&reply).ok()?))
    });
    join_all(reports).await.into_iter().flatten().collect()
}

fn of_places(reports: &[(u64, StoreReport)]) -> Vec<ConfigFinding> {
    let nodes = |is_meant: fn(&StoreReport) -> bool| {
        let meant = reports.iter().filter(|(_, report)| is_meant(report));
        meant.map(|(node, _)| format!("node {node}")).reduce(|all, node| format!("{all}, {node}"))
    };

    let is_wanted = reports.iter().any(|(_, report)| report.has_store);
    let lacking = nodes(|report| !report.has_store).filter(|_| is_wanted).map(|nodes| {
        format!("backup.store is not set on {nodes}, so backups depend on who leads: give all nodes the same [backup]")
    });
    let different = nodes(|report| report.differs_from_leader).map(|nodes| {
        format!(
            "the backup store of {nodes} is not the leader's, so a restore from it would lack orders: connect a \
             bucket under Backups in the console, or give all nodes the same [backup] and mount the same backup.dir"
        )
    });
    // It names no node, because `doctor` merges only equal texts, and nodes may reach different members.
    let beside_data = reports.iter().any(|(_, report)| report.is_on_data_disk).then_some(
        "the backups are on the same disk as the data, and would be lost with it: connect a bucket under Backups in \
         the console, or mount another disk at backup.dir on every host",
    );

    let errors =
        lacking.into_iter().chain(different).map(|text| ConfigFinding::new(ConfigFinding::BACKUP_STORES, text));
    errors.chain(beside_data.map(|text| ConfigFinding::new(ConfigFinding::BACKUP_DISK, text))).collect()
}

fn of_moves(api: &ApiState, reports: &[(u64, StoreReport)]) -> Vec<ConfigFinding> {
    let failures = reports.iter().filter_map(|(node, report)| {
        Some(format!("node {node} cannot copy the former store into the bucket: {}", report.move_failure.as_ref()?))
    });

    let moves = opened(api).overview.lock().moves.clone();
    let absent = moves.iter().filter_map(StoreMove::node).filter(|id| reports.iter().all(|(node, _)| node != id));
    let absent = absent.map(|node| format!("node {node} has yet to copy its backups into the bucket: start it"));
    failures.chain(absent).map(|text| ConfigFinding::new(ConfigFinding::BACKUP_MOVE, text)).collect()
}

fn of_losses(api: &ApiState) -> Vec<ConfigFinding> {
    let overview = opened(api).overview.lock().clone();
    let inventory = last_inventory(api);
    let mut findings = Vec::new();

    // The pictures of an older backup were stored again by the next one.
    let older = overview.backups.iter().rev().find_map(|one| {
        let loss = inventory.found.loss(overview.head.as_ref(), one).filter(|loss| *loss != BackupLoss::Pictures)?;
        Some((&one.backup.name, loss))
    });
    if let Some((name, loss)) = newest_loss(api, &overview) {
        let advice = "the leader makes a new backup; find out what deletes objects there, such as a rule of the bucket";
        findings.push(ConfigFinding::new(ConfigFinding::BACKUP_LOST, format!("{name}: {loss}: {advice}")));
    } else if let Some((name, loss)) = older {
        let advice = "put them back, or accept that with `agora backup delete`";
        findings.push(ConfigFinding::new(ConfigFinding::BACKUP_HISTORY, format!("{name}: {loss}: {advice}")));
    }

    let failure = inventory.failure.map(|error| format!("the contents of the backup store were not checked: {error}"));
    findings.extend(failure.map(|text| ConfigFinding::new(ConfigFinding::ADVICE, text)));
    findings
}
