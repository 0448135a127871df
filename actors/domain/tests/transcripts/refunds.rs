//! Refunds whose providers report late, twice, out of order, or contradict themselves.

use agora_domain::{
    AccountId, Currency, Money, Order, OrderId, Uid,
    calls::FAILURES_MAX,
    document::DocumentBody,
    order::{OrderPayout, OrderRefund, PaymentMethod, RefundShares},
    payments::{ManualPayout, Refund, RefundAction, RefundReport},
};

use PaymentMethod::{Balance, BankTransfer, Stripe, Wechat};

const ID: Uid = Uid(9);

/// Returns an approved refund with one payout for each method.
fn refund(methods: &[PaymentMethod]) -> Refund {
    let amount = Money::new(100, Currency::CNY);
    let order = Order {
        id: OrderId(Uid(1)),
        account: AccountId(Uid(2)),
        lines: [].into(),
        total: amount,
        held: false,
        expire_ms: 0,
        note: String::new(),
        steps: Vec::new(),
        parts: Vec::new(),
    };
    let payouts = methods.iter().map(|&method| OrderPayout { receipt: 0, payment: Some(Uid(3)), method, amount });
    let planned =
        OrderRefund { id: ID, shares: RefundShares::default(), payouts: payouts.collect(), units: Vec::new() };
    Refund::of_cancellation(&order, &planned, "", Vec::new(), 0)
}

/// Reads a verb, optionally followed by the end of a `refund_no`.
fn action(words: &str, now_ms: i64) -> RefundAction {
    let mut words = words.split_whitespace();
    let (verb, refund_no) = (words.next().unwrap(), words.next().map(|end| format!("{ID}{end}")));
    let report = match verb {
        "retry" => return RefundAction::Retry { now_ms },
        "redeliver" => return RefundAction::Redeliver { now_ms },
        "confirm" => {
            return RefundAction::Confirm {
                payout: ManualPayout { refund_no, ..ManualPayout::default() },
                marks_method: false,
                now_ms,
            };
        }
        "processing" => RefundReport::Processing { provider_ref: None },
        "succeeded" => RefundReport::Succeeded { provider_ref: None, at_ms: now_ms },
        "failed" => RefundReport::Failed { reason: "no funds".into() },
        "refused" => RefundReport::Refused { reason: "no funds".into() },
        "unsettled" => RefundReport::Unsettled { error: "stored error".into() },
        "abnormal" => RefundReport::Abnormal { reason: "card closed".into() },
        "timeout" => RefundReport::CallFailed { error: "no response".into() },
        other => panic!("unknown verb {other}"),
    };
    RefundAction::Report { refund_no: refund_no.unwrap(), report, now_ms }
}

fn describe(refund: &Refund) -> String {
    let call = match refund.next_call().filter(|_| refund.due().is_some()) {
        Some((call, payout)) => format!("; {call:?} {}", payout.refund_no.replace(&ID.to_string(), "")),
        None if refund.calls.is_dead() => "; dead letter".into(),
        None => String::new(),
    };
    format!("{:?}{call}", refund.status)
}

#[track_caller]
fn check(mut refund: Refund, transcript: &str) {
    for line in transcript.lines() {
        let (words, expected) = line.split_once(" => ").unwrap();
        let result = match refund.clone().perform(action(words, 0)) {
            Err(refusal) => refusal.code,
            Ok((after, _)) if after == refund => "no change".into(),
            Ok((after, _)) => {
                refund = after;
                describe(&refund)
            }
        };
        assert_eq!(result, expected, "{line}");
    }
}

#[test]
fn only_a_definite_failure_gives_a_payout_a_new_number() {
    check(
        refund(&[Wechat]),
        "timeout P0R0    => Approved; Create P0R0
         confirm         => INVALID_TRANSITION
         retry           => Approved; Create P0R0
         abnormal P0R0   => Failed
         processing P0R0 => no change
         retry           => Processing; Query P0R0
         failed P0R0     => Failed
         succeeded P0R1  => NOT_FOUND
         retry           => Approved; Create P0R1
         failed P0R0     => no change
         timeout P0R0    => no change
         succeeded P0R1  => Succeeded
         processing P0R1 => no change
         succeeded P0R1  => no change
         retry           => INVALID_TRANSITION",
    );
}

