//! Runs that keep every promise pass all checkers.

use std::collections::BTreeMap;

use agora_checkers::{
    all,
    testing::{Plan, perfect_run},
};
use agora_history::Reply;

#[test]
fn perfect_runs_pass_every_checker() {
    for seed in 1..=12 {
        let plan = Plan { seed, operations: 900, clients: 2 + seed as u32, ..Plan::default() };
        let data = perfect_run(&plan);
        for checker in all() {
            let checked = checker(&data);
            assert!(checked.findings.is_empty(), "seed {seed}: {checked:#?}");
            assert!(checked.checked > 0, "seed {seed}: {} checked nothing", checked.checker);
        }
    }
}

#[test]
fn short_perfect_runs_pass_every_checker() {
    for seed in 0..500 {
        let data = perfect_run(&Plan { seed, operations: 150, clients: 8, skus: 3, ..Plan::default() });
        for checker in all() {
            let checked = checker(&data);
            assert!(checked.findings.is_empty() && checked.undecided == 0, "seed {seed}: {checked:#?}");
        }
    }
}

#[test]
fn perfect_runs_with_documents_pass_every_checker() {
    let mut seen: BTreeMap<String, u32> = BTreeMap::new();
    for seed in 0..100 {
        let data = perfect_run(&Plan { seed, operations: 400, documents: 2, ..Plan::default() });
        for checker in all() {
            let checked = checker(&data);
            assert!(checked.findings.is_empty() && checked.undecided == 0, "seed {seed}: {checked:#?}");
        }
        let by_itself = data.feeds[&1].iter().filter(|event| event.trace_id.bytes().all(|digit| digit == b'0'));
        let refusals = data.calls.iter().filter_map(|call| match &call.reply {
            Reply::Refused { refusal, .. } => Some(&refusal.code),
            _ => None,
        });
        for what in by_itself.map(|event| &event.kind).chain(refusals) {
            *seen.entry(what.clone()).or_default() += 1;
        }
    }
    for what in ["catalog.category.changed", "PARENT_CYCLE", "IN_USE", "VERSION_MISMATCH", "NOT_FOUND"] {
        assert!(seen.get(what).is_some_and(|count| *count > 50), "{what} is too rare: {seen:?}");
    }
}

#[test]
fn runs_without_responses_pass() {
    let plan = Plan { operations: 300, trouble: 1, ..Plan::default() };
    let data = perfect_run(&plan);
    for name in ["C1", "C6", "C9"] {
        let checked = all().into_iter().map(|checker| checker(&data)).find(|checked| checked.checker == name);
        let checked = checked.expect("a checker");
        assert!(checked.findings.is_empty(), "{checked:#?}");
    }
}
