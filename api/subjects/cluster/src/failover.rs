//! Decides when a node closes its public ports, so that browsers try the shop's next address.
//!
//! A browser leaves a host that refuses connections, but never one that answers 503. So a node that
//! cannot sell closes them while others may sell. It stays open if it knows that none does, because
//! its status page is then better than no answer.

use std::{
    io::{self, ErrorKind},
    sync::atomic::{AtomicBool, Ordering},
    time::Duration,
};

use agora_api_base::{config::ApiConfig, parts::Part, state::ApiState};
use agora_api_pictures::members::{self, OtherMember};
use futures_util::future::join_all;
use http::StatusCode;
use tokio::time::{sleep, timeout};

use crate::{configuration::ConfigFinding, health::can_sell};

/// Interval between two checks. The ports close after two, so that an election does not close them.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// Time after which a voter that has not responded counts as silent.
const PROBE_TIMEOUT: Duration = Duration::from_secs(1);

/// The value of `http.failover`.
#[derive(Default)]
struct FailoverSetting(AtomicBool);

impl Part for FailoverSetting {
    fn new(_: &ApiConfig) -> Self {
        Self::default()
    }
}

pub fn set_failover(api: &ApiState, is_on: bool) {
    api.part::<FailoverSetting>().0.store(is_on, Ordering::Relaxed);
}

/// The result of a request for a voter's `/readyz`.
#[derive(Clone, Copy, PartialEq, Eq)]
enum VoterProbe {
    Ready,
    /// It is not ready, or its host says that it does not run.
    Down,
    /// Either it has failed, or this node is cut off from it.
    Silent,
}

/// Returns when the public ports must close.
pub async fn await_closing(api: &ApiState) {
    let mut was_due = false;
    loop {
        // The pause of an idle node can be shorter.
        if was_due {
            sleep(CHECK_INTERVAL).await
        } else {
            api.shop.cluster().pause(CHECK_INTERVAL).await
        }
        let is_due = leaves_buyers_to_others(api).await;
        if was_due && is_due {
            return;
        }
        was_due = is_due;
    }
}

/// Returns when the public ports must open again.
pub async fn await_opening(api: &ApiState) {
    while leaves_buyers_to_others(api).await {
        sleep(CHECK_INTERVAL).await;
    }
}

async fn leaves_buyers_to_others(api: &ApiState) -> bool {
    if !is_on(api) || has_balancer(api) {
        return false;
    }

    let status = api.status();
    if can_sell(api, &status) {
        return false;
    }

    let others = members::others(api);
    let probes = join_all(others.iter().filter(|member| member.votes).map(probe)).await;
    others_may_sell(&probes, status.quorum())
}

fn is_on(api: &ApiState) -> bool {
    api.part::<FailoverSetting>().0.load(Ordering::Relaxed)
}

/// A balancer chooses the nodes itself, and must be able to reach them all.
fn has_balancer(api: &ApiState) -> bool {
    !api.limits.config().proxy_protocol.is_empty()
}

async fn probe(voter: &OtherMember) -> VoterProbe {
    let is_refusal = |error: &io::Error| error.kind() == ErrorKind::ConnectionRefused;
    match timeout(PROBE_TIMEOUT, voter.status_of("/readyz")).await {
        Ok(Ok(StatusCode::OK)) => VoterProbe::Ready,
        Ok(Ok(_)) => VoterProbe::Down,
        Ok(Err(error)) if error.downcast_ref().is_some_and(is_refusal) => VoterProbe::Down,
        Ok(Err(_)) | Err(_) => VoterProbe::Silent,
    }
}

fn others_may_sell(probes: &[VoterProbe], quorum: usize) -> bool {
    let silent = probes.iter().filter(|probe| **probe == VoterProbe::Silent).count();
    probes.contains(&VoterProbe::Ready) || silent >= quorum
}

/// Offers the setting to a shop whose buyers connect to several hosts.
pub(crate) fn finding(api: &ApiState) -> Option<ConfigFinding> {
    let has_other_hosts = api.status().voters().count() >= 3 && !api.config.public_addresses.is_empty();
    let message = "a host that is cut off or full keeps its buyers: run `agora config set http.failover=true`";
    (has_other_hosts && !is_on(api) && !has_balancer(api)).then(|| ConfigFinding::new(ConfigFinding::FAILOVER, message))
}

#[cfg(test)]
mod tests {
    use super::{
        VoterProbe::{Down, Ready, Silent},
        *,
    };

    #[test]
    fn the_last_node_that_answers_stays_open() {
        assert!(others_may_sell(&[Ready, Down], 2));
        assert!(others_may_sell(&[Silent, Silent], 2));
        assert!(others_may_sell(&[Down, Silent, Silent, Silent], 3));

        assert!(!others_may_sell(&[], 1));
        assert!(!others_may_sell(&[Silent], 2));
        assert!(!others_may_sell(&[Down, Silent], 2));
        assert!(!others_may_sell(&[Down, Down], 2));
    }
}
