//! Rehearsals of flash sales on a real node: their reports, and what they leave of the live shop.

use std::{
    fs,
    path::{Path, PathBuf},
    sync::atomic::{AtomicU64, Ordering},
    time::Duration,
};

use agora_client::{Client, address::Address};
use http::Method;
use rustix::process::{Pid, Signal, getpriority_pgrp, kill_process};
use serde_json::{Value, json};

use crate::machine::{self, Machine, Process, agora, wait_for};

struct LiveShop {
    node: Process,
    machine: Machine,
    sku: Value,
    /// The path of the sale.
    sale: String,
}

impl LiveShop {
    /// Has 8 units for 100.00, and a sale of 5 for 59.01: a total that the mock provider usually declines.
    fn start(product_status: &str, mut sale: Value) -> Self {
        let machine = Machine::new();
        let mut node = Process::start(machine.start(&[]).env("AGORA_SHOP_KEY", &machine.shop_key));
        machine.wait_ready(&mut node);
        let mut shop = Self { machine, node, sku: Value::Null, sale: String::new() };
        let variant = json!({"code": "TEA", "price": {"amount": 10_000, "currency": "CNY"}, "on_hand": 8});
        let product = json!({"title": "Oolong", "status": product_status, "variants": [variant]});
        shop.sku = shop.post("/products", product)["variants"][0]["sku_id"].take();
        for (name, value) in [("code", json!("NOON")), ("price_minor", json!(5_901)), ("quota", json!(5))] {
            sale.as_object_mut().unwrap().entry(name).or_insert(value);
        }
        sale["sku_id"] = shop.sku.clone();
        shop.sale = format!("/flash-sales/{}", shop.post("/flash-sales", sale)["id"].as_str().unwrap());
        shop
    }

    fn send(&self, method: Method, path: &str, body: Option<&Value>) -> Value {
        static KEYS: AtomicU64 = AtomicU64::new(0);
        let (key, path) = (format!("key-{}", KEYS.fetch_add(1, Ordering::Relaxed)), format!("/api/v2{path}"));
        let address: Address = self.machine.http.parse().unwrap();
        let client = Client::new(vec![address], Some(&self.machine.shop_key), Duration::from_secs(60)).unwrap();
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        runtime.block_on(client.send(method, &path, Some(&key), body)).unwrap().success().unwrap().body
    }

    fn post(&self, path: &str, body: Value) -> Value {
        self.send(Method::POST, path, Some(&body))
    }

    fn order(&self, quantity: u32) {
        let buyer = self.post("/accounts", json!({"kind": "customer", "name": "Ada Lovelace"}));
        self.post("/orders", json!({"user_id": buyer["id"], "items": [{"sku_id": self.sku, "quantity": quantity}]}));
    }

    fn latest(&self) -> Value {
        self.send(Method::GET, &format!("{}/rehearsals", self.sale), None)["data"][0].take()
    }

    /// Returns what `agora rehearse` prints, or its error.
    fn rehearse(&self, line: &str) -> Result<String, String> {
        let output =
            agora(&[], &["rehearse", "--config"]).arg(&self.machine.config).args(line.split(' ')).output().unwrap();
        let text = |bytes| String::from_utf8(bytes).unwrap();
        if output.status.success() { Ok(text(output.stdout)) } else { Err(text(output.stderr)) }
    }

    fn copy(&self) -> PathBuf {
        self.machine.rows().with_file_name("rehearsal")
    }

    /// Starts a rehearsal that takes minutes. Returns its process once the buyers are at work.
    fn begin(&self) -> Pid {
        self.post(&format!("{}/rehearse", self.sale), json!({"buyers": 50_000, "units": 50_000, "at_once": 1}));
        wait_for("a sold unit", || self.latest()["report"]["sold"].as_u64() > Some(0));
        let mut pids =
            fs::read_dir("/proc").unwrap().flatten().filter_map(|one| one.file_name().to_str()?.parse().ok());
        let parent = format!("PPid:\t{}\n", self.node.0.id());
        Pid::from_raw(pids.find(|pid| process_file(*pid, "status").contains(&parent)).unwrap()).unwrap()
    }

