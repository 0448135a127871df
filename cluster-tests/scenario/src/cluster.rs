//! The interface between a scenario and a cluster: requests, actions and time.
//!
//! There are two implementations of [`Cluster`]: the simulation with simulated time, network and
//! disks, and real processes in network namespaces on disks that can lose power. Scenarios only see
//! which actions each supports.

use std::{collections::BTreeSet, future::Future, pin::Pin, time::Duration};

use agora_history::{Micros, NodeId};
use bytes::Bytes;

pub type BoxFuture<'a, T> = Pin<Box<dyn Future<Output = T> + Send + 'a>>;

/// A request to a node. Paths are absolute (`/api/v2/orders`).
#[derive(Clone, Debug)]
pub struct HttpRequest {
    pub method: http::Method,
    pub path: String,
    pub headers: Vec<(String, String)>,
    pub body: Bytes,
}

impl HttpRequest {
    /// Converts the request to the types of the HTTP library, for the node at this address.
    ///
    /// # Errors
    /// An invalid path or header.
    pub fn to_address(self, address: &str) -> Result<http::Request<Bytes>, http::Error> {
        let mut request =
            http::Request::builder().method(self.method).uri(self.path).header(http::header::HOST, address);
        for (name, value) in self.headers {
            request = request.header(name, value);
        }
        request.body(self.body)
    }
}

#[derive(Clone, Debug)]
pub struct HttpResponse {
    pub status: u16,
    pub headers: Vec<(String, String)>,
    pub body: Bytes,
}

impl From<http::Response<Bytes>> for HttpResponse {
    fn from(response: http::Response<Bytes>) -> HttpResponse {
        let (head, body) = response.into_parts();
        let text = |value: &http::HeaderValue| String::from_utf8_lossy(value.as_bytes()).into_owned();
        let headers = head.headers.iter().map(|(name, value)| (name.as_str().to_owned(), text(value))).collect();
        HttpResponse { status: head.status.as_u16(), headers, body }
    }
}

/// There was no complete response.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SendError {
    /// The connection could not be opened, so the node has not received the request.
    NotSent(String),
    /// The request may have arrived.
    Lost(String),
    /// There was no response before the deadline. The request may have arrived.
    TimedOut,
}

pub trait Cluster: Send + Sync + 'static {
    /// `simulation` or `processes`.
    fn harness(&self) -> &'static str;
    /// Returns the ids of existing nodes in ascending order. Some may be stopped.
    fn nodes(&self) -> Vec<NodeId>;
    /// Returns an id that was never used in this cluster, for [`Act::Provision`].
    fn fresh_id(&self) -> NodeId {
        self.nodes().into_iter().max().unwrap_or(0) + 1
    }
    /// Returns whether a node's process exists, even if it is paused.
    fn is_up(&self, node: NodeId) -> bool;
    /// Returns whether the log on a stopped node's disk is known to be purged. A harness that cannot
    /// read it without changing it returns false.
    fn is_log_purged(&self, _node: NodeId) -> bool {
        false
    }
    /// Returns the time since the beginning of the run. Timers of tokio use the same clock.
    fn now(&self) -> Micros;
    /// Sends a request from the clients' place in the network.
    fn send(
        &self,
        node: NodeId,
        request: HttpRequest,
        deadline: Duration,
    ) -> BoxFuture<'_, Result<HttpResponse, SendError>>;
    /// Returns the peer and the HTTP address of a node, for administrative requests.
    fn addresses(&self, node: NodeId) -> (String, String);
    /// Returns the API keys of the shop and the administrator.
    fn keys(&self) -> (String, String);
    /// Returns whether this kind of action is supported.
    fn supports(&self, act: &Act) -> bool;
    /// Performs an action. An error fails the run, because a fault that did not happen proves
    /// nothing.
    fn act(&self, act: Act) -> BoxFuture<'_, Result<(), String>>;
    /// Returns information for failed runs, such as the ends of the nodes' logs.
    fn evidence(&self) -> String;
}

/// The quality of a link in one direction.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Link {
    /// Share of lost traffic, from 0 to 1; 1 is a cut.
    pub loss: f64,
    /// Delay of every packet.
    pub delay_ms: u64,
    /// Maximum additional random delay, which reorders packets.
    pub jitter_ms: u64,
    pub rate_bytes: u64,
    /// Share of duplicated traffic, from 0 to 1, if the harness carries packets.
    pub duplicate: f64,
}

impl Link {
    /// Drops everything.
    pub const CUT: Link = Link { loss: 1.0, delay_ms: 0, jitter_ms: 0, rate_bytes: 0, duplicate: 0.0 };
}

