//! Applies the decisions of a tax policy to a bill, and records them.
//!
//! The home tax comes off unit prices and the fee before any promotion, because a line's total must be its
//! price times its quantity.

use std::collections::{BTreeMap, BTreeSet};

use super::{
    arithmetic::{allocate, round},
    tax::{Taxable, charge_tax, mean_rate_ppm, taxes},
    worksheet::{TaxSheet, Worksheet},
};
use crate::{
    address::PricedPlace,
    pricing::{
        app_rates::GivenTax,
        basket::Article,
        bill::{Bill, BillLine, BillSettings, FeePart},
        rule_set::RuleSet,
        rules::{
            shipping::ShippingTemplate,
            tax::{GIFT_CARD_CLASS, TaxClass, WHOLE_PPM},
        },
        tax_basis::{OrderTax, TaxBasis, TaxComponent, TaxDeduction, TaxFlag},
        tax_decision::{TaxDecision, TaxFacts},
    },
    shop::Rounding,
};

impl TaxDeduction {
    /// Returns a price of the shop as the buyer pays it.
    pub fn net_minor(self, price_minor: i64) -> i64 {
        round(price_minor, WHOLE_PPM.into(), (WHOLE_PPM + self.rate_ppm).into(), Rounding::HalfUp)
    }

    /// Returns a price of which [`Self::net_minor`] is the given one.
    pub fn gross_minor(self, net_minor: i64) -> i64 {
        round(net_minor, (WHOLE_PPM + self.rate_ppm).into(), WHOLE_PPM.into(), Rounding::HalfUp)
    }
}

impl OrderTax {
    /// Returns the rates of its bill, for a calculation that must keep them.
    pub fn as_given(&self, bill: &Bill) -> GivenTax {
        let rates =
            bill.lines.iter().zip(&self.lines).map(|(line, basis)| (line.tax_rate_ppm, basis.without_amounts()));
        GivenTax {
            lines: rates.enumerate().filter(|(_, rate)| rate.1.has_local_rate()).collect(),
            fee: self.only_fee(),
        }
    }

    /// Returns the tax of the shipping fee, if it has one local rate.
    pub fn only_fee(&self) -> Option<(u32, TaxBasis)> {
        let [(rate_ppm, basis)] = &self.fee[..] else { return None };
        basis.has_local_rate().then(|| (*rate_ppm, basis.without_amounts()))
    }

    pub fn deduction(&self, position: usize) -> Option<TaxDeduction> {
        *self.deductions.get(position)?
    }
}

impl TaxBasis {
    fn without_amounts(&self) -> Self {
        Self { components: self.split(0), ..self.clone() }
    }

    /// Divides an amount of tax, which may be negative, among the components. The whole tax gives their own amounts.
    pub fn split(&self, tax_minor: i64) -> Vec<TaxComponent> {
        let has_amounts = self.components.iter().any(|one| one.tax_minor > 0);
        let weight = |one: &TaxComponent| if has_amounts { one.tax_minor } else { i64::from(one.rate_ppm) };
        let parts = allocate(tax_minor.abs(), &Vec::from_iter(self.components.iter().map(weight)));

        let shares = self.components.iter().zip(parts);
        shares.map(|(one, part)| TaxComponent { tax_minor: part * tax_minor.signum(), ..one.clone() }).collect()
    }
}

/// A line that is ready for the bill.
pub struct TaxedLine {
    pub line: BillLine,
    decided: Option<(TaxDecision, Option<TaxDeduction>)>,
}

