//! Tax rates, by class of products, place and time.

use std::collections::BTreeSet;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{
    faults::CheckedRule,
    place::{canonical_place, country_of_region, place_codes},
    status::RuleWindow,
};
use crate::{
    check::{Check, FieldFault},
    document::{DocumentBody, DocumentKind, NoAction, SELLING_LEVEL},
    form,
    people::{AuditTopic, Permission},
    time::Timestamp,
};

/// The class of products and shipping fees that name none.
pub const STANDARD_TAX_CLASS: &str = "standard";
/// 100 % in parts per million.
pub const WHOLE_PPM: u32 = 1_000_000;
const CLASSES_MAX: usize = 50;
/// Maximum number of rates in one class.
const RATES_MAX: usize = 500;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct TaxRate {
    /// ISO 3166-1; null for all countries without a rate of their own.
    #[schemars(example = &"US")]
    pub country: Option<String>,
    /// ISO 3166-2; null for the whole country.
    #[schemars(example = &"US-NY")]
    pub region: Option<String>,
    /// In parts per million: 130000 is 13 %.
    #[schemars(range(max = WHOLE_PPM))]
    pub rate_ppm: u32,
    /// The time in which the rate applies.
    pub starts_at: Option<Timestamp>,
    /// The time in which the rate applies.
    #[schemars(transform = form::end)]
    pub ends_at: Option<Timestamp>,
}

impl TaxRate {
    fn place(&self) -> Option<&str> {
        self.region.as_deref().map(canonical_place).or(self.country.as_deref())
    }

    fn window(&self) -> RuleWindow {
        RuleWindow(self.starts_at, self.ends_at)
    }

    fn check(&self, check: &mut Check, at: &str) {
        if let Some(country) = &self.country {
            check.country(format_args!("{at}/country"), country);
        }
        if let Some(region) = &self.region {
            let is_own = |country| self.country.as_deref().is_none_or(|own| own == country);
            let message = "must be the ISO 3166-2 code of a region in the country, such as US-NY";
            check.require(country_of_region(region).is_some_and(is_own), format_args!("{at}/region"), message);
        }
        check.range(format_args!("{at}/rate_ppm"), Some(self.rate_ppm), 0, WHOLE_PPM);
        check.window(format_args!("{at}/"), self.window());
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct TaxClass {
    /// The `tax_class` of products and shipping templates.
    #[schemars(transform = form::line(STANDARD_TAX_CLASS))]
    pub code: String,
    /// The rate for the region applies, otherwise that for the country. Without a rate, the tax is 0.
    #[serde(default)]
    #[schemars(length(max = RATES_MAX))]
    pub rates: Vec<TaxRate>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct TaxSettings {
    /// A product without a class, or with an unknown one, has the class `standard`.
    #[schemars(length(max = CLASSES_MAX), transform = form::mandatory)]
    pub classes: Vec<TaxClass>,
}

impl TaxSettings {
    /// Returns the rate for the region, otherwise for the country, otherwise the one without a
    /// place, otherwise 0. A misspelt or removed class counts as the standard one, not as tax-free.
    pub fn rate_ppm(&self, class: &str, country: &str, region: Option<&str>, now_ms: i64) -> u32 {
        let named = |code: &str| self.classes.iter().find(|known| known.code == code);
        let Some(class) = named(class).or_else(|| named(STANDARD_TAX_CLASS)) else { return 0 };
        let rate_in =
            |place| class.rates.iter().find(|rate| rate.place() == place && rate.window().check(now_ms).is_ok());
        place_codes(country, region).map(Some).chain([None]).find_map(rate_in).map_or(0, |rate| rate.rate_ppm)
    }
}

impl CheckedRule for TaxSettings {
    fn faults(&self) -> Vec<FieldFault> {
        let mut check = Check::default();
        let mut codes = BTreeSet::new();
        for (number, class) in check.list("/classes", &self.classes, CLASSES_MAX) {
            check.short_line(format_args!("/classes/{number}/code"), &class.code);
            check.unique(format_args!("/classes/{number}/code"), &class.code, &mut codes);
            for (row, rate) in check.list(format_args!("/classes/{number}/rates"), &class.rates, RATES_MAX) {
                let at = format!("/classes/{number}/rates/{row}");
                rate.check(&mut check, &at);
                let collides =
                    |other: &TaxRate| other.place() == rate.place() && other.window().overlaps(rate.window());
                if class.rates[..row].iter().any(collides) {
                    check.wrong(at, "DUPLICATE", "another rate applies at the same place and time: end one of them");
                }
            }
        }
        check.faults
    }
}

impl DocumentBody for TaxSettings {
    const KIND: DocumentKind = DocumentKind {
        number: 17,
        name: "tax_settings",
        id_prefix: "tax_",
        event_prefix: "shop.tax_settings",
        event_verbs: &["changed"],
        read_permission: Permission::SettingsRead,
        audit_topic: AuditTopic::Prices,
        level: SELLING_LEVEL,
        additions: &[],
        personal_data: None,
    };
    type Action = NoAction;

    fn initial() -> Option<Self> {
        Some(Self::default())
    }
}
