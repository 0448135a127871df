//! The rules by which an order gives units to an after-sales case. The case itself knows which
//! goods may be returned, and until when.

use std::sync::Arc;

use serde_json::json;

use super::{
    decision::{NO_CHANGE, OrderDecision, amend, status_refusal},
    goods::CaseHold,
    parts::Part,
    state::Order,
};
use crate::document::CodedRefusal;

/// Maximum number of after-sales cases of one order. Each adds parts to its row.
const CASES_MAX: usize = 30;

impl Order {
    /// Returns the order as it would be with a hold, for previews.
    ///
    /// # Errors
    /// The order does not allow the hold.
    pub fn with_case(&self, hold: &CaseHold) -> Result<Self, CodedRefusal> {
        self.check_case(hold)?;
        let mut order = self.clone();
        order.parts.push((self.steps.len() as u32, Part::Case(Arc::new(hold.clone()))));
        Ok(order)
    }

    /// Apply calls this too, so it must keep accepting exactly the same holds.
    pub(super) fn check_case(&self, hold: &CaseHold) -> Result<(), CodedRefusal> {
        if !(self.is_paid() || (hold.is_shipped && self.was_shipped())) {
            return Err(status_refusal(self, "is not paid in full, so only shipped units can have a case", json!({})));
        }
        check_not_replacement(self)?;
        self.check_free(&hold.units(), hold.is_shipped, Some(hold.case))
    }
}

pub(super) fn set_case(order: &Order, hold: &CaseHold) -> OrderDecision {
    let cases = order.holds();
    if cases.contains(&hold) {
        return NO_CHANGE;
    }
    if cases.iter().filter(|other| other.case != hold.case && other.is_split() == hold.is_split()).count() >= CASES_MAX
    {
        return Err(CodedRefusal::limit("the after-sales cases of the order", CASES_MAX).into());
    }
    order.check_case(hold)?;
    Ok(amend(order, "", vec![Part::Case(Arc::new(hold.clone()))]))
}

/// Refuses a replacement that has not been shipped, because it still belongs to its exchange.
pub(super) fn check_not_replacement(order: &Order) -> Result<(), CodedRefusal> {
    order.replaces().filter(|_| !order.was_shipped()).map_or(Ok(()), |exchange| {
        let reason = format!("replaces goods of order {}: continue in its after-sales case", exchange.order.number());
        Err(status_refusal(order, &reason, json!({})))
    })
}
