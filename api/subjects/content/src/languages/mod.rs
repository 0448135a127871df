//! `/languages`: the languages of the shop, and the files with which a merchant adds or corrects one.

mod upload;

use std::collections::{BTreeMap, BTreeSet};

use agora_api_base::{
    access::auth::Access,
    documents::DeletedView,
    endpoint::{Call, Endpoint, Later, SentBody},
    request::headers::Reading,
    response::{
        problem::{ApiResult, Code, Problem},
        schema::{self, about},
        typed::Json,
    },
    text_files::{LanguageSummary, listed_language},
};
use agora_domain::{
    document::{DocumentId, DocumentRequest},
    id::PrefixedId,
    people::Permission,
    shop::{LanguageFile, ShopLanguage},
};
use agora_language::{CatalogueText, Language, LanguageFormats, Languages, Plural, TextArea};
use http::Method;
use schemars::JsonSchema;
use serde::Serialize;

use self::upload::{LanguageUpload, PluralNumbers};

const ONE: &str = "/api/v2/languages/{tag}";
/// Maximum size of an upload, in bytes. All texts in Russian have about half of it.
const FILE_BYTES_MAX: usize = 2 * 1_024 * 1_024;

pub fn endpoints() -> Vec<Endpoint> {
    let endpoints = [
        Endpoint::get("/api/v2/languages", Access::Shop, "listLanguages", all)
            .needs(Permission::CatalogRead)
            .about("Lists the built-in and uploaded languages, and how much of each is translated."),
        Endpoint::get("/api/v2/languages/{tag}/template", Access::Shop, "getLanguageTemplate", template)
            .needs(Permission::CatalogRead)
            .about("Returns all texts that can be translated, with the translations that a language has."),
        Endpoint::write(Method::PUT, ONE, "uploadLanguage", put)
            .needs(Permission::SettingsWrite)
            .about("Adds a language or corrects a built-in one, with up to 2 MiB. Replaces its earlier upload.")
            .takes_up_to(FILE_BYTES_MAX),
        Endpoint::write(Method::DELETE, ONE, "deleteLanguage", delete)
            .needs(Permission::SettingsWrite)
            .about("Removes an upload. The shop's own words, templates and translations stay."),
    ];
    let tag = |name: &str| (name == "tag").then(|| about(schema::language(), "A BCP 47 tag, such as `pt-BR`."));
    endpoints.map(|endpoint| endpoint.describes(tag)).into()
}

fn tag_in(call: &Call) -> ApiResult<ShopLanguage> {
    let tag = call.param("tag");
    ShopLanguage::parse(tag).ok_or_else(|| Problem::not_found("language", tag.chars().take(80).collect::<String>()))
}

#[derive(Serialize, JsonSchema)]
struct LanguageList {
    data: Vec<ListedLanguage>,
}

#[derive(Serialize, JsonSchema)]
struct ListedLanguage {
    #[serde(flatten)]
    summary: LanguageSummary,
    /// The language that fills its gaps, before English does.
    parent: Option<ShopLanguage>,
    /// Whether the program contains it.
    built_in: bool,
    /// Whether the shop has a file for it.
    uploaded: bool,
    /// The number of its own texts in each area.
    progress: Vec<LanguageProgress>,
}

#[derive(Serialize, JsonSchema)]
struct LanguageProgress {
    /// The part of the shop that shows the texts.
    #[schemars(extend("enum" = TextArea::NAMES))]
    area: &'static str,
    /// The number of translated texts, without those of the parent.
    translated: usize,
    /// The number of all texts.
    total: usize,
}

