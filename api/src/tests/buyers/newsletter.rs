//! The double opt-in, unsubscribing, and the export of addresses.

use agora_domain::time::DAY_MS;

use super::{
    privacy::{import_customers, rows_with},
    restock::set_address,
    *,
};
use crate::tests::{
    imports::counts,
    mailbox::{Mail, Mailbox},
    reconciliations::shiftable_world,
    rules::{check_fields, check_invalid},
};

pub const ADA: &str = "ada@example.com";
const SUBSCRIBERS: &str = "/api/v2/subscribers";

/// A shop with a newsletter, whose channel has only the scenes that cannot be turned off.
pub struct MailingShop {
    pub bench: Bench,
    mailbox: tokio::sync::Mutex<Mailbox>,
}

pub fn token_in(mail: &Mail, name: &str) -> String {
    let (_, rest) = mail.text.split_once(&format!("#{name}=")).expect(&mail.text);
    rest.split_whitespace().next().unwrap().to_owned()
}

pub fn one_click(url: &str) -> Ask {
    let path = url.trim_matches(['<', '>']).strip_prefix("https://shop.example").unwrap();
    ask(Method::POST, path).without("authorization").header("content-type", "application/x-www-form-urlencoded")
}

fn sign_up(email: &str) -> Ask {
    post(SUBSCRIBERS, json!({"email": email})).without("authorization")
}

fn confirmation(token: &str) -> Ask {
    post(&format!("{SUBSCRIBERS}/confirm"), json!({"token": token})).without("authorization")
}

impl MailingShop {
    pub async fn start() -> Self {
        Self::of(Bench::with(Mailbox::config()).await).await
    }

    pub async fn of(bench: Bench) -> Self {
        let mailbox = Mailbox::start();
        let mut channel = mailbox.channel();
        channel["scenes"] = json!([]);
        bench.write(post("/api/v2/notification-channels", channel)).await.expect(201);
        set_address(&bench).await;
        bench.send(sign_up(ADA)).await.problem(409, "MAIL_UNAVAILABLE");

        let enable = ask(Method::PUT, "/api/v2/config/newsletter").json(&json!({"enabled": true}));
        bench.write(enable.header("if-match", "*")).await.expect(200);
        Self { bench, mailbox: mailbox.into() }
    }

    /// Waits for an e-mail with a link to `#name=`, and skips others.
    pub async fn mail_with(&self, name: &str) -> Mail {
        loop {
            let mail = self.mailbox.lock().await.next_mail().await;
            if mail.text.contains(&format!("#{name}=")) {
                return mail;
            }
        }
    }

    /// Returns the token of the link.
    pub async fn request(&self, email: &str) -> String {
        self.bench.send(sign_up(email)).await.expect(202);
        token_in(&self.mail_with("subscribe").await, "subscribe")
    }

    pub async fn subscribe(&self, email: &str) -> String {
        let token = self.request(email).await;
        self.bench.send(confirmation(&token)).await.expect(202);
        token
    }

    pub async fn verify(&self, customer: &Shopper<'_>) -> Value {
        let token = token_in(&self.mail_with("verify").await, "verify");
        customer.send(post("/api/v2/auth/verify-email/confirm", json!({"token": token}))).await.expect(200)
    }

    pub async fn list(&self, path: &str) -> Vec<Value> {
        self.bench.send(get(&format!("/api/v2/{path}"))).await.expect(200)["data"].as_array().unwrap().clone()
    }

    async fn requests(&self) -> usize {
        self.list("notifications?scene=newsletter.confirm").await.len()
    }

    pub async fn export(&self, query: &str) -> Value {
        let file = self.bench.send(get(&format!("/api/v2/exports/subscribers?format=ndjson{query}"))).await;
        assert_eq!(file.status, 200);
        serde_json::Deserializer::from_slice(&file.body).into_iter::<Value>().map(Result::unwrap).collect()
    }
}

