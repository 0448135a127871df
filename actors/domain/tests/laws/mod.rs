//! Property tests of decide and evolve with random commands, for every kind of entity.
//!
//! - *replay*: folding the events of the log gives the state that decisions used;
//! - *retry*: a change that does not commute is appended only once when it is repeated.
//!   [`subject::Subject::again`] defines the result of the repetition for each kind. Quantities
//!   have no such check: there the idempotency key prevents a second effect;
//! - *invariant*: no sequence of commands, decided and then evolved, makes `evolve` fail or breaks
//!   an invariant of the entity;
//! - *escrow*: all of this also holds when grants are requested, dropped, journalled and applied in
//!   any order and reigns end at any time, and every refusal is true at some place in the log;
//! - *shadow*: for every decision, `take` and `give` together have the same effect as the event;
//! - *total*: `evolve` handles every event without a panic, even an impossible one, and changes
//!   nothing when it fails.
//!
//! [`subject`] defines what a kind must provide for the tests, [`plain`] has the laws of a single
//! state, [`drive`] the escrow law, and [`shop`] checks orders, stock and money together. The last
//! two are also run with deliberate bugs, which they must find.

mod account;
mod claim;
mod document;
mod drive;
mod json_reader;
mod order;
mod order_books;
mod order_goods;
mod order_payments;
mod plain;
mod quota;
mod shop;
mod sku;
mod subject;

use agora_domain::{Account, Claim, Document, Order, Quota, Sku};
use drive::{Fault, LogOrder};
use proptest::{
    strategy::Strategy,
    test_runner::{Config, TestCaseError, TestError, TestRunner},
};

/// Number of inputs per law, unless `PROPTEST_CASES` is set. All laws together take a few seconds.
const CASES: u32 = 4_000;

/// Runs a law with many inputs and returns the smallest one that breaks it.
fn search<S: Strategy>(strategy: &S, law: impl Fn(S::Value) -> Result<(), String>) -> Result<(), TestError<S::Value>> {
    // The smallest input is printed completely, so a file with seeds is not needed.
    // The default number of inputs that filters may reject is too small for a long search.
    let mut config = Config { failure_persistence: None, max_local_rejects: u32::MAX, ..Config::default() };
    if std::env::var_os("PROPTEST_CASES").is_none() {
        config.cases = CASES;
    }
    TestRunner::new(config).run(strategy, |input| law(input).map_err(TestCaseError::fail))
}

#[track_caller]
fn holds<S: Strategy>(strategy: &S, law: impl Fn(S::Value) -> Result<(), String>) {
    if let Err(broken) = search(strategy, law) {
        panic!("{broken}");
    }
}

#[track_caller]
fn is_caught<S: Strategy>(strategy: &S, law: impl Fn(S::Value) -> Result<(), String>) {
    assert!(search(strategy, law).is_err(), "a deliberate bug was not found");
}

mod replay {
    use super::*;

    #[test]
    fn of_a_sku() {
        holds(&drive::scripts::<Sku>(), |script| drive::replay::<Sku>(&script));
    }

    #[test]
    fn of_an_order() {
        holds(&drive::scripts::<Order>(), |script| drive::replay::<Order>(&script));
    }

    #[test]
    fn of_an_account() {
        holds(&drive::scripts::<Account>(), |script| drive::replay::<Account>(&script));
    }

    #[test]
    fn of_a_claim() {
        holds(&drive::scripts::<Claim>(), |script| drive::replay::<Claim>(&script));
    }

    #[test]
    fn of_a_document() {
        holds(&drive::scripts::<Document>(), |script| drive::replay::<Document>(&script));
    }

    #[test]
    fn of_a_quota() {
        holds(&drive::scripts::<Quota>(), |script| drive::replay::<Quota>(&script));
    }

    #[test]
    fn an_order_remembers_every_version_of_itself() {
        holds(&subject::actions::<Order>(), |actions| order::every_version_is_remembered(&actions));
    }
}

mod retry {
    use super::*;

    #[test]
    fn of_a_sku() {
        holds(&subject::actions::<Sku>(), |actions| plain::retry::<Sku>(&actions));
    }

    #[test]
    fn of_an_order() {
        holds(&subject::actions::<Order>(), |actions| plain::retry::<Order>(&actions));
    }

    #[test]
    fn of_an_account() {
        holds(&subject::actions::<Account>(), |actions| plain::retry::<Account>(&actions));
    }

    #[test]
    fn of_a_claim() {
        holds(&subject::actions::<Claim>(), |actions| plain::retry::<Claim>(&actions));
    }

    #[test]
    fn of_a_document() {
        holds(&subject::actions::<Document>(), |actions| plain::retry::<Document>(&actions));
    }

    #[test]
    fn of_a_quota() {
        holds(&subject::actions::<Quota>(), |actions| plain::retry::<Quota>(&actions));
    }
}

mod invariant {
    use super::*;

    #[test]
    fn of_a_sku() {
        holds(&subject::actions::<Sku>(), |actions| plain::invariant::<Sku>(&actions));
    }

    #[test]
    fn of_an_order() {
        holds(&subject::actions::<Order>(), |actions| plain::invariant::<Order>(&actions));
    }

    #[test]
    fn an_order_is_held_while_a_reason_is_open() {
        holds(&subject::actions::<Order>(), |actions| order::is_held_while_a_reason_is_open(&actions));
    }

