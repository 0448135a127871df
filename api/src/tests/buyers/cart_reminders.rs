//! Reminders of abandoned carts. Numbers of reports are those of TycheSoftwares/woocommerce-abandoned-cart.
//!
//! The automation is paused until all carts are ready. It examines them in the order of their last
//! changes, so the e-mail about the last one shows that it has passed the others.

use agora_domain::time::DAY_MS;

use super::{
    newsletter::{ADA, MailingShop, one_click, token_in},
    privacy::{import_customers, rows_with},
    *,
};
use crate::tests::{
    mailbox::{Mail, Mailbox},
    reconciliations::shiftable_world,
    rules::{check_fields, check_invalid, create, promotion},
    storefront::product,
};

const AUTOMATIONS: &str = "/api/v2/automations";

struct RemindingShop {
    mailing: MailingShop,
    automation: String,
    tea: String,
}

fn reminder(duration: &str, condition: &str) -> Value {
    let message = json!({"action": "MESSAGE_BUYER", "title": "Still thirsty?", "text": "We have kept it."});
    let steps = [json!({"action": "WAIT", "duration": duration}), message];
    json!({"name": "Carts", "trigger": "cart.abandoned", "status": "PAUSED", "condition": condition, "steps": steps})
}

async fn restore(shopper: &Shopper<'_>, mail: &Mail) -> Got {
    shopper.send(post(&format!("{}/restore", shopper.cart), json!({"token": token_in(mail, "cart")}))).await
}

impl RemindingShop {
    async fn start() -> Self {
        Self::of(MailingShop::start().await, "1ms").await
    }

    async fn of(mailing: MailingShop, duration: &str) -> Self {
        let bench = &mailing.bench;
        let (automation, _) = create(bench, AUTOMATIONS, reminder(duration, "cart.quantity >= 2")).await;
        bench.write(patch("/api/v2/config/checkout", 1, json!({"payment_methods": ["mock"]}))).await.expect(200);
        let tea = text(&product(bench, "Tea", &[(1_000, 50)], json!({})).await["variants"][0]["sku_id"]);
        mailing.subscribe(ADA).await;
        Self { mailing, automation, tea }
    }

    async fn cart(&self, email: &str, sku: &str, quantity: u32) -> Shopper<'_> {
        let guest = Shopper::guest(&self.mailing.bench).await;
        guest.put(sku, quantity).await;
        guest.send(change(&guest.cart, json!({"email": email}))).await.expect(200);
        guest
    }

    async fn activate(&self) {
        let request = change(&self.automation, json!({"status": "ACTIVE"})).header("if-match", "*");
        self.mailing.bench.write(request).await.expect(200);
    }

    async fn first_mail(&self) -> Mail {
        self.activate().await;
        self.mailing.mail_with("cart").await
    }

    async fn buy(&self, shopper: &Shopper<'_>, email: &str) -> String {
        let body = json!({"email": email, "payment_provider": "mock", "address": address()});
        let number = text(&shopper.check_out(body).await.expect(201)["order_no"]);
        let pay = post(&format!("/api/v2/orders/{number}/pay"), json!({"provider": "mock"}));
        self.mailing.bench.write(pay).await.expect(200);
        number
    }

    async fn totals(&self) -> Value {
        self.mailing.bench.send(get("/api/v2/cart-reminders/totals")).await.expect(200)
    }
}

/// #483 and #245: the link led to an empty cart in another browser. #402 and #87: a sale counted twice.
#[tokio::test(flavor = "multi_thread")]
async fn the_link_restores_the_cart_elsewhere_and_its_sale_counts_once_less_refunds() {
    let shop = RemindingShop::start().await;
    let bench = &shop.mailing.bench;
    create(bench, "/api/v2/promotions", promotion(json!({}))).await;
    let abandoned = shop.cart(ADA, &shop.tea, 2).await;
    let mail = shop.first_mail().await;
    assert!(mail.subject.starts_with("Still thirsty?") && mail.text.contains("2 × Tea"), "{}", mail.text);

    let ada = Shopper::guest(bench).await;
    for _ in 0..2 {
        assert_eq!(column(&restore(&ada, &mail).await.expect(200)["lines"], "quantity"), json!([2]));
    }
    let number = shop.buy(&ada, ADA).await;
    shop.buy(&shop.cart(ADA, &shop.tea, 1).await, ADA).await;
    assert_eq!(abandoned.read().await["order_no"], Value::Null, "a stranger may have made this cart");
    assert_eq!(shop.mailing.list("cart-reminders").await[0]["order_no"], number);
    check_fields(&shop.totals().await, json!({"reminders": 1, "restored": 1, "orders": 1}));

    bench.write(post("/api/v2/refunds", json!({"order_no": number, "amount": money(300)}))).await.expect(201);
    assert_eq!(column(&shop.totals().await["recovered"], "amount"), json!([1_500]));
}

