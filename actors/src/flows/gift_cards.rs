//! The requests for one gift card: staff issue, correct or remove it, and a buyer pays with it.

use agora_domain::{
    Kind, Money, OrderCommand, OrderId, Uid,
    document::{CodedRefusal, DocumentBody, DocumentId, DocumentOperation, DocumentRequest, RefusalCode},
    ledger::{LedgerAccount, Leg},
    order::{OfferedCard, PaymentMethod},
    payments::{GiftCard, GiftCardAction, GiftCardSource},
    quota::QuotaUse,
    shop::{MethodObstacle, PaymentCase},
    transaction::Outcome,
};
use serde_json::json;

use crate::{
    checkout::{Checkout, Decided, FlowResult, Halt},
    flows::{
        approvals,
        document_grants::{failed, journal_applied, use_document},
        documents,
        gift_card_money::{adjust, create},
        order_steps::{add_step, levels_for, move_order},
        rule_checks::refuse,
        unpaid::payment_case,
    },
    read::StoredGiftCard,
};

pub(super) async fn request(checkout: &Checkout<'_>, request: &DocumentRequest) -> FlowResult<Decided> {
    let unreadable = |error: serde_json::Error| failed(error.to_string());
    if let DocumentOperation::Create(body) = &request.operation {
        return issue(checkout, &GiftCard::parse(body).map_err(unreadable)?).await;
    }

    let mut decided = documents::request(checkout, request).await?;
    let Some(id) = request.id else { return Ok(decided) };
    if request.operation == DocumentOperation::Remove {
        void(checkout, id, &mut decided).await?;
    } else if let DocumentOperation::Perform(action) = &request.operation
        && let GiftCardAction::Adjust { amount_minor, reason } = serde_json::from_str(action).map_err(unreadable)?
    {
        let amount = Money::new(amount_minor, stored(checkout, id)?.balance.currency);
        adjust(checkout, id, amount, reason, &mut decided).await?;
        take_allowance(checkout, id, amount, &mut decided).await?;
        decided.legs.push(funding(amount));
    }
    Ok(decided)
}

fn funding(amount: Money) -> Leg {
    Leg { account: LedgerAccount::GiftCardFunding, amount }
}

fn stored(checkout: &Checkout<'_>, id: Uid) -> FlowResult<StoredGiftCard> {
    let missing = || CodedRefusal::not_found(GiftCard::KIND.name, &DocumentId::<GiftCard>::from(id).to_string());
    checkout.view()?.gift_card(id)?.ok_or_else(|| refuse(checkout, missing()))
}

async fn issue(checkout: &Checkout<'_>, card: &GiftCard) -> FlowResult<Decided> {
    let mut decided = Decided::nothing(Outcome::None, 0);
    let id = create(checkout, card, &mut decided).await?;
    // Only an owner can start an import.
    if card.source != GiftCardSource::Imported {
        take_allowance(checkout, id, card.amount, &mut decided).await?;
    }

    decided.legs.push(funding(card.amount));
    decided.outcome = Outcome::Document(id);
    Ok(decided)
}

/// Cards and wallets share the daily allowance of those who give money away alone. Owners may exceed it.
async fn take_allowance(checkout: &Checkout<'_>, id: Uid, amount: Money, decided: &mut Decided) -> FlowResult<()> {
    let rules = approvals::rules(checkout)?;
    let allowance = rules.credit_use(amount, checkout.now_ms).filter(|_| !rules.is_owner());
    give_away(checkout, id, amount, allowance, decided).await
}

/// Refuses to give away more than is left of an allowance, if the requester has one.
pub(super) async fn give_away(
    checkout: &Checkout<'_>,
    id: Uid,
    amount: Money,
    allowance: Option<QuotaUse>,
    decided: &mut Decided,
) -> FlowResult<()> {
    let Some(allowance) = allowance else { return Ok(()) };

    approvals::take(checkout, id, allowance, decided).await?.map_err(|_| {
        let detail = format!("{amount} exceeds what you may still give away today: let an owner do it");
        refuse(
            checkout,
            CodedRefusal::new(RefusalCode::LimitExceeded, detail, &json!({"reason": "GIFT_CARD_ALLOWANCE"})),
        )
    })
}

