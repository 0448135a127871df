//! Finds events in the feed, newest first.
//!
//! There is no index of events, so that an order needs no row for it. The entries that concern an
//! object follow from rows that exist anyway: the steps of orders, the movements of SKUs and the
//! lists of the audit trail. Where those may omit an event, the feed is scanned.

use std::{cmp::Reverse, collections::BTreeSet, ops::Bound};

use agora_apply::{audit::AuditList, schema};
use agora_domain::{
    AccountId, Change, Kind, OrderId, SkuId, Uid,
    annotation::{AnnotatedKind, Annotation},
    document::Document,
    fact::Fact,
};
use agora_storage::{Keyspace, Result, key};

use super::{FEED_PAGE_BYTES, FeedItem, OrderFilter, PAGE_MAX, ReadView, SCAN_MAX, place};

/// Maximum number of events that are read for one page: a fraction of a second of work.
const EVENTS_READ_MAX: usize = 100_000;
/// Maximum number of jumps to another entry for one page.
const JUMPS_MAX: usize = 2_000;

/// The first and the last log index of some entries.
type EntrySpan = (u64, u64);

pub struct EventLookup<'a> {
    /// The id of an order, a SKU, an account or a document. The events of its annotation count as its own.
    pub object: Option<Uid>,
    /// The oldest log index.
    pub first_index: u64,
    /// The log index and the sub of the newest event.
    pub until: (u64, u32),
    pub limit: usize,
    pub matches: &'a dyn Fn(&Fact) -> bool,
}

pub struct FoundEvents {
    /// May be fewer than requested, or none, although there is a next page.
    pub items: Vec<FeedItem>,
    /// The `until` of the next page.
    pub next: Option<(u64, u32)>,
}

/// The entries that may have events of an object.
#[derive(Default)]
struct ObjectTrail {
    steps: BTreeSet<u64>,
    movements: Option<SkuId>,
    list: Option<AuditList>,
    /// The id of its annotation. One that a passed-on order brings has no list, but is in the first step.
    annotation: Option<Uid>,
    /// Entries that may have events which none of the other fields leads to.
    unlisted: Option<EntrySpan>,
}

impl ReadView {
    /// Returns one event, or `None` if the feed has none at this position.
    ///
    /// # Errors
    /// Storage errors.
    pub fn feed_item(&self, index: u64, sub: u32) -> Result<Option<FeedItem>> {
        // The key of a row is the position of its first event, and sub 0 is the row of the entry.
        let (from, to) = (key::feed(index, 1), key::feed(index, sub.max(1)));
        let row = self.view.scan(Keyspace::Feed, Bound::Included(&from), Bound::Included(&to), true).next();
        let Some((row_key, value)) = row.transpose()? else { return Ok(None) };
        let found = schema::decode_facts(&value, place(&row_key)?.1)?.into_iter().find(|(at, _)| *at == sub);
        found.map(|(_, fact)| self.item(index, sub, fact)).transpose()
    }

    /// Returns a page of matching events, newest first.
    ///
    /// # Errors
    /// Storage errors.
    pub fn latest_events(&self, lookup: &EventLookup<'_>) -> Result<FoundEvents> {
        let trail = match lookup.object {
            Some(id) => ObjectTrail { annotation: self.annotation_id_of(id)?, ..self.trail_of(id)? },
            None => ObjectTrail { unlisted: Some((0, u64::MAX)), ..ObjectTrail::default() },
        };
        let is_own = |id: Uid| lookup.object == Some(id) || trail.annotation == Some(id);
        let is_wanted = |fact: &Fact| {
            (lookup.object.is_none() || object_of(&fact.change).is_some_and(is_own)) && (lookup.matches)(fact)
        };
        let (mut items, mut until, mut read) = (Vec::new(), lookup.until, 0);
        let mut bytes = 0;
        for _ in 0..JUMPS_MAX {
            let span =
                self.latest_span(&trail, lookup.first_index, until.0)?.filter(|(_, last)| *last >= lookup.first_index);
            let Some((first, last)) = span else { return Ok(FoundEvents { items, next: None }) };
            until = until.min((last, u32::MAX));
            let (from, to) = (key::feed(first.max(lookup.first_index), 0), key::feed(until.0, until.1));
            for row in self.view.scan(Keyspace::Feed, Bound::Included(&from), Bound::Included(&to), true) {
                let (row_key, value) = row?;
                let (index, first_sub) = place(&row_key)?;
                if first_sub == 0 {
                    continue;
                }
                let found_before = items.len();
                let facts = schema::decode_facts(&value, first_sub)?.into_iter().rev();
                for (sub, fact) in facts.filter(|(sub, _)| (index, *sub) <= until) {
                    read += 1;
                    let is_found = is_wanted(&fact);
                    let is_full = items.len() == lookup.limit.clamp(1, PAGE_MAX) || bytes >= FEED_PAGE_BYTES;
                    if read > EVENTS_READ_MAX || (is_found && is_full) {
                        return Ok(FoundEvents { items, next: Some((index, sub)) });
                    }
                    if is_found {
                        items.push(self.item(index, sub, fact)?);
                    }
                }
                if items.len() > found_before {
                    bytes += value.len();
                }
            }
            let Some(earlier) = first.checked_sub(1) else { return Ok(FoundEvents { items, next: None }) };
            until = (earlier, u32::MAX);
        }
        Ok(FoundEvents { items, next: Some(until) })
    }

