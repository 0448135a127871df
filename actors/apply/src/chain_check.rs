//! Verifies the audit chain: calculates the hash of each entry of the feed again, and compares it
//! with the hash that the next entry has stored. The state header has that of the last entry.
//!
//! An entry that has lost personal data has another hash. It is valid only if a [`Redaction`] in a
//! later entry attests that hash, and the chain continues with the head that is attested with it.
//!
//! Archived entries were verified when they left. Only their catalogue is read, and compared with the
//! record of its last change.

use std::ops::Bound;

use agora_domain::{Change, DocumentEvent, document::DocumentBody, fact::EntryFact, privacy::Redaction};
use agora_storage::{Error, Keyspace, Result, StateHeader, codec, key, meta, rows::RowView};

use crate::{
    archive::{self, ArchiveState, FeedSegment},
    feed, schema,
};

/// Approximate maximum number of rows that one step reads. An entry is always read as a whole.
const STEP_ROWS_MAX: usize = 1_000;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ChainReport {
    /// Number of entries before the first changed one, or of all.
    pub entries: u64,
    /// Head of the chain after these entries.
    pub head: [u8; 32],
    /// Number of these entries that are valid only through a [`Redaction`].
    pub rewritten: u64,
    /// Log index of the latest such record. It also reveals a second rewrite of the same entry.
    pub last_rewrite_index: Option<u64>,
    pub first_changed: Option<ChangedEntry>,
}

/// An entry that does not fit into the chain. Missing entries cannot be told from a change of the
/// one before them, so that one is named. If the oldest are missing, the first remaining one is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ChangedEntry {
    pub index: u64,
    /// Log time as stored. `None` if the entry's first row is missing or unreadable.
    pub time_ms: Option<i64>,
}

/// Verifies the whole chain without a pause.
///
/// # Errors
/// Storage errors. A changed entry is no error.
pub fn verify_chain(view: &dyn RowView) -> Result<ChainReport> {
    let mut check = ChainCheck::default();
    loop {
        if let Some(report) = check.step(view)? {
            return Ok(report);
        }
    }
}

/// A verification in short steps, all of which must get the same view.
#[derive(Default)]
pub struct ChainCheck {
    /// Index from which entries are still unread.
    next_index: u64,
    /// Head after the entries that were read.
    head: [u8; 32],
    /// Covers the entries before `last`.
    confirmed: ChainReport,
    /// The entry that was read last. Only its successor can confirm it.
    last: Option<ChangedEntry>,
    /// Index of the entry that attests `last`, if that was rewritten.
    last_attested_at: Option<u64>,
    /// The combined hashes of the segments before `next_index`.
    segment_hashes: [u8; 32],
}

impl ChainCheck {
    /// Verifies some more entries. The last step returns the report.
    ///
    /// # Errors
    /// Storage errors.
    pub fn step(&mut self, view: &dyn RowView) -> Result<Option<ChainReport>> {
        let archive = ArchiveState::read(view)?;
        if archive.last > 0 && self.next_index <= archive.last {
            return self.step_over(view, &archive);
        }
        let entries = read_entries(view, self.next_index, STEP_ROWS_MAX)?;
        if entries.is_empty() {
            if stored_head(view, self.next_index)? != Some(self.head) {
                return Ok(Some(self.broken_at(self.last.unwrap_or(ChangedEntry { index: 0, time_ms: None }))));
            }
            self.confirm_last();
            return Ok(Some(self.confirmed.clone()));
        }
        for entry in entries {
            let this = ChangedEntry { index: entry.index, time_ms: entry.fact.as_ref().map(|fact| fact.time_ms) };
            self.next_index = entry.index.saturating_add(1);
            let Some(fact) = &entry.fact else {
                self.confirm_last();
                return Ok(Some(self.broken_at(this)));
            };
            let linked = EntryFact { prev_head: self.head, ..fact.clone() };
            let hash = feed::chain(&linked, entry.index, entry.rows.iter().map(Vec::as_slice));
            let (head, attested_at) = original_head(view, entry.index, hash)?;
            if fact.prev_head != self.head {
                // If the chain continues from the calculated head, only this entry's copy of it
                // was changed.
                if stored_head(view, self.next_index)? == Some(head) {
                    self.confirm_last();
                }
                return Ok(Some(self.broken_at(self.last.unwrap_or(this))));
            }
            self.confirm_last();
            (self.head, self.last, self.last_attested_at) = (head, Some(this), attested_at);
        }
        Ok(None)
    }

