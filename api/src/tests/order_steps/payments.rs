//! The effects of payments and refunds on an order, its stock, its coupons and the reports.

use agora_actors::WriteRequest;
use agora_domain::{
    Command, KeyRef, Money, OrderId,
    document::DocumentId,
    payments::{Payment, PaymentCommand, PaymentReport},
    people::{Actor, Requester},
};
use agora_views::orders::OrderEntry;
use futures_util::future::join_all;
use tokio::time::Instant;

use super::*;

/// The mock provider declines a total that ends like this price.
const DECLINED_MINOR: i64 = 11_301;
/// The mock provider never calls back for a total that ends like this price.
const SILENT_MINOR: i64 = 11_306;

impl Sale {
    async fn begin_payment(&self, order: &Value, provider: &str) -> Value {
        self.create("payments", json!({"order_no": order["order_no"], "provider": provider})).await
    }

    /// Returns the code of a coupon for 1,000, whose promotion can be used once.
    async fn coupon(&self) -> String {
        let promotion =
            json!({"code": "TEN", "type": "FIXED", "off_minor": 1_000, "needs_coupon": true, "uses_max": 1});
        let id = &self.create("promotions", promotion).await["id"];
        self.create(
            "coupons/batches",
            json!({"code": "TEN", "promotion_id": id, "public": true, "return_on_refund": true}),
        )
        .await;
        text(&self.create("coupons/claim", json!({"code": "TEN", "customer_id": self.buyer})).await["code"])
    }

    fn growth(&self) -> [u64; 2] {
        let rows = self.bench.state.shop.read_local().unwrap();
        [QuotaKey::Growth, QuotaKey::PendingGrowth].map(|quota| rows.quota_used(quota(self.account())).unwrap())
    }

    /// Lets an order with a coupon expire, and reports its payment after `meanwhile`.
    async fn pay_late(&self, coupon: &str, meanwhile: impl Future<Output = ()>) -> (Value, Value) {
        let order = self.place(json!({"coupon_codes": [coupon], "payment_provider": "bank_transfer"})).await;
        let payment = self.begin_payment(&order, "mock").await;
        self.wait_for(&order, "CANCELLED").await;
        meanwhile.await;
        let (shop, amount) = (&self.bench.state.shop, Money::new(DECLINED_MINOR - 1_000, Currency::CNY));
        let report = PaymentReport::Paid { transaction_id: "late".into(), amount, paid_ms: shop.wall_ms() };
        let id = DocumentId::<Payment>::parse_prefixed(&text(&payment["id"])).unwrap().uid();
        let command = Command::Payment(PaymentCommand::Report { payment: id, report });
        let request = WriteRequest {
            key: KeyRef { hash: 1, fingerprint: 1 },
            trace: 0,
            requester: Requester::of(Actor::Shop),
            command,
        };
        shop.submit(request, Instant::now() + Duration::from_secs(60)).await.unwrap();
        (self.again("orders", &order).await, self.again("payments", &payment).await)
    }
}

#[tokio::test(start_paused = true)]
async fn a_paying_order_takes_the_steps_of_an_unpaid_one_and_closes_its_attempt() {
    let sale = Sale::at_price(SILENT_MINOR).await;
    sale.bench.offer_all_methods().await;
    for (name, body, status) in [
        ("cancel", json!({}), "CANCELLED"),
        ("pay", json!({"provider": "balance"}), "PAID"),
        ("pay", json!({"provider": "cash_on_delivery"}), "CONFIRMED"),
        ("lines:edit", json!({"items": items(&[(&sale.sku, 2)])}), "CREATED"),
    ] {
        let order = sale.place(json!({"payment_provider": "balance"})).await;
        let payment = sale.begin_payment(&order, "mock").await;
        assert_eq!(sale.read("orders?status=PAYING").await["data"][0]["open_payment_ids"], json!([payment["id"]]));
        assert_eq!(sale.read("orders?status=CREATED").await["data"], json!([]));
        sale.bench.wait_for_tables();
        assert_eq!(sale.read("reports/tasks").await["unpaid"], 1);
        for route in ["pay", "confirm-payment"] {
            sale.step(&order, route, json!({"provider": "wechat"})).await.expect(400);
        }
        let after = sale.step(&order, name, body).await.expect(200);
        assert_eq!((&after["status"], &after["open_payment_ids"]), (&json!(status), &Value::Null));
    }
    for event in ["order.order.created", "payment.attempt.closed"] {
        assert_eq!(sale.read(&format!("changes?types={event}")).await["data"].as_array().unwrap().len(), 4, "{event}");
    }
    assert_eq!(sale.available_money(), 100_000 - 3 * SILENT_MINOR);
}

