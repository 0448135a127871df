//! Revocations, erasures and the duties toward consumers after a restore to an earlier point.

use rustix::process::Signal;
use serde_json::{Value, json};

use crate::machine::{Client, Machine, Process, agora, wait_for};

pub struct Shop(pub Machine);

impl Shop {
    pub fn new() -> Self {
        let machine = Machine::new();
        machine.edit(|table| {
            let backup = table["backup"].as_table_mut().unwrap();
            backup.insert("store".into(), "directory".into());
            backup.insert("dir".into(), "backups".into());
            backup.insert("archive_interval_ms".into(), 500.into());
        });
        Self(machine)
    }

    pub fn start(&self) -> Process {
        let mut node = Process::start(&mut self.0.start(&[]));
        self.0.wait_ready(&mut node);
        node
    }

    fn send(&self, key: &str, method: &str, path: &str, body: &str) -> (u16, String) {
        let version = if matches!(method, "PATCH" | "PUT" | "DELETE") { "if-match: *\r\n" } else { "" };
        let headers = format!("authorization: Bearer {key}\r\n{version}");
        Client::connect(&self.0.http).unwrap().request_with(method, &format!("/api/v2{path}"), &headers, body).unwrap()
    }

    #[track_caller]
    pub fn call(&self, method: &str, path: &str, body: &Value) -> Value {
        let body = if body.is_null() { String::new() } else { body.to_string() };
        let (status, text) = self.send(&self.0.shop_key, method, path, &body);
        assert!(status < 300, "{path}: {text}");
        text.parse().unwrap_or_default()
    }

    pub fn get(&self, path: &str) -> Value {
        self.call("GET", path, &Value::Null)
    }

    /// Returns all that `agora backup` prints.
    pub fn backup(&self, words: &str) -> String {
        let output = agora(&[], &["backup"]).args(words.split(' ')).arg("--config").arg(&self.0.config).output();
        let output = output.unwrap();
        String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
    }

    #[track_caller]
    fn restore(&self, words: &str) -> Value {
        let printed = self.backup(&format!("restore {words} --yes --json"));
        printed.lines().next().unwrap().parse().expect(&printed)
    }

    pub fn wait_archived(&self, written: &Value) {
        let words = format!("restore --to {}", written["log_index"]);
        wait_for("the archive", || self.backup(&words).contains("nothing was changed"));
    }

    fn digest(&self) -> Value {
        let output = agora(&[], &["verify", "--json", "--config"]).arg(&self.0.config).output().unwrap();
        assert!(output.status.success(), "{output:?}");
        serde_json::from_slice::<Value>(&output.stdout).unwrap()["digest"].take()
    }
}

fn text<'a>(object: &'a Value, field: &str) -> &'a str {
    object[field].as_str().unwrap()
}

