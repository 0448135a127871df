//! Tests of the overlay when the store on disk is slow or fails, and of its state after a crash.

use std::sync::atomic::{AtomicBool, AtomicU64};

use super::*;
use crate::{fjall_rows::FjallRows, meta};

/// A store whose writes can be blocked and made to fail.
struct Base {
    rows: FjallRows,
    gate: Arc<Mutex<()>>,
    fails: Arc<AtomicBool>,
    runs: Arc<AtomicU64>,
}

impl Rows for Base {
    fn get(&self, keyspace: Keyspace, key: &[u8]) -> Result<Option<Vec<u8>>> {
        self.rows.get(keyspace, key)
    }

    fn view(&self) -> Result<Box<dyn RowView>> {
        self.rows.view()
    }

    fn commit(&self, batch: Batch) -> Result<()> {
        self.rows.commit(batch)
    }

    fn applied(&self) -> u64 {
        self.rows.applied()
    }

    fn sync(&self) -> Result<u64> {
        self.rows.sync()
    }

    fn ingest(&self, rows: Vec<(Keyspace, Vec<u8>, Vec<u8>)>) -> Result<()> {
        self.rows.ingest(rows)
    }

    fn ingest_finish(&self, applied: u64) -> Result<()> {
        self.rows.ingest_finish(applied)
    }

    fn stats(&self) -> RowStats {
        self.rows.stats()
    }
}

impl super::Base for Base {
    fn next(&self) -> u64 {
        self.rows.next()
    }

    fn commit_run(&self, run: &Run, applied: u64) -> Result<()> {
        let _held_up = self.gate.lock();
        if self.fails.load(Ordering::Acquire) {
            return Err(Error::Closed("disk"));
        }
        self.runs.fetch_add(1, Ordering::AcqRel);
        self.rows.commit_run(run, applied)
    }
}

/// An overlay that flushes only when its memory limit requires it, with the controls of its store.
struct Scene {
    dir: tempfile::TempDir,
    rows: Overlay<Base>,
    gate: Arc<Mutex<()>>,
    fails: Arc<AtomicBool>,
    runs: Arc<AtomicU64>,
}

fn options(overlay_bytes: usize) -> RowOptions {
    RowOptions { overlay_bytes, overlay_ms: 3_600_000, background_sync_ms: 0, ..RowOptions::default() }
}

fn scene(overlay_bytes: usize) -> Scene {
    let dir = tempfile::tempdir().unwrap();
    let (gate, fails, runs) = (Arc::default(), Arc::default(), Arc::default());
    let rows = FjallRows::create(&dir.path().join("rows"), &options(overlay_bytes)).unwrap();
    let base = Base { rows, gate: Arc::clone(&gate), fails: Arc::clone(&fails), runs: Arc::clone(&runs) };
    Scene { rows: Overlay::new(base, &options(overlay_bytes)).unwrap(), dir, gate, fails, runs }
}

/// A batch with one row of its own and one row that every batch overwrites.
fn batch(index: u64) -> Batch {
    let mut batch = Batch::new(index);
    batch.insert(Keyspace::Feed, index.to_be_bytes(), [1; 100]);
    batch.put_meta(meta::APPLIED, index.to_be_bytes().to_vec());
    batch
}

fn count(view: &dyn RowView) -> usize {
    view.scan(Keyspace::Feed, std::ops::Bound::Unbounded, std::ops::Bound::Unbounded, false).count()
}

