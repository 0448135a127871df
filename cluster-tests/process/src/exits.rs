//! Unexpected exits of nodes, and messages of nodes that no fault explains.
//!
//! A node may stop when continuing could do harm, for example because its disk fails or its rows
//! are damaged. It must report the reason, and a fault must explain it. Every other exit is a
//! finding, even if a supervisor starts the node again, because clients hardly notice a bug that
//! stops a node for a second. Log lines that report a bug of the product are findings as well.

use std::{
    collections::{BTreeSet, VecDeque},
    fs::File,
    io::{BufRead, BufReader, Read, Seek, SeekFrom},
    path::Path,
    process::ExitStatus,
};

use agora_history::{Fault, Micros, NodeId};

/// Maximum number of last log lines that are reported with an exit.
const LINES_MAX: usize = 6;
/// Maximum length of a reported line, in characters.
const LINE_MAX: usize = 300;
/// Number of bytes at the end of the log in which the last lines are searched for.
const TAIL_BYTES: u64 = 64 << 10;
/// Maximum number of reported bugs per node.
const BUGS_MAX: usize = 5;
/// Maximum number of bytes read as one line. A longer line counts as two.
const LINE_BYTES_MAX: u64 = 1 << 20;
/// Time after which the effect of a failing disk may appear, in microseconds. It is longer than a
/// call may wait and be retried.
const REPORTED_LATE_US: u64 = 15_000_000;
/// Time that a leader waits for a successor when it transfers leadership, in microseconds, with
/// some tolerance.
const LEADERSHIP_TRANSFER_US: u64 = 5_000_000;

/// Prefix of the reason of an exit.
const REASON: &str = "agora: ";
/// Message of a node that panics.
pub const BUG: &str = "this node met a bug";
/// Log events that report a bug of the product, whatever fault there was.
const BUG_EVENTS: [&str; 6] = [
    "transaction_impossible",
    "entity_differs_from_rows",
    "outcomes_incomplete",
    "answer_of_wrong_type",
    "other_node_diverged",
    "nodes_diverged",
];
/// Log messages with the same meaning in releases whose events have no names.
const BUG_MESSAGES: [&str; 6] = [
    "apply refused a transaction: a decision was wrong",
    "an entity in memory disagreed with its rows",
    "apply gave another number of outcomes than the entry has transactions",
    "an answer of a wrong kind",
    "another node has another state; it must stop",
    "two nodes have different states: writes are stopped on both",
];
/// The reason of an exit of a node whose state differs from that of a majority.
const DIVERGED: &str = "this node is the odd one out";
/// Reasons that no disk fault explains.
const NEVER: [&str; 4] = [DIVERGED, "the HTTP server ended by itself", "cannot listen", "is in use by another process"];
/// Message of a leader that found no successor.
const NO_SUCCESSOR_SEEN: &str = "no successor was seen";
/// Message of an emptied first node to which a member has connected.
const SECOND_SHOP: &str = "it would be a second shop";
/// Message about a thread that waited for the disk, or was paused with its process.
const STUCK: &str = "has not moved for";
/// Words in reasons that damaged rows explain.
const OF_ROWS: [&str; 3] = ["rows", "fjall", ".jnl"];
/// Attacks that can cut a node off from others or keep them from responding.
const SILENCING: [&str; 15] =
    ["N1", "N2", "N3", "N4", "N5", "N6", "N7", "N8", "N9", "N10", "N11", "N12", "N13", "N14", "N16"];

/// A process that exited although it was neither stopped nor killed.
#[derive(Clone, Debug)]
pub struct Exit {
    pub node: NodeId,
    /// Time of its last log line on the run's clock.
    pub at: Micros,
    pub status: ExitStatus,
    /// Its last log lines.
    pub lines: Vec<String>,
}

impl Exit {
    /// Returns the reason that the node reported.
    fn reason(&self) -> Option<&str> {
        self.lines.iter().rev().find(|line| line.starts_with(REASON)).map(String::as_str)
    }
}

/// A log line that reports a bug, after the lines before it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BugReport {
    pub node: NodeId,
    pub lines: Vec<String>,
}

