//! C6: one key has one effect and one result.
//!
//! All definite responses under a key belong to the same request and are equal, to the byte and the
//! index; of a cart, whose quote is always current, only the parsed fields are compared.
//! Another request under a used key has no effect. At most one request per key is in the
//! feed, with all its events together. A key is reported as used or in flight only if another
//! request used it. A replayed result requires an earlier request that may have been applied.

use std::collections::{BTreeMap, HashMap, HashSet};

use agora_history::{Call, FeedEvent, Reply, RunData};

use crate::{Checked, feed::longest_feed, report::Report};

pub fn check(data: &RunData) -> Checked {
    let mut report = Report::new("C6", "one key has one effect and one result");
    let effects = effects(longest_feed(data), &mut report);
    let mut keys: BTreeMap<&str, Vec<&Call>> = BTreeMap::new();
    for call in data.calls.iter().filter(|call| call.request.is_write()) {
        match &call.key {
            Some(key) => keys.entry(key).or_default().push(call),
            None => report.find("a write without a key", &[call.op], call.index),
        }
    }
    report.looked_at(keys.len() as u64);
    let mut reused = 0u64;
    // A later release may add fields, order them differently, and reword refusals.
    let are_mixed = data.faults.iter().any(|fault| fault.is_of("N14") && fault.kind != "restart in a row");
    for (key, calls) in &keys {
        reused += u64::from(calls.iter().any(|call| call.trace != calls[0].trace));
        one_result(key, calls, are_mixed, &mut report);
        one_effect(key, calls, &effects, &mut report);
        conflict_is_true(key, calls, &mut report);
        replay_has_an_origin(key, calls, &mut report);
    }
    report.figure("keys_with_several_requests", reused as f64);
    report.figure("replayed_answers", data.calls.iter().filter(|call| call.replayed).count() as f64);
    report.done()
}

/// Returns the trace ids that have an effect. Events of one request that are not adjacent are two
/// effects.
fn effects<'a>(feed: &'a [FeedEvent], report: &mut Report) -> HashSet<&'a str> {
    let mut seen = HashSet::new();
    let mut last = (0, "");
    for event in feed.iter().filter(|event| event.trace_id.bytes().any(|digit| digit != b'0')) {
        let this = (event.index, event.trace_id.as_str());
        if this != last && !seen.insert(this.1) {
            report.find(format!("the request of trace {} took effect twice", this.1), &[], Some(event.index));
        }
        last = this;
    }
    seen
}

fn is_definite(call: &Call) -> bool {
    matches!(call.reply, Reply::Yes { .. } | Reply::Refused { .. })
}

fn one_result(key: &str, calls: &[&Call], are_mixed: bool, report: &mut Report) {
    let mut definite = calls.iter().filter(|call| is_definite(call));
    let Some(first) = definite.next() else { return };
    for other in definite {
        let differs = if other.request != first.request {
            "belong to different requests"
        } else if other.index != first.index {
            "name different entries"
        } else if other.reply != first.reply || other.body_hash != first.body_hash && !are_mixed {
            "differ"
        } else {
            continue;
        };
        let what = format!("responses under the key {key} {differs}: {:?}, {:?}", first.reply, other.reply);
        report.find(what, &[first.op, other.op], other.index);
    }
}

fn one_effect(key: &str, calls: &[&Call], effects: &HashSet<&str>, report: &mut Report) {
    let mut traces: HashMap<&str, &Call> = HashMap::new();
    let mut in_order: Vec<&Call> = Vec::new();
    for call in calls {
        if traces.insert(call.trace.as_str(), call).is_none() {
            in_order.push(call);
        }
    }
    let decided = calls.iter().find(|call| is_definite(call));
    let effective: Vec<&&Call> = in_order.iter().filter(|call| effects.contains(call.trace.as_str())).collect();
    let ops = || effective.iter().map(|call| call.op).collect::<Vec<u64>>();
    if effective.len() > 1 {
        report.find(format!("{} requests under the key {key} took effect", effective.len()), &ops(), None);
    }
    if let (Some(decided), Some(other)) = (decided, effective.first())
        && decided.trace != other.trace
        && decided.request != other.request
    {
        let what = format!("the key {key} belongs to {:?}, and {:?} took effect", decided.request, other.request);
        report.find(what, &[decided.op, other.op], decided.index);
    }
}

