//! Finds products by their external id. Unlike other objects, several products can have the same.

use std::collections::BTreeSet;

use agora_domain::{Uid, annotation::AnnotatedKind, catalogue::Product};
use agora_views::{ShopTables, ViewExtent};

use crate::{endpoint::Call, response::problem::ApiResult};

/// Maximum number of products that one external id finds in the tables.
const PRODUCTS_MAX: usize = 1_000;

/// Returns the products with an external id, oldest first. The tables should contain `index`.
///
/// # Errors
/// Those of [`Call::tables_in`], and storage errors.
pub async fn products_with(call: &Call, index: u64, external_id: &str) -> ApiResult<Vec<Uid>> {
    let wanted = external_id.to_owned();
    let read = move |tables: &ShopTables| -> BTreeSet<Uid> {
        tables.products.with_external_id(&wanted).take(PRODUCTS_MAX).collect()
    };
    let (mut candidates, _) = call.tables_in(ViewExtent::Catalogue, index, read).await?;
    // The tables may lag behind: they can lack the newest owner, and still have a former one.
    let rows = call.api.shop.read_local()?;
    candidates.extend(rows.by_external_id(AnnotatedKind::Product, external_id)?);
    let mut found = Vec::new();
    for id in candidates {
        if rows.content::<Product>(id)?.is_some_and(|product| product.external_id.as_deref() == Some(external_id)) {
            found.push(id);
        }
    }
    Ok(found)
}
