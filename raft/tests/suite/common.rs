//! A small cluster in one process: real nodes and loopback sockets, disks in memory, and a state
//! machine that records transactions.

use std::collections::{BTreeMap, BTreeSet};
use std::future::Future;
use std::io;
use std::sync::Arc;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicI64, Ordering};
use std::time::Duration;

use agora_raft::{
    Applied, Apply, ApplyError, Boot, BoxFuture, Clock, Committed, Exec, Lost, Member, Net, NetListener, NetStream,
    Payload, PeerService, RaftConfig, RaftNode, Refused, Reign, Role, StateDigest, World,
};
use agora_storage::codec;
use agora_storage::entry::{EntryKind, EntryReader};
use agora_storage::meta::{self, LogPosition, StateHeader, StoredMembership};
use agora_storage::{Batch, Keyspace, MemDisk, Rows};
use bytes::Bytes;
use tokio::time::Instant;

/// Generous, because the machines are shared.
pub const PATIENCE: Duration = Duration::from_secs(30);
pub const LINEAGE: u128 = 0x1234_5678;

/// The result of a transaction.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// Number of the transaction since the beginning.
    Counted(u64),
    /// The reign of the transaction was over.
    WrongReign,
}

/// Counts transactions, keeps each as a row, and rejects those of an older reign.
#[derive(Default)]
pub struct Counter {
    header: StateHeader,
    count: u64,
    /// Index from which the state is deliberately wrong.
    pub spoil_at: Option<u64>,
    /// While it is set, applying transactions does not return. Checkpoints pass: they come at any
    /// time, and one that hangs would keep the transaction of the test out of the log.
    pub hang: Arc<AtomicBool>,
    /// Highest feature level that it supports.
    pub level: u32,
}

impl Counter {
    /// Supports feature levels up to this one.
    pub fn at_level(level: u32) -> Counter {
        Counter { level, ..Counter::default() }
    }
}

/// The runtime's clock, which a test can pause, with an offset.
pub struct Skewed {
    start: Instant,
    start_ms: i64,
    pub offset_ms: Arc<AtomicI64>,
}

impl Clock for Skewed {
    fn wall_ms(&self) -> i64 {
        self.start_ms + self.monotonic().as_millis() as i64 + self.offset_ms.load(Ordering::Relaxed)
    }

    fn monotonic(&self) -> Duration {
        self.start.elapsed()
    }
}

fn broken(error: impl std::fmt::Display) -> ApplyError {
    ApplyError::new(error)
}

impl Apply for Counter {
    type Outcome = Outcome;

    fn feature_level(&self) -> u32 {
        self.level
    }

    fn apply(&mut self, rows: &Arc<dyn Rows>, entry: Committed<'_>) -> Result<Applied<Outcome>, ApplyError> {
        let mut batch = Batch::new(entry.index);
        let mut outcomes = Vec::new();
        let at = LogPosition { index: entry.index, term: entry.term };
        match entry.payload {
            Payload::Blank => {}
            Payload::Membership(bytes) => {
                let stored = StoredMembership { at: Some(at), bytes: bytes.to_vec() };
                batch.put_meta(meta::MEMBERSHIP, codec::encode(&stored));
            }
            Payload::Entry(bytes) => {
                let entry = EntryReader::parse(bytes).map_err(broken)?;
                let header = *entry.header();
                let goes_back = header.log_time_ms < self.header.log_time_ms;
                assert_eq!(goes_back, header.kind == EntryKind::Return, "only a return sets log time back");
                assert_eq!(header.term, at.term);
                self.header.log_time_ms = header.log_time_ms;
                if header.feature_level > self.level {
                    return Err(broken(format!("level {} is not supported", header.feature_level)));
                }
                self.header.feature_level = self.header.feature_level.max(header.feature_level);
                match header.kind {
                    EntryKind::Fence | EntryKind::Return => self.header.reign += 1,
                    EntryKind::Checkpoint => {}
                    EntryKind::Transactions => {
                        while self.hang.load(Ordering::Relaxed) {
                            std::thread::sleep(Duration::from_millis(5));
                        }
                        for (n, transaction) in entry.transactions().enumerate() {
                            if header.reign != self.header.reign {
                                outcomes.push(Outcome::WrongReign);
                                continue;
                            }
                            self.count += 1;
                            outcomes.push(Outcome::Counted(self.count));
                            let mut value = transaction.to_vec();
                            if self.spoil_at.is_some_and(|spoil| at.index >= spoil) {
                                value.push(b'!');
                            }
                            batch.insert(Keyspace::Feed, agora_storage::key::feed(at.index, n as u32), value);
                        }
                    }
                }
            }
        }
        self.header.digest = self.header.digest.wrapping_add(batch.digest_delta());
        batch.put_meta(meta::APPLIED, codec::encode(&at));
        batch.put_meta(meta::STATE, codec::encode(&self.header));
        rows.commit(batch).map_err(broken)?;
        let state = StateDigest { chain_head: self.header.chain_head, digest: self.header.digest };
        Ok(Applied { outcomes, reign: self.header.reign, state, ends_reign: false })
    }

