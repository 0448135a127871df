//! The report of discounts: the savings at the sale, whatever made the price low.

use agora_api_base::response::schema::merge;

use super::{rules::check_fields, sign_in::with, *};

const DISCOUNTS: &str = "/api/v2/reports/discounts";

/// Reads the report when it contains all earlier writes.
async fn report(bench: &Bench, query: &str) -> Value {
    let index = bench.state.shop.read_local().unwrap().index();
    bench.until(&format!("{DISCOUNTS}?{query}"), |report| report["as_of_index"].as_u64() >= Some(index)).await
}

/// Returns goods and savings of each listed order.
async fn listed(bench: &Bench) -> Vec<[i64; 2]> {
    let amounts = |row: &Value| ["goods", "saved"].map(|name| row[name]["amount"].as_i64().unwrap());
    report(bench, "").await["data"].as_array().unwrap().iter().map(amounts).collect()
}

/// Creates a promotion, by default one of 50 %.
async fn promote(bench: &Bench, fields: Value) -> Value {
    let half = if fields["type"].is_null() { json!({"type": "PERCENT", "off_bps": 5_000}) } else { json!({}) };
    let body = merge([json!({"code": "OFFER", "name": "Spring"}), half, fields]);
    bench.write(post("/api/v2/promotions", body)).await.expect(201)
}

/// Returns the number of a new customer's order.
async fn buy(bench: &Bench, sku: &str, quantity: u64) -> String {
    let buyer = bench.account(100_000).await;
    text(&bench.place(&buyer, &[(sku, quantity)]).await.expect(201)["order_no"])
}

