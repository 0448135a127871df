//! Checks an uploaded language, so that no text of it can break a page, a message or a paper.

use std::collections::{BTreeMap, BTreeSet};

use agora_api_base::{
    documents::json_text,
    kinds::{NotificationTemplate, Scene, TemplateText},
    request::{body::pointer_step, check::Check, inputs::Label},
    response::problem::ApiResult,
};
use agora_domain::{
    ErrorText,
    check::CheckedRule,
    messages::Medium,
    shop::{LanguageFile, ShopLanguage},
};
use agora_language::{
    CatalogueText, LanguageFacts, LanguageFormats, Languages, PLURAL_NUMBERS, Plural, TextArea, UploadedTexts,
    text_fault,
};
use schemars::JsonSchema;
use serde::Deserialize;

/// Maximum length of a language's name, in characters.
const NAME_CHARS_MAX: usize = 60;
/// Maximum length of a text of papers, in characters. An invoice stores them all.
const PAPER_CHARS_MAX: usize = 120;
/// Maximum number of unknown keys that the response lists.
const IGNORED_MAX: usize = 100;

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "NewLanguageFile")]
pub struct LanguageUpload {
    /// The BCP 47 tag, such as `pt-BR`.
    tag: ShopLanguage,
    /// The language's name in that language.
    name: Label<NAME_CHARS_MAX>,
    /// The language that fills its gaps, before English does.
    parent: Option<ShopLanguage>,
    /// How amounts, times, labels and lists are written.
    formats: LanguageFormats,
    /// The numbers from 0 to 199 under `zero`, `one`, `two`, `few` and `many`. All others are
    /// `other`.
    plurals: BTreeMap<Plural, PluralNumbers>,
    /// By area and English text. One with `{n}` may be an object of plural forms. An empty one is
    /// not translated.
    texts: BTreeMap<String, BTreeMap<String, CatalogueText>>,
}

