//! Direct files: the new events and responses of a large run, written straight into sorted files.
//!
//! These rows are two thirds of all bytes, and the log has them already. Through fjall's journal
//! and memtables, each would be written once more without compression. Entities and indexes still
//! take that way: their files would be too small to merge cheaply.
//!
//! A file is durable before the batch with the run's other rows and its markers. That batch alone
//! decides whether the run is part of the store, so after a crash the rows of a file without it are
//! removed again. They were new, so this restores the earlier state.

#[cfg(test)]
mod tests;

use std::sync::atomic::Ordering;

use fjall::PersistMode;
use lsm_tree::AbstractTree;

use super::{FjallRows, Handle, encryption::encrypted, engine, tiers::is_tiered};
use crate::{
    batch::RowChange,
    error::{Error, Result},
    hash_places::KeyCipher,
    keyspaces::{Keyspace, Keyspaces},
    overlay::Run,
    row_format::MARKER,
};

/// A run gets direct files if their rows take this fraction (1/`DIRECT_OF_BOUND`) of the overlay.
const DIRECT_OF_BOUND: usize = 8;

fn new_rows(run: &Run, keyspace: Keyspace) -> impl Iterator<Item = RowChange<'_>> {
    run.changes_of(keyspace).filter(|change| change.is_new)
}

fn takes_files(keyspace: Keyspace, handle: &Handle) -> bool {
    keyspace == Keyspace::Feed || is_tiered(handle.keyspace.name().as_bytes())
}

impl FjallRows {
    /// Returns the keyspaces whose new rows it has written, and which the run's batch must leave
    /// out.
    pub(super) fn write_direct_files(&self, run: &Run, handles: &Keyspaces<Handle>) -> Result<Vec<Keyspace>> {
        // In a store without a batch, files would look like those of an unfinished ingest.
        if !self.is_at_layout_level.load(Ordering::Relaxed) || self.version.load(Ordering::Acquire) == 0 {
            return Ok(Vec::new());
        }
        let keeps_order = |keyspace| KeyCipher::of(self.data_key.as_deref(), keyspace).is_none();
        let direct = Vec::from_iter(handles.iter().filter(|(keyspace, handle)| {
            takes_files(*keyspace, handle) && keeps_order(*keyspace) && new_rows(run, *keyspace).next().is_some()
        }));
        let bytes: usize = direct.iter().flat_map(|(keyspace, _)| new_rows(run, *keyspace)).map(RowChange::bytes).sum();
        if bytes <= self.options.overlay_bytes / DIRECT_OF_BOUND {
            return Ok(Vec::new());
        }

        // The memtables become files first, and must not get ahead of the journal.
        self.database.persist(PersistMode::SyncAll).map_err(|error| self.failed(error))?;
        for (keyspace, handle) in &direct {
            self.write_file(&handle.keyspace, new_rows(run, *keyspace)).map_err(|error| engine(error.into()))?;
        }
        // fjall deletes the files that merges have replaced only when it seals a memtable.
        handles.meta.keyspace.rotate_memtable().map_err(|error| self.failed(error))?;
        self.bytes_written.fetch_add(bytes as u64, Ordering::Relaxed);
        Ok(direct.into_iter().map(|(keyspace, _)| keyspace).collect())
    }

    /// Bypasses fjall's own ingestion, which would have these files merged after every few runs.
    fn write_file<'a>(
        &self,
        keyspace: &fjall::Keyspace,
        rows: impl Iterator<Item = RowChange<'a>>,
    ) -> lsm_tree::Result<()> {
        let tree = &keyspace.tree;
        tree.rotate_memtable();
        let flushed_bytes = tree.flush(&tree.get_flush_lock(), 0)?;
        self.flushed_bytes.fetch_add(flushed_bytes.unwrap_or(0), Ordering::Relaxed);

        let mut file = tree.ingestion()?;
        let mut scratch = Vec::new();
        for row in rows {
            let value = row.stored_value.expect("a run drops a row that it inserts and removes");
            file.write(row.stored_key, encrypted(self.data_key.as_deref(), row.stored_key, value, &mut scratch))?;
        }
        file.finish()
    }

    /// Removes the rows of files whose batch a crash has lost.
    pub(super) fn undo_direct_files(&self) -> Result<()> {
        if self.version.load(Ordering::Acquire) == 0 {
            return Ok(());
        }
        let handles = self.handles.read().clone();
        let marker = handles.meta.keyspace.tree.get_internal_entry(MARKER, u64::MAX);
        let marker = marker.map_err(|error| engine(error.into()))?;
        let committed = marker.ok_or_else(|| Error::corrupt("the marker of Meta is missing"))?.key.seqno;

        let mut out = self.new_batch(0).durability(Some(PersistMode::SyncAll));
        for (_, handle) in handles.iter().filter(|(keyspace, handle)| takes_files(*keyspace, handle)) {
            let files = handle.keyspace.tree.current_version();
            // A merge may have mixed these rows with older ones.
            for row in
                files.iter_tables().filter(|file| file.get_highest_seqno() > committed).flat_map(|file| file.iter())
            {
                let key = row.map_err(|error| engine(error.into()))?.key;
                if key.seqno > committed {
                    out.remove(&handle.keyspace, &key.user_key);
                }
            }
        }
        out.commit().map_err(engine)
    }
}
