//! Derives the body, the `If-Match` and the response of an endpoint from the signature of its handler.
//!
//! This code is compiled once for each handler, so it has no `async` block of its own.

use std::{future::Future, sync::Arc};

use bytes::Bytes;
use futures_util::{FutureExt, future::BoxFuture};
use schemars::JsonSchema;

use super::{Call, Endpoint, Handler, arguments::Argument};
use crate::{
    components::BodyType,
    response::{
        problem::ApiResult,
        reply::Reply,
        typed::{OrPending, TypedReply},
    },
};

type Started = BoxFuture<'static, ApiResult<Reply>>;
pub(super) type Start = dyn Fn(Call, &ApiResult<Bytes>) -> ApiResult<Started> + Send + Sync;

/// The success of a handler.
pub trait DeclaredReply: Into<Reply> + 'static {
    fn declare(endpoint: &mut Endpoint);
}

/// A file, a stream or a text. JSON is a [`TypedReply`].
impl DeclaredReply for Reply {
    fn declare(_: &mut Endpoint) {}
}

impl<T: JsonSchema + 'static, const STATUS: u16> DeclaredReply for TypedReply<T, STATUS> {
    fn declare(endpoint: &mut Endpoint) {
        endpoint.status = Self::SUCCESS.status();
        endpoint.response = Some(BodyType::of::<T>());
    }
}

impl<R: DeclaredReply, P: JsonSchema + 'static> DeclaredReply for OrPending<R, P> {
    fn declare(endpoint: &mut Endpoint) {
        R::declare(endpoint);
        endpoint.pending_response = Some(BodyType::of::<P>());
    }
}

/// An async function of a [`Call`] and up to three [`Argument`]s. `A` lists their types.
#[diagnostic::on_unimplemented(
    note = "a handler takes a `Call` and up to three `Argument`s, and returns an `ApiResult` of `Json`, `Created`, \
            `Accepted`, `OrPending` or `Reply`. It must not hold a value that is not `Send` across an `await`"
)]
pub trait HandlerFn<A>: Send + Sync + 'static {
    fn declare(endpoint: &mut Endpoint);

    fn start(&self, call: Call, sent: &ApiResult<Bytes>) -> ApiResult<Started>;
}

impl<H, F, R> HandlerFn<()> for H
where
    H: Fn(Call) -> F + Send + Sync + 'static,
    F: Future<Output = ApiResult<R>> + Send + 'static,
    R: DeclaredReply,
{
    fn declare(endpoint: &mut Endpoint) {
        R::declare(endpoint);
    }

    fn start(&self, call: Call, _: &ApiResult<Bytes>) -> ApiResult<Started> {
        Ok(untyped(Box::pin(self(call))))
    }
}

impl<H, F, R, A: Argument> HandlerFn<(A,)> for H
where
    H: Fn(Call, A) -> F + Send + Sync + 'static,
    F: Future<Output = ApiResult<R>> + Send + 'static,
    R: DeclaredReply,
{
    fn declare(endpoint: &mut Endpoint) {
        A::declare(endpoint);
        R::declare(endpoint);
    }

    fn start(&self, call: Call, sent: &ApiResult<Bytes>) -> ApiResult<Started> {
        let first = A::take(&call, sent)?;
        Ok(untyped(Box::pin(self(call, first))))
    }
}

impl<H, F, R, A: Argument, B: Argument> HandlerFn<(A, B)> for H
where
    H: Fn(Call, A, B) -> F + Send + Sync + 'static,
    F: Future<Output = ApiResult<R>> + Send + 'static,
    R: DeclaredReply,
{
    fn declare(endpoint: &mut Endpoint) {
        A::declare(endpoint);
        B::declare(endpoint);
        R::declare(endpoint);
    }

    fn start(&self, call: Call, sent: &ApiResult<Bytes>) -> ApiResult<Started> {
        let first = A::take(&call, sent)?;
        let second = B::take(&call, sent)?;
        Ok(untyped(Box::pin(self(call, first, second))))
    }
}

impl<H, F, R, A: Argument, B: Argument, C: Argument> HandlerFn<(A, B, C)> for H
where
    H: Fn(Call, A, B, C) -> F + Send + Sync + 'static,
    F: Future<Output = ApiResult<R>> + Send + 'static,
    R: DeclaredReply,
{
    fn declare(endpoint: &mut Endpoint) {
        A::declare(endpoint);
        B::declare(endpoint);
        C::declare(endpoint);
        R::declare(endpoint);
    }

    fn start(&self, call: Call, sent: &ApiResult<Bytes>) -> ApiResult<Started> {
        let first = A::take(&call, sent)?;
        let second = B::take(&call, sent)?;
        let third = C::take(&call, sent)?;
        Ok(untyped(Box::pin(self(call, first, second, third))))
    }
}

/// Takes a box, so that it is compiled once for each type of response, not for each handler.
fn untyped<R: DeclaredReply>(handling: BoxFuture<'static, ApiResult<R>>) -> Started {
    Box::pin(handling.map(|result| result.map(R::into)))
}

pub(super) fn without_body(start: Arc<Start>) -> Handler {
    let failed = |problem| -> Started { Box::pin(std::future::ready(Err(problem))) };
    Arc::new(move |call| start(call, &Ok(Bytes::new())).unwrap_or_else(failed))
}

/// Returns a handler that receives the body before it takes the arguments.
pub(super) fn with_body(start: Arc<Start>) -> Handler {
    Arc::new(move |mut call: Call| {
        let start = Arc::clone(&start);
        Box::pin(async move {
            let sent = call.body().await;
            let started = start(call, &sent)?;
            drop(sent);
            started.await
        })
    })
}
