//! `/changes`: the feed of all events, in the order of the log and without gaps.
//!
//! A consumer stores `next_after` and sends it as `after` in its next request. Log entries are
//! never split between pages, so a position in the feed is a single number. With `wait`, the
//! response is delayed until there are events or the time is over. If the events after the
//! requested position were deleted, the response is 410: the consumer reads the current state and
//! continues from `head_index`. The response is also 410 if the position belongs to another
//! history, because the cluster was restored. Every page contains the `lineage` of the cluster, and
//! a consumer that sends it back always detects such a change.
//!
//! A consumer receives every event, and the data only of those that it may read, see
//! [`agora_api_base::access::readers`].

use std::{borrow::Cow, time::Duration};

use agora_actors::{FeedItem, ReadView};
use agora_api_base::{
    access::{
        auth::{Access, Caller},
        readers::may_read,
        revocation,
    },
    endpoint::{Call, Endpoint},
    request::{headers::Reading, parameters},
    response::{
        problem::{ApiResult, Code, Details, FieldError, Problem, Success},
        reply::Reply,
        schema::{self, about, count, object, one_of, open_object, string, time, whole},
        text::{Text, Trace},
        time::Time,
    },
    shared::{account_kind::account_kind, actor_view::actor_schema},
};
use agora_api_orders::orders::{describe_order, order_event_types};
use agora_api_stock::stock::describe_movement;
use agora_domain::{
    AccountEvent, Change, ClaimEvent, DocumentEvent, Money, OrderId, QuotaEvent, SkuEvent, SkuId, SkuTerms, Uid,
    claim::{self, ORDER_RECEIPTS, SKU_CODES},
    document::{DocumentBody, DocumentRules, KINDS, hide_secrets},
    people::{Actor, Permission},
    pricing::Coupon,
    quota::QuotaKey,
};
use serde::Serialize;
use serde_json::{Value, json};
use tokio::time::Instant;

/// Default number of events on a page. A page may have more, because its last log entry is returned
/// whole.
const EVENTS_DEFAULT: usize = 100;
/// Maximum number of events that a request may ask for.
pub const EVENTS_MAX: usize = 1_000;
/// Maximum number of event types in one request.
const TYPES_MAX: usize = 50;
/// Maximum number of events that a request for some event types reads before it returns its
/// position: a fraction of a second of work.
const EVENTS_READ_MAX: usize = 100_000;
/// Pause between reads of a long poll for some event types.
const FILTER_PAUSE: Duration = Duration::from_millis(20);
/// Time after which a client may retry on a node that is joining.
const SOON: Duration = Duration::from_secs(1);
/// Tells a consumer that lost its position how to continue.
const HINT: &str =
    "read the current state with Min-Index set to head_index, then continue with after=head_index and this lineage";
/// All event types except those of orders and documents.
const TYPES: [&str; 21] = [
    "catalog.sku.created",
    "catalog.sku.changed",
    "catalog.sku_code.taken",
    "inventory.stock.received",
    "inventory.stock.adjusted",
    "inventory.stock.reserved",
    "inventory.stock.released",
    "inventory.stock.deducted",
    "inventory.stock.transferred",
    "inventory.stock.changed",
    "customer.account.created",
    "wallet.balance.adjusted",
    "wallet.balance.held",
    "wallet.balance.released",
    "wallet.balance.captured",
    "wallet.balance.paid",
    "wallet.balance.refunded",
    "shop.code.taken",
    "shop.code.released",
    "shop.quota.used",
    "shop.quota.released",
];

/// Returns all event types. Requests for other ones are rejected.
fn all_types() -> impl Iterator<Item = Cow<'static, str>> {
    let of_documents = KINDS.iter().flat_map(|rules| rules.kind.event_types());
    TYPES.into_iter().chain(order_event_types()).map(Cow::Borrowed).chain(of_documents.map(Cow::Owned))
}

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/changes", Access::Shop, "listChanges", list)
            .needs(Permission::ChangesRead)
            .about(
                "Returns the events after a log index, in order and without gaps. With `wait`, the response is delayed \
                 until there are events. With `types` or `actor`, a page may be empty before the end of the feed: \
                 continue from `next_after`.",
            )
            .reads(&["after", "limit", "wait", "types", "actor", "lineage"])
            .describes(parameter)
            .gives("Changes"),
    ]
}

