//! Options of `agora bench …` for the scenario and the load. The calling program adds the options
//! for the nodes.

use std::path::PathBuf;

use clap::{Args, ValueEnum};

const EMPTY_SHOP_HELP: &str =
    "This scenario starts its own nodes with an empty shop, so it refuses --endpoints, --config and --data.";

/// A scenario with its options.
#[derive(Clone, Debug)]
pub enum Scenario {
    /// Lets guests fill a cart, order and pay.
    Checkout(CheckoutArgs),
    /// Lets guests buy with the requests of a browser.
    Storefront(StorefrontArgs),
    /// Lets guests browse, search and buy.
    Shop(GuestArgs),
    /// Lets guests buy beside the work of staff, and faults.
    Soak(SoakArgs),
    /// Reports open payments as paid, each several times.
    Callbacks(CallbacksArgs),
    /// Places orders.
    Orders(OrdersArgs),
    /// Places orders and pays them.
    Pay(PayArgs),
    /// Places orders and pays them through the mock provider.
    Payments(PayArgs),
    /// Places and pays orders for one agent.
    Agents(AgentsArgs),
    /// Places and pays orders while their buyers listen on WebSockets.
    Live(LiveArgs),
    /// Places and pays orders while a client watches the live figures.
    Reports(PayArgs),
    /// Reads orders or SKUs.
    Reads(ReadsArgs),
    /// Reads pages of the storefront.
    Pages(PagesArgs),
    /// Reads and orders at a steady rate.
    Mixed(MixedArgs),
    /// Sells few units to many buyers.
    Flash(FlashArgs),
    /// Sends more orders than the nodes can process.
    Overload(OverloadArgs),
    /// Runs the mix of the Online Marketplace benchmark.
    Marketplace(MarketplaceArgs),
}

impl Scenario {
    /// Returns the load options of the scenario.
    pub fn load(&self) -> &Load {
        match self {
            Scenario::Checkout(args) => &args.guests.load,
            Scenario::Storefront(args) => &args.guests.load,
            Scenario::Shop(args) => &args.load,
            Scenario::Soak(args) => &args.guests.load,
            Scenario::Callbacks(args) => &args.load,
            Scenario::Orders(args) => &args.load,
            Scenario::Pay(args) | Scenario::Payments(args) | Scenario::Reports(args) => &args.load,
            Scenario::Agents(args) => &args.pay.load,
            Scenario::Live(args) => &args.load,
            Scenario::Reads(args) => &args.load,
            Scenario::Pages(args) => &args.load,
            Scenario::Mixed(args) => &args.load,
            Scenario::Flash(args) => &args.load,
            Scenario::Overload(args) => &args.load,
            Scenario::Marketplace(args) => &args.load,
        }
    }

    /// Returns the maximum number of connections that are open at once.
    pub fn connections_max(&self) -> u64 {
        match self {
            // Connections of one phase may still be closing while those of the next one are opened.
            Scenario::Overload(args) => 2 * args.crowd as u64,
            Scenario::Live(args) => (args.load.connections as u64).saturating_add(args.sockets as u64),
            Scenario::Storefront(args) => 2 * args.guests.load.connections as u64,
            _ => self.load().connections as u64,
        }
    }
}

/// Which SKUs orders name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Distribution {
    /// 90 % of orders are for one SKU; 1,000 SKUs by default
    Hot,
    /// All SKUs are ordered equally often; 10,000 SKUs by default
    Uniform,
    /// Zipf with exponent 0.99: the n-th most popular SKU is ordered 1/n^0.99 as often as the
    /// first; 10,000 SKUs by default
    Zipf,
}

/// Which nodes the connections go to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum On {
    /// All nodes in turn
    All,
    /// The node that leads when the run begins
    Leader,
    /// A node that does not lead when the run begins
    Follower,
}

/// How fresh a read must be.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Freshness {
    /// The state of the node that receives the request, however old
    Local,
    /// No older than two seconds
    Bounded,
    /// Includes every write that was acknowledged before
    Linearizable,
}

impl Freshness {
    /// Returns the value of the `Consistency` header.
    pub fn as_str(self) -> &'static str {
        match self {
            Freshness::Local => "local",
            Freshness::Bounded => "bounded",
            Freshness::Linearizable => "linearizable",
        }
    }
}

/// What is read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum What {
    /// Orders by id
    Orders,
    /// SKUs by id
    Skus,
    /// Pages of 20 orders and pages of 20 SKUs in turn
    Lists,
}

