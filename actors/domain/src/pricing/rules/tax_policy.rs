//! Where a shop owes tax. The setup copies it from the country's file, and the merchant adds registrations.

use std::ops::Not;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{
    place::{country_of_region, is_country},
    postcode::is_postcode_pattern,
    rate_apps::TaxApp,
    status::RuleWindow,
};
use crate::{
    check::Check,
    form,
    json_text::currency_text,
    lengths::NAME_CHARS_MAX,
    money::{Currency, Money},
    time::Timestamp,
};

/// Maximum length of each list in a policy.
const POLICY_PLACES_MAX: usize = 100;

/// A place that is taxed differently from the country in its addresses.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct TaxTerritory {
    #[schemars(transform = form::name)]
    pub name: String,
    /// ISO 3166-1, as in addresses. Without postcodes and regions, the territory is this whole country.
    #[schemars(example = &"ES")]
    pub country: String,
    /// Beginnings of postcodes, such as `38`, or ranges such as `9000...9499`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = POLICY_PLACES_MAX), transform = form::example("38"))]
    pub postcodes: Vec<String>,
    /// ISO 3166-2. They decide only if the address or the territory has no postcodes.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = POLICY_PLACES_MAX), transform = form::example("ES-CN"))]
    pub regions: Vec<String>,
    /// The country or region whose rules and rates apply. Without it, the territory is outside the tax area.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(example = &"FR")]
    pub counts_as: Option<String>,
    /// Whether digital goods ignore the territory.
    #[serde(default, skip_serializing_if = "Not::not")]
    pub goods_only: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct OrderMaximum {
    #[serde(with = "currency_text")]
    #[schemars(with = "Currency")]
    pub currency: Currency,
    /// In minor units.
    #[schemars(transform = form::positive_amount)]
    pub order_max_minor: i64,
}

/// A place in which the merchant is registered to collect tax.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct TaxRegistration {
    /// A country or a region.
    #[schemars(example = &"US-NY")]
    pub place: String,
    /// Whether shipping fees have no tax there.
    #[serde(default, skip_serializing_if = "Not::not")]
    pub shipping_untaxed: bool,
    /// Goods of a higher value without tax and shipping are an export. In the shop's currency, and only for
    /// places outside the tax area.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(transform = form::positive_amount)]
    pub order_max_minor: Option<i64>,
    /// The same limit for orders in other currencies.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = POLICY_PLACES_MAX))]
    pub other_maxima: Vec<OrderMaximum>,
    /// The time in which the registration applies.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub starts_at: Option<Timestamp>,
    /// The time in which the registration applies.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(transform = form::end)]
    pub ends_at: Option<Timestamp>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(inline)]
pub struct TaxPolicy {
    /// The countries of the tax area. That of the shop always belongs to it.
    #[schemars(length(max = POLICY_PLACES_MAX), transform = form::example("AT"))]
    pub members: Vec<String>,
    /// The first one that contains an address applies.
    #[schemars(length(max = POLICY_PLACES_MAX))]
    pub territories: Vec<TaxTerritory>,
    /// The merchant's registrations outside the area, and in states or provinces.
    #[schemars(length(max = POLICY_PLACES_MAX))]
    pub collects_in: Vec<TaxRegistration>,
    /// Whether the shop's own country is taxed only in the regions of `collects_in`, as in the USA.
    pub needs_registration: bool,
    /// ISO 3166-2. The shop's own region, which applies to orders that name none.
    #[schemars(example = &"US-NY")]
    pub home_region: Option<String>,
    /// The ZIP code in `home_region` whose rate applies to goods that buyers collect.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(example = &"10001")]
    pub home_postcode: Option<String>,
    /// From this time, consumers in other member states pay the rate of their country.
    pub destination_from: Option<Timestamp>,
    /// The net sales of a year to such consumers above which their rates are due, in the shop's currency. It
    /// only causes warnings.
    #[schemars(transform = form::positive_amount)]
    pub threshold_minor: Option<i64>,
    /// Whether the shop is exempt from its own country's tax.
    pub small_business: bool,
    /// The time in which `small_business` applies.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub small_business_from: Option<Timestamp>,
    /// The time in which `small_business` applies.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(transform = form::end)]
    pub small_business_until: Option<Timestamp>,
    /// Whether prices that include tax are lowered by the home tax for exports and exempt buyers.
    pub deduct_tax: bool,
    /// Whether new flat shipping fees are taxed like the goods, and not at the standard rate. Default: true.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub fees_like_goods: Option<bool>,
    /// The app that gives the rates wherever the policy owes the tax of the buyer's address.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub app: Option<TaxApp>,
}

