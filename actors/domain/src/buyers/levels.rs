//! The levels of customers, which price lists and promotions can require.
//!
//! Paid orders earn growth points. A customer has the level that staff have assigned, or else the
//! highest one that the points reach.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    document::{DocumentBody, DocumentKind, NoAction, SELLING_LEVEL},
    money::Money,
    people::{AuditTopic, Permission},
};

/// Maximum number of levels.
pub const LEVELS_MAX: usize = 20;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct CustomerLevel {
    /// Price lists and promotions name it.
    #[schemars(pattern("^[A-Z0-9_-]+$"))]
    pub code: String,
    pub name: String,
    /// The points from which a customer has it; null if only staff can assign it.
    pub min_growth: Option<u64>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct CustomerLevels {
    /// A patch replaces all of them.
    pub levels: Vec<CustomerLevel>,
    /// The points for each major unit of money paid, such as one yuan.
    pub growth_per_unit: u32,
}

impl Default for CustomerLevels {
    fn default() -> Self {
        Self { levels: Vec::new(), growth_per_unit: 1 }
    }
}

impl CustomerLevels {
    pub fn is_empty(&self) -> bool {
        self.levels.is_empty()
    }

    /// Returns the code of a customer's level.
    pub fn level_of(&self, assigned: Option<&str>, growth: u64) -> Option<String> {
        let reached = self.levels.iter().filter(|level| level.min_growth.is_some_and(|min| min <= growth));
        let earned = reached.max_by_key(|level| level.min_growth).map(|level| level.code.as_str());
        assigned.or(earned).map(str::to_owned)
    }

    /// Returns the lowest level that needs more points.
    pub fn next_after(&self, growth: u64) -> Option<&CustomerLevel> {
        self.levels.iter().filter(|level| level.min_growth > Some(growth)).min_by_key(|level| level.min_growth)
    }

    /// Returns the points for a payment. They are rounded down, so splitting an order gains nothing.
    pub fn growth_of(&self, paid: Money) -> u64 {
        if self.is_empty() {
            return 0;
        }
        let units = u64::try_from(paid.minor).unwrap_or(0) / 10_u64.pow(paid.currency.exponent());
        units.saturating_mul(self.growth_per_unit.into())
    }
}

impl DocumentBody for CustomerLevels {
    const KIND: DocumentKind = DocumentKind {
        number: 22,
        name: "customer_levels",
        id_prefix: "lvl_",
        event_prefix: "buyers.levels",
        event_verbs: &["changed"],
        read_permission: Permission::SettingsRead,
        audit_topic: AuditTopic::Prices,
        level: SELLING_LEVEL,
        additions: &[],
        personal_data: None,
    };
    type Action = NoAction;

    fn initial() -> Option<Self> {
        Some(Self::default())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::money::Currency;

    #[test]
    fn a_customer_has_the_assigned_level_or_the_highest_one_reached() {
        let level = |code: &str, min_growth| CustomerLevel { code: code.into(), name: code.into(), min_growth };
        let levels = vec![level("GOLD", Some(500)), level("TRADE", None), level("SILVER", Some(100))];
        let levels = CustomerLevels { levels, growth_per_unit: 2 };
        for (growth, has, next) in
            [(99, None, Some("SILVER")), (100, Some("SILVER"), Some("GOLD")), (u64::MAX, Some("GOLD"), None)]
        {
            assert_eq!(levels.level_of(None, growth).as_deref(), has);
            assert_eq!(levels.next_after(growth).map(|level| level.code.as_str()), next);
        }
        assert_eq!(levels.level_of(Some("TRADE"), 500).as_deref(), Some("TRADE"));
        let paid = Money::new(1_099, Currency::CNY);
        assert_eq!((levels.growth_of(paid), CustomerLevels::default().growth_of(paid)), (20, 0));
    }
}
