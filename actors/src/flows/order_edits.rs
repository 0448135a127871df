//! Replaces the contents of an unpaid order. It keeps what it holds, and takes or releases only the
//! difference.

use std::{collections::BTreeSet, sync::Arc};

use agora_domain::{
    AccountCommand, Change, Entity, Kind, Money, Order, OrderCommand, OrderStatus, Rejection, SkuId,
    document::{CodedRefusal, RefusalCode, TERMS_LEVEL},
    order::{Part, PaymentMethod},
    purchase::{Destination, OrderEdit, Purchase, PurchaseExtras, TaxedBy},
    quota::QuotaKey,
    shop::CheckoutSettings,
    stock::{SkuPolicies, units_of},
    transaction::Outcome,
};
use serde_json::json;

use crate::{
    checkout::{Checkout, Decided, FlowResult, Halt, granted},
    flows::{
        holdings::{Holder, held_by, secure},
        order_effects::end_attempts,
        purchase::{parts, stock_parts},
        purchase_agents::edited_part,
        purchase_checks::checked_quote,
        purchase_manual::{count_waived, manual_part},
        unpaid::count_edit,
        wallets::change_account,
    },
    quote::Quote,
    read::ReadView,
    refusals,
    rules::ShopRules,
};

/// The terms of the units that an order has already.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum EditTerms {
    Agreed,
    Current,
}

/// Whether an edit keeps method and address, and adds no other goods.
fn is_same_delivery(order: &Order, quote: &Quote) -> bool {
    let [old, new] = [order.bill(), Some(&quote.priced.bill)].map(|bill| Some(bill?.shipping.as_ref()?.method));
    let has_same_goods = quote.lines.iter().all(|line| order.lines.iter().any(|sold| sold.sku == line.sku));
    old == new && order.address() == quote.address.as_ref() && has_same_goods
}

pub(super) async fn edit(
    checkout: &Checkout<'_>,
    present: &ShopRules,
    edit: &OrderEdit,
    terms: EditTerms,
) -> FlowResult<Decided> {
    let id = edit.order;
    let is_upgraded = checkout.journal.feature_level() >= TERMS_LEVEL;
    let mut rules = present.clone();
    let (order, mut quote, manual) = {
        let view = checkout.view()?;
        let order = view.order(id)?.ok_or(Halt::Refuse(Rejection::OrderNotFound(id), view.index()))?;
        let is_open = order.status().awaits_payment() || (is_upgraded && order.is_editable());
        if !is_open {
            let rejection = Rejection::InvalidTransition { order: id, from: order.status(), to: OrderStatus::Created };
            return Err(Halt::Refuse(rejection, view.index()));
        }

        let mut own = held_by(&view, &order.holdings())?;
        if terms == EditTerms::Agreed && is_upgraded {
            keep_policies(Arc::make_mut(&mut rules.policies), &order, &edit.items);
            own.agreement = Some(Arc::new(view.agreement(order.clone(), &rules, checkout.now_ms)?));
        }
        let admitted = order.bill().into_iter().flat_map(|bill| &bill.promotions).map(|rule| rule.id).collect();
        let taxed_by = match terms {
            EditTerms::Agreed => TaxedBy::Order(id),
            EditTerms::Current => TaxedBy::Repriced(id),
        };
        let extras = PurchaseExtras::for_edit(checkout.extras.first(), &order, &edit.items);
        let extras = Some(Arc::new(extras.map_err(|refusal| Halt::Refuse(refusal.into(), view.index()))?));
        let purchase = Purchase { taxed_by: Some(taxed_by), extras, ..edited(&order, edit) };
        let quote = checked_quote(checkout, &view, &rules, &purchase, &own, admitted, order.restock_of().is_some())?;
        check_cash_on_delivery(&view, &rules, &order, &quote)?;
        check_place_of_additions(&view, &rules, &order, &quote)?;
        let manual = manual_part(checkout, &rules, &purchase, &quote, Some(&order))?;
        (order, quote, manual)
    };
    let rules = &rules;
    // A SKU that is no longer for sale grants no use of its terms, and the order needs none.
    quote.terms.retain(|_, terms| terms.sellable);
    if terms == EditTerms::Agreed && is_same_delivery(&order, &quote) {
        quote.delivery_days = quote.delivery_days.and(order.delivery_days());
    }
    quote.order_fields = order.order_fields().to_vec();
    let kept = quote.dates.take().map(Arc::new).map(Part::KeptTerms);

    let mut decided = Decided::nothing(Outcome::Order(id), 0);
    count_waived(checkout, id, &quote, Some(&order), &mut decided).await?;
    let total = quote.priced.bill.grand_total();
    let more_minor = order.held_amount().map_or(0, |held| quote.priced.bill.due_first().minor - held.minor);
    if more_minor != 0 {
        let amount = Money::new(more_minor.abs(), total.currency);
        let command = if more_minor > 0 {
            AccountCommand::Hold { order: id, amount }
        } else {
            AccountCommand::ReleaseHold { order: id, amount }
        };
        change_account(checkout, order.account, command, &mut decided).await?;
    }
    let holder = Holder {
        order: id,
        account: order.account,
        has: &order.holdings(),
        reserved_at: &order.reserved_at(),
        is_paid: false,
    };
    let (holdings, reserved_at) = secure(checkout, rules, &holder, &mut quote, &mut decided).await?;
    let stock_parts = stock_parts(checkout, rules, &quote.lines, reserved_at);
    let agents = edited_part(checkout, rules, &order, &quote);
    let lines = std::mem::take(&mut quote.lines).into();
    let command = OrderCommand::Edit {
        expected_version: order.version(),
        lines,
        total,
        parts: parts(checkout, quote, holdings).chain(stock_parts).chain(agents).chain(manual).chain(kept).collect(),
    };
    let asked = checkout.hosts.orders.ask(checkout.asker(), id.0.0, command, Vec::new(), false);
    let grant = match granted(id.0.0, asked, |refusal| refusals::order(id, refusal)).await {
        // The order has changed since it was read.
        Err(Halt::Refuse(_, index)) if index != order.index() => return Err(Halt::NotNow(Kind::Order, id.0.0)),
        other => other?,
    };
    decided.changes.extend(grant.events.iter().map(|event| Change::Order(id, event.clone())));
    decided.grants.orders.push(grant);
    count_edit(checkout, &order, &mut decided).await?;
    end_attempts(checkout, &order, None, None, &mut decided).await?;
    Ok(decided)
}

