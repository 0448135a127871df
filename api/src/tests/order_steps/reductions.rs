//! Unpaid orders that charge for less: removed units, refused parcels, and cash that never arrives.

use super::{parcels::lines, *};

impl Sale {
    /// Returns an order with cash on delivery.
    pub(super) async fn on_delivery(&self, bought: &[(&str, u64)]) -> Value {
        let mut request = order(&self.buyer, bought);
        request["payment_provider"] = json!("cash_on_delivery");
        self.create("orders", request).await
    }

    pub(super) async fn collect(&self, order: &Value, minor: i64, reference: &str) -> Got {
        let body = json!({"provider": "cash_on_delivery", "amount": money(minor), "reference": reference});
        self.step(order, "confirm-payment", body).await
    }

    pub(super) async fn request_return(&self, order: &Value, line_id: u32, quantity: u32) -> Got {
        let lines = json!([{"line_id": line_id, "quantity": quantity}]);
        let body = json!({"order_no": order["order_no"], "type": "RETURN_REFUND", "lines": lines, "reason": "Refused"});
        self.bench.write(post("/api/v2/aftersales", body)).await
    }

    /// Returns the case after its inspection.
    pub(super) async fn return_units(&self, order: &Value, line_id: u32, quantity: u32) -> Value {
        let case = self.request_return(order, line_id, quantity).await.expect(201);
        for name in ["approve", "receive"] {
            self.on_case(&case, name, json!({})).await.expect(200);
        }
        self.on_case(&case, "inspect", json!({"disposition": "GOOD"})).await.expect(200)
    }

    async fn on_case(&self, case: &Value, name: &str, body: Value) -> Got {
        self.bench.write(post(&format!("/api/v2/aftersales/{}/{name}", text(&case["id"])), body)).await
    }

    /// Returns the id of a shipping method with these zones.
    pub(super) async fn shipping_method(&self, zones: Value) -> Value {
        let template = self.create("shipping-templates", json!({"code": "T", "by": "QUANTITY", "zones": zones})).await;
        self.create("shipping-methods", json!({"code": "POST", "template_id": template["id"]})).await["id"].take()
    }
}

fn line(line_id: u32) -> Value {
    json!({"lines": [{"line_id": line_id, "quantity": 1}]})
}

#[tokio::test(start_paused = true)]
async fn a_broken_item_is_removed_and_only_the_rest_is_collected() {
    let sale = Sale::at_price(3_000).await;
    let cup = sale.bench.sku("CUP", 1_000, 1).await;
    let order = sale.on_delivery(&[(&sale.sku, 1), (&cup, 1)]).await;
    let preview = sale.bench.send(step(&order, "lines:remove?dry_run=true", line(2))).await.expect(200);
    assert_eq!((&preview["amount_due"], sale.bench.stock(&cup).await), (&money(3_000), (1, 1, 0)));
    let remove = step(&order, "lines:remove", line(2)).key("remove");
    sale.bench.write(sale.key_of_buyer().await(remove.clone())).await.expect(403);
    let reduced = sale.bench.write(remove.clone()).await.expect(200);
    assert_eq!(statuses(&reduced), "CONFIRMED UNPAID UNFULFILLED NONE");
    assert_eq!((&reduced["amount_due"], &reduced["lines"][1]["removed_quantity"]), (&money(3_000), &json!(1)));
    assert_eq!((sale.bench.stock(&cup).await, sale.bench.books().await), ((1, 0, 1), json!({})));
    for (body, status) in
        [(line(2), 409), (line(1), 409), (line(3), 404), (json!({}), 400), (json!({"shipping": true}), 409)]
    {
        sale.step(&order, "lines:remove", body).await.expect(status);
    }

    assert_eq!(sale.send(&order, json!({})).await.expect(201)["lines"], line(1)["lines"]);
    sale.collect(&order, 4_000, "").await.problem(409, "PRICE_CHANGED");
    let confirm = json!({"provider": "cash_on_delivery", "expected_total": money(3_000)});
    assert_eq!(statuses(&sale.step(&order, "confirm-payment", confirm).await.expect(200)), "SHIPPED PAID SHIPPED NONE");
    assert_eq!(sale.bench.books().await, json!({"cash": 3_000, "sales_revenue": -3_000}));
    assert_eq!(sale.bench.write(remove).await.expect(200), reduced);
    let events = sale.read("changes?types=order.order.reduced").await;
    assert_eq!(events["data"][0]["data"]["reduction"]["amount_minor"], 1_000);
    sale.bench.wait_for_tables();
    assert_eq!(sale.read(&format!("customers/{}", sale.buyer)).await["growth"], 30);
    let file = sale.bench.send(get("/api/v2/exports/orders?reductions=1")).await;
    assert!(String::from_utf8_lossy(&file.body).contains(",1,10.00,0.00,10.00,0,"));
    sale.step(&order, "lines:remove", line(1)).await.problem(409, "INVALID_TRANSITION");
    sale.refund(&order, line(2)).await.problem(409, "REFUND_EXCEEDS_CAPTURED");
    assert_eq!(sale.refund(&order, json!({"all": true})).await.expect(201)["amount"], money(3_000));
}

