//! Reading the feed forwards: a consumer's request, the checks of its position, and its pages.

use std::{borrow::Cow, time::Duration};

use agora_actors::{FeedItem, ReadView};
use agora_api_base::{
    access::{auth::Caller, misuse::WatchedClient, readers::may_read},
    endpoint::Call,
    request::query::Query,
    response::{
        problem::{ApiResult, Code, Details, FieldError, Problem},
        text::{Text, Trace},
    },
    state::ApiState,
};
use agora_domain::{Change, ErrorText, OrderEvent, people::Actor};
use schemars::JsonSchema;
use serde::Serialize;
use tokio::time::Instant;

use crate::events::{EventView, TypeFilter, event};

/// Default number of events on a page. A page may have more, because its last log entry is returned
/// whole.
pub const EVENTS_DEFAULT: usize = 100;
/// Maximum number of events that a request may ask for.
pub const EVENTS_MAX: usize = 1_000;
/// Maximum number of events that a request for some event types reads before it returns its
/// position: a fraction of a second of work.
pub const EVENTS_READ_MAX: usize = 100_000;
/// The same limit for the stored size of the events.
const BYTES_READ_MAX: usize = 16 << 20;
/// Time after which a client may retry on a node that is joining.
const SOON: Duration = Duration::from_secs(1);
/// Describes a parameter that lists event types.
pub const TYPES_TEXT: &str = "Event types, their aliases or prefixes such as `order.*`, separated by commas. `*` is \
    all but bookkeeping, such as carts and sessions. Default: all.";
/// Tells a consumer that lost its position how to continue.
const HINT: &str =
    "read the current state with Min-Index set to head_index, then continue with after=head_index and this lineage";

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Changes")]
pub struct ChangesView {
    pub data: Vec<EventView>,
    /// The index of the last entry that this node has applied.
    pub head_index: u64,
    /// The `after` of the next request. Store it together with `lineage`.
    pub next_after: u64,
    pub lineage: Text<Trace>,
}

/// A request for events, and its position in the feed.
pub struct Wanted {
    pub after: u64,
    pub limit: usize,
    pub wait: Duration,
    pub types: Option<TypeFilter>,
    pub actor: Option<Actor>,
    /// Whether events are omitted if the consumer may not read their data.
    pub is_readable_only: bool,
    /// The history that the consumer knows.
    pub lineage: Option<u128>,
    /// Number of events that this request may still read.
    pub events_left: usize,
    pub bytes_left: usize,
    /// The consumer. It receives the data of an event only if it may read the resource.
    pub caller: Caller,
}

impl Wanted {
    pub fn is_filtered(&self) -> bool {
        self.types.is_some() || self.actor.is_some() || self.is_readable_only
    }

    pub fn has_read_enough(&self) -> bool {
        self.events_left == 0 || self.bytes_left == 0
    }

    pub fn selects(&self, item: &FeedItem) -> bool {
        (self.actor.is_none() || self.actor == item.fact.origin.map(|origin| origin.actor))
            && self.types.as_ref().is_none_or(|types| types.selects(&item.fact.change))
            && (!self.is_readable_only || may_read(self.caller, &item.fact.change))
    }

    /// Appends events of the requested types to a page, and moves `after` past the entries that
    /// were read. Returns true when the page is full and entries are left. Entries are never split.
    fn take(&mut self, api: &ApiState, items: Vec<FeedItem>, page: &mut Vec<EventView>) -> bool {
        for item in items {
            if page.len() >= self.limit && item.index != self.after {
                return true;
            }
            self.after = item.index;
            if self.selects(&item) {
                count_buyer(api, self.caller, &item);
                page.push(event(&item, self.caller));
            }
        }
        false
    }
}

/// Counts an event with a buyer's address towards the alert for a mass export.
pub fn count_buyer(api: &ApiState, caller: Caller, item: &FeedItem) {
    if let Change::Order(_, OrderEvent::PlacedWithParts { account, .. }) = &item.fact.change
        && may_read(caller, &item.fact.change)
    {
        WatchedClient::new(api, caller.principal).count_if_old(account.0, item.time_ms);
    }
}

