//! Collects one [`Rewrite`] of limited size with its [`Redaction`], from one view of the rows. The
//! caller knows what is personal, and this file how it is stored.

use std::ops::Bound;

use agora_domain::{
    Change, Command, Document, Kind,
    buyers::BuyerRequest,
    document::{DocumentBody, state::version_before},
    fact::{EntryFact, FactRow},
    people::Actor,
    privacy::{RedactedEntry, Redaction},
    rewrite::{Rewrite, RewrittenEntity},
    transaction::{OutcomeRow, StoredAnswer},
};
use agora_storage::{
    Error, Keyspace, Result, codec, key,
    rows::{Row, RowView},
};

use crate::{
    archive::{ArchiveChange, FeedSegment, SegmentStore, TieredView, unavailable},
    chain_check::original_head,
    feed, schema,
};

/// Size of the new rows with which a plan is full, in bytes.
const PLAN_BYTES_MAX: usize = 128 * 1024;
/// Number of entries and entities with which a plan is full. Their record must fit into a document.
const PLAN_ITEMS_MAX: usize = 100;
/// Maximum number of outcomes that one plan reads.
const OUTCOMES_READ_MAX: usize = 5_000;

/// Removes personal data from an event of an actor. Returns whether the network address of its
/// transaction is to be removed too.
pub type RedactEvent<'a> = &'a dyn Fn(&mut Change, Option<Actor>) -> Result<bool>;

pub struct RewritePlan<'a> {
    view: &'a dyn RowView,
    rewrite: Rewrite,
    record: Redaction,
    bytes: usize,
    store: Option<&'a dyn SegmentStore>,
    /// The one archived segment that this plan changes, with its new rows.
    archived: Option<(FeedSegment, Vec<Row>)>,
}

impl<'a> RewritePlan<'a> {
    pub fn new(view: &'a dyn RowView) -> Self {
        Self { view, rewrite: Rewrite::default(), record: Redaction::default(), bytes: 0, store: None, archived: None }
    }

    /// Returns a plan that also rewrites archived entries.
    pub fn with_archive(view: &'a TieredView) -> Self {
        Self { store: view.store.as_deref(), ..Self::new(view) }
    }

    pub fn is_full(&self) -> bool {
        self.bytes >= PLAN_BYTES_MAX || self.record.entries.len() + self.rewrite.entities.len() >= PLAN_ITEMS_MAX
    }

    pub fn add_entity(&mut self, entity: RewrittenEntity) {
        if let RewrittenEntity::Order(order, _) = &entity {
            self.record.order_ids.push(order.id.to_string());
        }
        self.bytes += codec::encode(&entity).len();
        self.rewrite.entities.push(entity);
    }

    /// Adds the rows of an entry that `redact` changes. Returns false if some are left for the next
    /// plan. No entry may be added twice.
    ///
    /// # Errors
    /// Storage errors, and those of `redact`.
    pub fn add_entry(&mut self, index: u64, redact: RedactEvent<'_>) -> Result<bool> {
        let (first, last) = (key::feed(index, 0), key::feed(index, u32::MAX));
        let Some(entry) = self.view.get(Keyspace::Feed, &first)? else { return Ok(true) };
        let entry: EntryFact = schema::decode(&entry)?;
        let scan = self.view.scan(Keyspace::Feed, Bound::Excluded(&first), Bound::Included(&last), false);
        let (keys, mut rows): (Vec<_>, Vec<_>) = scan.collect::<Result<Vec<_>>>()?.into_iter().unzip();
        if let Some(segment) = FeedSegment::since(self.view, index).next().transpose()? {
            if self.is_full() || self.archived.as_ref().is_some_and(|(own, _)| *own != segment) {
                return Ok(false);
            }
            let redacted = keys.into_iter().zip(redacted_rows(&rows, redact)?);
            for (new, _) in redacted.zip(rows).filter(|(new, old)| new.1 != *old) {
                self.archived.get_or_insert_with(|| (segment, Vec::new())).1.push(new);
            }
            return Ok(true);
        }
        let hash = |rows: &[Vec<u8>]| feed::chain(&entry, index, rows.iter().map(Vec::as_slice));
        // Calculated, and not taken from the next entry: an entry that was tampered with must not
        // become valid by being rewritten.
        let (head, _) = original_head(self.view, index, hash(&rows))?;
        let (redacted, rows_before, mut is_whole) = (redacted_rows(&rows, redact)?, self.rewrite.feed.len(), true);
        for ((row_key, row), new) in keys.iter().zip(&mut rows).zip(redacted).filter(|((_, row), new)| **row != *new) {
            if self.is_full() {
                is_whole = false;
                break;
            }
            let place = key::parse_feed(row_key).ok_or_else(|| Error::corrupt("a feed row without a place"))?;
            self.bytes += new.len();
            row.clone_from(&new);
            self.rewrite.feed.push((place, new));
        }
        if self.rewrite.feed.len() > rows_before {
            let [head, hash] = [head, hash(&rows)].map(|bytes| blake3::Hash::from(bytes).to_string());
            self.record.entries.push(RedactedEntry { index, head, hash });
        }
        Ok(is_whole)
    }

