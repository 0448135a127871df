//! An object store with the interface of Amazon S3, which all nodes share.
//!
//! Every call has a deadline, and the number of calls in progress is limited. So a store that does
//! not respond fails requests for pictures, and delays nothing else.

mod client;
mod role;
mod route;

use std::{
    fmt, io,
    sync::atomic::{AtomicBool, Ordering},
    time::Duration,
};

pub use agora_connectors::root_cause;
use agora_connectors::{OutboundClient, TargetRules};
use bytes::Bytes;
use futures_util::future::{BoxFuture, FutureExt};
use object_store::{
    BackoffConfig, Error, GetOptions, GetRange, ObjectStore, ObjectStoreExt, RetryConfig, aws::AmazonS3Builder,
    client::HttpClient, path::Path,
};
use reqwest::ClientBuilder;
use tokio::{sync::Semaphore, time::timeout};

pub(crate) use self::route::StoreRoutes;
pub use self::{
    client::S3Client,
    role::{RoleSource, S3Role},
};
use crate::{
    picture::PICTURE_BYTES_MAX,
    store::{MediaStore, path_of},
};

/// Maximum number of calls in progress.
const CALLS_MAX: usize = 64;
/// Maximum time for reading, with all retries.
const READ_TIMEOUT: Duration = Duration::from_secs(10);
/// Maximum time for storing a picture, with all retries. It is enough for the largest one at 4
/// Mbit/s.
pub(crate) const WRITE_TIMEOUT: Duration = Duration::from_secs(25);
/// Maximum time for connecting directly, if a proxy is tried next.
const DIRECT_TIMEOUT: Duration = Duration::from_secs(3);
const RETRIES_MAX: usize = 2;
/// The codes with which Aliyun OSS and Tencent COS reject a bucket in the path.
pub const PATH_REFUSALS: [&str; 2] = ["SecondLevelDomainForbidden", "PathStyleDomainForbidden"];

/// Where a request names the bucket.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum S3Addressing {
    /// In the host for the regional endpoints of Aliyun OSS and Tencent COS, which reject anything
    /// else. Otherwise in the path.
    #[default]
    Auto,
    Path,
    Host,
}

impl S3Addressing {
    fn is_in_host(self, endpoint: Option<&str>) -> bool {
        let host = endpoint.and_then(|url| url.split_once("://")?.1.split([':', '/']).next()).unwrap_or_default();
        match (self, host.split('.').collect::<Vec<_>>().as_slice()) {
            (Self::Host, _) | (Self::Auto, ["cos", _, "myqcloud", "com"]) => true,
            (Self::Auto, [region, "aliyuncs", "com"] | ["s3", region, "aliyuncs", "com"]) => region.starts_with("oss-"),
            (Self::Auto | Self::Path, _) => false,
        }
    }
}

/// Where the object store is, and the key for it.
#[derive(Clone, Default, PartialEq)]
pub struct S3Settings {
    pub bucket: String,
    /// Address of the service, such as `https://s3.example.com`. `None` means Amazon.
    pub endpoint: Option<String>,
    pub addressing: S3Addressing,
    pub region: String,
    /// Beginning of the names of all objects, such as `agora/`. May be empty.
    pub prefix: String,
    pub key_id: String,
    pub secret: String,
    /// Replaces the key.
    pub role: Option<S3Role>,
    pub outbound: OutboundClient,
    /// Limits the addresses of an endpoint that a user has given.
    pub guard: Option<TargetRules>,
}

impl S3Settings {
    /// Returns the endpoint with the bucket in its host, if it belongs there. The library adds it only to
    /// the hosts of Amazon.
    pub fn request_endpoint(&self) -> Option<String> {
        let url = self.endpoint.as_deref()?;
        let with_bucket = || url.trim_end_matches('/').replacen("://", &format!("://{}.", self.bucket), 1);
        Some(if self.addressing.is_in_host(Some(url)) { with_bucket() } else { url.to_owned() })
    }

