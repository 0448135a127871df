//! The limits on holding stock and promotions with orders that are never paid: all, or again and again.
//!
//! An order that expires, or that its buyer cancels unpaid, counts with its share of what is unsold of a
//! SKU's units and of a promotion's limits. So the limit is the same for a supply of 1,000 and for its last
//! unit. What other visitors hold unpaid is unsold too, so that one unit in a sell-out counts for little.

use serde_json::json;

use crate::{
    document::{CodedRefusal, RefusalCode},
    id::{SkuId, Uid},
    quota::QuotaKey,
};

const DAY_MS: i64 = 24 * 60 * 60 * 1_000;
const WHOLE_BPS: u64 = 10_000;
/// Smallest share that a network must hold for its orders to count, in basis points.
const SHARE_BPS_MIN: u64 = 1_000;

/// Something of which all buyers together can have only a limited amount.
#[derive(Clone, Copy, Debug)]
pub enum HeldSupply {
    Stock(SkuId),
    /// The uses, the budget and the codes of a promotion, or the quota of a flash sale.
    Promotion(Uid),
}

/// The holds on one supply that the visitors in one network have abandoned.
#[derive(Clone, Copy, Debug)]
pub struct AbandonedHolds {
    /// See [`crate::order::VisitorOrder::network`].
    pub network: Uid,
    pub supply: HeldSupply,
}

impl AbandonedHolds {
    /// Returns the quota of the day in UTC, and that of a period of 30 days. Only orders with long to
    /// pay count in the second, because a limit per day would never stop them.
    pub fn quotas(self, now_ms: i64) -> [QuotaKey; 2] {
        let (HeldSupply::Stock(SkuId(subject)) | HeldSupply::Promotion(subject)) = self.supply;
        [DAY_MS, 30 * DAY_MS].map(|span_ms| {
            let name = format!("{} {span_ms} {}", self.network, now_ms / span_ms);
            QuotaKey::Abandoned(Uid::hash_of(name.as_bytes()), subject)
        })
    }

    /// Returns the amount with which units count, out of `all` that are unsold.
    /// `of_network` are those of all unpaid orders of the network, so that small orders avoid nothing.
    pub fn stock_share_bps(units: u64, of_network: u64, all: u64) -> Option<u64> {
        (Self::share_bps(of_network.max(units), all) >= SHARE_BPS_MIN).then(|| Self::share_bps(units, all))
    }

    /// Returns how much of a limit is free or held by visitors' unpaid orders.
    pub fn unsold(limit: u64, used: u64, unpaid: u64) -> u64 {
        limit.saturating_sub(used.saturating_sub(unpaid))
    }

    /// Returns the amount with which a part of a supply counts.
    pub fn share_bps(part: u64, all: u64) -> u64 {
        part.saturating_mul(WHOLE_BPS).div_ceil(all.max(part).max(1))
    }

    /// # Errors
    /// The shares in a quota add up to `limit` times the whole supply.
    pub fn check(self, used_bps: u64, limit: u32) -> Result<(), CodedRefusal> {
        if used_bps < u64::from(limit) * WHOLE_BPS {
            return Ok(());
        }
        let mut details = json!({"reason": "ABANDONED", "limit": limit});
        let held = match self.supply {
            HeldSupply::Stock(sku) => {
                details["sku_id"] = sku.to_string().into();
                format!("the stock of {sku}")
            }
            HeldSupply::Promotion(_) => "all of a limited offer".to_owned(),
        };
        let detail = format!(
            "orders from this network have held {held} {limit} times without paying: order it later, or ask the shop"
        );
        Err(CodedRefusal::new(RefusalCode::LimitExceeded, detail, &details))
    }
}

/// Returns the refusal of a further order from a network whose unpaid orders exceed the unpaid share.
pub fn network_holds_too_much(sku: SkuId) -> CodedRefusal {
    let detail = format!("unpaid orders from this network hold much of the stock of {sku}: pay or cancel one first");
    CodedRefusal::new(
        RefusalCode::LimitExceeded,
        detail,
        &json!({"reason": "NETWORK_STOCK", "sku_id": sku.to_string()}),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_quota_ends_with_its_day_and_the_second_after_thirty() {
        let stock = AbandonedHolds { network: Uid(1), supply: HeldSupply::Stock(SkuId(Uid(2))) };
        let first = stock.quotas(0);
        for (now_ms, same) in [(DAY_MS - 1, [true, true]), (DAY_MS, [false, true]), (30 * DAY_MS, [false, false])] {
            assert_eq!([0, 1].map(|at| stock.quotas(now_ms)[at] == first[at]), same, "{now_ms}");
        }
    }
}
