//! Promise: a card that is sold together with goods is worth only money that has arrived for it, and counts for nothing else.

use super::*;

impl CardShop {
    /// Places an order of tea and a card, each for 50.00, and pays the tea with an older card. Returns its number and that code.
    async fn place_with_paid_tea(&self) -> (String, String) {
        let code = self.issue(5_000).await;
        let sale = self.place(5, 1).await;
        self.redeem(&sale, &code).await.expect(200);
        (sale, code)
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_order_marks_the_lines_that_sell_cards() {
    let shop = CardShop::open().await;
    let order = shop.read(&format!("orders/{}", shop.place(1, 1).await)).await;

    assert_eq!(order["lines"][0]["gift_card"], Value::Null);
    assert_eq!(order["lines"][1]["gift_card"], true);
}

#[tokio::test(flavor = "multi_thread")]
async fn staff_make_no_cards_alone_by_recording_a_transfer() {
    let shop = CardShop::open().await;
    shop.set(Method::PATCH, "config/refunds", json!({"four_eyes": true})).await;
    let finance = shop.bench.signed_in_as("FINANCE").await;
    let path = format!("/api/v2/orders/{}/confirm-payment", shop.place(1, 2).await);

    let transfer = post(&path, json!({"provider": "bank_transfer"}));
    shop.bench.write(with(transfer.clone(), &finance)).await.problem(409, "LIMIT_EXCEEDED");
    shop.bench.write(transfer).await.expect(200);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_chargeback_takes_the_card_that_only_its_money_could_buy() {
    let shop = CardShop::open().await;
    let (sale, _) = shop.place_with_paid_tea().await;
    let path = format!("payments/{}/reversals", text(&shop.pay_online(&sale).await["pay_no"]));
    let code = shop.codes(&sale).await.remove(0);

    assert!(shop.post(&path, json!({"provider_ref": "dp", "status": "LOST"})).await.status < 300);
    assert_eq!(shop.balance(&code).await, 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_card_buys_no_card_by_dropping_the_goods() {
    let shop = CardShop::open().await;
    let (sale, code) = shop.place_with_paid_tea().await;
    let teas = json!({"lines": [{"line_id": 1, "quantity": 5}]});
    shop.post(&format!("orders/{sale}/lines:remove"), teas.clone()).await.expect(409);

    shop.pay(&sale).await;
    shop.refund(&sale, teas).await.expect(201);
    assert_eq!(shop.balance(&code).await, 5_000);
}

#[tokio::test(flavor = "multi_thread")]
async fn cash_that_never_came_buys_no_card() {
    let shop = CardShop::open().await;
    let (sale, _) = shop.place_with_paid_tea().await;

    for (step, body) in [("pay", json!({"provider": "cash_on_delivery"})), ("ship", json!({})), ("close", json!({}))] {
        shop.post(&format!("orders/{sale}/{step}"), body).await.expect(200);
    }
    assert_eq!(shop.bench.books().await["gift_cards"], Value::Null);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_card_earns_no_free_shipping_at_another_address() {
    let shop = CardShop::open().await;
    let zone = |place: &str, over: i64| json!({"regions": [place], "first": 9, "first_fee_minor": 3_000, "free_over_minor": over});
    let template = json!({"code": "POST", "by": "QUANTITY", "zones": [zone("CN-BJ", 2_000), zone("*", 6_000)]});
    let template = shop.post("shipping-templates", template).await.expect(201);
    let method =
        shop.post("shipping-methods", json!({"code": "POST", "template_id": template["id"]})).await.expect(201);
    let to = |region: &str| json!({"address": {"country": "CN", "region": region}});

    let goods = order(&shop.buyer, &[(&shop.tea, 2), (&shop.card, 1)]);
    let sale = shop.post("orders", merge([goods, to("CN-BJ"), json!({"shipping_method_id": method["id"]})])).await;
    let path = format!("orders/{}/address", text(&sale.expect(201)["order_no"]));
    shop.post(&path, to("CN-XJ")).await.problem(409, "PRICE_CHANGED");
}

#[tokio::test(flavor = "multi_thread")]
async fn only_refunded_goods_take_growth_back() {
    for (line_id, quantity, points) in [(1, 4, 10), (2, 1, 50)] {
        let shop = CardShop::open().await;
        let levels = json!({"levels": [{"code": "GOLD", "name": "Gold", "min_growth": 500}]});
        shop.set(Method::PATCH, "config/levels", levels).await;
        let sale = shop.place(5, 1).await;
        shop.pay(&sale).await;

        shop.refund(&sale, json!({"lines": [{"line_id": line_id, "quantity": quantity}]})).await.expect(201);
        assert_eq!(shop.read(&format!("customers/{}", shop.buyer)).await["growth"], points);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_manager_gets_no_link_that_shows_the_code_of_a_card() {
    let shop = CardShop::open().await;
    let sale = shop.place(1, 1).await;
    shop.pay(&sale).await;

    let link = get(&format!("/api/v2/orders/{sale}/link"));
    assert!(shop.bench.send(link.clone()).await.expect(200)["url"].is_string());
    let manager = shop.bench.signed_in_as("MANAGER").await;
    assert_eq!(shop.bench.send(with(link, &manager)).await.expect(200)["url"], Value::Null);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_program_places_an_order_for_gift_cards_to_pay() {
    let shop = CardShop::open().await;
    let body = merge([order(&shop.buyer, &[(&shop.tea, 1)]), json!({"payment_provider": "gift_card"})]);
    let number = text(&shop.post("orders", body).await.expect(201)["order_no"]);

    assert_eq!(shop.redeem(&number, &shop.issue(1_000).await).await.expect(200)["status"], "PAID");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_refund_of_tea_and_a_card_returns_each_to_its_payment() {
    let shop = CardShop::open().await;
    let (sale, code) = shop.place_with_paid_tea().await;
    shop.pay(&sale).await;

    let lines = json!([{"line_id": 1, "quantity": 1}, {"line_id": 2, "quantity": 1}]);
    shop.refund(&sale, json!({"lines": lines})).await.expect(201);
    assert_eq!(shop.balance(&code).await, 1_000);
}

#[tokio::test(flavor = "multi_thread")]
async fn goods_can_be_removed_once_the_card_has_left_in_a_parcel() {
    let shop = CardShop::open().await;
    let (sale, _) = shop.place_with_paid_tea().await;
    shop.post(&format!("orders/{sale}/pay"), json!({"provider": "cash_on_delivery"})).await.expect(200);
    let lines = json!([{"line_id": 1, "quantity": 1}, {"line_id": 2, "quantity": 1}]);
    shop.post("shipments", json!({"order_no": sale, "carrier": "manual", "lines": lines})).await.expect(201);

    let rest = json!({"lines": [{"line_id": 1, "quantity": 4}]});
    assert_eq!(shop.post(&format!("orders/{sale}/lines:remove"), rest).await.expect(200)["amount_due"], money(1_000));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_kept_card_hides_no_lost_condition() {
    let shop = CardShop::open().await;
    shop.post("promotions", rules::promotion(json!({"condition": "cart.subtotal_minor >= 5000"}))).await.expect(201);
    let sale = shop.place(5, 1).await;
    shop.pay(&sale).await;
    shop.post(&format!("orders/{sale}/ship"), json!({})).await.expect(200);

    let lines = json!([{"line_id": 1, "quantity": 4}]);
    let case = json!({"order_no": sale, "type": "RETURN_REFUND", "lines": lines, "reason": "Too much"});
    assert!(shop.post("aftersales", case).await.expect(201)["flags"].to_string().contains("THRESHOLD_LOST"));
}
