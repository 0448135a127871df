//! A simulated machine: the disk and clock, which outlive the node's process, and the process.
//!
//! The process has the same parts as `agora start`: the shop with disk, environment and peers, and
//! the HTTP API. It also stops in the same three ways: on request, because it cannot start, or
//! because of a fatal error. Then the driver drops its runtime.

use std::{future::pending, sync::Arc, time::Duration};

use agora_actors::{Shop, ShopConfig};
use agora_api::{ApiConfig, ApiState};
use agora_history::NodeId;
use agora_raft::{Boot, Member, RaftConfig};
use agora_storage::MemDisk;
use hyper::server::conn::http1;
use hyper_util::{
    rt::{TokioIo, TokioTimer},
    service::TowerToHyperService,
};
use parking_lot::Mutex;
use tokio::sync::oneshot;

use crate::{
    commands::{Command, Commands},
    pick,
    wires::{Place, Wires},
    world::{ClockOffset, SimListener, sim_now, world},
};

/// Port for peers on every machine.
pub const PEER_PORT: u16 = 7_400;
/// Port for clients on every machine.
pub const HTTP_PORT: u16 = 8_080;
pub const SHOP_KEY: &str = "sk_live_simulation";
pub const ADMIN_KEY: &str = "sk_admin_simulation";

/// The configuration that all machines share.
pub struct Plan {
    /// Seed of all random choices.
    pub seed: u64,
    /// The founding members.
    pub first: Vec<NodeId>,
    pub shop: ShopConfig,
    /// Timing and limits of Raft. Ids and addresses are added later.
    pub raft: RaftConfig,
}

pub struct Machine {
    pub node: NodeId,
    /// Offset of its clock.
    pub offset: ClockOffset,
    plan: Arc<Plan>,
    wires: Wires,
    commands: Commands,
    state: Mutex<State>,
}

/// Time after a disk fault was caused, healed, or first met by a new process, in which the process
/// may stop because of it. It is longer than any fault.
const EXCUSE_TIME: Duration = Duration::from_secs(15);

#[derive(Default)]
struct State {
    disk: MemDisk,
    kept: Option<MemDisk>,
    life: u64,
    /// Number of times it was turned into a node of another cluster.
    refounded: u32,
    is_up: bool,
    is_paused: bool,
    /// The disk faults that may stop the process.
    faults: DiskFaults,
    shop: Option<Shop>,
    stop: Option<oneshot::Sender<()>>,
}

/// Disk faults that explain an exit of the process for a limited time.
#[derive(Clone, Copy, Debug, Default)]
struct DiskFaults {
    /// End of that time in simulated time.
    until: Option<Duration>,
}

impl DiskFaults {
    fn faults(&mut self, now: Duration) {
        self.until = Some(now + EXCUSE_TIME);
    }

    /// Restarts the time, because the fault may be met again.
    fn again(&mut self, now: Duration) {
        if self.excuses(now) {
            self.faults(now);
        }
    }

    fn excuses(&self, now: Duration) -> bool {
        self.until.is_some_and(|until| now <= until)
    }
}

impl Machine {
    /// Creates a machine with an empty disk, without starting it.
    pub fn new(node: NodeId, plan: Arc<Plan>, wires: Wires, commands: Commands) -> Machine {
        Machine { node, offset: ClockOffset::default(), plan, wires, commands, state: Mutex::default() }
    }

    pub fn disk(&self) -> MemDisk {
        self.state.lock().disk.clone()
    }

    /// Replaces the disk.
    pub fn set_disk(&self, disk: MemDisk) {
        self.state.lock().disk = disk;
    }

    pub fn keep_disk(&self) {
        let mut state = self.state.lock();
        state.kept = Some(state.disk.fork());
    }

    /// Returns the copy of the disk.
    pub fn kept_disk(&self) -> Option<MemDisk> {
        self.state.lock().kept.as_ref().map(MemDisk::fork)
    }

    /// Turns it into a node of another cluster of the same name at its next start.
    pub fn refound(&self) {
        self.state.lock().refounded += 1;
    }

    pub fn is_up(&self) -> bool {
        self.state.lock().is_up
    }

    /// Returns whether its process is paused.
    pub fn is_paused(&self) -> bool {
        self.state.lock().is_paused
    }

    pub fn set_paused(&self, paused: bool) {
        self.state.lock().is_paused = paused;
    }

    /// Records a disk fault that may stop the process.
    pub fn hurt_disk(&self) {
        self.state.lock().faults.faults(sim_now());
    }

    /// Returns whether a disk fault may stop the process now.
    pub fn is_disk_hurt(&self) -> bool {
        self.state.lock().faults.excuses(sim_now())
    }

    /// Heals the disk. Earlier faults may still stop the process.
    pub fn mend_disk(&self) {
        let mut state = self.state.lock();
        state.disk.mend();
        state.faults.again(sim_now());
    }

    /// Returns the shop while it is running.
    pub fn shop(&self) -> Option<Shop> {
        self.state.lock().shop.clone()
    }

    /// Returns the number of starts of its process.
    pub fn life(&self) -> u64 {
        self.state.lock().life
    }

    /// Requests the process to stop. Returns false if it does not accept the request.
    pub fn request_stop(&self) -> bool {
        self.state.lock().stop.take().is_some_and(|stop| stop.send(()).is_ok())
    }

