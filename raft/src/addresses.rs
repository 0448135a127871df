//! The addresses of the members. Their ids are permanent, but their addresses can change.
//!
//! **A member's peer address is the one at which it responds.** The handshake of every connection
//! proves the identity of the peer, so a wrong address costs time but never leads to another node.
//! A node tries the addresses that it knows in this order, and the next one after each failure:
//!
//! 1. the one that worked last;
//! 2. the correction of an operator (`agora cluster address`), stored on disk until the membership
//!    contains it;
//! 3. the one in the member's own configuration file, as reported by the member;
//! 4. the one in this node's configuration file, which is read at every start;
//! 5. the one in the replicated membership;
//! 6. the one at which another node reached it, or that it reported before this node restarted.
//!
//! An HTTP address cannot be checked from here. The latest statement counts: a correction, or the
//! member's own file at its start, unless that file is known to be out of date because the member
//! does not respond at the peer address in it.

use std::collections::BTreeMap;
use std::time::Duration;

use agora_storage::codec;
use agora_storage::log::LogStore;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use tokio::sync::Notify;
use tokio::time::Instant;

use crate::broken_link::is_loopback;
use crate::config::Member;
use crate::types::MemberAddr;

/// Time for which two working addresses of a member are not compared again.
const ALIAS_INTERVAL: Duration = Duration::from_secs(60);
/// Maximum number of wrong addresses in a correction; the oldest are dropped.
const WRONG_MAX: usize = 8;
/// Maximum length of an address, in bytes: a host name of 253, a colon and a port.
const ADDR_BYTES_MAX: usize = 260;
/// Version of the stored corrections.
const VERSION: u8 = 1;

/// An operator's correction of the addresses of one member.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Correction {
    /// The correction is valid while the membership contains one of these addresses.
    pub(crate) wrong: Vec<MemberAddr>,
    pub(crate) right: MemberAddr,
    /// Time of the correction in milliseconds since the Unix epoch. It is later than that of every
    /// correction that this one replaces, because the latest one counts.
    made_ms: i64,
}

/// Addresses that a node sends to the others if they are not in the membership.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct News {
    /// The sender's addresses in its own configuration file.
    pub(crate) own: Option<Member>,
    /// Peer addresses at which the sender reaches members: corrected ones, and others if the
    /// replicated one does not work.
    pub(crate) found: BTreeMap<u64, String>,
    pub(crate) corrections: BTreeMap<u64, Correction>,
}

/// What a leader knows about the addresses of one member besides the membership.
pub(crate) struct Statements {
    /// The peer address at which the member was reached.
    pub(crate) found: Option<String>,
    /// The addresses from an operator's correction.
    pub(crate) correction: Option<MemberAddr>,
    /// The addresses in the member's own configuration file.
    pub(crate) stated: Option<MemberAddr>,
}

/// All addresses that a node knows besides the membership.
#[derive(Default)]
pub(crate) struct Addresses {
    known: Mutex<KnownAddresses>,
    pub(crate) changed: Notify,
    /// Held while corrections are written, so that an older state never follows a newer one.
    pub(crate) saving: tokio::sync::Mutex<()>,
}

#[derive(Default)]
struct KnownAddresses {
    own: u64,
    /// The addresses in this node's configuration file, including its own if they are there.
    file: BTreeMap<u64, MemberAddr>,
    /// Whether the membership has agreed with this node's file since the start, or was corrected
    /// after it.
    own_is_settled: bool,
    /// Whether there was a leader when the membership was last compared.
    is_led: bool,
    corrections: BTreeMap<u64, Correction>,
    /// Addresses that members report for themselves.
    said: BTreeMap<u64, MemberAddr>,
    /// Peer addresses at which other nodes reached a member.
    found: BTreeMap<u64, String>,
    dials: BTreeMap<u64, Dials>,
}

/// The results of connecting to one member.
#[derive(Default)]
struct Dials {
    /// The address that worked last.
    reached: Option<String>,
    /// Number of attempts to connect since then.
    failed: usize,
    /// When the replicated address was last seen to work as well.
    alias_at: Option<Instant>,
}