/// `agora bench fill`.
#[derive(Clone, Debug, Args)]
pub struct FillArgs {
    /// Directory for the shop, which must be empty or not exist yet
    #[arg(long, value_name = "DIR")]
    pub dir: PathBuf,
    /// Number of SKUs
    #[arg(long, value_name = "N", default_value_t = 10_000_000)]
    pub skus: u64,
    /// Number of customers
    #[arg(long, value_name = "N", default_value_t = 1_000_000)]
    pub accounts: u64,
    /// Number of orders, all placed, paid, shipped and received within the last 24 hours
    #[arg(long, value_name = "N", default_value_t = 20_000_000)]
    pub orders: u64,
    /// Maximum number of lines of an order; each order has 1 to N
    #[arg(long, value_name = "N", default_value_t = 3)]
    pub lines: u64,
}

/// The load, and how it is measured.
#[derive(Clone, Debug, Args)]
pub struct Load {
    /// Number of connections; each waits for the response before it sends the next request
    #[arg(long, value_name = "N", default_value_t = 64)]
    pub connections: usize,
    /// Open loop: start N requests per second, evenly spaced, even if responses are slow. Latency
    /// is measured from the scheduled start, so it includes the delay that a stall causes for later
    /// requests. Without this option, closed loop: each connection sends its next request when it
    /// has received the response
    #[arg(long, value_name = "N")]
    pub rate: Option<f64>,
    /// Time to measure, in seconds
    #[arg(long, value_name = "S", default_value_t = 10)]
    pub seconds: u64,
    /// End before --seconds when N sessions are complete, without a warm-up. A session is what
    /// --rate counts, such as an order with its payment
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..), conflicts_with = "warmup")]
    pub sessions: Option<u64>,
    /// Time before measuring starts, in seconds [default: 2, or 0 with --orders or --units, and in
    /// flash, callbacks and a storefront without --rate]
    #[arg(long, value_name = "S")]
    pub warmup: Option<u64>,
    /// Also report rate, latency, memory and stored data for each period of S seconds
    #[arg(long, value_name = "S")]
    pub period: Option<u64>,
    /// Which nodes the connections go to
    #[arg(long, value_enum, default_value_t = On::All)]
    pub on: On,
    /// Write a chart of latency and throughput to a file: .svg, or .html, which also contains the
    /// figures
    #[arg(long, value_name = "FILE")]
    pub plot: Option<PathBuf>,
}

/// What there is to order.
#[derive(Clone, Debug, Args)]
pub struct Goods {
    /// How orders are distributed over the SKUs
    #[arg(long, value_enum, default_value_t = Distribution::Hot)]
    pub distribution: Distribution,
    /// Number of SKUs [default: 1,000 for hot, else 10,000; with --data, all SKUs of that shop]
    #[arg(long, value_name = "N")]
    pub skus: Option<usize>,
    /// Number of customers [default: 1,000; with --data, all customers of that shop]
    #[arg(long, value_name = "N")]
    pub accounts: Option<usize>,
    /// Maximum number of lines of an order; each order has 1 to N
    #[arg(long, value_name = "N", default_value_t = 3)]
    pub lines: usize,
    /// Units of each SKU at the start, not used with --data [default: 1,000,000, or with hot
    /// 100,000,000 of the one SKU]
    #[arg(long, value_name = "N")]
    pub stock: Option<u64>,
}

/// `agora bench shop`, and a part of `checkout`, `storefront` and `soak`.
#[derive(Clone, Debug, Args)]
#[command(after_help = EMPTY_SHOP_HELP)]
pub struct GuestArgs {
    /// Number of products, each with one SKU
    #[arg(long, value_name = "N", default_value_t = 1_000)]
    pub skus: usize,
    /// Set the shop up, which turns on all limits for visitors; needs release 0.8
    #[arg(long)]
    pub protections: bool,
    /// Turn backups on, and keep only this much of the feed, such as 1m; needs release 0.8
    #[arg(long, value_name = "TIME")]
    pub retention: Option<String>,
    /// Choose the cipher SM4-GCM, for use with --set storage.encrypt=true
    #[arg(long)]
    pub sm4: bool,
    /// The load; `--rate` counts guests.
    #[command(flatten)]
    pub load: Load,
}

