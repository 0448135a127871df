//! The command line of the binary `agora`: commands, options and help texts.
//!
//! Each command is implemented in its own module. Most commands can print their result as JSON.

mod actors;
mod alerts;
mod audit;
mod backup;
mod bench;
mod cluster;
mod config;
mod default_config;
mod demo;
mod export;
mod groups;
mod host;
mod import;
mod joining;
mod keys;
mod operation;
mod owner;
mod rehearse;
mod restore;
mod resume;
mod standby;
mod theme;
mod upgrade;
mod webhooks;

use std::{ffi::OsString, path::PathBuf};

use clap::{Args, FromArgMatches, Parser, Subcommand};

pub use self::actors::ActorsCommand;
pub use self::alerts::AlertsCommand;
pub use self::audit::{AuditArgs, AuditCommand};
pub use self::backup::{BackupCommand, OnlineCommand, RecoverArgs, RestoreArgs, SnapshotCommand};
pub use self::bench::{BenchCommand, FillCommand, MeasureCommand};
pub use self::cluster::{ClusterCommand, TimeAction};
pub use self::config::{ConfigCheckArgs, ConfigCommand};
pub use self::demo::DemoDataArgs;
pub use self::export::{ExportArgs, ExportedFormat, ExportedTable};
pub use self::host::{HostArgs, InstallArgs, ServiceCommand};
pub use self::import::ImportArgs;
pub use self::joining::{InviteArgs, JoinArgs, ReaderArgs};
pub use self::keys::KeysCommand;
pub use self::operation::{BundleArgs, MaintenanceCommand, SmokeArgs, WindowArgs};
pub use self::owner::{OwnerCommand, ResetPasswordArgs};
pub use self::rehearse::{RehearsalBenchArgs, RehearseArgs};
pub use self::restore::RestoreFileArgs;
pub use self::resume::ResumeArgs;
pub use self::standby::{PromoteArgs, StandbyCommand};
pub use self::theme::{ThemeArgs, ThemeCommand};
pub use self::upgrade::UpgradeArgs;
pub use self::webhooks::{ListenArgs, TestEventArgs, WebhooksCommand};

const AFTER_HELP: &str = "\
`agora help COMMAND` explains a command.
Without --config or --endpoints, a command uses the file in AGORA_CONFIG, or else the only shop that it finds:
that of `agora run` or `agora dev` in this folder, or /etc/agora/node.toml.
Commands that import, replace or invent data have no such default.";

/// Parses a command line. Exits the process after printing help, or if the line is invalid.
pub fn parse(words: Vec<OsString>) -> anyhow::Result<CliCommand> {
    let matches = groups::command().get_matches_from(default_config::add_to(words)?);
    Ok(Cli::from_arg_matches(&matches)?.command)
}

/// A replicated shop back end in one binary.
#[derive(Debug, Parser)]
#[command(name = "agora", version, about, propagate_version = true, max_term_width = 110, after_help = AFTER_HELP)]
pub struct Cli {
    /// What to do.
    #[command(subcommand)]
    pub command: CliCommand,
}

