//! The messages about cases, disputes and failures, those by SMS and WeChat, and the details of an order's.

use agora_api_base::{
    documents::own_writes::{accepted, write_once},
    kinds::{Sink, SinkAction, Webhook, WebhookAction},
    response::schema::merge,
};
use agora_domain::{
    Command,
    document::{DocumentBody, DocumentId, DocumentOperation, DocumentRequest},
    id::PrefixedId,
    time::Timestamp,
};
use agora_fake_providers::FakeMessageServices;

use super::{
    super::{
        mailbox::{Mailbox, STAFF_ADDRESS},
        provider_bench::{pass_minutes, pausable_world},
    },
    *,
};

const CHANNELS: &str = "/api/v2/notification-channels";

/// Prepares a shop that previews its e-mails, and returns a SKU.
pub(super) async fn prepare(bench: &Bench, price_minor: i64) -> String {
    let settings = json!({"public_url": "https://shop.example", "language": "en"});
    bench.write(change("/api/v2/settings", settings).header("if-match", "*")).await.expect(200);
    let methods = json!({"payment_methods": ["balance", "mock", "bank_transfer"], "bank_details": "IBAN DE02 1203"});
    bench.write(patch("/api/v2/config/checkout", 1, methods)).await.expect(200);
    let channel = json!({"service": "PREVIEW", "medium": "EMAIL", "name": "Mail", "staff_recipients": [STAFF_ADDRESS]});
    bench.write(post(CHANNELS, channel)).await.expect(201);
    bench.sku("TEA", price_minor, 10).await
}

/// Orders one unit, and returns the order's number.
async fn buy(buyer: &Shopper<'_>, sku: &str, method: &str) -> String {
    buyer.put(sku, 1).await;
    let mut address = address();
    address["phone"] = json!("13800000000");
    text(&buyer.check_out(json!({"payment_provider": method, "address": address})).await.expect(201)["order_no"])
}

async fn pay(bench: &Bench, order_no: &str) -> String {
    let payment = post("/api/v2/payments", json!({"order_no": order_no, "provider": "mock"}));
    let pay_no = text(&bench.write(payment).await.expect(201)["pay_no"]);
    bench.until(&format!("/api/v2/orders/{order_no}"), |order| order["status"] == "PAID").await;
    pay_no
}

/// Waits until `count` messages have been sent, and returns the recipient and the text of the newest.
pub(super) async fn newest(bench: &Bench, medium: &str, scene: &str, count: usize) -> (Value, String) {
    let path = format!("/api/v2/notifications?status=SENT&medium={medium}&scene={scene}");
    let page = bench.until(&path, |page| page["data"].as_array().unwrap().len() == count).await;
    let whole = bench.send(get(&format!("/api/v2/notifications/{}", text(&page["data"][0]["id"])))).await.expect(200);
    (whole["recipient"].clone(), text(&whole["content"]["text"]))
}