/// `agora bench checkout`.
#[derive(Clone, Debug, Args)]
pub struct CheckoutArgs {
    /// Let one buyer on each connection compete for N units of a product, and count what they get
    #[arg(long, value_name = "N", conflicts_with = "rate")]
    pub units: Option<u64>,
    /// Create each cart with its lines and delivery: four requests instead of seven; needs release 0.9
    #[arg(long)]
    pub fewest: bool,
    /// The shop and the load.
    #[command(flatten)]
    pub guests: GuestArgs,
}

/// The release whose storefront sends the requests.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum BrowserSequence {
    /// This release
    Current,
    /// Release 0.8, whose requests later nodes accept too
    #[value(name = "0.8")]
    Release08,
}

/// `agora bench storefront`.
#[derive(Clone, Debug, Args)]
pub struct StorefrontArgs {
    /// Send the requests of the storefront of this release
    #[arg(long, value_enum, default_value_t = BrowserSequence::Current)]
    pub sequence: BrowserSequence,
    /// The shop and the load.
    #[command(flatten)]
    pub guests: GuestArgs,
}

/// `agora bench soak`.
#[derive(Clone, Debug, Args)]
#[command(mut_arg("seconds", |seconds| seconds.default_value("7200")))]
#[command(mut_arg("rate", |rate| rate.default_value("100")))]
#[command(mut_arg("connections", |connections| connections.default_value("256")))]
pub struct SoakArgs {
    /// Time from the end of one fault to the next, in seconds
    #[arg(long, value_name = "S", default_value_t = 180, value_parser = clap::value_parser!(u64).range(1..))]
    pub fault_every: u64,
    /// The shop and the load.
    #[command(flatten)]
    pub guests: GuestArgs,
}

/// `agora bench callbacks`.
#[derive(Clone, Debug, Args)]
#[command(mut_arg("seconds", |seconds| seconds.default_value("120")))]
#[command(after_help = EMPTY_SHOP_HELP)]
pub struct CallbacksArgs {
    /// Number of payments to open before the run, which ends with their last callback
    #[arg(long, value_name = "N", default_value_t = 20_000)]
    pub payments: usize,
    /// Number of callbacks for each payment
    #[arg(long, value_name = "N", default_value_t = 5)]
    pub copies: usize,
    /// The load; `--rate` counts callbacks.
    #[command(flatten)]
    pub load: Load,
}

/// `agora bench orders`.
#[derive(Clone, Debug, Args)]
pub struct OrdersArgs {
    /// Number of orders per request; more than 1 are sent to /api/v2/orders/batch
    #[arg(long, value_name = "K", default_value_t = 1)]
    pub batch: usize,
    /// Stop after N orders, including those of the warm-up
    #[arg(long, value_name = "N")]
    pub orders: Option<u64>,
    /// What there is to order.
    #[command(flatten)]
    pub goods: Goods,
    /// The load.
    #[command(flatten)]
    pub load: Load,
}

/// `agora bench pay`, `agora bench payments` and `agora bench reports`.
#[derive(Clone, Debug, Args)]
pub struct PayArgs {
    /// What there is to order.
    #[command(flatten)]
    pub goods: Goods,
    /// The load; `--rate` counts orders, each with its payment.
    #[command(flatten)]
    pub load: Load,
}

/// `agora bench agents`.
#[derive(Clone, Debug, Args)]
#[command(after_help = EMPTY_SHOP_HELP)]
pub struct AgentsArgs {
    /// Also ship and complete each order, so that its commissions are released at once. Measures the
    /// delay of the releases, and of unpaid orders that expire meanwhile
    #[arg(long)]
    pub complete: bool,
    /// The goods and the load.
    #[command(flatten)]
    pub pay: PayArgs,
}

/// Work beside the orders.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum SideWork {
    /// A webhook sends all events of orders to the benchmark
    Webhook,
    /// With `webhook`, its receiver allows 64 calls at once instead of 16
    Concurrency,
    /// A client asks the leader for its live figures every 2 seconds
    Reports,
    /// The log is archived in a directory, and a backup begins halfway through the run
    Backups,
}

/// `agora bench live`.
#[derive(Clone, Debug, Args)]
#[command(mut_arg("connections", |connections| connections.default_value("256")))]
pub struct LiveArgs {
    /// Number of WebSockets, each for the orders of one customer. Without --accounts, there are as
    /// many customers
    #[arg(long, value_name = "N", default_value_t = 5_000)]
    pub sockets: usize,
    /// Further work of the shop during the run
    #[arg(long, value_enum, value_name = "WORK,…", value_delimiter = ',')]
    pub with: Vec<SideWork>,
    /// What there is to order.
    #[command(flatten)]
    pub goods: Goods,
    /// The load; `--rate` counts paid orders and is 1,000 if not given.
    #[command(flatten)]
    pub load: Load,
}

