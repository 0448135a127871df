//! Payments that count twice or not at all, refunds of wrong amounts, and false responses about both.

use agora_checkers::testing::Effect::{self, Expiry, Post, Reserve, Step};
use agora_history::{
    Payment,
    PaymentStatus::{self, Captured, Closed, Created, Failed, PartiallyRefunded, Refunded},
    Refund, RefundScope, RefundStatus, Share,
};

use super::*;

const UNITS: i64 = 3;
/// Totals that the mock provider collects, declines, and collects with another amount.
const COLLECTED: i64 = 300;
const DECLINED: i64 = 201;
const MISCOUNTED: i64 = 207;
/// Totals whose refunds fail once, and never reach the buyer.
const FAILS_ONCE: i64 = 210;
const WITHHELD: i64 = 111;
const FIRST: &str = "pay_1";
const SECOND: &str = "pay_2";
const ONE_UNIT: RefundScope = RefundScope::Units { line: 1, quantity: 1 };

/// An order with a payment, whose transactions follow each other.
struct Sale {
    shop: Opened,
    order: String,
    total: i64,
    now_ms: u64,
}

impl Sale {
    fn paying(total: i64) -> Sale {
        let mut shop = open();
        shop.story.write((11, 12), shop.change_sku(1, Some(total / UNITS), None));
        let order = shop.story.make((13, 14), shop.place(UNITS as u32));
        let mut sale = Sale { shop, order, total, now_ms: 20 };
        sale.start(FIRST);
        sale
    }

    fn paid(total: i64) -> Sale {
        let mut sale = Sale::paying(total);
        sale.capture(FIRST);
        sale
    }

    fn expired() -> Sale {
        let mut sale = Sale::paying(COLLECTED);
        sale.now_ms += TTL_MS;
        sale.report(&[Expiry, Reserve(-UNITS), sale.becomes(FIRST, Closed)]);
        sale
    }

    fn span(&mut self) -> (u64, u64) {
        self.now_ms += 10;
        (self.now_ms, self.now_ms + 5)
    }

    fn request(&mut self, request: Op, effects: &[Effect]) {
        let span = self.span();
        self.shop.story.dictate(span, Some(request), &self.order, effects);
    }

    fn report(&mut self, effects: &[Effect]) {
        let span = self.span();
        self.shop.story.dictate(span, None, &self.order, effects);
    }

    /// Records a response without a transaction, to a client that knows all earlier ones.
    fn respond(&mut self, request: Op, reply: Reply) {
        let (before, span) = (self.span(), self.span());
        self.shop.story.write(before, self.shop.receive(1));
        let index = self.shop.story.shop.begin_entry(1, 0);
        self.shop.story.call(span, request, reply, Some(index));
        let after = self.span();
        self.shop.story.write(after, self.shop.receive(1));
    }

    fn payment(&self, id: &str, status: PaymentStatus) -> Payment {
        Payment { id: id.to_owned(), status, amount: self.total, ..Payment::default() }
    }

    fn becomes(&self, id: &str, status: PaymentStatus) -> Effect {
        Effect::Payment(self.payment(id, status))
    }

    fn start_request(&self) -> Op {
        Op::StartPayment { order: self.order.clone(), scene: "APP".to_owned() }
    }

    fn start(&mut self, id: &str) {
        self.request(self.start_request(), &[Step("PAYING"), self.becomes(id, Created)]);
    }

    fn capture(&mut self, id: &str) {
        self.report(&[Step("PAID"), self.becomes(id, Captured), Post(self.total)]);
    }

    fn revive(&mut self, units: i64) {
        let late = Payment { late: true, ..self.payment(FIRST, Captured) };
        self.report(&[Step("PAID"), Reserve(units), Effect::Payment(late), Post(self.total)]);
    }

    fn new_refund(&self, payment: &str, amount: i64) -> Refund {
        Refund { id: format!("ref_{}", self.now_ms), amount, payment: Some(payment.to_owned()), ..Refund::default() }
    }