/// The numbers that take this form.
#[derive(Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(inline)]
pub struct PluralNumbers(#[schemars(inner(range(max = PLURAL_NUMBERS - 1)))] Vec<u64>);

impl LanguageUpload {
    /// Returns the file as it is stored, and the pointers to the texts with unknown keys.
    ///
    /// # Errors
    /// 400 with all errors of the body.
    pub fn checked(
        self,
        tag_of_path: &str,
        has_language: impl Fn(ShopLanguage) -> bool,
    ) -> ApiResult<(LanguageFile, Vec<String>)> {
        let Self { tag, name, parent, formats, plurals, mut texts } = self;
        let mut check = Check::default();
        let plurals = checked_plurals(&mut check, plurals);
        let name = check.value("/name", name);
        check_formats(&mut check, &formats);
        let given = LanguageFacts { name, parent, formats, plurals, ..LanguageFacts::default() };
        if tag.tag() != tag_of_path {
            invalid(&mut check, "/tag", ShopLanguage::INVALID);
        }

        let built_in = Languages::built_in().find(tag);
        let facts = built_in.map_or(given, |language| language.facts.clone());
        if facts.parent.is_some_and(|parent| parent == tag || !has_language(parent)) {
            invalid(&mut check, "/parent", "must be another language of the shop");
        }

        let categories = (0..PLURAL_NUMBERS).map(|number| facts.plural_of(number)).collect();
        let mut ignored = Vec::new();
        for (name, of_area) in &mut texts {
            let at = format!("/texts{}", pointer_step(name));
            let Some(area) = TextArea::find(name) else {
                let message = ErrorText::new("must be one of the areas {areas}");
                invalid(&mut check, &at, message.with("areas", TextArea::NAMES.join(", ")));
                continue;
            };

            // A copy of a built-in text would hide the corrections of later releases.
            of_area.retain(|key, text| {
                drop_blanks(text) && built_in.and_then(|one| one.find_own(area, key)) != Some(&*text)
            });
            for (key, _) in of_area.extract_if(.., |key, _| !Languages::is_key(area, key)) {
                ignored.extend((ignored.len() < IGNORED_MAX).then(|| format!("{at}{}", pointer_step(&key))));
            }
            for (key, text) in of_area {
                if let Some(fault) = fault_of(area, key, text, &categories) {
                    invalid(&mut check, &format!("{at}{}", pointer_step(key)), fault);
                }
            }
        }

        let name = built_in.is_none().then(|| facts.name.clone());
        let file =
            LanguageFile { tag, name, parent: facts.parent, content: json_text(&UploadedTexts { facts, texts }) };
        Ok(check.done(Some((file, ignored)))?)
    }
}

fn invalid(check: &mut Check, at: &str, message: impl Into<ErrorText>) {
    check.wrong(at, "INVALID", message);
}

fn checked_plurals(check: &mut Check, plurals: BTreeMap<Plural, PluralNumbers>) -> BTreeMap<Plural, BTreeSet<u64>> {
    for (category, numbers) in &plurals {
        if let Some(row) = numbers.0.iter().position(|number| *number >= PLURAL_NUMBERS) {
            let at = format!("/plurals/{}/{row}", Plural::NAMES[*category as usize]);
            let message = ErrorText::new("must be from {min} to {max}").with("min", 0).with("max", PLURAL_NUMBERS - 1);
            invalid(check, &at, message);
        }
    }
    plurals.into_iter().map(|(category, numbers)| (category, numbers.0.into_iter().collect())).collect()
}

fn check_formats(check: &mut Check, formats: &LanguageFormats) {
    let LanguageFormats { group, decimal, time, colon, comma, .. } = formats;
    for (name, text, max) in [
        ("time", time, LanguageFormats::TIME_CHARS_MAX),
        ("colon", colon, LanguageFormats::SEPARATOR_CHARS_MAX),
        ("comma", comma, LanguageFormats::SEPARATOR_CHARS_MAX),
    ] {
        if !(1..=max).contains(&text.chars().count()) || text.contains(char::is_control) {
            let message = ErrorText::new("must be one line of 1 to {max} characters").with("max", max);
            invalid(check, &format!("/formats/{name}"), message);
        }
    }
    if !time.split('%').skip(1).all(|rest| rest.starts_with(['Y', 'm', 'd', 'H', 'M'])) {
        invalid(check, "/formats/time", "must have % only in %Y, %m, %d, %H and %M");
    }
    if group == decimal || [group, decimal].iter().any(|sign| sign.is_numeric() || sign.is_control()) {
        invalid(check, "/formats", "must have two different signs as group and decimal, and no digits");
    }
}

/// Removes the empty forms of a template, and returns whether anything is left.
fn drop_blanks(text: &mut CatalogueText) -> bool {
    match text {
        CatalogueText::Plain(text) => !text.is_empty(),
        CatalogueText::Forms(forms) => {
            forms.retain(|_, form| !form.is_empty());
            !forms.is_empty()
        }
        CatalogueText::Keys(_) => true,
    }
}

fn fault_of(area: TextArea, key: &str, text: &CatalogueText, categories: &BTreeSet<Plural>) -> Option<ErrorText> {
    match text {
        CatalogueText::Plain(text) if area == TextArea::Messages => {
            text_fault(key, text, Plural::Other).or_else(|| message_fault(key, text))
        }
        CatalogueText::Plain(text) if area == TextArea::Papers && text.chars().count() > PAPER_CHARS_MAX => {
            Some(ErrorText::new("must have at most {max} characters").with("max", PAPER_CHARS_MAX))
        }
        CatalogueText::Plain(text) => text_fault(key, text, Plural::Other),
        CatalogueText::Forms(forms) if key.contains("{n}") || key.contains('|') => {
            let missing = categories.iter().filter(|category| !forms.contains_key(category));
            let missing: Vec<&str> = missing.map(|category| Plural::NAMES[*category as usize]).collect();
            if !missing.is_empty() {
                return Some(ErrorText::new("must have the plural forms {forms}").with("forms", missing.join(", ")));
            }
            if forms.values().any(|form| form.contains('|')) {
                return Some("must have no | in a plural form".into());
            }
            forms.iter().find_map(|(category, form)| text_fault(key, form, *category))
        }
        CatalogueText::Forms(_) | CatalogueText::Keys(_) => Some("must be one text, without plural forms".into()),
    }
}

/// Scenes share their texts, so each text must suit the messages that sign somebody in.
fn message_fault(key: &str, text: &str) -> Option<ErrorText> {
    let variables =
        |text| Some(BTreeSet::from_iter(TemplateText::parse(text)?.variables.into_iter().map(|(name, _)| name)));
    if variables(text) != variables(key) {
        let names = Vec::from_iter(variables(key)?).join(", ");
        let message = ErrorText::new("has unclosed braces: write {example} with one of {list}");
        return Some(message.with("example", "{{variable}}").with("list", names));
    }

    if key.contains("{{code}}") {
        let empty = NotificationTemplate::empty(Scene::SignInCode, Medium::Sms, ShopLanguage::ENGLISH);
        return Some(NotificationTemplate { body: text.to_owned(), ..empty }.faults().pop()?.message);
    }
    NotificationTemplate::has_web_address(text)
        .then(|| "must have no web address, because it could be mistaken for the button".into())
}
