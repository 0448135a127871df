//! `/orders/{order_no}/returnable`: all that a form needs to request a case.

use std::sync::Arc;

use agora_actors::{ReadView, ShopRules};
use agora_api_base::{
    endpoint::Call,
    request::headers::Reading,
    response::{
        money::MoneyView,
        problem::{ApiResult, Problem, Success},
        reply::Reply,
        schema::{boolean, count, hex, list, object, of, one_of, or_null, string, time},
        text::Text,
    },
};
use agora_domain::{
    FULFILMENT_LEVEL, Order, OrderId, SkuId,
    aftersales::{CaseLine, ExchangeLine, ExchangePrices, ReturnWindow, exchange_line},
};
use serde::Serialize;
use serde_json::{Value, json};

use super::{reads::own_orders, views::sku_fields};

/// Maximum number of variants that one response offers. The lines share it equally.
const CHOICES_MAX: usize = 2_000;

pub fn schemas() -> Value {
    json!({
        "Returnable": object([
            ("order_no", string()),
            ("until", or_null(time())),
            ("obstacle", or_null(one_of(&["NOT_PAID", "CANCELLED", "NOT_SHIPPED", "WINDOW_CLOSED"]))),
            ("withheld?", of("Money")),
            ("lines", list("ReturnableLine")),
        ]),
        "ReturnableLine": object(sku_fields().into_iter().chain([
            ("line_id", count()),
            ("picture", or_null(hex(64))),
            ("gift", boolean()),
            ("shipped", count()),
            ("unshipped", count()),
            ("in_cases", count()),
            ("refunded", count()),
            ("unit_value", of("Money")),
            ("exchanges", list("ExchangeChoice")),
        ])),
        "ExchangeChoice": object(sku_fields().into_iter().chain([("difference", of("Money")), ("in_stock", boolean())])),
    })
}

#[derive(Serialize)]
struct ReturnableView {
    order_no: String,
    #[serde(flatten)]
    window: ReturnWindow,
    #[serde(skip_serializing_if = "Option::is_none")]
    withheld: Option<MoneyView>,
    lines: Vec<ReturnableLine>,
}

#[derive(Serialize)]
struct ReturnableLine {
    line_id: u32,
    sku_id: Text<SkuId>,
    sku_code: String,
    name: String,
    picture: Option<String>,
    gift: bool,
    /// Like `unshipped`, without the units in cases and refunds.
    shipped: u32,
    unshipped: u32,
    /// Includes exchanged units.
    in_cases: u32,
    refunded: u32,
    unit_value: MoneyView,
    exchanges: Vec<ExchangeChoice>,
}

#[derive(Serialize)]
struct ExchangeChoice {
    /// The exchange of one unit.
    #[serde(flatten)]
    exchange: ExchangeLine,
    in_stock: bool,
}

pub async fn respond(call: Call) -> ApiResult<Reply> {
    let id = call.order_in_path()?;
    let view = call.view(Reading::One).await?;
    call.require_level(FULFILMENT_LEVEL)?;
    call.price_basket(CHOICES_MAX, move |call| show_returnable(call, &view, id)).await
}

fn show_returnable(call: &Call, view: &ReadView, id: OrderId) -> ApiResult<Reply> {
    let orders = own_orders(call, view, id)?;
    let rules = call.api.shop.rules()?;
    let (order, mut lines) = (&orders[0], Vec::new());
    let prices = view.exchange_prices(&orders, &rules, call.api.shop.wall_ms())?;
    for (progress, line_id) in order.line_progress().into_iter().zip(1..) {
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
            gift,
            shipped,
            unshipped,
            in_cases: progress.kept + progress.unshipped - shipped - unshipped,
            refunded: order.refunded_quantity(line_id),
            unit_value: unit.value.into(),
            exchanges,
        });
    }
    let window = view.return_window(&orders, &rules.checkout, call.api.shop.wall_ms())?;
    let withheld = orders.last().and_then(|first| first.withheld()).map(MoneyView::from);
    let body = ReturnableView { order_no: id.number(), window, withheld, lines };
    Ok(Reply::json(Success::Ok, &body).read(view.index(), view.staleness()))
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
        skus.extend(view.sku(id)?);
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
