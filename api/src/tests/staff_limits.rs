//! After the setup, no member of staff gives goods away unnoticed, and an owner can still work alone.

use super::{sign_in::with, *};

async fn paid_order(bench: &Bench, sku: &str) -> String {
    let number = text(&bench.place(&bench.account(100_000).await, &[(sku, 1)]).await.expect(201)["order_no"]);
    bench.write(post(&format!("/api/v2/orders/{number}/pay"), json!({"provider": "balance"}))).await.expect(200);
    number
}

async fn change(bench: &Bench, path: &str, body: Value) {
    bench.write(ask(Method::PATCH, &format!("/api/v2/{path}")).json(&body).header("if-match", "*")).await.expect(200);
}

#[tokio::test(flavor = "multi_thread")]
async fn only_an_owner_waives_more_than_the_limits_of_the_setup() {
    let bench = Bench::start().await;
    let sku = bench.sku("POT", 50_000, 10).await;
    let buyer = bench.account(0).await;
    bench.set_up().await;
    assert!(bench.send(get("/api/v2/config/refunds")).await.expect(200)["refunds_daily_limit_minor"].is_i64());
    let manager = bench.signed_in_as("MANAGER").await;
    let owner = bench.signed_in_as("OWNER").await;

    let of_one_day = [(&manager, 1, 201); 4].into_iter().chain([(&manager, 1, 409)]);
    for (token, units, status) in [(&manager, 2, 409), (&owner, 5, 201)].into_iter().chain(of_one_day) {
        let gift = json!({"order": order(&buyer, &[(&sku, units)]), "discount": {"off_bps": 10_000, "reason": "Gift"}});
        bench.write(with(post("/api/v2/orders/manual", gift), token)).await.expect(status);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_owner_who_works_alone_refunds_above_the_limit_with_and_without_four_eyes() {
    let bench = Bench::start().await;
    let sku = bench.sku("POT", 60_000, 10).await;
    bench.set_up().await;
    let owner = bench.signed_in_as("OWNER").await;

    for four_eyes in [true, false] {
        change(&bench, "config/refunds", json!({"four_eyes": four_eyes})).await;
        let request = post("/api/v2/refunds", json!({"order_no": paid_order(&bench, &sku).await, "all": true}));
        let refund = bench.write(with(request, &owner)).await.expect(201);
        assert_eq!(refund["allowed_actions"], json!(["approve", "reject"]));

        let approve = post(&format!("/api/v2/refunds/{}/approve", text(&refund["id"])), json!({}));
        assert_eq!(bench.write(with(approve, &owner)).await.expect(200)["status"], "SUCCEEDED");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_order_at_a_price_that_was_far_too_low_is_a_task_until_it_is_shipped() {
    let bench = Bench::start().await;
    let sku = bench.sku("POT", 10_000, 10).await;
    let set_price = async |minor: i64| change(&bench, &format!("skus/{sku}"), json!({"price": money(minor)})).await;
    let tasks = async || bench.send(get("/api/v2/reports/tasks").header("consistency", "leader")).await.expect(200);
    set_price(5_000).await;
    paid_order(&bench, &sku).await;

    set_price(1).await;
    let number = paid_order(&bench, &sku).await;
    assert_eq!(tasks().await["underpriced"], 1);
    set_price(10_000).await;
    let listed = tasks().await;
    assert_eq!(listed["underpriced"], 1);
    let expected = json!({"order_no": number, "price": money(1), "usual_price": money(10_000)});
    super::rules::check_fields(&listed["underpriced_orders"][0], expected);

    bench.write(post(&format!("/api/v2/orders/{number}/ship"), json!({}))).await.expect(200);
    assert!(tasks().await["underpriced"].is_null());
}

#[tokio::test(flavor = "multi_thread")]
async fn refunds_beyond_the_daily_limit_of_staff_wait_for_approval() {
    let bench = Bench::start().await;
    let sku = bench.sku("POT", 40_000, 10).await;
    change(&bench, "config/refunds", json!({"refunds_daily_limit_minor": 70_000})).await;
    let manager = bench.signed_in_as("MANAGER").await;
    let owner = bench.signed_in_as("OWNER").await;

    for (token, status) in
        [(&manager, "SUCCEEDED"), (&manager, "REQUESTED"), (&owner, "SUCCEEDED"), (&owner, "SUCCEEDED")]
    {
        let body = json!({"order_no": paid_order(&bench, &sku).await, "all": true});
        for path in ["/api/v2/refunds?dry_run=true", "/api/v2/refunds"] {
            assert_eq!(bench.write(with(post(path, body.clone()), token)).await.expect(201)["status"], status);
        }
    }

    let number = paid_order(&bench, &sku).await;
    bench.write(post(&format!("/api/v2/orders/{number}/ship"), json!({}))).await.expect(200);
    let lines = json!([{"line_id": 1, "quantity": 1}]);
    let case = json!({"order_no": number, "type": "RETURN_REFUND", "reason": "Dent", "lines": lines});
    let id = text(&bench.write(post("/api/v2/aftersales", case)).await.expect(201)["id"]);
    let step = |name: &str, body: Value| post(&format!("/api/v2/aftersales/{id}/{name}"), body);
    for (name, body) in [("approve", json!({})), ("receive", json!({})), ("inspect", json!({"disposition": "GOOD"}))] {
        bench.write(step(name, body)).await.expect(200);
    }
    let case = bench.write(with(step("refund", json!({})), &manager)).await.expect(200);
    assert_eq!(case["refunds"][0]["status"], "REQUESTED");
}
