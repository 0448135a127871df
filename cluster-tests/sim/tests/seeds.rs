//! Runs seeds in processes of their own. None may have a finding, and a seed must run the same way
//! twice.
//!
//! `.ci/run` runs them after all other tests, from which it excludes them by their prefix.

use std::env;

use agora_sim::{
    fleet::{Fleet, TWICE_ONE_IN, child, run, run_child},
    seed::SeedArgs,
};

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// Environment variable of the processes that run one seed.
const CHILD: &str = "AGORA_SIM_CHILD";

/// Duration of the attack in seconds. Many short seeds contain more different situations than a few
/// long ones, which are part of the longer tests.
const ATTACK_S: u64 = 8;

/// Returns the number of seeds: all with `AGORA_LONG=1`, otherwise a quarter.
fn seeds(all: u64) -> u64 {
    if env::var("AGORA_LONG").is_ok_and(|value| value == "1") { all } else { all / 4 }
}

fn fleet(first: u64, count: u64) -> Fleet {
    // The test runner also uses the last argument as a filter, which matches no test.
    let mut fleet = Fleet::new(first, count, &["run_as_a_child", "--nocapture", "--test-threads=1", "--"]).unwrap();
    fleet.attack_s = Some(ATTACK_S);
    fleet.environment = vec![(CHILD.to_owned(), "1".to_owned())];
    fleet
}

/// Runs a seed in a child process. It is no test of its own.
#[test]
fn run_as_a_child() {
    if env::var_os(CHILD).is_some() {
        child(&env::args().next_back().unwrap()).unwrap();
    }
}

#[test]
fn simulated_seeds_have_no_findings() {
    let seeds = seeds(100);
    let report = run(&fleet(1_000, seeds));
    println!(
        "{} seeds, {:.0} simulated s at {:.1} per second of a core",
        report.seeds, report.simulated_s, report.speed
    );
    assert!(report.is_good(), "{:#?}", report.failures);
    assert_eq!((report.seeds, report.replayed), (seeds, seeds.div_ceil(TWICE_ONE_IN)));
    assert!(report.states_compared > 10 * seeds, "{} states compared", report.states_compared);
    assert!(report.summary.rounds() > seeds, "{} rounds", report.summary.rounds());
}

/// Checker C10 finds a cluster that does not accept writes while the peer port of its leader is
/// blocked. The name sorts first, because these long seeds would leave cores idle at the end.
#[test]
fn simulated_seeds_across_one_way_connections_stop_only_for_seconds() {
    let mut fleet = fleet(2_000, seeds(8));
    (fleet.scenario, fleet.attack_s) = (Some("N2".to_owned()), Some(60));
    let report = run(&fleet);
    assert!(report.is_good(), "{:#?}", report.failures);
}

#[test]
fn simulated_seeds_are_deterministic_and_differ_from_each_other() {
    let fleet = fleet(0, 0);
    let ran = |seed, scenario: Option<&str>| {
        let scenario = scenario.map(str::to_owned);
        let args = SeedArgs { seed, scenario, lines: true, attack_s: fleet.attack_s, ..SeedArgs::default() };
        run_child(&fleet, &args).unwrap()
    };
    let mut traces = Vec::new();
    for (seed, scenario) in [(3, None), (11, None), (42, Some("locations"))] {
        let (one, two) = (ran(seed, scenario), ran(seed, scenario));
        let differs = one.lines.iter().zip(&two.lines).position(|(one, two)| one != two);
        if let Some(at) = differs {
            panic!("seed {seed} differs at event {at}: {} and {}", one.lines[at], two.lines[at]);
        }
        assert_eq!((one.trace, one.events), (two.trace, two.events));
        traces.push(one.trace);
    }
    traces.sort_unstable();
    traces.dedup();
    assert_eq!(traces.len(), 3);
}
