//! Promise: a gift card pays its balance once, only with its code, and is worth what was paid for it.

mod disputes;
mod fees;
mod mails;
mod mixed_orders;
mod other_subjects;
mod recipients;

use agora_api_base::response::{schema::merge, time::Time};
use futures_util::future::join_all;

use super::{restock::set_address, *};
use crate::tests::{imports::counts, mailbox::Mailbox, provider_bench::pass_minutes, rules::check_fields};

/// A shop with tea at 10.00 and a gift card at 50.00.
struct CardShop {
    bench: Bench,
    tea: String,
    card: String,
    buyer: String,
}

impl CardShop {
    async fn open() -> Self {
        Self::of(Bench::with(Mailbox::config()).await).await
    }

    async fn of(bench: Bench) -> Self {
        bench.offer_all_methods().await;
        let variant = json!({"code": "CARD", "price": money(5_000), "gift_card": true});
        let product = json!({"title": "Gift card", "status": "ACTIVE", "variants": [variant]});
        let card = text(&bench.write(post("/api/v2/products", product)).await.expect(201)["variants"][0]["sku_id"]);
        Self { tea: bench.sku("TEA", 1_000, 500).await, buyer: bench.account(100_000).await, card, bench }
    }

    async fn post(&self, path: &str, body: Value) -> Got {
        self.bench.write(post(&format!("/api/v2/{path}"), body)).await
    }

    async fn read(&self, path: &str) -> Value {
        self.bench.send(get(&format!("/api/v2/{path}"))).await.expect(200)
    }

    async fn set(&self, method: Method, path: &str, body: Value) {
        self.bench.write(ask(method, &format!("/api/v2/{path}")).json(&body).header("if-match", "*")).await.expect(200);
    }

    /// Returns the code.
    async fn issue(&self, minor: i64) -> String {
        text(&self.post("gift-cards", json!({"amount": money(minor)})).await.expect(201)["code"])
    }

    /// Returns the order's number.
    async fn place(&self, teas: u64, cards: u64) -> String {
        let mut lines = vec![(self.tea.as_str(), teas), (self.card.as_str(), cards)];
        lines.retain(|(_, quantity)| *quantity > 0);
        text(&self.bench.place(&self.buyer, &lines).await.expect(201)["order_no"])
    }

    async fn redeem(&self, order: &str, code: &str) -> Got {
        self.post(&format!("orders/{order}/gift-cards"), json!({"code": code})).await
    }

    async fn pay(&self, order: &str) -> Value {
        self.post(&format!("orders/{order}/pay"), json!({"provider": "balance"})).await.expect(200)
    }

    async fn cancel(&self, order: &str) -> Got {
        self.post(&format!("orders/{order}/cancel"), json!({})).await
    }

    async fn refund(&self, order: &str, scope: Value) -> Got {
        self.post("refunds", merge([json!({"order_no": order}), scope])).await
    }

    async fn codes(&self, order: &str) -> Vec<String> {
        let has_codes = |page: &Value| page["data"][0]["code"].is_string();
        let page = self.bench.until(&format!("/api/v2/orders/{order}/gift-cards"), has_codes).await;
        page["data"].as_array().unwrap().iter().map(|card| text(&card["code"])).collect()
    }

    async fn balance(&self, code: &str) -> Value {
        self.bench.send(balance_check(code)).await.expect(200)["balance"]["amount"].take()
    }

    async fn assert_refused(&self, order: &str, code: &str, reason: &str) {
        let problem = self.redeem(order, code).await.problem(409, "PAYMENT_METHOD_UNAVAILABLE");
        assert_eq!(problem["details"]["reason"], reason);
    }

    /// Sells with a deposit of 2.00 that a cancellation keeps.
    async fn open_presale(&self, balance_in_ms: i64) {
        let from_ms = self.bench.state.shop.wall_ms() + balance_in_ms;
        let presale = json!({
            "code": "PRE", "type": "PRESALE", "deposit_minor": 200, "worth_minor": 200, "missed": "FORFEIT",
            "balance_starts_at": Time(from_ms), "balance_ends_at": Time(from_ms + 3_600_000),
        });
        self.post("promotions", presale).await.expect(201);
    }

    async fn pay_online(&self, order: &str) -> Value {
        let payment = self.post("payments", json!({"order_no": order, "provider": "mock"})).await.expect(201);
        self.bench
            .until(&format!("/api/v2/payments/{}", text(&payment["pay_no"])), |one| one["status"] == "CAPTURED")
            .await
    }

