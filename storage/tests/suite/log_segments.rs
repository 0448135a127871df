//! The log with its entries in segments: crashes, damage, and the step from a log without them.

use std::{fs, path::Path};

use agora_storage::{Disk, Error, FileDisk, LogOp, LogStore, MemDisk, log::PurgeMark, rows::RowOptions};
use bytes::Bytes;
use proptest::{collection::vec, prelude::*};
use redb::{ReadableDatabase, ReadableTable};
use tempfile::TempDir;

use crate::log::{Act, Model, act, append, identity, indexes, open_in};

/// Size of the record of `entry 1`.
const RECORD_BYTES: usize = 36;
const FIRST: &str = "log.segments/1";

/// Returns a log with three entries, each written alone after the last commit of redb.
fn three_entries() -> (TempDir, LogStore) {
    let dir = tempfile::tempdir().unwrap();
    let log = open_in(dir.path()).unwrap();
    log.use_segments();
    (1..=3).for_each(|index| log.write(vec![append(index, 1)]).unwrap());
    (dir, log)
}

fn flip(dir: &Path, at: usize) {
    let mut bytes = fs::read(dir.join(FIRST)).unwrap();
    bytes[at] ^= 1;
    fs::write(dir.join(FIRST), bytes).unwrap();
}

fn lose_witness(dir: &Path) {
    fs::remove_file(dir.join("log.end")).unwrap();
}

fn segment_count(dir: &Path) -> usize {
    fs::read_dir(dir.join("log.segments")).unwrap().count()
}

fn purge(index: u64) -> LogOp {
    LogOp::PurgeTo { index, mark: Vec::new() }
}

/// Returns bytes that do not compress.
fn noise(bytes: u64) -> Bytes {
    (0..bytes / 8).flat_map(|number| xxhash_rust::xxh3::xxh3_64(&number.to_le_bytes()).to_le_bytes()).collect()
}

#[track_caller]
fn assert_lost(dir: &Path, reason: &str) {
    let error = open_in(dir).unwrap_err();
    assert!(matches!(&error, Error::LogLost(why) if why.contains(reason)), "{error}");
}

#[test]
fn a_group_of_appends_is_one_fsync_and_no_commit_of_redb() {
    let (dir, log) = three_entries();
    let redb = || fs::read(dir.path().join("log.redb")).unwrap();
    let redb_before = redb();
    let fsyncs_before = log.fsyncs();

    log.write(vec![append(4, 2), append(6, 10_000)]).unwrap();
    assert_eq!(log.fsyncs() - fsyncs_before, 1);
    assert!(redb() == redb_before);

    assert!(matches!(log.write(vec![append(10_006, 1), append(10_006, 1)]), Err(Error::OutOfOrder(_))));
    assert_eq!(indexes(&log).len(), 10_005);
}

#[test]
fn a_log_keeps_the_released_format_until_its_first_segment() {
    let dir = tempfile::tempdir().unwrap();
    let versions = || {
        let database = redb::Database::open(dir.path().join("log.redb")).unwrap();
        let table = redb::TableDefinition::<&str, &[u8]>::new("state");
        let state = database.begin_read().unwrap().open_table(table).unwrap();
        ["identity", "commit"].map(|name| state.get(name).unwrap().unwrap().value()[0])
    };
    open_in(dir.path()).unwrap().write(vec![LogOp::Identity(identity()), append(1, 2)]).unwrap();
    assert_eq!(versions(), [1, 1]);
    assert!(!dir.path().join("log.segments").exists());

    open_in(dir.path()).inspect(LogStore::use_segments).unwrap().write(vec![append(3, 2)]).unwrap();
    assert_eq!(versions(), [2, 2]);

    let log = open_in(dir.path()).unwrap();
    assert_eq!(log.identity().unwrap(), Some(identity()));
    assert_eq!([0, 14, 21, 99].map(|bytes_max| log.read(1..9, bytes_max).unwrap().len()), [1, 2, 3, 4]);
}

