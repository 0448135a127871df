//! `/changes` as Server-Sent Events.

use std::{convert::Infallible, fmt::Write, time::Duration};

use agora_api_base::{
    access::tickets,
    endpoint::Call,
    request::headers::Reading,
    response::{
        problem::{ApiResult, FieldError, Problem},
        reply::Reply,
        text::Trace,
    },
    state::ApiState,
};
use axum::body::Body;
use futures_util::{
    StreamExt,
    stream::{iter, unfold},
};
use http::{HeaderMap, HeaderName, header::ACCEPT};
use tokio::time::{Instant, sleep_until};

use super::{
    hub::{LiveNews, LiveSubscription, stopping},
    pushed,
};
use crate::pages::{Wanted, check_place, from_hex, lineage, wanted};

const EVENT_STREAM: &str = "text/event-stream";
/// Interval between comments, which keep proxies from closing a quiet stream.
const COMMENT_PAUSE: Duration = Duration::from_secs(15);
const COMMENT: &str = ":\n\n";

/// Whether the client prefers an event stream. One that lists it after JSON gets pages.
pub fn wants_stream(headers: &HeaderMap) -> bool {
    let first = headers.get(ACCEPT).and_then(|types| types.to_str().ok()?.split([',', ';']).next());
    first.is_some_and(|first| first.trim().eq_ignore_ascii_case(EVENT_STREAM))
}

pub async fn stream(call: Call) -> ApiResult<Reply> {
    let mut wanted = wanted(&call)?;
    if let Some((lineage, after)) = last_event_id(&call.headers)? {
        (wanted.lineage, wanted.after) = (Some(lineage), after);
    }
    let lineage = lineage(&call, &wanted)?;
    check_place(&call, wanted.after, lineage).await?;
    // A node that is cut off refuses the request.
    call.view(Reading::Many).await?;
    let subscription = LiveSubscription::open(&call, call.caller, None)?;
    let source = ChangeStream { api: call.api.clone(), subscription, wanted, lineage };
    let chunks = unfold(source, |mut source| async move {
        let chunk = source.next_chunk().await.ok().flatten()?;
        Some((chunk, source))
    });
    // Some proxies pass on the head of a response only with the first byte of its body.
    let body = Body::from_stream(iter([COMMENT.to_owned()]).chain(chunks).map(Ok::<String, Infallible>));
    Ok(Reply::stream(body, EVENT_STREAM).with_header(HeaderName::from_static("x-accel-buffering"), "no"))
}

fn last_event_id(headers: &HeaderMap) -> ApiResult<Option<(u128, u64)>> {
    let Some(id) = headers.get("last-event-id").filter(|id| !id.is_empty()) else { return Ok(None) };
    let parts = id.to_str().ok().and_then(|id| id.split_once(':'));
    let position = parts.and_then(|(lineage, index)| from_hex(lineage).zip(index.parse::<u64>().ok()));
    let message = "Last-Event-ID must be the last id of the stream: a lineage, a colon and a log index";
    position.map(Some).ok_or_else(|| Problem::invalid(FieldError::header("Last-Event-ID", "INVALID", message)))
}

struct ChangeStream {
    api: ApiState,
    subscription: LiveSubscription,
    wanted: Wanted,
    lineage: u128,
}

impl ChangeStream {
    /// Waits for events, or for the time of a comment. Returns `None` when the node stops.
    async fn next_chunk(&mut self) -> ApiResult<Option<String>> {
        // The server closes a connection on which nothing was sent for its idle timeout.
        let comment_at = Instant::now() + COMMENT_PAUSE.min(Duration::from_millis(self.api.config.idle_timeout_ms / 2));
        loop {
            let chunk = tokio::select! {
                biased;
                () = stopping(&self.api) => return Ok(None),
                () = sleep_until(comment_at) => COMMENT.to_owned(),
                news = self.subscription.next(self.wanted.after) => self.take(&news?)?,
            };
            if !chunk.is_empty() {
                tickets::recheck(&self.api, &self.api.shop.read_local()?, self.wanted.caller)?;
                return Ok(Some(chunk));
            }
        }
    }

    fn take(&mut self, news: &LiveNews) -> ApiResult<String> {
        let mut chunk = String::new();
        let LiveNews::Batch(batch) = news else { return Ok(chunk) };
        let items: Vec<_> =
            batch.items_after(self.wanted.after).iter().filter(|item| self.wanted.selects(item)).collect();
        let events = pushed::events(&self.api, self.wanted.caller, self.lineage, &items)?;
        for (index, event, is_last) in pushed::with_ends(events) {
            // Writing to a string cannot fail.
            if is_last {
                let _ = writeln!(chunk, "id: {}:{index}", Trace(self.lineage));
            }
            let _ = write!(chunk, "data: {event}\n\n");
        }
        self.subscription.count_frames(items.len());
        self.wanted.after = batch.last;
        Ok(chunk)
    }
}
