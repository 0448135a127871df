//! Keeps the money of gift cards spent. A code has no owner whom the shop could ask to pay again.
//!
//! A card gets the lower of two balances: that of the restored point, and that after the lost movements.

use std::collections::BTreeMap;

use agora_actors::ReadView;
use agora_domain::{
    AccountEvent, AccountId, Change, Money, OrderId, Uid,
    ledger::{LedgerAccount, Leg, transfer},
};

use crate::error::Result;

/// A lost change of a card's balance.
#[derive(Clone, Copy)]
pub struct CardMovement {
    pub minor: i64,
    pub order: Option<OrderId>,
}

pub struct CardCorrection {
    pub change: Change,
    pub legs: Vec<Leg>,
    /// The text for the operator.
    pub result: String,
}

/// Each card's balance at the restored point, and after the movements so far, in minor units.
#[derive(Default)]
pub struct CardSpending(BTreeMap<Uid, (i64, i64)>);

impl CardSpending {
    /// Returns `None` if the card keeps the balance that it has in `view`.
    pub fn follow(&mut self, view: &ReadView, id: Uid, movement: CardMovement) -> Result<Option<CardCorrection>> {
        let Some(present) = view.gift_card(id)?.map(|stored| stored.balance) else { return Ok(None) };
        let money = |minor: i64| Money::new(minor, present.currency);
        let (original_minor, later_minor) = self.0.entry(id).or_insert((present.minor, present.minor));
        *later_minor = later_minor.saturating_add(movement.minor);

        let next = money((*later_minor).clamp(0, *original_minor));
        let amount = money(next.minor - present.minor);
        let reason =
            movement.order.map_or_else(|| "restore".to_owned(), |order| format!("restore: {}", order.number()));
        Ok((amount.minor != 0).then(|| CardCorrection {
            change: Change::Account(AccountId(id), AccountEvent::Adjusted { amount, reason }),
            legs: transfer(LedgerAccount::GiftCardFunding, LedgerAccount::GiftCard(AccountId(id)), amount).into(),
            result: format!("gift card: has {next} of {}; its page names the lost orders", money(*original_minor)),
        }))
    }
}
