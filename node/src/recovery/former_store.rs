//! Leaves a notice in a store that the node no longer uses, so that an outdated recovery file is refused.
//!
//! The store can also change across a restart, so the node keeps the way to the last one, encrypted.

use std::{fs, sync::atomic::Ordering, time::Duration};

use agora_api::{ApiState, KeyVault, NodeRecovery, RecoveryFile};
use agora_backup::StoreDeparture;
use agora_connectors::ProviderKeys;
use anyhow::Context;
use tokio::{task::spawn_blocking, time::sleep};

use super::file::open_store;
use crate::config::{Config, private_file, recovery, values::ValueSource};

/// The file in the data directory.
const LAST_STORE: &str = "last-store";
/// Maximum number of attempts to reach the former store, which may be lost, and their interval.
const ATTEMPTS_MAX: u32 = 10;
const ATTEMPT_INTERVAL: Duration = Duration::from_secs(30);

/// Gives the API the recovery file of a configuration that has come into force.
pub fn publish(api: &ApiState, config: &Config) {
    let file = recovery::file_of(config);
    let is_own = |key: &String| {
        config.values.source(key) != ValueSource::Shared && !["backup.key", "storage.encrypt"].contains(&key.as_str())
    };
    let has_own_way = file.as_ref().is_some_and(|file| file.0.keys().any(is_own));

    let node = api.part::<NodeRecovery>();
    node.has_own_way.store(has_own_way, Ordering::Relaxed);
    node.file.send_replace(file);
}

pub fn watch(api: &ApiState, config: &Config) {
    publish(api, config);
    // A node that has only lost the settings of its store has not left it.
    if !config.backup.is_copy && config.shared_faults.is_empty() {
        tokio::spawn(follow(api.clone()));
    }
}

async fn follow(api: ApiState) {
    agora_api::shared_settings::wait_for_level(&api).await;

    let mut files = api.part::<NodeRecovery>().file.subscribe();
    files.mark_changed();
    while files.changed().await.is_ok() {
        for attempt in 1..=ATTEMPTS_MAX {
            let api = api.clone();
            let is_last = attempt == ATTEMPTS_MAX;
            match spawn_blocking(move || change_store(&api, is_last)).await {
                Ok(Err(error)) if is_last => {
                    tracing::warn!(%error, "the former backup store is not marked as left: delete its recovery files");
                }
                Ok(Err(_)) => sleep(ATTEMPT_INTERVAL).await,
                Ok(Ok(())) | Err(_) => break,
            }
        }
    }
}

fn change_store(api: &ApiState, is_last_attempt: bool) -> anyhow::Result<()> {
    let path = api.config.backups.data_dir.join(LAST_STORE);
    let vault = KeyVault::new(&api.config.keyring);
    let stored = fs::read_to_string(&path).unwrap_or_default();
    let current = api.part::<NodeRecovery>().file.borrow().clone();
    let destination = current.as_ref().map_or_else(|| "no store".to_owned(), RecoveryFile::place);

    // Unlike `decrypt`, `renewed` does not count a text of a replaced node as a lost secret.
    let former = vault.renewed(&stored).and_then(|text| vault.decrypt(&text)).map(|values| RecoveryFile(values.0));
    let left = former.filter(|former| former.place() != destination).map_or(Ok(()), |former| {
        let departure = StoreDeparture { time_ms: api.shop.now_ms(), destination };
        anyhow::Ok(open_store(&former)?.record_departure(api.lineage().context("no lineage")?, &departure)?)
    });

    let text = current.map(|file| vault.encrypt(&ProviderKeys(file.0))).unwrap_or_default();
    if text != stored && (left.is_ok() || is_last_attempt) {
        private_file::replace(&path, &text)?;
    }
    left
}