/// `agora bench reads`.
#[derive(Clone, Debug, Args)]
pub struct ReadsArgs {
    /// What to read
    #[arg(long, value_enum, default_value_t = What::Orders)]
    pub what: What,
    /// Required consistency of reads
    #[arg(long, value_enum, default_value_t = Freshness::Local)]
    pub consistency: Freshness,
    /// Number of orders to place before the run, for the reads
    #[arg(long, value_name = "N", default_value_t = 10_000)]
    pub placed: usize,
    /// What there is to order.
    #[command(flatten)]
    pub goods: Goods,
    /// The load.
    #[command(flatten)]
    pub load: Load,
}

/// `agora bench pages`.
#[derive(Clone, Debug, Args)]
#[command(mut_arg("connections", |connections| connections.default_value("1")))]
pub struct PagesArgs {
    /// Number of SKUs
    #[arg(long, value_name = "N", default_value_t = 100_000)]
    pub skus: usize,
    /// Number of variants of each product; the 24 newest have 250
    #[arg(long, value_name = "N", default_value_t = 12)]
    pub variants: usize,
    /// The load.
    #[command(flatten)]
    pub load: Load,
}

/// `agora bench mixed`.
#[derive(Clone, Debug, Args)]
pub struct MixedArgs {
    /// Percentage of requests that read, half of them a SKU and half an order; the others place
    /// orders
    #[arg(long, value_name = "PERCENT", default_value_t = 90)]
    pub reads: u8,
    /// Required consistency of reads
    #[arg(long, value_enum, default_value_t = Freshness::Bounded)]
    pub consistency: Freshness,
    /// Closed loop instead of a fixed rate: each connection sends its next request when it has
    /// received the response
    #[arg(long, conflicts_with = "rate")]
    pub closed: bool,
    /// Number of orders to place before the run, for the reads
    #[arg(long, value_name = "N", default_value_t = 10_000)]
    pub placed: usize,
    /// What there is to order.
    #[command(flatten)]
    pub goods: Goods,
    /// The load; `--rate` counts requests and is 10,000 if not given.
    #[command(flatten)]
    pub load: Load,
}

/// `agora bench flash`.
#[derive(Clone, Debug, Args)]
pub struct FlashArgs {
    /// Number of units on sale
    #[arg(long, value_name = "N", default_value_t = 10_000)]
    pub units: u64,
    /// Number of customers
    #[arg(long, value_name = "N", default_value_t = 1_000)]
    pub accounts: usize,
    /// The load; a connection ends when it is told that nothing is left, the run when all have
    /// ended.
    #[command(flatten)]
    pub load: Load,
}

/// `agora bench overload`.
#[derive(Clone, Debug, Args)]
#[command(mut_arg("connections", |connections| connections.default_value("256")))]
pub struct OverloadArgs {
    /// Number of connections during the overload
    #[arg(long, value_name = "N", default_value_t = 8_000)]
    pub crowd: usize,
    /// What there is to order.
    #[command(flatten)]
    pub goods: Goods,
    /// The load: `--connections` find the maximum, `--rate` takes its place, each phase is measured
    /// for `--seconds`.
    #[command(flatten)]
    pub load: Load,
}

/// `agora bench marketplace`.
#[derive(Clone, Debug, Args)]
pub struct MarketplaceArgs {
    /// Maximum number of SKUs in a cart
    #[arg(long, value_name = "N", default_value_t = 10)]
    pub cart: usize,
    /// Number of SKUs
    #[arg(long, value_name = "N", default_value_t = 10_000)]
    pub skus: usize,
    /// Number of customers
    #[arg(long, value_name = "N", default_value_t = 1_000)]
    pub accounts: usize,
    /// How orders are distributed over the SKUs
    #[arg(long, value_enum, default_value_t = Distribution::Zipf)]
    pub distribution: Distribution,
    /// The load; `--rate` counts transactions of the mix, of which some are several requests.
    #[command(flatten)]
    pub load: Load,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_help_of_a_checkout_names_the_refused_options() {
        let command = CheckoutArgs::augment_args(clap::Command::new("checkout"));
        assert_eq!(command.get_after_help().unwrap().to_string(), EMPTY_SHOP_HELP);
    }
}
