//! Events that are sent to the servers of others.
//!
//! Reading order: `schedule` (what is sent when), `subscription` and `sender` (one message), `jobs` (the
//! leader's work), `board` (its memory), then the endpoints in `webhooks` and `deliveries`.

mod access;
mod attempt;
mod board;
mod deliveries;
mod jobs;
mod schedule;
mod sender;
mod subscription;
mod webhooks;

use agora_api_base::{
    endpoint::Endpoint,
    response::{descriptions::described, schema::union},
    subject::{Chapter, Subject},
};
use serde_json::Value;

pub use crate::deliveries::test_endpoint;

pub const SUBJECT: Subject = Subject {
    endpoints,
    schemas,
    start: jobs::start,
    write_metrics: board::write_metrics,
    feed_positions: board::feed_positions,
    chapter: CHAPTER,
};

const CHAPTER: Chapter = Chapter {
    title: "Data",
    tags: &[
        ("webhooks", "Webhooks", "Signed events for your server, in order for each object."),
        ("webhook-deliveries", "Parked deliveries", "The events that the receiver of a webhook has not accepted."),
    ],
};

fn endpoints() -> Vec<Endpoint> {
    [webhooks::endpoints(), deliveries::endpoints()].concat()
}

fn schemas() -> Value {
    described(union([webhooks::schemas(), deliveries::schemas()]), include_str!("descriptions.txt"))
}
