//! When the terms of an order were agreed. The audit trail has the rules of those times.
//!
//! Rows contain these structs, so they must never change.

use serde::{Deserialize, Serialize};

use crate::id::Uid;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TermsDate {
    /// The log entry after which the rules were in force.
    pub index: u64,
    /// Milliseconds since the Unix epoch.
    pub time_ms: i64,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TermsDates {
    /// The last time that the order was priced as a whole.
    pub order: TermsDate,
    /// One for each purchased line.
    pub lines: Vec<TermsDate>,
    /// One for each promotion of the bill.
    pub promotions: Vec<(Uid, TermsDate)>,
    pub shipping: TermsDate,
}

impl TermsDates {
    pub fn all(&self) -> impl Iterator<Item = TermsDate> {
        let of_promotions = self.promotions.iter().map(|(_, date)| *date);
        self.lines.iter().copied().chain(of_promotions).chain([self.order, self.shipping])
    }
}
