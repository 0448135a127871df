//! A second account of stock and money, which shows that nothing is sold or spent twice.
//!
//! It knows deliveries, counts, manual payments and the state of orders, and none of the events
//! that reserve, release or deduct units, or hold, capture or refund money. After every transaction
//! both accounts must agree. So an error is found even if [`causes`](super::causes) expects the
//! wrong events.

use std::collections::HashMap;

use super::{Order, Trade, facts::Status};
use crate::model::{Place, Verdict};

/// A total and the part of it that open orders claim: units on hand and reserved, or balance and
/// held money.
type Figures = (i64, i64);

#[derive(Debug, Default)]
pub(super) struct Books<'a> {
    units: HashMap<&'a str, Figures>,
    money: HashMap<&'a str, Figures>,
    /// SKUs and accounts that the transaction has touched.
    skus: Vec<&'a str>,
    accounts: Vec<&'a str>,
}

fn add(figures: &mut Figures, (total, claimed): Figures) {
    figures.0 += total;
    figures.1 += claimed;
}

impl<'a> Books<'a> {
    /// Books units of a SKU. `(0, 0)` stands for a movement that only an order can explain.
    pub(super) fn units(&mut self, sku: &'a str, change: Figures) {
        add(self.units.entry(sku).or_default(), change);
        self.skus.push(sku);
    }

    /// Books money of an account. `(0, 0)` stands for a movement that only an order can explain.
    pub(super) fn money(&mut self, account: &'a str, change: Figures) {
        add(self.money.entry(account).or_default(), change);
        self.accounts.push(account);
    }

    /// Changes an order, and books the difference for its SKUs and its buyer.
    pub(super) fn change<T>(&mut self, order: &mut Order<'a>, change: impl FnOnce(&mut Order<'a>) -> T) -> T {
        self.order(order, -1);
        let result = change(order);
        self.order(order, 1);
        result
    }

    /// Books all that an order has taken and claims in its present state, or reverses it if `sign` is -1.
    pub(super) fn order(&mut self, order: &Order<'a>, sign: i64) {
        let (status, shipped) = (order.status(), order.reached(Status::Shipped));
        for (line, left) in order.lines.iter().zip(order.left(shipped.unwrap_or(Place::MAX))) {
            let units = match shipped {
                Some(_) => (-sign * left.quantity, 0),
                None if status.is_undone() => (0, 0),
                None => (0, sign * left.quantity),
            };
            self.units(line.sku, units);
        }
        let kept = sign * (order.total - order.refunded.iter().map(|(_, share)| share.amount).sum::<i64>());
        let money = match status.is_unpaid() {
            true if order.held => (0, kept),
            false if order.payment.is_none() && !status.is_undone() => (-kept, 0),
            _ => (0, 0),
        };
        self.money(order.account, money);
    }
}

impl Trade<'_> {
    /// Compares both accounts of everything that the transaction changed. The second account then
    /// continues from the first, so that a difference is reported once.
    pub(super) fn adds_up(&mut self) -> Verdict {
        let mut verdict = Ok(());
        for sku in self.books.skus.drain(..) {
            let stock = self.skus.get(sku).and_then(|known| known.stock.now()).unwrap_or_default();
            let figures = (stock.on_hand, stock.reserved);
            let (on_hand, reserved) = self.books.units.insert(sku, figures).unwrap_or_default();
            if figures != (on_hand, reserved) {
                verdict = Err(format!(
                    "{sku} has {stock:?}, but {on_hand} on hand and {reserved} reserved according to its orders"
                ));
            }
        }
        for account in self.books.accounts.drain(..) {
            let wallet = self.accounts.get(account).and_then(|past| past.now()).unwrap_or_default();
            let figures = (wallet.balance, wallet.held);
            let (balance, held) = self.books.money.insert(account, figures).unwrap_or_default();
            if figures != (balance, held) {
                verdict = Err(format!(
                    "{account} has {wallet:?}, but a balance of {balance} and {held} held according to its orders"
                ));
            }
        }
        verdict
    }
}
