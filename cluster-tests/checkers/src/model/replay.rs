//! Replays the feed by transaction: events are in order, each request is there once, and none that
//! was reported as not applied.

use std::collections::HashMap;

use agora_history::{FeedEvent, Operation, Outcome, Run};

use super::{Transaction, Window, World, floor::Floor, log_time::time_ms};
use crate::{
    feed::{NO_REQUEST, due, is_bookkeeping},
    report::Report,
};

/// All operations of the history, by trace id.
pub(crate) struct Requests<'a> {
    pub(crate) all: Vec<Operation<'a>>,
    by_trace: HashMap<&'a str, usize>,
}

impl<'a> Requests<'a> {
    pub(crate) fn new(all: Vec<Operation<'a>>, report: &mut Report) -> Requests<'a> {
        let mut by_trace = HashMap::with_capacity(all.len());
        for (at, operation) in all.iter().enumerate() {
            let traces = operation.attempts.iter().map(|call| call.trace.as_str());
            for trace in traces {
                if let Some(other) = by_trace.insert(trace, at).filter(|other| *other != at) {
                    let ops = [all[other].op, operation.op];
                    report.find(format!("two operations share the trace id {trace}"), &ops, None);
                }
            }
        }
        Requests { all, by_trace }
    }

    fn find(&self, trace: &str) -> Option<&Operation<'a>> {
        self.by_trace.get(trace).map(|at| &self.all[*at])
    }
}

/// Replays the whole feed.
pub(crate) fn replay<'a>(
    run: &Run,
    feed: &'a [FeedEvent],
    requests: &Requests<'a>,
    applied: &Floor,
    report: &mut Report,
) -> World<'a> {
    let mut replay =
        Replay { world: World::new(run, &requests.all), requests, applied, report, last: (0, 0), time_ms: 0 };
    let mut from = 0;
    while from < feed.len() {
        let to = transaction_end(feed, from);
        replay.transaction(&feed[from..to]);
        from = to;
    }
    replay.world.end_ms = replay.time_ms;
    replay.world
}

/// Returns the end of a transaction, whose events are adjacent and have one trace id. Those of timers
/// and providers have none, but concern one object.
fn transaction_end(feed: &[FeedEvent], from: usize) -> usize {
    let first = &feed[from];
    let same = |event: &FeedEvent| event.index == first.index && event.trace_id == first.trace_id;
    // The claim of a provider's transaction id precedes the event of its payment.
    let object = |at: usize| feed[at..].iter().find(|event| event.aggregate != "claim").map(due);
    // The quotas and coupons that an expired order returns follow its own event.
    let is_returned = |at: usize| matches!(feed[at].aggregate.as_str(), "quota" | "coupon");
    // The end of a query for a captured payment can share its entry with a refund of that payment.
    let ends_query = |at: usize| feed[at].kind == "payment.attempt.changed" && feed[at].data["paid_at"].is_string();
    let is_alone = |at: usize| ends_query(at) || is_bookkeeping(&feed[at]);
    let is_related =
        |at: usize| at == from || (object(at) == object(from) || is_returned(at)) && !is_alone(at) && !is_alone(from);
    let continues = |at: usize| same(&feed[at]) && (first.trace_id != NO_REQUEST || is_related(at));
    (from..feed.len()).find(|at| !continues(*at)).unwrap_or(feed.len())
}

struct Replay<'a, 'b> {
    world: World<'a>,
    requests: &'b Requests<'a>,
    applied: &'b Floor,
    report: &'b mut Report,
    /// Index and position of the previous event.
    last: (u64, u32),
    time_ms: i64,
}

impl<'a> Replay<'a, '_> {
    fn transaction(&mut self, events: &'a [FeedEvent]) {
        let (index, trace) = (events[0].index, events[0].trace_id.as_str());
        let cause = self.requests.find(trace);
        let op = cause.map(|operation| operation.op);
        self.report.looked_at(events.len() as u64);
        events.iter().for_each(|event| self.in_order(event, op.as_slice()));
        // A channel also claims its medium.
        let is_of_shop = |event: &FeedEvent| !is_bookkeeping(event) && event.aggregate != "claim";
        if events.iter().any(is_bookkeeping) && !events.iter().any(is_of_shop) {
            return;
        }
        let timeline = &mut self.world.timeline;
        let known = cause.map_or(index, |operation| self.applied.before(operation.invoked).0);
        let before = Window { from: timeline.at_index(known), to: timeline.last() };
        timeline.indexes.push(index);
        let place = timeline.last();
        if trace != NO_REQUEST {
            if timeline.places.insert(trace, place).is_some() {
                let what = format!("the request of trace {trace} took effect again");
                self.report.find(what, op.as_slice(), Some(index));
            }
            self.requested(cause, trace, index);
        }
        let transaction = Transaction { events, cause, place, before, time_ms: self.time_ms };
        let kind = events[0].kind.as_str();
        match self.world.subjects.iter_mut().find(|subject| subject.has_event(kind)) {
            Some(subject) => subject.replay(&transaction, self.report),
            None => self.report.find(format!("an event of an unknown type: {kind}"), op.as_slice(), Some(index)),
        }
    }

    /// Positions within an entry have no gaps. Time never goes back, and is constant within an
    /// entry.
    fn in_order(&mut self, event: &FeedEvent, ops: &[u64]) {
        let (index, sub) = self.last;
        let follows = match event.index == index {
            true => event.sub == sub + 1,
            false => event.index > index && event.sub == 1,
        };
        if !follows {
            let what = format!("event ({}, {}) follows ({index}, {sub})", event.index, event.sub);
            self.report.find(what, ops, Some(event.index));
        }
        match time_ms(&event.time) {
            Some(time) if time == self.time_ms || (time > self.time_ms && event.index > index) => self.time_ms = time,
            Some(_) => {
                let what =
                    format!("log time {} differs within the entry, or is earlier than in the previous one", event.time);
                self.report.find(what, ops, Some(event.index));
            }
            None => self.report.find(format!("an invalid time: {}", event.time), ops, Some(event.index)),
        }
        self.last = (event.index, event.sub);
    }

    /// A client must have sent the request, and none may have been informed that it had no effect.
    fn requested(&mut self, cause: Option<&Operation<'a>>, trace: &str, index: u64) {
        let Some(operation) = cause else {
            self.report.find(format!("trace {trace} took effect without a request"), &[], Some(index));
            return;
        };
        let returned = match operation.outcome {
            Outcome::Yes | Outcome::Unknown => return,
            Outcome::Refused => "refused",
            Outcome::NotDone => "reported as not applied",
        };
        let what = format!("{:?} was {returned}, but took effect", operation.request);
        self.report.find(what, &[operation.op], Some(index));
    }
}
