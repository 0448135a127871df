//! Finds the reasons why a person should decide an after-sales case: in the other cases of its
//! purchase, and in the other orders of its buyer.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use agora_domain::{
    AccountId, Money, Order, SkuId, Uid,
    aftersales::{Aftersale, CaseContext, CaseFlag, KeptUnits, UnitsFate},
    buyers::CustomerLevels,
    document::{AUDIT_LEVEL, DocumentBody, TERMS_LEVEL},
    id::PrefixedId,
    payments::RefundStatus,
    pricing::{Article, Bill, KeptLine, RuleSet},
};
use agora_storage::Result;

use super::{OrderFilter, ReadView, RowPage};
use crate::rules::ShopRules;

/// Number of an account's latest shipped orders back to which patterns are searched. Other orders cost
/// the buyer nothing, so they must not displace these.
const RECENT_SALES: usize = 50;
/// Maximum number of an account's orders that are read to find [`RECENT_SALES`].
const RECENT_ORDERS_MAX: usize = 1_000;
/// Maximum number of orders of one purchase that are read. The units in others count as returned.
const PURCHASE_ORDERS_MAX: usize = 50;

impl ReadView {
    /// Adds the flags that a case will get with its next step or with the approval of its refund, so that
    /// staff see them before it.
    ///
    /// # Errors
    /// Storage errors.
    pub fn add_present_flags(&self, id: Uid, case: &mut Aftersale, rules: &ShopRules) -> Result<()> {
        if case.is_unsettled() {
            self.review_case(id, case, &self.order_with_originals(case.order_id)?, rules)
        } else if case.refunds.iter().any(|refund| refund.status == RefundStatus::Requested) {
            self.review_level(case, &self.order_with_originals(case.order_id)?, rules.pricing.set())
        } else {
            Ok(())
        }
    }

    /// Adds the flags that follow from the present state of the purchase. `orders[0]` has the open hold
    /// of the case `id`.
    pub(crate) fn review_case(
        &self,
        id: Uid,
        case: &mut Aftersale,
        orders: &[Arc<Order>],
        shop_rules: &ShopRules,
    ) -> Result<()> {
        let rules = shop_rules.pricing.set();
        let Some(first) = orders.last().filter(|_| self.state().feature_level >= AUDIT_LEVEL) else { return Ok(()) };
        case.find_compensation(orders, &self.refunds_of_exchanges(orders)?);
        if orders.iter().any(|order| order.has_reversed_money()) {
            case.flag(CaseFlag::PaymentReversed);
        }
        self.review_level(case, orders, rules)?;
        if self.adds_unbilled_parcel(case, orders, rules)? {
            case.flag(CaseFlag::HigherShipping);
        }
        if self.state().feature_level >= TERMS_LEVEL && self.paid_out_commission(id, case, orders, rules)?.is_some() {
            case.flag(CaseFlag::CommissionPaidOut);
        }
        if first.has_credit() && self.loses_agent_price(case, first, &self.kept_units(id, case, orders)?, rules)? {
            case.flag(CaseFlag::ThresholdLost);
        }
        let Some(bill) = first.bill() else { return Ok(()) };
        if !case.shipped && first.deposit_to_keep().is_some() {
            case.flag(CaseFlag::DepositReturned);
        }
        let units = self.kept_units(id, case, orders)?;
        let articles = self.exchanged_articles(case, bill, &units)?;
        let rules = &self.rules_at_sale(first, rules)?;
        let loses_benefit = case.lowers_purchase(orders, &units) && self.leaves_shortfall(first, &units, shop_rules)?;
        if loses_benefit || case.moves_discount(orders, &articles, rules) {
            case.flag(CaseFlag::ThresholdLost);
        }
        if case.avoids_shipping_fee(orders, &units, &articles, rules) {
            case.flag(CaseFlag::HigherShipping);
        }
        Ok(())
    }

    /// Other open cases count as granted or withdrawn, whichever is worse for the shop.
    fn leaves_shortfall(&self, first: &Order, units: &[KeptUnits], rules: &ShopRules) -> Result<bool> {
        let has_pending = units.iter().any(|kept| kept.fate == UnitsFate::Pending);
        for keeps_pending in [false].into_iter().chain(has_pending.then_some(true)) {
            let (kept, minor) = self.kept_with_shortfall(first, units, keeps_pending, rules)?;
            let lacks_money = minor != Some(0);
            if lacks_money || self.broken_rule(rules, first, &first.sold_lines(), &kept)?.is_some() {
                return Ok(true);
            }
        }
        Ok(false)
    }

