//! Orders, SKUs, stock and documents as they were after an earlier log entry.
//!
//! No row is stored for this. An order has its steps, stock has its movements, and the lists of the
//! audit trail lead to earlier terms and contents. Those lists begin with feature level 8: what they
//! cannot tell is an error, never the present value.

use std::{collections::BTreeSet, ops::Bound, sync::Arc};

use agora_apply::{
    audit::{AuditList, Before},
    schema::{self, Moves},
};
use agora_domain::{
    Change, Document, DocumentEvent, Entity, Kind, Order, Sku, SkuEvent, SkuId, StockLevel, Uid,
    fact::Fact,
    sku::{MoveKind, SkuLocations},
};
use agora_storage::{Error, Keyspace};

use super::{PAGE_MAX, ReadView, audit::listed_place, events::EventLookup};

/// Maximum work of one [`ShopPast`], in entries of an index: a few seconds.
const WORK_MAX: usize = 5_000_000;
/// The work of reading one event from the feed.
const EVENT_WORK: usize = 25;

#[derive(Debug)]
pub enum PastError {
    Storage(Error),
    /// An earlier release has changed the object since. It is known from `oldest_index` on.
    NotRecorded {
        oldest_index: u64,
    },
    /// Too many changes would have to be undone.
    TooFar,
}

impl From<Error> for PastError {
    fn from(error: Error) -> Self {
        Self::Storage(error)
    }
}

/// The stock of a SKU at an earlier log index.
#[derive(Clone, Debug, PartialEq)]
pub struct PastStock {
    pub level: StockLevel,
    /// `None` if no event of the SKU has named a location, up to the present.
    pub locations: Option<SkuLocations>,
}

/// The shop after one log entry. Its methods take an object as the view has it, and return `None` if
/// it did not exist yet. They share one limit of work, so use one value for one request.
pub struct ShopPast<'a> {
    rows: &'a ReadView,
    index: u64,
    /// The last entry with events up to `index`.
    last_index: u64,
    /// Its log time.
    time_ms: i64,
    /// Whether the audit trail lists all later changes.
    is_audited: bool,
    /// SKUs and documents that later entries have created in the same millisecond.
    created_later: BTreeSet<Uid>,
    /// SKUs whose terms later entries have changed in the same millisecond.
    changed_later: BTreeSet<SkuId>,
    work_left: usize,
}

impl ReadView {
    /// Returns the shop after the entry `index`.
    ///
    /// # Errors
    /// Storage errors, and [`PastError::TooFar`] if log time has stood still for very many events.
    pub fn past(&self, index: u64) -> Result<ShopPast<'_>, PastError> {
        let index = index.min(self.index());
        if let Some(gap) = self.gap_after(index.saturating_sub(1))?.filter(|gap| gap.contains(&index)) {
            return Err(PastError::NotRecorded { oldest_index: gap.end() + 1 });
        }
        let mut events = self.feed(index, 1)?;
        let (last_index, time_ms) = self.last_entry_up_to(index)?.unwrap_or((0, i64::MIN));
        let mut past = ShopPast {
            rows: self,
            index,
            last_index,
            time_ms,
            is_audited: events.first().is_none_or(|next| next.fact.origin.is_some()),
            created_later: BTreeSet::new(),
            changed_later: BTreeSet::new(),
            work_left: WORK_MAX,
        };
        while let Some(last) = events.last().filter(|_| events[0].time_ms == time_ms).map(|last| last.index) {
            past.spend(events.len() * EVENT_WORK)?;
            for item in events.iter().filter(|item| item.time_ms == time_ms) {
                past.note_later(&item.fact);
            }
            events = self.feed(last, PAGE_MAX)?;
        }
        Ok(past)
    }
}

