//! Orders after their placement: ways to pay, refunds, timers, and the work of staff.

mod addresses;
mod parcels;
mod payments;
mod receipts;
mod reductions;
mod timers;

use std::time::Duration;

use agora_api_base::response::time::Time;
use agora_domain::{AccountId, Currency, id::PrefixedId, quota::QuotaKey};

use super::*;

/// A shop with all payment methods, 10 units at 11,300, and a buyer with 100,000.
struct Sale {
    bench: Bench,
    sku: String,
    buyer: String,
}

impl Sale {
    async fn start() -> Self {
        Self::on(Bench::start().await).await
    }

    async fn on(bench: Bench) -> Self {
        let sale = Self { sku: bench.sku("A", 11_300, 10).await, buyer: bench.account(100_000).await, bench };
        sale.configure(json!({"payment_methods": ["balance", "cash_on_delivery", "bank_transfer", "mock"]}))
            .await
            .expect(200);
        sale
    }

    /// Starts a shop with a paused clock and a customer level, which sells 10 units at a price.
    async fn at_price(price_minor: i64) -> Self {
        let sale = Self::on(Bench::with_paused_clock().await).await;
        sale.configure(json!({"bank_transfer_overtime": "10s"})).await.expect(200);
        let levels = json!({"levels": [{"code": "GOLD", "name": "Gold", "min_growth": 100}]});
        sale.change(Method::PATCH, "config/levels", levels).await.expect(200);
        Self { sku: sale.bench.sku("B", price_minor, 10).await, ..sale }
    }

    async fn second_location(&self, quantity: u64) -> Value {
        let id = self.create("locations", json!({"code": "EAST", "name": "East"})).await["id"].take();
        let receipt = json!({"lines": items(&[(&self.sku, quantity)]), "location_id": id});
        self.bench.write(post("/api/v2/stock/receive", receipt)).await.expect(200);
        id
    }

    /// Returns the units on hand and the reserved ones of each location.
    async fn levels(&self) -> Value {
        let stock = self.read(&format!("skus/{}/stock", self.sku)).await;
        stock["locations"].as_array().unwrap().iter().map(|at| json!([at["on_hand"], at["reserved"]])).collect()
    }

    async fn change(&self, method: Method, path: &str, body: Value) -> Got {
        self.bench.write(ask(method, &format!("/api/v2/{path}")).json(&body).header("if-match", "*")).await
    }

    async fn configure(&self, body: Value) -> Got {
        self.change(Method::PATCH, "config/checkout", body).await
    }

    async fn create(&self, path: &str, body: Value) -> Value {
        self.bench.write(post(&format!("/api/v2/{path}"), body)).await.expect(201)
    }

    async fn read(&self, path: &str) -> Value {
        self.bench.send(get(&format!("/api/v2/{path}"))).await.expect(200)
    }

    /// Returns the request for one unit, with further fields.
    fn order(&self, mut fields: Value) -> Value {
        fields["user_id"] = json!(self.buyer);
        fields["items"] = items(&[(&self.sku, 1)]);
        fields
    }

    async fn place(&self, fields: Value) -> Value {
        self.create("orders", self.order(fields)).await
    }

    async fn step(&self, order: &Value, name: &str, body: Value) -> Got {
        self.bench.write(step(order, name, body)).await
    }

    async fn take(&self, order: &Value, name: &str) -> Value {
        self.step(order, name, json!({})).await.expect(200)
    }

    async fn pay(&self, order: &Value, provider: &str) -> Got {
        self.step(order, "pay", json!({"provider": provider})).await
    }

    async fn again(&self, resources: &str, resource: &Value) -> Value {
        self.read(&format!("{resources}/{}", text(&resource["id"]))).await
    }

    async fn refund(&self, order: &Value, mut fields: Value) -> Got {
        fields["order_no"] = order["order_no"].clone();
        self.bench.write(post("/api/v2/refunds", fields)).await
    }

    async fn set_policy(&self, sku: &str, policy: Value) {
        self.change(Method::PUT, &format!("skus/{sku}/policy"), policy).await.expect(200);
    }

