//! Write requests for documents.

use serde::{Deserialize, Serialize};

use super::body::{DocumentBody, to_json};
use crate::id::Uid;

/// A write request for a document of any kind. The content is JSON, so that requests can be
/// forwarded without a type per kind. The API has already checked the form of all fields.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DocumentRequest {
    /// Number of the kind.
    pub kind: u16,
    /// `None` for a new document. The leader assigns its id.
    pub id: Option<Uid>,
    /// The version that the client has read; `None` if any version may be changed.
    pub if_version: Option<u64>,
    pub operation: DocumentOperation,
}

/// These take the kind from the type of the content, so that the two cannot differ.
impl DocumentRequest {
    pub fn create<T: DocumentBody>(content: &T) -> Self {
        Self::of_kind(T::KIND.number, None, DocumentOperation::Create(json(content)))
    }

    /// See [`DocumentOperation::Put`].
    pub fn put<T: DocumentBody>(id: Uid, content: &T) -> Self {
        Self::of_kind(T::KIND.number, Some(id), DocumentOperation::Put(json(content)))
    }

    pub fn perform<T: DocumentBody>(id: Uid, action: &T::Action) -> Self {
        Self::of_kind(T::KIND.number, Some(id), DocumentOperation::Perform(json(action)))
    }

    /// `fields` is a JSON Merge Patch.
    pub fn patch<T: DocumentBody>(id: Uid, fields: &impl Serialize) -> Self {
        Self::of_kind(T::KIND.number, Some(id), DocumentOperation::Patch(json(fields)))
    }

    pub fn remove<T: DocumentBody>(id: Uid) -> Self {
        Self::of_kind(T::KIND.number, Some(id), DocumentOperation::Remove)
    }

    /// For code that handles documents of all kinds alike.
    pub fn of_kind(kind: u16, id: Option<Uid>, operation: DocumentOperation) -> Self {
        Self { kind, id, if_version: None, operation }
    }

    /// Returns the size of the content, patch or action.
    pub fn json_bytes(&self) -> usize {
        use DocumentOperation::{Create, Patch, Perform, ProcessDue, Put, Remove};
        match &self.operation {
            Create(json) | Patch(json) | Perform(json) | Put(json) => json.len(),
            Remove | ProcessDue { .. } => 0,
        }
    }

    /// Makes the request fail unless the document has this version. `None` accepts any.
    pub fn if_version(self, version: impl Into<Option<u64>>) -> Self {
        Self { if_version: version.into(), ..self }
    }
}

/// A value that has no JSON form is a bug. The leader cannot parse the empty text that stands for it,
/// so it costs one request, and not the node.
fn json(value: &impl Serialize) -> String {
    to_json(value).unwrap_or_default()
}

/// Sent between nodes: append only.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum DocumentOperation {
    /// Creates a document with this content.
    Create(String),
    /// Changes some fields, by JSON Merge Patch (RFC 7396).
    Patch(String),
    /// Performs a [`super::DocumentBody::Action`].
    Perform(String),
    Remove,
    /// Processes a document whose due time has come. Only the leader's timer sends this.
    ProcessDue {
        /// The due time that the timer has read, so that each due time is processed only once.
        at_ms: i64,
    },
    /// Writes this content under a given id, as a new version even if it is the same. A document
    /// that does not exist has version 0.
    Put(String),
}
