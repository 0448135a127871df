//! Lanes with a provider that fails: the breaker, dead letters, and the recovery.

use std::time::Duration;

use agora_domain::calls::FAILURES_MAX;
use agora_fake_providers::{Brand, Callback, Outage, RefundMode};
use serde_json::{Value, json};
use tokio::time::{self, Instant};

use super::{
    Bench, get, patch, post,
    provider_bench::{ProviderBench, pass_minutes, pausable_world},
    text,
};

const DEAD_LETTERS: &str = "/api/v2/lanes/dead-letters";

/// Places an order and starts its payment, without waiting for the provider.
async fn start_payment(shop: &Bench, sku: &str, provider: &str) -> Value {
    let order = shop.place(&shop.account(0).await, &[(sku, 1)]).await.expect(201);
    let body = json!({"order_no": order["order_no"], "provider": provider});
    shop.write(post("/api/v2/payments?wait=0s", body)).await.expect(201)
}

async fn until_status(shop: &Bench, payment: &Value, status: &str) -> Value {
    shop.until(&format!("/api/v2/payments/{}", text(&payment["pay_no"])), |payment| payment["status"] == status).await
}

/// Returns a payment that the buyer has paid at Stripe, which has sent no callback yet.
async fn paid_silently(shop: &ProviderBench, sku: &str) -> (Value, Callback) {
    let payment = until_status(shop, &start_payment(shop, sku, "stripe").await, "PENDING").await;
    let callback = shop.fake.pay(&text(&payment["pay_no"]));
    (payment, callback)
}

async fn refund_all(shop: &Bench, payment: &Value) -> String {
    text(
        &shop.write(post("/api/v2/refunds", json!({"order_no": payment["order_no"], "all": true}))).await.expect(201)["id"],
    )
}

async fn lane(shop: &Bench, name: &str) -> Value {
    let lanes = shop.send(get("/api/v2/lanes")).await.expect(200);
    lanes["data"].as_array().unwrap().iter().find(|lane| lane["name"] == name).unwrap().clone()
}

#[tokio::test]
async fn payments_beyond_the_configured_calls_wait() {
    let config = crate::ApiConfig { payment_calls_max: 2, ..Default::default() };
    let shop = ProviderBench::among(Brand::Stripe, config, pausable_world()).await;
    let (sku, before) = (shop.sku("TEA", 1_000, 5).await, shop.fake.requests());
    shop.fake.set_outage(Some(Outage::Silence));
    for _ in 0..5 {
        start_payment(&shop, &sku, "stripe").await;
    }
    shop.until("/api/v2/lanes", |_| shop.fake.requests() >= before + 2).await;
    let stripe = lane(&shop, "stripe").await;
    assert!(stripe["waiting"] == 3 && shop.fake.requests() == before + 2, "{stripe}");
}

#[tokio::test]
async fn an_outage_of_an_hour_delays_nothing_else_and_is_settled_after_it() {
    let shop = ProviderBench::in_world(Brand::Stripe, pausable_world()).await;
    let sku = shop.sku("TEA", 1_000, 100).await;
    let (unnoticed, _) = paid_silently(&shop, &sku).await;
    let (refunded, callback) = paid_silently(&shop, &sku).await;
    shop.deliver(&callback).await.expect(200);
    let mut abandoned = Vec::new();
    for _ in 0..40 {
        abandoned.push(until_status(&shop, &start_payment(&shop, &sku, "stripe").await, "PENDING").await);
    }

    shop.fake.set_outage(Some(Outage::ErrorPage));
    // A paused clock does not wait for sockets, so calls may also end by their timeout.
    time::pause();
    refund_all(&shop, &refunded).await;
    abandoned.push(start_payment(&shop, &sku, "stripe").await);
    let begun = Instant::now();
    until_status(&shop, &start_payment(&shop, &sku, "mock").await, "CAPTURED").await;
    assert!(begun.elapsed() < Duration::from_secs(1), "by the paused clock, another lane does not wait");
    pass_minutes(50).await;
    let index = shop.state.shop.read_local().unwrap().index();
    pass_minutes(10).await;
    // A day may have ended in this hour, which is then reconciled.
    let written = shop.send(get(&format!("/api/v2/changes?after={index}"))).await.expect(200);
    let is_quiet = written["data"].as_array().unwrap().iter().all(|event| event["aggregate"] == "reconciliation");
    assert!(is_quiet, "a known outage causes no writes: {written}");
    let stripe = lane(&shop, "stripe").await;
    assert!(stripe["breaker"] != "CLOSED" && stripe["dead_letters"] == 0, "{stripe}");
    assert!(stripe["waiting"].as_u64() >= Some(41) && stripe["failed"].as_u64() < Some(1_900), "{stripe}");

    time::resume();
    shop.fake.set_clock(shop.state.shop.wall_ms());
    shop.fake.set_outage(None);
    assert_eq!(until_status(&shop, &unnoticed, "CAPTURED").await["late"], true);
    until_status(&shop, &refunded, "REFUNDED").await;
    assert_eq!(shop.fake.refunded_minor(&text(&refunded["pay_no"])), 1_000);
    for payment in abandoned {
        let is_settled = |payment: &Value| payment["status"] == "CLOSED" && payment["calls"].is_null();
        shop.until(&format!("/api/v2/payments/{}", text(&payment["pay_no"])), is_settled).await;
    }
    assert_eq!(lane(&shop, "stripe").await["breaker"], "CLOSED");
}

