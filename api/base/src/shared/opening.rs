//! `/config/opening`: whether visitors can see the shop, and `/setup/preview`, by which staff see it
//! while they cannot.

use agora_domain::{
    Document, ErrorText,
    command::{NAME_CHARS_MAX, TEXT_CHARS_MAX},
    document::DocumentBody,
    form,
    people::Permission,
    shop::{OpeningMode, OpeningSettings},
    time::Timestamp,
};
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::{
    access::{auth::Access, shop_pass},
    endpoint::{Call, Endpoint, SentBody, written_document},
    forms::{Form, PatchBody, RuleWrite},
    request::headers::{Expected, Reading},
    response::{problem::ApiResult, time::Time, typed::Json},
};

const PATH: &str = "/api/v2/config/opening";
/// Lifetime of a preview link, in seconds.
const PREVIEW_S: u64 = 2 * 24 * 60 * 60;

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get(PATH, Access::Shop, "getOpeningSettings", read)
            .needs(Permission::SettingsRead)
            .about("Returns whether visitors can see the shop."),
        Endpoint::write(Method::PATCH, PATH, "changeOpeningSettings", change)
            .needs(Permission::SettingsWrite)
            .about("Opens or closes the shop, if `If-Match` names the version of these settings."),
        Endpoint::get("/api/v2/setup/preview", Access::Shop, "getShopPreview", preview)
            .needs(Permission::CatalogRead)
            .about("Returns a link with which anybody can see the closed shop and order in it, for two days."),
    ]
}

static FORM: Form<OpeningBody> = Form::plain();

#[derive(Default, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(rename = "OpeningSettings")]
struct OpeningBody {
    mode: OpeningMode,
    #[schemars(example = &"We open on 1 March.", length(max = TEXT_CHARS_MAX))]
    message: String,
    /// The password for visitors. It is never returned, and stays until another one is set.
    #[schemars(transform = form::name)]
    password: Option<String>,
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "OpeningSettings")]
struct OpeningView {
    /// Whether visitors see the shop, a page with the message, or that page with a field for the password.
    mode: OpeningMode,
    /// Plain text for the visitors of a closed shop.
    message: String,
    /// Whether a password was set, so that `PASSWORD` needs none.
    has_password: bool,
    version: u64,
    log_index: u64,
    updated_at: Option<Time>,
}

#[derive(Serialize, JsonSchema)]
struct ShopPreview {
    /// The link, relative to the address of the shop.
    path: String,
    /// The pass in the link. Other front ends send it as the cookie `agora_pass`.
    token: String,
    expires_at: Timestamp,
}

fn show(document: Option<&Document>) -> ApiResult<Json<OpeningView>> {
    let opening = document.map_or_else(|| Ok(OpeningSettings::default()), Document::read)?;
    let version = document.map_or(1, |document| document.version);
    let body = OpeningView {
        mode: opening.mode,
        message: opening.message,
        has_password: opening.password_hash.is_some(),
        version,
        log_index: document.map_or(0, |document| document.index),
        updated_at: document.map(|document| Time(document.updated_ms)),
    };
    Ok(Json::new(&body).version(version))
}

async fn read(call: Call) -> ApiResult<Json<OpeningView>> {
    let rows = call.view(Reading::One).await?;
    let document = rows.document::<OpeningSettings>(OpeningSettings::KIND.only_id().into())?;
    Ok(show(document.as_ref())?.read(&rows))
}

async fn change(
    call: Call,
    expected: Expected,
    sent: SentBody<PatchBody<OpeningBody>>,
) -> ApiResult<Json<OpeningView>> {
    let mut write = RuleWrite::changing(&call, OpeningSettings::KIND.only_id(), expected, &sent).await?;
    let stored = write.stored_content::<OpeningSettings>()?;
    let opening = write.read(|reader| {
        let Some(OpeningBody { mode, message, password }) = reader.rule(&FORM, &write.given, &stored)? else {
            return Ok(None);
        };
        let message = reader.check.long_text(format_args!("/message"), message, TEXT_CHARS_MAX);
        let password_hash = match &password {
            Some(password) => {
                reader.check.label(format_args!("/password"), password, NAME_CHARS_MAX);
                Some(shop_pass::password_hash(&call.api, password).to_string())
            }
            None => stored["password_hash"].as_str().map(str::to_owned),
        };
        if mode == OpeningMode::Password && password_hash.is_none() {
            reader.wrong("/password", "REQUIRED", ErrorText::new("missing field `{name}`").with("name", "password"));
        }
        Ok(message.map(|message| OpeningSettings { mode, message, password_hash }))
    })?;
    // The fingerprint of a request is stored, and is a hash without a key.
    if write.given["password"].is_string() {
        write.given["password"] = json!(opening.password_hash);
    }
    let written = write.submit(&call, |write| write.replace_with(&opening)).await?;
    Ok(show(Some(written_document(&written)?))?.written(&written))
}

async fn preview(call: Call) -> ApiResult<Json<ShopPreview>> {
    let rows = call.view(Reading::One).await?;
    let opening: OpeningSettings = rows.content(OpeningSettings::KIND.only_id())?.unwrap_or_default();
    let expires_s = call.api.shop.now_s() + PREVIEW_S;
    let token = shop_pass::issue(&call.api, &opening, expires_s);
    let path = format!("/?preview_token={token}");
    let body = ShopPreview { path, token, expires_at: Timestamp::from_s(expires_s) };
    Ok(Json::new(&body).read(&rows))
}
