//! `/auth/oidc` and `/me/oidc`: a member's way to a provider and back.
//!
//! The provider returns to the console, which sends the code here. All state is in a sealed cookie, so
//! any node can continue. A provider never creates staff, and never replaces the second factor.

use agora_actors::{Consistency, ReadView};
use agora_api_base::{
    access::{
        auth::{Access, unauthenticated},
        identity::read,
        person::Person,
    },
    documents::find,
    endpoint::{Call, Endpoint, JsonBody, Later, SentBody},
    hosts::console_url,
    response::{
        problem::{ApiResult, Code, Details, FieldError, Problem},
        schema::{about, id},
        typed::Json,
    },
    shared::settings::settings_in,
};
use agora_connectors::OidcVisit;
use agora_domain::{
    document::{DocumentBody, DocumentId, Stored},
    id::PrefixedId,
    people::{Actor, Staff, StaffAction, StaffIdentity},
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::{
    exchange::{OidcCallback, START_ERRORS, begin_visit, find_provider, identify},
    identity_provider::IdentityProvider,
    providers::{self, SignInProvider},
};
use crate::{
    second_factor::{StaffConfirmation, confirm_member, demand_code, perform_on},
    session_steps::{begin, cookie_value, named_cookie},
    sign_in::SignedInStaffView,
    staff_secrets::{STEP_S, open_step, seal_step, step_expired},
};

const PURPOSE: &str = "identity provider";
const COOKIE: (&str, &str) = ("agora_oidc", "/api/v2/auth/oidc");

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get("/api/v2/auth/oidc/providers", Access::Public, "listSignInProviders", offered)
            .about("Returns the providers at which staff can sign in."),
        Endpoint::get("/api/v2/auth/oidc/start", Access::SignIn, "startSignInAtProvider", start)
            .about("Returns the provider's page that leads back to the console with a code, and sets a cookie.")
            .reads(&["provider_id"])
            .describes(|name| (name == "provider_id").then(|| about(provider_id(), "Default: the only provider.")))
            .may_fail_with(START_ERRORS),
        Endpoint::sign_in("/api/v2/auth/oidc/callback", "signInByProvider", callback)
            .about("Signs in a member of staff with the provider's code and the cookie.")
            .may_fail_with(&[Code::MfaRequired, Code::LinkExpired, Code::SignInUnavailable, Code::ProviderError]),
        Endpoint::sign_in("/api/v2/me/oidc/{identity_provider_id}/link", "linkProviderAccount", link)
            .requires(Access::Staff)
            .about("Starts a sign-in that links the account at the provider to this member, whatever its address.")
            .may_fail_with(START_ERRORS),
        Endpoint::sign_in("/api/v2/me/oidc/unlink", "unlinkProviderAccounts", unlink)
            .requires(Access::Staff)
            .about("Unlinks this member's accounts at all providers. All other sessions end.")
            .may_fail_with(&[Code::InvalidTransition]),
    ]
}

fn provider_id() -> Value {
    id(IdentityProvider::KIND.id_prefix)
}

/// A member who has asked for a link, with the `sign_in_epoch` of that moment.
type LinkingMember = Option<(DocumentId<Staff>, u32)>;

#[derive(Serialize, Deserialize)]
struct VisitCookie {
    provider_id: DocumentId<IdentityProvider>,
    visit: OidcVisit,
    linking: LinkingMember,
}

pub fn redirect_uri(call: &Call, view: &ReadView) -> ApiResult<Option<String>> {
    let origin = console_url(&call.api).or(settings_in(view, &call.api.shop)?.public_url);
    Ok(origin.map(|origin| format!("{origin}/console/")))
}

/// Some browsers withhold strict cookies from a page to which another site has led.
fn cookie(call: &Call, text: &str, max_age_s: i64) -> String {
    named_cookie(call, COOKIE, text, max_age_s).replace("SameSite=Strict", "SameSite=Lax")
}

#[derive(Serialize, JsonSchema)]
struct SignInProviders {
    data: Vec<SignInProvider>,
    /// The address to register at each provider. Null until the shop has its `public_url`.
    redirect_uri: Option<String>,
}

async fn offered(call: Call) -> ApiResult<Json<SignInProviders>> {
    let view = read(&call.api, Consistency::Local, None).await?;
    let body = SignInProviders { data: providers::of_staff(&view)?, redirect_uri: redirect_uri(&call, &view)? };
    Ok(Json::new(&body).read(&view))
}

async fn start(call: Call) -> ApiResult<Json<OidcPage>> {
    call.count_write()?;
    let named =
        call.query()?.read("provider_id", "the id of a provider", |text| DocumentId::parse_prefixed(text).ok())?;
    let provider_id = match (named, providers::of_staff(&call.api.shop.read_local()?)?.as_slice()) {
        (Some(id), _) => id,
        (None, [only]) => only.id,
        (None, _) => return Err(Problem::invalid(FieldError::parameter("provider_id", "REQUIRED", "is required"))),
    };
    lead_to(&call, provider_id, None).await
}

