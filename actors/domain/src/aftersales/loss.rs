//! The outcome of a purchase: the goods that are gone, and the money that the shop has kept for them.
//!
//! It compares the end with the bill and does not ask which steps were allowed, so it also finds a
//! sequence that no rule foresees. Amounts include tax, like those of refunds, and no shipping fees.
//! Sums saturate, because a wrong report must not stop a node.

use std::collections::BTreeMap;

use super::case::Aftersale;
use crate::{
    id::{AccountId, OrderId, PrefixedId, SkuId, Uid},
    money::{AMOUNT_MINOR_MAX, Currency, Money},
    order::{Order, OrderStatus, RefundShares},
    payments::{Reversal, ReversalStatus},
    pricing::{WHOLE_PPM, round, share_of_units},
    shop::Rounding,
};

/// An order that is shipped or has a reversal, with the documents that its outcome depends on.
#[derive(Debug)]
pub struct ShippedOrder {
    pub order: Order,
    /// Open cases are left out, because their goods come back before their money leaves.
    pub cases: Vec<EndedCase>,
    pub reversals: Vec<Reversal>,
    /// The sum of [`crate::payments::Payment::excess_minor`] of its payments.
    pub excess_minor: i64,
    /// The codes of the coupons that the buyer has got back.
    pub coupons_returned: Vec<String>,
    /// The sum of [`crate::payments::GiftCard::lost_minor`] of the cards that it has sold.
    pub cards_lost_minor: i64,
}

#[derive(Debug)]
pub struct EndedCase {
    pub case: Aftersale,
    /// `None` unless it was shipped.
    pub replacement: Option<ShippedOrder>,
    /// A replacement that was never shipped, if its surcharge has a reversal.
    pub unshipped: Option<ShippedOrder>,
    /// The own prices of the SKUs that replace other ones, at the request or at the approval,
    /// whichever is higher. Prices in other currencies than the order's are left out.
    pub prices: BTreeMap<SkuId, Money>,
    /// The prices of the components in one unit of each bundle among them.
    pub contents_minor: BTreeMap<SkuId, i64>,
    /// For each line that was bought in a sale, how much more a unit of its replacement has cost in that sale.
    pub sale_surcharges_minor: BTreeMap<u32, i64>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct LossAmounts {
    /// The shipped units that are not back in the sellable stock, before discounts and price lists.
    pub goods_minor: i64,
    /// The part of it that the bill has waived, and that no refund has withheld since.
    pub discount_minor: i64,
    /// Negative if a provider has taken more than was left, or has charged a fee for a dispute.
    pub paid_minor: i64,
}

impl LossAmounts {
    pub fn loss_minor(&self) -> i64 {
        self.goods_minor.saturating_sub(self.discount_minor).saturating_sub(self.paid_minor)
    }

