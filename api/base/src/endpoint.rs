//! The table of endpoints.
//!
//! An [`Endpoint`] describes itself completely: method, path, required key, query parameters, and
//! the schemas of request and response. The router, the OpenAPI document, the metrics and the tests
//! over all routes are built from the same table, so they always agree on which routes exist. The
//! body, `If-Match` and the response are those of the handler's signature.

mod arguments;
mod call;
pub mod disk_guard;
mod inner;
mod key_change;
pub mod maintenance;
pub mod node_rules;
mod replay;
mod signature;
mod steps;

use std::{future::Future, sync::Arc};

use agora_domain::people::{Permission, Permissions};
use futures_util::future::BoxFuture;
use http::{Method, StatusCode, Uri};
use schemars::JsonSchema;

pub use self::{
    arguments::{
        Argument, JsonBody, Later, NoBody, OptionalBody, OptionalSentBody, OptionalValid, SentBody, Valid, ValidBody,
    },
    call::{Call, odd_answer, written_document},
    signature::{DeclaredReply, HandlerFn},
    steps::{router, unknown_path},
};
use crate::{
    access::{
        auth::Access,
        permissions::{AccessRules, OpenTo},
    },
    components::{BodyType, DeriveSchema},
    request::query::Query,
    response::{
        problem::{ApiResult, Code},
        reply::Reply,
    },
};

/// Handles a call and returns the reply or a problem.
pub type Handler = Arc<dyn Fn(Call) -> BoxFuture<'static, ApiResult<Reply>> + Send + Sync>;

/// One method on one path.
#[derive(Clone)]
pub struct Endpoint {
    pub method: Method,
    /// Route template, with path parameters in braces, such as `{id}`.
    pub path: &'static str,
    pub access: Access,
    pub rules: AccessRules,
    /// Name in the OpenAPI document, in camelCase.
    pub operation: &'static str,
    /// One sentence for the OpenAPI document.
    pub summary: &'static str,
    /// Names of the accepted query parameters; any other is rejected.
    pub query: &'static [&'static str],
    /// Returns the schema of a path or query parameter, unless it is one of
    /// [`crate::request::parameters`] that many endpoints share.
    pub parameter: fn(&str) -> Option<serde_json::Value>,
    /// Method and path of the endpoint that new programs should use instead.
    pub successor: Option<&'static str>,
    /// Whether an idempotency key is required, as for all writes to the shop.
    pub is_keyed: bool,
    /// Whether `If-Match` is required.
    pub needs_version: bool,
    pub request: Option<BodyType>,
    pub(crate) further_request_fields: Vec<DeriveSchema>,
    /// Whether the request body is a file instead of JSON.
    pub takes_file: bool,
    /// Whether the request body may be omitted.
    pub is_body_optional: bool,
    /// Whether the handler receives the body itself.
    is_body_later: bool,
    pub response: Option<BodyType>,
    pub(crate) further_response_fields: Vec<DeriveSchema>,
    /// The status of [`Self::response`].
    pub status: StatusCode,
    /// The response with status 202 that the endpoint sends if a person must approve the
    /// request first.
    pub pending_response: Option<BodyType>,
    pub file_type: Option<&'static str>,
    /// Whether JSON is compressed for a client that accepts it.
    pub is_packed: bool,
    /// The size of a body that it accepts even if the configuration allows less, in bytes.
    pub body_bytes_max: usize,
    /// Errors that other endpoints of its form do not return.
    pub further_errors: &'static [Code],
    handler: Handler,
}

impl Endpoint {
    fn new<A, H: HandlerFn<A>>(
        method: Method,
        path: &'static str,
        access: Access,
        operation: &'static str,
        handler: H,
    ) -> Self {
        let start = Arc::new(move |call, sent: &_| handler.start(call, sent));
        Self::declared(method, path, access, operation, H::declare, start)
    }

    #[inline(never)]
    fn declared(
        method: Method,
        path: &'static str,
        access: Access,
        operation: &'static str,
        declare: fn(&mut Self),
        start: Arc<signature::Start>,
    ) -> Self {
        let mut endpoint = Self {
            method,
            path,
            access,
            rules: AccessRules::default(),
            operation,
            summary: "",
            query: &[],
            parameter: |_| None,
            successor: None,
            is_keyed: false,
            needs_version: false,
            request: None,
            further_request_fields: Vec::new(),
            takes_file: false,
            is_body_optional: false,
            is_body_later: false,
            response: None,
            further_response_fields: Vec::new(),
            status: StatusCode::OK,
            pending_response: None,
            file_type: None,
            is_packed: false,
            body_bytes_max: 0,
            further_errors: &[],
            handler: signature::without_body(Arc::clone(&start)),
        };

        declare(&mut endpoint);
        if endpoint.request.is_some() && !endpoint.is_body_later {
            endpoint.handler = signature::with_body(start);
        }
        endpoint
    }

    /// An endpoint that only reads.
    pub fn get<A>(path: &'static str, access: Access, operation: &'static str, handler: impl HandlerFn<A>) -> Self {
        Self::new(Method::GET, path, access, operation, handler)
    }

    /// An endpoint that writes to the shop. It requires an idempotency key.
    pub fn write<A>(method: Method, path: &'static str, operation: &'static str, handler: impl HandlerFn<A>) -> Self {
        let mut endpoint = Self::new(method, path, Access::Shop, operation, handler);
        endpoint.is_keyed = true;
        endpoint
    }

