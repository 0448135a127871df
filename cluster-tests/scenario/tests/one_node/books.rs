//! The workload W14 moves money in every way, and C1 rejects its history after any one falsification.

use std::{collections::BTreeSet, sync::Arc, time::Duration};

use agora_history::{BooksOp, Op, Reply, ReversalStatus, RunData};
use agora_scenario::{
    invariants::{self, Size},
    runner::run,
    schedule::Calm,
    workloads::{Kind, Load},
};

use super::{OneNode, rejected, sound};

/// Pause between requests, in which the mock provider collects most payments.
const PACE: Duration = Duration::from_millis(40);

/// Changes every request of the workload, so that the shop seems to have done something else.
fn change_requests(data: &mut RunData, change: fn(&mut BooksOp)) {
    for call in &mut data.calls {
        if let Op::Books(request) = &mut call.request {
            change(request);
        }
    }
}

fn other_requests_are_rejected(truth: &RunData) {
    let check = |because, change| rejected(truth, because, |data| change_requests(data, change));
    check("according to the provider's books", |request| {
        if let BooksOp::Reverse { amount, .. } = request {
            *amount += 1;
        }
    });
    check("it is not held after a reversal", |request| {
        if let BooksOp::Reverse { status: status @ ReversalStatus::Won, .. } = request {
            *status = ReversalStatus::Lost;
        }
    });
    check("counts twice", |request| {
        if let BooksOp::ReceiveCash { reference, .. } = request {
            reference.clear();
        }
    });
    check("its stock differs from its units", |request| {
        if let BooksOp::Remove { line, .. } = request {
            *line = if *line == 2 { 1 } else { 2 };
        }
    });
}

fn other_balances_are_rejected(truth: &RunData) {
    for account in ["provider_clearing:mock", "disputed_funds", "cash", "customer_deposits", "sales_revenue"] {
        rejected(truth, &format!("{account} has the balance"), |data| {
            let balances = data.finals.nodes.values_mut().find_map(|node| node.balances.as_mut()).expect("balances");
            *balances.entry(account.to_owned()).or_default() += 1;
            *balances.entry("chargebacks".to_owned()).or_default() -= 1;
        });
    }
}

#[tokio::test]
async fn the_books_agree_with_the_provider_and_falsified_histories_do_not() {
    let size = Size::Real(Duration::from_secs(120));
    let mut plan = invariants::by_name("books_match_the_provider").unwrap().plan_with(7, size, Arc::new(Calm));
    plan.loads = vec![Load::new(Kind::Books, 16, PACE).at_most(2_000)];
    // Orders do not expire before they are paid, however slow the machine is.
    let data = run(OneNode::expiring(900_000).await, &plan).await.unwrap_or_else(|failed| panic!("{failed}"));
    sound(&data);
    let invalid = data.calls.iter().find(|call| matches!(call.reply, Reply::NotDone { status: 400..500, .. }));
    assert_eq!(invalid, None);
    let kinds: BTreeSet<&str> = data.feeds[&1].iter().map(|event| event.kind.as_str()).collect();
    let reversals = ["refunded", "failed", "disputed", "lost", "won"].map(|verb| format!("payment.reversal.{verb}"));
    let steps = ["held", "released", "reduced", "payment_received"].map(|verb| format!("order.order.{verb}"));
    for wanted in reversals.iter().chain(&steps) {
        assert!(kinds.contains(wanted.as_str()), "{wanted} is not in {kinds:?}");
    }
    other_requests_are_rejected(&data);
    other_balances_are_rejected(&data);
}
