//! The e-mail of `stock.confirm`. It names no product, and its link confirms all requests of a mailbox,
//! so a stranger can cause only one a day.

use agora_actors::ReadView;
use agora_api_base::{
    kinds::{Notification, RestockRequest, RestockStatus, Scene},
    request::seal::{number, seal},
    response::problem::ApiResult,
    state::ApiState,
};
use agora_domain::{Uid, buyers::Customer, messages::Medium, shop::ShopLanguage, time::DAY_MS};

use crate::templates::Variables;

const TOKEN_PURPOSE: &str = "restock confirmation";
const TOKEN_BYTES: usize = 16 + 8;
/// Lifetime of a link, in milliseconds. It outlasts the last request of its day.
const LINK_MS: i64 = RestockRequest::UNCONFIRMED_MS + DAY_MS;

/// Returns the e-mail for a request, unless its mailbox has had one today and has not used it. `known`
/// has the mailbox's requests, the newest first.
pub(super) fn mail_for(
    api: &ApiState,
    view: &ReadView,
    request: &RestockRequest,
    known: &[(Uid, RestockRequest)],
) -> ApiResult<Option<Notification>> {
    let Some(lineage) = api.lineage() else { return Ok(None) };
    let now_ms = api.shop.now_ms();
    let confirmed =
        known.iter().find(|(_, one)| matches!(one.status, RestockStatus::Waiting | RestockStatus::Notified));
    let last_confirmed = confirmed.map_or(0, |(id, _)| id.0);

    // The feed shows codes, so they must not reveal an address.
    let name = format!("{TOKEN_PURPOSE}:{} {} {last_confirmed}", Customer::mailbox(&request.email), now_ms / DAY_MS);
    let code = Uid::hash_of(&api.tokens.mark(&name, lineage)).to_string();
    if view.document_by_code::<Notification>(&code)?.is_some() {
        return Ok(None);
    }

    Ok(Some(Notification {
        address: Some(request.email.clone()),
        language: Some(request.language),
        code: Some(code),
        ..Notification::new(Scene::StockConfirm, Medium::Email, lineage, now_ms)
    }))
}

pub fn variables(api: &ApiState, message: &Notification, language: ShopLanguage) -> Option<Variables> {
    let mailbox = Customer::mailbox_id(message.address.as_deref()?);
    let expires_ms = message.send_at.ms() + LINK_MS;
    let bytes = [&mailbox.0.to_be_bytes()[..], &expires_ms.to_be_bytes()[..]].concat();
    let token = seal(&api.tokens.secret(TOKEN_PURPOSE, 0), bytes);

    Some(Variables { link: Some(format!("/account?lang={}#notify={token}", language.code())), ..Variables::default() })
}

/// Returns `None` for an expired token, and for any other text.
pub(super) fn mailbox_in(api: &ApiState, token: &str) -> Option<Uid> {
    let bytes = api.tokens.open(TOKEN_PURPOSE, token).filter(|bytes| bytes.len() == TOKEN_BYTES)?;
    let expires_ms = i64::try_from(number::<8>(&bytes, 16)).ok()?;
    (api.shop.now_ms() < expires_ms).then(|| Uid(number::<16>(&bytes, 0)))
}
