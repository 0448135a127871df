//! Finds a text: in the language, then in its parent, then in English. For each of them, an upload
//! comes before the built-in folder.

use std::{
    collections::{BTreeMap, HashMap},
    hash::{BuildHasherDefault, DefaultHasher},
    sync::{Arc, OnceLock},
};

use agora_domain::{
    Uid,
    address::Address,
    country::{Country, iso_code},
    invoices::InvoiceWording,
    shop::{LanguageFile, ShopLanguage},
};
use serde::{Deserialize, Serialize};

use crate::{
    facts::{LanguageFacts, LanguageFormats, Plural},
    text::{CatalogueText, TextValues, filled},
};

/// The keys come from the program, so the hash needs no random seed.
pub type AreaTexts = HashMap<String, CatalogueText, BuildHasherDefault<DefaultHasher>>;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum TextArea {
    Storefront,
    Messages,
    Papers,
    Outlines,
    Errors,
    Alerts,
    Reports,
    ConsoleStart,
    Console,
    Reference,
    MiniProgram,
}

impl TextArea {
    pub const ALL: [Self; 11] = [
        Self::Storefront,
        Self::Messages,
        Self::Papers,
        Self::Outlines,
        Self::Errors,
        Self::Alerts,
        Self::Reports,
        Self::ConsoleStart,
        Self::Console,
        Self::Reference,
        Self::MiniProgram,
    ];
    /// The names of the files, in the order of the variants.
    pub const NAMES: [&str; 11] = [
        "storefront",
        "messages",
        "papers",
        "outlines",
        "errors",
        "alerts",
        "reports",
        "console-start",
        "console",
        "reference",
        "mini-program",
    ];

    pub fn as_str(self) -> &'static str {
        Self::NAMES[self as usize]
    }

    pub fn find(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|area| area.as_str() == name)
    }
}

/// [`LanguageFile::content`]
#[derive(Serialize, Deserialize)]
pub struct UploadedTexts {
    pub facts: LanguageFacts,
    /// By area and key.
    pub texts: BTreeMap<String, BTreeMap<String, CatalogueText>>,
}

