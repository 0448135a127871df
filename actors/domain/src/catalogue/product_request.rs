//! What clients send to create or change a product.
//!
//! [`DocumentOperation::Create`](crate::document::DocumentOperation::Create) and `Patch` contain
//! [`ProductFields`] for products, because a request can also create SKUs, which have no ids yet.

use std::{collections::BTreeMap, mem};

use serde::{Deserialize, Deserializer, Serialize, de::DeserializeOwned};
use serde_json::{Value, json};

use super::{
    category::Category,
    manufacturer::Manufacturer,
    picture::ProductPicture,
    product::{
        CompareAtKind, DescriptionFormat, PAUSED_BYTES, PRODUCT_BYTES_MAX, Product, ProductAction, ProductStatus,
        ProductVariant, WithdrawalException,
    },
    translation::Translation,
    variant_sale::VariantSale,
};
use crate::{
    document::{
        AUDIT_LEVEL, BODY_BYTES_MAX, CodedRefusal, DocumentBody, DocumentId, DocumentOperation, DocumentRequest,
        to_json,
    },
    fields::GivenValues,
    id::{SkuId, as_text},
    json_reader::from_json,
    lengths::NAME_CHARS_MAX,
    money::Money,
};

/// The fields that a request sets. A missing one keeps its value, or gets its default in a new
/// product.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct ProductFields {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub title: Option<String>,
    /// If it is empty, the product gets one made from its title, also if it is missing in a new
    /// one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub slug: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub description: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub description_format: Option<DescriptionFormat>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub status: Option<ProductStatus>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub category_ids: Option<Vec<DocumentId<Category>>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tags: Option<Vec<String>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub attributes: Option<BTreeMap<String, String>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub options: Option<Vec<String>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub variants: Option<Vec<RequestedVariant>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub media: Option<Vec<ProductPicture>>,
    /// Empty to remove it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub external_id: Option<String>,
    /// Empty for the standard class.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tax_class: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub hidden: Option<bool>,
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    pub extra_delivery_days: Option<Option<u16>>,
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    pub withdrawal_exception: Option<Option<WithdrawalException>>,
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    pub manufacturer_id: Option<Option<DocumentId<Manufacturer>>>,
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    pub safety_warnings: Option<Option<String>>,
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    pub seo_title: Option<Option<String>>,
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    pub seo_description: Option<Option<String>>,
    #[serde(default, skip_serializing_if = "GivenValues::is_empty")]
    pub fields: GivenValues,
    /// Empty, or one entry for each variant. Used from feature level 8.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub omitted: Vec<OmittedFields>,
    /// The new sales by the position of their variant. `None` removes one. Price lists store them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub sales: Vec<(usize, Option<VariantSale>)>,
    /// Those of another product, which a copy of it gets. Used from feature level 8.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub translations: Vec<Translation>,
}

/// A variant in a request: the fields of [`ProductVariant`], with a SKU that may be new. A switch
/// that is `None` keeps its value, or gets its default in a new variant.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RequestedVariant {
    pub sku: RequestedSku,
    pub options: Vec<String>,
    pub barcode: Option<String>,
    pub weight_g: Option<u32>,
    pub picture: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub counts_stock: Option<bool>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub needs_shipping: Option<bool>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub can_backorder: Option<bool>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub gift_card: Option<bool>,
    /// Whether the SKU is for sale while the product is active.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sellable: Option<bool>,
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    pub compare_at_minor: Option<Option<i64>>,
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    pub compare_at_kind: Option<Option<CompareAtKind>>,
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    pub content: Option<Option<String>>,
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    pub content_base: Option<Option<String>>,
    #[serde(default, skip_serializing_if = "GivenValues::is_empty")]
    pub fields: GivenValues,
}

/// Reads a field in which null removes the value, unlike a missing one.
fn present<'de, D: Deserializer<'de>, T: Deserialize<'de>>(deserializer: D) -> Result<Option<T>, D::Error> {
    T::deserialize(deserializer).map(Some)
}

