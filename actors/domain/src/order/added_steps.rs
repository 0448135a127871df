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

impl Order {
    /// Returns the events of a command with the steps that must precede and follow them.
    pub fn with_added_steps(&self, mut events: Vec<OrderEvent>) -> Vec<OrderEvent> {
        let returns_goods = |part: &Part| matches!(part, Part::Refund(_) | Part::Reduction(_));
        let mut parts = self.parts.iter().map(|(_, part)| part).chain(events.iter().flat_map(OrderEvent::parts));
        let has_returns = parts.any(returns_goods);
        if events.is_empty() || !has_returns {
            return events;
        }
        let Ok(after) = advanced(self, &events) else { return events };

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
