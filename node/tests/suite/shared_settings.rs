//! Shared settings among several nodes, across a change of keys, and after restores.

use std::fs;

use serde_json::Value;

use crate::{
    diagnosis::check,
    growth::run,
    machine::{Machine, Process, agora, free_ports, wait_for},
};

/// Returns the source and the value of a key in the running node.
fn in_force(machine: &Machine, key: &str) -> String {
    let shown: Value = serde_json::from_str(&run(machine, "config show --running --json")).unwrap_or_default();
    let one = shown["values"].as_array().and_then(|values| values.iter().find(|one| one["key"] == key));
    one.map(|one| format!("{} {}", one["source"], one["value"]).replace('"', "")).unwrap_or_default()
}

fn start(machine: &Machine) -> Process {
    Process::start(&mut machine.start(&[]))
}

fn wait_until_shared(machine: &Machine) {
    wait_for("the commit", || run(machine, "config reload").ends_with("has read its file\n"));
}

fn new_key() -> String {
    String::from_utf8(agora(&[], &["keys", "generate"]).output().unwrap().stdout).unwrap().trim().to_owned()
}

/// patroni/patroni#2584: a change was accepted and had no effect.
#[test]
fn a_change_reaches_a_node_that_was_down_and_names_a_file_that_overrides_it() {
    let machines = Machine::cluster(3);
    let [first, old, late] = &machines[..] else { unreachable!() };
    check(first, "config set log.slow_ms=7", false, "run `agora config share`");
    check(first, "config share", true, "at its next start");
    late.edit(|file| drop(file.remove("log")));

    let mut nodes = [first, old].map(start);
    first.wait_ready(&mut nodes[0]);
    let client = old.wait_ready(&mut nodes[1]);
    wait_until_shared(first);
    check(first, "config set log.slow_ms=0", false, "from 1 to");
    check(first, "config set log.dir=logs", false, "belongs to one host");
    check(first, "config set media.secret={file='key'}", false, "cannot name a file");
    check(first, "config set log.slow_ms=7", true, "node 2 overrides log.slow_ms");
    check(first, "config set media.secret=hush-hush", true, "needs a restart: media.secret");

    let _late = start(late);
    wait_for("the late node", || in_force(late, "log.slow_ms") == "shared 7");
    wait_for("the remark", || run(old, "config show --running").contains("overrides the shared value: media.secret"));
    assert_eq!(in_force(old, "log.slow_ms"), "file 1000");

    let get = |path| client.request("GET", path, Some(&old.shop_key), "").unwrap().1;
    wait_for("the audit trail", || get("/api/v2/audit").contains("media.secret"));
    check(first, "support-bundle --output bundle.json", true, "wrote");
    let bundle = fs::read_to_string(first.config.with_file_name("bundle.json")).unwrap();
    for text in [get("/api/v2/changes?after=0"), get("/api/v2/audit"), bundle, first.log(), run(first, "config show")] {
        assert!(!text.contains("hush") && !text.contains("encrypted_values\":"), "{text}");
    }

    check(late, "config unset log.slow_ms", true, "applied: log.slow_ms");
    wait_for("the default", || in_force(first, "log.slow_ms") == "default 1000");
}

#[test]
fn a_restore_keeps_later_settings_and_a_copy_takes_none() {
    let machine = Machine::new();
    let dir = machine.config.parent().unwrap();
    machine.edit(|file| file["backup"]["dir"] = "backups".into());
    check(&machine, "config share", true, "backup.key");
    check(&machine, "config set log.slow_ms=7", true, "saved");

    let node = start(&machine);
    wait_until_shared(&machine);
    check(&machine, "backup create", true, "");
    let key = new_key();
    check(&machine, "config unset backup.key", false, "can only be replaced");
    check(&machine, &format!("config set backup.key={key} log.slow_ms=8"), true, "applied: backup.old_keys");
    drop(node);

    fs::remove_dir_all(dir.join("data")).unwrap();
    check(&machine, "backup restore latest", true, "has the shop as of");
    let _restored = start(&machine);
    check(&machine, "config set log.access=off", true, "");
    wait_until_shared(&machine);
    assert_eq!(in_force(&machine, "log.slow_ms"), "shared 8");
    assert!(fs::read_to_string(dir.join("data/n1/shared.json")).unwrap().contains(&key));

    let mut copy = Machine::new();
    let into = dir.join("copy");
    check(
        &machine,
        &format!("backup restore latest --into {} --http-port {}", into.display(), free_ports(2)),
        true,
        "",
    );
    copy.config = into.join("copy.toml");
    copy.edit(|file| drop(file.remove("log")));
    let _copy = start(&copy);
    wait_for("the copy", || run(&copy, "cluster status").contains("1 of 1 voters ok"));
    assert_eq!(in_force(&copy, "log.slow_ms"), "default 1000");
}

#[test]
fn a_new_peer_key_seals_the_values_again_and_they_replace_a_damaged_cache() {
    let machine = Machine::new();
    let data = machine.config.with_file_name("data");
    machine.edit(|file| {
        file["node"]["data_dir"] = data.display().to_string().into();
        file.remove("log");
    });
    check(&machine, "config set log.slow_ms=7", true, "saved");
    let node = start(&machine);
    wait_until_shared(&machine);

    let key = new_key();
    machine.edit(|file| file["keys"]["next_peer"] = key.as_str().into());
    let installed: Value = serde_json::from_str(&run(&machine, "keys install --json")).unwrap();
    check(&machine, &format!("keys use {}", installed["keys"][1]["key_id"].as_str().unwrap()), true, "REPLACED");
    wait_for("the new seals", || run(&machine, "keys list").contains("2, 0 to encrypt again, 0 unreadable"));
    drop(node);

    machine.edit(|file| {
        file["keys"]["peer"] = key.into();
        file["keys"]["next_peer"] = "".into();
    });
    fs::write(data.join("shared.json"), "").unwrap();
    let _node = start(&machine);
    wait_for("the repair", || in_force(&machine, "log.slow_ms") == "shared 7");
    check(&machine, "doctor", false, "shared.json.damaged is unreadable");
}
