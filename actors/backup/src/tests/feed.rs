//! The archive of the feed among backups.

use agora_actors::{ReadView, read::TrimLimits};
use agora_domain::{Command, buyers::BuyerRequest, privacy::Redaction};

use super::*;
use crate::repository::Manifest;

fn view(shop: &TestShop, library: &BackupLibrary) -> ReadView {
    ReadView::of(&*shop.rows).unwrap().with_archive(Some(library.feed_store()))
}

fn plan(shop: &TestShop) -> agora_storage::Result<Option<Command>> {
    view(shop, &shop.library()).plan_trim(TrimLimits { index: u64::MAX, time_ms: i64::MAX, overdue_ms: i64::MAX })
}

fn trim(shop: &mut TestShop) {
    let Some(Command::Buyer(BuyerRequest::Rewrite { version, record, rewrite })) = plan(shop).unwrap() else {
        panic!("nothing to trim")
    };
    let (kind, id, version) = (Redaction::KIND.number, Redaction::KIND.only_id(), version + 1);
    let (event_type, body) = (Redaction::KIND.event_type("changed"), serde_json::to_string(&record).unwrap().into());
    let event = DocumentEvent::Written { kind, id, version, event_type, body, keys: Vec::new(), due: None };
    shop.commit(vec![Change::Document(id, Box::new(event))], Outcome::Rewritten(rewrite));
}

/// Returns a shop with six entries, all but the last of them in two segments.
pub fn trimmed() -> TestShop {
    let mut shop = TestShop::new();
    for uploads in [2, 1] {
        shop.upload(uploads).archive().unwrap();
        trim(&mut shop);
    }
    shop.archive().unwrap();
    shop
}

pub fn events(shop: &TestShop, library: &BackupLibrary) -> Option<usize> {
    view(shop, library).feed(0, 100).ok().map(|events| events.len())
}

#[test]
fn every_point_around_a_trim_is_restored_with_its_whole_feed() {
    let shop = trimmed();
    for index in 1..=6 {
        assert_eq!(events(&shop.restore(Index(index)).unwrap(), &shop.library()), Some(index as usize));
    }
    let view = view(&shop, &shop.library());
    let indexes = (0..6).map(|second| view.index_at(START_MS + second * 1_000).unwrap());
    assert_eq!(indexes.collect::<Vec<_>>(), [0, 1, 2, 4, 6, 6]);
}

/// apache/kafka #13561: nothing may be deleted before it is in the store.
#[test]
fn a_failing_store_prevents_the_trim_and_is_no_damage_of_the_node() {
    let mut shop = trimmed();
    shop.upload(1);
    *shop.store.failing.lock() = Some("feed/");
    assert_eq!(plan(&shop).unwrap_err().damage(), None);
    assert_eq!(view(&shop, &shop.library()).feed(0, 1).unwrap_err().damage(), None);
    shop.back_up().unwrap();
}

/// apache/kafka #15817: segments that nothing named stayed in the store.
#[test]
fn pruning_deletes_only_abandoned_segments_and_moves_the_others_to_a_new_key() {
    let mut shop = trimmed();
    plan(shop.upload(1)).unwrap().unwrap();
    shop.store.put("feed/products.xml", Vec::new()).unwrap();
    shop.prune().unwrap();
    assert_eq!(shop.store.names("feed").len(), 4, "its trim may be in flight");
    for _ in 0..2 {
        shop.wait(40 * DAY_MS);
        shop.back_up().unwrap();
    }
    shop.keys = vec![[2; 32], KEY];
    assert_eq!(events(&shop, &shop.library()), Some(7));
    shop.prune().unwrap();
    shop.keys.pop();
    assert_eq!((shop.store.names("feed").len(), events(&shop, &shop.library())), (3, Some(7)));
}

