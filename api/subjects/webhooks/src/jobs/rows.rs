//! Loads the schedule of a webhook from the rows, and stores its changes.

use agora_actors::ReadView;
use agora_api_base::{
    kinds::{ParkedDelivery, ParkedStatus, Webhook, WebhookReplay},
    outlets::{stored_cursor, write_groups},
    response::problem::ApiResult,
    state::ApiState,
};
use agora_domain::{
    Change, EventId, Uid,
    document::{DocumentId, DocumentRequest},
    feed_cursor::FeedCursor,
    id::PrefixedId,
    time::Timestamp,
};

use crate::{
    schedule::{DeliverySchedule, EventSource, HISTORY, LIVE, PARKED_MAX, ScheduleChanges},
    subscription::{WebhookSubscription, id_of, item_of},
};

/// What follows a webhook's id in the names of its cursors: the two parts of a
/// [`crate::schedule::SourceMark`], and for a replay its number.
const LIVE_CURSORS: [&str; 2] = ["", ":previous"];
const REPLAY_CURSORS: [&str; 3] = [":replay", ":replay:previous", ":replay:number"];

pub fn object_of(change: &Change) -> Uid {
    match change {
        Change::Sku(id, _) => id.0,
        Change::Order(id, _) => id.0,
        Change::Account(id, _) => id.0,
        Change::Claim(id, _) => id.0,
        Change::Document(id, _) | Change::Quota(id, _) => *id,
    }
}

fn consumer(webhook: Uid, suffix: &str) -> String {
    format!("{}{suffix}", DocumentId::<Webhook>::from(webhook))
}

fn cursor(view: &ReadView, webhook: Uid, suffix: &str) -> ApiResult<Option<u64>> {
    stored_cursor(view, &consumer(webhook, suffix))
}

/// Returns the log index of the event that a new leader would send as `previous_id`, or 0.
pub fn stored_previous_index(view: &ReadView, webhook: Uid) -> ApiResult<u64> {
    Ok(cursor(view, webhook, LIVE_CURSORS[1])?.unwrap_or(0))
}

/// Returns the last selected event of the entry that a cursor names.
fn last_event(view: &ReadView, wanted: &WebhookSubscription, index: Option<u64>) -> ApiResult<Option<EventId>> {
    let Some(before) = index.and_then(|index| index.checked_sub(1)) else { return Ok(None) };
    match view.feed(before, 1) {
        // New events must not wait for the backup store. The next one then has no `previous_id`.
        Err(_) if before < view.archived_through()? => Ok(None),
        items => Ok(items?.iter().rfind(|item| Some(item.index) == index && wanted.selects(item)).map(id_of)),
    }
}

pub fn load(api: &ApiState, view: &ReadView, id: Uid, webhook: &Webhook) -> ApiResult<DeliverySchedule> {
    let after = cursor(view, id, LIVE_CURSORS[0])?.unwrap_or(0).max(webhook.start_index);
    let last = last_event(view, &WebhookSubscription::new(api, id, webhook)?, cursor(view, id, LIVE_CURSORS[1])?)?;
    let live = EventSource::new(after, u64::MAX, last);
    let mut schedule = DeliverySchedule::new(id, live, webhook.failing_since.map(Timestamp::ms));
    for stored in view.document_ids::<ParkedDelivery>(ParkedStatus::Parked.list(id), None, false).take(PARKED_MAX) {
        let stored = stored?.uid();
        let Some(delivery) = view.content::<ParkedDelivery>(stored)? else { continue };
        let object = match delivery.events.first().map(|first| first.id) {
            Some(EventId::RESTORE) => HISTORY,
            // Its attempts fail, which must not stop the other deliveries.
            Some(first) if view.has_lost(first.index..=first.index)? => stored,
            Some(first) => object_of(&item_of(view, first)?.fact.change),
            None => continue,
        };
        schedule.load_parked(stored, object, delivery);
    }
    Ok(schedule)
}

pub fn load_replay(
    view: &ReadView,
    id: Uid,
    replay: WebhookReplay,
    wanted: &WebhookSubscription,
) -> ApiResult<EventSource> {
    let [after, previous, number] = REPLAY_CURSORS.map(|suffix| cursor(view, id, suffix));
    let (after, previous) = if number? == Some(replay.number) { (after?, previous?) } else { (None, None) };
    let after = after.unwrap_or(replay.from_index.saturating_sub(1));
    Ok(EventSource::new(after, replay.to_index, last_event(view, wanted, previous)?))
}

/// Returns the requests that store the changes of a schedule. The cursors come last.
pub fn requests(view: &ReadView, webhook: Uid, changes: ScheduleChanges) -> ApiResult<Vec<Vec<DocumentRequest>>> {
    let mut groups = Vec::new();
    for (id, delivery) in changes.deliveries {
        let request = match delivery {
            Some(delivery) => DocumentRequest::put(id, &delivery),
            None if view.document::<ParkedDelivery>(id.into())?.is_some() => {
                DocumentRequest::remove::<ParkedDelivery>(id)
            }
            None => continue,
        };
        groups.push(vec![request]);
    }
    for (number, mark) in changes.marks {
        let suffixes: &[&str] = if number == LIVE { &LIVE_CURSORS } else { &REPLAY_CURSORS };
        let values = suffixes.iter().zip([mark.after, mark.previous, number]);
        groups
            .push(values.map(|(suffix, after)| FeedCursor::new(consumer(webhook, suffix), after).put(None)).collect());
    }
    Ok(groups)
}

pub async fn remove_replay_cursors(api: &ApiState, webhook: Uid) -> ApiResult<()> {
    let mut removals = Vec::new();
    for suffix in REPLAY_CURSORS {
        if cursor(&api.shop.read_local()?, webhook, suffix)?.is_some() {
            let id = FeedCursor::id_of(&consumer(webhook, suffix));
            removals.push(vec![DocumentRequest::remove::<FeedCursor>(id)]);
        }
    }
    write_groups(api, removals).await
}

/// Reads one delivery of each webhook, until it finds a deleted one. Dead deliveries expire by themselves.
pub fn orphaned_deliveries(view: &ReadView) -> ApiResult<Vec<DocumentRequest>> {
    let list = |webhook: u128| ParkedStatus::Parked.list(Uid(webhook));
    let mut from = 0;
    while let Some(first) = view.document_ids_between::<ParkedDelivery>(list(from), list(u128::MAX)).next() {
        let Some(delivery) = view.content::<ParkedDelivery>(first?)? else { break };
        let webhook = delivery.webhook_id.uid().0;
        if view.document(delivery.webhook_id)?.is_none() {
            let ids = view.document_ids_between::<ParkedDelivery>(list(webhook), list(webhook + 1));
            let removals = ids.take(PARKED_MAX).map(|id| id.map(DocumentRequest::remove::<ParkedDelivery>));
            return Ok(removals.collect::<Result<_, _>>()?);
        }
        from = webhook + 1;
    }
    Ok(Vec::new())
}
