//! The connections between the members.
//!
//! A connection that a peer opened does not show that the peer can be reached: a firewall or a
//! wrongly published port can block one direction only. So a member counts as reached only while it
//! responds to the pings of this node, and nodes report to each other which members they reach. A
//! leader that a majority cannot reach still replicates to all of them, but they cannot forward
//! requests to it, so another voter should lead.

use std::collections::{BTreeMap, BTreeSet};

use crate::broken_link::BrokenLink;

/// Age of a member's last response above which the status shows it as unreachable, in milliseconds.
/// A stopped node is shown within a second, and a short stall of some hundred milliseconds is not.
const SHOWN_MS: u64 = 900;
/// The longer limit for a member whose last ping has not failed, in milliseconds: an idle node pings less often.
const SILENT_SHOWN_MS: u64 = 1_350;
/// Age of a member's last response or report above which it no longer counts, in milliseconds.
pub(crate) const LOST_MS: u64 = 2_000;
/// Time within which a member must respond for the first time, in milliseconds: the nodes of a
/// cluster are started one after the other.
const FIRST_ANSWER_MS: u64 = 10_000;

/// The configurations of voters in effect: two during a membership change, which both need a
/// majority.
pub(crate) type VoterSets = [BTreeSet<u64>];

/// The known connections between the members.
#[derive(Debug)]
pub(crate) struct Reach {
    own: u64,
    peers: BTreeMap<u64, Contact>,
}

#[derive(Debug)]
struct Contact {
    known_since_ms: u64,
    answered_ms: Option<u64>,
    /// Why the last ping failed; empty if it succeeded.
    failure: String,
    /// The members that it reaches, and when it reported them. `None` for a release that does not
    /// report them.
    reaches: Option<(u64, BTreeSet<u64>)>,
    /// The members that this node reaches and it does not, each with the time of the first such report.
    misses: BTreeMap<u64, u64>,
    /// Time of its last ping to this node.
    pinged_ms: Option<u64>,
}

/// A change that an operator should see in the log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ReachChange {
    Lost(u64),
    Recovered(u64),
    QuorumLost,
    QuorumRecovered,
}

/// The last logged state, so that every change is logged once.
#[derive(Debug, Default)]
pub(crate) struct Logged {
    lost: BTreeSet<u64>,
    has_no_quorum: bool,
}

fn has_majority(voters: &VoterSets, counts: impl Fn(u64) -> bool) -> bool {
    voters.iter().all(|config| config.iter().filter(|voter| counts(**voter)).count() > config.len() / 2)
}

impl Contact {
    fn new(now_ms: u64) -> Contact {
        Contact {
            known_since_ms: now_ms,
            answered_ms: None,
            failure: String::new(),
            reaches: None,
            misses: BTreeMap::new(),
            pinged_ms: None,
        }
    }

    fn is_lost(&self, now_ms: u64) -> bool {
        match self.answered_ms {
            Some(at_ms) => now_ms.saturating_sub(at_ms) > LOST_MS,
            None => now_ms.saturating_sub(self.known_since_ms) > FIRST_ANSWER_MS,
        }
    }
}

impl Reach {
    pub(crate) fn new(own: u64) -> Reach {
        Reach { own, peers: BTreeMap::new() }
    }

    /// Updates the peers after a membership change.
    pub(crate) fn set_peers(&mut self, peers: &[u64], now_ms: u64) {
        self.peers.retain(|node, _| peers.contains(node));
        for peer in peers {
            self.contact(*peer, now_ms);
        }
    }

    fn contact(&mut self, node: u64, now_ms: u64) -> &mut Contact {
        self.peers.entry(node).or_insert_with(|| Contact::new(now_ms))
    }

    /// Records the response to a ping of this node.
    pub(crate) fn answered(&mut self, node: u64, now_ms: u64) {
        let contact = self.contact(node, now_ms);
        contact.answered_ms = Some(now_ms);
        contact.failure.clear();
    }

    /// Records why a ping of this node failed.
    pub(crate) fn failed(&mut self, node: u64, now_ms: u64, why: String) {
        self.contact(node, now_ms).failure = why;
    }

    /// Records which members a peer reaches.
    pub(crate) fn reported(&mut self, node: u64, now_ms: u64, reaches: impl IntoIterator<Item = u64>) {
        let known: BTreeSet<u64> = self.peers.keys().copied().chain([self.own]).collect();
        let reaches: BTreeSet<u64> = reaches.into_iter().filter(|peer| known.contains(peer)).collect();
        let missed = self.reached(now_ms).into_iter().filter(|peer| !reaches.contains(peer));

        let contact = self.contact(node, now_ms);
        contact.misses = missed.map(|peer| (peer, contact.misses.get(&peer).copied().unwrap_or(now_ms))).collect();
        contact.reaches = Some((now_ms, reaches));
    }

    pub(crate) fn pinged_by(&mut self, node: u64, now_ms: u64) {
        if let Some(contact) = self.peers.get_mut(&node) {
            contact.pinged_ms = Some(now_ms);
        }
    }

