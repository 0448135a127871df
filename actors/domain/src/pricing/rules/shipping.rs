//! Shipping methods, which buyers choose, and the templates that contain their fees.

use std::collections::BTreeSet;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{
    faults::CheckedRule,
    place::{canonical_place, country_of_region, is_country, place_codes},
    status::RuleStatus,
    tax::STANDARD_TAX_CLASS,
};
use crate::{
    check::{Check, FieldFault},
    document::{
        AUDIT_LEVEL, DocumentBody, DocumentId, DocumentKind, DocumentList, DocumentReference, ListKey, NoAction,
        SELLING_LEVEL,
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
/// The list of the methods that use a template. The value is the id of the template.
const BY_TEMPLATE: u8 = 1;

/// The size of a shipment is its weight in grams or its number of units.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum ShippingMeasure {
    Weight,
    Quantity,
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
}

impl ShippingZone {
    /// Whether any size has a fee. A method without one counts as a pick-up.
    pub fn charges(&self) -> bool {
        self.first_fee_minor > 0 || self.step_fee_minor.is_some_and(|minor| minor > 0)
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
    /// The one with the region of the address applies, otherwise that with its country, otherwise that
    /// with `*`.
    #[schemars(length(min = 1, max = ZONES_MAX))]
    pub zones: Vec<ShippingZone>,
    /// Whether the fee has the tax rates of the goods, in proportion to them, instead of `tax_class`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tax_like_goods: Option<bool>,
}

fn standard_class() -> String {
    STANDARD_TAX_CLASS.to_owned()
}

impl ShippingTemplate {
    /// Returns the zone that lists the region, otherwise the country, otherwise `*`.
    pub fn zone(&self, country: &str, region: Option<&str>) -> Option<&ShippingZone> {
        let listing = |place: &str| {
            self.zones.iter().find(|zone| zone.regions.iter().any(|listed| canonical_place(listed) == place))
        };
        place_codes(country, region).chain([EVERYWHERE]).find_map(listing)
    }
}

impl CheckedRule for ShippingTemplate {
    fn faults(&self) -> Vec<FieldFault> {
        let mut check = Check::default();
        check.code("/code", &self.code);
        check.short_line("/tax_class", &self.tax_class);
        check.require(!self.zones.is_empty(), "/zones", "must have at least one zone");
        let mut places = BTreeSet::new();
        for (number, zone) in check.list("/zones", &self.zones, ZONES_MAX) {
            let at = |field: &str| format!("/zones/{number}/{field}");
            check.require(!zone.regions.is_empty(), at("regions"), "must have at least one region, or *");
            for (row, place) in check.list(at("regions"), &zone.regions, ZONE_REGIONS_MAX) {
                let at = format!("/zones/{number}/regions/{row}");
                let is_valid = place == EVERYWHERE || is_country(place) || country_of_region(place).is_some();
                check.require(is_valid, &at, "must be a country such as CN, a region such as CN-54, or *");
                check.unique(at, canonical_place(place), &mut places);
            }
            check.amount(at("first_fee_minor"), zone.first_fee_minor, 0);
            check.range(at("step"), zone.step, 1, u32::MAX);
            check.amount(at("step_fee_minor"), zone.step_fee_minor, 0);
            let is_unused = zone.step.is_none() && zone.step_fee_minor.is_some_and(|fee| fee > 0);
            check.require(!is_unused, at("step_fee_minor"), "requires step");
            check.amount(at("free_over_minor"), zone.free_over_minor, 1);
        }
        check.faults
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
        additions: &[("tax_like_goods", AUDIT_LEVEL)],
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
}

fn manual_carrier() -> String {
    "manual".to_owned()
}

impl CheckedRule for ShippingMethod {
    fn faults(&self) -> Vec<FieldFault> {
        let mut check = Check::default();
        check.code_and_name(&self.code, &self.name);
        check.short_line("/carrier", &self.carrier);
        check.faults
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
        additions: &[],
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
