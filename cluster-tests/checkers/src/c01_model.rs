//! C1: every response, against an independent model that replays the log.
//!
//! This is the only checker that knows prices, stock, money, the life of an order and the tree of categories. All others see
//! ids, versions, indexes and digests.
//!
//! The feed of one node is replayed transaction by transaction on the [model](crate::model). C9
//! checks that all nodes return the same feed. Then:
//!
//! - every event must be legal at its position, and the events of a request must be exactly what it
//!   asked for, with the prices, holds and refunds of that moment. An event without a request must
//!   be an expired order, a scheduled change or a report that the payment provider can have sent;
//! - after every transaction, stock and money must add up, and no limit of a rule is exceeded;
//! - every acknowledged write took effect exactly once, and is on every node at the end;
//! - the response to a write must show the state after its own transaction, at its index, and the
//!   response to a read the state at the index it names. Every successful response names an index,
//!   so none escapes this comparison;
//! - a refusal must be true at some index between the highest one that any client had received
//!   before the request, and its own;
//! - a request that is sent after a response gets a higher index than that response;
//! - refused and unapplied requests left nothing in the feed, and one with an unknown outcome took
//!   effect at most once;
//! - the state that the nodes return at the end equals the model, and every payment that the provider
//!   has collected is captured. The trial balance is zero, and agrees with the provider's books.
//!
//! The order of the log explains all responses and agrees with the clients' clock. So the shop is
//! linearizable, and no search for such an order is needed.

use agora_history::{Answer, Call, FeedEvent, FeedPage, Op, Operation, Refusal, Reply, RunData, operations};

use crate::{
    Checked,
    feed::longest_feed,
    model::{
        Place, Verdict, Window, World, Write,
        floor::{Floor, binds, is_linearizable},
        log_time,
        replay::{Requests, replay},
    },
    report::Report,
};

pub fn check(data: &RunData) -> Checked {
    let mut report = Report::new("C1", "every response agrees with a model that replays the log");
    if data.feeds.is_empty() {
        report.find("no node returned its feed", &[], None);
        return report.done();
    }
    let feed = longest_feed(data);
    let floor = Floor::new(&data.calls);
    let requests = Requests::new(operations(&data.calls), &mut report);
    let world = replay(&data.run, feed, &requests, &Floor::of_leaders(&data.calls), &mut report);
    log_time::check(data, feed, &requests.all, &floor, &mut report);
    report.figure("events", feed.len() as f64);
    report.figure("transactions", f64::from(world.timeline.last()));
    let mut model = Model { world, floor, report, acknowledged: 0 };
    let mut unknown_and_done = 0u64;
    for operation in &requests.all {
        model.report.looked_at(1);
        if operation.request.is_write() {
            unknown_and_done += u64::from(model.write(operation));
        } else {
            operation.attempts.iter().for_each(|call| model.read(call, feed));
        }
    }
    model.at_the_end(data);
    let Model { world, mut report, .. } = model;
    world.subjects.iter().for_each(|subject| subject.sum_up(world.end_ms, &mut report));
    report.figure("unknowns_that_happened", unknown_and_done as f64);
    report.done()
}

struct Model<'a> {
    world: World<'a>,
    floor: Floor,
    report: Report,
    /// The highest index of an acknowledged write that took effect.
    acknowledged: u64,
}