    /// Whether a ping has just arrived in either direction, so that the member is running.
    pub(crate) fn has_contact(&self, node: u64, now_ms: u64) -> bool {
        let last_ms = self.peers.get(&node).and_then(|contact| contact.answered_ms.max(contact.pinged_ms));
        node == self.own || last_ms.is_some_and(|at_ms| now_ms.saturating_sub(at_ms) <= self.shown_ms(node))
    }

    /// Returns the connections that a member has lacked for longer than it takes to find a started node.
    pub(crate) fn broken_from(&self, from: u64, now_ms: u64) -> Vec<BrokenLink> {
        let Some(Contact { reaches: Some((at_ms, _)), misses, .. }) = self.peers.get(&from) else { return Vec::new() };
        let is_recent = now_ms.saturating_sub(*at_ms) <= LOST_MS;
        let lasting = misses.iter().filter(|(_, since_ms)| is_recent && at_ms.saturating_sub(**since_ms) > SHOWN_MS);
        lasting.map(|(to, _)| BrokenLink { from, to: *to }).collect()
    }

    /// Returns the milliseconds since a member last responded; `None` if it never did.
    pub(crate) fn age_ms(&self, node: u64, now_ms: u64) -> Option<u64> {
        if node == self.own {
            return Some(0);
        }
        self.peers.get(&node)?.answered_ms.map(|at_ms| now_ms.saturating_sub(at_ms))
    }

    /// Whether the status shows a member as reachable.
    pub(crate) fn is_shown(&self, node: u64, now_ms: u64) -> bool {
        self.age_ms(node, now_ms).is_some_and(|age_ms| age_ms <= self.shown_ms(node))
    }

    fn shown_ms(&self, node: u64) -> u64 {
        if self.failure(node).is_empty() { SILENT_SHOWN_MS } else { SHOWN_MS }
    }

    /// Returns why the last ping to a member failed; empty if it succeeded.
    pub(crate) fn failure(&self, node: u64) -> &str {
        self.peers.get(&node).map_or("", |contact| &contact.failure)
    }

    /// Returns the members that this node reaches, including itself.
    pub(crate) fn reached(&self, now_ms: u64) -> Vec<u64> {
        let peers = self.peers.keys().copied().filter(|peer| self.reaches(self.own, *peer, now_ms) == Some(true));
        peers.chain([self.own]).collect()
    }

    /// Whether one member reaches another; `None` if nothing recent is known.
    pub(crate) fn reaches(&self, from: u64, to: u64, now_ms: u64) -> Option<bool> {
        if from == to {
            return Some(true);
        }
        if from == self.own {
            return Some(self.age_ms(to, now_ms).is_some_and(|age_ms| age_ms <= LOST_MS));
        }
        let (at_ms, reaches) = self.peers.get(&from)?.reaches.as_ref()?;
        (now_ms.saturating_sub(*at_ms) <= LOST_MS).then(|| reaches.contains(&to))
    }

    /// Whether a majority reaches a node and it reaches a majority. `unknown` is assumed where
    /// nothing recent is known.
    fn connects_majority(&self, voters: &VoterSets, node: u64, unknown: bool, now_ms: u64) -> bool {
        has_majority(voters, |voter| self.reaches(voter, node, now_ms).unwrap_or(unknown))
            && has_majority(voters, |voter| self.reaches(node, voter, now_ms).unwrap_or(unknown))
    }

    /// Whether a node may lead, as far as is known.
    pub(crate) fn may_lead(&self, voters: &VoterSets, node: u64, now_ms: u64) -> bool {
        self.connects_majority(voters, node, true, now_ms)
    }

    /// Whether a majority cannot reach this node while another voter certainly could lead. Without
    /// such a voter, a leader that only some can reach is better than none.
    pub(crate) fn is_misplaced(&self, voters: &VoterSets, now_ms: u64) -> bool {
        let others = || voters.iter().flatten().filter(|voter| **voter != self.own);
        !self.may_lead(voters, self.own, now_ms)
            && others().any(|voter| self.connects_majority(voters, *voter, false, now_ms))
    }