/// magento/magento2#2617: a guest's link did nothing, and each request sent another e-mail.
/// mailchimp/mc-magento2#91: two e-mails for one request.
#[tokio::test(flavor = "multi_thread")]
async fn a_guest_is_subscribed_only_by_the_link_and_the_shop_keeps_the_proof() {
    let shop = MailingShop::start().await;
    let bench = &shop.bench;
    check_invalid(&bench.send(sign_up("ada")).await, "/email");
    let first = bench.send(sign_up(" Ada@Example.com").from("203.0.113.1")).await.expect(202);
    let token = token_in(&shop.mail_with("subscribe").await, "subscribe");
    assert_eq!(shop.export("").await, json!([]));

    bench.send(confirmation(&format!("{token}x"))).await.problem(410, "LINK_EXPIRED");
    for address in ["203.0.113.2", "203.0.113.3"] {
        bench.send(confirmation(&token).from(address)).await.expect(202);
    }
    let proof = json!({"requested_from": "203.0.113.1", "confirmed_from": "203.0.113.2"});
    check_fields(&shop.list("subscribers?email=ADA@example.com").await[0]["proof"], proof.clone());
    let row = shop.export("").await[0].take();
    check_fields(&row, proof);
    check_fields(&row, json!({"email": ADA, "consent": "DOUBLE_OPT_IN", "language": "en"}));
    assert!(text(&row["wording"]).contains("news, offers and reminders of your cart"), "{row}");

    assert_eq!(bench.send(sign_up(ADA)).await.expect(202), first);
    assert_eq!(shop.requests().await, 1);
    assert!(!bench.send(get("/api/v2/changes?limit=200")).await.expect(200).to_string().contains(ADA));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_stranger_causes_one_mail_a_day_and_three_in_all() {
    let (world, clock) = shiftable_world();
    let shop = MailingShop::of(Bench::in_world(Mailbox::config(), world).await).await;
    for expected in [1, 2, 3, 3] {
        let (one, other) = tokio::join!(shop.bench.send(sign_up(ADA)), shop.bench.send(sign_up("ada+1@example.com")));
        assert_eq!(one.expect(202), other.expect(202));
        assert_eq!(shop.requests().await, expected);
        clock.leap(&shop.bench, DAY_MS + 60_000).await;
    }
}

/// mailchimp/mc-magento2#696: a second subscription needed no confirmation.
#[tokio::test(flavor = "multi_thread")]
async fn only_a_new_link_ends_an_unsubscription() {
    let shop = MailingShop::start().await;
    let bench = &shop.bench;
    let old = shop.subscribe(ADA).await;
    let url = text(&shop.export("").await[0]["unsubscribe_url"]);
    let scanned = bench.send(get(url.strip_prefix("https://shop.example").unwrap()).without("authorization")).await;
    assert!(scanned.header("refresh").unwrap().starts_with("0; url=/account#unsubscribe="));
    assert_eq!(shop.export("&declined=1").await, json!([]));

    for _ in 0..2 {
        bench.send(one_click(&url)).await.expect(202);
    }
    bench.send(confirmation(&old)).await.problem(410, "LINK_EXPIRED");
    import_customers(bench, "Ada,L,ada@example.com,yes,0,0\n").await;
    let new = shop.request(ADA).await;
    assert_eq!(shop.export("").await, json!([]));
    assert_eq!(column(&shop.export("&declined=1").await, "email"), json!([ADA]));

    bench.send(confirmation(&new)).await.expect(202);
    assert_eq!(column(&shop.export("").await, "email"), json!([ADA]));
    let id = text(&shop.list("subscribers").await[0]["id"]);
    bench.send(post(&format!("{SUBSCRIBERS}/{id}/unsubscribe"), json!({}))).await.expect(200);
    assert_eq!(shop.export("").await, json!([]));
}

/// magento/magento2#6445, #9787 and ebizmarts/magento2-magemonkey#55: confirming the account ended the
/// subscription. magento/magento2#12876, #35894 and #15218: registering or unsubscribing sent another request.
#[tokio::test(flavor = "multi_thread")]
async fn a_subscriber_who_registers_stays_subscribed_and_can_decline_in_the_profile() {
    let shop = MailingShop::start().await;
    shop.subscribe(ADA).await;
    let (ada, id) = Shopper::customer(&shop.bench, ADA).await;
    assert_eq!(ada.send(get("/api/v2/me/profile")).await.expect(200)["accepts_marketing"], Value::Null);
    assert_eq!(shop.verify(&ada).await["accepts_marketing"], true);
    assert_eq!(column(&shop.export("").await, "email"), json!([ADA]));

    ada.send(change("/api/v2/me/profile", json!({"accepts_marketing": false}))).await.expect(200);
    let by_staff = change(&format!("/api/v2/customers/{id}"), json!({"accepts_marketing": true}));
    shop.bench.write(by_staff).await.expect(200);
    assert_eq!(shop.list("subscribers").await[0]["status"], "UNSUBSCRIBED");
    assert_eq!(shop.requests().await, 1);
}

/// mklooss/Loewenstark_Newsletter#7: a tick in the account subscribed an address that nobody had confirmed.
#[tokio::test(flavor = "multi_thread")]
async fn the_export_has_imported_and_verified_customers_who_have_agreed() {
    let shop = MailingShop::start().await;
    import_customers(&shop.bench, "Bo,B,bo@example.com,yes,0,0\nCy,C,cy@example.com,no,0,0\n").await;
    let (ada, _) = Shopper::customer(&shop.bench, ADA).await;
    ada.send(change("/api/v2/me/profile", json!({"accepts_marketing": true}))).await.expect(200);
    assert_eq!(column(&shop.export("").await, "email"), json!(["bo@example.com"]));

    shop.verify(&ada).await;
    let rows = shop.export("").await;
    assert_eq!(column(&rows, "consent"), json!(["IMPORT", "ACCOUNT"]));
    shop.bench.send(one_click(&text(&rows[0]["unsubscribe_url"]))).await.expect(202);
    assert_eq!(column(&shop.export("").await, "email"), json!([ADA]));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_stranger_who_registers_with_the_address_of_a_subscriber_cannot_unsubscribe_it() {
    let shop = MailingShop::start().await;
    let (bo, _) = Shopper::customer(&shop.bench, "bo@example.com").await;
    shop.subscribe("bo@example.com").await;
    shop.subscribe(ADA).await;
    let (stranger, id) = Shopper::customer(&shop.bench, ADA).await;
    let decline = |path: &str| change(path, json!({"accepts_marketing": false}));

    for customer in [bo, stranger] {
        customer.send(decline("/api/v2/me/profile")).await.expect(200);
    }
    assert_eq!(column(&shop.export("").await, "email"), json!([ADA]));

    shop.bench.write(decline(&format!("/api/v2/customers/{id}"))).await.expect(200);
    assert_eq!(shop.export("").await, json!([]));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_link_stops_the_address_that_it_was_sent_to_after_the_customer_has_got_another() {
    let shop = MailingShop::start().await;
    import_customers(&shop.bench, "Ada,L,ada@example.com,yes,0,0\n").await;
    let url = text(&shop.export("").await[0]["unsubscribe_url"]);
    let path = format!("/api/v2/customers/{}/email", text(&shop.list("customers").await[0]["id"]));
    shop.bench.write(post(&path, json!({"email": "new@example.com"}))).await.expect(200);
    assert_eq!(shop.export("").await, json!([]), "the new address has not agreed");
    shop.bench.write(change(path.trim_end_matches("/email"), json!({"accepts_marketing": true}))).await.expect(200);

    shop.bench.send(one_click(&format!("{url}x"))).await.problem(410, "LINK_EXPIRED");
    shop.bench.send(one_click(&url)).await.expect(202);
    assert_eq!(column(&shop.export("&declined=1").await, "email"), json!([ADA]));
    assert_eq!(column(&shop.export("").await, "email"), json!(["new@example.com"]));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_link_does_not_store_an_erased_address_again() {
    let shop = MailingShop::start().await;
    let bench = &shop.bench;
    shop.subscribe(ADA).await;
    let of_guest = text(&shop.export("").await[0]["unsubscribe_url"]);
    let (ada, _) = Shopper::customer(bench, ADA).await;
    shop.verify(&ada).await;
    let of_customer = text(&shop.export("").await[0]["unsubscribe_url"]);

    ada.send(post("/api/v2/me/erase", json!({"current_password": PASSWORD}))).await.expect(202);
    bench.until("/api/v2/erasures", |page| page["data"][0]["completed_at"].is_string()).await;
    for url in [&of_guest, &of_customer] {
        bench.send(one_click(url)).await.expect(202);
    }
    assert_eq!(rows_with(bench, &[ADA.as_bytes()]), [""; 0]);

    import_customers(bench, "Ada,L,ada@example.com,yes,0,0\n").await;
    bench.send(one_click(&of_customer)).await.expect(202);
    assert_eq!(column(&shop.export("&declined=1").await, "email"), json!([ADA]));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_verified_customer_alone_ends_a_refusal_and_needs_a_link_only_to_renew_a_proof() {
    let shop = MailingShop::start().await;
    let (ada, id) = Shopper::customer(&shop.bench, ADA).await;
    shop.verify(&ada).await;
    let choose = async |accepts: bool| {
        let request = change("/api/v2/me/profile", json!({"accepts_marketing": accepts}));
        ada.send(request).await.expect(200)["accepts_marketing"].take()
    };

    choose(false).await;
    shop.bench.write(change(&format!("/api/v2/customers/{id}"), json!({"accepts_marketing": true}))).await.expect(200);
    assert_eq!(shop.export("").await, json!([]));
    assert_eq!(choose(true).await, true);
    assert_eq!(column(&shop.export("").await, "consent"), json!(["ACCOUNT"]));

    shop.subscribe(ADA).await;
    choose(false).await;
    assert_eq!(choose(true).await, false);

    let disable = ask(Method::PUT, "/api/v2/config/newsletter").json(&json!({"enabled": false}));
    shop.bench.write(disable.header("if-match", "*")).await.expect(200);
    assert_eq!(choose(true).await, true);
    assert_eq!(column(&shop.export("").await, "email"), json!([ADA]));
}

#[tokio::test(flavor = "multi_thread")]
async fn consents_and_refusals_move_to_another_shop_as_customers() {
    let old = MailingShop::start().await;
    let new = MailingShop::start().await;
    old.subscribe(ADA).await;
    old.bench.send(one_click(&text(&old.export("").await[0]["unsubscribe_url"]))).await.expect(202);
    old.subscribe("bo@example.com").await;

    for query in ["", "?declined=1"] {
        let file = old.bench.send(get(&format!("/api/v2/exports/subscribers{query}"))).await.body.to_vec();
        check_fields(&new.bench.import("", file).await, json!({"kind": "CUSTOMERS", "errors": 0}));
    }

    let customers = new.bench.exported_rows("customers", "").await;
    check_fields(&customers[0], json!({"email": "bo@example.com", "accepts_marketing": "yes"}));
    check_fields(&customers[1], json!({"email": ADA, "accepts_marketing": "no"}));
    assert_eq!(column(&new.export("").await, "consent"), json!(["IMPORT"]));
}

#[tokio::test(flavor = "multi_thread")]
async fn support_sees_neither_the_address_nor_the_proof() {
    let shop = MailingShop::start().await;
    shop.subscribe("bo@example.com").await;
    let (_, password) = shop.bench.staff(ADA, "SUPPORT").await;
    let login = post("/api/v2/auth/login", json!({"email": ADA, "password": password})).without("authorization");
    let support = text(&shop.bench.send(login).await.expect(200)["access_token"]);

    let listed = shop.bench.send(with(get(SUBSCRIBERS), &support)).await.expect(200);
    check_fields(&listed["data"][0], json!({"status": "SUBSCRIBED", "proof": null}));
    assert!(!listed.to_string().contains("bo@example.com"));
    shop.bench.send(with(get("/api/v2/exports/subscribers"), &support)).await.problem(403, "FORBIDDEN");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_unverified_tick_does_not_become_consent_in_another_shop() {
    let old = MailingShop::start().await;
    let new = MailingShop::start().await;
    let (ada, _) = Shopper::customer(&old.bench, ADA).await;
    ada.send(change("/api/v2/me/profile", json!({"accepts_marketing": true}))).await.expect(200);

    let file = old.bench.send(get("/api/v2/exports/customers")).await.body.to_vec();
    assert_eq!(counts(&new.bench.import("", file).await), [1, 0, 0, 0]);
    assert_eq!(new.export("").await, json!([]));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_consent_to_sms_ends_with_its_number_and_no_import_restores_it() {
    let shop = MailingShop::start().await;
    let (ada, id) = Shopper::customer(&shop.bench, ADA).await;
    let by_staff = format!("/api/v2/customers/{id}");
    let consent = async || shop.bench.send(get(&by_staff)).await.expect(200)["accepts_sms_marketing"].take();

    for (path, token) in [(by_staff.as_str(), SHOP_KEY), ("/api/v2/me/profile", ada.token.as_str())] {
        for (at, (body, expected)) in [
            (json!({"phone": "13800138000", "accepts_sms_marketing": true}), json!(true)),
            (json!({"phone": "+86 138 0013 8000"}), json!(true)),
            (json!({"phone": "13900139000", "accepts_sms_marketing": true}), json!(true)),
            (json!({"phone": "13700137000"}), Value::Null),
        ]
        .into_iter()
        .enumerate()
        {
            let request = with(change(path, body), token).key(&format!("number-{at}"));
            shop.bench.send(request.clone()).await.expect(200);
            shop.bench.send(request).await.expect(200);
            assert_eq!(consent().await, expected, "{path} {at}");
        }
    }

    shop.verify(&ada).await;
    let file = "First Name,Email,Phone,Accepts SMS Marketing\nAda,ada@example.com,13800138000,yes\n";
    shop.bench.import("", file).await;
    assert_eq!(consent().await, true);
    ada.send(change("/api/v2/me/profile", json!({"phone": "13700137000"}))).await.expect(200);
    shop.bench.import("", file).await;
    assert_eq!(consent().await, Value::Null);
}
