//! The lines of an order or of a receipt: SKUs with quantities.

use std::{borrow::Cow, fmt};

use agora_domain::{
    ErrorText, SkuId,
    fields::{FieldValues, GivenValues},
    order::LINES_MAX,
    sku::QUANTITY_UNITS_MAX,
};
use schemars::JsonSchema;
use serde::{Deserialize, Deserializer};

use crate::request::{
    check::{Check, check_whole},
    fields::Whole,
    inputs::Unchecked,
};

/// Maximum number of lines of an order or receipt, before lines of the same SKU are added up.
pub const ITEMS_MAX: usize = 1_000;

/// The error for lines that only move stock.
pub const NO_FIELDS: &str = "must have no values of own fields";

/// SKUs with quantities, and the values of each. The latter is empty if no line has any.
pub type ValuedItems = (Vec<(SkuId, u32)>, Vec<Option<FieldValues>>);

#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Item<'a> {
    #[serde(borrow)]
    #[schemars(with = "SkuId")]
    sku_id: Cow<'a, str>,
    #[schemars(range(min = 1, max = QUANTITY_UNITS_MAX))]
    quantity: Whole,
    /// The values of own fields, in orders, quotes and carts. Items with different values stay separate
    /// lines. In an edit, an item without `fields` keeps the values that its SKU has.
    fields: Option<GivenValues>,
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
        let owned = |item: Item<'_>| Item {
            sku_id: item.sku_id.into_owned().into(),
            quantity: item.quantity,
            fields: item.fields,
        };
        Ok(Self(Vec::deserialize(deserializer)?.into_iter().map(owned).collect()))
    }
}

impl Unchecked for GivenItems {
    type Valid = Vec<(SkuId, u32)>;

    fn check(self, check: &mut Check, at: fmt::Arguments<'_>) -> Option<Self::Valid> {
        let (lines, values) = check_items(check, at, &self.0, false)?;
        check.require(values.is_empty(), at, NO_FIELDS);
        Some(lines)
    }
}

/// Checks lines and adds up those with the same SKU and values. They keep the order of their first
/// occurrence. Only an edit tells empty values from missing ones.
pub fn check_items(
    check: &mut Check,
    at: fmt::Arguments<'_>,
    items: &[Item<'_>],
    is_edit: bool,
) -> Option<ValuedItems> {
    if items.is_empty() {
        check.wrong(at, "WRONG_LENGTH", "must have at least one line");
        return None;
    }
    if items.len() > ITEMS_MAX {
        check.wrong(
            at,
            "TOO_MANY",
            ErrorText::new("must have at most {max} lines, has {count}")
                .with("max", ITEMS_MAX)
                .with("count", items.len()),
        );
        return None;
    }
    let mut lines: Vec<(SkuId, u32)> = Vec::with_capacity(items.len().min(LINES_MAX));
    let mut values: Vec<Option<FieldValues>> = Vec::new();
    let mut distinct = 0usize;
    for (row, item) in items.iter().enumerate() {
        let sku = check.id::<SkuId>(format_args!("{at}/{row}/sku_id"), &item.sku_id);
        let most = i64::from(QUANTITY_UNITS_MAX);
        let quantity = check_whole(check, format_args!("{at}/{row}/quantity"), item.quantity, 1, most);
        let (Some(sku), Some(quantity)) = (sku, quantity.and_then(|units| u32::try_from(units).ok())) else {
            continue;
        };
        let own = item.fields.as_ref().map(|given| given.untyped(check, &format!("{at}/{row}/fields")));
        let own = own.filter(|own| is_edit || !own.is_empty());
        let is_same = |at: usize| values.get(at).and_then(Option::as_ref) == own.as_ref();
        let known = lines.iter_mut().enumerate().find(|(at, (known, _))| *known == sku && is_same(*at));
        match known {
            // Neither quantity exceeds the limit, so their sum cannot overflow.
            Some((_, (_, sum))) => {
                *sum += quantity;
                if *sum > QUANTITY_UNITS_MAX {
                    check.wrong(
                        format_args!("{at}/{row}/quantity"),
                        "TOO_MANY",
                        ErrorText::new("the total quantity of {sku} must be at most {max}")
                            .with("sku", sku)
                            .with("max", QUANTITY_UNITS_MAX),
                    );
                    *sum = QUANTITY_UNITS_MAX;
                }
            }
            None => {
                distinct += 1;
                if distinct <= LINES_MAX {
                    if own.is_some() || !values.is_empty() {
                        values.resize(lines.len(), None);
                        values.push(own);
                    }
                    lines.push((sku, quantity));
                }
            }
        }
    }
    if distinct > LINES_MAX {
        check.wrong(
            at,
            "TOO_MANY",
            ErrorText::new("must have at most {max} different SKUs, has {count}")
                .with("max", LINES_MAX)
                .with("count", distinct),
        );
    }
    Some((lines, values))
}