/// Takes the balance of a card that is removed. The transaction holds its document, so no payment can begin.
async fn void(checkout: &Checkout<'_>, id: Uid, decided: &mut Decided) -> FlowResult<()> {
    journal_applied(checkout).await?;
    let StoredGiftCard { card, balance, is_used, .. } = stored(checkout, id)?;
    if is_used || card.order_id.is_some() {
        let detail = "the gift card was used, or belongs to an order: disable it instead";
        return Err(refuse(checkout, CodedRefusal::new(RefusalCode::InUse, detail, &json!({}))));
    }

    let amount = Money::new(-balance.minor, balance.currency);
    decided.legs.push(funding(amount));
    adjust(checkout, id, amount, String::new(), decided).await
}

pub(super) async fn pay(checkout: &Checkout<'_>, order: OrderId, id: Uid) -> FlowResult<Decided> {
    let now_ms = checkout.now_ms;
    let seen = stored(checkout, id)?;
    let rules = checkout.applied_rules()?;
    if let Some(obstacle) = checkout.view()?.gift_card_obstacle(&seen, &rules.checkout, now_ms)? {
        return Err(refuse(checkout, CodedRefusal::from(obstacle)));
    }

    check_rules(checkout, order)?;

    let origin = checkout.view()?.origin_of_card(&seen.card)?;
    let is_test = origin.is_some_and(|order| order.is_test());
    let balance = usable_balance(checkout, order, seen.balance)?;
    let card = OfferedCard { id, last_characters: seen.card.last_characters.clone(), balance, is_test };
    let levels = levels_for(checkout, order)?;
    let command = OrderCommand::PayByCard { card, now_ms, levels };
    let mut decided = move_order(checkout, order, command).await?;

    // The card may have been disabled while the request waited for the order.
    decided.grants.documents.push(use_document(checkout, GiftCard::KIND.number, id).await?);
    // A dispute of its purchase either sees this payment, or is seen here.
    if let Some(origin) = seen.card.order_id {
        Box::pin(add_step(checkout, origin, OrderCommand::Use, &mut decided)).await?;
    }
    let is_blocked = checkout.view()?.gift_card_obstacle(&seen, &rules.checkout, now_ms)?.is_some();
    if is_blocked || stored(checkout, id)?.card != seen.card {
        return Err(Halt::NotNow(Kind::Document, id.0));
    }
    Ok(decided)
}

/// Refuses a card if a checkout rule rejects this payment method for the order.
fn check_rules(checkout: &Checkout<'_>, order: OrderId) -> FlowResult<()> {
    let rules = checkout.applied_rules()?;
    if rules.conditions.rules.is_empty() {
        return Ok(());
    }
    let view = checkout.view()?;
    let Some(order) = view.order(order)? else { return Ok(()) };

    let is_visitor = checkout.requester.actor.is_buyer();
    let broken = view.broken_rules(&rules, &order, is_visitor)?;
    let case = PaymentCase { broken_rules: &broken, ..payment_case(&rules, &order, is_visitor) };
    if case.rule_against(PaymentMethod::GiftCard).is_none() {
        return Ok(());
    }
    Err(refuse(checkout, rules.checkout.method_refusal(PaymentMethod::GiftCard, MethodObstacle::CheckoutRule, &case)))
}

/// Returns as much of a balance as leaves nothing due, or an amount that one of the shop's providers can collect.
fn usable_balance(checkout: &Checkout<'_>, order: OrderId, balance: Money) -> FlowResult<Money> {
    let due = checkout.view()?.order(order)?.and_then(|order| order.amount_due());
    let Some(due) = due.filter(|due| due.currency == balance.currency && due.minor > balance.minor) else {
        return Ok(balance);
    };

    let rest = Money::new(due.minor - balance.minor, due.currency);
    let rules = checkout.applied_rules()?;
    let providers = rules.checkout.payment_methods.iter().filter(|method| method.needs_account());
    let obstacles: Option<Vec<MethodObstacle>> = providers.map(|method| method.cannot_collect(rest)).collect();
    let minimum = obstacles.into_iter().flatten().find_map(|obstacle| match obstacle {
        MethodObstacle::BelowMinimum(minimum) => Some(minimum),
        _ => None,
    });

    // If less than the minimum is due already, only several cards together can pay it.
    let Some(minimum) = minimum.filter(|minimum| minimum.minor <= due.minor) else { return Ok(balance) };
    if due.minor == minimum.minor {
        let detail = format!("the gift card would leave less than {minimum} to pay: pay in another way");
        let details = MethodObstacle::BelowMinimum(minimum).details(PaymentMethod::GiftCard);
        return Err(refuse(checkout, CodedRefusal::new(RefusalCode::PaymentMethodUnavailable, detail, &details)));
    }
    Ok(Money::new(due.minor - minimum.minor, due.currency))
}
