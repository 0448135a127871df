//! The rules for people who grant the money or goods of a case.

use std::sync::Arc;

use super::{
    case::{Aftersale, CaseType},
    request::CaseStep,
    status::CaseStatus,
};
use crate::{money::Money, order::Order};

impl Aftersale {
    /// Whether a step would approve a case that this person has opened or appealed.
    pub fn is_own_approval(&self, step: &CaseStep, person: &str) -> bool {
        matches!((self.status, step), (CaseStatus::Requested, CaseStep::Approve(_))) && self.is_requested_by(person)
    }

    /// Whether a person has opened the case, or has appealed.
    pub fn is_requested_by(&self, person: &str) -> bool {
        self.history.iter().any(|entry| entry.status == CaseStatus::Requested && entry.by == person)
    }

    /// Returns what a prepared step gives away. A return counts when it is refunded.
    pub fn given_by(&self, step: &CaseStep, orders: &[Arc<Order>], coupons_minor: i64) -> Option<Money> {
        match step {
            CaseStep::Approve(_) if self.kind == CaseType::Exchange => Some(self.worth(orders)),
            CaseStep::Approve(_) if !self.kind.needs_goods() => Some(self.with_coupons(coupons_minor)),
            CaseStep::Refund(_) if self.status.is_unsettled() => Some(self.with_coupons(coupons_minor)),
            CaseStep::Approve(_)
            | CaseStep::Reject
            | CaseStep::Appeal { .. }
            | CaseStep::Cancel
            | CaseStep::BuyerShip(_)
            | CaseStep::Receive
            | CaseStep::Inspect { .. }
            | CaseStep::Refund(_)
            | CaseStep::ShipReplacement { .. }
            | CaseStep::Close => None,
        }
    }
}