    async fn wait_for(&self, order: &Value, status: &str) -> Value {
        for _ in 0..600 {
            let now = self.read(&format!("orders/{}", text(&order["order_no"]))).await;
            if now["status"] == status {
                return now;
            }
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
        panic!("{order} did not become {status}");
    }

    fn account(&self) -> AccountId {
        AccountId::parse_prefixed(&self.buyer).unwrap()
    }

    fn available_money(&self) -> i64 {
        let account = self.bench.state.shop.read_local().unwrap().account(self.account());
        account.unwrap().unwrap().wallet(Currency::CNY).available_minor()
    }

    async fn key_of_buyer(&self) -> impl Fn(Ask) -> Ask {
        let key = json!({"name": "app", "permissions": ["orders:read", "orders:write"], "account_id": self.buyer});
        with_bearer(text(&self.create("api-keys", key).await["secret"]))
    }
}

fn with_bearer(token: String) -> impl Fn(Ask) -> Ask {
    move |ask| ask.without("authorization").header("authorization", &format!("Bearer {token}"))
}

fn step(order: &Value, name: &str, body: Value) -> Ask {
    post(&format!("/api/v2/orders/{}/{name}", text(&order["order_no"])), body)
}

fn units(quantity: u32) -> Value {
    json!({"lines": [{"line_id": 1, "quantity": quantity}], "restock": true})
}

fn statuses(order: &Value) -> String {
    ["status", "payment_status", "fulfilment_status", "refund_status"].map(|name| text(&order[name])).join(" ")
}

#[tokio::test(flavor = "multi_thread")]
async fn a_plain_order_closes_by_itself_and_keeps_its_fields() {
    let sale = Sale::start().await;
    sale.configure(json!({"confirm_overtime": "1s", "finish_overtime": "1s"})).await.expect(200);
    let order = sale.place(json!({})).await;
    sale.pay(&order, "balance").await.expect(200);
    let ship = step(&order, "ship", json!({"carrier": "SF"})).key("ship");
    let shipped = sale.bench.write(ship.clone()).await.expect(200);
    assert_eq!((&shipped["allowed_transitions"], &shipped["version"]), (&json!(["COMPLETED"]), &json!(3)));
    let closed = sale.wait_for(&order, "CLOSED").await;
    assert_eq!(statuses(&closed), "CLOSED PAID DELIVERED NONE");
    for later in [&shipped, &closed] {
        let kept = order.as_object().unwrap().keys().filter(|name| *name != "amount_due");
        assert!(later.as_object().unwrap().keys().eq(kept), "{later}");
    }
    assert_eq!(sale.bench.write(ship).await.expect(200), shipped);
    for retry in ["ship", "confirm-receipt"] {
        assert_eq!(sale.take(&order, retry).await["no_change"], true);
    }
    let events = sale.read("changes?types=order.order.shipped,order.order.closed").await;
    let data = json!({"status": "SHIPPED", "cause": "REQUEST", "note": "SF", "shipment": {"carrier": "SF"}});
    assert_eq!((&events["data"][0]["data"], &events["data"][1]["data"]["cause"]), (&data, &json!("EXPIRED")));
}

#[tokio::test(flavor = "multi_thread")]
async fn cash_on_delivery_is_shipped_unpaid_and_confirmed_by_staff_alone() {
    let sale = Sale::start().await;
    let orders = json!({"orders": [sale.order(json!({"payment_provider": "cash_on_delivery"}))]});
    let batch = post("/api/v2/orders/batch", orders).key("batch");
    let placed = sale.bench.write(batch.clone()).await.expect(200);
    let order = &placed["results"][0]["order"];
    assert_eq!(statuses(order), "CONFIRMED UNPAID UNFULFILLED NONE");
    assert_eq!(sale.read("reports/tasks").await["to_ship"], 1);
    sale.take(order, "ship").await;
    assert_eq!(sale.take(order, "deliver").await["amount_due"], money(11_300));
    assert_eq!(sale.pay(order, "cash_on_delivery").await.expect(200)["payment_status"], "UNPAID");
    let confirm = step(order, "confirm-payment", json!({"provider": "cash_on_delivery"}));
    sale.bench.write(sale.key_of_buyer().await(confirm.clone())).await.expect(403);
    let paid = sale.bench.write(confirm.clone()).await.expect(200);
    assert_eq!(statuses(&paid), "DELIVERED PAID DELIVERED NONE");
    assert!(paid["deadlines"]["confirm_at"].is_string() && paid["history"][4]["change"] == "PAYMENT", "{paid}");
    assert_eq!(sale.bench.write(confirm).await.expect(200)["no_change"], true);
    assert_eq!(sale.bench.books().await, json!({"cash": 11_300, "sales_revenue": -11_300}));
    assert_eq!(sale.bench.write(batch).await.expect(200), placed);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_taxed_transfer_is_booked_and_owed_after_a_cancellation() {
    let sale = Sale::start().await;
    let tax = json!({"classes": [{"code": "standard", "rates": [{"country": "CN", "rate_ppm": 130_000}]}]});
    sale.change(Method::PUT, "config/tax", tax).await.expect(200);
    let order = sale.place(json!({"payment_provider": "bank_transfer", "address": {"country": "CN"}})).await;
    sale.pay(&order, "bank_transfer").await.expect(400);
    let confirm = |minor| json!({"provider": "bank_transfer", "expected_total": money(minor)});
    sale.step(&order, "confirm-payment", confirm(100)).await.problem(409, "PRICE_CHANGED");
    sale.step(&order, "confirm-payment", confirm(11_300)).await.expect(200);
    assert_eq!(sale.bench.books().await, json!({"bank": 11_300, "sales_revenue": -10_000, "tax_payable": -1_300}));

    let to = |country| json!({"address": {"country": country, "city": "Hangzhou"}});
    assert_eq!(sale.step(&order, "address", to("CN")).await.expect(200)["address"]["city"], "Hangzhou");
    let regional = sale.place(json!({"address": {"country": "CN", "region": "CN-33"}})).await;
    sale.step(&regional, "address", json!({"address": {"country": "CN", "region": "CN-ZJ"}})).await.expect(200);
    let untaxed = sale.place(json!({"address": {"country": "US"}})).await;
    sale.step(&untaxed, "address", to("CN")).await.problem(409, "PRICE_CHANGED");
    let file = sale.bench.send(get("/api/v2/exports/orders?details=1&status=PAID")).await;
    let file = String::from_utf8_lossy(&file.body);
    assert!(file.contains("0.00,13.00,113.00,0.00,13.00,PAID,bank_transfer,,,CN,,Hangzhou"), "{file}");
    assert!(file.contains(",13,") && file.contains(",13%: 13.00,"), "{file}");

    assert_eq!(statuses(&sale.take(&order, "cancel").await), "REFUNDING PAID UNFULFILLED PENDING");
    assert_eq!(sale.bench.books().await, json!({"bank": 11_300, "refunds_payable": -11_300}));
    assert_eq!(sale.read("reports/tasks").await["to_refund"], 1);
    assert_eq!(statuses(&sale.take(&order, "confirm-refund").await), "CANCELLED REFUNDED UNFULFILLED FULL");
    assert_eq!((sale.bench.books().await, sale.bench.stock(&sale.sku).await), (json!({}), (10, 2, 8)));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_mock_payment_needs_its_setting_and_is_never_refunded_to_the_wallet() {
    let sale = Sale::start().await;
    let held = sale.place(json!({"payment_provider": "balance"})).await;
    sale.pay(&held, "mock").await.expect(200);
    sale.take(&held, "cancel").await;
    assert_eq!((sale.available_money(), sale.bench.books().await), (100_000, json!({})));
    let late = sale.place(json!({"payment_provider": "mock"})).await;
    assert_eq!(
        sale.configure(json!({"payment_methods": null})).await.expect(200)["payment_methods"],
        json!(["balance"])
    );
    for provider in ["mock", "cash_on_delivery"] {
        sale.pay(&late, provider).await.problem(409, "PAYMENT_METHOD_UNAVAILABLE");
    }
    for methods in [json!([]), json!(["mock", "mock"]), json!(["cheque"])] {
        sale.configure(json!({"payment_methods": methods})).await.expect(400);
    }
    sale.configure(json!({"confirm_overtime": "0s"})).await.expect(400);
}

#[tokio::test(flavor = "multi_thread")]
async fn buyers_see_no_notes_tags_or_reasons_for_holds() {
    let sale = Sale::start().await;
    let (order, _untagged) = (sale.place(json!({})).await, sale.place(json!({})).await);
    sale.step(&order, "notes", json!({"text": "secret note"})).await.expect(200);
    sale.step(&order, "notes", json!({"text": " "})).await.expect(400);
    sale.step(&order, "tags", json!({"tags": ["secret", "secret"]})).await.expect(200);
    sale.step(&order, "tags", json!({"tags": vec!["many"; 21]})).await.expect(400);
    sale.pay(&order, "balance").await.expect(200);
    let held = sale.step(&order, "hold", json!({"reason": "secret reason"})).await.expect(200);
    assert_eq!((&held["tags"], &held["staff_notes"][1]["text"]), (&json!(["secret"]), &json!("secret reason")));
    assert_eq!(held["history"].as_array().unwrap().len(), 3);
    assert_eq!(sale.read("orders?tag=secret").await["data"], json!([held]));
    let refused = sale.step(&order, "ship", json!({})).await.problem(409, "INVALID_TRANSITION");
    assert_eq!(refused["details"]["allowed_transitions"], json!(["PAID", "CANCELLED"]));
    assert_eq!(sale.take(&order, "release").await["status"], "PAID");
    assert_eq!(sale.read("changes?types=order.order.paid").await["data"].as_array().unwrap().len(), 1);

    let as_buyer = sale.key_of_buyer().await;
    for ask in [
        get("/api/v2/orders"),
        get(&format!("/api/v2/orders/{}", text(&order["id"]))),
        step(&order, "cancel", json!({})),
    ] {
        let shown = sale.bench.write(as_buyer(ask)).await.expect(200).to_string();
        assert!(!shown.contains("secret"), "{shown}");
    }
    sale.bench.send(as_buyer(get("/api/v2/orders?tag=secret"))).await.expect(403);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_presale_takes_its_deposit_once_and_only_staff_can_return_it() {
    let sale = Sale::start().await;
    let now_ms = sale.bench.state.shop.wall_ms();
    let presale = json!({
        "code": "PRE", "type": "PRESALE", "deposit_minor": 1_000, "worth_minor": 2_000, "missed": "FORFEIT",
        "balance_starts_at": Time(now_ms + 2_000), "balance_ends_at": Time(now_ms + 3_600_000),
    });
    sale.create("promotions", presale).await;
    let by_transfer = sale.place(json!({"payment_provider": "bank_transfer"})).await;
    assert!(
        text(&by_transfer["expire_time"]) < text(&json!(Time(sale.bench.state.shop.wall_ms() + 7_200_000))),
        "{by_transfer}"
    );
    let mut orders = Vec::new();
    for _ in 0..3 {
        let order = sale.place(json!({"payment_provider": "balance"})).await;
        sale.pay(&order, "cash_on_delivery").await.problem(409, "INVALID_TRANSITION");
        assert_eq!(sale.pay(&order, "balance").await.expect(200)["amount_due"], money(9_300));
        orders.push(order);
    }
    sale.wait_for(&orders[0], "AWAITING_BALANCE").await;
    sale.step(&orders[0], "pay", json!({"provider": "balance", "kind": "DEPOSIT"})).await.expect(200);
    let unnamed = sale.step(&orders[0], "confirm-payment", json!({"provider": "bank_transfer"})).await;
    unnamed.problem(409, "INVALID_TRANSITION");
    assert_eq!(sale.bench.books().await, json!({"customer_deposits": -3_000}));
    assert_eq!(sale.pay(&orders[0], "balance").await.expect(200)["status"], "PAID");
    assert_eq!(statuses(&sale.take(&orders[1], "cancel").await), "CANCELLED PARTIALLY_PAID UNFULFILLED NONE");
    let refund = step(&orders[2], "cancel", json!({"refund_deposit": true}));
    sale.bench.write(sale.key_of_buyer().await(refund.clone())).await.expect(403);
    sale.bench.write(refund).await.expect(200);
    assert_eq!(sale.bench.books().await, json!({"sales_revenue": -10_300, "forfeited_deposits": -1_000}));
    sale.take(&orders[0], "cancel").await;
    assert_eq!(sale.available_money(), 99_000);
}

#[tokio::test(flavor = "multi_thread")]
async fn coupons_limits_and_growth_follow_the_payment() {
    let sale = Sale::start().await;
    sale.change(
        Method::PATCH,
        "config/levels",
        json!({"levels": [{"code": "GOLD", "name": "Gold", "min_growth": 100}]}),
    )
    .await
    .expect(200);
    let promotion = json!({"code": "TEN", "type": "FIXED", "off_minor": 1_000, "needs_coupon": true});
    let promotion = text(&sale.create("promotions", promotion).await["id"]);
    sale.create(
        "coupons/batches",
        json!({"code": "TEN", "promotion_id": promotion, "public": true, "return_on_refund": true}),
    )
    .await;
    let code = text(&sale.create("coupons/claim", json!({"code": "TEN", "customer_id": sale.buyer})).await["code"]);
    let state = async || {
        let coupon = sale.read(&format!("coupons/{code}")).await;
        let usage = sale.read(&format!("promotions/{promotion}/usage")).await;
        let growth = QuotaKey::Growth(sale.account());
        json!([
            coupon["status"],
            usage["uses"],
            sale.bench.state.shop.read_local().unwrap().quota_used(growth).unwrap()
        ])
    };
    sale.take(&sale.place(json!({"coupon_codes": [code]})).await, "cancel").await;
    assert_eq!(state().await, json!(["AVAILABLE", 0, 0]));
    let paid = sale.place(json!({"coupon_codes": [code]})).await;
    sale.pay(&paid, "balance").await.expect(200);
    assert_eq!(state().await, json!(["REDEEMED", 1, 103]));
    sale.take(&paid, "cancel").await;
    assert_eq!(state().await, json!(["AVAILABLE", 1, 0]));
    let unpaid = sale.place(json!({"coupon_codes": [code], "payment_provider": "cash_on_delivery"})).await;
    sale.take(&unpaid, "ship").await;
    assert_eq!(statuses(&sale.take(&unpaid, "close").await), "CLOSED UNPAID SHIPPED NONE");
    assert_eq!(state().await, json!(["REDEEMED", 2, 0]));

    let in_yen = json!({"sku_code": "Y", "name": "Y", "price": {"amount": 9_000, "currency": "JPY"}});
    let in_yen = text(&sale.create("skus", in_yen).await["id"]);
    sale.bench.receive(&[(&in_yen, 1)]).await.expect(200);
    sale.pay(&sale.bench.place(&sale.buyer, &[(&in_yen, 1)]).await.expect(201), "mock").await.expect(200);
    assert_eq!(state().await[2], 0, "only the shop's currency earns points");
    let uses = sale.read("changes?types=shop.quota.used").await;
    assert!(uses["data"].as_array().unwrap().iter().any(|event| event["data"]["limit"].is_null()), "{uses}");

    let shop = &sale.bench.state.shop;
    let level = || shop.read_local().unwrap().customer_level(&shop.rules().unwrap(), sale.account()).unwrap();
    let order = sale.pay(&sale.place(json!({})).await, "balance").await.expect(200);
    assert_eq!(level(), None, "the order can still be cancelled");
    sale.take(&order, "ship").await;
    assert_eq!(level().as_deref(), Some("GOLD"));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_backorder_is_shipped_when_its_stock_has_arrived() {
    let sale = Sale::start().await;
    sale.change(Method::PUT, &format!("skus/{}/policy", sale.sku), json!({"backorder_cap": 2})).await.expect(200);
    let place = async |quantity| sale.bench.place(&sale.buyer, &[(&sale.sku, quantity)]).await.expect(201);
    sale.take(&place(12).await, "cancel").await;
    let order = place(12).await;
    assert_eq!(sale.pay(&order, "mock").await.expect(200)["awaited_stock"], items(&[(&sale.sku, 2)]));
    sale.step(&order, "ship", json!({})).await.problem(409, "INVENTORY_SHORTAGE");
    sale.bench.receive(&[(&sale.sku, 2)]).await.expect(200);
    sale.take(&order, "ship").await;
    assert_eq!(sale.bench.stock(&sale.sku).await, (0, 0, 0));
    place(2).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn cash_on_delivery_is_refused_for_large_orders_and_flash_sales() {
    let sale = Sale::start().await;
    let is_refused = async || {
        let order = sale.order(json!({"payment_provider": "cash_on_delivery"}));
        sale.bench.write(post("/api/v2/orders", order)).await.problem(409, "PAYMENT_METHOD_UNAVAILABLE");
        sale.pay(&sale.place(json!({})).await, "cash_on_delivery").await.problem(409, "PAYMENT_METHOD_UNAVAILABLE");
    };
    sale.configure(json!({"cash_on_delivery_max_minor": 11_299})).await.expect(200);
    is_refused().await;
    sale.configure(json!({"cash_on_delivery_max_minor": 11_300})).await.expect(200);
    sale.pay(&sale.place(json!({})).await, "cash_on_delivery").await.expect(200);
    sale.create("flash-sales", json!({"code": "FLASH", "sku_id": sale.sku, "price_minor": 9_000, "quota": 5})).await;
    is_refused().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_address_stays_complete_and_is_shown_only_to_those_who_need_it() {
    let sale = Sale::start().await;
    let customer = json!({"email": "ada@example.com", "password": "a long password", "name": "Ada"});
    let as_buyer = with_bearer(text(&sale.create("auth/register", customer).await["access_token"]));
    let mut order = order(&text(&sale.read("customers?q=ada@example.com").await["data"][0]["id"]), &[(&sale.sku, 1)]);
    order["address"] = json!({"country": "CN", "region": "CN-ZJ", "name": "Ada", "line1": "Lake Road"});
    let placed = sale.create("orders", order).await;
    sale.bench.write(as_buyer(step(&placed, "address", json!({"address": {"country": "CN"}})))).await.expect(400);
    for (permission, is_shown) in [("stock:read", false), ("shipments:write", true)] {
        let key = json!({"name": permission, "permissions": ["orders:read", "changes:read", permission]});
        let as_program = with_bearer(text(&sale.create("api-keys", key).await["secret"]));
        for path in ["/api/v2/orders", "/api/v2/exports/orders?details=1", "/api/v2/changes"] {
            let got = sale.bench.send(as_program(get(path))).await;
            let shown = String::from_utf8_lossy(&got.body);
            assert_eq!((shown.contains("CN-ZJ"), shown.contains("Lake Road")), (true, is_shown), "{path}: {shown}");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn every_order_has_a_currency_and_states_what_is_due() {
    let sale = Sale::start().await;
    for fields in [json!({}), json!({"address": {"country": "CN"}})] {
        let order = sale.place(fields).await;
        assert_eq!(order["currency"], "CNY");
        assert_eq!(order["amount_due"], order["totals"]["grand_total"]);

        assert_eq!(sale.pay(&order, "balance").await.expect(200).get("amount_due"), None);
        assert_eq!(sale.take(&order, "cancel").await.get("amount_due"), None);
    }

    let document = crate::resources::document();
    let required = document["components"]["schemas"]["Order"]["required"].as_array().unwrap();
    assert!(required.contains(&json!("currency")));
}
