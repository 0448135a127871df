//! Finds a wrong issuer or secret of a provider before the first user does.

use agora_actors::Consistency;
use agora_api_base::{
    access::{auth::Access, identity::read},
    documents::{self, path_id},
    endpoint::{Call, Endpoint},
    response::{problem::ApiResult, typed::Json},
};
use agora_connectors::OidcClient;
use agora_domain::people::Permission;
use http::Method;
use schemars::JsonSchema;
use serde::Serialize;

use super::{
    exchange::{START_ERRORS, account_page, at_provider, begin_visit, client_secret},
    identity_provider::IdentityProvider,
    providers::IdentityNetwork,
    visits,
};

const PATH: &str = "/api/v2/identity-providers/{identity_provider_id}/check";

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::act(Method::POST, PATH, "checkIdentityProvider", check)
            .requires(Access::Shop)
            .needs(Permission::StaffWrite)
            .about("Checks that an identity provider responds, and does not refuse the client's id and secret.")
            .may_fail_with(START_ERRORS),
    ]
}

#[derive(Serialize, JsonSchema)]
struct IdentityProviderCheck {
    /// The address that must be registered at the provider, which this check cannot verify.
    redirect_uri: String,
}

async fn check(call: Call) -> ApiResult<Json<IdentityProviderCheck>> {
    let view = read(&call.api, Consistency::Linearizable, None).await?;
    let provider: IdentityProvider = documents::find(&view, path_id::<IdentityProvider>(&call)?)?.read()?;
    let redirect_uri =
        if provider.for_customers { account_page(&call, &view)? } else { visits::redirect_uri(&call, &view)? };
    drop(view);

    let (_, visit) = begin_visit(&call, &provider, redirect_uri).await?;
    let secret = client_secret(&call.api, &provider)?;
    let client = OidcClient::discover(&call.api.part::<IdentityNetwork>().http, &provider.issuer, &provider.client_id);
    at_provider(&call.api, &provider, async { client.await?.check_secret(&secret, &visit).await }).await?;
    Ok(Json::new(&IdentityProviderCheck { redirect_uri: visit.redirect_uri }))
}
