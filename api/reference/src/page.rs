//! The routes of the page and its files.

use std::sync::LazyLock;

use agora_api_base::{
    access::auth::Principal,
    access_log::AccessEntry,
    hosts,
    response::reply::write_retry_headers,
    state::ApiState,
    web::{EmbeddedFile, EmbeddedFiles, by_path, refuse_writing, respond, serve_file},
};
use axum::{Router, extract::Request, response::Response, routing::any};
use http::{HeaderValue, StatusCode, header::LOCATION};
use tokio::time::Instant;

static FILES: &[EmbeddedFile] = include!(concat!(env!("OUT_DIR"), "/reference.rs"));

static BY_PATH: LazyLock<EmbeddedFiles> = LazyLock::new(|| by_path(FILES));

pub fn router(api: &ApiState) -> Router {
    let (api, metrics) = (api.clone(), api.metrics.route("GET", "/api-docs"));
    let measured = any(move |request: Request| {
        let started = Instant::now();
        let entry = AccessEntry::begin(&api, "/api-docs", &request);
        let response = answer(&api, &request);
        entry.end(response.status());
        metrics.observe(response.status(), started.elapsed());
        std::future::ready(response)
    });
    Router::new()
        .route("/api-docs", measured.clone())
        .route("/api-docs/", measured.clone())
        .route("/api-docs/{*file}", measured)
}

fn answer(api: &ApiState, request: &Request) -> Response {
    if let Some(refusal) = refuse_writing(request.method(), "the API reference can only be read\n") {
        return refusal;
    }
    if let Err(problem) = api.limits.count(Principal::Anyone, request.headers(), request.extensions()) {
        let mut response = respond(problem.code.status(), "too many requests: try again in a moment\n".into());
        write_retry_headers(&problem, response.headers_mut());
        return response;
    }
    if let Some(moved) = hosts::to_console(api, request) {
        return moved;
    }
    let path = match request.uri().path().strip_prefix("/api-docs/") {
        None => "index.html",
        Some("" | "index.html") => return redirect(),
        Some(path) => path,
    };
    match BY_PATH.get(path) {
        Some((file, tag)) => serve_file(request.headers(), file, tag),
        None => respond(StatusCode::NOT_FOUND, "the API reference has no such file: open /api-docs\n".into()),
    }
}

/// The links of the page are relative to `/api-docs`. So is this one, which makes all of them right
/// behind a proxy that adds a prefix.
fn redirect() -> Response {
    let mut response = respond(StatusCode::PERMANENT_REDIRECT, "the API reference is at /api-docs\n".into());
    response.headers_mut().insert(LOCATION, HeaderValue::from_static("../api-docs"));
    response
}
