//! Keeps the shop's languages in memory. Rows are read only after an upload has changed.

use std::{collections::BTreeMap, error::Error, sync::Arc};

use agora_actors::Shop;
use agora_domain::{Uid, document::DocumentBody, shop::LanguageFile};
use agora_language::{Languages, TextSource};
use parking_lot::Mutex;

/// Lets the leader distinguish built-in languages from removed ones.
pub fn set_built_in() {
    LanguageFile::set_built_in(|tag| Languages::built_in().find(tag).is_some());
}

#[derive(Default)]
pub(crate) struct LanguageCache(Mutex<LoadedLanguages>);

#[derive(Default)]
struct LoadedLanguages {
    /// The [`Shop::languages_index`] that they include.
    index: Option<u64>,
    /// By the id and the log index of the document.
    uploads: BTreeMap<(Uid, u64), Arc<TextSource>>,
    languages: Option<Arc<Languages>>,
}

impl LanguageCache {
    /// While the rows cannot be read, it returns the last languages that it has.
    pub(crate) fn get(&self, shop: &Shop) -> Arc<Languages> {
        let mut loaded = self.0.lock();
        let index = shop.languages_index();
        if loaded.index != Some(index)
            && let Err(error) = loaded.reload(shop, index)
        {
            tracing::debug!(%error, "cannot read the uploaded languages; keeping the earlier ones");
        }
        Arc::clone(loaded.languages.as_ref().unwrap_or(Languages::built_in()))
    }
}

impl LoadedLanguages {
    fn reload(&mut self, shop: &Shop, index: u64) -> Result<(), Box<dyn Error>> {
        let rows = shop.read_local()?;
        let mut uploads = BTreeMap::new();
        for document in rows.page_of_kind(&LanguageFile::KIND, None, LanguageFile::COUNT_MAX)?.items {
            let version = (document.id, document.index);
            let source = match self.uploads.get(&version) {
                Some(unchanged) => Arc::clone(unchanged),
                None => match TextSource::uploaded(&document.read()?) {
                    Ok(source) => Arc::new(source),
                    Err(error) => {
                        tracing::warn!(id = %document.id, %error, "cannot read an uploaded language; skipping it");
                        continue;
                    }
                },
            };
            uploads.insert(version, source);
        }

        self.languages = Some(Arc::new(Languages::with_uploads(uploads.values().cloned())));
        self.uploads = uploads;
        // While a snapshot is installed, these may still be the rows that it replaces.
        self.index = (rows.index() >= index).then_some(index);
        Ok(())
    }
}
