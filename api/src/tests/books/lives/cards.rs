//! The life of an order that sells gift cards and is partly paid by another, while a stranger spends them.

use super::*;

impl RandomShop {
    pub(super) async fn place_with_cards(&self) -> Life {
        let variant = json!({"code": "CARD", "price": money(2_500), "gift_card": true});
        let product = json!({"title": "Gift card", "status": "ACTIVE", "variants": [variant]});
        let sku = self.attempt("products", product).await.unwrap()["variants"][0]["sku_id"].take();
        let line = json!({"sku_id": sku, "quantity": 1 + self.below(3)});
        self.place(self.pick(&PAYMENT_METHODS), Some(line)).await
    }

    pub(super) async fn card_step(&self, life: &Life) -> Option<Value> {
        let order = self.pick(&self.orders(life.buyer));
        let path = format!("orders/{}/gift-cards", order.id.number());
        match (order.is_paid(), self.below(4)) {
            (false, 0 | 1) => {
                let card = self.attempt("gift-cards", json!({"amount": money(self.pick(&[333, 99_000]))})).await?;
                self.attempt(&path, json!({"code": card["code"]})).await
            }
            (true, 0) => {
                let amount = money(self.pick(&[99, 3_000]));
                self.attempt("refunds", json!({"order_no": order.id.number(), "amount": amount, "to": "GIFT_CARD"}))
                    .await
            }
            (true, 1) => self.spend(self.read(&path).await["data"][self.below(2)]["code"].as_str()?).await,
            _ => None,
        }
    }

    /// Pays a part of another buyer's order, and at times cancels it.
    async fn spend(&self, code: &str) -> Option<Value> {
        let stranger = self.bench.account(0).await;
        let number = text(&self.bench.place(&stranger, &[(&self.lamps[1], 1)]).await.expect(201)["order_no"]);
        let paid = self.attempt(&format!("orders/{number}/gift-cards"), json!({"code": code})).await;
        if self.below(3) == 0 { self.attempt(&format!("orders/{number}/cancel"), json!({})).await } else { paid }
    }

    pub(super) fn check_cards(&self, order: &Order) {
        for line_id in order.gift_card_lines() {
            let at = *line_id as usize - 1;
            let line = &order.bill().unwrap().lines[at];
            assert_eq!([line.payable_minor, line.tax_minor], [2_500 * i64::from(line.quantity), 0]);
            assert!(order.commissions().iter().all(|level| level.lines[at].amount.minor == 0), "a card earns");
        }

        for stored in self.rows().gift_cards_of(order.id).unwrap() {
            let card = stored.card;
            assert!(card.lost_minor == 0 || !order.reversals().is_empty(), "the shop has refunded spent money");
            assert!(card.lost_minor > 0 || stored.balance.minor <= card.paid_minor(), "a card has more than was paid");
        }
    }
}
