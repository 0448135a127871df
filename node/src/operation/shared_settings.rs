//! `agora config set`, `unset` and `share`.
//!
//! They write the node's cache, and then reload the node. So they need the same access as editing its
//! file, and also work while it is stopped.

use std::{
    io::{self, IsTerminal, Read},
    path::Path,
};

use agora_api::{
    BackupPlace,
    shared_settings::{VALUES_BYTES_MAX, keep_former_keys},
};
use anyhow::{Context, bail, ensure};

use crate::{
    config::{
        Config, keys,
        shared::{self, NodeFiles, SharedChanges},
    },
    operation::{access, reloading},
    recovery::store_probe::store_fault,
    running::guard::weak_settings,
    terminal::output::{counted, print, typed},
};

pub async fn set(file: &Path, settings: &[String]) -> anyhow::Result<()> {
    let mut changes = SharedChanges::new();
    for setting in settings {
        let (key, value) = split_setting(setting)?;
        require_shared(key, file)?;

        let value = read_value(key, value)?;
        let is_table = value.parse().is_ok_and(|value: toml::Value| value.is_table());
        ensure!(!is_table, "a shared {key} cannot name a file or a command: give its value, or write it in each file");
        changes.insert(key.to_owned(), Some(value));
    }
    apply(file, changes).await
}

pub fn split_setting(setting: &str) -> anyhow::Result<(&str, &str)> {
    // The word is not quoted, because it may be a secret.
    setting.split_once('=').context("give KEY=VALUE, as in log.level=debug")
}

pub fn read_value(key: &str, value: &str) -> anyhow::Result<String> {
    if value != "-" {
        return Ok(value.trim().to_owned());
    }

    if io::stdin().is_terminal() {
        eprintln!("reading {key} from standard input; Enter and Ctrl-D end it");
    }
    read_input()
}

pub async fn unset(file: &Path, keys: &[String]) -> anyhow::Result<()> {
    // Another release may have stored a key that this one does not know.
    let stored = shared::cached(file)?.values();
    keys.iter().filter(|key| !stored.contains_key(*key)).try_for_each(|key| require_shared(key, file))?;
    apply(file, keys.iter().map(|key| (key.clone(), None)).collect()).await
}

pub async fn share(file: &Path) -> anyhow::Result<()> {
    let moved = shared::slim(file)?;
    if !moved.is_empty() {
        let count = counted(moved.len() as u64, "value");
        print(&format!(
            "shared {count}: {}\nthe old file is {}\n",
            moved.join(", "),
            shared::former_file(file).display()
        ))?;
    }
    if moved.iter().any(|key| key == "backup.key") {
        print("backup.key is now kept with the data: keep the old file until you have saved a recovery file\n")?;
    }

    let config = Config::load(file)?;
    for value in config.values.0.iter().filter(|value| value.overrides_shared) {
        print(&format!("{} differs from the shared value: remove it here to use that\n", value.key))?;
    }
    reload(&config, || Ok(())).await
}

fn require_shared(key: &str, file: &Path) -> anyhow::Result<()> {
    ensure!(keys::named(key).is_some(), "unknown key {key}: `agora config show` lists all");
    ensure!(keys::is_shared(key), "{key} belongs to one host: write it in {}", file.display());
    Ok(())
}

pub fn read_input() -> anyhow::Result<String> {
    let text = io::read_to_string(io::stdin().take(VALUES_BYTES_MAX as u64 + 1))?;
    let text = text.trim_start_matches('\u{feff}').trim();
    ensure!(!text.is_empty(), "standard input is empty: it gives the value of one KEY=-");
    Ok(text.to_owned())
}

async fn apply(file: &Path, mut changes: SharedChanges) -> anyhow::Result<()> {
    let before = shared::cached(file)?;
    let drops_key = changes.get("backup.key").is_some_and(|key| key.as_ref().is_none_or(String::is_empty));
    ensure!(!drops_key, "the backups need backup.key: it can only be replaced");
    keep_former_keys(&before.values(), &mut changes);

    let files = NodeFiles::read(file)?;
    let config = files.preview(&changes)?;
    refuse_useless(&config, &changes)?;
    files.update(&|settings| settings.proposed.extend(changes.clone()))?;

    let withdraw = || files.update(&|settings| settings.proposed.clone_from(&before.proposed));
    reload(&config, withdraw).await
}

fn refuse_useless(config: &Config, changes: &SharedChanges) -> anyhow::Result<()> {
    ensure!(!config.backup.is_copy, "a copy shares no settings: edit {}", config.path.display());

    let encrypts = changes.contains_key("storage.encrypt") && config.storage.policy.encrypts;
    ensure!(!encrypts || !config.backup.keys.is_empty(), "an encrypted node writes no plain backup: set backup.key");

    let overridden = config.values.overriding(changes).join(", ");
    ensure!(
        overridden.is_empty(),
        "{} or the environment overrides {overridden}: run `agora config share`, and remove those that remain",
        config.path.display()
    );

    for weak in weak_settings(&config.values) {
        let is_changed = weak.key.is_some_and(|key| changes.contains_key(&key));
        ensure!(!(is_changed && config.operation.is_production), "in production, {}", weak.message);
    }

    let has_bucket = matches!(config.backup.place, BackupPlace::Bucket(_));
    let affects_bucket = has_bucket && changes.keys().any(|key| key.starts_with("backup."));
    if affects_bucket && let Some(fault) = store_fault(config) {
        bail!("nothing was changed: {fault}");
    }
    Ok(())
}

/// Calls `withdraw` if the node refuses the change.
async fn reload(config: &Config, withdraw: impl FnOnce() -> anyhow::Result<()>) -> anyhow::Result<()> {
    let port = access::own_port(config)?;
    let text = match reloading::request(port, config.admin_key.reveal()).await {
        Ok(answer) if answer.status == 200 => {
            let reload = typed(&answer.body)?;
            format!("saved\n{}", reloading::outcome_text(&reload))
        }
        Ok(answer) => {
            withdraw()?;
            bail!("node {} has refused the change: {}", config.node_id, answer.complaint());
        }
        Err(error) => format!(
            "saved on this host; node {} applies and shares it at its next start or reload\n  {error:#}\n",
            config.node_id
        ),
    };
    print(&text).map(drop)
}
