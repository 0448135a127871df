//! Queries for the audit trail: transactions with their origins, and the state before them.
//!
//! A filter is an intersection of sorted lists (see [`agora_apply::audit`]). Each list skips to the
//! position that another one has reached, so the cost of a page does not depend on the length of the
//! feed.

use std::{ops::Bound, sync::Arc};

use agora_apply::{
    archive::{
        RowScan,
        kept::{self, KeptStep},
    },
    audit::{AuditList, AuditSubject, Before},
    schema,
};
use agora_domain::{
    AccountEvent, AccountId, Change, DocumentEvent, Money, Order, OrderId, SkuEvent, SkuTerms, Uid,
    document::{DocumentBody, state::parse_body},
    fact::{Fact, FactEvent},
    people::{Actor, Origin},
};
use agora_storage::{Error, Keyspace, Result, key};

use super::{PAGE_MAX, ReadView, RowPage, SCAN_MAX, place};

/// Number of events after which a page ends, even if it has fewer records than requested.
const PAGE_EVENTS_MAX: usize = 2_000;
/// Size of the documents, with their earlier states, after which a page ends, in bytes.
const PAGE_BYTES_MAX: usize = 8 * 1_024 * 1_024;
/// Number of skips after which a page ends, if the lists of a filter have little in common.
const SKIPS_MAX: usize = 2_000;
/// Maximum number of changes of a wallet that are read to find a customer's payments.
const WALLET_CHANGES_MAX: usize = 100;

/// The log index of a transaction, and the sub of its first event.
type Place = (u64, u32);

/// Selects the transactions that meet all given conditions. At least one must be given.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AuditFilter {
    pub actor: Option<Actor>,
    /// Unless empty: a transaction of staff or of a program that changes any of these.
    pub subjects: Vec<AuditSubject>,
    /// The id of an order, a SKU, an account or a document.
    pub object: Option<Uid>,
    /// The oldest log index.
    pub first_index: u64,
}

/// One transaction.
#[derive(Clone, Debug, PartialEq)]
pub struct AuditRecord {
    pub index: u64,
    /// Position of the first event in the entry.
    pub sub: u32,
    pub time_ms: i64,
    pub trace: u128,
    /// `None` before feature level 8.
    pub origin: Option<Origin>,
    pub events: Vec<AuditEvent>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct AuditEvent {
    pub event: FactEvent,
    pub before: EarlierState,
}

impl AuditEvent {
    fn document_bytes(&self) -> usize {
        let size = |state: &EarlierState| if let EarlierState::Content(body) = state { body.len() } else { 0 };
        size(&self.before) + size(&state_after(self))
    }
}

/// The state of an entity before an event.
#[derive(Clone, Debug, PartialEq)]
pub enum EarlierState {
    /// The entity is new, or the event itself tells its earlier state.
    Nothing,
    /// The content of a document, as JSON.
    Content(Arc<str>),
    Terms(Arc<SkuTerms>),
    /// The balance of the wallet that changes, in minor units.
    Balance(i64),
}

/// A sorted list that is read from its end.
enum PlaceList {
    Rows {
        list: AuditList,
        /// The result of the last seek. It stays valid until a seek asks for an earlier place.
        found: Option<Option<Place>>,
    },
    Known(Vec<Place>),
}

impl PlaceList {
    fn rows(list: AuditList) -> Self {
        Self::Rows { list, found: None }
    }

