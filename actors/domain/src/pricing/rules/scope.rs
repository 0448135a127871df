//! The items to which a promotion applies.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    catalogue::Category,
    document::DocumentId,
    id::{PrefixedId, SkuId, Uid},
    json_text::id_list,
};

/// Maximum number of SKUs in one list of a scope.
pub(super) const SCOPE_SKUS_MAX: usize = 1_000;
/// Maximum number of categories in one list of a scope.
pub(super) const SCOPE_CATEGORIES_MAX: usize = 100;

/// Without SKUs and categories, a scope covers everything but its exceptions.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(inline)]
pub struct PromotionScope {
    /// SKUs that are included.
    #[serde(with = "id_list")]
    #[schemars(with = "Vec<SkuId>", length(max = SCOPE_SKUS_MAX))]
    pub sku_ids: Vec<SkuId>,
    /// Categories that are included, with all below them.
    #[schemars(length(max = SCOPE_CATEGORIES_MAX))]
    pub category_ids: Vec<DocumentId<Category>>,
    /// Are left out, even if they are included.
    #[serde(with = "id_list")]
    #[schemars(with = "Vec<SkuId>", length(max = SCOPE_SKUS_MAX))]
    pub except_sku_ids: Vec<SkuId>,
    /// Are left out, even if they are included.
    #[schemars(length(max = SCOPE_CATEGORIES_MAX))]
    pub except_category_ids: Vec<DocumentId<Category>>,
    /// In a request, confirms that a scope without SKUs and categories is meant. It is not stored.
    ///
    /// It stays in the schema of responses, so that GraphQL queries which select it stay valid.
    #[serde(skip_serializing)]
    #[schemars(!skip_serializing, skip_serializing_if = "std::ops::Not::not")]
    pub all: bool,
}

impl PromotionScope {
    /// Returns whether the scope covers a SKU in these categories, which include their ancestors.
    /// `None` stands for any SKU that the scope does not name.
    pub(crate) fn covers(&self, sku: Option<SkuId>, categories: &[Uid]) -> bool {
        (self.is_for_all() || names(&self.sku_ids, &self.category_ids, sku, categories))
            && !self.excepts(sku, categories)
    }

    pub(crate) fn excepts(&self, sku: Option<SkuId>, categories: &[Uid]) -> bool {
        names(&self.except_sku_ids, &self.except_category_ids, sku, categories)
    }

    /// Returns whether it covers everything but its exceptions.
    pub fn is_for_all(&self) -> bool {
        self.sku_ids.is_empty() && self.category_ids.is_empty()
    }

    pub(super) fn sku_lists(&self) -> [(&'static str, &[SkuId]); 2] {
        [("sku_ids", &self.sku_ids), ("except_sku_ids", &self.except_sku_ids)]
    }

    pub(super) fn category_lists(&self) -> [(&'static str, &[DocumentId<Category>]); 2] {
        [("category_ids", &self.category_ids), ("except_category_ids", &self.except_category_ids)]
    }
}

fn names(skus: &[SkuId], named: &[DocumentId<Category>], sku: Option<SkuId>, categories: &[Uid]) -> bool {
    sku.is_some_and(|sku| skus.contains(&sku)) || named.iter().any(|id| categories.contains(&id.uid()))
}
