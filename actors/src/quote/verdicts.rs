//! The consequences of conditions for a priced purchase, and for the changes of a placed order.
//!
//! A change is never rejected by a rule that the order has broken before it. So a new rule does not
//! keep anybody from correcting an earlier order.

use std::sync::Arc;

use agora_domain::{
    Order, Rejection, SkuId, Uid,
    address::Address,
    document::{CodedRefusal, DocumentId, RefusalCode},
    fields::FieldOwner,
    pricing::{CheckoutRule, Priced, RuleAudience, ShippingMethod},
    purchase::{Purchase, TaxedBy},
};
use agora_storage::Result;
use serde_json::json;

use super::{
    judge::{Judge, JudgedCart, method_of, place_code},
    supply::{QuoteError, Supply},
};
use crate::{
    conditions::{ConditionPlace, Expression, VariableSource},
    read::ReadView,
    rules::ShopRules,
};

#[derive(Default)]
pub(super) struct Verdicts {
    pub refusals: Vec<CodedRefusal>,
    pub broken_rules: Vec<Arc<CheckoutRule>>,
    pub unasked_fields: Vec<String>,
}

pub(super) fn priced_cart<'a>(priced: &'a Priced, address: Option<&'a Address>) -> JudgedCart<'a> {
    JudgedCart::of_bill(&priced.bill, &|at| priced.fields.get(at).map(Vec::as_slice).unwrap_or_default(), address)
}

/// The contents and the address that a purchase or an order is to have.
struct Hearing<'a> {
    judge: &'a Judge<'a>,
    cart: &'a JudgedCart<'a>,
    /// The order that is changed.
    before: Option<&'a Order>,
    /// An addition or a replacement is only a part of a sale, so its sums say nothing.
    is_partial: bool,
    for_visitor: bool,
}

fn is_partial(order: &Order) -> bool {
    order.adds_to().is_some() || order.replaces().is_some()
}

impl<'a> Hearing<'a> {
    fn of_change(judge: &'a Judge<'a>, cart: &'a JudgedCart<'a>, order: &'a Order, is_by_buyer: bool) -> Self {
        let for_visitor = is_by_buyer && order.restock_of().is_none();
        Self { judge, cart, before: Some(order), is_partial: is_partial(order), for_visitor }
    }

    /// Returns the first SKU that stands against the purchase, unless it did so before and in the same place.
    fn offender(&self, condition: &Expression, place: ConditionPlace) -> Option<SkuId> {
        use VariableSource::{Country, Discounted, Region, ShippingFee, Subtotal, Tax, Total, Units, Weight};
        let sums = [Subtotal, Units, Weight, Discounted, Total, ShippingFee, Tax];
        if self.is_partial && sums.into_iter().any(|sum| condition.names(sum)) {
            return None;
        }

        let has_moved = |order: &Order| {
            condition.variables.iter().filter(|one| matches!(one.source, Country | Region)).any(|one| {
                order.address().and_then(|old| place_code(one, old))
                    != self.cart.address.and_then(|new| place_code(one, new))
            })
        };
        let before = self.before.filter(|order| !has_moved(order)).map(JudgedCart::of_order);
        let is_new = |sku: SkuId| {
            let is_same = |old: SkuId| old == sku || !condition.is_about_lines();
            before.as_ref().is_none_or(|cart| self.judge.find(condition, cart, place, &is_same).is_none())
        };
        self.judge.find(condition, self.cart, place, &is_new).map(|(sku, _)| sku)
    }

    fn checkout_rules(&self) -> Verdicts {
        let unpaid_by = self.before.filter(|order| order.received_minor().is_none()).and_then(Order::payment_method);
        let mut verdicts = Verdicts::default();
        for (rule, condition) in &self.judge.supply.rules.conditions.rules {
            let applies = self.for_visitor || rule.applies_to == RuleAudience::All;
            let Some(sku) = applies.then(|| self.offender(condition, ConditionPlace::CheckoutRule)).flatten() else {
                continue;
            };

            let methods = &rule.payment_methods;
            verdicts.broken_rules.push(Arc::clone(rule));
            if methods.is_empty() || unpaid_by.is_some_and(|method| methods.contains(&method)) {
                verdicts.refusals.push(refusal(rule, condition.is_about_lines().then_some(sku)));
            }
        }
        verdicts
    }

    fn shipping_refusal(&self, id: Uid) -> Option<CodedRefusal> {
        let rules = self.judge.supply.rules;
        let method = rules.pricing.set().shipping_methods.get(&id)?;
        let before = self.before.filter(|order| method_of(order.bill()) == Some(id));
        Self { before, ..*self }
            .offender(&rules.conditions.get(method.condition.as_ref()?), ConditionPlace::ShippingMethod)?;

        let detail = format!("shipping method {} is not offered for this order: choose another method", method.code);
        let details = json!({"shipping_method_id": DocumentId::<ShippingMethod>::from(id), "reason": "CONDITION"});
        Some(CodedRefusal::new(RefusalCode::NotDeliverable, detail, &details))
    }
}

/// Returns the first order and its additions, as far as they are still to be shipped.
fn orders_in_parcel(view: &ReadView, order: &Order) -> Result<Vec<Order>> {
    let Some(first) = view.order(order.adds_to().unwrap_or(order.id))? else { return Ok(Vec::new()) };
    let mut orders = Vec::new();
    for id in first.additions() {
        orders.extend(view.order(id)?);
    }

    orders.push(first);
    orders.retain(|order| order.status().holds_stock());
    Ok(orders)
}