/// One built-in folder, or one upload.
#[derive(Debug)]
pub struct TextSource {
    pub(crate) id: ShopLanguage,
    pub(crate) facts: LanguageFacts,
    pub(crate) is_uploaded: bool,
    /// The hash of all that it contains.
    pub(crate) digest: Uid,
    /// The JSON of each built-in area, which is parsed at its first use.
    files: [Option<&'static str>; TextArea::ALL.len()],
    areas: [OnceLock<AreaTexts>; TextArea::ALL.len()],
}

impl TextSource {
    pub(crate) fn built_in(tag: &str, files: &[(&str, &'static str)]) -> Self {
        let file = |name: &str| files.iter().find(|(own, _)| *own == name).map(|(_, json)| *json);
        let facts = serde_json::from_str(file("language").unwrap_or("{}"));
        let digests: Vec<u8> =
            files.iter().flat_map(|(_, json)| Uid::hash_of(json.as_bytes()).0.to_le_bytes()).collect();
        Self {
            id: ShopLanguage::parse(tag).unwrap_or_else(|| panic!("api/texts/{tag} {}", ShopLanguage::INVALID)),
            facts: facts.unwrap_or_else(|error| panic!("api/texts/{tag}/language.json: {error}")),
            is_uploaded: false,
            digest: Uid::hash_of(&digests),
            files: TextArea::NAMES.map(file),
            areas: Default::default(),
        }
    }

    /// # Errors
    /// The content is damaged.
    pub fn uploaded(file: &LanguageFile) -> serde_json::Result<Self> {
        let UploadedTexts { facts, mut texts } = serde_json::from_str(&file.content)?;
        let areas = TextArea::NAMES.map(|name| AreaTexts::from_iter(texts.remove(name).unwrap_or_default()).into());
        let digest = Uid::hash_of(file.content.as_bytes());
        Ok(Self { id: file.tag, facts, is_uploaded: true, digest, files: Default::default(), areas })
    }

    pub(crate) fn texts(&self, area: TextArea) -> &AreaTexts {
        let parse = |json| serde_json::from_str(json).expect("the build has checked the file");
        self.areas[area as usize].get_or_init(|| self.files[area as usize].map(parse).unwrap_or_default())
    }

    fn has(&self, area: TextArea) -> bool {
        self.files[area as usize].is_some() || !self.texts(area).is_empty()
    }
}

#[derive(Debug)]
pub struct Language {
    pub id: ShopLanguage,
    pub facts: LanguageFacts,
    /// In the order of the lookup.
    pub(crate) sources: Vec<Arc<TextSource>>,
}

impl Language {
    /// Returns a language that can only print the invoice with this wording.
    pub fn of_wording(id: ShopLanguage, wording: InvoiceWording) -> Self {
        let InvoiceWording { texts, group, decimal, point_without_euro } = wording;
        let formats = LanguageFormats { group, decimal, ..LanguageFormats::default() };
        let facts = LanguageFacts { formats, point_without_euro, ..LanguageFacts::default() };

        let texts: AreaTexts = texts.into_iter().map(|(key, text)| (key, CatalogueText::Plain(text))).collect();
        let mut source = TextSource::built_in(id.tag(), &[]);
        source.areas[TextArea::Papers as usize] = OnceLock::from(texts);
        Self { id, facts, sources: vec![Arc::new(source)] }
    }

    pub(crate) fn wording(&self) -> InvoiceWording {
        let texts = self.merged(TextArea::Papers).into_iter();
        InvoiceWording {
            texts: texts.map(|(key, text)| (key.clone(), text.form(Plural::Other).to_owned())).collect(),
            group: self.facts.formats.group,
            decimal: self.facts.formats.decimal,
            point_without_euro: self.facts.point_without_euro,
        }
    }

    /// Returns the name in capital letters, as the last line of an address has it.
    pub fn country_name(&self, code: &str) -> Option<String> {
        let own = self.sources.iter().find_map(|source| source.facts.country_names.get(iso_code(code)));
        own.or(Country::of(code).map(|country| &country.name)).map(|name| name.to_uppercase())
    }

    /// Returns [`Address::lines_seen_from`] with the country in this language.
    pub fn address_lines(&self, address: &Address, other: &str) -> Vec<String> {
        let mut lines = address.lines_seen_from(other);
        let english = Country::of(&address.country).map(|country| &country.name);
        if lines.last() == english {
            lines.pop();
            lines.extend(self.country_name(&address.country));
        }
        lines
    }

    pub fn find(&self, area: TextArea, key: &str) -> Option<&CatalogueText> {
        self.sources.iter().find_map(|source| source.texts(area).get(key))
    }

    /// Like [`Self::find`], without the parent and English.
    pub fn find_own(&self, area: TextArea, key: &str) -> Option<&CatalogueText> {
        self.own_sources().find_map(|source| source.texts(area).get(key))
    }

    pub fn text<'a>(&'a self, area: TextArea, key: &'a str) -> &'a str {
        self.find(area, key).map_or(key, |text| text.form(Plural::Other))
    }

    /// Returns a text with its values. That of `{n}` chooses the plural form.
    pub fn fill(&self, area: TextArea, key: &str, values: TextValues<'_>) -> String {
        self.fill_replaced(area, key, None, values)
    }

    /// Like [`Self::fill`], but prefers the merchant's own words.
    pub fn fill_replaced(&self, area: TextArea, key: &str, own: Option<&str>, values: TextValues<'_>) -> String {
        let number = values.iter().find(|(name, _)| *name == "n").and_then(|(_, n)| n.to_string().parse().ok());
        let category = number.map_or(Plural::Other, |number| self.facts.plural_of(number));
        let translated = own.or_else(|| Some(self.find(area, key)?.form(category)));

        // An English key follows the English rule in every language.
        let is_singular = number == Some(1) || (translated.is_some() && category == Plural::One);
        let text = translated.unwrap_or(key);
        let (singular, plural) = text.split_once('|').unwrap_or((text, text));
        filled(if is_singular { singular } else { plural }, values)
    }

    /// Returns the paragraphs whose keys the English file has under `{section}.{name}`.
    pub fn paragraphs(&self, area: TextArea, section: &str, name: &str) -> Vec<&str> {
        let keys = match self.find(area, &format!("{section}.{name}")) {
            Some(CatalogueText::Keys(keys)) => keys.as_slice(),
            Some(CatalogueText::Plain(key)) => std::slice::from_ref(key),
            Some(CatalogueText::Forms(_)) | None => &[],
        };
        keys.iter().map(|key| self.text(area, key)).collect()
    }

    /// Returns the only one of [`Self::paragraphs`], or else an empty text.
    pub fn named(&self, area: TextArea, section: &str, name: &str) -> &str {
        self.paragraphs(area, section, name).pop().unwrap_or_default()
    }

    /// Returns all that [`Self::find`] finds in an area.
    pub fn merged(&self, area: TextArea) -> BTreeMap<&String, &CatalogueText> {
        self.sources.iter().rev().flat_map(|source| source.texts(area)).collect()
    }

    /// Returns the names of the areas in which this language or its parent has texts.
    pub fn areas(&self) -> Vec<&'static str> {
        TextArea::ALL.into_iter().filter(|area| self.has(*area)).map(TextArea::as_str).collect()
    }

    pub fn has(&self, area: TextArea) -> bool {
        self.sources
            .iter()
            .filter(|source| source.id == self.id || Some(source.id) == self.facts.parent)
            .any(|source| source.id == ShopLanguage::ENGLISH || source.has(area))
    }

    pub fn is_uploaded(&self) -> bool {
        self.own_sources().any(|source| source.is_uploaded)
    }

    pub fn is_built_in(&self) -> bool {
        self.own_sources().any(|source| !source.is_uploaded)
    }

    fn own_sources(&self) -> impl Iterator<Item = &Arc<TextSource>> {
        self.sources.iter().filter(|source| source.id == self.id)
    }
}
