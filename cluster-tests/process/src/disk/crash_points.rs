//! Kills nodes at the N-th call of every phase, and checks each time that nothing was lost.
//!
//! Several clusters with active buyers run side by side and live through many points. At each point
//! one node dies at one call, its disk may also lose power, and it is started again. It must
//! return, every acknowledged order must be on every node, and equal indexes must have equal
//! digests. In the phases of a start (opening, installing, rebuilding), the node dies at one point
//! after the other without serving in between.
//!
//! The thread, the file and the calls before show which phase a point has hit, and it is counted
//! there. A point whose call did not occur is counted separately.

use std::{
    collections::{BTreeMap, BTreeSet, VecDeque},
    os::unix::process::ExitStatusExt,
    path::{Path, PathBuf},
    sync::{Arc, Mutex, PoisonError},
    time::{Duration, Instant},
};

use serde::Serialize;
use serde_json::json;

use super::{
    LOG_BYTES_SHORT,
    crash_plan::{Kind, Phase, Point, Role, chains, file_kind, phase_met, plan},
    faults::watched,
    inject::{Effect, Hit, Injection, Tracer, probe},
    judge::{Digests, all_is_there, is_ready, orders_kept, settled, status, tail, verified},
    shopper::{Crowd, Shopper, send},
    small_files,
};
use crate::{lab::Lab, machine::NodeProgram};
use agora_scenario::cluster::Part;

#[derive(Clone, Debug)]
pub struct Args {
    pub program: NodeProgram,
    /// Directory of the run. The data of findings is kept.
    pub dir: PathBuf,
    /// Seed for the order of the points.
    pub seed: u64,
    /// Number of points to hit.
    pub points: u64,
    /// Time after which no new point begins.
    pub wall: Duration,
    /// Number of clusters side by side.
    pub clusters: usize,
    /// Follows every second crash by a power loss. Needs root and mounts of its own.
    pub power: bool,
    /// Only these points, repeatedly. Those of one start run in a row.
    pub only: Vec<Point>,
}

#[derive(Clone, Debug, Default, Serialize)]
pub struct Report {
    pub seed: u64,
    pub wall_s: f64,
    pub hit: u64,
    /// Number of these that differ in phase, role, kind of call or N.
    pub different: u64,
    pub missed: u64,
    pub points_per_s: f64,
    /// Number of nodes that died while leading.
    pub hit_leading: u64,
    /// Power losses right after a crash.
    pub power_losses: u64,
    /// Hit points by phase, and then by call, kind of file and thread.
    pub by_phase: BTreeMap<String, BTreeMap<String, u64>>,
    /// Missed points by intended phase and kind of call.
    pub missed_by_phase: BTreeMap<String, u64>,
    /// Time in milliseconds from the restart until all nodes serve again: p50, p99 and maximum.
    pub back_ms: [u64; 3],
    /// Acknowledged orders.
    pub promised: u64,
    pub repeated: u64,
    /// Number of indexes at which digests of several nodes were compared.
    pub digests_compared: u64,
    pub clusters: u64,
    /// Broken promises. If there are any, the run has failed.
    pub findings: Vec<Finding>,
}

#[derive(Clone, Debug, Serialize)]
pub struct Finding {
    pub point: String,
    pub what: String,
    /// The command that reproduces it.
    pub again: String,
    pub kept: PathBuf,
}

/// Points per cluster. Later the rows are larger and the checks take longer.
const POINTS_PER_CLUSTER: u64 = 60;
const FINDINGS_MAX: usize = 10;
const SETTLE_TIMEOUT: Duration = Duration::from_secs(60);
const BUYERS: usize = 2;
const PAUSE: Duration = Duration::from_millis(8);
const NODES: [u64; 3] = [1, 2, 3];
/// Batches of orders that exceed the maximum size of the log.
const PAST_THE_LOG: usize = 26;
/// Batches of orders that make the rows durable several times.
const PAST_A_SYNC: usize = 10;
/// Size of each disk if power is lost. It has room for three journals and all other files.
const DISK_BYTES: u64 = 768 << 20;

