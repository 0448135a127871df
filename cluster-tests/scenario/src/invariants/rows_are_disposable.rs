//! Promise: a node never serves damaged rows. Damage is detected, and the rows are rebuilt from the
//! log or fetched from a peer.
//!
//! All nodes lose power and get holes in the rows' journals at once, bits, sectors and lengths of
//! all kinds of files are changed, and snapshot transfers are interrupted. C9 compares all nodes in
//! the end. C1 and C8 find wrong responses.

use super::{NodeSettings, Scenario};
use crate::workloads::{Catalogue, Kind};

pub const SCENARIO: Scenario = Scenario {
    name: "rows_are_disposable",
    promise: "damaged rows are detected and never served",
    attacks: &["N6", "N10", "N13"],
    checkers: &["C1", "C8", "C9"],
    settings: NodeSettings::expiring(4_000).short_log(),
    catalogue: |_| Catalogue::default(),
    loads: |size| {
        vec![
            size.load(Kind::Baskets, (5, 16), (35, 8)),
            size.load(Kind::Reads, (4, 10), (30, 10)),
            size.load(Kind::Receiving, (2, 6), (60, 20)),
            // Makes the log exceed its limit, so that it is purged.
            size.load(Kind::Bulk, (1, 2), (200, 40)),
        ]
    },
};
