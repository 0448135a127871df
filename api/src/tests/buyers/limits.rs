//! The rules that apply only to visitors: unpaid orders, quantities, coupons, countries and prices of 0.

use agora_domain::{SkuId, id::PrefixedId, quota::QuotaKey};
use agora_fake_providers::Brand;
use futures_util::future::join_all;

use super::*;
use crate::tests::{
    provider_bench::ProviderBench,
    rules::{create, promotion},
};

const COD: &str = "cash_on_delivery";
const TRANSFER: &str = "bank_transfer";
const UNAVAILABLE: &str = "PAYMENT_METHOD_UNAVAILABLE";

async fn configure(bench: &Bench, settings: Value) -> Got {
    bench.write(change("/api/v2/config/checkout", settings).header("if-match", "*")).await
}

async fn shop_with(settings: Value) -> Bench {
    let bench = Bench::start().await;
    configure(&bench, json!({"payment_methods": ["balance", "mock", COD, TRANSFER]})).await.expect(200);
    configure(&bench, settings).await.expect(200);
    bench
}

/// Orders as a new guest at a network address.
async fn guest_orders(bench: &Bench, (email, peer): (&str, &str), (sku, units): (&str, u32), method: &str) -> Got {
    let guest = Shopper::guest(bench).await;
    guest.put(sku, units).await;
    guest.send(guest.checkout(json!({"email": email, "payment_provider": method})).from(peer)).await
}

async fn buy(bench: &Bench, sku: &str, units: u32, method: &str) -> Got {
    guest_orders(bench, ("ada@example.com", "203.0.113.1"), (sku, units), method).await
}

fn step(order: &Value, name: &str, body: Value) -> Ask {
    post(&format!("/api/v2/orders/{}/{name}", text(&order["order_no"])), body)
}

/// Orders one unit as a guest, and cancels the order.
async fn abandon(bench: &Bench, sku: &str) {
    let order = buy(bench, sku, 1, "mock").await.expect(201);
    bench.write(with(step(&order, "cancel", json!({})), &text(&order["order_token"]))).await.expect(200);
}

async fn flash_sale(bench: &Bench, sku: &str, quota: u64) {
    let sale = json!({"code": "NOON", "sku_id": sku, "price_minor": 1_000, "quota": quota});
    create(bench, "/api/v2/flash-sales", sale).await;
}

#[track_caller]
fn reason(got: &Got, code: &str) -> String {
    text(&got.problem(409, code)["details"]["reason"])
}

