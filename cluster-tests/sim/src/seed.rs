//! Runs one seed, from an empty cluster to its report.

use std::{collections::BTreeMap, path::PathBuf, sync::Arc, time::Duration};

use agora_actors::RaftConfig;
use agora_checkers::c11_coverage::{Coverage, coverage};
use agora_history::{NodeId, RunData, RunDir};
use agora_scenario::{
    cluster::Cluster,
    nemesis::Purges,
    report::Summary,
    runner::{self, Plan},
};
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};

use crate::{cluster::SimCluster, driver::Driver, entropy, machine, pick, trace::Trace};

/// Maximum duration of a run in simulated time. All phases together take much less.
const RUN_MAX: Duration = Duration::from_secs(900);
/// Time in which the nodes connect to each other.
const WAKE_UP: Duration = Duration::from_millis(1_500);
const STACK_BYTES: usize = 32 * 1024 * 1024;

/// The parameters of a seed.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct SeedArgs {
    /// Seed of all random choices.
    pub seed: u64,
    /// Name of a scenario. If `None`, the seed picks one.
    pub scenario: Option<String>,
    /// Keeps all events, so that two runs can be compared line by line.
    pub lines: bool,
    /// Directory for the history and evidence of a failed run.
    pub keep: Option<PathBuf>,
    /// Also keeps those of a successful run.
    #[serde(default)]
    pub keep_passed: bool,
    /// Duration of the attack in seconds, if not the default. It changes the whole run.
    #[serde(default)]
    pub attack_s: Option<u64>,
}

/// The result of a seed.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct SeedReport {
    pub seed: u64,
    pub scenario: String,
    pub nodes: u64,
    pub trace: u64,
    /// Number of events in the fingerprint.
    pub events: u64,
    pub simulated_s: f64,
    pub wall_s: f64,
    pub cpu_s: f64,
    /// Real time that the checkers took.
    pub checking_s: f64,
    pub ops: BTreeMap<String, u64>,
    pub faults: BTreeMap<String, u64>,
    pub findings: Vec<String>,
    /// Number of terms with a leader.
    pub terms: u64,
    /// Number of states that were compared between nodes during the run.
    pub states_compared: u64,
    /// The nodes hit by faults, and the declared attacks, by nemesis.
    #[serde(default)]
    pub coverage: Coverage,
    /// Rounds of N13 with the shortest possible log.
    #[serde(default)]
    pub purges: Purges,
    pub summary: Summary,
    /// The log of a failed run.
    pub evidence: String,
    /// All events, if requested.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub lines: Vec<String>,
}

/// Runs a seed on a new thread with its own random numbers. A process can run only one seed,
/// because libraries keep global state.
///
/// # Panics
/// If the thread cannot be started, or the product panics.
pub fn run_seed(args: &SeedArgs) -> SeedReport {
    let mut args = args.clone();
    args.scenario = args.scenario.or_else(|| pick::scenario(args.seed));
    std::thread::Builder::new()
        .name("seed".to_owned())
        .stack_size(STACK_BYTES)
        .spawn(move || {
            entropy::seed_this_thread(args.seed);
            run(&args)
        })
        .expect("a thread can be made")
        .join()
        .expect("the run does not panic")
}

type Result<T> = std::result::Result<T, String>;
/// The recorded data, and whether the run was completed.
type Outcome = Arc<Mutex<Option<(RunData, Result<()>)>>>;

