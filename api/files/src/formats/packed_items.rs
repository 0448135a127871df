//! Items that have one cell each, in the columns `line_item_1` and so on:
//! `name:Cup|product_id:7|sku:A|quantity:2|total:9.00|sub_total:10.00`. Fees share one cell, and become items too.

use super::spreadsheet;
use crate::{
    contacts::FieldColumns,
    fields::ColumnField as Field,
    table::{ColumnIndex, Columns},
};

/// The fields of the cells that [`unpack`] returns.
pub const FIELDS: [Field; 5] = [Field::Title, Field::Sku, Field::Quantity, Field::LineTotal, Field::LineDiscount];
const FEES: &str = "fee_items";

/// Returns the columns with such items. In a plain table, only assigned columns are read.
pub fn columns(columns: &Columns, fields: &FieldColumns, format: &str) -> Vec<ColumnIndex> {
    if format == spreadsheet::NAME || fields.has(Field::Title) || !fields.has(Field::OrderNo) {
        return Vec::new();
    }
    let is_item = |key: &str| key.strip_prefix("line_item_").is_some_and(|number| number.parse::<u32>().is_ok());
    let mut found = Vec::from_iter((0..columns.len()).filter(|at| is_item(columns.key(*at))));
    if !found.is_empty() {
        found.extend((0..columns.len()).find(|at| columns.key(*at) == FEES));
    }
    found
}

/// Returns the cells of each item, or `None` for something else, such as a gift card that was used.
pub fn unpack(column: &str, cell: &str) -> Option<Vec<Vec<String>>> {
    if !column.eq_ignore_ascii_case(FEES) {
        return item(cell).map(|cells| vec![cells]);
    }

    // The separator depends on the version of the plug-in.
    cell.strip_prefix("name:")?.split("||name:").flat_map(|part| part.split(";name:")).map(fee).collect()
}

/// Reads `Wrapping|total:2.00|tax:0.00`. A negative fee is a discount.
fn fee(entry: &str) -> Option<Vec<String>> {
    let (name, rest) = entry.split_once("|total:")?;
    let amount = rest.split('|').next()?;
    let name = if name.is_empty() { "Fee" } else { name };
    let cells = if amount.starts_with('-') { [name, "", "1", "0", amount] } else { [name, "", "1", amount, ""] };
    Some(cells.map(str::to_owned).into())
}

fn item(cell: &str) -> Option<Vec<String>> {
    // Nothing is escaped, and a name can contain the separator.
    let (name, rest) = cell.strip_prefix("name:")?.split_once("|product_id:")?;
    let part = |key: &str| rest.split('|').find_map(|part| part.strip_prefix(key));
    let cells =
        [name, part("sku:").unwrap_or_default(), part("quantity:")?, part("sub_total:").or(part("total:"))?, ""];
    Some(cells.map(str::to_owned).into())
}

/// Returns one part of each refund or coupon in a cell such as `code:A|amount:3.00;code:B|amount:1.00`.
pub fn parts<'a>(cell: &'a str, key: &str) -> Vec<&'a str> {
    cell.split(';').filter_map(|entry| entry.strip_prefix(key)?.split('|').next()).collect()
}
