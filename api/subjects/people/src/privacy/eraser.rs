//! Carries out erasures.
//!
//! No position is stored: after a change of leader, the next one finds what is left. For that, the
//! feed is rewritten last, from the newest entry to the oldest, and the events of customers, which
//! have the e-mail addresses, after all others.

use std::{cmp::Reverse, collections::BTreeSet, mem, thread, time::Duration};

use agora_actors::{FeedItem, ReadView};
use agora_api_base::{
    documents::row_steps::{EVENTS_AT_ONCE, StepResult, run},
    kinds::Import,
    response::problem::{ApiResult, Code, Problem},
    state::ApiState,
};
use agora_api_imports::{can_name_buyers, matching_parts};
use agora_domain::{
    Change, Command, Document, OrderId, Uid,
    annotation::{AnnotatedKind, Annotation, AnnotationChange},
    buyers::Customer,
    catalogue::ImportPart,
    document::{DocumentBody, DocumentOperation, DocumentRequest, ListKey},
    invoices::Invoice,
    media::MediaFile,
    people::Actor,
    privacy::{Erasure, ErasureStatus, disputable_until_ms},
    reviews::Review,
    time::{DAY_MS, Timestamp},
};

use super::{
    holdings::{ids_in, orders_of},
    kinds::personal_data,
    obstacles::first_obstacle,
    scope::{ErasureScope, invoice_year, year_at},
    settings::PrivacySettings,
};

/// Maximum number of erasures for which the feed is read once.
pub(super) const ERASURES_MAX: usize = 5_000;
/// Maximum number of rounds. A round finds something only if it was written during the last one.
const ROUNDS_MAX: usize = 10;
/// Maximum number of ids or entries that one step checks.
const STEP_ITEMS_MAX: usize = 200;
/// Number of times that one step reads [`EVENTS_AT_ONCE`].
const STEP_READS: usize = 10;
/// Number of times in a row that a read of the archive is repeated, before the work begins again.
const RETRIES_MAX: u32 = 20;
const RETRY_PAUSE: Duration = Duration::from_secs(3);
/// First pause of an erasure that has found open business, in milliseconds. It doubles up to a day.
const PAUSE_MS_MIN: i64 = 1_000;

/// The log index of an entry to rewrite. They sort in the order of the work.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum PendingEntry {
    Other(Reverse<u64>),
    /// The oldest comes first, so that the next leader never takes a former address for the last one.
    WithCustomer(u64),
}

#[derive(Default)]
struct Eraser {
    /// Each with its orders, and the time at which the next of those that it leaves is due.
    erasures: Vec<(Document, Vec<OrderId>, Option<i64>)>,
    now_ms: i64,
    dispute_days: u32,
    scope: ErasureScope,
    first_kept_year: u32,
    /// The ids that the current phase has still to check.
    pending: Vec<Uid>,
    /// The feed is read after the first index, at least up to the second.
    unread: (u64, u64),
    retries: u32,
    /// The imports that are still to be searched.
    imports: Vec<Uid>,
    entries: BTreeSet<PendingEntry>,
    next_outcome: (u32, u128),
    /// The files whose deletion was requested.
    photos: BTreeSet<Uid>,
}