#[tokio::test(start_paused = true)]
async fn a_removal_takes_its_share_of_discount_and_tax_and_can_waive_the_fee() {
    let sale = Sale::at_price(11_300).await;
    let tax = json!({"classes": [{"code": "standard", "rates": [{"country": "CN", "rate_ppm": 130_000}]}]});
    sale.change(Method::PUT, "config/tax", tax).await.expect(200);
    sale.create("promotions", json!({"code": "TEN", "type": "PERCENT", "off_bps": 1_000})).await;
    let method = sale.shipping_method(json!([{"regions": ["*"], "first_fee_minor": 1_130}])).await;
    let request = json!({
        "user_id": sale.buyer, "items": items(&[(&sale.sku, 3)]), "payment_provider": "cash_on_delivery",
        "address": {"country": "CN"}, "shipping_method_id": method,
    });
    let order = sale.create("orders", request).await;
    assert_eq!(sale.step(&order, "lines:remove", lines(2)).await.expect(200)["amount_due"], money(11_300));
    sale.step(&order, "lines:remove", json!({"shipping": true})).await.expect(200);
    assert_eq!(sale.collect(&order, 10_170, "").await.expect(200)["status"], "PAID");
    assert_eq!(sale.bench.books().await, json!({"cash": 10_170, "sales_revenue": -9_000, "tax_payable": -1_170}));
    assert_eq!(sale.take(&order, "cancel").await["refund_due"], money(10_170));
    sale.take(&order, "confirm-refund").await;
    assert_eq!((sale.bench.books().await, sale.bench.stock(&sale.sku).await), (json!({}), (10, 0, 10)));
}

#[tokio::test(start_paused = true)]
async fn a_refused_parcel_lowers_what_is_due_whether_the_other_is_paid_before_or_after() {
    for is_paid_first in [false, true] {
        let sale = Sale::at_price(10_000).await;
        let order = sale.on_delivery(&[(&sale.sku, 4)]).await;
        sale.deliver(&sale.send(&order, lines(1)).await.expect(201)).await;
        sale.send(&order, lines(3)).await.expect(201);
        if is_paid_first {
            assert_eq!(sale.collect(&order, 10_000, "").await.expect(200)["amount_due"], money(30_000));
        }
        let case = sale.return_units(&order, 1, 3).await;
        assert_eq!((&case["waived"], &case["allowed_actions"]), (&money(30_000), &json!(["close"])));
        if !is_paid_first {
            assert_eq!(sale.again("orders", &order).await["amount_due"], money(10_000));
            sale.step(&order, "confirm-payment", json!({"provider": "cash_on_delivery"})).await.expect(200);
        }
        sale.on_case(&case, "close", json!({})).await.expect(200);
        let paid = sale.again("orders", &order).await;
        assert_eq!((statuses(&paid).as_str(), paid.get("refunds")), ("SHIPPED PAID SHIPPED NONE", None));
        assert_eq!(sale.bench.books().await, json!({"cash": 10_000, "sales_revenue": -10_000}));
        assert_eq!(sale.bench.stock(&sale.sku).await, (9, 0, 9));
        assert_eq!(sale.request_return(&order, 1, 1).await.expect(201)["amount"], money(10_000));
    }
}

