//! Makes sure that this node has a picture and its thumbnails.
//!
//! Unless the nodes share an object store, each keeps all pictures. It copies those that it lacks when
//! a client requests them, and otherwise in the background. So a new node and one that was replaced
//! get them all, and every picture survives the loss of any node.

use std::{future::Future, io, time::Duration};

use agora_api_base::{
    response::problem::{ApiResult, Code, Problem},
    state::ApiState,
};
use agora_domain::media::MediaFile;
use agora_media::{library::logged_name, picture::WIDTHS, worker::NotScaled};
use blake3::Hash;
use bytes::Bytes;

use crate::{
    encryption::cipher_for,
    members::{Fetched, NamedPicture, fetch, others},
    state::{library, store_problem},
};

/// Maximum time for which a client waits until a picture was copied or scaled. The work continues,
/// so that a later request finds the result.
const WAIT_TIMEOUT: Duration = Duration::from_secs(15);

/// Returns the size of a picture, and its bytes if it is small. Copies it from another member if
/// this node does not have it.
///
/// # Errors
/// 404 if no member has it, 503 if this cannot be determined or takes too long.
pub async fn picture(api: &ApiState, wanted: NamedPicture) -> ApiResult<(u64, Option<Bytes>)> {
    if let Some(found) = library(api).check(&wanted.hash).await.map_err(store_problem)? {
        return Ok(found);
    }
    let task = api.clone();
    in_background(api, async move {
        let _only = library(&task).lock(&wanted.hash).await;
        copy(&task, &wanted).await
    })
    .await
}

/// Returns a thumbnail, and makes it if necessary.
///
/// # Errors
/// The same as [`picture`].
pub async fn thumbnail(api: &ApiState, wanted: NamedPicture, width: u32) -> ApiResult<Bytes> {
    if let Some(found) = library(api).thumbnail(&wanted.hash, width).await.map_err(store_problem)? {
        return Ok(found);
    }
    let task = api.clone();
    in_background(api, async move { scale(&task, &wanted, width).await }).await
}

/// Runs a task to its end, even if the client does not wait for it.
async fn in_background<T: Send + 'static>(
    api: &ApiState,
    task: impl Future<Output = ApiResult<T>> + Send + 'static,
) -> ApiResult<T> {
    let busy = |why| Problem::new(Code::Overloaded, why).after(Duration::from_secs(2));
    let permit = library(api).waiting.clone().try_acquire_owned();
    let permit = permit.map_err(|_| busy("too many pictures are being copied or scaled: repeat the request"))?;
    let task = tokio::spawn(async move {
        let _permit = permit;
        task.await
    });
    match tokio::time::timeout(WAIT_TIMEOUT, task).await {
        Ok(done) => done.map_err(Problem::storage)?,
        Err(_) => Err(busy("the picture is still being copied or scaled: repeat the request")),
    }
}

/// Copies a picture from another member, unless this node has it by now. The caller holds its lock.
async fn copy(api: &ApiState, wanted: &NamedPicture) -> ApiResult<(u64, Option<Bytes>)> {
    if let Some(found) = library(api).check(&wanted.hash).await.map_err(store_problem)? {
        return Ok(found);
    }
    if library(api).is_shared() {
        let detail = "the object store does not have this picture any more: upload it again";
        return Err(Problem::new(Code::NotFound, detail));
    }
    match fetch(&others(api), wanted).await {
        Fetched::Picture(picture) => {
            let cipher = cipher_for(api, &wanted.hash)?;
            library(api).put(&wanted.hash, picture.clone(), cipher).await.map_err(store_problem)?;
            let size = picture.len();
            Ok((size as u64, (size <= library(api).chunk_bytes()).then_some(picture)))
        }
        Fetched::Lost => Err(Problem::new(Code::NotFound, "no node has this picture any more: upload it again")),
        Fetched::Unreachable => {
            let detail = "this node does not have the picture, and another one does not respond: repeat the request";
            Err(Problem::new(Code::Overloaded, detail).after(Duration::from_secs(2)))
        }
    }
}