    /// Adds the stored answers that `redact` changes, from a bucket and a key's hash on. Returns where
    /// the next plan continues.
    ///
    /// # Errors
    /// Storage errors, and those of `redact`.
    pub fn add_outcomes(
        &mut self,
        from: (u32, u128),
        redact: &dyn Fn(&mut StoredAnswer) -> Result<()>,
    ) -> Result<Option<(u32, u128)>> {
        let (view, mut read) = (self.view, 0);
        for bucket in view.keyspaces().into_iter().filter_map(Keyspace::bucket).filter(|bucket| *bucket >= from.0) {
            let first = key::outcome(if bucket == from.0 { from.1 } else { 0 });
            for row in view.scan(Keyspace::Outcomes(bucket), Bound::Included(&first), Bound::Unbounded, false) {
                let (row_key, old) = row?;
                let hash = schema::tail_id(&row_key).ok_or_else(|| Error::corrupt("an outcome without a key"))?;
                if self.is_full() || read == OUTCOMES_READ_MAX {
                    return Ok(Some((bucket, hash)));
                }
                read += 1;
                let mut outcome: OutcomeRow = schema::decode(&old)?;
                redact(&mut outcome.answer)?;
                let new = schema::encode(&outcome);
                if new != old {
                    self.bytes += new.len();
                    self.rewrite.outcomes.push(((bucket, hash), new));
                }
            }
        }
        Ok(None)
    }

    /// Returns the command that carries out the plan, or `None` if it changes nothing.
    ///
    /// # Errors
    /// Storage errors.
    pub fn into_command(mut self) -> Result<Option<Command>> {
        if let Some((segment, rows)) = self.archived {
            let store = self.store.ok_or_else(|| unavailable("this plan has no backup store"))?;
            let mut change = ArchiveChange::new(self.view)?;
            change.rewrite(store, segment, rows)?;
            change.store(store, &mut self.rewrite, &mut self.record)?;
        } else if self.bytes == 0 {
            return Ok(None);
        }
        self.rewrite.feed.sort_unstable_by_key(|(place, _)| *place);
        command(self.view, self.record, self.rewrite).map(Some)
    }
}

/// Returns a command that is refused if another rewrite has followed `view`.
pub(crate) fn command(view: &dyn RowView, record: Redaction, rewrite: Rewrite) -> Result<Command> {
    let id = Redaction::KIND.only_id();
    let row = view.get(Keyspace::Entity, &schema::entity(Kind::Document, id.0))?;
    let latest = row.map(|row| schema::decode_entity::<Document>(&row)).transpose()?;
    let version = version_before(latest.as_ref().map(|(document, _)| document), Redaction::KIND.number, id);
    Ok(Command::Buyer(BuyerRequest::Rewrite { version, record: Box::new(record), rewrite: Box::new(rewrite) }))
}

/// Returns all rows of an entry after `redact`, each in the format that it had.
fn redacted_rows(rows: &[Vec<u8>], redact: RedactEvent<'_>) -> Result<Vec<Vec<u8>>> {
    let mut decoded = rows.iter().map(|row| schema::decode_fact_rows(row)).collect::<Result<Vec<_>>>()?;
    let mut facts: Vec<_> = decoded.iter_mut().flatten().collect();
    for transaction in facts.chunk_by_mut(|_, next| next.1.is_continuation) {
        let mut loses_address = false;
        for fact in transaction.iter_mut() {
            let actor = fact.1.origin.map(|origin| origin.actor);
            for event in &mut fact.0.events {
                loses_address |= redact(&mut event.change, actor)?;
            }
        }
        for origin in transaction.iter_mut().filter_map(|fact| fact.1.origin.as_mut()).filter(|_| loses_address) {
            origin.address = None;
        }
    }
    let encoded = rows.iter().zip(decoded).map(|(old, facts)| {
        if old.first() == Some(&schema::ROW_VERSION_EXTENDED) {
            codec::frame(schema::ROW_VERSION_EXTENDED, &facts)
        } else {
            schema::encode(&facts.into_iter().map(|(row, _)| row).collect::<Vec<FactRow>>())
        }
    });
    Ok(encoded.collect())
}
