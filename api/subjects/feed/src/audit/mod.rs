//! `GET /audit`: who changed what, when and from which address, newest first.
//!
//! A record is one transaction of the feed. Without filters, the list has what staff and programs
//! did, and not the purchases of buyers.

mod amounts;
mod coupons;
mod differences;
mod offers;
mod waived_shipping;

use std::net::IpAddr;

use agora_actors::{
    ReadView,
    read::{AuditFilter, AuditRecord},
    spawn_blocking,
};
use agora_api_base::{
    access::{auth::Access, readers::subjects_of},
    endpoint::{Call, Endpoint},
    request::{cursor::Cursor, headers::Reading, parameters, query::Query},
    response::{
        page::PageView,
        problem::{ApiResult, FieldError, Problem},
        text::{Text, Trace},
        time::{ShopZone, Time},
        typed::Json,
    },
    shared::{
        actor_view::{ActorNames, ActorView, actor_schema},
        settings::settings_in,
    },
};
use agora_domain::{
    Uid,
    buyers::Customer,
    document::all_kinds,
    people::{Actor, AuditTopic, Permission},
};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::{Value, json};

use coupons::{IssuedCouponsView, issued_by};
use differences::{AuditChangeView, changes_of};

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/audit", Access::Shop, "listAuditRecords", records)
            .needs(Permission::AuditRead)
            .about(
                "Lists who changed what, newest first, with the values before and after. Without `actor` and `object`, \
                 it lists what staff and programs did. A page may be short before the end: follow `next_cursor`.",
            )
            .reads(&["actor", "object", "topic_in", "created_gte", "created_lt", "created_lte", "limit", "cursor"])
            .describes(parameter),
    ]
}

fn parameter(name: &str) -> Option<Value> {
    let topics = AuditTopic::ALL.map(AuditTopic::as_str);
    match name {
        "actor" => Some(actor_schema()),
        "object" => Some(json!({"type": "string", "description": "The id of any object, or an order number."})),
        "topic_in" => Some(parameters::choices(&topics, "Selects what staff and programs did, by topic.")),
        _ => None,
    }
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "AuditPage")]
struct AuditPageView {
    #[serde(flatten)]
    page: PageView<AuditRecordView>,
}

/// The changes of one request.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "AuditRecord")]
struct AuditRecordView {
    /// The log index and the `sub` of its first event, as in `120331.4`.
    id: String,
    log_index: u64,
    time: Time,
    #[serde(flatten)]
    actor: ActorView,
    /// The client's network address.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String")]
    address: Option<IpAddr>,
    /// The member of staff who has reset this customer's password, and so may have acted as the customer.
    #[serde(skip_serializing_if = "Option::is_none")]
    password_reset: Option<PasswordResetView>,
    /// The coupons that the request has printed or issued. Needs `promotions:read`.
    #[serde(skip_serializing_if = "Option::is_none")]
    coupons: Option<IssuedCouponsView>,
    trace_id: Text<Trace>,
    /// One for each event.
    changes: Vec<AuditChangeView>,
}

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
struct PasswordResetView {
    #[serde(flatten)]
    actor: ActorView,
    time: Time,
}

fn password_reset(
    rows: &ReadView,
    names: &mut ActorNames<'_>,
    record: &AuditRecord,
) -> ApiResult<Option<PasswordResetView>> {
    let Some(Actor::Customer(account)) = record.origin.map(|origin| origin.actor) else { return Ok(None) };
    let customer = rows.content_as_of::<Customer>(account.0, record.index)?;
    let Some(reset) = customer.and_then(|customer| customer.password_reset) else { return Ok(None) };
    Ok(Some(PasswordResetView { actor: names.view(reset.by.parse().ok())?, time: Time(reset.at.ms()) }))
}

/// Parses an id with the prefix of any kind of entity, or an order number.
pub fn object_id(text: &str) -> Option<Uid> {
    let prefixes = all_kinds().map(|rules| rules.kind.id_prefix).chain(["sku_", "acc_", "ord_", ""]);
    prefixes.filter_map(|prefix| text.trim().strip_prefix(prefix)).find_map(|bare| bare.parse().ok())
}

