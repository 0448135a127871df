//! The endpoints of the keyring. No request and no response contains a key, and every step can be repeated.

use std::time::Duration;

use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint, JsonBody, NoBody},
    kinds::{KeyStage, SecretCipher},
    response::{
        problem::{ApiResult, Code, Problem},
        typed::Json,
    },
};
use agora_domain::{AUDIT_LEVEL, form, people::Permission, time::Timestamp};
use http::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use super::{
    history::SecretSweep,
    members::{NodeKeys, StoredSecrets},
    steps::KeyChange,
};
use crate::{
    backups::backups_in_force,
    shared_settings::{self, SharedChanges},
    wire::variant_name,
};

pub fn endpoints() -> Vec<Endpoint> {
    let steps = [
        Endpoint::act(Method::POST, "/api/v2/cluster/keys/reload", "reloadKeys", reload)
            .about("Makes every member read the keys of its configuration again, as all other steps do."),
        Endpoint::act(Method::POST, "/api/v2/cluster/keys/install", "installKey", install)
            .about("Adds the key that every member has as `keys.next_peer` to the keyring."),
        Endpoint::act(Method::POST, "/api/v2/cluster/keys/use", "useKey", use_key)
            .about("Replaces the key in use with an installed one, and encrypts all stored secrets again."),
        Endpoint::act(Method::POST, "/api/v2/cluster/keys/retire", "retireKey", retire)
            .about("Limits a replaced key to the sessions and links that exist, or removes an unused key."),
        Endpoint::act(Method::POST, "/api/v2/cluster/keys/cipher", "chooseCipher", choose_cipher)
            .about("Chooses the cipher, and encrypts all stored secrets again."),
        Endpoint::act(Method::POST, "/api/v2/cluster/keys/encrypt", "encryptDisks", encrypt_disks)
            .about("Makes every node encrypt its files, by the shared setting `storage.encrypt`. It cannot be undone."),
    ];
    let read = Endpoint::get("/api/v2/cluster/keys", Access::Admin, "getKeyring", show)
        .needs(Permission::ClusterRead)
        .about("Returns the keyring, the ids of each member's keys, and the next step of a change.");
    let steps = steps.map(|step| step.needs(Permission::ClusterWrite));
    [read].into_iter().chain(steps).collect()
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct KeyToUse {
    /// The beginning of a hash of the key.
    key_id: String,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct KeyToRetire {
    /// The beginning of a hash of the key.
    key_id: String,
    /// Also ends all sessions and guests' links that the key has signed.
    #[serde(default)]
    #[schemars(transform = form::optional)]
    revoke: bool,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct CipherChoice {
    cipher: SecretCipher,
}

/// The keys that admit nodes, encrypt stored secrets and sign tokens. No response contains a key.
#[derive(Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(rename = "Keyring")]
pub struct KeyringView {
    /// Encrypts stored secrets, payees' accounts and buyers' tax numbers.
    #[schemars(with = "SecretCipher")]
    pub cipher: String,
    /// In the order of their installation.
    pub keys: Vec<KeyringKeyView>,
    /// The keys of each member.
    pub nodes: Vec<NodeKeys>,
    /// The leader's latest pass over the stored secrets; `null` until it has made one since the
    /// last change.
    pub secrets: Option<StoredSecrets>,
    /// Whether a retired key may still open secrets in the audit trail, which the leader is
    /// encrypting again.
    pub history_pending: bool,
    /// What an operator must do to continue a change of keys.
    pub next_step: Option<String>,
}

#[derive(Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(rename = "KeyringKey")]
pub struct KeyringKeyView {
    /// The beginning of a hash of the key.
    pub key_id: String,
    /// A `REPLACED` key admits no node. The tokens of a `RETIRED` one are valid only for what is
    /// older, and those of a `REVOKED` one for nothing.
    #[schemars(with = "KeyStage")]
    pub status: String,
    /// When the key got this status.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub since: Option<Timestamp>,
    /// The log index at that time.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub since_index: Option<u64>,
}

async fn show(call: Call) -> ApiResult<Json<KeyringView>> {
    call.require_level(AUDIT_LEVEL)?;
    let now = KeyChange::begin(&call.api, false).await?;

    let mut keys = Vec::from_iter(now.next.keys.iter().map(|key| KeyringKeyView {
        key_id: key.key_id.clone(),
        status: variant_name(key.status),
        since: Some(key.since),
        since_index: Some(key.since_index),
    }));
    if keys.is_empty() {
        let key_id = call.api.config.keyring.keys().in_use().id.clone();
        keys.push(KeyringKeyView { key_id, status: variant_name(KeyStage::InUse), since: None, since_index: None });
    }

    let body = KeyringView {
        cipher: variant_name(now.next.cipher),
        keys,
        history_pending: SecretSweep::unfinished(&call.api)?.is_some(),
        next_step: now.next_step(),
        nodes: now.members.nodes,
        secrets: now.members.secrets,
    };
    Ok(Json::sorted(&body))
}

async fn step(
    mut call: Call,
    decide: &(dyn Fn(&mut KeyChange) -> ApiResult<()> + Sync),
) -> ApiResult<Json<KeyringView>> {
    call.require_level(AUDIT_LEVEL)?;
    let mut change = KeyChange::begin(&call.api, true).await?;
    change.check_members()?;
    decide(&mut change)?;
    let Some(command) = change.command() else { return show(call).await };
    // A key service may have used up the time of the request.
    call.deadline = Instant::now() + Duration::from_millis(call.api.config.request_timeout_ms);
    call.write_once(command).await?;
    show_written(call).await
}

async fn show_written(call: Call) -> ApiResult<Json<KeyringView>> {
    show(call).await.map_err(Problem::after_write)
}

async fn reload(call: Call, _: NoBody) -> ApiResult<Json<KeyringView>> {
    step(call, &|_| Ok(())).await
}

async fn install(call: Call, _: NoBody) -> ApiResult<Json<KeyringView>> {
    step(call, &|change| change.install().map(drop)).await
}

async fn use_key(call: Call, JsonBody(given): JsonBody<KeyToUse>) -> ApiResult<Json<KeyringView>> {
    step(call, &|change| change.use_key(&given.key_id)).await
}

async fn retire(call: Call, JsonBody(given): JsonBody<KeyToRetire>) -> ApiResult<Json<KeyringView>> {
    step(call, &|change| change.retire(&given.key_id, given.revoke)).await
}

async fn encrypt_disks(call: Call, _: NoBody) -> ApiResult<Json<KeyringView>> {
    if backups_in_force(&call.api).keys.is_empty() {
        let advice = "backups would be plain: first set backup.key to a result of `agora keys generate`";
        return Err(Problem::new(Code::KeyChangeBlocked, advice.to_owned()));
    }

    let changes = SharedChanges::from([("storage.encrypt".to_owned(), Some("true".to_owned()))]);
    shared_settings::change(&call, &changes).await?;
    show_written(call).await
}

async fn choose_cipher(call: Call, JsonBody(given): JsonBody<CipherChoice>) -> ApiResult<Json<KeyringView>> {
    step(call, &|change| {
        change.next.cipher = given.cipher;
        Ok(())
    })
    .await
}
