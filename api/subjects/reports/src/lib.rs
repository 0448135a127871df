//! Figures, tasks, warnings and the search across all subjects.

mod reports;
mod search;
pub mod warning_list;

use agora_api_base::{endpoint::Endpoint, response::schema::union, subject::Subject};
use serde_json::Value;

pub const SUBJECT: Subject = Subject::new(endpoints, schemas);

fn endpoints() -> Vec<Endpoint> {
    [reports::endpoints(), warning_list::endpoints(), search::endpoints()].concat()
}

fn schemas() -> Value {
    union([reports::schemas(), warning_list::schemas(), search::schemas()])
}
