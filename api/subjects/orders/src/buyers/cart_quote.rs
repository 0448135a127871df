//! The SKUs and prices of a cart, as the client of a request may see them.

use agora_actors::{CartQuote, ReadView};
use agora_api_base::{
    endpoint::Call,
    response::problem::{ApiResult, Problem},
};
use agora_domain::{Sku, SkuId, buyers::Cart, id::PrefixedId};

pub fn find_sku(view: &ReadView, id: SkuId) -> ApiResult<Sku> {
    view.sku(id)?.ok_or_else(|| Problem::not_found(SkuId::KIND, id.to_string()))
}

pub fn is_for_sale(call: &Call, view: &ReadView, sku: &Sku) -> ApiResult<bool> {
    view.is_for_sale(sku, call.caller.is_buyer()).map_err(Problem::storage)
}

pub fn quote_cart(call: &Call, view: &ReadView, cart: &Cart) -> ApiResult<CartQuote> {
    call.api.shop.quote_cart(view, cart, call.caller.is_buyer()).map_err(Problem::storage)
}
