//! The permission for the stock with which a new variant begins.

use agora_actors::Consistency;
use agora_domain::{
    catalogue::{ProductFields, RequestedSku},
    people::Permission,
};

use crate::{
    access::identity::read,
    endpoint::Call,
    response::problem::{ApiResult, Code, Problem},
};

/// # Errors
/// 403 if the product creates stock, and the shop allows that only with `stock:write`.
pub async fn check_opening_stock(call: &Call, fields: &ProductFields) -> ApiResult<()> {
    let mut skus = fields.variants.iter().flatten().map(|variant| &variant.sku);
    if call.may(Permission::StockWrite) || !skus.any(|sku| matches!(sku, RequestedSku::New { on_hand_units: 1.., .. }))
    {
        return Ok(());
    }
    let view = read(&call.api, Consistency::Linearizable, None).await?;
    let is_needed = call.api.shop.rules()?.stock.opening_stock_needs_permission;
    if !is_needed || call.is_retry(&view)? {
        return Ok(());
    }
    Err(Problem::new(Code::Forbidden, "on_hand needs the permission stock:write: omit it, and receive the goods later"))
}
