//! `/orders/{order_no}/returnable`: all that a form needs to request a case.

use std::sync::Arc;

use agora_actors::{ReadView, ShopRules};
use agora_api_base::{
    endpoint::Call,
    request::headers::Reading,
    response::{
        money::MoneyView,
        problem::{ApiResult, Problem},
        text::Text,
        typed::Json,
    },
    shared::entry_views::EnteredView,
};
use agora_domain::{
    FULFILMENT_LEVEL, Order, OrderId, SkuId,
    aftersales::{
        CaseLine, ExchangeLine, ExchangePrices, OrderRevocation, ReturnWindow, RevocationStatus, exchange_line,
    },
    media::PictureHash,
    time::Timestamp,
};
use schemars::JsonSchema;
use serde::Serialize;

use super::reads::own_orders;
use crate::revocations::{periods::RevocationPeriods, statements::latest_of};

/// Maximum number of variants that one response offers. The lines share it equally.
const CHOICES_MAX: usize = 2_000;

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Returnable")]
pub struct ReturnableView {
    order_no: String,
    #[serde(flatten)]
    window: ReturnWindow,
    /// What was withheld for kept gifts and free units of the purchase. Their return pays it out.
    #[serde(skip_serializing_if = "Option::is_none")]
    withheld: Option<MoneyView>,
    lines: Vec<ReturnableLine>,
    /// The consumer's right of withdrawal. Absent if the shop has none.
    #[serde(skip_serializing_if = "Option::is_none")]
    withdrawal: Option<RevocableView>,
}

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
struct RevocableView {
    /// Whether the buyer is no business, and has time left and a unit that is neither excepted nor in a case.
    is_possible: bool,
    /// The end of the time to withdraw; null until the last goods have arrived.
    until: Option<Timestamp>,
    /// The personalised lines, and those whose products were sold with a statutory exception.
    excepted_line_ids: Vec<u32>,
    /// Those, and the bundles with an excepted component. Only staff can withdraw or cancel them.
    staff_line_ids: Vec<u32>,
    /// When the latest withdrawal from this order that was not closed has arrived; null if there is none.
    declared_at: Option<Timestamp>,
    /// Whether that one waits for staff.
    is_open: bool,
    /// Whether a withdrawal from the public form waits for the buyer, who confirms it or keeps the order.
    needs_confirmation: bool,
}

#[derive(Serialize, JsonSchema)]
struct ReturnableLine {
    line_id: u32,
    sku_id: Text<SkuId>,
    sku_code: String,
    name: String,
    #[schemars(with = "Option<PictureHash>")]
    picture: Option<String>,
    #[serde(flatten)]
    entered: Option<EnteredView>,
    /// Whether its values make it for the buyer, so that only staff can cancel it. Absent if false.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    personalised: bool,
    /// Whether a promotion has added the line.
    gift: bool,
    /// Units for which a case can be opened.
    shipped: u32,
    /// Units for which a case can be opened.
    unshipped: u32,
    /// Units in open cases, and exchanged ones.
    in_cases: u32,
    /// Units that were refunded.
    refunded: u32,
    /// What was paid for one unit.
    unit_value: MoneyView,
    /// The variants for which it can be exchanged.
    exchanges: Vec<ExchangeChoice>,
}

/// The exchange of one unit.
#[derive(Serialize, JsonSchema)]
struct ExchangeChoice {
    #[serde(flatten)]
    exchange: ExchangeLine,
    in_stock: bool,
}

pub async fn respond(call: Call, id: OrderId) -> ApiResult<Json<ReturnableView>> {
    let view = call.view(Reading::One).await?;
    call.require_level(FULFILMENT_LEVEL)?;
    call.price_basket(CHOICES_MAX, move |call| show_returnable(call, &view, id)).await
}