#[tokio::test(start_paused = true)]
async fn an_order_whose_only_parcel_is_refused_closes_with_nothing_due() {
    let sale = Sale::at_price(1_000).await;
    let method = sale.shipping_method(json!([{"regions": ["*"], "first_fee_minor": 50}])).await;
    let fields =
        json!({"payment_provider": "cash_on_delivery", "address": {"country": "CN"}, "shipping_method_id": method});
    let order = sale.place(fields).await;
    sale.send(&order, json!({})).await.expect(201);
    assert_eq!(sale.return_units(&order, 1, 1).await["waived"], money(1_050));
    let closed = sale.again("orders", &order).await;
    assert_eq!((&closed["status"], &closed["amount_due"]), (&json!("CLOSED"), &money(0)));
    assert_eq!((sale.bench.books().await, sale.bench.stock(&sale.sku).await), (json!({}), (10, 0, 10)));
}

#[tokio::test(start_paused = true)]
async fn money_that_has_arrived_for_removed_units_is_refunded() {
    let sale = Sale::at_price(1_000).await;
    let order = sale.on_delivery(&[(&sale.sku, 4)]).await;
    sale.collect(&order, 3_500, "").await.expect(200);
    let reduced = sale.step(&order, "lines:remove", lines(1)).await.expect(200);
    assert_eq!((statuses(&reduced).as_str(), &reduced["refunded"]), ("PAID PAID UNFULFILLED PARTIAL", &money(500)));
    assert_eq!(sale.bench.books().await, json!({"cash": 3_500, "sales_revenue": -3_000, "refund_clearing": -500}));
    assert_eq!(sale.refund(&order, lines(1)).await.expect(201)["amount"], money(1_000));
}

#[tokio::test(start_paused = true)]
async fn closing_a_partly_paid_order_books_what_has_arrived() {
    let sale = Sale::at_price(1_000).await;
    let order = sale.on_delivery(&[(&sale.sku, 3)]).await;
    sale.send(&order, lines(2)).await.expect(201);
    sale.collect(&order, 1_900, "").await.expect(200);
    let closed = sale.take(&order, "close").await;
    assert_eq!((statuses(&closed).as_str(), &closed["reduced"]), ("CLOSED PAID PARTIALLY_SHIPPED NONE", &money(1_100)));
    assert_eq!(sale.bench.books().await, json!({"cash": 1_900, "sales_revenue": -1_900}));
    assert_eq!(sale.bench.stock(&sale.sku).await, (8, 0, 8));
}

#[tokio::test(start_paused = true)]
async fn a_repeated_request_to_pay_a_reduced_order_opens_no_second_attempt() {
    let sale = Sale::at_price(1_000).await;
    let order = sale.on_delivery(&[(&sale.sku, 3)]).await;
    sale.step(&order, "lines:remove", lines(1)).await.expect(200);
    let body = json!({"order_no": order["order_no"], "provider": "bank_transfer", "expected_total": money(2_000)});
    let first = sale.create("payments", body.clone()).await;
    assert_eq!((&first["amount"], &sale.create("payments", body).await["id"]), (&money(2_000), &first["id"]));
}