/// Returns a description of every exit that no fault explains. `voters` is the number of voting
/// members.
pub fn unexplained(exits: &[Exit], faults: &[Fault], voters: usize) -> Vec<String> {
    let unexplained = exits.iter().filter(|exit| !is_explained(exit, faults, voters)).map(|exit| {
        let why = exit.reason().map_or("it reports no reason", |_| "no fault explains it");
        format!(
            "node {} exited at {:.1} s ({}), and {why}: {}",
            exit.node,
            exit.at as f64 / 1e6,
            exit.status,
            exit.lines.join(" | ")
        )
    });
    unexplained.collect()
}

/// Returns a description of every reported bug.
pub fn describe_bugs(bug_reports: &[BugReport]) -> Vec<String> {
    bug_reports
        .iter()
        .map(|report| format!("node {} reported a bug: {}", report.node, report.lines.join(" | ")))
        .collect()
}

fn is_explained(exit: &Exit, faults: &[Fault], voters: usize) -> bool {
    // A node that stops for a reason exits with 1. Signals, panics and configuration errors are
    // different.
    let Some(reason) = exit.reason().filter(|_| exit.status.code() == Some(1)) else { return false };
    if NEVER.iter().any(|never| reason.contains(never)) {
        return false;
    }
    if reason.contains(NO_SUCCESSOR_SEEN) {
        return is_cut_from_majority(exit, faults, voters);
    }
    if reason.contains(SECOND_SHOP) {
        return faults.iter().any(|fault| fault.kind.contains("emptied") && is_meanwhile(fault, exit, "N19"));
    }
    let had_paused = |fault: &Fault| reason.contains(STUCK) && is_meanwhile(fault, exit, "N4");
    faults
        .iter()
        .any(|fault| is_meanwhile(fault, exit, "N8") || has_damaged_files(fault, exit, reason) || had_paused(fault))
}

/// Returns whether this attack hit the node at the time of the exit, or shortly before.
fn is_meanwhile(fault: &Fault, exit: &Exit, nemesis: &str) -> bool {
    let until = fault.until.unwrap_or(Micros::MAX).saturating_add(REPORTED_LATE_US);
    fault.hits(nemesis, exit.node) && fault.from <= exit.at && exit.at <= until
}

/// Returns whether bytes of this node were damaged before. The damage may be found at any time.
fn has_damaged_files(fault: &Fault, exit: &Exit, reason: &str) -> bool {
    let of_rows = || OF_ROWS.iter().any(|word| reason.contains(word));
    let spoils = |kind: &str| {
        let holed = (fault.nemesis == "N6" || kind.starts_with("N6 ")) && kind.contains("holed");
        let rotten_rows = fault.nemesis == "N10" && kind.contains("Rows");
        // A damaged log can be found whenever it is opened or read. A directory that was rolled
        // back has no damage.
        let rotten_log = fault.nemesis == "N10" && kind.ends_with("Log");
        rotten_log || ((holed || rotten_rows) && of_rows())
    };
    let hit = fault.hits("N10", exit.node) || fault.hits("N6", exit.node);
    hit && fault.from <= exit.at && fault.kind.split(" + ").any(spoils)
}

/// Returns whether the node was cut off from a majority while it transferred leadership.
fn is_cut_from_majority(exit: &Exit, faults: &[Fault], voters: usize) -> bool {
    let is_on = |fault: &&Fault| {
        let until = fault.until.unwrap_or(Micros::MAX).saturating_add(LEADERSHIP_TRANSFER_US);
        fault.from <= exit.at && exit.at <= until && SILENCING.iter().any(|nemesis| fault.is_of(nemesis))
    };
    let hit: BTreeSet<NodeId> =
        faults.iter().filter(is_on).flat_map(|fault| fault.targets.iter().map(|target| target.node)).collect();
    hit.contains(&exit.node) || voters.saturating_sub(hit.len()) <= voters / 2
}

/// Returns the last log lines since the process was started, including the last message of the
/// program itself, which may be followed by messages of its engine.
pub fn last_lines(log: &Path, since: u64) -> Vec<String> {
    let read = || -> std::io::Result<Vec<u8>> {
        let mut file = File::open(log)?;
        let from = file.metadata()?.len().saturating_sub(TAIL_BYTES).max(since);
        file.seek(SeekFrom::Start(from))?;
        let mut bytes = Vec::new();
        file.take(TAIL_BYTES).read_to_end(&mut bytes)?;
        Ok(bytes)
    };
    let bytes = read().unwrap_or_default();
    let text = String::from_utf8_lossy(&bytes);
    let lines: Vec<&str> = text.lines().filter(|line| !line.trim().is_empty()).collect();
    let (before, last) = lines.split_at(lines.len().saturating_sub(LINES_MAX));
    let has_reason = |line: &&&str| line.starts_with(REASON);
    let talked_over = before.iter().rfind(has_reason).filter(|_| !last.iter().any(|line| line.starts_with(REASON)));
    talked_over.into_iter().chain(last).map(|line| brief(line)).collect()
}

