//! The API over a real shop: one node, its disk in memory, no HTTP sockets but where sockets are the point.
//!
//! Every answer that passes through the bench is held against the schema that the OpenAPI document gives for it, and
//! against what every answer must carry; so each test also tests the document. The events of the shop are held against
//! the schemas of their types.

mod access;
mod actors;
mod aftersales;
mod agents;
mod alerts;
mod audit;
mod backup_buckets;
mod backups;
mod bad_input;
mod books;
mod bulk_changes;
mod buyers;
mod carriers;
mod certificate;
mod configuration;
mod console;
mod countries;
mod coupons;
mod descriptions;
mod discounts;
mod disk_guard;
mod documents;
mod downloads;
mod events;
mod exports;
mod feed;
mod feed_retention;
mod figures;
mod first_sale;
mod front_ends;
mod graphql;
mod guards;
mod http2;
mod imports;
mod integrators;
mod invoices;
mod keys;
mod kinds;
mod lanes;
mod languages;
mod late_errors;
mod limits;
mod links;
mod listed_prices;
mod lists;
mod live;
mod long_work;
mod look;
mod mailbox;
mod maintenance;
mod maximum_counts;
mod media;
mod member_addresses;
mod metrics;
mod misuse;
mod moving;
mod moving_facts;
mod moving_in;
mod moving_orders;
mod notification_channels;
mod notification_templates;
mod objectives;
mod opening;
mod order_numbers;
mod order_steps;
mod orders;
mod own_account;
mod payments;
mod price_lists;
mod problems;
mod product_feeds;
mod product_information;
mod products;
mod promotions;
mod provider_accounts;
mod provider_bench;
mod public_ports;
mod purchases;
mod queues;
mod quotes;
mod real_clients;
mod reconciliations;
mod record;
mod recovery_file;
mod reference;
mod refunds;
mod rehearsals;
mod releases;
mod request_limits;
mod reservations;
mod reversals;
mod revocation;
mod rules;
#[path = "../../../actors/media/src/samples.rs"]
mod samples;
mod savepoints;
mod search;
mod setup;
mod sign_in;
mod sinks;
mod smoke;
mod sockets;
mod staff_limits;
mod staff_sign_in;
mod stand_in;
mod stock_and_skus;
mod stock_control;
mod stock_locations;
mod storefront;
mod text_schema;
mod texts;
mod themes;
mod time;
mod tracking;
mod transfers;
mod uncharged;
mod undo;
mod unused_pictures;
mod variants;
mod wallet_credits;
mod warnings;
mod webhooks;
mod working_day;

use std::{
    net::IpAddr,
    sync::{
        Arc, LazyLock,
        atomic::{AtomicU64, Ordering},
    },
};

use agora_actors::{RaftConfig, Shop, ShopConfig, World};
use agora_api_base::{
    access::{auth::Access, limits::PeerAddress},
    endpoint::Endpoint,
};
use agora_raft::{Boot, Member};
use agora_storage::MemDisk;
use axum::{Router, body::Body};
use bytes::Bytes;
use http::{HeaderMap, Method, Request};
use http_body_util::BodyExt;
use serde_json::{Value, json};
use tower::ServiceExt;

use crate::{
    ApiConfig, ApiState,
    resources::{document, endpoints, router, without_jobs},
};

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// Building it takes longer than most tests.
static OPENAPI: LazyLock<Value> = LazyLock::new(document);
static ENDPOINTS: LazyLock<Vec<Endpoint>> = LazyLock::new(endpoints);

pub const SHOP_KEY: &str = "shop-key-of-the-tests";
pub const ADMIN_KEY: &str = "admin-key-of-the-tests";

/// A shop with its API.
pub struct Bench {
    pub state: ApiState,
    router: Router,
    endpoints: &'static [Endpoint],
    document: &'static Value,
    keys: AtomicU64,
}

/// A request in the making.
#[derive(Clone, Debug)]
pub struct Ask {
    method: Method,
    path: String,
    headers: Vec<(String, String)>,
    body: Vec<u8>,
    /// Where the connection comes from, as the server adds it to a request.
    peer: Option<IpAddr>,
}

