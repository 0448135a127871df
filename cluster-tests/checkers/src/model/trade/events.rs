//! Replays the events of SKUs, accounts and orders. Each event must be legal in its state, the
//! events of a request must be exactly the expected ones, and stock and money must add up after
//! them.

use agora_history::{FeedEvent, Op, StockMove};

use super::{
    Order, Sku, Step, Stock, Terms, Trade, Wallet, causes,
    facts::{Fact, Money, REVIVAL_ENDED, Status, Units, fact, is_bookkeeping},
};
use crate::{
    feed::order_of,
    model::{Past, Place, Transaction, Verdict},
    report::Report,
};

impl<'a> Trade<'a> {
    pub(super) fn apply(&mut self, transaction: &Transaction<'a, '_>, report: &mut Report) {
        let op = transaction.cause.map(|operation| operation.op);
        let mut find = |what: String, event: &FeedEvent| report.find(what, op.as_slice(), Some(event.index));
        let first = &transaction.events[0];
        self.times_ms.push((transaction.place, transaction.time_ms));
        if let Some(Op::QueryPayment { payment }) = transaction.cause.map(|cause| cause.request) {
            self.payments.queried.insert(payment.clone());
        }
        let (mut events, mut facts) = (Vec::new(), Vec::with_capacity(transaction.events.len()));
        for event in transaction.events.iter().filter(|event| !is_bookkeeping(event)) {
            match fact(event) {
                Some(fact) => {
                    events.push(event);
                    facts.push(fact);
                }
                None => find(format!("an invalid event: {event:?}"), event),
            }
        }
        if let Err(why) = self.is_caused(transaction, &facts) {
            find(why, first);
        }
        for (event, fact) in events.into_iter().zip(facts) {
            if let Err(why) = self.evolve(event, fact, transaction) {
                find(format!("{} of {} is impossible: {why}", event.kind, event.aggregate_id), event);
            }
        }
        if let Err(why) = self.adds_up() {
            find(format!("stock or money does not add up: {why}"), first);
        }
    }

