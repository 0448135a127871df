//! A bucket of an object store that, like Aliyun OSS, must be named in the host of a request.
//! Under its IP address, it is named in the path.
//!
//! Like Amazon S3, it reveals that an object is missing only to a key that may list the bucket. It
//! verifies no signatures.

use std::{
    collections::BTreeMap,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
};

use bytes::Bytes;
use http::{HeaderMap, Method};
use parking_lot::Mutex;

use crate::{
    protocol::{Request, Response, header, response},
    server::Server,
};

const CHECKSUM_DEMAND: &str = "<Error><Code>InvalidRequest</Code><Message>Content-MD5 OR x-amz-checksum- HTTP header \
                               is required for Put Object requests with Object Lock parameters</Message></Error>";

pub struct FakeBucket {
    server: Server,
    objects: Arc<Mutex<BTreeMap<String, Bytes>>>,
    is_down: Arc<AtomicBool>,
    denied_folder: Arc<Mutex<Option<&'static str>>>,
    is_locked: Arc<AtomicBool>,
    last_headers: Arc<Mutex<HeaderMap>>,
}

impl FakeBucket {
    pub fn start(name: &'static str, may_list: bool) -> Self {
        let (objects, is_down) = (Arc::new(Mutex::new(BTreeMap::new())), Arc::new(AtomicBool::new(false)));
        let denied_folder = Arc::new(Mutex::new(None::<&'static str>));
        let shared = (Arc::clone(&objects), Arc::clone(&is_down), Arc::clone(&denied_folder));
        let is_locked = Arc::new(AtomicBool::new(false));
        let needs_checksum = Arc::clone(&is_locked);
        let last_headers = Arc::new(Mutex::new(HeaderMap::new()));
        let headers = Arc::clone(&last_headers);
        let server = Server::start(move |request: Request| {
            headers.lock().clone_from(request.headers());
            let lacks_checksum =
                needs_checksum.load(Ordering::SeqCst) && header(&request, "x-amz-checksum-sha256").is_empty();
            let (mut objects, path) = (objects.lock(), request.uri().path().to_owned());
            let host = header(&request, "host").split('.').next().unwrap_or_default().to_owned();
            let is_denied = denied_folder.lock().is_some_and(|folder| path.split('/').any(|part| part == folder));
            Some(if is_down.load(Ordering::SeqCst) {
                error(503, "ServiceUnavailable")
            } else if host == "127" && path.split('/').nth(1) != Some(name) {
                error(404, "NoSuchBucket")
            } else if host != "127" && host != name {
                error(403, "SecondLevelDomainForbidden")
            } else if is_denied {
                error(403, "AccessDenied")
            } else if request.method() == Method::PUT && lacks_checksum {
                response(400, "application/xml", CHECKSUM_DEMAND)
            } else if request.method() == Method::PUT {
                objects.insert(path, request.extensions().get::<Bytes>().cloned().unwrap_or_default());
                object(&[])
            } else if request.method() == Method::DELETE {
                objects.remove(&path);
                response(204, "application/xml", "")
            } else if let Some(query) = request.uri().query().filter(|query| may_list && query.contains("list-type=2"))
            {
                list(&objects, &path, query)
            } else {
                match objects.get(&path) {
                    Some(content) => object(content),
                    None if may_list => error(404, "NoSuchKey"),
                    None => error(403, "AccessDenied"),
                }
            })
        });
        Self { server, objects: shared.0, is_down: shared.1, denied_folder: shared.2, is_locked, last_headers }
    }

    /// Returns the contents by the paths of their requests.
    pub fn files(&self) -> BTreeMap<String, Bytes> {
        self.objects.lock().clone()
    }

    /// Returns [`Self::files`] as text.
    pub fn objects(&self) -> BTreeMap<String, String> {
        self.files().into_iter().map(|(path, file)| (path, String::from_utf8_lossy(&file).into_owned())).collect()
    }

    pub fn set_down(&self, is_down: bool) {
        self.is_down.store(is_down, Ordering::SeqCst);
    }

    /// Denies access to all folders with this name.
    pub fn deny(&self, folder: Option<&'static str>) {
        *self.denied_folder.lock() = folder;
    }

    /// Demands checksums, like a bucket of Amazon with a default retention.
    pub fn lock(&self) {
        self.is_locked.store(true, Ordering::SeqCst);
    }

    pub fn last_header(&self, name: &str) -> Option<String> {
        Some(self.last_headers.lock().get(name)?.to_str().ok()?.to_owned())
    }

    pub fn url(&self) -> &str {
        &self.server.url
    }
}

/// Lists the objects with the prefix of the query, on one page. None is old enough to expire.
fn list(objects: &BTreeMap<String, Bytes>, bucket_path: &str, query: &str) -> Response {
    let root = format!("{}/", bucket_path.trim_end_matches('/'));
    let prefix = query.split('&').find_map(|pair| pair.strip_prefix("prefix=")).unwrap_or("").replace("%2F", "/");
    let time = "<LastModified>2100-01-01T00:00:00Z</LastModified>";
    let items = objects.iter().filter_map(|(path, content)| {
        let key = path.strip_prefix(root.as_str()).filter(|key| key.starts_with(prefix.as_str()))?;
        Some(format!("<Contents><Key>{key}</Key><Size>{}</Size>{time}</Contents>", content.len()))
    });
    response(200, "application/xml", format!("<ListBucketResult>{}</ListBucketResult>", items.collect::<String>()))
}

fn object(content: &[u8]) -> Response {
    let mut response = response(200, "application/octet-stream", content);
    response.headers_mut().insert(http::header::ETAG, http::HeaderValue::from_static("\"1\""));
    response
}

fn error(status: u16, code: &str) -> Response {
    response(status, "application/xml", format!("<Error><Code>{code}</Code></Error>"))
}
