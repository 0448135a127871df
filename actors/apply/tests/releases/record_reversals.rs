//! The part of the recorded history in which money moves at the provider: a direct debit with test
//! keys that is disputed, and an expired order that is cancelled.

use agora_domain::{
    Change, OrderEvent, OrderStatus, Uid,
    ledger::{self, LedgerAccount},
    order::{Cause, OpenAttempt, Part, PaymentMethod, ReversalMark},
    shop::Rounding,
    transaction::Outcome,
};

use super::{
    record::{Recorder, cny, transaction},
    record_payments::{PAYMENT, paid},
    record_selling::{bill, place, step},
};

pub fn record(shop: &mut Recorder) {
    use OrderStatus::{Cancelled, OnHold, Paid, Paying};
    let id = place(shop, 70, vec![bill(Rounding::HalfEven, None)]);
    step(shop, id, Paying, &[Part::AttemptOpened(OpenAttempt { payment: PAYMENT, method: PaymentMethod::Stripe })]);
    step(shop, id, Paying, &[Part::InTransit(PAYMENT), Part::TransferGrace(1_000)]);
    step(shop, id, Paid, &[paid(false).as_slice(), &[Part::TestPayment(PAYMENT)]].concat());
    step(
        shop,
        id,
        OnHold,
        &[Part::Reversal(ReversalMark { reversal: Uid(71), payment: PAYMENT, blocks_refunds: true })],
    );
    let lost = ledger::transfer(LedgerAccount::Chargebacks, LedgerAccount::DisputedFunds, cny(7));
    shop.commit([transaction(Vec::new(), lost.into(), Outcome::None)]);

    let id = place(shop, 72, vec![bill(Rounding::HalfEven, None)]);
    let expiry = OrderEvent::Moved { to: Cancelled, cause: Cause::Expired, note: String::new() };
    shop.commit([transaction(vec![Change::Order(id, expiry)], Vec::new(), Outcome::None)]);
    step(shop, id, Cancelled, &[Part::RevivalEnded]);
}
