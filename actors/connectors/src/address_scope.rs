//! Which networks an IP address belongs to.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

/// How far away a server with a certain address is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AddressScope {
    /// On the internet.
    Public,
    /// This computer, or another one in a private network.
    Private,
    /// No ordinary server: link-local and multicast addresses, and those for special purposes. Forms of
    /// IPv6 that contain an IPv4 address count too, because they could lead anywhere.
    Special,
}

impl AddressScope {
    pub fn of(address: IpAddr) -> Self {
        match address {
            IpAddr::V4(address) => Self::of_v4(address),
            IpAddr::V6(address) => Self::of_v6(address),
        }
    }

    fn of_v4(address: Ipv4Addr) -> Self {
        match address.octets() {
            [10 | 127, ..] | [172, 16..=31, ..] | [192, 168, ..] | [100, 64..=127, ..] => Self::Private,
            [0, ..] | [169, 254, ..] | [192, 0, 0 | 2, _] | [192, 88, 99, _] | [224..=255, ..] => Self::Special,
            // Azure's service for virtual machines, which only they can reach.
            [168, 63, 129, 16] => Self::Special,
            // Reserved for tests and documentation.
            [198, 18 | 19, ..] | [198, 51, 100, _] | [203, 0, 113, _] => Self::Special,
            _ => Self::Public,
        }
    }

    fn of_v6(address: Ipv6Addr) -> Self {
        match address.segments() {
            [0, 0, 0, 0, 0, 0, 0, 1] | [0xfc00..=0xfdff, ..] => Self::Private,
            // Protocols such as Teredo, documentation, and 6to4.
            [0x2001, 0..=0x1ff | 0xdb8, ..] | [0x2002, ..] | [0x3fff, 0..=0xfff, ..] => Self::Special,
            [0x2000..=0x3fff, ..] => Self::Public,
            _ => Self::Special,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_addresses_on_the_internet_are_public() {
        for (expected, addresses) in [
            (
                AddressScope::Public,
                &["8.8.8.8", "172.15.0.1", "172.32.0.1", "100.128.0.1", "223.255.255.255", "2606:4700::1"][..],
            ),
            (
                AddressScope::Private,
                &["127.0.0.1", "10.1.2.3", "172.16.0.1", "192.168.1.1", "100.64.0.1", "::1", "fd00::1"],
            ),
            (
                AddressScope::Special,
                &["0.0.0.0", "169.254.1.1", "224.0.0.1", "255.255.255.255", "192.0.2.1", "198.18.0.1"],
            ),
            (
                AddressScope::Special,
                &["168.63.129.16", "::", "fe80::1", "fec0::1", "ff02::1", "2001:db8::1", "2001::1"],
            ),
            // Mapped, compatible and translated forms of 10.1.2.3.
            (
                AddressScope::Special,
                &["::ffff:10.1.2.3", "::10.1.2.3", "64:ff9b::a01:203", "64:ff9b:1::a01:203", "2002:a01:203::1"],
            ),
        ] {
            for address in addresses {
                assert_eq!(AddressScope::of(address.parse().unwrap()), expected, "{address}");
            }
        }
    }
}
