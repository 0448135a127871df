//! The actions of a life. Those with a reversal assert that the buyer gains nothing by both.

use agora_domain::{OrderStatus, order::PaymentMethod};

use self::Action::*;
use super::*;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Action {
    Pay,
    Edit,
    Add,
    Remove,
    Ship,
    Refund,
    RefundAllUnits,
    Dispute,
    Exchange,
    Return,
    Complete,
    End,
}

const UNPAID: &[Action] = &[Pay, Pay, Edit];
const CONFIRMED: &[Action] = &[Edit, Remove, Remove, Ship, Ship, Add];
const PAID: &[Action] = &[Ship, Ship, Ship, Ship, Ship, Ship, Add, Refund, RefundAllUnits, Dispute];
const UNCOLLECTED: &[Action] = &[Pay, Pay, Pay, Return, End];
const SHIPPED: &[Action] = &[Exchange, Exchange, Exchange, Return, Refund, Refund, Dispute, Dispute, Complete, Ship];
const ENDED: &[Action] = &[Dispute, Refund, Return, End];

pub(super) fn all_actions() -> BTreeSet<Action> {
    [UNPAID, CONFIRMED, PAID, UNCOLLECTED, SHIPPED, ENDED].concat().into_iter().collect()
}

fn likely_actions(order: &Order) -> &'static [Action] {
    match (order.status(), order.was_shipped(), order.is_paid()) {
        (status, ..) if status.is_cancelled() || status == OrderStatus::Closed => ENDED,
        (status, ..) if status.awaits_payment() => UNPAID,
        (_, false, false) => CONFIRMED,
        (_, false, true) => PAID,
        (_, true, false) => UNCOLLECTED,
        (_, true, true) => SHIPPED,
    }
}

fn of_order(order: &Order, fields: Value) -> Value {
    merge([json!({"order_no": order.id.number()}), fields])
}

impl RandomShop {
    /// Places the order of a new buyer, who is an agent or was referred by one.
    pub(super) async fn place(&self, method: &str) -> AccountId {
        let buyer = self.bench.account(10_000_000).await;
        let agent = if self.below(2) == 0 { new_agent(&self.bench, &buyer).await } else { self.agent.clone() };
        let mut lines = Vec::from_iter(
            [&self.teas, &self.shirts, &self.lamps]
                .map(|pair| json!({"sku_id": pair[self.below(3) / 2], "quantity": 1 + self.below(2)})),
        );
        if self.below(2) == 0 {
            lines.remove(self.below(3));
        }

        let order = json!({
            "user_id": buyer, "agent_id": agent, "items": lines, "shipping_method_id": self.shipping_method,
            "payment_provider": method,
            "coupon_codes": self.pick(&[json!([]), json!(["CODE"])]),
            "address": {"country": "CN", "name": "Ada", "line1": "Lake Road 1"},
        });
        self.attempt("orders", order).await.unwrap();
        AccountId::parse_prefixed(&buyer).unwrap()
    }

    /// Returns the action, if it was granted. It prefers those that the shop has not `granted` yet.
    pub(super) async fn step(&self, buyer: AccountId, granted: &BTreeSet<Action>) -> Option<Action> {
        if self.below(2) == 0 {
            self.change_rule().await;
        }
        let orders = self.orders(buyer);
        let order = &orders[self.below(2) * self.below(orders.len())];
        let line_id = 1 + self.below(order.lines.len());
        let unit = json!({"lines": [{"line_id": line_id, "quantity": 1}]});
        let amount = money(self.pick(&[1, 99, 333, 1_000]));

        let candidates = [(); 4].map(|()| self.pick(likely_actions(order)));
        let is_new = |action: &Action| !granted.contains(action) && (*action != Dispute || order.is_test());
        let action = candidates.into_iter().find(is_new).unwrap_or(candidates[0]);
        let answer = match action {
            Pay => self.pay(order).await,
            Edit => self.edit_and_undo(order).await,
            Add => self.act(order, "lines:add", json!({"items": items(&[(&self.teas[0], 1)])})).await,
            Remove => self.act(order, "lines:remove", unit).await,
            Ship if order.status() == OrderStatus::OnHold => self.act(order, "release", json!({})).await,
            Ship if self.below(4) == 0 => {
                self.attempt("shipments", of_order(order, merge([unit, json!({"carrier": "manual"})]))).await
            }
            Ship => self.act(order, "ship", json!({})).await,
            Refund => {
                let scope = self.pick(&[unit.clone(), unit, json!({"amount": amount}), json!({"shipping": true})]);
                self.attempt("refunds", of_order(order, scope)).await
            }
            RefundAllUnits => {
                let left = order.line_progress().into_iter().zip(1..).filter(|(line, _)| line.unshipped > 0);
                let lines = Vec::from_iter(left.map(|(line, id)| json!({"line_id": id, "quantity": line.unshipped})));
                lines.first()?;
                self.attempt("refunds", of_order(order, json!({"lines": lines}))).await
            }
            Dispute => {
                order.receipt_sources().next().filter(|_| order.is_test())?;
                let payments = self.read(&format!("payments?order_no={}", order.id.number())).await;
                let status = self.pick(&["LOST", "LOST", "WON"]);
                let report =
                    json!({"provider_ref": "dp", "status": status, "amount": self.pick(&[amount, Value::Null])});
                self.attempt(&format!("payments/{}/reversals", text(&payments["data"][0]["pay_no"])), report).await
            }
            Exchange => Box::pin(self.exchange_and_undo(order, line_id)).await,
            Return => {
                let case = self.send_back(order, "RETURN_REFUND", unit).await?;
                self.attempt(&format!("aftersales/{}/refund", text(&case["id"])), json!({})).await
            }
            Complete => self.act(order, "confirm-receipt", json!({})).await,
            End => self.act(order, if order.was_shipped() { "close" } else { "cancel" }, json!({})).await,
        };
        answer.map(|_| action)
    }

