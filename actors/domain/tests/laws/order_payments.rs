//! Orders with attempts, captures and refunds in any sequence: money counts once, and the books
//! follow every step.

use std::sync::Arc;

use agora_domain::{
    At, Entity, Order, OrderCommand, OrderEvent, OrderStatus, Uid,
    order::{
        ATTEMPTS_MAX, CapturedPayment, Cause, Instalment, OrderRefund, PaidOut, Part,
        PaymentMethod::{self, Alipay, Balance, Mock, Wechat},
        REFUNDS_MAX, RefundOrder, RefundScope,
    },
    pricing::MissedBalance,
};
use proptest::{collection::vec, option, prelude::*, sample::select};

use super::{
    order::{pay, ship},
    order_books::{Books, cny, presale},
    subject::Subject,
};

const EXPIRE: OrderCommand = OrderCommand::Expire { now_ms: i64::MAX };

fn open(payment: u128, method: PaymentMethod) -> OrderCommand {
    OrderCommand::OpenAttempt { payment: Uid(payment), request: method.into(), now_ms: 0, levels: Default::default() }
}

fn capture(payment: u128, method: PaymentMethod, minor: i64, instalment: Option<Instalment>) -> OrderCommand {
    let captured = CapturedPayment { payment: Uid(payment), method, amount: cny(minor), instalment, is_test: false };
    OrderCommand::Capture { captured, now_ms: 0, levels: Default::default() }
}

fn refund(id: u128, scope: RefundScope, to_wallet: bool, approval_above_minor: Option<i64>) -> OrderCommand {
    let to = to_wallet.then_some(PaymentMethod::Balance);
    let request = RefundOrder { id: Uid(id), scope, to, restock: true, reason: String::new(), hold: None };
    OrderCommand::Refund { request: Box::new(request), policies: Default::default(), approval_above_minor }
}

fn goodwill(id: u128, minor: i64) -> OrderCommand {
    refund(id, RefundScope::Amount(cny(minor)), false, None)
}

fn pay_out(refund: u128, payout: u32, by: PaymentMethod) -> OrderCommand {
    OrderCommand::PayOut(PaidOut { refund: Uid(refund), payout, by })
}

fn cancel() -> OrderCommand {
    OrderCommand::Cancel { reason: String::new() }
}

fn command() -> impl Strategy<Value = OrderCommand> {
    let (id, method) = (|| 0..4_u128, || select(&PaymentMethod::ALL[..]));
    let scope = prop_oneof![
        (1..120_i64).prop_map(|minor| RefundScope::Amount(cny(minor))),
        (0..3_u32, any::<bool>())
            .prop_map(|(units, shipping)| RefundScope::Units { lines: vec![(1, units)], shipping }),
        Just(RefundScope::Rest),
    ];
    prop_oneof![
        6 => Order::action(),
        1 => Just(EXPIRE),
        2 => (id(), method()).prop_map(|(id, method)| open(id, method)),
        1 => id().prop_map(|id| OrderCommand::EndAttempt { payment: Uid(id) }),
        3 => (id(), select(vec![Mock, Wechat])).prop_map(|(id, method)| capture(id, method, 0, None)),
        4 => (id(), scope, any::<bool>(), option::of(Just(100))).prop_map(|(id, scope, to_wallet, limit)| refund(id, scope, to_wallet, limit)),
        1 => id().prop_map(|id| OrderCommand::RejectRefund { refund: Uid(id) }),
        4 => (id(), 0..2_u32, method()).prop_map(|(id, payout, by)| pay_out(id, payout, by)),
    ]
}

/// Runs commands, each with the status after it, or "-" if it must not change the order.
#[track_caller]
fn check(books: &mut Books, steps: &[(OrderCommand, &str)]) {
    for (command, expected) in steps {
        let status = if books.run(command.clone()) { books.order.status().as_str() } else { "-" };
        assert_eq!(status, *expected, "{command:?}");
    }
}

#[test]
fn payments_and_refunds_count_once_in_any_sequence() {
    super::holds(&(presale(), any::<bool>(), 1..4_u32, vec(command(), 0..50)), |(presale, held, units, commands)| {
        let mut books = Books::new(presale, held);
        books.edit(units, presale);
        for mut command in commands {
            if let OrderCommand::Capture { captured, .. } = &mut command {
                let unpaid = books.order.before_expiry().unwrap_or_else(|| books.order.clone());
                captured.amount = unpaid.amount_due().unwrap_or(unpaid.total);
                captured.instalment = unpaid.instalment_due();
            }
            let may_continue = matches!(command, OrderCommand::Pay { .. } | OrderCommand::ProcessDue { .. });
            if books.run(command.clone()) && !may_continue {
                assert_eq!(Order::decide(Some(&books.order), &command).unwrap_or_default(), [], "{command:?}");
            }
        }
        books.finish();
        Ok(())
    });
}

#[test]
fn an_order_takes_only_the_first_of_its_payments() {
    check(
        &mut Books::new(None, true),
        &[
            (pay(Wechat), "-"),
            (open(1, Wechat), "PAYING"),
            (open(2, Alipay), "PAYING"),
            (OrderCommand::EndAttempt { payment: Uid(1) }, "PAYING"),
            (OrderCommand::EndAttempt { payment: Uid(2) }, "CREATED"),
            (capture(1, Wechat, 149, None), "-"),
            (capture(2, Alipay, 150, None), "PAID"),
            (capture(1, Wechat, 150, None), "-"),
            (cancel(), "REFUNDING"),
        ],
    );
}

