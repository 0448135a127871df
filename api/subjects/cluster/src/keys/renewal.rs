//! The leader's pass over the encrypted fields of all kinds. It encrypts those again that have another
//! key or cipher, and counts those that no key opens.

use std::time::Duration;

use agora_api_base::{
    documents::own_writes::{accepted, write_once},
    kinds::KeyStage,
    response::problem::{ApiResult, Code},
    state::ApiState,
    vault::KeyVault,
};
use agora_domain::{
    AUDIT_LEVEL, Command, Document,
    document::{DocumentOperation, DocumentRequest, DocumentRules, all_kinds},
};
use tokio::time::{Instant, sleep, timeout};

use super::{
    fields::renewed_body,
    history::SecretSweep,
    members::{KeyBoard, StoredSecrets},
    steps::KeyChange,
};

/// Number of documents that are read between two pauses.
const PAGE_DOCUMENTS: usize = 100;
const PAGE_PAUSE: Duration = Duration::from_millis(10);
/// Maximum number of documents in one transaction.
const BATCH_MAX: usize = 10;
/// Maximum number of documents with unreadable secrets that are named.
const NAMED_MAX: usize = 20;
/// Pause after a pass that has found work. The next one proves that none is left.
const REPEAT_PAUSE: Duration = Duration::from_millis(200);
/// Pause while there are unreadable secrets, which somebody may be entering again.
const UNREADABLE_PAUSE: Duration = Duration::from_secs(600);
const IDLE_PAUSE: Duration = Duration::from_secs(24 * 3_600);

pub async fn run(api: &ApiState) -> ApiResult<()> {
    let (board, mut reported) = (api.part::<KeyBoard>(), 0);
    loop {
        api.config.keyring.follow(&api.shop.read_local()?)?;
        adopt_own_key(api).await?;
        let keys = api.config.keyring.keys();
        let (secrets, failure) = pass(api, keys.version() > 0 && keys.missing().is_none()).await?;
        if std::mem::replace(&mut reported, secrets.unreadable) < secrets.unreadable {
            tracing::error!(
                event = "secrets_unreadable",
                count = secrets.unreadable,
                resources = ?secrets.unreadable_in,
                "no key opens some stored secrets: configure their key, or enter them again"
            );
        }
        let pause = match (secrets.pending, secrets.unreadable) {
            (0, 0) => IDLE_PAUSE,
            (0, _) => UNREADABLE_PAUSE,
            _ => REPEAT_PAUSE,
        };
        // A retirement during the pass needs another pass first.
        let sweep = SecretSweep::unfinished(api)?.filter(|_| {
            secrets.pending == 0 && keys.missing().is_none() && api.config.keyring.keys().version() == keys.version()
        });
        board.record(keys.version(), secrets);
        failure?;
        if let Some(sweep) = sweep {
            // The next change of keys must not wait for a long history.
            tokio::select! {
                biased;
                () = board.changed.notified() => continue,
                result = sweep.finish(api) => result?,
            }
        }
        let _ = timeout(pause, board.changed.notified()).await;
    }
}

/// Changes from a key that a restore has brought to that of the configuration, which alone a node
/// that joins later has.
async fn adopt_own_key(api: &ApiState) -> ApiResult<()> {
    let keys = api.config.keyring.keys();
    let configured = keys.configured_ids();
    if configured.contains(&keys.in_use().id)
        || configured.iter().all(|id| keys.state().status_of(id) > Some(KeyStage::InUse))
    {
        return Ok(());
    }
    while api.shop.cluster().journal().feature_level() < AUDIT_LEVEL {
        sleep(REPEAT_PAUSE).await;
    }
    let mut change = KeyChange::begin(api, false).await?;
    // A member that is down needs the key of the configuration anyway, to be admitted.
    change.members.nodes.retain(|node| node.key_in_use.is_some());
    let key_id = change.install()?;
    change.use_key(&key_id)?;
    if let Some(command) = change.command() {
        submit(api, command).await?;
        tracing::info!(key_id, "the restored shop now uses the key of its configuration");
    }
    Ok(())
}

/// Also returns the first write that failed, which must not keep later documents from theirs.
async fn pass(api: &ApiState, may_write: bool) -> ApiResult<(StoredSecrets, ApiResult<()>)> {
    let mut failure: ApiResult<()> = Ok(());
    let (vault, mut secrets) = (KeyVault::new(&api.config.keyring), StoredSecrets::default());
    for rules in all_kinds().filter(|rules| !rules.encrypted.is_empty()) {
        let mut after = None;
        loop {
            let page = api.shop.read_local()?.page_of_kind(&rules.kind, after, PAGE_DOCUMENTS)?;
            let mut requests = Vec::new();
            for document in &page.items {
                requests.extend(renewed(&vault, rules, document, &mut secrets)?.filter(|_| may_write));
            }
            for batch in requests.chunks(BATCH_MAX) {
                match submit(api, Command::Documents(batch.to_vec())).await {
                    // Somebody else was faster. The next pass reads the documents again.
                    Err(problem) if problem.code == Code::VersionMismatch => {}
                    result => failure = failure.and(result),
                }
            }
            if !page.more {
                break;
            }
            after = page.items.last().map(|document| document.id);
            sleep(PAGE_PAUSE).await;
        }
    }
    Ok((StoredSecrets { pending: if may_write { secrets.pending } else { 0 }, ..secrets }, failure))
}

/// Counts the secrets of a document. Returns its next version if one of them must be encrypted again.
fn renewed(
    vault: &KeyVault,
    rules: &DocumentRules,
    document: &Document,
    secrets: &mut StoredSecrets,
) -> ApiResult<Option<DocumentRequest>> {
    let unreadable = secrets.unreadable;
    let body = renewed_body(vault, rules, &document.body, secrets)?;
    if secrets.unreadable > unreadable && secrets.unreadable_in.len() < NAMED_MAX {
        secrets.unreadable_in.push(rules.id_text(document.id));
    }
    let put = |body| DocumentRequest::of_kind(document.kind, Some(document.id), DocumentOperation::Put(body));
    Ok(body.map(|body| put(body).if_version(document.version)))
}

async fn submit(api: &ApiState, command: Command) -> ApiResult<()> {
    let deadline = Instant::now() + Duration::from_millis(api.config.request_timeout_ms);
    accepted(api.shop.submit(write_once(api, command), deadline).await?).map(drop)
}
