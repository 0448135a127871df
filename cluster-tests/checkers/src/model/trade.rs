//! SKUs, accounts and orders, which share stock and money, the rules that price orders, and their
//! payments.

mod answers;
mod books;
mod causes;
mod events;
mod facts;
mod order;
mod payments;
mod refusals;
mod selling;
mod writes;

use std::collections::HashMap;

use agora_history::{Answer, NodeFinals, Op, Refusal};

use self::{
    books::Books,
    order::{Order, Step},
};
use super::{Past, Place, Subject, Transaction, Verdict, Write, books::compare_balances};
use crate::report::Report;

/// Prefixes of the event types.
const EVENTS: [&str; 11] = [
    "catalog.sku",
    "inventory.",
    "customer.account.",
    "wallet.",
    "order.order.",
    "marketing.",
    "buyers.cart.",
    "payment.",
    "shop.checkout.",
    "shop.code.",
    "shop.quota.",
];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Terms {
    price: i64,
    sellable: bool,
    version: u64,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Stock {
    on_hand: i64,
    reserved: i64,
    version: u64,
}

impl Stock {
    fn available(self) -> i64 {
        self.on_hand - self.reserved
    }
}

#[derive(Clone, Debug, Default)]
struct Sku<'a> {
    code: &'a str,
    terms: Past<Terms>,
    stock: Past<Stock>,
    /// Number of events, which is the version in the feed.
    events: u64,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Wallet {
    balance: i64,
    held: i64,
    version: u64,
}

impl Wallet {
    fn available(self) -> i64 {
        self.balance - self.held
    }
}

#[derive(Debug, Default)]
pub(super) struct Trade<'a> {
    skus: HashMap<&'a str, Sku<'a>>,
    accounts: HashMap<&'a str, Past<Wallet>>,
    orders: HashMap<&'a str, Order<'a>>,
    /// Codes with the transaction that used them first.
    codes: HashMap<&'a str, Place>,
    /// Orders that were placed one at a time, by idempotency key.
    keys: HashMap<&'a str, &'a str>,
    placed: Past<u32>,
    /// Sum of all debits, which equals the sum of all credits.
    posted: Past<i64>,
    books: Books<'a>,
    selling: selling::Selling<'a>,
    payments: payments::Payments,
    /// Log time of each transaction.
    times_ms: Vec<(Place, i64)>,
    /// Time after which an unpaid order expires, equal for all orders of a run.
    ttl_ms: Option<u64>,
    shortages: writes::Shortages,
    /// Until the upgrade from release 0.8 is finished, a cancelled paid order keeps its purchase limits.
    is_upgrading: bool,
}

impl<'a> Trade<'a> {
    pub(super) fn new(is_upgrading: bool) -> Self {
        Self { is_upgrading, ..Self::default() }
    }

    /// Returns an order, and its id as the feed has it.
    fn order(&self, id: &str) -> Result<(&'a str, &Order<'a>), String> {
        let (id, order) = self.orders.get_key_value(id).ok_or("there is no such order")?;
        Ok((id, order))
    }

    /// Returns debit less credit of the accounts at the end of a run, each with its source.
    fn balances(&self, end: Place) -> [(&'static str, i64, &'static str); 3] {
        let wallets: i64 = self.accounts.values().filter_map(|past| past.at(end)).map(|wallet| wallet.balance).sum();
        [
            ("customer_wallets", -wallets, "the wallets"),
            ("provider_clearing:mock", self.payments.at_provider(end), "the provider's books"),
            ("refund_clearing", -self.payments.unpaid_refunds(end), "the unpaid refunds"),
        ]
    }

    fn post(&mut self, amount: i64, place: Place) {
        self.posted.set(place, self.posted.now().unwrap_or_default() + amount);
    }
}

