//! Promise: decisions that a leader made before it lost leadership are not applied after the fence
//! of its successor, and are not reported as applied.
//!
//! Leaders are paused with queued requests for less and for more than an election takes, are cut
//! off while clients stay connected, and return from a power loss before another node stands for
//! election. C1 compares every response with the log. C3 finds contradictory decisions of two
//! leaders.

use super::{NodeSettings, Scenario};
use crate::workloads::{Catalogue, Kind};

pub const SCENARIO: Scenario = Scenario {
    name: "old_leaders_are_fenced",
    promise: "decisions of an old leader are not applied",
    attacks: &["N1", "N2", "N4", "N9"],
    checkers: &["C1", "C3"],
    settings: NodeSettings::expiring(2_500),
    catalogue: |size| Catalogue { hot: 2, hot_units: size.scaled(100, 250), ..Catalogue::default() },
    loads: |size| {
        vec![
            size.load(Kind::Rush, (8, 24), (35, 8)),
            size.load(Kind::Baskets, (3, 8), (50, 15)),
            size.load(Kind::Reads, (2, 6), (50, 15)),
        ]
    },
};
