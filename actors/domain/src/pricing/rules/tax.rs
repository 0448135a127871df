//! Tax rates, by class of products, place and time.

use std::{collections::BTreeSet, ops::Not};

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{
    place::{canonical_place, country_of_region, place_codes},
    status::RuleWindow,
    tax_policy::TaxPolicy,
};
use crate::{
    check::{Check, CheckedRule},
    document::{DocumentBody, DocumentKind, NoAction, SELLING_LEVEL, TERMS_LEVEL},
    form,
    people::{AuditTopic, Permission},
    time::Timestamp,
};

/// The class of products and shipping fees that name none.
pub const STANDARD_TAX_CLASS: &str = "standard";
/// Stands for the class of gift cards, which are never taxed. No code of a shop has a line break.
pub const GIFT_CARD_CLASS: &str = "\ngift_card";
/// 100 % in parts per million.
pub const WHOLE_PPM: u32 = 1_000_000;
const CLASSES_MAX: usize = 50;
/// Maximum number of rates in one class.
const RATES_MAX: usize = 500;
const RATE_COMPONENTS_MAX: usize = 5;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct RateComponent {
    /// Printed on invoices.
    #[schemars(transform = form::line("GST"))]
    pub name: String,
    /// In parts per million.
    #[schemars(range(max = WHOLE_PPM))]
    pub rate_ppm: u32,
    /// Whether it is charged only if the policy's `collects_in` has the place of the rate.
    #[serde(default, skip_serializing_if = "Not::not")]
    pub needs_registration: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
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
    /// Taxes that add up to the rate, and are each rounded by themselves. They need a policy.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = RATE_COMPONENTS_MAX))]
    pub components: Vec<RateComponent>,
}

impl TaxRate {
    pub fn place(&self) -> Option<&str> {
        self.region.as_deref().map(canonical_place).or(self.country.as_deref())
    }

    fn window(&self) -> RuleWindow {
        RuleWindow(self.starts_at, self.ends_at)
    }

