//! `POST /orders/{no}/lines:remove`: takes units out of an order that is not paid in full.

use std::{fmt, sync::Arc};

use agora_api_base::{
    endpoint::{Call, Endpoint, Later, Valid},
    request::{
        checked_body::{Check, Unchecked},
        headers::Reading,
        inputs::FreeText,
    },
    response::{
        problem::{ApiResult, Problem},
        typed::Json,
    },
    shared::{
        items::ITEMS_MAX,
        order_lines::{LineUnitsBody, check_line_units, merged_lines},
    },
};
use agora_domain::{
    At, Command, Entity, Order, OrderCommand, OrderId, Uid,
    document::AUDIT_LEVEL,
    id::PrefixedId,
    order::{OrderAction, OrderCorrection, OrderRefusal, Removal},
    people::Permission,
};
use http::Method;
use schemars::JsonSchema;
use serde::Deserialize;

use super::{replies::shown, views::OrderView};

pub fn endpoint() -> Endpoint {
    Endpoint::write(Method::POST, "/api/v2/orders/{order_no}/lines:remove", "removeOrderLines", remove)
        .needs(Permission::OrdersWrite)
        .about(
            "Removes unshipped units or the shipping fee from an order that is not paid in full, and lowers the \
             amount due. With `dry_run=true`, only returns the order as it would be.",
        )
        .reads(&["dry_run"])
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "LineRemoval")]
struct RemovalBody {
    /// The unshipped units to release. Required unless `shipping` is true.
    #[schemars(length(max = ITEMS_MAX))]
    lines: Option<Vec<LineUnitsBody>>,
    /// Waives the shipping fee.
    shipping: Option<bool>,
    /// The buyer sees it.
    reason: Option<FreeText>,
}

impl Unchecked for RemovalBody {
    type Valid = Box<Removal>;

    fn check(self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<Box<Removal>> {
        let (lines, shipping) = (self.lines.unwrap_or_default(), self.shipping == Some(true));
        if lines.is_empty() && !shipping {
            check.wrong(format_args!("{at}/lines"), "REQUIRED", "must have a line, unless shipping is true");
        }
        let lines = merged_lines(check_line_units(check, format_args!("{at}/lines"), &lines));
        let reason = check.read(format_args!("{at}/reason"), self.reason.unwrap_or_default())?;
        Some(Box::new(Removal { lines, is_shipped: false, shipping, reason }))
    }
}

async fn remove(mut call: Call, given: Later<Valid<RemovalBody>>) -> ApiResult<Json<OrderView<'static>>> {
    let is_dry_run = call.query()?.read("dry_run", "true or false", |text| text.parse().ok())? == Some(true);
    let order = call.order_in_path()?;
    let Valid(removal) = given.receive(&mut call).await?;
    if is_dry_run {
        return preview(&call, order, removal).await;
    }
    let action = OrderAction::Correct(OrderCorrection::Remove(removal));
    shown(&call, &call.write(Command::OrderAction { order, action }).await?)
}

async fn preview(call: &Call, id: OrderId, removal: Box<Removal>) -> ApiResult<Json<OrderView<'static>>> {
    let view = call.view(Reading::One).await?;
    call.require_level(AUDIT_LEVEL)?;
    let order = view.order(id)?;
    let mut order = order.ok_or_else(|| Problem::not_found(OrderId::KIND, id.number()))?;
    let policies = Arc::clone(&call.api.shop.rules()?.policies);
    let command = OrderCommand::Remove { removal, policies, levels: Default::default() };
    let events = match Order::decide(Some(&order), &OrderCommand::WithRefundId(Uid(0), Box::new(command))) {
        Ok(events) => events,
        Err(OrderRefusal::Coded(refusal)) => return Err(Box::new(Problem::from(&refusal))),
        Err(other) => return Err(Problem::storage(format!("a removal was refused with {other:?}"))),
    };
    let at = At { time_ms: call.api.shop.now_ms(), index: view.index() };
    events.iter().try_for_each(|event| order.advance(event, at)).map_err(Problem::storage)?;
    let body = OrderView::for_buyer(&order, &call.language).numbered(&call.api.shop).seen_by(&order, call.caller);
    Ok(Json::new(&body).read(&view))
}
