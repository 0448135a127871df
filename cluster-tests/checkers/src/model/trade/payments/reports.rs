//! Finds the provider's reports in events that no request caused.
//!
//! The feed does not separate transactions without a request, so the events of one order in an entry
//! may belong to several reports and its expiry. These never change the same object.

use agora_history::{Payment, PaymentStatus};

use super::{Expected, mock};
use crate::model::trade::{Trade, facts::Fact};

impl<'a> Trade<'a> {
    /// Adds the events that the reports in `happened` must cause to those that are `expected` already.
    pub(in crate::model::trade) fn with_reports(
        &self,
        mut expected: Vec<Fact<'a>>,
        happened: &[Fact<'a>],
    ) -> Expected<'a> {
        let mut payments = Vec::new();
        for fact in happened {
            match fact {
                Fact::Refund(refund) if refund.version > 1 => {
                    expected.extend(self.report_refund(&refund.id, refund.status)?)
                }
                Fact::Payment(payment) => payments.push(payment),
                _ => {}
            }
        }
        // A capture explains why other attempts are closed.
        payments.sort_by_key(|payment| !payment.status.is_captured());
        for payment in payments {
            if !expected.iter().any(|fact| matches!(fact, Fact::Payment(known) if known.id == payment.id)) {
                expected.extend(self.report_payment(payment, happened)?);
            }
        }
        Ok(expected)
    }

    fn report_payment(&self, reported: &Payment, happened: &[Fact<'a>]) -> Expected<'a> {
        use PaymentStatus::{Captured, Closed, Created, Failed, Pending};
        let before = self.payments.next_payment(&reported.id)?;
        let expire_ms = self.order(&before.order)?.1.expire_ms;
        let is_overdue = self.times_ms.last().is_some_and(|(_, now_ms)| *now_ms >= expire_ms);
        match (before.status, reported.status) {
            (from, to) if from == to || from.is_captured() => self.reschedule(&before.id),
            (_, Captured) => self.capture(reported, happened),
            (Created, Pending) => Ok(vec![Fact::Payment(Payment { status: Pending, ..before })]),
            (_, Failed) if mock::declines(&before) => self.end_attempt(&before.id, Failed),
            // A query may find that the time to pay is over before the order's timer does.
            (_, Closed) if is_overdue => self.end_attempt(&before.id, Closed),
            (_, to) => Err(format!("the provider has not reported {to:?}")),
        }
    }
}
