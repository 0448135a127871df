//! Supervises a running node: stalled threads, damaged rows, clocks, diverged states, checkpoints,
//! the size of the log.
//!
//! Each task is a small loop on Raft's runtime. A problem that cannot be solved here is reported
//! through `Fatal` and ends the process. A process manager then restarts it, which is better than a
//! node that works only partly.

use std::sync::Arc;
use std::time::Duration;

use agora_storage::entry::CheckpointBody;
use futures_util::future::join_all;

use crate::core::Core;
use crate::divergence::{Verdict, compare_as_member};
use crate::hand_over::hand_over;
use crate::journal::GAP_MS_MIN;
use crate::log_age::expired_upto;
use crate::membership::{Joint, reconcile};
use crate::ping::PING_INTERVAL;
use crate::reach::{Logged, ReachChange};
use crate::status::{Health, Role};
use crate::transport::Lane;
use crate::transport::frame::Body;
use crate::transport::link::after;
use crate::transport::wire::kind;

/// Interval between two checks of the threads' progress.
const STALL_INTERVAL: Duration = Duration::from_millis(50);
/// Time without a response after which a calls connection is closed and opened again.
const CALLS_PING_TIMEOUT: Duration = Duration::from_millis(5_000);
/// Time after which a leader that a majority cannot reach transfers leadership, in milliseconds.
/// The members report such a leader only after `LOST_MS`; this covers reports that are not from the
/// same moment.
const MISPLACED_MS: u64 = 500;
/// Interval between two checks of the log's size and of the time since the last sync of the rows.
const HOUSE_INTERVAL: Duration = Duration::from_millis(500);
/// Maximum size of the log while peers need it to catch up, as a multiple of `log_bytes_max`.
/// Beyond that, it is purged anyway.
const LOG_HARD_FACTOR: u64 = 2;
/// Maximum room that a purge makes below `log_bytes_max`, in bytes. Appends wait for it, on all nodes at once.
const LOG_ROOM_BYTES_MAX: u64 = 1024 * 1024;
/// Limits of what one purge may remove, in bytes. Between them, it is twice the log's growth since the last check.
const PURGE_BYTES_MIN: u64 = 4 * 1024 * 1024;
const PURGE_BYTES_MAX: u64 = 64 * 1024 * 1024;
/// Number of searches for old entries within `log_age_ms_max`. Until the first one, the peers and the
/// archive of a node that was stopped for long can catch up.
const AGE_SEARCHES: u64 = 1_000;
/// Interval between two checks whether a checkpoint is due.
const CHECKPOINT_INTERVAL: Duration = Duration::from_millis(50);
/// Interval between the checkpoints of an idle leader, in milliseconds. After a longer silence of the log, a
/// restart would look like a jump of the clocks.
const IDLE_CHECKPOINT_MS: u64 = GAP_MS_MIN.unsigned_abs() / 3;
/// Time for which two differing states wait for the report of a third node, in milliseconds.
const UNDECIDED_MS: u64 = 1_000;
/// Time in which peers learn that this node's rows are damaged before it exits, in milliseconds, so
/// that no two nodes exit at once.
const DAMAGE_TOLD_MS: u64 = 1_000;
/// Time after which a leader stops its heartbeats because a majority responds too late, in
/// milliseconds. It is longer than the time for which a broken link looks merely late
/// ([`MISSING_MS`] minus the lease), so that a leader that was cut off for two seconds continues
/// afterwards.
const LATE_MS: u64 = 2_000;
/// Divisor of the time with timely responses that is subtracted from the time with late ones. Even
/// if all responses are late, the leader looks timely for a moment after each of them.
const IN_TIME_PART: u64 = 4;
/// Time for which a leader sends no heartbeats after a majority has responded too late for too
/// long, in milliseconds: enough for two elections, and for the other nodes to learn the result
/// over slow links.
const SILENT_MS: u64 = 3_000;
/// Age above which a response counts as missing, not as late, in milliseconds: the link is broken,
/// which other nodes notice.
const MISSING_MS: u64 = 2_000;
/// Pause before a failed transfer of leadership is repeated.
const HAND_OVER_PAUSE: Duration = Duration::from_millis(500);
/// Factor by which rows may stall longer while their files are merged. All nodes merge at about the same
/// time, so all would stop together.
const THROTTLED_FACTOR: u64 = 30;

