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

use std::time::Duration;

use agora_api_base::{
    access::{auth::Access, revocation},
    endpoint::{Call, Endpoint},
    request::{headers::Reading, parameters},
    response::{
        problem::ApiResult,
        schema::{self, about, count, whole},
        typed::Json,
    },
    shared::actor_view::actor_schema,
};
use agora_domain::people::Permission;
use serde_json::{Value, json};
use tokio::time::Instant;

use crate::pages::{ChangesView, EVENTS_DEFAULT, EVENTS_MAX, TYPES_TEXT, check_place, lineage, page, wanted};

/// Pause between reads of a long poll for some event types.
const FILTER_PAUSE: Duration = Duration::from_millis(20);

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/changes", Access::Shop, "listChanges", list)
            .needs(Permission::ChangesRead)
            .about(
                "Returns the events after a log index, in order and without gaps. With `wait`, the response is delayed \
                 until there are events. With a filter, a page may be empty before the end of the feed: \
                 continue from `next_after`. With `Accept: text/event-stream`, they are sent as Server-Sent Events.",
            )
            .reads(&["after", "limit", "wait", "types", "type", "actor", "readable_only", "lineage"])
            .describes(parameter),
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
        "types" => parameters::like("order.order.paid", TYPES_TEXT),
        "type" => parameters::like("order.order.paid", "Another name for `types`."),
        "actor" => actor_schema(),
        "readable_only" => parameters::with_default(
            about(schema::boolean(), "Omits the events whose data the client may not read, as a webhook does."),
            false,
        ),
        "lineage" => json!({
            "type": "string",
            "pattern": "^([0-9a-f]{32})?$",
            "description": "The `lineage` of the previous page. 410 if the cluster has a different history now.",
        }),
        _ => return None,
    })
}

async fn list(call: Call) -> ApiResult<Json<ChangesView>> {
    if crate::live::wants_stream(&call.headers) {
        return crate::live::stream(call).await.map(Json::unchecked);
    }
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
        let body = page(&api, &view, lineage, &mut wanted).await?;
        let has_something = !body.data.is_empty() || body.next_after < body.head_index;
        if has_something || wanted.has_read_enough() || Instant::now() >= until {
            return Ok(Json::new(&body).read(&view));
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
