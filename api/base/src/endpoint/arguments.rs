//! The parts of a request that a handler can take as arguments, after its [`Call`].
//!
//! They are taken from left to right, and the first invalid one answers the request. Where a check
//! of the handler must come first, it takes an `ApiResult` of the argument, or a [`Later`] body.

use std::marker::PhantomData;

use agora_domain::{
    OrderId, SkuId,
    document::{DocumentBody, DocumentId},
};
use bytes::Bytes;
use schemars::JsonSchema;
use serde::de::DeserializeOwned;

use super::{Call, Endpoint};
use crate::{
    components::BodyType,
    request::{
        body::{Nothing, parse, parse_or_empty},
        checked_body::{Unchecked, valid},
        headers::{self, Expected},
    },
    response::problem::ApiResult,
};

pub trait Argument: Sized {
    /// Notes in the endpoint what a client must send.
    fn declare(_endpoint: &mut Endpoint) {}

    /// `sent` is empty unless the endpoint declares a body.
    fn take(call: &Call, sent: &ApiResult<Bytes>) -> ApiResult<Self>;
}

/// A JSON body that is parsed and checked.
pub struct Valid<B: Unchecked, const IS_OPTIONAL: bool = false>(pub B::Valid);

/// A [`Valid`] body that may be omitted, because no field of it is mandatory.
pub type OptionalValid<B> = Valid<B, true>;

/// The type of a [`Valid`] body.
pub trait ValidBody: Unchecked<Valid: Send> + DeserializeOwned + JsonSchema + Send + 'static {}

impl<B: Unchecked<Valid: Send> + DeserializeOwned + JsonSchema + Send + 'static> ValidBody for B {}

/// A JSON body that is only parsed: its types are its only rules, or its check needs the shop's state.
pub struct JsonBody<B>(pub B);

/// A JSON body that may be omitted, because no field of it is mandatory.
pub struct OptionalBody<B>(pub B);

/// The body of an action that has no fields.
pub type NoBody = OptionalBody<Nothing>;

/// A JSON body that is not parsed yet, for a handler that needs its bytes: for a fingerprint, for a
/// form, or for a type that borrows from them.
pub struct SentBody<B, const IS_OPTIONAL: bool = false>(Bytes, PhantomData<fn() -> B>);

pub type OptionalSentBody<B> = SentBody<B, true>;

impl<B, const IS_OPTIONAL: bool> SentBody<B, IS_OPTIONAL> {
    pub fn bytes(&self) -> &Bytes {
        &self.0
    }

    pub fn parse(&self) -> ApiResult<B>
    where
        B: DeserializeOwned,
    {
        if IS_OPTIONAL { parse_or_empty(&self.0) } else { parse(&self.0) }
    }

    pub fn valid(&self) -> ApiResult<B::Valid>
    where
        B: ValidBody,
    {
        valid(self.parse()?)
    }
}

impl<B: JsonSchema, const IS_OPTIONAL: bool> Argument for SentBody<B, IS_OPTIONAL> {
    fn declare(endpoint: &mut Endpoint) {
        endpoint.request = Some(BodyType::of::<B>());
        endpoint.is_body_optional = IS_OPTIONAL;
    }

    fn take(_: &Call, sent: &ApiResult<Bytes>) -> ApiResult<Self> {
        Ok(Self(sent.clone()?, PhantomData))
    }
}

impl<B: ValidBody, const IS_OPTIONAL: bool> Argument for Valid<B, IS_OPTIONAL> {
    fn declare(endpoint: &mut Endpoint) {
        SentBody::<B, IS_OPTIONAL>::declare(endpoint);
    }

    fn take(call: &Call, sent: &ApiResult<Bytes>) -> ApiResult<Self> {
        Ok(Self(SentBody::<B, IS_OPTIONAL>::take(call, sent)?.valid()?))
    }
}

impl<B: DeserializeOwned + JsonSchema> Argument for JsonBody<B> {
    fn declare(endpoint: &mut Endpoint) {
        SentBody::<B>::declare(endpoint);
    }

    fn take(_: &Call, sent: &ApiResult<Bytes>) -> ApiResult<Self> {
        Ok(Self(parse(&sent.clone()?)?))
    }
}

impl<B: DeserializeOwned + JsonSchema> Argument for OptionalBody<B> {
    fn declare(endpoint: &mut Endpoint) {
        OptionalSentBody::<B>::declare(endpoint);
    }

    fn take(_: &Call, sent: &ApiResult<Bytes>) -> ApiResult<Self> {
        Ok(Self(parse_or_empty(&sent.clone()?)?))
    }
}

/// A body that is not received yet, so that a rate limit or a permission can reject the request before its upload.
pub struct Later<A>(PhantomData<fn() -> A>);

impl<A: Argument> Later<A> {
    pub async fn receive(self, call: &mut Call) -> ApiResult<A> {
        let sent = call.body().await;
        A::take(call, &sent)
    }
}

impl<A: Argument> Argument for Later<A> {
    fn declare(endpoint: &mut Endpoint) {
        A::declare(endpoint);
        endpoint.is_body_later = true;
    }

    fn take(_: &Call, _: &ApiResult<Bytes>) -> ApiResult<Self> {
        Ok(Self(PhantomData))
    }
}

/// The header `If-Match`, which the endpoint then requires.
impl Argument for Expected {
    fn declare(endpoint: &mut Endpoint) {
        endpoint.needs_version = true;
    }

    fn take(call: &Call, _: &ApiResult<Bytes>) -> ApiResult<Self> {
        headers::if_match(&call.headers)
    }
}

/// The path parameter that is named after the kind, such as `{category_id}`.
impl<T: DocumentBody> Argument for DocumentId<T> {
    fn take(call: &Call, _: &ApiResult<Bytes>) -> ApiResult<Self> {
        call.id(&format!("{}_id", T::KIND.name))
    }
}

/// The path parameter `{order_no}`.
impl Argument for OrderId {
    fn take(call: &Call, _: &ApiResult<Bytes>) -> ApiResult<Self> {
        call.order_in_path()
    }
}

/// The path parameter `{sku_id}`.
impl Argument for SkuId {
    fn take(call: &Call, _: &ApiResult<Bytes>) -> ApiResult<Self> {
        call.id("sku_id")
    }
}

impl<A: Argument> Argument for ApiResult<A> {
    fn declare(endpoint: &mut Endpoint) {
        A::declare(endpoint);
    }

    fn take(call: &Call, sent: &ApiResult<Bytes>) -> ApiResult<Self> {
        Ok(A::take(call, sent))
    }
}
