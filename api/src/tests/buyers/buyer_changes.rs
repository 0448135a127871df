//! Promise: staff who were told of an order hear what its buyer changes, and nothing that they have done themselves.

use super::{
    notified_scenes::{newest, prepare},
    *,
};
use crate::tests::mailbox::{Mailbox, STAFF_ADDRESS};

/// A shop with a mail channel as release 0.9 has stored it, and tea at 10.00.
struct PackingShop {
    bench: Bench,
    tea: String,
}

impl PackingShop {
    async fn start() -> Self {
        let bench = Bench::with(Mailbox::config()).await;
        let tea = prepare(&bench, 1_000).await;
        bench.offer_all_methods().await;
        let right = json!({"days": 14, "return_days": 14, "refunds_shipping": true, "ends_on_working_day": true});
        bench.change_consumer_rules(json!({"withdrawal": right})).await;

        let channel = bench.send(get("/api/v2/notification-channels")).await.expect(200)["data"][0].take();
        let only_new = change(
            &format!("/api/v2/notification-channels/{}", text(&channel["id"])),
            json!({"scenes": ["order.new"]}),
        );
        bench.write(only_new.header("if-match", "*")).await.expect(200);
        Self { bench, tea }
    }

    /// Orders two teas as a guest.
    async fn order(&self, method: &str) -> Value {
        let cart = self.bench.write(new_cart().without("authorization")).await.expect(201);
        let guest = Shopper::new(&self.bench, text(&cart["token"]), &cart);
        guest.put(&self.tea, 2).await;
        guest
            .check_out(json!({"email": "ada@example.com", "payment_provider": method, "address": address()}))
            .await
            .expect(201)
    }

    async fn as_buyer(&self, order: &Value, request: Ask) -> Value {
        let got = self.bench.write(with(request, &text(&order["order_token"]))).await;
        assert!(got.status < 300, "{}", got.json());
        got.json()
    }

    /// Asserts that staff have had exactly this many messages about changes, and what the last one says.
    async fn assert_told(&self, count: usize, words: &str) {
        let (recipient, mail) = newest(&self.bench, "EMAIL", "order.changed", count).await;
        assert_eq!(recipient, STAFF_ADDRESS);
        assert!(mail.contains(words) && mail.contains("/console/#/orders/"), "{mail}");
    }
}

fn step(order: &Value, name: &str, body: Value) -> Ask {
    post(&format!("/api/v2/orders/{}/{name}", text(&order["order_no"])), body)
}

fn one_tea() -> Value {
    json!({"lines": [{"line_id": 1, "quantity": 1}]})
}

/// openfoodfoundation/openfoodnetwork#13817, cubecart/v6#592, bagisto/bagisto#3522, getdokan/dokan#142 (no message
/// about a cancellation), PaulJBis/Caminofacil#328 (none about a change).
#[tokio::test(flavor = "multi_thread")]
async fn each_change_of_a_cash_order_is_announced_once() {
    let shop = PackingShop::start().await;
    let order = shop.order("cash_on_delivery").await;

    let mut moved = address();
    moved["line1"] = json!("西湖路 2");
    shop.as_buyer(&order, step(&order, "address", json!({"address": moved}))).await;
    shop.assert_told(1, "The delivery address has changed").await;

    let billing = ask(Method::PUT, &format!("/api/v2/orders/{}/billing", text(&order["order_no"])));
    shop.as_buyer(&order, billing.json(&json!({"company": "Tea Ltd"})).header("if-match", "*")).await;
    shop.assert_told(2, "The details for the invoice have changed").await;

    shop.as_buyer(&order, step(&order, "revoke", one_tea())).await;
    shop.assert_told(3, "has withdrawn from some items").await;

    shop.as_buyer(&order, step(&order, "cancel", json!({}))).await;
    shop.assert_told(4, "has cancelled the order").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_payment_before_the_delivery_and_the_withdrawals_after_it_are_announced() {
    let shop = PackingShop::start().await;
    let order = shop.order("cash_on_delivery").await;
    shop.as_buyer(&order, post("/api/v2/payments", json!({"order_no": order["order_no"], "provider": "mock"}))).await;
    shop.assert_told(1, "whether the carrier must collect money").await;

    shop.as_buyer(&order, step(&order, "revoke", one_tea())).await;
    shop.assert_told(2, "has withdrawn from some items").await;
    let path = format!("/api/v2/aftersales?order_no={}", text(&order["order_no"]));
    shop.bench.until(&path, |page| page["data"][0]["status"] == "REFUNDED").await;

    shop.as_buyer(&order, step(&order, "revoke", json!({}))).await;
    shop.assert_told(3, "has cancelled the order").await;
}

/// abantecart/abantecart-src#467 (staff were told of their own changes), woocommerce/woocommerce#7907 (an unpaid
/// checkout is no news).
#[tokio::test(flavor = "multi_thread")]
async fn neither_an_abandoned_checkout_nor_a_step_of_staff_is_announced() {
    let shop = PackingShop::start().await;
    let abandoned = shop.order("mock").await;
    shop.as_buyer(&abandoned, step(&abandoned, "cancel", json!({}))).await;
    let by_staff = shop.order("cash_on_delivery").await;
    shop.bench.write(step(&by_staff, "cancel", json!({}))).await.expect(200);

    let returned = shop.order("mock").await;
    shop.bench.write(step(&returned, "pay", json!({"provider": "mock"}))).await.expect(200);
    shop.bench.write(step(&returned, "ship", json!({}))).await.expect(200);
    let mut request = one_tea();
    request["order_no"] = returned["order_no"].clone();
    request["type"] = json!("RETURN_REFUND");
    request["reason"] = json!("Too strong");
    let case = shop.as_buyer(&returned, post("/api/v2/aftersales", request)).await;
    shop.as_buyer(&returned, post(&format!("/api/v2/aftersales/{}/cancel", text(&case["id"])), json!({}))).await;
    shop.assert_told(1, "has cancelled an after-sales request").await;
}