impl Dials {
    /// Returns the address that works, if there is one. One attempt may be in progress while
    /// another connection works.
    fn working(&self) -> Option<&String> {
        self.reached.as_ref().filter(|_| self.failed <= 1)
    }
}

impl KnownAddresses {
    /// Returns the possible addresses of a member, the most likely first, without the one that
    /// worked last.
    fn candidates(&self, node: u64, replicated: &str) -> Vec<String> {
        let stated = [
            self.corrections.get(&node).map(|correction| correction.right.peer_addr.as_str()),
            self.said.get(&node).map(|addr| addr.peer_addr.as_str()),
            self.file.get(&node).map(|addr| addr.peer_addr.as_str()),
            Some(replicated),
            self.found.get(&node).map(String::as_str),
        ];
        let mut candidates: Vec<String> = Vec::with_capacity(stated.len());
        for addr in stated.into_iter().flatten().filter(|addr| !addr.is_empty()) {
            if !candidates.iter().any(|known| known == addr) {
                candidates.push(addr.to_owned());
            }
        }
        candidates
    }

    /// The file of a lone founder keeps its loopback address after a correction. There, other hosts
    /// would reach themselves.
    fn forget_outgrown_loopback(&mut self, members: &BTreeMap<u64, MemberAddr>) {
        let is_local = |addr: &MemberAddr| is_loopback(&addr.peer_addr);
        let was_local = self.file.len() == 1 && self.file.get(&self.own).is_some_and(is_local);
        if was_local && members.get(&self.own).is_some_and(|addr| !is_local(addr)) {
            self.file.clear();
        }
    }

    /// Adopts a correction, unless a later one is known or the membership is newer. Returns whether
    /// it was adopted.
    fn take(&mut self, node: u64, correction: Correction, replicated: &MemberAddr) -> bool {
        let is_news = match self.corrections.get(&node) {
            Some(known) => known.made_ms < correction.made_ms,
            None => correction.wrong.contains(replicated),
        };
        if is_news {
            self.corrections.insert(node, correction);
            self.said.remove(&node);
            self.own_is_settled |= node == self.own;
        }
        is_news
    }
}

