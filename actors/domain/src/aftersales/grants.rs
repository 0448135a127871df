//! The rules for people who grant the money or goods of a case.

use std::sync::Arc;

use schemars::JsonSchema;
use serde::Serialize;

use super::{
    case::{Aftersale, CaseType},
    request::CaseStep,
    status::CaseStatus,
};
use crate::{money::Money, order::Order};

/// The reason why a person may not take a step that the status and their permissions allow.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum StepObstacle {
    OwnRequest,
    OwnApproval,
    OwnRejectionOrAppeal,
    AppealPossible,
    Appealed,
}

impl StepObstacle {
    pub fn detail(self) -> &'static str {
        match self {
            Self::OwnRequest => "you requested this case: another person must approve it",
            Self::OwnApproval => "you approved this exchange: another person must inspect the goods",
            Self::OwnRejectionOrAppeal => "you rejected this case or appealed: only another person can end the appeal",
            Self::AppealPossible => "the buyer can still appeal: the case closes by itself when that time is over",
            Self::Appealed => "only the buyer or an owner can withdraw an appeal: approve or reject it",
        }
    }
}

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
            CaseStep::Approve(_) if !self.kind.needs_goods() => Some(self.given(orders, coupons_minor)),
            CaseStep::Refund(_) if self.status.is_unsettled() => Some(self.given(orders, coupons_minor)),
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