    async fn automate(&self, trigger: &str, steps: Value) {
        self.post("automations", json!({"name": "Cards", "trigger": trigger, "steps": steps})).await.expect(201);
    }

    async fn open_mail(&self) {
        let channel = json!({"service": "PREVIEW", "medium": "EMAIL", "name": "Mail", "scenes": ["order.paid"]});
        self.post("notification-channels", channel).await.expect(201);
    }

    /// Waits for a number of e-mails with codes, and returns the text of the last.
    async fn mail(&self, count: usize) -> String {
        let path = "/api/v2/notifications?status=SENT&scene=gift_card.issued";
        let page = self.bench.until(path, |page| page["data"].as_array().unwrap().len() == count).await;
        text(&self.read(&format!("notifications/{}", text(&page["data"][0]["id"]))).await["content"]["text"])
    }
}

fn balance_check(code: &str) -> Ask {
    post("/api/v2/gift-cards/balance", json!({"code": code})).without("authorization")
}

/// CraftingStore/Suggestions#7 (no part payment), nopSolutions/nopCommerce#1986 and mollie/magento2#873 (a cancellation
/// kept the money), Automattic/woocommerce-payments#7858 (the provider collected the whole total).
#[tokio::test(flavor = "multi_thread")]
async fn a_guest_pays_with_two_cards_and_a_transfer_and_a_cancellation_refills_both() {
    let shop = CardShop::open().await;
    let codes = [shop.issue(300).await, shop.issue(450).await];
    let guest = Shopper::guest(&shop.bench).await;
    assert_eq!(guest.put(&shop.tea, 2).await["payable_by_gift_cards"], money(2_000));
    let order = guest.check_out(json!({"email": "ada@example.com", "payment_provider": "gift_card"})).await.expect(201);
    let number = text(&order["order_no"]);

    for (code, due) in codes.iter().zip([1_700, 1_250]) {
        let typed = json!({"code": format!(" {}\u{200b}", code.to_lowercase().replace('-', " "))});
        let request = with(post(&format!("/api/v2/orders/{number}/gift-cards"), typed), &text(&order["order_token"]))
            .key(&due.to_string());
        for _ in 0..2 {
            assert_eq!(shop.bench.write(request.clone()).await.expect(200)["amount_due"], money(due));
        }
    }
    let transfer = shop.post("payments", json!({"order_no": number, "provider": "bank_transfer"})).await.expect(201);
    assert_eq!(transfer["amount"], money(1_250));
    let in_an_hour = json!(Time(shop.bench.state.shop.wall_ms() + 3_600_000));
    assert!(text(&transfer["expires_at"]) > text(&in_an_hour), "{transfer}");

    shop.cancel(&number).await.expect(200);
    assert_eq!([shop.balance(&codes[0]).await, shop.balance(&codes[1]).await], [300, 450]);
    assert_eq!(shop.bench.books().await, json!({"gift_cards": -750, "gift_card_funding": 750}));
}

/// spree/spree#13734, Azuriom/Plugin-Shop#285
#[tokio::test(flavor = "multi_thread")]
async fn simultaneous_orders_spend_a_card_exactly_once() {
    let shop = CardShop::open().await;
    let code = shop.issue(2_500).await;
    let orders = join_all((0..12).map(|_| shop.place(1, 0))).await;

    let results = join_all(orders.iter().map(|order| shop.redeem(order, &code))).await;
    assert_eq!([200, 409].map(|status| results.iter().filter(|got| got.status == status).count()), [3, 9]);
    let books = json!({"gift_card_funding": 2_500, "sales_revenue": -2_000, "customer_deposits": -500});
    assert_eq!(shop.bench.books().await, books);
}

