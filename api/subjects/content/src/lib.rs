//! The storefront's content besides products: its look, its pages, its languages and its contact form.

mod enquiries;
mod languages;
mod look;
mod pages;

use agora_api_base::{
    endpoint::Endpoint,
    subject::{Chapter, Subject},
};

pub use self::look::LOOK_FORM;

pub const SUBJECT: Subject = Subject { chapter: CHAPTER, ..Subject::of(endpoints) };

const CHAPTER: Chapter = Chapter {
    title: "Online shop",
    tags: &[
        ("pages", "Pages", "Pages that the merchant writes, and the legal pages."),
        ("enquiries", "Enquiries", "Messages from the contact form."),
        ("languages", "Languages", "Built-in and uploaded translations of the shop's own texts."),
    ],
};

fn endpoints() -> Vec<Endpoint> {
    [look::endpoints(), pages::endpoints(), languages::endpoints(), enquiries::endpoints()].concat()
}
