//! Endpoints for the kinds that always have exactly one document, such as a page of settings.

use agora_domain::{
    Document,
    document::{DocumentBody, DocumentRequest},
    shop::show_protections,
};
use http::Method;
use schemars::JsonSchema;
use serde::{Serialize, de::DeserializeOwned};
use serde_json::json;

use crate::{
    access::auth::Access,
    documents::{FieldChanges, write_expected},
    endpoint::{Call, Endpoint, JsonBody, ValidBody, written_document},
    request::{
        checked_body::valid,
        headers::{self, Expected, Reading},
    },
    response::{
        problem::{ApiResult, Success},
        reply::Reply,
        time::Time,
        typed::Json,
    },
};

/// Fills in the defaults that depend on the node which responds.
type Complete<T> = fn(&Call, T) -> T;

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "{T}")]
pub struct OnlyDocumentView<T> {
    #[serde(flatten)]
    body: T,
    version: u64,
    log_index: u64,
    /// Null if nothing was ever changed.
    updated_at: Option<Time>,
}

impl<T: DocumentBody + Default> OnlyDocumentView<T> {
    fn new(document: Option<&Document>, log_index: u64) -> ApiResult<Self> {
        Ok(Self {
            body: document.map_or(Ok(T::default()), Document::read)?,
            version: document.map_or(1, |document| document.version),
            log_index,
            updated_at: document.map(|document| Time(document.updated_ms)),
        })
    }

    fn reply(mut self, call: &Call, complete: Complete<T>) -> Reply {
        self.body = complete(call, self.body);
        let mut body = json!(self);
        show_protections(T::KIND, &mut body);
        Reply::json(Success::Ok, &body).version(self.version)
    }
}

/// `GET …`: returns the document, or the defaults if it was never changed.
pub fn read<T: DocumentBody + Default>(path: &'static str, operation: &'static str) -> Endpoint {
    read_completed::<T>(path, operation, |_, body| body)
}

/// `GET …`: returns the document with the defaults of this node.
pub fn read_completed<T: DocumentBody + Default>(
    path: &'static str,
    operation: &'static str,
    complete: Complete<T>,
) -> Endpoint {
    Endpoint::get(path, Access::Shop, operation, move |call: Call| async move {
        let rows = call.view(Reading::One).await?;
        let document = rows.document::<T>(T::KIND.only_id().into())?;
        let view =
            OnlyDocumentView::<T>::new(document.as_ref(), document.as_ref().map_or(0, |document| document.index))?;
        let reply = if headers::has_already(&call.headers, view.version) {
            Reply::not_modified(view.version)
        } else {
            view.reply(&call, complete)
        };
        Ok(Json::<OnlyDocumentView<T>>::unchecked(reply).read(&rows))
    })
}

/// `PATCH …`: changes some fields. Requires `If-Match`.
pub fn patch<T: DocumentBody + Default, B: ValidBody<Valid = FieldChanges>>(
    path: &'static str,
    operation: &'static str,
) -> Endpoint {
    patch_completed::<T, B>(path, operation, |_: &Call, given: B| valid(given), |_, body| body)
}

/// `PATCH …`: changes some fields, and returns the document with the defaults of this node.
pub fn patch_completed<T: DocumentBody + Default, B: DeserializeOwned + JsonSchema + Send + 'static>(
    path: &'static str,
    operation: &'static str,
    read: impl Fn(&Call, B) -> ApiResult<FieldChanges> + Copy + Send + Sync + 'static,
    complete: Complete<T>,
) -> Endpoint {
    let handler = move |call: Call, expected: Expected, JsonBody(given): JsonBody<B>| async move {
        write_changes(&call, &expected, read(&call, given)?, complete).await.map(Json::<OnlyDocumentView<T>>::unchecked)
    };
    Endpoint::write(Method::PATCH, path, operation, handler)
}

pub(crate) async fn write_changes<T: DocumentBody + Default>(
    call: &Call,
    expected: &Expected,
    changes: FieldChanges,
    complete: Complete<T>,
) -> ApiResult<Reply> {
    let patch = DocumentRequest::patch::<T>(T::KIND.only_id(), &changes);
    let written = write_expected(call, None, patch, Some(expected)).await?;
    let document = written_document(&written)?;
    Ok(OnlyDocumentView::<T>::new(Some(document), written.index)?
        .reply(call, complete)
        .written(written.index, written.replayed))
}
