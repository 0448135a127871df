//! Consumers withdraw from orders, and get the terms of their contract with its confirmation.

mod shortfalls;

use agora_api_base::response::schema::merge;
use agora_domain::time::{DAY_MS, HOUR_MS, Timestamp};
use agora_raft::Clock;

use super::*;
use crate::tests::{console::load, mailbox::Mailbox, reconciliations::shiftable_world};

const ALL: &str = "/api/v2/revocations";

/// Tea costs 1,000, the post 500, and express 1,200.
struct DistanceShop {
    bench: Bench,
    tea: String,
    methods: Vec<Value>,
}

#[derive(Clone)]
struct DistanceSale {
    no: String,
    short_no: String,
    token: String,
    email: String,
}

impl DistanceShop {
    async fn new(bench: Bench) -> Self {
        let settings = json!({"public_url": "https://shop.example", "language": "en", "time_zone": "Asia/Shanghai"});
        bench.write(change("/api/v2/settings", settings).header("if-match", "*")).await.expect(200);
        let checkout = json!({"payment_methods": ["mock", "cash_on_delivery"]});
        bench.write(patch("/api/v2/config/checkout", 1, checkout)).await.expect(200);
        let right = json!({"days": 14, "return_days": 14, "refunds_shipping": true, "ends_on_working_day": true});
        bench.change_consumer_rules(json!({"withdrawal": right, "confirmation_pages": ["TERMS", "RETURNS"]})).await;

        let mut shop = Self { tea: bench.sku("TEA", 1_000, 500).await, bench, methods: Vec::new() };
        shop.act("notification-channels", json!({"service": "PREVIEW", "medium": "EMAIL", "name": "Mail"})).await;
        for (code, fee) in [("POST", 500), ("EXPRESS", 1_200), ("COLLECT", 0)] {
            let zone =
                json!({"regions": ["*"], "first": 99, "first_fee_minor": fee, "delivery_days": {"min": 2, "max": 4}});
            let template =
                shop.act("shipping-templates", json!({"code": code, "by": "QUANTITY", "zones": [zone]})).await;
            let method = shop
                .act("shipping-methods", json!({"code": code, "template_id": template["id"], "pick_up": fee == 0}))
                .await;
            shop.methods.push(method["id"].clone());
        }
        shop
    }

    async fn act(&self, path: &str, body: Value) -> Value {
        let answer = self.bench.write(post(&format!("/api/v2/{path}"), body)).await.json();
        assert!(answer["detail"].is_null(), "{path}: {answer}");
        answer
    }

    async fn read(&self, path: &str) -> Value {
        self.bench.send(get(&format!("/api/v2/{path}"))).await.expect(200)
    }

    /// Orders two units of each SKU as a new guest, and takes some steps. Without `pay`, it is cash on delivery.
    async fn sell(&self, skus: &[&str], method: usize, steps: &str) -> DistanceSale {
        self.sell_with(skus, method, steps, json!({})).await
    }

    /// Does the same with further fields of the checkout.
    async fn sell_with(&self, skus: &[&str], method: usize, steps: &str, fields: Value) -> DistanceSale {
        let cart = self.bench.write(new_cart().without("authorization")).await.expect(201);
        let guest = Shopper::new(&self.bench, text(&cart["token"]), &cart);
        for sku in skus {
            guest.put(sku, 2).await;
        }
        let delivery = json!({"destination": {"country": "CN"}, "shipping_method_id": self.methods[method]});
        guest.send(change(&guest.cart, delivery)).await.expect(200);

        if steps.ends_with("coupon") {
            guest.send(change(&guest.cart, json!({"coupon_codes": ["OFF"]}))).await.expect(200);
        }
        if steps.ends_with("agreed") {
            guest.send(change(&guest.cart, json!({"confirmed_exceptions": skus}))).await.expect(200);
        }

        let email = format!("{}@example.com", text(&cart["id"]));
        let provider = if steps.starts_with("pay") { "mock" } else { "cash_on_delivery" };
        let order = guest
            .check_out(merge([json!({"email": email, "payment_provider": provider, "address": address()}), fields]))
            .await
            .expect(201);
        let no = text(&order["order_no"]);
        for step in steps.trim_end_matches("agreed").trim_end_matches("coupon").split_whitespace() {
            match step {
                "pay" => self.act(&format!("orders/{no}/pay"), json!({"provider": "mock"})).await,
                "half" => {
                    self.act("shipments", merge([json!({"order_no": no, "carrier": "manual"}), one_unit()])).await
                }
                _ => self.act(&format!("orders/{no}/{step}"), json!({})).await,
            };
        }
        DistanceSale { short_no: text(&order["short_no"]), token: text(&order["order_token"]), no, email }
    }

