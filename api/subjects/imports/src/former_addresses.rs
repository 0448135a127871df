//! The former addresses of products and categories, as the redirects that another shop needs for them.

use std::collections::BTreeMap;

use agora_actors::ReadView;
use agora_api_base::{kinds::Redirect, response::problem::ApiResult};
use agora_domain::{
    catalogue::{Category, Product, slug_of},
    document::ListKey,
    id::PrefixedId,
};

/// Returns the targets by [`Redirect::from`], without the addresses for which a redirect is stored.
/// The caller must run on a thread of its own.
///
/// # Errors
/// 500 when the rows cannot be read.
pub fn former_addresses(rows: &ReadView) -> ApiResult<BTreeMap<String, String>> {
    let mut all = Vec::new();
    for (slug, id) in rows.old_slugs()? {
        if rows.document_by_code::<Product>(&slug)?.is_none()
            && let Some(product) = rows.content::<Product>(id.uid())?
        {
            all.push(Redirect::new(&format!("/p/{slug}"), &format!("/p/{}", product.slug)));
        }
    }
    // Former names are not stored. Only a category that has changed can have one.
    for id in rows.document_ids::<Category>(ListKey::ALL, None, false) {
        let Some(document) = rows.document(id?)?.filter(|document| document.version > 1) else { continue };
        let category: Category = document.read()?;
        let parent = category.parent_id.map(|id| rows.content::<Category>(id.uid())).transpose()?.flatten();
        let above = parent.map(|parent| slug_of(&parent.name) + "/").unwrap_or_default();
        let name = slug_of(&category.name);
        // Its id in the other shop is not known, and this form of address needs none.
        let to = format!("/product-category/{}{name}", above.trim_start_matches('/'));
        all.extend((!name.is_empty()).then(|| Redirect::new(&format!("/c/{}", document.id), &to)));
    }
    let mut targets = BTreeMap::new();
    for Redirect { from, to } in all {
        if rows.document_by_code::<Redirect>(&from)?.is_none() {
            targets.insert(from, to);
        }
    }
    Ok(targets)
}
