//! Finds the pictures that nothing shows, and begins their deletion. `jobs` completes it.

use std::{cmp::Reverse, collections::HashSet, time::Duration};

use agora_actors::{Consistency, ReadView, StoredEntity, WriteRequest, Written};
use agora_api_base::{
    access::{auth::Access, identity::read},
    documents::{
        self, DocumentView,
        own_writes::{accepted, write_once},
    },
    endpoint::{Call, Endpoint, NoBody},
    kinds::Import,
    response::{
        problem::{ApiResult, Code, Problem},
        typed::Json,
    },
    state::ApiState,
};
use agora_domain::{
    AUDIT_LEVEL, Command, Document,
    document::{DocumentBody, DocumentId, DocumentRequest, ListKey},
    media::{MediaFile, PictureHash, pictures_in},
    order::Part,
    people::{Permission, Requester},
    time::DAY_MS,
};
use futures_util::future::join_all;
use http::Method;
use schemars::JsonSchema;
use serde::Serialize;
use tokio::time::Instant;

use crate::state::Pictures;

/// Age from which another upload of a picture is recorded as a change of its file.
pub const RENEWAL_MS: i64 = DAY_MS / 24;
/// Maximum number of pictures that one request deletes.
const DELETED_MAX: usize = 5_000;
/// Number of files that are changed at the same time.
const WRITES_AT_ONCE: usize = 32;

type StoredFile = (Document, MediaFile);

pub fn endpoints() -> Vec<Endpoint> {
    let deleting = |endpoint: Endpoint| {
        let endpoint = endpoint.needs(Permission::CatalogWrite).requires(Access::Shop);
        endpoint.may_fail_with(&[Code::InUse, Code::NotFound])
    };
    vec![
        Endpoint::get("/api/v2/files/unused", Access::Shop, "listUnusedFiles", list_unused)
            .needs(Permission::CatalogRead)
            .about("Counts the pictures that nothing shows and that are older than a day, and lists the largest.")
            .reads(&["limit"]),
        deleting(Endpoint::act(Method::POST, "/api/v2/files/delete-unused", "deleteUnusedFiles", delete_all))
            .about("Deletes up to 5,000 unused pictures from all nodes, or from the object store."),
        deleting(Endpoint::act(Method::DELETE, "/api/v2/files/{file_id}", "deleteFile", delete_one))
            .about("Deletes a picture, also a recent one, unless something shows it."),
    ]
}

#[derive(Serialize, JsonSchema)]
struct UnusedFiles {
    data: Vec<DocumentView<MediaFile>>,
    /// The newest unused pictures of the last day. They are not counted, and can only be deleted
    /// one by one.
    recent: Vec<DocumentView<MediaFile>>,
    /// The number of all unused pictures that are older than a day. `data` has the largest.
    files: usize,
    /// Their size, without their thumbnails.
    bytes: u64,
}

#[derive(Serialize, JsonSchema)]
struct DeletedFiles {
    /// The number of pictures whose deletion this request has begun.
    files: u64,
    /// Their size, without their thumbnails.
    bytes: u64,
    /// True if more pictures are unused: repeat the request.
    has_more: bool,
}

/// Returns the pictures that any document or order names. Reads all of them, one request at a time.
pub async fn used_pictures(api: &ApiState) -> ApiResult<HashSet<PictureHash>> {
    let _turn = api.part::<Pictures>().scans.lock().await;
    let view = read(api, Consistency::Linearizable, None).await?;
    let scan = move || -> ApiResult<HashSet<PictureHash>> {
        let mut used = HashSet::new();
        view.visit_entities(|entity| match entity {
            StoredEntity::Document(document) if document.kind != MediaFile::KIND.number => {
                used.extend(pictures_in(&document.body));
            }
            StoredEntity::Order(order) => {
                for (_, part) in &order.parts {
                    if let Part::Pictures(pictures) = part {
                        used.extend(pictures.iter().flatten().copied());
                    }
                }
            }
            StoredEntity::Document(_) | StoredEntity::Sku(_) | StoredEntity::Account(_) => {}
        })?;
        Ok(used)
    };
    api.shop.run_blocking(scan).await.map_err(Problem::storage)?
}

pub fn is_used(used: &HashSet<PictureHash>, file: &MediaFile) -> bool {
    PictureHash::parse(&file.hash).is_none_or(|hash| used.contains(&hash))
}

/// Writes a file as a new version, unless it has changed since `document` was read.
pub async fn replace(
    api: &ApiState,
    requester: Requester,
    document: &Document,
    file: &MediaFile,
) -> ApiResult<Written> {
    let request = DocumentRequest::put(document.id, file).if_version(document.version);
    let request = WriteRequest { requester, ..write_once(api, Command::Document(request)) };
    let deadline = Instant::now() + Duration::from_millis(api.config.request_timeout_ms);
    accepted(api.shop.submit(request, deadline).await?)
}

