//! //! The adversary's command line.

use std::path::PathBuf;

use clap::{Args, Parser, Subcommand};

/// Attacks an Agora cluster and reports whether it kept its promises.
#[derive(Debug, Parser)]
#[command(name = "agora-cluster-tests", version, about, max_term_width = 110)]
pub struct Cli {
    #[command(subcommand)]
    pub command: Command,
}

/// `node …`, the program under attack itself, is recognised before these commands.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Attack real node processes in network namespaces, on disks that lose power (needs root)
    Chaos(ChaosArgs),
    /// Attack simulated clusters: one process per seed; the same seed gives the same run
    Sim(SimArgs),
    /// Kill nodes at their N-th write, fsync and rename in every phase of their lives (needs root)
    CrashPoints(CrashPointArgs),
    /// Damage every kind of file of stopped nodes, field by field (needs root)
    Corruption(CorruptionArgs),
    /// Fill the disks of a standby, a leader and a majority under load, and free them (needs root)
    FullDisks(Program),
    /// Change the peer key and the CA under load, while nodes are killed and the backup store fails
    Rotation(Program),
    /// List the scenarios: promises, attacks and the checkers that judge them
    Scenarios,
    /// Check a history that was kept, or that another program wrote in the same format
    Check(CheckArgs),
    /// Hunt bugs planted on purpose, and write the table of the tests that caught them
    Planted(PlantedArgs),
    /// Write the figures of the last runs into the README of this package
    Figures(FiguresArgs),
    /// Run one look of the hunt
    #[command(hide = true)]
    PlantedLook(PlantedLookArgs),
}

#[derive(Debug, Args)]
pub struct Output {
    /// Directory for reports, and for the histories and disks of failed runs
    #[arg(long, value_name = "DIR", default_value = "target/adversary")]
    pub dir: PathBuf,
    /// Print JSON instead of tables
    #[arg(long)]
    pub json: bool,
}

#[derive(Debug, Args)]
pub struct Program {
    /// Binary to attack instead of the one built with this program
    #[arg(long, value_name = "FILE")]
    pub agora: Option<PathBuf>,
}

#[derive(Debug, Args)]
pub struct ChaosArgs {
    /// Total duration in minutes
    #[arg(long, default_value_t = 5.0)]
    pub minutes: f64,
    /// Seed of all random choices
    #[arg(long, default_value_t = 1)]
    pub seed: u64,
    /// Attacks, as in N1,N6; all of them by default
    #[arg(long, value_name = "N", value_delimiter = ',')]
    pub nemesis: Vec<String>,
    /// Founding nodes of each cluster, 3 to 5; with 0, each seed decides
    #[arg(long, default_value_t = 0, value_parser = founders)]
    pub nodes: u64,
    /// Loads: the name of a scenario, or workloads joined by +, as in W1+W7; by default each in
    /// turn
    #[arg(long, value_name = "NAME", default_value = "")]
    pub scenario: String,
    /// Seconds of attack on one cluster before the checkers run
    #[arg(long, default_value_t = 60)]
    pub batch_seconds: u64,
    /// Name of the report
    #[arg(long, default_value = "chaos")]
    pub name: String,
    /// Also keep histories and disks of runs that passed
    #[arg(long)]
    pub keep: bool,
    /// Binary of an older release for N14; by default the last one, built from its commit
    #[arg(long, value_name = "FILE")]
    pub other_agora: Option<PathBuf>,
    /// Use no older release: N14 is then a rolling restart
    #[arg(long, conflicts_with = "other_agora")]
    pub no_other_agora: bool,
    /// A Python with DuckDB, which then recomputes the reports from the Parquet files after each batch
    #[arg(long, value_name = "PYTHON")]
    pub duckdb: Option<PathBuf>,
    /// Lets an app collect the payments of the scenario refunds_match_payments, in place of the mock provider
    #[arg(long, requires = "scenario")]
    pub payment_app: bool,
    #[command(flatten)]
    pub program: Program,
    #[command(flatten)]
    pub output: Output,
}

/// With fewer than three nodes no failure is tolerated, so every attack would break a promise that
/// was not made.
fn founders(text: &str) -> Result<u64, String> {
    match text.parse() {
        Ok(nodes @ (0 | 3..=5)) => Ok(nodes),
        _ => Err("3, 4 or 5, or 0 to let the seed decide".to_owned()),
    }
}

fn playable(name: &str) -> Result<String, String> {
    agora_sim::pick::check_name(name).map(|()| name.to_owned())
}