#[test]
fn what_is_committed_is_read_at_once_and_written_together() {
    let scene = scene(1_000_000);
    for index in 1..=100 {
        scene.rows.commit(batch(index)).unwrap();
    }
    let view = scene.rows.view().unwrap();
    assert_eq!((view.applied(), count(&*view)), (100, 100));
    assert_eq!(scene.rows.get(Keyspace::Meta, meta::APPLIED).unwrap(), Some(100u64.to_be_bytes().to_vec()));
    assert_eq!(
        (scene.runs.load(Ordering::Acquire), scene.rows.shared.base.applied()),
        (0, 0),
        "nothing is written yet"
    );
    assert_eq!(scene.rows.sync().unwrap(), 100);
    assert_eq!((scene.runs.load(Ordering::Acquire), scene.rows.shared.base.applied()), (1, 100), "all of it at once");
    assert_eq!((view.applied(), count(&*view)), (100, 100), "the view stays");
    assert_eq!(count(&*scene.rows.view().unwrap()), 100);
    let stats = scene.rows.stats();
    assert_eq!((stats.commits, stats.row_flushes), (100, 1));
    // 100 rows of the feed, and one row of Meta, which was written only in its latest state.
    assert!(stats.bytes_written < 100 * 112 + 40, "{stats:?}");
}

#[test]
fn statistics_during_a_flush_include_earlier_flushes() {
    let scene = scene(1_000_000);
    for index in 1..=2 {
        scene.rows.commit(batch(index)).unwrap();
        scene.rows.sync().unwrap();
    }
    let _flush_in_progress = scene.rows.shared.flushing.lock();
    let stats = scene.rows.stats();
    assert!(stats.bytes_written > 0 && stats.rows_approximate > 0, "{stats:?}");
}

#[test]
fn runs_are_few_however_many_batches_there_are() {
    let scene = scene(100_000_000);
    for index in 1..=2_000 {
        scene.rows.commit(batch(index)).unwrap();
        assert!(scene.rows.shared.state().active.runs.len() <= 12);
    }
    assert_eq!(count(&*scene.rows.view().unwrap()), 2_000);
}

#[test]
fn a_commit_waits_for_room_and_memory_stays_bounded() {
    const BOUND: usize = 20_000;
    let scene = scene(BOUND);
    let held_up = scene.gate.lock();
    let done = AtomicU64::new(0);
    std::thread::scope(|scope| {
        let writer = scope.spawn(|| {
            for index in 1..=1_000 {
                scene.rows.commit(batch(index)).unwrap();
                done.store(index, Ordering::Release);
            }
        });
        // Waits until commits block, because frozen and newer runs have both reached their limit.
        let mut last = u64::MAX;
        while last == 0 || last != done.load(Ordering::Acquire) {
            last = done.load(Ordering::Acquire);
            std::thread::sleep(Duration::from_millis(200));
        }
        assert!((1..1_000).contains(&last), "{last} batches went in");
        assert!(scene.rows.shared.state().bytes() <= 2 * (BOUND + 1_000), "{}", scene.rows.shared.state().bytes());
        assert!(count(&*scene.rows.view().unwrap()) >= last as usize, "reads go on");
        drop(held_up);
        writer.join().unwrap();
    });
    assert_eq!(scene.rows.sync().unwrap(), 1_000);
    assert_eq!(count(&*scene.rows.view().unwrap()), 1_000);
}

#[test]
fn a_store_that_fails_ends_every_later_commit_and_loses_nothing_that_is_read() {
    let Scene { dir, rows, fails, .. } = scene(1_000_000);
    rows.commit(batch(1)).unwrap();
    assert_eq!(rows.sync().unwrap(), 1);
    rows.commit(batch(2)).unwrap();
    fails.store(true, Ordering::Release);
    assert!(matches!(rows.sync(), Err(Error::Closed(_))));
    fails.store(false, Ordering::Release);
    // The store may have written a part of the batch, so nothing more is written to it.
    assert!(rows.sync().is_err() && rows.commit(batch(3)).is_err());
    assert_eq!((rows.applied(), count(&*rows.view().unwrap())), (2, 2));
    drop(rows);
    let again = FjallRows::open(&dir.path().join("rows"), &options(0), &Default::default(), 1).unwrap().unwrap();
    assert_eq!(again.applied(), 1, "the rest is in the log");
}

