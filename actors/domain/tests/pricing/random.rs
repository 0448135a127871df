//! Random shops and baskets from a seed, in the form of the [`super::cases`].

use agora_domain::{Uid, money::AMOUNT_MINOR_MAX, shop::Rounding, sku::QUANTITY_UNITS_MAX};
use serde_json::{Value, json};

use super::setup::merged;

const SKUS: [&str; 6] = ["a", "b", "c", "d", "e", "f"];
const CATEGORIES: [&str; 3] = ["food", "tea", "cups"];
const CODES: [&str; 8] = ["A", "B", "C", "D", "E", "F", "G", "H"];

pub struct Dice {
    state: u128,
    /// Whether amounts and quantities are often as large as the API allows.
    is_extreme: bool,
}

impl Dice {
    pub fn new(seed: u64) -> Self {
        Self { state: seed.into(), is_extreme: seed.is_multiple_of(5) }
    }

    /// Returns a number from 1 to `max`.
    pub fn up_to(&mut self, max: i64) -> i64 {
        self.state = Uid::hash_of(&self.state.to_le_bytes()).0;
        (self.state % max as u128) as i64 + 1
    }

    pub fn one_in(&mut self, times: i64) -> bool {
        self.up_to(times) == 1
    }

    pub fn pick<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[self.up_to(choices.len() as i64) as usize - 1]
    }

    fn some(&mut self, names: &[&'static str], one_in: i64) -> Vec<&'static str> {
        names.iter().copied().filter(|_| self.one_in(one_in)).collect()
    }

    fn rarely<T>(&mut self, value: fn(&mut Self) -> T) -> Option<T> {
        self.one_in(5).then(|| value(self))
    }

    fn amount(&mut self) -> i64 {
        if self.is_extreme && self.one_in(3) {
            return AMOUNT_MINOR_MAX / self.pick(&[1, 7, 100, 10_000_000]);
        }
        let max = self.pick(&[5, 1_000, 30_000]);
        self.up_to(max)
    }

    fn units(&mut self) -> i64 {
        if self.is_extreme && self.one_in(6) { QUANTITY_UNITS_MAX.into() } else { self.up_to(4) }
    }

    fn bps(&mut self) -> i64 {
        self.up_to(12_000).min(10_000)
    }

    fn scope(&mut self) -> Value {
        json!({
            "sku_ids": self.some(&SKUS, 8), "category_ids": self.some(&CATEGORIES, 4),
            "except_sku_ids": self.some(&SKUS, 12), "except_category_ids": self.some(&CATEGORIES, 12),
        })
    }

    fn fields_of_type(&mut self) -> Value {
        let (amount, units, sku) = (self.amount(), self.units(), self.pick(&SKUS));
        let (scope, stage) = (self.scope(), self.pick(&["ITEM", "ORDER"]));
        let (min, max) = (self.rarely(Self::amount), self.rarely(Self::amount));
        match self.up_to(17) {
            1 | 2 => json!({"type": "PERCENT", "scope": scope, "off_bps": self.bps(), "off_max_minor": max}),
            3 | 4 => json!({"type": "FIXED", "off_minor": amount, "each": self.one_in(2), "stage": stage}),
            5 | 6 => json!({"type": "MEMBER_PRICE", "prices": [{"sku_id": sku, "price_minor": amount}]}),
            7 | 8 => json!({
                "type": "BUY_X_GET_Y", "scope": scope, "buy_quantity": units, "get_quantity": self.units(),
                "get_off_bps": self.bps(), "get_scope": self.rarely(Self::scope), "times_max": self.rarely(Self::units),
                "allocation": self.pick(&["SPREAD", "GET_LINES"]), "min_minor": min,
            }),
            9 | 10 => json!({
                "type": "THRESHOLD_OFF", "scope": scope, "repeat": self.one_in(2),
                "tiers": [{"min_minor": self.amount(), "off_minor": amount}],
            }),
            11 | 12 => json!({
                "type": "THRESHOLD_OFF", "scope": scope, "stage": stage,
                "tiers": [{"min_quantity": 2, "off_bps": 500}, {"min_quantity": 5, "off_bps": 3_333}],
            }),
            13 | 14 => json!({"type": "GIFT", "min_minor": min, "gifts": [{"sku_id": sku, "quantity": units}]}),
            15 | 16 => json!({
                "type": "FREE_SHIPPING", "min_minor": min, "off_max_minor": max, "scope": scope,
                "covers": self.pick(&["PARCEL", "ITS_LINES"]),
            }),
            _ => json!({
                "type": "PRESALE", "needs_coupon": false, "deposit_minor": self.up_to(amount), "worth_minor": amount,
                "balance_starts_at": "2026-04-01", "balance_ends_at": "2026-04-03",
            }),
        }
    }

    fn promotion(&mut self, code: &str) -> Value {
        let (own, needs_coupon) = (self.fields_of_type(), self.one_in(3));
        let common = json!({
            "code": code, "priority": self.up_to(2), "exclusive": self.one_in(12),
            "stack_group": self.rarely(|_| "sale"), "customer_levels": self.some(&["GOLD"], 8),
            "needs_coupon": needs_coupon, "goes_first": needs_coupon && own["type"] == "PERCENT" && self.one_in(2),
            "budget_minor": self.rarely(Self::amount), "spent_minor": self.rarely(Self::amount),
            "uses_max": self.rarely(|dice| dice.up_to(3) - 1), "uses_per_customer_max": self.rarely(Self::units),
        });
        merged(common, &own)
    }

    pub fn rules(&mut self) -> Value {
        let skus = SKUS.map(|name| {
            json!({
                "id": name, "price": self.amount() - 1, "weight_g": self.units(), "available": self.rarely(Self::units),
                "category_ids": self.some(&CATEGORIES, 3), "tax_class": self.rarely(|_| "reduced"),
            })
        });
        let zone = json!({
            "regions": ["*"], "first": self.units(), "first_fee_minor": self.amount(), "never_free": self.one_in(6),
            "step": self.units(), "step_fee_minor": self.amount(), "free_over_minor": self.rarely(Self::amount),
        });
        let listed = json!({"sku_id": "a", "min_quantity": self.units(), "price_minor": self.amount()});
        let taxes =
            ["standard", "reduced"].map(|code| json!({"code": code, "rates": [{"rate_ppm": self.bps() * 100}]}));
        json!({
            "skus": skus,
            "categories": [{"id": "tea", "parent_id": "food"}],
            "price_lists": [{"code": "LIST", "prices": [listed]}],
            "promotions": CODES.map(|code| self.promotion(code)),
            "coupon_batches": CODES.map(|code| json!({"code": code, "promotion_id": code, "public": true})),
            "flash_sales": [{"code": "FLASH", "sku_id": "b", "price_minor": self.amount(), "quota": self.units()}],
            "shipping_methods": [{"id": "post", "template": {"by": "WEIGHT", "zones": [zone]}}],
            "tax_classes": taxes,
            "settings": {
                "rounding": self.pick(&Rounding::ALL), "prices_include_tax": self.one_in(2),
                "tax_calculation": self.pick(&["LINE_ITEM_LEVEL", "UNIT_PRICE_LEVEL", "RATE_LEVEL"]),
                "thresholds": self.pick(&["SEQUENTIAL", "PARALLEL"]), "allow_free_orders": self.one_in(3),
                "max_total_discount_bps": self.rarely(Self::bps).unwrap_or(10_000),
            },
        })
    }

    pub fn input(&mut self) -> Value {
        let items: Value =
            (0..self.up_to(6)).map(|_| json!({"sku_id": self.pick(&SKUS), "quantity": self.units()})).collect();
        let mut basket = json!({"items": items, "coupon_codes": self.some(&CODES, 2)});
        if self.one_in(2) {
            basket["shipping_method_id"] = "post".into();
        }
        json!({"basket": basket, "customer": {"id": "buyer", "level": self.rarely(|_| "GOLD"), "uses": {"A": 2}}})
    }
}
