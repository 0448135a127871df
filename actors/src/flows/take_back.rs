//! The one judge of all that is taken back: by a refund, a removal, an edit, a cancellation or a dispute.
//!
//! It finds the benefits that have lost their reason, in the order itself and in those that its rewards and gift
//! cards have paid, and leaves them to staff as [shortfalls](super::shortfalls). It never refuses and never lowers a
//! refund, so a lawful withdrawal always counts.

use std::{collections::VecDeque, sync::Arc};

use agora_domain::{
    Change, Order, OrderCommand, OrderEvent, OrderId, Uid,
    aftersales::{Aftersale, OrderRevocation, Shortfall},
    document::{CodedRefusal, DocumentOperation, DocumentRequest, GUARDS_LEVEL},
    order::{Part, PartEffect, ShortfallSource},
    payments::{GiftCard, GiftCardSource, Payment, Refund, RefundCause, Reversal},
    pricing::{Coupon, CouponAction, KeptLine},
    transaction::Outcome,
};

use crate::{
    checkout::{Checkout, Decided, FlowResult},
    flows::{
        document_grants::journal_applied,
        documents::{self, all_written, is_changed_in, present},
        order_steps::{add_step, changed_order, orders_changed_in},
        rule_checks::refuse,
        shortfalls::{self, Finding},
    },
};

/// Maximum number of orders that one transaction changes because of gift cards. A timer follows the others.
const FOLLOWED_ORDERS_MAX: usize = 20;

/// Reads no rows.
pub(super) fn is_needed(checkout: &Checkout<'_>, decided: &Decided) -> bool {
    let takes_back = |event: &OrderEvent| {
        event.is_cancellation()
            || event.is_revival()
            || matches!(event, OrderEvent::Edited { .. })
            || event.parts().iter().any(|part| part.effect() == PartEffect::TakesBack)
    };
    let has_step = decided.changes.iter().any(|change| matches!(change, Change::Order(_, event) if takes_back(event)));
    let has_shortfall = orders_changed_in(decided).any(|order| !order.open_shortfalls().is_empty());
    (has_step || has_shortfall) && checkout.journal.feature_level() >= GUARDS_LEVEL
}

pub(super) async fn judge(checkout: &Checkout<'_>, decided: &mut Decided) -> FlowResult<()> {
    let is_on = checkout.view()?.holds_shortfalls()?;
    let changed: Vec<Arc<Order>> = orders_changed_in(decided).cloned().collect();
    let mut origins = VecDeque::new();
    for before in &changed {
        let after = order_now(checkout, before.id, decided).await?;
        let is_judged = is_on || !before.open_shortfalls().is_empty();
        let is_edited = before.lines != after.lines;
        if is_edited || before.kept_lines() != after.kept_lines() {
            // An edit prices the new lines itself.
            if is_judged && !is_edited {
                judge_price(checkout, before, &after, decided).await?;
            }
            judge_rewards(checkout, &after, is_on, decided).await?;
        }
        if after.has_gift_cards() && after.has_reversed_money() {
            origins.push_back(after.id);
        }

        let is_revived = before.status().is_cancelled() && before.received_minor().is_none() && !after.is_sale_undone();
        if is_on && is_revived && checkout.view()?.has_lost_first_order(&*checkout.applied_rules()?, &after)? {
            follow(checkout, after.id, ShortfallSource::NotNew, decided).await?;
        }
    }

    // Money that has returned to a card has lowered its loss.
    for (_, card) in all_written::<GiftCard>(decided)?.into_iter().filter(|(_, card)| card.revoked_minor > 0) {
        origins.extend(card.order_id.filter(|origin| !origins.contains(origin)));
    }
    follow_cards(checkout, origins, decided).await?;

    for before in &changed {
        let order = order_now(checkout, before.id, decided).await?;
        let has_ended = order.status().is_cancelled();
        for mark in
            order.open_shortfalls().into_iter().filter(|mark| has_ended || mark.source != ShortfallSource::Price)
        {
            follow(checkout, before.id, mark.source, decided).await?;
        }
    }
    Ok(())
}