impl TaxPolicy {
    pub fn is_small_business_at(&self, time_ms: i64) -> bool {
        self.small_business && RuleWindow(self.small_business_from, self.small_business_until).check(time_ms).is_ok()
    }

    /// Returns the registration for exactly this country or region, if it applies at a time.
    pub fn registration_at(&self, place: &str, time_ms: i64) -> Option<&TaxRegistration> {
        self.registrations_at(time_ms).find(|one| one.place == place)
    }

    pub fn registrations_at(&self, time_ms: i64) -> impl Iterator<Item = &TaxRegistration> {
        self.collects_in.iter().filter(move |one| one.window().check(time_ms).is_ok())
    }

    pub(super) fn check(&self, check: &mut Check) {
        for (number, member) in check.list("/policy/members", &self.members, POLICY_PLACES_MAX) {
            check.country(format_args!("/policy/members/{number}"), member);
        }
        for (number, territory) in check.list("/policy/territories", &self.territories, POLICY_PLACES_MAX) {
            territory.check(check, &format!("/policy/territories/{number}"));
        }

        for (number, registration) in check.list("/policy/collects_in", &self.collects_in, POLICY_PLACES_MAX) {
            let at = format!("/policy/collects_in/{number}");
            check_place(check, &format!("{at}/place"), &registration.place);
            check.amount(format_args!("{at}/order_max_minor"), registration.order_max_minor, 1);
            check.window(format_args!("{at}/"), registration.window());
            for (row, other) in
                check.list(format_args!("{at}/other_maxima"), &registration.other_maxima, POLICY_PLACES_MAX)
            {
                check.amount(format_args!("{at}/other_maxima/{row}/order_max_minor"), other.order_max_minor, 1);
            }

            let collides = |other: &TaxRegistration| {
                other.place == registration.place && other.window().overlaps(registration.window())
            };
            if self.collects_in[..number].iter().any(collides) {
                check.wrong(format!("{at}/place"), "DUPLICATE", "has another registration at the same time");
            }
        }

        let is_region = self.home_region.as_deref().is_none_or(|region| country_of_region(region).is_some());
        check.require(is_region, "/policy/home_region", REGION_RULE);
        check.amount("/policy/threshold_minor", self.threshold_minor, 1);
        if let Some(postcode) = &self.home_postcode {
            check.short_line("/policy/home_postcode", postcode);
        }

        let exemption = RuleWindow(self.small_business_from, self.small_business_until);
        check.require(!exemption.is_empty(), "/policy/small_business_until", "must be after the start");
    }
}

impl TaxRegistration {
    pub(crate) fn maxima(&self, shop_currency: Currency) -> Vec<Money> {
        let own = self.order_max_minor.map(|minor| Money::new(minor, shop_currency));
        let others = self.other_maxima.iter().map(|one| Money::new(one.order_max_minor, one.currency));
        own.into_iter().chain(others).collect()
    }

    fn window(&self) -> RuleWindow {
        RuleWindow(self.starts_at, self.ends_at)
    }
}

impl TaxTerritory {
    fn check(&self, check: &mut Check, at: &str) {
        check.line(format_args!("{at}/name"), &self.name, NAME_CHARS_MAX);
        check.country(format_args!("{at}/country"), &self.country);
        for (number, pattern) in check.list(format_args!("{at}/postcodes"), &self.postcodes, POLICY_PLACES_MAX) {
            let rule = "must be a postcode, its beginning, or a range such as 25980...25999";
            check.require(is_postcode_pattern(&self.country, pattern), format_args!("{at}/postcodes/{number}"), rule);
        }
        for (number, region) in check.list(format_args!("{at}/regions"), &self.regions, POLICY_PLACES_MAX) {
            let is_own = country_of_region(region) == Some(self.country.as_str());
            check.require(is_own, format_args!("{at}/regions/{number}"), REGION_RULE);
        }
        if let Some(place) = &self.counts_as {
            check_place(check, &format!("{at}/counts_as"), place);
        }
    }
}

const REGION_RULE: &str = "must be the ISO 3166-2 code of a region in the country, such as US-NY";

fn check_place(check: &mut Check, at: &str, code: &str) {
    let is_place = is_country(code) || country_of_region(code).is_some();
    check.require(is_place, at, "must be a country or a region, such as GB or US-NY");
}
