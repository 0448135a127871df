//! Changes of an order's address.

use super::*;

fn to(region: Option<&str>) -> Value {
    json!({"address": {"country": "CN", "region": region, "name": "Ada", "phone": "1", "city": "Town", "line1": "Lake Road"}})
}

#[tokio::test(start_paused = true)]
async fn an_address_changes_if_the_price_stays_and_otherwise_by_the_decision_of_staff() {
    let sale = Sale::at_price(11_300).await;
    let rates = json!([{"country": "CN", "rate_ppm": 130_000}, {"country": "CN", "region": "CN-HI", "rate_ppm": 0}]);
    sale.change(Method::PUT, "config/tax", json!({"classes": [{"code": "standard", "rates": rates}]}))
        .await
        .expect(200);
    let zone = |region, fee| json!({"regions": [region], "first_fee_minor": fee});
    let method = sale.shipping_method(json!([zone("CN", 800), zone("CN-JS", 800), zone("CN-XZ", 2_000)])).await;
    for provider in ["mock", "cash_on_delivery"] {
        let order = sale.place(json!({"address": to(None)["address"], "shipping_method_id": method})).await;
        let order = sale.pay(&order, provider).await.expect(200);
        for region in ["CN-SH", "CN-JS"] {
            assert_eq!(sale.step(&order, "address", to(Some(region))).await.expect(200)["address"]["region"], region);
        }
        for other in [to(Some("CN-XZ")), to(Some("CN-HI")), json!({"address": {"country": "JP"}})] {
            sale.step(&order, "address", other).await.problem(409, "PRICE_CHANGED");
        }
        let mut far = to(Some("CN-XZ"));
        far["keep_price"] = json!(true);
        let moved = sale.step(&order, "address", far).await.expect(200);
        assert_eq!((&moved["address"]["region"], &moved["totals"]), (&json!("CN-XZ"), &order["totals"]));
        let next_door = json!({"address": {"country": "CN", "region": "CN-XZ", "line1": "Hill Road"}});
        sale.step(&order, "address", next_door).await.expect(200);
    }
}

#[tokio::test(start_paused = true)]
async fn free_shipping_keeps_the_price_wherever_it_applies() {
    let sale = Sale::at_price(1_000).await;
    sale.create("promotions", json!({"code": "FREE", "type": "FREE_SHIPPING"})).await;
    let zones = json!([
        {"regions": ["CN"], "first_fee_minor": 800},
        {"regions": ["CN-GS"], "first_fee_minor": 1_200},
        {"regions": ["CN-XZ"], "first_fee_minor": 800, "never_free": true},
    ]);
    let order = sale
        .place(json!({"address": to(None)["address"], "shipping_method_id": sale.shipping_method(zones).await}))
        .await;
    sale.step(&order, "address", to(Some("CN-GS"))).await.expect(200);
    sale.step(&order, "address", to(Some("CN-XZ"))).await.problem(409, "PRICE_CHANGED");
}

