//! The options of `agora standby …`.

use clap::{Args, Subcommand};

use super::ClusterAccess;

#[derive(Debug, Subcommand)]
pub enum StandbyCommand {
    /// Make the running standby of --config a cluster of one, and fence the old nodes; refused while
    /// one of them responds
    Promote(PromoteArgs),
}

#[derive(Debug, Args)]
pub struct PromoteArgs {
    /// Promote it; without this, the command only checks and says what may be missing
    #[arg(long)]
    pub yes: bool,
    /// Promote although something accepts connections at the address of a silent node, such as a proxy
    #[arg(long)]
    pub ignore_open_ports: bool,
    /// Promote although the first region still writes to the backup store; this stops it, and loses its
    /// orders since the cut
    #[arg(long)]
    pub cut_off: bool,
    #[command(flatten)]
    pub access: ClusterAccess,
}
