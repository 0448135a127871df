//! `theme.json`: the settings, sections and translations that a theme declares.

use std::collections::BTreeMap;

use agora_api_base::request::body::pointer_step;
use agora_domain::{
    check::Check,
    fields::{FieldType, FieldValue, ValueRule},
};
use serde::Deserialize;
use serde_json::{Map, Value};

use super::{syntax::ThemeFault, values};

pub const MANIFEST: &str = "theme.json";
/// Maximum number of settings of a theme and all its sections.
const SETTINGS_MAX: usize = 200;
/// Maximum number of characters in a text, and in all choices of a setting together.
const TEXT_CHARS_MAX: u16 = 2_000;

#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct ThemeManifest {
    pub settings: Vec<ThemeSetting>,
    pub sections: BTreeMap<String, DeclaredSection>,
    /// Translations by language and text.
    pub texts: BTreeMap<String, BTreeMap<String, String>>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct DeclaredSection {
    label: String,
    #[serde(default)]
    pub settings: Vec<ThemeSetting>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ThemeSetting {
    pub key: String,
    #[serde(rename = "type")]
    kind: FieldType,
    label: String,
    min: Option<i64>,
    max: Option<i64>,
    #[serde(default)]
    multiline: bool,
    #[serde(default)]
    choices: Vec<String>,
    #[serde(default)]
    default: Value,
}

impl ThemeSetting {
    fn is_too_long(&self) -> bool {
        let allows_long_text = self.kind == FieldType::Text && self.max > Some(i64::from(TEXT_CHARS_MAX));
        allows_long_text || self.choices.join(",").chars().count() > usize::from(TEXT_CHARS_MAX)
    }

    fn read(&self, check: &mut Check, at: &str, given: &Value) -> Option<FieldValue> {
        let Self { kind, min, max, multiline, .. } = *self;
        ValueRule { kind, min, max, multiline, choices: &self.choices }.read(check, at, given)
    }
}

impl ThemeManifest {
    pub fn read(files: &BTreeMap<String, String>) -> Result<Self, ThemeFault> {
        let text = files.get(MANIFEST).map_or("{}", |text| text.trim_start_matches('\u{feff}'));
        let manifest: Self = serde_json::from_str(text).map_err(|error| {
            let fault = ThemeFault::of_file(MANIFEST, error.to_string().split(" at line ").next().unwrap_or_default());
            ThemeFault { line: error.line(), column: error.column(), ..fault }
        })?;
        let wrong = |name: &str, problem: &str| {
            let line = text.lines().position(|line| line.contains(&format!("\"{name}\""))).unwrap_or(0) + 1;
            Err(ThemeFault { line, ..ThemeFault::of_file(MANIFEST, format!("`{name}` {problem}")) })
        };

        for (name, section) in &manifest.sections {
            if section.label.trim().is_empty() || !files.contains_key(&section_path(name)) {
                return wrong(name, &format!("needs a label, and the file {}", section_path(name)));
            }
        }
        for (number, setting) in manifest.all_settings().enumerate() {
            if setting.is_too_long() {
                return wrong(
                    &setting.key,
                    &format!("may have {TEXT_CHARS_MAX} characters in its text or its choices"),
                );
            }

            let mut check = Check::default();
            setting.read(&mut check, "", &setting.default);
            if check.has_errors() || setting.label.trim().is_empty() {
                return wrong(&setting.key, "needs a label, and its default must suit its type");
            }
            if number == SETTINGS_MAX {
                return wrong(&setting.key, &format!("is beyond the limit of {SETTINGS_MAX} settings"));
            }
        }
        Ok(manifest)
    }

    pub fn all_settings(&self) -> impl Iterator<Item = &ThemeSetting> {
        self.settings.iter().chain(self.sections.values().flat_map(|section| &section.settings))
    }
}

pub fn section_path(name: &str) -> String {
    format!("sections/{name}.html")
}

pub fn check_settings(check: &mut Check, at: &str, declared: &[ThemeSetting], given: &Map<String, Value>) {
    for (key, value) in given.iter().take(SETTINGS_MAX + 1) {
        let at = format!("{at}{}", pointer_step(key));
        if let Some(setting) = declared.iter().find(|setting| setting.key == *key) {
            setting.read(check, &at, value);
        } else {
            check.wrong(at, "INVALID", "is not declared in theme.json");
        }
    }
}

/// Returns the settings for templates. A value that does not suit a changed declaration is empty.
pub fn shown_settings(declared: &[ThemeSetting], stored: &Map<String, Value>) -> minijinja::Value {
    minijinja::Value::from_pairs(declared.iter().map(|setting| {
        let value = setting.read(&mut Check::default(), "", stored.get(&setting.key).unwrap_or(&setting.default));
        (setting.key.as_str(), value.map(|value| values::field(setting.kind, &value)).unwrap_or_default())
    }))
}
