//! A store in a bucket. It needs only the four plain requests that every S3 server has.

use std::{sync::LazyLock, time::Duration};

use agora_media::s3::{PATH_REFUSALS, S3Addressing, S3Client, S3Settings, root_cause};
use bytes::Bytes;
use futures_util::{FutureExt, TryStreamExt};
use object_store::{Error, ObjectStore, ObjectStoreExt, path::Path};
use serde::{Deserialize, Serialize};
use tokio::runtime::{Builder, Runtime};

use crate::{
    error::{ArchiveError, Result},
    store::{BackupStore, OBJECT_BYTES_MAX, StoredObject},
};

/// Maximum time for a request without a body.
const TIMEOUT: Duration = Duration::from_secs(15);
/// The slowest transfer that still finishes in time, in bytes per second.
const RATE_MIN: u64 = 100_000;
/// Pauses before a part of a backup is sent again, so that a short outage does not discard the others.
const PART_PAUSES_S: [u64; 3] = [1, 4, 15];

/// Transfers have their own thread, so that they delay no request of the shop.
static RUNTIME: LazyLock<std::io::Result<Runtime>> =
    LazyLock::new(|| Builder::new_multi_thread().worker_threads(1).thread_name("agora-bucket").enable_all().build());

/// A bucket that the shop has left, as the note of a move stores it.
#[derive(Clone, Serialize, Deserialize)]
pub struct FormerBucket {
    pub address: String,
    endpoint: Option<String>,
    is_in_host: bool,
    region: String,
    bucket: String,
    prefix: String,
    /// The id and the secret. `None` if a role had access.
    key: Option<(String, String)>,
    is_guarded: bool,
}

impl From<&S3Settings> for FormerBucket {
    fn from(settings: &S3Settings) -> Self {
        let S3Settings { endpoint, region, bucket, prefix, key_id, secret, .. } = settings.clone();
        Self {
            address: BucketStore::address(settings),
            is_in_host: settings.request_endpoint() != endpoint,
            key: settings.role.is_none().then_some((key_id, secret)),
            is_guarded: settings.guard.is_some(),
            endpoint,
            region,
            bucket,
            prefix,
        }
    }
}

impl FormerBucket {
    /// Takes the route from the present bucket, and also the credentials if it has no key.
    pub fn settings(&self, present: &S3Settings) -> S3Settings {
        let Self { endpoint, region, bucket, prefix, key, .. } = self.clone();
        let addressing = if self.is_in_host { S3Addressing::Host } else { S3Addressing::Path };
        let guard = present.guard.filter(|_| self.is_guarded);

        let settings = S3Settings { bucket, endpoint, addressing, region, prefix, guard, ..present.clone() };
        match key {
            Some((key_id, secret)) => S3Settings { key_id, secret, role: None, ..settings },
            None => settings,
        }
    }
}

fn folder_of(settings: &S3Settings) -> String {
    let folders = settings.prefix.split('/').filter(|folder| !folder.is_empty());
    folders.flat_map(|folder| [folder, "/"]).collect()
}

pub struct BucketStore {
    settings: S3Settings,
    client: std::result::Result<S3Client, String>,
    /// Empty, or with a final slash.
    prefix: String,
}

impl BucketStore {
    /// Connects to nothing yet. Settings that cannot work fail each call.
    pub fn new(settings: &S3Settings) -> Self {
        Self { settings: settings.clone(), client: settings.client(), prefix: folder_of(settings) }
    }

    /// Returns the address of the service, also for Amazon.
    pub fn endpoint(settings: &S3Settings) -> String {
        let amazon = || format!("https://s3.{}.amazonaws.com", settings.region);
        settings.endpoint.as_ref().map_or_else(amazon, |url| url.trim_end_matches('/').to_owned())
    }

    /// Identifies the place of the objects, whatever the credentials.
    pub fn address(settings: &S3Settings) -> String {
        format!("{}/{}/{}", Self::endpoint(settings), settings.bucket, folder_of(settings))
    }

