//! The ids, versions and positions in the change feed that every checker may read. Only C1's model
//! reads what an event did to prices, stock and money.

use agora_history::{FeedEvent, RunData};

/// Trace id of events without a request: expired orders, scheduled changes and a provider's reports.
pub(crate) const NO_REQUEST: &str = "00000000000000000000000000000000";

pub(crate) const API_KEY_CREATED: &str = "people.api_key.created";
pub(crate) const API_KEY_DELETED: &str = "people.api_key.deleted";

/// Returns the feed that reaches the highest index. C9 compares it with the others, as far as they reach.
pub(crate) fn longest_feed(data: &RunData) -> &[FeedEvent] {
    let longest = data.feeds.values().max_by_key(|feed| (feed.last().map(|event| event.index), feed.len()));
    longest.map(Vec::as_slice).unwrap_or_default()
}

/// Returns whether an event only records webhooks or notifications, which C14 and C15 judge, or the
/// members and configuration of the cluster, earlier prices, or apps and their methods.
pub(crate) fn is_bookkeeping(event: &FeedEvent) -> bool {
    [
        "app",
        "own_payment_method",
        "webhook",
        "parked_delivery",
        "notification_channel",
        "notification",
        "feed_cursor",
        "roster",
        "time_leaps",
        "shared_settings",
        "price_history",
        "price_cursor",
    ]
    .contains(&event.aggregate.as_str())
}

/// Returns the id of the order that an event is about, if it is about one.
pub(crate) fn order_of(event: &FeedEvent) -> Option<&str> {
    if event.aggregate == "order" {
        return Some(&event.aggregate_id);
    }
    event.data.get("order_id")?.as_str()
}

/// Returns the id of the object that came due, for an event that no request caused.
pub(crate) fn due(event: &FeedEvent) -> &str {
    order_of(event).or(event.data["reservation_id"].as_str()).unwrap_or(&event.aggregate_id)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{Plan, perfect_run};

    #[test]
    fn the_feed_that_reaches_the_highest_index_is_the_longest() {
        let event = |index| FeedEvent { index, ..perfect_run(&Plan::default()).feeds[&1][0].clone() };
        let mut data = RunData::default();
        data.feeds.insert(1, vec![event(1), event(2), event(3)]);
        data.feeds.insert(2, vec![event(1), event(9)]);
        data.feeds.insert(3, vec![event(9)]);
        assert_eq!(longest_feed(&data), data.feeds[&2]);
    }
}