    fn return_surplus(&mut self, id: &str) {
        let (payment, refund) =
            (Payment { surplus: true, ..self.payment(id, Captured) }, self.new_refund(id, self.total));
        self.report(&[Effect::Payment(payment.clone()), Effect::Refund(refund.clone()), Post(self.total)]);
        let refunded = Effect::Payment(Payment { status: Refunded, refunded: self.total, ..payment });
        self.report(&[refunded, with_status(&refund, RefundStatus::Succeeded), Post(self.total)]);
    }

    fn refund_request(&self, scope: RefundScope) -> Op {
        Op::Refund { order: self.order.clone(), scope, restock: false }
    }

    /// Approves a partial refund of this amount.
    fn refund(&mut self, scope: RefundScope, amount: i64) -> Refund {
        let quantity = i64::from(scope == ONE_UNIT);
        let refund = Refund { shares: vec![Share { line: 1, quantity, amount }], ..self.new_refund(FIRST, amount) };
        let mut effects = vec![Step("PAID"), Effect::Refund(refund.clone()), Post(amount)];
        effects.extend((quantity > 0).then_some(Reserve(-quantity)));
        self.request(self.refund_request(scope), &effects);
        refund
    }

    fn pay_out(&mut self, refund: &Refund) {
        let refunded = self.shop.story.shop.finals().payments[FIRST].refunded + refund.amount;
        let payment = Effect::Payment(Payment { refunded, ..self.payment(FIRST, PartiallyRefunded) });
        self.report(&[Step("PAID"), payment, with_status(refund, RefundStatus::Succeeded), Post(refund.amount)]);
    }

    fn run(&self) -> RunData {
        self.shop.story.clone().run()
    }

    /// Returns the run after some more transactions.
    fn then(mut self, more: impl FnOnce(&mut Sale)) -> RunData {
        more(&mut self);
        self.run()
    }
}

fn with_status(refund: &Refund, status: RefundStatus) -> Effect {
    Effect::Refund(Refund { status, ..refund.clone() })
}

fn refusal(code: &str) -> Reply {
    Reply::Refused { status: 409, refusal: Refusal { code: code.to_owned(), ..Refusal::default() } }
}

#[test]
fn a_callback_after_the_capture_changes_nothing() {
    let paid = || Sale::paid(COLLECTED);
    passes(&paid().run());
    rejected(&paid().then(|sale| sale.capture(FIRST)), "captured already");
    rejected(&paid().then(|sale| sale.return_surplus(FIRST)), "captured already");
    rejected(&paid().then(|sale| sale.report(&[sale.becomes(FIRST, Failed)])), "captured already");
    rejected(&paid().then(|sale| sale.report(&[Post(COLLECTED)])), "(debits, credits)");
}

#[test]
fn the_trial_balance_is_zero_and_agrees_with_the_provider() {
    let with_balances = |provider: i64, owed: i64, revenue: i64| {
        let mut data = Sale::paid(COLLECTED).then(|sale| {
            let refund = sale.refund(ONE_UNIT, 100);
            sale.pay_out(&refund);
        });
        let balances = [("provider_clearing:mock", provider), ("refund_clearing", owed), ("sales_revenue", revenue)];
        let node = data.finals.nodes.get_mut(&1).expect("the node");
        node.balances = Some(balances.map(|(account, balance)| (account.to_owned(), balance)).into());
        data
    };
    passes(&with_balances(200, 0, -200));
    rejected(&with_balances(200, 0, -300), "the trial balance is -100");
    rejected(&with_balances(300, 0, -300), "but 200 according to the provider's books");
    rejected(&with_balances(200, -100, -100), "but 0 according to the unpaid refunds");
}

