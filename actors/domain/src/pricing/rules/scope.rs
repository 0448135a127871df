//! The items to which a promotion applies.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    catalogue::Category,
    document::DocumentId,
    id::{PrefixedId, SkuId, Uid},
    json_text::id_list,
};

/// Without SKUs and categories, a scope covers everything but its exceptions.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(inline)]
pub struct PromotionScope {
    #[serde(with = "id_list")]
    #[schemars(with = "Vec<SkuId>")]
    pub sku_ids: Vec<SkuId>,
    /// Each includes all its subcategories.
    pub category_ids: Vec<DocumentId<Category>>,
    #[serde(with = "id_list")]
    #[schemars(with = "Vec<SkuId>")]
    pub except_sku_ids: Vec<SkuId>,
    pub except_category_ids: Vec<DocumentId<Category>>,
    /// In a request, confirms that the scope is meant to cover everything. It is never stored.
    #[serde(skip_serializing)]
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