impl Addresses {
    /// Loads the addresses from the configuration file, and the corrections stored by an earlier
    /// run.
    ///
    /// # Errors
    /// If the stored corrections cannot be read.
    pub(crate) fn open<'a>(
        own: u64,
        file: impl IntoIterator<Item = &'a Member>,
        log: &LogStore,
    ) -> agora_storage::Result<Addresses> {
        let (corrections, found) = match log.addresses()? {
            Some(bytes) => codec::unframe(VERSION, &bytes)?,
            None => (BTreeMap::new(), BTreeMap::new()),
        };
        let file = file.into_iter().map(|member| (member.id, addr_of(member))).collect();
        let known = KnownAddresses { own, file, corrections, found, ..KnownAddresses::default() };
        Ok(Addresses { known: Mutex::new(known), ..Addresses::default() })
    }

    /// Returns the address for the next attempt to connect.
    pub(crate) fn next(&self, node: u64, replicated: &str) -> String {
        let mut known = self.known.lock();
        let mut candidates = known.candidates(node, replicated);
        let dials = known.dials.entry(node).or_default();
        if let Some(reached) = &dials.reached {
            candidates.retain(|addr| addr != reached);
            candidates.insert(0, reached.clone());
        }
        let at = dials.failed % candidates.len().max(1);
        dials.failed += 1;
        candidates.into_iter().nth(at).unwrap_or_default()
    }

    /// Remembers that a member responded at this address.
    pub(crate) fn reached(&self, node: u64, addr: String) {
        let mut known = self.known.lock();
        let dials = known.dials.entry(node).or_default();
        dials.failed = 0;
        dials.reached = Some(addr);
    }

    /// Returns the addresses that this node uses for a member, for the status.
    pub(crate) fn in_use(&self, node: u64, replicated: &MemberAddr) -> MemberAddr {
        let known = self.known.lock();
        let working = known.dials.get(&node).and_then(Dials::working).cloned();
        // A leader corrects the membership, so while there is one, a file with another address is
        // out of date.
        let likely = || known.candidates(node, &replicated.peer_addr).into_iter().next().filter(|_| !known.is_led);
        let peer_addr = working.or_else(likely).unwrap_or_else(|| replicated.peer_addr.clone());
        let corrected = known.corrections.get(&node).map(|correction| &correction.right);
        let said = known.said.get(&node).filter(|said| said.peer_addr == peer_addr);
        let http_addr = corrected.or(said).unwrap_or(replicated).http_addr.clone();
        MemberAddr { peer_addr, http_addr }
    }

    /// Creates a correction for a member; `replicated` are its addresses in the membership.
    pub(crate) fn correct(&self, node: u64, right: &Right, replicated: &MemberAddr, now_ms: i64) -> Correction {
        let mut known = self.known.lock();
        let before = known.corrections.get(&node);
        let http_addr = right.http_addr.as_ref().unwrap_or(&before.map_or(replicated, |it| &it.right).http_addr);
        let right = MemberAddr { peer_addr: right.peer_addr.clone(), http_addr: http_addr.clone() };
        let mut wrong =
            before.map_or_else(Vec::new, |it| [it.wrong.as_slice(), std::slice::from_ref(&it.right)].concat());
        wrong.retain(|addr| *addr != right && addr != replicated);
        if *replicated != right {
            wrong.push(replicated.clone());
        }
        wrong.drain(..wrong.len().saturating_sub(WRONG_MAX));
        let made_ms = before.map_or(now_ms, |it| now_ms.max(it.made_ms + 1));
        let correction = Correction { wrong, right, made_ms };
        known.corrections.insert(node, correction.clone());
        known.said.remove(&node);
        known.own_is_settled |= node == known.own;
        drop(known);
        self.changed.notify_one();
        correction
    }

    /// Encodes the stored state: the corrections, and the last known addresses of the members.
    /// Without the latter, two nodes that move shortly after each other could not find each other
    /// after a restart.
    pub(crate) fn encode(&self) -> Vec<u8> {
        let known = self.known.lock();
        let mut found = known.found.clone();
        found.extend(known.said.iter().map(|(node, addr)| (*node, addr.peer_addr.clone())));
        found.remove(&known.own);
        codec::frame(VERSION, &(&known.corrections, &found))
    }

    /// Adopts the addresses that another node has sent. Returns whether there is anything to store.
    pub(crate) fn learn(&self, news: News, members: &BTreeMap<u64, MemberAddr>) -> bool {
        let is_valid = |addr: &str| !addr.is_empty() && addr.len() <= ADDR_BYTES_MAX;
        let mut known = self.known.lock();
        let mut changed = false;
        if let Some(Member { id, peer_addr, http_addr }) = news.own
            && members.contains_key(&id)
            && is_valid(&peer_addr)
            && is_valid(&http_addr)
        {
            let addr = MemberAddr { peer_addr, http_addr };
            changed |= known.said.insert(id, addr.clone()) != Some(addr);
        }
        // The addresses at which others reach a member are stored, but not sent on: different nodes
        // may reach it at different addresses, and such messages would circulate.
        let mut found = false;
        for (node, addr) in news.found {
            if members.contains_key(&node) && is_valid(&addr) {
                found |= known.found.insert(node, addr.clone()) != Some(addr);
            }
        }
        let mut corrected = false;
        for (node, correction) in news.corrections {
            let all_valid = correction.wrong.len() <= WRONG_MAX
                && is_valid(&correction.right.peer_addr)
                && is_valid(&correction.right.http_addr);
            if let Some(replicated) = members.get(&node).filter(|_| all_valid) {
                corrected |= known.take(node, correction, replicated);
            }
        }
        drop(known);
        if changed || corrected {
            self.changed.notify_one();
        }
        changed || corrected || found
    }

    /// Removes all addresses that the membership contains or has replaced. Returns whether
    /// corrections were among them.
    pub(crate) fn settle(&self, members: &BTreeMap<u64, MemberAddr>, is_led: bool) -> bool {
        let mut known = self.known.lock();
        let known = &mut *known;
        known.is_led = is_led;
        known.own_is_settled |= members.get(&known.own) == known.file.get(&known.own);
        known.forget_outgrown_loopback(members);
        known.said.retain(|node, addr| members.get(node).is_some_and(|replicated| replicated != addr));
        known.found.retain(|node, addr| members.get(node).is_some_and(|replicated| replicated.peer_addr != *addr));
        known.dials.retain(|node, _| members.contains_key(node) || known.file.contains_key(node));
        let before = known.corrections.len();
        known.corrections.retain(|node, it| members.get(node).is_some_and(|replicated| it.wrong.contains(replicated)));
        known.corrections.len() < before
    }

    /// Returns the corrected peer address of a member, if the membership does not contain it.
    pub(crate) fn corrected(&self, node: u64, replicated: &str) -> Option<String> {
        let known = self.known.lock();
        let right = known.corrections.get(&node).map(|correction| correction.right.peer_addr.clone());
        right.filter(|right| right != replicated)
    }

    /// Returns the address at which this node reaches a member, if it is not the replicated one.
    pub(crate) fn elsewhere(&self, node: u64, replicated: &str) -> Option<String> {
        let known = self.known.lock();
        let dials = known.dials.get(&node)?;
        let is_alias = dials.alias_at.is_some_and(|at| at.elapsed() < ALIAS_INTERVAL);
        dials.working().filter(|addr| *addr != replicated && !is_alias).cloned()
    }

    /// Remembers that both addresses of a member work.
    pub(crate) fn note_alias(&self, node: u64) {
        self.known.lock().dials.entry(node).or_default().alias_at = Some(Instant::now());
    }

    /// Returns the addresses that the other nodes should know; `None` if the membership contains
    /// them all.
    pub(crate) fn news(&self, found: &BTreeMap<u64, String>) -> Option<News> {
        let known = self.known.lock();
        let own = known.file.get(&known.own).filter(|_| !known.own_is_settled);
        let own =
            own.cloned().map(|MemberAddr { peer_addr, http_addr }| Member { id: known.own, peer_addr, http_addr });
        let news = News { own, found: found.clone(), corrections: known.corrections.clone() };
        (news != News::default()).then_some(news)
    }

    /// Returns what is known about a member's addresses besides the membership. `found` is the
    /// address at which this node reached it.
    pub(crate) fn statements(&self, node: u64, is_self: bool, found: Option<&String>) -> Statements {
        let known = self.known.lock();
        // A leader cannot connect to itself, so the address at which another node reached it
        // counts.
        let found = if is_self { known.found.get(&node) } else { found }.cloned();
        let own = known.file.get(&node).filter(|_| is_self && !known.own_is_settled);
        let correction = known.corrections.get(&node).map(|correction| correction.right.clone());
        Statements { found, correction, stated: own.or(known.said.get(&node)).cloned() }
    }
}

