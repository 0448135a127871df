//! The actions of a life. Those with a reversal assert that the buyer gains nothing by both.

use agora_domain::{
    OrderStatus, SkuId,
    aftersales::line_history,
    catalogue::Product,
    fields::values_of,
    order::{Part, PaymentMethod},
};

use self::Action::*;
use super::*;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Action {
    Pay,
    Edit,
    EditConfirmed,
    Move,
    Add,
    Remove,
    Ship,
    Refund,
    RefundAllUnits,
    Dispute,
    Exchange,
    Return,
    Complete,
    Withdraw,
    End,
}

const UNPAID: &[Action] = &[Pay, Pay, Edit];
const CONFIRMED: &[Action] = &[EditConfirmed, Remove, Remove, Ship, Ship, Add];
const PAID: &[Action] = &[Ship, Ship, Ship, Ship, Ship, Ship, Add, Move, Refund, RefundAllUnits, Dispute];
const UNCOLLECTED: &[Action] = &[Pay, Pay, Pay, Return, End];
const SHIPPED: &[Action] =
    &[Exchange, Exchange, Exchange, Return, Refund, Refund, Dispute, Dispute, Complete, Withdraw];
const COMPLETED: &[Action] = &[Withdraw, Exchange, Return, Return, Refund, Dispute];
const PARTLY_SHIPPED: &[Action] = &[Ship, Ship, Dispute, Dispute, Refund, RefundAllUnits, Return, Exchange];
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
        (status, ..) if status.holds_stock() => PARTLY_SHIPPED,
        (OrderStatus::Completed, ..) => COMPLETED,
        (_, true, true) => SHIPPED,
    }
}

fn of_order(order: &Order, fields: Value) -> Value {
    merge([json!({"order_no": order.id.number()}), fields])
}

fn address() -> Value {
    json!({"country": "CN", "name": "Ada", "line1": "Lake Road 1"})
}

fn is_first(order: &Order) -> bool {
    order.replaces().is_none() && order.adds_to().is_none()
}

/// An order takes ten edits and addresses, and an action with its reversal needs two.
fn has_revisions_left(order: &Order) -> bool {
    order.parts.iter().filter(|(_, part)| matches!(part, Part::Replaced { .. } | Part::Address(_))).count() < 8
}

impl RandomShop {
    /// Places the order of a new buyer, who is an agent or was referred by one.
    pub(super) async fn place(&self, method: &str, further_line: Option<Value>) -> Life {
        let has_cheques =
            self.bench.state.shop.rules().unwrap().checkout.payment_methods.contains(&PaymentMethod::Manual(1));
        let method = if has_cheques && method == "bank_transfer" { "manual_1" } else { method };

        let buyer = self.bench.account(10_000_000).await;
        let buyer_is_agent = self.below(2) == 0;
        let agent = if buyer_is_agent { new_agent(&self.bench, &buyer).await } else { self.agent.clone() };
        let mut lines = Vec::from_iter(
            [&self.teas, &self.shirts, &self.lamps]
                .map(|pair| json!({"sku_id": pair[self.below(3) / 2], "quantity": 1 + self.below(2)})),
        );
        if self.below(2) == 0 {
            lines.remove(self.below(3));
        }
        if self.engraving.is_some() {
            let engraved = merge([self.pick(&lines), json!({"fields": {"engraving": "Ada"}})]);
            lines.insert(self.below(lines.len()), engraved);
        }
        lines.extend(further_line);

        let order = json!({
            "user_id": buyer, "agent_id": agent, "items": lines, "shipping_method_id": self.shipping_method,
            "payment_provider": method, "address": address(),
        });
        let order = merge([order, self.draw_buyer(&buyer).await]);
        let has_plain_lamp = lines.iter().any(|line| line["sku_id"] == self.lamps[1]);
        let special = match self.below(4) {
            0 | 1 => self.attempt("orders", merge([order.clone(), json!({"coupon_codes": ["CODE"]})])).await,
            2 if has_plain_lamp => {
                let raised = json!([{"sku_id": self.lamps[1], "price_minor": 15_000}]);
                let mut manual = json!({"order": order, "unit_prices": raised});
                manual["billing"] = manual["order"].as_object_mut().unwrap().remove("billing").into();
                self.attempt("orders/manual", manual).await
            }
            3 if buyer_is_agent => Some(Box::pin(self.buy_through_link(&order)).await),
            _ => None,
        };
        if special.is_none() {
            self.attempt("orders", order).await.unwrap();
        }
        Life { buyer: AccountId::parse_prefixed(&buyer).unwrap(), agent, buyer_is_agent, agreed_days: self.days.get() }
    }

