//! Writes that were lost, repeated, or applied without a request.

use super::*;

#[test]
fn a_lost_acknowledged_order_is_rejected() {
    caught_by(&["C1"], |data| {
        let (at, call) = first(data, is_place)?;
        let order = order_of(&mut data.calls[at].reply)?.id.clone();
        each_feed(data, |feed| {
            feed.retain(|event| event.trace_id != call.trace);
            renumber(feed);
        });
        data.finals.nodes.values_mut().for_each(|node| drop(node.orders.remove(&order)));
        Some(())
    });
}

#[test]
fn an_order_missing_on_one_node_is_rejected() {
    caught_by(&["C1", "C9"], |data| {
        let (at, _) = first(data, is_place)?;
        let order = order_of(&mut data.calls[at].reply)?.id.clone();
        data.finals.nodes.get_mut(&2)?.orders.remove(&order).map(drop)
    });
}

#[test]
fn an_order_missing_on_all_nodes_is_rejected() {
    caught_by(&["C1"], |data| {
        let (at, _) = first(data, is_place)?;
        let order = order_of(&mut data.calls[at].reply)?.id.clone();
        data.finals.nodes.values_mut().try_for_each(|node| node.orders.remove(&order).map(drop))
    });
}

#[test]
fn an_acknowledged_step_that_was_undone_is_rejected() {
    caught_by(&["C1"], |data| {
        let (at, _) = first(data, |call| matches!(call.request, Op::Pay { .. }))?;
        let id = order_of(&mut data.calls[at].reply)?.id.clone();
        data.finals.nodes.values_mut().try_for_each(|node| {
            let order = node.orders.get_mut(&id)?;
            order.steps.remove(1);
            Some(())
        })
    });
}

#[test]
fn a_second_effect_under_one_key_is_rejected() {
    caught_by(&["C1", "C6"], |data| {
        let (_, call) = first(data, |call| matches!(call.request, Op::Receive { .. }))?;
        repeat(data, &call.trace, true);
        Some(())
    });
}

#[test]
fn a_second_effect_in_the_same_entry_is_rejected() {
    caught_by(&["C1"], |data| {
        let (_, call) = first(data, |call| matches!(call.request, Op::AdjustWallet { .. }))?;
        repeat(data, &call.trace, false);
        Some(())
    });
}

#[test]
fn an_unknown_write_applied_twice_is_rejected() {
    caught_by(&["C1", "C6"], |data| {
        let calls = data.calls.clone();
        let unknown = operations(&calls).into_iter().filter(|operation| operation.outcome == Outcome::Unknown);
        let trace = unknown
            .map(|operation| operation.attempts[0].trace.clone())
            .find(|trace| data.feeds[&1].iter().any(|event| event.trace_id == *trace))?;
        repeat(data, &trace, true);
        Some(())
    });
}

#[test]
fn an_effect_reported_as_not_applied_is_rejected() {
    caught_by(&["C1"], |data| {
        let (at, _) = first(data, |call| is_place(call) && call.attempt == 0)?;
        data.calls[at].reply = Reply::NotDone { status: 503, code: "NO_LEADER".to_owned() };
        data.calls[at].index = None;
        Some(())
    });
}

#[test]
fn a_refused_write_with_an_effect_is_rejected() {
    caught_by(&["C1"], |data| {
        let (at, _) = first(data, |call| is_place(call) && call.attempt == 0)?;
        let refusal = Refusal { code: "NOT_FOUND".to_owned(), ..Refusal::default() };
        data.calls[at].reply = Reply::Refused { status: 404, refusal };
        Some(())
    });
}

#[test]
fn an_acknowledged_write_without_an_effect_is_rejected() {
    caught_by(&["C1"], |data| {
        let (_, call) = first(data, |call| matches!(call.request, Op::AdjustWallet { .. }))?;
        let at = data.calls.iter().position(|other| {
            matches!(other.reply, Reply::Unknown { .. })
                && matches!(other.request, Op::AdjustWallet { .. } | Op::Place(_))
                && !data.feeds[&1].iter().any(|event| event.trace_id == other.trace)
        })?;
        data.calls[at].reply = call.reply;
        data.calls[at].index = call.index;
        Some(())
    });
}

#[test]
fn an_effect_without_a_request_is_rejected() {
    caught_by(&["C1"], |data| {
        let (_, call) = first(data, |call| matches!(call.request, Op::Receive { .. }))?;
        each_feed(data, |feed| {
            for event in feed.iter_mut().filter(|event| event.trace_id == call.trace) {
                event.trace_id = "f".repeat(32);
            }
        });
        Some(())
    });
}

