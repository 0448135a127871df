//! Error responses. [`codes`] has the table of codes and statuses.
//!
//! Handlers return [`Problem`]s, which are converted to HTTP in the very last step. The body is
//! `application/problem+json` (RFC 9457) with Agora's `code`, `message` and `details` in addition.
//! There are exactly three kinds:
//!
//! - The request is invalid (400, 401, 403, 413, 415, 422, 428): it had no effect, and nothing is
//!   stored.
//! - The shop rejected the request (404, 409, 412 from a decision): the rejection is stored under
//!   the idempotency key and replayed byte for byte. Its body must be the same on every node and at
//!   every time, so its `trace_id` is that of the request that was decided first. The trace id of
//!   the current request is in the header `X-Trace-Id`.
//! - The system could not process the request, or does not know the outcome (5xx): the body always
//!   has `applied`, which is `false` or `"unknown"`.

mod codes;
mod details;

use std::{borrow::Cow, io, time::Duration};

use agora_actors::{ReadError, WriteError};
use agora_domain::{
    ErrorText, Rejection,
    check::FieldFault,
    document::{CodedRefusal, state::UnreadableBody},
};
use agora_language::{KeyedMessage, Language};
use schemars::JsonSchema;
use serde::{Serialize, Serializer};
use serde_json::Value;

use crate::{
    response::{
        money::MoneyView,
        text::{Text, Trace},
    },
    shared::{order_status::Transitions, sku_view::SkuView},
};

pub use agora_domain::check::FIELD_ERRORS_MAX;
pub use codes::{Code, Success};
pub use details::{Details, ShortageView, write_shortages};

#[derive(Clone, Copy, Debug, PartialEq, Eq, JsonSchema)]
#[schemars(inline, with = "Value", extend("anyOf" = [{"type": "boolean"}, {"type": "string", "enum": ["unknown"]}]))]
pub enum WasApplied {
    /// The request had no effect.
    No,
    /// The request may have had an effect, or may still have one.
    Unknown,
}

impl Serialize for WasApplied {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self {
            Self::No => serializer.serialize_bool(false),
            Self::Unknown => serializer.serialize_str("unknown"),
        }
    }
}

/// One error in a request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct FieldError {
    /// JSON pointer into the body. Empty for the body as a whole, and for headers and parameters.
    pub pointer: String,
    /// Name of the query parameter, or `path`, if the error is there.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub parameter: Option<Cow<'static, str>>,
    /// Name of the header, if the error is there.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub header: Option<&'static str>,
    /// For programs, such as `OUT_OF_RANGE`.
    pub code: &'static str,
    #[serde(flatten, serialize_with = "agora_language::write_with_key")]
    #[schemars(with = "KeyedMessage<'static>")]
    pub message: ErrorText,
}

impl FieldError {
    /// An error in the request body.
    pub fn body(pointer: impl Into<String>, code: &'static str, message: impl Into<ErrorText>) -> Self {
        Self { pointer: pointer.into(), parameter: None, header: None, code, message: message.into() }
    }

    /// An error in the query string or the path.
    pub fn parameter(
        parameter: impl Into<Cow<'static, str>>,
        code: &'static str,
        message: impl Into<ErrorText>,
    ) -> Self {
        let parameter = Some(parameter.into());
        Self { pointer: String::new(), parameter, header: None, code, message: message.into() }
    }

    /// An error in a header.
    pub fn header(header: &'static str, code: &'static str, message: impl Into<ErrorText>) -> Self {
        Self { pointer: String::new(), parameter: None, header: Some(header), code, message: message.into() }
    }
}

