//! The entities of one kind while an entry is applied. They are evolved in copies, kept or rolled
//! back for each transaction, and written once per entry.
//!
//! Entities stay in memory between entries, so that a frequently changed SKU is not read and
//! decoded for every entry. Of the stored row only its [`RowMark`] is kept, which is enough to
//! overwrite the row. The cache has two halves. When the younger half is full, by number or by
//! bytes (an order with a hundred lines is a thousand times larger than a small SKU), it replaces
//! the older half, whose remaining entities are removed from memory. An entity that is read from
//! the older half moves to the younger one. Frequently used entities therefore stay, however many
//! others are used once. Cached entities are always equal to their rows.
//!
//! Ids grow with time, and most new ids belong to new entities. A table therefore knows an id above
//! which all existing rows are in the cache, so that creating an order does not need a read from
//! the store.

use std::{
    collections::{HashMap, hash_map::Entry},
    hash::{BuildHasherDefault, Hasher},
    ops::Bound,
};

use agora_domain::{At, Entity, Impossible};
use agora_storage::{Batch, Keyspace, Result, RowMark, rows::Rows};

use crate::schema::{self, MOVES_MAX, Moves};

/// Approximate maximum number of decoded rows of one kind that are kept between entries. Half of it
/// and the rows of one entry fit into a map with 65,536 places; the next size would double the memory.
pub const CACHED_ROWS_MAX: usize = 98_304;
/// Approximate maximum size of the rows of one kind that are kept between entries, in bytes as
/// stored. Decoded, they take about twice as much memory.
pub const CACHED_BYTES_MAX: usize = 16 * 1024 * 1024;
/// Number of new entities with which the younger half is full. Most are needed again within seconds
/// or not for hours, and a sale or an import creates them by the hundred thousand.
const CREATED_ROWS_MAX: usize = 3_072;

/// A fast hash without protection against chosen keys: ids are assigned by leaders or are hashes.
/// The order of the map has no effect, because nothing iterates over it.
#[derive(Default)]
struct IdHasher(u64);

impl Hasher for IdHasher {
    fn finish(&self) -> u64 {
        self.0
    }

    fn write(&mut self, bytes: &[u8]) {
        for byte in bytes {
            self.write_u64(u64::from(*byte));
        }
    }

    fn write_u64(&mut self, number: u64) {
        let mixed = u128::from(self.0 ^ number).wrapping_mul(0x9e37_79b9_7f4a_7c15_f39c_c060_5ced_c835);
        self.0 = (mixed >> 64) as u64 ^ mixed as u64;
    }

    fn write_u128(&mut self, number: u128) {
        self.write_u64(number as u64);
        self.write_u64((number >> 64) as u64);
    }
}

struct Slot<E> {
    /// Mark of the row in the store; `None` if there is no row.
    row: Option<RowMark>,
    state: Option<E>,
    /// The latest movements of a SKU; empty for other kinds.
    moves: Moves,
    touched: bool,
    /// True if the undo list has the state before the current transaction.
    in_undo: bool,
}

type Slots<E> = HashMap<u128, Slot<E>, BuildHasherDefault<IdHasher>>;

pub struct Table<E: Entity> {
    /// The younger half of the cache. It contains everything that the current entry has read or
    /// changed; `older` is the other half.
    slots: Slots<E>,
    older: Slots<E>,
    /// Total size of the stored rows in the younger half.
    bytes: usize,
    /// Number of rows that were created since the younger half was started.
    created: usize,
    /// Every row with a greater id is in the cache.
    complete_above: u128,
    /// Upper bound of the ids of all rows when the younger half was started.
    highest_before: u128,
    /// Upper bound of the ids of all rows.
    highest: u128,
    /// Entities that the entry has changed, in the order of their first change, so that writing
    /// them is deterministic.
    touched: Vec<u128>,
    /// States before the current transaction, in the order of the first change.
    undo: Vec<(u128, Option<E>)>,
}

impl<E: Entity> Default for Table<E> {
    fn default() -> Self {
        Self {
            slots: HashMap::default(),
            older: HashMap::default(),
            bytes: 0,
            created: 0,
            complete_above: u128::MAX,
            highest_before: u128::MAX,
            highest: u128::MAX,
            touched: Vec::new(),
            undo: Vec::new(),
        }
    }
}

