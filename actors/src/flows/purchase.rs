//! Places orders that are priced by the rules.
//!
//! An order is a quote that is then secured. Every rejection comes from the quote, so it is true of
//! one state of the rows; only the wallet refuses by itself. [`super::holdings`] then requests what
//! the quote needs.

use std::{collections::BTreeMap, sync::Arc};

use agora_apply::schema;
use agora_domain::{
    AccountCommand, Change, FULFILMENT_LEVEL, OrderEvent, OrderId, PlaceOrder, Rejection, SELLING_LEVEL, Sku, SkuId,
    Uid,
    annotation::AnnotationChange,
    document::AUDIT_LEVEL,
    order::{Holdings, Line, Part, PaymentMethod},
    pricing::PromotionTerms,
    purchase::{NamedAgent, Purchase},
    shop::{HeldSupply, SHORT_HOLD_MS},
    sku::LocatedUnits,
    stock::units_of,
    transaction::Outcome,
};

use crate::{
    checkout::{Checkout, Decided, FlowResult, Halt, Round, Undecided},
    flows::{
        annotations,
        document_grants::failed,
        holdings::{Holder, secure},
        orders,
        purchase_agents::{has_agent, placed_part},
        purchase_checks::checked_quote,
        purchase_manual::{count_waived, manual_part},
        reservations,
        unpaid::UnpaidCounter,
        wallets::change_account,
    },
    quote::{OwnChanges, Quote},
    read::HeldReservation,
    rules::ShopRules,
};

// The futures of priced orders are boxed, so that they do not enlarge those of plain orders.

pub(super) async fn place_order(checkout: &Checkout<'_>, order: &PlaceOrder, round: Round) -> FlowResult<Decided> {
    let rules = checkout.lock_rules().await?;
    let items = &checkout.hosts.items;
    // Shops with only ordinary goods look nothing up. A plain order loads its items for their
    // pictures, so the first one with other goods notices them afterwards, and is dropped.
    let is_ordinary = !(items.has_met_handling() && checkout.has_own_handling(&order.items));
    if is_ordinary && !needs_rules(checkout, &rules, order) {
        let plain = orders::place_one(checkout, order, round).await;
        let may_be_wrong =
            items.has_met_handling() || matches!(plain, Err(Halt::Refuse(Rejection::Shortage { .. }, _)));
        if !(may_be_wrong && checkout.has_own_handling(&order.items)) {
            let mut decided = plain?;
            decided.grants.rules = Some(rules.into());
            return Ok(decided);
        }
    }
    let mut decided = Box::pin(place_one(checkout, &rules, &order.clone().into(), None, None)).await?;
    decided.grants.rules = Some(rules.into());
    Ok(decided)
}

pub(super) async fn place_orders(checkout: &Checkout<'_>, batch: &[PlaceOrder], round: Round) -> FlowResult<Decided> {
    let rules = checkout.lock_rules().await?;
    let is_priced = |order: &PlaceOrder| {
        needs_rules(checkout, &rules, order)
            || (checkout.journal.feature_level() >= AUDIT_LEVEL && checkout.has_own_handling(&order.items))
    };
    let mut decided = if batch.iter().any(is_priced) {
        let purchases: Vec<Purchase> = batch.iter().cloned().map(Purchase::from).collect();
        Box::pin(place_many(checkout, &rules, &purchases, &[], &[])).await?
    } else {
        orders::place_many(checkout, batch, round).await?
    };
    decided.grants.rules = Some(rules.into());
    Ok(decided)
}

fn needs_rules(checkout: &Checkout<'_>, rules: &ShopRules, order: &PlaceOrder) -> bool {
    let is_affected = !rules.pricing.have_no_effect_at(checkout.now_ms)
        || checkout.requester.actor.is_buyer()
        || !checkout.extras.is_empty()
        || (rules.agents.enabled && has_agent(checkout, order.account))
        || rules.conditions.binds_programs
        || order.items.iter().any(|(sku, _)| rules.policies.contains_key(sku))
        || !(order.coupon_codes.is_empty() || rules.pricing.set().batches.is_empty())
        || !matches!(reservations::of_buyer(checkout, rules, order.account, &order.items), Ok(None))
        || (order.hold_balance && !rules.checkout.payment_methods.contains(&PaymentMethod::Balance))
        || (!rules.locations.is_empty() && order.items.iter().any(|(sku, _)| needs_allocation(checkout, *sku)));
    // Price lists are older than the orders that can store their prices.
    is_affected && checkout.journal.feature_level() >= SELLING_LEVEL
}