impl RequestedVariant {
    /// Returns a variant without values, whose switches stay as they are.
    pub fn of(sku: RequestedSku) -> Self {
        Self {
            sku,
            options: Vec::new(),
            barcode: None,
            weight_g: None,
            picture: None,
            counts_stock: None,
            needs_shipping: None,
            can_backorder: None,
            gift_card: None,
            sellable: None,
            compare_at_minor: None,
            compare_at_kind: None,
            content: None,
            content_base: None,
            fields: GivenValues::default(),
        }
    }

    /// Returns a variant with the values of a stored one, whose switches stay as they are.
    pub fn like(variant: &ProductVariant, sku: RequestedSku) -> Self {
        let ProductVariant { options, barcode, weight_g, picture, .. } = variant.clone();
        Self { options, barcode, weight_g, picture, ..Self::of(sku) }
    }

    pub(super) fn stored(&self, sku_id: SkuId, old: Option<&ProductVariant>) -> ProductVariant {
        let was_backordered = old.and_then(|old| old.can_backorder);
        ProductVariant {
            sku_id,
            options: self.options.clone(),
            barcode: self.barcode.clone(),
            weight_g: self.weight_g,
            picture: self.picture.clone(),
            counts_stock: self.counts_stock.or(old.and_then(|old| old.counts_stock)).filter(|on| !on),
            needs_shipping: self.needs_shipping.or(old.and_then(|old| old.needs_shipping)).filter(|on| !on),
            can_backorder: self.can_backorder.or(was_backordered).filter(|on| *on || was_backordered.is_some()),
            gift_card: self.gift_card.unwrap_or_else(|| old.is_some_and(|old| old.gift_card)),
            compare_at_minor: self.compare_at_minor.unwrap_or_else(|| old?.compare_at_minor),
            compare_at_kind: self.compare_at_kind.unwrap_or_else(|| old?.compare_at_kind),
            content: self.content.clone().unwrap_or_else(|| old?.content.clone()),
            content_base: self.content_base.clone().unwrap_or_else(|| old?.content_base.clone()),
            fields: self.fields.applied_to(old.map(|old| old.fields.clone()).unwrap_or_default()),
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RequestedSku {
    Existing {
        #[serde(with = "as_text")]
        id: SkuId,
        /// The new price, in the currency of the current one.
        price: Option<Money>,
    },
    New {
        code: String,
        price: Money,
        /// Units that are in stock when the SKU is created.
        on_hand_units: u32,
    },
}

/// The fields that a request omits of a variant with an existing SKU.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct OmittedFields {
    pub options: bool,
    pub barcode: bool,
    pub weight_g: bool,
    pub picture: bool,
}

/// What a request does to the SKU of a variant.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SkuOfVariant {
    pub id: SkuId,
    /// The name that buyers see.
    pub name: String,
    pub requested: RequestedSku,
    pub sellable: Option<bool>,
}

impl ProductFields {
    /// Returns the fields that a request for a product sets.
    ///
    /// # Errors
    /// The operation does not exist for products, or has another format.
    pub fn requested(operation: &DocumentOperation) -> Result<Self, String> {
        fn parse<T: DeserializeOwned>(text: &str) -> Result<T, String> {
            from_json(text).map_err(|error| error.to_string())
        }
        match operation {
            DocumentOperation::Create(fields) | DocumentOperation::Patch(fields) => parse(fields),
            DocumentOperation::Perform(action) => {
                let status = match parse(action)? {
                    ProductAction::Publish => ProductStatus::Active,
                    ProductAction::Archive { .. } => ProductStatus::Archived,
                };
                Ok(Self { status: Some(status), ..Self::default() })
            }
            // It has the whole content, which names only existing SKUs.
            DocumentOperation::Put(_) => Ok(Self::default()),
            DocumentOperation::Remove | DocumentOperation::ProcessDue { .. } => {
                Err("the operation sets no fields of a product".to_owned())
            }
        }
    }

    /// Returns the request that creates a product with these fields.
    pub fn creation(&self) -> DocumentRequest {
        let fields = to_json(self).unwrap_or_default();
        DocumentRequest::of_kind(Product::KIND.number, None, DocumentOperation::Create(fields))
    }

    /// Whether it sets own fields of the product or of a variant.
    pub fn has_own_fields(&self) -> bool {
        !self.fields.is_empty() || self.variants.iter().flatten().any(|variant| !variant.fields.is_empty())
    }

