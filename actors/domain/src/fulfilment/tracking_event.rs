//! The events on a parcel's way, and the status that follows from them.
//!
//! Invariant: the events that are kept, and so the status, depend only on the set of events that were
//! reported, not on their order or on repetitions.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::time::Timestamp;

/// Maximum number of events that are kept. With the longest texts they fill half a document.
const EVENTS_MAX: usize = 40;
/// Maximum number of characters in a carrier's code for an event.
const EVENT_CODE_CHARS_MAX: usize = 8;

/// Of events with the same time, the later variant counts as later. Sent between nodes: append only.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(description = "")]
pub enum TrackingStatus {
    Created,
    PickedUp,
    InTransit,
    Customs,
    OutForDelivery,
    Delivered,
    Exception,
    Returning,
    Returned,
    Lost,
}

impl TrackingStatus {
    pub const ALL: [Self; 10] = [
        Self::Created,
        Self::PickedUp,
        Self::InTransit,
        Self::Customs,
        Self::OutForDelivery,
        Self::Delivered,
        Self::Exception,
        Self::Returning,
        Self::Returned,
        Self::Lost,
    ];

    /// Returns the name that the API uses.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Created => "CREATED",
            Self::PickedUp => "PICKED_UP",
            Self::InTransit => "IN_TRANSIT",
            Self::Customs => "CUSTOMS",
            Self::OutForDelivery => "OUT_FOR_DELIVERY",
            Self::Delivered => "DELIVERED",
            Self::Exception => "EXCEPTION",
            Self::Returning => "RETURNING",
            Self::Returned => "RETURNED",
            Self::Lost => "LOST",
        }
    }

    /// Whether no further event is expected.
    pub fn is_final(self) -> bool {
        matches!(self, Self::Delivered | Self::Returned | Self::Lost)
    }

    /// Whether the way to the buyer has ended, so that later scans say nothing about it.
    fn is_decisive(self) -> bool {
        matches!(self, Self::Delivered | Self::Returning | Self::Returned)
    }

    fn followed_by(self, next: Self) -> Self {
        match (self, next) {
            (_, Self::Created) => self,
            (Self::Returning, Self::Lost) => next,
            _ if self.is_decisive() && !next.is_decisive() => self,
            _ => next,
        }
    }
}

/// Events are sorted by their fields, in this order.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(description = "")]
pub struct TrackingEvent {
    /// By the carrier's clock.
    pub at: Timestamp,
    pub status: TrackingStatus,
    /// The service's own code. Empty if staff have entered the event.
    pub code: String,
    pub description: String,
    /// Where it has happened, as free text.
    pub place: String,
}

impl TrackingEvent {
    pub const DESCRIPTION_CHARS_MAX: usize = 150;
    pub const PLACE_CHARS_MAX: usize = 40;

    /// Shortens the texts and puts each on one line, because they come from another system.
    pub fn new(at: Timestamp, status: TrackingStatus, code: &str, description: &str, place: &str) -> Self {
        Self {
            at,
            status,
            code: one_line(code, EVENT_CODE_CHARS_MAX),
            description: one_line(description, Self::DESCRIPTION_CHARS_MAX),
            place: one_line(place, Self::PLACE_CHARS_MAX),
        }
    }
}

pub(super) fn one_line(text: &str, chars_max: usize) -> String {
    text.trim().chars().map(|c| if c.is_control() { ' ' } else { c }).take(chars_max).collect()
}

/// Adds events and returns the status. Of too many events, the oldest ordinary scans are dropped.
pub(super) fn merge(events: &mut Vec<TrackingEvent>, reported: Vec<TrackingEvent>) -> TrackingStatus {
    let rank = |event: &TrackingEvent| (event.status == TrackingStatus::Delivered, event.status.is_decisive());
    events.extend(reported);
    events.sort_by(|a, b| (rank(b), b).cmp(&(rank(a), a)));
    events.dedup_by(|a, b| (a.at, a.status, &a.code) == (b.at, b.status, &b.code));
    events.truncate(EVENTS_MAX);
    events.sort();
    events.iter().fold(TrackingStatus::Created, |status, event| status.followed_by(event.status))
}

#[cfg(test)]
mod tests {
    use proptest::{collection::vec, prelude::*, sample::select};

    use super::{TrackingStatus::*, *};

    fn event(at_s: u64, status: TrackingStatus, text: &str) -> TrackingEvent {
        TrackingEvent::new(Timestamp::from_s(at_s), status, "", text, "")
    }

    #[track_caller]
    fn check(statuses: &[TrackingStatus], expected: TrackingStatus) {
        let events = (0..).zip(statuses).map(|(at_s, status)| event(at_s, *status, "")).collect();
        assert_eq!(merge(&mut Vec::new(), events), expected);
    }

    #[test]
    fn the_latest_event_counts_but_only_a_return_follows_a_delivery() {
        check(&[], Created);
        check(&[OutForDelivery, Exception, Lost, InTransit, Created], InTransit);
        check(&[Delivered, InTransit, Exception, Lost], Delivered);
        check(&[Delivered, Returning, OutForDelivery], Returning);
        check(&[Returning, Lost], Lost);
        check(&[Returning, Returned, InTransit], Returned);
        check(&[&[Delivered][..], &[InTransit; 2 * EVENTS_MAX]].concat(), Delivered);
    }

    /// Returns events, and the same ones twice in any order.
    fn reports() -> impl Strategy<Value = (Vec<TrackingEvent>, Vec<TrackingEvent>)> {
        let one = (0..20u64, select(&TrackingStatus::ALL[..]), select(&["a", "b"][..]));
        vec(one.prop_map(|(at_s, status, text)| event(at_s, status, text)), 0..3 * EVENTS_MAX)
            .prop_flat_map(|events| (Just(events.clone()), Just([events.clone(), events].concat()).prop_shuffle()))
    }

    proptest! {
        #[test]
        fn order_and_repetition_of_events_change_nothing((events, shuffled) in reports(), batch in 1..9usize) {
            let (mut at_once, mut in_parts, mut status) = (Vec::new(), Vec::new(), Created);
            for part in shuffled.chunks(batch) {
                status = merge(&mut in_parts, part.to_vec());
            }
            prop_assert_eq!(status, merge(&mut at_once, events));
            prop_assert_eq!(in_parts, at_once);
        }
    }
}
