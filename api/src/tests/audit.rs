//! Promise: every change names its actor, and a client sees only the data that it may read.

use std::time::Duration;

use super::{
    rules::check_fields,
    sign_in::{cookie, with, with_cookie},
    *,
};
use crate::tests::samples::{turned, two_colours};

const DESK: &str = "203.0.113.7";

/// A member of staff or a program.
struct Worker<'a> {
    bench: &'a Bench,
    id: String,
    token: String,
}

impl<'a> Worker<'a> {
    async fn staff(bench: &'a Bench, role: &str) -> Self {
        let email = format!("{role}@example.com");
        let (id, password) = bench.staff(&email, role).await;
        Self { bench, id, token: bench.sign_in(&email, &password).await.0 }
    }

    async fn key(bench: &'a Bench, permissions: &[&str]) -> Self {
        let key = json!({"name": "till", "permissions": permissions});
        let key = bench.write(post("/api/v2/api-keys", key)).await.expect(201);
        Self { bench, id: text(&key["id"]), token: text(&key["secret"]) }
    }

    async fn send(&self, ask: Ask) -> Value {
        let got = self.bench.write(with(ask, &self.token).from(DESK)).await;
        assert!(got.status < 300, "{}", got.json());
        got.json()
    }

    /// Sends a write, checks that the feed and the audit trail name this worker, and returns the
    /// change of the given type.
    async fn does(&self, ask: Ask, topic: &str, event_type: &str) -> Value {
        self.send(ask).await;
        let record = records(self.bench, &format!("topic_in={topic}")).await.remove(0);
        check_fields(&record, json!({"actor": self.id, "address": DESK}));
        let after = record["log_index"].as_u64().unwrap() - 1;
        let feed = items_of(self.bench, &format!("changes?after={after}&actor={}", self.id)).await;
        assert!(feed.iter().any(|event| event["type"] == event_type), "{event_type} is not in {feed:?}");
        record["changes"].as_array().unwrap().iter().find(|change| change["type"] == event_type).unwrap().clone()
    }
}

impl Bench {
    /// Returns the amounts in the latest record of a topic.
    pub async fn latest_amounts(&self, topic: &str) -> Vec<Value> {
        let changes = records(self, &format!("topic_in={topic}")).await.remove(0)["changes"].take();
        changes.as_array().unwrap().iter().filter_map(|one| one["amounts"].as_array()).flatten().cloned().collect()
    }
}

pub fn amount(kind: &str, minor: i64) -> Value {
    json!({"kind": kind, "amount": money(minor)})
}

async fn items_of(bench: &Bench, path: &str) -> Vec<Value> {
    let page = bench.send(get(&format!("/api/v2/{path}")).header("consistency", "linearizable")).await.expect(200);
    page["data"].as_array().unwrap().clone()
}

async fn records(bench: &Bench, query: &str) -> Vec<Value> {
    items_of(bench, &format!("audit?{query}")).await
}

fn column(items: &[Value], field: &str) -> Value {
    items.iter().map(|item| item[field].clone()).collect()
}

fn credit(account: &str, minor: i64) -> Ask {
    post(&format!("/api/v2/wallets/{account}/adjust"), json!({"amount": money(minor), "reason": "goodwill"}))
}

fn step(order: &Value, step: &str, body: Value) -> Ask {
    post(&format!("/api/v2/orders/{}/{step}", text(&order["order_no"])), body)
}

/// Registers a customer, and returns the account and the access token.
async fn register(bench: &Bench) -> (String, String) {
    let new = json!({"email": "bo@example.com", "password": "a long password", "name": "Bo"});
    let got = bench.send(post("/api/v2/auth/register", new).without("authorization").from("198.51.100.9")).await;
    let token = text(&got.expect(201)["access_token"]);
    (text(&items_of(bench, "changes?types=buyers.session.created").await[0]["actor"]), token)
}

#[tokio::test(flavor = "multi_thread")]
async fn money_prices_stock_and_passwords_name_their_actor_and_both_values() {
    let bench = Bench::start().await;
    bench.offer_all_methods().await;
    let (sku, account) = (bench.sku("TEA", 10_000, 60).await, bench.account(500).await);
    let (finance, manager) = (Worker::staff(&bench, "FINANCE").await, Worker::staff(&bench, "MANAGER").await);

    let change = finance.does(credit(&account, 1_000_000), "money", "wallet.balance.adjusted").await;
    let (before, after) = (json!({"balance": money(500)}), json!({"balance": money(1_000_500)}));
    check_fields(&change, json!({"aggregate_id": account, "name": "Ada", "before": before, "after": after}));
    assert_eq!(change["data"]["reason"], "goodwill");

    let order = bench.place(&account, &[(&sku, 1)]).await.expect(201);
    let confirm = step(&order, "confirm-payment", json!({"provider": "bank_transfer"}));
    let change = finance.does(confirm, "money", "order.order.paid").await;
    assert_eq!((&change["before"]["status"], &change["after"]["status"]), (&json!("CREATED"), &json!("PAID")));
    let paid = bench.place(&account, &[(&sku, 1)]).await.expect(201);
    bench.write(step(&paid, "pay", json!({"provider": "balance"}))).await.expect(200);
    let change = manager.does(step(&paid, "cancel", json!({})), "money", "wallet.balance.refunded").await;
    assert_eq!(change["after"], json!({"balance": money(1_000_500)}));

    let cheaper = patch(&format!("/api/v2/skus/{sku}"), 1, json!({"price": money(1)}));
    let change = Worker::staff(&bench, "CATALOG").await.does(cheaper, "prices", "catalog.sku.changed").await;
    check_fields(&change, json!({"before": {"price": money(10_000)}, "after": {"price": money(1)}}));

    bench.write(patch(&format!("/api/v2/skus/{sku}"), 2, json!({"listed": false}))).await.expect(200);
    assert_eq!(records(&bench, "topic_in=catalog").await[0]["changes"][0]["after"], json!({"listed": false}));

    let fewer = post("/api/v2/stock/adjust", json!({"sku_id": sku, "delta": -50}));
    let change = Worker::key(&bench, &["stock:write"]).await.does(fewer, "stock", "inventory.stock.adjusted").await;
    check_fields(&change, json!({"before": {"on_hand": 60}, "after": {"on_hand": 10}}));

    let promotion = json!({"code": "ALL", "name": "Sale", "type": "PERCENT", "off_bps": 9_900});
    let marketing = Worker::staff(&bench, "MARKETING").await;
    let change = marketing.does(post("/api/v2/promotions", promotion), "prices", "marketing.promotion.created").await;
    check_fields(&change, json!({"name": "Sale", "before": null}));

    let (customer, _) = register(&bench).await;
    let reset = post(&format!("/api/v2/customers/{customer}/reset-password"), json!({}));
    let change = manager.does(reset, "access", "buyers.customer.password_changed").await;
    check_fields(
        &change,
        json!({"before": {}, "after": {}, "secrets": ["password_hash", "sign_in_epoch", "password_reset"]}),
    );
    let all = json!(records(&bench, "limit=200").await).to_string();
    assert!(!all.contains("argon2") && !all.contains("\"secret_hash\":"), "{all}");
}

