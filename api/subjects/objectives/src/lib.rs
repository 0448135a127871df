//! Objectives for availability, errors and latency over 30 days, and the public status of the shop.
//!
//! Every node measures itself, merges the [`history`] of the others into its own, and saves it in a
//! file. No measurement enters the log: the history must be written and read without a majority, and an idle
//! cluster stays idle.

mod board;
mod budgets;
mod deployments;
mod history;
mod jobs;
mod metrics;
mod periods;
mod reliability;
pub mod services;
pub mod status;
#[cfg(test)]
mod tests;
mod updates;

use agora_api_base::{
    endpoint::Endpoint,
    subject::{Chapter, Subject},
};

pub const SUBJECT: Subject =
    Subject { chapter: CHAPTER, start: jobs::start, write_metrics: metrics::write, ..Subject::of(endpoints) };

const CHAPTER: Chapter = Chapter {
    title: "Operation",
    tags: &[("status", "Public status", "The state of the shop's services, their outages, and planned maintenance.")],
};

fn endpoints() -> Vec<Endpoint> {
    [budgets::endpoint(), status::endpoint()].into_iter().chain(updates::endpoints()).collect()
}
