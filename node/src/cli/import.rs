//! The options of `agora import`.

use std::path::PathBuf;

use agora_domain::Currency;
use agora_files::{AmountUnit, ColumnMap, DateOrder, DecimalMark, TableMode, TextEncoding};
use clap::{Args, value_parser};

use super::ClusterAccess;

/// `agora import`.
#[derive(Debug, Args)]
pub struct ImportArgs {
    /// Export of another shop, or a table of products, stock, prices, customers, past orders or tracking numbers: CSV, TSV, XLSX or XML
    #[arg(value_name = "FILE")]
    pub file: PathBuf,
    /// Import the file; without this option, only print what it contains and what is wrong with it
    #[arg(long, conflicts_with = "dry_run")]
    pub yes: bool,
    /// Import nothing, which is the default
    #[arg(long)]
    pub dry_run: bool,
    /// Encoding of the text: utf-8, gb18030, windows-1252 … [default: detected]
    #[arg(long, value_name = "NAME")]
    pub encoding: Option<TextEncoding>,
    /// Character before the decimals: point or comma [default: detected]
    #[arg(long, value_name = "MARK")]
    pub decimal: Option<DecimalMark>,
    /// Currency of prices that do not name one, such as EUR
    #[arg(long, value_name = "CODE")]
    pub currency: Option<Currency>,
    /// Whether prices are in euros (major) or in cents (minor); only a few files leave this open
    #[arg(long, value_name = "UNIT")]
    pub unit: Option<AmountUnit>,
    /// Fields of the columns of a table, by name or position: default_code=sku,3=price [default: remembered or detected]
    #[arg(long, value_name = "COLUMN=FIELD,…")]
    pub map: Option<ColumnMap>,
    /// What a table has: products, changes (of stock and prices), customers, orders, tracking, reviews or gift_cards [default: detected]
    #[arg(long, value_name = "MODE")]
    pub mode: Option<TableMode>,
    /// Whether 3/4/2026 is in April (dmy) or in March (mdy) [default: detected]
    #[arg(long, value_name = "ORDER")]
    pub dates: Option<DateOrder>,
    /// Whether compare-at prices are the lowest before a reduction, or the manufacturer's recommendations
    #[arg(long, value_name = "KIND", value_parser = ["prior", "recommended", "unknown"])]
    pub compare_at: Option<String>,
    /// Currencies of the markets in a file of Shopify: sweden=SEK,canada=CAD
    #[arg(long, value_name = "MARKET=CODE,…")]
    pub markets: Vec<String>,
    /// Also change the prices of SKUs that exist already, if the file contains products
    #[arg(long)]
    pub update_prices: bool,
    /// Also download the pictures of new products from the addresses in the file
    #[arg(long)]
    pub pictures: bool,
    /// Has no effect any more: the cluster decides how much it does at the same time
    #[arg(long, value_name = "N", hide = true, value_parser = value_parser!(u16).range(1..=64))]
    pub connections: Option<u16>,
    /// Shop key, keys.shop in the configuration [environment: AGORA_SHOP_KEY]
    #[arg(long, value_name = "KEY")]
    pub shop_key: Option<String>,
    /// How to reach the cluster.
    #[command(flatten)]
    pub access: ClusterAccess,
}