    /// Compares the members with the last logged state, and returns the changes to log.
    pub(crate) fn changes(&self, logged: &mut Logged, voters: &VoterSets, now_ms: u64) -> Vec<ReachChange> {
        let lost: BTreeSet<u64> =
            self.peers.iter().filter(|(_, contact)| contact.is_lost(now_ms)).map(|(node, _)| *node).collect();
        // A removed member is neither lost nor recovered.
        logged.lost.retain(|node| self.peers.contains_key(node));
        let mut changes: Vec<ReachChange> =
            lost.difference(&logged.lost).map(|node| ReachChange::Lost(*node)).collect();
        changes.extend(logged.lost.difference(&lost).map(|node| ReachChange::Recovered(*node)));
        let has_no_quorum = !has_majority(voters, |voter| !lost.contains(&voter));
        if has_no_quorum != logged.has_no_quorum {
            changes.push(if has_no_quorum { ReachChange::QuorumLost } else { ReachChange::QuorumRecovered });
        }
        *logged = Logged { lost, has_no_quorum };
        changes
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn voters(count: u64) -> [BTreeSet<u64>; 1] {
        [(1..=count).collect()]
    }

    /// Returns the state of node 1 of `count` at 10 s, if it reaches all others and they send these
    /// reports.
    fn as_reported(count: u64, reports: &[(u64, &[u64])]) -> Reach {
        let mut reach = Reach::new(1);
        reach.set_peers(&(2..=count).collect::<Vec<_>>(), 0);
        (2..=count).for_each(|node| reach.answered(node, 10_000));
        for (node, reaches) in reports {
            reach.reported(*node, 10_000, reaches.iter().copied());
        }
        reach
    }

    #[track_caller]
    fn check_misplaced(count: u64, reports: &[(u64, &[u64])], expected: bool) {
        assert_eq!(as_reported(count, reports).is_misplaced(&voters(count), 10_000), expected);
    }

    #[test]
    fn leadership_belongs_elsewhere_only_if_a_majority_cannot_reach_the_node_and_another_can_lead() {
        check_misplaced(3, &[(2, &[2, 3]), (3, &[2, 3])], true);
        check_misplaced(3, &[(2, &[2, 3]), (3, &[1, 2, 3])], false);
        check_misplaced(5, &[(2, &[2, 3, 4]), (3, &[2, 3, 4]), (4, &[2, 3, 4]), (5, &[1, 5])], true);
        // No other node can lead: nodes 2 and 3 do not reach each other, or there are only two
        // nodes.
        check_misplaced(3, &[(2, &[2]), (3, &[3])], false);
        check_misplaced(2, &[(2, &[2])], false);
        // Earlier releases do not report which members they reach.
        check_misplaced(3, &[], false);
        check_misplaced(3, &[(2, &[2, 3])], false);
        check_misplaced(1, &[], false);
    }

    #[test]
    fn a_link_is_broken_only_while_reports_keep_lacking_it() {
        let mut reach = as_reported(3, &[(2, &[2, 3])]);
        assert_eq!(reach.broken_from(2, 11_000), []);

        reach.reported(2, 11_000, [2, 3]);
        assert_eq!(reach.broken_from(2, 11_000), [BrokenLink { from: 2, to: 1 }]);
        assert_eq!(reach.broken_from(2, 11_001 + LOST_MS), []);
    }

    #[test]
    fn old_reports_do_not_count() {
        let reach = as_reported(3, &[(2, &[2, 3]), (3, &[2, 3])]);
        assert!(reach.is_misplaced(&voters(3), 10_000 + LOST_MS));
        assert!(!reach.is_misplaced(&voters(3), 10_001 + LOST_MS));
        assert_eq!(reach.reached(10_000 + LOST_MS), [2, 3, 1]);
        assert_eq!(reach.reached(10_001 + LOST_MS), [1]);
    }

    #[test]
    fn during_a_membership_change_both_configurations_need_a_majority() {
        let reach = as_reported(4, &[(2, &[1, 2, 3, 4]), (3, &[2, 3, 4]), (4, &[2, 3, 4])]);
        assert!(reach.may_lead(&[BTreeSet::from([1, 2, 3])], 1, 10_000));
        assert!(!reach.may_lead(&[BTreeSet::from([1, 2, 3]), BTreeSet::from([1, 3, 4])], 1, 10_000));
    }

    #[test]
    fn every_change_is_logged_once() {
        let (mut reach, mut logged) = (Reach::new(1), Logged::default());
        reach.set_peers(&[2, 3], 0);
        let mut changes = |reach: &Reach, now_ms| reach.changes(&mut logged, &voters(3), now_ms);
        assert_eq!(changes(&reach, FIRST_ANSWER_MS), [], "the others may still be starting");
        assert_eq!(
            changes(&reach, FIRST_ANSWER_MS + 1),
            [ReachChange::Lost(2), ReachChange::Lost(3), ReachChange::QuorumLost],
            "nobody ever answered"
        );
        reach.answered(2, 11_000);
        reach.answered(3, 11_000);
        assert_eq!(
            changes(&reach, 11_000),
            [ReachChange::Recovered(2), ReachChange::Recovered(3), ReachChange::QuorumRecovered]
        );
        reach.answered(2, 13_001);
        assert_eq!(changes(&reach, 13_001), [ReachChange::Lost(3)]);
        assert_eq!(changes(&reach, 13_002), []);
        assert_eq!(changes(&reach, 15_002), [ReachChange::Lost(2), ReachChange::QuorumLost]);
        reach.set_peers(&[2], 15_003);
        reach.answered(2, 15_003);
        assert_eq!(changes(&reach, 15_003), [ReachChange::Recovered(2), ReachChange::QuorumRecovered]);
    }
}
