//! The rows of the store: their keys, built from domain ids, and their formats.
//!
//! Entities are stored under (kind, id). All other rows are facts in the feed, each stored once, or
//! indexes into the entities or the feed. The numbers of the indexes are part of the row format:
//! append only.

use agora_domain::{
    Entity, Impossible, Kind, OrderId, OrderStatus, SkuId, Uid,
    document::{Due, ListKey},
    fact::{Fact, FactRow, FactSource},
    id::AccountId,
    time_returns::TimeReturns,
};
use agora_storage::{Keyspace, Result, batch::VALUE_BYTES_MAX, codec, key, rows::Rows};
use serde::{Deserialize, Serialize};

/// Version of all rows except those with [`ROW_VERSION_EXTENDED`]. Version 1, which no release
/// wrote, had one feed row per transaction and one row of [`MOVEMENTS`] per movement.
pub const ROW_VERSION: u8 = 2;
/// Version of the rows of entities that have an [`Entity::extension`], and of the events and
/// postings that name their actors. All others keep [`ROW_VERSION`], so that every release writes
/// the same bytes for the same state.
pub const ROW_VERSION_EXTENDED: u8 = 3;

/// Period of log time that one bucket of idempotency outcomes covers, in milliseconds. A key must
/// be known for 24 hours. With buckets of six hours, a lookup reads up to five of them, and a key
/// is kept for 24 to 30 hours. Smaller buckets would cost more in lookups than they save in space.
pub const OUTCOME_BUCKET_MS: i64 = 6 * 60 * 60 * 1000;
/// Maximum number of buckets that are normally kept: the current one, and those that may contain a
/// key younger than 24 hours.
pub const OUTCOME_BUCKETS_MAX: usize = 5;

/// (account, order) → nothing: the orders of an account, oldest first.
pub const ORDERS_BY_ACCOUNT: u8 = 1;
/// (status, order) → nothing: the orders with a status, oldest first. Orders that are CREATED or
/// PAYING are in [`TIMERS`] instead.
pub const ORDERS_BY_STATUS: u8 = 2;
/// (sku, log index, sub) → [`Moves`]: the events that changed a SKU's stock. Each row has
/// [`MOVES_MAX`] of them, and the key of the row is the position of the first. The latest ones, too
/// few for a row, are in the SKU's own row.
pub const MOVEMENTS: u8 = 3;

/// Number of movements in one row of [`MOVEMENTS`].
pub const MOVES_MAX: usize = 16;
/// Approximate maximum size of the facts in one row of the feed, in bytes. Before feature level 10,
/// and when encrypted, the store splits rows that are longer than 2 KiB.
pub const FACTS_BYTES_MAX: usize = 1_900;
/// (expiry in ms, order) → nothing: the orders that are CREATED, sorted by the log time at which
/// they expire.
pub const TIMERS: u8 = 4;
/// (kind, list, value, document) → nothing: the lists that contain documents.
pub const DOCUMENT_LISTS: u8 = 5;
/// (lane, due time in ms, id) → nothing: the documents and orders that must be processed, sorted by
/// the log time at which they are due.
pub const DUE: u8 = 6;
/// (log index, position of the first) → some postings of an entry. Like the next two, these rows
/// exist from feature level 6.
pub const POSTINGS: u8 = 7;
/// (document, log index) → nothing: the entries with a posting of a document and of no order.
const POSTED_DOCUMENTS: u8 = 8;
/// (period, row id) → the sums of a ledger account's legs in one period of the log.
const PERIOD_SUMS: u8 = 9;
/// (location, sku) → nothing: the SKUs that are or were at a location other than the default one.
const SKUS_BY_LOCATION: u8 = 10;
/// (list, value, log index, sub) → the lists of the audit trail, see [`crate::audit`].
pub const AUDIT: u8 = 11;
/// (log index) → the log index of the entry that has rewritten this entry of the feed last.
pub const REDACTED: u8 = 12;
/// The catalogue of the feed's archive and what is kept of its entries, see [`crate::archive`].
pub const ARCHIVE: u8 = 13;
/// The key of the only row with the [`TimeReturns`], from feature level 10.
pub const RETURNS: [u8; 1] = [14];
/// Number of log entries in a period. The ledger at an earlier index is calculated from the postings
/// of one period and the sums of all later ones.
pub const PERIOD_ENTRIES: u64 = 16_384;

