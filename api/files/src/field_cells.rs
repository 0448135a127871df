//! The columns `fields.KEY`. Their cells stay texts until the definitions of a shop give them types.

use std::collections::{BTreeMap, BTreeSet};

use agora_domain::{
    check::{Check, FieldFault},
    fields::{FIELD_PREFIX, FieldOwner, FieldType, FieldValue, FieldValues, GivenValues, OwnFields},
};
use serde_json::Value;

use crate::{
    catalogue::{Catalogue, yes_or_no},
    escape::join_list,
    problem::{ProblemCode, Problems},
    request::picture_hash,
    shelf::{Shelf, split_list},
    table::{CellPlace, Cells, ColumnIndex, Columns},
};

/// Maximum size of a cell that is stored before the longer ones, in bytes.
const SHORT_BYTES_MAX: usize = 1_000;

#[derive(Default)]
pub struct OwnFieldColumns(Vec<(String, ColumnIndex)>);

impl OwnFieldColumns {
    pub fn find(columns: &Columns) -> Self {
        let keyed = |at: ColumnIndex| Some((columns.key(at).strip_prefix(FIELD_PREFIX)?.to_owned(), at));
        Self((0..columns.len()).filter_map(keyed).collect())
    }

    /// Also marks the columns as used.
    pub fn take(columns: &mut Columns) -> Self {
        columns.take_all(|name, _| name.starts_with(FIELD_PREFIX).then_some(()));
        Self::find(columns)
    }

    /// Returns the cells that are not empty, by their keys.
    pub fn read(&self, cells: &Cells<'_>, shelf: &mut Shelf) -> BTreeMap<String, String> {
        let texts = self.0.iter().map(|(key, at)| (key.clone(), shelf.text(cells, Some(*at))));
        texts.filter(|(_, text)| !text.is_empty()).collect()
    }
}

pub fn field_cell(value: Option<&FieldValue>) -> String {
    match value {
        Some(FieldValue::List(items)) => join_list(items),
        Some(value) => value.to_string(),
        None => String::new(),
    }
}

/// A picture is written as its address in the shop at `origin`.
pub fn field_cells(all: &OwnFields, on: FieldOwner, values: &FieldValues, origin: &str) -> BTreeMap<String, String> {
    let cell = |key: &str, value: &FieldValue| {
        let is_picture = all.find(on, key).is_some_and(|field| field.kind == FieldType::Picture);
        if is_picture { format!("{origin}/media/{value}") } else { field_cell(Some(value)) }
    };
    values.iter().map(|(key, value)| (key.clone(), cell(key, value))).collect()
}

/// Returns the valid values in the cells of a row. [`Catalogue::check_own_fields`] reports the others.
pub fn values_in_cells(all: &OwnFields, on: FieldOwner, cells: &BTreeMap<String, String>) -> GivenValues {
    read_cells(all, on, cells, &mut |_, _| {})
}

/// Passes the key and the fault of each invalid cell to `report`. A product shares its row with its first
/// variant, so each ignores the fields of the other.
fn read_cells(
    all: &OwnFields,
    on: FieldOwner,
    cells: &BTreeMap<String, String>,
    report: &mut dyn FnMut(&str, FieldFault),
) -> GivenValues {
    let neighbour = match on {
        FieldOwner::Product => Some(FieldOwner::Variant),
        FieldOwner::Variant => Some(FieldOwner::Product),
        _ => None,
    };

    // A long text must not take the room of many short ones.
    let mut cells = Vec::from_iter(cells);
    cells.sort_by_key(|(_, text)| text.len() > SHORT_BYTES_MAX);

    let mut given = GivenValues::default();
    let mut values = FieldValues::new();
    for (key, text) in cells.into_iter().filter(|(key, _)| neighbour.is_none_or(|other| all.find(other, key).is_none()))
    {
        let typed = match all.find(on, key).map(|field| field.kind) {
            Some(FieldType::Integer) => text.parse::<i64>().ok().map(Value::from),
            Some(FieldType::Picture) => picture_hash(text).map(Value::from),
            Some(FieldType::Boolean) => yes_or_no(text).map(Value::from),
            Some(FieldType::Choices) => Some(Value::from(split_list(text))),
            _ => None,
        };
        let one = GivenValues([(key.clone(), typed.unwrap_or_else(|| text.as_str().into()))].into());

        let mut check = Check::default();
        let merged = all.merge(&mut check, "", on, false, &one, &values);
        if let Some(fault) = check.faults.pop() {
            report(key, fault);
        } else {
            values = merged;
            given.0.extend(one.0);
        }
    }
    given
}

impl Catalogue {
    /// Reports the invalid cells of own fields, and the first cell of each field that the shop lacks.
    pub fn check_own_fields(&self, problems: &mut Problems, all: &OwnFields) {
        let mut unknown = BTreeSet::new();
        let mut check = |on: FieldOwner, (row, line): (u64, u64), cells: &BTreeMap<String, String>| {
            read_cells(all, on, cells, &mut |key, fault| {
                if fault.code != "UNKNOWN_FIELD" || unknown.insert(key.to_owned()) {
                    let column = format!("{FIELD_PREFIX}{key}");
                    let place = CellPlace { row, line, column: &column, value: &cells[key] };
                    problems.change(&place, ProblemCode::NotSupported, format!("{}: it is left out", fault.message));
                }
            });
        };

        for product in self.products() {
            check(FieldOwner::Product, (product.row, product.line), &product.field_cells);
            for variant in &product.variants {
                check(FieldOwner::Variant, (variant.row, variant.line), &variant.field_cells);
            }
        }
        for category in &self.categories {
            check(FieldOwner::Category, category.place, &category.field_cells);
        }
        for customer in &self.customers {
            check(FieldOwner::Customer, (customer.row, customer.line), &customer.field_cells);
        }
        problems.sort();
    }
}
