//! Rules and carts in requests and responses. `None` as a limit means that there is none.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// The complete terms of a rule.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Rule {
    Promotion(Box<Promotion>),
    Batch(Batch),
    /// Maximum number of units of a SKU per customer. The rule has the id of the SKU, and version 0
    /// before it is first written.
    PurchaseCap(i64),
}

/// A discount on whole orders, with the default priority.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Promotion {
    pub code: String,
    /// The SKUs in its scope. An order has either only such SKUs or none.
    pub skus: Vec<String>,
    /// In minor units, or in basis points if `is_percent`.
    pub off: i64,
    pub is_percent: bool,
    /// Minimum total after earlier discounts.
    pub total_min: Option<i64>,
    pub needs_coupon: bool,
    pub is_paused: bool,
    pub uses_max: Option<i64>,
    pub uses_per_customer_max: Option<i64>,
    pub budget: Option<i64>,
}

/// Coupons that every customer may claim.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Batch {
    pub code: String,
    /// Id of the promotion.
    pub promotion: String,
    pub total_max: i64,
    pub per_customer_max: i64,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cart {
    pub id: String,
    pub account: String,
    /// False after the checkout.
    pub is_open: bool,
    /// Quantities by SKU.
    pub items: BTreeMap<String, u32>,
    pub coupon: Option<String>,
    /// Increases by one with every change.
    pub version: u64,
}
