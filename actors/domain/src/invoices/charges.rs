//! The charges of an order, as the lines of an invoice.
//!
//! Nothing is priced again: amounts and taxes are those that the ledger has booked, from the order's
//! bill less its reductions and refunds. `chargebacks` are the ids of the refunds that lost disputes have
//! caused, which only their documents tell.

use std::collections::BTreeMap;

use super::invoice::{InvoiceLine, InvoiceLineType};
use crate::{
    fields::{FieldEntry, printed},
    id::Uid,
    order::{LineShare, Order, Share},
    pricing::{
        Bill, BillShipping, FeePart, TaxBasis, TaxComponent, TaxReason, WHOLE_PPM, mean_rate_ppm, round, spread,
    },
    shop::Rounding,
};

/// Maximum size of the names of all lines, in bytes, so that the largest order fits into a document.
const NAMES_BYTES_MAX: usize = 16_000;
/// Maximum size of the values of a line or of the order, in bytes, so that they fit on a page.
const FIELDS_BYTES_MAX: usize = 600;

/// A charge without units, at one rate. Invoices and reports both take it from here.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RatedCharge {
    /// The position of the free item whose price is withheld, from 0. `None` for the shipping fee.
    pub line: Option<u32>,
    pub tax_rate_ppm: u32,
    pub share: Share,
    pub basis: TaxBasis,
}

impl Order {
    /// Returns no line if the sale is undone.
    pub fn charges(&self, chargebacks: &[Uid]) -> Vec<InvoiceLine> {
        let Some(kept) = self.kept_shares(chargebacks) else { return Vec::new() };
        let mut lines: Vec<_> = kept.lines.iter().map(|line| self.charged_item(line)).collect();

        let shipping = self.bill().and_then(|bill| bill.shipping.as_ref());
        for RatedCharge { line, tax_rate_ppm, share, basis } in self.rated_charges(chargebacks) {
            let kind = if line.is_some() { InvoiceLineType::Withheld } else { InvoiceLineType::Shipping };
            let name = shipping.filter(|_| line.is_none()).map(|shipping| shipping.name.clone()).unwrap_or_default();
            add(&mut lines, &InvoiceLine { name, ..money_line(kind, tax_rate_ppm, share, &basis) }, 1);
        }
        lines.retain(has_content);
        lines
    }

    /// Returns what is left of the shipping fee, even if that is 0, and the withheld money.
    pub fn rated_charges(&self, chargebacks: &[Uid]) -> Vec<RatedCharge> {
        let Some(bill) = self.bill() else { return Vec::new() };
        let Some(kept) = self.kept_shares(chargebacks) else { return Vec::new() };
        let fee = match (self.fee_parts(), &bill.shipping) {
            (Some(parts), _) => fee_by_parts(parts, kept.shipping),
            (None, Some(shipping)) => fee_by_goods(bill, shipping, kept.shipping),
            (None, None) => Vec::new(),
        };
        let mut charges = Vec::from_iter(fee.into_iter().map(|(tax_rate_ppm, share)| RatedCharge {
            line: None,
            tax_rate_ppm,
            share,
            basis: self.fee_tax(tax_rate_ppm),
        }));

        for ((share, billed), position) in self.withheld_by_line().into_iter().zip(&bill.lines).zip(0_u32..) {
            if share == Share::default() {
                continue;
            }

            // Issued invoices of orders without reasons have a few cents, whose tax is 0, at 0 %.
            let is_untaxed = share.tax_minor == 0 && self.tax().is_none();
            let tax_rate_ppm = if is_untaxed { 0 } else { billed.tax_rate_ppm };
            let own = self.line_tax(position as usize);
            let basis = if is_untaxed { TaxBasis::new(own.reason, &own.place, 0) } else { own };
            charges.push(RatedCharge { line: Some(position), tax_rate_ppm, share, basis });
        }
        charges
    }

