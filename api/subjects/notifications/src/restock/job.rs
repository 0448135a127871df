//! Creates the e-mails for the SKUs that can be ordered again, for the oldest requests first.
//!
//! The job checks the awaited SKUs in turns and reads no event. So an order causes no work, and it
//! does not matter why a SKU is back.
//!
//! Invariant: an e-mail is stored in one transaction with the end of its request, and that needs the
//! request's version. So it exists once, whichever node leads.

use std::{collections::BTreeMap, time::Duration};

use agora_actors::ReadView;
use agora_api_base::{
    access::mail_links::announces_stock,
    documents::own_writes::write_once,
    kinds::{Notification, NotificationStatus, RestockAction, RestockRequest, Scene},
    response::problem::ApiResult,
    state::ApiState,
};
use agora_domain::{
    Answer, Command, SkuId,
    document::{DocumentId, DocumentRequest},
    messages::Medium,
    time::Timestamp,
};
use tokio::time::Instant;

use super::rows::{next_awaited, orderable_units};

const ROUND_PAUSE: Duration = Duration::from_millis(500);
/// Maximum number of SKUs that one round checks.
const SKUS_PER_ROUND: usize = 100;
/// Maximum number of e-mails that one round creates.
const MAILS_PER_ROUND: usize = 50;
/// Number of people who hear of each unit in [`WAVE_MS`]. Most of a crowd would find it sold out.
const PEOPLE_PER_UNIT: u64 = 5;
const WAVE_MS: u64 = 10 * 60 * 1_000;
const COMMIT_TIMEOUT: Duration = Duration::from_secs(10);

/// The latest e-mails about one SKU. The next leader does not know them, and only begins earlier.
#[derive(Clone, Copy)]
struct MailWave {
    at_ms: i64,
    people: u64,
}

impl MailWave {
    fn age_ms(self, now_ms: i64) -> u64 {
        u64::try_from(now_ms - self.at_ms).unwrap_or(0)
    }
}

/// Returns the number of people who may hear of a SKU now.
fn wave_size(units: u64, last: Option<MailWave>, now_ms: i64) -> usize {
    let people = units.saturating_mul(PEOPLE_PER_UNIT);
    let is_due = last.is_none_or(|last| last.age_ms(now_ms).saturating_mul(people) >= last.people * WAVE_MS);
    if is_due { usize::try_from(people).unwrap_or(usize::MAX) } else { 0 }
}

pub async fn run(api: &ApiState) -> ApiResult<()> {
    let (mut after, mut waves) = (None, BTreeMap::new());
    loop {
        api.shop.cluster().pause(ROUND_PAUSE).await;
        let requests = plan_round(api, &mut after, &mut waves)?;
        if requests.is_empty() {
            continue;
        }
        let request = write_once(api, Command::Documents(requests));
        // One of the requests has just been withdrawn or has expired. The others need not pause.
        if matches!(api.shop.submit(request, Instant::now() + COMMIT_TIMEOUT).await?.answer, Answer::Refused(_)) {
            waves.clear();
        }
    }
}

/// Checks the SKUs that follow `after`, and moves it on.
fn plan_round(
    api: &ApiState,
    after: &mut Option<SkuId>,
    waves: &mut BTreeMap<SkuId, MailWave>,
) -> ApiResult<Vec<DocumentRequest>> {
    let view = api.shop.read_local()?;
    let now_ms = api.shop.now_ms();
    let (mut ends, mut mails) = (Vec::new(), Vec::new());
    waves.retain(|_, wave| wave.age_ms(now_ms) < WAVE_MS);
    let Some(lineage) = api.lineage() else { return Ok(ends) };
    if next_awaited(&view, None)?.is_none() || !announces_stock(api, &view)? || has_backlog(&view, Scene::StockBack)? {
        return Ok(ends);
    }
    for _ in 0..SKUS_PER_ROUND {
        *after = next_awaited(&view, *after)?;
        let Some(sku) = *after else { break };
        let size = wave_size(orderable_units(api, &view, sku)?.unwrap_or(0), waves.get(&sku).copied(), now_ms);
        if size == 0 {
            continue;
        }
        let room = size.min(MAILS_PER_ROUND - mails.len());
        let oldest = view.documents::<RestockRequest>(RestockRequest::waiting_for(sku), None, room)?.items;
        for document in &oldest {
            let request: RestockRequest = document.read()?;
            ends.push(RestockAction::Notify { at: Timestamp::clamped(now_ms) }.on(document.id, Some(document.version)));
            let mail = Notification {
                address: Some(request.email),
                language: Some(request.language),
                about_id: Some(sku.to_string()),
                detail: Some(DocumentId::<RestockRequest>::from(document.id).to_string()),
                ..Notification::new(Scene::StockBack, Medium::Email, lineage, now_ms)
            };
            mails.push(mail.create());
        }
        waves.insert(sku, MailWave { at_ms: now_ms, people: oldest.len() as u64 });
        if mails.len() == MAILS_PER_ROUND {
            break;
        }
    }
    ends.extend(mails);
    Ok(ends)
}

/// Whether many of the latest e-mails still wait. More of them would delay those about orders.
pub fn has_backlog(view: &ReadView, scene: Scene) -> ApiResult<bool> {
    let latest = Notification::of_scene(scene);
    let mut pending = 0;
    for id in view.document_ids::<Notification>(latest, None, true).take(MAILS_PER_ROUND) {
        let document = view.document(id?)?;
        pending += usize::from(document.is_some_and(|one| one.keys.contains(&NotificationStatus::Pending.list())));
    }
    Ok(pending >= MAILS_PER_ROUND / 2)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn five_people_hear_of_each_unit_in_ten_minutes() {
        let five = Some(MailWave { at_ms: 0, people: 5 });
        for (units, last, now_ms, size) in [
            (0, None, 0, 0),
            (1, None, 0, 5),
            (1, five, 599_999, 0),
            (1, five, 600_000, 5),
            (100, five, 6_000, 500),
            (u64::MAX, five, 1, usize::MAX),
        ] {
            assert_eq!(wave_size(units, last, now_ms), size, "{units} units after {now_ms} ms");
        }
    }
}
