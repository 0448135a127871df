//! The other end of a connection: a client, a proxy, or a balancer that names its client with the
//! PROXY protocol (<https://www.haproxy.org/download/1.8/doc/proxy-protocol.txt>).
//!
//! **Invariant.** The header is never optional. An address in `limits.proxy_protocol` must send
//! exactly one, and no other may. Otherwise a client could send its own through a balancer.

use std::net::IpAddr;

use agora_api_base::{
    access::limits::{AddressRange, PeerAddress},
    state::ApiState,
};
use agora_api_cluster::configuration::ProxyFault;
use http::{
    Request,
    header::{ACCEPT, AUTHORIZATION},
};
use tokio::io::{AsyncRead, AsyncReadExt};

use crate::stream::Broken;

const V1_SIGNATURE: &[u8] = b"PROXY ";
const V2_SIGNATURE: &[u8] = b"\r\n\r\n\0\r\nQUIT\n";
/// Maximum size of a header of version 1, in bytes.
const V1_BYTES_MAX: usize = 107;
/// Maximum size of the addresses and extensions of version 2, in bytes.
const V2_BYTES_MAX: usize = 4_096;
const V2_LOCAL: u8 = 0x20;
const V2_PROXY: u8 = 0x21;
const V2_TCP4: u8 = 0x11;
const V2_TCP6: u8 = 0x21;
const X_FORWARDED_FOR: &str = "x-forwarded-for";

#[derive(Clone, Copy)]
pub enum RemoteEnd {
    Client(IpAddr),
    /// An address in `limits.proxies`.
    Proxy(IpAddr),
    /// A balancer whose header names no client, as for a health check.
    Balancer(IpAddr),
}

impl RemoteEnd {
    pub fn at(api: &ApiState, address: IpAddr) -> Self {
        let is_proxy = AddressRange::any_contains(&api.limits.config().proxies, address);
        if is_proxy { Self::Proxy(address) } else { Self::Client(address) }
    }

    /// Reads the header that `balancer` must send. The caller sets the timeout.
    pub async fn behind(
        api: &ApiState,
        balancer: IpAddr,
        stream: &mut (impl AsyncRead + Unpin),
    ) -> Result<Self, Broken> {
        let client = read_header(stream).await.inspect_err(|_| ProxyFault::MissingHeader.notice(api, balancer))?;
        let Some(client) = client else { return Ok(Self::Balancer(balancer)) };

        ProxyFault::forget(api, balancer);
        Ok(Self::at(api, client.to_canonical()))
    }

    /// Adds the address to a request.
    pub fn mark<B>(self, api: &ApiState, request: &mut Request<B>) {
        let (Self::Client(address) | Self::Proxy(address) | Self::Balancer(address)) = self;
        request.extensions_mut().insert(PeerAddress(address));

        match self {
            Self::Proxy(_) if !request.headers().contains_key(X_FORWARDED_FOR) && is_of_a_visitor(request) => {
                ProxyFault::NoClients.notice(api, address);
            }
            // It writes no HTTP headers, even if it is in `limits.proxies` too.
            Self::Balancer(_) => drop(request.headers_mut().remove(X_FORWARDED_FOR)),
            Self::Proxy(_) | Self::Client(_) => {}
        }
    }
}

/// Health checks, commands and the console may come from a proxy's address without passing the proxy.
fn is_of_a_visitor<B>(request: &Request<B>) -> bool {
    let path = request.uri().path();
    let headers = request.headers();
    let is_page = headers.get(ACCEPT).is_some_and(|types| types.as_bytes().starts_with(b"text/html"));
    let is_guests_cart = path == "/api/v2/carts" && !headers.contains_key(AUTHORIZATION);
    is_guests_cart || is_page && !path.starts_with("/console")
}

pub fn begins_header(first: [u8; 6]) -> bool {
    V1_SIGNATURE.starts_with(&first) || V2_SIGNATURE.starts_with(&first)
}