#[tokio::test(flavor = "multi_thread")]
async fn the_readers_of_alerts_get_each_update_of_the_status_page() {
    let bench = Bench::with(Mailbox::config()).await;
    prepare(&bench, 1_000).await;
    let update = json!({"title": "Cards fail", "text": "Transfers work.\n{{shop_name}} is sorry."});
    bench.write(post("/api/v2/cluster/status-updates", update)).await.expect(201);

    let (recipient, mail) = newest(&bench, "EMAIL", "ops.status", 1).await;
    assert_eq!(recipient, STAFF_ADDRESS);
    assert!(["Cards fail", "{{shop_name}} is sorry.", "/-/status"].iter().all(|part| mail.contains(part)), "{mail}");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_buyer_hears_of_a_case_and_staff_of_a_dispute() {
    let bench = Bench::with(Mailbox::config()).await;
    let sku = prepare(&bench, 1_000).await;
    let (ada, _) = Shopper::customer(&bench, "ada@example.com").await;
    let order_no = buy(&ada, &sku, "mock").await;
    let pay_no = pay(&bench, &order_no).await;
    bench.write(post(&format!("/api/v2/orders/{order_no}/ship"), json!({}))).await.expect(200);
    let lines = json!([{"line_id": 1, "quantity": 1}]);
    let case = json!({"order_no": order_no, "type": "RETURN_REFUND", "lines": lines, "reason": "Too small"});
    let case = text(&bench.write(post("/api/v2/aftersales", case)).await.expect(201)["id"]);
    let (recipient, content) = newest(&bench, "EMAIL", "aftersale.updated", 1).await;
    assert!(recipient == "ada@example.com" && content.contains(&format!("/o/{order_no}")), "{content}");
    assert!(content.contains("1 × goods TEA"), "{content}");
    let (recipient, content) = newest(&bench, "EMAIL", "aftersale.requested", 1).await;
    assert!(recipient == STAFF_ADDRESS && content.contains(&format!("/console/#/aftersales?case={case}")), "{content}");
    assert!(content.contains("1 × goods TEA") && !content.contains("Too small"), "{content}");
    let rejection = post(&format!("/api/v2/aftersales/{case}/reject"), json!({"reason": "The tin was opened"}));
    bench.write(rejection).await.expect(200);
    assert!(newest(&bench, "EMAIL", "aftersale.updated", 2).await.1.contains("The tin was opened"));

    let dispute = json!({"provider_ref": "dispute", "status": "OPEN"});
    let dispute = bench.write(post(&format!("/api/v2/payments/{pay_no}/reversals"), dispute)).await.expect(200);
    let (recipient, content) = newest(&bench, "EMAIL", "dispute.opened", 1).await;
    newest(&bench, "INBOX", "aftersale.requested", 1).await;
    let link = format!("/console/#/reversals/{}", text(&dispute["id"]));
    assert!(recipient == STAFF_ADDRESS && content.contains(&link), "{content}");
}

#[tokio::test(flavor = "multi_thread")]
async fn staff_hear_of_an_appeal_and_the_buyer_of_all_that_an_exchange_needs() {
    let bench = Bench::with(Mailbox::config()).await;
    let sku = prepare(&bench, 1_000).await;
    let (ada, _) = Shopper::customer(&bench, "ada@example.com").await;
    let order_no = buy(&ada, &sku, "mock").await;
    pay(&bench, &order_no).await;
    bench.write(post(&format!("/api/v2/orders/{order_no}/ship"), json!({}))).await.expect(200);

    let lines = json!([{"line_id": 1, "quantity": 1, "exchange_sku_id": bench.sku("LARGE", 1_750, 9).await}]);
    let case = json!({"order_no": order_no, "type": "EXCHANGE", "lines": lines, "reason": "Too small"});
    let case = text(&bench.write(post("/api/v2/aftersales", case)).await.expect(201)["id"]);
    let reason = json!({"reason": "See the photos"});
    for (step, body) in [("reject", reason.clone()), ("appeal", reason), ("approve", json!({}))] {
        bench.write(post(&format!("/api/v2/aftersales/{case}/{step}"), body)).await.expect(200);
    }

    newest(&bench, "EMAIL", "aftersale.requested", 2).await;
    let (_, approval) = newest(&bench, "EMAIL", "aftersale.updated", 4).await;
    assert!(approval.contains("enter their tracking number"), "{approval}");
    let (_, demand) = newest(&bench, "EMAIL", "order.payment_link", 1).await;
    assert!(demand.contains("7.50") && demand.contains("the replacement for") && !demand.contains("until"), "{demand}");
    assert!(demand.contains("/o/") && !demand.contains("#ot_"), "{demand}");
}

#[tokio::test(flavor = "multi_thread")]
async fn staff_hear_of_a_failing_webhook_or_sink() {
    let bench = Bench::with(ApiConfig { webhooks_reach_private_networks: true, ..Mailbox::config() }).await;
    prepare(&bench, 1_000).await;
    let receiver = FakeMessageServices::start();
    let webhook = json!({"url": format!("{}/hook", receiver.url()), "types": ["order.*"]});
    let name = text(&bench.write(post("/api/v2/webhooks", webhook)).await.expect(201)["id"]);
    // The schedule, which has its own tests, does this after 15 minutes.
    let fail = WebhookAction::Fail { since: Timestamp::clamped(bench.state.shop.wall_ms()) };
    let operation = DocumentOperation::Perform(json!(fail).to_string());
    let id = Some(DocumentId::<Webhook>::parse_prefixed(&name).unwrap().uid());
    let command = Command::Document(DocumentRequest { kind: Webhook::KIND.number, id, if_version: None, operation });
    let deadline = tokio::time::Instant::now() + std::time::Duration::from_secs(30);
    accepted(bench.state.shop.submit(write_once(&bench.state, command), deadline).await.unwrap()).unwrap();
    let (recipient, content) = newest(&bench, "EMAIL", "ops.alert", 1).await;
    assert!(recipient == STAFF_ADDRESS && content.contains(&format!("/console/#/webhooks/{name}")), "{content}");

    let sink = json!({"name": "NATS", "status": "PAUSED", "nats": {"servers": ["localhost:4222"]}});
    let name = text(&bench.write(post("/api/v2/sinks", sink)).await.expect(201)["id"]);
    let operation = DocumentOperation::Perform(json!(SinkAction::Fail { since: Timestamp::clamped(0) }).to_string());
    let id = Some(DocumentId::<Sink>::parse_prefixed(&name).unwrap().uid());
    let command = Command::Document(DocumentRequest { kind: Sink::KIND.number, id, if_version: None, operation });
    accepted(bench.state.shop.submit(write_once(&bench.state, command), deadline).await.unwrap()).unwrap();
    assert_eq!(alerts(&bench, "INBOX", 2).await[0]["about_id"], name);
    alerts(&bench, "EMAIL", 1).await;
}

async fn alerts(bench: &Bench, medium: &str, count: usize) -> Value {
    let path = format!("/api/v2/notifications?scene=ops.alert&medium={medium}");
    bench.until(&path, |page| page["data"].as_array().unwrap().len() == count).await["data"].clone()
}

#[tokio::test(start_paused = true)]
async fn two_dead_letters_of_payments_cause_one_item_in_the_inbox_and_leave_the_channels_to_their_rule() {
    let bench = Bench::in_world(Mailbox::config(), pausable_world()).await;
    // The mock reports a wrong amount for this price.
    let sku = prepare(&bench, 1_007).await;
    for _ in 0..2 {
        let order = bench.place(&bench.account(0).await, &[(&sku, 1)]).await.expect(201);
        let payment = json!({"order_no": order["order_no"], "provider": "mock"});
        bench.write(post("/api/v2/payments?wait=0s", payment)).await.expect(201);
    }
    pass_minutes(11).await;
    bench.until("/api/v2/lanes/dead-letters", |page| page["data"].as_array().unwrap().len() == 2).await;
    pass_minutes(1).await;
    assert_eq!(alerts(&bench, "INBOX", 1).await[0]["about_id"], "payment");
    alerts(&bench, "EMAIL", 0).await;
    assert!(bench.state.metrics_page().contains(r#"agora_lane_dead_letters{dep="mock"} 2"#));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_payment_is_announced_by_sms_and_by_wechat_as_often_as_the_buyer_agreed() {
    let (fake, mut config) = (FakeMessageServices::start(), Mailbox::config());
    config.services.wechat_messages = fake.url();
    let bench = Bench::with(config).await;
    let sku = prepare(&bench, 1_000).await;
    for service in ["WEBHOOK", "WECHAT"] {
        let settings = fake.settings(service);
        let channel = json!({"service": service, "name": service, "scenes": ["order.paid"], "settings": settings});
        bench.write(post(CHANNELS, channel)).await.expect(201);
    }
    let template = json!({
        "scene": "order.paid", "medium": "WECHAT", "language": "en",
        "provider_template_id": "T", "parameters": {"amount1": "{{amount}}"},
    });
    bench.write(post("/api/v2/notification-templates", template)).await.expect(201);
    let (mut ada, _) = Shopper::customer(&bench, "ada@example.com").await;
    let consent = json!({"openid": "oAda", "template_ids": ["T"]});
    ada.send(post("/api/v2/me/wechat-subscriptions", consent)).await.expect(200);
    for count in 1..=2 {
        pay(&bench, &buy(&ada, &sku, "mock").await).await;
        ada = Shopper::new(&bench, ada.token.clone(), &ada.send(new_cart()).await.expect(201));
        newest(&bench, "SMS", "order.paid", count).await;
        newest(&bench, "WECHAT", "order.paid", 1).await;
    }
    let accepted = fake.deliveries().accepted.clone();
    let (wechat, sms): (Vec<_>, Vec<_>) = accepted.iter().partition(|body| body["touser"] == "oAda");
    assert_eq!((wechat.len(), sms.len()), (1, 2), "{accepted:?}");
    assert!(wechat[0]["template_id"] == "T" && text(&wechat[0]["data"]["amount1"]["value"]).contains("10.00"));
    assert!(text(&sms[0]["to"]).ends_with("13800000000") && text(&sms[0]["text"]).contains("https://shop.example/o/"));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_mail_names_the_discounts_but_not_what_staff_wrote_about_a_cancellation() {
    let bench = Bench::with(Mailbox::config()).await;
    let sku = prepare(&bench, 1_000).await;
    let promotion = json!({"code": "SPRING", "name": "Spring offer", "type": "FIXED", "off_minor": 100});
    bench.write(post("/api/v2/promotions", promotion)).await.expect(201);
    let (ada, _) = Shopper::customer(&bench, "ada@example.com").await;
    let order_no = buy(&ada, &sku, "bank_transfer").await;
    let cancel = post(&format!("/api/v2/orders/{order_no}/cancel"), json!({"reason": "Looks like fraud"}));
    bench.write(cancel).await.expect(200);
    let (_, content) = newest(&bench, "EMAIL", "order.cancelled", 1).await;
    assert!(content.contains("Spring offer: ") && !content.contains("fraud") && !content.contains("in time"));
}

#[tokio::test(start_paused = true)]
async fn the_mail_about_an_expired_order_says_that_it_was_not_paid() {
    let bench = Bench::in_world(Mailbox::config(), pausable_world()).await;
    let sku = prepare(&bench, 1_000).await;
    let soon = change("/api/v2/config/checkout", json!({"bank_transfer_overtime": "5m"}));
    bench.write(soon.header("if-match", "*")).await.expect(200);
    let cart = bench.write(new_cart().without("authorization")).await.expect(201);
    let guest = Shopper::new(&bench, text(&cart["token"]), &cart);
    guest.put(&sku, 1).await;
    let checkout = json!({"email": "ada@example.com", "payment_provider": "bank_transfer", "address": address()});
    guest.check_out(checkout).await.expect(201);
    pass_minutes(6).await;
    assert!(newest(&bench, "EMAIL", "order.cancelled", 1).await.1.contains("This order was not paid in time."));
}

#[tokio::test(flavor = "multi_thread")]
async fn unpaid_orders_with_different_numbers_cause_no_more_sms_than_the_shop_allows() {
    let bench = Bench::with(Mailbox::config()).await;
    let sku = prepare(&bench, 1_000).await;
    let scenes = ["order.bank_details", "order.cancelled", "order.paid"];
    let channel = json!({"service": "PREVIEW", "medium": "SMS", "name": "SMS", "scenes": scenes});
    bench.write(post(CHANNELS, channel)).await.expect(201);
    let limit = change("/api/v2/config/sign-in", json!({"sms_per_day": 3, "sms_abuse_limited": true}));
    bench.write(limit.header("if-match", "*")).await.expect(200);

    for serial in 1..=2 {
        let cart = bench.write(new_cart().without("authorization")).await.expect(201);
        let guest = Shopper::new(&bench, text(&cart["token"]), &cart);
        guest.put(&sku, 1).await;

        let mut address = address();
        address["phone"] = json!(format!("1390000000{serial}"));
        let email = format!("guest{serial}@example.com");
        let body = json!({"email": email, "payment_provider": "bank_transfer", "address": address});
        let order_no = text(&guest.check_out(body).await.expect(201)["order_no"]);
        newest(&bench, "SMS", "order.bank_details", serial).await;

        bench.write(post(&format!("/api/v2/orders/{order_no}/cancel"), json!({}))).await.expect(200);
        newest(&bench, "SMS", "order.cancelled", 1).await;
    }
    let page = bench.until("/api/v2/notifications?medium=SMS&status=DROPPED", |page| page["data"][0].is_object()).await;
    assert!(text(&page["data"][0]["result"]).contains("sms_per_day"), "{page}");
    assert!(bench.state.metrics_page().contains("agora_sms_over_limit_total 1\n"));

    let (ada, _) = Shopper::customer(&bench, "ada@example.com").await;
    pay(&bench, &buy(&ada, &sku, "mock").await).await;
    newest(&bench, "SMS", "order.paid", 1).await;

    let resend = post("/api/v2/notifications/resend-failed", json!({"since": "2020-01-01T00:00:00Z"}));
    assert_eq!(bench.write(resend).await.expect(200)["resent"], 1);
    newest(&bench, "SMS", "order.cancelled", 2).await;

    let unprotected = change("/api/v2/config/sign-in", json!({"sms_abuse_limited": false}));
    bench.write(unprotected.header("if-match", "*")).await.expect(200);
    let (bob, _) = Shopper::customer(&bench, "bob@example.com").await;
    buy(&bob, &sku, "bank_transfer").await;
    newest(&bench, "SMS", "order.bank_details", 3).await;
}

/// opencart #6186 and firegento-pdf #51: a mail and the list of a parcel lacked the options.
#[tokio::test(flavor = "multi_thread")]
async fn the_mails_about_a_payment_and_a_parcel_have_the_own_fields() {
    let bench = Bench::with(Mailbox::config()).await;
    let tea = prepare(&bench, 1_000).await;
    let field = json!({"on": "line", "key": "card", "type": "text", "label": "Card", "access": "BUYER"});
    bench.write(post("/api/v2/fields", field)).await.expect(201);
    let day = json!({"on": "line", "key": "day", "type": "date", "label": "Day", "access": "BUYER"});
    bench.write(post("/api/v2/fields", day)).await.expect(201);

    let (ada, _) = Shopper::customer(&bench, "ada@example.com").await;
    ada.send(change("/api/v2/me/profile", json!({"language": "zh-CN"}))).await.expect(200);
    let fields = json!({"card": "For Grace", "day": "2030-11-20"});
    ada.send(ada.line(&tea, json!({"quantity": 1, "fields": fields}))).await.expect(200);
    let order = buy(&ada, &tea, "mock").await;
    pay(&bench, &order).await;
    let (_, mail) = newest(&bench, "EMAIL", "order.paid", 1).await;
    assert!(mail.contains("Card: For Grace · Day: 2030年11月20日"), "{mail}");

    bench.write(post(&format!("/api/v2/orders/{order}/ship"), json!({}))).await.expect(200);
    let (_, mail) = newest(&bench, "EMAIL", "order.shipped", 1).await;
    assert!(mail.contains("Card: For Grace"), "{mail}");
}

// magento/magento2#8313, invoiceninja/invoiceninja#2983
#[tokio::test(flavor = "multi_thread")]
async fn the_company_and_the_second_line_go_from_the_address_book_to_order_mail_and_files() {
    let bench = Bench::with(Mailbox::config()).await;
    let sku = prepare(&bench, 1_000).await;
    let (ada, _) = Shopper::customer(&bench, "ada@example.com").await;
    let save = |fields: Value| post("/api/v2/me/addresses", json!({"address": merge([address(), fields])}));
    let saved = ada.send(save(json!({"line2": "Floor 3", "company": " Tea Ltd "}))).await.expect(201);

    ada.put(&sku, 1).await;
    let order = ada.check_out(json!({"address_id": saved["id"], "payment_provider": "mock"})).await.expect(201);
    pay(&bench, &text(&order["order_no"])).await;
    let (_, mail) = newest(&bench, "EMAIL", "order.paid", 1).await;
    assert!(mail.contains("Tea Ltd") && mail.contains("Floor 3"), "{mail}");

    let of_order = bench.exported_rows("orders", "&details=1").await.remove(0);
    let of_customer = bench.exported_rows("customers", "").await.remove(0);
    for shown in [&order["address"], &of_order, &of_customer] {
        assert_eq!(json!([shown["line2"], shown["company"]]), json!(["Floor 3", "Tea Ltd"]));
    }

    let from_old_node = ada.send(save(json!({"line2": "3\u{205f}Tea Ltd"}))).await.expect(201);
    assert_eq!(from_old_node["data"][1]["address"]["line2"], "3 Tea Ltd");
}
