//! `POST /products/{product_id}/duplicate`: a draft like another product, with SKUs of its own.

use std::collections::BTreeSet;

use agora_actors::{Consistency, ReadView};
use agora_api_base::{
    documents,
    endpoint::{Call, Endpoint, OptionalValid, Valid},
    request::{
        as_sent::SentRequest,
        checked_body::{ValidFields, apply},
        inputs::{Label, Omittable},
    },
    response::{
        problem::{ApiResult, Problem},
        typed::Created,
    },
};
use agora_domain::{
    AUDIT_LEVEL,
    catalogue::{PRODUCT_TEXTS, Product, ProductFields, RequestedSku, RequestedVariant},
    command::{CODE_CHARS_MAX, NAME_CHARS_MAX},
    document::{CodedRefusal, DocumentId},
    id::PrefixedId,
    people::Permission,
};
use http::Method;
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::json;

use crate::{product_view::ProductView, products::created};

/// The highest number that is appended to a code.
const COPIES_MAX: usize = 1_000;
/// The fields that a copy does not inherit as they are.
const NOT_COPIED: [&str; 7] =
    ["slug", "status", "external_id", "variants", "paused_variants", "matched_category_ids", "next_matches"];

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::write(Method::POST, "/api/v2/products/{product_id}/duplicate", "duplicateProduct", duplicate)
            .needs(Permission::CatalogWrite)
            .about("Creates a draft like a product, with new SKUs that have no stock, barcodes or sale prices."),
    ]
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct ProductCopy {
    /// Default: that of the original.
    #[serde(default)]
    title: Omittable<Label<NAME_CHARS_MAX>>,
}

async fn duplicate(
    call: Call,
    id: DocumentId<Product>,
    Valid(given): OptionalValid<ProductCopy>,
) -> ApiResult<Created<ProductView>> {
    let title = given.title;
    call.require_level(AUDIT_LEVEL)?;
    let rows = call.api.shop.read(Consistency::Linearizable, None, call.deadline).await?;
    let sent = SentRequest::find(&call, &rows, None, &json!({"id": id, "title": title}))?;
    let written = if let Some(written) = sent.answer()? {
        written
    } else {
        let mut fields = copy_of(&rows, &documents::find(&rows, id)?.read()?)?;
        let keeps_title = title.is_none() || title == fields.title;
        for language in call.api.storable_languages() {
            let Some(mut translation) = rows.translation(id.uid(), language)? else { continue };
            // Buyers would otherwise see the original's title in this language.
            translation.name = translation.name.filter(|_| keeps_title);
            for text in PRODUCT_TEXTS.iter().filter(|text| text.stands_for.is_some()) {
                text.translated.set(&mut translation, None);
            }
            fields.translations.push(translation);
        }
        drop(rows);
        let copy = ProductFields { title: title.or(fields.title), ..fields };
        call.write_under(sent.key, copy.creation()).await?
    };
    created(&written)
}

fn copy_of(rows: &ReadView, product: &Product) -> ApiResult<ProductFields> {
    let mut content = json!(product);
    if let Some(fields) = content.as_object_mut() {
        fields.retain(|name, _| !NOT_COPIED.contains(&name.as_str()));
    }
    let fields: ProductFields = serde_json::from_value(content).map_err(Problem::storage)?;
    let (mut variants, mut codes) = (Vec::new(), BTreeSet::new());
    for (variant, sku) in product.variants.iter().zip(rows.skus_of(product)?) {
        let code = free_code(rows, &sku.terms.code, &mut codes)?;
        variants.push(RequestedVariant {
            barcode: None,
            fields: (&variant.fields).into(),
            content: variant.content.clone().map(Some),
            content_base: variant.content_base.clone().map(Some),
            counts_stock: variant.counts_stock,
            needs_shipping: variant.needs_shipping,
            can_backorder: variant.can_backorder,
            gift_card: variant.gift_card.then_some(true),
            sellable: Some(sku.terms.sellable || product.paused_skus().any(|paused| paused == sku.id)),
            ..RequestedVariant::like(variant, RequestedSku::New { code, price: sku.terms.price, on_hand_units: 0 })
        });
    }
    Ok(ProductFields { variants: Some(variants), ..fields })
}

/// Returns a code with a number after it that neither a SKU nor `chosen` has, and adds it to `chosen`.
fn free_code(rows: &ReadView, code: &str, chosen: &mut BTreeSet<String>) -> ApiResult<String> {
    for number in 2..=COPIES_MAX {
        let end = format!("-{number}");
        let copy: String = code.chars().take(CODE_CHARS_MAX - end.len()).chain(end.chars()).collect();
        if rows.sku_by_code(&copy)?.is_none() && chosen.insert(copy.clone()) {
            return Ok(copy);
        }
    }
    Err(Box::new(Problem::from(&CodedRefusal::limit(format!("the number of copies of {code}"), COPIES_MAX))))
}
