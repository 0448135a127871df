//! An event as clients receive it.

use std::{borrow::Cow, fmt::Write};

use agora_actors::{FeedItem, ReadView};
use agora_api_base::{
    access::{auth::Caller, readers::may_read},
    response::{
        money::MoneyView,
        schema::merge,
        text::{Text, Trace},
        time::Time,
    },
};
use agora_domain::{
    AccountId, Change, EventId, OrderId, Uid, agents::Commission, annotation::AnnotatedKind, buyers::Customer,
    document::DocumentBody, fulfilment::Shipment, id::PrefixedId, payments::Refund, people::Actor,
};
use agora_storage::{Error, Result};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::{Map, Value, json};

use super::{
    data::{EventDescription, describe},
    types::{DATA_VERSION, aggregates},
};

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Event")]
pub struct EventView {
    /// `evt_{index}_{sub}`. No other event has it, not even after a restore.
    #[schemars(extend("examples" = ["evt_120331_4"]))]
    pub id: String,
    /// The index of its log entry.
    pub index: u64,
    /// Its position among the events of the entry, from 1.
    pub sub: u32,
    /// Such as `order.order.paid`.
    #[serde(rename = "type")]
    pub kind: Cow<'static, str>,
    /// The version of the format of `data`.
    version: u32,
    /// The kind of the object that has changed.
    #[schemars(extend("enum" = aggregates()))]
    aggregate: &'static str,
    /// The id of that object.
    aggregate_id: String,
    /// The version of the object after the event.
    aggregate_version: u64,
    time: Time,
    // Absent in events from before feature level 8.
    #[serde(skip_serializing_if = "Option::is_none")]
    actor: Option<Text<Actor>>,
    /// Depends on `type`: see `/schemas/events/{type}/{version}`. Empty for a client that may not read the object.
    #[schemars(with = "Map<String, Value>")]
    data: Value,
    /// Present if the event has changed the stock of a SKU.
    #[serde(skip_serializing_if = "Option::is_none")]
    stock: Option<StockMoveView>,
    trace_id: Text<Trace>,
    /// The hash of the audit chain before this entry.
    #[schemars(extend("pattern" = "^[0-9a-f]{64}$"))]
    prev_hash: String,
}

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
struct StockMoveView {
    /// The units before the event.
    on_hand_pre: u64,
    /// The units after the event.
    on_hand_post: u64,
    /// The units before the event.
    reserved_pre: u64,
    /// The units after the event.
    reserved_post: u64,
}

#[derive(Serialize, JsonSchema)]
pub struct PushedEventView {
    #[serde(flatten)]
    event: EventView,
    lineage: Text<Trace>,
    /// The same as `time`.
    timestamp: Time,
    /// The external id of the object as of this event, if it has one.
    #[serde(skip_serializing_if = "Option::is_none")]
    external_id: Option<String>,
}

/// The fields that the data of an order has in every pushed event.
#[derive(Serialize, JsonSchema)]
pub struct PushedOrderFields {
    /// Only in pushed events, such as webhooks.
    order_no: Text<Uid>,
    /// Only in pushed events, such as webhooks.
    #[serde(skip_serializing_if = "Option::is_none")]
    short_no: Option<String>,
    /// Only in pushed events, such as webhooks.
    user_id: Text<AccountId>,
    /// As of this event. Only in pushed events, such as webhooks.
    grand_total: MoneyView,
}

#[derive(Serialize, JsonSchema)]
pub struct CommissionEventFields {
    order_no: Text<Uid>,
}

pub fn event_id(index: u64, sub: u32) -> String {
    EventId { index, sub }.to_string()
}

/// # Errors
/// Storage errors.
pub fn event_at(view: &ReadView, index: u64, sub: u32) -> Result<Option<FeedItem>> {
    view.feed_item(index, sub)
}

/// Returns an event for a receiver that has no page around it. The result does not depend on later
/// changes, so a retry has the same content.
///
/// # Errors
/// Storage errors, and a view that is older than the event.
pub fn pushed_event(view: &ReadView, item: &FeedItem, caller: Caller, lineage: u128) -> Result<Value> {
    let mut event = event(item, caller);
    if let Change::Order(id, _) = &item.fact.change
        && may_read(caller, &item.fact.change)
    {
        let order = view.order(*id)?.filter(|order| order.version() >= item.fact.version);
        let order = order.ok_or_else(|| Error::corrupt(format!("the rows do not have {id} as of its event")))?;
        let order = order.at_version(item.fact.version);
        let fields = PushedOrderFields {
            order_no: Text(id.0),
            short_no: view.order_numbering()?.counted(*id),
            user_id: Text(order.account),
            grand_total: order.total.into(),
        };
        event.data = merge([event.data, json!(fields)]);
    }

    let mut pushed =
        PushedEventView { event, lineage: Text(Trace(lineage)), timestamp: Time(item.time_ms), external_id: None };
    if let Some((kind, object)) = annotated_object(&item.fact.change)
        && caller.account.is_none()
        && caller.permissions.has(kind.read_permission())
    {
        pushed.external_id = view.annotation_as_of(kind, object, item.index)?.and_then(|found| found.external_id);
    }
    Ok(json!(pushed))
}

