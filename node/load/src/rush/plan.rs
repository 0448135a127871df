//! The sale and the buyers of a rush.

use serde::{Deserialize, Serialize};
use serde_json::Value;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct RushPlan {
    pub sale_id: String,
    pub sale_code: String,
    pub sku_id: String,
    pub currency: String,
    /// Units that are left of the quota.
    pub units: u64,
    pub has_queue: bool,
    /// Whether the shop's key orders for customers. Otherwise the buyers are guests.
    pub has_customers: bool,
    /// The fields `address` and `shipping_method_id` of a checkout.
    pub delivery: Value,
    pub buyers: u64,
    pub at_once: u64,
    pub duration_ms_max: u64,
}
