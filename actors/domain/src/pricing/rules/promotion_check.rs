//! The fields that each type of promotion has, and their valid values.

use std::collections::BTreeSet;

use super::{
    promotion::{DiscountTier, GIFTS_MAX, Promotion, PromotionType, TIERS_MAX, WHOLE_BPS},
    scope::{PromotionScope, SCOPE_CATEGORIES_MAX, SCOPE_SKUS_MAX},
    status::RuleWindow,
};
use crate::{
    catalogue::{Category, LIST_CUSTOMERS_MAX, LIST_PRICES_MAX},
    check::{Check, CheckedRule},
    document::DocumentId,
    error_text::ErrorText,
    id::SkuId,
    sku::QUANTITY_UNITS_MAX,
};

impl CheckedRule for Promotion {
    fn check_rules(&self, check: &mut Check) {
        check.code_and_name(&self.code, &self.name);
        self.check_fields_of_type(check);
        self.check_numbers(check);
        self.check_lists(check);
        self.check_tiers(check);
        if let Some(group) = &self.stack_group {
            check.short_line("/stack_group", group);
        }
        check.window("/", self.window());
        check.window("/balance_", RuleWindow(self.balance_starts_at, self.balance_ends_at));
        check.require(self.needs_coupon || !self.goes_first, "/goes_first", "requires needs_coupon");
        let message = "can be changed only for PERCENT, FIXED and THRESHOLD_OFF, and only to ITEM or ORDER";
        check.require(self.stage.is_none_or(|stage| stage == self.stage()), "/stage", message);
    }
}

impl Promotion {
    /// Returns all SKUs that it names, each with the JSON Pointer of its field.
    pub fn named_skus(&self) -> Vec<(String, SkuId)> {
        let mut named = Vec::new();
        for (field, scope) in self.scopes() {
            for (list, ids) in scope.sku_lists() {
                named.extend(ids.iter().enumerate().map(|(row, id)| (format!("/{field}/{list}/{row}"), *id)));
            }
        }
        named.extend(self.prices.iter().enumerate().map(|(row, one)| (format!("/prices/{row}/sku_id"), one.sku_id)));
        named.extend(self.gifts.iter().enumerate().map(|(row, one)| (format!("/gifts/{row}/sku_id"), one.sku_id)));
        named
    }

    /// Returns all categories that it names, each with the JSON Pointer of its field.
    pub fn named_categories(&self) -> Vec<(String, DocumentId<Category>)> {
        let mut named = Vec::new();
        for (field, scope) in self.scopes() {
            for (list, ids) in scope.category_lists() {
                named.extend(ids.iter().enumerate().map(|(row, id)| (format!("/{field}/{list}/{row}"), *id)));
            }
        }
        named
    }

    fn check_fields_of_type(&self, check: &mut Check) {
        use PromotionType::{BuyXGetY, Fixed, FreeShipping, Gift, MemberPrice, Percent, Presale, ThresholdOff};
        // Each is a pair: whether this promotion may have the field, and whether it must.
        let required_by = |kind| (self.kind == kind, self.kind == kind);
        let optional_for = |kind| (self.kind == kind, false);
        let not_for = |kinds: &[PromotionType]| (!kinds.contains(&self.kind), false);
        let fields = [
            ("/scope", self.scope != PromotionScope::default(), not_for(&[MemberPrice])),
            ("/needs_coupon", self.needs_coupon, not_for(&[Presale])),
            ("/goes_first", self.goes_first, not_for(&[Gift, FreeShipping])),
            ("/min_minor", self.min_minor.is_some(), not_for(&[ThresholdOff, Presale])),
            ("/min_quantity", self.min_quantity.is_some(), not_for(&[ThresholdOff, Presale])),
            ("/off_max_minor", self.off_max_minor.is_some(), not_for(&[Gift, Presale])),
            ("/off_bps", self.off_bps.is_some(), required_by(Percent)),
            ("/off_minor", self.off_minor.is_some(), required_by(Fixed)),
            ("/each", self.each.is_some(), optional_for(Fixed)),
            ("/prices", !self.prices.is_empty(), required_by(MemberPrice)),
            ("/buy_quantity", self.buy_quantity.is_some(), required_by(BuyXGetY)),
            ("/get_quantity", self.get_quantity.is_some(), required_by(BuyXGetY)),
            ("/get_off_bps", self.get_off_bps.is_some(), optional_for(BuyXGetY)),
            ("/get_scope", self.get_scope.is_some(), optional_for(BuyXGetY)),
            ("/times_max", self.times_max.is_some(), optional_for(BuyXGetY)),
            ("/tiers", !self.tiers.is_empty(), required_by(ThresholdOff)),
            ("/repeat", self.repeat.is_some(), optional_for(ThresholdOff)),
            ("/gifts", !self.gifts.is_empty(), required_by(Gift)),
            ("/gift_is_kept", self.gift_is_kept.is_some(), optional_for(Gift)),
            ("/deposit_minor", self.deposit_minor.is_some(), required_by(Presale)),
            ("/worth_minor", self.worth_minor.is_some(), required_by(Presale)),
            ("/balance_starts_at", self.balance_starts_at.is_some(), required_by(Presale)),
            ("/balance_ends_at", self.balance_ends_at.is_some(), required_by(Presale)),
            ("/missed", self.missed.is_some(), optional_for(Presale)),
            ("/allocation", self.allocation.is_some(), optional_for(BuyXGetY)),
            ("/covers", self.covers.is_some(), optional_for(FreeShipping)),
            ("/minimum_after_coupons", self.minimum_after_coupons.is_some(), optional_for(Gift)),
            ("/unit_min_minor", self.unit_min_minor.is_some(), not_for(&[Presale])),
            ("/except_components", self.except_components.is_some(), not_for(&[MemberPrice])),
        ];
        let kind = PromotionType::NAMES[self.kind as usize];
        for (at, is_set, (is_allowed, is_required)) in fields {
            check.require(
                is_allowed || !is_set,
                at,
                ErrorText::new("does not apply to type {kind}: remove it").with("kind", kind),
            );
            if is_required && !is_set {
                check.wrong(at, "REQUIRED", ErrorText::new("is required for type {kind}").with("kind", kind));
            }
        }
    }

