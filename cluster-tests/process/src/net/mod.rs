//! The network of a cluster: one namespace per machine, with links that can be impaired.

mod address;
mod fabric;
mod links;

use std::collections::BTreeSet;

use agora_history::NodeId;
use agora_scenario::cluster::Link;

pub use address::{NODE_ID_MAX, RECEIVERS_ADDRESS, of as address_of};
pub use fabric::Carried;
use fabric::Fabric;

use crate::{inside::Inside, kernel, shell};
use address::CLIENTS;

pub struct Network {
    fabric: Fabric,
}

impl Network {
    /// Creates the network with the clients' machine, which is this process's own namespace.
    ///
    /// # Errors
    /// The error of a system tool.
    pub fn new(_: Inside, seed: u64) -> Result<Network, String> {
        let network = Network { fabric: Fabric::new(seed) };
        let wire = kernel::tun("wire0").map_err(|error| error.to_string())?;
        shell::words(&format!("ip addr add {}/{} dev wire0", address_of(CLIENTS), address::PREFIX))?;
        shell::words(&format!("ip addr add {RECEIVERS_ADDRESS}/32 dev wire0"))?;
        shell::words("ip link set wire0 up")?;
        network.fabric.plug(CLIENTS, wire);
        Ok(network)
    }

    /// Creates the machine of a node.
    ///
    /// # Errors
    /// The error of a system tool.
    pub fn add(&self, node: NodeId) -> Result<(), String> {
        if node == 0 || node > NODE_ID_MAX {
            return Err(format!("node {node}: ids go from 1 to {NODE_ID_MAX} here"));
        }
        let (space, wire) = (format!("n{node}"), format!("wire{node}"));
        shell::words(&format!("ip netns add {space}"))?;
        // Created here and moved, because the interface belongs to the file that created it.
        let file = kernel::tun(&wire).map_err(|error| error.to_string())?;
        shell::words(&format!("ip link set {wire} netns {space}"))?;
        shell::words(&format!("ip -n {space} addr add {}/{} dev {wire}", address_of(node), address::PREFIX))?;
        shell::words(&format!("ip -n {space} link set lo up"))?;
        shell::words(&format!("ip -n {space} link set {wire} up"))?;
        shell::words(&format!("ip -n {space} route add {RECEIVERS_ADDRESS}/32 dev {wire}"))?;
        self.fabric.plug(node, file);
        Ok(())
    }

    /// Removes the machine of a node.
    ///
    /// # Errors
    /// The error of a system tool.
    pub fn remove(&self, node: NodeId) -> Result<(), String> {
        self.fabric.unplug(node);
        self.fabric.set_dark(&[node], false);
        shell::words(&format!("ip netns del n{node}")).map(drop)
    }

    /// Returns the path of a node's namespace.
    pub fn space(node: NodeId) -> String {
        format!("/run/netns/n{node}")
    }

    /// Sets the links from each sender to each receiver.
    pub fn set_links(&self, from: &BTreeSet<NodeId>, to: &BTreeSet<NodeId>, link: Link) {
        let (from, to): (Vec<_>, Vec<_>) = (from.iter().copied().collect(), to.iter().copied().collect());
        self.fabric.set(&from, &to, link);
    }

    /// Drops all packets from each sender to this port of each receiver. Responses on connections
    /// that the receivers opened pass.
    pub fn block_port(&self, from: &BTreeSet<NodeId>, to: &BTreeSet<NodeId>, port: u16) {
        self.fabric.block_port(from, to, port);
    }

    /// Sets the links between clients and nodes, in both directions.
    pub fn set_client_links(&self, nodes: &BTreeSet<NodeId>, link: Link) {
        let nodes: Vec<_> = nodes.iter().copied().collect();
        self.fabric.set(&nodes, &[CLIENTS], link);
        self.fabric.set(&[CLIENTS], &nodes, link);
    }

    /// Heals all links.
    pub fn heal(&self) {
        self.fabric.heal();
    }

    /// Cuts the power of machines, which neither send nor receive anything.
    pub fn power_off(&self, nodes: &[NodeId]) {
        self.fabric.set_dark(nodes, true);
    }

    /// Restores the power of a machine, which has lost all its connections and responds to their
    /// packets with resets.
    ///
    /// # Errors
    /// The error of a system tool.
    pub fn power_on(&self, node: NodeId) -> Result<(), String> {
        // It is still without power, so no peer notices.
        shell::words(&format!("nsenter --net={} ss -K -n -t -a", Network::space(node)))?;
        self.fabric.set_dark(&[node], false);
        Ok(())
    }

    /// Resets the open connections between these nodes.
    ///
    /// # Errors
    /// The error of a system tool.
    pub fn reset_connections(&self, nodes: &BTreeSet<NodeId>) -> Result<(), String> {
        for node in nodes {
            for peer in nodes.iter().filter(|peer| *peer != node) {
                let (space, peer) = (Network::space(*node), address_of(*peer));
                shell::words(&format!("nsenter --net={space} ss -K -n -t dst {peer}"))?;
            }
        }
        Ok(())
    }

    /// Returns the counters of packets.
    pub fn carried(&self) -> Carried {
        self.fabric.carried()
    }
}