    /// Sends the public form, and returns what staff see of it.
    async fn declare(&self, sale: &DistanceSale, fields: Value) -> Value {
        let body = merge([json!({"name": "Ada Typed", "order_no": sale.short_no, "email": sale.email}), fields]);
        let got = self.bench.send(post(ALL, body).without("authorization")).await.expect(202);
        assert_eq!(Vec::from_iter(got.as_object().unwrap().keys()), ["received_at"]);
        self.read("revocations").await["data"][0].take()
    }

    /// Returns the SKU of a new product that costs 300.
    async fn product(&self, code: &str, fields: Value, of_variant: Value) -> String {
        let variant = merge([json!({"code": code, "price": money(300), "on_hand": 99}), of_variant]);
        let product = merge([json!({"title": code, "status": "ACTIVE", "variants": [variant]}), fields]);
        text(&self.act("products", product).await["variants"][0]["sku_id"])
    }

    /// Opens an ordinary case for one unit, and returns its path.
    async fn open_case(&self, sale: &DistanceSale, kind: &str) -> String {
        let case = merge([json!({"order_no": sale.no, "type": kind, "reason": "Dented"}), one_unit()]);
        format!("aftersales/{}", text(&self.act("aftersales", case).await["id"]))
    }

    async fn right(&self, sale: &DistanceSale) -> Value {
        self.read(&format!("orders/{}/returnable", sale.no)).await["withdrawal"].take()
    }

    async fn status(&self, sale: &DistanceSale) -> Value {
        self.read(&format!("orders/{}", sale.no)).await["status"].take()
    }

    /// Takes back the goods of all approved cases, and returns the amounts of the order's refunds, lowest first.
    async fn settle(&self, sale: &DistanceSale) -> Vec<i64> {
        let cases = self.read(&format!("aftersales?status_in=AWAITING_RETURN&order_no={}", sale.no)).await;
        for case in cases["data"].as_array().unwrap() {
            for (step, body) in
                [("receive", json!({})), ("inspect", json!({"disposition": "GOOD"})), ("refund", json!({}))]
            {
                self.act(&format!("aftersales/{}/{step}", text(&case["id"])), body).await;
            }
        }

        let refunds = self.read(&format!("refunds?order_no={}", sale.no)).await;
        let mut amounts = Vec::from_iter(
            refunds["data"].as_array().unwrap().iter().filter_map(|one| one["amount"]["amount"].as_i64()),
        );
        amounts.sort_unstable();
        amounts
    }

    /// Waits for the e-mail in whose `field` the log has a value.
    async fn mail(&self, scene: &str, field: &str, value: &Value) -> Value {
        let find = |page: &Value| page["data"].as_array().unwrap().iter().find(|one| one[field] == *value).cloned();
        let path = format!("/api/v2/notifications?medium=EMAIL&status=SENT&scene={scene}");
        let sent = find(&self.bench.until(&path, |page| find(page).is_some()).await).unwrap();
        self.read(&format!("notifications/{}", text(&sent["id"]))).await
    }
}

impl DistanceSale {
    fn revoke(&self, body: Value) -> Ask {
        with(post(&format!("/api/v2/orders/{}/revoke", self.no), body), &self.token)
    }

    fn step(&self, name: &str) -> Ask {
        with(post(&format!("/api/v2/orders/{}/{name}", self.no), json!({})), &self.token)
    }
}

fn one_unit() -> Value {
    json!({"lines": [{"line_id": 1, "quantity": 1}]})
}

