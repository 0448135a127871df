//! The environment of a scenario: the cluster, clients, goods and customers.

use std::{cell::RefCell, rc::Rc, time::Duration};

use agora_client::{Client, http_port::HttpPort};
use anyhow::{Context, ensure};
use tokio::time::Instant;

use crate::{
    args::{Distribution, Goods, Load, On},
    book::{Book, Series},
    console::Console,
    dice::Choice,
    goods::{self, MADE_MAX, Setup},
    ids::Ids,
    nodes::Reading,
    outage::OutageSender,
    scenario::basket::Basket,
};

/// Maximum number of lines per order.
pub const LINES_MAX: usize = 20;
/// Default number of SKUs if one of them is hot.
const SKUS_HOT_DEFAULT: usize = 1_000;
const SKUS_DEFAULT: usize = 10_000;
/// Default number of customers.
const ACCOUNTS_DEFAULT: usize = 1_000;
/// Default number of units of each SKU.
const STOCK_DEFAULT: u64 = 1_000_000;
/// Default number of units of the hot SKU: more than a long run can sell.
const STOCK_HOT_DEFAULT: u64 = 100_000_000;
/// Timeout of one request of a scenario outside the load, including retries.
const ASK_TIMEOUT: Duration = Duration::from_secs(10);
/// Maximum time for which a run waits until a node has the goods.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(3);

/// A running cluster.
#[derive(Clone)]
pub struct Cluster {
    pub endpoints: Vec<HttpPort>,
    /// Bearer key of the shop.
    pub shop_key: String,
    /// Bearer key of cluster administration, if it is known.
    pub admin_key: Option<String>,
    /// Process ids of the nodes, in the order of their addresses. Empty if this program has not
    /// started them.
    pub pids: Vec<u32>,
    /// The content of the shop, if it was filled before.
    pub book: Option<Book>,
    /// Key that signs the callbacks of the mock provider, if this program has started the nodes.
    pub mock_key: Option<[u8; 32]>,
}

/// The cluster and the settings of one run.
#[derive(Clone)]
pub struct Ground {
    pub load: Load,
    pub cluster: Cluster,
    /// Output for progress and figures.
    pub console: Console,
    /// The process ids of the cluster, as they are after the faults so far.
    pub pids: Rc<RefCell<Vec<u32>>>,
    /// The channel on which a soak requests faults; `None` in other scenarios.
    pub outages: Option<OutageSender>,
    wallets: bool,
    /// Prefix of all codes and idempotency keys, new for every run.
    pub run: String,
    /// Seed of the random choices.
    pub seed: u64,
}

impl Ground {
    /// Prepares one run, with a new prefix and seed.
    pub fn new(load: &Load, cluster: Cluster, console: Console) -> anyhow::Result<Ground> {
        let random = || {
            getrandom::u64().map_err(|error| anyhow::anyhow!("the operating system returned no random bytes: {error}"))
        };
        let (seed, run) = (random()?, format!("b{:08x}", random()? as u32));
        let pids = Rc::new(RefCell::new(cluster.pids.clone()));
        Ok(Ground { load: load.clone(), cluster, console, pids, outages: None, wallets: false, run, seed })
    }

    /// Returns a copy in which customers have money in their wallets, or not.
    pub fn with_wallets(&self, wallets: bool) -> Ground {
        Ground { wallets, ..self.clone() }
    }

    /// Returns a client with the key of the shop.
    pub fn shop(&self) -> anyhow::Result<Client> {
        Client::new(self.cluster.endpoints.clone(), Some(&self.cluster.shop_key), ASK_TIMEOUT)
            .map(Client::while_starting)
    }

    /// Returns a client with the key of cluster administration.
    pub fn admin(&self, timeout: Duration) -> anyhow::Result<Client> {
        Client::new(self.cluster.endpoints.clone(), self.cluster.admin_key.as_deref(), timeout)
    }

    pub fn is_cut_short(&self) -> bool {
        self.outages.as_ref().is_some_and(OutageSender::is_closed)
    }

    pub fn require_empty_shop(&self) -> anyhow::Result<()> {
        ensure!(
            !self.cluster.pids.is_empty() && self.cluster.book.is_none(),
            "this scenario changes the shop's rules and needs an empty ledger: leave out --endpoints, --config and --data"
        );
        Ok(())
    }

