//! The options of `agora owner`.

use clap::{Args, Subcommand};

use super::ClusterAccess;

/// `agora owner`.
#[derive(Debug, Subcommand)]
pub enum OwnerCommand {
    /// Give an owner a new password, print it, and end that owner's sessions
    ResetPassword(ResetPasswordArgs),
}

/// `agora owner reset-password`.
#[derive(Debug, Args)]
pub struct ResetPasswordArgs {
    /// The owner's e-mail address. In a shop without an active owner, this person becomes one [default: the only owner]
    #[arg(value_name = "EMAIL")]
    pub email: Option<String>,
    /// Also remove the one-time passwords and recovery codes, if both are lost
    #[arg(long)]
    pub remove_second_factor: bool,
    /// Shop key, keys.shop in the configuration [environment: AGORA_SHOP_KEY]
    #[arg(long, value_name = "KEY")]
    pub shop_key: Option<String>,
    /// How to reach the cluster.
    #[command(flatten)]
    pub access: ClusterAccess,
}
