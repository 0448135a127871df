//! `/auth/customer/oidc` and `/me/identities/oidc`: a customer's way to an identity provider and back.
//!
//! The page keeps the sealed visit itself, because one on another host gets no cookie. A code that a
//! stranger sends to a victim is useless without the visit that has requested it.

use agora_actors::{Consistency, ReadView};
use agora_api_base::{
    access::{auth::Access, identity::read, person::session_ended},
    endpoint::{Call, Endpoint, JsonBody, Later, SentBody},
    request::{check::Check, inputs::BuyerEmail},
    response::{
        problem::{ApiResult, Code, FieldError, Problem},
        typed::Json,
    },
    shared::settings::settings_in,
};
use agora_connectors::OidcVisit;
use agora_domain::{
    buyers::{IdentityKind, ProvenIdentity},
    command::NAME_CHARS_MAX,
    document::DocumentId,
    people::Credential,
};
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{
    own::{self, Identities},
    owners::ProvenUser,
    routes,
};
use crate::{
    buyers::registration::SignedInCustomerView,
    oidc::{
        exchange::{OidcCallback, START_ERRORS, account_page, begin_visit, find_provider, identify},
        identity_provider::IdentityProvider,
    },
    session_steps::confirm_customer,
    staff_secrets::{open_step, seal_step},
};

const SIGN_IN_PURPOSE: &str = "identity provider of customers";
const RETURN_ERRORS: &[Code] =
    &[Code::LinkExpired, Code::SignInUnavailable, Code::ProviderError, Code::Forbidden, Code::InUse];

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::sign_in("/api/v2/auth/customer/oidc/start", "startCustomerSignInAtProvider", start_sign_in)
            .about("Returns the page of an identity provider that leads a customer back with a code.")
            .may_fail_with(START_ERRORS),
        Endpoint::sign_in("/api/v2/auth/customer/oidc", "signInCustomerByProvider", sign_in)
            .about("Signs in a customer with the code of an identity provider. An unknown user gets a new account.")
            .may_fail_with(RETURN_ERRORS),
        Endpoint::sign_in("/api/v2/me/identities/oidc/start", "startMyProviderLink", start_link)
            .requires(Access::Customer)
            .about("Returns the page of an identity provider that leads back with a code for linking.")
            .may_fail_with(START_ERRORS),
        Endpoint::write(Method::POST, "/api/v2/me/identities/oidc", "linkMyProvider", link)
            .requires(Access::Customer)
            .about("Lets the customer sign in with an account at an identity provider, whatever its address.")
            .may_fail_with(RETURN_ERRORS),
    ]
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct NewProviderVisit {
    /// One of `identity_providers` in `GET /auth/methods`.
    provider_id: DocumentId<IdentityProvider>,
    /// A page of the shop or of its front end, as registered at the provider. Default: the storefront's `/account`.
    redirect_uri: Option<String>,
    /// Only for linking: required if the customer has a password. Other customers must have signed in
    /// within ten minutes.
    current_password: Option<String>,
}

