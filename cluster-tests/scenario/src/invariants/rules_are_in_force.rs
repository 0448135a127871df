//! Promise: every order is priced by the rules that are in force at its place in the log, no limit
//! is exceeded, and no change of a rule stops orders, whichever leader dies meanwhile.
//!
//! Rules change several times a second, so most faults find a change in flight. C1 prices every
//! order again and counts uses, budgets and coupons. Every client orders, so all of them would soon
//! wait for a lock that was left behind, and C10 would find no acknowledged writes.

use super::{NodeSettings, Scenario};
use crate::workloads::{Catalogue, Kind};

pub const SCENARIO: Scenario = Scenario {
    name: "rules_are_in_force",
    promise: "orders follow the rules at their place in the log, and limits hold",
    attacks: &["N1", "N4", "N5", "N9"],
    checkers: &["C1", "C10"],
    // Expired orders return their uses. A node that installs a snapshot must read the rules again.
    settings: NodeSettings::expiring(2_500).short_log(),
    catalogue: |_| Catalogue { hot: 1, wide: 4, accounts: 2, poor: 0, ..Catalogue::default() },
    loads: |size| vec![size.load(Kind::Selling, (10, 20), (120, 15)), size.load(Kind::Baskets, (1, 2), (200, 60))],
};
