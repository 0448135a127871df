//! The document of the shared settings, and which side wins where it differs from a cache.

use std::collections::BTreeMap;

use agora_actors::ReadView;
use agora_api_base::{documents::json_text, keyring::Keyring, response::problem::ApiResult, vault::KeyVault};
use agora_domain::{
    Command,
    document::{DocumentBody, DocumentKind, DocumentRequest, NoAction, Stored, TERMS_LEVEL},
    people::Permission,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize, de::DeserializeOwned};

use super::host::{CachedSettings, SharedValues};

/// Maximum size of all shared values as JSON, in bytes. A system's bundle of CAs fits.
pub const VALUES_BYTES_MAX: usize = 256 * 1024;
/// The sections that name stores. Those in a backup may be outdated, or belong to a shop that still runs.
const STORES: [&str; 2] = ["backup.", "media."];

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SharedSettings {
    /// The keys of the configuration that the last change has set or unset.
    pub changed_keys: Vec<String>,
    /// The time of the last change in milliseconds, so that it also rises across a restore.
    pub revision: i64,
    /// The revision at which each key was last unset.
    pub unset_ms: BTreeMap<String, i64>,
    /// The cluster that has written `encrypted_values`.
    pub lineage: String,
    pub encrypted_values: Option<String>,
    /// The leader's values that are not shared.
    pub encrypted_record: Option<String>,
}

impl DocumentBody for SharedSettings {
    const KIND: DocumentKind = DocumentKind {
        read_permission: Permission::ClusterRead,
        ..DocumentKind::settings(143, "shared_settings", "shs_", "shop.shared_settings", TERMS_LEVEL)
    };
    const SECRETS: &'static [&'static str] = &["unset_ms", "lineage", "encrypted_values", "encrypted_record"];
    const ENCRYPTED: &'static [&'static str] = &["/encrypted_values", "/encrypted_record"];
    const BYTES_MAX: usize = 3 * VALUES_BYTES_MAX;
    const IS_BOOKKEEPING: bool = true;
    type Action = NoAction;

    fn initial() -> Option<Self> {
        Some(Self::default())
    }
}

pub fn seal(keyring: &Keyring, values: &impl Serialize) -> Option<String> {
    let mut field = Some(json_text(values));
    KeyVault::new(keyring).conceal(&mut field);
    field
}

/// Returns `None` if no key opens the field. That raises no alert, because a node can write it again.
pub fn open<T: Default + DeserializeOwned>(keyring: &Keyring, field: Option<&str>) -> Option<T> {
    let Some(sealed) = field else { return Some(T::default()) };
    let vault = KeyVault::new(keyring);
    let mut field = vault.renewed(sealed);
    vault.reveal(&mut field);
    serde_json::from_str(&field?).ok()
}

/// Returns the values with which the leader ran at the time of these rows, without those that no key opens.
///
/// # Errors
/// Storage errors.
pub fn of_rows(view: &ReadView, keyring: &Keyring) -> ApiResult<SharedValues> {
    let stored = OpenedSettings::read(view, keyring)?;
    Ok(stored.values.into_iter().chain(stored.record).flatten().collect())
}

pub struct OpenedSettings {
    pub content: SharedSettings,
    /// `None` if they are unreadable.
    pub values: Option<SharedValues>,
    pub record: Option<SharedValues>,
    version: u64,
}

/// The values that a node takes for committed.
pub struct SettledValues {
    pub revision: i64,
    pub values: SharedValues,
    /// Whether they come from its cache, and must replace those of the document.
    pub is_repair: bool,
}

impl OpenedSettings {
    pub fn read(view: &ReadView, keyring: &Keyring) -> ApiResult<Self> {
        keyring.follow(view)?;

        let Stored { content, version, .. } =
            view.stored_or(SharedSettings::KIND.only_id(), SharedSettings::default)?;
        Ok(Self {
            values: open(keyring, content.encrypted_values.as_deref()),
            record: open(keyring, content.encrypted_record.as_deref()),
            version,
            content,
        })
    }

    /// The command fails if the document has changed since it was read.
    pub fn replacement(&self, content: &SharedSettings) -> Command {
        DocumentRequest::put(SharedSettings::KIND.only_id(), content).if_version(self.version).into()
    }

    /// A restore turns back the rows, but not the configuration. The document must be current.
    pub fn settle(&self, cache: &CachedSettings, lineage: &str) -> SettledValues {
        let is_current = self.content.lineage == lineage && self.content.revision >= cache.revision;
        if let Some(values) = self.values.clone().filter(|_| is_current) {
            return SettledValues { revision: self.content.revision, values, is_repair: false };
        }
        if cache.revision > 0 {
            return SettledValues { revision: cache.revision, values: cache.committed.clone(), is_repair: true };
        }

        let mut values = self.values.clone().unwrap_or_default();
        values.retain(|key, _| !STORES.iter().any(|section| key.starts_with(section)));
        SettledValues { revision: 0, values, is_repair: false }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// patroni/patroni#2320: a restore replaced the cached settings, and with them those of the archive.
    #[test]
    fn a_restore_never_brings_the_stores_of_its_backup() {
        let both = |text: &str| ["backup.bucket", "log.level"].map(|key| (key.to_owned(), text.to_owned()));
        let content = SharedSettings { revision: 5, lineage: "live".to_owned(), ..SharedSettings::default() };
        let stored = OpenedSettings { content, values: Some(both("rows").into()), record: None, version: 2 };

        for (case, lineage, revision, expected) in [
            ("a new node", "live", 0, [Some("rows"); 2]),
            ("a node that was down", "live", 4, [Some("rows"); 2]),
            ("a repair from an older cache", "live", 6, [Some("cache"); 2]),
            ("a point in time", "restored", 6, [Some("cache"); 2]),
            ("a shop for staging", "restored", 4, [Some("cache"); 2]),
            ("an empty host", "restored", 0, [None, Some("rows")]),
        ] {
            let cache = CachedSettings { revision, committed: both("cache").into(), ..CachedSettings::default() };
            let settled = stored.settle(&cache, lineage);

            let found = ["backup.bucket", "log.level"].map(|key| settled.values.get(key).map(String::as_str));
            assert_eq!(found, expected, "{case}");
            assert_eq!(settled.is_repair, expected[0] == Some("cache"), "{case}");
        }
    }
}