    pub fn add(&mut self, more: &Self) {
        self.goods_minor = self.goods_minor.saturating_add(more.goods_minor);
        self.discount_minor = self.discount_minor.saturating_add(more.discount_minor);
        self.paid_minor = self.paid_minor.saturating_add(more.paid_minor);
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PurchaseLoss {
    /// The first order of the purchase.
    pub order: OrderId,
    pub account: AccountId,
    pub currency: Currency,
    /// The latest [`Order::changed_ms`] of its orders.
    pub changed_ms: i64,
    pub amounts: LossAmounts,
}

impl PurchaseLoss {
    /// Returns the outcome of an order and its replacements if it is a loss, or if the buyer keeps a
    /// discount although units were returned, cancelled or exchanged for other SKUs.
    pub fn of(first: &ShippedOrder) -> Option<Self> {
        let (order, mut sums) = (&first.order, PurchaseSums::default());
        sums.add_order(first, UnitsWorth::of_lines(order));
        let PurchaseSums { mut amounts, changed_ms, has_other_goods, rounding_minor, kept } = sums;
        // The buyer gets the discount of a returned coupon once more, and has to pay for gifts that the goods
        // no longer earn.
        let unearned_minor = order.owed_for_benefits(|line_id| kept.get(&line_id).copied().unwrap_or(0));
        let withdrawn_minor = order.coupon_discount(&first.coupons_returned).minor.saturating_add(unearned_minor);
        amounts.discount_minor -= withdrawn_minor.min(amounts.discount_minor);
        let is_loss = amounts.loss_minor() > rounding_minor;
        // Other money beyond the bill pays the discount back.
        if !is_loss && amounts.discount_minor > 0 {
            amounts.discount_minor = amounts.goods_minor.saturating_sub(amounts.paid_minor).max(0);
        }
        let is_listed = is_loss || (has_other_goods && amounts.discount_minor > 0);
        let (account, currency) = (order.account, order.total.currency);
        is_listed.then_some(Self { order: order.id, account, currency, changed_ms, amounts })
    }
}

/// Some units of a line.
#[derive(Clone, Copy)]
struct UnitsWorth {
    /// The line of the first order.
    line_id: u32,
    quantity: u32,
    goods_minor: i64,
    /// The part of `goods_minor` that the buyer has to pay.
    due_minor: i64,
    /// The SKU's own price of one unit with `fields_minor`, which an exchange compares.
    price_minor: i64,
    /// The surcharges of own fields, which a replacement keeps.
    fields_minor: i64,
    /// The amount by which the components of one unit exceed that price, if an exchange has chosen a bundle.
    surplus_minor: i64,
    /// 0 if prices include tax.
    added_tax_ppm: u32,
}

impl UnitsWorth {
    /// Returns the lines of the first order of a purchase.
    fn of_lines(order: &Order) -> Vec<Self> {
        let lines = order.lines.iter().zip(1_u32..).map(|(line, line_id)| {
            let (quantity, total, price_minor) = (line.quantity, line.total.minor, order.list_price_minor(line_id));
            let plain = Self {
                line_id,
                quantity,
                goods_minor: total,
                due_minor: total,
                price_minor,
                fields_minor: order.field_surcharge_minor(line_id),
                surplus_minor: 0,
                added_tax_ppm: 0,
            };
            let Some(bill) = order.bill() else { return plain };
            let billed = &bill.lines[line_id as usize - 1];
            let of_units = |minor: i64| minor.saturating_mul(quantity.into()).min(AMOUNT_MINOR_MAX);
            let discount_minor = if billed.gift {
                of_units(order.unit_worth_minor(line_id))
            } else {
                billed.discount_minor() + of_units((price_minor - billed.unit_price_minor).max(0))
            };
            let due_minor = billed.payable_minor - order.refunded_tax_minor(line_id as usize - 1);
            Self {
                goods_minor: due_minor + discount_minor,
                due_minor,
                added_tax_ppm: if bill.settings.prices_include_tax { 0 } else { billed.tax_rate_ppm },
                ..plain
            }
        });
        lines.collect()
    }

    fn with_tax(self, minor: i64) -> i64 {
        minor.saturating_add(round(minor, self.added_tax_ppm.into(), WHOLE_PPM.into(), Rounding::HalfEven))
    }

    /// Returns `goods_minor` with the surplus of a bundle.
    fn worth_minor(self) -> i64 {
        self.goods_minor.saturating_add(self.with_tax(self.surplus_minor).saturating_mul(self.quantity.into()))
    }

    /// Returns the share of some of the units, as a refund would divide them.
    fn part(self, quantity: u32) -> Self {
        let quantity = quantity.min(self.quantity);
        let share = |minor| share_of_units(minor, quantity, self.quantity);
        Self { quantity, goods_minor: share(self.goods_minor), due_minor: share(self.due_minor), ..self }
    }

    /// Removes some units and returns them.
    fn take(&mut self, quantity: u32) -> Self {
        let taken = self.part(quantity);
        self.quantity -= taken.quantity;
        self.goods_minor -= taken.goods_minor;
        self.due_minor -= taken.due_minor;
        taken
    }

    /// Returns the replacement by a SKU with another price. A dearer one keeps the discount, and a
    /// cheaper one its share of it.
    fn at_price(self, price_minor: i64) -> Self {
        let difference = price_minor - self.price_minor;
        let moved = |minor: i64| {
            if difference < 0 {
                return minor - round(minor, -difference, self.price_minor, Rounding::HalfEven);
            }
            minor.saturating_add(self.with_tax(difference).saturating_mul(self.quantity.into()))
        };
        Self { goods_minor: moved(self.goods_minor), due_minor: moved(self.due_minor), price_minor, ..self }
    }
}

#[derive(Default)]
struct PurchaseSums {
    amounts: LossAmounts,
    changed_ms: i64,
    /// Whether units were returned, cancelled or exchanged for other SKUs.
    has_other_goods: bool,
    /// Maximum error of the amounts: an exchanged unit can carry one minor unit more than another.
    rounding_minor: i64,
    /// The units of each line of the first order that the buyer has, or will get.
    kept: BTreeMap<u32, u32>,
}

impl PurchaseSums {
    fn add_order(&mut self, shipped: &ShippedOrder, mut lines: Vec<UnitsWorth>) {
        let order = &shipped.order;
        let mut restocked = restocked_by_refunds(order);
        for ended in &shipped.cases {
            if let Some(unshipped) = &ended.unshipped {
                self.add_money(unshipped, 0);
            }
            if let Some(replacement) = &ended.replacement {
                let replacing = self.exchange(ended, &mut lines);
                self.add_order(replacement, replacing);
            } else {
                for (line, good) in ended.case.lines.iter().zip(good_units(&ended.case)) {
                    restocked[line.line_id as usize - 1] += good;
                }
            }
        }
        let mut paid_minor = shipped.kept_minor();
        let counts = order.lines.iter().zip(order.line_progress()).zip(restocked);
        for (mut units, ((line, progress), restocked)) in lines.into_iter().zip(counts) {
            // A card is worth the money that the shop has for it, so neither counts.
            if order.is_paid() && order.replaces().is_none() && order.is_gift_card(units.line_id) {
                paid_minor = paid_minor.saturating_sub(order.gift_card_value_minor(units.line_id)).max(0);
                continue;
            }

            let waiting = if order.status().holds_stock() { progress.unshipped } else { 0 };
            let cancelled = line.quantity - progress.shipped - waiting;
            self.has_other_goods |= units.take(cancelled + restocked).quantity > 0;
            *self.kept.entry(units.line_id).or_default() += units.quantity;
            paid_minor = paid_minor.saturating_sub(units.take(waiting).due_minor).max(0);
            let (goods_minor, discount_minor) = (units.worth_minor(), units.worth_minor() - units.due_minor);
            self.amounts.add(&LossAmounts { goods_minor, discount_minor, paid_minor: 0 });
        }
        self.amounts.add(&LossAmounts { goods_minor: shipped.cards_lost_minor, ..LossAmounts::default() });
        self.add_money(shipped, paid_minor);
    }

    /// Adds the money for the goods of an order, less what providers have taken beyond its refunds.
    fn add_money(&mut self, shipped: &ShippedOrder, paid_minor: i64) {
        let decided = shipped.reversals.iter().filter(|reversal| !reversal.status.is_undecided());
        let taken_minor = decided.map(|reversal| reversal.fee_minor).fold(shipped.excess_minor, i64::saturating_add);
        self.amounts.add(&LossAmounts { paid_minor: paid_minor.saturating_sub(taken_minor), ..LossAmounts::default() });
        self.changed_ms = self.changed_ms.max(shipped.order.changed_ms());
    }

    /// Takes the units of an exchange out of their lines, and returns the lines of its replacement. The
    /// discount moves with them, so units that have not come back are lost at their whole price.
    fn exchange(&mut self, ended: &EndedCase, lines: &mut [UnitsWorth]) -> Vec<UnitsWorth> {
        let mut replacing = Vec::new();
        for (line, good) in ended.case.lines.iter().zip(good_units(&ended.case)) {
            let old = lines[line.line_id as usize - 1].take(line.quantity);
            let goods_minor = old.part(line.quantity - good).worth_minor();
            self.amounts.add(&LossAmounts { goods_minor, ..LossAmounts::default() });
            let other = line.exchange.as_ref().map(|exchange| exchange.sku_id).filter(|sku| *sku != line.sku_id);
            let price = other.and_then(|sku| ended.prices.get(&sku)).map(|price| price.minor + old.fields_minor);
            // After a fall of both prices, the exchange is free and the units keep their worth.
            let is_free = line.exchange.as_ref().is_some_and(|exchange| exchange.difference.minor == 0);
            let price = price.filter(|minor| !is_free || *minor > old.price_minor);
            let mut new = price.map_or(old, |minor| old.at_price(minor));
            if let Some(unit_minor) = ended.sale_surcharges_minor.get(&line.line_id) {
                let surcharge_minor = if *unit_minor < 0 {
                    line.exchange.as_ref().map_or(0, |exchange| exchange.difference.minor.min(0))
                } else {
                    old.with_tax(*unit_minor).saturating_mul(old.quantity.into())
                };
                new.due_minor = new.due_minor.min(old.due_minor.saturating_add(surcharge_minor));
            }
            if let Some(sku) = other {
                new.surplus_minor = ended
                    .contents_minor
                    .get(&sku)
                    .map_or(0, |minor| (minor + new.fields_minor - new.price_minor).max(0));
            }
            self.has_other_goods |= other.is_some();
            self.rounding_minor += i64::from(line.quantity);
            replacing.push(new);
        }
        replacing
    }
}

impl ShippedOrder {
    /// Returns the money for the lines that the shop has, or that a carrier is still collecting.
    fn kept_minor(&self) -> i64 {
        let order = &self.order;
        if !order.was_shipped() {
            return 0;
        }
        let of_lines = |shares: &RefundShares| shares.amount_minor() - shares.shipping.amount_minor;
        let shipping_minor = order.bill().and_then(|bill| bill.shipping.as_ref()).map_or(0, |fee| fee.payable_minor);
        let reduced_minor: i64 = order.reductions().map(|reduction| of_lines(&reduction.shares)).sum();
        let charged_minor = order.total.minor - shipping_minor - reduced_minor;
        if order.status() == OrderStatus::Closed && !order.is_paid() {
            return charged_minor.min(order.received_minor().unwrap_or(0));
        }
        let refunded = order.refunds().map(|refund| of_lines(&refund.shares).min(self.taken_minor(refund.id)));
        charged_minor - refunded.sum::<i64>()
    }

    /// Returns the most that the buyer has received through a refund. An order that a lost dispute has
    /// ended between two parcels may keep its refund even if the money returns.
    fn taken_minor(&self, refund: Uid) -> i64 {
        let reversal = self.reversals.iter().find(|reversal| reversal.refund_id.map(PrefixedId::uid) == Some(refund));
        match reversal.filter(|_| self.order.is_sold()) {
            Some(Reversal { status: ReversalStatus::Won, .. }) => 0,
            Some(Reversal { amount: Some(amount), won_minor, .. }) if *won_minor > 0 => amount.minor - won_minor,
            _ => i64::MAX,
        }
    }
}

/// Returns the units of each line of a case that are back in the stock. A rejection sends them away again.
fn good_units(case: &Aftersale) -> impl Iterator<Item = u32> {
    let is_in_stock = !case.restocked.is_empty();
    case.lines.iter().map(move |line| line.inspection.filter(|_| is_in_stock).map_or(0, |units| units.good))
}

/// Returns the shipped units of each line that refunds with `restock` have brought back.
fn restocked_by_refunds(order: &Order) -> Vec<u32> {
    let has_left = |status| matches!(status, OrderStatus::Shipped | OrderStatus::PartiallyShipped);
    let steps_before = order.steps.iter().take_while(|step| !has_left(step.status)).count();
    let later_parts = order.parts.iter().filter(|(step, _)| *step as usize > steps_before);
    let restocked = order.restocked_by(later_parts.map(|(_, part)| part));

    // Personalised units come back as damaged.
    restocked.into_iter().zip(1..).map(|(units, id)| if order.is_personalised(id) { 0 } else { units }).collect()
}
