//! Automations. `webhooks.rs` has their calls, and `cluster-tests/tests/suite` a restore and a killed leader.

mod rewards;

use agora_api_base::response::{schema::merge, time::Time};
use agora_api_people::privacy::erase_due;
use agora_domain::document::TERMS_LEVEL;

use super::*;
use crate::tests::{
    mailbox::{Mailbox, STAFF_ADDRESS},
    provider_bench::{pass_minutes, pausable_world},
    reversals::upgrading::found_at_level,
    rules::{check_fields, check_invalid, create},
};

const AUTOMATIONS: &str = "/api/v2/automations";
const RUNS: &str = "/api/v2/automation-runs";

fn action(name: &str) -> Value {
    json!({"action": name})
}

fn wait(duration: &str) -> Value {
    json!({"action": "WAIT", "duration": duration})
}

fn check(condition: &str) -> Value {
    json!({"action": "CHECK", "condition": condition})
}

fn tag(name: &str) -> Value {
    json!({"action": "TAG", "tag": name})
}

fn definition(event: &str, condition: Option<&str>, steps: &[Value]) -> Value {
    json!({"name": "Review", "trigger": format!("order.{event}"), "condition": condition, "steps": steps})
}

fn have_ended(page: &Value) -> bool {
    page["data"].as_array().is_some_and(|runs| runs.iter().all(|run| run["status"] != "WAITING"))
}

/// A shop with tea at 1000, and an account that can pay for it.
struct AutomatedShop {
    bench: Bench,
    tea: String,
    buyer: String,
}

impl AutomatedShop {
    async fn start() -> Self {
        Self::of(Bench::with(Mailbox::config()).await).await
    }

    async fn with_paused_clock() -> Self {
        Self::of(Bench::in_world(Mailbox::config(), pausable_world()).await).await
    }

    async fn of(bench: Bench) -> Self {
        let methods = json!({"payment_methods": ["balance", "mock", "cash_on_delivery"]});
        bench.write(patch("/api/v2/config/checkout", 1, methods)).await.expect(200);
        Self { tea: bench.sku("TEA", 1_000, 500).await, buyer: bench.account(1_000_000).await, bench }
    }

    /// Returns the path of the automation.
    async fn on(&self, event: &str, condition: Option<&str>, steps: &[Value]) -> String {
        create(&self.bench, AUTOMATIONS, definition(event, condition, steps)).await.0
    }

    async fn amend(&self, path: &str, fields: Value) {
        self.bench.write(change(path, fields).header("if-match", "*")).await.expect(200);
    }

    /// Returns the step that gives a coupon of a new batch.
    async fn coupon(&self, limits: Value) -> Value {
        let promotion = json!({"code": "SORRY", "type": "FIXED", "off_minor": 100, "needs_coupon": true});
        let (_, id) = create(&self.bench, "/api/v2/promotions", promotion).await;
        let batch = merge([json!({"code": "SORRY", "promotion_id": id}), limits]);
        json!({"action": "GIVE_COUPON", "batch_id": create(&self.bench, "/api/v2/coupons/batches", batch).await.1})
    }

    async fn place(&self, units: u64, fields: Value) -> Value {
        let body = merge([order(&self.buyer, &[(&self.tea, units)]), json!({"address": address()}), fields]);
        self.bench.write(post("/api/v2/orders", body)).await.expect(201)
    }

    async fn try_step(&self, order: &Value, name: &str, body: Value) -> Got {
        self.bench.write(post(&format!("/api/v2/orders/{}/{name}", text(&order["order_no"])), body)).await
    }

    async fn step(&self, order: &Value, name: &str) -> Value {
        let body = if name == "pay" { json!({"provider": "balance"}) } else { json!({}) };
        self.try_step(order, name, body).await.expect(200)
    }

    async fn paid(&self, units: u64) -> Value {
        self.step(&self.place(units, json!({})).await, "pay").await
    }

    async fn parcel(&self, order: &Value) -> Got {
        self.bench.write(post("/api/v2/shipments", json!({"order_no": order["order_no"], "carrier": "manual"}))).await
    }

    async fn read(&self, order: &Value) -> Value {
        self.bench.send(get(&format!("/api/v2/orders/{}", text(&order["order_no"])))).await.expect(200)
    }

    /// Waits until the runs of an order have ended, and returns them, the newest first.
    async fn runs(&self, order: &Value) -> Value {
        self.bench.until(&format!("{RUNS}?order_no={}", text(&order["order_no"])), have_ended).await["data"].take()
    }

    async fn decide(&self, run: &Value, decision: &str) -> Got {
        self.bench.write(post(&format!("{RUNS}/{}/{decision}", text(&run["id"])), json!({}))).await
    }

    /// Returns an order that the mock has paid, and the path for disputes of that payment.
    async fn paid_online(&self, units: u64) -> (Value, String) {
        let number = text(&self.place(units, json!({})).await["order_no"]);
        let payment = json!({"order_no": number, "provider": "mock"});
        let payment = self.bench.write(post("/api/v2/payments", payment)).await.expect(201);

        let order = self.bench.until(&format!("/api/v2/orders/{number}"), |order| order["status"] != "PAYING").await;
        (order, format!("/api/v2/payments/{}/reversals", text(&payment["pay_no"])))
    }

    async fn dispute(&self, path: &str, status: &str) {
        self.bench.write(post(path, json!({"provider_ref": "dispute", "status": status}))).await.expect(200);
    }

    /// Returns a field of all coupons, the oldest first.
    async fn coupons(&self, field: &str) -> Value {
        column(&self.bench.send(get("/api/v2/coupons")).await.expect(200)["data"], field)
    }

    /// Returns a paid order whose runs have ended.
    async fn rewarded(&self, units: u64) -> Value {
        let order = self.paid(units).await;
        self.runs(&order).await;
        order
    }

