//! A shop whose entries upload pictures, with a store in memory and a clock that the tests set.

mod feed;
mod lineages;
mod losses;
mod moves;
mod revocations;

use std::{
    collections::BTreeMap,
    sync::{
        Arc,
        atomic::{AtomicI64, Ordering::Relaxed},
    },
};

use agora_actors::ReadView;
use agora_apply::{FEATURE_LEVEL, Machine, TransactionResult};
use agora_domain::{
    Change, Transaction, Uid,
    document::{DocumentBody, DocumentEvent},
    media::{MediaFile, MediaType},
    time::{DAY_MS, HOUR_MS, Timestamp},
    transaction::Outcome,
};
use agora_raft::AppliedEntry;
use agora_storage::{
    LogPosition, MemRows, Rows, codec,
    entry::{EntryBuilder, EntryHeader, EntryKind},
    scrub,
};
use blake3::Hash;
use bytes::Bytes;
use parking_lot::Mutex;

use crate::{
    RestoreTarget::{Index, Latest, Time},
    store::StoredObject,
    *,
};

const KEY: [u8; 32] = [1; 32];
const START_MS: i64 = 20_000 * DAY_MS;

#[derive(Default)]
struct MemoryStore {
    objects: Mutex<BTreeMap<String, (Vec<u8>, i64)>>,
    now_ms: AtomicI64,
    /// Objects whose name contains this can be neither read nor written.
    failing: Mutex<Option<&'static str>>,
}

impl MemoryStore {
    fn reach(&self, name: &str) -> Result<()> {
        self.failing.lock().filter(|part| name.contains(part)).map_or(Ok(()), |_| Err(ArchiveError::failed("503")))
    }

    fn names(&self, folder: &str) -> Vec<String> {
        self.list(folder).unwrap().into_iter().map(|object| object.name).collect()
    }
}

impl BackupStore for MemoryStore {
    fn get(&self, name: &str) -> Result<Option<Vec<u8>>> {
        self.reach(name).map(|()| self.objects.lock().get(name).map(|(bytes, _)| bytes.clone()))
    }

    fn put(&self, name: &str, bytes: Vec<u8>) -> Result<()> {
        self.reach(name).map(|()| drop(self.objects.lock().insert(name.to_owned(), (bytes, self.now_ms.load(Relaxed)))))
    }

    fn list(&self, folder: &str) -> Result<Vec<StoredObject>> {
        let objects = self.objects.lock().clone().into_iter().filter(|(name, _)| name.starts_with(folder));
        Ok(objects
            .map(|(name, (bytes, written_ms))| StoredObject { name, bytes: bytes.len() as u64, written_ms })
            .collect())
    }

    fn delete(&self, name: &str) -> Result<()> {
        self.objects.lock().remove(name);
        Ok(())
    }
}

struct TestShop {
    store: Arc<MemoryStore>,
    keys: Vec<[u8; 32]>,
    lineage: u128,
    rows: Arc<dyn Rows>,
    log: Vec<AppliedEntry>,
    purged: u64,
    pictures: Vec<Bytes>,
    archiver: Mutex<Archiver>,
    dir: tempfile::TempDir,
}

impl LiveShop for TestShop {
    fn cluster(&self) -> String {
        "shop".to_owned()
    }

    fn lineage(&self) -> u128 {
        self.lineage
    }

    fn now_ms(&self) -> i64 {
        self.store.now_ms.load(Relaxed)
    }

    fn rows(&self) -> Arc<dyn Rows> {
        self.rows.clone()
    }

    fn entries(&self, after: u64) -> Result<Option<Vec<AppliedEntry>>> {
        Ok((after >= self.purged)
            .then(|| self.log.iter().filter(|entry| entry.index > after).take(2).cloned().collect()))
    }

    fn picture(&self, hash: Hash) -> Result<Option<Bytes>> {
        let found = self.pictures.iter().find(|picture| blake3::hash(picture) == hash).cloned();
        found.map(Some).ok_or_else(|| ArchiveError::failed("no node responds"))
    }

    fn keyring(&self) -> Vec<u8> {
        format!("secret {}", self.rows.applied()).into_bytes()
    }
}