    fn step_over(&mut self, view: &dyn RowView, state: &ArchiveState) -> Result<Option<ChainReport>> {
        let began = self.next_index;
        for segment in FeedSegment::since(view, began).take(STEP_ROWS_MAX) {
            let segment = segment?;
            archive::fold_hash(&mut self.segment_hashes, &segment.hash);
            self.next_index = segment.last.saturating_add(1);
        }
        if began < self.next_index && self.next_index <= state.last {
            return Ok(None);
        }
        if self.next_index <= state.last || self.segment_hashes != state.hashes || !is_attested(view, state)? {
            return Ok(Some(self.broken_at(ChangedEntry { index: state.last, time_ms: Some(state.last_ms) })));
        }
        let ArchiveState { entries, head, rewritten, .. } = *state;
        let last_rewrite_index = state.last_rewrite_index.min(Some(archive::attested_at(view)?));
        self.head = head;
        self.confirmed = ChainReport { entries, head, rewritten, last_rewrite_index, first_changed: None };
        Ok(None)
    }

    fn confirm_last(&mut self) {
        self.confirmed.entries += u64::from(self.last.take().is_some());
        self.confirmed.head = self.head;
        self.confirmed.rewritten += u64::from(self.last_attested_at.is_some());
        self.confirmed.last_rewrite_index = self.confirmed.last_rewrite_index.max(self.last_attested_at.take());
    }

    fn broken_at(&self, entry: ChangedEntry) -> ChainReport {
        ChainReport { first_changed: Some(entry), ..self.confirmed.clone() }
    }
}

/// Returns the head that is attested for the entry `index` with the calculated `hash`, and the index
/// of the entry that attests it. Without one, the head is `hash`.
pub(crate) fn original_head(view: &dyn RowView, index: u64, hash: [u8; 32]) -> Result<([u8; 32], Option<u64>)> {
    let attested_at =
        view.get(Keyspace::Index, &schema::redacted(index))?.and_then(|row| schema::decode::<u64>(&row).ok());
    // No entry may vouch for itself or for one that vouches for it.
    let Some(attested_at) = attested_at.filter(|later| *later > index) else { return Ok((hash, None)) };
    let hash_text = blake3::Hash::from(hash).to_string();
    for record in records_at(view, attested_at)? {
        if let Some(entry) = record.entries.iter().find(|entry| entry.index == index && entry.hash == hash_text)
            && let Ok(head) = blake3::Hash::from_hex(&entry.head)
        {
            return Ok((head.into(), Some(attested_at)));
        }
    }
    Ok((hash, None))
}

/// Whether an entry that is still in the rows has recorded this state of the archive.
pub(crate) fn is_attested(view: &dyn RowView, state: &ArchiveState) -> Result<bool> {
    let index = archive::attested_at(view)?;
    let has_hash = |record: &Redaction| record.archive.as_ref().is_some_and(|archive| archive.hash == state.hash());
    Ok(state.last == 0 || (index > state.last && records_at(view, index)?.iter().any(has_hash)))
}

fn records_at(view: &dyn RowView, index: u64) -> Result<Vec<Redaction>> {
    let rows = read_entries(view, index, 1)?.into_iter().flat_map(|entry| entry.rows);
    let records = rows.flat_map(|row| schema::decode_facts(&row, 1).unwrap_or_default()).filter_map(|(_, fact)| {
        let Change::Document(_, event) = &fact.change else { return None };
        let DocumentEvent::Written { kind, body, .. } = event.as_ref() else { return None };
        (*kind == Redaction::KIND.number).then(|| Redaction::parse(body).ok())?
    });
    Ok(records.collect())
}

struct FeedEntry {
    index: u64,
    /// `None` if the row with sub 0 is missing or unreadable.
    fact: Option<EntryFact>,
    /// The other rows, as stored.
    rows: Vec<Vec<u8>>,
}

/// Reads whole entries from `first_index`, until they have `rows_max` rows.
fn read_entries(view: &dyn RowView, first_index: u64, rows_max: usize) -> Result<Vec<FeedEntry>> {
    let (from, mut entries) = (key::feed(first_index, 0), Vec::<FeedEntry>::new());
    for (count, row) in view.scan(Keyspace::Feed, Bound::Included(&from), Bound::Unbounded, false).enumerate() {
        let (row_key, value) = row?;
        let (index, sub) = key::parse_feed(&row_key).ok_or_else(|| Error::corrupt("a feed row without a place"))?;
        match entries.last_mut() {
            Some(entry) if entry.index == index => entry.rows.push(value),
            _ if count >= rows_max => break,
            _ => {
                let fact = if sub == 0 { schema::decode(&value).ok() } else { None };
                entries.push(FeedEntry { index, fact, rows: Vec::new() });
            }
        }
    }
    Ok(entries)
}

/// Returns the stored head of the chain before `index`, or `None` if it is unreadable.
pub(crate) fn stored_head(view: &dyn RowView, index: u64) -> Result<Option<[u8; 32]>> {
    if let Some(entry) = read_entries(view, index, 1)?.pop() {
        return Ok(entry.fact.map(|fact| fact.prev_head));
    }
    let state = view.get(Keyspace::Meta, meta::STATE)?.map(|bytes| codec::decode::<StateHeader>(&bytes));
    Ok(Some(state.transpose()?.unwrap_or_default().chain_head))
}
