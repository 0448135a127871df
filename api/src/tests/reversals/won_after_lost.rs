//! Disputes whose money returns after they were lost.

use super::*;

impl<'a> Sale<'a> {
    async fn by_mock(shop: &'a ProviderBench) -> Self {
        let sale = Self::begin(shop, "mock").await;
        shop.until(&sale.path(), |order| order["status"] == "PAID").await;
        sale
    }

    async fn report_dispute(&self, status: &str, minor: i64) {
        let report = json!({"provider_ref": "dispute", "status": status, "amount": money(minor)});
        self.shop.write(post(&format!("/api/v2/payments/{}/reversals", self.pay_no), report)).await.expect(200);
    }

    /// Returns the status of the payment and the sum of its refunds.
    async fn payment_state(&self) -> String {
        let payment = self.shop.send(get(&format!("/api/v2/payments/{}", self.pay_no))).await.expect(200);
        format!("{} {}", text(&payment["status"]), payment["refunded"]["amount"])
    }

    async fn retry_failed_refund(&self) {
        let failed = self.listed("refunds").await.into_iter().find(|refund| refund["status"] == "FAILED").unwrap();
        let path = format!("/api/v2/refunds/{}", text(&failed["id"]));
        self.shop.write(post(&format!("{path}/retry"), json!({}))).await.expect(200);
        self.shop.until(&path, |refund| refund["status"] == "SUCCEEDED").await;
    }
}

#[tokio::test]
async fn a_cancellation_after_a_won_dispute_returns_all_money_and_tax() {
    for statuses in [["OPEN", "LOST", "WON"], ["LOST", "WON", "OPEN"], ["OPEN", "WON", "LOST"]] {
        let shop = ProviderBench::start(Brand::Stripe).await;
        let tax = json!({"classes": [{"code": "standard", "rates": [{"country": "CN", "rate_ppm": 250_000}]}]});
        shop.write(ask(Method::PUT, "/api/v2/config/tax").json(&tax).header("if-match", "*")).await.expect(200);
        let sale = Sale::by_mock(&shop).await;
        let paid = shop.books().await;
        for status in statuses {
            sale.report_dispute(status, 2_000).await;
        }
        assert_eq!([sale.state().await, sale.payment_state().await], ["ON_HOLD 0", "CAPTURED 0"]);
        assert_eq!(shop.books().await, paid);
        sale.step("cancel", json!({})).await.expect(200);
        assert_eq!(sale.refund_reaches("SUCCEEDED").await["amount"], money(5_000));
        assert_eq!(shop.books().await, json!({}));
    }
}

#[tokio::test]
async fn shipped_goods_are_refunded_after_their_money_has_returned_in_parts() {
    let shop = ProviderBench::start(Brand::Stripe).await;
    let sale = Sale::by_mock(&shop).await;
    sale.ship().await.expect(201);
    for (status, minor, states) in [
        ("LOST", 5_000, ["REFUNDED 5000", "REFUNDED 5000"]),
        ("WON", 2_000, ["SHIPPED 3000", "PARTIALLY_REFUNDED 3000"]),
        ("WON", 5_000, ["SHIPPED 0", "CAPTURED 0"]),
    ] {
        sale.report_dispute(status, minor).await;
        assert_eq!([sale.state().await, sale.payment_state().await], states);
    }
    assert!(sale.listed("refunds").await.iter().all(|refund| refund["status"] == "REJECTED"));
    sale.refund(json!({"all": true, "restock": true})).await.expect(201);
    assert_eq!(sale.refund_reaches("SUCCEEDED").await["amount"], money(5_000));
    assert_eq!(shop.books().await, json!({}));
}

#[tokio::test]
async fn a_buyer_who_has_returned_the_goods_is_owed_the_money_of_a_won_dispute() {
    let shop = ProviderBench::start(Brand::Stripe).await;
    let sale = Sale::by_mock(&shop).await;
    sale.ship().await.expect(201);
    sale.report_dispute("LOST", 2_000).await;
    sale.refund(json!({"all": true, "restock": true})).await.expect(201);
    sale.refund_reaches("SUCCEEDED").await;
    sale.report_dispute("WON", 2_000).await;
    sale.retry_failed_refund().await;
    assert_eq!(shop.books().await, json!({"sales_revenue": -2_000, "chargebacks": 2_000}));
}

#[tokio::test]
async fn the_buyer_of_a_cancelled_order_gets_each_returned_part_once() {
    let shop = ProviderBench::start(Brand::Stripe).await;
    let sale = Sale::by_mock(&shop).await;
    sale.report_dispute("LOST", 5_000).await;
    sale.report_dispute("WON", 2_000).await;
    assert_eq!(sale.refund_reaches("SUCCEEDED").await["amount"], money(2_000));
    sale.report_dispute("WON", 5_000).await;
    sale.retry_failed_refund().await;
    assert_eq!(shop.books().await, json!({}));
}