impl<E: Entity> Table<E> {
    /// Opens a table over existing rows.
    ///
    /// If the newest row is damaged, the table reads the store for every id. This only costs time,
    /// and the undamaged rows remain readable.
    ///
    /// # Errors
    /// Storage errors other than damage.
    pub fn open(rows: &dyn Rows) -> Result<Self> {
        let (from, to) = (schema::entity(E::KIND, 0), schema::entity(E::KIND, u128::MAX));
        let view = rows.view()?;
        let last = view.scan(Keyspace::Entity, Bound::Included(&from), Bound::Included(&to), true).next().transpose();
        let highest = match last {
            Ok(last) => last.and_then(|(key, _)| schema::tail_id(&key)).unwrap_or(0),
            Err(error) if error.damage().is_some() => return Ok(Self::default()),
            Err(error) => return Err(error),
        };
        Ok(Self { complete_above: highest, highest_before: highest, highest, ..Self::default() })
    }

    fn slot(&mut self, rows: &dyn Rows, id: u128) -> Result<&mut Slot<E>> {
        match self.slots.entry(id) {
            Entry::Occupied(known) => Ok(known.into_mut()),
            Entry::Vacant(empty) => {
                if let Some(slot) = self.older.remove(&id) {
                    self.bytes += slot.row.map_or(0, |row| row.bytes());
                    return Ok(empty.insert(slot));
                }
                let mut slot = Slot { row: None, state: None, moves: Moves::default(), touched: false, in_undo: false };
                if id <= self.complete_above {
                    let key = schema::entity(E::KIND, id);
                    if let Some(row) = rows.get(Keyspace::Entity, &key)? {
                        slot.row = Some(RowMark::of(Keyspace::Entity, &key, &row));
                        let (state, moves) = schema::decode_entity(&row)?;
                        (slot.state, slot.moves) = (Some(state), moves);
                        self.bytes += row.len();
                    }
                }
                Ok(empty.insert(slot))
            }
        }
    }

    /// Returns the state of an entity with the changes that the current entry has made so far.
    ///
    /// # Errors
    /// Storage errors.
    pub fn get(&mut self, rows: &dyn Rows, id: u128) -> Result<Option<&E>> {
        Ok(self.slot(rows, id)?.state.as_ref())
    }

    /// Evolves one entity that the event does not remove. `look` reads its state before the event.
    /// An [`Impossible`] leaves the entity unchanged; the caller must then call
    /// [`Table::roll_back`].
    ///
    /// # Errors
    /// Storage errors.
    pub fn evolve<L>(
        &mut self,
        rows: &dyn Rows,
        id: u128,
        event: &E::Event,
        at: At,
        look: impl FnOnce(Option<&E>) -> L,
    ) -> Result<std::result::Result<(L, &E), Impossible>> {
        Ok(self.evolve_or_remove(rows, id, event, at, look)?.and_then(|(looked, state)| {
            state.map(|state| (looked, state)).ok_or_else(|| Impossible::because("an event that leaves nothing"))
        }))
    }

    /// Evolves one entity like [`Table::evolve`]. The new state is `None` if the event has removed
    /// the entity.
    ///
    /// # Errors
    /// Storage errors.
    #[inline]
    pub fn evolve_or_remove<L>(
        &mut self,
        rows: &dyn Rows,
        id: u128,
        event: &E::Event,
        at: At,
        look: impl FnOnce(Option<&E>) -> L,
    ) -> Result<std::result::Result<(L, Option<&E>), Impossible>> {
        self.slot(rows, id)?;
        let Some(slot) = self.slots.get_mut(&id) else { return Ok(Err(Impossible::because("no slot"))) };
        let looked = look(slot.state.as_ref());
        if !std::mem::replace(&mut slot.in_undo, true) {
            self.undo.push((id, slot.state.clone()));
        }
        if !std::mem::replace(&mut slot.touched, true) {
            self.touched.push(id);
        }
        Ok(E::evolve(&mut slot.state, event, at).map(|()| (looked, slot.state.as_ref())))
    }

    /// Replaces the state that has the same log index and that `fits`, and returns it. This cannot be
    /// rolled back.
    ///
    /// # Errors
    /// Storage errors.
    pub(crate) fn rewrite(
        &mut self,
        rows: &dyn Rows,
        id: u128,
        state: E,
        fits: fn(&E, &E) -> bool,
    ) -> Result<Option<E>> {
        let slot = self.slot(rows, id)?;
        if !slot.state.as_ref().is_some_and(|old| old.index() == state.index() && fits(old, &state)) {
            return Ok(None);
        }
        let old = slot.state.replace(state);
        if !std::mem::replace(&mut slot.touched, true) {
            self.touched.push(id);
        }
        Ok(old)
    }

