//! The finding about the way from buyers to the shop.

use std::time::Duration;

use agora_api::responses::Reachability;

use super::{
    finding::{ERROR, Finding, WARNING, finding},
    survey::{ReachedNode, Survey},
};
use crate::terminal::output::typed;

/// Longer than a node waits for a name and its addresses.
const TIMEOUT: Duration = Duration::from_secs(15);
const ADVICE: &str = "Open the shop from another network: deploy/docs/tls.md#can-buyers-reach-the-shop";

/// Returns the result of the first node that has data and this check, which release 0.8 lacks.
pub async fn of_shop(survey: &Survey) -> Option<Finding> {
    for node in survey.nodes.values().filter(|node| node.status.applied_index > 0) {
        let Ok(found) = request(node).await else { continue };
        let level = if found.is_unreachable() { ERROR } else { WARNING };
        return (!found.problems.is_empty())
            .then(|| finding(level, "reachability", &found.problems.join("; "), ADVICE));
    }
    None
}

async fn request(node: &ReachedNode) -> anyhow::Result<Reachability> {
    typed(&node.client(TIMEOUT)?.get("/api/v2/cluster/reachability").await?.body)
}
