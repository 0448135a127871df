//! Promise: debits equal credits at every index, captured money was held, refunded money was
//! captured, and no balance is spent twice.
//!
//! Several clients hold, capture, refund and adjust money for the same orders, some with little
//! money, while leaders change and power is lost. C1 allows only legal steps, and adds up all
//! balances after each one.

use super::{NodeSettings, Scenario};
use crate::workloads::{Catalogue, Kind};

pub const SCENARIO: Scenario = Scenario {
    name: "money_is_conserved",
    promise: "money is neither created nor lost",
    attacks: &["N1", "N4", "N5", "N6"],
    checkers: &["C1", "C14", "C15"],
    settings: NodeSettings::expiring(3_000),
    catalogue: |_| Catalogue { accounts: 6, poor: 4, ..Catalogue::default() },
    loads: |size| vec![size.load(Kind::Payments, (8, 24), (40, 10)), size.load(Kind::Rush, (3, 8), (60, 20))],
};