fn run(args: &SeedArgs) -> SeedReport {
    let begun = entropy::real_now();
    let seed = args.seed;
    let trace = Trace::new(args.lines);
    let nodes: Vec<NodeId> = (1..=pick::nodes(seed, args.scenario.as_deref())).collect();
    let plan = machine::Plan {
        seed,
        first: nodes.clone(),
        shop: pick::shop(seed, args.scenario.as_deref()),
        raft: pick::raft(seed, args.scenario.as_deref(), RaftConfig::default()),
    };
    let cluster = SimCluster::new(plan, trace.clone());
    let mut driver = Driver::new(cluster.clone(), seed, RUN_MAX);
    let outcome = Outcome::default();
    let mut report = SeedReport { seed, nodes: nodes.len() as u64, ..SeedReport::default() };
    let chaos = args.attack_s.map_or(pick::CHAOS, Duration::from_secs);
    match pick::plan(seed, args.scenario.as_deref(), chaos, &cluster) {
        Ok(plan) => {
            report.scenario.clone_from(&plan.scenario);
            driver.client(attack(cluster.clone(), plan, outcome.clone()));
        }
        Err(error) => {
            report.findings.push(error);
            return report;
        }
    }
    let ended = driver.run();
    let simulated = ended.clone().unwrap_or(RUN_MAX);
    if let Err(error) = ended {
        cluster.found(format!("the run was not completed: {error}"));
    }
    report.terms = driver.safety().terms() as u64;
    report.states_compared = driver.safety().compared();
    // The nodes must not be dropped outside the simulation. The process exits soon.
    std::mem::forget(driver);
    trace.note("chance", &[entropy::drawn()]);
    let no_result = || (RunData::default(), Err("the run had no result".to_owned()));
    let (data, outcome) = outcome.lock().take().unwrap_or_else(no_result);
    if let Err(error) = outcome {
        cluster.found(error);
    }
    let checking = entropy::real_now();
    let verdicts: Vec<_> = agora_checkers::all().into_iter().map(|check| check(&data)).collect();
    report.checking_s = (entropy::real_now() - checking).as_secs_f64();
    for verdict in verdicts.iter().filter(|verdict| !pick::is_about_many_runs(&verdict.checker)) {
        if let Some(unsure) = verdict.unsure() {
            cluster.found(format!("{}: {unsure}", verdict.checker));
        }
        for finding in &verdict.findings {
            cluster.found(format!(
                "{}: {} (operations {:?}, index {:?})",
                verdict.checker, finding.what, finding.ops, finding.index
            ));
        }
    }
    report.summary.add(&data, &verdicts);
    for call in &data.calls {
        *report.ops.entry(name_of(&call.request)).or_default() += 1;
    }
    for fault in &data.faults {
        *report.faults.entry(fault.nemesis.clone()).or_default() += 1;
    }
    // The summary contains the kinds.
    report.coverage = Coverage { kinds: BTreeMap::new(), ..coverage(&data) };
    if pick::has_short_log(args.scenario.as_deref()) {
        report.purges = Purges::of(&data.faults);
    }
    report.findings = cluster.findings();
    (report.trace, report.events, report.lines) = (trace.hash(), trace.events(), trace.lines());
    report.simulated_s = simulated.as_secs_f64();
    report.wall_s = (entropy::real_now() - begun).as_secs_f64();
    report.cpu_s = entropy::processor_time().as_secs_f64();
    if !report.findings.is_empty() || args.lines || args.keep_passed {
        report.evidence = cluster.evidence();
        if let Some(keep) = &args.keep
            && let Err(error) = keep_all(keep, &data, &report)
        {
            report.findings.push(format!("the history could not be written to {}: {error}", keep.display()));
        }
    }
    report
}

/// Runs the clients and the attack.
async fn attack(cluster: SimCluster, plan: Plan, outcome: Outcome) -> turmoil::Result {
    tokio::time::sleep(WAKE_UP).await;
    let ended = runner::run(Arc::new(cluster.clone()), &plan).await;
    *outcome.lock() = Some(match ended {
        Ok(data) => (data, Ok(())),
        Err(failed) => {
            cluster.log(failed.evidence.clone());
            (*failed.data, Err(format!("{}: {}", failed.phase, failed.why)))
        }
    });
    Ok(())
}

fn name_of(op: &agora_history::Op) -> String {
    let text = format!("{op:?}");
    text.split([' ', '(', '{']).next().unwrap_or_default().to_owned()
}

fn keep_all(keep: &std::path::Path, data: &RunData, report: &SeedReport) -> std::io::Result<()> {
    let dir = keep.join(format!("seed-{}", report.seed));
    RunDir::new(&dir).write(data)?;
    std::fs::write(dir.join("evidence.txt"), &report.evidence)?;
    let report = SeedReport { lines: Vec::new(), ..report.clone() };
    std::fs::write(dir.join("report.json"), serde_json::to_vec_pretty(&report)?)
}
