//! `/words/{language}`: the texts of the storefront, and the merchant's replacements for them.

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
        schema::{self, about, list, merge, object, or_null, string},
    },
};
use agora_domain::{people::Permission, shop::ShopLanguage};
use agora_language::{CatalogueText, Languages, Plural, TextArea::Storefront, placeholders, text_fault};
use http::Method;
use serde_json::{Value, json};

use crate::shop_words::ShopWords;

const PATH: &str = "/api/v2/words/{language}";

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
        |name: &str| (name == "language").then(|| about(schema::language(), "A language of the storefront."));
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
    let tag = call.param("language");
    let exact = call.api.languages().ids().find(|id| id.tag().eq_ignore_ascii_case(tag));
    let found = exact.or_else(|| ShopLanguage::nearest(tag, ShopLanguage::RELEASED.into_iter()));
    found.ok_or_else(|| Problem::not_found("language", tag.chars().take(80).collect::<String>()))
}

/// Omits replacements for texts that an upgrade has removed, so that a client can send back what it has read.
fn stored(rows: &ReadView, language: ShopLanguage) -> ApiResult<ShopWords> {
    let mut words: ShopWords = rows.content(ShopWords::id_of(language))?.unwrap_or_default();
    words.texts.retain(|key, _| Languages::is_key(Storefront, key));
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
    let languages = call.api.languages();
    let item = |key: &str| {
        let default = match languages.get(language).find(Storefront, key) {
            Some(text @ CatalogueText::Forms(_)) => [text.form(Plural::One), text.form(Plural::Other)].join("|"),
            text => text.map_or(key, |text| text.form(Plural::Other)).to_owned(),
        };
        let (replacement, names) = (own.get(key), placeholders(key));
        json!({"key": key, "default": default, "replacement": replacement, "placeholders": names})
    };
    let data: Vec<Value> = Languages::keys(Storefront).into_iter().map(item).collect();
    Ok(Reply::json(Success::Ok, &json!({"data": data})).read(rows.index(), rows.staleness()))
}

fn fault_of(key: &str, text: &str) -> Option<String> {
    if !Languages::is_key(Storefront, key) {
        return Some("is no text of the storefront: remove it".to_owned());
    }
    text_fault(key, text, Plural::Other)
}
