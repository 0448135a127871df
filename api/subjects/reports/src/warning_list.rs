//! `/warnings`: the unknown names in the whole shop, also those that an import has stored or whose
//! level or class was removed later.
//!
//! Nothing is stored, so a warning disappears when its cause does. What is paused, archived or off
//! sale has no effect, and is left out.

use std::{collections::BTreeMap, sync::Arc};

use agora_actors::{ReadView, ShopRules};
use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint},
    kinds::NotificationChannel,
    request::headers::Reading,
    response::{
        page::PageView,
        problem::ApiResult,
        typed::Json,
        warnings::{self, HIDDEN_CATEGORY, NameCheck, NameWarning},
    },
    shared::settings::settings_in,
};
use agora_domain::{
    Uid,
    catalogue::ProductStatus,
    country::Country,
    document::{DocumentBody, DocumentId},
    invoices::{ConversionRate, Invoice, InvoiceSettings},
    messages::Medium,
    people::Permission,
    pricing::TaxPolicy,
    time::DAY_MS,
};
use agora_views::ShopTables;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::{Value, json};

/// Maximum number of warnings in the response. The others appear when these are corrected.
const LISTED_MAX: usize = 200;
/// Age from which a table of ZIP codes has missed the changes of a quarter.
const TAX_TABLE_AGE_MS: i64 = 92 * DAY_MS;

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/warnings", Access::Shop, "listWarnings", list)
            .needs(Permission::SettingsRead)
            .about("Lists the unknown levels, tax classes, currencies and countries in what the caller may read."),
    ]
}

#[derive(Serialize, JsonSchema)]
struct ListedWarning {
    #[serde(flatten)]
    warning: NameWarning,
    /// The name of its schema, such as `Promotion`.
    resource: &'static str,
    /// Those of the resource; null for settings.
    id: Option<String>,
    /// Those of the resource; null for settings.
    name: Option<String>,
}