async fn order_now(checkout: &Checkout<'_>, id: OrderId, decided: &mut Decided) -> FlowResult<Arc<Order>> {
    Ok(Box::pin(add_step(checkout, id, OrderCommand::Use, decided)).await?.after)
}

/// Only the change counts, so that no buyer answers for what staff have taken out earlier.
async fn judge_price(checkout: &Checkout<'_>, before: &Order, after: &Order, decided: &mut Decided) -> FlowResult<()> {
    let source = ShortfallSource::Price;
    let kept = after.kept_lines();
    // The units of a replacement are refunded from the first order.
    if kept.is_empty() || after.replaces().is_some() {
        return follow(checkout, after.id, source, decided).await.map(drop);
    }

    let rules = checkout.applied_rules()?;
    let shortfall_of = |order: &Order, kept: &[KeptLine]| -> FlowResult<Option<i64>> {
        let withheld_minor = order.withheld().map_or(0, |withheld| withheld.minor);
        Ok(checkout.view()?.shortfall_minor(&rules, after, kept, withheld_minor)?)
    };
    let earlier = if before.status().is_cancelled() { kept.clone() } else { before.kept_lines() };
    let amounts = shortfall_of(before, &earlier)?.zip(shortfall_of(after, &kept)?);
    let broken_rule = checkout.view()?.broken_rule(&rules, after, &earlier, &kept)?;

    let open = shortfalls::open_finding(checkout, after, source)?;
    let is_own_doing = is_by_staff(checkout, decided)?;
    let mut finding = Finding { broken_rule: open.broken_rule.or(broken_rule.filter(|_| !is_own_doing)), ..open };
    match amounts.zip(open.minor) {
        Some(((old_minor, new_minor), open_minor)) => {
            let uncovered_minor = (new_minor - after.accepted_minor_of(source)).max(0);
            let lowered_minor = (open_minor + (new_minor - old_minor).min(0)).clamp(0, uncovered_minor);
            let more_minor = (new_minor - old_minor).clamp(0, uncovered_minor - lowered_minor);
            finding.minor = Some(lowered_minor + if is_own_doing { 0 } else { more_minor });

            if is_own_doing && more_minor > 0 {
                let accepted = OrderCommand::MarkShortfall(vec![Part::Accepted { source, minor: more_minor }]);
                Box::pin(add_step(checkout, after.id, accepted, decided)).await?;
            }
        }
        None if is_own_doing || earlier == kept => {}
        None => finding.minor = None,
    }
    shortfalls::set(checkout, after.id, source, finding, decided).await.map(drop)
}

/// Staff who record a withdrawal or a dispute, or refund the goods of a withdrawal, have no choice.
fn is_by_staff(checkout: &Checkout<'_>, decided: &Decided) -> FlowResult<bool> {
    let is_forced = !all_written::<OrderRevocation>(decided)?.is_empty()
        || !all_written::<Reversal>(decided)?.is_empty()
        || all_written::<Aftersale>(decided)?.iter().any(|(_, case)| case.revocation.is_some());
    Ok(checkout.requester.actor.works_for_shop() && !is_forced)
}

/// Checks the rewards for an order against its kept goods. Without the protection, they can only be restored.
async fn judge_rewards(checkout: &Checkout<'_>, order: &Order, is_on: bool, decided: &mut Decided) -> FlowResult<()> {
    if (!is_on && order.is_sale_undone()) || checkout.view()?.automation_runs(order.id)?.is_empty() {
        return Ok(());
    }
    // A run gives its coupon without changing the order, so the order's grant has not waited for that.
    journal_applied(checkout).await?;

    let rewards = checkout.view()?.judged_rewards(&*checkout.applied_rules()?, order)?;
    for (id, is_earned) in rewards.into_iter().filter(|(_, is_earned)| is_on || *is_earned) {
        if is_changed_in(decided, id) {
            continue;
        }
        let (coupon, version) = documents::read::<Coupon>(checkout, id).await?;
        if coupon.unearned == is_earned {
            documents::perform_on::<Coupon>(checkout, id, version, &CouponAction::Judge { is_earned }, decided).await?;
            follow_reward(checkout, id, decided).await?;
        }
    }
    Ok(())
}