    /// An endpoint that receives a file, evaluates it and writes nothing.
    pub fn evaluate<A>(path: &'static str, operation: &'static str, handler: impl HandlerFn<A>) -> Self {
        let mut endpoint = Self::new(Method::POST, path, Access::Shop, operation, handler);
        endpoint.takes_file = true;
        endpoint
    }

    /// An endpoint for cluster administration. Its actions are idempotent, so it requires no
    /// idempotency key.
    pub fn act<A>(method: Method, path: &'static str, operation: &'static str, handler: impl HandlerFn<A>) -> Self {
        Self::new(method, path, Access::Admin, operation, handler)
    }

    /// An endpoint for signing in and for sessions. It requires neither a key nor an idempotency key:
    /// the request proves by itself who sends it.
    pub fn sign_in<A>(path: &'static str, operation: &'static str, handler: impl HandlerFn<A>) -> Self {
        Self::new(Method::POST, path, Access::SignIn, operation, handler)
    }

    /// An endpoint that another service calls. The handler must verify the signature of the body.
    pub fn callback<A>(path: &'static str, operation: &'static str, handler: impl HandlerFn<A>) -> Self {
        Self::new(Method::POST, path, Access::SignIn, operation, handler).takes_file()
    }

    /// Sets who may use the endpoint.
    pub fn requires(mut self, access: Access) -> Self {
        self.access = access;
        self
    }

    /// Opens the endpoint to staff and programs with a permission.
    pub fn needs(mut self, permission: Permission) -> Self {
        self.rules.permission = Some(permission);
        self
    }

    /// Also opens the endpoint to each of these permissions. The handler must check what a request needs.
    pub fn or_needs(mut self, permissions: &[Permission]) -> Self {
        self.rules.alternatives = Permissions::of(permissions);
        self
    }

    /// Opens the endpoint to buyers. The handler must check that the account, cart or order is the
    /// buyer's own.
    pub fn open_to(mut self, buyers: OpenTo) -> Self {
        self.rules.open_to = Some(buyers);
        self
    }

    /// Opens the endpoint to clients that may only use the data of one account. It must have no data of
    /// customers, or its handler must check the account with [`crate::access::own_account`].
    pub fn for_one_account(mut self) -> Self {
        self.rules.is_for_one_account = true;
        self
    }

    /// Sets the sentence for the OpenAPI document.
    pub fn about(mut self, summary: &'static str) -> Self {
        self.summary = summary;
        self
    }

    /// Sets the accepted query parameters.
    pub fn reads(mut self, query: &'static [&'static str]) -> Self {
        self.query = query;
        self
    }

    /// Sets the schemas of the path and query parameters that are this endpoint's own.
    pub fn describes(mut self, parameter: fn(&str) -> Option<serde_json::Value>) -> Self {
        self.parameter = parameter;
        self
    }

    /// Marks the endpoint as deprecated. It keeps working.
    pub fn replaced_by(mut self, successor: &'static str) -> Self {
        self.successor = Some(successor);
        self
    }

    /// Declares that the request body is a file.
    pub fn takes_file(mut self) -> Self {
        self.takes_file = true;
        self
    }

    pub fn gives_pdf(self) -> Self {
        self.gives_file("application/pdf")
    }

    pub fn gives_file(mut self, media_type: &'static str) -> Self {
        self.file_type = Some(media_type);
        self
    }

    pub fn takes_up_to(mut self, body_bytes_max: usize) -> Self {
        self.body_bytes_max = body_bytes_max;
        self
    }

    /// Compresses the response: for large ones that the console loads first, and again every few seconds.
    pub fn packed(mut self) -> Self {
        self.is_packed = true;
        self
    }

    pub fn may_fail_with(mut self, codes: &'static [Code]) -> Self {
        self.further_errors = codes;
        self
    }

    /// Declares that the request body is a file, or JSON that the handler receives itself.
    pub fn takes_file_or<T: JsonSchema>(mut self) -> Self {
        self.request = Some(BodyType::of::<T>());
        self.takes_file()
    }

    /// Declares the fields of `T`, which a step before the handler takes out of the body.
    pub fn body_also<T: JsonSchema>(mut self) -> Self {
        self.further_request_fields.push(T::json_schema);
        self
    }

    /// Declares the response of a handler that serves several kinds, and so has no type of its own.
    pub(crate) fn returns<T: JsonSchema>(mut self) -> Self {
        self.response = Some(BodyType::of::<T>());
        self
    }

    /// Declares the fields of `T`, which a step after the handler may add to the response.
    pub fn returns_also<T: JsonSchema>(mut self) -> Self {
        self.further_response_fields.push(T::json_schema);
        self
    }

    pub fn request_name(&self) -> Option<&str> {
        self.request.as_ref().map(|body| &*body.name)
    }

    pub fn response_name(&self) -> Option<&str> {
        self.response.as_ref().map(|body| &*body.name)
    }

    pub(crate) fn handler(&self) -> Handler {
        Arc::clone(&self.handler)
    }

    /// Replaces the handler with one that receives the previous one.
    pub fn wrap<F, R>(&mut self, outer: F)
    where
        F: Fn(Call, Handler) -> R + Send + Sync + 'static,
        R: Future<Output = ApiResult<Reply>> + Send + 'static,
    {
        let inner = self.handler();
        self.handler = Arc::new(move |call| Box::pin(outer(call, Arc::clone(&inner))));
    }

    fn parse_query<'a>(&self, uri: &'a Uri) -> ApiResult<Query<'a>> {
        match self.access {
            Access::Open => Ok(Query::of_probe(uri.query(), self.query)),
            _ => Query::parse(uri.query(), self.query),
        }
    }
}
