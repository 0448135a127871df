//! Promise: nodes at the same index have the same digest. The same entries produce the same rows on
//! every node, whatever faults it had.
//!
//! Clients use all functions of the domain while nodes are rebuilt from their logs and from
//! snapshots of peers, restarted one after the other, and run with wrong clocks. C9 compares
//! digests, audit chains and all entities at one index.

use super::{NodeSettings, Scenario};
use crate::workloads::{Catalogue, Kind};

pub const SCENARIO: Scenario = Scenario {
    name: "replicas_are_equal",
    promise: "equal index, equal state",
    attacks: &["N5", "N6", "N13", "N14", "N15"],
    checkers: &["C9"],
    settings: NodeSettings::expiring(2_000).short_log(),
    catalogue: |_| Catalogue::default(),
    loads: |size| {
        vec![
            size.load(Kind::Baskets, (4, 12), (40, 8)),
            size.load(Kind::Payments, (3, 8), (50, 15)),
            size.load(Kind::Receiving, (3, 8), (60, 20)),
            size.load(Kind::Rush, (3, 8), (50, 15)),
            // Makes the log exceed its limit, so that it is purged.
            size.load(Kind::Bulk, (1, 2), (200, 40)),
        ]
    },
};
