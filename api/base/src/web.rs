//! What the console, the storefront and the API reference have in common: files that are embedded in
//! the program, and the headers of everything that a browser shows.

use std::{collections::BTreeMap, io::Write, ops::Range, sync::Mutex};

use axum::{body::Body, response::Response};
use bytes::Bytes;
use flate2::{Compression, Crc, write::DeflateEncoder};
use http::{
    HeaderMap, HeaderValue, Method, StatusCode,
    header::{
        ACCEPT_ENCODING, ALLOW, CACHE_CONTROL, CONTENT_ENCODING, CONTENT_SECURITY_POLICY, CONTENT_TYPE, ETAG, HOST,
        HeaderName, IF_NONE_MATCH, LOCATION, REFERRER_POLICY, VARY, X_CONTENT_TYPE_OPTIONS, X_FRAME_OPTIONS,
    },
};

use crate::response::{
    problem::ApiResult,
    reply::{Reply, header_value},
};

/// Sizes of JSON that are worth compressing, and take at most a few milliseconds.
const PACKED_BYTES: Range<usize> = 1_024..256 * 1_024;
/// Maximum length of a host name with its port, in bytes.
const HOST_BYTES_MAX: usize = 260;
/// The beginning of a gzip file without a name or a time (RFC 1952).
const GZIP_HEADER: [u8; 10] = [0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 0xff];

/// Spares each response the allocation of an encoder's large tables.
static SPARE_FAST_ENCODER: Mutex<Option<DeflateEncoder<Vec<u8>>>> = Mutex::new(None);

/// Browsers may load and connect to nothing but this node, and no other site may embed a page.
/// `console/tools/serve.mjs` sends the same policy. Only the console needs `data:`, to convert an SVG logo.
const POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; \
                      font-src 'self'; connect-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'";

/// Returns the policy of the storefront. The bridge that opens the payment sheet in WeChat's browser
/// calls the app by loading these schemes into hidden frames. They reach no server.
///
/// A page that `confirms_payouts` may also load WeChat's JS-SDK.
pub fn storefront_policy(cdn: Option<&str>, confirms_payouts: bool) -> HeaderValue {
    let mut policy = format!("{POLICY}; frame-src weixin: weixinping: weixinpreinject:").replace(" data:", "");
    if let Some(cdn) = cdn {
        policy = policy.replace("img-src 'self'", &format!("img-src 'self' {cdn}"));
    }
    if confirms_payouts {
        policy =
            policy.replace("script-src 'self'", "script-src 'self' https://res.wx.qq.com/open/js/jweixin-1.6.0.js");
    }
    header_value(&policy).expect("the policy is plain text")
}

/// Headers of every response.
const HEADERS: [(HeaderName, &str); 8] = [
    (CONTENT_SECURITY_POLICY, POLICY),
    (X_CONTENT_TYPE_OPTIONS, "nosniff"),
    (X_FRAME_OPTIONS, "DENY"),
    (REFERRER_POLICY, "same-origin"),
    (HeaderName::from_static("cross-origin-opener-policy"), "same-origin"),
    (HeaderName::from_static("cross-origin-resource-policy"), "same-origin"),
    (HeaderName::from_static("permissions-policy"), "camera=(), geolocation=(), microphone=(), payment=()"),
    (VARY, "accept-encoding"),
];

/// Those of [`HEADERS`] that protect nothing in a public file, unless browsers show it as a page. A third of
/// what the first visit to the console loads would otherwise be headers.
const OF_PAGES: [HeaderName; 6] = [
    HeaderName::from_static("cross-origin-resource-policy"),
    CONTENT_SECURITY_POLICY,
    X_FRAME_OPTIONS,
    REFERRER_POLICY,
    HeaderName::from_static("cross-origin-opener-policy"),
    HeaderName::from_static("permissions-policy"),
];

/// A file that is embedded in the program; `build.rs` writes the lists.
pub struct EmbeddedFile {
    /// Path below the folder in which the files are served.
    pub path: &'static str,
    pub plain: &'static [u8],
    pub gzip: &'static [u8],
}

/// Files by path, each with its `ETag`.
pub type EmbeddedFiles = BTreeMap<&'static str, (&'static EmbeddedFile, HeaderValue)>;

pub fn by_path(files: impl IntoIterator<Item = &'static EmbeddedFile>) -> EmbeddedFiles {
    files.into_iter().map(|file| (file.path, (file, entity_tag(file.plain)))).collect()
}

/// Returns the `ETag` of a content. It is weak, because it is the same for the plain and the
/// compressed form.
fn entity_tag(content: &[u8]) -> HeaderValue {
    let hash = blake3::hash(content).to_hex();
    HeaderValue::try_from(format!("W/\"{}\"", &hash[..16])).expect("hexadecimal digits are valid in a header")
}

