//! Write requests for documents.

use serde::{Deserialize, Serialize};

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
