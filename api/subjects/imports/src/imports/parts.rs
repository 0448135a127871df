//! Stores the file of an import, and the list of its problems, in documents.

use std::time::Duration;

use agora_actors::{ReadView, WriteRequest};
use agora_api_base::{
    documents::own_writes::accepted,
    endpoint::disk_guard::disk_full,
    kinds::Import,
    request::fingerprint::truncated,
    response::problem::{ApiResult, Problem},
    state::ApiState,
};
use agora_domain::{
    Command, KeyRef, Uid, catalogue::ImportPart, document::DocumentRequest, id::PrefixedId, people::Requester,
    time::Timestamp,
};
use base64::{Engine, engine::general_purpose::STANDARD_NO_PAD};
use futures_util::{StreamExt, TryStreamExt, stream};
use tokio::time::Instant;

use super::packed::PackedFile;

/// Number of compressed bytes in one document. As text they are a third longer.
const PART_BYTES: usize = 45_000;
/// Parts that are written at the same time.
const WRITES: usize = 4;
/// Number of parts that are read at a time.
const PAGE: usize = 50;
/// Time for which a file is kept, in milliseconds. It is much longer than an import takes, so that one
/// that had to wait for others, or for a majority of the nodes, still finds its file.
pub const FILE_KEPT_MS: i64 = 7 * 24 * 3_600_000;
/// The same for a file with personal data.
pub const RECORDS_KEPT_MS: i64 = 24 * 3_600_000;

/// Returns the hash under which the outcome of one step of an import is stored.
pub fn step_key(owner: Uid, step: &str, numbers: [u64; 2]) -> u128 {
    let mut hasher = blake3::Hasher::new_derive_key("agora-api 2026 steps of imports");
    hasher.update(&owner.0.to_be_bytes()).update(&numbers[0].to_be_bytes()).update(&numbers[1].to_be_bytes());
    truncated(hasher.update(step.as_bytes()))
}

/// Returns the owner of the parts of a file. `key` is the hash of the request's idempotency key.
pub fn file_owner(key: u128, hash: &blake3::Hash) -> u128 {
    let mut hasher = blake3::Hasher::new_derive_key("agora-api 2026 files of imports");
    truncated(hasher.update(&key.to_be_bytes()).update(hash.as_bytes()))
}

/// Returns the request that stores a part for some time.
pub fn new_part(api: &ApiState, owner: Uid, number: u64, data: String, kept_ms: i64) -> DocumentRequest {
    let expires_at = Timestamp::clamped(api.shop.now_ms() + kept_ms);
    DocumentRequest::create(&ImportPart { owner: owner.to_string(), number, data, expires_at })
}

/// Stores a file. If this is repeated with the same owner, nothing is stored twice.
///
/// # Errors
/// All errors of writes.
pub async fn store_file(
    api: &ApiState,
    owner: Uid,
    file: &PackedFile,
    kept_ms: i64,
    trace: u128,
    requester: Requester,
) -> ApiResult<()> {
    let packed = file.packed();
    let parts = (0..packed.len().div_ceil(PART_BYTES)).map(|at| async move {
        let (start, number) = (at * PART_BYTES, at as u64);
        let bytes = &packed[start..packed.len().min(start + PART_BYTES)];
        let command = Command::Document(new_part(api, owner, number, STANDARD_NO_PAD.encode(bytes), kept_ms));
        // The time at which the part expires differs when a request is repeated, so it is not part of
        // the fingerprint. The owner stands for the content.
        let key = KeyRef { hash: step_key(owner, "file", [number, 0]), fingerprint: owner.0 };
        // One file can be larger than the space that the disk guard reserves.
        if api.shop.cluster().is_disk_guarded() && api.shop.read_local()?.outcome(key.hash)?.is_none() {
            return Err(disk_full(api));
        }
        let deadline = Instant::now() + Duration::from_millis(api.config.request_timeout_ms);
        accepted(api.shop.submit(WriteRequest { key, trace, command, requester }, deadline).await?).map(|_| ())
    });
    stream::iter(parts).buffer_unordered(WRITES).try_collect().await
}

/// Returns the ids of all parts of one owner.
pub fn part_ids(view: &ReadView, owner: Uid) -> ApiResult<Vec<Uid>> {
    let ids = view.document_ids::<ImportPart>(ImportPart::of(owner), None, false);
    ids.map(|id| Ok(id?.uid())).collect()
}

/// Reads all parts of one owner, in the order in which they were written.
pub fn parts(view: &ReadView, owner: Uid) -> impl Iterator<Item = ApiResult<(Uid, ImportPart)>> + '_ {
    let (mut after, mut more) = (None, true);
    let pages = std::iter::from_fn(move || {
        if !more {
            return None;
        }
        let page = view.documents::<ImportPart>(ImportPart::of(owner), after, PAGE).map_err(Problem::storage);
        more = page.as_ref().is_ok_and(|page| page.more);
        after = page.as_ref().ok().and_then(|page| page.items.last()).map(|last| last.id);
        Some(page)
    });
    pages.flat_map(|page| {
        let read = |document: agora_domain::Document| Ok((document.id, document.read()?));
        match page {
            Ok(page) => page.items.into_iter().map(read).collect(),
            Err(problem) => vec![Err(problem)],
        }
    })
}

/// Returns the file of an import. `None` if it has expired.
///
/// # Errors
/// 500 when the rows cannot be read.
pub async fn stored_file(api: &ApiState, import: &Import) -> ApiResult<Option<PackedFile>> {
    let (shop, size) = (api.shop.clone(), import.bytes);
    let owner: Uid = import.parts.parse().map_err(Problem::storage)?;
    api.shop.run_blocking(move || file_in(&shop.read_local()?, owner, size)).await.map_err(Problem::storage)?
}

/// Returns the file in the parts of an owner. `None` if any of them is missing.
pub fn file_in(view: &ReadView, owner: Uid, size: u64) -> ApiResult<Option<PackedFile>> {
    let mut stored = parts(view, owner).map(|part| Ok(part?.1)).collect::<ApiResult<Vec<ImportPart>>>()?;
    stored.sort_by_key(|part| part.number);
    stored.dedup_by_key(|part| part.number);
    let mut packed = Vec::with_capacity(stored.len() * PART_BYTES);
    for part in stored {
        STANDARD_NO_PAD.decode_vec(part.data, &mut packed).map_err(Problem::storage)?;
    }
    Ok(PackedFile::from_packed(packed, size))
}
