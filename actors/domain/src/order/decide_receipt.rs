//! The rules by which staff record cash and transfers: each counts once, and with its own amount.

use serde_json::json;

use super::{
    decision::{NO_CHANGE, OrderDecision, not_allowed},
    event::OrderEvent,
    parts::Part,
    payment::{PaymentMethod, PaymentReceipt, PaymentRequest},
    state::Order,
    status::{Cause, OrderStatus},
};
use crate::{
    document::{CodedRefusal, RefusalCode},
    id::OrderId,
    json_text::money_object,
    money::Money,
    typed::plain_code,
};

/// Maximum number of partial receipts of one order: one for each of its parcels.
const PARTIAL_RECEIPTS_MAX: usize = 50;
/// Time after a deposit from the wallet in which the same request counts as its repetition, in
/// milliseconds.
const REPEATED_DEPOSIT_MS: i64 = 60_000;

fn plain(reference: &str) -> String {
    reference.split_whitespace().collect::<String>().to_lowercase()
}

impl PaymentRequest {
    /// Returns the name that identifies cash or a transfer among those of all orders, if it has a reference.
    pub fn claim_name(&self) -> Option<String> {
        let reference = plain(&plain_code(&self.reference)).replace('-', "");
        (self.method.is_manual() && !reference.is_empty()).then(|| format!("{}:{reference}", self.method.as_str()))
    }

    pub fn reference_taken(other: OrderId) -> CodedRefusal {
        let number = other.number();
        let detail = format!("order {number} has a payment with this reference: if it pays both, send shared: true");
        CodedRefusal::new(RefusalCode::DuplicateExternalId, detail, &json!({"other_order_no": number}))
    }
}

/// Returns the amounts that the order has received with the method and the reference of a request.
fn recorded<'a>(order: &'a Order, request: &'a PaymentRequest) -> impl Iterator<Item = Money> + 'a {
    let same = order
        .receipts()
        .filter(move |(step, paid)| paid.method == request.method && plain(&step.note) == plain(&request.reference));
    same.map(|(_, paid)| paid.amount)
}

/// Whether a request that names no instalment is for money that the order has received already.
pub(super) fn is_repeated(order: &Order, request: &PaymentRequest, now_ms: i64) -> bool {
    // If the balance can be paid at once, a second click must not pay it.
    let is_recent_deposit = || {
        order.receipts().any(|(step, paid)| {
            paid.method == request.method
                && step.status == OrderStatus::AwaitingBalance
                && now_ms.saturating_sub(step.at_ms) < REPEATED_DEPOSIT_MS
        })
    };
    match request.method {
        _ if request.instalment.is_some() || order.status().is_cancelled() => false,
        PaymentMethod::Balance => is_recent_deposit(),
        method => method.is_manual() && recorded(order, request).next().is_some(),
    }
}

/// Decides a receipt whose amount is stated. `whole` decides the payment of all that is due.
pub(super) fn receive_amount(
    order: &Order,
    request: &PaymentRequest,
    amount: Money,
    whole: impl FnOnce() -> OrderDecision,
) -> OrderDecision {
    let is_named = request.instalment.is_some() && request.instalment == order.instalment_due() && !order.is_paid();
    if !is_named && !order.status().is_cancelled() {
        if recorded(order, request).any(|earlier| earlier == amount) {
            return NO_CHANGE;
        }
        if let Some(earlier) = recorded(order, request).next().filter(|_| !request.reference.trim().is_empty()) {
            let reason = format!("has received {earlier} with this reference: check the amount, or send another one");
            return Err(not_allowed(order, &reason));
        }
    }
    let before_expiry = order.before_expiry();
    let Some(due) = before_expiry.as_ref().unwrap_or(order).amount_due() else {
        return Err(not_allowed(order, "has nothing to pay: return this money to the buyer"));
    };
    if amount == due {
        return whole();
    }
    let advice = if amount.currency != due.currency {
        "send the amount in the currency of the order"
    } else if amount.minor > due.minor {
        "record what is due, and return the rest to the buyer"
    } else if order.presale().is_some() {
        "the deposit and the balance of a presale are each recorded in full"
    } else if before_expiry.is_some() {
        "the order has expired, and only the whole amount revives it"
    } else {
        return receive_part(order, request, amount);
    };
    let details = json!({"amount": money_object::value(amount), "amount_due": money_object::value(due)});
    let detail = format!("{amount} has arrived, and {due} is due: {advice}");
    Err(CodedRefusal::new(RefusalCode::PriceChanged, detail, &details).into())
}

pub(super) fn receive_part(order: &Order, request: &PaymentRequest, amount: Money) -> OrderDecision {
    order.check_total(request.expected_total)?;
    if order.receipts().count() >= PARTIAL_RECEIPTS_MAX {
        return Err(CodedRefusal::limit("the partial receipts of the order", PARTIAL_RECEIPTS_MAX).into());
    }
    // The open attempts are for another amount.
    let to = if order.status() == OrderStatus::Paying { OrderStatus::Created } else { order.status() };
    let parts = vec![Part::PartialReceipt(PaymentReceipt { method: request.method, amount })];
    Ok(vec![OrderEvent::step(order.status(), to, Cause::Request, request.reference.clone(), parts)])
}

impl Order {
    /// Checks the total that a client has seen, which may be the one before the reductions.
    ///
    /// # Errors
    /// It is neither.
    pub fn check_total(&self, expected: Option<Money>) -> Result<(), CodedRefusal> {
        let other = expected.filter(|expected| *expected != self.total && *expected != self.payable());
        other.map_or(Ok(()), |expected| Err(CodedRefusal::price_changed(expected, self.payable())))
    }

    /// Apply calls this, so it must keep accepting exactly the same steps.
    pub(super) fn can_receive_part(&self, receipt: PaymentReceipt, to: OrderStatus) -> bool {
        let is_part =
            |due: Money| due.currency == receipt.amount.currency && (1..due.minor).contains(&receipt.amount.minor);
        self.amount_due().is_some_and(is_part)
            && (self.presale().is_none() || receipt.method == PaymentMethod::GiftCard)
            && (to == self.status() || to == OrderStatus::Created)
    }
}