async fn all(call: Call) -> ApiResult<Json<LanguageList>> {
    let rows = call.view(Reading::One).await?;
    let areas = TextArea::ALL.map(|area| (area, Languages::keys(area)));

    let item = |language: &Language| {
        let progress = areas.each_ref().map(|(area, keys)| {
            let is_translated =
                |key: &str| language.id == ShopLanguage::ENGLISH || language.find_own(*area, key).is_some();
            let translated = keys.iter().filter(|key| is_translated(key)).count();
            LanguageProgress { area: area.as_str(), translated, total: keys.len() }
        });
        ListedLanguage {
            summary: listed_language(language),
            parent: language.facts.parent,
            built_in: language.is_built_in(),
            uploaded: language.is_uploaded(),
            progress: progress.into(),
        }
    };
    let data = call.api.languages().all().iter().map(|language| item(language)).collect();
    Ok(Json::new(&LanguageList { data }).read(&rows))
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "LanguageFile")]
struct LanguageTemplate<'a> {
    /// The BCP 47 tag, such as `pt-BR`.
    tag: ShopLanguage,
    #[serde(flatten)]
    facts: Option<TemplateFacts<'a>>,
    /// By area and English text. One with `{n}` may be an object of plural forms. An empty one is
    /// not translated.
    texts: BTreeMap<&'a str, BTreeMap<&'a str, &'a CatalogueText>>,
}

#[derive(Serialize, JsonSchema)]
struct TemplateFacts<'a> {
    /// The language's name in that language.
    name: &'a str,
    /// The language that fills its gaps, before English does.
    #[schemars(extend("nullable" = true))]
    parent: Option<ShopLanguage>,
    /// How amounts, times, labels and lists are written.
    formats: &'a LanguageFormats,
    /// The numbers from 0 to 199 under `zero`, `one`, `two`, `few` and `many`. All others are
    /// `other`.
    #[schemars(with = "BTreeMap<Plural, PluralNumbers>")]
    plurals: &'a BTreeMap<Plural, BTreeSet<u64>>,
}

async fn template(call: Call) -> ApiResult<Json<LanguageTemplate<'static>>> {
    let tag = tag_in(&call)?;
    let rows = call.view(Reading::One).await?;
    let known = call.api.languages().find(tag).cloned();

    let facts = known.as_deref().map(|Language { facts, .. }| TemplateFacts {
        name: &facts.name,
        parent: facts.parent,
        formats: &facts.formats,
        plurals: &facts.plurals,
    });
    let blank = CatalogueText::Plain(String::new());
    let texts = TextArea::ALL.map(|area| {
        let own = |key| known.as_ref().and_then(|one| one.find_own(area, key)).unwrap_or(&blank);
        (area.as_str(), Languages::keys(area).into_iter().map(|key| (key, own(key))).collect())
    });

    let file = LanguageTemplate { tag, facts, texts: texts.into() };
    Ok(Json::new(&file).read(&rows))
}

#[derive(Serialize, JsonSchema)]
struct LanguageUploadResult {
    /// JSON pointers to the first 100 texts that this release does not have.
    ignored: Vec<String>,
}

async fn put(mut call: Call, sent: Later<SentBody<LanguageUpload>>) -> ApiResult<Json<LanguageUploadResult>> {
    if !call.may(Permission::StaffWrite) {
        let detail = "an upload can reword password resets, so it needs the permission staff:write: ask an owner";
        return Err(Problem::new(Code::Forbidden, detail));
    }

    let sent = sent.receive(&mut call).await?;
    let given = sent.parse()?;
    let is_retry = call.is_retry(&call.view(Reading::One).await?)?;
    let has_language = |id| is_retry || call.api.languages().find(id).is_some();
    let (file, ignored) = given.checked(call.param("tag"), has_language)?;

    let request = DocumentRequest::put(LanguageFile::id_of(file.tag), &file);
    let written = call.write_under(call.key_of_content(sent.bytes())?, request).await?;
    // The client's next request may name the language. The upload counts even if this node lags.
    drop(call.view_from(Reading::Many, written.index).await);
    Ok(Json::new(&LanguageUploadResult { ignored }).written(&written))
}

async fn delete(call: Call) -> ApiResult<Json<DeletedView>> {
    let id = DocumentId::<LanguageFile>::from(LanguageFile::id_of(tag_in(&call)?));
    let written = call.write(DocumentRequest::remove::<LanguageFile>(id.uid())).await?;
    let body = DeletedView { id: id.to_string(), deleted: true, log_index: written.index };
    Ok(Json::new(&body).written(&written))
}
