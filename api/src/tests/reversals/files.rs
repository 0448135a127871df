//! Reversals without a callback, which a reconciliation finds.

use agora_fake_providers::RefundMode;
use agora_raft::Clock;

use super::*;

const PATH: &str = "/api/v2/reconciliations";

/// Starts a shop at 04:00 UTC, far from the midnight of every provider.
pub(super) async fn office(brand: Brand) -> ProviderBench {
    let (world, clock) = reconciliations::world_at_dawn();
    let shop = ProviderBench::in_world(brand, world).await;
    shop.fake.set_clock(clock.wall_ms());
    shop
}

/// Returns the path of the reconciliation and its result.
pub(super) async fn compare(shop: &Bench, provider: &str, field: &str, value: &str) -> (String, Value) {
    let started = shop.write(post(PATH, json!({"provider": provider, field: value}))).await.expect(202);
    let path = format!("{PATH}/{}", text(&started["id"]));
    let result = shop.until(&path, |day| day["status"] != "RUNNING").await;
    (path, result)
}

pub(super) async fn upload(shop: &ProviderBench, path: &str) -> Value {
    let file = shop.fake.day_file(&shop.fake.today());
    shop.write(ask(Method::POST, &format!("{path}/file")).bytes(file)).await.expect(200)
}

/// Returns the suggested action of each difference, with the path that resolves it.
pub(super) async fn differences(shop: &Bench, path: &str) -> Vec<(String, String)> {
    let page = shop.send(get(&format!("{path}/differences?status=OPEN"))).await.expect(200);
    let describe =
        |one: &Value| (text(&one["suggested_action"]), format!("{path}/differences/{}/resolve", text(&one["id"])));
    page["data"].as_array().unwrap().iter().map(describe).collect()
}

#[tokio::test]
async fn a_day_does_not_match_until_its_refund_is_booked() {
    for brand in Brand::ALL {
        let shop = office(brand).await;
        let sale = Sale::paid(&shop, brand).await;
        let (_, late_callback) = shop.fake.refund_in_dashboard(&sale.pay_no, 1_000);
        let (path, _) = compare(&shop, brand.name(), "date", "today").await;
        assert_eq!(upload(&shop, &path).await["status"], "DIFFERENCES");
        let [(action, resolve)] = &differences(&shop, &path).await[..] else { panic!("{brand:?}") };
        assert_eq!(action, "BOOK_REFUND");
        shop.write(post(resolve, json!({"note": "Known"}))).await.expect(200);
        for day in [shop.send(get(&path)).await.expect(200), upload(&shop, &path).await] {
            assert!(day["status"] == "DIFFERENCES" && day["unbooked_differences"] == 1, "{day}");
        }
        for _ in 0..2 {
            assert!(shop.write(post(resolve, json!({"book": true}))).await.expect(200)["reversal_id"].is_string());
        }
        assert_eq!(shop.send(get(&path)).await.expect(200)["status"], "MATCHED");
        if Brand::REPORTING_REFUNDS.contains(&brand) {
            sale.deliver(&late_callback.unwrap()).await;
        }
        let day = upload(&shop, &path).await;
        let totals = &day["result"]["totals"][0];
        assert!(day["status"] == "MATCHED" && totals["local"] == totals["remote"], "{day}");
        assert_eq!(
            (sale.state().await.as_str(), other_books(&shop).await),
            ("ON_HOLD 1000", json!({"sales_revenue": -4_000}))
        );
    }
}

#[tokio::test]
async fn a_pending_refund_of_the_shop_is_no_difference_in_a_file_without_metadata() {
    let shop = office(Brand::Stripe).await;
    let sale = Sale::paid(&shop, Brand::Stripe).await;
    shop.fake.set_refunds(RefundMode::Pend);
    sale.refund(json!({"amount": money(1_000)})).await.expect(201);
    let number = text(&sale.refund_reaches("PROCESSING").await["payouts"][0]["refund_no"]);
    let (path, _) = compare(&shop, "stripe", "date", "today").await;
    let with_metadata = upload(&shop, &path).await;
    let file = String::from_utf8(shop.fake.day_file(&shop.fake.today())).unwrap();
    assert!(file.contains(&number), "{file}");
    let without = ask(Method::POST, &format!("{path}/file")).bytes(file.replace(&number, "").into_bytes());
    assert_eq!(shop.write(without).await.expect(200)["status"], with_metadata["status"]);
    assert!(differences(&shop, &path).await.iter().all(|(action, _)| action != "BOOK_REFUND"));
}

