//! Promise: the documented commands share their compiled crates, and a released node has no feature
//! that only tests need. `cluster-tests/features` explains how.

use std::{collections::BTreeSet, process::Command};

/// Returns each crate that cargo compiles for a selection of packages, with its features.
fn compiled(selection: &[&str], edges: &str) -> BTreeSet<String> {
    let mut tree = Command::new(env!("CARGO"));
    tree.current_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/.."));
    tree.args(["tree", "--frozen", "--color=never", "--prefix=none", "--format={p} [{f}]", "--edges", edges]);

    let output = tree.args(selection).output().expect("cargo runs");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8_lossy(&output.stdout).lines().map(|line| line.trim_end_matches(" (*)").to_owned()).collect()
}

#[test]
fn the_demo_and_the_tests_of_a_package_need_no_crate_that_all_tests_do_not() {
    let of_all_tests = compiled(&["--workspace"], "normal,build,dev");

    let of_demo = ("cargo run", compiled(&[], "normal,build"));
    let of_packages = ["agora-domain", "agora-storage", "agora-api", "agora-node", "agora-cluster-tests"]
        .map(|package| (package, compiled(&["--package", package], "normal,build,dev")));
    for (user, crates) in [of_demo].into_iter().chain(of_packages) {
        let further = Vec::from_iter(crates.difference(&of_all_tests).filter(|line| !line.is_empty()));
        assert!(further.is_empty(), "name the missing features in cluster-tests/features; {user} needs {further:#?}");
    }
}

#[test]
fn a_released_node_has_no_clock_that_a_test_can_stop() {
    let crates = compiled(&["--package", "agora-node"], "normal,build");
    let tokio = crates.iter().find(|line| line.starts_with("tokio v")).expect("the node uses tokio");
    assert!(!tokio.contains("test-util"), "{tokio}");
}