    /// Keeps the changes of the current transaction.
    #[inline]
    pub fn keep(&mut self) {
        // Most transactions change few kinds of entities.
        if self.undo.is_empty() {
            return;
        }
        for (id, _) in self.undo.drain(..) {
            if let Some(slot) = self.slots.get_mut(&id) {
                slot.in_undo = false;
            }
        }
    }

    /// Undoes all changes of the current transaction.
    pub fn roll_back(&mut self) {
        for (id, before) in self.undo.drain(..) {
            if let Some(slot) = self.slots.get_mut(&id) {
                slot.state = before;
                slot.in_undo = false;
            }
        }
    }

    /// Records a movement of an entity that the current entry has changed. Returns the collected
    /// movements when there are [`MOVES_MAX`] of them, to be written as a row of their own.
    pub fn moved(&mut self, id: u128, index: u64, sub: u32) -> Option<Moves> {
        let slot = self.slots.get_mut(&id)?;
        slot.moves.push(index, sub);
        (slot.moves.len() >= MOVES_MAX).then(|| std::mem::take(&mut slot.moves))
    }

    /// Writes every entity that the entry changed, each row once, and removes old entities from
    /// memory if the cache is full.
    pub fn write(&mut self, batch: &mut Batch) {
        assert!(self.undo.is_empty(), "a transaction was neither kept nor rolled back");
        for id in self.touched.drain(..) {
            let Some(slot) = self.slots.get_mut(&id) else { continue };
            slot.touched = false;
            let key = schema::entity(E::KIND, id);
            let old = slot.row.map_or(0, |row| row.bytes());
            let Some(state) = &slot.state else {
                // The entity was removed, or created and removed by the same entry.
                if let Some(row) = slot.row.take() {
                    batch.remove_marked(Keyspace::Entity, &key, row);
                    self.bytes -= old;
                }
                slot.moves = Moves::default();
                continue;
            };
            let row = batch.put(Keyspace::Entity, &key, slot.row, |out| {
                schema::encode_entity(state, &slot.moves, out);
            });
            self.bytes = self.bytes + row.bytes() - old;
            self.created += usize::from(slot.row.is_none());
            self.highest = self.highest.max(id);
            slot.row = Some(row);
        }
        if self.created > CREATED_ROWS_MAX
            || self.slots.len() > CACHED_ROWS_MAX / 2
            || self.bytes > CACHED_BYTES_MAX / 2
        {
            // Both maps keep their capacity, because growing from zero would move every slot
            // several times.
            self.older.clear();
            std::mem::swap(&mut self.older, &mut self.slots);
            (self.bytes, self.created) = (0, 0);
            self.complete_above = std::mem::replace(&mut self.highest_before, self.highest);
        }
    }
}

#[cfg(test)]
mod tests {
    use agora_domain::{Claim, ClaimEvent, Sku, SkuEvent, SkuId, SkuTerms, Uid};
    use agora_storage::MemRows;
    use std::sync::Arc;

    use super::*;

    const AT: At = At { index: 1, time_ms: 1 };

    fn created(id: u128) -> SkuEvent {
        let price = agora_domain::Money::new(1, agora_domain::Currency::CNY);
        let terms = SkuTerms { code: format!("C{id}"), name: String::new(), price, sellable: true };
        SkuEvent::Created { terms: Arc::new(terms), id: SkuId(Uid(id)) }
    }

    /// Creates SKUs in one entry. Returns for each whether it could be created.
    fn create(table: &mut Table<Sku>, rows: &MemRows, ids: &[u128]) -> Vec<bool> {
        let could = ids
            .iter()
            .map(|id| {
                let could = table.evolve(rows, *id, &created(*id), AT, |_| ()).unwrap().is_ok();
                if could {
                    table.keep()
                } else {
                    table.roll_back()
                }
                could
            })
            .collect();
        let mut batch = Batch::new(rows.applied() + 1);
        table.write(&mut batch);
        rows.commit(batch).unwrap();
        could
    }

