//! All languages of the program, or of one shop with its uploads.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Arc, OnceLock},
};

use agora_domain::{Uid, invoices::InvoiceWording, shop::ShopLanguage};

use crate::language::{AreaTexts, Language, TextArea, TextSource};

static BUILT_IN: OnceLock<Arc<Languages>> = OnceLock::new();

/// Sets the built-in languages of the process: each tag with the names and contents of its files. Only
/// the first call has an effect.
///
/// # Panics
/// A tag or a `language.json` is invalid.
pub fn set_built_in(folders: &[(&str, &[(&str, &'static str)])]) {
    let sources = folders.iter().map(|(tag, files)| Arc::new(TextSource::built_in(tag, files)));
    BUILT_IN.get_or_init(|| Arc::new(Languages::new(sources.collect())));
}

#[derive(Debug)]
pub struct Languages {
    /// Changes with any text, and is the same on all nodes that have the same texts.
    pub version: String,
    /// In the order of their ids, so English is first.
    all: Vec<Arc<Language>>,
    /// The uploads are first.
    sources: Vec<Arc<TextSource>>,
}

impl Languages {
    /// # Panics
    /// Before [`set_built_in`].
    pub fn built_in() -> &'static Arc<Self> {
        BUILT_IN.get().expect("call `agora_texts::install` first")
    }

    pub fn with_uploads(uploads: impl Iterator<Item = Arc<TextSource>>) -> Self {
        Self::new(uploads.chain(Self::built_in().sources.iter().cloned()).collect())
    }

    fn new(sources: Vec<Arc<TextSource>>) -> Self {
        // Built-in facts replace uploaded ones.
        let all_facts: BTreeMap<_, _> = sources.iter().map(|source| (source.id, &source.facts)).collect();
        let mut all = Vec::new();
        for (&id, &own) in &all_facts {
            let mut facts = own.clone();
            if let Some(parent) = own.parent.and_then(|parent| all_facts.get(&parent)) {
                facts.manual = facts.manual.or_else(|| parent.manual.clone());
                facts.plain_order_button |= parent.plain_order_button;
            }

            let mut tried = vec![id, own.parent.unwrap_or_default(), ShopLanguage::ENGLISH];
            tried.dedup();
            let found = tried.iter().flat_map(|tried| sources.iter().filter(move |source| source.id == *tried));
            all.push(Arc::new(Language { id, facts, sources: found.cloned().collect() }));
        }

        let digests: Vec<String> =
            sources.iter().map(|source| format!("{} {}", source.id.tag(), source.digest)).collect();
        Self { version: Uid::hash_of(digests.concat().as_bytes()).to_string(), all, sources }
    }

    pub fn all(&self) -> &[Arc<Language>] {
        &self.all
    }

    pub fn ids(&self) -> impl Iterator<Item = ShopLanguage> {
        self.all.iter().map(|language| language.id)
    }

    pub fn find(&self, id: ShopLanguage) -> Option<&Arc<Language>> {
        self.all.iter().find(|language| language.id == id)
    }

    /// Returns English for a language that was removed.
    pub fn get(&self, id: ShopLanguage) -> &Arc<Language> {
        self.find(id).unwrap_or(&self.all[0])
    }

    /// See [`ShopLanguage::nearest`].
    pub fn nearest(&self, tag: &str) -> Option<ShopLanguage> {
        ShopLanguage::nearest(tag, self.ids())
    }

    /// Returns the wording that an invoice must store; `None` if no upload changes its papers.
    pub fn invoice_wording(&self, id: ShopLanguage) -> Option<InvoiceWording> {
        let wording = self.get(id).wording();
        (wording != Self::built_in().get(id).wording()).then_some(wording)
    }

    /// Returns the English texts that a language can translate.
    pub fn keys(area: TextArea) -> BTreeSet<&'static str> {
        Self::translations(area).flat_map(AreaTexts::keys).map(String::as_str).collect()
    }

    pub fn is_key(area: TextArea, key: &str) -> bool {
        Self::translations(area).any(|texts| texts.contains_key(key))
    }

    fn translations(area: TextArea) -> impl Iterator<Item = &'static AreaTexts> {
        let translated = Self::built_in().sources.iter().filter(|source| source.id != ShopLanguage::ENGLISH);
        translated.map(move |source| source.texts(area))
    }
}