/// medusajs/medusa#15419 (a sold card was taxed), odoo/odoo#119570 (a card changed the tax of what it paid).
#[tokio::test(flavor = "multi_thread")]
async fn a_sold_card_has_no_tax_discount_or_revenue_and_buys_no_other_card() {
    let shop = CardShop::open().await;
    shop.set(Method::PUT, "config/tax", json!({"classes": [{"code": "standard", "rates": [{"rate_ppm": 200_000}]}]}))
        .await;
    shop.set(Method::PUT, "config/trade", json!({"prices_include_tax": false})).await;
    shop.post("promotions", rules::promotion(json!({"condition": "cart.subtotal_minor == 1000"}))).await.expect(201);
    let list = shop.post("price-lists", json!({"code": "SALE", "name": "Sale"})).await.expect(201);
    let prices = json!({"prices": [{"sku_id": shop.card, "price_minor": 4_000}]});
    shop.set(Method::PUT, &format!("price-lists/{}/prices", text(&list["id"])), prices).await;

    let sale = shop.place(1, 1).await;
    assert_eq!(shop.read("gift-cards").await["data"], json!([]));
    assert_eq!(shop.pay(&sale).await["totals"]["grand_total"], money(6_080));
    assert_eq!(shop.bench.books().await, json!({"gift_cards": -5_000, "sales_revenue": -900, "tax_payable": -180}));

    let code = shop.codes(&sale).await.remove(0);
    let next = shop.place(1, 1).await;
    assert_eq!(shop.redeem(&next, &code).await.expect(200)["amount_due"], money(5_000));
    shop.assert_refused(&next, &code, "BUYS_GIFT_CARDS").await;
    shop.pay(&next).await;
    assert_eq!(shop.bench.books().await, json!({"gift_cards": -8_920, "sales_revenue": -1_800, "tax_payable": -360}));
    shop.bench.place(&shop.buyer, &[(&shop.card, 101)]).await.problem(409, "LIMIT_EXCEEDED");
}

