//! C1 of long histories with many clients and many lost responses: correct ones pass, and a single
//! wrong response is found.

use agora_checkers::{
    c01_model::check,
    testing::{Plan, perfect_run},
};
use agora_history::{Answer, Basket, Call, Level, Op, Reply, RunData};

#[track_caller]
fn passes(data: &RunData) {
    let checked = check(data);
    assert_eq!((checked.findings, checked.undecided), (vec![], 0));
}

fn lose(call: &mut Call) {
    (call.index, call.replayed) = (None, false);
    call.reply = Reply::Unknown { status: None, why: "lost".to_owned() };
}

/// Changes the last suitable response that C1 compares with exactly one state.
#[track_caller]
fn finds(right: &RunData, spoil: impl Fn(&mut Call) -> bool) {
    let mut wrong = right.clone();
    let is_exact = |call: &Call| call.request.is_write() || call.level == Some(Level::Linearizable);
    let is_spoiled = wrong.calls.iter_mut().rev().any(|call| is_exact(call) && spoil(call));
    assert!(is_spoiled, "nothing to spoil");
    assert_ne!(check(&wrong).findings, vec![]);
}

fn take_money(call: &mut Call) -> bool {
    match (&call.request, &mut call.reply) {
        (Op::ReadWallet { .. }, Reply::Yes { answer: Answer::Account(account), .. }) => {
            account.balance -= 1;
            true
        }
        _ => false,
    }
}

#[test]
fn a_busy_shop_passes() {
    let plan = Plan { seed: 7, operations: 80_000, clients: 64, skus: 3, accounts: 8, trouble: 8, ..Plan::default() };
    passes(&perfect_run(&plan));
}

#[test]
fn one_wrong_response_in_a_busy_shop_is_found() {
    let plan = Plan { seed: 9, operations: 12_000, clients: 48, skus: 3, accounts: 8, trouble: 8, ..Plan::default() };
    let right = perfect_run(&plan);
    finds(&right, take_money);
    finds(&right, |call| match (&call.request, &mut call.reply) {
        (Op::ReadStock { .. }, Reply::Yes { answer: Answer::Stocks(stocks), .. }) => {
            stocks[0].reserved += 1;
            stocks[0].available -= 1;
            true
        }
        _ => false,
    });
    finds(&right, |call| match (&call.request, &mut call.reply) {
        (Op::ReadStock { .. }, Reply::Yes { answer: Answer::Stocks(stocks), .. }) => {
            stocks[0].version -= 40;
            true
        }
        _ => false,
    });
    finds(&right, |call| match &mut call.reply {
        Reply::Refused { refusal, .. } if !refusal.shortages.is_empty() => {
            refusal.shortages[0].available += 100_000;
            true
        }
        _ => false,
    });
}

/// Hundreds of orders and batches of one buyer at changing prices, each holding money and without a
/// response.
#[test]
fn hundreds_of_holds_without_a_response_pass() {
    let plan = Plan { seed: 3, operations: 6_000, accounts: 1, clients: 16, skus: 6, trouble: 20, ..Plan::default() };
    let mut data = perfect_run(&plan);
    let mut holds = 0;
    for call in data.calls.iter_mut().filter(|call| matches!(call.reply, Reply::Yes { .. })) {
        let baskets: &[Basket] = match &call.request {
            Op::Place(basket) => std::slice::from_ref(basket),
            Op::PlaceBatch(baskets) => baskets,
            _ => continue,
        };
        let held = baskets.iter().filter(|basket| basket.hold).count();
        if held > 0 {
            holds += held;
            lose(call);
        }
    }
    assert!(holds >= 200, "{holds}");
    passes(&data);
    finds(&data, take_money);
}

/// If the response to a batch is lost, only the feed shows which orders were placed. The baskets of
/// one buyer are similar.
#[test]
fn batches_without_a_response_pass() {
    let mut lost = 0;
    for seed in 0..50 {
        let mut data = perfect_run(&Plan { seed, operations: 400, accounts: 1, trouble: 4, ..Plan::default() });
        let is_batch =
            |call: &&mut Call| matches!(call.request, Op::PlaceBatch(_)) && matches!(call.reply, Reply::Yes { .. });
        for call in data.calls.iter_mut().filter(is_batch) {
            lost += 1;
            lose(call);
        }
        passes(&data);
    }
    assert!(lost > 200, "{lost}");
}

/// An order without a response, for SKUs that never existed, cannot have held money.
#[test]
fn a_lost_order_for_missing_skus_passes() {
    let mut data = perfect_run(&Plan { seed: 5, operations: 400, ..Plan::default() });
    let placed = data.calls.iter().find(|call| matches!(&call.request, Op::Place(basket) if basket.hold));
    let mut lost = placed.cloned().expect("an order that holds money");
    let Op::Place(basket) = &mut lost.request else { unreachable!("only orders were selected") };
    basket.items.push(("sku_never".to_owned(), 1));
    lost.op = data.calls.iter().map(|call| call.op).max().unwrap_or(0) + 1;
    (lost.key, lost.trace) = (Some("lost".to_owned()), "lost".to_owned());
    lose(&mut lost);
    data.calls.push(lost);
    passes(&data);
}
