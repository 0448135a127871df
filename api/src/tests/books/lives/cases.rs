//! Returns and exchanges. Exchanges back and forth assert that the buyer gains nothing by them.

use agora_domain::{SkuId, aftersales::line_history};

use super::*;

impl RandomShop {
    pub(super) async fn exchange_and_undo(&self, life: &Life, order: &Order, line_id: usize) -> Option<Value> {
        let own = order.lines[line_id - 1].sku.to_string();
        let pair = [&self.teas, &self.shirts, &self.lamps].into_iter().find(|pair| pair.contains(&own))?;
        let other = pair.iter().find(|sku| **sku != own)?;
        let spent = || spent_minor(&self.orders(order.id));
        let before_minor = spent();
        let history = self.rows().order_with_originals(order.id).unwrap();
        let price_minor = self.rows().price_then_minor(&history, line_id as u32).unwrap();

        let (first, first_id) = line_history(&history, line_id as u32).last()?;
        let price_minor = price_minor - first.field_surcharge_minor(first_id);

        let case = self.exchange(life, order, line_id, other).await?;
        let is_from_sale = pair == &self.shirts
            && history.last()?.bill()?.lines.iter().any(|line| line.price_list.as_deref() == Some("SALE"));
        if is_from_sale || pair == &self.lamps {
            assert_eq!(spent(), before_minor, "an exchange at the same price has moved money");
        }

        if pair == &self.teas && is_first(order) && self.below(3) == 0 {
            return Box::pin(self.exchange_at_equal_prices(life, &own, other)).await.or(Some(case));
        }

        let replacement = self.orders(order.id).pop()?;
        self.change_rule().await;
        if self.below(2) == 0 && self.exchange(life, &replacement, 1, &own).await.is_some() {
            // A return and a new order would give the buyer a lower price too. The way back to the first SKU does not.
            let quote = post("/api/v2/quotes", json!({"items": items(&[(&own, 1)])}));
            let quoted = self.bench.write(quote).await.expect(200);
            let is_cheaper_now = quoted["lines"][0]["unit_price"]["amount"].as_i64().unwrap() < price_minor;
            let gain_minor = before_minor - spent();
            let may_gain = is_cheaper_now && order.replaces().is_some();
            assert!(gain_minor <= 0 || may_gain, "two exchanges have earned the buyer {gain_minor}");
        }
        Some(case)
    }

    /// Gives the `purchased` SKU the price of its replacement, and exchanges that one back and forth.
    async fn exchange_at_equal_prices(&self, life: &Life, purchased: &str, replacement: &str) -> Option<Value> {
        let price = self.rows().sku(SkuId::parse_prefixed(replacement).unwrap()).unwrap()?.terms.price;
        let path = format!("/api/v2/skus/{purchased}");
        change(&self.bench, Method::PATCH, &path, json!({"price": money(price.minor)})).await;
        let before_minor = spent_minor(&self.orders(life.first));

        self.exchange(life, &self.orders(life.first).pop()?, 1, purchased).await?;
        let case = self.exchange(life, &self.orders(life.first).pop()?, 1, replacement).await?;
        let gain_minor = before_minor - spent_minor(&self.orders(life.first));
        assert!(gain_minor <= 0, "exchanges at equal prices have earned the buyer {gain_minor}");
        Some(case)
    }

    async fn exchange(&self, life: &Life, order: &Order, line_id: usize, sku: &str) -> Option<Value> {
        let unit = json!({"lines": [{"line_id": line_id, "quantity": 1, "exchange_sku_id": sku}]});
        let case = self.send_back(life, order, "EXCHANGE", unit).await?;
        self.attempt(&format!("orders/{}/pay", case["replacement_order_no"].as_str()?), json!({"provider": "balance"}))
            .await;
        self.attempt(&format!("aftersales/{}/ship-replacement", text(&case["id"])), json!({"carrier": "manual"})).await
    }

    /// Returns the path of the case.
    async fn request_case(&self, order: &Order, kind: &str, units: Value) -> Option<String> {
        let request = of_order(order, merge([json!({"type": kind, "reason": "Too small"}), units]));
        let case = self.attempt_as_either(order, "aftersales", request).await?;
        Some(format!("aftersales/{}", text(&case["id"])))
    }

    /// Returns the case after its inspection.
    pub(super) async fn send_back(&self, life: &Life, order: &Order, kind: &str, units: Value) -> Option<Value> {
        let path = self.request_case(order, kind, units).await?;
        let approved = self.attempt(&format!("{path}/approve"), json!({})).await?;
        if approved["status"] == "AWAITING_RETURN" && is_first(order) {
            let days = (time_of(&approved["deadline"]).unwrap() - self.placed_ms(order)) / DAY_MS;
            assert!(days >= life.agreed_days, "the buyer has only {days} days to send the goods");
        }
        self.inspect(order, &path).await
    }

    pub(super) async fn inspect(&self, order: &Order, path: &str) -> Option<Value> {
        if self.below(3) == 0 {
            let parcel = json!({"carrier": "manual", "tracking_no": format!("R{}", self.below(1_000_000))});
            self.attempt_as_either(order, &format!("{path}/buyer-ship"), parcel).await;
        }
        self.attempt(&format!("{path}/receive"), json!({})).await?;
        self.attempt(&format!("{path}/inspect"), json!({"disposition": "GOOD"})).await
    }

    /// Requests an exchange twice, and never sends its goods. One is cancelled, and one closed after an appeal.
    pub(super) async fn abandon_case(&self, order: &Order, line_id: usize) -> Option<Value> {
        let sku = order.lines[line_id - 1].sku.to_string();
        let unit = json!({"lines": [{"line_id": line_id, "quantity": 1, "exchange_sku_id": sku}]});
        let path = self.request_case(order, "EXCHANGE", unit.clone()).await?;
        self.attempt(&format!("{path}/approve"), json!({})).await;
        self.attempt_as_either(order, &format!("{path}/cancel"), json!({})).await?;

        let path = self.request_case(order, "EXCHANGE", unit).await?;
        self.attempt(&format!("{path}/reject"), json!({"reason": "Worn"})).await?;
        self.attempt_as_either(order, &format!("{path}/appeal"), json!({"reason": "Unworn"})).await?;
        self.attempt(&format!("{path}/approve"), json!({})).await;
        self.attempt(&format!("{path}/close"), json!({})).await
    }
}