/// Products are absent: their external id is in the data of their events.
fn annotated_object(change: &Change) -> Option<(AnnotatedKind, Uid)> {
    match change {
        Change::Order(id, _) => Some((AnnotatedKind::Order, id.0)),
        Change::Sku(id, _) => Some((AnnotatedKind::Sku, id.0)),
        Change::Account(id, _) => Some((AnnotatedKind::Customer, id.0)),
        Change::Document(id, event) => [
            (Customer::KIND.number, AnnotatedKind::Customer),
            (Shipment::KIND.number, AnnotatedKind::Shipment),
            (Refund::KIND.number, AnnotatedKind::Refund),
        ]
        .into_iter()
        .find_map(|(number, kind)| (number == event.kind()).then_some((kind, *id))),
        Change::Claim(..) | Change::Quota(..) => None,
    }
}

pub fn event(item: &FeedItem, caller: Caller) -> EventView {
    let is_readable = may_read(caller, &item.fact.change);
    let EventDescription { kind, aggregate, aggregate_id, mut data } = describe(&item.fact.change, caller, is_readable);
    if aggregate == Commission::KIND.name
        && let Some(order) = data["order_id"].as_str().and_then(|id| OrderId::parse_prefixed(id).ok())
    {
        data = merge([data, json!(CommissionEventFields { order_no: Text(order.0) })]);
    }
    EventView {
        id: event_id(item.index, item.sub),
        index: item.index,
        sub: item.sub,
        kind,
        version: DATA_VERSION,
        aggregate,
        aggregate_id,
        aggregate_version: item.fact.version,
        time: Time(item.time_ms),
        actor: item.fact.origin.map(|origin| Text(origin.actor)),
        data,
        stock: item.fact.stock.filter(|_| is_readable).map(|stock| StockMoveView {
            on_hand_pre: stock.on_hand_pre,
            on_hand_post: stock.on_hand_post,
            reserved_pre: stock.reserved_pre,
            reserved_post: stock.reserved_post,
        }),
        trace_id: Text(Trace(item.fact.trace)),
        prev_hash: hex(&item.prev_head),
    }
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().fold(String::with_capacity(bytes.len() * 2), |mut text, byte| {
        // Writing to a string cannot fail.
        let _ = write!(text, "{byte:02x}");
        text
    })
}

#[cfg(test)]
mod tests {
    use agora_domain::{
        OrderId, SkuEvent, SkuId, Uid,
        fact::{Fact, StockMove},
        people::{Origin, Permission, Permissions},
    };

    use super::*;

    #[test]
    fn an_event_tells_where_when_what_and_why() {
        let change = Change::Sku(SkuId(Uid(5)), SkuEvent::Reserved { order: OrderId(Uid(6)), quantity: 2 });
        let stock = StockMove { on_hand_pre: 9, on_hand_post: 9, reserved_pre: 0, reserved_post: 2 };
        let origin = Some(Origin { actor: Actor::Guest, address: Some([203, 0, 113, 7].into()) });
        let reader = Caller { permissions: Permissions::of(&[Permission::StockRead]), ..Caller::ANYONE };
        let fact = Fact { trace: 7, origin, version: 3, change, stock: Some(stock) };
        let item = FeedItem { index: 12, sub: 1, time_ms: 0, prev_head: [0xab; 32], fact };
        assert_eq!(
            serde_json::to_value(event(&item, reader)).unwrap(),
            json!({
                "id": "evt_12_1", "index": 12, "sub": 1, "type": "inventory.stock.reserved", "version": 1,
                "aggregate": "sku", "aggregate_id": "sku_00000000000000000000000005", "aggregate_version": 3,
                "time": "1970-01-01T00:00:00.000Z", "actor": "guest",
                "data": {
                    "order_id": "ord_00000000000000000000000006", "order_no": "00000000000000000000000006",
                    "quantity": 2,
                },
                "stock": {"on_hand_pre": 9, "on_hand_post": 9, "reserved_pre": 0, "reserved_post": 2},
                "trace_id": "00000000000000000000000000000007",
                "prev_hash": "ab".repeat(32),
            })
        );
    }
}
