//! How a new picture gets into the shop: checked, stored, and described by a file.

use std::time::Duration;

use agora_actors::{Consistency, WriteRequest, Written};
use agora_api_base::{
    access::identity::read,
    documents,
    endpoint::{Call, odd_answer, written_document},
    response::problem::{ApiResult, Code, FieldError, Problem, WasApplied},
    slots::WorkSlots,
    state::ApiState,
};
use agora_domain::{
    AUDIT_LEVEL, Answer, Command, Document, ErrorText, KeyRef, OrderId, document::DocumentRequest, media::MediaFile,
    people::Requester,
};
use agora_media::{
    download::download,
    picture::{PICTURE_BYTES_MAX, media_type},
    worker::NotScaled,
};
use bytes::Bytes;
use tokio::time::Instant;

use crate::{
    encryption::photo_cipher,
    members::{NamedPicture, offer, others},
    state::{Pictures, library, store_problem},
    unused::{RENEWAL_MS, replace},
};

/// Downloads in progress at the same time.
const DOWNLOADS: WorkSlots = WorkSlots::new(8);
/// Maximum time for receiving a picture. That is enough for the largest one at 1 Mbit/s.
const UPLOAD_TIMEOUT: Duration = Duration::from_secs(90);
/// Maximum size of a smaller copy, in bytes.
const COPY_BYTES_MAX: usize = 2 * 1_024 * 1_024;

/// The file of a picture, and the entry that answered the request.
pub struct StoredPicture {
    pub document: Document,
    pub index: u64,
    pub is_replayed: bool,
}

/// Receives the picture that is the body of a request.
///
/// # Errors
/// It is too large, or arrives too slowly.
pub async fn receive(call: &mut Call) -> ApiResult<Bytes> {
    let api = call.api.clone();
    call.file(PICTURE_BYTES_MAX, UPLOAD_TIMEOUT, &api.part::<Pictures>().uploads).await.map_err(|problem| match problem
        .code
    {
        Code::PayloadTooLarge => {
            let max = PICTURE_BYTES_MAX / 1_024 / 1_024;
            let detail = format!("the picture must have at most {max} MiB: make it smaller or save it as JPEG");
            Problem::new(Code::PayloadTooLarge, detail)
        }
        _ => problem,
    })
}

/// Returns a picture as the largest thumbnail that is small enough. It has no metadata. Stores nothing.
///
/// # Errors
/// 400 and 415 for a picture that cannot be used.
pub async fn smaller_copy(api: &ApiState, picture: Bytes) -> ApiResult<Bytes> {
    media_type(&picture).map_err(|why| Problem::new(Code::UnsupportedMedia, why))?;
    let thumbnails = library(api).worker.scale(picture).await.map_err(not_scaled)?.thumbnails;
    let too_tall = || Problem::invalid(FieldError::body("", "INVALID_PICTURE", "the picture is too tall: crop it"));
    thumbnails.into_iter().find(|copy| copy.len() <= COPY_BYTES_MAX).map(Bytes::from).ok_or_else(too_tall)
}

fn not_scaled(error: NotScaled) -> Box<Problem> {
    match error {
        NotScaled::Refused(why) => Problem::invalid(FieldError::body("", "INVALID_PICTURE", ErrorText::verbatim(why))),
        NotScaled::Failed(error) => store_problem(error),
    }
}

/// Downloads a picture, and stores it like an upload. The same picture is always the same file. `key`
/// is the idempotency key of the command that creates the file. Its fingerprint should be that of the
/// address, because the server may send another picture the next time.
///
/// # Errors
/// 400 and 415 for a picture that cannot be downloaded or used, with a message for people; 503 and
/// 504 if a later attempt may succeed.
pub async fn store_from_url(
    api: &ApiState,
    url: &str,
    name: String,
    key: KeyRef,
    trace: u128,
    requester: Requester,
) -> ApiResult<StoredPicture> {
    let picture = fetch(api, url).await?;
    store(api, picture, name, None, trace, requester, |_| Ok(key)).await
}

async fn fetch(api: &ApiState, url: &str) -> ApiResult<Bytes> {
    let _permit = DOWNLOADS.try_take(api).ok_or_else(|| {
        let detail = "too many pictures are being downloaded: repeat the request";
        Problem::new(Code::Overloaded, detail).after(Duration::from_secs(2))
    })?;
    let picture = download(&api.config.media.downloads, url).await.map_err(not_downloaded)?;
    if picture.is_empty() {
        return Err(not_downloaded("the server sent an empty file"));
    }
    Ok(picture)
}

fn not_downloaded(why: impl Into<ErrorText>) -> Box<Problem> {
    Problem::invalid(FieldError::body("/url", "NOT_DOWNLOADED", why))
}