/// Progress of a thread that executes queued tasks.
#[derive(Default)]
struct Gauge {
    done: u64,
    /// Time of the first check that has found tasks pending since the last one was completed.
    since_ms: Option<u64>,
}

impl Gauge {
    /// Returns the number of milliseconds for which tasks have been pending without any being
    /// completed.
    fn stuck_ms(&mut self, (handed, done): (u64, u64), now_ms: u64) -> u64 {
        if done != self.done || handed <= done {
            *self = Gauge { done, since_ms: None };
        }
        if handed <= done { 0 } else { now_ms.saturating_sub(*self.since_ms.get_or_insert(now_ms)) }
    }
}

/// Returns the thread whose stall ends the node, given the name and the stall of each.
fn hung_thread(threads: [(&str, u64); 3], exit_ms: u64, is_throttled: bool) -> Option<(&str, u64)> {
    let factor = |name: &str| if is_throttled && name != "log" { THROTTLED_FACTOR } else { 1 };
    threads.into_iter().find(|(name, stuck_ms)| stuck_ms / factor(name) >= exit_ms)
}

/// Transfers leadership if the log or apply thread of this leader makes no progress, and ends the
/// process if that continues. Also handles damaged rows.
pub(crate) async fn watch_stalls(core: Arc<Core>) {
    let mut log = Gauge::default();
    let mut apply = Gauge::default();
    let mut rows_written = Gauge::default();
    let mut damaged_since = None;
    let mut is_throttled = false;
    loop {
        core.pulse.activity.pause(STALL_INTERVAL).await;
        let now = core.pulse.now_ms();
        let stuck = [("log", log.stuck_ms(core.log.gauge(), now)), ("apply", apply.stuck_ms(core.apply.gauge(), now))];
        let (name, stuck_ms) = if stuck[0].1 >= stuck[1].1 { stuck[0] } else { stuck[1] };
        // The readable rows are served until the other nodes know of the damage and can do without
        // this node.
        let damage = core.apply.rows().rows().damage();
        core.pulse.set_damaged(damage.is_some() || core.has_damaged_rows);
        let since = damage.as_ref().map(|_| *damaged_since.get_or_insert(now));
        let is_told = since.is_some_and(|since| now.saturating_sub(since) >= DAMAGE_TOLD_MS);
        if let Some(damage) = damage.filter(|_| is_told && others_suffice(&core)) {
            if core.pulse.leading().is_none() {
                core.fatal.report(format!("its rows are damaged: {damage}"));
                return;
            }
            if hand_over(&core, None, "the rows are damaged").await.is_err() {
                tokio::time::sleep(HAND_OVER_PAUSE).await;
            }
        }
        // No client waits while rows are written to disk, so a slow disk there is no reason to
        // transfer leadership.
        let rows = core.apply.rows().rows();
        if let Some(why) = rows.failed() {
            core.fatal.report(format!("rows cannot be written: {why}; check the disk, then start the node again"));
            return;
        }
        let written_for_ms = rows_written.stuck_ms(rows.flushes(), now);
        let stalled = stuck_ms >= core.config.stall_hand_over_ms;
        core.pulse.set_stalled(stalled);
        if log.since_ms.is_some() || apply.since_ms.is_some() {
            core.pulse.activity.record();
        }
        // Apply moves a moment after the flush for which it has waited.
        is_throttled = rows.is_throttled() || is_throttled && stalled;
        let threads = [("flush", written_for_ms), stuck[0], stuck[1]];
        if let Some((name, stuck_ms)) = hung_thread(threads, core.config.stall_exit_ms, is_throttled) {
            core.fatal
                .report(format!("the {name} thread has not moved for {stuck_ms} ms with work waiting: check the disk"));
            return;
        }
        if stalled && core.pulse.leading().is_some() {
            tracing::warn!(thread = name, stuck_ms, "worker thread stalled; transferring leadership");
            if hand_over(&core, None, "a worker thread is stalled").await.is_err() {
                tokio::time::sleep(HAND_OVER_PAUSE).await;
            }
        }
    }
}

