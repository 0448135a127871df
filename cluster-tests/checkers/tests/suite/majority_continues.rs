//! C10 of a cluster that lost one node or a minority: the remaining majority must continue.

use std::collections::BTreeMap;

use agora_checkers::{Finding, c10_majority, c10_recovery};
use agora_history::{Answer, Call, Fault, NodeId, Op, Reply, Role, RunData, Target};

const MS: u64 = 1_000;

fn call(op: u64, node: NodeId, from_ms: u64, to_ms: u64, reply: Reply) -> Call {
    Call {
        op,
        attempt: 0,
        client: op as u32,
        node,
        invoked: from_ms * MS,
        returned: to_ms * MS,
        key: Some(format!("key-{op}")),
        trace: format!("{op:032x}"),
        level: None,
        min_index: None,
        request: Op::AdjustWallet { account: "usr_1".to_owned(), amount: 1 },
        reply,
        index: None,
        staleness_ms: None,
        leader: None,
        replayed: false,
        body_hash: None,
        api_key: None,
    }
}

fn fault(nemesis: &str, kind: &str, from_ms: u64, until_ms: u64, nodes: &[NodeId]) -> Fault {
    let role = |node: &NodeId| if *node == 1 { Role::Leader } else { Role::Follower };
    Fault {
        nemesis: nemesis.to_owned(),
        kind: kind.to_owned(),
        from: from_ms * MS,
        until: Some(until_ms * MS),
        targets: nodes.iter().map(|node| Target { node: *node, role: role(node) }).collect(),
        hits: BTreeMap::new(),
        in_flight: 4,
        detail: String::new(),
    }
}

fn yes() -> Reply {
    Reply::Yes { status: 200, answer: Answer::Ledger { debits: 0, credits: 0 } }
}

/// A fault begins after one second and ends after eight. Clients send ten writes per second to
/// these nodes and abandon each after half a second. The first one succeeds after `silence_ms`.
fn silent(nodes: u64, fault: Fault, nodes_in_use: &[NodeId], silence_ms: u64) -> RunData {
    let mut data = RunData::default();
    data.run.nodes = (1..=nodes).collect();
    data.faults.push(fault);
    data.finals.first_write_after_heal = Some(MS);
    for op in 0..160 {
        let at = op * 100;
        let node = nodes_in_use[op as usize % nodes_in_use.len()];
        let is_served = at < 1_000 || at >= 1_000 + silence_ms;
        let (took, reply) = if is_served { (1, yes()) } else { (500, no_leader()) };
        data.calls.push(call(op, node, at, at + took, reply));
    }
    data
}

fn no_leader() -> Reply {
    Reply::NotDone { status: 503, code: "NO_LEADER".to_owned() }
}

fn findings(data: &RunData) -> Vec<Finding> {
    c10_recovery::check(data).findings
}

#[track_caller]
fn rejected(data: &RunData) {
    let found = findings(data);
    assert!(found.len() == 1 && found[0].what.contains("limit 5000 ms"), "{found:?}");
}

#[track_caller]
fn passes(data: &RunData) {
    assert_eq!(findings(data), vec![]);
}

/// Attacks on the leader, each with the size of the cluster.
fn attacks_on_the_leader() -> Vec<(u64, Fault)> {
    [
        (3, "N1", "leader isolated", &[1][..]),
        (5, "N1", "minority with the leader cut off", &[1, 4]),
        (3, "N2", "hears and is not heard", &[1]),
        (3, "N2", "is heard and does not hear", &[1]),
        (3, "N2", "bridge: two do not see each other", &[1, 3]),
        (3, "N3", "black hole", &[1]),
        (3, "N4", "the leader paused for 10.0 election timeouts", &[1]),
        (3, "N6", "power loss of the leader", &[1]),
        (3, "N7", "death at fsync 3 under load", &[1]),
        (3, "N8", "disk hung", &[1]),
        (3, "N9", "power loss of the leader and back at once", &[1]),
    ]
    .into_iter()
    .map(|(nodes, nemesis, kind, hit)| (nodes, fault(nemesis, kind, 1_000, 9_000, hit)))
    .collect()
}

