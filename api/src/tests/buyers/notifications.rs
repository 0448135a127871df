//! Which messages events cause, their log, and the inboxes.
//!
//! The notifier handles events in order. So a test waits for the message of a later event before it
//! claims that an earlier one has none.

use std::time::Duration;

use agora_api_base::{
    documents::own_writes::{accepted, write_once},
    kinds::{Addressee, Notification, Scene},
    response::time::Time,
};
use agora_domain::{AccountId, Command, calls::FAILURES_MAX, id::PrefixedId, messages::Medium};

use super::{
    super::{
        mailbox::Mailbox,
        provider_bench::{pass_minutes, pausable_world},
    },
    *,
};

const LOG: &str = "/api/v2/notifications";
const STAFF_ADDRESS: &str = "team@example.com";

fn previewing() -> ApiConfig {
    let mut config = Mailbox::config();
    config.notifications.private_networks = false;
    config
}

/// A shop without a channel, and a SKU of which it has 500 units at 1000.
struct Announcing {
    bench: Bench,
    sku: String,
}

impl Announcing {
    async fn without_channel(bench: Bench) -> Self {
        let settings = json!({"public_url": "https://shop.example", "language": "en", "further_languages": ["de"]});
        bench.write(change("/api/v2/settings", settings).header("if-match", "*")).await.expect(200);
        let methods = ["balance", "mock", "cash_on_delivery", "bank_transfer"];
        let checkout = json!({"payment_methods": methods, "bank_details": "IBAN DE02 1203"});
        bench.write(patch("/api/v2/config/checkout", 1, checkout)).await.expect(200);
        let sku = bench.sku("TEA", 1_000, 500).await;
        Self { bench, sku }
    }

    async fn with_bench(bench: Bench) -> Self {
        let shop = Self::without_channel(bench).await;
        shop.open_channel().await;
        shop
    }

    async fn start() -> Self {
        Self::with_bench(Bench::with(previewing()).await).await
    }

    /// Returns the path of the channel.
    async fn open_channel(&self) -> String {
        let scenes = Vec::from_iter(Scene::ALL.into_iter().filter(|scene| !scene.audience().is_about_access()));
        let body = json!({
            "service": "PREVIEW", "medium": "EMAIL", "name": "Mail",
            "scenes": scenes, "staff_recipients": [STAFF_ADDRESS],
        });
        let channel = self.bench.write(post("/api/v2/notification-channels", body)).await.expect(201);
        format!("/api/v2/notification-channels/{}", text(&channel["id"]))
    }

    /// Orders two units, and returns the order's number.
    async fn buy(&self, shopper: &Shopper<'_>, mut body: Value, language: &str) -> String {
        shopper.put(&self.sku, 2).await;
        body["address"] = address();
        text(&shopper.send(shopper.checkout(body).header("accept-language", language)).await.expect(201)["order_no"])
    }

    async fn buy_as_guest(&self, method: &str, language: &str) -> String {
        let cart = self.bench.write(new_cart().without("authorization")).await.expect(201);
        let guest = Shopper::new(&self.bench, text(&cart["token"]), &cart);
        self.buy(&guest, json!({"email": "ada@example.com", "payment_provider": method}), language).await
    }

    async fn step(&self, order_no: &str, step: &str, body: Value) {
        self.bench.write(post(&format!("/api/v2/orders/{order_no}/{step}"), body)).await.expect(200);
    }

    /// Waits until `count` e-mails have been sent, and returns them.
    async fn sent(&self, query: &str, count: usize) -> Vec<Value> {
        let path = format!("{LOG}?medium=EMAIL&status=SENT&limit=200&{query}");
        let page = self.bench.until(&path, |page| page["data"].as_array().unwrap().len() >= count).await;
        page["data"].as_array().unwrap().clone()
    }

    async fn mail(&self, order_no: &str, scene: &str) -> Value {
        self.whole(&self.sent(&format!("order_no={order_no}&scene={scene}"), 1).await[0]).await
    }

    async fn whole(&self, message: &Value) -> Value {
        self.bench.send(get(&format!("{LOG}/{}", text(&message["id"])))).await.expect(200)
    }

    /// Returns the scenes of an order's e-mails, without its reminder, in alphabetical order.
    async fn scenes(&self, order_no: &str) -> Vec<String> {
        let page = self.bench.send(get(&format!("{LOG}?medium=EMAIL&order_no={order_no}"))).await.expect(200);
        let all = page["data"].as_array().unwrap().iter().map(|message| text(&message["scene"]));
        let mut scenes: Vec<_> = all.filter(|scene| scene != "order.reminder").collect();
        scenes.sort();
        scenes
    }

    /// Waits until all earlier events are handled.
    async fn catch_up(&self) {
        self.mail(&self.buy_as_guest("cash_on_delivery", "en").await, "order.confirmed").await;
    }

