//! The scenarios of the mock provider, and money that arrives late or twice.

use agora_api_providers::registry::ProviderRegistry;
use agora_connectors::{MockCallback, MockProvider};
use agora_domain::{
    Command, Currency, KeyRef, Money,
    payments::{PaymentCommand, PaymentReport},
    people::{Actor, Requester},
};
use futures_util::future::join_all;

use super::*;
use crate::tests::provider_bench::pass_minutes;

async fn shop_with_ten_seconds_to_pay() -> Bench {
    let bench = mock_shop().await;
    bench.write(patch("/api/v2/settings", 1, json!({"normal_order_overtime": "10s"}))).await.expect(200);
    bench
}

/// Submits a report as a lane does, without the checks of callbacks.
async fn report_paid(bench: &Bench, pay_no: &str, transaction_id: &str, minor: i64) {
    let (amount, paid_ms) = (Money::new(minor, Currency::CNY), bench.state.shop.wall_ms());
    let report = PaymentReport::Paid { transaction_id: transaction_id.into(), amount, paid_ms };
    let command = Command::Payment(PaymentCommand::Report { payment: pay_no.parse().unwrap(), report });
    let key = KeyRef { hash: bench.state.new_trace(), fingerprint: 0 };
    let request = agora_actors::WriteRequest { key, trace: 0, requester: Requester::of(Actor::Shop), command };
    bench.state.shop.submit(request, Instant::now() + Duration::from_secs(5)).await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn repeated_reordered_and_contradicting_callbacks_pay_an_order_once() {
    let bench = mock_shop().await;
    let prices = [1_000, 1_002, 1_004, 1_005, 1_009, 1_010, 1_011];
    for price in prices {
        let sale = Sale::of(&bench, price).await;
        let pay_no = sale.start("mock").await;
        let captured = reaches(&bench, &pay_no, "CAPTURED").await;
        check_fields(&captured, json!({"amount": money(price), "late": false, "surplus": false}));
        sleep(Duration::from_secs(5)).await;
        assert_eq!(payment(&bench, &pay_no).await, captured);
        assert_eq!(sale.status().await, "PAID");
    }
    assert_eq!(collected(&bench).await, prices.iter().sum::<i64>());
    assert_eq!(counted(&bench, r#"provider="mock",result="confirmed""#).await, 7);
    assert!(counted(&bench, "repeated").await >= 5);
    assert!(counted(&bench, r#"starts_total{dep="mock",result="failed""#).await >= 1);
}

#[tokio::test(start_paused = true)]
async fn a_declined_order_can_be_paid_in_another_way() {
    let bench = mock_shop().await;
    let sale = Sale::of(&bench, 1_001).await;
    assert!(reaches(&bench, &sale.start("mock").await, "FAILED").await["failure_reason"].is_string());
    assert_eq!(counted(&bench, r#"starts_total{dep="mock",result="answered""#).await, 1);
    assert_eq!(sale.status().await, "CREATED");
    check_fields(
        &sale.start_with(json!({"provider": "balance"})).await,
        json!({"status": "CAPTURED", "scene": "BALANCE"}),
    );
    assert_eq!((sale.status().await.as_str(), collected(&bench).await), ("PAID", 0));
}

#[tokio::test(start_paused = true)]
async fn the_query_after_five_minutes_finds_silent_payments_and_wrong_amounts() {
    let bench = mock_shop().await;
    let sales = join_all([1_006, 1_007, 1_008].map(|price| Sale::of(&bench, price))).await;
    let numbers = join_all(sales.iter().map(|sale| sale.start("mock"))).await;
    pass_minutes(4).await;
    assert_eq!(join_all(sales.iter().map(Sale::status)).await, ["PAYING"; 3]);
    assert_eq!((counted(&bench, "wrong_amount").await, counted(&bench, "wrong_currency").await), (1, 1));
    pass_minutes(1).await;
    sleep(Duration::from_secs(1)).await;
    assert_eq!(join_all(sales.iter().map(Sale::status)).await, ["PAID", "PAYING", "PAYING"]);
    for pay_no in &numbers[1..] {
        let calls = &payment(&bench, pay_no).await["calls"];
        assert!(calls["next_at"].is_null() && text(&calls["last_error"]).contains("another amount"), "{calls}");
    }
    assert_eq!(collected(&bench).await, 1_006);
}

#[tokio::test(start_paused = true)]
async fn a_late_payment_revives_its_order_or_is_refunded_if_the_goods_are_sold() {
    let bench = shop_with_ten_seconds_to_pay().await;
    let (kept, sold) = (Sale::of(&bench, 1_003).await, Sale::of(&bench, 2_003).await);
    let (late, surplus) = (kept.start("mock").await, sold.start("mock").await);
    reaches(&bench, &surplus, "CLOSED").await;
    assert_eq!(kept.status().await, "CANCELLED");
    bench.place(&bench.account(0).await, &[(&sold.sku, 1)]).await.expect(201);

    check_fields(&reaches(&bench, &late, "CAPTURED").await, json!({"late": true, "surplus": false}));
    check_fields(&reaches(&bench, &surplus, "REFUNDED").await, json!({"surplus": true, "refunded": money(2_003)}));
    assert_eq!([kept.status().await, sold.status().await], ["PAID", "CANCELLED"]);
    assert_eq!([bench.stock(&kept.sku).await, bench.stock(&sold.sku).await], [(1, 1, 0); 2]);
    assert_eq!(collected(&bench).await, 1_003);
}

#[tokio::test(start_paused = true)]
async fn money_for_a_cancelled_edited_or_paid_order_is_refunded() {
    let bench = mock_shop().await;
    let other = bench.sku("CUP", 500, 1).await;
    for (price, step, body, status) in [
        (1_006, "cancel", json!({}), "CANCELLED"),
        (2_006, "lines:edit", json!({"items": items(&[(&other, 1)])}), "CREATED"),
        (3_006, "pay", json!({"provider": "balance"}), "PAID"),
    ] {
        let sale = Sale::of(&bench, price).await;
        let pay_no = sale.start("mock").await;
        sale.step(step, body).await;
        assert_eq!(reaches(&bench, &pay_no, "REFUNDED").await["surplus"], true);
        assert_eq!((sale.status().await.as_str(), collected(&bench).await), (status, 0));
    }
}

#[tokio::test(start_paused = true)]
async fn simultaneous_reports_of_two_attempts_give_one_capture_and_one_refund() {
    let bench = mock_shop().await;
    let sale = Sale::of(&bench, 1_006).await;
    let numbers =
        [sale.start("mock").await, text(&sale.start_with(json!({"provider": "mock", "scene": "APP"})).await["pay_no"])];
    join_all(numbers.iter().cycle().take(10).map(|pay_no| report_paid(&bench, pay_no, pay_no, 1_006))).await;
    sleep(Duration::from_secs(5)).await;
    let refunds = bench.send(get("/api/v2/refunds")).await.expect(200);
    assert_eq!(refunds["data"].as_array().unwrap().len(), 1);
    assert_eq!((sale.status().await.as_str(), collected(&bench).await), ("PAID", 1_006));
}

#[tokio::test(start_paused = true)]
async fn money_counts_after_a_failure_but_one_transaction_pays_only_one_order() {
    let bench = mock_shop().await;
    for (price, status) in [(1_001, "PAID"), (2_001, "CREATED")] {
        let sale = Sale::of(&bench, price).await;
        let pay_no = sale.start("mock").await;
        reaches(&bench, &pay_no, "FAILED").await;
        report_paid(&bench, &pay_no, "same", price).await;
        assert_eq!((sale.status().await.as_str(), collected(&bench).await), (status, 1_001));
    }
    let letters = bench.send(get("/api/v2/lanes/dead-letters")).await.expect(200);
    assert_eq!(letters["data"][0]["last_error"], "transaction same already belongs to another payment");
}

#[tokio::test(start_paused = true)]
async fn an_attempt_expires_even_if_its_order_does_not() {
    let bench = shop_with_ten_seconds_to_pay().await;
    let sale = Sale::of(&bench, 1_003).await;
    sale.start("cash_on_delivery").await;
    let pay_no = sale.start("mock").await;
    sleep(Duration::from_secs(11)).await;
    assert_eq!(bench.write(act(&pay_no, "query")).await.expect(200)["status"], "CLOSED");
    assert_eq!(sale.status().await, "CONFIRMED");
}

#[tokio::test(start_paused = true)]
async fn a_payment_that_arrives_after_the_shipment_for_cash_is_refunded() {
    let bench = mock_shop().await;
    let sale = Sale::of(&bench, 1_003).await;
    sale.start("cash_on_delivery").await;
    let pay_no = sale.start("mock").await;
    sale.step("ship", json!({})).await;
    report_paid(&bench, &pay_no, "late", 1_003).await;
    assert_eq!(payment(&bench, &pay_no).await["surplus"], true);
    sale.step("confirm-payment", json!({"provider": "cash_on_delivery"})).await;
}

#[tokio::test(start_paused = true)]
async fn callbacks_of_the_mock_are_verified_like_real_ones() {
    let bench = mock_shop().await;
    let sale = Sale::of(&bench, 1_006).await;
    let (pay_no, now_ms) = (sale.start("mock").await, bench.state.shop.wall_ms());
    let event = json!({
        "type": "payment.succeeded", "pay_no": pay_no, "transaction_id": "1", "amount_minor": 1_006,
        "currency": "CNY", "paid_ms": now_ms,
    });
    let body = event.to_string();
    let sign = |at_ms, body: &str| bench.state.part::<ProviderRegistry>().mock().sign("1", at_ms, body.into());
    for (callback, status) in [
        (MockCallback { body: format!("{event:#}").into(), ..sign(now_ms, &body) }, 401),
        (MockCallback { headers: HeaderMap::new(), ..sign(now_ms, &body) }, 401),
        (MockProvider::new(b"another shop").sign("1", now_ms, body.clone().into()), 401),
        (sign(now_ms - 600_000, &body), 401),
        (sign(now_ms + 600_000, &body), 401),
        (sign(now_ms, "{"), 400),
        (sign(now_ms, &" ".repeat(300_000)), 413),
        (sign(now_ms, &body.replace(&pay_no, &sale.order_no)), 404),
        (sign(now_ms, &body), 200),
    ] {
        let mut request =
            ask(Method::POST, "/api/v2/callbacks/mock/mock").without("authorization").bytes(callback.body);
        for (name, value) in &callback.headers {
            request = request.header(name.as_str(), value.to_str().unwrap());
        }
        bench.send(request).await.expect(status);
        assert_eq!(sale.status().await, if status == 200 { "PAID" } else { "PAYING" });
    }
}
