//! Lists of documents, and references between documents.

use serde::{Deserialize, Serialize};

use crate::id::Uid;

/// Maximum number of lists that contain the same document.
pub const LIST_KEYS_MAX: usize = 16;

/// Puts a document into a list. Within a list, documents are sorted by value, then by age. Stored in
/// rows and in the log, so it must never change.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct ListKey {
    /// Each kind numbers its lists from 1; list 0 contains all documents of the kind.
    pub list: u8,
    /// An id, a time or a hash, encoded so that the order of numbers is the order of the list.
    pub value: u128,
}

impl ListKey {
    /// The list of all documents of a kind.
    pub const ALL: Self = Self { list: 0, value: 0 };
}

/// The maximum number of documents that have the same key in one list.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ListLimit {
    /// [`ListKey::list`]
    pub list: u8,
    /// Each creation reads up to this number of index rows.
    pub count_max: usize,
    /// The subject of the refusal's message, such as `the number of webhooks`.
    pub what: &'static str,
}

impl ListLimit {
    /// Returns a limit for all documents of a kind.
    pub const fn of_all(what: &'static str, count_max: usize) -> Self {
        Self { list: ListKey::ALL.list, count_max, what }
    }
}

/// The documents of one kind that have the same list key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DocumentList {
    /// Number of the kind.
    pub kind: u16,
    pub key: ListKey,
}

/// Names a document of any kind.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct DocumentReference {
    /// Number of the kind.
    pub kind: u16,
    pub id: Uid,
}