/// Accumulated time for which a majority has responded too late.
#[derive(Default)]
struct Lateness {
    late_ms: u64,
}

impl Lateness {
    /// Records the age of the last response of a majority. Returns true if responses have been late
    /// for too long.
    fn is_too_long(&mut self, age_ms: Option<u64>, fresh_ms: u64, passed_ms: u64) -> bool {
        self.late_ms = match age_ms {
            Some(age) if age < fresh_ms => self.late_ms.saturating_sub(passed_ms / IN_TIME_PART),
            Some(age) if age < MISSING_MS => self.late_ms + passed_ms,
            Some(_) | None => 0,
        };
        self.late_ms >= LATE_MS
    }
}

/// Lets other nodes stand for election if a majority responds too late for this leader's lease.
/// Such a leader cannot decide anything, and its heartbeats still prevent elections. So it sends
/// none for a while, and continues if no other node was elected. (A transfer of leadership could
/// not be undone, and needs timely responses.)
pub(crate) async fn watch_lateness(core: Arc<Core>) {
    let mut lateness = Lateness::default();
    let passed_ms = u64::try_from(STALL_INTERVAL.as_millis()).unwrap_or(u64::MAX);
    loop {
        core.pulse.activity.pause(STALL_INTERVAL).await;
        if !lateness.is_too_long(core.pulse.quorum_age_ms(), core.config.election_max_ms, passed_ms) {
            continue;
        }
        lateness = Lateness::default();
        let Some(term) = core.pulse.leading() else { continue };
        let _one = core.handing.lock().await;
        tracing::warn!(
            term,
            "a majority responds too slowly to this leader; pausing heartbeats so that another node can be elected"
        );
        core.journal.set_draining(true);
        core.pulse.set_silent(true);
        let mut left_ms = SILENT_MS;
        while core.pulse.leading() == Some(term) && left_ms > 0 {
            tokio::time::sleep(STALL_INTERVAL).await;
            left_ms = left_ms.saturating_sub(passed_ms);
        }
        core.pulse.set_silent(false);
        core.journal.set_draining(false);
    }
}

/// Whether the other voters are a majority that can continue without this node, and none of them
/// has to exit first because of damaged rows. Nodes with damaged rows exit one after the other, the
/// lowest id first.
fn others_suffice(core: &Core) -> bool {
    let status = core.build_status();
    let voters = || status.members.iter().filter(|member| member.role != Role::Learner);
    let others = || voters().filter(|member| member.id != status.node);
    let before_this = others().any(|member| member.health == Health::Damaged && member.id < status.node);
    let up = others().filter(|member| matches!(member.health, Health::Ok | Health::Damaged)).count();
    up > voters().count() / 2 && !before_this
}

/// Compares clocks, states and connections with the reports of the peers, and transfers leadership
/// if this node should not have it.
pub(crate) async fn judge_peers(core: Arc<Core>) {
    let mut undecided_since = None;
    let mut logged = Logged::default();
    let mut misplaced_since = None;
    loop {
        core.pulse.activity.pause(PING_INTERVAL).await;
        let peers = core.peers();
        core.heard.lock().retain(|node, _| peers.contains(node));
        core.reach.lock().set_peers(&peers, core.pulse.now_ms());
        judge_clock(&core);
        core.journal.compare_time();
        judge_states(&core, &mut undecided_since);
        log_changes(&core, &mut logged);
        let is_misplaced = judge_connections(&core, &mut misplaced_since);
        // A failed transfer is logged by `hand_over`, and repeated in the next round.
        if core.pulse.leading().is_some() && !core.pulse.clock_leads() {
            let _ = hand_over(&core, None, "the clock differs too much from the other voters' clocks").await;
        } else if core.pulse.leading().is_some() && is_misplaced {
            tracing::warn!("a majority of the voters cannot reach this leader; transferring leadership");
            if hand_over(&core, None, "a majority cannot reach this leader").await.is_err() {
                misplaced_since = None;
            }
        }
    }
}

