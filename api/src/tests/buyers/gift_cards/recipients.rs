//! Promise: no allowed steps give staff the code of a buyer's card, and an owner can always send it to the buyer.

use super::*;

const REDIRECTED: &str = "manager@example.org";

/// Returns the word that follows `marker` in a text.
fn word_after(text: &str, marker: &str) -> String {
    let (_, rest) = text.split_once(marker).unwrap_or_else(|| panic!("{marker} is not in {text}"));
    rest.split_whitespace().next().unwrap().to_owned()
}

fn token_in(text: &str) -> String {
    format!("ot_{}", word_after(text, "#ot_"))
}

impl CardShop {
    /// Returns the unpaid order of one card.
    async fn order_card(&self, buyer: &Shopper<'_>) -> Value {
        buyer.put(&self.card, 1).await;
        let body = if buyer.token.starts_with("cu_") { json!({"payment_provider": "mock"}) } else { as_guest() };
        buyer.check_out(body).await.expect(201)
    }

    /// Pays an order, and returns the code of its card.
    async fn sell(&self, order: &Value) -> String {
        let number = text(&order["order_no"]);
        self.post(&format!("orders/{number}/pay"), json!({"provider": "mock"})).await.expect(200);
        self.codes(&number).await.remove(0)
    }

    async fn post_as(&self, token: &str, path: &str, body: Value) -> Got {
        self.bench.write(with(post(&format!("/api/v2/{path}"), body), token)).await
    }

    async fn redirect(&self, token: &str, order: &Value) {
        let path = format!("customers/{}/email", text(&order["user_id"]));
        self.post_as(token, &path, json!({"email": REDIRECTED})).await.expect(200);
    }

    async fn code_seen_by(&self, token: &str, order: &Value) -> Value {
        let path = format!("/api/v2/orders/{}/gift-cards", text(&order["order_no"]));
        let cards = self.bench.send(with(get(&path), token)).await.expect(200);
        assert!(cards["data"][0].is_object(), "{cards}");
        cards["data"][0]["code"].clone()
    }

    /// Waits for a message that a query selects, and returns the newest.
    async fn message(&self, query: &str) -> Value {
        let path = format!("/api/v2/notifications?{query}");
        self.bench.until(&path, |page| page["data"][0].is_object()).await["data"][0].take()
    }

    async fn resend_as(&self, token: &str, message: &Value) -> Got {
        self.post_as(token, &format!("notifications/{}/resend", text(&message["id"])), json!({})).await
    }

    /// Sends a message again, and returns the text of the copy.
    async fn resent_text(&self, token: &str, message: &Value) -> String {
        let copy = self.resend_as(token, message).await.expect(201);
        let path = format!("/api/v2/notifications/{}", text(&copy["id"]));
        text(&self.bench.until(&path, |copy| copy["status"] == "SENT").await["content"]["text"])
    }

    async fn key_with(&self, permissions: &[&str]) -> String {
        text(&self.post("api-keys", json!({"name": "Tool", "permissions": permissions})).await.expect(201)["secret"])
    }
}

/// saleor/saleor#4265 (staff send a code again), Setono/SyliusGiftCardPlugin#30 (the address changes before that).
#[tokio::test(flavor = "multi_thread")]
async fn a_manager_who_changes_the_address_gets_the_code_by_no_message() {
    let shop = CardShop::with_all_mails().await;
    let (ada, _) = Shopper::customer(&shop.bench, "ada@example.com").await;
    let order = shop.order_card(&ada).await;
    let code = shop.sell(&order).await;
    let mail = shop.message("status=SENT&scene=gift_card.issued").await;
    let paid = shop.message("status=SENT&medium=EMAIL&scene=order.paid").await;

    let manager = shop.bench.signed_in_as("MANAGER").await;
    shop.redirect(&manager, &order).await;
    shop.resend_as(&manager, &mail).await.problem(403, "FORBIDDEN");
    shop.resend_as(&shop.key_with(&["notifications:write"]).await, &mail).await.problem(403, "FORBIDDEN");

    let card = shop.read("gift-cards").await["data"][0].take();
    let resend = format!("gift-cards/{}/resend", text(&card["id"]));
    let finance = shop.bench.signed_in_as("FINANCE").await;
    shop.post_as(&finance, &resend, json!({})).await.problem(409, "INVALID_TRANSITION");

    let of_link = token_in(&shop.resent_text(&manager, &paid).await);
    assert_eq!(shop.code_seen_by(&of_link, &order).await, Value::Null);

    let invitation = word_after(&shop.mail_of("auth.invitation").await, "#password=");
    let choice =
        post("/api/v2/auth/customer/password-reset/confirm", json!({"token": invitation, "password": PASSWORD}));
    let session = shop.bench.send(choice.without("authorization")).await.expect(200);
    assert_eq!(shop.code_seen_by(&text(&session["access_token"]), &order).await, Value::Null);
    assert_eq!(shop.read("notifications?scene=gift_card.issued").await["data"].as_array().unwrap().len(), 1);

    let owner = shop.bench.signed_in_as("OWNER").await;
    shop.post_as(&owner, &resend, json!({})).await.expect(200);
    assert!(shop.mail(2).await.contains(&code));
}

