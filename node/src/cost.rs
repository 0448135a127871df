//! Counts what an order and a checkout cost, and compares that with `cost.txt`.
//!
//! The node runs on this thread and on a paused clock, so no load changes a count. It has no
//! sockets, peers or files.

use std::{
    env,
    fmt::Write,
    fs,
    ops::{Bound::Unbounded, RangeInclusive},
    sync::Arc,
    time::Duration,
};

use agora_actors::{Shop, ShopConfig};
use agora_api::ApiConfig;
use agora_raft::{Boot, Clock, Exec, Member, RaftConfig, World};
use agora_storage::{MemDisk, MemRows, Rows};
use bytes::Bytes;
use futures_util::future::{LocalBoxFuture, join_all};
use http::{Request, StatusCode};
use http_body_util::BodyExt;
use serde_json::{Value, json};
use tokio::time::{Instant, sleep};
use tower::ServiceExt;

use crate::allocator::counting::{allocations, uncounted};

const RECORD: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/src/cost.txt");
/// Accepted shares of a recorded count. The record is of an unoptimised build, and an optimised one
/// can omit allocations.
const ACCEPTED: RangeInclusive<f64> = 0.9..=1.02;
const BUYERS: usize = 16;
const ROUNDS: usize = 8;
const SHOP_KEY: &str = "shop-key-of-the-test";

struct PausedClock(Instant);

impl Clock for PausedClock {
    fn wall_ms(&self) -> i64 {
        // Noon in China, far from the nightly jobs.
        1_800_072_000_000 + self.monotonic().as_millis() as i64
    }

    fn monotonic(&self) -> Duration {
        self.0.elapsed()
    }
}

type Exchange = LocalBoxFuture<'static, (StatusCode, Bytes)>;

struct CountedShop {
    shop: Shop,
    rows: Arc<MemRows>,
    exchange: Box<dyn Fn(Request<String>) -> Exchange>,
}

/// The key or token of a buyer, and the number from which it makes idempotency keys.
struct Sender {
    bearer: Option<String>,
    next_key: usize,
}

impl CountedShop {
    async fn start() -> Self {
        let rows = Arc::new(MemRows::default());
        let real = World::real(Arc::new(MemDisk::with_rows(rows.clone())));
        let world = World { clock: Arc::new(PausedClock(Instant::now())), exec: Exec::Inline, ..real };
        let raft = RaftConfig { node_id: 1, cluster: "cost".to_owned(), trusts_clocks: true, ..RaftConfig::default() };
        let member = Member { id: 1, peer_addr: "127.0.0.1:0".to_owned(), http_addr: "127.0.0.1:0".to_owned() };
        agora_api::set_kinds();
        let boot = Boot::Create { lineage: 7, members: vec![member] };
        let shop = Shop::start(world, raft, boot, ShopConfig::default()).await.unwrap();
        sleep(Duration::from_secs(5)).await;

        let config = ApiConfig { shop_key: SHOP_KEY.to_owned(), admin_key: "admin".to_owned(), ..ApiConfig::default() };
        let router = agora_api::router(agora_api::start(shop.clone(), config));
        let exchange = move |request: Request<String>| -> Exchange {
            let response = router.clone().oneshot(request);
            Box::pin(async {
                let (head, body) = response.await.unwrap().into_parts();
                (head.status, body.collect().await.unwrap().to_bytes())
            })
        };
        Self { shop, rows, exchange: Box::new(exchange) }
    }

    async fn send(&self, sender: &mut Sender, method: &str, path: &str, body: impl FnOnce() -> Value) -> Value {
        sender.next_key += 1;
        let request = uncounted(|| {
            let mut request = Request::builder().method(method).uri(format!("/api/v2{path}"));
            if let Some(bearer) = &sender.bearer {
                request = request.header("authorization", format!("Bearer {bearer}"));
            }
            if method == "GET" {
                return request.body(String::new());
            }
            let key = format!("key-{:032}", sender.next_key);
            request = request.header("idempotency-key", key).header("content-type", "application/json");
            request.header("if-match", "*").body(body().to_string())
        });

        let (status, body) = uncounted(|| (self.exchange)(request.unwrap())).await;
        let body = uncounted(|| serde_json::from_slice(&body).unwrap());
        assert!(status.is_success(), "{method} {path}: {body}");
        body
    }

    /// Returns the allocations, the bytes of the log, and the bytes of the rows so far.
    fn counts(&self) -> [u64; 3] {
        let row_bytes = uncounted(|| {
            let view = self.rows.view().unwrap();
            let rows = view.keyspaces().into_iter().flat_map(|space| view.scan(space, Unbounded, Unbounded, false));
            rows.map(|row| row.map(|(key, value)| (key.len() + value.len()) as u64).unwrap()).sum()
        });
        [allocations(), self.shop.cluster().counters().log_bytes_written.get(), row_bytes]
    }

    /// Returns the counts for one purchase. A first round fills the caches. `buy` gets the number
    /// of its buyer.
    async fn cost(&self, first_buyer: usize, buy: impl AsyncFn(usize)) -> [u64; 3] {
        let mut before = [0; 3];
        for round in 0..=ROUNDS {
            if round == 1 {
                before = self.counts();
            }
            join_all((0..BUYERS).map(|buyer| buy(first_buyer + round * BUYERS + buyer))).await;
        }
        let after = self.counts();
        std::array::from_fn(|at| (after[at] - before[at]) / (ROUNDS * BUYERS) as u64)
    }
}