#[tokio::test(flavor = "multi_thread")]
async fn free_shipping_covers_a_dearer_place_only_by_the_decision_of_staff_once_the_shop_is_set_up() {
    let sale = Sale::start().await;
    sale.bench.set_up().await;
    sale.create("promotions", json!({"code": "FREE", "type": "FREE_SHIPPING"})).await;
    let zone = |region, fee| json!({"regions": [region], "first_fee_minor": fee});
    let method = sale.shipping_method(json!([zone("CN", 590), zone("CN-JS", 300), zone("CN-GS", 1_990)])).await;
    let order = sale.place(json!({"address": to(None)["address"], "shipping_method_id": method})).await;
    sale.pay(&order, "balance").await.expect(200);
    for region in ["CN-JS", "CN-SH"] {
        sale.step(&order, "address", to(Some(region))).await.expect(200);
    }
    let mut far = to(Some("CN-GS"));
    sale.step(&order, "address", far.clone()).await.problem(409, "PRICE_CHANGED");
    far["keep_price"] = json!(true);
    sale.step(&order, "address", far).await.expect(200);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_buyer_cannot_move_an_order_on_hold_or_decide_about_its_price() {
    let sale = Sale::start().await;
    let customer = json!({"email": "ada@example.com", "password": "a long password", "name": "Ada"});
    let as_buyer = with_bearer(text(&sale.create("auth/register", customer).await["access_token"]));
    let buyer = text(&sale.read("customers?q=ada@example.com").await["data"][0]["id"]);
    let order = sale.create("orders", order(&buyer, &[(&sale.sku, 1)])).await;
    sale.pay(&order, "mock").await.expect(200);
    let request = async |body| sale.bench.write(as_buyer(step(&order, "address", body))).await;
    let mut deciding = to(Some("CN-SH"));
    deciding["keep_price"] = json!(true);
    request(deciding).await.expect(403);
    sale.take(&order, "hold").await;
    request(to(Some("CN-SH"))).await.problem(409, "INVALID_TRANSITION");
    sale.step(&order, "address", to(Some("CN-JS"))).await.expect(200);
    sale.take(&order, "release").await;
    request(to(Some("CN-SH"))).await.expect(200);
}

/// Returns a paid order of three units at 1,000.
async fn shipped_for_free(sale: &Sale, method: &Value) -> Value {
    let fields = json!({"address": to(Some("CN-SH"))["address"], "shipping_method_id": method});
    let order = sale
        .create("orders", agora_api_base::response::schema::merge([order(&sale.buyer, &[(&sale.sku, 3)]), fields]))
        .await;
    sale.pay(&order, "balance").await.expect(200)
}

#[tokio::test(start_paused = true)]
async fn cancelled_units_earn_no_free_shipping_to_a_dearer_zone() {
    let sale = Sale::at_price(1_000).await;
    let zone = |region, fee, free| json!({"regions": [region], "first_fee_minor": fee, "free_over_minor": free});
    let method = sale.shipping_method(json!([zone("CN", 500, 1_000), zone("CN-XZ", 2_500, 3_000)])).await;
    let open = async |order: &Value, kind: &str| {
        let lines = json!([{"line_id": 1, "quantity": 2}]);
        sale.create("aftersales", json!({"order_no": order["order_no"], "type": kind, "lines": lines, "reason": "No"}))
            .await
    };
    let approve = async |case: &Value| {
        sale.bench
            .write(post(&format!("/api/v2/aftersales/{}/approve", text(&case["id"])), json!({})))
            .await
            .expect(200)
    };
    let move_far = async |order: &Value| sale.step(order, "address", to(Some("CN-XZ"))).await;

    let cancelled_first = shipped_for_free(&sale, &method).await;
    let case = open(&cancelled_first, "REFUND_ONLY").await;
    move_far(&cancelled_first).await.problem(409, "PRICE_CHANGED");
    assert_eq!(approve(&case).await["flags"], json!([]));
    move_far(&cancelled_first).await.problem(409, "PRICE_CHANGED");

    let moved_first = shipped_for_free(&sale, &method).await;
    move_far(&moved_first).await.expect(200);
    assert_eq!(open(&moved_first, "REFUND_ONLY").await["flags"], json!(["THRESHOLD_LOST"]));
}

/// Returns the replacement for a customer's order to CN-SH, and the customer's token.
async fn replacement_of_customer(sale: &Sale, zones: Value) -> (Value, String) {
    let customer = json!({"email": "ada@example.com", "password": "a long password", "name": "Ada"});
    let token = text(&sale.create("auth/register", customer).await["access_token"]);
    let mut request = order(&text(&sale.read("customers?q=ada@example.com").await["data"][0]["id"]), &[(&sale.sku, 1)]);
    request["shipping_method_id"] = json!(sale.shipping_method(zones).await);
    request["address"] = to(Some("CN-SH"))["address"].take();
    let order = sale.create("orders", request).await;
    sale.pay(&order, "mock").await.expect(200);
    sale.take(&order, "ship").await;
    let lines = json!([{"line_id": 1, "quantity": 1}]);
    let case = json!({"order_no": order["order_no"], "type": "EXCHANGE", "lines": lines, "reason": "No"});
    let approve = format!("/api/v2/aftersales/{}/approve", text(&sale.create("aftersales", case).await["id"]));
    let case = sale.bench.write(post(&approve, json!({}))).await.expect(200);
    (json!({"order_no": case["replacement_order_no"]}), token)
}

#[tokio::test(flavor = "multi_thread")]
async fn only_staff_move_a_replacement_to_a_dearer_zone() {
    let sale = Sale::start().await;
    let zone = |region, fee| json!({"regions": [region], "first_fee_minor": fee});
    let mut zones = json!([zone("CN", 500), zone("CN-JS", 300), zone("CN-XZ", 2_500), zone("CN-GS", 2_500)]);
    zones[3]["free_over_minor"] = json!(1);
    let (replacement, token) = replacement_of_customer(&sale, zones).await;
    let as_buyer = with_bearer(token);
    let move_to = async |region| sale.bench.write(as_buyer(step(&replacement, "address", to(Some(region))))).await;
    for region in ["CN-XZ", "CN-GS"] {
        move_to(region).await.problem(409, "PRICE_CHANGED");
    }
    for region in ["CN-JS", "CN-BJ"] {
        move_to(region).await.expect(200);
    }
    sale.step(&replacement, "address", to(Some("CN-XZ"))).await.expect(200);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_buyer_cannot_move_a_replacement_to_a_zone_that_had_a_higher_threshold_at_the_sale() {
    let sale = Sale::start().await;
    let zone = |region: &str, free: i64| json!({"regions": [region], "first_fee_minor": 500, "free_over_minor": free});
    let zones = json!([zone("CN", 1), zone("CN-JS", 1), zone("CN-XZ", 2)]);
    let (replacement, token) = replacement_of_customer(&sale, zones).await;
    let as_buyer = with_bearer(token);
    let move_to = async |region| sale.bench.write(as_buyer(step(&replacement, "address", to(Some(region))))).await;
    move_to("CN-XZ").await.problem(409, "PRICE_CHANGED");
    let template = format!("shipping-templates/{}", text(&sale.read("shipping-templates").await["data"][0]["id"]));
    sale.change(Method::PATCH, &template, json!({"zones": [zone("CN", 2)]})).await.expect(200);
    move_to("CN-XZ").await.problem(409, "PRICE_CHANGED");
    move_to("CN-JS").await.expect(200);
}

#[tokio::test(start_paused = true)]
async fn free_shipping_with_a_budget_pays_no_more_than_it_has_counted() {
    let sale = Sale::at_price(1_000).await;
    sale.create("promotions", json!({"code": "FREE", "type": "FREE_SHIPPING", "budget_minor": 1_000})).await;
    let zone = |region, fee| json!({"regions": [region], "first_fee_minor": fee});
    let method = sale.shipping_method(json!([zone("CN", 800), zone("CN-JS", 500), zone("CN-GS", 1_200)])).await;
    let order = sale.place(json!({"address": to(None)["address"], "shipping_method_id": method})).await;
    sale.step(&order, "address", to(Some("CN-JS"))).await.expect(200);
    sale.step(&order, "address", to(Some("CN-GS"))).await.problem(409, "PRICE_CHANGED");
}