fn filter(query: &Query<'_>) -> ApiResult<AuditFilter> {
    let actor: Option<Actor> = query.actor()?;
    let object = query.read_given("object", "an id such as sku_01…, or an order number", object_id)?;
    let mut topics = query.read_choices("topic_in", &AuditTopic::ALL, AuditTopic::as_str)?;
    if !topics.is_empty() && actor.is_some_and(|actor| !actor.works_for_shop()) {
        let message = "topic_in selects what staff and programs did: leave it out for this actor";
        return Err(Problem::invalid(FieldError::parameter("topic_in", "INVALID", message)));
    }
    if topics.is_empty() && actor.is_none() && object.is_none() {
        topics = AuditTopic::ALL.into();
    }
    let chosen = AuditTopic::ALL.into_iter().filter(|topic| topics.contains(topic));
    Ok(AuditFilter { actor, subjects: chosen.flat_map(subjects_of).collect(), object, first_index: 0 })
}

/// Returns the first and the last log index of the requested period.
pub fn indexes(call: &Call, query: &Query<'_>, rows: &ReadView) -> ApiResult<(u64, u64)> {
    let zone = ShopZone::named(settings_in(rows, &call.api.shop)?.time_zone.as_deref());
    let period =
        |name| query.read_given(name, "a date such as 2026-11-20, or a time in RFC 3339", |text| zone.period(text));
    let before = |time_ms: i64| rows.index_at(time_ms - 1);
    let first = period("created_gte")?.map(|(first_ms, _)| before(first_ms)).transpose()?;
    let ends = [period("created_lt")?.map(|(first_ms, _)| first_ms), period("created_lte")?.map(|(_, end_ms)| end_ms)];
    let last = ends.into_iter().flatten().min().map(before).transpose()?;
    Ok((first.map_or(0, |index| index + 1), last.unwrap_or(rows.index())))
}

fn describe(
    call: &Call,
    rows: &ReadView,
    names: &mut ActorNames<'_>,
    record: &AuditRecord,
) -> ApiResult<AuditRecordView> {
    // The address of a buyer is personal data.
    let shown = record.origin.filter(|origin| !origin.actor.is_buyer() || call.may(Permission::CustomersRead));
    Ok(AuditRecordView {
        id: format!("{}.{}", record.index, record.sub),
        log_index: record.index,
        time: Time(record.time_ms),
        actor: names.view(record.origin.map(|origin| origin.actor))?,
        address: shown.and_then(|origin| origin.address),
        password_reset: password_reset(rows, names, record)?,
        coupons: if call.may(Permission::PromotionsRead) { issued_by(rows, record)? } else { None },
        trace_id: Text(Trace(record.trace)),
        changes: changes_of(call, rows, record)?,
    })
}

async fn records(call: Call) -> ApiResult<Json<AuditPageView>> {
    let query = call.query()?;
    let (limit, filter) = (query.limit()?, filter(&query)?);
    let name = format!("audit {:?}", ["actor", "object", "topic_in"].map(|name| query.given(name)));
    let cursor = call.cursor(&query, &name)?;
    let rows = call.view_from(Reading::Many, cursor.map_or(0, |cursor| cursor.index)).await?;
    let (first_index, last_index) = indexes(&call, &query, &rows)?;
    let continued = cursor.map_or((u64::MAX, 0), |cursor| ((cursor.after >> 32) as u64, cursor.after as u32));
    let until = continued.min((last_index, u32::MAX));
    // A page may take tens of milliseconds.
    let read = spawn_blocking(move || {
        let filter = AuditFilter { first_index, ..filter };
        let (page, next) = rows.audit_trail(&filter, until, limit)?;
        let mut names = ActorNames::new(&rows, call.caller);
        let data: ApiResult<Vec<_>> = page.items.iter().map(|one| describe(&call, &rows, &mut names, one)).collect();
        let next = Cursor { after: u128::from(next.0) << 32 | u128::from(next.1), index: rows.index() };
        let next_cursor = page.more.then(|| call.api.cursors.seal(&name, next));
        let page = PageView { data: data?, has_more: page.more, next_cursor, as_of_index: rows.index() };
        Ok(Json::new(&AuditPageView { page }).read(&rows))
    });
    read.await.map_err(Problem::storage)?
}
