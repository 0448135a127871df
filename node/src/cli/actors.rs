//! The options of `agora actors …`.

use clap::Subcommand;

use super::ClusterAccess;

#[derive(Debug, Subcommand)]
pub enum ActorsCommand {
    /// List the busiest SKUs, orders and accounts
    Top {
        /// List only this kind
        #[arg(long, value_parser = ["sku", "order", "account"])]
        kind: Option<String>,
        /// Number of lines
        #[arg(long, default_value_t = 20, value_parser = clap::value_parser!(u8).range(1..=200))]
        limit: u8,
        /// Repeat every two seconds
        #[arg(long)]
        watch: bool,
        #[command(flatten)]
        access: ClusterAccess,
    },
    /// Show the state of one of them, what waits for it, and its last 50 decisions
    Inspect {
        /// An id, the code of a SKU or the number of an order
        #[arg(value_parser = clap::builder::NonEmptyStringValueParser::new())]
        actor: String,
        #[command(flatten)]
        access: ClusterAccess,
    },
}