#[test]
fn an_expired_order_that_was_cancelled_is_not_revived() {
    let cancelled = || {
        let mut sale = Sale::expired();
        sale.request(Op::Cancel { order: sale.order.clone() }, &[Step("CANCELLED")]);
        sale
    };
    passes(&cancelled().then(|sale| sale.return_surplus(FIRST)));
    rejected(&cancelled().then(|sale| sale.revive(UNITS)), "the money had to be returned");
}

#[test]
fn a_payment_ends_as_the_provider_reports() {
    let fail = |sale: &mut Sale| sale.report(&[Step("CREATED"), sale.becomes(FIRST, Failed)]);
    passes(&Sale::paying(DECLINED).then(fail));
    rejected(&Sale::paying(COLLECTED).then(fail), "has not reported Failed");
    rejected(&Sale::paid(DECLINED).run(), "has not collected");
    rejected(&Sale::paid(MISCOUNTED).run(), "has not collected");
    rejected(&Sale::expired().run(), "is not captured");
}

#[test]
fn the_shop_closes_an_attempt_by_itself_only_after_the_time_to_pay() {
    let closed_at = |now_ms| {
        Sale { now_ms, ..Sale::paying(DECLINED) }
            .then(|sale| sale.report(&[Step("CREATED"), sale.becomes(FIRST, Closed)]))
    };
    passes(&closed_at(TTL_MS));
    rejected(&closed_at(TTL_MS / 2), "has not reported Closed");
}

#[test]
fn a_capture_and_the_step_of_its_order_are_one_transaction() {
    let paying = || Sale::paying(COLLECTED);
    rejected(&paying().then(|sale| sale.report(&[Step("PAID")])), "instead of []");
    rejected(&paying().then(|sale| sale.report(&[sale.becomes(FIRST, Captured), Post(COLLECTED)])), "to: Paid");
    rejected(&paying().then(|sale| sale.return_surplus(FIRST)), "to: Paid");
    rejected(&Sale::paid(COLLECTED).then(|sale| sale.start(SECOND)), "the order is PAID");
}

#[test]
fn a_second_payment_is_refunded() {
    let paid_twice = || {
        let mut sale = Sale::paying(COLLECTED);
        sale.start(SECOND);
        sale.report(&[Step("PAID"), sale.becomes(SECOND, Closed), sale.becomes(FIRST, Captured), Post(COLLECTED)]);
        sale
    };
    passes(&paid_twice().then(|sale| sale.return_surplus(SECOND)));
    let kept = paid_twice().then(|sale| sale.capture(SECOND));
    rejected(&kept, "has also taken");
    rejected(&kept, "had to be returned");
}

#[test]
fn a_late_payment_revives_only_an_expired_order_that_gets_its_stock() {
    passes(&Sale::expired().then(|sale| sale.revive(UNITS)));
    rejected(&Sale::expired().then(|sale| sale.revive(1)), "does not add up");
    rejected(&Sale::expired().then(|sale| sale.return_surplus(FIRST)), "late: true");

    let mut sold_out = Sale::expired();
    let span = sold_out.span();
    sold_out.shop.story.make(span, sold_out.shop.place(8));
    passes(&sold_out.then(|sale| sale.return_surplus(FIRST)));

    let mut cancelled = Sale::paying(COLLECTED);
    let effects = [Step("CANCELLED"), Reserve(-UNITS), cancelled.becomes(FIRST, Closed)];
    cancelled.request(Op::Cancel { order: cancelled.order.clone() }, &effects);
    rejected(&cancelled.then(|sale| sale.revive(UNITS)), "had to be returned");
}

#[test]
fn a_refund_is_an_exact_share_of_what_is_left() {
    let after_goodwill = |scope, amount| {
        let mut sale = Sale::paid(COLLECTED);
        for refund in [sale.refund(RefundScope::Amount(200), 200), sale.refund(scope, amount)] {
            sale.pay_out(&refund);
        }
        sale.run()
    };
    passes(&after_goodwill(ONE_UNIT, 34));
    rejected(&after_goodwill(ONE_UNIT, 33), "amount: 34");
    let exceeded = after_goodwill(RefundScope::Amount(101), 101);
    for because in ["REFUND_EXCEEDS_CAPTURED", "it leaves Share", "pay_1 is impossible: more is refunded"] {
        rejected(&exceeded, because);
    }
}

