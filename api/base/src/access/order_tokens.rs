//! The token of an order, which ends when its buyer's e-mail address changes: the old mailbox has it.
//!
//! The customer stores the log index of the change, and the tokens of earlier orders must contain it.
//! Later orders have plain tokens, so a checkout reads nothing to make one.

use agora_actors::ReadView;
use agora_domain::{OrderId, buyers::Customer};

use super::auth::{Caller, Principal, unauthenticated};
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
    Ok(api.tokens.orders.token_after(order.0, revoked_index(view, order)?))
}

/// Returns the holder of an order's present token.
pub(super) fn order_caller(view: &ReadView, order: OrderId) -> ApiResult<Caller> {
    Ok(holder(order, revoked_index(view, order)?))
}

/// Returns the holder of a token with this index. A node that lags accepts a token that is newer than its rows.
pub(super) fn admit_holder(view: &ReadView, order: OrderId, given_index: Option<u64>) -> ApiResult<Caller> {
    if given_index < revoked_index(view, order)? {
        return Err(unauthenticated("the buyer's e-mail address has changed: request a new link to the order"));
    }
    Ok(holder(order, given_index))
}

fn holder(order: OrderId, revoked_index: Option<u64>) -> Caller {
    Caller { key_mark: revoked_index.unwrap_or(0) as u32, ..Caller::buyer(Principal::GuestOrder(order)) }
}
