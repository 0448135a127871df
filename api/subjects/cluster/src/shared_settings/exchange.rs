//! Carries changes from a node to the document, and from the document to its cache.

use std::time::Duration;

use agora_actors::{Consistency, WriteError, WriteRequest};
use agora_api_base::{
    access::identity::read,
    config::BackupConfig,
    documents::own_writes::{accepted, write_once},
    endpoint::Call,
    response::problem::{ApiResult, Code, Problem},
    state::ApiState,
};
use agora_domain::{
    Command,
    document::TERMS_LEVEL,
    people::{Actor, Requester},
};
use tokio::time::Instant;

use super::{
    host::{CachedSettings, SettingsBoard, SharedChanges, in_force, keep_former_keys, on_host, refusal, with_changes},
    overrides::{self, MemberOverride},
    stored::{OpenedSettings, SettledValues, SharedSettings, seal},
};

const WRITE_TIMEOUT: Duration = Duration::from_secs(10);

/// Returns the `[backup]` that the changes would give.
///
/// # Errors
/// 400 if they are invalid, or if a member's file overrides one. 503 during an upgrade.
pub async fn check(api: &ApiState, changes: &SharedChanges) -> ApiResult<BackupConfig> {
    require_level(api)?;
    if let Some(reason) = overrides::joined(&overrides::of_members(api, changes).await) {
        return Err(refusal(reason));
    }
    validate(api, changes.clone()).await
}

/// Commits changes and applies them to this node. The caller decides who may make them.
///
/// # Errors
/// Those of [`check`] and of a write.
pub async fn change(call: &Call, changes: &SharedChanges) -> ApiResult<()> {
    let api = &call.api;
    require_level(api)?;
    synchronize(api).await?;
    check(api, changes).await?;

    let _turn = api.part::<SettingsBoard>().turn.lock().await;
    let (stored, mut settled) = current(api, &cached(api).await?).await?;
    accepted(call.write_once(amend(api, &stored, &mut settled, changes)?).await?)?;
    adopt(api, &stored, &settled, SharedChanges::new()).await
}

/// Returns the changes that commands have left in this node's cache.
pub async fn proposals(api: &ApiState) -> SharedChanges {
    cached(api).await.unwrap_or_default().proposed
}

/// Returns warnings about the nodes that do not get the proposals.
pub async fn commit_proposals(api: &ApiState, proposed: &SharedChanges) -> Vec<String> {
    if proposed.is_empty() {
        return Vec::new();
    }

    match synchronize(api).await {
        Ok(()) => overrides::of_members(api, proposed).await.iter().map(MemberOverride::warning).collect(),
        Err(problem) => vec![unshared_text(proposed, &problem)],
    }
}

/// Makes the cache and the document equal, and keeps a notice while they are not.
pub async fn synchronize(api: &ApiState) -> ApiResult<()> {
    let board = api.part::<SettingsBoard>();
    let _turn = board.turn.lock().await;
    let cache = cached(api).await?;
    let is_unused = cache == CachedSettings::default()
        && OpenedSettings::read(&api.shop.read_local()?, &api.config.keyring)?.content.revision == 0;

    let result = if is_unused { Ok(None) } else { exchange(api, &cache).await };
    *board.notice.lock() = match &result {
        Ok(omission) => omission.clone(),
        Err(problem) if !cache.proposed.is_empty() => Some(unshared_text(&cache.proposed, problem)),
        Err(problem) if problem.code == Code::ValidationFailed => {
            Some(format!("this node keeps its earlier shared settings: {}", problem.detail))
        }
        // The status of the cluster reports a missing majority.
        Err(_) => None,
    };
    result.map(drop)
}

/// Returns a notice about the values that a restore has omitted.
async fn exchange(api: &ApiState, cache: &CachedSettings) -> ApiResult<Option<String>> {
    let (stored, mut settled) = current(api, cache).await?;
    adopt(api, &stored, &settled, SharedChanges::new()).await?;
    if cache.proposed.is_empty() && !settled.is_repair {
        return Ok(omission_text(api, &stored, &settled));
    }

    require_level(api)?;
    validate(api, cache.proposed.clone()).await?;
    // The audit trail omits what a timer does.
    let actor = if cache.proposed.is_empty() { Actor::Timer } else { Actor::Shop };
    submit(api, actor, amend(api, &stored, &mut settled, &cache.proposed)?).await?;
    adopt(api, &stored, &settled, cache.proposed.clone()).await?;
    Ok(None)
}