/// The commands.
#[derive(Debug, Subcommand)]
pub enum CliCommand {
    /// Run your own shop on this machine: the first start makes an empty one
    Run(RunArgs),
    /// Run the shop as a service that survives a reboot
    #[command(subcommand)]
    Service(ServiceCommand),
    /// Run one node
    #[command(override_usage = "agora start [OPTIONS]")]
    Start(StartArgs),
    /// Write configuration files with fresh secrets for a new cluster
    Init(InitArgs),
    /// Check, show and reload the configuration of a node
    #[command(subcommand)]
    Config(ConfigCommand),
    /// Make a certificate for one node, signed by the CA of `agora init --tls`
    Certificate(CertificateArgs),
    /// Run a cluster on this machine to try things out
    Dev(DevArgs),
    /// Show the state of a cluster and change its members
    #[command(subcommand)]
    Cluster(ClusterCommand),
    /// Add this host to a shop, with the token of `agora cluster invite`
    Join(JoinArgs),
    /// Show the release of each node, roll out a new one, go back, or finish an upgrade
    Upgrade(UpgradeArgs),
    /// Show the busiest SKUs, orders and accounts, and what they decide
    #[command(subcommand, alias = "actor")]
    Actors(ActorsCommand),
    /// Change the keys of a running cluster
    #[command(subcommand)]
    Keys(KeysCommand),
    /// Stop new orders for a while, with a reason that buyers see
    #[command(subcommand)]
    Maintenance(MaintenanceCommand),
    /// Check the shop and its configuration, and say what to do
    Doctor(ClusterAccess),
    /// Sign in, order, pay and read a report on each node. Only --pay changes the shop
    Smoke(SmokeArgs),
    /// Run virtual buyers against a copy of a flash sale, without changing the shop
    Rehearse(RehearseArgs),
    /// Write the state of all nodes to one file, without secrets and personal data
    SupportBundle(BundleArgs),
    /// Import products, stock and prices from a file of another shop or a spreadsheet
    Import(Box<ImportArgs>),
    /// Write products, stock, prices, orders or customers to a file for spreadsheets and other shops
    Export(ExportArgs),
    /// Receive the events of a shop on this machine, to develop a receiver of webhooks
    #[command(subcommand)]
    Webhooks(WebhooksCommand),
    /// Edit a theme of the storefront in a folder
    #[command(subcommand)]
    Theme(ThemeCommand),
    /// Write the TypeScript SDK, an example shop and example apps to a folder
    Examples {
        /// A new or empty folder
        folder: PathBuf,
    },
    /// Let an owner who cannot sign in into the console again
    #[command(subcommand)]
    Owner(OwnerCommand),
    /// Add invented customers and orders to a running demo shop
    DemoData(DemoDataArgs),
    /// Back up the shop, and make a new cluster from a backup
    #[command(subcommand)]
    Backup(BackupCommand),
    /// Show, acknowledge and test alerts
    #[command(subcommand)]
    Alerts(AlertsCommand),
    /// Make a standby the shop after the first region is lost
    #[command(subcommand)]
    Standby(StandbyCommand),
    /// Last resort: turn one surviving node into a new cluster after a majority, or the log of the only node, is lost
    Recover(RecoverArgs),
    /// Bring the shop back from its recovery file, or return it to a point in time
    Restore(RestoreFileArgs),
    /// After a restore, let the shop send messages, alerts and webhooks again
    Resume(ResumeArgs),
    /// Older name of `agora backup create` and `agora backup list`
    #[command(subcommand, hide = true)]
    Snapshot(SnapshotCommand),
    /// Read all rows of a stopped node and compare them with their digest
    #[command(override_usage = "agora verify [OPTIONS]")]
    Verify(VerifyArgs),
    /// Check the audit chain or the books of a node or a backup
    #[command(subcommand)]
    Audit(AuditCommand),
    /// Measure throughput, latency and cost of a running cluster, or of three nodes started for the
    /// benchmark
    #[command(subcommand)]
    Bench(BenchCommand),
    /// Print the script with which a shell completes these commands
    Completions { shell: clap_complete::Shell },
    /// Write a manual page for each command, for the packages
    #[command(hide = true)]
    ManualPages { dir: PathBuf },
    /// Make the thumbnails of a picture: nodes start this for themselves
    #[command(hide = true)]
    DecodePicture,
    /// Run the copy of a shop for a rehearsal: nodes start this for themselves
    #[command(hide = true)]
    RehearsalStage { data_dir: PathBuf },
}

/// `agora verify`.
#[derive(Debug, Args)]
pub struct VerifyArgs {
    /// Configuration file of the node, which must not be running [default: see `agora --help`]
    #[arg(long, value_name = "FILE")]
    pub config: PathBuf,
    /// Print JSON
    #[arg(long)]
    pub json: bool,
}

