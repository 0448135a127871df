//! The endpoints for operators: members, backups, upgrades and health.

mod addresses;
pub mod backups;
mod cluster;
pub mod health;
mod upgrade;

use agora_api_base::{endpoint::Endpoint, response::schema::union, subject::Subject};
use serde_json::Value;

pub const SUBJECT: Subject = Subject::new(endpoints, schemas);

fn endpoints() -> Vec<Endpoint> {
    [cluster::endpoints(), addresses::endpoints(), backups::endpoints(), upgrade::endpoints(), health::endpoints()]
        .concat()
}

fn schemas() -> Value {
    union([cluster::schemas(), addresses::schemas(), backups::schemas(), upgrade::schemas(), health::schemas()])
}