    async fn change_rule(&self) {
        let (method, path, body) = match self.below(6) {
            0 => (Method::PUT, "/api/v2/config/tax".to_owned(), tax_rates(self.pick(&[160_000, 190_000, 210_000]))),
            1 => (Method::PUT, "/api/v2/config/commission".to_owned(), commission_rates(self.pick(&[500, 1_000]))),
            2 => (Method::PATCH, self.shipping_template.clone(), fee(self.pick(&[390, 524, 777]))),
            3 => (Method::PATCH, self.pick(&self.promotions), json!({"status": self.pick(&["ACTIVE", "PAUSED"])})),
            _ => {
                let price = money(self.pick(&[999, 1_299, 2_337]));
                (Method::PATCH, format!("/api/v2/skus/{}", self.pick(&self.teas)), json!({"price": price}))
            }
        };
        change(&self.bench, method, &path, body).await;
    }

    async fn act(&self, order: &Order, name: &str, body: Value) -> Option<Value> {
        self.attempt(&format!("orders/{}/{name}", order.id.number()), body).await
    }

    async fn pay(&self, order: &Order) -> Option<Value> {
        match order.payment_method() {
            Some(PaymentMethod::Mock) if order.open_attempts().is_empty() => {
                self.attempt("payments?wait=30s", of_order(order, json!({"provider": "mock"}))).await?;
                sleep(Duration::from_millis(300)).await;
                // Test money gets an invoice only by request.
                self.attempt("invoices", of_order(order, json!({}))).await
            }
            Some(method) if method.is_manual() => self.act(order, "confirm-payment", json!({"provider": method})).await,
            _ => self.act(order, "pay", json!({"provider": "balance"})).await,
        }
    }

    /// Adds a unit and removes it again, whatever the rules have become.
    async fn edit_and_undo(&self, order: &Order) -> Option<Value> {
        let purchased = order.bill()?.lines.iter().filter(|line| !line.gift);
        let agreed =
            Vec::from_iter(purchased.map(|line| json!({"sku_id": line.sku.to_string(), "quantity": line.quantity})));
        let mut more = agreed.clone();
        let at = self.below(more.len());
        more[at]["quantity"] = json!(order.lines[at].quantity + 1);

        self.act(order, "lines:edit", json!({"items": more})).await?;
        self.change_rule().await;
        let undone = self.act(order, "lines:edit", json!({"items": agreed})).await?;
        assert_eq!(undone["totals"]["grand_total"], money(order.total.minor), "the order has lost its terms");
        Some(undone)
    }

    async fn exchange_and_undo(&self, order: &Order, line_id: usize) -> Option<Value> {
        let own = order.lines[line_id - 1].sku.to_string();
        let pair = [&self.teas, &self.shirts, &self.lamps].into_iter().find(|pair| pair.contains(&own))?;
        let other = pair.iter().find(|sku| **sku != own)?;
        let spent = || spent_minor(&self.orders(order.account));
        let before_minor = spent();
        let history = self.rows().order_with_originals(order.id).unwrap();
        let price_minor = self.rows().price_then_minor(&history, line_id as u32).unwrap();

        let case = self.exchange(order, line_id, other).await?;
        if pair != &self.teas {
            assert_eq!(spent(), before_minor, "an exchange at the same price has moved money");
        }

        let replacement = self.orders(order.account).pop()?;
        self.change_rule().await;
        if self.below(2) == 0 && self.exchange(&replacement, 1, &own).await.is_some() {
            // A return and a new order would give the buyer a lower price too.
            let is_cheaper_now =
                self.read(&format!("skus/{own}")).await["price"]["amount"].as_i64() < Some(price_minor);
            let gain_minor = before_minor - spent();
            assert!(gain_minor <= 0 || is_cheaper_now, "two exchanges have earned the buyer {gain_minor}");
        }
        Some(case)
    }

    async fn exchange(&self, order: &Order, line_id: usize, sku: &str) -> Option<Value> {
        let unit = json!({"lines": [{"line_id": line_id, "quantity": 1, "exchange_sku_id": sku}]});
        let case = self.send_back(order, "EXCHANGE", unit).await?;
        self.attempt(&format!("orders/{}/pay", case["replacement_order_no"].as_str()?), json!({"provider": "balance"}))
            .await;
        self.attempt(&format!("aftersales/{}/ship-replacement", text(&case["id"])), json!({"carrier": "manual"})).await
    }

    /// Returns the case after its inspection.
    async fn send_back(&self, order: &Order, kind: &str, units: Value) -> Option<Value> {
        let request = of_order(order, merge([json!({"type": kind, "reason": "Too small"}), units]));
        let path = format!("aftersales/{}", text(&self.attempt("aftersales", request).await?["id"]));
        self.attempt(&format!("{path}/approve"), json!({})).await?;
        self.attempt(&format!("{path}/receive"), json!({})).await?;
        self.attempt(&format!("{path}/inspect"), json!({"disposition": "GOOD"})).await
    }
}
