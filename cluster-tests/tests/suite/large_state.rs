//! Promise: a shop created by `agora bench fill` is like any other. Every node verifies against its
//! digest, the benchmark runs on a copy without changing it, and its nodes start with the data,
//! accept orders and still verify.

use std::{path::Path, process::Stdio, time::Duration};

use agora_cluster_tests::{
    cluster::{Killed, wait_exit},
    environment,
    turn::Turn,
};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;

use crate::BINARY;

const TIMEOUT: Duration = Duration::from_secs(60);

/// Runs a command and returns the JSON that it prints.
fn agora(words: &str, dir: &Path) -> Value {
    let place = dir.to_str().expect("a path");
    let mut command = environment::command(BINARY);
    command.args(words.split(' ').map(|word| word.replace("DIR", place))).stdin(Stdio::null());
    let output = command.output().expect("it runs");
    let printed = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{words}: {printed}");
    serde_json::from_slice(&output.stdout).unwrap_or_else(|error| panic!("{words}: {error}: {printed}"))
}

/// Verifies all nodes, whose results must be equal.
fn verified(dir: &Path) -> Value {
    let printed = [1, 2, 3].map(|id| agora(&format!("verify --json --config DIR/n{id}.toml"), dir));
    assert!(printed.iter().all(|one| one["ok"] == true && *one == printed[0]), "{printed:?}");
    printed[0].clone()
}

#[test]
fn a_filled_shop_can_be_used_like_any_other() {
    let _turn = Turn::busy();
    let root = tempfile::tempdir().expect("a directory");
    let dir = root.path().join("shop");
    let filled = agora("bench fill --dir DIR --skus 300 --accounts 20 --orders 700 --json", &dir);
    assert_eq!((&filled["skus"], &filled["orders"]), (&300.into(), &700.into()));
    let before = verified(&dir);

    for scenario in [
        "orders --distribution uniform",
        "pay --distribution zipf",
        "reads --consistency linearizable --what orders",
        "reads --what skus --skus 100",
    ] {
        let figures =
            agora(&format!("bench {scenario} --data DIR --connections 4 --seconds 1 --warmup 0 --json"), &dir);
        assert!(figures["errors"] == 0 && figures["per_second"].as_f64() > Some(0.0), "{scenario}: {figures}");
    }
    assert_eq!(verified(&dir), before, "the benchmark changed the original");

    // Starts the nodes with the original data, as an operator would.
    let start = |id| Killed::node(BINARY, &dir.join(format!("n{id}.toml")), &root.path().join(format!("n{id}.log")));
    let mut nodes = [1, 2, 3].map(start);
    let words = "bench orders --config DIR/n1.toml --skus 3 --accounts 2 --connections 2 --seconds 1 --warmup 0 --json";
    let figures = agora(words, &dir);
    assert!(figures["errors"] == 0 && figures["per_second"].as_f64() > Some(0.0), "{figures}");
    for node in &mut nodes {
        kill_process(Pid::from_child(&node.0), Signal::TERM).expect("a signal to an own child");
        assert!(wait_exit(&mut node.0, TIMEOUT).expect("it stops after SIGTERM").success());
    }
    // The nodes were not stopped at the same moment, so their indexes may differ.
    for id in [1, 2, 3] {
        let after = agora(&format!("verify --json --config DIR/n{id}.toml"), &dir);
        assert!(after["ok"] == true && after["rows"].as_u64() > before["rows"].as_u64(), "{after}");
    }
}
