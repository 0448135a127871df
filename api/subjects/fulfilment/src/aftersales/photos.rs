//! `/aftersales/photos`: the evidence of a case.

use agora_actors::Consistency;
use agora_api_base::{
    access::identity::read,
    endpoint::Call,
    request::headers::idempotency_key,
    response::{
        problem::{ApiResult, Problem},
        typed::Created,
    },
};
use agora_api_pictures::order_photos;
use agora_domain::{FULFILMENT_LEVEL, OrderId, media::MediaFile};

use super::reads::own_orders;

pub async fn upload(call: Call) -> ApiResult<Created<order_photos::OrderPhoto>> {
    let order = order_photos::order_of(&call)?;
    check_order(&call, order).await?;
    order_photos::upload(call, order, MediaFile::PER_ORDER_MAX).await
}

/// Checks that the order can have a case. An appeal may come after the deadline.
async fn check_order(call: &Call, order: OrderId) -> ApiResult<()> {
    idempotency_key(&call.headers)?;
    let view = read(&call.api, Consistency::Linearizable, None).await?;
    call.require_level(FULFILMENT_LEVEL)?;
    let (orders, rules) = (own_orders(call, &view, order)?, call.api.shop.rules()?);
    let window = view.return_window(&orders, &rules.checkout, call.api.shop.now_ms())?;
    let ignores_deadline = !call.caller.is_buyer() || !orders[0].cases().is_empty();
    window.check(ignores_deadline).map_err(|refusal| Box::new(Problem::from(&refusal)))
}
