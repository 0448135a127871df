//! The identity of this node, and the admission of peers.

use std::sync::Arc;
use std::time::Duration;

use agora_storage::log::{Identity, LogOp};
use agora_storage::meta::LogPosition;
use parking_lot::Mutex;
use tokio::time::Instant;

use crate::error::Fatal;
use crate::fencing::{FENCED, succeeds};
use crate::log_store::LogHandle;
use crate::status::REMOVED;
use crate::transport::Lane;
use crate::transport::hello::{Hello, PeerGate};
use crate::types::MembershipRecord;

/// The beginning of the reason with which a lone founder stops if its cluster exists elsewhere.
pub const SECOND_SHOP: &str = "it would be a second shop";

/// Time after which a rejection by a peer is no longer shown. A node and the peers that reject it
/// try to connect many times within it.
const REFUSED_AGE_MAX: Duration = Duration::from_secs(5);

/// The identity of this node. It does not change while the node runs, with one exception: a joining
/// node learns its lineage.
pub(crate) struct Who {
    identity: Mutex<Identity>,
    cluster: String,
    node: u64,
    /// Time and reason of the last rejection by a peer.
    refused: Mutex<Option<(Instant, String)>>,
}

impl Who {
    pub(crate) fn new(identity: Identity) -> Who {
        Who {
            cluster: identity.cluster.clone(),
            node: identity.node,
            identity: Mutex::new(identity),
            refused: Mutex::default(),
        }
    }

    pub(crate) fn cluster(&self) -> &str {
        &self.cluster
    }

    pub(crate) fn node(&self) -> u64 {
        self.node
    }

    /// Returns the lineage; 0 while a joining node does not know it.
    pub(crate) fn lineage(&self) -> u128 {
        self.identity.lock().lineage
    }

    pub(crate) fn incarnation(&self) -> u64 {
        self.identity.lock().incarnation
    }

    /// Returns why a peer rejects this node; `None` if none did recently.
    pub(crate) fn refused(&self) -> Option<String> {
        let refused = self.refused.lock();
        refused.as_ref().filter(|(at, _)| at.elapsed() < REFUSED_AGE_MAX).map(|(_, reason)| reason.clone())
    }

    fn identity(&self) -> Identity {
        self.identity.lock().clone()
    }

    fn set_lineage(&self, lineage: u128) {
        self.identity.lock().lineage = lineage;
    }
}

/// The state of this node with which a peer's `Hello` is compared.
pub(crate) trait PeerFacts: Send + Sync + 'static {
    /// Returns the members as applied here, and the last committed position.
    fn members(&self) -> (MembershipRecord, LogPosition);
    /// Whether no other node votes in the latest membership, so that no other can add members.
    fn is_only_voter(&self, node: u64) -> bool;
}

/// Returns the end of the log that a node reports in its `Hello`. Other nodes reject a voter
/// without any entry, because it has lost its disk. So a founding member counts the entry that it
/// will write itself. Nodes that met it before compare it with what they remember.
fn introduced_as(end: LogPosition, is_first_member: bool) -> LogPosition {
    if is_first_member && end.index == 0 { LogPosition { term: 0, index: 1 } } else { end }
}

/// Provides this node's `Hello` and decides which peers are admitted.
pub(crate) struct NodeGate {
    pub(crate) who: Arc<Who>,
    pub(crate) log: LogHandle,
    pub(crate) seen: Arc<dyn PeerFacts>,
    /// Whether this node is a founding member of its cluster.
    pub(crate) is_first_member: bool,
    /// The lineage in its configuration, if that names no other founding member.
    pub(crate) lone_lineage: Option<u128>,
    /// See [`crate::RaftConfig::superseded`].
    pub(crate) superseded: Option<u128>,
    pub(crate) fatal: Fatal,
}

impl PeerGate for NodeGate {
    fn hello(&self, to: u64, lane: Lane) -> Hello {
        let identity = self.who.identity();
        Hello {
            cluster: identity.cluster,
            lineage: identity.lineage,
            node: identity.node,
            to,
            incarnation: identity.incarnation,
            nonce: identity.nonce,
            vote: self.log.vote(),
            last_log: introduced_as(self.log.durable_end(), self.is_first_member),
            lane,
        }
    }

    fn admit(&self, hello: &Hello) -> Result<(), String> {
        let own = self.who.identity();
        if hello.cluster != own.cluster {
            return Err(format!(
                "node {} belongs to cluster {:?}, this one to {:?}",
                hello.node, hello.cluster, own.cluster
            ));
        }
        if succeeds(own.lineage, own.node, hello.lineage) {
            return Err(FENCED.to_owned());
        }
        if hello.node == own.node {
            return Err(format!("another node also uses id {}: give each node its own id", own.node));
        }
        if hello.to != own.node {
            return Err(format!(
                "node {} expected node {} here, but this is node {}: check the addresses",
                hello.node, hello.to, own.node
            ));
        }
        if hello.lineage != own.lineage && own.lineage != 0 {
            return Err(format!(
                "node {} is of lineage {:08x}…, this one of {:08x}…: it was not restored with this cluster, or belongs to another one",
                hello.node,
                hello.lineage >> 96,
                own.lineage >> 96
            ));
        }
        let (members, committed) = self.seen.members();
        let removed = members.used_ids.contains(&hello.node) && !members.nodes.contains_key(&hello.node);
        if removed {
            return Err(format!("node {} {REMOVED}", hello.node));
        }
        let is_voter = members.configs.iter().any(|config| config.contains(&hello.node));
        if is_voter && hello.last_log.index == 0 {
            // A learner receives the log before it becomes a voter, and each founding member writes
            // its first entry itself.
            return Err(format!(
                "node {0} votes in this cluster but has an empty log: its data directory was lost, or it was started without itself in cluster.members; remove node {0} and add a new one under another id",
                hello.node
            ));
        }
        self.log.admit(hello, committed)?;
        if own.lineage == 0 && hello.lineage != 0 {
            self.adopt(hello.lineage);
        }
        Ok(())
    }