fn refusal(rule: &CheckoutRule, sku: Option<SkuId>) -> CodedRefusal {
    let mut details = json!({"message": rule.message, "translations": rule.translated_messages()});
    if let Some(sku) = sku {
        details["sku_id"] = sku.to_string().into();
    }
    CodedRefusal::new(RefusalCode::CheckoutRule, rule.message.as_str(), &details)
}

/// Judges a priced purchase. `is_order` is false for a quote, whose address may still be incomplete.
pub(super) fn of_purchase(
    judge: &Judge<'_>,
    purchase: &Purchase,
    priced: &Priced,
    address: Option<&Address>,
    for_visitor: bool,
    is_order: bool,
) -> std::result::Result<Verdicts, QuoteError> {
    let Supply { view, rules, own, .. } = judge.supply;
    if rules.conditions.is_empty() {
        return Ok(Verdicts::default());
    }

    let is_addition = matches!(purchase.taxed_by, Some(TaxedBy::Order(_))) && own.agreement.is_none();
    let before = judge.placed.map_or(Ok(None), |id| view.order(id))?;
    let mut others = before.as_ref().map_or(Ok(Vec::new()), |order| orders_in_parcel(view, order))?;
    others.retain(|order| is_addition || Some(order.id) != judge.placed);

    // The order must require no field that its cart has not shown.
    let mut cart = priced_cart(priced, address);
    let is_unasked = |source: &String| !judge.selects(&rules.conditions.get(source), &cart).contains(&true);
    let fields = rules.fields.of(FieldOwner::Order).into_iter();
    let unasked = fields.filter(|field| field.condition.as_ref().is_some_and(is_unasked));
    let unasked_fields = unasked.map(|field| field.key.clone()).collect();

    cart.is_final = is_order;
    cart.packed_with = others.iter().map(JudgedCart::of_order).collect();
    let is_partial = before.as_ref().is_some_and(|order| order.replaces().is_some());
    let hearing = Hearing { judge, cart: &cart, before: before.as_ref(), is_partial, for_visitor };
    let undeliverable = priced.bill.shipping.as_ref().and_then(|shipping| hearing.shipping_refusal(shipping.method));
    let verdicts = Verdicts { unasked_fields, ..hearing.checkout_rules() };

    judge.finish()?;
    undeliverable.map_or(Ok(verdicts), |refusal| Err(Rejection::from(refusal).into()))
}

impl ReadView {
    /// Returns the rules that a placed order matches, for a change of its payment method.
    pub(crate) fn broken_rules(
        &self,
        rules: &ShopRules,
        order: &Order,
        is_by_buyer: bool,
    ) -> Result<Vec<Arc<CheckoutRule>>> {
        Supply::of_view(self, rules, |supply| {
            let judge = Judge::of_order(supply, order);
            let cart = JudgedCart::of_order(order);
            let hearing = Hearing { before: None, ..Hearing::of_change(&judge, &cart, order, is_by_buyer) };
            let broken = hearing.checkout_rules().broken_rules;
            judge.finish().map(|()| broken)
        })
    }

    /// Returns the refusal of another address, or whether the order's promotions and shipping method apply there.
    pub(crate) fn judge_move(
        &self,
        rules: &ShopRules,
        order: &Order,
        address: &Address,
        is_by_buyer: bool,
    ) -> Result<std::result::Result<bool, CodedRefusal>> {
        // A promotion may have had a condition that the shop no longer has.
        if rules.conditions.is_empty() && order.bill().is_none_or(|bill| bill.promotions.is_empty()) {
            return Ok(Ok(true));
        }

        let promotions = self.rules_at_sale(order, rules.pricing.set())?.promotions;
        let moved = || {
            let mut cart = JudgedCart::of_order(order);
            cart.address = Some(address);
            cart
        };

        Supply::of_view(self, rules, |supply| {
            let agreed = Judge::as_agreed(supply, order);
            let is_lost = |condition: Arc<Expression>| {
                let [old, new] = [JudgedCart::of_order(order), moved()].map(|cart| agreed.selects(&condition, &cart));
                old.into_iter().zip(new).any(|(had, has)| had && !has)
            };
            let sources = promotions.values().filter_map(|promotion| promotion.condition.as_ref());
            let loses_promotion = sources.map(|source| rules.conditions.get(source)).any(is_lost);

            let judge = Judge::of_order(supply, order);
            let cart = moved();
            let hearing = Hearing::of_change(&judge, &cart, order, is_by_buyer);
            let loses_method = cart.method.and_then(|id| hearing.shipping_refusal(id)).is_some();
            let mut gifts = order.bill().into_iter().flat_map(|bill| &bill.lines).filter(|line| line.gift);
            let loses_gift = gifts.any(|gift| {
                judge.bars_gift(gift.sku, &cart) && !judge.bars_gift(gift.sku, &JudgedCart::of_order(order))
            });
            let refusal = hearing.checkout_rules().refusals.into_iter().next();

            let verdict = refusal.map_or(Ok(!loses_promotion && !loses_method && !loses_gift), Err);
            agreed.finish().and(judge.finish()).map(|()| verdict)
        })
    }

    /// Returns the refusal of an exchange of one SKU for another.
    pub(crate) fn judge_exchange(
        &self,
        rules: &ShopRules,
        order: &Order,
        [old, new]: [SkuId; 2],
        is_by_buyer: bool,
    ) -> Result<Option<CodedRefusal>> {
        Supply::of_view(self, rules, |supply| {
            let judge = Judge::of_order(supply, order);
            let mut cart = JudgedCart::of_order(order);
            for line in cart.lines.iter_mut().filter(|line| line.sku == old) {
                line.sku = new;
                line.sold_as = new;
            }

            let verdicts = Hearing::of_change(&judge, &cart, order, is_by_buyer).checkout_rules();
            judge.finish().map(|()| verdicts.refusals.into_iter().next())
        })
    }
}
