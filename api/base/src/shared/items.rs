//! The lines of an order or of a receipt: SKUs with quantities.

use std::{borrow::Cow, fmt};

use agora_domain::{SkuId, order::LINES_MAX, sku::QUANTITY_UNITS_MAX};
use schemars::JsonSchema;
use serde::{Deserialize, Deserializer};

use crate::request::{
    check::{Check, check_whole},
    fields::Whole,
    inputs::Unchecked,
};

/// Maximum number of lines of an order or receipt, before lines of the same SKU are added up.
pub const ITEMS_MAX: usize = 1_000;

#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Item<'a> {
    #[serde(borrow)]
    #[schemars(with = "SkuId")]
    sku_id: Cow<'a, str>,
    #[schemars(range(min = 1, max = QUANTITY_UNITS_MAX))]
    quantity: Whole,
}

/// All lines of a body that borrows nothing from its request.
#[derive(Debug, Default, JsonSchema)]
#[schemars(inline, description = "", extend("minItems" = 1, "maxItems" = LINES_MAX, "x-rule" = lines_rule()))]
pub struct GivenItems(pub Vec<Item<'static>>);

fn lines_rule() -> String {
    format!("Lines of the same SKU are added up. With such lines, up to {ITEMS_MAX} are accepted.")
}

impl<'de> Deserialize<'de> for GivenItems {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let owned = |item: Item<'_>| Item { sku_id: item.sku_id.into_owned().into(), quantity: item.quantity };
        Ok(Self(Vec::deserialize(deserializer)?.into_iter().map(owned).collect()))
    }
}

impl Unchecked for GivenItems {
    type Valid = Vec<(SkuId, u32)>;

    fn check(self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<Self::Valid> {
        check_items(check, at, &self.0)
    }
}

/// Checks lines and adds up those of the same SKU. SKUs keep the order of their first
/// occurrence.
pub fn check_items(check: &mut Check, at: fmt::Arguments<'_>, items: &[Item<'_>]) -> Option<Vec<(SkuId, u32)>> {
    if items.is_empty() {
        check.wrong(at, "WRONG_LENGTH", format_args!("must have at least one line"));
        return None;
    }
    if items.len() > ITEMS_MAX {
        check.wrong(at, "TOO_MANY", format_args!("must have at most {ITEMS_MAX} lines, has {}", items.len()));
        return None;
    }
    let mut lines: Vec<(SkuId, u32)> = Vec::with_capacity(items.len().min(LINES_MAX));
    let mut distinct = 0usize;
    for (row, item) in items.iter().enumerate() {
        let sku = check.id::<SkuId>(format_args!("{at}/{row}/sku_id"), &item.sku_id);
        let most = i64::from(QUANTITY_UNITS_MAX);
        let quantity = check_whole(check, format_args!("{at}/{row}/quantity"), item.quantity, 1, most);
        let (Some(sku), Some(quantity)) = (sku, quantity.and_then(|units| u32::try_from(units).ok())) else {
            continue;
        };
        match lines.iter_mut().find(|(known, _)| *known == sku) {
            // Neither quantity exceeds the limit, so their sum cannot overflow.
            Some((_, sum)) => {
                *sum += quantity;
                if *sum > QUANTITY_UNITS_MAX {
                    check.wrong(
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
        check.wrong(at, "TOO_MANY", format_args!("must have at most {LINES_MAX} different SKUs, has {distinct}"));
    }
    Some(lines)
}