/// The read is linearizable, so that a node that catches up does not pass through former buckets.
async fn current(api: &ApiState, cache: &CachedSettings) -> ApiResult<(OpenedSettings, SettledValues)> {
    let stored = OpenedSettings::read(&read(api, Consistency::Linearizable, None).await?, &api.config.keyring)?;
    let settled = stored.settle(cache, &lineage(api));
    Ok((stored, settled))
}

/// Adds the changes to `settled`, and returns the command that stores the result.
fn amend(
    api: &ApiState,
    stored: &OpenedSettings,
    settled: &mut SettledValues,
    changes: &SharedChanges,
) -> ApiResult<Command> {
    if api.config.keyring.keys().missing().is_some() {
        return Err(refusal("this node lacks the key in use: see `agora keys list`"));
    }

    let mut changes = changes.clone();
    keep_former_keys(&settled.values, &mut changes);
    if !changes.is_empty() {
        settled.values = with_changes(settled.values.clone(), &changes);
        settled.revision = api.shop.now_ms().max(settled.revision.saturating_add(1));
    }

    let mut unset_ms = stored.content.unset_ms.clone();
    let unset = changes.iter().filter(|(_, value)| value.is_none());
    unset_ms.extend(unset.map(|(key, _)| (key.clone(), settled.revision)));
    Ok(stored.replacement(&SharedSettings {
        changed_keys: changes.keys().cloned().collect(),
        revision: settled.revision,
        unset_ms,
        lineage: lineage(api),
        encrypted_values: seal(&api.config.keyring, &settled.values),
        encrypted_record: stored.content.encrypted_record.clone(),
    }))
}

/// Proposals other than `done` stay, because a command may have made them meanwhile.
async fn adopt(api: &ApiState, stored: &OpenedSettings, settled: &SettledValues, done: SharedChanges) -> ApiResult<()> {
    let revision = settled.revision;
    let values = settled.values.clone();
    let unset_ms = stored.content.unset_ms.clone();
    let change = move |cache: &mut CachedSettings| {
        cache.revision = revision;
        cache.committed.clone_from(&values);

        let is_unset = |key: &str| done.contains_key(key) || unset_ms.get(key) > Some(&cache.inherited_ms);
        cache.inherited.retain(|key, _| !values.contains_key(key) && !is_unset(key));
        cache.proposed.retain(|key, value| done.get(key) != Some(value));
    };

    let own = api.clone();
    on_host(api, move |host| host.update(&own, &change)).await
}

async fn cached(api: &ApiState) -> ApiResult<CachedSettings> {
    on_host(api, |host| host.cached()).await
}

async fn validate(api: &ApiState, changes: SharedChanges) -> ApiResult<BackupConfig> {
    on_host(api, move |host| host.check(&changes)).await
}

pub async fn submit(api: &ApiState, actor: Actor, command: Command) -> ApiResult<()> {
    let request = WriteRequest { requester: Requester::of(actor), ..write_once(api, command) };
    accepted(api.shop.submit(request, Instant::now() + WRITE_TIMEOUT).await?).map(drop)
}

pub fn require_level(api: &ApiState) -> Result<(), WriteError> {
    let current = api.shop.cluster().journal().feature_level();
    if current < TERMS_LEVEL { Err(WriteError::Upgrading { required: TERMS_LEVEL, current }) } else { Ok(()) }
}

fn lineage(api: &ApiState) -> String {
    format!("{:032x}", api.lineage().unwrap_or_default())
}

fn unshared_text(proposed: &SharedChanges, problem: &Problem) -> String {
    let reason: &str = if problem.code == Code::Upgrading { "the upgrade is not finished" } else { &problem.detail };
    let keys: Vec<&str> = proposed.keys().map(String::as_str).collect();
    format!("only this node has the change of {}, and shares it as soon as it can: {reason}", keys.join(", "))
}

fn omission_text(api: &ApiState, stored: &OpenedSettings, settled: &SettledValues) -> Option<String> {
    let own = in_force(api);
    let is_omitted = |key: &&str| !settled.values.contains_key(*key) && !own.contains_key(*key);
    let keys: Vec<&str> = stored.values.iter().flatten().map(|(key, _)| key.as_str()).filter(is_omitted).collect();

    let advice = "give those that this shop needs with `agora config set`";
    (!keys.is_empty()).then(|| format!("the restore has not brought back {}: {advice}", keys.join(", ")))
}
