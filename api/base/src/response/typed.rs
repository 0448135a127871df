//! Responses whose type names their status and their body. An endpoint takes both from the return
//! type of its handler, so it cannot publish one thing and send another.

use std::{marker::PhantomData, time::Duration};

use agora_actors::{ReadView, Written};
use http::HeaderName;
use serde::Serialize;

use super::{problem::Success, reply::Reply};

/// 200 with a `T`.
pub type Json<T> = TypedReply<T, 200>;
/// 201 with a `T`.
pub type Created<T> = TypedReply<T, 201>;
/// 202 with a `T`, because the work continues after the response.
pub type Accepted<T> = TypedReply<T, 202>;

/// A response with a `T` as JSON. The body is already written, so a view that borrows its data can
/// be returned as a `View<'static>`.
#[derive(Debug)]
pub struct TypedReply<T, const STATUS: u16>(Reply, PhantomData<fn(T)>);

/// The response `R`, or 202 with a `P` if a person must approve the request first.
#[derive(Debug)]
pub enum OrPending<R, P> {
    Done(R),
    Pending(Accepted<P>),
}

impl<T, const STATUS: u16> TypedReply<T, STATUS> {
    pub(crate) const SUCCESS: Success = match STATUS {
        200 => Success::Ok,
        201 => Success::Created,
        202 => Success::Accepted,
        _ => panic!("a response with a body has the status 200, 201 or 202"),
    };

    pub fn new(body: &T) -> Self
    where
        T: Serialize,
    {
        Self::unchecked(Reply::json(Self::SUCCESS, body))
    }

    /// Writes all keys in alphabetical order, in which the endpoints for operators were released.
    pub fn sorted(body: &T) -> Self
    where
        T: Serialize,
    {
        Self::unchecked(Reply::json(Self::SUCCESS, &serde_json::json!(body)))
    }

    /// 304: the client already has this version.
    pub fn not_modified(version: u64) -> Self {
        Self::unchecked(Reply::not_modified(version))
    }

    /// Accepts what was not written from a `T`, such as a file that the client has chosen instead.
    /// Only the tests compare it with the schema.
    pub fn unchecked(reply: Reply) -> Self {
        Self(reply, PhantomData)
    }

    /// Adds the log index of the write, and whether its outcome was already stored.
    pub fn written(self, written: &Written) -> Self {
        self.written_at(written.index, written.replayed)
    }

    pub fn written_at(self, index: u64, replayed: bool) -> Self {
        Self::unchecked(self.0.written(index, replayed))
    }

    /// Adds the log index and the staleness of the rows that were read.
    pub fn read(self, view: &ReadView) -> Self {
        self.read_at(view.index(), view.staleness())
    }

    pub fn read_at(self, index: u64, staleness: Option<Duration>) -> Self {
        Self::unchecked(self.0.read(index, staleness))
    }

    /// Adds the header `ETag`.
    pub fn version(self, version: u64) -> Self {
        Self::unchecked(self.0.version(version))
    }

    /// Adds the header `Location`.
    pub fn at(self, location: String) -> Self {
        Self::unchecked(self.0.at(location))
    }

    /// Adds a header `Set-Cookie`. The response is then not stored by any cache.
    pub fn cookie(self, cookie: String) -> Self {
        Self::unchecked(self.0.cookie(cookie))
    }

    /// Adds a header, unless its value is empty or invalid.
    pub fn with_header(self, name: HeaderName, value: &str) -> Self {
        Self::unchecked(self.0.with_header(name, value))
    }
}

impl<T, const STATUS: u16> From<TypedReply<T, STATUS>> for Reply {
    fn from(typed: TypedReply<T, STATUS>) -> Self {
        typed.0
    }
}

impl<R: Into<Self>, P> From<OrPending<R, P>> for Reply {
    fn from(response: OrPending<R, P>) -> Self {
        match response {
            OrPending::Done(done) => done.into(),
            OrPending::Pending(pending) => pending.into(),
        }
    }
}