    #[test]
    fn of_an_account() {
        holds(&subject::actions::<Account>(), |actions| plain::invariant::<Account>(&actions));
    }

    #[test]
    fn of_a_claim() {
        holds(&subject::actions::<Claim>(), |actions| plain::invariant::<Claim>(&actions));
    }

    #[test]
    fn of_a_document() {
        holds(&subject::actions::<Document>(), |actions| plain::invariant::<Document>(&actions));
    }

    #[test]
    fn of_a_quota() {
        holds(&subject::actions::<Quota>(), |actions| plain::invariant::<Quota>(&actions));
    }
}

mod shadow {
    use super::*;

    #[test]
    fn of_a_sku() {
        holds(&subject::actions::<Sku>(), |actions| plain::shadow::<Sku>(&actions));
    }

    #[test]
    fn of_an_account() {
        holds(&subject::actions::<Account>(), |actions| plain::shadow::<Account>(&actions));
    }

    #[test]
    fn of_a_quota() {
        holds(&subject::actions::<Quota>(), |actions| plain::shadow::<Quota>(&actions));
    }
}

mod total {
    use super::*;

    #[test]
    fn of_a_sku() {
        holds(&subject::events::<Sku>(), |events| plain::total::<Sku>(&events));
    }

    #[test]
    fn of_an_order() {
        holds(&subject::events::<Order>(), |events| plain::total::<Order>(&events));
    }

    #[test]
    fn of_an_account() {
        holds(&subject::events::<Account>(), |events| plain::total::<Account>(&events));
    }

    #[test]
    fn of_a_claim() {
        holds(&subject::events::<Claim>(), |events| plain::total::<Claim>(&events));
    }

    #[test]
    fn of_a_document() {
        holds(&subject::events::<Document>(), |events| plain::total::<Document>(&events));
    }

    #[test]
    fn of_a_quota() {
        holds(&subject::events::<Quota>(), |events| plain::total::<Quota>(&events));
    }
}

mod escrow {
    use super::*;

    /// Transactions commit in the order of the journal, so refusals can be checked.
    #[track_caller]
    fn in_order<E: subject::Subject>() {
        holds(&drive::scripts::<E>(), |script| drive::run::<E>(&script, LogOrder::AsJournalled, Fault::None));
    }

    /// Journalled transactions commit in any order and may be lost, which is more than a log does.
    #[track_caller]
    fn in_any_order<E: subject::Subject>() {
        holds(&drive::scripts::<E>(), |script| drive::run::<E>(&script, LogOrder::Any, Fault::None));
    }

    #[test]
    fn of_a_sku() {
        in_order::<Sku>();
    }

    #[test]
    fn of_a_sku_in_any_order() {
        in_any_order::<Sku>();
    }

    #[test]
    fn of_an_order() {
        in_order::<Order>();
    }

    #[test]
    fn of_an_order_in_any_order() {
        in_any_order::<Order>();
    }

    #[test]
    fn of_an_account() {
        in_order::<Account>();
    }

    #[test]
    fn of_an_account_in_any_order() {
        in_any_order::<Account>();
    }

    #[test]
    fn of_a_claim() {
        in_order::<Claim>();
    }

    #[test]
    fn of_a_claim_in_any_order() {
        in_any_order::<Claim>();
    }

    #[test]
    fn of_a_document() {
        in_order::<Document>();
    }

    #[test]
    fn of_a_document_in_any_order() {
        in_any_order::<Document>();
    }

    #[test]
    fn of_a_quota() {
        in_order::<Quota>();
    }

    #[test]
    fn of_a_quota_in_any_order() {
        in_any_order::<Quota>();
    }

    #[track_caller]
    fn catches<E: subject::Subject>(fault: Fault) {
        is_caught(&drive::scripts::<E>(), |script| drive::run::<E>(&script, LogOrder::AsJournalled, fault));
    }

    #[test]
    fn a_dropped_grant_that_is_not_returned_is_caught() {
        catches::<Sku>(Fault::IgnoresDrops);
    }

    #[test]
    fn an_actor_reloaded_with_grants_in_flight_is_caught() {
        catches::<Sku>(Fault::ReloadsInReign);
        catches::<Account>(Fault::ReloadsInReign);
        catches::<Quota>(Fault::ReloadsInReign);
    }

    #[test]
    fn a_second_transition_decided_while_the_first_is_in_flight_is_caught() {
        catches::<Order>(Fault::DecidesOnRows);
        catches::<Claim>(Fault::DecidesOnRows);
        catches::<Document>(Fault::DecidesOnRows);
    }

    #[test]
    fn a_refusal_proposed_before_its_reason_is_caught() {
        catches::<Sku>(Fault::RefusesNotNow);
    }
}

mod whole_shop {
    use super::*;

    #[track_caller]
    fn catches(fault: shop::Fault) {
        is_caught(&shop::scripts(), |script| shop::run(&script, fault));
    }

    #[test]
    fn keeps_its_invariants() {
        holds(&shop::scripts(), |script| shop::run(&script, shop::Fault::None));
    }

    #[test]
    fn a_cancelled_order_that_keeps_its_stock_is_caught() {
        catches(shop::Fault::CancelKeepsStock);
    }

    #[test]
    fn a_payment_without_a_decision_of_the_order_is_caught() {
        catches(shop::Fault::PaysWithoutDecision);
    }

    #[test]
    fn an_order_at_an_old_price_is_caught() {
        catches(shop::Fault::UsesOldPrices);
    }
}
