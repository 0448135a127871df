//! Compares orders with their payments and refunds.

use agora_domain::{
    Money, Order, Uid,
    books::BooksRule,
    document::DocumentId,
    id::PrefixedId,
    ledger::LedgerAccount,
    payments::{Payment, Refund, RefundCause},
};
use agora_storage::Result;

use super::tally::{BooksSum, BooksTally};
use crate::read::ReadView;

pub(super) fn check_order(view: &ReadView, order: &Order, tally: &mut BooksTally) -> Result<()> {
    for source in order.receipt_sources() {
        let payment = view.content::<Payment>(source.payment)?.filter(|payment| payment.order_id == order.id);
        let received = order.receipts().nth(source.receipt as usize).map(|(_, receipt)| receipt.amount);
        let id = DocumentId::<Payment>::from(source.payment);
        tally.compare(BooksRule::PaymentAmount, (&id, order.id), payment.as_ref().and_then(paid_to_order), received);
    }
    for recorded in order.refunds() {
        let refund = view.content::<Refund>(recorded.id)?.filter(|refund| refund.order_id == order.id);
        let returned = Some(Money::new(recorded.amount_minor(), order.total.currency));
        let id = DocumentId::<Refund>::from(recorded.id);
        tally.compare(BooksRule::RefundAmount, (&id, order.id), refund.as_ref().and_then(taken_from_order), returned);
    }
    Ok(())
}

pub(super) fn check_payment(view: &ReadView, id: Uid, payment: &Payment, tally: &mut BooksTally) -> Result<()> {
    tally.result.checked.payments += 1;
    let (name, order) = (DocumentId::<Payment>::from(id), payment.order_id);
    if !view.order(order)?.is_some_and(|order| order.receipt_sources().any(|source| source.payment == id)) {
        tally.compare(BooksRule::PaymentAmount, (&name, order), paid_to_order(payment), None);
    }
    let paid_out_minor = paid_out_minor(view, name, payment)?;
    let money = |minor| Some(Money::new(minor, payment.currency));
    tally.compare(BooksRule::PaymentRefunds, (&name, order), money(payment.refunded_minor), money(paid_out_minor));
    Ok(())
}

/// Returns the sum of the payouts that a payment counts, which includes those that have bounced.
fn paid_out_minor(view: &ReadView, id: DocumentId<Payment>, payment: &Payment) -> Result<i64> {
    let (mut sum_minor, mut counts_surplus) = (0, payment.surplus);
    for refund in view.document_ids::<Refund>(Refund::of_order(payment.order_id), None, false) {
        let Some(refund) = view.content::<Refund>(refund?.uid())? else { continue };
        for payout in refund.payouts.iter().filter(|payout| payout.payment_id == Some(id)) {
            // Any surplus but the payment itself comes from an undone reversal, and was counted before.
            let counts = refund.cause != RefundCause::Surplus || std::mem::take(&mut counts_surplus);
            if counts && refund.status.is_granted() && (payout.has_succeeded() || payout.bounced) {
                sum_minor += payout.amount.minor;
            }
        }
    }
    Ok(sum_minor)
}

pub(super) fn check_refund(view: &ReadView, id: Uid, refund: &Refund, tally: &mut BooksTally) -> Result<()> {
    tally.result.checked.refunds += 1;
    if !view.order(refund.order_id)?.is_some_and(|order| order.refunds().any(|recorded| recorded.id == id)) {
        let name = DocumentId::<Refund>::from(id);
        tally.compare(BooksRule::RefundAmount, (&name, refund.order_id), taken_from_order(refund), None);
    }
    for payout in refund.payouts.iter().filter(|payout| refund.status.is_granted() && !payout.has_succeeded()) {
        let owed = Money::new(payout.amount.minor - payout.debt_minor, payout.amount.currency);
        tally.add_expected(BooksSum::Ledger(LedgerAccount::RefundClearing), owed);
    }
    Ok(())
}

fn paid_to_order(payment: &Payment) -> Option<Money> {
    (payment.status.is_captured() && !payment.surplus).then(|| payment.amount())
}

fn taken_from_order(refund: &Refund) -> Option<Money> {
    (refund.status.is_granted() && refund.cause != RefundCause::Surplus).then_some(refund.amount)
}