#[tokio::test(start_paused = true)]
async fn a_late_payment_takes_stock_and_coupon_again_and_a_cancellation_returns_them() {
    let sale = Sale::at_price(DECLINED_MINOR).await;
    let coupon = sale.coupon().await;
    let (order, _) = sale.pay_late(&coupon, async {}).await;
    assert_eq!((&order["status"], &order["receipts"][0]["late"]), (&json!("PAID"), &json!(true)));
    assert_eq!((sale.bench.stock(&sale.sku).await, sale.growth()), ((10, 1, 9), [103, 103]));
    assert_eq!(sale.read(&format!("coupons/{coupon}")).await["status"], "REDEEMED");
    assert_eq!(sale.read("changes?types=order.order.late_paid").await["data"][0]["data"]["status"], "PAID");
    let discounted = json!({"kind": "DISCOUNTED", "amount": {"amount": 1_000, "currency": "CNY"}});
    assert!(sale.bench.latest_amounts("money").await.contains(&discounted));
    assert_eq!(sale.bench.books().await, json!({"provider_clearing:mock": 10_301, "sales_revenue": -10_301}));

    assert_eq!(statuses(&sale.take(&order, "cancel").await), "REFUNDING PAID UNFULFILLED PENDING");
    let cancelled = sale.wait_for(&order, "CANCELLED").await;
    assert_eq!(sale.again("refunds", &cancelled["refunds"][0]).await["coupons_returned"], json!([coupon]));
    assert_eq!(
        (sale.bench.books().await, sale.bench.stock(&sale.sku).await, sale.growth()),
        (json!({}), (10, 0, 10), [0, 0])
    );
}

#[tokio::test(start_paused = true)]
async fn a_late_payment_reserves_at_another_location_if_its_own_has_run_out() {
    let sale = Sale::at_price(DECLINED_MINOR).await;
    sale.second_location(1).await;
    let sell_out = async { drop(sale.bench.place(&sale.buyer, &[(&sale.sku, 10)]).await.expect(201)) };
    let (order, _) = sale.pay_late(&sale.coupon().await, sell_out).await;
    sale.take(&order, "ship").await;
    assert_eq!(sale.levels().await, json!([[10, 10], [0, 0]]));
}

#[tokio::test(start_paused = true)]
async fn a_late_payment_takes_nothing_if_anything_is_missing() {
    for (missing, reserved) in [("stock", 10), ("purchase limit", 1), ("promotion", 1), ("coupon", 0)] {
        let sale = Sale::at_price(DECLINED_MINOR).await;
        let (coupon, other) = (sale.coupon().await, sale.bench.account(1).await);
        sale.set_policy(&sale.sku, json!({"purchase_cap_per_user": 10})).await;
        let meanwhile = async {
            match missing {
                "stock" => sale.bench.place(&other, &[(&sale.sku, 10)]).await.expect(201),
                "purchase limit" => {
                    sale.set_policy(&sale.sku, json!({"purchase_cap_per_user": 1})).await;
                    sale.place(json!({})).await
                }
                "promotion" => {
                    sale.create(
                        "orders",
                        json!({"user_id": other, "items": items(&[(&sale.sku, 1)]), "coupon_codes": ["TEN"]}),
                    )
                    .await
                }
                _ => sale
                    .bench
                    .write(post(&format!("/api/v2/coupons/{coupon}/revoke"), json!({"reason": "lost"})))
                    .await
                    .expect(200),
            };
        };
        let (order, payment) = sale.pay_late(&coupon, meanwhile).await;
        assert_eq!((&order["status"], &payment["surplus"]), (&json!("CANCELLED"), &json!(true)), "{missing}");
        assert_eq!(sale.bench.stock(&sale.sku).await.1, reserved, "{missing}");
    }
}

