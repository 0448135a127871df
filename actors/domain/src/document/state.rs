//! A stored document.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{body::DocumentBody, due::Due, lists::ListKey};
use crate::id::Uid;

/// Maximum number of levels of documents that form a tree.
pub const TREE_LEVELS_MAX: usize = 10;

/// A document of any kind, as all nodes store it. Stored in rows and responses, so its fields must
/// never change.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Document {
    /// Number of the kind.
    pub kind: u16,
    pub id: Uid,
    /// The content as JSON, exactly as the leader produced it.
    pub body: Arc<str>,
    /// In ascending order, without duplicates.
    pub keys: Vec<ListKey>,
    pub due: Option<Due>,
    /// Number of changes, including the creation.
    pub version: u64,
    /// Log index of the last entry that changed the document.
    pub index: u64,
    /// Log time of the creation, in milliseconds since the Unix epoch.
    pub created_ms: i64,
    /// Log time of the last change, in milliseconds since the Unix epoch.
    pub updated_ms: i64,
}

/// The content of a document cannot be parsed: it is damaged, or a newer release wrote it.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("cannot read the {kind} {id}: {reason}")]
pub struct UnreadableBody {
    pub kind: &'static str,
    pub id: Uid,
    pub reason: String,
}

impl UnreadableBody {
    pub(super) fn new(kind: &'static str, id: Uid, error: serde_json::Error) -> Self {
        Self { kind, id, reason: error.to_string() }
    }
}

impl Document {
    /// Parses the content.
    ///
    /// # Errors
    /// [`UnreadableBody`], also if the document is of another kind.
    pub fn read<T: DocumentBody>(&self) -> Result<T, UnreadableBody> {
        if self.kind != T::KIND.number {
            return Err(self.of_other_kind(T::KIND.name));
        }
        parse_body(self.id, &self.body)
    }

    fn of_other_kind(&self, expected: &'static str) -> UnreadableBody {
        UnreadableBody { kind: expected, id: self.id, reason: format!("it is a document of kind {}", self.kind) }
    }
}

/// Parses the content of the document `id`.
///
/// # Errors
/// [`UnreadableBody`]
pub fn parse_body<T: DocumentBody>(id: Uid, body: &str) -> Result<T, UnreadableBody> {
    T::parse(body).map_err(|error| UnreadableBody::new(T::KIND.name, id, error))
}

/// Returns the version that the next change must follow. The content that a document of
/// [`DocumentBody::initial`] has before its first change counts as version 1.
pub fn version_before(document: Option<&Document>, kind: u16, id: Uid) -> u64 {
    let is_only = id == Uid(kind.into());
    document.map_or(u64::from(is_only), |document| document.version)
}
