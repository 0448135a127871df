//! SKUs, products and price lists with `as_of`.

use agora_actors::read::ShopPast;
use agora_api_base::{
    documents::{self, DocumentView, path_id},
    endpoint::Call,
    request::as_of::not_yet,
    response::problem::{ApiResult, Problem},
    shared::sku_view::SkuView,
};
use agora_domain::{
    Document, SkuId,
    catalogue::{PriceList, Product},
    document::{DocumentBody, DocumentId},
    id::PrefixedId,
};
use serde_json::{Value, json};

use crate::product_view::ProductView;

pub fn sku(call: &Call, past: &mut ShopPast<'_>) -> ApiResult<Value> {
    let id = call.id::<SkuId>("sku_id")?;
    let sku = past.rows().sku(id)?.ok_or_else(|| Problem::not_found(SkuId::KIND, id.to_string()))?;
    let then = past.terms(&sku)?.ok_or_else(|| not_yet(SkuId::KIND, id, past))?;
    Ok(json!(SkuView::new(&then, sku.index.min(past.index()))))
}

pub fn price_list(call: &Call, past: &mut ShopPast<'_>) -> ApiResult<Value> {
    let list = earlier::<PriceList>(past, documents::find(past.rows(), path_id::<PriceList>(call)?)?)?;
    Ok(json!(DocumentView::<PriceList>::new(&list, list.index)?))
}

pub fn product(past: &mut ShopPast<'_>, present: Document) -> ApiResult<Value> {
    let document = earlier::<Product>(past, present)?;
    Ok(json!(ProductView::earlier(past, &document)?))
}

fn earlier<T: DocumentBody>(past: &ShopPast<'_>, present: Document) -> ApiResult<Document> {
    let id = DocumentId::<T>::from(present.id);
    past.document(present)?.ok_or_else(|| not_yet(T::KIND.name, id, past))
}
