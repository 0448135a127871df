//! `/config/opening`: whether visitors can see the shop, and `/setup/preview`, by which staff see it
//! while they cannot.

use agora_domain::{
    Command, Document,
    command::{NAME_CHARS_MAX, TEXT_CHARS_MAX},
    document::{DocumentBody, DocumentOperation},
    people::Permission,
    shop::{OpeningMode, OpeningSettings},
    time::Timestamp,
};
use http::Method;
use serde_json::{Value, json};

use crate::{
    access::{auth::Access, shop_pass},
    documents::{
        forms::{
            form::{FieldType, FormField, SchemaPurpose, form_schema, optional, preset},
            write::RuleWrite,
        },
        json_text, only_document,
    },
    endpoint::{Call, Endpoint, written_document},
    request::headers::Reading,
    response::{
        problem::{ApiResult, Problem, Success},
        reply::Reply,
        schema::{boolean, object, one_of, string, time},
        time::Time,
    },
};

const PATH: &str = "/api/v2/config/opening";
const MODES: &[&str] = &["OPEN", "COMING_SOON", "PASSWORD"];
/// Lifetime of a preview link, in seconds.
const PREVIEW_S: u64 = 2 * 24 * 60 * 60;

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        Endpoint::get(PATH, Access::Shop, "getOpeningSettings", read)
            .needs(Permission::SettingsRead)
            .about("Returns whether visitors can see the shop.")
            .gives("OpeningSettings"),
        Endpoint::write(Method::PATCH, PATH, "changeOpeningSettings", change)
            .needs(Permission::SettingsWrite)
            .about("Opens or closes the shop, if `If-Match` names the version of these settings.")
            .versioned()
            .takes("OpeningSettingsPatch")
            .gives("OpeningSettings"),
        Endpoint::get("/api/v2/setup/preview", Access::Shop, "getShopPreview", preview)
            .needs(Permission::CatalogRead)
            .about("Returns a link with which anybody can see the closed shop and order in it, for two days.")
            .gives("ShopPreview"),
    ]
}

fn fields() -> Vec<FormField> {
    vec![
        preset("mode", FieldType::Choice(MODES), "OPEN"),
        preset("message", FieldType::Text("We open on 1 March."), ""),
        optional("password", FieldType::Name),
    ]
}

pub fn schemas() -> Value {
    let mut patch = form_schema(&fields(), SchemaPurpose::Patch);
    patch["properties"]["message"]["maxLength"] = TEXT_CHARS_MAX.into();
    let shown = object([("mode", one_of(MODES)), ("message", string()), ("has_password", boolean())]);
    json!({
        "OpeningSettings": only_document::schema(shown),
        "OpeningSettingsPatch": patch,
        "ShopPreview": object([("path", string()), ("token", string()), ("expires_at", time())]),
    })
}

fn show(document: Option<&Document>) -> ApiResult<Reply> {
    let opening = document.map_or_else(|| Ok(OpeningSettings::default()), Document::read)?;
    let version = document.map_or(1, |document| document.version);
    let body = json!({
        "mode": opening.mode,
        "message": opening.message,
        "has_password": opening.password_hash.is_some(),
        "version": version,
        "log_index": document.map_or(0, |document| document.index),
        "updated_at": document.map(|document| Time(document.updated_ms)),
    });
    Ok(Reply::json(Success::Ok, &body).version(version))
}

async fn read(call: Call) -> ApiResult<Reply> {
    let rows = call.view(Reading::One).await?;
    let document = rows.document::<OpeningSettings>(OpeningSettings::KIND.only_id().into())?;
    Ok(show(document.as_ref())?.read(rows.index(), rows.staleness()))
}

async fn change(mut call: Call) -> ApiResult<Reply> {
    let mut write = RuleWrite::receive(&mut call, Some(OpeningSettings::KIND.only_id())).await?;
    let stored = write.stored_content::<OpeningSettings>()?;
    let opening = write.read(|reader| {
        let given = reader.object("", &fields(), &write.given, &stored)?;
        if reader.check.has_errors() {
            return Ok(None);
        }
        let mode: OpeningMode = serde_json::from_value(given["mode"].clone()).map_err(Problem::storage)?;
        let message = reader.check.text(format_args!("/message"), given["message"].as_str().map(str::to_owned));
        let password_hash = match given["password"].as_str() {
            Some(password) => {
                reader.check.label(format_args!("/password"), password, NAME_CHARS_MAX);
                Some(shop_pass::password_hash(&call.api, password).to_string())
            }
            None => stored["password_hash"].as_str().map(str::to_owned),
        };
        if mode == OpeningMode::Password && password_hash.is_none() {
            reader.wrong("/password", "REQUIRED", "missing field `password`");
        }
        Ok(message.map(|message| OpeningSettings { mode, message, password_hash }))
    })?;
    // The fingerprint of a request is stored, and is a hash without a key.
    if write.given["password"].is_string() {
        write.given["password"] = json!(opening.password_hash);
    }
    let put = DocumentOperation::Put(json_text(&opening));
    let written = write.submit(&call, |write| write.request::<OpeningSettings>(put).map(Command::Document)).await?;
    Ok(show(Some(written_document(&written)?))?.written(written.index, written.replayed))
}

async fn preview(call: Call) -> ApiResult<Reply> {
    let rows = call.view(Reading::One).await?;
    let opening: OpeningSettings = rows.content(OpeningSettings::KIND.only_id())?.unwrap_or_default();
    let expires_s = call.api.shop.wall_s() + PREVIEW_S;
    let token = shop_pass::issue(&call.api, &opening, expires_s);
    let path = format!("/?preview_token={token}");
    let body = json!({"path": path, "token": token, "expires_at": Timestamp::from_s(expires_s)});
    Ok(Reply::json(Success::Ok, &body).read(rows.index(), rows.staleness()))
}
