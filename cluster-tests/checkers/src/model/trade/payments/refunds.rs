//! The amounts of refunds, and the exact events with which a refund begins and is paid.

use std::cmp::Reverse;

use agora_history::{Payment, PaymentStatus, Refund, RefundScope, RefundStatus, Share};

use super::{Expected, mock};
use crate::model::{
    Place,
    trade::{
        Order, Trade,
        facts::{Fact, Money, Status, Units},
    },
};

const EXCEEDS: &str = "REFUND_EXCEEDS_CAPTURED";

fn sum(shares: &[Share]) -> i64 {
    shares.iter().map(|share| share.amount).sum()
}

/// Returns what a refund at `place` takes from each line, or the code of its refusal.
pub(super) fn shares(order: &Order<'_>, scope: RefundScope, place: Place) -> Result<Vec<Share>, &'static str> {
    let left = order.left(place);
    match order.status_at(place) {
        status if status.is_unpaid() => return Err("INVALID_TRANSITION"),
        // It was never paid, or its cancellation has returned everything.
        status if status.is_undone() && sum(&left) > 0 => return Err(EXCEEDS),
        _ => {}
    }
    let mut shares = match scope {
        RefundScope::Rest => left,
        RefundScope::Amount(amount) if amount > sum(&left) => return Err(EXCEEDS),
        RefundScope::Amount(amount) => allocate(amount, &left),
        RefundScope::Units { line, quantity } => {
            let rest = left.iter().find(|rest| rest.line == line && rest.quantity >= quantity).ok_or(EXCEEDS)?;
            let amount = rest.amount / rest.quantity * quantity + quantity.min(rest.amount % rest.quantity);
            vec![Share { line, quantity, amount }]
        }
    };
    shares.retain(|share| share.quantity > 0 || share.amount > 0);
    if shares.is_empty() { Err(EXCEEDS) } else { Ok(shares) }
}

/// Splits an amount in proportion to what is left. Minor units that remain go to the largest
/// remainders, then to the earlier lines.
fn allocate(amount: i64, left: &[Share]) -> Vec<Share> {
    let whole = sum(left);
    let floor = |rest: &Share| Share { quantity: 0, amount: rest.amount * amount / whole, ..*rest };
    let mut shares: Vec<Share> = left.iter().map(floor).collect();
    let mut positions: Vec<usize> = (0..left.len()).collect();
    positions.sort_by_key(|at| Reverse(left[*at].amount * amount % whole));
    for (at, _) in positions.into_iter().zip(sum(&shares)..amount) {
        shares[at].amount += 1;
    }
    shares
}

/// Returns an empty refund of a payment, with the id that the shop has chosen.
pub(super) fn new_refund(order: &str, payment: Option<&str>, happened: &[Fact<'_>]) -> Result<Refund, String> {
    let new = happened.iter().find_map(|fact| match fact {
        Fact::Refund(refund) if refund.version == 1 && refund.payment.as_deref() == payment => Some(refund.id.clone()),
        _ => None,
    });
    let id = new.ok_or("the money had to be returned in the way that it came")?;
    Ok(Refund { id, order: order.to_owned(), payment: payment.map(str::to_owned), version: 1, ..Refund::default() })
}

/// Returns the status of an order whose buyer has all the money back.
fn last_status(order: &Order<'_>) -> Status {
    if order.reached(Status::Shipped).is_some() { Status::Refunded } else { Status::Cancelled }
}

impl<'a> Trade<'a> {
    pub(in crate::model::trade) fn start_refund(
        &self,
        order: &str,
        scope: RefundScope,
        restock: bool,
        happened: &[Fact<'a>],
    ) -> Expected<'a> {
        let (order, known) = self.order(order)?;
        let (shares, left) = (shares(known, scope, Place::MAX)?, known.left(Place::MAX));
        let amount = sum(&shares);
        let payment = known.payment.as_deref().filter(|_| amount > 0);
        let is_last = amount > 0 && amount == sum(&left);
        let mut facts = match known.status() {
            Status::Paid => known.stock_facts(order, Units::Released, if is_last { &left } else { &shares }),
            _ if restock && known.reached(Status::Shipped).is_some() => known.stock_facts("", Units::Received, &shares),
            _ => Vec::new(),
        };
        let to = match (is_last, payment) {
            (false, _) => known.status(),
            (true, Some(_)) => Status::Refunding,
            (true, None) => last_status(known),
        };
        if payment.is_none() && amount > 0 {
            facts.push(Fact::Wallet { account: known.account, how: Money::Refunded, amount, order });
        }
        let status = if payment.is_some() { RefundStatus::Approved } else { RefundStatus::Succeeded };
        let refund = Refund { status, amount, shares, ..new_refund(order, payment, happened)? };
        facts.extend([Fact::moved(order, to), Fact::Refund(refund)]);
        Ok(facts)
    }

    pub(in crate::model::trade) fn retry_refund(&self, refund: &str) -> Expected<'a> {
        let (refund, payment) = self.unpaid_refund(refund)?;
        Ok(vec![Fact::Refund(match refund.status {
            // The provider may still deliver the money, so it must not be sent again.
            RefundStatus::Failed if mock::withholds(&payment) => Refund { status: RefundStatus::Processing, ..refund },
            RefundStatus::Failed => Refund { status: RefundStatus::Approved, retries: refund.retries + 1, ..refund },
            _ => refund,
        })])
    }

    /// Returns the events of the provider's report that a refund has a status.
    pub(super) fn report_refund(&self, refund: &str, status: RefundStatus) -> Expected<'a> {
        let (refund, payment) = self.unpaid_refund(refund)?;
        let mut facts = match (status, mock::pays(&refund, &payment)) {
            (RefundStatus::Succeeded, true) => self.pay_out(&refund, payment)?,
            (RefundStatus::Failed, false) | (RefundStatus::Processing, _) => Vec::new(),
            _ if status == refund.status => Vec::new(),
            _ => return Err(format!("the provider has not reported {status:?}")),
        };
        facts.push(Fact::Refund(Refund { status, ..refund }));
        Ok(facts)
    }

    /// Returns the next versions of a refund that the provider still has to pay, and of its payment.
    fn unpaid_refund(&self, refund: &str) -> Result<(Refund, Payment), String> {
        let refund = self.payments.next_refund(refund)?;
        let payment = refund.payment.as_ref().filter(|_| refund.status != RefundStatus::Succeeded);
        let payment = self.payments.next_payment(payment.ok_or("the refund is paid already")?)?;
        Ok((refund, payment))
    }

    fn pay_out(&self, refund: &Refund, payment: Payment) -> Expected<'a> {
        let (order, known) = self.order(&refund.order)?;
        let refunded = payment.refunded + refund.amount;
        let (status, to) = match refunded == payment.amount {
            true => (PaymentStatus::Refunded, last_status(known)),
            false => (PaymentStatus::PartiallyRefunded, known.status()),
        };
        let step = (!payment.surplus).then(|| Fact::moved(order, to));
        Ok(step.into_iter().chain([Fact::Payment(Payment { status, refunded, ..payment })]).collect())
    }
}