    /// Fills in what the variants omit with their values in `stored`.
    pub fn keep_omitted(&mut self, stored: &Product) {
        let omitted = mem::take(&mut self.omitted);
        let names = self.options.as_ref().unwrap_or(&stored.options);
        for (variant, omitted) in self.variants.iter_mut().flatten().zip(omitted) {
            let RequestedSku::Existing { id, .. } = variant.sku else { continue };
            let Some(old) = stored.variants.iter().find(|old| old.sku_id == id) else { continue };
            set(&mut variant.options, omitted.options.then(|| stored.values_under(names, old)));
            set(&mut variant.barcode, omitted.barcode.then(|| old.barcode.clone()));
            set(&mut variant.weight_g, omitted.weight_g.then_some(old.weight_g));
            set(&mut variant.picture, omitted.picture.then(|| old.picture.clone()));
        }
    }

    /// # Errors
    /// A variant has a value for which the product has no option.
    pub fn check_values(&self, before: Option<&Product>) -> Result<(), CodedRefusal> {
        let count = self.options.as_ref().or(before.map(|before| &before.options)).map_or(0, Vec::len);
        let has_more = |variant: &RequestedVariant| variant.options.iter().skip(count).any(|value| !value.is_empty());
        match self.variants.iter().flatten().position(has_more) {
            Some(at) => {
                Err(CodedRefusal::limit(format!("the values in /variants/{at}/options, one per option,"), count))
            }
            None => Ok(()),
        }
    }
}

impl Product {
    /// Checks the size of the content, without the variants that are paused.
    ///
    /// # Errors
    /// It exceeds [`PRODUCT_BYTES_MAX`], or during the upgrade what the previous release can change.
    pub fn check_size(&self, feature_level: u32) -> Result<(), CodedRefusal> {
        let bytes_max = if feature_level >= AUDIT_LEVEL { PRODUCT_BYTES_MAX } else { BODY_BYTES_MAX - PAUSED_BYTES };
        let bytes = json!(Self { paused_variants: Vec::new(), ..self.clone() }).to_string().len();
        if bytes > bytes_max {
            return Err(CodedRefusal::limit("the size of the product in bytes", bytes_max));
        }
        Ok(())
    }

