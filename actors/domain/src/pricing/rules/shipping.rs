//! Shipping methods, which buyers choose, and the templates that contain their fees.

use std::collections::BTreeSet;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{
    checkout_rule::CONDITION_CHARS_MAX,
    place::{canonical_place, country_of_region, is_country, place_codes},
    postcode::{bounds, closeness, is_postcode_pattern, postcode_matches, sort_key},
    rate_apps::ShippingApp,
    status::RuleStatus,
    tax::STANDARD_TAX_CLASS,
};
use crate::{
    check::{Check, CheckedRule},
    country::iso_code,
    document::{
        AUDIT_LEVEL, DocumentBody, DocumentId, DocumentKind, DocumentList, DocumentReference, ListKey, NoAction,
        SELLING_LEVEL, TERMS_LEVEL,
    },
    form,
    id::{PrefixedId, Uid},
    json_text::currency_text,
    money::Currency,
    people::{AuditTopic, Permission},
};

/// Stands for all places that no other zone lists.
const EVERYWHERE: &str = "*";
const ZONES_MAX: usize = 100;
/// Maximum number of countries and regions in one zone.
pub const ZONE_REGIONS_MAX: usize = 300;
/// Maximum number of patterns of postcodes in one zone.
const ZONE_POSTCODES_MAX: usize = 500;
const DELIVERY_DAYS_MAX: u16 = 365;
/// The list of the methods that use a template. The value is the id of the template.
const BY_TEMPLATE: u8 = 1;
/// Places behind a customs border whose addresses can name the mother country: that country, the beginning of the
/// postcode, and the place's own code. The first match counts.
const OVERSEAS: &[(&str, &str, &str)] = &[
    ("AU", "2899", "NF"),
    ("AU", "6798", "CX"),
    ("AU", "6799", "CC"),
    ("ES", "35", "ES-CN"),
    ("ES", "38", "ES-CN"),
    ("ES", "51", "ES-CE"),
    ("ES", "52", "ES-ML"),
    ("FR", "97051...97080", "MF"),
    ("FR", "97095", "BL"),
    ("FR", "97133", "BL"),
    ("FR", "97150", "MF"),
    ("FR", "970...971", "GP"),
    ("FR", "972", "MQ"),
    ("FR", "973", "GF"),
    ("FR", "975", "PM"),
    ("FR", "976", "YT"),
    ("FR", "97", "RE"),
    ("FR", "984", "TF"),
    ("FR", "986", "WF"),
    ("FR", "987", "PF"),
    ("FR", "988", "NC"),
    ("GB", "GY", "GG"),
    ("GB", "JE", "JE"),
    ("NO", "8099", "SJ"),
    ("NO", "917", "SJ"),
];

/// The size of a shipment is its weight in grams or its number of units.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum ShippingMeasure {
    Weight,
    Quantity,
}

/// The working days that a delivery takes.
///
/// Stored in the rows of orders, so its fields must never change.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct DeliveryDays {
    /// The fewest working days.
    #[schemars(range(max = DELIVERY_DAYS_MAX))]
    pub min: u16,
    /// The most working days.
    #[schemars(range(min = 1, max = DELIVERY_DAYS_MAX))]
    pub max: u16,
}

