//! The sizes of memtables, files and blocks in each keyspace, and their compression.
//!
//! fjall stores the options of a keyspace when it creates it, and uses the stored ones from then
//! on: those given later are ignored, and nothing in its interface changes them. So they are
//! changed here before fjall opens the store, in the tree in which it keeps them:
//!
//! ```text
//! keyspaces/0    'n' ‖ id u64 (big-endian)                        → name of the keyspace
//!                'c' ‖ id u64 (big-endian) ‖ name of an option   → its value (little-endian)
//! ```
//!
//! The options of the database (cache, journals, threads, open files) are not stored: fjall applies
//! them whenever it opens one.

use std::{path::Path, sync::Arc};

use fjall::{
    CompressionType, KeyspaceCreateOptions,
    compaction::Leveled,
    config::{BlockSizePolicy, PinningPolicy},
};
use lsm_tree::{AbstractTree, Config, Guard, SeqNo, SequenceNumberCounter, config::CompressionPolicy};

use super::{BUCKET_PREFIX, KEYSPACES, MEMTABLE_BYTES_MIN, MERGED_MEMTABLES, tiers::is_tiered};
use crate::rows::RowOptions;

const NAME: u8 = b'n';
const OPTION: u8 = b'c';

/// Memtable size at which a keyspace of this name is flushed, in bytes.
pub(super) fn memtable_bytes(name: &[u8], options: &RowOptions) -> u64 {
    let is_bucket = name.starts_with(BUCKET_PREFIX.as_bytes());
    let bytes = if is_bucket { options.outcomes_memtable_bytes } else { options.memtable_bytes };
    bytes.max(MEMTABLE_BYTES_MIN)
}

/// Size of a sorted file, in bytes. The first level holds [`MERGED_MEMTABLES`] files, and each
/// merge of new files rewrites it. The feed's files are so small that a busy shop overfills this
/// level with every merge. fjall then moves them to the next level instead of rewriting them.
fn table_bytes(name: &[u8]) -> u64 {
    let mebibytes = match name {
        // This size keeps fjall from ever seeing a full level. Merges of tiers ignore it.
        _ if is_tiered(name) => 1 << 20,
        b"feed" => 5,
        b"entity" => 8,
        _ => 16,
    };
    mebibytes * 1024 * 1024
}

/// Size of a block, in bytes. Large ones compress better, but slow down the read of a single row.
fn block_bytes(name: &[u8]) -> u32 {
    let kibibytes = if matches!(name, b"entity" | b"index" | b"meta") { 4 } else { 32 };
    kibibytes * 1024
}

pub(super) fn keyspace_options(name: &str, options: &RowOptions) -> KeyspaceCreateOptions {
    let name = name.as_bytes();
    let merged_files = if is_tiered(name) { u8::MAX } else { MERGED_MEMTABLES };
    let levels = Leveled::default().with_l0_threshold(merged_files).with_table_target_size(table_bytes(name));
    let common = KeyspaceCreateOptions::default()
        .compaction_strategy(Arc::new(levels))
        .data_block_compression_policy(CompressionPolicy::all(CompressionType::Lz4))
        .data_block_size_policy(BlockSizePolicy::all(block_bytes(name)))
        .manual_journal_persist(true)
        .max_memtable_size(memtable_bytes(name, options));
    if name != b"entity" {
        return common;
    }

    // Entities are read one at a time by id, at random places of the keyspace. Index and filter
    // blocks therefore stay in memory; they take about 1% of the size of the rows.
    common
        .index_block_partitioning_policy(PinningPolicy::all(false))
        .filter_block_partitioning_policy(PinningPolicy::all(false))
        .index_block_pinning_policy(PinningPolicy::all(true))
        .filter_block_pinning_policy(PinningPolicy::all(true))
}