/// Completes the erasures that are requested, and those with an invoice whose time is over.
///
/// # Errors
/// Those of reads and writes. The next call continues the work.
pub async fn erase_due(api: &ApiState, now_ms: i64) -> ApiResult<()> {
    let eraser = Eraser::of_due(&api.shop.read_local()?, now_ms)?;
    if eraser.pending.is_empty() {
        return Ok(());
    }
    let mut eraser = run(api, eraser, Eraser::admit).await?.0;
    if eraser.erasures.is_empty() {
        return Ok(());
    }
    let gaps = api.shop.read_local()?.gaps()?;
    eraser = run(api, eraser, Eraser::find_lost_contacts).await?.0;
    eraser = run(api, eraser.reading(api, 0)?, Eraser::find_contacts).await?.0;
    // Otherwise any visitor could take the failed rows of an import away from staff.
    if eraser.scope.has_proven_person {
        eraser = run(api, eraser, Eraser::remove_imports).await?.0;
    }
    eraser = run(api, eraser, Eraser::survey_lost).await?.0;
    eraser = run(api, eraser.reading(api, 0)?, Eraser::survey).await?.0;
    // An object from the feed can own one from the rows, and the reverse.
    eraser = run(api, eraser, Eraser::survey_lost).await?.0;
    for _ in 0..ROUNDS_MAX {
        let mut has_written = false;
        for phase in [Eraser::remove, Eraser::rewrite_entities, Eraser::delete_photos, Eraser::rewrite_outcomes] {
            eraser.pending = eraser.scope.ids.iter().copied().collect();
            let (next, wrote) = run(api, eraser, phase).await?;
            (eraser, has_written) = (next, has_written || wrote);
        }
        let after = if mem::take(&mut eraser.scope.has_late_finds) { 0 } else { eraser.unread.0 };
        eraser = run(api, eraser.reading(api, after)?, Eraser::survey).await?.0;
        // A loss that was accepted meanwhile may hide something, so the next call begins again.
        if api.shop.read_local()?.gaps()? != gaps {
            return Ok(());
        }
        if !has_written && eraser.entries.is_empty() {
            return run(api, eraser, Eraser::complete).await.map(drop);
        }
        eraser = run(api, eraser, Eraser::rewrite_entries).await?.0;
    }
    Err(Problem::new(Code::Overloaded, "the data of an erased customer is still being changed"))
}

impl Eraser {
    fn of_due(view: &ReadView, now_ms: i64) -> ApiResult<Self> {
        let settings: PrivacySettings = view.content(PrivacySettings::KIND.only_id())?.unwrap_or_default();
        // A day later, the year is over in every time zone.
        let first_kept_year = settings.first_kept_year(year_at(now_ms - DAY_MS));
        let due = view.document_ids_between::<Erasure>(Erasure::waiting_for(0), Erasure::waiting_for(first_kept_year));
        let pending = due.take(ERASURES_MAX).collect::<Result<_, _>>()?;
        Ok(Self {
            pending,
            now_ms,
            dispute_days: settings.dispute_days,
            first_kept_year,
            scope: ErasureScope::new(first_kept_year),
            ..Self::default()
        })
    }

    fn reading(self, api: &ApiState, after: u64) -> ApiResult<Self> {
        Ok(Self { unread: (after, api.shop.read_local()?.index()), ..self })
    }

    /// An order may have been placed while its erasure was requested. That one waits.
    fn admit(&mut self, view: &ReadView) -> StepResult {
        let Some(id) = self.pending.pop() else {
            for id in ids_in::<Import>(view, ListKey::ALL)? {
                match view.content::<Import>(id)?.filter(can_name_buyers) {
                    Some(import) if import.status.is_open() => self.erasures.clear(),
                    Some(_) => self.imports.push(id),
                    None => {}
                }
            }
            return Ok((None, true));
        };
        if let Some(document) = view.document_of_any_kind(id)? {
            let erasure: Erasure = document.read()?;
            let own = (erasure.customer_id, erasure.last_order_at);
            if let Some(obstacle) = first_obstacle(view, own)? {
                let pause_ms = (self.now_ms - document.created_ms).clamp(PAUSE_MS_MIN, DAY_MS);
                let waiting = erasure.waiting(obstacle.reason(), self.now_ms + pause_ms);
                return Ok((Some(DocumentRequest::put(document.id, &waiting).into()), false));
            }
            // A buyer must not be able to destroy the proof of a delivery, and then dispute it.
            let is_by_buyer = erasure.requested_by.parse::<Actor>().is_ok_and(Actor::is_buyer);
            let (mut orders, mut held) = (Vec::new(), Vec::new());
            for id in orders_of(view, own)? {
                let Some(order) = view.order(id)? else { continue };
                if !erasure.is_automatic() {
                    self.scope.learn_recipients(&order);
                }
                match disputable_until_ms(&order, self.dispute_days) {
                    Some(until_ms) if (is_by_buyer || erasure.is_automatic()) && until_ms > self.now_ms => {
                        held.push(until_ms)
                    }
                    _ => orders.push(id),
                }
            }
            self.scope.add(&erasure, &orders);
            self.erasures.push((document, orders, held.into_iter().min()));
        }
        Ok((None, false))
    }