    /// Returns a client for a store that the configuration names. It connects to nothing yet.
    ///
    /// # Errors
    /// A message if the settings contradict each other.
    pub fn client(&self) -> Result<S3Client, String> {
        let build = |client: ClientBuilder| client.build().map(HttpClient::new).map_err(|error| error.to_string());
        let proxied = self.outbound.through_proxy().map(build).transpose()?;

        let mut direct = self.outbound.direct();
        if let Some(guard) = self.guard {
            self.request_endpoint().map(|url| guard.check_url(&url)).transpose()?;
            direct = direct.dns_resolver(guard);
        }
        if self.guard.is_none_or(|guard| guard.private_networks) {
            // Names below `localhost` mean this host (RFC 6761), which not every resolver knows.
            direct = direct.resolve(&format!("{}.localhost", self.bucket), ([127, 0, 0, 1], 0).into());
        }
        if proxied.is_some() {
            direct = direct.connect_timeout(DIRECT_TIMEOUT);
        }
        self.store(StoreRoutes { direct: build(direct)?, proxied })
    }

    pub(crate) fn store(&self, routes: StoreRoutes) -> Result<S3Client, String> {
        let Self { bucket, endpoint, addressing, region, key_id, secret, .. } = self;
        let builder = match &self.role {
            Some(role) => role.configure(AmazonS3Builder::new()),
            // Without a key, the library would ask services of the cloud for one.
            None if key_id.is_empty() || secret.is_empty() => {
                return Err("the object store needs a key id and a secret".to_owned());
            }
            None => AmazonS3Builder::new().with_access_key_id(key_id).with_secret_access_key(secret),
        };

        let backoff = BackoffConfig {
            init_backoff: Duration::from_millis(100),
            max_backoff: Duration::from_secs(1),
            ..BackoffConfig::default()
        };
        let is_in_host = addressing.is_in_host(endpoint.as_deref());
        let mut builder = builder
            .with_virtual_hosted_style_request(is_in_host)
            // Not every store has the request for several objects.
            .with_disable_bulk_delete(true)
            .with_bucket_name(bucket)
            .with_region(region)
            .with_retry(RetryConfig { backoff, max_retries: RETRIES_MAX, retry_timeout: WRITE_TIMEOUT })
            .with_http_connector(routes);
        if let Some(endpoint) = self.request_endpoint() {
            builder = builder.with_allow_http(endpoint.starts_with("http://")).with_endpoint(endpoint);
        }

        let is_amazon = endpoint.is_none();
        S3Client::new(builder, is_amazon).map_err(|error| error.to_string())
    }
}

impl fmt::Debug for S3Settings {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { bucket, endpoint, addressing, region, prefix, key_id, .. } = self;
        let mut shown = f.debug_struct("S3Settings");
        shown
            .field("bucket", bucket)
            .field("endpoint", endpoint)
            .field("addressing", addressing)
            .field("region", region);
        shown.field("prefix", prefix).field("key_id", key_id).finish_non_exhaustive()
    }
}

pub struct S3Store {
    store: S3Client,
    prefix: String,
    calls: Semaphore,
    /// Whether the last call failed, so that a failure is logged once.
    is_down: AtomicBool,
}

impl S3Store {
    /// Connects to nothing yet.
    ///
    /// # Errors
    /// A message if the settings contradict each other.
    pub fn new(settings: S3Settings) -> Result<Self, String> {
        Ok(Self::with_client(settings.client()?, settings.prefix))
    }

    fn with_client(store: S3Client, prefix: String) -> Self {
        Self { store, prefix, calls: Semaphore::new(CALLS_MAX), is_down: AtomicBool::new(false) }
    }

    fn path(&self, name: &str) -> Path {
        Path::from(format!("{}{}", self.prefix, path_of(name)))
    }

