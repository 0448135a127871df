//! Checks that a domain leads to this host, before the authority counts a failed attempt.
//!
//! A request is sent to each address. Comparing them with the host's own would fail behind NAT.

use std::sync::Arc;

use agora_api::probe;
use anyhow::ensure;
use reqwest::Url;
use tokio::{
    io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader},
    net::{TcpListener, TcpStream},
    task::JoinSet,
};

use crate::config::Config;

/// Maximum number of connections that one port accepts during a check.
const CONNECTIONS_MAX: usize = 512;
const REQUEST_BYTES_MAX: u64 = 16 * 1024;

/// Answers on `listeners` with `mark`, and expects that response from every address of the domains.
pub async fn check(config: &Config, domains: &[Url], listeners: Vec<TcpListener>, mark: &str) -> anyhow::Result<()> {
    let _servers: JoinSet<()> = listeners.into_iter().map(|listener| serve(listener, mark.into())).collect();

    let mut problems = Vec::new();
    for domain in domains {
        let name = domain.host_str().unwrap_or_default();
        let origin = Url::parse(&format!("http://{}", domain.authority()))?;
        let found = probe::visit(&config.services.client, &origin, mark).await;
        problems.extend(found.is_empty().then(|| probe::no_record(name)));
        problems.extend(found.iter().filter_map(|address| address.problem(name)));
    }

    ensure!(
        problems.is_empty(),
        "buyers would not reach this host, so nothing was changed:\n  - {}\n\
         behind a router or a balancer, a host may not reach itself: if the records are right, add --skip-dns-check",
        problems.join("\n  - ")
    );
    Ok(())
}

async fn serve(listener: TcpListener, mark: Arc<str>) {
    let mut connections = JoinSet::new();
    for _ in 0..CONNECTIONS_MAX {
        if let Ok((stream, _)) = listener.accept().await {
            connections.spawn(respond(stream, mark.clone()));
        }
    }
}

/// Responds to any request, so a balancer's health checks pass. Its PROXY header is skipped.
async fn respond(mut stream: TcpStream, mark: Arc<str>) -> std::io::Result<()> {
    let mut lines = BufReader::new((&mut stream).take(REQUEST_BYTES_MAX)).split(b'\n');
    let mut has_begun = false;
    while let Some(line) = lines.next_segment().await? {
        if has_begun && line == b"\r" {
            break;
        }
        has_begun |= line.windows(6).any(|part| part == b" HTTP/");
    }

    let response = format!("HTTP/1.1 200 OK\r\nconnection: close\r\ncontent-length: {}\r\n\r\n{mark}", mark.len());
    stream.write_all(response.as_bytes()).await
}

#[cfg(test)]
mod tests {
    use agora_api::OutboundClient;

    use super::*;

    /// win-acme/win-acme#2470, r-raymond/nixos-mailserver#92: nothing named the AAAA record as the cause.
    #[tokio::test]
    async fn a_record_that_leads_elsewhere_is_named() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let socket = listener.local_addr().unwrap();
        tokio::spawn(serve(listener, "ours".into()));
        let origin = Url::parse(&format!("http://shop.test:{}", socket.port())).unwrap();
        let visit = async |mark| probe::visit_at(&OutboundClient::default(), &origin, socket, mark).await;

        assert_eq!(visit("ours").await.problem("shop.test"), None);
        let stale = probe::ProbedAddress { socket: "[::1]:80".parse().unwrap(), ..visit("theirs").await };
        let problem = stale.problem("shop.test").unwrap();
        assert!(problem.contains("AAAA record of shop.test leads to ::1, where another server"), "{problem}");
    }
}
