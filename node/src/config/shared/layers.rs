//! Puts shared values beneath those of a file, and omits those with which the node could not start.

use std::path::Path;

use agora_api::{S3Store, SharedValues, shared_settings::CachedSettings};

use super::cache::SettingsCache;
use crate::config::{
    Config, ConfigError, ConfigProblem,
    keys::{self, Rule},
    values::{ValueSource, masked},
    variable,
};

/// The sections that are omitted as a whole. Without its endpoint, a bucket would be one of Amazon.
const LINKED: [&str; 6] = ["acme.", "backup.", "media.", "owner.", "raft.", "traces."];

/// Reads the configuration with the values of its cache whose keys have this beginning.
pub fn load(path: &Path, file: &toml::Table, beginning: &str) -> Result<Config, ConfigError> {
    let Some(cache) = SettingsCache::of(path, file).filter(|_| !is_copy(file)) else {
        return strict(path, file, &SharedValues::new());
    };

    let mut settings = cache.read();
    let others = settings.values().into_keys().filter(|key| !key.starts_with(beginning));
    settings.proposed.extend(others.map(|key| (key, None)));

    let mut loaded = tolerant(path, file, &settings);
    if let Err(error) = &loaded
        && cache.data_dir.exists()
        && let Some(config) = without_public_ports(path, file, &settings, error)
    {
        loaded = Ok(config);
    }

    match &mut loaded {
        Ok(config) => {
            config.shared_faults.extend(cache.fault());
            config.warnings.extend(config.shared_faults.clone());
        }
        Err(error) => error.problems.extend(cache.fault().map(ConfigProblem::from)),
    }
    loaded
}

fn is_copy(file: &toml::Table) -> bool {
    file.get("backup").and_then(|section| section.get("copy")?.as_bool()) == Some(true)
}

/// A node that has lost the shop's domain must start, so that it can get it back.
fn without_public_ports(
    path: &Path,
    file: &toml::Table,
    settings: &CachedSettings,
    error: &ConfigError,
) -> Option<Config> {
    let lacks_domain = |problem: &&ConfigProblem| problem.key.starts_with("acme.") && !file.contains_key("acme");
    let problem = error.problems.iter().find(lacks_domain)?;
    let mut file = file.clone();
    file.get_mut("http")?.as_table_mut()?.remove("public")?;

    let mut config = tolerant(path, &file, settings).ok()?;
    config.shared_faults.push(format!("the public ports stay closed: {}", masked(&problem.text)));
    config.has_lost_domain = true;
    Some(config)
}

/// Fails only if the file is also invalid without shared values.
pub fn tolerant(path: &Path, file: &toml::Table, settings: &CachedSettings) -> Result<Config, ConfigError> {
    let (mut values, unknown): (SharedValues, SharedValues) =
        settings.values().into_iter().partition(|(key, _)| keys::is_shared(key));
    let advice = "upgrade this node, or run `agora config unset`";
    let mut faults: Vec<_> = unknown.keys().map(|key| format!("the shared {key} is unknown here: {advice}")).collect();

    let mut first_error = None;
    // Each round omits at least one value.
    let mut config = loop {
        let error = match strict(path, file, &values) {
            Ok(config) => break config,
            Err(error) if values.is_empty() || lacks_a_secret(&error) => return Err(first_error.unwrap_or(error)),
            Err(error) => error,
        };

        let problems = masked(&error.problems().join("; "));
        let omitted = suspects(&values, &error);
        values.retain(|key, _| !omitted.contains(key));
        faults.push(format!("this node ignores the shared {}: {problems}", omitted.join(", ")));
        first_error.get_or_insert(error);
    };

    for value in &mut config.values.0 {
        let shared = settings.proposed.get(&value.key).map_or(settings.committed.get(&value.key), Option::as_ref);
        value.overrides_shared = shared.is_some_and(|shared| value.overrides(Some(shared)));
        if value.source == ValueSource::Shared && shared.is_none() {
            value.source = ValueSource::Inherited;
        }
    }
    config.shared_faults = faults;
    Ok(config)
}

/// A key service that fails once must not cost a node its shared values.
fn lacks_a_secret(error: &ConfigError) -> bool {
    error.keys().any(|key| matches!(error.values.source(key), ValueSource::SecretFile | ValueSource::Command))
}

/// Returns the keys that the problems name, or all if they name none.
fn suspects(values: &SharedValues, error: &ConfigError) -> Vec<String> {
    let is_named = |key: &&String| {
        let section = LINKED.into_iter().find(|section| key.starts_with(section));
        error.keys().any(|wrong| wrong == key.as_str() || section.is_some_and(|section| wrong.starts_with(section)))
    };
    let named: Vec<String> = values.keys().filter(is_named).cloned().collect();
    if named.is_empty() { values.keys().cloned().collect() } else { named }
}

/// Skips the keys of a host.
pub fn strict(path: &Path, file: &toml::Table, values: &SharedValues) -> Result<Config, ConfigError> {
    let mut table = file.clone();
    let added = underlay(&mut table, values);
    let mut config = Config::of_table(path, &table, &variable)?;

    if let Some(key) = added.iter().find(|key| !fits_a_request(key, &values[*key])) {
        return Err(ConfigError::of_key(path, key, format!("{key} cannot be part of a request: check its characters")));
    }
    if added.iter().any(|key| key.starts_with("media."))
        && let Some(Err(reason)) = config.media.s3.clone().map(S3Store::new)
    {
        return Err(ConfigError::of_key(path, "media.store", format!("media.store cannot be used: {reason}")));
    }

    for value in &mut config.values.0 {
        if value.source == ValueSource::File && added.contains(&value.key) {
            value.source = ValueSource::Shared;
        }
    }
    config.has_secrets = crate::config::has_secrets(file);
    Ok(config)
}

/// The client of buckets panics at its first request if one of these is malformed.
fn fits_a_request(key: &str, text: &str) -> bool {
    match key.rsplit('.').next() {
        Some("bucket" | "region") => text.chars().all(|one| one.is_ascii_alphanumeric() || "-._".contains(one)),
        Some("endpoint") => text.is_empty() || text.parse::<http::Uri>().is_ok() && reqwest::Url::parse(text).is_ok(),
        Some("key_id") => text.chars().all(|one| one.is_ascii_graphic()),
        _ => true,
    }
}

/// Adds the shop's values that the table lacks, and returns their keys. Text stays text, so no
/// value can name a file or a command.
pub fn underlay(table: &mut toml::Table, values: &SharedValues) -> Vec<String> {
    let mut added = Vec::new();
    for (name, text) in values {
        let Some(key) = keys::named(name).filter(|_| keys::is_shared(name)) else { continue };
        let typed = match key.rule {
            Rule::Number { .. } => text.parse().ok().map(toml::Value::Integer),
            Rule::Flag => text.parse().ok().map(toml::Value::Boolean),
            _ => None,
        };

        let is_binding = keys::is_binding(name, text);
        let section = table.entry(key.section).or_insert_with(|| toml::Table::new().into());
        if let Some(section) = section.as_table_mut().filter(|section| is_binding || !section.contains_key(key.name)) {
            section.insert(key.name.to_owned(), typed.unwrap_or_else(|| text.as_str().into()));
            added.push(name.clone());
        }
    }
    added
}