impl TestShop {
    fn empty(store: Arc<MemoryStore>, lineage: u128) -> Self {
        let dir = tempfile::tempdir().unwrap();
        let (rows, archiver) = (Arc::new(MemRows::new()), Mutex::new(Archiver::new(60_000, dir.path().to_owned())));
        Self { store, keys: vec![KEY], lineage, rows, log: Vec::new(), purged: 0, pictures: Vec::new(), archiver, dir }
    }

    /// Returns a shop with a backup at index 1. Entry `n` is written `n` seconds after the start.
    fn new() -> Self {
        let mut shop = Self::empty(Arc::default(), 1);
        shop.wait(START_MS);
        shop.upload(1).archive().unwrap();
        shop.back_up().unwrap();
        shop
    }

    fn wait(&self, ms: i64) {
        self.store.now_ms.fetch_add(ms, Relaxed);
    }

    fn upload(&mut self, count: u64) -> &Self {
        (0..count).for_each(|_| self.write(self.rows.applied() + 1, false));
        self
    }

    fn write(&mut self, number: u64, is_deleted: bool) {
        self.wait(1_000);
        let (id, picture) = (Uid(u128::from(number) << 80), Bytes::from(format!("secret picture {number}")));
        let file = MediaFile {
            hash: blake3::hash(&picture).to_string(),
            name: "secret.png".to_owned(),
            media_type: MediaType::Png,
            bytes: 1,
            width: 1,
            height: 1,
            order_id: None,
            is_deleting: false,
            deleted_at: is_deleted.then(|| Timestamp::clamped(self.now_ms())),
        };
        let event = DocumentEvent::Written {
            kind: MediaFile::KIND.number,
            id,
            version: 1 + u64::from(is_deleted),
            event_type: "media.file.changed".to_owned(),
            body: serde_json::to_string(&file).unwrap().into(),
            keys: file.list_keys(),
            due: None,
        };
        self.commit(vec![Change::Document(id, Box::new(event))], Outcome::Document(id));
        self.pictures.push(picture);
    }

    fn commit(&mut self, changes: Vec<Change>, outcome: Outcome) {
        let mut entry = EntryBuilder::new();
        entry.push(&codec::encode(&Transaction {
            key: None,
            trace: 1,
            decided_at: 0,
            changes,
            legs: Vec::new(),
            outcome,
        }));
        let results = self.append(EntryKind::Transactions, entry);
        assert!(matches!(results[0], TransactionResult::Applied(_)), "{results:?}");
    }

    fn append(&mut self, kind: EntryKind, entry: EntryBuilder) -> Vec<TransactionResult> {
        let (log_time_ms, feature_level) = (self.now_ms(), FEATURE_LEVEL);
        let bytes = entry.finish(EntryHeader {
            kind,
            reign: ReadView::of(&*self.rows).unwrap().state().reign,
            term: 1,
            node: 1,
            sequence: 1,
            log_time_ms,
            feature_level,
            count: 1,
        });
        let at = LogPosition { index: self.rows.applied() + 1, term: 1 };
        let result = Machine::open(&*self.rows).unwrap().apply_entry(&*self.rows, at, &bytes).unwrap();
        self.log.push(AppliedEntry { index: at.index, term: 1, digest: Some(result.state.digest), bytes });
        result.results
    }

    fn library(&self) -> BackupLibrary {
        BackupLibrary::new(self.dir.path().to_owned(), Some(self.store.clone()), &self.keys, 0)
    }

    fn repository(&self) -> Repository {
        self.library().store().unwrap().clone()
    }

    fn archive(&self) -> Result<ArchiveHead> {
        self.archiver.lock().round(&self.repository(), self)
    }

    fn back_up(&self) -> Result<String> {
        let cause = self.urgent().unwrap_or(BackupCause::Schedule);
        Ok(self.library().create(self, cause, &|| Ok(()))?.backup.name)
    }

    fn urgent(&self) -> Option<BackupCause> {
        let store = self.repository();
        store.urgent_backup(&store.head().ok()??, &store.backups().ok()?, &store.drills().ok()?)
    }

    /// Deletes by age alone, so that a test needs no seven backups before one expires.
    fn prune(&self) -> Result<()> {
        self.repository().prune_keeping(self, 1, &|| Ok(()))
    }

    fn drill(&self) -> DrillReport {
        self.library().drill(self, &self.dir.path().join("drill"), &|| Ok(())).unwrap()
    }

