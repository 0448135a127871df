//! The addresses of this host, as its routes choose them. No packet is sent.

use std::{
    fs,
    net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, UdpSocket},
};

/// Addresses for documentation, which only a default route covers.
const ELSEWHERE: [IpAddr; 2] =
    [IpAddr::V4(Ipv4Addr::new(203, 0, 113, 1)), IpAddr::V6(Ipv6Addr::new(0x2001, 0xdb8, 0, 0, 0, 0, 0, 1))];

/// Returns the address from which this host would connect to `target`.
fn source_towards(target: SocketAddr) -> Option<IpAddr> {
    let socket = UdpSocket::bind(if target.is_ipv4() { "0.0.0.0:0" } else { "[::]:0" }).ok()?;
    socket.connect(target).ok()?;
    Some(socket.local_addr().ok()?.ip())
}

/// Returns the address of the default route, or else that in the first network.
pub fn main_address() -> Option<IpAddr> {
    let neighbours = ipv4_networks().into_iter().map(|network| IpAddr::V4(network | Ipv4Addr::from_bits(1)));
    ELSEWHERE.into_iter().chain(neighbours).find_map(|target| source_towards((target, 1).into()))
}

/// Returns the host that means "all addresses". `[::]` would keep a node from starting once IPv6 is
/// switched off, so only a host without IPv4 gets it.
pub fn wildcard() -> &'static str {
    let routes = fs::read_to_string("/proc/net/ipv6_route").unwrap_or_default();
    let has_ipv6 = routes.lines().any(|route| !route.ends_with(" lo"));
    if has_ipv6 && ipv4_networks().is_empty() { "[::]" } else { "0.0.0.0" }
}

fn ipv4_networks() -> Vec<Ipv4Addr> {
    let routes = fs::read_to_string("/proc/net/route").unwrap_or_default();
    let destinations = routes.lines().filter_map(|route| u32::from_str_radix(route.split('\t').nth(1)?, 16).ok());
    destinations.map(|destination| destination.to_ne_bytes().into()).collect()
}
