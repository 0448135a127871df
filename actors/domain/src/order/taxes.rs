//! The reasons of an order's tax, and the place for which it was priced. Positions of lines count from 0.

use super::{parts::Part, state::Order};
use crate::{
    address::PricedPlace,
    pricing::{OrderTax, TaxBasis, TaxDeduction, TaxFlag, TaxReason},
};

impl Order {
    /// Returns `None` if the present bill was calculated without a tax policy.
    pub fn tax(&self) -> Option<&OrderTax> {
        self.latest(|part| match part {
            Part::Tax(tax) => Some(Some(tax.as_ref())),
            // Earlier parts are those of another bill.
            Part::Bill(_) => Some(None),
            _ => None,
        })?
    }

    pub fn has_tax_flag(&self, flag: TaxFlag) -> bool {
        self.tax().is_some_and(|tax| tax.flags.contains(&flag))
    }

    pub fn line_tax(&self, position: usize) -> TaxBasis {
        let stored = self.tax().and_then(|tax| tax.lines.get(position)).cloned();
        stored.unwrap_or_else(|| {
            if self.is_gift_card(position as u32 + 1) {
                return TaxBasis::new(TaxReason::GiftCard, "", 0);
            }
            let line = self.bill().and_then(|bill| bill.lines.get(position));
            self.unrecorded(line.map_or(0, |line| line.tax_rate_ppm))
        })
    }

    /// Returns the basis of the part of the shipping fee that has a rate.
    pub fn fee_tax(&self, rate_ppm: u32) -> TaxBasis {
        let parts = self.tax().map(|tax| tax.fee.as_slice()).unwrap_or_default();
        match (parts.iter().find(|(own, _)| *own == rate_ppm), parts.first()) {
            (Some((_, basis)), _) => basis.clone(),
            // A fee of 0 is not divided, and has the mean of its rates.
            (None, Some((_, first))) => TaxBasis::new(first.reason, &first.place, rate_ppm),
            (None, None) => self.unrecorded(rate_ppm),
        }
    }

    fn unrecorded(&self, rate_ppm: u32) -> TaxBasis {
        TaxBasis::new(TaxReason::Unrecorded, self.bill().map_or("", |bill| bill.country.as_str()), rate_ppm)
    }

    pub fn tax_deduction(&self, position: usize) -> Option<TaxDeduction> {
        self.tax()?.deduction(position)
    }

    /// Returns the place of the bill, even if staff have changed the address since.
    pub fn priced_place(&self) -> Option<PricedPlace<'_>> {
        let bill = self.bill()?;
        let (billed, _) = self.parts.iter().rfind(|(_, part)| matches!(part, Part::Bill(_)))?;
        let postcode = self.parts.iter().rev().find_map(|(step, part)| match part {
            Part::Address(to) if step <= billed && to.country == bill.country => Some(to.postal_code.as_str()),
            _ => None,
        });
        Some((bill.country.as_str(), bill.region.as_deref(), postcode.unwrap_or_default()))
    }
}