    fn check(&self, check: &mut Check, at: &str, has_policy: bool) {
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

        let at = format!("{at}/components");
        let mut names = BTreeSet::new();
        for (number, component) in check.list(&at, &self.components, RATE_COMPONENTS_MAX) {
            check.short_line(format_args!("{at}/{number}/name"), &component.name);
            check.unique(format_args!("{at}/{number}/name"), &component.name, &mut names);
        }
        let sum_ppm: u64 = self.components.iter().map(|component| u64::from(component.rate_ppm)).sum();
        let adds_up = has_policy && sum_ppm == u64::from(self.rate_ppm);
        check.require(self.components.is_empty() || adds_up, at, "must add up to the rate, and need a tax policy");
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct TaxClass {
    /// The `tax_class` of products and shipping templates.
    #[schemars(transform = form::line(STANDARD_TAX_CLASS))]
    pub code: String,
    /// The rate for the region applies, otherwise that for the country. Without either, the tax is 0 or, with a
    /// policy, that of the standard class. A class without any rates is tax-free, unless it is digital or on
    /// site, or the policy charges the tax of another country.
    #[serde(default)]
    #[schemars(length(max = RATES_MAX))]
    pub rates: Vec<TaxRate>,
    /// Whether the policy taxes its products as digital services, at the billing address.
    #[serde(default, skip_serializing_if = "Not::not")]
    pub digital: bool,
    /// Whether the policy taxes its products at the shop for every buyer, as services on site. It overrules `digital`.
    #[serde(default, skip_serializing_if = "Not::not")]
    pub on_site: bool,
}

impl TaxClass {
    pub fn is_digital(&self) -> bool {
        self.digital && !self.on_site
    }

    pub fn is_service(&self) -> bool {
        self.digital || self.on_site
    }

    pub fn has_standard_rates(&self) -> bool {
        self.code == STANDARD_TAX_CLASS || (self.is_service() && self.rates.is_empty())
    }

    /// Returns the rate for the region, otherwise for the country, otherwise the one without a place.
    pub fn rate_in(&self, country: &str, region: Option<&str>, now_ms: i64) -> Option<&TaxRate> {
        let rate_in =
            |place| self.rates.iter().find(|rate| rate.place() == place && rate.window().check(now_ms).is_ok());
        place_codes(country, region).map(Some).chain([None]).find_map(rate_in)
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct TaxSettings {
    /// A product without a class, or with an unknown one, has the class `standard`.
    #[schemars(length(max = CLASSES_MAX), transform = form::mandatory)]
    pub classes: Vec<TaxClass>,
    /// Decides whose rate applies, and which sales are tax-free. Without it, the rate of the address applies. A
    /// request that omits it keeps it, together with `digital`, `on_site` and `components`; null removes it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub policy: Option<TaxPolicy>,
}

impl TaxSettings {
    /// A misspelt or removed class counts as the standard one, not as tax-free.
    pub fn class(&self, code: &str) -> Option<&TaxClass> {
        let named = |code: &str| self.classes.iter().find(|known| known.code == code);
        named(code).or_else(|| named(STANDARD_TAX_CLASS))
    }

    /// Returns the code of a digital class that differs from the standard one in nothing else.
    pub fn download_class(&self) -> Option<&str> {
        self.policy.as_ref()?;
        self.class(STANDARD_TAX_CLASS).filter(|standard| !standard.on_site)?;
        let found = self.classes.iter().find(|class| class.is_digital() && class.has_standard_rates());
        found.map(|class| class.code.as_str())
    }

    /// Returns the regions that have a tax of their own, so that addresses must name them. The postcode finds a
    /// territory, also in a country whose addresses have no regions.
    pub fn regions(&self) -> impl Iterator<Item = &String> {
        let territories = self.policy.as_ref().map(|policy| policy.territories.as_slice()).unwrap_or_default();
        let rated = self.classes.iter().flat_map(|class| &class.rates).filter_map(|rate| rate.region.as_ref());
        let registered = self.policy.iter().flat_map(|policy| &policy.collects_in).map(|one| &one.place);
        let all = rated.chain(registered).filter(|code| code.contains('-'));
        all.filter(move |region| territories.iter().all(|one| one.counts_as.as_ref() != Some(*region)))
    }

    /// Restores what a client that knows no policy has left out. Components that no longer add up are a fault.
    pub fn keep_policy_of(&mut self, stored: &Self) {
        self.policy.clone_from(&stored.policy);
        for class in &mut self.classes {
            let Some(old) = stored.classes.iter().find(|old| old.code == class.code) else { continue };
            class.digital |= old.digital;
            class.on_site |= old.on_site;
            for rate in &mut class.rates {
                let of_place = old.rates.iter().filter(|old| old.place() == rate.place());
                let closest = of_place.min_by_key(|old| old.rate_ppm.abs_diff(rate.rate_ppm));
                rate.components = closest.map(|old| old.components.clone()).unwrap_or_default();
            }
        }
    }

    /// Returns the rate that a class lists for a place, or 0. It ignores the policy.
    pub fn rate_ppm(&self, class: &str, country: &str, region: Option<&str>, now_ms: i64) -> u32 {
        if class == GIFT_CARD_CLASS {
            return 0;
        }

        let own = self.class(class).filter(|class| !class.is_service() || !class.has_standard_rates());
        let class = own.or_else(|| self.class(STANDARD_TAX_CLASS));
        class.and_then(|class| class.rate_in(country, region, now_ms)).map_or(0, |rate| rate.rate_ppm)
    }
}

impl CheckedRule for TaxSettings {
    fn check_rules(&self, check: &mut Check) {
        let mut codes = BTreeSet::new();
        for (number, class) in check.list("/classes", &self.classes, CLASSES_MAX) {
            check.short_line(format_args!("/classes/{number}/code"), &class.code);
            check.unique(format_args!("/classes/{number}/code"), &class.code, &mut codes);
            for (row, rate) in check.list(format_args!("/classes/{number}/rates"), &class.rates, RATES_MAX) {
                let at = format!("/classes/{number}/rates/{row}");
                rate.check(check, &at, self.policy.is_some());
                let collides =
                    |other: &TaxRate| other.place() == rate.place() && other.window().overlaps(rate.window());
                if class.rates[..row].iter().any(collides) {
                    check.wrong(at, "DUPLICATE", "another rate applies at the same place and time: end one of them");
                }
            }
        }
        if let Some(policy) = &self.policy {
            policy.check(check);
        }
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
        additions: &[("policy", TERMS_LEVEL), ("classes/digital", TERMS_LEVEL), ("classes/on_site", TERMS_LEVEL)],
        personal_data: None,
    };
    type Action = NoAction;

    fn initial() -> Option<Self> {
        Some(Self::default())
    }
}
