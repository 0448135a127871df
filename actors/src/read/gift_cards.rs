//! Reads gift cards together with their wallets.

use agora_domain::{
    Account, Kind, Money, Order, OrderId, OrderStatus, Uid,
    document::ListKey,
    id::PrefixedId,
    order::{GiftCardObstacle, PaymentMethod},
    payments::{GiftCard, GiftCardSource, Payment},
    shop::CheckoutSettings,
};
use agora_storage::Result;

use super::ReadView;

/// The version of an account that was created and has received its first balance.
const FUNDED_VERSION: u64 = 2;

pub struct StoredGiftCard {
    pub id: Uid,
    pub card: GiftCard,
    pub balance: Money,
    /// Whether its balance has ever changed.
    pub is_used: bool,
}

impl ReadView {
    pub fn has_gift_cards(&self) -> bool {
        self.document_ids::<GiftCard>(ListKey::ALL, None, false).next().is_some()
    }

    /// # Errors
    /// Storage errors.
    pub fn gift_card(&self, id: Uid) -> Result<Option<StoredGiftCard>> {
        let Some(card) = self.content::<GiftCard>(id)? else { return Ok(None) };
        let account: Option<Account> = self.entity(Kind::Account, id.0)?;

        Ok(account.map(|account| StoredGiftCard {
            id,
            balance: Money::new(account.wallet(card.amount.currency).balance_minor, card.amount.currency),
            is_used: account.version > FUNDED_VERSION,
            card,
        }))
    }

    /// Returns the cards that an order has sold or was refunded to, oldest first.
    ///
    /// # Errors
    /// Storage errors.
    pub fn gift_cards_of(&self, order: OrderId) -> Result<Vec<StoredGiftCard>> {
        let mut cards = Vec::new();
        for id in self.document_ids::<GiftCard>(GiftCard::of_order(order), None, false) {
            cards.extend(self.gift_card(id?.uid())?);
        }
        Ok(cards)
    }

    pub(crate) fn origin_of_card(&self, card: &GiftCard) -> Result<Option<Order>> {
        card.order_id.map_or(Ok(None), |id| self.order(id))
    }

    /// Returns why a card pays no order at all.
    ///
    /// # Errors
    /// Storage errors.
    pub fn gift_card_obstacle(
        &self,
        stored: &StoredGiftCard,
        settings: &CheckoutSettings,
        now_ms: i64,
    ) -> Result<Option<GiftCardObstacle>> {
        let origin = self.origin_of_card(&stored.card)?;
        let is_in_doubt = origin
            .as_ref()
            .is_some_and(|order| order.status() == OrderStatus::OnHold || order.blocking_reversal().is_some());
        // The buyer has got this money a second time, from the bank.
        let mut is_repaid = false;
        for mark in origin.iter().filter(|_| stored.card.source == GiftCardSource::Refund).flat_map(Order::reversals) {
            is_repaid |= self.content::<Payment>(mark.payment)?.is_some_and(|payment| payment.excess_minor > 0);
        }
        let takes_test_money = settings.payment_methods.contains(&PaymentMethod::Mock);

        let obstacles = [
            // A cancelled order must not make lost money spendable again.
            (stored.card.disabled || stored.card.lost_minor > 0, GiftCardObstacle::Disabled),
            (stored.balance.minor == 0, GiftCardObstacle::Empty),
            (stored.card.is_expired(now_ms), GiftCardObstacle::Expired),
            (is_in_doubt || is_repaid, GiftCardObstacle::Blocked),
            (!takes_test_money && origin.is_some_and(|order| order.is_test()), GiftCardObstacle::Test),
        ];
        Ok(obstacles.into_iter().find_map(|(applies, obstacle)| applies.then_some(obstacle)))
    }
}
