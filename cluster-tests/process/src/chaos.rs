//! Attacks on real processes for a given time, in batches with a cluster of their own.
//!
//! A batch is a run of [`agora_scenario::runner`] with many rounds of faults. All checkers judge it
//! before the next one begins, so histories stay small and a failure names a short run that
//! reproduces it. Batch `n` of seed `s` is batch 0 of seed `s + n`, so the command that repeats a
//! failure runs only that batch.

use std::{
    collections::BTreeMap,
    fmt::Write as _,
    fs,
    path::{Path, PathBuf},
    sync::Arc,
    time::{Duration, Instant},
};

use agora_checkers::Checked;
use agora_history::{Fault, Role, RunData, RunDir};
use agora_scenario::{
    admin::{Admin, STATUS_TIMEOUT},
    cluster::{Act, Cluster},
    invariants::{self, NodeSettings, Scenario, Size},
    nemesis::{self, Campaign},
    report::Summary,
    runner::{self, Plan},
    schedule::{Calm, Nemesis},
    workloads::{Catalogue, Kind, Load},
};

use crate::{
    Inside, NodeProgram, Overrides, Processes, Settings, exits,
    net::RECEIVERS_ADDRESS,
    payment_app::{IN_RESPONSES, WithPaymentApp},
    receivers::Receivers,
    reports,
};

/// Minimum duration of a batch.
const BATCH_MIN: Duration = Duration::from_secs(20);
/// Estimated time of a batch outside its attacks, for the first one: start, settling, collection
/// and checks.
const OVERHEAD: Duration = Duration::from_secs(20);
/// Maximum time until a new cluster has a leader.
const CREATE_MAX: Duration = Duration::from_secs(60);
/// The checker that judges all rounds together, because a single batch may never hit a leader.
const OVER_ALL: &str = "C11";
/// Minimum number of rounds after which an attack must have hit a leader and a follower with
/// requests in flight. An attack that should have had this many rounds, and had none, is a finding.
const ROUNDS_TO_COVER: usize = 6;
/// Number of rounds after which every attack must have hit both, however rare it was.
const ROUNDS_OF_A_LONG_RUN: usize = 230;

#[derive(Clone, Debug)]
pub struct ChaosArgs {
    /// Total time.
    pub time: Duration,
    pub seed: u64,
    /// Attacks by name, or `calm`. If empty, those of the scenario, or all.
    pub nemeses: Vec<String>,
    /// Founding nodes of each cluster. With 0, three, or five for every fifth seed.
    pub nodes: u64,
    /// One of [`invariants::all`] or of [`MIXES`], or workloads joined by `+`. If empty, the seed
    /// decides.
    pub scenario: String,
    /// Time of the attacks in a batch.
    pub batch: Duration,
    /// Also keep histories and disks of batches that passed.
    pub keep: bool,
    pub dir: PathBuf,
    pub program: NodeProgram,
    /// The last release, to which N14 returns nodes. It creates the clusters of every second seed,
    /// or of all seeds if N14 was requested: the last release does not support the feature level of
    /// a cluster that the new release creates.
    pub other: Option<NodeProgram>,
    /// Applied after [`Settings::usual`].
    pub overrides: Overrides,
    /// A Python with DuckDB, which then recomputes the reports after each batch.
    pub duckdb: Option<PathBuf>,
    /// Whether an app collects the payments in place of the mock provider.
    pub payment_app: bool,
}

impl ChaosArgs {
    pub fn new(program: NodeProgram) -> ChaosArgs {
        ChaosArgs {
            time: Duration::from_secs(300),
            seed: 1,
            nemeses: Vec::new(),
            nodes: 0,
            scenario: String::new(),
            batch: Duration::from_secs(60),
            keep: false,
            dir: PathBuf::from("target/chaos"),
            program,
            other: None,
            overrides: Overrides::none(),
            duckdb: None,
            payment_app: false,
        }
    }
}

