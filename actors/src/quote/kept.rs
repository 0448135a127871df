//! Judges the goods that a buyer keeps of an order by the terms of its sale: their price, and the conditions
//! that the whole order has met.

use agora_domain::{
    Order, SkuId, Uid,
    automations::Automation,
    document::ListKey,
    id::PrefixedId,
    pricing::{
        Agreement, Article, Availability, Basket, Bill, CheckoutRule, Coupon, EnteredCoupon, KeptLine, PriceGap,
        RuleAudience, RuleStatus,
    },
    quota::QuotaKey,
};
use agora_storage::Result;

use super::{
    judge::{Judge, JudgedCart},
    own_fields::missing_fees,
    supply::Supply,
};
use crate::{
    conditions::{ConditionPlace, VariableSource},
    read::ReadView,
    rules::ShopRules,
};

/// Stock is unlimited, and so are the offers that the order has.
struct AgreedAvailability<'a> {
    judge: &'a Judge<'a>,
    order: &'a Order,
}

impl Availability for AgreedAvailability<'_> {
    fn used(&self, quota: QuotaKey) -> u64 {
        self.judge.read(self.judge.supply.used_with_shared(quota)).unwrap_or(0)
    }

    fn held(&self, quota: QuotaKey) -> u64 {
        let (QuotaKey::Uses(id) | QuotaKey::CustomerUses(id, _) | QuotaKey::Budget(id)) = quota else { return 0 };
        let is_own = self.order.bill().is_some_and(|bill| bill.promotions.iter().any(|applied| applied.id == id));
        if is_own { u64::MAX } else { 0 }
    }

    fn selects(&self, condition: &str, basket: &Basket, bill: &Bill) -> Vec<bool> {
        let cart = JudgedCart::of_bill(bill, &|at| basket.lines[at].0.entries.as_slice(), self.order.address());
        self.judge.selects(&self.judge.supply.rules.conditions.get(condition), &cart)
    }

    fn gift(&self, sku: SkuId, _: &[(SkuId, u32)]) -> Option<(Article, u64)> {
        let supply = self.judge.supply;
        let sku = self.judge.read(supply.sku(sku))??;
        Some((self.judge.read(supply.article(&sku))?, u64::MAX))
    }
}

/// Whether fewer goods could cost more than their share.
fn has_benefits(order: &Order) -> bool {
    order.bill().is_some_and(|bill| {
        !bill.promotions.is_empty()
            || bill.lines.iter().any(|line| line.price_list.is_some())
            || bill.shipping.as_ref().is_some_and(|shipping| shipping.fee_minor == 0)
            || order.has_credit()
    })
}

/// Returns the `kept` goods with the fees that their values need, and the price of those that were taken back.
fn with_fees(rules: &ShopRules, order: &Order, kept: &[KeptLine]) -> (Vec<KeptLine>, i64) {
    let with_values = |line: &KeptLine| (order.lines[line.at()].sku, line.quantity, order.line_fields(line.at()));
    let missing_of = |lines: &[KeptLine]| missing_fees(rules, &Vec::from_iter(lines.iter().map(with_values)));
    let mut missing = missing_of(kept);
    let sold = order.sold_lines();
    for (fee, never_sold) in missing_of(&sold) {
        missing.entry(fee).and_modify(|units| *units = units.saturating_sub(never_sold));
    }

    let mut lines = kept.to_vec();
    let mut fees_minor = 0;
    for whole in sold {
        let Some(due) = missing.get_mut(&order.lines[whole.at()].sku) else { continue };
        let kept_units: u32 = kept.iter().filter(|line| line.line_id == whole.line_id).map(|line| line.quantity).sum();
        let returned = KeptLine { quantity: whole.quantity.saturating_sub(kept_units).min(*due), ..whole };
        *due -= returned.quantity;
        fees_minor += order.bill().map_or(0, |bill| returned.share_of(order, bill.lines[whole.at()].payable_minor));

        match lines.iter_mut().find(|line| line.line_id == whole.line_id) {
            Some(line) => line.quantity += returned.quantity,
            None => lines.extend((returned.quantity > 0).then_some(returned)),
        }
    }
    lines.sort_by_key(|line| line.line_id);
    (lines, fees_minor)
}