/// `agora start`.
#[derive(Debug, Args)]
pub struct StartArgs {
    /// Configuration file of the node [default: see `agora --help`]
    #[arg(long, value_name = "FILE")]
    pub config: PathBuf,
    /// Shut down when standard input closes: how a supervisor makes sure that no node outlives it
    #[arg(long, hide = true)]
    pub exit_with_stdin: bool,
    /// Whether this is `agora run`.
    #[arg(skip)]
    pub greets: bool,
    /// The address of `agora run --domain`.
    #[arg(skip)]
    pub origin: Option<String>,
}

/// `agora run`.
#[derive(Debug, Args)]
pub struct RunArgs {
    /// Directory for the shop's data and for its configuration, shop.toml
    #[arg(long, value_name = "DIR", default_value = "agora-shop")]
    pub dir: PathBuf,
    #[command(flatten)]
    pub host: HostArgs,
}

/// `agora init`.
#[derive(Debug, Args)]
pub struct InitArgs {
    /// Directory for the files n1.toml, n2.toml …
    #[arg(long, value_name = "DIR", default_value = "agora-config")]
    pub dir: PathBuf,
    /// Number of nodes [default: one per host, or 3]
    #[arg(long, value_name = "N")]
    pub nodes: Option<u16>,
    /// Host names or addresses, one per node [default: all nodes on this machine]
    #[arg(long, value_name = "HOST,…", value_delimiter = ',')]
    pub hosts: Vec<String>,
    /// Name of the cluster
    #[arg(long, value_name = "NAME", default_value = "agora")]
    pub cluster: String,
    /// HTTP port; nodes on one machine use this port and the following ones
    #[arg(long, value_name = "PORT", default_value_t = 8081)]
    pub http_port: u16,
    /// Port for connections between nodes; nodes on one machine use this port and the following
    /// ones
    #[arg(long, value_name = "PORT", default_value_t = 7401)]
    pub peer_port: u16,
    /// E-mail address of the first owner, who signs in to the console
    #[arg(long, value_name = "EMAIL", default_value = "owner@example.com")]
    pub owner: String,
    /// Data directory of each node [default: /var/lib/agora with --hosts, else data/n<id> next to
    /// the file]
    #[arg(long, value_name = "DIR")]
    pub data_dir: Option<String>,
    /// Also make a private CA and a certificate for each node, so that clients and nodes connect
    /// with TLS
    #[arg(long)]
    pub tls: bool,
    /// With --tls, more host names for all certificates, such as that of the shop
    #[arg(long, value_name = "HOST,…", value_delimiter = ',', requires = "tls")]
    pub names: Vec<String>,
    /// With production, the nodes refuse weak settings and the mock provider
    #[arg(long, value_parser = crate::config::operation::PROFILES)]
    pub profile: Option<String>,
    /// Print JSON
    #[arg(long)]
    pub json: bool,
}

/// `agora certificate`.
#[derive(Debug, Args)]
pub struct CertificateArgs {
    /// Host names and IP addresses of the node; `localhost` is always included
    #[arg(long, value_name = "HOST,…", value_delimiter = ',', required = true)]
    pub hosts: Vec<String>,
    /// Key of the CA, which `agora init --tls` has written
    #[arg(long, value_name = "FILE")]
    pub ca_key: PathBuf,
    /// Make the CA first: writes its key to --ca-key, and its certificate next to it as .crt
    #[arg(long)]
    pub new_ca: bool,
    /// Path of the new files, without .crt and .key
    #[arg(long, value_name = "PATH")]
    pub out: PathBuf,
    /// Print JSON
    #[arg(long)]
    pub json: bool,
}

/// `agora dev`.
#[derive(Debug, Args)]
pub struct DevArgs {
    /// Number of nodes [default: as in the data directory, or 3]
    #[arg(long, value_name = "N")]
    pub nodes: Option<u16>,
    /// HTTP port of the first node. The following ports are used by the other nodes and for
    /// connections between nodes [default: as in the data directory, or 8081]
    #[arg(long, value_name = "PORT")]
    pub http_port: Option<u16>,
    /// Data directory of the cluster
    #[arg(long, value_name = "DIR", default_value = "agora-data")]
    pub data_dir: PathBuf,
    /// Delete the cluster in the data directory and start with a new one
    #[arg(long)]
    pub fresh: bool,
    /// Move the console to the host `localhost`, which themes and scripts need. It then stays there
    #[arg(long)]
    pub console_host: bool,
    /// Print one line of JSON when ready, and nothing else
    #[arg(long)]
    pub json: bool,
}

