//! Addresses of the machines, from the range for network benchmarks (RFC 2544). They exist only
//! inside the namespaces.

use std::net::Ipv4Addr;

use agora_history::NodeId;

/// The clients' machine.
pub const CLIENTS: NodeId = 0;
/// Maximum node id that fits into an address.
pub const NODE_ID_MAX: NodeId = 65_000;
/// Length of the network prefix in bits.
pub const PREFIX: u8 = 16;

const CLIENTS_ADDRESS: Ipv4Addr = Ipv4Addr::new(198, 18, 255, 254);
/// A second address of the clients' machine, for servers that nodes call. It is private, because nodes
/// never call the range for benchmarks.
pub const RECEIVERS_ADDRESS: Ipv4Addr = Ipv4Addr::new(10, 18, 255, 254);

/// Returns the address of a machine.
///
/// # Panics
/// If the id exceeds [`NODE_ID_MAX`].
pub fn of(machine: NodeId) -> Ipv4Addr {
    assert!(machine <= NODE_ID_MAX, "node {machine}: ids go to {NODE_ID_MAX} here");
    if machine == CLIENTS {
        return CLIENTS_ADDRESS;
    }
    Ipv4Addr::new(198, 18, (machine >> 8) as u8, (machine & 0xff) as u8)
}

/// Returns the machine with an address.
pub fn machine(address: Ipv4Addr) -> Option<NodeId> {
    if address == CLIENTS_ADDRESS || address == RECEIVERS_ADDRESS {
        return Some(CLIENTS);
    }
    match address.octets() {
        [198, 18, high, low] => {
            let id = NodeId::from(high) << 8 | NodeId::from(low);
            (1..=NODE_ID_MAX).contains(&id).then_some(id)
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_machine_has_an_address_of_its_own() {
        for id in [CLIENTS, 1, 5, 255, 256, NODE_ID_MAX] {
            assert_eq!(machine(of(id)), Some(id));
        }
        assert_eq!(of(3), Ipv4Addr::new(198, 18, 0, 3));
        assert_eq!(machine(Ipv4Addr::new(127, 0, 0, 1)), None);
        assert_eq!(machine(Ipv4Addr::new(198, 18, 255, 255)), None);
    }
}
