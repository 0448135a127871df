//! Promise: operators can transfer leadership, create snapshots, and add, promote and remove nodes
//! at any time. Clients may have to repeat a request, but lose nothing.
//!
//! An operator does all of that without pause while the network is bad and nodes are killed.
//! Attacks that destroy logs are excluded, because they change members too.

use super::{NodeSettings, Scenario};
use crate::workloads::{Catalogue, Kind};

pub const SCENARIO: Scenario = Scenario {
    name: "operators_at_work",
    promise: "operators may act at any time",
    attacks: &["N1", "N3", "N4", "N5"],
    checkers: &["C1", "C10"],
    settings: NodeSettings::expiring(4_000).short_log(),
    catalogue: |_| Catalogue::default(),
    loads: |size| {
        vec![
            size.load(Kind::Operators, (1, 1), (400, 300)),
            size.load(Kind::Rush, (4, 12), (40, 12)),
            size.load(Kind::Baskets, (4, 12), (40, 12)),
        ]
    },
};
