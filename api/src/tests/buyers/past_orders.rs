//! The orders that another shop has taken.

use super::*;

const PAST: &str = "/api/v2/past-orders";

fn plain(number: &str, placed_at: &str) -> Value {
    json!({"source": "shopify", "number": number, "placed_at": placed_at, "currency": "EUR", "total_minor": 1_300})
}

fn complete(customer: &str) -> Value {
    json!({
        "source": "shopify", "number": "#1001", "customer_id": customer, "email": "Ada@example.com",
        "placed_at": "2021-03-01T10:00:00+01:00", "payment_status": "PARTIALLY_REFUNDED", "shipping_status": "SHIPPED",
        "lines": [
            {"name": "Tea", "sku_code": "TEA", "quantity": 2, "unit_price_minor": 450},
            {"name": "=Tip", "quantity": 1},
        ],
        "currency": "EUR", "shipping_minor": 400, "tax_minor": 85, "total_minor": 1_300, "refunded_minor": 450,
        "shipping_address": {
            "name": "Ada Müller", "phone": "+49 30 1234567", "line1": "Hill Road", "postal_code": "SW1A 1AA",
        },
        "billing_address": {"name": "山田 太郎"},
        "parcels": [{"carrier": "DHL", "tracking_no": "JD0099"}],
        "payment_reference": "c1001.1", "note": "rude on the phone",
    })
}

async fn add(bench: &Bench, order: Value) -> String {
    text(&bench.write(post(PAST, order)).await.expect(201)["id"])
}

async fn numbers(bench: &Bench, key: &str, query: &str) -> Value {
    column(&bench.send(with(get(&format!("{PAST}?{query}")), key)).await.expect(200)["data"], "number")
}

async fn token_of(bench: &Bench, role: &str) -> String {
    let email = format!("{}@example.com", role.to_lowercase());
    let (_, password) = bench.staff(&email, role).await;
    bench.sign_in(&email, &password).await.0
}