    fn reset(&mut self, rows: &Arc<dyn Rows>) -> Result<(), ApplyError> {
        let view = rows.view().map_err(broken)?;
        self.header = match view.get(Keyspace::Meta, meta::STATE).map_err(broken)? {
            Some(bytes) => codec::decode(&bytes).map_err(broken)?,
            None => StateHeader::default(),
        };
        self.count = recorded(rows).len() as u64;
        Ok(())
    }
}

/// Returns all transactions in the rows, in order.
pub fn recorded(rows: &Arc<dyn Rows>) -> Vec<Vec<u8>> {
    use std::ops::Bound::Unbounded;
    let view = rows.view().unwrap();
    view.scan(Keyspace::Feed, Unbounded, Unbounded, false).map(|row| row.unwrap().1).collect()
}

/// A network with names instead of addresses, whose links can be cut.
#[derive(Clone, Default)]
pub struct Wires {
    inner: Arc<Mutex<Names>>,
}

#[derive(Default)]
struct Names {
    bound: BTreeMap<String, String>,
    cut: BTreeSet<String>,
    /// Nodes that accept no connections, while their own ones continue.
    blocked: BTreeSet<String>,
    /// Connections, by client and server, whose requests are lost.
    requests_lost: BTreeSet<(String, String)>,
    /// Connections, by client and server, whose responses are delayed.
    responses_held: BTreeSet<(String, String)>,
}

impl Names {
    fn is_cut(&self, own: &str, peer: &str) -> bool {
        self.cut.contains(own) || self.cut.contains(peer) || self.blocked.contains(peer)
    }
}

impl Wires {
    /// Returns the socket address of a name.
    pub fn addr(&self, name: &str) -> Option<String> {
        self.inner.lock().unwrap().bound.get(name).cloned()
    }

    /// Returns the network of the node with this name.
    pub fn net(&self, own: &str) -> Arc<dyn Net> {
        Arc::new(NodeNet { own: own.to_owned(), wires: self.clone() })
    }

    pub fn cut(&self, name: &str) {
        self.inner.lock().unwrap().cut.insert(name.to_owned());
    }

    /// Blocks the port of a node: connections to it are refused, and open ones break.
    pub fn block(&self, name: &str) {
        self.inner.lock().unwrap().blocked.insert(name.to_owned());
    }

    /// Drops everything that `client` sends on its connections to `server`.
    pub fn lose_requests(&self, client: u64, server: u64) {
        self.inner.lock().unwrap().requests_lost.insert((name(client), name(server)));
    }

    /// Delays the responses of `server` on connections of `client`.
    pub fn hold_responses(&self, client: u64, server: u64) {
        self.inner.lock().unwrap().responses_held.insert((name(client), name(server)));
    }

    /// Delivers the delayed responses.
    pub fn deliver_responses(&self, client: u64, server: u64) {
        self.inner.lock().unwrap().responses_held.remove(&(name(client), name(server)));
    }