impl<'a> Model<'a> {
    /// Judges a write. Returns true if its outcome was unknown and it took effect.
    fn write(&mut self, operation: &Operation<'a>) -> bool {
        let place = self.world.timeline.place_of(&operation.attempts[0].trace);
        let happened_at = place.map(|place| self.world.timeline.index_of(place));
        self.real_time(operation, happened_at);
        let Some(call) = operation.decisive else { return place.is_some() };
        let verdict = match (&call.reply, call.index) {
            (Reply::Yes { answer, .. }, Some(index)) => self.accepted(operation, answer, place, index),
            (Reply::Refused { refusal, .. }, Some(index)) => self.refused(operation, refusal, index),
            (Reply::Yes { .. } | Reply::Refused { .. }, None) => Err("a response without an index".to_owned()),
            // A missing object is reported without an entry, so it must have been missing at the
            // time of the request.
            (Reply::NotDone { status: 404, code }, _) => {
                self.refused(operation, &Refusal { code: code.clone(), ..Refusal::default() }, 0)
            }
            _ => Ok(()),
        };
        if let Err(why) = verdict {
            let (known, _) = self.floor.before(operation.invoked);
            let what = format!(
                "{:?} at index {:?}, requested at index {known} or later: {why}",
                operation.request, call.index
            );
            self.report.find(what, &[operation.op], call.index);
        }
        false
    }

    /// Checks that a write lies after all entries that any client had received before the request.
    /// Only a replayed response may belong to such an entry.
    fn real_time(&mut self, operation: &Operation<'a>, happened_at: Option<u64>) {
        let (floor, by) = self.floor.before(operation.invoked);
        let response = operation.decisive.filter(|call| binds(call));
        let replayed = response.is_some_and(|call| call.replayed);
        for index in happened_at.into_iter().chain(response.and_then(|call| call.index)) {
            if index < floor || (index == floor && floor > 0 && !replayed) {
                let what = format!(
                    "{:?} is at index {index}, but index {floor} had been returned before the request",
                    operation.request
                );
                let ops: Vec<u64> = std::iter::once(operation.op).chain(by).collect();
                self.report.find(what, &ops, Some(index));
                return;
            }
        }
    }