    fn restore(&self, target: RestoreTarget) -> Result<Self> {
        let source = BackupSource::Point(Box::new(self.repository().plan(None, target)?));
        let mut shop = Self::empty(self.store.clone(), self.lineage + 1);
        let replayed = source.replay(shop.rows.clone(), &|| Ok(()))?;
        source.pictures(&*shop.rows, &replayed, &mut |_, picture| {
            shop.pictures.push(picture.into());
            Ok(())
        })?;
        Ok(shop)
    }

    #[track_caller]
    fn check(&self, target: RestoreTarget, index: u64, pictures: usize) {
        let restored = self.restore(target).unwrap();
        let found = scrub::verify(&*restored.rows.view().unwrap()).unwrap();
        let recorded = self.log.iter().find(|entry| entry.index == index).unwrap().digest;
        assert_eq!((found.applied, Some(found.digest), restored.pictures.len()), (index, recorded, pictures));
    }
}

#[track_caller]
fn refused<T>(result: Result<T>, words: &str) {
    let message = result.err().expect("a refusal").to_string();
    assert!(message.contains(words), "{message}");
}

/// wal-g/wal-g #1059: a time near the end of a segment was looked for in the wrong one.
#[test]
fn every_index_and_time_is_restored_exactly_also_from_overlapping_segments() {
    let mut shop = TestShop::new();
    *shop.store.failing.lock() = Some("log/");
    refused(shop.upload(2).archive(), "503");
    *shop.store.failing.lock() = None;
    let head = shop.store.get("state/head").unwrap().unwrap();
    shop.archive().unwrap();
    // A leader was killed between a segment and the head.
    shop.store.put("state/head", head).unwrap();
    shop.upload(2).back_up().unwrap();
    shop.upload(2).archive().unwrap();
    shop.upload(2).archive().unwrap();
    for index in 1..9 {
        let time_ms = START_MS + index as i64 * 1_000;
        for target in [Index(index), Time(time_ms), Time(time_ms + 999)] {
            shop.check(target, index, index as usize);
        }
        let lost = shop.repository().plan(None, Index(index)).unwrap().lost().unwrap();
        assert_eq!((lost.writes, lost.is_complete), (9 - index, true));
    }
    assert_eq!(shop.repository().plan(None, Latest).unwrap().keyring, b"secret 9");
    assert_eq!(shop.store.names("files").len(), 9, "a picture is stored once");
    assert!(shop.store.objects.lock().values().all(|(bytes, _)| !String::from_utf8_lossy(bytes).contains("secret")));
}

/// benbjohnson/litestream #564: a time outside the archive was refused as if there were no backups.
#[test]
fn a_time_is_restored_after_the_last_write_but_not_outside_the_archive() {
    let mut shop = TestShop::new();
    shop.upload(1).wait(HOUR_MS);
    shop.archive().unwrap();
    shop.check(Time(shop.now_ms()), 2, 2);
    refused(shop.restore(Time(shop.now_ms() + 1)), "ends at index 2");
    refused(shop.restore(Index(3)), "ends at index 2");
    refused(shop.restore(Time(START_MS)), "before the oldest backup");
}

#[test]
fn a_time_needs_its_zone() {
    let parse = |text| RestoreTarget::parse(text, HOUR_MS);
    for text in ["1970-01-01T08:50+08:00", "1970-01-01 00:50:00Z\r\n", "10m ago", "10 min ago"] {
        assert_eq!(parse(text), Some(Time(3_000_000)), "{text}");
    }
    assert_eq!(
        ["12 345", "1970-01-01 00:50", "10m", "-1", ""].map(parse),
        [Some(Index(12_345)), None, None, None, None]
    );
}

/// benbjohnson/litestream #805: the first segment after a backup was missing.
#[test]
fn an_object_that_is_altered_truncated_swapped_or_deleted_is_noticed() {
    let mut shop = TestShop::new();
    shop.upload(1).archive().unwrap();
    shop.upload(1).archive().unwrap();
    let intact = shop.store.objects.lock().clone();
    let names = ["backups", "rows", "log", "files"].map(|folder| shop.store.names(folder)).concat();
    for (name, other) in names.iter().zip(names.iter().cycle().skip(1)) {
        let mut altered = intact[name].0.clone();
        altered[50] ^= 1;
        for bytes in [Some(altered), Some(intact[name].0[..60].to_vec()), Some(intact[other].0.clone()), None] {
            bytes.map_or_else(|| shop.store.delete(name), |bytes| shop.store.put(name, bytes)).unwrap();
            let pictures = shop.restore(Latest).ok().map(|shop| shop.pictures.len());
            assert_eq!(pictures, name.starts_with("files").then_some(2), "{name}");
            shop.store.objects.lock().clone_from(&intact);
        }
    }
}

