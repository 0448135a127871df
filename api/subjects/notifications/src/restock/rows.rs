//! The SKUs that buyers wait for, and whether they can be ordered.

use agora_actors::{GuestPricing, ListedVariant, ReadView};
use agora_api_base::{kinds::RestockRequest, response::problem::ApiResult, state::ApiState};
use agora_domain::{
    SkuId,
    catalogue::{Product, ProductStatus},
    id::PrefixedId,
};

/// Returns the first SKU after this one for which somebody waits.
pub fn next_awaited(view: &ReadView, after: Option<SkuId>) -> ApiResult<Option<SkuId>> {
    let (from, to) = RestockRequest::waiting_after(after);
    let Some(id) = view.document_ids_between::<RestockRequest>(from, to).next().transpose()? else { return Ok(None) };
    Ok(view.content::<RestockRequest>(id)?.map(|request| request.sku_id))
}

/// Returns the units that guests can order, as the product's page and the checkout count them. `None`
/// if the SKU is not offered to them.
pub fn orderable_units(api: &ApiState, view: &ReadView, id: SkuId) -> ApiResult<Option<u64>> {
    let rules = api.shop.rules()?;
    let product = view.product_of(id)?.map_or(Ok(None), |product| view.content::<Product>(product.uid()))?;
    let is_selling = rules.checkout.public_checkout && rules.opening.is_open();
    let product = product.filter(|product| product.status == ProductStatus::Active && is_selling);
    let (Some(product), Some(sku)) = (product, view.sku(id)?) else { return Ok(None) };
    let Some(variant) = product.variants.iter().find(|variant| variant.sku_id == id) else { return Ok(None) };
    let pricing = GuestPricing::new(rules, view, api.shop.now_ms())?;
    let offer = pricing.offer(view, &ListedVariant::new(variant, &sku), &pricing.categories(view, &product)?)?;
    Ok(offer.is_for_sale.then_some(offer.units))
}