/// #5: an order without the link counted as recovered. #667: an ordered cart stayed abandoned.
#[tokio::test(flavor = "multi_thread")]
async fn an_order_without_the_link_is_not_recovered_and_one_click_stops_all_offers() {
    let shop = RemindingShop::start().await;
    let ada = shop.cart(ADA, &shop.tea, 2).await;
    let mail = shop.first_mail().await;
    shop.buy(&ada, ADA).await;
    restore(&Shopper::guest(&shop.mailing.bench).await, &mail).await.problem(410, "LINK_EXPIRED");
    check_fields(&shop.totals().await, json!({"reminders": 1, "restored": 0, "orders": 0}));

    let url = &mail.headers["list-unsubscribe"];
    assert!(url.contains(&token_in(&mail, "unsubscribe")));
    shop.mailing.bench.send(one_click(url)).await.expect(202);
    assert_eq!(shop.mailing.export("").await, json!([]));
}

#[tokio::test(flavor = "multi_thread")]
async fn the_log_shows_the_address_of_a_guest_only_to_readers_of_customers() {
    let shop = RemindingShop::start().await;
    let bench = &shop.mailing.bench;
    shop.cart(ADA, &shop.tea, 2).await;
    shop.first_mail().await;
    let key = post("/api/v2/api-keys", json!({"name": "Log", "permissions": ["notifications:read"]}));
    let key = text(&bench.write(key).await.expect(201)["secret"]);

    for scene in ["newsletter.confirm", "cart.reminder"] {
        let log = get(&format!("/api/v2/notifications?scene={scene}"));
        assert_eq!(column(&bench.send(log.clone()).await.expect(200)["data"], "recipient"), json!([ADA]));
        assert_eq!(column(&bench.send(with(log, &key)).await.expect(200)["data"], "recipient"), json!([null]));
    }
}

/// #166 and #181: reminders after an order.
#[tokio::test(flavor = "multi_thread")]
async fn only_a_confirmed_address_with_something_left_to_buy_is_reminded() {
    let shop = RemindingShop::start().await;
    let mailing = &shop.mailing;
    let email = |name: &str| format!("{name}@example.com");
    for name in ["ordered", "small", "sold-out", "declined"] {
        mailing.subscribe(&email(name)).await;
    }
    mailing.request(&email("asked")).await;
    import_customers(&mailing.bench, "A,A,imported@example.com,yes,0,0\nB,B,declined@example.com,no,0,0\n").await;

    for name in ["unknown", "asked", "imported", "declined", "ordered"] {
        shop.cart(&email(name), &shop.tea, 2).await;
    }
    shop.buy(&shop.cart(&email("ordered"), &shop.tea, 2).await, &email("ordered")).await;
    shop.cart(&email("small"), &shop.tea, 1).await;
    let cup = product(&mailing.bench, "Cup", &[(500, 0)], json!({})).await;
    shop.cart(&email("sold-out"), &text(&cup["variants"][0]["sku_id"]), 2).await;
    shop.cart(ADA, &shop.tea, 2).await;

    assert_eq!(shop.first_mail().await.recipient, ADA);
    assert_eq!(shop.totals().await["reminders"], 1);
}

