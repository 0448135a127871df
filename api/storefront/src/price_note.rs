//! The note on tax and shipping beside prices. It follows the shop's rules, so it claims no tax and no
//! fee that the shop does not charge.

use agora_actors::ShopRules;
use agora_api_base::kinds::ShopLook;
use agora_domain::{
    content::LookText,
    id::PrefixedId,
    pricing::{RuleStatus, TaxClass},
};
use maud::{Html, html};
use schemars::JsonSchema;
use serde::Serialize;

use crate::{look::text_in, translated_text::TranslatedText, visit::Visit};

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "StorefrontPriceNote")]
pub struct PriceNote {
    /// Null if the shop charges no tax.
    pub includes_tax: Option<bool>,
    /// True if the shop charges no VAT because it is a small business.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_small_business: bool,
    /// Whether a shipping method has a fee.
    pub has_shipping_fees: bool,
    /// The merchant's own words about tax.
    #[schemars(with = "Option<TranslatedText>")]
    pub tax_note: Option<LookText>,
    /// The path of the page that lists the fees.
    #[serde(skip)]
    pub shipping_page: Option<String>,
}

impl PriceNote {
    /// Returns `None` if prices have no note. A German shop without the country's file gets it with
    /// its first look or its set-up.
    pub fn new(
        look: Option<&ShopLook>,
        is_set_up: bool,
        rules: &ShopRules,
        shipping_page: Option<String>,
        now_ms: i64,
    ) -> Option<Self> {
        let set = rules.pricing.set();
        let (country, is_included) = (set.trade.country.as_str(), set.trade.prices_include_tax);
        let by_default = rules.consumer.price_note || (country == "DE" && (look.is_some() || is_set_up));
        if !look.and_then(|look| look.price_note).unwrap_or(by_default) {
            return None;
        }
        let is_charged = |class: &TaxClass| {
            if is_included {
                set.tax.rate_ppm(&class.code, country, None, now_ms) > 0
            } else {
                class.rates.iter().any(|rate| rate.rate_ppm > 0)
            }
        };
        let methods = set.shipping_methods.values().filter(|method| method.status == RuleStatus::Active);
        let templates = methods.filter_map(|method| set.shipping_templates.get(&method.template_id.uid()));
        let mut zones = templates.flat_map(|template| &template.zones);
        let is_small_business = set.tax.policy.as_ref().is_some_and(|policy| policy.is_small_business_at(now_ms));
        Some(Self {
            includes_tax: (!is_small_business && set.tax.classes.iter().any(is_charged)).then_some(is_included),
            is_small_business,
            has_shipping_fees: zones.any(|zone| zone.first_fee_minor > 0 || zone.step_fee_minor.unwrap_or(0) > 0),
            tax_note: look.and_then(|look| look.tax_note.clone()),
            shipping_page,
        })
    }

    pub fn tax<'a>(&'a self, visit: &'a Visit) -> Option<&'a str> {
        let usual = self.includes_tax.map(
            |is_included| {
                if is_included { visit.say("incl. tax") } else { visit.say("plus tax") }
            },
        );
        let exempt = self.is_small_business.then(|| visit.say("no VAT (small business)"));
        text_in(self.tax_note.as_ref(), visit.language).or(exempt).or(usual)
    }

    /// Returns the whole note, or `None` if there is nothing to say.
    pub fn words(&self, visit: &Visit, is_shipped: bool) -> Option<Html> {
        let (tax, has_fee) = (self.tax(visit), is_shipped && self.has_shipping_fees);
        let shipping = visit.say("plus shipping");
        (tax.is_some() || has_fee).then(|| {
            html! {
                @if let Some(tax) = tax { (tax) @if has_fee { " · " } }
                @if has_fee {
                    @if let Some(path) = &self.shipping_page { a href=(visit.link(path, &[])) { (shipping) } }
                    @else { (shipping) }
                }
            }
        })
    }
}
