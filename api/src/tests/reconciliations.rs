//! Days and windows against the fake providers and the mock, and the history of the ledger.

use std::{
    sync::{
        Arc,
        atomic::{AtomicI64, Ordering},
    },
    time::Duration,
};

use agora_actors::World;
use agora_api_payments::{jobs::reconciliation::start_ended_days, reconciliations::backlog::Backlog};
use agora_fake_providers::{Brand, Outage, RefundMode};
use agora_raft::Clock;
use agora_storage::MemDisk;
use http::Method;
use serde_json::{Value, json};

use super::{Bench, Got, ask, get, post, provider_bench::ProviderBench, text};

const PATH: &str = "/api/v2/reconciliations";
const HOUR_MS: i64 = 3_600_000;
const DAY_MS: i64 = 24 * HOUR_MS;

pub struct ShiftedClock {
    real: Arc<dyn Clock>,
    shift_ms: AtomicI64,
}

impl Clock for ShiftedClock {
    fn wall_ms(&self) -> i64 {
        self.real.wall_ms() + self.shift_ms.load(Ordering::Relaxed)
    }

    fn monotonic(&self) -> Duration {
        self.real.monotonic()
    }
}

impl ShiftedClock {
    pub fn skip(&self, ms: i64) {
        self.shift_ms.fetch_add(ms, Ordering::Relaxed);
    }

    /// Skips to 04:00 UTC of the next day.
    pub fn skip_to_dawn(&self) {
        self.skip(DAY_MS + 4 * HOUR_MS - self.wall_ms() % DAY_MS);
    }

    /// Skips a minute or more, and returns when log time has followed, which takes a new epoch.
    pub async fn leap(&self, bench: &Bench, ms: i64) {
        self.skip(ms);
        for _ in 0..30_000 {
            if bench.state.shop.cluster().journal().clock_difference_ms().is_some_and(|left| left.abs() < 30_000) {
                return;
            }
            tokio::time::sleep(Duration::from_millis(2)).await;
        }
        panic!("log time does not follow the clock");
    }
}

pub fn shiftable_world() -> (World, Arc<ShiftedClock>) {
    with_shiftable_clock(World::real(Arc::new(MemDisk::new())))
}

pub fn with_shiftable_clock(world: World) -> (World, Arc<ShiftedClock>) {
    let clock = Arc::new(ShiftedClock { real: Arc::clone(&world.clock), shift_ms: AtomicI64::new(0) });
    (World { clock: clock.clone(), ..world }, clock)
}

/// Returns a world whose clock shows 04:00 UTC.
pub fn world_at_dawn() -> (World, Arc<ShiftedClock>) {
    let (world, clock) = shiftable_world();
    clock.skip_to_dawn();
    (world, clock)
}

/// A shop at 04:00 UTC, far from the midnight of every provider.
struct Office {
    shop: ProviderBench,
    clock: Arc<ShiftedClock>,
    provider: &'static str,
    sku: String,
    buyer: String,
}

impl Office {
    async fn open(brand: Brand) -> Self {
        let (world, clock) = world_at_dawn();
        let shop = ProviderBench::in_world(brand, world).await;
        shop.fake.set_clock(clock.wall_ms());
        let (sku, buyer) = (shop.sku("TEA", 5_000, 100).await, shop.account(50_000).await);
        Self { shop, clock, provider: brand.name(), sku, buyer }
    }

    fn skip(&self, ms: i64) {
        self.clock.skip(ms);
        self.shop.fake.set_clock(self.clock.wall_ms());
    }

    /// Starts to pay for two units. Returns the numbers of the order and the payment.
    async fn attempt(&self) -> (String, String) {
        let order_no = text(&self.shop.place(&self.buyer, &[(&self.sku, 2)]).await.expect(201)["order_no"]);
        let body = json!({"order_no": order_no, "provider": self.provider});
        let pay_no = text(&self.shop.write(post("/api/v2/payments", body)).await.expect(201)["pay_no"]);
        let payment =
            self.shop.until(&format!("/api/v2/payments/{pay_no}"), |payment| payment["status"] != "CREATED").await;
        if let Some(url) = payment["action"]["url"].as_str() {
            self.shop.fake.visit(url);
        }
        (order_no, pay_no)
    }