    /// Returns the operation that changes the document from `before` to this content, for a request
    /// with the operation `requested`.
    pub fn operation(&self, before: Option<&Self>, requested: &DocumentOperation) -> DocumentOperation {
        match (requested, before) {
            (DocumentOperation::Perform(_), _) => {
                let action = if self.status == ProductStatus::Active {
                    ProductAction::Publish
                } else {
                    ProductAction::Archive { paused_variants: self.paused_variants.clone() }
                };
                DocumentOperation::Perform(json!(action).to_string())
            }
            (_, Some(before)) => DocumentOperation::Patch(patch_between(&json!(before), &json!(self)).to_string()),
            (_, None) => DocumentOperation::Create(json!(self).to_string()),
        }
    }
}

/// Returns the JSON Merge Patch (RFC 7396) that changes `before` into `after`.
fn patch_between(before: &Value, after: &Value) -> Value {
    let (Value::Object(before), Value::Object(after)) = (before, after) else { return after.clone() };
    let removed = before.keys().filter(|name| !after.contains_key(*name)).map(|name| (name.clone(), Value::Null));
    let changed = after.iter().filter(|(name, value)| before.get(*name) != Some(value));
    let changed = changed.map(|(name, value)| {
        (name.clone(), before.get(name).map_or_else(|| value.clone(), |before| patch_between(before, value)))
    });
    Value::Object(removed.chain(changed).collect())
}

pub(super) fn set<T>(field: &mut T, value: Option<T>) {
    if let Some(value) = value {
        *field = value;
    }
}

/// Returns the name of a SKU, as orders show it: the title of the product and what distinguishes
/// the variant.
pub fn sku_name(title: &str, options: &[String]) -> String {
    let mut name = title.to_owned();
    for option in options.iter().filter(|option| !option.is_empty()) {
        name.push_str(", ");
        name.push_str(option);
    }
    match name.char_indices().nth(NAME_CHARS_MAX) {
        None => name,
        Some((end, _)) => name[..end].trim_end().to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use proptest::{collection::btree_map, option, prelude::*};

    use super::*;
    use crate::{
        document::{Document, DocumentCommand, DocumentEvent},
        entity::{At, Entity},
        id::Uid,
    };

    fn existing(id: u128) -> RequestedVariant {
        let sku = RequestedSku::Existing { id: SkuId(Uid(id)), price: None };
        RequestedVariant { options: vec!["100 g".into()], ..RequestedVariant::of(sku) }
    }

    #[test]
    fn a_request_changes_only_the_fields_that_it_has() {
        let fields = ProductFields {
            title: Some("Tea".into()),
            options: Some(vec!["Size".into()]),
            variants: Some(vec![existing(1)]),
            external_id: Some("17".into()),
            ..ProductFields::default()
        };
        let no_new = || panic!("there is no new SKU");
        let (before, _) = fields.apply(None, no_new);
        assert_eq!((before.status, before.external_id.as_deref()), (ProductStatus::Draft, Some("17")));
        let fields = ProductFields {
            title: Some("Green tea".into()),
            external_id: Some(String::new()),
            ..ProductFields::default()
        };
        let (after, skus) = fields.apply(Some(&before), no_new);
        assert_eq!(after, Product { title: "Green tea".into(), external_id: None, ..before });
        assert_eq!(skus.iter().map(|sku| sku.name.as_str()).collect::<Vec<_>>(), ["Green tea, 100 g"]);
    }

    #[test]
    fn a_new_sku_gets_its_id_from_the_leader() {
        let price = Money::new(100, crate::Currency::CNY);
        let sku = RequestedSku::New { code: "T-1".into(), price, on_hand_units: 3 };
        let variants = vec![existing(1), RequestedVariant { sku: sku.clone(), ..existing(2) }];
        let fields = ProductFields { variants: Some(variants), ..ProductFields::default() };
        let (product, skus) = fields.apply(None, || SkuId(Uid(9)));
        assert_eq!(product.variants.iter().map(|variant| variant.sku_id.0.0).collect::<Vec<_>>(), [1, 9]);
        assert_eq!((skus[1].id, &skus[1].requested), (SkuId(Uid(9)), &sku));
    }

    #[test]
    fn names_of_skus_are_limited_in_characters() {
        let title = "茶".repeat(NAME_CHARS_MAX - 2);
        assert_eq!(sku_name(&title, &["100 g".into()]), format!("{title},"));
        assert_eq!(sku_name("Tea", &[String::new(), "红".into()]), "Tea, 红");
    }

    /// Decides a request for the product and applies it.
    fn write(document: &mut Option<Document>, operation: DocumentOperation) {
        let id = document.as_ref().map(|document| document.id);
        let request = DocumentRequest::of_kind(Product::KIND.number, id, operation);
        let command = DocumentCommand::Request { id: Uid(7), now_ms: 0, request };
        for event in Document::decide(document.as_ref(), &command).unwrap() {
            assert!(matches!(event, DocumentEvent::Written { .. }));
            Document::evolve(document, &event, At::default()).unwrap();
        }
    }

    fn any_fields() -> impl Strategy<Value = ProductFields> {
        let attributes = btree_map("[a-c]", "[x-z]", 0..3);
        (option::of("[a-z]{1,3}"), option::of(attributes), option::of("[0-9]{0,2}"), prop::bool::ANY).prop_map(
            |(title, attributes, external_id, is_active)| ProductFields {
                title,
                attributes,
                external_id,
                status: is_active.then_some(ProductStatus::Active),
                ..ProductFields::default()
            },
        )
    }

    proptest! {
        #[test]
        fn the_stored_document_has_exactly_the_requested_content(all in proptest::collection::vec(any_fields(), 1..6)) {
            let (mut document, mut before) = (None, None);
            for fields in all {
                let text = json!(fields).to_string();
                let requested = if before.is_none() { DocumentOperation::Create(text) } else { DocumentOperation::Patch(text) };
                prop_assert_eq!(ProductFields::requested(&requested), Ok(fields.clone()));
                let (after, _) = fields.apply(before.as_ref(), || SkuId(Uid(1)));
                write(&mut document, after.operation(before.as_ref(), &requested));
                let stored: Product = document.as_ref().unwrap().read().unwrap();
                prop_assert_eq!(&stored, &after);
                before = Some(after);
            }
        }
    }
}
