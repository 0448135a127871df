//! Pictures that the shop downloads, from servers that the tests start on loopback.

use std::{
    net::SocketAddr,
    sync::atomic::{AtomicUsize, Ordering},
};

use agora_api_pictures::intake::store_from_url;
use agora_domain::{
    KeyRef,
    media::MediaFile,
    people::{Actor, Requester},
};
use axum::{
    Router,
    extract::Request,
    response::{IntoResponse, Response},
};
use http::{StatusCode, header::LOCATION};
use image::ImageFormat;
use tokio::net::{TcpListener, lookup_host};

use super::*;
use crate::{
    DownloadRules, MediaConfig,
    tests::samples::{encoded, two_colours},
};

const FILES: &str = "/api/v2/files";

/// A web server of the test, at all addresses of `localhost`.
struct Server {
    port: u16,
    requests: Arc<AtomicUsize>,
}

impl Server {
    async fn start(answer: impl Fn(&str) -> Response + Clone + Send + Sync + 'static) -> Self {
        let requests = Arc::new(AtomicUsize::new(0));
        let counter = Arc::clone(&requests);
        let router = Router::new().fallback(move |request: Request| {
            counter.fetch_add(1, Ordering::SeqCst);
            let response = answer(request.uri().path());
            async { response }
        });
        let mut port = 0;
        let mut hosts: Vec<SocketAddr> = lookup_host(("localhost", 0)).await.unwrap().collect();
        hosts.dedup();
        for host in hosts {
            let listener = match TcpListener::bind(SocketAddr::new(host.ip(), port)).await {
                // Many containers list `::1` as localhost without having IPv6.
                Err(error) if host.is_ipv6() && error.kind() != std::io::ErrorKind::AddrInUse => continue,
                bound => bound.unwrap(),
            };
            port = listener.local_addr().unwrap().port();
            tokio::spawn(axum::serve(listener, router.clone()).into_future());
        }
        Self { port, requests }
    }

    fn url(&self, path: &str) -> String {
        format!("http://localhost:{}{path}", self.port)
    }

    fn requests(&self) -> usize {
        self.requests.load(Ordering::SeqCst)
    }
}

fn redirect(to: &str) -> Response {
    (StatusCode::FOUND, [(LOCATION, to)]).into_response()
}

fn png() -> Vec<u8> {
    encoded(two_colours(60, 40), ImageFormat::Png)
}

async fn bench(ports: &[u16], private_networks: bool) -> Bench {
    let downloads = DownloadRules { ports: ports.to_vec(), private_networks };
    let media = MediaConfig { downloads, ..MediaConfig::default() };
    Bench::with(ApiConfig { media, ..ApiConfig::default() }).await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_picture_is_downloaded_and_stored_like_an_upload() {
    let picture = png();
    let sent = picture.clone();
    let server = Server::start(move |path| match path {
        "/tea.png" => sent.clone().into_response(),
        _ => redirect("/tea.png"),
    })
    .await;
    let bench = bench(&[server.port], true).await;
    let body = json!({"url": server.url("/old/address"), "name": " tea "});
    let got = bench.write(post(FILES, body.clone()).key("tea")).await;
    let file = got.expect(201);
    let hash = blake3::hash(&picture).to_hex().to_string();
    assert_eq!((&file["hash"], &file["name"], &file["width"]), (&json!(hash), &json!("tea"), &json!(60)));
    let again = bench.write(post(FILES, body).key("tea")).await;
    assert_eq!((again.expect(201), again.header("idempotent-replayed")), (file.clone(), Some("true")));
    let other = post(FILES, json!({"url": server.url("/tea.png")})).key("tea");
    bench.write(other).await.problem(422, "IDEMPOTENCY_KEY_REUSED");
    assert_eq!(bench.write(ask(Method::POST, FILES).bytes(picture.clone())).await.expect(201)["id"], file["id"]);
    // Some clients declare a picture as JSON.
    let declared = ask(Method::POST, FILES).bytes(picture).header("content-type", "application/json");
    assert_eq!(bench.write(declared).await.expect(201)["id"], file["id"]);
    let key = KeyRef { hash: 1, fingerprint: 1 };
    let (url, requester) = (server.url("/tea.png"), Requester::of(Actor::Shop));
    let imported = store_from_url(&bench.state, &url, "import".into(), key, 1, requester).await.unwrap();
    assert_eq!(imported.document.read::<MediaFile>().unwrap().hash, hash);
}

#[tokio::test(flavor = "multi_thread")]
async fn what_cannot_be_downloaded_is_refused_with_a_reason() {
    let server = Server::start(|path| match path {
        "/page" => "<!doctype html>".into_response(),
        "/empty" => ().into_response(),
        "/large" => vec![0; (10 << 20) + 1].into_response(),
        "/round" => redirect("/round"),
        "/data" => redirect("data:image/png;base64,AA"),
        _ => StatusCode::NOT_FOUND.into_response(),
    })
    .await;
    let bench = bench(&[server.port], true).await;
    for (path, reason) in [
        ("/gone", "404"),
        ("/empty", "empty"),
        ("/large", "10 MiB"),
        ("/round", "more than 5 times"),
        ("/data", "https://"),
    ] {
        let problem =
            bench.write(post(FILES, json!({"url": server.url(path)}))).await.problem(400, "VALIDATION_FAILED");
        assert_eq!(problem["errors"][0]["pointer"], "/url");
        assert!(problem["detail"].as_str().unwrap().contains(reason), "{problem}");
    }
    bench.write(post(FILES, json!({"url": server.url("/page")}))).await.problem(415, "UNSUPPORTED_MEDIA");
    let asked = server.requests();
    let port = server.port;
    for url in [
        String::new(),
        "tea.jpg".to_owned(),
        format!("ftp://localhost:{port}/tea.png"),
        format!("http://me:secret@localhost:{port}/tea.png"),
        format!("http://localhost:{port}/{}", "x".repeat(2_048)),
    ] {
        bench.write(post(FILES, json!({"url": url}))).await.problem(400, "VALIDATION_FAILED");
    }
    for body in [json!({}), json!({"url": 5}), json!({"url": server.url("/"), "size": 1})] {
        assert_eq!(bench.write(post(FILES, body)).await.status, 400);
    }
    assert_eq!(server.requests(), asked);
}

#[tokio::test(flavor = "multi_thread")]
async fn private_networks_and_other_ports_are_never_asked_unless_they_are_allowed() {
    let inner = Server::start(|_| png().into_response()).await;
    let port = inner.port;
    let strict = bench(&[port], false).await;
    // All are forms of 127.0.0.1, where the server of this test listens.
    for host in ["localhost", "127.0.0.1", "2130706433", "0x7f.1", "[::ffff:127.0.0.1]"] {
        let url = format!("http://{host}:{port}/");
        let problem = strict.write(post(FILES, json!({"url": url}))).await.problem(400, "VALIDATION_FAILED");
        assert_eq!(problem["errors"][0]["code"], "NOT_DOWNLOADED", "{problem}");
    }
    assert_eq!(inner.requests(), 0);

    let address = inner.url("/");
    let outer = Server::start(move |_| redirect(&address)).await;
    let one_port = bench(&[outer.port], true).await;
    for url in [inner.url("/"), outer.url("/")] {
        let problem = one_port.write(post(FILES, json!({"url": url}))).await.problem(400, "VALIDATION_FAILED");
        assert!(problem["detail"].as_str().unwrap().contains(&format!("port {port}")), "{problem}");
    }
    assert_eq!((outer.requests(), inner.requests()), (1, 0));
}