#[test]
fn a_late_payment_revives_only_an_expired_order() {
    let late = |id| capture(id, Wechat, 150, None);
    check(&mut Books::new(None, false), &[(cancel(), "CANCELLED"), (late(1), "-")]);
    check(
        &mut Books::new(None, true),
        &[
            (open(1, Wechat), "PAYING"),
            (EXPIRE, "CANCELLED"),
            (pay(Balance), "-"),
            (late(1), "PAID"),
            (refund(1, RefundScope::Rest, true, None), "CANCELLED"),
            (late(2), "-"),
        ],
    );
}

#[test]
fn a_second_deposit_is_no_balance_and_the_balance_is_refunded_first() {
    let mut books = Books::new(Some((75, MissedBalance::Refund)), false);
    books.process_due_at(5);
    check(
        &mut books,
        &[
            (capture(1, Wechat, 75, Some(Instalment::Deposit)), "AWAITING_BALANCE"),
            (capture(2, Wechat, 75, Some(Instalment::Deposit)), "-"),
            (capture(3, Alipay, 75, Some(Instalment::Balance)), "PAID"),
            (goodwill(1, 100), "PAID"),
        ],
    );
    let payouts = books.order.open_payouts().into_iter().map(|(_, payout)| (payout.method, payout.amount.minor));
    assert_eq!(payouts.collect::<Vec<_>>(), [(Alipay, 75), (Wechat, 25)]);
}

#[test]
fn a_deposit_is_not_forfeited_while_the_result_of_the_balance_is_unknown() {
    for (result, second, status) in [
        (Some(capture(1, Wechat, 120, Some(Instalment::Balance))), 60, OrderStatus::Paid),
        (Some(OrderCommand::EndAttempt { payment: Uid(1) }), 60, OrderStatus::Cancelled),
        (None, 100_000, OrderStatus::Cancelled),
    ] {
        let mut books = Books::new(Some((30, MissedBalance::Forfeit)), false);
        books.process_due_at(5);
        assert!(books.run(pay(Balance)) && books.run(open(1, Wechat)));
        assert_eq!(books.process_due_at(12), OrderStatus::AwaitingBalance);
        assert!(result.is_none_or(|result| books.run(result)));
        assert_eq!(books.process_due_at(second), status);
        assert_eq!(books.order.is_deposit_forfeited(), status == OrderStatus::Cancelled);
    }
}

#[test]
fn a_shipped_order_is_refunded_when_its_last_payout_arrives() {
    check(
        &mut Books::new(None, false),
        &[
            (capture(1, Wechat, 150, None), "PAID"),
            (refund(1, RefundScope::Amount(cny(50)), false, Some(49)), "PAID"),
            (ship(), "-"),
            (cancel(), "-"),
            (goodwill(2, 1), "-"),
            (goodwill(1, 50), "PAID"),
            (ship(), "SHIPPED"),
            (goodwill(2, 101), "-"),
            (goodwill(2, 100), "REFUNDING"),
            (pay_out(2, 0, Alipay), "-"),
            (pay_out(2, 0, Wechat), "REFUNDING"),
            (pay_out(1, 0, Balance), "REFUNDED"),
        ],
    );
}

#[test]
fn units_of_an_order_whose_money_is_refunded_return_without_approval() {
    let mut books = Books::new(None, false);
    check(&mut books, &[(pay(Balance), "PAID"), (ship(), "SHIPPED"), (goodwill(1, 150), "REFUNDED")]);
    let units = refund(2, RefundScope::Rest, false, Some(100));
    check(&mut books, &[(units.clone(), "REFUNDED"), (units, "-")]);
    assert_eq!(books.order.refunded_quantity(1), books.order.lines[0].quantity);
}

#[test]
fn an_order_at_its_limits_is_still_paid_and_refunded_in_full() {
    let mut books = Books::new(None, false);
    assert_eq!((0..99).filter(|id| books.run(open(*id, Wechat))).count(), ATTEMPTS_MAX);
    assert!(books.run(open(99, Balance)));
    assert_eq!((0..99).filter(|id| books.run(goodwill(*id, 1))).count(), REFUNDS_MAX - 1);
    check(&mut books, &[(refund(99, RefundScope::Rest, false, None), "CANCELLED")]);
}

#[test]
fn every_node_refuses_to_return_money_twice() {
    let mut books = Books::new(None, false);
    check(
        &mut books,
        &[(capture(1, Wechat, 150, None), "PAID"), (goodwill(1, 100), "PAID"), (pay_out(1, 0, Wechat), "PAID")],
    );
    let again = OrderRefund { id: Uid(2), ..books.order.refunds().next().unwrap().clone() };
    for (to, parts) in [
        (OrderStatus::Paid, vec![Part::Refund(Arc::new(again))]),
        (OrderStatus::Paid, vec![Part::PaidOut(PaidOut { refund: Uid(1), payout: 0, by: Balance })]),
        (OrderStatus::Cancelled, Vec::new()),
    ] {
        let event =
            OrderEvent::Stepped { from: OrderStatus::Paid, to, cause: Cause::Request, note: String::new(), parts };
        assert!(books.order.advance(&event, At::default()).is_err(), "{event:?}");
    }
}
