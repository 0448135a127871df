//! Follows the feed at a distance of some days, and removes the contact data of carts from it. Files
//! and problems of imports, and copies of labels, leave it in the same way.

use agora_actors::ReadView;
use agora_api_base::{
    documents::row_steps::{EVENTS_AT_ONCE, StepResult, run},
    response::problem::ApiResult,
    state::ApiState,
};
use agora_domain::{
    AUDIT_LEVEL, Change, Command, DocumentEvent,
    buyers::Cart,
    catalogue::ImportPart,
    document::{DocumentBody, kind_numbers},
    feed_cursor::FeedCursor,
    people::Actor,
    rewrite::RewrittenEntity,
    time::DAY_MS,
};
use agora_storage::Result;

use super::{scope::redact_content, settings::PrivacySettings};

const CONSUMER: &str = "old_carts";
/// Number of log entries after which the position is stored. An idle shop writes nothing.
const UNSTORED_ENTRIES_MAX: u64 = 1_000;
/// Number of log entries after which a call returns, so that erasures need not wait for long.
const CALL_ENTRIES_MAX: u64 = 50_000;

struct CartSweep {
    stored: u64,
    after: u64,
    until_ms: i64,
}

/// Returns whether more is left to do.
///
/// # Errors
/// Those of reads and writes. The next call continues the work.
pub async fn clear_old_carts(api: &ApiState, now_ms: i64) -> ApiResult<bool> {
    let sweep = {
        let view = api.shop.read_local()?;
        if view.state().feature_level < AUDIT_LEVEL {
            return Ok(false);
        }
        let settings: PrivacySettings = view.content(PrivacySettings::KIND.only_id())?.unwrap_or_default();
        let after = view.content::<FeedCursor>(FeedCursor::id_of(CONSUMER))?.map_or(0, |cursor| cursor.after);
        CartSweep { stored: after, after, until_ms: now_ms - i64::from(settings.cart_days) * DAY_MS }
    };
    let sweep = run(api, sweep, CartSweep::clear).await?.0;
    Ok(run(api, sweep, CartSweep::store).await?.0.is_cut())
}

/// Returns whether the event had anything to remove.
fn redact(change: &mut Change) -> Result<bool> {
    let Change::Document(_, event) = change else { return Ok(false) };
    let DocumentEvent::Written { kind, body, keys, .. } = event.as_mut() else { return Ok(false) };
    let before = body.clone();
    // A list of problems can outlive this time, and the sweep does not return. It is read from its row.
    if [Cart::KIND.number, ImportPart::KIND.number, kind_numbers::LABEL_COPY].contains(kind) {
        redact_content(*kind, body, keys)?;
    }
    Ok(*body != before)
}

impl CartSweep {
    fn is_cut(&self) -> bool {
        self.after - self.stored >= CALL_ENTRIES_MAX
    }

    fn clear(&mut self, view: &ReadView) -> StepResult {
        // An archived segment is rewritten once, when all of it is due. It spans at most a day.
        if view.segment_after(self.after)?.is_some_and(|segment| segment.last_ms > self.until_ms) {
            return Ok((None, true));
        }
        let (mut plan, mut items) = (view.plan_rewrite(), view.feed_to_rewrite(self.after, EVENTS_AT_ONCE)?);
        items.retain(|item| item.time_ms <= self.until_ms);
        for entry in items.chunk_by_mut(|a, b| a.index == b.index) {
            let (index, mut has_data) = (entry[0].index, false);
            for item in entry {
                has_data |= redact(&mut item.fact.change)?;
                if let Change::Document(id, event) = &item.fact.change
                    && let DocumentEvent::Written { kind, body, version, .. } = event.as_ref()
                    && *kind == Cart::KIND.number
                    && !plan.is_full()
                    && let Some(mut cart) = view.document_of_any_kind(*id)?
                    && cart.version == *version
                    && cart.body != *body
                {
                    cart.body = body.clone();
                    plan.add_entity(RewrittenEntity::Document(cart));
                }
            }
            if has_data && !plan.add_entry(index, &|change, actor| Ok(redact(change)? && is_browsing(change, actor)))? {
                break;
            }
            self.after = index;
        }
        Ok((plan.into_command()?, items.is_empty() || self.is_cut()))
    }

    fn store(&mut self, _view: &ReadView) -> StepResult {
        let is_far = self.after - self.stored >= UNSTORED_ENTRIES_MAX;
        Ok((is_far.then(|| Command::Document(FeedCursor::new(CONSUMER.to_owned(), self.after).put(None))), true))
    }
}

/// The network address of an order stays, as evidence in a dispute.
fn is_browsing(change: &Change, actor: Option<Actor>) -> bool {
    let Change::Document(_, event) = change else { return false };
    actor.is_some_and(Actor::is_buyer)
        && !matches!(&**event, DocumentEvent::Written { event_type, .. } if event_type.ends_with(".checked_out"))
}
