//! The credit of an agent's own purchase after its returns and exchanges.
//!
//! An order stores the agent's prices only of its own lines. Those of other SKUs and quantities come
//! from the tier and the price lists of the sale.

use std::{collections::BTreeMap, sync::Arc};

use agora_domain::{
    Money, Order, SkuId,
    aftersales::{Aftersale, CaseType, KeptUnits, UnitsFate, line_history},
    agents::{Agent, CommissionLine},
    catalogue::{PriceList, PriceQuery, PriceReason, price_candidates},
    pricing::RuleSet,
};
use agora_storage::Result;

use super::ReadView;

/// Maximum number of orders of one purchase that are read.
const PURCHASE_ORDERS_MAX: usize = 1_000;

/// The terms on which an agent has placed an order with a credit.
struct TierAtSale<'a> {
    order: &'a Order,
    tier: Option<String>,
    lists: Vec<Arc<PriceList>>,
    at_ms: i64,
}

impl TierAtSale<'_> {
    fn price_minor(&self, sku: SkuId, own_price: Money, quantity: u32) -> Option<i64> {
        let query = PriceQuery {
            sku,
            own_price,
            currency: self.order.total.currency,
            quantity,
            customer_level: None,
            agent_tier: self.tier.as_deref(),
            at_ms: self.at_ms,
        };
        let prices = price_candidates(&query, self.lists.iter().map(|list| &**list));
        prices.into_iter().find(|one| one.why == PriceReason::Chosen).map(|chosen| chosen.price.minor)
    }
}

/// Units that stand in for those of a line of a purchase's first order.
#[derive(Clone, Copy)]
struct ExchangedUnits {
    line_id: u32,
    sku: SkuId,
    quantity: u32,
    /// Of one unit, in all its exchanges together.
    surcharge_minor: i64,
    /// Log index at which the SKU's own price counts.
    index: u64,
}

impl ExchangedUnits {
    /// Returns units of a line of `orders[0]`, which replaces the next order, and so on.
    fn of(orders: &[Arc<Order>], line_id: u32, quantity: u32) -> Self {
        let replaced = line_history(orders, line_id).filter(|(order, _)| order.replaces().is_some());
        Self {
            line_id: line_history(orders, line_id).last().map_or(line_id, |(_, first)| first),
            sku: orders[0].lines[line_id as usize - 1].sku,
            quantity,
            surcharge_minor: replaced.map(|(order, id)| order.lines[id as usize - 1].unit_price.minor).sum(),
            index: orders[0].steps[0].index,
        }
    }
}

impl ReadView {
    /// Returns the [`agora_domain::agents::Commission::forfeited`] of a purchase. The orders in `changed`
    /// count in place of their rows.
    pub(crate) fn forfeited_credit(
        &self,
        first: &Arc<Order>,
        changed: &[Arc<Order>],
        rules: &RuleSet,
    ) -> Result<Vec<CommissionLine>> {
        let mut waiting = vec![vec![Arc::clone(first)]];
        let mut kept = Vec::new();
        for _ in 0..PURCHASE_ORDERS_MAX {
            let Some(chain) = waiting.pop() else { break };
            let free = chain[0].line_progress().into_iter().zip(1..);
            kept.extend(free.map(|(line, line_id)| ExchangedUnits::of(&chain, line_id, line.free(true))));

            for hold in chain[0].cases() {
                if hold.is_open {
                    kept.extend(hold.lines.iter().map(|line| ExchangedUnits::of(&chain, line.line_id, line.quantity)));
                } else if let Some(id) =
                    self.content::<Aftersale>(hold.case)?.and_then(|case| case.replacement_order_id)
                {
                    let stored = self.order(id)?.map(Arc::new);
                    let replacement = changed.iter().find(|order| order.id == id).cloned().or(stored);
                    let shipped = replacement.filter(|order| order.was_shipped());
                    waiting.extend(shipped.map(|order| [&[order], chain.as_slice()].concat()));
                }
            }
        }
        self.credit_lost_by(first, kept, rules)
    }

