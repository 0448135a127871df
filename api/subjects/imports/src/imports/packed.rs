//! The file of an import, compressed while it arrives. Tables shrink to a fraction, so that several
//! of them fit into memory, and into the log.

use std::{
    io::{self, Read, Write},
    panic::resume_unwind,
    thread,
    time::Duration,
};

use agora_api_base::{
    endpoint::Call,
    response::problem::{ApiResult, Code, FieldError, Problem},
    slots::{SlotPermit, WorkSlots},
    state::ApiState,
};
use agora_domain::ErrorText;
use agora_files::{FileError, ImportAnswers, ReadFile};
use axum::body::Body;
use flate2::{Compression, read::DeflateDecoder, write::DeflateEncoder};
use futures_util::{StreamExt, stream::BoxStream};

/// Maximum size of a file, in bytes. That of workbooks is smaller, see [`agora_files`].
const FILE_BYTES_MAX: u64 = 256 * 1024 * 1024;
/// Maximum size of a compressed file, in bytes.
const PACKED_BYTES_MAX: usize = 64 * 1024 * 1024;
/// Maximum time for receiving a file. That is enough for the largest one at 4 Mbit/s.
const FILE_TIMEOUT: Duration = Duration::from_secs(600);

/// Files that are in memory at the same time because of requests.
const FILES: WorkSlots = WorkSlots::new(4);
/// Files that are read at the same time. Each needs processor time, and memory for its contents.
const READERS: WorkSlots = WorkSlots::new(2);

pub struct PackedFile {
    bytes: Vec<u8>,
    /// Size of the file before it was compressed, in bytes.
    pub size: u64,
    pub hash: blake3::Hash,
}

/// Returns a permit for a request with a file.
///
/// # Errors
/// 503 when there are too many.
pub fn permit(api: &ApiState) -> ApiResult<SlotPermit> {
    FILES.try_take(api).ok_or_else(|| {
        let detail = "too many files are being read: repeat the request";
        Problem::new(Code::Overloaded, detail).after(Duration::from_secs(2))
    })
}

/// Receives the file of a request.
///
/// # Errors
/// 413 for a file that is too large, 408 when it does not arrive in time, 400 when the connection
/// breaks.
pub async fn receive(call: &mut Call) -> ApiResult<PackedFile> {
    let frames = chunks(call.stream()?);
    let late = |_| {
        let seconds = FILE_TIMEOUT.as_secs();
        Problem::new(Code::RequestTimeout, format!("the file did not arrive within {seconds} s: repeat the request"))
    };
    tokio::time::timeout(FILE_TIMEOUT, pack(frames, FILE_BYTES_MAX, PACKED_BYTES_MAX)).await.map_err(late)?
}

fn chunks(body: Body) -> BoxStream<'static, io::Result<bytes::Bytes>> {
    body.into_data_stream().map(|chunk| chunk.map_err(io::Error::other)).boxed()
}

async fn pack(
    mut chunks: BoxStream<'static, io::Result<bytes::Bytes>>,
    bytes_max: u64,
    packed_bytes_max: usize,
) -> ApiResult<PackedFile> {
    let (mut encoder, mut hasher) = (DeflateEncoder::new(Vec::new(), Compression::fast()), blake3::Hasher::new());
    let mut size = 0;
    while let Some(chunk) = chunks.next().await {
        let chunk = chunk.map_err(|error| {
            let message = ErrorText::new("the file is incomplete: {cause}").with("cause", error);
            Problem::invalid(FieldError::body("", "INVALID_FILE", message))
        })?;
        size += chunk.len() as u64;
        encoder.write_all(&chunk).map_err(Problem::storage)?;
        hasher.update(&chunk);
        if size > bytes_max || encoder.get_ref().len() > packed_bytes_max {
            let (plain, packed) = (bytes_max / 1024 / 1024, packed_bytes_max / 1024 / 1024);
            let detail = format!(
                "the file must have at most {plain} MiB, and {packed} MiB compressed: divide it into several files, \
                 each with the header row"
            );
            return Err(Problem::new(Code::PayloadTooLarge, detail));
        }
    }
    let bytes = encoder.finish().map_err(Problem::storage)?;
    Ok(PackedFile { bytes, size, hash: hasher.finalize() })
}

