//! What the endpoints of orders have in common.

use agora_actors::Written;
use agora_api_base::{
    endpoint::{Call, odd_answer},
    response::{
        problem::{ApiResult, Success},
        reply::Reply,
    },
};
use agora_domain::Answer;

use super::views::OrderView;

pub const ORDERS: &str = "/api/v2/orders";

pub fn show_written(call: &Call, success: Success, written: &Written) -> ApiResult<Reply> {
    let Answer::Order { order, no_change } = &written.answer else { return Err(odd_answer(written)) };
    let body = OrderView::new(order, *no_change, written.index, &call.language)
        .numbered(&call.api.shop)
        .seen_by(order, call.caller);
    Ok(Reply::json(success, &body).version(order.version()).written(written.index, written.replayed))
}
