//! The fields by which a request names an order and units of its lines.

use std::{collections::BTreeMap, fmt};

use agora_domain::{OrderId, order::LineUnits, sku::QUANTITY_UNITS_MAX};
use serde::Deserialize;

use crate::{
    request::{
        check::Check,
        fields::{Object, Whole},
        query::Query,
    },
    response::problem::ApiResult,
    shared::items::ITEMS_MAX,
};

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct LineUnitsBody {
    line_id: Whole,
    #[serde(alias = "qty")]
    quantity: Whole,
}

impl Check {
    pub fn order_no(&mut self, at: fmt::Arguments<'_>, text: &str) -> Option<OrderId> {
        let order = OrderId::parse_number_or_id(text).ok();
        if order.is_none() {
            self.wrong(at, "INVALID", format_args!("must be the number of an order"));
        }
        order
    }

    /// Returns the ids and quantities of the valid lines, as they were given.
    pub fn line_units(&mut self, at: fmt::Arguments<'_>, lines: &[Object<LineUnitsBody>]) -> Vec<(u32, u32)> {
        if lines.len() > ITEMS_MAX {
            self.wrong(at, "TOO_MANY", format_args!("must have at most {ITEMS_MAX} lines, has {}", lines.len()));
            return Vec::new();
        }
        let units = lines.iter().enumerate().filter_map(|(row, Object(line))| {
            let line_id = self.whole(format_args!("{at}/{row}/line_id"), line.line_id, 1, ITEMS_MAX as i64);
            let quantity = self.whole(format_args!("{at}/{row}/quantity"), line.quantity, 1, QUANTITY_UNITS_MAX.into());
            Some((line_id? as u32, quantity? as u32))
        });
        units.collect()
    }
}

/// Returns each line once, in ascending order.
pub fn merged_lines(lines: Vec<(u32, u32)>) -> Vec<LineUnits> {
    let mut sums = BTreeMap::<u32, u32>::new();
    for (line_id, quantity) in lines {
        let sum = sums.entry(line_id).or_default();
        *sum = sum.saturating_add(quantity);
    }
    sums.into_iter().map(|(line_id, quantity)| LineUnits { line_id, quantity }).collect()
}

impl Query<'_> {
    /// # Errors
    /// 400 if the parameter `order_no` is invalid.
    pub fn order_no(&self) -> ApiResult<Option<OrderId>> {
        self.read_given("order_no", "the number of an order", |text| OrderId::parse_number_or_id(text).ok())
    }
}
