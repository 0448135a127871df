//! The steps that change a sale afterwards. The report of losses dates a purchase by the last one.

use super::{parts::Part, state::Order, status::OrderStatus};

/// Whether a step refunds or reduces an order, ends a case, reports a reversal, or closes the order
/// without its money. A shipment counts only if the order `was_changed` by an earlier step.
pub fn changes_sale<'a>(
    (from, to): (OrderStatus, OrderStatus),
    parts: impl IntoIterator<Item = &'a Part>,
    is_paid: bool,
    was_changed: bool,
) -> bool {
    let changes = |part: &Part| match part {
        Part::Refund(_) | Part::Reduction(_) | Part::Reversal(_) => true,
        Part::Case(hold) => !hold.is_open,
        Part::Parcel(_) => was_changed,
        _ => false,
    };
    let enters = |status| from != status && to == status;
    parts.into_iter().any(changes)
        || (enters(OrderStatus::Closed) && !is_paid)
        || (enters(OrderStatus::Shipped) && was_changed)
}

impl Order {
    /// Returns the log time of the last step that [`changes_sale`], or 0 if there is none.
    pub fn changed_ms(&self) -> i64 {
        // The cash of a closed order can still arrive.
        let receipt = self.parts.iter().rfind(|(_, part)| matches!(part, Part::Receipt(_)));
        let (is_paid, receipt_step, mut changed_ms) = (self.is_paid(), receipt.map_or(0, |(step, _)| *step), 0);
        for (pair, step) in self.steps.windows(2).zip(2_u32..) {
            let (statuses, parts) = ((pair[0].status, pair[1].status), self.parts_of(step as usize));
            if changes_sale(statuses, parts, is_paid && receipt_step <= step, changed_ms > 0) {
                changed_ms = pair[1].at_ms;
            }
        }
        changed_ms
    }
}
