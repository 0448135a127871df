//! Short histories of one SKU and its buyer. Each test also checks the same history without the
//! error, which must pass, so that nothing is rejected for another reason.

use agora_checkers::testing::Story;
use agora_history::{Basket, FeedPage, Sku, Stock};

use super::*;

mod clients;
mod documents;
mod payments;
mod reads;
mod selling;

/// Time after which an unpaid order expires.
const TTL_MS: u64 = 900_000;

/// C1 must reject the history for this reason.
#[track_caller]
fn rejected(data: &RunData, because: &str) {
    let findings = c01_model::check(data).findings;
    assert!(findings.iter().any(|finding| finding.what.contains(because)), "{because:?} is not in {findings:#?}");
}

#[track_caller]
fn passes(data: &RunData) {
    let checked = c01_model::check(data);
    assert_eq!((checked.findings, checked.undecided), (vec![], 0));
}

/// A shop with ten units of a SKU at a price of 100, and a buyer without money, after 10 ms.
struct Opened {
    story: Story,
    sku: String,
    buyer: String,
}

fn open() -> Opened {
    let mut story = Story::new(TTL_MS);
    let sku = story.make((0, 1), Op::CreateSku { code: "A".to_owned(), price: 100, sellable: true });
    let buyer = story.make((2, 3), Op::CreateAccount { name: "buyer".to_owned() });
    let mut opened = Opened { story, sku, buyer };
    opened.story.write((4, 10), opened.receive(10));
    opened
}

impl Opened {
    fn receive(&self, units: u32) -> Op {
        Op::Receive { lines: vec![(self.sku.clone(), units)] }
    }

    fn basket(&self, units: u32) -> Basket {
        Basket { account: self.buyer.clone(), items: vec![(self.sku.clone(), units)], hold: false, coupon: None }
    }

    fn place(&self, units: u32) -> Op {
        Op::Place(self.basket(units))
    }

    fn read_stock(&self) -> Op {
        Op::ReadStock { sku: self.sku.clone() }
    }

    fn change_sku(&self, expected_version: u64, price: Option<i64>, sellable: Option<bool>) -> Op {
        Op::ChangeSku { sku: self.sku.clone(), expected_version, price, sellable }
    }

    fn add_money(&self, amount: i64) -> Op {
        Op::AdjustWallet { account: self.buyer.clone(), amount }
    }
}

/// Changes the returned stock. The figures still agree with each other.
fn show(reply: &mut Reply, on_hand: u64, reserved: u64, version: u64) {
    let Reply::Yes { answer: Answer::Stocks(stocks), .. } = reply else { panic!("no stock: {reply:?}") };
    stocks[0] = Stock { sku: stocks[0].sku.clone(), on_hand, reserved, available: on_hand - reserved, version };
}

fn is_refused(call: &Call) -> bool {
    matches!(call.reply, Reply::Refused { .. })
}