/// Buyers' photos belong to their orders.
fn may_be_deleted(file: &MediaFile) -> bool {
    file.order_id.is_none() && !file.is_removed()
}

/// Returns the old ones, the largest first, and the recent ones, the newest first. A form with one of
/// those may still be open.
async fn unused_files(api: &ApiState) -> ApiResult<(Vec<StoredFile>, Vec<StoredFile>)> {
    let used = used_pictures(api).await?;
    let view = api.shop.read_local()?;
    let now_ms = api.shop.now_ms();
    let scan = move || -> ApiResult<(Vec<StoredFile>, Vec<StoredFile>)> {
        let (mut old, mut recent) = (Vec::new(), Vec::new());
        for id in view.document_ids::<MediaFile>(ListKey::ALL, None, false) {
            let stored = with_content(documents::find(&view, id?)?)?;
            if may_be_deleted(&stored.1) && !is_used(&used, &stored.1) {
                if now_ms - stored.0.updated_ms >= DAY_MS + RENEWAL_MS {
                    old.push(stored);
                } else {
                    recent.push(stored);
                }
            }
        }
        old.sort_by_key(|(_, file)| Reverse(file.bytes));
        recent.sort_by_key(|(document, _)| Reverse(document.updated_ms));
        Ok((old, recent))
    };
    api.shop.run_blocking(scan).await.map_err(Problem::storage)?
}

fn with_content(document: Document) -> ApiResult<StoredFile> {
    let file = document.read()?;
    Ok((document, file))
}

async fn list_unused(call: Call) -> ApiResult<Json<UnusedFiles>> {
    let limit = call.query()?.limit()?;
    let index = read(&call.api, Consistency::Linearizable, None).await?.index();
    let (unused, recent) = unused_files(&call.api).await?;
    let (files, bytes) = (unused.len(), unused.iter().map(|(_, file)| file.bytes).sum::<u64>());
    let show = |(document, file): StoredFile| DocumentView::with(file, &document, document.index);
    let data: Vec<_> = unused.into_iter().take(limit).map(show).collect();
    let recent: Vec<_> = recent.into_iter().take(limit).map(show).collect();
    Ok(Json::new(&UnusedFiles { data, recent, files, bytes }).read_at(index, None))
}

/// Returns the latest rows. The file of an import is compressed, so its pictures are unknown.
async fn rows_without_import(call: &Call) -> ApiResult<ReadView> {
    call.require_level(AUDIT_LEVEL)?;
    let view = read(&call.api, Consistency::Linearizable, None).await?;
    if view.document_ids::<Import>(Import::OPEN, None, false).next().is_some() {
        return Err(Problem::new(Code::InUse, "an import is running, which may need pictures: wait for its end"));
    }
    Ok(view)
}

async fn delete_all(call: Call, _: NoBody) -> ApiResult<Json<DeletedFiles>> {
    rows_without_import(&call).await?;
    let (unused, _) = unused_files(&call.api).await?;
    delete(&call, &unused).await
}

async fn delete_one(call: Call, id: DocumentId<MediaFile>) -> ApiResult<Json<DeletedFiles>> {
    let view = rows_without_import(&call).await?;
    let stored = with_content(documents::find(&view, id)?)?;
    drop(view);
    if stored.1.is_removed() {
        return delete(&call, &[]).await;
    }
    if !may_be_deleted(&stored.1) {
        let detail = format!("{id} is a buyer's photo, which stays with its order");
        return Err(Problem::new(Code::InUse, detail));
    }
    if is_used(&used_pictures(&call.api).await?, &stored.1) {
        let detail = format!("{id} is shown by a product, a page, an order or something else: remove it there first");
        return Err(Problem::new(Code::InUse, detail));
    }
    delete(&call, &[stored]).await
}

async fn delete(call: &Call, unused: &[StoredFile]) -> ApiResult<Json<DeletedFiles>> {
    let (mut files, mut bytes) = (0_u64, 0_u64);
    for some in unused[..unused.len().min(DELETED_MAX)].chunks(WRITES_AT_ONCE) {
        let writes: Vec<_> = some.iter().map(|stored| begin_deletion(call, stored)).collect();
        for ((_, file), written) in some.iter().zip(join_all(writes).await) {
            match written {
                Ok(_) => (files, bytes) = (files + 1, bytes + file.bytes),
                // It was uploaded again, or another request has deleted it.
                Err(problem) if problem.code == Code::VersionMismatch => {}
                Err(problem) => return Err(problem),
            }
        }
    }
    Ok(Json::new(&DeletedFiles { files, bytes, has_more: unused.len() > DELETED_MAX }))
}

async fn begin_deletion(call: &Call, (document, file): &StoredFile) -> ApiResult<Written> {
    replace(&call.api, call.requester(), document, &MediaFile { is_deleting: true, ..file.clone() }).await
}