async fn link(
    call: Call,
    provider_id: DocumentId<IdentityProvider>,
    JsonBody(given): JsonBody<StaffConfirmation>,
) -> ApiResult<Json<OidcPage>> {
    let member = confirm_member(&call, given).await?;
    lead_to(&call, provider_id, Some((member.id, member.sign_in_epoch))).await
}

async fn unlink(mut call: Call, JsonBody(given): JsonBody<StaffConfirmation>) -> ApiResult<Json<SignedInStaffView>> {
    let member = confirm_member(&call, given).await?;
    if member.identities.is_empty() {
        return Err(Problem::new(Code::InvalidTransition, "you have no linked account"));
    }
    if member.needs_password {
        let detail = "you could not sign in again: request a link for a password, which also unlinks your accounts";
        return Err(Problem::new(Code::InvalidTransition, detail));
    }
    let id = member.id.uid();
    let staff = perform_on(&call, member, Some(StaffAction::Unlink)).await?;
    begin(&mut call, id, staff).await
}

#[derive(Serialize, JsonSchema)]
struct OidcPage {
    /// The page to which the browser goes.
    url: String,
}

async fn lead_to(
    call: &Call,
    provider_id: DocumentId<IdentityProvider>,
    linking: LinkingMember,
) -> ApiResult<Json<OidcPage>> {
    let view = read(&call.api, Consistency::Linearizable, None).await?;
    let provider = find_provider(&view, provider_id, false)?;
    let redirect_uri = redirect_uri(call, &view)?;
    drop(view);
    let (url, visit) = begin_visit(call, &provider, redirect_uri).await?;
    let sealed = seal_step(&call.api, PURPOSE, &VisitCookie { provider_id, visit, linking });
    Ok(Json::new(&OidcPage { url }).cookie(cookie(call, &sealed, STEP_S)))
}

async fn callback(mut call: Call, sent: Later<SentBody<OidcCallback>>) -> ApiResult<Json<SignedInStaffView>> {
    call.count_write()?;
    let given = sent.receive(&mut call).await?.parse()?;
    let state: VisitCookie = open_step(&call.api, PURPOSE, cookie_value(&call, COOKIE.0).unwrap_or_default())?;
    let (provider, user) = identify(&mut call, state.provider_id, &state.visit, given).await?;
    let identity = StaffIdentity { issuer: provider.issuer, subject: user.subject };
    let email = user.verified_email;
    let member =
        member_with(&read(&call.api, Consistency::Linearizable, None).await?, &identity, email, state.linking)?;
    let id = member.id.uid();
    if !member.may_sign_in() {
        return Err(unknown_member());
    }
    let link = (!member.identities.contains(&identity)).then_some(StaffAction::Link(identity));
    // A member who links an account has just given a code.
    if state.linking.is_none() || !member.has_second_factor {
        demand_code(&call, id, &member, link.clone())?;
    }
    call.act_as(Actor::Staff(id));
    let staff = perform_on(&call, member, link).await?;
    Ok(begin(&mut call, id, staff).await?.cookie(cookie(&call, "", 0)))
}

fn member_with(
    view: &ReadView,
    identity: &StaffIdentity,
    email: Option<String>,
    linking: LinkingMember,
) -> ApiResult<Stored<Staff>> {
    let linked = view.documents::<Staff>(identity.list_key(), None, 1)?.items.pop();
    if let Some((id, epoch)) = linking {
        if linked.is_some_and(|other| other.id != id.uid()) {
            return Err(refusal("LINKED_ELSEWHERE", "another member of staff signs in with this account"));
        }
        let member = Stored::<Staff>::of(&find(view, id)?)?;
        return if member.sign_in_epoch == epoch { Ok(member) } else { Err(step_expired()) };
    }
    if let Some(member) = linked {
        return Ok(Stored::of(&member)?);
    }
    let unlinked = |detail| refusal("NOT_LINKED", detail);
    let email = email.ok_or_else(|| unlinked("the provider has verified no address: sign in, and link the account"))?;
    // Unicode's lower case would turn other addresses, such as one with a Kelvin sign, into a member's.
    let member = view.document_by_code::<Staff>(&email.to_ascii_lowercase())?.ok_or_else(unknown_member)?;
    let member = Stored::<Staff>::of(&member)?;
    // The provider may have given the address to another person.
    if member.identities.iter().any(|other| other.issuer == identity.issuer) {
        return Err(unlinked("the member has another account at this provider: sign in, and link this one"));
    }
    Ok(member)
}

fn unknown_member() -> Box<Problem> {
    refusal("NO_MEMBER", "this account belongs to no active member of staff: ask an owner")
}

fn refusal(reason: &str, detail: &'static str) -> Box<Problem> {
    unauthenticated(detail).with(Details::Coded(json!({"reason": reason})))
}
