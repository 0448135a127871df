//! Shell completions and manual pages, made from the definition of the command line.

use std::{fs, path::Path};

use anyhow::Context;
use clap::{Command, CommandFactory};
use clap_complete::Shell;

use crate::{cli::Cli, terminal::output};

pub fn print_completions(shell: Shell) -> anyhow::Result<()> {
    let mut agora = without_hidden(&Cli::command()).version(env!("CARGO_PKG_VERSION")).propagate_version(true);

    // The generator panics if a write fails.
    let mut script = Vec::new();
    clap_complete::generate(shell, &mut agora, "agora", &mut script);
    output::print(&String::from_utf8(script)?)?;
    Ok(())
}

/// The generator would also offer hidden commands, and clap cannot remove one.
fn without_hidden(command: &Command) -> Command {
    if !command.has_subcommands() {
        return command.clone();
    }

    let name: &'static str = command.get_name().to_owned().leak();
    Command::new(name)
        .about(command.get_about().cloned().unwrap_or_default())
        .args(command.get_arguments())
        .subcommands(command.get_subcommands().filter(|one| !one.is_hide_set()).map(without_hidden))
}

pub fn write_manual_pages(dir: &Path) -> anyhow::Result<()> {
    fs::create_dir_all(dir)
        .and_then(|()| clap_mangen::generate_to(Cli::command(), dir))
        .with_context(|| format!("cannot write manual pages to {}", dir.display()))
}
