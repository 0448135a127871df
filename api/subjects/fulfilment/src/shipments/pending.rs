//! The orders that wait for parcels. A request scans a limited number of orders, so a page can have
//! fewer than requested although more follow.

use agora_actors::{OrderFilter, ReadView};
use agora_api_base::{
    endpoint::Call,
    request::{cursor::Cursor, headers::Reading, parameters, query::LIMIT_MAX},
    response::{
        page::PageView,
        problem::ApiResult,
        schema::{about, whole},
        text::Text,
        time::Time,
        typed::Json,
    },
    shared::entry_views::EnteredView,
};
use agora_api_orders::orders::OrderView;
use agora_domain::{
    Order, OrderId, OrderStatus, Uid, fulfilment::CarrierCode, order::LineUnits, sku::LocationId, stock::SkuPolicies,
};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::Value;

const LATE_HOURS_DEFAULT: u16 = 48;

pub(super) fn parameter(name: &str) -> Option<Value> {
    (name == "hours").then(|| {
        parameters::with_default(
            about(whole(0, u16::MAX.into()), "Minimum time since the order was paid or confirmed."),
            LATE_HOURS_DEFAULT,
        )
    })
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "PendingOrder")]
pub struct PendingOrderView<'a> {
    order: OrderView<'a>,
    /// When the order was paid or confirmed.
    waiting_since: Time,
    /// A proposal: one for each location, and a further one for backorders.
    parcels: Vec<ProposedParcelView>,
    /// The items of paid additions, to pack with this order.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    added: Vec<AddedItemView>,
    /// The present carrier of the order's shipping method.
    #[serde(skip_serializing_if = "Option::is_none")]
    carrier: Option<CarrierCode>,
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "ProposedParcel")]
struct ProposedParcelView {
    location_id: LocationId,
    lines: Vec<LineUnits>,
}

/// Units of a paid addition.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "AddedItem")]
struct AddedItemView {
    /// The number of the addition.
    #[schemars(with = "Text<Uid>")]
    order_no: String,
    /// A parcel from there can take them.
    location_id: LocationId,
    /// The code of the SKU.
    sku_code: String,
    name: String,
    quantity: u32,
    #[serde(flatten)]
    entered: Option<EnteredView>,
}

fn added_items(call: &Call, rows: &ReadView, first: &Order, policies: &SkuPolicies) -> ApiResult<Vec<AddedItemView>> {
    let mut items = Vec::new();
    for (location_id, addition) in rows.additions_to_pack(first, policies)? {
        for units in addition.proposed_parcels(policies).into_iter().flat_map(|(_, lines)| lines) {
            let line = &addition.lines[units.line_id as usize - 1];
            items.push(AddedItemView {
                order_no: addition.id.number(),
                location_id,
                sku_code: line.code.clone(),
                name: line.name.clone(),
                quantity: units.quantity,
                entered: EnteredView::of(
                    &call.caller.shown_entries(addition.line_fields(units.line_id as usize - 1)),
                    false,
                ),
            });
        }
    }
    Ok(items)
}

pub async fn all(call: Call) -> ApiResult<Json<PageView<PendingOrderView<'static>>>> {
    respond(&call, 0).await
}

pub async fn late(call: Call) -> ApiResult<Json<PageView<PendingOrderView<'static>>>> {
    let hours = call.query()?.read_given("hours", "a whole number from 0 to 65535", |text| text.parse().ok())?;
    respond(&call, hours.unwrap_or(LATE_HOURS_DEFAULT)).await
}

/// Lists the orders that have waited for at least `hours`.
async fn respond(call: &Call, hours: u16) -> ApiResult<Json<PageView<PendingOrderView<'static>>>> {
    let query = call.query()?;
    let (limit, location, cursor) = (query.limit()?, query.location()?, call.cursor(&query, call.route())?);
    let rows = call.view_from(Reading::Many, cursor.map_or(0, |cursor| cursor.index)).await?;
    let latest_ms = call.api.shop.now_ms().max(rows.state().log_time_ms) - i64::from(hours) * 3_600_000;
    let rules = call.api.shop.rules()?;
    let (orders, mut has_more) = match call.order_in_query()? {
        Some(order) => (Vec::from_iter(rows.order(order)?), false),
        None => oldest_to_ship(&rows, cursor.map(|cursor| OrderId(Uid(cursor.after))))?,
    };
    let (mut data, mut last) = (Vec::new(), None);
    for order in &orders {
        let is_old_enough = order.created_ms() <= latest_ms;
        if !is_old_enough || data.len() == limit {
            has_more = is_old_enough;
            break;
        }
        last = Some(Cursor { after: order.id.0.0, index: rows.index() });
        let Some(since_ms) = order.shippable_since_ms().filter(|since_ms| *since_ms <= latest_ms) else { continue };
        let mut parcels = order.proposed_parcels(&rules.policies);
        parcels.retain(|(from, _)| location.is_none_or(|location| location == *from));
        if !parcels.is_empty() && order.replaces().is_none() {
            data.push(PendingOrderView {
                order: OrderView::for_buyer(order, &call.language).numbered(&call.api.shop).seen_by(order, call.caller),
                waiting_since: Time(since_ms),
                parcels: parcels
                    .into_iter()
                    .map(|(location_id, lines)| ProposedParcelView { location_id, lines })
                    .collect(),
                added: added_items(call, &rows, order, &rules.policies)?,
                carrier: rules.carrier_of(order),
            });
        }
    }
    let next_cursor = last.filter(|_| has_more).map(|last| call.api.cursors.seal(call.route(), last));
    let body = PageView { data, has_more, next_cursor, as_of_index: rows.index() };
    Ok(Json::new(&body).read(&rows))
}

/// Returns the next orders whose status allows a shipment, and whether there are more.
fn oldest_to_ship(rows: &ReadView, after: Option<OrderId>) -> ApiResult<(Vec<Order>, bool)> {
    let (mut orders, mut has_more) = (Vec::new(), false);
    for status in OrderStatus::TO_SHIP {
        let filter = OrderFilter { account: None, status: Some(status) };
        let (page, _) = rows.orders(filter, after, false, LIMIT_MAX)?;
        orders.extend(page.items);
        has_more |= page.more || orders.len() > LIMIT_MAX;
    }
    orders.sort_unstable_by_key(|order| order.id);
    orders.truncate(LIMIT_MAX);
    Ok((orders, has_more))
}
