//! Finds out where the addresses of a name lead, by a request that the shop answers with a mark.
//!
//! Each address is tried by itself: a client that falls back to another one would hide a stale record.

use std::{
    net::{IpAddr, SocketAddr},
    time::Duration,
};

use agora_connectors::{OutboundClient, root_cause};
use futures_util::future::join_all;
use http_body_util::{BodyExt, Limited};
use reqwest::Url;
use tokio::{net::lookup_host, time::timeout};

/// It looks like a challenge, so every proxy that lets the authority pass lets it pass.
pub const PATH: &str = "/.well-known/acme-challenge/agora-probe";
/// The response to an unknown challenge, which release 0.8 also gives to a probe.
pub(super) const NO_CHALLENGE: &str = "this shop has no such challenge";
/// Maximum number of addresses of one name that are tried.
const ADDRESSES_MAX: usize = 16;
const RESPONSE_BYTES_MAX: usize = 256;
/// Time for resolving a name, and for each request.
const TIMEOUT: Duration = Duration::from_secs(4);

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ProbeOutcome {
    ThisShop,
    OtherServer,
    BadCertificate(String),
    NoResponse(String),
}

#[derive(Clone, Debug)]
pub struct ProbedAddress {
    pub socket: SocketAddr,
    pub outcome: ProbeOutcome,
}

impl ProbedAddress {
    /// Returns what is wrong with this address of `name`, and what to change.
    pub fn problem(&self, name: &str) -> Option<String> {
        let port = self.socket.port();
        let fault = match &self.outcome {
            ProbeOutcome::ThisShop => return None,
            ProbeOutcome::OtherServer => "where another server responds: correct or delete that record".to_owned(),
            ProbeOutcome::BadCertificate(cause) => {
                format!("whose certificate is refused ({cause}): check that record, and acme.directory")
            }
            ProbeOutcome::NoResponse(cause) => format!(
                "where port {port} does not respond ({cause}): correct or delete that record, or open the firewall"
            ),
        };

        let record = if self.socket.is_ipv4() { "A" } else { "AAAA" };
        Some(format!("the {record} record of {name} leads to {}, {fault}", self.socket.ip()))
    }
}

pub fn no_record(name: &str) -> String {
    format!("{name} has no address: add an A record with the public address of the host, and wait until it is known")
}

/// Tries the addresses of the name in `origin`. Returns none if the name has none.
pub async fn visit(outbound: &OutboundClient, origin: &Url, mark: &str) -> Vec<ProbedAddress> {
    let target = (origin.host_str().unwrap_or_default(), origin.port_or_known_default().unwrap_or_default());
    let mut sockets = Vec::from_iter(timeout(TIMEOUT, lookup_host(target)).await.into_iter().flatten().flatten());
    sockets.sort_unstable();
    sockets.dedup();
    sockets.truncate(ADDRESSES_MAX);

    join_all(sockets.into_iter().map(|socket| visit_at(outbound, origin, socket, mark))).await
}

pub async fn visit_at(outbound: &OutboundClient, origin: &Url, socket: SocketAddr, mark: &str) -> ProbedAddress {
    let outcome = request(outbound, origin, socket, mark).await.unwrap_or_else(|error| match root_cause(&error) {
        cause if cause.contains("invalid peer certificate") => ProbeOutcome::BadCertificate(cause),
        cause => ProbeOutcome::NoResponse(cause),
    });
    ProbedAddress { socket, outcome }
}

async fn request(outbound: &OutboundClient, origin: &Url, at: SocketAddr, mark: &str) -> reqwest::Result<ProbeOutcome> {
    let mut url = origin.clone();
    url.set_path(PATH);
    let client = outbound.direct().resolve(origin.host_str().unwrap_or_default(), at).timeout(TIMEOUT).build()?;
    let response = client.get(url).send().await?;

    // A balancer that has no ready node responds so.
    if response.status().is_server_error() {
        return Ok(ProbeOutcome::NoResponse(response.status().to_string()));
    }

    let body = Limited::new(reqwest::Body::from(response), RESPONSE_BYTES_MAX).collect().await;
    Ok(match body.map(http_body_util::Collected::to_bytes) {
        Ok(text) if text == mark => ProbeOutcome::ThisShop,
        Ok(text) if text == NO_CHALLENGE => ProbeOutcome::NoResponse("an earlier release runs there".to_owned()),
        _ => ProbeOutcome::OtherServer,
    })
}

/// Requests between two addresses of one host pass no firewall.
pub(super) fn is_of_this_host(address: IpAddr) -> bool {
    std::net::UdpSocket::bind((address.to_canonical(), 0)).is_ok()
}
