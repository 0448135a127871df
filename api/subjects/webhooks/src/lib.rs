//! Events that are sent to the servers of others.
//!
//! Reading order: `schedule` (what is sent when), `subscription`, `message` and `sender` (one message),
//! `board` (the leader's memory), `jobs` (its work), then the endpoints in `webhooks` and `deliveries`.
//! `sinks` send the same events to brokers and buckets.

mod access;
mod attempt;
mod board;
mod deliveries;
mod jobs;
mod message;
mod paused;
mod schedule;
mod sender;
mod sinks;
mod subscription;
mod webhooks;

use agora_api_base::{
    endpoint::Endpoint,
    subject::{Chapter, Subject},
};

pub use crate::message::message_operation;

pub const SUBJECT: Subject = Subject {
    start: |api| {
        jobs::start(api);
        sinks::start(api);
    },
    write_metrics: |api, page| {
        board::write_metrics(api, page);
        sinks::write_metrics(api, page);
    },
    feed_positions: |api| [board::feed_positions(api), sinks::feed_positions(api)].concat(),
    paused: paused::paused,
    chapter: CHAPTER,
    ..Subject::of(endpoints)
};

const CHAPTER: Chapter = Chapter {
    title: "Data",
    tags: &[
        ("webhooks", "Webhooks", "Signed events for your server, in order for each object."),
        ("webhook-deliveries", "Parked deliveries", "The events that the receiver of a webhook has not accepted."),
        ("sinks", "Sinks", "Events for NATS JetStream, Kafka or a bucket, at least once and in order for each object."),
    ],
};

fn endpoints() -> Vec<Endpoint> {
    [webhooks::endpoints(), deliveries::endpoints(), sinks::endpoints()].concat()
}