/// cuevaio/normal#93: revoked keys must not work when traffic returns. attevon-llc/OpenTranscribe#442: a
/// restore brought erased people back, and an erasure that had to wait was forgotten.
#[test]
fn revocations_and_erasures_outlast_restores() {
    let shop = Shop::new();
    let node = shop.start();
    let key = shop.call("POST", "/api-keys", &json!({"name": "ERP", "permissions": ["customers:read"]}));
    let member = json!({"email": "bob@example.com", "name": "Bob", "role": "FINANCE"});
    let member = format!("/staff/{}", text(&shop.call("POST", "/staff", &member), "id"));
    let customer = shop.call("POST", "/customers", &json!({"name": "Ada", "email": "ada@example.com"}));
    let customer = text(&customer, "id");
    let sku = json!({"sku_code": "A", "name": "A", "price": {"amount": 1, "currency": "CNY"}});
    let sku = shop.call("POST", "/skus", &sku);
    let items = json!([{"sku_id": sku["id"], "quantity": 1}]);
    shop.call("POST", "/stock/receive", &json!({"lines": items}));
    let provider = json!({"name": "SSO", "issuer": "https://sso.example", "client_id": "a", "client_secret": "b"});
    let provider = format!("/identity-providers/{}", text(&shop.call("POST", "/identity-providers", &provider), "id"));
    let card = shop.call("POST", "/gift-cards", &json!({"amount": sku["price"]}));
    shop.backup("create");
    let order = shop.call("POST", "/orders", &json!({"user_id": customer, "items": items}));
    let point = format!("--to {}", order["log_index"]);

    let cancel = format!("/orders/{}/cancel", text(&order, "order_no"));
    shop.call("POST", &cancel, &json!({}));
    shop.call("DELETE", &format!("/api-keys/{}", text(&key, "id")), &Value::Null);
    shop.call("DELETE", &provider, &Value::Null);
    shop.call("PATCH", &format!("/gift-cards/{}", text(&card, "id")), &json!({"disabled": true}));
    shop.call("PATCH", &member, &json!({"status": "DISABLED"}));
    let erasure = shop.call("POST", &format!("/customers/{customer}/erase"), &json!({}));
    shop.wait_archived(&erasure);
    let erasure = format!("/erasures/{}", text(&erasure, "id"));
    node.stop(Signal::KILL);

    let preview = shop.backup(&format!("restore {point}"));
    assert!([text(&key, "id"), "bob@example.com", customer].iter().all(|name| preview.contains(name)), "{preview}");
    assert!(shop.backup(&format!("restore {point} --skip-revocations bob")).contains("no revocation names"));
    let skipping = shop.restore(&format!("{point} --skip-revocations of:{customer}"));
    assert_eq!(skipping["repeated"].as_object().unwrap().len(), 4);
    let other_host = |first: &Value| format!("{point} --restore-id {}", text(first, "restore_id"));
    let first = shop.restore(&point);
    let digest = shop.digest();
    assert!(
        shop.backup(&format!("restore {} --skip-revocations all", other_host(&first))).contains("other revocations")
    );

    let node = shop.start();
    assert_eq!(shop.send(text(&key, "secret"), "GET", "/customers", "").0, 401);
    assert_eq!(shop.send(&shop.0.shop_key, "GET", &provider, "").0, 404);
    assert_eq!(shop.get(&member)["status"], "DISABLED");
    assert_eq!(shop.call("POST", "/gift-cards/balance", &json!({"code": card["code"]}))["obstacle"], "DISABLED");
    assert!(shop.get("/audit?topic_in=access").to_string().contains("people.api_key.deleted"));
    wait_for("a waiting erasure", || shop.get(&erasure)["waits_for"] == "OPEN_ORDER");
    shop.wait_archived(&shop.call("PATCH", &member, &json!({"status": "ACTIVE"})));
    node.stop(Signal::KILL);

    // This replays the repeated entries, and compares the recorded digests.
    let second = shop.restore(&format!("lineage-{} --to latest", text(&first, "lineage")));
    assert_eq!(second["repeated"], json!({}));

    // A host that is restored late ignores what the new cluster has archived since.
    shop.restore(&other_host(&first));
    assert_eq!(shop.digest(), digest);
}

#[test]
fn a_restore_keeps_the_money_of_a_gift_card_spent() {
    let shop = Shop::new();
    let node = shop.start();
    let money = |minor: i64| json!({"amount": minor, "currency": "CNY"});
    let ada = shop.call("POST", "/customers", &json!({"name": "Ada", "email": "ada@example.com"}));
    let sku = shop.call("POST", "/skus", &json!({"sku_code": "A", "name": "A", "price": money(300)}));
    shop.call("POST", "/stock/receive", &json!({"lines": [{"sku_id": sku["id"], "quantity": 9}]}));

    let variant = json!({"code": "CARD", "price": money(500), "gift_card": true});
    let product = shop.call("POST", "/products", &json!({"title": "Card", "status": "ACTIVE", "variants": [variant]}));
    let sold = json!([{"sku_id": product["variants"][0]["sku_id"], "quantity": 1}]);
    let sale = shop.call("POST", "/orders?&", &json!({"user_id": ada["id"], "items": sold}))["order_no"].take();
    shop.call("POST", &format!("/wallets/{}/adjust", text(&ada, "id")), &json!({"amount": money(500)}));
    shop.call("POST", "/payments", &json!({"order_no": sale, "provider": "balance"}));
    shop.backup("create");
    let card = shop.call("POST", "/gift-cards", &json!({"amount": money(1_000)}));
    let point = format!("--to {}", card["log_index"]);

    shop.call("POST", "/refunds", &json!({"order_no": sale, "amount": money(100)}));
    let [kept, cancelled] = ["/orders", "/orders?"].map(|path| {
        let items = json!([{"sku_id": sku["id"], "quantity": 1}]);
        let order = shop.call("POST", path, &json!({"user_id": ada["id"], "items": items}));
        shop.call("POST", &format!("/orders/{}/gift-cards", text(&order, "order_no")), &json!({"code": card["code"]}))
    });
    shop.wait_archived(&shop.call("POST", &format!("/orders/{}/cancel", text(&cancelled, "order_no")), &json!({})));
    node.stop(Signal::KILL);

    let id = text(&card, "id");
    assert_eq!(shop.restore(&format!("{point} --skip-revocations of:{id}"))["repeated"][id], Value::Null);
    assert!(text(&shop.restore(&point)["repeated"], id).contains("7.00"));

    let _node = shop.start();
    assert_eq!(shop.get("/gift-cards")["data"][1]["obstacle"], "DISABLED");
    let restored = shop.get(&format!("/gift-cards/{id}"));
    assert_eq!(restored["balance"], money(700));
    assert!(restored["movements"].to_string().contains(text(&kept, "order_no")), "{restored}");
}

