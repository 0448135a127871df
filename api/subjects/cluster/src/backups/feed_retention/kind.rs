//! The time for which events stay on the nodes before they move to the backup store.

use agora_domain::{
    document::{AUDIT_LEVEL, DocumentBody, DocumentKind, NoAction},
    people::Permission,
    time::TimeSpan,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct FeedRetention {
    /// The age at which events move to the backup store, such as `90d`; null moves none.
    pub keep: Option<TimeSpan>,
}

impl DocumentBody for FeedRetention {
    const KIND: DocumentKind = DocumentKind {
        read_permission: Permission::ClusterRead,
        ..DocumentKind::settings(141, "feed_retention", "frt_", "shop.feed_retention", AUDIT_LEVEL)
    };
    type Action = NoAction;

    fn initial() -> Option<Self> {
        Some(Self::default())
    }
}