#[test]
fn a_majority_must_replace_the_leader() {
    for (nodes, fault) in attacks_on_the_leader() {
        let others: Vec<NodeId> =
            (1..=nodes).filter(|node| fault.targets.iter().all(|target| target.node != *node)).collect();
        // Writes succeed only after the fault is healed.
        rejected(&silent(nodes, fault.clone(), &others, 8_000));
        rejected(&silent(nodes, fault.clone(), &others, 5_200));
        passes(&silent(nodes, fault.clone(), &others, 4_800));
        // The leader never returns, and no other node is elected.
        let mut for_good = silent(nodes, Fault { until: None, ..fault.clone() }, &others, 100_000);
        for_good.finals.first_write_after_heal = Some(MS);
        rejected(&for_good);
        // The limit also holds for faults that are healed soon.
        rejected(&silent(nodes, Fault { until: Some(4_000 * MS), ..fault }, &others, 6_000));
    }
}

#[test]
fn a_majority_must_not_wait_for_a_follower() {
    let follower = fault("N1", "follower isolated", 1_000, 9_000, &[3]);
    rejected(&silent(3, follower.clone(), &[1, 2], 8_000));
    passes(&silent(3, follower, &[1, 2], 1_000));
}

#[test]
fn clients_of_the_isolated_node_may_wait() {
    for (nodes, fault) in attacks_on_the_leader() {
        let away: Vec<NodeId> = fault.targets.iter().map(|target| target.node).collect();
        passes(&silent(nodes, fault, &away, 8_000));
    }
    // A single lost write is no silence.
    let isolated = fault("N1", "leader isolated", 1_000, 9_000, &[1]);
    let mut one = silent(3, isolated, &[1], 8_000);
    one.calls.push(call(900, 2, 1_500, 8_500, Reply::Unknown { status: None, why: "no response".to_owned() }));
    passes(&one);
}

#[test]
fn without_a_whole_majority_nothing_is_required() {
    for (nemesis, kind, hit) in [
        ("N1", "everyone alone", &[1, 2, 3][..]),
        ("N3", "loss of 50 %", &[1]),
        ("N3", "flapping", &[1]),
        ("N4", "a majority paused for 10.0 election timeouts", &[1, 2]),
        ("N6", "power loss of all", &[1, 2, 3]),
        ("N10", "bit flipped, Log", &[1]),
        ("N18", "N1 leader isolated + N8 disk full", &[1]),
    ] {
        passes(&silent(3, fault(nemesis, kind, 1_000, 9_000, hit), &[2, 3], 8_000));
    }
    // A cluster of two nodes has no minority.
    passes(&silent(2, fault("N1", "leader isolated", 1_000, 9_000, &[1]), &[2], 8_000));
}

#[test]
fn other_faults_may_stop_the_majority() {
    let isolated = || fault("N1", "leader isolated", 1_000, 9_000, &[1]);
    let with = |other: Fault| {
        let mut data = silent(3, isolated(), &[2, 3], 8_000);
        data.faults.push(other);
        data
    };
    // The other fault is still open.
    passes(&with(fault("N15", "clock jumps", 500, 3_000, &[2])));
    rejected(&with(fault("N15", "clock jumps", 500, 900, &[2])));
    // A node stops when it finds damage in a table, which may happen at any time. Other files are
    // only read at the start.
    passes(&with(fault("N10", "sector zeroed, RowsTable", 100, 900, &[2])));
    rejected(&with(fault("N10", "sector zeroed, RowsTable", 100, 900, &[1])));
    rejected(&with(fault("N10", "sector zeroed, RowsJournal", 100, 900, &[2])));
    // Time after the beginning of the next fault belongs to that one.
    passes(&with(fault("N15", "clock jumps", 3_000, 4_000, &[2])));
}

#[test]
fn majority_continues_depends_on_the_kind_and_the_targets() {
    assert!(c10_majority::majority_continues("N5", "kill of a follower", 1));
    assert!(!c10_majority::majority_continues("N5", "kill of a majority", 2));
    assert!(!c10_majority::majority_continues("N12", "a node joins while one is cut off", 1));
}
