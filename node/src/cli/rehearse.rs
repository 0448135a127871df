//! The options of `agora rehearse` and `agora bench rehearsal`.

use clap::{Args, value_parser};

use super::ClusterAccess;

#[derive(Debug, Args)]
pub struct RehearseArgs {
    /// Code or id of the flash sale
    pub sale: String,
    /// Virtual buyers, who want one unit each [default: 1000]
    #[arg(long, value_name = "N")]
    pub buyers: Option<u64>,
    /// Buyers who act at the same time [default: 100]
    #[arg(long, value_name = "N")]
    pub at_once: Option<u64>,
    /// Rehearse with this quota, and with enough stock for it [default: what is left of both]
    #[arg(long, alias = "stock", value_name = "N")]
    pub units: Option<u64>,
    /// Time after which the buyers stop [default: 120]
    #[arg(long, value_name = "N")]
    pub seconds: Option<u64>,
    /// Shop key, or an API key that reads and writes promotions [environment: AGORA_SHOP_KEY]
    #[arg(long, value_name = "KEY")]
    pub shop_key: Option<String>,
    #[command(flatten)]
    pub access: ClusterAccess,
}

#[derive(Debug, Args)]
pub struct RehearsalBenchArgs {
    /// Buyers of each sale
    #[arg(long, value_name = "N", default_value_t = 4_000)]
    pub buyers: u64,
    /// Buyers who act at the same time
    #[arg(long, value_name = "N", default_value_t = 100)]
    pub at_once: u64,
    /// Quota of each sale
    #[arg(long, value_name = "N", default_value_t = 2_000, value_parser = value_parser!(u64).range(1..=50_000))]
    pub units: u64,
    /// Number of sales, of which the medians are compared
    #[arg(long, value_name = "N", default_value_t = 5, value_parser = value_parser!(u64).range(1..=25))]
    pub rounds: u64,
    /// Print JSON
    #[arg(long)]
    pub json: bool,
}
