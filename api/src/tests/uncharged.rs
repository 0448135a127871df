//! Promise: goods priced 0 and shipping that was not charged are shown with their size.

use super::{audit::amount, sign_in::with, *};

async fn create(bench: &Bench, path: &str, body: Value) -> Value {
    bench.write(post(&format!("/api/v2/{path}"), body)).await.expect(201)
}

async fn weighing(bench: &Bench, code: &str, weight_g: u32, on_hand: u32) -> String {
    let variant = json!({"code": code, "price": money(1_000), "on_hand": on_hand, "weight_g": weight_g});
    let product = create(bench, "products", json!({"title": code, "status": "ACTIVE", "variants": [variant]})).await;
    text(&product["variants"][0]["sku_id"])
}

async fn bundle(bench: &Bench, set: &str, component: &str, quantity: u64) {
    let policy = ask(Method::PUT, &format!("/api/v2/skus/{set}/policy"));
    let policy = policy.json(&json!({"bundle": items(&[(component, quantity)])}));
    bench.write(policy.header("if-match", "*")).await.expect(200);
}

/// Creates a method with a fee for each kilogram, which is ten times as high outside China.
async fn method(bench: &Bench, code: &str, fee_minor: i64) -> Value {
    let zones = [("CN", fee_minor), ("*", fee_minor * 10)].map(|(region, fee)| {
        json!({"regions": [region], "first": 1_000, "first_fee_minor": fee, "step": 1_000, "step_fee_minor": fee})
    });
    let template = create(bench, "shipping-templates", json!({"code": code, "by": "WEIGHT", "zones": zones})).await;
    create(bench, "shipping-methods", json!({"code": code, "template_id": template["id"]})).await["id"].take()
}

fn to(country: &str) -> Value {
    json!({"country": country, "name": "Bo", "phone": "1", "city": "Town", "line1": "Road"})
}

async fn latest_changes(bench: &Bench, topic: &str) -> Vec<Value> {
    let page = get(&format!("/api/v2/audit?topic_in={topic}")).header("consistency", "linearizable");
    bench.send(page).await.expect(200)["data"][0]["changes"].as_array().unwrap().clone()
}

#[tokio::test(flavor = "multi_thread")]
async fn units_priced_zero_count_in_bundles_and_as_gifts() {
    let bench = Bench::start().await;
    let (cup, set) = (bench.sku("CUP", 0, 99).await, bench.sku("SET", 1, 0).await);
    let (customer, manager) = (bench.account(0).await, bench.signed_in_as("MANAGER").await);
    let units = async |topic| -> u64 {
        latest_changes(&bench, topic).await.iter().filter_map(|one| one["unpriced_units"].as_u64()).sum()
    };
    bundle(&bench, &set, &cup, 10).await;
    assert_eq!(units("prices").await, 10);
    bench.write(with(post("/api/v2/orders", order(&customer, &[(&set, 2)])), &manager)).await.expect(201);
    assert_eq!(units("money").await, 20);

    let gifts = json!([{"sku_id": cup, "quantity": 15, "value_minor": 1}]);
    create(&bench, "promotions", json!({"code": "CUPS", "type": "GIFT", "gifts": gifts})).await;
    assert_eq!(latest_changes(&bench, "prices").await[0]["offers"][0]["unpriced_units"], 15);
    bench.write(with(post("/api/v2/orders", order(&customer, &[(&set, 1)])), &manager)).await.expect(201);
    assert_eq!(units("money").await, 25);
}

