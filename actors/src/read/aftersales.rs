//! Builds a new after-sales case from the rows, for the leader and for previews on any node.

use std::sync::Arc;

use agora_domain::{
    Order, OrderId, Sku, SkuId, Uid,
    aftersales::{
        Aftersale, AftersaleSettings, BUYER, CaseContext, CaseFlag, CaseLine, CaseStatus, CaseType, ExchangePrices,
        NewCase, OrderRevocation, RefundTerms, ReturnWindow, exchange_line, line_history,
    },
    catalogue::Product,
    document::{AUDIT_LEVEL, CodedRefusal, DocumentBody, ListKey, RefusalCode},
    fields::{FieldOwner, values_of},
    id::PrefixedId,
    media::MediaFile,
    pricing::RuleSet,
    shop::CheckoutSettings,
    sku::LocatedUnits,
    stock::SkuPolicy,
};
use agora_storage::{Error, Result as StorageResult};
use serde_json::json;

use super::ReadView;
use crate::rules::ShopRules;

/// Maximum number of cases of one status that are read for a count, the oldest first.
const COUNT_READS_MAX: usize = 1_000;

#[derive(Debug, thiserror::Error)]
pub enum CaseError {
    #[error(transparent)]
    Refused(#[from] CodedRefusal),
    #[error(transparent)]
    Storage(#[from] Error),
}

impl ReadView {
    /// # Errors
    /// Storage errors.
    pub fn aftersale_settings(&self) -> StorageResult<AftersaleSettings> {
        Ok(self.content(AftersaleSettings::KIND.only_id())?.unwrap_or_default())
    }

    /// Returns the context of a case about `orders[0]`. Its buyer has at least the times to send goods back and
    /// to appeal under which the purchase was placed.
    ///
    /// # Errors
    /// Storage errors.
    pub fn case_context(&self, orders: &[Arc<Order>], by: &str, now_ms: i64) -> StorageResult<CaseContext> {
        let mut settings = self.aftersale_settings()?;
        if let Some(agreed) = self.earlier_settings::<AftersaleSettings>(&orders[orders.len() - 1])? {
            settings.return_within.ms = settings.return_within.ms.max(agreed.return_within.ms);
            settings.close_after.ms = settings.close_after.ms.max(agreed.close_after.ms);
        }
        Ok(CaseContext { by: by.to_owned(), now_ms, settings })
    }

    /// Returns the time for requests about `orders[0]`, by the settings under which its purchase was placed.
    /// A shop that grants more time by now, as before Christmas, grants it to all.
    ///
    /// # Errors
    /// Storage errors.
    pub fn return_window(
        &self,
        orders: &[Arc<Order>],
        present: &CheckoutSettings,
        now_ms: i64,
    ) -> StorageResult<ReturnWindow> {
        let first = &orders[orders.len() - 1];
        let checkout = self.earlier_settings::<CheckoutSettings>(first)?;
        let cases = self.earlier_settings::<AftersaleSettings>(first)?;
        let settings = self.aftersale_settings()?;
        let agreed =
            ReturnWindow::of(orders, checkout.as_ref().unwrap_or(present), cases.as_ref().unwrap_or(&settings), now_ms);
        let current = ReturnWindow::of(orders, present, &settings, now_ms);
        Ok(if current.until > agreed.until { current } else { agreed })
    }

    /// Returns the number of cases whose parcel has not arrived in time; `None` if there are none.
    ///
    /// # Errors
    /// Storage errors.
    pub fn overdue_cases(&self, now_ms: i64) -> StorageResult<Option<u64>> {
        let settings = self.aftersale_settings()?;
        self.count_cases(CaseStatus::InTransit, |case| Ok(case.is_overdue(&settings, now_ms)))
    }

    /// Returns the number of withdrawals whose refund is due; `None` if there are none.
    ///
    /// # Errors
    /// Storage errors.
    pub fn due_revocation_refunds(&self, now_ms: i64) -> StorageResult<Option<u64>> {
        if self.latest::<OrderRevocation>(ListKey::ALL)?.is_none() {
            return Ok(None);
        }

        let mut count = 0;
        for status in [CaseStatus::Requested, CaseStatus::InTransit, CaseStatus::Received, CaseStatus::Inspected] {
            count += self.count_cases(status, |case| Ok(case.is_refund_due(now_ms)))?.unwrap_or(0);
        }
        Ok((count > 0).then_some(count))
    }

    /// Returns the number of cases for which [`Self::awaits_surcharge`] holds; `None` if there are none.
    ///
    /// # Errors
    /// Storage errors.
    pub fn unpaid_exchanges(&self) -> StorageResult<Option<u64>> {
        self.count_cases(CaseStatus::Inspected, |case| self.awaits_surcharge(case))
    }

    /// Whether only the buyer's payment is missing for an exchange. No deadline frees its replacement,
    /// because the shop has the goods and owes the buyer their money.
    ///
    /// # Errors
    /// Storage errors.
    pub fn awaits_surcharge(&self, case: &Aftersale) -> StorageResult<bool> {
        let replacement = case.replacement_order_id.filter(|_| case.status == CaseStatus::Inspected);
        let Some(replacement) = replacement else { return Ok(false) };
        Ok(self.order(replacement)?.is_some_and(|order| order.amount_due().is_some()))
    }

    fn count_cases(
        &self,
        status: CaseStatus,
        is_counted: impl Fn(&Aftersale) -> StorageResult<bool>,
    ) -> StorageResult<Option<u64>> {
        let mut count = 0;
        for id in self.document_ids::<Aftersale>(Aftersale::with_status(status), None, false).take(COUNT_READS_MAX) {
            let Some(case) = self.content::<Aftersale>(id?.uid())? else { continue };
            count += u64::from(is_counted(&case)?);
        }
        Ok((count > 0).then_some(count))
    }

    /// Returns an order, then the one that it replaces, and so on. Empty if it does not exist.
    ///
    /// # Errors
    /// Storage errors.
    pub fn order_with_originals(&self, id: OrderId) -> StorageResult<Vec<Arc<Order>>> {
        let (mut next, mut orders) = (self.order(id)?, Vec::new());
        while let Some(order) = next {
            next = order.replaces().map_or(Ok(None), |exchange| self.order(exchange.order))?;
            orders.push(Arc::new(order));
        }
        Ok(orders)
    }

    /// Returns the SKUs for which buyers may exchange a SKU: itself, then the other variants. Those
    /// with a purchase cap are left out, because a replacement does not count towards it, and so are
    /// those that are only given as gifts.
    ///
    /// # Errors
    /// Storage errors.
    pub fn exchange_choices(&self, sku: SkuId, rules: &ShopRules) -> StorageResult<Vec<SkuId>> {
        let product = self.product_of(sku)?.map_or(Ok(None), |id| self.content::<Product>(id.uid()))?;
        let variants = product.into_iter().flat_map(|product| product.variants).map(|variant| variant.sku_id);
        let mut choices = vec![sku];
        for other in variants.filter(|other| *other != sku) {
            let is_gift = self
                .sku(other)?
                .is_some_and(|stored| rules.checkout.is_only_gift(rules.pricing.set(), stored.terms.price.minor));
            if !is_gift && !self.has_purchase_cap(other)? {
                choices.push(other);
            }
        }
        Ok(choices)
    }

    /// Whether a replacement can have the values of a line: its SKU offers their fields, and at no higher surcharge.
    ///
    /// # Errors
    /// Storage errors.
    pub fn takes_values(&self, rules: &ShopRules, order: &Order, line: &CaseLine, new: SkuId) -> StorageResult<bool> {
        let values = values_of(order.line_fields(line.line_id as usize - 1));
        if values.is_empty() || new == line.sku_id {
            return Ok(true);
        }

        let goods = [self.goods_facts(line.sku_id)?, self.goods_facts(new)?];
        let mut fields =
            values.keys().filter_map(|key| rules.fields.find(FieldOwner::Line, key)).filter(|field| !field.archived);
        Ok(fields.all(|field| {
            let [old_minor, new_minor] =
                goods.each_ref().map(|one| rules.conditions.surcharge(field, order.total.currency, one, &values));
            rules.conditions.asks(field, &goods[1]) && new_minor.is_some() && new_minor <= old_minor
        }))
    }

    /// Whether a SKU or one of its components has a purchase cap.
    fn has_purchase_cap(&self, sku: SkuId) -> StorageResult<bool> {
        let Some(policy) = self.content::<SkuPolicy>(sku.0)? else { return Ok(false) };
        for component in &policy.bundle {
            if self.content::<SkuPolicy>(component.sku_id.0)?.is_some_and(|own| own.purchase_cap_per_user.is_some()) {
                return Ok(true);
            }
        }
        Ok(policy.purchase_cap_per_user.is_some())
    }

    /// Returns the case `id` as it is requested. `orders` is [`Self::order_with_originals`].
    ///
    /// # Errors
    /// [`CaseError`]
    pub fn new_case(
        &self,
        id: Uid,
        request: &NewCase,
        orders: &[Arc<Order>],
        rules: &ShopRules,
        context: &CaseContext,
    ) -> Result<Aftersale, CaseError> {
        self.return_window(orders, &rules.checkout, context.now_ms)?.check(request.ignore_window)?;
        let mut case = Aftersale::new(id, request, orders)?;
        let mut known_prices = None;
        for (line, wanted) in case.lines.iter_mut().zip(&request.lines).filter(|_| request.kind == CaseType::Exchange) {
            let new = wanted.exchange_sku.unwrap_or(line.sku_id);
            if context.by == BUYER && !self.exchange_choices(line.sku_id, rules)?.contains(&new) {
                let detail =
                    format!("line {} can only be exchanged for the variants that the shop offers for it", line.line_id);
                return Err(
                    CodedRefusal::new(RefusalCode::NotReturnable, detail, &json!({"line_id": line.line_id})).into()
                );
            }
            if !self.takes_values(rules, &orders[0], line, new)? {
                let detail = format!(
                    "the replacement of line {} does not offer its own fields at the same price: refund it, and place a new order",
                    line.line_id
                );
                return Err(
                    CodedRefusal::new(RefusalCode::NotReturnable, detail, &json!({"line_id": line.line_id})).into()
                );
            }
            if !self.are_taxed_alike(rules.pricing.set(), &orders[0], [line.sku_id, new])? {
                let detail = format!(
                    "line {} has another tax than its replacement: refund it, and place a new order",
                    line.line_id
                );
                let details = json!({"line_id": line.line_id, "has_other_tax": true});
                return Err(CodedRefusal::new(RefusalCode::NotReturnable, detail, &details).into());
            }
            if let Some(refusal) = self.judge_exchange(rules, &orders[0], [line.sku_id, new], context.by == BUYER)? {
                return Err(refusal.into());
            }
            let (old, new) = (self.named_sku(line.sku_id)?, self.named_sku(new)?);
            let then_minor = self.price_then_minor(orders, line.line_id)?;
            let prices = known_prices.take().map_or_else(|| self.exchange_prices(orders, rules, context.now_ms), Ok)?;
            line.exchange = Some(exchange_line(orders, line, (&old, then_minor), &new, &prices)?);
            known_prices = Some(prices);
        }
        self.join_revocation(id, &mut case)?;
        case.price(id, RefundTerms { amount: request.amount, shipping: None }, orders)?;
        if self.state().feature_level < AUDIT_LEVEL {
            // Release 0.7 knows the flag, but not the sum.
            case.find_compensation(orders, &self.refunds_of_exchanges(orders)?);
            case.compensated = None;
        }
        let mut with_hold = orders.to_vec();
        with_hold[0] = Arc::new(orders[0].with_case(&case.hold(id))?);
        self.review_case(id, &mut case, &with_hold, rules)?;
        case.flags.extend(self.buyer_patterns(orders, context)?);
        self.add_evidence(&mut case, &request.evidence)?;
        case.enter(CaseStatus::Requested, "", context);
        Ok(case)
    }

    /// Prices an open exchange for cheaper SKUs again after a won dispute, by the prices at its request.
    /// A difference that a chargeback has lowered, perhaps to 0, no longer tells their ratio.
    ///
    /// # Errors
    /// Storage errors.
    pub fn restore_lower_prices(
        &self,
        id: Uid,
        case: &mut Aftersale,
        orders: &[Arc<Order>],
        rules: &ShopRules,
    ) -> StorageResult<()> {
        let has_regained = case.is_unsettled() && case.lines.iter().any(|line| line.has_regained_value(orders));
        let Some(opened) = orders[0].opening_index(id).filter(|_| has_regained) else { return Ok(()) };
        let prices = self.prices_under(orders, rules, self.offers_as_of(opened, rules.pricing.set())?, id.time_ms())?;
        for line in &mut case.lines {
            let Some(sku) = line.exchange.as_ref().map(|exchange| exchange.sku_id) else { continue };
            let then_minor = self.price_then_minor(orders, line.line_id)?;
            if line.has_regained_value(orders)
                && let Some((old, new)) = self.price_as_of(line.sku_id, opened)?.zip(self.price_as_of(sku, opened)?)
                && let Some(new_minor) = prices.new_minor(line.line_id, then_minor, (line.sku_id, old), (sku, new))
            {
                line.restore_lower_price(orders, then_minor, new_minor);
            }
        }
        Ok(())
    }

    /// Returns the prices for an exchange that is requested now.
    ///
    /// # Errors
    /// Storage errors.
    pub fn exchange_prices(
        &self,
        orders: &[Arc<Order>],
        rules: &ShopRules,
        now_ms: i64,
    ) -> StorageResult<ExchangePrices> {
        self.prices_under(orders, rules, rules.pricing.set().clone(), now_ms)
    }

    fn prices_under(
        &self,
        orders: &[Arc<Order>],
        rules: &ShopRules,
        offers: RuleSet,
        now_ms: i64,
    ) -> StorageResult<ExchangePrices> {
        let first = &orders[orders.len() - 1];
        let has_credit = first.has_credit();
        let level = self.customer_level(rules, first.account)?;
        let tier = self.agent_tier(rules, first.account)?.filter(|_| !has_credit);
        let mut at_sale = self.rules_at_sale(first, rules.pricing.set())?;
        let mut buyer_then = (None, None);

        // Another variant has a flash sale of its own, and its sale price can be in another list.
        let dates = first.terms_dates();
        let mut lines = (1_u32..).zip(&dates.lines);
        if let Some((_, date)) = lines.find(|(id, _)| first.is_from_sale(*id)) {
            let present = rules.pricing.set();
            let lists = self.all_as_of(date.index, &present.price_lists)?;
            at_sale.price_lists = lists.into_iter().chain(at_sale.price_lists).collect();
            if !at_sale.flash_sales.is_empty() {
                at_sale.flash_sales.extend(self.all_as_of(date.index, &present.flash_sales)?);
            }
            let buyer = self.buyer_as_of(rules, first.account, date.index)?;
            buyer_then = (buyer.level, buyer.agent_tier.filter(|_| !has_credit));
        }

        let mut prices = ExchangePrices::new(orders, (level, tier), (offers, now_ms), at_sale, buyer_then);
        for line_id in 1..=orders[0].lines.len() as u32 {
            for (depth, (order, at)) in line_history(orders, line_id).enumerate().take(orders.len() - 1).skip(1) {
                let sku = order.lines[at as usize - 1].sku;
                prices.add_earlier(line_id, sku, self.price_then_minor(&orders[depth..], at)?);
            }
        }
        Ok(prices)
    }

    /// Returns the price at which the buyer has got the SKU of a line. A free exchange keeps the earlier one.
    ///
    /// # Errors
    /// Storage errors.
    pub fn price_then_minor(&self, orders: &[Arc<Order>], line_id: u32) -> StorageResult<i64> {
        let mut minor = 0;
        for (depth, (order, line_id)) in Vec::from_iter(line_history(orders, line_id).enumerate()).into_iter().rev() {
            let Some(exchange) = order.replaces() else {
                minor = order.buyer_price_minor(line_id);
                continue;
            };
            let case = self.content::<Aftersale>(exchange.case)?;
            if let Some(line) = case.as_ref().and_then(|case| case.lines.get(line_id as usize - 1)) {
                minor = self.new_price_minor(&orders[depth + 1..], exchange.case, line, minor)?;
            }
        }
        Ok(minor)
    }

    /// Returns the [`CaseLine::new_price_minor`] of a line of the case `id`, whose order is `orders[0]`.
    pub(super) fn new_price_minor(
        &self,
        orders: &[Arc<Order>],
        id: Uid,
        line: &CaseLine,
        old_minor: i64,
    ) -> StorageResult<i64> {
        let mut requested = None;
        if let Some(exchange) = line.exchange.as_ref().filter(|exchange| exchange.difference.minor < 0) {
            // The hold of a new case has no step of its own yet.
            let opened = self.content::<Aftersale>(id)?.and(orders[0].opening_index(id));
            requested = self.price_as_of(exchange.sku_id, opened.unwrap_or_else(|| self.index()))?;
        }
        Ok(line.new_price_minor(orders, old_minor, requested.map_or(0, |price| price.minor)))
    }

    pub(super) fn refunds_of_exchanges(&self, orders: &[Arc<Order>]) -> StorageResult<Vec<Uid>> {
        let mut refunds = Vec::new();
        for hold in orders.iter().flat_map(|order| order.cases()) {
            let exchange = self.content::<Aftersale>(hold.case)?.filter(|case| case.kind == CaseType::Exchange);
            refunds.extend(exchange.into_iter().flat_map(|case| case.refunds).map(|refund| refund.id.uid()));
        }
        Ok(refunds)
    }

    /// Returns the units that the inspections of an order's cases have brought back.
    pub(crate) fn restocked_by_cases(&self, order: &Order) -> StorageResult<Vec<LocatedUnits>> {
        let mut restocked = Vec::new();
        for hold in order.cases() {
            let units = self.content::<Aftersale>(hold.case)?.into_iter().flat_map(|case| case.restocked);
            restocked.extend(units.map(|units| LocatedUnits {
                sku_id: units.sku_id,
                location_id: units.location_id,
                quantity: units.good + units.damaged,
            }));
        }
        Ok(restocked)
    }

    /// Returns the worth of an exchange that waits for its inspection, together with the accepted
    /// exchanges of its order and of those that this replaces. 0 for any other case.
    ///
    /// # Errors
    /// Storage errors.
    pub fn exchanged_minor(&self, case: &Aftersale) -> StorageResult<i64> {
        if (case.kind, case.status) != (CaseType::Exchange, CaseStatus::Received) {
            return Ok(0);
        }
        let orders = self.order_with_originals(case.order_id)?;
        let mut sum = case.worth(&orders).minor;
        for (at, order) in orders.iter().enumerate() {
            for hold in order.cases() {
                let earlier = self.content::<Aftersale>(hold.case)?.filter(Aftersale::is_accepted_exchange);
                sum = sum.saturating_add(earlier.map_or(0, |earlier| earlier.worth(&orders[at..]).minor));
            }
        }
        Ok(sum)
    }

    fn named_sku(&self, id: SkuId) -> Result<Sku, CaseError> {
        Ok(self.sku(id)?.ok_or_else(|| CodedRefusal::not_found(SkuId::KIND, &id.to_string()))?)
    }

    pub(crate) fn add_evidence(&self, case: &mut Aftersale, photos: &[String]) -> Result<(), CaseError> {
        for hash in photos {
            let file =
                self.document_by_code::<MediaFile>(hash)?.ok_or_else(|| CodedRefusal::not_found("picture", hash))?;
            let file: MediaFile = file.read().map_err(|error| Error::corrupt(error.to_string()))?;
            if file.order_id != Some(case.order_id) {
                case.flag(CaseFlag::ReusedPhoto);
            }
            if !case.evidence.contains(hash) {
                case.evidence.push(hash.clone());
            }
        }
        Ok(())
    }
}