    /// Runs a call. `None` means that there is no such object.
    async fn call<T>(
        &self,
        time: Duration,
        call: impl Future<Output = Result<T, Error>> + Send,
    ) -> io::Result<Option<T>> {
        let unavailable = |reason: &str| io::Error::new(io::ErrorKind::HostUnreachable, reason);
        let _permit = self.calls.try_acquire().map_err(|_| {
            unavailable("too many requests wait for the object store of the pictures: repeat the request")
        })?;
        let mut advice = "does not respond as it should: repeat the request later";
        let error = match timeout(time, call).await {
            Ok(Ok(result)) => {
                self.works();
                return Ok(Some(result));
            }
            Ok(Err(Error::NotFound { .. })) => {
                self.works();
                return Ok(None);
            }
            Ok(Err(error @ Error::PermissionDenied { .. })) => {
                let error = error.to_string();
                advice = if PATH_REFUSALS.iter().any(|code| error.contains(code)) {
                    "wants the bucket in the host name: set media.addressing to host"
                } else {
                    "denies access: its key needs s3:GetObject, s3:PutObject and s3:ListBucket, and s3:DeleteObject to delete"
                };
                error
            }
            Ok(Err(error)) => format!("{error} ({:.300})", root_cause(&error)),
            Err(_) => format!("no response within {} seconds", time.as_secs()),
        };
        if !self.is_down.swap(true, Ordering::Relaxed) {
            tracing::warn!(event = "object_store_failed", error, "the object store of the pictures {advice}");
        }
        Err(unavailable(&format!("the object store of the pictures {advice}")))
    }

    fn works(&self) {
        if self.is_down.load(Ordering::Relaxed) && self.is_down.swap(false, Ordering::Relaxed) {
            tracing::info!(event = "object_store_works", "the object store of the pictures can be used again");
        }
    }

    async fn read_object(&self, name: &str, offset: u64, bytes_max: usize) -> io::Result<Option<Bytes>> {
        let path = self.path(name);
        if bytes_max == 0 {
            return Ok(self.call(READ_TIMEOUT, self.store.plain.head(&path)).await?.map(|_| Bytes::new()));
        }
        let is_whole = offset == 0 && bytes_max >= PICTURE_BYTES_MAX;
        let range = (!is_whole).then(|| GetRange::Bounded(offset..offset.saturating_add(bytes_max as u64)));
        let options = GetOptions { range, ..GetOptions::default() };
        let get = async {
            match self.store.plain.get_opts(&path, options).await {
                Ok(found) => found.bytes().await,
                // A range that begins at the end is an error, too.
                Err(_) if offset > 0 && self.store.plain.head(&path).await?.size <= offset => Ok(Bytes::new()),
                Err(error) => Err(error),
            }
        };
        self.call(READ_TIMEOUT, get).await
    }
}

impl MediaStore for S3Store {
    fn read(&self, name: &str, offset: u64, bytes_max: usize) -> BoxFuture<'_, io::Result<Option<Bytes>>> {
        let name = name.to_owned();
        async move { self.read_object(&name, offset, bytes_max).await }.boxed()
    }

    fn write(&self, name: &str, bytes: Bytes) -> BoxFuture<'_, io::Result<()>> {
        let path = self.path(name);
        async move {
            let put = self.store.put(&path, bytes);
            let stored = self.call(WRITE_TIMEOUT, put).await?;
            // Only the bucket can be missing.
            stored.ok_or_else(|| io::Error::new(io::ErrorKind::HostUnreachable, "the bucket does not exist"))
        }
        .boxed()
    }

    fn remove(&self, name: &str) -> BoxFuture<'_, io::Result<()>> {
        let path = self.path(name);
        async move { self.call(READ_TIMEOUT, self.store.plain.delete(&path)).await.map(|_| ()) }.boxed()
    }

    fn is_shared(&self) -> bool {
        true
    }

    fn chunk_bytes(&self) -> usize {
        // Each chunk is a request.
        1_024 * 1_024
    }
}

#[cfg(test)]
mod tests {
    use agora_connectors::http_client;
    use agora_fake_providers::{FakeBucket, FakeRoles};

    use super::*;

    const NAME: &str = "5c1e5c1e5c1e5c1e5c1e5c1e5c1e5c1e5c1e5c1e5c1e5c1e5c1e5c1e5c1e5c1e";

    /// Returns a store at `oss-cn-test.aliyuncs.com`, whose hosts all lead to the fake.
    fn store(fake: &FakeBucket, addressing: S3Addressing) -> S3Store {
        const HOST: &str = "oss-cn-test.aliyuncs.com";
        let address: std::net::SocketAddr = fake.url().trim_start_matches("http://").parse().unwrap();
        let client = http_client().resolve(HOST, address).resolve(&format!("shop.{HOST}"), address).build().unwrap();
        let settings = S3Settings { addressing, ..settings(&format!("http://{HOST}:{}/", address.port())) };
        S3Store::with_client(settings.store(StoreRoutes::direct(client)).unwrap(), settings.prefix)
    }

