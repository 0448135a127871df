//! The configuration of a running node, and its reload.
//!
//! A file with which the node could not start changes nothing. Of any other, the reloadable keys are
//! applied, and the remaining changes are named until a restart or until they are undone. A change of
//! the shared settings causes a reload too.

use std::{
    path::PathBuf,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use agora_api::{
    ApiState, BackupConfig, ConfigFile, ConfigFinding, ReadKeys, ReloadOutcome,
    responses::ConfigValue,
    shared_settings::{self, CachedSettings, SettingsHost},
};
use tokio::sync::Notify;

use crate::{
    config::{
        Config, ConfigError,
        shared::{self, NodeFiles, SharedChanges, SharedValues},
        values::{EffectiveValues, ValueSource, masked},
    },
    logs,
    operation::keys,
    running::{
        exposed_keys,
        guard::{HostFacts, InspectedFile, weak_settings},
    },
    tls::NodeTls,
};

pub struct RunningConfig {
    path: PathBuf,
    tls: Arc<NodeTls>,
    /// Remembers one SIGHUP that arrives during the start or another reload.
    pub hangup: Notify,
    /// Remembers a reload after which `http.public` waits for a restart.
    pub public_changed: Notify,
    keys_read: Notify,
    /// Held during a whole reload, which may wait for a secret's command.
    turn: Mutex<()>,
    state: Mutex<ValuesInForce>,
}

struct ValuesInForce {
    values: EffectiveValues,
    stop_delay_ms: u64,
    last: ReloadOutcome,
    latest: LatestValues,
}

/// The last valid configuration, including the values that wait for a restart.
struct LatestValues {
    values: EffectiveValues,
    portable: SharedValues,
    faults: Vec<String>,
}

impl LatestValues {
    fn of(config: &Config) -> Self {
        Self { values: config.values.clone(), portable: shared::portable(config), faults: config.shared_faults.clone() }
    }
}

impl RunningConfig {
    pub fn new(config: &Config, tls: Arc<NodeTls>) -> Arc<Self> {
        let mut values = config.values.clone();
        values.show_derived("http.connections_max", &config.http.connections_max);
        let state = ValuesInForce {
            values,
            stop_delay_ms: config.operation.stop_delay_ms,
            last: ReloadOutcome::default(),
            latest: LatestValues::of(config),
        };
        Arc::new(Self {
            path: config.path.clone(),
            tls,
            hangup: Notify::new(),
            public_changed: Notify::new(),
            keys_read: Notify::new(),
            turn: Mutex::new(()),
            state: Mutex::new(state),
        })
    }

    /// Begins to follow SIGHUP and the requests of the API.
    pub fn attach(self: Arc<Self>, api: ApiState) {
        self.publish_exposed_keys(&api);
        agora_api::attach_config(&api, self.clone());
        shared_settings::attach(&api, self.clone());
        agora_api::invitations::attach(&api, self.clone());
        tokio::spawn(async move {
            loop {
                tokio::select! {
                    () = self.hangup.notified() => {}
                    () = self.keys_read.notified() => {
                        self.publish_exposed_keys(&api);
                        shared_settings::announce_reload(&api);
                        continue;
                    }
                }
                let (running, api) = (self.clone(), api.clone());
                // The outcome is in the log.
                let _ = tokio::task::spawn_blocking(move || running.reload(&api)).await;
            }
        });
    }

    /// Returns the reader for `agora keys reload`.
    pub fn key_reader(self: Arc<Self>) -> ReadKeys {
        Arc::new(move || {
            let config = Config::load(&self.path).map_err(|error| error.to_string())?;
            let weak = weak_settings(&config.values).into_iter().find(|finding| finding.check == "keys");
            if let Some(weak) = weak.filter(|_| config.operation.is_production) {
                return Err(weak.message);
            }
            for (old, new) in self.state().values.0.iter_mut().zip(&config.values.0) {
                if new.key.starts_with("keys.") {
                    old.clone_from(new);
                }
            }

            let bearer_keys = shared::portable(&config).into_iter().filter(|(key, _)| key.starts_with("keys."));
            let portable = &mut self.state().latest.portable;
            portable.retain(|key, _| !key.starts_with("keys."));
            portable.extend(bearer_keys);
            self.keys_read.notify_one();
            Ok(keys::configured(&config))
        })
    }

    pub fn stop_delay(&self) -> Duration {
        Duration::from_millis(self.state().stop_delay_ms)
    }

    /// Unlike a start, a reload can keep the store of backups instead of ignoring its shared values.
    fn read_again(&self) -> Result<Config, ConfigError> {
        let (config, ..) = InspectedFile::read(&self.path).admit()?;
        let shares_store = |values: &EffectiveValues| {
            values.0.iter().any(|one| one.key.starts_with("backup.") && one.source.is_cache())
        };
        let loses_store = shares_store(&self.state().values) && !shares_store(&config.values);
        if loses_store && !config.shared_faults.is_empty() {
            return Err(ConfigError::new(&self.path, config.shared_faults));
        }
        Ok(config)
    }

    fn publish_exposed_keys(&self, api: &ApiState) {
        let values = self.state().values.clone();
        exposed_keys::publish(api, &self.path, &values);
    }

    fn state(&self) -> MutexGuard<'_, ValuesInForce> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl ConfigFile for RunningConfig {
    fn values(&self) -> Vec<ConfigValue> {
        self.state().values.shown()
    }

    fn findings(&self) -> Vec<ConfigFinding> {
        let values = self.state().values.clone();
        let host = HostFacts::read(&self.path, &values, Some(&*self.tls));
        let of_host = host.iter().flat_map(HostFacts::findings);

        let lacks_certificate = !values.revealed("http.public").trim().is_empty() && !self.tls.can_serve_https();
        let message = "buyers cannot connect, because no certificate has been issued yet: see System → Certificate \
                       in the console, or GET /api/v2/cluster/certificate";
        let of_acme = lacks_certificate.then(|| ConfigFinding::new("acme", message));

        let faults = self.state().latest.faults.clone();
        let of_cache = faults.into_iter().map(|fault| ConfigFinding::new(ConfigFinding::SHARED_IGNORED, fault));
        weak_settings(&values).into_iter().chain(of_cache).chain(of_host).chain(of_acme).collect()
    }

    fn last_reload(&self) -> ReloadOutcome {
        self.state().last.clone()
    }

    fn reload(&self, api: &ApiState) -> ReloadOutcome {
        let _turn = self.turn.lock().unwrap_or_else(PoisonError::into_inner);
        match self.read_again() {
            Ok(config) => {
                api.limits.reconfigure(config.limits.clone());
                agora_api::set_cdn(api, config.operation.cdn.as_deref());
                agora_api::set_failover(api, config.operation.has_failover);
                agora_api::set_disk_policy(api, config.storage.policy);
                agora_api::set_backups(api, config.backup.clone());
                crate::recovery::former_store::publish(api, &config);
                // Logs the outcome before a new level can hide it.
                self.state().adopt(&config);
                if self.last_reload().needs_restart.iter().any(|key| key == "http.public") {
                    self.public_changed.notify_one();
                }
                logs::reload(&config);
                self.publish_exposed_keys(api);
                shared_settings::announce_reload(api);
            }
            Err(error) => {
                let problems = Vec::from_iter(error.problems().iter().map(|problem| masked(problem)));
                self.state().last.problems.clone_from(&problems);
                tracing::error!(
                    event = "config_reload_failed",
                    file = %self.path.display(),
                    problems = %problems.join("; "),
                    "the configuration is invalid; keeping the previous one: correct the file before a restart"
                );
            }
        }
        self.last_reload()
    }
}

impl agora_api::invitations::InvitingHost for RunningConfig {
    fn value(&self, key: &str) -> String {
        self.state().values.revealed(key).to_owned()
    }

    fn ca_key(&self) -> Option<String> {
        self.tls.ca_key()
    }
}

impl SettingsHost for RunningConfig {
    fn portable(&self) -> SharedValues {
        self.state().latest.portable.clone()
    }

    fn unshared(&self) -> SharedValues {
        let latest = &self.state().latest;
        let mut values = latest.portable.clone();
        values.retain(|key, _| latest.values.source(key) != ValueSource::Shared);
        values
    }

    fn overriding(&self, changes: &SharedChanges) -> Vec<String> {
        self.state().latest.values.overriding(changes)
    }

    fn cached(&self) -> Result<CachedSettings, String> {
        shared::cached(&self.path).map_err(|error| public_text(&error))
    }

    fn check(&self, changes: &SharedChanges) -> Result<BackupConfig, String> {
        let config = NodeFiles::read(&self.path).and_then(|files| files.preview(changes));
        config.map(|config| config.backup).map_err(|error| public_text(&error))
    }

    fn update(&self, api: &ApiState, change: &dyn Fn(&mut CachedSettings)) -> Result<(), String> {
        let before = self.cached()?;
        NodeFiles::read(&self.path).and_then(|files| files.update(change)).map_err(|error| public_text(&error))?;

        if self.cached()? != before {
            self.reload(api);
        }
        Ok(())
    }
}

fn public_text(error: &anyhow::Error) -> String {
    let problems = error.downcast_ref::<ConfigError>().map(|error| error.problems().join("; "));
    masked(&problems.unwrap_or_else(|| format!("{error:#}")))
}

impl ValuesInForce {
    fn adopt(&mut self, config: &Config) {
        let mut outcome = ReloadOutcome { warnings: config.warnings.clone(), ..ReloadOutcome::default() };
        for (old, new) in self.values.0.iter_mut().zip(&config.values.0) {
            old.overrides_shared = new.overrides_shared;
            if old.revealed == new.revealed {
                old.source = new.source;
            } else if new.reloadable {
                outcome.applied.push(new.key.clone());
                old.clone_from(new);
            } else if new.key.starts_with("keys.") {
                // All nodes must change their keys together.
                outcome.warnings.push(format!("{} has changed: apply it with `agora keys reload`", new.key));
            } else {
                outcome.needs_restart.push(new.key.clone());
            }
        }
        let (applied, keys) = (outcome.applied.join(" "), outcome.needs_restart.join(" "));
        tracing::info!(event = "config_reloaded", %applied, "configuration reloaded");
        if !keys.is_empty() {
            tracing::warn!(event = "config_needs_restart", %keys, "these changes apply only after a restart");
        }
        for warning in &outcome.warnings {
            tracing::warn!("{warning}");
        }
        self.latest = LatestValues::of(config);
        (self.stop_delay_ms, self.last) = (config.operation.stop_delay_ms, outcome);
    }
}
