//! A missing connection between two members, and the advice for it.

use std::net::SocketAddr;

use serde::{Deserialize, Serialize};

/// One member cannot connect to another.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BrokenLink {
    pub from: u64,
    pub to: u64,
}

/// Whether only its own host can reach this `host:port`.
pub fn is_loopback(address: &str) -> bool {
    address.starts_with("localhost:") || address.parse().is_ok_and(|at: SocketAddr| at.ip().is_loopback())
}

impl BrokenLink {
    /// Names the pair and the cure. `peer_addr` is the address of the node that is not reached.
    pub fn describe(self, peer_addr: &str) -> String {
        let BrokenLink { from, to } = self;
        let command = format!("`agora cluster address {to} --peer HOST:PORT --http HOST:PORT`");
        let cure = if is_loopback(peer_addr) {
            format!(
                "other hosts cannot use a loopback address, so change its peer.listen, restart it, and run {command}"
            )
        } else {
            format!("check that it runs, its peer.listen and the firewall, or correct the address with {command}")
        };
        format!("node {from} cannot reach node {to} at {peer_addr}: {cure}")
    }
}