/// An error response, before its conversion to HTTP.
#[derive(Clone, Debug)]
pub struct Problem {
    pub code: Code,
    /// Describes this occurrence, in lower case and with the compared values.
    pub detail: Cow<'static, str>,
    pub details: Option<Box<Details>>,
    /// For 400: all errors that were found.
    pub errors: Vec<FieldError>,
    pub applied: WasApplied,
    /// Log index of the entry that holds this rejection. `Some` means that the rejection is stored
    /// under the idempotency key, so its body must not contain anything that differs between nodes
    /// or over time.
    pub log_index: Option<u64>,
    /// For a stored rejection: trace id of the request that was decided.
    pub decided_trace: Option<u128>,
    /// Whether the rejection was already stored under the idempotency key.
    pub replayed: bool,
    /// Time after which the client should retry.
    pub retry_after: Option<Duration>,
    /// For 405: the methods that the path supports.
    pub allow: Option<String>,
    /// For 412: the current version.
    pub etag: Option<u64>,
    /// For 415 because of a compressed body: the accepted encoding.
    pub accept_encoding: Option<&'static str>,
}

/// The result of a handler. Problems are boxed because they are large and rare.
pub type ApiResult<T> = Result<T, Box<Problem>>;

impl Problem {
    /// Creates a problem without an effect on the shop.
    pub fn new(code: Code, detail: impl Into<Cow<'static, str>>) -> Box<Self> {
        Box::new(Self {
            code,
            detail: detail.into(),
            details: None,
            errors: Vec::new(),
            applied: WasApplied::No,
            log_index: None,
            decided_trace: None,
            replayed: false,
            retry_after: None,
            allow: None,
            etag: None,
            accept_encoding: None,
        })
    }

    pub fn with(mut self: Box<Self>, details: Details) -> Box<Self> {
        self.details = Some(Box::new(details));
        self
    }

    /// Sets `details.reason`, by which programs tell apart the problems that share a code.
    pub fn because(self: Box<Self>, reason: &str) -> Box<Self> {
        self.with(Details::Coded(serde_json::json!({"reason": reason})))
    }

    /// Sets the time after which the client should retry.
    pub fn after(mut self: Box<Self>, delay: Duration) -> Box<Self> {
        self.retry_after = Some(delay);
        self
    }

    /// Marks an error that follows a write, so that it does not claim that nothing was applied.
    pub fn after_write(mut self: Box<Self>) -> Box<Self> {
        self.applied = WasApplied::Unknown;
        self
    }

    /// 400 with one error.
    pub fn invalid(error: FieldError) -> Box<Self> {
        Self::invalid_all(vec![error])
    }

    /// 400 with all errors; there must be at least one.
    pub fn invalid_all(errors: Vec<FieldError>) -> Box<Self> {
        Self::of_errors(Code::ValidationFailed, errors)
    }

    /// Another 400 with its errors. The message of the first one becomes the detail.
    pub fn of_errors(code: Code, errors: Vec<FieldError>) -> Box<Self> {
        let detail = match errors.as_slice() {
            [] => String::from("the request is invalid"),
            [only] => only.message.to_string(),
            [first, rest @ ..] => format!("{} (and {} more)", first.message, rest.len()),
        };
        let mut problem = Self::new(code, detail);
        problem.errors = errors;
        problem
    }

    /// 404 for an object, by id.
    pub fn not_found(kind: &'static str, id: impl Into<String>) -> Box<Self> {
        let id = id.into();
        Self::new(Code::NotFound, format!("{kind} {id} does not exist")).with(Details::Id { kind, id })
    }

    /// A rejection by the shop. The log entry at `index` holds it, and `trace` is the trace id of
    /// the request that was decided.
    pub fn rejected(rejection: &Rejection, index: u64, trace: u128, replayed: bool) -> Box<Self> {
        let mut problem = Self::from(rejection);
        problem.log_index = Some(index);
        problem.decided_trace = Some(trace);
        problem.replayed = replayed;
        Box::new(problem)
    }

    /// 500 for a read that failed because of the storage, such as a broken disk. Convert the error of a read of
    /// the feed with `?` instead, which answers 503 while the archive is unavailable.
    pub fn storage(error: impl std::fmt::Display) -> Box<Self> {
        Self::of_storage(&error)
    }

    fn of_storage(error: &dyn std::fmt::Display) -> Box<Self> {
        Self::new(Code::Internal, format!("the storage failed: {error}"))
    }

