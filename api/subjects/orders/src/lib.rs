//! Orders, and the carts from which buyers place them.

mod buyers;
pub mod orders;

use agora_api_base::{endpoint::Endpoint, response::schema::union, subject::Subject};
use serde_json::Value;

pub const SUBJECT: Subject = Subject::new(endpoints, schemas);

fn endpoints() -> Vec<Endpoint> {
    [buyers::carts::endpoints(), buyers::checkout::endpoints(), orders::place::endpoints(), orders::endpoints()]
        .concat()
}

fn schemas() -> Value {
    union([
        buyers::carts::schemas(),
        buyers::cart_view::schemas(),
        buyers::checkout::schemas(),
        orders::place::schemas(),
        orders::schemas(),
    ])
}
