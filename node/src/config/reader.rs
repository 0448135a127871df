//! Reads the values of a parsed file according to the table of keys, and records all problems.

use std::{collections::BTreeMap, fmt::Display, path::Path};

use super::{
    ConfigProblem, PLACEHOLDER,
    keys::{self, Key, Rule},
    sources,
};

/// Maximum number of recorded problems, and of warnings. A file with more is not a configuration.
const PROBLEMS_MAX: usize = 100;

/// A parsed file and its problems. Reading an invalid value records a problem and returns `None`.
pub struct ConfigReader<'a> {
    table: &'a toml::Table,
    /// The directory of the file.
    folder: &'a Path,
    /// The secrets that the file only names, by key.
    pub fetched: BTreeMap<String, String>,
    problems: Vec<ConfigProblem>,
    warnings: Vec<String>,
}

impl<'a> ConfigReader<'a> {
    pub fn new(table: &'a toml::Table, folder: &'a Path) -> ConfigReader<'a> {
        ConfigReader { table, folder, fetched: BTreeMap::new(), problems: Vec::new(), warnings: Vec::new() }
    }

    pub fn problem(&mut self, key: impl Display, text: impl Into<String>) {
        if self.problems.len() < PROBLEMS_MAX {
            self.problems.push(ConfigProblem { key: key.to_string(), text: text.into() });
        }
    }

    /// Records a warning about a valid value that is probably a mistake.
    pub fn warning(&mut self, warning: impl Into<String>) {
        if self.warnings.len() < PROBLEMS_MAX {
            self.warnings.push(warning.into());
        }
    }

    pub fn take_warnings(&mut self) -> Vec<String> {
        std::mem::take(&mut self.warnings)
    }

    pub fn problem_count(&self) -> usize {
        self.problems.len()
    }

    /// Returns all problems, in the order of reading.
    pub fn into_problems(self) -> Vec<ConfigProblem> {
        self.problems
    }

    /// Returns a number, or its default.
    pub fn number(&mut self, section: &str, name: &str) -> Option<u64> {
        let value = self.value(section, name);
        self.check_number(known(section, name), &format!("{section}.{name}"), value)
    }

    /// Returns whether the file contains a key.
    pub fn has(&self, section: &str, name: &str) -> bool {
        self.value(section, name).is_some()
    }

    /// Returns a number as `usize`, or its default.
    pub fn size(&mut self, section: &str, name: &str) -> Option<usize> {
        self.number(section, name).and_then(|value| usize::try_from(value).ok())
    }

    /// Returns a flag, which is off by default.
    pub fn flag(&mut self, section: &str, name: &str) -> Option<bool> {
        let Some(value) = self.value(section, name) else { return Some(false) };
        if !value.is_bool() {
            self.problem(
                format_args!("{section}.{name}"),
                format!("{section}.{name} is {value}: give true or false, without quotes"),
            );
        }
        value.as_bool()
    }

    /// Returns text, or its default.
    pub fn text(&mut self, section: &str, name: &str) -> Option<String> {
        let value = self.value(section, name);
        self.check_text(known(section, name), &format!("{section}.{name}"), value)
    }

    /// Checks the type of a value that the environment overrides, so that it may be absent or empty
    /// here.
    pub fn skip(&mut self, section: &str, name: &str) {
        if let Some(value) = self.value(section, name).filter(|value| value.as_str() != Some("") && !value.is_table()) {
            self.check_text(known(section, name), &format!("{section}.{name}"), Some(value));
        }
    }

    /// Returns whether the file itself contains a secret: text that is neither empty nor the
    /// placeholder.
    pub fn holds_secret(&self, section: &str, name: &str) -> bool {
        let text = self.value(section, name).and_then(toml::Value::as_str);
        text.is_some_and(|text| !text.is_empty() && text != PLACEHOLDER)
    }

    /// Returns the tables of `[[cluster.members]]`.
    pub fn members(&mut self) -> Option<Vec<&'a toml::Table>> {
        let Some(value) = self.value("cluster", "members") else {
            self.problem(
                "cluster.members",
                "cluster.members is missing: list the nodes the cluster begins with, one [[cluster.members]] each",
            );
            return None;
        };
        let tables: Option<Vec<_>> = value.as_array().map(|all| all.iter().filter_map(toml::Value::as_table).collect());
        let Some(tables) = tables.filter(|tables| value.as_array().is_some_and(|all| all.len() == tables.len())) else {
            self.problem(
                "cluster.members",
                "cluster.members is not a list of tables: write one [[cluster.members]] for each node",
            );
            return None;
        };
        Some(tables)
    }

    /// Returns a number of the member at position `at`.
    pub fn member_number(&mut self, at: usize, name: &str) -> Option<u64> {
        let value = self.member_value(at, name);
        self.check_number(known("cluster.members", name), &format!("cluster.members[{at}].{name}"), value)
    }

    /// Returns text of the member at position `at`.
    pub fn member_text(&mut self, at: usize, name: &str) -> Option<String> {
        let value = self.member_value(at, name);
        self.check_text(known("cluster.members", name), &format!("cluster.members[{at}].{name}"), value)
    }

    /// Records a problem for every section and key that is not in the table of keys.
    pub fn refuse_unknown(&mut self) {
        for (section, value) in self.table {
            if !keys::SECTIONS.iter().any(|(known, _)| known == section) {
                let sections = keys::SECTIONS.iter().map(|(name, _)| *name).filter(|name| !name.contains('.'));
                let text = unknown("section", &format!("[{section}]"), section, sections, |name| format!("[{name}]"));
                self.problem(section, text);
                continue;
            }
            match value.as_table() {
                Some(table) => self.refuse_unknown_in(section, section, table),
                None => self
                    .problem(section, format!("{section} is not a section: write [{section}] and its keys below it")),
            }
        }
    }

    fn refuse_unknown_in(&mut self, section: &str, shown: &str, table: &toml::Table) {
        for (name, value) in table {
            if section == "cluster" && name == "members" {
                for (at, member) in value.as_array().into_iter().flatten().enumerate() {
                    if let Some(member) = member.as_table() {
                        self.refuse_unknown_in("cluster.members", &format!("cluster.members[{at}]"), member);
                    }
                }
            } else if keys::find(section, name).is_none() {
                let text = unknown("key", &format!("{shown}.{name}"), name, keys::names(section), |name| {
                    format!("{shown}.{name}")
                });
                self.problem(format_args!("{shown}.{name}"), text);
            }
        }
    }

    pub fn value(&self, section: &str, name: &str) -> Option<&'a toml::Value> {
        self.table.get(section)?.as_table()?.get(name)
    }

    fn member_value(&self, at: usize, name: &str) -> Option<&'a toml::Value> {
        self.value("cluster", "members")?.as_array()?.get(at)?.as_table()?.get(name)
    }

    fn check_number(&mut self, key: &Key, shown: &str, value: Option<&toml::Value>) -> Option<u64> {
        let (default, min, max) = match key.rule {
            Rule::Number { default, min, max } => (Some(default), min, max),
            Rule::NumberGiven { max } => (None, 1, max),
            _ => unreachable!("{shown} is read as a number"),
        };
        let Some(value) = value else {
            if default.is_none() {
                self.missing(key, shown);
            }
            return default;
        };
        let number = value.as_integer().and_then(|number| u64::try_from(number).ok());
        if let Some(number) = number.filter(|number| (min..=max).contains(number)) {
            return Some(number);
        }
        let unit = if key.unit.is_empty() { String::new() } else { format!(" {}", key.unit) };
        let quotes = if value.is_str() { ", without quotes" } else { "" };
        self.problem(shown, format!("{shown} is {value}: give a whole number from {min} to {max}{unit}{quotes}"));
        None
    }

    fn check_text(&mut self, key: &Key, shown: &str, value: Option<&toml::Value>) -> Option<String> {
        let default = match key.rule {
            Rule::Choice { default, .. } | Rule::Text { default } => Some(default),
            Rule::OptionalSecret => Some(""),
            Rule::TextGiven | Rule::Secret => None,
            _ => unreachable!("{shown} is read as text"),
        };
        let Some(value) = value else {
            if default.is_none() {
                self.missing(key, shown);
            }
            return default.map(str::to_owned);
        };
        let is_secret = matches!(key.rule, Rule::Secret | Rule::OptionalSecret);
        let fetched = value.as_table().filter(|_| is_secret).map(|source| sources::fetch(source, self.folder));
        let fetched = fetched.transpose().map_err(|error| self.problem(shown, format!("{shown}: {error}"))).ok()?;
        self.fetched.extend(fetched.clone().map(|text| (shown.to_owned(), text)));
        let Some(text) = fetched.as_deref().or(value.as_str()) else {
            let got = if is_secret { "not text" } else { &value.to_string() };
            self.problem(shown, format!("{shown} is {got}: give text in quotes"));
            return None;
        };
        match key.rule {
            Rule::Choice { allowed, .. } => {
                let choice = allowed.iter().find(|word| word.eq_ignore_ascii_case(text.trim()));
                if choice.is_none() {
                    self.problem(shown, format!("{shown} is {text:?}: give one of {}", allowed.join(", ")));
                }
                choice.map(|word| (*word).to_owned())
            }
            Rule::TextGiven | Rule::Secret if text.trim().is_empty() => {
                self.problem(shown, format!("{shown} is empty: {}", lower_first(key.about)));
                None
            }
            _ => Some(text.to_owned()),
        }
    }

    fn missing(&mut self, key: &Key, shown: &str) {
        self.problem(shown, format!("{shown} is missing: {}", lower_first(key.about)));
    }
}