fn text<'a>(body: &'a Value, pointer: &str) -> &'a str {
    body.pointer(pointer).and_then(Value::as_str).unwrap_or_else(|| panic!("{pointer} is not in {body}"))
}

/// The shop and the requests are those of `agora bench orders` and `agora bench checkout
/// --protections`.
async fn measure() -> [(&'static str, [u64; 3]); 2] {
    let shop = CountedShop::start().await;
    let program = |number: usize| Sender { bearer: Some(SHOP_KEY.to_owned()), next_key: 100 * number };
    let mut staff = program(0);
    let mut write = async |method: &str, path: &str, body: Value| shop.send(&mut staff, method, path, || body).await;

    let mut skus = Vec::new();
    for number in 0..=BUYERS {
        let price = json!({"amount": 1_000, "currency": "CNY"});
        let variant = json!({"code": format!("TEA-{number}"), "price": price, "on_hand": 1_000_000});
        let product = json!({"title": format!("Fine tea {number}"), "status": "ACTIVE", "variants": [variant]});
        skus.push(text(&write("POST", "/products", product).await, "/variants/0/sku_id").to_owned());
    }
    let account = write("POST", "/accounts", json!({"name": "Ada Li", "kind": "customer"})).await;
    let lines_of = |buyer: usize| &skus[buyer % BUYERS..][..2];
    let place = async |buyer: usize| {
        let items = || Vec::from_iter(lines_of(buyer).iter().map(|sku| json!({"sku_id": sku, "quantity": 1})));
        shop.send(&mut program(buyer), "POST", "/orders", || json!({"user_id": account["id"], "items": items()})).await;
    };
    let order = shop.cost(1_000, place).await;

    write("POST", "/setup", json!({"country": "CN", "currency": "CNY", "time_zone": "Asia/Shanghai"})).await;
    write("PATCH", "/config/checkout", json!({"payment_methods": ["mock"]})).await;
    let rates = json!([{"country": "CN", "rate_ppm": 200_000}]);
    write("PUT", "/config/tax", json!({"classes": [{"code": "standard", "rates": rates}]})).await;
    write("POST", "/promotions", json!({"code": "TEN", "type": "PERCENT", "off_bps": 1_000})).await;
    let zones = json!([{"regions": ["CN"], "first": 1, "first_fee_minor": 1_200}]);
    let rule = write("POST", "/shipping-templates", json!({"code": "POST", "by": "QUANTITY", "zones": zones})).await;
    let post = json!({"code": "POST", "name": "Post", "template_id": rule["id"]});
    let post = write("POST", "/shipping-methods", post).await;
    let checkout = shop.cost(2_000, async |buyer| check_out(&shop, buyer, lines_of(buyer), &post["id"]).await).await;

    shop.shop.shutdown().await;
    [("order", order), ("checkout", checkout)]
}

async fn check_out(shop: &CountedShop, buyer: usize, skus: &[String], shipping_method: &Value) {
    let guest = &mut Sender { bearer: None, next_key: 100 * buyer };
    let cart = shop.send(guest, "POST", "/carts", || json!({})).await;
    guest.bearer = Some(text(&cart, "/token").to_owned());
    let path = format!("/carts/{}", text(&cart, "/id"));
    for sku in skus {
        shop.send(guest, "PUT", &format!("{path}/lines/{sku}"), || json!({"quantity": 1})).await;
    }
    let delivery = || {
        let destination = json!({"country": "CN", "region": "CN-33"});
        let email = format!("guest-{buyer}@example.com");
        json!({"email": email, "shipping_method_id": shipping_method, "destination": destination})
    };
    let cart = shop.send(guest, "PATCH", &path, delivery).await;

    let order = || {
        json!({
            "cart_version": cart["version"],
            "address": {"name": "Ada Li", "country": "CN", "region": "CN-33", "city": "Hangzhou", "line1": "1 Longjing Road"},
            "payment_provider": "mock",
            "expected_total": {"amount": 3_000, "currency": "CNY"},
        })
    };
    let order = shop.send(guest, "POST", &format!("{path}/checkout"), order).await;
    guest.bearer = Some(text(&order, "/order_token").to_owned());
    let payment = || json!({"order_no": order["order_no"], "provider": "mock"});
    let payment = shop.send(guest, "POST", "/payments", payment).await;
    let capture = format!("/payments/{}?wait=25s", text(&payment, "/pay_no"));
    assert_eq!(shop.send(guest, "GET", &capture, Value::default).await["status"], "CAPTURED");
}

#[tokio::test(start_paused = true)]
async fn an_order_and_a_checkout_cost_what_is_recorded() {
    let mut measured = String::new();
    for (purchase, counts) in measure().await {
        for (name, count) in ["allocations", "bytes in the log", "bytes in the rows"].into_iter().zip(counts) {
            writeln!(measured, "{purchase}, {name}: {count}").unwrap();
        }
    }
    if env::var_os("AGORA_RECORD").is_some() {
        return fs::write(RECORD, measured).unwrap();
    }

    let recorded = fs::read_to_string(RECORD).unwrap();
    let count = |line: &str| line.rsplit(' ').next().unwrap().parse::<f64>().unwrap();
    let is_near = |(now, then): (&str, &str)| ACCEPTED.contains(&(count(now) / count(then)));
    assert!(
        measured.lines().count() == recorded.lines().count() && measured.lines().zip(recorded.lines()).all(is_near),
        "measured:\n{measured}recorded:\n{recorded}if this gain or cost is intended, run this test with AGORA_RECORD=1"
    );
}