/// Returns the log lines that report a bug, since the node was created.
pub fn bug_reports(node: NodeId, log: &Path, since: u64) -> Vec<BugReport> {
    let mut found = Vec::new();
    let Ok(mut file) = File::open(log) else { return found };
    if file.seek(SeekFrom::Start(since)).is_err() {
        return found;
    }
    let mut lines = BufReader::new(file);
    let mut before: VecDeque<String> = VecDeque::new();
    let mut line = Vec::new();
    while found.len() < BUGS_MAX {
        line.clear();
        match lines.by_ref().take(LINE_BYTES_MAX).read_until(b'\n', &mut line) {
            Ok(0) | Err(_) => break,
            Ok(_) => {}
        }
        let text = String::from_utf8_lossy(&line);
        let mut messages = [BUG, DIVERGED].iter().chain(&BUG_EVENTS).chain(&BUG_MESSAGES);
        let is_mistake = messages.any(|message| text.contains(message));
        // A panic is followed by its backtrace.
        let is_kept = before.iter().any(|line| line.contains("panicked at")) && before.len() >= LINES_MAX - 1;
        if is_mistake {
            let mut lines: Vec<String> = before.drain(..).collect();
            lines.push(brief(&text));
            found.push(BugReport { node, lines });
        } else if text.contains("panicked at") {
            before.clear();
            before.push_back(brief(&text));
        } else if !is_kept {
            if before.len() == LINES_MAX - 1 {
                before.pop_front();
            }
            before.push_back(brief(&text));
        }
    }
    found
}

fn brief(line: &str) -> String {
    line.trim().chars().take(LINE_MAX).collect()
}

#[cfg(test)]
mod tests {
    use std::{collections::BTreeMap, fs, os::unix::process::ExitStatusExt, path::PathBuf};

    use agora_history::{Role, Target};

    use super::*;

    const LOG_FAILED: &str = "agora: node 2 must stop: log write failed: sync: Input/output error (os error 5); check the disk, then start the node again (if starting it again does not help, …)";
    const ROWS_ROT: &str = "agora: node 2 must stop: its rows are damaged: block of table 7 (if …)";
    const NO_SUCCESSOR: &str =
        "agora: node 2 must stop: leadership was handed to node 3, but no successor was seen in 3000 ms";

    /// An exit of node 2 with code 1 after 20 seconds.
    fn exit(reason: &str) -> Exit {
        let status = ExitStatus::from_raw(1 << 8);
        Exit { node: 2, at: 20_000_000, status, lines: vec!["before".to_owned(), reason.to_owned()] }
    }

    fn fault(nemesis: &str, kind: &str, nodes: &[NodeId], (from, until): (Micros, Micros)) -> Fault {
        Fault {
            nemesis: nemesis.to_owned(),
            kind: kind.to_owned(),
            from,
            until: Some(until),
            targets: nodes.iter().map(|node| Target { node: *node, role: Role::Follower }).collect(),
            hits: BTreeMap::new(),
            in_flight: 1,
            detail: String::new(),
        }
    }

    const JUST_BEFORE: (Micros, Micros) = (18_000_000, 19_000_000);
    const LONG_AGO: (Micros, Micros) = (1_000_000, 2_000_000);

    #[track_caller]
    fn finds(exit: Exit, faults: &[Fault], count: usize) {
        let found = unexplained(&[exit], faults, 3);
        assert_eq!(found.len(), count, "{found:?}");
    }