#[test]
fn a_download_has_the_archive_and_so_has_a_backup_of_the_node_that_was_restored_from_it() {
    let shop = trimmed();
    shop.back_up().unwrap();
    let mut path = shop.dir.path().join("download");
    shop.library()
        .open("latest")
        .unwrap()
        .point()
        .unwrap()
        .export(&mut std::fs::File::create(&path).unwrap(), true)
        .unwrap();
    for name in ["first", "second"] {
        let dir = shop.dir.path().join(name);
        let library = BackupLibrary::new(dir.clone(), None, &[KEY], 0);
        let source = library.open_file(&path).unwrap();
        source.verify(&|| Ok(())).unwrap();
        assert_eq!(events(&shop, &library), None);
        assert_eq!(library.adopt_feed(&source, &*shop.rows.view().unwrap(), &|| Ok(())), Ok(0));
        assert_eq!(events(&shop, &library), Some(6));
        refused(library.feed_store().write(&[]).map_err(ArchiveError::failed), "set backup.store");
        path = dir.join(library.create(&shop, BackupCause::Request, &|| Ok(())).unwrap().backup.name);
    }
}

#[test]
fn a_drill_downloads_one_segment_and_notices_that_another_is_lost() {
    let shop = trimmed();
    *shop.store.failing.lock() = Some("/00000000000000000004-");
    shop.back_up().unwrap();
    assert_eq!(shop.drill().problems, [""; 0]);
    *shop.store.failing.lock() = None;
    shop.store.delete(&shop.store.names("feed")[1]).unwrap();
    assert!(shop.drill().problems[0].contains("missing or altered"));
    refused(shop.library().open("latest").unwrap().verify(&|| Ok(())), "missing or altered");
}

#[test]
fn a_head_from_before_the_trims_does_not_stop_the_backups() {
    let (shop, earlier) = (trimmed(), TestShop::new());
    shop.store.put("state/head", earlier.store.get("state/head").unwrap().unwrap()).unwrap();
    assert_eq!(shop.archive().unwrap().end.index, 6);
    shop.back_up().unwrap();
}

#[test]
fn neither_an_outage_nor_a_forgotten_key_counts_as_a_loss() {
    let shop = trimmed();
    let missing = |first| shop.repository().missing_feed(&shop, first..=9, &|| Ok(())).map(|found| found.len());
    let name = shop.store.names("feed").remove(0);
    shop.store.put(&name, b"altered".to_vec()).unwrap();
    assert_eq!([missing(0), missing(4)], [Ok(1), Ok(0)]);
    shop.store.delete(&name).unwrap();
    shop.store.put(&format!("feed/{:016x}/{}", 7, name.rsplit('/').next().unwrap()), Vec::new()).unwrap();
    refused(missing(0), "has another key");
    *shop.store.failing.lock() = Some("feed/");
    assert_eq!(missing(0), Err(ArchiveError::failed("503")));
}

#[test]
fn a_download_a_file_and_a_restore_report_the_segments_that_they_lack() {
    let shop = trimmed();
    shop.back_up().unwrap();
    shop.store.put(&shop.store.names("feed")[0], b"altered".to_vec()).unwrap();
    let source = shop.library().open("latest").unwrap();
    let is_exported = |needs_feed| source.point().unwrap().export(&mut Vec::new(), needs_feed).is_ok();
    assert_eq!([true, false].map(is_exported), [false, true]);
    let library = BackupLibrary::new(shop.dir.path().join("own"), None, &[KEY], 0);
    assert_eq!(library.adopt_feed(&source, &*shop.rows.view().unwrap(), &|| Ok(())), Ok(1));
    assert_eq!(library.create(&shop, BackupCause::Request, &|| Ok(())).unwrap().manifest.unwrap().missing_segments, 1);
}

#[test]
fn a_promoted_standby_reads_and_continues_the_archive() {
    let mut shop = trimmed();
    let mut promoted = shop.upload(1).successor(2, 7, Some(4));
    // The standby has not received the first region's last trim.
    trim(&mut shop);
    assert_eq!(events(&promoted, &promoted.library()), Some(7));
    promoted.upload(1).take_over();
    trim(&mut promoted);
    promoted.archive().unwrap();
    assert_eq!(events(&promoted.restore(Latest).unwrap(), &promoted.library()), Some(9));
    for _ in 0..2 {
        promoted.wait(40 * DAY_MS);
        promoted.back_up().unwrap();
    }
    promoted.prune().unwrap();
    assert_eq!((shop.store.names("feed").len(), events(&promoted, &promoted.library())), (3, Some(9)));
}

#[test]
fn a_damaged_segment_does_not_keep_the_others_under_an_old_key() {
    let mut shop = trimmed();
    let old = shop.store.names("feed");
    shop.store.put(&old[0], b"altered".to_vec()).unwrap();
    shop.keys = vec![[2; 32], KEY];
    refused(shop.prune(), "altered");
    let new = shop.store.names("feed");
    assert!(new.len() == 2 && !new.contains(&old[1]), "{new:?}");
}