/// Stores a picture and describes it with a file, unless it has one. Afterwards, the picture survives
/// the loss of this node. `key` returns the idempotency key of the command that creates the file.
///
/// # Errors
/// 400 and 415 for a picture that cannot be used, 503 if the store does not respond, and all errors
/// of a write.
pub async fn store(
    api: &ApiState,
    picture: Bytes,
    name: String,
    order_id: Option<OrderId>,
    trace: u128,
    requester: Requester,
    key: impl FnOnce(&Command) -> ApiResult<KeyRef>,
) -> ApiResult<StoredPicture> {
    let media_type = media_type(&picture).map_err(|why| Problem::new(Code::UnsupportedMedia, why))?;
    let (hash, bytes) = (blake3::hash(&picture), picture.len() as u64);
    let cipher = order_id.and_then(|_| photo_cipher(api));
    let scaled = library(api).scale(&hash, picture.clone(), cipher).await.map_err(not_scaled)?;
    library(api).put(&hash, picture.clone(), cipher).await.map_err(store_problem)?;
    // Receiving and decoding the picture have time limits of their own.
    let deadline = Instant::now() + Duration::from_millis(api.config.request_timeout_ms);
    let (width, height) = (scaled.width, scaled.height);
    let file = MediaFile {
        hash: hash.to_hex().to_string(),
        name,
        media_type,
        bytes,
        width,
        height,
        order_id,
        is_deleting: false,
        deleted_at: None,
    };
    let command = Command::Document(DocumentRequest::create(&file));
    let request = WriteRequest { key: key(&command)?, trace, command, requester };
    let stored = create(api, request, &file.hash, deadline).await?;
    let stored = renew(api, stored, requester).await?;
    // A deletion may have removed the bytes since they were stored above.
    if stored.document.version > 1 {
        let _only = library(api).lock(&hash).await;
        library(api).put(&hash, picture, cipher).await.map_err(store_problem)?;
    }
    if library(api).is_shared() {
        return Ok(stored);
    }
    // An upload never waits for a standby, which copies the picture by itself.
    let others: Vec<_> = others(api).into_iter().filter(|member| member.votes).collect();
    let picture = NamedPicture { hash, index: stored.document.index };
    let is_copied = tokio::time::timeout_at(deadline, offer(&others, &picture)).await.unwrap_or(false);
    if others.is_empty() || is_copied { Ok(stored) } else { Err(only_here()) }
}

/// Creates the file of a picture, or returns the one that it has already.
async fn create(api: &ApiState, request: WriteRequest, hash: &str, deadline: Instant) -> ApiResult<StoredPicture> {
    let written: Written = api.shop.submit(request, deadline).await?;
    let refused = match &written.answer {
        Answer::Document(document) => {
            let document = Document::clone(document);
            return Ok(StoredPicture { document, index: written.index, is_replayed: written.replayed });
        }
        Answer::Refused(rejection) => Problem::rejected(rejection, written.index, written.trace, written.replayed),
        _ => return Err(odd_answer(&written)),
    };
    let (Code::DuplicateExternalId, Some(index)) = (refused.code, refused.log_index) else { return Err(refused) };
    let view = read(api, Consistency::Local, Some(index)).await?;
    let existing = view.document_by_code::<MediaFile>(hash)?;
    let document = existing.ok_or(refused)?;
    Ok(StoredPicture { document, index, is_replayed: false })
}

/// Records another upload of an old picture, so that it is not deleted while a form has it, and
/// restores a deleted one.
async fn renew(api: &ApiState, stored: StoredPicture, requester: Requester) -> ApiResult<StoredPicture> {
    let file: MediaFile = stored.document.read()?;
    let busy = || {
        let detail = "this picture is being deleted or uploaded at the moment: repeat the request";
        Problem::new(Code::Overloaded, detail).after(Duration::from_secs(2))
    };
    if file.is_deleting {
        return Err(busy());
    }
    let is_old = file.order_id.is_none() && api.shop.now_ms() - stored.document.updated_ms >= RENEWAL_MS;
    let is_upgraded = api.shop.read_local()?.state().feature_level >= AUDIT_LEVEL;
    if stored.is_replayed || !is_upgraded || !(is_old || file.is_removed()) {
        return Ok(stored);
    }
    match replace(api, requester, &stored.document, &MediaFile { deleted_at: None, ..file }).await {
        Ok(written) => Ok(StoredPicture {
            document: written_document(&written)?.clone(),
            index: written.index,
            is_replayed: false,
        }),
        // Another upload has renewed it, unless its deletion has begun.
        Err(problem) if problem.code == Code::VersionMismatch => {
            let view = read(api, Consistency::Linearizable, None).await?;
            let document = documents::find::<MediaFile>(&view, stored.document.id.into())?;
            if document.read::<MediaFile>()?.is_removed() {
                return Err(busy());
            }
            Ok(StoredPicture { document, index: view.index(), is_replayed: false })
        }
        Err(problem) => Err(problem),
    }
}

/// The error for a picture that would be lost with this node.
fn only_here() -> Box<Problem> {
    let detail =
        "the picture is stored on one node only, because no other one has copied it in time: repeat the request";
    let mut problem = Problem::new(Code::OutcomeUnknown, detail).after(Duration::from_secs(1));
    problem.applied = WasApplied::Unknown;
    problem
}
