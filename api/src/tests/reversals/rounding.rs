//! Reversals of a payment of 4.038 KWD, of which Stripe has collected 4.030.

use super::{
    files::{compare, office},
    *,
};

fn dinar(minor: i64) -> Value {
    json!({"amount": minor, "currency": "KWD"})
}

impl<'a> Sale<'a> {
    async fn in_dinar(shop: &'a ProviderBench) -> Self {
        let currency = ask(Method::PATCH, "/api/v2/settings").json(&json!({"currency": "KWD"}));
        shop.write(currency.header("if-match", "*")).await.expect(200);
        let sku = json!({"sku_code": "TEA", "name": "Tea", "price": dinar(4_038)});
        let sku = text(&shop.write(post("/api/v2/skus", sku)).await.expect(201)["id"]);
        shop.receive(&[(&sku, 1)]).await.expect(200);
        let sale = Self::of(shop, shop.account(0).await, sku, "stripe").await;
        sale.deliver(&shop.fake.pay(&sale.pay_no)).await;
        sale
    }
}

#[tokio::test]
async fn a_refund_of_all_that_stripe_has_left_cancels_a_rounded_order() {
    for (own_minor, rest_minor) in [(0, 4_030), (3_333, 700), (3_339, 700)] {
        let shop = ProviderBench::start(Brand::Stripe).await;
        let sale = Sale::in_dinar(&shop).await;
        if own_minor > 0 {
            sale.refund(json!({"amount": dinar(own_minor)})).await.expect(201);
            sale.refund_reaches("SUCCEEDED").await;
        }
        sale.deliver(&shop.fake.refund_in_dashboard(&sale.pay_no, 10).1.unwrap()).await;
        assert_eq!(sale.state().await, format!("ON_HOLD {}", own_minor + 10));
        let (number, succeeded) = shop.fake.refund_in_dashboard(&sale.pay_no, rest_minor - 10);
        sale.deliver(&succeeded.unwrap()).await;
        assert_eq!((sale.state().await.as_str(), other_books(&shop).await), ("CANCELLED 4038", json!({})));
        assert_eq!(shop.stock(&sale.sku).await, (1, 0, 1));

        sale.deliver(&shop.fake.finish_refund(&number, false).unwrap()).await;
        assert_eq!(other_books(&shop).await["refund_clearing"], own_minor + 10 - 4_038);
        let retry = format!("/api/v2/refunds/{}/retry", text(&sale.refund_reaches("FAILED").await["id"]));
        shop.write(post(&retry, json!({}))).await.expect(200);
        sale.refund_reaches("SUCCEEDED").await;
        assert_eq!(other_books(&shop).await, json!({}));
    }
}

#[tokio::test]
async fn a_lost_dispute_ends_a_rounded_order_and_reverses_its_rounding() {
    let shop = ProviderBench::start(Brand::Stripe).await;
    let sale = Sale::in_dinar(&shop).await;
    sale.deliver(&shop.fake.dispute(&sale.pay_no, "lost")).await;
    assert_eq!(sale.state().await, "CANCELLED 4038");
    assert_eq!(other_books(&shop).await, json!({}));
    sale.deliver(&shop.fake.dispute(&sale.pay_no, "won")).await;
    let owed = sale.refund_reaches("FAILED").await;
    shop.write(post(&format!("/api/v2/refunds/{}/retry", text(&owed["id"])), json!({}))).await.expect(200);
    sale.refund_reaches("SUCCEEDED").await;
    assert_eq!(other_books(&shop).await, json!({}));
}

#[tokio::test]
async fn a_window_with_a_rounded_refund_matches() {
    let shop = office(Brand::Stripe).await;
    let sale = Sale::in_dinar(&shop).await;
    sale.refund(json!({"amount": dinar(3_333)})).await.expect(201);
    sale.refund_reaches("SUCCEEDED").await;
    let (_, window) = compare(&shop, "stripe", "window", "1h").await;
    assert!(window["status"] == "MATCHED" && window["result"]["matched"] == 2, "{window}");
}