    fn kept_with_shortfall(
        &self,
        first: &Order,
        units: &[KeptUnits],
        keeps_pending: bool,
        rules: &ShopRules,
    ) -> Result<(Vec<KeptLine>, Option<i64>)> {
        let has = |fate: UnitsFate| keeps_pending || fate != UnitsFate::Pending;
        let kept = KeptUnits::lines(first, units, |fate| has(fate) && fate != UnitsFate::Compensated);

        // A refund of units withholds the price of gifts and free units, but knows only refunded units.
        let unrefunded = KeptUnits::lines(first, units, has);
        let of_line = |id: u32| unrefunded.iter().filter(|line| line.line_id == id).map(|line| line.quantity).sum();
        let minor = self.shortfall_minor(rules, first, &kept, first.owed_for_benefits(of_line))?;
        Ok((kept, minor))
    }

    /// Returns what staff give away if they grant all open cases of a purchase, if that is known.
    ///
    /// # Errors
    /// Storage errors.
    pub fn kept_benefit(&self, id: Uid, case: &Aftersale, rules: &ShopRules) -> Result<Option<Money>> {
        if !case.is_unsettled() || !case.flags.contains(&CaseFlag::ThresholdLost) {
            return Ok(None);
        }

        let orders = self.order_with_originals(case.order_id)?;
        let Some(first) = orders.last() else { return Ok(None) };
        let (_, minor) = self.kept_with_shortfall(first, &self.kept_units(id, case, &orders)?, false, rules)?;
        Ok(minor.filter(|minor| *minor > 0).map(|minor| Money::new(minor, first.total.currency)))
    }

    pub(crate) fn review_level(&self, case: &mut Aftersale, orders: &[Arc<Order>], rules: &RuleSet) -> Result<()> {
        if self.state().feature_level >= AUDIT_LEVEL && self.may_lose_used_level(case, orders, rules)? {
            case.flag(CaseFlag::LevelLost);
        }
        Ok(())
    }