    fn check_numbers(&self, check: &mut Check) {
        let Self { min_minor, min_quantity, off_minor, off_bps, .. } = *self;
        check_tier(check, "", &DiscountTier { min_minor, min_quantity, off_minor, off_bps });
        check.amount("/budget_minor", self.budget_minor, 0);
        check.amount("/off_max_minor", self.off_max_minor, 0);
        check.amount("/unit_min_minor", self.unit_min_minor, 1);
        check.amount("/deposit_minor", self.deposit_minor, 1);
        check.amount("/worth_minor", self.worth_minor, self.deposit_minor.unwrap_or(1));
        check.range("/buy_quantity", self.buy_quantity, 1, QUANTITY_UNITS_MAX);
        check.range("/get_quantity", self.get_quantity, 1, QUANTITY_UNITS_MAX);
        check.range("/get_off_bps", self.get_off_bps, 1, WHOLE_BPS);
    }

    fn check_lists(&self, check: &mut Check) {
        for (field, scope) in self.scopes() {
            let message = "requires that sku_ids and category_ids are empty";
            check.require(!scope.all || scope.is_for_all(), format_args!("/{field}/all"), message);
            for (list, ids) in scope.sku_lists() {
                check.list(format_args!("/{field}/{list}"), ids, SCOPE_SKUS_MAX);
            }
            for (list, ids) in scope.category_lists() {
                check.list(format_args!("/{field}/{list}"), ids, SCOPE_CATEGORIES_MAX);
            }
        }
        for (at, codes) in [("/customer_levels", &self.customer_levels), ("/agent_tiers", &self.agent_tiers)] {
            for (row, code) in check.list(at, codes, LIST_CUSTOMERS_MAX) {
                check.code(format_args!("{at}/{row}"), code);
            }
        }
        let mut skus = BTreeSet::new();
        for (row, price) in check.list("/prices", &self.prices, LIST_PRICES_MAX) {
            check.unique(format_args!("/prices/{row}/sku_id"), price.sku_id, &mut skus);
            check.amount(format_args!("/prices/{row}/price_minor"), price.price_minor, 0);
        }
        for (row, gift) in check.list("/gifts", &self.gifts, GIFTS_MAX) {
            check.unique(format_args!("/gifts/{row}/sku_id"), gift.sku_id, &mut skus);
            check.range(format_args!("/gifts/{row}/quantity"), Some(gift.quantity), 1, QUANTITY_UNITS_MAX);
            check.amount(format_args!("/gifts/{row}/value_minor"), gift.value_minor, 0);
        }
    }

    fn check_tiers(&self, check: &mut Check) {
        let measures = |tier: &DiscountTier| (tier.min_minor.is_some(), tier.off_minor.is_some());
        for (row, tier) in check.list("/tiers", &self.tiers, TIERS_MAX) {
            let at = format!("/tiers/{row}");
            check_tier(check, &at, tier);
            let (is_by_amount, is_amount_off) = measures(tier);
            check.require(
                is_by_amount != tier.min_quantity.is_some(),
                &at,
                "must have either min_minor or min_quantity",
            );
            check.require(is_amount_off != tier.off_bps.is_some(), &at, "must have either off_minor or off_bps");
            let Some(before) = self.tiers[..row].last() else { continue };
            if measures(before) == measures(tier) {
                let gives_more = (tier.off_minor, tier.off_bps) > (before.off_minor, before.off_bps);
                let message = "must have a higher threshold and a higher discount than the tier before it";
                check.require(tier.threshold() > before.threshold() && gives_more, &at, message);
            } else {
                check.wrong(&at, "INVALID", "must have the same two fields as the tier before it");
            }
        }
        let can_repeat = matches!(self.tiers[..], [DiscountTier { off_minor: Some(_), .. }]);
        check.require(can_repeat || self.repeat != Some(true), "/repeat", "requires exactly one tier, with off_minor");
        if let (Some(true), [DiscountTier { min_minor: Some(min), off_minor: Some(off), .. }]) =
            (self.repeat, &self.tiers[..])
        {
            check.require(off < min, "/tiers/0/off_minor", "must be below min_minor with repeat, or goods are free");
        }
    }
}

fn check_tier(check: &mut Check, at: &str, tier: &DiscountTier) {
    check.amount(format_args!("{at}/min_minor"), tier.min_minor, 1);
    check.range(format_args!("{at}/min_quantity"), tier.min_quantity, 1, QUANTITY_UNITS_MAX);
    check.amount(format_args!("{at}/off_minor"), tier.off_minor, 1);
    check.range(format_args!("{at}/off_bps"), tier.off_bps, 1, WHOLE_BPS);
}