/// A file in a node's directory.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Part {
    /// `log.redb` and the segments.
    Log,
    /// The rows' journal.
    RowsJournal,
    /// The rows' tables.
    RowsTable,
    /// A snapshot file.
    Snapshot,
}

/// Damage to a file of a stopped node. `at` is a position in parts of a million.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Damage {
    FlipBit { at: u32, bit: u8 },
    ZeroSector { at: u32 },
    Truncate { at: u32 },
}

/// A disk fault without a power loss.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DiskFault {
    /// The next fsync of this part fails once.
    FsyncErrorOnce(Part),
    /// All writes of this part fail.
    WriteError(Part),
    Full,
    /// Every write and fsync waits until the disk is healed.
    Hung,
    /// Every fsync is delayed.
    Slow {
        ms: u64,
    },
}

/// A system call whose N-th occurrence kills the node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Syscall {
    Fsync,
    Write,
    Rename,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Port {
    /// The port for clients.
    Http,
    /// The port for peers.
    Peer,
}

/// An action on the cluster.
///
/// An action that changes nothing is no error: killing a node that has exited, resuming or starting
/// one that is running, healing a disk that works. An attack cannot know which of these a node did
/// by itself.
#[derive(Clone, Debug, PartialEq)]
pub enum Act {
    /// Sets the links from each of `from` to each of `to`, in one direction. Clients are not
    /// affected.
    SetLinks {
        from: BTreeSet<NodeId>,
        to: BTreeSet<NodeId>,
        link: Link,
    },
    /// Sets the links between clients and these nodes in both directions.
    SetClientLinks {
        nodes: BTreeSet<NodeId>,
        link: Link,
    },
    /// Blocks the peer ports of `to` for `from`: connections that `from` opened break, and it
    /// cannot open new ones. Connections that `to` opened continue. [`Act::HealNetwork`] ends it.
    BlockPeerPorts {
        from: BTreeSet<NodeId>,
        to: BTreeSet<NodeId>,
    },
    /// Resets the open connections between these peers. New ones are possible.
    ResetConnections {
        nodes: BTreeSet<NodeId>,
    },
    HealNetwork,
    /// Kills the processes with SIGKILL. Everything written survives, synced or not.
    Kill(BTreeSet<NodeId>),
    /// Cuts the power of all these nodes at once. Only synced data is certain to survive.
    PowerLoss(BTreeSet<NodeId>),
    /// Sends SIGTERM and waits until the node has exited.
    Stop(NodeId),
    /// Starts a node with its directory, without waiting until it serves.
    Start(NodeId),
    /// Pauses a node (SIGSTOP).
    Pause(NodeId),
    /// Resumes a node (SIGCONT).
    Resume(NodeId),
    /// Sets the offset of a node's wall clock.
    ClockOffset {
        node: NodeId,
        ms: i64,
    },
    /// Breaks a node's disk in this way.
    BreakDisk {
        node: NodeId,
        fault: DiskFault,
    },
    /// Heals a node's disk, frees the space of a full one, and cancels a pending [`Act::CrashAt`].
    MendDisk(NodeId),
    /// Kills the node at the n-th such call from now on, counted from 1, or from its next start on.
    /// Any exit of the node cancels it.
    CrashAt {
        node: NodeId,
        call: Syscall,
        n: u64,
    },
    /// Damages bytes of a stopped node.
    Corrupt {
        node: NodeId,
        part: Part,
        damage: Damage,
    },
    /// Copies the directory of a stopped node.
    KeepDirectory(NodeId),
    /// Replaces the directory of a stopped node by the copy, like an old backup.
    RestoreDirectory(NodeId),
    /// Empties the directory of a stopped node.
    Wipe(NodeId),
    /// Creates and starts a new node, which the leader can then add.
    Provision(NodeId),
    /// Stops and removes a node that is not a member.
    Retire(NodeId),
    /// Empties the directory of a stopped node and gives it another lineage, with the same id,
    /// addresses, cluster name and secret. So a node of another cluster takes its place. If it had
    /// joined later, it considers itself a founder beside the others, none of which knows it, and
    /// never serves.
    Refound(NodeId),
    /// Switches a node between two binaries from its next start on. Not supported if the harness
    /// has only one.
    SwapBinary(NodeId),
    /// Opens connections from the clients' place to a port, writes these bytes on each, and keeps
    /// them open without reading. Returns when they are open.
    RawConnections {
        node: NodeId,
        port: Port,
        count: u32,
        bytes: Bytes,
        hold_ms: u64,
    },
}