/// cubecart/v6#3796: the buyer has mistyped the address.
#[tokio::test(flavor = "multi_thread")]
async fn the_code_for_a_corrected_guest_waits_as_a_missed_message_until_an_owner_sends_it() {
    let shop = CardShop::with_all_mails().await;
    let order = shop.order_card(&Shopper::guest(&shop.bench).await).await;
    let manager = shop.bench.signed_in_as("MANAGER").await;
    shop.redirect(&manager, &order).await;
    let code = shop.sell(&order).await;

    let dropped = shop.message("status=DROPPED&scene=gift_card.issued").await;
    assert_eq!(dropped["is_missed"], true, "{dropped}");
    let all = shop.post_as(&manager, "notifications/resend-failed", json!({"since": "2020-01-01T00:00:00Z"})).await;
    assert_eq!(all.expect(200)["resent"], 0);
    let token = token_in(&shop.mail_of("order.paid").await);
    assert_eq!(shop.code_seen_by(&token, &order).await, Value::Null);

    // She has typed the right address herself for this order.
    let cart = shop.bench.write(new_cart().without("authorization")).await.expect(201);
    let again = Shopper::new(&shop.bench, text(&cart["token"]), &cart);
    again.put(&shop.card, 1).await;
    let later = again.check_out(json!({"email": REDIRECTED, "payment_provider": "mock"})).await.expect(201);
    let later_code = shop.sell(&later).await;
    assert!(shop.mail(1).await.contains(&later_code));

    let owner = shop.bench.signed_in_as("OWNER").await;
    assert!(shop.resent_text(&owner, &dropped).await.contains(&code));
    assert_eq!(shop.code_seen_by(&token, &order).await, code);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_address_that_is_chosen_with_a_reset_password_gets_no_code() {
    let shop = CardShop::with_all_mails().await;
    let (ada, account) = Shopper::customer(&shop.bench, "ada@example.com").await;
    let order = shop.order_card(&ada).await;

    let manager = shop.bench.signed_in_as("MANAGER").await;
    let reset = shop.post_as(&manager, &format!("customers/{account}/reset-password"), json!({})).await.expect(200);
    let sign_in =
        post("/api/v2/auth/customer/login", json!({"email": "ada@example.com", "password": reset["password"]}));
    let session = text(&shop.bench.send(sign_in.without("authorization")).await.expect(200)["access_token"]);
    let request = json!({"email": REDIRECTED, "current_password": reset["password"]});
    assert!(shop.post_as(&session, "auth/customer/email", request).await.status < 300);
    let link = word_after(&shop.mail_of("auth.change_email").await, "#change=");
    shop.post_as(&session, "auth/customer/email/confirm", json!({"token": link})).await.expect(200);

    shop.sell(&order).await;
    assert_eq!(shop.message("status=DROPPED&scene=gift_card.issued").await["recipient"], REDIRECTED);
}

#[tokio::test(flavor = "multi_thread")]
async fn neither_another_account_nor_an_erasure_confirms_a_redirected_guest() {
    let shop = CardShop::with_all_mails().await;
    let order = shop.order_card(&Shopper::guest(&shop.bench).await).await;
    let code = shop.sell(&order).await;
    shop.post(&format!("orders/{}/confirm-receipt", text(&order["order_no"])), json!({})).await.expect(200);
    shop.redirect(&shop.bench.signed_in_as("MANAGER").await, &order).await;

    let (own, _) = Shopper::customer(&shop.bench, REDIRECTED).await;
    let link = word_after(&shop.mail_of("auth.verify_email").await, "#verify=");
    shop.post_as(&own.token, "auth/verify-email/confirm", json!({"token": link})).await.expect(200);
    let request = json!({"email": "other@example.org", "current_password": PASSWORD});
    assert!(shop.post_as(&own.token, "auth/customer/email", request).await.status < 300);
    let link = word_after(&shop.mail_of("auth.change_email").await, "#change=");
    let session = shop.post_as(&own.token, "auth/customer/email/confirm", json!({"token": link})).await.expect(200);
    assert_eq!(shop.code_seen_by(&text(&session["access_token"]), &order).await, Value::Null);

    let link = shop.read(&format!("orders/{}/link", text(&order["order_no"]))).await;
    shop.post(&format!("customers/{}/erase", text(&order["user_id"])), json!({})).await.expect(202);
    let token = token_in(&text(&link["url"]));
    assert_eq!(shop.code_seen_by(&token, &order).await, Value::Null);

    let card = shop.read("gift-cards").await["data"][0].take();
    let owner = shop.bench.signed_in_as("OWNER").await;
    shop.post_as(&owner, &format!("gift-cards/{}/resend", text(&card["id"])), json!({})).await.expect(200);
    assert_eq!(shop.code_seen_by(&token, &order).await, code);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_erased_buyer_who_has_changed_her_own_address_still_sees_her_code() {
    let shop = CardShop::with_all_mails().await;
    let (ada, account) = Shopper::customer(&shop.bench, "ada@example.com").await;
    let order = shop.order_card(&ada).await;
    let code = shop.sell(&order).await;
    shop.post(&format!("orders/{}/confirm-receipt", text(&order["order_no"])), json!({})).await.expect(200);

    let request = json!({"email": "ada@example.org", "current_password": PASSWORD});
    assert!(shop.post_as(&ada.token, "auth/customer/email", request).await.status < 300);
    let link = word_after(&shop.mail_of("auth.change_email").await, "#change=");
    shop.post_as(&ada.token, "auth/customer/email/confirm", json!({"token": link})).await.expect(200);

    let link = shop.read(&format!("orders/{}/link", text(&order["order_no"]))).await;
    shop.post(&format!("customers/{account}/erase"), json!({})).await.expect(202);
    assert_eq!(shop.code_seen_by(&token_in(&text(&link["url"])), &order).await, code);
}

#[tokio::test(flavor = "multi_thread")]
async fn each_withheld_card_is_listed_until_its_code_is_sent() {
    let shop = CardShop::with_all_mails().await;
    let guest = Shopper::guest(&shop.bench).await;
    guest.put(&shop.card, 2).await;
    let order = guest.check_out(as_guest()).await.expect(201);
    shop.redirect(&shop.bench.signed_in_as("MANAGER").await, &order).await;
    shop.post(&format!("orders/{}/pay", text(&order["order_no"])), json!({"provider": "mock"})).await.expect(200);
    let withheld = async |count: usize| {
        let has_count = |page: &Value| page["data"].as_array().unwrap().len() == count;
        shop.bench.until("/api/v2/gift-cards?withheld=1", has_count).await["data"][0].clone()
    };
    withheld(2).await;

    let owner = shop.bench.signed_in_as("OWNER").await;
    shop.resent_text(&owner, &shop.message("status=DROPPED&scene=gift_card.issued").await).await;
    let card = withheld(1).await;

    shop.post_as(&owner, &format!("gift-cards/{}/resend", text(&card["id"])), json!({})).await.expect(200);
    shop.mail(2).await;
    withheld(0).await;
    let dropped = shop.read("notifications?status=DROPPED&scene=gift_card.issued").await;
    assert_eq!([&dropped["data"][0]["is_missed"], &dropped["data"][1]["is_missed"]], [false, false]);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_address_that_an_owner_sets_gets_the_code_and_a_program_repeats_it() {
    let shop = CardShop::with_all_mails().await;
    let order = shop.order_card(&Shopper::guest(&shop.bench).await).await;
    shop.redirect(&shop.bench.signed_in_as("OWNER").await, &order).await;
    let code = shop.sell(&order).await;

    let mail = shop.message("status=SENT&scene=gift_card.issued").await;
    assert_eq!(mail["recipient"], REDIRECTED);
    assert!(shop.resent_text(&shop.key_with(&["notifications:write"]).await, &mail).await.contains(&code));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_copied_link_and_that_of_an_sms_never_show_the_card_of_a_later_refund() {
    let shop = CardShop::with_all_mails().await;
    let sms = json!({"service": "PREVIEW", "medium": "SMS", "name": "SMS", "scenes": ["order.paid"]});
    shop.post("notification-channels", sms).await.expect(201);
    let guest = Shopper::guest(&shop.bench).await;
    guest.put(&shop.tea, 2).await;
    let mut checkout = json!({"email": "ada@example.com", "payment_provider": "bank_transfer", "address": address()});
    checkout["address"]["phone"] = json!("13800000000");
    let order = guest.check_out(checkout).await.expect(201);
    let number = text(&order["order_no"]);
    shop.post(&format!("orders/{number}/confirm-payment"), json!({"provider": "bank_transfer"})).await.expect(200);

    let manager = shop.bench.signed_in_as("MANAGER").await;
    let link = shop.bench.send(with(get(&format!("/api/v2/orders/{number}/link")), &manager)).await.expect(200);
    let sms = shop.message("status=SENT&medium=SMS").await;
    let sms = shop.read(&format!("notifications/{}", text(&sms["id"]))).await;
    shop.refund(&number, json!({"amount": money(500), "to": "GIFT_CARD"})).await.expect(201);
    let code = shop.codes(&number).await.remove(0);

    for passed in [&link["url"], &sms["content"]["text"]] {
        assert_eq!(shop.code_seen_by(&token_in(&text(passed)), &order).await, Value::Null);
    }
    assert_eq!(shop.code_seen_by(&text(&order["order_token"]), &order).await, code);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_manager_can_neither_link_the_code_nor_choose_the_gateway_of_sign_in_codes() {
    let shop = CardShop::with_all_mails().await;
    let manager = shop.bench.signed_in_as("MANAGER").await;
    for (body, is_accepted) in [
        ("Activate it at cards.example/{{ code }}", false),
        ("Open cards.example/é{{code}}", false),
        ("Open {{code}}.cards.example", false),
        ("Use {{code}}. Enter it at shop.example.", true),
    ] {
        let template =
            json!({"scene": "gift_card.issued", "medium": "EMAIL", "language": "en", "subject": "Card", "body": body});
        let got = shop.post_as(&manager, "notification-templates", template).await;
        assert_eq!(got.status, if is_accepted { 201 } else { 400 }, "{}", got.json());
    }

    let sms = json!({"service": "PREVIEW", "medium": "SMS", "name": "SMS", "scenes": ["order.paid"]});
    let channel = shop.post_as(&manager, "notification-channels", sms).await.expect(201);
    shop.set(Method::PATCH, "config/sign-in", json!({"sms_countries": ["CN"]})).await;
    let request_code =
        || shop.bench.send(post("/api/v2/auth/sms-code", json!({"phone": "13800138000"})).without("authorization"));
    assert_eq!(request_code().await.json()["code"], "SIGN_IN_UNAVAILABLE");

    let path = format!("/api/v2/notification-channels/{}", text(&channel["id"]));
    let patch_as = async |token: &str, body: Value| {
        shop.bench.write(with(change(&path, body).header("if-match", "*"), token)).await
    };
    let allow = json!({"sign_in_blocked": false});
    patch_as(&manager, allow.clone()).await.problem(403, "FORBIDDEN");
    let owner = shop.bench.signed_in_as("OWNER").await;
    assert_eq!(patch_as(&owner, json!({"name": "Ours"})).await.expect(200)["sign_in_blocked"], true);
    patch_as(&owner, allow.clone()).await.expect(200);
    assert!(request_code().await.status < 300);
    patch_as(&manager, json!({"name": "Mine"})).await.problem(403, "FORBIDDEN");

    shop.set(Method::PATCH, "config/sign-in", json!({"sms_countries": []})).await;
    assert_eq!(patch_as(&manager, allow).await.expect(200)["sign_in_blocked"], true);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_code_that_is_typed_as_a_coupon_reaches_neither_the_cart_nor_the_feed() {
    let shop = CardShop::open().await;
    let code = shop.issue(500).await;
    shop.bench.import("", "Gift card code,Balance,Currency\nOLDSHOP12345,5.00,CNY\n").await;
    let mistyped = format!("0{}", &code[1..]);

    let guest = Shopper::guest(&shop.bench).await;
    guest.put(&shop.tea, 1).await;
    let typed = json!({"coupon_codes": [code.to_lowercase(), mistyped, "oldshop12345", "NO-COUPON"]});
    let cart = guest.send(change(&guest.cart, typed)).await.expect(200);
    let stored = json!([format!("****{}", &code[15..]), "****2345", "NO-COUPON"]);
    assert_eq!(cart["coupon_codes"], stored);
    let again = guest.send(change(&guest.cart, json!({"coupon_codes": stored}))).await.expect(200);
    assert_eq!(again["coupon_codes"], stored);

    let feed = shop.read("changes?limit=200&types=buyers.cart.*").await.to_string();
    assert!(feed.contains("NO-COUPON") && !feed.contains(&code[5..]) && !feed.contains("OLDSHOP"), "{feed}");

    // The shop looks up only the codes of buyers, so it hides those that a program has passed on.
    let passed_on = shop.post("carts", json!({"coupon_codes": ["OLDSHOP12345"]})).await.expect(201);
    let manager = shop.bench.signed_in_as("MANAGER").await;
    for path in [format!("carts/{}", text(&passed_on["id"])), "changes?limit=200&types=buyers.cart.*".to_owned()] {
        let seen = shop.bench.send(with(get(&format!("/api/v2/{path}")), &manager)).await.expect(200);
        assert!(!seen.to_string().contains("OLDSHOP"), "{seen}");
    }
}
