//! The catalogue of texts as browsers load it, below `console/texts/`. It needs no key and no leader.

use std::{
    collections::BTreeMap,
    sync::{Arc, OnceLock},
};

use agora_domain::shop::ShopLanguage;
use agora_language::{Language, Languages, TextArea};
use axum::{extract::Request, response::Response};
use http::{HeaderValue, header::CACHE_CONTROL};
use parking_lot::Mutex;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::{Value, json};

use crate::{config::ApiConfig, parts::Part, response::schema::one_of, state::ApiState, web::PackedFile};

/// `None` for the list of languages.
type TextFileName = Option<(ShopLanguage, TextArea)>;

/// At most one file for each language and area.
#[derive(Default)]
struct TextFiles {
    version: String,
    by_name: BTreeMap<TextFileName, Arc<OnceLock<PackedFile>>>,
}

impl Part for Mutex<TextFiles> {
    fn new(_: &ApiConfig) -> Self {
        Self::default()
    }
}

#[derive(Serialize, JsonSchema)]
pub struct LanguageSummary {
    /// The BCP 47 tag, such as `pt-BR`.
    tag: ShopLanguage,
    /// The language's name in that language.
    name: String,
    /// The areas in which it or its parent has texts.
    #[schemars(extend("items" = one_of(&TextArea::NAMES)))]
    areas: Vec<&'static str>,
    /// Whether buyers can choose it while the settings have no `further_languages`.
    offered_by_default: bool,
}

pub fn listed_language(language: &Language) -> LanguageSummary {
    LanguageSummary {
        tag: language.id,
        name: language.facts.name.clone(),
        areas: language.areas(),
        offered_by_default: language.facts.offered_by_default,
    }
}

/// Returns `None` if the path names no such file.
pub fn serve(api: &ApiState, request: &Request) -> Option<Response> {
    let (_, path) = request.uri().path().split_once("/console/texts/")?;
    let languages = api.languages();
    let name = if path == "languages.json" {
        None
    } else {
        let (tag, area) = path.strip_suffix(".json")?.split_once('/')?;
        Some((languages.find(ShopLanguage::parse(tag)?)?.id, TextArea::find(area)?))
    };

    let file = {
        let mut files = api.part::<Mutex<TextFiles>>().lock();
        if files.version != languages.version {
            *files = TextFiles { version: languages.version.clone(), by_name: BTreeMap::new() };
        }
        Arc::clone(files.by_name.entry(name).or_default())
    };
    let file = file.get_or_init(|| PackedFile::json(content(&languages, name).to_string()));

    let mut response = file.serve(request.headers());
    if request.uri().query().and_then(|query| query.strip_prefix("v=")) == Some(&languages.version) {
        response.headers_mut().insert(CACHE_CONTROL, HeaderValue::from_static("public, max-age=31536000, immutable"));
    }
    Some(response)
}

fn content(languages: &Languages, name: TextFileName) -> Value {
    let Some((id, area)) = name else { return languages.all().iter().map(|one| json!(listed_language(one))).collect() };
    let language = languages.get(id);
    let mut file = json!({"language": language.facts, "texts": language.merged(area)});
    file["language"]["areas"] = language.areas().into();
    file
}
