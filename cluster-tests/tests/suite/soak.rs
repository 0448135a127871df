//! Promise: `agora bench soak` does all its work, checks the books after faults, and reports what
//! it has measured however it ends.

use std::{
    fs,
    path::Path,
    process::{Output, Stdio},
    time::Duration,
};

use agora_cluster_tests::{environment, turn::Turn};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;
use tokio::{
    io::{AsyncBufReadExt, AsyncReadExt, BufReader},
    process::{Child, Command},
    time::timeout,
};

use crate::BINARY;

const TIMEOUT: Duration = Duration::from_mins(5);
/// Length of a soak that only a failure ends, in seconds.
const DAYS: &str = "200000";

fn start(dir: &Path, words: &[&str]) -> Child {
    let mut command = Command::from(environment::command(BINARY));
    command.env("TMPDIR", dir);
    command.args(["bench", "soak", "--protections", "--rate", "4", "--skus", "5", "--connections", "8"]).args(words);
    command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped()).kill_on_drop(true).spawn().unwrap()
}

fn signal(pid: u32, signal: Signal) {
    kill_process(Pid::from_raw(pid.try_into().unwrap()).unwrap(), signal).unwrap();
}

/// Deletes a file that a node needs to open its rows. The node reads it only when it starts.
fn lose_rows(dir: &Path, node: u8) {
    let nodes = fs::read_dir(dir).unwrap().next().unwrap().unwrap().path();
    fs::remove_file(nodes.join(format!("data/n{node}/rows-1/version"))).unwrap();
}

/// Calls `act` with the line that announces a fault, the soak's process and its directory. The soak
/// must then fail. Returns its figures and its messages.
async fn ended_at_fault(number: usize, seconds: &str, act: impl FnOnce(&str, u32, &Path)) -> (String, String) {
    let dir = tempfile::tempdir().unwrap();
    let mut soak = start(dir.path(), &["--seconds", seconds, "--fault-every", "2"]);
    let mut progress = BufReader::new(soak.stderr.take().unwrap());
    let mut said = String::new();
    let run = async {
        while said.matches("\nfault ").count() < number {
            assert!(progress.read_line(&mut said).await.unwrap() > 0, "{said}");
        }
        act(said.lines().last().unwrap(), soak.id().unwrap(), dir.path());
        progress.read_to_string(&mut said).await.unwrap();
        soak.wait_with_output().await.unwrap()
    };

    let Output { status, stdout, .. } = timeout(TIMEOUT, run).await.expect("the soak does not end");
    assert!(!status.success(), "{said}");
    assert!(fs::read_dir(&dir).unwrap().any(|left| left.unwrap().path().join("n3.log").exists()), "{said}");
    (String::from_utf8(stdout).unwrap(), said)
}

#[tokio::test]
async fn a_soak_passes_with_faults_does_every_chore_and_plots_memory_and_disk() {
    let _turn = Turn::busy();
    let dir = tempfile::tempdir().unwrap();
    let plot = dir.path().join("soak.svg");
    let soak =
        start(dir.path(), &["--seconds", "12", "--fault-every", "4", "--json", "--plot", plot.to_str().unwrap()]);
    let output = timeout(TIMEOUT, soak.wait_with_output()).await.unwrap().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));

    let figures: Value = serde_json::from_slice(&output.stdout).unwrap();
    let remarks = figures["remarks"].as_array().unwrap();
    for chore in ["refunds", "imports", "reports", "backups", "faults"] {
        assert!(remarks.iter().any(|remark| remark[0] == chore && remark[1] != "0"), "{chore}: {remarks:?}");
    }
    let plot = fs::read_to_string(plot).unwrap();
    assert_eq!(plot.matches("class=\"line ").count(), 6, "a distribution, a rate, two latencies, memory and disk");
}

/// renaissance-benchmarks/renaissance#119, PragmaticFlow/NBomber#606: an interrupted run lost its
/// figures.
#[tokio::test]
async fn an_interrupted_soak_checks_the_books_after_kills_and_pauses() {
    let _turn = Turn::busy();
    let (figures, said) = ended_at_fault(6, DAYS, |_, soak, _| signal(soak, Signal::INT)).await;
    assert!(["killing", "pausing", "interrupted"].iter().all(|word| said.contains(word)), "{said}");
    assert!(figures.contains("agree with") && figures.contains("agree for"), "{figures}{said}");
}

/// scylladb/scylla-cluster-tests#4926: a crash during a fault passed. #10424: the faults ended, and
/// the load went on.
#[tokio::test]
async fn a_node_that_dies_beside_a_fault_ends_the_soak() {
    let _turn = Turn::busy();
    let kill_another_node = |announcement: &str, soak: u32, _: &Path| {
        let file = if announcement.contains("node 3") { "n2.toml" } else { "n3.toml" };
        let children = fs::read_to_string(format!("/proc/{soak}/task/{soak}/children")).unwrap();
        let has_file =
            |pid: &&str| fs::read_to_string(format!("/proc/{pid}/cmdline")).is_ok_and(|line| line.contains(file));
        signal(children.split_whitespace().find(has_file).unwrap().parse().unwrap(), Signal::KILL);
    };

    let (figures, said) = ended_at_fault(1, DAYS, kill_another_node).await;
    assert!(figures.contains("checkouts per second") && said.contains("(signal 9)"), "{figures}{said}");
}

#[tokio::test]
async fn a_node_that_loses_its_rows_in_a_crash_ends_the_soak() {
    let _turn = Turn::busy();
    let (_, said) = ended_at_fault(1, DAYS, |_, _, dir| (2..=3).for_each(|node| lose_rows(dir, node))).await;
    assert!(said.contains("has lost its rows"), "{said}");
}

#[tokio::test]
async fn rows_that_no_restart_has_opened_are_verified_at_the_end() {
    let _turn = Turn::busy();
    let (_, said) = ended_at_fault(1, "3", |_, _, dir| lose_rows(dir, 1)).await;
    assert!(said.contains("`agora verify` has failed on node 1"), "{said}");
}
