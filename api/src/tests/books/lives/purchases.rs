//! The ways in which a life begins. Each quotes the honest prices first.

use agora_domain::order::PaymentMethod;

use super::*;

impl RandomShop {
    /// Returns up to `products_max` products. Its lines are few, because every subset is quoted.
    pub(super) fn draw_basket(&self, products_max: usize) -> Vec<Value> {
        let mut skus = Vec::from([&self.teas, &self.shirts, &self.lamps].map(|pair| &pair[self.below(3) / 2]));
        skus.push(&self.candle);
        let count = (2 + self.below(2)).min(products_max);
        while skus.len() > count {
            skus.remove(self.below(skus.len()));
        }

        let mut lines = Vec::from_iter(skus.iter().map(|sku| json!({"sku_id": sku, "quantity": 1 + self.below(2)})));
        if self.engraving.is_some() {
            let mut engraved = merge([self.pick(&lines), json!({"fields": {"engraving": "Ada"}})]);
            // A kept fee counts towards promotions, so it is a line of the quoted basket.
            if let Some(fee) = &self.engraving_fee {
                engraved["quantity"] = json!(1);
                lines.push(json!({"sku_id": fee, "quantity": 1}));
            }
            lines.insert(self.below(lines.len()), engraved);
        }
        lines
    }

    /// Returns the body of `POST /orders`.
    pub(super) fn order_of(&self, buyer: AccountId, method: &str, lines: Vec<Value>) -> Value {
        json!({
            "user_id": buyer.to_string(), "items": lines, "shipping_method_id": self.shipping_method,
            "payment_provider": method, "address": address(),
        })
    }

    pub(super) fn life_of(&self, placed: &Value, prices: HonestPrices) -> Life {
        let first = OrderId::parse_prefixed(&text(&placed["id"])).unwrap();
        Life {
            first,
            buyer: self.rows().order(first).unwrap().unwrap().account,
            email: None,
            agent: self.agent.clone(),
            buyer_is_agent: false,
            agreed_days: self.days.get(),
            prices,
            reward: None,
        }
    }

    /// Places the order of a new buyer, who is an agent or was referred by one.
    pub(super) async fn place(&self, method: &str, lines: Vec<Value>, cards: u64) -> Life {
        let has_cheques =
            self.bench.state.shop.rules().unwrap().checkout.payment_methods.contains(&PaymentMethod::Manual(1));
        let method = if has_cheques && method == "bank_transfer" { "manual_1" } else { method };

        let buyer = self.bench.account(10_000_000).await;
        let buyer_is_agent = self.below(2) == 0;
        let agent = if buyer_is_agent { new_agent(&self.bench, &buyer).await } else { self.agent.clone() };
        let has_plain_lamp = lines.iter().any(|line| line["sku_id"] == self.lamps[1]);
        let order = self.order_of(AccountId::parse_prefixed(&buyer).unwrap(), method, lines);
        let mut order = merge([order, json!({"agent_id": agent}), self.draw_buyer(&buyer).await]);

        let way = self.below(4);
        if way < 2 && self.read("promotions?status_in=ACTIVE").await.to_string().contains(r#""CODE""#) {
            order["coupon_codes"] = json!(["CODE"]);
        }
        let prices = HonestPrices::quote(&self.bench, &order).await;
        if cards > 0 {
            order["items"].as_array_mut().unwrap().push(json!({"sku_id": self.card, "quantity": cards}));
        }

        let placed = match way {
            1 if order["billing"].is_null() => {
                self.attempt("orders/batch", json!({"orders": [order]})).await.unwrap()["results"][0]["order"].take()
            }
            2 if has_plain_lamp => {
                let raised = json!([{"sku_id": self.lamps[1], "price_minor": 15_000}]);
                let mut manual = json!({"order": order, "unit_prices": raised});
                manual["billing"] = manual["order"].as_object_mut().unwrap().remove("billing").into();
                self.attempt("orders/manual", manual).await.unwrap()
            }
            3 if buyer_is_agent => Box::pin(self.buy_through_link(&order)).await,
            _ => self.attempt("orders", order).await.unwrap(),
        };
        Life { agent, buyer_is_agent, ..self.life_of(&placed, prices) }
    }

    pub(super) async fn place_as_guest(&self, method: &str, lines: Vec<Value>) -> Life {
        let choices =
            json!({"shipping_method_id": self.shipping_method, "payment_provider": method, "address": address()});
        let prices = HonestPrices::quote(&self.bench, &merge([choices.clone(), json!({"items": lines})])).await;

        let cart = attempt(&self.bench, "", "carts", json!({"lines": lines})).await.unwrap();
        let email = format!("{}@example.com", text(&cart["id"]));
        let path = format!("carts/{}/checkout", text(&cart["id"]));
        let checkout = merge([choices, json!({"email": email})]);
        let placed = attempt(&self.bench, &text(&cart["token"]), &path, checkout).await.unwrap();
        Life { email: Some(email), ..self.life_of(&placed, prices) }
    }
}
