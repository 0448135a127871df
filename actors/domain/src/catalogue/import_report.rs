//! The parts of an import that the report on its file has too.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::product::CompareAtKind;

/// How the file is read: the answers to all questions that it leaves open.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub struct ImportReading {
    /// The encoding of a text file.
    pub encoding: String,
    /// The decimal mark.
    #[schemars(extend("enum" = ["point", "comma"]))]
    pub decimal: String,
    pub currency: Option<String>,
    /// Whether prices are in euros (`major`) or in cents (`minor`).
    #[schemars(extend("enum" = ["major", "minor"]))]
    pub unit: String,
    /// Whether the day (`dmy`) or the month (`mdy`) comes first.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub dates: Option<String>,
    /// The zone of times without an offset.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub time_zone: Option<String>,
    /// The meaning of the compare-at prices.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub compare_at: Option<CompareAtKind>,
    /// The currencies of markets, such as `sweden=SEK`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub markets: Option<String>,
    /// Whether it adds the own fields and the tax-free class that the shop lacks. Absent if false.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub adds_settings: bool,
    /// Whether it writes the costs of SKUs. Absent if false.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub adds_costs: bool,
}

/// Number of products, or of changes of stock or prices, by what became of them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ImportCounts {
    /// The number with this result.
    pub created: u64,
    /// The number with this result.
    pub changed: u64,
    /// The number that the shop had already.
    pub unchanged: u64,
    /// The number with this result.
    pub failed: u64,
}

impl ImportCounts {
    pub fn is_empty(&self) -> bool {
        self.sum() == 0
    }

    pub fn plus(self, other: Self) -> Self {
        Self {
            created: self.created.saturating_add(other.created),
            changed: self.changed.saturating_add(other.changed),
            unchanged: self.unchanged.saturating_add(other.unchanged),
            failed: self.failed.saturating_add(other.failed),
        }
    }

    /// Number of all products or changes together.
    pub fn sum(self) -> u64 {
        let Self { created, changed, unchanged, failed } = self;
        [created, changed, unchanged, failed].into_iter().fold(0, u64::saturating_add)
    }
}
