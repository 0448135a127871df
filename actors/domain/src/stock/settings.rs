//! How units are allocated, and the description of the default location. There is always exactly
//! one such document.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::location::{Location, LocationPlace};
use crate::{
    document::{AUDIT_LEVEL, DocumentBody, DocumentKind, FULFILMENT_LEVEL, NoAction, TERMS_LEVEL},
    people::{AuditTopic, Permission},
    sku::LocationId,
};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum AllocationStrategy {
    #[default]
    Priority,
    Nearest,
    MostStock,
}

/// The fields of a [`Location`], without a code.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(inline)]
pub struct DefaultLocation {
    /// Empty until the merchant chooses one.
    pub name: String,
    /// Free text, printed on labels.
    pub address: String,
    /// Orders prefer the location with the higher number. Default: 0.
    pub priority: u32,
    /// For the strategy `NEAREST` and for labels.
    pub place: Option<LocationPlace>,
}

impl From<DefaultLocation> for Location {
    fn from(DefaultLocation { name, address, priority, place }: DefaultLocation) -> Self {
        Self { code: LocationId::DEFAULT.to_string(), name, address, priority, place }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct StockSettings {
    /// How an order chooses its location. Default: `PRIORITY`.
    pub strategy: AllocationStrategy,
    /// Whether the units of one SKU may come from several locations if none has all of them.
    pub allow_split: bool,
    /// The location `default`, which every shop has.
    pub default_location: DefaultLocation,
    /// Whether a new variant with `on_hand` needs `stock:write`.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub opening_stock_needs_permission: bool,
    /// Whether a request for a sold-out SKU counts only after a link has confirmed its address.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub requests_need_confirmation: bool,
}

impl Default for StockSettings {
    fn default() -> Self {
        Self {
            strategy: AllocationStrategy::default(),
            allow_split: true,
            default_location: DefaultLocation::default(),
            opening_stock_needs_permission: false,
            requests_need_confirmation: false,
        }
    }
}

impl DocumentBody for StockSettings {
    const KIND: DocumentKind = DocumentKind {
        number: 34,
        name: "stock_settings",
        id_prefix: "sts_",
        event_prefix: "shop.stock",
        event_verbs: &["changed"],
        read_permission: Permission::SettingsRead,
        audit_topic: AuditTopic::Settings,
        level: FULFILMENT_LEVEL,
        additions: &[("opening_stock_needs_permission", AUDIT_LEVEL), ("requests_need_confirmation", TERMS_LEVEL)],
        personal_data: None,
    };
    type Action = NoAction;

    fn initial() -> Option<Self> {
        Some(Self::default())
    }
}