    /// Returns the last place that is not after `until`, which must never rise between calls. It may
    /// omit those before the log index `oldest`.
    fn seek(&mut self, view: &ReadView, oldest: u64, until: Place) -> Result<Option<Place>> {
        match self {
            Self::Known(places) => Ok(places.iter().rev().copied().find(|place| *place <= until)),
            Self::Rows { found: Some(found), .. } if *found <= Some(until) => Ok(*found),
            Self::Rows { list, found } => Ok(*found.insert(view.end_of(*list, oldest, until, true)?)),
        }
    }
}

impl ReadView {
    /// Returns a page of matching transactions up to the place `until`, newest first, and the
    /// `until` of the next page. A page may have fewer items than requested although `more` is set.
    ///
    /// # Errors
    /// Storage errors.
    pub fn audit_trail(
        &self,
        filter: &AuditFilter,
        mut until: (u64, u32),
        limit: usize,
    ) -> Result<(RowPage<AuditRecord>, (u64, u32))> {
        let mut conditions = self.conditions(filter)?;
        let (mut items, mut events, mut scanned) = (Vec::new(), 0, 0);
        let mut bytes = 0;
        // The entries on the node are searched first, so that a page of them needs no store.
        let mut oldest = filter.first_index.max(self.archived_through()? + 1);
        for _ in 0..SKIPS_MAX {
            let mut earliest = Some(until);
            for lists in &mut conditions {
                let mut latest = None;
                for list in lists {
                    latest = latest.max(list.seek(self, oldest, until)?);
                }
                earliest = earliest.min(latest);
            }
            let Some(found) = earliest.filter(|(index, _)| *index >= oldest && !conditions.is_empty()) else {
                if oldest <= filter.first_index.max(1) {
                    return Ok((RowPage { items, more: false }, until));
                }
                until = until.min((oldest - 1, u32::MAX));
                oldest = filter.first_index;
                conditions = self.conditions(filter)?;
                continue;
            };
            if found < until {
                until = found;
                continue;
            }
            let is_large = events >= PAGE_EVENTS_MAX || bytes >= PAGE_BYTES_MAX;
            if items.len() == limit.clamp(1, PAGE_MAX) || is_large || scanned >= SCAN_MAX {
                break;
            }
            if !self.has_lost(found.0..=found.0)? {
                let mut record = self.record(found)?;
                self.add_earlier_states(&mut record, &mut scanned)?;
                events += record.events.len();
                bytes += record.events.iter().map(AuditEvent::document_bytes).sum::<usize>();
                items.push(record);
            }
            // Events are numbered from 1.
            until = (found.0, found.1 - 1);
        }
        Ok((RowPage { items, more: true }, until))
    }

    /// Returns the origin of the transaction that created a document, if it is known. The nodes must keep
    /// the lists of its kind: see [`kept`].
    ///
    /// # Errors
    /// Storage errors.
    pub fn creator_of(&self, id: Uid) -> Result<Option<Origin>> {
        let Some(first) = self.kept_end(AuditList::Object(id), false)? else { return Ok(None) };
        if self.before(id, first)? != Before::Nothing {
            return Ok(None);
        }
        if let Some(actor) = kept::creator(&self.view, id)? {
            return Ok(Some(Origin { actor, address: None }));
        }
        Ok(if self.has_lost(first.0..=first.0)? { None } else { self.record(first)?.origin })
    }

    /// Whether the audit trail lists any transaction of an actor whose list the nodes keep.
    ///
    /// # Errors
    /// Storage errors.
    pub fn has_acted(&self, actor: Actor) -> Result<bool> {
        Ok(self.kept_end(AuditList::Actor(actor), true)?.is_some())
    }

    /// Returns the last content of a document that was removed at feature level 8 or later. The nodes
    /// must keep the lists of its kind.
    ///
    /// # Errors
    /// Storage errors.
    pub fn removed_content(&self, id: Uid) -> Result<Option<Arc<str>>> {
        let Some(last) = self.kept_end(AuditList::Object(id), true)? else { return Ok(None) };
        let Before::WrittenAt(index) = self.before(id, last)? else { return Ok(None) };
        self.content_at(id, index, u64::MAX, &mut 0)
    }

