//! The options of `agora resume`.

use clap::Args;

use super::ClusterAccess;

#[derive(Debug, Args)]
pub struct ResumeArgs {
    /// Ids from the list [default: all that needs no review by an owner]
    #[arg(value_name = "ID")]
    pub ids: Vec<String>,
    /// Only show what is paused
    #[arg(long, conflicts_with = "ids")]
    pub list: bool,
    /// Shop key, keys.shop in the configuration [environment: AGORA_SHOP_KEY]
    #[arg(long, value_name = "KEY")]
    pub shop_key: Option<String>,
    #[command(flatten)]
    pub access: ClusterAccess,
}
