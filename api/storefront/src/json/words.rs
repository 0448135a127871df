//! `/words/{language}`: the texts of the storefront, and the merchant's replacements for them.

use std::collections::BTreeSet;

use agora_actors::ReadView;
use agora_api_base::{
    access::auth::Access,
    documents::forms::{
        form::{FieldType, FormField, required},
        reader::{Form, without_faults},
        replace,
    },
    endpoint::{Call, Endpoint},
    request::{body::pointer_step, check::Check, headers::Reading},
    response::{
        problem::{ApiResult, Problem, Success},
        reply::Reply,
        schema::{about, list, merge, object, one_of, or_null, string},
    },
};
use agora_domain::{people::Permission, shop::ShopLanguage};
use http::Method;
use serde_json::{Value, json};

use crate::{shop_words::ShopWords, texts};

const PATH: &str = "/api/v2/words/{language}";
/// Maximum length of a replacement, in characters.
const REPLACEMENT_CHARS_MAX: usize = 1_000;

pub fn endpoints() -> [Endpoint; 3] {
    let endpoints = [
        Endpoint::get(PATH, Access::Shop, "getShopWords", read)
            .needs(Permission::CatalogRead)
            .about("Returns the merchant's replacements for texts of the storefront in a language.")
            .gives("ShopWords"),
        Endpoint::write(Method::PUT, PATH, "replaceShopWords", put)
            .needs(Permission::CatalogWrite)
            .about("Sets all replacements of a language, if `If-Match` names their version.")
            .versioned()
            .takes("NewShopWords")
            .gives("ShopWords"),
        Endpoint::get("/api/v2/words/{language}/texts", Access::Shop, "listStorefrontTexts", all)
            .needs(Permission::CatalogRead)
            .about("Lists all texts of the storefront in a language, with their defaults and replacements.")
            .gives("StorefrontTexts"),
    ];
    let language =
        |name: &str| (name == "language").then(|| about(one_of(ShopLanguage::TAGS), "A language of the storefront."));
    endpoints.map(|endpoint| endpoint.describes(language))
}

pub fn schemas() -> Value {
    let names = json!({"type": "array", "items": string()});
    let texts = json!({
        "StorefrontTexts": object([("data", list("StorefrontText"))]),
        "StorefrontText": object([
            ("key", about(string(), "The English default, by which `texts` names it.")),
            ("default", about(string(), "The text in this language.")),
            ("replacement", about(or_null(string()), "The merchant's text, if there is one.")),
            ("placeholders", about(names, "The names that a replacement must have in braces.")),
        ]),
    });
    merge([replace::schemas::<ShopWords>("ShopWords", &fields()), texts])
}

const FORM: Form<ShopWords> = Form::new(fields, without_faults);

fn fields() -> Vec<FormField> {
    vec![required("texts", FieldType::ByCode(Box::new(FieldType::Text("Basket")), ShopWords::TEXTS_MAX)).about(
        "Plain texts of one line, by their English defaults. Each has the `{placeholders}` of its default. With \
         `{n}`, it may have two forms: `singular|plural`.",
    )]
}

fn language_of(call: &Call) -> ApiResult<ShopLanguage> {
    ShopLanguage::of_tag(call.param("language"))
        .ok_or_else(|| Problem::not_found("language", call.param("language").chars().take(80).collect::<String>()))
}

/// Omits replacements for texts that an upgrade has removed, so that a client can send back what it has read.
fn stored(rows: &ReadView, language: ShopLanguage) -> ApiResult<ShopWords> {
    let mut words: ShopWords = rows.content(ShopWords::id_of(language))?.unwrap_or_default();
    words.texts.retain(|key, _| texts::is_key(key));
    Ok(words)
}

async fn read(call: Call) -> ApiResult<Reply> {
    let language = language_of(&call)?;
    let rows = call.view(Reading::One).await?;
    replace::show_stored::<ShopWords>(&rows, ShopWords::id_of(language), json!(stored(&rows, language)?))
}

async fn put(call: Call) -> ApiResult<Reply> {
    let id = ShopWords::id_of(language_of(&call)?);
    let accept = |words: &ShopWords| {
        let mut check = Check::default();
        for (key, text) in &words.texts {
            if let Some(fault) = fault_of(key, text) {
                check.wrong(format_args!("/texts{}", pointer_step(key)), "INVALID", format_args!("{fault}"));
            }
        }
        check.done(Some(()))
    };
    replace::put(&FORM, call, id, accept).await
}

async fn all(call: Call) -> ApiResult<Reply> {
    let language = language_of(&call)?;
    let rows = call.view(Reading::One).await?;
    let own = stored(&rows, language)?.texts;
    let item = |(key, default): (&str, &str)| {
        let (replacement, names) = (own.get(key), placeholders(key));
        json!({"key": key, "default": default, "replacement": replacement, "placeholders": names})
    };
    let data: Vec<Value> = texts::defaults(language).into_iter().map(item).collect();
    Ok(Reply::json(Success::Ok, &json!({"data": data})).read(rows.index(), rows.staleness()))
}

/// Returns the names in braces. A brace that is never closed counts as the empty name.
fn placeholders(text: &str) -> BTreeSet<&str> {
    text.split('{').skip(1).map(|part| part.split_once('}').unwrap_or_default().0).collect()
}

fn fault_of(key: &str, text: &str) -> Option<String> {
    if !texts::is_key(key) {
        return Some("is no text of the storefront: remove it".to_owned());
    }
    if text.trim().is_empty() || text.chars().count() > REPLACEMENT_CHARS_MAX || text.contains(char::is_control) {
        return Some(format!("must be one line of 1 to {REPLACEMENT_CHARS_MAX} characters"));
    }
    let wanted = placeholders(key);
    let (singular, plural) = text.split_once('|').unwrap_or(("", text));
    if text.matches('|').count() > usize::from(wanted.contains("n")) || (text.contains('|') && singular.is_empty()) {
        return Some("must have | only between the singular and the plural of a text with {n}".to_owned());
    }
    if placeholders(plural) == wanted && placeholders(singular).is_subset(&wanted) {
        return None;
    }
    let names: Vec<String> = wanted.iter().map(|name| format!("{{{name}}}")).collect();
    Some(if names.is_empty() {
        "must have no placeholder in braces".to_owned()
    } else {
        format!("must have exactly the placeholders {}", names.join(" "))
    })
}
