//! The overview of `agora --help`. clap cannot put commands under headings, so this writes the list.

use std::fmt::Write;

use clap::{Command, CommandFactory};

use super::Cli;

const GROUPS: [(&str, &[&str]); 6] = [
    ("Every day", &["run", "doctor", "backup", "alerts", "maintenance", "import", "export"]),
    (
        "Set up and change",
        &["service", "init", "start", "cluster", "join", "config", "upgrade", "keys", "certificate", "completions"],
    ),
    ("After a loss", &["restore", "resume", "owner", "standby", "recover"]),
    ("Deeper checks", &["smoke", "audit", "verify", "actors", "support-bundle"]),
    ("Try and develop", &["dev", "demo-data", "webhooks", "theme", "examples"]),
    ("Measure", &["rehearse", "bench"]),
];

/// Returns the command line with its grouped help.
pub fn command() -> Command {
    let agora = Cli::command();
    let mut help = String::from("{about}\n\n{usage-heading} {usage}\n");
    for (heading, names) in GROUPS {
        let _ = writeln!(help, "\n{heading}:");
        for one in names.iter().filter_map(|name| agora.find_subcommand(name)) {
            let _ = writeln!(help, "  {:<16}{}", one.get_name(), one.get_about().unwrap_or_default());
        }
    }

    agora.help_template(help + "\nOptions:\n{options}{after-help}")
}

#[cfg(test)]
mod tests {
    use super::*;

    /// cubic-vm/cubic#548: a new command must not fall out of the help.
    #[test]
    fn every_visible_command_is_in_one_group() {
        let help = command().render_help().to_string();
        for one in command().get_subcommands() {
            let name = one.get_name();
            assert_eq!(help.matches(&format!("\n  {name} ")).count(), usize::from(!one.is_hide_set()), "{name}");
        }
    }
}