    /// Compares the events with those that the request had to cause in the previous state.
    fn is_caused(&self, transaction: &Transaction<'a, '_>, facts: &[Fact<'a>]) -> Verdict {
        let expected = match (transaction.cause, transaction.events.iter().find_map(order_of)) {
            (Some(operation), _) => causes::of_request(self, operation.request, facts, transaction.before),
            (None, Some(order)) => causes::without_request(self, order, facts, transaction.time_ms),
            (None, None) => Err("no order is named".to_owned()),
        };
        let mut happened: Vec<&Fact<'a>> = facts.iter().collect();
        happened.sort();
        let wrong = match expected {
            Ok(mut expected) => {
                expected.sort();
                if expected.iter().eq(happened.iter().copied()) {
                    return Ok(());
                }
                format!("{happened:?} instead of {expected:?}")
            }
            Err(why) => format!("{happened:?}, which was impossible: {why}"),
        };
        let cause = transaction
            .cause
            .map_or_else(|| "the provider or the timer".to_owned(), |cause| format!("{:?}", cause.request));
        Err(format!("{cause} caused {wrong}"))
    }

    fn evolve(&mut self, event: &FeedEvent, fact: Fact<'a>, transaction: &Transaction<'a, '_>) -> Verdict {
        let place = transaction.place;
        match fact {
            Fact::CodeTaken { code, .. } => {
                version(event, 1)?;
                match self.codes.insert(code, place) {
                    Some(_) => Err("the code is taken".to_owned()),
                    None => Ok(()),
                }
            }
            Fact::SkuCreated { sku, code, price, sellable } => {
                let mut new = Sku { code, events: 1, ..Sku::default() };
                new.terms.set(place, Terms { price, sellable, version: 1 });
                new.stock.set(place, Stock::default());
                if self.skus.insert(sku, new).is_some() {
                    return Err("created twice".to_owned());
                }
                version(event, 1)
            }
            Fact::SkuChanged { sku, code, price, sellable } => {
                let known = self.skus.get_mut(sku).ok_or("no such SKU")?;
                known.events += 1;
                let old = known.terms.now().ok_or("a SKU without terms")?;
                known.terms.set(place, Terms { price, sellable, version: old.version + 1 });
                if code != known.code {
                    return Err(format!("its code was {}", known.code));
                }
                version(event, known.events)
            }
            Fact::Stock { sku, how, amount, .. } => {
                let is_by_hand = matches!(how, Units::Received | Units::Adjusted);
                self.books.units(sku, (if is_by_hand { amount } else { 0 }, 0));
                self.move_stock(event, sku, how.moves(amount), place)
            }
            Fact::AccountCreated { account, .. } => {
                let mut wallet = Past::default();
                wallet.set(place, Wallet { version: 1, ..Wallet::default() });
                if self.accounts.insert(account, wallet).is_some() {
                    return Err("created twice".to_owned());
                }
                version(event, 1)
            }
            Fact::Wallet { account, how, amount, .. } => {
                self.books.money(account, (if how == Money::Adjusted { amount } else { 0 }, 0));
                self.move_money(event, account, how.moves(amount), place)
            }
            Fact::Placed { order, account, lines, discounts, total, held, ttl_ms } => {
                let within_limits = self.selling.count_order(order, account, &lines, &discounts, place);
                let expire_ms = transaction.time_ms.saturating_add_unsigned(ttl_ms);
                let steps = vec![Step { status: Status::Created, place, index: event.index }];
                let placed =
                    Order { account, lines, total, held, expire_ms, sub: event.sub, steps, ..Order::default() };
                self.books.order(&placed, 1);
                self.placed.set(place, self.placed.now().unwrap_or_default() + 1);
                if let Some((Op::Place(_), attempts)) = transaction.cause.map(|cause| (cause.request, &cause.attempts))
                {
                    for key in attempts.iter().filter_map(|call| call.key.as_deref()) {
                        self.keys.entry(key).or_insert(order);
                    }
                }
                if self.orders.insert(order, placed).is_some() {
                    return Err("placed twice".to_owned());
                }
                let ttl = *self.ttl_ms.get_or_insert(ttl_ms);
                if ttl != ttl_ms {
                    return Err(format!("it expires after {ttl_ms} ms, others after {ttl} ms"));
                }
                within_limits.and(version(event, 1))
            }
            Fact::Rule { id, version } => self.selling.write_rule(id, version, transaction),
            Fact::Coupon(coupon) => self.selling.write_coupon(coupon, place),
            Fact::Cart(cart) => {
                self.selling.write_cart(cart, place);
                Ok(())
            }
            Fact::MockOffered => Ok(()),
            Fact::Payment(payment) => self.write_payment(&payment, place),
            Fact::Refund(refund) => self.write_refund(&refund, place),
            Fact::Moved { order, to, expired } => {
                let known = self.orders.get_mut(order).ok_or("no such order")?;
                let from = known.status();
                let ends_revival = event.kind == REVIVAL_ENDED;
                known.expired = known.expired.or(expired.then_some(place)).filter(|_| !ends_revival);
                if (from, to) == (Status::Created, Status::Cancelled) {
                    self.selling.release(order, place);
                }
                if from == Status::Paid && matches!(to, Status::Cancelled | Status::Refunding) && !self.is_upgrading {
                    self.selling.release_purchases(order, place);
                }
                self.books.change(known, |known| known.steps.push(Step { status: to, place, index: event.index }));
                // The other steps are judged with the payment or the refund that causes them.
                let is_alone = !transaction.events.iter().any(|event| event.kind.starts_with("payment."));
                if is_alone && !ends_revival && !from.may_become(to) {
                    return Err(format!("from {} to {}", from.name(), to.name()));
                }
                version(event, known.steps.len() as u64)
            }
        }
    }

    fn move_stock(&mut self, event: &FeedEvent, sku: &str, (on_hand, reserved): (i64, i64), place: Place) -> Verdict {
        let known = self.skus.get_mut(sku).ok_or("no such SKU")?;
        let old = known.stock.now().unwrap_or_default();
        let new = Stock { on_hand: old.on_hand + on_hand, reserved: old.reserved + reserved, version: old.version + 1 };
        known.stock.set(place, new);
        known.events += 1;
        if new.on_hand < 0 || new.reserved < 0 || new.reserved > new.on_hand {
            return Err(format!("it leaves on hand {}, reserved {}", new.on_hand, new.reserved));
        }
        let units = |stock: i64| u64::try_from(stock).unwrap_or(u64::MAX);
        let expected = StockMove {
            on_hand_pre: units(old.on_hand),
            on_hand_post: units(new.on_hand),
            reserved_pre: units(old.reserved),
            reserved_post: units(new.reserved),
        };
        if event.stock != Some(expected) {
            return Err(format!("it contains {:?} instead of {expected:?}", event.stock));
        }
        version(event, known.events)
    }

    fn move_money(&mut self, event: &FeedEvent, account: &str, (balance, held): (i64, i64), place: Place) -> Verdict {
        let known = self.accounts.get_mut(account).ok_or("no such account")?;
        let old = known.now().unwrap_or_default();
        let new = Wallet { balance: old.balance + balance, held: old.held + held, version: old.version + 1 };
        known.set(place, new);
        if balance != 0 {
            self.post(balance.abs(), place);
        }
        if new.held < 0 || new.held > new.balance {
            return Err(format!("it leaves balance {}, held {}", new.balance, new.held));
        }
        version(event, new.version)
    }
}

fn version(event: &FeedEvent, expected: u64) -> Verdict {
    if event.aggregate_version != expected {
        return Err(format!("it is version {}, expected {expected}", event.aggregate_version));
    }
    Ok(())
}