pub(crate) fn addr_of(member: &Member) -> MemberAddr {
    MemberAddr { peer_addr: member.peer_addr.clone(), http_addr: member.http_addr.clone() }
}

/// The addresses of a member according to an operator. Without an HTTP address, the current one is
/// kept.
#[derive(Clone, Debug)]
pub(crate) struct Right {
    pub(crate) peer_addr: String,
    pub(crate) http_addr: Option<String>,
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::transport::wire::Manage;

    fn at(place: &str) -> MemberAddr {
        MemberAddr { peer_addr: place.to_owned(), http_addr: format!("http-{place}") }
    }

    fn members(place: &str) -> BTreeMap<u64, MemberAddr> {
        BTreeMap::from([(1, at("one")), (2, at(place))])
    }

    /// Node 1, whose configuration file contains the address `file` for node 2.
    fn node() -> Addresses {
        let known = KnownAddresses { own: 1, file: BTreeMap::from([(2, at("file"))]), ..KnownAddresses::default() };
        Addresses { known: Mutex::new(known), ..Addresses::default() }
    }

    fn correct(addresses: &Addresses, place: &str, replicated: &str, now_ms: i64) -> News {
        let right = Right { peer_addr: place.to_owned(), http_addr: None };
        let correction = addresses.correct(2, &right, &at(replicated), now_ms);
        News { corrections: BTreeMap::from([(2, correction)]), ..News::default() }
    }

    fn corrected(addresses: &Addresses) -> Option<String> {
        addresses.known.lock().corrections.get(&2).map(|correction| correction.right.peer_addr.clone())
    }