struct Shared {
    args: Args,
    queue: Mutex<(u64, VecDeque<Vec<Point>>)>,
    report: Mutex<Report>,
    seen: Mutex<(BTreeSet<Point>, Vec<u64>)>,
    began: Instant,
}

impl Shared {
    fn next(&self) -> Option<Vec<Point>> {
        let report = self.with(|report| (report.hit, report.findings.len()));
        if report.0 >= self.args.points || report.1 >= FINDINGS_MAX || self.began.elapsed() >= self.args.wall {
            return None;
        }
        let mut queue = self.queue.lock().unwrap_or_else(PoisonError::into_inner);
        if queue.1.is_empty() {
            queue.1 = match self.args.only.is_empty() {
                true => plan(self.args.seed.wrapping_add(queue.0)).into(),
                false => chains(&self.args.only).into(),
            };
            queue.0 += 1;
        }
        queue.1.pop_front()
    }

    fn with<T>(&self, look: impl FnOnce(&mut Report) -> T) -> T {
        look(&mut self.report.lock().unwrap_or_else(PoisonError::into_inner))
    }

    fn found(&self, points: &[Point], what: String, kept: &Path) {
        let names: Vec<String> = points.iter().map(ToString::to_string).collect();
        let power = if self.args.power { " --power" } else { "" };
        let again = format!(
            "cargo run -p agora-cluster-tests -- crash-points --seed {} --points 40{power} --only {}",
            self.args.seed,
            names.join(",")
        );
        self.with(|report| {
            report.findings.push(Finding { point: names.join(","), what, again, kept: kept.to_path_buf() });
        });
    }

    fn note_hit(&self, point: Point, met: Phase, hit: &Hit, leading: bool) {
        let phase =
            serde_json::to_value(met).ok().and_then(|word| word.as_str().map(str::to_owned)).unwrap_or_default();
        let what = format!("{} {} ({})", hit.call, file_kind(&hit.path), hit.thread);
        self.with(|report| {
            report.hit += 1;
            report.hit_leading += u64::from(leading);
            *report.by_phase.entry(phase).or_default().entry(what).or_default() += 1;
        });
        let mut seen = self.seen.lock().unwrap_or_else(PoisonError::into_inner);
        seen.0.insert(Point { phase: met, ..point });
    }

    fn note_missed(&self, points: &[Point]) {
        self.with(|report| {
            for point in points {
                report.missed += 1;
                let name = point.to_string();
                let name = name.rsplit_once('/').map_or(name.as_str(), |(before, _)| before).to_owned();
                *report.missed_by_phase.entry(name).or_default() += 1;
            }
        });
    }

    fn note_back(&self, took: Duration) {
        let ms = u64::try_from(took.as_millis()).unwrap_or(u64::MAX);
        self.seen.lock().unwrap_or_else(PoisonError::into_inner).1.push(ms);
    }
}

pub async fn run(args: Args) -> Report {
    let shared = Arc::new(Shared {
        report: Mutex::new(Report { seed: args.seed, ..Report::default() }),
        args,
        queue: Mutex::default(),
        seen: Mutex::default(),
        began: Instant::now(),
    });
    match probe() {
        Ok(()) => {
            let clusters: Vec<_> = (0..shared.args.clusters.max(1))
                .map(|number| tokio::spawn(run_clusters(shared.clone(), number)))
                .collect();
            for cluster in clusters {
                if let Err(error) = cluster.await {
                    shared.found(&[], format!("the run itself failed: {error}"), &shared.args.dir);
                }
            }
        }
        Err(missing) => shared.found(&[], missing, &shared.args.dir),
    }
    let (different, mut back) = {
        let seen = shared.seen.lock().unwrap_or_else(PoisonError::into_inner);
        (seen.0.len() as u64, seen.1.clone())
    };
    back.sort_unstable();
    let at = |share: f64| back.get(((back.len() as f64 * share) as usize).min(back.len().saturating_sub(1))).copied();
    shared.with(|report| {
        report.different = different;
        report.wall_s = shared.began.elapsed().as_secs_f64();
        report.points_per_s = report.hit as f64 / report.wall_s.max(0.001);
        report.back_ms = [0.5, 0.99, 1.0].map(|share| at(share).unwrap_or(0));
        report.clone()
    })
}

