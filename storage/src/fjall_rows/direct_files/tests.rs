//! The comments name the reports of other stores from which a test is taken.

use std::{fs, io, os::unix::fs::FileExt, path::PathBuf, sync::Arc};

use tempfile::TempDir;

use super::{
    super::{
        LAYOUT_LEVEL,
        rewriting::RewritableRows,
        tiers::{self, TIER_RUNS},
    },
    *,
};
use crate::{
    Batch, DiskCipher, DiskKeys, FileDisk, RowOptions, Rows, codec,
    journal_cut::{batch_ends, journal_files},
    meta::{self, StateHeader},
    overlay::Base,
    row_format::CONTINUATION,
    scrub::scrub,
};

const BUCKET: Keyspace = Keyspace::Outcomes(1);
const ROWS: u64 = 20;
/// Longer than a page, and than the parts of a split value.
const EVENT: [u8; 5_000] = [7; 5_000];

struct Store {
    dir: TempDir,
    rows: Option<FjallRows>,
    keys: DiskKeys,
    level: u32,
    digest: u128,
}

fn options() -> RowOptions {
    RowOptions { overlay_bytes: 100_000, background_sync_ms: 0, ..RowOptions::default() }
}

fn response_key(number: u64) -> [u8; 8] {
    number.wrapping_mul(0x9e37_79b9_7f4a_7c15).to_be_bytes()
}

impl Store {
    fn new() -> Self {
        Self::with(LAYOUT_LEVEL, DiskKeys::default())
    }

    /// Returns a store after one sale, which is always written through the journal.
    fn with(level: u32, keys: DiskKeys) -> Self {
        let dir = tempfile::tempdir().unwrap();
        let rows = FjallRows::create(&dir.path().join("rows"), &options()).unwrap();
        let rows = Some(rows.encrypted_with(keys.current()).unwrap());
        let mut store = Self { dir, rows, keys, level, digest: 0 };
        store.sell();
        store
    }

    fn rows(&self) -> &FjallRows {
        self.rows.as_ref().unwrap()
    }

    fn path(&self) -> PathBuf {
        self.dir.path().join("rows")
    }

    fn keyspace(&self, keyspace: Keyspace) -> fjall::Keyspace {
        self.rows().handles.read().get(keyspace).unwrap().keyspace.clone()
    }

    /// Returns the next batch, with enough events and responses for direct files.
    fn sale(&self, bucket: Keyspace) -> Batch {
        let index = self.rows().applied() + 1;
        let mut batch = Batch::new(index);
        let state = StateHeader { feature_level: self.level, ..StateHeader::default() };
        batch.put_meta(meta::STATE, codec::encode(&state));
        batch.insert(Keyspace::Entity, index.to_be_bytes(), b"order");
        for number in index * ROWS..(index + 1) * ROWS {
            batch.insert(Keyspace::Feed, number.to_be_bytes(), EVENT);
            batch.insert(bucket, response_key(number), b"response");
        }
        batch
    }

    fn commit(&mut self, batch: Batch) {
        self.digest = self.digest.wrapping_add(batch.digest_delta());
        let applied = batch.applied();
        self.rows().commit_run(&Run::of(batch), applied).unwrap();
    }

    fn sell(&mut self) {
        self.commit(self.sale(BUCKET));
    }

    /// Writes the files of the next sale for these keyspaces, but not its batch.
    fn write_files_only(&self, bucket: Keyspace, direct: &[Keyspace]) {
        let run = Run::of(self.sale(bucket));
        self.rows().with_buckets(bucket.bucket().into_iter(), self.rows().applied() + 2).unwrap();
        self.rows().sync().unwrap();
        for keyspace in direct {
            self.rows().write_file(&self.keyspace(*keyspace), new_rows(&run, *keyspace)).unwrap();
        }
    }

    /// Restarts the store, and checks that it has exactly the rows that were committed.
    #[track_caller]
    fn restart(&mut self) {
        let applied = self.rows.take().unwrap().applied();
        self.rows = Some(FjallRows::open(&self.path(), &options(), &self.keys, applied).unwrap().unwrap());
        assert_eq!(self.rows().applied(), applied);
        assert_eq!(scrub(&*self.rows().view().unwrap()).unwrap().digest, self.digest);
    }

    fn journal_bytes(&self) -> u64 {
        batch_ends(&journal_files(&self.path()).unwrap().pop().unwrap().1).pop().unwrap().0
    }

    /// Damages the journal of the stopped store, and checks that only the first sale is left.
    #[track_caller]
    fn restart_with_damage(&mut self, damage: impl FnOnce(fs::File) -> io::Result<()>) {
        self.rows = None;
        damage(fs::OpenOptions::new().write(true).open(self.path().join("0.jnl")).unwrap()).unwrap();
        let rows = FjallRows::open(&self.path(), &options(), &self.keys, 1).unwrap().unwrap();
        assert_eq!((rows.applied(), scrub(&*rows.view().unwrap()).unwrap().digest), (1, self.digest));
    }

