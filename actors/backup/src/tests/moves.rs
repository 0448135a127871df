//! A shop that leaves its directory for another store.

use super::{
    feed::{events, trimmed},
    *,
};

fn directory(shop: &TestShop) -> DirectoryStore {
    DirectoryStore { dir: shop.dir.path().to_owned(), reserve_bytes: 0 }
}

/// Returns a shop whose first six entries are in its directory, and whose seventh is in its new store.
fn switched() -> TestShop {
    let mut shop = trimmed();
    shop.repository().set_schedule(&shop, BackupSchedule { keep_days: 90, ..BackupSchedule::default() }).unwrap();
    for (name, (object, _)) in std::mem::take(&mut *shop.store.objects.lock()) {
        directory(&shop).put(&name, object).unwrap();
    }
    directory(&shop).put("log/of-the-operator.txt", Vec::new()).unwrap();
    shop.upload(1).wait(5 * DAY_MS);

    let former = Repository::new(Arc::new(directory(&shop)), shop.repository().keys);
    shop.repository().note_uncopied_directory(1, &shop).unwrap();
    shop.repository().continue_archive(&former, &shop).unwrap();
    shop.wait(1);
    shop.archive().unwrap();
    shop
}

fn advance(shop: &TestShop) -> Result<()> {
    shop.repository().advance_move(&shop.repository().moves()?[0], shop, &|| Ok(()))
}

/// pgbackrest/pgbackrest #1000: a new bucket expired the log from before its first backup.
#[test]
fn every_earlier_point_and_event_survives_an_interrupted_move() {
    let shop = switched();
    assert_eq!(events(&shop, &shop.library()), Some(7));
    refused(shop.repository().missing_feed(&shop, 0..=9, &|| Ok(())), "still being copied");

    advance(&shop).unwrap();
    assert_eq!(shop.urgent(), Some(BackupCause::Schedule));
    shop.back_up().unwrap();
    *shop.store.failing.lock() = Some("rows/");
    refused(advance(&shop), "503");
    *shop.store.failing.lock() = None;
    shop.prune().unwrap();
    advance(&shop).unwrap();

    shop.repository().note_uncopied_directory(1, &shop).unwrap();
    assert!(shop.repository().moves().unwrap().is_empty());
    assert_eq!(shop.store.get("log/of-the-operator.txt"), Ok(None));
    for index in 1..=7 {
        assert_eq!(events(&shop.restore(Index(index)).unwrap(), &shop.library()), Some(index as usize));
    }
    shop.check(Index(3), 3, 3);
}

#[test]
fn a_move_does_not_end_while_the_disk_with_the_archived_events_is_absent() {
    let shop = switched();
    shop.back_up().unwrap();
    std::fs::remove_dir_all(shop.dir.path()).unwrap();

    refused(advance(&shop), "is missing or altered");
    assert_eq!(shop.repository().moves().unwrap().len(), 1);
}

#[test]
fn a_former_directory_is_emptied_after_the_retention_unless_the_new_store_has_a_loss() {
    let shop = switched();
    shop.back_up().unwrap();
    advance(&shop).unwrap();
    let expire = || shop.repository().expire_former_directory(&shop, &|| Ok(()));
    let left = || ["backups", "feed"].map(|folder| directory(&shop).list(folder).unwrap().len());

    shop.wait(89 * DAY_MS);
    expire().unwrap();
    shop.wait(2 * DAY_MS);
    let intact = shop.store.objects.lock().clone();
    for lost in ["feed/", "rows/"] {
        shop.store.objects.lock().retain(|name, _| !name.starts_with(lost));
        assert_eq!(expire().is_err(), lost == "feed/");
        shop.store.objects.lock().clone_from(&intact);
    }
    assert_eq!(left(), [1, 2]);

    expire().unwrap();
    assert_eq!(left(), [0, 0]);
    assert_eq!(directory(&shop).list("log").unwrap().len(), 1);
}
