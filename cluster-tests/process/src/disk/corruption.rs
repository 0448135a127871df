//! Damages every kind of file of a node, and checks that no wrong row is served and no acknowledged
//! write is lost.
//!
//! One cluster with active buyers lives through all cases. A node is killed or stopped, its
//! directory is copied, a file is damaged, and the node is started again. Then it must **serve**
//! correct data with a log that contains everything it acknowledged, **refuse** to start and say
//! what is damaged and what to do, or be **shunned** by its peers and report it. Afterwards it is
//! repaired as an operator would do it: its directory is restored, or it is replaced under a new
//! id.
//!
//! A case first waits until the bytes that it damages are on disk. Cases for the journals of the
//! rows need several batches, whose number depends on how often rows are written. Cases for the end
//! of a journal need batches that are newer than the last sync. The log can then restore the lost
//! rows, even if they are lost on all nodes at once. All nodes may refuse to start only if synced
//! rows are damaged and the log before them was purged.
//!
//! A node whose log was damaged is first started while its peers are paused. Its log must then end
//! no earlier than before.

use std::{
    collections::BTreeMap,
    fs,
    path::{Path, PathBuf},
    sync::Arc,
    time::{Duration, Instant},
};

use serde::Serialize;
use serde_json::{Value, json};

use super::{
    LOG_BYTES_SHORT, LOG_BYTES_WHOLE,
    corrupt::{consistent_to, copy_tree},
    corruption_cases::{Case, Scope, Site, cases},
    crash_points::Finding,
    faults::watched,
    inject::{Effect, Injection},
    judge::{
        Digests, RESTARTS_MAX, all_is_there, feed_read, get, is_ready, orders_kept, orders_on, settled, status, tail,
        verified,
    },
    ripe,
    shopper::{Crowd, Shopper, send},
    small_files,
};
use crate::{lab::Lab, machine::NodeProgram};
use agora_scenario::{cluster::Part, rng::Rng};

#[derive(Clone, Debug)]
pub struct Args {
    pub program: NodeProgram,
    /// Directory of the run. The data of findings is kept.
    pub dir: PathBuf,
    /// Seed for the order of the cases, and for the node and its state in each.
    pub seed: u64,
    /// Time after which no new case begins.
    pub wall: Duration,
    /// Only cases whose title contains this.
    pub only: Option<String>,
}

/// The result for a damaged node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Outcome {
    /// It serves. It had nothing to repair, or repaired it alone.
    Served,
    /// It serves, with rows from a peer or rebuilt from its log.
    Rebuilt,
    /// It does not start, and reports why.
    Refused,
    /// It served correct data and stopped with a reason when it read the damaged bytes, or `agora
    /// verify` reported them.
    FoundLater,
    /// It runs, but its peers reject it.
    Shunned,
}

/// The result of one case.
#[derive(Clone, Debug, Serialize)]
pub struct CaseResult {
    pub case: String,
    pub node: u64,
    /// `leader` or `follower`, at the time when it was killed or stopped.
    pub role: &'static str,
    /// `killed` or `stopped`.
    pub state: &'static str,
    pub done: String,
    pub outcome: Outcome,
    /// The message of a node that refuses to start.
    #[serde(rename = "said")]
    pub message: String,
    /// Last index and term of its log before the damage, and after it, while its peers were paused.
    pub log_ends: Option<(End, Option<End>)>,
    pub took_ms: u64,
}

#[derive(Clone, Debug, Default, Serialize)]
pub struct Report {
    pub seed: u64,
    pub wall_s: f64,
    pub cases: u64,
    /// By kind of file, then by outcome.
    pub by_file: BTreeMap<String, BTreeMap<Outcome, u64>>,
    pub while_leading: u64,
    /// Nodes that were replaced under a new id.
    pub replaced: u64,
    /// Acknowledged orders, all of which existed at the end.
    pub promised: u64,
    pub digests_compared: u64,
    #[serde(rename = "told")]
    pub results: Vec<CaseResult>,
    /// Cases that were not possible.
    pub not_made: Vec<String>,
    /// Broken promises. If there are any, the run has failed.
    pub findings: Vec<Finding>,
}

