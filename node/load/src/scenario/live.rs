//! `agora bench live`: places and pays orders while their buyers listen on the followers.
//!
//! A frame's delay counts from the log time of its entry, which can be a few milliseconds ahead of this
//! program's clock. So one further buyer measures from the start of its request, which needs no other clock.

use std::{cell::RefCell, rc::Rc, time::Duration};

use agora_client::{Client, http_port::HttpPort};
use agora_raft::NetStream;
use anyhow::{Context, ensure};
use futures_util::StreamExt;
use jiff::Timestamp;
use serde_json::{Value, json};
use tokio::{
    task::{JoinHandle, JoinSet, spawn_local},
    time::{Instant, sleep, timeout},
};
use tokio_tungstenite::{
    WebSocketStream, client_async_with_config,
    tungstenite::{client::IntoClientRequest, protocol::WebSocketConfig},
};

use super::{Prepared, alerts, micros_since, pay, side_work::SideJobs, text_after};
use crate::{
    args::{Goods, LiveArgs, SideWork},
    engine::wait,
    ground::Ground,
    histogram::Histogram,
    telemetry,
};

const SOCKETS_MAX: usize = 100_000;
/// Paid orders per second.
const RATE_DEFAULT: f64 = 1_000.0;
const OPEN_TIMEOUT: Duration = Duration::from_secs(10);
/// The library's default is 128 KiB for each socket.
const READ_BUFFER_BYTES: usize = 2_048;
/// Time after the last order in which late frames are still counted.
const LATE_FRAMES: Duration = Duration::from_secs(1);
/// Maximum time that a short run waits for its first frame, after the load.
const FIRST_FRAME_TIMEOUT: Duration = Duration::from_secs(30);
/// Pause between the orders of the buyer that measures from its requests.
const PROBE_PAUSE: Duration = Duration::from_millis(100);

pub type BuyerSocket = WebSocketStream<Box<dyn NetStream>>;

pub struct OpenSockets {
    /// One task for each socket, which ends with it.
    readers: JoinSet<()>,
    delays: Rc<RefCell<Histogram>>,
    /// Returns only if it fails.
    probe: JoinHandle<anyhow::Result<()>>,
    probe_delays: Rc<RefCell<Histogram>>,
    /// Memory of all nodes before and after the sockets were opened, in bytes.
    memory: [Option<u64>; 2],
    jobs: SideJobs,
}

/// Creates goods, customers with full wallets and scripts, and opens the sockets.
pub async fn prepare(args: &LiveArgs, ground: &Ground) -> anyhow::Result<(Prepared, OpenSockets)> {
    ensure!((1..=SOCKETS_MAX).contains(&args.sockets), "--sockets {}: give 1 to {SOCKETS_MAX}", args.sockets);
    ensure!(
        !ground.cluster.pids.is_empty() || args.with.iter().all(|work| *work == SideWork::Reports),
        "--with webhook and backups are for nodes that the benchmark starts itself: leave out --endpoints and --config"
    );
    let goods = Goods { accounts: args.goods.accounts.or(Some(args.sockets)), ..args.goods.clone() };
    let baskets = ground.with_wallets(true).baskets(&goods, &args.load, 0).await?;
    let leader = ground.read().await.leader().context("no node reports that it is the leader: give the admin key")?;
    let mut followers = ground.cluster.endpoints.clone();
    followers.remove(leader);
    ensure!(!followers.is_empty(), "no follower to connect to");
    ground.console.progress(&format!("opening {} sockets …", args.sockets));
    let (shop, before) = (ground.shop()?, memory(ground));
    let (mut readers, delays) = (JoinSet::new(), Rc::new(RefCell::new(Histogram::default())));
    for (number, node) in followers.iter().cycle().take(args.sockets).enumerate() {
        let (key, account) = (format!("{}-ticket-{number}", ground.run), baskets[0].account(number));
        let opened = timeout(OPEN_TIMEOUT, open(&shop, &key, node, &account)).await;
        let socket = opened.context("no response in time").and_then(|socket| socket);
        let socket = socket.with_context(|| format!("cannot open socket {} on {node}", number + 1))?;
        readers.spawn_local(listen(socket, Rc::clone(&delays)));
    }
    let (memory, account) = ([before, memory(ground)], baskets[0].account(0));
    let socket = open(&shop, &format!("{}-ticket", ground.run), &followers[0], &account).await?;
    let order = json!({"user_id": account, "items": [{"sku_id": baskets[0].id(0), "quantity": 1}]});
    let jobs = SideJobs::start(&args.with, ground).await?;
    let probe_delays = Rc::new(RefCell::new(Histogram::default()));
    let probe = spawn_local(probe(shop, format!("{}-probe", ground.run), order, socket, Rc::clone(&probe_delays)));
    let sockets = OpenSockets { readers, delays, probe, probe_delays, memory, jobs };
    Ok((pay::paying(baskets, args.load.rate.or(Some(RATE_DEFAULT))), sockets))
}