    /// Returns the content that a document had after the entry `index`; `None` if it had none. Changes
    /// before feature level 8 cannot be undone, so the result may contain later ones of these.
    ///
    /// # Errors
    /// Storage errors, and a content that cannot be parsed.
    pub fn content_as_of<T: DocumentBody>(&self, id: Uid, index: u64) -> Result<Option<T>> {
        let kind = T::KIND.number;
        if index >= self.archived_through()? || kept::keeps_lists_of(kind) {
            return self.kept_content_as_of(id, index);
        }
        if let Some(unchanged) = self.document_of_kind(kind, id)?.filter(|document| document.index <= index) {
            return parsed(id, Some(unchanged.body));
        }
        if self.has_lost_rows(schema::AUDIT, index + 1)? {
            return Ok(None);
        }

        let list = AuditList::Object(id);
        let later = self.view.scan_list(&list.key(index + 1, 0), &list.key(u64::MAX, 0), false)?;
        parsed(id, self.body_before(kind, id, later)?)
    }

    /// Like [`Self::content_as_of`], if the node has the next row of the document's list.
    pub(super) fn kept_content_as_of<T: DocumentBody>(&self, id: Uid, index: u64) -> Result<Option<T>> {
        let later = self.kept_rows(AuditList::Object(id), index + 1, false);
        parsed(id, self.body_before(T::KIND.number, id, later)?)
    }

    /// Returns the log indexes of the first transactions after the entry `index` in which staff or a
    /// program have changed a document of a kind.
    ///
    /// # Errors
    /// Storage errors.
    pub fn changes_of_kind(&self, kind: u16, index: u64, limit: usize) -> Result<Vec<u64>> {
        let later = self.kept_rows(AuditList::Subject(AuditSubject::Documents(kind)), index + 1, false);
        later.take(limit).map(|row| -> Result<u64> { Ok(listed_place(&row?.0)?.0) }).collect()
    }

    /// Returns the content that the log entry `index` has given a document, if it has written it.
    ///
    /// # Errors
    /// Storage errors, and a content that cannot be parsed.
    pub fn content_written_at<T: DocumentBody>(&self, id: Uid, index: u64) -> Result<Option<T>> {
        parsed(id, self.content_at(id, index, u64::MAX, &mut 0)?)
    }

    /// Returns the content of a document, or the terms of a SKU, before and after the event at a place.
    ///
    /// # Errors
    /// Storage errors.
    pub fn states_around(&self, id: Uid, (index, sub): (u64, u32)) -> Result<[EarlierState; 2]> {
        let missing = || Error::corrupt(format!("the feed has no change of {id} at {index}.{sub}"));
        let Fact { version, change, stock, .. } = self.fact(index, sub)?;
        let (_, first) = self.end_of(AuditList::Object(id), index, (index, sub), true)?.ok_or_else(missing)?;

        let event = AuditEvent { event: FactEvent { version, change, stock }, before: EarlierState::Nothing };
        let after = state_after(&event);
        let mut record = AuditRecord { index, sub: first, time_ms: 0, trace: 0, origin: None, events: vec![event] };
        self.add_earlier_states(&mut record, &mut 0)?;
        Ok([record.events.remove(0).before, after])
    }

    /// `later` has the rows of the document's list after the time in question.
    fn body_before(&self, kind: u16, id: Uid, later: RowScan<'_>) -> Result<Option<Arc<str>>> {
        let mut later = later.take(SCAN_MAX).map(|row| -> Result<Before> { schema::decode(&row?.1) });
        // A customer has the id of its account, so the list also has the changes of the wallet.
        let next = later.find(|before| !matches!(before, Ok(Before::Balance(_))));
        let Some(before) = next.transpose()? else {
            return Ok(self.document_of_kind(kind, id)?.map(|document| document.body));
        };
        let Before::WrittenAt(written) = before else { return Ok(None) };
        self.content_at(id, written, u64::MAX, &mut 0)
    }