const FINDINGS_MAX: usize = 10;
const SETTLE_TIMEOUT: Duration = Duration::from_secs(60);
/// Time for a damaged node to serve, refuse or be shunned. Fetching rows is abandoned after 36 s.
const JUDGE_TIMEOUT: Duration = Duration::from_secs(51);
/// Time after which a node that runs and reaches its peers, but is not ready, is shunned.
const SHUNNED_AFTER: Duration = Duration::from_secs(6);
/// Time for a node to report the end of its log while its peers are paused.
const ALONE_TIMEOUT: Duration = Duration::from_secs(5);
/// Time for a node to stop after it has read damaged bytes.
const LEAVE_TIMEOUT: Duration = Duration::from_secs(10);
const BUYERS: usize = 2;
const PAUSE: Duration = Duration::from_millis(10);
/// Batches of orders before the first case, so that the log is purged and there are tables and
/// journals.
const STOCK_OF_ORDERS: usize = 30;
/// Time in which buyers order again before all nodes are killed. It is too short for the rows to
/// become durable.
const BUSY_AGAIN: Duration = Duration::from_millis(60);
/// Time for a node to apply an entry whose rows are kept from its disk.
const APPLIED_TIMEOUT: Duration = Duration::from_secs(3);
/// Delay of the writes of rows, longer than [`APPLIED_TIMEOUT`].
const WRITE_DELAY_US: u64 = 60_000_000;
/// Maximum number of lines of a message that refuses the start.
const LINES_MAX: usize = 40;

pub async fn run(args: Args) -> Report {
    let began = Instant::now();
    let mut report = Report { seed: args.seed, ..Report::default() };
    let mut left = order(&args);
    let mut number = 0;
    while !left.is_empty() && report.findings.len() < FINDINGS_MAX && began.elapsed() < args.wall {
        let root = args.dir.join(format!("rot-{number}"));
        number += 1;
        let whole_logs = left.last().is_some_and(|(case, _)| case.scope == Scope::AllWithWholeLogs);
        let mut bench = match Bench::found(&args, &root, whole_logs).await {
            Ok(bench) => bench,
            Err(error) => {
                note(&mut report, &args, "", format!("a cluster cannot be created: {error}"), &root);
                break;
            }
        };
        let mut good = true;
        while good && began.elapsed() < args.wall {
            let fits = |(case, _): &mut (Case, u64)| (case.scope == Scope::AllWithWholeLogs) == whole_logs;
            let Some((case, even)) = left.pop_if(fits) else { break };
            let title = case.title();
            match bench.run_case(&case, even, &mut report).await {
                Ok(()) => {}
                Err(what) => {
                    note(&mut report, &args, &title, what, &root);
                    good = false;
                }
            }
        }
        if good && let Err(what) = bench.end().await {
            note(&mut report, &args, "", format!("at the end: {what}"), &root);
            good = false;
        }
        report.promised += bench.shopper.with_ledger(|ledger| ledger.orders.len() as u64);
        report.digests_compared += bench.digests.compared();
        drop(bench);
        if good {
            let _ = fs::remove_dir_all(&root);
        }
    }
    report.wall_s = began.elapsed().as_secs_f64();
    report
}

/// Returns the cases in reverse order, each with a number that selects the state and role of the
/// node.
fn order(args: &Args) -> Vec<(Case, u64)> {
    let mut rng = Rng::new(args.seed).fork("corruption");
    let fits = |case: &Case| args.only.as_ref().is_none_or(|only| case.title().contains(only));
    let mut left: Vec<(Case, u64)> = cases().into_iter().filter(fits).map(|case| (case, rng.below(8))).collect();
    for last in (1..left.len()).rev() {
        left.swap(last, rng.below(last as u64 + 1) as usize);
    }
    // Cases that need a cluster of their own come first.
    left.sort_by_key(|(case, _)| case.scope == Scope::AllWithWholeLogs);
    left
}

fn note(report: &mut Report, args: &Args, title: &str, what: String, root: &Path) {
    let again = format!("cargo run -p agora-cluster-tests -- corruption --seed {} --only '{title}'", args.seed);
    report.findings.push(Finding { point: title.to_owned(), what, again, kept: root.to_path_buf() });
}

/// Last index and term of a log.
pub type End = (u64, u64);

struct Bench {
    lab: Arc<Lab>,
    shopper: Shopper,
    crowd: Option<Crowd>,
    digests: Digests,
    refusals: u64,
    next_id: u64,
    /// Set by the last case about a log.
    log_ends: Option<(End, Option<End>)>,
}

