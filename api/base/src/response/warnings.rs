//! Warnings about names that a write has stored although they are probably mistakes, such as a
//! misspelt level.
//!
//! Rejecting them would break programs that use levels without defining them. One table says where
//! each resource has such names. It serves the responses to writes, their schemas, and
//! `GET /warnings`, so no handler knows about warnings.

use std::collections::BTreeSet;

use agora_actors::{Consistency, ReadView, ShopRules};
use agora_domain::{
    Currency, SkuId,
    catalogue::{Category, CategoryStatus},
    document::DocumentId,
    id::PrefixedId,
    pricing::{
        RuleSet, RuleStatus, STANDARD_TAX_CLASS, ShippingMeasure, ShippingTemplate, ShippingZone, TaxFacts, TaxReason,
        is_known_country,
    },
};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::{Value, json};

use NameCheck::{Country, CurrencyCode, Level, Page, ShippedCurrency, SkuCurrency, TaxClass, VisibleCategory};

use crate::{
    endpoint::Endpoint,
    response::{
        problem::{ApiResult, Problem},
        reply::Reply,
    },
    shared::pages::ShopPages,
    state::ApiState,
};

/// Maximum number of warnings about one resource.
const WARNINGS_MAX: usize = 20;

/// The schema of a resource, a JSON pointer into it, and what must be there. `*` stands for every
/// item of a list.
const NAMES: &[(&str, &str, NameCheck)] = &[
    ("Customer", "/assigned_level", Level),
    ("FlashSale", "/currency", CurrencyCode),
    ("Location", "/place/country", Country),
    ("Location", "/place/serves/*", Country),
    ("PriceList", "/currency", CurrencyCode),
    ("PriceList", "/customer_levels/*", Level),
    ("Product", "/tax_class", TaxClass),
    ("Product", "/variants/*/sku_id", SkuCurrency),
    ("Promotion", "/currency", CurrencyCode),
    ("Promotion", "/customer_levels/*", Level),
    ("Promotion", "/get_scope/category_ids/*", VisibleCategory),
    ("Promotion", "/scope/category_ids/*", VisibleCategory),
    ("Redirect", "/to", Page),
    ("Settings", "/currency", CurrencyCode),
    ("Settings", "/currency", ShippedCurrency),
    ("Setup", "/currency", ShippedCurrency),
    ("ShippingTemplate", "/currency", CurrencyCode),
    ("ShippingTemplate", "/tax_class", TaxClass),
    ("ShippingTemplate", "/zones/*/regions/*", Country),
    ("Sku", "/price/currency", CurrencyCode),
    ("StockSettings", "/default_location/place/country", Country),
    ("StockSettings", "/default_location/place/serves/*", Country),
    ("TaxSettings", "/classes/*/rates/*/country", Country),
    ("TaxSettings", "/classes/*/rates/*/region", Country),
    ("TradeSettings", "/country", Country),
    ("TradeSettings", "/currency", CurrencyCode),
    ("TradeSettings", "/currency", ShippedCurrency),
];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NameCheck {
    Level,
    TaxClass,
    CurrencyCode,
    /// The id of a SKU, whose price must have a known currency.
    SkuCurrency,
    /// The shop's currency, in which one of the active shipping methods must have its fees.
    ShippedCurrency,
    /// A country, a region that begins with one, or `*`.
    Country,
    VisibleCategory,
    /// An address that leads to a page.
    Page,
}

impl NameCheck {
    /// Whether a name is missing in its list. False for the checks that need rows.
    pub fn is_unknown(self, rules: &ShopRules, name: &str) -> bool {
        match self {
            Level => rules.levels.levels.iter().all(|level| level.code != name),
            TaxClass => {
                name != STANDARD_TAX_CLASS && rules.pricing.set().tax.classes.iter().all(|class| class.code != name)
            }
            CurrencyCode => !name.parse().is_ok_and(Currency::is_iso),
            // Northern Ireland has a code of its own in the EU's tax area.
            Country if name == "XI" => rules.pricing.set().tax.policy.is_none(),
            Country => name != "*" && !is_known_country(name.split_once('-').map_or(name, |(country, _)| country)),
            ShippedCurrency => {
                let mut templates = active_templates(rules).peekable();
                templates.peek().is_some() && templates.all(|template| template.currency.as_str() != name)
            }
            SkuCurrency | VisibleCategory | Page => false,
        }
    }

