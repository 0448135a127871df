//! Stripe's disputes and refunds as reports of reversals.

use agora_domain::{
    Money,
    payments::{ReversalReport, ReversalStatus},
};
use serde::Deserialize;
use serde_json::Value;

use super::amounts::from_stripe_amount;

/// The fields that refunds and disputes share, and those of a dispute.
#[derive(Deserialize)]
pub struct StripeReversal {
    id: String,
    object: String,
    status: String,
    pub amount: i64,
    pub currency: String,
    created: u32,
    reason: Option<String>,
    /// `None` for a charge that was made without an intent, and so not by the shop.
    pub payment_intent: Option<String>,
    #[serde(default)]
    evidence_details: Value,
    #[serde(default)]
    metadata: Value,
    /// The withdrawal of the disputed amount, and its return.
    #[serde(default)]
    balance_transactions: Vec<Value>,
}

impl StripeReversal {
    pub fn is(object: &Value) -> bool {
        object["object"] == "dispute" || object["object"] == "refund"
    }

    pub fn report(self, amount: Money) -> ReversalReport {
        let time_ms = |at_s: &Value| at_s.as_i64().filter(|at_s| *at_s > 0).map(|at_s| at_s.saturating_mul(1000));
        let moved_ms = |sign| time_ms(&moved(&self.balance_transactions, sign)?["created"]);
        let status = match (self.object.as_str(), self.status.as_str()) {
            ("refund", "failed" | "canceled") => ReversalStatus::Failed,
            // A pending refund has left the balance already.
            ("refund", _) => ReversalStatus::Refunded,
            (_, "needs_response" | "under_review") => ReversalStatus::Open,
            (_, "lost") => ReversalStatus::Lost,
            (_, "won") => ReversalStatus::Won,
            (_, "warning_closed") => ReversalStatus::Dismissed,
            // These end a dispute without saying who has the money. Its balance transactions do.
            (_, "prevented" | "charge_refunded") => match (moved_ms(-1), moved_ms(1)) {
                (None, _) => ReversalStatus::Dismissed,
                (Some(_), None) => ReversalStatus::Lost,
                (Some(_), Some(_)) => ReversalStatus::Won,
            },
            // An unknown status moves no money, and a person checks it.
            _ => ReversalStatus::Inquiry,
        };
        // Fees are in the currency of the account, which can be another one.
        let in_currency = self.balance_transactions.iter().filter(|moved| moved["currency"] == self.currency.as_str());
        let fee = in_currency.filter_map(|moved| moved["fee"].as_i64()).reduce(i64::saturating_add);
        ReversalReport {
            fee_minor: fee.and_then(|fee| from_stripe_amount(fee, &self.currency)).map(|fee| fee.minor),
            withdrawn_ms: moved_ms(-1).or(Some(i64::from(self.created) * 1000)),
            returned_ms: moved_ms(1),
            won_minor: won_part(amount.minor, &self.balance_transactions).unwrap_or(0),
            respond_by_ms: time_ms(&self.evidence_details["due_by"]),
            refund_no: self.metadata["refund_no"].as_str().filter(|_| self.object == "refund").map(str::to_owned),
            reason: self.reason.unwrap_or_default(),
            ..ReversalReport::new(self.id, status, Some(amount))
        }
    }
}

/// Returns the withdrawal (-1) or the return (1) among the balance transactions of a dispute.
fn moved(transactions: &[Value], sign: i64) -> Option<&Value> {
    transactions.iter().find(|moved| moved["amount"].as_i64().is_some_and(|minor| minor.signum() == sign))
}

/// Returns the part of a disputed amount that has come back. Its transactions are in the currency
/// of the account, which can be another one.
pub fn won_part(amount: i64, transactions: &[Value]) -> Option<i64> {
    let minor = |sign| moved(transactions, sign)?["amount"].as_i64().map(i128::from);
    (i128::from(amount) * minor(1)? / -minor(-1)?).try_into().ok()
}
