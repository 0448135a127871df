//! The money of a shop with refunds at the provider, disputes and corrected orders. In such a run,
//! this subject replaces that of trade.
//!
//! It reads no posting. [`provider`] keeps the provider's books from its reports, and [`sale`] derives
//! from the requests what each order costs, has received and must have reserved. At the end, the
//! trial balance must agree with both.
//!
//! Deliberately absent: which refund of the shop a reversal pays, and the refusals of shipments,
//! cancellations and refunds.

mod provider;
mod sale;

use std::collections::{BTreeMap, BTreeSet, HashMap};

use agora_history::{
    Answer, BooksOp, FeedEvent, NodeFinals, Op, Order, Refund, RefundStatus, Refusal, ReversalStatus, StockMove,
};

use self::{provider::Provider, sale::Sale};
use super::{
    Past, Place, Subject, Transaction, Verdict, Window, Write,
    objects::{Objects, only, require, text},
};
use crate::{feed::order_of, report::Report};

#[derive(Debug, Default)]
pub(super) struct Books<'a> {
    objects: Objects<'a>,
    provider: Provider<'a>,
    /// The refunds that wait for a dispute, with their payments.
    deferred: BTreeMap<&'a str, &'a str>,
    sales: HashMap<&'a str, Past<Sale<'a>>>,
    /// The order of each payment that an order has taken.
    orders_paid_by: HashMap<&'a str, &'a str>,
    refunds: HashMap<&'a str, Refund>,
    stock: HashMap<&'a str, Past<StockMove>>,
}

