//! The attempts and the parked deliveries of a webhook, and the calls that a person requests.
//!
//! The node that receives such a request makes the call, and reports it to the leader's log.

use std::time::Duration;

use agora_actors::{Consistency, ReadView};
use agora_api_base::{
    access::{auth::Access, revocation},
    documents::{self, DocumentView},
    endpoint::{Call, Endpoint, JsonBody, NoBody},
    kinds::{ParkedDelivery, ParkedStatus, WaitingEvent, Webhook, WebhookFault},
    request::{cursor::Cursor, headers::Reading},
    response::{
        page::PageView,
        problem::{ApiResult, Code, FieldError, Problem},
        schema::{about, merge, one_of},
        text::Trace,
        typed::Json,
    },
};
use agora_api_feed::{
    event_schemas::samples::sample_event,
    events::{TypeFilter, event_type, without_alias},
};
use agora_domain::{
    Document, ErrorText, EventId,
    document::{DocumentId, DocumentRequest},
    id::PrefixedId,
    people::Permission,
};
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};
use tokio::time::Instant;

use crate::{
    access::find,
    attempt::{WebhookAttempt, WebhookAttemptResult},
    board::{BoardQuery, ask_leader, wait_stored},
    message::PING,
    schedule::WebhookProgress,
    sender::WebhookSender,
    subscription::{WebhookSubscription, id_of},
};

/// Number of the latest log entries in which the model for a test event is searched.
const RECENT_ENTRIES: u64 = 2_000;
/// Maximum number of events that this search reads.
const RECENT_EVENTS_MAX: usize = 20_000;

pub fn endpoints() -> Vec<Endpoint> {
    let calls = [
        Endpoint::act(Method::POST, "/api/v2/webhooks/{webhook_id}/ping", "pingWebhook", ping)
            .about("Sends `webhook.ping`, and returns the attempt."),
        Endpoint::act(Method::POST, "/api/v2/webhooks/{webhook_id}/test", "testWebhook", send_test).about(
            "Sends a copy of a recent event of a type, or else an invented one, as a test. Returns the attempt.",
        ),
        Endpoint::act(
            Method::POST,
            "/api/v2/webhook-deliveries/{parked_delivery_id}/redeliver",
            "redeliverParkedDelivery",
            redeliver,
        )
        .about("Sends the first event of a parked or dead delivery now, and returns the attempt."),
    ];
    let reads = [
        Endpoint::get("/api/v2/webhooks/{webhook_id}/deliveries", Access::Shop, "listWebhookAttempts", attempts)
            .about("Lists the last 1,000 attempts with request and response, newest first. A new leader has none.")
            .reads(&["result", "limit", "cursor"])
            .describes(parameter)
            .may_fail_with(&[Code::CursorExpired]),
        Endpoint::get("/api/v2/webhooks/{webhook_id}/parked-deliveries", Access::Shop, "listParkedDeliveries", parked)
            .about("Lists the parked and dead deliveries of a webhook, newest first.")
            .reads(&["status", "limit", "cursor"])
            .describes(parameter)
            .may_fail_with(&[Code::CursorExpired]),
        Endpoint::get("/api/v2/webhook-deliveries/{parked_delivery_id}", Access::Shop, "getParkedDelivery", read)
            .about("Returns a parked or dead delivery."),
    ];
    calls.map(calling).into_iter().chain(reads.map(|read| read.needs(Permission::WebhooksRead))).collect()
}

fn calling(endpoint: Endpoint) -> Endpoint {
    endpoint.requires(Access::Shop).needs(Permission::WebhooksWrite)
}

fn parameter(name: &str) -> Option<Value> {
    match name {
        "result" => {
            Some(about(one_of(&WebhookAttemptResult::ALL.map(WebhookAttemptResult::as_str)), "Selects by result."))
        }
        "status" => Some(about(one_of(&ParkedStatus::ALL.map(ParkedStatus::as_str)), "Selects by status.")),
        _ => None,
    }
}

