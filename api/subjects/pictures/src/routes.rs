//! `/media/{hash}` and `/media/{hash}/{width}`: the pictures, for every browser. They need no key,
//! and a picture never changes, so browsers and caches can keep it permanently. Buyers' photos have
//! [`crate::photo_links`], and no shared cache keeps them.
//!
//! Only pictures that a file names are served. So nobody can make the nodes search for others.

use std::sync::Arc;

use agora_actors::Consistency;
use agora_api_base::{
    access::identity::read,
    access_log::AccessEntry,
    request::{
        headers::{self, Reading},
        language::request_language,
    },
    response::{
        problem::{ApiResult, Code, Problem},
        reply::{Marks, X_NODE, refuse},
    },
    state::ApiState,
};
use agora_domain::media::{MediaFile, MediaType};
use agora_media::picture::WIDTHS;
use axum::{Router, body::Body, extract::Request, response::Response, routing::get};
use blake3::Hash;
use futures_util::stream;
use http::{
    HeaderMap, HeaderValue, StatusCode, Uri,
    header::{
        CACHE_CONTROL, CONTENT_LENGTH, CONTENT_SECURITY_POLICY, CONTENT_TYPE, ETAG, IF_NONE_MATCH,
        X_CONTENT_TYPE_OPTIONS,
    },
};
use tokio::time::Instant;

use crate::{
    copies,
    members::{NamedPicture, ONLY_IF_CACHED},
    photo_links::PhotoLinks,
    state::{library, store_problem},
};

pub fn router(api: &ApiState) -> Router {
    let mut router = Router::new();
    for path in ["/media/{hash}", "/media/{hash}/{width}"] {
        let (api, metrics) = (api.clone(), api.metrics.route("GET", path));
        let answer = move |request: Request| {
            let (api, metrics) = (api.clone(), Arc::clone(&metrics));
            async move {
                let started = Instant::now();
                let entry = AccessEntry::begin(&api, path, &request);
                let response = answer(api, request, entry.trace).await;
                entry.end(response.status());
                metrics.observe(response.status(), started.elapsed());
                response
            }
        };
        router = router.route(path, get(answer));
    }
    router
}

async fn answer(api: ApiState, request: Request, trace: u128) -> Response {
    let (parts, _) = request.into_parts();
    match serve(&api, &parts.uri, &parts.headers).await {
        Ok(mut response) => {
            response.headers_mut().insert(X_NODE, HeaderValue::from(api.node));
            response
        }
        Err(problem) => {
            let marks = Marks { trace, node: api.node, leader: api.leader() };
            refuse(&problem, parts.uri.path(), &request_language(&api, &parts.headers), &marks)
        }
    }
}

async fn serve(api: &ApiState, uri: &Uri, headers: &HeaderMap) -> ApiResult<Response> {
    let mut parts = uri.path().split('/').skip(2);
    let (name, width) = (parts.next().unwrap_or_default(), parts.next());
    let missing = || Problem::not_found("picture", name.chars().take(80).collect::<String>());
    let hash = Hash::from_hex(name).ok().filter(|hash| *hash.to_hex() == *name).ok_or_else(missing)?;
    let width = width.map(read_width).transpose()?;

    let min_index = headers::freshness(headers, Reading::Many)?.min_index;
    let view = read(api, Consistency::Local, min_index).await?;
    let document = view.document_by_code::<MediaFile>(name)?.ok_or_else(missing)?;
    let file: MediaFile = document.read()?;
    if file.is_removed() || !PhotoLinks::of(api).admits(&view, &file, uri.query().unwrap_or_default())? {
        return Err(missing());
    }
    drop(view);
    let mut response = send(api, &file, NamedPicture { hash, index: document.index }, width, headers).await?;
    if file.order_id.is_some() {
        response.headers_mut().insert(CACHE_CONTROL, HeaderValue::from_static("private, max-age=3600"));
    }
    Ok(response)
}

async fn send(
    api: &ApiState,
    file: &MediaFile,
    wanted: NamedPicture,
    width: Option<u32>,
    headers: &HeaderMap,
) -> ApiResult<Response> {
    let (name, hash) = (&file.hash, wanted.hash);
    let tag = width.map_or_else(|| format!("\"{name}\""), |width| format!("\"{name}-{width}\""));
    if has_already(headers, &tag) {
        return Ok(response(StatusCode::NOT_MODIFIED, Body::empty(), &tag));
    }
    if let Some(width) = width {
        let thumbnail = copies::thumbnail(api, wanted, width).await?;
        return Ok(found(thumbnail.len() as u64, thumbnail.into(), MediaType::Jpeg, &tag));
    }
    let is_from_member = headers.get(CACHE_CONTROL).is_some_and(|value| value == ONLY_IF_CACHED);
    let (size, small) = if is_from_member {
        let stored = library(api).check(&hash).await.map_err(store_problem)?;
        stored.ok_or_else(|| Problem::new(Code::NotFound, "this node does not have the picture"))?
    } else {
        copies::picture(api, wanted).await?
    };
    let body = small.map_or_else(|| in_chunks(api.clone(), hash, size), Body::from);
    Ok(found(size, body, file.media_type, &tag))
}

fn read_width(text: &str) -> ApiResult<u32> {
    let width = WIDTHS.into_iter().find(|width| width.to_string() == text);
    width.ok_or_else(|| {
        let [large, medium, small] = WIDTHS;
        Problem::new(Code::NotFound, format!("pictures have the widths {small}, {medium} and {large}"))
    })
}

/// Whether the client has the picture with this tag. Caches may have marked the tag as weak.
fn has_already(headers: &HeaderMap, tag: &str) -> bool {
    let lists = headers.get_all(IF_NONE_MATCH).iter().filter_map(|value| value.to_str().ok());
    lists.flat_map(|list| list.split(',')).map(str::trim).any(|given| given.trim_start_matches("W/") == tag)
}

/// Reads a picture while it is sent.
fn in_chunks(api: ApiState, hash: Hash, size: u64) -> Body {
    Body::from_stream(stream::try_unfold(0, move |offset| {
        let api = api.clone();
        async move {
            if offset >= size {
                return Ok(None);
            }
            let chunk = library(&api).chunk(&hash, offset).await?;
            if chunk.is_empty() {
                return Err(std::io::Error::from(std::io::ErrorKind::UnexpectedEof));
            }
            let next = offset + chunk.len() as u64;
            Ok(Some((chunk, next)))
        }
    }))
}

fn found(size: u64, body: Body, media_type: MediaType, tag: &str) -> Response {
    let mut response = response(StatusCode::OK, body, tag);
    let headers = response.headers_mut();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static(media_type.as_str()));
    headers.insert(CONTENT_LENGTH, HeaderValue::from(size));
    response
}

fn response(status: StatusCode, body: Body, tag: &str) -> Response {
    let mut response = Response::new(body);
    *response.status_mut() = status;
    let headers = response.headers_mut();
    if let Ok(tag) = HeaderValue::from_str(tag) {
        headers.insert(ETAG, tag);
    }
    headers.insert(CACHE_CONTROL, HeaderValue::from_static("public, max-age=31536000, immutable"));
    // Browsers show the picture as what it is, and never run anything in it.
    headers.insert(X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
    headers.insert(CONTENT_SECURITY_POLICY, HeaderValue::from_static("default-src 'none'"));
    response
}