/// Creates clusters and lets each live through some points, until there are none left.
async fn run_clusters(shared: Arc<Shared>, number: usize) {
    let mut founded = 0;
    loop {
        let Some(first) = shared.next() else { return };
        let root = shared.args.dir.join(format!("crash-{number}-{founded}"));
        founded += 1;
        shared.with(|report| report.clusters += 1);
        let mut bench = match Bench::found(&shared, &root).await {
            Ok(bench) => bench,
            Err(error) => return shared.found(&[], format!("a cluster cannot be created: {error}"), &root),
        };
        let mut next = Some(first);
        let mut lived = 0;
        let mut good = true;
        while let Some(chain) = next.take() {
            lived += chain.len() as u64;
            if let Err(what) = bench.walk(&shared, &chain).await {
                shared.found(&chain, what, &root);
                good = false;
                break;
            }
            if lived < POINTS_PER_CLUSTER {
                next = shared.next();
            }
        }
        if good && let Err(what) = bench.end(&shared).await {
            shared.found(&[], format!("at the end of {}: {what}", root.display()), &root);
            good = false;
        }
        shared.with(|report| {
            bench.shopper.with_ledger(|ledger| {
                report.promised += ledger.orders.len() as u64;
                report.repeated += ledger.repeated;
            });
            report.digests_compared += bench.digests.compared();
        });
        drop(bench);
        if good {
            let _ = std::fs::remove_dir_all(&root);
        }
    }
}

/// A cluster with its buyers.
struct Bench {
    lab: Arc<Lab>,
    shopper: Shopper,
    crowd: Option<Crowd>,
    digests: Digests,
    turn: usize,
    crashes: u64,
}

impl Bench {
    async fn found(shared: &Shared, root: &Path) -> Result<Bench, String> {
        let _ = std::fs::remove_dir_all(root);
        let (program, root) = (shared.args.program.clone(), root.to_path_buf());
        let disk = shared.args.power.then_some(DISK_BYTES);
        let made = tokio::task::spawn_blocking(move || {
            Lab::new(&program, &root, NODES.len() as u64, disk, small_files(LOG_BYTES_SHORT))
        });
        let lab = Arc::new(made.await.map_err(|error| error.to_string())??);
        for node in NODES {
            lab.start(node)?;
        }
        settled(&lab, &NODES, SETTLE_TIMEOUT).await?;
        let shopper = Shopper::open(lab.clone()).await?;
        // So the log has been purged, and lost rows exist only on peers.
        shopper.buy_many(PAST_THE_LOG).await;
        let crowd = Some(shopper.crowd(BUYERS, PAUSE));
        Ok(Bench { lab, shopper, crowd, digests: Digests::default(), turn: 0, crashes: 0 })
    }

    async fn walk(&mut self, shared: &Shared, chain: &[Point]) -> Result<(), String> {
        let Some(first) = chain.first() else { return Ok(()) };
        let leader = settled(&self.lab, &NODES, SETTLE_TIMEOUT).await?;
        self.turn += 1;
        let followers: Vec<u64> = NODES.into_iter().filter(|node| *node != leader).collect();
        let follower = followers[self.turn % followers.len()];
        let victim = if first.role == Role::Leader { leader } else { follower };
        let died = if first.phase.is_at_start() {
            self.crash_starting(shared, chain, victim).await?
        } else {
            self.crash_running(shared, *first, victim, leader, follower).await?
        };
        let began = Instant::now();
        // In an election another node than the intended one may die.
        for node in NODES.into_iter().filter(|node| self.lab.pid(*node).is_none()) {
            self.lab.start(node)?;
        }
        settled(&self.lab, &NODES, SETTLE_TIMEOUT).await.map_err(|error| format!("it does not come back: {error}"))?;
        if died {
            shared.note_back(began.elapsed());
        }
        orders_kept(&self.lab, &self.shopper, &mut self.digests, &NODES).await
    }