#[test]
fn a_refund_is_paid_out_once_and_only_by_the_provider() {
    let paid_out = |total, times| {
        let mut sale = Sale::paid(total);
        let refund = sale.refund(ONE_UNIT, total / UNITS);
        sale.then(|sale| (0..times).for_each(|_| sale.pay_out(&refund)))
    };
    passes(&paid_out(COLLECTED, 1));
    rejected(&paid_out(COLLECTED, 0), "neither succeeded nor failed");
    rejected(&paid_out(COLLECTED, 2), "paid already");
    rejected(&paid_out(FAILS_ONCE, 1), "has not reported Succeeded");
}

#[test]
fn a_refund_is_sent_again_only_after_a_definite_failure() {
    let retried = |total| {
        let mut sale = Sale::paid(total);
        let refund = sale.refund(ONE_UNIT, total / UNITS);
        sale.report(&[with_status(&refund, RefundStatus::Failed)]);
        let again = Refund { retries: 1, ..refund };
        sale.request(Op::RetryRefund { refund: again.id.clone() }, &[Effect::Refund(again.clone())]);
        sale.then(|sale| sale.pay_out(&again))
    };
    passes(&retried(FAILS_ONCE));
    rejected(&retried(WITHHELD), "status: Processing");
    rejected(&retried(COLLECTED), "has not reported Failed");
}

#[test]
fn refusals_of_payments_and_refunds_are_true() {
    let exceeds = |amount| {
        Sale::paid(COLLECTED).then(|sale| {
            sale.respond(sale.refund_request(RefundScope::Amount(amount)), refusal("REFUND_EXCEEDS_CAPTURED"))
        })
    };
    passes(&exceeds(COLLECTED + 1));
    rejected(&exceeds(COLLECTED), "never true");
    for request in [Sale::paid(COLLECTED).start_request(), Op::ClosePayment { payment: FIRST.to_owned() }] {
        let refuse = |sale: &mut Sale| sale.respond(request.clone(), refusal("INVALID_TRANSITION"));
        passes(&Sale::paid(COLLECTED).then(refuse));
        rejected(&Sale::paying(DECLINED).then(refuse), "never true");
    }
}

#[test]
fn responses_and_final_states_show_the_payments_and_refunds_of_the_feed() {
    let mut sale = Sale::paid(COLLECTED);
    let refund = sale.refund(ONE_UNIT, 100);
    let stale = sale.shop.story.shop.finals();
    sale.pay_out(&refund);
    let read = |sale: &mut Sale, state: &agora_history::NodeFinals| {
        let yes = |answer| Reply::Yes { status: 200, answer };
        sale.respond(
            Op::ReadPayment { payment: FIRST.to_owned() },
            yes(Answer::Payment(state.payments[FIRST].clone())),
        );
        sale.respond(
            Op::ReadRefund { refund: refund.id.clone() },
            yes(Answer::Refund(state.refunds[&refund.id].clone())),
        );
    };
    let current = sale.shop.story.shop.finals();
    read(&mut sale, &current);
    passes(&sale.run());

    read(&mut sale, &stale);
    sale.respond(sale.refund_request(ONE_UNIT), Reply::Yes { status: 201, answer: Answer::Refund(refund) });
    let mut data = sale.run();
    let finals = data.finals.nodes.get_mut(&1).expect("a node");
    (finals.payments, finals.refunds) = (stale.payments, stale.refunds);
    for because in [
        "instead of Some(Payment",
        "instead of Some(Refund",
        "not in the feed",
        "its payments differ",
        "its refunds differ",
    ] {
        rejected(&data, because);
    }
}