    /// Serializes the body. `trace` is the trace id of the current request; a stored rejection
    /// shows that of the request that was decided.
    pub fn body(&self, instance: &str, trace: u128, language: &Language) -> Vec<u8> {
        let mut bytes = Vec::with_capacity(512);
        // Writing to a vector only fails for maps with keys other than strings, and there are none.
        serde_json::to_writer(&mut bytes, &self.view(instance, trace, language))
            .expect("a problem is made of text, numbers and lists");
        bytes
    }

    /// Returns the body as a value that can be part of another body, such as that of a batch.
    pub fn view<'a>(&'a self, instance: &'a str, trace: u128, language: &'a Language) -> ProblemView<'a> {
        ProblemView {
            kind: TypeUri(self.code),
            title: self.code.title(),
            status: self.code.status().as_u16(),
            detail: &self.detail,
            instance,
            code: self.code.as_str(),
            message: self.code.message(language),
            details: self.details.as_deref(),
            errors: &self.errors,
            trace_id: Text(Trace(self.decided_trace.unwrap_or(trace))),
            log_index: self.log_index,
            applied: self.applied,
            retryable: self.code.retryable(),
        }
    }
}

struct TypeUri(Code);

impl Serialize for TypeUri {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(&format_args!("https://agora.dev/errors/{}", self.0.as_str()))
    }
}

/// An error, as in RFC 9457.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Problem")]
pub struct ProblemView<'a> {
    /// Identifies the kind of problem, like `code`.
    #[serde(rename = "type")]
    #[schemars(with = "String")]
    kind: TypeUri,
    title: &'static str,
    /// The HTTP status.
    status: u16,
    /// Describes this case in English, with the compared values.
    detail: &'a str,
    /// The path of the request.
    instance: &'a str,
    /// For programs. It is never translated or renamed.
    #[schemars(extend("enum" = Code::ALL.map(Code::as_str).as_slice()))]
    code: &'static str,
    /// For people, in the language of `Accept-Language`.
    message: &'a str,
    /// The values of this case. Its fields depend on `code`.
    #[serde(skip_serializing_if = "Option::is_none")]
    details: Option<&'a Details>,
    /// With 400: everything that is wrong.
    #[serde(skip_serializing_if = "<[FieldError]>::is_empty")]
    errors: &'a [FieldError],
    trace_id: Text<Trace>,
    /// Present if the rejection is stored under the idempotency key.
    #[serde(skip_serializing_if = "Option::is_none")]
    log_index: Option<u64>,
    /// False if this request had no effect. With `unknown`, repeat it with the same key.
    applied: WasApplied,
    /// Whether the same request can succeed later without a change.
    retryable: bool,
}

impl From<Vec<FieldFault>> for Box<Problem> {
    fn from(faults: Vec<FieldFault>) -> Self {
        let errors = faults.into_iter().map(|fault| FieldError::body(fault.pointer, fault.code, fault.message));
        Problem::invalid_all(errors.collect())
    }
}

