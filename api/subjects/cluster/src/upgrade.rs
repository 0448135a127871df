//! `/cluster/upgrade`: the release of each member, and the last step of an upgrade. Needs the
//! administrator's key.

use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint, NoBody},
    response::{problem::ApiResult, typed::Json},
};
use agora_domain::people::Permission;
use agora_raft::{MemberStatus, Status};
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{health::health_word, refusals::refused};

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/cluster/upgrade", Access::Admin, "getUpgrade", upgrade)
            .needs(Permission::ClusterRead)
            .about("Returns the release of each member, and whether an upgrade can be finished."),
        Endpoint::act(Method::POST, "/api/v2/cluster/upgrade/finish", "finishUpgrade", finish)
            .needs(Permission::ClusterWrite)
            .about("Finishes an upgrade. Afterwards the cluster cannot return to an older release."),
    ]
}

#[derive(Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(rename = "Upgrade")]
pub struct UpgradeView {
    /// The level that the cluster uses.
    pub feature_level: u32,
    /// The highest level that a member supports.
    pub newest_feature_level: u32,
    /// Whether the cluster uses the newest level.
    pub finished: bool,
    /// One reason for each member that prevents the upgrade from being finished.
    pub obstacles: Vec<String>,
    pub members: Vec<MemberUpgrade>,
}

#[derive(Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(rename = "UpgradeMember")]
pub struct MemberUpgrade {
    pub id: u64,
    /// The version of the member's program; empty if it was never seen.
    pub version: String,
    /// The highest level that the member's program supports; 0 if it was never seen.
    pub feature_level: u32,
    /// `ok`, `stalled`, `clock_off`, `diverged`, `handing_over`, `unreachable` or `damaged`.
    pub health: String,
    /// Milliseconds since the member last responded to this node; null if it never did.
    pub heard_ms: Option<u64>,
}

impl From<&MemberStatus> for MemberUpgrade {
    fn from(member: &MemberStatus) -> Self {
        Self {
            id: member.id,
            version: member.version.clone(),
            feature_level: member.feature_level,
            health: health_word(member.health).to_owned(),
            heard_ms: member.heard_ms,
        }
    }
}

impl UpgradeView {
    fn new(status: &Status, feature_level: u32) -> Self {
        let newest_feature_level = status.newest_feature_level();
        let finished = feature_level >= newest_feature_level;
        Self {
            feature_level,
            newest_feature_level,
            finished,
            obstacles: if finished { Vec::new() } else { status.upgrade_obstacles() },
            members: status.members.iter().map(MemberUpgrade::from).collect(),
        }
    }
}

fn show(call: &Call) -> Json<UpgradeView> {
    let feature_level = call.api.shop.cluster().journal().feature_level();
    Json::new(&UpgradeView::new(&call.api.status(), feature_level))
}

async fn upgrade(call: Call) -> ApiResult<Json<UpgradeView>> {
    Ok(show(&call))
}

async fn finish(call: Call, _: NoBody) -> ApiResult<Json<UpgradeView>> {
    call.api.shop.cluster().finish_upgrade().await.map_err(refused)?;
    Ok(show(&call))
}

#[cfg(test)]
mod tests {
    use agora_raft::{Health, Role};

    use super::*;

    #[test]
    fn obstacles_are_listed_only_while_an_upgrade_is_unfinished() {
        let member = |id, feature_level| MemberStatus {
            id,
            role: Role::Follower,
            peer_addr: String::new(),
            http_addr: String::new(),
            term: 1,
            last_log: 1,
            commit: 1,
            applied: 1,
            lag: 0,
            version: "0.1.0".to_owned(),
            feature_level,
            health: Health::Ok,
            checkpoint: None,
            heard_ms: Some(0),
            failure: String::new(),
            reaches_this: None,
        };
        let mut status = Status { node: 1, members: vec![member(1, 2), member(2, 1)], ..Status::default() };
        let view = UpgradeView::new(&status, 1);
        assert_eq!((view.finished, view.newest_feature_level, view.obstacles.len()), (false, 2, 1));
        status.members[1].feature_level = 2;
        let view = UpgradeView::new(&status, 1);
        assert_eq!((view.finished, view.obstacles.len()), (false, 0));
        // An unreachable member is no obstacle once the upgrade is finished.
        status.members[1].health = Health::Unreachable;
        let view = UpgradeView::new(&status, 2);
        assert_eq!((view.finished, view.obstacles.len()), (true, 0));
    }
}
