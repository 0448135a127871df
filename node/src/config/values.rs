//! The value of every key as text, with its source. An invalid file has them too, so that the checks
//! for production are reported together with its problems.

use std::fmt;

use agora_api::{
    SharedChanges,
    responses::{ConfigValue, variant_name},
};
use serde::Serialize;

use super::{
    KEY_CHARS_MIN, PLACEHOLDER,
    keys::{self, Key, Rule},
    reader::ConfigReader,
};

const HIDDEN: &str = "(hidden)";

/// The beginnings of the keys that a reload applies.
const RELOADABLE: &[&str] = &[
    "limits.",
    "http.cdn_url",
    "http.failover",
    "http.stop_delay_ms",
    "log.",
    "traces.",
    "errors.",
    "backup.",
    "storage.encrypt",
    "storage.rewrite_after_ms",
];
/// The keys among them that need a restart.
const FIXED: [&str; 2] = ["log.format", "backup.copy"];

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum ValueSource {
    Default,
    File,
    Environment,
    SecretFile,
    Command,
    Shared,
    Inherited,
}

impl ValueSource {
    pub fn is_cache(self) -> bool {
        matches!(self, Self::Shared | Self::Inherited)
    }
}

#[derive(Clone)]
pub struct EffectiveValue {
    pub key: String,
    /// The value without secrets.
    value: String,
    pub source: ValueSource,
    pub secret: bool,
    pub reloadable: bool,
    pub overrides_shared: bool,
    pub revealed: String,
}

impl EffectiveValue {
    /// Whether the file or the environment gives another value than this one, or than the default.
    pub fn overrides(&self, shared: Option<&str>) -> bool {
        let is_equal = shared.map_or_else(|| is_default(&self.key, &self.revealed), |text| text == self.revealed);
        let is_binding = shared.is_some_and(|text| keys::is_binding(&self.key, text));
        self.source != ValueSource::Default && !self.source.is_cache() && !is_equal && !is_binding
    }
}

impl fmt::Debug for EffectiveValue {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} = {:?}", self.key, self.value)
    }
}

/// All keys in the order of a file, or none if the file is not TOML.
#[derive(Clone, Debug, Default)]
pub struct EffectiveValues(pub Vec<EffectiveValue>);

impl EffectiveValues {
    /// The reader must have read the file, so that it has the secrets that the file only names.
    pub(super) fn of(reader: &ConfigReader<'_>, env: &dyn Fn(&str) -> Option<String>) -> Self {
        let mut values = Vec::new();
        for (section, _) in keys::SECTIONS {
            if *section == "cluster.members" {
                values.push(value_of(&keys::key("cluster", "members", Rule::TextGiven, ""), reader, env));
            } else {
                values.extend(keys::all().filter(|key| key.section == *section).map(|key| value_of(key, reader, env)));
            }
        }
        Self(values)
    }

    /// Returns the values without secrets.
    pub fn shown(&self) -> Vec<ConfigValue> {
        let shown = |EffectiveValue { key, value, source, secret, reloadable, overrides_shared, .. }| ConfigValue {
            shareable: keys::is_shared(&key),
            overrides_shared,
            key,
            value,
            source: variant_name(source),
            secret,
            reloadable,
        };
        self.0.iter().cloned().map(shown).collect()
    }

    pub fn revealed(&self, key: &str) -> &str {
        self.0.iter().find(|value| value.key == key).map_or("", |value| value.revealed.as_str())
    }

    pub fn source(&self, key: &str) -> ValueSource {
        self.0.iter().find(|value| value.key == key).map_or(ValueSource::Default, |value| value.source)
    }

    /// Returns the keys whose change would have no effect on this node.
    pub fn overriding(&self, changes: &SharedChanges) -> Vec<String> {
        let wins = |value: &&EffectiveValue| changes.get(&value.key).is_some_and(|new| value.overrides(new.as_deref()));
        self.0.iter().filter(wins).map(|value| value.key.clone()).collect()
    }

    /// Hides the keys in a problem, which quotes one that was pasted into a wrong line.
    pub(super) fn without_keys(&self, problem: String) -> String {
        let keys = self.0.iter().filter(|value| value.key.starts_with("keys.")).map(|value| value.revealed.as_str());
        keys.filter(|key| key.len() >= KEY_CHARS_MIN && *key != PLACEHOLDER)
            .fold(problem, |text, key| text.replace(key, HIDDEN))
    }

    /// Shows the value that the node has derived from the configured one.
    pub fn show_derived(&mut self, key: &str, derived: &dyn fmt::Display) {
        if let Some(value) = self.0.iter_mut().find(|value| value.key == key) {
            value.value = derived.to_string();
        }
    }
}

fn value_of(key: &Key, reader: &ConfigReader<'_>, env: &dyn Fn(&str) -> Option<String>) -> EffectiveValue {
    let (name, in_file) = (format!("{}.{}", key.section, key.name), reader.value(key.section, key.name));
    let variable = key.about.split_once("Environment: ").map(|(_, variable)| variable.trim_end_matches('.'));
    let (source, mut revealed) = match (variable.and_then(env), in_file) {
        (Some(text), _) => (ValueSource::Environment, text),
        (None, Some(toml::Value::Table(source))) => (
            if source.contains_key("file") { ValueSource::SecretFile } else { ValueSource::Command },
            reader.fetched.get(&name).cloned().unwrap_or_default(),
        ),
        (None, Some(value)) => (ValueSource::File, value.as_str().map_or_else(|| value.to_string(), str::to_owned)),
        (None, None) => (ValueSource::Default, default_of(key.rule)),
    };
    if let Rule::Choice { allowed, .. } = key.rule
        && let Some(word) = allowed.iter().find(|word| word.eq_ignore_ascii_case(revealed.trim()))
    {
        revealed = (*word).to_owned();
    }
    let secret = matches!(key.rule, Rule::Secret | Rule::OptionalSecret);
    // Some collectors have a token in their path.
    let has_token = name == "traces.url"
        && revealed.trim_end_matches("v1/traces").split('/').nth(3).is_some_and(|part| !part.is_empty());
    // PEM text is long, and may come with a private key.
    let is_hidden = secret || name == "outbound.ca";
    EffectiveValue {
        value: if has_token || is_hidden && !revealed.is_empty() { HIDDEN.to_owned() } else { masked(&revealed) },
        source,
        secret,
        reloadable: RELOADABLE.iter().any(|beginning| name.starts_with(beginning)) && !FIXED.contains(&name.as_str()),
        overrides_shared: false,
        revealed,
        key: name,
    }
}

fn default_of(rule: Rule) -> String {
    match rule {
        Rule::Number { default, .. } => default.to_string(),
        Rule::Choice { default, .. } | Rule::Text { default } => default.to_owned(),
        Rule::Flag => "false".to_owned(),
        Rule::NumberGiven { .. } | Rule::TextGiven | Rule::Secret | Rule::OptionalSecret => String::new(),
    }
}

/// Whether a key has a default, and this is it.
pub fn is_default(key: &str, value: &str) -> bool {
    keys::named(key).is_some_and(|key| default_of(key.rule) == value)
}

/// Hides e-mail addresses, and web addresses with a password or a query.
pub fn masked(text: &str) -> String {
    let is_private = |word: &str| word.contains('@') || word.contains("://") && word.contains('?');
    text.split(' ').map(|word| if is_private(word) { HIDDEN } else { word }).collect::<Vec<_>>().join(" ")
}