    /// Returns the named parts of the tax in [`Self::charges`].
    pub(super) fn charged_components(&self, chargebacks: &[Uid]) -> Vec<TaxComponent> {
        let mut sums = Vec::new();
        for line in self.kept_shares(chargebacks).map(|kept| kept.lines).unwrap_or_default() {
            add_components(&mut sums, &self.line_tax(line.line_id as usize - 1).split(line.share.tax_minor), 1);
        }
        for charge in self.rated_charges(chargebacks) {
            add_components(&mut sums, &charge.basis.split(charge.share.tax_minor), 1);
        }
        sums
    }

    fn charged_item(&self, &LineShare { line_id, quantity, share }: &LineShare) -> InvoiceLine {
        let (position, quantity) = (line_id as usize - 1, i64::from(quantity));
        let (line, bill) = (&self.lines[position], self.bill());
        let billed = bill.and_then(|bill| bill.lines.get(position));
        let rate = billed.map_or(0, |billed| billed.tax_rate_ppm);
        let unit_minor = billed.map_or(line.unit_price.minor, |billed| billed.unit_price_minor);
        let includes_tax = bill.is_some_and(|bill| bill.settings.prices_include_tax);
        let (whole, included_ppm) = (i64::from(WHOLE_PPM), if includes_tax { i64::from(rate) } else { 0 });
        let net = |minor: i64| round(minor, whole, whole + included_ppm, Rounding::HalfUp);
        let priced_minor = share.amount_minor - if includes_tax { 0 } else { share.tax_minor };

        // Refunded tax is no discount, and neither is the cent by which its rounding can differ.
        let refunded_ppm = i64::from(self.refunded_rate_ppm(position));
        let untaxed = |minor: i64| round(minor, whole, whole + refunded_ppm, Rounding::HalfUp);
        let off_minor = untaxed(unit_minor * quantity) - priced_minor;
        let off_minor = if refunded_ppm > 0 && off_minor == 1 { 0 } else { off_minor.max(0) };
        let unit_minor = untaxed(unit_minor);

        let room = NAMES_BYTES_MAX / self.lines.len();
        let name = line.name.char_indices().take_while(|(at, _)| *at < room).map(|(_, sign)| sign).collect();
        InvoiceLine {
            line_id,
            sku_code: line.code.clone(),
            name,
            fields_text: fields_text(self.line_fields(position), room.saturating_sub(line.name.len())),
            quantity,
            unit_price_minor: net(unit_minor),
            discount_minor: net(off_minor),
            gross_price_minor: includes_tax.then_some(unit_minor),
            ..money_line(InvoiceLineType::Item, rate, share, &self.line_tax(position))
        }
    }
}

pub(super) fn fields_text(entries: &[FieldEntry], room_bytes: usize) -> Option<String> {
    let mut text = printed(entries).join("; ");
    let end = text.char_indices().map(|(at, _)| at).find(|at| *at >= room_bytes.min(FIELDS_BYTES_MAX));
    if let Some(end) = end {
        text.replace_range(end.., "…");
    }
    (!text.is_empty()).then_some(text)
}

fn money_line(kind: InvoiceLineType, tax_rate_ppm: u32, share: Share, basis: &TaxBasis) -> InvoiceLine {
    let is_recorded = basis.reason != TaxReason::Unrecorded;
    InvoiceLine {
        kind,
        line_id: 0,
        sku_code: String::new(),
        name: String::new(),
        quantity: 0,
        unit_price_minor: 0,
        discount_minor: 0,
        tax_rate_ppm,
        tax_minor: share.tax_minor,
        gross_minor: share.amount_minor,
        tax_category: is_recorded.then_some(basis.category),
        tax_reason: is_recorded.then_some(basis.reason),
        gross_price_minor: None,
        fields_text: None,
    }
}

fn has_content(line: &InvoiceLine) -> bool {
    (line.quantity, line.tax_minor, line.gross_minor) != (0, 0, 0)
}

