//! From a recovery file to a running shop, and the refusals on the way.

use std::{fs, os::unix::fs::symlink, process::Command};

use rustix::{
    fs::{CWD, RenameFlags, renameat_with},
    process::Signal,
};
use serde_json::{Value, json};

use crate::{
    diagnosis::{check, run},
    growth::refused_start,
    machine::{Machine, Process, agora, wait_for},
    revocations::Shop,
};

const KEY: &str = "00112233445566778899aabbccddeeff0f1e2d3c4b5a69788796a5b4c3d2e1f0";

/// Returns a host that has none of the shop's files.
fn empty_host(old: &Shop) -> Shop {
    let mut machine = Machine::new();
    machine.config.set_file_name("shop.toml");
    machine.shop_key.clone_from(&old.0.shop_key);
    Shop(machine)
}

/// `line` begins with the name of a file beside the configuration of `old`.
fn restore(old: &Shop, host: &Shop, line: &str) -> Command {
    let mut command = agora(&[], &["restore", "--dir"]);
    command.arg(host.0.config.parent().unwrap()).args(line.split(' ')).current_dir(old.0.config.parent().unwrap());
    command.args(["--http-port", host.0.http.rsplit(':').next().unwrap()]);

    let log = fs::File::create(host.0.log_path()).unwrap();
    command.stdout(log.try_clone().unwrap()).stderr(log);
    command
}

#[track_caller]
fn restored(old: &Shop, host: &Shop, line: &str) -> Process {
    let mut node = Process::start(&mut restore(old, host, line));
    host.0.wait_ready(&mut node);
    node
}

#[track_caller]
fn check_refused(old: &Shop, host: &Shop, line: &str, words: &str) {
    let mut command = restore(old, host, line);
    let files = || fs::read_dir(host.0.config.parent().unwrap()).unwrap().count();
    let before = files();

    assert_eq!(Process::start(&mut command).wait().code(), Some(1), "{}", host.0.log());
    assert!(host.0.log().contains(words) && files() == before, "{}", host.0.log());
}

fn archived_write(shop: &Shop, path: &str, body: &Value) -> Value {
    let written = shop.call("POST", path, body);
    shop.wait_archived(&written);
    written
}

/// k3s-io/k3s#4740: a restore failed on a blank node. datalust/seq-tickets#534: the backups of a restored
/// server did not open.
#[test]
fn one_file_brings_back_the_shop_with_its_latest_settings_and_keys() {
    let mut old = Shop::new();
    old.0.edit(|table| table["limits"]["proxies"] = "192.0.2.7".into());
    let node = old.start();
    wait_for("the warning", || run(&old.0, "backup recovery-file --output file").1.contains("no protection"));
    old.backup("create");
    let point = archived_write(&old, "/customers", &json!({"name": "Ada", "email": "ada@example.com"}));

    old.0.edit(|table| table["keys"]["shop"] = KEY.into());
    old.0.shop_key = KEY.to_owned();
    let records = || old.get("/changes?limit=100").to_string().matches("shared_settings.changed").count();
    check(&old.0, "keys reload", true, "");
    wait_for("the record of the key", || records() >= 2);
    let later = archived_write(&old, "/categories", &json!({"name": "Tea"}));
    check(&old.0, "backup status", true, "");
    node.stop(Signal::KILL);

    let host = empty_host(&old);
    let node = restored(&old, &host, &format!("file --to {}", point["log_index"]));
    assert!(host.0.log().contains("agora resume") && host.0.log().contains("DNS"), "{}", host.0.log());
    assert_eq!(host.get("/categories")["data"], json!([]));
    check(&host.0, "config show", true, "192.0.2.7");
    archived_write(&host, "/categories", &json!({"name": "Cups"}));
    check(&host.0, "backup status", true, "");
    node.stop(Signal::KILL);

    let back = format!("file --replace --to {}", later["log_index"]);
    check_refused(&old, &host, "file", "has a shop already");
    check_refused(&old, &host, &back, "with --yes");
    let node = restored(&old, &host, &format!("{back} --yes"));
    assert_eq!(host.get("/categories")["data"][0]["name"], "Tea");
    node.stop(Signal::KILL);

    fs::remove_dir_all(host.0.config.with_file_name("data")).unwrap();
    check_refused(&old, &host, "file", "its data is missing");
    let _node = restored(&old, &host, "file --replace");
    assert_eq!(host.get("/customers")["data"][0]["name"], "Ada");
}

