//! Tax, on what is left after all discounts.

use super::{
    arithmetic::{round, unit_shares},
    worksheet::Worksheet,
};
use crate::pricing::{
    bill::BillSettings,
    rules::{tax::WHOLE_PPM, trade::TaxCalculation},
};

impl Worksheet<'_> {
    pub fn add_tax(&mut self) {
        let settings = self.bill.settings;
        // Gifts have no current total: their tax and payable amount stay 0.
        for (line, total) in self.bill.lines.iter_mut().zip(&self.totals) {
            (line.tax_minor, line.payable_minor) = tax_and_payable(*total, line.quantity, line.tax_rate_ppm, settings);
        }
        let fee = self.bill.shipping_minor();
        if let Some(shipping) = &mut self.bill.shipping {
            (shipping.tax_minor, shipping.payable_minor) = tax_and_payable(fee, 1, shipping.tax_rate_ppm, settings);
        }
    }
}

fn tax_and_payable(amount: i64, quantity: u32, rate_ppm: u32, settings: BillSettings) -> (i64, i64) {
    let (rate, whole) = (i64::from(rate_ppm), i64::from(WHOLE_PPM));
    let tax_on = |amount| {
        if settings.prices_include_tax {
            amount - round(amount, whole, whole + rate, settings.rounding)
        } else {
            round(amount, rate, whole, settings.rounding)
        }
    };
    let tax = match settings.tax_calculation {
        TaxCalculation::LineItemLevel => tax_on(amount),
        TaxCalculation::UnitPriceLevel => {
            unit_shares(amount, quantity).into_iter().map(|(share, units)| tax_on(share) * units).sum()
        }
    };
    (tax, if settings.prices_include_tax { amount } else { amount + tax })
}
