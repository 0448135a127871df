//! Steps that no command asks for. The flow adds them from feature level 9, because older nodes would
//! refuse them or leave them out of their reports.

use std::sync::Arc;

use super::{
    decide_reduction::advanced,
    decision::amend,
    event::OrderEvent,
    parts::Part,
    state::Order,
    status::{Cause, OrderStatus},
};
use crate::id::Uid;

impl Order {
    /// Returns the events of a command with the steps that must precede and follow them.
    /// `chargebacks` are the refunds that lost disputes have caused.
    pub fn with_added_steps(&self, mut events: Vec<OrderEvent>, chargebacks: &[Uid]) -> Vec<OrderEvent> {
        let returns_goods = |part: &Part| matches!(part, Part::Refund(_) | Part::Reduction(_));
        let mut parts = self.parts.iter().map(|(_, part)| part).chain(events.iter().flat_map(OrderEvent::parts));
        let has_returns = parts.any(returns_goods);
        if events.is_empty() || !has_returns {
            return events;
        }
        let Ok(after) = advanced(self, &events) else { return events };

        // A note must not change the books of a dispute from before feature level 9.
        let may_cancel = |part: &Part| matches!(part, Part::Refund(_) | Part::Reversal(_));
        let chargebacks = if events.iter().flat_map(OrderEvent::parts).any(may_cancel) { chargebacks } else { &[] };
        for refund in after.refunds().filter(|one| chargebacks.contains(&one.id) && after.was_shipped_before(one.id)) {
            events.extend(after.missing_unsold(refund).into_iter().flat_map(|part| amend(&after, "", vec![part])));
        }

        let is_decided = after.requested_refund().is_none() && after.cases().iter().all(|hold| !hold.is_open);
        if after.has_nothing_to_ship() && is_decided {
            let closed = OrderStatus::Closed;
            events.push(OrderEvent::step(OrderStatus::Paid, closed, Cause::Request, String::new(), Vec::new()));
        }

        let withholds_untaxed = after.promotion_terms().is_none() && after.withheld().is_some();
        if withholds_untaxed && !after.status().is_cancelled() {
            return [amend(self, "", vec![Part::PromotionTerms(Arc::default())]), events].concat();
        }
        events
    }

    /// Whether all units were refunded before their shipment, and the shop has kept other money, such as the fee.
    pub fn has_nothing_to_ship(&self) -> bool {
        self.status() == OrderStatus::Paid && self.refunds().next().is_some() && self.units_left() == 0
    }
}
