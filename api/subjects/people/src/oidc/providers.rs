//! `/identity-providers`. A provider can vouch for any member or customer, so changing one needs `staff:write`,
//! which only owners and the shop's key have.

use agora_actors::ReadView;
use agora_api_base::{
    config::ApiConfig,
    documents::{self, DocumentView, FieldChanges, remove_fields},
    endpoint::{Call, Endpoint, SentBody},
    forms::{Form, FormBody, PatchBody, RuleWrite},
    parts::Part,
    request::{check::Check, headers::Expected},
    response::{
        problem::{ApiResult, Problem},
        typed::{Created, Json},
    },
};
use agora_connectors::{OidcClient, OidcDirectory, TargetClient, TargetRules};
use agora_domain::{
    Command,
    document::{DocumentId, DocumentOperation, ListKey},
    id::PrefixedId,
    people::Permission,
};
use http::Method;
use schemars::{JsonSchema, Schema};
use serde::{Deserialize, Serialize};
use serde_json::{Value, from_value, json};

use super::identity_provider::IdentityProvider;
use crate::{inputs::TypedLabel, staff_secrets::encrypt};

const PATH: &str = "/api/v2/identity-providers";
pub const ONE: &str = "/api/v2/identity-providers/{identity_provider_id}";
/// Maximum length of an issuer, a client id and a secret, in characters.
const TEXT_CHARS_MAX: usize = 512;

pub struct IdentityNetwork {
    pub http: TargetClient,
    directory: OidcDirectory,
}

impl IdentityNetwork {
    pub async fn client<'a>(&'a self, provider: &'a IdentityProvider) -> Result<OidcClient<'a>, String> {
        if provider.for_customers {
            self.directory.client(&self.http, &provider.issuer, &provider.client_id).await
        } else {
            OidcClient::discover(&self.http, &provider.issuer, &provider.client_id).await
        }
    }
}

impl Part for IdentityNetwork {
    fn new(config: &ApiConfig) -> Self {
        let rules = TargetRules { private_networks: config.webhooks_reach_private_networks, section: "webhooks" };
        Self { http: TargetClient::outbound(rules, &config.services.client), directory: OidcDirectory::default() }
    }
}

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::write(Method::POST, PATH, "createIdentityProvider", create)
            .needs(Permission::StaffWrite)
            .about("Adds an OpenID Connect provider for staff or for customers."),
        documents::list::<IdentityProvider>(PATH, "listIdentityProviders", |_| Ok(ListKey::ALL))
            .needs(Permission::StaffRead)
            .about("Lists the identity providers, oldest first."),
        documents::read::<IdentityProvider>(ONE, "getIdentityProvider")
            .needs(Permission::StaffRead)
            .about("Returns an identity provider, without its secret."),
        Endpoint::write(Method::PATCH, ONE, "changeIdentityProvider", patch)
            .needs(Permission::StaffWrite)
            .about("Changes an identity provider, if `If-Match` names its version. The issuer cannot change."),
    ]
}

/// The form requires all texts. One is missing in a patch, or after the form has reported it.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(description = "")]
struct NewIdentityProvider {
    #[schemars(required)]
    name: Option<TypedLabel>,
    #[schemars(required)]
    client_id: Option<TypedLabel<TEXT_CHARS_MAX>>,
    #[schemars(with = "String", url, extend("examples" = ["https://id.example.com"]))]
    issuer: Option<TypedLabel<TEXT_CHARS_MAX>>,
    /// It is stored encrypted, and never returned.
    #[schemars(required)]
    client_secret: Option<TypedLabel<TEXT_CHARS_MAX>>,
    for_customers: Option<bool>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(rename = "IdentityProvider", transform = |schema: &mut Schema| remove_fields(schema, &["issuer", "for_customers"]))]
struct WithoutIssuer(NewIdentityProvider);

static NEW_FORM: Form<NewIdentityProvider> = Form::plain();
static PATCH_FORM: Form<WithoutIssuer> = Form::plain();

#[derive(Serialize, JsonSchema)]
#[schemars(inline)]
pub struct SignInProvider {
    pub id: DocumentId<IdentityProvider>,
    pub name: String,
    #[serde(skip)]
    pub issuer: String,
}

pub fn of_staff(view: &ReadView) -> ApiResult<Vec<SignInProvider>> {
    selected(view, false)
}

pub fn of_customers(view: &ReadView) -> ApiResult<Vec<SignInProvider>> {
    selected(view, true)
}

fn selected(view: &ReadView, for_customers: bool) -> ApiResult<Vec<SignInProvider>> {
    let mut selected = Vec::new();
    for document in view.documents::<IdentityProvider>(ListKey::ALL, None, IdentityProvider::COUNT_MAX)?.items {
        let provider: IdentityProvider = document.read()?;
        if provider.for_customers == for_customers {
            selected.push(SignInProvider { id: document.id.into(), name: provider.name, issuer: provider.issuer });
        }
    }
    Ok(selected)
}

/// Returns the given fields as they are stored.
fn content(call: &Call, check: &mut Check, given: NewIdentityProvider) -> String {
    let mut content = FieldChanges::default();
    content.set("client_id", check.value("/client_id", given.client_id));

    let secret = check.value("/client_secret", given.client_secret);
    content.set("encrypted_secret", secret.map(|secret| encrypt(&call.api, &secret)));

    if let Some(text) = check.value("/issuer", given.issuer) {
        match OidcClient::read_issuer(&call.api.part::<IdentityNetwork>().http, &text) {
            Ok(issuer) => content.set("issuer", Some(issuer)),
            Err(fault) => check.wrong("/issuer", "INVALID", fault),
        }
    }

    content.set("name", check.value("/name", given.name));
    content.set("for_customers", given.for_customers.filter(|is_set| *is_set));
    content.into_json()
}

async fn create(
    call: Call,
    sent: SentBody<FormBody<NewIdentityProvider>>,
) -> ApiResult<Created<DocumentView<IdentityProvider>>> {
    let write = RuleWrite::new(&call, &sent).await?;
    let command = |write: &RuleWrite| {
        let content = write.read(|reader| {
            let given = from_value(reader.content(&NEW_FORM, &write.given, &Value::Null)?).map_err(Problem::storage)?;
            Ok(Some(content(&call, reader.check, given)))
        })?;
        write.request::<IdentityProvider>(DocumentOperation::Create(content)).map(Command::Document)
    };
    documents::created(&write.submit(&call, command).await?, PATH)
}

async fn patch(
    call: Call,
    id: DocumentId<IdentityProvider>,
    expected: Expected,
    sent: SentBody<PatchBody<WithoutIssuer>>,
) -> ApiResult<Json<DocumentView<IdentityProvider>>> {
    let write = RuleWrite::changing(&call, id.uid(), expected, &sent).await?;
    let command = |write: &RuleWrite| {
        let patch = write.read(|reader| {
            let WithoutIssuer(given) =
                from_value(reader.content(&PATCH_FORM, &write.given, &json!({}))?).map_err(Problem::storage)?;
            Ok(Some(content(&call, reader.check, given)))
        })?;
        write.request::<IdentityProvider>(DocumentOperation::Patch(patch)).map(Command::Document)
    };
    documents::shown(&write.submit(&call, command).await?)
}
