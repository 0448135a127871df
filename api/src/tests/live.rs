//! WebSockets and event streams, on real connections.

use std::{net::SocketAddr, time::Duration};

use agora_actors::WriteRequest;
use agora_api_base::{
    access::{
        auth::{Caller, Principal},
        limits::LimitsConfig,
        tickets,
    },
    documents::own_writes::write_once,
    kinds::{Notification, Scene},
};
use agora_api_feed::events::TypeFilter;
use agora_domain::{
    AccountId, Command, KeyRef, OrderId, Uid,
    id::PrefixedId,
    messages::Medium,
    people::{Actor, Requester},
};
use futures_util::{SinkExt, StreamExt};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::{TcpListener, TcpStream},
    time::{Instant, timeout},
};
use tokio_tungstenite::{
    MaybeTlsStream, WebSocketStream, connect_async,
    tungstenite::{Error, Message, client::IntoClientRequest},
};

use super::{
    revocation::leader_and_follower,
    sign_in::with,
    sockets::{Served, serve},
    *,
};

const PATIENCE: Duration = Duration::from_secs(30);
const LINEAGE: &str = "00000000000000000000000000000007";

#[derive(Debug)]
pub struct Client(WebSocketStream<MaybeTlsStream<TcpStream>>);

impl Client {
    /// Returns the status of a refused handshake as the error.
    pub async fn connect(address: SocketAddr, path: &str, origin: Option<&str>) -> Result<Self, u16> {
        let mut request = format!("ws://{address}{path}").into_client_request().unwrap();
        if let Some(origin) = origin {
            request.headers_mut().insert("origin", origin.parse().unwrap());
        }
        match connect_async(request).await {
            Ok((socket, _)) => Ok(Self(socket)),
            Err(Error::Http(response)) => Err(response.status().as_u16()),
            Err(error) => panic!("{error}"),
        }
    }

    /// Returns the next frame that is no heartbeat, or the close code as the error.
    async fn receive(&mut self) -> Result<Value, u16> {
        loop {
            match timeout(PATIENCE, self.0.next()).await.expect("no frame").expect("no close frame").unwrap() {
                Message::Text(text) if !text.contains("heartbeat") => return Ok(serde_json::from_str(&text).unwrap()),
                Message::Close(frame) => return Err(frame.unwrap().code.into()),
                _ => {}
            }
        }
    }

    async fn frame(&mut self) -> Value {
        self.receive().await.unwrap()
    }

    /// Returns the frames up to the first one that meets a condition, including it.
    pub async fn until(&mut self, is_last: impl Fn(&Value) -> bool) -> Vec<Value> {
        let mut frames = Vec::new();
        while !frames.last().is_some_and(&is_last) {
            frames.push(self.frame().await);
        }
        frames
    }
}

fn ticket_request() -> Ask {
    post("/api/v2/ws/ticket", json!({}))
}

/// A shop with tea, and an account that can pay for it.
struct LiveShop {
    served: Served,
    sku: String,
    account: String,
}

impl LiveShop {
    async fn open(config: ApiConfig) -> Self {
        let served = serve(config).await;
        let (sku, account) = (served.bench.sku("TEA", 100, 1_000).await, served.bench.account(100_000).await);
        Self { served, sku, account }
    }

    async fn write(&self, ask: Ask, status: u16) -> Value {
        self.served.bench.write(ask).await.expect(status)
    }

    async fn place_for(&self, account: &str) -> String {
        text(&self.served.bench.place(account, &[(&self.sku, 1)]).await.expect(201)["order_no"])
    }

    async fn place(&self) -> String {
        self.place_for(&self.account).await
    }

    async fn pay(&self, order_no: &str) {
        self.write(post(&format!("/api/v2/orders/{order_no}/pay"), json!({"provider": "balance"})), 200).await;
    }

    fn guest_token(&self, order_no: &str) -> String {
        self.served.bench.state.tokens.orders.token(order_no.parse().unwrap())
    }

    /// Returns the token and the account of a new customer.
    async fn customer(&self) -> (String, String) {
        let body = json!({"email": "ada@example.com", "password": "a long password", "name": "Ada"});
        let session = self.served.bench.send(post("/api/v2/auth/register", body).without("authorization")).await;
        let token = text(&session.expect(201)["access_token"]);
        let cart = self.write(with(post("/api/v2/carts", json!({})), &token), 201).await;
        (token, text(&cart["user_id"]))
    }

