//! What one unit of a SKU costs the merchant. Only reports use it.
//!
//! It is no part of the SKU, its product or its policy, which everybody with `catalog:read` sees.

use agora_domain::{
    document::{AUDIT_LEVEL, DocumentBody, DocumentKind, NoAction},
    id::{SkuId, Uid, as_text},
    json_text::optional_money,
    money::Money,
    people::{AuditTopic, Permission},
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SkuCost {
    #[serde(with = "as_text")]
    #[schemars(with = "SkuId")]
    pub sku_id: SkuId,
    /// What one unit costs you, in any currency; null if it is unknown. 0 is a cost.
    #[serde(with = "optional_money")]
    #[schemars(with = "Option<Money>")]
    pub unit_cost: Option<Money>,
}

impl SkuCost {
    /// Returns the id of a SKU's cost. The SKU's own id is that of its `SkuPolicy`.
    pub fn id_of(sku: SkuId) -> Uid {
        Uid::hash_of(format!("{}:{sku}", Self::KIND.name).as_bytes())
    }
}

impl DocumentBody for SkuCost {
    const KIND: DocumentKind = DocumentKind {
        number: 95,
        name: "sku_cost",
        id_prefix: "cst_",
        event_prefix: "inventory.sku_cost",
        event_verbs: &["created", "changed", "deleted"],
        read_permission: Permission::StockRead,
        audit_topic: AuditTopic::Stock,
        level: AUDIT_LEVEL,
        additions: &[],
        personal_data: None,
    };
    type Action = NoAction;
}