/// A resource: the name of its schema, its id and its content.
type NamingResource = (&'static str, Option<String>, Value);

fn resources_of<T: DocumentBody>(schema: &'static str, rules: &BTreeMap<Uid, Arc<T>>) -> Vec<NamingResource> {
    rules.iter().map(|(id, rule)| (schema, Some(DocumentId::<T>::from(*id).to_string()), json!(**rule))).collect()
}

fn in_rules(call: &Call, rules: &ShopRules, rows: &ReadView) -> ApiResult<Vec<ListedWarning>> {
    let set = rules.pricing.set();
    let mut resources = vec![
        ("Settings", None, json!({"currency": set.currency.as_str()})),
        ("TradeSettings", None, json!(set.trade)),
        ("TaxSettings", None, json!(set.tax)),
        ("StockSettings", None, json!(rules.stock)),
    ];
    resources.extend(resources_of("ShippingTemplate", &set.shipping_templates));
    if call.may(Permission::StockRead) {
        resources.extend(rules.locations.iter().map(|(id, place)| ("Location", Some(id.to_string()), json!(**place))));
    }
    if call.may(Permission::PromotionsRead) {
        resources.extend(resources_of("Promotion", &set.promotions));
        resources.extend(resources_of("FlashSale", &set.flash_sales));
    }
    if call.may(Permission::CatalogRead) {
        resources.extend(resources_of("PriceList", &set.price_lists));
    }
    let mut listed = Vec::new();
    // Only the active channel has the name of its medium as its code.
    if rows.document_by_code::<NotificationChannel>(Medium::Email.as_str())?.is_some()
        && settings_in(rows, &call.api.shop)?.public_url.is_none()
    {
        listed.push(ListedWarning {
            warning: NameWarning::no_public_url(),
            resource: "Settings",
            id: None,
            name: None,
        });
    }
    if let Some(policy) = &set.tax.policy {
        listed.extend(in_tax_tables(policy, rows, call.api.shop.now_ms())?);
    }
    listed.extend(in_invoices(rows)?);
    for (resource, id, content) in resources {
        if content["status"].as_str().is_some_and(|status| status != "ACTIVE") {
            continue;
        }
        let name = content["name"].as_str().or(content["code"].as_str()).map(str::to_owned);
        // A merchant can want a promotion for a hidden category, so that is no task.
        let found =
            warnings::find(rules, rows, resource, &content)?.into_iter().filter(|one| one.code != HIDDEN_CATEGORY);
        listed.extend(found.map(|warning| ListedWarning { warning, resource, id: id.clone(), name: name.clone() }));
    }
    Ok(listed)
}

/// Warns until there is a recent rate for the day of the latest invoice that lacks one.
fn in_invoices(rows: &ReadView) -> ApiResult<Option<ListedWarning>> {
    let latest = rows.document_ids::<Invoice>(Invoice::WITHOUT_RATE, None, true).next().transpose()?;
    let Some(document) = latest.map_or(Ok(None), |id| rows.document::<Invoice>(id))? else { return Ok(None) };
    let Invoice { currency, seller, issued_on, .. } = document.read::<Invoice>()?;

    let settings: InvoiceSettings = rows.content(InvoiceSettings::KIND.only_id())?.unwrap_or_default();
    let rates = settings.exchange_rates.as_deref().unwrap_or_default();
    let rate = ConversionRate::find(rates, currency, &seller.country, &issued_on);
    let has_rate = rate.is_some_and(|rate| rate.is_recent_on(&issued_on));
    let warning = (settings.enabled && !has_rate).then(|| NameWarning::no_exchange_rate(currency.to_string()));
    Ok(warning.map(|warning| ListedWarning { warning, resource: "InvoiceSettings", id: None, name: None }))
}

/// Returns one warning with the states in which the shop collects tax by an old table.
fn in_tax_tables(policy: &TaxPolicy, rows: &ReadView, now_ms: i64) -> ApiResult<Option<ListedWarning>> {
    let mut old = Vec::new();
    for names in Country::of("US").into_iter().flat_map(|country| &country.regions) {
        let region = format!("US-{}", names[0]);
        let is_used = policy.registrations_at(now_ms).any(|one| one.place == region || one.place == "US");
        if is_used && rows.postcode_import_time(&region)?.is_some_and(|time| now_ms - time.ms() > TAX_TABLE_AGE_MS) {
            old.push(region);
        }
    }

    let warning = (!old.is_empty()).then(|| NameWarning::old_tax_table(old.join(", ")));
    Ok(warning.map(|warning| ListedWarning { warning, resource: "TaxSettings", id: None, name: None }))
}

fn in_catalogue<'a>(tables: &'a ShopTables, rules: &'a ShopRules) -> impl Iterator<Item = ListedWarning> + 'a {
    let products = tables.products.iter().filter(|product| product.status != ProductStatus::Archived);
    let classes = products.filter_map(|product| {
        let class = product.tax_class.as_deref().filter(|class| NameCheck::TaxClass.is_unknown(rules, class))?;
        let warning = NameCheck::TaxClass.warning("/tax_class", class);
        Some(ListedWarning {
            warning,
            resource: "Product",
            id: Some(product.id_text()),
            name: Some(product.title.clone()),
        })
    });
    let skus = tables.skus.with_unknown_currency();
    classes.chain(skus.map(|(id, sku)| ListedWarning {
        warning: NameCheck::CurrencyCode.warning("/price/currency", sku.terms.price.currency.as_str()),
        resource: "Sku",
        id: Some(id.to_string()),
        name: Some(sku.terms.name.clone()),
    }))
}

/// Returns one warning for each product that ships without a weight.
fn in_weights(tables: &ShopTables, rows: &ReadView) -> ApiResult<Vec<ListedWarning>> {
    let mut listed = Vec::new();
    for product in tables.products.iter().filter(|product| product.status == ProductStatus::Active) {
        let variants = product.variants.iter().enumerate();
        let unweighed = variants.filter(|(_, variant)| !variant.has_weight && !variant.handling.needs_no_shipping);
        let unweighed: Vec<_> = unweighed.map(|(at, variant)| (at, variant.sku)).collect();
        let Some(warning) = warnings::no_weight(rows, &unweighed)? else { continue };

        let name = Some(product.title.clone());
        listed.push(ListedWarning { warning, resource: "Product", id: Some(product.id_text()), name });
        if listed.len() > LISTED_MAX {
            break;
        }
    }
    Ok(listed)
}

fn in_customers<'a>(tables: &'a ShopTables, rules: &'a ShopRules) -> impl Iterator<Item = ListedWarning> + 'a {
    tables.customers.with_level().filter_map(|(id, customer)| {
        let level = customer.assigned_level.as_deref().filter(|level| NameCheck::Level.is_unknown(rules, level))?;
        let warning = NameCheck::Level.warning("/assigned_level", level);
        Some(ListedWarning {
            warning,
            resource: "Customer",
            id: Some(id.to_string()),
            name: Some(customer.name.to_string()),
        })
    })
}

async fn list(call: Call) -> ApiResult<Json<PageView<ListedWarning>>> {
    let rows = call.view(Reading::Many).await?;
    let rules = call.api.shop.rules()?;
    let mut data = in_rules(&call, &rules, &rows)?;
    let (has_catalogue, has_customers) = (call.may(Permission::CatalogRead), call.may(Permission::CustomersRead));
    let needs_weights = has_catalogue && warnings::charges_by_weight(&rules);
    let index = rows.index();
    let staleness = rows.staleness();
    let read = move |tables: &ShopTables| -> ApiResult<Vec<ListedWarning>> {
        // They come last, because one import can cause thousands.
        let weights = if needs_weights { in_weights(tables, &rows)? } else { Vec::new() };
        let catalogue = has_catalogue.then(|| in_catalogue(tables, &rules)).into_iter().flatten();
        let customers = has_customers.then(|| in_customers(tables, &rules)).into_iter().flatten();
        Ok(catalogue.chain(customers).chain(weights).take(LISTED_MAX + 1).collect())
    };
    let (more, as_of_index) = call.tables(index, read).await?;
    data.extend(more?);
    let has_more = data.len() > LISTED_MAX;
    data.truncate(LISTED_MAX);
    let body = PageView { data, has_more, next_cursor: None, as_of_index };
    Ok(Json::new(&body).read_at(as_of_index, staleness))
}
