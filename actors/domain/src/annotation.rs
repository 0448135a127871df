//! What other systems keep on an order, a customer, a product, a SKU, a shipment or a refund: their
//! own id for it, and metadata.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    buyers::Customer,
    catalogue::Product,
    document::{AUDIT_LEVEL, CodedRefusal, DocumentBody, DocumentKind, NoAction, PersonalData},
    fulfilment::Shipment,
    id::{AccountId, OrderId, PrefixedId, SkuId, Uid},
    payments::Refund,
    people::{AuditTopic, Permission},
};

pub const METADATA_KEYS_MAX: usize = 50;
pub const METADATA_KEY_CHARS_MAX: usize = 40;
pub const METADATA_VALUE_CHARS_MAX: usize = 500;

/// Sent between nodes: append only.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
#[schemars(inline, description = "")]
pub enum AnnotatedKind {
    Order,
    Customer,
    /// Its external id is a field of the [`Product`], and not of its annotation.
    Product,
    Sku,
    Shipment,
    Refund,
}

impl AnnotatedKind {
    pub const ALL: [Self; 6] = [Self::Order, Self::Customer, Self::Product, Self::Sku, Self::Shipment, Self::Refund];

    pub fn as_str(self) -> &'static str {
        match self {
            Self::Order => "order",
            Self::Customer => "customer",
            Self::Product => "product",
            Self::Sku => "sku",
            Self::Shipment => "shipment",
            Self::Refund => "refund",
        }
    }

    pub fn id_prefix(self) -> &'static str {
        match self {
            Self::Order => OrderId::PREFIX,
            Self::Customer => AccountId::PREFIX,
            Self::Product => Product::KIND.id_prefix,
            Self::Sku => SkuId::PREFIX,
            Self::Shipment => Shipment::KIND.id_prefix,
            Self::Refund => Refund::KIND.id_prefix,
        }
    }

    pub fn id_text(self, object: Uid) -> String {
        format!("{}{object}", self.id_prefix())
    }

    pub fn read_permission(self) -> Permission {
        match self {
            Self::Order | Self::Shipment => Permission::OrdersRead,
            Self::Customer => Customer::KIND.read_permission,
            Self::Product | Self::Sku => Permission::CatalogRead,
            Self::Refund => Permission::PaymentsRead,
        }
    }

    /// Returns the realm of the [`crate::Claim`]s on external ids. Their owners are the objects.
    pub fn realm(self) -> String {
        format!("{}_external", self.as_str())
    }

    /// Returns the id of an object's [`Annotation`].
    pub fn annotation_id(self, object: Uid) -> Uid {
        Uid::hash_of(format!("annotation:{}", self.id_text(object)).as_bytes())
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Annotation {
    /// The kind of the annotated object.
    pub object: AnnotatedKind,
    /// The id of the annotated object.
    pub object_id: String,
    /// Its id in another system; null for none.
    pub external_id: Option<String>,
    /// Texts that programs have stored on it.
    pub metadata: BTreeMap<String, String>,
}

/// Sent between nodes: no field may be skipped.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AnnotationChange {
    pub kind: AnnotatedKind,
    /// An empty one removes it.
    pub external_id: Option<String>,
    /// Whether all keys are removed before `metadata` is merged.
    pub clears_metadata: bool,
    /// An empty value removes its key.
    pub metadata: BTreeMap<String, String>,
}

impl AnnotationChange {
    pub fn none(kind: AnnotatedKind) -> Self {
        Self { kind, external_id: None, clears_metadata: false, metadata: BTreeMap::new() }
    }

    /// Whether it can change an [`Annotation`].
    pub fn is_stored(&self) -> bool {
        self.clears_metadata
            || !self.metadata.is_empty()
            || (self.external_id.is_some() && self.kind != AnnotatedKind::Product)
    }
}

impl Annotation {
    pub fn empty(kind: AnnotatedKind, object: Uid) -> Self {
        Self { object: kind, object_id: kind.id_text(object), external_id: None, metadata: BTreeMap::new() }
    }

    /// # Errors
    /// The result has too many keys.
    pub fn changed(mut self, change: &AnnotationChange) -> Result<Self, CodedRefusal> {
        if change.external_id.is_some() && self.object != AnnotatedKind::Product {
            self.external_id = change.external_id.clone().filter(|id| !id.is_empty());
        }
        if change.clears_metadata {
            self.metadata.clear();
        }
        self.metadata.extend(change.metadata.clone());
        self.metadata.retain(|_, value| !value.is_empty());
        if self.metadata.len() > METADATA_KEYS_MAX {
            return Err(CodedRefusal::limit("the number of keys in metadata", METADATA_KEYS_MAX));
        }
        Ok(self)
    }
}

impl DocumentBody for Annotation {
    const KIND: DocumentKind = DocumentKind {
        number: 57,
        name: "annotation",
        id_prefix: "ann_",
        event_prefix: "shop.annotation",
        event_verbs: &["created", "changed"],
        // Each event needs [`AnnotatedKind::read_permission`] instead.
        read_permission: Permission::OrdersRead,
        audit_topic: AuditTopic::Orders,
        level: AUDIT_LEVEL,
        additions: &[],
        personal_data: Some(&PersonalData { owners: "object_id", emptied: "metadata", ..PersonalData::EMPTY }),
    };
    type Action = NoAction;
}