    #[test]
    fn each_dial_tries_the_next_address_and_the_one_that_worked_comes_first() {
        let addresses = node();
        let dials = |count: usize| (0..count).map(|_| addresses.next(2, "old")).collect::<Vec<_>>();
        assert_eq!(dials(3), ["file", "old", "file"]);
        addresses.reached(2, "old".to_owned());
        assert_eq!(addresses.in_use(2, &at("old")), at("old"));
        assert_eq!(dials(3), ["old", "file", "old"]);
        let said =
            News { own: Some(Member { id: 2, peer_addr: "said".into(), http_addr: "h".into() }), ..News::default() };
        assert!(addresses.learn(said.clone(), &members("old")) && !addresses.learn(said, &members("old")));
        correct(&addresses, "right", "old", 1);
        addresses.reached(2, "old".to_owned());
        // The operator's correction is later than what the node reported before.
        assert_eq!(dials(3), ["old", "right", "file"]);
        // Without other addresses, the one in the membership is tried repeatedly.
        assert_eq!([addresses.next(3, "three"), addresses.next(3, "three")], ["three", "three"]);
    }

    #[test]
    fn a_correction_lasts_until_the_membership_has_it_or_a_later_one() {
        let addresses = node();
        correct(&addresses, "new", "old", 1);
        assert!(!addresses.settle(&members("old"), true));
        assert_eq!(corrected(&addresses).as_deref(), Some("new"));
        assert!(addresses.settle(&members("elsewhere"), true));
        assert_eq!(corrected(&addresses), None);
        // A node that was offline in the meantime still has the correction, but the others do not
        // adopt it again.
        let late = correct(&node(), "new", "old", 9);
        assert!(!addresses.learn(late, &members("elsewhere")));
    }

    #[test]
    fn the_latest_correction_counts_whichever_node_was_told() {
        let (one, other) = (node(), node());
        let mistyped = correct(&one, "mistyped", "old", 1_000);
        let right = correct(&other, "right", "old", 2_000);
        assert!(one.learn(right, &members("old")) && !other.learn(mistyped, &members("old")));
        assert_eq!((corrected(&one).as_deref(), corrected(&other).as_deref()), (Some("right"), Some("right")));
        // A second correction on the same node is later, whatever the clock shows, even if the
        // membership already contains the first one.
        correct(&one, "final", "old", 500);
        let taken_over = MemberAddr { peer_addr: "right".to_owned(), ..at("old") };
        assert!(!one.settle(&BTreeMap::from([(2, taken_over)]), true));
        assert_eq!(corrected(&one).as_deref(), Some("final"));
    }

    #[test]
    fn strange_news_is_ignored() {
        let addresses = node();
        let own = |id: u64, place: String| Some(Member { id, peer_addr: place.clone(), http_addr: place });
        addresses.learn(News { own: own(7, "a:1".into()), ..News::default() }, &members("old"));
        addresses.learn(News { own: own(2, "a".repeat(ADDR_BYTES_MAX + 1)), ..News::default() }, &members("old"));
        addresses.learn(News { found: [(7, "a:1".into())].into(), ..News::default() }, &members("old"));
        let known = addresses.known.lock();
        assert!(known.said.is_empty() && known.found.is_empty());
    }

    #[test]
    fn golden_bytes_of_what_is_stored_and_sent() {
        let mut news = correct(&node(), "n", "o", 3);
        let stored = node();
        stored.learn(news.clone(), &members("o"));
        stored.known.lock().found.insert(3, "f".into());
        let bytes = stored.encode();
        let expected = b"\x01\x01\x02\x01\x01o\x06http-o\x01n\x06http-o\x06\x01\x03\x01f";
        assert_eq!(bytes[..bytes.len() - 4], *expected);
        assert_eq!(codec::encode(&news.corrections), b"\x01\x02\x01\x01o\x06http-o\x01n\x06http-o\x06");
        news.own = Some(Member { id: 1, peer_addr: "p".into(), http_addr: "h".into() });
        news.found.insert(3, "f".into());
        let expected = b"\x04\x01\x01\x01p\x01h\x01\x03\x01f\x01\x02\x01\x01o\x06http-o\x01n\x06http-o\x06";
        assert_eq!(codec::encode(&Manage::Addresses(news)), expected);
    }
}