/// magento/magento2#35715 (a refund of one card removed both), magento/magento2#38953 (a spent card was refunded).
#[tokio::test(flavor = "multi_thread")]
async fn a_refund_takes_back_the_unused_card_and_never_pays_for_spent_money() {
    let shop = CardShop::open().await;
    let sale = shop.place(1, 2).await;
    shop.pay(&sale).await;
    let codes = shop.codes(&sale).await;
    shop.redeem(&shop.place(2, 0).await, &codes[1]).await.expect(200);

    let one_card = json!({"lines": [{"line_id": 2, "quantity": 1}]});
    shop.refund(&sale, json!({"amount": money(400)})).await.expect(201);
    shop.refund(&sale, one_card.clone()).await.expect(201);
    assert_eq!([shop.balance(&codes[0]).await, shop.balance(&codes[1]).await], [0, 3_000]);

    for refused in [shop.refund(&sale, one_card).await, shop.cancel(&sale).await] {
        assert_eq!(refused.json()["details"]["spent"], money(2_000));
    }
    shop.refund(&sale, json!({"amount": money(3_600)})).await.expect(201);
    assert_eq!(shop.bench.books().await, json!({"sales_revenue": -2_000}));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_dispute_blocks_a_card_and_costs_only_what_was_spent_until_it_is_won() {
    let shop = CardShop::open().await;
    let sale = shop.place(0, 1).await;
    let payment = shop.pay_online(&sale).await;
    let code = shop.codes(&sale).await.remove(0);
    assert_eq!(shop.read(&format!("orders/{sale}")).await["status"], "SHIPPED");
    assert_eq!(shop.redeem(&shop.place(2, 0).await, &code).await.expect(200)["test"], true);

    let next = shop.place(1, 0).await;
    let path = format!("payments/{}/reversals", text(&payment["pay_no"]));
    for (status, obstacle, balance, lost) in
        [("OPEN", Some("BLOCKED"), 3_000, None), ("LOST", Some("DISABLED"), 0, Some(2_000)), ("WON", None, 3_000, None)]
    {
        let got = shop.post(&path, json!({"provider_ref": "dp", "status": status})).await;
        assert!(got.status < 300, "{}", got.json());
        let card = shop.bench.send(balance_check(&code)).await.expect(200);
        assert_eq!((card["obstacle"].as_str(), &card["balance"]), (obstacle, &money(balance)), "{status}");
        assert_eq!(shop.bench.books().await["chargebacks"].as_i64(), lost, "{status}");
    }

    shop.set(Method::PATCH, "config/checkout", json!({"payment_methods": ["balance"]})).await;
    shop.assert_refused(&next, &code, "TEST").await;
}

/// medusajs/medusa#6653 (an expired card paid), Setono/SyliusGiftCardPlugin#284 (a refund left the card empty).
#[tokio::test(flavor = "multi_thread")]
async fn a_refund_revives_an_expired_card_and_can_put_other_money_on_a_new_one() {
    let shop = CardShop::open().await;
    let card = shop.post("gift-cards", json!({"amount": money(1_500)})).await.expect(201);
    let code = text(&card["code"]);
    let path = format!("gift-cards/{}", text(&card["id"]));
    let order = shop.place(2, 0).await;
    shop.redeem(&order, &code).await.expect(200);
    shop.pay(&order).await;

    let next = shop.place(1, 0).await;
    shop.post(&format!("{path}/adjust"), json!({"amount_minor": 100, "reason": "Sorry"})).await.expect(200);
    shop.set(Method::PATCH, &path, json!({"expires_at": "2020-01-01T00:00:00Z"})).await;
    shop.assert_refused(&next, &code, "EXPIRED").await;

    shop.refund(&order, json!({"amount": money(2_000), "to": "GIFT_CARD"})).await.expect(201);
    assert_eq!(shop.balance(&shop.codes(&order).await[0]).await, 500);
    assert_eq!(shop.redeem(&next, &code).await.expect(200)["status"], "PAID");
    assert_eq!(
        column(&shop.read(&path).await["movements"], "amount"),
        json!([-1_000, 1_500, 100, -1_500, 1_500].map(money))
    );

    let next = shop.place(1, 0).await;
    let euros = shop.post("gift-cards", json!({"amount": {"amount": 900, "currency": "EUR"}})).await.expect(201);
    shop.set(Method::PATCH, &path, json!({"disabled": true})).await;
    shop.assert_refused(&next, &code, "DISABLED").await;
    shop.assert_refused(&next, &text(&euros["code"]), "CURRENCY").await;
}

/// Setono/SyliusGiftCardPlugin#297: codes could be tried without a limit.
#[tokio::test(flavor = "multi_thread")]
async fn neither_guesses_nor_ids_nor_the_feed_lead_to_the_money_of_a_card() {
    let mut config = ApiConfig::default();
    config.limits.coupon_guesses_per_minute = 1;
    let shop = CardShop::of(Bench::with(config).await).await;
    let request = post("/api/v2/gift-cards", json!({"amount": money(5_000)})).key("once");
    let card = shop.bench.write(request.clone()).await.expect(201);
    assert_eq!(shop.bench.write(request).await.expect(201), card);
    let code = text(&card["code"]);

    for (typed, status) in [(code.as_str(), 200), ("AAAA-BBBB", 404), (code.as_str(), 429)] {
        assert_eq!(shop.bench.send(balance_check(typed).from("203.0.113.7")).await.status, status);
    }

    let account = text(&card["id"]).replace("gft_", "acc_");
    for sku in [&shop.tea, &shop.card] {
        shop.bench.place(&account, &[(sku, 1)]).await.problem(404, "NOT_FOUND");
    }
    shop.post(&format!("wallets/{account}/adjust"), json!({"amount": money(1)})).await.problem(404, "NOT_FOUND");
    assert_eq!(column(&shop.read("accounts").await["data"], "id"), json!([shop.buyer]));
    let order = shop.place(1, 0).await;
    assert_eq!(shop.post("payments", json!({"order_no": order, "provider": "gift_card"})).await.status, 409);

    shop.redeem(&order, &code).await.expect(200);
    let stored = format!("{:?}", shop.bench.state.shop.read_local().unwrap().feed_between(0, u64::MAX).unwrap());
    assert!(stored.contains("sealed_code") && !stored.contains(&code) && !stored.contains(&code.replace('-', "")));
    assert!(!shop.read("changes?after=0&limit=1000").await.to_string().contains("sealed_code"));

    for status in [404, 429] {
        shop.redeem(&order, "AAAA-BBBB").await.expect(status);
    }
    let others = join_all((0..20).map(|_| shop.place(1, 0))).await;
    let typos = join_all(others.iter().map(|other| shop.redeem(other, "AAAA-BBBB"))).await;
    let answered = typos.iter().filter(|got| got.status == 404).count();
    assert!(answered >= 9 && typos.iter().any(|got| got.status == 429), "{answered}");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_buyer_gets_the_code_staff_do_not_and_the_card_outlasts_an_erasure() {
    let shop = CardShop::open().await;
    shop.open_mail().await;
    let guest = Shopper::guest(&shop.bench).await;
    guest.put(&shop.card, 1).await;
    let order = guest.check_out(as_guest()).await.expect(201);
    let path = format!("orders/{}", text(&order["order_no"]));
    shop.post(&format!("{path}/pay"), json!({"provider": "mock"})).await.expect(200);
    let code = shop.codes(&text(&order["order_no"])).await.remove(0);
    assert!(shop.mail(1).await.contains(&code));

    let finance = shop.bench.signed_in_as("FINANCE").await;
    for (token, seen) in [(text(&order["order_token"]), json!(code)), (finance.clone(), Value::Null)] {
        let cards = shop.bench.send(with(get(&format!("/api/v2/{path}/gift-cards")), &token)).await.expect(200);
        assert_eq!(cards["data"][0]["code"], seen);
    }
    let found = shop.read(&format!("gift-cards?last_characters={}", &code[15..])).await;
    let card = format!("gift-cards/{}", text(&found["data"][0]["id"]));
    shop.post(&format!("{card}/resend"), json!({})).await.expect(200);
    assert!(shop.mail(2).await.contains(&code));

    shop.set(Method::PATCH, "config/refunds", json!({"wallet_approval_above_minor": 1_000})).await;
    for status in [201, 409] {
        let issue = with(post("/api/v2/gift-cards", json!({"amount": money(600)})), &finance);
        assert_eq!(shop.bench.write(issue).await.status, status);
    }

    shop.set(Method::PATCH, &card, json!({"note": "For Lovelace"})).await;
    shop.post(&format!("{card}/adjust"), json!({"amount_minor": 1, "reason": "Lovelace called"})).await.expect(200);
    shop.post(&format!("{path}/confirm-receipt"), json!({})).await.expect(200);
    let erasure = shop.post(&format!("customers/{}/erase", text(&order["user_id"])), json!({})).await.expect(202);
    shop.bench.until(&format!("/api/v2/erasures/{}", text(&erasure["id"])), |one| one["status"] != "RUNNING").await;
    assert!(!shop.read(&card).await.to_string().contains("Lovelace"));
    assert_eq!(shop.redeem(&shop.place(1, 0).await, &code).await.expect(200)["status"], "PAID");
}

/// spree/spree#12737 (codes that differ only in case), spree/spree#12905 (the last day did not count).
#[tokio::test(flavor = "multi_thread")]
async fn an_import_never_refills_a_card_and_its_undo_keeps_the_used_ones() {
    let shop = CardShop::open().await;
    shop.open_mail().await;
    set_address(&shop.bench).await;
    shop.set(Method::PATCH, "settings", json!({"time_zone": "UTC"})).await;
    let file = "\u{feff}Gift card code;Balance;Currency;Expires on;Email;Enabled\r\n\
                aaaa-bbbb-1111;25,50;CNY;2099-12-31;;yes\r\nAAAABBBB1111;9,00;CNY;;;yes\r\n\
                aaaa-bbbb-2222;10,00;CNY;;;\r\n**** 3333;7,00;CNY;;ada@example.com;yes\r\n\
                4444;5,00;CNY;;;yes\r\naaaa-bbbb-5555;5,00;CNY;;;no\r\n";
    let import = shop.bench.import("", file).await;
    assert_eq!(import["errors"], 2);
    assert!(!format!("{:?}", shop.bench.problems(&import).await).to_lowercase().contains("bbbb"));
    assert!(shop.mail(1).await.contains("7.00"));
    let first = shop.bench.send(balance_check("AAAABBBB1111")).await.expect(200);
    assert_eq!(first["expires_at"], "2100-01-01T00:00:00.000Z");

    shop.redeem(&shop.place(1, 0).await, "aaaa bbbb 1111").await.expect(200);
    shop.bench.import("", file).await;
    assert_eq!(shop.bench.books().await["gift_cards"], -3_250);

    let conflicts = shop.bench.undo(&imports::path(&import)).await;
    assert_eq!(conflicts.as_object().unwrap().len(), 1, "{conflicts}");
    assert_eq!(shop.bench.books().await["gift_cards"], -1_550);
    shop.bench.send(balance_check("AAAABBBB2222")).await.problem(404, "NOT_FOUND");
}

/// firefly-iii/firefly-iii#11293 (a row is skipped as a duplicate without a word, and the balance is wrong).
#[tokio::test(flavor = "multi_thread")]
async fn an_undo_disables_a_used_card_and_the_corrected_file_reports_its_balance() {
    let shop = CardShop::open().await;
    let file = |balance: &str| format!("Gift card code,Balance,Currency\nAAAA-BBBB-1111,{balance},CNY\n");
    let warnings = async |balance: &str| -> Vec<String> {
        let import = shop.bench.import("", file(balance)).await;
        assert_eq!(counts(&import), [0, 0, 1, 0]);
        shop.bench.problems(&import).await.iter().map(|problem| text(&problem["code"])).collect()
    };
    let job = imports::path(&shop.bench.import("", file("2500.00")).await);
    shop.redeem(&shop.place(1, 0).await, "AAAABBBB1111").await.expect(200);
    assert!(warnings("2500.00").await.is_empty());

    assert_eq!(shop.bench.undo(&job).await, json!({"1111": "IN_USE"}));
    let order = shop.place(1, 0).await;
    shop.redeem(&order, "AAAABBBB1111").await.expect(409);
    assert_eq!(warnings("25.00").await, ["CARD_BALANCE_DIFFERS", "CARD_DISABLED"]);

    let card = format!("gift-cards/{}", text(&shop.read("gift-cards").await["data"][0]["id"]));
    shop.post(&format!("{card}/adjust"), json!({"amount_minor": -247_500})).await.expect(200);
    shop.set(Method::PATCH, &card, json!({"disabled": false})).await;
    assert!(warnings("25.00").await.is_empty());

    // A second round leaves the corrected card alone.
    shop.bench.undo(&job).await;
    shop.redeem(&order, "AAAABBBB1111").await.expect(200);
}

#[tokio::test(flavor = "multi_thread")]
async fn cards_that_need_new_codes_are_imported_only_with_e_mail() {
    let shop = CardShop::open().await;
    let file = "Last characters,Balance,Currency,Email\n3333,7.00,CNY,ada@example.com\n";
    let warns = async || {
        let preview = shop.bench.send(imports::preview("", file)).await.expect(200);
        preview["issues"].as_array().unwrap().iter().any(|issue| issue["code"] == "MAIL_UNAVAILABLE")
    };
    assert!(warns().await);
    let refused = shop.bench.write(imports::start("", file)).await.problem(409, "MAIL_UNAVAILABLE");
    assert_eq!(refused["details"]["reason"], "GIFT_CODES");
    assert_eq!(shop.bench.books().await, json!({}));
    let with_code = "Gift card code,Balance,Currency,Email\nAAAA-BBBB-1111,5.00,CNY,ada@example.com\n";
    assert_eq!(counts(&shop.bench.import("", with_code).await), [1, 0, 0, 0]);

    shop.open_mail().await;
    set_address(&shop.bench).await;
    assert!(!warns().await);
    assert_eq!(counts(&shop.bench.import("", file).await), [1, 0, 0, 0]);
    assert!(shop.mail(1).await.contains("7.00"));
}

#[tokio::test(flavor = "multi_thread")]
async fn exported_cards_move_once_with_their_balances_and_get_new_codes() {
    let old = CardShop::open().await;
    let new = CardShop::open().await;
    for shop in [&old, &new] {
        shop.open_mail().await;
        set_address(&shop.bench).await;
    }
    let kept = json!({"email": "bo@example.com", "expires_at": "2099-06-01T00:00:00.000Z", "note": "Late parcel"});
    let card = old.post("gift-cards", merge([json!({"amount": money(1_750)}), kept.clone()])).await.expect(201);
    let code = text(&card["code"]);
    old.redeem(&old.place(1, 0).await, &code).await.expect(200);
    // This card has no address.
    old.issue(300).await;

    for (format, created) in [("csv", 1), ("xlsx", 0)] {
        let file = old.bench.send(get(&format!("/api/v2/exports/gift-cards?format={format}"))).await.body.to_vec();
        let import = new.bench.import("", file.clone()).await;
        assert_eq!(counts(&import), [created, 0, 1 - created, 0]);
        assert_eq!(import["errors"], 1);
        assert_eq!(counts(&old.bench.import("", file).await), [0, 0, 1, 0]);
    }

    let with_code = format!("id,balance,currency,gift card code\n{},7.50,CNY,{code}\n", text(&card["id"]));
    assert_eq!(counts(&new.bench.import("", with_code).await), [0, 0, 1, 0]);

    let mut moved = kept;
    moved["note"] = json!(format!("Former code: …{} · Late parcel", &code[15..]));
    check_fields(&new.read("gift-cards").await["data"][0], moved);
    assert_eq!(new.bench.books().await["gift_cards"], -750);
    assert!(new.mail(1).await.contains("7.50"));
    new.bench.send(balance_check(&code)).await.problem(404, "NOT_FOUND");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_export_has_no_codes_no_masked_addresses_and_no_spendable_test_money() {
    let shop = CardShop::open().await;
    let guest = Shopper::guest(&shop.bench).await;
    guest.put(&shop.card, 1).await;
    let order = text(&guest.check_out(as_guest()).await.expect(201)["order_no"]);
    shop.post(&format!("orders/{order}/pay"), json!({"provider": "mock"})).await.expect(200);
    let code = shop.codes(&order).await.remove(0);

    let row = shop.bench.exported_rows("gift-cards", "").await.remove(0);
    check_fields(&row, json!({"email": "ada@example.com", "disabled": "yes", "obstacle": "TEST"}));
    assert_eq!(row["last_characters"], code[15..]);
    assert!(!row.to_string().contains(&code[..9]), "{row}");

    let support = shop.bench.signed_in_as("SUPPORT").await;
    let file = shop.bench.send(with(get("/api/v2/exports/gift-cards"), &support)).await;
    let file = String::from_utf8_lossy(&file.body);
    assert!(file.contains(&text(&row["id"])) && !file.contains('@'), "{file}");
}

#[tokio::test(flavor = "multi_thread")]
async fn cards_pay_parts_of_a_presale_and_only_its_deposit_is_forfeited() {
    let shop = CardShop::open().await;
    shop.open_presale(-60_000).await;
    let orders = [shop.place(1, 0).await, shop.place(1, 0).await];
    for order in &orders {
        assert_eq!(shop.redeem(order, &shop.issue(50).await).await.expect(200)["amount_due"], money(150));
        assert_eq!(shop.pay_online(order).await["amount"], money(150));
        assert_eq!(shop.redeem(order, &shop.issue(300).await).await.expect(200)["amount_due"], money(500));
    }

    assert_eq!(shop.pay(&orders[0]).await["status"], "PAID");
    shop.cancel(&orders[1]).await.expect(200);
    let books = shop.bench.books().await;
    assert_eq!(
        json!([books["gift_cards"], books["forfeited_deposits"], books["sales_revenue"]]),
        json!([-300, -200, -1_000])
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_part_of_a_deposit_returns_and_no_card_pays_a_balance_early() {
    let shop = CardShop::open().await;
    shop.open_presale(3_600_000).await;
    let code = shop.issue(50).await;
    let guest = Shopper::guest(&shop.bench).await;
    let cart = guest.put(&shop.tea, 2).await;
    assert_eq!(json!([cart["payable_by_gift_cards"], cart["deposit_refundable"]]), json!([money(400), false]));

    let order = shop.place(1, 0).await;
    shop.redeem(&order, &code).await.expect(200);
    shop.cancel(&order).await.expect(200);

    let order = shop.place(1, 0).await;
    assert_eq!(shop.pay(&order).await["status"], "DEPOSIT_PAID");
    shop.redeem(&order, &code).await.expect(409);
    assert_eq!(shop.balance(&code).await, 50);
}

#[tokio::test(start_paused = true)]
async fn an_order_of_cards_starts_each_automation_once_and_waits_for_a_check() {
    let shop = CardShop::of(Bench::with_paused_clock().await).await;
    for event in ["paid", "shipped"] {
        shop.automate(&format!("order.{event}"), json!([{"action": "TAG", "tag": event}])).await;
    }
    let sent = shop.pay(&shop.place(0, 1).await).await;
    assert_eq!(json!([sent["status"], sent["tags"]]), json!(["SHIPPED", ["paid", "shipped"]]));
    assert_eq!(column(&shop.read("automation-runs").await["data"], "status"), json!(["DONE", "DONE"]));

    let is_large = json!({"action": "CHECK", "condition": "cart.quantity >= 5"});
    shop.automate("order.placed", json!([{"action": "WAIT", "duration": "1m"}, is_large, {"action": "CANCEL"}])).await;
    let checked = shop.place(0, 1).await;
    assert_eq!(shop.pay(&checked).await["status"], "PAID");
    pass_minutes(2).await;
    shop.bench.until(&format!("/api/v2/orders/{checked}"), |order| order["tags"] == sent["tags"]).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_card_is_created_and_spent_once_although_the_epoch_ends() {
    let shop = CardShop::open().await;
    let sale = shop.place(0, 1).await;
    let orders = join_all((0..8).map(|_| shop.place(1, 0))).await;
    let end_epoch = || shop.bench.state.shop.cluster().journal().end_reign("a test");

    let payment = post(&format!("/api/v2/orders/{sale}/pay"), json!({"provider": "balance"})).key("sale");
    shop.bench.write(payment.clone()).await.expect(200);
    end_epoch();
    shop.bench.write_through(payment).await.expect(200);
    let code = json!({"code": shop.codes(&sale).await.remove(0)});

    let requests =
        orders.iter().map(|order| post(&format!("/api/v2/orders/{order}/gift-cards"), code.clone()).key(order));
    let requests: Vec<Ask> = requests.collect();
    let pay_all = || join_all(requests.iter().cloned().map(|request| shop.bench.write_through(request)));
    tokio::join!(pay_all(), async {
        tokio::time::sleep(std::time::Duration::from_millis(2)).await;
        end_epoch();
    });
    assert_eq!(pay_all().await.iter().filter(|got| got.status == 200).count(), 5);
    assert_eq!(shop.bench.books().await, json!({"sales_revenue": -5_000}));
}

#[tokio::test(flavor = "multi_thread")]
async fn money_that_returns_to_a_card_has_time_to_be_spent() {
    let shop = CardShop::open().await;
    let in_hours = |hours: i64| json!(Time(shop.bench.state.shop.wall_ms() + hours * 3_600_000));
    // Only the first card pays its whole order.
    for (minor, hours, is_extended) in [(1_000, 1, true), (300, -1, true), (300, 1, false)] {
        let card = shop.post("gift-cards", json!({"amount": money(minor)})).await.expect(201);
        let path = format!("gift-cards/{}", text(&card["id"]));
        let order = shop.place(1, 0).await;
        shop.redeem(&order, &text(&card["code"])).await.expect(200);
        shop.set(Method::PATCH, &path, json!({"expires_at": in_hours(hours)})).await;

        shop.cancel(&order).await.expect(200);
        assert_eq!(
            text(&shop.read(&path).await["expires_at"]) > text(&in_hours(29 * 24)),
            is_extended,
            "{minor} {hours}"
        );
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_buyer_cannot_renew_a_card_by_an_order_and_its_cancellation() {
    let shop = CardShop::open().await;
    let expiry = json!(Time(shop.bench.state.shop.wall_ms() + 3_600_000));
    let card = shop.post("gift-cards", json!({"amount": money(5_000), "expires_at": expiry})).await.expect(201);

    let guest = Shopper::guest(&shop.bench).await;
    guest.put(&shop.tea, 1).await;
    let order = guest.check_out(as_guest()).await.expect(201);
    let number = text(&order["order_no"]);
    assert_eq!(shop.redeem(&number, &text(&card["code"])).await.expect(200)["status"], "PAID");
    let cancel = post(&format!("/api/v2/orders/{number}/cancel"), json!({}));
    shop.bench.write(with(cancel, &text(&order["order_token"]))).await.expect(200);

    let after = shop.read(&format!("gift-cards/{}", text(&card["id"]))).await;
    check_fields(&after, json!({"balance": money(5_000), "expires_at": expiry}));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_presale_is_held_if_the_rest_of_its_deposit_was_charged_back() {
    let shop = CardShop::open().await;
    shop.open_presale(-60_000).await;
    let order = shop.place(1, 0).await;
    shop.redeem(&order, &shop.issue(50).await).await.expect(200);
    let path = format!("payments/{}/reversals", text(&shop.pay_online(&order).await["pay_no"]));

    let lost = shop.post(&path, json!({"provider_ref": "dp", "status": "LOST"})).await;
    assert!(lost.status < 300, "{}", lost.json());
    assert_eq!(shop.pay(&order).await["status"], "ON_HOLD");
    assert_eq!(shop.bench.books().await["chargebacks"], 150);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_transfer_can_pay_the_balance_after_a_card_has_paid_the_deposit() {
    let shop = CardShop::open().await;
    shop.open_presale(-60_000).await;
    let order = shop.place(1, 0).await;
    shop.redeem(&order, &shop.issue(200).await).await.expect(200);

    shop.post("payments", json!({"order_no": order, "provider": "bank_transfer"})).await.expect(201);
    assert_eq!(shop.read(&format!("orders/{order}")).await["payment_provider"], "bank_transfer");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_holder_of_an_expired_imported_card_gets_no_code() {
    let shop = CardShop::open().await;
    shop.open_mail().await;
    set_address(&shop.bench).await;
    let file = "Last characters,Balance,Currency,Expires on,Email\n\
                1111,9.00,CNY,2020-01-31,bo@example.com\n3333,7.00,CNY,,ada@example.com\n";
    assert_eq!(counts(&shop.bench.import("", file).await), [2, 0, 0, 0]);

    assert!(shop.mail(1).await.contains("7.00"));
    assert_eq!(
        column(&shop.read("notifications?scene=gift_card.issued").await["data"], "recipient"),
        json!(["ada@example.com"])
    );
}
