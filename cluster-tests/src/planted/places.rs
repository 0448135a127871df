//! The places where each bug is searched for, in this order.

use std::path::Path;

use super::look::{By, Look};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Place {
    /// Seeds of the simulation, with a scenario such as `N1+N5`, `calm` or `any`.
    Simulation { scenario: &'static str, seeds_max: u32 },
    /// Real processes under an attack, with the load of a scenario. Needs root.
    Processes {
        /// For example `N1+N5`.
        attacks: &'static str,
        scenario: &'static str,
    },
    /// A test of the workspace, for bugs that no attacked cluster can reach.
    Test {
        package: &'static str,
        /// Name of a module of the test program `suite`, or `lib` for unit tests.
        test: &'static str,
    },
}

/// Maximum number of seeds per scenario.
const SEEDS_MAX: u32 = 20;
/// Maximum real time of one seed.
const SEED_SECONDS_MAX: u64 = 300;
/// Maximum number of runs against real processes, and the duration of each attack.
const ROUNDS_MAX: u32 = 8;
const ROUND_SECONDS: u64 = 40;
/// Maximum real time of such a run, including healing and checks.
const ROUND_SECONDS_MAX: u64 = 400;
/// Directory for the histories and logs of real processes.
const LOGS: &str = "target/planted";
/// Maximum real time of a test, including compilation.
const TEST_SECONDS_MAX: u64 = 1_800;

impl Place {
    /// Returns the kind of place that `--kind` selects.
    pub fn kind(&self) -> &'static str {
        match self {
            Place::Simulation { .. } => "simulation",
            Place::Processes { .. } => "processes",
            Place::Test { .. } => "test",
        }
    }

    /// Returns the name in the table.
    pub fn name(&self) -> String {
        match self {
            Place::Simulation { scenario, .. } => format!("simulation, {scenario}"),
            Place::Processes { attacks, scenario } => format!("processes, {scenario} under {attacks}"),
            Place::Test { package, test } => format!("test, {package} {test}"),
        }
    }

    /// Returns the maximum number of looks.
    pub fn looks_max(&self) -> u32 {
        match self {
            Place::Simulation { seeds_max, .. } => *seeds_max,
            Place::Processes { .. } => ROUNDS_MAX,
            Place::Test { .. } => 1,
        }
    }

    /// Returns the n-th look, from 0.
    pub fn look(&self, number: u32) -> Look {
        match self {
            Place::Simulation { scenario, .. } => {
                let seed = u64::from(number) + 1;
                Look {
                    name: format!("{} seed {seed}", self.name()),
                    by: By::Child,
                    args: ["planted-look", &seed.to_string(), scenario].map(str::to_owned).to_vec(),
                    seconds_max: SEED_SECONDS_MAX,
                    logs: None,
                }
            }
            Place::Processes { attacks, scenario } => {
                let (seed, attack) = ((number + 1).to_string(), attacks.replace('+', ","));
                let (seconds, name) = (ROUND_SECONDS.to_string(), format!("planted-{seed}"));
                let args =
                    ["chaos", "--no-other-agora", "--minutes", "1", "--batch-seconds", &seconds, "--seed", &seed];
                let whom = ["--nemesis", &attack, "--scenario", scenario, "--name", &name, "--dir", LOGS];
                Look {
                    name: format!("{} seed {seed}", self.name()),
                    by: By::Chaos,
                    args: args.iter().chain(&whom).map(|arg| (*arg).to_owned()).collect(),
                    seconds_max: ROUND_SECONDS_MAX,
                    logs: Some(Path::new(LOGS).join(&name)),
                }
            }
            Place::Test { package, test } => {
                let module = format!("{test}::");
                Look {
                    name: self.name(),
                    by: By::Cargo,
                    args: ["test", "-p", package]
                        .into_iter()
                        .chain(if *test == "lib" { vec!["--lib"] } else { vec!["--test", "suite", &module] })
                        // Without it, cargo hides the output of successful tests.
                        .chain(["--", "--nocapture"])
                        .map(str::to_owned)
                        .collect(),
                    seconds_max: TEST_SECONDS_MAX,
                    logs: None,
                }
            }
        }
    }
}

