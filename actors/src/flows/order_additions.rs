//! Places the order that adds goods to a paid or confirmed one.
//!
//! It has today's prices, and the buyer, address, billing data, seller and shipping fees of the first.

use std::sync::Arc;

use agora_domain::{
    Change, Entity, Kind, Order, OrderCommand, OrderEvent, OrderStatus, Rejection, SkuId,
    document::{CodedRefusal, RefusalCode},
    invoices::OrderBilling,
    order::{Part, PaymentMethod},
    pricing::{Article, ManualTerms, PricingRules, Promotion, PromotionType, TaxFlag},
    purchase::{Destination, NamedAgent, OrderAddition, Purchase, PurchaseExtras, TaxedBy},
    transaction::Outcome,
};
use serde_json::json;

use crate::{
    checkout::{Checkout, Decided, FlowResult, Halt, Undecided},
    flows::{
        app_rates::{has_failed_app, with_answers},
        billing,
        order_steps::add_step,
        purchase::place,
        unpaid::payment_case,
    },
    quote::{AppFee, Supply, not_offered},
    read::ReadView,
    refusals,
    rules::ShopRules,
};

pub(super) async fn add(checkout: &Checkout<'_>, present: &ShopRules, addition: &OrderAddition) -> FlowResult<Decided> {
    let (first, purchase, rules, billing) = {
        let id = addition.order;
        let view = checkout.view()?;
        let first = view.order(id)?.ok_or(Halt::Refuse(Rejection::OrderNotFound(id), view.index()))?;
        // The status of the order comes before any rejection of the items.
        let checked = Order::decide(Some(&first), &OrderCommand::Extend(id));
        checked.map_err(|refusal| Halt::Refuse(refusals::order(id, refusal), view.index()))?;

        let extras = Some(Arc::new(PurchaseExtras::for_addition(checkout.extras.first(), &first)));
        let purchase = Purchase { extras, ..purchase_of(&first, addition, present) };
        let rules = with_shared_parcel(checkout, &view, present, &first, &view.items_with_fees(present, &purchase)?)?;
        (first, purchase, rules, view.content::<OrderBilling>(id.0)?)
    };

    let mut decided = Decided::nothing(Outcome::None, 0);
    let seller = first.agents().and_then(|agents| agents.levels.first()).map(|level| NamedAgent::Seller(level.agent));
    let agent = first.restock_of().map(NamedAgent::Restock).or(seller);
    let id = place(checkout, &rules, &purchase, agent, &mut decided).await?;
    decided.outcome = Outcome::Order(id);
    for change in &mut decided.changes {
        if let Change::Order(_, OrderEvent::PlacedWithParts { parts, .. }) = change {
            check_cash(checkout, present, &first, Part::bill_in(parts).map_or(0, |bill| bill.grand_total().minor))?;
            check_tax_maximum(checkout, &first, parts)?;
            parts.push(Part::AddsTo(first.id));

            let values = parts.iter().find_map(Part::as_fields).map(|fields| fields.lines.clone()).unwrap_or_default();
            parts.retain(|part| part.as_fields().is_none());
            parts.extend(Part::fields(first.order_fields().to_vec(), values));
        }
    }

    let step = Box::pin(add_step(checkout, first.id, OrderCommand::Extend(id), &mut decided)).await?;
    if step.before.version() != first.version() {
        return Err(Halt::NotNow(Kind::Order, first.id.0.0));
    }
    if let Some(billing) = billing {
        Box::pin(billing::store(checkout, id, Some(first.id), &billing.details, &mut decided)).await?;
    }
    Ok(decided)
}

/// The maximum for cash on delivery limits an order together with its additions.
fn check_cash(checkout: &Checkout<'_>, rules: &ShopRules, first: &Order, added_minor: i64) -> FlowResult<()> {
    if first.status() != OrderStatus::Confirmed {
        return Ok(());
    }

    let view = checkout.view()?;
    let mut case = payment_case(rules, first, false);
    case.total.minor = first.payable().minor + view.added_cash_minor(first)? + added_minor;
    let checked = rules.checkout.check_method(PaymentMethod::CashOnDelivery, &case);
    checked.map_err(|refusal| Halt::Refuse(refusal.into(), view.index()))
}

/// A parcel above the maximum of a registration is taxed at the border, so the buyer would pay its tax twice.
fn check_tax_maximum(checkout: &Checkout<'_>, first: &Order, added: &[Part]) -> FlowResult<()> {
    let is_above = |part: &Part| matches!(part, Part::Tax(tax) if tax.flags.contains(&TaxFlag::AboveMaximum));
    if first.tax().is_none() || first.has_tax_flag(TaxFlag::AboveMaximum) || !added.iter().any(is_above) {
        return Ok(());
    }

    let detail = "the parcel would exceed the maximum of the tax registration: place a new order";
    let details = json!({"order_no": first.id.number(), "has_other_tax": true});
    let refusal = CodedRefusal::new(RefusalCode::InvalidTransition, detail, &details);
    Err(Halt::Refuse(refusal.into(), checkout.view()?.index()))
}

/// Whether two orders together would get more of a promotion than one with all their goods.
fn is_per_order(rule: &Promotion) -> bool {
    let has_amount = rule.off_minor.is_some() || rule.tiers.iter().any(|tier| tier.off_minor.is_some());
    let grows_with_goods = rule.each == Some(true) || rule.repeat == Some(true);
    let is_capped = rule.off_max_minor.is_some() || rule.times_max.is_some();
    rule.kind == PromotionType::Gift || is_capped || (has_amount && !grows_with_goods)
}