/// Returns the client, if the header names one. No byte after the header is read.
async fn read_header(stream: &mut (impl AsyncRead + Unpin)) -> Result<Option<IpAddr>, Broken> {
    // The shortest header has 15 bytes.
    let mut header = vec![0; V2_SIGNATURE.len()];
    stream.read_exact(&mut header).await?;
    if header == V2_SIGNATURE {
        return read_v2(stream).await;
    }
    if !header.starts_with(V1_SIGNATURE) {
        return Err(Broken);
    }

    while !header.ends_with(b"\r\n") && header.len() < V1_BYTES_MAX {
        header.push(stream.read_u8().await?);
    }
    let line = String::from_utf8_lossy(header.strip_suffix(b"\r\n").ok_or(Broken)?);
    let words: Vec<&str> = line.split(' ').collect();
    match words[1..] {
        ["UNKNOWN", ..] => Ok(None),
        ["TCP4" | "TCP6", client, _, _, _] => client.parse().map(Some).map_err(|_| Broken),
        _ => Err(Broken),
    }
}

async fn read_v2(stream: &mut (impl AsyncRead + Unpin)) -> Result<Option<IpAddr>, Broken> {
    let [command, family, length @ ..] = stream.read_u32().await?.to_be_bytes();
    let length = usize::from(u16::from_be_bytes(length));
    if length > V2_BYTES_MAX {
        return Err(Broken);
    }

    // Two addresses and two ports, followed by extensions.
    let mut rest = vec![0; length];
    stream.read_exact(&mut rest).await?;
    let is_tcp = [V2_TCP4, V2_TCP6].contains(&family);
    match (command, family, length) {
        (V2_PROXY, V2_TCP4, 12..) => Ok(rest.first_chunk::<4>().copied().map(IpAddr::from)),
        (V2_PROXY, V2_TCP6, 36..) => Ok(rest.first_chunk::<16>().copied().map(IpAddr::from)),
        (V2_PROXY, ..) if !is_tcp => Ok(None),
        (V2_LOCAL, ..) => Ok(None),
        _ => Err(Broken),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn v2(command: u8, family: u8, length: u16) -> Vec<u8> {
        [V2_SIGNATURE, &[command, family], &length.to_be_bytes(), &vec![1; length.into()]].concat()
    }

    #[tokio::test]
    async fn a_header_is_read_exactly_wherever_it_is_split() {
        for (header, client) in [
            (b"PROXY TCP4 192.0.2.1 192.0.2.2 5000 443\r\n".to_vec(), Some("192.0.2.1")),
            (b"PROXY TCP6 2001:db8::1 ::1 5000 443\r\n".to_vec(), Some("2001:db8::1")),
            (b"PROXY UNKNOWN\r\n".to_vec(), None),
            (v2(V2_PROXY, V2_TCP6, 36), Some("101:101:101:101:101:101:101:101")),
            // SChernykh/p2pool#399, cloudamqp/lavinmq#1646: extensions, and no family.
            (v2(V2_PROXY, V2_TCP4, 84), Some("1.1.1.1")),
            (v2(V2_PROXY, 0, 0), None),
            // kanidm/kanidm#3866, pires/go-proxyproto#12: health checks, also with addresses.
            (v2(V2_LOCAL, 0, 0), None),
            (v2(V2_LOCAL, V2_TCP4, 12), None),
        ] {
            for at in 0..header.len() {
                let (mut first, second) = header.split_at(at);
                let mut stream = first.chain(second).chain(b"G".as_slice());
                let read = read_header(&mut stream).await.ok();
                assert_eq!(read, Some(client.map(|client| client.parse().unwrap())));
                assert_eq!(stream.read_u8().await.unwrap(), b'G');
                assert!(read_header(&mut first).await.is_err());
            }
        }
    }

    #[tokio::test]
    async fn a_wrong_or_long_header_is_refused() {
        for header in [
            b"GET / HTTP/1.1\r\n\r\n".to_vec(),
            b"PROXY TCP4 shop 192.0.2.2 5000 443\r\n".to_vec(),
            format!("PROXY UNKNOWN{:100}\r\n", "").into_bytes(),
            v2(V2_PROXY, V2_TCP4, 11),
            v2(V2_PROXY, V2_TCP4, 4_097),
            v2(0x31, V2_TCP4, 12),
        ] {
            assert!(read_header(&mut header.as_slice()).await.is_err(), "{header:?}");
        }
    }
}