    async fn obstacles(&self) -> Value {
        column(&self.bench.send(get(AUTOMATIONS)).await.expect(200)["data"], "obstacle")
    }

    async fn tried(&self, automation: Value) -> Value {
        let result = self.bench.send(post("/api/v2/automations/try", automation)).await.expect(200);
        column(&result["examples"], "order_no")
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_hold_is_in_the_transaction_that_makes_an_order_ready() {
    let shop = AutomatedShop::start().await;
    let bench = &shop.bench;
    shop.on("ready", Some("cart.quantity >= 5"), &[action("HOLD"), tag("large")]).await;
    assert_eq!(shop.paid(4).await["status"], "PAID");

    let variant = json!({"code": "BOOK", "price": money(0), "on_hand": 9, "needs_shipping": false});
    let book = json!({"title": "Book", "status": "ACTIVE", "variants": [variant]});
    let book = text(&bench.write(post("/api/v2/products", book)).await.expect(201)["variants"][0]["sku_id"]);
    let free_download = shop.place(5, json!({"items": items(&[(&book, 5)]), "expected_total": money(0)})).await;
    let on_delivery = shop.place(5, json!({"payment_provider": "cash_on_delivery"})).await;
    let (by_provider, _) = shop.paid_online(5).await;

    for order in [shop.paid(5).await, free_download, on_delivery, by_provider] {
        check_fields(&order, json!({"status": "ON_HOLD", "tags": ["large"]}));
        assert_eq!(shop.try_step(&order, "ship", json!({})).await.status, 409);
        // Waybills and labels exist only for parcels.
        assert_eq!(shop.parcel(&order).await.status, 409);

        shop.step(&order, "release").await;
        assert_eq!(shop.step(&order, "ship").await["status"], "SHIPPED");
        assert_eq!(column(&shop.runs(&order).await, "status"), json!(["DONE"]));
    }
}

#[tokio::test]
async fn a_new_guest_is_reviewed_and_cannot_redirect_the_order_afterwards() {
    let shop = AutomatedShop::start().await;
    shop.on("ready", Some("customer.is_guest"), &[action("HOLD"), tag("suspect")]).await;
    let guest = Shopper::guest(&shop.bench).await;
    guest.put(&shop.tea, 1).await;

    let body = merge([as_guest(), json!({"payment_provider": "cash_on_delivery", "address": address()})]);
    let order = guest.check_out(body).await.expect(201);
    assert_eq!(order["status"], "ON_HOLD");
    assert!(["Review", "suspect"].iter().all(|internal| !order.to_string().contains(internal)), "{order}");

    // The review was one of this address.
    shop.step(&order, "release").await;
    let moved = json!({"address": merge([address(), json!({"line1": "Box 7"})])});
    let request = post(&format!("/api/v2/orders/{}/address", text(&order["order_no"])), moved.clone());
    shop.bench.write(with(request, &text(&order["order_token"]))).await.problem(409, "INVALID_TRANSITION");
    shop.try_step(&order, "address", moved).await.expect(200);
}

/// shopware/SwagPayPal#657: simultaneous reports of one payment started a flow twice.
#[tokio::test(flavor = "multi_thread")]
async fn simultaneous_payments_start_one_run_and_no_shipment_overtakes_it() {
    let shop = AutomatedShop::start().await;
    shop.on("ready", None, &[action("HOLD")]).await;

    for _ in 0..10 {
        let order = shop.place(1, json!({})).await;
        let pay = || shop.try_step(&order, "pay", json!({"provider": "balance"}));
        let (_, shipped, _, parcel) =
            tokio::join!(pay(), shop.try_step(&order, "ship", json!({})), pay(), shop.parcel(&order));
        assert_eq!([shipped.status, parcel.status], [409, 409]);
        assert_eq!(column(&shop.runs(&order).await, "status"), json!(["DONE"]));
    }
}

#[tokio::test]
async fn neither_another_hold_nor_a_new_address_nor_an_addition_bypasses_a_review() {
    let shop = AutomatedShop::start().await;
    shop.on("ready", Some("cart.quantity >= 5"), &[action("HOLD")]).await;
    shop.on("ready", Some("cart.quantity >= 9 or 'Box' in address.street"), &[action("HOLD")]).await;

    let twice = shop.paid(9).await;
    assert_eq!(shop.step(&twice, "release").await["status"], "ON_HOLD");
    assert_eq!(shop.step(&twice, "release").await["status"], "PAID");

    let first = shop.paid(1).await;
    let added = shop.try_step(&first, "lines:add", json!({"items": items(&[(&shop.tea, 5)])})).await.expect(201);
    assert_eq!(shop.step(&added, "pay").await["status"], "ON_HOLD");
    shop.step(&first, "hold").await;
    shop.step(&first, "release").await;
    assert_eq!(shop.read(&added).await["status"], "ON_HOLD");

    let moved = json!({"address": merge([address(), json!({"line1": "Box 7"})])});
    assert_eq!(shop.try_step(&shop.paid(1).await, "address", moved).await.expect(200)["status"], "ON_HOLD");
}

#[tokio::test]
async fn an_edit_of_fields_or_units_is_reviewed() {
    let shop = AutomatedShop::start().await;
    create(&shop.bench, "/api/v2/fields", json!({"on": "order", "key": "door", "type": "text", "label": "Door"})).await;
    shop.on("ready", Some("cart.fields.door == 'back' or cart.quantity == 1"), &[action("HOLD")]).await;

    let units = |count: u64| json!({"items": items(&[(&shop.tea, count)])});
    for (edit, harmless, suspect) in [
        ("fields", json!({"fields": {"door": "front"}}), json!({"fields": {"door": "back"}})),
        ("lines:edit", units(2), units(1)),
    ] {
        let order = shop.place(3, json!({"payment_provider": "cash_on_delivery"})).await;
        for (body, status) in [(harmless, "CONFIRMED"), (suspect, "ON_HOLD")] {
            shop.try_step(&order, edit, body).await.expect(200);
            assert_eq!(shop.read(&order).await["status"], status, "{edit}");
        }
    }
}

#[tokio::test]
async fn a_trial_matches_a_failed_condition_only_for_a_hold() {
    let shop = AutomatedShop::start().await;
    let doubtful = shop.paid(1).await;
    shop.paid(2).await;

    for (step, matches) in [(action("HOLD"), json!([doubtful["order_no"]])), (tag("large"), json!([]))] {
        let automation = definition("ready", Some("1 // (cart.quantity - 1) > 1"), &[step]);
        let result = shop.bench.send(post("/api/v2/automations/try", automation)).await.expect(200);
        check_fields(&result, json!({"tried": 2, "failures": 1}));
        assert_eq!(column(&result["examples"], "order_no"), matches);
    }
}

#[tokio::test(start_paused = true)]
async fn a_release_ends_only_the_hold_of_an_automation() {
    let shop = AutomatedShop::with_paused_clock().await;
    shop.on("ready", Some("cart.quantity == 1"), &[action("HOLD"), wait("1m"), action("RELEASE")]).await;
    shop.on("ready", Some("cart.quantity == 2"), &[action("HOLD")]).await;
    shop.on("tagged", Some("'approved' in order.tags"), &[action("RELEASE")]).await;

    let untouched = shop.paid(1).await;
    let suspect = shop.paid(1).await;
    shop.step(&suspect, "release").await;
    shop.step(&suspect, "hold").await;
    let approved = shop.paid(2).await;
    shop.try_step(&approved, "tags", json!({"tags": ["approved"]})).await.expect(200);
    pass_minutes(1).await;

    for (order, reason, status) in
        [(untouched, None, "PAID"), (suspect, Some("OTHER_HOLD"), "ON_HOLD"), (approved, None, "PAID")]
    {
        assert_eq!(shop.runs(&order).await[0]["reason"], json!(reason));
        assert_eq!(shop.read(&order).await["status"], status);
    }
}

#[tokio::test(start_paused = true)]
async fn the_last_of_two_holders_releases_unless_staff_have_held_the_order_too() {
    check_two_holders(AutomatedShop::with_paused_clock().await).await;
}

#[tokio::test(start_paused = true)]
async fn holds_without_reasons_end_in_the_same_way_during_an_upgrade() {
    let world = pausable_world();
    found_at_level(&world, TERMS_LEVEL);
    check_two_holders(AutomatedShop::of(Bench::in_world(Mailbox::config(), world).await).await).await;
}

async fn check_two_holders(shop: AutomatedShop) {
    shop.on("ready", None, &[action("HOLD"), wait("100s"), action("RELEASE")]).await;
    shop.on("paid", None, &[wait("10s"), action("HOLD"), wait("150s"), action("RELEASE")]).await;
    let orders = [shop.paid(1).await, shop.paid(1).await, shop.paid(1).await];
    shop.step(&orders[1], "hold").await;
    let noted = shop.try_step(&orders[2], "hold", json!({"reason": "Stolen card"})).await.expect(200);
    assert!(noted.to_string().contains("Stolen card"), "{noted}");

    pass_minutes(2).await;
    assert_eq!(shop.read(&orders[0]).await["status"], "ON_HOLD");

    pass_minutes(1).await;
    for (order, status) in orders.iter().zip(["PAID", "ON_HOLD", "ON_HOLD"]) {
        shop.runs(order).await;
        assert_eq!(shop.read(order).await["status"], status);
    }
}

/// shopware/shopware#4866: the change by one flow did not start the next. buttondown/roadmap#2699: a new tag
/// replaced the others. freescout-help-desk/freescout#416: a second workflow did not remove a tag.
#[tokio::test]
async fn automations_start_each_other_but_never_in_a_loop() {
    let shop = AutomatedShop::start().await;
    let untag = |name: &str| json!({"action": "UNTAG", "tag": name});
    shop.on("tagged", Some("'b' in order.tags"), &[untag("B"), tag("a")]).await;
    shop.on("tagged", Some("'a' in order.tags"), &[untag("a"), tag("b")]).await;
    shop.on("placed", None, &[tag("kept"), tag("a")]).await;

    let order = shop.place(1, json!({})).await;
    assert_eq!(order["tags"], json!(["kept", "a"]));
    assert_eq!(shop.try_step(&order, "tags", json!({"tags": ["b"]})).await.expect(200)["tags"], json!(["b"]));
    assert_eq!(column(&shop.runs(&order).await, "status"), json!(["DONE", "DONE", "DONE"]));
}

/// CiviCooP/org.civicoop.civirules#193: a check after a delay saw old data; #200: a step ran for what was deleted.
/// shopware/shopware#4510: a flow never continued after its delay.
#[tokio::test(start_paused = true)]
async fn a_check_after_a_wait_sees_the_present_order_and_a_trial_agrees() {
    let shop = AutomatedShop::with_paused_clock().await;
    let steps = [wait("1m"), check("order.awaits_shipment"), tag("late")];
    shop.on("ready", None, &steps).await;
    let late = shop.paid(1).await;
    let shipped = shop.step(&shop.paid(1).await, "ship").await;
    let cancelled = shop.step(&shop.paid(1).await, "cancel").await;
    assert_eq!(shop.tried(definition("ready", None, &steps)).await, json!([]));
    pass_minutes(2).await;

    assert_eq!(shop.runs(&shipped).await[0]["reason"], "CONDITION_FALSE");
    assert_eq!(shop.runs(&cancelled).await[0]["reason"], "ORDER_CANCELLED");
    assert_eq!(shop.step(&late, "ship").await["tags"], json!(["late"]));
    assert_eq!(shop.tried(definition("ready", None, &steps)).await, json!([late["order_no"]]));
}

/// glific/glific#4144: an inactive flow continued for those who were in it.
#[tokio::test(start_paused = true)]
async fn a_waiting_run_follows_an_edit_and_stops_after_a_pause_a_deletion_or_other_earlier_steps() {
    let shop = AutomatedShop::with_paused_clock().await;
    let mut paths = Vec::new();
    for name in ["paused", "deleted", "reordered", "typo"] {
        paths.push(shop.on("paid", None, &[wait("1m"), tag(name)]).await);
    }
    let order = shop.paid(1).await;

    shop.amend(&paths[0], json!({"status": "PAUSED"})).await;
    shop.bench.write(ask(Method::DELETE, &paths[1]).header("if-match", "*")).await.expect(200);
    shop.amend(&paths[2], json!({"steps": [tag("first"), tag("second")]})).await;
    shop.amend(&paths[3], json!({"steps": [wait("1m"), tag("corrected")]})).await;
    pass_minutes(1).await;

    assert_eq!(column(&shop.runs(&order).await, "status"), json!(["DONE", "STOPPED", "STOPPED", "STOPPED"]));
    assert_eq!(shop.read(&order).await["tags"], json!(["corrected"]));
}

#[tokio::test(start_paused = true)]
async fn a_parcel_is_stuck_from_its_last_event_unless_it_is_delivered_or_untracked() {
    let shop = AutomatedShop::with_paused_clock().await;
    let steps = [json!({"action": "WAIT_FOR_STUCK_PARCEL", "duration": "100s"}), tag("stuck")];
    shop.on("shipped", None, &steps).await;
    let orders = [shop.paid(1).await, shop.paid(1).await, shop.paid(1).await];
    let mut parcels = Vec::new();
    for order in &orders {
        parcels.push(text(&shop.parcel(order).await.expect(201)["id"]));
    }

    pass_minutes(1).await;
    for (id, status) in parcels.iter().zip(["IN_TRANSIT", "DELIVERED"]) {
        shop.bench.write(post(&format!("/api/v2/shipments/{id}/events"), json!({"status": status}))).await.expect(200);
    }
    pass_minutes(1).await;
    for order in &orders[1..] {
        assert_eq!(shop.runs(order).await[0]["reason"], "NO_STUCK_PARCEL");
    }
    assert_ne!(shop.read(&orders[0]).await["tags"], json!(["stuck"]));

    pass_minutes(1).await;
    assert_eq!(shop.read(&orders[0]).await["tags"], json!(["stuck"]));
    assert_eq!(shop.tried(definition("shipped", None, &steps)).await, json!([orders[0]["order_no"]]));
}

/// shopware/shopware#8337: a refused transition failed unnoticed. shopware/SwagPayPal#300: it aborted the payment.
#[tokio::test]
async fn a_failure_spares_the_request_and_waits_for_staff() {
    let shop = AutomatedShop::start().await;
    shop.on("ready", Some("1 // (cart.quantity - 1) > 1"), &[action("HOLD"), tag("large")]).await;
    shop.on("shipped", None, &[action("CANCEL")]).await;
    let order = shop.paid(1).await;
    assert_eq!(order["status"], "ON_HOLD");
    shop.step(&order, "release").await;
    shop.step(&order, "ship").await;

    let runs = shop.runs(&order).await;
    assert_eq!(column(&runs, "reason"), json!(["REFUSED", "CONDITION_FAILED"]));
    assert!(text(&runs[0]["error"]).contains("SHIPPED"), "{runs}");
    assert_eq!(shop.bench.send(get("/api/v2/reports/tasks")).await.expect(200)["automation_runs_failed"], 2);

    shop.decide(&runs[1], "retry").await.expect(200);
    assert_eq!(shop.runs(&order).await[1]["reason"], "CONDITION_FAILED");
    shop.decide(&runs[0], "stop").await.expect(200);
    shop.decide(&runs[0], "retry").await.problem(409, "INVALID_TRANSITION");
    assert!(shop.bench.state.metrics_page().contains("agora_automation_failures 1"));
}

#[tokio::test]
async fn a_retry_repeats_no_step_and_a_batch_keeps_its_limits() {
    let shop = AutomatedShop::start().await;
    let coupon = shop.coupon(json!({"total_max": 1, "per_customer_max": 2})).await;
    let batch = format!("/api/v2/coupons/batches/{}", text(&coupon["batch_id"]));
    shop.on("paid", None, &[action("CANCEL"), coupon]).await;
    assert_eq!(shop.runs(&shop.paid(1).await).await[0]["status"], "DONE");
    assert_eq!(shop.obstacles().await, json!(["NO_COUPONS"]));

    let order = shop.paid(1).await;
    let failed = shop.runs(&order).await[0].take();
    assert_eq!(failed["reason"], "REFUSED");
    assert_eq!(shop.read(&order).await["status"], "CANCELLED");

    shop.amend(&batch, json!({"total_max": 9})).await;
    shop.decide(&failed, "retry").await.expect(200);
    check_fields(&shop.runs(&order).await[0], json!({"status": "DONE", "earlier_steps": 1}));
    check_fields(&shop.runs(&shop.paid(1).await).await[0], json!({"status": "STOPPED", "reason": "COUPON_LIMIT"}));
}

#[tokio::test]
async fn a_retry_cancels_no_order_that_was_paid_after_its_check() {
    let shop = AutomatedShop::start().await;
    shop.on("tagged", None, &[check("not order.is_paid"), tag("unpaid"), action("CANCEL")]).await;
    let order = shop.place(1, json!({})).await;
    let most_tags = Vec::from_iter((0..20).map(|number| format!("t{number}")));
    shop.try_step(&order, "tags", json!({"tags": most_tags})).await.expect(200);
    shop.try_step(&order, "tags", json!({"tags": []})).await.expect(200);
    shop.step(&order, "pay").await;

    shop.decide(&shop.runs(&order).await[0], "retry").await.expect(200);
    assert_eq!(shop.runs(&order).await[0]["reason"], "CONDITION_FALSE");
    assert_eq!(shop.read(&order).await["status"], "PAID");
}

/// shopware/shopware#2451: conditions on the customer were always false in flows.
#[tokio::test(flavor = "multi_thread")]
async fn a_new_customer_gets_a_coupon_in_their_language_and_a_guest_none() {
    let shop = AutomatedShop::start().await;
    let bench = &shop.bench;
    let settings = json!({"public_url": "https://shop.example", "language": "en", "further_languages": ["de"]});
    shop.amend("/api/v2/settings", settings).await;
    let texts = json!({"title": "Thanks", "text": "Welcome", "translations": {"de": {"title": "Danke", "text": "<b>{{items}}"}}});
    let [to_staff, to_buyer] = ["MESSAGE_STAFF", "MESSAGE_BUYER"].map(|name| merge([action(name), texts.clone()]));
    shop.on("placed", Some("customer.is_new"), &[to_staff, shop.coupon(json!({})).await, to_buyer]).await;
    assert_eq!(shop.obstacles().await, json!(["NO_CHANNEL"]));
    let channel = json!({"service": "PREVIEW", "medium": "EMAIL", "name": "Mail", "staff_recipients": [STAFF_ADDRESS]});
    bench.write(post("/api/v2/notification-channels", channel)).await.expect(201);

    let guest = Shopper::guest(bench).await;
    guest.put(&shop.tea, 1).await;
    assert_eq!(shop.runs(&guest.check_out(as_guest()).await.expect(201)).await, json!([]));

    let (customer, _) = Shopper::customer(bench, "bob@example.com").await;
    customer.put(&shop.tea, 1).await;
    let checkout = customer.checkout(json!({"payment_provider": "mock"})).header("accept-language", "de");
    customer.send(checkout).await.expect(201);

    for (to, subject, words) in [("buyer", "Danke (", "Ihr Gutscheincode: SORRY-"), ("staff", "Thanks (", "Welcome")] {
        let path = format!("/api/v2/notifications?medium=EMAIL&scene=automation.{to}");
        let sent = bench.until(&path, |page| page["data"][0]["status"] == "SENT").await["data"].take();
        assert_eq!(sent.as_array().unwrap().len(), 1);

        let mail = bench.send(get(&format!("/api/v2/notifications/{}", text(&sent[0]["id"])))).await.expect(200);
        let html = text(&mail["content"]["html"]);
        assert!(text(&mail["content"]["subject"]).starts_with(subject) && html.contains(words), "{mail}");
        assert_eq!(html.contains("&lt;b&gt;1 × "), to == "buyer", "{html}");
    }
}

/// pretix/pretix#531 and thirtybees/thirtybees#1923 (braces in the subject), wp3sixty/woo-custom-emails#26 (in the text).
#[tokio::test(flavor = "multi_thread")]
async fn a_message_has_its_variables_filled_in_once_and_an_unknown_one_is_refused() {
    let shop = AutomatedShop::start().await;
    let bench = &shop.bench;
    shop.amend("/api/v2/settings", json!({"public_url": "https://shop.example", "language": "en"})).await;
    let channel = json!({"service": "PREVIEW", "medium": "EMAIL", "name": "Mail"});
    bench.write(post("/api/v2/notification-channels", channel)).await.expect(201);
    for (key, access) in [("door", "BUYER"), ("risk", "STAFF")] {
        create(
            bench,
            "/api/v2/fields",
            json!({"on": "order", "key": key, "type": "text", "label": key, "access": access}),
        )
        .await;
    }

    let message = |text: &str| json!({"action": "MESSAGE_BUYER", "title": "For {{ name }}", "text": text});
    for wrong in ["{{order}}", "{{fields.day}}", "{{fields.risk}}", "{{order_no}", "{{note}}"] {
        let refusal = bench.write(post(AUTOMATIONS, definition("paid", None, &[message(wrong)]))).await;
        assert_eq!(refusal.problem(400, "VALIDATION_FAILED")["errors"][0]["pointer"], "/steps/0/text", "{wrong}");
    }
    shop.on("paid", None, &[message("Order {{order_no}} goes to {{fields.door}}.")]).await;

    let (customer, _) = Shopper::customer(bench, "ada@example.com").await;
    customer.put(&shop.tea, 1).await;
    let checkout = json!({"payment_provider": "mock", "fields": {"door": "door {{items}}"}});
    let number = text(&customer.check_out(checkout).await.expect(201)["order_no"]);
    bench.write(post(&format!("/api/v2/orders/{number}/pay"), json!({"provider": "mock"}))).await.expect(200);

    let (_, mail) = super::notified_scenes::newest(bench, "EMAIL", "automation.buyer", 1).await;
    let sentence = format!("Order {} goes to door {{{{items}}}}.", bench.short_no(&number).await);
    assert!(mail.contains("For Ada") && mail.contains(&sentence), "{mail}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_buyer_who_has_declined_marketing_gets_a_coupon_only_in_the_inbox() {
    let shop = AutomatedShop::start().await;
    let bench = &shop.bench;
    shop.amend("/api/v2/settings", json!({"public_url": "https://shop.example"})).await;
    let channel = json!({"service": "PREVIEW", "medium": "EMAIL", "name": "Mail"});
    bench.write(post("/api/v2/notification-channels", channel)).await.expect(201);
    let message = json!({"action": "MESSAGE_BUYER", "title": "Thanks", "text": "Welcome"});
    shop.on("placed", None, &[message.clone(), shop.coupon(json!({})).await, message]).await;

    let (customer, id) = Shopper::customer(bench, "bob@example.com").await;
    shop.amend(&format!("/api/v2/customers/{id}"), json!({"accepts_marketing": false})).await;
    customer.put(&shop.tea, 1).await;
    customer.check_out(json!({"payment_provider": "mock"})).await.expect(201);

    let sent = "/api/v2/notifications?scene=automation.buyer&medium";
    bench.until(&format!("{sent}=INBOX"), |page| page["data"][1].is_object()).await;
    let mails = bench.send(get(&format!("{sent}=EMAIL"))).await.expect(200);
    assert_eq!(mails["data"].as_array().unwrap().len(), 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_message_with_a_revoked_coupon_is_dropped() {
    let shop = AutomatedShop::start().await;
    let bench = &shop.bench;
    shop.amend("/api/v2/settings", json!({"public_url": "https://shop.example"})).await;
    let channel = json!({"service": "PREVIEW", "medium": "EMAIL", "name": "Mail"});
    bench.write(post("/api/v2/notification-channels", channel)).await.expect(201);

    // Without the wait, the coupon would be a compensation, which stays valid.
    let message = json!({"action": "MESSAGE_BUYER", "title": "Thanks", "text": "Welcome"});
    shop.on("placed", None, &[shop.coupon(json!({})).await, wait("1ms"), action("CANCEL"), message]).await;
    let guest = Shopper::guest(bench).await;
    guest.put(&shop.tea, 1).await;
    guest.check_out(as_guest()).await.expect(201);

    let is_decided = |page: &Value| page["data"][0].is_object() && page["data"][0]["status"] != "PENDING";
    let mails = bench.until("/api/v2/notifications?scene=automation.buyer&medium=EMAIL", is_decided).await;
    assert_eq!(column(&mails["data"], "status"), json!(["DROPPED"]));
    assert!(mails.to_string().contains("no longer applies"), "{mails}");
    assert_eq!(shop.coupons("status").await, json!(["REVOKED"]));
}

#[tokio::test(flavor = "multi_thread")]
async fn an_erased_buyer_gets_no_coupon() {
    let shop = AutomatedShop::start().await;
    let bench = &shop.bench;
    shop.on("cancelled", Some("1 // (cart.quantity - 1) > 1"), &[shop.coupon(json!({})).await]).await;
    let (customer, id) = Shopper::customer(bench, "bob@example.com").await;
    customer.put(&shop.tea, 1).await;
    let order =
        customer.check_out(json!({"payment_provider": "cash_on_delivery", "address": address()})).await.expect(201);
    shop.step(&order, "cancel").await;

    bench.write(post(&format!("/api/v2/customers/{id}/erase"), json!({}))).await.expect(202);
    erase_due(&bench.state, bench.state.shop.wall_ms()).await.unwrap();
    shop.decide(&shop.runs(&order).await[0], "retry").await.expect(200);
    check_fields(&shop.runs(&order).await[0], json!({"reason": "BUYER_ERASED", "steps": []}));
}

#[tokio::test(flavor = "multi_thread")]
async fn an_automation_does_no_more_than_its_author_may_do_now() {
    let shop = AutomatedShop::start().await;
    let bench = &shop.bench;
    let (id, password) = bench.staff("manager@example.com", "MANAGER").await;
    let (token, _) = bench.sign_in("manager@example.com", &password).await;
    let as_manager = |request: Ask| bench.write(with(request, &token));

    let reward = definition("completed", None, &[shop.coupon(json!({})).await]);
    as_manager(post(AUTOMATIONS, reward.clone())).await.problem(403, "FORBIDDEN");
    let (of_owner, _) = create(bench, AUTOMATIONS, reward).await;
    as_manager(patch(&of_owner, 1, json!({"trigger": "order.placed"}))).await.problem(403, "FORBIDDEN");
    assert_eq!(as_manager(patch(&of_owner, 1, json!({"status": "PAUSED"}))).await.expect(200)["managed_by"], "shop");
    as_manager(patch(&of_owner, 2, json!({"status": "ACTIVE"}))).await.problem(403, "FORBIDDEN");

    let own = as_manager(post(AUTOMATIONS, definition("paid", None, &[action("CANCEL")]))).await.expect(201);
    let mut order = Value::Null;
    for loss in [json!({"role": "WAREHOUSE"}), json!({"role": "MANAGER", "status": "DISABLED"})] {
        shop.amend(&format!("/api/v2/staff/{id}"), loss).await;
        assert_eq!(shop.obstacles().await, json!([null, "ACCESS_LOST"]));
        order = shop.paid(1).await;
        shop.decide(&shop.runs(&order).await[0], "retry").await.expect(200);
        check_fields(&shop.runs(&order).await[0], json!({"reason": "ACCESS_LOST", "steps": []}));
    }

    shop.amend(&format!("{AUTOMATIONS}/{}", text(&own["id"])), json!({"status": "ACTIVE"})).await;
    shop.decide(&shop.runs(&order).await[0], "retry").await.expect(200);
    assert_eq!(shop.runs(&order).await[0]["status"], "DONE");
    assert_eq!(shop.read(&order).await["status"], "CANCELLED");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_review_holds_orders_after_its_author_has_left_and_releases_none() {
    let shop = AutomatedShop::start().await;
    let bench = &shop.bench;
    let (id, password) = bench.staff("manager@example.com", "MANAGER").await;
    let (token, _) = bench.sign_in("manager@example.com", &password).await;
    let review = definition("ready", Some("cart.quantity >= 5"), &[action("HOLD"), wait("1ms"), action("RELEASE")]);
    bench.write(with(post(AUTOMATIONS, review), &token)).await.expect(201);

    shop.amend(&format!("/api/v2/staff/{id}"), json!({"status": "DISABLED"})).await;
    assert!(bench.state.metrics_page().contains("agora_automation_failures 1"));
    assert_eq!(shop.paid(4).await["status"], "PAID");

    let large = shop.paid(5).await;
    check_fields(&shop.runs(&large).await[0], json!({"status": "FAILED", "reason": "ACCESS_LOST"}));
    assert_eq!(shop.read(&large).await["status"], "ON_HOLD");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_reward_ends_with_its_sale_and_the_next_order_earns_it_again() {
    let shop = AutomatedShop::start().await;
    let bench = &shop.bench;
    shop.on("paid", None, &[shop.coupon(json!({"total_max": 1})).await]).await;

    shop.step(&shop.rewarded(1).await, "cancel").await;
    assert_eq!(shop.coupons("status").await, json!(["REVOKED"]));
    let body = merge([order(&shop.buyer, &[(&shop.tea, 1)]), json!({"coupon_codes": shop.coupons("code").await})]);
    bench.write(post("/api/v2/orders", body)).await.problem(409, "COUPON_INVALID");

    let returned = shop.step(&shop.rewarded(2).await, "ship").await;
    for status in ["AVAILABLE", "REVOKED"] {
        let refund = json!({"order_no": returned["order_no"], "lines": [{"line_id": 1, "quantity": 1}]});
        bench.write(post("/api/v2/refunds", refund)).await.expect(201);
        assert_eq!(shop.coupons("status").await, json!([status]));
    }

    let (disputed, path) = shop.paid_online(1).await;
    shop.runs(&disputed).await;
    shop.step(&disputed, "ship").await;
    for (verdict, status) in [("LOST", "REVOKED"), ("WON", "AVAILABLE")] {
        shop.dispute(&path, verdict).await;
        assert_eq!(shop.coupons("status").await, json!([status]));
    }
}

#[tokio::test]
async fn a_reward_that_was_spent_before_the_cancellation_counts_as_the_next() {
    let shop = AutomatedShop::start().await;
    shop.on("paid", Some("cart.quantity == 5"), &[shop.coupon(json!({"per_customer_max": null})).await]).await;
    let mut large = shop.rewarded(5).await;
    let small = shop.place(1, json!({"coupon_codes": shop.coupons("code").await})).await;

    for _ in 0..2 {
        shop.step(&large, "cancel").await;
        large = shop.paid(5).await;
        assert_eq!(shop.runs(&large).await[0]["reason"], "COUPON_SPENT");
    }
    shop.rewarded(5).await;
    assert_eq!(shop.coupons("status").await, json!(["LOCKED", "AVAILABLE"]));

    // An unpaid order is no place to keep a reward.
    shop.step(&large, "cancel").await;
    shop.step(&small, "cancel").await;
    assert_eq!(shop.coupons("status").await, json!(["REVOKED", "AVAILABLE"]));
}

#[tokio::test]
async fn a_cancellation_frees_a_flash_sale_and_its_compensation_stays_valid() {
    let shop = AutomatedShop::start().await;
    let sale = json!({"code": "NOON", "sku_id": shop.tea, "price_minor": 500, "quota": 2});
    create(&shop.bench, "/api/v2/flash-sales", sale).await;
    let coupon = shop.coupon(json!({"per_customer_max": null})).await;
    shop.on("placed", Some("cart.quantity == 2"), &[coupon.clone(), action("CANCEL"), coupon]).await;

    let hoarded = shop.place(2, json!({"expected_total": money(1_000)})).await;
    assert_eq!(shop.runs(&hoarded).await[0]["status"], "DONE");
    assert_eq!(shop.coupons("status").await, json!(["AVAILABLE", "AVAILABLE"]));
    assert_eq!(shop.paid(1).await["totals"]["grand_total"], money(500));
}

#[tokio::test]
async fn a_presale_is_held_with_its_balance_and_cancelled_with_its_deposit() {
    let shop = AutomatedShop::start().await;
    let now_ms = shop.bench.state.shop.wall_ms();
    let presale = json!({
        "code": "PRE", "type": "PRESALE", "deposit_minor": 200, "worth_minor": 200, "missed": "FORFEIT",
        "balance_starts_at": Time(now_ms - 60_000), "balance_ends_at": Time(now_ms + 3_600_000),
    });
    create(&shop.bench, "/api/v2/promotions", presale).await;
    shop.on("ready", None, &[action("HOLD")]).await;
    shop.on("tagged", None, &[action("CANCEL")]).await;

    let books = shop.bench.books().await;
    let suspect = shop.paid(1).await;
    assert_eq!(suspect["status"], "AWAITING_BALANCE");
    shop.try_step(&suspect, "tags", json!({"tags": ["fraud"]})).await.expect(200);
    assert_eq!(column(&shop.runs(&suspect).await, "status"), json!(["DONE"]));
    assert_eq!(shop.bench.books().await, books);

    let balance = json!({"provider": "balance", "kind": "BALANCE"});
    assert_eq!(shop.try_step(&shop.paid(1).await, "pay", balance).await.expect(200)["status"], "ON_HOLD");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_review_and_a_dispute_do_not_end_each_others_hold() {
    let shop = AutomatedShop::start().await;
    shop.on("ready", None, &[action("HOLD")]).await;
    shop.on("tagged", None, &[action("RELEASE")]).await;
    let (order, path) = shop.paid_online(1).await;

    shop.dispute(&path, "OPEN").await;
    shop.try_step(&order, "tags", json!({"tags": ["approved"]})).await.expect(200);
    assert_eq!(shop.runs(&order).await[0]["reason"], "OTHER_HOLD");

    shop.dispute(&path, "WON").await;
    assert_eq!(shop.read(&order).await["status"], "ON_HOLD");
}

#[tokio::test]
async fn a_message_without_an_approved_template_is_an_obstacle() {
    let shop = AutomatedShop::start().await;
    shop.on("paid", None, &[json!({"action": "MESSAGE_BUYER", "title": "Thanks", "text": "Welcome"})]).await;
    let settings = json!({"access_key_id": "a", "access_key_secret": "b", "sign_name": "c"});
    let channel = json!({"service": "ALIYUN", "name": "SMS", "settings": settings});
    shop.bench.write(post("/api/v2/notification-channels", channel)).await.expect(201);
    assert_eq!(shop.obstacles().await, json!(["NO_TEMPLATE"]));

    let template = json!({
        "scene": "automation.buyer", "medium": "SMS", "language": "zh-CN", "body": "{{note}}",
        "provider_template_id": "SMS_1", "parameters": {"note": "{{note}}"},
    });
    shop.bench.write(post("/api/v2/notification-templates", template)).await.expect(201);
    assert_eq!(shop.obstacles().await, json!([null]));
}

#[tokio::test]
async fn a_mistake_names_its_field() {
    let bench = Bench::start().await;
    for (event, steps, pointer) in [
        ("ready", vec![], "/steps"),
        ("placed", vec![action("HOLD")], "/steps/0/action"),
        ("ready", vec![tag("a"), action("HOLD")], "/steps/1/action"),
        ("ready", vec![action("WAIT")], "/steps/0/duration"),
        ("ready", vec![wait("366d")], "/steps/0/duration"),
        ("ready", vec![json!({"action": "CANCEL", "condition": "order.is_paid"})], "/steps/0/condition"),
        ("ready", vec![check("order.status == 'PAYED'")], "/steps/0/condition"),
        (
            "ready",
            vec![json!({"action": "CALL_WEBHOOK", "webhook_id": format!("whk_{:026}", 1)})],
            "/steps/0/webhook_id",
        ),
    ] {
        check_invalid(&bench.write(post(AUTOMATIONS, definition(event, None, &steps))).await, pointer);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn conditions_read_what_the_order_stores() {
    let shop = AutomatedShop::start().await;
    create(&shop.bench, "/api/v2/promotions", json!({"code": "SPRING", "type": "FIXED", "off_minor": 100})).await;
    let card = shop.bench.write(post("/api/v2/gift-cards", json!({"amount": money(300)}))).await.expect(201);

    let to = merge([address(), json!({"company": "Acme", "district": "西湖区", "phone": "13800138000"})]);
    let order = shop.place(2, json!({"note": "Ring twice", "address": to})).await;
    shop.try_step(&order, "gift-cards", json!({"code": card["code"]})).await.expect(200);
    shop.step(&order, "pay").await;
    shop.step(&order, "ship").await;
    let refund = json!({"order_no": order["order_no"], "amount": money(200)});
    shop.bench.write(post("/api/v2/refunds", refund)).await.expect(201);

    let (_, reversals) = shop.paid_online(1).await;
    shop.dispute(&reversals, "OPEN").await;

    for (condition, matched) in [
        ("'spring' in cart.promotions", 2),
        ("cart.shipping_minor + cart.tax_minor == 0 and not cart.is_presale and not line.is_gift_card", 2),
        ("address.name == 'Ada' and address.company == 'Acme' and address.district == '西湖区'", 1),
        ("address.phone is endingwith('8000') and 'ring' in order.note|lower", 1),
        ("order.paid_by_gift_cards_minor == 300 and order.refunded_minor == 200 and order.was_shipped", 1),
        ("order.is_disputed and not order.was_shipped", 1),
        ("order.is_by_buyer or order.is_manual or order.is_addition or order.is_replacement or order.is_restock", 0),
        ("order.has_agent or order.has_open_case or order.is_backordered or order.has_vat_id", 0),
        ("order.billing_country == 'de'", 0),
    ] {
        let trial = post("/api/v2/conditions/try", json!({"place": "AUTOMATION", "condition": condition}));
        let result = shop.bench.send(trial).await.expect(200);
        assert_eq!([&result["matched"], &result["failures"]], [matched, 0], "{condition}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_automation_reads_the_address_and_the_language_of_a_guest() {
    let shop = AutomatedShop::start().await;
    shop.amend("/api/v2/settings", json!({"language": "de"})).await;
    shop.on("placed", Some("order.email is endingwith('@example.com') and order.language == 'de'"), &[tag("seen")])
        .await;

    let guest = Shopper::guest(&shop.bench).await;
    guest.put(&shop.tea, 1).await;
    let order = guest.check_out(as_guest()).await.expect(201);
    assert_eq!(shop.read(&order).await["tags"], json!(["seen"]));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_new_variable_waits_for_the_end_of_the_upgrade() {
    let bench = Bench::at_level(agora_domain::document::TERMS_LEVEL).await;
    let noted = || post(AUTOMATIONS, definition("paid", Some("order.note != ''"), &[tag("read")]));
    check_invalid(&bench.write(noted()).await, "/condition");

    bench.state.shop.cluster().finish_upgrade().await.unwrap();
    bench.write(noted()).await.expect(201);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_stored_text_with_an_unknown_variable_prevents_no_other_change() {
    let shop = AutomatedShop::start().await;
    let field = json!({"on": "order", "key": "door", "type": "text", "label": "Door", "access": "BUYER"});
    let (field, _) = create(&shop.bench, "/api/v2/fields", field).await;
    let message = |text: &str| json!({"action": "MESSAGE_BUYER", "title": "Hello", "text": text});
    let path = shop.on("paid", None, &[message("To {{fields.door}}")]).await;
    shop.amend(&field, json!({"access": "STAFF"})).await;

    shop.amend(&path, json!({"name": "Door", "steps": [tag("told"), message("To {{fields.door}}")]})).await;
    let reworded = change(&path, json!({"steps": [message("At {{fields.door}}")]})).header("if-match", "*");
    check_invalid(&shop.bench.write(reworded).await, "/steps/0/text");
}
