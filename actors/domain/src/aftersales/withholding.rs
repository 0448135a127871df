//! The money that an order has withheld for kept gifts and free units, which their return pays out.

use super::settings::AftersaleSettings;
use crate::{money::Money, order::Order};

impl Order {
    /// Returns the money that is withheld now; `None` if there is none.
    pub fn withheld(&self) -> Option<Money> {
        let shares = self.refunds().map(|refund| &refund.shares).chain(self.reductions().map(|less| &less.shares));
        let minor: i64 = shares.map(|shares| shares.withheld_minor).sum();
        (minor > 0).then(|| Money::new(minor, self.total.currency))
    }
}

/// Returns the end of the time that a buyer has to ask for withheld money. The refund that withholds it
/// may come after the order's own time for requests.
pub(super) fn after_withholding_ms(order: &Order, cases: &AftersaleSettings) -> Option<i64> {
    let refunds = order.parts_with_steps().filter_map(|(step, part)| Some((step.at_ms, part.as_refund()?)));
    let last_ms = refunds.filter(|(_, refund)| refund.shares.withheld_minor > 0).map(|(at_ms, _)| at_ms).max()?;
    order.withheld().map(|_| last_ms.saturating_add_unsigned(cases.return_within.ms))
}