    async fn store(&self, message: &Notification) {
        let request = write_once(&self.bench.state, Command::Document(message.create()));
        let deadline = tokio::time::Instant::now() + Duration::from_secs(10);
        accepted(self.bench.state.shop.submit(request, deadline).await.unwrap()).unwrap();
    }
}

/// magento2 #27484 and bagisto #8696: two confirmations. cartridge #342: a resend also reached the staff.
#[tokio::test(flavor = "multi_thread")]
async fn a_guest_gets_one_confirmation_whose_link_opens_the_order() {
    let shop = Announcing::start().await;
    let order_no = shop.buy_as_guest("cash_on_delivery", "en").await;
    let mail = shop.mail(&order_no, "order.confirmed").await;
    assert_eq!(mail["recipient"], "ada@example.com");
    assert_eq!(shop.mail(&order_no, "order.new").await["recipient"], STAFF_ADDRESS);
    let short = shop.bench.short_no(&order_no).await;
    assert_eq!(mail["content"]["subject"], format!("We have received your order {short}"));
    let content = text(&mail["content"]["text"]);
    let (_, token) = content.split_once(&format!("https://shop.example/o/{order_no}?lang=en#")).unwrap();
    let token = token.split_whitespace().next().unwrap();
    shop.bench.send(with(get(&format!("/api/v2/orders/{order_no}")), token)).await.expect(200);

    let resend = post(&format!("{LOG}/{}/resend", text(&mail["id"])), json!({})).key("again");
    let copy = shop.bench.write(resend.clone()).await.expect(201);
    assert_eq!(copy["resend_of"], mail["id"]);
    assert_eq!(shop.bench.write(resend).await.expect(201)["id"], copy["id"]);
    shop.sent(&format!("order_no={order_no}&scene=order.confirmed"), 2).await;
    assert_eq!(shop.scenes(&order_no).await, ["order.confirmed", "order.confirmed", "order.new"]);
}

/// mollie/OpenCart #41 and Sylius #12576: confirmations of failed payments. woocommerce #15876: mails about
/// abandoned ones.
#[tokio::test(flavor = "multi_thread")]
async fn an_abandoned_payment_causes_no_message_and_a_completed_one_a_single_mail() {
    let shop = Announcing::start().await;
    let abandoned = shop.buy_as_guest("mock", "en").await;
    shop.step(&abandoned, "cancel", json!({})).await;
    let paid = shop.buy_as_guest("mock", "en").await;
    shop.step(&paid, "pay", json!({"provider": "mock"})).await;
    assert!(text(&shop.mail(&paid, "order.paid").await["content"]["text"]).contains("goods TEA"));
    assert_eq!(shop.scenes(&paid).await, ["order.new", "order.paid"]);
    assert!(shop.scenes(&abandoned).await.is_empty());
}

