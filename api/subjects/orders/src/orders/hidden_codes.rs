//! Keeps staff who need a second person from spending a buyer's printed code that they may not read.

use agora_actors::Consistency;
use agora_api_base::{
    access::{auth::Principal, identity},
    endpoint::Call,
    response::problem::{ApiResult, Code, Problem},
    shared::approvals::approval_rules,
};
use agora_domain::{Order, OrderId, purchase::Destination};

pub fn has_hidden_code(call: &Call, codes: &[String]) -> ApiResult<bool> {
    let Some(masks) = call.code_masks()? else { return Ok(false) };
    codes.iter().try_fold(false, |found, code| Ok(found || masks.of_typed(code)?.is_some()))
}

pub(super) fn codes_of(order: &Order) -> Vec<String> {
    let applied = order.bill().into_iter().flat_map(|bill| &bill.promotions);
    applied.filter_map(|promotion| promotion.coupon_code.clone()).collect()
}

/// Refuses another address for an unpaid order with a hidden code, because staff can also choose its
/// items. `kept` are the codes that an edit names; `None` keeps all.
pub(super) async fn check_destination(
    call: &Call,
    id: OrderId,
    to: &Destination,
    kept: Option<&[String]>,
) -> ApiResult<()> {
    if !matches!(call.principal(), Principal::Staff(_)) {
        return Ok(());
    }
    let view = identity::read(&call.api, Consistency::Linearizable, None).await?;
    let Some(order) = view.order(id)?.filter(|order| order.received_minor().is_none()) else { return Ok(()) };
    let is_same = matches!(to, Destination::Address(address) if order.address() == Some(address.as_ref()));
    let mut codes = codes_of(&order);
    codes.retain(|code| kept.is_none_or(|kept| kept.contains(code)));
    if is_same
        || !has_hidden_code(call, &codes)?
        || !approval_rules(call, &view)?.needs_second_person()
        || call.is_retry(&view)?
    {
        return Ok(());
    }
    let detail =
        "the order has a coupon code that you may not read: remove it, or let the buyer or an owner change the address";
    Err(Problem::new(Code::Forbidden, detail))
}
