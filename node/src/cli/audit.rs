//! The options of `agora audit …`.

use clap::{Args, Subcommand};

use super::ClusterAccess;

#[derive(Debug, Subcommand)]
pub enum AuditCommand {
    /// Verify the audit chain of one node or of a backup, and name the first changed entry
    Verify(AuditArgs),
    /// Compare all orders with stock, payments, coupons, commissions and the ledger
    Books {
        /// Shop key, keys.shop in the configuration [environment: AGORA_SHOP_KEY]
        #[arg(long, value_name = "KEY")]
        shop_key: Option<String>,
        #[command(flatten)]
        args: AuditArgs,
    },
}

#[derive(Debug, Args)]
pub struct AuditArgs {
    /// Read the files of the node in --config, which must not be running
    #[arg(long, requires = "config", conflicts_with_all = ["backup", "endpoints"])]
    pub stopped: bool,
    /// Read a backup: its name with --config, or the path of a file, which must contain a slash
    #[arg(long, value_name = "BACKUP", conflicts_with = "endpoints")]
    pub backup: Option<String>,
    #[command(flatten)]
    pub access: ClusterAccess,
}