impl Bench {
    async fn found(args: &Args, root: &Path, whole_logs: bool) -> Result<Bench, String> {
        let _ = fs::remove_dir_all(root);
        let log_bytes_max = if whole_logs { LOG_BYTES_WHOLE } else { LOG_BYTES_SHORT };
        let lab = Arc::new(Lab::new(&args.program, root, 3, None, small_files(log_bytes_max))?);
        for node in lab.nodes() {
            lab.start(node)?;
        }
        settled(&lab, &lab.nodes(), SETTLE_TIMEOUT).await?;
        let shopper = Shopper::open(lab.clone()).await?;
        shopper.buy_many(STOCK_OF_ORDERS).await;
        let crowd = Some(shopper.crowd(BUYERS, PAUSE));
        ripe::tables(&lab, &shopper, &lab.nodes()).await?;
        if !whole_logs {
            ripe::purged(&lab, &shopper, &lab.nodes()).await?;
        }
        Ok(Bench { lab, shopper, crowd, digests: Digests::default(), refusals: 0, next_id: 4, log_ends: None })
    }

    fn nodes(&self) -> Vec<u64> {
        self.lab.nodes()
    }

    fn others(&self, node: u64) -> Vec<u64> {
        self.nodes().into_iter().filter(|other| *other != node).collect()
    }

    fn aside(&self, name: &str, node: u64) -> PathBuf {
        self.lab.root().join(format!("{name}-{node}"))
    }

    async fn run_case(&mut self, case: &Case, even: u64, report: &mut Report) -> Result<(), String> {
        let began = Instant::now();
        let leader = settled(&self.lab, &self.nodes(), SETTLE_TIMEOUT).await?;
        let leading = even & 1 == 0;
        let victim = if leading { leader } else { self.others(leader)[(even as usize / 2) % 2] };
        let stopped = even & 2 == 0 && !case.is_of_all();
        self.log_ends = None;
        let result = |outcome, done: String, message: String, log_ends| CaseResult {
            case: case.title(),
            node: victim,
            role: if leading { "leader" } else { "follower" },
            state: if stopped { "stopped" } else { "killed" },
            done,
            outcome,
            message,
            log_ends,
            took_ms: u64::try_from(began.elapsed().as_millis()).unwrap_or(u64::MAX),
        };
        if case.wants_batches() {
            let spoiled = if case.is_of_all() { self.nodes() } else { vec![victim] };
            ripe::batches(&self.lab, &self.shopper, &spoiled).await?;
        }
        let (done, outcome, message) = if case.is_of_all() {
            match self.damage_all(case).await? {
                Some(result) => result,
                None => {
                    report.not_made.push(case.title());
                    return Ok(());
                }
            }
        } else {
            self.prepare(case, victim, leader).await?;
            // No order is in flight when the node stops, so the end of its log is known.
            let closed = self.shopper.gate.clone().write_owned().await;
            // The last acknowledged write is an entry that a log without its last commit would
            // lack.
            let last = json!({"name": "the last write before the end", "kind": "customer"});
            let last = self.shopper.write("/api/v2/accounts", &last).await?;
            let mut end = self.caught_up(victim, last["log_index"].as_u64().unwrap_or(0)).await?;
            if case.wants_tail() && !stopped {
                ripe::tail(&self.lab, &self.shopper, &[victim]).await?;
            }
            if stopped {
                if !self.lab.stop(victim).await {
                    return Err(format!("node {victim} does not stop: {}", tail(&self.lab, victim)));
                }
            } else if case.is_of_log() && even & 4 == 0 && !leading {
                // Not on a leader, because no peer would remember entries that it appended since
                // the last handshake.
                end.0 = end.0.max(self.killed_before_rows(victim).await?);
            } else {
                self.lab.kill(victim);
            }
            let kept = self.aside("kept", victim);
            copy_tree(&self.lab.data_dir(victim), &kept)?;
            let done = match (case.damage)(&self.site(victim)) {
                Ok(done) => done,
                Err(why) => {
                    drop(closed);
                    report.not_made.push(format!("{}: {why}", case.title()));
                    copy_tree(&kept, &self.lab.data_dir(victim))?;
                    return self.lab.start(victim);
                }
            };
            let (outcome, message) =
                self.start_damaged(case, victim, end, closed).await.map_err(|what| format!("{done}: {what}"))?;
            self.repair(victim, outcome, &kept, report).await.map_err(|what| format!("{done}: {outcome:?}: {what}"))?;
            (done, outcome, message)
        };
        report.cases += 1;
        report.while_leading += u64::from(leading);
        *report.by_file.entry(case.file.to_owned()).or_default().entry(outcome).or_default() += 1;
        report.results.push(result(outcome, done, message, self.log_ends));
        Ok(())
    }