/// Decides whether this node may lead with its clock, and whether orders may expire.
fn judge_clock(core: &Core) {
    let comparison = core.pulse.compare_clocks(&*core.world.clock, core.who.node());
    let skew_max_ms = core.config.clock_skew_max_ms;
    let (trusted, leads) = (comparison.is_trusted(skew_max_ms), comparison.leads(skew_max_ms));
    match (core.pulse.clock_leads(), leads) {
        (true, false) => tracing::warn!(
            "clock differs too much from the median of the voters' clocks; not leading until the clock is set"
        ),
        (false, true) => tracing::info!("clock agrees with the other voters' clocks again; this node may lead"),
        _ => {}
    }
    if core.pulse.clock_trusted() && !trusted && leads {
        tracing::warn!(
            apart_ms = comparison.apart_ms,
            "the voters' clocks disagree, and no majority agrees; no order expires until the clocks are set"
        );
    }
    core.pulse.set_clock(trusted, leads);
}

/// Prevents this node from becoming a candidate while a majority cannot reach it and another voter
/// can lead. Returns true if this has lasted so long that a leader should transfer leadership.
fn judge_connections(core: &Core, misplaced_since: &mut Option<u64>) -> bool {
    let now_ms = core.pulse.now_ms();
    let is_misplaced = {
        let observed = core.pulse.observed.read();
        core.reach.lock().is_misplaced(&observed.members.configs, now_ms)
    };
    core.raft.runtime_config().elect(core.pulse.clock_leads() && !is_misplaced && !core.pulse.handing_over());
    if !is_misplaced {
        *misplaced_since = None;
        return false;
    }
    now_ms.saturating_sub(*misplaced_since.get_or_insert(now_ms)) >= MISPLACED_MS
}

/// Logs which members became unreachable or reachable again, and whether a majority remains.
fn log_changes(core: &Core, logged: &mut Logged) {
    if core.pulse.stopping() {
        return;
    }
    let voters = core.pulse.observed.read().members.configs.clone();
    let reach = core.reach.lock();
    for change in reach.changes(logged, &voters, core.pulse.now_ms()) {
        match change {
            ReachChange::Lost(node) => {
                tracing::warn!(node, reason = reach.failure(node), "a member cannot be reached; trying again");
            }
            ReachChange::Recovered(node) => tracing::info!(node, "a member can be reached again"),
            ReachChange::QuorumLost => {
                tracing::error!(target: "agora_raft::supervisor::majority", "a majority of the voters cannot be reached; rejecting requests until it is back");
            }
            ReachChange::QuorumRecovered => tracing::info!("a majority of the voters can be reached again"),
        }
    }
}

/// Closes calls connections whose other end no longer responds.
pub(crate) async fn ping_calls(core: Arc<Core>) {
    loop {
        tokio::time::sleep(CALLS_PING_TIMEOUT / 2).await;
        let links = core.links.open(Lane::Calls);
        join_all(links.iter().map(|link| async move {
            if link.call(kind::PING, Body::default(), after(CALLS_PING_TIMEOUT)).await.is_err() {
                link.close();
            }
        }))
        .await;
    }
}

