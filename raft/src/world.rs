//! The environment of a node: clock, randomness, sockets, disk, and the threads for blocking work.
//!
//! Nothing else in this crate reads a clock, generates a random number, opens a socket, or starts a
//! thread for log and apply. A simulation provides its own `World` and so controls all of these;
//! the real one is [`World::real`]. Timers are tokio's, which a simulation controls through its
//! runtime.

use std::future::Future;
use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use agora_storage::disk::Disk;
use tokio::io::{AsyncRead, AsyncWrite};

/// A boxed future that may move between threads.
pub type BoxFuture<'a, T> = Pin<Box<dyn Future<Output = T> + Send + 'a>>;

/// Everything that a node uses from its environment. Cheap to clone.
#[derive(Clone)]
pub struct World {
    /// Wall and monotonic time.
    pub clock: Arc<dyn Clock>,
    /// Randomness for nonces and jitter. Replicated decisions never depend on it.
    pub random: Arc<dyn Random>,
    /// Connections to other nodes.
    pub net: Arc<dyn Net>,
    /// Threads on which log writes and apply run.
    pub exec: Exec,
    /// Storage of log, rows and snapshots.
    pub disk: Arc<dyn Disk>,
}

impl World {
    /// Returns the real environment: system clock, randomness of the operating system, TCP, and
    /// separate threads for log and apply.
    pub fn real(disk: Arc<dyn Disk>) -> World {
        World {
            clock: Arc::new(SystemClock::new()),
            random: Arc::new(SystemRandom),
            net: Arc::new(TcpNet),
            exec: Exec::Threads,
            disk,
        }
    }
}

/// Wall time, which may jump, and monotonic time, which never goes back and has an arbitrary start.
pub trait Clock: Send + Sync + 'static {
    /// Returns the milliseconds since the Unix epoch, according to this machine.
    fn wall_ms(&self) -> i64;
    /// Returns the time since a fixed moment of this process.
    fn monotonic(&self) -> Duration;
}

pub trait Random: Send + Sync + 'static {
    fn u64(&self) -> u64;
    fn u128(&self) -> u128;
}

/// Byte streams between nodes. One that encrypts reports a peer that it rejects as
/// [`io::ErrorKind::InvalidData`], also from the first read or write of an accepted stream.
pub trait Net: Send + Sync + 'static {
    /// Listens on `addr` (`host:port`; port 0 selects a free one).
    fn bind(&self, addr: &str) -> BoxFuture<'static, io::Result<Box<dyn NetListener>>>;
    /// Connects to `addr`. The caller sets the timeout.
    fn connect(&self, addr: &str) -> BoxFuture<'static, io::Result<Box<dyn NetStream>>>;
}

/// An open listening socket.
pub trait NetListener: Send + 'static {
    /// Waits for the next connection. The string is the address of the client, for logs only.
    fn accept(&mut self) -> BoxFuture<'_, io::Result<(Box<dyn NetStream>, String)>>;
    /// Returns the bound address, with its actual port.
    fn local_addr(&self) -> String;
}

/// A connected bidirectional stream.
pub trait NetStream: AsyncRead + AsyncWrite + Send + Unpin + 'static {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin + 'static> NetStream for T {}

/// The threads of Raft itself and of blocking work (log writes, apply, snapshots).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Exec {
    /// Log, apply and Raft each run on their own operating system thread.
    Threads,
    /// Everything runs on the runtime that calls `start`, in the order of the calls: for
    /// simulation.
    Inline,
}

struct SystemClock {
    start: Instant,
}

impl SystemClock {
    fn new() -> SystemClock {
        SystemClock { start: Instant::now() }
    }
}

impl Clock for SystemClock {
    fn wall_ms(&self) -> i64 {
        match SystemTime::now().duration_since(UNIX_EPOCH) {
            Ok(since) => i64::try_from(since.as_millis()).unwrap_or(i64::MAX),
            // A clock before 1970 is wrong by decades, which the comparison with the other voters
            // detects.
            Err(_) => 0,
        }
    }

    fn monotonic(&self) -> Duration {
        self.start.elapsed()
    }
}

struct SystemRandom;

impl Random for SystemRandom {
    fn u64(&self) -> u64 {
        let mut bytes = [0_u8; 8];
        getrandom::fill(&mut bytes).expect("the operating system gives random bytes");
        u64::from_le_bytes(bytes)
    }

    fn u128(&self) -> u128 {
        let mut bytes = [0_u8; 16];
        getrandom::fill(&mut bytes).expect("the operating system gives random bytes");
        u128::from_le_bytes(bytes)
    }
}

/// The sockets of the operating system.
pub struct TcpNet;

impl Net for TcpNet {
    fn bind(&self, addr: &str) -> BoxFuture<'static, io::Result<Box<dyn NetListener>>> {
        let addr = addr.to_owned();
        Box::pin(async move {
            let listener = tokio::net::TcpListener::bind(&addr).await?;
            Ok(Box::new(TcpAccept { listener }) as Box<dyn NetListener>)
        })
    }

    fn connect(&self, addr: &str) -> BoxFuture<'static, io::Result<Box<dyn NetStream>>> {
        let addr = addr.to_owned();
        Box::pin(async move {
            let stream = tokio::net::TcpStream::connect(&addr).await?;
            stream.set_nodelay(true)?;
            Ok(Box::new(stream) as Box<dyn NetStream>)
        })
    }
}

struct TcpAccept {
    listener: tokio::net::TcpListener,
}

impl NetListener for TcpAccept {
    fn accept(&mut self) -> BoxFuture<'_, io::Result<(Box<dyn NetStream>, String)>> {
        Box::pin(async move {
            let (stream, from) = self.listener.accept().await?;
            stream.set_nodelay(true)?;
            Ok((Box::new(stream) as Box<dyn NetStream>, from.ip().to_string()))
        })
    }

    fn local_addr(&self) -> String {
        self.listener.local_addr().map(|addr| addr.to_string()).unwrap_or_default()
    }
}
