//! The cash that the carrier collects with the parcels of an order.

use serde_json::json;

use super::{payment::PaymentMethod, state::Order};
use crate::{
    document::{CodedRefusal, RefusalCode},
    json_text::money_object,
    money::Money,
};

impl Order {
    /// Returns the cash on delivery for the parcel at a position, from 1. Each parcel collects for its own
    /// goods, so that refusing one does not make another free. The first also collects the shipping fee.
    pub fn cash_to_collect(&self, position: usize) -> Option<Money> {
        self.amount_due().filter(|_| self.payment_method() == Some(PaymentMethod::CashOnDelivery))?;
        let mut parcels = self.parts.iter().filter_map(|(step, part)| Some((*step, part.as_parcel()?)));
        let (step, parcel) = parcels.nth(position - 1)?;
        // A label that is printed again must ask for the same amount.
        let then = self.clone().at_version(step.into());
        let (due, mut units): (_, Vec<u32>) =
            (then.amount_due()?, then.line_progress().iter().map(|line| line.unshipped).collect());
        let waiting = price_of(self, &units);
        for sent in &parcel.lines {
            units[sent.line_id as usize - 1] += sent.quantity;
        }
        let own = if position == 1 { i128::MAX } else { price_of(self, &units) - waiting };
        let minor = i64::try_from(own.min(i128::from(due.minor) - waiting)).ok()?;
        (minor > 0).then(|| Money::new(minor, due.currency))
    }

    /// Returns the cash that is due for the parcels so far, if later ones have more to collect.
    pub fn due_for_shipped(&self) -> Option<Money> {
        let due = self.amount_due().filter(|_| self.carrier_collects())?;
        let unshipped: Vec<u32> = self.line_progress().iter().map(|line| line.unshipped).collect();
        let waiting = i64::try_from(price_of(self, &unshipped)).ok()?;
        (waiting > 0).then(|| Money::new((due.minor - waiting).max(0), due.currency))
    }

    /// Checks that the carrier can have collected all that is due.
    ///
    /// # Errors
    /// Later parcels have a part of it to collect.
    pub fn check_all_collected(&self) -> Result<(), CodedRefusal> {
        let Some(shipped) = self.due_for_shipped() else { return Ok(()) };
        let detail =
            format!("{shipped} is due for the parcels so far, and later ones collect the rest: send the amount");
        let details = json!({"due_for_shipped": money_object::value(shipped)});
        Err(CodedRefusal::new(RefusalCode::PriceChanged, detail, &details))
    }
}

/// Returns the price of some units of each line, in minor units.
fn price_of(order: &Order, units: &[u32]) -> i128 {
    let prices = order.lines.iter().enumerate().map(|(at, line)| {
        let payable = order.bill().map_or(line.total.minor, |bill| bill.lines[at].payable_minor);
        i128::from(payable) * i128::from(units[at]) / i128::from(line.quantity)
    });
    prices.sum()
}
