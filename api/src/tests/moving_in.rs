//! Promise: customers, past orders and tracking numbers are imported once, overwrite nothing, and reach
//! no stranger.

use std::time::{Duration, Instant};

use agora_api_base::kinds::Import;
use agora_domain::{catalogue::ImportPart, document::DocumentBody};

use super::{
    imports::{counts, path, preview, start},
    media::two_nodes,
    sign_in::with,
    *,
};

const CUSTOMERS: &str = include_str!("files/shopify-customers.csv");
const ORDERS: &str = include_str!("files/shopify-orders.csv");

fn credentials(route: &str, email: &str, password: &str) -> Ask {
    let mut body = json!({"email": email, "password": password});
    if route == "register" {
        body["name"] = json!("Eve");
    }
    post(&format!("/api/v2/auth/{route}"), body).without("authorization")
}

fn column(items: &[Value], field: &str) -> Value {
    items.iter().map(|item| item[field].clone()).collect()
}

async fn customer(bench: &Bench, email: &str) -> Value {
    let view = bench.state.shop.read_local().unwrap();
    let found = view.document_by_code::<agora_domain::buyers::Customer>(&format!("registered:{email}")).unwrap();
    let id = agora_domain::AccountId(found.unwrap().id);
    bench.send(get(&format!("/api/v2/customers/{id}"))).await.expect(200)
}

async fn customer_path(bench: &Bench, email: &str) -> String {
    format!("/api/v2/customers/{}", text(&customer(bench, email).await["id"]))
}

fn change(path: &str, body: &Value) -> Ask {
    ask(Method::PATCH, path).json(body)
}

/// Resets a password as a member of staff, and returns the customer's token.
async fn hand_over(bench: &Bench, email: &str) -> String {
    let staff = format!("for-{email}");
    let (_, password) = bench.staff(&staff, "MANAGER").await;
    let (manager, _) = bench.sign_in(&staff, &password).await;
    let reset = format!("/api/v2/customers/{}/reset-password", text(&customer(bench, email).await["id"]));
    let password = text(&bench.write(with(post(&reset, json!({})), &manager)).await.expect(200)["password"]);
    text(&bench.send(credentials("customer/login", email, &password)).await.expect(200)["access_token"])
}

async fn own_orders(bench: &Bench, token: &str) -> Value {
    let page = bench.send(with(get("/api/v2/me/past-orders"), token)).await.expect(200);
    column(page["data"].as_array().unwrap(), "number")
}

