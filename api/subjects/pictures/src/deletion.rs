//! Removes the bytes of deleted pictures.
//!
//! No document can begin to name a file that `is_deleting`, and it cannot be uploaded. So the leader
//! checks once more that nothing names it, and then empties its own store or the shared one. The file
//! remains with `deleted_at`, from which the other nodes learn it, however long they were down.

use std::time::Duration;

use agora_actors::{Consistency, JobResult};
use agora_api_base::{
    access::identity::read,
    response::problem::{ApiResult, Problem},
    state::ApiState,
};
use agora_domain::{
    Uid,
    media::MediaFile,
    people::{Actor, Requester},
    time::Timestamp,
};
use agora_media::library::logged_name;
use blake3::Hash;

use crate::{
    state::{library, store_problem},
    unused::{is_used, replace, used_pictures},
};

/// Interval at which the leader searches for deletions.
const INTERVAL: Duration = Duration::from_millis(500);
/// Maximum number of files for which the leader reads all documents and orders once.
const FILES_PER_SCAN: usize = 5_000;

pub async fn complete_deletions(api: ApiState) -> JobResult {
    loop {
        api.shop.cluster().pause(INTERVAL).await;
        complete_some(&api).await.map_err(|problem| problem.detail.to_string())?;
    }
}

async fn complete_some(api: &ApiState) -> ApiResult<()> {
    let mut documents = Vec::new();
    {
        let view = api.shop.read_local()?;
        for id in view.document_ids::<MediaFile>(MediaFile::DELETING, None, false).take(FILES_PER_SCAN) {
            documents.extend(view.document(id?)?);
        }
    }
    if documents.is_empty() {
        return Ok(());
    }
    let used = used_pictures(api).await?;
    for document in documents {
        // A new leader may have read an old version, and the picture may be uploaded again by now.
        let latest = api.shop.read_local()?.document::<MediaFile>(document.id.into())?;
        if latest.is_none_or(|latest| latest.version != document.version) {
            continue;
        }
        let file: MediaFile = document.read()?;
        let is_deleted = !is_used(&used, &file) && remove_if_allowed(api, &file).await?;
        let deleted_at = is_deleted.then(|| Timestamp::clamped(api.shop.now_ms()));
        let file = MediaFile { is_deleting: false, deleted_at, ..file };
        replace(api, Requester::of(Actor::Timer), &document, &file).await?;
    }
    Ok(())
}

/// Returns false if the store removes nothing, for example without the permission. The picture is
/// then kept, because thumbnails are rebuilt.
async fn remove_if_allowed(api: &ApiState, file: &MediaFile) -> ApiResult<bool> {
    let hash = Hash::from_hex(&file.hash).map_err(Problem::storage)?;
    let _only = library(api).lock(&hash).await;
    if let Err(error) = library(api).remove_thumbnails(&hash).await {
        tracing::warn!(picture = %logged_name(&hash), %error, "a picture cannot be deleted; keeping it");
        return Ok(false);
    }
    library(api).remove(&hash).await.map_err(store_problem)?;
    Ok(true)
}

/// Removes this node's copies of the pictures that were deleted from the time `from_ms` on. Returns the
/// time from which to continue.
pub async fn remove_copies(api: &ApiState, mut from_ms: i64) -> ApiResult<i64> {
    let (from, to) = (MediaFile::deleted_at(from_ms), MediaFile::deleted_at(i64::MAX));
    let ids = api.shop.read_local()?.document_ids_between::<MediaFile>(from, to).collect::<Result<Vec<Uid>, _>>()?;
    for id in ids {
        let file = api.shop.read_local()?.content::<MediaFile>(id)?;
        let Some(MediaFile { hash, deleted_at: Some(deleted_at), .. }) = file else { continue };
        let hash = Hash::from_hex(&hash).map_err(Problem::storage)?;
        if library(api).has_any(&hash).await.map_err(store_problem)? {
            let _only = library(api).lock(&hash).await;
            // A node that lags may not know that the picture was uploaded again.
            let latest = read(api, Consistency::Linearizable, None).await?.content::<MediaFile>(id)?;
            if latest.is_some_and(|file| file.deleted_at.is_some()) {
                library(api).remove_thumbnails(&hash).await.map_err(store_problem)?;
                library(api).remove(&hash).await.map_err(store_problem)?;
            }
        }
        from_ms = deleted_at.ms() + 1;
    }
    Ok(from_ms)
}
