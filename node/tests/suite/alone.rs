//! A shop of one node whose files are damaged or missing. Each test follows the advice that is printed.

use std::{
    fs::{self, File},
    path::{Path, PathBuf},
};

use rustix::process::Signal;
use serde_json::json;

use crate::{
    diagnosis::{check, run},
    growth::refused_start,
    machine::{Machine, Process, agora, free_ports, wait_for},
    revocations::Shop,
};

/// Number of SKUs that are written before each fault.
const WRITES: usize = 30;

fn data(shop: &Shop, name: &str) -> PathBuf {
    shop.0.config.with_file_name("data/n1").join(name)
}

/// The helper's idempotency key is the path, so each write gets another spelling of it.
fn write(shop: &Shop, numbers: std::ops::Range<usize>) {
    for number in numbers {
        let sku =
            json!({"sku_code": format!("TEA-{number}"), "name": "Tea", "price": {"amount": 1, "currency": "CNY"}});
        shop.call("POST", &format!("/skus?{}", "&".repeat(number)), &sku);
    }
}

#[track_caller]
fn assert_whole(shop: &Shop, count: usize) {
    assert_eq!(shop.get("/skus?limit=100")["data"].as_array().unwrap().len(), count, "{}", shop.0.log());
}

fn flip(file: &Path, at: usize) {
    let mut bytes = fs::read(file).unwrap();
    bytes[at] ^= 1;
    fs::write(file, bytes).unwrap();
}

fn oldest_segment(shop: &Shop) -> PathBuf {
    fs::read_dir(data(shop, "log.segments")).unwrap().map(|entry| entry.unwrap().path()).min().unwrap()
}

/// Returns a stopped shop whose log no longer begins at its first entry.
fn with_purged_log(shop: Shop) -> Shop {
    let node = shop.start();
    wait_for("the newest format of the log", || data(&shop, "log.segments").exists());
    write(&shop, 0..WRITES);
    node.stop(Signal::TERM);
    flip(&oldest_segment(&shop), 40);
    check(&shop.0, "verify", false, "start the node");

    let node = shop.start();
    assert!(shop.0.log().contains("log_mended"), "{}", shop.0.log());
    assert_whole(&shop, WRITES);
    node.stop(Signal::TERM);
    shop
}

#[test]
fn damaged_old_entries_are_discarded_and_lost_rows_come_back_from_the_backup_and_the_log() {
    let shop = with_purged_log(Shop::new());
    shop.0.edit(|table| table["backup"]["archive_interval_ms"] = 600_000.into());
    let node = shop.start();
    wait_for("a backup", || run(&shop.0, "backup create").0);
    // These are only in the log.
    write(&shop, WRITES..2 * WRITES);
    node.stop(Signal::KILL);
    fs::remove_dir_all(shop.0.rows()).unwrap();

    let node = shop.start();
    assert!(shop.0.log().contains("rows_rebuilt"), "{}", shop.0.log());
    assert_whole(&shop, 2 * WRITES);
    assert!(!run(&shop.0, "doctor").1.contains("paused"), "it is the same shop, not a restored one");
    node.stop(Signal::TERM);
    check(&shop.0, "verify", true, "the rows match their digest");
}

#[test]
fn damaged_rows_without_a_backup_keep_selling_and_stay_an_error() {
    let shop = with_purged_log(Shop(Machine::new()));
    fs::write(shop.0.rows().join("damaged"), "a block has a wrong checksum").unwrap();

    for _restart in 0..2 {
        let node = shop.start();
        assert_whole(&shop, WRITES);
        wait_for("the error", || matches!(run(&shop.0, "doctor"), (false, printed) if printed.contains("DiskFailing")));
        node.stop(Signal::TERM);
    }
    check(&shop.0, "verify", false, "agora backup restore FILE");
}

#[test]
fn a_shop_that_has_lost_its_log_continues_from_its_rows() {
    let shop = Shop(Machine::new());
    let node = shop.start();
    write(&shop, 0..WRITES);
    node.stop(Signal::TERM);
    fs::remove_file(data(&shop, "log.redb")).unwrap();

    let refusal = refused_start(&shop.0);
    let command = "agora recover --config";
    assert!(refusal.contains(command) && !refusal.contains("cluster"), "{refusal}");
    check(&shop.0, "doctor", false, command);

    check(&shop.0, "recover", false, "the rows have the shop as of");
    check(&shop.0, "recover --yes", true, "the shop is recovered");
    let _node = shop.start();
    write(&shop, WRITES..WRITES + 1);
    assert_whole(&shop, WRITES + 1);
}

#[test]
fn without_log_and_rows_the_advice_leads_to_the_backup() {
    let shop = Shop::new();
    let node = shop.start();
    write(&shop, 0..WRITES);
    wait_for("a backup", || run(&shop.0, "backup create").0);
    node.stop(Signal::TERM);
    fs::remove_file(data(&shop, "log.redb")).unwrap();
    fs::remove_dir_all(shop.0.rows()).unwrap();

    assert!(refused_start(&shop.0).contains("agora recover --config"));
    check(&shop.0, "recover --yes", false, "agora backup restore --to latest --config");
    check(&shop.0, "backup restore --to latest --yes", true, "has the shop as of");
    let _node = shop.start();
    assert_whole(&shop, WRITES);
}

#[test]
fn a_shop_of_agora_run_is_not_founded_again_on_an_empty_disk() {
    let dir = tempfile::tempdir().unwrap();
    let port = free_ports(2).to_string();
    let printed = dir.path().join("printed");
    let start = || {
        let mut command = agora(&[], &["run", "--dir", ".", "--http-port", &port]);
        let log = File::create(&printed).unwrap();
        Process::start(command.current_dir(&dir).stdout(log.try_clone().unwrap()).stderr(log))
    };
    let text = || fs::read_to_string(&printed).unwrap();
    let mark = || {
        let mut files = fs::read_dir(&dir).unwrap().map(|entry| entry.unwrap().path());
        files.find(|file| file.extension().is_some_and(|ending| ending == "had-shop"))
    };
    let node = start();
    wait_for("the shop", || text().contains("console") && mark().is_some());
    node.stop(Signal::TERM);

    fs::rename(dir.path().join("data"), dir.path().join("unmounted")).unwrap();
    assert_eq!(start().wait().code(), Some(1));
    assert!(text().contains("a new shop is refused") && !dir.path().join("data/log.redb").exists(), "{}", text());

    fs::remove_file(mark().unwrap()).unwrap();
    let _node = start();
    wait_for("the new shop", || text().contains("?owner="));
}
