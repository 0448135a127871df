//! The endpoints for operators: members, backups, upgrades and health.

mod addresses;
pub mod backups;
mod cluster;
pub mod health;
mod keys;
mod upgrade;

use agora_api_base::{
    endpoint::Endpoint,
    response::{descriptions::described, schema::union},
    subject::{Chapter, Subject},
};
use serde_json::Value;

pub const SUBJECT: Subject = Subject {
    start: keys::start,
    write_metrics: keys::write_metrics,
    chapter: CHAPTER,
    ..Subject::new(endpoints, schemas)
};

const CHAPTER: Chapter = Chapter {
    title: "Operation",
    tags: &[
        ("cluster", "Cluster", "Members, leadership, backups and upgrades."),
        ("node", "Health and metrics", "The state of the node that responds, for load balancers and monitoring."),
    ],
};

fn endpoints() -> Vec<Endpoint> {
    [
        cluster::endpoints(),
        addresses::endpoints(),
        backups::endpoints(),
        upgrade::endpoints(),
        keys::endpoints(),
        health::endpoints(),
    ]
    .concat()
}

fn schemas() -> Value {
    let schemas = union([
        cluster::schemas(),
        addresses::schemas(),
        backups::schemas(),
        upgrade::schemas(),
        keys::schemas(),
        health::schemas(),
    ]);
    described(schemas, include_str!("descriptions.txt"))
}