impl<'a> Books<'a> {
    fn sale_at(&self, order: &str, place: Place) -> Option<Sale<'a>> {
        self.sales.get(order)?.at(place)
    }

    fn apply(&mut self, transaction: &Transaction<'a, '_>) -> Verdict {
        let (place, request) = (transaction.place, transaction.cause.map(|cause| cause.request));
        for event in transaction.events {
            event
                .stock
                .into_iter()
                .for_each(|moved| self.stock.entry(&event.aggregate_id).or_default().set(place, moved));
        }
        let orders: BTreeSet<&str> = transaction.events.iter().filter_map(order_of).collect();
        require(orders.len() <= 1, || format!("it concerns several orders: {orders:?}"))?;
        let Some(order) = orders.first().copied() else {
            let needs_order =
                matches!(request, Some(Op::Books(request)) if !matches!(request, BooksOp::OfferEngraving));
            return require(!needs_order, || "it concerns no order".to_owned());
        };
        let created = transaction.events.iter().find(|event| event.kind == "order.order.created");
        let before = self.sale_at(order, place).or_else(|| Sale::placed(&created?.data)).ok_or("an unknown order")?;
        let mut after = before.clone();
        // The state continues after an error, so that it is reported once.
        let requested = self.follow_request(request, order, &mut after, place);
        let followed: Vec<_> = transaction.events.iter().map(|event| self.follow(event, request, &mut after)).collect();
        let checked = after.check(&before, request);
        self.sales.entry(order).or_default().set(place, after);
        [requested].into_iter().chain(followed).chain([checked]).collect()
    }

    /// Books what a request asks for, if it was allowed.
    fn follow_request(&mut self, request: Option<&'a Op>, order: &str, sale: &mut Sale<'a>, place: Place) -> Verdict {
        match request {
            Some(Op::Books(BooksOp::Reverse { payment, reference, amount, status })) => {
                // A surplus payment is no part of its order.
                sale.must_wait |= self.orders_paid_by.contains_key(payment.as_str()) && provider::holds_order(*status);
                self.provider.report((payment, reference), *amount, *status, place)
            }
            Some(Op::Books(request)) => sale.correct(request),
            Some(Op::Ship { .. }) => sale.ship(),
            Some(Op::Refund { .. }) => {
                let mut disputed = self.provider.disputed(place).map(|(payment, _)| self.orders_paid_by.get(payment));
                require(!disputed.any(|its| its == Some(&order)), || "its payment is disputed".to_owned())
            }
            _ => Ok(()),
        }
    }

    fn follow(&mut self, event: &'a FeedEvent, request: Option<&Op>, sale: &mut Sale<'a>) -> Verdict {
        let (id, data) = (event.aggregate_id.as_str(), &event.data);
        match event.aggregate.as_str() {
            "order" => sale.status = data["status"].as_str().unwrap_or(sale.status),
            "sku" => sale.move_stock(id, event.stock.ok_or("a movement without figures")?),
            "payment" if data["status"] == "CAPTURED" => {
                let amount = data["amount_minor"].as_i64().ok_or("a payment without an amount")?;
                if self.provider.collect(id, amount) && data["surplus"] != true {
                    self.orders_paid_by.insert(id, text(data, "order_id")?);
                    sale.received += amount;
                }
            }
            "refund" => {
                let refund = Refund::read(id, text(data, "order_id")?, event.aggregate_version, data);
                let refund = refund.ok_or_else(|| format!("an invalid refund: {data}"))?;
                let before = self.refunds.insert(id, refund.clone()).map(|before| before.status);
                match data["payouts"][0]["payment_id"].as_str().filter(|_| data["payouts"][0]["deferred"] == true) {
                    Some(payment) => self.deferred.insert(id, payment),
                    None => self.deferred.remove(id),
                };
                if before.is_none() {
                    let is_lost =
                        matches!(request, Some(Op::Books(BooksOp::Reverse { status: ReversalStatus::Lost, .. })));
                    sale.refund(
                        &refund.shares,
                        is_lost.then_some(id),
                        matches!(request, Some(Op::Books(BooksOp::Remove { .. }))),
                    );
                }
                if refund.status == RefundStatus::Rejected {
                    let is_won =
                        matches!(request, Some(Op::Books(BooksOp::Reverse { status: ReversalStatus::Won, .. })));
                    sale.undo_chargeback(id, refund.amount);
                    return require(is_won && data["cause"] == "CHARGEBACK", || format!("{id} was undone"));
                }
                // Without a request, it is the provider's answer to a call of the shop.
                if request.is_none() && refund.status == RefundStatus::Succeeded && before != Some(refund.status) {
                    let set_off = data["payouts"][0]["set_off_minor"].as_i64().unwrap_or(0);
                    return self.provider.pay_out(id, refund.amount - set_off);
                }
            }
            _ => {}
        }
        Ok(())
    }

    fn order_shown(&self, order: &Order, window: Window) -> Verdict {
        let is_true = |place| {
            let is_due = |sale: Sale<'_>| !sale.is_for_cash || order.due.unwrap_or(0) == sale.due();
            self.objects.order_shown(order, only(place)).is_ok() && self.sale_at(&order.id, place).is_some_and(is_due)
        };
        require(window.any(is_true), || {
            format!("{order:?} was returned, but it was {:?}", self.sale_at(&order.id, window.to))
        })
    }

    /// Returns whether the shop has the news of a request already.
    fn is_repeated(&self, request: &BooksOp, place: Place) -> bool {
        match request {
            BooksOp::Reverse { payment, reference, status, .. } => {
                self.provider.status((payment, reference), place) >= Some(*status)
            }
            BooksOp::ReceiveCash { order, reference, .. } => {
                self.sale_at(order, place).is_some_and(|sale| sale.receipts.contains(reference.as_str()))
            }
            BooksOp::Release { order } => self.sale_at(order, place).is_some_and(|sale| !sale.is_held()),
            BooksOp::PlaceForCash { .. } | BooksOp::Remove { .. } | BooksOp::OfferEngraving => false,
        }
    }

    fn is_forbidden(&self, request: &'a BooksOp, place: Place) -> bool {
        match request {
            BooksOp::Reverse { payment, .. } => self.objects.last_event(payment, place).is_none_or(|last| {
                !["CAPTURED", "PARTIALLY_REFUNDED", "REFUNDED"].iter().any(|status| last.data["status"] == *status)
            }),
            BooksOp::Remove { order, .. } | BooksOp::ReceiveCash { order, .. } | BooksOp::Release { order } => {
                self.sale_at(order, place).is_none_or(|mut sale| sale.correct(request).is_err())
            }
            BooksOp::PlaceForCash { .. } | BooksOp::OfferEngraving => false,
        }
    }

    /// Returns debit less credit of the accounts, each with its source.
    fn balances(&self, place: Place) -> [(&'static str, i64, &'static str); 5] {
        let sales: Vec<Sale<'_>> = self.sales.values().filter_map(|past| past.at(place)).collect();
        let sum = |part: fn(&Sale<'_>) -> i64| sales.iter().map(part).sum::<i64>();
        let disputed = self.provider.disputed(place).map(|(_, amount)| amount).sum();
        [
            ("provider_clearing:mock", self.provider.balance(place), "the provider's books"),
            ("disputed_funds", disputed, "the open disputes"),
            ("cash", sum(|sale| if sale.is_for_cash { sale.received } else { 0 }), "the receipts"),
            ("customer_deposits", -sum(|sale| sale.deposit()), "the partly paid orders"),
            ("sales_revenue", -sum(|sale| sale.revenue()), "the paid orders"),
        ]
    }
}