    fn site(&self, node: u64) -> Site {
        Site { data: self.lab.data_dir(node), older: self.aside("older", node), other: self.aside("other", node) }
    }

    /// Creates the snapshot or copies that the case needs.
    async fn prepare(&mut self, case: &Case, victim: u64, leader: u64) -> Result<(), String> {
        match case.scope {
            Scope::One | Scope::All | Scope::AllWithWholeLogs => Ok(()),
            Scope::OneWithSnapshot => {
                let address = self.lab.http(victim);
                let body = json!({});
                let path = "/api/v2/cluster/snapshots";
                let made = send(&address, "POST", path, &[], Some(&body), Duration::from_secs(10)).await?;
                if made.status < 300 { Ok(()) } else { Err(format!("no snapshot: {} {}", made.status, made.body)) }
            }
            Scope::OneWithOlder => {
                self.copied_while_down(victim, &self.aside("older", victim)).await?;
                // After the copy, the log grows and a vote takes place.
                self.shopper.buy_many(4).await;
                Ok(())
            }
            Scope::OneWithOther => {
                let other = self.others(victim).into_iter().find(|other| *other != leader);
                let other = other.ok_or("no other node")?;
                self.copied_while_down(other, &self.aside("other", victim)).await
            }
        }
    }

    async fn copied_while_down(&self, node: u64, to: &Path) -> Result<(), String> {
        self.lab.kill(node);
        copy_tree(&self.lab.data_dir(node), to)?;
        self.lab.start(node)?;
        settled(&self.lab, &self.nodes(), SETTLE_TIMEOUT).await.map(drop)
    }