/// Also true if the row cannot be read: the quote then reports the error.
fn needs_allocation(checkout: &Checkout<'_>, sku: SkuId) -> bool {
    schema::load::<Sku>(checkout.rows.as_ref(), sku.0.0)
        .map_or(true, |sku| sku.is_some_and(|sku| sku.has_several_locations()))
}

pub(super) async fn place_one(
    checkout: &Checkout<'_>,
    rules: &ShopRules,
    purchase: &Purchase,
    named: Option<HeldReservation>,
    agent: Option<NamedAgent>,
) -> FlowResult<Decided> {
    let mut decided = Decided::nothing(Outcome::None, 0);
    decided.outcome = Outcome::Order(
        place_after(checkout, rules, purchase, named, agent, &OwnChanges::default(), &mut decided).await?,
    );
    Ok(decided)
}

pub(super) async fn place_many(
    checkout: &Checkout<'_>,
    rules: &ShopRules,
    purchases: &[Purchase],
    changes: &[AnnotationChange],
    sellers: &[Option<Uid>],
) -> FlowResult<Decided> {
    let mut decided = Decided::nothing(Outcome::None, 0);
    let mut own = OwnChanges::default();
    let mut questions = Vec::new();
    let mut items: Vec<Result<OrderId, Rejection>> = Vec::with_capacity(purchases.len());
    for (row, purchase) in purchases.iter().enumerate() {
        let extended =
            checkout.extras.get(row).map(|own| Purchase { extras: Some(Arc::clone(own)), ..purchase.clone() });
        let purchase = extended.as_ref().unwrap_or(purchase);
        let before = decided.changes.len();
        let change = changes.get(row).filter(|change| change.is_stored());
        let earlier = changes.iter().zip(&items);
        let checked = change.map_or(Ok(()), |change| annotations::check_in_batch(checkout, change, earlier));
        let seller = sellers.get(row).copied().flatten().map(NamedAgent::Seller);
        let placed = match checked {
            Ok(()) => place_after(checkout, rules, purchase, None, seller, &own, &mut decided).await,
            Err(halt) => Err(halt),
        };
        match placed {
            Ok(order) => {
                if let Some(change) = change {
                    Box::pin(annotations::add_in_batch(checkout, order, change, &mut decided)).await?;
                }
                own.buyers.extend(purchase.account);
                items.push(Ok(order));
            }
            Err(Halt::Refuse(rejection, decided_at)) => {
                assert_eq!(decided.changes.len(), before, "a rejected order must take nothing");
                decided.decided_at = decided.decided_at.max(decided_at);
                items.push(Err(rejection));
            }
            // All questions of a batch are asked together.
            Err(Halt::Undecided(Undecided::NeedsRates(open))) => questions.extend(open),
            Err(halt) => return Err(halt),
        }
        own.add(&decided.changes[before..]);
    }
    if !questions.is_empty() {
        return Err(Halt::Undecided(Undecided::NeedsRates(questions)));
    }
    decided.outcome = Outcome::Orders(items);
    Ok(decided)
}

/// Adds a new order to a transaction that holds the lock of the rules.
pub(super) async fn place(
    checkout: &Checkout<'_>,
    rules: &ShopRules,
    purchase: &Purchase,
    agent: Option<NamedAgent>,
    decided: &mut Decided,
) -> FlowResult<OrderId> {
    place_after(checkout, rules, purchase, None, agent, &OwnChanges::default(), decided).await
}