impl<'a> Subject<'a> for Books<'a> {
    fn has_event(&self, _kind: &str) -> bool {
        true
    }

    fn replay(&mut self, transaction: &Transaction<'a, '_>, report: &mut Report) {
        self.objects.record(transaction);
        if let Err(why) = self.apply(transaction) {
            let (op, request) = transaction.cause.map(|cause| (cause.op, cause.request)).unzip();
            report.find(format!("{why}, after {request:?}"), op.as_slice(), Some(transaction.events[0].index));
        }
    }

    fn accepted(&mut self, write: &Write<'a, '_>, answer: &'a Answer, _report: &mut Report) -> Option<Verdict> {
        let may_change_nothing = match (write.operation.request, answer) {
            (Op::Books(request), _) => write.window.any(|place| self.is_repeated(request, place)),
            (_, Answer::Order(order)) => order.no_change,
            (request, _) => matches!(request, Op::RetryRefund { .. } | Op::QueryPayment { .. }),
        };
        let window = write.place.map(only).or(may_change_nothing.then_some(write.window))?;
        Some(match answer {
            Answer::Order(order) => self.order_shown(order, window),
            Answer::Document { id: Some(id), version, status } => {
                self.objects.shown(id, *version, status.as_deref(), window)
            }
            _ => Ok(()),
        })
    }

    fn refused(&mut self, write: &Write<'a, '_>, refusal: &Refusal, _report: &mut Report) -> Option<Verdict> {
        let Op::Books(request) = write.operation.request else { return Some(Ok(())) };
        let is_true = write.window.any(|place| self.is_forbidden(request, place));
        Some(require(is_true, || format!("the refusal was never true: {refusal:?}")))
    }

    fn read(&self, _request: &Op, _answer: &Answer, _place: Place) -> Option<Verdict> {
        None
    }

    fn existed(&self, _request: &Op, _place: Place) -> bool {
        false
    }

    fn at_the_end(&self, returned: &NodeFinals, place: Place, wrong: &mut Vec<String>) -> u64 {
        wrong.extend(returned.orders.values().filter_map(|order| self.order_shown(order, only(place)).err()));
        if returned.orders.len() != self.objects.count("order", place) {
            wrong.push("it lacks orders of the feed".to_owned());
        }
        for (sku, stock) in &returned.stocks {
            let last = self.stock.get(sku.as_str()).and_then(|past| past.at(place));
            if last.map_or((0, 0), |last| (last.on_hand_post, last.reserved_post)) != (stock.on_hand, stock.reserved) {
                wrong.push(format!("{stock:?} was returned after {last:?}"));
            }
        }
        for (refund, payment) in &self.deferred {
            if self.provider.disputed(place).all(|(disputed, _)| disputed != *payment) {
                wrong.push(format!("{refund} waits, although {payment} has no open dispute"));
            }
        }
        compare_balances(&returned.balances.clone().unwrap_or_default(), self.balances(place), wrong);
        (returned.orders.len() + returned.stocks.len()) as u64
    }

    fn sum_up(&self, _end_ms: i64, report: &mut Report) {
        let sales = || self.sales.values().filter_map(Past::now);
        report.figure("reversals", self.provider.reversals() as f64);
        report.figure("reduced_orders", sales().filter(|sale| sale.reduced > 0).count() as f64);
        report.figure("orders_paid_in_parts", sales().filter(|sale| sale.receipts.len() > 1).count() as f64);
    }
}

/// Adds each account to `wrong` whose debit less credit differs from that of its source.
pub(super) fn compare_balances(
    returned: &BTreeMap<String, i64>,
    expected: impl IntoIterator<Item = (&'static str, i64, &'static str)>,
    wrong: &mut Vec<String>,
) {
    for (account, truth, source) in expected {
        let balance = returned.get(account).copied().unwrap_or_default();
        if balance != truth {
            wrong.push(format!("{account} has the balance {balance}, but {truth} according to {source}"));
        }
    }
}