#[test]
fn a_replay_that_differs_from_the_recorded_digest_is_refused() {
    let mut shop = TestShop::new();
    shop.upload(2);
    shop.log[1].digest = Some(7);
    shop.archive().unwrap();
    refused(shop.restore(Latest), "entry 2 gives the digest");
}

/// pgbackrest/pgbackrest #524: the log was recycled while the archive was down.
#[test]
fn a_gap_is_named_and_healed_by_a_backup() {
    let mut shop = TestShop::new();
    shop.upload(1).archive().unwrap();
    assert_eq!(shop.urgent(), None);
    shop.purged = 3;
    shop.upload(2).archive().unwrap();
    shop.upload(1).archive().unwrap();
    for target in [Latest, Index(3), Index(5), Time(START_MS + 3_500)] {
        refused(shop.restore(target), "gap after index 2");
    }
    shop.check(Index(2), 2, 2);
    assert_eq!(shop.urgent(), Some(BackupCause::Schedule));
    shop.back_up().unwrap();
    shop.upload(1).archive().unwrap();
    shop.check(Latest, 6, 6);
    assert_eq!(shop.urgent(), None);
}

#[test]
fn a_picture_that_cannot_be_read_delays_no_entry_and_follows_later() {
    let mut shop = TestShop::new();
    shop.upload(1);
    let picture = shop.pictures.pop().unwrap();
    shop.archive().unwrap();
    shop.check(Latest, 2, 1);
    shop.back_up().unwrap();
    assert_eq!(shop.urgent(), None);
    shop.wait(HOUR_MS);
    shop.archive().unwrap();
    assert_eq!(shop.urgent(), Some(BackupCause::Schedule), "a backup without the picture is repeated");
    shop.pictures.push(picture);
    shop.archive().unwrap();
    shop.check(Latest, 2, 2);
}

#[test]
fn another_shop_changes_nothing_even_with_the_same_configuration() {
    let mut shop = TestShop::new();
    shop.upload(1).archive().unwrap();
    shop.wait(100 * DAY_MS);
    let before = shop.store.objects.lock().clone();
    let old_disks = TestShop { lineage: 1, ..shop.restore(Index(1)).unwrap() };
    for mut other in [TestShop::empty(shop.store.clone(), 1), TestShop::empty(shop.store.clone(), 9), old_disks] {
        refused(other.upload(3).archive(), "belongs to another cluster");
        refused(other.back_up(), "belongs to another cluster");
        refused(other.prune(), "belongs to another cluster");
    }
    assert!(*shop.store.objects.lock() == before);
}

#[test]
fn the_retention_keeps_every_point_of_its_days_and_the_last_backup() {
    let mut shop = TestShop::new();
    shop.store.put("files/notes.txt", Vec::new()).unwrap();
    shop.write(1, true);
    shop.archive().unwrap();
    shop.wait(10 * DAY_MS);
    shop.back_up().unwrap();
    shop.upload(1);
    shop.write(3, true);
    shop.archive().unwrap();
    shop.wait(35 * DAY_MS);
    shop.upload(1).archive().unwrap();
    shop.back_up().unwrap();
    let counts = || ["backups", "log", "files"].map(|folder| shop.store.names(folder).len());
    for failing in ["backups/", "/files"] {
        *shop.store.failing.lock() = Some(failing);
        refused(shop.prune(), "503");
        assert_eq!(counts()[2], 4, "an unreadable list looked like an empty one");
    }
    *shop.store.failing.lock() = None;
    shop.prune().unwrap();
    assert_eq!(counts(), [2, 2, 3]);
    shop.check(Index(3), 3, 1);
    shop.wait(400 * DAY_MS);
    shop.prune().unwrap();
    assert_eq!(counts(), [1, 0, 2]);
    shop.check(Latest, 5, 1);
}

