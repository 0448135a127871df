//! Every node follows the document, and the leader records its own values. Both sleep between changes.

use std::{sync::Arc, time::Duration};

use agora_actors::JobResult;
use agora_api_base::{response::problem::ApiResult, state::ApiState};
use agora_domain::{Backoff, document::DocumentBody, people::Actor};
use tokio::time::{sleep, timeout};

use super::{
    exchange::{require_level, submit, synchronize},
    host::{SettingsBoard, SettingsHost, on_host, watch},
    overrides,
    stored::{OpenedSettings, SharedSettings, seal},
};
use crate::keys::recount_secrets;

const PAUSE: Backoff<Duration> = Backoff { first: Duration::from_millis(100), max: Duration::from_secs(2) };

/// Does nothing in a copy, which must take neither the stores nor the domain of the live shop.
pub fn attach(api: &ApiState, host: Arc<dyn SettingsHost>) {
    if api.config.backups.is_copy {
        return;
    }

    api.part::<SettingsBoard>().host.get_or_init(|| host.clone());
    overrides::serve(api, host);

    let own = api.clone();
    api.shop.start_node_job("shared settings", move || follow(own.clone()));
    let own = api.clone();
    api.shop.start_steady_job("record of the configuration", move |_| keep_record(own.clone()));
}

async fn follow(api: ApiState) -> JobResult {
    let mut changes = api.shop.watch_document(SharedSettings::KIND.only_id());
    let mut reloads = watch(&api);
    let mut pause = PAUSE.first;
    loop {
        let has_failed = synchronize(&api).await.is_err();
        pause = if has_failed { PAUSE.after(Some(pause)) } else { PAUSE.first };

        tokio::select! {
            () = changes.changed() => {}
            _ = reloads.changed() => {}
            () = sleep(pause), if has_failed => {}
        }
    }
}

/// Returns when this node belongs to a cluster whose feature level has shared settings.
pub async fn wait_for_level(api: &ApiState) {
    let mut status = api.shop.cluster().status_watch();
    while require_level(api).is_err() || api.lineage().is_none() {
        // The level can follow the status that reports its entry.
        if let Ok(Err(_)) = timeout(PAUSE.max, status.changed()).await {
            sleep(PAUSE.max).await;
        }
    }
}

async fn keep_record(api: ApiState) -> JobResult {
    wait_for_level(&api).await;

    let mut reloads = watch(&api);
    loop {
        record(&api).await.map_err(|problem| problem.detail.to_string())?;
        reloads.changed().await.map_err(|error| error.to_string())?;
    }
}

async fn record(api: &ApiState) -> ApiResult<()> {
    let _turn = api.part::<SettingsBoard>().turn.lock().await;
    let own = on_host(api, |host| Ok(host.unshared())).await?;

    let keyring = &api.config.keyring;
    let stored = OpenedSettings::read(&api.shop.read_local()?, keyring)?;
    if stored.record.as_ref() == Some(&own) || keyring.keys().missing().is_some() {
        return Ok(());
    }

    let content = SharedSettings { encrypted_record: seal(keyring, &own), ..stored.content.clone() };
    submit(api, Actor::Timer, stored.replacement(&content)).await?;
    if stored.record.is_none() {
        recount_secrets(api);
    }
    Ok(())
}
