//! The body of a bulk change: which products, and what happens to them.

use std::collections::BTreeSet;

use agora_api_base::{
    forms::{Form, RuleReader},
    request::query::SEARCH_CHARS_MAX,
    response::problem::ApiResult,
};
use agora_domain::{
    ErrorText,
    catalogue::{
        BulkChange, Category, EDITED_TAGS_MAX, PRICE_CODE_CHARS_MAX, PRODUCT_CATEGORIES_MAX, PriceFormula, Product,
        ProductEdit, ProductGap, ProductStatus,
    },
    document::DocumentId,
    form,
    pricing::{RuleSet, STANDARD_TAX_CLASS},
};
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::Value;

use crate::product_bodies::PROPERTY_CHARS_MAX;

static FORM: Form<BulkBody> = Form::plain();

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "NewBulkChange")]
pub struct BulkBody {
    /// The selected products, unless there is a `filter` or `failed_in`.
    #[serde(default)]
    pub product_ids: Vec<DocumentId<Product>>,
    /// Selects what `GET /products` lists now. `{}` selects all.
    pub filter: Option<BulkFilter>,
    /// Selects the products that have failed in a bulk change of the last 30 days.
    pub failed_in: Option<DocumentId<BulkChange>>,
    /// What happens to each product.
    pub change: ProductEdit,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct BulkFilter {
    /// Empty for all.
    #[serde(default)]
    pub status_in: Vec<ProductStatus>,
    /// A category, with all below it.
    pub category_id: Option<DocumentId<Category>>,
    /// A part of a title, a tag or a SKU code, or a barcode.
    #[schemars(transform = form::name)]
    pub q: Option<String>,
    /// Selects products with few available units.
    #[serde(default)]
    pub low: bool,
    /// Selects the goods that lack this.
    pub lacks: Option<ProductGap>,
}

/// # Errors
/// Those of [`RuleReader::rule`]. Invalid values are reported to `reader`.
pub fn read(reader: &mut RuleReader<'_>, given: &Value, rules: &RuleSet) -> ApiResult<Option<BulkBody>> {
    let Some(mut body) = reader.rule(&FORM, given, &Value::Null)? else { return Ok(None) };
    let mut seen = BTreeSet::new();
    body.product_ids.retain(|id| seen.insert(id.to_string()));
    match (&body.filter, body.product_ids.is_empty()) {
        (None, true) if body.failed_in.is_some() => {}
        _ if body.failed_in.is_some() => {
            reader.wrong("/failed_in", "INVALID", "must not be sent together with another selection")
        }
        (None, true) => reader.wrong("/product_ids", "REQUIRED", "must have at least one product, or send a filter"),
        (Some(_), false) => reader.wrong("/filter", "INVALID", "must not be sent together with product_ids"),
        _ => {}
    }
    if let Some(text) = body.filter.as_ref().and_then(|filter| filter.q.as_deref()) {
        reader.check.label(format_args!("/filter/q"), text, SEARCH_CHARS_MAX);
    }
    check_edit(reader, &body.change, rules);
    Ok(Some(body))
}

fn check_edit(reader: &mut RuleReader<'_>, edit: &ProductEdit, rules: &RuleSet) {
    let lists = [
        ("add_category_ids", edit.add_category_ids.len(), PRODUCT_CATEGORIES_MAX),
        ("remove_category_ids", edit.remove_category_ids.len(), PRODUCT_CATEGORIES_MAX),
        ("add_tags", edit.add_tags.len(), EDITED_TAGS_MAX),
        ("remove_tags", edit.remove_tags.len(), EDITED_TAGS_MAX),
    ];
    for (name, count, max) in lists.into_iter().filter(|(_, count, max)| count > max) {
        let message = ErrorText::new("must have at most {max}, has {count}").with("max", max).with("count", count);
        reader.wrong(format_args!("/change/{name}"), "TOO_MANY", message);
    }
    let has_value = edit.status.is_some() || edit.tax_class.is_some() || edit.price.is_some() || edit.changes_sales();
    if !has_value && edit.manufacturer_id.is_none() && lists.iter().all(|(_, count, _)| *count == 0) {
        reader.wrong("/change", "REQUIRED", "must have at least one field");
    }
    for (name, tags) in [("add_tags", &edit.add_tags), ("remove_tags", &edit.remove_tags)] {
        for (row, tag) in tags.iter().enumerate() {
            reader.check.label(format_args!("/change/{name}/{row}"), tag, PROPERTY_CHARS_MAX);
        }
    }
    if let Some(class) = &edit.tax_class
        && reader.check.label(format_args!("/change/tax_class"), class, PRICE_CODE_CHARS_MAX).is_some()
        && class != STANDARD_TAX_CLASS
        && rules.tax.classes.iter().all(|known| known.code != *class)
    {
        let message = ErrorText::new("{what} does not exist").with("what", format_args!("tax class {class}"));
        reader.wrong("/change/tax_class", "NOT_FOUND", message);
    }
    if let Some(formula) = &edit.price {
        check_formula(reader, "/change/price", formula);
    }
    let Some(sale) = &edit.sale else { return };
    check_formula(reader, "/change/sale/price", &sale.price);
    if let Some((start, _)) = sale.starts_at.zip(sale.ends_at).filter(|(start, end)| start >= end) {
        let message = ErrorText::new("must be after starts_at, {start}").with("start", start);
        reader.wrong("/change/sale/ends_at", "OUT_OF_RANGE", message);
    }
    if edit.remove_sale {
        reader.wrong("/change/remove_sale", "INVALID", "must not be sent together with sale");
    }
}

fn check_formula(reader: &mut RuleReader<'_>, at: &str, formula: &PriceFormula) {
    if [formula.to_minor, formula.by_minor, formula.by_bps].iter().flatten().count() != 1 {
        reader.wrong(at, "INVALID", "must have exactly one of to_minor, by_minor and by_bps");
    }
    if formula.ending_minor.is_some_and(|ending| ending >= formula.step_minor.unwrap_or(1)) {
        reader.wrong(format_args!("{at}/ending_minor"), "INVALID", "must be below step_minor");
    }
}