    pub fn heal(&self) {
        let mut names = self.inner.lock().unwrap();
        names.requests_lost.clear();
        names.responses_held.clear();
        names.cut.clear();
        names.blocked.clear();
    }
}

/// The network of one node.
struct NodeNet {
    own: String,
    wires: Wires,
}

struct NamedListener {
    listener: tokio::net::TcpListener,
    name: String,
}

impl NetListener for NamedListener {
    fn accept(&mut self) -> BoxFuture<'_, io::Result<(Box<dyn NetStream>, String)>> {
        Box::pin(async move {
            let (stream, from) = self.listener.accept().await?;
            stream.set_nodelay(true)?;
            Ok((Box::new(stream) as Box<dyn NetStream>, from.ip().to_string()))
        })
    }

    fn local_addr(&self) -> String {
        self.name.clone()
    }
}

impl Net for NodeNet {
    fn bind(&self, addr: &str) -> BoxFuture<'static, io::Result<Box<dyn NetListener>>> {
        let (name, wires) = (addr.to_owned(), self.wires.clone());
        Box::pin(async move {
            let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await?;
            let real = listener.local_addr()?.to_string();
            wires.inner.lock().unwrap().bound.insert(name.clone(), real);
            Ok(Box::new(NamedListener { listener, name }) as Box<dyn NetListener>)
        })
    }

    fn connect(&self, addr: &str) -> BoxFuture<'static, io::Result<Box<dyn NetStream>>> {
        let (name, own, wires) = (addr.to_owned(), self.own.clone(), self.wires.clone());
        Box::pin(async move {
            let real = {
                let names = wires.inner.lock().unwrap();
                if names.is_cut(&own, &name) {
                    return Err(io::ErrorKind::ConnectionRefused.into());
                }
                names.bound.get(&name).cloned()
            };
            let real = real.ok_or(io::ErrorKind::ConnectionRefused)?;
            let stream = tokio::net::TcpStream::connect(real).await?;
            stream.set_nodelay(true)?;
            let ends = (own, name);
            Ok(Box::new(Cuttable { stream, ends, wires, incomplete: false }) as Box<dyn NetStream>)
        })
    }
}

/// A stream that fails when its link is cut.
struct Cuttable {
    stream: tokio::net::TcpStream,
    /// The client and the server.
    ends: (String, String),
    wires: Wires,
    /// Whether requests were lost, so that no more can follow.
    incomplete: bool,
}

impl Cuttable {
    fn check(&self) -> io::Result<()> {
        let names = self.wires.inner.lock().unwrap();
        let broken = self.incomplete && !names.requests_lost.contains(&self.ends);
        if broken || names.is_cut(&self.ends.0, &self.ends.1) {
            return Err(io::ErrorKind::ConnectionReset.into());
        }
        Ok(())
    }
}

use std::pin::Pin;
use std::task::{Context, Poll};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

impl AsyncRead for Cuttable {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        self.check()?;
        if self.wires.inner.lock().unwrap().responses_held.contains(&self.ends) {
            let waker = context.waker().clone();
            tokio::spawn(async move {
                tokio::time::sleep(Duration::from_millis(2)).await;
                waker.wake();
            });
            return Poll::Pending;
        }
        Pin::new(&mut self.stream).poll_read(context, buffer)
    }
}

impl AsyncWrite for Cuttable {
    fn poll_write(mut self: Pin<&mut Self>, context: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        self.check()?;
        if self.wires.inner.lock().unwrap().requests_lost.contains(&self.ends) {
            self.incomplete = true;
            return Poll::Ready(Ok(bytes.len()));
        }
        Pin::new(&mut self.stream).poll_write(context, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(context)
    }
}

/// Responds to a call with the request and the id of the node.
pub struct Echo(pub u64);

impl PeerService for Echo {
    fn handle(&self, from: u64, request: Bytes) -> BoxFuture<'static, Bytes> {
        let answer = format!("{from}>{}:{}", self.0, String::from_utf8_lossy(&request));
        Box::pin(async move { Bytes::from(answer) })
    }
}