#[test]
fn an_applied_altered_body_is_rejected() {
    caught_by(&["C1", "C6"], |data| {
        let reused =
            |call: &Call| matches!(&call.reply, Reply::NotDone { code, .. } if code == "IDEMPOTENCY_KEY_REUSED");
        let altered = data.calls.iter().find(|call| reused(call))?.clone();
        let first =
            data.calls.iter().find(|call| call.key == altered.key && call.trace != altered.trace)?.trace.clone();
        each_feed(data, |feed| {
            for event in feed.iter_mut().filter(|event| event.trace_id == first) {
                event.trace_id.clone_from(&altered.trace);
            }
        });
        Some(())
    });
}

#[test]
fn two_requests_with_results_under_one_key_are_rejected() {
    caught_by(&["C6"], |data| {
        let (at, _) = first(data, is_place)?;
        let key = data.calls[at].key.clone();
        let (other, _) = acknowledged(data).filter(|(_, call)| is_place(call)).nth(9)?;
        data.calls[other].key = key;
        Some(())
    });
}

/// Repeats a successful write under its key. The response is the first one after `change`.
fn repeat_request(data: &mut RunData, change: impl Fn(&mut Call)) -> Option<()> {
    let (_, mut again) = first(data, is_place)?;
    again.attempt += 1;
    again.replayed = true;
    again.invoked = data.calls.last()?.returned + 10;
    again.returned = again.invoked + 100;
    change(&mut again);
    data.calls.push(again);
    Some(())
}

#[test]
fn a_repeated_request_gets_the_same_result() {
    let mut data = perfect_run(&Plan { operations: 1_500, ..Plan::default() });
    repeat_request(&mut data, |_| ()).unwrap();
    for (name, checker) in CHECKERS {
        let checked = checker(&data);
        assert!(checked.findings.is_empty(), "{name}: {checked:#?}");
    }
}

#[test]
fn a_replayed_result_that_differs_by_a_byte_is_rejected() {
    caught_by(&["C6"], |data| repeat_request(data, |again| again.body_hash = again.body_hash.map(|hash| hash ^ 1)));
}

#[test]
fn only_another_release_may_reword_a_replayed_refusal() {
    let mut data = perfect_run(&Plan { operations: 1_500, ..Plan::default() });
    data.faults.retain(|fault| !fault.is_of("N14"));
    let is_refused = |call: &&Call| call.key.is_some() && matches!(call.reply, Reply::Refused { .. });
    let mut again = data.calls.iter().find(is_refused).unwrap().clone();
    again.attempt += 1;
    again.replayed = true;
    again.invoked = data.calls.last().unwrap().returned + 10;
    again.returned = again.invoked + 100;
    again.body_hash = again.body_hash.map(|hash| hash ^ 1);
    data.calls.push(again);
    assert_eq!(c06_one_effect::check(&data).findings.len(), 1);
    let mut upgrade = data.faults[0].clone();
    upgrade.nemesis = "N14".to_owned();
    upgrade.kind = "restart in a row".to_owned();
    data.faults.push(upgrade.clone());
    assert_eq!(c06_one_effect::check(&data).findings.len(), 1, "only one release was running");
    upgrade.kind = "upgrade".to_owned();
    data.faults.push(upgrade);
    assert_eq!(c06_one_effect::check(&data).findings.len(), 0);
}

#[test]
fn a_replayed_result_with_another_index_is_rejected() {
    caught_by(&["C6"], |data| repeat_request(data, |again| again.index = again.index.map(|index| index + 1)));
}

#[test]
fn a_refusal_after_a_success_is_rejected() {
    caught_by(&["C6"], |data| {
        repeat_request(data, |again| {
            let refusal = Refusal { code: "INVENTORY_SHORTAGE".to_owned(), ..Refusal::default() };
            again.reply = Reply::Refused { status: 409, refusal };
        })
    });
}

#[test]
fn a_false_key_conflict_is_rejected() {
    caught_by(&["C6"], |data| {
        let reused =
            |call: &&mut Call| matches!(&call.reply, Reply::NotDone { code, .. } if code == "IDEMPOTENCY_KEY_REUSED");
        data.calls.iter_mut().find(reused)?.key = Some("an unused key".to_owned());
        Some(())
    });
}
