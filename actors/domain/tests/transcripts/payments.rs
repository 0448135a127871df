//! An attempt to pay, under reports that arrive in any order.

use agora_domain::{
    AccountId, Currency, Money, OrderId, Uid,
    document::DocumentBody,
    order::PaymentMethod,
    payments::{NewPayment, Payer, Payment, PaymentAction, PaymentCall, PaymentReport, PaymentScene},
    time::Timestamp,
};

const CLOSE: PaymentAction = PaymentAction::Close { now_ms: 0 };

fn attempt_after(actions: impl IntoIterator<Item = PaymentAction>) -> Payment {
    let request = NewPayment {
        order: OrderId(Uid(1)),
        provider: PaymentMethod::Stripe,
        scene: PaymentScene::Card,
        payer: Payer::default(),
        return_url: None,
        expected_total: None,
        instalment: None,
    };
    let created =
        Payment::new(request, AccountId(Uid(2)), None, Money::new(900, Currency::CNY), Timestamp::from_s(900), 0);
    actions.into_iter().fold(created, |payment, action| payment.perform(action).unwrap().0)
}

fn report(report: PaymentReport, now_ms: i64) -> PaymentAction {
    PaymentAction::Report { id: Uid(3).into(), report, now_ms }
}

fn opened() -> PaymentAction {
    report(PaymentReport::Opened { action: None, provider_ref: Some("pi_1".into()) }, 0)
}

fn capture() -> PaymentAction {
    PaymentAction::Capture { transaction_id: "pi_1".into(), paid_at: Timestamp::from_s(1), late: false, surplus: false }
}

#[test]
fn no_sequence_of_actions_reopens_an_attempt_forgets_an_open_one_or_undoes_a_capture() {
    let actions = [
        opened(),
        capture(),
        CLOSE,
        PaymentAction::CallNow { now_ms: 0 },
        report(PaymentReport::StillOpen, 0),
        report(PaymentReport::NotClosed, 0),
        report(PaymentReport::Closed, 0),
        report(PaymentReport::Failed { reason: "declined".into() }, 0),
        report(PaymentReport::CallFailed { error: "busy".into() }, 0),
    ];
    let (mut seen, mut pending) = (Vec::new(), vec![attempt_after([])]);
    while let Some(before) = pending.pop() {
        for action in &actions {
            let (after, verb) = before.clone().perform(action.clone()).unwrap();
            assert!(Payment::KIND.event_verbs.contains(&verb));
            assert_eq!(after.status.is_captured(), before.status.is_captured() || *action == capture());
            assert!(!before.status.is_captured() || after == before, "{action:?} changes {before:?}");
            assert!(!after.status.is_open() || (before.status.is_open() && !after.calls.is_idle()), "{after:?}");
            if !seen.contains(&after) {
                seen.push(after.clone());
                pending.push(after);
            }
        }
    }
}

#[test]
fn an_attempt_that_the_provider_creates_after_its_closing_is_closed_again() {
    let payment = attempt_after([CLOSE, report(PaymentReport::Closed, 0), opened()]);
    assert_eq!((payment.next_call(), payment.provider_ref.as_deref()), (PaymentCall::Close, Some("pi_1")));
    assert!(payment.due().is_some());
}

#[test]
fn an_attempt_that_stays_open_for_days_is_a_dead_letter_until_staff_close_it_again() {
    let overdue = attempt_after([opened(), CLOSE, report(PaymentReport::NotClosed, 2 * 24 * 60 * 60 * 1_000)]);
    assert!(overdue.calls.is_dead());
    assert!(overdue.perform(CLOSE).unwrap().0.calls.is_idle());
}

#[test]
fn the_late_result_of_a_query_does_not_postpone_the_closing() {
    assert_eq!(attempt_after([opened(), CLOSE, report(PaymentReport::StillOpen, 1)]), attempt_after([opened(), CLOSE]));
}

#[test]
fn refunds_of_a_payment_never_exceed_its_capture() {
    let refund = |amount_minor| PaymentAction::Refunded { amount_minor };
    assert!(attempt_after([]).perform(refund(1)).is_err());
    let refusal = attempt_after([capture(), refund(899)]).perform(refund(2)).unwrap_err();
    assert_eq!(refusal.detail, "the refund exceeds the payment: requested 2, refundable 1");
}
