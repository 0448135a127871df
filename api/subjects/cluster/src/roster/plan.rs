//! Decides the next membership change from what the leader observes. It has no clock and no I/O.
//!
//! Invariants:
//!
//! - Every change of voters ends with an odd number of them.
//! - Only a node that has joined for a vote gets one.
//! - No member is removed while any other reaches it, and a standby is never removed.

use std::collections::BTreeSet;

use agora_api_base::{
    config::AbsenceLimits,
    kinds::{Awaited, JoinedNode, JoinsAs, Roster},
};

/// Number of voters beyond which a cluster does not grow by itself, because each slows the leader.
const VOTERS_MAX: usize = 5;

/// A member as the leader sees it.
#[derive(Clone, Debug)]
pub struct SeenMember {
    pub id: u64,
    pub votes: bool,
    pub peer_addr: String,
    /// Time for which this leader has watched it being silent; `None` while it responds.
    pub silent_ms: Option<u64>,
    /// The other members that it reaches.
    pub reaches: BTreeSet<u64>,
    /// The first of log, health and pictures that it lacks.
    pub lacks: Option<Awaited>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum MemberChange {
    /// Makes these the voters in one change, and removes the other voters.
    Voters(BTreeSet<u64>),
    /// Removes a member without a vote.
    Remove(u64),
}

pub struct SeenCluster<'a> {
    pub members: &'a [SeenMember],
    pub roster: &'a Roster,
    pub limits: AbsenceLimits,
}

type Joiner<'a> = (&'a JoinedNode, &'a SeenMember);

impl SeenMember {
    fn is_linked_with(&self, other: &Self) -> bool {
        self.id == other.id || self.reaches.contains(&other.id) && other.reaches.contains(&self.id)
    }

    fn has_address_of(&self, other: &Self) -> bool {
        self.silent_ms.is_none() && self.peer_addr == other.peer_addr
    }
}

impl SeenCluster<'_> {
    /// Returns the roster with the progress of each join, and the next change.
    pub fn plan(&self) -> (Roster, Option<MemberChange>) {
        let voters = self.after_replacement().or_else(|| self.after_growth());

        let mut roster = self.roster.clone();
        for node in &mut roster.nodes {
            let Some(member) = self.member(node.id) else { continue };
            let is_promoted = voters.as_ref().is_some_and(|voters| voters.contains(&node.id));
            if node.waits_for.is_some() {
                node.waits_for = self.awaited((node, member), is_promoted);
            }
            node.replaces.retain(|id| self.member(*id).is_some_and(|other| other.silent_ms.is_some()));
        }

        (roster, voters.map(MemberChange::Voters).or_else(|| self.abandoned().map(MemberChange::Remove)))
    }

    pub fn voter_ids(&self) -> BTreeSet<u64> {
        self.voters().map(|voter| voter.id).collect()
    }

    /// This does not wait for pictures: the search for a lost one ends only when all voters respond.
    fn after_replacement(&self) -> Option<BTreeSet<u64>> {
        let mut fit = self.candidates().filter(|(_, new)| matches!(self.obstacle(new), None | Some(Awaited::Pictures)));
        fit.find_map(|(node, new)| {
            let replaceable = self.voters().filter(|voter| self.may_replace((node, new), voter));
            let dead = replaceable.max_by_key(|voter| new.has_address_of(voter))?;

            let mut voters = self.voter_ids();
            voters.remove(&dead.id);
            if voters.len().is_multiple_of(2) {
                voters.insert(new.id);
            }
            Some(voters)
        })
    }

    fn after_growth(&self) -> Option<BTreeSet<u64>> {
        let mut voters = self.voter_ids();
        if voters.len().is_multiple_of(2) {
            voters.insert(self.ready().next()?.id);
            return Some(voters);
        }

        let mut pairs = self.ready().flat_map(|one| self.ready().map(move |other| (one, other)));
        let (one, other) = pairs.find(|(one, other)| one.id != other.id && one.is_linked_with(other))?;
        voters.extend([one.id, other.id]);
        (voters.len() <= VOTERS_MAX).then_some(voters)
    }

    /// Returns a reader that has stayed away, or a joined learner whose place another has taken.
    fn abandoned(&self) -> Option<u64> {
        let is_abandoned = |(node, old): &Joiner<'_>| {
            let is_absent = node.joins_as == JoinsAs::Reader && self.is_dead(old, self.limits.reader_ms);
            let has_lost_address = self.is_dead(old, 0) && self.learners().any(|(_, new)| new.has_address_of(old));
            let is_replaced = self.candidates().any(|new| self.obstacle(new.1).is_none() && self.may_replace(new, old));
            is_absent || has_lost_address || is_replaced
        };
        self.learners().find(is_abandoned).map(|(node, _)| node.id)
    }

    fn awaited(&self, (node, member): Joiner<'_>, is_promoted: bool) -> Option<Awaited> {
        let obstacle = self.obstacle(member);
        if obstacle.is_some() || member.votes || node.joins_as == JoinsAs::Reader {
            obstacle
        } else if is_promoted {
            Some(Awaited::Promotion)
        } else if self.awaits_dead_voter(node) {
            Some(Awaited::DeadVoter)
        } else {
            self.ready().any(|other| !other.is_linked_with(member)).then_some(Awaited::Connections)
        }
    }

    fn obstacle(&self, member: &SeenMember) -> Option<Awaited> {
        let is_connected = self.voters().all(|voter| {
            let is_linked = voter.silent_ms.is_none() && voter.is_linked_with(member);
            is_linked || self.is_dead(voter, 0)
        });
        match member.lacks {
            _ if member.silent_ms.is_some() => Some(Awaited::Contact),
            None | Some(Awaited::Pictures) if !is_connected => Some(Awaited::Connections),
            lacks => lacks,
        }
    }

    fn may_replace(&self, (node, new): Joiner<'_>, old: &SeenMember) -> bool {
        let has_stayed_dead = node.replaces.contains(&old.id) && self.is_dead(old, self.limits.voter_ms);
        has_stayed_dead || new.has_address_of(old) && self.is_dead(old, 0)
    }

    fn awaits_dead_voter(&self, node: &JoinedNode) -> bool {
        self.voters().any(|voter| voter.silent_ms.is_some() && node.replaces.contains(&voter.id))
    }

    fn is_dead(&self, member: &SeenMember, for_ms: u64) -> bool {
        let is_reached = self.members.iter().any(|other| other.reaches.contains(&member.id));
        !is_reached && member.silent_ms.is_some_and(|silent_ms| silent_ms >= for_ms)
    }

    /// Returns the learners that could become additional voters.
    fn ready(&self) -> impl Iterator<Item = &SeenMember> {
        let free = self.candidates().filter(|(node, _)| !self.awaits_dead_voter(node));
        free.map(|(_, member)| member).filter(|member| self.obstacle(member).is_none())
    }

    fn candidates(&self) -> impl Iterator<Item = Joiner<'_>> {
        self.learners().filter(|(node, _)| node.joins_as == JoinsAs::Voter)
    }

    /// Returns the joined members without a vote.
    fn learners(&self) -> impl Iterator<Item = Joiner<'_>> {
        self.roster.nodes.iter().filter_map(|node| Some((node, self.member(node.id).filter(|member| !member.votes)?)))
    }

    fn voters(&self) -> impl Iterator<Item = &SeenMember> {
        self.members.iter().filter(|member| member.votes)
    }

    fn member(&self, id: u64) -> Option<&SeenMember> {
        self.members.iter().find(|member| member.id == id)
    }
}