#[derive(Serialize, JsonSchema)]
struct ProviderVisit {
    /// The page to which the browser goes.
    url: String,
    /// Valid for 15 minutes. Keep it in the tab, and never in an address.
    visit: String,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct ProviderReturn {
    /// From the response to the start.
    visit: String,
    /// The query parameter `code` with which the provider has returned.
    code: String,
    /// The query parameter `state`.
    state: String,
    /// The query parameter `iss`, if there is one.
    iss: Option<String>,
    /// Only for signing in: binds a customer who has no agent yet.
    invite_code: Option<String>,
}

/// A visit for linking opens only in the session that has confirmed it.
fn link_purpose(call: &Call) -> ApiResult<String> {
    let Credential::CustomerSession(session) = call.caller.credential else { return Err(session_ended()) };
    Ok(format!("{SIGN_IN_PURPOSE}, linked in {session}"))
}

async fn start_sign_in(mut call: Call, sent: Later<SentBody<NewProviderVisit>>) -> ApiResult<Json<ProviderVisit>> {
    call.count_write()?;
    let given = sent.receive(&mut call).await?.parse()?;
    lead_to(&call, given, SIGN_IN_PURPOSE).await
}

/// The password comes first, because a provider's code could expire while it is typed.
async fn start_link(mut call: Call, sent: Later<SentBody<NewProviderVisit>>) -> ApiResult<Json<ProviderVisit>> {
    call.count_write()?;
    let mut given = sent.receive(&mut call).await?.parse()?;
    confirm_customer(&call, given.current_password.take()).await?;
    lead_to(&call, given, &link_purpose(&call)?).await
}

async fn lead_to(call: &Call, given: NewProviderVisit, purpose: &str) -> ApiResult<Json<ProviderVisit>> {
    let view = read(&call.api, Consistency::Linearizable, None).await?;
    let provider = find_provider(&view, given.provider_id, true)?;
    let redirect_uri = redirect_uri(call, &view, given.redirect_uri)?;
    drop(view);

    let (url, visit) = begin_visit(call, &provider, redirect_uri).await?;
    let visit = seal_step(&call.api, purpose, &(given.provider_id, visit));
    Ok(Json::new(&ProviderVisit { url, visit }))
}

/// Some providers allow wildcards, so their own check of the address is not enough.
fn redirect_uri(call: &Call, view: &ReadView, given: Option<String>) -> ApiResult<Option<String>> {
    let Some(given) = given else { return account_page(call, view) };

    let public_url = settings_in(view, &call.api.shop)?.public_url;
    let rules = call.api.shop.rules()?;
    let mut origins = public_url.iter().chain(&rules.web.front_end.origins).chain(&call.api.config.cors_origins);
    if !origins.any(|origin| given == *origin || given.starts_with(&format!("{origin}/"))) {
        let message = "must be a page at public_url, or at an origin of /config/front-end";
        return Err(Problem::invalid(FieldError::body("/redirect_uri", "INVALID", message)));
    }
    Ok(Some(given))
}

async fn sign_in(mut call: Call, sent: Later<SentBody<ProviderReturn>>) -> ApiResult<Json<SignedInCustomerView>> {
    call.count_write()?;
    let mut given = sent.receive(&mut call).await?.parse()?;
    let invite_code = given.invite_code.take();

    let user = prove(&mut call, given, SIGN_IN_PURPOSE).await?;
    routes::sign_in(&mut call, &user, invite_code).await
}

async fn link(mut call: Call, JsonBody(given): JsonBody<ProviderReturn>) -> ApiResult<Json<Identities>> {
    let purpose = link_purpose(&call)?;

    let user = prove(&mut call, given, &purpose).await?;
    own::link(&call, user.identities).await
}

/// A name or an address that the shop cannot use does not prevent the sign-in.
async fn prove(call: &mut Call, given: ProviderReturn, purpose: &str) -> ApiResult<ProvenUser> {
    let (provider_id, visit): (DocumentId<IdentityProvider>, OidcVisit) = open_step(&call.api, purpose, &given.visit)?;
    let callback = OidcCallback { code: given.code, state: given.state, iss: given.iss };
    let (provider, user) = identify(call, provider_id, &visit, callback).await?;

    // The conversion of a domain to ASCII could turn another address into a customer's.
    let plain_email = user.verified_email.filter(|email| email.is_ascii());
    let verified_email = plain_email.and_then(|email| Check::default().read("/email", BuyerEmail(email)));
    let mailbox = verified_email.as_deref().and_then(|email| email.split('@').next());
    let name = user.name.as_deref().into_iter().chain(mailbox).find_map(account_name).unwrap_or(provider.name);

    let identity = ProvenIdentity { kind: IdentityKind::Oidc, app_id: Some(provider.issuer), subject: user.subject };
    Ok(ProvenUser { identities: vec![identity], name: Some(name), verified_email })
}

fn account_name(text: &str) -> Option<String> {
    let short: String = text.chars().take(NAME_CHARS_MAX).collect();
    Check::default().label(format_args!("/name"), short.trim(), NAME_CHARS_MAX)
}
