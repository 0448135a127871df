//! C1 of refusals that name several SKUs: the shortages must have been true together, with few
//! exceptions.

use agora_checkers::{Finding, c01_model, testing::Story};
use agora_history::{Basket, Op, Refusal, Reply, Shortage};

/// Returns the findings for baskets of three units of each SKU, requested at the beginning and
/// refused at the end. There are first five units of the first SKU, then five of both, then none of
/// the first. `both_short` refusals name both SKUs, which were never short together, and
/// `one_short` name only the first.
fn refused(both_short: usize, one_short: usize) -> Vec<Finding> {
    let mut story = Story::new(60_000);
    let sku = |code: &str| Op::CreateSku { code: code.to_owned(), price: 100, sellable: true };
    let this = story.make((0, 1), sku("THIS"));
    let that = story.make((2, 3), sku("THAT"));
    let account = story.make((4, 5), Op::CreateAccount { name: "buyer".to_owned() });
    story.write((6, 7), Op::Receive { lines: vec![(this.clone(), 5)] });
    story.write((10, 11), Op::Receive { lines: vec![(that.clone(), 5)] });
    story.write((12, 13), Op::AdjustStock { sku: this.clone(), delta: -5 });
    let index = story.shop.index();
    let short = |sku: &String| Shortage { sku: sku.clone(), requested: 3, available: 0 };
    for number in 0..both_short + one_short {
        let shortages = if number < both_short { vec![short(&this), short(&that)] } else { vec![short(&this)] };
        let refusal = Refusal { code: "INVENTORY_SHORTAGE".to_owned(), shortages, ..Refusal::default() };
        let items = vec![(this.clone(), 3), (that.clone(), 3)];
        let basket = Basket { account: account.clone(), items, hold: false, coupon: None };
        story.call((8, 20), Op::Place(basket), Reply::Refused { status: 409, refusal }, Some(index));
    }
    c01_model::check(&story.run()).findings
}

#[test]
fn a_few_refusals_may_be_true_only_line_by_line() {
    assert_eq!(refused(0, 40), vec![]);
    assert_eq!(refused(3, 0), vec![]);
    let found = refused(4, 100);
    assert_eq!(found.len(), 1, "{found:?}");
    assert!(found[0].what.contains("4 of 104 shortages of several SKUs were true only line by line"), "{found:?}");
    assert_eq!(found[0].ops.len(), 4);
    assert_eq!(refused(5, 995), vec![]);
    assert_eq!(refused(6, 994).len(), 1);
}
