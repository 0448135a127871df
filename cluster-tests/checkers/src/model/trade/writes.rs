//! Judges responses to writes: the state after the write's own transaction, or a refusal that was
//! true.

use agora_history::{Answer, Basket, Item, Op, Refusal};

use super::{
    Trade, answers,
    causes::{moved, summed},
    facts::Status,
    refusals::{self, Own, Truth},
};
use crate::{
    model::{Place, Verdict, Window, Write},
    report::Report,
};

/// Accepted refusals that were true only line by line, per thousand refusals of several SKUs.
const APART_PER_MILLE: u64 = 5;
/// Accepted refusals that were true only line by line, in any run.
const APART_FREE: u64 = 3;
/// Maximum number of operations listed in the finding.
const OPS_NAMED_MAX: usize = 20;
const SHORTAGE: &str = "INVENTORY_SHORTAGE";

/// Refusals of requests for several SKUs.
///
/// They should be true of all lines at one place. If grants in flight make a SKU short again and
/// again, the shop stops after three rounds and returns the separate result of each SKU. The
/// response does not mark such a refusal, so their number is limited to [`APART_PER_MILLE`] of a
/// thousand, or [`APART_FREE`]. (Among 9,000 refusals in a busy shop with few units there was
/// none.)
#[derive(Debug, Default)]
pub(super) struct Shortages {
    of_several: u64,
    /// Operations whose refusal was true only line by line.
    line_by_line: Vec<u64>,
}

impl Shortages {
    pub(super) fn count(&mut self, basket: &Basket, refusal: &Refusal) {
        let is_of_several = refusal.code == SHORTAGE && summed(&basket.items).len() > 1;
        self.of_several += u64::from(is_of_several);
    }

    pub(super) fn judge(&mut self, op: u64, truth: Truth, refusal: &Refusal, report: &mut Report) -> Verdict {
        match truth {
            Truth::True => {}
            Truth::LineByLine => self.line_by_line.push(op),
            Truth::Unknown => report.undecided(),
            Truth::False(why) => return Err(format!("the refusal {} was never true: {why}", refusal.code)),
        }
        Ok(())
    }

    pub(super) fn sum_up(&self, report: &mut Report) {
        let (apart, all) = (self.line_by_line.len() as u64, self.of_several);
        report.figure("refusals_of_several_skus", all as f64);
        report.figure("refusals_true_only_line_by_line", apart as f64);
        let most = APART_FREE.max(all * APART_PER_MILLE / 1_000);
        if apart > most {
            let what = format!(
                "{apart} of {all} shortages of several SKUs were true only line by line, expected at \
                 most {most}"
            );
            report.find(what, &self.line_by_line[..self.line_by_line.len().min(OPS_NAMED_MAX)], None);
        }
    }
}

impl<'a> Trade<'a> {
    /// Judges the response to a write that has a transaction.
    pub(super) fn changed(
        &mut self,
        write: &Write<'a, '_>,
        place: Place,
        answer: &'a Answer,
        report: &mut Report,
    ) -> Option<Verdict> {
        Some(match (write.operation.request, answer) {
            (Op::CreateSku { code, .. }, Answer::Sku(sku)) => {
                let known = self.skus.get(sku.id.as_str());
                match known.is_some_and(|known| known.code == code && known.terms.at(place - 1).is_none()) {
                    true => answers::sku(self, sku, place),
                    false => Err(format!("{} is not the created SKU", sku.id)),
                }
            }
            (Op::ChangeSku { sku: requested, .. }, Answer::Sku(sku)) if *requested == sku.id => {
                answers::sku(self, sku, place)
            }
            (Op::Receive { lines }, Answer::Stocks(returned)) => {
                let mut requested = summed(lines);
                match returned.iter().all(|stock| requested.remove(stock.sku.as_str()).is_some())
                    && requested.is_empty()
                {
                    true => returned.iter().try_for_each(|stock| answers::stock(self, stock, place)),
                    false => Err("the stock of other SKUs than the received ones".to_owned()),
                }
            }
            (Op::AdjustStock { sku, .. }, Answer::Stocks(returned)) => match returned.as_slice() {
                [stock] if stock.sku == *sku => answers::stock(self, stock, place),
                _ => Err("the stock of another SKU than the adjusted one".to_owned()),
            },
            (Op::CreateAccount { .. }, Answer::Account(account)) => {
                let known = self.accounts.get(account.id.as_str());
                match known.is_some_and(|past| past.at(place).is_some() && past.at(place - 1).is_none()) {
                    true => answers::account(self, account, place),
                    false => Err(format!("{} is not the created account", account.id)),
                }
            }
            (Op::AdjustWallet { account: requested, .. }, Answer::Account(account)) if *requested == account.id => {
                answers::account(self, account, place)
            }
            (request, Answer::Rule { .. } | Answer::Coupon(_) | Answer::Cart(_)) => {
                answers::selling(self, request, answer, place)
            }
            (Op::OfferMock, Answer::MockOffered) => Ok(()),
            (request, Answer::Payment(_) | Answer::Refund(_)) => self.payments.shown(request, answer, place),
            (Op::Place(_) | Op::CheckOut { .. }, Answer::Order(order)) => {
                self.is_new(order, place).and_then(|_| answers::order(self, order, place))
            }
            (Op::PlaceBatch(baskets), Answer::Orders(items)) => self.batch(write, baskets, items, report),
            (request, Answer::Order(order)) if moved(request).is_some_and(|(requested, _)| requested == order.id) => {
                answers::order(self, order, place)
            }
            _ => return None,
        })
    }