/// Maximum number of bytes that the format of a row adds to its staged content.
const FRAME_BYTES_MAX: usize = 64;

/// Maximum length of an index key, in bytes.
const INDEX_KEY_BYTES_MAX: usize = 40;

/// Key of an index row, stored without an allocation. Sorts like its bytes.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct IndexKey {
    /// Padded with zeros. Arrays sort like the keys in them, because all keys of one index have the
    /// same length, and keys of different indexes differ in the first byte.
    bytes: [u8; INDEX_KEY_BYTES_MAX],
    length: u8,
}

impl IndexKey {
    fn new(kind: u8, prefix: &[u8], suffix: &[u8]) -> Self {
        let mut bytes = [0; INDEX_KEY_BYTES_MAX];
        bytes[0] = kind;
        let (from, to) = (1 + prefix.len(), 1 + prefix.len() + suffix.len());
        bytes[1..from].copy_from_slice(prefix);
        bytes[from..to].copy_from_slice(suffix);
        Self { bytes, length: to as u8 }
    }
}

impl std::ops::Deref for IndexKey {
    type Target = [u8];

    fn deref(&self) -> &[u8] {
        &self.bytes[..usize::from(self.length)]
    }
}

/// Key of [`ORDERS_BY_ACCOUNT`].
pub fn order_by_account(account: AccountId, order: OrderId) -> IndexKey {
    IndexKey::new(ORDERS_BY_ACCOUNT, &account.0.0.to_be_bytes(), &order.0.0.to_be_bytes())
}

/// Key of [`ORDERS_BY_STATUS`].
pub fn order_by_status(status: OrderStatus, order: OrderId) -> IndexKey {
    IndexKey::new(ORDERS_BY_STATUS, &[status as u8], &order.0.0.to_be_bytes())
}

/// Key of [`MOVEMENTS`].
pub fn movement(sku: SkuId, index: u64, sub: u32) -> IndexKey {
    IndexKey::new(MOVEMENTS, &sku.0.0.to_be_bytes(), &key::feed(index, sub))
}

/// Key of `SKUS_BY_LOCATION`.
pub fn sku_by_location(location: Uid, sku: SkuId) -> IndexKey {
    IndexKey::new(SKUS_BY_LOCATION, &location.0.to_be_bytes(), &sku.0.0.to_be_bytes())
}

/// Key of [`TIMERS`]. Times before 1970 are stored as 1970.
pub fn timer(due_ms: i64, order: OrderId) -> IndexKey {
    IndexKey::new(TIMERS, &due_ms.max(0).to_be_bytes(), &order.0.0.to_be_bytes())
}

/// Key of [`DOCUMENT_LISTS`].
pub fn document_list(kind: u16, key: ListKey, id: Uid) -> IndexKey {
    let mut prefix = [0; 19];
    prefix[..2].copy_from_slice(&kind.to_be_bytes());
    prefix[2] = key.list;
    prefix[3..].copy_from_slice(&key.value.to_be_bytes());
    IndexKey::new(DOCUMENT_LISTS, &prefix, &id.0.to_be_bytes())
}

/// Key of [`DUE`]. Times before 1970 are stored as 1970.
pub fn due(due: Due, id: Uid) -> IndexKey {
    let mut prefix = [0; 10];
    prefix[..2].copy_from_slice(&due.lane.to_be_bytes());
    prefix[2..].copy_from_slice(&due.at_ms.max(0).to_be_bytes());
    IndexKey::new(DUE, &prefix, &id.0.to_be_bytes())
}

/// Key of [`POSTINGS`].
pub fn postings(index: u64, first: u32) -> IndexKey {
    IndexKey::new(POSTINGS, &key::feed(index, first), &[])
}

/// Key of `POSTED_DOCUMENTS`.
pub fn posted_document(document: Uid, index: u64) -> IndexKey {
    IndexKey::new(POSTED_DOCUMENTS, &document.0.to_be_bytes(), &index.to_be_bytes())
}