fn parameter(name: &str) -> Option<Value> {
    Some(match name {
        "after" => parameters::with_default(
            about(count(), "`next_after` of the previous page: the log index after which events are returned."),
            0,
        ),
        "limit" => parameters::with_default(
            about(
                whole(1, EVENTS_MAX as i64),
                "Number of events. A page can be longer, because entries are not divided.",
            ),
            EVENTS_DEFAULT,
        ),
        "wait" => parameters::wait("0s", "Time to wait for an event, if there is none."),
        "types" => parameters::like("order.order.paid", "Event types, separated by commas. Default: all."),
        "actor" => actor_schema(),
        "lineage" => json!({
            "type": "string",
            "pattern": "^([0-9a-f]{32})?$",
            "description": "The `lineage` of the previous page. 410 if the cluster has a different history now.",
        }),
        _ => return None,
    })
}

pub fn schemas() -> Value {
    let mut aggregates = vec!["sku", "order", "account", "claim", "quota"];
    aggregates.extend(KINDS.iter().map(|rules| rules.kind.name));
    json!({
        "Event": object([
            ("index", count()),
            ("sub", count()),
            ("type", string()),
            ("version", count()),
            ("aggregate", one_of(&aggregates)),
            ("aggregate_id", string()),
            ("aggregate_version", count()),
            ("time", time()),
            ("actor?", actor_schema()),
            ("data", open_object([])),
            ("stock?", object([
                ("on_hand_pre", count()),
                ("on_hand_post", count()),
                ("reserved_pre", count()),
                ("reserved_post", count()),
            ])),
            ("trace_id", schema::hex(32)),
            ("prev_hash", schema::hex(64)),
        ]),
        "Changes": object([
            ("data", schema::list("Event")),
            ("head_index", count()),
            ("next_after", count()),
            ("lineage", schema::hex(32)),
        ]),
    })
}

#[derive(Serialize)]
struct ChangesView {
    data: Vec<EventView>,
    /// Index of the last entry that this node has applied.
    head_index: u64,
    /// Value of `after` for the next request.
    next_after: u64,
    /// Identity of the cluster's history. It changes when the cluster is restored.
    lineage: Text<Trace>,
}

#[derive(Serialize)]
struct EventView {
    index: u64,
    sub: u32,
    #[serde(rename = "type")]
    kind: Cow<'static, str>,
    /// Version of the format of `data`.
    version: u32,
    aggregate: &'static str,
    aggregate_id: String,
    aggregate_version: u64,
    time: Time,
    /// Absent in events from before feature level 8.
    #[serde(skip_serializing_if = "Option::is_none")]
    actor: Option<Text<Actor>>,
    data: Value,
    /// Stock before and after the event, if the event changed it.
    #[serde(skip_serializing_if = "Option::is_none")]
    stock: Option<StockMoveView>,
    trace_id: Text<Trace>,
    /// Hash of the audit chain before this entry.
    prev_hash: String,
}

#[derive(Serialize)]
struct StockMoveView {
    on_hand_pre: u64,
    on_hand_post: u64,
    reserved_pre: u64,
    reserved_post: u64,
}

struct Wanted {
    after: u64,
    limit: usize,
    wait: Duration,
    types: Vec<Cow<'static, str>>,
    actor: Option<Actor>,
    /// The history that the consumer knows.
    lineage: Option<u128>,
    /// Number of events that this request may still read.
    events_left: usize,
    /// The consumer. It receives the data of an event only if it may read the resource.
    caller: Caller,
}

impl Wanted {
    fn is_filtered(&self) -> bool {
        !self.types.is_empty() || self.actor.is_some()
    }

    /// Appends events of the requested types to a page, and moves `after` past the entries that
    /// were read. Returns true when the page is full and entries are left. Entries are never split.
    fn take(&mut self, items: Vec<FeedItem>, page: &mut Vec<EventView>) -> bool {
        for item in items {
            if page.len() >= self.limit && item.index != self.after {
                return true;
            }
            self.after = item.index;
            if self.actor.is_some() && self.actor != item.fact.origin.map(|origin| origin.actor) {
                continue;
            }
            let event = event(item, self.caller);
            if self.types.is_empty() || self.types.contains(&event.kind) {
                page.push(event);
            }
        }
        false
    }
}