/// Follows a reward that the transaction has changed to the order that has spent it.
pub(super) async fn follow_reward(checkout: &Checkout<'_>, id: Uid, decided: &mut Decided) -> FlowResult<()> {
    let number = present::<Coupon>(checkout, id, decided)?.and_then(|coupon| coupon.order_no);
    match number.and_then(|number| OrderId::parse_number_or_id(&number).ok()) {
        Some(order) => follow(checkout, order, ShortfallSource::Reward(id), decided).await.map(drop),
        None => Ok(()),
    }
}

/// Decides a request for a shortfall. That of the timer follows the orders that one transaction has left.
pub(super) async fn request(checkout: &Checkout<'_>, request: &DocumentRequest) -> FlowResult<Decided> {
    let (Some(id), DocumentOperation::ProcessDue { at_ms }) = (request.id, &request.operation) else {
        return shortfalls::accept(checkout, request).await;
    };
    let (mut shortfall, version) = documents::read::<Shortfall>(checkout, id).await?;
    let origins = std::mem::take(&mut shortfall.unfollowed);
    if origins.is_empty() {
        return Err(refuse(checkout, CodedRefusal::not_found("deadline", &at_ms.to_string())));
    }

    let mut decided = Decided::nothing(Outcome::Document(id), 0);
    documents::perform_on::<Shortfall>(checkout, id, version, &shortfall, &mut decided).await?;
    follow_cards(checkout, origins.into(), &mut decided).await?;
    Ok(decided)
}

/// Follows the cards of some orders to those that they have paid, and from there to further cards.
async fn follow_cards(
    checkout: &Checkout<'_>,
    mut origins: VecDeque<OrderId>,
    decided: &mut Decided,
) -> FlowResult<()> {
    let mut followed = 0;
    while let Some(&origin) = origins.front() {
        let is_on = checkout.view()?.holds_shortfalls()?;
        if !is_on && checkout.view()?.latest::<Shortfall>(Shortfall::of_origin(origin))?.is_none() {
            origins.pop_front();
            continue;
        }

        // A payment with one of its cards holds the order until that is in the journal.
        order_now(checkout, origin, decided).await?;
        journal_applied(checkout).await?;

        for (stored, source) in payments_from(checkout, origin)? {
            let open = shortfalls::open_finding(checkout, &stored, source)?;
            if find(checkout, &stored, source, decided)?.is_like(&open) || (!is_on && open.is_like(&Finding::NONE)) {
                continue;
            }

            let order = order_now(checkout, stored.id, decided).await?;
            let next = Some(order.id).filter(|id| order.has_gift_cards() && !origins.contains(id));
            let is_last = followed + 1 == FOLLOWED_ORDERS_MAX;
            let unfollowed = if is_last { origins.iter().copied().chain(next).collect() } else { Vec::new() };
            let finding = Finding { unfollowed, ..find(checkout, &order, source, decided)? };
            if !shortfalls::set(checkout, order.id, source, finding, decided).await? {
                continue;
            }
            if is_last {
                return Ok(());
            }

            followed += 1;
            origins.extend(next);
        }
        origins.pop_front();
    }
    Ok(())
}

/// Returns the orders that the cards of `origin` have paid, as the rows have them.
fn payments_from(checkout: &Checkout<'_>, origin: OrderId) -> FlowResult<Vec<(Order, ShortfallSource)>> {
    let view = checkout.view()?;
    let mut payments = Vec::new();
    for card in view.gift_cards_of(origin)?.into_iter().filter(|card| card.is_used) {
        for id in view.orders_paid_by(card.id)? {
            payments.extend(view.order(id)?.map(|order| (order, ShortfallSource::GiftCard(card.id))));
        }
    }
    Ok(payments)
}