/// Returns a text as a file with its `ETag`. The memory is never freed, so call it once for each text.
pub fn prepare_file(path: &'static str, text: String) -> (EmbeddedFile, HeaderValue) {
    let packed = gzip(&text, Compression::default());
    let plain: &'static [u8] = text.into_bytes().leak();
    (EmbeddedFile { path, plain, gzip: packed.map_or(plain, |packed| &*packed.leak()) }, entity_tag(plain))
}

/// Responds to a request for an embedded file.
pub fn serve_file(request: &HeaderMap, file: &EmbeddedFile, tag: &HeaderValue) -> Response {
    PackedFile {
        content_type: content_type(file.path),
        plain: file.plain.into(),
        gzip: file.gzip.into(),
        tag: tag.clone(),
    }
    .serve(request)
}

pub(crate) struct PackedFile {
    content_type: &'static str,
    plain: Bytes,
    gzip: Bytes,
    tag: HeaderValue,
}

impl PackedFile {
    pub(crate) fn json(text: String) -> Self {
        let packed = gzip(&text, Compression::default());
        let plain = Bytes::from(text);
        let gzip = packed.map_or_else(|| plain.clone(), Bytes::from);
        Self { content_type: "application/json", tag: entity_tag(&plain), plain, gzip }
    }

    pub(crate) fn serve(&self, request: &HeaderMap) -> Response {
        let is_known = has_tag(request, &self.tag);
        let is_packed = !is_known && accepts_gzip(request) && self.gzip.len() < self.plain.len();
        let mut response = match (is_known, is_packed) {
            (true, _) => respond(StatusCode::NOT_MODIFIED, Body::empty()),
            (_, true) => respond(StatusCode::OK, self.gzip.clone().into()),
            _ => respond(StatusCode::OK, self.plain.clone().into()),
        };
        let headers = response.headers_mut();
        headers.insert(CONTENT_TYPE, HeaderValue::from_static(self.content_type));
        headers.insert(ETAG, self.tag.clone());
        // The browser asks each time whether its copy is current, so an upgrade is visible at once.
        headers.insert(CACHE_CONTROL, HeaderValue::from_static("no-cache"));
        if is_packed {
            headers.insert(CONTENT_ENCODING, HeaderValue::from_static("gzip"));
        }
        // Pictures in SVG can be opened as pages, too.
        if !matches!(self.content_type, "text/html; charset=utf-8" | "image/svg+xml") {
            for name in OF_PAGES {
                headers.remove(name);
            }
        }
        response
    }
}

/// Responds with a text that was made for this request: 304 if the client already has it, compressed
/// if the client accepts that.
pub fn serve_text(request: &HeaderMap, status: StatusCode, content_type: &'static str, text: String) -> Response {
    let tag = entity_tag(text.as_bytes());
    let is_known = status == StatusCode::OK && has_tag(request, &tag);
    // Quickly rather than well, because a client waits for it.
    let packed = if !is_known && accepts_gzip(request) { gzip(&text, Compression::fast()) } else { None };
    let is_packed = packed.is_some();
    let mut response = match packed {
        _ if is_known => respond(StatusCode::NOT_MODIFIED, Body::empty()),
        Some(packed) => respond(status, packed.into()),
        None => respond(status, text.into()),
    };
    let headers = response.headers_mut();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static(content_type));
    headers.insert(ETAG, tag);
    if is_packed {
        headers.insert(CONTENT_ENCODING, HeaderValue::from_static("gzip"));
    }
    response
}

/// Compresses a JSON body. It must be the last step, because the others leave a compressed body as it is.
pub(crate) async fn pack(result: ApiResult<Reply>) -> ApiResult<Reply> {
    let mut reply = result?;
    if !reply.is_json() {
        return Ok(reply);
    }
    let body = reply.take_body().await?;
    let text = std::str::from_utf8(&body).ok().filter(|text| PACKED_BYTES.contains(&text.len()));
    let packed = text.and_then(|text| gzip(text, Compression::fast()));
    let Some(packed) = packed else { return Ok(reply.with_body(body)) };
    Ok(reply.with_body(packed).with_header(CONTENT_ENCODING, "gzip").with_header(VARY, "accept-encoding"))
}