pub fn wanted(call: &Call) -> ApiResult<Wanted> {
    let query = call.query()?;
    let after = query.read("after", "a log index such as 120331", |text| text.parse().ok())?;
    let limit =
        query.read("limit", ErrorText::new("a whole number from 1 to {max}").with("max", EVENTS_MAX), |text| {
            text.parse().ok().filter(|limit| (1..=EVENTS_MAX).contains(limit))
        })?;
    let wait = query.wait()?;
    // Empty on the first request of a consumer that sends the lineage of its last page.
    let lineage = query.read("lineage", "the lineage of an earlier page, 32 hex digits", |text| {
        if text.is_empty() { Some(None) } else { from_hex(text).map(Some) }
    })?;
    Ok(Wanted {
        after: after.unwrap_or(0),
        limit: limit.unwrap_or(EVENTS_DEFAULT),
        wait: wait.unwrap_or_default(),
        types: types(&query)?,
        actor: query.actor()?,
        is_readable_only: query.read("readable_only", "true or false", |text| text.parse().ok())?.unwrap_or(false),
        lineage: lineage.flatten(),
        events_left: EVENTS_READ_MAX,
        bytes_left: BYTES_READ_MAX,
        caller: call.caller,
    })
}

/// Parses the parameter `types`, or its other name `type`. An empty one counts as missing.
pub fn types(query: &Query<'_>) -> ApiResult<Option<TypeFilter>> {
    let name = query.name_among("types", "type")?;
    let names: Vec<_> = query.get(name).into_iter().flat_map(|list| list.split(',')).collect();
    let names: Vec<_> = names.into_iter().map(str::trim).filter(|name| !name.is_empty()).collect();
    let filter = (!names.is_empty()).then(|| TypeFilter::parse(names)).transpose();
    filter.map_err(|message| Problem::invalid(FieldError::parameter(name, "INVALID", message)))
}

/// Parses a lineage or a trace id.
pub fn from_hex(text: &str) -> Option<u128> {
    let is_hex = text.len() == 32 && text.bytes().all(|byte| byte.is_ascii_hexdigit());
    if is_hex { u128::from_str_radix(text, 16).ok() } else { None }
}

/// Returns the lineage of the cluster.
///
/// # Errors
/// 410 when the consumer knows another lineage, 503 when this node does not know it yet.
pub fn lineage(call: &Call, wanted: &Wanted) -> ApiResult<u128> {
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
pub async fn check_place(call: &Call, after: u64, lineage: u128) -> ApiResult<()> {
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
/// the request has read enough.
pub async fn page(api: &ApiState, view: &ReadView, lineage: u128, wanted: &mut Wanted) -> ApiResult<ChangesView> {
    let head_index = view.index();
    let oldest = view.feed_oldest()?;
    if wanted.after.saturating_add(1) < oldest && is_cut(view, oldest)? {
        return Err(truncated(oldest, head_index, lineage));
    }
    // Most events of a filtered feed are skipped, so it is read in large steps.
    let step = if wanted.is_filtered() { EVENTS_MAX } else { wanted.limit };
    let mut data = Vec::new();
    loop {
        let page = view.feed_page(wanted.after, step)?;
        let mut items = page.items;
        let mut is_last = !page.more;
        // A consumer gets the events before a gap, and must then skip it explicitly.
        if view.has_lost(wanted.after.saturating_add(1)..=items.last().map_or(0, |last| last.index))?
            && let Some(gap) = view.gap_after(wanted.after)?
        {
            items.retain(|item| item.index < *gap.start());
            if items.is_empty() {
                return Err(truncated(gap.end() + 1, head_index, lineage));
            }
            is_last = false;
        }
        wanted.events_left = wanted.events_left.saturating_sub(items.len());
        wanted.bytes_left = wanted.bytes_left.saturating_sub(page.bytes);
        let is_full = wanted.take(api, items, &mut data);
        if is_last && !is_full {
            // The last page also skips entries without events, such as a leader's first entry or a
            // checkpoint.
            wanted.after = head_index.max(wanted.after);
        }
        if is_last || !data.is_empty() || wanted.has_read_enough() {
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
    let detail = format!("the events up to index {oldest_after} were deleted or lost");
    let lineage = Trace(lineage).to_string();
    Problem::new(Code::FeedTruncated, detail).with(Details::Feed { oldest_after, head_index, lineage, hint: HINT })
}
