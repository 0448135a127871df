//! Promise: staff read a printed code that anybody could spend only if they may print it.

use super::*;

async fn set_four_eyes(bench: &Bench, is_on: bool) {
    let settings = change("/api/v2/config/refunds", json!({"four_eyes": is_on}));
    bench.write(settings.header("if-match", "*")).await.expect(200);
}

/// Returns a shop with `four_eyes`, a SKU, and a printed code of the batch `CARD`.
async fn shop_with_code() -> (Bench, String, String) {
    let (bench, sku) = open_shop().await;
    set_four_eyes(&bench, true).await;
    let promotion = json!({"code": "CARD", "type": "FIXED", "off_minor": 500, "needs_coupon": true});
    let promotion = bench.write(post("/api/v2/promotions", promotion)).await.expect(201);
    let batch = json!({"code": "CARD", "promotion_id": promotion["id"], "print": 1});
    bench.write(post("/api/v2/coupons/batches", batch)).await.expect(201);
    let code = text(&bench.send(get("/api/v2/coupons")).await.expect(200)["data"][0]["code"]);
    (bench, sku, code)
}

async fn enter(buyer: &Shopper<'_>, sku: &str, codes: Value) {
    buyer.put(sku, 1).await;
    buyer.send(change(&buyer.cart, json!({"coupon_codes": codes}))).await.expect(200);
}

/// Lets a manager reset the password of `bo@example.com`, and signs in again.
async fn after_reset<'a>(buyer: Shopper<'a>, account: &str) -> Shopper<'a> {
    let bench = buyer.bench;
    let reset = post(&format!("/api/v2/customers/{account}/reset-password"), json!({}));
    let reset = bench.write(with(reset, &bench.signed_in_as("MANAGER").await)).await.expect(200);
    let sign_in =
        post("/api/v2/auth/customer/login", json!({"email": "bo@example.com", "password": reset["password"]}));
    let token = text(&bench.send(sign_in.without("authorization")).await.expect(200)["access_token"]);
    Shopper { token, ..buyer }
}

/// Whether a response has the end of a code, in any case.
async fn shows(bench: &Bench, token: &str, path: &str, code: &str) -> bool {
    let got = bench.send(with(get(path), token)).await;
    assert_eq!(got.status, 200, "{path}");
    String::from_utf8_lossy(&got.body).to_ascii_uppercase().contains(&code[code.len() - 8..])
}

