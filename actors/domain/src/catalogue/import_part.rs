//! A part of the file of an import, or of the list of its problems.
//!
//! Both are too large for one document. As documents they are on every node, without a mechanism of
//! their own, and are removed by themselves.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    document::{DocumentBody, DocumentKind, Due, ListKey, NoAction, PersonalData},
    id::Uid,
    people::{AuditTopic, Permission},
    time::Timestamp,
};

/// Feature level from which there are imports.
pub const IMPORTS_LEVEL: u32 = 4;
/// The list of the parts with the same owner.
const BY_OWNER: u8 = 1;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ImportPart {
    /// What the part belongs to: the text form of a [`Uid`].
    pub owner: String,
    /// Position in the whole.
    pub number: u64,
    pub data: String,
    /// The document is removed at this time.
    pub expires_at: Timestamp,
}

impl ImportPart {
    /// Returns the key of the list of all parts of one owner.
    pub fn of(owner: Uid) -> ListKey {
        ListKey { list: BY_OWNER, value: owner.0 }
    }
}

impl DocumentBody for ImportPart {
    const KIND: DocumentKind = DocumentKind {
        number: 11,
        name: "import_part",
        id_prefix: "imt_",
        event_prefix: "catalog.import_part",
        event_verbs: &["created", "deleted"],
        read_permission: Permission::CatalogRead,
        audit_topic: AuditTopic::Catalog,
        level: IMPORTS_LEVEL,
        additions: &[],
        // A compressed file can name anybody, so every part loses its data once it is removed.
        personal_data: Some(&PersonalData { emptied: "data", ..PersonalData::EMPTY }),
    };
    const IS_BOOKKEEPING: bool = true;
    const SECRETS: &'static [&'static str] = &["owner", "data"];
    const IS_REMOVED_WHEN_DUE: bool = true;
    type Action = NoAction;

    fn due(&self) -> Option<Due> {
        Some(Due::timer(self.expires_at.ms()))
    }

    fn list_keys(&self) -> Vec<ListKey> {
        self.owner.parse().map(Self::of).into_iter().collect()
    }
}