fn show_returnable(call: &Call, view: &ReadView, id: OrderId) -> ApiResult<Json<ReturnableView>> {
    let orders = own_orders(call, view, id)?;
    let rules = call.api.shop.rules()?;
    let (order, mut lines) = (&orders[0], Vec::new());
    let prices = view.exchange_prices(&orders, &rules, call.api.shop.now_ms())?;
    for (progress, line_id) in order.line_progress().into_iter().zip(1_u32..) {
        let unit = CaseLine::of(&orders, line_id, 1).map_err(|refusal| Problem::from(&refusal))?;
        let (gift, shipped, unshipped) = (unit.is_gift(&orders), progress.free(true), progress.free(false));
        let exchanges = if shipped > 0 && order.can_exchange(line_id) {
            choices(view, &rules, &orders, &unit, &prices)?
        } else {
            Vec::new()
        };
        lines.push(ReturnableLine {
            line_id,
            sku_id: Text(unit.sku_id),
            sku_code: unit.sku_code,
            name: unit.name,
            picture: unit.picture,
            entered: EnteredView::of(&call.caller.shown_entries(order.line_fields(line_id as usize - 1)), false),
            personalised: order.is_personalised(line_id),
            gift,
            shipped,
            unshipped,
            in_cases: progress.kept + progress.unshipped - shipped - unshipped,
            refunded: order.refunded_quantity(line_id),
            unit_value: unit.value.into(),
            exchanges,
        });
    }
    let window = view.return_window(&orders, &rules.checkout, call.api.shop.now_ms())?;
    let withheld = orders.last().and_then(|first| first.withheld()).map(MoneyView::from);
    let withdrawal = revocable(call, view, &orders, &lines)?;
    let body = ReturnableView { order_no: id.number(), window, withheld, lines, withdrawal };
    Ok(Json::new(&body).read(view))
}

fn revocable(
    call: &Call,
    view: &ReadView,
    orders: &[Arc<Order>],
    lines: &[ReturnableLine],
) -> ApiResult<Option<RevocableView>> {
    let first = orders[orders.len() - 1].as_ref();
    let Some(periods) = RevocationPeriods::of(&call.api, view, Some(first))? else { return Ok(None) };

    let mut excepted_line_ids = Vec::new();
    let mut staff_line_ids = Vec::new();
    let mut has_units = false;
    for line in lines {
        staff_line_ids.extend(view.has_excepted_goods(orders, line.line_id)?.then_some(line.line_id));
        if view.is_excepted_from_withdrawal(orders, line.line_id)? {
            excepted_line_ids.push(line.line_id);
        } else {
            has_units |= line.shipped + line.unshipped > 0;
        }
    }

    let latest = latest_of(view, orders[0].id, |one| one.status != RevocationStatus::Closed)?;
    let unconfirmed = view.latest::<OrderRevocation>(OrderRevocation::unconfirmed_of(orders[0].id))?;
    let is_cancelled = first.status().is_cancelled();
    Ok(Some(RevocableView {
        is_possible: has_units && !periods.is_over && !is_cancelled && !view.is_bought_by_business(first)?,
        needs_confirmation: unconfirmed.is_some() && !is_cancelled,
        until: periods.until,
        excepted_line_ids,
        staff_line_ids,
        declared_at: latest.as_ref().map(|(id, _)| Timestamp::clamped(id.time_ms())),
        is_open: latest.is_some_and(|(_, latest)| latest.status == RevocationStatus::Open),
    }))
}

fn choices(
    view: &ReadView,
    rules: &ShopRules,
    orders: &[Arc<Order>],
    unit: &CaseLine,
    prices: &ExchangePrices,
) -> ApiResult<Vec<ExchangeChoice>> {
    let (ids, mut skus) = (view.exchange_choices(unit.sku_id, rules)?, Vec::new());
    // A gift is replaced only by its own SKU, which comes first.
    for id in ids.into_iter().take(if unit.is_gift(orders) { 1 } else { CHOICES_MAX / orders[0].lines.len() }) {
        if view.takes_values(rules, &orders[0], unit, id)? {
            skus.extend(view.sku(id)?);
        }
    }
    let choice = |exchange: ExchangeLine| {
        let in_stock = view.orderable_units(rules, exchange.sku_id, None)? > 0;
        Ok(ExchangeChoice { exchange, in_stock })
    };
    let then_minor = view.price_then_minor(orders, unit.line_id)?;
    skus.iter()
        .filter_map(|new| exchange_line(orders, unit, (&skus[0], then_minor), new, prices).ok())
        .map(choice)
        .collect()
}