fn edited(order: &Order, edit: &OrderEdit) -> Purchase {
    let promotions = order.bill().into_iter().flat_map(|bill| &bill.promotions);
    Purchase {
        account: Some(order.account),
        items: edit.items.clone(),
        coupon_codes: edit
            .coupon_codes
            .clone()
            .unwrap_or_else(|| promotions.filter_map(|promotion| promotion.coupon_code.clone()).collect()),
        destination: edit
            .destination
            .clone()
            .or_else(|| order.address().cloned().map(Box::new).map(Destination::Address)),
        shipping_method: edit.shipping_method.or_else(|| Some(order.bill()?.shipping.as_ref()?.method)),
        currency: Some(order.total.currency),
        expected_total: edit.expected_total,
        manual: order.manual_terms().map(|(terms, _)| Arc::clone(terms)),
        ..Purchase::default()
    }
}

/// Restores the contents of the order's bundles, and drops the purchase limits that were introduced
/// later unless the order gets more of their SKUs.
fn keep_policies(policies: &mut SkuPolicies, order: &Order, items: &[(SkuId, u32)]) {
    let bundles = order.bundles();
    for line in order.lines.iter() {
        if let Some(policy) = policies.get_mut(&line.sku) {
            Arc::make_mut(policy).bundle = bundles.get(&line.sku).map(|sold| sold.bundle.clone()).unwrap_or_default();
        }
    }

    // A limit counts the bundles as well as their components.
    let mut grown = BTreeSet::new();
    let mut sold = BTreeSet::new();
    for contents in [&*policies, &SkuPolicies::new()] {
        let before = units_of(contents, order.purchased());
        let after = units_of(contents, items.iter().copied());
        grown.extend(after.keys().copied().filter(|sku| after.get(sku) > before.get(sku)));
        sold.extend(before.into_keys());
    }
    for sku in sold.difference(&grown) {
        let was_limited = order.use_of(QuotaKey::Purchased(*sku, order.account)).is_some();
        if let Some(policy) = policies.get_mut(sku).filter(|_| !was_limited) {
            Arc::make_mut(policy).purchase_cap_per_user = None;
        }
    }
}

/// A confirmed order can grow as far as the present settings or those of its own time allow.
fn check_cash_on_delivery(view: &ReadView, rules: &ShopRules, order: &Order, quote: &Quote) -> FlowResult<()> {
    let mut case = quote.payment_case(rules);
    if order.status() != OrderStatus::Confirmed || case.total.minor <= order.total.minor {
        return Ok(());
    }
    case.total.minor += view.added_cash_minor(order)?;

    let check = |settings: &CheckoutSettings| settings.check_method(PaymentMethod::CashOnDelivery, &case);
    if view.earlier_settings::<CheckoutSettings>(order)?.is_some_and(|settings| check(&settings).is_ok()) {
        return Ok(());
    }
    check(&rules.checkout).map_err(|refusal| Halt::Refuse(refusal.into(), view.index()))
}

/// Whether an edit gives another rate to a SKU that has the reason of its tax recorded.
fn changes_tax(order: &Order, quote: &Quote) -> bool {
    let mut sold = order.bill().filter(|_| order.tax().is_some()).into_iter().flat_map(|bill| &bill.lines);
    sold.any(|old| quote.priced.bill.lines.iter().any(|new| new.sku == old.sku && new.tax_rate_ppm != old.tax_rate_ppm))
}

/// Additions follow the address, but would keep the tax and the fee of the old place.
fn check_place_of_additions(view: &ReadView, rules: &ShopRules, order: &Order, quote: &Quote) -> FlowResult<()> {
    let new = &quote.priced.bill;
    for id in order.additions() {
        let Some(addition) = view.order(id)?.filter(|one| one.status().holds_stock()) else { continue };
        let stays = order.address().is_some_and(|old| old.country == new.country && old.region == new.region);
        let is_priced_there = addition.bill().is_none_or(|old| old.country == new.country && old.region == new.region);
        // Another postcode in the same region can have another tax or fee.
        let moved = order.address().zip(quote.address.as_ref()).filter(|(old, to)| old.postal_code != to.postal_code);
        let has_other_price = moved.is_some_and(|(old, to)| {
            changes_tax(order, quote) || !rules.pricing.set().has_same_zones(old.place(), to.place())
        });
        let is_mispriced = if stays { has_other_price } else { !is_priced_there };
        if is_mispriced {
            let detail = "an addition is priced for another place: cancel it, and add its items with this edit";
            let refusal = CodedRefusal::new(RefusalCode::InvalidTransition, detail, &json!({"order_no": id.number()}));
            return Err(Halt::Refuse(refusal.into(), view.index()));
        }
    }
    Ok(())
}