    async fn sell(&self) -> (String, String) {
        let (order_no, pay_no) = self.attempt().await;
        if self.provider != "mock" {
            self.shop.deliver(&self.shop.fake.pay(&pay_no)).await;
        }
        self.shop.until(&format!("/api/v2/payments/{pay_no}"), |payment| payment["status"] == "CAPTURED").await;
        (order_no, pay_no)
    }

    async fn refund_one_unit(&self, order_no: &str, status: &str) -> Value {
        let body = json!({"order_no": order_no, "lines": [{"line_id": 1, "quantity": 1}]});
        let id = text(&self.shop.write(post("/api/v2/refunds", body)).await.expect(201)["id"]);
        self.shop.until(&format!("/api/v2/refunds/{id}"), |refund| refund["status"] == status).await
    }

    /// Returns the path of the reconciliation and its result.
    async fn compare(&self, field: &str, value: &str) -> (String, Value) {
        let started = self.shop.write(post(PATH, json!({"provider": self.provider, field: value}))).await.expect(202);
        let path = format!("{PATH}/{}", text(&started["id"]));
        let result = self.shop.until(&path, |day| day["status"] != "RUNNING").await;
        (path, result)
    }

    async fn upload(&self, path: &str, file: impl Into<Vec<u8>>) -> Got {
        self.shop.write(ask(Method::POST, &format!("{path}/file")).bytes(file)).await
    }

    async fn close(&self, path: &str) -> Got {
        self.shop.write(post(&format!("{path}/close"), json!({}))).await
    }

    async fn list(&self, path: &str) -> Vec<Value> {
        self.shop.send(get(path)).await.expect(200)["data"].as_array().unwrap().clone()
    }
}

/// Returns a report of Stripe with payments of 100.00 and a fee of 1.00 each.
fn stripe_file(date: &str, numbers: &[&str]) -> String {
    let rows = numbers.iter().map(|number| format!("txn,{date} 00:00,cny,100.00,1.00,99.00,charge,{number}\n"));
    "id,created_utc,currency,gross,fee,net,type,pay_no (metadata)\n".to_owned() + &rows.collect::<String>()
}

