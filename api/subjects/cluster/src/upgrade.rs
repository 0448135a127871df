//! `/cluster/upgrade`: the release of each member, and the last step of an upgrade. Needs the
//! administrator's key.

use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint},
    request::body::{Nothing, parse_or_empty},
    response::{
        problem::{ApiResult, Success},
        reply::Reply,
        schema::{boolean, count, list, maybe_count, object, string},
    },
};
use agora_domain::people::Permission;
use agora_raft::{MemberStatus, Status};
use http::Method;
use serde::Serialize;
use serde_json::{Value, json};

use crate::{cluster::refused, health::health_word};

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/cluster/upgrade", Access::Admin, "getUpgrade", upgrade)
            .needs(Permission::ClusterRead)
            .about("Returns the release of each member, and whether an upgrade can be finished.")
            .gives("Upgrade"),
        Endpoint::act(Method::POST, "/api/v2/cluster/upgrade/finish", "finishUpgrade", finish)
            .needs(Permission::ClusterWrite)
            .about("Finishes an upgrade. Afterwards the cluster cannot return to an older release.")
            .may_take("Nothing")
            .gives("Upgrade"),
    ]
}

pub fn schemas() -> Value {
    json!({
        "Upgrade": object([
            ("feature_level", count()),
            ("newest_feature_level", count()),
            ("finished", boolean()),
            ("obstacles", json!({"type": "array", "items": string()})),
            ("members", list("UpgradeMember")),
        ]),
        "UpgradeMember": object([
            ("id", count()),
            ("version", string()),
            ("feature_level", count()),
            ("health", string()),
            ("heard_ms", maybe_count()),
        ]),
    })
}

#[derive(Serialize)]
struct UpgradeView<'a> {
    /// The level that the cluster uses.
    feature_level: u32,
    /// The highest level that a member supports.
    newest_feature_level: u32,
    finished: bool,
    /// One reason for each member that prevents the upgrade from being finished.
    obstacles: Vec<String>,
    members: Vec<MemberUpgrade<'a>>,
}

#[derive(Serialize)]
struct MemberUpgrade<'a> {
    id: u64,
    version: &'a str,
    /// The highest level that this member supports; 0 if it was never seen.
    feature_level: u32,
    health: &'static str,
    heard_ms: Option<u64>,
}

impl<'a> From<&'a MemberStatus> for MemberUpgrade<'a> {
    fn from(member: &'a MemberStatus) -> Self {
        Self {
            id: member.id,
            version: &member.version,
            feature_level: member.feature_level,
            health: health_word(member.health),
            heard_ms: member.heard_ms,
        }
    }
}

impl<'a> UpgradeView<'a> {
    fn new(status: &'a Status, feature_level: u32) -> Self {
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

fn show(call: &Call) -> Reply {
    let feature_level = call.api.shop.cluster().journal().feature_level();
    Reply::json(Success::Ok, &UpgradeView::new(&call.api.status(), feature_level))
}

async fn upgrade(call: Call) -> ApiResult<Reply> {
    Ok(show(&call))
}

async fn finish(mut call: Call) -> ApiResult<Reply> {
    let Nothing {} = parse_or_empty(&call.body().await?)?;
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
