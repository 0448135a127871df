//! The documented behaviour of the mock provider, which the last two digits of a payment select.

use agora_history::{Payment, Refund};

pub(super) fn declines(payment: &Payment) -> bool {
    payment.amount % 100 == 1
}

/// Returns whether it collects the right amount in the right currency.
pub(super) fn collects(payment: &Payment) -> bool {
    !matches!(payment.amount % 100, 1 | 7 | 8)
}

/// Returns whether it keeps the money of a refund without delivering it.
pub(super) fn withholds(payment: &Payment) -> bool {
    payment.amount % 100 == 11
}

pub(super) fn pays(refund: &Refund, payment: &Payment) -> bool {
    !withholds(payment) && (payment.amount % 100 != 10 || refund.retries > 0)
}
