//! What has happened in the shop: the feed of changes, and the audit trail.

mod audit;
pub mod changes;

use agora_api_base::{endpoint::Endpoint, response::schema::union, subject::Subject};
use serde_json::Value;

pub const SUBJECT: Subject = Subject::new(endpoints, schemas);

fn endpoints() -> Vec<Endpoint> {
    [changes::endpoints(), audit::endpoints()].concat()
}

fn schemas() -> Value {
    union([changes::schemas(), audit::schemas()])
}
