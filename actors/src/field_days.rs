//! The days that buyers can choose in a date field. They are counted in the shop's time zone.

use agora_domain::fields::{FieldType, FieldValue, OwnField};
use jiff::{Span, Timestamp};

use crate::rules::ShopRules;

impl ShopRules {
    /// Returns the earliest and the latest day, such as `2027-01-31`.
    pub fn allowed_days(&self, field: &OwnField, now_ms: i64) -> [Option<String>; 2] {
        [field.min, field.max].map(|days| {
            let days = days.filter(|_| field.kind == FieldType::Date)?;
            let today = Timestamp::from_millisecond(now_ms).ok()?.in_tz(&self.conditions.time_zone).ok()?.date();
            Some(today.checked_add(Span::new().try_days(days).ok()?).ok()?.to_string())
        })
    }

    /// Returns what is wrong with a buyer's value, if it is a day that is too early or too late.
    pub(crate) fn day_fault(&self, field: &OwnField, value: &FieldValue, now_ms: i64) -> Option<String> {
        let FieldValue::Text(day) = value else { return None };
        match self.allowed_days(field, now_ms) {
            [Some(earliest), _] if *day < earliest => Some(format!("must be {earliest} or later")),
            [_, Some(latest)] if *day > latest => Some(format!("must be {latest} or earlier")),
            _ => None,
        }
    }
}
