//! The configuration of a restored host. `--set` wins over the recovery file, and that over the backup.
//!
//! The settings are the shop's latest ones even for an earlier point, so a replaced key stays replaced.

use std::path::{Path, absolute};

use agora_actors::ReadView;
use agora_api::{Keyring, RecoveryFile};
use agora_backup::{BackupSource, Repository, RestoreTarget, ScratchRows};
use agora_storage::Rows;
use anyhow::{Context, ensure};

use crate::{
    config::{
        Config,
        backup::SECRET_VARIABLE,
        keys, private_file, recovery,
        shared::{self, SharedValues},
        write::with_keys,
    },
    operation::shared_settings::{read_value, split_setting},
    setup::{
        home::{Home, PUBLIC_PORTS},
        init::random_hex,
    },
};

/// Returns the values of `--set`. A service does not inherit the environment, so its secret is kept too.
pub fn given(settings: &[String]) -> anyhow::Result<SharedValues> {
    let secret = std::env::var(SECRET_VARIABLE).ok().filter(|secret| !secret.is_empty());
    let mut values = SharedValues::from_iter(secret.map(|secret| ("backup.secret".to_owned(), secret)));

    for setting in settings {
        let (key, value) = split_setting(setting)?;
        ensure!(keys::is_portable(key), "--set takes no {key}: give a setting of the shop, backup.dir or http.public");

        let mut value = read_value(key, value)?;
        if key == "backup.dir" {
            value = absolute(value).context("backup.dir")?.display().to_string();
        }
        values.insert(key.to_owned(), value);
    }
    Ok(values)
}

/// Moves the values about the store from `given` into the file.
pub fn amend(file: &mut RecoveryFile, given: &mut SharedValues) {
    if let Some(key) = given.remove("backup.key") {
        encrypt_with(file, &key);
    }

    file.0.extend(given.remove_entry("backup.store"));
    let of_store = Vec::from_iter(given.extract_if(.., |key, _| recovery::decides(file, key)));
    file.0.extend(of_store);
}

/// Keeps the former key for reading.
pub fn encrypt_with(file: &mut RecoveryFile, key: &str) {
    let former = file.value("backup.key");
    if !former.eq_ignore_ascii_case(key) {
        let others = file.value("backup.old_keys").split_whitespace().filter(|old| !old.eq_ignore_ascii_case(key));
        let old_keys = Vec::from_iter(others.chain([former])).join(" ");
        file.0.extend([("backup.key".to_owned(), key.to_owned()), ("backup.old_keys".to_owned(), old_keys)]);
    }
}

/// Returns the settings in restored rows, with the peer key that was in use.
pub fn recorded(rows: &dyn Rows, source: &BackupSource) -> anyhow::Result<SharedValues> {
    let view = ReadView::of(rows)?;
    let exported = source.keyring().unwrap_or_default();
    let wrapper = random_hex(32)?;
    let inheritance = Keyring::inheritance(&wrapper, exported);
    let keyring = Keyring::new(vec![wrapper], &inheritance);
    keyring.follow(&view)?;

    let is_in_use = |secret: &&str| Keyring::of(secret).keys().in_use().id == keyring.keys().in_use().id;
    let peer = str::from_utf8(exported)?.lines().find(is_in_use);
    let mut values = shared::of_rows(&view, &keyring)?;
    values.extend(peer.map(|secret| ("keys.peer".to_owned(), secret.to_owned())));
    Ok(values)
}

/// Replays the whole archive in a temporary directory within `data_dir`.
pub fn latest(store: &Repository, data_dir: &Path) -> anyhow::Result<SharedValues> {
    let source = BackupSource::Point(Box::new(store.plan(None, RestoreTarget::Latest)?));
    let scratch = ScratchRows::create(&data_dir.join("drill"), agora_api::guessable_hashes())?;
    source.replay(scratch.rows.clone(), &|| Ok(()))?;
    recorded(&*scratch.rows, &source)
}

pub struct HostSettings<'a> {
    pub home: &'a Home,
    /// The file of a new node, with new keys.
    pub blank: String,
    pub file: &'a RecoveryFile,
    pub given: &'a SharedValues,
    /// `None` until rows are restored.
    pub recorded: Option<SharedValues>,
    /// The shared keys at the restored point. Those without a later value are unset.
    pub keys_in_rows: Vec<String>,
}

impl HostSettings<'_> {
    /// Returns the text of the host's file, and the shop's values.
    fn split(&self) -> anyhow::Result<(String, SharedValues)> {
        let mut values = self.recorded.clone().unwrap_or_default();
        values.retain(|key, _| key != "backup.dir" && !recovery::decides(self.file, key));
        for (section, name, value) in self.home.settings() {
            values.entry(format!("{section}.{name}")).or_insert_with(|| value.as_str().unwrap_or_default().to_owned());
        }
        values.extend(self.file.0.clone());
        // These may be valid only together with the recorded ones. Encryption must precede the rows.
        values.extend(
            self.given.clone().into_iter().filter(|(key, _)| self.recorded.is_some() || key == "storage.encrypt"),
        );

        // The files of [tls] are lost with their host, so only ACME can serve a public port.
        if values.get("acme.domains").is_some_and(|domains| !domains.is_empty()) {
            values.entry("http.public".to_owned()).or_insert_with(|| PUBLIC_PORTS.to_owned());
        } else {
            values.remove("http.public");
        }

        let (of_shop, of_host): (SharedValues, _) = values.into_iter().partition(|(key, _)| keys::is_shared(key));
        let of_host = Vec::from_iter(of_host.iter().map(|(key, value)| (key.as_str(), Some(value.as_str().into()))));
        Ok((with_keys(&self.blank, &of_host)?, of_shop))
    }

    pub fn config(&self) -> anyhow::Result<Config> {
        let (text, values) = self.split()?;
        Ok(Config::parse_with(&self.home.config(), &text, &values)?)
    }

    /// Keeps the shared settings beside existing data, which may be newer. Adds those that only the lost file had.
    pub fn write_draft_for_data(&self) -> anyhow::Result<()> {
        let (text, mut values) = self.split()?;
        private_file::replace(&self.home.draft(), &text)?;

        let kept = shared::cached(&self.home.draft())?.values();
        values.retain(|key, _| !kept.contains_key(key));
        shared::propose(&self.home.draft(), &values)
    }

    pub fn write_draft(&self) -> anyhow::Result<()> {
        let (text, values) = self.split()?;
        private_file::replace(&self.home.draft(), &text)?;

        let keys = values.keys().chain(&self.keys_in_rows);
        shared::change(&self.home.draft(), &keys.map(|key| (key.clone(), values.get(key).cloned())).collect())
    }
}