    async fn staff_token(&self, role: &str) -> String {
        let email = format!("{}@example.com", role.to_lowercase());
        let (_, password) = self.served.bench.staff(&email, role).await;
        self.served.bench.sign_in(&email, &password).await.0
    }

    async fn ticket(&self, token: &str) -> String {
        text(&self.served.bench.send(with(ticket_request(), token)).await.expect(200)["ticket"])
    }

    async fn connect(&self, path: &str) -> Result<Client, u16> {
        Client::connect(self.served.address, path, None).await
    }

    async fn try_socket(&self, token: &str, query: &str) -> Result<Client, u16> {
        self.connect(&format!("/api/v2/ws?ticket={}&{query}", self.ticket(token).await)).await
    }

    /// Returns a socket that has received `ready`.
    async fn socket(&self, token: &str, query: &str) -> Client {
        let mut client = self.try_socket(token, query).await.unwrap();
        let ready = client.frame().await;
        assert_eq!((&ready["event"], &ready["lineage"]), (&json!("ready"), &json!(LINEAGE)));
        client
    }

    fn head(&self) -> u64 {
        self.served.bench.state.shop.read_local().unwrap().index()
    }

    /// Returns the response to a request for an event stream, whose body has not been read.
    async fn stream(&self, query: &str, last_event_id: &str) -> http::Response<Body> {
        let request = Request::builder()
            .uri(format!("/api/v2/changes?{query}"))
            .header("authorization", format!("Bearer {SHOP_KEY}"))
            .header("accept", "text/event-stream")
            .header("accept-encoding", "gzip")
            .header("last-event-id", last_event_id);
        self.served.bench.router.clone().oneshot(request.body(Body::empty()).unwrap()).await.unwrap()
    }
}

fn statuses(frames: &[Value]) -> Vec<&str> {
    frames.iter().filter_map(|frame| frame["data"]["status"].as_str()).collect()
}

/// Reads an event stream until it has contained a text.
async fn read_until(body: &mut Body, wanted: &str) -> String {
    let mut read = String::new();
    while !read.contains(wanted) {
        let frame = timeout(PATIENCE, body.frame()).await.expect("no event").expect("the stream has ended");
        read.push_str(std::str::from_utf8(frame.unwrap().data_ref().unwrap()).unwrap());
    }
    read
}