#[test]
fn later_gift_cards_return_disabled_with_their_codes_and_balances() {
    let shop = Shop::new();
    let node = shop.start();
    let money = |minor: i64| json!({"amount": minor, "currency": "CNY"});
    let ada = shop.call("POST", "/customers", &json!({"name": "Ada", "email": "ada@example.com"}));
    let variant = json!({"code": "CARD", "price": money(500), "gift_card": true});
    let product = shop.call("POST", "/products", &json!({"title": "Card", "status": "ACTIVE", "variants": [variant]}));
    shop.backup("create");
    let point = shop.call("POST", &format!("/wallets/{}/adjust", text(&ada, "id")), &json!({"amount": money(500)}));

    let items = json!([{"sku_id": product["variants"][0]["sku_id"], "quantity": 1}]);
    let order = shop.call("POST", "/orders", &json!({"user_id": ada["id"], "items": items}));
    let number = text(&order, "order_no");
    shop.call("POST", "/payments", &json!({"order_no": number, "provider": "balance"}));
    let sold_code = || shop.get(&format!("/orders/{number}/gift-cards"))["data"][0]["code"].take();
    wait_for("the code of the card", || sold_code().is_string());
    shop.call("POST", "/refunds", &json!({"order_no": number, "amount": money(100)}));

    let issued = shop.call("POST", "/gift-cards", &json!({"amount": money(1_000), "email": "bob@example.com"}));
    let path = format!("/gift-cards/{}", text(&issued, "id"));
    let codes = [sold_code(), issued["code"].clone()];
    shop.wait_archived(&shop.call("POST", &format!("{path}/adjust"), &json!({"amount_minor": 200})));
    node.stop(Signal::KILL);

    let printed = shop.restore(&format!("--to {}", point["log_index"]));
    let line = text(&printed["repeated"], text(&issued, "id"));
    assert!([text(&issued, "last_characters"), "12.00", "DISABLED"].iter().all(|fact| line.contains(*fact)), "{line}");

    let _node = shop.start();
    assert_eq!(shop.get("/gift-cards")["data"][1]["note"], format!("restore: {number}"));
    assert_eq!(shop.call("PATCH", &path, &json!({"disabled": false}))["email"], Value::Null);
    let states = codes.map(|code| {
        let card = shop.call("POST", "/gift-cards/balance", &json!({"code": code}));
        json!([card["balance"]["amount"], card["obstacle"]])
    });
    assert_eq!(json!(states), json!([[400, "DISABLED"], [1_200, null]]));
}

#[test]
fn an_unsubscription_outlasts_a_restore() {
    let shop = Shop::new();
    let node = shop.start();
    shop.call("PATCH", "/settings", &json!({"public_url": "https://shop.example"}));
    let customer = shop.call("POST", "/customers", &json!({"name": "Ada", "email": "ada@example.com"}));
    shop.call("PATCH", &format!("/customers/{}", text(&customer, "id")), &json!({"accepts_marketing": true}));
    shop.backup("create");
    let point = shop.call("POST", "/categories", &json!({"name": "Tea"}));

    let row = shop.get("/exports/subscribers?format=ndjson");
    shop.call("POST", text(&row, "unsubscribe_url").split_once("/api/v2").unwrap().1, &json!({}));
    shop.wait_archived(&shop.get("/subscribers")["data"][0]);
    node.stop(Signal::KILL);

    shop.restore(&format!("--to {}", point["log_index"]));
    let _node = shop.start();
    assert_eq!(shop.get("/subscribers")["data"][0]["status"], "UNSUBSCRIBED");
}

