//! Orders that are priced by old rules, exceeded limits, coupons and carts that are used twice, and
//! false refusals of all these.

use agora_history::{Batch, Promotion, Rule, Shortage};

use super::*;

/// Code of the promotion and of its batch.
const CODE: &str = "SALE";
const OFF: i64 = 10;

/// A shop with one promotion, whose requests follow each other.
struct Sale {
    shop: Opened,
    promotion: String,
    terms: Promotion,
}

impl Sale {
    fn new(terms: Promotion) -> Sale {
        let mut shop = open();
        let terms = Promotion { code: CODE.to_owned(), skus: vec![shop.sku.clone()], off: OFF, ..terms };
        let promotion = shop.story.make((11, 12), Op::CreateRule(Rule::Promotion(terms.clone().into())));
        Sale { shop, promotion, terms }
    }

    fn of_one_use() -> Sale {
        Sale::new(Promotion { uses_max: Some(1), ..Promotion::default() })
    }

    fn with_coupons(total_max: i64, per_customer_max: i64) -> Sale {
        let mut sale = Sale::new(Promotion { needs_coupon: true, ..Promotion::default() });
        let batch = Batch { code: CODE.to_owned(), promotion: sale.promotion.clone(), total_max, per_customer_max };
        sale.make(Op::CreateRule(Rule::Batch(batch)));
        sale
    }

    fn paused() -> Sale {
        Sale::new(Promotion { is_paused: true, ..Promotion::default() })
    }

    fn with_cap(cap: i64) -> Sale {
        let mut sale = Sale::paused();
        sale.make(Op::ChangeRule { rule: sale.shop.sku.clone(), expected_version: 0, terms: Rule::PurchaseCap(cap) });
        sale
    }

    /// Also returns the id of a cart with one unit, at version 2.
    fn with_cart() -> (Sale, String) {
        let mut sale = Sale::paused();
        let cart = sale.make(Op::OpenCart { account: sale.shop.buyer.clone() });
        sale.set_line(&cart, 1);
        (sale, cart)
    }

    fn span(&self) -> (u64, u64) {
        let from = 10 * self.shop.story.data.calls.len() as u64;
        (from, from + 5)
    }

    fn last_call(&mut self) -> &mut Call {
        self.shop.story.data.calls.last_mut().expect("a call")
    }

    fn make(&mut self, request: Op) -> String {
        let id = self.shop.story.make(self.span(), request);
        self.last_call().leader = Some(1);
        id
    }

    fn refuse(&mut self, request: Op, refusal: Refusal) {
        let index = self.shop.story.shop.begin_entry(1, 0);
        self.shop.story.call(self.span(), request, Reply::Refused { status: 409, refusal }, Some(index));
    }

    fn request(&self, coupon: Option<&str>) -> Op {
        Op::Place(Basket { coupon: coupon.map(str::to_owned), ..self.shop.basket(1) })
    }

    /// Places an order of one unit, which gets this discount.
    fn order(&mut self, coupon: Option<&str>, off: i64) -> String {
        self.shop.story.shop.discount = (off > 0).then(|| (CODE.to_owned(), off));
        self.make(self.request(coupon))
    }

    fn claim(&self) -> Op {
        Op::ClaimCoupon { batch: CODE.to_owned(), account: self.shop.buyer.clone() }
    }

    fn set_line(&mut self, cart: &str, quantity: u32) {
        self.make(Op::SetCartLine { cart: cart.to_owned(), sku: self.shop.sku.clone(), quantity });
    }

    fn run(&self) -> RunData {
        self.shop.story.clone().run()
    }
}

fn because(code: &str, reason: &str) -> Refusal {
    Refusal { code: code.to_owned(), reason: Some(reason.to_owned()), ..Refusal::default() }
}

#[test]
fn an_order_is_priced_by_the_rule_before_a_change() {
    let run = |off| {
        let mut sale = Sale::new(Promotion::default());
        let terms = Rule::Promotion(Promotion { off: 7, ..sale.terms.clone() }.into());
        sale.make(Op::ChangeRule { rule: sale.promotion.clone(), expected_version: 1, terms });
        sale.order(None, off);
        // It does not matter that the order was requested before the change.
        sale.last_call().invoked = 13_000;
        sale.run()
    };
    passes(&run(7));
    rejected(&run(OFF), "the rules in force give");
    rejected(&run(0), "the rules in force give");
}

#[test]
fn two_concurrent_orders_get_the_last_use() {
    for (terms, reason) in [
        (Promotion { uses_max: Some(1), ..Promotion::default() }, "USES_EXHAUSTED"),
        (Promotion { uses_per_customer_max: Some(1), ..Promotion::default() }, "CUSTOMER_LIMIT"),
        (Promotion { budget: Some(2 * OFF - 1), ..Promotion::default() }, "BUDGET_EXHAUSTED"),
    ] {
        let run = |second_off| {
            let mut sale = Sale::new(terms.clone());
            sale.order(None, OFF);
            sale.order(None, second_off);
            sale.last_call().invoked = 13_000;
            sale.run()
        };
        passes(&run(0));
        rejected(&run(OFF), &format!("exceeds a limit: {reason}"));
    }
}

