//! HTTP to the authority, through the proxy and with the CAs of `[outbound]`.

use std::{sync::Arc, time::Duration};

use agora_api_base::response::time::pause_ms;
use agora_connectors::{OutboundClient, root_cause};
use agora_raft::BoxFuture;
use bytes::Bytes;
use http::{Request, Response, StatusCode, header::RETRY_AFTER};
use http_body_util::{BodyExt, Limited};
use instant_acme::{BodyWrapper, BytesResponse, Error, HttpClient};
use parking_lot::Mutex;

const REQUEST_TIMEOUT: Duration = Duration::from_secs(30);
/// Maximum size of a response, in bytes. A chain of this size still fits into its document.
const RESPONSE_BYTES_MAX: usize = 32 * 1024;

#[derive(Clone)]
pub struct AcmeClient {
    client: reqwest::Client,
    retry_after: Arc<Mutex<String>>,
}

impl AcmeClient {
    pub fn new(outbound: &OutboundClient) -> Self {
        Self { client: outbound.get(), retry_after: Arc::default() }
    }

    /// Returns the `Retry-After` of a busy authority, or 0.
    pub fn demanded_pause_ms(&self, now_ms: i64) -> i64 {
        pause_ms(&self.retry_after.lock(), now_ms).unwrap_or(0)
    }

    async fn send(self, request: Request<BodyWrapper<Bytes>>) -> Result<BytesResponse, Error> {
        let (head, body) = request.into_parts();
        let Ok(body) = body.collect().await;
        let request = self.client.request(head.method, head.uri.to_string()).headers(head.headers);
        let response = request
            .body(body.to_bytes())
            .timeout(REQUEST_TIMEOUT)
            .send()
            .await
            .map_err(|error| Error::Other(format!("cannot reach {}: {}", head.uri, root_cause(&error)).into()))?;
        let (parts, body) = Response::<reqwest::Body>::from(response).into_parts();
        let body = Limited::new(body, RESPONSE_BYTES_MAX).collect().await.map_err(Error::Other)?.to_bytes();
        // These say nothing about the order or the account, so they must not become an `Error::Api`.
        if parts.status == StatusCode::TOO_MANY_REQUESTS || parts.status.is_server_error() {
            let demand = parts.headers.get(RETRY_AFTER).and_then(|value| value.to_str().ok());
            demand.unwrap_or_default().clone_into(&mut *self.retry_after.lock());
            let text = String::from_utf8_lossy(&body);
            return Err(Error::Other(format!("{} responded {}: {text}", head.uri, parts.status).into()));
        }
        Ok(BytesResponse { parts, body: Box::new(body) })
    }
}

impl HttpClient for AcmeClient {
    fn request(&self, request: Request<BodyWrapper<Bytes>>) -> BoxFuture<'static, Result<BytesResponse, Error>> {
        Box::pin(self.clone().send(request))
    }
}