#[tokio::test(start_paused = true)]
async fn removed_units_release_their_share_of_the_limits_exactly_once() {
    for is_paid in [false, true] {
        let sale = Sale::at_price(1_000).await;
        let cup = sale.bench.sku("CUP", 500, 9).await;
        let rule = json!({
            "code": "TEN", "type": "PERCENT", "off_bps": 1_000, "scope": {"sku_ids": [sale.sku]}, "budget_minor": 400,
            "uses_per_customer_max": 1, "released_on_cancel": true,
        });
        let path = format!("promotions/{}/usage", text(&sale.create("promotions", rule).await["id"]));
        let usage = async || {
            let usage = sale.read(&path).await;
            (usage["uses"].as_i64().unwrap(), usage["spent"]["amount"].as_i64().unwrap())
        };
        sale.set_policy(&sale.sku, json!({"purchase_cap_per_user": 4})).await;
        let first = sale.on_delivery(&[(&sale.sku, 4), (&cup, 1)]).await;
        sale.step(&first, "lines:remove", lines(3)).await.expect(200);
        assert_eq!(usage().await, (1, 100));
        sale.bench.place(&sale.buyer, &[(&sale.sku, 4)]).await.problem(409, "PURCHASE_CAP_EXCEEDED");
        sale.take(&sale.on_delivery(&[(&sale.sku, 3)]).await, "cancel").await;
        sale.step(&first, "lines:remove", lines(1)).await.expect(200);
        assert_eq!(usage().await, (0, 0));

        let second = sale.on_delivery(&[(&sale.sku, 4)]).await;
        sale.step(&second, "lines:remove", lines(1)).await.expect(200);
        for (order, minor, expected) in [(&first, 500, (1, 300)), (&second, 2_700, (0, 0))] {
            if is_paid {
                sale.collect(order, minor, "").await.expect(200);
            }
            sale.take(order, "cancel").await;
            assert_eq!(usage().await, expected);
        }
    }
}

#[tokio::test(start_paused = true)]
async fn removed_units_of_a_flash_sale_are_on_sale_again() {
    let sale = Sale::at_price(1_000).await;
    let rule = json!({"code": "NOON", "sku_id": sale.sku, "price_minor": 100, "quota": 5, "per_user_cap": 5});
    let usage = format!("flash-sales/{}/usage", text(&sale.create("flash-sales", rule).await["id"]));
    let order = sale.bench.place(&sale.buyer, &[(&sale.sku, 5)]).await.expect(201);
    let part = json!({"provider": "bank_transfer", "amount": money(200)});
    sale.step(&order, "confirm-payment", part).await.expect(200);
    assert_eq!(sale.step(&order, "lines:remove", lines(3)).await.expect(200)["status"], "PAID");
    assert_eq!(sale.read(&usage).await, json!({"sold": 2, "left": 3}));
    assert_eq!(sale.bench.place(&sale.buyer, &[(&sale.sku, 3)]).await.expect(201)["amount_due"], money(300));
}

#[tokio::test(start_paused = true)]
async fn a_refused_parcel_uses_no_limit_and_no_coupon() {
    let sale = Sale::at_price(1_000).await;
    let rule = json!({
        "code": "ONCE", "type": "FIXED", "off_minor": 100, "needs_coupon": true, "uses_max": 1,
        "uses_per_customer_max": 1, "budget_minor": 100,
    });
    let promotion = sale.create("promotions", rule).await["id"].take();
    sale.create("coupons/batches", json!({"code": "ONCE", "promotion_id": promotion, "public": true, "total_max": 1}))
        .await;
    sale.set_policy(&sale.sku, json!({"purchase_cap_per_user": 1})).await;
    for has_paid_a_part in [false, true, false] {
        let order = sale.place(json!({"payment_provider": "cash_on_delivery", "coupon_codes": ["ONCE"]})).await;
        sale.send(&order, json!({})).await.expect(201);
        if has_paid_a_part {
            sale.collect(&order, 100, "").await.expect(200);
        }
        assert_eq!(order["amount_due"], money(900));
        sale.return_units(&order, 1, 1).await;
    }
}