#[test]
fn a_cancelled_order_keeps_its_use() {
    let mut sale = Sale::of_one_use();
    let order = sale.order(None, OFF);
    sale.make(Op::Cancel { order });
    let during_the_cancellation = sale.last_call().invoked;
    sale.order(None, 0);
    rejected(&sale.run(), "the rules in force give");
    sale.last_call().invoked = during_the_cancellation;
    passes(&sale.run());
}

#[test]
fn a_refunded_order_returns_its_use() {
    let run = |uses| {
        let mut sale = Sale::of_one_use();
        sale.make(sale.shop.add_money(100));
        let order = sale.order(None, OFF);
        sale.make(Op::Pay { order: order.clone() });
        sale.make(Op::Cancel { order });
        let (index, request) = (sale.last_call().index, Op::ReadUsage { promotion: sale.promotion.clone() });
        let reply = Reply::Yes { status: 200, answer: Answer::Usage { uses, spent: uses * OFF } };
        sale.shop.story.call(sale.span(), request, reply, index);
        sale.run()
    };
    passes(&run(1));
    rejected(&run(0), "not the state in the feed");
}

#[test]
fn a_coupon_is_in_two_orders() {
    let mut sale = Sale::with_coupons(1, 1);
    let code = sale.make(sale.claim());
    let order = sale.order(Some(&code), OFF);
    sale.make(Op::Cancel { order });
    sale.order(Some(&code), OFF);
    passes(&sale.run());
    sale.order(Some(&code), OFF);
    rejected(&sale.run(), "the buyer could not use");
}

#[test]
fn an_expired_order_keeps_its_coupon() {
    let mut sale = Sale::with_coupons(1, 1);
    let order = sale.order(Some(CODE), OFF);
    sale.shop.story.expire(2 * TTL_MS, &order);
    let mut data = sale.run();
    passes(&data);
    remove_event(&mut data, "marketing.coupon.changed", 1).expect("the returned coupon");
    rejected(&data, "the timer caused");
}

#[test]
fn a_batch_gives_one_coupon_too_many() {
    for (mut sale, reason) in
        [(Sale::with_coupons(1, 9), "USES_EXHAUSTED"), (Sale::with_coupons(9, 1), "CUSTOMER_LIMIT")]
    {
        sale.order(Some(CODE), OFF);
        sale.refuse(sale.claim(), because("COUPON_EXHAUSTED", reason));
        passes(&sale.run());
        sale.make(sale.claim());
        rejected(&sale.run(), &format!("exceeds a limit: {reason}"));
    }
}

#[test]
fn a_coupon_is_refused_for_a_false_reason() {
    let run = |total_max, reason| {
        let mut sale = Sale::with_coupons(total_max, 9);
        sale.order(Some(CODE), OFF);
        sale.refuse(sale.request(Some(CODE)), because("COUPON_INVALID", reason));
        sale.run()
    };
    passes(&run(1, "USES_EXHAUSTED"));
    rejected(&run(2, "USES_EXHAUSTED"), "never true");
    rejected(&run(1, "CUSTOMER_LIMIT"), "never true");
}

#[test]
fn a_customer_exceeds_the_purchase_limit() {
    let mut sale = Sale::with_cap(1);
    sale.order(None, 0);
    passes(&sale.run());
    sale.order(None, 0);
    rejected(&sale.run(), "exceeds a limit: PURCHASE_CAP_EXCEEDED");
}

#[test]
fn a_customer_is_refused_within_the_purchase_limit() {
    let run = |cap| {
        let mut sale = Sale::with_cap(cap);
        sale.order(None, 0);
        let shortages = vec![Shortage { sku: sale.shop.sku.clone(), requested: 1, available: 0 }];
        sale.refuse(
            sale.request(None),
            Refusal { code: "PURCHASE_CAP_EXCEEDED".to_owned(), shortages, ..Refusal::default() },
        );
        sale.run()
    };
    passes(&run(1));
    rejected(&run(2), "never true");
}

#[test]
fn a_cart_is_ordered_twice() {
    let (mut sale, cart) = Sale::with_cart();
    let checkout = Op::CheckOut { cart, expected_version: None };
    sale.make(checkout.clone());
    passes(&sale.run());
    sale.make(checkout);
    rejected(&sale.run(), "the cart was CHECKED_OUT");
}

#[test]
fn a_cart_is_ordered_although_it_has_changed() {
    let (mut sale, cart) = Sale::with_cart();
    sale.set_line(&cart, 3);
    let checkout = Op::CheckOut { cart, expected_version: Some(2) };
    sale.refuse(checkout.clone(), because("QUOTE_STALE", "CHANGED"));
    passes(&sale.run());
    sale.make(checkout);
    rejected(&sale.run(), "the cart was CHANGED");
}

#[test]
fn an_unchanged_cart_is_refused_as_changed() {
    let (mut sale, cart) = Sale::with_cart();
    passes(&sale.run());
    sale.refuse(Op::CheckOut { cart, expected_version: Some(2) }, because("QUOTE_STALE", "CHANGED"));
    rejected(&sale.run(), "never true");
}