    /// Creates SKUs, customers and orders.
    pub async fn make(&self, setup: &Setup) -> anyhow::Result<goods::Goods> {
        for (name, count) in [("SKUs", setup.skus), ("customers", setup.accounts)] {
            ensure!((1..=MADE_MAX).contains(&count), "{count} {name}: give 1 to {MADE_MAX}");
        }
        self.console.progress(&format!("creating {} SKUs and {} customers …", setup.skus, setup.accounts));
        let started = Instant::now();
        let goods = goods::set_up(&self.cluster.endpoints, &self.cluster.shop_key, setup).await?;
        // A linearizable read, so that each node has the goods. The run reports a node that is down.
        let path = format!("/api/v2/skus/{}", goods.skus.get(0));
        for endpoint in &self.cluster.endpoints {
            let _ =
                Client::new(vec![endpoint.clone()], Some(&self.cluster.shop_key), CATCH_UP_TIMEOUT)?.get(&path).await;
        }
        self.console.progress(&format!("created in {:.1} s; measuring …", started.elapsed().as_secs_f64()));
        Ok(goods)
    }

    /// Prepares the goods for orders, and returns one basket per connection. `placed` orders are
    /// placed before the run.
    pub async fn baskets(&self, goods: &Goods, load: &Load, placed: usize) -> anyhow::Result<Vec<Basket>> {
        let is_hot = goods.distribution == Distribution::Hot;
        ensure!((1..=LINES_MAX).contains(&goods.lines), "--lines {}: give 1 to {LINES_MAX}", goods.lines);
        if let Some(book) = &self.cluster.book {
            let made = found(book, goods, placed)?;
            let skus = made.skus.len();
            ensure!(skus > usize::from(is_hot), "--skus {skus}: give at least {}", 1 + usize::from(is_hot));
            let choice = Choice::new(goods.distribution, skus);
            return Ok(Basket::many(made, choice, goods.lines, load.connections, self.seed));
        }
        let skus = goods.skus.unwrap_or(if is_hot { SKUS_HOT_DEFAULT } else { SKUS_DEFAULT });
        ensure!(skus > usize::from(is_hot), "--skus {skus}: give at least {}", 1 + usize::from(is_hot));
        ensure!(goods.stock != Some(0), "--stock must not be 0");
        let setup = Setup {
            skus,
            units: goods.stock.unwrap_or(STOCK_DEFAULT),
            units_hot: goods.stock.unwrap_or(if is_hot { STOCK_HOT_DEFAULT } else { STOCK_DEFAULT }),
            accounts: goods.accounts.unwrap_or(ACCOUNTS_DEFAULT),
            wallets: self.wallets,
            orders: placed,
            run: self.run.clone(),
        };
        let made = self.make(&setup).await?;
        let choice = Choice::new(goods.distribution, skus);
        Ok(Basket::many(made, choice, goods.lines, load.connections, self.seed))
    }

    /// Returns the current counters and resource usage of the nodes.
    pub async fn read(&self) -> Reading {
        let cluster = &self.cluster;
        let key = cluster.admin_key.as_deref().unwrap_or(&cluster.shop_key);
        let pids = self.pids.borrow().clone();
        Reading::take(&cluster.endpoints, key, &pids).await
    }

    /// Returns the addresses of the nodes to which connections go.
    pub async fn targets(&self) -> anyhow::Result<Vec<HttpPort>> {
        let endpoints = &self.cluster.endpoints;
        if self.load.on == On::All {
            return Ok(endpoints.clone());
        }
        let leader =
            self.read().await.leader().context("no node reports that it is the leader: --on needs the admin key")?;
        let leads = |at: &usize| (*at == leader) == (self.load.on == On::Leader);
        let at = (0..endpoints.len()).find(leads).context("no follower to connect to")?;
        Ok(vec![endpoints[at].clone()])
    }
}

/// Returns the SKUs, customers and orders of a filled shop. If fewer are requested than it
/// contains, the first ones are used.
fn found(book: &Book, goods: &Goods, placed: usize) -> anyhow::Result<goods::Goods> {
    let first = |name: &str, requested: Option<usize>, prefix: &'static str, series: Series| {
        let requested = requested.map_or(series.count, |requested| requested as u64);
        ensure!((1..=series.count).contains(&requested), "--{name} {requested}: give 1 to {}", series.count);
        // The series keeps its original length, because ids are computed from it.
        Ok(Ids::Ruled { prefix, series, count: requested as usize })
    };
    Ok(goods::Goods {
        skus: first("skus", goods.skus, "sku_", book.skus)?,
        accounts: first("accounts", goods.accounts, "acc_", book.accounts)?,
        orders: if placed == 0 { Ids::default() } else { first("placed", None, "", book.orders)? },
    })
}
