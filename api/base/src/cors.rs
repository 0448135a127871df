//! Which pages of other sites may use the API from a browser.

use std::time::Duration;

use http::{HeaderName, HeaderValue, Method, header};
use tower_http::cors::{AllowOrigin, CorsLayer};

/// Time for which a browser remembers the permission.
const REMEMBERED: Duration = Duration::from_secs(3_600);

/// Returns a layer that allows pages of these origins, such as `https://shop.example`, or `None`
/// if there are none. Cookies are never allowed, so a page needs a bearer key of its own.
pub fn layer(origins: &[String]) -> Option<CorsLayer> {
    let origins: Vec<HeaderValue> = origins.iter().filter_map(|origin| HeaderValue::try_from(origin).ok()).collect();
    if origins.is_empty() {
        return None;
    }
    let requests = [
        header::ACCEPT_LANGUAGE,
        header::AUTHORIZATION,
        header::CONTENT_TYPE,
        header::IF_MATCH,
        header::IF_NONE_MATCH,
        HeaderName::from_static("consistency"),
        HeaderName::from_static("idempotency-key"),
        HeaderName::from_static("last-event-id"),
        HeaderName::from_static("max-staleness"),
        HeaderName::from_static("min-index"),
        HeaderName::from_static("traceparent"),
        HeaderName::from_static("x-idempotency-key"),
    ];
    let responses = [
        header::ETAG,
        header::LOCATION,
        header::RETRY_AFTER,
        HeaderName::from_static("idempotent-replayed"),
        HeaderName::from_static("ratelimit-limit"),
        HeaderName::from_static("ratelimit-remaining"),
        HeaderName::from_static("ratelimit-reset"),
        HeaderName::from_static("x-log-index"),
        HeaderName::from_static("x-missing-fonts"),
        HeaderName::from_static("x-node"),
        HeaderName::from_static("x-replaced-labels"),
        HeaderName::from_static("x-staleness-ms"),
        HeaderName::from_static("x-trace-id"),
        HeaderName::from_static("x-unprintable-orders"),
    ];
    let layer = CorsLayer::new()
        .allow_origin(AllowOrigin::list(origins))
        .allow_methods([Method::GET, Method::POST, Method::PUT, Method::PATCH, Method::DELETE])
        .allow_headers(requests)
        .expose_headers(responses)
        .max_age(REMEMBERED);
    Some(layer)
}

/// Whether a text is the origin of pages, as browsers send it.
pub fn is_origin(text: &str) -> bool {
    let host = text.strip_prefix("https://").or_else(|| text.strip_prefix("http://"));
    host.is_some_and(|host| {
        let is_host_byte = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || b"-.:[]".contains(&byte);
        !host.is_empty() && host.bytes().all(is_host_byte)
    })
}

/// Whether a text is an origin that others cannot listen to: it uses HTTPS, or is this host.
pub fn is_secure_origin(text: &str) -> bool {
    let is_local = |uri: http::Uri| matches!(uri.host(), Some("localhost" | "127.0.0.1" | "[::1]"));
    is_origin(text) && text.parse().is_ok_and(|uri| text.starts_with("https://") || is_local(uri))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_origin_is_a_scheme_and_a_host() {
        for good in ["https://shop.example", "http://localhost:3000", "https://[::1]:8443"] {
            assert!(is_origin(good), "{good}");
        }
        for bad in ["*", "shop.example", "https://", "https://shop.example/", "https://Shop.example", "null"] {
            assert!(!is_origin(bad), "{bad}");
        }
    }
}
