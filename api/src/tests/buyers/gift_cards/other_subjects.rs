//! Promise: losses, checkout rules, erasures and allowances treat a gift card as money.

use super::*;

impl CardShop {
    /// Returns the loss of an order's purchase in minor units, or null if it is not listed.
    async fn loss_of(&self, order: &str) -> Value {
        let index = self.bench.state.shop.read_local().unwrap().index();
        let is_current = |report: &Value| report["as_of_index"].as_u64() >= Some(index);
        let listed = self.bench.until("/api/v2/reports/losses", is_current).await["data"].take();
        let own = listed.as_array().unwrap().iter().find(|row| row["order_no"] == order);
        own.map_or(Value::Null, |row| row["loss"]["amount"].clone())
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_card_is_a_loss_only_as_far_as_it_was_spent() {
    let shop = CardShop::open().await;
    let refunded = shop.place(0, 2).await;
    shop.pay(&refunded).await;
    shop.refund(&refunded, json!({"lines": [{"line_id": 1, "quantity": 1}]})).await.expect(201);

    let disputed = shop.place(0, 1).await;
    let payment = shop.pay_online(&disputed).await;
    let code = shop.codes(&disputed).await.remove(0);
    shop.redeem(&shop.place(2, 0).await, &code).await.expect(200);
    let reversals = format!("payments/{}/reversals", text(&payment["pay_no"]));
    assert!(shop.post(&reversals, json!({"provider_ref": "dp", "status": "LOST"})).await.status < 300);

    assert_eq!([shop.loss_of(&refunded).await, shop.loss_of(&disputed).await], [Value::Null, json!(2_000)]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_checkout_rule_rejects_a_card_like_any_other_method() {
    let shop = CardShop::open().await;
    let code = shop.issue(5_000).await;
    let rule =
        json!({"reject_if": "cart.quantity > 1", "payment_methods": ["gift_card"], "message": "One tea at most."});
    shop.post("checkout-rules", rule).await.expect(201);

    let guest = Shopper::guest(&shop.bench).await;
    assert_eq!(guest.put(&shop.tea, 1).await["payable_by_gift_cards"], money(1_000));
    assert_eq!(guest.put(&shop.tea, 2).await["payable_by_gift_cards"], money(0));

    let order = guest.check_out(as_guest()).await.expect(201);
    let number = text(&order["order_no"]);
    let pay = post(&format!("/api/v2/orders/{number}/gift-cards"), json!({"code": code}));
    let refusal =
        shop.bench.write(with(pay, &text(&order["order_token"]))).await.problem(409, "PAYMENT_METHOD_UNAVAILABLE");
    check_fields(&refusal["details"], json!({"reason": "CHECKOUT_RULE", "message": "One tea at most."}));

    // The rule applies only to visitors.
    assert_eq!(shop.redeem(&number, &code).await.expect(200)["status"], "PAID");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_erased_buyer_is_not_refunded_to_a_card() {
    let shop = CardShop::open().await;
    let guest = Shopper::guest(&shop.bench).await;
    guest.put(&shop.tea, 1).await;
    let order =
        guest.check_out(json!({"email": "ada@example.com", "payment_provider": "bank_transfer"})).await.expect(201);
    let number = text(&order["order_no"]);
    for (step, body) in
        [("confirm-payment", json!({"provider": "bank_transfer"})), ("ship", json!({})), ("confirm-receipt", json!({}))]
    {
        shop.post(&format!("orders/{number}/{step}"), body).await.expect(200);
    }
    shop.post(&format!("customers/{}/erase", text(&order["user_id"])), json!({})).await.expect(202);

    let to_card = json!({"amount": money(500), "to": "GIFT_CARD"});
    shop.refund(&number, to_card).await.problem(409, "PAYMENT_METHOD_UNAVAILABLE");
    shop.refund(&number, json!({"amount": money(500)})).await.expect(201);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_key_confirms_cards_within_its_allowance_once_the_shop_limits_that() {
    let shop = CardShop::open().await;
    let key = shop.post("api-keys", json!({"name": "Bank", "permissions": ["payments:confirm"]})).await.expect(201);
    let confirm = async |teas: u64, cards: u64| {
        let path = format!("/api/v2/orders/{}/confirm-payment", shop.place(teas, cards).await);
        shop.bench.write(with(post(&path, json!({"provider": "bank_transfer"})), &text(&key["secret"]))).await
    };
    confirm(0, 3).await.expect(200);

    shop.set(Method::PATCH, "config/refunds", json!({"card_sales_limited": true})).await;
    confirm(9, 0).await.expect(200);
    assert_eq!(confirm(0, 1).await.problem(409, "LIMIT_EXCEEDED")["details"]["reason"], "GIFT_CARD_ALLOWANCE");

    shop.set(Method::PATCH, "config/refunds", json!({"wallet_approval_above_minor": 6_000})).await;
    confirm(9, 1).await.expect(200);
    confirm(0, 1).await.problem(409, "LIMIT_EXCEEDED");
}
