//! Files in and out: imports of catalogues, and exports.

mod csv;
mod exports;
mod imports;
mod jobs;

use agora_api_base::{endpoint::Endpoint, response::schema::union, subject::Subject};
use serde_json::Value;

pub const SUBJECT: Subject = Subject { start: jobs::worker::start, ..Subject::new(endpoints, schemas) };

fn endpoints() -> Vec<Endpoint> {
    [imports::endpoints(), exports::endpoints()].concat()
}

fn schemas() -> Value {
    union([imports::schemas(), exports::schemas()])
}