/// How to reach a cluster.
#[derive(Clone, Debug, Default, Args)]
pub struct ClusterAccess {
    /// HTTP addresses of one or more nodes: host:port,host:port or https://host:port,…
    /// [environment: AGORA_ENDPOINTS]
    #[arg(long, value_name = "HOST:PORT,…", value_delimiter = ',')]
    pub endpoints: Vec<String>,
    /// CA of the nodes, to connect with https:// [default: tls.ca in the configuration, and the CAs
    /// of this system]
    #[arg(long, value_name = "FILE")]
    pub ca: Option<PathBuf>,
    /// Admin key, keys.admin in the configuration [environment: AGORA_ADMIN_KEY]
    #[arg(long, value_name = "KEY")]
    pub admin_key: Option<String>,
    /// Configuration file of a node, which contains the addresses and keys [default: see `agora --help`]
    #[arg(long, value_name = "FILE")]
    pub config: Option<PathBuf>,
    /// Print JSON
    #[arg(long)]
    pub json: bool,
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::*;

    #[test]
    fn the_command_line_is_consistent() {
        Cli::command().debug_assert();
    }

    #[test]
    fn help_omits_the_option_of_supervisors() {
        assert!(
            !Cli::command().find_subcommand_mut("start").unwrap().render_help().to_string().contains("exit-with-stdin")
        );
    }

    #[test]
    fn the_documented_lines_parse() {
        for line in [
            "agora run --dir shop --http-port 8090",
            "agora start --config n1.toml",
            "agora init --dir out --nodes 3 --hosts a,b,c",
            "agora init --hosts a,b,c --tls --names shop.example",
            "agora certificate --ca-key ca.key --hosts d,10.0.0.4 --out n4 --new-ca",
            "agora dev --nodes 3 --http-port 8081 --data-dir d --fresh --json",
            "agora cluster status --endpoints 127.0.0.1:8081,127.0.0.1:8082 --admin-key k --json",
            "agora cluster status --endpoints https://shop1:8081 --ca ca.crt",
            "agora cluster add 4 --peer h:7401 --http h:8081 --config n1.toml",
            "agora cluster promote 4",
            "agora cluster remove 2",
            "agora cluster transfer --to 3",
            "agora cluster upgrade --finish --config n1.toml",
            "agora import products.csv",
            "agora import products.csv --encoding gb18030 --decimal , --currency EUR --unit major --yes --config n1.toml",
            "agora export products --format shopify --output products.csv --config n1.toml",
            "agora export orders --from 2026-11-01 --until 2026-11-30 --format xlsx --output november.xlsx",
            "agora webhooks listen --forward localhost:3000/webhooks --types order.*,inventory.stock.low",
            "agora webhooks test order.order.paid --forward localhost:3000/webhooks --config n1.toml",
            "agora webhooks test order.order.paid --webhook whk_01 --json",
            "agora demo-data --orders 100000 --config agora-data/n1.toml",
            "agora backup create --keep 14 --config n1.toml",
            "agora backup list --dir /mnt/backups",
            "agora backup verify snapshot-1-1 --config n1.toml",
            "agora backup delete snapshot-1-1 --config n1.toml",
            "agora backup restore snapshot-1-1 --config n1.toml",
            "agora recover --config n1.toml --yes",
            "agora snapshot create --json",
            "agora snapshot list",
            "agora bench orders --connections 64 --seconds 5 --distribution uniform --batch 50 --json --orders 10 --stock 5",
        ] {
            if let Err(error) = Cli::try_parse_from(line.split(' ')) {
                panic!("{line}: {error}");
            }
        }
    }
}