#[derive(Clone, Debug, Default)]
pub struct ChaosReport {
    pub summary: Summary,
    /// The command that repeats each failed batch.
    pub again: Vec<String>,
    /// Directories of failed batches.
    pub kept: Vec<PathBuf>,
    /// Attacks that were not possible in full here, and what was missing.
    pub left_out: Vec<String>,
    pub batches: u64,
    /// Packets between the machines: total, lost, delayed, duplicated.
    pub packets: [u64; 4],
}

/// Workload, number of clients, and pause of each client in milliseconds.
type Mix = &'static [(Kind, u32, u64)];

/// Workloads for any attack, by name.
pub const MIXES: &[(&str, Mix)] = &[
    (
        "everything",
        &[
            (Kind::Rush, 8, 4),
            (Kind::Baskets, 5, 8),
            (Kind::Payments, 5, 8),
            (Kind::Storm, 4, 10),
            (Kind::Receiving, 3, 20),
            (Kind::Feed, 2, 30),
            (Kind::Reads, 6, 8),
        ],
    ),
    ("bulk", &[(Kind::Bulk, 4, 20), (Kind::Rush, 6, 5), (Kind::Reads, 2, 20)]),
];

/// The workloads of a batch, which also decide the configuration of the nodes.
enum Loads {
    /// A promise with its own workloads and attacks.
    Promise(Box<Scenario>),
    Mixed(Vec<Load>),
}

impl Loads {
    fn named(scenario: &str) -> Result<Loads, String> {
        if let Some(promise) = invariants::by_name(scenario) {
            return Ok(Loads::Promise(Box::new(promise)));
        }
        let load = |(kind, clients, pace_ms)| Load::new(kind, clients, Duration::from_millis(pace_ms));
        if let Some((_, mix)) = MIXES.iter().find(|(name, _)| *name == scenario) {
            return Ok(Loads::Mixed(mix.iter().copied().map(load).collect()));
        }
        let wrong = |name: &str| format!("no scenario {name:?}: {}, or workloads as in W1+W7", names().join(", "));
        let kinds = scenario.split('+').map(|name| Kind::named(name.trim()).ok_or_else(|| wrong(name)));
        kinds.map(|kind| Ok(load((kind?, 10, 5)))).collect::<Result<_, _>>().map(Loads::Mixed)
    }

    /// Returns whether the last release cannot create the cluster, because its feature level has no
    /// disputes, corrected orders, actors or agents. N14 is then a rolling restart.
    fn need_newest_level(&self) -> bool {
        let loads = match self {
            Loads::Promise(promise) => &(promise.loads)(Size::Simulation),
            Loads::Mixed(loads) => loads,
        };
        loads.iter().any(|load| matches!(load.kind, Kind::ApiKeys | Kind::Books | Kind::Agents))
    }

    fn overrides(&self) -> Overrides {
        let settings = match self {
            Loads::Promise(promise) => promise.settings,
            // Long enough to pay, and short enough to expire during a run.
            Loads::Mixed(_) => NodeSettings { order_ttl_ms: Some(4_000), ..NodeSettings::default() },
        };
        let given = [
            ("shop", "order_ttl_ms", settings.order_ttl_ms),
            ("shop", "admission_max", settings.admission_max),
            ("raft", "log_bytes_max", settings.log_bytes_max),
            ("raft", "snapshot_log_bytes", settings.snapshot_log_bytes()),
        ];
        given.into_iter().fold(Overrides::none(), |all, (section, key, value)| match value {
            Some(value) => all.set(section, key, i64::try_from(value).unwrap_or(i64::MAX)),
            None => all,
        })
    }
}

/// Returns the names of all scenarios.
pub fn names() -> Vec<&'static str> {
    invariants::all().iter().map(|scenario| scenario.name).chain(MIXES.iter().map(|(name, _)| *name)).collect()
}