/// What was answered.
#[derive(Clone, Debug)]
pub struct Got {
    pub status: u16,
    pub headers: HeaderMap,
    pub body: Bytes,
}

pub fn get(path: &str) -> Ask {
    ask(Method::GET, path)
}

pub fn post(path: &str, body: Value) -> Ask {
    ask(Method::POST, path).json(&body)
}

pub fn patch(path: &str, version: u64, body: Value) -> Ask {
    ask(Method::PATCH, path).json(&body).header("if-match", &format!("\"v{version}\""))
}

/// With the key that the path needs.
pub fn ask(method: Method, path: &str) -> Ask {
    let is_admin = path.starts_with("/api/v2/cluster") || path == "/metrics";
    let key = if is_admin { ADMIN_KEY } else { SHOP_KEY };
    Ask { method, path: path.to_owned(), headers: Vec::new(), body: Vec::new(), peer: None }
        .header("authorization", &format!("Bearer {key}"))
}

impl Ask {
    pub fn header(mut self, name: &str, value: &str) -> Self {
        self.headers.push((name.to_owned(), value.to_owned()));
        self
    }

    pub fn without(mut self, name: &str) -> Self {
        self.headers.retain(|(known, _)| known != name);
        self
    }

    pub fn json(self, body: &Value) -> Self {
        self.bytes(body.to_string()).header("content-type", "application/json")
    }

    pub fn bytes(mut self, body: impl Into<Vec<u8>>) -> Self {
        self.body = body.into();
        self
    }

    pub fn from(mut self, peer: &str) -> Self {
        self.peer = Some(peer.parse().unwrap());
        self
    }

    pub fn key(self, key: &str) -> Self {
        self.without("idempotency-key").header("idempotency-key", key)
    }
}

impl Got {
    pub fn json(&self) -> Value {
        if self.header("content-encoding") == Some("gzip") {
            return serde_json::from_reader(flate2::read::GzDecoder::new(&self.body[..])).unwrap();
        }
        serde_json::from_slice(&self.body).unwrap_or(Value::Null)
    }

    pub fn header(&self, name: &str) -> Option<&str> {
        self.headers.get(name).and_then(|value| value.to_str().ok())
    }

    #[track_caller]
    pub fn expect(&self, status: u16) -> Value {
        assert_eq!(self.status, status, "{}", String::from_utf8_lossy(&self.body));
        self.json()
    }

    #[track_caller]
    pub fn problem(&self, status: u16, code: &str) -> Value {
        let problem = self.expect(status);
        assert_eq!(problem["code"], code, "{problem}");
        assert_eq!(self.header("content-type"), Some("application/problem+json"));
        problem
    }
}

impl Bench {
    pub async fn start() -> Self {
        Self::with(ApiConfig::default()).await
    }

    pub async fn with(config: ApiConfig) -> Self {
        Self::in_world(config, World::real(Arc::new(MemDisk::new()))).await
    }

    pub async fn in_world(config: ApiConfig, world: World) -> Self {
        Self::started_by(crate::start, config, world).await
    }

    pub async fn without_jobs() -> Self {
        let world = World::real(Arc::new(MemDisk::new()));
        Self::started_by(without_jobs, ApiConfig::default(), world).await
    }

    async fn started_by(start: fn(Shop, ApiConfig) -> ApiState, config: ApiConfig, world: World) -> Self {
        // Tests let days pass by setting the clock.
        Self::started_with(start, config, world, RaftConfig { trusts_clocks: true, ..RaftConfig::default() }).await
    }

