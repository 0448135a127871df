//! How a SKU is sold, if not simply from its own stock to anybody.
//!
//! The document has the id of its SKU. It is a rule and not part of the SKU, because the limit of a
//! quota may only change while no order uses it.

use std::{collections::BTreeMap, sync::Arc};

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    document::{DocumentBody, DocumentKind, NoAction, SELLING_LEVEL},
    form,
    id::{SkuId, as_text},
    people::{AuditTopic, Permission},
};

/// Maximum number of different SKUs in a bundle.
pub const BUNDLE_COMPONENTS_MAX: usize = 20;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct BundleComponent {
    #[serde(with = "as_text")]
    #[schemars(with = "SkuId")]
    pub sku_id: SkuId,
    /// Units in one bundle.
    #[schemars(transform = form::quantity)]
    pub quantity: u32,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct SkuPolicy {
    /// Maximum number of units that one customer buys while there is such a limit, also in bundles.
    /// Null for no limit.
    #[schemars(transform = form::count)]
    pub purchase_cap_per_user: Option<u64>,
    /// The units that all open orders together may wait for; 0 allows no backorders. With null, they are
    /// unlimited if the variant has `can_backorder`, and otherwise not allowed.
    #[schemars(transform = form::count)]
    pub backorder_cap: Option<u64>,
    /// Units that presales may sell without any stock. With null, they reserve stock.
    #[schemars(transform = form::count)]
    pub presale_quota: Option<u64>,
    /// If not empty, orders reserve these SKUs instead of this one.
    #[schemars(length(max = BUNDLE_COMPONENTS_MAX))]
    pub bundle: Vec<BundleComponent>,
}

pub type SkuPolicies = BTreeMap<SkuId, Arc<SkuPolicy>>;

/// Returns the units of some lines, with bundles replaced by their components.
pub fn units_of(policies: &SkuPolicies, lines: impl IntoIterator<Item = (SkuId, u32)>) -> BTreeMap<SkuId, u64> {
    let mut units = BTreeMap::<SkuId, u64>::new();
    for (sku, quantity) in lines {
        let mut add = |sku, each: u32| *units.entry(sku).or_default() += u64::from(each) * u64::from(quantity);
        match policies.get(&sku).filter(|policy| !policy.bundle.is_empty()) {
            Some(policy) => policy.bundle.iter().for_each(|component| add(component.sku_id, component.quantity)),
            None => add(sku, 1),
        }
    }
    units
}

impl DocumentBody for SkuPolicy {
    const KIND: DocumentKind = DocumentKind {
        number: 20,
        name: "sku_policy",
        id_prefix: "pol_",
        event_prefix: "catalog.sku_policy",
        event_verbs: &["created", "changed", "deleted"],
        read_permission: Permission::CatalogRead,
        audit_topic: AuditTopic::Prices,
        level: SELLING_LEVEL,
        additions: &[],
        personal_data: None,
    };
    type Action = NoAction;
}
