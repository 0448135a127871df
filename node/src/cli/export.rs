//! The options of `agora export`.

use std::path::PathBuf;

use clap::{Args, ValueEnum};

use super::ClusterAccess;

/// `agora export`.
#[derive(Debug, Args)]
pub struct ExportArgs {
    /// What to export
    #[arg(value_enum, value_name = "WHAT")]
    pub table: ExportedTable,
    /// File to write, which is replaced if it exists [default: standard output]
    #[arg(long, short, value_name = "FILE")]
    pub output: Option<PathBuf>,
    /// Format of the file [default: xlsx or ndjson if its name has that ending, otherwise csv]
    #[arg(long, value_enum)]
    pub format: Option<ExportedFormat>,
    /// Write no byte-order mark at the beginning of CSV; Excel then misreads letters such as ü
    #[arg(long)]
    pub no_bom: bool,
    /// Add rows for categories, SKUs without a product and empty price lists, to move to another shop
    #[arg(long)]
    pub complete: bool,
    /// First day of the orders, payments, refunds or postings, such as 2026-11-01
    #[arg(long, value_name = "DATE")]
    pub from: Option<String>,
    /// Last day of the orders, payments, refunds or postings, such as 2026-11-30
    #[arg(long, value_name = "DATE")]
    pub until: Option<String>,
    /// Shop key, keys.shop in the configuration [environment: AGORA_SHOP_KEY]
    #[arg(long, value_name = "KEY")]
    pub shop_key: Option<String>,
    /// How to reach the cluster.
    #[command(flatten)]
    pub access: ClusterAccess,
}

/// The tables that can be exported.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum ExportedTable {
    /// Products with their variants
    Products,
    /// Units of each SKU; can be edited and imported
    Stock,
    /// Prices of each SKU and of price lists; can be edited and imported
    Prices,
    /// Old and new addresses of redirects
    Redirects,
    /// Reviews of products, with their replies; can be imported
    Reviews,
    /// Orders, with one row per line item
    Orders,
    /// Orders that another shop has taken, with one row per line item
    PastOrders,
    /// Customers, with their contact data and the value of their orders
    Customers,
    /// Gift cards with their balances, without codes; can be imported
    GiftCards,
    /// Attempts to pay through a provider
    Payments,
    /// Refunds, with their payouts
    Refunds,
    /// Postings, with one row per debit or credit
    Ledger,
}

/// The formats of exported files.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum ExportedFormat {
    Csv,
    Xlsx,
    /// One JSON object per line
    Ndjson,
    /// CSV with the columns of Shopify, for products
    Shopify,
}
