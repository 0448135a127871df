//! Reads gift cards together with their wallets.

use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
    ops::Bound,
};

use agora_apply::{Posting, audit::AuditList};
use agora_domain::{
    Account, AccountId, Kind, Money, Order, OrderId, OrderStatus, Uid,
    document::ListKey,
    id::PrefixedId,
    ledger::LedgerAccount,
    order::{GiftCardObstacle, PaymentMethod},
    payments::{GiftCard, GiftCardSource, Payment},
    shop::CheckoutSettings,
};
use agora_storage::{Keyspace, Result};

use super::{ReadView, SCAN_MAX, audit::listed_place};

/// Maximum number of orders that a dispute follows for one card.
const PAID_ORDERS_MAX: usize = 1_000;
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

    /// Returns the orders that a card has paid, those with the largest payments first.
    pub(crate) fn orders_paid_by(&self, card: Uid) -> Result<Vec<OrderId>> {
        let list = AuditList::Object(card);
        let from = list.key(0, 0);
        let to = list.key(u64::MAX, 0);
        let changes = self.view.scan(Keyspace::Index, Bound::Included(&from), Bound::Included(&to), true);
        let indexes =
            changes.take(SCAN_MAX).map(|row| Ok(listed_place(&row?.0)?.0)).collect::<Result<BTreeSet<_>>>()?;

        let mut paid = BTreeMap::<OrderId, i64>::new();
        for posting in indexes.into_iter().flat_map(|index| self.postings(index..=index)) {
            let (_, Posting { order: Some(order), legs, .. }) = posting? else { continue };
            let of_card = legs.iter().filter(|leg| leg.account == LedgerAccount::GiftCard(AccountId(card)));
            for leg in of_card.filter(|leg| leg.amount.minor > 0) {
                *paid.entry(order).or_default() += leg.amount.minor;
            }
        }

        let mut orders = Vec::from_iter(paid.keys().copied());
        orders.sort_by_key(|order| Reverse(paid[order]));
        orders.truncate(PAID_ORDERS_MAX);
        Ok(orders)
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
            .is_some_and(|order| order.status() == OrderStatus::OnHold || order.puts_in_doubt(stored.id));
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
