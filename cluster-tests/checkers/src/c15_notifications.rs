//! C15: a notification exists once for each event, recipient and medium, and every e-mail is sent.
//!
//! The shop has one channel, which mails `order.new` to its staff. So every paid order has one such
//! notification for each of them, and one in their inbox. A mail may be repeated with the same id.
//! The feed has no addresses, so the recipient of a notification is that of its mail.

use std::collections::{BTreeMap, BTreeSet};

use agora_history::FeedEvent;

use crate::{Checked, report::Report};

pub const SCENE: &str = "order.new";
const CREATED: &str = "notifications.notification.created";
const PAID: [&str; 2] = ["order.order.paid", "order.order.late_paid"];

/// Judges the mails, each as the id in its `Message-ID` and its recipient. The channel must be older
/// than all orders.
pub fn check(feed: &[FeedEvent], staff: &[&str], mails: &[(String, String)]) -> Checked {
    let mut report = Report::new("C15", "each notification exists once, and is sent");
    let mut recipients: BTreeMap<&str, BTreeSet<&str>> = BTreeMap::new();
    for (id, recipient) in mails {
        recipients.entry(id).or_default().insert(recipient);
    }
    let (mut existing, mut announced) = (BTreeSet::new(), BTreeMap::<&str, Vec<&str>>::new());
    for event in feed.iter().filter(|event| event.kind == CREATED) {
        report.looked_at(1);
        let (id, text) = (event.aggregate_id.as_str(), |name: &str| event.data[name].as_str().unwrap_or_default());
        let recipient = match (text("medium"), Vec::from_iter(recipients.remove(id).unwrap_or_default()).as_slice()) {
            ("INBOX", []) => "INBOX",
            ("EMAIL", [only]) => *only,
            (medium, others) => {
                report.find(format!("{id} of the medium {medium} was mailed to {others:?}"), &[], Some(event.index));
                continue;
            }
        };
        if !existing.insert((text("event_id"), text("scene"), recipient)) {
            let what = format!("{id} repeats {} of {} for {recipient}", text("scene"), text("event_id"));
            report.find(what, &[], Some(event.index));
        } else if text("scene") == SCENE {
            announced.entry(text("order_id")).or_default().push(recipient);
        }
    }
    // Ids begin with the time. A late payment may have caused newer ones after the feed was read.
    let newest = feed.iter().filter(|event| event.kind == CREATED).map(|event| event.aggregate_id.as_str()).max();
    for id in recipients.into_keys().filter(|id| Some(*id) < newest) {
        report.find(format!("the mail {id} has no notification"), &[], None);
    }
    let mut expected = [staff, &["INBOX"]].concat();
    expected.sort_unstable();
    let paid = feed.iter().filter(|event| PAID.contains(&event.kind.as_str()));
    let paid: BTreeSet<&str> = paid.map(|event| event.aggregate_id.as_str()).collect();
    for order in &paid {
        let mut reached = announced.remove(order).unwrap_or_default();
        reached.sort_unstable();
        if reached != expected {
            report.find(format!("the paid order {order} was announced to {reached:?}"), &[], None);
        }
    }
    if paid.is_empty() {
        report.find("vacuous: no order was paid", &[], None);
    }
    report.done()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::testing::{Plan, perfect_run};

    #[test]
    fn a_mail_may_be_repeated_but_no_notification_is_missing_doubled_or_unsent() {
        let sample = perfect_run(&Plan::default()).feeds[&1][0].clone();
        let event = |kind: &str, id: &str, medium: &str| FeedEvent {
            kind: kind.to_owned(),
            aggregate_id: id.to_owned(),
            data: json!({"scene": SCENE, "medium": medium, "event_id": "evt_1_1", "order_id": "ord"}),
            ..sample.clone()
        };
        let found = |created: &[&str], mailed: &[&str]| {
            let mut feed = vec![event(PAID[0], "ord", ""), event(CREATED, "inbox", "INBOX")];
            feed.extend(created.iter().map(|id| event(CREATED, id, "EMAIL")));
            let mails: Vec<_> = mailed.iter().map(|id| ((*id).to_owned(), "staff".to_owned())).collect();
            check(&feed, &["staff"], &mails).findings.len()
        };
        assert_eq!(found(&["a"], &["a", "a"]), 0);
        assert_eq!(found(&[], &[]), 1, "missing");
        assert_eq!(found(&["a", "b"], &["a", "b"]), 1, "doubled");
        assert_eq!(found(&["a"], &[]), 2, "not sent, and so not announced");
        assert_eq!(found(&["a"], &["a", "b"]), 1, "a mail from nowhere");
    }
}
