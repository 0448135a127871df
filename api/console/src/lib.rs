//! `/console/`: the web interface for staff. Its files are embedded in the program, so every node
//! serves it, also without a leader or a majority.
//!
//! The files need no key, and contain no data of the shop but its uploaded languages. Whatever else the
//! console shows comes from `/api/v2`.

use std::sync::LazyLock;

use agora_api_base::{
    access_log::AccessEntry,
    hosts,
    state::ApiState,
    text_files,
    web::{EmbeddedFile, EmbeddedFiles, by_path, refuse_writing, respond, serve_file},
};
use axum::{Router, extract::Request, response::Response, routing::any};
use http::{HeaderValue, StatusCode, header::LOCATION};
use tokio::time::Instant;

static FILES: &[EmbeddedFile] = include!(concat!(env!("OUT_DIR"), "/console.rs"));

static BY_PATH: LazyLock<EmbeddedFiles> = LazyLock::new(|| by_path(FILES));

pub fn router(api: &ApiState) -> Router {
    let measured = |answer: fn(&ApiState, &Request) -> Response| {
        let (api, metrics) = (api.clone(), api.metrics.route("GET", "/console/{file}"));
        any(move |request: Request| {
            let started = Instant::now();
            let entry = AccessEntry::begin(&api, "/console/{file}", &request);
            let response = answer(&api, &request);
            entry.end(response.status());
            metrics.observe(response.status(), started.elapsed());
            std::future::ready(response)
        })
    };
    Router::new()
        .route("/console", measured(redirect))
        .route("/console/", measured(serve))
        .route("/console/{*file}", measured(serve))
}

/// The target is relative, so that it is also right behind a proxy that adds a prefix.
fn redirect(_: &ApiState, _: &Request) -> Response {
    let mut response = respond(StatusCode::PERMANENT_REDIRECT, "the console is at /console/\n".into());
    response.headers_mut().insert(LOCATION, HeaderValue::from_static("console/"));
    response
}

fn serve(api: &ApiState, request: &Request) -> Response {
    if let Some(refusal) = refuse_writing(request.method(), "the console's files can only be read\n") {
        return refusal;
    }
    if let Some(texts) = text_files::serve(api, request) {
        return texts;
    }
    let path = request.uri().path().strip_prefix("/console/").unwrap_or_default();
    if matches!(path, "" | "index.html")
        && let Some(moved) = hosts::to_console(api, request)
    {
        return moved;
    }
    match BY_PATH.get(if path.is_empty() { "index.html" } else { path }) {
        Some((file, tag)) => serve_file(request.headers(), file, tag),
        None => respond(StatusCode::NOT_FOUND, "the console has no such file: open /console/\n".into()),
    }
}