    #[test]
    fn what_exists_is_found_whatever_the_order_of_ids() {
        let rows = MemRows::new();
        let mut table = Table::open(&rows).unwrap();
        assert_eq!(create(&mut table, &rows, &[50, 40, 60]), [true; 3]);
        assert_eq!(create(&mut table, &rows, &[40, 60, 45, 70]), [false, false, true, true]);
        // First as after a restart, then as after the cache was emptied.
        let mut again = Table::open(&rows).unwrap();
        assert_eq!(create(&mut again, &rows, &[70, 45, 71, 41]), [false, false, true, true]);
        (again.slots, again.older) = Default::default();
        again.complete_above = again.highest;
        assert_eq!(create(&mut again, &rows, &[71, 41, 50, 72]), [false, false, false, true]);
    }

    #[test]
    fn a_removed_entity_has_no_row_and_its_id_is_free() {
        let rows = MemRows::new();
        let mut names = Table::<Claim>::open(&rows).unwrap();
        let name = || "sku_code:T".to_owned();
        let (taken, released) = (
            |owner| ClaimEvent::Taken { name: name(), owner: Uid(owner) },
            |owner| ClaimEvent::Released { name: name(), owner: Uid(owner) },
        );
        let row_of = |rows: &MemRows, id| rows.get(Keyspace::Entity, &schema::entity(Claim::KIND, id)).unwrap();
        let mut entry = |events: &[(u128, ClaimEvent)]| {
            for (id, event) in events {
                assert!(names.evolve_or_remove(&rows, *id, event, AT, |_| ()).unwrap().is_ok(), "{event:?}");
                names.keep();
            }
            let mut batch = Batch::new(rows.applied() + 1);
            names.write(&mut batch);
            let digest = batch.digest_delta();
            rows.commit(batch).unwrap();
            digest
        };
        let written = entry(&[(7, taken(1)), (8, taken(2)), (8, released(2))]);
        assert!(row_of(&rows, 7).is_some() && row_of(&rows, 8).is_none());
        assert_eq!(written.wrapping_add(entry(&[(7, released(1))])), 0, "the digest is that of an empty store");
        assert!(row_of(&rows, 7).is_none());
        entry(&[(7, taken(3)), (7, released(3)), (7, taken(4))]);
        assert_eq!(schema::load::<Claim>(&rows, 7).unwrap().unwrap().owner, Uid(4));
    }

    #[test]
    fn a_table_that_was_not_opened_looks_for_everything() {
        let rows = MemRows::new();
        create(&mut Table::open(&rows).unwrap(), &rows, &[9]);
        assert!(Table::<Sku>::default().get(&rows, 9).unwrap().is_some());
        assert!(Table::<Claim>::open(&rows).unwrap().get(&rows, 9).unwrap().is_none());
    }

    #[test]
    fn new_skus_leave_the_cache_early_and_those_in_use_stay() {
        let rows = MemRows::new();
        let mut table = Table::open(&rows).unwrap();
        let ids: Vec<u128> = (1..=4 * CREATED_ROWS_MAX as u128).collect();
        for some in ids.chunks(CREATED_ROWS_MAX + 1) {
            create(&mut table, &rows, some);
            assert!(table.get(&rows, 1).unwrap().is_some());
        }
        assert!(table.slots.len() + table.older.len() < 3 * CREATED_ROWS_MAX);
        assert!(ids.iter().all(|id| table.get(&rows, *id).unwrap().is_some()));
        table.write(&mut Batch::new(rows.applied() + 1));
        assert_eq!(table.slots.len(), ids.len());
    }

    #[test]
    fn a_full_cache_lets_go_what_is_not_wanted_and_forgets_nothing() {
        let rows = MemRows::new();
        let mut table = Table::open(&rows).unwrap();
        let half = CACHED_ROWS_MAX / 2 + 1;
        let ids: Vec<u128> = (1..=2 * half as u128).map(|id| id * 2).collect();
        create(&mut table, &rows, &ids[..half]);
        assert_eq!((table.slots.len(), table.older.len()), (0, half));
        // The first SKU is used again, so it stays longer than the others of its half.
        assert_eq!(create(&mut table, &rows, &[2]), [false]);
        create(&mut table, &rows, &ids[half..]);
        assert!(table.older.contains_key(&2) && !table.older.contains_key(&4));
        assert_eq!(create(&mut table, &rows, &[2, 4, 5, ids[half], u128::MAX - 1]), [false, false, true, false, true]);
    }
}
