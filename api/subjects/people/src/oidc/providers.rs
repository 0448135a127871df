//! `/identity-providers`. A provider can vouch for any member, so changing one needs `staff:write`,
//! which only owners and the shop's key have.

use agora_actors::ReadView;
use agora_api_base::{
    config::ApiConfig,
    documents::{
        self,
        forms::{
            form::{FieldType, FormField, SchemaPurpose, form_schema, required},
            reader::RuleReader,
            write::RuleWrite,
        },
        path_id, show_written,
    },
    endpoint::{Call, Endpoint, written_document},
    parts::Part,
    response::{
        page,
        problem::{ApiResult, Success},
        reply::Reply,
        schema::label,
    },
};
use agora_connectors::{OidcClient, TargetClient, TargetRules};
use agora_domain::{
    Command, Document,
    command::NAME_CHARS_MAX,
    document::{DocumentId, DocumentOperation, ListKey},
    id::PrefixedId,
    people::Permission,
};
use http::Method;
use serde_json::{Value, json};

use super::identity_provider::IdentityProvider;
use crate::staff_secrets::encrypt;

const PATH: &str = "/api/v2/identity-providers";
const ONE: &str = "/api/v2/identity-providers/{identity_provider_id}";
/// Maximum length of an issuer, a client id and a secret, in characters.
const TEXT_CHARS_MAX: usize = 512;

pub struct IdentityNetwork(pub TargetClient);

impl Part for IdentityNetwork {
    fn new(config: &ApiConfig) -> Self {
        let rules = TargetRules { private_networks: config.webhooks_reach_private_networks, section: "webhooks" };
        Self(TargetClient::outbound(rules, &config.services.client))
    }
}

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::write(Method::POST, PATH, "createIdentityProvider", create)
            .needs(Permission::StaffWrite)
            .about("Adds an OpenID Connect provider for staff.")
            .takes("NewIdentityProvider")
            .makes("IdentityProvider"),
        documents::list::<IdentityProvider>(PATH, "listIdentityProviders", |_| Ok(ListKey::ALL))
            .needs(Permission::StaffRead)
            .about("Lists the identity providers, oldest first.")
            .reads(&["limit", "cursor"])
            .gives("IdentityProviderPage"),
        documents::read::<IdentityProvider>(ONE, "getIdentityProvider")
            .needs(Permission::StaffRead)
            .about("Returns an identity provider, without its secret.")
            .gives("IdentityProvider"),
        Endpoint::write(Method::PATCH, ONE, "changeIdentityProvider", patch)
            .needs(Permission::StaffWrite)
            .about("Changes an identity provider, if `If-Match` names its version. The issuer cannot change.")
            .versioned()
            .takes("IdentityProviderPatch")
            .gives("IdentityProvider"),
        documents::delete::<IdentityProvider>(ONE, "deleteIdentityProvider")
            .needs(Permission::StaffWrite)
            .about("Deletes an identity provider. Sessions that began there continue."),
    ]
}

fn fields(purpose: SchemaPurpose) -> Vec<FormField> {
    let text = |name, example| required(name, FieldType::Text(example));
    let mut fields = vec![required("name", FieldType::Name), text("client_id", "agora")];
    fields.extend((purpose != SchemaPurpose::Patch).then(|| text("issuer", "https://id.example.com")));
    fields.extend((purpose != SchemaPurpose::Response).then(|| text("client_secret", "from-the-provider")));
    fields
}

pub fn schemas() -> Value {
    let schema = |purpose| {
        let mut schema = form_schema(&fields(purpose), purpose);
        for (name, field) in schema["properties"].as_object_mut().into_iter().flatten() {
            match name.as_str() {
                "name" => {}
                "issuer" => field["format"] = "uri".into(),
                _ => *field = label(TEXT_CHARS_MAX),
            }
        }
        schema
    };
    json!({
        "IdentityProvider": documents::schema::<IdentityProvider>(schema(SchemaPurpose::Response)),
        "NewIdentityProvider": schema(SchemaPurpose::New),
        "IdentityProviderPatch": schema(SchemaPurpose::Patch),
        "IdentityProviderPage": page::schema("IdentityProvider"),
    })
}

pub fn all(view: &ReadView) -> ApiResult<Vec<Document>> {
    Ok(view.documents::<IdentityProvider>(ListKey::ALL, None, IdentityProvider::COUNT_MAX)?.items)
}

/// Returns the given fields as they are stored.
fn content(
    call: &Call,
    reader: &mut RuleReader<'_>,
    given: &Value,
    purpose: SchemaPurpose,
) -> ApiResult<Option<String>> {
    let before = if purpose == SchemaPurpose::New { Value::Null } else { json!({}) };
    let (given, mut content) = (reader.object("", &fields(purpose), given, &before)?, json!({}));
    for (name, value) in given.as_object().into_iter().flatten() {
        let chars_max = if name == "name" { NAME_CHARS_MAX } else { TEXT_CHARS_MAX };
        let text = value.as_str().and_then(|text| reader.check.label(format_args!("/{name}"), text.trim(), chars_max));
        let Some(text) = text else { continue };
        match name.as_str() {
            "client_secret" => content["encrypted_secret"] = encrypt(&call.api, &text).into(),
            "issuer" => match OidcClient::read_issuer(&call.api.part::<IdentityNetwork>().0, &text) {
                Ok(issuer) => content[name] = issuer.into(),
                Err(fault) => reader.wrong("/issuer", "INVALID", fault),
            },
            _ => content[name] = text.into(),
        }
    }
    Ok(Some(content.to_string()))
}

async fn create(mut call: Call) -> ApiResult<Reply> {
    let write = RuleWrite::receive(&mut call, None).await?;
    let command = |write: &RuleWrite| {
        let content = write.read(|reader| content(&call, reader, &write.given, SchemaPurpose::New))?;
        write.request::<IdentityProvider>(DocumentOperation::Create(content)).map(Command::Document)
    };
    let written = write.submit(&call, command).await?;
    let document = written_document(&written)?;
    let location = format!("{PATH}/{}", DocumentId::<IdentityProvider>::from(document.id));
    Ok(show_written::<IdentityProvider>(&written, document, Success::Created)?.at(location))
}

async fn patch(mut call: Call) -> ApiResult<Reply> {
    let id = path_id::<IdentityProvider>(&call)?.uid();
    let write = RuleWrite::receive(&mut call, Some(id)).await?;
    let command = |write: &RuleWrite| {
        let patch = write.read(|reader| content(&call, reader, &write.given, SchemaPurpose::Patch))?;
        write.request::<IdentityProvider>(DocumentOperation::Patch(patch)).map(Command::Document)
    };
    let written = write.submit(&call, command).await?;
    show_written::<IdentityProvider>(&written, written_document(&written)?, Success::Ok)
}
