//! HTTP/2 on a real socket: its limits, its timeouts, and a stop in the middle.

use std::{sync::Arc, time::Duration};

use agora_api_base::https::HANDSHAKE;
use axum::body::Body;
use http::Request;
use http_body_util::BodyExt;
use hyper::client::conn::http2::{Builder, SendRequest};
use hyper_util::rt::{TokioExecutor, TokioIo, TokioTimer};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpStream,
    task::JoinHandle,
    time::{sleep, timeout},
};

use super::{
    sockets::{Mimed, Served, exchange, serve},
    *,
};

const WINDOW_BYTES: u32 = 65_535;
const HANG: Duration = Duration::from_secs(20);

async fn serve_http2(config: ApiConfig) -> Served {
    serve(ApiConfig { https: Some(Arc::new(Mimed { accepts_plain: false })), ..config }).await
}

async fn handshake(served: &Served) -> TcpStream {
    let mut stream = TcpStream::connect(served.address).await.unwrap();
    stream.set_nodelay(true).unwrap();
    stream.write_all(&[HANDSHAKE, 2]).await.unwrap();
    stream.read_u8().await.unwrap();
    stream
}

/// Returns a client that sends pings all the time, and a task that finishes with its connection.
async fn connect(served: &Served, window_bytes: u32) -> (SendRequest<Body>, JoinHandle<hyper::Result<()>>) {
    let mut builder = Builder::new(TokioExecutor::new());
    builder.timer(TokioTimer::new()).keep_alive_interval(Duration::from_millis(50)).keep_alive_while_idle(true);
    builder.initial_stream_window_size(window_bytes);
    let (client, connection) = builder.handshake(TokioIo::new(handshake(served).await)).await.unwrap();
    (client, tokio::spawn(connection))
}

fn to(path: &str) -> http::request::Builder {
    Request::get(format!("https://shop.example{path}")).header("authorization", format!("Bearer {SHOP_KEY}"))
}

fn upload(body: Body) -> Request<Body> {
    let request = to("/api/v2/accounts").method("POST").header("content-type", "application/json");
    request.header("idempotency-key", "one-account").body(body).unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn requests_have_the_limits_of_http1_and_leave_the_connection_usable() {
    let served = serve_http2(ApiConfig { body_timeout_ms: 500, ..ApiConfig::default() }).await;
    let (mut client, _) = connect(&served, WINDOW_BYTES).await;
    let with_many = |name| (0..101).fold(to("/livez"), |all, _| all.header(name, "a=1")).body(Body::empty()).unwrap();
    let endless = futures_util::stream::pending::<std::io::Result<String>>();
    let empty = Body::from_stream(futures_util::stream::empty::<std::io::Result<String>>());
    let untyped = |body| to("/api/v2/carts").method("POST").header("idempotency-key", "one-cart").body(body).unwrap();
    for (request, status, part) in [
        (untyped(empty), 201, ""),
        (untyped("{}".into()), 415, ""),
        (upload(vec![b' '; 3 << 20].into()), 413, ""),
        (upload(Body::from_stream(endless)), 408, ""),
        (with_many("x-many"), 431, ""),
        (with_many("cookie"), 200, ""),
        (upload(r#"{"name": "Ada", "kind": "customer"}"#.into()), 201, "Ada"),
        (to("/").method("HEAD").body(Body::empty()).unwrap(), 200, ""),
        // programatik29/axum-server#165: the host was missing.
        (to("/robots.txt").body(Body::empty()).unwrap(), 200, "https://shop.example/sitemap"),
    ] {
        let response = client.send_request(request).await.unwrap();
        assert_eq!(response.status(), status);
        let body = response.into_body().collect().await.unwrap().to_bytes();
        assert!(String::from_utf8_lossy(&body).contains(part), "{body:?}");
    }
}

/// hyperium/hyper#4172: a client without a preface stayed connected.
#[tokio::test(flavor = "multi_thread")]
async fn a_client_that_sends_no_request_or_takes_no_response_is_disconnected() {
    let config = ApiConfig { header_timeout_ms: 1_000, write_timeout_ms: 200, ..ApiConfig::default() };
    let served = serve_http2(ApiConfig { drain_timeout_ms: 200, ..config }).await;
    let mut silent = handshake(&served).await;

    let (mut client, closed) = connect(&served, 1).await;
    let _unread = client.send_request(to("/robots.txt").body(Body::empty()).unwrap()).await.unwrap();
    assert!(timeout(HANG, closed).await.is_ok());
    exchange(&mut silent, b"").await;
}

/// hyperium/hyper#4171: a client without a preface blocked the stop.
#[tokio::test(flavor = "multi_thread")]
async fn an_event_stream_outlives_an_idle_connection_and_finishes_with_the_node() {
    let served =
        serve_http2(ApiConfig { idle_timeout_ms: 500, drain_timeout_ms: 60_000, ..ApiConfig::default() }).await;
    let _silent = handshake(&served).await;
    let (mut client, _) = connect(&served, WINDOW_BYTES).await;
    let request = to("/api/v2/changes?after=0").header("accept", "text/event-stream").body(Body::empty());
    let mut events = client.send_request(request.unwrap()).await.unwrap().into_body();

    let (_idle, closed) = connect(&served, WINDOW_BYTES).await;
    assert!(timeout(HANG, closed).await.is_ok());
    served.bench.sku("OOLONG", 1, 1).await;
    let mut seen = Vec::new();
    while !String::from_utf8_lossy(&seen).contains("OOLONG") {
        seen.extend(events.frame().await.unwrap().unwrap().into_data().unwrap());
    }

    let late = futures_util::stream::once(async {
        sleep(Duration::from_millis(700)).await;
        std::io::Result::Ok(r#"{"name": "Ada", "kind": "customer"}"#)
    });
    let in_flight = client.send_request(upload(Body::from_stream(late)));
    client.send_request(to("/livez").body(Body::empty()).unwrap()).await.unwrap();
    served.stop.send(()).unwrap();
    assert_eq!(in_flight.await.unwrap().status(), 201);
    assert!(events.collect().await.is_ok() && timeout(HANG, served.done).await.is_ok());
}