#[test]
fn a_failure_wakes_a_commit_that_waits_for_room() {
    let scene = scene(5_000);
    let held_up = scene.gate.lock();
    std::thread::scope(|scope| {
        let writer = scope.spawn(|| (1..=1_000).try_for_each(|index| scene.rows.commit(batch(index))));
        while scene.rows.shared.state().active_bytes() < 5_000 {
            std::thread::sleep(Duration::from_millis(5));
        }
        scene.fails.store(true, Ordering::Release);
        drop(held_up);
        assert!(writer.join().unwrap().is_err());
    });
}

#[test]
fn a_dropped_bucket_takes_what_is_not_written_yet_along() {
    let scene = scene(1_000_000);
    let mut first = batch(1);
    first.insert(Keyspace::Outcomes(7), b"key", b"value");
    let digest = first.bucket_digest_delta(7);
    scene.rows.commit(first).unwrap();
    let before = scene.rows.view().unwrap();
    let mut second = batch(2);
    second.drop_bucket(7, digest);
    scene.rows.commit(second).unwrap();
    assert_eq!(scene.rows.get(Keyspace::Outcomes(7), b"key").unwrap(), None);
    assert!(!scene.rows.view().unwrap().keyspaces().contains(&Keyspace::Outcomes(7)));
    assert_eq!(before.get(Keyspace::Outcomes(7), b"key").unwrap(), Some(b"value".to_vec()));
    assert!(before.keyspaces().contains(&Keyspace::Outcomes(7)));
    assert_eq!(scene.runs.load(Ordering::Acquire), 0, "apply has not waited for a flush");
    scene.rows.sync().unwrap();
    assert_eq!(scene.rows.shared.base.view().unwrap().keyspaces(), Keyspace::FIXED);
}

#[test]
fn one_run_may_begin_and_drop_any_number_of_buckets() {
    let scene = scene(1_000_000);
    for bucket in 1..=2 * crate::rows::BUCKETS_MAX as u32 {
        let mut batch = batch(bucket.into());
        batch.insert(Keyspace::Outcomes(bucket), b"key", b"value");
        batch.drop_bucket(bucket - 1, 0);
        scene.rows.commit(batch).unwrap();
    }
    scene.rows.sync().unwrap();
    assert_eq!(scene.rows.shared.base.view().unwrap().keyspaces().len(), Keyspace::FIXED.len() + 1);
}

#[test]
fn a_run_that_stops_growing_is_flushed() {
    let dir = tempfile::tempdir().unwrap();
    let options = RowOptions { overlay_ms: 1, ..options(100_000) };
    let rows = Overlay::new(FjallRows::create(&dir.path().join("rows"), &options).unwrap(), &options).unwrap();
    let mut half = batch(1);
    half.insert(Keyspace::Entity, b"key", [7; 50_000]);
    rows.commit(half).unwrap();
    let is_flushed = |_| {
        std::thread::sleep(Duration::from_millis(10));
        rows.shared.base.applied() == 1
    };
    assert!((0..6_000).any(is_flushed));
}

/// A batch that stores an outcome under each of these keys.
fn keyed(index: u64, keys: std::ops::Range<u64>) -> Batch {
    let mut batch = batch(index);
    for key in keys {
        batch.insert(Keyspace::Outcomes(7), outcome(key), b"value");
    }
    batch
}

fn outcome(key: u64) -> [u8; 16] {
    xxhash_rust::xxh3::xxh3_128(&key.to_le_bytes()).to_be_bytes()
}

