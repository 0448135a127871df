//! One consistent state of the store, which may be read for hours.
//!
//! While a snapshot is open, fjall keeps every memtable and file that is written after it. During a
//! backup, that would be all new orders. A view therefore holds only the memtables and files of its
//! own state, as an iterator of lsm-tree does. Such a state has no lookup by filters, so the newest
//! view, which serves the requests, also has a snapshot.

use std::{
    collections::BTreeMap,
    ops::Bound,
    sync::{Arc, Weak},
};

use fjall::{Readable, Slice, Snapshot};
use lsm_tree::{AbstractTree, InternalValue, Tree};
use parking_lot::RwLock;

use super::{Dir, FjallRows, damage::Damage, encryption::decrypted, engine, read_marker};
use crate::{
    data_key::DataKey,
    error::Result,
    hash_places::{KeyCipher, KeyRange, RowScan, stored_key},
    keyspaces::Keyspace,
    mem_rows::{owned, range_is_empty},
    row_format::{self, CONTINUATION, ROW, StoredHead},
    rows::{Row, RowView},
};

/// The snapshot of a view, until the next view is taken.
pub(super) type SnapshotLease = RwLock<Option<Snapshot>>;

type StoredRows = Box<dyn DoubleEndedIterator<Item = lsm_tree::Result<InternalValue>>>;

struct PinnedKeyspace {
    /// Owns the state, whose type lsm-tree does not export.
    scan: Box<dyn Fn(KeyRange) -> StoredRows + Send + Sync>,
    /// Keeps the directory of a dropped bucket, and so must be dropped after the files.
    keyspace: fjall::Keyspace,
}

impl PinnedKeyspace {
    fn new(keyspace: &fjall::Keyspace, snapshot: &Snapshot) -> Self {
        let seqno = snapshot.seqno();
        let state = keyspace.tree.get_version_history_lock().get_version_for_snapshot(seqno);
        let scan = move |range: KeyRange| -> StoredRows {
            Box::new(Tree::create_internal_range(state.clone(), &range, seqno, None))
        };
        Self { scan: Box::new(scan), keyspace: keyspace.clone() }
    }
}

pub(super) struct FjallView {
    lease: Arc<SnapshotLease>,
    keyspaces: BTreeMap<Keyspace, PinnedKeyspace>,
    version: u64,
    data_key: Option<Arc<DataKey>>,
    damage: Arc<Damage>,
    _dir: Arc<Dir>,
}

impl FjallView {
    /// Takes a view, which becomes the `newest`.
    pub(super) fn new(rows: &FjallRows, newest: &mut Weak<SnapshotLease>) -> Result<Self> {
        let handles = rows.handles.read().clone();
        let snapshot = rows.database.snapshot();
        let version = read_marker(&snapshot, &handles.meta).map_err(|error| rows.damage.note(error))?;
        let existing = handles.iter().filter(|(_, handle)| handle.exists_at(version));
        let keyspaces =
            existing.map(|(name, handle)| (name, PinnedKeyspace::new(&handle.keyspace, &snapshot))).collect();
        let lease = Arc::new(RwLock::new(Some(snapshot)));
        if let Some(previous) = std::mem::replace(newest, Arc::downgrade(&lease)).upgrade() {
            previous.write().take();
        }
        Ok(Self {
            lease,
            keyspaces,
            version,
            data_key: rows.data_key.clone(),
            damage: rows.damage.clone(),
            _dir: rows.dir.clone(),
        })
    }

    /// Takes a view without a snapshot, and leaves the newest view its own. No batch may be in progress.
    pub(super) fn lasting(rows: &FjallRows) -> Result<Self> {
        let view = Self::new(rows, &mut Weak::new())?;
        view.lease.write().take();
        Ok(view)
    }

    fn stored(&self, pinned: &PinnedKeyspace, key: &[u8]) -> fjall::Result<Option<Slice>> {
        // A reader does not wait for the end of the lease, which may wait for another reader's disk.
        if let Some(Some(snapshot)) = self.lease.try_read().as_deref() {
            return snapshot.get(&pinned.keyspace, key);
        }
        let bound = Bound::Included(key.to_vec());
        Ok((pinned.scan)((bound.clone(), bound)).next().transpose()?.map(|stored| stored.value))
    }

    fn row(&self, pinned: &PinnedKeyspace, stored: lsm_tree::Result<InternalValue>) -> Result<Row> {
        let stored = stored.map_err(|error| engine(error.into()))?;
        let key = stored.key.user_key[1..].to_vec();
        let value =
            whole_value(self.data_key.as_deref(), &stored.key.user_key, &stored.value, |key| self.stored(pinned, key))?;
        Ok((key, value))
    }