/// Returns the changeable part of [`keyspace_options`] as fjall stores it, sorted by name.
fn stored_options(name: &[u8], options: &RowOptions) -> [(&'static str, Vec<u8>); 4] {
    const LZ4: u8 = 1;
    let on_all_levels = |value: &[u8]| [&[1], value].concat();
    [
        ("data_block_compression_policy", on_all_levels(&[LZ4])),
        ("data_block_size_policy", on_all_levels(&block_bytes(name).to_le_bytes())),
        ("leveled_target_size", table_bytes(name).to_le_bytes().to_vec()),
        ("max_memtable_size", memtable_bytes(name, options).to_le_bytes().to_vec()),
    ]
}

/// Stores these options where others are stored. A failure is logged and leaves the stored
/// ones in force: fjall reads the same files next, and reports what is wrong with them.
pub(super) fn apply(dir: &Path, options: &RowOptions) {
    match try_apply(dir, options) {
        Ok(0) => {}
        Ok(changed) => {
            tracing::info!(changed, memtable_bytes = options.memtable_bytes, "options of the row store changed")
        }
        Err(error) => {
            tracing::warn!(%error, "options of the row store not changed; the previous ones stay in force");
        }
    }
}

/// Returns the number of options that had another value.
fn try_apply(dir: &Path, options: &RowOptions) -> lsm_tree::Result<usize> {
    let next = SequenceNumberCounter::default();
    let tree = Config::new(dir.join(KEYSPACES).join("0"), next.clone(), SequenceNumberCounter::default())
        .data_block_compression_policy(CompressionPolicy::disabled())
        .open()?;
    let mut changes = Vec::new();
    for keyspace in tree.prefix([NAME], SeqNo::MAX, None) {
        let (key, name) = keyspace.into_inner()?;
        for (option, wanted) in stored_options(&name, options) {
            let option = [&[OPTION], &key[1..], option.as_bytes()].concat();
            if tree.get(&option, SeqNo::MAX)?.is_some_and(|stored| *stored != *wanted) {
                changes.push((option, wanted));
            }
        }
    }
    if changes.is_empty() {
        return Ok(0);
    }
    // Where files are merged, the value with the highest sequence number stays.
    next.set(tree.get_highest_seqno().map_or(0, |highest| highest + 1));
    let mut ingestion = tree.ingestion()?;
    for (option, wanted) in &changes {
        ingestion.write(option.as_slice(), wanted.as_slice())?;
    }
    ingestion.finish()?;
    Ok(changes.len())
}

#[cfg(test)]
mod tests {
    use std::ops::RangeInclusive;

    use crate::{
        Batch, Keyspace, RowOptions, Rows,
        fjall_rows::{FjallRows, open_database},
    };

    const MIB: u64 = 1024 * 1024;

    /// Creates a store with one size of memtables and opens it with another, writes 3 MiB of
    /// entities, and returns the bytes that are left in memtables.
    fn left_in_memory(created_with: u64, opened_with: u64) -> u64 {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("rows");
        let options = |memtable_bytes| RowOptions { memtable_bytes, background_sync_ms: 0, ..RowOptions::default() };
        drop(FjallRows::create(&path, &options(created_with)).unwrap());
        let rows = FjallRows::open(&path, &options(opened_with), &Default::default(), 0).unwrap().unwrap();
        let write = |indexes: RangeInclusive<u64>, bytes| {
            for index in indexes {
                let mut batch = Batch::new(index);
                batch.insert(Keyspace::Entity, index.to_be_bytes(), vec![7; bytes]);
                rows.commit(batch).unwrap();
            }
        };
        // One thread does all the work in order: with the first flush it has sealed all full
        // memtables, with the second it has written them.
        write(1..=48, 64 * 1024);
        rows.flush(Keyspace::Meta);
        write(49..=49, 1);
        rows.flush(Keyspace::Meta);
        rows.stats().memtable_bytes
    }

    #[test]
    fn the_configured_size_of_memtables_applies_to_a_store_that_exists() {
        let smaller = left_in_memory(64 * MIB, MIB);
        assert!(smaller < 2 * MIB, "{smaller} bytes with a size of {MIB}");
        let larger = left_in_memory(MIB, 64 * MIB);
        assert!(larger >= 3 * MIB, "{larger} bytes with a size of {}", 64 * MIB);
    }

    #[test]
    fn a_store_of_an_earlier_release_compresses_its_new_files() {
        let dir = tempfile::tempdir().unwrap();
        let options = RowOptions::default();
        open_database(dir.path(), &options).unwrap().keyspace("feed", fjall::KeyspaceCreateOptions::default).unwrap();
        let flushed_bytes = |rows: &FjallRows, index: u64| {
            let mut batch = Batch::new(index);
            batch.insert(Keyspace::Feed, index.to_be_bytes(), vec![7; MIB as usize]);
            rows.commit(batch).unwrap();
            rows.flush(Keyspace::Feed);
            rows.handles.read().feed.keyspace.disk_space()
        };
        let before = flushed_bytes(&FjallRows::create(dir.path(), &options).unwrap(), 1);

        let rows = FjallRows::open(dir.path(), &options, &Default::default(), 1).unwrap().unwrap();
        let added = flushed_bytes(&rows, 2) - before;
        assert!(before > MIB && added < MIB / 10, "{before} bytes, then {added}");
        assert!((1..=2_u64).all(|index| rows.get(Keyspace::Feed, &index.to_be_bytes()).unwrap().is_some()));
    }

    #[test]
    fn a_size_is_stored_once() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("rows");
        let options = |memtable_bytes| RowOptions { memtable_bytes, ..RowOptions::default() };
        drop(FjallRows::create(&path, &options(MIB)).unwrap());
        assert_eq!(super::try_apply(&path, &options(MIB)).unwrap(), 0);
        assert_eq!(super::try_apply(&path, &options(2 * MIB)).unwrap(), Keyspace::FIXED.len());
        assert_eq!(super::try_apply(&path, &options(2 * MIB)).unwrap(), 0);
    }
}