    async fn started_with(
        start: fn(Shop, ApiConfig) -> ApiState,
        config: ApiConfig,
        world: World,
        raft: RaftConfig,
    ) -> Self {
        // A test may hold back the rows of its only node, which must go on leading.
        let raft = RaftConfig {
            node_id: 1,
            cluster: "test".to_owned(),
            stall_hand_over_ms: 20_000,
            stall_exit_ms: 60_000,
            ..raft
        };
        let me = Member { id: 1, peer_addr: "127.0.0.1:0".to_owned(), http_addr: "127.0.0.1:0".to_owned() };
        let boot = Boot::Create { lineage: 7, members: vec![me] };
        let is_inline = matches!(world.exec, agora_raft::Exec::Inline);
        crate::set_kinds();
        let shop = Shop::start(world, raft, boot, ShopConfig::default()).await.unwrap();
        // Like a client that waits for `/readyz`. Before that, a write is treated as in an upgrade.
        let pause = std::time::Duration::from_millis(1);
        for _ in (0..30_000).take_while(|_| !shop.cluster().journal().knows_feature_level()) {
            if is_inline {
                tokio::time::sleep(pause).await;
            } else {
                // Threads need real time, also if the clock of the test is paused.
                tokio::task::spawn_blocking(move || std::thread::sleep(pause)).await.unwrap();
            }
        }
        let config = ApiConfig { shop_key: SHOP_KEY.to_owned(), admin_key: ADMIN_KEY.to_owned(), ..config };
        let state = start(shop, config);
        Self {
            router: router(state.clone()),
            document: &OPENAPI,
            endpoints: ENDPOINTS.as_slice(),
            state,
            keys: AtomicU64::new(0),
        }
    }

    /// Sends a write under a key of its own unless it has one.
    pub async fn write(&self, ask: Ask) -> Got {
        if ask.headers.iter().any(|(name, _)| name.ends_with("idempotency-key")) {
            return self.send(ask).await;
        }
        let key = format!("key-{}", self.keys.fetch_add(1, Ordering::Relaxed));
        self.send(ask.key(&key)).await
    }

    pub async fn send(&self, ask: Ask) -> Got {
        // On a busy machine, building the views can take longer than a read waits for them.
        for _ in 0..10 {
            let got = self.send_once(&ask).await;
            let is_early = got.status == 503 && String::from_utf8_lossy(&got.body).contains("is still preparing");
            if !is_early {
                return got;
            }
        }
        panic!("the views for {} are not ready", ask.path);
    }

    async fn send_once(&self, ask: &Ask) -> Got {
        let mut request = Request::builder().method(ask.method.clone()).uri(&ask.path);
        for (name, value) in &ask.headers {
            request = request.header(name, value.as_bytes());
        }
        let length = ask.body.len();
        if length > 0 {
            request = request.header("content-length", length);
        }
        if let Some(peer) = ask.peer {
            request = request.extension(PeerAddress(peer));
        }
        let request = request.body(Body::from(ask.body.clone())).unwrap();
        let (parts, body) = self.router.clone().oneshot(request).await.unwrap().into_parts();
        let body = body.collect().await.unwrap().to_bytes();
        let got = Got { status: parts.status.as_u16(), headers: parts.headers, body };
        self.check(ask, &got);
        self.check_new_events();
        self.check_write(ask, &got);
        got
    }

    #[track_caller]
    fn check(&self, ask: &Ask, got: &Got) {
        let what = format!("{} {}: {} {}", ask.method, ask.path, got.status, String::from_utf8_lossy(&got.body));
        assert_eq!(got.header("x-trace-id").map(str::len), Some(32), "{what}");
        assert_eq!(got.header("x-node"), Some(self.state.node.to_string().as_str()), "{what}");
        let path = ask.path.split('?').next().unwrap();
        let found = endpoint_of(&ask.method, path);
        if let Some(endpoint) = found.filter(|endpoint| endpoint.access == Access::Shop) {
            // Generated clients know only the statuses in the document.
            let method = endpoint.method.as_str().to_ascii_lowercase();
            let documented = &self.document["paths"][endpoint.path][method]["responses"];
            let is_general = matches!(got.status, 304 | 408 | 413 | 414);
            assert!(is_general || documented.get(got.status.to_string()).is_some(), "not documented: {what}");
        }
        // The response to a callback has the format of its provider.
        if found.is_some_and(|endpoint| endpoint.operation.starts_with("receiveCallback")) {
            return;
        }
        if got.header("content-type").is_some_and(|kind| kind.starts_with("application/graphql-response+json")) {
            return self.conforms(&json!({"$ref": "#/components/schemas/GraphqlResponse"}), &got.json(), &what);
        }
        if got.status >= 400 {
            let problem = got.json();
            self.conforms(&json!({"$ref": "#/components/schemas/Problem"}), &problem, &what);
            assert_eq!(problem["status"], got.status, "{what}");
            assert_eq!(problem["instance"], ask.path.split('?').next().unwrap(), "{what}");
            if got.status == 400 {
                assert!(problem["errors"].as_array().is_some_and(|errors| !errors.is_empty()), "{what}");
            }
            return;
        }
        let Some(endpoint) = found.filter(|_| got.header("content-disposition").is_none()) else { return };
        let Some(schema) = endpoint.response_name() else { return };
        if let Some(schema) = endpoint.pending_response.as_ref().map(|body| &body.name).filter(|_| got.status == 202) {
            self.conforms(&json!({"$ref": format!("#/components/schemas/{schema}")}), &got.json(), &what);
        } else if got.status != 304 {
            assert_eq!(got.status, endpoint.status.as_u16(), "{what}");
            self.conforms(&json!({"$ref": format!("#/components/schemas/{schema}")}), &got.json(), &what);
        }
    }