    /// Returns the action, if it was granted. It prefers those that the shop has not `granted` yet.
    pub(super) async fn step(&self, life: &Life, granted: &BTreeSet<Action>) -> Option<Action> {
        if self.below(2) == 0 {
            self.change_rule().await;
        }
        if self.seed >= markets::FIRST_SEED && self.below(4) == 0 {
            let first = &self.orders(life.buyer)[0];
            let plan = self.read(&format!("orders/{}/tax-correction", first.id.number())).await;
            self.act(first, "correct-tax", json!({"expected_difference_minor": plan["difference"]["amount"]})).await;
        }
        let orders = self.orders(life.buyer);
        let order = &orders[self.below(2) * self.below(orders.len())];
        let line_id = 1 + self.below(order.lines.len());
        let unit = json!({"lines": [{"line_id": line_id, "quantity": 1}]});
        let amount = money(self.pick(&[1, 99, 333, 1_000]));

        let candidates = [(); 4].map(|()| self.pick(likely_actions(order)));
        let is_new = |action: &Action| !granted.contains(action) && (*action != Dispute || order.is_test());
        let action = candidates.into_iter().find(is_new).unwrap_or(candidates[0]);
        let index = self.rows().index();
        let answer = match action {
            Pay => self.pay(order).await,
            Edit | EditConfirmed | Move if !has_revisions_left(order) => None,
            Edit | EditConfirmed => Box::pin(self.edit_with_new_offer(order)).await,
            Move => self.move_and_undo(order).await,
            Add => self.add(order).await,
            Remove => self.act(order, "lines:remove", unit).await,
            Ship if order.status() == OrderStatus::OnHold => self.act(order, "release", json!({})).await,
            Ship if self.below(4) == 0 => {
                self.attempt("shipments", of_order(order, merge([unit, json!({"carrier": "manual"})]))).await
            }
            Ship => self.ship(life, order).await,
            Refund if self.below(3) == 0 => self.refund_in_instalments(order, &amount).await,
            Refund => {
                let scope = self.pick(&[unit.clone(), unit, json!({"shipping": true})]);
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
            Exchange => Box::pin(self.exchange_and_undo(life, order, line_id)).await,
            Return => {
                let case = self.send_back(life, order, "RETURN_REFUND", unit).await?;
                self.refund_case(life, &case).await
            }
            Complete => self.complete(life, order).await,
            Withdraw => {
                self.complete(life, &orders[0]).await;
                Box::pin(self.withdraw(life, &orders[0])).await
            }
            End => self.act(order, if order.was_shipped() { "close" } else { "cancel" }, json!({})).await,
        };
        if matches!(action, Refund | RefundAllUnits | Return) {
            Box::pin(self.settle_refunds(life, index)).await;
        }
        answer.map(|_| action)
    }

    async fn change_rule(&self) {
        let (method, path, body) = match self.below(9) {
            0 => (
                Method::PUT,
                "/api/v2/config/tax".to_owned(),
                markets::tax_settings(self.seed, self.pick(&[160_000, 190_000, 210_000])),
            ),
            1 => (Method::PUT, "/api/v2/config/commission".to_owned(), commission_rates(self.pick(&[500, 1_000]))),
            2 => (Method::PATCH, self.shipping_template.clone(), fee(self.pick(&[390, 524, 777]))),
            3..=5 => (Method::PATCH, self.pick(&self.offers), json!({"status": self.pick(&["ACTIVE", "PAUSED"])})),
            6 => {
                self.days.set(self.pick(&[14, 20]));
                grant_days(&self.bench, self.days.get()).await;
                return;
            }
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

    /// Each instalment takes a part of the shipping fee, so roundings can add up.
    async fn refund_in_instalments(&self, order: &Order, amount: &Value) -> Option<Value> {
        let mut granted = None;
        for _ in 0..=self.below(4) {
            granted = self.attempt("refunds", of_order(order, json!({"amount": amount}))).await.or(granted);
        }
        granted
    }

    async fn add(&self, order: &Order) -> Option<Value> {
        let added = self.act(order, "lines:add", json!({"items": items(&[(&self.teas[0], 1)])})).await?;
        let addition = self.orders(order.account).pop()?;
        assert_eq!(addition.bill()?.shipping_minor(), 0, "one parcel costs two fees");

        if OrderStatus::TO_SHIP.contains(&addition.status()) {
            self.act(order, "hold", json!({})).await?;
            assert_eq!(self.orders(order.account).pop()?.status(), OrderStatus::OnHold, "an addition shares a hold");
            self.act(order, "release", json!({})).await?;
        }
        Some(added)
    }

    async fn ship(&self, life: &Life, order: &Order) -> Option<Value> {
        let shipped = self.act(order, "ship", json!({})).await?;
        if let Some(confirm_ms) = time_of(&shipped["deadlines"]["confirm_at"]).filter(|_| is_first(order)) {
            assert_eq!((confirm_ms - order.created_ms()) / DAY_MS, life.agreed_days, "the order has lost its deadline");
        }
        self.check_quantity_price(&self.rows().order(order.id).unwrap()?).await;
        Some(shipped)
    }

    async fn complete(&self, life: &Life, order: &Order) -> Option<Value> {
        if order.step_to(OrderStatus::Completed).is_some() {
            return None;
        }
        let completed = self.act(order, "confirm-receipt", json!({})).await?;
        let until_ms = time_of(&self.read(&format!("orders/{}/returnable", order.id.number())).await["until"])?;
        let days = (until_ms - order.created_ms()) / DAY_MS;
        assert!(!is_first(order) || days >= life.agreed_days, "the order has only {days} days for returns");

        for commission in self.commissions(order).iter().filter(|commission| commission.amount.minor > 0) {
            let release_ms = commission.release_at.map(Timestamp::ms);
            assert!(release_ms >= Some(until_ms), "a commission is released while its goods can return");
        }
        Some(completed)
    }

    /// Sends the order to a region that has become dearer since it was placed, and back.
    async fn move_and_undo(&self, order: &Order) -> Option<Value> {
        if !is_first(order) || order.status() != OrderStatus::Paid {
            return None;
        }
        let zones = json!([{"regions": ["CN-XJ"], "first_fee_minor": 2_000}, fee(524)["zones"][0]]);
        change(&self.bench, Method::PATCH, &self.shipping_template, json!({"zones": zones})).await;
        let own = markets::address_of(order).unwrap_or_else(address);
        let elsewhere =
            if own["country"] == "CN" { json!({"region": "CN-XJ"}) } else { json!({"line1": "Far Road 9"}) };
        let far = merge([own.clone(), elsewhere]);
        self.act(order, "address", json!({"address": far})).await.expect("the order keeps its shipping fees");

        let orders = self.orders(order.account);
        let mut waiting = orders.iter().filter(|one| one.status().holds_stock() && !one.was_shipped());
        assert!(waiting.all(|one| one.address() == orders[0].address()), "an addition has stayed behind");

        change(&self.bench, Method::PATCH, &self.shipping_template, fee(524)).await;
        self.act(order, "address", json!({"address": own})).await
    }

    /// Edits an order, at times while its buyer or its goods qualify for a promotion that it did not get.
    async fn edit_with_new_offer(&self, order: &Order) -> Option<Value> {
        let product = self.rows().product_of(order.lines[0].sku).unwrap()?;
        let categories = self.rows().content::<Product>(product.uid()).unwrap()?.category_ids;
        let (path, field, before, during) = match self.below(4) {
            0 => ("/api/v2/config/levels".to_owned(), "levels", gold_from(GOLD_POINTS), gold_from(0)),
            1 => (format!("/api/v2/products/{product}"), "category_ids", json!(categories), json!([self.clearance])),
            _ => return self.edit_and_undo(order).await,
        };

        change(&self.bench, Method::PATCH, &path, json!({field: during})).await;
        let undone = self.edit_and_undo(order).await;
        change(&self.bench, Method::PATCH, &path, json!({field: before})).await;
        undone
    }

    /// Adds a unit and removes it again, whatever the rules have become.
    async fn edit_and_undo(&self, order: &Order) -> Option<Value> {
        let purchased = order.bill()?.lines.iter().filter(|line| !line.gift);
        let mut agreed =
            Vec::from_iter(purchased.map(|line| json!({"sku_id": line.sku.to_string(), "quantity": line.quantity})));
        if let Some(field) = &self.engraving {
            for (at, item) in agreed.iter_mut().enumerate() {
                item["fields"] = json!(values_of(order.line_fields(at)));
            }
            change(&self.bench, Method::PATCH, field, json!({"surcharge": {"CNY": self.pick(&["199", "483", "900"])}}))
                .await;
        }
        let mut more = agreed.clone();
        let at = self.below(more.len());
        more[at]["quantity"] = json!(order.lines[at].quantity + 1);
        let other = self.pick(&self.shirts);
        if more.iter().all(|line| line["sku_id"] != other) {
            more.push(json!({"sku_id": other, "quantity": 1}));
        }

        let edited = self.act(order, "lines:edit", json!({"items": more})).await;
        assert!(edited.is_some() || !is_first(order) || !order.is_editable(), "a later rule forbids an edit");
        edited?;
        self.change_rule().await;
        let undone = self.act(order, "lines:edit", json!({"items": agreed})).await.expect("an edit can be undone");
        assert_eq!(undone["totals"]["grand_total"], money(order.total.minor), "the order has lost its terms");
        Some(undone)
    }

    async fn exchange_and_undo(&self, life: &Life, order: &Order, line_id: usize) -> Option<Value> {
        let own = order.lines[line_id - 1].sku.to_string();
        let pair = [&self.teas, &self.shirts, &self.lamps].into_iter().find(|pair| pair.contains(&own))?;
        let other = pair.iter().find(|sku| **sku != own)?;
        let spent = || spent_minor(&self.orders(order.account));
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

        let replacement = self.orders(order.account).pop()?;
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
        let before_minor = spent_minor(&self.orders(life.buyer));

        self.exchange(life, &self.orders(life.buyer).pop()?, 1, purchased).await?;
        let case = self.exchange(life, &self.orders(life.buyer).pop()?, 1, replacement).await?;
        let gain_minor = before_minor - spent_minor(&self.orders(life.buyer));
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

    /// Returns the case after its inspection.
    async fn send_back(&self, life: &Life, order: &Order, kind: &str, units: Value) -> Option<Value> {
        let request = of_order(order, merge([json!({"type": kind, "reason": "Too small"}), units]));
        let path = format!("aftersales/{}", text(&self.attempt("aftersales", request).await?["id"]));
        let approved = self.attempt(&format!("{path}/approve"), json!({})).await?;
        if approved["status"] == "AWAITING_RETURN" && is_first(order) {
            let days = (time_of(&approved["deadline"]).unwrap() - order.created_ms()) / DAY_MS;
            assert!(days >= life.agreed_days, "the buyer has only {days} days to send the goods");
        }

        self.attempt(&format!("{path}/receive"), json!({})).await?;
        self.attempt(&format!("{path}/inspect"), json!({"disposition": "GOOD"})).await
    }
}
