//! The facts of the catalogue that expressions can read about a line.

use std::sync::Arc;

use agora_domain::{
    SkuId, Uid,
    catalogue::Product,
    fields::{FieldOwner, FieldValues},
};

use super::{
    expression::Datum,
    variables::{ConditionVariable, VariableSource},
};

#[derive(Default)]
pub struct GoodsFacts {
    sku: Option<SkuId>,
    variant_values: FieldValues,
    product: Arc<SharedGoodsFacts>,
}

#[derive(Default)]
struct SharedGoodsFacts {
    tags: Vec<String>,
    categories: Vec<Uid>,
    values: FieldValues,
}

impl GoodsFacts {
    pub(crate) fn without_product(sku: SkuId) -> Arc<Self> {
        Arc::new(Self { sku: Some(sku), ..Self::default() })
    }

    /// Returns those of each variant. `categories` include their ancestors.
    pub(crate) fn of_variants(product: &Product, categories: Vec<Uid>) -> impl Iterator<Item = Arc<Self>> {
        let shared = SharedGoodsFacts { tags: product.tags.clone(), categories, values: product.fields.clone() };
        let shared = Arc::new(shared);
        product.variants.iter().map(move |variant| {
            let variant_values = variant.fields.clone();
            Arc::new(Self { sku: Some(variant.sku_id), variant_values, product: Arc::clone(&shared) })
        })
    }

    pub(crate) fn of_sku(sku: SkuId, product: &Product, categories: Vec<Uid>) -> Arc<Self> {
        let found = Self::of_variants(product, categories).find(|goods| goods.sku == Some(sku));
        found.unwrap_or_else(|| Self::without_product(sku))
    }

    /// The variable must be of the group `Goods`.
    pub(crate) fn read(&self, variable: &ConditionVariable) -> Datum<'_> {
        let values = match variable.source {
            VariableSource::Sku => return Datum::Text(self.sku.map(|id| id.to_string()).unwrap_or_default().into()),
            VariableSource::ProductTags => return Datum::List(&self.product.tags),
            VariableSource::Categories => return Datum::Categories(&self.product.categories),
            VariableSource::Field(FieldOwner::Variant) => &self.variant_values,
            _ => &self.product.values,
        };
        Datum::of_field(values.get(&variable.key), variable.kind)
    }
}