impl PackedFile {
    /// Returns the file from its compressed bytes. `None` if they are incomplete.
    pub fn from_packed(bytes: Vec<u8>, size: u64) -> Option<Self> {
        let (mut reader, mut hasher) = (DeflateDecoder::new(bytes.as_slice()), blake3::Hasher::new());
        let found = io::copy(&mut reader, &mut hasher).ok()?;
        let hash = hasher.finalize();
        (found == size).then_some(Self { bytes, size, hash })
    }

    pub fn packed(&self) -> &[u8] {
        &self.bytes
    }

    /// Opens the file from its beginning.
    pub fn open(&self) -> Box<dyn Read + '_> {
        Box::new(DeflateDecoder::new(self.bytes.as_slice()))
    }

    /// Reads the contents of the file on a thread of their own, and passes them to `then`. This also
    /// continues if the client closes the connection.
    ///
    /// # Errors
    /// 400 for a file that cannot be imported.
    pub async fn read<T: Send + 'static>(
        self,
        api: &ApiState,
        answers: ImportAnswers,
        then: impl FnOnce(&Self, ReadFile) -> T + Send + 'static,
    ) -> ApiResult<(Self, T)> {
        run_reader(api, move || {
            let file = agora_files::read(&|| Ok(self.open()), &answers)?;
            let result = then(&self, file);
            Ok((self, result))
        })
        .await
    }

    /// Returns the contents of the file. The thread that reads them ends, because the allocator keeps
    /// what other threads free for the thread that has allocated it.
    ///
    /// # Errors
    /// 400 for a file that cannot be imported.
    pub async fn into_contents(self, api: &ApiState, answers: ImportAnswers) -> ApiResult<ReadFile> {
        run_reader(api, move || {
            let reader = thread::Builder::new().spawn(move || agora_files::read(&|| Ok(self.open()), &answers))?;
            reader.join().unwrap_or_else(|panic| resume_unwind(panic))
        })
        .await
    }
}

async fn run_reader<T: Send + 'static>(
    api: &ApiState,
    read: impl FnOnce() -> Result<T, FileError> + Send + 'static,
) -> ApiResult<T> {
    let permit = READERS.take(api).await;
    let read = api.shop.run_blocking(move || {
        let _permit = permit;
        read()
    });
    let read =
        read.await.map_err(|error| Problem::new(Code::Internal, format!("the file could not be read: {error}")))?;
    read.map_err(|error| Problem::invalid(FieldError::body("", "INVALID_FILE", error)))
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use futures_util::stream;

    use super::*;

    async fn packed(chunks: &[&'static str], bytes_max: u64) -> ApiResult<PackedFile> {
        let chunks: Vec<_> = chunks.iter().map(|chunk| Ok(Bytes::from_static(chunk.as_bytes()))).collect();
        pack(stream::iter(chunks).boxed(), bytes_max, PACKED_BYTES_MAX).await
    }

    #[tokio::test]
    async fn a_file_is_the_same_after_it_was_stored() {
        let file = packed(&["SKU,Price\n", "T-1,9.90\n"], 19).await.unwrap();
        let stored = PackedFile::from_packed(file.packed().to_vec(), file.size).unwrap();
        let mut text = String::new();
        stored.open().read_to_string(&mut text).unwrap();
        assert_eq!((text.as_str(), stored.hash), ("SKU,Price\nT-1,9.90\n", file.hash));
        assert!(PackedFile::from_packed(file.packed()[..5].to_vec(), file.size).is_none(), "a part is missing");
    }

    #[tokio::test]
    async fn a_file_that_is_too_large_is_refused_before_it_has_arrived() {
        let error = packed(&["SKU,Price\n", "T-1,9.90\n"], 18).await.map(|_| ()).unwrap_err();
        assert_eq!(error.code, Code::PayloadTooLarge);
    }
}