#[test]
fn many_readers_of_a_segment_share_one_download() {
    let shop = trimmed();
    let (store, segment) =
        (shop.library().feed_store(), view(&shop, &shop.library()).segment_after(0).unwrap().unwrap());
    let started = std::sync::Barrier::new(41);
    let read = || {
        started.wait();
        store.read(&segment).unwrap()
    };
    std::thread::scope(|scope| {
        let stalled = shop.store.objects.lock();
        let readers = [(); 40].map(|()| scope.spawn(read));
        started.wait();
        drop(stalled);
        let rows = readers.map(|reader| reader.join().unwrap());
        assert!(rows.iter().all(|own| Arc::ptr_eq(own, &rows[0])));
    });
}

#[test]
fn a_segment_that_only_a_backup_names_is_kept_even_if_its_list_is_unreadable() {
    let shop = trimmed();
    let manifest = shop.library().create(&shop, BackupCause::Request, &|| Ok(())).unwrap().manifest.unwrap();
    let live = shop.repository().feed_of(&manifest).unwrap();
    let prune = |live, manifests: &[&Manifest]| {
        let is_pruned = shop.repository().prune_feed(live, manifests, i64::MAX, &|| Ok(())).is_ok();
        (is_pruned, shop.store.names("feed").len())
    };
    assert_eq!(prune(&live[1..], &[&manifest]), (true, 2));
    *shop.store.failing.lock() = Some("");
    assert_eq!(prune(&live, &[&manifest]), (true, 2), "no list is needed while the shop names all segments");
    assert_eq!(prune(&live[1..], &[&manifest]), (false, 2));
    assert_eq!(prune(&live[1..], &[]), (true, 1));
}

#[test]
fn a_drill_that_is_abandoned_at_any_step_leaves_no_report_and_no_files() {
    let shop = trimmed();
    let (dir, steps) = (shop.dir.path().join("drill"), AtomicI64::new(0));
    let abandon_at = |step: i64| {
        steps.store(0, Relaxed);
        let pace = || if steps.fetch_add(1, Relaxed) < step { Ok(()) } else { Err(ArchiveError::failed("abandoned")) };
        shop.library().drill(&shop, &dir, &pace)
    };
    let passed = abandon_at(i64::MAX).unwrap();
    let step_count = steps.load(Relaxed);
    assert!(passed.problems.is_empty() && step_count > 3, "{step_count} steps: {passed:?}");
    for step in 0..step_count {
        refused(abandon_at(step), "abandoned");
        assert!(!dir.exists(), "step {step}");
    }
    assert_eq!((shop.library().drills().unwrap().last, shop.urgent()), (Some(passed), None));
}

#[test]
fn long_lists_of_segments_and_pictures_are_stored_in_parts_unless_release_0_8_must_read_them() {
    let mut shop = trimmed();
    for _ in 0..6 {
        shop.upload(1).archive().unwrap();
        trim(&mut shop);
    }
    let rows = shop.rows.view().unwrap();
    let repository = shop.repository();

    for (level, further_parts) in [(8, 0), (9, 1)] {
        let mut header = full::header_of(&shop, &*rows).unwrap();
        header.state.feature_level = level;
        let backup = full::NewBackup {
            name: &repository::new_name(shop.now_ms() + i64::from(level)).unwrap(),
            cause: BackupCause::Request,
            missing_segments: 0,
            key: &repository.keys[0],
            stored: BTreeMap::new(),
            put: &mut |name, object| shop.store.put(name, object),
            pace: &|| Ok(()),
        };
        let manifest = backup.write(&shop, &*rows, header).unwrap();
        assert_eq!([manifest.further_feed_lists, manifest.further_file_lists], [further_parts; 2]);
        assert_eq!(repository.feed_of(&manifest), feed_objects::segments_in(&*rows));
        assert_eq!(repository.files_of(&manifest).unwrap().len(), 10);
    }

    let path = shop.dir.path().join("download");
    let source = shop.library().open("latest").unwrap();
    source.point().unwrap().export(&mut std::fs::File::create(&path).unwrap(), true).unwrap();
    shop.library().open_file(&path).unwrap().verify(&|| Ok(())).unwrap();
}
