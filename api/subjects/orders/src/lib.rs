//! Orders, and the carts from which buyers place them.

mod buyers;
mod numbering;
pub mod orders;
mod past_orders;

use agora_api_base::{
    access::shop_pass::behind_gate,
    endpoint::Endpoint,
    response::{descriptions::described, schema::union},
    subject::{Chapter, Subject},
};
use serde_json::Value;

pub const SUBJECT: Subject = Subject { chapter: CHAPTER, ..Subject::new(endpoints, schemas) };

const CHAPTER: Chapter = Chapter {
    title: "Orders",
    tags: &[
        (
            "orders",
            "Orders",
            "An order reserves its stock when it is placed. `allowed_transitions` lists its next statuses.",
        ),
        ("past-orders", "Past orders", "The records of orders that another shop has taken."),
        ("carts", "Carts", "The purchase of a guest or a customer, up to its checkout."),
    ],
};

fn endpoints() -> Vec<Endpoint> {
    [
        buyers::refused_carts::endpoints(),
        behind_gate(buyers::carts::endpoints()),
        buyers::checkout::endpoints(),
        orders::place::endpoints(),
        orders::endpoints(),
        past_orders::endpoints(),
        numbering::endpoints(),
    ]
    .concat()
}

fn schemas() -> Value {
    let schemas = union([
        buyers::carts::schemas(),
        buyers::cart_view::schemas(),
        buyers::checkout::schemas(),
        buyers::refused_carts::schemas(),
        orders::place::schemas(),
        orders::schemas(),
        past_orders::schemas(),
        numbering::schemas(),
    ]);
    described(schemas, include_str!("descriptions.txt"))
}