    fn settings(endpoint: &str) -> S3Settings {
        let [bucket, region, prefix, key_id, secret] = ["shop", "cn-test", "", "id", "secret"].map(str::to_owned);
        let endpoint = Some(endpoint.to_owned());
        S3Settings { bucket, endpoint, region, prefix, key_id, secret, ..S3Settings::default() }
    }

    /// apache/arrow-rs-object-store #190 and zmanda/amanda #275: locked buckets refused every object.
    #[tokio::test]
    async fn only_a_locked_bucket_gets_checksums() {
        let fake = FakeBucket::start("shop", true);
        let store = S3Store::new(settings(fake.url())).unwrap();
        store.write(NAME, "tea".into()).await.unwrap();
        assert_eq!(fake.last_header("x-amz-checksum-sha256"), None);

        fake.lock();
        store.write(NAME, "cup".into()).await.unwrap();
        assert!(fake.last_header("authorization").unwrap().contains("x-amz-checksum-sha256"), "it is signed");
    }

    /// oxyno-zeta/s3-proxy #266: temporary credentials expire.
    #[tokio::test]
    async fn temporary_credentials_are_renewed_and_their_failure_is_no_missing_object() {
        let fake = FakeBucket::start("shop", true);
        let file = tempfile::NamedTempFile::new().unwrap();
        let token_file = file.path().display().to_string();
        let web = RoleSource::WebIdentity { token_file: token_file.clone(), role_arn: "shop".to_owned() };

        for source in [RoleSource::Instance, web, RoleSource::PodIdentity { token_file }] {
            std::fs::write(&file, "proof").unwrap();
            let needs_file = !matches!(source, RoleSource::Instance);
            let roles = FakeRoles::start("proof");
            let role = Some(S3Role { url: roles.url().to_owned(), source });
            let store = S3Store::new(S3Settings { role, ..settings(fake.url()) }).unwrap();
            for token in ["session-1", "session-2"] {
                store.write(NAME, "tea".into()).await.unwrap();
                assert_eq!(fake.last_header("x-amz-security-token").unwrap(), token);
            }

            std::fs::write(&file, "revoked").unwrap();
            assert_eq!(store.read(NAME, 0, PICTURE_BYTES_MAX).await.is_err(), needs_file);
        }
    }

    #[tokio::test]
    async fn a_store_that_rejects_the_bucket_in_the_path_gets_it_in_the_host() {
        let fake = FakeBucket::start("shop", true);
        let refused = store(&fake, S3Addressing::Path).write(NAME, "tea".into()).await.unwrap_err();
        assert!(refused.to_string().contains("media.addressing"), "{refused}");
        assert_eq!(store(&fake, S3Addressing::Auto).read(NAME, 0, PICTURE_BYTES_MAX).await.unwrap(), None);
        store(&fake, S3Addressing::Auto).write(NAME, "tea".into()).await.unwrap();
        assert_eq!(store(&fake, S3Addressing::Host).read(NAME, 0, PICTURE_BYTES_MAX).await.unwrap().unwrap(), "tea");
    }

    #[test]
    fn endpoints_that_work_with_the_bucket_in_the_path_keep_it_there() {
        let is_in_host = |host| S3Addressing::Auto.is_in_host(Some(&format!("https://{host}")));
        assert!(
            ["oss-cn-hangzhou-internal.aliyuncs.com", "cos.ap-guangzhou.myqcloud.com/"].into_iter().all(is_in_host)
        );
        assert!(!["shop.oss-cn-hangzhou.aliyuncs.com", "minio:9000"].into_iter().any(is_in_host));
        assert!(!S3Addressing::Auto.is_in_host(None));
    }

    #[tokio::test]
    async fn a_key_that_cannot_see_that_an_object_is_missing_is_told_its_permissions() {
        let fake = FakeBucket::start("shop", false);
        let refused = store(&fake, S3Addressing::Host).read(NAME, 0, PICTURE_BYTES_MAX).await.unwrap_err();
        assert!(refused.to_string().contains("s3:ListBucket"), "{refused}");
    }
}