    /// Kills a running node at one point. Returns whether it died.
    async fn crash_running(
        &mut self,
        shared: &Shared,
        point: Point,
        victim: u64,
        leader: u64,
        follower: u64,
    ) -> Result<bool, String> {
        // A candidate dies in its own vote. The third node dies in the vote that it is requested to
        // give.
        let (mut victim, mut successor) = (victim, None);
        if point.phase == Phase::Vote {
            let third = NODES.into_iter().find(|node| *node != leader && *node != follower).unwrap_or(leader);
            victim = if point.role == Role::Leader { follower } else { third };
            successor = Some(follower);
        }
        match point.phase {
            Phase::SnapshotBuild => self.shopper.buy_many(2).await,
            Phase::Purge => self.shopper.buy_many(10).await,
            _ => {}
        }
        // No orders are in flight, so the calls belong to this phase.
        let quiet = !matches!(point.phase, Phase::Append | Phase::Apply);
        let closed = if quiet { Some(self.shopper.gate.clone().write_owned().await) } else { None };
        let output_start = self.lab.output_bytes(victim);
        let tracer = self.attach(point, victim).await?;
        let patience = match point.phase {
            Phase::Vote => {
                self.request("/api/v2/cluster/leader/transfer", leader, json!({"to": successor}));
                Duration::from_millis(2_500)
            }
            Phase::SnapshotFile => {
                self.request("/api/v2/cluster/snapshots", victim, json!({}));
                Duration::from_millis(2_500)
            }
            Phase::SnapshotBuild => Duration::from_millis(1_700),
            // Rows are written every few seconds or when they become durable, so more is ordered
            // than the log may hold before that.
            Phase::Apply => {
                let shopper = self.shopper.clone();
                tokio::spawn(async move { shopper.buy_many(PAST_A_SYNC).await });
                Duration::from_millis(5_000)
            }
            // The rows become durable first, and the log is purged half a second later.
            Phase::Purge => Duration::from_millis(2_500),
            _ => Duration::from_millis(3_000),
        };
        let exit = self.lab.exited(victim, patience).await;
        let (hit, trace) =
            tokio::task::spawn_blocking(move || tracer.detach_with_trace()).await.map_err(|error| error.to_string())?;
        drop(closed);
        // The node may have died while the tracer was detached.
        let exit = match exit {
            None if hit.is_some() => self.lab.exited(victim, Duration::from_secs(2)).await,
            exit => exit,
        };
        let Some(exit) = exit else {
            shared.note_missed(&[point]);
            return Ok(false);
        };
        self.check_killed(victim, exit, hit.as_ref())?;
        if let Some(hit) = hit {
            let purging = self.lab.output_since(victim, output_start).contains("log_purged");
            let met = phase_met(point.phase, &hit, rows_were_synced(&trace), purging);
            shared.note_hit(point, met, &hit, victim == leader || successor == Some(victim));
        }
        self.power(shared, victim).await?;
        Ok(true)
    }

    /// Kills a starting node at one point after the other. Returns whether it died at all.
    async fn crash_starting(&mut self, shared: &Shared, chain: &[Point], victim: u64) -> Result<bool, String> {
        let phase = chain[0].phase;
        let generations = super::corrupt::generations(&self.lab.data_dir(victim))?;
        let current = generations.iter().filter_map(|path| path.to_str()?.rsplit_once("rows-")?.1.parse().ok()).max();
        let current: u64 = current.unwrap_or(1);
        self.lab.kill(victim);
        match phase {
            Phase::Install => self.leave_behind(victim).await?,
            Phase::Rebuild => {
                for dir in generations {
                    std::fs::remove_dir_all(&dir).map_err(|error| format!("{}: {error}", dir.display()))?;
                }
            }
            _ => {}
        }
        let mut died = false;
        for (position, point) in chain.iter().enumerate() {
            let paths = start_paths(&self.lab.data_dir(victim), *point, current);
            let injection =
                Injection { calls: point.kind.calls(), seen: Vec::new(), paths, effect: Effect::KillAt(point.n) };
            let (lab, trace) = (self.lab.clone(), self.lab.root().join(format!("n{victim}/crash.trace")));
            let tracer = tokio::task::spawn_blocking(move || {
                let pid = lab.start_held(victim)?;
                let tracer = injection.attach(pid, &trace);
                lab.release(victim);
                tracer
            });
            let tracer = tracer.await.map_err(|error| error.to_string())??;
            let exit = self.died_or_ready(victim).await;
            let hit = tokio::task::spawn_blocking(move || tracer.detach()).await.map_err(|error| error.to_string())?;
            let exit = match exit {
                None if hit.is_some() => self.lab.exited(victim, Duration::from_secs(2)).await,
                exit => exit,
            };
            let Some(exit) = exit else {
                // The start is complete, so the remaining points do not occur either.
                shared.note_missed(&chain[position..]);
                return Ok(died);
            };
            self.check_killed(victim, exit, hit.as_ref())?;
            died = true;
            if let Some(hit) = hit {
                shared.note_hit(*point, phase_met(phase, &hit, false, false), &hit, false);
            }
            self.power(shared, victim).await?;
        }
        Ok(died)
    }

