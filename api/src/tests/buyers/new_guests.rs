//! The first order of an e-mail address creates its account.

use agora_domain::AUDIT_LEVEL;
use futures_util::future::join_all;

use super::*;
use crate::{LimitsConfig, tests::rules::create};

async fn sell_tea(bench: &Bench) -> String {
    bench.write(patch("/api/v2/config/checkout", 1, json!({"payment_methods": ["mock"]}))).await.expect(200);
    bench.sku("TEA", 1_000, 10).await
}

async fn guest_with_one<'a>(bench: &'a Bench, sku: &str) -> Shopper<'a> {
    let guest = Shopper::guest(bench).await;
    guest.put(sku, 1).await;
    guest
}

/// webrenew/memories#394, useautumn/autumn#563: a race created two customers, or failed its loser.
#[tokio::test(flavor = "multi_thread")]
async fn simultaneous_first_orders_get_one_account_and_one_use_of_its_limit() {
    let (bench, tea) = open_shop().await;
    let once = json!({"code": "ONCE", "type": "FIXED", "off_minor": 100, "uses_per_customer_max": 1});
    create(&bench, "/api/v2/promotions", once).await;
    let guests = join_all((0..8).map(|_| guest_with_one(&bench, &tea))).await;

    let languages = ["en", "zh-CN"].into_iter().cycle();
    let checkouts = guests.iter().zip(languages);
    let checkouts = checkouts.map(|(guest, tag)| guest.send(guest.checkout(as_guest()).header("accept-language", tag)));
    let orders: Vec<Value> = join_all(checkouts).await.iter().map(|got| got.expect(201)).collect();

    assert!(orders.iter().all(|order| text(&order["user_id"]) == orders[0]["user_id"]));
    assert_eq!(orders.iter().filter(|order| order["promotions"][0]["code"] == "ONCE").count(), 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_rejected_order_neither_creates_nor_counts_an_account() {
    let limits = LimitsConfig { new_accounts_per_hour: 1, ..LimitsConfig::default() };
    let bench = Bench::with(ApiConfig { limits, ..ApiConfig::default() }).await;
    let tea = sell_tea(&bench).await;
    let guest = Shopper::guest(&bench).await;
    let checkout = guest.checkout(as_guest()).from("203.0.113.1");

    guest.put(&tea, 11).await;
    guest.send(checkout.clone()).await.problem(409, "INVENTORY_SHORTAGE");
    assert_eq!(bench.state.shop.read_local().unwrap().guest_with("ada@example.com").unwrap(), None);

    guest.put(&tea, 1).await;
    guest.send(checkout).await.expect(201);
    bench.send(registration("bo@example.com").from("203.0.113.1")).await.problem(429, "RATE_LIMITED");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_upgrade_changes_neither_the_events_of_a_purchase_nor_its_retries() {
    let bench = Bench::at_level(AUDIT_LEVEL).await;
    let tea = sell_tea(&bench).await;
    // Returns the types of the events, and whether each request was a replay.
    let buy = async |guest: &Shopper<'_>, email: &str| {
        let line = guest.send(guest.line(&tea, json!({"quantity": 1})).key("line")).await;
        let order = guest.send(guest.checkout(json!({"email": email, "payment_provider": "mock"})).key("order")).await;
        line.expect(200);
        order.expect(201);

        let feed = bench.send(get(&format!("/api/v2/changes?after={}", line.header("x-log-index").unwrap()))).await;
        let feed = feed.expect(200);
        let own = feed["data"].as_array().unwrap().iter().filter(|event| event["actor"] == "guest");
        let types: Vec<String> = own.map(|event| text(&event["type"])).collect();
        (types, [line, order].map(|got| got.header("idempotent-replayed").is_some()))
    };
    let early = Shopper::guest(&bench).await;
    let before = buy(&early, "ada@example.com").await;
    assert!(!before.0.is_empty());

    bench.state.shop.cluster().finish_upgrade().await.unwrap();
    assert_eq!(buy(&early, "ada@example.com").await.1, [true, true]);
    assert_eq!(buy(&Shopper::guest(&bench).await, "bo@example.com").await, before);
}

async fn customer_of(bench: &Bench, order: &Value) -> Value {
    bench.send(get(&format!("/api/v2/customers/{}", text(&order["user_id"])))).await.expect(200)
}

/// HotcakesCommerce/hotcakes-commerce-core#239: capitals were rejected. Sylius/Sylius#13201: the second
/// order failed. coreshop/CoreShop#2217: it overwrote the customer. PrestaShop/PrestaShop#14262: it lost its address.
#[tokio::test(flavor = "multi_thread")]
async fn a_second_order_finds_an_account_that_began_with_capitals_and_keeps_its_name() {
    let (bench, tea) = open_shop().await;
    for (email, name) in [("Ada@Example.com", "Ada"), ("ada@example.com", "Bo")] {
        let mut body = json!({"email": email, "payment_provider": "mock", "address": address()});
        body["address"]["name"] = name.into();
        let order = guest_with_one(&bench, &tea).await.check_out(body).await.expect(201);

        assert_eq!(order["address"]["name"], name);
        assert_eq!(customer_of(&bench, &order).await["name"], "Ada");
    }
}

/// Sylius/Sylius#8586: the correction changed another customer. litecart/litecart#85: it was impossible.
#[tokio::test(flavor = "multi_thread")]
async fn an_address_that_is_corrected_at_the_checkout_gets_its_own_account() {
    let (bench, tea) = open_shop().await;
    let first = guest_with_one(&bench, &tea).await.check_out(as_guest()).await.expect(201);

    let guest = guest_with_one(&bench, &tea).await;
    guest.send(change(&guest.cart, json!({"email": "ada@example.com"}))).await.expect(200);
    let second = guest.check_out(json!({"email": "bo@example.com", "payment_provider": "mock"})).await.expect(201);

    assert_eq!(customer_of(&bench, &first).await["email"], "ada@example.com");
    assert_eq!(customer_of(&bench, &second).await["email"], "bo@example.com");
}

/// PrestaShop/PrestaShop#23007, vendurehq/vendure#762: the customer had to sign in.
#[tokio::test(flavor = "multi_thread")]
async fn a_registered_address_orders_as_a_guest_outside_its_account() {
    let (bench, tea) = open_shop().await;
    let (_, account) = Shopper::customer(&bench, "ada@example.com").await;

    let order = guest_with_one(&bench, &tea).await.check_out(as_guest()).await.expect(201);
    assert_ne!(text(&order["user_id"]), account);
}

/// lightspeedretail/webstore#621: the address was taken. PrestaShop/PrestaShop#15605: the order was lost.
#[tokio::test(flavor = "multi_thread")]
async fn a_guest_who_registers_still_opens_the_order() {
    let (bench, tea) = open_shop().await;
    let order = guest_with_one(&bench, &tea).await.check_out(as_guest()).await.expect(201);
    bench.send(registration("ada@example.com")).await.expect(201);

    let read = get(&format!("/api/v2/orders/{}", text(&order["order_no"])));
    bench.send(with(read, &text(&order["order_token"]))).await.expect(200);
}
