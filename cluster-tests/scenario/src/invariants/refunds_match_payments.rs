//! Promise: money that a provider collects pays its order once or is refunded, and no refund exceeds
//! what was paid, whichever leader dies between a call to the provider and its result.
//!
//! Callbacks and results of calls arrive all the time, so most faults find some in flight. C1 knows
//! what the provider has collected, and calculates every refund again. The run ends only when no
//! call is scheduled, so it also fails if a new leader does not continue the calls of the old one.

use super::{NodeSettings, Scenario};
use crate::workloads::{Catalogue, Kind};

pub const SCENARIO: Scenario = Scenario {
    name: "refunds_match_payments",
    promise: "a payment counts once or is refunded, and refunds are exact",
    attacks: &["N1", "N4", "N5", "N6", "N9"],
    checkers: &["C1", "C6", "C14", "C15"],
    // Orders expire while their payments are delayed by a fault.
    settings: NodeSettings::expiring(2_500).short_log(),
    catalogue: |_| Catalogue { hot: 1, wide: 4, accounts: 4, poor: 0, ..Catalogue::default() },
    loads: |size| vec![size.load(Kind::Providers, (8, 16), (160, 30)), size.load(Kind::Payments, (1, 2), (200, 60))],
};
