//! The merchant's scripts and style sheet in the pages. `buying/scripts.js` asks for consent and loads the
//! scripts, so a page is the same for all visitors.

pub mod routes;
mod services;

use std::sync::Arc;

use agora_actors::ShopRules;
use agora_api_base::{
    hosts,
    response::{problem::ApiResult, reply::header_value},
    state::ApiState,
    web::serve_text,
};
use agora_domain::{Uid, shop::ShopScript};
use axum::{extract::Request, response::Response};
use http::{
    HeaderMap, HeaderValue, StatusCode,
    header::{CACHE_CONTROL, CONTENT_SECURITY_POLICY, REFERRER_POLICY},
};
use maud::{Html, html};
use serde_json::json;

use crate::{assets::module_address, rows::StoreRows, visit::Visit};

const CSS_PATH: &str = "/assets/own.css";
const SCRIPTS_PATH: &str = "/assets/scripts/";

fn version(text: &str) -> String {
    format!("v={}", &blake3::hash(text.as_bytes()).to_hex()[..16])
}

pub fn css_address(rules: &ShopRules) -> Option<String> {
    let css = &rules.web.css.css;
    (!css.is_empty()).then(|| format!("{CSS_PATH}?{}", version(css)))
}

/// Returns the scripts that a visitor may get: none on a host where staff sign in.
pub fn active(api: &ApiState, headers: &HeaderMap) -> Vec<(Uid, Arc<ShopScript>)> {
    let is_apart = hosts::console_url(api).is_some() && !hosts::is_console_host(api, headers);
    let Some(Ok(rules)) = is_apart.then(|| api.shop.rules()) else { return Vec::new() };
    rules
        .web
        .scripts
        .iter()
        .filter(|(_, script)| !script.paused)
        .map(|(id, script)| (*id, Arc::clone(script)))
        .collect()
}

/// Returns `None` for the address of any other file.
pub fn serve(api: &ApiState, request: &Request) -> Option<Response> {
    let path = request.uri().path();
    let (content_type, text) = if path == CSS_PATH {
        ("text/css; charset=utf-8", api.shop.rules().ok()?.web.css.css.clone())
    } else {
        let wanted: Uid = path.strip_prefix(SCRIPTS_PATH)?.strip_suffix(".js")?.parse().ok()?;
        let (_, script) = active(api, request.headers()).into_iter().find(|(id, _)| *id == wanted)?;
        ("text/javascript; charset=utf-8", script.source.clone()?)
    };

    // A node that lags has another version than the page names.
    let is_named_version = request.uri().query() == Some(version(&text).as_str());
    let caching = if is_named_version { "public, max-age=31536000, immutable" } else { "no-cache" };
    let mut response = serve_text(request.headers(), StatusCode::OK, content_type, text);
    response.headers_mut().insert(CACHE_CONTROL, HeaderValue::from_static(caching));
    Some(response)
}

/// Returns the element for the head of a page, if the shop has scripts.
pub fn loader(visit: &Visit, rows: &StoreRows) -> ApiResult<Option<Html>> {
    if visit.scripts.is_empty() {
        // The scripts of the next page must not read this address, to which a provider may have added its tokens.
        let has_scripts = rows.offers.rules.web.scripts.values().any(|script| !script.paused);
        return Ok(has_scripts.then(|| html! { meta name="referrer" content="strict-origin"; }));
    }

    let scripts = Vec::from_iter(visit.scripts.iter().map(|(id, script)| {
        let file = script.source.as_deref().map(|source| format!("{SCRIPTS_PATH}{id}.js?{}", version(source)));
        json!({
            "service": script.service, "site_id": script.site_id, "name": script.name, "purpose": script.purpose,
            "url": script.url, "hosts": script.hosts, "file": file,
        })
    }));
    let pages = Vec::from_iter(rows.view().legal_pages()?.iter().map(|page| {
        json!({"role": page.role, "title": page.title_in(visit.language), "href": visit.link(&page.path(), &[])})
    }));
    let words = json!({
        "title": visit.say("Privacy settings"),
        "question": visit.say("May these services use cookies and learn what you view and buy? You can change this at the end of the page."),
        "ANALYTICS": visit.say("Statistics"),
        "MARKETING": visit.say("Marketing"),
        "none": visit.say("Reject all"),
        "all": visit.say("Accept all"),
        "some": visit.say("Save my choice"),
    });

    let data = json!({"scripts": scripts, "pages": pages, "words": words}).to_string();
    Ok(Some(html! { script type="module" src=(module_address("scripts")) data-scripts=(data) {} }))
}

/// Lets a page reach the hosts of its scripts. Inline scripts, plug-ins and workers stay forbidden.
pub fn widen_policy(visit: &Visit, headers: &mut HeaderMap) {
    if visit.scripts.is_empty() {
        return;
    }

    let scripts = || visit.scripts.iter().map(|(_, script)| script.as_ref());
    let hosts = services::hosts_of(scripts());
    let advertising = services::advertising_hosts(scripts());
    let cdn = visit.cdn.as_deref().unwrap_or_default();

    // Proxies limit the size of headers, so most directives are left to the default.
    let policy = format!(
        "default-src 'self' data: 'unsafe-inline' {hosts} {advertising} {cdn}; script-src 'self' {hosts}; \
         worker-src 'none'; object-src 'none'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'"
    );
    if let Some(policy) = header_value(&policy) {
        headers.insert(CONTENT_SECURITY_POLICY, policy);
    }
    // Services may compare the referrer with the domain of their customer.
    headers.insert(REFERRER_POLICY, HeaderValue::from_static("strict-origin-when-cross-origin"));
}