impl<'a> ShopPast<'a> {
    /// Returns the present rows.
    pub fn rows(&self) -> &'a ReadView {
        self.rows
    }

    pub fn index(&self) -> u64 {
        self.index
    }

    pub fn order(&self, order: Order) -> Option<Order> {
        let steps = order.steps.iter().take_while(|step| step.index <= self.index).count();
        (steps > 0).then(|| order.at_version(steps as u64))
    }

    /// Returns the SKU with its earlier terms, their version and their time. Its units are still the
    /// present ones: see [`Self::stock`].
    ///
    /// # Errors
    /// All of [`PastError`].
    pub fn terms(&mut self, sku: &Sku) -> Result<Option<Sku>, PastError> {
        if !self.had(sku.id.0, sku.created_ms)? {
            return Ok(None);
        }
        let mut then = sku.clone();
        let is_time_clear = !self.rows.time_returns()?.repeats(sku.updated_ms);
        if is_time_clear && sku.updated_ms <= self.time_ms && !self.changed_later.contains(&sku.id) {
            return Ok(Some(then));
        }
        let (rows, list) = (self.rows, AuditList::Object(sku.id.0));
        let (first, edge, last) = (list.key(0, 0), list.key(self.index + 1, 0), list.key(u64::MAX, 0));
        let mut next_change = None;
        for row in rows.view.scan(Keyspace::Index, Bound::Included(&edge), Bound::Included(&last), true) {
            self.spend(2)?;
            let (row_key, before) = row?;
            if let Before::Terms(terms) = schema::decode::<Before>(&before)? {
                (then.terms, then.version) = (terms, then.version.saturating_sub(1));
                next_change = Some(listed_place(&row_key)?.0);
            }
        }
        if next_change.is_none() && !is_time_clear {
            return Ok(Some(then));
        }
        // Terms that were never changed before are also right for a time without lists.
        if next_change.is_none() || !(self.is_audited || then.version == 1) {
            return Err(PastError::NotRecorded { oldest_index: next_change.unwrap_or(sku.index) });
        }
        then.updated_ms = sku.created_ms;
        if then.version > 1 {
            for row in rows.view.scan(Keyspace::Index, Bound::Included(&first), Bound::Excluded(&edge), true) {
                self.spend(2)?;
                let (row_key, before) = row?;
                if matches!(schema::decode::<Before>(&before)?, Before::Terms(_)) {
                    then.updated_ms = rows.entry_fact(listed_place(&row_key)?.0)?.time_ms;
                    break;
                }
            }
        }
        Ok(Some(then))
    }

    /// Returns the units on hand and the reserved ones. This reads one movement, however old it is.
    ///
    /// # Errors
    /// Storage errors.
    pub fn totals(&self, sku: &Sku) -> Result<Option<(u64, u64)>, Error> {
        if !self.had(sku.id.0, sku.created_ms)? {
            return Ok(None);
        }
        if sku.index <= self.index {
            return Ok(Some((sku.on_hand_units, sku.reserved_units)));
        }
        let (latest, _) = self.rows.latest_movements(Some(sku.id), Some((self.index + 1, 0)), 1)?;
        // A later movement may be among the lost ones.
        let moved_at = latest.items.first().map_or(0, |movement| movement.index);
        self.rows.require_entries(moved_at..=self.index)?;
        self.rows.require_movements(moved_at)?;
        let after = latest.items.first().and_then(|movement| movement.fact.stock);
        Ok(Some(after.map_or((0, 0), |after| (after.on_hand_post, after.reserved_post))))
    }

    /// Returns the stock with its locations, by undoing all later movements.
    ///
    /// # Errors
    /// Storage errors and [`PastError::TooFar`].
    pub fn stock(&mut self, sku: &Sku) -> Result<Option<PastStock>, PastError> {
        let Some((on_hand, reserved)) = self.totals(sku)? else { return Ok(None) };
        let (rows, mut locations, mut version) = (self.rows, sku.extension().cloned(), sku.stock_version);
        // The locations whose safety stock was set later, and whose earlier one is not found yet.
        let mut unknown = BTreeSet::new();
        let earlier = rows.movement_rows(sku.id, 0, (0, 0)..=(u64::MAX, u32::MAX), true)?;
        let latest = rows.row::<Sku>(Kind::Sku, sku.id.0.0)?.map(|(_, moves)| Ok(moves));
        'rows: for moves in latest.into_iter().chain(earlier.map(|row| schema::decode::<Moves>(&row?.1))) {
            let places: Vec<(u64, u32)> = moves?.places().collect();
            for (index, sub) in places.into_iter().rev() {
                let is_later = index > self.index;
                if !is_later && unknown.is_empty() {
                    break 'rows;
                }
                version = version.saturating_sub(is_later.into());
                self.spend(if locations.is_some() { EVENT_WORK } else { 1 })?;
                let Some(locations) = &mut locations else { continue };
                let Change::Sku(_, event) = rows.fact(index, sub)?.change else { continue };
                let Some(movement) = event.movement() else { continue };
                let sets_safety = movement.kind == MoveKind::SafetySet;
                if is_later {
                    let damaged = || Error::corrupt(format!("the movements of {} do not add up", sku.id));
                    locations.undo(&movement).ok_or_else(damaged)?;
                    if sets_safety {
                        unknown.insert(movement.location);
                    }
                    unknown.retain(|location| locations.at(*location).version > 0);
                } else if sets_safety && unknown.remove(&movement.location) {
                    rows.require_movements(index)?;
                    locations.set_safety(movement.location, movement.quantity.unsigned_abs());
                }
            }
        }
        if !unknown.is_empty() {
            rows.require_movements(0)?;
        }
        let available = locations.as_ref().map_or(on_hand.saturating_sub(reserved), SkuLocations::available);
        Ok(Some(PastStock { level: StockLevel { sku: sku.id, on_hand, reserved, available, version }, locations }))
    }

    /// Returns the earlier version of a document whose kind the audit trail lists.
    ///
    /// # Errors
    /// Storage errors and [`PastError::NotRecorded`].
    pub fn document(&self, document: Document) -> Result<Option<Document>, PastError> {
        if document.index <= self.index {
            return Ok(Some(document));
        }
        if !self.had(document.id, document.created_ms)? {
            return Ok(None);
        }
        let (rows, id, list) = (self.rows, document.id, AuditList::Object(document.id));
        let (from, to) = (list.key(self.index + 1, 0), list.key(u64::MAX, 0));
        let next = rows.view.scan_list(&from, &to, false)?.next();
        let written = match next.map(|row| schema::decode::<Before>(&row?.1)).transpose()? {
            Some(Before::WrittenAt(index)) => index,
            _ => document.index,
        };
        // If an earlier release has written it since, a limited part of the feed is searched.
        let first_index = if written <= self.index { written } else { rows.first_index_at(document.created_ms)? };
        let matches = |fact: &Fact| matches!(&fact.change, Change::Document(changed, _) if *changed == id);
        let until = (written.min(self.index), u32::MAX);
        let found =
            rows.latest_events(&EventLookup { object: None, first_index, until, limit: 1, matches: &matches })?;
        let Some(item) = found.items.first() else { return Err(PastError::NotRecorded { oldest_index: written }) };
        let Change::Document(_, event) = &item.fact.change else { return Ok(None) };
        let DocumentEvent::Written { body, version, keys, due, .. } = event.as_ref() else { return Ok(None) };
        let (body, keys, index, updated_ms) = (Arc::clone(body), keys.clone(), item.index, item.time_ms);
        Ok(Some(Document { body, keys, due: *due, version: *version, index, updated_ms, ..document }))
    }

    fn had(&self, id: Uid, created_ms: i64) -> Result<bool, Error> {
        let is_older = created_ms <= self.time_ms && !self.created_later.contains(&id);
        let returns = self.rows.time_returns()?;
        if !returns.repeats(created_ms) {
            return Ok(is_older);
        }

        // An id that is a hash has no epoch.
        let is_listed = self.rows.end_of(AuditList::Object(id), 0, (self.index, u32::MAX), false)?.is_some();
        let order = returns.compare(id, self.last_index);
        Ok(is_listed || order.is_lt() || order.is_eq() && is_older)
    }

    fn note_later(&mut self, fact: &Fact) {
        match &fact.change {
            Change::Sku(id, SkuEvent::Created { .. }) => _ = self.created_later.insert(id.0),
            Change::Sku(id, SkuEvent::Changed { .. }) => _ = self.changed_later.insert(*id),
            Change::Document(id, _) if fact.version == 1 => _ = self.created_later.insert(*id),
            Change::Sku(..)
            | Change::Document(..)
            | Change::Order(..)
            | Change::Account(..)
            | Change::Claim(..)
            | Change::Quota(..) => {}
        }
    }

    fn spend(&mut self, work: usize) -> Result<(), PastError> {
        self.work_left = self.work_left.checked_sub(work).ok_or(PastError::TooFar)?;
        Ok(())
    }
}