/// Attacks until the time is over or a promise is broken, and reports progress on standard error.
/// Needs a runtime with several threads.
///
/// # Errors
/// An unknown name, or a machine that cannot be created.
pub async fn chaos(inside: Inside, args: &ChaosArgs) -> Result<ChaosReport, String> {
    let began = Instant::now();
    let mut report = ChaosReport::default();
    let mut faults = Vec::new();
    let mut due = Due::default();
    let mut overhead = OVERHEAD;
    while report.again.is_empty() {
        let left = args.time.saturating_sub(began.elapsed());
        let chaos = args.batch.min(left.saturating_sub(overhead));
        // The first batch runs however short the time is.
        if report.batches > 0 && chaos < BATCH_MIN {
            break;
        }
        let batch = Batch::new(args, report.batches, chaos.max(BATCH_MIN.min(args.batch)));
        let begun = Instant::now();
        let outcome = batch.run(inside, &mut report).await?;
        overhead = begun.elapsed().saturating_sub(batch.chaos).max(Duration::from_secs(5));
        report.batches += 1;
        due.add(&outcome.attacks, outcome.faults.len());
        faults.extend(outcome.faults);
        eprintln!("{}, {} s in all", outcome.line, begun.elapsed().as_secs());
    }
    // An aborted batch is reported with its own error.
    if report.again.is_empty() {
        if args.nemeses.is_empty() && args.scenario.is_empty() && faults.len() >= ROUNDS_OF_A_LONG_RUN {
            due.add(&nemesis::all().iter().map(|attack| attack.name()).collect::<Vec<_>>(), 0);
        }
        for missed in due.missed(&faults) {
            report.summary.find(missed);
        }
    }
    cover(&mut report, args, faults);
    report.summary.judge_all();
    Ok(report)
}

