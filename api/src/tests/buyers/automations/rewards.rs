//! Promise: a reward lasts only while the kept goods of its order earn it.

use super::*;

impl AutomatedShop {
    /// Gives a coupon of 100 for each paid order of three teas.
    async fn rewarding(steps_before: &[Value]) -> Self {
        let shop = Self::with_paused_clock().await;
        shop.amend("/api/v2/config/aftersales", json!({"shortfalls_held": true})).await;
        let steps = [steps_before, &[shop.coupon(json!({"per_customer_max": null})).await]].concat();
        shop.on("paid", Some("cart.quantity >= 3 and order.status == 'PAID'"), &steps).await;
        shop
    }

    /// Returns a paid order, and the path of its coupon.
    async fn earn_reward(&self, units: u64) -> (Value, String) {
        let order = self.paid(units).await;
        let id = self.runs(&order).await[0]["steps"][0]["coupon_id"].take();
        let listed = self.bench.send(get("/api/v2/coupons")).await.expect(200)["data"].take();
        let coupon = listed.as_array().unwrap().iter().find(|coupon| coupon["id"] == id).unwrap();
        (order, format!("/api/v2/coupons/{}", text(&coupon["code"])))
    }

    async fn spend(&self, coupon: &str) -> Value {
        let code = self.bench.send(get(coupon)).await.expect(200)["code"].take();
        self.place(1, json!({"coupon_codes": [code]})).await
    }

    async fn refund_one(&self, order: &Value) {
        let refund = json!({"order_no": order["order_no"], "lines": [{"line_id": 1, "quantity": 1}]});
        self.bench.write(post("/api/v2/refunds", refund)).await.expect(201);
    }

    async fn shortfall(&self, order: &Value) -> Value {
        let path = format!("/api/v2/shortfalls?order_no={}", text(&order["order_no"]));
        self.bench.send(get(&path)).await.expect(200)["data"][0].take()
    }
}

/// wpswings/points-and-rewards-for-woocommerce#112: a refund left the reward.
#[tokio::test(start_paused = true)]
async fn an_unused_reward_is_revoked_once_the_kept_goods_miss_its_condition() {
    let shop = AutomatedShop::rewarding(&[]).await;
    let (order, coupon) = shop.earn_reward(4).await;
    shop.step(&order, "ship").await;
    for status in ["AVAILABLE", "REVOKED"] {
        shop.refund_one(&order).await;
        assert_eq!(shop.bench.send(get(&coupon)).await.expect(200)["status"], status);
    }

    let (_, again) = shop.earn_reward(3).await;
    assert_eq!((&again, &shop.bench.send(get(&coupon)).await.expect(200)["status"]), (&coupon, &json!("AVAILABLE")));
}

#[tokio::test(start_paused = true)]
async fn shipped_goods_keep_the_shortfall_of_their_reward_after_a_chargeback() {
    let shop = AutomatedShop::rewarding(&[]).await;
    let (order, coupon) = shop.earn_reward(3).await;
    let spender = shop.spend(&coupon).await;
    let start = post("/api/v2/payments", json!({"order_no": spender["order_no"], "provider": "mock"}));
    let payment = format!("/api/v2/payments/{}", text(&shop.bench.write(start).await.expect(201)["pay_no"]));
    shop.bench.until(&payment, |payment| payment["status"] == "CAPTURED").await;
    shop.step(&spender, "ship").await;
    shop.step(&order, "cancel").await;

    for status in ["LOST", "WON"] {
        let report = json!({"provider_ref": "dp", "status": status});
        shop.bench.write(post(&format!("{payment}/reversals"), report)).await.expect(200);
        check_fields(&shop.shortfall(&spender).await, json!({"status": "OPEN", "amount": money(100)}));
    }
}

/// odoo/odoo#257854: buying and refunding collected rewards without a limit.
#[tokio::test(start_paused = true)]
async fn an_order_that_has_spent_an_unearned_reward_is_held_until_another_order_earns_it() {
    let shop = AutomatedShop::rewarding(&[]).await;
    let (order, coupon) = shop.earn_reward(3).await;
    let spender = shop.spend(&coupon).await;
    shop.step(&order, "cancel").await;
    let expected =
        json!({"cause": "REWARD", "status": "OPEN", "amount": money(100), "origin_order_no": order["order_no"]});
    check_fields(&shop.shortfall(&spender).await, expected);
    assert_eq!(shop.step(&spender, "pay").await["status"], "ON_HOLD");

    assert_eq!(shop.runs(&shop.paid(3).await).await[0]["reason"], "COUPON_SPENT");
    assert_eq!(
        [shop.shortfall(&spender).await["status"].take(), shop.read(&spender).await["status"].take()],
        ["ENDED", "PAID"]
    );
}

#[tokio::test(start_paused = true)]
async fn a_run_that_has_waited_gives_no_reward_for_goods_that_are_gone() {
    let shop = AutomatedShop::rewarding(&[wait("1m")]).await;
    let [kept, reduced] = [shop.paid(3).await, shop.paid(3).await];
    shop.refund_one(&reduced).await;
    pass_minutes(2).await;

    assert_eq!(shop.runs(&kept).await[0]["status"], "DONE");
    assert_eq!(shop.runs(&reduced).await[0]["reason"], "CONDITION_FALSE");
}

