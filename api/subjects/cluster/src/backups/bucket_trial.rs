//! Tries a bucket before it is saved, and names the field that is to be corrected.

use agora_api_base::{
    config::BackupConfig,
    response::problem::{ApiResult, FieldError, Problem},
    state::ApiState,
};
use agora_backup::{ArchiveError, LiveShop, TrialStep};
use agora_domain::ErrorText;

use super::{
    mover::note_move,
    opened::OpenedStore,
    state::{BackupTask, BackupWorker, blocking, problem},
};

/// Words in the error of a store, with the field and the message for them. The first match applies.
const FAULTS: [(&[&str], &str, &str); 8] = [
    (&["DomainForbidden"], "/addressing", "must be HOST for this store"),
    (&["InvalidAccessKeyId"], "/key_id", "the store does not know this key"),
    (&["SignatureDoesNotMatch"], "/secret", "is not the secret of this key"),
    (&["AuthorizationHeaderMalformed", "Redirect", "redirect"], "/region", "is not the region of the bucket"),
    (
        &["no such bucket", "InvalidBucketName"],
        "/bucket",
        "the store has no such bucket: create it, or correct the name",
    ),
    (&["Content-MD5"], "/bucket", "has a default retention that this store cannot combine with backups"),
    (
        &["UnknownIssuer"],
        "/endpoint",
        "has a certificate of an unknown authority: add that with `agora config set outbound.ca=-`",
    ),
    (&["RequestTimeTooSkewed"], "/endpoint", "has another time than the shop's server: correct the clocks"),
];
const NO_STORE: &str = "does not respond like an S3 store: check the address, which must not name the bucket";
const TAKEN: &str = "has the backups of another shop or cluster: choose another prefix or bucket";

/// Refuses a bucket that fails or is taken. A new one gets a note of the present store, so that no crash
/// after the switch can strand that.
pub async fn try_bucket(api: &ApiState, config: BackupConfig) -> ApiResult<()> {
    blocking(api, BackupTask::Reading, move |node| Ok(try_store(node, &OpenedStore::new(config)))).await?
}

fn try_store(node: &BackupWorker, new: &OpenedStore) -> ApiResult<()> {
    let bucket = new.library.store().map_err(problem)?;
    bucket.try_requests(node.now_ms()).map_err(|(step, error)| refusal(step, &error.to_string()))?;
    if new.is_same_place(&node.store) {
        return Ok(());
    }

    new.archiver.lock().require_usable(bucket, node).map_err(|error| match error {
        ArchiveError::Failed(cause) => refusal(TrialStep::Get, &cause),
        _ => Problem::invalid(FieldError::body("/prefix", "INVALID", TAKEN)),
    })?;

    if node.store.has_key() {
        note_move(node, &node.store, new).map_err(|error| refusal(TrialStep::Put, &error.to_string()))?;
    }
    Ok(())
}

fn refusal(step: TrialStep, cause: &str) -> Box<Problem> {
    let permission = match step {
        TrialStep::Put => "s3:PutObject",
        TrialStep::Get => "s3:GetObject",
        TrialStep::List => "s3:ListBucket",
        TrialStep::Delete => "s3:DeleteObject",
    };
    let is_denied = cause.contains("403 Forbidden") || cause.contains("denies access") && cause.contains("<Error>");
    let known = FAULTS.into_iter().find(|(words, ..)| words.iter().any(|word| cause.contains(word)));
    let (pointer, message) = match known {
        // A bucket that has accepted an object exists, so the listing has gone to another address.
        Some((_, "/bucket", _)) if step == TrialStep::List => ("/endpoint", ErrorText::new(NO_STORE)),
        Some((_, pointer, message)) => (pointer, ErrorText::new(message)),
        None if is_denied => {
            ("/key_id", ErrorText::new("needs {permission} for this bucket").with("permission", permission))
        }
        None => ("/endpoint", ErrorText::new(NO_STORE)),
    };

    let mut problem = Problem::invalid(FieldError::body(pointer, "INVALID", message));
    problem.detail = format!("{}; {cause}", problem.detail).into();
    problem
}
