//! The token of an order, which ends when its buyer's e-mail address changes: the old mailbox has it.
//!
//! The customer stores the log index of the change, and the tokens of earlier orders must contain it.
//! Later orders have plain tokens, so a checkout reads nothing to make one.

use agora_actors::ReadView;
use agora_domain::{OrderId, buyers::Customer, document::GUARDS_LEVEL};

use super::{
    auth::{Caller, Principal, unauthenticated},
    tokens::GuestToken,
};
use crate::{response::problem::ApiResult, state::ApiState};

fn revoked_index(view: &ReadView, id: OrderId) -> ApiResult<Option<u64>> {
    let Some(order) = view.order(id)? else { return Ok(None) };
    let revoked = view.content::<Customer>(order.account.0)?.and_then(|buyer| buyer.revoked_index);
    Ok(revoked.filter(|index| order.steps[0].index <= *index))
}

/// Returns the token that opens an order now.
///
/// # Errors
/// Storage errors.
pub fn order_token(api: &ApiState, view: &ReadView, order: OrderId) -> ApiResult<String> {
    passed_token(api, view, order, false)
}

/// Returns the token for a link that others than the buyer could read, if `hides_codes`.
///
/// # Errors
/// Storage errors.
pub fn passed_token(api: &ApiState, view: &ReadView, order: OrderId, hides_codes: bool) -> ApiResult<String> {
    let hides_codes = hides_codes && view.state().feature_level >= GUARDS_LEVEL;
    Ok(api.tokens.orders.text(GuestToken { id: order.0, revoked_index: revoked_index(view, order)?, hides_codes }))
}

/// Returns the holder of an order's present token.
pub(super) fn order_caller(view: &ReadView, order: OrderId, hides_codes: bool) -> ApiResult<Caller> {
    Ok(holder(GuestToken { id: order.0, revoked_index: revoked_index(view, order)?, hides_codes }))
}

/// Returns the holder of a token. A node that lags accepts a token that is newer than its rows.
pub(super) fn admit_holder(view: &ReadView, token: GuestToken) -> ApiResult<Caller> {
    if token.revoked_index < revoked_index(view, OrderId(token.id))? {
        return Err(unauthenticated("the buyer's e-mail address has changed: request a new link to the order"));
    }
    Ok(holder(token))
}

fn holder(token: GuestToken) -> Caller {
    Caller {
        key_mark: token.revoked_index.unwrap_or(0) as u32,
        hides_gift_codes: token.hides_codes,
        ..Caller::buyer(Principal::GuestOrder(OrderId(token.id)))
    }
}
