//! The body of a bulk change: which products, and what happens to them.

use std::collections::BTreeSet;

use agora_api_base::{
    documents::forms::{
        form::{FieldType, FormField, currency, flag, optional, required, several},
        reader::RuleReader,
    },
    request::query::SEARCH_CHARS_MAX,
    response::problem::{ApiResult, Problem},
};
use agora_domain::{
    catalogue::{
        BulkChange, Category, PRICE_CODE_CHARS_MAX, PRODUCT_CATEGORIES_MAX, PriceFormula, Product, ProductEdit,
        ProductStatus,
    },
    document::DocumentId,
    money::AMOUNT_MINOR_MAX,
    pricing::{RuleSet, STANDARD_TAX_CLASS},
};
use serde::Deserialize;
use serde_json::Value;

use crate::product_bodies::PROPERTY_CHARS_MAX;

const STATUSES: &[&str] = &["DRAFT", "ACTIVE", "ARCHIVED"];
/// Maximum number of tags that one change adds, and that it removes.
const EDITED_TAGS_MAX: usize = 10;

#[derive(Deserialize)]
pub struct BulkBody {
    pub product_ids: Vec<DocumentId<Product>>,
    pub filter: Option<BulkFilter>,
    pub failed_in: Option<DocumentId<BulkChange>>,
    pub change: ProductEdit,
}

#[derive(Deserialize)]
pub struct BulkFilter {
    pub status_in: Vec<ProductStatus>,
    pub category_id: Option<DocumentId<Category>>,
    pub q: Option<String>,
    pub low: bool,
}

pub fn fields() -> Vec<FormField> {
    let filter = vec![
        several("status_in", FieldType::Choice(STATUSES)).about("Empty for all."),
        optional("category_id", FieldType::document::<Category>()).about("A category, with all below it."),
        optional("q", FieldType::Name).about("A part of a title, a tag or a SKU code, or a barcode."),
        flag("low").about("Selects products with few available units."),
    ];
    vec![
        several("product_ids", FieldType::document::<Product>())
            .about("The selected products, unless there is a `filter` or `failed_in`."),
        optional("filter", FieldType::Object(filter))
            .about("Selects what `GET /products` lists now. `{}` selects all."),
        optional("failed_in", FieldType::document::<BulkChange>())
            .about("Selects the products that have failed in a bulk change of the last 30 days."),
        required("change", FieldType::Object(edit_fields())).about("What happens to each product."),
    ]
}

pub fn edit_fields() -> Vec<FormField> {
    let categories = |name| several(name, FieldType::document::<Category>()).items(0..=PRODUCT_CATEGORIES_MAX);
    let tags = |name| several(name, FieldType::Name).items(0..=EDITED_TAGS_MAX);
    let sale = vec![
        required("price", formula()).about("Computes the sale price from the variant's own price."),
        optional("starts_at", FieldType::Start).about("Default: at once."),
        optional("ends_at", FieldType::End).about("Default: never."),
    ];
    vec![
        optional("status", FieldType::Choice(STATUSES)).about("The new status. Products are archived, not deleted."),
        categories("add_category_ids").about("Categories that each product joins."),
        categories("remove_category_ids").about("Categories that each product leaves."),
        tags("add_tags").about("Tags that each product gets."),
        tags("remove_tags").about("Tags that each product loses."),
        optional("tax_class", FieldType::Line(STANDARD_TAX_CLASS)).about("A class of `/config/tax`, or `standard`."),
        optional("price", formula()).about("Computes the new price of each variant from its present one."),
        optional("sale", FieldType::Object(sale))
            .about("Replaces the sale of each variant, after any change of its price."),
        flag("remove_sale").about("Removes the sale of each variant."),
        currency(),
    ]
}

fn formula() -> FieldType {
    FieldType::Object(vec![
        optional("to_minor", FieldType::POSITIVE_AMOUNT)
            .about("This price. Give one of `to_minor`, `by_minor` and `by_bps`."),
        optional("by_minor", FieldType::Whole(-AMOUNT_MINOR_MAX..=AMOUNT_MINOR_MAX)).about("Adds this amount."),
        optional("by_bps", FieldType::Whole(-9_999..=100_000)).about("Adds this share: -2000 is 20% less."),
        optional("step_minor", FieldType::POSITIVE_AMOUNT).about("Rounds to the nearest multiple of this amount."),
        optional("ending_minor", FieldType::PRICE).about("Shifts the multiples: 99 with a step of 100 gives 19.99."),
    ])
}

/// # Errors
/// Those of [`RuleReader::object`]. Invalid values are reported to `reader`.
pub fn read(reader: &mut RuleReader<'_>, given: &Value, rules: &RuleSet) -> ApiResult<Option<BulkBody>> {
    let content = reader.object("", &fields(), given, &Value::Null)?;
    if reader.check.has_errors() {
        return Ok(None);
    }
    let mut body: BulkBody = serde_json::from_value(content).map_err(Problem::storage)?;
    let mut seen = BTreeSet::new();
    body.product_ids.retain(|id| seen.insert(id.to_string()));
    match (&body.filter, body.product_ids.is_empty()) {
        (None, true) if body.failed_in.is_some() => {}
        _ if body.failed_in.is_some() => {
            reader.wrong("/failed_in", "INVALID", format_args!("must not be sent together with another selection"))
        }
        (None, true) => {
            reader.wrong("/product_ids", "REQUIRED", format_args!("must have at least one product, or send a filter"))
        }
        (Some(_), false) => {
            reader.wrong("/filter", "INVALID", format_args!("must not be sent together with product_ids"))
        }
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
        reader.wrong(format_args!("/change/{name}"), "TOO_MANY", format_args!("must have at most {max}, has {count}"));
    }
    let has_value = edit.status.is_some() || edit.tax_class.is_some() || edit.price.is_some() || edit.changes_sales();
    if !has_value && lists.iter().all(|(_, count, _)| *count == 0) {
        reader.wrong("/change", "REQUIRED", format_args!("must have at least one field"));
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
        reader.wrong("/change/tax_class", "NOT_FOUND", format_args!("tax class {class} does not exist"));
    }
    if let Some(formula) = &edit.price {
        check_formula(reader, "/change/price", formula);
    }
    let Some(sale) = &edit.sale else { return };
    check_formula(reader, "/change/sale/price", &sale.price);
    if let Some((start, _)) = sale.starts_at.zip(sale.ends_at).filter(|(start, end)| start >= end) {
        reader.wrong("/change/sale/ends_at", "OUT_OF_RANGE", format_args!("must be after starts_at, {start}"));
    }
    if edit.remove_sale {
        reader.wrong("/change/remove_sale", "INVALID", format_args!("must not be sent together with sale"));
    }
}

fn check_formula(reader: &mut RuleReader<'_>, at: &str, formula: &PriceFormula) {
    if [formula.to_minor, formula.by_minor, formula.by_bps].iter().flatten().count() != 1 {
        reader.wrong(at, "INVALID", format_args!("must have exactly one of to_minor, by_minor and by_bps"));
    }
    if formula.ending_minor.is_some_and(|ending| ending >= formula.step_minor.unwrap_or(1)) {
        reader.wrong(format_args!("{at}/ending_minor"), "INVALID", format_args!("must be below step_minor"));
    }
}
