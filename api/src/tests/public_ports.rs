//! The public addresses, and balancers with the PROXY protocol.

use std::{net::SocketAddr, sync::Arc};

use tokio::net::TcpStream;

use super::{
    sockets::{Mimed, Served, exchange, serve},
    *,
};
use crate::{LimitsConfig, PublicAddress};

/// The mimed handshake.
const TLS: &str = "\x16\x01";

async fn serve_public(limits: LimitsConfig) -> Served {
    let address = |port, is_https| PublicAddress { socket: SocketAddr::from(([127, 0, 0, 1], port)), is_https };
    serve(ApiConfig {
        public_addresses: vec![address(8080, false), address(8443, true)],
        public_tls: Some(Arc::new(Mimed { accepts_plain: false })),
        limits,
        is_production: true,
        ..ApiConfig::default()
    })
    .await
}

async fn reply(to: SocketAddr, start: &str, headers: &str) -> String {
    let request = format!("{start} HTTP/1.1\r\n{headers}\r\nconnection: close\r\n\r\n");
    exchange(&mut TcpStream::connect(to).await.unwrap(), request.as_bytes()).await
}

async fn findings(served: &Served) -> String {
    served.bench.send(get("/api/v2/cluster/config")).await.expect(200)["findings"].to_string()
}

#[tokio::test(flavor = "multi_thread")]
async fn public_ports_redirect_plain_reads_while_the_own_port_stays_plain() {
    let served = serve_public(LimitsConfig::default()).await;
    for (start, headers, expected) in [
        ("GET /robots.txt?a=1", "host: shop.example", "location: https://shop.example/robots.txt?a=1\r"),
        ("HEAD /", "host: shop.example:80", "location: https://shop.example/\r"),
        ("GET /", "host: [::1]:8080", "location: https://[::1]:8443/\r"),
        ("GET /", "host: shop.example:9000", "location: https://shop.example:9000/\r"),
        ("GET /茶?q=茶", "host: shop.example", "308 Permanent"),
        ("GET /api/v2/orders", "host: a\r\nauthorization: Bearer a", "speaks HTTPS only"),
        ("POST /api/v2/carts", "host: a", "speaks HTTPS only"),
        ("GET /.well-known/acme-challenge/a", "host: a", "no such challenge"),
        ("GET /readyz", "host: a", "200 OK"),
        (&format!("{TLS}GET /robots.txt"), "host: shop.example", "https://shop.example/sitemap"),
    ] {
        let reply = reply(served.public, start, headers).await;
        assert!(reply.contains(expected), "{start}: {reply}");
    }
    assert!(reply(served.address, "GET /robots.txt", "host: a").await.contains("200 OK"));
}

#[tokio::test(flavor = "multi_thread")]
async fn only_a_listed_balancer_names_its_clients_and_mistakes_are_reported() {
    let here = vec!["127.0.0.1".parse().unwrap()];
    let limits = LimitsConfig { proxies: here.clone(), address_per_minute: 1, ..LimitsConfig::default() };
    let served = serve_public(limits.clone()).await;
    let of = |client: u8| format!("PROXY TCP4 192.0.2.{client} 127.0.0.1 5000 443\r\n");
    let status = async |header: &str, claimed: u8| {
        let headers = format!("host: a\r\nx-forwarded-for: 198.51.100.{claimed}");
        let reply = reply(served.public, &format!("{header}{TLS}GET /"), &headers).await;
        reply.split(' ').nth(1).unwrap_or("closed").to_owned()
    };

    reply(served.public, "GET /readyz", "host: a").await;
    assert!(!findings(&served).await.contains("proxy"));
    reply(served.public, "GET /", "host: a\r\naccept: text/html").await;
    assert!(findings(&served).await.contains(r#""warning","message":"the proxy 127.0.0.1 names no clients"#));
    // cloudamqp/lavinmq#1646: the header was detected instead of configured.
    assert_eq!(status(&of(1), 1).await, "closed");
    assert!(findings(&served).await.contains("add it to limits.proxy_protocol"));

    served.bench.state.limits.reconfigure(LimitsConfig { proxy_protocol: here, ..limits });
    assert_eq!(status("", 1).await, "closed");
    assert!(findings(&served).await.contains("sends no PROXY protocol"));
    assert_eq!([status(&of(1), 1).await, status(&of(1), 2).await, status(&of(2), 1).await], ["200", "429", "200"]);
    assert_eq!(status(&(of(1) + &of(3)), 3).await, "400");
    assert_eq!([status("PROXY UNKNOWN\r\n", 4).await, status("PROXY UNKNOWN\r\n", 5).await], ["200", "429"]);
    assert!(!findings(&served).await.contains("proxy"));

    // kanidm/kanidm#3542: commands on the balancer's host send no header.
    assert!(reply(served.address, "GET /livez", "host: a").await.contains("200 OK"));
}