    /// Returns the actor of each step of an order; `None` for those before feature level 8.
    ///
    /// # Errors
    /// Storage errors.
    pub fn actors_of(&self, order: &Order) -> Result<Vec<Option<Actor>>> {
        let mut actors = vec![None; order.steps.len()];
        for entry in order.steps.chunk_by(|a, b| a.index == b.index) {
            // The version of an order is the number of its steps.
            for step in self.steps_in(entry[0].index, order.id)? {
                if let Some(actor) = actors.get_mut((step.version as usize).saturating_sub(1)) {
                    *actor = Some(step.actor);
                }
            }
        }
        Ok(actors)
    }

    /// Returns the steps of an order in one entry that have an actor. It never reads the archive.
    pub(super) fn steps_in(&self, index: u64, order: OrderId) -> Result<Vec<KeptStep>> {
        let mut steps = Vec::new();
        if index <= self.archived_through()? {
            steps = kept::steps(&self.view, index)?;
        } else {
            for record in self.records((index, 1), u32::MAX)? {
                let Some(origin) = record.origin else { continue };
                steps.extend(KeptStep::among(origin.actor, record.events.iter().map(|one| &one.event)));
            }
        }
        steps.retain(|step| step.order == order);
        Ok(steps)
    }

    /// Returns the log index at which staff or a program first reset a customer's password after the
    /// entry `index`.
    ///
    /// # Errors
    /// Storage errors.
    pub fn next_password_reset(&self, account: AccountId, index: u64) -> Result<Option<u64>> {
        let (subjects, object) = (vec![AuditSubject::Passwords], Some(account.0));
        let filter = AuditFilter { actor: None, subjects, object, first_index: index + 1 };
        let (resets, _) = self.audit_trail(&filter, (self.index(), u32::MAX), PAGE_MAX)?;
        Ok(resets.items.last().map(|reset| reset.index))
    }

    /// Returns the first payments that a customer has made from the own wallet after the entry `index`,
    /// up to the entry `last_index`.
    ///
    /// # Errors
    /// Storage errors.
    pub fn own_wallet_payments(&self, account: AccountId, index: u64, last_index: u64) -> Result<Vec<Money>> {
        let list = AuditList::Object(account.0);
        let (from, to) = (list.key(index + 1, 0), list.key(u64::MAX, 0));
        let (mut payments, mut read) = (Vec::new(), 0);
        for row in self.view.scan_list(&from, &to, false)?.take(SCAN_MAX) {
            let (row_key, before) = row?;
            let at = listed_place(&row_key)?;
            if !matches!(schema::decode(&before)?, Before::Balance(_)) || self.has_lost(at.0..=at.0)? {
                continue;
            }
            let record = self.record(at)?;
            read += 1;
            if record.index > last_index || read > WALLET_CHANGES_MAX {
                break;
            }
            if record.origin.is_some_and(|origin| origin.actor == Actor::Customer(account)) {
                payments.extend(record.events.iter().filter_map(|one| match one.event.change {
                    Change::Account(_, AccountEvent::Paid { amount, .. } | AccountEvent::Captured { amount, .. }) => {
                        Some(amount)
                    }
                    _ => None,
                }));
            }
        }
        Ok(payments)
    }

    fn conditions(&self, filter: &AuditFilter) -> Result<Vec<Vec<PlaceList>>> {
        let mut conditions = Vec::new();
        conditions.extend(filter.actor.map(|actor| vec![PlaceList::rows(AuditList::Actor(actor))]));
        if !filter.subjects.is_empty() {
            conditions.push(filter.subjects.iter().map(|one| PlaceList::rows(AuditList::Subject(*one))).collect());
        }
        if let Some(id) = filter.object {
            conditions.push(vec![match self.order(OrderId(id))? {
                Some(order) => {
                    PlaceList::Known(self.records_of(&order)?.iter().map(|one| (one.index, one.sub)).collect())
                }
                None => PlaceList::rows(AuditList::Object(id)),
            }]);
        }
        Ok(conditions)
    }

