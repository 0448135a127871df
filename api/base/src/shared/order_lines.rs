//! The fields by which a request names an order and units of its lines.

use std::{collections::BTreeMap, fmt};

use agora_domain::{ErrorText, OrderId, id::PrefixedId, order::LineUnits, sku::QUANTITY_UNITS_MAX};
use schemars::JsonSchema;
use serde::Deserialize;

use crate::{
    components::alias,
    endpoint::Call,
    request::{check::Check, inputs::Ranged},
    response::problem::ApiResult,
    shared::items::ITEMS_MAX,
};

#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "ReturnedLine", transform = alias("qty", "quantity"))]
pub struct LineUnitsBody {
    line_id: Ranged<u32, 1, { ITEMS_MAX as i64 }>,
    /// Units of this line.
    #[serde(alias = "qty")]
    quantity: Ranged<u32, 1, { QUANTITY_UNITS_MAX as i64 }>,
}

/// Returns the ids and quantities of the valid lines, as they were given.
pub fn check_line_units(check: &mut Check, at: fmt::Arguments<'_>, lines: &[LineUnitsBody]) -> Vec<(u32, u32)> {
    if lines.len() > ITEMS_MAX {
        check.wrong(
            at,
            "TOO_MANY",
            ErrorText::new("must have at most {max} lines, has {count}")
                .with("max", ITEMS_MAX)
                .with("count", lines.len()),
        );
        return Vec::new();
    }
    let units = lines.iter().enumerate().filter_map(|(row, line)| {
        let line_id = check.read(format_args!("{at}/{row}/line_id"), line.line_id);
        let quantity = check.read(format_args!("{at}/{row}/quantity"), line.quantity);
        line_id.zip(quantity)
    });
    units.collect()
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

impl Call {
    /// Returns the order that a text names. Staff and programs may also use a short number, with its own
    /// prefix or none. Searches are more lenient, but there `B-21001` also finds `B2-1001`.
    ///
    /// # Errors
    /// Storage errors.
    pub fn order_named(&self, text: &str) -> ApiResult<Option<OrderId>> {
        let id = OrderId::parse_number_or_id(text).ok();
        if id.is_some() || self.caller.is_buyer() || self.caller.account.is_some() {
            return Ok(id);
        }
        let view = self.api.shop.read_local()?;
        let numbering = view.order_numbering()?;
        Ok(view.orders_numbered(text)?.into_iter().find(|order| {
            let number = numbering.number_of(*order);
            number.eq_ignore_ascii_case(text) || number.split_once('-').is_some_and(|(_, count)| count == text)
        }))
    }

    /// # Errors
    /// 404 if the path parameter `order_no` names no order.
    pub fn order_in_path(&self) -> ApiResult<OrderId> {
        let named = self.order_named(self.param("order_no"))?;
        named.map_or_else(|| self.parsed("order_no", OrderId::KIND, OrderId::parse_number_or_id), Ok)
    }

    /// # Errors
    /// 400 if the query parameter `order_no` is invalid, or a short number that no order has.
    pub fn order_in_query(&self) -> ApiResult<Option<OrderId>> {
        let query = self.query()?;
        let named = query.given("order_no").map_or(Ok(None), |text| self.order_named(text))?;
        query.read_given("order_no", "the number of an order", |_| named)
    }
}
