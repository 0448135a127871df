//! Requests to PayPal, with the access token of an app.

use http::{StatusCode, header::CONTENT_TYPE};
use reqwest::{Client, RequestBuilder};
use serde_json::Value;
use tokio::sync::Mutex;

use super::messages::text;
use crate::{
    exchange::{Declined, Exchanged, RESPONSE_BYTES_MAX, send, unexpected_response},
    keys::{KeyField, KeyReader},
    provider::{ProviderError, ProviderUrls},
};

pub const PAYPAL_URL: &str = "https://api-m.paypal.com";
const SANDBOX_URL: &str = "https://api-m.sandbox.paypal.com";
/// The codes of 403 and 404, for which each of PayPal's APIs has other names.
pub const FORBIDDEN: &str = "FORBIDDEN";
pub const NOT_FOUND: &str = "NOT_FOUND";

pub struct PaypalKeys {
    client_id: String,
    client_secret: String,
    is_sandbox: bool,
}

impl PaypalKeys {
    pub const FIELDS: &[KeyField] =
        &[KeyField::public("client_id"), KeyField::secret("client_secret"), KeyField::public("sandbox").optional()];

    pub fn read(reader: &mut KeyReader) -> Option<Self> {
        let client_id = reader.word("client_id");
        let client_secret = reader.word("client_secret");
        let is_sandbox =
            reader.parse("sandbox", "expected true or false", |text| text.parse::<bool>().ok()) == Some(true);
        if client_id.is_some() && client_id == client_secret {
            reader.fault("client_secret", "expected the secret of the app, not its client id");
        }
        Some(Self { client_id: client_id?, client_secret: client_secret?, is_sandbox })
    }
}

pub struct PaypalGateway {
    pub urls: ProviderUrls,
    keys: PaypalKeys,
    client: Client,
    /// Locked during its renewal, so that simultaneous calls request one token.
    token: Mutex<Option<String>>,
}

impl PaypalGateway {
    pub fn new(keys: PaypalKeys, mut urls: ProviderUrls) -> Self {
        if keys.is_sandbox && urls.base_url == PAYPAL_URL {
            SANDBOX_URL.clone_into(&mut urls.base_url);
        }
        Self { keys, client: urls.client.get(), urls, token: Mutex::default() }
    }

    pub async fn get(&self, path: &str) -> Exchanged<Value> {
        self.call(self.client.get(self.urls.of(path))).await
    }

    /// Returns null if PayPal refuses the request with `code`.
    pub async fn get_unless(&self, code: &str, path: &str) -> Result<Value, ProviderError> {
        match self.get(path).await? {
            Err(declined) if declined.code == code => Ok(Value::Null),
            other => Ok(other?),
        }
    }

    /// PayPal executes the requests with one `request_id` once.
    pub async fn post(&self, path: &str, request_id: Option<&str>, json: String) -> Exchanged<Value> {
        let mut request = self.client.post(self.urls.of(path)).header(CONTENT_TYPE, "application/json").body(json);
        if let Some(id) = request_id {
            request = request.header("paypal-request-id", id).header("prefer", "return=representation");
        }
        self.call(request).await
    }

    pub async fn patch(&self, path: &str, json: String) -> Exchanged<Value> {
        self.call(self.client.patch(self.urls.of(path)).header(CONTENT_TYPE, "application/json").body(json)).await
    }

    /// A token has the rights that the app had when it was issued.
    pub async fn forget_token(&self) {
        *self.token.lock().await = None;
    }

    async fn call(&self, request: RequestBuilder) -> Exchanged<Value> {
        let token = self.token(None).await?;
        let first = request.try_clone().ok_or_else(unexpected_response)?;
        let mut response = send(first.bearer_auth(&token), RESPONSE_BYTES_MAX).await?;
        if response.status == StatusCode::UNAUTHORIZED {
            let renewed = self.token(Some(&token)).await?;
            response = send(request.bearer_auth(renewed), RESPONSE_BYTES_MAX).await?;
        }

        let body: Value = response.json()?;
        let detail = &body["details"][0];
        let code = match response.status {
            status if status.is_success() => return Ok(Ok(body)),
            StatusCode::BAD_REQUEST | StatusCode::UNPROCESSABLE_ENTITY => {
                text(detail.get("issue").unwrap_or(&body["name"]))
            }
            StatusCode::UNAUTHORIZED => return Err(ProviderError::Keys("PayPal refuses the token of the app".into())),
            StatusCode::FORBIDDEN => FORBIDDEN,
            StatusCode::NOT_FOUND => NOT_FOUND,
            // For example, an earlier request with the same id is still running.
            _ => return Err(ProviderError::Refused(response.describe())),
        };
        let reason = text(detail.get("description").unwrap_or(&body["message"]));
        let message = format!("{reason:.160} (debug id {:.40})", text(&body["debug_id"]));
        Ok(Err(Declined { code: code.to_owned(), message }))
    }

    async fn token(&self, expired: Option<&str>) -> Result<String, ProviderError> {
        let mut token = self.token.lock().await;
        if let Some(valid) = token.as_deref().filter(|known| Some(*known) != expired) {
            return Ok(valid.to_owned());
        }

        let request = self
            .client
            .post(self.urls.of("/v1/oauth2/token"))
            .basic_auth(&self.keys.client_id, Some(&self.keys.client_secret))
            .header(CONTENT_TYPE, "application/x-www-form-urlencoded")
            .body("grant_type=client_credentials");
        let granted: Value = send(request, RESPONSE_BYTES_MAX).await?.json()?;
        let Some(granted) = granted["access_token"].as_str() else {
            let advice = "PayPal refuses client_id or client_secret: check them, and whether they are for its sandbox";
            return Err(ProviderError::Keys(advice.into()));
        };
        Ok(token.insert(granted.to_owned()).clone())
    }
}