/// woocommerce/woocommerce#11867: a late payment revived a cancelled order.
#[tokio::test(start_paused = true)]
async fn only_one_of_the_first_orders_that_are_paid_late_keeps_its_discount() {
    let shop = AutomatedShop::rewarding(&[]).await;
    shop.amend("/api/v2/settings", json!({"normal_order_overtime": "1m"})).await;
    let methods = json!({"payment_methods": ["bank_transfer"], "bank_transfer_overtime": "1m"});
    shop.amend("/api/v2/config/checkout", methods).await;
    let welcome = json!({"code": "NEW", "type": "FIXED", "off_minor": 300, "condition": "customer.is_new"});
    create(&shop.bench, "/api/v2/promotions", welcome).await;

    let mut orders = Vec::new();
    for _ in 0..2 {
        orders.push(shop.place(1, json!({"payment_provider": "bank_transfer"})).await);
        pass_minutes(2).await;
    }
    for (order, status) in orders.iter().rev().zip(["PAID", "ON_HOLD"]) {
        let paid = shop.try_step(order, "confirm-payment", json!({"provider": "bank_transfer"})).await.expect(200);
        assert_eq!(paid["status"], status);
    }
    check_fields(&shop.shortfall(&orders[0]).await, json!({"cause": "NOT_NEW", "amount": money(300)}));
}

#[tokio::test(start_paused = true)]
async fn each_reward_of_one_batch_is_judged_by_its_own_automation() {
    let shop = AutomatedShop::with_paused_clock().await;
    shop.amend("/api/v2/config/aftersales", json!({"shortfalls_held": true})).await;
    let step = [shop.coupon(json!({"per_customer_max": null})).await];
    for condition in ["cart.quantity >= 2", "cart.quantity >= 5"] {
        shop.on("paid", Some(condition), &step).await;
    }
    let (order, _) = shop.earn_reward(5).await;

    for available in [1, 1, 1, 0] {
        shop.refund_one(&order).await;
        let coupons = shop.bench.send(get("/api/v2/coupons")).await.expect(200)["data"].take();
        assert_eq!(coupons.as_array().unwrap().iter().filter(|one| one["status"] == "AVAILABLE").count(), available);
    }
}

#[tokio::test(start_paused = true)]
async fn a_reward_does_not_depend_on_the_checks_after_its_step() {
    let shop = AutomatedShop::with_paused_clock().await;
    shop.amend("/api/v2/config/aftersales", json!({"shortfalls_held": true})).await;
    let coupon = shop.coupon(json!({"per_customer_max": null})).await;
    shop.on("paid", Some("cart.quantity >= 2"), &[coupon.clone(), check("cart.quantity >= 3"), coupon]).await;
    let (order, first) = shop.earn_reward(3).await;

    shop.refund_one(&order).await;
    let coupons = shop.bench.send(get("/api/v2/coupons")).await.expect(200)["data"].take();
    assert_eq!(coupons.as_array().unwrap().iter().filter(|one| one["status"] == "REVOKED").count(), 1);
    assert_eq!(shop.bench.send(get(&first)).await.expect(200)["status"], "AVAILABLE");
}

#[tokio::test(start_paused = true)]
async fn an_edit_revokes_and_restores_a_reward() {
    let shop = AutomatedShop::with_paused_clock().await;
    shop.amend("/api/v2/config/aftersales", json!({"shortfalls_held": true})).await;
    shop.on("placed", Some("cart.quantity >= 3"), &[shop.coupon(json!({})).await]).await;
    let order = shop.place(3, json!({})).await;
    shop.runs(&order).await;

    for (units, status) in [(2, "REVOKED"), (1, "REVOKED"), (4, "AVAILABLE")] {
        let items = json!({"items": [{"sku_id": shop.tea, "quantity": units}]});
        shop.try_step(&order, "lines:edit", items).await.expect(200);
        assert_eq!(shop.bench.send(get("/api/v2/coupons")).await.expect(200)["data"][0]["status"], status);
    }
}

#[tokio::test(start_paused = true)]
async fn a_gift_without_a_price_counts_at_its_value() {
    let shop = AutomatedShop::with_paused_clock().await;
    shop.amend("/api/v2/config/aftersales", json!({"shortfalls_held": true})).await;
    let gifts = json!([{"sku_id": shop.bench.sku("CUP", 0, 9).await, "quantity": 1, "value_minor": 700}]);
    let gift = json!({"code": "CUP", "type": "GIFT", "gifts": gifts, "needs_coupon": true});
    let batch = json!({"code": "CUP", "promotion_id": create(&shop.bench, "/api/v2/promotions", gift).await.1});
    let batch = create(&shop.bench, "/api/v2/coupons/batches", batch).await.1;
    shop.on("paid", None, &[json!({"action": "GIVE_COUPON", "batch_id": batch})]).await;

    let (order, coupon) = shop.earn_reward(1).await;
    let spender = shop.spend(&coupon).await;
    shop.step(&order, "cancel").await;
    assert_eq!(shop.shortfall(&spender).await["amount"], money(700));
}