    /// The part of JSON Schema that the document uses.
    #[track_caller]
    fn conforms(&self, schema: &Value, value: &Value, what: &str) {
        if let Some(reference) = schema["$ref"].as_str() {
            let schema = self.document.pointer(&reference[1..]).unwrap_or_else(|| panic!("{reference} leads nowhere"));
            return self.conforms(schema, value, what);
        }
        if let Some(options) = schema["oneOf"].as_array() {
            let schema = options.iter().find(|option| (option["type"] == "null") == value.is_null());
            return self.conforms(
                schema.unwrap_or_else(|| panic!("{value} is none of {options:?} in {what}")),
                value,
                what,
            );
        }
        if let Some(options) = schema["anyOf"].as_array() {
            let schema = options.iter().find(|option| (option["type"] == "boolean") == value.is_boolean());
            return self.conforms(schema.expect("an option for every type"), value, what);
        }
        if let Some(values) = schema["enum"].as_array() {
            assert!(values.contains(value), "{value} is none of {values:?} in {what}");
        }
        let kinds: Vec<&str> = match &schema["type"] {
            Value::String(kind) => vec![kind],
            Value::Array(kinds) => kinds.iter().filter_map(Value::as_str).collect(),
            _ => return,
        };
        let fits = kinds.iter().any(|kind| match *kind {
            "object" => value.is_object(),
            "array" => value.is_array(),
            "string" => value.is_string(),
            "integer" => value.is_i64() || value.is_u64(),
            "number" => value.is_number(),
            "boolean" => value.is_boolean(),
            "null" => value.is_null(),
            other => panic!("unknown type {other}"),
        });
        assert!(fits, "{value} is no {kinds:?} in {what}");
        if let Some(text) = value.as_str() {
            text_schema::check(schema, text, what);
        }
        for item in value.as_array().into_iter().flatten() {
            self.conforms(&schema["items"], item, what);
        }
        let (Some(fields), Some(properties)) = (value.as_object(), schema["properties"].as_object()) else { return };
        for name in schema["required"].as_array().into_iter().flatten() {
            assert!(fields.contains_key(name.as_str().unwrap()), "{name} is missing in {what}");
        }
        for (name, value) in fields {
            match properties.get(name).or(schema.get("additionalProperties").filter(|other| other.is_object())) {
                Some(schema) => self.conforms(schema, value, what),
                None => assert_eq!(schema["additionalProperties"], true, "{name} is not in the document: {what}"),
            }
        }
    }

    // ------------------------------------------------------------------------------------- what most tests begin with

    pub async fn sku(&self, code: &str, price: i64, stock: u64) -> String {
        let body = json!({"sku_code": code, "name": format!("goods {code}"), "price": money(price)});
        let id = text(&self.write(post("/api/v2/skus", body)).await.expect(201)["id"]);
        if stock > 0 {
            self.receive(&[(&id, stock)]).await.expect(200);
        }
        id
    }

    pub async fn receive(&self, lines: &[(&str, u64)]) -> Got {
        let body = json!({"lines": items(lines), "reason": "delivery"});
        self.write(post("/api/v2/stock/receive", body)).await
    }

