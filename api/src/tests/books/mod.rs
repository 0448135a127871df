//! Checks of the books. Every test of the API ends with one, so a false alarm fails the test that causes it.

mod damaged_rows;
mod lives;
mod routes;

use std::time::Duration;

use agora_actors::ReadView;
use agora_domain::{
    Currency, Money, Transaction,
    ledger::{LedgerAccount, transfer},
    time::{DAY_MS, HOUR_MS, Timestamp},
    transaction::Outcome,
};
use tokio::time::{advance, sleep};

use super::*;

const CHECKS: &str = "/api/v2/ledger/checks";

impl Drop for Bench {
    fn drop(&mut self) {
        if !std::thread::panicking() {
            self.assert_books_agree();
        }
    }
}

impl Bench {
    /// Ends a test that has damaged the books on purpose.
    pub(super) fn end_with_differences(self, count: u64) {
        assert_eq!(self.state.shop.read_local().unwrap().check_books().unwrap().difference_count, count);
        std::mem::forget(self);
    }

    fn assert_books_agree(&self) {
        // Some tests stop the shop or break its disk.
        let Ok(view) = ReadView::of(self.state.shop.cluster().rows().as_ref()) else { return };
        assert_eq!(view.check_books().unwrap().differences, [], "the books differ at index {}", view.index());
    }
}

pub(super) async fn check(bench: &Bench) -> Value {
    let id = text(&bench.write(post(CHECKS, json!({}))).await.expect(202)["id"]);
    bench.until(&format!("{CHECKS}/{id}"), |check| check["status"] != "RUNNING").await
}

/// Commits a balanced posting without an order, as a faulty flow would.
async fn book_revenue(bench: &Bench, minor: i64) {
    let legs = transfer(LedgerAccount::Cash, LedgerAccount::SalesRevenue, Money::new(minor, Currency::CNY)).into();
    let faulty = Transaction { key: None, trace: 0, decided_at: 0, changes: vec![], legs, outcome: Outcome::None };
    let journal = bench.state.shop.cluster().journal();
    let reign = journal.reign_watch().wait_for(Option::is_some).await.unwrap().unwrap().number;
    journal.propose(reign, agora_storage::codec::encode(&faulty).into()).unwrap().await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn a_difference_is_stored_counted_and_reported_to_staff() {
    let notifications = crate::NotificationsConfig { preview: true, private_networks: false };
    let bench = Bench::with(ApiConfig { notifications, ..ApiConfig::default() }).await;
    bench.write(post("/api/v2/notification-channels", json!({"service": "PREVIEW", "name": "Mail"}))).await.expect(201);
    let (_, password) = bench.staff("finance@shop.example", "FINANCE").await;
    let token = bench.sign_in("finance@shop.example", &password).await.0;
    let (sku, account) = (bench.sku("TEA", 100, 5).await, bench.account(0).await);
    let (busy, ()) = tokio::join!(check(&bench), bench.place_and_cancel_hundred(&account, &sku));
    assert_eq!(busy["status"], "MATCHED");
    bench.write(post(CHECKS, json!({"repair": true}))).await.expect(400);

    book_revenue(&bench, 7).await;
    let found = check(&bench).await;
    assert_eq!((&found["status"], &found["result"]["checked"]["orders"]), (&json!("DIFFERENCES"), &json!(100)));
    rules::check_fields(&found["result"]["differences"][0], json!({"rule": "REVENUE", "found": 7, "expected": 0}));
    let metrics = async || String::from_utf8_lossy(&bench.send(get("/metrics")).await.body).into_owned();
    assert!(metrics().await.contains("\nagora_books_differences 1\n"));
    for waits in 0.. {
        let inbox = bench.send(sign_in::with(get("/api/v2/me/inbox"), &token)).await.expect(200);
        if inbox.to_string().contains(&format!("#/books/{}", text(&found["id"]))) {
            break;
        }
        assert!(waits < 3_000, "{inbox}");
        sleep(Duration::from_millis(20)).await;
    }

    book_revenue(&bench, -7).await;
    assert_eq!(check(&bench).await["status"], "MATCHED");
    assert!(metrics().await.contains("\nagora_books_differences 0\n"));
    let chain = bench.send(post("/api/v2/cluster/audit-chain/verify", json!({}))).await.expect(200);
    assert!(chain["ok"] == true && chain["entries"].as_u64() > Some(5), "{chain}");
}

#[tokio::test(start_paused = true)]
async fn the_books_are_checked_once_a_night_in_the_zone_of_the_shop() {
    let bench = Bench::with_paused_clock().await;
    let zone = ask(Method::PATCH, "/api/v2/settings").json(&json!({"time_zone": "Asia/Tokyo"}));
    bench.write(zone.header("if-match", "*")).await.expect(200);
    for _ in 0..2 * 53 {
        advance(Duration::from_secs(30 * 60)).await;
        sleep(Duration::from_secs(1)).await;
    }
    let checks = bench.send(get(CHECKS)).await.expect(200)["data"].take();
    let local_ms =
        |check: &Value| serde_json::from_value::<Timestamp>(check["created_at"].clone()).unwrap().ms() + 9 * HOUR_MS;
    let times: Vec<i64> = checks.as_array().unwrap().iter().map(local_ms).collect();
    assert!(times.len() >= 2 && times.iter().all(|ms| ms % DAY_MS / HOUR_MS == 3), "{checks}");
    assert!(times.windows(2).all(|pair| pair[0] / DAY_MS == pair[1] / DAY_MS + 1), "{checks}");
    rules::check_fields(&checks[1], json!({"status": "MATCHED", "started_by": null}));
}

#[tokio::test(flavor = "multi_thread")]
async fn revenue_that_the_reports_lack_is_a_difference() {
    let bench = Bench::start().await;
    bench.until("/api/v2/reports/sales", |report| report["building"] == false).await;
    book_revenue(&bench, 7).await;
    let expected = json!({"rule": "REPORTED_SALES", "subject": "sales_revenue", "found": 0, "expected": 7});
    rules::check_fields(&check(&bench).await["result"]["differences"][1], expected);

    book_revenue(&bench, -7).await;
    rules::check_fields(&check(&bench).await["result"], json!({"difference_count": 0, "reports_compared": true}));
}