#[tokio::test(flavor = "multi_thread")]
async fn a_code_is_masked_in_any_spelling() {
    let (bench, sku, code) = shop_with_code().await;
    let (guest, manager) = (Shopper::guest(&bench).await, bench.signed_in_as("MANAGER").await);
    let (first, second) = (&code[5..13], &code[14..]);
    let spellings = json!([&code[5..], format!("my {first} {second}"), format!("KARD_{first}{second}"), second]);
    enter(&guest, &sku, spellings).await;
    for path in [guest.cart.as_str(), "/api/v2/changes?limit=1000"] {
        assert!(shows(&bench, SHOP_KEY, path, &code).await && !shows(&bench, &manager, path, &code).await, "{path}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn after_a_reset_a_customer_reads_only_codes_that_nobody_else_can_use() {
    let (bench, sku, code) = shop_with_code().await;
    let (buyer, account) = Shopper::customer(&bench, "bo@example.com").await;
    enter(&buyer, &sku, json!([code])).await;
    assert_eq!(buyer.read().await["coupon_codes"], json!([code]));
    let buyer = after_reset(buyer, &account).await;
    assert!(!shows(&bench, &buyer.token, &buyer.cart, &code).await);

    // The real customer can still use it, which binds it to the account.
    enter(&buyer, &sku, buyer.read().await["coupon_codes"].take()).await;
    let placed = buyer.check_out(json!({"payment_provider": "mock"})).await.expect(201);
    bench.write(post(&format!("/api/v2/orders/{}/cancel", text(&placed["order_no"])), json!({}))).await.expect(200);
    assert!(shows(&bench, &buyer.token, "/api/v2/me/coupons", &code).await);
    let guest = Shopper::guest(&bench).await;
    enter(&guest, &sku, json!([code])).await;
    let namesake = json!({"email": "bo@example.com", "payment_provider": "mock"});
    guest.check_out(namesake).await.problem(409, "COUPON_INVALID");
}

#[tokio::test(flavor = "multi_thread")]
async fn after_a_reset_a_customer_removes_a_mistyped_code_and_keeps_the_valid_one() {
    let (bench, sku, code) = shop_with_code().await;
    let (buyer, account) = Shopper::customer(&bench, "bo@example.com").await;
    let buyer = after_reset(buyer, &account).await;
    enter(&buyer, &sku, json!([format!("{code}X"), code])).await;
    let cart = buyer.read().await;
    let (mistyped, valid) = (&cart["coupon_codes"][0], &cart["coupon_codes"][1]);
    assert!(mistyped != valid && text(valid).starts_with("CARD-…"), "{cart}");
    assert_eq!(column(&cart["quote"]["rejected"], "coupon_code"), json!([mistyped]));
    enter(&buyer, &sku, json!([valid])).await;
    let placed = buyer.check_out(json!({"payment_provider": "mock"})).await.expect(201);
    assert_eq!(column(&placed["promotions"], "coupon_code"), json!([code]));
}

#[tokio::test(flavor = "multi_thread")]
async fn the_code_of_a_guest_stays_masked_and_survives_an_edit() {
    let (bench, sku, code) = shop_with_code().await;
    let (manager, auditor) = (bench.signed_in_as("MANAGER").await, bench.signed_in_as("AUDITOR").await);
    let (guest, mut checkout) = (Shopper::guest(&bench).await, as_guest());
    enter(&guest, &sku, json!([code])).await;
    checkout["note"] = json!(format!("Is {} valid?", code.to_lowercase()));
    let number = text(&guest.check_out(checkout).await.expect(201)["order_no"]);
    let order = format!("/api/v2/orders/{number}");

    let edit = json!({"items": items(&[(&sku, 2)]), "coupon_codes": ["CARD-…"]});
    let edited = bench.write(with(post(&format!("{order}/lines:edit"), edit), &manager)).await.expect(200);
    assert_eq!(column(&edited["promotions"], "coupon_code"), json!(["CARD-…"]));
    bench.write(post(&format!("{order}/cancel"), json!({}))).await.expect(200);
    let trail = format!("/api/v2/audit?object={number}");
    for (token, path) in [
        (&manager, order.as_str()),
        (&manager, guest.cart.as_str()),
        (&manager, "/api/v2/orders"),
        (&manager, "/api/v2/exports/orders"),
        (&manager, "/api/v2/coupons"),
        (&manager, "/api/v2/changes?limit=1000"),
        (&auditor, trail.as_str()),
    ] {
        assert!(shows(&bench, SHOP_KEY, path, &code).await && !shows(&bench, token, path, &code).await, "{path}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn staff_cannot_send_an_unpaid_order_with_a_hidden_code_elsewhere() {
    let (bench, sku, code) = shop_with_code().await;
    let (guest, manager) = (Shopper::guest(&bench).await, bench.signed_in_as("MANAGER").await);
    enter(&guest, &sku, json!([code])).await;
    let (mut checkout, mut elsewhere) = (as_guest(), address());
    checkout["address"] = address();
    elsewhere["line1"] = json!("西湖路 2");
    let number = text(&guest.check_out(checkout).await.expect(201)["order_no"]);
    let two = items(&[(&sku, 2)]);
    for (step, body, status) in [
        ("lines:edit", json!({"items": two, "address": elsewhere}), 403),
        ("lines:edit", json!({"items": two, "address": elsewhere, "coupon_codes": ["CARD-…"]}), 403),
        ("lines:edit", json!({"items": two, "address": address()}), 200),
        ("address", json!({"address": elsewhere}), 403),
        ("address", json!({"address": elsewhere, "keep_price": true}), 403),
        ("lines:edit", json!({"items": two, "address": elsewhere, "coupon_codes": []}), 200),
    ] {
        bench.write(with(post(&format!("/api/v2/orders/{number}/{step}"), body), &manager)).await.expect(status);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn staff_get_no_code_by_checking_out_the_cart_of_a_guest() {
    let (bench, sku, code) = shop_with_code().await;
    let (guest, manager) = (Shopper::guest(&bench).await, bench.signed_in_as("MANAGER").await);
    enter(&guest, &sku, json!([code])).await;
    let checkout = with(guest.checkout(as_guest()), &manager);
    bench.write(checkout.clone()).await.problem(403, "FORBIDDEN");

    set_four_eyes(&bench, false).await;
    let placed = bench.write(checkout).await.expect(201);
    assert_eq!(column(&placed["promotions"], "coupon_code"), json!(["CARD-…"]));
    assert!(placed["order_token"].is_null());
}

#[tokio::test(flavor = "multi_thread")]
async fn an_attribute_that_is_named_like_a_field_of_codes_is_not_masked() {
    let (bench, ..) = shop_with_code().await;
    let attributes = json!({"coupon_code": "PARTNER2025"});
    let variant = json!({"code": "CUP", "price": money(100)});
    let product = post("/api/v2/products", json!({"title": "Cup", "attributes": attributes, "variants": [variant]}));
    let created = bench.write(with(product, &bench.signed_in_as("CATALOG").await)).await.expect(201);
    assert_eq!(created["attributes"], attributes);
}

async fn latest_money(bench: &Bench) -> Value {
    let trail = get("/api/v2/audit?topic_in=money").header("consistency", "linearizable");
    bench.send(trail).await.expect(200)["data"][0].clone()
}

#[tokio::test(flavor = "multi_thread")]
async fn the_use_of_a_coupon_that_a_guest_holds_is_listed_with_its_discount() {
    let (bench, sku, code) = shop_with_code().await;
    let guest = Shopper::guest(&bench).await;
    enter(&guest, &sku, json!([code])).await;
    let number = text(&guest.check_out(as_guest()).await.expect(201)["order_no"]);
    assert_ne!(latest_money(&bench).await["actor"], "guest");
    let account = bench.send(get(&format!("/api/v2/orders/{number}"))).await.expect(200)["user_id"].take();
    let claim = post("/api/v2/coupons/claim", json!({"code": "CARD", "customer_id": account}));
    let issued = bench.write(claim).await.expect(201);

    let namesake = Shopper::guest(&bench).await;
    enter(&namesake, &sku, json!([issued["code"]])).await;
    namesake.check_out(as_guest()).await.expect(201);
    assert_eq!(latest_money(&bench).await["actor"], "guest");
    let discounted = json!([{"kind": "DISCOUNTED", "amount": money(500)}]);
    assert_eq!(json!(bench.latest_amounts("money").await), discounted);
    let history = bench.send(get(&format!("/api/v2/audit?object={}", text(&issued["id"])))).await.expect(200);
    assert_eq!(history["data"].as_array().unwrap().last().unwrap()["changes"][0]["amounts"], discounted);
}

#[tokio::test(flavor = "multi_thread")]
async fn after_a_reset_saved_addresses_and_orders_are_listed_with_their_savings() {
    let (bench, sku) = open_shop().await;
    let list = bench.write(post("/api/v2/price-lists", json!({"code": "TRADE", "name": "Trade"}))).await.expect(201);
    let prices = ask(Method::PUT, &format!("/api/v2/price-lists/{}/prices", text(&list["id"])));
    let prices = prices.json(&json!({"prices": [{"sku_id": sku, "price_minor": 600}]})).header("if-match", "*");
    bench.write(prices).await.expect(200);
    let (buyer, account) = Shopper::customer(&bench, "bo@example.com").await;
    let buyer = after_reset(buyer, &account).await;
    bench.write(with(post("/api/v2/me/addresses", json!({"address": address()})), &buyer.token)).await.expect(201);
    let record = latest_money(&bench).await;
    assert!(record["password_reset"].is_object() && record["changes"][0]["after"]["addresses"].is_array(), "{record}");

    buyer.put(&sku, 2).await;
    buyer.check_out(json!({"payment_provider": "mock"})).await.expect(201);
    assert_eq!(bench.latest_amounts("money").await, [json!({"kind": "DISCOUNTED", "amount": money(800)})]);
}