    /// Returns the value to warn about, if a name does not pass.
    fn fault(self, rules: &ShopRules, rows: &ReadView, name: &str) -> agora_storage::Result<Option<String>> {
        Ok(match self {
            Level | TaxClass | CurrencyCode | ShippedCurrency | Country => {
                self.is_unknown(rules, name).then(|| name.to_owned())
            }
            SkuCurrency => {
                let sku = SkuId::parse_prefixed(name).map_or(Ok(None), |id| rows.sku(id))?;
                sku.map(|sku| sku.terms.price.currency).filter(|code| !code.is_iso()).map(|code| code.to_string())
            }
            Page => ShopPages::new(rows).is_missing(name)?.then(|| name.to_owned()),
            VisibleCategory => {
                let id = DocumentId::<Category>::parse_prefixed(name);
                let category = id.map_or(Ok(None), |id| rows.content::<Category>(id.uid()))?;
                category.filter(|category| category.status == CategoryStatus::Hidden).map(|category| category.name)
            }
        })
    }

    pub fn warning(self, pointer: &str, value: &str) -> NameWarning {
        let (code, problem) = match self {
            Level => ("UNKNOWN_LEVEL", "is no customer level: correct it, or add it to /config/levels"),
            TaxClass => (
                "UNKNOWN_TAX_CLASS",
                "is no tax class, so the standard one applies: correct it, or add it to /config/tax",
            ),
            CurrencyCode | SkuCurrency => {
                ("UNKNOWN_CURRENCY", "is no currency of ISO 4217, such as CNY, so payment providers reject it")
            }
            ShippedCurrency => (
                "NO_SHIPPING_FEES",
                "is the currency of no shipping method, so visitors cannot order in it: change /shipping-templates",
            ),
            Country => ("UNKNOWN_COUNTRY", "is in no country of ISO 3166-1, such as CN: correct it"),
            Page => ("MISSING_PAGE", "is no page of the shop, so visitors get an error: correct it, or add the page"),
            VisibleCategory => (
                HIDDEN_CATEGORY,
                "is a hidden category, but the promotion applies to its products: set starts_at, or pause the promotion",
            ),
        };
        NameWarning {
            code,
            pointer: pointer.to_owned(),
            value: value.to_owned(),
            message: format!("{value} {problem}"),
        }
    }
}

fn active_templates(rules: &ShopRules) -> impl Iterator<Item = &ShippingTemplate> {
    let set = rules.pricing.set();
    let active = set.shipping_methods.values().filter(|method| method.status == RuleStatus::Active);
    active.filter_map(|method| Some(set.shipping_templates.get(&method.template_id.uid())?.as_ref()))
}

/// Whether a fee of an active shipping method grows with the weight.
pub fn charges_by_weight(rules: &ShopRules) -> bool {
    let grows = |zone: &ShippingZone| zone.step.is_some() && zone.step_fee_minor > Some(0);
    active_templates(rules).any(|template| template.by == ShippingMeasure::Weight && template.zones.iter().any(grows))
}

/// Returns the warning about the first variant that is for sale, and that shipping fees count as 0 g.
/// `variants` are those of a product without a weight of their own, each with its position.
///
/// # Errors
/// 500 when rows cannot be read.
pub fn no_weight(rows: &ReadView, variants: &[(usize, SkuId)]) -> ApiResult<Option<NameWarning>> {
    for &(at, id) in variants {
        let Some(sku) = rows.sku(id)?.filter(|sku| sku.terms.sellable) else { continue };
        // A bundle gets its weight from its components.
        let article = rows.stored_article(id)?;
        if article.is_some_and(|article| article.needs_shipping() && article.facts.weight_g == 0) {
            let value = sku.terms.code.clone();
            let message = format!("{value} has no weight, so it ships at the lowest fee: set weight_g");
            return Ok(Some(NameWarning {
                code: NO_WEIGHT,
                pointer: format!("/variants/{at}/weight_g"),
                value,
                message,
            }));
        }
    }
    Ok(None)
}

