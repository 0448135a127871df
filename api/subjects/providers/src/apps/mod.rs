//! `/apps`: creates and changes apps. `protocol` declares the calls to them, and `check` tries these.

mod check;
mod protocol;

use std::collections::BTreeSet;

use agora_actors::Written;
use agora_api_base::{
    documents::{self, DocumentView, FieldChanges},
    endpoint::{Call, Endpoint, JsonBody, NoBody, SentBody, written_document},
    request::{
        check::Check,
        headers::Expected,
        inputs::{Label, List, Omittable},
    },
    response::{
        problem::ApiResult,
        typed::{Created, Json, TypedReply},
    },
    shared::app_clients::AppConnections,
};
use agora_connectors::{AddressScope, WebhookSecret};
use agora_domain::{
    ErrorText,
    app::{App, AppCapability, AppRotation, AppStatus},
    command::NAME_CHARS_MAX,
    document::{DocumentId, DocumentRequest, ListKey},
    fulfilment::CarrierCode,
    id::PrefixedId,
    people::Permission,
    time::Timestamp,
};
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

const ALL: &str = "/api/v2/apps";
const ONE: &str = "/api/v2/apps/{app_id}";
const URL_CHARS_MAX: usize = 2_048;
const CARRIERS_MAX: usize = 20;
/// Time for which the previous secret still signs.
const ROTATION_MS: i64 = 24 * 60 * 60 * 1_000;

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::write(Method::POST, ALL, "createApp", create).needs(Permission::ProvidersWrite).about(
            "Adds an app. The response contains its secret, which is never shown again. The secret depends on the \
                 Idempotency-Key, so use a new random one.",
        ),
        documents::list::<App>(ALL, "listApps", |_| Ok(ListKey::ALL))
            .needs(Permission::SettingsRead)
            .about("Lists apps, oldest first."),
        documents::read::<App>(ONE, "getApp")
            .needs(Permission::SettingsRead)
            .about("Returns an app, without its secret."),
        Endpoint::write(Method::PATCH, ONE, "changeApp", change)
            .needs(Permission::ProvidersWrite)
            .about("Changes or disables an app. Calls about earlier payments and parcels go to its new address."),
        Endpoint::write(Method::POST, "/api/v2/apps/{app_id}/rotate-secret", "rotateAppSecret", rotate)
            .needs(Permission::ProvidersWrite)
            .about("Gives an app a new secret. For 24 hours, the previous one is valid too."),
        check::endpoint(),
        protocol::endpoint(),
    ]
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct NewApp {
    name: Label<NAME_CHARS_MAX>,
    #[schemars(length(max = URL_CHARS_MAX))]
    url: String,
    #[schemars(length(min = 1))]
    capabilities: Vec<AppCapability>,
    #[serde(default)]
    carriers: Omittable<List<String, CARRIERS_MAX>>,
    #[serde(default)]
    status: Omittable<AppStatus>,
}

#[derive(Default, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
struct AppPatch {
    name: Omittable<Label<NAME_CHARS_MAX>>,
    #[schemars(length(max = URL_CHARS_MAX))]
    url: Omittable<String>,
    #[schemars(length(min = 1))]
    capabilities: Omittable<Vec<AppCapability>>,
    carriers: Omittable<List<String, CARRIERS_MAX>>,
    status: Omittable<AppStatus>,
}

#[derive(Serialize, JsonSchema)]
struct AppWithSecret {
    #[serde(flatten)]
    app: DocumentView<App>,
    /// The key of the signatures, for a library of Standard Webhooks.
    secret: String,
}

/// Answers are not signed, so anybody on the way of plain HTTP could mark an order as paid.
fn checked_url(call: &Call, check: &mut Check, text: String) -> String {
    let rules = call.api.part::<AppConnections>().client.rules();
    match rules.check_url(&text) {
        _ if text.chars().count() > URL_CHARS_MAX => {
            let message = ErrorText::new("must have at most {max} characters").with("max", URL_CHARS_MAX);
            check.wrong("/url", "TOO_LONG", message);
        }
        Err(message) => check.wrong("/url", "INVALID", message),
        Ok(url) => {
            let is_safe = url.scheme() == "https" || (rules.private_networks && url.host_str().is_some_and(is_private));
            check.require(is_safe, "/url", "must begin with https://, except in an allowed private network");
        }
    }
    text
}