fn known(section: &str, name: &str) -> &'static Key {
    keys::find(section, name).unwrap_or_else(|| unreachable!("{section}.{name} is not in the table of keys"))
}

/// Turns a sentence into the end of a message: without capital letter and full stop.
fn lower_first(sentence: &str) -> String {
    let sentence = sentence.trim_end_matches('.');
    let mut chars = sentence.chars();
    match chars.next() {
        Some(first) => first.to_lowercase().chain(chars).collect(),
        None => String::new(),
    }
}

/// Returns "unknown key http.lisen: did you mean http.listen", or the known names if none is
/// similar.
fn unknown<'n>(
    what: &str,
    shown: &str,
    name: &str,
    names: impl Iterator<Item = &'n str> + Clone,
    show: impl Fn(&str) -> String,
) -> String {
    let nearest = names.clone().map(|known| (distance(name, known), known)).min();
    match nearest {
        Some((distance, known)) if distance <= (known.len() / 2).max(2) => {
            format!("unknown {what} {shown}: did you mean {}", show(known))
        }
        _ => format!("unknown {what} {shown}: known are {}", names.collect::<Vec<_>>().join(", ")),
    }
}

/// Returns the Levenshtein distance: the number of characters to insert, remove or change.
pub fn distance(a: &str, b: &str) -> usize {
    // The row is as long as the known name, so a huge unknown name needs no memory.
    let b: Vec<char> = b.chars().collect();
    let mut row: Vec<usize> = (0..=b.len()).collect();
    for (i, from) in a.chars().take(256).enumerate() {
        let mut diagonal = row[0];
        row[0] = i + 1;
        for (j, to) in b.iter().enumerate() {
            let changed = diagonal + usize::from(from != *to);
            diagonal = row[j + 1];
            row[j + 1] = changed.min(row[j] + 1).min(diagonal + 1);
        }
    }
    row[b.len()]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn distance_counts_edits() {
        assert_eq!(distance("listen", "listen"), 0);
        assert_eq!(distance("lisen", "listen"), 1);
        assert_eq!(distance("", "abc"), 3);
        assert_eq!(distance("kitten", "sitting"), 3);
    }
}