/// Compares this node's states at checkpoints with those that the peers report.
fn judge_states(core: &Core, undecided_since: &mut Option<u64>) {
    let own = core.checkpoints();
    let heard: Vec<_> = core.heard.lock().iter().map(|(node, report)| (*node, report.checkpoints.clone())).collect();
    let voters = core.pulse.observed.read().members.configs.iter().flatten().copied().collect();
    let verdict = compare_as_member(core.who.node(), &voters, &own, &heard);
    core.counters.state_mismatches.add(u64::from(verdict != Verdict::Equal));
    if !matches!(verdict, Verdict::Undecided(_)) {
        *undecided_since = None;
    }
    match verdict {
        Verdict::Equal => {}
        Verdict::OthersDiffer(why) => {
            tracing::error!(event = "other_node_diverged", why, "another node has a different state; it must stop");
            if core.pulse.clear_diverged() {
                tracing::info!("a majority has the same state as this node; accepting writes again");
            }
        }
        Verdict::WeDiffer(why) => core.fatal.report(format!(
            "{why}: this node is the odd one out; remove its data directory and let it join under a new id"
        )),
        Verdict::Undecided(why) => {
            let now = core.pulse.now_ms();
            let waited_ms = now.saturating_sub(*undecided_since.get_or_insert(now));
            // This is permanent, and a report of a third node that is only slightly late could have
            // decided it. Without waiting for it, one faulty follower could stop the writes of a
            // correct leader.
            if waited_ms >= UNDECIDED_MS && core.pulse.diverged().is_none() {
                tracing::error!(
                    event = "nodes_diverged",
                    why,
                    "two nodes have different states: writes are stopped on both; stop each, run `agora verify` on it, and \
                     let the one that fails join anew under a new id"
                );
                core.pulse.set_diverged(why);
                core.journal.end_reign("states differ");
            }
        }
    }
}

/// Proposes checkpoints while this node leads.
pub(crate) async fn checkpoints(core: Arc<Core>) {
    let mut last_ms = core.pulse.now_ms();
    loop {
        core.pulse.activity.pause(CHECKPOINT_INTERVAL).await;
        if core.journal.reign_number().is_none() {
            continue;
        }
        let now = core.pulse.now_ms();
        let is_silent = now.saturating_sub(last_ms) >= IDLE_CHECKPOINT_MS && core.journal.holds_time();
        let body = core.apply.with_progress(|progress| {
            let due = is_silent
                || progress.since_checkpoint >= core.config.checkpoint_entries
                || progress.since_checkpoint > 0 && now.saturating_sub(last_ms) >= core.config.checkpoint_ms;
            due.then_some(CheckpointBody {
                index: progress.applied.index,
                chain_head: progress.state.chain_head,
                digest: progress.state.digest,
            })
        });
        if let Some(body) = body {
            last_ms = now;
            core.journal.want_checkpoint(body);
        }
    }
}

