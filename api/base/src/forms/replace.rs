//! Rules that are read and replaced as a whole. Before the first `PUT`, they have their defaults.

use agora_actors::{ReadView, Written};
use agora_domain::{
    Document, Uid,
    document::{DocumentBody, DocumentId, hide_secrets, state::version_before},
    shop::show_protections,
};
use http::Method;
use schemars::{JsonSchema, Schema};
use serde::Serialize;
use serde_json::{Value, json};

use super::{Form, NewBody, RuleWrite};
use crate::{
    access::auth::Access,
    documents::remove_fields,
    endpoint::{Call, Endpoint, SentBody, written_document},
    request::headers::{Expected, Reading},
    response::{
        problem::{ApiResult, Success},
        reply::Reply,
        time::Time,
        typed::Json,
    },
};

/// Fields of responses that a request may contain, so that a client can send back what it has read.
pub const IGNORED: [&str; 6] = ["id", "version", "log_index", "created_at", "updated_at", "warnings"];

/// A rule in a response. The fields of `M` are added to its own, or replace them.
#[derive(Serialize, JsonSchema)]
#[serde(bound = "M: Serialize")]
#[schemars(rename = "{T}", description = "", bound = "M: JsonSchema")]
#[schemars(transform = |schema: &mut Schema| remove_fields(schema, T::SECRETS))]
pub struct ReplacedView<T: DocumentBody, M = ()> {
    #[serde(flatten)]
    #[schemars(with = "T")]
    content: Value,
    #[serde(flatten)]
    more: M,
    id: DocumentId<T>,
    version: u64,
    log_index: u64,
    created_at: Option<Time>,
    updated_at: Option<Time>,
}

/// `GET …`: returns the only document of a kind.
pub fn read<T: DocumentBody + Default>(path: &'static str, operation: &'static str) -> Endpoint {
    Endpoint::get(path, Access::Shop, operation, |call: Call| async move {
        stored::<T, ()>(&call.view(Reading::One).await?, T::KIND.only_id(), ())
    })
}

/// `PUT …`: replaces the only document of a kind.
pub fn write<T: DocumentBody + Default>(
    form: &'static Form<T>,
    path: &'static str,
    operation: &'static str,
) -> Endpoint {
    let handler = move |call: Call, expected: Expected, sent: SentBody<NewBody<T>>| async move {
        let write = begin(&call, T::KIND.only_id(), expected, &sent).await?;
        finish(form, &call, write, |_| Ok(())).await
    };
    Endpoint::write(Method::PUT, path, operation, handler)
}

/// Begins a `PUT`.
pub async fn begin<B>(call: &Call, id: Uid, expected: Expected, sent: &SentBody<B>) -> ApiResult<RuleWrite> {
    let mut write = RuleWrite::changing(call, id, expected, sent).await?;
    if let Value::Object(fields) = &mut write.given {
        fields.retain(|name, _| !IGNORED.contains(&name.as_str()));
    }
    Ok(write)
}

/// Finishes a `PUT`, if `accept` has no objection to the new rule.
pub async fn finish<T: DocumentBody + Default>(
    form: &Form<T>,
    call: &Call,
    write: RuleWrite,
    accept: impl Fn(&T) -> ApiResult<()>,
) -> ApiResult<Json<ReplacedView<T>>> {
    let command = |write: &RuleWrite| {
        let rule = write.content(form)?;
        accept(&rule)?;
        write.replace_with(&rule)
    };
    written(&write.submit(call, command).await?, ())
}

/// Responds with a rule and the fields in `more`.
pub fn stored<T: DocumentBody + Default, M: Serialize>(
    rows: &ReadView,
    id: Uid,
    more: M,
) -> ApiResult<Json<ReplacedView<T, M>>> {
    let document = rows.document::<T>(id.into())?;
    Ok(Json::unchecked(show::<T>(id, document.as_ref(), more)?).read(rows))
}

/// Responds with the rule that was written and the fields in `more`.
pub fn written<T: DocumentBody + Default, M: Serialize>(
    written: &Written,
    more: M,
) -> ApiResult<Json<ReplacedView<T, M>>> {
    let document = written_document(written)?;
    Ok(Json::unchecked(show::<T>(document.id, Some(document), more)?).written(written))
}

fn show<T: DocumentBody + Default>(id: Uid, document: Option<&Document>, more: impl Serialize) -> ApiResult<Reply> {
    let rule = document.map_or_else(|| Ok(T::default()), Document::read)?;
    let mut content = json!(rule);
    hide_secrets(&mut content, T::SECRETS);

    let version = version_before(document, T::KIND.number, id);
    let view = ReplacedView {
        content,
        more,
        id: DocumentId::<T>::from(id),
        version,
        log_index: document.map_or(0, |document| document.index),
        created_at: document.map(|document| Time(document.created_ms)),
        updated_at: document.map(|document| Time(document.updated_ms)),
    };
    let mut body = json!(view);
    show_protections(T::KIND, &mut body);
    Ok(Reply::json(Success::Ok, &body).version(version))
}