    /// Returns the last or the first place of a list, among those from the entry `oldest` up to `until`.
    pub(super) fn end_of(&self, list: AuditList, oldest: u64, until: Place, is_last: bool) -> Result<Option<Place>> {
        let row = self.view.scan_list(&list.key(oldest, 0), &list.key(until.0, until.1), is_last)?.next();
        row.map(|row| listed_place(&row?.0)).transpose()
    }

    fn kept_end(&self, list: AuditList, is_last: bool) -> Result<Option<Place>> {
        self.kept_rows(list, 0, is_last).next().map(|row| listed_place(&row?.0)).transpose()
    }

    /// Scans the rows of a list that are on the node, from the entry `oldest` on.
    fn kept_rows(&self, list: AuditList, oldest: u64, reverse: bool) -> RowScan<'_> {
        let from = list.key(oldest, 0);
        let to = list.key(u64::MAX, 0);
        self.view.scan(Keyspace::Index, Bound::Included(&from), Bound::Included(&to), reverse)
    }

    /// Returns the transactions that have changed an order, oldest first.
    fn records_of(&self, order: &Order) -> Result<Vec<AuditRecord>> {
        let mut entries: Vec<u64> = order.steps.iter().map(|step| step.index).collect();
        entries.dedup();
        let mut own = Vec::new();
        for index in entries {
            let records = self.records((index, 1), u32::MAX)?.into_iter();
            own.extend(records.filter(|record| record.events.iter().any(|one| changes_order(&one.event, order.id))));
        }
        Ok(own)
    }

    fn record(&self, (index, sub): Place) -> Result<AuditRecord> {
        let record = self.records((index, sub), sub)?.pop();
        record.ok_or_else(|| Error::corrupt(format!("the feed has no transaction at {index}.{sub}")))
    }

    /// Returns the transactions of an entry that begin between the subs `first` and `last`, without
    /// their earlier states.
    fn records(&self, (index, first): Place, last: u32) -> Result<Vec<AuditRecord>> {
        let (entry, wanted, end) = (key::feed(index, 0), key::feed(index, first), key::feed(index, u32::MAX));
        // The key of a row is the position of its first event.
        let start = self.view.scan(Keyspace::Feed, Bound::Excluded(&entry), Bound::Included(&wanted), true).next();
        let Some((start, _)) = start.transpose()? else { return Ok(Vec::new()) };
        let time_ms = self.entry_fact(index)?.time_ms;
        let mut records: Vec<AuditRecord> = Vec::new();
        for row in self.view.scan(Keyspace::Feed, Bound::Included(&start), Bound::Included(&end), false) {
            let (row_key, value) = row?;
            let mut next = place(&row_key)?.1;
            for (facts, source) in schema::decode_fact_rows(&value)? {
                let sub = next;
                next += facts.events.len() as u32;
                let events = facts.events.into_iter().map(|event| AuditEvent { event, before: EarlierState::Nothing });
                if source.is_continuation {
                    if let Some(record) = records.last_mut() {
                        record.events.extend(events);
                    }
                } else if sub > last {
                    return Ok(records);
                } else if sub >= first {
                    let (trace, origin) = (facts.trace, source.origin);
                    records.push(AuditRecord { index, sub, time_ms, trace, origin, events: events.collect() });
                }
            }
        }
        Ok(records)
    }

    fn before(&self, id: Uid, (index, sub): Place) -> Result<Before> {
        let row_key = AuditList::Object(id).key(index, sub);
        let mut row = self.view.get(Keyspace::Index, &row_key)?;
        if row.is_none() && index <= self.archived_through()? {
            row = self.view.scan_list(&row_key, &row_key, false)?.next().transpose()?.map(|(_, value)| value);
        }
        row.map_or(Ok(Before::Nothing), |row| schema::decode(&row))
    }