    /// Must be called by the driver when a process starts.
    pub fn began(&self) {
        let mut state = self.state.lock();
        state.is_up = true;
        state.is_paused = false;
        state.life += 1;
        // A fault of a stopped node's disk may be met from now on.
        state.faults.again(sim_now());
    }

    /// Must be called by the driver before it drops the runtime. Everything that the process holds
    /// must be dropped with it.
    pub fn ended(&self) -> Option<Shop> {
        let mut state = self.state.lock();
        state.is_up = false;
        state.is_paused = false;
        state.stop = None;
        state.shop.take()
    }

    /// Runs the process. Never returns, because the driver ends it.
    pub async fn live(self: Arc<Machine>) -> turmoil::Result {
        let (stop, stopped) = oneshot::channel();
        self.state.lock().stop = Some(stop);
        let why = self.run(stopped).await;
        self.commands.push(match why {
            Ended::OnRequest => Command::Stopped(self.node),
            Ended::Fatally(why) => Command::Died { node: self.node, life: self.life(), why },
        });
        pending().await
    }

    async fn run(&self, stopped: oneshot::Receiver<()>) -> Ended {
        let world = world(self.plan.seed, self.node, self.life(), &self.wires, self.offset.clone(), self.disk());
        let net = Arc::clone(&world.net);
        let mut stopped = std::pin::pin!(stopped);
        agora_api::set_kinds();
        let started = tokio::select! {
            biased;
            started = Shop::start(world, self.raft(), self.boot(), self.plan.shop.clone()) => started,
            _ = &mut stopped => return Ended::OnRequest,
        };
        let shop = match started {
            Ok(shop) => shop,
            Err(why) => return Ended::Fatally(format!("cannot start: {why}")),
        };
        let listener = match SimListener::bind(&self.wires, Place::Node(self.node), HTTP_PORT).await {
            Ok(listener) => listener,
            Err(why) => return Ended::Fatally(format!("cannot listen: {why}")),
        };
        self.state.lock().shop = Some(shop.clone());
        let config = ApiConfig {
            shop_key: SHOP_KEY.to_owned(),
            admin_key: ADMIN_KEY.to_owned(),
            request_timeout_ms: pick::request_timeout_ms(self.plan.seed),
            net,
            absence: agora_api::AbsenceLimits { voter_ms: 2_000, ..Default::default() },
            ..ApiConfig::default()
        };
        let serving = tokio::spawn(serve(listener, agora_api::start(shop.clone(), config)));
        tokio::select! {
            biased;
            reason = shop.cluster().fatal() => return Ended::Fatally(reason),
            _ = &mut stopped => {}
        }
        serving.abort();
        tokio::select! {
            biased;
            reason = shop.cluster().fatal() => Ended::Fatally(reason),
            () = shop.shutdown() => Ended::OnRequest,
        }
    }

    fn raft(&self) -> RaftConfig {
        RaftConfig {
            node_id: self.node,
            cluster: "simulated".to_owned(),
            listen: format!("n{}:{PEER_PORT}", self.node),
            http_advertise: http_addr(self.node),
            peer_secret: [7; 32],
            seeds: self.plan.first.iter().filter(|node| **node != self.node).map(|node| member(*node)).collect(),
            founder_listen_ms: 3_000,
            ..self.plan.raft.clone()
        }
    }

    fn boot(&self) -> Boot {
        let refounded = self.state.lock().refounded;
        let is_first = self.plan.first.contains(&self.node);
        if is_first || refounded > 0 {
            let lineage = u128::from(self.plan.seed) << 8 | u128::from(1 + refounded);
            let stranger = (!is_first).then_some(self.node);
            Boot::Create { lineage, members: self.plan.first.iter().copied().chain(stranger).map(member).collect() }
        } else {
            Boot::Join
        }
    }
}

enum Ended {
    OnRequest,
    Fatally(String),
}

/// Returns a node's address for peers.
pub fn peer_addr(node: NodeId) -> String {
    format!("n{node}:{PEER_PORT}")
}

/// Returns a node's address for clients.
pub fn http_addr(node: NodeId) -> String {
    format!("n{node}:{HTTP_PORT}")
}

fn member(node: NodeId) -> Member {
    Member { id: node, peer_addr: peer_addr(node), http_addr: http_addr(node) }
}

/// Serves the API over simulated sockets, with the same limits as the real one.
async fn serve(listener: SimListener, state: ApiState) {
    let service = TowerToHyperService::new(agora_api::router(state));
    while let Ok((stream, _)) = listener.next().await {
        let service = service.clone();
        tokio::spawn(async move {
            let serving = http1::Builder::new()
                .timer(TokioTimer::new())
                .header_read_timeout(Duration::from_secs(30))
                .max_headers(100)
                .max_buf_size(64 * 1_024)
                .serve_connection(TokioIo::new(stream), service);
            // Errors of closed connections do not matter.
            let _ = serving.await;
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_old_disk_fault_excuses_nothing() {
        let at = Duration::from_secs;
        let mut faults = DiskFaults::default();
        faults.again(at(1));
        assert!(!faults.excuses(at(1)), "there was no fault");
        faults.faults(at(2));
        assert!(faults.excuses(at(10)));
        // A rejected node is started repeatedly.
        faults.again(at(16));
        assert!(faults.excuses(at(30)) && !faults.excuses(at(32)));
        faults.again(at(32));
        assert!(!faults.excuses(at(33)));
    }
}
