//! Promise: a dispute follows its money through a gift card, to the orders that the card has paid.

use super::*;
use crate::tests::agents::commissions::process_due;

/// A card that was paid online.
struct SoldCard {
    order: String,
    code: String,
    reversals: String,
}

impl CardShop {
    async fn with_sold_card() -> (Self, SoldCard) {
        let shop = Self::open().await;
        shop.set(Method::PATCH, "config/aftersales", json!({"shortfalls_held": true})).await;
        let order = shop.place(0, 1).await;
        let reversals = format!("payments/{}/reversals", text(&shop.pay_online(&order).await["pay_no"]));
        let code = shop.codes(&order).await.remove(0);
        (shop, SoldCard { order, code, reversals })
    }

    async fn spend(&self, card: &SoldCard, teas: u64) -> String {
        let order = self.place(teas, 0).await;
        self.redeem(&order, &card.code).await.expect(200);
        order
    }

    async fn dispute(&self, card: &SoldCard, status: &str) {
        self.post(&card.reversals, json!({"provider_ref": "dp", "status": status})).await.expect(200);
    }

    /// Returns the status of an order, and that of its latest shortfall.
    async fn state(&self, order: &str) -> String {
        let shortfall = self.read(&format!("shortfalls?order_no={order}")).await["data"][0]["status"].take();
        format!(
            "{} {}",
            text(&self.read(&format!("orders/{order}")).await["status"]),
            shortfall.as_str().unwrap_or("-")
        )
    }

    async fn chargebacks_minor(&self) -> i64 {
        let sums = self.read("ledger/trial-balance").await;
        let own = sums["accounts"].as_array().unwrap().iter().filter(|row| row["account"] == "chargebacks");
        own.map(|row| row["debit"].as_i64().unwrap() - row["credit"].as_i64().unwrap()).sum()
    }
}

