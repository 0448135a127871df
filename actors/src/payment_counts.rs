//! Counts the results of payments, refunds and payouts in the entries that this node applies.

use agora_domain::{
    DocumentEvent,
    agents::Withdrawal,
    document::DocumentBody,
    order::PaymentMethod,
    payments::{Payment, Refund},
};
use serde::Deserialize;

/// The last parts of the event types that are counted.
const PAYMENT_RESULTS: [&str; 5] = ["created", "confirmed", "surplus", "failed", "closed"];
const REFUND_RESULTS: [&str; 4] = ["requested", "rejected", "succeeded", "failed"];

#[derive(Clone, Copy, Debug)]
pub struct PaymentCounts {
    payments: [[u64; PAYMENT_RESULTS.len()]; PaymentMethod::NUMBERS],
    refunds: [u64; REFUND_RESULTS.len()],
    /// Withdrawals that their provider has refused or failed to pay.
    pub payouts_failed: u64,
}

/// The only field of a payment that the apply thread parses.
#[derive(Deserialize)]
struct ProviderField {
    provider: PaymentMethod,
}

/// The field of a failed withdrawal that is set if a person has marked it.
#[derive(Deserialize)]
struct ClosedByField {
    closed_by: Option<String>,
}

impl Default for PaymentCounts {
    fn default() -> Self {
        let payments = [[0; PAYMENT_RESULTS.len()]; PaymentMethod::NUMBERS];
        Self { payments, refunds: Default::default(), payouts_failed: 0 }
    }
}

impl PaymentCounts {
    pub(crate) fn add(&mut self, event: &DocumentEvent) {
        let DocumentEvent::Written { kind, event_type, body, .. } = event else { return };
        let among = |results: &[&str]| results.iter().position(|result| event_type.rsplit('.').next() == Some(result));
        if *kind == Payment::KIND.number
            && let Some(result) = among(&PAYMENT_RESULTS)
            && let Ok(ProviderField { provider }) = serde_json::from_str(body)
        {
            self.payments[provider.number()][result] += 1;
        } else if *kind == Refund::KIND.number
            && let Some(result) = among(&REFUND_RESULTS)
        {
            self.refunds[result] += 1;
        } else if *kind == Withdrawal::KIND.number
            && among(&["failed"]).is_some()
            && let Ok(ClosedByField { closed_by: None }) = serde_json::from_str(body)
        {
            self.payouts_failed += 1;
        }
    }

    /// Returns each result with its number of payments.
    pub fn payments(&self, provider: PaymentMethod) -> impl Iterator<Item = (&'static str, u64)> {
        PAYMENT_RESULTS.into_iter().zip(self.payments[provider.number()])
    }

    /// Returns each result with its number of refunds.
    pub fn refunds(&self) -> impl Iterator<Item = (&'static str, u64)> {
        REFUND_RESULTS.into_iter().zip(self.refunds)
    }
}
