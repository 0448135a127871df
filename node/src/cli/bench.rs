//! The options of `agora bench …` for the nodes. Those for the load are in [`agora_load::args`].

use std::path::PathBuf;

use agora_load::args::{
    AgentsArgs, CallbacksArgs, CheckoutArgs, FillArgs, FlashArgs, GuestArgs, LiveArgs, MarketplaceArgs, MixedArgs,
    OrdersArgs, OverloadArgs, PagesArgs, PayArgs, ReadsArgs, Scenario, SoakArgs, StorefrontArgs,
};
use clap::{Args, Subcommand};

use super::{ClusterAccess, rehearse::RehearsalBenchArgs};
use crate::config::keys::{Setting, setting};

/// `agora bench …`.
#[derive(Debug, Subcommand)]
pub enum BenchCommand {
    /// Make a large shop on three nodes, for benchmarks with --data
    Fill(FillCommand),
    /// Rehearse flash sales on three nodes, run them there, and compare the reports
    Rehearsal(RehearsalBenchArgs),
    /// All others measure.
    #[command(flatten)]
    Measure(Box<MeasureCommand>),
}

/// What is measured.
#[derive(Debug, Subcommand)]
pub enum MeasureCommand {
    /// Let guests fill a cart, order with promotion, tax and shipping, and pay through the mock
    /// provider; checks that stock and money add up
    Checkout(Measure<CheckoutArgs>),
    /// Let guests buy with the requests that the storefront sends in a browser; checks that each gets
    /// the frames of its socket and a mail
    Storefront(Measure<StorefrontArgs>),
    /// Let guests read pages of the storefront, search and fill carts; one in ten checks out
    Shop(Measure<GuestArgs>),
    /// Let guests buy at a steady rate for hours or weeks, beside refunds, imports, reports,
    /// backups and
    /// a fault every few minutes; fails on an error outside the faults, or if the books differ
    Soak(Measure<SoakArgs>),
    /// Send signed callbacks for many open payments, each several times, and check that each payment
    /// is credited once
    Callbacks(Measure<CallbacksArgs>),
    /// Place orders, one or many per request
    Orders(Measure<OrdersArgs>),
    /// Place orders and pay each of them from the buyer's wallet
    Pay(Measure<PayArgs>),
    /// Place orders, pay each through the mock provider, and wait until its callback has arrived
    Payments(Measure<PayArgs>),
    /// Place and pay orders for one agent with two levels of commissions, and check the ledger
    Agents(Measure<AgentsArgs>),
    /// Place and pay orders while their buyers listen on WebSockets: measures the time from a commit
    /// to its client, the memory of the sockets, and the time from a stock alert to its channel
    Live(Measure<LiveArgs>),
    /// The load of `pay`, while a client asks the leader for its live figures every 2 seconds:
    /// measures their lag
    Reports(Measure<PayArgs>),
    /// Read orders or SKUs by id, or lists of them
    Reads(Measure<ReadsArgs>),
    /// Fill a shop with products and a full look, and read each kind of page of its storefront
    Pages(Measure<PagesArgs>),
    /// Read and place orders at a steady rate, by default 10,000 requests per second with 90 %
    /// reads
    Mixed(Measure<MixedArgs>),
    /// Sell the few units of one SKU to many buyers: measures the time until it is sold out, and
    /// checks that no unit is sold twice
    Flash(Measure<FlashArgs>),
    /// Send more orders than the nodes can process: finds the maximum, then sends twice and four
    /// times as many, then half
    Overload(Measure<OverloadArgs>),
    /// Run the mix of the Online Marketplace benchmark: customer sessions, dashboards, changes of
    /// products, deliveries
    Marketplace(Measure<MarketplaceArgs>),
}

impl MeasureCommand {
    /// Returns the scenario, and the options for the nodes on which it runs.
    pub fn into_parts(self) -> (Scenario, NodesArgs) {
        match self {
            MeasureCommand::Checkout(measure) => (Scenario::Checkout(measure.scenario), measure.nodes),
            MeasureCommand::Storefront(measure) => (Scenario::Storefront(measure.scenario), measure.nodes),
            MeasureCommand::Shop(measure) => (Scenario::Shop(measure.scenario), measure.nodes),
            MeasureCommand::Soak(measure) => (Scenario::Soak(measure.scenario), measure.nodes),
            MeasureCommand::Callbacks(measure) => (Scenario::Callbacks(measure.scenario), measure.nodes),
            MeasureCommand::Orders(measure) => (Scenario::Orders(measure.scenario), measure.nodes),
            MeasureCommand::Pay(measure) => (Scenario::Pay(measure.scenario), measure.nodes),
            MeasureCommand::Payments(measure) => (Scenario::Payments(measure.scenario), measure.nodes),
            MeasureCommand::Agents(measure) => (Scenario::Agents(measure.scenario), measure.nodes),
            MeasureCommand::Live(measure) => (Scenario::Live(measure.scenario), measure.nodes),
            MeasureCommand::Reports(measure) => (Scenario::Reports(measure.scenario), measure.nodes),
            MeasureCommand::Reads(measure) => (Scenario::Reads(measure.scenario), measure.nodes),
            MeasureCommand::Pages(measure) => (Scenario::Pages(measure.scenario), measure.nodes),
            MeasureCommand::Mixed(measure) => (Scenario::Mixed(measure.scenario), measure.nodes),
            MeasureCommand::Flash(measure) => (Scenario::Flash(measure.scenario), measure.nodes),
            MeasureCommand::Overload(measure) => (Scenario::Overload(measure.scenario), measure.nodes),
            MeasureCommand::Marketplace(measure) => (Scenario::Marketplace(measure.scenario), measure.nodes),
        }
    }
}

/// The options of a scenario, followed by those that say where it runs.
#[derive(Debug, Args)]
pub struct Measure<S: Args> {
    /// The scenario.
    #[command(flatten)]
    pub scenario: S,
    /// The nodes.
    #[command(flatten)]
    pub nodes: NodesArgs,
}

/// The nodes that are measured.
#[derive(Debug, Args)]
pub struct NodesArgs {
    /// Directory of a shop made by `agora bench fill`: the nodes start with a copy of it, which
    /// shares the large files and is deleted afterwards
    #[arg(long, value_name = "DIR")]
    pub data: Option<PathBuf>,
    /// Start the nodes with another agora program, such as an earlier release
    #[arg(long, value_name = "PATH")]
    pub program: Option<PathBuf>,
    /// Set a configuration key of the nodes that the benchmark starts, such as
    /// raft.entries_in_flight_max=4; may be repeated
    #[arg(long, value_name = "SECTION.KEY=VALUE", value_parser = setting)]
    pub set: Vec<Setting>,
    /// Shop key of a running cluster, keys.shop in the configuration [environment: AGORA_SHOP_KEY]
    #[arg(long, value_name = "KEY")]
    pub shop_key: Option<String>,
    /// How to reach a cluster that runs already; without it three nodes are started and stopped.
    #[command(flatten)]
    pub access: ClusterAccess,
}

/// `agora bench fill`.
#[derive(Debug, Args)]
pub struct FillCommand {
    /// The shop.
    #[command(flatten)]
    pub shop: FillArgs,
    /// Set a configuration key of the nodes, such as storage.memtable_bytes=67108864; may be
    /// repeated
    #[arg(long, value_name = "SECTION.KEY=VALUE", value_parser = setting)]
    pub set: Vec<Setting>,
    /// Print JSON
    #[arg(long)]
    pub json: bool,
}