#[tokio::test(flavor = "multi_thread")]
async fn documents_show_only_the_fields_that_differ_and_what_was_removed() {
    let bench = Bench::start().await;
    let id = text(&bench.write(post("/api/v2/categories", json!({"name": "Tea"}))).await.expect(201)["id"]);
    let path = format!("/api/v2/categories/{id}");
    bench.write(patch(&path, 1, json!({"name": "Green tea"}))).await.expect(200);
    bench.write(ask(Method::DELETE, &path).header("if-match", "*")).await.expect(200);
    let history = records(&bench, &format!("object={id}")).await;
    let [removed, renamed, created] = [0, 1, 2].map(|at| &history[at]["changes"][0]);
    check_fields(renamed, json!({"before": {"name": "Tea"}, "after": {"name": "Green tea"}}));
    assert_eq!((&created["before"], &created["after"]["name"]), (&Value::Null, &json!("Tea")));
    assert_eq!((&removed["before"]["name"], &removed["after"]), (&json!("Green tea"), &Value::Null));
    // Settings have values before their first change.
    bench.write(patch("/api/v2/config/refunds", 1, json!({"approval_above_minor": 1_000}))).await.expect(200);
    let change = &records(&bench, "topic_in=money").await[0]["changes"][0];
    assert_eq!((change["before"].is_object(), &change["after"]), (true, &json!({"approval_above_minor": 1_000})));
}

#[tokio::test(flavor = "multi_thread")]
async fn buyers_providers_and_timers_are_actors_but_not_in_the_first_list() {
    let bench = Bench::start().await;
    bench.offer_all_methods().await;
    let (sku, account) = (bench.sku("TEA", 1_000, 9).await, bench.account(0).await);
    let own_work = records(&bench, "").await;

    let (customer, token) = register(&bench).await;
    assert!(customer.starts_with("acc_"), "{customer}");
    let cart = bench.send(with(post("/api/v2/carts", json!({})), &token)).await.expect(201);
    let cart = format!("/api/v2/carts/{}", text(&cart["id"]));
    let line = ask(Method::PUT, &format!("{cart}/lines/{sku}")).json(&json!({"quantity": 1}));
    bench.write(with(line, &token)).await.expect(200);
    let checkout = post(&format!("{cart}/checkout"), json!({"payment_provider": "mock"}));
    let bought = bench.write(with(checkout, &token)).await.expect(201);
    let payment = post("/api/v2/payments?wait=30s", json!({"order_no": bought["order_no"], "provider": "mock"}));
    bench.write(with(payment, &token)).await.expect(201);
    bench.send(post("/api/v2/carts", json!({})).without("authorization")).await.expect(201);
    assert_eq!(records(&bench, "").await, own_work);

    bench.write(patch("/api/v2/settings", 1, json!({"normal_order_overtime": "1s"}))).await.expect(200);
    let own_work = records(&bench, "").await;
    let unpaid = bench.place(&account, &[(&sku, 1)]).await.expect(201);
    bench.until(&format!("/api/v2/orders/{}", text(&unpaid["order_no"])), |order| order["status"] == "CANCELLED").await;

    assert_eq!(records(&bench, "").await, own_work);
    assert_eq!(
        column(&records(&bench, &format!("object={}", text(&unpaid["order_no"]))).await, "actor"),
        json!(["timer", "shop"])
    );
    assert_eq!(records(&bench, &format!("object={}", text(&bought["id"]))).await.pop().unwrap()["actor"], customer);
    let reported = records(&bench, "actor=provider").await.remove(0);
    assert!(reported["changes"].as_array().unwrap().iter().any(|one| one["aggregate"] == "payment"), "{reported}");
    assert_eq!(items_of(&bench, "changes?actor=guest&types=buyers.cart.created").await.len(), 1);
    assert!(items_of(&bench, "changes?limit=1000").await.iter().all(|event| event["actor"].is_string()));
}