/// #174 and #592: further carts of the same buyer were reminded again. Each leap begins a new epoch.
#[tokio::test(flavor = "multi_thread")]
async fn a_cart_gets_one_reminder_and_an_address_one_a_week() {
    let (world, clock) = shiftable_world();
    let shop = RemindingShop::of(MailingShop::of(Bench::in_world(Mailbox::config(), world).await).await, "4h").await;
    let bench = &shop.mailing.bench;
    shop.activate().await;
    let first = shop.cart(ADA, &shop.tea, 2).await;
    let reminded = async || {
        clock.leap(bench, DAY_MS / 4).await;
        shop.mailing.mail_with("cart").await;
        bench.until("/api/v2/notifications?status=PENDING", |page| page["data"] == json!([])).await;
        shop.totals().await["reminders"].take()
    };
    assert_eq!(reminded().await, 1);

    shop.mailing.subscribe("bo@example.com").await;
    for email in [ADA, "bo@example.com", "bo@example.com"] {
        shop.cart(email, &shop.tea, 2).await;
    }
    assert_eq!(reminded().await, 2);

    clock.leap(bench, 8 * DAY_MS).await;
    first.put(&shop.tea, 3).await;
    shop.cart("bo@example.com", &shop.tea, 2).await;
    assert_eq!(reminded().await, 3);
}

#[tokio::test(flavor = "multi_thread")]
async fn reminders_continue_after_a_return_of_the_time() {
    let (world, clock) = shiftable_world();
    clock.skip(40 * DAY_MS);
    let shop = RemindingShop::of(MailingShop::of(Bench::in_world(Mailbox::config(), world).await).await, "1ms").await;
    shop.cart(ADA, &shop.tea, 2).await;
    shop.first_mail().await;

    shop.mailing.bench.return_time(&clock, 40 * DAY_MS).await;
    clock.leap(&shop.mailing.bench, 8 * DAY_MS).await;
    shop.cart(ADA, &shop.tea, 2).await;
    shop.mailing.mail_with("cart").await;
    assert_eq!(shop.totals().await["reminders"], 2);
}

/// #461: the carts of customers were missed.
#[tokio::test(flavor = "multi_thread")]
async fn a_customer_is_reminded_and_can_export_and_erase_all_of_it() {
    let shop = RemindingShop::start().await;
    let bench = &shop.mailing.bench;
    let (ada, _) = Shopper::customer(bench, ADA).await;
    shop.mailing.verify(&ada).await;
    ada.send(post("/api/v2/carts", json!({"separate": true, "lines": items(&[(&shop.tea, 5)])}))).await.expect(201);
    ada.put(&shop.tea, 2).await;
    assert_eq!(restore(&ada, &shop.first_mail().await).await.expect(200)["lines"][0]["quantity"], 2);

    let own = ada.send(get("/api/v2/me/export")).await.expect(200)["accounts"][0].take();
    assert_eq!(own["separate_carts"][0]["lines"][0]["quantity"], 5);
    assert_eq!(own["cart_reminders"][0]["title"], "Still thirsty?");
    assert!(own["newsletter"][0]["proof"]["confirmed_at"].is_string(), "{own}");

    ada.send(post("/api/v2/me/erase", json!({"current_password": PASSWORD}))).await.expect(202);
    bench.until("/api/v2/erasures", |page| page["data"][0]["completed_at"].is_string()).await;
    assert_eq!(rows_with(bench, &[ADA.as_bytes()]), [""; 0]);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_automation_of_carts_is_one_wait_and_one_message() {
    let bench = Bench::start().await;
    let mut valid = reminder("2d", "cart.quantity > 1");
    valid["status"] = json!("ACTIVE");
    let mut cancelling = valid.clone();
    cancelling["steps"][1] = json!({"action": "CANCEL"});
    for (body, pointer) in [
        (cancelling, "/steps"),
        (reminder("49h", "cart.quantity > 1"), "/steps/0/duration"),
        (reminder("1h", "order.is_paid"), "/condition"),
    ] {
        check_invalid(&bench.write(post(AUTOMATIONS, body)).await, pointer);
    }

    check_invalid(&bench.write(post(&format!("{AUTOMATIONS}/try"), valid.clone())).await, "/trigger");
    create(&bench, AUTOMATIONS, valid).await;
    assert_eq!(bench.send(get(AUTOMATIONS)).await.expect(200)["data"][0]["obstacle"], "NO_CHANNEL");
}
