//! The check before a promotion that the future voters reach each other in both directions.
//!
//! Any voter may become the leader, and a node that has no connections with it serves no requests.
//! A voter without any contact with the leader is left out, so that a dead one can be replaced.

use std::collections::BTreeSet;
use std::time::Duration;

use tokio::time::Instant;

use crate::broken_link::BrokenLink;
use crate::core::Core;
use crate::error::MembershipError;

/// Time to wait for the members' reports on a node that was just added or started.
const REPORTS_TIMEOUT: Duration = Duration::from_secs(2);
/// Interval between two checks of the reports.
const REPORTS_INTERVAL: Duration = Duration::from_millis(20);

/// Returns a connection that is missing between the live ones of these voters.
pub(crate) async fn find_broken(core: &Core, voters: &BTreeSet<u64>, learner: u64) -> Option<BrokenLink> {
    let deadline = Instant::now() + REPORTS_TIMEOUT;
    loop {
        let links = known_links(core, voters, learner);
        let are_all_working = links.iter().all(|(_, works)| *works == Some(true));
        if are_all_working || Instant::now() >= deadline {
            return links.into_iter().find(|(_, works)| *works == Some(false)).map(|(link, _)| link);
        }
        tokio::time::sleep(REPORTS_INTERVAL).await;
    }
}

/// Returns each direction of each pair, and whether it works.
fn known_links(core: &Core, voters: &BTreeSet<u64>, learner: u64) -> Vec<(BrokenLink, Option<bool>)> {
    let now_ms = core.pulse.now_ms();
    let reach = core.reach.lock();
    let live = || voters.iter().copied().filter(|voter| *voter == learner || reach.has_contact(*voter, now_ms));

    let links = live().flat_map(|from| live().map(move |to| BrokenLink { from, to }));
    links.map(|link| (link, reach.reaches(link.from, link.to, now_ms))).collect()
}

pub(crate) fn refusal(core: &Core, link: BrokenLink) -> MembershipError {
    let observed = core.pulse.observed.read();
    let peer_addr = observed.members.nodes.get(&link.to).map(|addr| addr.peer_addr.clone()).unwrap_or_default();
    MembershipError::NotConnected { link, peer_addr }
}