fn fee_by_parts(parts: &[FeePart], kept: Share) -> Vec<(u32, Share)> {
    let divide = |minor: i64, weight: fn(&FeePart) -> i64| {
        spread(minor, &Vec::from_iter(parts.iter().map(|part| i128::from(weight(part)))))
    };
    let nets = divide(kept.amount_minor - kept.tax_minor, |part| part.payable_minor - part.tax_minor);
    let taxes = divide(kept.tax_minor, |part| part.tax_minor);

    let shares = nets.into_iter().zip(taxes).map(|(net, tax_minor)| Share { amount_minor: net + tax_minor, tax_minor });
    parts.iter().map(|part| part.tax_rate_ppm).zip(shares).collect()
}

/// Divides a fee without stored parts: it has one rate, or is from before feature level 9. If it is taxed
/// like the goods, its bill has the mean of their rates. Issued invoices have this division.
fn fee_by_goods(bill: &Bill, shipping: &BillShipping, kept: Share) -> Vec<(u32, Share)> {
    let purchased = || bill.lines.iter().filter(|line| !line.gift);
    let are_free = purchased().all(|line| line.payable_minor == 0);
    let (mut priced, mut gross) = (BTreeMap::<u32, i64>::new(), BTreeMap::<u32, i128>::new());
    for line in purchased().filter(|line| are_free || line.payable_minor > 0) {
        let weight = |minor: i64| if are_free { i64::from(line.quantity) } else { minor };
        *priced.entry(line.tax_rate_ppm).or_default() += weight(line.total_minor - line.discount_minor());
        *gross.entry(line.tax_rate_ppm).or_default() += i128::from(weight(line.payable_minor));
    }
    if priced.len() < 2 || mean_rate_ppm(&priced, bill.settings) != shipping.tax_rate_ppm {
        gross = [(shipping.tax_rate_ppm, 1)].into();
    }
    let amounts = spread(kept.amount_minor, &Vec::from_iter(gross.values().copied()));
    let tax_in = |(rate, minor): (&u32, &i64)| {
        i128::from(*minor) * i128::from(*rate) * 1_000 / (i128::from(WHOLE_PPM) + i128::from(*rate))
    };
    let taxes = spread(kept.tax_minor, &Vec::from_iter(gross.keys().zip(&amounts).map(tax_in)));
    let shares = amounts.into_iter().zip(taxes).map(|(amount_minor, tax_minor)| Share { amount_minor, tax_minor });
    gross.into_keys().zip(shares).collect()
}

/// Returns what remains of `lines` without `others`. A line that only `others` have is negative.
pub(super) fn less(mut lines: Vec<InvoiceLine>, others: &[InvoiceLine]) -> Vec<InvoiceLine> {
    for other in others {
        add(&mut lines, other, -1);
    }
    lines.retain(has_content);
    lines
}

fn add(lines: &mut Vec<InvoiceLine>, other: &InvoiceLine, sign: i64) {
    let key = |line: &InvoiceLine| (line.kind, line.line_id, line.tax_rate_ppm, line.tax_reason);
    let at = lines.iter().position(|line| key(line) == key(other)).unwrap_or(lines.len());
    if at == lines.len() {
        lines.push(InvoiceLine { quantity: 0, discount_minor: 0, tax_minor: 0, gross_minor: 0, ..other.clone() });
    }

    let line = &mut lines[at];
    line.quantity += sign * other.quantity;
    line.discount_minor += sign * other.discount_minor;
    line.tax_minor += sign * other.tax_minor;
    line.gross_minor += sign * other.gross_minor;
}

pub(super) fn add_components(sums: &mut Vec<TaxComponent>, others: &[TaxComponent], sign: i64) {
    for other in others {
        let tax_minor = sign * other.tax_minor;
        match sums.iter_mut().find(|sum| sum.name == other.name && sum.rate_ppm == other.rate_ppm) {
            Some(sum) => sum.tax_minor += tax_minor,
            None => sums.push(TaxComponent { tax_minor, ..other.clone() }),
        }
    }
}
