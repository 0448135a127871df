//! Applies the rules for visitors to a quote. The rules are in [`agora_domain::shop::VisitorRules`].

use agora_domain::{
    Sku, SkuId, Uid,
    catalogue::Handling,
    document::CodedRefusal,
    pricing::Bill,
    quota::QuotaKey,
    shop::{AbandonedHolds, ShippedGoods, VisitorRules},
    stock::units_of,
};
use agora_storage::Result;

use super::supply::Supply;
use crate::{read::ReadView, rules::ShopRules};

impl ShopRules {
    pub fn for_visitors(&self) -> VisitorRules<'_> {
        VisitorRules {
            settings: &self.checkout,
            set: self.pricing.set(),
            shipped: ShippedGoods::Purchased,
            is_address_judged: self.conditions.needs_address,
            is_postcode_judged: self.conditions.needs_postcode,
            judged_regions: &self.conditions.regions,
        }
    }
}

impl ReadView {
    /// Whether a SKU can be ordered. Only the shop itself can order one that is not listed.
    ///
    /// # Errors
    /// Storage errors.
    pub fn is_for_sale(&self, sku: &Sku, for_visitor: bool) -> Result<bool> {
        Ok(sku.terms.sellable && (!for_visitor || self.is_listed(sku.id)?))
    }

    /// Returns how many units of a SKU unpaid orders may hold for long.
    pub(crate) fn unpaid_units_max(&self, rules: &ShopRules, sku: SkuId, handling: Handling) -> Result<u64> {
        let on_hand = self.sku(sku)?.map_or(0, |sku| sku.on_hand_units);
        let policy = rules.policies.get(&sku);
        let backorders = handling.backorders_max(policy.and_then(|policy| policy.backorder_cap));
        let caps = [backorders, policy.and_then(|policy| policy.presale_quota).unwrap_or(0)];
        Ok(rules.for_visitors().unpaid_units_max(caps.into_iter().fold(on_hand, u64::saturating_add)))
    }

    /// Returns the refusal of a supply that a network has left unpaid too often.
    pub(crate) fn abandoned_refusal(
        &self,
        rules: &ShopRules,
        holds: AbandonedHolds,
        now_ms: i64,
    ) -> Result<Option<CodedRefusal>> {
        let Some(limit) = rules.checkout.abandoned_holds_max else { return Ok(None) };
        let [of_day, of_period] = holds.quotas(now_ms);
        Ok(holds.check(self.quota_used(of_day)?.max(self.quota_used(of_period)?), limit).err())
    }
}

/// See [`super::Quote::unpaid_limit`]. An unknown network holds nothing.
pub(super) fn unpaid_limit(supply: &Supply<'_>, bill: &Bill, network: Option<Uid>) -> Result<Option<(SkuId, u64)>> {
    if supply.rules.checkout.unpaid_share_max_bps.is_none() {
        return Ok(None);
    }
    for (sku, units) in units_of(&supply.rules.policies, bill.lines.iter().map(|line| (line.sku, line.quantity))) {
        let handling = supply.handling(sku)?;
        if handling.is_uncounted {
            continue;
        }
        let share = supply.view.unpaid_units_max(supply.rules, sku, handling)?;
        let left = share.saturating_sub(supply.used(QuotaKey::UnpaidUnits(sku))?);
        if units <= left {
            continue;
        }

        let of_network = network.map_or(Ok(0), |network| supply.used(QuotaKey::NetworkUnits(network, sku)))?;
        let allowance = if of_network == 0 { supply.rules.for_visitors().unpaid_allowance_units() } else { 0 };
        if units > allowance {
            return Ok(Some((sku, left.max(allowance))));
        }
    }
    Ok(None)
}
