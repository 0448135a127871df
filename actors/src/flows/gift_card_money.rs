//! Moves the money of gift cards. Each function posts the card's leg, and its caller the opposite one.

use std::{cmp::Reverse, collections::BTreeMap};

use agora_domain::{
    AccountCommand, AccountEvent, AccountId, AccountKind, Change, Kind, Money, Order, Uid,
    document::{CodedRefusal, RefusalCode},
    json_text::money_object,
    ledger::{LedgerAccount, Leg},
    payments::{GiftCard, GiftCardAction, GiftCardSource},
    people::Actor,
    time::{DAY_MS, Timestamp},
};
use serde_json::json;

use crate::{
    checkout::{Checkout, Decided, FlowResult, Halt},
    flows::{documents, rule_checks::refuse, wallets::change_account},
    read::StoredGiftCard,
};

/// Minimum time for which a card is valid after a refund to it, in milliseconds.
const REFUND_VALID_MS: i64 = 30 * DAY_MS;

/// Creates a card with its first balance. Its account needs no grant, because no other request can know the id.
pub(super) async fn create(checkout: &Checkout<'_>, card: &GiftCard, decided: &mut Decided) -> FlowResult<Uid> {
    let id = AccountId(checkout.ids.next(checkout.now_ms, checkout.reign));
    let events = [
        AccountEvent::Created { id, kind: AccountKind::GiftCard, name: String::new() },
        AccountEvent::Adjusted { amount: card.amount, reason: String::new() },
    ];

    documents::create(checkout, id.0, card, decided).await?;
    decided.changes.extend(events.map(|event| Change::Account(id, event)));
    credit(id.0, card.amount, decided);
    Ok(id.0)
}

fn credit(card: Uid, amount: Money, decided: &mut Decided) {
    decided.legs.push(Leg { account: LedgerAccount::GiftCard(AccountId(card)), amount }.reversed());
}

pub(super) async fn adjust(
    checkout: &Checkout<'_>,
    card: Uid,
    amount: Money,
    reason: String,
    decided: &mut Decided,
) -> FlowResult<()> {
    credit(card, amount, decided);
    change_account(checkout, AccountId(card), AccountCommand::Adjust { amount, reason }, decided).await
}

/// Begins the request again if a card has less than the rows showed, because another order was faster.
pub(super) fn again_if_spent(halt: Halt, card: Uid) -> Halt {
    if let Halt::Refuse(..) = halt { Halt::NotNow(Kind::Account, card.0) } else { halt }
}

/// Adds the [`agora_domain::order::Settlement::cards`] of one step.
pub(super) async fn settle(
    checkout: &Checkout<'_>,
    before: &Order,
    moves: Vec<(Option<Uid>, Money)>,
    decided: &mut Decided,
) -> FlowResult<()> {
    let order = before.id;
    let mut sums = BTreeMap::<Option<Uid>, Money>::new();
    for (card, amount) in moves {
        sums.entry(card).or_insert(Money::new(0, amount.currency)).minor += amount.minor;
    }

    for (card, amount) in sums {
        let Some(id) = card else {
            let card = GiftCard { order_id: Some(order), ..GiftCard::new(GiftCardSource::Refund, amount) };
            create(checkout, &card, decided).await?;
            continue;
        };

        let amount = recover_loss(checkout, id, amount, decided).await?;
        if amount.minor == 0 {
            continue;
        }

        credit(id, amount, decided);
        let command = if amount.minor < 0 {
            AccountCommand::Pay { order, amount: Money::new(-amount.minor, amount.currency) }
        } else {
            extend_validity(checkout, id, before, decided).await?;
            AccountCommand::Refund { order, amount }
        };
        change_account(checkout, AccountId(id), command, decided).await.map_err(|halt| again_if_spent(halt, id))?;
    }
    Ok(())
}