impl From<&Rejection> for Problem {
    /// Maps rejections to codes. The status is always 404, 409 or 412, which are the stored ones.
    fn from(rejection: &Rejection) -> Self {
        let detail = rejection.to_string();
        let (code, details) = match rejection {
            Rejection::AccountNotFound(id) => (Code::NotFound, Details::Id { kind: "account", id: id.to_string() }),
            Rejection::OrderNotFound(id) => (Code::NotFound, Details::Id { kind: "order", id: id.to_string() }),
            Rejection::SkusNotFound(ids) => (Code::NotFound, Details::Skus { sku_ids: ids.clone() }),
            Rejection::NotSellable(ids) => (Code::SkuNotSellable, Details::Skus { sku_ids: ids.clone() }),
            Rejection::Shortage { shortages, invalid_coupons } => (
                Code::InventoryShortage,
                Details::Shortage { shortages: shortages.clone(), invalid_coupons: invalid_coupons.clone() },
            ),
            Rejection::CouponsInvalid(coupons) => {
                (Code::CouponInvalid, Details::Coupons { invalid_coupons: coupons.clone() })
            }
            Rejection::CurrencyMismatch { left, right } => (
                Code::CurrencyMismatch,
                Details::Currencies { left: MoneyView::from(*left), right: MoneyView::from(*right) },
            ),
            Rejection::LimitExceeded { what, limit } => {
                (Code::LimitExceeded, Details::Limit { what: what.clone(), limit: *limit })
            }
            Rejection::InsufficientBalance { requested, available } => (
                Code::InsufficientBalance,
                Details::Amounts { requested: MoneyView::from(*requested), available: MoneyView::from(*available) },
            ),
            Rejection::InvalidTransition { order, from, to } => (
                Code::InvalidTransition,
                Details::Transition {
                    order_no: order.number(),
                    status: from.as_str(),
                    requested: to.as_str(),
                    allowed_transitions: Transitions(from.next()),
                },
            ),
            Rejection::VersionMismatch { expected, current } => (
                Code::VersionMismatch,
                Details::Version {
                    expected_version: *expected,
                    current_version: current.version,
                    current: SkuView::new(current, current.index),
                },
            ),
            Rejection::CodeTaken { code, owner } => (
                Code::DuplicateExternalId,
                Details::Duplicate { sku_code: code.clone(), existing_id: owner.to_string() },
            ),
            Rejection::Coded(refusal) => return Self::from(refusal),
        };
        let mut problem = Self::new(code, detail).with(details);
        if let Rejection::VersionMismatch { current, .. } = rejection {
            problem.etag = Some(current.version);
        }
        *problem
    }
}

impl From<&CodedRefusal> for Problem {
    fn from(refusal: &CodedRefusal) -> Self {
        // Only codes that every node of the cluster knows are stored.
        let code = Code::find(&refusal.code).unwrap_or(Code::InvalidTransition);
        let details: Value = serde_json::from_str(&refusal.details).unwrap_or_default();
        let current_version = details["current_version"].as_u64();
        let mut problem = Self::new(code, refusal.detail.clone()).with(Details::Coded(details));
        problem.etag = current_version.filter(|_| code == Code::VersionMismatch);
        *problem
    }
}

/// Time after which a client may retry. An upgrade takes longer, because somebody has to finish it.
const SOON: Duration = Duration::from_secs(1);
const AFTER_UPGRADE: Duration = Duration::from_secs(30);

impl From<agora_storage::Error> for Box<Problem> {
    fn from(error: agora_storage::Error) -> Self {
        if agora_actors::read::is_archive_unavailable(&error) {
            return Problem::new(Code::ArchiveUnavailable, error.to_string());
        }
        Problem::storage(error)
    }
}

impl From<Box<Problem>> for io::Error {
    fn from(problem: Box<Problem>) -> Self {
        Self::other(problem.detail.into_owned())
    }
}

impl From<agora_actors::read::PastError> for Box<Problem> {
    fn from(error: agora_actors::read::PastError) -> Self {
        use agora_actors::read::PastError;
        match error {
            PastError::Storage(error) => error.into(),
            PastError::NotRecorded { oldest_index } => {
                let detail =
                    format!("changes before release 0.8 cannot be undone: use an index from {oldest_index} on");
                let details = Details::Coded(serde_json::json!({"oldest_index": oldest_index}));
                Problem::new(Code::AsOfOutOfRange, detail).with(details)
            }
            PastError::TooFar => Problem::new(
                Code::AsOfOutOfRange,
                "too much has changed since then: request a later time or fewer SKUs, or export the stock",
            ),
        }
    }
}

impl From<UnreadableBody> for Box<Problem> {
    fn from(error: UnreadableBody) -> Self {
        Problem::storage(error)
    }
}