fn accepted(answers: &[Got], code: &str) -> Vec<Value> {
    answers.iter().filter(|got| got.status != 201).for_each(|got| drop(got.problem(409, code)));
    answers.iter().filter(|got| got.status == 201).map(Got::json).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn simultaneous_unpaid_orders_hold_exactly_their_share_and_each_ending_frees_it() {
    let bench = shop_with(json!({"unpaid_share_max_bps": 5000})).await;
    let tea = bench.sku("TEA", 100, 100).await;
    let peers: Vec<String> = (0..16).map(|number| format!("203.0.113.{number}")).collect();
    let order = |(at, peer)| guest_orders(&bench, ("ada@example.com", peer), (&tea, 10), [COD, TRANSFER][at % 2_usize]);
    let orders = accepted(&join_all(peers.iter().map(String::as_str).enumerate().map(order)).await, UNAVAILABLE);
    assert_eq!((orders.len(), bench.stock(&tea).await), (5, (100, 50, 50)));
    let refused = buy(&bench, &tea, 1, COD).await.problem(409, UNAVAILABLE);
    let details = json!({"provider": COD, "reason": "UNPAID_STOCK", "payment_methods": ["balance", "mock"]});
    assert_eq!(refused["details"], details);
    let cart = Shopper::guest(&bench).await.put(&tea, 1).await;
    assert_eq!(cart["payment_methods"], json!(["mock"]));
    assert_eq!(column(&cart["unavailable_payment_methods"], "provider"), json!([COD, TRANSFER]));

    bench.write(step(&orders[0], "cancel", json!({}))).await.expect(200);
    let received = json!({"provider": orders[1]["payment_provider"]});
    bench.write(step(&orders[1], "confirm-payment", received)).await.expect(200);
    buy(&bench, &tea, 21, COD).await.problem(409, UNAVAILABLE);
    let cash = buy(&bench, &tea, 20, COD).await.expect(201);
    bench.write(step(&cash, "ship", json!({}))).await.expect(200);
    // 80 units are on hand, and 30 are held.
    buy(&bench, &tea, 11, TRANSFER).await.problem(409, UNAVAILABLE);
    let edited = buy(&bench, &tea, 10, TRANSFER).await.expect(201);
    bench.write(step(&edited, "lines:edit", json!({"items": items(&[(&tea, 4)])}))).await.expect(200);
    buy(&bench, &tea, 7, TRANSFER).await.problem(409, UNAVAILABLE);
    buy(&bench, &tea, 6, TRANSFER).await.expect(201);
    bench.write(step(&edited, "cancel", json!({}))).await.expect(200);

    let by_shop = json!({"user_id": bench.account(0).await, "items": items(&[(&tea, 30)]), "payment_provider": COD});
    bench.write(post("/api/v2/orders", by_shop)).await.expect(201);
    buy(&bench, &tea, 4, COD).await.expect(201);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_order_holds_its_unpaid_share_until_half_is_paid() {
    let bench = shop_with(json!({"unpaid_share_max_bps": 5000})).await;
    let tea = bench.sku("TEA", 100, 20).await;
    let order = buy(&bench, &tea, 10, TRANSFER).await.expect(201);
    for (minor, status) in [(1, 409), (497, 409), (2, 201)] {
        let part = json!({"provider": TRANSFER, "amount": money(minor), "reference": format!("TX-{minor}")});
        bench.write(step(&order, "confirm-payment", part)).await.expect(200);
        buy(&bench, &tea, 5, TRANSFER).await.expect(status);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_unpaid_share_holds_for_a_later_choice_a_bundle_and_a_long_time_to_pay() {
    let bench = shop_with(json!({"unpaid_share_max_bps": 5000})).await;
    let (tea, last) = (bench.sku("TEA", 100, 100).await, bench.sku("LAST", 100, 5).await);
    buy(&bench, &last, 5, COD).await.expect(201);
    let set = bench.sku("SET", 900, 0).await;
    let policy = json!({"bundle": [{"sku_id": tea, "quantity": 10}]});
    let policy = ask(Method::PUT, &format!("/api/v2/skus/{set}/policy")).json(&policy).header("if-match", "*");
    bench.write(policy).await.expect(200);
    buy(&bench, &set, 6, COD).await.problem(409, UNAVAILABLE);

    let order = buy(&bench, &tea, 60, "mock").await.expect(201);
    let attempt = |method| post("/api/v2/payments", json!({"order_no": order["order_no"], "provider": method}));
    for ask in [step(&order, "pay", json!({"provider": COD})), attempt(COD), attempt(TRANSFER)] {
        assert_eq!(reason(&bench.write(with(ask, &text(&order["order_token"]))).await, UNAVAILABLE), "UNPAID_STOCK");
    }
    bench.write(step(&order, "pay", json!({"provider": COD}))).await.expect(200);
    buy(&bench, &tea, 1, COD).await.problem(409, UNAVAILABLE);
    bench.write(step(&order, "cancel", json!({}))).await.expect(200);

    let overtime = change("/api/v2/settings", json!({"normal_order_overtime": "5h"})).header("if-match", "*");
    bench.write(overtime).await.expect(200);
    for (units, hours) in [(50, 5), (50, 1)] {
        let order = buy(&bench, &tea, units, "mock").await.expect(201);
        let expires: jiff::Timestamp = text(&order["expire_time"]).parse().unwrap();
        let left_s = expires.as_second() - jiff::Timestamp::now().as_second();
        assert!(left_s.abs_diff(hours * 3_600) < 60, "{left_s}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_shop_that_is_set_up_frees_the_unpaid_share_on_a_removed_line_and_on_expiry() {
    let bench = shop_with(json!({"public_checkout": true})).await;
    bench.set_up().await;
    let tea = bench.sku("TEA", 100, 20).await;
    let cash = buy(&bench, &tea, 10, COD).await.expect(201);
    assert_eq!(reason(&buy(&bench, &tea, 1, TRANSFER).await, UNAVAILABLE), "UNPAID_STOCK");
    bench.write(step(&cash, "lines:remove", json!({"lines": [{"line_id": 1, "quantity": 4}]}))).await.expect(200);
    buy(&bench, &tea, 5, TRANSFER).await.problem(409, UNAVAILABLE);
    buy(&bench, &tea, 4, TRANSFER).await.expect(201);

    configure(&bench, json!({"unpaid_orders_per_network_max": 3, "payment_methods": ["mock"]})).await.expect(200);
    let overtime = change("/api/v2/settings", json!({"normal_order_overtime": "1s"})).header("if-match", "*");
    bench.write(overtime).await.expect(200);
    for _ in 0..2 {
        let order = buy(&bench, &tea, 1, "mock").await.expect(201);
        let path = format!("/api/v2/orders/{}", text(&order["order_no"]));
        bench.until(&path, |order| order["status"] == "CANCELLED").await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn simultaneous_orders_of_a_customer_stop_at_exactly_ten_unpaid_ones() {
    let bench = Bench::start().await;
    let (tea, (ada, account)) = (bench.sku("TEA", 100, 99).await, Shopper::customer(&bench, "ada@example.com").await);
    let place = |_| ada.send(post("/api/v2/orders", order(&account, &[(&tea, 1)])));
    assert_eq!(accepted(&join_all((0..40).map(place)).await, "LIMIT_EXCEEDED").len(), 10);
    assert_eq!(bench.stock(&tea).await, (99, 10, 89));
}

#[tokio::test(flavor = "multi_thread")]
async fn unpaid_orders_of_guests_count_for_their_network_and_block_no_e_mail_address() {
    let bench = shop_with(json!({"public_checkout": true})).await;
    let tea = bench.sku("TEA", 100, 99).await;
    let order = async |email: &str, peer: &str| guest_orders(&bench, (email, peer), (&tea, 1), COD).await;
    let answers = join_all((0..12).map(|_| order("ada@example.com", "203.0.113.1"))).await;
    assert_eq!(accepted(&answers, "LIMIT_EXCEEDED").len(), 10);
    order("ada@example.com", "198.51.100.1").await.expect(201);
    order("bob@example.com", "203.0.113.1").await.expect(201);

    configure(&bench, json!({"unpaid_orders_per_network_max": 3})).await.expect(200);
    let guests: Vec<_> = (0..8).map(|n| (format!("guest{n}@example.com"), format!("2001:db8::{n}"))).collect();
    let orders = accepted(&join_all(guests.iter().map(|(email, peer)| order(email, peer))).await, "LIMIT_EXCEEDED");
    assert_eq!(orders.len(), 3);
    order("ada@example.com", "2001:db8:0:1::1").await.expect(201);
    let (ada, _) = Shopper::customer(&bench, "ada@example.com").await;
    ada.put(&tea, 1).await;
    ada.send(ada.checkout(json!({})).from("2001:db8::1")).await.expect(201);
    bench.write(step(&orders[0], "cancel", json!({}))).await.expect(200);
    order("bob@example.com", "2001:db8::1").await.expect(201);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_visitor_has_a_largest_quantity_and_a_largest_transfer() {
    let bench = shop_with(json!({"line_quantity_max": 100, "bank_transfer_max_minor": 5_000})).await;
    let (tea, (ada, account)) =
        (bench.sku("TEA", 100, 2_753).await, Shopper::customer(&bench, "ada@example.com").await);
    let cart = ada.put(&tea, 9_999).await;
    assert_eq!(
        (column(&cart["quote"]["warnings"], "code"), &cart["warnings"]),
        (json!(["LIMIT_EXCEEDED"]), &json!([]))
    );
    assert_eq!(reason(&ada.check_out(json!({})).await, "LIMIT_EXCEEDED"), "LINE_QUANTITY");
    let split = post("/api/v2/orders", order(&account, &[(&tea, 100), (&tea, 1)]));
    assert_eq!(reason(&ada.send(split.clone()).await, "LIMIT_EXCEEDED"), "LINE_QUANTITY");
    bench.write(split).await.expect(201);

    assert_eq!(buy(&bench, &tea, 51, TRANSFER).await.problem(409, UNAVAILABLE)["details"]["max"], money(5_000));
    buy(&bench, &tea, 50, TRANSFER).await.expect(201);
    let large = buy(&bench, &tea, 100, "mock").await.expect(201);
    let later = post("/api/v2/payments", json!({"order_no": large["order_no"], "provider": TRANSFER}));
    assert_eq!(reason(&bench.write(with(later, &text(&large["order_token"]))).await, UNAVAILABLE), "TOTAL_ABOVE");
}

#[tokio::test(flavor = "multi_thread")]
async fn cash_on_delivery_has_a_limit_in_each_currency() {
    let bench = shop_with(json!({"cash_on_delivery_max": {"USD": 30_000, "IDR": 500_000_000, "EUR": 1}})).await;
    let settings = configure(&bench, json!({"cash_on_delivery_max": {"EUR": null}})).await.expect(200);
    assert_eq!(settings["cash_on_delivery_max"], json!({"USD": 30_000, "IDR": 500_000_000}));
    let order = async |currency: &str, amount: i64| {
        let price = json!({"amount": amount, "currency": currency});
        let sku = json!({"sku_code": format!("{currency}-{amount}"), "name": "Tea", "price": price});
        let sku = text(&bench.write(post("/api/v2/skus", sku)).await.expect(201)["id"]);
        bench.receive(&[(&sku, 1)]).await.expect(200);
        buy(&bench, &sku, 1, COD).await
    };
    for (currency, amount) in [("USD", 30_000), ("IDR", 300_000), ("EUR", 199_900)] {
        order(currency, amount).await.expect(201);
    }
    for (currency, amount) in [("USD", 30_001), ("CNY", 200_100)] {
        assert_eq!(reason(&order(currency, amount).await, UNAVAILABLE), "TOTAL_ABOVE");
    }
    configure(&bench, json!({"cash_on_delivery_listed_only": true})).await.expect(200);
    assert_eq!(reason(&order("EUR", 100).await, UNAVAILABLE), "CURRENCY");
    order("CNY", 200_000).await.expect(201);
}

async fn shipping_method(bench: &Bench) -> (String, String) {
    let zones = json!([{"regions": ["*"], "first": 1, "first_fee_minor": 500}]);
    let template = json!({"code": "POST", "by": "QUANTITY", "zones": zones});
    let (_, template) = create(bench, "/api/v2/shipping-templates", template).await;
    create(bench, "/api/v2/shipping-methods", json!({"code": "POST", "name": "Post", "template_id": template})).await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_visitor_uses_one_coupon_besides_free_shipping() {
    let bench = shop_with(json!({"coupons_per_order_max": 1})).await;
    let (tea, (_, method)) = (bench.sku("TEA", 10_000, 9).await, shipping_method(&bench).await);
    let free_shipping = json!({"code": "SHIP", "type": "FREE_SHIPPING", "needs_coupon": true});
    let percent = |code| promotion(json!({"code": code, "needs_coupon": true}));
    for rule in [free_shipping, percent("ONE"), percent("TWO")] {
        let (_, id) = create(&bench, "/api/v2/promotions", rule.clone()).await;
        create(&bench, "/api/v2/coupons/batches", json!({"code": rule["code"], "promotion_id": id, "public": true}))
            .await;
    }
    let (ada, _) = Shopper::customer(&bench, "ada@example.com").await;
    ada.put(&tea, 1).await;
    let enter =
        |codes: Value| ada.send(change(&ada.cart, json!({"coupon_codes": codes, "shipping_method_id": method})));
    let rejected = enter(json!(["TWO", "SHIP", "ONE"])).await.expect(200)["quote"]["rejected"].clone();
    assert_eq!(
        (column(&rejected, "coupon_code"), column(&rejected, "reason")),
        (json!(["ONE"]), json!(["COUPON_LIMIT"]))
    );
    let refused = ada.check_out(json!({"address": address()})).await.problem(409, "COUPON_INVALID");
    assert_eq!(refused["details"]["invalid_coupons"], json!([{"code": "ONE", "reason": "COUPON_LIMIT"}]));
    enter(json!(["SHIP", "TWO"])).await.expect(200);
    ada.check_out(json!({"address": address(), "expected_total": money(9_000)})).await.expect(201);
    let by_shop =
        json!({"user_id": bench.account(0).await, "items": items(&[(&tea, 1)]), "coupon_codes": ["ONE", "TWO"]});
    bench.write(post("/api/v2/orders", by_shop)).await.expect(201);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_visitor_orders_only_to_countries_that_exist_and_that_the_shop_sells_to() {
    let (bench, tea) = open_shop().await;
    let (ada, _) = Shopper::customer(&bench, "ada@example.com").await;
    ada.put(&tea, 1).await;
    let to = |country| json!({"address": {"name": "Ada", "country": country, "line1": "Berlin, Germany"}});
    for ask in [ada.checkout(to("ZZ")), ada.checkout(to("XX")), post("/api/v2/me/addresses", to("ZZ"))] {
        assert_eq!(column(&ada.send(ask).await.expect(400)["errors"], "pointer"), json!(["/address/country"]));
    }
    let saved = ada.send(post("/api/v2/me/addresses", to("MX"))).await.expect(201);
    configure(&bench, json!({"countries": ["GB", "DE"]})).await.expect(200);
    ada.check_out(json!({})).await.expect(400);
    for body in [to("FR"), json!({"address_id": saved["id"]})] {
        assert_eq!(reason(&ada.check_out(body).await, "NOT_DELIVERABLE"), "COUNTRY");
    }
    let order = ada.check_out(to("UK")).await.expect(201);
    assert_eq!(reason(&ada.send(step(&order, "address", to("FR"))).await, "NOT_DELIVERABLE"), "COUNTRY");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_visitor_orders_to_a_territory_that_only_the_rules_know() {
    let (bench, tea) = open_shop().await;
    let tax = json!({"classes": [{"code": "standard", "rates": [{"country": "IC", "rate_ppm": 70_000}]}]});
    bench.write(ask(Method::PUT, "/api/v2/config/tax").json(&tax).header("if-match", "*")).await.expect(200);
    let (ada, _) = Shopper::customer(&bench, "ada@example.com").await;
    ada.put(&tea, 1).await;
    ada.check_out(json!({"address": {"name": "Ada", "country": "IC", "line1": "Las Palmas"}})).await.expect(201);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_visitor_gets_the_stored_answer_whatever_rules_have_changed() {
    let (bench, tea) = open_shop().await;
    let (ada, account) = Shopper::customer(&bench, "ada@example.com").await;
    let address = json!({"name": "Ada", "country": "US", "line1": "Main Street"});
    let order = ada.send(post("/api/v2/orders", order(&account, &[(&tea, 1)]))).await.expect(201);
    ada.put(&tea, 1).await;
    let asks = [
        (post("/api/v2/me/addresses", json!({"address": address})).key("saved"), 201),
        (step(&order, "address", json!({"address": address})).key("moved"), 200),
        (ada.checkout(json!({"address": address, "expected_total": money(1)})).key("dear"), 409),
    ];
    for (ask, status) in &asks {
        ada.send(ask.clone()).await.expect(*status);
    }
    let tax = json!({"classes": [{"code": "standard", "rates": [{"region": "US-CA", "rate_ppm": 70_000}]}]});
    bench.write(ask(Method::PUT, "/api/v2/config/tax").json(&tax).header("if-match", "*")).await.expect(200);
    for (ask, status) in asks {
        ada.send(ask.clone()).await.expect(status);
        ada.send(ask.key("new")).await.expect(400);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_shop_with_only_paused_shipping_methods_can_refuse_visitors() {
    let (bench, tea) = open_shop().await;
    let (method, _) = shipping_method(&bench).await;
    bench.write(patch(&method, 1, json!({"status": "PAUSED"}))).await.expect(200);
    let (ada, account) = Shopper::customer(&bench, "ada@example.com").await;
    ada.send(post("/api/v2/orders", order(&account, &[(&tea, 1)]))).await.expect(201);
    configure(&bench, json!({"paused_shipping_blocked": true})).await.expect(200);
    assert_eq!(ada.put(&tea, 1).await["quote"]["warnings"][0]["details"]["reason"], "SHIPPING_PAUSED");
    for ask in [ada.checkout(json!({})), post("/api/v2/orders", order(&account, &[(&tea, 1)]))] {
        assert_eq!(reason(&ada.send(ask).await, "NOT_DELIVERABLE"), "SHIPPING_PAUSED");
    }
    bench.place(&account, &[(&tea, 1)]).await.expect(201);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_sku_without_a_price_is_only_a_gift_unless_orders_may_be_free() {
    let bench = shop_with(json!({"free_skus_blocked": true})).await;
    let (tea, cup) = (bench.sku("TEA", 100, 9).await, bench.sku("CUP", 0, 99).await);
    let gift = json!({"code": "CUP", "type": "GIFT", "gifts": [{"sku_id": cup, "quantity": 1}]});
    create(&bench, "/api/v2/promotions", gift).await;
    assert_eq!(reason(&buy(&bench, &cup, 50, "mock").await, "SKU_NOT_SELLABLE"), "FREE");
    buy(&bench, &tea, 1, "mock").await.expect(201);
    assert_eq!(bench.stock(&cup).await.1, 1);
    let allow = ask(Method::PUT, "/api/v2/config/trade").json(&json!({"allow_free_orders": true}));
    bench.write(allow.header("if-match", "*")).await.expect(200);
    buy(&bench, &cup, 1, "mock").await.expect(201);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_removed_variant_is_off_sale_for_visitors_even_if_it_is_in_their_cart() {
    let bench = Bench::start().await;
    let variant = |size| json!({"code": size, "options": [size], "price": money(100), "on_hand": 9});
    let rice =
        json!({"title": "Rice", "status": "ACTIVE", "options": ["Size"], "variants": [variant("S"), variant("L")]});
    let rice = bench.write(post("/api/v2/products", rice)).await.expect(201);
    let [small, large] = [0, 1].map(|at| text(&rice["variants"][at]["sku_id"]));
    let (ada, account) = Shopper::customer(&bench, "ada@example.com").await;
    ada.put(&large, 1).await;
    let path = format!("/api/v2/products/{}", text(&rice["id"]));
    bench.write(patch(&path, 1, json!({"variants": [{"sku_id": small}]}))).await.expect(200);
    let cart = ada.read().await;
    assert_eq!(
        (column(&cart["warnings"], "code"), &cart["lines"][0]["sellable"]),
        (json!(["SKU_NOT_SELLABLE"]), &json!(false))
    );
    let direct = post("/api/v2/orders", order(&account, &[(&large, 1)]));
    for ask in [ada.checkout(json!({})), ada.line(&large, json!({"quantity": 2})), direct.clone()] {
        ada.send(ask).await.problem(409, "SKU_NOT_SELLABLE");
    }
    ada.put(&large, 0).await;
    bench.write(direct).await.expect(201);
}

#[tokio::test(flavor = "multi_thread")]
async fn limits_for_visitors_are_checked_and_can_be_turned_off() {
    let bench = shop_with(json!({"line_quantity_max": 1, "countries": ["DE"]})).await;
    for (settings, pointer) in [
        (json!({"unpaid_share_max_bps": 10_001}), "/unpaid_share_max_bps"),
        (json!({"unpaid_orders_per_network_max": 0}), "/unpaid_orders_per_network_max"),
        (json!({"line_quantity_max": 0}), "/line_quantity_max"),
        (json!({"coupons_per_order_max": 21}), "/coupons_per_order_max"),
        (json!({"bank_transfer_max_minor": -1}), "/bank_transfer_max_minor"),
        (json!({"countries": ["DE", "ZZ"]}), "/countries/1"),
        (json!({"cash_on_delivery_max": {"dollar": 1}}), "/cash_on_delivery_max/dollar"),
        (json!({"cash_on_delivery_max": {"USD": -1}}), "/cash_on_delivery_max/USD"),
    ] {
        assert_eq!(column(&configure(&bench, settings).await.expect(400)["errors"], "pointer"), json!([pointer]));
    }
    configure(&bench, json!({"line_quantity_max": null, "countries": null})).await.expect(200);
    buy(&bench, &bench.sku("TEA", 100, 9).await, 9, "mock").await.expect(201);
}

/// Returns the number of the payment, and the order afterwards.
async fn begin_debit(shop: &ProviderBench, order: &Value) -> (String, Value) {
    let attempt = post("/api/v2/payments?wait=30s", json!({"order_no": order["order_no"], "provider": "stripe"}));
    let pay_no = text(&shop.write(attempt).await.expect(201)["pay_no"]);
    shop.deliver(&shop.fake.set_debit(&pay_no, true)).await.expect(200);
    (pay_no, shop.send(get(&format!("/api/v2/orders/{}", text(&order["order_no"])))).await.expect(200))
}

#[tokio::test(flavor = "multi_thread")]
async fn direct_debits_keep_their_orders_only_within_the_unpaid_share() {
    let shop = ProviderBench::start(Brand::Stripe).await;
    let settings = json!({"payment_methods": ["stripe", TRANSFER], "unpaid_share_max_bps": 5000});
    configure(&shop, settings).await.expect(200);
    let tea = shop.sku("TEA", 100, 100).await;
    for is_kept in [true, false] {
        let order = buy(&shop, &tea, 40, "stripe").await.expect(201);
        let (_, after) = begin_debit(&shop, &order).await;
        assert_eq!(after["expire_time"] != order["expire_time"], is_kept, "{after}");
    }
    assert_eq!(reason(&buy(&shop, &tea, 11, TRANSFER).await, UNAVAILABLE), "UNPAID_STOCK");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_order_of_a_flash_sale_waits_for_its_direct_debit_as_a_long_hold() {
    let shop = ProviderBench::start(Brand::Stripe).await;
    configure(&shop, json!({"unpaid_share_max_bps": 5000, "abandoned_holds_max": 1})).await.expect(200);
    let tea = shop.sku("TEA", 2_000, 100).await;
    flash_sale(&shop, &tea, 4).await;
    let order = buy(&shop, &tea, 4, "stripe").await.expect(201);
    assert_ne!(begin_debit(&shop, &order).await.1["expire_time"], order["expire_time"]);
    // A cancellation by the shop counts only for a long hold.
    shop.write(step(&order, "cancel", json!({}))).await.expect(200);
    assert_eq!(reason(&buy(&shop, &tea, 1, "stripe").await, "LIMIT_EXCEEDED"), "ABANDONED");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_order_whose_direct_debit_has_failed_counts_as_a_long_hold() {
    let shop = ProviderBench::start(Brand::Stripe).await;
    configure(&shop, json!({"abandoned_holds_max": 1})).await.expect(200);
    let rare = shop.sku("RARE", 1_000, 4).await;
    let order = buy(&shop, &rare, 4, "stripe").await.expect(201);
    let (pay_no, waiting) = begin_debit(&shop, &order).await;
    assert_eq!(waiting["payment_in_transit"], true);
    shop.deliver(&shop.fake.set_debit(&pay_no, false)).await.expect(200);
    let path = format!("/api/v2/orders/{}", text(&order["order_no"]));
    shop.until(&path, |order| order["payment_in_transit"] != true).await;
    // A cancellation by the shop counts only for a long hold.
    shop.write(step(&order, "cancel", json!({}))).await.expect(200);
    assert_eq!(reason(&buy(&shop, &rare, 4, "stripe").await, "LIMIT_EXCEEDED"), "ABANDONED");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_network_that_has_abandoned_a_gift_orders_without_it() {
    let bench = shop_with(json!({"abandoned_holds_max": 1})).await;
    let (tea, cup) = (bench.sku("TEA", 100, 100).await, bench.sku("CUP", 100, 1).await);
    create(&bench, "/api/v2/promotions", json!({"code": "CUP", "type": "GIFT", "gifts": items(&[(&cup, 1)])})).await;
    abandon(&bench, &tea).await;
    buy(&bench, &tea, 1, "mock").await.expect(201);
    assert_eq!(bench.stock(&cup).await, (1, 0, 1));
    guest_orders(&bench, ("bob@example.com", "198.51.100.1"), (&tea, 1), "mock").await.expect(201);
    assert_eq!(bench.stock(&cup).await, (1, 1, 0));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_network_cannot_hold_a_small_stock_again_and_again() {
    let bench = shop_with(json!({"abandoned_holds_max": 3})).await;
    let (rare, tea) = (bench.sku("RARE", 100, 4).await, bench.sku("TEA", 100, 100).await);
    // A cancellation by the shop counts only for an order with long to pay.
    bench.write(step(&buy(&bench, &rare, 4, "mock").await.expect(201), "cancel", json!({}))).await.expect(200);
    let overtime = change("/api/v2/settings", json!({"normal_order_overtime": "1s"})).header("if-match", "*");
    bench.write(overtime).await.expect(200);
    let as_customer = async |email: &str| {
        let (customer, _) = Shopper::customer(&bench, email).await;
        customer.put(&rare, 4).await;
        let placed = customer.send(customer.checkout(json!({"payment_provider": TRANSFER})).from("203.0.113.1")).await;
        (customer, placed)
    };
    let expiring = buy(&bench, &rare, 4, "mock").await.expect(201);
    let path = format!("/api/v2/orders/{}", text(&expiring["order_no"]));
    bench.until(&path, |order| order["status"] == "CANCELLED").await;
    bench.write(step(&as_customer("kim@example.com").await.1.expect(201), "cancel", json!({}))).await.expect(200);
    let (customer, placed) = as_customer("bob@example.com").await;
    customer.send(step(&placed.expect(201), "cancel", json!({}))).await.expect(200);
    for refused in [buy(&bench, &rare, 1, "mock").await, as_customer("new@example.com").await.1] {
        assert_eq!(reason(&refused, "LIMIT_EXCEEDED"), "ABANDONED");
    }
    buy(&bench, &tea, 1, "mock").await.expect(201);
    guest_orders(&bench, ("ada@example.com", "198.51.100.1"), (&rare, 4), "mock").await.expect(201);
}

#[tokio::test(flavor = "multi_thread")]
async fn orders_that_are_paid_or_a_small_part_of_a_sell_out_are_not_counted_as_abandoned() {
    let bench = shop_with(json!({"abandoned_holds_max": 1})).await;
    let (last, tea) = (bench.sku("LAST", 100, 1).await, bench.sku("TEA", 100, 100).await);
    guest_orders(&bench, ("bob@example.com", "198.51.100.1"), (&tea, 91), "mock").await.expect(201);
    let (ada, account) = Shopper::customer(&bench, "ada@example.com").await;
    for _ in 0..13 {
        for (sku, units, is_paid) in [(&last, 1, true), (&tea, 9, false)] {
            let body = agora_api_base::response::schema::merge([
                order(&account, &[(sku, units)]),
                json!({"payment_provider": "mock"}),
            ]);
            let placed = ada.send(post("/api/v2/orders", body)).await.expect(201);
            if is_paid {
                bench.write(step(&placed, "pay", json!({"provider": "mock"}))).await.expect(200);
            }
            ada.send(step(&placed, "cancel", json!({}))).await.expect(200);
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_network_cannot_hold_the_last_unit_of_a_flash_sale_again_and_again() {
    for (quota, stock) in [(100, 1_000), (1_000, 100)] {
        let bench = shop_with(json!({"unpaid_share_max_bps": 5000, "abandoned_holds_max": 3})).await;
        let tea = bench.sku("TEA", 2_000, stock).await;
        flash_sale(&bench, &tea, quota).await;
        let sold = bench.place(&bench.account(100_000).await, &[(&tea, 99)]).await.expect(201);
        bench.write(step(&sold, "pay", json!({"provider": "balance"}))).await.expect(200);
        for _ in 0..3 {
            abandon(&bench, &tea).await;
        }
        assert_eq!(reason(&buy(&bench, &tea, 1, "mock").await, "LIMIT_EXCEEDED"), "ABANDONED");
        let last = guest_orders(&bench, ("bob@example.com", "198.51.100.1"), (&tea, 1), "mock").await.expect(201);
        assert_eq!(last["promotions"][0]["code"], "NOON");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_last_unit_of_a_flash_sale_counts_for_little_while_others_have_not_paid() {
    let bench = shop_with(json!({"abandoned_holds_max": 1})).await;
    let tea = bench.sku("TEA", 2_000, 1_000).await;
    flash_sale(&bench, &tea, 10).await;
    guest_orders(&bench, ("bob@example.com", "198.51.100.1"), (&tea, 9), "mock").await.expect(201);
    for _ in 0..3 {
        abandon(&bench, &tea).await;
    }
    assert_eq!(buy(&bench, &tea, 1, "mock").await.expect(201)["promotions"][0]["code"], "NOON");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_shop_that_is_set_up_takes_no_transfer_for_a_flash_sale_that_can_be_paid_online() {
    let bench = shop_with(json!({"bank_details": "Example Bank"})).await;
    let tea = bench.sku("TEA", 2_000, 100).await;
    flash_sale(&bench, &tea, 50).await;
    buy(&bench, &tea, 1, TRANSFER).await.expect(201);
    bench.set_up().await;
    let (_, method) = shipping_method(&bench).await;
    let order_by = async |provider: &str| {
        let guest = Shopper::guest(&bench).await;
        guest.put(&tea, 1).await;
        let body = json!({
            "email": "bob@example.com", "payment_provider": provider, "address": address(),
            "shipping_method_id": method,
        });
        guest.check_out(body).await
    };
    // The setup has removed the only online method.
    order_by(TRANSFER).await.expect(201);
    configure(&bench, json!({"payment_methods": ["mock", TRANSFER]})).await.expect(200);
    assert_eq!(reason(&order_by(TRANSFER).await, UNAVAILABLE), "FLASH_SALE");
    let order = order_by("mock").await.expect(201);
    let transfer = post("/api/v2/payments", json!({"order_no": order["order_no"], "provider": TRANSFER}));
    assert_eq!(reason(&bench.write(with(transfer, &text(&order["order_token"]))).await, UNAVAILABLE), "FLASH_SALE");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_feed_has_no_id_that_follows_from_a_network_address() {
    let bench = shop_with(json!({"unpaid_orders_per_network_max": 10, "abandoned_holds_max": 3})).await;
    let tea = bench.sku("TEA", 100, 1).await;
    let (ada, _) = Shopper::customer(&bench, "ada@example.com").await;
    ada.put(&tea, 1).await;
    let placed = ada.send(ada.checkout(json!({"payment_provider": TRANSFER})).from("203.0.113.1")).await.expect(201);
    ada.send(step(&placed, "cancel", json!({}))).await.expect(200);
    let feed = get("/api/v2/changes?types=shop.quota.used,shop.quota.released").header("consistency", "leader");
    let ids = column(&bench.send(feed).await.expect(200)["data"], "aggregate_id");
    let sku = SkuId::parse_prefixed(&tea).unwrap();
    let [long, all] = [QuotaKey::UnpaidUnits(sku), QuotaKey::Unpaid(sku.0)].map(|quota| quota.id().to_string());
    assert_eq!(ids, json!(["", long, "", all, "", "", "", long, "", all]));
}

#[tokio::test(flavor = "multi_thread")]
async fn short_holds_from_one_network_leave_stock_for_others() {
    let bench = shop_with(json!({"unpaid_share_max_bps": 5000, "abandoned_holds_max": 3})).await;
    let tea = bench.sku("TEA", 100, 1_000).await;
    let orders = accepted(&join_all((0..10).map(|_| buy(&bench, &tea, 100, "mock"))).await, "LIMIT_EXCEEDED");
    assert_eq!((orders.len(), bench.stock(&tea).await), (6, (1_000, 600, 400)));
    assert_eq!(reason(&buy(&bench, &tea, 1, "mock").await, "LIMIT_EXCEEDED"), "NETWORK_STOCK");
    guest_orders(&bench, ("ada@example.com", "198.51.100.1"), (&tea, 100), "mock").await.expect(201);
    bench.write(step(&orders[0], "pay", json!({"provider": "mock"}))).await.expect(200);
    buy(&bench, &tea, 100, "mock").await.expect(201);
}

#[tokio::test(flavor = "multi_thread")]
async fn small_orders_for_cash_that_staff_cancel_add_up_to_abandoned_stock() {
    let bench = shop_with(json!({"abandoned_holds_max": 1})).await;
    let tea = bench.sku("TEA", 100, 100).await;
    // In each round, the first seven cancellations count with 0.09.
    for _ in 0..2 {
        for order in join_all((0..8).map(|_| buy(&bench, &tea, 9, COD))).await {
            bench.write(step(&order.expect(201), "cancel", json!({}))).await.expect(200);
        }
    }
    assert_eq!(reason(&buy(&bench, &tea, 1, COD).await, "LIMIT_EXCEEDED"), "ABANDONED");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_shop_without_instant_payments_sells_a_few_units_to_each_network_beyond_the_unpaid_share() {
    let settings = json!({"payment_methods": [COD, TRANSFER], "unpaid_share_max_bps": 5000, "abandoned_holds_max": 3});
    let bench = shop_with(settings).await;
    let tea = bench.sku("TEA", 100, 40).await;
    buy(&bench, &tea, 20, TRANSFER).await.expect(201);
    let elsewhere = |units| guest_orders(&bench, ("bob@example.com", "198.51.100.1"), (&tea, units), TRANSFER);
    for refused in [buy(&bench, &tea, 1, TRANSFER).await, elsewhere(6).await] {
        assert_eq!(reason(&refused, UNAVAILABLE), "UNPAID_STOCK");
    }
    assert_eq!(Shopper::guest(&bench).await.put(&tea, 5).await["payment_methods"], json!([COD, TRANSFER]));
    assert_eq!(accepted(&join_all([5; 4].map(elsewhere)).await, UNAVAILABLE).len(), 1);
    assert_eq!(bench.stock(&tea).await, (40, 25, 15));
}

/// Returns a shop with the proposed defaults, which is paid only by transfer.
async fn transfer_shop() -> Bench {
    let bench = shop_with(json!({"payment_methods": [TRANSFER, "balance"]})).await;
    bench.set_up().await;
    bench
}

async fn refused_carts(bench: &Bench) -> Value {
    bench.send(get("/api/v2/carts/refused")).await.expect(200)["data"].take()
}

/// Transfers that were cancelled before the money could arrive: mollie/magento2#657, woocommerce/woocommerce#28236.
#[tokio::test(flavor = "multi_thread")]
async fn the_proposed_defaults_sell_a_small_stock_by_transfer_and_wait_a_week() {
    let bench = transfer_shop().await;
    let barrow = bench.sku("BARROW", 6_000, 8).await;
    assert_eq!(Shopper::guest(&bench).await.put(&barrow, 8).await["payment_methods"], json!([TRANSFER]));

    let order = buy(&bench, &barrow, 6, TRANSFER).await.expect(201);
    let expires: jiff::Timestamp = text(&order["expire_time"]).parse().unwrap();
    assert!(expires.as_second() - jiff::Timestamp::now().as_second() > 167 * 3_600, "{order}");
    guest_orders(&bench, ("bob@example.com", "198.51.100.1"), (&barrow, 2), TRANSFER).await.expect(201);
    assert_eq!(refused_carts(&bench).await[0]["reasons"], json!(["HELD_UNPAID"]), "the first cart");
}

/// A limit that the buyer was not shown: Automattic/woocommerce-payments#5883 and #7485.
#[tokio::test(flavor = "multi_thread")]
async fn a_cart_names_the_largest_quantity_that_a_transfer_can_buy() {
    let bench = transfer_shop().await;
    for (code, stock, limit) in [("FEW", 30, 20_u32), ("MANY", 60, 30)] {
        let sku = bench.sku(code, 100, stock).await;
        let guest = Shopper::guest(&bench).await;
        let named = json!([{"provider": TRANSFER, "reason": "UNPAID_STOCK", "sku_id": sku, "quantity_max": limit}]);
        assert_eq!(guest.put(&sku, limit + 1).await["unavailable_payment_methods"], named);
        assert_eq!(guest.put(&sku, 101).await["unavailable_payment_methods"][0].get("quantity_max"), None);

        buy(&bench, &sku, limit + 1, TRANSFER).await.problem(409, UNAVAILABLE);
        buy(&bench, &sku, limit, TRANSFER).await.expect(201);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_merchant_sees_refused_carts_until_their_limits_are_raised() {
    let bench = transfer_shop().await;
    let tea = bench.sku("TEA", 100, 30).await;
    let piano = bench.sku("PIANO", 3_000_000, 1).await;
    for (sku, units) in [(&tea, 1), (&tea, 25), (&tea, 31), (&piano, 1), (&tea, 101)] {
        Shopper::guest(&bench).await.put(sku, units).await;
    }
    let refused = refused_carts(&bench).await;
    assert_eq!(column(&refused, "reasons"), json!([["LINE_QUANTITY"], ["TOTAL_ABOVE"], ["UNPAID_STOCK"]]));
    assert_eq!(refused[2]["total"], money(2_500));

    let raised = json!({"unpaid_allowance_units": 25, "bank_transfer_max_minor": null, "line_quantity_max": null});
    configure(&bench, raised).await.expect(200);
    assert_eq!(refused_carts(&bench).await, json!([]));
}
