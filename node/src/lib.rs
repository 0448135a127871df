//! The process: command line, configuration, wiring, supervision and benchmarks.
//!
//! Consensus, storage and the rules of the shop live in other crates. This crate starts a node from
//! them, and contains the tools for operators. It is a library so that other binaries can run the
//! same program: integration tests start the node that was compiled with them.
//!
//! Deliberately absent: any knowledge of commerce, and any state besides configuration files.

mod allocator;
mod bench;
mod cli;
mod config;
#[cfg(test)]
mod cost;
mod demo;
mod diagnosis;
mod examples;
mod import;
mod joining;
mod logs;
mod memory;
mod operation;
mod recovery;
mod rehearsal;
mod running;
mod setup;
mod start;
mod terminal;
mod theme_folder;
mod tls;
mod upgrade;
mod webhooks;

use std::{ffi::OsString, process::ExitCode};

use cli::{BackupCommand, BenchCommand, CliCommand, StandbyCommand};
use terminal::runtime::on_one_thread;

/// Exit code for a configuration that is not valid, `EX_CONFIG` of sysexits.
const EXIT_CONFIG: u8 = 78;

/// Runs the command line of this process. Returns exit code 0 on success, 1 after a failure, 2 for
/// an invalid command line and 78 for an invalid configuration. Every failure prints one message on
/// standard error that says what happened and what to do.
pub fn main() -> ExitCode {
    main_of(std::env::args_os())
}

/// Runs the given command line, for a program that can also be a node. The first word is the name
/// of the program.
pub fn main_of(words: impl IntoIterator<Item = OsString>) -> ExitCode {
    agora_api::set_kinds();
    match cli::parse(Vec::from_iter(words)).and_then(run) {
        Ok(()) => {
            terminal::stderr::flush();
            ExitCode::SUCCESS
        }
        Err(error) => {
            terminal::stderr::say(&format!("agora: {}", explain(&error)));
            if error.is::<config::ConfigError>() { ExitCode::from(EXIT_CONFIG) } else { ExitCode::FAILURE }
        }
    }
}

/// Returns what the user of an unoptimised program must know about a command.
fn slow_build_note(command: &CliCommand) -> Option<&'static str> {
    match command {
        CliCommand::Dev(_) => {
            Some("is fine for trying things out; to measure speed, use `cargo run --release -p agora-node -- dev`")
        }
        CliCommand::Bench(_) => Some("gives no usable figures: build it with `cargo build --release -p agora-node`"),
        CliCommand::Run(_) | CliCommand::Service(_) => {
            Some("is several times slower: for a real shop, build it with `cargo build --release -p agora-node`")
        }
        _ => None,
    }
}

fn run(command: CliCommand) -> anyhow::Result<()> {
    if let Some(note) = slow_build_note(&command).filter(|_| env!("AGORA_OPT_LEVEL") == "0") {
        terminal::stderr::say(&format!("note: this program is not optimised, which {note}"));
    }

    match command {
        CliCommand::Run(args) => start_node(&setup::new_shop::configure(&args)?),
        CliCommand::Service(cli::ServiceCommand::Install(args)) => {
            setup::service::install(&args)?;
            on_one_thread(setup::service::greet(&args.host))
        }
        CliCommand::Start(args) => start_node(&args),
        CliCommand::Init(args) => setup::init::run(&args),
        CliCommand::Certificate(args) => setup::certificate::run(&args),
        CliCommand::Dev(args) => on_one_thread(setup::dev::run(&args)),
        CliCommand::Cluster(command) => on_one_thread(operation::admin::cluster(&command)),
        CliCommand::Join(args) => joining::join::run(&args)?.as_ref().map_or(Ok(()), start_node),
        CliCommand::Upgrade(args) => on_one_thread(upgrade::upgrade(&args)),
        CliCommand::Actors(command) => on_one_thread(operation::actors::run(&command)),
        CliCommand::Config(command) => on_one_thread(operation::configure::run(&command)),
        CliCommand::Keys(command) => on_one_thread(operation::keys::run(&command)),
        CliCommand::Maintenance(command) => on_one_thread(operation::maintenance::run(&command)),
        CliCommand::Doctor(access) => on_one_thread(diagnosis::doctor::run(&access)),
        CliCommand::Smoke(args) => on_one_thread(diagnosis::smoke::run(&args)),
        CliCommand::SupportBundle(args) => on_one_thread(diagnosis::bundle::run(&args)),
        CliCommand::Import(args) => on_one_thread(import::run(&args)),
        CliCommand::Export(args) => on_one_thread(operation::export::run(&args)),
        CliCommand::Theme(command) => on_one_thread(theme_folder::run(&command)),
        CliCommand::Examples { folder } => examples::write(&folder),
        CliCommand::Webhooks(command) => on_one_thread(webhooks::run(&command)),
        CliCommand::Owner(cli::OwnerCommand::ResetPassword(args)) => {
            on_one_thread(operation::owner::reset_password(&args))
        }
        CliCommand::DemoData(args) => on_one_thread(demo::more::run(&args)),
        CliCommand::Backup(BackupCommand::Restore(args)) => recovery::restore::run(&args),
        CliCommand::Backup(BackupCommand::Online(command)) => recovery::backup::run(&command),
        CliCommand::Standby(StandbyCommand::Promote(args)) => on_one_thread(recovery::standby::promote(&args)),
        CliCommand::Alerts(command) => on_one_thread(operation::alerts::run(&command)),
        CliCommand::Restore(args) => recovery::from_file::run(&args)?.as_ref().map_or(Ok(()), start_node),
        CliCommand::Resume(args) => on_one_thread(operation::resume::run(&args)),
        CliCommand::Recover(args) => recovery::recover::run(&args),
        CliCommand::Snapshot(command) => on_one_thread(recovery::backup::snapshot(&command)),
        CliCommand::Verify(args) => recovery::verify::run(&args),
        CliCommand::Audit(command) if operation::audit::reads_files(&command) => {
            operation::audit::run_on_files(&command)
        }
        CliCommand::Audit(command) => on_one_thread(operation::audit::run_on_node(&command)),
        CliCommand::Completions { shell } => terminal::help_files::print_completions(shell),
        CliCommand::ManualPages { dir } => terminal::help_files::write_manual_pages(&dir),
        CliCommand::Rehearse(args) => on_one_thread(rehearsal::command::run(&args)),
        CliCommand::RehearsalStage { data_dir } => on_one_thread(rehearsal::stage::run(&data_dir)),
        CliCommand::DecodePicture => running::media::decode(),
        CliCommand::Bench(BenchCommand::Rehearsal(args)) => on_one_thread(bench::rehearsal::run(&args)),
        CliCommand::Bench(BenchCommand::Fill(args)) => bench::fill::run(&args),
        CliCommand::Bench(BenchCommand::Measure(command)) => on_one_thread(bench::run(*command)),
    }
}

fn start_node(args: &cli::StartArgs) -> anyhow::Result<()> {
    start::run(args, recovery::standby::finish_promotion)
}

/// Formats an error and its causes in one line. Some errors already end with the text of their
/// cause, which is not repeated.
fn explain(error: &anyhow::Error) -> String {
    error.chain().fold(String::new(), |mut line, cause| {
        let words = cause.to_string();
        if !line.ends_with(&words) {
            if !line.is_empty() {
                line.push_str(": ");
            }
            line.push_str(&words);
        }
        line
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cause_is_said_once() {
        let error = anyhow::anyhow!("no such file").context("create x: no such file").context("node 1 cannot start");
        assert_eq!(explain(&error), "node 1 cannot start: create x: no such file");
    }
}
