//! The independent model of the shop: its state after every transaction of the feed. It was written
//! only from the README and the description of the API.
//!
//! Places count *transactions*: 0 is the empty shop, n the state after the n-th transaction of the
//! feed. An entry holds several transactions, so "at index i" means after the last transaction of
//! an entry up to i. Every value keeps its history, so that any response can be compared with the
//! state that it claims to show.
//!
//! The [replay] knows places, traces and time. [Subjects](Subject) know what the transactions mean.
//! Stock, money, orders and all that prices them are one subject, because they must add up together.
//! Every other kind of document is another one: a file in this folder, and a line in [`subjects`].
//! A run with several locations has the single subject [`warehouse`], and one with disputes and
//! corrected orders the single subject [`books`], which [`agents`] contains in a run with agents.

mod agents;
mod api_keys;
mod books;
mod categories;
pub(crate) mod floor;
pub(crate) mod log_time;
mod objects;
pub(crate) mod replay;
mod settings;
mod trade;
mod warehouse;

use std::collections::HashMap;

use agora_history::{Answer, FeedEvent, NodeFinals, Op, Operation, Refusal, Run};

use crate::report::Report;

fn subjects<'a>(run: &Run, requests: &[Operation<'a>]) -> Vec<Box<dyn Subject<'a> + 'a>> {
    if requests.iter().any(|operation| matches!(operation.request, Op::Warehouse(_))) {
        return vec![Box::new(warehouse::Warehouse::default())];
    }
    if requests.iter().any(|operation| matches!(operation.request, Op::Agents(_))) {
        return vec![Box::new(agents::Agents::default())];
    }
    if requests.iter().any(|operation| matches!(operation.request, Op::Books(_))) {
        return vec![Box::new(books::Books::default())];
    }
    vec![
        Box::new(trade::Trade::new(run.settings.contains_key(Run::UPGRADING))),
        Box::new(categories::Categories::default()),
        Box::new(settings::Settings::default()),
        Box::new(api_keys::ApiKeys::default()),
    ]
}

/// A part of the shop with events, requests and responses of its own.
///
/// A verdict of `None` means that the subject does not know the request, or that the response does
/// not belong to it.
pub(crate) trait Subject<'a> {
    /// Returns whether events of this type, such as `catalog.sku.created`, belong to the subject.
    fn has_event(&self, kind: &str) -> bool;

    /// Applies a transaction. Reports every event that was impossible in the state before it, and
    /// every difference from the events that the request had to cause there.
    fn replay(&mut self, transaction: &Transaction<'a, '_>, report: &mut Report);

    /// Judges the successful response to a write.
    fn accepted(&mut self, write: &Write<'a, '_>, answer: &'a Answer, report: &mut Report) -> Option<Verdict>;

    /// Judges the refusal of a write.
    fn refused(&mut self, write: &Write<'a, '_>, refusal: &Refusal, report: &mut Report) -> Option<Verdict>;

    /// Judges the successful response to a read that shows the state at `place`.
    fn read(&self, request: &Op, answer: &Answer, place: Place) -> Option<Verdict>;

    /// Returns whether the object of a read existed at `place`.
    fn existed(&self, request: &Op, place: Place) -> bool;

    /// Compares everything that a node returned at the end with the state at `place`. Adds the
    /// differences to `wrong` and returns the number of compared objects.
    fn at_the_end(&self, returned: &NodeFinals, place: Place, wrong: &mut Vec<String>) -> u64;

    /// Reports findings that need the whole run, which ended at the log time `end_ms`.
    fn sum_up(&self, _end_ms: i64, _report: &mut Report) {}
}

/// `Err` describes the error.
pub(crate) type Verdict = Result<(), String>;

/// Number of a transaction; 0 is the empty shop.
pub(crate) type Place = u32;

#[derive(Clone, Copy, Debug)]
pub(crate) struct Window {
    pub(crate) from: Place,
    pub(crate) to: Place,
}

impl Window {
    /// Returns whether something is true at one of the places.
    pub(crate) fn any(self, is_true: impl FnMut(Place) -> bool) -> bool {
        // Most requests are decided shortly before their entry.
        (self.from..=self.to).rev().any(is_true)
    }
}

/// The events of one request, or those of timers and providers that concern one object.
pub(crate) struct Transaction<'a, 'b> {
    pub(crate) events: &'a [FeedEvent],
    /// `None` for timers and providers.
    pub(crate) cause: Option<&'b Operation<'a>>,
    pub(crate) place: Place,
    /// The states that its decision may have read, up to the one before it.
    pub(crate) before: Window,
    /// Log time of its entry, since the Unix epoch.
    pub(crate) time_ms: i64,
}