#[test]
fn a_leap_of_the_time_leaves_the_seven_newest_backups_and_their_points() {
    for (keep_days, kept) in [(30, 7), (3, 3)] {
        let mut shop = TestShop::new();
        shop.repository().set_schedule(&shop, BackupSchedule { keep_days, ..BackupSchedule::default() }).unwrap();
        for _ in 0..10 {
            shop.wait(DAY_MS);
            shop.upload(1).archive().unwrap();
            shop.back_up().unwrap();
        }

        shop.wait(40 * DAY_MS);
        shop.repository().prune(&shop, &|| Ok(())).unwrap();
        assert_eq!(shop.store.names("backups").len(), kept);
        shop.check(Index(9), 9, 9);
    }
}

/// restic/restic#21956: `latest` was a backup from the future. enzingerm/snapborg#35: such backups never expired.
#[test]
fn a_postdated_backup_is_not_the_newest_and_expires_with_the_next_one() {
    let mut shop = TestShop::new();
    shop.wait(400 * DAY_MS);
    shop.upload(1).archive().unwrap();
    let postdated = shop.back_up().unwrap();

    shop.wait(-400 * DAY_MS);
    shop.append(EntryKind::Return, EntryBuilder::new());
    shop.archive().unwrap();
    assert_eq!(shop.repository().plan(None, Latest).unwrap().header.index, 3);
    let newest = shop.back_up().unwrap();
    assert_eq!(shop.library().resolve("latest").unwrap(), newest);
    assert_eq!(shop.repository().plan(None, Time(shop.now_ms())).unwrap().name(), newest);

    let is_kept = |shop: &TestShop| shop.store.names("backups").iter().any(|name| name.ends_with(&postdated));
    shop.prune().unwrap();
    assert!(is_kept(&shop));
    for _ in 0..2 {
        shop.wait(31 * DAY_MS);
        shop.upload(1).archive().unwrap();
        shop.back_up().unwrap();
    }
    shop.prune().unwrap();
    assert!(!is_kept(&shop));
}

#[test]
fn a_time_after_a_return_is_reached_from_an_earlier_backup_with_all_postdated_writes() {
    for has_own_segments in [true, false] {
        let mut shop = TestShop::new();
        shop.upload(1).archive().unwrap();
        shop.back_up().unwrap();
        let mut points = Vec::new();
        for step_ms in [DAY_MS, 400 * DAY_MS, -399 * DAY_MS, DAY_MS] {
            shop.wait(step_ms);
            if step_ms < 0 {
                shop.append(EntryKind::Return, EntryBuilder::new());
            }
            shop.upload(1);
            points.push((shop.rows.applied(), shop.now_ms()));
            if has_own_segments {
                shop.archive().unwrap();
            }
        }
        shop.archive().unwrap();

        let reached =
            |target| shop.repository().plan(None, target).map(|one| (one.header.index, one.header.created_ms));
        for at in [0, 2, 3] {
            assert_eq!(reached(Time(points[at].1)), Ok(points[at]));
        }
        assert_eq!(reached(Latest), Ok(points[3]));
    }
}

/// duplicati/duplicati#2904: after a wrong clock, the next run was planned for the following year.
#[test]
fn a_postdated_drill_delays_no_other() {
    let last = Some(DrillReport { finished_ms: 400 * DAY_MS, ..DrillReport::default() });
    let drills = DrillRecord { last, last_good: None };
    assert!(BackupSchedule::default().is_drill_due(&drills, 0, DAY_MS));
}

/// pgbackrest/pgbackrest #54: backups in quick succession shortened the time that could be restored.
#[test]
fn many_backups_in_a_row_displace_no_earlier_point() {
    let mut shop = TestShop::new();
    for _ in 0..40 {
        shop.upload(2).archive().unwrap();
        shop.back_up().unwrap();
    }
    shop.prune().unwrap();
    shop.check(Index(2), 2, 2);
}

#[test]
fn an_interrupted_backup_is_not_listed_and_leaves_no_part() {
    let shop = TestShop::new();
    let before = shop.store.names("");
    *shop.store.failing.lock() = Some("/000001");
    refused(shop.back_up(), "503");
    assert_eq!(shop.store.names(""), before);
}

