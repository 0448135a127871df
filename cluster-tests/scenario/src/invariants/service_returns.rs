//! Promise: the cluster serves as long as a majority is alive. After the death of a leader, writes
//! succeed again within about a second, and a slow or hung node does not delay the others.
//!
//! Leaders die, hang, or lose their disk or network, also in combination, after which only a
//! majority is healed. C10 measures the time from each fault to the next acknowledged write. C11
//! rejects runs whose faults hit nothing.

use super::{NodeSettings, Scenario};
use crate::workloads::{Catalogue, Kind};

pub const SCENARIO: Scenario = Scenario {
    name: "service_returns",
    promise: "service returns by itself within seconds",
    attacks: &["N1", "N3", "N4", "N5", "N8", "N18"],
    checkers: &["C10", "C11"],
    settings: NodeSettings::expiring(5_000),
    catalogue: |_| Catalogue::default(),
    loads: |size| {
        vec![
            size.load(Kind::Rush, (5, 16), (30, 10)),
            size.load(Kind::Baskets, (3, 8), (40, 15)),
            size.load(Kind::Reads, (3, 8), (40, 15)),
        ]
    },
};
