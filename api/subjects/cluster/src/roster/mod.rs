//! Members that join by themselves: [`enrol`] adds one as a learner, and a job of the leader does the rest.
//!
//! `plan` decides, and `job` observes and acts. Each round begins with the stored roster and the
//! membership, so any leader continues the work of another.

mod enrolment;
mod job;
mod plan;
#[cfg(test)]
mod plan_tests;
mod stored;

pub use agora_api_base::kinds::JoinsAs;
use agora_api_base::{duties::known_roster, kinds::Awaited, state::ApiState};

pub use self::enrolment::{Enrolment, check_may_vote, check_unreserved, enrol};

pub(crate) fn start(api: &ApiState) {
    let own = api.clone();
    api.shop.start_node_job("roster", move || stored::follow(own.clone()));

    let own = api.clone();
    api.shop.start_steady_job("joined nodes", move |_| job::run(own.clone()));
}

/// Resolves when this node was removed from a cluster that nodes have joined. No operator may be there to
/// stop it, and it would serve outdated pages.
pub async fn await_removal(api: &ApiState) {
    let mut status = api.shop.cluster().status_watch();
    // The sender lives as long as the shop.
    let _ = status.wait_for(|status| status.is_removed() && !known_roster(api, status).nodes.is_empty()).await;
}

pub(crate) fn describe(awaited: Awaited) -> &'static str {
    match awaited {
        Awaited::Contact => "the leader does not reach it yet: it must run, and its peer port must be open",
        Awaited::Log => "it is copying the shop's data",
        Awaited::Health => "it is not healthy: check its clock, its free disk space and its log",
        Awaited::Connections => "it and the other nodes do not all reach each other yet: their peer ports must be open",
        Awaited::Pictures => "it is copying the pictures from the HTTP ports of the other nodes",
        Awaited::DeadVoter => "it takes the place of a silent voter, unless that returns",
        Awaited::Promotion => "it is getting its vote",
    }
}
