//! A node as the process that an operator runs: signals, logs that cannot be written, few open files,
//! and commands whose reader leaves early.

use std::{
    fs::{self, File, Permissions},
    io::{BufRead, BufReader, ErrorKind, Write},
    net::TcpStream,
    os::{
        fd::OwnedFd,
        unix::{fs::PermissionsExt, net::UnixStream},
    },
    path::Path,
    process::Stdio,
};

use rustix::process::Signal;
use tokio::signal::unix::{SignalKind, signal};

use crate::machine::{Machine, Process, agora, command, free_ports, wait_for};

/// A pipe whose reader is closed.
fn closed_pipe() -> Stdio {
    let (reader, writer) = std::io::pipe().unwrap();
    drop(reader);
    writer.into()
}

/// A stream that is full, so that writes to it block, and its reader, which must be kept.
fn full_stream() -> (Stdio, UnixStream) {
    let (reader, mut writer) = UnixStream::pair().unwrap();
    writer.set_nonblocking(true).unwrap();
    let full = std::iter::repeat_with(|| writer.write(b"x")).find_map(Result::err).unwrap();
    assert_eq!(full.kind(), ErrorKind::WouldBlock);
    writer.set_nonblocking(false).unwrap();
    (OwnedFd::from(writer).into(), reader)
}

/// Gives the processes that are started from now on the default action for SIGHUP. They would
/// inherit that `nohup` has made this process ignore it, but they cannot inherit a handler.
pub fn stop_ignoring_sighup() {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_io().build().unwrap();
    let _entered = runtime.enter();
    // The handler stays installed for the life of the process.
    drop(signal(SignalKind::hangup()).unwrap());
}

#[test]
fn a_node_works_and_stops_in_order_when_its_logs_cannot_be_written() {
    let (stuck, _reader) = full_stream();
    let full_disk = File::options().write(true).open("/dev/full").unwrap();
    for (place, stderr) in [("full disk", full_disk.into()), ("closed pipe", closed_pipe()), ("stuck reader", stuck)] {
        let machine = Machine::new();
        let mut node = Process::start(machine.start(&[]).stderr(stderr));
        let client = machine.wait_ready(&mut node);
        assert_eq!(machine.create_sku(&client), Some(201), "{place}");
        assert_eq!(node.stop(Signal::TERM).code(), Some(0), "{place}");
    }
}

#[test]
fn idle_connections_leave_a_node_the_files_it_needs() {
    let machine = Machine::new();
    let mut node = Process::start(&mut machine.start(&["sh", "-c", "ulimit -n 128 && exec \"$0\" \"$@\""]));
    let client = machine.wait_ready(&mut node);
    let idle: Vec<TcpStream> = (0..300).map(|_| TcpStream::connect(&machine.http).unwrap()).collect();
    // The first write makes the store create a keyspace of several files, seconds later.
    let keyspaces = || {
        let entries = fs::read_dir(machine.rows().join("keyspaces")).unwrap();
        entries.filter(|entry| entry.as_ref().unwrap().path().join("current").exists()).count()
    };
    let before = keyspaces();
    assert_eq!(machine.create_sku(&client), Some(201));
    wait_for("the rows to be written", || {
        assert_eq!(node.0.try_wait().unwrap(), None, "the node ended:\n{}", machine.log());
        keyspaces() > before
    });
    drop(idle);
    assert_eq!(node.stop(Signal::TERM).code(), Some(0), "{}", machine.log());
    let log = machine.log();
    assert_eq!(log.matches("accepting fewer connections").count(), 1, "{log}");
    assert!(!log.contains("Too many open files"), "{log}");
}

#[test]
fn a_limit_without_room_for_a_node_is_one_line() {
    let machine = Machine::new();
    let mut node = Process::start(&mut machine.start(&["sh", "-c", "ulimit -n 40 && exec \"$0\" \"$@\""]));
    assert_eq!(node.wait().code(), Some(1));
    let log = machine.log();
    assert!(log.starts_with("agora: only 40 open files are allowed") && log.lines().count() == 1, "{log}");
}

#[test]
fn sighup_does_not_stop_a_service() {
    stop_ignoring_sighup();
    let machine = Machine::new();
    fs::set_permissions(&machine.config, Permissions::from_mode(0o644)).unwrap();
    let mut node = Process::start(&mut machine.start(&["setsid"]));
    let client = machine.wait_ready(&mut node);
    node.signal(Signal::HUP);
    wait_for("the signal to be reported", || machine.log().contains("configuration reloaded"));
    assert_eq!(machine.create_sku(&client), Some(201));
    assert_eq!(node.stop(Signal::TERM).code(), Some(0));
    assert!(machine.log().contains("everyone on this machine may read the secrets"), "{}", machine.log());
}

