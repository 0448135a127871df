//! Some shops begin with an order that release 0.7 has stored, and then finish their upgrade.

use agora_domain::FULFILMENT_LEVEL;

use super::*;
use crate::tests::{provider_bench::pausable_world, reversals::upgrading::found_at_level};

/// Returns the upgraded shop, and a shipped order of a tea with a gift, with its honest prices.
pub(super) async fn upgraded_shop() -> (Bench, (Value, HonestPrices)) {
    let world = pausable_world();
    found_at_level(&world, FULFILMENT_LEVEL);
    let bench = Bench::in_world(ApiConfig::default(), world).await;
    change(&bench, Method::PUT, "/api/v2/config/tax", tax_rates(190_000)).await;
    let tea = bench.sku("OLD-TEA", 1_190, 9).await;
    let gifts = items(&[(&bench.sku("OLD-CUP", 499, 9).await, 1)]);
    let gift = json!({"code": "OLD-CUP", "type": "GIFT", "gifts": gifts});
    let (gift, _) = rules::create(&bench, "/api/v2/promotions", gift).await;

    let buyer = bench.account(10_000).await;
    let prices = HonestPrices::quote(&bench, &order(&buyer, &[(&tea, 1)])).await;
    let placed = bench.place(&buyer, &[(&tea, 1)]).await.expect(201);
    let no = text(&placed["order_no"]);
    bench.write(post(&format!("/api/v2/orders/{no}/pay"), json!({"provider": "balance"}))).await.expect(200);
    bench.write(post(&format!("/api/v2/orders/{no}/ship"), json!({}))).await.expect(200);
    change(&bench, Method::PATCH, &gift, json!({"status": "PAUSED"})).await;

    bench.state.shop.cluster().finish_upgrade().await.unwrap();
    (bench, (placed, prices))
}

impl RandomShop {
    /// Invoices the old order, which the shop could not do at its time.
    pub(super) async fn resume(&self, (placed, prices): (Value, HonestPrices)) -> Life {
        self.attempt("invoices", json!({"order_no": placed["order_no"]})).await.unwrap();
        Life { agreed_days: 0, ..self.life_of(&placed, prices) }
    }
}