impl DeliveryDays {
    /// The sum is at most a year too, because requests and responses share the schema.
    #[must_use]
    pub fn plus(self, extra_days: u16) -> Self {
        let later = |days: u16| days.saturating_add(extra_days).min(DELIVERY_DAYS_MAX);
        Self { min: later(self.min), max: later(self.max) }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct ShippingZone {
    /// Countries such as `CN`, regions such as `CN-54`, or `*`.
    #[schemars(length(min = 1, max = ZONE_REGIONS_MAX), transform = form::example("CN-54"))]
    pub regions: Vec<String>,
    /// The size that the first fee covers.
    #[serde(default)]
    #[schemars(transform = form::count)]
    pub first: u32,
    /// In minor units.
    #[schemars(transform = form::price)]
    pub first_fee_minor: i64,
    /// The further size that each step fee covers. Without it, the first fee covers any size.
    #[schemars(range(min = 1, max = form::COUNT_MAX))]
    pub step: Option<u32>,
    /// In minor units.
    #[schemars(transform = form::price)]
    pub step_fee_minor: Option<i64>,
    /// The total of the items from which there is no fee, in minor units.
    #[schemars(transform = form::positive_amount)]
    pub free_over_minor: Option<i64>,
    /// Whether promotions of free shipping are rejected.
    #[serde(default)]
    pub never_free: bool,
    /// Limits a zone in one country to postcodes that begin like `25980`, `BT` or `KW15...KW17`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = ZONE_POSTCODES_MAX), transform = form::example("850"))]
    pub postcodes: Vec<String>,
    /// Whether nothing is delivered to its `postcodes`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub no_delivery: bool,
    /// The working days until the goods arrive, at most 365. Products can add days.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub delivery_days: Option<DeliveryDays>,
}

impl ShippingZone {
    /// Whether any size has a fee. A method without one counts as a pick-up.
    pub fn charges(&self) -> bool {
        self.first_fee_minor > 0 || self.step_fee_minor.is_some_and(|minor| minor > 0)
    }

    /// Returns the country of its postcodes, if it has any.
    pub fn postcode_country(&self) -> Option<&str> {
        self.regions.first().filter(|_| !self.postcodes.is_empty())?.get(..2)
    }

    fn lists(&self, place: &str) -> bool {
        self.regions.iter().any(|listed| canonical_place(listed) == place)
    }

    /// `seen` has the patterns of the earlier zones, with their regions.
    fn check_postcodes<'a>(&'a self, check: &mut Check, at: &str, seen: &mut BTreeSet<(&'a [String], [String; 2])>) {
        if self.postcodes.is_empty() {
            check.require(!self.no_delivery, at, "must list the postcodes to which nothing is delivered");
            return;
        }

        let country = self.postcode_country().unwrap_or_default();
        let has_one_country = is_country(country) && self.regions.iter().all(|place| place.starts_with(country));
        check.require(has_one_country, at, "needs a zone within one country");
        for (row, pattern) in check.list(at, &self.postcodes, ZONE_POSTCODES_MAX) {
            let at = format!("{at}/{row}");
            let message = "must be a postcode, its beginning, or a range such as 25980...25999";
            check.require(is_postcode_pattern(country, pattern), &at, message);
            check.unique(at, (self.regions.as_slice(), bounds(country, pattern)), seen);
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ShippingTemplate {
    /// The merchant's own code, unique.
    #[schemars(transform = form::code)]
    pub code: String,
    /// Whether the size of an order is in grams or in units.
    pub by: ShippingMeasure,
    #[serde(with = "currency_text")]
    #[schemars(with = "Currency", transform = form::shop_currency)]
    pub currency: Currency,
    /// The class of `/config/tax` for the fee.
    #[serde(default = "standard_class")]
    #[schemars(transform = form::line(STANDARD_TAX_CLASS))]
    pub tax_class: String,
    /// The one with the postcode of the address applies, otherwise that with its region, otherwise that
    /// with its country, otherwise that with `*`.
    #[schemars(length(min = 1, max = ZONES_MAX))]
    pub zones: Vec<ShippingZone>,
    /// Whether the fee has the tax rates of the goods, in proportion to them, instead of `tax_class`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tax_like_goods: Option<bool>,
    /// Whether a country's zone leaves out its overseas territories. `FR` with the postcode 97400 then counts as `RE`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub overseas_apart: bool,
}

pub fn overseas_code(country: &str, postcode: &str) -> Option<&'static str> {
    OVERSEAS.iter().find_map(|&(mother, pattern, own)| {
        (mother == iso_code(country) && postcode_matches(mother, pattern, postcode)).then_some(own)
    })
}

fn standard_class() -> String {
    STANDARD_TAX_CLASS.to_owned()
}

impl ShippingTemplate {
    /// Returns the zone that lists the postcode, otherwise the region, otherwise the country, otherwise `*`.
    /// An unknown postcode is empty.
    pub fn zone(&self, country: &str, region: Option<&str>, postcode: &str) -> Option<&ShippingZone> {
        if let Some(zone) = self.zone_of_postcode(country, region, postcode) {
            return Some(zone).filter(|zone| !zone.no_delivery);
        }

        let country = if self.overseas_apart { overseas_code(country, postcode).unwrap_or(country) } else { country };
        let listing = |place: &str| self.zones.iter().find(|zone| zone.postcodes.is_empty() && zone.lists(place));
        place_codes(country, region).chain([EVERYWHERE]).find_map(listing)
    }

    /// Returns the first of the zones with the narrowest pattern for a postcode.
    fn zone_of_postcode(&self, country: &str, region: Option<&str>, postcode: &str) -> Option<&ShippingZone> {
        let limited = self.zones.iter().rev().filter(|zone| !zone.postcodes.is_empty() && !postcode.is_empty());
        let local = limited.filter(|zone| place_codes(country, region).any(|place| zone.lists(place)));
        let matches = local.filter_map(|zone| {
            let key = sort_key(country, postcode);
            Some((zone.postcodes.iter().filter_map(|pattern| closeness(country, pattern, &key)).max()?, zone))
        });
        matches.max_by_key(|(rank, _)| *rank).map(|(_, zone)| zone)
    }
}

impl CheckedRule for ShippingTemplate {
    fn check_rules(&self, check: &mut Check) {
        check.code("/code", &self.code);
        check.short_line("/tax_class", &self.tax_class);
        check.require(!self.zones.is_empty(), "/zones", "must have at least one zone");
        let mut places = BTreeSet::new();
        let mut patterns = BTreeSet::new();
        for (number, zone) in check.list("/zones", &self.zones, ZONES_MAX) {
            let at = |field: &str| format!("/zones/{number}/{field}");
            check.require(!zone.regions.is_empty(), at("regions"), "must have at least one region, or *");
            for (row, place) in check.list(at("regions"), &zone.regions, ZONE_REGIONS_MAX) {
                let at = format!("/zones/{number}/regions/{row}");
                let is_valid = place == EVERYWHERE || is_country(place) || country_of_region(place).is_some();
                check.require(is_valid, &at, "must be a country such as CN, a region such as CN-54, or *");
                if zone.postcodes.is_empty() {
                    check.unique(at, canonical_place(place), &mut places);
                }
            }
            zone.check_postcodes(check, &at("postcodes"), &mut patterns);
            if let Some(days) = zone.delivery_days {
                check.require(days.min <= days.max, at("delivery_days/min"), "must not exceed the most days");
            }
            check.amount(at("first_fee_minor"), zone.first_fee_minor, 0);
            check.range(at("step"), zone.step, 1, u32::MAX);
            check.amount(at("step_fee_minor"), zone.step_fee_minor, 0);
            let is_unused = zone.step.is_none() && zone.step_fee_minor.is_some_and(|fee| fee > 0);
            check.require(!is_unused, at("step_fee_minor"), "requires step");
            check.amount(at("free_over_minor"), zone.free_over_minor, 1);
        }
    }
}

impl DocumentBody for ShippingTemplate {
    const KIND: DocumentKind = DocumentKind {
        number: 18,
        name: "shipping_template",
        id_prefix: "stp_",
        event_prefix: "shop.shipping_template",
        event_verbs: &["created", "changed", "deleted"],
        read_permission: Permission::SettingsRead,
        audit_topic: AuditTopic::Prices,
        level: SELLING_LEVEL,
        additions: &[
            ("tax_like_goods", AUDIT_LEVEL),
            ("overseas_apart", TERMS_LEVEL),
            ("zones/postcodes", TERMS_LEVEL),
            ("zones/no_delivery", TERMS_LEVEL),
            ("zones/delivery_days", TERMS_LEVEL),
        ],
        personal_data: None,
    };
    type Action = NoAction;

    fn code(&self) -> Option<&str> {
        Some(&self.code)
    }

    fn referrers(id: Uid) -> Vec<DocumentList> {
        vec![DocumentList { kind: ShippingMethod::KIND.number, key: ListKey { list: BY_TEMPLATE, value: id.0 } }]
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ShippingMethod {
    /// The merchant's own code, unique.
    #[schemars(transform = form::code)]
    pub code: String,
    #[schemars(transform = form::name_or_code)]
    pub name: String,
    /// The shipping template that has its fees.
    pub template_id: DocumentId<ShippingTemplate>,
    #[serde(default = "manual_carrier")]
    #[schemars(transform = form::line("manual"), transform = form::optional)]
    pub carrier: String,
    /// A paused rule applies to no new order.
    #[serde(default)]
    pub status: RuleStatus,
    /// Whether buyers collect the goods. A tax policy then taxes them at the shop's place, whatever the address.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub pick_up: bool,
    /// It is offered only if this is true. If the condition names `line`, all lines must match.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = CONDITION_CHARS_MAX), transform = form::example("cart.weight_g <= 2000"))]
    pub condition: Option<String>,
    /// The app that gives the fee. The template still decides the places, free shipping and the tax.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub app: Option<ShippingApp>,
}

fn manual_carrier() -> String {
    "manual".to_owned()
}

impl CheckedRule for ShippingMethod {
    fn check_rules(&self, check: &mut Check) {
        check.code_and_name(&self.code, &self.name);
        check.short_line("/carrier", &self.carrier);
        if let Some(app) = &self.app {
            check.short_line("/app/service", &app.service);
        }
    }
}

impl DocumentBody for ShippingMethod {
    const KIND: DocumentKind = DocumentKind {
        number: 19,
        name: "shipping_method",
        id_prefix: "shm_",
        event_prefix: "shop.shipping_method",
        event_verbs: &["created", "changed", "deleted"],
        read_permission: Permission::SettingsRead,
        audit_topic: AuditTopic::Prices,
        level: SELLING_LEVEL,
        additions: &[("pick_up", TERMS_LEVEL), ("condition", TERMS_LEVEL), ("app", TERMS_LEVEL)],
        personal_data: None,
    };
    type Action = NoAction;

    fn list_keys(&self) -> Vec<ListKey> {
        vec![ListKey::ALL, ListKey { list: BY_TEMPLATE, value: self.template_id.uid().0 }]
    }

    fn code(&self) -> Option<&str> {
        Some(&self.code)
    }

    fn references(&self) -> Vec<DocumentReference> {
        vec![DocumentReference { kind: ShippingTemplate::KIND.number, id: self.template_id.uid() }]
    }
}