    /// `place` is the write's transaction, if it has one, and `index` the one that its response
    /// names.
    fn explain<'b>(&self, operation: &'b Operation<'a>, place: Option<Place>, index: u64) -> Write<'a, 'b> {
        let timeline = &self.world.timeline;
        let entry = Window { from: timeline.at_index(index.saturating_sub(1)), to: timeline.at_index(index) };
        let from = timeline.at_index(self.floor.before(operation.invoked).0);
        Write { operation, place, entry, window: Window { from, to: entry.to.max(from) } }
    }

    fn accepted(&mut self, operation: &Operation<'a>, answer: &'a Answer, place: Option<Place>, index: u64) -> Verdict {
        if let Some(place) = place {
            let at = self.world.timeline.index_of(place);
            self.acknowledged = self.acknowledged.max(at);
            if at != index {
                return Err(format!("the response names index {index}, the feed {at}"));
            }
        }
        let write = self.explain(operation, place, index);
        let mut subjects = self.world.subjects.iter_mut();
        subjects.find_map(|subject| subject.accepted(&write, answer, &mut self.report)).unwrap_or_else(|| {
            Err(match place {
                Some(_) => format!("the response {answer:?} does not match the request"),
                None => "acknowledged, but not in the feed".to_owned(),
            })
        })
    }

    fn refused(&mut self, operation: &Operation<'a>, refusal: &Refusal, index: u64) -> Verdict {
        let write = self.explain(operation, None, index);
        let mut subjects = self.world.subjects.iter_mut();
        subjects
            .find_map(|subject| subject.refused(&write, refusal, &mut self.report))
            .unwrap_or_else(|| Err(format!("{} cannot be the refusal of this request", refusal.code)))
    }

    fn read(&mut self, call: &Call, feed: &[FeedEvent]) {
        if is_linearizable(call) {
            self.sees_all_before(call);
        }
        let verdict = match (&call.reply, call.index) {
            (Reply::Yes { .. }, None) => Err("a response without an index".to_owned()),
            (Reply::Yes { answer, .. }, Some(index)) => match (&call.request, answer) {
                (Op::ReadFeed { after, .. }, Answer::Feed(page)) => page_of(feed, *after, page),
                (request, answer) => {
                    let place = self.world.timeline.at_index(index);
                    let mut subjects = self.world.subjects.iter();
                    subjects
                        .find_map(|subject| subject.read(request, answer, place))
                        .unwrap_or_else(|| Err(format!("the response {answer:?} does not match the request")))
                }
            },
            (_, Some(index)) if found_nothing(call) && self.existed(&call.request, index) => {
                Err("it found nothing, but the object existed".to_owned())
            }
            _ => return,
        };
        if let Err(why) = verdict {
            self.report.find(format!("{:?} at index {:?}: {why}", call.request, call.index), &[call.op], call.index);
        }
    }

    fn existed(&self, request: &Op, index: u64) -> bool {
        let place = self.world.timeline.at_index(index);
        self.world.subjects.iter().any(|subject| subject.existed(request, place))
    }

    /// A linearizable read sees everything that any client had received before the request.
    fn sees_all_before(&mut self, call: &Call) {
        let (floor, by) = self.floor.before(call.invoked);
        let nothing = found_nothing(call);
        let what = match call.index {
            Some(index) if index < floor && (nothing || matches!(call.reply, Reply::Yes { .. })) => {
                format!("{:?} saw index {index}, but {floor} had been returned before", call.request)
            }
            // An object that was removed since then may have been missing already.
            _ if nothing && self.existed(&call.request, floor) && self.existed(&call.request, u64::MAX) => {
                format!("{:?} found nothing, but the object existed at index {floor}", call.request)
            }
            _ => return,
        };
        let ops: Vec<u64> = std::iter::once(call.op).chain(by).collect();
        self.report.find(what, &ops, Some(call.index.unwrap_or(floor)));
    }

    /// Every node has all acknowledged writes, and returns the state of the model at its index.
    fn at_the_end(&mut self, data: &RunData) {
        let acknowledged = self.acknowledged;
        for (node, feed) in &data.feeds {
            let last = feed.last().map_or(0, |event| event.index);
            if last < acknowledged {
                let what =
                    format!("the feed of node {node} ends at {last}, before {acknowledged}, which was acknowledged");
                self.report.find(what, &[], Some(last));
            }
        }
        let highest = self.floor.highest();
        for (node, returned) in &data.finals.nodes {
            let mut wrong: Vec<String> = Vec::new();
            if returned.index < highest {
                wrong.push(format!("it ends at {}, but {highest} had been returned", returned.index));
            }
            let difference: i64 = returned.balances.iter().flat_map(|balances| balances.values()).sum();
            if difference != 0 {
                wrong.push(format!("the trial balance is {difference} instead of zero"));
            }
            let place = self.world.timeline.at_index(returned.index);
            for subject in &self.world.subjects {
                self.report.looked_at(subject.at_the_end(returned, place, &mut wrong));
            }
            for why in wrong {
                self.report.find(format!("node {node} at the end: {why}"), &[], Some(returned.index));
            }
        }
    }
}

/// Returns whether the response to a read says that the object does not exist.
fn found_nothing(call: &Call) -> bool {
    match (&call.request, &call.reply) {
        // A stored refusal, which has the index of its own entry.
        (Op::ReadKey { .. }, Reply::Refused { .. }) => false,
        (_, reply) => matches!(reply, Reply::NotDone { status: 404, .. } | Reply::Refused { status: 404, .. }),
    }
}

/// A page contains all events after `after` up to `next_after`, in order.
fn page_of(feed: &[FeedEvent], after: u64, page: &FeedPage) -> Verdict {
    let next = page.next_after;
    let last = page.places.last().map_or(after, |place| place.0);
    if next < last || next > page.head_index.max(after) {
        return Err(format!("the page ends at {last}, the feed at {}, and it continues after {next}", page.head_index));
    }
    let from = feed.partition_point(|event| event.index <= after);
    let to = feed.partition_point(|event| event.index <= next).max(from);
    let truth = feed[from..to].iter().map(|event| (event.index, event.sub));
    if page.places.iter().copied().eq(truth) {
        return Ok(());
    }
    let (returned, there) = (page.places.len(), to - from);
    Err(format!("{returned} events are returned after {after} up to {next}, and the feed has {there} others"))
}