#[tokio::test(flavor = "multi_thread")]
async fn a_customer_is_imported_once_and_gets_in_only_with_a_password_from_the_shop() {
    let bench = Bench::start().await;
    let shown = bench.send(preview("", CUSTOMERS)).await.expect(200);
    assert_eq!((&shown["kind"], &shown["customers"][0]["outcome"]), (&json!("CUSTOMERS"), &json!("CREATED")));
    assert_eq!(counts(&bench.import("", CUSTOMERS).await), [1, 0, 0, 0]);
    assert_eq!(counts(&bench.import("", CUSTOMERS.replace("c1@", "C1@")).await), [0, 0, 1, 0]);
    let one = customer(&bench, "c1@example.com").await;
    assert_eq!((&one["name"], &one["needs_password"]), (&json!("Customer One"), &json!(true)));
    assert_eq!(one["addresses"][0]["address"]["postal_code"], "01067");
    assert_eq!((&one["accepts_marketing"], &one["accepts_sms_marketing"]), (&json!(true), &json!(false)));
    assert_eq!(one["imported"]["number"], "7001");

    let register = credentials("register", "c1@example.com", "a long password");
    bench.send(register).await.problem(409, "DUPLICATE_EXTERNAL_ID");
    bench.send(credentials("customer/login", "c1@example.com", "")).await.problem(401, "UNAUTHENTICATED");
    let token = hand_over(&bench, "c1@example.com").await;
    let own = bench.send(with(get("/api/v2/me/addresses"), &token)).await.expect(200);
    assert!(own.to_string().contains("01067"), "{own}");
    assert_eq!(counts(&bench.import("", CUSTOMERS).await), [0, 0, 1, 0]);
    bench.send(with(get("/api/v2/me/profile"), &token)).await.expect(200);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_later_file_overwrites_nothing_but_withdraws_a_consent() {
    let bench = Bench::start().await;
    bench.import("", CUSTOMERS).await;
    let later = CUSTOMERS.replace(",One,", ",Two,").replace("example.com,yes", "example.com,no");
    let import = bench.import("", later).await;
    assert_eq!(column(&bench.problems(&import).await, "code"), json!(["CUSTOMER_DIFFERS", "CONSENT_WITHDRAWN"]));
    assert_eq!(counts(&bench.import("", CUSTOMERS).await), [0, 0, 1, 0], "an older file does not restore it");
    let one = customer(&bench, "c1@example.com").await;
    assert_eq!((&one["name"], &one["accepts_marketing"]), (&json!("Customer One"), &json!(false)));

    let by_phone = "Name,Phone\nCleo,+49 30 0000003\n";
    let query = "?mode=customers&map=1=name,2=phone";
    assert_eq!(counts(&bench.import(query, by_phone).await), [1, 0, 0, 0]);
    assert_eq!(counts(&bench.import(query, by_phone).await), [0, 0, 1, 0]);
}

#[tokio::test(flavor = "multi_thread")]
async fn past_orders_reach_their_customers_and_follow_only_newer_exports() {
    let bench = Bench::start().await;
    let sku = bench.sku("WS-1", 3_000, 5).await;
    let before = (bench.stock(&sku).await, bench.books().await);
    assert_eq!(counts(&bench.import("", ORDERS).await), [4, 0, 0, 0]);
    assert_eq!(counts(&bench.import("", ORDERS).await), [0, 0, 4, 0]);
    assert_eq!((bench.stock(&sku).await, bench.books().await), before);
    let token = hand_over(&bench, "ana@example.com").await;
    assert_eq!(own_orders(&bench, &token).await, json!(["#1004", "#1001"]));

    let newer = ORDERS.replace("#1003,,pending", "#1003,,paid");
    assert_eq!(counts(&bench.import("", newer).await), [0, 1, 3, 0]);
    let older = bench.import("", ORDERS).await;
    assert_eq!(counts(&older), [0, 0, 4, 0]);
    assert!(bench.problems(&older).await.iter().any(|problem| problem["code"] == "OLDER_STATUS"));
    let other_shop = bench.import("", ORDERS.replace("2026-02-", "2025-02-")).await;
    assert_eq!(counts(&other_shop), [0, 0, 0, 4]);
    let rows = bench.send(get(&format!("{}/failed-rows", path(&other_shop)))).await;
    assert!(String::from_utf8_lossy(&rows.body).contains("Enamel Mug"), "all rows of an order are returned");
}

#[tokio::test(flavor = "multi_thread")]
async fn who_has_registered_before_the_import_gets_nothing_until_staff_reset_the_password() {
    let bench = Bench::start().await;
    let registered = bench.send(credentials("register", "ana@example.com", "a long password")).await.expect(201);
    let stranger = text(&registered["access_token"]);
    let import = bench.import("", CUSTOMERS.replace("c1@", "ana@")).await;
    assert_eq!(column(&bench.problems(&import).await, "code"), json!(["CUSTOMER_UNVERIFIED"]));
    bench.import("", ORDERS).await;
    assert_eq!(customer(&bench, "ana@example.com").await["addresses"], json!([]));
    assert_eq!(own_orders(&bench, &stranger).await, json!([]));

    let ana = hand_over(&bench, "ana@example.com").await;
    let again = bench.import("", ORDERS).await;
    assert_eq!(counts(&again), [0, 2, 2, 0]);
    assert!(bench.problems(&again).await.iter().any(|problem| problem["code"] == "CUSTOMER_RESET"));
    assert_eq!(own_orders(&bench, &ana).await, json!(["#1004", "#1001"]));
    bench.send(with(get("/api/v2/me/past-orders"), &stranger)).await.problem(401, "UNAUTHENTICATED");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_customer_whom_the_shop_has_created_gets_her_past_orders_and_keeps_her_name() {
    let bench = Bench::start().await;
    bench.write(post("/api/v2/customers", json!({"email": "ana@example.com", "name": "Ana B."}))).await.expect(201);
    for file in [ORDERS.to_owned(), CUSTOMERS.replace("c1@", "ana@")] {
        let codes = column(&bench.problems(&bench.import("", file).await).await, "code").to_string();
        assert!(["UNVERIFIED", "RESET", "REPLACED"].iter().all(|code| !codes.contains(code)), "{codes}");
    }
    let ana = customer(&bench, "ana@example.com").await;
    assert_eq!((&ana["name"], &ana["orders"], &ana["past_orders"]), (&json!("Ana B."), &json!(0), &json!(2)));
    assert_eq!(ana["addresses"][0]["address"]["city"], "Town");
    let has_row = |page: &Value| page["data"][0]["id"] == ana["id"];
    assert_eq!(bench.until("/api/v2/customers?q=ana@example.com", has_row).await["data"][0]["past_orders"], 2);
    bench.send(credentials("register", "ana@example.com", "a long password")).await.expect(409);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_level_from_a_file_is_audited_as_a_price_and_names_the_importer() {
    let bench = Bench::start().await;
    let levels = json!({"levels": [{"code": "TRADE", "name": "Trade", "min_growth": null}]});
    bench.write(patch("/api/v2/config/levels", 1, levels)).await.expect(200);
    let list = json!({"code": "TRADE", "name": "Dealers", "customer_levels": ["TRADE"]});
    bench.write(post("/api/v2/price-lists", list)).await.expect(201);
    let (manager, password) = bench.staff("manager@example.com", "MANAGER").await;
    let (token, _) = bench.sign_in("manager@example.com", &password).await;
    let file = "Email,Tags\nada@example.com,trade\nbo@example.com,other\n";
    let import = bench.write(with(start("?mode=customers&map=1=email,2=tags", file), &token)).await.expect(202);
    assert_eq!(counts(&bench.ended(&import).await), [2, 0, 0, 0]);
    assert_eq!(customer(&bench, "ada@example.com").await["imported"]["number"], Value::Null);

    let created = async |topic: &str| -> Vec<Value> {
        let page = bench.send(get(&format!("/api/v2/audit?topic_in={topic}&actor={manager}"))).await.expect(200);
        let changes = page["data"].as_array().unwrap().iter().flat_map(|record| record["changes"].as_array().unwrap());
        changes.filter(|one| one["type"] == "buyers.customer.created").cloned().collect()
    };
    assert_eq!(created("customers").await.len(), 2);
    let granted = created("prices").await;
    assert_eq!((granted.len(), &granted[0]["offers"][0]["name"]), (1, &json!("Dealers")));
}

#[tokio::test(flavor = "multi_thread")]
async fn the_first_import_replaces_what_a_stranger_has_entered() {
    let bench = Bench::start().await;
    let registered = bench.send(credentials("register", "c1@example.com", "a long password")).await.expect(201);
    let stranger = text(&registered["access_token"]);
    let address = json!({"name": "Eve", "country": "CN", "region": "CN-33", "city": "杭州", "line1": "1"});
    bench.write(with(post("/api/v2/me/addresses", json!({"address": address})), &stranger)).await.expect(201);
    let entered = json!({"phone": "+8613800001234", "accepts_marketing": true});
    bench.write(with(change("/api/v2/me/profile", &entered), &stranger)).await.expect(200);
    let file = CUSTOMERS.replace("'01067,,,", "'01067,,+49300000003,");
    let problems = async || bench.problems(&bench.import("", file.clone()).await).await;
    assert_eq!(column(&problems().await, "code"), json!(["CUSTOMER_UNVERIFIED"]));

    // The shop's key resets the password.
    let reset = format!("{}/reset-password", customer_path(&bench, "c1@example.com").await);
    bench.write(post(&reset, json!({}))).await.expect(200);
    let found = problems().await;
    assert_eq!(column(&found, "code"), json!(["CUSTOMER_RESET", "CUSTOMER_REPLACED"]));
    assert!(text(&found[1]["message"]).ends_with("name, telephone number, default address"), "{found:?}");
    let one = customer(&bench, "c1@example.com").await;
    assert_eq!((&one["name"], &one["phone"]), (&json!("Customer One"), &json!("+49300000003")));
    let city = |at: usize| text(&one["addresses"][at]["address"]["city"]);
    assert_eq!([city(0), city(1)], ["Town", "杭州"]);
    assert_eq!(column(&problems().await, "code"), json!([]));
}

#[tokio::test(flavor = "multi_thread")]
async fn staff_and_the_customer_change_a_consent_and_no_file_restores_it() {
    let bench = Bench::start().await;
    bench.import("", CUSTOMERS).await;
    let (path, token) = (customer_path(&bench, "c1@example.com").await, hand_over(&bench, "c1@example.com").await);
    let own = async |body: Value| bench.write(with(change("/api/v2/me/profile", &body), &token)).await;
    for is_by_staff in [true, false] {
        for is_given in [true, false] {
            let body = json!({"accepts_marketing": is_given});
            let got = if is_by_staff { bench.write(change(&path, &body)).await } else { own(body).await };
            assert_eq!(got.expect(200)["accepts_marketing"], is_given);
        }
        assert_eq!(counts(&bench.import("", CUSTOMERS).await), [0, 0, 1, 0]);
    }
    bench.write(change(&path, &json!({"tags": ["a", "b"], "note": "Calls first"}))).await.expect(200);
    own(json!({"note": ""})).await.expect(400);
    let profile = own(json!({"accepts_sms_marketing": true})).await.expect(200);
    assert!(!profile.to_string().contains("Calls first"), "{profile}");
    let row = bench.exported_rows("customers", "").await.remove(0);
    let cells = ["accepts_marketing", "accepts_sms_marketing", "tags", "note"].map(|name| text(&row[name]));
    assert_eq!(cells, ["no", "yes", "a, b", "Calls first"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_guest_orders_with_an_imported_address_and_sees_nothing_of_its_customer() {
    let bench = Bench::start().await;
    bench.write(patch("/api/v2/config/checkout", 1, json!({"payment_methods": ["balance", "mock"]}))).await.expect(200);
    let sku = bench.sku("TEA", 1_000, 10).await;
    bench.import("", CUSTOMERS).await;
    let cart = bench.write(post("/api/v2/carts", json!({})).without("authorization")).await.expect(201);
    let (path, token) = (format!("/api/v2/carts/{}", text(&cart["id"])), text(&cart["token"]));
    let line = ask(Method::PUT, &format!("{path}/lines/{sku}")).json(&json!({"quantity": 1}));
    bench.write(with(line, &token)).await.expect(200);
    let checkout = post(&format!("{path}/checkout"), json!({"email": "c1@example.com", "payment_provider": "mock"}));
    let order = bench.write(with(checkout, &token)).await.expect(201);
    let seen = json!([order, bench.send(with(get(&path), &token)).await.expect(200)]).to_string();
    let one = customer(&bench, "c1@example.com").await;
    for private in [text(&one["id"]).as_str(), "Customer One", "Example Street"] {
        assert!(!seen.contains(private), "{private} in {seen}");
    }
    assert_eq!(one["orders"], 0);
    for own in ["profile", "addresses", "past-orders"] {
        let status = bench.send(with(get(&format!("/api/v2/me/{own}")), &token)).await.status;
        assert!(matches!(status, 401 | 403), "{own}: {status}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn customers_without_an_email_address_each_have_a_warning_also_after_a_change_of_leader() {
    const ROWS: u64 = 900;
    let home = tempfile::tempdir().unwrap();
    let nodes = two_nodes(home.path()).await;
    let rows: Vec<String> = (0..ROWS).map(|number| format!("Cleo,+49 30 1{number:06}")).collect();
    let file = format!("Name,Phone\n{}\n", rows.join("\n"));
    let begun = Instant::now();
    let pause = async || {
        assert!(begun.elapsed() < Duration::from_secs(60), "the import does not begin");
        tokio::time::sleep(Duration::from_millis(20)).await;
    };
    let import = loop {
        let got = nodes[0].write_through(start("?mode=customers&map=1=name,2=phone", file.clone()).key("import")).await;
        if got.status < 500 {
            break got.expect(202);
        }
        pause().await;
    };
    while nodes[0].write_through(get(&path(&import))).await.json()["status"].as_str().is_none_or(|now| now == "WAITING")
    {
        pause().await;
    }
    let old = nodes[0].state.leader().unwrap();
    let (leader, other) = if nodes[0].state.node == old { (&nodes[0], &nodes[1]) } else { (&nodes[1], &nodes[0]) };
    while nodes.iter().any(|node| node.state.leader() != Some(other.state.node)) {
        let _ = leader.state.shop.cluster().transfer_leader(Some(other.state.node)).await;
        pause().await;
    }
    let import = other.ended(&import).await;
    assert_eq!((counts(&import), &import["warnings"]), ([ROWS, 0, 0, 0], &json!(ROWS)), "{import}");
    assert_eq!(other.problems(&import).await[0]["code"], "CUSTOMER_WITHOUT_EMAIL");
}

#[tokio::test(flavor = "multi_thread")]
async fn tracking_numbers_ship_orders_as_the_preview_says() {
    let bench = Bench::start().await;
    bench.offer_all_methods().await;
    let (sku, account) = (bench.sku("TEA", 1_050, 100).await, bench.account(0).await);
    let mut numbers = Vec::new();
    for method in ["cash_on_delivery", "cash_on_delivery", "bank_transfer"] {
        let mut body = order(&account, &[(&sku, 2)]);
        body["payment_provider"] = json!(method);
        body["address"] = json!({"country": "CN", "region": "CN-33", "city": "杭州", "line1": "1", "name": "Buyer"});
        numbers.push(text(&bench.write(post("/api/v2/orders", body)).await.expect(201)["order_no"]));
    }
    let (waiting, sent, unpaid) = (&numbers[0], &numbers[1], &numbers[2]);
    bench.write(post("/api/v2/shipments", json!({"order_no": sent, "carrier": "manual"}))).await.expect(201);
    let short = bench.short_no(waiting).await;
    let file = format!(
        "订单号,物流公司,物流单号\n{short},顺丰,SF 1001\nord_{waiting},SF,SF1002\n{sent},Own van,V-1003\n\
         {sent},DHL,JD1004\n{unpaid},DHL,JD1005\n9001,DHL,JD1006\n"
    );
    let query = "?mode=tracking&map=1=order_no,2=carrier,3=tracking_no";
    let shown = bench.send(preview(query, file.clone())).await.expect(200);
    assert_eq!(
        column(shown["parcels"].as_array().unwrap(), "outcome"),
        json!(["CREATED", "UNCHANGED", "CHANGED", "FAILED", "FAILED", "FAILED"])
    );
    let import = bench.import(query, file.clone()).await;
    assert_eq!((counts(&import), &import["counts"]), ([1, 1, 1, 3], &shown["plan"]));
    let mut problems = bench.problems(&import).await;
    problems.retain(|problem| problem["severity"] == "error");
    assert_eq!(column(&problems, "code"), json!(["OTHER_TRACKING_NO", "ORDER_UNPAID", "UNKNOWN_ORDER"]));
    let parcels = bench.send(get(&format!("/api/v2/shipments?order_no={waiting}"))).await.expect(200);
    let parcel = &parcels["data"][0];
    assert_eq!((&parcel["carrier"], &parcel["tracking_no"]), (&json!("sf"), &json!("SF1001")));
    assert_eq!(parcel["note"], "Further tracking numbers: SF1002");
    assert_eq!(counts(&bench.import(query, file).await), [0, 0, 3, 3]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_file_needs_the_permission_of_what_it_has_and_is_not_kept_for_long() {
    let bench = Bench::start().await;
    let import = bench.import("", ORDERS).await;
    let ana = customer_path(&bench, "ana@example.com").await;
    for (role, status) in [("CATALOG", 403), ("WAREHOUSE", 403), ("SUPPORT", 403), ("MANAGER", 200)] {
        let email = format!("{}@example.com", role.to_lowercase());
        let (_, password) = bench.staff(&email, role).await;
        let (token, _) = bench.sign_in(&email, &password).await;
        bench.send(with(preview("", CUSTOMERS), &token)).await.expect(status);
        bench.send(with(preview("", ORDERS), &token)).await.expect(status);
        // A file can assign a level.
        bench.write(with(change(&ana, &json!({"level": null})), &token)).await.expect(status);
        for rows in ["problems", "failed-rows"] {
            let got = bench.send(with(get(&format!("{}/{rows}", path(&import))), &token)).await;
            assert_eq!(got.status, status, "{rows} as {role}");
        }
        let goods = bench.send(with(preview("", "SKU,Name,Price\nT,Tea,5\n"), &token)).await;
        assert_eq!(goods.status == 200, role == "CATALOG", "{role}");
        if status == 403 {
            bench.write(with(start("", CUSTOMERS), &token)).await.problem(403, "FORBIDDEN");
        }
    }
    let view = bench.state.shop.read_local().unwrap();
    let id: agora_domain::Uid = text(&import["id"])[Import::KIND.id_prefix.len()..].parse().unwrap();
    let owner = view.content::<Import>(id).unwrap().unwrap().parts.parse().unwrap();
    let (_, part) = view.latest::<ImportPart>(ImportPart::of(owner)).unwrap().unwrap();
    assert!(part.expires_at.ms() <= bench.state.shop.wall_ms() + 24 * 3_600_000);
}