fn wanted(call: &Call) -> ApiResult<Wanted> {
    let query = call.query()?;
    let after = query.read("after", "a log index such as 120331", |text| text.parse().ok())?;
    let limit = query.read("limit", &format!("a whole number from 1 to {EVENTS_MAX}"), |text| {
        text.parse().ok().filter(|limit| (1..=EVENTS_MAX).contains(limit))
    })?;
    let wait = query.wait()?;
    // Empty on the first request of a consumer that sends the lineage of its last page.
    let lineage = query.read("lineage", "the lineage of an earlier page, 32 hex digits", |text| {
        if text.is_empty() { Some(None) } else { from_hex(text).map(Some) }
    })?;
    let mut types = Vec::new();
    for name in query.get("types").into_iter().flat_map(|list| list.split(',')).filter(|name| !name.is_empty()) {
        let known = all_types().find(|known| known == name);
        let Some(known) = known.filter(|_| types.len() < TYPES_MAX) else {
            let all: Vec<_> = all_types().collect();
            let message = format!("types must be a comma-separated list of: {}", all.join(", "));
            return Err(Problem::invalid(FieldError::parameter("types", "INVALID", message)));
        };
        types.push(known);
    }
    Ok(Wanted {
        after: after.unwrap_or(0),
        limit: limit.unwrap_or(EVENTS_DEFAULT),
        wait: wait.unwrap_or_default(),
        types,
        actor: query.actor()?,
        lineage: lineage.flatten(),
        events_left: EVENTS_READ_MAX,
        caller: call.caller,
    })
}

fn from_hex(text: &str) -> Option<u128> {
    let is_hex = text.len() == 32 && text.bytes().all(|byte| byte.is_ascii_hexdigit());
    if is_hex { u128::from_str_radix(text, 16).ok() } else { None }
}

async fn list(call: Call) -> ApiResult<Reply> {
    let mut wanted = wanted(&call)?;
    let lineage = lineage(&call, &wanted)?;
    check_place(&call, wanted.after, lineage).await?;
    // A waiting consumer costs a timer and a task. Beyond the limit, long polls return at once and
    // the consumers retry.
    let api = call.api.clone();
    let slot = if wanted.wait.is_zero() { None } else { api.metrics.polls.try_acquire().ok() };
    let mut until = Instant::now() + if slot.is_some() { wanted.wait } else { Duration::ZERO };
    let mut applied = api.shop.feed_wake();
    let mut stop = api.stop.subscribe();
    loop {
        applied.mark_unchanged();
        let view = call.view(Reading::Many).await?;
        revocation::check(&view, call.caller.credential)?;
        let body = page(&view, lineage, &mut wanted).await?;
        let has_something = !body.data.is_empty() || body.next_after < body.head_index;
        if has_something || wanted.events_left == 0 || Instant::now() >= until {
            return Ok(Reply::json(Success::Ok, &body).read(view.index(), view.staleness()));
        }
        drop(view);
        tokio::select! {
            _ = tokio::time::timeout_at(until, applied.changed()) => {}
            _ = stop.wait_for(|stop| *stop) => until = Instant::now(),
        }
        if wanted.is_filtered() {
            // Otherwise a consumer of a rare event type would be woken by every entry.
            tokio::time::sleep(FILTER_PAUSE).await;
        }
    }
}

/// Returns the lineage of the cluster.
///
/// # Errors
/// 410 when the consumer knows another lineage, 503 when this node does not know it yet.
fn lineage(call: &Call, wanted: &Wanted) -> ApiResult<u128> {
    let lineage = call.api.lineage().ok_or_else(|| {
        Problem::new(Code::Syncing, "this node has not joined its cluster yet: use another node").after(SOON)
    })?;
    if wanted.lineage.is_some_and(|known| known != lineage) {
        let detail = "the cluster does not have the given lineage: it was restored or created again";
        return Err(other_history(detail, "OTHER_LINEAGE", lineage, call.api.shop.cluster().applied_index()));
    }
    Ok(lineage)
}

/// Rejects a position beyond the end of the feed: the entries up to it were lost with an earlier
/// history, and waiting for new ones would skip events. A node that lags does not know the end, so
/// it requests it from the leader. Without a leader the end is unknown, and the position is
/// accepted.
async fn check_place(call: &Call, after: u64, lineage: u128) -> ApiResult<()> {
    let cluster = call.api.shop.cluster();
    if after <= cluster.applied_index() {
        return Ok(());
    }
    let deadline = Instant::now() + Duration::from_millis(call.api.config.read_timeout_ms);
    match cluster.journal().read_barrier(deadline).await {
        Ok(end) if after > end => {
            let detail = format!(
                "after is {after}, but the feed ends at {end}: it is not from this feed, or the cluster was restored"
            );
            Err(other_history(detail, "BEYOND_END", lineage, end))
        }
        Ok(_) | Err(_) => Ok(()),
    }
}

