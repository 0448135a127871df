//! Short messages that tell a page what to read again, and their frames.

use std::borrow::Cow;

use agora_actors::FeedItem;
use agora_api_base::{
    kinds::Notification,
    response::{
        text::{Text, Trace},
        time::Time,
    },
    shared::order_status::status_text,
};
use agora_domain::{
    Change, DocumentEvent, OrderEvent, OrderId, OrderStatus, Uid,
    aftersales::Aftersale,
    document::{DocumentBody, DocumentId},
    fulfilment::Shipment,
    id::PrefixedId,
    json_reader::from_json,
    messages::Medium,
    payments::{Payment, Refund},
};
use agora_language::Language;
use serde::Deserialize;
use serde_json::{Value, json};

#[derive(Clone, Debug)]
pub enum LiveNotice {
    Order(OrderNotice),
    /// The id of a new notification in the client's inbox.
    Inbox(Uid),
    Hint {
        kinds: Vec<&'static str>,
        types: Vec<Cow<'static, str>>,
    },
}

/// A change of an order, or of a document that its page shows.
#[derive(Clone, Copy, Debug)]
pub struct OrderNotice {
    pub order: OrderId,
    /// Present if the status has changed.
    pub status: Option<OrderStatus>,
    /// The kind of the changed object, and the prefix of its id.
    kind: (&'static str, &'static str),
    id: Uid,
    version: u64,
    time_ms: i64,
    trace: u128,
}

impl OrderNotice {
    pub fn of(item: &FeedItem) -> Option<Self> {
        let (order, status, kind, id) = match &item.fact.change {
            Change::Order(order, event) => (*order, new_status(event), ("order", "ord_"), order.0),
            Change::Document(id, event) => {
                let (order, kind) = order_of(event)?;
                (order, None, kind, *id)
            }
            Change::Sku(..) | Change::Account(..) | Change::Claim(..) | Change::Quota(..) => return None,
        };
        Some(Self {
            order,
            status,
            kind,
            id,
            version: item.fact.version,
            time_ms: item.time_ms,
            trace: item.fact.trace,
        })
    }

    fn frame(&self, language: &Language) -> Value {
        let mut data = json!({"order_no": self.order.number(), "updated_at": Time(self.time_ms)});
        let event = if let Some(status) = self.status {
            data["status"] = status.as_str().into();
            data["status_text"] = status_text(status, language).into();
            "order_status_updated"
        } else {
            let (kind, prefix) = self.kind;
            data["kind"] = kind.into();
            data["id"] = format!("{prefix}{}", self.id).into();
            "order_changed"
        };
        json!({"event": event, "data": data, "trace_id": Text(Trace(self.trace)), "version": self.version})
    }
}

impl LiveNotice {
    /// Returns the frame without its position in the feed.
    pub fn frame(&self, language: &Language) -> Value {
        match self {
            Self::Order(notice) => notice.frame(language),
            Self::Inbox(id) => json!({"event": "notification", "data": {"id": DocumentId::<Notification>::from(*id)}}),
            Self::Hint { kinds, types } => json!({"event": "changed", "data": {"kinds": kinds, "types": types}}),
        }
    }
}

/// Returns the notification that an event puts into an inbox, with its id.
pub fn new_in_inbox(item: &FeedItem) -> Option<(Uid, Notification)> {
    let Change::Document(id, event) = &item.fact.change else { return None };
    let notification = if item.fact.version == 1 { written::<Notification>(event)? } else { return None };
    (notification.medium == Medium::Inbox).then_some((*id, notification))
}

fn new_status(event: &OrderEvent) -> Option<OrderStatus> {
    match event {
        OrderEvent::Edited { .. } => None,
        OrderEvent::Stepped { from, to, .. } => (from != to).then_some(*to),
        OrderEvent::Placed { .. }
        | OrderEvent::PlacedWithPictures { .. }
        | OrderEvent::PlacedWithParts { .. }
        | OrderEvent::Moved { .. }
        | OrderEvent::Shipped(_) => Some(event.status()),
    }
}

/// The one field that sockets need of the documents of an order. Every node reads it of each of them.
#[derive(Deserialize)]
struct OrderReference<'a> {
    order_id: &'a str,
}

fn order_of(event: &DocumentEvent) -> Option<(OrderId, (&'static str, &'static str))> {
    let DocumentEvent::Written { kind, body, .. } = event else { return None };
    let shown = [&Payment::KIND, &Refund::KIND, &Shipment::KIND, &Aftersale::KIND];
    let kind = shown.into_iter().find(|shown| shown.number == *kind)?;

    let OrderReference { order_id } = from_json(body).ok()?;
    Some((OrderId::parse_prefixed(order_id).ok()?, (kind.name, kind.id_prefix)))
}

fn written<T: DocumentBody>(event: &DocumentEvent) -> Option<T> {
    let DocumentEvent::Written { kind, body, .. } = event else { return None };
    if *kind == T::KIND.number { T::parse(body).ok() } else { None }
}
