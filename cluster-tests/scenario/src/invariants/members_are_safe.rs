//! Promise: membership changes are safe while orders are placed. Changes that would lose the
//! majority are refused, and a change interrupted by the death of the leader is completed or has no
//! effect.
//!
//! Nodes are added, promoted and removed while others are cut off and killed. In the end the
//! cluster has its original size but other nodes, which must have everything that the removed ones
//! acknowledged.

use super::{NodeSettings, Scenario};
use crate::workloads::{Catalogue, Kind};

pub const SCENARIO: Scenario = Scenario {
    name: "members_are_safe",
    promise: "membership changes lose nothing",
    attacks: &["N12", "N14"],
    checkers: &["C1", "C9"],
    settings: NodeSettings::expiring(4_000),
    catalogue: |_| Catalogue::default(),
    loads: |size| {
        vec![
            size.load(Kind::Rush, (4, 12), (40, 12)),
            size.load(Kind::Baskets, (3, 8), (50, 15)),
            size.load(Kind::Storm, (2, 6), (60, 20)),
        ]
    },
};