    fn wait_until_removed(&self, child: Pid) {
        wait_for("the copy to be removed", || {
            !self.copy().exists() && process_file(child.as_raw_pid(), "cmdline").is_empty()
        });
    }
}

fn process_file(pid: i32, name: &str) -> String {
    fs::read_to_string(format!("/proc/{pid}/{name}")).unwrap_or_default()
}

/// Returns the content of all files in a directory.
fn content(path: &Path) -> String {
    match fs::read_dir(path) {
        Ok(entries) => entries.flatten().map(|entry| content(&entry.path())).collect(),
        Err(_) => String::from_utf8_lossy(&fs::read(path).unwrap_or_default()).into_owned(),
    }
}

#[track_caller]
fn check(rehearsal: &Value, expected: Value) {
    for (path, value) in expected.as_object().unwrap() {
        assert_eq!(rehearsal["report"].pointer(&format!("/{path}")), Some(value), "{path} in {rehearsal}");
    }
}

/// Automattic/woocommerce-payments#5266: a payment in a copy changed an order of the live shop.
#[test]
fn buyers_get_what_is_left_of_quota_and_budget_and_the_live_shop_keeps_both() {
    let shop = LiveShop::start("ACTIVE", json!({}));
    shop.post("/promotions", json!({"code": "EXTRA", "type": "FIXED", "off_minor": 500, "budget_minor": 1_500}));
    shop.post("/shipping-methods/flat", json!({"name": "Parcel", "fee_minor": 800, "regions": ["DE"]}));
    shop.order(1);
    let state = || {
        ["/flash-sales", "/promotions", "/skus", "/orders"]
            .map(|path| shop.send(Method::GET, path, None)["data"].take())
    };
    let before = state();
    let printed = shop.rehearse("noon --buyers 12").unwrap();
    assert!(printed.contains("4 of 4 sold, 4 paid, 0 oversold") && printed.contains("10.00 CNY by EXTRA"), "{printed}");
    let expected = json!({
        "discount/amount": 4 * 4_099 + 1_000, "revenue/amount": 4 * 6_701 - 1_000, "busiest_actor/name": "TEA",
        "failures/0/code": "SOLD_OUT", "failures/0/buyers": 8, "buyers_finished": 12,
    });
    check(&shop.latest(), expected);
    assert_eq!(state(), before);
    assert!(!shop.copy().exists());
    assert!(shop.rehearse("NIGHT").unwrap_err().contains("no flash sale has the code"));
    assert!(shop.rehearse("NOON --buyers 0").unwrap_err().contains("--buyers must be a whole number"));
}

#[test]
fn a_future_sale_of_a_draft_has_its_queue_its_stock_and_the_promotions_of_its_day() {
    let sale = json!({"starts_at": "2099-01-02T00:00:00Z", "status": "PAUSED", "queue": true, "quota": 20});
    let shop = LiveShop::start("DRAFT", sale);
    for (code, bound) in [("LATER", "starts_at"), ("EARLIER", "ends_at")] {
        shop.post(
            "/promotions",
            json!({"code": code, "type": "FIXED", "off_minor": 100, bound: "2099-01-01T00:00:00Z"}),
        );
    }
    let rehearsal: Value = serde_json::from_str(&shop.rehearse("NOON --buyers 10 --json").unwrap()).unwrap();
    let expected = json!({
        "paid": 8, "discounts/0/code": "LATER", "latency/2/step": "queue", "failures/0/code": "INVENTORY_SHORTAGE",
    });
    check(&rehearsal, expected);
    assert!(rehearsal["report"]["sold_out_ms"].is_u64());
    assert_eq!(rehearsal["assumptions"], json!(["PUBLISHED", "RESUMED", "STARTED"]));
}

