//! The safety policy of a SKU: the units that are withheld from sale, and its own alert threshold.
//!
//! The SKU holds the safety stock. Only the flow of this document changes it.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Number;

use crate::{
    document::{CodedRefusal, DocumentBody, DocumentKind, FULFILMENT_LEVEL, ListKey},
    id::{SkuId, Uid, as_text},
    people::{AuditTopic, Permission},
    sku::LocationId,
};

/// Maximum of the lead time and of the window, in days.
pub const SAFETY_DAYS_MAX: u32 = 365;
pub const WINDOW_DAYS_MIN: u32 = 7;
/// Whole weeks, so that each day of the week counts equally.
pub const WINDOW_DAYS_DEFAULT: u32 = 28;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
pub enum SafetyMode {
    Manual,
    Dynamic,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SafetyLevel {
    pub location_id: LocationId,
    pub quantity: u32,
}

/// The figures from which the safety stock of one location was calculated.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SafetyInputs {
    pub location_id: LocationId,
    /// The days that were counted: fewer than the window for a young SKU.
    pub days: u32,
    /// Units that were shipped in these days.
    pub units_sold: u64,
    /// The mean of the units sold in a day.
    pub daily_mean: Number,
    /// The standard deviation of the units sold in a day.
    pub daily_deviation: Number,
    /// The number of standard deviations for the `service_level`.
    pub service_factor: Number,
    /// The expected sales during the lead time, which is a good `low_threshold`.
    pub lead_time_demand: u64,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SafetyPolicy {
    #[serde(with = "as_text")]
    #[schemars(with = "SkuId")]
    pub sku_id: SkuId,
    /// `DYNAMIC` calculates the safety stock from the sales, every hour.
    pub mode: SafetyMode,
    /// Replaces the shop's threshold for alerts.
    pub low_threshold: Option<u64>,
    /// For `DYNAMIC`: the probability that the stock lasts, one of 0.8, 0.85, 0.9, 0.92, 0.95, 0.97, 0.975,
    /// 0.98, 0.99, 0.995, 0.999.
    pub service_level: Option<Number>,
    /// For `DYNAMIC`: days from ordering goods to their delivery.
    pub lead_time_days: Option<u32>,
    /// For `DYNAMIC`: past days whose sales count. Default: 28.
    pub window_days: Option<u32>,
    /// For `DYNAMIC`: the limit for each location; null for none.
    pub quantity_max: Option<u32>,
    /// The safety stock by location. Those that are not named have none.
    pub locations: Vec<SafetyLevel>,
    /// The figures of the last calculation, by location.
    pub inputs: Vec<SafetyInputs>,
    /// The sum over all locations. Null until the first calculation, while the SKU keeps its previous safety
    /// stock.
    pub computed: Option<u64>,
}

impl SafetyPolicy {
    pub const DYNAMIC: ListKey = ListKey { list: 1, value: 0 };
    pub const UNCALCULATED: ListKey = ListKey { list: 2, value: 0 };
    pub const WITH_THRESHOLD: ListKey = ListKey { list: 3, value: 0 };

    /// Returns the id of a SKU's policy. The SKU's own id is that of its `SkuPolicy`.
    pub fn id_of(sku: SkuId) -> Uid {
        Uid::hash_of(format!("{}:{sku}", Self::KIND.name).as_bytes())
    }

    /// Returns the policy of a SKU for which none was set.
    pub fn none(sku_id: SkuId) -> Self {
        Self {
            sku_id,
            mode: SafetyMode::Manual,
            low_threshold: None,
            service_level: None,
            lead_time_days: None,
            window_days: None,
            quantity_max: None,
            locations: Vec::new(),
            inputs: Vec::new(),
            computed: Some(0),
        }
    }

    pub fn withholding(self, locations: Vec<SafetyLevel>) -> Self {
        Self { computed: Some(locations.iter().map(|level| u64::from(level.quantity)).sum()), locations, ..self }
    }
}

impl DocumentBody for SafetyPolicy {
    const KIND: DocumentKind = DocumentKind {
        number: 39,
        name: "safety_policy",
        id_prefix: "saf_",
        event_prefix: "inventory.safety_policy",
        event_verbs: &["created", "changed", "calculated", "deleted"],
        read_permission: Permission::StockRead,
        audit_topic: AuditTopic::Stock,
        level: FULFILMENT_LEVEL,
        additions: &[],
        personal_data: None,
    };
    /// The result of a calculation.
    type Action = (Vec<SafetyLevel>, Vec<SafetyInputs>);

    fn perform(self, (locations, inputs): Self::Action) -> Result<(Self, &'static str), CodedRefusal> {
        Ok((Self { inputs, ..self.withholding(locations) }, "calculated"))
    }

    fn list_keys(&self) -> Vec<ListKey> {
        let lists = [
            (self.mode == SafetyMode::Dynamic).then_some(Self::DYNAMIC),
            self.computed.is_none().then_some(Self::UNCALCULATED),
            self.low_threshold.map(|_| Self::WITH_THRESHOLD),
        ];
        lists.into_iter().flatten().collect()
    }
}