/// Syncs the rows, purges the log, removes unused generations, and completes interrupted membership
/// changes.
pub(crate) async fn keep_house(core: Arc<Core>) {
    let mut written = core.counters.log_bytes_written.get();
    let mut synced_ms = core.pulse.now_ms();
    let mut searched_ms = synced_ms;
    let (mut checked_bytes, mut expired) = (written, 0);
    let mut joint = Joint::default();
    loop {
        core.pulse.activity.pause(HOUSE_INTERVAL).await;
        core.log.follow_level(core.journal.feature_level());
        core.apply.rows().remove_retired(&*core.world.disk, HOUSE_INTERVAL);
        reconcile(&core, &mut joint).await;
        let applied = core.apply.with_progress(|progress| progress.applied.index);
        let synced = core.log.synced_index();
        let now = core.pulse.now_ms();
        let grown = core.counters.log_bytes_written.get().saturating_sub(written);
        let old = now.saturating_sub(synced_ms) >= core.config.snapshot_age_ms;
        let unwanted = core.log.unwanted();
        // The engine purges only what its own snapshot covers, and does not know of a backup's sync.
        let awaits_purge = unwanted.min(applied) > core.log.purged().index;
        if awaits_purge || applied > synced && (grown >= core.config.snapshot_log_bytes || old) {
            written = core.counters.log_bytes_written.get();
            synced_ms = now;
            // For the engine, this is "building a snapshot": it syncs the rows and records the
            // index.
            if core.raft.trigger().snapshot().await.is_err() {
                continue;
            }
        }
        let log = Kept {
            bytes: core.counters.log_bytes.get(),
            bytes_max: core.config.log_bytes_max,
            purged: core.log.purged().index,
            applied,
            synced,
        };
        let needed_after = core.sender.log_needed_after();
        let removable = synced.min(needed_after.unwrap_or(u64::MAX));
        if now.saturating_sub(searched_ms) >= core.config.log_age_ms_max / AGE_SEARCHES {
            searched_ms = now;
            expired = expired_upto(&core, log.purged, removable);
        }
        let bytes_before = std::mem::replace(&mut checked_bytes, core.counters.log_bytes_written.get());
        let target = purge_target(&log, needed_after).unwrap_or(expired.max(unwanted).min(removable));
        if target <= log.purged {
            continue;
        }
        let step_bytes = (2 * (checked_bytes - bytes_before)).clamp(PURGE_BYTES_MIN, PURGE_BYTES_MAX);
        let upto = core.log.prepare_purge(target, step_bytes as usize).await;
        if core.raft.trigger().purge_log(upto - 1).await.is_ok() {
            tracing::debug!(event = "log_purged", upto, "purging the log");
            if log.bytes > log.hard_max() {
                cut_off_readers(&core, upto);
            }
        }
    }
}

/// Closes the append connections of peers that still read entries which must be purged. The engine
/// does not purge entries that are being sent. So a peer that reads more slowly than the log grows
/// would let the log fill the disk. Such peers receive a snapshot instead.
fn cut_off_readers(core: &Core, upto: u64) {
    let matched = crate::core::metrics(&core.raft).replication.unwrap_or_default();
    for (node, at) in matched.iter().filter(|(node, _)| **node != core.who.node()) {
        if at.as_ref().map_or(0, |at| at.index + 1) < upto && core.links.close(*node, Lane::Append) {
            tracing::warn!(
                node,
                upto,
                "a peer replicates too slowly; closing its connection, so that it receives a snapshot"
            );
        }
    }
}

/// The state of the log, from which the purge is computed.
struct Kept {
    bytes: u64,
    bytes_max: u64,
    purged: u64,
    applied: u64,
    synced: u64,
}

impl Kept {
    /// Returns the size up to which the log is kept for peers that need it to catch up.
    fn hard_max(&self) -> u64 {
        self.bytes_max.saturating_mul(LOG_HARD_FACTOR)
    }
}