#[tokio::test(flavor = "multi_thread")]
async fn a_coupon_is_listed_by_its_promotion_and_never_by_its_code() {
    let bench = Bench::start().await;
    let (sku, buyer) = (bench.sku("TEA", 1_000, 9).await, bench.account(0).await);
    let offer = promote(&bench, json!({"needs_coupon": true})).await;
    let batch = json!({"code": "CARD", "promotion_id": offer["id"], "print": 1});
    bench.write(post("/api/v2/coupons/batches", batch)).await.expect(201);
    let code = text(&bench.send(get("/api/v2/coupons")).await.expect(200)["data"][0]["code"]);
    buy(&bench, &sku, 1).await;
    check_fields(&report(&bench, "").await, json!({"data": [], "totals": [], "complete": true}));

    let body = json!({"user_id": buyer, "items": items(&[(&sku, 2)]), "coupon_codes": [code]});
    let placed = bench.write(post("/api/v2/orders", body)).await.expect(201);
    let shown = report(&bench, "").await;
    let expected = json!({
        "order_no": placed["order_no"], "customer_id": buyer, "goods": money(2_000), "saved": money(1_000),
        "price_lists": [], "promotions": [], "coupons": ["Spring"], "has_bundle": false,
    });
    check_fields(&shown["data"][0], expected);
    assert!(!shown.to_string().contains("CARD"), "{shown}");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_pages_list_all_savings_by_currency_and_size_and_each_sums_all() {
    let bench = Bench::start().await;
    promote(&bench, json!({})).await;
    let import = json!({"sku_code": "IMPORT", "name": "Tea", "price": {"amount": 20, "currency": "USD"}});
    let import = text(&bench.write(post("/api/v2/skus", import)).await.expect(201)["id"]);
    bench.receive(&[(&import, 1)]).await.expect(200);
    buy(&bench, &import, 1).await;
    let sku = bench.sku("TEA", 100, 99).await;
    for quantity in [2, 1, 3, 1] {
        buy(&bench, &sku, quantity).await;
    }
    assert_eq!(listed(&bench).await, [[300, 150], [200, 100], [100, 50], [100, 50], [20, 10]]);
    let (shown, dollars) = (report(&bench, "").await, json!({"amount": 10, "currency": "USD"}));
    // The promotion is in yuan.
    check_fields(&shown["data"][4], json!({"saved": dollars, "promotions": ["Spring"], "coupons": []}));
    let totals = json!([
        {"currency": "CNY", "orders": 4, "saved": money(350)},
        {"currency": "USD", "orders": 1, "saved": dollars},
    ]);
    let first = report(&bench, "limit=3").await;
    let second = report(&bench, &format!("limit=3&cursor={}", text(&first["next_cursor"]))).await;
    let all = shown["data"].as_array().unwrap();
    for (page, rows, has_more) in [(&first, &all[..3], true), (&second, &all[3..], false)] {
        assert_eq!((&page["data"], &page["has_more"], &page["totals"]), (&json!(rows), &json!(has_more), &totals));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_price_list_and_a_gift_save_money() {
    let bench = Bench::start().await;
    let (sku, cup) = (bench.sku("TEA", 1_000, 9).await, bench.sku("CUP", 300, 9).await);
    let list = bench.write(post("/api/v2/price-lists", json!({"code": "ALL", "name": "Friends"}))).await.expect(201);
    let prices = ask(Method::PUT, &format!("/api/v2/price-lists/{}/prices", text(&list["id"])));
    let prices = prices.json(&json!({"prices": [{"sku_id": sku, "price_minor": 900}]}));
    bench.write(prices.header("if-match", "\"v1\"")).await.expect(200);
    buy(&bench, &sku, 2).await;
    promote(&bench, json!({"type": "GIFT", "gifts": [{"sku_id": cup, "quantity": 1, "value_minor": 500}]})).await;
    buy(&bench, &sku, 1).await;
    assert_eq!(listed(&bench).await, [[1_500, 600], [2_000, 200]]);
    let shown = report(&bench, "").await;
    check_fields(&shown["data"][0], json!({"price_lists": ["Friends"], "promotions": ["Spring"]}));
    assert_eq!(shown["totals"][0]["saved"], money(800));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_bundle_saves_what_its_components_cost_more() {
    let bench = Bench::start().await;
    let cup = bench.sku("CUP", 300, 9).await;
    for (code, price) in [("CHEAP", 100), ("DEAR", 700)] {
        let set = bench.sku(code, price, 0).await;
        let policy = ask(Method::PUT, &format!("/api/v2/skus/{set}/policy"));
        let policy = policy.json(&json!({"bundle": items(&[(&cup, 2)])}));
        bench.write(policy.header("if-match", "*")).await.expect(200);
        buy(&bench, &set, 2).await;
    }
    assert_eq!(listed(&bench).await, [[1_200, 1_000]]);
    let shown = report(&bench, "").await;
    assert_eq!(shown["data"][0]["has_bundle"], true);
    check_fields(&shown["totals"][0], json!({"orders": 1, "saved": money(1_000)}));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cancelled_order_counts_only_if_it_was_shipped() {
    let bench = Bench::start().await;
    let sku = bench.sku("TEA", 1_000, 9).await;
    promote(&bench, json!({})).await;
    let (cancelled, refunded) = (buy(&bench, &sku, 1).await, buy(&bench, &sku, 2).await);
    for (path, body, status) in [
        (format!("orders/{cancelled}/cancel"), json!({}), 200),
        (format!("orders/{refunded}/pay"), json!({"provider": "balance"}), 200),
        (format!("orders/{refunded}/ship"), json!({}), 200),
        ("refunds".to_owned(), json!({"order_no": refunded, "all": true}), 201),
    ] {
        bench.write(post(&format!("/api/v2/{path}"), body)).await.expect(status);
    }
    assert_eq!(listed(&bench).await, [[2_000, 1_000]]);
    for period in ["to=2020-01-31", "from=2099-01-01"] {
        check_fields(&report(&bench, period).await, json!({"data": [], "totals": []}));
    }
    bench.send(get(&format!("{DISCOUNTS}?from=yesterday"))).await.problem(400, "VALIDATION_FAILED");
}

#[tokio::test(flavor = "multi_thread")]
async fn discounts_need_the_permission_for_payments_and_names_that_for_customers() {
    let bench = Bench::start().await;
    promote(&bench, json!({})).await;
    buy(&bench, &bench.sku("TEA", 1_000, 9).await, 1).await;
    assert_eq!(report(&bench, "").await["data"][0]["customer_name"], "Ada");
    let read = async |permission: &str| {
        let key = post("/api/v2/api-keys", json!({"name": "colleague", "permissions": [permission]}));
        let secret = text(&bench.write(key).await.expect(201)["secret"]);
        bench.send(with(get(DISCOUNTS), &secret)).await
    };
    read("orders:read").await.problem(403, "FORBIDDEN");
    let row = read("payments:read").await.expect(200)["data"][0].take();
    assert_eq!((&row["saved"], row.get("customer_name")), (&money(500), None));
    bench.send(get(DISCOUNTS).without("authorization")).await.expect(401);
}

fn yen(minor: i64) -> Value {
    json!({"amount": minor, "currency": "JPY"})
}

/// Returns the path of a new price list.
async fn price_list(bench: &Bench, currency: &str, prices: &[(&str, i64)]) -> String {
    let list = post("/api/v2/price-lists", json!({"code": "ALL", "name": "Friends", "currency": currency}));
    let path = format!("/api/v2/price-lists/{}", text(&bench.write(list).await.expect(201)["id"]));
    let prices: Vec<_> = prices.iter().map(|(sku, minor)| json!({"sku_id": sku, "price_minor": minor})).collect();
    let prices = ask(Method::PUT, &format!("{path}/prices")).json(&json!({"prices": prices}));
    bench.write(prices.header("if-match", "*")).await.expect(200);
    path
}

async fn buy_in_yen(bench: &Bench, sku: &str, quantity: u64) -> String {
    let body = json!({"user_id": bench.account(0).await, "items": items(&[(sku, quantity)]), "currency": "JPY"});
    text(&bench.write(post("/api/v2/orders", body)).await.expect(201)["order_no"])
}

#[tokio::test(flavor = "multi_thread")]
async fn a_sale_in_another_currency_shows_the_own_price_beside_the_charge() {
    let bench = Bench::start().await;
    let sku = bench.sku("GOLD", 50_000, 9).await;
    price_list(&bench, "JPY", &[(&sku, 1)]).await;
    let order_no = buy_in_yen(&bench, &sku, 2).await;
    let (shown, foreign) = (report(&bench, "").await, json!({"worth": [money(100_000)], "charged": yen(2)}));
    check_fields(&shown["data"][0], json!({"saved": yen(0), "foreign_goods": foreign}));
    check_fields(&shown["totals"][0], json!({"orders": 1, "foreign_goods": foreign}));
    let trail = bench.send(get(&format!("/api/v2/audit?object={order_no}"))).await.expect(200);
    let changes = trail["data"][0]["changes"].as_array().unwrap();
    let placed = changes.iter().find(|change| change["aggregate"] == "order").unwrap();
    assert_eq!(placed["amounts"], json!([{"kind": "FOREIGN_GOODS", "amount": money(100_000)}]));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_list_that_is_switched_to_another_currency_shows_its_lowest_rate_in_the_audit_trail() {
    let bench = Bench::start().await;
    let (gold, pin) = (bench.sku("GOLD", 50_000, 9).await, bench.sku("PIN", 10, 9).await);
    let path = price_list(&bench, "CNY", &[(&gold, 1), (&pin, 0)]).await;
    let switch = ask(Method::PATCH, &path).json(&json!({"currency": "JPY"}));
    bench.write(switch.header("if-match", "*")).await.expect(200);
    let trail = bench.send(get("/api/v2/audit?topic_in=prices")).await.expect(200);
    let expected = json!([{"name": "Friends", "foreign_prices": [{"price": yen(1), "usual": money(50_000)}]}]);
    assert_eq!(trail["data"][0]["changes"][0]["offers"], expected);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_sale_in_another_currency_is_listed_before_all_savings() {
    let bench = Bench::start().await;
    let (gold, tea) = (bench.sku("GOLD", 50_000, 9).await, bench.sku("TEA", 1_000, 9).await);
    price_list(&bench, "JPY", &[(&gold, 1)]).await;
    buy_in_yen(&bench, &gold, 1).await;
    promote(&bench, json!({})).await;
    buy(&bench, &tea, 1).await;
    assert_eq!(listed(&bench).await, [[1, 0], [1_000, 500]]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_bundle_shows_its_components_in_another_currency() {
    let bench = Bench::start().await;
    let gold = bench.sku("GOLD", 50_000, 9).await;
    let set = post("/api/v2/skus", json!({"sku_code": "SET", "name": "Set", "price": yen(1)}));
    let set = text(&bench.write(set).await.expect(201)["id"]);
    let policy = ask(Method::PUT, &format!("/api/v2/skus/{set}/policy")).json(&json!({"bundle": items(&[(&gold, 2)])}));
    bench.write(policy.header("if-match", "*")).await.expect(200);
    buy_in_yen(&bench, &set, 1).await;
    let foreign = json!({"worth": [money(100_000)], "charged": yen(1)});
    assert_eq!(report(&bench, "").await["data"][0]["foreign_goods"], foreign);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_gift_without_a_price_shows_its_units() {
    let bench = Bench::start().await;
    let (sku, cup) = (bench.sku("TEA", 1_000, 9).await, bench.sku("CUP", 0, 9).await);
    promote(&bench, json!({"type": "GIFT", "gifts": [{"sku_id": cup, "quantity": 3}]})).await;
    buy(&bench, &sku, 1).await;
    let shown = report(&bench, "").await;
    for row in [&shown["data"][0], &shown["totals"][0]] {
        check_fields(row, json!({"saved": money(0), "unpriced_units": 3}));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_gift_priced_zero_is_listed_first_whatever_its_stated_value() {
    let bench = Bench::start().await;
    let (sku, cup) = (bench.sku("TEA", 1_000, 9).await, bench.sku("CUP", 0, 99).await);
    price_list(&bench, "CNY", &[(&sku, 900)]).await;
    buy(&bench, &sku, 5).await;
    promote(&bench, json!({"type": "GIFT", "gifts": [{"sku_id": cup, "quantity": 15, "value_minor": 1}]})).await;
    buy(&bench, &sku, 1).await;
    check_fields(&report(&bench, "").await["data"][0], json!({"saved": money(115), "unpriced_units": 15}));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_promotion_shows_what_it_has_spent_in_other_currencies() {
    let bench = Bench::start().await;
    let (sku, offer) = (bench.sku("TEA", 1_000, 9).await, promote(&bench, json!({})).await);
    price_list(&bench, "JPY", &[(&sku, 200)]).await;
    buy(&bench, &sku, 1).await;
    let cancelled = buy_in_yen(&bench, &sku, 1).await;
    bench.write(post(&format!("/api/v2/orders/{cancelled}/cancel"), json!({}))).await.expect(200);
    buy_in_yen(&bench, &sku, 3).await;
    let expected = json!({"spent_in_other_currencies": [yen(300)], "complete": true});
    bench.until(&format!("/api/v2/reports/promotions/{}", text(&offer["id"])), |shown| *shown == expected).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn units_priced_zero_are_listed_before_all_savings() {
    let bench = Bench::start().await;
    let (sku, cup) = (bench.sku("TEA", 1_000, 9).await, bench.sku("CUP", 0, 99).await);
    let plain = buy(&bench, &cup, 20).await;
    let edited = buy(&bench, &sku, 1).await;
    let edit = json!({"items": items(&[(&sku, 1), (&cup, 10)])});
    bench.write(post(&format!("/api/v2/orders/{edited}/lines:edit"), edit)).await.expect(200);
    promote(&bench, json!({})).await;
    buy(&bench, &sku, 1).await;
    let shown = report(&bench, "").await;
    check_fields(&shown["data"][0], json!({"order_no": edited, "unpriced_units": 10}));
    check_fields(&shown["data"][1], json!({"order_no": plain, "unpriced_units": 20}));
    check_fields(&shown["totals"][0], json!({"orders": 3, "saved": money(500), "unpriced_units": 30}));
}