/// A replayed result must have been produced for an earlier request: one that is still in flight,
/// or whose response was lost or received. If all earlier requests were reported as not applied,
/// one of these reports was false.
fn replay_has_an_origin(key: &str, calls: &[&Call], report: &mut Report) {
    for call in calls.iter().filter(|call| call.replayed && is_definite(call)) {
        let mut before = calls
            .iter()
            .filter(|other| (other.op, other.attempt) != (call.op, call.attempt) && other.invoked < call.returned);
        let is_not_applied = |other: &&Call| {
            other.returned <= call.invoked && matches!(other.reply, Reply::NotDone { status: 500..=599, .. })
        };
        if before.all(is_not_applied) {
            let what =
                format!("the key {key} has a stored result, but all earlier requests were reported as not applied");
            report.find(what, &[call.op], call.index);
        }
    }
}

/// A conflict is reported only if another request has used the key.
fn conflict_is_true(key: &str, calls: &[&Call], report: &mut Report) {
    for call in calls {
        let Reply::NotDone { code, .. } = &call.reply else { continue };
        let before =
            |other: &&&Call| other.invoked < call.returned && (other.op, other.attempt) != (call.op, call.attempt);
        let others = || calls.iter().filter(before);
        let is_true = match code.as_str() {
            "IDEMPOTENCY_KEY_REUSED" => others().any(|other| other.request != call.request),
            "IDEMPOTENCY_IN_FLIGHT" => others().next().is_some(),
            _ => true,
        };
        if !is_true {
            report.find(format!("{code} for the key {key}, which no other request had used"), &[call.op], None);
        }
    }
}

#[cfg(test)]
mod tests {
    use agora_history::{Answer, Fault, Item, Op, Refusal};

    use super::*;

    fn call(attempt: u32, invoked: u64, reply: Reply, replayed: bool) -> Call {
        Call {
            op: 1,
            attempt,
            client: 1,
            node: 1,
            invoked,
            returned: invoked + 10,
            key: Some("key".to_owned()),
            trace: format!("{:032x}", 1),
            level: None,
            min_index: None,
            request: Op::CreateAccount { name: "a".to_owned() },
            reply,
            index: Some(7),
            staleness_ms: None,
            leader: None,
            replayed,
            body_hash: Some(1),
            api_key: None,
        }
    }

    #[test]
    fn a_replayed_result_requires_an_earlier_request() {
        let yes = || Reply::Yes { status: 201, answer: Answer::Orders(Vec::new()) };
        let no = || Reply::NotDone { status: 503, code: "NO_LEADER".to_owned() };
        let lost = || Reply::Unknown { status: None, why: "lost".to_owned() };
        let finds = |calls: Vec<Call>| check(&RunData { calls, ..RunData::default() }).findings.len();
        assert_eq!(finds(vec![call(0, 0, no(), false), call(1, 20, yes(), true)]), 1, "the first was applied");
        assert_eq!(finds(vec![call(0, 0, yes(), true)]), 1, "there was no earlier request");
        assert_eq!(finds(vec![call(0, 0, no(), false), call(1, 20, yes(), false)]), 0);
        assert_eq!(finds(vec![call(0, 0, lost(), false), call(1, 20, yes(), true)]), 0);
        assert_eq!(finds(vec![call(0, 0, no(), false), call(1, 5, yes(), true)]), 0, "the first may still be running");
    }

    #[test]
    fn another_release_may_send_other_bytes_but_no_other_result() {
        let finds = |replayed: Vec<Item>, kind: &str| {
            let yes = |hash, items| {
                let reply = Reply::Yes { status: 200, answer: Answer::Orders(items) };
                Call { body_hash: Some(hash), ..call(0, hash, reply, false) }
            };
            let fault = Fault { nemesis: "N14".to_owned(), kind: kind.to_owned(), ..Fault::default() };
            let calls = vec![yes(1, Vec::new()), yes(2, replayed)];
            check(&RunData { calls, faults: vec![fault], ..RunData::default() }).findings.len()
        };
        assert_eq!(finds(Vec::new(), "return to the last release"), 0);
        assert_eq!(finds(Vec::new(), "restart in a row"), 1);
        assert_eq!(finds(vec![Item::Refused(Refusal::default())], "return to the last release"), 1);
    }
}