#[tokio::test(start_paused = true)]
async fn refunded_units_are_not_shipped_and_leave_the_reports() {
    let sale = Sale::at_price(1_000).await;
    sale.set_policy(&sale.sku, json!({"backorder_cap": 2})).await;
    let order = sale.bench.place(&sale.buyer, &[(&sale.sku, 12)]).await.expect(201);
    sale.pay(&order, "balance").await.expect(200);
    sale.refund(&order, units(3)).await.expect(201);
    assert_eq!((sale.bench.stock(&sale.sku).await, sale.growth()), ((10, 9, 1), [90, 90]));
    let shipped = sale.take(&order, "ship").await;
    assert_eq!(statuses(&shipped), "SHIPPED PAID SHIPPED PARTIAL");
    assert_eq!((&shipped["lines"][0]["refunded_quantity"], &shipped["refunded"]), (&json!(3), &money(3_000)));
    let file = sale.bench.send(get("/api/v2/exports/orders?refunds=1")).await;
    assert!(String::from_utf8_lossy(&file.body).contains(",3,30.00,0.00,30.00,0,"));
    let entry = OrderEntry::from(
        &sale
            .bench
            .state
            .shop
            .read_local()
            .unwrap()
            .order(OrderId::parse_prefixed(&text(&order["id"])).unwrap())
            .unwrap()
            .unwrap(),
    );
    assert_eq!((entry.net_minor, entry.lines[0].quantity), (9_000, 9), "the figures after a restart");
    sale.bench.wait_for_tables();
    let customer = &sale.read("customers").await["data"][0];
    assert!(customer.to_string().contains(&money(9_000).to_string()), "{customer}");

    sale.refund(&order, units(9)).await.expect(201);
    assert_eq!(statuses(&sale.again("orders", &order).await), "REFUNDED REFUNDED SHIPPED FULL");
    assert_eq!((sale.bench.books().await, sale.available_money(), sale.growth()), (json!({}), 100_000, [0, 0]));
    sale.step(&order, "cancel", json!({})).await.problem(409, "INVALID_TRANSITION");
    sale.bench.place(&sale.buyer, &[(&sale.sku, 12)]).await.expect(201);
}

#[tokio::test(start_paused = true)]
async fn a_refunded_bundle_releases_the_components_that_it_took() {
    let sale = Sale::at_price(1_000).await;
    let bundle =
        text(&sale.create("skus", json!({"sku_code": "SET", "name": "Set", "price": money(1_500)})).await["id"]);
    sale.set_policy(&bundle, json!({"bundle": items(&[(&sale.sku, 2)])})).await;
    let order = sale.bench.place(&sale.buyer, &[(&bundle, 3)]).await.expect(201);
    sale.pay(&order, "balance").await.expect(200);
    sale.refund(&order, units(1)).await.expect(201);
    assert_eq!(sale.bench.stock(&sale.sku).await, (10, 4, 6));
    sale.set_policy(&bundle, json!({"bundle": items(&[(&sale.sku, 3)])})).await;
    sale.refund(&order, units(1)).await.expect(201);
    assert_eq!(sale.bench.stock(&sale.sku).await, (10, 2, 8));
    assert_eq!(sale.take(&order, "cancel").await["refunds"][2]["amount"], money(1_500));
    assert_eq!((sale.bench.stock(&sale.sku).await, sale.available_money()), ((10, 0, 10), 100_000));
}

#[tokio::test(start_paused = true)]
async fn a_confirmed_transfer_completes_its_payment_and_is_paid_back_by_a_refund() {
    let sale = Sale::at_price(1_000).await;
    let order = sale.place(json!({})).await;
    let payment = sale.begin_payment(&order, "bank_transfer").await;
    sale.step(&order, "confirm-payment", json!({"provider": "bank_transfer"})).await.expect(200);
    assert_eq!(sale.again("payments", &payment).await["status"], "CAPTURED");
    let refund = text(&sale.take(&order, "cancel").await["refunds"][0]["id"]);
    assert_eq!(sale.bench.books().await, json!({"bank": 1_000, "refund_clearing": -1_000}));
    sale.step(&order, "confirm-refund", json!({})).await.problem(409, "INVALID_TRANSITION");
    sale.bench.write(post(&format!("/api/v2/refunds/{refund}/confirm"), json!({}))).await.expect(200);
    assert_eq!(statuses(&sale.again("orders", &order).await), "CANCELLED REFUNDED UNFULFILLED FULL");
    assert_eq!(
        (sale.bench.books().await, &sale.again("payments", &payment).await["status"]),
        (json!({}), &json!("REFUNDED"))
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn simultaneous_refunds_cancellations_and_shipments_return_everything_once() {
    let sale = Sale::start().await;
    for round in 0..6 {
        let order = sale.bench.place(&sale.buyer, &[(&sale.sku, 3)]).await.expect(201);
        sale.begin_payment(&order, "balance").await;
        let mut refund = units(1);
        refund["order_no"] = order["order_no"].clone();
        let mut requests = vec![post("/api/v2/refunds", refund); 4];
        requests.extend(["cancel", "ship"].map(|name| step(&order, name, json!({}))));
        requests.rotate_left(round);
        join_all(requests.into_iter().map(|request| sale.bench.write(request))).await;
        assert_eq!(sale.again("orders", &order).await["refunded"], money(33_900));
        assert_eq!((sale.bench.stock(&sale.sku).await, sale.available_money()), ((10, 0, 10), 100_000));
    }
    assert_eq!(sale.bench.books().await, json!({}));
}
