//! The worth of sold goods where their bill does not show it: bundles, SKUs of another currency, and
//! units without a price. It uses the present prices of the SKUs, and never converts an amount.

use std::collections::BTreeMap;

use agora_domain::{Currency, Money, Order, SkuId, order::Savings, stock::SkuPolicy};
use agora_storage::Result;

use super::ReadView;

/// One sum for each currency. Sums saturate, because a wrong report must not stop a node.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CurrencySums(BTreeMap<Currency, i64>);

impl CurrencySums {
    pub fn add(&mut self, amount: Money, times: u32) {
        let sum = self.0.entry(amount.currency).or_default();
        *sum = sum.saturating_add(amount.minor.saturating_mul(times.into()));
    }

    pub fn minor_in(&self, currency: Currency) -> i64 {
        self.0.get(&currency).copied().unwrap_or(0)
    }

    pub fn amounts(&self) -> Vec<Money> {
        self.0.iter().map(|(currency, minor)| Money::new(*minor, *currency)).collect()
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

/// The units that have no usual price in their order's currency.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct UnvaluedGoods {
    /// The worth of the units that are priced in other currencies.
    pub foreign: CurrencySums,
    /// The amount that the order charges for their lines.
    pub charged_minor: i64,
    /// The units priced 0, whether they are bought, given as gifts or contained in bundles.
    pub unpriced_units: u64,
}

impl UnvaluedGoods {
    pub fn is_empty(&self) -> bool {
        self.foreign.is_empty() && self.unpriced_units == 0
    }

    /// Adds those of another order in the same currency.
    pub fn add(&mut self, more: &Self) {
        for amount in more.foreign.amounts() {
            self.foreign.add(amount, 1);
        }
        self.charged_minor = self.charged_minor.saturating_add(more.charged_minor);
        self.unpriced_units = self.unpriced_units.saturating_add(more.unpriced_units);
    }
}

#[derive(Debug)]
pub struct SaleWorth {
    /// A bundle counts at the prices of its components, if they are higher than its own.
    pub savings: Savings,
    pub unvalued: UnvaluedGoods,
}

impl ReadView {
    /// Returns the prices of the components of one bundle together.
    ///
    /// # Errors
    /// Storage errors.
    pub fn bundle_contents(&self, policy: &SkuPolicy) -> Result<CurrencySums> {
        let mut contents = CurrencySums::default();
        for component in &policy.bundle {
            if let Some(sku) = self.sku(component.sku_id)? {
                contents.add(sku.terms.price, component.quantity);
            }
        }
        Ok(contents)
    }

    /// Returns the worth of one unit in all currencies but one: the higher of its own price and its
    /// [`Self::bundle_contents`].
    ///
    /// # Errors
    /// Storage errors.
    pub fn foreign_worth(&self, sku: SkuId, mut contents: CurrencySums, except: Currency) -> Result<Vec<Money>> {
        if let Some(own) = self.sku(sku)?.map(|sku| sku.terms.price) {
            let minor = contents.0.entry(own.currency).or_default();
            *minor = own.minor.max(*minor);
        }
        contents.0.remove(&except);
        Ok(contents.amounts())
    }

    /// Returns the units priced 0 among the components of one bundle.
    ///
    /// # Errors
    /// Storage errors.
    pub fn unpriced_components(&self, policy: &SkuPolicy) -> Result<u64> {
        let mut units = 0;
        for component in &policy.bundle {
            if self.is_unpriced(component.sku_id)? {
                units += u64::from(component.quantity);
            }
        }
        Ok(units)
    }

    /// Returns whether the present price of a SKU is 0.
    ///
    /// # Errors
    /// Storage errors.
    pub fn is_unpriced(&self, sku: SkuId) -> Result<bool> {
        Ok(self.sku(sku)?.is_some_and(|sku| sku.terms.price.minor == 0))
    }

    /// Values all units of an order as it was sold.
    ///
    /// # Errors
    /// Storage errors.
    pub fn sale_worth(&self, order: &Order) -> Result<SaleWorth> {
        let (currency, bundles) = (order.total.currency, order.bundles());
        let (mut contents_minor, mut unvalued) = (BTreeMap::new(), UnvaluedGoods::default());
        for (line, id) in order.lines.iter().zip(1_u32..) {
            let billed = order.bill().and_then(|bill| bill.lines.get(id as usize - 1));
            let contents = bundles.get(&line.sku).map(|policy| self.bundle_contents(policy));
            let contents = contents.transpose()?.unwrap_or_default();
            let minor = contents.minor_in(currency);
            contents_minor.insert(line.sku, minor);
            let foreign = self.foreign_worth(line.sku, contents, currency)?;
            if !foreign.is_empty() {
                let charged_minor = billed.map_or(line.total.minor, |billed| billed.payable_minor);
                unvalued.charged_minor = unvalued.charged_minor.saturating_add(charged_minor);
            }
            // The prices in a replacement are only surcharges, and a gift of another currency has none.
            let is_unpriced = if order.replaces().is_some() {
                self.is_unpriced(line.sku)?
            } else {
                let is_foreign_gift = billed.is_some_and(|one| one.gift) && foreign.iter().any(|one| one.minor > 0);
                !is_foreign_gift && billed.map_or(line.unit_price.minor, |billed| billed.list_price_minor) == 0
            };
            let components = bundles.get(&line.sku).map_or(Ok(0), |policy| self.unpriced_components(policy))?;
            let units = components.max(is_unpriced.into()).saturating_mul(line.quantity.into());
            unvalued.unpriced_units = unvalued.unpriced_units.saturating_add(units);
            for amount in foreign {
                unvalued.foreign.add(amount, line.quantity);
            }
        }
        Ok(SaleWorth { savings: order.savings(&contents_minor), unvalued })
    }
}
