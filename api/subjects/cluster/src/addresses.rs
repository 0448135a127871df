//! `/cluster/members/{id}/address`: corrects the addresses of a member. Needs the administrator's
//! key.
//!
//! The node that receives the request stores the correction and uses it, even if there is no
//! leader. After several nodes have moved, the correction can therefore be sent to each node
//! separately.

use agora_api_base::{
    endpoint::{Call, Endpoint},
    request::body::parse,
    response::{
        problem::{ApiResult, Success},
        reply::Reply,
        schema::{boolean, count, maybe_count, object, string},
    },
};
use agora_domain::people::Permission;
use http::Method;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::cluster::{NewMember, member_parameter, node_of, refused};

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::act(Method::PUT, "/api/v2/cluster/members/{id}/address", "correctAddress", correct)
            .needs(Permission::ClusterWrite)
            .about(
                "Corrects the addresses of a member, even if there is no leader. `http` is unchanged if it is missing.",
            )
            .describes(member_parameter)
            .takes("NewMemberAddress")
            .gives("MemberAddress"),
    ]
}

pub fn schemas() -> Value {
    json!({
        "NewMemberAddress": object([("peer", string()), ("http?", string())]),
        "MemberAddress": object([
            ("id", count()),
            ("peer", string()),
            ("http", string()),
            ("replicated", boolean()),
            ("leader", maybe_count()),
        ]),
    })
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct NewMemberAddress {
    #[serde(alias = "peer_addr")]
    peer: String,
    #[serde(default, alias = "http_addr")]
    http: Option<String>,
}

#[derive(Serialize)]
struct MemberAddress {
    id: u64,
    /// The address that this node uses. It is the old one as long as the member only responds
    /// there.
    peer: String,
    http: String,
    /// Whether the membership contains the corrected addresses. Until then only this node stores
    /// them.
    replicated: bool,
    leader: Option<u64>,
}

async fn correct(mut call: Call) -> ApiResult<Reply> {
    let id = node_of(&call)?;
    let NewMemberAddress { peer, http } = parse(&call.body().await?)?;
    // If the HTTP address is missing, the peer address is checked twice, so that there are no
    // additional errors.
    let checked =
        NewMember { id, http_addr: http.clone().unwrap_or_else(|| peer.clone()), peer_addr: peer }.checked()?;
    let cluster = call.api.shop.cluster();
    let http = http.map(|_| checked.http_addr);
    let replicated = cluster.correct_address(id, checked.peer_addr, http).await.map_err(refused)?;
    let status = cluster.status();
    let member = status.members.into_iter().find(|member| member.id == id);
    let (peer, http) = member.map(|member| (member.peer_addr, member.http_addr)).unwrap_or_default();
    Ok(Reply::json(Success::Ok, &MemberAddress { id, peer, http, replicated, leader: status.leader }))
}