/// nopSolutions/nopCommerce#506: the buyer of a card got the money back, and its holder kept the goods.
#[tokio::test(flavor = "multi_thread")]
async fn the_orders_of_a_disputed_card_wait_until_the_dispute_is_won() {
    let (shop, card) = CardShop::with_sold_card().await;
    let [waiting, shipped] = [shop.spend(&card, 2).await, shop.spend(&card, 1).await];
    shop.post(&format!("orders/{shipped}/ship"), json!({})).await.expect(200);

    shop.dispute(&card, "OPEN").await;
    assert_eq!([shop.state(&waiting).await, shop.state(&shipped).await], ["ON_HOLD OPEN", "SHIPPED OPEN"]);
    let named = shop.read(&format!("shortfalls?origin_order_no={}", card.order)).await["data"].take();
    assert_eq!(column(&named, "amount"), json!([money(1_000), money(2_000)]));
    let lines = json!([{"line_id": 1, "quantity": 1}]);
    let case = json!({"order_no": shipped, "type": "RETURN_REFUND", "reason": "Stale", "lines": lines});
    assert_eq!(shop.post("aftersales", case).await.expect(201)["flags"][0], "PAYMENT_REVERSED");

    shop.dispute(&card, "WON").await;
    assert_eq!([shop.state(&waiting).await, shop.state(&shipped).await], ["PAID ENDED", "SHIPPED ENDED"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_replacement_for_the_goods_of_a_disputed_card_waits_too() {
    let (shop, card) = CardShop::with_sold_card().await;
    let order = shop.spend(&card, 1).await;
    shop.post(&format!("orders/{order}/ship"), json!({})).await.expect(200);
    let lines = json!([{"line_id": 1, "quantity": 1}]);
    let exchange = json!({"order_no": order, "type": "EXCHANGE", "reason": "Stale", "lines": lines});
    let case = text(&shop.post("aftersales", exchange).await.expect(201)["id"]);
    let step = async |name: &str, body: Value| shop.post(&format!("aftersales/{case}/{name}"), body).await;
    for name in ["approve", "receive"] {
        step(name, json!({})).await.expect(200);
    }
    step("inspect", json!({"disposition": "GOOD"})).await.expect(200);

    shop.dispute(&card, "OPEN").await;
    let refusal = step("ship-replacement", json!({"carrier": "manual"})).await.problem(409, "PAYMENT_DISPUTED");
    shop.post(&format!("shortfalls/{}/accept", text(&refusal["details"]["shortfall_id"])), json!({})).await.expect(200);
    step("ship-replacement", json!({"carrier": "manual"})).await.expect(200);
}

/// nopSolutions/nopCommerce#1986: a cancellation did not reach the card.
#[tokio::test(flavor = "multi_thread")]
async fn cancelling_the_order_of_a_lost_card_lowers_the_loss() {
    let (shop, card) = CardShop::with_sold_card().await;
    let [cancelled, other] = [shop.spend(&card, 3).await, shop.spend(&card, 1).await];
    shop.dispute(&card, "LOST").await;
    assert_eq!((shop.state(&cancelled).await.as_str(), shop.chargebacks_minor().await), ("ON_HOLD OPEN", 4_000));

    shop.cancel(&cancelled).await.expect(200);
    assert_eq!([shop.state(&cancelled).await, shop.state(&other).await], ["CANCELLED ENDED", "ON_HOLD OPEN"]);
    assert_eq!((shop.chargebacks_minor().await, shop.balance(&card.code).await), (1_000, json!(0)));

    shop.dispute(&card, "WON").await;
    assert_eq!((shop.chargebacks_minor().await, shop.balance(&card.code).await), (0, json!(4_000)));
    assert_eq!(shop.state(&other).await, "PAID ENDED");
}

/// Eshopbox-Enginnering/Central-Backlog#308: only some orders were released when their reason had ended.
#[tokio::test(flavor = "multi_thread")]
async fn a_timer_follows_the_orders_that_one_transaction_leaves() {
    let (shop, card) = CardShop::with_sold_card().await;
    shop.set(Method::PATCH, &format!("skus/{}", shop.tea), json!({"price": money(100)})).await;
    for _ in 0..23 {
        shop.spend(&card, 1).await;
    }

    for (status, count) in [("OPEN", 23), ("WON", 0)] {
        shop.dispute(&card, status).await;
        let has_all = |page: &Value| page["data"].as_array().unwrap().len() == count;
        shop.bench.until("/api/v2/shortfalls?status=OPEN&limit=50", has_all).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_card_from_an_order_that_the_disputed_one_has_paid_is_followed_too() {
    let (shop, card) = CardShop::with_sold_card().await;
    let mixed = shop.place(1, 1).await;
    shop.redeem(&mixed, &card.code).await.expect(200);
    shop.pay(&mixed).await;
    shop.post(&format!("orders/{mixed}/ship"), json!({})).await.expect(200);
    let second = shop.codes(&mixed).await.remove(0);
    let further = shop.place(2, 0).await;
    shop.redeem(&further, &second).await.expect(200);

    shop.dispute(&card, "LOST").await;
    assert_eq!(shop.state(&further).await, "ON_HOLD OPEN");
    shop.assert_refused(&shop.place(1, 0).await, &second, "BLOCKED").await;

    let open = shop.read(&format!("shortfalls?order_no={mixed}")).await;
    shop.post(&format!("shortfalls/{}/accept", text(&open["data"][0]["id"])), json!({})).await.expect(200);
    assert_eq!(shop.state(&further).await, "PAID ENDED");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_commission_of_such_an_order_waits_and_then_needs_a_review() {
    let (shop, card) = CardShop::with_sold_card().await;
    shop.set(Method::PUT, "config/commission", json!({"levels": [{"level": 1, "rate_bps": 1_000}]})).await;
    shop.set(Method::PATCH, "config/agents", json!({"withdrawals": {"channels": ["mock"]}})).await;
    let agent = shop.post("agents", json!({"customer_id": shop.bench.account(0).await})).await.expect(201);
    let referred = merge([order(&shop.buyer, &[(&shop.tea, 2)]), json!({"agent_id": agent["id"]})]);
    let number = text(&shop.post("orders", referred).await.expect(201)["order_no"]);
    shop.redeem(&number, &card.code).await.expect(200);
    for step in ["ship", "confirm-receipt"] {
        shop.post(&format!("orders/{number}/{step}"), json!({})).await.expect(200);
    }
    let when_due = async || {
        let path = format!("commissions?order_no={number}");
        process_due(&shop.bench, &shop.read(&path).await["data"][0]).await;
        shop.read(&path).await["data"][0].take()
    };

    shop.dispute(&card, "LOST").await;
    check_fields(&when_due().await, json!({"status": "FROZEN", "flagged": false}));
    let open = shop.read(&format!("shortfalls?order_no={number}")).await;
    shop.post(&format!("shortfalls/{}/accept", text(&open["data"][0]["id"])), json!({})).await.expect(200);
    check_fields(&when_due().await, json!({"status": "FROZEN", "flags": ["DISPUTED_CARD"], "flagged": true}));
}
