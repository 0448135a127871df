//! The storefront's content besides products: its look, its pages and its languages.

mod languages;
mod look;
mod pages;

use agora_api_base::{
    endpoint::Endpoint,
    response::{descriptions::described, schema::union},
    subject::{Chapter, Subject},
};
use serde_json::Value;

pub use self::look::LOOK_FORM;

pub const SUBJECT: Subject = Subject { chapter: CHAPTER, ..Subject::new(endpoints, schemas) };

const CHAPTER: Chapter = Chapter {
    title: "Online shop",
    tags: &[
        ("pages", "Pages", "Pages that the merchant writes, and the legal pages."),
        ("languages", "Languages", "Built-in and uploaded translations of the shop's own texts."),
    ],
};

fn endpoints() -> Vec<Endpoint> {
    [look::endpoints(), pages::endpoints(), languages::endpoints()].concat()
}

fn schemas() -> Value {
    described(union([look::schemas(), pages::schemas(), languages::schemas()]), include_str!("descriptions.txt"))
}
