//! A node's own part of the shared settings: its cache, and its file.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Arc, OnceLock},
};

use agora_api_base::{
    config::{ApiConfig, BackupConfig},
    parts::Part,
    response::problem::{ApiResult, FieldError, Problem},
    state::ApiState,
};
use agora_domain::ErrorText;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use tokio::sync::watch::{Receiver, Sender};

/// Values by keys such as `backup.bucket`, with secrets in the clear.
pub type SharedValues = BTreeMap<String, String>;
/// `None` returns a key to its default, also on a node that has inherited a value.
pub type SharedChanges = BTreeMap<String, Option<String>>;

#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CachedSettings {
    /// The revision of `committed`, or 0 if this node has seen no change by its own cluster.
    pub revision: i64,
    /// The values of the node that has invited this one.
    pub inherited: SharedValues,
    /// The time of the join. Only a key that is unset later loses its inherited value.
    pub inherited_ms: i64,
    pub committed: SharedValues,
    /// Changes that apply only here until they are committed.
    pub proposed: SharedChanges,
}

impl CachedSettings {
    pub fn values(&self) -> SharedValues {
        let mut values = self.inherited.clone();
        values.extend(self.committed.clone());
        with_changes(values, &self.proposed)
    }
}

pub fn with_changes(mut values: SharedValues, changes: &SharedChanges) -> SharedValues {
    for (key, change) in changes {
        match change {
            Some(value) => values.insert(key.clone(), value.clone()),
            None => values.remove(key),
        };
    }
    values
}

/// Adds a replaced key of backups to `backup.old_keys`, because no file has it.
pub fn keep_former_keys(values: &SharedValues, changes: &mut SharedChanges) {
    const OLD_KEYS: &str = "backup.old_keys";
    let Some(former) = values.get("backup.key") else { return };
    let Some(new) = changes.get("backup.key").filter(|new| new.as_ref() != Some(former)) else { return };
    if new.as_ref().is_none_or(String::is_empty) {
        changes.remove("backup.key");
        return;
    }

    let lists = [Some(former), values.get(OLD_KEYS), changes.get(OLD_KEYS).and_then(Option::as_ref)];
    let keys: BTreeSet<&str> = lists.into_iter().flatten().flat_map(|list| list.split_whitespace()).collect();
    let list = Vec::from_iter(keys).join(" ");
    changes.insert(OLD_KEYS.to_owned(), Some(list));
}

/// The files of a running node. Errors contain no secrets.
pub trait SettingsHost: Send + Sync {
    /// Returns the values that another host needs to serve this shop.
    fn portable(&self) -> SharedValues;
    /// Returns the portable values that are not shared.
    fn unshared(&self) -> SharedValues;
    /// Returns the keys to which the file or the environment gives another value.
    fn overriding(&self, changes: &SharedChanges) -> Vec<String>;
    /// Reads the cache, which may block.
    ///
    /// # Errors
    /// The file that names its place is unreadable.
    fn cached(&self) -> Result<CachedSettings, String>;
    /// Returns the `[backup]` that the changes would give, which may block.
    ///
    /// # Errors
    /// The changes are invalid.
    fn check(&self, changes: &SharedChanges) -> Result<BackupConfig, String>;
    /// Changes the cache and applies it, which may block.
    ///
    /// # Errors
    /// The cache cannot be written, or the node could not start with it.
    fn update(&self, api: &ApiState, change: &dyn Fn(&mut CachedSettings)) -> Result<(), String>;
}

#[derive(Default)]
pub struct SettingsBoard {
    /// Empty in a simulated node, a rehearsal and a copy.
    pub host: OnceLock<Arc<dyn SettingsHost>>,
    /// Held from reading the document until the cache has the result.
    pub turn: tokio::sync::Mutex<()>,
    pub notice: Mutex<Option<String>>,
    reloads: Sender<()>,
}

impl Part for SettingsBoard {
    fn new(_: &ApiConfig) -> Self {
        Self::default()
    }
}

/// Returns the values that another host needs, including those that wait for a restart here.
pub fn in_force(api: &ApiState) -> SharedValues {
    api.part::<SettingsBoard>().host.get().map(|host| host.portable()).unwrap_or_default()
}

/// Returns why this node's cache differs from the document.
pub fn notice(api: &ApiState) -> Option<String> {
    api.part::<SettingsBoard>().notice.lock().clone()
}

/// Reports each reload of this node's configuration.
pub fn watch(api: &ApiState) -> Receiver<()> {
    api.part::<SettingsBoard>().reloads.subscribe()
}

pub fn announce_reload(api: &ApiState) {
    api.part::<SettingsBoard>().reloads.send_replace(());
}

pub async fn on_host<T: Send + 'static>(
    api: &ApiState,
    work: impl FnOnce(&dyn SettingsHost) -> Result<T, String> + Send + 'static,
) -> ApiResult<T> {
    let host = api.part::<SettingsBoard>().host.get().cloned();
    let host = host.ok_or_else(|| refusal("this node shares no settings"))?;
    let result = api.shop.run_blocking(move || work(&*host)).await.map_err(Problem::storage)?;
    result.map_err(|reason| refusal(ErrorText::verbatim(reason)))
}

pub fn refusal(reason: impl Into<ErrorText>) -> Box<Problem> {
    Problem::invalid(FieldError::body("", "INVALID", reason))
}