#[tokio::test(flavor = "multi_thread")]
async fn filters_combine_and_pages_neither_repeat_nor_skip() {
    let bench = Bench::start().await;
    let (ada, bo) = (bench.account(0).await, bench.account(0).await);
    let (one, other) = (Worker::key(&bench, &["wallets:write"]).await, Worker::key(&bench, &["wallets:write"]).await);
    // Simultaneous writes share log entries.
    let credits = (1..=24).map(|n: usize| [&one, &other][n % 2].send(credit([&ada, &bo, &bo][n % 3], n as i64)));
    futures_util::future::join_all(credits).await;
    let amounts = async |query: &str| {
        let (mut amounts, mut cursor) = (Vec::new(), String::new());
        loop {
            let page = bench.send(get(&format!("/api/v2/audit?{query}&limit=3&cursor={cursor}"))).await.expect(200);
            for change in page["data"].as_array().unwrap().iter().map(|record| &record["changes"][0]) {
                let balance = |side: &str| change[side]["balance"]["amount"].as_i64().unwrap();
                amounts.push(balance("after") - balance("before"));
            }
            let Some(next) = page["next_cursor"].as_str() else { break };
            cursor = next.to_owned();
        }
        amounts.sort_unstable();
        amounts
    };
    assert_eq!(amounts("topic_in=money,stock").await, (1..=24).collect::<Vec<_>>());
    assert_eq!(amounts(&format!("actor={}&object={ada}&topic_in=money", one.id)).await, [6, 12, 18, 24]);
    assert_eq!(amounts(&format!("actor={}&topic_in=prices", one.id)).await, [0; 0]);

    tokio::time::sleep(Duration::from_millis(20)).await;
    one.send(credit(&ada, 99)).await;
    let time = text(&records(&bench, "").await[0]["time"]);
    assert_eq!(amounts(&format!("created_gte={time}")).await, [99]);
    assert_eq!(amounts(&format!("topic_in=money&created_lt={time}")).await.len(), 24);
    assert_eq!(amounts(&format!("topic_in=money&created_lte={time}")).await.len(), 25);
    assert_eq!(amounts("created_lte=2020-01-01").await, [0; 0]);
    for bad in ["actor=Ada", "object=sku_1", "topic_in=all", "actor=guest&topic_in=money", "created_gte=soon"] {
        bench.send(get(&format!("/api/v2/audit?{bad}"))).await.problem(400, "VALIDATION_FAILED");
    }
    bench.send(get("/api/v2/changes?actor=Ada")).await.problem(400, "VALIDATION_FAILED");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_large_change_is_one_record_and_a_deleted_key_keeps_its_name() {
    let bench = Bench::start().await;
    let key = Worker::key(&bench, &["catalog:write"]).await;
    let variant = |n: u32| json!({"code": format!("T-{n}"), "price": money(100), "options": [n.to_string()]});
    let variants: Vec<Value> = (0..100).map(variant).collect();
    key.send(post("/api/v2/products", json!({"title": "Tea", "options": ["Size"], "variants": variants}))).await;
    bench.write(ask(Method::DELETE, &format!("/api/v2/api-keys/{}", key.id)).header("if-match", "*")).await.expect(200);
    let own = records(&bench, &format!("actor={}", key.id)).await;
    assert_eq!((own.len(), own[0]["changes"].as_array().unwrap().len()), (1, 101));
    assert_eq!(own[0]["actor_label"], "till");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_import_and_a_sign_in_name_the_person() {
    let bench = Bench::start().await;
    let (id, password) = bench.staff("ada@example.com", "OWNER").await;
    let (token, got) = bench.sign_in("ada@example.com", &password).await;
    let owner = Worker { bench: &bench, id, token };
    let file = ask(Method::POST, "/api/v2/imports?currency=CNY&decimal=.").bytes("SKU,Name,Price\nT-1,Tea,9.90\n");
    let import = format!("/api/v2/imports/{}", text(&owner.send(file).await["id"]));
    bench.until(&import, |import| import["status"] == "COMPLETED").await;
    let prices = records(&bench, "topic_in=prices").await;
    check_fields(&prices[0], json!({"actor": owner.id, "actor_name": "Ada", "address": DESK}));

    let refreshed = bench.send(with_cookie("/api/v2/auth/refresh", &cookie(&got))).await;
    bench.send(with_cookie("/api/v2/auth/logout", &cookie(&refreshed))).await.expect(200);
    assert_eq!(column(&records(&bench, "topic_in=sign_ins").await, "actor"), json!([owner.id, owner.id]));
}

#[tokio::test(flavor = "multi_thread")]
async fn histories_name_the_actor_to_staff_only() {
    let bench = Bench::start().await;
    bench.offer_all_methods().await;
    let (sku, (account, token)) = (bench.sku("TEA", 1_000, 9).await, register(&bench).await);
    let (finance, warehouse) = (Worker::staff(&bench, "FINANCE").await, Worker::staff(&bench, "WAREHOUSE").await);
    let order = bench.place(&account, &[(&sku, 1)]).await.expect(201);
    finance.send(step(&order, "confirm-payment", json!({"provider": "bank_transfer"}))).await;
    warehouse.send(step(&order, "ship", json!({}))).await;

    let path = format!("/api/v2/orders/{}", text(&order["order_no"]));
    let history = warehouse.send(get(&path)).await["history"].clone();
    assert_eq!(column(history.as_array().unwrap(), "actor"), json!(["shop", finance.id, warehouse.id]));
    assert_eq!(history[1]["actor_name"], "Ada");
    assert_eq!(bench.send(get(&format!("{path}?actors=1"))).await.expect(200)["history"], history);
    assert!(!bench.send(with(get(&path), &token)).await.expect(200).to_string().contains("actor"));
    bench.send(with(get(&format!("{path}?actors=1")), &token)).await.problem(403, "FORBIDDEN");

    let movements = items_of(&bench, &format!("stock/movements?sku_id={sku}")).await;
    assert_eq!(column(&movements, "actor"), json!(["shop", "shop", warehouse.id]));
    let posting = items_of(&bench, "ledger/entries").await.pop().unwrap();
    check_fields(&posting, json!({"actor": finance.id, "actor_name": "Ada"}));
}

#[tokio::test(flavor = "multi_thread")]
async fn the_audit_trail_shows_only_what_its_reader_may_read() {
    let bench = Bench::start().await;
    let (customer, _) = register(&bench).await;
    bench.write(credit(&customer, 700)).await.expect(200);
    let manager = Worker::staff(&bench, "MANAGER").await;
    bench.send(with(get("/api/v2/audit"), &manager.token)).await.problem(403, "FORBIDDEN");
    let path = format!("/api/v2/audit?object={customer}");
    let seen = Worker::staff(&bench, "AUDITOR").await.send(get(&path)).await;
    check_fields(&seen["data"][0]["changes"][0], json!({"readable": false, "before": null, "after": null}));
    let whole = bench.send(get(&path)).await.expect(200).to_string();
    for personal in ["bo@example.com", "198.51.100.9", "\"Bo\""] {
        assert_eq!((whole.contains(personal), seen.to_string().contains(personal)), (true, false), "{personal}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_feed_has_no_data_for_a_key_that_may_only_read_the_feed() {
    let bench = Bench::start().await;
    let variants = json!([{"code": "NEW", "price": money(100), "on_hand": 5, "options": []}]);
    bench.write(post("/api/v2/products", json!({"title": "Secret draft", "variants": variants}))).await.expect(201);
    bench.write(post("/api/v2/price-lists", json!({"code": "GOLD", "name": "Gold members"}))).await.expect(201);
    bench.write(post("/api/v2/locations", json!({"code": "WH-2", "name": "Hidden depot"}))).await.expect(201);
    bench.offer_all_methods().await;
    let feed = async |permissions: &[&str]| {
        Worker::key(&bench, permissions).await.send(get("/api/v2/changes?limit=1000")).await["data"].clone()
    };
    for event in feed(&["changes:read"]).await.as_array().unwrap() {
        assert_eq!((&event["data"], event.get("stock")), (&json!({}), None), "{event}");
        assert_eq!(event["aggregate"] == "claim", event["aggregate_id"] == "", "{event}");
    }
    let texts = ["Secret draft", "Gold members", "Hidden depot", "on_hand_post", "payment_methods"];
    for (permission, shown) in [
        ("catalog:read", [true, true, false, false, false]),
        ("stock:read", [false, false, true, true, false]),
        ("settings:read", [false, false, false, false, true]),
    ] {
        let feed = feed(&["changes:read", permission]).await.to_string();
        assert_eq!(texts.map(|text| feed.contains(text)), shown, "{permission}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_feed_shows_the_hash_of_a_photo_only_to_readers_of_orders() {
    let bench = Bench::start().await;
    let (sku, account) = (bench.sku("TEA", 1_000, 9).await, bench.account(1_000).await);
    let order = bench.place(&account, &[(&sku, 1)]).await.expect(201);
    bench.write(step(&order, "pay", json!({"provider": "balance"}))).await.expect(200);
    bench.write(step(&order, "ship", json!({}))).await.expect(200);
    let upload = ask(Method::POST, &format!("/api/v2/aftersales/photos?order_no={}", text(&order["order_no"])));
    let hash = text(&bench.write(upload.bytes(turned(&two_colours(4, 4)))).await.expect(201)["hash"]);
    for (permission, is_shown) in [("changes:read", false), ("catalog:read", false), ("orders:read", true)] {
        let feed = Worker::key(&bench, &["changes:read", permission]).await.send(get("/api/v2/changes")).await;
        assert_eq!(feed.to_string().contains(&hash), is_shown, "{permission}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn cash_that_is_given_up_is_in_the_list_of_money_with_its_amount() {
    let bench = Bench::start().await;
    bench.offer_all_methods().await;
    let (sku, account) = (bench.sku("TEA", 1_000, 9).await, bench.account(0).await);
    let manager = Worker::staff(&bench, "MANAGER").await;
    let new = json!({"user_id": account, "items": items(&[(&sku, 3)]), "payment_provider": "cash_on_delivery"});
    let order = manager.send(post("/api/v2/orders", new)).await;
    manager.send(step(&order, "lines:remove", json!({"lines": [{"line_id": 1, "quantity": 1}]}))).await;
    assert_eq!(bench.latest_amounts("money").await, [amount("WAIVED", 1_000)]);
    manager.send(step(&order, "ship", json!({}))).await;
    assert_eq!(bench.latest_amounts("orders").await, [amount("UNPAID", 2_000)]);
    manager.send(step(&order, "confirm-receipt", json!({}))).await;
    manager.send(step(&order, "close", json!({}))).await;
    assert_eq!(bench.latest_amounts("money").await, [amount("UNPAID", 2_000)]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_reset_password_shows_the_wallet_and_what_was_spent_from_it() {
    let bench = Bench::start().await;
    let (sku, (customer, _)) = (bench.sku("TEA", 1_000, 9).await, register(&bench).await);
    bench.write(credit(&customer, 5_000)).await.expect(200);
    let reset = post(&format!("/api/v2/customers/{customer}/reset-password"), json!({}));
    let password = Worker::staff(&bench, "MANAGER").await.send(reset).await["password"].take();
    assert_eq!(bench.latest_amounts("access").await, [amount("IN_WALLET", 5_000)]);

    let sign_in = post("/api/v2/auth/customer/login", json!({"email": "bo@example.com", "password": password}));
    let token = text(&bench.send(sign_in.without("authorization")).await.expect(200)["access_token"]);
    for payer in [&token, &token, &Worker::key(&bench, &["orders:write"]).await.token] {
        let order = bench.place(&customer, &[(&sku, 1)]).await.expect(201);
        bench.write(with(step(&order, "pay", json!({"provider": "balance"})), payer)).await.expect(200);
    }
    let reset = &records(&bench, "topic_in=access").await[1]["changes"][0];
    assert_eq!(reset["amounts"], json!([amount("SPENT_SINCE", 2_000), amount("IN_WALLET", 2_000)]));
}

#[tokio::test(flavor = "multi_thread")]
async fn the_mark_and_the_amounts_of_a_reset_outlast_a_new_password_and_end_with_the_next_reset() {
    let bench = Bench::start().await;
    let (sku, (customer, _)) = (bench.sku("TEA", 1_000, 9).await, register(&bench).await);
    bench.write(credit(&customer, 5_000)).await.expect(200);
    let sign_in = async |password: &Value| {
        let ask = post("/api/v2/auth/customer/login", json!({"email": "bo@example.com", "password": password}));
        text(&bench.send(ask.without("authorization")).await.expect(200)["access_token"])
    };
    // Returns who may have paid instead of the customer.
    let pay = async |password: &Value| {
        let (order, token) = (bench.place(&customer, &[(&sku, 1)]).await.expect(201), sign_in(password).await);
        bench.write(with(step(&order, "pay", json!({"provider": "balance"})), &token)).await.expect(200);
        records(&bench, &format!("actor={customer}")).await[0]["password_reset"]["actor"].clone()
    };
    let manager = Worker::staff(&bench, "MANAGER").await;
    let reset = post(&format!("/api/v2/customers/{customer}/reset-password"), json!({}));
    let (given, chosen) = (manager.send(reset.clone()).await["password"].take(), json!("another long password"));
    let change = post("/api/v2/auth/customer/password", json!({"current_password": given, "new_password": chosen}));
    bench.write(with(change, &sign_in(&given).await)).await.expect(200);
    assert_eq!(pay(&chosen).await, manager.id);
    let of_manager = format!("topic_in=access&actor={}", manager.id);
    let amounts = json!([amount("SPENT_SINCE", 1_000), amount("IN_WALLET", 4_000)]);
    assert_eq!(records(&bench, &of_manager).await[0]["changes"][0]["amounts"], amounts);

    let given = bench.write(reset).await.expect(200)["password"].take();
    assert_eq!(pay(&given).await, Value::Null);
    assert_eq!(records(&bench, &of_manager).await[0]["changes"][0]["amounts"], json!([amount("SPENT_SINCE", 1_000)]));
}

#[tokio::test(flavor = "multi_thread")]
async fn disabling_a_member_names_the_customers_whose_password_they_may_know() {
    let bench = Bench::start().await;
    let ((customer, _), manager) = (register(&bench).await, Worker::staff(&bench, "MANAGER").await);
    let set = async |status: &str| {
        let change = ask(Method::PATCH, &format!("/api/v2/staff/{}", manager.id)).json(&json!({"status": status}));
        bench.write(change.header("if-match", "*")).await.expect(200)["reset_customers"].clone()
    };
    let reset = post(&format!("/api/v2/customers/{customer}/reset-password"), json!({}));
    manager.send(reset.clone()).await;
    let known = json!([{"id": customer, "email": "bo@example.com"}]);
    let path = format!("staff/{}/reset-customers", manager.id);
    assert_eq!(json!(items_of(&bench, &path).await), known);
    let auditor = bench.signed_in_as("AUDITOR").await;
    bench.send(with(get(&format!("/api/v2/{path}")), &auditor)).await.problem(403, "FORBIDDEN");
    assert_eq!(set("DISABLED").await, known);
    assert_eq!(set("ACTIVE").await, Value::Null);
    bench.write(reset).await.expect(200);
    assert_eq!(set("DISABLED").await, Value::Null);

    set("ACTIVE").await;
    bench.archive_feed().await.fail();
    bench.send(get(&format!("/api/v2/{path}"))).await.problem(503, "ARCHIVE_UNAVAILABLE");
    assert_eq!(set("DISABLED").await, Value::Null, "it needs no archive");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_bundle_shows_the_worth_of_its_contents_and_keeps_their_limits() {
    let bench = Bench::start().await;
    let (cheap, dear) = (bench.sku("PIN", 100, 0).await, bench.sku("GOLD", 500_000, 9).await);
    let policy = |sku: &str, policy: Value| {
        ask(Method::PUT, &format!("/api/v2/skus/{sku}/policy")).json(&policy).header("if-match", "*")
    };
    bench.write(policy(&dear, json!({"purchase_cap_per_user": 1}))).await.expect(200);
    let bundle = policy(&cheap, json!({"bundle": items(&[(&dear, 2)])}));
    let change = Worker::staff(&bench, "CATALOG").await.does(bundle, "prices", "catalog.sku_policy.created").await;
    let amounts = [amount("BUNDLE_CONTENTS", 1_000_000), amount("BUNDLE_PRICE", 100)];
    check_fields(&change, json!({"name": "PIN goods PIN", "amounts": amounts}));
    bench.place(&bench.account(0).await, &[(&cheap, 1)]).await.problem(409, "PURCHASE_CAP_EXCEEDED");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_key_that_spends_a_wallet_is_listed_and_never_named_like_a_person() {
    let bench = Bench::start().await;
    let (sku, account) = (bench.sku("TEA", 1_000, 9).await, bench.account(5_000).await);
    let key = Worker::key(&bench, &["orders:write"]).await;
    let own_work = records(&bench, "").await;
    let placed = key.send(post("/api/v2/orders", order(&account, &[(&sku, 1)]))).await;
    assert_eq!(records(&bench, "").await, own_work);
    key.send(step(&placed, "pay", json!({"provider": "balance"}))).await;
    let record = records(&bench, "topic_in=money").await.remove(0);
    let wallet = record["changes"].as_array().unwrap().iter().find(|one| one["aggregate"] == "account").unwrap();
    check_fields(wallet, json!({"before": {"balance": money(5_000)}, "after": {"balance": money(4_000)}}));
    let shown = bench.send(get(&format!("/api/v2/orders/{}?actors=1", text(&placed["order_no"])))).await.expect(200);
    for event in [&record, &shown["history"][0]] {
        assert_eq!((event.get("actor_name"), &event["actor_label"]), (None, &json!("till")));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn units_that_vanish_show_their_value() {
    let bench = Bench::start().await;
    let sku = bench.sku("TEA", 1_000, 60).await;
    let send = async |path: &str, body: Value| {
        let got = bench.write(post(&format!("/api/v2/{path}"), body)).await;
        assert!(got.status < 300, "{path}: {}", got.json());
        got.json()
    };
    for (path, field, units, expected) in [
        ("damage", "quantity", 4, Some(amount("MARKED_DAMAGED", 4_000))),
        ("write-off", "quantity", 3, Some(amount("WRITTEN_OFF", 3_000))),
        ("adjust", "delta", -6, Some(amount("MISSING", 6_000))),
        ("adjust", "delta", 1, None),
    ] {
        send(&format!("stock/{path}"), json!({"sku_id": sku, field: units, "reason": "Dropped"})).await;
        assert_eq!(bench.latest_amounts("stock").await, Vec::from_iter(expected), "{path}");
    }
    send("stock/set", json!({"sku_id": sku, "quantity": 40, "expected_quantity": 51, "reason": "Count"})).await;
    assert_eq!(bench.latest_amounts("stock").await, [amount("MISSING", 11_000)]);

    let held = send("stock/reservations", json!({"lines": items(&[(&sku, 2)]), "owner": "till"})).await;
    send(&format!("stock/reservations/{}/commit", text(&held["id"])), json!({})).await;
    assert_eq!(bench.latest_amounts("stock").await, [amount("TAKEN_OUT", 2_000)]);

    let store = send("locations", json!({"code": "STORE", "name": "Store"})).await["id"].take();
    for from in [Some("default"), None] {
        let new = json!({"from_location_id": from, "to_location_id": store, "lines": items(&[(&sku, 8)])});
        let path = format!("stock/transfers/{}", text(&send("stock/transfers", new).await["id"]));
        if from.is_some() {
            send(&format!("{path}/ship"), json!({})).await;
            assert_eq!(bench.latest_amounts("stock").await, [amount("DISPATCHED", 8_000)]);
        }
        for (lost, outstanding) in [(3, 4), (2, 1)] {
            send(&format!("{path}/receive"), json!({"lines": [{"sku_id": sku, "quantity": 1, "lost": lost}]})).await;
            let mut expected = vec![amount("LOST_IN_TRANSIT", lost * 1_000)];
            expected.extend(from.is_none().then(|| amount("STILL_EXPECTED", outstanding * 1_000)));
            assert_eq!(bench.latest_amounts("stock").await, expected);
        }
        if from.is_none() {
            send(&format!("{path}/cancel"), json!({})).await;
            assert_eq!(bench.latest_amounts("stock").await, [amount("NOT_DELIVERED", 1_000)]);
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_flash_sale_shows_both_prices_and_a_gift_its_worth() {
    let bench = Bench::start().await;
    let sku = bench.sku("GOLD", 20_000, 9).await;
    let sale = json!({"code": "FLASH", "sku_id": sku, "price_minor": 100, "quota": 5});
    bench.write(post("/api/v2/flash-sales", sale)).await.expect(201);
    assert_eq!(bench.latest_amounts("prices").await, [amount("SALE_PRICE", 100), amount("USUAL_PRICE", 20_000)]);
    let gift = json!({"code": "GIFT", "type": "GIFT", "gifts": [{"sku_id": sku, "quantity": 3, "value_minor": 1}]});
    bench.write(post("/api/v2/promotions", gift)).await.expect(201);
    assert_eq!(bench.latest_amounts("prices").await, [amount("GIFTS", 60_000)]);
    let abroad = json!({"code": "ABROAD", "type": "GIFT", "currency": "CAD", "gifts": items(&[(&sku, 1)])});
    bench.write(post("/api/v2/promotions", abroad)).await.expect(201);
    let change = records(&bench, "topic_in=prices").await[0]["changes"][0].take();
    assert_eq!((&change["amounts"], change["offers"][0].get("worth")), (&json!([amount("GIFTS", 20_000)]), None));
}

#[tokio::test(flavor = "multi_thread")]
async fn after_a_reset_the_customer_is_listed_like_staff_when_money_or_goods_move() {
    let bench = Bench::start().await;
    let (sku, (customer, own_token)) = (bench.sku("TEA", 1_000, 9).await, register(&bench).await);
    bench.write(credit(&customer, 5_000)).await.expect(200);
    let to = |street: &str| json!({"address": {"country": "CN", "name": "Bo", "phone": "1", "city": "Town", "line1": street}});
    let mut new = order(&customer, &[(&sku, 2)]);
    new["address"] = to("Lake Road")["address"].take();
    let bought = bench.write(post("/api/v2/orders", new)).await.expect(201);
    let own_work = records(&bench, "").await;
    for request in [step(&bought, "pay", json!({"provider": "balance"})), step(&bought, "address", to("Hill Road"))] {
        bench.write(with(request, &own_token)).await.expect(200);
    }
    assert_eq!(records(&bench, "").await, own_work);

    let manager = Worker::staff(&bench, "MANAGER").await;
    let reset = post(&format!("/api/v2/customers/{customer}/reset-password"), json!({})).key("reset");
    let password = bench.send(with(reset.clone(), &manager.token)).await.expect(200)["password"].take();
    tokio::time::sleep(Duration::from_millis(5)).await;
    assert_eq!(bench.send(with(reset, &manager.token)).await.expect(200)["password"], password);
    let sign_in = post("/api/v2/auth/customer/login", json!({"email": "bo@example.com", "password": password}));
    let token = text(&bench.send(sign_in.without("authorization")).await.expect(200)["access_token"]);
    assert_eq!(records(&bench, "").await[0]["actor"], manager.id);

    bench.write(with(step(&bought, "address", to("Side Street")), &token)).await.expect(200);
    assert_eq!(bench.latest_amounts("money").await, [amount("REDIRECTED", 2_000)]);
    let other = bench.place(&customer, &[(&sku, 1)]).await.expect(201);
    bench.write(with(step(&other, "pay", json!({"provider": "balance"})), &token)).await.expect(200);
    for record in &records(&bench, "topic_in=money").await[..2] {
        assert_eq!((&record["actor"], &record["password_reset"]["actor"]), (&json!(customer), &json!(manager.id)));
    }
    let earlier = records(&bench, &format!("actor={customer}&object={}", text(&bought["id"]))).await;
    assert_eq!(earlier.iter().map(|one| one["password_reset"].is_object()).collect::<Vec<_>>(), [true, false, false]);
}

#[tokio::test(flavor = "multi_thread")]
async fn categories_options_and_levels_are_listed_with_the_prices() {
    let bench = Bench::start().await;
    let category = bench.write(post("/api/v2/categories", json!({"name": "Sale"}))).await.expect(201)["id"].take();
    let variant = |size: &str, price| json!({"code": size, "price": money(price), "options": [size]});
    let new = json!({"title": "Pot", "options": ["Size"], "variants": [variant("S", 100), variant("L", 900)]});
    let product = bench.write(post("/api/v2/products", new)).await.expect(201);
    let swapped =
        [(0, "L"), (1, "S")].map(|(at, size)| json!({"sku_id": product["variants"][at]["sku_id"], "options": [size]}));
    let lighter = [0, 1].map(|at| json!({"sku_id": product["variants"][at]["sku_id"], "weight_g": 1}));
    let levels = json!({"levels": [{"code": "GOLD", "name": "Gold", "min_growth": 500}]});
    bench.write(patch("/api/v2/config/levels", 1, levels)).await.expect(200);
    let product = format!("/api/v2/products/{}", text(&product["id"]));
    let customer = format!("/api/v2/customers/{}", register(&bench).await.0);
    for (path, change, is_listed) in [
        (&product, json!({"description": "Round"}), false),
        (&product, json!({"tags": ["new"], "attributes": {"Origin": "Yixing"}}), false),
        (&product, json!({"category_ids": [category]}), true),
        (&product, json!({"category_ids": [category]}), false),
        (&product, json!({"options": ["Volume"]}), true),
        (&product, json!({"variants": swapped}), true),
        (&product, json!({"variants": lighter}), true),
        (&product, json!({"tax_class": "reduced"}), true),
        (&customer, json!({"level": "GOLD"}), true),
        (&customer, json!({"status": "DISABLED"}), false),
    ] {
        let count = records(&bench, "topic_in=prices").await.len();
        bench.write(ask(Method::PATCH, path).json(&change).header("if-match", "*")).await.expect(200);
        assert_eq!(records(&bench, "topic_in=prices").await.len(), count + usize::from(is_listed), "{change}");
        if change["variants"].is_array() || change["tax_class"].is_string() {
            assert!(bench.latest_amounts("prices").await.contains(&amount("REGROUPED", 1_000)));
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_sku_that_leaves_or_joins_a_product_is_listed_with_its_price() {
    let bench = Bench::start().await;
    let variant = |size: &str, price| json!({"code": size, "price": money(price), "options": [size]});
    let new = json!({"title": "Pot", "options": ["Size"], "variants": [variant("S", 100), variant("L", 900)]});
    let product = bench.write(post("/api/v2/products", new)).await.expect(201);
    assert!(bench.latest_amounts("prices").await.is_empty());
    let [small, large] =
        [(0, "S"), (1, "L")].map(|(at, size)| json!({"sku_id": product["variants"][at]["sku_id"], "options": [size]}));
    let path = format!("/api/v2/products/{}", text(&product["id"]));
    for (variants, count) in [(json!([small]), 2), (json!([small, large]), 3)] {
        bench
            .write(ask(Method::PATCH, &path).json(&json!({"variants": variants})).header("if-match", "*"))
            .await
            .expect(200);
        assert_eq!(records(&bench, "topic_in=prices").await.len(), count);
        assert!(bench.latest_amounts("prices").await.contains(&amount("REGROUPED", 900)));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_change_of_an_offer_or_of_who_gets_it_shows_its_size() {
    let bench = Bench::start().await;
    let (sku, (customer, _)) = (bench.sku("TEA", 1_000, 9).await, register(&bench).await);
    let create = async |path: &str, body: Value| {
        text(&bench.write(post(&format!("/api/v2/{path}"), body)).await.expect(201)["id"])
    };
    let change = async |method: Method, path: String, body: Value| {
        bench.write(ask(method, &format!("/api/v2/{path}")).json(&body).header("if-match", "*")).await.expect(200);
    };
    let check = async |expected: Value| {
        let changes = records(&bench, "topic_in=prices").await.remove(0)["changes"].take();
        check_fields(&changes.as_array().unwrap().iter().find_map(|one| one.get("offers")).unwrap()[0], expected);
    };
    let voucher =
        json!({"code": "V", "name": "Voucher", "type": "FIXED", "off_minor": 500, "needs_coupon": true, "uses_max": 3});
    let promotion = create("promotions", voucher).await;
    let size = json!({"name": "Voucher", "worth": money(500), "uses_max": 3, "given": money(0)});
    create("coupons/batches", json!({"code": "V", "promotion_id": promotion, "public": true})).await;
    check(size.clone()).await;
    change(Method::PATCH, format!("promotions/{promotion}"), json!({"status": "PAUSED"})).await;
    check(size).await;
    create("flash-sales", json!({"code": "FLASH", "sku_id": sku, "price_minor": 100, "quota": 5})).await;
    check(json!({"worth": money(900), "uses_max": 5})).await;

    let list = create("price-lists", json!({"code": "TRADE", "name": "Trade", "customer_levels": ["GOLD"]})).await;
    change(Method::PUT, format!("price-lists/{list}/prices"), json!({"prices": [{"sku_id": sku, "price_minor": 600}]}))
        .await;
    check(json!({"name": "Trade", "worth": money(400)})).await;
    change(Method::PATCH, format!("customers/{customer}"), json!({"level": "GOLD"})).await;
    check(json!({"name": "Trade", "worth": money(400)})).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_moved_category_is_listed_with_the_prices() {
    let bench = Bench::start().await;
    let create = async |name: &str| {
        text(&bench.write(post("/api/v2/categories", json!({"name": name}))).await.expect(201)["id"])
    };
    let (sale, tea) = (create("Sale").await, create("Tea").await);
    let path = format!("/api/v2/categories/{tea}");
    bench.write(patch(&path, 1, json!({"name": "Green tea"}))).await.expect(200);
    assert!(records(&bench, "topic_in=prices").await.is_empty());
    bench.write(post(&format!("{path}/move"), json!({"parent_id": sale}))).await.expect(200);
    assert_eq!(records(&bench, "topic_in=prices").await[0]["changes"][0]["after"], json!({"parent_id": sale}));
}

#[tokio::test(flavor = "multi_thread")]
async fn an_edit_redirects_an_order_only_if_the_address_differs() {
    let bench = Bench::start().await;
    let (sku, customer) = (bench.sku("TEA", 1_000, 9).await, bench.account(0).await);
    let to = |street: &str| json!({"country": "CN", "name": "Bo", "phone": "1", "city": "Town", "line1": street});
    let mut new = order(&customer, &[(&sku, 1)]);
    new["address"] = to("Lake Road");
    let bought = bench.write(post("/api/v2/orders", new)).await.expect(201);
    let manager = bench.signed_in_as("MANAGER").await;
    for (edit, amounts) in [
        (json!({"items": items(&[(&sku, 2)])}), vec![]),
        (json!({"items": items(&[(&sku, 3)]), "address": to("Hill Road")}), vec![amount("REDIRECTED", 3_000)]),
    ] {
        bench.write(with(step(&bought, "lines:edit", edit), &manager)).await.expect(200);
        assert_eq!(bench.latest_amounts("orders").await, amounts);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_sku_that_is_renamed_or_offered_again_is_listed_with_its_price_and_contents() {
    let bench = Bench::start().await;
    let (pack, laptop) = (bench.sku("PACK", 500, 0).await, bench.sku("LAPTOP", 9_000, 9).await);
    let change = async |sku: &str, body: Value| {
        let request = ask(Method::PATCH, &format!("/api/v2/skus/{sku}")).json(&body);
        bench.write(request.header("if-match", "*")).await.expect(200);
        assert_eq!(records(&bench, "topic_in=prices").await[0]["changes"][0]["after"], body);
        bench.latest_amounts("prices").await
    };
    for body in [json!({"name": "Mouse"}), json!({"listed": false}), json!({"listed": true})] {
        assert_eq!(change(&laptop, body).await, [amount("USUAL_PRICE", 9_000)]);
    }
    let policy = ask(Method::PUT, &format!("/api/v2/skus/{pack}/policy"));
    bench.write(policy.json(&json!({"bundle": items(&[(&laptop, 2)])})).header("if-match", "*")).await.expect(200);
    for sellable in [false, true] {
        let amounts = change(&pack, json!({"sellable": sellable})).await;
        assert_eq!(amounts, [amount("BUNDLE_CONTENTS", 18_000), amount("BUNDLE_PRICE", 500)]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn goods_that_enter_or_leave_a_category_show_its_promotions() {
    let bench = Bench::start().await;
    let create = async |path: &str, body: Value| {
        text(&bench.write(post(&format!("/api/v2/{path}"), body)).await.expect(201)["id"])
    };
    let sale = create("categories", json!({"name": "Sale"})).await;
    let tea = create("categories", json!({"name": "Tea"})).await;
    let scope = json!({"category_ids": [sale]});
    create(
        "promotions",
        json!({"code": "S", "name": "Clearance", "type": "PERCENT", "off_bps": 7_000, "scope": scope}),
    )
    .await;
    let variants = json!([{"code": "POT", "price": money(100), "options": []}]);
    let product =
        format!("/api/v2/products/{}", create("products", json!({"title": "Pot", "variants": variants})).await);
    let put_in = |ids: Value| ask(Method::PATCH, &product).json(&json!({"category_ids": ids})).header("if-match", "*");
    for (request, offer) in [
        (put_in(json!([tea])), Value::Null),
        (post(&format!("/api/v2/categories/{tea}/move"), json!({"parent_id": sale})), json!("Clearance")),
        (put_in(json!([])), json!("Clearance")),
    ] {
        bench.write(request).await.expect(200);
        assert_eq!(records(&bench, "topic_in=prices").await[0]["changes"][0]["offers"][0]["name"], offer);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn goods_priced_zero_show_their_units() {
    let bench = Bench::start().await;
    let (tea, cup) = (bench.sku("TEA", 1_000, 9).await, bench.sku("CUP", 0, 99).await);
    let (customer, manager) = (bench.account(0).await, Worker::staff(&bench, "MANAGER").await);
    let warehouse = Worker::staff(&bench, "WAREHOUSE").await;
    let bought = bench.place(&customer, &[(&tea, 1)]).await.expect(201);
    for (worker, request, topic, units) in [
        (&manager, post("/api/v2/orders", order(&customer, &[(&cup, 20)])), "money", 20),
        (&manager, step(&bought, "lines:edit", json!({"items": items(&[(&tea, 1), (&cup, 10)])})), "money", 10),
        (
            &warehouse,
            post("/api/v2/stock/adjust", json!({"sku_id": cup, "delta": -5, "reason": "Dropped"})),
            "stock",
            5,
        ),
    ] {
        worker.send(request).await;
        let record = records(&bench, &format!("topic_in={topic}&actor={}", worker.id)).await.remove(0);
        let shown = record["changes"].as_array().unwrap().iter().filter_map(|one| one["unpriced_units"].as_u64());
        assert_eq!(shown.collect::<Vec<_>>(), [units]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_order_of_staff_without_a_shipping_method_shows_the_cheapest_fee() {
    let bench = Bench::start().await;
    let (sku, customer) = (bench.sku("TEA", 1_000, 99).await, bench.account(0).await);
    let manager = Worker::staff(&bench, "MANAGER").await;
    let to = |country: &str| json!({"country": country, "name": "Bo", "phone": "1", "city": "Town", "line1": "Road"});
    let place = |country: &str, method: &Value| {
        let mut new = order(&customer, &[(&sku, 3)]);
        new["address"] = to(country);
        if !method.is_null() {
            new["shipping_method_id"] = method.clone();
        }
        post("/api/v2/orders", new)
    };
    manager.send(place("CN", &Value::Null)).await;
    let mut method = Value::Null;
    for (code, minor) in [("SLOW", 100), ("FAST", 900)] {
        let zone = json!({"regions": ["CN"], "first": 1, "first_fee_minor": minor, "step": 1, "step_fee_minor": 10});
        let template = json!({"code": code, "by": "QUANTITY", "zones": [zone]});
        let template = bench.write(post("/api/v2/shipping-templates", template)).await.expect(201);
        let new = json!({"code": code, "template_id": template["id"]});
        method = bench.write(post("/api/v2/shipping-methods", new)).await.expect(201)["id"].take();
    }
    manager.send(place("CN", &method)).await;
    let of_program = bench.place(&customer, &[(&sku, 1)]).await.expect(201);
    let listed = records(&bench, "topic_in=money").await;
    assert!(listed.iter().all(|record| record["actor"] != manager.id.as_str()), "{listed:?}");

    for (country, minor) in [("CN", 120), ("FR", 0)] {
        manager.send(place(country, &Value::Null)).await;
        assert_eq!(bench.latest_amounts("money").await, [amount("SHIPPING_WAIVED", minor)]);
    }
    manager.send(step(&of_program, "address", json!({"address": to("CN")}))).await;
    assert!(bench.latest_amounts("money").await.contains(&amount("SHIPPING_WAIVED", 100)));
}

#[tokio::test(flavor = "multi_thread")]
async fn the_condition_of_a_category_is_listed_with_the_prices_and_its_promotions() {
    let bench = Bench::start().await;
    let sale = text(&bench.write(post("/api/v2/categories", json!({"name": "Sale"}))).await.expect(201)["id"]);
    let scope = json!({"category_ids": [sale]});
    let promotion = json!({"code": "S", "name": "Clearance", "type": "PERCENT", "off_bps": 7_000, "scope": scope});
    bench.write(post("/api/v2/promotions", promotion)).await.expect(201);

    let worker = Worker::staff(&bench, "CATALOG").await;
    let condition = "'laptop' in line.product.tags";
    let below = json!({"name": "Mine", "parent_id": sale, "condition": condition});
    for (request, event) in [
        (patch(&format!("/api/v2/categories/{sale}"), 1, json!({"condition": condition})), "catalog.category.changed"),
        (post("/api/v2/categories", below), "catalog.category.created"),
    ] {
        assert_eq!(worker.does(request, "prices", event).await["offers"][0]["name"], "Clearance");
    }
}
