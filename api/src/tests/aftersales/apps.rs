//! The life of an order whose money an app collects.

use agora_fake_providers::FakeApp;

use super::*;

#[tokio::test(flavor = "multi_thread")]
async fn an_app_returns_what_it_has_collected_for_a_discounted_order_and_its_exchange() {
    let bench = Bench::with(crate::ApiConfig { webhooks_reach_private_networks: true, ..Default::default() }).await;
    let app = FakeApp::start();
    for (call, status) in [("payment.create", "PAID"), ("refund.create", "SUCCEEDED")] {
        app.answer(call, move |data| {
            (200, json!({"status": status, "transaction_id": data["pay_no"], "amount": data["amount"]}))
        });
    }
    let create = async |path: &str, body: Value| bench.write(post(&format!("/api/v2/{path}"), body)).await.expect(201);
    let created = create("apps", json!({"name": "Pay", "url": app.url(), "capabilities": ["PAYMENTS"]})).await;
    create("payment-methods", json!({"label": "Pay", "app_id": created["id"]})).await;
    create("promotions", json!({"code": "HALF", "type": "PERCENT", "off_bps": 5_000})).await;
    configure(&bench, "checkout", json!({"payment_methods": ["app_1"]})).await;
    let tax = json!({"classes": [{"code": "standard", "rates": [{"country": "CN", "rate_ppm": 130_000}]}]});
    bench.write(ask(Method::PUT, "/api/v2/config/tax").json(&tax).header("if-match", "*")).await.expect(200);

    let bought = Bought::unpaid(&bench, 1_000, json!({})).await;
    create("payments?wait=30s", json!({"order_no": bought.order_no, "provider": "app_1"})).await;
    bought.ship().await;
    let line = json!({"line_id": 1, "quantity": 1, "exchange_sku_id": bench.sku("LARGER", 1_300, 1).await});
    let case = bought.open("EXCHANGE", json!({"lines": [line]})).await;
    let replacement = bought.replacement(&case.walk("approve receive inspect").await);
    create("payments?wait=30s", json!({"order_no": replacement.order_no, "provider": "app_1"})).await;
    case.walk("ship-replacement").await;
    assert_eq!(bench.books().await["provider_clearing:app_1"], 1_300);

    for order in [&bought, &replacement] {
        order.return_one().await;
        let is_paid_back =
            |page: &Value| page["data"].as_array().unwrap().iter().all(|one| one["status"] == "SUCCEEDED");
        bench.until("/api/v2/refunds", is_paid_back).await;
    }
    let sent: i64 = app.calls("refund.create").iter().filter_map(|call| call["amount"]["amount"].as_i64()).sum();
    assert_eq!(sent, 1_300);
    assert_eq!(bench.books().await, json!({}));
}
