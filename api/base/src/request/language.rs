//! The language of texts for people, such as `message` and `status_text`. Codes and details are never
//! translated.

use std::sync::Arc;

use agora_domain::shop::ShopLanguage;
use agora_language::{Language, Languages};
use http::{HeaderMap, header::ACCEPT_LANGUAGE};

use crate::state::ApiState;

/// Maximum number of languages that are read of a request.
const LANGUAGES_MAX: usize = 16;

/// Returns the tags of `Accept-Language` without their weights, because clients list their preferred
/// language first. The `*` that some libraries always send names no language.
pub fn accepted_tags(headers: &HeaderMap) -> impl Iterator<Item = &str> {
    let list = headers.get(ACCEPT_LANGUAGE).and_then(|value| value.to_str().ok());
    let entries = list.into_iter().flat_map(|list| list.split(',')).take(LANGUAGES_MAX);
    entries.filter_map(|entry| entry.split(';').next()).map(str::trim).filter(|tag| !matches!(*tag, "" | "*"))
}

/// Returns the first accepted language that the shop has, or else English. A request that names none
/// gets the built-in Chinese, as in all releases.
pub fn request_language(api: &ApiState, headers: &HeaderMap) -> Arc<Language> {
    let mut tags = accepted_tags(headers).peekable();
    if tags.peek().is_none() {
        return Arc::clone(Languages::built_in().get(ShopLanguage::CHINESE));
    }

    let languages = api.languages();
    Arc::clone(languages.get(tags.find_map(|tag| languages.nearest(tag)).unwrap_or_default()))
}
