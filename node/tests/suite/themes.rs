//! `agora theme` between a node and the folders of two authors.

use std::fs;

use crate::machine::{self, Machine, Process};

/// Shopify/cli#5538: a pull emptied existing files.
#[test]
fn pull_and_push_overwrite_no_work_of_another_author() {
    let machine = Machine::new();
    let mut node = Process::start(&mut machine.start(&[]));
    machine.wait_ready(&mut node);
    let folders = tempfile::tempdir().unwrap();
    let check = |words: &[&str], expected: &str| {
        let mut command = machine::agora(&[], &["theme"]);
        command.arg(words[0]).arg(folders.path().join(words[1])).args(&words[2..]);
        let output = command.arg("--config").arg(&machine.config).output().unwrap();
        let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        assert!(text.contains(expected), "{words:?}: {text}");
        text
    };

    let pulled = check(&["pull", "ada"], "Wrote thm_");
    let id = pulled.split(' ').nth(1).unwrap();
    check(&["pull", "bob", "--theme", id], id);

    let tile = folders.path().join("ada/tile.html");
    fs::write(&tile, "{{ tile.titl }}").unwrap();
    check(&["push", "ada"], "tile.html, line 1, column 9");
    fs::write(&tile, "{{ tile.title }}").unwrap();
    check(&["push", "ada"], "Saved thm_");

    check(&["pull", "ada"], "is not empty");
    check(&["push", "bob"], "was changed in the shop");
    check(&["pull", "eve", "--theme", id], id);
    assert_eq!(fs::read_to_string(folders.path().join("eve/tile.html")).unwrap(), "{{ tile.title }}");
}
