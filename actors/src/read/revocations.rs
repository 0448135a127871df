//! The terms on which a consumer can withdraw from an order. They are those of the order's time.

use std::sync::Arc;

use agora_domain::{
    Money, Order, OrderId, SkuId, Uid,
    aftersales::{Aftersale, CaseType, OrderRevocation, line_history},
    buyers::{ExceptionConsent, VatResult},
    catalogue::{Product, WithdrawalException},
    document::DocumentBody,
    id::PrefixedId,
    invoices::OrderBilling,
    pricing::{RuleSet, RuleStatus},
    shop::{ConsumerRules, WithdrawalRight},
};
use agora_storage::Result;

use super::ReadView;
use crate::{quote::Supply, rules::ShopRules};

/// Maximum number of the cases or statements of an order, and of the changes of the rules, that are read.
const READS_MAX: usize = 100;

impl ReadView {
    /// Returns the right under which an order was placed, with any present terms that are better for the buyer.
    ///
    /// # Errors
    /// Storage errors.
    pub fn withdrawal_right(&self, order: &Order, rules: &ShopRules) -> Result<Option<WithdrawalRight>> {
        let agreed = self.earlier_settings::<ConsumerRules>(order)?.and_then(|then| then.withdrawal);
        Ok(rules.consumer.withdrawal.into_iter().chain(agreed).reduce(|present, agreed| WithdrawalRight {
            days: present.days.max(agreed.days),
            return_days: present.return_days.max(agreed.return_days),
            refunds_shipping: present.refunds_shipping || agreed.refunds_shipping,
            ends_on_working_day: present.ends_on_working_day || agreed.ends_on_working_day,
            ..agreed
        }))
    }

    /// Returns the present right, or else the last one under which orders may have been placed.
    ///
    /// # Errors
    /// Storage errors.
    pub fn last_withdrawal_right(&self, rules: &ShopRules) -> Result<Option<WithdrawalRight>> {
        if rules.consumer.withdrawal.is_some() {
            return Ok(rules.consumer.withdrawal);
        }

        for index in self.changes_of_kind(ConsumerRules::KIND.number, 0, READS_MAX)?.into_iter().rev() {
            let before = self.known_as_of::<ConsumerRules>(ConsumerRules::KIND.only_id(), index - 1)?;
            if let Some(right) = before.and_then(|before| before.withdrawal) {
                return Ok(Some(right));
            }
        }
        Ok(None)
    }

    /// Returns settings as they were when an order was placed, or the present ones if those are archived.
    ///
    /// # Errors
    /// Storage errors.
    pub fn settings_at_sale<T: DocumentBody + Default>(&self, order: &Order) -> Result<T> {
        Ok(self.known_as_of::<T>(T::KIND.only_id(), order.steps[0].index)?.unwrap_or_default())
    }

    /// Gives the ordinary return `id` the terms of a withdrawal from the same order, if it was requested before
    /// the time to send the goods ended. Shipping is then refunded whichever case is settled last.
    ///
    /// # Errors
    /// Storage errors.
    pub fn join_revocation(&self, id: Uid, case: &mut Aftersale) -> Result<()> {
        let is_ordinary_return =
            case.revocation.is_none() && matches!(case.kind, CaseType::ReturnRefund | CaseType::RefundOnly);
        if !is_ordinary_return || !case.is_unsettled() {
            return Ok(());
        }
        if self.latest::<OrderRevocation>(OrderRevocation::of_order(case.order_id))?.is_none() {
            return Ok(());
        }

        for other in self.document_ids::<Aftersale>(Aftersale::of_order(case.order_id), None, true).take(READS_MAX) {
            let is_in_effect = |other: &Aftersale| other.is_unsettled() || !other.refunds.is_empty();
            let other = self.content::<Aftersale>(other?.uid())?.filter(is_in_effect);
            let terms = other.and_then(|other| other.revocation);
            case.revocation = terms.filter(|terms| terms.shipping_minor > 0 && id.time_ms() <= terms.send_by.ms());
            if case.revocation.is_some() {
                break;
            }
        }
        Ok(())
    }

    /// Returns the statements that stop an order's parcels.
    pub(crate) fn stopping_revocations(&self, order: OrderId) -> Result<Vec<(Uid, OrderRevocation)>> {
        let mut stopping = Vec::new();
        for id in self.document_ids::<OrderRevocation>(OrderRevocation::of_order(order), None, true).take(READS_MAX) {
            let id = id?.uid();
            stopping.extend(self.content(id)?.filter(OrderRevocation::stops_parcels).map(|statement| (id, statement)));
        }
        Ok(stopping)
    }

    /// A company's name alone is not enough, because consumers have parcels sent to their office.
    ///
    /// # Errors
    /// Storage errors.
    pub fn is_bought_by_business(&self, order: &Order) -> Result<bool> {
        let has_vat_id =
            self.content::<OrderBilling>(order.id.0)?.is_some_and(|billing| billing.details.vat_id.is_some());
        let is_invalid = self.order_vat_check(order.id)?.is_some_and(|check| check.result == VatResult::Invalid);
        Ok((has_vat_id && !is_invalid) || order.restock_of().is_some())
    }

