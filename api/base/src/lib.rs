//! What all subjects of the API use. It imports none of them.
//!
//! Reading order: [`subject`] (what a subject adds), [`endpoint`] (the table of endpoints, and the steps
//! that every request goes through), [`access`], [`request`], [`response`], [`components`], then
//! [`documents`] and [`forms`].

pub mod access;
pub mod access_log;
pub mod components;
pub mod config;
pub mod cors;
pub mod documents;
pub mod duties;
pub mod endpoint;
pub mod forms;
pub mod hosts;
mod http_metrics;
pub mod https;
pub mod integrators;
pub mod keyring;
pub mod kinds;
pub mod languages;
pub mod long_work;
pub mod outlets;
pub mod pacer;
pub mod parts;
pub mod paused;
pub mod prometheus;
pub mod recovery;
pub mod request;
pub mod response;
pub mod service_record;
pub mod shared;
pub mod slots;
pub mod state;
pub mod subject;
pub mod text_files;
pub mod vault;
pub mod web;

use crate::{
    endpoint::Endpoint,
    shared::{opening, settings},
    subject::{Chapter, Subject},
};

pub const SUBJECT: Subject = Subject {
    kinds: kinds::KINDS,
    chapter: CHAPTER,
    write_metrics: access::misuse::write_metrics,
    ..Subject::of(endpoints)
};

const CHAPTER: Chapter = Chapter {
    title: "Settings",
    tags: &[
        (
            "setup",
            "Setup",
            "The country, currency and time zone of a new shop, and its protections of money and stock.",
        ),
        ("settings", "Shop", "The name of the shop and its basic settings."),
        ("config", "Configuration", "The settings of checkout, tax, stock, refunds, after-sales and customer levels."),
    ],
};

fn endpoints() -> Vec<Endpoint> {
    [settings::endpoints(), opening::endpoints(), integrators::endpoints()].concat()
}