    fn files_on_disk(&self, keyspace: Keyspace) -> Vec<PathBuf> {
        let files = fs::read_dir(self.keyspace(keyspace).path().join("tables")).unwrap();
        files.map(|file| file.unwrap().path()).collect()
    }
}

// fjall-rs/fjall#265: ingested rows were missing from views after a restart.
#[test]
fn direct_files_bypass_the_journal_and_outlive_a_restart() {
    let mut store = Store::new();
    let earlier = store.rows().view().unwrap();
    let before = store.journal_bytes();
    store.sell();
    assert!(store.journal_bytes() - before < 1_000);
    let key = (2 * ROWS).to_be_bytes();
    assert_eq!(earlier.get(Keyspace::Feed, &key).unwrap(), None);
    drop(earlier);

    store.restart();
    assert_eq!(store.rows().view().unwrap().get(Keyspace::Feed, &key).unwrap().as_deref(), Some(&EVENT[..]));
}

#[test]
fn until_an_upgrade_is_finished_there_are_no_direct_files_and_buckets_have_levels() {
    let mut store = Store::with(LAYOUT_LEVEL - 1, DiskKeys::default());
    store.sell();
    assert_eq!(store.keyspace(Keyspace::Feed).table_count(), 0);

    store.level = LAYOUT_LEVEL;
    store.sell();
    assert_eq!(store.keyspace(BUCKET).table_count(), 0, "the bucket of the earlier level");
    store.commit(store.sale(Keyspace::Outcomes(2)));
    assert_eq!(store.keyspace(Keyspace::Outcomes(2)).table_count(), 1);
    store.restart();
}

// facebook/rocksdb#9357: a file outlived earlier writes. #4895: only some keyspaces got their
// files.
// #2473: the same rows are ingested again.
#[test]
fn files_without_their_batch_are_undone_and_can_be_written_again() {
    let mut store = Store::new();
    for direct in [&[Keyspace::Feed][..], &[Keyspace::Feed, BUCKET]] {
        for _ in 0..2 {
            store.write_files_only(BUCKET, direct);
            store.restart();
        }
        store.restart();
        store.sell();
        store.restart();
    }
}

#[test]
fn a_batch_that_a_power_failure_cuts_off_takes_its_files_along() {
    let mut store = Store::new();
    let end = store.journal_bytes();
    store.rows().commit_run(&Run::of(store.sale(BUCKET)), 2).unwrap();
    store.restart_with_damage(|journal| journal.set_len(end + 20));
}

#[test]
fn a_hole_inside_a_whole_event_cuts_the_journal_before_its_batch() {
    let mut store = Store::new();
    let end = store.journal_bytes();
    let mut batch = Batch::new(2);
    batch.insert(Keyspace::Feed, b"long", [7; 50_000]);
    store.rows().commit(batch).unwrap();
    assert!(store.keyspace(Keyspace::Feed).prefix([CONTINUATION]).next().is_none());
    store.restart_with_damage(|journal| journal.write_all_at(&[0; 4_096], end + 20_000));
}

#[test]
fn an_event_that_an_earlier_level_has_split_is_replaced_without_leftovers() {
    let mut store = Store::with(LAYOUT_LEVEL - 1, DiskKeys::default());
    let parts = |store: &Store| store.keyspace(Keyspace::Feed).prefix([CONTINUATION]).count();
    let before = parts(&store);
    store.level = LAYOUT_LEVEL;
    let mut batch = store.sale(BUCKET);
    batch.replace(Keyspace::Feed, ROWS.to_be_bytes(), &EVENT, [8; 9_000]);
    store.commit(batch);
    store.restart();
    assert_eq!(before - parts(&store), 2);
}

#[test]
fn removing_an_event_leaves_one_tombstone_for_each_part_that_it_had() {
    for (level, parts) in [(LAYOUT_LEVEL - 1, 3), (LAYOUT_LEVEL, 1)] {
        let mut store = Store::with(level, DiskKeys::default());
        store.level = LAYOUT_LEVEL;
        let mut batch = store.sale(BUCKET);
        batch.remove(Keyspace::Feed, ROWS.to_be_bytes(), &EVENT);
        store.commit(batch);
        store.rows().flush(Keyspace::Feed);
        assert_eq!(store.keyspace(Keyspace::Feed).tree.tombstone_count(), parts);
        store.restart();
    }
}

#[test]
fn a_file_that_was_merged_before_the_crash_is_undone_without_its_neighbours() {
    let mut store = Store::new();
    store.sell();
    store.write_files_only(BUCKET, &[Keyspace::Feed, BUCKET]);
    store.keyspace(Keyspace::Feed).major_compact().unwrap();
    tiers::merge(&store.keyspace(BUCKET), 0, u64::MAX).unwrap();
    store.restart();
}