#[tokio::test]
async fn a_dispute_and_its_win_are_booked_from_the_file_in_either_order() {
    for is_reversed in [false, true] {
        let shop = office(Brand::Stripe).await;
        let sale = Sale::paid(&shop, Brand::Stripe).await;
        shop.fake.dispute(&sale.pay_no, "won");
        let (path, _) = compare(&shop, "stripe", "date", "today").await;
        let mut found = differences(&shop, &path).await;
        assert_eq!(found.iter().map(|(action, _)| action).collect::<Vec<_>>(), ["BOOK_DISPUTE", "BOOK_WON_DISPUTE"]);
        found.rotate_left(is_reversed.into());
        for (_, resolve) in found {
            shop.write(post(&resolve, json!({"book": true}))).await.expect(200);
        }
        let (_, day) = compare(&shop, "stripe", "date", "today").await;
        assert!(day["status"] == "MATCHED" && day["result"]["matched"] == 3, "{day}");
        assert_eq!(other_books(&shop).await, json!({"sales_revenue": -5_000}));
    }
}

#[tokio::test]
async fn a_lost_dispute_returns_the_part_that_was_refunded_before() {
    for has_callback in [true, false] {
        let shop = office(Brand::Stripe).await;
        let sale = Sale::paid(&shop, Brand::Stripe).await;
        sale.refund(json!({"amount": money(2_000)})).await.expect(201);
        sale.refund_reaches("SUCCEEDED").await;
        sale.deliver(&shop.fake.dispute(&sale.pay_no, "needs_response")).await;
        let lost = shop.fake.dispute(&sale.pay_no, "lost");
        if has_callback {
            sale.deliver(&lost).await;
        }
        let (path, _) = compare(&shop, "stripe", "date", "today").await;
        for (action, resolve) in differences(&shop, &path).await {
            assert_eq!(action, "BOOK_WON_DISPUTE");
            shop.write(post(&resolve, json!({"book": true}))).await.expect(200);
        }
        sale.deliver(&lost).await;
        assert_eq!(compare(&shop, "stripe", "date", "today").await.1["status"], "MATCHED");
        let dispute = sale.listed("reversals").await.remove(0);
        assert!(dispute["status"] == "LOST" && dispute["won_minor"] == 2_000, "{dispute}");
        assert_eq!(other_books(&shop).await, json!({}));
    }
}

#[tokio::test]
async fn a_window_books_a_refund_or_does_not_match() {
    for brand in Brand::REPORTING_REFUNDS {
        let shop = office(brand).await;
        let sale = Sale::paid(&shop, brand).await;
        shop.fake.refund_in_dashboard(&sale.pay_no, 2_000);
        shop.fake.refund_in_dashboard(&sale.pay_no, 3_000);
        let (window, result) = compare(&shop, brand.name(), "window", "1h").await;
        let (path, _) = compare(&shop, brand.name(), "date", "today").await;
        upload(&shop, &path).await;
        if brand == Brand::Wechat {
            assert_eq!((text(&result["status"]), sale.state().await), ("DIFFERENCES".into(), "ON_HOLD 0".into()));
            sale.refund(json!({"all": true, "to": "WALLET"})).await.problem(409, "PAYMENT_DISPUTED");
            let unknown = differences(&shop, &window).await.remove(0).1;
            shop.write(post(&unknown, json!({"book": true}))).await.problem(409, "INVALID_TRANSITION");
            for (_, resolve) in differences(&shop, &path).await {
                shop.write(post(&resolve, json!({"book": true}))).await.expect(200);
            }
            assert_eq!(sale.listed("reversals").await.len(), 2);
        } else {
            assert_eq!(result["status"], "MATCHED", "{result}");
        }
        assert_eq!(upload(&shop, &path).await["status"], "MATCHED", "{brand:?}");
        assert_eq!((sale.state().await.as_str(), other_books(&shop).await), ("CANCELLED 5000", json!({})));
    }
}

#[tokio::test]
async fn a_refund_with_a_number_that_the_shop_has_not_issued_is_booked() {
    let shop = office(Brand::Stripe).await;
    let sale = Sale::paid(&shop, Brand::Stripe).await;
    sale.refund(json!({"amount": money(100)})).await.expect(201);
    let own = text(&sale.refund_reaches("SUCCEEDED").await["payouts"][0]["refund_no"]);
    shop.fake.refund_with_number(&sale.pay_no, "whatever", 1_000);
    compare(&shop, "stripe", "window", "1h").await;
    assert_eq!(sale.state().await, "ON_HOLD 1100");
    shop.fake.refund_with_number(&sale.pay_no, &own.replace("P0R0", "P0R7"), 500);
    assert_eq!(sale.query().await["refunded"], money(1_600));
    assert_eq!(sale.listed("reversals").await.len(), 2);
}

#[tokio::test]
async fn a_number_that_is_paid_or_was_never_sent_hides_no_refund() {
    for to in ["ORIGINAL", "WALLET"] {
        let shop = office(Brand::Stripe).await;
        let sale = Sale::paid(&shop, Brand::Stripe).await;
        sale.refund(json!({"amount": money(100), "to": to})).await.expect(201);
        // The second number is that of the refund which books the first copy.
        for state in ["ON_HOLD 200", "ON_HOLD 300"] {
            let number = text(&sale.refund_reaches("SUCCEEDED").await["payouts"][0]["refund_no"]);
            shop.fake.refund_with_number(&sale.pay_no, &number, 100);
            compare(&shop, "stripe", "window", "1h").await;
            assert_eq!(sale.state().await, state, "{to}");
        }
        assert_eq!(compare(&shop, "stripe", "date", "today").await.1["status"], "MATCHED", "{to}");
    }
}

