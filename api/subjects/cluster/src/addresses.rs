//! `/cluster/members/{id}/address`: corrects the addresses of a member. Needs the administrator's
//! key.
//!
//! The node that receives the request stores the correction and uses it, even if there is no
//! leader. After several nodes have moved, the correction can therefore be sent to each node
//! separately.

use agora_api_base::{
    components::alias,
    endpoint::{Call, Endpoint, JsonBody, Later},
    request::checked_body::valid,
    response::{problem::ApiResult, typed::Json},
};
use agora_domain::people::Permission;
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    cluster::{NewMember, member_parameter, node_of},
    refusals::refused,
};

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::act(Method::PUT, "/api/v2/cluster/members/{id}/address", "correctAddress", correct)
            .needs(Permission::ClusterWrite)
            .about(
                "Corrects the addresses of a member, even if there is no leader. `http` is unchanged if it is missing.",
            )
            .describes(member_parameter),
    ]
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(transform = alias("peer_addr", "peer"), transform = alias("http_addr", "http"))]
struct NewMemberAddress {
    /// `host:port` for connections between nodes.
    #[serde(alias = "peer_addr")]
    peer: String,
    /// `host:port` of the API.
    #[serde(default, alias = "http_addr")]
    http: Option<String>,
}

#[derive(Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct MemberAddress {
    pub id: u64,
    /// `host:port` for connections between nodes.
    ///
    /// It is the old one as long as the member only responds there.
    pub peer: String,
    /// `host:port` of the API.
    pub http: String,
    /// Whether the membership has the corrected addresses. Until then, only this node stores them.
    pub replicated: bool,
    /// The id of the leader that the node knows; null for none.
    pub leader: Option<u64>,
}

async fn correct(mut call: Call, body: Later<JsonBody<NewMemberAddress>>) -> ApiResult<Json<MemberAddress>> {
    let id = node_of(&call)?;
    let JsonBody(NewMemberAddress { peer, http }) = body.receive(&mut call).await?;
    // If the HTTP address is missing, the peer address is checked twice, so that there are no
    // additional errors.
    let checked = valid(NewMember {
        id,
        http_addr: http.clone().unwrap_or_else(|| peer.clone()),
        peer_addr: peer,
        joins_as: None,
    })?;
    let cluster = call.api.shop.cluster();
    let http = http.map(|_| checked.http_addr);
    let replicated = cluster.correct_address(id, checked.peer_addr, http).await.map_err(refused)?;
    let status = cluster.status();
    let member = status.members.into_iter().find(|member| member.id == id);
    let (peer, http) = member.map(|member| (member.peer_addr, member.http_addr)).unwrap_or_default();
    Ok(Json::new(&MemberAddress { id, peer, http, replicated, leader: status.leader }))
}