    /// Whether a line of `orders[0]` was sold without the right. Sealed goods have it until they are
    /// opened, which only the inspection shows.
    ///
    /// # Errors
    /// Storage errors.
    pub fn is_excepted_from_withdrawal(&self, orders: &[Arc<Order>], line_id: u32) -> Result<bool> {
        let Some((first, first_id)) = line_history(orders, line_id).last() else { return Ok(false) };
        let sku = first.lines[first_id as usize - 1].sku;
        Ok(orders[0].is_personalised(line_id) || self.was_sold_excepted(first, sku)?)
    }

    /// Whether a line or a component of its bundle is excepted, so that only staff can take it back. The
    /// page of a bundle does not name the exceptions of its components, so the buyer can still ask.
    ///
    /// # Errors
    /// Storage errors.
    pub fn has_excepted_goods(&self, orders: &[Arc<Order>], line_id: u32) -> Result<bool> {
        if self.is_excepted_from_withdrawal(orders, line_id)? {
            return Ok(true);
        }

        let Some((first, line_id)) = line_history(orders, line_id).last() else { return Ok(false) };
        let sku = first.lines[line_id as usize - 1].sku;
        let bundles = first.bundles();
        for component in bundles.get(&sku).into_iter().flat_map(|policy| &policy.bundle) {
            if self.was_sold_excepted(first, component.sku_id)? {
                return Ok(true);
            }
        }
        Ok(false)
    }

    fn was_sold_excepted(&self, first: &Order, sku: SkuId) -> Result<bool> {
        let Some(id) = self.product_of(sku)?.or(self.former_product_of(sku)?) else { return Ok(false) };

        let product = self.known_as_of::<Product>(id.uid(), first.steps[0].index)?;
        let exception = product.and_then(|product| product.withdrawal_exception);
        let Some(exception) = exception.filter(|kind| *kind != WithdrawalException::Sealed) else { return Ok(false) };

        // China's article 25 needs consent for the goods that it does not list, and the EU's 16 (m) for downloads.
        let needs_consent = match self.settings_at_sale::<ConsumerRules>(first)?.withdrawal {
            Some(right) if right.exceptions_need_confirmation => exception == WithdrawalException::Other,
            Some(_) => exception == WithdrawalException::DigitalContent,
            None => false,
        };
        let consent = self.content::<ExceptionConsent>(ExceptionConsent::id_of(first.id))?;
        Ok(!needs_consent || consent.is_some_and(|consent| consent.sku_ids.contains(&sku.to_string())))
    }

    /// Whether the purchase has goods that a withdrawal from this order does not reach.
    pub(crate) fn has_goods_elsewhere(&self, order: &Order) -> Result<bool> {
        for hold in order.cases().into_iter().filter(|hold| hold.lines.iter().any(|units| units.quantity > 0)) {
            if self.content::<Aftersale>(hold.case)?.is_some_and(|case| case.revocation.is_none()) {
                return Ok(true);
            }
        }
        for id in order.additions() {
            if self.order(id)?.is_some_and(|addition| !addition.status().is_cancelled()) {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Returns what the buyer has paid for shipping, without the extra cost of a dearer method than the
    /// cheapest one. Collecting the goods is no delivery.
    pub(crate) fn standard_shipping_minor(&self, order: &Order, rules: &ShopRules) -> Result<i64> {
        let Some((bill, place)) = order.bill().zip(order.priced_place()) else { return Ok(0) };
        let Some(paid) = &bill.shipping else { return Ok(0) };

        let present = rules.pricing.set();
        let index = order.terms_dates().shipping.index;
        let mut then = RuleSet::new(present.currency, present.rounding);
        then.shipping_methods = self.all_as_of(index, &present.shipping_methods)?;
        then.shipping_methods.retain(|_, method| method.status == RuleStatus::Active && !method.pick_up);
        then.shipping_templates = self.all_as_of(index, &present.shipping_templates)?;

        let lines = Supply::of_view(self, rules, |supply| supply.sold_articles(order.purchased()))?;
        // Coupons do not take free shipping away.
        let discounts = bill.lines.iter().flat_map(|line| &line.discounts);
        let automatic = discounts.filter(|off| bill.promotions[off.promotion as usize].coupon_code.is_none());
        let cards = order.gift_card_lines().iter().map(|id| bill.lines[*id as usize - 1].total_minor);
        let uncounted_minor: i64 = automatic.map(|off| off.amount_minor).chain(cards).sum();
        let goods = Money::new(bill.items_minor() - uncounted_minor, bill.currency);
        let fee_minor = |method| then.delivery_fee_minor(method, &lines, goods, place);

        // A free method without a delivery time may be a collection that is not marked as one.
        let has_free_delivery = then.shipping_methods.iter().any(|(id, method)| {
            let template = then.shipping_templates.get(&method.template_id.uid());
            let zone = template.and_then(|template| template.zone(place.0, place.1, place.2));
            then.is_pick_up(*id, place) && zone.is_some_and(|zone| zone.delivery_days.is_some())
        });
        let least_minor = if has_free_delivery { 0 } else { fee_minor(None).unwrap_or(0) };
        let chosen_minor = fee_minor(Some(paid.method)).unwrap_or(0);

        // Ratios, because the tariff does not have the order's tax.
        let share = |minor: i64, part: i64, whole: i64| {
            (i128::from(minor) * i128::from(part.max(0)) / i128::from(whole.max(1))) as i64
        };
        let extra_minor = share(paid.fee_minor, chosen_minor - least_minor, chosen_minor);
        Ok(share(paid.payable_minor, bill.shipping_minor() - extra_minor, bill.shipping_minor()))
    }
}