    /// Waits until a node has an index, and returns the end of its log.
    async fn caught_up(&self, node: u64, index: u64) -> Result<End, String> {
        let deadline = Instant::now() + SETTLE_TIMEOUT;
        loop {
            if let Some(status) = status(&self.lab, node).await
                && status["applied_index"].as_u64().unwrap_or(0) >= index
            {
                return Ok(end_of(&status));
            }
            if Instant::now() > deadline {
                return Err(format!("node {node} does not reach index {index}: {}", tail(&self.lab, node)));
            }
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    }

    /// Kills a node after it has applied an entry, but before the rows are on its disk, so that
    /// only the log contains it. Returns the index, or 0 if the node did not get so far.
    async fn killed_before_rows(&self, node: u64) -> Result<u64, String> {
        let pid = self.lab.pid(node).ok_or_else(|| format!("node {node} is down"))?;
        let paths = watched(&self.lab.data_dir(node), Part::RowsJournal)?;
        let effect = Effect::DelayUs(WRITE_DELAY_US);
        let injection = Injection { calls: vec!["write", "pwrite64", "writev"], seen: Vec::new(), paths, effect };
        let tracer = injection.attach(pid, &self.lab.root().join(format!("n{node}/crash.trace")))?;
        let last = json!({"name": "in the log alone", "kind": "customer"});
        let last = self.shopper.write("/api/v2/accounts", &last).await?["log_index"].as_u64().unwrap_or(0);
        let deadline = Instant::now() + APPLIED_TIMEOUT;
        let mut applied = 0;
        while applied < last && Instant::now() < deadline {
            applied = status(&self.lab, node).await.and_then(|status| status["applied_index"].as_u64()).unwrap_or(0);
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
        self.lab.kill(node);
        let (_, trace) =
            tokio::task::spawn_blocking(move || tracer.detach_with_trace()).await.map_err(|error| error.to_string())?;
        // A node that writes the rows of each entry while applying it already has the entry in its
        // log.
        Ok(if applied >= last || trace.contains("<agora-apply>") { last } else { 0 })
    }

    /// Starts a damaged node and judges it.
    async fn start_damaged(
        &mut self,
        case: &Case,
        victim: u64,
        end: End,
        closed: tokio::sync::OwnedRwLockWriteGuard<()>,
    ) -> Result<(Outcome, String), String> {
        let since = self.lab.output_bytes(victim);
        let mut alone = None;
        if case.is_of_log() || case.file == "directory" {
            for other in self.others(victim) {
                self.lab.pause(other);
            }
            self.lab.start(victim)?;
            alone = self.end_alone(victim).await;
            for other in self.others(victim) {
                self.lab.release(other);
            }
        } else {
            self.lab.start(victim)?;
        }
        drop(closed);
        self.log_ends = case.is_of_log().then_some((end, alone));
        let mut outcome = self.judged(victim, since).await?;
        let output = self.lab.output_since(victim, since);
        let forgot = alone.filter(|(last, term)| *last < end.0 || *term < end.1);
        if forgot.is_some() && outcome == Outcome::Served && self.shunned(victim, since).await {
            outcome = Outcome::Shunned;
        }
        if let Some((last, term)) = forgot
            && !matches!(outcome, Outcome::Shunned | Outcome::Refused)
        {
            return Err(format!(
                "its log ended at index {}, term {}; damaged it ended at index {last}, term {term}, and it was let in under \
                 its id: {outcome:?}: {output}",
                end.0, end.1
            ));
        }
        if matches!(outcome, Outcome::Refused) {
            clear_refusal(&output)?;
            // It may have read the damaged bytes after it greeted its peers. They would then reject
            // the copy from before this start, as they must.
            if has_read_damaged_rows(&output) {
                outcome = Outcome::FoundLater;
            }
        }
        let line = output.lines().rfind(|line| !line.contains("INFO") && !line.trim().is_empty());
        let line: String = line.unwrap_or_default().chars().take(400).collect();
        if !matches!(outcome, Outcome::Served | Outcome::Rebuilt) {
            return Ok((outcome, line));
        }
        let nodes = self.nodes();
        orders_kept(&self.lab, &self.shopper, &mut self.digests, &nodes).await?;
        match self.read_through(victim, since).await? {
            Some(later) => Ok((Outcome::FoundLater, later)),
            None => Ok((outcome, line)),
        }
    }

    /// Returns whether the peers reject a node. Either of them may have been the first.
    async fn shunned(&self, node: u64, since: u64) -> bool {
        let deadline = Instant::now() + SHUNNED_AFTER;
        while Instant::now() < deadline {
            if self.lab.output_since(node, since).contains(&format!("refused: node {node} ")) {
                return true;
            }
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
        false
    }

    /// Returns the end of a node's log, as it reports it while its peers are paused.
    async fn end_alone(&self, node: u64) -> Option<End> {
        let deadline = Instant::now() + ALONE_TIMEOUT;
        while Instant::now() < deadline {
            // The node reports its term a moment later than its liveness.
            if let Some(status) = status(&self.lab, node).await
                && status["term"].as_u64().unwrap_or(0) > 0
            {
                return Some(end_of(&status));
            }
            // Only the state of the process is read, because its exit status can be read only once
            // and is needed later.
            if !self.lab.runs(node) {
                return None;
            }
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
        None
    }

    /// Waits for the result of starting a node.
    async fn judged(&self, node: u64, since: u64) -> Result<Outcome, String> {
        let deadline = Instant::now() + JUDGE_TIMEOUT;
        let began = Instant::now();
        loop {
            if let Some(exit) = self.lab.exited(node, Duration::from_millis(20)).await {
                if exit.success() {
                    return Err(format!("it exited successfully: {}", self.lab.output_since(node, since)));
                }
                return Ok(Outcome::Refused);
            }
            let output = || self.lab.output_since(node, since);
            if is_ready(&self.lab, node).await {
                let rebuilt = output().contains("rows_damaged") || output().contains("rows_rebuilt");
                return Ok(if rebuilt { Outcome::Rebuilt } else { Outcome::Served });
            }
            let is_shunned =
                ["wiped", "forgot", "removed from the cluster", "belongs to", "new id", "not let this one in"];
            if began.elapsed() > SHUNNED_AFTER && is_shunned.iter().any(|word| output().contains(word)) {
                return Ok(Outcome::Shunned);
            }
            if Instant::now() > deadline {
                let ready = get(&self.lab, node, "/readyz", &[]).await;
                return Err(format!("neither serves nor refuses within {JUDGE_TIMEOUT:?}: {ready:?}: {}", output()));
            }
        }
    }

    /// Reads every order from the node, and verifies a stopped copy of it. Damaged data must be
    /// correct or reported. Returns how it was found, if it was.
    async fn read_through(&mut self, node: u64, since: u64) -> Result<Option<String>, String> {
        let closed = self.shopper.gate.clone().write_owned().await;
        let (promised, index) = self.shopper.with_ledger(|ledger| {
            let numbers: std::collections::BTreeSet<String> = ledger.orders.values().cloned().collect();
            (numbers, ledger.index)
        });
        let mut read = orders_on(&self.lab, &self.shopper, node, index).await;
        if read.is_ok()
            && let Err(error) = feed_read(&self.lab, node, index).await
        {
            read = Err(error);
        }
        drop(closed);
        match read {
            Ok(held) if held == promised => {}
            Ok(held) => return Err(format!("it returns {} orders of {}", held.len(), promised.len())),
            Err(error) => {
                // It first transfers leadership and waits until its peers confirm it.
                let exited = self.lab.exited(node, LEAVE_TIMEOUT).await;
                let output = self.lab.output_since(node, since);
                let line = output.lines().rfind(|line| !line.contains("INFO")).unwrap_or_default().to_owned();
                if output.contains("panicked") {
                    return Err(format!("it panics on damaged data: {output}"));
                }
                if exited.is_none() {
                    return Err(format!("it continues although it cannot read: {error}"));
                }
                return Ok(Some(line));
            }
        }
        if !self.lab.stop(node).await {
            return Err(format!("it does not stop: {}", tail(&self.lab, node)));
        }
        let (good, output) = self.lab.verify(node).await;
        if good {
            self.lab.start(node)?;
            return Ok(None);
        }
        if output.contains("panicked") {
            return Err(format!("verify panics: {output}"));
        }
        Ok(Some(format!("agora verify: {}", output.trim())))
    }

    /// Repairs the cluster.
    async fn repair(&mut self, node: u64, outcome: Outcome, kept: &Path, report: &mut Report) -> Result<(), String> {
        match outcome {
            Outcome::Served | Outcome::Rebuilt => {}
            Outcome::FoundLater => {
                // Its log is undamaged and is kept. The rows are fetched again.
                self.lab.kill(node);
                for dir in super::corrupt::generations(&self.lab.data_dir(node))? {
                    fs::remove_dir_all(&dir).map_err(|error| error.to_string())?;
                }
                self.lab.start(node)?;
            }
            Outcome::Refused | Outcome::Shunned => {
                self.lab.kill(node);
                self.refusals += 1;
                if self.refusals.is_multiple_of(3) {
                    self.replace(node).await?;
                    report.replaced += 1;
                } else {
                    copy_tree(kept, &self.lab.data_dir(node))?;
                    self.lab.start(node)?;
                }
            }
        }
        let nodes = self.nodes();
        settled(&self.lab, &nodes, SETTLE_TIMEOUT).await?;
        orders_kept(&self.lab, &self.shopper, &mut self.digests, &nodes).await
    }

    /// Replaces a node as described in the manual: a node with a new id is added and promoted, and
    /// the lost one removed.
    async fn replace(&mut self, lost: u64) -> Result<(), String> {
        let new = self.next_id;
        self.next_id += 1;
        self.lab.prepare_joiner(new)?;
        self.lab.start(new)?;
        let member = json!({"id": new, "peer": self.lab.peer(new), "http": self.lab.http(new)});
        let via: Vec<u64> = self.nodes().into_iter().filter(|node| *node != lost && *node != new).collect();
        self.administer(&via, "POST", "/api/v2/cluster/members", Some(&member)).await?;
        self.administer(&via, "POST", &format!("/api/v2/cluster/members/{new}/promote"), Some(&json!({}))).await?;
        self.administer(&via, "DELETE", &format!("/api/v2/cluster/members/{lost}"), None).await?;
        self.lab.forget(lost);
        Ok(())
    }

    async fn administer(&self, via: &[u64], method: &str, path: &str, body: Option<&Value>) -> Result<(), String> {
        let deadline = Instant::now() + SETTLE_TIMEOUT;
        let mut turn = 0;
        loop {
            let address = self.lab.http(via[turn % via.len()]);
            let answer = send(&address, method, path, &[], body, Duration::from_secs(10)).await;
            match answer {
                Ok(reply) if reply.status < 300 => return Ok(()),
                _ if Instant::now() > deadline => return Err(format!("{method} {path}: {answer:?}")),
                _ => tokio::time::sleep(Duration::from_millis(100)).await,
            }
            turn += 1;
        }
    }

    /// Damages all nodes at once. Returns `None` if the case was not possible.
    async fn damage_all(&mut self, case: &Case) -> Result<Option<(String, Outcome, String)>, String> {
        let nodes = self.nodes();
        let since: Vec<u64> = nodes.iter().map(|node| self.lab.output_bytes(*node)).collect();
        let mut closed = None;
        if case.wants_tail() {
            closed = Some(self.shopper.gate.clone().write_owned().await);
            ripe::tail(&self.lab, &self.shopper, &nodes).await?;
        }
        let mut purged = Vec::new();
        for node in &nodes {
            let status = status(&self.lab, *node).await.unwrap_or_default();
            purged.push(status["purged_index"].as_u64().unwrap_or(0));
        }
        drop(closed);
        // While buyers are active.
        tokio::time::sleep(BUSY_AGAIN).await;
        for node in &nodes {
            self.lab.kill(*node);
        }
        let mut done = Vec::new();
        for node in &nodes {
            copy_tree(&self.lab.data_dir(*node), &self.aside("kept", *node))?;
            if let Ok(what) = (case.damage)(&self.site(*node)) {
                done.push(what);
            }
        }
        let made = done.len() == nodes.len();
        let mut ends = Vec::new();
        for (node, purged) in nodes.iter().zip(purged) {
            ends.push((purged, consistent_to(&self.lab.data_dir(*node))?));
        }
        for node in &nodes {
            self.lab.start(*node)?;
        }
        let deadline = Instant::now() + JUDGE_TIMEOUT;
        let mut refused = Vec::new();
        let may_refuse = case.may_refuse(&ends);
        let mut restarts = 0;
        loop {
            for (node, since) in nodes.iter().zip(&since) {
                // `settled` may have taken the exit status.
                let has_exited = self.lab.left(*node).is_some() || self.lab.pid(*node).is_none();
                if has_exited && !refused.contains(node) {
                    let output = self.lab.output_since(*node, *since);
                    // Rows with damage are discarded at the next start, and rebuilt from a complete
                    // log.
                    if !may_refuse && restarts < RESTARTS_MAX && tail(&self.lab, *node).contains("its rows are damaged")
                    {
                        restarts += 1;
                        self.lab.start(*node)?;
                        continue;
                    }
                    refused.push(*node);
                    clear_refusal(&output)?;
                }
            }
            if refused.is_empty() && settled(&self.lab, &nodes, Duration::from_millis(100)).await.is_ok() {
                break;
            }
            if refused.len() == nodes.len() || Instant::now() > deadline {
                break;
            }
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
        let outcome = if refused.is_empty() { Outcome::Served } else { Outcome::Refused };
        if let Some(node) = refused.first().filter(|_| made && !may_refuse) {
            let output = tail(&self.lab, *node);
            return Err(format!(
                "{done:?}: nodes {refused:?} refuse to start, although their logs contain everything that their rows lack (purged up \
                 to, rows up to: {ends:?}): {output}"
            ));
        }
        let output = self.lab.output_since(nodes[0], since[0]);
        let line = output.lines().rfind(|line| !line.contains("INFO") && !line.trim().is_empty()).unwrap_or_default();
        let line: String = line.chars().take(400).collect();
        if !refused.is_empty() {
            for node in &nodes {
                self.lab.kill(*node);
                copy_tree(&self.aside("kept", *node), &self.lab.data_dir(*node))?;
                self.lab.start(*node)?;
            }
        }
        settled(&self.lab, &nodes, SETTLE_TIMEOUT).await.map_err(|what| format!("{done:?}: {outcome:?}: {what}"))?;
        let kept = orders_kept(&self.lab, &self.shopper, &mut self.digests, &nodes).await;
        kept.map_err(|what| format!("{done:?}: {outcome:?}: {what}"))?;
        // Damaged tables that were not read yet are restored, because otherwise no node could send
        // rows to the others. Then the rows of one node after the other are rebuilt.
        for node in &nodes {
            self.lab.kill(*node);
        }
        for node in &nodes {
            restore_tables(&self.aside("kept", *node), &self.lab.data_dir(*node))?;
            self.lab.start(*node)?;
        }
        settled(&self.lab, &nodes, SETTLE_TIMEOUT).await?;
        for node in &nodes {
            self.lab.kill(*node);
            for dir in super::corrupt::generations(&self.lab.data_dir(*node))? {
                fs::remove_dir_all(&dir).map_err(|error| error.to_string())?;
            }
            self.lab.start(*node)?;
            settled(&self.lab, &nodes, SETTLE_TIMEOUT).await?;
        }
        Ok(made.then(|| (done.join("; "), outcome, line)))
    }

    async fn end(&mut self) -> Result<(), String> {
        if let Some(crowd) = self.crowd.take() {
            crowd.leave().await;
        }
        let nodes = self.nodes();
        settled(&self.lab, &nodes, SETTLE_TIMEOUT).await?;
        all_is_there(&self.lab, &self.shopper, &mut self.digests, &nodes).await?;
        verified(&self.lab, &nodes).await
    }
}

/// Restores the tables that are still in use. Tables are never changed, so an old copy is
/// identical.
fn restore_tables(kept: &Path, data: &Path) -> Result<(), String> {
    for generation in super::corrupt::generations(kept)? {
        let name = generation.file_name().ok_or("a generation without a name")?;
        if data.join(name).is_dir() {
            copy_over(&generation, &data.join(name), false)?;
            // The mark for damaged rows is no longer valid.
            match fs::remove_file(data.join(name).join("damaged")) {
                Err(error) if error.kind() != std::io::ErrorKind::NotFound => return Err(error.to_string()),
                _ => {}
            }
        }
    }
    Ok(())
}

/// Copies the files below directories named `tables` that exist in both places.
fn copy_over(from: &Path, to: &Path, inside: bool) -> Result<(), String> {
    let describe = |error: std::io::Error| format!("{}: {error}", from.display());
    for entry in fs::read_dir(from).map_err(describe)? {
        let entry = entry.map_err(describe)?;
        let (from, to) = (entry.path(), to.join(entry.file_name()));
        if from.is_dir() && to.is_dir() {
            copy_over(&from, &to, inside || entry.file_name() == "tables")?;
        } else if inside && to.is_file() {
            fs::copy(&from, &to).map_err(|error| format!("{}: {error}", to.display()))?;
        }
    }
    Ok(())
}

fn end_of(status: &Value) -> End {
    (status["last_log_index"].as_u64().unwrap_or(0), status["term"].as_u64().unwrap_or(0))
}

fn has_read_damaged_rows(output: &str) -> bool {
    let reasons = ["its rows are damaged", "rebuilds its rows at the next start"];
    output.lines().any(|line| line.starts_with("agora:") && reasons.iter().any(|reason| line.contains(reason)))
}

/// Checks that a refusal to start says in a few lines what is damaged and what to do, and is no
/// panic.
fn clear_refusal(output: &str) -> Result<(), String> {
    let lines: Vec<&str> = output.lines().filter(|line| line.starts_with("agora:")).collect();
    let what = ["log", "rows", "data directory", "snapshot"];
    let advice = [
        "new id",
        "start it",
        "start another",
        "start the",
        "check the",
        "remove the",
        "never copy",
        "this release reads",
        "needs a peer",
        "rebuilds its rows at the next start",
    ];
    let has = |words: &[&str]| lines.iter().any(|line| words.iter().any(|word| line.contains(word)));
    if output.contains("panicked") {
        return Err(format!("the node panics: {output}"));
    }
    if lines.len() > LINES_MAX || !has(&what) || !has(&advice) {
        return Err(format!("the message does not say what is damaged and what to do: {output}"));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_seed_decides_the_order_and_a_text_selects_cases() {
        let args = |seed, only: Option<&str>| Args {
            program: NodeProgram::agora("agora"),
            dir: PathBuf::new(),
            seed,
            wall: Duration::ZERO,
            only: only.map(str::to_owned),
        };
        let titles = |args: &Args| order(args).into_iter().map(|(case, even)| (case.title(), even)).collect::<Vec<_>>();
        assert_eq!(titles(&args(3, None)), titles(&args(3, None)));
        assert_ne!(titles(&args(3, None)), titles(&args(4, None)));
        let selected = titles(&args(3, Some("checksum")));
        assert!(!selected.is_empty() && selected.iter().all(|(title, _)| title.contains("checksum")));
        // Cases are taken from the end, and those with the same kind of cluster are adjacent.
        let scopes: Vec<bool> =
            order(&args(3, None)).iter().map(|(case, _)| case.scope == Scope::AllWithWholeLogs).collect();
        assert!(scopes.is_sorted() && scopes.contains(&true) && scopes.contains(&false));
    }

    #[test]
    fn an_unclear_refusal_is_a_finding() {
        clear_refusal("agora: node 1 cannot start on /d: the log is damaged; add it again with a new id").unwrap();
        for unclear in [
            "",
            "agora: no",
            "agora: the log is damaged",
            "thread main panicked at\nagora: the log is damaged: add it with a new id",
        ] {
            assert!(clear_refusal(unclear).is_err(), "{unclear}");
        }
    }
}