#[test]
fn a_node_stops_in_order_when_its_terminal_is_closed() {
    stop_ignoring_sighup();
    let machine = Machine::new();
    let mut script = command("script");
    script.args(["-qec", r#"exec "$NODE" start --config "$CONFIG" 2> "$LOG""#, "/dev/null"]);
    script.env("SHELL", "/bin/sh").env("NODE", env!("CARGO_BIN_EXE_agora"));
    script.env("CONFIG", &machine.config).env("LOG", machine.log_path()).stdout(Stdio::null());
    let mut terminal = Process::start(&mut script);
    machine.wait_ready(&mut terminal);
    terminal.stop(Signal::KILL);
    wait_for("the node to stop", || machine.log().contains("\"message\":\"stopped\""));
    assert!(machine.log().contains("\"why\":\"SIGHUP\""), "{}", machine.log());
}

#[test]
fn nohup_keeps_a_node_running() {
    let machine = Machine::new();
    let mut node = Process::start(&mut machine.start(&["nohup"]));
    machine.wait_ready(&mut node);
    node.signal(Signal::HUP);
    assert_eq!(node.stop(Signal::TERM).code(), Some(0));
    let log = machine.log();
    assert!(log.contains("\"why\":\"SIGTERM\"") && !log.contains("SIGHUP"), "{log}");
}

#[test]
fn a_readable_file_without_secrets_is_no_reason_for_a_warning() {
    let machine = Machine::new();
    let mut secrets = toml::Table::new();
    machine.edit(|config| {
        secrets = config.remove("keys").unwrap().as_table().unwrap().clone();
        config["backup"].as_table_mut().unwrap().remove("key").unwrap();
        // A node warns if the system allows fewer open files than its connections need.
        config["http"].as_table_mut().unwrap().insert("connections_max".to_owned(), 100.into());
    });
    fs::set_permissions(&machine.config, Permissions::from_mode(0o644)).unwrap();
    let mut command = machine.start(&[]);
    for (name, variable) in [("shop", "AGORA_SHOP_KEY"), ("admin", "AGORA_ADMIN_KEY"), ("peer", "AGORA_PEER_SECRET")] {
        command.env(variable, secrets[name].as_str().unwrap());
    }
    let mut node = Process::start(&mut command);
    machine.wait_ready(&mut node);
    assert_eq!(node.stop(Signal::TERM).code(), Some(0));
    assert!(!machine.log().contains("\"WARN\""), "{}", machine.log());
}

/// Runs a command whose standard output has no reader. It succeeds and reports nothing.
#[track_caller]
fn ends_quietly(words: &[&str]) {
    let output = agora(&[], words).stdout(closed_pipe()).output().unwrap();
    let stderr = String::from_utf8_lossy(&output.stderr);
    assert_eq!((output.status.code(), without_build_note(&stderr)), (Some(0), ""), "{words:?}");
}

/// Returns standard error without the first line of an unoptimised program.
fn without_build_note(stderr: &str) -> &str {
    let note = stderr.strip_prefix("note: this program is not optimised");
    note.and_then(|note| note.split_once('\n')).map_or(stderr, |(_, rest)| rest)
}

fn text(path: &Path) -> &str {
    path.to_str().unwrap()
}

#[test]
fn commands_complete_their_work_when_their_reader_leaves() {
    let dir = tempfile::tempdir().unwrap();
    ends_quietly(&["--help"]);
    ends_quietly(&["bench", "orders", "--help"]);
    ends_quietly(&["--version"]);
    for (name, more) in [("text", None), ("json", Some("--json"))] {
        let target = dir.path().join(name);
        ends_quietly(&["init", "--dir", text(&target)].into_iter().chain(more).collect::<Vec<_>>());
        assert!((1..=3).all(|id| fs::metadata(target.join(format!("n{id}.toml"))).unwrap().len() > 0));
    }
    let (data, port) = (dir.path().join("dev"), free_ports(2).to_string());
    ends_quietly(&["dev", "--nodes", "1", "--http-port", &port, "--data-dir", text(&data)]);
    assert!(fs::read_to_string(data.join("n1.log")).unwrap().contains("stopped"), "the node was not stopped in order");

    let machine = Machine::new();
    let config = text(&machine.config);
    let mut node = Process::start(&mut machine.start(&[]));
    machine.wait_ready(&mut node);
    ends_quietly(&["cluster", "status", "--config", config]);
    ends_quietly(&["cluster", "members", "--json", "--config", config]);
    ends_quietly(&["snapshot", "list", "--config", config]);
    let load = ["--orders", "5", "--connections", "1", "--skus", "2", "--accounts", "1", "--lines", "1"];
    ends_quietly(&[&["bench", "orders", "--json", "--config", config], &load[..]].concat());
    assert_eq!(node.stop(Signal::TERM).code(), Some(0));
    ends_quietly(&["verify", "--config", config]);
}

#[test]
fn an_orderly_stop_of_all_nodes_logs_no_error() {
    let dir = tempfile::tempdir().unwrap();
    let data = dir.path().join("data");
    let port = free_ports(6).to_string();
    let mut command = agora(&[], &["dev", "--json", "--http-port", &port, "--data-dir", text(&data)]);
    let mut dev = Process::start(command.stdout(Stdio::piped()).stderr(File::create(dir.path().join("log")).unwrap()));
    let mut ready = String::new();
    BufReader::new(dev.0.stdout.take().unwrap()).read_line(&mut ready).unwrap();
    assert!(ready.starts_with('{'), "{ready:?}\n{}", fs::read_to_string(dir.path().join("log")).unwrap());
    assert_eq!(dev.stop(Signal::INT).code(), Some(0));
    let log = fs::read_to_string(dir.path().join("log")).unwrap();
    assert_eq!(without_build_note(&log), "");
    assert_eq!(log.contains("not optimised"), env!("AGORA_OPT_LEVEL") == "0");
    for id in 1..=3 {
        let log = fs::read_to_string(data.join(format!("n{id}.log"))).unwrap();
        assert!(log.contains("stopped") && !log.contains("ERROR"), "{log}");
    }
}