/// Key of `PERIOD_SUMS`, for the period that contains a log index.
pub fn period_sum(index: u64, row_id: u128) -> IndexKey {
    IndexKey::new(PERIOD_SUMS, &(index / PERIOD_ENTRIES).to_be_bytes(), &row_id.to_be_bytes())
}

/// Key of [`AUDIT`].
pub(crate) fn audit(list: u8, value: u128, index: u64, sub: u32) -> IndexKey {
    let mut prefix = [list; 17];
    prefix[1..].copy_from_slice(&value.to_be_bytes());
    IndexKey::new(AUDIT, &prefix, &key::feed(index, sub))
}

/// Key of [`REDACTED`].
pub fn redacted(index: u64) -> IndexKey {
    IndexKey::new(REDACTED, &index.to_be_bytes(), &[])
}

/// Parses a key made by [`timer`] or [`due`] into the time and the id.
pub fn parse_timer(key: &[u8]) -> Option<(i64, u128)> {
    let at = key.len().checked_sub(24)?;
    let due_ms = i64::from_be_bytes(key[at..at + 8].try_into().ok()?);
    Some((due_ms, tail_id(key)?))
}

/// Returns the id at the end of an index key.
pub fn tail_id(key: &[u8]) -> Option<u128> {
    let at = key.len().checked_sub(16)?;
    Some(u128::from_be_bytes(key[at..].try_into().ok()?))
}

/// Key of an entity's row.
pub fn entity(kind: Kind, id: u128) -> [u8; 17] {
    key::entity(kind as u8, id)
}

/// Reads the returns of log time with the `get` of some rows.
///
/// # Errors
/// Storage errors.
pub fn load_returns(get: impl FnOnce(Keyspace, &[u8]) -> Result<Option<Vec<u8>>>) -> Result<TimeReturns> {
    get(Keyspace::Index, &RETURNS)?.map_or_else(|| Ok(TimeReturns::default()), |row| decode(&row))
}

/// Returns the bucket of idempotency outcomes for a log time plus [`TimeReturns::total_ms`]. Without
/// that sum, the buckets after a return would be the first to be deleted.
pub fn outcome_bucket(time_ms: i64) -> u32 {
    u32::try_from(time_ms.max(0) / OUTCOME_BUCKET_MS).unwrap_or(u32::MAX)
}

/// Decodes a row. Entities need [`decode_entity`].
///
/// # Errors
/// A damaged row, or one that was written by a newer release.
pub fn decode<T: serde::de::DeserializeOwned>(bytes: &[u8]) -> Result<T> {
    codec::unframe(ROW_VERSION, bytes)
}

pub fn encode<T: serde::Serialize>(value: &T) -> Vec<u8> {
    codec::frame(ROW_VERSION, value)
}

/// Checks that a row is not longer than the store allows. The limits on requests ensure this. If
/// one of them is wrong, only one request fails, instead of one node after the other.
pub(crate) fn fits(row: &[u8]) -> std::result::Result<(), Impossible> {
    if row.len() > VALUE_BYTES_MAX - FRAME_BYTES_MAX {
        return Err(Impossible::because(format!(
            "a row of {} bytes, at most {}",
            row.len(),
            VALUE_BYTES_MAX - FRAME_BYTES_MAX
        )));
    }
    Ok(())
}

/// Positions of facts in the feed, oldest first. Each has its log index, stored as the difference
/// from the previous one, and its sub.
///
/// A SKU's row ends with its latest movements. The row is written whenever the stock changes, so a
/// movement adds only a few bytes to it, and needs a row of its own only once in [`MOVES_MAX`]
/// times.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Moves(Vec<(u64, u32)>);

impl Moves {
    /// Adds a position that is later than all others.
    pub(crate) fn push(&mut self, index: u64, sub: u32) {
        let last: u64 = self.0.iter().map(|(distance, _)| distance).sum();
        self.0.push((index.saturating_sub(last), sub));
    }

    pub(crate) fn len(&self) -> usize {
        self.0.len()
    }

    /// Returns the (log index, sub) of each fact.
    pub fn places(&self) -> impl Iterator<Item = (u64, u32)> {
        self.0.iter().scan(0u64, |at, (distance, sub)| {
            *at = at.saturating_add(*distance);
            Some((*at, *sub))
        })
    }
}

