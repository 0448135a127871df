//! The work that a restore pauses. `cluster-tests/tests/suite/backup.rs` has a real restore.

use std::time::Duration;

use agora_api_base::{
    documents::own_writes::{accepted, write_once},
    kinds::{AlertRouting, Notification, NotificationChannel, Scene, Sink, Webhook},
};
use agora_api_people::privacy::erase_due;
use agora_domain::{
    Command, OrderId, Uid,
    agents::PayoutGuard,
    calls::CallAttempts,
    document::{DocumentBody, DocumentId, DocumentOperation, DocumentRequest},
    id::PrefixedId,
    invoices::InvoiceCounter,
    messages::Medium,
    time::DAY_MS,
};
use agora_fake_providers::FakeMessageServices;

use super::{
    super::{mailbox::Mailbox, reconciliations::shiftable_world},
    *,
};

const PAUSED: &str = "/api/v2/paused-work";
const CHANNELS: &str = "/api/v2/notification-channels";
const PENDING_MAILS: &str = "medium=EMAIL&status=PENDING";

fn resume(body: Value) -> Ask {
    post("/api/v2/paused-work/resume", body)
}

struct RestoredShop {
    bench: Bench,
    sku: String,
}

impl RestoredShop {
    async fn start() -> Self {
        Self::of(Bench::with(ApiConfig { webhooks_reach_private_networks: true, ..Mailbox::config() }).await).await
    }

    async fn of(bench: Bench) -> Self {
        let settings = json!({"public_url": "https://shop.example"});
        bench.write(change("/api/v2/settings", settings).header("if-match", "*")).await.expect(200);
        let checkout = json!({"payment_methods": ["cash_on_delivery", "bank_transfer"], "bank_details": "IBAN DE02"});
        bench.write(patch("/api/v2/config/checkout", 1, checkout)).await.expect(200);

        let sku = bench.sku("TEA", 1_000, 500).await;
        Self { bench, sku }
    }

    async fn store(&self, requests: Vec<DocumentRequest>) {
        let request = write_once(&self.bench.state, Command::Documents(requests));
        let deadline = tokio::time::Instant::now() + Duration::from_secs(60);
        accepted(self.bench.state.shop.submit(request, deadline).await.unwrap()).unwrap();
    }

    /// The rows of a backup name the lineage of the old cluster.
    async fn inherit<T: DocumentBody>(&self, id: Uid) {
        let operation = DocumentOperation::Patch(json!({"lineage": "f".repeat(32)}).to_string());
        self.store(vec![DocumentRequest { kind: T::KIND.number, id: Some(id), if_version: None, operation }]).await;
    }

    /// Creates a document as if it were from the backup, and returns its id.
    async fn inherited<T: DocumentBody>(&self, creation: Ask) -> String {
        let id = text(&self.bench.write(creation).await.expect(201)["id"]);
        self.inherit::<T>(DocumentId::<T>::parse_prefixed(&id).unwrap().uid()).await;
        id
    }

    async fn paused_mail(&self) -> String {
        let scenes = ["order.confirmed", "order.bank_details", "order.cancelled"];
        let body = json!({"service": "PREVIEW", "medium": "EMAIL", "name": "Mail", "scenes": scenes});
        self.inherited::<NotificationChannel>(post(CHANNELS, body)).await
    }

    /// Returns the number of the order.
    async fn buy(&self, name: &str, method: &str) -> String {
        let cart = self.bench.write(new_cart().without("authorization")).await.expect(201);
        let guest = Shopper::new(&self.bench, text(&cart["token"]), &cart);
        guest.put(&self.sku, 1).await;

        let body = json!({"email": format!("{name}@example.com"), "payment_provider": method, "address": address()});
        text(&guest.check_out(body).await.expect(201)["order_no"])
    }