impl Worksheet<'_> {
    pub fn place(&self) -> PricedPlace<'_> {
        (&self.bill.country, self.bill.region.as_deref(), &self.basket.postcode)
    }

    fn decide(&self, class: &str) -> TaxDecision {
        self.rules.set().decide_tax(class, self.place(), &self.basket.tax, self.basket.now_ms)
    }

    pub fn taxed(&self, mut line: BillLine, article: &Article, agreed: Option<&TaxDecision>) -> TaxedLine {
        if self.tax.is_none() {
            return TaxedLine { line, decided: None };
        }

        let decision = agreed.cloned().unwrap_or_else(|| self.decide(article.tax_class(&self.rules.set().tax)));
        line.tax_rate_ppm = decision.rate_ppm;
        let deduction = (decision.deducted_ppm > 0).then_some(TaxDeduction {
            rate_ppm: decision.deducted_ppm,
            list_price_minor: line.list_price_minor,
            price_minor: line.unit_price_minor,
        });
        if let Some(deduction) = deduction {
            line.list_price_minor = deduction.net_minor(line.list_price_minor);
            line.unit_price_minor = deduction.net_minor(line.unit_price_minor);
            line.total_minor = line.unit_price_minor.saturating_mul(line.quantity.into());
        }
        TaxedLine { line, decided: Some((decision, deduction)) }
    }

    pub fn add_line(&mut self, TaxedLine { line, decided }: TaxedLine) {
        self.bill.lines.push(line);
        if let Some((tax, (decision, deduction))) = self.tax.as_mut().zip(decided) {
            tax.lines.push(decision);
            tax.deductions.push(deduction);
        }
    }

    /// Returns a unit price of the shop as the buyer of a line pays it.
    pub fn deducted_minor(&self, line: usize, price_minor: i64) -> i64 {
        let deduction = self.tax.as_ref().and_then(|tax| tax.deductions[line]);
        deduction.map_or(price_minor, |deduction| deduction.net_minor(price_minor))
    }

    /// Returns a shipping fee of the shop as the buyer pays it.
    pub fn deducted_fee_minor(&self, fee_minor: i64) -> i64 {
        let deduction = self.tax.as_ref().and_then(|tax| tax.fee_deduction);
        deduction.map_or(fee_minor, |deduction| deduction.net_minor(fee_minor))
    }

    /// Decides the tax of the shipping fee, and returns the rate of the template's class.
    pub fn decide_fee(&mut self, template: &ShippingTemplate, fee_minor: i64, agreed: Option<TaxDecision>) -> u32 {
        let own = agreed.unwrap_or_else(|| self.decide(&template.tax_class));
        let own_ppm = own.rate_ppm;
        let Some(tax) = &mut self.tax else { return own_ppm };

        let mut home_rates = BTreeMap::<u32, i64>::new();
        if template.tax_like_goods == Some(true) {
            let lines = &self.basket.lines;
            tax.shipped = (0..lines.len()).filter(|at| lines[*at].0.needs_shipping()).collect();
            for at in &tax.shipped {
                *home_rates.entry(tax.lines[*at].deducted_ppm).or_default() += self.totals[*at].max(1);
            }
        } else {
            home_rates.insert(own.deducted_ppm, 1);
            tax.fee = Some(own);
        }

        let rate_ppm = mean_rate_ppm(&home_rates, BillSettings { prices_include_tax: false, ..self.bill.settings });
        let deduction = TaxDeduction { rate_ppm, list_price_minor: fee_minor, price_minor: fee_minor };
        tax.fee_deduction = (rate_ppm > 0).then_some(deduction);
        own_ppm
    }
}

impl TaxSheet {
    fn take(&mut self, given: &GivenTax, bill: &mut Bill) {
        let fits =
            |own: &TaxDecision, rate: &(u32, TaxBasis)| own.basis.has_local_rate() && own.basis.place == rate.1.place;
        for (at, (decision, line)) in self.lines.iter_mut().zip(&mut bill.lines).enumerate() {
            if let Some(rate) = given.lines.get(&at).filter(|rate| fits(decision, rate)) {
                decision.take(rate);
                line.tax_rate_ppm = decision.rate_ppm;
            }
        }

        let Some(rate) = &given.fee else { return };
        let own = self.fee.iter().chain(self.shipped.iter().map(|at| &self.lines[*at])).find(|own| fits(own, rate));
        if let Some(mut fee) = own.cloned() {
            fee.take(rate);
            self.fee = Some(TaxDecision { fee: None, ..fee });
            self.shipped.clear();
        }
    }

    /// Writes the taxes into a bill whose purchased lines have these `totals` after discounts.
    pub fn finish(mut self, bill: &mut Bill, totals: &[i64], facts: &TaxFacts) -> (Vec<FeePart>, OrderTax) {
        if let Some(given) = &facts.given {
            self.take(given, bill);
        }

        let are_free = self.shipped.iter().all(|at| totals[*at] == 0);
        let weight = |at: usize| if are_free { i64::from(bill.lines[at].quantity) } else { totals[at] };
        let of_goods = self.shipped.iter().map(|at| (self.lines[*at].for_fee(), weight(*at)));
        let mut fee = BTreeMap::<u32, TaxDecision>::new();
        let mut fee_weights = BTreeMap::<u32, i64>::new();
        for (decision, weight) in of_goods.chain(self.fee.iter().map(|own| (own.for_fee(), 1))) {
            *fee_weights.entry(decision.rate_ppm).or_default() += weight;
            fee.entry(decision.rate_ppm).or_insert(decision);
        }

        let settings = bill.settings;
        let decisions = Vec::from_iter(self.lines[..totals.len()].iter_mut().chain(fee.values_mut()));
        let fee_parts = charge_tax(bill, totals, fee_weights, |all| grouped_taxes(all, decisions, settings));

        let mut flags = BTreeSet::new();
        let mut limited_minor = 0;
        for (decision, line) in self.lines.iter().zip(&bill.lines) {
            flags.extend(decision.flags.iter().copied());
            if let Some(maximum) = decision.maxima.iter().find(|one| one.currency == bill.currency) {
                limited_minor += line.payable_minor - line.tax_minor;
                flags.extend((limited_minor > maximum.minor).then_some(TaxFlag::AboveMaximum));
            }
        }

        let basis = |TaxDecision { basis, .. }| {
            if basis.place.is_empty() { TaxBasis { place: bill.country.clone(), ..basis } } else { basis }
        };
        let tax = OrderTax {
            lines: self.lines.into_iter().map(basis).collect(),
            fee: fee.into_iter().map(|(rate_ppm, decision)| (rate_ppm, basis(decision))).collect(),
            flags: flags.into_iter().collect(),
            deductions: self.deductions,
            fee_deduction: self.fee_deduction,
            buyer: facts.buyer.clone(),
        };
        (fee_parts, tax)
    }
}