    fn item(&self, index: u64, sub: u32, fact: Fact) -> Result<FeedItem> {
        let entry = self.entry_fact(index)?;
        Ok(FeedItem { index, sub, time_ms: entry.time_ms, prev_head: entry.prev_head, fact })
    }

    /// Returns the newest entries of a trail, up to the entry `until`. It may omit those before `oldest`.
    fn latest_span(&self, trail: &ObjectTrail, oldest: u64, until: u64) -> Result<Option<EntrySpan>> {
        let mut latest = trail.steps.range(..=until).next_back().copied();
        for list in trail.list.into_iter().chain(trail.annotation.map(AuditList::Object)) {
            latest = latest.max(self.end_of(list, oldest, (until, u32::MAX), true)?.map(|(index, _)| index));
        }
        if let Some(sku) = trail.movements {
            let (_, last) = self.latest_movements(Some(sku), Some((until, u32::MAX)), 1)?;
            latest = latest.max(last.map(|(index, _)| index));
        }
        let unlisted = trail.unlisted.map(|(first, last)| (first, last.min(until)));
        let spans = [latest.map(|index| (index, index)), unlisted.filter(|(first, last)| first <= last)];
        Ok(spans.into_iter().flatten().max_by_key(|(first, last)| (*last, Reverse(*first))))
    }

    fn annotation_id_of(&self, object: Uid) -> Result<Option<Uid>> {
        for id in AnnotatedKind::ALL.map(|kind| kind.annotation_id(object)) {
            if self.document::<Annotation>(id.into())?.is_some() {
                return Ok(Some(id));
            }
        }
        Ok(None)
    }

    fn trail_of(&self, id: Uid) -> Result<ObjectTrail> {
        if let Some(order) = self.order(OrderId(id))? {
            let steps = order.steps.iter().map(|step| step.index).collect();
            return Ok(ObjectTrail { steps, ..ObjectTrail::default() });
        }
        let list = AuditList::Object(id);
        let mut trail = ObjectTrail { list: Some(list), ..ObjectTrail::default() };
        if let Some(sku) = self.sku(SkuId(id))? {
            trail.movements = Some(sku.id);
            trail.unlisted = Some(self.before_list(list, sku.created_ms, sku.index)?);
        } else if let Some(account) = self.account(AccountId(id))? {
            // The list omits holds, and the purchases that programs pass on.
            let filter = OrderFilter { account: Some(account.id), status: None };
            let (orders, _) = self.orders(filter, None, true, PAGE_MAX)?;
            trail.steps = orders.items.iter().flat_map(|order| &order.steps).map(|step| step.index).collect();
            // The customer has the same id, and changes without the account.
            let customer: Option<Document> = self.entity(Kind::Document, id.0)?;
            let last = account.index.max(customer.map_or(0, |customer| customer.index));
            trail.unlisted = if orders.more {
                Some((self.first_index_at(account.created_ms)?, last))
            } else {
                Some(self.before_list(list, account.created_ms, last)?)
            };
        } else if let Some(document) = self.entity::<Document>(Kind::Document, id.0)? {
            let (from, to) = (list.key(0, 0), list.key(u64::MAX, 0));
            let rows = self.view.scan_list(&from, &to, false)?;
            if rows.take(SCAN_MAX).try_fold(0, |count, row| row.map(|_| count + 1))? < document.version {
                trail.unlisted = Some((self.first_index_at(document.created_ms)?, document.index));
            }
        }
        Ok(trail)
    }

    /// Returns the entries from the creation of an object to the beginning of its list, or to its last
    /// change if it has none. Lists begin with feature level 8.
    fn before_list(&self, list: AuditList, created_ms: i64, last_index: u64) -> Result<EntrySpan> {
        let listed = self.end_of(list, 0, (u64::MAX, 0), false)?;
        Ok((self.first_index_at(created_ms)?, listed.map_or(last_index, |(index, _)| index)))
    }

    /// Returns a log index before which an object with this time of creation has no event.
    ///
    /// # Errors
    /// Storage errors.
    pub fn first_index_at(&self, created_ms: i64) -> Result<u64> {
        Ok(self.index_at(self.time_returns()?.earliest_ms(created_ms) - 1)? + 1)
    }
}

fn object_of(change: &Change) -> Option<Uid> {
    match change {
        Change::Sku(id, _) => Some(id.0),
        Change::Order(id, _) => Some(id.0),
        Change::Account(id, _) => Some(id.0),
        Change::Document(id, _) => Some(*id),
        // Their ids are hashes of codes and addresses, which a lookup would confirm.
        Change::Claim(..) | Change::Quota(..) => None,
    }
}
