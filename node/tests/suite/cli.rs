//! The binary as a user meets it: help, exit codes, and messages that say what to do. No node gets as far as to run.

use std::{
    io::Write,
    os::unix::fs::PermissionsExt,
    path::Path,
    process::{Command, Output, Stdio},
};

use crate::machine;

fn agora(words: &[&str]) -> Output {
    machine::agora(&[], words).output().expect("the binary runs")
}

/// The command ends with `code`, and standard error holds `words`.
#[track_caller]
fn fails(words: &[&str], code: i32, message: &str) {
    let output = agora(words);
    let stderr = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(code), "{stderr}");
    assert!(stderr.contains(message), "{stderr}");
    assert!(output.stdout.is_empty(), "standard output is for what was asked");
}

#[test]
fn every_command_explains_itself() {
    for words in [
        &["--help"][..],
        &["start", "--help"],
        &["init", "--help"],
        &["dev", "--help"],
        &["cluster", "add", "--help"],
        &["import", "--help"],
        &["webhooks", "listen", "--help"],
        &["snapshot", "create", "--help"],
        &["bench", "--help"],
        &["bench", "orders", "--help"],
        &["bench", "pay", "--help"],
        &["bench", "reads", "--help"],
        &["bench", "mixed", "--help"],
        &["bench", "flash", "--help"],
        &["bench", "marketplace", "--help"],
    ] {
        let output = agora(words);
        assert!(output.status.success(), "{words:?}");
        assert!(String::from_utf8_lossy(&output.stdout).contains("Usage: agora"), "{words:?}");
    }
}

#[test]
fn a_command_line_that_is_not_understood_ends_with_2() {
    fails(&["strat"], 2, "start");
    fails(&["start"], 2, "--config");
}

#[test]
fn placeholders_in_deploy_end_with_78_and_say_what_to_run() {
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("../deploy/node.toml");
    fails(&["start", "--config", &file.to_string_lossy()], 78, "node.toml: 4 problems");
    fails(&["start", "--config", &file.to_string_lossy()], 78, "run `agora init`");
    fails(&["start", "--config", "no-such-file.toml"], 78, "`agora init` writes configuration files");
}

#[test]
fn one_key_for_the_shop_and_its_administration_ends_with_78() {
    let dir = tempfile::tempdir().unwrap();
    let target = dir.path().to_string_lossy();
    assert!(agora(&["init", "--dir", &target]).status.success());
    let path = dir.path().join("n1.toml");
    let text = std::fs::read_to_string(&path).unwrap();
    let key = text.lines().find_map(|line| line.strip_prefix("shop = ")).unwrap();
    let lines =
        text.lines().map(|line| if line.starts_with("admin = ") { format!("admin = {key}") } else { line.to_owned() });
    std::fs::write(&path, lines.collect::<Vec<_>>().join("\n")).unwrap();
    fails(&["start", "--config", &path.to_string_lossy()], 78, "keys.shop and keys.admin are equal: give each its own");
}

#[test]
fn an_import_without_yes_only_shows_the_file() {
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("../api/files/tests/files/shopify-products.csv");
    let output = agora(&["import", &file.to_string_lossy()]);
    let stdout = String::from_utf8_lossy(&output.stdout);
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    assert!(stdout.contains("4 products with 7 variants") && stdout.contains("3 errors, 4 warnings"), "{stdout}");
    assert!(stdout.ends_with("Nothing was imported. To import the file, add: --currency CNY --yes\n"), "{stdout}");
    fails(&["import", &file.to_string_lossy(), "--yes"], 1, "no node addresses: give --endpoints");
}

#[test]
fn init_writes_once() {
    let dir = tempfile::tempdir().unwrap();
    let target = dir.path().join("config");
    let target = target.to_string_lossy();
    let output = agora(&["init", "--dir", &target, "--hosts", "a,b,c", "--json"]);
    assert!(output.status.success());
    let answer: serde_json::Value = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!(answer["files"].as_array().map(Vec::len), Some(3));
    fails(&["init", "--dir", &target], 1, "is not overwritten");
    fails(&["init", "--dir", &target, "--cluster", "My Shop"], 78, "cluster.name is \"My Shop\"");
}

