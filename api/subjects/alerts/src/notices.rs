//! The last message that each receiver has about each rule. The nodes exchange these, so that any of
//! them can continue where another has stopped. Merging is commutative: the greater notice wins.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

/// The receiver under which acknowledgements are recorded.
pub const OPERATOR: &str = "operator";
/// Maximum number of instances of an alert that a message names.
pub const LINES_MAX: usize = 5;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum NoticeKind {
    /// The receiver has not accepted the beginning. As news, this reports an alert that has ended meanwhile.
    Undelivered,
    Resolved,
    Firing,
    Acknowledged,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct AlertNotice {
    /// Orders notices without relying on clocks.
    serial: u64,
    pub kind: NoticeKind,
    pub at_ms: i64,
    /// The beginning of the alert.
    pub since_ms: i64,
    /// Checksums of the instances that it has named.
    instances: BTreeSet<u32>,
    /// The labels of the first of them, for the message about the end.
    pub first_labels: Vec<String>,
}

impl AlertNotice {
    /// Whether the receiver is still owed the end of the alert.
    pub fn is_open(&self) -> bool {
        self.kind != NoticeKind::Resolved
    }

    pub fn names(&self, instance: &str) -> bool {
        self.instances.contains(&crc32fast::hash(instance.as_bytes()))
    }
}

/// The part of a message that concerns one rule.
#[derive(Clone)]
pub struct AlertNews {
    pub rule: &'static str,
    pub kind: NoticeKind,
    pub since_ms: i64,
    /// The value of each instance.
    pub instances: BTreeMap<String, String>,
}

impl AlertNews {
    /// Returns a text for each instance that has more to say than that the condition is true.
    pub fn lines(&self) -> Vec<String> {
        let lines = self.instances.iter().map(|(labels, value)| match (labels.as_str(), value.as_str()) {
            (_, "") => labels.clone(),
            ("", _) => value.clone(),
            _ => format!("{labels}: {value}"),
        });
        lines.filter(|line| !line.is_empty()).collect()
    }
}

/// By rule and receiver.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AlertNotices(pub BTreeMap<String, BTreeMap<String, AlertNotice>>);

impl AlertNotices {
    pub fn get(&self, rule: &str, receiver: &str) -> Option<&AlertNotice> {
        self.0.get(rule)?.get(receiver)
    }

    /// Returns the beginning of an alert if some receiver is owed the end of this instance.
    pub fn open_since(&self, rule: &str, instance: &str) -> Option<i64> {
        let sent = self.0.get(rule)?.iter().filter(|(receiver, _)| *receiver != OPERATOR).map(|(_, notice)| notice);
        sent.filter(|notice| notice.is_open() && notice.names(instance)).map(|notice| notice.since_ms).max()
    }

    pub fn record(&mut self, receiver: &str, news: &AlertNews, at_ms: i64) {
        let serial = self.get(news.rule, receiver).map_or(0, |last| last.serial + 1);
        let instances = news.instances.keys().map(|instance| crc32fast::hash(instance.as_bytes())).collect();
        let first_labels = news.instances.keys().take(LINES_MAX + 1).cloned().collect();
        let notice = AlertNotice { serial, kind: news.kind, at_ms, since_ms: news.since_ms, instances, first_labels };
        self.0.entry(news.rule.to_owned()).or_default().insert(receiver.to_owned(), notice);
    }

    /// Remembers the beginnings among `news`, so that they are sent even if their alerts end first.
    pub fn record_undelivered(&mut self, receiver: &str, news: &[AlertNews], at_ms: i64) {
        for one in news.iter().filter(|one| one.kind == NoticeKind::Firing) {
            if !self.get(one.rule, receiver).is_some_and(AlertNotice::is_open) {
                self.record(receiver, &AlertNews { kind: NoticeKind::Undelivered, ..one.clone() }, at_ms);
            }
        }
    }

    pub fn merge(&mut self, other: Self) {
        for (rule, notices) in other.0 {
            let own = self.0.entry(rule).or_default();
            for (receiver, notice) in notices {
                if own.get(&receiver).is_none_or(|known| *known < notice) {
                    own.insert(receiver, notice);
                }
            }
        }
    }
}
