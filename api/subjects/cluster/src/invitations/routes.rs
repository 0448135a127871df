//! `/cluster/invitations` and `/cluster/join`. Both are safe to repeat.

use std::sync::{Arc, OnceLock};

use agora_actors::Consistency;
use agora_api_base::{
    access::{auth::Access, identity::read},
    config::ApiConfig,
    documents::own_writes::accepted,
    duties::known_roster,
    endpoint::{Call, Endpoint, JsonBody},
    kinds::JoinsAs,
    parts::Part,
    request::checked_body::valid,
    response::{
        problem::{ApiResult, Code, FieldError, Problem},
        typed::Json,
    },
    state::ApiState,
};
use agora_domain::{
    ErrorText, Uid,
    document::{DocumentRequest, TERMS_LEVEL},
    people::{Actor, Permission},
    time::Timestamp,
};
use http::{Method, header::CACHE_CONTROL};

use super::{
    bodies::{JoinAnswer, JoinRequest, JoinStep, NewNodeInvitation, NodeSecrets, RecordedNodeInvitation, VALID_S_MAX},
    stored::{KEYS, NodeInvitation, invitation_hash},
};
use crate::{
    cluster::{ClusterStatus, NewMember},
    roster::{Enrolment, enrol},
    shared_settings,
};

const RELEASE: &str = env!("CARGO_PKG_VERSION");
/// The keys of `[tls]` on which all nodes must agree.
const TLS_KEYS: [&str; 3] = ["tls.http_name", "tls.http_plain", "tls.peer_plain"];
const UNKNOWN: &str = "the token is unknown, or from before a restore or a change of keys";

/// The configuration with which a node runs.
pub trait InvitingHost: Send + Sync {
    /// Returns the value of a key, also of a secret.
    fn value(&self, key: &str) -> String;
    fn ca_key(&self) -> Option<String>;
}

/// An extension of the requests that may get the keys. So a firewall also keeps out a leaked token.
#[derive(Clone)]
pub struct AtInnerPort;

struct AttachedInviter(OnceLock<Arc<dyn InvitingHost>>);

impl Part for AttachedInviter {
    fn new(_: &ApiConfig) -> Self {
        Self(OnceLock::new())
    }
}

/// Does nothing in a copy, whose new node would act as the live shop.
pub fn attach(api: &ApiState, host: Arc<dyn InvitingHost>) {
    if !api.config.backups.is_copy {
        api.part::<AttachedInviter>().0.get_or_init(|| host);
    }
}

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::act(Method::POST, "/api/v2/cluster/invitations", "inviteNode", invite)
            .needs(Permission::ClusterWrite)
            .about("Records the hash of a token for a new host. Only `agora cluster invite` can make one that works."),
        Endpoint::act(Method::POST, "/api/v2/cluster/join", "joinCluster", join)
            .requires(Access::SignIn)
            .about("Gives the first host with a token the shop's keys, and adds it as a member. For `agora join`."),
    ]
}

async fn invite(call: Call, JsonBody(new): JsonBody<NewNodeInvitation>) -> ApiResult<Json<RecordedNodeInvitation>> {
    let id = u128::from_str_radix(&new.hash, 16).map(Uid);
    let id = id.map_err(|_| Problem::invalid(FieldError::body("/hash", "INVALID", "must be 32 hex digits")))?;
    if !(1..=VALID_S_MAX).contains(&new.valid_s) {
        let advice = ErrorText::new("must be from {min} to {max}").with("min", 1).with("max", VALID_S_MAX);
        return Err(Problem::invalid(FieldError::body("/valid_s", "OUT_OF_RANGE", advice)));
    }
    call.require_level(TERMS_LEVEL)?;

    let expires_at = Timestamp::clamped(call.api.shop.now_ms() + i64::from(new.valid_s) * 1_000);
    let stored = write_version(&call, id, 0, &NodeInvitation { expires_at, used_by: None, ticket: None }).await?;
    Ok(Json::new(&RecordedNodeInvitation { expires_at: stored.expires_at }))
}