    /// Waits until a starting node has died, or serves.
    async fn died_or_ready(&self, node: u64) -> Option<std::process::ExitStatus> {
        let deadline = Instant::now() + Duration::from_secs(20);
        while Instant::now() < deadline {
            if let Some(exit) = self.lab.exited(node, Duration::from_millis(20)).await {
                return Some(exit);
            }
            if is_ready(&self.lab, node).await {
                return self.lab.exited(node, Duration::from_millis(400)).await;
            }
        }
        None
    }

    /// Checks that the node was killed by the tracer. A panic or an error is a finding.
    fn check_killed(&self, node: u64, exit: std::process::ExitStatus, hit: Option<&Hit>) -> Result<(), String> {
        if exit.signal() == Some(9) && hit.is_some() {
            return Ok(());
        }
        Err(format!("node {node} exited by itself with {exit}: {}", tail(&self.lab, node)))
    }

    async fn power(&mut self, shared: &Shared, victim: u64) -> Result<(), String> {
        self.crashes += 1;
        if !shared.args.power || self.crashes.is_multiple_of(2) {
            return Ok(());
        }
        let lab = self.lab.clone();
        tokio::task::spawn_blocking(move || lab.power_loss(victim)).await.map_err(|error| error.to_string())??;
        shared.with(|report| report.power_losses += 1);
        Ok(())
    }

    async fn attach(&self, point: Point, victim: u64) -> Result<Tracer, String> {
        let data = self.lab.data_dir(victim);
        let (log, journals) = (watched(&data, Part::Log)?, watched(&data, Part::RowsJournal)?);
        let mut seen = Vec::new();
        let paths = match point.phase {
            Phase::Apply => journals,
            Phase::SnapshotBuild | Phase::Purge => {
                seen = Kind::Sync.calls();
                [log, journals].concat()
            }
            Phase::SnapshotFile if point.kind == Kind::Rename => Vec::new(),
            Phase::SnapshotFile => self.snapshot_paths(victim).await,
            _ => log,
        };
        let injection = Injection { calls: point.kind.calls(), seen, paths, effect: Effect::KillAt(point.n) };
        let pid = self.lab.pid(victim).ok_or_else(|| format!("node {victim} is down"))?;
        let trace = self.lab.root().join(format!("n{victim}/crash.trace"));
        tokio::task::spawn_blocking(move || injection.attach(pid, &trace)).await.map_err(|error| error.to_string())?
    }

    /// Returns the possible names of a snapshot that is created now. They contain its index and
    /// term.
    async fn snapshot_paths(&self, victim: u64) -> Vec<PathBuf> {
        let dir = self.lab.data_dir(victim).join("snapshots");
        let status = status(&self.lab, victim).await.unwrap_or_default();
        let (index, term) = (status["applied_index"].as_u64().unwrap_or(0), status["term"].as_u64().unwrap_or(0));
        let mut paths = vec![dir.clone()];
        paths.extend((index..index + 8).map(|index| dir.join(format!("snapshot-{index:020}-{term:010}.new"))));
        paths
    }

    /// Sends a request without waiting for the response, which may never come.
    fn request(&self, path: &'static str, node: u64, body: serde_json::Value) {
        let address = self.lab.http(node);
        tokio::spawn(async move {
            // Cluster actions can be repeated safely and need no key.
            let _ = send(&address, "POST", path, &[], Some(&body), Duration::from_secs(3)).await;
        });
    }