/// Returns the variants for [`no_weight`] of a product as the API returns it.
fn unweighed_variants(product: &Value) -> Vec<(usize, SkuId)> {
    let variants = product["variants"].as_array().into_iter().flatten().enumerate();
    let unweighed = variants.filter(|(_, one)| one["weight_g"].as_u64() <= Some(0) && one["needs_shipping"] != false);
    unweighed.filter_map(|(at, one)| Some((at, SkuId::parse_prefixed(one["sku_id"].as_str()?).ok()?))).collect()
}

/// Whether goods for a country or region have no tax only because it has no rate. Without a policy, that is
/// assumed of every place without a rate if the shop's own country has one.
pub fn lacks_tax_rate(set: &RuleSet, place: &str, now_ms: i64) -> bool {
    let (country, region) = place.split_once('-').map_or((place, None), |(country, _)| (country, Some(place)));
    if set.tax.policy.is_some() {
        let decision = set.decide_tax(STANDARD_TAX_CLASS, (country, region, ""), &TaxFacts::default(), now_ms);
        return decision.basis.reason == TaxReason::NoRate;
    }

    let is_taxed = |region: Option<&str>| set.tax.rate_ppm(STANDARD_TAX_CLASS, &set.trade.country, region, now_ms) > 0;
    let mut home_regions = set.tax.regions().filter(|region| region.starts_with(&set.trade.country));
    let has_home_tax = is_taxed(None) || home_regions.any(|region| is_taxed(Some(region)));
    let standard = set.tax.class(STANDARD_TAX_CLASS);
    has_home_tax && standard.is_some_and(|class| class.rate_in(country, region, now_ms).is_none())
}

/// Returns one warning with all places of a shipping template that [`lacks_tax_rate`].
fn no_tax_rate(set: &RuleSet, template: &Value, now_ms: i64) -> Option<NameWarning> {
    let zones = template["zones"].as_array()?.iter().filter(|zone| zone["no_delivery"] != true);
    let mut places: BTreeSet<&str> =
        zones.flat_map(|zone| texts_at(zone, "/regions/*")).map(|(_, code)| code).collect();
    if let Some(policy) = &set.tax.policy
        && places.remove("*")
    {
        let registered = policy.collects_in.iter().map(|one| &one.place);
        places.extend(policy.members.iter().chain(registered).chain([&set.trade.country]).map(String::as_str));
        // No address has this code: Northern Ireland has the rates of GB.
        places.remove("XI");
    }
    places.retain(|place| lacks_tax_rate(set, place, now_ms));

    let value = Vec::from_iter(places).join(", ");
    let message = format!("no tax rate for {value}: add one to /config/tax, or use POST /setup/country");
    (!value.is_empty()).then(|| NameWarning { code: NO_TAX_RATE, pointer: "/zones".to_owned(), value, message })
}

pub const HIDDEN_CATEGORY: &str = "HIDDEN_CATEGORY";
const NO_PUBLIC_URL: &str = "NO_PUBLIC_URL";
const OLD_TAX_TABLE: &str = "OLD_TAX_TABLE";
const NO_EXCHANGE_RATE: &str = "NO_EXCHANGE_RATE";
const OPTION_KEPT: &str = "OPTION_KEPT";
const NO_WEIGHT: &str = "NO_WEIGHT";
const NO_TAX_RATE: &str = "NO_TAX_RATE";

#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "Warning")]
pub struct NameWarning {
    /// For programs.
    #[schemars(extend("enum" = codes()))]
    pub code: &'static str,
    /// JSON pointer into the resource.
    pointer: String,
    /// The name that is probably misspelt.
    value: String,
    message: String,
}

fn codes() -> Vec<&'static str> {
    let checks = [Level, TaxClass, CurrencyCode, ShippedCurrency, Country, VisibleCategory, Page];
    checks
        .iter()
        .map(|one| one.warning("", "").code)
        .chain([NO_PUBLIC_URL, NO_WEIGHT, NO_TAX_RATE, OLD_TAX_TABLE, NO_EXCHANGE_RATE, OPTION_KEPT])
        .collect()
}

impl NameWarning {
    /// `value` is a currency.
    pub fn no_exchange_rate(value: String) -> Self {
        let message =
            format!("invoices in {value} lack a recent rate to the national currency: add one, and correct them");
        Self { code: NO_EXCHANGE_RATE, pointer: "/exchange_rates".to_owned(), value, message }
    }