impl ReadView {
    /// Returns the price of the `kept` goods alone less what the buyer pays for them, which includes the money that
    /// refunds withhold. Differences of rounding count as 0. Returns `None` if the goods cannot be priced.
    pub(crate) fn shortfall_minor(
        &self,
        rules: &ShopRules,
        order: &Order,
        kept: &[KeptLine],
        withheld_minor: i64,
    ) -> Result<Option<i64>> {
        self.shortfall_without(rules, order, kept, withheld_minor, &[])
    }

    /// Returns how much the shortfall of an order grows if it loses some promotions.
    pub(crate) fn benefit_minor(&self, rules: &ShopRules, order: &Order, lost: &[Uid]) -> Result<Option<i64>> {
        if lost.is_empty() {
            return Ok(Some(0));
        }

        let kept = order.kept_lines();
        let withheld_minor = order.withheld().map_or(0, |withheld| withheld.minor);
        let with = self.shortfall_minor(rules, order, &kept, withheld_minor)?;
        let without = self.shortfall_without(rules, order, &kept, withheld_minor, lost)?;
        Ok(with.zip(without).map(|(with, without)| without - with))
    }

    fn shortfall_without(
        &self,
        rules: &ShopRules,
        order: &Order,
        kept: &[KeptLine],
        withheld_minor: i64,
        without: &[Uid],
    ) -> Result<Option<i64>> {
        let sold = order.sold_lines();
        if kept.is_empty() || (kept == sold && without.is_empty()) {
            return Ok(Some(0));
        }
        let (kept, fees_minor) = with_fees(rules, order, kept);
        if !has_benefits(order) {
            return Ok(Some(fees_minor));
        }

        let agreement = self.agreement(order.clone(), rules, self.state().log_time_ms)?;
        let Some(gap) = self.gap_in(rules, &agreement, &kept, without)? else { return Ok(None) };
        let rounding_minor = order.bill().map_or(0, |bill| bill.lines.len() * bill.promotions.len().max(1)) as i64;
        let mut minor = gap.total_minor() + fees_minor - withheld_minor;
        if minor > rounding_minor {
            // The whole order can have a gap too, if staff have moved it to a dearer place at the same price.
            minor -= self.gap_in(rules, &agreement, &sold, &[])?.map_or(0, |gap| gap.total_minor().max(0));
        }
        Ok(Some(if minor > rounding_minor { minor } else { 0 }))
    }

    /// Returns `None` if the `kept` goods cannot be priced.
    ///
    /// # Errors
    /// Storage errors.
    pub fn price_gap(&self, rules: &ShopRules, order: &Order, kept: &[KeptLine]) -> Result<Option<PriceGap>> {
        if !has_benefits(order) {
            return Ok(Some(PriceGap::default()));
        }
        self.gap_in(rules, &self.agreement(order.clone(), rules, self.state().log_time_ms)?, kept, &[])
    }

    fn gap_in(
        &self,
        rules: &ShopRules,
        agreement: &Agreement,
        kept: &[KeptLine],
        without: &[Uid],
    ) -> Result<Option<PriceGap>> {
        let order = &agreement.order;
        let mut coupons = Vec::new();
        for id in order.holdings().coupons {
            let entered = |coupon: Coupon| EnteredCoupon { code: coupon.code.clone(), found: vec![(id, coupon)] };
            coupons.extend(self.content(id)?.map(entered));
        }

        Supply::of_view(self, rules, |supply| {
            let judge = Judge::as_agreed(supply, order);
            let gap = agreement.price_gap(
                &rules.pricing,
                kept,
                without,
                coupons,
                &AgreedAvailability { judge: &judge, order },
            );
            judge.finish().map(|()| gap)
        })
    }

