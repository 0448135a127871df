//! The lines of an order or of a receipt: SKUs with quantities.

use std::{borrow::Cow, fmt};

use agora_domain::{SkuId, order::LINES_MAX, sku::QUANTITY_UNITS_MAX};
use serde::Deserialize;
use serde_json::{Value, json};

use crate::{
    request::{check::Check, fields::Whole},
    response::schema::{body, id, of},
};

/// Maximum number of lines of an order or receipt, before lines of the same SKU are added up.
pub const ITEMS_MAX: usize = 1_000;

pub fn schemas() -> Value {
    let quantity = json!({"type": "integer", "minimum": 1, "maximum": QUANTITY_UNITS_MAX});
    json!({
        "Item": body([("sku_id", id("sku_")), ("quantity", quantity)]),
    })
}

/// Returns the schema of all lines of a request body.
pub fn lines_schema() -> Value {
    json!({
        "type": "array",
        "items": of("Item"),
        "minItems": 1,
        "maxItems": LINES_MAX,
        "description": format!("Lines of the same SKU are added up. With such lines, up to {ITEMS_MAX} are accepted."),
    })
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Item<'a> {
    #[serde(borrow)]
    sku_id: Cow<'a, str>,
    quantity: Whole,
}

impl Check {
    /// Checks lines and adds up those of the same SKU. SKUs keep the order of their first
    /// occurrence.
    pub fn items(&mut self, at: fmt::Arguments<'_>, items: &[Item<'_>]) -> Option<Vec<(SkuId, u32)>> {
        if items.is_empty() {
            self.wrong(at, "WRONG_LENGTH", format_args!("must have at least one line"));
            return None;
        }
        if items.len() > ITEMS_MAX {
            self.wrong(at, "TOO_MANY", format_args!("must have at most {ITEMS_MAX} lines, has {}", items.len()));
            return None;
        }
        let mut lines: Vec<(SkuId, u32)> = Vec::with_capacity(items.len().min(LINES_MAX));
        let mut distinct = 0usize;
        for (row, item) in items.iter().enumerate() {
            let sku = self.id::<SkuId>(format_args!("{at}/{row}/sku_id"), &item.sku_id);
            let most = i64::from(QUANTITY_UNITS_MAX);
            let quantity = self.whole(format_args!("{at}/{row}/quantity"), item.quantity, 1, most);
            let (Some(sku), Some(quantity)) = (sku, quantity.and_then(|units| u32::try_from(units).ok())) else {
                continue;
            };
            match lines.iter_mut().find(|(known, _)| *known == sku) {
                // Neither quantity exceeds the limit, so their sum cannot overflow.
                Some((_, sum)) => {
                    *sum += quantity;
                    if *sum > QUANTITY_UNITS_MAX {
                        self.wrong(
                            format_args!("{at}/{row}/quantity"),
                            "TOO_MANY",
                            format_args!("the total quantity of {sku} must be at most {QUANTITY_UNITS_MAX}"),
                        );
                        *sum = QUANTITY_UNITS_MAX;
                    }
                }
                None => {
                    distinct += 1;
                    if distinct <= LINES_MAX {
                        lines.push((sku, quantity));
                    }
                }
            }
        }
        if distinct > LINES_MAX {
            self.wrong(at, "TOO_MANY", format_args!("must have at most {LINES_MAX} different SKUs, has {distinct}"));
        }
        Some(lines)
    }
}
