//! The sentences of an order's e-mails about the money that gift cards have paid or received.

use agora_actors::ReadView;
use agora_api_base::{
    kinds::{Notification, Scene},
    response::problem::ApiResult,
};
use agora_domain::{
    Money, Order,
    document::DocumentId,
    id::PrefixedId,
    order::{PaymentMethod, Settlement},
    payments::{GiftCard, Refund},
};
use agora_language::Language;

use crate::{
    demands::can_demand,
    templates::{Variables, default_text},
};

pub fn add_card_shares(
    view: &ReadView,
    message: &Notification,
    order: &Order,
    language: &Language,
    facts: &mut Variables,
) -> ApiResult<()> {
    if order.paying_cards().next().is_none() && !order.has_gift_cards() {
        return Ok(());
    }

    let mut remarks = Vec::new();
    if can_demand(message.scene) || matches!(message.scene, Scene::PaymentLink | Scene::OrderPaid) {
        remarks.push((default_text(language, "words", "card_paid").to_owned(), paid_by_cards(order)));
    } else if message.scene == Scene::OrderCancelled {
        remarks = returned_to_cards(view, order, language)?;
    } else if message.scene == Scene::RefundSucceeded {
        remarks = refund_remarks(view, message, order, language)?;
        facts.is_refund_to_card = !remarks.is_empty();
    }
    facts.money_remarks.extend(remarks.into_iter().filter(|(_, amount)| amount.minor > 0));
    Ok(())
}

/// Money that has returned to its card, because units were removed, does not count.
fn paid_by_cards(order: &Order) -> Money {
    let mut minor = 0;
    for (position, (_, paid)) in order.receipts().enumerate() {
        if paid.method == PaymentMethod::GiftCard {
            let payouts = order.refunds().flat_map(|refund| &refund.payouts);
            let returned = payouts.filter(|payout| payout.receipt as usize == position);
            minor += paid.amount.minor - returned.map(|payout| payout.amount.minor).sum::<i64>();
        }
    }
    Money::new(order.payable().minor.min(minor), order.total.currency)
}

/// Returns a sentence for each card that the last step of an order has given money.
fn returned_to_cards(view: &ReadView, order: &Order, language: &Language) -> ApiResult<Vec<(String, Money)>> {
    let before = order.clone().at_version(order.steps.len().saturating_sub(1) as u64);

    let mut remarks: Vec<(String, Money)> = Vec::new();
    for (id, amount) in Settlement::of_step(&before, order).cards {
        let sentence = match id.map_or(Ok(None), |id| view.content::<GiftCard>(id))? {
            Some(card) => default_text(language, "words", "card_refilled").replace("{{ending}}", &card.last_characters),
            None => default_text(language, "words", "card_new").to_owned(),
        };
        match remarks.iter_mut().find(|(earlier, _)| *earlier == sentence) {
            Some((_, sum)) => sum.minor += amount.minor,
            None => remarks.push((sentence, amount)),
        }
    }
    Ok(remarks)
}

/// Returns nothing for a refund that gives no card any money.
fn refund_remarks(
    view: &ReadView,
    message: &Notification,
    order: &Order,
    language: &Language,
) -> ApiResult<Vec<(String, Money)>> {
    let id = message.about_id.as_deref().and_then(|id| DocumentId::<Refund>::parse_prefixed(id).ok());
    let Some(id) = id.map(|id| id.uid()) else { return Ok(Vec::new()) };
    let recorded = order.parts.iter().find(|(_, part)| part.as_refund().is_some_and(|refund| refund.id == id));
    let Some(((step, _), refund)) = recorded.zip(view.content::<Refund>(id)?) else { return Ok(Vec::new()) };

    let mut remarks = returned_to_cards(view, &order.clone().at_version(u64::from(*step)), language)?;
    if !remarks.is_empty() {
        let payouts = refund.payouts.iter();
        let slow =
            payouts.filter(|payout| !matches!(payout.provider, PaymentMethod::Balance | PaymentMethod::GiftCard));
        let slow_minor: i64 = slow.map(|payout| payout.amount.minor - payout.debt_minor).sum();
        let sentence = default_text(language, "words", "refund_rest").to_owned();
        remarks.push((sentence, Money::new(slow_minor, refund.amount.currency)));
    }
    Ok(remarks)
}
