//! Steps before the routes of sessions: staff use only the console's host, and a customer on another host
//! gets the refresh token in the response instead of a cookie.

use agora_api_base::{
    endpoint::{Call, Endpoint, Handler},
    hosts::{console_url, is_console_host},
    request::body::fields_if_any,
    response::{
        problem::{ApiResult, Code, FieldError, Problem},
        reply::Reply,
    },
    web::shop_address,
};
use http::header::ORIGIN;
use schemars::JsonSchema;
use serde_json::Value;

/// Besides these, all routes that begin a session of staff belong to the console.
const CONSOLE_PATHS: [&str; 4] =
    ["/api/v2/auth/logout", "/api/v2/auth/password-reset", "/api/v2/auth/oidc/start", "/api/v2/me/oidc/"];

/// An extension of a request whose cookies get the prefix `__Host-`, which a subdomain cannot set.
#[derive(Clone)]
pub struct HostCookies;

/// An extension of a request whose client keeps the refresh token itself.
#[derive(Clone)]
pub struct TokenSession;

#[derive(JsonSchema)]
#[expect(dead_code, reason = "only its schema is used")]
struct SessionField {
    /// Only for customers: with `token`, the response has a `refresh_token` instead of a cookie.
    #[serde(default)]
    #[schemars(extend("enum" = ["cookie", "token"]), transform = agora_domain::form::optional)]
    session: String,
}

pub fn wrap(mut endpoint: Endpoint) -> Endpoint {
    let has_console_path = CONSOLE_PATHS.iter().any(|start| endpoint.path.starts_with(start));
    if has_console_path || endpoint.response_name() == Some("SignedIn") {
        endpoint.wrap(at_console);
    }

    // A refresh has no such choice, or a script could exchange the cookie for a token.
    if endpoint.response_name() == Some("CustomerSignedIn") && !endpoint.path.ends_with("/refresh") {
        endpoint.wrap(with_choice);
        return endpoint.body_also::<SessionField>();
    }
    endpoint
}

async fn at_console(mut call: Call, next: Handler) -> ApiResult<Reply> {
    if let Some(url) = console_url(&call.api) {
        // Browsers also send the cookie with requests from pages of the same site, such as the storefront.
        let requested = shop_address(&call.headers).unwrap_or_default();
        let is_own_page = call.headers.get(ORIGIN).is_none_or(|page| *page == url || *page == requested);
        if !is_own_page || !is_console_host(&call.api, &call.headers) {
            return Err(Problem::new(Code::Unauthenticated, format!("staff sign in at {url}/console/")));
        }
        if url.starts_with("https://") {
            call.extensions.insert(HostCookies);
        }
    }
    next(call).await
}

async fn with_choice(mut call: Call, next: Handler) -> ApiResult<Reply> {
    let mut fields = fields_if_any(call.peek_body().await?, &["\"session\""]).unwrap_or_default();
    if let Some(choice) = fields.remove("session") {
        if choice == "token" {
            call.extensions.insert(TokenSession);
        } else if choice != "cookie" {
            return Err(Problem::invalid(FieldError::body("/session", "INVALID", "must be one of cookie, token")));
        }
        call.replace_body(Value::Object(fields).to_string());
    }
    next(call).await
}
