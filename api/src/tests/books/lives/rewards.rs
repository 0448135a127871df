//! An automation rewards each paid order of some size with a coupon, which its buyer spends on a further order.

use agora_domain::pricing::{Coupon, CouponStatus};

use super::*;

const UNITS_MIN: u64 = 3;

pub(super) struct SpentReward {
    pub(super) code: String,
    /// The prices of the order if the reward is not earned.
    pub(super) prices_without: HonestPrices,
}

pub(super) async fn offer(bench: &Bench) {
    let promotion = json!({"code": "THANKS", "type": "FIXED", "off_minor": 2_000, "needs_coupon": true});
    let (_, promotion) = rules::create(bench, "/api/v2/promotions", promotion).await;
    let batch = json!({"code": "THANKS", "promotion_id": promotion, "per_customer_max": null});
    let (_, batch) = rules::create(bench, "/api/v2/coupons/batches", batch).await;

    let automation = json!({
        "name": "Thanks", "trigger": "order.paid", "condition": format!("cart.quantity >= {UNITS_MIN}"),
        "steps": [{"action": "GIVE_COUPON", "batch_id": batch}],
    });
    rules::create(bench, "/api/v2/automations", automation).await;
}

/// Returns the rewards that no order has, also those that read as revoked.
pub(super) fn unspent(view: &ReadView, buyer: AccountId) -> Vec<Coupon> {
    let coupons = documents::<Coupon>(view, Coupon::of_customer(buyer)).into_iter().map(|(_, coupon)| coupon);
    coupons.filter(|coupon| coupon.reward_for.is_some() && coupon.status == CouponStatus::Available).collect()
}

/// Whether the goods that are kept of the rewarded order meet the automation's condition.
pub(super) fn is_earned(view: &ReadView, code: &str) -> bool {
    let coupon: Coupon = view.document_by_code::<Coupon>(code).unwrap().unwrap().read().unwrap();
    let order = view.order(coupon.reward_for.unwrap()).unwrap().unwrap();
    let purchased = honest_prices::kept_units(&order).into_iter().zip(1..).take(order.purchased().count());
    let units: u64 = purchased.filter(|(_, line_id)| !order.is_gift_card(*line_id)).map(|(units, _)| units).sum();
    units >= UNITS_MIN
}

pub(super) fn check_unspent(view: &ReadView, buyer: AccountId) -> Result<(), String> {
    for coupon in unspent(view, buyer).into_iter().filter(|coupon| !is_earned(view, &coupon.code)) {
        let shown = view.revoked_if_unearned(coupon).unwrap();
        if shown.status == CouponStatus::Available {
            return Err(format!("the reward for {:?} is not earned, and can be spent", shown.reward_for));
        }
    }
    Ok(())
}

impl RandomShop {
    pub(super) async fn spend_reward(&self, life: &Life) -> Option<Life> {
        let code = unspent(&self.rows(), life.buyer).pop()?.code;
        let method = self.pick(&["mock", "cash_on_delivery"]);
        let plain = self.order_of(life.buyer, method, self.draw_basket(1));
        let rewarded = merge([plain.clone(), json!({"coupon_codes": [code]})]);

        let prices_without = HonestPrices::quote(&self.bench, &plain).await;
        let prices = HonestPrices::quote(&self.bench, &rewarded).await;
        let placed = self.attempt("orders", rewarded).await?;

        let reward = Some(SpentReward { code, prices_without });
        let further = self.life_of(&placed, prices);
        Some(Life { reward, agent: life.agent.clone(), buyer_is_agent: life.buyer_is_agent, ..further })
    }
}