    /// Returns the last content that the entry `index` wrote for a document, among the versions
    /// below `version`. Adds the number of events that it reads to `scanned`.
    fn content_at(&self, id: Uid, index: u64, version: u64, scanned: &mut usize) -> Result<Option<Arc<str>>> {
        if index <= self.archived_through()?
            && let Some((_, body)) = kept::content(&self.view, id, index)?.filter(|(own, _)| *own < version)
        {
            return Ok(Some(body.into()));
        }
        let events = self.feed_between(index.saturating_sub(1), index)?;
        *scanned += events.len();
        Ok(events.iter().rev().find_map(|item| match &item.fact.change {
            Change::Document(changed, event) if *changed == id && item.fact.version < version => content_of(event),
            _ => None,
        }))
    }

    fn add_earlier_states(&self, record: &mut AuditRecord, scanned: &mut usize) -> Result<()> {
        let place = (record.index, record.sub);
        for at in 0..record.events.len() {
            let (earlier, current) = record.events.split_at(at);
            let FactEvent { change, version, .. } = &current[0].event;
            let Some(id) = with_earlier_state(change) else { continue };
            // An earlier event of this transaction may have changed the same entity.
            let is_same = |one: &&AuditEvent| {
                one.event.change.kind() == change.kind() && with_earlier_state(&one.event.change) == Some(id)
            };
            let before = match earlier.iter().rfind(is_same) {
                Some(previous) => state_after(previous),
                None => match (self.before(id, place)?, change) {
                    (Before::WrittenAt(index), Change::Document(..)) => self
                        .content_at(id, index, *version, scanned)?
                        .map_or(EarlierState::Nothing, EarlierState::Content),
                    (Before::Terms(terms), Change::Sku(..)) => EarlierState::Terms(terms),
                    (Before::Balance(minor), Change::Account(..)) => EarlierState::Balance(minor),
                    _ => EarlierState::Nothing,
                },
            };
            record.events[at].before = before;
        }
        Ok(())
    }
}

/// Returns the place at the end of the key of a list's row.
pub(super) fn listed_place(row_key: &[u8]) -> Result<Place> {
    place(row_key.last_chunk::<12>().map_or(&[], |end| end.as_slice()))
}

fn parsed<T: DocumentBody>(id: Uid, body: Option<Arc<str>>) -> Result<Option<T>> {
    body.map(|body| parse_body(id, &body)).transpose().map_err(|error| Error::corrupt(error.to_string()))
}

fn changes_order(event: &FactEvent, order: OrderId) -> bool {
    matches!(event.change, Change::Order(id, _) if id == order)
}

fn content_of(event: &DocumentEvent) -> Option<Arc<str>> {
    match event {
        DocumentEvent::Written { body, .. } => Some(Arc::clone(body)),
        DocumentEvent::Removed { .. } => None,
    }
}

/// Returns the id of the entity, if the event has an [`EarlierState`].
fn with_earlier_state(change: &Change) -> Option<Uid> {
    match change {
        Change::Document(id, _) => Some(*id),
        Change::Sku(id, SkuEvent::Created { .. } | SkuEvent::Changed { .. }) => Some(id.0),
        Change::Account(id, event) => event.balance_change().map(|_| id.0),
        Change::Sku(..) | Change::Order(..) | Change::Claim(..) | Change::Quota(..) => None,
    }
}

fn state_after(AuditEvent { event, before }: &AuditEvent) -> EarlierState {
    match (&event.change, before) {
        (Change::Document(_, event), _) => content_of(event).map_or(EarlierState::Nothing, EarlierState::Content),
        (Change::Sku(_, SkuEvent::Created { terms, .. } | SkuEvent::Changed { terms }), _) => {
            EarlierState::Terms(Arc::clone(terms))
        }
        (Change::Account(_, event), EarlierState::Balance(minor)) => {
            EarlierState::Balance(minor.saturating_add(event.balance_change().map_or(0, |amount| amount.minor)))
        }
        _ => EarlierState::Nothing,
    }
}