    pub async fn account(&self, balance: i64) -> String {
        let body = json!({"name": "Ada", "kind": "customer"});
        let id = text(&self.write(post("/api/v2/accounts", body)).await.expect(201)["id"]);
        if balance > 0 {
            let body = json!({"amount": money(balance), "reason": "top up"});
            self.write(post(&format!("/api/v2/wallets/{id}/adjust"), body)).await.expect(200);
        }
        id
    }

    pub async fn place(&self, account: &str, lines: &[(&str, u64)]) -> Got {
        self.write(post("/api/v2/orders", order(account, lines))).await
    }

    /// Receives 100 units of a SKU, orders each by itself, and cancels these orders.
    pub async fn place_and_cancel_hundred(&self, account: &str, sku: &str) {
        self.receive(&[(sku, 100)]).await.expect(200);
        let orders = vec![order(account, &[(sku, 1)]); 100];
        let batch = self.write(post("/api/v2/orders/batch", json!({"orders": orders}))).await.expect(200);
        let cancellations = batch["results"].as_array().unwrap().iter().map(|result| {
            self.write(post(&format!("/api/v2/orders/{}/cancel", text(&result["order"]["order_no"])), json!({})))
        });
        for cancelled in futures_util::future::join_all(cancellations).await {
            cancelled.expect(200);
        }
    }

    /// Returns debits minus credits of the ledger accounts that are not 0, without the wallets.
    pub async fn books(&self) -> Value {
        let balance = self.send(get("/api/v2/ledger/trial-balance")).await.expect(200);
        let net =
            |row: &Value| (text(&row["account"]), row["debit"].as_i64().unwrap() - row["credit"].as_i64().unwrap());
        let accounts = balance["accounts"].as_array().unwrap().iter().map(net);
        accounts.filter(|(name, net)| *net != 0 && !name.contains("wallet")).collect()
    }

    pub async fn stock(&self, sku: &str) -> (u64, u64, u64) {
        let stock = self.send(get(&format!("/api/v2/skus/{sku}/stock"))).await.expect(200);
        let figure = |name: &str| stock[name].as_u64().unwrap();
        (figure("on_hand"), figure("reserved"), figure("available"))
    }
}

fn endpoint_of(method: &Method, path: &str) -> Option<&'static Endpoint> {
    use std::collections::BTreeMap;

    static BY_COLLECTION: LazyLock<BTreeMap<&str, Vec<&Endpoint>>> = LazyLock::new(|| {
        let mut groups: BTreeMap<&str, Vec<&Endpoint>> = BTreeMap::new();
        for endpoint in ENDPOINTS.iter() {
            let collection = collection_of(endpoint.path);
            assert!(!collection.starts_with('{'), "no request would be checked against {}", endpoint.path);
            groups.entry(collection).or_default().push(endpoint);
        }
        groups
    });

    let group = BY_COLLECTION.get(collection_of(path))?;
    let matching = group.iter().copied().filter(|one| one.method == *method && matches_path(one.path, path));
    matching.min_by_key(|one| one.path.matches('{').count())
}

/// Returns the first segment after the API's prefix, and an empty text for other paths.
fn collection_of(path: &str) -> &str {
    path.strip_prefix("/api/v2/").and_then(|rest| rest.split('/').next()).unwrap_or_default()
}

fn matches_path(template: &str, path: &str) -> bool {
    let mut parts = path.split('/');
    let same = template.split('/').all(|part| parts.next().is_some_and(|given| part.starts_with('{') || part == given));
    same && parts.next().is_none() && !(template.ends_with('}') && path.ends_with("/batch"))
}

pub fn money(minor: i64) -> Value {
    json!({"amount": minor, "currency": "CNY"})
}

pub fn items(lines: &[(&str, u64)]) -> Value {
    lines.iter().map(|(sku, quantity)| json!({"sku_id": sku, "quantity": quantity})).collect()
}

pub fn order(account: &str, lines: &[(&str, u64)]) -> Value {
    json!({"user_id": account, "items": items(lines)})
}

#[track_caller]
pub fn text(value: &Value) -> String {
    value.as_str().unwrap_or_else(|| panic!("{value} is no text")).to_owned()
}
