//! The language of texts for people, such as `message` and `status_text`. Codes and details are never
//! translated.

use std::sync::Arc;

use agora_domain::shop::ShopLanguage;
use agora_language::{Language, Languages, TextArea};
use http::{HeaderMap, header::ACCEPT_LANGUAGE};

use crate::state::ApiState;

/// Maximum number of languages that are read of a request.
const LANGUAGES_MAX: usize = 16;

/// Returns each tag with its parameter. The `*` that some libraries always send names no language.
fn entries(headers: &HeaderMap) -> impl Iterator<Item = (&str, &str)> {
    let list = headers.get(ACCEPT_LANGUAGE).and_then(|value| value.to_str().ok());
    let entries = list.into_iter().flat_map(|list| list.split(',')).take(LANGUAGES_MAX);
    entries.map(|entry| entry.split_once(';').unwrap_or((entry, ""))).filter(|(tag, _)| !matches!(tag.trim(), "" | "*"))
}

pub fn names_language(headers: &HeaderMap) -> bool {
    entries(headers).next().is_some()
}

/// Returns the tags of `Accept-Language` in their order, because clients list their preferred language
/// first. The weight 0 means "not this one".
pub fn accepted_tags(headers: &HeaderMap) -> impl Iterator<Item = &str> {
    entries(headers).filter_map(|(tag, parameter)| {
        let weight = parameter.split_once('=').and_then(|(_, weight)| weight.trim().parse::<f32>().ok());
        weight.is_none_or(|weight| weight > 0.0).then_some(tag.trim())
    })
}

/// Returns the first accepted language with texts of errors, else the first that the shop has, else
/// English. A request that names none gets the built-in Chinese, as in all releases.
pub fn request_language(api: &ApiState, headers: &HeaderMap) -> Arc<Language> {
    if !names_language(headers) {
        return Arc::clone(Languages::built_in().get(ShopLanguage::CHINESE));
    }

    let languages = api.languages();
    let mut known = accepted_tags(headers).filter_map(|tag| languages.nearest(tag)).peekable();
    let first = known.peek().copied().unwrap_or_default();
    let translated = known.find(|id| languages.get(*id).has(TextArea::Errors));
    Arc::clone(languages.get(translated.unwrap_or(first)))
}
