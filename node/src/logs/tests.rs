//! A panic, in a process of its own.

use std::{
    env, fs,
    io::{BufRead, BufReader},
    net::TcpListener,
    os::unix::process::ExitStatusExt,
    path::Path,
    process::Command,
};

use rustix::process::{Resource, Rlimit, Signal, setrlimit};
use serde_json::Value;

use crate::{
    config::Config,
    setup::init::{Plan, Secrets},
};

#[test]
fn a_panic_reaches_the_file_and_a_tracker_that_never_responds() {
    const VARIABLE: &str = "AGORA_TEST_PANIC_CONFIG";
    if let Ok(path) = env::var(VARIABLE) {
        setrlimit(Resource::Core, Rlimit { current: Some(0), maximum: Some(0) }).unwrap();
        super::start(&Config::load(Path::new(&path)).unwrap());
        crate::start::abort_on_panic();
        panic!("no account for buyer@example.com");
    }
    let (dir, tracker) = (tempfile::tempdir().unwrap(), TcpListener::bind("127.0.0.1:0").unwrap());
    let (mut plan, path) = (Plan::new(1), dir.path().join("n1.toml"));
    let dsn = format!("http://key@{}/7", tracker.local_addr().unwrap());
    plan.changed = vec![("errors", "dsn", dsn.into()), ("log", "dir", ".".into())];
    fs::write(&path, plan.drafts(&Secrets::fresh().unwrap()).unwrap()[0].render()).unwrap();
    let mut child = Command::new(env::current_exe().unwrap());
    let ended = child.arg("a_panic_reaches_the_file").env(VARIABLE, &path).env("RUST_BACKTRACE", "0").output().unwrap();
    assert_eq!(ended.status.signal(), Some(Signal::ABORT.as_raw()), "{ended:?}");
    tracker.set_nonblocking(true).unwrap();
    let last = BufReader::new(tracker.accept().unwrap().0).lines().map_while(Result::ok).last().unwrap();
    let report: Value = serde_json::from_str(&last).unwrap();
    assert!(report["level"] == "fatal" && report["extra"]["reason"] == "no account for ***", "{report}");
    assert!(report["culprit"].as_str().unwrap().starts_with(file!()), "{report}");
    assert!(fs::read_to_string(dir.path().join("agora-1.log")).unwrap().contains("no account for"));
}
