//! Alerts about the shop's operation. Nothing between a fault and its message needs a write or a majority.
//!
//! `rules.txt` is the table of all alerts, which `rules` and `promql` read. Every node evaluates it on its own
//! metrics, and sends its findings to the others. From all findings, the `board` of each node derives the same
//! alerts, and the one node that sends to a receiver. `policy` has the receivers, `notices` what each one knows
//! already, and `delivery` the messages. `jobs` drives all this. Without a node, only the end of the `heartbeat` tells.

mod board;
mod delivery;
#[cfg(test)]
mod generated;
mod heartbeat;
mod jobs;
mod notices;
mod policy;
mod promql;
mod routes;
mod rules;
mod settings;
mod signals;
mod silence;
#[cfg(test)]
mod tests;

use agora_api_base::{
    endpoint::Endpoint,
    subject::{Chapter, Subject},
};
use agora_domain::document::DocumentRules;

pub use self::{
    jobs::{announce_stop, start_alerts},
    routes::{AlertOverview, AlertTest, ReceiverView},
};

pub const SUBJECT: Subject = Subject {
    kinds: KINDS,
    start: heartbeat::start,
    write_metrics: |api, page| {
        signals::write_metrics(api, page);
        heartbeat::write_metrics(api, page);
    },
    paused: policy::paused,
    chapter: Chapter { title: "Operation", tags: &[] },
    ..Subject::of(endpoints)
};

static KINDS: &[DocumentRules] = &[DocumentRules::of::<silence::AlertSilence>()];

fn endpoints() -> Vec<Endpoint> {
    [routes::endpoints(), settings::endpoints()].concat()
}
