//! Promise: every 5xx says whether the write was applied, and a write that may have been applied is
//! never reported as not applied.
//!
//! Writes are in flight while leaders are cut off, paused and killed, and while links lose and
//! delay packets. C1 finds writes that were reported as not applied but exist, and refusals without
//! a reason.

use super::{NodeSettings, Scenario};
use crate::workloads::{Catalogue, Kind};

pub const SCENARIO: Scenario = Scenario {
    name: "unknown_is_not_no",
    promise: "a write that may have been applied is never reported as not applied",
    attacks: &["N1", "N2", "N3", "N4", "N5", "N12"],
    checkers: &["C1"],
    settings: NodeSettings::expiring(3_000),
    catalogue: |_| Catalogue::default(),
    loads: |size| {
        vec![
            size.load(Kind::Baskets, (5, 16), (50, 10)),
            size.load(Kind::Storm, (3, 8), (60, 20)),
            size.load(Kind::Payments, (2, 6), (80, 20)),
        ]
    },
};
