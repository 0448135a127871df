//! A request as its handler sees it: the caller, the parameters and the body, and its reads and writes.
//!
//! An `async fn` is compiled again in every crate that awaits it, so the large ones return boxed futures.

use std::{
    net::IpAddr,
    sync::{
        Arc, OnceLock,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use agora_actors::{BoxFuture, Consistency, ReadView, WriteError, WriteRequest, Written};
use agora_domain::{
    AUDIT_LEVEL, Answer, Command, Document, KeyRef, Uid,
    annotation::AnnotationChange,
    document::TERMS_LEVEL,
    id::{BadId, PrefixedId},
    people::{Actor, Credential, Permission, ReportScope, Requester},
    shop::ShopLanguage,
};
use agora_language::Language;
use axum::body::{Body, HttpBody};
use bytes::Bytes;
use http::{HeaderMap, Method, Uri};
use parking_lot::Mutex;
use tokio::time::Instant;

use super::{Endpoint, disk_guard, maintenance, node_rules, replay};
use crate::{
    access::{
        auth::{Caller, Principal, key_hash, key_ref},
        code_masks::CodeMasks,
        revocation,
    },
    long_work::{WorkTurn, pace},
    request::{
        body::{self, BodyBudget},
        cursor::Cursor,
        fingerprint::{fingerprint, with_annotation},
        headers::{self, Freshness, Reading},
        query::Query,
    },
    response::problem::{ApiResult, Code, Problem, WasApplied},
    shared::rate_calls,
    state::ApiState,
};

/// Estimate of the processor time for parsing and checking one byte of JSON, in nanoseconds.
const BYTE_NS: u64 = 40;
/// A short body with more JSON values counts as large. An order of 100 lines has about 300.
const QUICK_VALUES_MAX: usize = 500;
/// Estimate of the processor time for pricing one line, and for each promotion on top, in nanoseconds.
const LINE_NS: u64 = 5_000;
const LINE_PROMOTION_NS: u64 = 100;
/// Maximum number of lines that are priced for a buyer without a turn.
const QUICK_LINES_MAX: usize = 10;

/// An extension of a request that may be handled twice. It receives a copy of the body.
#[derive(Default)]
pub(super) struct KeptBody(pub OnceLock<Bytes>);

/// One request that is being handled.
pub struct Call {
    pub api: ApiState,
    pub caller: Caller,
    /// The address of a buyer. `None` for other clients.
    pub address: Option<IpAddr>,
    /// The address or IPv6 network of a buyer. `None` for other clients.
    pub network: Option<IpAddr>,
    pub trace: u128,
    /// Language of the `message` in problems.
    pub language: Arc<Language>,
    /// When the request's head had been received.
    pub started: Instant,
    /// Time by which the outcome of a write must be known.
    pub deadline: Instant,
    pub headers: HeaderMap,
    /// What the server has added to the request, such as the means to upgrade its connection.
    pub extensions: http::Extensions,
    /// The URI as the client sent it.
    pub uri: Uri,
    pub(super) requester: Requester,
    pub(super) report_scope: Option<Box<ReportScope>>,
    pub(super) endpoint: Arc<Endpoint>,
    pub(super) params: Vec<(String, String)>,
    /// Never locked: the mutex only makes `Call` shareable between threads, which a body alone is
    /// not.
    pub(super) body: Mutex<Body>,
    /// The body, if it was received before the handler asks for it.
    pub(super) received: Option<Bytes>,
    /// Whether a write under the request's idempotency key was accepted.
    pub(super) has_written: Arc<AtomicBool>,
    /// Is written in one transaction with the handler's command that has the idempotency key.
    pub(crate) annotation: Option<Box<AnnotationChange>>,
    /// One for each order of a batch. Empty if none of them has an external id or metadata.
    pub batch_annotations: Vec<AnnotationChange>,
}

impl Call {
    pub fn principal(&self) -> Principal {
        self.caller.principal
    }

    /// Returns the sender of this request's writes.
    pub fn requester(&self) -> Requester {
        self.requester
    }

    /// Names the actor of the following writes, for a request that has proved by itself who sends it,
    /// such as by a password or a signature.
    pub fn act_as(&mut self, actor: Actor) {
        self.requester = Requester { actor, credential: Credential::Permanent, ..self.requester };
    }

    /// Whether the caller has a permission, for responses that contain only what the caller may read.
    pub fn may(&self, permission: Permission) -> bool {
        self.caller.permissions.has(permission)
    }

    /// Returns `None` if reports show the caller all sales.
    pub fn report_scope(&self) -> Option<&ReportScope> {
        self.report_scope.as_deref()
    }

    /// Sets the scope of a buyer, whose credential has none.
    pub fn restrict_reports(&mut self, scope: ReportScope) {
        self.report_scope = Some(Box::new(scope));
    }

    /// Returns `None` if the caller may read all coupon codes. Call it after reading what it will mask,
    /// so that it knows all those coupons.
    ///
    /// # Errors
    /// 500 and 503 when the rows cannot be read.
    pub fn code_masks(&self) -> ApiResult<Option<CodeMasks>> {
        CodeMasks::new(&self.api, self.caller, self.requester)
    }

    pub fn method(&self) -> &Method {
        &self.endpoint.method
    }

    /// Returns the route template of the endpoint.
    pub fn route(&self) -> &'static str {
        self.endpoint.path
    }

    /// Returns a path parameter after percent decoding.
    pub fn param(&self, name: &str) -> &str {
        self.params.iter().find(|(known, _)| known == name).map_or("", |(_, value)| value)
    }

    /// Returns a path parameter as an id.
    ///
    /// # Errors
    /// 404 when the parameter is not a valid id, because no resource can have it.
    pub fn id<I: PrefixedId>(&self, name: &str) -> ApiResult<I> {
        self.parsed(name, I::KIND, I::parse_prefixed)
    }

    /// Returns a path parameter as parsed by `parse`.
    ///
    /// # Errors
    /// 404 when it cannot be parsed.
    pub fn parsed<T>(
        &self,
        name: &str,
        kind: &'static str,
        parse: impl FnOnce(&str) -> Result<T, BadId>,
    ) -> ApiResult<T> {
        let text = self.param(name);
        parse(text).map_err(|_| Problem::not_found(kind, text.chars().take(80).collect::<String>()))
    }

    /// Returns the query parameters, which were already validated before the handler was called.
    ///
    /// # Errors
    /// 400 for an invalid query string.
    pub fn query(&self) -> ApiResult<Query<'_>> {
        self.endpoint.parse_query(&self.uri)
    }

    /// Returns the position after the previous page of a list, from the parameter `cursor`. An
    /// empty cursor means the first page, because some clients send `next_cursor` before they have
    /// one.
    ///
    /// # Errors
    /// 400 and 410, see [`crate::request::cursor::CursorKey::open`].
    pub fn cursor(&self, query: &Query<'_>, list: &str) -> ApiResult<Option<Cursor>> {
        let given = query.get("cursor").filter(|text| !text.is_empty());
        given.map(|text| self.api.cursors.open(list, text)).transpose()
    }

    /// Receives the request body, without a byte-order mark, for a handler that cannot take it as an
    /// argument. An empty body is accepted here; the parser decides whether it is valid.
    ///
    /// # Errors
    /// 415 when the body is compressed, is UTF-16 or is not declared as JSON, and all errors of
    /// [`body::receive`].
    pub async fn body(&mut self) -> ApiResult<Bytes> {
        match self.received.take() {
            Some(bytes) => Ok(bytes),
            None => self.receive_boxed().await,
        }
    }

    fn receive_boxed(&mut self) -> BoxFuture<'_, ApiResult<Bytes>> {
        Box::pin(self.receive())
    }

    async fn receive(&mut self) -> ApiResult<Bytes> {
        if let Some(bytes) = self.received.take() {
            return Ok(bytes);
        }
        let body = std::mem::take(self.body.get_mut());
        if body.is_end_stream() {
            return Ok(Bytes::new());
        }
        if let Some(compression) = headers::compression(&self.headers) {
            return Err(body::compressed(compression));
        }
        let length = body.size_hint().exact();
        let timeout = Duration::from_millis(self.api.config.body_timeout_ms);
        let budget = if self.network.is_some() { &self.api.buyers_bodies } else { &self.api.bodies };
        if !headers::is_json(&self.headers, &self.endpoint.method) {
            // With HTTP/2, an empty body may end only after the head.
            let empty = body::receive(body, length, 0, timeout, budget).await;
            let detail = "send the body as content-type: application/json";
            return empty.map_err(|_| Problem::new(Code::UnsupportedMedia, detail));
        }
        let bytes_max = self.api.config.body_bytes_max.max(self.endpoint.body_bytes_max);
        let bytes = body::receive(body, length, bytes_max, timeout, budget).await?;
        self.pace_parsing(&bytes, budget).await?;
        let bytes = body::plain(bytes)?;
        if let Some(kept) = self.extensions.get::<Arc<KeptBody>>() {
            kept.0.get_or_init(|| bytes.clone());
        }
        Ok(bytes)
    }

    /// Charges a large body to the network that has sent it without a key, and waits if that sends many.
    ///
    /// # Errors
    /// 503 if too many large bodies are waiting.
    pub async fn pace_parsing(&self, bytes: &[u8], budget: &BodyBudget) -> ApiResult<()> {
        let has_few_values = || bytes.split(|byte| matches!(byte, b',' | b'[' | b'{')).nth(QUICK_VALUES_MAX).is_none();
        if self.network.is_none() || bytes.len() <= body::PERMIT_BYTES && has_few_values() {
            return Ok(());
        }

        let _memory = budget.take(bytes.len())?;
        Box::pin(pace(&self.api, self.network, Duration::from_nanos(BYTE_NS * bytes.len() as u64))).await
    }

    /// Receives the body like [`Self::body`], and keeps it for the handler.
    ///
    /// # Errors
    /// The same as [`Self::body`].
    pub async fn peek_body(&mut self) -> ApiResult<&[u8]> {
        let bytes = self.receive().await?;
        Ok(&self.received.insert(bytes)[..])
    }

    pub fn replace_body(&mut self, json: String) {
        self.received = Some(json.into());
    }

    /// Whether the body had `external_id` or `metadata`, so that it needs no other field.
    pub fn has_annotation(&self) -> bool {
        self.annotation.is_some()
    }

    /// Returns a copy without the body, for a handler that only reads.
    pub(crate) fn for_reading(&self) -> Self {
        Self {
            api: self.api.clone(),
            language: Arc::clone(&self.language),
            headers: self.headers.clone(),
            extensions: http::Extensions::new(),
            uri: self.uri.clone(),
            endpoint: Arc::clone(&self.endpoint),
            params: self.params.clone(),
            report_scope: self.report_scope.clone(),
            body: Mutex::default(),
            received: None,
            has_written: Arc::clone(&self.has_written),
            annotation: None,
            batch_annotations: Vec::new(),
            ..*self
        }
    }

    /// Runs `price`, whose work is the lines of a basket times the shop's rules. A buyer's large basket
    /// takes a [turn](WorkTurn).
    ///
    /// # Errors
    /// Those of `price`, and 503 if the work of others takes too long.
    pub async fn price_basket<T: Send + 'static>(
        &self,
        lines: usize,
        price: impl FnOnce(&Self) -> ApiResult<T> + Send + 'static,
    ) -> ApiResult<T> {
        self.price_in_turn(lines, false, price).await
    }

    /// Like [`Self::price_basket`], for the response to a write that is done. A long queue does not reject it.
    ///
    /// # Errors
    /// Those of `price`.
    pub async fn price_written<T: Send + 'static>(
        &self,
        lines: usize,
        price: impl FnOnce(&Self) -> ApiResult<T> + Send + 'static,
    ) -> ApiResult<T> {
        self.price_in_turn(lines, true, price).await
    }

    /// Charges a buyer for a large order. The leader prices it among the other orders, where it can take no turn.
    ///
    /// # Errors
    /// 503 if the work of others takes too long.
    pub async fn pace_pricing(&self, lines: usize) -> ApiResult<()> {
        if self.network.is_none() || lines <= QUICK_LINES_MAX {
            return Ok(());
        }

        let promotions = self.api.shop.rules()?.pricing.set().promotions.len() as u64;
        let estimate = Duration::from_nanos(lines as u64 * (LINE_NS + promotions * LINE_PROMOTION_NS));
        Box::pin(pace(&self.api, self.network, estimate)).await
    }

    /// Whether a basket is so small that a buyer needs no turn to have it priced.
    pub fn is_quick_to_price(lines: usize) -> bool {
        lines <= QUICK_LINES_MAX
    }

    async fn price_in_turn<T: Send + 'static>(
        &self,
        lines: usize,
        is_written: bool,
        price: impl FnOnce(&Self) -> ApiResult<T> + Send + 'static,
    ) -> ApiResult<T> {
        if self.network.is_none() || lines <= QUICK_LINES_MAX {
            return price(self);
        }

        let call = Box::new(self.for_reading());
        let turn = if is_written {
            Box::pin(WorkTurn::take(&self.api, self.network)).await?
        } else {
            Box::pin(WorkTurn::wait(&self.api, self.network)).await?
        };
        Box::pin(turn.run(move || price(&call))).await?
    }

    /// Gives a request a path parameter, for the handler of another endpoint.
    pub(crate) fn set_param(&mut self, name: &str, value: String) {
        self.params.push((name.to_owned(), value));
    }

    /// Returns a request body that is a file, before it has arrived.
    ///
    /// # Errors
    /// 415 when the body is compressed.
    pub fn stream(&mut self) -> ApiResult<Body> {
        match headers::compression(&self.headers) {
            Some(compression) => Err(body::compressed(compression)),
            None => Ok(std::mem::take(self.body.get_mut())),
        }
    }

    /// Receives a request body that is a file, unchanged.
    ///
    /// # Errors
    /// 415 when the body is compressed, and all errors of [`body::receive`].
    pub fn file<'a>(
        &'a mut self,
        bytes_max: usize,
        timeout: Duration,
        budget: &'a BodyBudget,
    ) -> BoxFuture<'a, ApiResult<Bytes>> {
        Box::pin(async move {
            let body = self.stream()?;
            let length = body.size_hint().exact();
            body::receive(body, length, bytes_max, timeout, budget).await
        })
    }

    /// Submits a command to the shop under the request's idempotency key.
    ///
    /// # Errors
    /// Every rejection and every error of the shop, including an unknown outcome.
    pub fn write(&self, command: impl Into<Command>) -> BoxFuture<'_, ApiResult<Written>> {
        self.write_boxed(command.into())
    }

    fn write_boxed(&self, command: Command) -> BoxFuture<'_, ApiResult<Written>> {
        Box::pin(self.write_unboxed(command))
    }

    /// Writes like [`Self::write`] without allocating the future, for placing an order.
    ///
    /// # Errors
    /// The same as [`Self::write`].
    pub async fn write_unboxed(&self, command: Command) -> ApiResult<Written> {
        self.submit(self.key(&command)?, true, self.annotated(command)).await
    }

    /// Returns the request's idempotency key, with the fingerprint of `command`.
    ///
    /// # Errors
    /// 400 when the idempotency key is missing or invalid.
    pub fn key(&self, command: &Command) -> ApiResult<KeyRef> {
        let key = headers::idempotency_key(&self.headers)?;
        let key = key_ref(self.principal(), self.endpoint.method.as_str(), self.endpoint.path, key, command);
        Ok(KeyRef { fingerprint: with_annotation(key.fingerprint, self.annotation.as_deref()), ..key })
    }

    /// Returns the idempotency key of a request whose command depends on the time or on settings. The
    /// fingerprint is that of the content which the client has sent.
    ///
    /// # Errors
    /// 400 when the idempotency key is missing or invalid.
    pub fn key_of_content(&self, content: &[u8]) -> ApiResult<KeyRef> {
        let fingerprint = with_annotation(Uid::hash_of(content).0, self.annotation.as_deref());
        Ok(KeyRef { hash: self.key_hash()?, fingerprint })
    }

    /// Whether an outcome is stored under the request's idempotency key. A retry gets it, even if the
    /// request would not be allowed now.
    ///
    /// # Errors
    /// 400 when the idempotency key is missing or invalid.
    pub fn is_retry(&self, view: &ReadView) -> ApiResult<bool> {
        Ok(view.outcome(self.key_hash()?)?.is_some())
    }

    /// Returns the languages that this request may name. If this node lacks one of `named`, a write first
    /// catches up with the leader. A retry may also name those that were removed since.
    ///
    /// # Errors
    /// 503 if the node cannot catch up.
    pub async fn storable_languages(&self, named: &[ShopLanguage]) -> ApiResult<Vec<ShopLanguage>> {
        let known = self.api.storable_languages();
        if self.endpoint.method.is_safe() || named.iter().all(|language| known.contains(language)) {
            return Ok(known);
        }

        let view = self.api.shop.read(Consistency::Linearizable, None, self.deadline).await?;
        let mut known = self.api.storable_languages();
        // During an upgrade, no uploaded language was ever accepted, and the leader may not read its tag.
        let has_uploads = self.api.shop.cluster().journal().feature_level() >= TERMS_LEVEL;
        if has_uploads && self.endpoint.is_keyed && self.key_hash().is_ok() && self.is_retry(&view)? {
            known.extend(named);
        }
        Ok(known)
    }

    /// Returns the hash under which the outcome of the request is stored.
    ///
    /// # Errors
    /// 400 when the idempotency key is missing or invalid.
    pub fn key_hash(&self) -> ApiResult<u128> {
        let key = headers::idempotency_key(&self.headers)?;
        Ok(key_hash(self.principal(), self.endpoint.method.as_str(), self.endpoint.path, key))
    }

    /// Returns a secret that belongs to the idempotency key of this request, and to `subject`. A
    /// retry across a change of the keyring gets the same one if the fingerprint depends on it.
    ///
    /// # Errors
    /// 400 when the idempotency key is missing or invalid.
    pub fn secret(&self, purpose: &str, subject: &str) -> ApiResult<[u8; 32]> {
        Ok(self.api.config.keyring.choice().0.secret(&format!("{purpose}:{subject}"), self.key_hash()?))
    }

    /// Submits a command for a request without an idempotency key. If it is repeated, it has another
    /// effect.
    ///
    /// # Errors
    /// The same as [`Self::write`].
    pub fn write_once(&self, command: impl Into<Command>) -> BoxFuture<'_, ApiResult<Written>> {
        self.submit_once(command.into())
    }

    fn submit_once(&self, command: Command) -> BoxFuture<'_, ApiResult<Written>> {
        let key = KeyRef { hash: self.api.new_trace(), fingerprint: fingerprint(&command) };
        Box::pin(self.submit(key, false, command))
    }

    /// Submits a command under a key whose fingerprint may be that of another command.
    ///
    /// # Errors
    /// The same as [`Self::write`].
    pub fn write_under(&self, key: KeyRef, command: impl Into<Command>) -> BoxFuture<'_, ApiResult<Written>> {
        self.submit_under(key, command.into())
    }

    fn submit_under(&self, key: KeyRef, command: Command) -> BoxFuture<'_, ApiResult<Written>> {
        let is_own_key = self.key_hash().is_ok_and(|own| own == key.hash);
        Box::pin(self.submit(key, is_own_key, self.annotated(command)))
    }

    fn annotated(&self, command: Command) -> Command {
        match self.annotation.clone() {
            Some(change) => Command::Annotated { command: Box::new(command), change },
            None => command,
        }
    }

    async fn submit(&self, key: KeyRef, is_own_key: bool, command: Command) -> ApiResult<Written> {
        // Earlier writes have only prepared this one, such as by creating a guest's account.
        if is_own_key {
            agora_actors::forget_writes();
        }
        let request = WriteRequest { key, trace: self.trace, command, requester: self.requester };
        // Until the upgrade is finished, the leader does not receive the credential.
        if self.requester.credential != Credential::Permanent && self.require_level(AUDIT_LEVEL).is_err() {
            revocation::confirm(&self.api, self.requester.credential, Consistency::Linearizable).await?;
        }
        if maintenance::applies(&self.api, &self.endpoint, &self.caller) {
            maintenance::admit_replay(&self.api, vec![key.hash, self.key_hash().unwrap_or(key.hash)]).await?;
        }
        if self.api.shop.cluster().is_disk_guarded() && self.endpoint.needs_disk_space() {
            let key_hashes = vec![key.hash, self.key_hash().unwrap_or(key.hash)];
            replay::admit(&self.api, key_hashes, disk_guard::disk_full(&self.api)).await?;
        }
        if let Err(refusal) = node_rules::check(&self.api, &request.command) {
            replay::admit(&self.api, vec![key.hash], refusal).await?;
        }
        self.api.metrics.receive.record(Duration::ZERO, self.started.elapsed());
        let written = if request.command.may_need_rates() && self.api.shop.has_rate_apps() {
            rate_calls::submit(&self.api, self.network, request, self.deadline).await?
        } else {
            self.api.shop.submit(request, self.deadline).await?
        };
        match &written.answer {
            Answer::Refused(rejection) => {
                Err(Problem::rejected(rejection, written.index, written.trace, written.replayed))
            }
            _ => {
                self.has_written.fetch_or(is_own_key, Ordering::Relaxed);
                Ok(written)
            }
        }
    }

    /// Checks the feature level for a request that does not begin with a write.
    ///
    /// # Errors
    /// 503 until the upgrade is finished.
    pub fn require_level(&self, required: u32) -> ApiResult<()> {
        let current = self.api.shop.cluster().journal().feature_level();
        if current < required { Err(WriteError::Upgrading { required, current }.into()) } else { Ok(()) }
    }

    /// Returns a view of the rows that is as fresh as the request's headers require.
    ///
    /// # Errors
    /// 400 for invalid headers, 503 when this node cannot provide such a view.
    pub fn view(&self, reading: Reading) -> BoxFuture<'_, ApiResult<ReadView>> {
        self.view_from(reading, 0)
    }

    /// Returns a view like [`Self::view`] that also contains all entries up to `index`, such as the
    /// index of a cursor.
    ///
    /// # Errors
    /// The same as [`Self::view`].
    pub fn view_from(&self, reading: Reading, index: u64) -> BoxFuture<'_, ApiResult<ReadView>> {
        Box::pin(async move {
            if let Some(shared) = self.extensions.get::<Arc<ReadView>>().filter(|shared| shared.index() >= index) {
                return Ok(shared.share());
            }
            let Freshness { consistency, min_index } = headers::freshness(&self.headers, reading)?;
            let wanted = min_index.unwrap_or(0).max(index);
            let min_index = (wanted > 0).then_some(wanted);
            let deadline = Instant::now() + Duration::from_millis(self.api.config.read_timeout_ms);
            Ok(self.api.shop.read(consistency, min_index, deadline).await?)
        })
    }
}

/// Returns the document that a command has written.
///
/// # Errors
/// 500 for any other answer.
pub fn written_document(written: &Written) -> ApiResult<&Document> {
    let Answer::Document(document) = &written.answer else { return Err(odd_answer(written)) };
    Ok(document)
}

/// Logs and reports an answer that does not belong to the command that was written. This is a bug,
/// and the write may have been applied.
pub fn odd_answer(written: &Written) -> Box<Problem> {
    tracing::error!(
        event = "answer_of_wrong_type",
        index = written.index,
        answer = ?written.answer,
        "the write returned an answer of the wrong type"
    );
    let mut problem = Problem::new(Code::Internal, "the write returned a result of the wrong type");
    problem.applied = WasApplied::Unknown;
    problem
}
