//! The endpoints that all kinds of documents have in common: create, list, read, patch, perform an
//! action, and delete.
//!
//! Each resource builds its endpoints with these functions, in a file of its own. `T` is the kind of
//! document, `B` the request body. A body has only the fields that a client may set, and is checked
//! before the shop receives the request. The response contains the content as it is stored.
//!
//! A generic function is compiled for each kind, so it leaves its work to one that is not generic.

pub mod only_document;
pub mod own_writes;
pub mod row_steps;

use std::{collections::BTreeSet, fmt::Display};

use agora_actors::{BoxFuture, Consistency, ReadView, Written};
use agora_domain::{
    Answer, Document, KeyRef, Uid,
    document::{
        DocumentBody, DocumentId, DocumentKind, DocumentList, DocumentOperation, DocumentRequest, ListKey,
        hide_secrets, state::version_before,
    },
    id::PrefixedId,
};
use http::Method;
use schemars::{JsonSchema, Schema};
use serde::{Serialize, Serializer, ser::Error};
use serde_json::{Map, Value, json};

use crate::{
    access::auth::Access,
    endpoint::{Call, Endpoint, Valid, ValidBody, odd_answer, written_document},
    request::{
        check::Check,
        cursor::Cursor,
        headers::{self, Expected, Reading},
        inputs::Unchecked,
        query::Query,
    },
    response::{
        page::PageView,
        problem::{ApiResult, Code, Problem, Success},
        reply::Reply,
        text::Text,
        time::Time,
        typed::{Created, Json, TypedReply},
    },
};

/// Number of documents after which a filtered page ends, even if it is not full.
const PAGE_READS_MAX: usize = 2_000;

/// Returns a document that a request names.
///
/// # Errors
/// 404 if it does not exist.
pub fn find<T: DocumentBody>(view: &ReadView, id: DocumentId<T>) -> ApiResult<Document> {
    find_of_kind(view, &T::KIND, id.uid())
}

fn find_of_kind(view: &ReadView, kind: &DocumentKind, id: Uid) -> ApiResult<Document> {
    view.document_of_kind(kind.number, id)?
        .ok_or_else(|| Problem::not_found(kind.name, format!("{}{id}", kind.id_prefix)))
}

/// A document in a response: the fields of its content, and its metadata.
#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "{T}", description = "")]
#[schemars(transform = |schema: &mut Schema| remove_fields(schema, T::SECRETS))]
pub struct DocumentView<T: DocumentBody> {
    id: Text<DocumentId<T>>,
    #[serde(flatten)]
    #[schemars(with = "T")]
    body: WithoutSecrets<T>,
    version: u64,
    log_index: u64,
    created_at: Time,
    updated_at: Time,
}

impl<T: DocumentBody> DocumentView<T> {
    /// `log_index` is the index of the write's entry, or for a read, of the entry that last changed
    /// the document.
    ///
    /// # Errors
    /// 500 when the content cannot be parsed.
    pub fn new(document: &Document, log_index: u64) -> ApiResult<Self> {
        Ok(Self::with(document.read()?, document, log_index))
    }

    /// Shows `body` as the content of a document.
    pub fn with(body: T, document: &Document, log_index: u64) -> Self {
        Self {
            id: Text(document.id.into()),
            body: WithoutSecrets(body),
            version: document.version,
            log_index,
            created_at: Time(document.created_ms),
            updated_at: Time(document.updated_ms),
        }
    }
}

/// Removes fields from the schema of a struct.
pub fn remove_fields(schema: &mut Schema, names: &[&str]) {
    if let Some(Value::Object(fields)) = schema.get_mut("properties") {
        fields.retain(|name, _| !names.contains(&name.as_str()));
    }
    if let Some(Value::Array(required)) = schema.get_mut("required") {
        required.retain(|name| names.iter().all(|removed| name != removed));
    }
}

/// Serializes the content of a document without [`DocumentBody::SECRETS`].
#[derive(Debug)]
struct WithoutSecrets<T>(T);

impl<T: DocumentBody> Serialize for WithoutSecrets<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if T::SECRETS.is_empty() {
            return self.0.serialize(serializer);
        }
        let mut content = serde_json::to_value(&self.0).map_err(S::Error::custom)?;
        hide_secrets(&mut content, T::SECRETS);
        content.serialize(serializer)
    }
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Deleted")]
pub struct DeletedView {
    pub id: String,
    /// Always true.
    pub deleted: bool,
    pub log_index: u64,
}

