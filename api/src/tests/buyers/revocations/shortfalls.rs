//! Promise: a withdrawal always counts, and a benefit that the kept goods no longer earn waits for staff.

use super::*;
use crate::tests::rules::check_fields;

const COLLECTED: usize = 2;

impl DistanceShop {
    async fn guarded() -> Self {
        let shop = Self::new(Bench::with(Mailbox::config()).await).await;
        shop.guard(true).await;
        shop
    }

    async fn guard(&self, is_on: bool) {
        let setting = change("/api/v2/config/aftersales", json!({"shortfalls_held": is_on}));
        self.bench.write(setting.header("if-match", "*")).await.expect(200);
    }

    /// Two teas then cost 400 each.
    async fn offer_pairs(&self) {
        let list = self.act("price-lists", json!({"code": "BULK", "name": "Bulk"})).await;
        let prices = json!({"prices": [{"sku_id": self.tea, "min_quantity": 2, "price_minor": 400}]});
        let put = ask(Method::PUT, &format!("/api/v2/price-lists/{}/prices", text(&list["id"]))).json(&prices);
        self.bench.write(put.header("if-match", "*")).await.expect(200);
    }

    async fn withdraw_one(&self, method: usize, steps: &str) -> DistanceSale {
        let sale = self.sell(&[&self.tea], method, steps).await;
        assert_eq!(self.bench.write(sale.revoke(one_unit())).await.expect(201)["status"], "ACCEPTED");
        sale
    }

    async fn shortfalls(&self, sale: &DistanceSale) -> Value {
        self.read(&format!("shortfalls?order_no={}", sale.no)).await["data"].take()
    }

    async fn order(&self, sale: &DistanceSale) -> Value {
        self.read(&format!("orders/{}", sale.no)).await
    }
}

fn acceptance(shortfall: &Value, body: Value) -> Ask {
    post(&format!("/api/v2/shortfalls/{}/accept", text(&shortfall["id"])), body)
}

/// MicrosoftDocs/dynamics-365-unified-operations-public#4215: a return kept the price for a larger quantity.
#[tokio::test(flavor = "multi_thread")]
async fn the_rest_of_a_quantity_price_is_held_until_staff_accept_it() {
    let shop = DistanceShop::guarded().await;
    shop.offer_pairs().await;
    for (steps, ready) in [("pay", "PAID"), ("", "CONFIRMED")] {
        let sale = shop.withdraw_one(0, steps).await;
        let shortfall = shop.shortfalls(&sale).await[0].take();
        check_fields(&shortfall, json!({"cause": "PRICE", "status": "OPEN", "amount": money(600)}));
        check_fields(&shop.order(&sale).await, json!({"status": "ON_HOLD", "hold_reasons": ["SHORTFALL"]}));
        assert_eq!(shop.read("reports/tasks").await["shortfalls_open"], 1);
        assert_eq!(shop.settle(&sale).await, if steps == "pay" { vec![400] } else { Vec::new() });

        let of_buyer =
            shop.bench.send(with(get(&format!("/api/v2/orders/{}", sale.no)), &sale.token)).await.expect(200);
        assert!(of_buyer["hold_reasons"].is_null());
        let release = post(&format!("/api/v2/orders/{}/release", sale.no), json!({}));
        let refused = shop.bench.write(release).await.problem(409, "INVALID_TRANSITION");
        check_fields(&refused["details"], json!({"reason": "SHORTFALL_OPEN", "shortfall_id": shortfall["id"]}));

        shop.bench.write(acceptance(&shortfall, json!({"expected_version": 7}))).await.expect(412);
        let accepted = shop.bench.write(acceptance(&shortfall, json!({"note": "A regular"}))).await.expect(200);
        check_fields(&accepted, json!({"status": "ACCEPTED", "review": {"by": "shop", "note": "A regular"}}));
        check_fields(&shop.order(&sale).await, json!({"status": ready, "accepted_shortfall": money(600)}));
        shop.bench.write(acceptance(&shortfall, json!({}))).await.problem(409, "INVALID_TRANSITION");
    }
}