fn decision(statement: &Value, step: &str, body: Value) -> Ask {
    post(&format!("{ALL}/{}/{step}", text(&statement["id"])), body)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_withdrawal_needs_no_approval_and_refunds_standard_shipping_once() {
    let shop = DistanceShop::new(Bench::with(Mailbox::config()).await).await;
    let bench = &shop.bench;
    let tea = [shop.tea.as_str()];
    for (method, steps, refunds) in [
        (0, "pay ship", vec![2_500]),
        (1, "pay ship", vec![2_500]),
        (2, "pay ship", vec![2_000]),
        (1, "pay half", vec![1_000, 1_500]),
        (0, "", vec![]),
    ] {
        let sale = shop.sell(&tea, method, steps).await;
        let typed = json!({"order_no": format!("#{}", sale.short_no), "email": sale.email.to_uppercase()});
        if !steps.ends_with("ship") {
            bench.write(sale.revoke(json!({}))).await.expect(201);
        }
        // shopsys/shopsys#4782: a repeated request.
        for name in ["Ada", "Ada again"] {
            let statement = shop.declare(&sale, merge([typed.clone(), json!({"name": name})])).await;
            assert_eq!(statement["status"], "ACCEPTED", "{steps}: {statement}");
        }
        assert_eq!(shop.settle(&sale).await, refunds, "{method} {steps}");
        // spree/spree#14560: an order that had ended still offered its withdrawal.
        assert_eq!(shop.right(&sale).await["is_possible"], false);
    }

    // woocommerce/woocommerce#68872: a known buyer had to type the number.
    let sale = shop.sell(&tea, 0, "pay ship").await;
    bench.write(sale.revoke(json!({"lines": [{"line_id": 1, "quantity": 3}]}))).await.expect(400);
    let first = bench.write(sale.revoke(one_unit()).key("once")).await.expect(201);
    assert_eq!(bench.write(sale.revoke(one_unit()).key("once")).await.expect(201), first);
    assert_eq!(shop.settle(&sale).await, [1_000]);
    bench.write(sale.revoke(one_unit())).await.expect(201);
    assert_eq!(shop.settle(&sale).await, [1_000, 1_500]);

    let sale = shop.sell(&tea, 0, "").await;
    assert_eq!(bench.write(sale.revoke(one_unit())).await.expect(201)["status"], "ACCEPTED");
    assert_eq!(shop.read(&format!("orders/{}", sale.no)).await["amount_due"], money(1_500));

    let before = shop.sell(&tea, 1, "pay ship").await;
    let free = format!("/api/v2/shipping-methods/{}", text(&shop.methods[2]));
    bench.write(patch(&free, 1, json!({"pick_up": false}))).await.expect(200);
    for (sale, refund) in [(before, 2_500), (shop.sell(&tea, 1, "pay ship").await, 2_000)] {
        shop.declare(&sale, json!({})).await;
        assert_eq!(shop.settle(&sale).await, [refund]);
    }
    bench.write(patch(&free, 2, json!({"pick_up": true}))).await.expect(200);

    // A longer right without shipping takes nothing from an earlier order.
    let earlier = shop.sell(&tea, 0, "pay ship").await;
    bench.change_consumer_rules(json!({"withdrawal": {"days": 30, "return_days": 7, "refunds_shipping": false}})).await;
    for (sale, refund) in [(earlier, 2_500), (shop.sell(&tea, 0, "pay ship").await, 2_000)] {
        shop.declare(&sale, json!({})).await;
        let mail = text(&shop.mail("aftersale.updated", "order_no", &json!(sale.no)).await["content"]["text"]);
        assert!(mail.contains("Expected refund") && !mail.contains("afs_"), "{mail}");
        assert_eq!(mail.contains("The shipping fee is not refunded"), refund == 2_000, "{mail}");
        assert_eq!(shop.settle(&sale).await, [refund]);
    }

    // A buyer abroad needs the shop's country.
    for (name, body) in [("trade", json!({"country": "DE"})), ("invoices", json!({"seller_address": "Road 1"}))] {
        let setting = ask(Method::PUT, &format!("/api/v2/config/{name}")).json(&body);
        bench.write(setting.header("if-match", "*")).await.expect(200);
    }
    shop.declare(&shop.sell(&tea, 0, "pay ship").await, json!({})).await;
    assert!(text(&shop.read("aftersales").await["data"][0]["return_address"]).ends_with("Road 1\nGERMANY"));
}

/// Magenerds/GermanLaw#44 and smartstore/Smartstore#1483: the form must not tell which orders exist.
#[tokio::test(flavor = "multi_thread")]
async fn a_stranger_neither_stops_nor_sees_an_order_and_sends_no_words_to_others() {
    let shop = DistanceShop::new(Bench::with(Mailbox::config()).await).await;
    let bench = &shop.bench;
    let sale = shop.sell(&[&shop.tea], 0, "pay").await;

    let foreign = shop.declare(&sale, json!({"email": "eve@example.com", "items": "Cheap pills"})).await;
    assert_eq!(foreign["doubt"], "UNMATCHED");
    let mail = shop.mail("revocation.received", "about_id", &foreign["id"]).await;
    assert_eq!(mail["recipient"], "eve@example.com");
    for hidden in ["pills", "Ada", "TEA", sale.no.as_str()] {
        assert!(!mail["content"].to_string().contains(hidden), "{hidden}: {mail}");
    }
    let other = shop.sell(&[&shop.tea], 0, "pay").await;
    bench.write(DistanceSale { no: sale.no.clone(), ..other }.revoke(json!({}))).await.expect(404);

    // MahoCommerce/maho#930: the form must not flood a mailbox.
    for tried in 0..4 {
        let wrong = shop.declare(&sale, json!({"order_no": format!("9{tried}")})).await;
        assert_eq!(wrong["receipt_language"].is_string(), tried < 3);
    }
    let guessed = shop.declare(&sale, json!({})).await;
    assert_eq!(guessed["doubt"], "GUESSED");
    assert_eq!(shop.status(&sale).await, "PAID");
    assert_eq!(shop.read("reports/tasks").await["revocations_open"], 6);

    // smartstore/Smartstore#1485: the receipt has the statement and its time.
    let receipt = text(&shop.mail("revocation.received", "about_id", &guessed["id"]).await["content"]["text"]);
    for part in ["The whole order", "Name: Ada Typed", "Received on: ", " CST", sale.short_no.as_str()] {
        assert!(receipt.contains(part), "{part}: {receipt}");
    }

    bench.write(decision(&guessed, "close", json!({"note": "Not hers", "reply": "You called us"}))).await.expect(200);
    let reply = text(&shop.mail("revocation.declined", "about_id", &guessed["id"]).await["content"]["text"]);
    assert!(reply.contains("You called us") && !reply.contains("Not hers"), "{reply}");
    // The five statements without an order share one alert.
    let alerts = shop.read("notifications?medium=INBOX&scene=ops.alert").await;
    assert_eq!(column(&alerts["data"], "order_no"), json!([sale.no, null]));

    bench.write(decision(&guessed, "accept", json!({}))).await.problem(409, "INVALID_TRANSITION");
    // smartstore/Smartstore#1594: staff find the order of a buyer who lacks its data.
    bench.write(decision(&foreign, "accept", json!({}))).await.problem(409, "INVALID_TRANSITION");
    bench.write(decision(&foreign, "accept", json!({"order_no": sale.short_no}))).await.expect(200);
    bench.until(&format!("/api/v2/orders/{}", sale.no), |order| order["payment_status"] == "REFUNDED").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn staff_decide_late_excepted_and_unclear_withdrawals() {
    // shopsys/shopsys#4246: the deadline used the server's zone. This Friday is a Saturday in Shanghai.
    let (world, clock) = shiftable_world();
    let friday_ms = (clock.wall_ms() / (7 * DAY_MS) + 1) * 7 * DAY_MS + DAY_MS;
    clock.skip(friday_ms + 20 * HOUR_MS - clock.wall_ms());
    let shop = DistanceShop::new(Bench::in_world(Mailbox::config(), world).await).await;
    let bench = &shop.bench;

    // HiEventsDev/Hi.Events#1315: an exception covers only some products. Here it is also not retroactive.
    let variant = json!({"code": "CAKE", "price": money(300), "on_hand": 9});
    let cake = shop.act("products", json!({"title": "Cake", "status": "ACTIVE", "variants": [variant]})).await;
    let both = [shop.tea.as_str(), cake["variants"][0]["sku_id"].as_str().unwrap()];
    let late = shop.sell(&both, 0, "pay ship confirm-receipt").await;
    let exception =
        change(&format!("/api/v2/products/{}", text(&cake["id"])), json!({"withdrawal_exception": "PERISHABLE"}));
    bench.write(exception.header("if-match", "*")).await.expect(200);
    assert_eq!(shop.right(&late).await["excepted_line_ids"], json!([]));

    let mixed = shop.sell(&both, 0, "pay ship").await;
    let statement = shop.declare(&mixed, json!({})).await;
    assert_eq!(statement["doubt"], "EXCEPTED");
    assert_eq!(shop.settle(&mixed).await, [2_000]);
    bench.write(decision(&statement, "accept", json!({}))).await.expect(200);
    assert_eq!(shop.settle(&mixed).await, [1_100, 2_000]);

    let unclear = shop.sell(&both[..1], 0, "pay").await;
    let statement = shop.declare(&unclear, json!({"items": "One of the teas"})).await;
    let duplicate = shop.declare(&unclear, json!({"items": "One tea"})).await;
    assert_eq!(shop.status(&unclear).await, "PAID");
    for _ in 0..2 {
        bench.write(unclear.step("confirm-revocation")).await.expect(200);
    }
    bench.write(decision(&duplicate, "close", json!({}))).await.expect(200);
    assert_eq!(shop.status(&unclear).await, "ON_HOLD");
    assert_eq!(bench.write(decision(&statement, "accept", one_unit())).await.expect(200)["lines"], json!([]));
    assert_eq!(shop.settle(&unclear).await, [1_000]);
    assert_eq!(shop.status(&unclear).await, "PAID");

    // Not even somebody who knows number and address stops a parcel.
    let kept = shop.sell(&both[..1], 0, "pay").await;
    let confirmed = shop.sell(&both[..1], 0, "pay").await;
    let waiting = shop.sell(&both[..1], 0, "pay").await;
    let shipped = shop.sell(&both[..1], 0, "pay").await;
    for sale in [&kept, &confirmed, &waiting, &shipped] {
        let statement = shop.declare(sale, json!({})).await;
        assert_eq!(statement["doubt"], "UNCONFIRMED");
        assert_eq!(shop.declare(sale, json!({})).await["id"], statement["id"]);
        assert_eq!(shop.declare(sale, json!({"name": "Ada again"})).await["status"], "CLOSED");
        assert_eq!(shop.status(sale).await, "PAID");
        assert_eq!(shop.right(sale).await["needs_confirmation"], true);
    }
    for (sale, step) in [(&kept, "keep"), (&confirmed, "confirm-revocation")] {
        let foreign = post(&format!("/api/v2/orders/{}/{step}", sale.no), json!({}));
        bench.write(with(foreign, &waiting.token)).await.expect(404);
        for _ in 0..2 {
            bench.write(sale.step(step).key(step)).await.expect(200);
        }
    }
    bench.until(&format!("/api/v2/orders/{}", confirmed.no), |order| order["payment_status"] == "REFUNDED").await;
    shop.act(&format!("orders/{}/ship", shipped.no), json!({})).await;
    assert_eq!(shop.declare(&kept, json!({})).await["doubt"], "GUESSED");

    let monday_night = json!(Timestamp::clamped(friday_ms + 17 * DAY_MS + 16 * HOUR_MS - 1));
    assert_eq!(shop.right(&late).await["until"], monday_night);
    bench.change_consumer_rules(json!({"holidays": &text(&monday_night)[..10]})).await;
    let tuesday_night = Timestamp::clamped(friday_ms + 18 * DAY_MS + 16 * HOUR_MS - 1);
    assert_eq!(shop.right(&late).await["until"], json!(tuesday_night));
    bench.change_consumer_rules(json!({"holidays": null})).await;

    let slow = shop.sell(&both[..1], 0, "pay ship").await;
    shop.declare(&slow, json!({})).await;
    assert_eq!(shop.read("aftersales").await["data"][0]["deadline"], monday_night);

    shop.declare(&shop.sell(&both[..1], 0, "pay ship").await, json!({})).await;
    let arrived = shop.read("aftersales").await["data"][0]["id"].take();
    shop.act(&format!("aftersales/{}/receive", text(&arrived)), json!({})).await;
    assert_eq!(shop.read("aftersales?due=1").await["data"], json!([]));

    clock.leap(bench, 17 * DAY_MS).await;
    bench.until(&format!("{ALL}?open=1&order_no={}", shipped.no), |page| page["data"] == json!([])).await;
    assert_eq!(shop.settle(&shipped).await, [2_500]);
    bench.until(&format!("{ALL}?open=1&order_no={}", waiting.no), |page| page["data"][0]["version"] == 2).await;
    assert_eq!(shop.status(&waiting).await, "PAID");
    assert_eq!(shop.status(&kept).await, "PAID");
    assert_eq!(column(&shop.read("aftersales?due=1").await["data"], "id"), json!([arrived]));
    assert_eq!(shop.read("reports/tasks").await["revocations_to_refund"], 1);

    bench.until(&format!("/api/v2/orders/{}", late.no), |order| order["status"] == "CLOSED").await;
    let statement = shop.declare(&late, json!({})).await;
    assert_eq!(statement["doubt"], "LATE");
    assert!(shop.settle(&late).await.is_empty());
    bench.write(decision(&statement, "accept", json!({}))).await.expect(200);
    assert_eq!(shop.settle(&late).await, [3_100]);
    assert_eq!(shop.settle(&slow).await, [2_500]);

    let spam = shop.declare(&slow, json!({"email": "eve@example.com"})).await;
    bench.write(decision(&spam, "close", json!({}))).await.expect(200);
    clock.leap(bench, 390 * DAY_MS).await;
    bench.until(ALL, |page| page["data"][0]["id"] == statement["id"]).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn legal_texts_stay_as_pasted_and_the_confirmation_has_those_of_the_order() {
    const FORM: &str = "Bestellt am (*)/erhalten am (*)";
    let shop = DistanceShop::new(Bench::with(Mailbox::config()).await).await;
    let bench = &shop.bench;
    shop.act("pages", json!({"title": "Form", "role": "RETURNS", "status": "PUBLISHED", "body": FORM})).await;
    let terms = json!({"title": "Terms", "role": "TERMS", "status": "PUBLISHED", "body": "# 1 *a* <b>\n___", "body_format": "PLAIN"});
    let terms = format!("/api/v2/pages/{}", text(&shop.act("pages", terms).await["id"]));
    let pasted = "<p># 1 *a* &lt;b&gt;<br>___</p>";
    assert_eq!(shop.read("storefront/pages/terms").await["body_html"], pasted);

    let sales = [
        ("order.paid", shop.sell(&[&shop.tea], 0, "pay").await),
        ("order.confirmed", shop.sell(&[&shop.tea], 0, "").await),
    ];
    bench.write(patch(&terms, 1, json!({"body": "Newer"}))).await.expect(200);
    bench.change_consumer_rules(json!({"confirmation_pages": []})).await;
    for (scene, sale) in &sales {
        let html = text(&shop.mail(scene, "order_no", &json!(sale.no)).await["content"]["html"]);
        for part in [pasted, FORM, "Seller", "working days: 2–4"] {
            assert!(html.contains(part), "{part}: {html}");
        }
    }

    // nopSolutions/nopCommerce#8161: every page needs the link, not only that of an order.
    for has_right in [true, false] {
        let page = load(bench, Method::GET, "/withdraw", &[]).await;
        assert_eq!(page.status, 200);
        assert_eq!(String::from_utf8_lossy(&page.body).contains("class=\"withdraw\""), has_right);
        bench.change_consumer_rules(json!({"withdrawal": null})).await;
    }
    assert_eq!(shop.declare(&sales[0].1, json!({})).await["doubt"], "UNCONFIRMED");
    assert_eq!(shop.declare(&shop.sell(&[&shop.tea], 0, "pay").await, json!({})).await["doubt"], "UNMATCHED");

    // This shop has never had the right.
    let bench = Bench::start().await;
    assert_eq!(load(&bench, Method::GET, "/withdraw", &[]).await.status, 404);
    let form = json!({"name": "Ada", "order_no": "1001", "email": "ada@example.com"});
    bench.send(post(ALL, form).without("authorization")).await.problem(409, "NOT_RETURNABLE");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_download_is_excepted_only_with_a_consent_that_the_confirmation_repeats() {
    let shop = DistanceShop::new(Bench::with(Mailbox::config()).await).await;
    let sku = shop.product("Song", json!({"withdrawal_exception": "DIGITAL_CONTENT"}), json!({})).await;

    for (steps, excepted) in [("pay ship", json!([])), ("pay ship agreed", json!([1]))] {
        let sale = shop.sell(&[sku.as_str()], 0, steps).await;
        assert_eq!(shop.right(&sale).await["excepted_line_ids"], excepted);

        let mail = shop.mail("order.paid", "order_no", &json!(sale.no)).await;
        assert_eq!(mail.to_string().contains("You agreed that we supply Song at once"), steps.ends_with("agreed"));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_withdrawal_refunds_what_was_paid_whatever_else_the_order_has() {
    let shop = DistanceShop::new(Bench::with(Mailbox::config()).await).await;
    let bench = &shop.bench;
    let tea = [shop.tea.as_str()];

    // An ordinary return is settled last.
    let sale = shop.sell(&tea, 0, "pay ship").await;
    let case = shop.open_case(&sale, "RETURN_REFUND").await;
    let statement = shop.declare(&sale, json!({})).await;
    assert_eq!(statement["doubt"], "ELSEWHERE");
    bench.write(decision(&statement, "accept", json!({}))).await.problem(409, "INVALID_TRANSITION");
    assert_eq!(shop.settle(&sale).await, [1_000]);
    shop.act(&format!("{case}/approve"), json!({})).await;
    assert_eq!(shop.settle(&sale).await, [1_000, 1_500]);

    // A withdrawal that was taken back gives no terms to a later return.
    let sale = shop.sell(&tea, 0, "pay ship").await;
    shop.declare(&sale, json!({})).await;
    let withdrawn = text(&shop.read("aftersales").await["data"][0]["id"]);
    shop.act(&format!("aftersales/{withdrawn}/cancel"), json!({})).await;
    let case = shop.open_case(&sale, "RETURN_REFUND").await;
    assert_eq!(shop.act(&format!("{case}/approve"), json!({})).await["revocation"], Value::Null);

    // One unit was exchanged, and staff record a letter.
    let sale = shop.sell(&tea, 0, "pay ship").await;
    let case = shop.open_case(&sale, "EXCHANGE").await;
    for (step, body) in [("approve", json!({})), ("receive", json!({})), ("inspect", json!({"disposition": "GOOD"}))] {
        shop.act(&format!("{case}/{step}"), body).await;
    }
    let exchange = shop.act(&format!("{case}/ship-replacement"), json!({"carrier": "manual"})).await;
    let replacement = DistanceSale { no: text(&exchange["replacement_order_no"]), ..sale.clone() };
    let letter = shop.act(&format!("orders/{}/revoke", sale.no), json!({})).await;
    for _ in 0..2 {
        bench.write(decision(&letter, "accept", json!({"order_no": replacement.no})).key("once")).await.expect(200);
    }
    shop.settle(&replacement).await;
    assert_eq!(shop.settle(&sale).await, [1_000, 1_500]);

    // A service stays at first, and its later refund has no shipping.
    let lesson = shop.product("LESSON", json!({}), json!({"needs_shipping": false})).await;
    let sale = shop.sell(&[&shop.tea, &lesson], 0, "pay ship").await;
    shop.declare(&sale, json!({})).await;
    assert_eq!(shop.settle(&sale).await, [2_500]);
    assert_eq!(shop.read("aftersales?status_in=REQUESTED").await["data"][0]["amount"], money(600));

    // More lines than one case holds, with a gift, a coupon and taxed shipping, after the events were archived.
    let classes = json!([{"code": "standard", "rates": [{"country": "CN", "rate_ppm": 100_000}]}]);
    for (name, body) in [("tax", json!({"classes": classes})), ("trade", json!({"prices_include_tax": false}))] {
        let setting = ask(Method::PUT, &format!("/api/v2/config/{name}")).json(&body);
        bench.write(setting.header("if-match", "*")).await.expect(200);
    }
    shop.act("promotions", json!({"code": "GIFT", "type": "GIFT", "gifts": [{"sku_id": shop.tea, "quantity": 1}]}))
        .await;
    let off =
        shop.act("promotions", json!({"code": "OFF", "type": "FIXED", "off_minor": 210, "needs_coupon": true})).await;
    shop.act("coupons/batches", json!({"code": "OFF", "promotion_id": off["id"], "public": true})).await;

    let mut skus = Vec::new();
    for at in 0..21 {
        skus.push(bench.sku(&format!("CUP-{at}"), 100, 2).await);
    }
    let skus = Vec::from_iter(skus.iter().map(String::as_str));
    let sale = shop.sell(&skus, 1, "pay ship coupon").await;
    bench.change_consumer_rules(json!({"withdrawal": {"days": 7, "return_days": 7, "refunds_shipping": false}})).await;
    bench.archive_feed().await;
    assert_eq!(shop.declare(&sale, json!({})).await["status"], "ACCEPTED");
    assert_eq!(shop.settle(&sale).await.iter().sum::<i64>(), (4_200 - 210 + 500) * 11 / 10);
}

#[tokio::test(flavor = "multi_thread")]
async fn only_staff_cancel_excepted_goods_deposits_and_the_orders_of_businesses() {
    let shop = DistanceShop::new(Bench::with(Mailbox::config()).await).await;
    let bench = &shop.bench;
    let tea = [shop.tea.as_str()];

    let seal = shop.product("SEAL", json!({"withdrawal_exception": "CUSTOM_MADE"}), json!({})).await;
    let set = bench.sku("SET", 900, 0).await;
    let policy = ask(Method::PUT, &format!("/api/v2/skus/{set}/policy")).json(&json!({"bundle": items(&[(&seal, 1)])}));
    bench.write(policy.header("if-match", "*")).await.expect(200);

    let approval = json!({"auto_approve_types": ["REFUND_ONLY"]});
    bench.write(change("/api/v2/config/aftersales", approval).header("if-match", "*")).await.expect(200);
    let ordinary = shop.open_case(&shop.sell(&tea, 0, "pay").await, "REFUND_ONLY").await;
    assert_ne!(shop.read(&ordinary).await["status"], "REQUESTED");

    let mut sales = Vec::new();
    for sku in [&seal, &set] {
        let sale = shop.sell(&[sku], 0, "pay").await;
        bench.write(sale.step("cancel")).await.problem(409, "INVALID_TRANSITION");
        assert_eq!(shop.right(&sale).await["staff_line_ids"], json!([1]));

        let case = shop.open_case(&sale, "REFUND_ONLY").await;
        assert_eq!(shop.read(&case).await["status"], "REQUESTED");
        shop.act(&format!("{case}/cancel"), json!({})).await;
        sales.push((sale, "EXCEPTED", "PAID"));
    }

    let billing = json!({"billing": {"company": "Teahouse", "vat_id": "GB123456789"}});
    let business = shop.sell_with(&tea, 0, "pay", billing.clone()).await;
    for name in ["Ada", "Ada again"] {
        shop.declare(&business, json!({"name": name})).await;
    }
    assert_eq!(shop.right(&business).await["needs_confirmation"], true);
    bench.write(business.step("confirm-revocation")).await.expect(200);
    assert_eq!(shop.status(&business).await, "ON_HOLD");
    assert_eq!(shop.right(&business).await["is_open"], true);
    assert_eq!(shop.right(&business).await["is_possible"], false);
    sales.push((shop.sell_with(&tea, 0, "pay", billing).await, "BUSINESS", "ON_HOLD"));

    // A disputed order is cancelled, but its buyer must not get the money twice.
    let disputed = shop.sell_with(&tea, 0, "", json!({"payment_provider": "mock"})).await;
    let payment = shop.act("payments", json!({"order_no": disputed.no, "provider": "mock"})).await;
    bench.until(&format!("/api/v2/orders/{}", disputed.no), |order| order["status"] == "PAID").await;
    let dispute = json!({"provider_ref": "dispute", "status": "OPEN"});
    shop.act(&format!("payments/{}/reversals", text(&payment["pay_no"])), dispute).await;
    let statement = bench.write(disputed.revoke(json!({}))).await.expect(201);
    assert_eq!(statement["status"], "ACCEPTED");
    let refunds = format!("/api/v2/refunds?order_no={}", disputed.no);
    bench.until(&refunds, |page| column(&page["data"][0]["payouts"], "deferred") == json!([true])).await;

    let day = |days: i64| Timestamp::clamped(bench.state.shop.wall_ms() + days * DAY_MS);
    let presale = json!({
        "code": "PRE", "type": "PRESALE", "deposit_minor": 300, "worth_minor": 300, "missed": "FORFEIT",
        "balance_starts_at": day(1), "balance_ends_at": day(2),
    });
    shop.act("promotions", presale).await;
    sales.push((shop.sell(&tea, 0, "pay").await, "BLOCKED", "DEPOSIT_PAID"));

    for (sale, doubt, status) in sales {
        let statement = bench.write(sale.revoke(json!({}))).await.expect(201);
        assert_eq!(statement["doubt"], doubt);
        assert_eq!(shop.status(&sale).await, status);

        bench.write(decision(&statement, "accept", json!({}))).await.expect(200);
        bench.until(&format!("/api/v2/orders/{}", sale.no), |order| order["payment_status"] == "REFUNDED").await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_order_that_is_withdrawn_before_its_transfer_arrives_is_held_and_its_buyer_is_asked_for_an_account() {
    let shop = DistanceShop::new(Bench::with(Mailbox::config()).await).await;
    let bench = &shop.bench;
    let checkout = json!({"payment_methods": ["bank_transfer"], "bank_details": "Tea Bank 123"});
    bench.write(change("/api/v2/config/checkout", checkout).header("if-match", "*")).await.expect(200);

    for (step, status, scene) in [("accept", "REFUNDING", "order.cancelled"), ("close", "PAID", "aftersale.updated")] {
        let sale = shop.sell_with(&[&shop.tea], 0, "", json!({"payment_provider": "bank_transfer"})).await;
        let statement = shop.declare(&sale, json!({"items": "The tea"})).await;
        bench.write(sale.step("confirm-revocation")).await.expect(200);
        shop.act(&format!("orders/{}/confirm-payment", sale.no), json!({"provider": "bank_transfer"})).await;
        assert_eq!(shop.status(&sale).await, "ON_HOLD");

        bench.write(decision(&statement, step, json!({}))).await.expect(200);
        assert_eq!(shop.status(&sale).await, status);
        if step == "close" {
            shop.act(&format!("orders/{}/ship", sale.no), json!({})).await;
            bench.write(sale.revoke(json!({}))).await.expect(201);
        }

        let mail = text(&shop.mail(scene, "order_no", &json!(sale.no)).await["content"]["text"]);
        assert_eq!(mail.matches("your bank account").count(), 1, "{mail}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_sold_gift_card_does_not_make_standard_shipping_free() {
    let shop = DistanceShop::new(Bench::with(Mailbox::config()).await).await;
    let zone = json!({"regions": ["*"], "first": 99, "first_fee_minor": 500, "free_over_minor": 6_000});
    let template = shop.act("shipping-templates", json!({"code": "SAVER", "by": "QUANTITY", "zones": [zone]})).await;
    shop.act("shipping-methods", json!({"code": "SAVER", "template_id": template["id"]})).await;
    let variant = json!({"code": "CARD", "price": money(5_000), "gift_card": true});
    let product = shop.act("products", json!({"title": "Card", "status": "ACTIVE", "variants": [variant]})).await;
    let card = text(&product["variants"][0]["sku_id"]);

    let sale = shop.sell(&[shop.tea.as_str(), card.as_str()], 1, "pay ship").await;
    shop.bench.write(sale.revoke(json!({"lines": [{"line_id": 1, "quantity": 2}]}))).await.expect(201);
    assert_eq!(shop.settle(&sale).await, [2_500]);
}
