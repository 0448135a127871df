//! Calculates safety stock: service factor × standard deviation of daily sales × √(lead time).
//!
//! This is the usual formula for a fixed lead time and normally distributed demand. Fractions are
//! integers in thousandths.

use serde_json::Number;

use super::safety::{SafetyInputs, SafetyLevel, SafetyPolicy};
use crate::sku::{LocationId, ON_HAND_UNITS_MAX, QUANTITY_UNITS_MAX};

/// The service levels, each with its quantile of the standard normal distribution in thousandths.
pub const SERVICE_LEVELS: [(&str, u128); 11] = [
    ("0.8", 842),
    ("0.85", 1_036),
    ("0.9", 1_282),
    ("0.92", 1_405),
    ("0.95", 1_645),
    ("0.97", 1_881),
    ("0.975", 1_960),
    ("0.98", 2_054),
    ("0.99", 2_326),
    ("0.995", 2_576),
    ("0.999", 3_090),
];

/// Returns the factor of a service level in thousandths.
pub fn service_factor(level: &Number) -> Option<u128> {
    let level = level.to_string();
    SERVICE_LEVELS.iter().find(|(known, _)| *known == level).map(|(_, factor)| *factor)
}

impl SafetyPolicy {
    /// Calculates the safety stock of a location from the units that it sold on each day. Returns
    /// `None` if the policy is manual or there are no days.
    pub fn calculate(&self, location_id: LocationId, sales: &[u64]) -> Option<(SafetyLevel, SafetyInputs)> {
        let (factor, lead_days) = (service_factor(self.service_level.as_ref()?)?, u128::from(self.lead_time_days?));
        let units = || sales.iter().map(|units| u128::from(ON_HAND_UNITS_MAX.min(*units)));
        let (days, sum) = (sales.len() as u128, units().sum::<u128>());
        let mean = (sum * 1_000).checked_div(days)?;
        let squares: u128 = units().map(|units| units * units).sum();
        // The variance of a sample, in millionths.
        let variance = ((days * squares - sum * sum) * 1_000_000).checked_div(days * (days - 1)).unwrap_or(0);
        let quantity = (factor * (variance * lead_days).isqrt()).div_ceil(1_000_000);
        let quantity = quantity.min(self.quantity_max.unwrap_or(QUANTITY_UNITS_MAX).into()) as u32;
        let inputs = SafetyInputs {
            location_id,
            days: days as u32,
            units_sold: sum as u64,
            daily_mean: decimal(mean)?,
            daily_deviation: decimal(variance.isqrt())?,
            service_factor: decimal(factor)?,
            lead_time_demand: (sum * lead_days).div_ceil(days) as u64,
        };
        Some((SafetyLevel { location_id, quantity }, inputs))
    }

    /// Lets the best day of `sales` raise a level only to half of the location's unreserved units, unless
    /// the policy has its own maximum. After one very large order, the formula asks for all of them.
    pub fn limited(&self, level: SafetyLevel, sales: &[u64], unreserved: u64) -> SafetyLevel {
        let mut usual_sales = sales.to_vec();
        usual_sales.sort_unstable();
        usual_sales.pop();
        let usual = self.calculate(level.location_id, &usual_sales).map_or(0, |(usual, _)| usual.quantity);

        let half = u32::try_from(unreserved / 2).unwrap_or(u32::MAX);
        SafetyLevel { quantity: level.quantity.min(self.quantity_max.unwrap_or(usual.max(half))), ..level }
    }
}

fn decimal(thousandths: u128) -> Option<Number> {
    format!("{}.{:03}", thousandths / 1_000, thousandths % 1_000).parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::id::{SkuId, Uid};

    #[test]
    fn low_stock_keeps_the_reserve_that_usual_days_need() {
        let policy = SafetyPolicy {
            service_level: "0.95".parse().ok(),
            lead_time_days: Some(9),
            ..SafetyPolicy::none(SkuId(Uid(1)))
        };
        let sales = [2, 4, 4, 900, 4, 5, 5, 7, 9];
        let (level, _) = policy.calculate(LocationId::DEFAULT, &sales).unwrap();
        assert_eq!([100, 11, 0].map(|unreserved| policy.limited(level, &sales, unreserved).quantity), [50, 11, 11]);
    }

    #[test]
    fn safety_stock_grows_with_the_variation_of_sales_and_with_the_lead_time() {
        for (level, lead_days, sales, expected) in [
            // The deviation is 2.138.
            ("0.95", 1, &[2, 4, 4, 4, 5, 5, 7, 9][..], Some(4)),
            ("0.95", 9, &[2, 4, 4, 4, 5, 5, 7, 9], Some(11)),
            ("0.999", 9, &[2, 4, 4, 4, 5, 5, 7, 9], Some(20)),
            ("0.95", 9, &[50; 28], Some(0)),
            ("0.95", 9, &[50], Some(0)),
            ("0.95", 9, &[], None),
            ("0.999", 365, &[u64::MAX, 0].repeat(183), Some(QUANTITY_UNITS_MAX)),
        ] {
            let (service_level, lead_time_days) = (level.parse().ok(), Some(lead_days));
            let policy = SafetyPolicy { service_level, lead_time_days, ..SafetyPolicy::none(SkuId(Uid(1))) };
            assert_eq!(policy.calculate(LocationId::DEFAULT, sales).map(|(level, _)| level.quantity), expected);
        }
    }
}
