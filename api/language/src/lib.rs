//! Reads the catalogue of texts, whose files `api/texts/README.md` describes. This crate contains none
//! of them, so that editing a text rebuilds no subject.
//!
//! Reading order: `text` (one text), `facts` (a `language.json`), `language` (the lookup), `languages`
//! (all of a shop), `days`, `error_keys`.

mod days;
mod error_keys;
mod facts;
mod language;
mod languages;
mod text;

pub use self::{
    error_keys::{KeyedMessage, write_with_key},
    facts::{AmountFormat, LanguageFacts, LanguageFormats, PLURAL_NUMBERS, Plural, SymbolPlace},
    language::{AreaTexts, Language, TextArea, TextSource, UploadedTexts},
    languages::{Languages, set_built_in},
    text::{CatalogueText, TextValues, placeholders, text_fault},
};