/// Encodes the row of an entity, with the latest movements of a SKU.
///
/// ```text
/// version 2   state ‖ movements, if there are any
/// version 3   state ‖ movements ‖ extension
/// ```
pub(crate) fn encode_entity<E: Entity>(state: &E, moves: &Moves, out: &mut Vec<u8>) {
    let extension = state.extension();
    let version = if extension.is_some() { ROW_VERSION_EXTENDED } else { ROW_VERSION };
    codec::frame_with(version, out, |out| {
        codec::encode_into(state, out);
        if moves.len() > 0 || extension.is_some() {
            codec::encode_into(moves, out);
        }
        if let Some(extension) = extension {
            codec::encode_into(extension, out);
        }
    });
}

/// Decodes the row of an entity, with the latest movements of a SKU.
///
/// # Errors
/// Errors of [`decode`].
pub fn decode_entity<E: Entity>(bytes: &[u8]) -> Result<(E, Moves)> {
    let (version, payload) = codec::payload(ROW_VERSION..=ROW_VERSION_EXTENDED, bytes)?;
    let (mut state, rest): (E, _) = codec::take(payload)?;
    if version == ROW_VERSION {
        return Ok((state, if rest.is_empty() { Moves::default() } else { codec::decode(rest)? }));
    }
    let (moves, rest) = codec::take(rest)?;
    state.set_extension(codec::decode(rest)?);
    Ok((state, moves))
}

/// Encodes a row of the feed as a list. `facts` are `count` encoded [`FactRow`]s without gaps,
/// each followed by its [`FactSource`] if `has_sources`.
pub(crate) fn encode_facts(count: usize, facts: &[u8], has_sources: bool, out: &mut Vec<u8>) {
    codec::frame_with(if has_sources { ROW_VERSION_EXTENDED } else { ROW_VERSION }, out, |out| {
        codec::encode_into(&(count as u64), out);
        out.extend_from_slice(facts);
    });
}

/// Decodes a row of the feed whose first event has the sub `first_sub`. Returns the events, each
/// with its sub.
///
/// # Errors
/// Errors of [`decode`].
pub fn decode_facts(bytes: &[u8], first_sub: u32) -> Result<Vec<(u32, Fact)>> {
    let mut facts = Vec::new();
    for (row, source) in decode_fact_rows(bytes)? {
        facts.extend(row.facts(first_sub + facts.len() as u32, source.origin));
    }
    Ok(facts)
}

/// Decodes a row of the feed into the events of each transaction.
///
/// # Errors
/// Errors of [`decode`].
pub fn decode_fact_rows(bytes: &[u8]) -> Result<Vec<(FactRow, FactSource)>> {
    let (version, payload) = codec::payload(ROW_VERSION..=ROW_VERSION_EXTENDED, bytes)?;
    if version == ROW_VERSION_EXTENDED {
        return codec::decode(payload);
    }
    Ok(codec::decode::<Vec<FactRow>>(payload)?.into_iter().map(|row| (row, FactSource::default())).collect())
}

/// Reads the committed state of an entity.
///
/// # Errors
/// Storage errors, and errors of [`decode`].
pub fn load<E: Entity>(rows: &dyn Rows, id: u128) -> Result<Option<E>> {
    let row = rows.get(Keyspace::Entity, &entity(E::KIND, id))?;
    row.map(|bytes| decode_entity(&bytes).map(|(state, _)| state)).transpose()
}

/// Reads the committed state of an entity with a log index: the state includes all changes up to
/// it, and no later ones.
///
/// # Errors
/// Errors of [`load`].
pub fn load_at<E: Entity>(rows: &dyn Rows, id: u128) -> Result<(Option<E>, u64)> {
    if let Some(state) = load::<E>(rows, id)? {
        let index = state.index();
        return Ok((Some(state), index));
    }
    // The row of an entity that does not exist cannot tell when it was removed, so the index is
    // that of all rows. Meanwhile the entity may have been created.
    let view = rows.view()?;
    let row = view.get(Keyspace::Entity, &entity(E::KIND, id))?;
    let state = row.map(|bytes| decode_entity::<E>(&bytes).map(|(state, _)| state)).transpose()?;
    let index = state.as_ref().map_or_else(|| view.applied(), E::index);
    Ok((state, index))
}