/// Returns the places where a bug is searched for.
pub fn places(bug: &str) -> Vec<Place> {
    let scenarios: &[&str] = match bug {
        "ack-before-persist" | "log-without-fsync" => &["acknowledged_survives", "N6", "N9"],
        "vote-without-fsync" => &["N9", "N7", "N6"],
        "fsync-error-ignored" | "rows-fsync-error-ignored" => &["N8"],
        "deposed-means-no" => {
            return vec![
                Place::Simulation { scenario: "unknown_is_not_no@N1", seeds_max: SEEDS_MAX },
                Place::Processes { attacks: "N1", scenario: "unknown_is_not_no" },
            ];
        }
        "last-answer-wins" => &["unknown_is_not_no", "one_key_one_effect"],
        "forwarded-timeout-answered-ok" => &["unknown_is_not_no", "money_is_conserved", "N1+N2+N5"],
        "purge-beyond-snapshot" => &["feed_has_no_gaps", "rows_are_disposable", "N6"],
        "read-without-quorum-round" => &["reads_are_current", "reads_are_current@N1"],
        "stale-read-taken-for-bounded" => &["reads_are_current@N1", "reads_are_current"],
        "read-before-first-entry-of-term" => &["reads_are_current@N5", "reads_are_current"],
        "read-does-not-wait-for-apply" => &["reads_are_current@calm", "N3"],
        "acknowledged-not-waited-for" => &["reads_are_current@calm"],
        "leadership-fence-removed" => {
            // In simulation applying takes no time, so a new leader has applied everything before a
            // majority responds.
            return vec![Place::Processes { attacks: "N6", scenario: "acknowledged_survives" }];
        }
        // The rows of the simulation have no cache.
        "cached-row-outlives-flush" => return vec![Place::Processes { attacks: "N1", scenario: "never_oversell" }],
        "actor-state-kept-across-reigns" => &["old_leaders_are_fenced", "never_oversell@N5"],
        "apply-not-atomic-over-keyspaces" | "applied-index-written-first" => &["N6", "feed_has_no_gaps"],
        "snapshot-without-outcomes" | "snapshot-misses-keyspace" | "install-not-fsynced" => {
            &["rows_are_disposable", "replicas_are_equal", "rows_are_disposable@N13"]
        }
        "snapshot-block-checksum-unchecked" => {
            // Snapshot files are for operators. No node reads them.
            return vec![Place::Test { package: "agora-storage", test: "snapshot" }];
        }
        "lineage-unchecked" => {
            // Peers also reject a stranger that uses an id they know. Under a new id, only the
            // lineage reveals it.
            return vec![
                Place::Simulation { scenario: "N11", seeds_max: SEEDS_MAX },
                Place::Test { package: "agora-raft", test: "lib" },
            ];
        }
        "node-id-reused" | "wiped-node-votes" => &["forgetful_stay_out", "N11"],
        "expiry-by-local-clock" => &["time_is_the_logs", "N15"],
        "paid-order-expires" => &["money_is_conserved@N3", "unknown_is_not_no@N3", "never_oversell@N3"],
        "admin-route-open" => &["N17"],
        "feed-resumes-one-too-far" => &["feed_has_no_gaps@calm", "feed_has_no_gaps"],
        "feed-from-uncommitted-tail" => &["feed_has_no_gaps", "feed_has_no_gaps@calm"],
        "give-before-commit" => &["never_oversell@calm", "never_oversell@N3"],
        "false-refusal-by-open-grant" => &["never_oversell@N3", "never_oversell@calm", "never_oversell"],
        "check-outside-the-actor" | "partial-take-left-after-refusal" | "actors-reloaded-in-flight" => {
            &["never_oversell@calm", "never_oversell@N3", "never_oversell"]
        }
        "second-status-change-in-flight" | "refund-beyond-capture" | "hold-left-after-cancel" => {
            &["money_is_conserved@calm", "money_is_conserved@N3"]
        }
        "unordered-iteration-in-apply" => &["replicas_are_equal@calm", "replicas_are_equal"],
        "rule-change-not-waited-for" | "quota-left-after-cancel" => &["rules_are_in_force@calm", "rules_are_in_force"],
        "rules-kept-across-reigns" => &["rules_are_in_force@N1", "rules_are_in_force"],
        "callback-credited-twice" => {
            // An order takes a payment only once, so two reports of a surplus payment must overlap.
            // Slow links keep the first one in flight for longer.
            &["refunds_match_payments@N3", "refunds_match_payments@calm", "refunds_match_payments"]
        }
        "outdated-count-accepted" | "unit-in-two-cases" => &["locations@calm", "locations"],
        "money-as-float" => &["money_is_conserved@calm"],
        "key-forgotten" | "altered-body-answered" => &["one_key_one_effect@calm", "one_key_one_effect"],
        _ => &[],
    };
    scenarios.iter().map(|scenario| Place::Simulation { scenario, seeds_max: SEEDS_MAX }).collect()
}

#[cfg(test)]
mod tests {
    use agora_planted::CATALOGUE;

    use super::*;

    #[test]
    fn every_bug_has_a_place() {
        for plant in CATALOGUE {
            assert!(!places(plant.name).is_empty(), "{} has no place", plant.name);
        }
    }
}
