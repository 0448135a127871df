//! The endpoints of the keyring. No request and no response contains a key, and every step can be repeated.

use std::time::Duration;

use agora_api_base::{
    access::auth::Access,
    endpoint::{Call, Endpoint},
    kinds::{KeyStage, SecretCipher},
    request::body::{Nothing, parse, parse_or_empty},
    response::{
        problem::{ApiResult, Problem, Success, WasApplied},
        reply::Reply,
        schema::{body, boolean, count, list, object, of, one_of, or_null, string, time},
    },
};
use agora_domain::{AUDIT_LEVEL, people::Permission};
use http::Method;
use serde::Deserialize;
use serde_json::{Value, json};
use tokio::time::Instant;

use super::{history::SecretSweep, steps::KeyChange};

pub fn endpoints() -> Vec<Endpoint> {
    let steps = [
        Endpoint::act(Method::POST, "/api/v2/cluster/keys/reload", "reloadKeys", reload)
            .about("Makes every member read the keys of its configuration again, as all other steps do.")
            .may_take("Nothing"),
        Endpoint::act(Method::POST, "/api/v2/cluster/keys/install", "installKey", install)
            .about("Adds the key that every member has as `keys.next_peer` to the keyring.")
            .may_take("Nothing"),
        Endpoint::act(Method::POST, "/api/v2/cluster/keys/use", "useKey", use_key)
            .about("Replaces the key in use with an installed one, and encrypts all stored secrets again.")
            .takes("KeyToUse"),
        Endpoint::act(Method::POST, "/api/v2/cluster/keys/retire", "retireKey", retire)
            .about("Limits a replaced key to the sessions and links that exist, or removes an unused key.")
            .takes("KeyToRetire"),
        Endpoint::act(Method::POST, "/api/v2/cluster/keys/cipher", "chooseCipher", choose_cipher)
            .about("Chooses the cipher, and encrypts all stored secrets again.")
            .takes("CipherChoice"),
    ];
    let read = Endpoint::get("/api/v2/cluster/keys", Access::Admin, "getKeyring", show)
        .needs(Permission::ClusterRead)
        .about("Returns the keyring, the ids of each member's keys, and the next step of a change.");
    let steps = steps.map(|step| step.needs(Permission::ClusterWrite));
    [read].into_iter().chain(steps).map(|endpoint| endpoint.gives("Keyring")).collect()
}

pub fn schemas() -> Value {
    let (cipher, ids) = (|| one_of(&["AES_GCM", "SM4_GCM"]), || json!({"type": "array", "items": string()}));
    json!({
        "Keyring": object([
            ("cipher", cipher()),
            ("keys", list("KeyringKey")),
            ("nodes", list("NodeKeys")),
            ("secrets", or_null(of("StoredSecrets"))),
            ("history_pending", boolean()),
            ("next_step", or_null(string())),
        ]),
        "KeyringKey": object([
            ("key_id", string()),
            ("status", one_of(&["INSTALLED", "IN_USE", "REPLACED", "RETIRED", "REVOKED"])),
            ("since?", time()),
            ("since_index?", count()),
        ]),
        "NodeKeys": object([
            ("node", count()),
            ("key_in_use", or_null(string())),
            ("peer_keys", ids()),
            ("shop_keys", ids()),
            ("admin_keys", ids()),
            ("problem", or_null(string())),
        ]),
        "StoredSecrets": object([
            ("stored", count()),
            ("pending", count()),
            ("unreadable", count()),
            ("unreadable_in", ids()),
        ]),
        "KeyToUse": body([("key_id", string())]),
        "KeyToRetire": body([("key_id", string()), ("revoke?", boolean())]),
        "CipherChoice": body([("cipher", cipher())]),
    })
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct KeyToUse {
    key_id: String,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct KeyToRetire {
    key_id: String,
    #[serde(default)]
    revoke: bool,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct CipherChoice {
    cipher: SecretCipher,
}

async fn show(call: Call) -> ApiResult<Reply> {
    call.require_level(AUDIT_LEVEL)?;
    let now = KeyChange::begin(&call.api, false).await?;
    let only = || json!([{"key_id": call.api.config.keyring.keys().in_use().id, "status": KeyStage::InUse}]);
    let body = json!({
        "cipher": now.next.cipher,
        "keys": if now.next.keys.is_empty() { only() } else { json!(now.next.keys) },
        "nodes": now.members.nodes,
        "secrets": now.members.secrets,
        "history_pending": SecretSweep::unfinished(&call.api)?.is_some(),
        "next_step": now.next_step(),
    });
    Ok(Reply::json(Success::Ok, &body))
}

async fn step(mut call: Call, decide: &(dyn Fn(&mut KeyChange) -> ApiResult<()> + Sync)) -> ApiResult<Reply> {
    call.require_level(AUDIT_LEVEL)?;
    let mut change = KeyChange::begin(&call.api, true).await?;
    change.check_members()?;
    decide(&mut change)?;
    let Some(command) = change.command() else { return show(call).await };
    // A key service may have used up the time of the request.
    call.deadline = Instant::now() + Duration::from_millis(call.api.config.request_timeout_ms);
    call.write_once(command).await?;
    show(call).await.map_err(|problem| Box::new(Problem { applied: WasApplied::Unknown, ..*problem }))
}

async fn reload(mut call: Call) -> ApiResult<Reply> {
    let Nothing {} = parse_or_empty(&call.body().await?)?;
    step(call, &|_| Ok(())).await
}

async fn install(mut call: Call) -> ApiResult<Reply> {
    let Nothing {} = parse_or_empty(&call.body().await?)?;
    step(call, &|change| change.install().map(drop)).await
}

async fn use_key(mut call: Call) -> ApiResult<Reply> {
    let KeyToUse { key_id } = parse(&call.body().await?)?;
    step(call, &|change| change.use_key(&key_id)).await
}

async fn retire(mut call: Call) -> ApiResult<Reply> {
    let KeyToRetire { key_id, revoke } = parse(&call.body().await?)?;
    step(call, &|change| change.retire(&key_id, revoke)).await
}

async fn choose_cipher(mut call: Call) -> ApiResult<Reply> {
    let CipherChoice { cipher } = parse(&call.body().await?)?;
    step(call, &|change| {
        change.next.cipher = cipher;
        Ok(())
    })
    .await
}