    /// Waits until the log has exactly this number of matching messages, and returns them.
    async fn messages(&self, query: &str, count: usize) -> Value {
        let path = format!("/api/v2/notifications?limit=200&{query}");
        self.bench.until(&path, |page| page["data"].as_array().unwrap().len() == count).await["data"].take()
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn each_channel_sends_the_messages_of_its_own_pause_once() {
    let shop = RestoredShop::start().await;
    let fake = FakeMessageServices::start();
    let mail = shop.paused_mail().await;
    let chat = json!({"service": "SLACK", "name": "Team", "scenes": ["order.new"], "settings": fake.settings("SLACK")});
    shop.inherited::<NotificationChannel>(post(CHANNELS, chat)).await;
    shop.buy("ada", "bank_transfer").await;
    shop.messages(PENDING_MAILS, 1).await;

    let answer = shop.bench.send(resume(json!({"ids": [mail]}))).await.expect(200);
    assert_eq!(column(&answer["paused"], "name"), json!(["Team"]));
    shop.buy("bob", "bank_transfer").await;
    shop.messages("medium=EMAIL&status=SENT", 2).await;
    shop.messages("medium=SLACK&status=PENDING", 2).await;
    assert!(fake.deliveries().accepted.is_empty());

    shop.bench.send(resume(json!({}))).await.expect(200);
    shop.messages("medium=SLACK&status=SENT", 2).await;
    shop.messages("medium=EMAIL", 2).await;
    assert_eq!(shop.bench.send(resume(json!({}))).await.expect(200), json!({"paused": [], "resumed": []}));
    assert!(shop.bench.send(get("/api/v2/reports/tasks")).await.expect(200).get("paused_work").is_none());
}

/// TycheSoftwares/woocommerce-abandoned-cart#462: cancelled orders got reminders.
#[tokio::test(flavor = "multi_thread")]
async fn a_cancelled_order_gets_only_its_cancellation_and_an_erased_buyer_nothing() {
    let shop = RestoredShop::start().await;
    let bench = &shop.bench;
    shop.paused_mail().await;
    for (name, method) in [("ada", "bank_transfer"), ("bob", "cash_on_delivery"), ("eve", "bank_transfer")] {
        let order_no = shop.buy(name, method).await;
        bench.write(post(&format!("/api/v2/orders/{order_no}/cancel"), json!({}))).await.expect(200);
    }

    let eve = text(&shop.messages(PENDING_MAILS, 6).await[0]["customer_id"]);
    bench.write(post(&format!("/api/v2/customers/{eve}/erase"), json!({}))).await.expect(202);
    erase_due(&bench.state, bench.state.shop.wall_ms()).await.unwrap();
    bench.send(resume(json!({}))).await.expect(200);

    shop.messages(PENDING_MAILS, 0).await;
    let sent = shop.messages("medium=EMAIL&status=SENT", 2).await;
    assert_eq!(column(&sent, "scene"), json!(["order.cancelled", "order.cancelled"]));
    assert_eq!(column(&sent, "recipient"), json!(["bob@example.com", "ada@example.com"]));
}

#[tokio::test(flavor = "multi_thread")]
async fn many_messages_survive_a_pause_of_days_and_a_reset_is_refused_with_the_reason() {
    let shop = RestoredShop::start().await;
    let state = &shop.bench.state;
    let mail = shop.paused_mail().await;
    let order_no = shop.buy("ada", "bank_transfer").await;
    let old_ms = state.shop.wall_ms() - 3 * DAY_MS;
    let held = Notification {
        channel_id: Some(mail.clone()),
        order_id: OrderId::parse_number_or_id(&order_no).ok(),
        address: Some("ada@example.com".to_owned()),
        calls: CallAttempts::default(),
        ..Notification::new(Scene::OrderBankDetails, Medium::Email, state.lineage().unwrap(), old_ms)
    };
    shop.store(vec![held.create(); 50]).await;

    let reset =
        post("/api/v2/auth/customer/password-reset", json!({"email": "ada@example.com"})).without("authorization");
    assert!(text(&shop.bench.send(reset).await.problem(409, "MAIL_UNAVAILABLE")["detail"]).contains("paused"));
    Shopper::customer(&shop.bench, "bob@example.com").await;
    shop.messages(PENDING_MAILS, 52).await;

    shop.bench.write(post(&format!("{CHANNELS}/{mail}/resume"), json!({}))).await.expect(200);
    shop.messages("medium=EMAIL&scene=order.bank_details&status=SENT", 51).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_message_that_was_held_before_a_return_of_the_time_does_not_wait_for_its_date() {
    let (world, clock) = shiftable_world();
    clock.skip(40 * DAY_MS);
    let shop = RestoredShop::of(Bench::in_world(Mailbox::config(), world).await).await;
    shop.paused_mail().await;
    shop.buy("ada", "bank_transfer").await;
    shop.messages(PENDING_MAILS, 1).await;

    shop.bench.return_time(&clock, 40 * DAY_MS).await;
    shop.bench.send(resume(json!({}))).await.expect(200);
    shop.messages("medium=EMAIL&status=SENT", 1).await;
}

/// buttondown/roadmap#2941: nothing reminded authors of a paused e-mail.
#[tokio::test(flavor = "multi_thread")]
async fn an_owner_resumes_all_but_what_was_off_or_needs_a_review() {
    let shop = RestoredShop::start().await;
    let bench = &shop.bench;
    let fake = FakeMessageServices::start();
    let webhook = || post("/api/v2/webhooks", json!({"url": fake.url(), "types": ["order.*"]}));
    let (owner_id, password) = bench.staff("owner@example.com", "OWNER").await;
    let (owner, _) = bench.sign_in("owner@example.com", &password).await;
    let active = shop.inherited::<Webhook>(with(webhook(), &owner)).await;
    for status in ["ACTIVE", "PAUSED"] {
        let s3 = json!({"endpoint": fake.url(), "bucket": "lake", "key_id": "shop"});
        let sink = json!({"name": status, "status": status, "types": ["order.*"], "s3": s3, "secret": "a secret"});
        shop.inherited::<Sink>(post("/api/v2/sinks", sink)).await;
    }

    let routing = json!({"pagerduty": fake.settings("SLACK"), "routing_key": "a".repeat(32)});
    let routing = ask(Method::PUT, "/api/v2/cluster/alert-routing").json(&routing).header("if-match", "*");
    bench.write(routing).await.expect(200);
    shop.inherit::<AlertRouting>(AlertRouting::KIND.only_id()).await;
    shop.inherit::<InvoiceCounter>(InvoiceCounter::KIND.only_id()).await;
    shop.inherit::<PayoutGuard>(PayoutGuard::KIND.only_id()).await;
    let kinds = json!(["invoice_counter", "payout_guard", "webhook", "sink", "alert_routing"]);
    assert_eq!(bench.send(get("/api/v2/cluster/alerts")).await.expect(200)["paused"], kinds);

    let (_, password) = bench.staff("manager@example.com", "MANAGER").await;
    let (manager, _) = bench.sign_in("manager@example.com", &password).await;
    let listed = bench.send(with(get(PAUSED), &manager)).await.expect(200)["paused"].take();
    assert_eq!(column(&listed, "kind"), kinds);
    assert!(listed[2]["name"].is_null());
    bench.send(with(resume(json!({})), &manager)).await.problem(403, "FORBIDDEN");
    for id in [&listed[0]["id"], &listed[1]["id"], &json!("whk_typo")] {
        bench.send(resume(json!({"ids": [active, id]}))).await.problem(409, "INVALID_TRANSITION");
    }

    let answer = bench.send(resume(json!({}))).await.expect(200);
    assert_eq!(column(&answer["resumed"], "kind"), json!(["webhook", "sink", "alert_routing"]));
    assert_eq!(bench.send(get(PAUSED)).await.expect(200)["paused"], answer["paused"]);
    assert_eq!(bench.send(get("/api/v2/reports/tasks")).await.expect(200)["paused_work"], 2);
    assert_eq!(bench.send(get(&format!("/api/v2/webhooks/{active}"))).await.expect(200)["managed_by"], owner_id);

    let key = json!({"name": "ERP", "permissions": ["webhooks:read", "webhooks:write", "orders:read"]});
    let key = bench.write(with(post("/api/v2/api-keys", key), &owner)).await.expect(201);
    let orphan = shop.inherited::<Webhook>(with(webhook(), &text(&key["secret"]))).await;
    let revoke = ask(Method::DELETE, &format!("/api/v2/api-keys/{}", text(&key["id"]))).header("if-match", "*");
    bench.write(with(revoke, &owner)).await.expect(200);
    assert_eq!(bench.send(resume(json!({}))).await.expect(200)["paused"][2]["id"], orphan);
}