    /// `value` names an option of a payment account that a patch has omitted.
    pub fn option_kept(value: String) -> Self {
        let message = format!("{value} was omitted, and keeps its value: send null to remove it");
        Self { code: OPTION_KEPT, pointer: format!("/options/{value}"), value, message }
    }

    /// `value` lists the states.
    pub fn old_tax_table(value: String) -> Self {
        let message = format!("the rates by ZIP code of {value} may have changed: import a current table");
        Self { code: OLD_TAX_TABLE, pointer: "/policy/collects_in".to_owned(), value, message }
    }

    /// Returns the warning about settings without `public_url` in a shop that sends e-mails.
    pub fn no_public_url() -> Self {
        let message = "e-mails have no links, and passwords cannot be reset: set public_url in /settings".to_owned();
        Self { code: NO_PUBLIC_URL, pointer: "/public_url".to_owned(), value: String::new(), message }
    }
}

#[derive(Serialize, JsonSchema)]
struct WarningsField {
    warnings: Vec<NameWarning>,
}

/// Declares the field `warnings`, if the endpoint's resource can have it.
pub fn declare(endpoint: Endpoint) -> Endpoint {
    if endpoint.response_name().is_some_and(can_have) { endpoint.returns_also::<WarningsField>() } else { endpoint }
}

/// Whether the resources with a schema can have warnings.
pub fn can_have(schema: &str) -> bool {
    NAMES.iter().any(|(resource, ..)| *resource == schema)
}

/// Returns the warnings about a resource, one for each name.
///
/// # Errors
/// 500 when rows cannot be read.
pub fn find(rules: &ShopRules, rows: &ReadView, schema: &str, resource: &Value) -> ApiResult<Vec<NameWarning>> {
    let mut found: Vec<NameWarning> = Vec::new();
    for (_, pattern, check) in NAMES.iter().filter(|(name, ..)| *name == schema) {
        for (pointer, name) in texts_at(resource, pattern) {
            let Some(value) = check.fault(rules, rows, name)? else { continue };
            let warning = check.warning(&pointer, &value);
            if found.len() < WARNINGS_MAX && found.iter().all(|known| known.message != warning.message) {
                found.push(warning);
            }
        }
    }

    if schema == "ShippingTemplate" {
        found.extend(no_tax_rate(rules.pricing.set(), resource, rows.state().log_time_ms));
    }

    let is_active_product = schema == "Product" && resource["status"] == "ACTIVE";
    if is_active_product && charges_by_weight(rules) {
        found.extend(no_weight(rows, &unweighed_variants(resource))?);
    }
    Ok(found)
}

/// Returns the texts that a pattern of [`NAMES`] selects, each with its pointer.
fn texts_at<'a>(resource: &'a Value, pattern: &str) -> impl Iterator<Item = (String, &'a str)> + use<'a> {
    let mut places = vec![(String::new(), resource)];
    for step in pattern.split('/').skip(1) {
        for (at, value) in std::mem::take(&mut places) {
            match value.as_array().filter(|_| step == "*") {
                Some(items) => places.extend(items.iter().enumerate().map(|(row, item)| (format!("{at}/{row}"), item))),
                None => places.extend(value.get(step).map(|field| (format!("{at}/{step}"), field))),
            }
        }
    }
    places.into_iter().filter_map(|(at, value)| Some((at, value.as_str()?)))
}

/// Adds the warnings about the resource in the response to a write, if there are any.
///
/// # Errors
/// 500 if the response is no JSON in memory, which is a bug.
pub async fn add(api: &ApiState, schema: &str, mut reply: Reply, deadline: tokio::time::Instant) -> ApiResult<Reply> {
    let (body, reply_index) = (reply.take_body().await?, reply.log_index());
    let found = async {
        // A level that was defined just before, through another node, is not unknown.
        let rows = api.shop.read(Consistency::Local, reply_index, deadline).await?;
        let rules = api.shop.rules()?;
        find(&rules, &rows, schema, &serde_json::from_slice(&body).map_err(Problem::storage)?)
    };
    // The write was applied, so it must not fail because its warnings cannot be found.
    let found = found.await.unwrap_or_default();
    Ok(match body.strip_suffix(b"}").filter(|_| !found.is_empty()) {
        Some(fields) => {
            let added = json!(WarningsField { warnings: found }).to_string();
            reply.with_body([fields, b",", &added.as_bytes()[1..]].concat())
        }
        None => reply.with_body(body),
    })
}
