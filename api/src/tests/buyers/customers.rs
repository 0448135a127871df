//! Registering, signing in, and what a customer may see.

use super::*;
use crate::tests::{
    access::example,
    sign_in::{cookie, with_cookie},
};

const PROFILE: &str = "/api/v2/me/profile";
const REFRESH: &str = "/api/v2/auth/customer/refresh";

fn login(path: &str, password: &str) -> Ask {
    post(&format!("/api/v2/auth/{path}"), json!({"email": "Ada@example.com", "password": password}))
        .without("authorization")
}

#[tokio::test(flavor = "multi_thread")]
async fn one_browser_has_separate_sessions_as_customer_and_as_staff() {
    let bench = Bench::start().await;
    let registered = bench.send(registration("ada@example.com")).await;
    let twice = bench.send(registration("ADA@example.com")).await.problem(409, "DUPLICATE_EXTERNAL_ID");
    assert_eq!(twice.get("details"), None);
    let (_, password) = bench.staff("ada@example.com", "OWNER").await;
    bench.send(login("login", PASSWORD)).await.expect(401);
    bench.send(login("customer/login", &password)).await.expect(401);
    let renamed = cookie(&registered).replace("agora_customer", "agora_session");
    bench.send(with_cookie("/api/v2/auth/refresh", &renamed)).await.expect(401);

    let both = format!("{}; {}", cookie(&bench.send(login("login", &password)).await), cookie(&registered));
    let token = text(&bench.send(with_cookie(REFRESH, &both)).await.expect(200)["access_token"]);
    bench.send(with(get(PROFILE), &token)).await.expect(200);
    bench.send(with_cookie("/api/v2/auth/customer/logout", &both)).await.expect(200);
    bench.send(with(get(PROFILE), &token)).await.expect(401);
    bench.send(with_cookie("/api/v2/auth/refresh", &both)).await.expect(200);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_new_password_and_disabling_end_all_sessions() {
    let bench = Bench::start().await;
    let (ada, account) = Shopper::customer(&bench, "ada@example.com").await;
    let status_of =
        async |session: &Value| bench.send(with(get(PROFILE), &text(&session["access_token"]))).await.status;
    let body = |current| json!({"current_password": current, "new_password": "another password"});
    ada.send(post("/api/v2/auth/customer/password", body("wrong"))).await.expect(400);
    let changed = ada.send(post("/api/v2/auth/customer/password", body(PASSWORD))).await.expect(200);
    assert_eq!((ada.send(get(PROFILE)).await.status, status_of(&changed).await), (401, 200));

    let path = format!("/api/v2/customers/{account}");
    let password = text(&bench.write(post(&format!("{path}/reset-password"), json!({}))).await.expect(200)["password"]);
    let session = bench.send(login("customer/login", &password)).await.expect(200);
    assert_eq!((status_of(&changed).await, status_of(&session).await), (401, 200));
    for (status, signing_in) in [("DISABLED", 401), ("ACTIVE", 200)] {
        bench.write(change(&path, json!({"status": status}))).await.expect(200);
        bench.send(login("customer/login", &password)).await.expect(signing_in);
        assert_eq!(status_of(&session).await, 401);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn buyers_reach_only_their_own_endpoints_and_data() {
    let (bench, tea) = open_shop().await;
    let ((ada, _), guest) = (Shopper::customer(&bench, "ada@example.com").await, Shopper::guest(&bench).await);
    for endpoint in
        bench.endpoints.iter().filter(|one| !matches!(one.access, Access::Open | Access::Public | Access::SignIn))
    {
        let (path, request) = (endpoint.path, ask(endpoint.method.clone(), &example(endpoint.path)));
        let is_open = endpoint.access == Access::Customer || endpoint.rules.open_to.is_some();
        assert_eq!(ada.send(request.clone()).await.status != 403, is_open, "{path}");
        let is_of_cart = path.starts_with("/api/v2/carts/{") && !path.ends_with("/merge");
        let is_for_checkout = is_of_cart || endpoint.operation == "checkVatId";
        let is_for_guests = is_for_checkout || path.starts_with("/api/v2/storefront/") || path == "/api/v2/graphql";
        assert_eq!(guest.send(request).await.status != 403, is_for_guests, "{path}");
    }
    let other = bench.account(5_000).await;
    let for_other = |path| post(path, order(&other, &[(&tea, 1)]));
    let claim = post("/api/v2/coupons/claim", json!({"code": "TEN", "customer_id": other}));
    for ask in
        [get(&format!("/api/v2/wallets/{other}")), for_other("/api/v2/orders"), for_other("/api/v2/quotes"), claim]
    {
        ada.send(ask).await.problem(404, "NOT_FOUND");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_feed_shows_customers_only_with_the_permission_and_never_a_password() {
    let bench = Bench::start().await;
    Shopper::customer(&bench, "ada@example.com").await;
    let key = post("/api/v2/api-keys", json!({"name": "feed", "permissions": ["changes:read"]}));
    let key = text(&bench.write(key).await.expect(201)["secret"]);
    for (key, is_shown) in [(SHOP_KEY, true), (&key, false)] {
        let feed = bench.send(with(get("/api/v2/changes?after=0"), key)).await.expect(200).to_string();
        assert_eq!(feed.contains("ada@example.com"), is_shown, "{feed}");
        assert!(!feed.contains("argon2"), "{feed}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_customer_keeps_a_profile_and_addresses_that_staff_can_find() {
    let bench = Bench::start().await;
    let (ada, _) = Shopper::customer(&bench, "ada@example.com").await;
    ada.send(change(PROFILE, json!({"level": "GOLD"}))).await.expect(400);
    ada.send(change(PROFILE, json!({"name": "爱达"}))).await.expect(200);
    let add = |is_default| post("/api/v2/me/addresses", json!({"address": address(), "is_default": is_default}));
    let second = |method| ask(method, "/api/v2/me/addresses/adr_2");
    let replace = second(Method::PUT).json(&json!({"address": address(), "is_default": true}));
    for (ask, ids) in [
        (add(false), json!(["adr_1"])),
        (add(false), json!(["adr_1", "adr_2"])),
        (replace.clone(), json!(["adr_2", "adr_1"])),
        (second(Method::DELETE), json!(["adr_1"])),
        (add(true), json!(["adr_3", "adr_1"])),
    ] {
        assert_eq!(column(&ada.send(ask).await.json()["data"], "id"), ids);
    }
    ada.send(replace).await.problem(404, "NOT_FOUND");
    let found = bench.send(get("/api/v2/customers?q=ada%40example.com")).await.expect(200);
    assert_eq!(column(&found["data"], "name"), json!(["爱达"]));
    assert_eq!(column(&found["data"][0]["addresses"], "is_default"), json!([true, false]));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_level_comes_from_shipped_orders_or_from_staff() {
    let (bench, tea) = open_shop().await;
    let gold = json!({"code": "GOLD", "name": "Gold", "min_growth": 20});
    bench.write(patch("/api/v2/config/levels", 1, json!({"levels": [gold, gold]}))).await.expect(400);
    bench.write(patch("/api/v2/config/levels", 1, json!({"levels": [gold]}))).await.expect(200);
    let (ada, account) = Shopper::customer(&bench, "ada@example.com").await;
    let standing = async || {
        let me = ada.send(get(PROFILE)).await.expect(200);
        json!([me["growth"], me["pending_growth"], me["level"], me["next_level"]])
    };
    for (step, expected) in [("cancel", json!([0, 0, null, gold])), ("ship", json!([20, 0, "GOLD", null]))] {
        let placed = bench.place(&account, &[(&tea, 2)]).await.expect(201);
        let order = format!("/api/v2/orders/{}", text(&placed["order_no"]));
        ada.send(post(&format!("{order}/pay"), json!({"provider": "mock"}))).await.expect(200);
        assert_eq!(standing().await, json!([20, 20, null, null]));
        bench.write(post(&format!("{order}/{step}"), json!({}))).await.expect(200);
        assert_eq!(standing().await, expected);
    }
    let unregistered = format!("/api/v2/customers/{}", bench.account(0).await);
    for level in [json!("GOLD"), Value::Null] {
        assert_eq!(bench.write(change(&unregistered, json!({"level": level}))).await.expect(200)["level"], level);
    }
    bench.write(post(&format!("{unregistered}/reset-password"), json!({}))).await.problem(409, "INVALID_TRANSITION");
}

#[tokio::test(flavor = "multi_thread")]
async fn support_sees_contact_data_only_masked() {
    let (bench, tea) = open_shop().await;
    let ((bob, _), guest) = (Shopper::customer(&bench, "bob@example.com").await, Shopper::guest(&bench).await);
    bob.send(change(PROFILE, json!({"phone": "+8613800001234"}))).await.expect(200);
    bob.send(post("/api/v2/me/addresses", json!({"address": address()}))).await.expect(201);
    guest.put(&tea, 1).await;
    guest.send(change(&guest.cart, json!({"email": "bob@example.com"}))).await.expect(200);
    guest.check_out(json!({"payment_provider": "mock"})).await.expect(201);
    bob.put(&tea, 1).await;
    let order = bob.check_out(json!({"address_id": "adr_1"})).await.expect(201);
    let order = format!("/api/v2/orders/{}", text(&order["order_no"]));
    let (_, password) = bench.staff("ada@example.com", "SUPPORT").await;
    let support = text(&bench.send(login("login", &password)).await.expect(200)["access_token"]);
    let find = async |text: &str| {
        bench.send(with(get(&format!("/api/v2/customers?q={text}")), &support)).await.expect(200)["data"].take()
    };
    assert_eq!(find("bob%40ex").await, json!([]));
    let found = find("%2B8613800001234").await;
    assert_eq!(json!([found[0]["email"], found[0]["phone"]]), json!(["b***@example.com", "***1234"]));
    let cards = "/api/v2/gift-cards";
    bench.write(post(cards, json!({"amount": money(1), "email": "bob@example.com"}))).await.expect(201);
    for path in
        ["/api/v2/customers", &guest.cart, cards, "/api/v2/orders", &order, "/api/v2/exports/orders?details=true"]
    {
        for (key, is_shown) in [(SHOP_KEY, true), (&support, false)] {
            let got = bench.send(with(get(path), key)).await;
            let body = String::from_utf8_lossy(&got.body);
            let has_contacts = ["bob@", "+86138", "西湖路"].iter().any(|part| body.contains(part));
            assert_eq!((got.status, has_contacts), (200, is_shown), "{path}: {body}");
        }
    }
    bench.send(with(get("/api/v2/changes"), &support)).await.problem(403, "FORBIDDEN");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_shop_that_is_set_up_credits_no_guest() {
    let (bench, sku) = open_shop().await;
    let guest = Shopper::guest(&bench).await;
    guest.put(&sku, 1).await;
    let number = text(&guest.check_out(as_guest()).await.expect(201)["order_no"]);
    let account = text(&bench.send(get(&format!("/api/v2/orders/{number}"))).await.expect(200)["user_id"]);
    let adjust = |minor: i64| post(&format!("/api/v2/wallets/{account}/adjust"), json!({"amount": money(minor)}));
    bench.write(adjust(100)).await.expect(200);
    bench.set_up().await;
    bench.write(adjust(100)).await.problem(409, "INVALID_TRANSITION");
    bench.write(adjust(-100)).await.expect(200);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_refusal_of_a_credit_to_a_guest_is_stored() {
    let (bench, sku) = open_shop().await;
    let guest = Shopper::guest(&bench).await;
    guest.put(&sku, 1).await;
    let number = text(&guest.check_out(as_guest()).await.expect(201)["order_no"]);
    let account = text(&bench.send(get(&format!("/api/v2/orders/{number}"))).await.expect(200)["user_id"]);
    let adjust = |minor: i64| post(&format!("/api/v2/wallets/{account}/adjust"), json!({"amount": money(minor)}));
    bench.set_up().await;

    bench.write(adjust(100).key("refused")).await.problem(409, "INVALID_TRANSITION");
    bench.write(adjust(200).key("refused")).await.problem(422, "IDEMPOTENCY_KEY_REUSED");
}