/// Brings one shortfall of an order up to date. That of the price is for [`judge_price`] while the order has goods.
async fn follow(
    checkout: &Checkout<'_>,
    id: OrderId,
    source: ShortfallSource,
    decided: &mut Decided,
) -> FlowResult<bool> {
    let order = order_now(checkout, id, decided).await?;
    let finding = find(checkout, &order, source, decided)?;
    shortfalls::set(checkout, id, source, finding, decided).await
}

fn find(checkout: &Checkout<'_>, order: &Order, source: ShortfallSource, decided: &Decided) -> FlowResult<Finding> {
    let view = checkout.view()?;
    let rules = checkout.applied_rules()?;
    let (minor, origin) = match source {
        ShortfallSource::Reward(id) => {
            let coupon = present::<Coupon>(checkout, id, decided)?.filter(|coupon| coupon.unearned);
            let Some(Coupon { code, reward_for, .. }) = coupon else { return Ok(Finding::NONE) };
            let applied = order.bill().into_iter().flat_map(|bill| &bill.promotions);
            let lost = Vec::from_iter(applied.filter(|one| one.coupon_code.as_ref() == Some(&code)).map(|one| one.id));
            (view.benefit_minor(&rules, order, &lost)?, reward_for)
        }
        ShortfallSource::GiftCard(id) => {
            let Some(card) = present::<GiftCard>(checkout, id, decided)? else { return Ok(Finding::NONE) };
            let doubted_minor = doubted_minor(checkout, id, &card, decided)?;
            (Some(order.money_of_card_minor(id).min(doubted_minor)), card.order_id)
        }
        ShortfallSource::NotNew => {
            let lost = Vec::from_iter(view.first_order_conditions(&rules, order)?.into_iter().map(|(id, _)| id));
            (view.benefit_minor(&rules, order, &lost)?, None)
        }
        ShortfallSource::Price => (Some(0), None),
    };
    if !matches!(source, ShortfallSource::GiftCard(_)) && keeps_charged_back_goods(checkout, order, decided)? {
        return shortfalls::open_finding(checkout, order, source);
    }

    let open_minor = minor.map(|minor| (minor - order.accepted_minor_of(source)).max(0));
    Ok(Finding { minor: open_minor, origin, ..Finding::NONE })
}

/// A chargeback ends an order, but brings no goods back, and the shop can still win it.
fn keeps_charged_back_goods(checkout: &Checkout<'_>, order: &Order, decided: &Decided) -> FlowResult<bool> {
    if !order.status().is_cancelled() || !order.has_goods_with_buyer() {
        return Ok(false);
    }
    for refund in order.refunds() {
        if present::<Refund>(checkout, refund.id, decided)?.is_some_and(|one| one.cause == RefundCause::Chargeback) {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Returns the most that the shop may lose through the payments of a card.
fn doubted_minor(checkout: &Checkout<'_>, id: Uid, card: &GiftCard, decided: &Decided) -> FlowResult<i64> {
    let Some(origin) = card.order_id else { return Ok(0) };
    let origin = match changed_order(origin, decided)? {
        Some((changed, _)) => Some(changed),
        None => checkout.view()?.order(origin)?.map(Arc::new),
    };
    let Some(origin) = origin else { return Ok(0) };
    if origin.puts_in_doubt(id) {
        return Ok(i64::MAX);
    }

    // The buyer has got the money of a refund to a card a second time, from the bank.
    let mut repaid_minor = 0;
    for mark in origin.reversals().into_iter().filter(|_| card.source == GiftCardSource::Refund) {
        let payment = present::<Payment>(checkout, mark.payment, decided)?;
        repaid_minor = repaid_minor.max(payment.map_or(0, |payment| payment.excess_minor));
    }
    Ok(card.lost_minor.max(repaid_minor))
}
