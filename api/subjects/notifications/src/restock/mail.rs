//! The e-mail of `stock.back`. Its `about_id` is the SKU, and its `detail` the request.

use agora_actors::ReadView;
use agora_api_base::{
    kinds::{Notification, RestockAction, RestockRequest, RestockStatus},
    response::problem::ApiResult,
    state::ApiState,
};
use agora_domain::{
    Document, SkuId, Uid,
    buyers::Customer,
    document::{DocumentId, DocumentRequest},
    id::PrefixedId,
    shop::ShopLanguage,
};

use super::rows::orderable_units;
use crate::templates::Variables;

const TOKEN_PURPOSE: &str = "restock requests";

fn sku_of(message: &Notification) -> Option<SkuId> {
    SkuId::parse_prefixed(message.about_id.as_deref()?).ok()
}

fn request_of(view: &ReadView, message: &Notification) -> ApiResult<Option<(Document, RestockRequest)>> {
    let id = message.detail.as_deref().and_then(|id| DocumentId::<RestockRequest>::parse_prefixed(id).ok());
    let Some(document) = id.map_or(Ok(None), |id| view.document(id))? else { return Ok(None) };
    let request = document.read()?;
    Ok(Some((document, request)))
}

/// The link has the product's id, which outlasts a change of its slug.
pub fn variables(view: &ReadView, message: &Notification, language: ShopLanguage) -> ApiResult<Option<Variables>> {
    let Some(id) = sku_of(message) else { return Ok(None) };
    let (Some(product), Some(sku)) = (view.product_of(id)?, view.sku(id)?) else { return Ok(None) };
    let link = Some(format!("/p/{product}?sku={id}&lang={}", language.code()));
    let mut name = sku.terms.name.clone();
    view.translate_name(id, &mut name, language)?;
    Ok(Some(Variables { link, product: name, ..Variables::default() }))
}

/// Returns the reason why the e-mail must not be sent now.
pub fn obstacle(api: &ApiState, view: &ReadView, message: &Notification) -> ApiResult<Option<&'static str>> {
    if request_of(view, message)?.is_some_and(|(_, request)| request.status == RestockStatus::Withdrawn) {
        return Ok(Some("its request was withdrawn"));
    }
    let units = sku_of(message).map_or(Ok(None), |sku| orderable_units(api, view, sku))?;
    Ok((units.unwrap_or(0) == 0).then_some("the product is sold out again"))
}

/// Returns the change that lets the request of a dropped e-mail wait again, unless a newer one does.
pub fn reopening(view: &ReadView, message: &Notification) -> ApiResult<Option<DocumentRequest>> {
    let Some((document, request)) = request_of(view, message)? else { return Ok(None) };
    let is_owed = request.status == RestockStatus::Notified
        && message.resend_of.is_none()
        && view.document_by_code::<RestockRequest>(&request.code)?.is_none();
    Ok(is_owed.then(|| RestockAction::Reopen.on(document.id, None)))
}

/// Returns the link with which the owner of an address withdraws all its requests.
pub fn stop_link(api: &ApiState, address: &str, language: ShopLanguage) -> String {
    let token = stop_token(api, address);
    format!("/account?lang={}#stop={token}", language.code())
}

pub(super) fn stop_token(api: &ApiState, address: &str) -> String {
    api.tokens.link_token(TOKEN_PURPOSE, Customer::mailbox_id(address))
}

/// Returns the mailbox of the token in a [`stop_link`].
pub(super) fn mailbox_in(api: &ApiState, token: &str) -> Option<Uid> {
    api.tokens.linked_id(TOKEN_PURPOSE, token)
}