/// The fields that a request changes, as a JSON Merge Patch.
#[derive(Debug, Default, Serialize)]
pub struct FieldChanges(Map<String, Value>);

impl FieldChanges {
    /// Changes a field, if there is a new value.
    pub fn set(&mut self, name: &str, value: Option<impl Serialize>) {
        self.0.extend(value.map(|value| (name.to_owned(), json!(value))));
    }

    /// Checks a field, and changes it unless it is omitted. Null resets it.
    pub fn read<V: Serialize>(
        &mut self,
        check: &mut Check,
        at: impl Display,
        name: &str,
        given: impl Unchecked<Valid = Option<V>>,
    ) {
        match check.read(format_args!("{at}/{name}"), given) {
            Some(value) => self.set(name, value),
            // An invalid field was sent, so the patch is not empty.
            None => self.reset(name),
        }
    }

    /// Resets a field to its default.
    pub fn reset(&mut self, name: &str) {
        self.0.insert(name.to_owned(), Value::Null);
    }

    /// Notes an error if nothing changes.
    pub fn not_empty(self, check: &mut Check, at: impl Display) -> Option<Self> {
        if self.0.is_empty() {
            check.wrong(at, "REQUIRED", "must have at least one field");
            return None;
        }
        Some(self)
    }

    pub fn into_json(self) -> String {
        Value::from(self.0).to_string()
    }

    /// Returns the content of a new document: these fields, and `defaults` for all others.
    pub fn into_content(self, mut defaults: Value) -> String {
        for (name, value) in self.0 {
            defaults[name] = value;
        }
        defaults.to_string()
    }
}

pub fn json_text(value: &impl Serialize) -> String {
    // All values come from JSON, so they have no map whose keys are not text.
    agora_domain::document::to_json(value).expect("a request is made of text, numbers and lists")
}

/// `POST …`: creates a document.
pub fn create<T: DocumentBody, B: ValidBody>(
    path: &'static str,
    operation: &'static str,
    content: fn(B::Valid) -> T,
) -> Endpoint {
    Endpoint::write(Method::POST, path, operation, move |call: Call, Valid(given): Valid<B>| async move {
        let request = DocumentRequest::create(&content(given));
        created::<T>(&call.write(request).await?, path)
    })
}