/// The order takes over the reservation `named`, or else the buyer's own.
pub(super) async fn place_after(
    checkout: &Checkout<'_>,
    rules: &ShopRules,
    purchase: &Purchase,
    named: Option<HeldReservation>,
    agent: Option<NamedAgent>,
    own: &OwnChanges,
    decided: &mut Decided,
) -> FlowResult<OrderId> {
    let account = purchase.account.ok_or_else(|| failed("an order without a buyer".into()))?;
    let is_restock = matches!(agent, Some(NamedAgent::Restock(_)));
    let counter = UnpaidCounter::of(checkout, rules, account, is_restock)?;
    let of_network = counter.filter(|_| rules.checkout.abandoned_holds_max.is_some());
    if let Some(counter) = of_network {
        let skus = units_of(&rules.policies, purchase.items.iter().copied()).into_keys();
        counter.check_abandoned(checkout, rules, skus.map(HeldSupply::Stock))?;
    }
    let reservation = match named {
        // An earlier order of the same batch may have taken it.
        None => reservations::of_buyer(checkout, rules, account, &purchase.items)?
            .filter(|held| decided.grants.documents.iter().all(|grant| grant.id != held.id.0)),
        named => named,
    };
    let taken_over = reservation.as_ref().map_or(&[][..], |held| &held.reservation.units);
    let own = &own.with_reserved(taken_over);
    let admitted = purchase.admitted(checkout.now_ms);
    let (mut quote, agents) = {
        let view = checkout.view()?;
        let quote = checked_quote(checkout, &view, rules, purchase, own, admitted, is_restock)?;
        let agents = placed_part(checkout, &view, rules, &quote, agent)?;
        (quote, agents)
    };
    let manual = manual_part(checkout, rules, purchase, &quote, None)?;
    if let Some(counter) = of_network {
        let promotions = quote.priced.bill.promotions.iter().map(|applied| HeldSupply::Promotion(applied.id));
        counter.check_abandoned(checkout, rules, promotions)?;
    }
    let id = checkout.order_id()?;
    count_waived(checkout, id, &quote, None, decided).await?;
    let (total, method) = (quote.priced.bill.grand_total(), purchase.payment_method);
    // Programs of the first release pay their orders themselves, also those of free SKUs.
    let may_be_free = !quote.priced.bill.promotions.is_empty()
        || manual.is_some()
        || checkout.requester.actor.is_buyer()
        || purchase.expected_total.is_some()
        || method.is_some_and(|method| method != PaymentMethod::Balance);
    let is_paid = may_be_free && total.minor == 0;
    let held = method == Some(PaymentMethod::Balance) && !is_paid;
    if held {
        change_account(
            checkout,
            account,
            AccountCommand::Hold { order: id, amount: quote.priced.bill.due_first() },
            decided,
        )
        .await?;
    }
    if let Some(reservation) = &reservation {
        Box::pin(reservations::hand_to_order(checkout, reservation, id, decided)).await?;
    }
    let holder = Holder { order: id, account, has: &Holdings::default(), reserved_at: taken_over, is_paid };
    let (holdings, reserved_at) = secure(checkout, rules, &holder, &mut quote, decided).await?;
    let mut stock_parts = stock_parts(checkout, rules, &quote.lines, reserved_at);
    let ttl_ms = rules.checkout.time_to_pay_ms(checkout.order_ttl_ms, method, quote.priced.has_flash_sale);
    let manual_ms = if quote.priced.has_flash_sale { ttl_ms } else { rules.checkout.bank_transfer_overtime.ms };
    let ttl_ms = purchase.manual.as_ref().map_or(ttl_ms, |terms| terms.time_to_pay_ms.unwrap_or(manual_ms));
    // A presale accepts no deposit after the time for its balance.
    let left_ms = quote.priced.bill.presale.map(|presale| presale.balance_until_ms.saturating_sub(checkout.now_ms));
    let ttl_ms = left_ms.map_or(ttl_ms, |left_ms| ttl_ms.min(left_ms.max(0).unsigned_abs()));
    // Transfers and cash on delivery were refused. Other methods remain, with less time to pay.
    let ttl_ms = if quote.unpaid_limit.is_some() { ttl_ms.min(SHORT_HOLD_MS) } else { ttl_ms };
    stock_parts.extend(counter.map(|counter| counter.part(ttl_ms)).into_iter().chain(agents).chain(manual));
    let note = purchase.note.clone();
    let other_method = method.filter(|method| *method != PaymentMethod::Balance);
    let placed = if other_method.is_none() && is_plain(&quote, &holdings) {
        // The lines of plain orders have always been sorted by SKU.
        let mut lines: Vec<_> = quote.lines.into_iter().zip(quote.pictures).collect();
        lines.sort_unstable_by_key(|(line, _)| line.sku);
        let (lines, pictures): (Vec<_>, Vec<_>) = lines.into_iter().unzip();
        let pictures = pictures.iter().any(Option::is_some).then(|| pictures.into());
        let lines = lines.into();
        if stock_parts.is_empty() {
            OrderEvent::Placed { id, account, lines, total, held, ttl_ms, note }.with_pictures(pictures)
        } else {
            stock_parts.extend(pictures.map(Part::Pictures));
            OrderEvent::PlacedWithParts { id, account, lines, total, held, ttl_ms, note, parts: stock_parts }
        }
    } else {
        let lines = std::mem::take(&mut quote.lines).into();
        let parts =
            parts(checkout, quote, holdings).chain(other_method.map(Part::PaymentMethod)).chain(stock_parts).collect();
        OrderEvent::PlacedWithParts { id, account, lines, total, held, ttl_ms, note, parts }
    };
    let events = [placed].into_iter().chain(OrderEvent::after_placing(total, method, may_be_free));
    decided.changes.extend(events.map(|event| Change::Order(id, event)));
    if let Some(counter) = counter {
        Box::pin(counter.count_new(checkout, rules, id, decided)).await?;
    }
    Ok(id)
}

