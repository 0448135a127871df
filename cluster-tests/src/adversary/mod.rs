//! The adversary's commands attack a simulated or real cluster and report the result.
//!
//! - [`cli`]: the command line.
//! - [`simulated`], [`real`]: attacks on simulated clusters and on real processes.
//! - [`figures`]: the results of the last runs, as a table in the README.
//! - [`enough`]: whether a run attacked enough to count.
//! - [`verdict`]: the reports, the command that repeats a failure, and the exit code of every
//!   command.
//!
//! The work itself is in crates of its own: `agora-scenario` (workloads and attacks), `agora-sim`
//! and `agora-process` (the clusters), `agora-checkers` (the judgement).

mod cli;
mod enough;
mod figures;
mod full_disks;
mod real;
mod rotation;
mod simulated;
mod verdict;

use std::{ffi::OsString, process::ExitCode};

use agora_scenario::invariants;
use clap::Parser;

use self::cli::{Cli, Command, PlantedArgs};
use crate::planted;

/// Runs the command line of this process. The exit code is 0 if every promise was kept, 1 if one
/// was broken or the attack did not take place, 2 for an invalid command line, and 130 if an attack
/// on real processes was stopped.
pub fn main() -> ExitCode {
    let mut words = std::env::args_os();
    let own = words.next().unwrap_or_else(|| OsString::from("agora-cluster-tests"));
    let rest: Vec<OsString> = words.collect();
    // The program is also the node under attack, so one build produces both.
    if rest.first().is_some_and(|word| word == "node") {
        return agora_node::main_of(std::iter::once(OsString::from("agora")).chain(rest.into_iter().skip(1)));
    }
    if let [child, seed] = rest.as_slice()
        && child == simulated::CHILD
    {
        return match agora_sim::fleet::child(&seed.to_string_lossy()) {
            Ok(()) => ExitCode::SUCCESS,
            Err(error) => {
                eprintln!("{error}");
                ExitCode::FAILURE
            }
        };
    }
    let done = match Cli::parse_from(std::iter::once(own).chain(rest)).command {
        Command::Chaos(args) => real::chaos(&args),
        Command::Sim(args) => simulated::run(&args),
        Command::Corruption(args) => real::inside(|inside| async move { real::corruption(inside, &args).await }),
        Command::FullDisks(args) => {
            real::inside(|_| async move { Ok(tokio::spawn(full_disks::attack(real::program(&args)?)).await.is_ok()) })
        }
        Command::Rotation(args) => {
            real::on_threads(async move { Ok(tokio::spawn(rotation::attack(real::program(&args)?)).await.is_ok()) })
        }
        Command::Figures(args) => figures::publish(&args).map(|()| true),
        Command::CrashPoints(args) => real::inside(|inside| async move { real::crash_points(inside, &args).await }),
        Command::Scenarios => {
            println!("{}", invariants::table());
            Ok(true)
        }
        Command::Check(args) => verdict::check(&args),
        Command::Planted(args) => hunt(args),
        Command::PlantedLook(args) => planted::child(&args.args).map(|()| true),
    };
    match done {
        Ok(true) => ExitCode::SUCCESS,
        Ok(false) => ExitCode::FAILURE,
        Err(error) => {
            eprintln!("{error}");
            ExitCode::FAILURE
        }
    }
}

fn hunt(args: PlantedArgs) -> Result<bool, String> {
    let PlantedArgs { only, kind, looks, build_only } = args;
    let options = planted::Options { only, kind, looks_max: looks, build_only, ..planted::Options::default() };
    let escaped = planted::hunt(&options)?;
    if !escaped.is_empty() {
        eprintln!("not caught: {}", escaped.join(", "));
    }
    Ok(escaped.is_empty())
}
