//! `/assets/`: style sheets, scripts, the typeface and the icon of the storefront.
//!
//! Pages name a file together with its version, so browsers never ask for it again until it changes.
//! Modules import each other by relative paths, so they share one version, which is their folder.

use std::sync::LazyLock;

use agora_api_base::web::{EmbeddedFile, EmbeddedFiles, by_path, respond, serve_file};
use axum::{extract::Request, response::Response};
use http::{HeaderValue, StatusCode, header::CACHE_CONTROL};

use crate::theme;

const BASE: &str = "/assets/";

static FILES: &[EmbeddedFile] = include!(concat!(env!("OUT_DIR"), "/storefront.rs"));

static BY_PATH: LazyLock<EmbeddedFiles> = LazyLock::new(|| by_path(FILES));

static MODULES: &[EmbeddedFile] = include!(concat!(env!("OUT_DIR"), "/modules.rs"));

static MODULES_BY_PATH: LazyLock<EmbeddedFiles> = LazyLock::new(|| by_path(MODULES));

pub static MODULES_VERSION: LazyLock<String> = LazyLock::new(|| {
    let mut hasher = blake3::Hasher::new();
    for module in MODULES {
        hasher.update(module.plain);
    }
    hasher.finalize().to_hex()[..16].to_owned()
});

/// Returns the address of a module in `storefront/buying/`.
pub fn module_address(name: &str) -> String {
    format!("{BASE}{}/storefront/buying/{name}.js", *MODULES_VERSION)
}

/// Returns the address of a file, with its version.
pub fn address(path: &str) -> String {
    format!("{BASE}{path}?v={}", version(path).unwrap_or_default())
}

/// Returns the text between the quotes of the file's `ETag`.
fn version(path: &str) -> Option<&'static str> {
    BY_PATH.get(path)?.1.to_str().ok()?.split('"').nth(1)
}

pub fn serve(request: &Request) -> Response {
    if let Some(sheet) = theme::serve(request) {
        return sheet;
    }
    let path = request.uri().path().strip_prefix(BASE).unwrap_or_default();
    let (folder, module) = path.split_once('/').unwrap_or_default();
    let Some((file, tag)) = BY_PATH.get(path).or_else(|| MODULES_BY_PATH.get(module)) else {
        return respond(StatusCode::NOT_FOUND, "the shop has no such file\n".into());
    };
    let mut response = serve_file(request.headers(), file, tag);
    // During an upgrade, a page of one release may name a file of another one, which must not be kept.
    let named = request.uri().query().and_then(|query| query.strip_prefix("v="));
    let is_this_version = folder == *MODULES_VERSION || (named.is_some() && named == version(path));
    let caching = match path.rsplit_once('.') {
        _ if is_this_version => "public, max-age=31536000, immutable",
        // The style sheet names the typeface without a version.
        Some((_, "woff2")) => "public, max-age=604800",
        _ => "no-cache",
    };
    response.headers_mut().insert(CACHE_CONTROL, HeaderValue::from_static(caching));
    response
}