/// Returns whether the lines alone describe the order, as in the first release.
fn is_plain(quote: &Quote, holdings: &Holdings) -> bool {
    let of_lines = || {
        let reserved: BTreeMap<_, _> = quote.lines.iter().map(|line| (line.sku, line.quantity)).collect();
        Holdings { reserved: reserved.into_iter().collect(), ..Holdings::default() }
    };
    let has_values = !quote.order_fields.is_empty() || !quote.priced.fields.is_empty();
    !has_values
        && quote.priced.bill.is_plain()
        && quote.priced.tax.is_none()
        && quote.address.is_none()
        && *holdings == of_lines()
}

pub(super) fn parts(checkout: &Checkout<'_>, quote: Quote, holdings: Holdings) -> impl Iterator<Item = Part> + use<> {
    // Even empty terms show that the order posts the tax of the gifts that its refunds withhold.
    let can_withhold = quote.priced.bill.promotions.iter().any(|promotion| promotion.keep.is_some())
        && checkout.journal.feature_level() >= AUDIT_LEVEL;
    let always =
        [Part::Bill(Arc::new(quote.priced.bill)), Part::Holdings(holdings), Part::Pictures(quote.pictures.into())];
    let terms = Some(quote.priced.terms).filter(|terms| can_withhold || *terms != PromotionTerms::default());
    let stores_fee_parts =
        !quote.priced.fee_parts.is_empty() && checkout.journal.feature_level() >= agora_domain::document::TERMS_LEVEL;
    always
        .into_iter()
        .chain(stores_fee_parts.then_some(Part::FeeParts(quote.priced.fee_parts)))
        .chain(quote.priced.tax.map(Arc::new).map(Part::Tax))
        .chain(terms.map(Arc::new).map(Part::PromotionTerms))
        .chain(quote.delivery_days.map(Part::DeliveryDays))
        .chain(Part::fields(quote.order_fields, quote.priced.fields))
        .chain(quote.rates.origins().map(Part::Rates))
        .chain(Some(quote.priced.gift_card_lines).filter(|lines| !lines.is_empty()).map(Part::GiftCardLines))
        .chain(quote.address.map(Box::new).map(Part::Address))
}

/// Returns the parts that say where the units are and what the bundles consist of.
pub(super) fn stock_parts(
    checkout: &Checkout<'_>,
    rules: &ShopRules,
    lines: &[Line],
    reserved_at: Vec<LocatedUnits>,
) -> Vec<Part> {
    let bundles =
        Part::bundles(&rules.policies, lines).filter(|_| checkout.journal.feature_level() >= FULFILMENT_LEVEL);
    Part::allocation(reserved_at).into_iter().chain(bundles).collect()
}