/// Returns the tax of each amount, and gives the components of its decision their parts. Amounts that are owed to
/// different places are never rounded together.
fn grouped_taxes(all: &[Taxable], mut decisions: Vec<&mut TaxDecision>, settings: BillSettings) -> Vec<i64> {
    let is_same_tax = |left: &TaxDecision, right: &TaxDecision| {
        left.rate_ppm == right.rate_ppm
            && left.basis.place == right.basis.place
            && left.basis.components == right.basis.components
    };
    let mut groups: Vec<Vec<usize>> = Vec::new();
    for (at, decision) in decisions.iter().enumerate() {
        match groups.iter_mut().find(|group| is_same_tax(&*decisions[group[0]], decision)) {
            Some(group) => group.push(at),
            None => groups.push(vec![at]),
        }
    }

    let mut result = vec![0; all.len()];
    for members in groups {
        let first = TaxDecision::clone(&*decisions[members[0]]);
        let taxes_at =
            |rate_ppm: u32| taxes(&Vec::from_iter(members.iter().map(|at| Taxable { rate_ppm, ..all[*at] })), settings);

        // A price that includes its taxes has one net amount, so it can only be rounded once.
        if first.rounds_each_component && first.basis.components.len() > 1 && !settings.prices_include_tax {
            for (number, component) in first.basis.components.iter().enumerate() {
                for (at, tax_minor) in members.iter().zip(taxes_at(component.rate_ppm)) {
                    decisions[*at].basis.components[number].tax_minor = tax_minor;
                    result[*at] += tax_minor;
                }
            }
            continue;
        }

        let combined = taxes_at(first.rate_ppm);
        let mut left = TaxBasis { components: first.basis.split(combined.iter().sum()), ..first.basis };
        for (at, tax_minor) in members.iter().zip(combined) {
            let parts = left.split(tax_minor);
            left.components.iter_mut().zip(&parts).for_each(|(rest, part)| rest.tax_minor -= part.tax_minor);
            decisions[*at].basis.components = parts;
            result[*at] = tax_minor;
        }
    }
    result
}

impl RuleSet {
    /// Returns a bill with the same prices and discounts, and the taxes that these rules give them. `classes` has
    /// the tax class of each line.
    pub fn tax_again(
        &self,
        sold: &Bill,
        classes: &[&str],
        place: PricedPlace<'_>,
        facts: &TaxFacts,
        now_ms: i64,
    ) -> (Bill, Vec<FeePart>, OrderTax) {
        assert_eq!(classes.len(), sold.lines.len(), "each line needs its tax class");
        let decide = |class: &str| self.decide_tax(class, place, facts, now_ms);
        let mut sheet = TaxSheet { lines: classes.iter().copied().map(decide).collect(), ..TaxSheet::default() };
        let mut bill = sold.clone();
        for (line, decision) in bill.lines.iter_mut().zip(&sheet.lines) {
            line.tax_rate_ppm = decision.rate_ppm;
        }

        let purchased = sold.lines.iter().filter(|line| !line.gift);
        let totals: Vec<i64> = purchased.map(|line| line.total_minor - line.discount_minor()).collect();
        if let Some(shipping) = &sold.shipping {
            let template = self.template_of(shipping.method).filter(|one| one.tax_like_goods != Some(true));
            let is_service = |at: usize| {
                classes[at] == GIFT_CARD_CLASS || self.tax.class(classes[at]).is_some_and(TaxClass::is_service)
            };
            let are_services = (0..totals.len()).all(is_service);
            match template {
                Some(template) => sheet.fee = Some(decide(&template.tax_class)),
                None => sheet.shipped = (0..totals.len()).filter(|at| are_services || !is_service(*at)).collect(),
            }
        }

        let (fee_parts, tax) = sheet.finish(&mut bill, &totals, facts);
        if tax.flags.contains(&TaxFlag::AboveMaximum) && !facts.is_above_maximum {
            return self.tax_again(sold, classes, place, &TaxFacts { is_above_maximum: true, ..facts.clone() }, now_ms);
        }
        (bill, fee_parts, tax)
    }
}
