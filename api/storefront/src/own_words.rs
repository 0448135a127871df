//! Gives a visit the merchant's replacements for the texts of the storefront.

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex, PoisonError},
};

use agora_api_base::{config::ApiConfig, parts::Part, response::problem::ApiResult, state::ApiState};
use agora_domain::shop::{OfferedLanguages, ShopLanguage};
use maud::{Html, html};
use serde_json::json;

use crate::{rows::StoreRows, shop_words::ShopWords, visit::Visit};

/// The texts that use the country's word for tax, unless the merchant has replaced them.
const TAX_LABELS: [&str; 6] =
    ["incl. tax", "plus tax", "Tax", "Included tax", "Included tax ({rate})", "Estimated tax"];

/// Words, after the log index of their version.
type IndexedWords = (u64, Arc<ShopWords>);

/// The words of each language that this node has read last.
#[derive(Default)]
struct ParsedWords(Mutex<BTreeMap<ShopLanguage, IndexedWords>>);

impl Part for ParsedWords {
    fn new(_: &ApiConfig) -> Self {
        Self::default()
    }
}

/// Without `rows`, returns the words that this node has read last.
pub fn parsed(
    api: &ApiState,
    language: ShopLanguage,
    offered: &OfferedLanguages,
    rows: Option<&StoreRows>,
) -> ApiResult<Option<Arc<ShopWords>>> {
    let id = ShopWords::id_of(language).into();
    let stored = rows.map(|rows| rows.view().document::<ShopWords>(id)).transpose()?;
    let mut known = api.part::<ParsedWords>().0.lock().unwrap_or_else(PoisonError::into_inner);
    match stored {
        Some(None) => drop(known.remove(&language)),
        Some(Some(document)) if known.get(&language).is_none_or(|(index, _)| *index != document.index) => {
            known.retain(|kept, _| offered.all().any(|one| one == *kept));
            known.insert(language, (document.index, Arc::new(document.read()?)));
        }
        _ => {}
    }
    Ok(known.get(&language).map(|(_, words)| Arc::clone(words)))
}

/// Without `rows`, the visit gets the words that this node has read last.
pub fn load(api: &ApiState, visit: &Visit, rows: Option<&StoreRows>) -> ApiResult<()> {
    let mut words = parsed(api, visit.language, &visit.offered, rows)?;

    let tax_name = rows.and_then(|rows| rows.offers.rules.consumer.tax_name.as_deref());
    if let Some(name) = tax_name.filter(|_| visit.language == ShopLanguage::ENGLISH) {
        let texts = &mut Arc::make_mut(words.get_or_insert_default()).texts;
        for key in TAX_LABELS {
            texts.entry(key.to_owned()).or_insert_with(|| key.replace("Tax", "tax").replace("tax", name));
        }
    }
    if let Some(words) = words {
        visit.words.get_or_init(|| words);
    }
    Ok(())
}

/// Returns the element that `buying/page.js` reads, if the merchant has replaced any text.
pub fn for_scripts(visit: &Visit) -> Html {
    let words = visit.words.get().filter(|words| !words.texts.is_empty());
    html! { @if let Some(words) = words { template data-words=(json!(words.texts).to_string()) {} } }
}