#[test]
fn a_payout_keeps_its_number_until_the_provider_has_given_it_up() {
    check(
        refund(&[Wechat]),
        "refused P0R0    => Failed
         retry           => Approved; Create P0R0
         unsettled P0R0  => Approved; dead letter
         unsettled P0R0  => no change
         retry           => Approved; Create P0R0
         processing P0R0 => Processing; Query P0R0
         refused P0R0    => no change
         failed P0R0     => Failed
         retry           => Approved; Create P0R2
         succeeded P0R2  => Succeeded
         refused P0R2    => no change",
    );
}

#[test]
fn a_payout_that_waits_for_staff_does_not_delay_the_others() {
    check(
        refund(&[BankTransfer, Stripe, Wechat, Balance]),
        "failed P1R0    => Failed; Create P2R0
         succeeded P2R0 => Failed
         confirm        => INVALID_TRANSITION
         confirm P1R0   => Approved
         confirm P1R0   => no change
         confirm        => Succeeded
         confirm        => no change",
    );
}

#[test]
fn a_failure_is_final_whichever_report_arrives_first() {
    check(
        refund(&[Stripe]),
        "succeeded P0R0 => Succeeded
         failed P0R0    => Failed
         succeeded P0R0 => no change
         retry          => Approved; Create P0R1
         failed P0R1    => Failed
         succeeded P0R1 => Failed; dead letter
         retry          => Approved; Create P0R2",
    );
}

#[test]
fn a_payout_that_may_be_paid_twice_is_a_dead_letter_until_a_person_acts() {
    check(
        refund(&[Wechat]),
        "failed P0R0     => Failed
         retry           => Approved; Create P0R1
         succeeded P0R0  => Approved; dead letter
         redeliver       => INVALID_TRANSITION
         processing P0R1 => Processing; dead letter
         processing P0R1 => no change
         succeeded P0R1  => Succeeded; dead letter
         redeliver       => Succeeded
         succeeded P0R0  => no change",
    );
    check(
        refund(&[Wechat]),
        "abnormal P0R0  => Failed
         confirm        => Succeeded
         failed P0R0    => no change
         succeeded P0R0 => Succeeded; dead letter",
    );
}

#[test]
fn a_retry_does_not_displace_a_payout_that_the_provider_may_have_received() {
    check(
        refund(&[Wechat, Stripe]),
        "failed P0R0    => Failed; Create P1R0
         timeout P1R0   => Failed; Create P1R0
         retry          => Approved; Create P1R0
         succeeded P1R0 => Approved; Create P0R1",
    );
}

#[test]
fn calls_queries_and_retries_are_bounded() {
    let after = |refund: Refund, words: &str, now_ms| refund.perform(action(words, now_ms)).unwrap().0;
    let unreachable = (0..FAILURES_MAX).fold(refund(&[Wechat]), |refund, _| after(refund, "timeout P0R0", 0));
    assert_eq!(describe(&unreachable), "Approved; dead letter");
    check(unreachable.clone(), "redeliver => Approved; Create P0R0");
    check(
        unreachable,
        "confirm      => INVALID_TRANSITION
         confirm P0R0 => Succeeded",
    );

    let query = |refund: &Refund| Some(after(refund.clone(), "processing P0R0", refund.due()?.at_ms));
    let slow = std::iter::successors(Some(refund(&[Wechat])), query).take(1_000).last().unwrap();
    assert_eq!(describe(&slow), "Processing; dead letter");
    check(slow, "succeeded P0R0 => Succeeded");

    let fail = |refund, retries| after(after(refund, "retry", 0), &format!("failed P0R{retries}"), 0);
    check(
        (0..=20).fold(refund(&[Wechat]), fail),
        "retry   => LIMIT_EXCEEDED
         confirm => Succeeded",
    );
}
