//! `/words/{language}`: the texts of the storefront, and the merchant's replacements for them.
//! Below it are the translations of names that the merchant has chosen.

use std::collections::BTreeSet;

use agora_actors::ReadView;
use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint, Later, SentBody},
    forms::{
        Form, NewBody,
        replace::{self, ReplacedView},
        without_faults,
    },
    request::{
        body::pointer_step,
        check::Check,
        headers::{Expected, Reading},
    },
    response::{
        problem::{ApiResult, Problem},
        schema::{self, about},
        typed::Json,
    },
};
use agora_domain::{
    command::NAME_CHARS_MAX,
    people::Permission,
    shop::{ShopLanguage, TranslatedNames},
};
use agora_language::{CatalogueText, Languages, Plural, TextArea::Storefront, placeholders, text_fault};
use http::Method;
use schemars::JsonSchema;
use serde::Serialize;

use crate::shop_words::ShopWords;

const PATH: &str = "/api/v2/words/{language}";
const NAMES: &str = "/api/v2/words/{language}/names";

pub fn endpoints() -> [Endpoint; 5] {
    let endpoints = [
        Endpoint::get(PATH, Access::Shop, "getShopWords", read)
            .needs(Permission::CatalogRead)
            .about("Returns the merchant's replacements for texts of the storefront in a language."),
        Endpoint::write(Method::PUT, PATH, "replaceShopWords", put)
            .needs(Permission::CatalogWrite)
            .about("Sets all replacements of a language, if `If-Match` names their version."),
        Endpoint::get("/api/v2/words/{language}/texts", Access::Shop, "listStorefrontTexts", all)
            .needs(Permission::CatalogRead)
            .about("Lists all texts of the storefront in a language, with their defaults and replacements."),
        Endpoint::get(NAMES, Access::Shop, "getTranslatedNames", read_names)
            .needs(Permission::CatalogRead)
            .about("Returns the names of shipping methods, promotions, levels and tiers in a language."),
        Endpoint::write(Method::PUT, NAMES, "replaceTranslatedNames", put_names)
            .needs(Permission::CatalogWrite)
            .about("Sets all translated names of a language, if `If-Match` names their version."),
    ];
    let language =
        |name: &str| (name == "language").then(|| about(schema::language(), "A language of the storefront."));
    endpoints.map(|endpoint| endpoint.describes(language))
}

static FORM: Form<ShopWords> = Form::new(without_faults);
static NAMES_FORM: Form<TranslatedNames> = Form::new(without_faults);

#[derive(Serialize, JsonSchema)]
struct StorefrontTexts {
    data: Vec<StorefrontText>,
}

#[derive(Serialize, JsonSchema)]
struct StorefrontText {
    /// The English default, by which `texts` names it.
    key: &'static str,
    /// The text in this language.
    default: String,
    /// The merchant's text, if there is one.
    replacement: Option<String>,
    /// The names that a replacement must have in braces.
    placeholders: BTreeSet<&'static str>,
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

async fn read(call: Call) -> ApiResult<Json<ReplacedView<ShopWords>>> {
    let language = language_of(&call)?;
    let rows = call.view(Reading::One).await?;
    let reply = replace::stored::<ShopWords, _>(&rows, ShopWords::id_of(language), stored(&rows, language)?)?;
    Ok(Json::unchecked(reply.into()))
}

async fn put(
    mut call: Call,
    expected: ApiResult<Expected>,
    sent: Later<SentBody<NewBody<ShopWords>>>,
) -> ApiResult<Json<ReplacedView<ShopWords>>> {
    let id = ShopWords::id_of(language_of(&call)?);
    let accept = |words: &ShopWords| {
        let mut check = Check::default();
        for (key, text) in &words.texts {
            let at = format!("/texts{}", pointer_step(key));
            if !Languages::is_key(Storefront, key) {
                check.wrong(at, "INVALID", "is no text of the storefront: remove it");
            } else if let Some(fault) = text_fault(key, text, Plural::Other) {
                check.wrong(at, "INVALID", fault);
            }
        }
        Ok(check.done(Some(()))?)
    };
    let expected = expected?;
    let sent = sent.receive(&mut call).await?;
    let write = replace::begin(&call, id, expected, &sent).await?;
    replace::finish(&FORM, &call, write, accept).await
}

async fn read_names(call: Call) -> ApiResult<Json<ReplacedView<TranslatedNames>>> {
    let id = TranslatedNames::id_of(language_of(&call)?);
    replace::stored(&call.view(Reading::One).await?, id, ())
}

async fn put_names(
    mut call: Call,
    expected: ApiResult<Expected>,
    sent: Later<SentBody<NewBody<TranslatedNames>>>,
) -> ApiResult<Json<ReplacedView<TranslatedNames>>> {
    let id = TranslatedNames::id_of(language_of(&call)?);
    let accept = |given: &TranslatedNames| {
        let mut check = Check::default();
        for (original, text) in &given.names {
            check.label(format_args!("/names{}", pointer_step(original)), text, NAME_CHARS_MAX);
        }
        Ok(check.done(Some(()))?)
    };
    let expected = expected?;
    let sent = sent.receive(&mut call).await?;
    let write = replace::begin(&call, id, expected, &sent).await?;
    replace::finish(&NAMES_FORM, &call, write, accept).await
}

async fn all(call: Call) -> ApiResult<Json<StorefrontTexts>> {
    let language = language_of(&call)?;
    let rows = call.view(Reading::One).await?;
    let own = stored(&rows, language)?.texts;
    let languages = call.api.languages();
    let item = |key: &'static str| {
        let default = match languages.get(language).find(Storefront, key) {
            Some(text @ CatalogueText::Forms(_)) => [text.form(Plural::One), text.form(Plural::Other)].join("|"),
            text => text.map_or(key, |text| text.form(Plural::Other)).to_owned(),
        };
        StorefrontText { key, default, replacement: own.get(key).cloned(), placeholders: placeholders(key) }
    };
    let data = Languages::keys(Storefront).into_iter().map(item).collect();
    Ok(Json::new(&StorefrontTexts { data }).read(&rows))
}