    fn scan_stored(&self, keyspace: Keyspace, (from, to): KeyRange, reverse: bool) -> RowScan<'_> {
        let Some(pinned) = self.keyspaces.get(&keyspace).filter(|_| !range_is_empty(&from, &to)) else {
            return Box::new(std::iter::empty());
        };
        let with_prefix = |key: Vec<u8>| row_format::row_key(&key, &mut Vec::new()).to_vec();
        let range = (
            match from {
                Bound::Unbounded => Bound::Included(vec![ROW]),
                bound => bound.map(with_prefix),
            },
            match to {
                Bound::Unbounded => Bound::Excluded(vec![CONTINUATION]),
                bound => bound.map(with_prefix),
            },
        );
        let rows = (pinned.scan)(range).map(|stored| self.row(pinned, stored).map_err(|error| self.damage.note(error)));
        if reverse { Box::new(rows.rev()) } else { Box::new(rows) }
    }
}

impl RowView for FjallView {
    fn get(&self, keyspace: Keyspace, key: &[u8]) -> Result<Option<Vec<u8>>> {
        let Some(pinned) = self.keyspaces.get(&keyspace) else { return Ok(None) };
        let data_key = self.data_key.as_deref();
        let key = stored_key(data_key, keyspace, key);
        read_row(data_key, &key, |key| self.stored(pinned, key)).map_err(|error| self.damage.note(error))
    }

    fn scan<'a>(
        &'a self,
        keyspace: Keyspace,
        from: Bound<&[u8]>,
        to: Bound<&[u8]>,
        reverse: bool,
    ) -> Box<dyn Iterator<Item = Result<Row>> + 'a> {
        let read = move |range: KeyRange| self.scan_stored(keyspace, range, reverse);
        let range = (owned(from), owned(to));
        match KeyCipher::of(self.data_key.as_deref(), keyspace) {
            Some(cipher) => cipher.scan(range, reverse, read),
            None => read(range),
        }
    }

    fn applied(&self) -> u64 {
        self.version.saturating_sub(1)
    }

    fn keyspaces(&self) -> Vec<Keyspace> {
        self.keyspaces.keys().copied().collect()
    }
}

/// Reads a row and its continuations with `stored`, which must see one state.
pub(super) fn read_row(
    data_key: Option<&DataKey>,
    key: &[u8],
    stored: impl Fn(&[u8]) -> fjall::Result<Option<Slice>>,
) -> Result<Option<Vec<u8>>> {
    let mut scratch = Vec::with_capacity(key.len() + 1);
    let row_key = row_format::row_key(key, &mut scratch);
    let head = stored(row_key).map_err(engine)?;
    head.map(|head| whole_value(data_key, row_key, &head, stored)).transpose()
}

fn whole_value(
    data_key: Option<&DataKey>,
    row_key: &[u8],
    head: &[u8],
    stored: impl Fn(&[u8]) -> fjall::Result<Option<Slice>>,
) -> Result<Vec<u8>> {
    let head = decrypted(data_key, row_key, head)?;
    match row_format::parse_head(&head)? {
        StoredHead::Whole(value) => Ok(value.to_vec()),
        StoredHead::Split { bytes, first } => row_format::join(&row_key[1..], bytes, first, |key, value| {
            let Some(part) = stored(key).map_err(engine)? else { return Ok(false) };
            value.extend_from_slice(&decrypted(data_key, key, &part)?);
            Ok(true)
        }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Batch, RowOptions, Rows};

    #[test]
    fn an_old_view_keeps_its_rows_but_no_later_memtables() {
        const ROW_BYTES: usize = 100_000;
        let dir = tempfile::tempdir().unwrap();
        let rows = FjallRows::create(&dir.path().join("rows-1"), &RowOptions::default()).unwrap();
        let feed = rows.handles.read().get(Keyspace::Feed).unwrap().keyspace.clone();
        let write = |keys: &[u8], byte: u8| {
            let mut batch = Batch::new(rows.applied() + 1);
            for key in keys {
                batch.insert(Keyspace::Feed, [*key], vec![byte; ROW_BYTES]);
            }
            rows.commit(batch).unwrap();
            rows.view().unwrap()
        };
        write(b"a", 0);
        rows.flush(Keyspace::Feed);
        let old = write(b"c", 0);
        for round in 1..=30 {
            let _newest = write(b"abc", round);
            rows.flush(Keyspace::Feed);
            feed.major_compact().unwrap();
        }
        let kept = feed.tree.get_version_history_lock().memtable_size_sum();
        assert!(kept < 30 * ROW_BYTES as u64, "{kept} bytes of memtables");
        let expected = [b"a", b"c"].map(|key| (key.to_vec(), vec![0; ROW_BYTES]));
        assert!(
            old.scan(Keyspace::Feed, Bound::Unbounded, Bound::Unbounded, false)
                .map(Result::unwrap)
                .eq(expected.clone())
        );
        for (key, value) in expected {
            assert!(old.get(Keyspace::Feed, &key).unwrap() == Some(value));
        }
        assert_eq!(old.get(Keyspace::Feed, b"b").unwrap(), None);
    }
}
