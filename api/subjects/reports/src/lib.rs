//! Figures, tasks, warnings and the search across all subjects.

mod discounts;
mod losses;
mod period;
mod reports;
mod search;
mod spending;
mod unvalued;
mod warning_list;

use agora_api_base::{
    endpoint::Endpoint,
    response::{descriptions::described, schema::union},
    subject::{Chapter, Subject},
};
use serde_json::Value;

pub const SUBJECT: Subject = Subject { chapter: CHAPTER, ..Subject::new(endpoints, schemas) };

const CHAPTER: Chapter = Chapter {
    title: "Data",
    tags: &[
        ("search", "Search", "Finds products for buyers, and anything for staff."),
        ("reports", "Reports", "Sales figures, losses, discounts and open tasks."),
        ("warnings", "Warnings", "What is allowed, but probably a mistake."),
    ],
};

fn endpoints() -> Vec<Endpoint> {
    [
        reports::endpoints(),
        losses::endpoints(),
        discounts::endpoints(),
        spending::endpoints(),
        warning_list::endpoints(),
        search::endpoints(),
    ]
    .concat()
}

fn schemas() -> Value {
    let schemas = union([
        reports::schemas(),
        losses::schemas(),
        discounts::schemas(),
        spending::schemas(),
        unvalued::schemas(),
        warning_list::schemas(),
        search::schemas(),
    ]);
    described(schemas, include_str!("descriptions.txt"))
}