/// A write with a definite response.
pub(crate) struct Write<'a, 'b> {
    pub(crate) operation: &'b Operation<'a>,
    /// Its transaction; `None` if it changed nothing.
    pub(crate) place: Option<Place>,
    /// The entry that the response names, including the state before it.
    pub(crate) entry: Window,
    /// The places where a refusal may have been true: from what any client knew before the request
    /// to the end of `entry`.
    pub(crate) window: Window,
}

/// All values of a variable, each with the transaction that set it.
#[derive(Clone, Debug)]
pub(crate) struct Past<T> {
    steps: Vec<(Place, T)>,
}

impl<T> Default for Past<T> {
    fn default() -> Self {
        Past { steps: Vec::new() }
    }
}

impl<T: Clone> Past<T> {
    pub(crate) fn now(&self) -> Option<T> {
        self.steps.last().map(|(_, value)| value.clone())
    }

    pub(crate) fn first(&self) -> Option<T> {
        self.steps.first().map(|(_, value)| value.clone())
    }

    /// Sets a value. If a transaction sets it twice, the last one remains.
    pub(crate) fn set(&mut self, place: Place, value: T) {
        match self.steps.last_mut() {
            Some((last, old)) if *last == place => *old = value,
            _ => self.steps.push((place, value)),
        }
    }

    /// Returns the value after a transaction, or `None` before the first value.
    pub(crate) fn at(&self, place: Place) -> Option<T> {
        let after = self.steps.partition_point(|(from, _)| *from <= place);
        after.checked_sub(1).map(|at| self.steps[at].1.clone())
    }

    /// Returns the values between two places, both included, newest first, each with the place
    /// where it was set.
    pub(crate) fn during(&self, from: Place, to: Place) -> impl Iterator<Item = (Place, T)> + '_ {
        let first = self.steps.partition_point(|(place, _)| *place <= from).saturating_sub(1);
        let after = self.steps.partition_point(|(place, _)| *place <= to).max(first);
        self.steps[first..after].iter().rev().map(move |(place, value)| ((*place).max(from), value.clone()))
    }
}

/// The index of each transaction and the transaction of each request.
#[derive(Debug)]
pub(crate) struct Timeline<'a> {
    /// Index of each transaction, beginning with that of the empty shop.
    indexes: Vec<u64>,
    /// Transaction of each request, by trace id.
    places: HashMap<&'a str, Place>,
}

impl Timeline<'_> {
    pub(crate) fn last(&self) -> Place {
        (self.indexes.len() - 1) as Place
    }

    /// Returns the last transaction of the entries up to an index.
    pub(crate) fn at_index(&self, index: u64) -> Place {
        (self.indexes.partition_point(|at| *at <= index).max(1) - 1) as Place
    }

    pub(crate) fn index_of(&self, place: Place) -> u64 {
        self.indexes[place as usize]
    }

    /// Returns the transaction of the request with this trace id, if it had an effect.
    pub(crate) fn place_of(&self, trace: &str) -> Option<Place> {
        self.places.get(trace).copied()
    }
}

/// The shop with its history.
pub(crate) struct World<'a> {
    pub(crate) timeline: Timeline<'a>,
    pub(crate) subjects: Vec<Box<dyn Subject<'a> + 'a>>,
    /// Log time of the last entry, in milliseconds since the Unix epoch.
    pub(crate) end_ms: i64,
}

impl<'a> World<'a> {
    fn new(run: &Run, requests: &[Operation<'a>]) -> Self {
        let timeline = Timeline { indexes: vec![0], places: HashMap::new() };
        World { timeline, subjects: subjects(run, requests), end_ms: 0 }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_past_returns_every_value_in_a_range() {
        let mut past = Past::default();
        for (place, value) in [(2, 'a'), (5, 'b'), (5, 'c'), (9, 'd')] {
            past.set(place, value);
        }
        let at = |place| past.at(place);
        assert_eq!((at(1), at(2), at(4), at(5), at(99)), (None, Some('a'), Some('a'), Some('c'), Some('d')));
        let during = |from, to| past.during(from, to).collect::<Vec<_>>();
        assert_eq!(during(3, 5), [(5, 'c'), (3, 'a')]);
        assert_eq!(during(5, 8), [(5, 'c')]);
        assert_eq!(during(0, 1), []);
        assert_eq!(during(0, 9), [(9, 'd'), (5, 'c'), (2, 'a')]);
    }

    #[test]
    fn an_index_means_the_state_after_its_entry() {
        let timeline = Timeline { indexes: vec![0, 4, 4, 7], places: HashMap::new() };
        let places: Vec<Place> = [0, 3, 4, 6, 7, 9].into_iter().map(|index| timeline.at_index(index)).collect();
        assert_eq!(places, [0, 0, 2, 2, 3, 3]);
    }
}