#[test]
fn a_lost_configuration_is_written_again_and_the_data_stays() {
    let mut shop = Shop::new();
    shop.0.edit(|table| {
        table["backup"]["archive_interval_ms"] = 600_000.into();
        table["limits"]["proxies"] = "192.0.2.7".into();
    });
    let node = shop.start();
    wait_for("the recovery file", || run(&shop.0, "backup recovery-file --output file").0);
    wait_for("the settings", || shop.get("/changes?limit=100").to_string().contains("shared_settings.changed"));
    wait_for("a backup", || run(&shop.0, "backup create").0);
    shop.call("POST", "/categories", &json!({"name": "Not archived"}));
    node.stop(Signal::KILL);

    fs::remove_file(&shop.0.config).unwrap();
    check(&shop.0, "start", false, "agora restore FILE");
    shop.0.config.set_file_name("shop.toml");
    let _node = restored(&shop, &shop, "file");

    assert!(shop.0.log().contains("nothing is lost"), "{}", shop.0.log());
    assert_eq!(shop.get("/categories")["data"][0]["name"], "Not archived");
    check(&shop.0, "config show", true, "192.0.2.7");
    wait_for("a backup in the same store", || run(&shop.0, "backup create").0);
}

/// home-assistant/core#134162: after a change of the key, the other one could not be entered.
#[test]
fn an_outdated_file_is_refused_until_the_new_store_and_key_are_given() {
    let old = Shop::new();
    let host = empty_host(&old);
    let beside = |name: &str| old.0.config.with_file_name(name);
    let node = old.start();
    check(&old.0, "backup recovery-file --output file", true, "");
    wait_for("the first store", || beside("data/n1/last-store").exists());
    wait_for("its head", || beside("backups/state/head").exists());
    node.stop(Signal::KILL);
    check_refused(&old, &host, "n1.toml", "is not a recovery file");

    old.0.edit(|table| {
        table["backup"]["dir"] = "moved".into();
        table["backup"]["key"] = KEY.into();
        table["backup"]["archive_interval_ms"] = 60_000.into();
    });
    let node = old.start();
    wait_for("the notice", || beside("backups/state/left").exists() && beside("moved/state/head").exists());
    wait_for("a new backup", || old.backup("list --offline").contains("backup-"));
    check(&old.0, "doctor", false, "recovery_file_outdated");
    check_refused(&old, &host, "file", "the shop changed to the directory");
    check_refused(&old, &host, "file --set backup.dir=moved", "has changed the key");

    let line = format!("file --set backup.dir=moved --set backup.key={KEY}");
    let mut waiting = Process::start(&mut restore(&old, &host, &line));
    wait_for("the wait for silence", || host.0.log().contains("waiting"));
    // A leader writes once more before it stops.
    node.stop(Signal::TERM);
    assert!(!waiting.wait().success() && host.0.log().contains("still runs"), "{}", host.0.log());
    assert!(!host.0.config.exists());
}

#[test]
fn a_replaced_host_is_fenced_when_it_starts_but_not_while_it_sells() {
    let old = Shop::new();
    let silent = old.start();
    check(&old.0, "backup recovery-file --output file", true, "");
    old.backup("create");
    archived_write(&old, "/customers", &json!({"name": "Ada", "email": "ada@example.com"}));

    // The old shop loses its store, and keeps running.
    let beside = |name: &str| old.0.config.with_file_name(name);
    symlink("nowhere", beside("moved")).unwrap();
    renameat_with(CWD, beside("backups"), CWD, beside("moved"), RenameFlags::EXCHANGE).unwrap();

    let host = empty_host(&old);
    let node = restored(&old, &host, "file --set backup.dir=moved");
    archived_write(&host, "/categories", &json!({"name": "Cups"}));

    symlink("moved", beside("nowhere")).unwrap();
    wait_for("the report", || old.backup("status").contains("another cluster of this shop"));
    old.call("POST", "/categories", &json!({"name": "Pots"}));

    silent.stop(Signal::KILL);
    assert!(refused_start(&old.0).contains("is fenced"), "{}", old.0.log());

    node.stop(Signal::KILL);
    fs::remove_file(beside("moved/state/head")).unwrap();
    fs::remove_dir_all(beside("moved/replaced")).unwrap();
    fs::remove_file(beside("data/n1/log.fenced")).unwrap();
    let _node = old.start();
    assert_eq!(old.get("/categories")["data"][0]["name"], "Pots");
    wait_for("its archive", || beside("moved/state/head").exists());
}
