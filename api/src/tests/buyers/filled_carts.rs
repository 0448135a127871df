//! Carts that are created with their contents, and the choice of the cheapest shipping method.

use agora_domain::time::{DAY_MS, Timestamp};

use super::*;
use crate::{LimitsConfig, tests::rules::create};

fn filled(body: Value) -> Ask {
    post("/api/v2/carts", body).without("authorization").from("203.0.113.1")
}

async fn method(bench: &Bench, code: &str, region: &str, fee_minor: i64) -> Value {
    let zone = json!({"regions": [region], "first": 1, "first_fee_minor": fee_minor});
    let template = json!({"code": code, "by": "QUANTITY", "zones": [zone]});
    let (_, template) = create(bench, "/api/v2/shipping-templates", template).await;
    let method = json!({"code": code, "name": code, "template_id": template});
    json!(create(bench, "/api/v2/shipping-methods", method).await.1)
}

/// Shopify/js-buy-sdk#69: the lines of a new cart were silently dropped.
#[tokio::test(flavor = "multi_thread")]
async fn a_guest_orders_in_two_requests_and_an_account_is_told_to_change_its_cart() {
    let (bench, tea) = open_shop().await;
    method(&bench, "AIR", "CN", 900).await;
    method(&bench, "POST", "CN", 300).await;
    create(&bench, "/api/v2/flash-sales", json!({"code": "FLASH", "sku_id": tea, "price_minor": 700, "quota": 5}))
        .await;
    let lines = items(&[(&tea, 1), (&tea, 1)]);
    let body = json!({"lines": lines, "email": "bo@example.com", "destination": address(), "cheapest_shipping": true});

    let cart = bench.send(filled(body.clone())).await.expect(201);
    assert_eq!(column(&cart["lines"], "quantity"), json!([2]));
    assert_eq!(cart["warnings"], json!([]));
    let expires_at: Timestamp = serde_json::from_value(cart["expires_at"].clone()).unwrap();
    assert!(expires_at.ms() > bench.state.shop.wall_ms() + 29 * DAY_MS);

    let order =
        json!({"cart_version": 1, "expected_total": money(1_700), "address": address(), "payment_provider": "mock"});
    Shopper::new(&bench, text(&cart["token"]), &cart).check_out(order).await.expect(201);

    let (ada, _) = Shopper::customer(&bench, "ada@example.com").await;
    ada.send(filled(body)).await.expect(400);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_new_cart_has_the_checks_and_limits_of_a_changed_one() {
    let limits = LimitsConfig { coupon_guesses_per_minute: 1, ..LimitsConfig::default() };
    let bench = Bench::with(ApiConfig { limits, ..ApiConfig::default() }).await;
    let tea = bench.sku("TEA", 100, 9).await;
    bench.write(patch(&format!("/api/v2/skus/{tea}"), 1, json!({"sellable": false}))).await.expect(200);
    let unknown = |number| json!({"sku_id": agora_domain::SkuId(agora_domain::Uid(number)).to_string(), "quantity": 1});

    for (body, status) in [
        (json!({"lines": items(&[(&tea, 1)])}), 409),
        (json!({"lines": [unknown(1)]}), 404),
        (json!({"lines": (1..=101).map(unknown).collect::<Value>()}), 400),
        (json!({"lines": items(&[(&tea, 0)])}), 400),
        (json!({"email": "ada@gmail"}), 400),
        (json!({"coupon_codes": ["A", "B", "C"]}), 201),
        (json!({"coupon_codes": ["D"]}), 429),
    ] {
        bench.send(filled(body).header("consistency", "bounded")).await.expect(status);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_cheapest_method_replaces_only_one_that_does_not_deliver() {
    let (bench, tea) = open_shop().await;
    let courier = method(&bench, "COURIER", "CN-33", 900).await;
    let post = method(&bench, "POST", "CN", 300).await;
    let guest = Shopper::guest(&bench).await;
    guest.put(&tea, 1).await;
    let to = |region: &str, cheapest: bool| {
        let destination = json!({"country": region[..2], "region": region});
        change(&guest.cart, json!({"destination": destination, "cheapest_shipping": cheapest}))
    };
    let selected = async |ask: Ask| guest.send(ask).await.expect(200)["shipping_method_id"].clone();

    assert_eq!(selected(to("US-CA", true)).await, Value::Null);
    assert_eq!(selected(to("CN-33", true).key("first")).await, post);
    selected(change(&guest.cart, json!({"shipping_method_id": courier}))).await;
    assert_eq!(selected(to("CN-33", true).header("consistency", "bounded")).await, courier);

    assert_eq!(selected(to("CN-33", true).key("first")).await, post, "a retry, which would select nothing now");
    assert_eq!(guest.send(to("CN-33", false).key("first")).await.json()["code"], "IDEMPOTENCY_KEY_REUSED");
    assert_eq!(selected(to("CN-11", true)).await, post);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_contents_of_a_new_cart_count_for_the_daily_amount() {
    let limits = LimitsConfig { cart_kib_per_day: 2, ..LimitsConfig::default() };
    let bench = Bench::with(ApiConfig { limits, ..ApiConfig::default() }).await;
    bench.set_up().await;
    let mut lines = Vec::new();
    for number in 0..12 {
        lines.push(json!({"sku_id": bench.sku(&format!("TEA-{number}"), 100, 1).await, "quantity": 1}));
    }

    bench.send(filled(json!({"lines": lines}))).await.expect(201);
    bench.send(filled(json!({}))).await.problem(429, "RATE_LIMITED");
}
