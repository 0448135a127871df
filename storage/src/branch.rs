//! Rows that continue a view of other rows, and keep their own changes in memory.
//!
//! A branch has only that view, so it cannot write to its origin. It copies no rows, and is meant for
//! a few changes.

use std::{
    cmp::Ordering,
    collections::BTreeMap,
    ops::{Bound, RangeBounds},
    sync::Arc,
};

use parking_lot::Mutex;

use crate::{
    batch::Batch,
    codec,
    error::{Error, Result},
    keyspaces::Keyspace,
    meta::{self, StoredMembership},
    rows::{Row, RowStats, RowView, Rows, check_buckets, check_next},
};

/// `None` after [`Self::close`].
pub struct BranchRows(Mutex<Option<BranchView>>);

/// The new values of keys; `None` for a removed row.
type ChangedRows = BTreeMap<Vec<u8>, Option<Vec<u8>>>;

#[derive(Clone)]
struct BranchView {
    origin: Arc<dyn RowView>,
    /// Has an item for each keyspace that exists.
    changes: Arc<BTreeMap<Keyspace, ChangedRows>>,
    applied: u64,
}

impl BranchRows {
    /// The branch belongs to other members than its origin.
    pub fn new(origin: Box<dyn RowView>, members: &StoredMembership) -> Self {
        let mut changes: BTreeMap<_, _> = origin.keyspaces().into_iter().map(|one| (one, ChangedRows::new())).collect();
        changes.entry(Keyspace::Meta).or_default().insert(meta::MEMBERSHIP.to_vec(), Some(codec::encode(members)));
        let applied = origin.applied();
        Self(Mutex::new(Some(BranchView { origin: origin.into(), changes: Arc::new(changes), applied })))
    }

    /// Releases the view, which keeps the origin's old files. Later reads and writes fail.
    pub fn close(&self) {
        *self.0.lock() = None;
    }

    fn current(&self) -> Result<BranchView> {
        self.0.lock().clone().ok_or_else(|| Error::Missing("the branch is closed".to_owned()))
    }
}

impl Rows for BranchRows {
    fn get(&self, keyspace: Keyspace, key: &[u8]) -> Result<Option<Vec<u8>>> {
        self.current()?.get(keyspace, key)
    }

    fn view(&self) -> Result<Box<dyn RowView>> {
        Ok(Box::new(self.current()?))
    }

    fn commit(&self, batch: Batch) -> Result<()> {
        let mut next = self.current()?;
        check_next(next.applied + 1, batch.applied())?;
        check_buckets(&batch)?;
        let changes = Arc::make_mut(&mut next.changes);
        for bucket in &batch.dropped {
            changes.remove(&Keyspace::Outcomes(*bucket));
        }
        for change in batch.changes() {
            changes.entry(change.keyspace).or_default().insert(change.key().to_vec(), change.value().map(Vec::from));
        }
        next.applied = batch.applied();
        *self.0.lock() = Some(next);
        Ok(())
    }

    fn applied(&self) -> u64 {
        self.current().map_or(0, |view| view.applied)
    }

    fn sync(&self) -> Result<u64> {
        Ok(self.applied())
    }

    fn ingest(&self, _: Vec<(Keyspace, Vec<u8>, Vec<u8>)>) -> Result<()> {
        self.ingest_finish(0)
    }

    fn ingest_finish(&self, _: u64) -> Result<()> {
        Err(Error::OutOfOrder("ingest into a branch, empty rows expected".to_owned()))
    }

    fn stats(&self) -> RowStats {
        RowStats::default()
    }
}

impl RowView for BranchView {
    fn get(&self, keyspace: Keyspace, key: &[u8]) -> Result<Option<Vec<u8>>> {
        let Some(changed) = self.changes.get(&keyspace) else { return Ok(None) };
        changed.get(key).map_or_else(|| self.origin.get(keyspace, key), |value| Ok(value.clone()))
    }

    fn scan<'a>(
        &'a self,
        keyspace: Keyspace,
        from: Bound<&[u8]>,
        to: Bound<&[u8]>,
        reverse: bool,
    ) -> Box<dyn Iterator<Item = Result<Row>> + 'a> {
        let Some(changed) = self.changes.get(&keyspace) else { return Box::new(std::iter::empty()) };
        let inside = changed.iter().filter(|(key, _)| RangeBounds::<[u8]>::contains(&(from, to), key.as_slice()));
        let mut own: Vec<Row> = inside.filter_map(|(key, value)| Some((key.clone(), value.clone()?))).collect();
        if reverse {
            own.reverse();
        }
        let before = if reverse { Ordering::Greater } else { Ordering::Less };
        let is_unchanged = move |row: &Result<Row>| !row.as_ref().is_ok_and(|(key, _)| changed.contains_key(key));
        let mut unchanged = self.origin.scan(keyspace, from, to, reverse).filter(is_unchanged).peekable();
        let mut own = own.into_iter().peekable();
        Box::new(std::iter::from_fn(move || {
            let first = own.next_if(|(key, _)| match unchanged.peek() {
                Some(Ok((other, _))) => key.as_slice().cmp(other.as_slice()) == before,
                Some(Err(_)) => false,
                None => true,
            });
            first.map(Ok).or_else(|| unchanged.next())
        }))
    }

    fn applied(&self) -> u64 {
        self.applied
    }

    fn keyspaces(&self) -> Vec<Keyspace> {
        self.changes.keys().copied().collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Disk, MemDisk};

    fn values(rows: &dyn Rows, from: &str, reverse: bool) -> String {
        let view = rows.view().unwrap();
        let rows = view.scan(Keyspace::Entity, Bound::Excluded(from.as_bytes()), Bound::Unbounded, reverse);
        rows.map(|row| String::from_utf8(row.unwrap().1).unwrap()).collect()
    }

    #[test]
    fn a_branch_shows_its_changes_in_order_and_leaves_its_origin() {
        let (origin, mut batch) = (MemDisk::new().create_rows(1).unwrap(), Batch::new(1));
        for key in ["b", "d", "e", "f"] {
            batch.insert(Keyspace::Entity, key, key);
        }
        origin.commit(batch).unwrap();
        let (branch, mut batch) =
            (BranchRows::new(origin.view().unwrap(), &StoredMembership::default()), Batch::new(2));
        for key in ["a", "c", "g"] {
            batch.insert(Keyspace::Entity, key, key);
        }
        batch.replace(Keyspace::Entity, "d", b"d", "D");
        batch.remove(Keyspace::Entity, "e", b"e");
        branch.commit(batch).unwrap();
        assert_eq!([values(&branch, "0", false), values(&branch, "a", true)], ["abcDfg", "gfDcb"]);
        assert_eq!(branch.get(Keyspace::Entity, b"e").unwrap(), None);
        assert_eq!(values(origin.as_ref(), "0", false), "bdef");
        branch.close();
        assert!(branch.view().is_err());
    }
}
