//! The gift cards that an order sells, and those that pay it.
//!
//! A card is a multi-purpose voucher: its sale is a debt of the shop, and the order that it pays has the
//! revenue and the tax.

use schemars::JsonSchema;
use serde::Serialize;
use serde_json::json;

use super::{
    parts::Part, payment::PaymentMethod, refund_calculation::charged_shares, refund_shares::RefundShares, state::Order,
};
use crate::{
    document::{CodedRefusal, RefusalCode},
    id::Uid,
    money::Money,
};

/// The reason why a gift card does not pay. `BLOCKED`: the order that has sold it is on hold or disputed.
/// `TEST`: that order was paid with test money.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub enum GiftCardObstacle {
    Disabled,
    Expired,
    Empty,
    Blocked,
    Test,
    Currency,
    BuysGiftCards,
}

impl From<GiftCardObstacle> for CodedRefusal {
    fn from(obstacle: GiftCardObstacle) -> Self {
        let why = match obstacle {
            GiftCardObstacle::Disabled => "is disabled: ask the shop",
            GiftCardObstacle::Expired => "has expired: ask the shop",
            GiftCardObstacle::Empty => "has no balance left: pay in another way",
            GiftCardObstacle::Blocked => "is blocked while its purchase is checked: ask the shop",
            GiftCardObstacle::Test => "was bought with test money: pay in another way",
            GiftCardObstacle::Currency => "has another currency than the order: pay in another way",
            GiftCardObstacle::BuysGiftCards => "cannot pay for other gift cards: pay them in another way",
        };
        let details = json!({"provider": PaymentMethod::GiftCard, "reason": obstacle});
        Self::new(RefusalCode::PaymentMethodUnavailable, format!("the gift card {why}"), &details)
    }
}

impl Order {
    pub fn sells_only_gift_cards(&self) -> bool {
        self.gift_card_lines().len() == self.lines.len()
    }

    /// Whether it sells cards, or was refunded to a new one.
    pub fn has_gift_cards(&self) -> bool {
        let mut payouts = self.refunds().flat_map(|refund| &refund.payouts);
        !self.gift_card_lines().is_empty()
            || payouts.any(|one| one.method == PaymentMethod::GiftCard && self.card_of(one.receipt as usize).is_none())
    }

    /// Returns the cards that have paid, in the order of their receipts.
    pub fn paying_cards(&self) -> impl Iterator<Item = Uid> {
        self.parts.iter().filter_map(|(_, part)| if let Part::PaidByCard(card) = part { Some(*card) } else { None })
    }

    /// Returns the card that has paid the receipt at a position, from 0.
    pub(super) fn card_of(&self, position: usize) -> Option<Uid> {
        let of_cards = self.receipts().enumerate().filter(|(_, (_, paid))| paid.method == PaymentMethod::GiftCard);
        of_cards.zip(self.paying_cards()).find_map(|((at, _), card)| (at == position).then_some(card))
    }

    /// Returns the money that the shop has for the cards of a line, which is what they may be worth.
    pub fn gift_card_value_minor(&self, line_id: u32) -> i64 {
        let is_sold = self.is_paid() && !self.status().is_cancelled();
        if is_sold { self.refundable().lines()[line_id as usize - 1].share.amount_minor } else { 0 }
    }

    /// Returns the part of the sale that is for cards. Unlike their value, it outlasts a chargeback after the shipment.
    pub fn gift_card_sale_minor(&self, chargebacks: &[Uid]) -> i64 {
        self.kept_shares(chargebacks).filter(|_| self.is_paid()).map_or(0, |kept| self.for_cards_minor(&kept))
    }

    /// Returns what the order charges for everything but cards.
    pub fn payable_for_goods(&self) -> Money {
        let cards_minor =
            if self.gift_card_lines().is_empty() { 0 } else { self.for_cards_minor(&charged_shares(self)) };
        Money::new(self.payable().minor - cards_minor, self.total.currency)
    }

    /// Returns what a card with this balance pays of the amount that is `due`.
    pub(super) fn payable_by_card(&self, balance: Money, due: Money) -> Result<Money, GiftCardObstacle> {
        let of_cards = self.receipts().filter(|(_, paid)| paid.method == PaymentMethod::GiftCard);
        // A new card would put the money beyond the reach of a chargeback or an expiry.
        let room_minor = self.payable_for_goods().minor - of_cards.map(|(_, paid)| paid.amount.minor).sum::<i64>();
        let amount = Money::new(balance.minor.min(due.minor).min(room_minor), due.currency);

        if balance.currency != due.currency {
            Err(GiftCardObstacle::Currency)
        } else if room_minor <= 0 {
            Err(GiftCardObstacle::BuysGiftCards)
        } else {
            Ok(amount)
        }
    }

    /// Returns the money that the order still has of the cards that have paid it.
    pub(super) fn card_money_minor(&self) -> i64 {
        let of_cards = self.receipts_left().into_iter().filter(|left| left.method == PaymentMethod::GiftCard);
        of_cards.map(|left| left.amount.minor).sum()
    }

    /// Returns the money that the order still has of one card.
    pub fn money_of_card_minor(&self, card: Uid) -> i64 {
        let is_kept = !self.status().is_cancelled() || self.needs_refund_document();
        let left = self.receipts_left().into_iter().filter(|left| self.card_of(left.receipt as usize) == Some(card));
        if is_kept { left.map(|left| left.amount.minor).sum() } else { 0 }
    }

    /// Whether cards would pay for other cards once these shares are no longer charged.
    pub(super) fn buys_cards_with_cards_without(&self, removed: &RefundShares) -> bool {
        let goods_minor = self.payable_for_goods().minor - removed.amount_minor() + self.for_cards_minor(removed);
        let keeps_cards = self.payable().minor - removed.amount_minor() > goods_minor;
        keeps_cards && self.card_money_minor() > goods_minor.max(0)
    }

    pub(super) fn for_cards_minor(&self, shares: &RefundShares) -> i64 {
        shares.lines.iter().filter(|line| self.is_gift_card(line.line_id)).map(|line| line.share.amount_minor).sum()
    }
}
