//! Units that a SKU has on hand although they do not exist: a wrong import has booked them, and orders
//! had taken them before its undo.
//!
//! Invariant: the SKU withholds as many units from sale, on top of its safety stock. So a cancelled
//! order or a receipt frees only units that exist.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    document::{DocumentBody, DocumentKind, GUARDS_LEVEL, ListKey, NoAction},
    id::{SkuId, Uid, as_text},
    people::{AuditTopic, Permission},
    sku::LocationId,
};

/// The units of one import at one location.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct MissingUnits {
    /// The import that has booked them.
    pub import_id: String,
    pub location_id: LocationId,
    pub quantity: u64,
    /// The log index up to which `quantity` includes the movements of the SKU.
    pub as_of_index: u64,
}

/// The units of a SKU that the undo of an import has yet to take back.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct StockShortfall {
    #[serde(with = "as_text")]
    #[schemars(with = "SkuId")]
    pub sku_id: SkuId,
    /// Empty once the shortfall is settled.
    pub missing: Vec<MissingUnits>,
}

impl StockShortfall {
    pub const OPEN: ListKey = ListKey { list: 1, value: 0 };

    pub fn id_of(sku: SkuId) -> Uid {
        Uid::hash_of(format!("{}:{sku}", Self::KIND.name).as_bytes())
    }

    pub fn none(sku_id: SkuId) -> Self {
        Self { sku_id, missing: Vec::new() }
    }
}

impl DocumentBody for StockShortfall {
    const KIND: DocumentKind = DocumentKind {
        number: 248,
        name: "stock_shortfall",
        id_prefix: "sfl_",
        event_prefix: "inventory.shortfall",
        event_verbs: &["created", "changed", "deleted"],
        read_permission: Permission::StockRead,
        audit_topic: AuditTopic::Stock,
        level: GUARDS_LEVEL,
        additions: &[],
        personal_data: None,
    };
    const IS_BOOKKEEPING: bool = true;
    type Action = NoAction;

    fn list_keys(&self) -> Vec<ListKey> {
        Vec::from_iter((!self.missing.is_empty()).then_some(Self::OPEN))
    }
}