impl From<WriteError> for Box<Problem> {
    fn from(error: WriteError) -> Self {
        match error {
            WriteError::NoLeader => {
                Problem::new(Code::NoLeader, "there is no leader at the moment: the request had no effect, repeat it")
                    .after(SOON)
            }
            WriteError::NoQuorum => Problem::new(
                Code::NoQuorum,
                "no majority of the nodes can be reached: the request had no effect, repeat it",
            )
            .after(SOON),
            WriteError::Overloaded { retry_after_ms } => {
                Problem::new(Code::Overloaded, "too many requests are in progress: this one had no effect, repeat it")
                    .after(Duration::from_millis(retry_after_ms))
            }
            WriteError::ShuttingDown => Problem::new(
                Code::Overloaded,
                "this node is shutting down: the request had no effect, use another node",
            )
            .after(SOON),
            WriteError::KeyReused => Problem::new(
                Code::IdempotencyKeyReused,
                "this idempotency key was used for a different request: use a new key for each new request",
            ),
            WriteError::KeyInFlight => Problem::new(
                Code::IdempotencyInFlight,
                "the first request with this key is still in progress: repeat the request to get its result",
            )
            .after(SOON),
            WriteError::Unknown => {
                let mut problem = Problem::new(
                    Code::OutcomeUnknown,
                    "the write was not confirmed in time, so its outcome is unknown: repeat the request with the same \
                     idempotency key, on any node",
                )
                .after(SOON);
                problem.applied = WasApplied::Unknown;
                problem
            }
            WriteError::QueueRequired { flash_sale_id } => {
                let detail = format!(
                    "the flash sale has a queue: POST /api/v2/flash-sales/{flash_sale_id}/queue-token, wait until \
                     the token is admitted, and send it in queue_tokens"
                );
                let details = Details::Coded(serde_json::json!({"flash_sale_id": flash_sale_id}));
                Problem::new(Code::QueueRequired, detail).with(details).after(SOON)
            }
            WriteError::NeedsRates(_) => {
                let detail =
                    "prices or rules have changed while an app was asked: the request had no effect, repeat it";
                Problem::new(Code::QuoteChanged, detail).after(SOON)
            }
            WriteError::RatesUnavailable => {
                let detail = "an app has given no rates for this address: check the address, or repeat the request";
                Problem::new(Code::RatesUnavailable, detail).after(Duration::from_secs(30))
            }
            WriteError::Revoked => Problem::new(Code::Unauthenticated, "the key was deleted or the session has ended"),
            WriteError::TooManyUnpaid(refusal) => Box::new(Problem::from(&Rejection::from(refusal))),
            WriteError::Upgrading { required, current } => {
                let detail = format!(
                    "the cluster has feature level {current} and this request needs {required}: it had no effect, \
                     repeat it after the upgrade has been finished"
                );
                Problem::new(Code::Upgrading, detail).after(AFTER_UPGRADE)
            }
            WriteError::Internal(reason) => {
                Problem::new(Code::Internal, format!("the write could not be applied and had no effect: {reason}"))
            }
        }
    }
}

impl From<ReadError> for Box<Problem> {
    fn from(error: ReadError) -> Self {
        match error {
            ReadError::NoLeader => Problem::new(
                Code::NoLeader,
                "there is no leader at the moment: repeat the read or send Consistency: local",
            )
            .after(SOON),
            ReadError::NoQuorum => Problem::new(
                Code::NoQuorum,
                "no majority of the nodes can be reached: repeat the read or send Consistency: local",
            )
            .after(SOON),
            ReadError::Stale { have_ms } => Problem::new(
                Code::StaleRead,
                "the data of this node is older than the request allows: use another node or a higher Max-Staleness",
            )
            .with(Details::Progress { applied_index: None, staleness_ms: have_ms })
            .after(SOON),
            ReadError::MinIndexNotReached { applied } => {
                let detail =
                    format!("this node has only applied entries up to {applied}: repeat the read or use another node");
                Problem::new(Code::StaleRead, detail)
                    .with(Details::Progress { applied_index: Some(applied), staleness_ms: None })
                    .after(SOON)
            }
            ReadError::Syncing { applied, needed } => Problem::new(
                Code::Syncing,
                format!(
                    "this node is rebuilding its data: applied index {applied}, required {needed}; use another node"
                ),
            )
            .after(SOON),
            ReadError::Timeout => {
                Problem::new(Code::StaleRead, "the read was not confirmed in time: repeat it or use another node")
                    .after(SOON)
            }
            ReadError::Storage(reason) => Problem::storage(reason),
        }
    }
}