pub type Node = RaftNode<Counter>;

pub struct Cluster {
    pub wires: Wires,
    pub disks: BTreeMap<u64, MemDisk>,
    pub nodes: BTreeMap<u64, Node>,
    pub tune: fn(&mut RaftConfig),
    pub spoil: BTreeMap<u64, u64>,
    pub hang: BTreeMap<u64, Arc<AtomicBool>>,
    pub skew: BTreeMap<u64, Arc<AtomicI64>>,
    /// Feature level that each node supports from its next start on; 1 by default.
    pub levels: BTreeMap<u64, u32>,
    pub exec: Exec,
    /// Addresses of nodes that differ from [`name`].
    pub places: BTreeMap<u64, String>,
}

pub fn name(id: u64) -> String {
    format!("n{id}")
}

pub fn member(id: u64) -> Member {
    Member { id, peer_addr: name(id), http_addr: format!("http-{id}") }
}

pub fn config(id: u64) -> RaftConfig {
    RaftConfig {
        node_id: id,
        cluster: "test".to_owned(),
        listen: name(id),
        http_advertise: format!("http-{id}"),
        peer_secret: [7; 32],
        // A busy machine must not be treated as stalled.
        stall_hand_over_ms: 20_000,
        stall_exit_ms: 60_000,
        checkpoint_ms: 200,
        ..RaftConfig::default()
    }
}

impl Cluster {
    /// Creates and starts `count` founding members.
    pub async fn new(count: u64) -> Cluster {
        Cluster::tuned(count, |_| ()).await
    }

    pub async fn tuned(count: u64, tune: fn(&mut RaftConfig)) -> Cluster {
        Cluster::with(count, tune, Exec::Threads).await
    }

    pub async fn with(count: u64, tune: fn(&mut RaftConfig), exec: Exec) -> Cluster {
        Cluster::at_level(count, tune, exec, 1).await
    }

    pub async fn at_level(count: u64, tune: fn(&mut RaftConfig), exec: Exec, level: u32) -> Cluster {
        init_logs();
        let mut cluster = Cluster {
            wires: Wires::default(),
            disks: BTreeMap::new(),
            nodes: BTreeMap::new(),
            tune,
            spoil: BTreeMap::new(),
            hang: BTreeMap::new(),
            skew: BTreeMap::new(),
            levels: (1..=count).map(|id| (id, level)).collect(),
            exec,
            places: BTreeMap::new(),
        };
        let members: Vec<Member> = (1..=count).map(member).collect();
        for id in 1..=count {
            cluster.start(id, Boot::Create { lineage: LINEAGE, members: members.clone() }).await;
        }
        cluster
    }

    pub async fn start(&mut self, id: u64, boot: Boot) {
        let started = Instant::now();
        loop {
            match self.try_start(id, boot.clone()).await {
                Ok(node) => {
                    self.nodes.insert(id, node);
                    return;
                }
                // The tasks of the node's previous start may not have finished yet.
                Err(agora_raft::StartError::Storage(agora_storage::Error::Locked { .. }))
                    if started.elapsed() < PATIENCE =>
                {
                    tokio::time::sleep(Duration::from_millis(20)).await;
                }
                Err(error) => panic!("node {id} did not start: {error}"),
            }
        }
    }

    pub async fn try_start(&mut self, id: u64, boot: Boot) -> Result<Node, agora_raft::StartError> {
        let disk = self.disks.entry(id).or_default().clone();
        let mut world = World::real(Arc::new(disk));
        world.net = Arc::new(NodeNet { own: name(id), wires: self.wires.clone() });
        let mut config = config(id);
        if let Some(place) = self.places.get(&id) {
            config.listen.clone_from(place);
        }
        (self.tune)(&mut config);
        world.exec = self.exec;
        let offset_ms = self.skew.entry(id).or_default().clone();
        world.clock = Arc::new(Skewed { start: Instant::now(), start_ms: world.clock.wall_ms(), offset_ms });
        let hang = self.hang.entry(id).or_default().clone();
        let level = self.levels.get(&id).copied().unwrap_or(1);
        let counter = Counter { spoil_at: self.spoil.get(&id).copied(), hang, level, ..Counter::default() };
        RaftNode::start(world, config, boot, counter, Arc::new(Echo(id))).await
    }

