//! Promise: a node whose directory was lost or rolled back is not admitted under its old id,
//! because it has forgotten entries that it acknowledged. A new node with a new id replaces it.
//!
//! Directories are emptied, damaged, or replaced by old copies or by those of another cluster, and
//! their nodes are started repeatedly while leaders are paused. C1 finds acknowledged writes that a
//! majority with such nodes has lost.

use super::{NodeSettings, Scenario};
use crate::workloads::{Catalogue, Kind};

pub const SCENARIO: Scenario = Scenario {
    name: "forgetful_stay_out",
    promise: "a node that lost acknowledged entries is not readmitted",
    attacks: &["N10", "N11", "N16"],
    checkers: &["C1", "C9"],
    settings: NodeSettings::NONE,
    catalogue: |_| Catalogue::default(),
    loads: |size| {
        vec![
            size.load(Kind::Rush, (4, 12), (40, 12)),
            size.load(Kind::Baskets, (3, 8), (50, 15)),
            size.load(Kind::Reads, (2, 6), (50, 15)),
        ]
    },
};
