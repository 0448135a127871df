//! The HTTP ports of a node. They are bound before the shop starts, and listen only afterwards: a
//! client whose connection is refused tries another node, one that is kept waiting does not.

use std::{
    io::{self, ErrorKind},
    net::{Ipv4Addr, Ipv6Addr, SocketAddr},
};

use agora_api::{HttpListeners, PublicAddress};
use anyhow::Context;
use tokio::net::{TcpListener, TcpSocket};

use crate::{
    config::{Address, Config, Http},
    terminal::runtime::on_one_thread,
};

pub struct BoundPorts {
    own: (SocketAddr, TcpSocket),
    /// Those of IPv6 come first.
    public: Vec<(SocketAddr, TcpSocket)>,
}

impl BoundPorts {
    pub async fn bind(http: &Http) -> anyhow::Result<Self> {
        Ok(Self { own: bind_named(&http.listen, "http.listen").await?, public: bind_public(&http.public)? })
    }

    pub fn listen(self) -> anyhow::Result<HttpListeners> {
        let (at, socket) = self.own;
        let own = socket.listen(HttpListeners::BACKLOG_MAX).map_err(|error| explained(error, "http.listen", at))?;
        Ok(HttpListeners { own, public: listen_public(self.public)? })
    }

    /// Tries all ports of a stopped node, and keeps listening on the public ones.
    pub async fn try_all(config: &Config) -> anyhow::Result<Vec<TcpListener>> {
        bind_named(&config.peer_listen, "peer.listen").await?;
        Ok(Self::bind(&config.http).await?.listen()?.public)
    }

    pub fn try_public(addresses: &[PublicAddress]) -> anyhow::Result<Vec<TcpListener>> {
        listen_public(bind_public(addresses)?)
    }
}

/// Fails with advice unless the node could listen on all its ports now. Must be called outside a runtime.
pub fn check(config: &Config) -> anyhow::Result<()> {
    on_one_thread(async { BoundPorts::try_all(config).await.map(drop) })
}

async fn bind_named(address: &Address, key: &str) -> anyhow::Result<(SocketAddr, TcpSocket)> {
    let resolved = tokio::net::lookup_host(address.to_string()).await;
    let first = resolved.with_context(|| format!("{key}: cannot resolve {address}"))?.next();
    let at = first.with_context(|| format!("{key}: {address} has no address"))?;
    Ok((at, HttpListeners::bind(at).map_err(|error| explained(error, key, at))?))
}

fn bind_public(addresses: &[PublicAddress]) -> anyhow::Result<Vec<(SocketAddr, TcpSocket)>> {
    let wanted: Vec<SocketAddr> = addresses.iter().map(|address| address.socket).collect();
    let mut public = Vec::new();
    for &at in &wanted {
        let is_optional = at.ip() == Ipv6Addr::UNSPECIFIED && wanted.contains(&all_of_ipv4(at));
        if is_optional && TcpSocket::new_v6().is_err() {
            continue;
        }
        public.push((at, HttpListeners::bind(at).map_err(|error| explained(error, "http.public", at))?));
    }
    public.sort_by_key(|(at, _)| at.is_ipv4());
    Ok(public)
}

fn listen_public(sockets: Vec<(SocketAddr, TcpSocket)>) -> anyhow::Result<Vec<TcpListener>> {
    let mut public = Vec::new();
    // On most systems, but not on all, `[::]` takes the connections of IPv4 too.
    let mut covered = Vec::new();
    for (at, socket) in sockets {
        match socket.listen(HttpListeners::BACKLOG_MAX) {
            Ok(listener) => public.push(listener),
            Err(error) if error.kind() == ErrorKind::AddrInUse && covered.contains(&at) => {}
            Err(error) => return Err(explained(error, "http.public", at)),
        }
        if at.ip() == Ipv6Addr::UNSPECIFIED {
            covered.push(all_of_ipv4(at));
        }
    }
    Ok(public)
}

fn all_of_ipv4(at: SocketAddr) -> SocketAddr {
    (Ipv4Addr::UNSPECIFIED, at.port()).into()
}

fn explained(error: io::Error, key: &str, at: SocketAddr) -> anyhow::Error {
    let advice = match error.kind() {
        ErrorKind::PermissionDenied => {
            "allow ports below 1024: repeat the command with sudo (for `run`: `sudo agora service install`), or \
             use `sudo setcap cap_net_bind_service=+ep PROGRAM`"
        }
        ErrorKind::AddrNotAvailable => "give this host that address",
        _ => "stop what listens there, which `sudo ss -ltnp` names",
    };
    anyhow::Error::new(error).context(format!("cannot listen on {at}: choose another {key}, or {advice}"))
}
