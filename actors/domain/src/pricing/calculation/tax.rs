//! Tax, on what is left after all discounts.

use std::collections::BTreeMap;

use super::{
    arithmetic::{allocate, round, unit_shares},
    worksheet::Worksheet,
};
use crate::pricing::{
    bill::{Bill, BillSettings, FeePart},
    rules::{tax::WHOLE_PPM, trade::TaxCalculation},
};

/// A line, or a part of the shipping fee.
pub struct Taxable {
    pub amount_minor: i64,
    pub quantity: u32,
    pub rate_ppm: u32,
}

impl Worksheet<'_> {
    /// Taxes a bill without a policy. Returns the parts of a shipping fee that has several rates.
    pub fn add_tax(&mut self) -> Vec<FeePart> {
        let settings = self.bill.settings;
        let fee_weights = self.fee_weights();
        charge_tax(&mut self.bill, &self.totals, fee_weights, |all| taxes(all, settings))
    }

    /// Returns the rates of the shipping fee, each with the weight of its part. Some weight is above 0.
    fn fee_weights(&self) -> BTreeMap<u32, i64> {
        let Some(shipping) = &self.bill.shipping else { return BTreeMap::new() };
        if self.tariff.is_none_or(|(template, _)| template.tax_like_goods != Some(true)) || self.totals.is_empty() {
            return [(shipping.tax_rate_ppm, 1)].into();
        }
        let totals = self.basket.without_gift_cards(&self.totals);
        let are_free = totals.iter().all(|total| *total == 0);
        let mut weights = BTreeMap::new();
        for (at, (line, total)) in self.bill.lines.iter().zip(&totals).enumerate() {
            if self.basket.lines[at].0.is_gift_card() {
                continue;
            }
            *weights.entry(line.tax_rate_ppm).or_default() += if are_free { line.quantity.into() } else { *total };
        }
        weights
    }
}

/// Writes taxes and payable amounts into a bill. `taxes_of` receives the purchased lines, then the parts of the fee.
pub fn charge_tax(
    bill: &mut Bill,
    totals: &[i64],
    fee_weights: BTreeMap<u32, i64>,
    taxes_of: impl FnOnce(&[Taxable]) -> Vec<i64>,
) -> Vec<FeePart> {
    let settings = bill.settings;
    let payable = |amount, tax| if settings.prices_include_tax { amount } else { amount + tax };
    let fee = bill.shipping_minor();
    let fee_parts = allocate(fee, &fee_weights.values().copied().collect::<Vec<_>>());
    // Gifts have no current total: their tax and payable amount stay 0.
    let lines = bill.lines.iter().zip(totals).map(|(line, total)| (*total, line.quantity, line.tax_rate_ppm));
    let all = lines.chain(fee_parts.iter().copied().zip(fee_weights.keys()).map(|(part, rate)| (part, 1, *rate)));
    let all: Vec<_> =
        all.map(|(amount_minor, quantity, rate_ppm)| Taxable { amount_minor, quantity, rate_ppm }).collect();
    let mut taxes = taxes_of(&all).into_iter();
    for ((total, line), tax) in totals.iter().zip(&mut bill.lines).zip(&mut taxes) {
        (line.tax_minor, line.payable_minor) = (tax, payable(*total, tax));
    }
    if let Some(shipping) = &mut bill.shipping {
        shipping.tax_rate_ppm = mean_rate_ppm(&fee_weights, settings);
        shipping.tax_minor = taxes.as_slice().iter().sum();
        shipping.payable_minor = payable(fee, shipping.tax_minor);
    }
    if fee == 0 || fee_weights.len() < 2 {
        return Vec::new();
    }

    let part = |((tax_rate_ppm, minor), tax_minor): ((u32, i64), i64)| FeePart {
        tax_rate_ppm,
        tax_minor,
        payable_minor: payable(minor, tax_minor),
    };
    fee_weights.into_keys().zip(fee_parts).zip(taxes).map(part).collect()
}

pub fn taxes(all: &[Taxable], settings: BillSettings) -> Vec<i64> {
    let whole = i64::from(WHOLE_PPM);
    let tax_on = |amount, rate_ppm: u32| {
        if settings.prices_include_tax {
            amount - round(amount, whole, whole + i64::from(rate_ppm), settings.rounding)
        } else {
            round(amount, rate_ppm.into(), whole, settings.rounding)
        }
    };
    match settings.tax_calculation {
        TaxCalculation::LineItemLevel => all.iter().map(|one| tax_on(one.amount_minor, one.rate_ppm)).collect(),
        TaxCalculation::UnitPriceLevel => {
            let of_units = |one: &Taxable| -> i64 {
                let shares = unit_shares(one.amount_minor, one.quantity).into_iter();
                shares.map(|(share, units)| tax_on(share, one.rate_ppm) * units).sum()
            };
            all.iter().map(of_units).collect()
        }
        TaxCalculation::RateLevel => {
            let mut by_rate = BTreeMap::<u32, Vec<usize>>::new();
            all.iter().enumerate().for_each(|(at, one)| by_rate.entry(one.rate_ppm).or_default().push(at));
            let mut taxes = vec![0; all.len()];
            for (rate_ppm, members) in by_rate {
                let amounts: Vec<i64> = members.iter().map(|at| all[*at].amount_minor).collect();
                let parts = allocate(tax_on(amounts.iter().sum(), rate_ppm), &amounts);
                members.into_iter().zip(parts).for_each(|(at, part)| taxes[at] = part);
            }
            taxes
        }
    }
}

impl BillSettings {
    /// Returns the price of one unit with its tax, if prices include none.
    pub fn gross_minor(self, net_minor: i64, rate_ppm: u32) -> i64 {
        net_minor + round(net_minor, rate_ppm.into(), WHOLE_PPM.into(), self.rounding)
    }
}

/// Returns the mean of some rates, weighted by amounts without their tax.
pub fn mean_rate_ppm(weights: &BTreeMap<u32, i64>, settings: BillSettings) -> u32 {
    let (whole, mut sum, mut all) = (i128::from(WHOLE_PPM), 0, 0);
    for (&rate, &weight) in weights {
        let included = if settings.prices_include_tax { i128::from(rate) } else { 0 };
        let net = i128::from(weight) * whole * whole / (whole + included);
        sum += net * i128::from(rate);
        all += net;
    }
    ((sum + all / 2) / all.max(1)) as u32
}
