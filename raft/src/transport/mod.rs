//! Communication between peers: framed TCP, four connections per pair of nodes and direction.
//!
//! | lane | carries | why it is separate |
//! |---|---|---|
//! | [`Lane::Append`] | the append stream, several requests in flight | large frames |
//! | [`Lane::Control`] | votes, heartbeats, read barriers, pings | never waits for large frames |
//! | [`Lane::Calls`] | forwarded commands, membership changes | not served on Raft's runtime |
//! | [`Lane::Snapshot`] | one transfer per connection | long transfers |
//!
//! Each connection begins with a handshake ([`hello`]) about cluster, lineage, node, incarnation,
//! vote and last log position, authenticated by the shared secret. A peer whose state is older than
//! this node remembers ([`peers`]) is rejected before the engine reads anything from it. All frames
//! that wait at the same time share one write ([`frame`]), and every exchange has a timeout.

pub(crate) mod frame;
pub(crate) mod hello;
pub(crate) mod keys;
pub(crate) mod link;
pub(crate) mod network;
pub(crate) mod peers;
pub(crate) mod server;
pub(crate) mod wire;

use std::time::Duration;

use serde::{Deserialize, Serialize};

/// The purpose of a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Lane {
    /// The append stream, with several requests in flight.
    Append,
    /// Votes, heartbeats, barriers, pings.
    Control,
    /// Forwarded commands and membership changes.
    Calls,
    /// The transfer of one snapshot.
    Snapshot,
}

/// Number of lanes whose connections stay open and are shared by many exchanges.
pub(crate) const SHARED_LANES: usize = 3;

impl Lane {
    /// Returns the index of a shared lane in a peer's table; `None` for snapshots, which open a new
    /// connection each time.
    pub(crate) fn slot(self) -> Option<usize> {
        match self {
            Lane::Append => Some(0),
            Lane::Control => Some(1),
            Lane::Calls => Some(2),
            Lane::Snapshot => None,
        }
    }
}

/// Timeout for connecting, and for the handshake after it.
pub(crate) const CONNECT_TIMEOUT: Duration = Duration::from_millis(1_000);
/// Minimum time between a failed attempt to connect and the next one, so that a dead peer costs
/// little.
pub(crate) const REDIAL_AFTER: Duration = Duration::from_millis(50);
/// Timeout for one response on the append stream, longer than any normal fsync. If it expires, the
/// connection is opened again.
pub(crate) const APPEND_TIMEOUT: Duration = Duration::from_millis(2_000);
/// Timeout for one write to a socket: a peer that does not read is considered stuck.
pub(crate) const WRITE_TIMEOUT: Duration = Duration::from_millis(5_000);
/// Maximum number of append requests in flight to one peer.
pub(crate) const APPENDS_IN_FLIGHT_MAX: usize = 16;