/// `GET …`: lists documents, oldest first. `list` returns the list that the query selects.
pub fn list<T: DocumentBody>(
    path: &'static str,
    operation: &'static str,
    list: fn(&Query<'_>) -> ApiResult<ListKey>,
) -> Endpoint {
    list_as::<T, _>(path, operation, list, |_, document| DocumentView::<T>::new(document, document.index))
}

/// `GET …`: lists documents like [`list`], each as `show` describes it.
pub fn list_as<T: DocumentBody, V: Serialize + JsonSchema + 'static>(
    path: &'static str,
    operation: &'static str,
    list: fn(&Query<'_>) -> ApiResult<ListKey>,
    show: fn(&ReadView, &Document) -> ApiResult<V>,
) -> Endpoint {
    Endpoint::get(path, Access::Shop, operation, move |call: Call| async move {
        let key = list(&call.query()?)?;
        page_of::<T, V>(&call, key, |view, document| show(view, document).map(Some)).await
    })
    .reads(&["limit", "cursor"])
}

/// Responds with a page of a list, without the documents for which `show` returns `None`.
///
/// # Errors
/// 400 and 410 for an invalid limit or cursor, and those of `show`.
pub async fn page_of<T: DocumentBody, V: Serialize>(
    call: &Call,
    key: ListKey,
    show: impl Fn(&ReadView, &Document) -> ApiResult<Option<V>> + Sync,
) -> ApiResult<Json<PageView<V>>> {
    sorted_page_of::<T, V>(call, key, false, show).await
}

/// Responds like [`page_of`], with the oldest or the newest document first.
pub async fn sorted_page_of<T: DocumentBody, V: Serialize>(
    call: &Call,
    key: ListKey,
    newest_first: bool,
    show: impl Fn(&ReadView, &Document) -> ApiResult<Option<V>> + Sync,
) -> ApiResult<Json<PageView<V>>> {
    merged_page_of::<T, V>(call, &[key], newest_first, show).await
}

/// Responds like [`sorted_page_of`], from several lists that have no document in common.
pub async fn merged_page_of<T: DocumentBody, V: Serialize>(
    call: &Call,
    keys: &[ListKey],
    newest_first: bool,
    show: impl Fn(&ReadView, &Document) -> ApiResult<Option<V>> + Sync,
) -> ApiResult<Json<PageView<V>>> {
    let as_json = |item: V| serde_json::to_string(&item).expect("an answer is made of text, numbers and lists");
    let show = |view: &ReadView, document: &Document| Ok(show(view, document)?.map(as_json));
    page_of_kind(call, &T::KIND, keys, newest_first, &show).await.map(Json::unchecked)
}

type ShowItem<'a> = dyn Fn(&ReadView, &Document) -> ApiResult<Option<String>> + Sync + 'a;

fn page_of_kind<'a>(
    call: &'a Call,
    kind: &'a DocumentKind,
    keys: &'a [ListKey],
    newest_first: bool,
    show: &'a ShowItem<'a>,
) -> BoxFuture<'a, ApiResult<Reply>> {
    Box::pin(async move {
        let query = call.query()?;
        let limit = query.limit()?;
        let name = keys.iter().fold(call.route().to_owned(), |name, key| format!("{name} {} {}", key.list, key.value));
        let cursor = call.cursor(&query, &name)?;
        let view = call.view_from(Reading::Many, cursor.map_or(0, |cursor| cursor.index)).await?;
        let mut last = cursor.map(|cursor| Uid(cursor.after));
        let mut data = Vec::new();
        let mut has_more = false;
        let ids = |key: &ListKey| {
            view.ids_in_list(DocumentList { kind: kind.number, key: *key }, last, newest_first).peekable()
        };
        let mut lists: Vec<_> = BTreeSet::from_iter(keys).into_iter().map(ids).collect();
        let returns = view.time_returns()?;
        let rank = |id: &Uid| {
            let (run, Uid(id)) = returns.rank(*id);
            if newest_first { (run.map(|run| !run), !id) } else { (run, id) }
        };
        let merged = std::iter::from_fn(|| {
            // An error has no rank, so it comes first.
            let ranked = lists.iter_mut().filter_map(|list| Some((list.peek()?.as_ref().ok().map(rank), list)));
            ranked.min_by_key(|(rank, _)| *rank)?.1.next()
        });
        for (read, id) in merged.enumerate() {
            has_more = data.len() == limit || read == PAGE_READS_MAX;
            if has_more {
                break;
            }
            let id = id?;
            let document = view.document_of_kind(kind.number, id)?;
            let document =
                document.ok_or_else(|| Problem::storage(format!("an index names {id}, which has no row")))?;
            data.extend(show(&view, &document)?);
            last = Some(document.id);
        }
        let next = last.filter(|_| has_more).map(|last| Cursor { after: last.0, index: view.index() });
        let next_cursor = next.map(|next| call.api.cursors.seal(&name, next));
        // A `RawValue` refuses one name of a field, and a merchant may choose any.
        let empty = json_text(&PageView::<()> { data: Vec::new(), has_more, next_cursor, as_of_index: view.index() });
        let body = empty.replacen("[]", &format!("[{}]", data.join(",")), 1);
        Ok(Reply::text(body, "application/json").read(view.index(), view.staleness()))
    })
}

/// `GET …/{…_id}`: returns a document.
pub fn read<T: DocumentBody>(path: &'static str, operation: &'static str) -> Endpoint {
    read_of_kind(path, operation, &T::KIND, path_uid::<T>, |document| {
        Ok(Reply::json(Success::Ok, &DocumentView::<T>::new(document, document.index)?))
    })
    .returns::<DocumentView<T>>()
}

fn read_of_kind(
    path: &'static str,
    operation: &'static str,
    kind: &'static DocumentKind,
    id_in_path: fn(&Call) -> ApiResult<Uid>,
    show: fn(&Document) -> ApiResult<Reply>,
) -> Endpoint {
    Endpoint::get(path, Access::Shop, operation, move |call: Call| async move {
        let id = id_in_path(&call)?;
        let view = call.view(Reading::One).await?;
        let document = find_of_kind(&view, kind, id)?;
        let reply = if headers::has_already(&call.headers, document.version) {
            Reply::not_modified(document.version)
        } else {
            show(&document)?.version(document.version)
        };
        Ok(reply.read(view.index(), view.staleness()))
    })
}

/// `PATCH …/{…_id}`: changes some fields. Requires `If-Match`.
pub fn patch<T: DocumentBody, B: ValidBody<Valid = FieldChanges>>(
    path: &'static str,
    operation: &'static str,
) -> Endpoint {
    let handler = |call: Call, id: DocumentId<T>, expected: Expected, Valid(changes): Valid<B>| async move {
        let request = DocumentRequest::patch::<T>(id.uid(), &changes);
        shown::<T, 200>(&write_expected(&call, None, request, Some(&expected)).await?)
    };
    Endpoint::write(Method::PATCH, path, operation, handler)
}