#[tokio::test(flavor = "multi_thread")]
async fn shipping_is_valued_by_the_real_destination_and_contents() {
    let bench = Bench::start().await;
    let (tea, set) = (weighing(&bench, "TEA", 2_000, 99).await, weighing(&bench, "SET", 1, 0).await);
    bundle(&bench, &set, &tea, 5).await;
    let (parcel, pick_up) = (method(&bench, "PARCEL", 10).await, method(&bench, "PICK", 0).await);
    let (customer, manager) = (bench.account(99_000).await, bench.signed_in_as("MANAGER").await);
    let moved = json!({"address": to("FR"), "keep_price": true});
    for (sku, method, country, action, body, waived) in [
        (&tea, &parcel, "CN", "ship", json!({}), None),
        (&tea, &parcel, "CN", "address", moved, Some(180)),
        (&tea, &pick_up, "FR", "ship", json!({}), Some(200)),
        (&set, &parcel, "CN", "ship", json!({}), Some(90)),
    ] {
        let mut new = order(&customer, &[(sku, 1)]);
        (new["address"], new["shipping_method_id"]) = (to(country), method.clone());
        let number = text(&create(&bench, "orders", new).await["order_no"]);
        let step = |action: &str, body| post(&format!("/api/v2/orders/{number}/{action}"), body);
        bench.write(step("pay", json!({"provider": "balance"}))).await.expect(200);
        bench.write(with(step(action, body), &manager)).await.expect(200);
        let shown = bench.latest_amounts("money").await.into_iter().find(|one| one["kind"] == "SHIPPING_WAIVED");
        assert_eq!(shown, waived.map(|minor| amount("SHIPPING_WAIVED", minor)), "{action} {country}");
    }
    let mut new = order(&customer, &[(&tea, 1)]);
    new["address"] = to("FR");
    bench.write(with(post("/api/v2/orders", new), &manager)).await.expect(201);
    assert_eq!(bench.latest_amounts("money").await, [amount("SHIPPING_WAIVED", 200)]);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_parcel_of_an_order_without_a_method_is_listed_as_money() {
    let bench = Bench::start().await;
    let tea = weighing(&bench, "TEA", 2_000, 99).await;
    method(&bench, "PARCEL", 10).await;
    let (customer, manager) = (bench.account(99_000).await, bench.signed_in_as("MANAGER").await);
    let mut new = order(&customer, &[(&tea, 1)]);
    new["address"] = to("FR");
    let path = format!("/api/v2/orders/{}", text(&create(&bench, "orders", new).await["order_no"]));
    bench.write(post(&format!("{path}/pay"), json!({"provider": "balance"}))).await.expect(200);
    bench.write(with(post(&format!("{path}/ship"), json!({})), &manager)).await.expect(200);
    assert_eq!(bench.latest_amounts("money").await, [amount("SHIPPING_WAIVED", 200)]);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_address_that_staff_import_for_an_existing_customer_is_listed_as_money() {
    let bench = Bench::start().await;
    let manager = bench.signed_in_as("MANAGER").await;
    bench.import("?mode=customers", "Email,Name\nbo@example.com,Bo\n").await;
    let file = "Email,Name,Address,City,Postal code,Country\nbo@example.com,Bo,Weg 9,Berlin,10115,DE\n";
    let import = bench.write(with(super::imports::start("?mode=customers", file), &manager)).await.expect(202);
    bench.ended(&import).await;
    assert!(latest_changes(&bench, "money").await.iter().any(|one| one["after"]["addresses"].is_array()));
}

#[tokio::test(flavor = "multi_thread")]
async fn the_removal_or_refund_that_loses_free_shipping_shows_the_fee() {
    let bench = Bench::start().await;
    let methods = json!({"payment_methods": ["balance", "cash_on_delivery"]});
    let settings = ask(Method::PATCH, "/api/v2/config/checkout").json(&methods);
    bench.write(settings.header("if-match", "*")).await.expect(200);
    let (tea, customer) = (weighing(&bench, "TEA", 1, 99).await, bench.account(99_000).await);
    let zone = json!({
        "regions": ["*"], "first": 1_000, "first_fee_minor": 499, "step": 1_000, "step_fee_minor": 499,
        "free_over_minor": 3_000,
    });
    let template = create(&bench, "shipping-templates", json!({"code": "T", "by": "WEIGHT", "zones": [zone]})).await;
    let method = create(&bench, "shipping-methods", json!({"code": "POST", "template_id": template["id"]})).await;
    for provider in ["cash_on_delivery", "balance"] {
        let mut new = order(&customer, &[(&tea, 4)]);
        (new["address"], new["shipping_method_id"]) = (to("CN"), method["id"].clone());
        let number = text(&create(&bench, "orders", new).await["order_no"]);
        bench.write(post(&format!("/api/v2/orders/{number}/pay"), json!({"provider": provider}))).await.expect(200);
        for lost in [None, Some(499), None] {
            let lines = json!([{"line_id": 1, "quantity": 1}]);
            if provider == "balance" {
                create(&bench, "refunds", json!({"order_no": number, "lines": lines})).await;
            } else {
                let removal = post(&format!("/api/v2/orders/{number}/lines:remove"), json!({"lines": lines}));
                bench.write(removal).await.expect(200);
            }
            let shown = bench.latest_amounts("money").await.into_iter().find(|one| one["kind"] == "SHIPPING_WAIVED");
            assert_eq!(shown, lost.map(|minor| amount("SHIPPING_WAIVED", minor)), "{provider}");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_parcel_of_a_gift_for_a_service_shows_its_fee_and_flags_the_refund_of_the_service() {
    let bench = Bench::start().await;
    let bottle = weighing(&bench, "BOTTLE", 2_000, 9).await;
    let variant = json!({"code": "LESSON", "price": money(9_000), "on_hand": 9, "needs_shipping": false});
    let lesson =
        create(&bench, "products", json!({"title": "Lesson", "status": "ACTIVE", "variants": [variant]})).await;
    method(&bench, "PARCEL", 10).await;
    let gifts = json!([{"sku_id": bottle, "quantity": 1, "value_minor": 1_000}]);
    create(&bench, "promotions", json!({"code": "GIFT", "type": "GIFT", "gifts": gifts})).await;
    let (customer, manager) = (bench.account(99_000).await, bench.signed_in_as("MANAGER").await);
    let mut new = order(&customer, &[(&text(&lesson["variants"][0]["sku_id"]), 1)]);
    new["address"] = to("NO");
    let number = text(&create(&bench, "orders", new).await["order_no"]);
    bench.write(post(&format!("/api/v2/orders/{number}/pay"), json!({"provider": "balance"}))).await.expect(200);
    let parcel = json!({"order_no": number, "lines": [{"line_id": 2, "quantity": 1}], "carrier": "manual"});
    bench.write(with(post("/api/v2/shipments", parcel), &manager)).await.expect(201);
    assert!(bench.latest_amounts("money").await.contains(&amount("SHIPPING_WAIVED", 200)));

    let lines = json!([{"line_id": 1, "quantity": 1}]);
    let request = json!({"order_no": number, "type": "REFUND_ONLY", "lines": lines, "reason": "Not needed"});
    assert_eq!(create(&bench, "aftersales", request).await["flags"], json!(["THRESHOLD_LOST"]));
}