    fn read_feed(&mut self, view: &ReadView, visit: impl Fn(&mut Self, &[FeedItem]) -> ApiResult<()>) -> StepResult {
        for _ in 0..STEP_READS {
            let items = match view.feed(self.unread.0, EVENTS_AT_ONCE) {
                Err(_) if self.unread.0 < view.archived_through()? && self.retries < RETRIES_MAX => {
                    self.retries += 1;
                    thread::sleep(RETRY_PAUSE);
                    break;
                }
                items => items?,
            };
            self.retries = 0;
            for entry in items.chunk_by(|a, b| a.index == b.index) {
                visit(self, entry)?;
            }
            self.unread.0 = items.last().map_or(view.index(), |last| last.index);
        }
        Ok((None, self.unread.0 >= self.unread.1))
    }

    fn find_contacts(&mut self, view: &ReadView) -> StepResult {
        self.read_feed(view, |eraser, entry| {
            Ok(entry.iter().try_for_each(|item| eraser.scope.learn_contacts(&item.fact.change))?)
        })
    }

    fn find_lost_contacts(&mut self, view: &ReadView) -> StepResult {
        view.visit_lost(&mut |fact| self.scope.learn_contacts(&fact.change))?;
        Ok((None, true))
    }

    fn survey_lost(&mut self, view: &ReadView) -> StepResult {
        view.visit_lost(&mut |fact| self.scope.learn(view, fact))?;
        Ok((None, true))
    }

    /// Problems are removed before their file, which may be the only one to tell whose they are.
    fn remove_imports(&mut self, view: &ReadView) -> StepResult {
        if self.pending.is_empty() {
            let Some(import) = self.imports.pop() else { return Ok((None, true)) };
            self.pending = matching_parts(view, import, &|cells| self.scope.marks.are_in(cells))?;
        }
        Ok((self.remove(view)?.0, false))
    }

    fn survey(&mut self, view: &ReadView) -> StepResult {
        self.read_feed(view, |eraser, entry| {
            // The claim of a code precedes its document.
            entry.iter().try_for_each(|item| eraser.scope.learn(view, &item.fact))?;
            let mut has_customer = None;
            for FeedItem { fact, .. } in entry {
                let mut change = fact.change.clone();
                let is_own = eraser.scope.redact_change(view, &mut change, fact.origin.map(|origin| origin.actor))?;
                if change != fact.change || (is_own && fact.origin.is_some_and(|origin| origin.address.is_some())) {
                    let is_customer =
                        matches!(&change, Change::Document(_, event) if event.kind() == Customer::KIND.number);
                    has_customer = has_customer.max(Some(is_customer));
                }
            }
            if let Some(has_customer) = has_customer {
                let both = [PendingEntry::Other(Reverse(entry[0].index)), PendingEntry::WithCustomer(entry[0].index)];
                // A plan must not get an entry twice.
                eraser.entries.remove(&both[usize::from(!has_customer)]);
                eraser.entries.insert(both[usize::from(has_customer)]);
            }
            Ok(())
        })
    }

    /// Returns the first command that one of the pending documents needs.
    fn next_write(&mut self, view: &ReadView, needed: fn(&ErasureScope, &Document) -> Option<Command>) -> StepResult {
        for _ in 0..STEP_ITEMS_MAX {
            let Some(id) = self.pending.pop() else { break };
            if let Some(command) = view.document_of_any_kind(id)?.and_then(|document| needed(&self.scope, &document)) {
                return Ok((Some(command), false));
            }
        }
        Ok((None, self.pending.is_empty()))
    }