/// coopcycle-web #444: no mail about a cancellation.
#[tokio::test(flavor = "multi_thread")]
async fn a_bank_transfer_gets_its_details_and_its_cancellation_is_announced() {
    let shop = Announcing::start().await;
    let order_no = shop.buy_as_guest("bank_transfer", "en").await;
    shop.mail(&order_no, "order.bank_details").await;
    shop.step(&order_no, "cancel", json!({})).await;
    shop.mail(&order_no, "order.cancelled").await;
    let details = text(&shop.mail(&order_no, "order.bank_details").await["content"]["text"]);
    assert!(details.contains("IBAN DE02 1203") && details.contains("Reference: 1001"), "{details}");
    assert_eq!(shop.scenes(&order_no).await, ["order.bank_details", "order.cancelled", "order.new"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn no_message_asks_for_money_that_is_not_due() {
    let shop = Announcing::start().await;
    for (step, body) in [("cancel", json!({})), ("confirm-payment", json!({"provider": "bank_transfer"}))] {
        let order_no = shop.buy_as_guest("bank_transfer", "en").await;
        let mail = shop.mail(&order_no, "order.bank_details").await;
        let resend = || post(&format!("{LOG}/{}/resend", text(&mail["id"])), json!({}));
        shop.bench.write(resend()).await.expect(201);
        shop.sent(&format!("order_no={order_no}&scene=order.bank_details"), 2).await;
        let reminders = format!("{LOG}?order_no={order_no}&scene=order.reminder");
        shop.bench.until(&reminders, |page| column(&page["data"], "status") == json!(["PENDING"])).await;

        shop.step(&order_no, step, body).await;
        let refusal = shop.bench.write(resend()).await.problem(409, "INVALID_TRANSITION");
        assert_eq!(refusal["detail"], "the order no longer waits for this payment");
        assert_eq!(refusal["details"]["reason"], "PAYMENT_NOT_DUE");
        assert_eq!(shop.bench.send(get(&reminders)).await.expect(200)["data"], json!([]));

        let (lineage, now_ms) = (shop.bench.state.lineage().unwrap(), shop.bench.state.shop.wall_ms());
        let late = Notification {
            order_id: agora_domain::OrderId::parse_number_or_id(&order_no).ok(),
            order_version: Some(1),
            address: Some("ada@example.com".to_owned()),
            ..Notification::new(Scene::OrderBankDetails, Medium::Email, lineage, now_ms)
        };
        shop.store(&late).await;
        let dropped = format!("{LOG}?order_no={order_no}&status=DROPPED");
        let log =
            shop.bench.until(&dropped, |page| column(&page["data"], "result") == json!([refusal["detail"]])).await;
        assert_eq!(log["data"][0]["result_code"], "OUTDATED");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_dropped_message_has_no_code_until_the_upgrade_is_finished() {
    use agora_domain::document::{GUARDS_LEVEL, TERMS_LEVEL};

    for (level, code) in [(TERMS_LEVEL, Value::Null), (GUARDS_LEVEL, json!("LATE"))] {
        let shop = Announcing::without_channel(Bench::at_level(level).await).await;
        let two_days_ago = shop.bench.state.shop.wall_ms() - 2 * agora_domain::time::DAY_MS;
        let lineage = shop.bench.state.lineage().unwrap();
        shop.store(&Notification::new(Scene::OrderPaid, Medium::Email, lineage, two_days_ago)).await;

        let log = shop.bench.until(&format!("{LOG}?status=DROPPED"), |page| page["data"][0].is_object()).await;
        assert_eq!(log["data"][0]["result_code"], code);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn mails_name_the_shops_own_delivery_and_the_reason_of_a_refund() {
    let shop = Announcing::start().await;
    let order_no = shop.buy_as_guest("mock", "de").await;
    shop.step(&order_no, "pay", json!({"provider": "mock"})).await;
    let parcel = json!({"order_no": order_no, "carrier": "manual", "lines": [{"line_id": 1, "quantity": 2}]});
    shop.bench.write(post("/api/v2/shipments", parcel)).await.expect(201);
    let refund = json!({"order_no": order_no, "all": true, "reason": "Die Dose war verbeult"});
    shop.bench.write(post("/api/v2/refunds", refund)).await.expect(201);
    for (scene, words) in [("order.shipped", ": Lieferung durch den Shop"), ("refund.succeeded", "war verbeult")] {
        let content = text(&shop.mail(&order_no, scene).await["content"]["text"]);
        assert!(content.contains(words), "{content}");
    }
}

/// aimeos-laravel #274: a mail listed goods that were not shipped. woocommerce #9589: a resent refund
/// lacked its amount.
#[tokio::test(flavor = "multi_thread")]
async fn each_parcel_and_each_refund_has_its_own_message() {
    let shop = Announcing::start().await;
    let order_no = shop.buy_as_guest("mock", "en").await;
    shop.step(&order_no, "pay", json!({"provider": "mock"})).await;
    for number in ["SF1111", "SF2222"] {
        let lines = json!([{"line_id": 1, "quantity": 1}]);
        let parcel = json!({"order_no": order_no, "carrier": "sf", "tracking_no": number, "lines": lines});
        shop.bench.write(post("/api/v2/shipments", parcel)).await.expect(201);
    }
    shop.step(&order_no, "confirm-receipt", json!({})).await;
    shop.bench.write(post("/api/v2/refunds", json!({"order_no": order_no, "all": true}))).await.expect(201);
    let refund = shop.mail(&order_no, "refund.succeeded").await;
    let copy = shop.bench.write(post(&format!("{LOG}/{}/resend", text(&refund["id"])), json!({}))).await.expect(201);
    assert!(text(&shop.whole(&copy).await["content"]["text"]).contains("We have refunded"));
    shop.mail(&order_no, "order.completed").await;
    let mut numbers = Vec::new();
    for mail in shop.sent(&format!("order_no={order_no}&scene=order.shipped"), 2).await {
        let content = text(&shop.whole(&mail).await["content"]["text"]);
        assert!(content.contains("https://www.kuaidi100.com/chaxun?com=shunfeng&nu=SF"), "{content}");
        numbers.push((content.contains("SF1111"), content.contains("SF2222")));
    }
    numbers.sort_unstable();
    assert_eq!(numbers, [(false, true), (true, false)]);
}

/// woocommerce #35875 and bagisto #3519: later mails in the staff's language. bagisto #3520: the reverse.
#[tokio::test(flavor = "multi_thread")]
async fn buyers_are_written_to_in_their_language_and_staff_in_the_shops() {
    let shop = Announcing::start().await;
    let order_no = shop.buy_as_guest("cash_on_delivery", "it, de-AT;q=0.8, en;q=0.5").await;
    let cancel = post(&format!("/api/v2/orders/{order_no}/cancel"), json!({})).header("accept-language", "en");
    shop.bench.write(cancel).await.expect(200);
    assert_eq!(shop.mail(&order_no, "order.cancelled").await["language"], "de");
    assert_eq!(shop.mail(&order_no, "order.new").await["language"], "en");

    let signed_in = shop.bench.send(registration("bob@example.com").header("accept-language", "de")).await.expect(201);
    let own = |ask| with(ask, &text(&signed_in["access_token"]));
    let language = |tag: &str| own(change("/api/v2/me/profile", json!({"language": tag})));
    assert_eq!(shop.bench.send(own(get("/api/v2/me/profile"))).await.expect(200)["language"], "de");
    assert_eq!(shop.bench.write(language("en")).await.expect(200)["language"], "en");
    shop.bench.write(language("Klingon")).await.expect(400);
}

/// woocommerce #8758: mails about all past refunds after an upgrade.
#[tokio::test(flavor = "multi_thread")]
async fn nothing_is_announced_from_the_time_before_the_first_channel() {
    let shop = Announcing::without_channel(Bench::with(previewing()).await).await;
    let before = shop.buy_as_guest("cash_on_delivery", "en").await;
    shop.open_channel().await;
    shop.catch_up().await;
    assert!(shop.scenes(&before).await.is_empty());
}

#[tokio::test(start_paused = true)]
async fn the_next_channel_confirms_the_orders_of_a_gap() {
    let shop = Announcing::without_channel(Bench::in_world(previewing(), pausable_world()).await).await;
    let mut channel = shop.open_channel().await;
    shop.catch_up().await;
    for is_replaced in [false, true] {
        let switch = |status: &str| change(&channel, json!({"status": status})).header("if-match", "*");
        let stop = if is_replaced { ask(Method::DELETE, &channel).header("if-match", "*") } else { switch("DISABLED") };
        shop.bench.write(stop).await.expect(200);
        pass_minutes(1).await;
        shop.bench.state.shop.cluster().journal().end_reign("a test");
        pass_minutes(1).await;
        let between = shop.buy_as_guest("cash_on_delivery", "en").await;
        pass_minutes(1).await;
        let held =
            shop.bench.send(get(&format!("{LOG}?scene=order.confirmed&order_no={between}&status=PENDING"))).await;
        assert_eq!(column(&held.expect(200)["data"], "failures"), json!([0]));
        if is_replaced {
            channel = shop.open_channel().await;
        } else {
            shop.bench.write(switch("ACTIVE")).await.expect(200);
        }
        assert!(channel.ends_with(&text(&shop.mail(&between, "order.confirmed").await["channel_id"])));
        assert_eq!(shop.scenes(&between).await, ["order.confirmed"]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_guest_gets_the_link_to_pay_for_added_items_at_once() {
    let shop = Announcing::start().await;
    let first = shop.buy_as_guest("mock", "de").await;
    shop.step(&first, "pay", json!({"provider": "mock"})).await;
    shop.mail(&first, "order.paid").await;

    let more = post(&format!("/api/v2/orders/{first}/lines:add"), json!({"items": items(&[(&shop.sku, 1)])}));
    let added = text(&shop.bench.write(more).await.expect(201)["order_no"]);
    let mail = shop.mail(&added, "order.payment_link").await.to_string();
    let first_no = shop.bench.short_no(&first).await;
    assert!(mail.contains(&format!("ergänzen Ihre Bestellung {first_no}.")), "{mail}");
    assert!(
        mail.contains(&format!("https://shop.example/o/{added}")) && mail.contains("Bestellung bezahlen"),
        "{mail}"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn added_items_with_cash_on_delivery_are_confirmed_with_the_new_total() {
    let shop = Announcing::start().await;
    let order_no = shop.buy_as_guest("cash_on_delivery", "en").await;
    shop.mail(&order_no, "order.confirmed").await;
    shop.step(&order_no, "lines:edit", json!({"items": items(&[(&shop.sku, 7)])})).await;
    let sent = shop.sent(&format!("order_no={order_no}&scene=order.confirmed"), 2).await;
    assert!(shop.whole(&sent[0]).await.to_string().contains("70.00"));
}

#[tokio::test(flavor = "multi_thread")]
async fn an_edit_of_an_unpaid_transfer_sends_its_new_amount() {
    let shop = Announcing::start().await;
    let order_no = shop.buy_as_guest("bank_transfer", "en").await;
    shop.mail(&order_no, "order.bank_details").await;

    shop.step(&order_no, "lines:edit", json!({"items": items(&[(&shop.sku, 7)])})).await;
    let sent = shop.sent(&format!("order_no={order_no}&scene=order.bank_details"), 2).await;
    let content = text(&shop.whole(&sent[0]).await["content"]["text"]);
    assert!(content.contains("70.00") && content.contains("replaces any earlier one"), "{content}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_new_tracking_number_is_sent_once_and_a_voided_parcel_is_not_announced() {
    let shop = Announcing::start().await;
    let order_no = shop.buy_as_guest("mock", "en").await;
    shop.step(&order_no, "pay", json!({"provider": "mock"})).await;
    let parcel = json!({"order_no": order_no, "carrier": "sf", "tracking_no": "SF1111"});
    let id = text(&shop.bench.write(post("/api/v2/shipments", parcel)).await.expect(201)["id"]);
    shop.mail(&order_no, "order.shipped").await;

    let number = json!({"carrier": "sf", "tracking_no": "SF2222"});
    for (step, body) in [("void", json!({})), ("correct", number.clone()), ("correct", number)] {
        shop.bench.write(post(&format!("/api/v2/shipments/{id}/{step}"), body)).await.expect(200);
    }
    shop.catch_up().await;

    let sent = shop.sent(&format!("order_no={order_no}&scene=order.shipped"), 2).await;
    let content = text(&shop.whole(&sent[0]).await["content"]["text"]);
    assert_eq!(sent.len(), 2);
    assert!(content.contains("SF2222") && content.contains("a new tracking number"), "{content}");
}

/// woocommerce-abandoned-cart #462: reminders of cancelled orders.
#[tokio::test(start_paused = true)]
async fn only_an_order_that_still_waits_is_reminded_and_an_idle_shop_writes_no_position() {
    let shop = Announcing::with_bench(Bench::in_world(previewing(), pausable_world()).await).await;
    let mut orders = Vec::new();
    for _ in 0..3 {
        orders.push(shop.buy_as_guest("mock", "en").await);
    }
    let reminders = format!("{LOG}?scene=order.reminder");
    shop.bench.until(&reminders, |page| page["data"].as_array().unwrap().len() == 3).await;
    shop.step(&orders[0], "cancel", json!({})).await;
    shop.step(&orders[1], "pay", json!({"provider": "mock"})).await;
    shop.mail(&orders[1], "order.paid").await;
    let positions = async || {
        let page = shop.bench.send(get("/api/v2/changes?limit=1000")).await.expect(200);
        page["data"].as_array().unwrap().iter().filter(|event| event["aggregate"] == "feed_cursor").count()
    };
    let before = positions().await;
    pass_minutes(11).await;
    let left = shop.bench.until(&reminders, |page| column(&page["data"], "status") == json!(["SENT"])).await;
    assert_eq!(left["data"][0]["order_no"], orders[2]);
    assert_eq!(positions().await, before);
}

#[tokio::test]
async fn a_due_balance_is_in_the_inbox_and_is_reminded_of_before_its_deadline() {
    let shop = Announcing::with_bench(Bench::in_world(previewing(), pausable_world()).await).await;
    let (ada, _) = Shopper::customer(&shop.bench, "ada@example.com").await;
    // The password is hashed on a thread that does not follow a paused clock.
    tokio::time::pause();
    let now_ms = shop.bench.state.shop.wall_ms();
    let presale = json!({
        "code": "PRE", "type": "PRESALE", "deposit_minor": 300, "worth_minor": 300, "missed": "FORFEIT",
        "balance_starts_at": Time(now_ms + 30_000), "balance_ends_at": Time(now_ms + 96 * 3_600_000),
    });
    shop.bench.write(post("/api/v2/promotions", presale)).await.expect(201);
    let order_no = shop.buy(&ada, json!({"payment_provider": "mock"}), "en").await;
    shop.step(&order_no, "pay", json!({"provider": "mock"})).await;

    pass_minutes(1).await;
    shop.mail(&order_no, "order.reminder").await;
    let planned = shop.bench.send(get(&format!("{LOG}?scene=order.reminder&status=PENDING"))).await.expect(200);
    let times = column(&planned["data"], "send_at");
    assert!(times.as_array().unwrap().contains(&json!(Time(now_ms + 72 * 3_600_000))), "{planned}");

    shop.step(&order_no, "pay", json!({"provider": "mock", "kind": "BALANCE"})).await;
    let inbox = ada.send(get("/api/v2/me/notifications")).await.expect(200);
    let notices =
        Vec::from_iter(inbox["data"].as_array().unwrap().iter().filter(|item| item["scene"] == "order.reminder"));
    assert_eq!(notices.len(), 1, "{inbox}");
    assert!(text(&notices[0]["text"]).contains("14.00"), "{inbox}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_deposit_and_a_balance_with_one_deadline_have_one_reminder() {
    let shop = Announcing::start().await;
    let now_ms = shop.bench.state.shop.wall_ms();
    let presale = json!({
        "code": "PRE", "type": "PRESALE", "deposit_minor": 300, "worth_minor": 300, "missed": "FORFEIT",
        "balance_starts_at": Time(now_ms - 60_000), "balance_ends_at": Time(now_ms + 14 * 60_000),
    });
    shop.bench.write(post("/api/v2/promotions", presale)).await.expect(201);
    let order_no = shop.buy_as_guest("mock", "en").await;
    let planned = format!("{LOG}?order_no={order_no}&scene=order.reminder&status=PENDING");
    shop.bench.until(&planned, |page| page["data"][0].is_object()).await;

    shop.step(&order_no, "pay", json!({"provider": "mock"})).await;
    shop.mail(&order_no, "order.confirmed").await;
    shop.bench.until(&planned, |page| page["data"].as_array().unwrap().len() == 1).await;
}

/// nopCommerce #2981: duplicates from several instances.
#[tokio::test(flavor = "multi_thread")]
async fn a_large_entry_is_announced_once_although_the_epoch_ends() {
    let shop = Announcing::start().await;
    let mut one = order(&shop.bench.account(0).await, &[(&shop.sku, 1)]);
    one["payment_provider"] = json!("bank_transfer");
    shop.bench.write(post("/api/v2/orders/batch", json!({"orders": vec![one; 70]}))).await.expect(200);
    shop.bench.state.shop.cluster().journal().end_reign("a test");
    shop.catch_up().await;
    let mails = shop.sent("scene=order.new", 71).await;
    let orders: std::collections::BTreeSet<_> = mails.iter().map(|mail| text(&mail["order_no"])).collect();
    assert_eq!((mails.len(), orders.len()), (71, 71));
}

#[tokio::test(flavor = "multi_thread")]
async fn late_and_restored_messages_are_dropped_and_a_dead_letter_alerts_staff() {
    let shop = Announcing::without_channel(Bench::with(previewing()).await).await;
    shop.open_channel().await;
    let (_, account) = Shopper::customer(&shop.bench, "ada@example.com").await;
    let to = Addressee::Customer(AccountId::parse_prefixed(&account).unwrap());
    let (lineage, now_ms) = (shop.bench.state.lineage().unwrap(), shop.bench.state.shop.wall_ms());
    let reset = |lineage, at_ms| Notification::to_mailbox(Scene::PasswordReset, to, lineage, at_ms);
    shop.store(&reset(lineage + 1, now_ms)).await;
    shop.store(&reset(lineage, now_ms - 25 * 60 * 60 * 1_000)).await;
    let resets = format!("{LOG}?scene=auth.password_reset");
    let page = shop.bench.until(&resets, |page| column(&page["data"], "status") == json!(["DROPPED", "DROPPED"])).await;
    let resend = post(&format!("{LOG}/{}/resend", text(&page["data"][0]["id"])), json!({}));
    shop.bench.write(resend).await.problem(409, "INVALID_TRANSITION");
    // No preview has sent it, so its token is masked.
    assert!(text(&shop.whole(&page["data"][0]).await["content"]["text"]).contains("/account#***"));

    // Its link cannot be made without the shop's address.
    shop.bench.write(change("/api/v2/settings", json!({"public_url": null})).header("if-match", "*")).await.expect(200);
    let mut doomed = reset(lineage, now_ms);
    doomed.calls.count = FAILURES_MAX - 1;
    for _ in 0..2 {
        shop.store(&doomed).await;
    }
    shop.bench.until(&format!("{LOG}?status=DEAD_LETTER"), |page| page["data"].as_array().unwrap().len() == 2).await;
    shop.catch_up().await;
    assert_eq!(shop.sent("scene=ops.alert", 1).await.len(), 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn inboxes_show_what_their_readers_may_see_and_each_has_an_own_mark() {
    let shop = Announcing::start().await;
    let bench = &shop.bench;
    let (ada, _) = Shopper::customer(bench, "ada@example.com").await;
    let (bob, _) = Shopper::customer(bench, "bob@example.com").await;
    let order_no = shop.buy(&ada, json!({"payment_provider": "mock"}), "en").await;
    shop.step(&order_no, "pay", json!({"provider": "mock"})).await;
    bench.write(patch("/api/v2/config/stock-alerts", 1, json!({"low_threshold": 1_000}))).await.expect(200);
    assert_eq!(shop.sent("scene=stock.low", 1).await[0]["recipient"], STAFF_ADDRESS);
    let mut staff = Vec::new();
    for (email, role) in [("support@example.com", "SUPPORT"), ("catalog@example.com", "CATALOG")] {
        let (_, password) = bench.staff(email, role).await;
        staff.push(bench.sign_in(email, &password).await.0);
    }
    let mail = shop.mail(&order_no, "order.paid").await;
    let masked = bench.send(with(get(&format!("{LOG}/{}", text(&mail["id"]))), &staff[0])).await.expect(200);
    assert_eq!(masked["recipient"], "a***@example.com");
    assert!(!masked.to_string().contains("西湖路") && mail.to_string().contains("西湖路"));

    for (path, token, scenes) in [
        ("/api/v2/me/notifications", &ada.token, json!(["order.paid"])),
        ("/api/v2/me/notifications", &bob.token, json!([])),
        ("/api/v2/me/inbox", &staff[1], json!(["stock.low"])),
    ] {
        let read = async |path: String| bench.send(with(get(&path), token)).await.expect(200);
        let page = read(path.to_owned()).await;
        assert_eq!(column(&page["data"], "scene"), scenes);
        assert_eq!(read(format!("{path}/unread")).await["unread"], scenes.as_array().unwrap().len());
        let mark = post(&format!("{path}/read"), json!({"through_index": 1_u64 << 50}));
        assert!(bench.write(with(mark, token)).await.expect(200)["through_index"].as_u64().unwrap() < 1 << 50);
        assert_eq!(read(format!("{path}/unread")).await["unread"], 0);
    }
    for language in ["en", "zh-CN"] {
        let page = bench.send(with(get("/api/v2/me/inbox").header("accept-language", language), &staff[1])).await;
        assert_eq!(text(&page.expect(200)["data"][0]["title"]).is_ascii(), language == "en");
    }
    assert_ne!(bench.send(with(get("/api/v2/me/inbox/unread"), &staff[0])).await.expect(200)["unread"], 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn consents_to_wechat_add_up_and_a_retry_adds_none() {
    let (bench, _) = open_shop().await;
    let (ada, _) = Shopper::customer(&bench, "ada@example.com").await;
    let consent = |ids: Value| post("/api/v2/me/wechat-subscriptions", json!({"openid": "oAda", "template_ids": ids}));
    for (key, remaining) in [("first", 1), ("first", 1), ("second", 2)] {
        let left = ada.send(consent(json!(["aB-1"])).key(key)).await.expect(200);
        assert_eq!(left["data"], json!([{"template_id": "aB-1", "remaining": remaining}]));
    }
    ada.send(consent(json!([]))).await.expect(400);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_mail_server_receives_the_token_that_the_log_masks() {
    let mut mailbox = Mailbox::start();
    let shop = Announcing::without_channel(Bench::with(Mailbox::config()).await).await;
    mailbox.connect(&shop.bench).await;
    let order_no = shop.buy_as_guest("cash_on_delivery", "en").await;
    let mails = [mailbox.next_mail().await, mailbox.next_mail().await];
    let own = mails.iter().find(|mail| mail.recipient == "ada@example.com").unwrap();
    assert!(own.text.contains("#ot_") && own.html.contains("#ot_"), "{own:?}");
    let logged = shop.mail(&order_no, "order.confirmed").await.to_string();
    assert!(logged.contains("#***") && !logged.contains("#ot_"), "{logged}");
}

/// nightingale #369: a robot blocked for too many messages.
#[tokio::test(flavor = "multi_thread")]
async fn alerts_that_wait_for_a_robot_are_sent_together() {
    let (open, gate) = tokio::sync::watch::channel(false);
    let (posted, mut posts) = tokio::sync::mpsc::unbounded_channel();
    let robot = Router::new().fallback(move |body: String| {
        let (mut gate, posted) = (gate.clone(), posted.clone());
        async move {
            drop(gate.wait_for(|is_open| *is_open).await);
            posted.send(body).unwrap();
            "ok"
        }
    });
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let settings = json!({"url": format!("http://{}/hook", listener.local_addr().unwrap())});
    tokio::spawn(async move { axum::serve(listener, robot).await });
    let shop = Announcing::without_channel(Bench::with(Mailbox::config()).await).await;
    let channel = json!({"service": "SLACK", "name": "Team", "scenes": ["order.new"], "settings": settings});
    shop.bench.write(post("/api/v2/notification-channels", channel)).await.expect(201);
    for _ in 0..4 {
        shop.buy_as_guest("cash_on_delivery", "en").await;
    }
    let are_four = |page: &Value| page["data"].as_array().unwrap().len() == 4;
    shop.bench.until(&format!("{LOG}?medium=SLACK"), are_four).await;
    open.send_replace(true);
    shop.bench.until(&format!("{LOG}?medium=SLACK&status=SENT"), are_four).await;
    let bodies: Vec<String> = std::iter::from_fn(|| posts.try_recv().ok()).collect();
    assert!(bodies.len() <= 2 && bodies.concat().matches("goods TEA").count() == 4, "{bodies:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_key_with_few_permissions_gets_no_links_and_no_contacts() {
    let shop = Announcing::start().await;
    let order_no = shop.buy_as_guest("mock", "en").await;
    shop.step(&order_no, "pay", json!({"provider": "mock"})).await;
    let mail = shop.mail(&order_no, "order.paid").await;
    let permissions = ["settings:write", "notifications:read", "notifications:write", "orders:read"];
    let key = post("/api/v2/api-keys", json!({"name": "Tool", "permissions": permissions}));
    let key = text(&shop.bench.write(key).await.expect(201)["secret"]);
    let send = async |ask: Ask| shop.bench.write(with(ask, &key)).await;

    let settings = |body: Value| change("/api/v2/settings", body).header("if-match", "*");
    send(settings(json!({"name": "Tea"}))).await.expect(200);
    send(settings(json!({"public_url": "https://other.example"}))).await.problem(403, "FORBIDDEN");
    let setup = json!({"country": "CN", "currency": "CNY", "time_zone": "Asia/Shanghai", "public_url": "https://other.example"});
    send(post("/api/v2/setup", setup)).await.problem(403, "FORBIDDEN");

    let sms = |scene: &str| {
        let body = json!({"service": "PREVIEW", "medium": "SMS", "name": "SMS", "scenes": [scene]});
        post("/api/v2/notification-channels", body)
    };
    // Every SMS channel carries the codes with which customers sign in.
    send(sms("order.new")).await.problem(403, "FORBIDDEN");
    let wider = json!({"name": "SMS", "permissions": ["notifications:write", "orders:read", "customers:write"]});
    let wider = text(&shop.bench.write(post("/api/v2/api-keys", wider)).await.expect(201)["secret"]);
    let send = async |ask: Ask| shop.bench.write(with(ask, &wider)).await;
    for scene in ["order.paid", "stock.low"] {
        send(sms(scene)).await.problem(403, "FORBIDDEN");
    }
    let path = format!("/api/v2/notification-channels/{}", text(&send(sms("order.new")).await.expect(201)["id"]));
    send(change(&path, json!({"scenes": ["order.paid"]})).header("if-match", "*")).await.problem(403, "FORBIDDEN");

    let seen = shop.bench.send(with(get(&format!("{LOG}/{}", text(&mail["id"]))), &key)).await.expect(200);
    assert_eq!(seen["recipient"], Value::Null);
    assert!(text(&mail["content"]["text"]).contains("Ada") && !text(&seen["content"]["text"]).contains("Ada"));
}

#[tokio::test(start_paused = true)]
async fn unpaid_orders_cannot_flood_a_mailbox_and_a_paid_one_is_still_confirmed() {
    let shop = Announcing::with_bench(Bench::in_world(previewing(), pausable_world()).await).await;
    for tag in 0..11 {
        let cart = shop.bench.write(new_cart().without("authorization")).await.expect(201);
        let body = json!({"email": format!("ada+{tag}@example.com"), "payment_provider": "cash_on_delivery"});
        shop.buy(&Shopper::new(&shop.bench, text(&cart["token"]), &cart), body, "en").await;
    }
    for (minutes, count) in [(1, 3), (11, 10)] {
        pass_minutes(minutes).await;
        assert_eq!(shop.sent("scene=order.confirmed", count).await.len(), count);
    }
    let paid = shop.buy_as_guest("mock", "en").await;
    shop.step(&paid, "pay", json!({"provider": "mock"})).await;
    shop.mail(&paid, "order.paid").await;

    pass_minutes(75).await;
    assert_eq!(shop.sent("scene=order.confirmed", 11).await.len(), 11);
}

#[tokio::test(start_paused = true)]
async fn cancelled_orders_send_few_mails_and_the_next_real_one_gets_its_bank_details() {
    let shop = Announcing::with_bench(Bench::in_world(previewing(), pausable_world()).await).await;
    for _ in 0..10 {
        let order_no = shop.buy_as_guest("bank_transfer", "en").await;
        pass_minutes(1).await;
        shop.step(&order_no, "cancel", json!({})).await;
    }
    let real = shop.buy_as_guest("bank_transfer", "en").await;
    pass_minutes(11).await;

    assert!(text(&shop.mail(&real, "order.bank_details").await["content"]["text"]).contains("IBAN DE02 1203"));
    for (scene, count) in [("order.bank_details", 4), ("order.cancelled", 3)] {
        assert_eq!(shop.sent(&format!("scene={scene}"), count).await.len(), count, "{scene}");
    }
}

/// PrestaShop/prestashop.github.io #520: shops mailed the links that strangers had entered as names.
#[tokio::test(flavor = "multi_thread")]
async fn a_mail_repeats_what_a_visitor_has_typed_only_after_a_payment() {
    let shop = Announcing::start().await;
    let (unverified, _) = Shopper::customer(&shop.bench, "bob@example.com").await;
    let of_customer = shop.buy(&unverified, json!({"payment_provider": "bank_transfer"}), "en").await;
    let of_guest = shop.buy_as_guest("bank_transfer", "en").await;
    let quotes = |mail: Value| ["Hello Ada", "西湖路"].map(|typed| mail["content"].to_string().contains(typed));

    for order_no in [of_customer, of_guest] {
        assert_eq!(quotes(shop.mail(&order_no, "order.bank_details").await), [false; 2]);
        shop.step(&order_no, "confirm-payment", json!({"provider": "bank_transfer"})).await;
        assert_eq!(quotes(shop.mail(&order_no, "order.paid").await), [true; 2]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn no_message_has_the_name_of_an_earlier_guest() {
    let shop = Announcing::start().await;
    shop.catch_up().await;
    let cart = shop.bench.write(new_cart().without("authorization")).await.expect(201);
    let guest = Shopper::new(&shop.bench, text(&cart["token"]), &cart);
    guest.put(&shop.sku, 1).await;
    let order_no = text(&guest.check_out(as_guest()).await.expect(201)["order_no"]);
    shop.step(&order_no, "pay", json!({"provider": "mock"})).await;
    for scene in ["order.paid", "order.new"] {
        assert!(!text(&shop.mail(&order_no, scene).await["content"]["text"]).contains("Ada"));
    }
}