#[test]
fn an_old_key_is_needed_only_for_the_points_before_its_change() {
    let mut shop = TestShop::new();
    let schedule = BackupSchedule { keep_days: 9, ..BackupSchedule::default() };
    shop.repository().set_schedule(&shop, schedule).unwrap();
    shop.keys = vec![[2; 32]];
    refused(shop.restore(Latest), "backup.old_keys");
    refused(shop.archive(), "backup.old_keys");
    shop.keys.push(KEY);
    shop.upload(1).archive().unwrap();
    shop.check(Latest, 2, 2);
    assert_eq!(shop.urgent(), Some(BackupCause::Schedule));
    shop.back_up().unwrap();
    shop.prune().unwrap();
    shop.keys.pop();
    shop.check(Latest, 2, 2);
    assert_eq!(shop.repository().schedule(), Ok(schedule));
}

#[test]
fn a_drill_finds_a_damaged_picture_and_the_next_backup_repairs_it() {
    let mut shop = TestShop::new();
    shop.upload(1).archive().unwrap();
    let good = shop.drill();
    assert_eq!((good.index, good.pictures, good.problems.len()), (2, 2, 0), "{good:?}");
    shop.store.put(&shop.store.names("files")[0], vec![0; 99]).unwrap();
    assert!(shop.drill().problems[0].contains("pictures are missing or altered (1)"));
    assert_eq!((shop.library().drills().unwrap().last_good, shop.urgent()), (Some(good), Some(BackupCause::Repair)));
    shop.back_up().unwrap();
    assert_eq!((shop.urgent(), shop.drill().problems), (None, Vec::new()));
    assert!(!shop.dir.path().join("drill").exists());
}

#[test]
fn a_single_file_has_everything_and_is_refused_if_it_is_cut() {
    let shop = TestShop::new();
    let files = BackupLibrary::new(shop.dir.path().to_owned(), None, &[KEY], 0);
    let path = shop.dir.path().join(files.create(&shop, BackupCause::Request, &|| Ok(())).unwrap().backup.name);
    let mut downloaded = Vec::new();
    shop.library().open("latest").unwrap().point().unwrap().export(&mut downloaded, true).unwrap();
    for bytes in [std::fs::read(&path).unwrap(), downloaded] {
        for length in (0..=bytes.len()).rev().step_by(13) {
            std::fs::write(&path, &bytes[..length]).unwrap();
            let verified = files.open("latest").and_then(|source| source.verify(&|| Ok(())));
            assert_eq!(verified.is_ok(), length == bytes.len(), "{length}: {verified:?}");
        }
    }
    for name in ["..", "../x", "backup-20240101T000000Z-/../../state/head"] {
        refused(shop.library().delete(&shop, name), "no backup is called");
    }
}

#[test]
fn backups_and_drills_leave_the_reserve_of_the_disk() {
    let shop = TestShop::new();
    let (dir, reserve_bytes) = (shop.dir.path().to_owned(), u64::MAX);
    let library = |store: Option<Arc<dyn BackupStore>>| BackupLibrary::new(dir.clone(), store, &[KEY], reserve_bytes);
    for library in [library(None), library(Some(Arc::new(DirectoryStore { dir: dir.clone(), reserve_bytes })))] {
        refused(library.create(&shop, BackupCause::Request, &|| Ok(())), "MiB free");
    }
    refused(library(Some(shop.store.clone())).drill(&shop, &dir.join("drill"), &|| Ok(())), "MiB free");
    assert_eq!(std::fs::read_dir(&dir).unwrap().count(), 0);
}

#[test]
fn backups_follow_the_clock_of_the_shop_and_drills_the_last_one() {
    let schedule = BackupSchedule::default();
    assert_eq!(schedule.next_ms(START_MS, 8 * HOUR_MS), START_MS + 18 * HOUR_MS);
    assert_eq!(schedule.next_ms(START_MS + 2 * HOUR_MS, 0), START_MS + 26 * HOUR_MS);
    let drills = DrillRecord { last: Some(DrillReport::default()), last_good: None };
    assert_eq!([29, 30].map(|days| schedule.is_drill_due(&drills, 1, days * DAY_MS)), [false, true]);
}

#[test]
fn an_unfinished_backup_counts_as_growing_until_its_writer_is_silent() {
    let shop = TestShop::new();
    let store = shop.repository();
    let grows = || store.has_growing_backup(&store.backups().unwrap(), shop.now_ms(), 60_000).unwrap();
    assert!(!grows(), "the first backup is complete");
    shop.store.put("rows/of-a-former-leader/000000", vec![0]).unwrap();
    shop.wait(59_000);
    assert!(grows());
    shop.wait(1_000);
    assert!(!grows());
}