    /// Judges the successful response to a write without a transaction. Everything must have been
    /// as requested at some place within the entry that the response names.
    pub(super) fn unchanged(
        &mut self,
        write: &Write<'a, '_>,
        answer: &'a Answer,
        report: &mut Report,
    ) -> Option<Verdict> {
        Some(match (write.operation.request, answer) {
            (Op::ChangeSku { sku: requested, expected_version, price, sellable }, Answer::Sku(sku))
                if *requested == sku.id =>
            {
                let (price, sellable) = (price.unwrap_or(sku.price), sellable.unwrap_or(sku.sellable));
                if sku.version != *expected_version || (price, sellable) != (sku.price, sku.sellable) {
                    return Some(Err(format!(
                        "acknowledged, but neither in the feed nor already as requested: {sku:?}"
                    )));
                }
                somewhere(write.entry, |place| answers::sku(self, sku, place))
            }
            (Op::PlaceBatch(baskets), Answer::Orders(items)) => self.batch(write, baskets, items, report),
            (request @ Op::ChangeRule { .. }, _) | (request, Answer::Cart(_)) => {
                somewhere(write.entry, |place| answers::selling(self, request, answer, place))
            }
            (request, Answer::Payment(_) | Answer::Refund(_))
                if write.window.any(|place| self.payments.is_as_requested(request, answer, place)) =>
            {
                somewhere(write.entry, |place| self.payments.shown(request, answer, place))
            }
            (request, Answer::Order(order)) if order.no_change => {
                let (requested, to) = moved(request)?;
                let status = Status::of(&order.status)?;
                if requested != order.id || !self.has_result(requested, status, to) {
                    return None;
                }
                somewhere(write.entry, |place| answers::unchanged_order(self, order, place))
            }
            _ => return None,
        })
    }

    /// Returns whether an order with a status already has the result of a request for another one.
    fn has_result(&self, order: &str, status: Status, requested: Status) -> bool {
        let Some(known) = self.orders.get(order) else { return false };
        let is_plain = !self.selling.applies_to(order) && known.attempts.is_empty() && known.refunded.is_empty();
        match (requested, status) {
            // Only a plain order refuses a second payment from the wallet after it was shipped.
            (Status::Paid, Status::Shipped | Status::Completed) => !is_plain && known.payment.is_none(),
            (Status::Cancelled, Status::Refunding) => known.reached(Status::Shipped).is_none(),
            (Status::Completed, Status::Refunding | Status::Refunded) => known.reached(requested).is_some(),
            _ => requested == status,
        }
    }

    /// Judges a batch item by item: the accepted ones must be the orders of the transaction, and
    /// the refusals must have been true.
    fn batch(
        &mut self,
        write: &Write<'a, '_>,
        baskets: &'a [Basket],
        items: &'a [Item],
        report: &mut Report,
    ) -> Verdict {
        if baskets.len() != items.len() {
            return Err(format!("{} items are returned, but {} were requested", items.len(), baskets.len()));
        }
        let mut window = write.window;
        let mut there = 0;
        if let Some(place) = write.place {
            window.to = (place - 1).max(window.from);
            there = self.placed.at(place).unwrap_or_default() - self.placed.at(place - 1).unwrap_or_default();
        }
        let mut own = Own::default();
        let (mut returned, mut last_sub) = (0, 0);
        for (basket, item) in baskets.iter().zip(items) {
            match item {
                Item::Refused(refusal) => {
                    let truth = refusals::of_purchase(self, &basket.into(), refusal, window, &own);
                    self.shortages.count(basket, refusal);
                    self.shortages.judge(write.operation.op, truth, refusal, report)?;
                }
                Item::Order(order) => {
                    let place = write.place.ok_or("an order is returned, but none was placed")?;
                    let sub = self.is_new(order, place)?;
                    if sub <= last_sub {
                        return Err("items are not in the requested order".to_owned());
                    }
                    (returned, last_sub) = (returned + 1, sub);
                    answers::order(self, order, place)?;
                    let lines = summed(&basket.items);
                    let in_answer = order.lines.iter().map(|line| (line.sku.as_str(), i64::from(line.quantity)));
                    if order.account != basket.account || !in_answer.eq(lines.iter().map(|(sku, units)| (*sku, *units)))
                    {
                        return Err(format!("{} does not match its item", order.id));
                    }
                    for (sku, units) in lines {
                        *own.units.entry(sku).or_default() += units;
                    }
                    if basket.hold {
                        *own.money.entry(basket.account.as_str()).or_default() += order.total;
                    }
                }
            }
        }
        if returned != there {
            return Err(format!("{returned} orders are returned, but {there} were placed"));
        }
        Ok(())
    }

    /// Checks that the transaction placed the order. Returns its position in the entry.
    fn is_new(&self, order: &agora_history::Order, place: Place) -> Result<u32, String> {
        let known = self.orders.get(order.id.as_str());
        let made = known.filter(|known| known.steps.first().is_some_and(|step| step.place == place));
        made.map(|known| known.sub).ok_or_else(|| format!("{} was not placed by this request", order.id))
    }
}

/// Succeeds if `judge` does at some place of the window. Otherwise returns the error at its end.
fn somewhere(window: Window, judge: impl Fn(Place) -> Verdict) -> Verdict {
    (window.from..=window.to).map(&judge).find(Result::is_ok).unwrap_or_else(|| judge(window.to))
}
