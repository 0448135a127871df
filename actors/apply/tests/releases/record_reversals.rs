//! The part of the recorded history in which money moves at the provider: a direct debit with test
//! keys that is disputed, and an expired order that is cancelled.

use std::sync::Arc;

use agora_domain::{
    Change, OrderEvent, OrderStatus, Uid,
    ledger::{self, LedgerAccount},
    order::{
        Cause, LineShare, OpenAttempt, OrderPayout, OrderRefund, PaidOut, Part, PaymentMethod, RefundShares,
        ReversalMark, Share,
    },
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
    let line = LineShare { line_id: 1, quantity: 0, share: Share { amount_minor: 7, tax_minor: 0 } };
    let refund = Arc::new(OrderRefund {
        id: Uid(73),
        shares: RefundShares { lines: vec![line], ..RefundShares::default() },
        payouts: vec![OrderPayout {
            receipt: 0,
            payment: Some(PAYMENT),
            method: PaymentMethod::Stripe,
            amount: cny(7),
        }],
        units: Vec::new(),
    });
    step(shop, id, OnHold, &[Part::Refund(Arc::clone(&refund))]);
    step(shop, id, OnHold, &[Part::PaidOut(PaidOut { refund: refund.id, payout: 0, by: PaymentMethod::Stripe })]);
    step(shop, id, OnHold, &[Part::RefundUndone(refund)]);

    let id = place(shop, 72, vec![bill(Rounding::HalfEven, None)]);
    let expiry = OrderEvent::Moved { to: Cancelled, cause: Cause::Expired, note: String::new() };
    shop.commit([transaction(vec![Change::Order(id, expiry)], Vec::new(), Outcome::None)]);
    step(shop, id, Cancelled, &[Part::RevivalEnded]);
}