    /// Whether a case takes away growth points on which the prices of a later order may rest. That order
    /// counts in any status, because a late payment revives an expired one.
    fn may_lose_used_level(&self, case: &Aftersale, orders: &[Arc<Order>], rules: &RuleSet) -> Result<bool> {
        let lowers_growth =
            case.amount.minor > 0 && orders.iter().any(|order| order.status().is_shipped() && order.growth() > 0);
        let Some(first) = orders.last().filter(|_| lowers_growth) else { return Ok(false) };
        let is_for_levels = |rules: &RuleSet| {
            rules.price_lists.values().any(|list| !list.customer_levels.is_empty())
                || rules.promotions.values().any(|rule| !rule.customer_levels.is_empty())
        };
        let levels = self.content::<CustomerLevels>(CustomerLevels::KIND.only_id())?;
        if !is_for_levels(rules) && levels.is_none_or(|stored| stored.levels.is_empty()) {
            return Ok(false);
        }
        let recent = self.recent_orders(first.account)?.items;
        let Some(count) = recent.iter().position(|order| order.id == first.id) else { return Ok(is_for_levels(rules)) };
        for later in &recent[..count] {
            if is_for_levels(&self.rules_at_sale(later, rules)?) {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Returns the SKUs of a purchase and their replacements, or nothing if no SKU was exchanged for another.
    fn exchanged_articles(
        &self,
        case: &Aftersale,
        bill: &Bill,
        units: &[KeptUnits],
    ) -> Result<BTreeMap<SkuId, Article>> {
        let mut skus = BTreeSet::new();
        for kept in units {
            let UnitsFate::Kept(possible) = kept.fate else { continue };
            skus.extend(possible.into_iter().filter(|sku| *sku != bill.lines[kept.line_id as usize - 1].sku));
        }
        if !skus.is_empty() {
            skus.extend(bill.lines.iter().map(|line| line.sku).chain(case.lines.iter().map(|line| line.sku_id)));
        }
        let mut articles = BTreeMap::new();
        for sku in skus {
            articles.extend(self.stored_article(sku)?.map(|article| (sku, article)));
        }
        Ok(articles)
    }

    /// Follows the first order of a purchase through all its shipped replacements.
    fn kept_units(&self, id: Uid, own: &Aftersale, orders: &[Arc<Order>]) -> Result<Vec<KeptUnits>> {
        let (mut waiting, mut units) = (vec![orders[orders.len() - 1..].to_vec()], Vec::new());
        for _ in 0..PURCHASE_ORDERS_MAX {
            let Some(chain) = waiting.pop() else { break };
            let (mut cases, mut new_prices) = (Vec::new(), BTreeMap::new());
            let prices = chain[0].lines.iter().zip(1..).map(|(_, line_id)| self.price_then_minor(&chain, line_id));
            let prices = prices.collect::<Result<Vec<_>>>()?;
            for hold in chain[0].cases() {
                let case = if hold.case == id { Some(own.clone()) } else { self.content::<Aftersale>(hold.case)? };
                let Some(case) = case else { continue };
                if let Some(next) = case.replacement_order_id.filter(|_| !hold.is_open) {
                    let held = orders.iter().find(|order| order.id == next).cloned();
                    let next = if held.is_some() { held } else { self.order(next)?.map(Arc::new) };
                    let shipped = next.filter(|order| order.was_shipped());
                    waiting.extend(shipped.map(|order| [&[order], chain.as_slice()].concat()));
                }
                for line in case.lines.iter().filter(|_| hold.is_open) {
                    let minor = self.new_price_minor(&chain, hold.case, line, prices[line.line_id as usize - 1])?;
                    new_prices.insert((hold.case, line.line_id), minor);
                }
                cases.push((hold.case, case));
            }
            units.extend(KeptUnits::of(&chain, &cases, id, &prices, &new_prices));
        }
        Ok(units)
    }

    /// Returns the patterns in the accounts with the buyer's e-mail address.
    pub(super) fn buyer_patterns(&self, orders: &[Arc<Order>], context: &CaseContext) -> Result<Vec<CaseFlag>> {
        let (order, settings) = (&orders[0], &context.settings);
        let (mut recent, mut cases_ms, mut is_cut_off) = (Vec::new(), Vec::new(), false);
        for account in [order.account].into_iter().chain(self.other_account(order.account)?.map(|other| other.id)) {
            let found = self.recent_orders(account)?;
            is_cut_off |= found.more;
            recent.extend(found.items);
            let cases = self.document_ids::<Aftersale>(Aftersale::of_customer(account), None, true);
            for id in cases.take(settings.flag_cases_per_month as usize) {
                cases_ms.push(id?.uid().time_ms());
            }
        }
        cases_ms.sort_unstable_by(|first, next| next.cmp(first));
        let mut flags = settings.flags(order.id, &recent, &cases_ms, context.now_ms);
        let is_reversed = |other: &Order| !other.reversals().is_empty() && orders.iter().all(|own| own.id != other.id);
        if recent.iter().any(is_reversed) {
            flags.push(CaseFlag::EarlierReversal);
        }
        if is_cut_off && self.state().feature_level >= AUDIT_LEVEL {
            flags.push(CaseFlag::ManyUnshipped);
        }
        Ok(flags)
    }

    /// Returns an account's orders back to the oldest of its [`RECENT_SALES`]. The page has `more` if the
    /// search has stopped before that.
    fn recent_orders(&self, account: AccountId) -> Result<RowPage<Order>> {
        let filter = OrderFilter { account: Some(account), status: None };
        let (mut items, mut after, mut sales) = (Vec::new(), None, 0);
        while items.len() < RECENT_ORDERS_MAX {
            // A page of this size ends at the last sale at the latest.
            let (page, last) = self.orders(filter, after, true, RECENT_SALES - sales)?;
            sales += page.items.iter().filter(|order| order.was_shipped() && order.replaces().is_none()).count();
            items.extend(page.items);
            if sales == RECENT_SALES || !page.more {
                return Ok(RowPage { items, more: false });
            }
            after = last;
        }
        Ok(RowPage { items, more: true })
    }
}