/// Returns the index up to which the log should be purged, so that it is a little below its
/// maximum size. It is never beyond the durable rows and, unless the log is far too large,
/// never beyond the entries that a peer needs.
fn purge_target(log: &Kept, needed_after: Option<u64>) -> Option<u64> {
    let Kept { bytes, bytes_max, purged, applied, synced } = *log;
    let entries = applied.saturating_sub(purged);
    if bytes <= bytes_max || entries == 0 {
        return None;
    }
    let excess = bytes - bytes_max + (bytes_max / 4).min(LOG_ROOM_BYTES_MAX);
    // This assumes that all entries have the same size. If too many remain, the next check purges
    // more.
    let count = (u128::from(entries) * u128::from(excess) / u128::from(bytes)) as u64;
    let needed_after = needed_after.filter(|_| bytes <= log.hard_max()).unwrap_or(u64::MAX);
    let upto = (purged + count.max(1)).min(synced).min(needed_after);
    (upto > purged).then_some(upto)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_merge_excuses_the_rows_for_minutes_but_never_the_log() {
        let hung = |rows_ms: u64, log_ms: u64, is_throttled: bool| {
            hung_thread([("flush", rows_ms), ("log", log_ms), ("apply", rows_ms)], 10_000, is_throttled)
        };
        assert_eq!([hung(9_999, 9_999, false), hung(299_999, 0, true)], [None, None]);
        assert_eq!(hung(10_000, 0, false), Some(("flush", 10_000)));
        assert_eq!(hung(300_000, 0, true), Some(("flush", 300_000)));
        assert_eq!(hung(20_000, 10_000, true), Some(("log", 10_000)));
    }

    #[test]
    fn a_thread_is_stuck_only_while_work_waits() {
        let mut gauge = Gauge::default();
        assert_eq!(gauge.stuck_ms((1, 0), 0), 0);
        assert_eq!(gauge.stuck_ms((1, 0), 400), 400);
        assert_eq!(gauge.stuck_ms((2, 1), 500), 0);
        assert_eq!(gauge.stuck_ms((2, 1), 1_200), 700);
        assert_eq!(gauge.stuck_ms((2, 2), 9_000), 0);
        // On an idle node, the previous check may be a second ago.
        assert_eq!(gauge.stuck_ms((3, 2), 10_000), 0);
        assert_eq!(gauge.stuck_ms((3, 2), 10_100), 100);
    }

    #[test]
    fn a_leader_gives_way_when_answers_are_late_and_not_when_they_are_missing() {
        let after = |ages: &mut dyn Iterator<Item = Option<u64>>| {
            let mut lateness = Lateness::default();
            ages.take(1_000).position(|age| lateness.is_too_long(age, 900, 50))
        };
        assert_eq!(after(&mut std::iter::repeat(Some(1_200))), Some(39));
        // Each response takes a second, so about every second check finds a timely one.
        let slow = after(&mut (0..).map(|at| Some(at * 50 % 1_000 + 400)));
        assert!(slow.is_some_and(|looks| looks < 120), "{slow:?}");
        // A single late response has no effect.
        assert_eq!(after(&mut (0..20).map(|at| Some(at * 50)).chain(std::iter::repeat(Some(100)))), None);
        assert_eq!(after(&mut std::iter::repeat(Some(400))), None);
        assert_eq!(after(&mut std::iter::repeat(None)), None);
        // If a link is broken, the age keeps growing, and other nodes take over.
        assert_eq!(after(&mut (0..).map(|at| Some(at * 50))), None);
        // This holds even with the shortest lease. A leader that is cut off for only two seconds
        // continues afterwards.
        let mut lateness = Lateness::default();
        let two_seconds = (0..40).map(|at| at * 50).chain((0..100).map(|at| at % 2 * 50));
        assert!(two_seconds.into_iter().all(|age| !lateness.is_too_long(Some(age), 300, 50)));
    }

    #[test]
    fn the_log_is_purged_by_bytes_and_never_beyond_the_synced_rows() {
        let target = |bytes, purged, applied, synced, needed| {
            purge_target(&Kept { bytes, bytes_max: 100, purged, applied, synced }, needed)
        };
        assert_eq!(target(100, 0, 50, 50, None), None);
        assert_eq!(target(200, 0, 1_000, 1_000, None), Some(625));
        assert_eq!(target(200, 0, 1_000, 10, None), Some(10));
        assert_eq!(target(200, 10, 1_000, 10, None), None);
        assert_eq!(target(200, 10, 10, 10, None), None);
        // The log after a snapshot in transfer is kept, unless the log is far too large.
        assert_eq!(target(200, 0, 1_000, 1_000, Some(300)), Some(300));
        assert_eq!(target(200, 300, 1_000, 1_000, Some(300)), None);
        assert_eq!(target(201, 300, 1_000, 1_000, Some(300)), Some(738));
    }

    #[test]
    fn a_full_log_loses_a_megabyte_and_not_a_quarter() {
        let log = Kept { bytes: 257 << 20, bytes_max: 256 << 20, purged: 0, applied: 257, synced: 257 };
        assert_eq!(purge_target(&log, None), Some(2));
    }
}