// facebook/rocksdb#8207: a keyspace that was new at the crash made a sound store look damaged.
#[test]
fn a_bucket_that_has_only_a_file_without_its_batch_is_deleted() {
    let mut store = Store::new();
    let new = Keyspace::Outcomes(2);
    store.write_files_only(new, &[Keyspace::Feed, new]);
    store.restart();
    assert!(!store.rows().view().unwrap().keyspaces().contains(&new));
}

// linkedin/venice#397: a restart in the middle of a file.
#[test]
fn half_a_file_is_deleted() {
    let mut store = Store::new();
    let half = store.keyspace(Keyspace::Feed).path().join("tables/900");
    fs::write(&half, EVENT).unwrap();
    store.restart();
    assert!(!half.exists());
}

// facebook/rocksdb#12995: after a failed write, one keyspace was ahead of the others.
#[test]
fn a_file_that_cannot_be_written_fails_the_commit_and_leaves_the_earlier_rows() {
    let mut store = Store::new();
    let files = store.keyspace(BUCKET).path().join("tables");
    let aside = store.dir.path().join("aside");
    fs::rename(&files, &aside).unwrap();
    assert!(store.rows().commit_run(&Run::of(store.sale(BUCKET)), 2).is_err());
    fs::rename(&aside, &files).unwrap();
    store.restart();
}

// facebook/rocksdb#5848: reads returned an older value than the ingested one.
#[test]
fn the_latest_value_holds_whichever_way_each_came() {
    let mut store = Store::new();
    let key = ROWS.to_be_bytes();
    let mut value = Some(EVENT.to_vec());
    for next in [None, Some(vec![1; 9_000]), Some(vec![2; 3_000]), None, Some(vec![3; 10])] {
        let mut batch = store.sale(BUCKET);
        match (&value, &next) {
            (Some(old), Some(new)) => batch.replace(Keyspace::Feed, key, old, new),
            (Some(old), None) => batch.remove(Keyspace::Feed, key, old),
            (None, new) => batch.insert(Keyspace::Feed, key, new.as_ref().unwrap()),
        }
        store.commit(batch);
        value = next;
        assert_eq!(store.rows().get(Keyspace::Feed, &key).unwrap(), value);
        store.restart();
        assert_eq!(store.rows().get(Keyspace::Feed, &key).unwrap(), value);
    }
}

// tikv/rocksdb#75: ingestion and a write stall waited for each other. fjall-rs/fjall#261: old files
// stayed.
#[test]
fn files_stay_few_and_an_erased_response_stays_erased_through_the_tiers() {
    let mut store = Store::new();
    let erased = response_key(ROWS);
    for sale in 0..TIER_RUNS * (TIER_RUNS + 2) {
        let mut batch = store.sale(BUCKET);
        if sale == 3 * TIER_RUNS {
            batch.replace(BUCKET, erased, b"response", b"erased");
        }
        store.commit(batch);
        store.rows().writer.lock().merger.wait();
    }
    let files = store.keyspace(BUCKET).tree.current_version();
    assert_eq!(files.level(4).unwrap().run_count(), 1);
    drop(files);
    for keyspace in [Keyspace::Feed, BUCKET] {
        assert!(store.files_on_disk(keyspace).len() < 6 * TIER_RUNS, "{keyspace:?}");
    }
    assert!(store.rows().stats().memtable_bytes < EVENT.len() as u64 * ROWS);
    store.restart();
    assert_eq!(store.rows().get(BUCKET, &erased).unwrap().as_deref(), Some(&b"erased"[..]));
}

#[test]
fn the_files_of_an_encrypted_store_are_encrypted() {
    let dir = tempfile::tempdir().unwrap();
    let disk: Arc<dyn crate::Disk> = Arc::new(FileDisk::new(dir.path(), options()).unwrap());
    disk.keys().protect(&[], DiskCipher::AesGcm).unwrap();
    let mut store = Store::with(LAYOUT_LEVEL, disk.keys().clone());
    store.sell();
    let files = store.files_on_disk(BUCKET);
    assert!(!files.is_empty());
    assert!(files.iter().all(|file| !fs::read(file).unwrap().windows(8).any(|bytes| bytes == b"response")));
    store.restart();
}

#[test]
fn the_buckets_of_a_rewritten_store_have_tiers() {
    let mut store = Store::new();
    store.sell();
    store.restart();
    let rows = RewritableRows::new(store.rows.take().unwrap(), store.keys.clone());
    rows.rewrite_files(&|_| Ok(()), &|| Ok(())).unwrap();
    drop(rows);

    let copy = FjallRows::open(&store.path().with_extension("1"), &options(), &store.keys, 2).unwrap().unwrap();
    assert_eq!(scrub(&*copy.view().unwrap()).unwrap().digest, store.digest);
    assert!(takes_files(BUCKET, copy.handles.read().get(BUCKET).unwrap()));
}
