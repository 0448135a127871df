//! Keeps the money of gift cards spent. A code has no owner whom the shop could ask to pay again.
//!
//! A card gets the lower of two balances: that of the restored point, and that after the lost movements. One that
//! was created after the point gets the second.

use std::collections::BTreeMap;

use agora_actors::{ReadView, read::StoredGiftCard};
use agora_domain::{
    AccountEvent, AccountId, Change, Money, OrderId, Uid,
    document::DocumentId,
    ledger::{LedgerAccount, Leg, transfer},
    money::AMOUNT_MINOR_MAX,
    payments::GiftCard,
};

use crate::error::Result;

/// A lost change of a card's balance.
#[derive(Clone, Copy)]
pub struct CardMovement {
    pub minor: i64,
    pub order: Option<OrderId>,
}

pub struct CardCorrection {
    pub changes: Vec<Change>,
    pub legs: Vec<Leg>,
}

struct FollowedCard {
    /// The balance at the restored point; `None` for a later card.
    original: Option<Money>,
    /// The balance after the movements so far.
    later_minor: i64,
}

#[derive(Default)]
pub struct CardSpending(BTreeMap<Uid, FollowedCard>);

pub fn restore_remark(order: Option<OrderId>) -> String {
    order.map_or_else(|| "restore".to_owned(), |order| format!("restore: {}", order.number()))
}

impl CardSpending {
    pub fn add_new(&mut self, id: Uid, amount: Money) {
        self.0.insert(id, FollowedCard { original: None, later_minor: amount.minor });
    }

    /// Returns `None` if the card keeps the balance that it has in `view`.
    pub fn follow(&mut self, view: &ReadView, id: Uid, movement: CardMovement) -> Result<Option<CardCorrection>> {
        let Some(present) = view.gift_card(id)?.map(|stored| stored.balance) else { return Ok(None) };
        let card = self.0.entry(id).or_insert(FollowedCard { original: Some(present), later_minor: present.minor });
        card.later_minor = card.later_minor.saturating_add(movement.minor);

        let next_minor = card.later_minor.clamp(0, card.original.map_or(AMOUNT_MINOR_MAX, |original| original.minor));
        let amount = Money::new(next_minor - present.minor, present.currency);
        let reason = restore_remark(movement.order);
        Ok((amount.minor != 0).then(|| CardCorrection {
            changes: vec![Change::Account(AccountId(id), AccountEvent::Adjusted { amount, reason })],
            legs: transfer(LedgerAccount::GiftCardFunding, LedgerAccount::GiftCard(AccountId(id)), amount).into(),
        }))
    }

    /// Adds the balances in `view` to the texts for the operator.
    pub fn report(&self, view: &ReadView, results: &mut BTreeMap<String, String>) -> Result<()> {
        for (id, followed) in &self.0 {
            let Some(StoredGiftCard { card, balance, .. }) = view.gift_card(*id)? else { continue };
            let name = DocumentId::<GiftCard>::from(*id).to_string();
            let was_disabled = results.contains_key(&name);

            let state = match followed.original {
                Some(original) if was_disabled => format!("disabled; has {balance} of {original}"),
                Some(original) => format!("has {balance} of {original}; its page names the lost orders"),
                None if was_disabled => format!("created and disabled later; has {balance}"),
                None => format!("created later; has {balance}, and is DISABLED until you enable it"),
            };
            results.insert(name, format!("gift card {}: {state}", card.last_characters));
        }
        Ok(())
    }
}
