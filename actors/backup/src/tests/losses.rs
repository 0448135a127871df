//! Objects that have disappeared from the store.

use super::*;

/// Returns the loss of each backup, and whether the end of the archive counts as restorable.
fn losses(shop: &TestShop, inventory: &StoreInventory) -> (Vec<Option<BackupLoss>>, bool) {
    let head = shop.repository().head().unwrap().unwrap();
    let backups = shop.repository().backups().unwrap();
    (backups.iter().map(|one| inventory.loss(Some(&head), one)).collect(), inventory.is_restorable(&head, &backups))
}

fn shop_and_promoted_standby() -> (TestShop, TestShop) {
    let mut shop = TestShop::new();
    shop.upload(1).archive().unwrap();
    let mut promoted = shop.upload(2).successor(2, 4, Some(4));
    promoted.upload(2).take_over();
    (shop, promoted)
}

/// cloudnative-pg/plugin-barman-cloud #618 and wal-g/wal-g #121: only the restore showed that the log of a
/// finished backup was missing.
#[test]
fn every_deleted_object_is_noticed_and_the_next_backup_ends_the_loss() {
    let mut shop = TestShop::new();
    let pictures = shop.store.names("files");
    for _ in 0..3 {
        shop.upload(1).archive().unwrap();
    }
    let intact = shop.store.objects.lock().clone();
    assert_eq!(losses(&shop, &shop.repository().inventory().unwrap()), (vec![None], true));

    let [rows, log] = ["rows", "log"].map(|folder| shop.store.names(folder));
    for (names, loss) in [(rows, BackupLoss::Rows), (log, BackupLoss::Log), (pictures, BackupLoss::Pictures)] {
        for name in names {
            shop.store.delete(&name).unwrap();
            let inventory = shop.repository().inventory().unwrap();
            assert_eq!(losses(&shop, &inventory), (vec![Some(loss)], shop.restore(Latest).is_ok()), "{name}");

            shop.back_up().unwrap();
            assert_eq!(losses(&shop, &inventory), (vec![Some(loss), None], true), "{name}");
            shop.check(Latest, 4, 4);
            shop.store.objects.lock().clone_from(&intact);
        }
    }
}

#[test]
fn the_backup_before_an_incomplete_one_is_kept_and_restored_instead() {
    let mut shop = TestShop::new();
    shop.upload(1).archive().unwrap();
    let lost = shop.back_up().unwrap();
    shop.upload(1).archive().unwrap();
    shop.store.objects.lock().retain(|name, _| !name.starts_with(&format!("rows/{lost}")));

    shop.wait(40 * DAY_MS);
    shop.prune().unwrap();
    assert_eq!(losses(&shop, &shop.repository().inventory().unwrap()), (vec![None, Some(BackupLoss::Rows)], true));
    shop.check(Latest, 3, 3);
}

#[test]
fn neither_a_promotion_nor_the_retention_nor_an_outage_is_a_loss() {
    let (shop, promoted) = shop_and_promoted_standby();
    assert_eq!(losses(&shop, &shop.repository().inventory().unwrap()), (vec![None], true));

    promoted.back_up().unwrap();
    promoted.wait(40 * DAY_MS);
    promoted.prune().unwrap();
    assert_eq!(losses(&shop, &shop.repository().inventory().unwrap()), (vec![None], true));

    *shop.store.failing.lock() = Some("/files");
    refused(shop.repository().inventory(), "503");
}

#[test]
fn a_successor_that_has_lost_its_backup_needs_every_segment_since_that_of_its_predecessor() {
    let (shop, promoted) = shop_and_promoted_standby();
    shop.store.delete(&repository::part_name(&promoted.back_up().unwrap(), 0)).unwrap();
    let is_restorable = || losses(&shop, &shop.repository().inventory().unwrap()).1;
    assert!(is_restorable());
    promoted.check(Latest, 7, 6);

    for name in shop.store.names("log") {
        let (segment, _) = shop.store.objects.lock().remove(&name).unwrap();
        assert!(!is_restorable() && promoted.restore(Latest).is_err(), "{name}");
        shop.store.put(&name, segment).unwrap();
    }
}
