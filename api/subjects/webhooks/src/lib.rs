//! Events that are sent to the servers of others.

use agora_api_base::{
    endpoint::Endpoint,
    response::{descriptions::described, schema::union},
    subject::Subject,
};
use serde_json::Value;

pub const SUBJECT: Subject = Subject::new(endpoints, schemas);

fn endpoints() -> Vec<Endpoint> {
    Vec::new()
}

fn schemas() -> Value {
    described(union([]), include_str!("descriptions.txt"))
}
