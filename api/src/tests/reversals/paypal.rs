//! Promise: PayPal charges a buyer only for an order that can take the money, and a dispute costs its money once.

use agora_fake_providers::Quirk;
use agora_raft::Clock;

use super::{
    files::{compare, office},
    *,
};

impl Sale<'_> {
    async fn payment_has(&self, field: &str, value: Value) -> Value {
        self.shop.until(&format!("/api/v2/payments/{}", self.pay_no), |payment| payment[field] == value).await
    }

    async fn approve(&self) {
        self.deliver(&self.shop.fake.approve(&self.pay_no)).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_approval_is_captured_without_its_buyer_but_never_for_an_order_that_has_ended() {
    let (world, clock) = reconciliations::world_at_dawn();
    let shop = ProviderBench::in_world(Brand::Paypal, world).await;
    shop.fake.set_clock(clock.wall_ms());

    // paypal/paypal-checkout-components#1521: the event came twice, and first too early.
    let left = Sale::begin(&shop, "paypal").await;
    left.deliver(&shop.fake.unpaid_callback(&left.pay_no)).await;
    left.payment_has("version", json!(4)).await;
    // evershopcommerce/evershop#1031: the buyer never returns.
    left.approve().await;
    left.payment_has("status", json!("CAPTURED")).await;

    let silent = Sale::begin(&shop, "paypal").await;
    shop.fake.approve(&silent.pay_no);
    clock.leap(&shop, 6 * 60_000).await;
    silent.payment_has("status", json!("CAPTURED")).await;

    // PrestaShopCorp/ps_checkout#1177 and opencollective/opencollective#6387: a capture without an order.
    let cancelled = Sale::begin(&shop, "paypal").await;
    shop.fake.approve(&cancelled.pay_no);
    cancelled.step("cancel", json!({})).await.expect(200);
    let edited = Sale::begin(&shop, "paypal").await;
    shop.fake.approve(&edited.pay_no);
    edited.step("lines:edit", json!({"items": items(&[(&shop.sku("CUP", 900, 1).await, 1)])})).await.expect(200);
    assert_eq!(edited.query().await["status"], "CLOSED");
    let expired = Sale::begin(&shop, "paypal").await;
    shop.fake.approve(&expired.pay_no);
    clock.leap(&shop, 2 * 3_600_000).await;

    for sale in [&cancelled, &expired] {
        sale.payment_has("status", json!("CLOSED")).await;
        sale.approve().await;
        assert_eq!(sale.query().await["status"], "CLOSED");
    }
    assert_eq!(compare(&shop, "paypal", "window", "3h").await.1["status"], "MATCHED");
    assert_eq!(other_books(&shop).await, json!({"sales_revenue": -10_000}));
}

#[tokio::test(flavor = "multi_thread")]
async fn only_the_completed_capture_of_the_shops_own_order_pays() {
    let shop = ProviderBench::start(Brand::Paypal).await;
    let mut sale = Sale::begin(&shop, "paypal").await;
    assert_eq!(shop.deliver(&shop.fake.pay_twin(&sale.pay_no)).await.status, 502);

    // PrestaShopCorp/ps_checkout#416: the buyer was not told of a declined capture.
    shop.fake.add_quirk(Quirk::DeclinesCaptures);
    sale.approve().await;
    assert_eq!(sale.payment_has("status", json!("FAILED")).await["failure_code"], "DECLINED");
    shop.fake.remove_quirk(Quirk::DeclinesCaptures);

    // woocommerce/woocommerce-paypal-payments#2242: an invoice id was used twice.
    // opencollective/opencollective#4368: a pending capture counted as paid.
    shop.fake.add_quirk(Quirk::ReviewsCaptures);
    for status in ["FAILED", "CAPTURED"] {
        sale.pay_no = sale.attempt("paypal").await;
        sale.approve().await;
        sale.payment_has("in_transit", json!(true)).await;
        assert_eq!(other_books(&shop).await, json!({}));

        let denied = shop.fake.set_debit(&sale.pay_no, false);
        if status == "CAPTURED" {
            sale.deliver(&shop.fake.pay(&sale.pay_no)).await;
        }
        // shopware/SwagPayPal#680: a completed payment became a failed one.
        sale.deliver(&denied).await;
        sale.payment_has("status", json!(status)).await;
    }
    assert_eq!(sale.state().await, "PAID 0");
}

#[tokio::test(flavor = "multi_thread")]
async fn every_end_of_a_dispute_is_booked_once_and_its_day_matches() {
    let shop = office(Brand::Paypal).await;
    for (steps, status, refunded) in [
        ("warning_needs_response warning_closed", "DISMISSED", 0),
        ("needs_response", "OPEN", 0),
        ("needs_response won", "WON", 0),
        ("needs_response lost", "LOST", 5_000),
        ("1000 needs_response lost", "LOST", 5_000),
        ("warning_needs_response 5000 charge_refunded", "LOST", 5_000),
        ("needs_response charge_refunded 5000", "LOST", 5_000),
    ] {
        let sale = Sale::paid(&shop, Brand::Paypal).await;
        sale.step("ship", json!({})).await.expect(200);
        for step in steps.split(' ') {
            let callback = match step.parse() {
                Ok(minor) => shop.fake.refund_in_dashboard(&sale.pay_no, minor).1.unwrap(),
                Err(_) => shop.fake.dispute(&sale.pay_no, step),
            };
            tokio::join!(sale.deliver(&callback), sale.deliver(&callback));
        }

        let dispute = sale.listed("reversals").await.into_iter().find(|one| one["kind"] == "DISPUTE").unwrap();
        assert_eq!(dispute["status"], status, "{steps}");
        assert_eq!(sale.query().await["refunded"], money(refunded), "{steps}");
        assert_eq!(other_books(&shop).await["refund_clearing"], Value::Null, "{steps}");
    }

    let (_, day) = compare(&shop, "paypal", "date", "today").await;
    assert_eq!(day["status"], "MATCHED", "{day}");
}

#[tokio::test(flavor = "multi_thread")]
async fn paypal_gets_the_address_and_its_sandbox_pays_with_test_money() {
    let shop = ProviderBench::start(Brand::Paypal).await;
    let account = format!("/api/v2/payment-providers/{}", shop.account_id);
    for (keys, status) in
        [(json!({"sandbox": "yes"}), 400), (json!({"client_id": "AOther"}), 400), (json!({"sandbox": "true"}), 200)]
    {
        shop.write(patch(&account, 1, json!({"keys": keys}))).await.expect(status);
    }

    let buyer = shop.account(1).await;
    let sku = shop.sku("TEA", 5_000, 1).await;
    let address = json!({"name": "Ada", "country": "CN", "line1": "Lake Road 1", "postal_code": "310000"});
    let order = json!({"user_id": buyer, "items": items(&[(&sku, 1)]), "address": address});
    let order_no = text(&shop.write(post("/api/v2/orders", order)).await.expect(201)["order_no"]);
    let mut sale = Sale { shop: &shop, sku, buyer, order_no, pay_no: String::new() };
    sale.pay_no = sale.attempt("paypal").await;
    assert_eq!(shop.fake.trade(&sale.pay_no).unwrap().address.unwrap()["address_line_1"], "Lake Road 1");

    sale.approve().await;
    assert_eq!(sale.payment_has("status", json!("CAPTURED")).await["test"], true);
}