#[tokio::test(flavor = "multi_thread")]
async fn the_status_socket_sends_the_statuses_of_one_account() {
    let shop = LiveShop::open(ApiConfig::default()).await;
    let (token, own) = shop.customer().await;
    let mut ada = shop.connect(&format!("/ws/state?token={token}&user_id={own}")).await.unwrap();
    let mut all = shop.connect(&format!("/api/v2/ws/state?token={SHOP_KEY}")).await.unwrap();
    let (other, order_no) = (shop.place().await, shop.place_for(&own).await);
    let frame = ada.frame().await;
    assert_eq!((&frame["event"], &frame["version"]), (&json!("order_status_updated"), &json!(1)));
    let updated_at = text(&frame["data"]["updated_at"]);
    let data = json!({"order_no": order_no, "status": "CREATED", "status_text": "待支付", "updated_at": updated_at});
    assert_eq!((&frame["data"], text(&frame["trace_id"]).len()), (&data, 32));
    assert_eq!(all.frame().await["data"]["order_no"], other);
    assert_eq!(all.frame().await, frame);

    ada.0.send(Message::text(r#"{"resume_after":0}"#)).await.unwrap();
    assert_eq!(ada.frame().await, frame);
    for (query, status) in [
        (format!("token={token}&user_id={}", shop.account), 404),
        (format!("token={ADMIN_KEY}"), 403),
        ("token=wrong%0A".to_owned(), 401),
        (String::new(), 401),
    ] {
        assert_eq!(shop.connect(&format!("/ws/state?{query}")).await.unwrap_err(), status, "{query}");
    }
    shop.served.bench.send(get("/ws/state")).await.problem(400, "VALIDATION_FAILED");
}

#[tokio::test(flavor = "multi_thread")]
async fn sockets_take_customer_id_and_reject_the_parameters_of_another_mode() {
    let shop = LiveShop::open(ApiConfig::default()).await;
    let (_, own) = shop.customer().await;
    let state = shop.connect(&format!("/ws/state?token={SHOP_KEY}&customer_id={own}")).await.unwrap();
    let orders = shop.socket(SHOP_KEY, &format!("mode=orders&types=&customer_id={own}")).await;
    shop.place().await;
    let order_no = shop.place_for(&own).await;
    for mut client in [state, orders] {
        assert_eq!(client.frame().await["data"]["order_no"], order_no);
    }
    for query in [
        "mode=orders&types=order.*".to_owned(),
        format!("mode=events&customer_id={own}"),
        format!("mode=hints&user_id={own}"),
        format!("mode=orders&customer_id={own}&user_id={}", shop.account),
    ] {
        assert_eq!(shop.try_socket(SHOP_KEY, &query).await.unwrap_err(), 400, "{query}");
    }
}

/// wildware-uk/agent-dashboard #7: a client that returns gets what it has missed, or one notice.
#[tokio::test(flavor = "multi_thread")]
async fn a_guest_follows_one_order_and_resumes_without_a_gap() {
    let shop = LiveShop::open(ApiConfig::default()).await;
    let (order_no, other) = (shop.place().await, shop.place().await);
    let (token, before) = (shop.guest_token(&order_no), shop.head());
    let mut guest = shop.socket(&token, "").await;
    shop.pay(&other).await;
    shop.pay(&order_no).await;
    let parcel = json!({"order_no": order_no, "carrier": "manual"});
    let shipment = shop.write(post("/api/v2/shipments", parcel), 201).await;
    let ends_entry = |frame: &Value| frame["resume_after"] == frame["index"];
    let paid = guest.until(|frame| frame["data"]["status"] == "PAID").await;
    let mut frames = guest.until(|frame| frame["data"]["kind"] == "shipment").await;
    if !ends_entry(frames.last().unwrap()) {
        frames.extend(guest.until(ends_entry).await);
    }
    assert!(paid.iter().chain(&frames).all(|frame| frame["data"]["order_no"] == order_no), "{frames:?}");
    assert_eq!(statuses(&frames), ["SHIPPED"]);
    assert!(frames.iter().any(|frame| frame["data"]["id"] == shipment["id"]), "{frames:?}");

    let mut back = shop.socket(&token, &format!("resume_after={before}&lineage={LINEAGE}")).await;
    let repeated = back.until(|frame| frame["data"]["status"] == "SHIPPED").await;
    assert_eq!(statuses(&repeated), ["PAID", "SHIPPED"]);
    for (after, lineage) in [(before, format!("{:032x}", 8)), (u64::MAX, LINEAGE.to_owned())] {
        let mut lost = shop.try_socket(&token, &format!("resume_after={after}&lineage={lineage}")).await.unwrap();
        assert_eq!(lost.frame().await, json!({"event": "ready", "resume_after": after, "lineage": lineage}));
        let gap = lost.frame().await;
        assert_eq!(gap["lineage"], LINEAGE);
        assert_eq!((&gap["event"], &gap["use"]), (&json!("gap"), &json!("/changes")));
    }
    for query in ["mode=hints", "mode=events"] {
        assert_eq!(shop.try_socket(&token, query).await.unwrap_err(), 403);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_guest_receives_the_frames_of_payments_refunds_and_cases_also_after_resuming() {
    let shop = LiveShop::open(ApiConfig::default()).await;
    let order_no = text(&shop.served.bench.place(&shop.account, &[(&shop.sku, 3)]).await.expect(201)["order_no"]);
    let (token, before) = (shop.guest_token(&order_no), shop.head());
    let mut guest = shop.socket(&token, "").await;
    let lines = json!([{"line_id": 1, "quantity": 1}]);
    let case = json!({"order_no": order_no, "type": "REFUND_ONLY", "lines": lines, "reason": "Not needed"});
    for (kind, request) in [
        ("payment", post("/api/v2/payments", json!({"order_no": order_no, "provider": "balance"}))),
        ("refund", post("/api/v2/refunds", json!({"order_no": order_no, "lines": lines}))),
        ("aftersale", post("/api/v2/aftersales", case)),
    ] {
        let id = shop.write(request, 201).await["id"].clone();
        let mut back = shop.socket(&token, &format!("resume_after={before}")).await;
        for socket in [&mut guest, &mut back] {
            let frame = socket.until(|frame| frame["data"]["kind"] == kind).await.pop().unwrap();
            assert_eq!((&frame["event"], &frame["data"]["id"]), (&json!("order_changed"), &id));
            assert_eq!(frame["data"]["order_no"], order_no);
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_socket_is_closed_after_three_pings_without_an_answer() {
    const PING: [u8; 2] = [0x89, 0];
    let shop = LiveShop::open(ApiConfig { ping_interval_ms: 20, ..ApiConfig::default() }).await;
    // The client of the other tests would answer.
    let mut silent = TcpStream::connect(shop.served.address).await.unwrap();
    let handshake = format!(
        "GET /ws/state?token={SHOP_KEY} HTTP/1.1\r\nhost: a\r\nconnection: upgrade\r\nupgrade: websocket\r\n\
         sec-websocket-version: 13\r\nsec-websocket-key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n"
    );
    silent.write_all(handshake.as_bytes()).await.unwrap();
    let mut received = Vec::new();
    timeout(PATIENCE, silent.read_to_end(&mut received)).await.unwrap().unwrap();
    let reason = b"the client does not answer pings".as_slice();
    let [high, low] = 1_013_u16.to_be_bytes();
    let close = [0x88, 2 + u8::try_from(reason.len()).unwrap(), high, low];
    let expected = [b"\r\n\r\n".as_slice(), PING.repeat(3).as_slice(), close.as_slice(), reason].concat();
    assert!(received.ends_with(&expected), "{}", received.escape_ascii());
}

#[tokio::test(flavor = "multi_thread")]
async fn a_ticket_works_once_for_half_a_minute_in_its_own_shop() {
    let shop = LiveShop::open(ApiConfig::default()).await;
    let elsewhere = Bench::with(ApiConfig { keyring: crate::Keyring::of("another"), ..ApiConfig::default() }).await;
    let (state, guest) = (&shop.served.bench.state, Caller::buyer(Principal::GuestOrder(OrderId(Uid(1)))));
    let used = tickets::issue(state, guest, state.shop.now_s()).unwrap();
    shop.connect(&format!("/api/v2/ws?ticket={used}")).await.unwrap();
    let expired = tickets::issue(state, guest, state.shop.now_s() - tickets::TICKET_S).unwrap();
    let foreign = tickets::issue(&elsewhere.state, guest, state.shop.now_s()).unwrap();
    for ticket in [used.as_str(), &expired, &foreign, SHOP_KEY, "wt_", ""] {
        assert_eq!(shop.connect(&format!("/api/v2/ws?ticket={ticket}")).await.unwrap_err(), 401, "{ticket}");
    }
}

/// spadrapo/drapo #608: any site could open a socket.
#[tokio::test(flavor = "multi_thread")]
async fn only_pages_of_the_shop_and_of_named_sites_open_sockets() {
    let served =
        serve(ApiConfig { cors_origins: vec!["https://app.example".to_owned()], ..ApiConfig::default() }).await;
    let (path, own) = (format!("/ws/state?token={SHOP_KEY}"), format!("http://{}", served.address));
    for (origin, refusal) in
        [(own.as_str(), None), ("https://app.example", None), ("https://other.example", Some(403)), ("null", Some(403))]
    {
        assert_eq!(Client::connect(served.address, &path, Some(origin)).await.err(), refusal, "{origin}");
    }
}

/// kubestellar/console #4906 and codice/ddf #4318: a socket outlived its session.
#[tokio::test(flavor = "multi_thread")]
async fn nothing_is_sent_after_a_key_was_deleted_or_a_role_has_changed() {
    let shop = LiveShop::open(ApiConfig::default()).await;
    let key = shop.write(post("/api/v2/api-keys", json!({"name": "till", "permissions": ["orders:read"]})), 201).await;
    let (id, password) = shop.served.bench.staff("ada@example.com", "MANAGER").await;
    let (token, _) = shop.served.bench.sign_in("ada@example.com", &password).await;
    let sockets = [shop.socket(&text(&key["secret"]), "mode=orders").await, shop.socket(&token, "types=order.*").await];
    let unused = shop.ticket(&text(&key["secret"])).await;
    let deletion = ask(Method::DELETE, &format!("/api/v2/api-keys/{}", text(&key["id"]))).header("if-match", "*");
    shop.write(deletion, 200).await;
    shop.write(patch(&format!("/api/v2/staff/{id}"), 1, json!({"role": "CATALOG"})), 200).await;
    shop.place().await;
    for mut socket in sockets {
        assert_eq!(socket.receive().await, Err(4_401));
    }
    assert_eq!(shop.connect(&format!("/api/v2/ws?ticket={unused}&mode=orders")).await.unwrap_err(), 401);
}

#[tokio::test(flavor = "multi_thread")]
async fn hints_are_combined_and_name_only_what_a_role_may_read() {
    let shop = LiveShop::open(ApiConfig::default()).await;
    let token = shop.staff_token("CATALOG").await;
    for query in ["mode=events", "mode=orders"] {
        assert_eq!(shop.try_socket(&token, query).await.unwrap_err(), 403);
    }
    assert_eq!(shop.try_socket(&token, "mode=hints&types=nothing.*").await.unwrap_err(), 400);
    let begun = Instant::now();
    let mut socket = shop.socket(&token, "mode=hints&types=order.*,inventory.stock.reserved,catalog.sku.created").await;
    for _ in 0..30 {
        shop.place().await;
    }
    shop.served.bench.sku("LAST", 100, 0).await;
    let frames = socket.until(|frame| frame["data"]["types"].to_string().contains("catalog.sku.created")).await;
    assert!(frames.len() as u128 <= begun.elapsed().as_millis() / 250 + 1, "{frames:?}");
    assert!(frames.iter().all(|frame| frame["data"]["kinds"] == json!(["sku"])), "{frames:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn customers_and_staff_learn_of_their_own_notifications() {
    let shop = LiveShop::open(ApiConfig::default()).await;
    let (token, own) = shop.customer().await;
    let mut ada = shop.socket(&token, "").await;
    let mut clerk = shop.socket(&shop.staff_token("WAREHOUSE").await, "mode=hints&types=order.*").await;
    let state = &shop.served.bench.state;
    let customer_id = Some(AccountId::parse_prefixed(&own).unwrap());
    let in_inbox = |scene| Notification::new(scene, Medium::Inbox, 7, shop.served.bench.state.shop.wall_ms());
    let notifications = [Notification { customer_id, ..in_inbox(Scene::OrderPaid) }, in_inbox(Scene::StockLow)];
    for (notification, socket) in notifications.into_iter().zip([&mut ada, &mut clerk]) {
        let (key, requester) = (KeyRef { hash: state.new_trace(), fingerprint: 1 }, Requester::of(Actor::Timer));
        let request = WriteRequest { key, trace: 1, command: Command::Document(notification.create()), requester };
        let written = state.shop.submit(request, Instant::now() + PATIENCE).await.unwrap();
        let frame = socket.frame().await;
        assert!(frame["event"] == "notification" && frame["index"].as_u64() >= Some(written.index), "{frame}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_hints_of_the_console_include_the_bookkeeping_that_its_pages_show() {
    let source = include_str!("../../console/app.js");
    let types = source.split_once("const HINTS = '").unwrap().1.split_once('\'').unwrap().0;
    let filter = TypeFilter::parse(types.split(',')).unwrap();
    for prefix in ["shop.webhook", "shop.parked_delivery", "notifications.restock_request"] {
        assert!(filter.matches(&format!("{prefix}.created")), "{prefix}");
    }
    let shop = LiveShop::open(ApiConfig::default()).await;
    let mut socket = shop.socket(SHOP_KEY, &format!("mode=hints&types={types}")).await;
    let state = &shop.served.bench.state;
    let command = Command::Document(
        Notification::new(Scene::StockLow, Medium::Inbox, 7, shop.served.bench.state.shop.wall_ms()).create(),
    );
    state.shop.submit(write_once(state, command), Instant::now() + PATIENCE).await.unwrap();
    socket.until(|frame| frame["data"]["kinds"].to_string().contains(r#""notification""#)).await;
}

/// 0xProject/0x-api #1082: a socket stayed open, and stopped sending after some dozen updates.
#[tokio::test(flavor = "multi_thread")]
async fn events_equal_the_feed_while_another_client_never_reads() {
    let shop = LiveShop::open(ApiConfig::default()).await;
    let _deaf = shop.try_socket(SHOP_KEY, "").await.unwrap();
    let after = shop.head();
    shop.served.bench.place_and_cancel_hundred(&shop.account, &shop.sku).await;
    let types = "types=order.*,inventory.stock.reserved";
    let mut socket = shop.socket(SHOP_KEY, &format!("{types}&resume_after={after}")).await;
    let last = shop.place().await;
    shop.pay(&last).await;
    let frames = socket.until(|frame| frame["data"]["type"] == "order.order.paid").await;
    let feed = shop.served.bench.send(get(&format!("/api/v2/changes?{types}&after={after}&limit=1000"))).await;
    let ids: Vec<_> = feed.expect(200)["data"].as_array().unwrap().iter().map(|event| event["id"].clone()).collect();
    assert!(ids.len() > 300);
    assert_eq!(frames.iter().map(|frame| frame["data"]["id"].clone()).collect::<Vec<_>>(), ids);
    for pair in frames.windows(2) {
        assert_eq!(pair[0]["resume_after"] == pair[0]["index"], pair[0]["index"] != pair[1]["index"], "{pair:?}");
    }
}

/// askmike/deribit-v2-ws #19: a client repeated its subscription thousands of times.
#[tokio::test(flavor = "multi_thread")]
async fn garbage_and_floods_close_only_their_own_socket() {
    let shop = LiveShop::open(ApiConfig::default()).await;
    let order_no = shop.place().await;
    let token = shop.guest_token(&order_no);
    let mut good = shop.socket(&token, "").await;
    let resume = Message::text(json!({"resume_after": shop.head()}).to_string());
    for messages in [
        vec![Message::text("hello")],
        vec![Message::text(r#"{"resume_after":-1}"#)],
        vec![Message::binary(vec![0_u8; 8])],
        vec![Message::text(" ".repeat(1_100))],
        vec![resume; 2],
        vec![Message::Ping(Bytes::new()); 21],
    ] {
        let mut client = shop.socket(&token, "").await;
        for message in messages {
            client.0.feed(message).await.unwrap();
        }
        client.0.flush().await.unwrap();
        assert_eq!(client.receive().await, Err(1_008));
    }
    let mut client = shop.socket(&token, "").await;
    client.0.get_mut().write_all(&[0xff; 64]).await.unwrap();
    assert_eq!(client.receive().await, Err(1_008));
    shop.pay(&order_no).await;
    good.until(|frame| frame["data"]["status"] == "PAID").await;
}

/// MystenLabs/sui #12622: the subscriptions of closed sockets counted against a limit.
#[tokio::test(flavor = "multi_thread")]
async fn clients_addresses_and_the_node_hold_a_limited_number_of_sockets() {
    let limits = LimitsConfig { sockets_max: 4, sockets_per_client: 2, sockets_per_address: 3, ..Default::default() };
    let shop = LiveShop::open(ApiConfig { limits, ..ApiConfig::default() }).await;
    let (ada, bob) = (shop.guest_token(&shop.place().await), shop.guest_token(&shop.place().await));
    let (mut first, _second) = (shop.socket(&ada, "").await, shop.socket(&ada, "").await);
    assert_eq!(shop.try_socket(&ada, "").await.unwrap_err(), 429);
    let _third = shop.socket(&bob, "").await;
    assert_eq!(shop.try_socket(&bob, "").await.unwrap_err(), 429);
    let _fourth = shop.socket(SHOP_KEY, "").await;
    assert_eq!(shop.try_socket(SHOP_KEY, "").await.unwrap_err(), 503);
    assert_eq!(shop.stream("", "").await.status(), 503);
    let metrics = String::from_utf8(shop.served.bench.send(get("/metrics")).await.body.to_vec()).unwrap();
    for line in ["agora_sockets 4", "agora_sockets_refused_total 4"] {
        assert!(metrics.lines().any(|known| known == line), "{line}");
    }
    first.0.close(None).await.unwrap();
    while timeout(PATIENCE, first.0.next()).await.unwrap().is_some() {}
    shop.socket(&ada, "").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_timeouts_of_requests_do_not_close_a_socket() {
    let shop =
        LiveShop::open(ApiConfig { header_timeout_ms: 1_000, idle_timeout_ms: 300, ..ApiConfig::default() }).await;
    let mut socket = shop.socket(SHOP_KEY, "mode=orders").await;
    socket.0.send(Message::Ping(Bytes::new())).await.unwrap();
    // The node closes a later connection after the longer timeout.
    let mut silent = TcpStream::connect(shop.served.address).await.unwrap();
    timeout(PATIENCE, tokio::io::copy(&mut silent, &mut tokio::io::sink())).await.unwrap().unwrap();
    let order_no = shop.place().await;
    assert_eq!(socket.frame().await["data"]["order_no"], order_no);
}

/// open-cluster/oc-control-plane #66: open streams kept a server from stopping.
#[tokio::test(flavor = "multi_thread")]
async fn a_node_that_stops_tells_its_clients_to_resume_elsewhere() {
    let shop = LiveShop::open(ApiConfig { drain_timeout_ms: 600_000, ..ApiConfig::default() }).await;
    let (mut socket, _deaf) = (shop.socket(SHOP_KEY, "mode=orders").await, shop.socket(SHOP_KEY, "").await);
    let stream = shop.stream("", "").await.into_body();
    let Served { stop, done, bench: _bench, .. } = shop.served;
    stop.send(()).unwrap();
    assert_eq!(socket.receive().await, Err(1_013));
    timeout(PATIENCE, stream.collect()).await.unwrap().unwrap();
    timeout(PATIENCE, done).await.unwrap().unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn a_follower_takes_the_leaders_ticket_and_closes_its_sockets_when_it_is_cut_off() {
    let dir = tempfile::tempdir().unwrap();
    let (leader, follower) = leader_and_follower(dir.path()).await;
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    tokio::spawn(crate::serve(listener.into(), follower.state.clone(), Box::pin(std::future::pending())));
    let ticket = text(&leader.write_through(ticket_request()).await.expect(200)["ticket"]);
    let path = format!("/api/v2/ws?ticket={ticket}&types=customer.account.created");
    let mut socket = Client::connect(address, &path, None).await.unwrap();
    assert_eq!(socket.frame().await["event"], "ready");
    let account = post("/api/v2/accounts", json!({"name": "Bob", "kind": "customer"})).key("second");
    let account = leader.write_through(account).await.expect(201);
    assert_eq!(socket.frame().await["data"]["aggregate_id"], account["id"]);
    leader.state.shop.shutdown().await;
    assert_eq!(socket.receive().await, Err(1_013));
}

/// gin-gonic/gin #1589 and dpskvn/express-sse #17: nginx and gzip held events back.
#[tokio::test(flavor = "multi_thread")]
async fn an_event_stream_is_not_buffered_and_resumes_after_its_last_id() {
    let shop = LiveShop::open(ApiConfig::default()).await;
    let query = "types=order.order.created,inventory.stock.reserved";
    let (parts, mut body) = shop.stream(query, "").await.into_parts();
    let header = |name: &str| parts.headers.get(name).map(|value| value.to_str().unwrap());
    let headers = ["content-type", "x-accel-buffering", "content-encoding"].map(header);
    assert_eq!(headers, [Some("text/event-stream"), Some("no"), None]);
    let first = shop.place().await;
    let read = read_until(&mut body, &first).await;
    let lines: Vec<_> = read.lines().filter(|line| line.len() > 1).map(|line| line.split_once(": ").unwrap()).collect();
    assert_eq!(lines.iter().map(|(field, _)| *field).collect::<Vec<_>>(), ["data", "id", "data"]);
    drop(body);

    let second = shop.place().await;
    let mut body = shop.stream(&format!("{query}&after=0"), lines[1].1).await.into_body();
    assert!(!read_until(&mut body, &second).await.contains(&first));
    for (id, status) in [(format!("{:032x}:1", 8), 410), (format!("{LINEAGE}:{}", u64::MAX), 410), ("7".into(), 400)] {
        assert_eq!(shop.stream(query, &id).await.status().as_u16(), status, "{id}");
    }
    let page = get("/api/v2/changes").header("accept", "application/json, text/event-stream");
    shop.served.bench.send(page).await.expect(200);
}

/// nexu-io/open-design #111: a proxy closed a quiet stream.
#[tokio::test(flavor = "multi_thread")]
async fn a_quiet_event_stream_has_comments_before_the_idle_timeout() {
    let shop = LiveShop::open(ApiConfig { idle_timeout_ms: 100, ..ApiConfig::default() }).await;
    read_until(&mut shop.stream("types=order.*", "").await.into_body(), ":\n\n:\n\n").await;
}