fn is_private(host: &str) -> bool {
    match host.trim_matches(['[', ']']).parse() {
        Ok(address) => matches!(AddressScope::of(address), AddressScope::Private),
        Err(_) => host.rsplit_once('.').is_none_or(|(_, last)| ["localhost", "local", "internal"].contains(&last)),
    }
}

fn checked_capabilities(check: &mut Check, given: Vec<AppCapability>) -> Vec<AppCapability> {
    check.require(!given.is_empty(), "/capabilities", "must not be empty");
    BTreeSet::from_iter(given).into_iter().collect()
}

fn checked_carriers(check: &mut Check, given: List<String, CARRIERS_MAX>) -> Vec<String> {
    let codes = given.limited(check, "/carriers").into_iter().enumerate();
    let codes: Vec<String> = codes
        .filter_map(|(row, code)| check.parsed::<CarrierCode>(format_args!("/carriers/{row}"), &code))
        .map(|code| code.as_str().to_owned())
        .collect();

    let has_own_delivery = codes.iter().any(|code| code == "manual");
    check.require(!has_own_delivery, "/carriers", "must not have manual: the shop's own deliveries need no label");
    codes
}

fn new_sealed_secret(call: &Call, subject: &str) -> ApiResult<String> {
    let mut secret = Some(WebhookSecret::text_of(&call.secret("app", subject)?));
    call.api.part::<AppConnections>().vault.conceal(&mut secret);
    Ok(secret.unwrap_or_default())
}

fn with_secret<const STATUS: u16>(call: &Call, written: &Written) -> ApiResult<TypedReply<AppWithSecret, STATUS>> {
    let document = written_document(written)?;
    let app: App = document.read()?;
    let secret = call.api.part::<AppConnections>().secret(&app.sealed_secret)?;

    let view = AppWithSecret { app: DocumentView::with(app, document, written.index), secret };
    Ok(TypedReply::new(&view).version(document.version).written(written))
}

async fn create(call: Call, sent: SentBody<NewApp>) -> ApiResult<Created<AppWithSecret>> {
    let given = sent.parse()?;
    let mut check = Check::default();
    let app = App {
        name: check.value("/name", given.name),
        sealed_secret: new_sealed_secret(&call, &given.url)?,
        url: checked_url(&call, &mut check, given.url),
        capabilities: checked_capabilities(&mut check, given.capabilities),
        carriers: checked_carriers(&mut check, given.carriers.0.unwrap_or_default()),
        status: given.status.0.unwrap_or_default(),
        sealed_previous_secret: None,
        previous_secret_expires_at: None,
    };

    let request = DocumentRequest::create(&check.done(Some(app))?);
    let written = call.write_under(call.key_of_content(sent.bytes())?, request).await?;
    Ok(with_secret(&call, &written)?.at(documents::location::<App>(&written, ALL)?))
}

async fn change(
    call: Call,
    id: DocumentId<App>,
    expected: Expected,
    JsonBody(given): JsonBody<AppPatch>,
) -> ApiResult<Json<DocumentView<App>>> {
    let mut check = Check::default();
    let mut changes = FieldChanges::default();
    changes.read(&mut check, "", "name", given.name);
    changes.set("url", given.url.0.map(|url| checked_url(&call, &mut check, url)));
    changes.set("capabilities", given.capabilities.0.map(|list| checked_capabilities(&mut check, list)));
    changes.set("carriers", given.carriers.0.map(|list| checked_carriers(&mut check, list)));
    changes.set("status", given.status.0);
    let changes = changes.not_empty(&mut check, "");

    let request = DocumentRequest::patch::<App>(id.uid(), &check.done(changes)?);
    documents::shown(&documents::write_expected(&call, None, request, Some(&expected)).await?)
}

async fn rotate(call: Call, id: DocumentId<App>, _: NoBody) -> ApiResult<Json<AppWithSecret>> {
    let rotation = AppRotation {
        sealed_secret: new_sealed_secret(&call, &id.to_string())?,
        previous_expires_at: Timestamp::clamped(call.api.shop.now_ms() + ROTATION_MS),
    };

    // The action contains the time, so a retry is recognised by the app alone.
    let key = call.key_of_content(id.to_string().as_bytes())?;
    let written = call.write_under(key, DocumentRequest::perform::<App>(id.uid(), &rotation)).await?;
    with_secret(&call, &written)
}
