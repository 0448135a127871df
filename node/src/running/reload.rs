//! The configuration of a running node, and its reload.
//!
//! A file with which the node could not start changes nothing. Of any other, the reloadable keys are
//! applied, and the remaining changes are named until a restart or until they are undone.

use std::{
    path::PathBuf,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use agora_api::{ApiState, ConfigFile, ConfigFinding, ReadKeys, ReloadOutcome, responses::ConfigValue};
use tokio::sync::Notify;

use crate::{
    config::{
        Config,
        values::{EffectiveValues, masked},
    },
    logs,
    operation::keys,
    running::guard::{HostFacts, InspectedFile, weak_settings},
    tls::NodeTls,
};

pub struct RunningConfig {
    path: PathBuf,
    tls: Arc<NodeTls>,
    /// Remembers one SIGHUP that arrives during the start or another reload.
    pub hangup: Notify,
    /// Held during a whole reload, which may wait for a secret's command.
    turn: Mutex<()>,
    state: Mutex<ValuesInForce>,
}

struct ValuesInForce {
    values: EffectiveValues,
    stop_delay_ms: u64,
    last: ReloadOutcome,
}

impl RunningConfig {
    pub fn new(config: &Config, tls: Arc<NodeTls>) -> Arc<Self> {
        let mut values = config.values.clone();
        values.show_derived("http.connections_max", &config.http.connections_max);
        let state =
            ValuesInForce { values, stop_delay_ms: config.operation.stop_delay_ms, last: ReloadOutcome::default() };
        Arc::new(Self {
            path: config.path.clone(),
            tls,
            hangup: Notify::new(),
            turn: Mutex::new(()),
            state: Mutex::new(state),
        })
    }

    /// Begins to follow SIGHUP and the requests of the API.
    pub fn attach(self: Arc<Self>, api: ApiState) {
        agora_api::attach_config(&api, self.clone());
        tokio::spawn(async move {
            loop {
                self.hangup.notified().await;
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
            Ok(keys::configured(&config))
        })
    }

    pub fn stop_delay(&self) -> Duration {
        Duration::from_millis(self.state().stop_delay_ms)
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
        let message = "buyers cannot connect, because no certificate has been issued yet: see Cluster → Certificate \
                       in the console, or GET /api/v2/cluster/certificate";
        let of_acme = lacks_certificate.then(|| ConfigFinding::new("acme", message));
        weak_settings(&values).into_iter().chain(of_host).chain(of_acme).collect()
    }

    fn last_reload(&self) -> ReloadOutcome {
        self.state().last.clone()
    }

    fn reload(&self, api: &ApiState) -> ReloadOutcome {
        let _turn = self.turn.lock().unwrap_or_else(PoisonError::into_inner);
        match InspectedFile::read(&self.path).admit() {
            Ok((config, ..)) => {
                api.limits.reconfigure(config.limits.clone());
                agora_api::set_cdn(api, config.operation.cdn.as_deref());
                // Logs the outcome before a new level can hide it.
                self.state().adopt(&config);
                logs::reload(&config);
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

impl ValuesInForce {
    fn adopt(&mut self, config: &Config) {
        let mut outcome = ReloadOutcome { warnings: config.warnings.clone(), ..ReloadOutcome::default() };
        for (old, new) in self.values.0.iter_mut().zip(&config.values.0) {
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
        (self.stop_delay_ms, self.last) = (config.operation.stop_delay_ms, outcome);
    }
}
