//! The rules that a new shop needs for its first sale, in their simplest form: one tax rate, one
//! shipping fee and one payment method. Each is merged into what the shop has, so a repetition adds
//! nothing.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    form,
    lengths::TEXT_CHARS_MAX,
    money::Currency,
    payment_method::PaymentMethod,
    pricing::{
        STANDARD_TAX_CLASS, ShippingMeasure, ShippingTemplate, ShippingZone, TaxClass, TaxRate, TaxSettings, WHOLE_PPM,
        ZONE_REGIONS_MAX, canonical_place, place_codes,
    },
};

/// Sent between nodes: append only.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(description = "")]
pub struct HomeTax {
    /// In parts per million: 19 % is 190000.
    #[schemars(range(max = WHOLE_PPM))]
    pub rate_ppm: u32,
    /// ISO 3166-2. Without it, the rate is that of the whole country.
    #[schemars(example = &"US-NY")]
    pub region: Option<String>,
    /// Whether the prices of products contain the tax. Without it, the setting stays.
    pub prices_include_tax: Option<bool>,
}

impl HomeTax {
    /// Makes this the standard rate of its place now. Rates of other places and times stay.
    pub fn merge_into(&self, tax: &mut TaxSettings, country: &str, now_ms: i64) {
        let at = tax.classes.iter().position(|class| class.code == STANDARD_TAX_CLASS).unwrap_or_else(|| {
            tax.classes.push(TaxClass { code: STANDARD_TAX_CLASS.to_owned(), ..TaxClass::default() });
            tax.classes.len() - 1
        });
        let rates = &mut tax.classes[at].rates;
        let place = self.region.as_deref().map_or(country, canonical_place);
        let (mut starts_at, mut ends_at) = (None, None);
        for rate in rates.iter_mut() {
            if place_codes(place, None).all(|code| rate.place() != Some(code)) {
                continue;
            }
            if rate.ends_at.is_some_and(|end| end.ms() <= now_ms) {
                starts_at = rate.ends_at.max(starts_at);
            } else if rate.starts_at.is_some_and(|start| start.ms() > now_ms) {
                ends_at = rate.starts_at.into_iter().chain(ends_at).min();
            } else {
                if rate.rate_ppm != self.rate_ppm {
                    rate.components.clear();
                }
                rate.rate_ppm = self.rate_ppm;
                return;
            }
        }
        let (country, region) = (Some(country.to_owned()), self.region.clone());
        rates.push(TaxRate { country, region, rate_ppm: self.rate_ppm, starts_at, ends_at, components: Vec::new() });
    }
}

/// One fee for an order of any size, in the shop's currency. Sent between nodes: append only.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "FlatShippingMethod", description = "")]
pub struct FlatFee {
    /// The name of the shipping method, as buyers see it.
    #[schemars(transform = form::name)]
    pub name: String,
    /// The fee for an order of any size, in the shop's currency.
    #[schemars(transform = form::price)]
    pub fee_minor: i64,
    /// The total of the items from which there is no fee.
    #[schemars(transform = form::positive_amount)]
    pub free_over_minor: Option<i64>,
    /// Default: that of an existing method, or `manual`.
    #[schemars(transform = form::line("manual"))]
    pub carrier: Option<String>,
    /// Countries, regions such as US-NY, or `*` for all. Default: the shop's country.
    #[serde(default)]
    #[schemars(length(max = ZONE_REGIONS_MAX), transform = form::example("DE"))]
    pub regions: Vec<String>,
}

impl FlatFee {
    /// Returns a template with this fee. It keeps what an `earlier` one in the same currency charges
    /// for other places.
    pub fn template(
        &self,
        code: &str,
        country: &str,
        currency: Currency,
        earlier: Option<&ShippingTemplate>,
    ) -> ShippingTemplate {
        let regions = if self.regions.is_empty() { vec![country.to_owned()] } else { self.regions.clone() };
        let mut template =
            earlier.filter(|earlier| earlier.currency == currency).cloned().unwrap_or_else(|| ShippingTemplate {
                code: code.to_owned(),
                by: ShippingMeasure::Quantity,
                currency,
                tax_class: STANDARD_TAX_CLASS.to_owned(),
                zones: Vec::new(),
                tax_like_goods: Some(true),
                overseas_apart: false,
            });
        let delivery_days = template.zone(country, None, "").and_then(|zone| zone.delivery_days);
        for zone in template.zones.iter_mut().filter(|zone| zone.postcodes.is_empty()) {
            zone.regions.retain(|place| !regions.contains(place));
        }
        template.zones.retain(|zone| !zone.regions.is_empty());
        let zone = ShippingZone {
            regions,
            first: 0,
            first_fee_minor: self.fee_minor,
            step: None,
            step_fee_minor: None,
            free_over_minor: self.free_over_minor,
            never_free: false,
            postcodes: Vec::new(),
            no_delivery: false,
            delivery_days,
        };
        template.zones.insert(0, zone);
        template
    }
}

/// A payment method that needs no contract. Sent between nodes: append only.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(description = "")]
pub struct ManualPayment {
    /// `bank_transfer` or `cash_on_delivery`.
    #[schemars(transform = form::choice(&["cash_on_delivery", "bank_transfer"]))]
    pub method: PaymentMethod,
    /// Tells buyers where to send a transfer. Required for it, unless the shop has some.
    #[schemars(length(max = TEXT_CHARS_MAX), example = &"IBAN DE02 1203 0000 0000 2020 51")]
    pub bank_details: Option<String>,
}