async fn join(mut call: Call, JsonBody(request): JsonBody<JoinRequest>) -> ApiResult<Json<JoinAnswer>> {
    let api = call.api.clone();
    let host = api.part::<AttachedInviter>().0.get().ok_or_else(|| refused(UNKNOWN))?;
    let status = api.status();
    let mut status = ClusterStatus::new(&status, &known_roster(&api, &status));

    let id = Uid(invitation_hash(&request.secret, &status.lineage.0, &|key| host.value(key)));
    let ticket = blake3::hash(request.nonce.as_bytes()).to_string();
    let invitation = load(&api, id).await?;
    check(&api, &invitation, &ticket)?;
    if request.release != RELEASE {
        let detail =
            format!("the shop runs release {RELEASE}, this host {:.40}: install {RELEASE} here", request.release);
        return Err(Problem::new(Code::InvalidTransition, detail));
    }
    if call.extensions.get::<AtInnerPort>().is_none() {
        return Err(Problem::new(Code::Unauthenticated, "a token only works at http.listen, with TLS and HTTP/1.1"));
    }
    let secrets = secrets(&api, &**host)?;

    let inviter = status.member(api.node).cloned().ok_or_else(|| refused("the inviting node was removed"))?;
    status.members.retain(|member| member.id != api.node && member.is_voter() && !member.is_unreachable());
    let mut answer = JoinAnswer {
        cluster: status.cluster,
        lineage: host.value("cluster.lineage"),
        inviter,
        voters: status.members,
        secrets: None,
        node_id: None,
    };
    if request.step == JoinStep::Check {
        return Ok(Json::new(&answer));
    }

    let NewMember { peer_addr, http_addr, .. } =
        valid(NewMember { id: 1, peer_addr: request.peer, http_addr: request.http, joins_as: None })?;
    if invitation.ticket.is_none() {
        call.act_as(Actor::Shop);
        let taken = NodeInvitation { used_by: Some(peer_addr.clone()), ticket: Some(ticket.clone()), ..invitation };
        check(&api, &write_version(&call, id, 1, &taken).await?, &ticket)?;
        tracing::info!(event = "invitation_used", host = peer_addr, "a joining host receives the keys");
    }
    answer.secrets = Some(secrets);

    if request.step == JoinStep::Enrol {
        let joins_as = if request.is_reader { JoinsAs::Reader } else { JoinsAs::Voter };
        answer.node_id = Some(enrol(&api, &Enrolment { ticket, id: None, peer_addr, http_addr, joins_as }).await?);
    }
    Ok(Json::new(&answer).with_header(CACHE_CONTROL, "no-store"))
}

async fn load(api: &ApiState, id: Uid) -> ApiResult<NodeInvitation> {
    read(api, Consistency::Linearizable, None).await?.content(id)?.ok_or_else(|| refused(UNKNOWN))
}

/// Replaces one version of an invitation. If another request was first, returns what that has written.
async fn write_version(call: &Call, id: Uid, version: u64, next: &NodeInvitation) -> ApiResult<NodeInvitation> {
    let request = DocumentRequest::put(id, next).if_version(version);
    let Err(problem) = call.write_once(request).await.and_then(accepted) else {
        return Ok(next.clone());
    };

    let is_later = |stored: &NodeInvitation| version == 0 || stored.ticket.is_some();
    load(&call.api, id).await.ok().filter(is_later).ok_or(problem)
}

fn check(api: &ApiState, invitation: &NodeInvitation, ticket: &str) -> ApiResult<()> {
    invitation.refusal(ticket, api.shop.now_ms()).map_or(Ok(()), |reason| Err(refused(&reason)))
}

fn secrets(api: &ApiState, host: &dyn InvitingHost) -> ApiResult<NodeSecrets> {
    let unable = |detail: &'static str| Problem::new(Code::InvalidTransition, detail);
    let ca_key = host.ca_key().ok_or_else(|| unable("the inviting node runs without tls.ca_key: restart it"))?;
    if api.config.keyring.keys().missing().is_some() {
        return Err(unable("the inviting node lacks the key in use: see `agora keys list`"));
    }

    let mut values = shared_settings::in_force(api);
    values.extend(KEYS.into_iter().chain(TLS_KEYS).map(|key| (key.to_owned(), host.value(key))));
    Ok(NodeSecrets { values, ca_key, keyring: String::from_utf8_lossy(&api.config.keyring.export()).into_owned() })
}

fn refused(reason: &str) -> Box<Problem> {
    Problem::new(Code::Unauthenticated, format!("{reason}: get a new one with `agora cluster invite`"))
}