#[tokio::test]
async fn a_call_that_keeps_failing_becomes_a_dead_letter_and_can_be_redelivered() {
    let shop = ProviderBench::in_world(Brand::Stripe, pausable_world()).await;
    let (payment, callback) = paid_silently(&shop, &shop.sku("TEA", 1_000, 1).await).await;
    shop.deliver(&callback).await.expect(200);
    let account = format!("/api/v2/payment-providers/{}", shop.account_id);
    shop.write(patch(&account, 1, json!({"status": "DISABLED"}))).await.expect(200);
    shop.make_keys_unreadable().await;
    let refund = refund_all(&shop, &payment).await;
    let wrong_amount = start_payment(&shop, &shop.sku("CUP", 1_007, 1).await, "mock").await;
    time::pause();
    pass_minutes(11).await;
    time::resume();

    let first = shop.send(get(&format!("{DEAD_LETTERS}?limit=1"))).await.expect(200);
    assert_eq!(first["data"][0]["id"], wrong_amount["id"]);
    let second = shop.send(get(&format!("{DEAD_LETTERS}?cursor={}", text(&first["next_cursor"])))).await.expect(200);
    assert!(second["data"][0]["id"] == refund && second["data"][0]["failures"] == FAILURES_MAX, "{second}");
    assert_eq!(shop.send(get(&format!("{DEAD_LETTERS}?lane=stripe"))).await.expect(200)["data"], second["data"]);
    let metrics = shop.send(get("/metrics")).await.body;
    for line in ["agora_lane_dead_letters{dep=\"stripe\"} 1", "agora_breaker_state{dep=\"stripe\"} 0"] {
        assert!(String::from_utf8_lossy(&metrics).contains(line), "{line}");
    }

    shop.write(patch(&account, 3, json!({"keys": shop.fake.keys()}))).await.expect(200);
    shop.write(post(&format!("{DEAD_LETTERS}/{refund}/redeliver"), json!({}))).await.expect(200);
    until_status(&shop, &payment, "REFUNDED").await;
    assert_eq!(lane(&shop, "stripe").await["dead_letters"], 0);
    shop.write(post(&format!("{DEAD_LETTERS}/nothing/redeliver"), json!({}))).await.expect(404);
}

#[tokio::test]
async fn a_provider_that_refuses_three_refunds_has_an_outage_until_it_accepts_a_call() {
    let shop = ProviderBench::start(Brand::Stripe).await;
    let sku = shop.sku("TEA", 1_000, 4).await;
    let refuses_all = || shop.state.metrics_page().contains(r#"agora_lane_refuses_all{dep="stripe"} 1"#);
    let mut payments = Vec::new();
    for _ in 0..3 {
        let (payment, callback) = paid_silently(&shop, &sku).await;
        shop.deliver(&callback).await.expect(200);
        payments.push(payment);
    }

    shop.fake.set_refunds(RefundMode::Refuse);
    for payment in &payments {
        assert!(!refuses_all());
        let path = format!("/api/v2/refunds/{}", refund_all(&shop, payment).await);
        shop.until(&path, |refund| refund["status"] == "FAILED").await;
    }
    assert!(refuses_all());
    assert_eq!(lane(&shop, "stripe").await["breaker"], "OPEN");
    assert!(shop.state.metrics_page().contains(r#"agora_breaker_state{dep="stripe"} 0"#));

    paid_silently(&shop, &sku).await;
    assert!(!refuses_all());
    assert_eq!(lane(&shop, "stripe").await["breaker"], "CLOSED");
}

#[tokio::test]
async fn a_refund_that_was_paid_by_hand_and_by_its_provider_counts_in_its_lane() {
    let shop = ProviderBench::start(Brand::Stripe).await;
    let (payment, callback) = paid_silently(&shop, &shop.sku("TEA", 1_000, 1).await).await;
    shop.deliver(&callback).await.expect(200);
    shop.fake.set_refunds(RefundMode::Pend);
    let path = format!("/api/v2/refunds/{}", refund_all(&shop, &payment).await);
    let number = text(&shop.until(&path, |refund| refund["status"] == "PROCESSING").await["payouts"][0]["refund_no"]);
    shop.deliver(&shop.fake.finish_refund(&number, false).unwrap()).await.expect(200);
    shop.write(post(&format!("{path}/confirm"), json!({"provider": "bank_transfer"}))).await.expect(200);
    shop.deliver(&shop.fake.finish_refund(&number, true).unwrap()).await.expect(200);
    assert_eq!(lane(&shop, "stripe").await["dead_letters"], 1);
}
