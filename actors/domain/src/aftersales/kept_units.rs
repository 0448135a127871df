//! The units that a buyer has of a purchase after all its cases.
//!
//! The result is the same however the buyer divides a request into cases, and in whatever order they
//! are settled.

use std::{collections::BTreeMap, sync::Arc};

use super::{
    case::{Aftersale, CaseLine, CaseType},
    payback::first_line,
};
use crate::{
    id::{SkuId, Uid},
    order::Order,
    pricing::KeptLine,
};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum UnitsFate {
    /// The buyer has them as one of these SKUs. The two differ while another exchange is open, which
    /// may be granted or withdrawn, so each check takes the one that is worse for the shop.
    Kept([SkuId; 2]),
    /// The buyer has them, and more than half of their money back.
    Compensated,
    /// Another open case refunds or compensates them, unless it is withdrawn or rejected.
    Pending,
}

#[derive(Clone, Copy, Debug)]
pub struct KeptUnits {
    /// The line of the first order of the purchase.
    pub line_id: u32,
    pub quantity: u32,
    pub fate: UnitsFate,
    /// The price at which the buyer has got their SKU; the lower one if there are two.
    pub price_minor: i64,
}

impl KeptUnits {
    /// Returns those of some units of the purchase `first` whose fate `counts`. No exchange raises their price.
    pub fn lines(first: &Order, units: &[Self], counts: impl Fn(UnitsFate) -> bool) -> Vec<KeptLine> {
        let mut quantities = BTreeMap::<(u32, i64), u32>::new();
        for kept in units.iter().filter(|kept| counts(kept.fate)) {
            let price_minor = kept.price_minor.min(first.buyer_price_minor(kept.line_id));
            *quantities.entry((kept.line_id, price_minor)).or_default() += kept.quantity;
        }

        let lines = quantities.into_iter();
        lines.map(|((line_id, price_minor), quantity)| KeptLine { line_id, quantity, price_minor }).collect()
    }

    /// Returns the units in `orders[0]`, without those that a shipped replacement has taken over and
    /// those that the case `own` refunds. `cases` has the case of each hold of that order.
    ///
    /// `prices` has the price at which the buyer has got each line, and `new_prices` those of the open
    /// exchanges, by case and line.
    pub fn of(
        orders: &[Arc<Order>],
        cases: &[(Uid, Aftersale)],
        own: Uid,
        prices: &[i64],
        new_prices: &BTreeMap<(Uid, u32), i64>,
    ) -> Vec<Self> {
        let order = &orders[0];
        let unchanged = |line_id: u32| UnitsFate::Kept([order.lines[line_id as usize - 1].sku; 2]);
        let mut free: Vec<u32> = order.line_progress().iter().map(|line| line.free(true) + line.free(false)).collect();
        let (holds, mut kept) = (order.cases(), Vec::new());
        for (id, case) in cases {
            let is_open = holds.iter().any(|hold| hold.case == *id && hold.is_open);
            for line in &case.lines {
                let mut quantity = line.quantity;
                let fate = match &line.exchange {
                    Some(exchange) if is_open && *id == own => UnitsFate::Kept([exchange.sku_id; 2]),
                    Some(exchange) if is_open => UnitsFate::Kept([line.sku_id, exchange.sku_id]),
                    None if is_open && case.refunds_units() && *id == own => continue,
                    None if is_open && case.is_large_compensation() && *id == own => UnitsFate::Compensated,
                    None if is_open && (case.refunds_units() || case.is_large_compensation()) => UnitsFate::Pending,
                    None if is_open => UnitsFate::Kept([line.sku_id; 2]),
                    None if case.is_large_compensation() && !case.refunds.is_empty() => {
                        // After a compensation, the order counts the units as free again.
                        let free = &mut free[line.line_id as usize - 1];
                        quantity = quantity.min(*free);
                        *free -= quantity;
                        UnitsFate::Compensated
                    }
                    _ => continue,
                };
                let old = prices[line.line_id as usize - 1];
                let new = new_prices.get(&(*id, line.line_id)).copied().unwrap_or(old);
                let price_minor = if *id == own { new } else { new.min(old) };
                kept.push(Self { line_id: line.line_id, quantity, fate, price_minor });
            }
        }
        for ((line_id, quantity), &price_minor) in (1..).zip(free).zip(prices) {
            kept.push(Self { line_id, quantity, fate: unchanged(line_id), price_minor });
        }
        let kept = kept.into_iter().filter(|units| units.quantity > 0);
        kept.map(|units| Self { line_id: first_line(orders, units.line_id), ..units }).collect()
    }
}

impl Aftersale {
    /// Whether the buyer keeps less, or cheaper goods, after this case. `units` are those of its purchase.
    pub fn lowers_purchase(&self, orders: &[Arc<Order>], units: &[KeptUnits]) -> bool {
        let is_cheaper = |line: &CaseLine| {
            let line_id = first_line(orders, line.line_id);
            let price_minor = orders[orders.len() - 1].buyer_price_minor(line_id);
            let new = line.exchange.as_ref().map(|new| new.sku_id).filter(|new| *new != line.sku_id);
            let mut replacing = units.iter().filter(|kept| kept.line_id == line_id && kept.price_minor < price_minor);
            new.is_some_and(|new| replacing.any(|kept| kept.fate == UnitsFate::Kept([new; 2])))
        };
        self.refunds_units() || self.is_large_compensation() || self.lines.iter().any(is_cheaper)
    }

    /// One cent less than the whole value must not avoid the review of a refund.
    pub(super) fn is_large_compensation(&self) -> bool {
        matches!(self.kind, CaseType::RefundOnly | CaseType::Claim)
            && self.agreed_amount.is_some_and(|amount| amount.minor > self.value().minor / 2)
    }
}
