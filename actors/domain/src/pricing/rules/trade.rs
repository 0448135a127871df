//! The settings of the calculation. Currency and rounding are in [`crate::shop::GeneralSettings`].

use std::ops::Not;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::promotion::WHOLE_BPS;
use crate::{
    check::{Check, CheckedRule},
    document::{AUDIT_LEVEL, DocumentBody, DocumentKind, NoAction, SELLING_LEVEL},
    people::{AuditTopic, Permission},
};

/// Whether tax is rounded once per line, per unit or per rate. Stored in bills by position.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum TaxCalculation {
    LineItemLevel,
    UnitPriceLevel,
    /// Used from feature level 8.
    RateLevel,
}

/// The amounts with which thresholds are compared. Stored in bills by position.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum ThresholdMode {
    /// The totals after all earlier discounts.
    Sequential,
    /// The totals after the automatic promotions of stage `ITEM` (平行满减).
    Parallel,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct TradeSettings {
    /// ISO 3166-1. It decides tax and shipping of orders without an address.
    #[schemars(example = &"CN")]
    pub country: String,
    pub prices_include_tax: bool,
    /// Whether the tax is rounded once for each line, unit or rate.
    pub tax_calculation: TaxCalculation,
    /// With `PARALLEL`, all thresholds see the totals after the automatic promotions of stage `ITEM`.
    pub thresholds: ThresholdMode,
    /// The cap on all discounts together, in basis points of the purchased items.
    #[schemars(range(max = WHOLE_BPS))]
    pub max_total_discount_bps: u32,
    /// Whether an order can be free, by discounts or by SKUs with a price of 0.
    pub allow_free_orders: bool,
    /// Whether visitors use up a public batch only by orders that are open or have become a sale.
    #[serde(skip_serializing_if = "Not::not")]
    pub release_claimed_coupons: bool,
    /// Whether discounts may take the last minor unit of the purchased items.
    ///
    /// No card can pay that unit. Unlike `allow_free_orders`, it does not put SKUs at 0 on sale.
    #[serde(skip_serializing_if = "Not::not")]
    pub full_discounts: bool,
}

impl Default for TradeSettings {
    fn default() -> Self {
        Self {
            country: "CN".to_owned(),
            prices_include_tax: true,
            tax_calculation: TaxCalculation::LineItemLevel,
            thresholds: ThresholdMode::Sequential,
            max_total_discount_bps: WHOLE_BPS,
            allow_free_orders: false,
            release_claimed_coupons: false,
            full_discounts: false,
        }
    }
}

impl CheckedRule for TradeSettings {
    fn check_rules(&self, check: &mut Check) {
        check.country("/country", &self.country);
        check.range("/max_total_discount_bps", Some(self.max_total_discount_bps), 0, WHOLE_BPS);
    }
}

impl DocumentBody for TradeSettings {
    const KIND: DocumentKind = DocumentKind {
        number: 16,
        name: "trade_settings",
        id_prefix: "trd_",
        event_prefix: "shop.trade_settings",
        event_verbs: &["changed"],
        read_permission: Permission::SettingsRead,
        audit_topic: AuditTopic::Prices,
        level: SELLING_LEVEL,
        additions: &[
            ("tax_calculation=RATE_LEVEL", AUDIT_LEVEL),
            ("release_claimed_coupons", AUDIT_LEVEL),
            ("full_discounts", AUDIT_LEVEL),
        ],
        personal_data: None,
    };
    type Action = NoAction;

    fn initial() -> Option<Self> {
        Some(Self::default())
    }
}
