//! Keeps the console and the storefront on their hosts, and lets pages of other hosts use the API.

use agora_domain::document::{CodedRefusal, RefusalCode};
use axum::{extract::Request, response::Response};
use http::{
    HeaderMap, StatusCode,
    header::{HOST, ORIGIN},
};
use serde_json::json;

use crate::{
    cors::CrossOrigin,
    response::problem::{ApiResult, Problem},
    state::ApiState,
    web,
};

/// Returns the console's own origin. A copy from a backup runs at another address, so it has none.
pub fn console_url(api: &ApiState) -> Option<String> {
    api.shop.rules().ok()?.web.console.console_url.clone().filter(|_| !api.config.backups.is_copy)
}

pub fn is_console_host(api: &ApiState, headers: &HeaderMap) -> bool {
    let host = headers.get(HOST).and_then(|host| host.to_str().ok()).unwrap_or_default();
    api.shop.rules().is_ok_and(|rules| rules.web.console.is_at(host))
}

/// # Errors
/// 409 while a script of the storefront could reach the sessions of staff.
pub fn require_console_host(api: &ApiState) -> ApiResult<()> {
    if console_url(api).is_some() {
        return Ok(());
    }

    let detail = "own templates and scripts need a console on a host of its own: set console_url in /config/console";
    let refusal = CodedRefusal::new(RefusalCode::InvalidTransition, detail, &json!({"reason": "NO_CONSOLE_HOST"}));
    Err(Box::new(Problem::from(&refusal)))
}

/// Redirects a page for staff, if it was requested from another host than the console's.
pub fn to_console(api: &ApiState, request: &Request) -> Option<Response> {
    let origin = console_url(api).filter(|_| !is_console_host(api, request.headers()))?;
    Some(redirect(&format!("{origin}{}", target(request))))
}

/// Redirects a page for buyers, if it was requested from the console's host.
pub fn to_storefront(api: &ApiState, request: &Request) -> Option<Response> {
    if !is_console_host(api, request.headers()) {
        return None;
    }

    let is_typed = target(request) == "/" && request.headers().get("sec-fetch-site").is_some_and(|site| site == "none");
    let shop = api.shop.rules().ok().and_then(|rules| rules.web.public_url.clone()).filter(|_| !is_typed);
    Some(redirect(&shop.map_or_else(|| "/console/".to_owned(), |origin| format!("{origin}{}", target(request)))))
}

fn target(request: &Request) -> &str {
    request.uri().path_and_query().map_or("/", |path| path.as_str())
}

fn redirect(address: &str) -> Response {
    web::redirect(StatusCode::TEMPORARY_REDIRECT, address)
}

/// Returns `None` if the response needs no headers for other sites. One that `is_public` needs `Vary` even
/// without `Origin`, or a cache would give it to them.
pub fn cross_origin(api: &ApiState, headers: &HeaderMap, is_public: bool) -> Option<CrossOrigin> {
    let origin = headers.get(ORIGIN);
    if origin.is_none() && !is_public {
        return None;
    }

    let rules = api.shop.rules().ok();
    let stored = rules.iter().flat_map(|rules| &rules.web.front_end.origins);
    let mut listed = api.config.cors_origins.iter().chain(stored).peekable();
    listed.peek()?;
    let allowed = origin.filter(|origin| listed.any(|known| known.as_bytes() == origin.as_bytes())).cloned();
    Some(CrossOrigin { allowed })
}