/// Opens the socket that a customer would have. It uses the shop's key, because signing in thousands of
/// customers would take minutes.
async fn open(shop: &Client, key: &str, node: &HttpPort, account: &str) -> anyhow::Result<BuyerSocket> {
    let answer = shop.post("/api/v2/ws/ticket", key, &json!({})).await?;
    let ticket = answer.body["ticket"].as_str().context("a response without a ticket")?;
    let url = format!("ws://{node}/api/v2/ws?ticket={ticket}&mode=orders&user_id={account}");
    let mut socket = connect(node, url).await?;
    let first = socket.next().await.context("the node has closed it")??;
    ensure!(first.is_text(), "its first frame is {first:?}");
    Ok(socket)
}

pub async fn connect(node: &HttpPort, request: impl IntoClientRequest + Unpin) -> anyhow::Result<BuyerSocket> {
    let config = WebSocketConfig::default().read_buffer_size(READ_BUFFER_BYTES);
    let (socket, _) = client_async_with_config(request, node.connect().await?, Some(config)).await?;
    Ok(socket)
}

async fn listen(mut socket: BuyerSocket, delays: Rc<RefCell<Histogram>>) {
    while let Some(Ok(frame)) = socket.next().await {
        let frame = frame.into_data();
        let time = text_after(&frame, b"\"updated_at\":\"");
        if let Some(delay_us) = time.and_then(|time| micros_since(time, Timestamp::now())) {
            delays.borrow_mut().record(delay_us);
        }
    }
}

/// Places orders, and records the time from the start of each request until its frame.
async fn probe(
    shop: Client,
    key: String,
    order: Value,
    mut socket: BuyerSocket,
    delays: Rc<RefCell<Histogram>>,
) -> anyhow::Result<()> {
    for number in 0_u64.. {
        sleep(PROBE_PAUSE).await;
        let start = Instant::now();
        let placed = shop.post("/api/v2/orders", &format!("{key}-{number}"), &order).await?;
        let order_no = placed.body["order_no"].as_str().context("a response without an order number")?;
        while !socket.next().await.context("the node has closed the socket")??.to_text()?.contains(order_no) {}
        delays.borrow_mut().record(u64::try_from(start.elapsed().as_micros())?);
    }
    Ok(())
}

/// Returns the resident memory of all nodes in bytes, if this program has started them.
fn memory(ground: &Ground) -> Option<u64> {
    let pids = &ground.cluster.pids;
    pids.iter().map(|pid| telemetry::memory_bytes(*pid)).sum::<Option<u64>>().filter(|_| !pids.is_empty())
}

impl OpenSockets {
    /// Returns the lines for the report, after the load. It also measures stock alerts, in the benchmark's own cluster.
    pub async fn remarks(mut self, ground: &Ground) -> anyhow::Result<Vec<(String, String)>> {
        self.probe.abort();
        if let Ok(result) = self.probe.await {
            result.context("cannot measure from a request to its frame")?;
        }
        wait(Instant::now() + FIRST_FRAME_TIMEOUT, || self.delays.borrow().count() > 0).await;
        sleep(LATE_FRAMES).await;
        let opened = self.readers.len();
        let closed = std::iter::from_fn(|| self.readers.try_join_next()).count();
        let mut remarks = vec![
            ("sockets".to_owned(), format!("{opened}, of which {closed} were closed")),
            ("commit to client".to_owned(), self.delays.borrow().summary()),
            ("request to client".to_owned(), self.probe_delays.borrow().summary()),
        ];
        if let [Some(without), Some(with)] = self.memory.map(|bytes| bytes.map(|bytes| bytes as f64 / 1e6)) {
            let line =
                format!("{:.0} MB: all nodes had {without:.0} MB without them, {with:.0} MB with", with - without);
            remarks.push(("memory of sockets".to_owned(), line));
        }
        remarks.extend(self.jobs.remarks(ground).await?);
        if !ground.cluster.pids.is_empty() {
            remarks.push(("alert to channel".to_owned(), alerts::measure(ground).await?.summary()));
        }
        Ok(remarks)
    }
}
