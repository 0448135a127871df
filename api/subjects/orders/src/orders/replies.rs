//! What the endpoints of orders have in common.

use agora_actors::Written;
use agora_api_base::{
    endpoint::{Call, odd_answer},
    response::{problem::ApiResult, typed::TypedReply},
};
use agora_domain::Answer;

use super::views::OrderView;

pub const ORDERS: &str = "/api/v2/orders";

/// Responds with the order that a request has written.
pub fn shown<const STATUS: u16>(call: &Call, written: &Written) -> ApiResult<TypedReply<OrderView<'static>, STATUS>> {
    let Answer::Order { order, no_change } = &written.answer else { return Err(odd_answer(written)) };
    let body = OrderView::new(order, *no_change, written.index, &call.language)
        .numbered(&call.api.shop)
        .seen_by(order, call.caller);
    Ok(TypedReply::new(&body).version(order.version()).written(written))
}
