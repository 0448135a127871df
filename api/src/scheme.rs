//! What depends on whether a client speaks HTTP or HTTPS.
//!
//! Requests with TLS are marked as a proxy would mark them. On a port that requires HTTPS, browsers
//! that speak plain HTTP are redirected, and other clients receive an explanation. The public
//! addresses redirect all reads without a key.

use agora_api_base::{
    https::PublicAddress,
    request::language::request_language,
    response::{
        problem::{Code, Problem},
        reply::{Marks, refuse},
    },
    state::ApiState,
    web,
};
use axum::{
    Router,
    extract::Request,
    middleware::Next,
    response::{IntoResponse, Response},
};
use http::{
    HeaderMap, HeaderName, HeaderValue, Method, StatusCode,
    header::{ACCEPT, AUTHORIZATION, HOST, STRICT_TRANSPORT_SECURITY},
    uri::Authority,
};
use tower::ServiceExt;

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

/// Also marks that a request has arrived at `http.listen`.
pub async fn mark_inner(mut request: Request, next: Next) -> Response {
    request.extensions_mut().insert(agora_api_cluster::invitations::AtInnerPort);
    mark(request, next).await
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
        return web::redirect(StatusCode::TEMPORARY_REDIRECT, &format!("https://{host}{path}"));
    }
    https_only(api, request)
}

/// Returns the router for plain HTTP at the public addresses. `all` has every route.
pub fn redirection(api: &ApiState, all: Router) -> Router {
    let api = api.clone();
    agora_api_cluster::challenge_router(&api).fallback(move |request: Request| async move {
        // A balancer must find the nodes ready before it passes on the challenge for their first certificate.
        if matches!(request.uri().path(), "/readyz" | "/livez") {
            return all.oneshot(request).await.into_response();
        }
        redirect(&api, &request)
    })
}

fn redirect(api: &ApiState, request: &Request) -> Response {
    let is_read = [Method::GET, Method::HEAD].contains(request.method());
    // A program that follows redirections would keep sending its key without encryption.
    let has_key = request.headers().contains_key(AUTHORIZATION);
    let Some(host) = host(request.headers()).filter(|_| is_read && !has_key) else { return https_only(api, request) };

    let path = request.uri().path_and_query().map_or("/", |path| path.as_str());
    let target = match https_port(&api.config.public_addresses, host.port_u16().unwrap_or(80)) {
        443 => format!("https://{}{path}", host.host()),
        port => format!("https://{}:{port}{path}", host.host()),
    };
    web::redirect(StatusCode::PERMANENT_REDIRECT, &target)
}

/// Returns the port for a client that has spoken plain HTTP to the port `used`. Behind a balancer or
/// in a container, that need not be a port of this node.
fn https_port(addresses: &[PublicAddress], used: u16) -> u16 {
    let is_own_plain_port = addresses.iter().any(|one| !one.is_https && one.socket.port() == used);
    match addresses.iter().find(|one| one.is_https) {
        Some(https) if is_own_plain_port => https.socket.port(),
        _ if used == 80 => 443,
        _ => used,
    }
}

fn https_only(api: &ApiState, request: &Request) -> Response {
    let problem = Problem::new(Code::ValidationFailed, "this port speaks HTTPS only: use https:// in the address");
    refusal(api, request, &problem)
}

/// Returns the response to a request that reaches no endpoint.
pub fn refusal<B>(api: &ApiState, request: &Request<B>, problem: &Problem) -> Response {
    let marks = Marks { trace: api.new_trace(), node: api.node, leader: api.leader() };
    refuse(problem, request.uri().path(), &request_language(api, request.headers()), &marks)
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