    /// Returns the network of the node with this name.
    pub fn net(&self, own: &str) -> Arc<dyn Net> {
        self.wires.net(own)
    }

    pub fn node(&self, id: u64) -> &Node {
        &self.nodes[&id]
    }

    /// Stops a node like a crash.
    pub async fn kill(&mut self, id: u64) {
        let node = self.nodes.remove(&id).unwrap();
        node.kill().await;
    }

    pub async fn restart(&mut self, id: u64) {
        self.start(id, Boot::Existing).await;
    }

    /// Waits for a node that leads a reign.
    pub async fn leader(&self) -> (u64, Reign) {
        eventually("a reign", || {
            self.nodes.iter().find_map(|(id, node)| node.journal().reign().map(|reign| (*id, reign)))
        })
        .await
    }

    /// Proposes a transaction until it is applied. If it is rejected or lost, it is proposed again
    /// to the current leader.
    pub async fn write(&self, transaction: &str) -> (u64, Outcome) {
        let started = Instant::now();
        loop {
            assert!(started.elapsed() < PATIENCE, "{transaction} was not written");
            let (id, reign) = self.leader().await;
            match self.node(id).journal().propose(reign.number, Bytes::from(transaction.to_owned())) {
                Ok(pending) => match tokio::time::timeout(PATIENCE, pending).await.expect("an answer") {
                    Ok(placed) => return (placed.index, placed.outcome),
                    Err(Lost::NeverApplied) => {}
                    Err(Lost::Unknown) => panic!("{transaction} is unknown"),
                },
                Err(Refused::Overloaded) => panic!("overloaded"),
                Err(_) => {}
            }
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    }

    /// Waits until all nodes have recorded the same transactions.
    pub async fn settled(&self) -> Vec<Vec<u8>> {
        let (id, _) = self.leader().await;
        let index = self.node(id).journal().read_barrier(Instant::now() + PATIENCE).await.unwrap();
        for node in self.nodes.values() {
            node.wait_applied(index, Instant::now() + PATIENCE).await.unwrap();
        }
        let all: BTreeSet<_> = self.nodes.values().map(|node| recorded(&node.rows())).collect();
        assert_eq!(all.len(), 1, "nodes recorded different transactions");
        all.into_iter().next().unwrap()
    }

    pub async fn shutdown(self) {
        for node in self.nodes.values() {
            node.shutdown().await;
        }
    }
}

/// Polls until there is a result.
pub async fn eventually<T>(what: &str, mut poll: impl FnMut() -> Option<T>) -> T {
    let started = Instant::now();
    loop {
        if let Some(found) = poll() {
            return found;
        }
        assert!(started.elapsed() < PATIENCE, "waited too long for {what}");
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
}

/// Repeats a call until it succeeds.
pub async fn eventually_ok<T, E: std::fmt::Debug, F: Future<Output = Result<T, E>>>(
    what: &str,
    mut ask: impl FnMut() -> F,
) -> T {
    let started = Instant::now();
    loop {
        match ask().await {
            Ok(answer) => return answer,
            Err(error) => assert!(started.elapsed() < PATIENCE, "waited too long for {what}: {error:?}"),
        }
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
}

pub fn role(node: &Node) -> Role {
    node.status().role
}

/// Logs to the test's output if `RUST_LOG` is set.
pub fn init_logs() {
    let _ = tracing_subscriber::fmt()
        .with_env_filter(tracing_subscriber::EnvFilter::from_default_env())
        .with_test_writer()
        .try_init();
}