/// The number of rounds that each attack should have had, since the attacks of a batch take turns.
#[derive(Debug, Default)]
struct Due(BTreeMap<&'static str, f64>);

impl Due {
    /// Adds a batch with `rounds` rounds of these attacks.
    fn add(&mut self, attacks: &[&'static str], rounds: usize) {
        for attack in attacks {
            *self.0.entry(attack).or_default() += rounds as f64 / attacks.len() as f64;
        }
    }

    /// Returns the attacks that should have come but did not.
    fn missed(&self, faults: &[Fault]) -> Vec<String> {
        if faults.is_empty() && !self.0.is_empty() {
            return vec![format!("{OVER_ALL}: vacuous: none of {} attacks came", self.0.len())];
        }
        let is_long = faults.len() >= ROUNDS_OF_A_LONG_RUN;
        let never = |attack: &str| !faults.iter().any(|fault| fault.nemesis == attack);
        let due = self.0.iter().filter(|(_, rounds)| is_long || **rounds >= ROUNDS_TO_COVER as f64);
        let missed = due.filter(|(attack, _)| never(attack));
        missed
            .map(|(attack, _)| format!("{OVER_ALL}: vacuous: {attack} never came, in {} rounds", faults.len()))
            .collect()
    }
}

/// Returns the attacks that must have hit both leaders and followers with requests in flight: those
/// with enough rounds, and in a long run all that hit members.
fn to_cover(faults: &[Fault]) -> Vec<&str> {
    let mut rounds: BTreeMap<&str, (usize, bool)> = BTreeMap::new();
    for fault in faults {
        let (count, hits_members) = rounds.entry(&fault.nemesis).or_default();
        *count += 1;
        *hits_members |= fault.targets.iter().any(|target| target.role != Role::Neither);
    }
    let is_long = faults.len() >= ROUNDS_OF_A_LONG_RUN;
    let is_due = |(count, hits_members): &(usize, bool)| *count >= ROUNDS_TO_COVER || (is_long && *hits_members);
    rounds.into_iter().filter(|(_, seen)| is_due(seen)).map(|(nemesis, _)| nemesis).collect()
}

/// Checks over all batches that every attack hit leaders and followers with requests in flight.
fn cover(report: &mut ChaosReport, args: &ChaosArgs, faults: Vec<Fault>) {
    let declared = to_cover(&faults);
    let settings = BTreeMap::from([("nemeses".to_owned(), declared.join(","))]);
    let run = agora_history::Run { harness: "processes".to_owned(), seed: args.seed, settings, ..Default::default() };
    let all = RunData { run, faults, ..RunData::default() };
    for verdict in agora_checkers::all().iter().map(|checker| checker(&all)) {
        if verdict.checker == OVER_ALL {
            let mut only = Summary::default();
            only.add(&RunData { run: all.run.clone(), ..RunData::default() }, &[verdict]);
            only.scenarios.clear();
            only.seeds.clear();
            report.summary.merge(only);
        }
    }
}

struct Batch<'a> {
    args: &'a ChaosArgs,
    seed: u64,
    scenario: String,
    nodes: u64,
    chaos: Duration,
    dir: PathBuf,
}

struct Outcome {
    /// The planned attacks.
    attacks: Vec<&'static str>,
    faults: Vec<Fault>,
    line: String,
}

impl Batch<'_> {
    fn new(args: &ChaosArgs, number: u64, chaos: Duration) -> Batch<'_> {
        let seed = args.seed.wrapping_add(number);
        // Chosen by the seed, so that the seed alone reproduces the batch.
        let names: Vec<&str> = match args.nemeses.as_slice() {
            [] => names(),
            _ => MIXES.iter().map(|(name, _)| *name).collect(),
        };
        // Each pass begins one later, so that no scenario is tied to one release or number of nodes.
        let count = names.len() as u64;
        let by_seed = || names[((seed % count + seed / count) % count) as usize].to_owned();
        let scenario = if args.scenario.is_empty() { by_seed() } else { args.scenario.clone() };
        let nodes = match args.nodes {
            0 if seed % 5 == 4 => 5,
            0 => 3,
            given => given,
        };
        let dir = args.dir.join(format!("seed-{seed}"));
        Batch { args, seed, scenario, nodes, chaos, dir }
    }

    /// Returns the command that repeats this batch.
    fn again(&self) -> String {
        let seconds = self.chaos.as_secs().max(1);
        // Rounded up, because the batch would be shorter with too little time.
        let tenths = (seconds + OVERHEAD.as_secs()).div_ceil(6);
        let mut line = format!(
            "cargo run -p agora-cluster-tests -- chaos --seed {} --scenario {} --nodes {} --minutes {}.{} --batch-seconds {seconds}",
            self.seed,
            self.scenario,
            self.nodes,
            tenths / 10,
            tenths % 10,
        );
        // The program that runs the attack is also the node, unless another one was given.
        if self.args.program.prefix.is_empty() {
            let _ = write!(line, " --agora {}", quoted(&self.args.program.exe));
        }
        match &self.args.other {
            Some(other) => line.push_str(&format!(" --other-agora {}", quoted(&other.exe))),
            None => line.push_str(" --no-other-agora"),
        }
        if self.args.payment_app {
            line.push_str(" --payment-app");
        }
        if let Some(python) = &self.args.duckdb {
            let _ = write!(line, " --duckdb {}", quoted(python));
        }
        for nemesis in &self.args.nemeses {
            let _ = write!(line, " --nemesis {nemesis}");
        }
        line
    }

    fn plan(&self, loads: Loads, nemesis: Arc<dyn Nemesis>) -> Plan {
        let mut plan = match loads {
            Loads::Promise(promise) => promise.plan_with(self.seed, Size::Real(self.chaos), nemesis),
            Loads::Mixed(loads) => {
                let bulk = if loads.iter().any(|load| load.kind == Kind::Bulk) { 20 } else { 0 };
                let catalogue = Catalogue { bulk, ..Catalogue::default() };
                Plan { catalogue, loads, ..Plan::new(&self.scenario, self.seed, nemesis, self.chaos) }
            }
        };
        plan.stream = Some(self.dir.join("stream.jsonl"));
        plan
    }

    async fn run(&self, inside: Inside, report: &mut ChaosReport) -> Result<Outcome, String> {
        match fs::remove_dir_all(&self.dir) {
            Err(error) if error.kind() != std::io::ErrorKind::NotFound => {
                return Err(format!("{}: {error}", self.dir.display()));
            }
            _ => {}
        }
        let loads = Loads::named(&self.scenario)?;
        let cluster = Arc::new(Processes::prepare(inside, self.settings(&loads))?);
        create(&cluster, self.other().is_some()).await?;
        let receivers = self.has_receivers(&loads).then(|| Receivers::start(RECEIVERS_ADDRESS));
        if let Some(receivers) = &receivers {
            receivers.subscribe(&*cluster).await?;
        }
        let mut attacked: Arc<dyn Cluster> = cluster.clone();
        if self.args.payment_app {
            attacked = WithPaymentApp::start(attacked, RECEIVERS_ADDRESS).await?;
        }
        reports::start(&cluster).await?;
        let (nemesis, attacks) = self.nemesis(&loads, &cluster, report)?;
        let plan = self.plan(loads, nemesis);
        let ended = runner::run(attacked, &plan).await;
        let mut of_messages = Vec::new();
        if let Some(mut receivers) = receivers
            && let Some(feed) = ended.as_ref().ok().and_then(|data| data.feeds.values().next())
        {
            if self.args.payment_app {
                receivers.renamed = &IN_RESPONSES;
            }
            of_messages.extend(receivers.judge(feed).await);
        }
        // After the messages, because this restarts a node, and downloads add to the log.
        let of_reports = match &ended {
            Ok(data) => reports::check(&cluster, &data.finals.nodes, self.args.duckdb.as_deref()).await.err(),
            Err(_) => None,
        };
        let carried = cluster.carried();
        for (sum, more) in report.packets.iter_mut().zip([carried.packets, carried.lost, carried.late, carried.doubled])
        {
            *sum += more;
        }
        let evidence = cluster.evidence();
        let run_dir = cluster.dir().to_owned();
        let closed = tokio::task::spawn_blocking(move || (cluster.exits(), cluster.bug_reports()));
        let (left, bug_reports) = closed.await.map_err(|error| error.to_string())?;
        let (mut data, broken) = match ended {
            Ok(data) => (data, None),
            Err(failed) => {
                let error = format!("{}: {}", failed.phase, failed.why);
                let _ = fs::write(run_dir.join("evidence.txt"), &failed.evidence);
                (*failed.data, Some(error))
            }
        };
        data.run.settings.extend(self.other().map(|_| (agora_history::Run::UPGRADING.to_owned(), true.to_string())));
        let judged = tokio::task::spawn_blocking(move || -> (Vec<Checked>, RunData) {
            (agora_checkers::all().into_iter().map(|checker| checker(&data)).collect(), data)
        });
        let (mut verdicts, data) = judged.await.map_err(|error| format!("a checker panicked: {error}"))?;
        verdicts.retain(|verdict| verdict.checker != OVER_ALL);
        verdicts.extend(of_messages);
        let mut summary = Summary::default();
        // An aborted run has not collected the final data, so the checkers would report missing
        // data.
        summary.add(&data, if broken.is_some() { &[] } else { &verdicts });
        if let Some(error) = broken.or(of_reports) {
            summary.find(format!("run (seed {}): {error}", self.seed));
        }
        let voters = usize::try_from(self.nodes).unwrap_or(usize::MAX);
        for finding in
            exits::unexplained(&left, &data.faults, voters).into_iter().chain(exits::describe_bugs(&bug_reports))
        {
            summary.find(format!("run (seed {}): {finding}", self.seed));
        }
        let found = summary.findings_total;
        let line = format!(
            "batch {}: seed {}, {}, {} rounds, {} operations, {} acknowledged, {} unknown, {} nodes stopped by themselves, {}",
            report.batches,
            self.seed,
            self.scenario,
            summary.rounds(),
            summary.operations,
            summary.acknowledged,
            summary.unknown,
            left.len(),
            if found == 0 { "all promises kept".to_owned() } else { format!("{found} FINDINGS") }
        );
        if found > 0 {
            for finding in &summary.findings {
                eprintln!("{finding}");
            }
            eprintln!("kept in {}; again: {}", run_dir.display(), self.again());
            report.again.push(self.again());
            report.kept.push(run_dir.clone());
            let _ = fs::write(run_dir.join("nodes.txt"), evidence);
        }
        if found > 0 || self.args.keep {
            RunDir::new(run_dir.join("history")).write(&data).map_err(|error| error.to_string())?;
        } else {
            fs::remove_dir_all(&run_dir).map_err(|error| format!("{}: {error}", run_dir.display()))?;
        }
        report.summary.merge(summary);
        Ok(Outcome { attacks, faults: data.faults, line })
    }

    /// Returns the last release if it creates this cluster.
    fn other(&self) -> Option<&NodeProgram> {
        let is_requested = self.args.nemeses.iter().any(|nemesis| nemesis.eq_ignore_ascii_case("N14"));
        let is_able =
            || !self.args.payment_app && !Loads::named(&self.scenario).is_ok_and(|loads| loads.need_newest_level());
        self.args.other.as_ref().filter(|_| (is_requested || self.seed.is_multiple_of(2)) && is_able())
    }

    /// Returns whether the cluster sends webhooks and mail. One that the last release creates cannot.
    fn has_receivers(&self, loads: &Loads) -> bool {
        self.other().is_none() && matches!(loads, Loads::Promise(promise) if promise.checkers.contains(&"C14"))
    }

    fn settings(&self, loads: &Loads) -> Settings {
        let mut settings = Settings::new(&self.dir, self.args.program.clone());
        let grows = self.args.nemeses.iter().any(|name| nemesis::begins_alone(name));
        settings.nodes = if grows { 1 } else { self.nodes };
        settings.seed = self.seed;
        settings.other = self.other().cloned();
        settings.new_keys = reports::overrides();
        settings.overrides = loads.overrides().and(&self.args.overrides);
        if self.has_receivers(loads) || self.args.payment_app {
            settings.overrides = Receivers::overrides().and(&settings.overrides);
        }
        settings
    }

    fn nemesis(
        &self,
        loads: &Loads,
        cluster: &Arc<Processes>,
        report: &mut ChaosReport,
    ) -> Result<(Arc<dyn Nemesis>, Vec<&'static str>), String> {
        let names: Vec<&str> = match (self.args.nemeses.as_slice(), loads) {
            ([one], _) if one.eq_ignore_ascii_case("calm") => Vec::new(),
            ([], Loads::Promise(promise)) => promise.attacks.to_vec(),
            ([], Loads::Mixed(_)) => nemesis::all().iter().map(|attack| attack.name()).collect(),
            (given, _) => given.iter().map(String::as_str).collect(),
        };
        if names.is_empty() {
            return Ok((Arc::new(Calm), Vec::new()));
        }
        let campaign = Campaign::of(&names)?.from_turn(self.seed % 2);
        for attack in campaign.attacks() {
            let (needed, wanted) = nemesis::missing(&**attack, &**cluster);
            if !needed.is_empty() {
                return Err(format!("{} cannot be made here: {needed:?}", attack.name()));
            }
            let note = format!("{}: {wanted:?}", attack.name());
            // N14 needs the last release, which takes part in the clusters of other seeds.
            if !wanted.is_empty() && self.args.other.is_none() && !report.left_out.contains(&note) {
                report.left_out.push(note);
            }
        }
        let attacks = campaign.attacks().iter().map(|attack| attack.name()).collect();
        Ok((Arc::new(campaign), attacks))
    }
}

