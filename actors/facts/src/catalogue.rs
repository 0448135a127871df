//! The present products and categories as Parquet files, which readers join to the published facts.

use std::io::Write;

use agora_actors::ReadView;
use agora_domain::{
    catalogue::{Category, Product},
    document::{DocumentBody, DocumentId, ListKey},
    id::{PrefixedId, SkuId, Uid},
};

use crate::{
    error::FactError,
    publish::{
        PublishedField::{self, Ids, Text},
        text, write_table,
    },
};

/// Number of SKUs that are read at a time.
const PAGE_SKUS: usize = 1_000;

struct PublishedSku {
    id: SkuId,
    code: String,
    name: String,
    product: Option<PublishedProduct>,
}

#[derive(Clone)]
struct PublishedProduct {
    id: DocumentId<Product>,
    title: String,
    first_category: Option<DocumentId<Category>>,
}

struct PublishedCategory {
    id: DocumentId<Category>,
    category: Category,
    /// The category and those above it.
    path: Vec<Uid>,
}

const OF_SKUS: &[(&str, PublishedField<PublishedSku>)] = &[
    ("sku_id", Text(|sku: &PublishedSku| Some(sku.id.to_string()))),
    ("sku_code", Text(|sku: &PublishedSku| Some(sku.code.clone()))),
    ("sku_name", Text(|sku: &PublishedSku| Some(sku.name.clone()))),
    ("product_id", Text(|sku: &PublishedSku| Some(sku.product.as_ref()?.id.to_string()))),
    ("product_title", Text(|sku: &PublishedSku| Some(sku.product.as_ref()?.title.clone()))),
    ("category_id", Text(|sku: &PublishedSku| text(sku.product.as_ref()?.first_category))),
];
const OF_CATEGORIES: &[(&str, PublishedField<PublishedCategory>)] = &[
    ("category_id", Text(|row: &PublishedCategory| Some(row.id.to_string()))),
    ("category_name", Text(|row: &PublishedCategory| Some(row.category.name.clone()))),
    ("parent_id", Text(|row: &PublishedCategory| text(row.category.parent_id))),
    ("path_ids", Ids(Category::KIND.id_prefix, |row: &PublishedCategory| &row.path)),
];

#[allow(clippy::needless_pass_by_value, reason = "it is an argument of `map_err`")]
fn unreadable(error: agora_storage::Error) -> FactError {
    FactError::Unreadable(error.to_string())
}

/// Writes one row for each SKU, and returns their number.
///
/// # Errors
/// See [`FactError`].
pub fn write_products(rows: &ReadView, out: &mut (dyn Write + Send)) -> Result<u64, FactError> {
    write_table(OF_SKUS, out, |add| {
        // The SKUs of a product mostly follow each other.
        let (mut after, mut product) = (None, None::<PublishedProduct>);
        loop {
            let page = rows.skus(after, PAGE_SKUS).map_err(unreadable)?;
            for sku in &page.items {
                let owner = rows.product_of(sku.id).map_err(unreadable)?;
                let owner = owner.or(rows.former_product_of(sku.id).map_err(unreadable)?);
                if owner != product.as_ref().map(|last| last.id) {
                    let stored = owner.map_or(Ok(None), |id| rows.content::<Product>(id.uid())).map_err(unreadable)?;
                    product = owner.zip(stored).map(|(id, stored)| PublishedProduct {
                        id,
                        first_category: stored.all_categories().first().copied(),
                        title: stored.title,
                    });
                }
                let (code, name) = (sku.terms.code.clone(), sku.terms.name.clone());
                if add(PublishedSku { id: sku.id, code, name, product: product.clone() }).is_break() {
                    return Ok(());
                }
            }
            after = page.items.last().map(|sku| sku.id);
            if !page.more || after.is_none() {
                return Ok(());
            }
        }
    })
}

/// Writes one row for each category, and returns their number.
///
/// # Errors
/// See [`FactError`].
pub fn write_categories(rows: &ReadView, out: &mut (dyn Write + Send)) -> Result<u64, FactError> {
    write_table(OF_CATEGORIES, out, |add| {
        for id in rows.document_ids::<Category>(ListKey::ALL, None, false) {
            let id = id.map_err(unreadable)?;
            let Some(category) = rows.content::<Category>(id.uid()).map_err(unreadable)? else { continue };
            let path = rows.with_ancestors(&[id]).map_err(unreadable)?;
            if add(PublishedCategory { id, category, path }).is_break() {
                break;
            }
        }
        Ok(())
    })
}
