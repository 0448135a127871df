//! The nodes that have joined the cluster, and whose membership the leader manages.
//!
//! Invariant: a node is recorded here before it becomes a member. So a member without a record has
//! founded the cluster, or was added by hand.

use std::collections::BTreeSet;

use agora_domain::{
    document::{DocumentBody, DocumentKind, NoAction, TERMS_LEVEL},
    people::Permission,
    time::Timestamp,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Roster {
    /// The history that the nodes have joined. After a restore, their ids can belong to other nodes.
    pub lineage: String,
    /// The last id that the cluster has chosen for a node.
    pub last_id: u64,
    /// The nodes in the order of their joins, including some removed ones.
    pub nodes: Vec<JoinedNode>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct JoinedNode {
    /// The id of the node.
    pub id: u64,
    /// The name by which a repeated join is recognised.
    pub ticket: String,
    /// Whether it may get a vote.
    pub joins_as: JoinsAs,
    /// The time of the join.
    pub joined_at: Timestamp,
    /// The last applied index before the join.
    pub joined_index: u64,
    /// The voters and spares that have been silent since before the join.
    pub replaces: BTreeSet<u64>,
    /// The next condition of the join; null once it is complete.
    pub waits_for: Option<Awaited>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(inline)]
pub enum JoinsAs {
    Voter,
    Reader,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(inline)]
pub enum Awaited {
    Contact,
    Log,
    Health,
    Connections,
    Pictures,
    DeadVoter,
    Promotion,
}

impl Roster {
    /// Returns the roster as it applies to a lineage.
    #[must_use]
    pub fn in_lineage(&self, lineage: u128) -> Self {
        let lineage = format!("{lineage:032x}");
        let nodes = if lineage == self.lineage { self.nodes.clone() } else { Vec::new() };
        Self { lineage, last_id: self.last_id, nodes }
    }

    pub fn node(&self, id: u64) -> Option<&JoinedNode> {
        self.nodes.iter().find(|node| node.id == id)
    }

    pub fn is_reader(&self, id: u64) -> bool {
        self.node(id).is_some_and(|node| node.joins_as == JoinsAs::Reader)
    }
}

impl DocumentBody for Roster {
    const KIND: DocumentKind = DocumentKind {
        read_permission: Permission::ClusterRead,
        ..DocumentKind::settings(147, "roster", "ros_", "shop.roster", TERMS_LEVEL)
    };
    const IS_BOOKKEEPING: bool = true;
    type Action = NoAction;

    fn initial() -> Option<Self> {
        Some(Self::default())
    }
}