/// Starts all nodes. With `upgraded`, the last release creates the cluster and is then replaced on
/// every node.
async fn create(cluster: &Arc<Processes>, upgraded: bool) -> Result<(), String> {
    for node in cluster.nodes() {
        if upgraded {
            cluster.act(Act::SwapBinary(node)).await?;
        }
        cluster.act(Act::Start(node)).await?;
    }
    if !upgraded {
        return Ok(());
    }
    wait_for_first_entry(cluster).await?;
    for node in cluster.nodes() {
        cluster.act(Act::Stop(node)).await?;
        cluster.act(Act::SwapBinary(node)).await?;
        cluster.act(Act::Start(node)).await?;
    }
    Ok(())
}

/// Waits until a leader has written the first entry, which contains the feature level.
async fn wait_for_first_entry(cluster: &Arc<Processes>) -> Result<(), String> {
    let admin = Admin::new(cluster.clone());
    let until = Instant::now() + CREATE_MAX;
    while Instant::now() < until {
        for node in cluster.nodes() {
            let status = admin.ask(node, http::Method::GET, "/api/v2/cluster/status", None, STATUS_TIMEOUT).await;
            if status.is_ok_and(|(_, status)| status["reign"].is_u64()) {
                return Ok(());
            }
        }
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
    Err(format!("the last release has no leader after {CREATE_MAX:?}\n{}", cluster.evidence()))
}

/// Quotes a path for the shell.
fn quoted(path: &Path) -> String {
    let path = path.display().to_string();
    let is_plain = |letter: char| letter.is_alphanumeric() || "/._-+=:,@".contains(letter);
    if path.chars().all(is_plain) { path } else { format!("'{}'", path.replace('\'', r"'\''")) }
}

/// Removes a directory with the results of earlier runs.
///
/// # Errors
/// Those of the file system.
pub fn clear(dir: &Path) -> std::io::Result<()> {
    for entry in fs::read_dir(dir)? {
        let entry = entry?;
        if entry.file_name().to_string_lossy().starts_with("seed-") {
            fs::remove_dir_all(entry.path())?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_scenario_has_workloads_and_a_wrong_name_is_an_error() {
        for name in names() {
            assert!(Loads::named(name).is_ok(), "{name}");
        }
        let Ok(Loads::Mixed(two)) = Loads::named("W1+w7") else { panic!("W1+w7 is no scenario") };
        assert_eq!(two.iter().map(|load| load.kind).collect::<Vec<_>>(), [Kind::Rush, Kind::Reads]);
        assert!(Loads::named("W99").is_err_and(|error| error.contains("never_oversell")));
    }

    /// A new scenario changes the scenario of every seed.
    #[test]
    fn the_first_batches_in_ci_have_payments_messages_rules_and_two_releases() {
        let seeds: Vec<&str> = include_str!("../../../.ci/run").split(" chaos --seed ").skip(1).collect();
        assert!(!seeds.is_empty());
        for rest in seeds {
            let seed = rest.split_whitespace().next().unwrap().parse().unwrap();
            let args = ChaosArgs {
                seed,
                other: Some(NodeProgram::agora("/last")),
                ..ChaosArgs::new(NodeProgram::agora("/agora"))
            };
            let batches = [0, 1, 3].map(|number| Batch::new(&args, number, BATCH_MIN));
            assert_eq!(
                batches.each_ref().map(|batch| (batch.scenario.as_str(), batch.other().is_some())),
                [("refunds_match_payments", false), ("replicas_are_equal", true), ("rules_are_in_force", true)]
            );
            assert!(batches[0].has_receivers(&Loads::named(&batches[0].scenario).unwrap()));
        }
    }

    fn fault(nemesis: &str, role: Role) -> Fault {
        let targets = vec![agora_history::Target { node: 1, role }];
        Fault {
            nemesis: nemesis.into(),
            kind: "cut".into(),
            from: 0,
            until: None,
            targets,
            hits: std::collections::BTreeMap::new(),
            in_flight: 1,
            detail: String::new(),
        }
    }

    #[test]
    fn a_long_run_must_hit_leaders_and_followers_with_every_attack() {
        let judge = |faults: Vec<Fault>| {
            let mut report = ChaosReport::default();
            cover(&mut report, &ChaosArgs::new(NodeProgram::agora("/agora")), faults);
            report.summary.findings
        };
        let many = |count| [fault("N1", Role::Leader), fault("N1", Role::Follower)].into_iter().cycle().take(count);
        let rare = || [fault("N14", Role::Leader), fault("N17", Role::Neither)];
        assert_eq!(judge(many(227).chain(rare()).collect()), Vec::<String>::new());
        let found = judge(many(228).chain(rare()).collect());
        assert!(found.len() == 1 && found[0].contains("N14 never hit a follower"), "{found:?}");
        assert_eq!(judge((0..6).map(|_| fault("N5", Role::Leader)).collect()).len(), 1);
        assert_eq!(judge((0..5).map(|_| fault("N5", Role::Leader)).collect()), Vec::<String>::new());
    }

    #[test]
    fn a_planned_attack_that_never_came_is_a_finding() {
        let judge = |batches: &[(&[&'static str], usize)], faults: &[Fault]| {
            let mut due = Due::default();
            for (attacks, rounds) in batches {
                due.add(attacks, *rounds);
            }
            due.missed(faults).len()
        };
        let many = |nemesis: &str, count| vec![fault(nemesis, Role::Leader); count];
        assert_eq!(judge(&[(&[], 0)], &[]), 0, "calm");
        assert_eq!(judge(&[(&["N14"], 0)], &[]), 1, "no round");
        assert_eq!(judge(&[(&["N1", "N14"], 11)], &many("N1", 11)), 0, "too few rounds");
        assert_eq!(judge(&[(&["N1", "N14"], 12)], &many("N1", 12)), 1);
        assert_eq!(judge(&[(&["N1", "N14"], 6), (&["N1", "N14"], 6)], &many("N1", 12)), 1, "over all batches");
        assert_eq!(judge(&[(&["N1"], 12), (&["N14"], 0)], &many("N1", 12)), 0);
        assert_eq!(
            judge(&[(&["N1"], 230), (&["N14"], 0)], &many("N1", 230)),
            1,
            "in a long run every attack must come"
        );
        let both = [many("N1", 229), many("N14", 1)].concat();
        assert_eq!(judge(&[(&["N1"], 230), (&["N14"], 0)], &both), 0);
    }

    #[test]
    fn the_command_that_repeats_a_batch_names_both_binaries() {
        let mut args = ChaosArgs::new(NodeProgram::agora("/a b/agora"));
        args.other = Some(NodeProgram::agora("/other/agora"));
        let line = Batch::new(&args, 0, Duration::from_secs(25)).again();
        assert!(
            line.ends_with(" --minutes 0.8 --batch-seconds 25 --agora '/a b/agora' --other-agora /other/agora"),
            "{line}"
        );
        let own = ChaosArgs::new(NodeProgram { prefix: vec!["node".into()], ..NodeProgram::agora("/self") });
        let line = Batch::new(&own, 0, own.batch).again();
        assert!(!line.contains("--agora") && line.ends_with(" --no-other-agora"), "{line}");
    }

    #[test]
    fn the_last_release_creates_every_second_cluster_and_all_for_n14() {
        let mut args = ChaosArgs::new(NodeProgram::agora("/agora"));
        let creates = |args: &ChaosArgs| [0, 1].map(|number| Batch::new(args, number, args.batch).other().is_some());
        assert_eq!(creates(&args), [false, false]);
        args.other = Some(NodeProgram::agora("/other/agora"));
        assert_eq!(creates(&args), [false, true]);
        args.nemeses = vec!["n14".into()];
        assert_eq!(creates(&args), [true, true]);
        args.scenario = "books_match_the_provider".into();
        assert_eq!(creates(&args), [false, false], "the last release cannot correct orders");
    }

    #[test]
    fn a_later_batch_is_the_first_one_of_its_own_seed() {
        let args = ChaosArgs { nemeses: vec!["N6".into()], ..ChaosArgs::new(NodeProgram::agora("/agora")) };
        let fourth = Batch::new(&args, 3, args.batch);
        let line = fourth.again();
        assert!(line.contains("--seed 4 ") && line.contains("--nodes 5 ") && line.ends_with("--nemesis N6"), "{line}");
        assert!(line.contains(" --minutes 1.4 --batch-seconds 60 --agora /agora "), "{line}");
        let same = ChaosArgs { seed: 4, ..args.clone() };
        let again = Batch::new(&same, 0, args.batch);
        assert_eq!((again.seed, &again.scenario, again.nodes), (fourth.seed, &fourth.scenario, fourth.nodes));
    }
}