/// As a manual order, the addition has days to pay and a link that staff can pass on, also in a flash sale.
fn purchase_of(first: &Order, addition: &OrderAddition, rules: &ShopRules) -> Purchase {
    let time_to_pay_ms = Some(rules.checkout.bank_transfer_overtime.ms);
    Purchase {
        account: Some(first.account),
        items: addition.items.clone(),
        destination: first.address().cloned().map(Box::new).map(Destination::Address),
        shipping_method: first.bill().and_then(|bill| bill.shipping.as_ref()).map(|shipping| shipping.method),
        currency: Some(first.total.currency),
        expected_total: addition.expected_total,
        payment_method: (first.status() == OrderStatus::Confirmed).then_some(PaymentMethod::CashOnDelivery),
        manual: Some(Arc::new(ManualTerms { automatic_promotions: true, time_to_pay_ms, ..ManualTerms::default() })),
        taxed_by: Some(TaxedBy::Order(first.id)),
        ..Purchase::default()
    }
}

/// Returns the present rules, with a shipping method that charges only for the larger parcel, and
/// without the promotions that the parcel has had once.
fn with_shared_parcel(
    checkout: &Checkout<'_>,
    view: &ReadView,
    present: &ShopRules,
    first: &Order,
    items: &[(SkuId, u32)],
) -> FlowResult<ShopRules> {
    let mut orders = vec![first.clone()];
    for id in first.additions() {
        orders.extend(view.order(id)?.filter(|earlier| earlier.status().holds_stock()));
    }
    let mut packed = Vec::new();
    for order in &orders {
        let lines = order.purchased().zip(1..);
        packed.extend(lines.map(|((sku, units), id)| (sku, units.saturating_sub(order.unsold_quantity(id)))));
    }
    let packed = Supply::of_view(view, present, |supply| supply.sold_articles(packed.into_iter()))?;
    let added = Supply::of_view(view, present, |supply| supply.sold_articles(items.iter().copied()))?;

    let needs_parcel = |goods: &[(Article, u32)]| goods.iter().any(|(article, _)| article.needs_shipping());
    if needs_parcel(&added) && !needs_parcel(&packed) {
        let detail = "the order has no parcel, and these items need shipping: place a new order";
        let details = json!({"order_no": first.id.number(), "status": first.status().as_str()});
        let refusal = CodedRefusal::new(RefusalCode::InvalidTransition, detail, &details);
        return Err(Halt::Refuse(refusal.into(), view.index()));
    }

    let packed_minor = orders.iter().map(Order::unshipped_minor).sum();
    let mut rules = present.clone();
    let mut set = present.pricing.set().clone();
    let agreed = view.rules_at_sale(first, &set)?;
    let postcode = first.priced_place().map_or("", |place| place.2);
    let mut template =
        first.bill().and_then(|bill| agreed.template_for_addition(bill, postcode, &packed, packed_minor, &added));
    let of_app = Supply::of_view(view, present, |supply| added_app_fee(checkout, supply, first, &packed, &added))?;
    if let Some((template, minor)) = template.as_mut().zip(of_app) {
        template.zones[0].first_fee_minor = minor;
    }
    set.shipping_templates.extend(agreed.shipping_templates.into_keys().zip(template.map(Arc::new)));
    set.shipping_methods.extend(agreed.shipping_methods);
    set.shipping_methods.values_mut().for_each(|method| Arc::make_mut(method).app = None);
    let given = orders.iter().filter_map(Order::bill).flat_map(|bill| &bill.promotions);
    set.promotions.retain(|id, rule| !is_per_order(rule) || given.clone().all(|applied| applied.id != *id));

    let billed = orders.iter().filter_map(Order::bill).flat_map(|bill| &bill.lines);
    let net_minor: i64 = billed.map(|line| line.payable_minor - line.tax_minor).sum();
    for registration in set.tax.policy.iter_mut().flat_map(|policy| &mut policy.collects_in) {
        registration.order_max_minor = registration.order_max_minor.map(|max_minor| max_minor - net_minor);
        registration.other_maxima.iter_mut().for_each(|other| other.order_max_minor -= net_minor);
    }
    rules.pricing = PricingRules::new(set);
    Ok(rules)
}

/// Returns the amount by which an app's fee grows with the parcel, or `None` if the template decides.
fn added_app_fee(
    checkout: &Checkout<'_>,
    supply: &Supply<'_>,
    first: &Order,
    packed: &[(Article, u32)],
    added: &[(Article, u32)],
) -> FlowResult<Option<i64>> {
    let has_app = first.rate_origins().is_some_and(|origins| origins.shipping.is_some());
    let charged = first.bill().filter(|bill| has_app && bill.shipping_minor() > 0);
    let Some(shipping) = charged.and_then(|bill| bill.shipping.as_ref()) else { return Ok(None) };

    let all = [packed, added].concat();
    let [before, after] = with_answers(checkout, supply, |supply| {
        [packed, &all[..]].map(|goods| supply.app_fee(shipping.method, goods, first.total.currency, first.address()))
    })?;
    match (before?, after?) {
        (_, Some(AppFee::NotOffered)) if has_failed_app(checkout) => Err(Halt::Undecided(Undecided::RatesUnavailable)),
        (_, Some(AppFee::NotOffered)) => Err(Halt::Refuse(not_offered(shipping.method, first.address()), 0)),
        (Some(AppFee::Minor(before)), Some(AppFee::Minor(after))) => Ok(Some((after - before).max(0))),
        _ => Ok(None),
    }
}