    fn locate(&self, name: &str) -> Result<(&S3Client, Path)> {
        let path = Path::parse(format!("{}{name}", self.prefix)).map_err(ArchiveError::failed)?;
        let client = self.client.as_ref().map_err(ArchiveError::failed)?;

        // The request would fetch them too, but its error would blame the store.
        let credentials = call(0, client.plain.credentials().get_credential().map(Ok));
        let cause = match credentials {
            Ok(Some(Ok(_))) => return Ok((client, path)),
            Ok(Some(Err(error))) => root_cause(&error),
            _ => "no response".to_owned(),
        };
        Err(ArchiveError::Failed(format!(
            "there are no credentials for the backup store: check backup.credentials_url and the role ({cause:.300})"
        )))
    }
}

/// Runs a request that transfers `bytes`. `None` means that there is no such object.
fn call<T>(bytes: u64, request: impl Future<Output = object_store::Result<T>>) -> Result<Option<T>> {
    let time = TIMEOUT + Duration::from_secs(bytes / RATE_MIN);
    let runtime = RUNTIME.as_ref().map_err(ArchiveError::failed)?;
    match runtime.block_on(async { tokio::time::timeout(time, request).await }) {
        Ok(Ok(result)) => Ok(Some(result)),
        Ok(Err(error @ Error::NotFound { .. })) if !error.to_string().contains("NoSuchBucket") => Ok(None),
        Ok(Err(error)) => Err(explain(&error)),
        Err(_) => Err(ArchiveError::Failed(format!(
            "the backup store has not answered within {} s: check that it runs, backup.endpoint and the firewall",
            time.as_secs()
        ))),
    }
}

fn explain(error: &Error) -> ArchiveError {
    let cause = root_cause(error);
    let advice = if PATH_REFUSALS.iter().any(|code| cause.contains(code)) {
        "wants the bucket in the host name: set backup.addressing to host"
    } else if cause.contains("NoSuchBucket") {
        "has no such bucket: create it, or correct backup.bucket"
    } else if cause.contains("UnknownIssuer") {
        "has a certificate of an unknown authority: add that to outbound.ca_file"
    } else if cause.contains("Content-MD5") {
        "accepts no SHA-256 checksum for locked objects: use a bucket with versions, but without a default retention"
    } else if cause.contains("403 Forbidden") || cause.contains("401 Unauthorized") {
        "denies access: check backup.key_id and backup.secret or the role, and that they may get, put, list and delete"
    } else {
        "fails: check that it runs, and backup.endpoint and backup.region"
    };
    ArchiveError::Failed(format!("the backup store {advice} ({cause:.300})"))
}

fn no_bucket() -> ArchiveError {
    ArchiveError::failed("the backup store has no such bucket: check backup.bucket and backup.addressing")
}

impl BackupStore for BucketStore {
    fn get(&self, name: &str) -> Result<Option<Vec<u8>>> {
        let (client, path) = self.locate(name)?;
        let Some(found) = call(0, client.plain.get(&path))? else { return Ok(None) };
        if found.meta.size > OBJECT_BYTES_MAX {
            return Err(ArchiveError::damaged(format_args!("{name} is larger than any part of a backup")));
        }
        Ok(call(found.meta.size, found.bytes())?.map(Vec::from))
    }

    fn put(&self, name: &str, bytes: Vec<u8>) -> Result<()> {
        let (client, path) = self.locate(name)?;
        let bytes = Bytes::from(bytes);
        let mut pauses = PART_PAUSES_S.into_iter().filter(|_| name.starts_with("rows/"));
        loop {
            match (call(bytes.len() as u64, client.put(&path, bytes.clone())), pauses.next()) {
                (Err(_), Some(seconds)) => std::thread::sleep(Duration::from_secs(seconds)),
                (result, _) => return result?.ok_or_else(no_bucket),
            }
        }
    }

    fn list(&self, folder: &str) -> Result<Vec<StoredObject>> {
        let (client, path) = self.locate(folder)?;
        let mut objects = client.plain.list(Some(&path));
        let mut found = Vec::new();
        while let Some(object) = call(0, objects.try_next())?.ok_or_else(no_bucket)? {
            let bytes = object.size;
            let written_ms = object.last_modified.timestamp_millis();
            let name = object.location.as_ref().strip_prefix(&self.prefix);
            found.extend(name.map(|name| StoredObject { name: name.to_owned(), bytes, written_ms }));
        }
        Ok(found)
    }

    fn delete(&self, name: &str) -> Result<()> {
        let (client, path) = self.locate(name)?;
        call(0, client.plain.delete(&path)).map(drop)
    }

    fn bucket(&self) -> Option<&S3Settings> {
        Some(&self.settings)
    }
}