#[test]
fn certificates_are_private_and_written_once() {
    let dir = tempfile::tempdir().unwrap();
    let path = |name: &str| dir.path().join(name).to_string_lossy().into_owned();
    assert!(agora(&["init", "--tls", "--hosts", "a,b,10.0.0.3", "--dir", &path("")]).status.success());
    for entry in std::fs::read_dir(dir.path()).unwrap() {
        let entry = entry.unwrap();
        assert_eq!(entry.metadata().unwrap().permissions().mode() & 0o777, 0o600, "{:?}", entry.file_name());
    }
    let (ca, n4) = (path("ca.key"), path("n4"));
    let line = ["certificate", "--hosts", "d", "--ca-key", &ca, "--out", &n4];
    assert!(agora(&line).status.success());
    fails(&line, 1, "n4.crt exists and is not overwritten");
    fails(
        &["certificate", "--hosts", "d", "--ca-key", &path("n4.crt"), "--out", &path("n5")],
        1,
        "not the key of a CA",
    );
    std::fs::remove_file(path("n1.crt")).unwrap();
    fails(&["start", "--config", &path("n1.toml")], 78, "n1.crt does not exist: copy the file there");
}

#[test]
fn a_cluster_that_nobody_named_or_that_does_not_answer_is_said_so() {
    fails(&["cluster", "status"], 1, "no node addresses: give --endpoints");
    fails(&["cluster", "status", "--endpoints", "127.0.0.1:1"], 1, "no key: give --admin-key");
    fails(&["bench", "orders", "--connections", "0"], 1, "--connections 0: give 1 to");
}

#[test]
fn the_keys_of_a_default_file_go_to_no_other_cluster() {
    let node = machine::Machine::new();
    let with_default = |words: &[&str], endpoints: &str| {
        let mut command = machine::agora(&[], words);
        let output = command.env("AGORA_CONFIG", &node.config).env("AGORA_ENDPOINTS", endpoints).output().unwrap();
        String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
    };

    assert!(with_default(&["config", "check"], "").contains("is valid"));
    assert!(with_default(&["doctor"], &node.http).contains("no key"));
    assert!(with_default(&["doctor", "--endpoints", &node.http], "").contains("no key"));
}

/// diesel-rs/diesel#1593, clap-rs/clap#2541: completions offered hidden commands.
#[test]
fn completions_have_only_the_commands_of_the_help() {
    let script = String::from_utf8(agora(&["completions", "bash"]).stdout).unwrap();
    assert!(script.contains("agora,upgrade)") && script.contains("--restore-id"));
    for hidden in ["agora,snapshot)", "cluster,upgrade)", "decode-picture"] {
        assert!(!script.contains(hidden), "{hidden}");
    }
}

#[test]
fn a_data_directory_that_is_none_is_one_line() {
    let dir = tempfile::tempdir().unwrap();
    let target = dir.path().to_string_lossy();
    std::fs::write(dir.path().join("data"), "not a directory").unwrap();
    // Should somebody else have the port, that is one line and a failure too.
    assert!(agora(&["init", "--dir", &target, "--http-port", "29801", "--peer-port", "29811"]).status.success());
    let output = agora(&["start", "--config", &format!("{target}/n1.toml")]);
    let stderr = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(1), "{stderr}");
    assert_eq!(stderr.lines().count(), 1, "{stderr}");
    assert!(stderr.starts_with("agora: "), "{stderr}");
}

#[test]
fn a_picture_is_decoded_by_a_process_without_any_configuration() {
    // One grey pixel.
    let png = b"\x89PNG\r\n\x1a\n\0\0\0\rIHDR\0\0\0\x01\0\0\0\x01\x08\0\0\0\0:~\x9bU\0\0\0\nIDATx\x9cch\0\0\0\x82\0\x81w\xcdr\xb6\0\0\0\0IEND\xaeB`\x82";
    for (input, expected) in [(&png[..], &b"\0\x01\0\0\0\x01\0\0\0"[..]), (b"tea", b"\x01the file is not a picture")] {
        let mut command = Command::new(env!("CARGO_BIN_EXE_agora"));
        let command = command.arg("decode-picture").env_clear().stdin(Stdio::piped()).stdout(Stdio::piped());
        let mut child = command.spawn().expect("the binary runs");
        child.stdin.take().unwrap().write_all(input).unwrap();
        let output = child.wait_with_output().unwrap();
        assert!(output.status.success() && output.stdout.starts_with(expected), "{output:?}");
    }
}