#[test]
fn guests_buy_a_bundle_in_a_second_currency_under_all_protections() {
    let shop = LiveShop::start("ACTIVE", json!({}));
    shop.post("/setup", json!({"country": "US", "currency": "CNY", "time_zone": "UTC", "opening": "COMING_SOON"}));
    let bundle =
        shop.post("/skus", json!({"sku_code": "PAIR", "name": "Pair", "price": {"amount": 900, "currency": "USD"}}));
    let policy = json!({"bundle": [{"sku_id": shop.sku, "quantity": 2}]}).to_string();
    let headers = format!("authorization: Bearer {}\r\nif-match: *\r\n", shop.machine.shop_key);
    let (client, id) = (machine::Client::connect(&shop.machine.http).unwrap(), bundle["id"].as_str().unwrap());
    assert_eq!(client.request_with("PUT", &format!("/api/v2/skus/{id}/policy"), &headers, &policy).unwrap().0, 200);
    shop.post("/flash-sales", json!({"code": "PAIR", "sku_id": id, "price_minor": 500, "currency": "USD", "quota": 1}));
    let rehearsal: Value = serde_json::from_str(&shop.rehearse("PAIR --buyers 25 --units 20 --json").unwrap()).unwrap();
    check(&rehearsal, json!({"paid": 20, "discount": {"amount": 8_000, "currency": "USD"}}));
    assert_eq!(rehearsal["assumptions"], json!(["OPEN", "RESTOCKED"]));
}

/// msupply-foundation/open-msupply#8278: a load test ran for hours beyond its duration.
#[test]
fn buyers_stop_at_the_end_of_the_sale() {
    let shop =
        LiveShop::start("ACTIVE", json!({"starts_at": "2099-01-01T00:00:00Z", "ends_at": "2099-01-01T00:00:01Z"}));
    shop.rehearse("NOON --buyers 500 --units 500 --at-once 1").unwrap();
    check(&shop.latest(), json!({"units": 500, "sold_out_ms": null, "failures": []}));
}

/// universityofcalifornia/NeXt#366: a copy sent mail to real users. locustio/locust#1047: the load
/// continued after a stop. release-engineering/iib#391: a killed child left its directory.
#[test]
fn a_copy_has_no_people_and_no_secrets_and_yields_to_real_buyers() {
    let shop = LiveShop::start("ACTIVE", json!({}));
    shop.order(1);
    let promotion =
        shop.post("/promotions", json!({"code": "SESAME", "type": "FIXED", "off_minor": 1, "needs_coupon": true}));
    shop.post("/coupons/batches", json!({"code": "SESAME", "promotion_id": promotion["id"], "public": true}));
    let child = shop.begin();
    let copied = content(&shop.copy()) + &process_file(child.as_raw_pid(), "environ");
    let found = ["Oolong", "ballast:", "Lovelace", "SESAME", &shop.machine.shop_key].map(|text| copied.contains(text));
    assert_eq!(found, [true, true, false, false, false]);
    assert_eq!(shop.latest()["yielded"], false);
    shop.order(1);
    wait_for("the copy to yield", || shop.latest()["yielded"] == true);
    assert_eq!(getpriority_pgrp(Some(child)), Ok(19));
    assert_eq!(shop.post(&format!("{}/rehearsals/stop", shop.sale), json!({}))["data"][0]["status"], "STOPPED");
    shop.wait_until_removed(child);
}

/// python/cpython#13312: crashed workers left their directories. sgl-project/sglang-omni#1077: workers
/// outlived a killed parent. FOGProject/fogproject#1538: no later run removed what was left.
#[test]
fn no_crash_leaves_a_process_or_a_directory() {
    let mut shop = LiveShop::start("ACTIVE", json!({}));
    kill_process(shop.begin(), Signal::KILL).unwrap();
    wait_for("the failure", || shop.latest()["status"] == "FAILED");
    assert!(!shop.copy().exists());

    let child = shop.begin();
    shop.node.signal(Signal::KILL);
    shop.node.wait();
    shop.wait_until_removed(child);

    // As after a power failure.
    fs::create_dir_all(shop.copy().join("data")).unwrap();
    shop.node = Process::start(&mut shop.machine.start(&[]));
    shop.wait_until_removed(child);
}

#[test]
fn the_benchmark_finds_the_same_money_in_the_rehearsal_and_in_the_shop() {
    let words = ["bench", "rehearsal", "--buyers", "8", "--units", "4", "--rounds", "1", "--json"];
    let output = agora(&[], &words).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let result: Value = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!(result["discount_minor"], json!({"rehearsed": 17_000, "real": 17_000, "difference_percent": 0.0}));
}
