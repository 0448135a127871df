//! `/events`: finds events by type, object, actor, trace id and time, newest first.

use agora_actors::{ReadView, read::EventLookup, spawn_blocking};
use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint},
    request::{cursor::Cursor, headers::Reading, parameters},
    response::{
        page::PageView,
        problem::{ApiResult, Problem},
        schema::{about, hex, string},
        typed::Json,
    },
    shared::actor_view::actor_schema,
};
use agora_domain::{EventId, Uid, document::DocumentBody, fact::Fact, people::Permission, pricing::Coupon};
use serde_json::Value;

use crate::{
    audit::{indexes, object_id},
    events::{EventView, event, event_at},
    pages::{TYPES_TEXT, from_hex, types},
};

const FILTERS: [&str; 8] = ["type", "types", "object", "actor", "trace_id", "created_gte", "created_lt", "created_lte"];
const PARAMETERS: [&str; 10] = parameters::joined(&FILTERS, &["limit", "cursor"]);

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/events", Access::Shop, "listEvents", list)
            .needs(Permission::ChangesRead)
            .about(
                "Finds events, newest first. A page may be short or empty before the end: follow `next_cursor`. To \
                 receive all events in order, use `/changes`.",
            )
            .reads(&PARAMETERS)
            .describes(parameter),
        Endpoint::get("/api/v2/events/{event_id}", Access::Shop, "getEvent", show)
            .needs(Permission::ChangesRead)
            .about("Returns an event.")
            .describes(parameter),
    ]
}

fn parameter(name: &str) -> Option<Value> {
    Some(match name {
        "type" => parameters::like("order.order.paid", TYPES_TEXT),
        "types" => parameters::like("order.order.paid", "Another name for `type`."),
        "object" => about(string(), "The `aggregate_id` of an order, SKU, account or document, or an order number."),
        "actor" => actor_schema(),
        "trace_id" => about(hex(32), "The `X-Trace-Id` of a request. In a busy shop, add the time of the request."),
        "event_id" => parameters::like("evt_120331_4", "The id of the event."),
        _ => return None,
    })
}

async fn show(call: Call) -> ApiResult<Json<EventView>> {
    let id = call.param("event_id");
    let missing = || Problem::not_found("event", id);
    let EventId { index, sub } = EventId::parse(id).ok_or_else(missing)?;
    let rows = call.view(Reading::One).await?;
    let item = event_at(&rows, index, sub)?.ok_or_else(missing)?;
    Ok(Json::new(&event(&item, call.caller)).read(&rows))
}

/// Whether a client must not learn that an object exists. The id of a coupon follows from its code.
fn is_hidden(call: &Call, rows: &ReadView, id: Uid) -> ApiResult<bool> {
    Ok(!call.may(Coupon::KIND.read_permission) && rows.document::<Coupon>(id.into())?.is_some())
}

async fn list(call: Call) -> ApiResult<Json<PageView<EventView>>> {
    let query = call.query()?;
    let (limit, types, actor) = (query.limit()?, types(&query)?, query.actor()?);
    let object = query.read_given("object", "an id such as sku_01…, or an order number", object_id)?;
    let trace = query.read_given("trace_id", "32 hex digits, as in X-Trace-Id", |text| from_hex(text.trim()))?;
    let name = format!("events {:?}", FILTERS.map(|name| query.given(name)));
    let cursor = call.cursor(&query, &name)?;
    let rows = call.view_from(Reading::Many, cursor.map_or(0, |cursor| cursor.index)).await?;
    let (first_index, last_index) = indexes(&call, &query, &rows)?;
    let continued = cursor.map_or((u64::MAX, 0), |cursor| ((cursor.after >> 32) as u64, cursor.after as u32));
    let until = continued.min((last_index, u32::MAX));
    // A page may take tens of milliseconds.
    let read = spawn_blocking(move || {
        let mut body: PageView<EventView> =
            PageView { data: Vec::new(), has_more: false, next_cursor: None, as_of_index: rows.index() };
        if !object.map_or(Ok(false), |id| is_hidden(&call, &rows, id))? {
            let matches = |fact: &Fact| {
                trace.is_none_or(|trace| trace == fact.trace)
                    && (actor.is_none() || actor == fact.origin.map(|origin| origin.actor))
                    && types.as_ref().is_none_or(|types| types.selects(&fact.change))
            };
            let found = rows.latest_events(&EventLookup { object, first_index, until, limit, matches: &matches })?;
            body.data = found.items.iter().map(|item| event(item, call.caller)).collect();
            body.has_more = found.next.is_some();
            body.next_cursor = found.next.map(|(index, sub)| {
                let next = Cursor { after: u128::from(index) << 32 | u128::from(sub), index: rows.index() };
                call.api.cursors.seal(&name, next)
            });
        }
        Ok(Json::new(&body).read(&rows))
    });
    read.await.map_err(Problem::storage)?
}
