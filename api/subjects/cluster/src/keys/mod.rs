//! `/cluster/keys`: changes the keys of a running cluster. See [`agora_api_base::keyring`].

mod disk;
mod disk_rewrite;
mod erased_data;
mod fields;
mod guessable_hashes;
mod history;
mod members;
mod renewal;
mod routes;
mod steps;

use agora_api_base::{kinds::KeyStage, prometheus::MetricsPage, state::ApiState};

pub use self::{
    disk::{DiskPolicy, exposed_key_finding, set_disk_policy, set_exposed_keys},
    disk_rewrite::start_disk_rewrites,
    guessable_hashes::guessable_hashes,
    routes::{KeyringView, endpoints},
};

pub fn start(api: &ApiState) {
    members::start(api);
    let own = api.clone();
    api.shop.start_steady_job("stored secrets", move |_| {
        let api = own.clone();
        async move { renewal::run(&api).await.map_err(|problem| problem.detail.to_string()) }
    });
}

/// Makes the leader count the secrets again, because an unreadable one was replaced.
pub fn recount_secrets(api: &ApiState) {
    api.part::<members::KeyBoard>().changed.notify_one();
}

pub fn write_metrics(api: &ApiState, page: &mut MetricsPage) {
    let (keyring, keys) = (&api.config.keyring, api.config.keyring.keys());
    page.head("agora_key_in_use", "gauge", "The key with which this node encrypts and signs.");
    page.sample("agora_key_in_use", &format!("key_id=\"{}\"", keys.in_use().id), 1);
    page.gauge("agora_key_missing", "1 if this node lacks the cluster's key in use.", keys.missing().is_some().into());
    let unfinished =
        [KeyStage::Installed, KeyStage::Replaced].iter().any(|one| keys.state().first_with(*one).is_some());
    let unfinished = unfinished || matches!(history::SecretSweep::unfinished(api), Ok(Some(_)));
    page.gauge("agora_key_change_unfinished", "1 while a change of the peer key is in progress.", unfinished.into());
    page.counter(
        "agora_secret_read_failures_total",
        "Uses of a stored secret that no key opens.",
        keyring.failed_reads(),
    );
    let has_failed = api.part::<disk::DiskBoard>().work.lock().problem.is_some();
    page.gauge("agora_disk_rewrite_failed", "1 while this node cannot rewrite its files.", has_failed.into());
    if let Some(secrets) = members::own_secrets(api).filter(|_| api.leader() == Some(api.node)) {
        page.gauge("agora_secrets_pending", "Stored secrets that must be encrypted again.", secrets.pending);
        page.gauge("agora_secrets_unreadable", "Stored secrets that no key opens.", secrets.unreadable);
    }
}
