//! `/scripts` and `/config/css`.

use agora_api_base::{
    cors::{is_secure_origin, secure_origin_of},
    documents,
    endpoint::Endpoint,
    forms::{Form, RuleReader, replace, routes},
    response::problem::ApiResult,
};
use agora_domain::{
    Document, ErrorText,
    command::NAME_CHARS_MAX,
    document::{DocumentBody, ListKey},
    people::Permission,
    shop::{ConsoleSettings, OWN_SOURCE_CHARS_MAX, ScriptService, ShopCss, ShopScript},
};

use super::services::{facts_of, hosts_of};

const PATH: &str = "/api/v2/scripts";
const ONE: &str = "/api/v2/scripts/{shop_script_id}";
const CSS: &str = "/api/v2/config/css";
/// Maximum length of an origin or of the id at a service, in bytes.
const HOST_BYTES_MAX: usize = 100;
/// Maximum length of the hosts of all scripts. A page's headers have them twice, and proxies may allow only 4 KiB.
const ALL_HOSTS_BYTES_MAX: usize = 1_400;

static FORM: Form<ShopScript> = Form::new(checked);
static CSS_FORM: Form<ShopCss> = Form::new(checked_css);

pub fn endpoints() -> Vec<Endpoint> {
    vec![
        routes::create(&FORM, PATH, "createScript").needs(Permission::ThemesWrite).about(
            "Adds a script to the catalogue and the cart. It can act as the buyer, so add only those you trust.",
        ),
        documents::list::<ShopScript>(PATH, "listScripts", |_| Ok(ListKey::ALL))
            .needs(Permission::SettingsRead)
            .about("Lists the scripts of the storefront, oldest first."),
        documents::read::<ShopScript>(ONE, "getScript").needs(Permission::SettingsRead).about("Returns a script."),
        routes::patch(&FORM, ONE, "changeScript")
            .needs(Permission::ThemesWrite)
            .about("Changes or pauses a script, if `If-Match` names its version."),
        documents::delete::<ShopScript>(ONE, "deleteScript").needs(Permission::ThemesWrite).about("Deletes a script."),
        replace::read::<ShopCss>(CSS, "getCss")
            .needs(Permission::SettingsRead)
            .about("Returns the shop's own style sheet."),
        replace::write(&CSS_FORM, CSS, "replaceCss")
            .needs(Permission::ThemesWrite)
            .about("Replaces the shop's own style sheet, which applies with every theme."),
    ]
}

fn check_source(reader: &mut RuleReader<'_>, at: &str, source: &str) {
    reader.check.long_text(format_args!("{at}"), source.to_owned(), OWN_SOURCE_CHARS_MAX);
    if source.trim_start().starts_with('<') {
        reader.wrong(at, "INVALID", "must be only the code, without HTML tags around it");
    }
}

fn checked_css(sheet: ShopCss, reader: &mut RuleReader<'_>) -> ApiResult<ShopCss> {
    check_source(reader, "/css", &sheet.css);
    Ok(sheet)
}

fn checked(mut script: ShopScript, reader: &mut RuleReader<'_>) -> ApiResult<ShopScript> {
    let facts = facts_of(script.service);
    script.purpose.get_or_insert(facts.purpose);
    script.name = script.name.or(facts.name.map(str::to_owned));
    script.site_id = script.site_id.map(|id| id.trim().to_owned());
    match &script.name {
        Some(name) => reader.check.line("/name", name, NAME_CHARS_MAX),
        None => reader.wrong("/name", "REQUIRED", "is required"),
    }

    let id = script.site_id.as_deref().unwrap_or_default();
    let is_plain = id.len() <= HOST_BYTES_MAX && id.chars().all(|sign| sign.is_alphanumeric() || "-.".contains(sign));
    if !is_plain || !(facts.is_id)(id) {
        let message =
            ErrorText::new("must be the id at this service, like {example}").with("example", facts.example_id);
        reader.wrong("/site_id", "INVALID", message);
    }

    if script.service == ScriptService::Own && script.url.is_none() && script.source.is_none() {
        reader.wrong("/url", "REQUIRED", "is required");
    }
    if script.url.as_deref().is_some_and(|url| !secure_origin_of(url).is_some_and(is_host)) {
        reader.wrong("/url", "INVALID", "give a complete address that begins with https://");
    }
    check_source(reader, "/source", script.source.as_deref().unwrap_or_default());
    for (row, host) in reader.check.list("/hosts", &script.hosts, ShopScript::HOSTS_MAX) {
        reader.check.require(is_host(host), format!("/hosts/{row}"), "must be an HTTPS address without a path");
    }

    let stored = reader.rows.documents::<ShopScript>(ListKey::ALL, None, 100)?.items;
    let stored = stored.iter().map(Document::read::<ShopScript>).collect::<Result<Vec<_>, _>>()?;
    if !reader.check.has_errors() && hosts_of(stored.iter().chain([&script])).len() > ALL_HOSTS_BYTES_MAX {
        reader.wrong("/hosts", "INVALID", "are too many together with those of the other scripts");
    }

    let console: ConsoleSettings = reader.rows.content(ConsoleSettings::KIND.only_id())?.unwrap_or_default();
    if !script.paused && console.console_url.is_none() {
        reader.wrong("/paused", "INVALID", "a script must be paused until console_url is set in /config/console");
    }
    Ok(script)
}

/// Whether a text can be a source in a content policy.
fn is_host(text: &str) -> bool {
    text.len() <= HOST_BYTES_MAX
        && is_secure_origin(&text.replacen("wss://", "https://", 1).replacen("://*.", "://", 1))
}
