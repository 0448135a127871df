//! Checks the own fields of products, variants and categories. `id` is `None` for a new object.

use agora_api_base::{endpoint::Call, response::problem::ApiResult, shared::own_fields::check_values};
use agora_domain::{
    Uid,
    catalogue::{Category, Product, ProductFields, RequestedSku},
    fields::{FieldOwner, GivenValues},
};

pub async fn check_product(call: &Call, id: Option<Uid>, given: &ProductFields) -> ApiResult<()> {
    if !given.has_own_fields() {
        return Ok(());
    }

    check_values(call, &|all, rows, check| {
        let product = id.map_or(Ok(None), |id| rows.content::<Product>(id))?.unwrap_or_default();
        all.merge(check, "/fields", FieldOwner::Product, false, &given.fields, &product.fields);

        for (row, variant) in given.variants.iter().flatten().enumerate() {
            let old = match variant.sku {
                RequestedSku::Existing { id, .. } => product.variants.iter().find(|old| old.sku_id == id),
                RequestedSku::New { .. } => None,
            };
            let stored = old.map(|old| old.fields.clone()).unwrap_or_default();
            all.merge(check, &format!("/variants/{row}/fields"), FieldOwner::Variant, false, &variant.fields, &stored);
        }
        Ok(())
    })
    .await
}

pub async fn check_category(call: &Call, id: Option<Uid>, given: &GivenValues) -> ApiResult<()> {
    if given.is_empty() {
        return Ok(());
    }

    check_values(call, &|all, rows, check| {
        let category = id.map_or(Ok(None), |id| rows.content::<Category>(id))?;
        let stored = category.map(|category| category.fields).unwrap_or_default();
        all.merge(check, "/fields", FieldOwner::Category, false, given, &stored);
        Ok(())
    })
    .await
}