#[derive(Debug, Args)]
pub struct SimArgs {
    /// Run only this seed
    #[arg(long, conflicts_with_all = ["seeds", "from", "minutes"])]
    pub seed: Option<u64>,
    /// Number of seeds
    #[arg(long, default_value_t = 100)]
    pub seeds: u64,
    /// First seed
    #[arg(long, default_value_t = 1)]
    pub from: u64,
    /// Start no seed after this number of minutes
    #[arg(long)]
    pub minutes: Option<f64>,
    /// Simulated seconds under attack; 30 by default
    #[arg(long, value_name = "SECONDS", value_parser = clap::value_parser!(u64).range(1..=600))]
    pub attack_seconds: Option<u64>,
    /// Fail with fewer seeds, whatever the time; by default all requested seeds, unless `--minutes`
    /// cut them
    #[arg(long, value_name = "N")]
    pub at_least: Option<u64>,
    /// Seeds that run at the same time; by default the number of cores
    #[arg(long)]
    pub jobs: Option<usize>,
    /// Scenario instead of the one that each seed picks: a name (see `scenarios`), attacks as in
    /// N1+N6, both as in never_oversell@N6, or calm
    #[arg(long, value_name = "NAME", value_parser = playable)]
    pub scenario: Option<String>,
    /// Also keep histories of seeds that passed
    #[arg(long)]
    pub keep: bool,
    /// Name of the report; `figures` adds up all that begin with "sim"
    #[arg(long, default_value = "sim")]
    pub name: String,
    #[command(flatten)]
    pub output: Output,
}

#[derive(Debug, Args)]
pub struct PlantedLookArgs {
    /// Seed and scenario
    #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
    pub args: Vec<String>,
}

#[derive(Debug, Args)]
pub struct CrashPointArgs {
    /// Number of crash points
    #[arg(long, default_value_t = 300)]
    pub points: u64,
    /// Seed for the order of the points
    #[arg(long, default_value_t = 1)]
    pub seed: u64,
    /// Start no point after this number of minutes
    #[arg(long, default_value_t = 10.0)]
    pub minutes: f64,
    /// Fail with fewer points, whatever the time; by default all requested points, unless
    /// `--minutes` cut them
    #[arg(long, value_name = "N")]
    pub at_least: Option<u64>,
    /// Clusters that run at the same time
    #[arg(long, default_value_t = 2)]
    pub clusters: usize,
    /// Follow every second crash by a power loss
    #[arg(long)]
    pub power: bool,
    /// Run only these points, as in append/leader/write/3
    #[arg(long, value_name = "POINT", value_delimiter = ',')]
    pub only: Vec<String>,
    #[command(flatten)]
    pub program: Program,
    #[command(flatten)]
    pub output: Output,
}

#[derive(Debug, Args)]
pub struct CorruptionArgs {
    /// Run only cases whose name contains this text
    #[arg(long, value_name = "TEXT")]
    pub only: Option<String>,
    /// Seed for the choice of the damaged bytes
    #[arg(long, default_value_t = 1)]
    pub seed: u64,
    /// Start no case after this number of minutes
    #[arg(long, default_value_t = 15.0)]
    pub minutes: f64,
    /// Fail with fewer cases, whatever the time; by default 40, unless `--only` is given
    #[arg(long, value_name = "N")]
    pub at_least: Option<u64>,
    #[command(flatten)]
    pub program: Program,
    #[command(flatten)]
    pub output: Output,
}

#[derive(Debug, Args)]
pub struct CheckArgs {
    /// Directory with history.jsonl, feed-<node>.jsonl and finals.json
    pub dir: PathBuf,
    /// Print JSON
    #[arg(long)]
    pub json: bool,
    /// Also write the page with the timeline to this file
    #[arg(long, value_name = "FILE")]
    pub html: Option<PathBuf>,
}

#[derive(Debug, Args)]
pub struct PlantedArgs {
    /// Bugs by name; all of them by default
    #[arg(long, value_name = "NAME", value_delimiter = ',')]
    pub only: Vec<String>,
    /// Look only in places of this kind: simulation, processes or test
    #[arg(long)]
    pub kind: Option<String>,
    /// Maximum number of looks per place; 0 for the default of each place
    #[arg(long, default_value_t = 0)]
    pub looks: u32,
    /// Only build the copy of the repository that contains the bugs
    #[arg(long)]
    pub build_only: bool,
}

#[derive(Debug, Args)]
pub struct FiguresArgs {
    /// Print the figures and do not change the README
    #[arg(long)]
    pub print: bool,
    /// Directory of the reports
    #[arg(long, value_name = "DIR", default_value = "target/adversary")]
    pub dir: PathBuf,
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::*;

    fn parsed(line: &str) -> Result<Cli, clap::Error> {
        Cli::try_parse_from(line.split(' '))
    }

    #[test]
    fn a_cluster_under_attack_has_three_to_five_nodes() {
        Cli::command().debug_assert();
        for (given, taken) in
            [("0", true), ("1", false), ("2", false), ("3", true), ("5", true), ("6", false), ("x", false)]
        {
            assert_eq!(parsed(&format!("agora-cluster-tests chaos --nodes {given}")).is_ok(), taken, "--nodes {given}");
        }
    }

    #[test]
    fn the_command_that_repeats_a_batch_is_valid() {
        let line = "agora-cluster-tests chaos --seed 4 --scenario W1+W7 --nodes 5 --minutes 1.4 --batch-seconds 60 \
                    --agora /agora --other-agora /other --nemesis N6 --nemesis N1";
        let Ok(Cli { command: Command::Chaos(args) }) = parsed(line) else { panic!("invalid: {line}") };
        assert_eq!((args.batch_seconds, args.nemesis.len(), args.other_agora.is_some()), (60, 2, true));
    }
}
