//! A shop without an owner among its staff or in its configuration: it begins closed, and a link
//! makes its first owner.
//!
//! The token of the link is derived from the secret of the nodes, so it is stored nowhere. It works only
//! until it is used, and while the shop has no owner.

use std::time::Duration;

use agora_actors::{Consistency, ReadView};
use agora_api_base::{
    access::identity::read,
    documents::own_writes::{accepted, write_once},
    endpoint::{Call, Endpoint, Valid},
    keyring::Keyring,
    request::{
        checked_body::{ValidFields, apply},
        inputs::{GivenPassword, Plain},
    },
    response::{
        problem::{ApiResult, Code, Problem},
        typed::Json,
    },
    slots::WorkSlots,
    state::ApiState,
};
use agora_domain::{
    Command,
    document::{DocumentBody, DocumentRequest, ListKey},
    people::{Actor, Role, Staff, email_key},
    shop::{OpeningMode, OpeningSettings},
};
use schemars::JsonSchema;
use serde::Deserialize;
use tokio::time::Instant;

use crate::{
    first_owner::{create_first_owner, owner},
    inputs::TypedEmail,
    passwords::Passwords,
    second_factor::demand_code,
    session_steps::begin,
    sign_in::SignedInStaffView,
};

/// A shop with more members than this is not new.
const STAFF_MAX: usize = 100;

/// Makes a second use of the link wait until the first has created its owner.
const ONE_CLAIM: WorkSlots = WorkSlots::new(1);

pub(crate) fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::sign_in("/api/v2/auth/first-owner", "createFirstOwner", claim)
            .about("Creates the owner of a shop that has none, with the link that `agora run` prints, and signs in.")
            .may_fail_with(&[Code::DuplicateExternalId, Code::LinkExpired, Code::MfaRequired]),
    ]
}

#[apply(ValidFields)]
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct NewFirstOwner {
    /// The end of the link that `agora run` prints.
    token: Plain<String>,
    email: TypedEmail,
    password: GivenPassword,
}

/// Returns the token of the link, if the shop has no owner yet.
fn token(api: &ApiState, view: &ReadView) -> ApiResult<Option<blake3::Hash>> {
    if api.config.first_owner.is_some() {
        return Ok(None);
    }
    let members = view.documents::<Staff>(ListKey::ALL, None, STAFF_MAX + 1)?.items;
    let is_complete = members.len() <= STAFF_MAX;
    for member in members {
        let member: Staff = member.read()?;
        if member.role == Role::Owner || member.is_first_owner {
            return Ok(None);
        }
    }
    Ok(is_complete.then(|| first_owner_token(&api.config.keyring)))
}

/// Returns the token of the link, whether or not it still works.
pub fn first_owner_token(keyring: &Keyring) -> blake3::Hash {
    keyring.keys().in_use().secret("first owner", 0).into()
}

/// Returns the token of the link, if the shop has no owner yet. Closes such a shop, unless it has chosen
/// otherwise.
///
/// # Errors
/// Every error of the shop, such as that it has no leader yet.
pub async fn prepare_new_shop(api: &ApiState) -> ApiResult<Option<String>> {
    let view = read(api, Consistency::Linearizable, None).await?;
    let Some(token) = token(api, &view)? else { return Ok(None) };
    let id = OpeningSettings::KIND.only_id();
    if view.content::<OpeningSettings>(id)?.is_none() {
        let closed = OpeningSettings { mode: OpeningMode::ComingSoon, ..OpeningSettings::default() };
        let request = DocumentRequest::put(id, &closed);
        let deadline = Instant::now() + Duration::from_millis(api.config.request_timeout_ms);
        accepted(api.shop.submit(write_once(api, Command::Document(request)), deadline).await?)?;
    }
    Ok(Some(token.to_string()))
}

async fn claim(mut call: Call, Valid(given): Valid<NewFirstOwner>) -> ApiResult<Json<SignedInStaffView>> {
    let _turn = ONE_CLAIM.take(&call.api).await;
    let view = read(&call.api, Consistency::Linearizable, None).await?;
    let expected = token(&call.api, &view)?;
    // Hashes are compared in constant time.
    if expected.is_none() || expected != blake3::Hash::from_hex(&given.token).ok() {
        let detail = "the link is incomplete, or this shop has its owner already: sign in";
        return Err(Problem::new(Code::LinkExpired, detail));
    }
    if view.document_by_code::<Staff>(&email_key(&given.email))?.is_some() {
        return Err(Problem::new(
            Code::DuplicateExternalId,
            "a member of staff has this e-mail address: choose another",
        ));
    }
    drop(view);
    let hash = call.api.part::<Passwords>().hash(given.password, call.api.new_trace().to_be_bytes()).await?;
    let staff = owner(&call, &given.email, hash);
    call.act_as(Actor::Shop);
    let id = create_first_owner(&call, &staff).await?;
    demand_code(&call, id, &staff, None)?;
    begin(&mut call, id, staff).await
}