    #[test]
    fn a_disk_fault_explains_an_exit_that_names_it() {
        finds(exit(LOG_FAILED), &[], 1);
        finds(exit(LOG_FAILED), &[fault("N8", "fsync error once, Log", &[2], JUST_BEFORE)], 0);
        finds(exit(LOG_FAILED), &[fault("N8", "fsync error once, Log", &[2], LONG_AGO)], 1);
        finds(exit(LOG_FAILED), &[fault("N8", "fsync error once, Log", &[3], JUST_BEFORE)], 1);
        finds(exit(LOG_FAILED), &[fault("N8", "disk full", &[2], (21_000_000, 22_000_000))], 1);
        for kind in ["power loss of a follower", "kill of all", "leader isolated"] {
            for nemesis in ["N1", "N2", "N3", "N4", "N5", "N6", "N7", "N9", "N11", "N16", "N17"] {
                finds(exit(LOG_FAILED), &[fault(nemesis, kind, &[1, 2, 3], JUST_BEFORE)], 1);
            }
        }
    }

    #[test]
    fn damaged_files_explain_later_exits_that_name_them() {
        finds(exit(ROWS_ROT), &[fault("N10", "bit flipped, RowsTable", &[2], LONG_AGO)], 0);
        finds(exit(ROWS_ROT), &[fault("N10", "bit flipped, RowsTable", &[3], LONG_AGO)], 1);
        finds(exit(ROWS_ROT), &[fault("N10", "cut short, Snapshot", &[2], LONG_AGO)], 1);
        finds(exit(ROWS_ROT), &[fault("N10", "directory rolled back", &[2], LONG_AGO)], 1);
        finds(exit(LOG_FAILED), &[fault("N10", "bit flipped, RowsTable", &[2], LONG_AGO)], 1);
        finds(exit(LOG_FAILED), &[fault("N10", "sector zeroed, Log", &[2], LONG_AGO)], 0);
        let holed = "power loss of all, rows' journal holed on all";
        finds(exit(ROWS_ROT), &[fault("N6", holed, &[1, 2, 3], LONG_AGO)], 0);
        finds(exit(LOG_FAILED), &[fault("N6", holed, &[1, 2, 3], JUST_BEFORE)], 1);
        let both = format!("N6 {holed} + N15 clock jumps");
        finds(exit(ROWS_ROT), &[fault("N18", &both, &[1, 2, 3], LONG_AGO)], 0);
        finds(exit(ROWS_ROT), &[fault("N18", "N6 power loss of all + N15 holed", &[1, 2, 3], LONG_AGO)], 1);
    }

    #[test]
    fn in_a_combination_only_the_attack_on_the_own_disk_counts() {
        let both = |on_disk: NodeId| {
            let hits = [("N5".to_owned(), vec![2]), ("N8".to_owned(), vec![on_disk])].into();
            Fault { hits, ..fault("N18", "N5 kill of a follower + N8 disk full", &[2, 3], JUST_BEFORE) }
        };
        finds(exit(LOG_FAILED), &[both(2)], 0);
        finds(exit(LOG_FAILED), &[both(3)], 1);
    }

    #[test]
    fn a_missing_successor_is_explained_by_a_lost_majority() {
        finds(exit(NO_SUCCESSOR), &[], 1);
        finds(exit(NO_SUCCESSOR), &[fault("N1", "leader isolated", &[2], JUST_BEFORE)], 0);
        // The two other nodes form a majority with it.
        finds(exit(NO_SUCCESSOR), &[fault("N5", "kill of a follower", &[3], JUST_BEFORE)], 1);
        finds(exit(NO_SUCCESSOR), &[fault("N5", "kill of a majority", &[1, 3], JUST_BEFORE)], 0);
        finds(exit(NO_SUCCESSOR), &[fault("N5", "kill of a majority", &[1, 3], LONG_AGO)], 1);
        finds(exit(NO_SUCCESSOR), &[fault("N15", "clock jumps", &[2], JUST_BEFORE)], 1);
    }

    #[test]
    fn a_stalled_thread_is_explained_by_a_pause_or_a_disk() {
        let stuck =
            "agora: node 2 must stop: the log thread has not moved for 10000 ms with work waiting: check the disk";
        finds(exit(stuck), &[fault("N4", "the leader paused", &[2], JUST_BEFORE)], 0);
        finds(exit(stuck), &[fault("N8", "disk hung", &[2], JUST_BEFORE)], 0);
        finds(exit(stuck), &[fault("N4", "the leader paused", &[1], JUST_BEFORE)], 1);
        finds(exit(LOG_FAILED), &[fault("N4", "the leader paused", &[2], JUST_BEFORE)], 1);
    }