#[tokio::test]
async fn a_refund_that_was_paid_before_its_approval_is_not_booked_twice() {
    let shop = office(Brand::Stripe).await;
    let limit = ask(Method::PATCH, "/api/v2/config/refunds").json(&json!({"approval_above_minor": 0}));
    shop.write(limit.header("if-match", "*")).await.expect(200);
    let (sale, approver) = (Sale::paid(&shop, Brand::Stripe).await, shop.signed_in_as("FINANCE").await);
    let requested = sale.refund(json!({"amount": money(1_000)})).await.expect(201);
    shop.fake.refund_with_number(&sale.pay_no, &text(&requested["payouts"][0]["refund_no"]), 1_000);
    assert_eq!(sale.query().await["refunded"], money(1_000));

    let path = format!("/api/v2/refunds/{}", text(&requested["id"]));
    let approve = post(&format!("{path}/approve"), json!({}));
    shop.write(crate::tests::sign_in::with(approve, &approver)).await.expect(200);
    let refund = shop.until(&path, |refund| refund["status"] != "APPROVED").await;
    assert!(refund["status"] == "FAILED" && refund["unsent"].is_null(), "{refund}");
    assert_eq!(other_books(&shop).await["refund_clearing"], -1_000);
    assert_eq!(compare(&shop, "stripe", "date", "today").await.1["status"], "MATCHED");
}

#[tokio::test]
async fn a_window_is_provisional_if_its_queries_cannot_show_every_refund() {
    for brand in Brand::ALL {
        let shop = office(brand).await;
        let sale = Sale::paid(&shop, brand).await;
        shop.fake.refund_in_dashboard(&sale.pay_no, 2_000);
        let (_, window) = compare(&shop, brand.name(), "window", "1h").await;
        assert_eq!(window["provisional"], brand.is_chinese(), "{window}");
        let is_booked = sale.state().await == "ON_HOLD 2000";
        assert!(is_booked || window["provisional"] == true, "{window}");
    }
}

#[tokio::test]
async fn a_provisional_day_is_not_final_and_hides_no_refund_of_its_file() {
    for brand in [Brand::Wechat, Brand::Alipay] {
        let shop = office(brand).await;
        let sale = Sale::paid(&shop, brand).await;
        let (path, _) = compare(&shop, brand.name(), "date", "today").await;
        let day = upload(&shop, &path).await;
        assert!(day["status"] == "MATCHED" && day["provisional"] == true, "{day}");
        assert!(day["next_at"].is_string() && day["can_close"] == false, "{day}");
        shop.fake.refund_in_dashboard(&sale.pay_no, 2_000);
        assert_eq!(upload(&shop, &path).await["status"], "DIFFERENCES");
    }
}

#[tokio::test]
async fn the_statement_of_the_mock_lists_its_reversals() {
    let shop = office(Brand::Stripe).await;
    let sale = Sale::begin(&shop, "mock").await;
    shop.until(&sale.path(), |order| order["status"] == "PAID").await;
    for (name, status) in [("a", "REFUNDED"), ("b", "OPEN"), ("b", "WON")] {
        let body = json!({"provider_ref": name, "status": status, "amount": money(100)});
        shop.write(post(&format!("/api/v2/payments/{}/reversals", sale.pay_no), body)).await.expect(200);
    }
    tokio::time::sleep(std::time::Duration::from_millis(50)).await;
    let (_, day) = compare(&shop, "mock", "date", "today").await;
    assert!(day["status"] == "MATCHED" && day["result"]["matched"] == 4, "{day}");
}

#[tokio::test]
async fn a_pending_refund_of_the_shop_is_not_booked_from_a_file_that_lacks_its_number() {
    let shop = office(Brand::Stripe).await;
    let sale = Sale::paid(&shop, Brand::Stripe).await;
    shop.fake.set_refunds(agora_fake_providers::RefundMode::Pend);
    sale.refund(json!({"amount": money(1_000)})).await.expect(201);
    let refund_no = text(&sale.refund_reaches("PROCESSING").await["payouts"][0]["refund_no"]);
    let (path, _) = compare(&shop, "stripe", "date", "today").await;
    let file = String::from_utf8(shop.fake.day_file(&shop.fake.today())).unwrap();
    assert!(file.contains(&refund_no), "{file}");
    shop.write(ask(Method::POST, &format!("{path}/file")).bytes(file.replace(&refund_no, ""))).await.expect(200);
    for (_, resolve) in differences(&shop, &path).await.iter().filter(|(action, _)| action == "BOOK_REFUND") {
        shop.write(post(resolve, json!({"book": true}))).await.expect(200);
    }
    assert_eq!((sale.listed("refunds").await.len(), sale.listed("reversals").await.len()), (1, 0));
}