/// asonnino/mysticeti#219: a torn tail prevented the start. pmcfadin/cqlite#1390, neo4j/neo4j#8726
/// and acoustid/acoustid-index#157: it hid the entries that were written after the restart.
#[test]
fn entries_after_a_torn_write_survive_the_next_restart() {
    let (dir, log) = three_entries();
    log.write(vec![append(4, 3)]).unwrap();
    drop(log);
    flip(dir.path(), 4 * RECORD_BYTES);
    lose_witness(dir.path());

    open_in(dir.path()).unwrap().write(vec![append(5, 1)]).unwrap();
    assert_eq!(indexes(&open_in(dir.path()).unwrap()), [1, 2, 3, 4, 5]);
}

/// cockroachdb/pebble#453: damage was taken for the end of the log.
#[test]
fn damage_to_any_acknowledged_byte_is_a_lost_log() {
    let dir = three_entries().0;
    let check = |bytes: std::ops::Range<usize>, reason: &str| {
        for at in bytes {
            flip(dir.path(), at);
            assert_lost(dir.path(), reason);
            flip(dir.path(), at);
        }
    };
    check(2 * RECORD_BYTES..3 * RECORD_BYTES, "its last commit is gone");

    lose_witness(dir.path());
    check(0..2 * RECORD_BYTES, "no valid entry");

    open_in(dir.path()).unwrap().write(vec![LogOp::Vote(vec![1])]).unwrap();
    lose_witness(dir.path());
    check(0..3 * RECORD_BYTES, "no valid entry");
}

#[test]
fn a_cut_or_missing_segment_is_a_lost_log() {
    let dir = three_entries().0;
    lose_witness(dir.path());
    for bytes in [RECORD_BYTES as u64, 0] {
        fs::File::options().write(true).open(dir.path().join(FIRST)).unwrap().set_len(bytes).unwrap();
        assert_lost(dir.path(), "is cut off");
    }
    fs::remove_dir_all(dir.path().join("log.segments")).unwrap();
    assert_lost(dir.path(), "segment 1 is missing");
}

#[test]
fn later_entries_reveal_a_lost_commit_of_redb() {
    for ops in [vec![LogOp::Vote(vec![1]), append(4, 1)], vec![LogOp::TruncateFrom(3), append(3, 1)]] {
        let (dir, log) = three_entries();
        let before = fs::read(dir.path().join("log.redb")).unwrap();
        log.write(ops).unwrap();
        drop(log);

        fs::write(dir.path().join("log.redb"), before).unwrap();
        lose_witness(dir.path());
        assert_lost(dir.path(), "segment");
    }
}

/// rabbitmq/ra#170 and logcabin/logcabin#191: a blank segment prevented the start.
/// apache/fluss#4012 and ClickHouse/ClickHouse#112101: so did a truncated one that was not yet
/// removed.
#[test]
fn leftover_segments_are_removed() {
    let (dir, log) = three_entries();
    let truncated = fs::read(dir.path().join(FIRST)).unwrap();
    log.write(vec![LogOp::TruncateFrom(1), append(1, 1)]).unwrap();
    drop(log);

    for (number, bytes) in [(1, truncated), (3, Vec::new()), (3, vec![0; 4096])] {
        fs::write(dir.path().join(format!("log.segments/{number}")), bytes).unwrap();
        assert_eq!(indexes(&open_in(dir.path()).unwrap()), [1]);
        assert_eq!(segment_count(dir.path()), 1);
    }
}

#[test]
fn purges_remove_full_segments_and_those_of_a_quiet_log() {
    let (dir, log) = three_entries();
    let large = noise(1024 * 1024);
    log.write(vec![LogOp::Append { first: 4, entries: vec![large.clone(); 8] }]).unwrap();
    log.write(vec![append(12, 2)]).unwrap();
    assert_eq!(segment_count(dir.path()), 2);
    assert!(log.read(11..13, usize::MAX).unwrap() == [(11, large), (12, Bytes::from("entry 12"))]);
    assert_eq!([2, 12].map(|upto| log.prepare_purge(upto, 100).unwrap()), [2, 3]);

    log.write(vec![purge(12), append(14, 1), purge(13)]).unwrap();
    assert_eq!(segment_count(dir.path()), 1);
    assert!(dir.path().join("log.segments/3").exists());
    assert_eq!(indexes(&log), [14]);
}