#[derive(Serialize, JsonSchema)]
struct WebhookAttemptPage {
    #[serde(flatten)]
    page: PageView<WebhookAttempt>,
    /// Null until the leader has started the webhook.
    progress: Option<WebhookProgress>,
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "ParkedDelivery")]
struct ParkedDeliveryView {
    #[serde(flatten)]
    delivery: DocumentView<ParkedDelivery>,
    /// The first of `events`, as it is sent.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Map<String, Value>")]
    event: Option<Value>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct WebhookTest {
    /// One event type, or its alias. The webhook need not select it.
    #[serde(rename = "type")]
    #[schemars(extend("examples" = ["order.order.paid"]))]
    event_type: String,
}

async fn attempts(call: Call, id: DocumentId<Webhook>) -> ApiResult<Json<WebhookAttemptPage>> {
    let query = call.query()?;
    let result = query.read_choice("result", &WebhookAttemptResult::ALL, WebhookAttemptResult::as_str)?;
    let (limit, name) = (query.limit()?, format!("{} {id} {result:?}", call.route()));
    let before = call.cursor(&query, &name)?.and_then(|cursor| u64::try_from(cursor.after).ok()).unwrap_or(u64::MAX);
    let view = call.view(Reading::One).await?;
    find(&call, &view, id)?;
    let reply = ask_leader(&call.api, id, BoardQuery::Attempts { before, result, limit: limit + 1 }).await?;
    let (has_more, mut data) = (reply.attempts.len() > limit, reply.attempts);
    data.truncate(limit);
    let next = data.last().filter(|_| has_more).map(|last| Cursor { after: last.number.into(), index: view.index() });
    let next_cursor = next.map(|next| call.api.cursors.seal(&name, next));
    let page = PageView { data, has_more, next_cursor, as_of_index: view.index() };
    let body = WebhookAttemptPage { page, progress: reply.progress };
    Ok(Json::new(&body).read(&view))
}

fn show(subscription: &WebhookSubscription, view: &ReadView, document: &Document) -> ApiResult<ParkedDeliveryView> {
    let delivery: ParkedDelivery = document.read()?;
    let first = first_event(&delivery)?;
    let is_lost = view.has_lost(first.id.index..=first.id.index)?;
    let event = if is_lost { None } else { Some(subscription.message(view, first)?) };
    Ok(ParkedDeliveryView { delivery: DocumentView::with(delivery, document, document.index), event })
}

fn first_event(delivery: &ParkedDelivery) -> ApiResult<WaitingEvent> {
    delivery.events.first().copied().ok_or_else(|| Problem::storage("a parked delivery has no event"))
}

async fn parked(call: Call, id: DocumentId<Webhook>) -> ApiResult<Json<PageView<ParkedDeliveryView>>> {
    let wanted = call.query()?.read_choice("status", &ParkedStatus::ALL, ParkedStatus::as_str)?;
    let statuses = ParkedStatus::ALL.into_iter().filter(|status| wanted.is_none_or(|wanted| wanted == *status));
    let lists: Vec<_> = statuses.map(|status| status.list(id.uid())).collect();
    let (_, webhook) = find(&call, &call.view(Reading::One).await?, id)?;
    let subscription = WebhookSubscription::new(&call.api, id.uid(), &webhook)?;
    let item = |view: &ReadView, document: &Document| show(&subscription, view, document).map(Some);
    documents::merged_page_of::<ParkedDelivery, _>(&call, &lists, true, item).await
}

async fn read(call: Call, id: DocumentId<ParkedDelivery>) -> ApiResult<Json<ParkedDeliveryView>> {
    let view = call.view(Reading::One).await?;
    let document = documents::find(&view, id)?;
    let (stored, webhook) = find(&call, &view, document.read::<ParkedDelivery>()?.webhook_id)?;
    let body = show(&WebhookSubscription::new(&call.api, stored.id, &webhook)?, &view, &document)?;
    Ok(Json::new(&body).version(document.version).read(&view))
}

/// Returns rows that confirm the client's credential. The usual check follows the handler, which is too
/// late for a call.
async fn confirmed_view(call: &Call) -> ApiResult<ReadView> {
    let view = call.api.shop.read(Consistency::Linearizable, None, call.deadline).await?;
    revocation::check(&view, call.caller.credential)?;
    Ok(view)
}

fn sender_of(call: &Call, view: &ReadView, id: DocumentId<Webhook>) -> ApiResult<WebhookSender> {
    WebhookSender::new(&call.api, view, id.uid(), &find(call, view, id)?.1)?.map_err(|fault| {
        let remedy = if fault == WebhookFault::SecretUnreadable { "rotate its secret" } else { "resume it" };
        let detail = format!("nothing is sent to this webhook, because of {}: {remedy}", json!(fault));
        Problem::new(Code::InvalidTransition, detail)
    })
}

/// Responds with an attempt. The call was made, so it is shown even if the leader cannot be reached.
async fn recorded(
    call: &Call,
    id: DocumentId<Webhook>,
    attempt: WebhookAttempt,
    delivered: Option<(DocumentId<ParkedDelivery>, EventId)>,
) -> Json<WebhookAttempt> {
    let query = BoardQuery::Record { attempt: Box::new(attempt.clone()), delivered };
    let numbered = ask_leader(&call.api, id, query).await.ok().and_then(|mut reply| reply.attempts.pop());
    Json::new(&numbered.unwrap_or(attempt))
}

async fn ping(call: Call, id: DocumentId<Webhook>, _: NoBody) -> ApiResult<Json<WebhookAttempt>> {
    let sender = sender_of(&call, &confirmed_view(&call).await?, id)?;
    let message = sender.subscription.own_message("", PING);
    Ok(send_as_test(&call, id, &sender, message).await)
}

fn invalid_type(message: impl Into<ErrorText>) -> Box<Problem> {
    Problem::invalid(FieldError::body("/type", "INVALID", message))
}

async fn send_test(
    call: Call,
    id: DocumentId<Webhook>,
    JsonBody(given): JsonBody<WebhookTest>,
) -> ApiResult<Json<WebhookAttempt>> {
    let wanted = without_alias(&given.event_type);
    if !TypeFilter::parse([wanted]).map_err(invalid_type)?.matches(wanted) {
        return Err(invalid_type("must be the full name of one type, such as order.order.paid"));
    }
    let view = confirmed_view(&call).await?;
    let sender = sender_of(&call, &view, id)?;
    let message = match recent_event(&view, &sender, wanted).await? {
        Some(id) => sender.subscription.message(&view, WaitingEvent { id, previous_id: None })?,
        None => merge([
            sender.subscription.own_message("", wanted),
            sample_event(wanted, call.api.shop.now_ms()).unwrap_or_default(),
        ]),
    };
    drop(view);
    Ok(send_as_test(&call, id, &sender, message).await)
}

/// Returns the last of the recent events of a type that the webhook may read.
async fn recent_event(view: &ReadView, sender: &WebhookSender, wanted: &str) -> ApiResult<Option<EventId>> {
    let mut after = view.index().saturating_sub(RECENT_ENTRIES);
    let mut left = RECENT_EVENTS_MAX;
    let mut found = None;
    while left > 0 {
        let page = view.feed_page(after, left)?;
        let model = page
            .items
            .iter()
            .rfind(|item| event_type(&item.fact.change) == wanted && sender.subscription.may_read(item));
        found = model.map(id_of).or(found);

        let Some(last) = page.items.last().filter(|_| page.more) else { break };
        after = last.index;
        left = left.saturating_sub(page.items.len());
        tokio::task::yield_now().await;
    }
    Ok(found)
}

async fn send_as_test(
    call: &Call,
    id: DocumentId<Webhook>,
    sender: &WebhookSender,
    mut message: Value,
) -> Json<WebhookAttempt> {
    message["id"] = format!("test_{}", Trace(call.api.new_trace())).into();
    message["test"] = true.into();
    let (attempt, _) = sender.send(message).await;
    recorded(call, id, attempt, None).await
}

async fn redeliver(mut call: Call, id: DocumentId<ParkedDelivery>, _: NoBody) -> ApiResult<Json<WebhookAttempt>> {
    let view = confirmed_view(&call).await?;
    let delivery: ParkedDelivery = documents::find(&view, id)?.read()?;
    let (sender, event) = (sender_of(&call, &view, delivery.webhook_id)?, first_event(&delivery)?);
    let message = sender.subscription.message(&view, event)?;
    drop(view);
    let (attempt, _) = sender.send(message).await;
    let delivered = attempt.error.is_none().then_some((id, event.id));
    let reply = recorded(&call, delivery.webhook_id, attempt, delivered).await;
    if delivered.is_none() {
        return Ok(reply);
    }
    if delivery.status == ParkedStatus::Dead {
        call.deadline = Instant::now() + Duration::from_millis(call.api.config.request_timeout_ms);
        call.write_once(DocumentRequest::remove::<ParkedDelivery>(id.uid())).await?;
    } else {
        // Only the leader's job changes a delivery that is parked. The attempt is shown even if it is late.
        wait_stored(&call.api, |view| {
            let stored = view.content::<ParkedDelivery>(id.uid())?;
            Ok(stored.is_none_or(|stored| stored.events.first().is_none_or(|first| first.id != event.id)))
        })
        .await?;
    }
    Ok(reply)
}