    /// Returns the message of a checkout rule of the sale, or the name of its shipping method, that allows the
    /// `earlier` goods and not the `kept` ones.
    pub(crate) fn broken_rule(
        &self,
        rules: &ShopRules,
        order: &Order,
        earlier: &[KeptLine],
        kept: &[KeptLine],
    ) -> Result<Option<String>> {
        // The sums of an addition say nothing.
        if order.adds_to().is_some() {
            return Ok(None);
        }

        let mut conditions = Vec::new();
        for id in self.document_ids::<CheckoutRule>(ListKey::ALL, None, false) {
            let rule = self.known_as_of::<CheckoutRule>(id?.uid(), order.terms_dates().order.index)?;
            let binding = rule.filter(|rule| binds(rule, order));
            conditions.extend(binding.map(|rule| (rule.reject_if, ConditionPlace::CheckoutRule, rule.message)));
        }
        for method in self.rules_at_sale(order, rules.pricing.set())?.shipping_methods.values() {
            let of_method = |source: String| (source, ConditionPlace::ShippingMethod, method.name.clone());
            conditions.extend(method.condition.clone().map(of_method));
        }

        Supply::of_view(self, rules, |supply| {
            let judge = Judge::as_agreed(supply, order);
            let broken = conditions.into_iter().find(|(source, place, _)| {
                let condition = rules.conditions.get(source);
                let rejects = |lines| judge.find(&condition, &JudgedCart::of_kept(order, lines), *place, &|_| true);
                rejects(kept).is_some() && rejects(earlier).is_none()
            });
            judge.finish().map(|()| broken.map(|(.., text)| text))
        })
    }

    /// Whether the kept goods of an order miss a condition before a step of an automation, although the whole order
    /// meets it, or has met it before an edit.
    pub(crate) fn misses_reward(
        &self,
        rules: &ShopRules,
        automation: &Automation,
        position: usize,
        order: &Order,
    ) -> Result<bool> {
        let earlier = Vec::from_iter(order.before_edits());
        let sold = Vec::from_iter(earlier.iter().chain([order]).map(|one| JudgedCart::of_kept(one, &one.sold_lines())));
        let kept = JudgedCart::of_kept(order, &order.kept_lines());

        Supply::of_view(self, rules, |supply| {
            let judge = Judge::as_agreed(supply, order);
            let is_missed = automation.conditions_before(position).any(|source| {
                let condition = rules.conditions.get(source);
                judge.misses(&condition, &kept) && sold.iter().any(|cart| !judge.misses(&condition, cart))
            });
            judge.finish().map(|()| is_missed)
        })
    }

    /// Whether an order has a promotion for new buyers although its buyer has any other order by now.
    pub(crate) fn has_lost_first_order(&self, rules: &ShopRules, order: &Order) -> Result<bool> {
        let conditions = self.first_order_conditions(rules, order)?;
        Supply::of_view(self, rules, |supply| {
            let mut judge = Judge::as_agreed(supply, order);
            judge.placed = None;
            let cart = JudgedCart::of_order(order);
            let is_lost = conditions.iter().any(|(_, source)| judge.misses(&rules.conditions.get(source), &cart));
            judge.finish().map(|()| is_lost)
        })
    }

    /// Returns the promotions of an order that are for new buyers, each with its condition.
    pub(crate) fn first_order_conditions(&self, rules: &ShopRules, order: &Order) -> Result<Vec<(Uid, String)>> {
        let promotions = self.rules_at_sale(order, rules.pricing.set())?.promotions;
        let conditions = promotions.into_iter().filter_map(|(id, promotion)| Some((id, promotion.condition.clone()?)));
        Ok(conditions.filter(|(_, source)| rules.conditions.get(source).names(VariableSource::IsNew)).collect())
    }
}

/// A rule about payment methods has done its work once the order is paid.
fn binds(rule: &CheckoutRule, order: &Order) -> bool {
    let is_of_staff = order.manual_terms().is_some() || order.restock_of().is_some();
    let unpaid_by = order.payment_method().filter(|_| !order.is_paid());
    rule.status == RuleStatus::Active
        && (rule.applies_to == RuleAudience::All || !is_of_staff)
        && (rule.payment_methods.is_empty() || unpaid_by.is_some_and(|method| rule.payment_methods.contains(&method)))
}
