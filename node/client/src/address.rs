//! An address in the form `host:port`. It is validated when it is parsed, and resolved when it is
//! used.

use std::{fmt, net::Ipv4Addr, str::FromStr};

/// A host name or IP address, and a port that is not 0. IPv6 addresses are in brackets.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Address {
    host: String,
    port: u16,
}

/// The error for text that is no valid address.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BadAddress;

impl fmt::Display for BadAddress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("not host:port with a port from 1 to 65535, such as 10.0.0.1:8081 or [::1]:8081")
    }
}

impl std::error::Error for BadAddress {}

impl Address {
    /// Returns the address, or an error if the host is invalid or the port is 0.
    pub fn new(host: impl Into<String>, port: u16) -> Result<Address, BadAddress> {
        format!("{}:{port}", host.into()).parse()
    }

    /// Takes a host as [`Self::host`] returns it.
    pub fn of_host(host: &str, port: u16) -> Result<Address, BadAddress> {
        if host.contains(':') { Address::new(format!("[{host}]"), port) } else { Address::new(host, port) }
    }

    /// Returns the host, without the brackets of an IPv6 address.
    pub fn host(&self) -> &str {
        self.host.trim_start_matches('[').trim_end_matches(']')
    }

    /// Returns the port, which is never 0.
    pub fn port(&self) -> u16 {
        self.port
    }

    /// Returns whether the address means "all interfaces". It is then valid for listening, but not
    /// for connecting.
    pub fn is_wildcard(&self) -> bool {
        matches!(self.host.as_str(), "0.0.0.0" | "[::]")
    }

    /// Returns whether it is certain that only one socket can listen on both addresses. Host names
    /// are not resolved.
    pub fn overlaps(&self, other: &Address) -> bool {
        let is_v6 = |address: &Address| address.host.starts_with('[');
        let is_v4 = |address: &Address| address.host.parse::<Ipv4Addr>().is_ok();
        let is_one_family = is_v6(self) && is_v6(other) || is_v4(self) && is_v4(other);
        let has_wildcard = self.is_wildcard() || other.is_wildcard();
        self.port == other.port && (self.host == other.host || has_wildcard && is_one_family)
    }
}

impl fmt::Display for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.host, self.port)
    }
}

impl FromStr for Address {
    type Err = BadAddress;

    fn from_str(text: &str) -> Result<Address, BadAddress> {
        let (host, port) = text.rsplit_once(':').ok_or(BadAddress)?;
        let port: u16 = port.parse().map_err(|_| BadAddress)?;
        let bracketed = host.strip_prefix('[').and_then(|rest| rest.strip_suffix(']'));
        let good = match bracketed {
            Some(inner) => inner.parse::<std::net::Ipv6Addr>().is_ok(),
            None => {
                let allowed = |c: char| c.is_ascii_alphanumeric() || matches!(c, '.' | '-' | '_');
                !host.is_empty() && host.len() <= 253 && host.chars().all(allowed)
            }
        };
        if !good || port == 0 {
            return Err(BadAddress);
        }
        Ok(Address { host: host.to_owned(), port })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn valid_addresses_are_printed_unchanged() {
        for text in ["127.0.0.1:8081", "n1:7400", "shop-1.example.com:443", "[::1]:65535", "0.0.0.0:1"] {
            assert_eq!(text.parse::<Address>().unwrap().to_string(), text);
        }
        assert!("[::]:80".parse::<Address>().unwrap().is_wildcard());
    }

    #[test]
    fn addresses_with_the_same_port_may_overlap() {
        let overlap = |a: &str, b: &str| a.parse::<Address>().unwrap().overlaps(&b.parse().unwrap());
        assert!(overlap("127.0.0.1:80", "0.0.0.0:80") && overlap("[::]:80", "[::1]:80") && overlap("a:80", "a:80"));
        assert!(!overlap("0.0.0.0:80", "0.0.0.0:81") && !overlap("127.0.0.1:80", "10.0.0.1:80"));
        assert!(!overlap("0.0.0.0:80", "n1:80") && !overlap("0.0.0.0:80", "[::]:80"), "may be different sockets");
    }

    #[test]
    fn invalid_addresses_are_rejected() {
        for text in ["", ":80", "host", "host:", "host:0", "host:65536", "::1:80", "a b:80", "http://host:80", "[x]:80"]
        {
            assert_eq!(text.parse::<Address>(), Err(BadAddress), "{text}");
        }
    }
}
