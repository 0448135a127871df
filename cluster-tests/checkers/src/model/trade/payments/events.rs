//! Replays payments and refunds, and adds up what they post to the ledger.
//!
//! Whatever caused the events, an order takes one payment, and no more is refunded than was paid.

use agora_history::{Payment, Refund, RefundStatus};

use crate::model::{Place, Verdict, trade::Trade};

impl Trade<'_> {
    pub fn write_payment(&mut self, payment: &Payment, place: Place) -> Verdict {
        let past = self.payments.attempts.entry(payment.id.clone()).or_default();
        let before = past.now();
        past.set(place, payment.clone());
        let order = self.orders.get_mut(payment.order.as_str()).ok_or("no such order")?;
        if before.is_none() {
            order.attempts.push(payment.id.clone());
        }
        if payment.status.is_captured() && !before.is_some_and(|before| before.status.is_captured()) {
            if !payment.surplus
                && let Some(other) = self.books.change(order, |order| order.payment.replace(payment.id.clone()))
            {
                return Err(format!("the order has also taken {other}"));
            }
            self.post(payment.amount, place);
        }
        if payment.refunded > payment.amount { Err("more is refunded than was paid".to_owned()) } else { Ok(()) }
    }

    pub fn write_refund(&mut self, refund: &Refund, place: Place) -> Verdict {
        let past = self.payments.refunds.entry(refund.id.clone()).or_default();
        let undoes_sale = past.now().is_none() && !refund.shares.is_empty();
        past.set(place, refund.clone());
        // The debt is posted, and later its payment. The capture of a surplus has posted its debt.
        if refund.payment.is_some() && (undoes_sale || refund.status == RefundStatus::Succeeded) {
            self.post(refund.amount, place);
        }
        let order = self.orders.get_mut(refund.order.as_str()).ok_or("no such order")?;
        if undoes_sale {
            self.books.change(order, |order| order.refunded.extend(refund.shares.iter().map(|share| (place, *share))));
        }
        let exceeded = order.left(place).into_iter().find(|rest| rest.quantity < 0 || rest.amount < 0);
        exceeded.map_or(Ok(()), |rest| Err(format!("more is refunded than was paid: it leaves {rest:?}")))
    }
}