/// `POST …/{…_id}/…`: performs an action.
pub fn perform<T: DocumentBody, B: ValidBody>(
    path: &'static str,
    operation: &'static str,
    action: fn(B::Valid) -> T::Action,
) -> Endpoint {
    let handler = move |call: Call, id: DocumentId<T>, Valid(given): Valid<B>| async move {
        let request = DocumentRequest::perform::<T>(id.uid(), &action(given));
        shown::<T, 200>(&call.write(request).await?)
    };
    Endpoint::write(Method::POST, path, operation, handler)
}

/// `DELETE …/{…_id}`: removes a document. Requires `If-Match`, so that nobody deletes what another
/// one has just changed.
pub fn delete<T: DocumentBody>(path: &'static str, operation: &'static str) -> Endpoint {
    delete_of_kind(path, operation, &T::KIND, path_uid::<T>)
}

fn delete_of_kind(
    path: &'static str,
    operation: &'static str,
    kind: &'static DocumentKind,
    id_in_path: fn(&Call) -> ApiResult<Uid>,
) -> Endpoint {
    Endpoint::write(Method::DELETE, path, operation, move |call: Call, expected: ApiResult<Expected>| async move {
        let request = DocumentRequest::of_kind(kind.number, Some(id_in_path(&call)?), DocumentOperation::Remove);
        let written = write_expected(&call, None, request, Some(&expected?)).await?;
        let Answer::DocumentRemoved(id) = &written.answer else { return Err(odd_answer(&written)) };
        let body = DeletedView { id: format!("{}{id}", kind.id_prefix), deleted: true, log_index: written.index };
        Ok(Json::new(&body).written(&written))
    })
}

/// Returns the id in the path, such as `category_id`.
///
/// # Errors
/// 404 if it is not a valid id.
pub fn path_id<T: DocumentBody>(call: &Call) -> ApiResult<DocumentId<T>> {
    call.id(&format!("{}_id", T::KIND.name))
}

fn path_uid<T: DocumentBody>(call: &Call) -> ApiResult<Uid> {
    path_id::<T>(call).map(PrefixedId::uid)
}

/// Submits a change of one document, if it has the version that `If-Match` names. `key` replaces the
/// key with the fingerprint of the request.
pub fn write_expected<'a>(
    call: &'a Call,
    key: Option<KeyRef>,
    request: DocumentRequest,
    expected: Option<&'a Expected>,
) -> BoxFuture<'a, ApiResult<Written>> {
    Box::pin(async move {
        // The fingerprint contains the header and not the version that it selects, because a retry may
        // find a newer one.
        let request = request.if_version(expected.map(Expected::fingerprint));
        let key = key.map_or_else(|| call.key(&request.clone().into()), Ok)?;

        let version = match (expected, request.id) {
            (Some(Expected::Version(version)), _) => Some(*version),
            (Some(list @ Expected::OneOf(_)), Some(id)) => {
                let view = call.api.shop.read(Consistency::Linearizable, None, call.deadline).await?;
                let current = view.document_of_kind(request.kind, id)?;
                Some(list.choose(version_before(current.as_ref(), request.kind, id)))
            }
            _ => None,
        };
        call.write_under(key, request.if_version(version)).await
    })
}

/// Responds with the document that a request has written.
pub fn shown<T: DocumentBody, const STATUS: u16>(written: &Written) -> ApiResult<TypedReply<DocumentView<T>, STATUS>> {
    let document = written_document(written)?;
    Ok(TypedReply::new(&DocumentView::new(document, written.index)?).version(document.version).written(written))
}

/// Responds with a new document, and its address below `path`.
pub fn created<T: DocumentBody>(written: &Written, path: &str) -> ApiResult<Created<DocumentView<T>>> {
    Ok(shown(written)?.at(location::<T>(written, path)?))
}

/// Returns the address of a new document below `path`.
pub fn location<T: DocumentBody>(written: &Written, path: &str) -> ApiResult<String> {
    Ok(format!("{path}/{}", DocumentId::<T>::from(written_document(written)?.id)))
}

/// Stores a document with a code, unless another request has already done so.
pub async fn create_once<T: DocumentBody>(call: &Call, content: &T) -> ApiResult<()> {
    match call.write_once(DocumentRequest::create(content)).await {
        Err(problem) if problem.code != Code::DuplicateExternalId => Err(problem),
        Ok(_) | Err(_) => Ok(()),
    }
}
