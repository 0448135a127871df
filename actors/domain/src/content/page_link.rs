//! The fields of a [`Page`] that a link needs, so that menus, footers and mails do not read long texts.
//!
//! The transaction that changes a page writes its links. They have fixed ids and are never removed, so
//! the audit trail shows which version of which page had a role at any time.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::page::{LegalRole, Page};
use crate::{
    document::{AUDIT_LEVEL, DocumentBody, DocumentId, DocumentKind, ListKey, NoAction},
    id::Uid,
    people::{AuditTopic, Permission},
};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PageLink {
    pub page_id: DocumentId<Page>,
    /// The version of the page that has written the link.
    pub page_version: u64,
    /// The page without its bodies. Null if it is not published here, and for a former slug.
    pub page: Option<Page>,
}

impl PageLink {
    pub fn id_of_page(page: Uid) -> Uid {
        Uid::hash_of(format!("page_link:{page}").as_bytes())
    }

    pub fn id_of_role(role: LegalRole) -> Uid {
        Uid::hash_of(format!("page_role:{}", role.as_str()).as_bytes())
    }

    pub fn id_of_former_slug(slug: &str) -> Uid {
        Uid::hash_of(format!("page_slug:{slug}").as_bytes())
    }

    /// Returns a text that changes with any of the pages. A buyer sends it to accept these versions.
    pub fn revision(links: &[Self]) -> String {
        let versions: Vec<_> = links.iter().map(|link| format!("{} {}", link.page_id, link.page_version)).collect();
        Uid::hash_of(versions.join(" ").as_bytes()).to_string()
    }

    /// Whether a buyer has accepted these versions of the terms. Without any, there is nothing to accept,
    /// so hiding a page never stops the shop.
    pub fn are_accepted(links: &[Self], revision: Option<&str>) -> bool {
        links.is_empty() || revision == Some(Self::revision(links).as_str())
    }
}

impl DocumentBody for PageLink {
    const KIND: DocumentKind = DocumentKind {
        number: 80,
        name: "page_link",
        id_prefix: "pgl_",
        event_prefix: "content.page_link",
        event_verbs: &["created", "changed"],
        read_permission: Permission::CatalogRead,
        audit_topic: AuditTopic::Catalog,
        level: AUDIT_LEVEL,
        additions: &[],
        personal_data: None,
    };
    const IS_BOOKKEEPING: bool = true;
    type Action = NoAction;

    fn list_keys(&self) -> Vec<ListKey> {
        Vec::new()
    }
}