#[tokio::test(flavor = "multi_thread")]
async fn a_past_order_keeps_its_date_and_moves_no_stock_and_no_money() {
    let (bench, tea) = open_shop().await;
    let account = bench.account(500).await;
    let state = async || {
        let tasks = bench.send(get("/api/v2/reports/tasks")).await.expect(200);
        let orders = bench.send(get("/api/v2/orders")).await.expect(200);
        json!([bench.stock(&tea).await, bench.books().await, tasks["to_ship"], tasks["unpaid"], orders["data"]])
    };
    let before = state().await;
    let id = add(&bench, complete(&account)).await;
    assert_eq!(state().await, before);
    let order = bench.send(get(&format!("{PAST}/{id}"))).await.expect(200);
    assert_eq!(json!([order["number"], order["placed_at"]]), json!(["#1001", "2021-03-01T09:00:00.000Z"]));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_number_exists_once_in_each_source_until_it_is_deleted() {
    let bench = Bench::start().await;
    let id = add(&bench, plain("#A1001", "2021-03-01")).await;
    for number in ["#A1001", "a1001", "＃Ａ１００１"] {
        bench.write(post(PAST, plain(number, "2021-03-02"))).await.expect(409);
    }
    let mut other = plain("#A1001", "2021-03-01");
    other["source"] = json!("woocommerce");
    add(&bench, other).await;
    assert_eq!(numbers(&bench, SHOP_KEY, "q=a1001").await, json!(["#A1001", "#A1001"]));

    bench.write(ask(Method::DELETE, &format!("{PAST}/{id}")).header("if-match", "*")).await.expect(200);
    assert_eq!(numbers(&bench, SHOP_KEY, "q=a1001").await, json!(["#A1001"]));
    add(&bench, plain("#A1001", "2021-03-01")).await;
    let problem = bench.write(post(PAST, plain("#", "2021-03-01"))).await.expect(400);
    assert_eq!(column(&problem["errors"], "pointer"), json!(["/number"]));
}

#[tokio::test(flavor = "multi_thread")]
async fn past_orders_are_listed_by_their_original_date_and_then_by_number() {
    let bench = Bench::start().await;
    for (number, day) in [("9", "2020-05-01"), ("3", "2022-01-01"), ("10", "2020-05-01"), ("77", "2019-01-01")] {
        add(&bench, plain(number, day)).await;
    }
    let first = bench.send(get(&format!("{PAST}?limit=2"))).await.expect(200);
    assert_eq!(column(&first["data"], "number"), json!(["3", "10"]));
    let last = format!("{PAST}/{}", text(&first["data"][1]["id"]));
    bench.write(ask(Method::DELETE, &last).header("if-match", "*")).await.expect(200);
    let second = bench.send(get(&format!("{PAST}?limit=2&cursor={}", text(&first["next_cursor"])))).await.expect(200);
    assert_eq!(json!([column(&second["data"], "number"), second["has_more"]]), json!([["9", "77"], false]));
}

#[tokio::test(flavor = "multi_thread")]
async fn staff_find_a_past_order_by_what_a_caller_knows() {
    let bench = Bench::start().await;
    let account = bench.account(500).await;
    let id = add(&bench, complete(&account)).await;
    add(&bench, plain("#1002", "2021-03-02")).await;
    let unspaced = "%E5%B1%B1%E7%94%B0%E5%A4%AA%E9%83%8E";
    let names = ["muller", "M%C3%BCller%2C%20Ada", unspaced];
    let codes = ["1001", "%231001", "ada%40EXAMPLE.com", "030%20123%2045%2067", "sw1a1aa", "jd%200099"];
    for typed in names.into_iter().chain(codes) {
        assert_eq!(numbers(&bench, SHOP_KEY, &format!("q={typed}")).await, json!(["#1001"]), "{typed}");
        let found = bench.send(get(&format!("/api/v2/search?q={typed}"))).await.expect(200);
        let expected = json!({"kind": "past_order", "id": id, "title": "#1001", "note": "Ada Müller"});
        assert!(found["data"].as_array().unwrap().contains(&expected), "{typed}: {found}");
    }
    for typed in ["100", "bob%20muller", "040%201234567", "%23"] {
        assert_eq!(numbers(&bench, SHOP_KEY, &format!("q={typed}")).await, json!([]), "{typed}");
    }
    assert_eq!(numbers(&bench, SHOP_KEY, &format!("customer_id={account}")).await, json!(["#1001"]));
    assert_eq!(numbers(&bench, SHOP_KEY, &format!("customer_id={account}&q=1002")).await, json!([]));
}

#[tokio::test(flavor = "multi_thread")]
async fn staff_find_a_past_order_by_other_spellings_and_without_area_codes() {
    let bench = Bench::start().await;
    let mut order = plain("7", "2021-03-02");
    order["shipping_address"] = json!({"name": "Manuel Müller", "phone": "+49 6221 5550100", "postal_code": "01067"});
    order["billing_address"] = json!({"name": "Juergen", "postal_code": "09012-1234"});
    add(&bench, order).await;
    for typed in ["manuel%20mueller", "J%C3%BCrgen", "5550100", "D-01067", "09012"] {
        assert_eq!(numbers(&bench, SHOP_KEY, &format!("q={typed}")).await, json!(["7"]), "{typed}");
    }
    let support = token_of(&bench, "SUPPORT").await;
    for typed in ["5550100", "D-01067", "09012"] {
        assert_eq!(numbers(&bench, &support, &format!("q={typed}")).await, json!([]), "{typed}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn only_its_customer_sees_a_past_order_and_not_what_is_for_staff() {
    let (bench, _) = open_shop().await;
    let (ada, account) = Shopper::customer(&bench, "king@example.com").await;
    // Anybody can register with the e-mail address that an order has.
    let (other, _) = Shopper::customer(&bench, "ada@example.com").await;
    let path = format!("/api/v2/me/past-orders/{}", add(&bench, complete(&account)).await);
    let nobodys = format!("/api/v2/me/past-orders/{}", add(&bench, plain("2", "2021-03-02")).await);

    let own = ada.send(get(&path)).await.expect(200);
    assert_eq!(own["shipping_address"]["line1"], "Hill Road");
    assert!(own.get("note").is_none() && own.get("payment_reference").is_none(), "{own}");
    assert_eq!(ada.send(get("/api/v2/me/past-orders")).await.expect(200)["data"], json!([own]));
    ada.send(get(&nobodys)).await.expect(404);
    ada.send(get(PAST)).await.expect(403);
    other.send(get(&path)).await.expect(404);
    assert_eq!(other.send(get("/api/v2/me/past-orders")).await.expect(200)["data"], json!([]));
}

#[tokio::test(flavor = "multi_thread")]
async fn past_orders_show_no_more_of_a_person_than_the_role_may_see() {
    let bench = Bench::start().await;
    let path = format!("{PAST}/{}", add(&bench, complete(&bench.account(500).await)).await);
    let (support, auditor) = (token_of(&bench, "SUPPORT").await, token_of(&bench, "AUDITOR").await);
    let has_contacts = async |path: &str, key: &str| {
        let got = bench.send(with(get(path), key)).await;
        assert_eq!(got.status, 200, "{path}");
        let body = String::from_utf8_lossy(&got.body);
        ["Ada@", "30 1234567", "Hill Road", "SW1A"].iter().any(|part| body.contains(part))
    };
    for path in [PAST, &path, "/api/v2/exports/past-orders"] {
        assert!(has_contacts(path, SHOP_KEY).await && !has_contacts(path, &support).await, "{path}");
        bench.send(with(get(path), &auditor)).await.expect(403);
    }
    assert_eq!(numbers(&bench, &support, "q=sw1a1aa").await, json!([]));
    for path in ["/api/v2/changes", "/api/v2/audit"] {
        assert!(has_contacts(path, SHOP_KEY).await && !has_contacts(path, &auditor).await, "{path}");
    }
    assert_eq!(bench.send(with(get("/api/v2/search?q=muller"), &auditor)).await.expect(200)["data"], json!([]));
}

#[tokio::test(flavor = "multi_thread")]
async fn the_export_has_a_row_for_each_line_and_for_an_order_without_lines() {
    let bench = Bench::start().await;
    add(&bench, complete(&bench.account(500).await)).await;
    add(&bench, plain("#1002", "2021-03-02")).await;
    let rows = Value::from(bench.exported_rows("past-orders", "").await);
    assert_eq!(column(&rows, "order_no"), json!(["#1002", "#1001", "#1001"]));
    assert_eq!(column(&rows, "name"), json!(["", "Tea", "=Tip"]));
    assert_eq!(column(&rows, "unit_price"), json!([null, 4.5, null]));
    assert_eq!(column(&rows, "tracking_numbers"), json!(["", "JD0099", "JD0099"]));
}