/// Returns every state that a crash during a write may leave.
fn states_during(before: &Model, acts: &[Act]) -> Vec<Model> {
    let steps = acts.iter().flat_map(|act| match act {
        Act::Append(lengths) => lengths.iter().map(|length| Act::Append(vec![*length])).collect(),
        other => vec![other.clone()],
    });
    let after_each = steps.scan(before.clone(), |model, step| {
        model.act(&step);
        Some(model.clone())
    });
    after_each.chain([before.clone()]).collect()
}

proptest! {
    /// atomix/atomix#295 and baidu/braft#119: truncations across segments left wrong indexes and
    /// gaps.
    #[test]
    fn acknowledged_and_recovered_entries_survive_every_crash(
        in_redb in vec(act(), 0..4),
        rounds in vec((vec(vec(act(), 1..4), 1..6), prop_oneof![0u64..10, 60u64..80], any::<Option<u64>>()), 1..5),
    ) {
        let disk = MemDisk::new();
        let mut model = Model::default();
        disk.open_log().unwrap().write(in_redb.iter().map(|act| model.act(act)).collect()).unwrap();

        for (writes, writes_left, power_cut) in rounds {
            let log = disk.open_log().unwrap();
            log.use_segments();
            let mut possible = Vec::new();
            for (number, acts) in (1..).zip(&writes) {
                prop_assert_eq!(&Model::of(&log), &model);
                if number == writes.len() {
                    disk.stop_log_after(writes_left);
                }
                possible = states_during(&model, acts);
                if log.write(acts.iter().map(|act| model.act(act)).collect()).is_ok() {
                    possible = vec![model.clone()];
                }
            }
            power_cut.map_or_else(|| disk.kill(), |seed| disk.crash(seed));
            drop(log);

            let recovered = disk.open_log().unwrap();
            model = Model::of(&recovered);
            prop_assert!(possible.contains(&model));
            disk.crash(writes_left);
        }
        prop_assert_eq!(Model::of(&disk.open_log().unwrap()), model);
    }
}

/// Returns a closed log of six entries and an identity. The list counts the first `listed` of them.
fn six_entries(listed: u64) -> TempDir {
    let dir = tempfile::tempdir().unwrap();
    let log = open_in(dir.path()).unwrap();
    log.use_segments();
    log.write(vec![LogOp::Identity(identity())]).unwrap();
    for index in 1..=6 {
        log.write(vec![append(index, 1)]).unwrap();
        if index == listed {
            log.write(vec![LogOp::Vote(vec![1])]).unwrap();
        }
    }
    dir
}

fn purge_damaged(dir: &Path, index: u64) -> agora_storage::Result<()> {
    let disk = FileDisk::new(dir, RowOptions::default())?;
    disk.purge_damaged_log(identity().generation, PurgeMark { index, mark: Vec::new() })
}

#[test]
fn a_damaged_entry_is_purged_exactly_if_the_rows_contain_it() {
    for listed in [0, 3, 6] {
        for damaged in 1..=6 {
            for applied in 1..=6 {
                let dir = six_entries(listed);
                flip(dir.path(), (damaged as usize - 1) * RECORD_BYTES + 30);
                let case = format!("{listed} listed, entry {damaged} damaged, {applied} applied");

                let purged = purge_damaged(dir.path(), applied);
                assert_eq!(purged.is_ok(), damaged <= applied, "{case}: {purged:?}");
                if purged.is_err() {
                    assert_lost(dir.path(), "");
                    continue;
                }

                let log = open_in(dir.path()).unwrap();
                log.write(vec![append(7, 1)]).unwrap();
                assert_eq!(indexes(&log), Vec::from_iter(applied + 1..=7), "{case}");
            }
        }
    }
}