/// An order that was never paid extends only a card that has expired in the meantime. A buyer who ends an
/// unshipped order gets only the time for which it has lasted, or else any order would renew a card.
async fn extend_validity(checkout: &Checkout<'_>, id: Uid, order: &Order, decided: &mut Decided) -> FlowResult<()> {
    let card = checkout.view()?.content::<GiftCard>(id)?;
    let actor = checkout.requester.actor;
    let is_left_unpaid = actor == Actor::Timer && !order.is_paid();
    let is_buyers_doing = (actor.is_buyer() || is_left_unpaid) && !order.was_shipped();
    let lasted_ms = checkout.now_ms - order.created_ms();
    let valid_ms = if is_buyers_doing { lasted_ms.min(REFUND_VALID_MS) } else { REFUND_VALID_MS };

    let needed_ms = if order.is_paid() { valid_ms } else { 0 };
    let is_extended = documents::is_changed_in(decided, id);
    if is_extended || !card.is_some_and(|card| card.is_expired(checkout.now_ms + needed_ms)) {
        return Ok(());
    }

    let action = GiftCardAction::Extend(Timestamp::clamped(checkout.now_ms + valid_ms));
    documents::perform::<GiftCard>(checkout, id, &action, decided).await
}

/// Money that returns to a card covers the loss of its chargeback first. Returns the rest.
async fn recover_loss(checkout: &Checkout<'_>, id: Uid, amount: Money, decided: &mut Decided) -> FlowResult<Money> {
    let stored = checkout.view()?.stored::<GiftCard>(id)?.filter(|_| !documents::is_changed_in(decided, id));
    let Some(stored) = stored.filter(|stored| amount.minor > 0 && stored.content.lost_minor > 0) else {
        return Ok(amount);
    };

    let recovered = Money::new(amount.minor.min(stored.content.lost_minor), amount.currency);
    let action = GiftCardAction::Revoke { revoked_minor: 0, lost_minor: -recovered.minor };
    documents::perform_on::<GiftCard>(checkout, id, stored.version, &action, decided).await?;
    decided.legs.push(Leg { account: LedgerAccount::Chargebacks, amount: recovered }.reversed());
    Ok(Money::new(amount.minor - recovered.minor, amount.currency))
}

/// The change of a sold card that follows from a refund of its order, or from a won dispute.
pub(super) struct CardRevocation {
    pub(super) stored: StoredGiftCard,
    /// Leaves its balance. Like `lost_minor`, it is negative if money returns.
    pub(super) taken_minor: i64,
    pub(super) lost_minor: i64,
}

/// Returns the changes after which the cards of a line are worth what the order has paid for them, and the value
/// that no card has yet. The least used cards are taken back first.
pub(super) fn plan_revocations(
    checkout: &Checkout<'_>,
    order: &Order,
    line_id: u32,
) -> FlowResult<(Vec<CardRevocation>, i64)> {
    let mut cards = checkout.view()?.gift_cards_of(order.id)?;
    cards.retain(|stored| stored.card.line_id == Some(line_id));
    cards.sort_by_key(|stored| Reverse((stored.balance.minor, stored.id)));

    let paid_minor: i64 = cards.iter().map(|stored| stored.card.paid_minor()).sum();
    let mut left_minor = paid_minor - order.gift_card_value_minor(line_id);
    let mut take = |least: i64, most: i64| {
        let minor = left_minor.clamp(least, most);
        left_minor -= minor;
        minor
    };

    // Money that returns covers the losses first, and a loss arises only once all balances are gone.
    let mut plan = Vec::new();
    for stored in cards {
        let lost_minor = take(-stored.card.lost_minor, 0);
        let taken_minor = take(0, stored.card.paid_minor().min(stored.balance.minor));
        plan.push(CardRevocation { stored, taken_minor, lost_minor });
    }
    for CardRevocation { stored, taken_minor, lost_minor } in &mut plan {
        *lost_minor += take(0, stored.card.paid_minor() - *taken_minor);
        *taken_minor += take(stored.card.lost_minor - stored.card.revoked_minor, 0);
    }
    plan.retain(|one| one.taken_minor != 0 || one.lost_minor != 0);
    Ok((plan, -left_minor))
}

/// Refuses to pay back what was spent of sold cards.
pub(super) fn check_unspent(checkout: &Checkout<'_>, plan: &[CardRevocation]) -> FlowResult<()> {
    let Some(first) = plan.iter().find(|one| one.lost_minor > 0) else { return Ok(()) };

    let spent = Money::new(plan.iter().map(|one| one.lost_minor).sum(), first.stored.balance.currency);
    let detail = format!("{spent} of the gift cards that this would pay back is spent: refund that much less");
    let details = json!({"reason": "GIFT_CARD_SPENT", "spent": money_object::value(spent)});
    Err(refuse(checkout, CodedRefusal::new(RefusalCode::NotReturnable, detail, &details)))
}