fn gzip(text: &str, level: Compression) -> Option<Vec<u8>> {
    let is_fast = level == Compression::fast();
    let spare = if is_fast { SPARE_FAST_ENCODER.lock().ok()?.take() } else { None };
    let mut encoder = spare.unwrap_or_else(|| DeflateEncoder::new(Vec::new(), level));

    encoder.get_mut().extend_from_slice(&GZIP_HEADER);
    encoder.write_all(text.as_bytes()).ok()?;
    let mut packed = encoder.reset(Vec::new()).ok()?;
    if is_fast {
        SPARE_FAST_ENCODER.lock().ok()?.get_or_insert(encoder);
    }

    let mut checksum = Crc::new();
    checksum.update(text.as_bytes());
    packed.extend_from_slice(&checksum.sum().to_le_bytes());
    packed.extend_from_slice(&checksum.amount().to_le_bytes());
    Some(packed)
}

/// Returns a response with the headers that all have.
pub fn respond(status: StatusCode, body: Body) -> Response {
    let mut response = Response::new(body);
    *response.status_mut() = status;
    let headers = response.headers_mut();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static("text/plain; charset=utf-8"));
    for (name, value) in HEADERS {
        headers.insert(name, HeaderValue::from_static(value));
    }
    response
}

pub fn redirect(status: StatusCode, address: &str) -> Response {
    let mut response = respond(status, "this page has another address\n".into());
    response.headers_mut().extend(header_value(address).map(|address| (LOCATION, address)));
    response
}

/// Returns a 405 unless the request only reads.
pub fn refuse_writing(method: &Method, detail: &'static str) -> Option<Response> {
    if matches!(*method, Method::GET | Method::HEAD) {
        return None;
    }
    let mut response = respond(StatusCode::METHOD_NOT_ALLOWED, detail.into());
    response.headers_mut().insert(ALLOW, HeaderValue::from_static("GET, HEAD"));
    Some(response)
}

fn content_type(path: &str) -> &'static str {
    match path.rsplit_once('.').map(|(_, extension)| extension) {
        Some("html") => "text/html; charset=utf-8",
        Some("js") => "text/javascript; charset=utf-8",
        Some("css") => "text/css; charset=utf-8",
        Some("json") => "application/json",
        Some("svg") => "image/svg+xml",
        Some("woff2") => "font/woff2",
        _ => "text/plain; charset=utf-8",
    }
}

/// The elements of a header that is a comma-separated list.
fn elements(headers: &HeaderMap, name: HeaderName) -> impl Iterator<Item = &str> {
    headers.get_all(name).iter().filter_map(|value| value.to_str().ok()).flat_map(|list| list.split(',')).map(str::trim)
}

/// Compares as `If-None-Match` requires: weak and strong tags are equal.
fn has_tag(headers: &HeaderMap, tag: &HeaderValue) -> bool {
    let opaque = |tag: &str| tag.trim_start_matches("W/").to_owned();
    let tag = tag.to_str().map(opaque).unwrap_or_default();
    elements(headers, IF_NONE_MATCH).any(|known| known == "*" || opaque(known) == tag)
}

pub fn accepts_gzip(headers: &HeaderMap) -> bool {
    elements(headers, ACCEPT_ENCODING).any(|coding| {
        let (name, weight) = coding.split_once(';').unwrap_or((coding, ""));
        let is_refused = weight.trim().strip_prefix("q=").and_then(|q| q.parse::<f32>().ok()).is_some_and(|q| q <= 0.0);
        name.trim().eq_ignore_ascii_case("gzip") && !is_refused
    })
}

/// Returns the address of the shop as the client sees it. A proxy that receives HTTPS says so in
/// `X-Forwarded-Proto`.
pub fn shop_address(headers: &HeaderMap) -> Option<String> {
    let host = headers.get(HOST)?.to_str().ok()?;
    let is_valid = (1..=HOST_BYTES_MAX).contains(&host.len())
        && host.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-.:[]_".contains(&byte));
    is_valid.then(|| format!("{}://{host}", if is_https(headers) { "https" } else { "http" }))
}

fn is_https(headers: &HeaderMap) -> bool {
    headers.get("x-forwarded-proto").is_some_and(|scheme| scheme == "https")
}

/// Adds `Secure` to a value of `Set-Cookie`, if the request with these headers has used HTTPS.
pub fn secured(headers: &HeaderMap, cookie: String) -> String {
    if is_https(headers) { cookie + "; Secure" } else { cookie }
}

#[cfg(test)]
mod tests {
    use flate2::read::GzDecoder;

    use super::*;

    #[test]
    fn a_reused_encoder_keeps_nothing_of_the_previous_text() {
        for text in ["green tea ".repeat(10_000), "green tea 茶".to_owned(), String::new()] {
            let packed = gzip(&text, Compression::fast()).unwrap();
            assert_eq!(std::io::read_to_string(GzDecoder::new(packed.as_slice())).unwrap(), text);
        }
    }
}
