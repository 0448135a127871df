//! `/storefront/coupons`: the coupons that a buyer can claim or use, with their terms.
//!
//! A public code may be meant for the readers of one flyer, so only `listed` batches appear.

use agora_api_base::response::{problem::ApiResult, text::Text, time::Time};
use agora_domain::{
    Currency,
    id::PrefixedId,
    pricing::{Coupon, CouponBatch, CouponStatus, DiscountTier, Promotion, PromotionScope, PromotionType, RuleStatus},
    time::Timestamp,
};
use schemars::JsonSchema;
use serde::Serialize;

use crate::rows::StoreRows;

/// Number of listed batches, and of a customer's coupons, that are read; the newest first.
const COUPONS_READ_MAX: usize = 200;

#[derive(Serialize, JsonSchema)]
pub struct StorefrontCoupons<'a> {
    /// The listed batches of which the buyer can claim a coupon now.
    claimable: Vec<StorefrontCoupon<'a>>,
    /// The available ones among the customer's newest 200 coupons. Empty for a guest.
    own: Vec<StorefrontCoupon<'a>>,
}

#[derive(Serialize, JsonSchema)]
struct StorefrontCoupon<'a> {
    /// The code to claim, or to enter in a cart.
    code: String,
    /// That of its promotion.
    name: &'a str,
    /// That of its promotion.
    #[serde(rename = "type")]
    kind: PromotionType,
    /// The currency of its amounts.
    currency: Text<Currency>,
    /// The discount and its minimum; of several tiers, the first. Each field can be absent.
    terms: DiscountTier,
    /// The maximum discount in one order, in minor units.
    off_max_minor: Option<i64>,
    /// Whether it applies only to some items or buyers.
    is_restricted: bool,
    /// Null for no start.
    starts_at: Option<Time>,
    /// The end of the coupon, or of one that is claimed now. Null for no end.
    ends_at: Option<Time>,
}

impl<'a> StorefrontCoupons<'a> {
    pub fn read(rows: &'a StoreRows) -> ApiResult<Self> {
        let now_ms = rows.api.shop.now_ms();
        let customer = rows.offers.customer;
        let set = rows.offers.rules.pricing.set();
        let promotion_of = |batch: &CouponBatch| {
            let promotion = set.promotions.get(&batch.promotion_id.uid());
            promotion.filter(|one| one.status == RuleStatus::Active && one.ends_at.is_none_or(|end| now_ms < end.ms()))
        };

        let mut claimable = Vec::new();
        let listed = set.batches.iter().rev().filter(|(_, batch)| batch.public && batch.listed);
        for (id, batch) in listed.take(COUPONS_READ_MAX) {
            // A limit that cannot be read counts as reached.
            let used = |quota| rows.view().quota_used(quota).unwrap_or(u64::MAX);
            if let Some(promotion) = promotion_of(batch)
                && batch.check_claim(*id, customer, now_ms, used).is_ok()
            {
                let coupon = Coupon::claimed(*id, batch, &promotion.code, batch.code.clone(), customer, now_ms);
                claimable.push(show(rows, coupon, promotion));
            }
        }

        let mut own = Vec::new();
        let ids = customer.map(|one| rows.view().document_ids::<Coupon>(Coupon::of_customer(one), None, true));
        for id in ids.into_iter().flatten().take(COUPONS_READ_MAX) {
            let Some(coupon) = rows.view().content::<Coupon>(id?.uid())? else { continue };
            let coupon = rows.offers.rules.extended(rows.view().revoked_if_unearned(coupon)?);
            if coupon.status_at(now_ms) == CouponStatus::Available
                && let Some(batch) = set.batches.get(&coupon.batch_id.uid())
                && batch.ends_at.is_none_or(|end| now_ms < end.ms())
                && let Some(promotion) = promotion_of(batch)
            {
                own.push(show(rows, coupon, promotion));
            }
        }
        Ok(Self { claimable, own })
    }
}

fn show<'a>(rows: &'a StoreRows, coupon: Coupon, promotion: &'a Promotion) -> StorefrontCoupon<'a> {
    let Promotion { min_minor, min_quantity, off_minor, off_bps, .. } = *promotion;
    let is_for_all_buyers = promotion.customer_levels.is_empty() && promotion.agent_tiers.is_empty();
    let is_for_all_items = promotion.scope == PromotionScope::default();
    let given = |times: [Option<Timestamp>; 2]| times.into_iter().flatten().map(|time| time.ms());

    StorefrontCoupon {
        starts_at: given([coupon.starts_at, promotion.starts_at]).max().map(Time),
        ends_at: given([coupon.ends_at, promotion.ends_at]).min().map(Time),
        code: coupon.code,
        name: rows.names().of(&promotion.name),
        kind: promotion.kind,
        currency: Text(promotion.currency),
        terms: promotion.tiers.first().copied().unwrap_or(DiscountTier { min_minor, min_quantity, off_minor, off_bps }),
        off_max_minor: promotion.off_max_minor,
        is_restricted: !is_for_all_buyers || !is_for_all_items || promotion.condition.is_some(),
    }
}