    #[test]
    fn no_fault_explains_a_panic_a_signal_or_a_diverged_state() {
        let all: Vec<Fault> = (1..=18)
            .map(|number| fault(&format!("N{number}"), "sector zeroed, Log", &[1, 2, 3], JUST_BEFORE))
            .collect();
        finds(exit(LOG_FAILED), &all, 0);
        for status in [6, 9, 11, 0, 2 << 8, 78 << 8, 101 << 8] {
            finds(Exit { status: ExitStatus::from_raw(status), ..exit(LOG_FAILED) }, &all, 1);
        }
        finds(Exit { lines: Vec::new(), ..exit("") }, &all, 1);
        finds(exit("agora: node 2 must stop: x differs: this node is the odd one out; remove its …"), &all, 1);
        finds(exit("agora: cannot listen on 198.18.0.2:8081: choose another"), &all, 1);
    }

    #[test]
    fn a_reason_is_found_before_later_messages_of_the_engine() {
        let dir = tempfile::tempdir().expect("a directory");
        let log = dir.path().join("log");
        let last = |lines: &[&str]| {
            std::fs::write(&log, lines.join("\n")).expect("written");
            last_lines(&log, 0)
        };
        let engine = ["RaftCore stopped"; 20];
        let last_of_engine = last(&[&["agora: old", LOG_FAILED][..], &engine[..]].concat());
        assert_eq!((last_of_engine.len(), last_of_engine[0].as_str()), (LINES_MAX + 1, &brief(LOG_FAILED)[..]));
        assert_eq!(last(&engine).len(), LINES_MAX);
        assert_eq!(last(&["agora: old", "x", LOG_FAILED]).last(), Some(&brief(LOG_FAILED)));
    }

    #[test]
    fn bugs_are_found_anywhere_in_a_log() {
        let dir = tempfile::tempdir().unwrap();
        let log = dir.path().join("log");
        let old = "agora: this node met a bug and stops, in an earlier life\n";
        let frames: String = (0..60).map(|frame| format!("  {frame}: a::b::c\n")).collect();
        let panic = format!("thread 'agora-apply' panicked at a.rs:1:2:\nindex out of bounds\n{frames}");
        let much: String = (0..2_000).map(|line| format!("{{\"message\":\"line {line}\"}}\n")).collect();
        fs::write(&log, format!("{old}{much}{panic}agora: {BUG} and stops\n{much}last\n")).unwrap();
        let since = old.len() as u64;
        let found = bug_reports(3, &log, since);
        assert_eq!(found.len(), 1, "{found:?}");
        let lines = found[0].lines.join(" | ");
        assert!(lines.starts_with("thread 'agora-apply' panicked at a.rs:1:2: | index out of bounds | "), "{lines}");
        assert!(lines.ends_with("agora: this node met a bug and stops"), "{lines}");
        assert!(describe_bugs(&found)[0].starts_with("node 3 reported a bug: "));
        assert_eq!(last_lines(&log, since).last().map(String::as_str), Some("last"));
        fs::write(&log, format!("{old}{much}")).unwrap();
        assert_eq!(bug_reports(3, &log, since), Vec::new());
        assert_eq!(last_lines(&log, fs::metadata(&log).unwrap().len()), Vec::<String>::new());
    }

    /// Reads all sources of the product below a folder.
    fn sources(dir: PathBuf, text: &mut String) {
        for entry in fs::read_dir(dir).unwrap().flatten() {
            let path = entry.path();
            if path.is_dir() {
                sources(path, text);
            } else if path.extension().is_some_and(|exit| exit == "rs") {
                text.push_str(&fs::read_to_string(path).unwrap());
            }
        }
    }

    #[test]
    fn the_product_contains_the_expected_messages() {
        let mut text = String::new();
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
        for part in
            ["node/src", "raft/src", "storage/src", "actors/src", "actors/media", "api/src", "api/base", "api/subjects"]
        {
            sources(root.join(part), &mut text);
        }
        for words in BUG_EVENTS.iter().chain(&NEVER).chain(&[BUG, NO_SUCCESSOR_SEEN, STUCK]) {
            assert!(text.contains(words), "the product no longer contains {words:?}: use its new message");
        }
    }
}