#[test]
fn a_key_that_was_never_written_is_not_looked_for() {
    let Scene { dir, rows, .. } = scene(1_000_000);
    let lacks = |rows: &Overlay<FjallRows>, key| {
        let head = super::run::head_of(&outcome(key));
        rows.shared.state().keys.get(&7).is_none_or(|keys| keys.lacks(head))
    };
    for index in 1..=10 {
        rows.commit(keyed(index, index * 100..index * 100 + 50)).unwrap();
    }
    rows.sync().unwrap();
    drop(rows);
    // After reopening, the store's keys are read in the background. They must be found before,
    // during and after this.
    let below =
        FjallRows::open(&dir.path().join("rows"), &options(1_000_000), &Default::default(), 10).unwrap().unwrap();
    let rows = Overlay::new(below, &options(1_000_000)).unwrap();
    let all_found = |from: u64, to: u64| {
        (from..to).all(|index| {
            (index * 100..index * 100 + 50)
                .all(|key| rows.get(Keyspace::Outcomes(7), &outcome(key)).unwrap() == Some(b"value".to_vec()))
        })
    };
    assert!(all_found(1, 11));
    rows.commit(keyed(11, 1_100..1_150)).unwrap();
    assert!(all_found(1, 12));
    rows.shared.writer.lock().reader.as_mut().unwrap().wait();
    assert!(all_found(1, 12));
    let missing = (5_000..6_000).filter(|key| lacks(&rows, *key)).count();
    assert!(missing > 950, "{missing} of 1,000 are known to be missing");
    assert_eq!(rows.get(Keyspace::Outcomes(7), &outcome(5_000)).unwrap(), None);
    assert_eq!(rows.get(Keyspace::Outcomes(8), &outcome(100)).unwrap(), None, "a bucket that does not exist is empty");
}

#[test]
fn a_snapshot_on_its_way_in_is_not_held_in_memory_by_a_view_of_before() {
    let scene = scene(1_000_000);
    for index in 1..=3u64 {
        scene.rows.ingest(vec![(Keyspace::Feed, index.to_be_bytes().to_vec(), vec![1; 100])]).unwrap();
        // The overlay's only view of the store contains all rows so far, so fjall keeps none of
        // them in memory for an older view.
        assert_eq!(count(&*scene.rows.shared.state().base), index as usize);
    }
    scene.rows.ingest_finish(7).unwrap();
    assert_eq!((scene.rows.applied(), count(&*scene.rows.view().unwrap())), (7, 3));
}

#[test]
fn a_row_that_was_read_stays_in_memory_and_current_on_both_paths_to_the_store() {
    let (scene, key) = (scene(1_000_000), crate::key::entity(1, 7));
    let rows = &scene.rows;
    assert!(!rows.is_in_memory(Keyspace::Entity, &key));
    assert_eq!(rows.get(Keyspace::Entity, &key).unwrap(), None);
    let (mut flushed, mut direct) = (keyed(1, 0..1), batch(2));
    flushed.insert(Keyspace::Entity, key, [1]);
    direct.replace(Keyspace::Entity, key, &[1], [2]);
    direct.drop_bucket(7, flushed.bucket_digest_delta(7));
    for (batch, value) in [(flushed, 1), (direct, 2)] {
        rows.commit(batch).unwrap();
        rows.sync().unwrap();
        assert!(rows.is_in_memory(Keyspace::Entity, &key));
        assert_eq!(rows.get(Keyspace::Entity, &key).unwrap(), Some(vec![value]));
    }
}

#[test]
fn work_that_is_finished_between_two_flushes_leaves_no_tombstone() {
    let scene = scene(1_000_000);
    let bytes_after = |inserts: &[bool]| {
        for is_insert in inserts {
            let mut batch = Batch::new(scene.rows.applied() + 1);
            if *is_insert {
                batch.insert(Keyspace::Feed, b"due", [])
            } else {
                batch.remove(Keyspace::Feed, b"due", &[])
            }
            scene.rows.commit(batch).unwrap();
        }
        assert_eq!(scene.rows.sync().unwrap(), scene.rows.applied());
        scene.rows.shared.base.stats().bytes_written
    };
    assert_eq!(bytes_after(&[true, false, true, false]), 0);
    assert!(bytes_after(&[true]) < bytes_after(&[false, true, false]), "a row of the store needs one");
    assert_eq!(count(&*scene.rows.view().unwrap()), 0);
}