/// smartlabsAT/sonata-project-ecommerce#177 (a coupon's minimum), lightspeedretail/webstore#139 (free shipping).
#[tokio::test(flavor = "multi_thread")]
async fn a_lost_threshold_costs_what_the_kept_goods_would_have_cost_more() {
    for (offer, minor) in [
        (json!({"type": "FIXED", "off_minor": 600}), 300),
        (json!({"type": "FREE_SHIPPING"}), 500),
        (json!({"type": "PERCENT", "off_bps": 1_000, "min_minor": null, "condition": "cart.quantity > 1"}), 100),
        (json!({"type": "PERCENT", "off_bps": 1_000, "min_minor": 1_000}), 0),
        (json!({"type": "FIXED", "off_minor": 600, "uses_max": 1}), 300),
    ] {
        let shop = DistanceShop::guarded().await;
        shop.act("promotions", merge([json!({"code": "BIG", "min_minor": 2_000}), offer.clone()])).await;
        let found = shop.shortfalls(&shop.withdraw_one(0, "pay").await).await;
        assert_eq!(found[0]["amount"]["amount"].as_i64().unwrap_or(0), minor, "{offer}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn only_a_checkout_rule_of_the_sale_holds_the_rest() {
    let shop = DistanceShop::guarded().await;
    let earlier = shop.sell(&[&shop.tea], COLLECTED, "pay").await;
    shop.act("checkout-rules", json!({"reject_if": "cart.quantity < 2", "message": "Two at least."})).await;
    shop.bench.write(earlier.revoke(one_unit())).await.expect(201);
    assert_eq!(shop.status(&earlier).await, "PAID");

    let sale = shop.withdraw_one(COLLECTED, "pay").await;
    check_fields(&shop.shortfalls(&sale).await[0], json!({"broken_rule": "Two at least.", "amount": money(0)}));
    assert_eq!(shop.status(&sale).await, "ON_HOLD");
}

/// vendurehq/vendure#3885: the shop removed goods that it lacked, and the buyer lost the discount.
#[tokio::test(flavor = "multi_thread")]
async fn staff_accept_what_they_take_out_but_not_the_withdrawal_that_they_record() {
    let shop = DistanceShop::guarded().await;
    shop.offer_pairs().await;
    let refunded = shop.sell(&[&shop.tea], 0, "pay").await;
    shop.act("refunds", merge([json!({"order_no": refunded.no}), one_unit()])).await;
    check_fields(&shop.order(&refunded).await, json!({"status": "PAID", "accepted_shortfall": money(600)}));
    assert_eq!(shop.shortfalls(&refunded).await, json!([]));

    let recorded = shop.sell(&[&shop.tea], 0, "pay").await;
    shop.act(&format!("orders/{}/revoke", recorded.no), one_unit()).await;
    assert_eq!(shop.status(&recorded).await, "ON_HOLD");

    let returned = shop.withdraw_one(0, "pay ship").await;
    assert_eq!(shop.settle(&returned).await, [400]);
    check_fields(&shop.shortfalls(&returned).await[0], json!({"status": "OPEN", "amount": money(600)}));
    assert_eq!(shop.status(&returned).await, "SHIPPED");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_shortfall_ends_with_the_rest_of_its_order_also_without_the_protection() {
    let shop = DistanceShop::guarded().await;
    shop.offer_pairs().await;
    let [withdrawn, cancelled] = [shop.withdraw_one(0, "pay").await, shop.withdraw_one(0, "").await];
    shop.guard(false).await;

    shop.bench.write(withdrawn.revoke(json!({}))).await.expect(201);
    shop.act(&format!("orders/{}/cancel", cancelled.no), json!({})).await;
    for sale in [withdrawn, cancelled] {
        assert_eq!(
            [shop.status(&sale).await, shop.shortfalls(&sale).await[0]["status"].take()],
            ["CANCELLED", "ENDED"]
        );
    }
    assert_eq!(shop.status(&shop.withdraw_one(0, "pay").await).await, "PAID");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_shortfall_of_shipped_goods_outlasts_a_chargeback_while_the_buyer_has_them() {
    let shop = DistanceShop::guarded().await;
    shop.offer_pairs().await;
    for (steps, status) in
        [("LOST", "OPEN"), ("LOST WON", "OPEN"), ("LOST unit", "ENDED"), ("INQUIRY DISMISSED money", "ENDED")]
    {
        let sale = shop.sell_with(&[&shop.tea], COLLECTED, "", json!({"payment_provider": "mock"})).await;
        let attempt = shop.act("payments", json!({"order_no": sale.no, "provider": "mock"})).await;
        shop.bench.until(&format!("/api/v2/orders/{}", sale.no), |order| order["status"] == "PAID").await;
        shop.act(&format!("orders/{}/ship", sale.no), json!({})).await;
        shop.bench.write(sale.revoke(one_unit())).await.expect(201);
        assert_eq!(shop.settle(&sale).await, [400]);

        let reversals = format!("payments/{}/reversals", text(&attempt["pay_no"]));
        for step in steps.split(' ') {
            match step {
                "unit" => shop.act("refunds", merge([json!({"order_no": sale.no}), one_unit()])).await,
                "money" => shop.act("refunds", json!({"order_no": sale.no, "amount": money(400)})).await,
                _ => shop.act(&reversals, json!({"provider_ref": "dp", "status": step})).await,
            };
        }
        let shortfall = shop.shortfalls(&sale).await[0].take();
        assert!(shortfall["status"] == status && shortfall["amount"] == money(600), "{steps}: {shortfall}");
        shop.bench.write(acceptance(&shortfall, json!({}))).await.expect(if status == "OPEN" { 200 } else { 409 });
    }
}

/// Adyen/adyen-magento#828: a payment ended the hold of staff.
#[tokio::test(flavor = "multi_thread")]
async fn each_reason_of_a_hold_ends_by_itself() {
    let shop = DistanceShop::guarded().await;
    shop.offer_pairs().await;
    let sale = shop.withdraw_one(0, "hold").await;
    let statement = shop.declare(&sale, json!({"items": "The other one"})).await;
    shop.bench.write(sale.step("confirm-revocation")).await.expect(200);
    assert_eq!(shop.order(&sale).await["hold_reasons"], json!(["SHORTFALL", "WITHDRAWAL", "STAFF"]));

    shop.bench.write(acceptance(&shop.shortfalls(&sale).await[0], json!({}))).await.expect(200);
    shop.bench.write(decision(&statement, "close", json!({"note": "A mistake"}))).await.expect(200);
    shop.act(&format!("orders/{}/confirm-payment", sale.no), json!({"provider": "cash_on_delivery"})).await;
    check_fields(&shop.order(&sale).await, json!({"status": "ON_HOLD", "hold_reasons": ["STAFF"]}));
    assert_eq!(shop.act(&format!("orders/{}/release", sale.no), json!({})).await["status"], "PAID");
}

#[tokio::test(flavor = "multi_thread")]
async fn accepting_has_the_permission_and_the_limits_of_giving_money_away() {
    let shop = DistanceShop::guarded().await;
    shop.offer_pairs().await;
    let limit = change("/api/v2/config/refunds", json!({"waived_daily_limit_minor": 1_000}));
    shop.bench.write(limit.header("if-match", "*")).await.expect(200);
    let signed_in = async |email: &str, role: &str| {
        let (_, password) = shop.bench.staff(email, role).await;
        shop.bench.sign_in(email, &password).await.0
    };
    let warehouse = signed_in("packer@example.com", "WAREHOUSE").await;
    let manager = signed_in("manager@example.com", "MANAGER").await;

    for (token, status) in [(&warehouse, 403), (&manager, 200), (&manager, 409)] {
        let shortfall = shop.shortfalls(&shop.withdraw_one(0, "pay").await).await[0].take();
        shop.bench.write(with(acceptance(&shortfall, json!({})), token)).await.expect(status);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_option_whose_fee_is_withdrawn_alone_is_a_shortfall() {
    let shop = DistanceShop::guarded().await;
    let fee = shop.bench.sku("WRAP", 300, 9).await;
    let field =
        json!({"on": "line", "key": "wrap", "type": "boolean", "label": "Wrap", "access": "BUYER", "fee_sku_id": fee});
    shop.act("fields", field).await;
    let items = json!([{"sku_id": shop.tea, "quantity": 1, "fields": {"wrap": true}}]);
    let order = json!({"user_id": shop.bench.account(0).await, "items": items, "payment_provider": "cash_on_delivery", "address": address()});
    let number = text(&shop.act("orders", order).await["order_no"]);

    shop.act(&format!("orders/{number}/revoke"), json!({"lines": [{"line_id": 2, "quantity": 1}]})).await;
    assert_eq!(shop.read(&format!("shortfalls?order_no={number}")).await["data"][0]["amount"], money(300));
}
