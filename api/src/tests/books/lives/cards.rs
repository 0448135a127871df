//! Gift cards that an order sells or is refunded to, and that strangers spend.

use agora_domain::{Uid, order::PaymentMethod, payments::GiftCardSource};

use super::*;

pub(super) const CARD_MINOR: i64 = 2_500;

/// Returns the money that the shop has received or is owed for the cards that an order sells.
pub(super) fn sold_minor(order: &Order) -> i64 {
    if order.status().is_cancelled() {
        return 0;
    }
    let units: u32 = order.gift_card_lines().iter().map(|id| order.lines[*id as usize - 1].quantity).sum();
    let shares = order.refunds().map(|refund| &refund.shares).chain(order.reductions().map(|one| &one.shares));
    let returned = shares.flat_map(|shares| &shares.lines).filter(|line| order.is_gift_card(line.line_id));
    i64::from(units) * CARD_MINOR - returned.map(|line| line.share.amount_minor).sum::<i64>()
}

/// Returns the money that an order has of a card.
fn spent_in_minor(order: &Order, card: Uid) -> i64 {
    if order.status().is_cancelled() {
        return 0;
    }
    let receipts = order.receipts().zip(0_u32..).filter(|((_, paid), _)| paid.method == PaymentMethod::GiftCard);
    let of_card = receipts.zip(order.paying_cards()).filter(|(_, paying)| *paying == card);
    let left = of_card.map(|(((_, paid), position), _)| {
        let payouts = order.refunds().flat_map(|refund| &refund.payouts).filter(|payout| payout.receipt == position);
        paid.amount.minor - payouts.map(|payout| payout.amount.minor).sum::<i64>()
    });
    left.sum()
}

impl RandomShop {
    pub(super) async fn pay_by_issued_card(&self, order: &Order) -> Option<Value> {
        let card = self.attempt("gift-cards", json!({"amount": money(self.pick(&[333, 99_000]))})).await?;
        self.act_as_either(order, "gift-cards", json!({"code": card["code"]})).await
    }

    /// Pays all or a part of a stranger's order, which earns a commission.
    pub(super) async fn spend_card(&self, origin: &Order) -> Option<Life> {
        let cards = self.read(&format!("orders/{}/gift-cards", origin.id.number())).await["data"].take();
        let codes = Vec::from_iter(cards.as_array()?.iter().filter_map(|card| card["code"].as_str()));
        codes.first()?;

        let stranger = AccountId::parse_prefixed(&self.bench.account(10_000_000).await).unwrap();
        let order = merge([self.order_of(stranger, "mock", self.draw_basket(1)), json!({"agent_id": self.agent})]);
        let prices = HonestPrices::quote(&self.bench, &order).await;
        let life = self.life_of(&self.attempt("orders", order).await?, prices);

        self.act_as_either(&self.orders(life.first)[0], "gift-cards", json!({"code": self.pick(&codes)})).await?;
        Some(life)
    }

    /// Returns the value of an order's cards, spent or spendable, for which the shop has no undisputed money.
    pub(super) fn unpaid_card_value_minor(&self, view: &ReadView, origin: &Order, spenders: &[Order]) -> i64 {
        let shop = &self.bench.state.shop;
        let mut value_minor = 0;
        let mut refunded_minor = 0;
        for stored in view.gift_cards_of(origin.id).unwrap() {
            let obstacle = view.gift_card_obstacle(&stored, &shop.rules().unwrap().checkout, shop.wall_ms()).unwrap();
            value_minor += if obstacle.is_none() { stored.balance.minor } else { 0 };
            value_minor += spenders.iter().map(|order| spent_in_minor(order, stored.id)).sum::<i64>();
            refunded_minor += if stored.card.source == GiftCardSource::Refund { stored.card.amount.minor } else { 0 };
        }
        if origin.blocking_reversal().is_some() {
            return value_minor;
        }

        let paid_minor = if origin.is_paid() { sold_minor(origin) } else { 0 };
        (value_minor - paid_minor - refunded_minor).max(0)
    }

    pub(super) fn check_cards(&self, order: &Order) {
        for line_id in order.gift_card_lines() {
            let at = *line_id as usize - 1;
            let line = &order.bill().unwrap().lines[at];
            assert_eq!([line.payable_minor, line.tax_minor], [CARD_MINOR * i64::from(line.quantity), 0]);
            assert!(order.commissions().iter().all(|level| level.lines[at].amount.minor == 0), "a card earns");
        }

        for stored in self.rows().gift_cards_of(order.id).unwrap() {
            let card = stored.card;
            assert!(card.lost_minor == 0 || !order.reversals().is_empty(), "the shop has refunded spent money");
            assert!(card.lost_minor > 0 || stored.balance.minor <= card.paid_minor(), "a card has more than was paid");
        }
    }
}
