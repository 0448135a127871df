//! Tests of the leader's decisions.
//!
//! A cluster is one word for each member, from id 1: `v`oter, `j`oining, `r`eader or `s`tandby. Marks
//! follow: `-` is briefly silent, `x` long dead, `!` was silent when the others joined, and `@` has a
//! shared address. `l`, `h` and `p` lack the log, health and pictures. A digit is a member that it cannot reach.

use std::collections::BTreeSet;

use agora_api_base::{
    config::AbsenceLimits,
    kinds::{Awaited, JoinedNode, JoinsAs, Roster},
};
use agora_domain::time::Timestamp;

use super::plan::{MemberChange, SeenCluster, SeenMember};

fn ids(cluster: &str, is_wanted: impl Fn(&str) -> bool) -> BTreeSet<u64> {
    (1..).zip(cluster.split(' ')).filter(|(_, word)| is_wanted(word)).map(|(id, _)| id).collect()
}

fn members(cluster: &str) -> Vec<SeenMember> {
    let live = ids(cluster, |word| !word.contains(['-', 'x']));
    let lacks = [('l', Awaited::Log), ('h', Awaited::Health), ('p', Awaited::Pictures)];
    let member = |(id, word): (u64, &str)| {
        let is_reached = |to: &u64| live.contains(&id) && *to != id && !word.contains(&to.to_string());
        SeenMember {
            id,
            votes: word.starts_with('v'),
            peer_addr: if word.contains('@') { "shared".to_owned() } else { id.to_string() },
            silent_ms: (!live.contains(&id)).then_some(if word.contains('x') { u64::MAX } else { 90_000 }),
            reaches: live.iter().copied().filter(is_reached).collect(),
            lacks: lacks.into_iter().find(|(mark, _)| word.contains(*mark)).map(|(_, lack)| lack),
        }
    };
    (1..).zip(cluster.split(' ')).map(member).collect()
}

fn roster(cluster: &str) -> Roster {
    let readers = ids(cluster, |word| word.starts_with('r'));
    let node = |id| JoinedNode {
        id,
        ticket: String::new(),
        joins_as: if readers.contains(&id) { JoinsAs::Reader } else { JoinsAs::Voter },
        joined_at: Timestamp::clamped(0),
        joined_index: 0,
        replaces: ids(cluster, |word| word.contains('!')),
        waits_for: Some(Awaited::Contact),
    };
    let joined = ids(cluster, |word| word.starts_with(['j', 'r']));
    Roster { nodes: joined.into_iter().map(node).collect(), ..Roster::default() }
}

fn plan(members: &[SeenMember], roster: &Roster) -> (Roster, Option<MemberChange>) {
    SeenCluster { members, roster, limits: AbsenceLimits::default() }.plan()
}

/// `expected` is the change, or else what the last node waits for.
#[track_caller]
fn check(cluster: &str, expected: &str) {
    let (roster, change) = plan(&members(cluster), &roster(cluster));
    let awaited = roster.nodes.last().and_then(|node| node.waits_for).map(|awaited| format!("{awaited:?}"));
    assert_eq!(change.map(|change| format!("{change:?}")).or(awaited).unwrap_or_default(), expected);
}

/// rqlite/rqlite#1819, juju/juju#8699
#[test]
fn voters_grow_only_to_an_odd_number() {
    check("v j", "");
    check("v j j", "Voters({1, 2, 3})");
    check("v v j", "Voters({1, 2, 3})");
    check("v v v j", "");
    check("v v v j j j", "Voters({1, 2, 3, 4, 5})");
    check("v v v v v j j", "");
}

#[test]
fn nobody_votes_before_both_new_nodes_are_ready() {
    check("v j j-", "Contact");
    check("v j jl", "Log");
    check("v j jh", "Health");
    check("v j jp", "Pictures");
    check("v j j1", "Connections");
    check("v j3 j", "Connections");
    check("v j- j", "");
    check("v j34 j j", "Voters({1, 3, 4})");
}

/// hashicorp/raft-autopilot#55, Smana/cloud-native-ref#1787
#[test]
fn a_dead_voter_is_replaced_in_one_change() {
    check("v v vx! j", "Voters({1, 2, 4})");
    check("v v vx! jp", "Voters({1, 2, 4})");
    check("v v vx! jl", "Log");
    check("v v vx! jp2", "Connections");
    check("v v vx! r", "");
    check("v v v vx! j", "Voters({1, 2, 3})");
    check("v v v vx! vx! j", "Voters({1, 2, 3, 4, 6})");
}

/// hashicorp/raft-autopilot#2
#[test]
fn a_node_on_the_same_address_replaces_at_once() {
    check("v v v-@ j@", "Voters({1, 2, 4})");
    check("v v v v-@! vx! j@", "Voters({1, 2, 3, 5, 6})");
    check("v v v-@! j-@", "Contact");
    check("v j-@ j@", "Remove(2)");
    check("v sx@ j@", "");
}

/// scylladb/scylladb#22847
#[test]
fn a_voter_that_restarts_or_dies_later_keeps_its_vote() {
    check("v v v-! j j", "DeadVoter");
    check("v v vx j", "");

    let (after_return, _) = plan(&members("v v v j"), &roster("v v v! j"));
    assert_eq!(plan(&members("v v vx j"), &after_return), (after_return, None));
}

#[test]
fn a_node_that_only_the_leader_misses_is_not_dead() {
    for cluster in ["v v vx! j", "v v rx"] {
        let mut members = members(cluster);
        members[1].reaches.insert(3);
        assert_eq!(plan(&members, &roster(cluster)).1, None);
    }
}

/// rqlite/rqlite#728, hashicorp/raft-autopilot#17
#[test]
fn only_a_reader_is_removed_without_a_replacement() {
    check("v rx", "Remove(2)");
    check("v r-", "Contact");
    check("v v vx sx jx", "Contact");
    check("v jx! r", "");
    check("v jx! j", "Remove(2)");
}

/// k3s-io/k3s#2467
#[test]
fn a_restored_shop_forgets_who_had_joined() {
    let stored = Roster { nodes: roster("v j j").nodes, ..Roster::default().in_lineage(7) };
    assert!(plan(&members("v s s"), &stored.in_lineage(7)).1.is_some());
    assert_eq!(plan(&members("v s s"), &stored.in_lineage(8)).1, None);
}

/// rqlite/rqlite#1545
#[test]
fn every_cluster_of_five_keeps_the_invariants() {
    const WORDS: [&str; 10] = ["v", "v-!", "vx", "vx!", "j", "jx", "r", "rx", "s", "sx!"];
    for number in 0..10_000 {
        let cluster = format!("v {}", [1, 10, 100, 1_000].map(|place| WORDS[number / place % 10]).join(" "));
        let those = |words: &[&str]| ids(&cluster, |word| words.contains(&word));
        match plan(&members(&cluster), &roster(&cluster)).1 {
            Some(MemberChange::Voters(voters)) => {
                assert_eq!(voters.len() % 2, 1, "{cluster}");
                assert!(voters.is_superset(&those(&WORDS[..3])) && voters.is_subset(&those(&WORDS[..5])), "{cluster}");
            }
            Some(MemberChange::Remove(id)) => assert!(those(&["rx"]).contains(&id), "{cluster}"),
            None => {}
        }
    }
}
