//! Promise: a unit is sold to one order only, whichever node receives the request and whichever
//! node dies. Stock is never negative, orders are placed completely or not at all, and refusals are
//! true.
//!
//! There are few units and many buyers, and orders expire or are cancelled, so the last units are
//! reserved again and again while leaders die, hang and return. C1 adds up the units after every
//! transaction, and checks that each refusal was true at some index between the request and its
//! entry. C3 checks orders of several SKUs.

use super::{NodeSettings, Scenario};
use crate::workloads::{Catalogue, Kind};

pub const SCENARIO: Scenario = Scenario {
    name: "never_oversell",
    promise: "a unit is sold to one order only",
    attacks: &["N1", "N2", "N4", "N5", "N9"],
    checkers: &["C1", "C3"],
    settings: NodeSettings::expiring(2_500),
    catalogue: |size| Catalogue {
        hot: 2,
        hot_units: size.scaled(120, 300),
        wide: 6,
        wide_units: size.scaled(40, 150),
        ..Catalogue::default()
    },
    loads: |size| {
        vec![
            size.load(Kind::Rush, (8, 24), (40, 10)),
            size.load(Kind::Baskets, (3, 8), (60, 15)),
            size.load(Kind::Receiving, (1, 2), (250, 100)),
            size.load(Kind::RefusedReceipts, (10, 10), (150, 500)),
        ]
    },
};