#[test]
fn a_restore_keeps_prior_prices_and_the_right_under_which_an_order_was_placed() {
    let shop = Shop::new();
    let node = shop.start();
    let money = |minor: i64| json!({"amount": minor, "currency": "CNY"});
    let duties = json!({"prior_price_days": 30, "withdrawal": {"days": 14, "return_days": 14}});
    shop.call("PUT", "/config/consumer-rules", &duties);
    let watts = json!({"on": "variant", "key": "watts", "type": "integer", "label": "Watts", "access": "PUBLIC"});
    shop.call("POST", "/fields", &watts);
    let variant = json!({"code": "LAMP", "price": money(6_999), "on_hand": 9, "fields": {"watts": 40}});
    let lamp = shop.call("POST", "/products", &json!({"title": "Lamp", "status": "ACTIVE", "variants": [variant]}));
    let sku = &lamp["variants"][0]["sku_id"];
    let lamp = format!("/products/{}", text(&lamp, "id"));

    // The path is the idempotency key, so each change needs its own.
    let reduce = |path: &str, minor: i64, prior_minor: i64| {
        shop.call("PATCH", path, &json!({"variants": [{"sku_id": sku, "sale": {"price": money(minor)}}]}));
        let prior = || shop.get(&format!("{lamp}/prior-prices"))["variants"][0]["prior_price"].take();
        wait_for("the prior price", || prior() == money(prior_minor));
    };
    let ada = shop.call("POST", "/customers", &json!({"name": "Ada", "email": "ada@example.com"}));
    let card = json!({"on": "line", "key": "card", "type": "text", "label": "Card", "surcharge": {"CNY": "200"}});
    shop.call("POST", "/fields?", &card);
    let items = json!([{"sku_id": sku, "quantity": 1, "fields": {"card": "For Grace"}}]);
    let order = shop.call("POST", "/orders", &json!({"user_id": ada["id"], "items": items}));
    shop.backup("create");

    reduce(&lamp, 5_000, 6_999);
    let form = json!({"name": "Ada", "order_no": order["order_no"], "email": "ada@example.com"});
    shop.call("POST", "/revocations", &form);
    let last = shop.call("PUT", "/config/consumer-rules?", &json!({"prior_price_days": 30}));
    shop.wait_archived(&last);
    node.stop(Signal::KILL);

    shop.restore(&format!("--to {}", last["log_index"]));
    let _node = shop.start();
    reduce(&format!("{lamp}?"), 4_000, 5_000);
    assert_eq!(shop.get("/storefront/products/lamp")["variants"][0]["fields"]["watts"], 40);

    let order = format!("/orders/{}", text(&order, "order_no"));
    let line = shop.get(&order)["lines"][0].take();
    assert_eq!(json!([line["fields"]["card"], line["unit_price"]]), json!(["For Grace", money(7_199)]));
    assert_eq!(shop.get(&format!("{order}/returnable"))["withdrawal"]["needs_confirmation"], true);
    shop.call("POST", &format!("{order}/confirm-revocation"), &json!({}));
    assert_eq!(shop.get(&order)["status"], "CANCELLED");
}

#[test]
fn a_restore_keeps_the_published_theme_and_the_scripts() {
    let shop = Shop::new();
    let node = shop.start();
    shop.call("PATCH", "/settings", &json!({"public_url": "https://shop.example"}));
    shop.call("PUT", "/config/console", &json!({"console_url": "https://admin.example"}));
    let theme = shop.call("POST", "/themes", &json!({"files": {"header.html": "Own header"}}));
    shop.backup("create");

    shop.call("POST", &format!("/themes/{}/publish", text(&theme, "id")), &json!({}));
    shop.call("POST", "/scripts", &json!({"name": "Chat", "source": "run()"}));
    let last = shop.call("PUT", "/config/css", &json!({"css": "a { color: teal }"}));
    shop.wait_archived(&last);
    node.stop(Signal::KILL);

    shop.restore(&format!("--to {}", last["log_index"]));
    let _node = shop.start();
    let (_, page) = Client::connect(&shop.0.http).unwrap().request_with("GET", "/", "", "").unwrap();
    for part in ["Own header", "/assets/scripts/", "/assets/own.css"] {
        assert!(page.contains(part), "{part} is missing in {page}");
    }
}

#[test]
fn a_restored_shop_starts_the_lane_of_its_payment_app() {
    let shop = Shop::new();
    let node = shop.start();
    let app =
        shop.call("POST", "/apps", &json!({"name": "Pay", "url": "https://localhost", "capabilities": ["PAYMENTS"]}));
    shop.backup("create");

    let method = shop.call("POST", "/payment-methods", &json!({"label": "Pay", "app_id": app["id"]}));
    shop.wait_archived(&method);
    node.stop(Signal::KILL);

    shop.restore(&format!("--to {}", method["log_index"]));
    let _node = shop.start();
    wait_for("the lane", || shop.get("/lanes").to_string().contains("app_1"));
}
