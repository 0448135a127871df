//! Promise: the change feed is ordered, has no gaps, is the same on every node, and contains only
//! committed events.
//!
//! Readers resume at any index on any node, while nodes die, lose power and are rebuilt from
//! snapshots. C1 compares each page with the feed and checks that it contains each acknowledged
//! write. C9 compares the feeds and audit chains of all nodes.

use super::{NodeSettings, Scenario};
use crate::workloads::{Catalogue, Kind};

pub const SCENARIO: Scenario = Scenario {
    name: "feed_has_no_gaps",
    promise: "the feed has no gaps and is the same on every node",
    attacks: &["N1", "N5", "N6", "N13"],
    checkers: &["C1", "C9"],
    settings: NodeSettings::expiring(3_000).short_log(),
    catalogue: |_| Catalogue::default(),
    loads: |size| {
        vec![
            size.load(Kind::Feed, (4, 12), (40, 15)),
            size.load(Kind::Baskets, (5, 16), (40, 8)),
            size.load(Kind::Rush, (3, 8), (50, 15)),
            // Makes the log exceed its limit, so that it is purged.
            size.load(Kind::Bulk, (1, 2), (200, 40)),
        ]
    },
};