    fn admit_dialler(&self, hello: &Hello) -> Result<(), String> {
        // No node dials a copy of its shop, because that has no member's address.
        if self.superseded == Some(hello.lineage) {
            return Err(FENCED.to_owned());
        }

        let own = self.who.node();
        let is_meant = hello.cluster == self.who.cluster() && hello.to == own && hello.node != own;
        // The lineage of an emptied node is that of its file, even if the shop was restored since.
        // That of a restored node is not, so old nodes cannot stop it.
        let may_be_same_shop = |of_file| [of_file, hello.lineage].contains(&self.who.lineage());
        if is_meant && self.lone_lineage.is_some_and(may_be_same_shop) {
            self.check_as_lone_founder(hello)?;
        }
        self.admit(hello)
    }

    fn refused_by(&self, node: u64, reason: &str) {
        if reason == FENCED {
            self.fatal.report(FENCED);
        }
        *self.who.refused.lock() = Some((Instant::now(), format!("refused by node {node}: {reason}")));
    }
}

impl NodeGate {
    /// Rejects a peer that this node cannot have added. Stops this node if that peer has the shop.
    fn check_as_lone_founder(&self, hello: &Hello) -> Result<(), String> {
        let own = self.who.node();
        let peer = hello.node;
        let own_end = self.log.durable_end().index;
        let peer_end = hello.last_log.index;
        let has_followed_a_leader = hello.last_log.term > 0;
        let was_always_alone = !self.log.has_met_any();

        // New nodes with wrong files can found a shop too. Its log is the shorter one.
        if was_always_alone && has_followed_a_leader && peer_end > own_end {
            self.fatal.report(format!(
                "{SECOND_SHOP}: its log has {own_end} entries, and that of node {peer} has {peer_end}"
            ));
            return Err(format!("node {own} has lost its data: replace it under a new id"));
        }

        let is_stranger = was_always_alone || !self.log.has_met(peer) && self.seen.is_only_voter(own);
        if is_stranger || !has_followed_a_leader {
            return Err(format!(
                "node {own} has founded its shop without node {peer}: a new node needs an empty directory, no place in cluster.members, and `agora cluster add`"
            ));
        }
        Ok(())
    }

    /// Permanently adopts the lineage of the first peer that a joining node admits.
    fn adopt(&self, lineage: u128) {
        self.who.set_lineage(lineage);
        let identity = self.who.identity();
        tracing::info!(lineage = %format!("{lineage:032x}"), "joined a cluster");
        // The log is written in order, so the lineage is on disk before anything that this peer
        // sends.
        self.log.write_later(vec![LogOp::Identity(identity)]);
    }
}

#[cfg(test)]
mod tests {
    use agora_storage::{Expect, MemDisk, NewIdentity, Opened};

    use super::*;
    use crate::counters::Counters;
    use crate::world::{Exec, World};

    struct Alone;

    impl PeerFacts for Alone {
        fn members(&self) -> (MembershipRecord, LogPosition) {
            (MembershipRecord::default(), LogPosition::default())
        }

        fn is_only_voter(&self, _: u64) -> bool {
            true
        }
    }

    fn gate(lineage: u128) -> NodeGate {
        let disk = MemDisk::new();
        let world = World { exec: Exec::Inline, ..World::real(Arc::new(disk.clone())) };
        let expect = Expect { cluster: "shop".to_owned(), node: 1, nonce: 1, feature_level: 1 };
        let opened = agora_storage::open::open(&disk, &expect, Some(NewIdentity { lineage })).unwrap();
        let Opened::Ready { log, identity, .. } = opened else { panic!("a new directory has its rows") };
        let (counters, fatal) = (Arc::new(Counters::default()), Fatal::new());
        let log = LogHandle::open(log, world.exec, world.clock.clone(), 4096, counters, fatal).unwrap();
        NodeGate {
            who: Arc::new(Who::new(identity)),
            log,
            seen: Arc::new(Alone),
            is_first_member: false,
            lone_lineage: None,
            superseded: None,
            fatal: Fatal::new(),
        }
    }

    #[test]
    fn a_restored_node_fences_only_superseded_nodes_that_dial_it() {
        let restored = NodeGate { superseded: Some(7), ..gate(8) };
        let hello = |lineage, node| Hello { node, ..gate(lineage).hello(1, Lane::Control) };
        let fenced = Err(FENCED.to_owned());

        assert_eq!(restored.admit_dialler(&hello(7, 2)), fenced);
        assert_ne!(restored.admit(&hello(7, 2)), fenced);
        assert_ne!(restored.admit_dialler(&hello(6, 2)), fenced);
        assert_eq!(restored.admit_dialler(&hello(8, 2)), Ok(()));
    }

    /// The other node has a longer log and a later term, and no node remembers an earlier state of
    /// it. It is rejected only for its lineage.
    #[test]
    fn a_node_of_another_lineage_is_refused_for_that_alone() {
        let stranger = |lineage| Hello {
            node: 2,
            to: 1,
            lineage,
            last_log: LogPosition { term: 9, index: 1_000 },
            ..gate(lineage).hello(1, Lane::Append)
        };
        assert_eq!(gate(1).admit(&stranger(1)), Ok(()));
        let refused = gate(1).admit(&stranger(2)).unwrap_err();
        assert!(refused.contains("is of lineage"), "{refused}");
    }
}