#[tokio::test]
async fn yesterday_is_compared_without_a_request_and_its_fees_are_posted_once() {
    for brand in Brand::ALL {
        let office = Office::open(brand).await;
        let (shop, date) = (&office.shop, office.shop.fake.today());
        office.refund_one_unit(&office.sell().await.0, "SUCCEEDED").await;
        start_ended_days(&shop.state).await.unwrap();
        assert!(office.list(PATH).await.is_empty());
        office.skip(DAY_MS);
        start_ended_days(&shop.state).await.unwrap();
        let days = shop.until(PATH, |days| days["data"][0]["status"] != "RUNNING").await;
        let [day] = &days["data"].as_array().unwrap()[..] else { panic!("{days}") };
        assert!(day["status"] == "MATCHED" && day["date"] == date, "{day}");
        let totals = &day["result"]["totals"][0];
        let side = json!({"payments": 1, "paid_minor": 10_000, "refunds": 1, "refunded_minor": 5_000});
        assert_eq!((&totals["local"], &totals["remote"]), (&side, &side));

        let (path, file) = (format!("{PATH}/{}", text(&day["id"])), shop.fake.day_file(&date));
        assert_eq!(office.upload(&path, file.clone()).await.expect(200)["status"], "MATCHED");
        assert!(totals["fees_minor"].as_i64().unwrap() > 0);
        assert_eq!(shop.books().await["provider_fee"], totals["fees_minor"]);
        assert_eq!(office.list("/api/v2/ledger/entries?account=provider_fee").await.len(), 1);
        let (today, _) = office.compare("date", "today").await;
        assert_eq!(office.upload(&today, file.clone()).await.expect(400)["errors"][0]["code"], "WRONG_DAY");
        office.close(&today).await.problem(409, "INVALID_TRANSITION");
        assert_eq!(office.close(&path).await.expect(200)["closed"]["by"], "shop");
        office.upload(&path, file).await.problem(409, "INVALID_TRANSITION");
        assert_eq!(office.list(&format!("{PATH}?status_in=CLOSED&provider={}", brand.name())).await.len(), 1);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_day_that_was_compared_by_a_wrong_clock_is_compared_again_when_it_has_ended() {
    let office = Office::open(Brand::Stripe).await;
    let (shop, date) = (&office.shop, office.shop.fake.today());
    let payments_on_the_next_day = async || {
        office.clock.leap(shop, DAY_MS).await;
        office.skip(0);
        start_ended_days(&shop.state).await.unwrap();
        let days = shop.until(PATH, |days| days["data"][0]["status"] == "MATCHED").await;
        assert_eq!(days["data"][0]["date"], date);
        days["data"][0]["result"]["totals"][0]["local"]["payments"].as_u64().unwrap_or(0)
    };
    assert_eq!(payments_on_the_next_day().await, 0);

    shop.return_time(&office.clock, DAY_MS).await;
    office.skip(0);
    office.sell().await;
    assert_eq!(payments_on_the_next_day().await, 1);
}

#[tokio::test]
async fn today_closes_with_the_mock_and_opens_again_after_another_sale() {
    let office = Office { provider: "mock", ..Office::open(Brand::Stripe).await };
    office.refund_one_unit(&office.sell().await.0, "SUCCEEDED").await;
    let (path, day) = office.compare("date", "today").await;
    assert!(day["status"] == "MATCHED" && day["result"]["matched"] == 2 && day["can_close"] == true, "{day}");
    office.close(&path).await.expect(200);
    assert_eq!(office.compare("date", "today").await.1["status"], "CLOSED");
    office.sell().await;
    office.skip(DAY_MS);
    let day = office.shop.until(&path, |day| day["next_at"].is_null()).await;
    assert!(day["status"] == "MATCHED" && day["result"]["matched"] == 3, "{day}");
}

#[tokio::test]
async fn differences_block_the_day_until_they_are_resolved_or_disappear() {
    let office = Office::open(Brand::Stripe).await;
    let (shop, date, (order_no, pay_no)) = (&office.shop, office.shop.fake.today(), office.sell().await);
    shop.fake.set_outage(Some(Outage::ErrorPage));
    office.skip(DAY_MS);
    let (path, day) = office.compare("date", "yesterday").await;
    assert!(day["status"] == "AWAITING_FILE" && day["last_error"].is_string() && day["next_at"].is_string(), "{day}");
    office.close(&path).await.problem(409, "INVALID_TRANSITION");

    let day = office.upload(&path, stripe_file(&date, &["other"; 300])).await.expect(200);
    assert!(day["open_differences"] == 200 && day["unlisted_differences"] == 101, "{day}");
    let wrong = || office.upload(&path, stripe_file(&date, &["till"]));
    for upload in <[Got; 2]>::from(tokio::join!(wrong(), wrong())) {
        assert_eq!(upload.expect(200)["open_differences"], 2);
    }
    assert_eq!(shop.books().await["provider_fee"], 100);
    assert_eq!(Backlog::of(&shop.state.shop.read_local().unwrap()).unwrap().differences, 2);
    let [ours, theirs] = &office.list(&format!("{path}/differences")).await[..] else { panic!() };
    assert!(ours["class"] == "MISSING_REMOTE" && ours["order_no"] == order_no, "{ours}");
    assert!(theirs["class"] == "MISSING_LOCAL" && theirs["line"] == 2, "{theirs}");
    assert_eq!(shop.send(get(&format!("{path}/differences/{}", text(&ours["id"])))).await.expect(200), *ours);

    let resolve =
        |note| shop.write(post(&format!("{path}/differences/{}/resolve", text(&theirs["id"])), json!({"note": note})));
    resolve(" ").await.problem(400, "VALIDATION_FAILED");
    for note in ["Paid at the till", "Twice"] {
        assert_eq!(resolve(note).await.expect(200)["resolution"]["note"], "Paid at the till");
    }
    assert!(shop.latest_amounts("money").await.contains(&json!({"kind": "REVIEWED", "amount": theirs["remote"]})));
    office.close(&path).await.problem(409, "INVALID_TRANSITION");
    let day = office.upload(&path, stripe_file(&date, &[&pay_no, "till"])).await.expect(200);
    assert!(day["status"] == "MATCHED" && day["resolved_differences"] == 1, "{day}");
    assert!(office.list(&format!("{path}/differences?status=OPEN")).await.is_empty());
    office.close(&path).await.expect(200);
}

#[tokio::test]
async fn a_payment_before_midnight_must_be_in_one_of_the_two_files() {
    let office = Office::open(Brand::Stripe).await;
    let (first_date, (_, pay_no)) = (office.shop.fake.today(), office.attempt().await);
    office.skip(DAY_MS - office.clock.wall_ms() % DAY_MS - 9 * 60_000);
    office.shop.deliver(&office.shop.fake.pay(&pay_no)).await.expect(200);
    office.shop.fake.set_outage(Some(Outage::ErrorPage));
    office.skip(DAY_MS + HOUR_MS);
    let ((first, _), (second, day)) =
        (office.compare("date", &first_date).await, office.compare("date", "yesterday").await);
    let date = text(&day["date"]);
    let status = async |path, numbers: &[&str]| {
        office.upload(path, stripe_file(&date, numbers)).await.expect(200)["status"].clone()
    };
    assert_eq!(status(&first, &[]).await, "MATCHED");
    assert_eq!(status(&second, &[]).await, "DIFFERENCES");
    assert_eq!(status(&second, &[&pay_no]).await, "MATCHED");
    assert_eq!(status(&first, &[]).await, "MATCHED");
}

#[tokio::test]
async fn a_refund_that_succeeds_days_after_its_row_is_no_difference() {
    let office = Office::open(Brand::Wechat).await;
    let (fake, date) = (&office.shop.fake, office.shop.fake.today());
    fake.set_refunds(RefundMode::Pend);
    let refund = office.refund_one_unit(&office.sell().await.0, "PROCESSING").await;
    office.skip(2 * DAY_MS);
    assert_eq!(office.compare("date", &date).await.1["result"]["matched"], 2);
    office.shop.deliver(&fake.finish_refund(&text(&refund["payouts"][0]["refund_no"]), true).unwrap()).await;
    office.skip(DAY_MS);
    assert_eq!(office.compare("date", "yesterday").await.1["status"], "MATCHED");
}

#[tokio::test]
async fn a_second_charge_on_a_later_day_is_found_and_an_absent_file_does_not_erase_it() {
    let office = Office::open(Brand::Stripe).await;
    let (_, pay_no) = office.sell().await;
    office.skip(3 * DAY_MS);
    let (path, day) = office.compare("date", "yesterday").await;
    office.upload(&path, stripe_file(&text(&day["date"]), &[&pay_no]).replace("txn,", "pi_second,")).await.expect(200);
    assert!(office.compare("date", "yesterday").await.1["last_error"].is_string());
    assert_eq!(office.list(&format!("{path}/differences")).await[0]["class"], "DUPLICATE");
    assert_eq!(office.shop.books().await["provider_fee"], 100);
}

#[tokio::test]
async fn a_window_captures_missed_payments_and_reports_wrong_amounts() {
    let office = Office::open(Brand::Wechat).await;
    office.refund_one_unit(&office.sell().await.0, "SUCCEEDED").await;
    let (missed, short, _unpaid) = (office.attempt().await, office.attempt().await, office.attempt().await);
    office.shop.fake.pay(&missed.1);
    office.shop.fake.pay_amount(&short.1, 9_999);
    let (path, window) = office.compare("window", "1h").await;
    assert!(window["result"]["matched"] == 3 && window["open_differences"] == 1, "{window}");
    assert_eq!(office.list(&format!("{path}/differences")).await[0]["class"], "AMOUNT");
    assert_eq!(office.shop.send(get(&format!("/api/v2/orders/{}", missed.0))).await.expect(200)["status"], "PAID");
    office.upload(&path, "").await.problem(409, "INVALID_TRANSITION");
    office.shop.fake.set_outage(Some(Outage::ErrorPage));
    assert_eq!(office.compare("window", "1h").await.1["status"], "FAILED");
}

#[tokio::test]
async fn a_request_names_one_valid_period_and_can_be_repeated() {
    let Office { shop, .. } = Office::open(Brand::Stripe).await;
    for (pointer, body) in [
        ("/provider", json!({"provider": "balance", "date": "today"})),
        ("/provider", json!({"provider": "wechat", "date": "today"})),
        ("/date", json!({"provider": "mock"})),
        ("/date", json!({"provider": "mock", "date": "today", "window": "1h"})),
        ("/date", json!({"provider": "mock", "date": "2999-01-01"})),
        ("/date", json!({"provider": "mock", "date": "1900-01-01"})),
        ("/date", json!({"provider": "mock", "date": "2026-02-30"})),
        ("/window", json!({"provider": "mock", "window": "2d"})),
    ] {
        assert_eq!(shop.write(post(PATH, body)).await.expect(400)["errors"][0]["pointer"], pointer);
    }
    shop.write(post(PATH, json!({"provider": "mock", "date": "today", "provider_account_id": shop.account_id})))
        .await
        .expect(404);
    let start = |window| shop.write(post(PATH, json!({"provider": "mock", "window": window})).key("same"));
    assert_eq!(start("1h").await.expect(202), start("1h").await.expect(202));
    start("2h").await.problem(422, "IDEMPOTENCY_KEY_REUSED");
}

#[tokio::test]
async fn the_ledger_shows_its_postings_and_its_earlier_sums() {
    const ENTRIES: &str = "/api/v2/ledger/entries";
    let office = Office::open(Brand::Wechat).await;
    let shop = &office.shop;
    let balance = async |as_of: &str| shop.send(get(&format!("/api/v2/ledger/trial-balance?as_of={as_of}"))).await;
    office.sell().await;
    let (before, last) = (balance("").await.expect(200), office.list(ENTRIES).await.remove(0));
    tokio::time::sleep(Duration::from_millis(5)).await;

    // The wallet pays first, so the provider's payment is surplus and refunded.
    let (order_no, pay_no) = office.attempt().await;
    let callback = shop.fake.pay(&pay_no);
    shop.write(post("/api/v2/payments", json!({"order_no": order_no, "provider": "balance"}))).await.expect(201);
    shop.deliver(&callback).await;
    let of_order = shop.until(&format!("{ENTRIES}?order_no={order_no}"), |page| page["data"][2].is_object()).await;
    assert_eq!(of_order["data"][2]["legs"][0]["account_id"], office.buyer);
    assert_eq!(of_order["data"][0]["order_no"], order_no);

    let all = office.list(ENTRIES).await;
    assert_eq!((all.len(), json!(all[..3])), (5, of_order["data"].clone()));
    let cursor = text(&shop.send(get(&format!("{ENTRIES}?limit=2"))).await.expect(200)["next_cursor"]);
    assert_eq!(office.list(&format!("{ENTRIES}?cursor={cursor}")).await, all[2..]);
    assert_eq!(balance(&before["as_of_index"].to_string()).await.expect(200), before);
    assert_eq!(balance(&text(&last["time"])).await.expect(200)["accounts"], before["accounts"]);
    assert_eq!(balance("2001-01-01").await.expect(200)["accounts"], json!([]));
    for bad in ["soon", "-1", "99999999"] {
        balance(bad).await.problem(400, "VALIDATION_FAILED");
    }
    shop.send(get(&format!("{ENTRIES}?account=revenue"))).await.problem(400, "VALIDATION_FAILED");
    shop.account(1).await;
    let wallets = office.list("/api/v2/ledger/accounts").await.remove(0);
    assert!(wallets["type"] == "LIABILITY" && wallets["balance"] == -40_001, "{wallets}");
}
