//! Judges responses about payments and refunds, and their state at the end.

use agora_history::{Answer, NodeFinals, Op, Payment, RefundStatus};

use super::{Payments, mock, refunds::shares};
use crate::{
    model::{Place, Verdict, Window, trade::Trade},
    report::Report,
};

impl Payments {
    /// Checks that a response shows the payment or refund of its request as it was at `place`.
    pub fn shown(&self, request: &Op, answer: &Answer, place: Place) -> Verdict {
        let truth = match (request, answer) {
            (Op::StartPayment { order, .. }, Answer::Payment(returned)) if *order == returned.order => {
                self.payment_at(&returned.id, place).map(Answer::Payment)
            }
            (Op::Refund { .. }, Answer::Refund(returned)) if self.refund_at(&returned.id, place - 1).is_none() => {
                self.refund_at(&returned.id, place).map(Answer::Refund)
            }
            _ => self.named_by(request, place),
        };
        if truth.as_ref() == Some(answer) {
            Ok(())
        } else {
            Err(format!("{answer:?} was returned instead of {truth:?}"))
        }
    }

    /// Returns the payment or refund whose id is in a request.
    pub fn named_by(&self, request: &Op, place: Place) -> Option<Answer> {
        match request {
            Op::ClosePayment { payment } | Op::QueryPayment { payment } | Op::ReadPayment { payment } => {
                self.payment_at(payment, place).map(Answer::Payment)
            }
            Op::RetryRefund { refund } | Op::ReadRefund { refund } => self.refund_at(refund, place).map(Answer::Refund),
            _ => None,
        }
    }

    /// Returns whether a request with this response had nothing to change at `place`.
    pub fn is_as_requested(&self, request: &Op, answer: &Answer, place: Place) -> bool {
        match (request, answer) {
            (Op::StartPayment { .. }, Answer::Payment(Payment { id, .. })) => {
                self.payment_at(id, place).is_some_and(|payment| payment.status.is_open())
            }
            (Op::ClosePayment { .. }, Answer::Payment(payment)) => !payment.status.is_open(),
            (Op::QueryPayment { .. }, Answer::Payment(_)) => true,
            (Op::RetryRefund { .. }, Answer::Refund(refund)) => refund.status != RefundStatus::Failed,
            _ => false,
        }
    }

    /// Compares the payments and refunds that a node returned at the end with the state at `place`.
    pub fn at_the_end(&self, returned: &NodeFinals, place: Place, wrong: &mut Vec<String>) {
        if !returned.payments.values().cloned().eq(self.attempts.values().filter_map(|past| past.at(place))) {
            wrong.push("its payments differ from those in the feed".to_owned());
        }
        if !returned.refunds.values().cloned().eq(self.refunds.values().filter_map(|past| past.at(place))) {
            wrong.push("its refunds differ from those in the feed".to_owned());
        }
    }

    /// Reports money that is lost, since no call to the provider is scheduled at the end of a run.
    pub fn sum_up(&self, report: &mut Report) {
        let payments: Vec<Payment> = self.attempts.values().filter_map(|past| past.now()).collect();
        for payment in payments.iter().filter(|payment| mock::collects(payment) && !payment.status.is_captured()) {
            report.find(format!("the provider has collected a payment that is not captured: {payment:?}"), &[], None);
        }
        for refund in self.refunds.values().filter_map(|past| past.now()) {
            if matches!(refund.status, RefundStatus::Approved | RefundStatus::Processing) {
                report.find(format!("a refund has neither succeeded nor failed: {refund:?}"), &[], None);
            }
        }
        report.figure("payments", payments.len() as f64);
        report.figure("late_payments", payments.iter().filter(|payment| payment.late).count() as f64);
        report.figure("surplus_payments", payments.iter().filter(|payment| payment.surplus).count() as f64);
        report.figure("refunds", self.refunds.len() as f64);
    }
}

impl Trade<'_> {
    /// Returns whether a request about a payment or a refund had to get this code at some place.
    pub fn refuses_payment(&self, request: &Op, code: &str, window: Window) -> bool {
        // A refusal has no event, so only the next transaction limits its time.
        let next = self.times_ms.get(self.times_ms.partition_point(|(place, _)| *place <= window.to));
        let latest_ms = next.map_or(i64::MAX, |(_, time_ms)| *time_ms);
        window.any(|place| match (request, self.payments.named_by(request, place)) {
            (Op::Refund { order, scope, .. }, _) => {
                self.order(order).is_ok_and(|(_, known)| shares(known, *scope, place) == Err(code))
            }
            _ if code != "INVALID_TRANSITION" => false,
            (Op::StartPayment { order, .. }, _) => self
                .order(order)
                .is_ok_and(|(_, known)| !known.status_at(place).is_unpaid() || known.expire_ms <= latest_ms),
            (Op::ClosePayment { .. }, Some(Answer::Payment(payment))) => payment.status.is_captured(),
            (Op::RetryRefund { .. }, Some(Answer::Refund(refund))) => refund.status == RefundStatus::Succeeded,
            _ => false,
        })
    }
}
