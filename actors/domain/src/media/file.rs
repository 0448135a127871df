//! An uploaded picture. The document only describes it: each node keeps the bytes in its own store.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    document::{
        AUDIT_LEVEL, DOCUMENTS_LEVEL, DocumentBody, DocumentKind, FULFILMENT_LEVEL, ListKey, ListLimit, NoAction,
        PersonalData,
    },
    id::OrderId,
    json_text::optional_id,
    people::{AuditTopic, Permission},
    time::Timestamp,
};

const BY_ORDER: u8 = 1;
const DELETING_LIST: u8 = 2;
const BY_DELETION: u8 = 3;
/// Maximum number of characters in the name of a file.
pub const FILE_NAME_CHARS_MAX: usize = 500;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "File")]
pub struct MediaFile {
    /// BLAKE3 of the content. The picture is at `/media/{hash}`.
    ///
    /// No other file has the same one, so the same picture is always the same file.
    #[schemars(with = "super::PictureHash")]
    pub hash: String,
    /// The name of its first upload. May be empty.
    pub name: String,
    /// Recognised from the content.
    pub media_type: MediaType,
    /// Size in bytes.
    pub bytes: u64,
    /// In pixels, as the picture is displayed.
    pub width: u32,
    /// In pixels, as the picture is displayed.
    pub height: u32,
    /// The order for whose after-sales case or review it was uploaded.
    #[serde(default, skip_serializing_if = "Option::is_none", with = "optional_id")]
    #[schemars(with = "Option<OrderId>")]
    pub order_id: Option<OrderId>,
    /// Present while its deletion is in progress.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_deleting: bool,
    /// Present if the picture was deleted. Another upload restores it.
    ///
    /// The document outlives the bytes, so that every node removes its copy.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub deleted_at: Option<Timestamp>,
}

impl MediaFile {
    /// Maximum number of photos of one order.
    pub const PER_ORDER_MAX: usize = 30;
    pub const DELETING: ListKey = ListKey { list: DELETING_LIST, value: 0 };

    /// Returns the key of the files that were deleted at a time.
    pub fn deleted_at(time_ms: i64) -> ListKey {
        ListKey { list: BY_DELETION, value: time_ms.unsigned_abs().into() }
    }

    /// Whether it is deleted, or about to be.
    pub fn is_removed(&self) -> bool {
        self.is_deleting || self.deleted_at.is_some()
    }

    pub fn of_order(order: OrderId) -> ListKey {
        ListKey { list: BY_ORDER, value: order.0.0 }
    }
}

/// The formats that all browsers display and that contain no programs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub enum MediaType {
    #[serde(rename = "image/jpeg")]
    Jpeg,
    #[serde(rename = "image/png")]
    Png,
    #[serde(rename = "image/webp")]
    WebP,
    #[serde(rename = "image/gif")]
    Gif,
}

impl MediaType {
    /// Returns the name for the header `Content-Type`.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Jpeg => "image/jpeg",
            Self::Png => "image/png",
            Self::WebP => "image/webp",
            Self::Gif => "image/gif",
        }
    }
}

impl DocumentBody for MediaFile {
    const KIND: DocumentKind = DocumentKind {
        number: 9,
        name: "file",
        id_prefix: "fil_",
        event_prefix: "media.file",
        event_verbs: &["created", "changed"],
        read_permission: Permission::CatalogRead,
        audit_topic: AuditTopic::Catalog,
        level: DOCUMENTS_LEVEL,
        additions: &[("order_id", FULFILMENT_LEVEL), ("is_deleting", AUDIT_LEVEL), ("deleted_at", AUDIT_LEVEL)],
        personal_data: Some(&PersonalData { owners: "order_id", emptied: "name", ..PersonalData::EMPTY }),
    };
    const LIMIT: Option<ListLimit> =
        Some(ListLimit { list: BY_ORDER, count_max: Self::PER_ORDER_MAX, what: "the photos of the order" });
    type Action = NoAction;

    fn list_keys(&self) -> Vec<ListKey> {
        match self.deleted_at {
            Some(time) => vec![Self::deleted_at(time.ms())],
            None if self.is_deleting => vec![Self::DELETING],
            None => [ListKey::ALL].into_iter().chain(self.order_id.map(Self::of_order)).collect(),
        }
    }

    fn code(&self) -> Option<&str> {
        Some(&self.hash)
    }
}