    /// Returns what an open case adds to the forfeited credit of its purchase. An amount is negative if
    /// the case takes back units that have lost theirs.
    pub(super) fn forfeited_by_case(
        &self,
        case: &Aftersale,
        orders: &[Arc<Order>],
        rules: &RuleSet,
    ) -> Result<Vec<CommissionLine>> {
        let Some(first) = orders.last().filter(|_| case.kind.needs_goods()) else { return Ok(Vec::new()) };
        let mut returned = Vec::new();
        let mut sent = Vec::new();
        for line in &case.lines {
            let old = ExchangedUnits::of(orders, line.line_id, line.quantity);
            returned.push(old);
            sent.extend(line.exchange.as_ref().map(|new| ExchangedUnits {
                sku: new.sku_id,
                surcharge_minor: old.surcharge_minor + new.difference.minor.max(0) / i64::from(line.quantity.max(1)),
                index: self.index(),
                ..old
            }));
        }

        let mut lines = self.credit_lost_by(first, returned, rules)?;
        lines.iter_mut().for_each(|line| line.amount.minor *= -1);
        lines.extend(self.credit_lost_by(first, sent, rules)?);
        Ok(lines)
    }

    fn credit_lost_by(
        &self,
        first: &Order,
        mut all: Vec<ExchangedUnits>,
        rules: &RuleSet,
    ) -> Result<Vec<CommissionLine>> {
        all.retain(|units| units.quantity > 0 && units.sku != first.lines[units.line_id as usize - 1].sku);
        let terms = if all.is_empty() { None } else { self.tier_at_sale(first, rules)? };
        let Some(terms) = terms else { return Ok(Vec::new()) };

        let mut lost = BTreeMap::<u32, i64>::new();
        for ExchangedUnits { line_id, sku, quantity, surcharge_minor, index } in all {
            let bought = first.quantity_of(first.lines[line_id as usize - 1].sku).max(1);
            let price = self.price_as_of(sku, index)?.and_then(|own| terms.price_minor(sku, own, bought));
            let price = price.map(|minor| minor + first.field_surcharge_minor(line_id));
            let unit_minor = first.exchanged_credit_minor(line_id, price.unwrap_or(i64::MAX), surcharge_minor);
            *lost.entry(line_id).or_default() += unit_minor * i64::from(quantity);
        }

        let line = |(line_id, minor)| CommissionLine { line_id, amount: Money::new(minor, first.total.currency) };
        Ok(lost.into_iter().filter(|(_, minor)| *minor > 0).map(line).collect())
    }

    /// Whether a case leaves an agent with too few `units` for the price that the credit rests on.
    pub(super) fn loses_agent_price(
        &self,
        case: &Aftersale,
        first: &Order,
        units: &[KeptUnits],
        rules: &RuleSet,
    ) -> Result<bool> {
        let terms = if case.kind == CaseType::Exchange { None } else { self.tier_at_sale(first, rules)? };
        let Some(terms) = terms else { return Ok(false) };

        Ok(first.lines.iter().zip(1_u32..).any(|(line, line_id)| {
            let of_line = || units.iter().filter(move |units| units.line_id == line_id);
            let may_keep = of_line().any(|units| units.fate != UnitsFate::Compensated);
            let ids = Vec::from_iter(first.lines_of(line.sku).map(|(id, _)| id));
            let of_sku = units.iter().filter(|units| ids.contains(&units.line_id));
            let kept: u32 =
                of_sku.filter(|units| matches!(units.fate, UnitsFate::Kept(_))).map(|units| units.quantity).sum();

            let surcharge_minor = first.field_surcharge_minor(line_id);
            let own_price = Money::new(line.unit_price.minor - surcharge_minor, line.unit_price.currency);
            let price_minor = terms.price_minor(line.sku, own_price, kept.max(1)).map(|minor| minor + surcharge_minor);
            let is_dearer = first.agent_price(line_id).is_some_and(|credited| price_minor > Some(credited.minor));
            may_keep && kept < first.quantity_of(line.sku) && is_dearer
        }))
    }

    /// Returns `None` for an order without a credit.
    fn tier_at_sale<'a>(&self, order: &'a Order, rules: &RuleSet) -> Result<Option<TierAtSale<'a>>> {
        let Some(credit) = order.agents().and_then(|agents| agents.credit.as_ref()) else { return Ok(None) };
        let date = order.terms_dates().order;
        let tier = self.known_as_of::<Agent>(credit.agent, date.index)?.and_then(|agent| agent.tier);
        let lists = self.all_as_of(date.index, &rules.price_lists)?.into_values().collect();
        Ok(Some(TierAtSale { order, tier, lists, at_ms: date.time_ms }))
    }
}
