//! Receives the rest of a request body that its handler has not read.
//!
//! Many requests are rejected before their body is read: the key is wrong, the type is not JSON, or
//! the body is too large. Most clients and proxies send a whole request before they read the
//! response, so the rest is received first, and the connection can be reused. If the rest is too
//! large or takes too long, the response has `Connection: close`, and [`crate::stream`] discards
//! the remaining bytes.

use std::{
    convert::Infallible,
    pin::Pin,
    sync::Arc,
    task::{Context, Poll},
    time::Duration,
};

use axum::response::Response;
use bytes::Bytes;
use http::{
    HeaderValue, Request, StatusCode,
    header::{CONNECTION, EXPECT},
};
use http_body_util::BodyExt;
use hyper::{
    body::{Body, Frame, Incoming, SizeHint},
    service::Service,
};
use hyper_util::service::TowerToHyperService;
use parking_lot::Mutex;

use crate::stream::{Progress, Stage};

/// Maximum time for which a response is delayed until the rest of its request has arrived.
const REST_TIMEOUT: Duration = Duration::from_secs(2);

/// The body of a request, shared by its handler and the code that receives the rest.
#[derive(Clone)]
struct SharedBody(Arc<Mutex<Shared>>);

struct Shared {
    body: Incoming,
    /// True after the first read: hyper has then sent `100 Continue` to a client that requested it
    /// with `Expect: 100-continue`.
    is_invited: bool,
    /// True after the connection broke or the transfer encoding was invalid.
    is_broken: bool,
}

impl Body for SharedBody {
    type Data = Bytes;
    type Error = hyper::Error;

    fn poll_frame(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Result<Frame<Bytes>, hyper::Error>>> {
        let mut shared = self.0.lock();
        shared.is_invited = true;
        let frame = Pin::new(&mut shared.body).poll_frame(cx);
        shared.is_broken |= matches!(frame, Poll::Ready(Some(Err(_))));
        frame
    }

    fn is_end_stream(&self) -> bool {
        self.0.lock().body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.0.lock().body.size_hint()
    }
}

impl SharedBody {
    fn new(body: Incoming) -> Self {
        Self(Arc::new(Mutex::new(Shared { body, is_invited: false, is_broken: false })))
    }

    /// Reads to the end of the body. Returns false if there are more than `bytes_max` bytes or if
    /// the body is incomplete.
    async fn discard(&mut self, bytes_max: usize) -> bool {
        let mut discarded = 0;
        while let Some(frame) = self.frame().await {
            discarded += frame.as_ref().ok().and_then(Frame::data_ref).map_or(0, Bytes::len);
            if frame.is_err() || discarded > bytes_max {
                return false;
            }
        }
        !self.0.lock().is_broken
    }

    /// Receives the rest of the body if it is likely to end soon. Returns whether the request is
    /// complete.
    async fn finish(mut self, expects_continue: bool, bytes_max: usize) -> bool {
        if self.is_end_stream() {
            return true;
        }
        let is_uninvited = expects_continue && !self.0.lock().is_invited;
        let is_too_large = self.size_hint().lower() > bytes_max as u64;
        if is_uninvited || is_too_large {
            return false;
        }
        tokio::time::timeout(REST_TIMEOUT, self.discard(bytes_max)).await.unwrap_or(false)
    }
}

/// Handles one request. The response is returned when the whole request has been received. If it is
/// not worth waiting for the rest, the response closes the connection.
pub async fn answer(
    service: TowerToHyperService<axum::Router>,
    request: Request<Incoming>,
    progress: Progress,
    bytes_max: usize,
) -> Result<Response, Infallible> {
    progress.enter(Stage::Request);
    let expects_continue = request.headers().contains_key(EXPECT);
    let (parts, body) = request.into_parts();
    let body = SharedBody::new(body);
    let mut response = service.call(Request::from_parts(parts, body.clone())).await?;
    if response.status() == StatusCode::SWITCHING_PROTOCOLS {
        return Ok(response);
    }
    // If the handler's timeout for the body has expired, there is no second wait.
    let has_time = response.status() != StatusCode::REQUEST_TIMEOUT;
    if has_time && body.finish(expects_continue, bytes_max).await {
        progress.enter(Stage::Idle);
    } else {
        response.headers_mut().insert(CONNECTION, HeaderValue::from_static("close"));
    }
    Ok(response)
}