    /// Lets the other nodes continue until the log no longer contains the entries that a stopped
    /// node needs.
    async fn leave_behind(&self, node: u64) -> Result<(), String> {
        let others: Vec<u64> = NODES.into_iter().filter(|other| *other != node).collect();
        let leader = settled(&self.lab, &others, SETTLE_TIMEOUT).await?;
        let last = status(&self.lab, leader).await.and_then(|status| status["last_log_index"].as_u64()).unwrap_or(0);
        let deadline = Instant::now() + SETTLE_TIMEOUT;
        loop {
            self.shopper.buy_many(PAST_THE_LOG / 3).await;
            tokio::time::sleep(Duration::from_millis(100)).await;
            let mut purged = u64::MAX;
            for other in &others {
                let status = status(&self.lab, *other).await.unwrap_or_default();
                purged = purged.min(status["purged_index"].as_u64().unwrap_or(0));
            }
            if purged > last {
                return Ok(());
            }
            if Instant::now() > deadline {
                return Err(format!("the log is not purged up to {last} within {SETTLE_TIMEOUT:?}"));
            }
        }
    }

    /// Checks at the end of a cluster's life that every acknowledged order exists and the rows add
    /// up.
    async fn end(&mut self, _shared: &Shared) -> Result<(), String> {
        if let Some(crowd) = self.crowd.take() {
            crowd.leave().await;
        }
        settled(&self.lab, &NODES, SETTLE_TIMEOUT).await?;
        all_is_there(&self.lab, &self.shopper, &mut self.digests, &NODES).await?;
        verified(&self.lab, &NODES).await
    }
}

/// Returns whether the rows' journal was synced by other threads than those that write rows in the
/// background.
fn rows_were_synced(trace: &str) -> bool {
    let is_background = |line: &str| ["<rows-sync>", "<agora-flush>"].iter().any(|thread| line.contains(thread));
    trace.lines().any(|line| line.contains("sync(") && line.contains(".jnl>") && !is_background(line))
}

/// Returns the files that a start will write. The names of a new generation's files are known in
/// advance.
fn start_paths(data: &Path, point: Point, current: u64) -> Vec<PathBuf> {
    if matches!(point.kind, Kind::Rename | Kind::Name) {
        return Vec::new();
    }
    if point.phase == Phase::Open {
        // Only calls on files count, because waking a thread is a write too.
        let journals = watched(data, Part::RowsJournal).unwrap_or_default();
        let dirs = [data.to_path_buf(), data.join(format!("rows-{current}"))];
        return [dirs.to_vec(), watched(data, Part::Log).unwrap_or_default(), journals].concat();
    }
    let mut paths = Vec::new();
    for generation in current + 1..=current + 4 {
        let rows = data.join(format!("rows-{generation}"));
        paths.extend(["", "version", "lock", "0.jnl", "1.jnl", "keyspaces"].map(|name| rows.join(name)));
        for keyspace in 0..8 {
            let keyspace = rows.join(format!("keyspaces/{keyspace}"));
            let names = ["", "tables", "current", "v0", "v1", "v2", "tables/0", "tables/1", "tables/2", "tables/3"];
            paths.extend(names.map(|name| keyspace.join(name)));
        }
    }
    paths
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn syncs_of_rows_in_the_background_do_not_count() {
        let line = |thread: &str, call: &str, file: &str| format!("7<{thread}> {call}(9</d/{file}>) = 0\n");
        assert!(rows_were_synced(&line("agora-raft", "fsync", "rows-1/0.jnl")));
        assert!(!rows_were_synced(&line("rows-sync", "fdatasync", "rows-1/0.jnl")));
        assert!(!rows_were_synced(&line("agora-flush", "fdatasync", "rows-1/0.jnl")));
        assert!(!rows_were_synced(&line("agora-log", "fdatasync", "log.redb")));
        assert!(!rows_were_synced(&line("agora-apply", "write", "rows-1/0.jnl")));
    }

    #[test]
    fn a_tracer_can_watch_all_files_of_a_start() {
        let data = Path::new("/d");
        for chain in plan(3) {
            for point in chain {
                assert!(start_paths(data, point, 5).len() <= super::super::inject::PATHS_MAX, "{point}");
            }
        }
    }
}