impl<'a> Subject<'a> for Trade<'a> {
    fn has_event(&self, kind: &str) -> bool {
        EVENTS.iter().any(|begin| kind.starts_with(begin))
    }

    fn replay(&mut self, transaction: &Transaction<'a, '_>, report: &mut Report) {
        self.apply(transaction, report);
    }

    fn accepted(&mut self, write: &Write<'a, '_>, answer: &'a Answer, report: &mut Report) -> Option<Verdict> {
        match write.place {
            Some(place) => self.changed(write, place, answer, report),
            None => self.unchanged(write, answer, report),
        }
    }

    fn refused(&mut self, write: &Write<'a, '_>, refusal: &Refusal, report: &mut Report) -> Option<Verdict> {
        let truth = refusals::of_request(self, write.operation.request, refusal, write.window)?;
        if let Op::Place(basket) = write.operation.request {
            self.shortages.count(basket, refusal);
        }
        Some(self.shortages.judge(write.operation.op, truth, refusal, report))
    }

    fn read(&self, request: &Op, answer: &Answer, place: Place) -> Option<Verdict> {
        Some(match (request, answer) {
            (Op::ReadSku { sku: requested }, Answer::Sku(sku)) if *requested == sku.id => {
                answers::sku(self, sku, place)
            }
            (Op::ReadStock { sku }, Answer::Stocks(returned)) => match returned.as_slice() {
                [stock] if stock.sku == *sku => answers::stock(self, stock, place),
                _ => Err("the stock of another SKU".to_owned()),
            },
            (Op::ReadOrder { order: requested }, Answer::Order(order)) if *requested == order.id => {
                answers::order(self, order, place)
            }
            (Op::ReadWallet { account: requested }, Answer::Account(account)) if *requested == account.id => {
                answers::account(self, account, place)
            }
            (Op::ReadKey { key }, Answer::Order(order)) => match self.keys.get(key.as_str()) {
                Some(placed) if *placed == order.id => answers::order(self, order, place),
                _ => Err(format!("{} was not placed under that key", order.id)),
            },
            (Op::ReadUsage { .. } | Op::OpenCart { .. }, _) => answers::selling(self, request, answer, place),
            (Op::ReadPayment { .. } | Op::ReadRefund { .. }, _) => self.payments.shown(request, answer, place),
            (Op::ReadLedger, Answer::Ledger { debits, credits }) => answers::ledger(self, (*debits, *credits), place),
            _ => return None,
        })
    }

    fn existed(&self, request: &Op, place: Place) -> bool {
        let order_existed = |order: &str| self.orders.get(order).is_some_and(|known| known.version_at(place) > 0);
        match request {
            Op::ReadSku { sku } | Op::ReadStock { sku } => {
                self.skus.get(sku.as_str()).is_some_and(|known| known.terms.at(place).is_some())
            }
            Op::ReadOrder { order } => order_existed(order),
            Op::ReadWallet { account } => {
                self.accounts.get(account.as_str()).is_some_and(|past| past.at(place).is_some())
            }
            Op::ReadKey { key } => self.keys.get(key.as_str()).is_some_and(|order| order_existed(order)),
            _ => self.payments.named_by(request, place).is_some(),
        }
    }

    fn at_the_end(&self, returned: &NodeFinals, place: Place, wrong: &mut Vec<String>) -> u64 {
        let mut compare = |id: &str, own_id: &str, verdict: Verdict| {
            let verdict = if id == own_id { verdict } else { Err(format!("its id is {own_id}")) };
            wrong.extend(verdict.err().map(|why| format!("{id}: {why}")));
        };
        returned.skus.iter().for_each(|(id, sku)| compare(id, &sku.id, answers::sku(self, sku, place)));
        returned.stocks.iter().for_each(|(id, stock)| compare(id, &stock.sku, answers::stock(self, stock, place)));
        for (id, account) in &returned.accounts {
            compare(id, &account.id, answers::account(self, account, place));
        }
        returned.orders.iter().for_each(|(id, order)| compare(id, &order.id, answers::order(self, order, place)));
        compare("ledger", "ledger", answers::ledger(self, (returned.debits, returned.credits), place));
        let skus = self.skus.values().filter(|sku| sku.terms.at(place).is_some()).count();
        let accounts = self.accounts.values().filter(|past| past.at(place).is_some()).count();
        let orders = self.orders.values().filter(|order| order.version_at(place) > 0).count();
        let there = [skus, skus, accounts, orders];
        let counts = [returned.skus.len(), returned.stocks.len(), returned.accounts.len(), returned.orders.len()];
        if counts != there {
            wrong.push(format!("{counts:?} SKUs, stocks, accounts and orders are returned instead of {there:?}"));
        }
        self.payments.at_the_end(returned, place, wrong);
        returned.balances.iter().for_each(|balances| compare_balances(balances, self.balances(place), wrong));
        (counts.iter().sum::<usize>() + returned.payments.len() + returned.refunds.len()) as u64
    }

    fn sum_up(&self, _end_ms: i64, report: &mut Report) {
        self.shortages.sum_up(report);
        self.payments.sum_up(report);
    }
}