fn other_history(
    detail: impl Into<Cow<'static, str>>,
    reason: &'static str,
    lineage: u128,
    head_index: u64,
) -> Box<Problem> {
    let lineage = Trace(lineage).to_string();
    Problem::new(Code::HistoryChanged, detail).with(Details::History { reason, head_index, lineage, hint: HINT })
}

/// Reads the feed from `wanted.after`, which moves past the entries that were read, up to the last
/// applied one. Stops at the first events of the requested types, at the end of the feed, or when
/// `wanted.events_left` is used up.
async fn page(view: &ReadView, lineage: u128, wanted: &mut Wanted) -> ApiResult<ChangesView> {
    let head_index = view.index();
    let oldest = view.feed_oldest()?;
    if wanted.after.saturating_add(1) < oldest && is_cut(view, oldest)? {
        return Err(truncated(oldest, head_index, lineage));
    }
    // Most events of a filtered feed are skipped, so it is read in large steps.
    let step = if wanted.is_filtered() { EVENTS_MAX } else { wanted.limit };
    let mut data = Vec::new();
    loop {
        let items = view.feed(wanted.after, step)?;
        let is_last = items.len() < step;
        wanted.events_left = wanted.events_left.saturating_sub(items.len());
        let is_full = wanted.take(items, &mut data);
        if is_last && !is_full {
            // The last page also skips entries without events, such as a leader's first entry or a
            // checkpoint.
            wanted.after = head_index.max(wanted.after);
        }
        if is_last || !data.is_empty() || wanted.events_left == 0 {
            return Ok(ChangesView { data, head_index, next_after: wanted.after, lineage: Text(Trace(lineage)) });
        }
        // Lets other requests of this thread run between two steps.
        tokio::task::yield_now().await;
    }
}

/// Whether the beginning of the feed was deleted. The audit chain of a complete feed starts at
/// zero.
fn is_cut(view: &ReadView, oldest: u64) -> ApiResult<bool> {
    let items = view.feed(0, 1)?;
    Ok(items.first().is_some_and(|first| first.index == oldest && first.prev_head != [0; 32]))
}

fn truncated(oldest: u64, head_index: u64, lineage: u128) -> Box<Problem> {
    let oldest_after = oldest.saturating_sub(1);
    let detail = format!("the events up to index {oldest_after} were deleted");
    let lineage = Trace(lineage).to_string();
    Problem::new(Code::FeedTruncated, detail).with(Details::Feed { oldest_after, head_index, lineage, hint: HINT })
}