#[cfg(test)]
mod tests {
    use agora_domain::{
        Currency, Money, Order, ShippingDetails, Uid,
        order::{Cause, Part, Step},
    };
    use proptest::{collection::vec, prelude::*};

    use super::*;

    fn order(steps: u64, parts: Vec<(u32, Part)>) -> Order {
        let (status, cause, note) = (OrderStatus::Created, Cause::Request, "SF 123".to_owned());
        let step = |index| Step { status, at_ms: 1_000, index, cause, note: note.clone() };
        Order {
            id: OrderId(Uid(1)),
            account: AccountId(Uid(2)),
            lines: [].into(),
            total: Money::new(500, Currency::CNY),
            held: false,
            expire_ms: 2_000,
            note: String::new(),
            steps: (0..steps).map(step).collect(),
            parts,
        }
    }

    proptest! {
        #[test]
        fn every_entity_is_read_as_it_was_written(
            steps in 1u64..5,
            added in vec((1u32..5, "[a-z ]{0,9}"), 0..4),
            moved in vec((0u64..400, 0u32..400), 0..4),
        ) {
            let details = |note| ShippingDetails { note, ..ShippingDetails::default() };
            let parts = added.into_iter().map(|(step, note)| (step, Part::ShippingDetails(details(note))));
            let (order, moves) = (order(steps, parts.collect()), Moves(moved));
            let mut row = Vec::new();
            encode_entity(&order, &moves, &mut row);
            prop_assert_eq!(decode_entity::<Order>(&row).unwrap(), (order.clone(), moves.clone()));
            if order.parts.is_empty() {
                // The format of the first release.
                let mut payload = codec::encode(&order);
                if moves.len() > 0 {
                    codec::encode_into(&moves, &mut payload);
                }
                prop_assert_eq!((row[0], &row[1..row.len() - 4]), (2, payload.as_slice()));
            }
        }
    }

    #[test]
    fn keys_are_golden() {
        let order = OrderId(Uid(0x0102));
        let mut expected = vec![TIMERS, 0, 0, 0, 0, 0, 0, 0x03, 0xe8];
        expected.extend([0; 14]);
        expected.extend([1, 2]);
        assert_eq!(*timer(1_000, order), *expected);
        assert_eq!(parse_timer(&expected), Some((1_000, 0x0102)));
        assert_eq!(order_by_status(OrderStatus::Paid, order)[..2], [ORDERS_BY_STATUS, 2]);
        assert_eq!(tail_id(&order_by_account(AccountId(Uid(9)), order)), Some(0x0102));

        let mut expected = vec![DUE, 0, 16, 0, 0, 0, 0, 0, 0, 0x03, 0xe8];
        expected.extend([0; 14]);
        expected.extend([1, 2]);
        assert_eq!(*due(Due { lane: 16, at_ms: 1_000 }, order.0), *expected);
        assert_eq!(parse_timer(&expected), Some((1_000, 0x0102)));
        let listed = document_list(0x0304, ListKey { list: 5, value: 6 }, order.0);
        assert_eq!((listed.len(), &listed[..4], listed[19]), (36, &[DOCUMENT_LISTS, 3, 4, 5][..], 6));
        assert_eq!(tail_id(&listed), Some(0x0102));
    }

    #[test]
    fn moves_are_golden() {
        let mut moves = Moves::default();
        for (index, sub) in [(1_000, 3), (1_000, 9), (1_002, 1)] {
            moves.push(index, sub);
        }
        assert_eq!(codec::encode(&moves), [3, 0xfb, 0xe8, 0x03, 3, 0, 9, 2, 1]);
        assert_eq!(moves.places().collect::<Vec<_>>(), [(1_000, 3), (1_000, 9), (1_002, 1)]);
    }

    #[test]
    fn timers_sort_by_time() {
        assert!(timer(999, OrderId(Uid(u128::MAX))) < timer(1_000, OrderId(Uid(0))));
    }

    #[test]
    fn buckets_change_every_six_hours() {
        assert_eq!(outcome_bucket(OUTCOME_BUCKET_MS - 1), 0);
        assert_eq!(outcome_bucket(OUTCOME_BUCKET_MS), 1);
        assert_eq!(outcome_bucket(-5), 0);
    }
}
