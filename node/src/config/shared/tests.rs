//! Tests of the layers, the cache and the editing of files.

use std::{os::unix::fs::MetadataExt, path::PathBuf};

use tempfile::TempDir;

use super::*;
use crate::{
    config::write::Draft,
    setup::init::{Plan, Secrets, local_backups},
};

fn draft() -> Draft {
    Plan::new(1).drafts(&Secrets::fresh().unwrap()).unwrap().remove(0)
}

fn saved(text: &str) -> (TempDir, PathBuf) {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("shop.toml");
    fs::write(&file, text).unwrap();
    (dir, file)
}

fn values(list: &str) -> SharedValues {
    let pairs = list.split("; ").map(|pair| pair.split_once('=').unwrap());
    pairs.map(|(key, value)| (key.to_owned(), value.to_owned())).collect()
}

/// patroni/patroni#821: the local file did not win, and nothing said so.
#[test]
fn the_file_wins_over_shared_values_and_those_over_inherited_ones() {
    let (_dir, file) = saved(&(draft().render_short() + "[log]\nslow_ms = 1\n"));
    store(&file, &values("log.level=warn; log.access=off; shop.name=Old; node.profile=production")).unwrap();
    propose(&file, &values("log.slow_ms=2; log.level=debug; media.secret={ command = ['false'] }")).unwrap();
    change(&file, &[("shop.name".to_owned(), None)].into()).unwrap();

    let config = Config::load(&file).unwrap();
    for (key, expected) in [
        ("log.slow_ms", "1 file true"),
        ("log.level", "debug shared false"),
        ("log.access", "off inherited false"),
        ("shop.name", "Agora default false"),
        ("node.profile", "standard default false"),
        ("media.secret", "(hidden) shared false"),
    ] {
        let one = config.values.shown().into_iter().find(|one| one.key == key).unwrap();
        assert_eq!(format!("{} {} {}", one.value, one.source, one.overrides_shared), expected);
    }
    assert_eq!(config.values.revealed("media.secret"), "{ command = ['false'] }");
    assert_eq!(fs::metadata(config.data_dir.join(CACHE_FILE)).unwrap().mode() & 0o777, 0o600);
}

/// elastic/elasticsearch#28026, crate/crate#14517: an unknown stored setting blocked all changes.
#[test]
fn unknown_and_invalid_values_prevent_neither_a_start_nor_a_change() {
    let (_dir, file) = saved(&draft().render_short());
    let wrong = values("later.key=1; log.dir=/; log.slow_ms=x; media.store=s3; media.bucket=b; log.level=warn");
    NodeFiles::read(&file).unwrap().update(&|settings| settings.inherited.clone_from(&wrong)).unwrap();

    propose(&file, &values("log.access=all")).unwrap();
    for invalid in
        ["log.slow_ms=0", "raft.heartbeat_ms=5000", "acme.domains=shop.example", "outbound.ca=x", "backup.bucket=a b"]
    {
        assert!(propose(&file, &values(invalid)).is_err(), "{invalid}");
    }

    let config = Config::load(&file).unwrap();
    let in_force = ["log.level", "log.access", "log.dir", "media.bucket"].map(|key| config.values.revealed(key));
    assert_eq!(in_force, ["warn", "all", "", ""]);
    assert_eq!(config.shared_faults.len(), 3, "{:?}", config.shared_faults);

    change(&file, &wrong.into_keys().map(|key| (key, None)).collect()).unwrap();
    assert_eq!(Config::load(&file).unwrap().shared_faults, [""; 0]);
}

#[test]
fn an_invalid_value_that_quotes_another_key_does_not_drop_that_key() {
    let (_dir, file) = saved(&draft().render_short());
    let shared = values("log.slow_ms=log.level; log.level=warn");
    NodeFiles::read(&file).unwrap().update(&|settings| settings.inherited.clone_from(&shared)).unwrap();

    let config = Config::load(&file).unwrap();
    assert_eq!(config.values.revealed("log.level"), "warn");
    assert_eq!(config.shared_faults.len(), 1, "{:?}", config.shared_faults);
}

#[test]
fn a_node_keeps_a_domain_that_its_file_needs_and_starts_with_a_damaged_cache() {
    let data = tempfile::tempdir().unwrap();
    let changed = vec![("http", "public", "https://127.0.0.1:8443".into())];
    let (_dir, file) = saved(&Draft { data_dir: data.path().display().to_string(), changed, ..draft() }.render_short());
    propose(&file, &values("acme.domains=shop.example")).unwrap();
    assert!(NodeFiles::read(&file).unwrap().update(&|settings| settings.proposed.clear()).is_err());

    fs::write(data.path().join(CACHE_FILE), "{\"hush").unwrap();
    let warnings = Config::load(&file).unwrap().warnings.join("\n");
    assert!(warnings.contains("is unreadable") && warnings.contains("ports stay closed") && !warnings.contains("hush"));
}

#[test]
fn a_slimmed_file_gives_the_same_values_also_without_its_data_directory() {
    let mut changed = Vec::from_iter(local_backups().unwrap());
    changed.push(("http", "header_timeout_ms", 90_000.into()));
    let source: toml::Table = "command = ['echo', 'hush']".parse().unwrap();
    changed.push(("media", "secret", source.into()));
    let long = Draft { changed, ..draft() }.render();
    let (dir, file) = saved(&long);
    let before = Config::load(&file).unwrap();

    assert_eq!(slim(&file).unwrap(), ["backup.key", "backup.store", "http.header_timeout_ms", "http.idle_timeout_ms"]);
    assert_eq!(slim(&file).unwrap(), [""; 0]);
    assert_eq!(fs::read_to_string(dir.path().join("shop.toml.before-sharing")).unwrap(), long);
    let short = fs::read_to_string(&file).unwrap();
    assert!(short.contains("command = [") && !short.contains("[acme]") && short.lines().count() < 80, "{short}");

    fs::remove_dir_all(&before.data_dir).unwrap();
    let after = Config::load(&file).unwrap();
    assert_eq!(format!("{:?}", after.values), format!("{:?}", before.values));
    assert_eq!(portable(&after), portable(&before));
}

#[test]
fn a_key_service_that_fails_once_drops_no_shared_value() {
    let source = "[media]\nsecret = { command = ['sh', '-c', '! rm down 2> /dev/null'] }\n";
    let (dir, file) = saved(&(draft().render_short() + source));
    propose(&file, &values("media.ports=443")).unwrap();

    fs::write(dir.path().join("down"), "").unwrap();
    assert!(Config::load(&file).is_err());
    assert_eq!(Config::load(&file).unwrap().media.downloads.ports, [443]);
}

#[test]
fn an_edit_keeps_comments_and_is_right_for_any_layout() {
    let changes = [("a.x", Some(2.into())), ("a.y", None), ("a.z", Some(3.into())), ("b.x", Some(4.into()))];
    let edited = with_keys("# top\n\n[a]\n# of x\nx = 1\n# of y\ny = 1\n", &changes).unwrap();
    assert_eq!(edited, "# top\n\n[a]\nz = 3\n# of x\nx = 2\n\n[b]\nx = 4\n");

    for text in ["a = { x = 1, y = 1 }", "a.y = 1", "[a]\ny = '''\nx = 1\n'''", "[ a ]\r\n'x' = 1\r\n"] {
        assert_eq!(with_keys(text, &changes).unwrap().parse::<toml::Table>().ok(), edited.parse().ok(), "{text}");
    }
}
