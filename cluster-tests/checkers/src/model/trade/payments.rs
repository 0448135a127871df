//! Payments through the mock provider, and refunds.
//!
//! The model knows from the [amount](mock) what the provider collects and pays back, but not when
//! its reports arrive. So a change of a payment or a refund stands for a report: the provider must
//! have been able to send it, and all other events must follow from it.

mod attempts;
mod events;
mod mock;
mod refunds;
mod reports;
mod responses;

use std::collections::BTreeMap;

use agora_history::{Payment, Refund};

use super::facts::Fact;
use crate::model::{Past, Place};

/// The events that something must cause, or the reason why it was impossible.
type Expected<'a> = Result<Vec<Fact<'a>>, String>;

#[derive(Debug, Default)]
pub(super) struct Payments {
    attempts: BTreeMap<String, Past<Payment>>,
    refunds: BTreeMap<String, Past<Refund>>,
}

impl Payments {
    fn payment_at(&self, id: &str, place: Place) -> Option<Payment> {
        self.attempts.get(id)?.at(place)
    }

    fn refund_at(&self, id: &str, place: Place) -> Option<Refund> {
        self.refunds.get(id)?.at(place)
    }

    /// Returns a payment as it is now, with the version of its next change.
    fn next_payment(&self, id: &str) -> Result<Payment, String> {
        let payment = self.payment_at(id, Place::MAX).ok_or("there is no such payment")?;
        Ok(Payment { version: payment.version + 1, ..payment })
    }

    /// Returns a refund as it is now, with the version of its next change.
    fn next_refund(&self, id: &str) -> Result<Refund, String> {
        let refund = self.refund_at(id, Place::MAX).ok_or("there is no such refund")?;
        Ok(Refund { version: refund.version + 1, ..refund })
    }
}
