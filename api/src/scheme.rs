//! What depends on whether a client speaks HTTP or HTTPS.
//!
//! Requests with TLS are marked as a proxy would mark them. On a port that requires HTTPS, browsers
//! that speak plain HTTP are redirected, and other clients receive an explanation.

use agora_api_base::{
    request::language::request_language,
    response::{
        problem::{Code, Problem},
        reply::{Marks, refuse},
    },
    state::ApiState,
};
use axum::{
    Router,
    extract::Request,
    middleware::Next,
    response::{IntoResponse, Redirect, Response},
};
use http::{
    HeaderMap, HeaderName, HeaderValue, Method,
    header::{ACCEPT, HOST, STRICT_TRANSPORT_SECURITY},
    uri::Authority,
};

/// A proxy that receives HTTPS says so in this header. So does [`mark`], so that handlers need only
/// one rule.
const X_FORWARDED_PROTO: HeaderName = HeaderName::from_static("x-forwarded-proto");
/// Browsers use nothing but HTTPS for 30 days after each visit.
const ONLY_HTTPS: HeaderValue = HeaderValue::from_static("max-age=2592000");

/// Marks requests that arrived with TLS, and tells browsers to keep using it.
pub async fn mark(mut request: Request, next: Next) -> Response {
    let headers = request.headers_mut();
    // Behind a proxy, the proxy knows what the browser speaks.
    let is_direct = !headers.contains_key(X_FORWARDED_PROTO);
    if is_direct {
        headers.insert(X_FORWARDED_PROTO, HeaderValue::from_static("https"));
    }
    let is_only_https = is_direct && is_at_standard_port(headers);
    let mut response = next.run(request).await;
    if is_only_https {
        response.headers_mut().insert(STRICT_TRANSPORT_SECURITY, ONLY_HTTPS);
    }
    response
}

/// Whether clients reach the shop at port 443. Browsers apply `Strict-Transport-Security` to all
/// ports of a host, and on the host of a node with another port there may be services without HTTPS.
fn is_at_standard_port(headers: &HeaderMap) -> bool {
    host(headers).is_some_and(|host| host.port().is_none() && host.host() != "localhost")
}

fn host(headers: &HeaderMap) -> Option<Authority> {
    headers.get(HOST)?.to_str().ok()?.parse().ok()
}

/// Returns the router for clients that speak plain HTTP although the port requires HTTPS.
pub fn explanation(api: &ApiState) -> Router {
    let api = api.clone();
    agora_api_cluster::challenge_router(&api).fallback(move |request: Request| {
        let api = api.clone();
        async move { explain(&api, &request) }
    })
}

fn explain(api: &ApiState, request: &Request) -> Response {
    let headers = request.headers();
    // Only browsers are redirected: a program would send its key again without encryption, and a load
    // balancer would take the redirection for a healthy node.
    let is_browser = request.method() == Method::GET
        && headers.get(ACCEPT).and_then(|types| types.to_str().ok()).is_some_and(|types| types.contains("text/html"));
    if let Some(host) = host(headers).filter(|_| is_browser) {
        let path = request.uri().path_and_query().map_or("/", |path| path.as_str());
        return Redirect::temporary(&format!("https://{host}{path}")).into_response();
    }
    let problem = Problem::new(Code::ValidationFailed, "this port speaks HTTPS only: use https:// in the address");
    let marks = Marks { trace: api.new_trace(), node: api.node, leader: api.leader() };
    refuse(&problem, request.uri().path(), &request_language(api, headers), &marks)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn browsers_keep_to_https_only_where_the_whole_host_is_the_shop() {
        let is_shop =
            |host: &'static str| is_at_standard_port(&HeaderMap::from_iter([(HOST, HeaderValue::from_static(host))]));
        assert!(is_shop("shop.example") && is_shop("10.0.0.1"));
        assert!(!is_shop("shop1:8081") && !is_shop("localhost") && !is_shop("a b") && !is_shop(""));
    }
}