fn event(item: FeedItem, caller: Caller) -> EventView {
    let is_readable = may_read(caller, &item.fact.change);
    let EventDescription { kind, aggregate, aggregate_id, data } = describe(&item.fact.change, caller, is_readable);
    EventView {
        index: item.index,
        sub: item.sub,
        kind,
        version: 1,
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
    use std::fmt::Write;
    bytes.iter().fold(String::with_capacity(bytes.len() * 2), |mut text, byte| {
        // Writing to a string cannot fail.
        let _ = write!(text, "{byte:02x}");
        text
    })
}

/// An event in the terms of the API.
pub struct EventDescription {
    pub kind: Cow<'static, str>,
    pub aggregate: &'static str,
    pub aggregate_id: String,
    pub data: Value,
}

/// Describes an event. If it is not readable, only its type and its object remain.
pub fn describe(change: &Change, caller: Caller, is_readable: bool) -> EventDescription {
    let mut event = describe_whole(change, caller);
    if !is_readable {
        event.data = json!({});
        // The id of a claim is the hash of its code, and the code of a coupon follows from its id.
        if ["claim", Coupon::KIND.name].contains(&event.aggregate) {
            event.aggregate_id.clear();
        }
    }
    if matches!(change, Change::Quota(id, _) if QuotaKey::reveals_address(*id)) {
        event.aggregate_id.clear();
    }
    event
}

fn describe_whole(change: &Change, caller: Caller) -> EventDescription {
    let (aggregate, aggregate_id, (kind, data)) = match change {
        Change::Sku(id, event) => ("sku", id.to_string(), describe_sku(event)),
        Change::Order(id, event) => ("order", id.to_string(), describe_order(event, caller)),
        Change::Account(id, event) => ("account", id.to_string(), describe_account(event)),
        Change::Claim(id, event) => ("claim", id.to_string(), describe_claim(event)),
        Change::Quota(id, event) => ("quota", id.to_string(), describe_quota(event)),
        Change::Document(id, event) => return describe_document(*id, event),
    };
    EventDescription { kind: kind.into(), aggregate, aggregate_id, data }
}

/// Tells an event of a document. The data is the complete content of the document, in the form that
/// its endpoints return, or empty if it was deleted.
fn describe_document(id: Uid, event: &DocumentEvent) -> EventDescription {
    let (DocumentEvent::Written { kind, event_type, .. } | DocumentEvent::Removed { kind, event_type, .. }) = event;
    let rules = DocumentRules::find(*kind);
    let mut data = match event {
        // The leader has written it as JSON.
        DocumentEvent::Written { body, .. } => serde_json::from_str(body).unwrap_or_default(),
        DocumentEvent::Removed { .. } => json!({}),
    };
    // Without the rules of a kind, which only a later release knows, nothing is known to be public.
    match rules {
        Some(rules) => hide_secrets(&mut data, rules.secrets),
        None => data = json!({}),
    }
    let aggregate = rules.map_or("document", |rules| rules.kind.name);
    let aggregate_id = rules.map_or_else(|| id.to_string(), |rules| rules.id_text(id));
    EventDescription { kind: event_type.clone().into(), aggregate, aggregate_id, data }
}

fn describe_claim(event: &ClaimEvent) -> (&'static str, Value) {
    let (ClaimEvent::Taken { name, owner } | ClaimEvent::Released { name, owner }) = event;
    let (realm, _) = claim::parts(name);
    let kind = match event {
        ClaimEvent::Taken { .. } if realm == SKU_CODES => "catalog.sku_code.taken",
        ClaimEvent::Taken { .. } => "shop.code.taken",
        ClaimEvent::Released { .. } => "shop.code.released",
    };
    // A realm is named after the kind of its owners, such as `location_code` or `product_sku`.
    let owners = realm.rsplit_once('_').map(|(owners, _)| owners);
    let rules = KINDS.iter().find(|rules| owners == Some(rules.kind.name));
    let owner = match rules {
        Some(rules) => rules.id_text(*owner),
        None if realm == ORDER_RECEIPTS => OrderId(*owner).number(),
        None => SkuId(*owner).to_string(),
    };
    (kind, json!({"name": name, "owner": owner}))
}

fn describe_quota(event: &QuotaEvent) -> (&'static str, Value) {
    match event {
        QuotaEvent::Used { by, amount, limit } => {
            // JavaScript cannot represent the number that stands for no limit.
            let limit = (*limit < u64::MAX).then_some(limit);
            ("shop.quota.used", json!({"by": by.to_string(), "amount": amount, "limit": limit}))
        }
        QuotaEvent::Released { by, amount } => ("shop.quota.released", json!({"by": by.to_string(), "amount": amount})),
    }
}

fn money(money: &Money) -> Value {
    json!({"amount": money.minor, "currency": money.currency.as_str()})
}

pub fn terms(terms: &SkuTerms) -> Value {
    json!({
        "sku_code": terms.code,
        "name": terms.name,
        "price": money(&terms.price),
        "sellable": terms.sellable,
    })
}

fn of_order(order: OrderId, name: &str, value: &Value) -> Value {
    json!({"order_id": order.to_string(), "order_no": order.number(), name: value})
}

fn describe_sku(event: &SkuEvent) -> (&'static str, Value) {
    match event {
        SkuEvent::Created { terms: now, .. } => ("catalog.sku.created", terms(now)),
        SkuEvent::Changed { terms: now } => ("catalog.sku.changed", terms(now)),
        SkuEvent::Moved(movement) => describe_movement(movement),
        SkuEvent::Received { quantity, reason } => {
            ("inventory.stock.received", json!({"quantity": quantity, "reason": reason}))
        }
        SkuEvent::Adjusted { delta, reason } => ("inventory.stock.adjusted", json!({"delta": delta, "reason": reason})),
        SkuEvent::Reserved { order, quantity } => {
            ("inventory.stock.reserved", of_order(*order, "quantity", &json!(quantity)))
        }
        SkuEvent::Released { order, quantity } => {
            ("inventory.stock.released", of_order(*order, "quantity", &json!(quantity)))
        }
        SkuEvent::Shipped { order, quantity } => {
            ("inventory.stock.deducted", of_order(*order, "quantity", &json!(quantity)))
        }
    }
}

fn describe_account(event: &AccountEvent) -> (&'static str, Value) {
    let of_order = |order: &OrderId, amount| of_order(*order, "amount", &money(amount));
    match event {
        AccountEvent::Created { kind, name, .. } => {
            ("customer.account.created", json!({"name": name, "kind": account_kind(*kind)}))
        }
        AccountEvent::Adjusted { amount, reason } => {
            ("wallet.balance.adjusted", json!({"amount": money(amount), "reason": reason}))
        }
        AccountEvent::Held { order, amount } => ("wallet.balance.held", of_order(order, amount)),
        AccountEvent::HoldReleased { order, amount } => ("wallet.balance.released", of_order(order, amount)),
        AccountEvent::Captured { order, amount } => ("wallet.balance.captured", of_order(order, amount)),
        AccountEvent::Paid { order, amount } => ("wallet.balance.paid", of_order(order, amount)),
        AccountEvent::Refunded { order, amount } => ("wallet.balance.refunded", of_order(order, amount)),
    }
}

#[cfg(test)]
mod tests {
    use agora_domain::{
        AccountId,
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
            serde_json::to_value(event(item, reader)).unwrap(),
            json!({
                "index": 12, "sub": 1, "type": "inventory.stock.reserved", "version": 1,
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

    #[test]
    fn a_taken_code_names_its_sku_as_every_other_answer_does() {
        let taken = ClaimEvent::Taken { name: "sku_code:T-1".to_owned(), owner: Uid(5) };
        let told = describe_whole(&Change::Claim(agora_domain::ClaimId(Uid(7)), taken), Caller::ANYONE);
        assert_eq!(told.kind, "catalog.sku_code.taken");
        assert_eq!(told.data, json!({"name": "sku_code:T-1", "owner": "sku_00000000000000000000000005"}));
    }

    #[test]
    fn a_code_of_a_document_names_the_document() {
        let released = ClaimEvent::Released { name: "location_code:WH-1".to_owned(), owner: Uid(5) };
        let told = describe_whole(&Change::Claim(agora_domain::ClaimId(Uid(7)), released), Caller::ANYONE);
        assert_eq!(told.kind, "shop.code.released");
        assert_eq!(told.data, json!({"name": "location_code:WH-1", "owner": "loc_00000000000000000000000005"}));
    }

    #[test]
    fn every_type_that_is_told_can_be_asked_for() {
        let by = Uid(1);
        let name = || "location_code:WH-1".to_owned();
        let (order, amount) = (OrderId(Uid(1)), Money::new(1, agora_domain::Currency::CNY));
        let reason = String::new;
        let told = [
            describe_sku(&SkuEvent::Received { quantity: 1, reason: reason() }).0,
            describe_sku(&SkuEvent::Adjusted { delta: 1, reason: reason() }).0,
            describe_sku(&SkuEvent::Reserved { order, quantity: 1 }).0,
            describe_sku(&SkuEvent::Released { order, quantity: 1 }).0,
            describe_sku(&SkuEvent::Shipped { order, quantity: 1 }).0,
            describe_account(&AccountEvent::Adjusted { amount, reason: reason() }).0,
            describe_account(&AccountEvent::Held { order, amount }).0,
            describe_account(&AccountEvent::HoldReleased { order, amount }).0,
            describe_account(&AccountEvent::Captured { order, amount }).0,
            describe_account(&AccountEvent::Paid { order, amount }).0,
            describe_account(&AccountEvent::Refunded { order, amount }).0,
            describe_account(&AccountEvent::Created {
                id: AccountId(Uid(1)),
                kind: agora_domain::AccountKind::House,
                name: reason(),
            })
            .0,
            describe_claim(&ClaimEvent::Taken { name: name(), owner: by }).0,
            describe_claim(&ClaimEvent::Released { name: name(), owner: by }).0,
            describe_quota(&QuotaEvent::Used { by, amount: 1, limit: 1 }).0,
            describe_quota(&QuotaEvent::Released { by, amount: 1 }).0,
        ];
        for kind in told {
            assert!(TYPES.contains(&kind), "{kind}");
        }
    }
}