    /// Removals and external ids take the usual way, which releases their codes.
    fn remove(&mut self, view: &ReadView) -> StepResult {
        self.next_write(view, |scope, document| {
            if let Ok(review) = document.read::<Review>()
                && let Some(part) = scope.kept_part(&review)
            {
                let request = DocumentRequest::put(document.id, &part).if_version(document.version);
                return (part != review).then_some(Command::Document(request));
            }

            if document.kind == ImportPart::KIND.number || personal_data(document.kind)?.is_removed {
                let removal = DocumentRequest::of_kind(document.kind, Some(document.id), DocumentOperation::Remove);
                return Some(removal.into());
            }
            let kind = AnnotatedKind::Customer;
            let annotation = document.read::<Annotation>().ok().filter(|own| own.external_id.is_some())?;
            let object = annotation.object_id.strip_prefix(kind.id_prefix())?.parse().ok()?;
            let change = AnnotationChange {
                external_id: Some(String::new()),
                clears_metadata: true,
                ..AnnotationChange::none(kind)
            };
            Some(Command::Annotate { object, change: Box::new(change) })
        })
    }

    /// The job of pictures completes the deletion, unless something else shows the photo.
    fn delete_photos(&mut self, view: &ReadView) -> StepResult {
        self.pending.retain(|id| !self.photos.contains(id));
        let step = self.next_write(view, |_, document| {
            let file = document.read::<MediaFile>().ok().filter(|file| !file.is_removed())?;
            Some(DocumentRequest::put(document.id, &MediaFile { is_deleting: true, ..file }).into())
        })?;
        if let Some(Command::Document(request)) = &step.0 {
            self.photos.extend(request.id);
        }
        Ok(step)
    }

    fn rewrite_entities(&mut self, view: &ReadView) -> StepResult {
        let mut plan = view.plan_rewrite();
        for _ in 0..STEP_ITEMS_MAX {
            let Some(id) = self.pending.pop_if(|_| !plan.is_full()) else { break };
            for entity in self.scope.redacted_entities(view, id)? {
                plan.add_entity(entity);
            }
        }
        Ok((plan.into_command()?, self.pending.is_empty()))
    }

    fn rewrite_outcomes(&mut self, view: &ReadView) -> StepResult {
        let mut plan = view.plan_rewrite();
        let next = plan.add_outcomes(self.next_outcome, &|answer| self.scope.redact_answer(view, answer))?;
        self.next_outcome = next.unwrap_or_default();
        Ok((plan.into_command()?, next.is_none()))
    }

    fn rewrite_entries(&mut self, view: &ReadView) -> StepResult {
        let mut plan = view.plan_rewrite();
        for _ in 0..STEP_ITEMS_MAX {
            let Some(&(PendingEntry::Other(Reverse(index)) | PendingEntry::WithCustomer(index))) = self.entries.first()
            else {
                break;
            };
            if !plan.add_entry(index, &|change, actor| self.scope.redact_change(view, change, actor))? {
                break;
            }
            self.entries.pop_first();
        }
        Ok((plan.into_command()?, self.entries.is_empty()))
    }

    fn complete(&mut self, view: &ReadView) -> StepResult {
        let Some((document, orders, held_until_ms)) = self.erasures.pop() else { return Ok((None, true)) };
        let mut years = Vec::new();
        for order in orders {
            for id in ids_in::<Invoice>(view, Invoice::of_order(order))?.into_iter().chain([order.0]) {
                years.extend(view.document_of_any_kind(id)?.as_ref().and_then(invoice_year));
            }
        }
        let mut erasure: Erasure = document.read()?;
        if let Some(until_ms) = held_until_ms {
            erasure = erasure.waiting("DISPUTE_PERIOD", until_ms);
        } else {
            erasure.status = ErasureStatus::Completed;
            erasure.completed_at = erasure.completed_at.or(Some(Timestamp::clamped(view.state().log_time_ms)));
        }
        erasure.invoice_year = years.into_iter().filter(|year| *year >= self.first_kept_year).min();
        Ok((Some(DocumentRequest::put(document.id, &erasure).into()), false))
    }
}
