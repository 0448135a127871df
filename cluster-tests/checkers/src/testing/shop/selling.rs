//! Rules, coupons and carts for histories that are written by hand.
//!
//! This part of the shop checks nothing and gives the discounts that the test dictates. So a test can
//! write a history that breaks one rule and is consistent in everything else.

use std::collections::BTreeMap;

use agora_history::{Answer, Basket, Cart, Op, Refusal, Rule};
use serde_json::{Value, json};

use super::Shop;

#[derive(Clone, Debug, Default)]
pub(super) struct Selling {
    /// Contents by code.
    coupons: BTreeMap<String, Value>,
    carts: BTreeMap<String, Cart>,
}

impl Shop {
    pub(super) fn write_selling(&mut self, op: &Op) -> Result<Answer, Box<Refusal>> {
        Ok(match op {
            Op::CreateRule(terms) => {
                let id = self.id("rule");
                self.write_rule(id, 1, terms)
            }
            Op::ChangeRule { rule, expected_version, terms } => {
                self.write_rule(rule.clone(), expected_version + 1, terms)
            }
            Op::ClaimCoupon { batch, account } => {
                let code = self.coupon_for(batch, account);
                self.write_coupon(&code, "AVAILABLE", None);
                Answer::Coupon(code)
            }
            Op::OpenCart { account } => {
                let id = self.id("crt");
                self.write_cart(Cart { id, account: account.clone(), is_open: true, ..Cart::default() })
            }
            Op::SetCartLine { cart, sku, quantity } => {
                let mut cart = self.selling.carts[cart].clone();
                cart.items.insert(sku.clone(), *quantity);
                self.write_cart(cart)
            }
            Op::CheckOut { cart, .. } => {
                let cart = self.selling.carts[cart].clone();
                let items = cart.items.clone().into_iter().collect();
                let order = self.place(&Basket { account: cart.account.clone(), items, ..Basket::default() })?;
                self.write_cart(Cart { is_open: false, ..cart });
                Answer::Order(order)
            }
            other => return self.write_document(other),
        })
    }

    pub(super) fn lock_coupon(&mut self, basket: &Basket, order: &str) {
        if let Some(entered) = &basket.coupon {
            let code = self.coupon_for(entered, &basket.account);
            self.write_coupon(&code, "LOCKED", order.strip_prefix("ord_"));
        }
    }

    /// Redeems or returns the coupon of an unpaid order, if it has one.
    pub(super) fn unlock_coupon(&mut self, order: &str, is_paid: bool) {
        let number = order.strip_prefix("ord_");
        let is_locked = |coupon: &Value| coupon["status"] == "LOCKED" && coupon["order_no"].as_str() == number;
        if let Some(code) =
            self.selling.coupons.iter().find_map(|(code, coupon)| is_locked(coupon).then(|| code.clone()))
        {
            self.write_coupon(&code, if is_paid { "REDEEMED" } else { "AVAILABLE" }, number.filter(|_| is_paid));
        }
    }

    /// Returns the entered code if it is that of a coupon, and otherwise a new one of that batch.
    fn coupon_for(&mut self, entered: &str, account: &str) -> String {
        let code = if self.selling.coupons.contains_key(entered) { entered.to_owned() } else { self.id(entered) };
        self.selling
            .coupons
            .entry(code.clone())
            .or_insert(json!({"code": code, "batch": entered, "customer_id": account}));
        code
    }

    fn write_coupon(&mut self, code: &str, status: &str, order_no: Option<&str>) {
        let coupon = self.selling.coupons.get_mut(code).expect("a known coupon");
        (coupon["status"], coupon["order_no"]) = (json!(status), json!(order_no));
        let data = coupon.clone();
        self.add_event("marketing.coupon.changed", "coupon", code, 1, data, None);
    }

    fn write_rule(&mut self, id: String, version: u64, terms: &Rule) -> Answer {
        let (kind, aggregate) = match terms {
            Rule::Promotion(_) => ("marketing.promotion.changed", "promotion"),
            Rule::Batch(_) => ("marketing.coupon_batch.changed", "coupon_batch"),
            Rule::PurchaseCap(_) => ("catalog.sku_policy.changed", "sku_policy"),
        };
        self.add_event(kind, aggregate, &id, version, json!({}), None);
        Answer::Rule { id, version }
    }

    fn write_cart(&mut self, mut cart: Cart) -> Answer {
        cart.version += 1;
        let lines: Value = cart.items.iter().map(|(sku, units)| json!({"sku_id": sku, "quantity": units})).collect();
        let status = if cart.is_open { "OPEN" } else { "CHECKED_OUT" };
        let data = json!({"user_id": cart.account, "status": status, "lines": lines});
        self.add_event("buyers.cart.changed", "cart", &cart.id, cart.version, data, None);
        self.selling.carts.insert(cart.id.clone(), cart.clone());
        Answer::Cart(cart)
    }
}