/// Makes the thumbnails of a picture, unless that was done by now, and returns one of them.
async fn scale(api: &ApiState, wanted: &NamedPicture, width: u32) -> ApiResult<Bytes> {
    let hash = &wanted.hash;
    let _only = library(api).lock(hash).await;
    if let Some(found) = library(api).thumbnail(hash, width).await.map_err(store_problem)? {
        return Ok(found);
    }
    copy(api, wanted).await?;
    let picture = whole(api, hash).await.map_err(store_problem)?;
    let cipher = cipher_for(api, hash)?;
    let scaled = library(api).scale(hash, picture, cipher).await.map_err(|error| match error {
        // Uploading it has worked, so this is not the client's mistake.
        NotScaled::Refused(why) => {
            Problem::new(Code::Internal, format!("picture {} cannot be scaled: {why}", logged_name(hash)))
        }
        NotScaled::Failed(error) => store_problem(error),
    })?;
    let thumbnail = WIDTHS.iter().zip(scaled.thumbnails).find(|(made, _)| **made == width);
    let (_, thumbnail) = thumbnail.ok_or_else(|| Problem::new(Code::Internal, format!("no thumbnail has {width}")))?;
    Ok(thumbnail.into())
}

/// Returns all bytes of a picture that this node's rows name, or `None` if no member has it.
///
/// # Errors
/// The store has failed, or a member that may have it does not respond.
pub async fn original(api: &ApiState, hash: Hash) -> ApiResult<Option<Bytes>> {
    let file = api.shop.read_local()?.document_by_code::<MediaFile>(&hash.to_hex())?;
    let Some(file) = file else { return Ok(None) };
    match picture(api, NamedPicture { hash, index: file.index }).await {
        Ok((_, Some(bytes))) => Ok(Some(bytes)),
        Ok((_, None)) => whole(api, &hash).await.map(Some).map_err(store_problem),
        Err(problem) if problem.code == Code::NotFound => Ok(None),
        Err(problem) => Err(problem),
    }
}

/// Returns the medium thumbnail of a picture, which has a white background.
///
/// # Errors
/// The picture is unknown or lost, the store has failed, or a member that may have it does not respond.
pub async fn printable(api: &ApiState, name: &str) -> ApiResult<Vec<u8>> {
    let file = api.shop.read_local()?.document_by_code::<MediaFile>(name)?;
    let index = file.ok_or_else(|| Problem::not_found("picture", name.to_owned()))?.index;
    let hash = Hash::from_hex(name).map_err(Problem::storage)?;
    Ok(thumbnail(api, NamedPicture { hash, index }, WIDTHS[1]).await?.to_vec())
}

async fn whole(api: &ApiState, hash: &Hash) -> io::Result<Bytes> {
    let mut picture = Vec::new();
    loop {
        let chunk = library(api).chunk(hash, picture.len() as u64).await?;
        picture.extend_from_slice(&chunk);
        if chunk.len() < library(api).chunk_bytes() {
            return Ok(picture.into());
        }
    }
}

/// Copies and scales a picture, unless this node has it with all its thumbnails.
///
/// # Errors
/// No member has it, or the store has failed.
pub async fn keep(api: &ApiState, wanted: &NamedPicture) -> ApiResult<()> {
    // An operator may have copied a plain photo here.
    let cipher = cipher_for(api, &wanted.hash)?;
    if let Some(cipher) = cipher {
        library(api).encrypt(&wanted.hash, cipher).await.map_err(store_problem)?;
    }

    if library(api).has_all(&wanted.hash).await.map_err(store_problem)? {
        return Ok(());
    }
    let only = library(api).lock(&wanted.hash).await;
    copy(api, wanted).await?;
    drop(only);
    for width in WIDTHS {
        scale(api, wanted, width).await?;
    }
    Ok(())
}
