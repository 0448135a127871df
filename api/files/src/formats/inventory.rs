//! Shopify's inventory export, in its three layouts: one column for each location, one row for each
//! location, and one row for each location with a column for the new stock.
//!
//! `not stocked` and an empty cell change nothing. Many shops have no SKUs, so a variant is also
//! known by its handle and options. A file in which nobody has entered a new stock is that of a shop
//! that moves: its current stock is the opening stock.

use std::sync::Arc;

use agora_domain::sku::ON_HAND_UNITS_MAX;

use super::{ImportKind, Properties, RowReader, grouped::by_name};
use crate::{
    catalogue::ImportedStock,
    copies::ENTRY_BYTES,
    problem::ProblemCode,
    shelf::{Shelf, generated_code, with_ending},
    table::{Cells, ColumnIndex, Columns, is_total},
};

pub fn recognise(columns: &mut Columns) -> Option<Box<dyn RowReader>> {
    let is_known = columns.has_all(&["handle", "option1 value", "sku"])
        && columns.has_any(&["coo", "hs code", "location", "on hand", "on hand (new)"])
        // With one row for each location, the other columns are states of the stock, not locations.
        && (!columns.has("location") || columns.has_any(&["on hand", "on hand (new)"]))
        && !columns.has_any(&["variant price", "price"]);
    if !is_known {
        return None;
    }
    let option =
        |columns: &mut Columns, what: &str| [1, 2, 3].map(|number| columns.take(&[&format!("option{number} {what}")]));
    let mut taken = Inventory {
        handle: columns.take(&["handle"]),
        sku: columns.take(&["sku"]),
        option_names: option(columns, "name"),
        option_values: option(columns, "value"),
        location: columns.take(&["location"]),
        new: columns.take(&["on hand (new)", "on hand"]),
        current: columns.take(&["on hand (current)"]),
        by_location: Vec::new(),
        unedited: Vec::new(),
    };
    if taken.new.is_none() {
        let known = ["title", "hs code", "coo"];
        let others = columns.take_all(|key, _| (!known.contains(&key)).then_some(()));
        taken.by_location = others.into_iter().map(|(column, ())| column).collect();
    }
    Some(Box::new(taken))
}

struct Inventory {
    handle: Option<ColumnIndex>,
    sku: Option<ColumnIndex>,
    option_names: [Option<ColumnIndex>; 3],
    option_values: [Option<ColumnIndex>; 3],
    location: Option<ColumnIndex>,
    new: Option<ColumnIndex>,
    current: Option<ColumnIndex>,
    /// Columns with the stock of the location that they name.
    by_location: Vec<ColumnIndex>,
    /// Rows with units and without a new stock.
    unedited: Vec<ImportedStock>,
}

impl Inventory {
    /// Returns what all locations of a row share.
    fn variant(&self, cells: &Cells<'_>, shelf: &mut Shelf) -> ImportedStock {
        let names = self.option_names.map(|column| cells.text(column).to_owned());
        let values = self.option_values.map(|column| cells.text(column).to_owned());
        let is_default = values[0] == "Default Title";
        let count = if is_default { 0 } else { values.iter().take_while(|value| !value.is_empty()).count() };
        let options = &values[..count];
        let given = shelf.code(cells, self.sku);
        let is_code_generated = given.is_empty();
        let handle = cells.text(self.handle);
        let sku_code = if is_code_generated { generated_code(handle, options) } else { given };
        shelf.catalogue.codes_with_ending.insert(cells.record.row, with_ending(&sku_code, handle, options));

        ImportedStock {
            row: cells.record.row,
            line: cells.record.line,
            sku_code,
            is_code_generated,
            handle: None,
            options: Arc::new(by_name(&names[..count], options)),
            location: None,
            quantity: 0,
            expected_quantity: None,
        }
    }

    fn read_cell(
        &mut self,
        cells: &Cells<'_>,
        (column, location): (ColumnIndex, &str),
        variant: &ImportedStock,
        shelf: &mut Shelf,
    ) {
        let is_stocked = |column| !cells.text(column).eq_ignore_ascii_case("not stocked");
        let written = if is_stocked(self.current) { shelf.whole(cells.text(self.current)) } else { Ok(None) };
        let current = written.ok().flatten().and_then(|units| u64::try_from(units).ok());
        let quantity = if is_stocked(Some(column)) { shelf.new_stock(cells, Some(column)) } else { Ok(None) };
        let handle = cells.text(self.handle);
        let row = |quantity, expected_quantity| ImportedStock {
            handle: Some(handle.to_owned()),
            location: (!location.is_empty()).then(|| location.to_owned()),
            quantity,
            expected_quantity,
            ..variant.clone()
        };
        match quantity {
            Ok(Some(quantity)) => {
                let bytes = ENTRY_BYTES + variant.sku_code.len() + handle.len() + location.len();
                if self.new.is_some() || shelf.copies.add(bytes) {
                    shelf.catalogue.stock.push(row(quantity, current));
                }
            }
            Ok(None) if written.is_err() || current > Some(ON_HAND_UNITS_MAX) => {
                shelf.problems.skip(
                    &cells.place(self.current),
                    ProblemCode::InvalidNumber,
                    "not a whole number of units",
                );
            }
            Ok(None) => {
                shelf.catalogue.unchanged += 1;
                let units = current.filter(|units| *units > 0 && self.new.is_some());
                self.unedited.extend(units.map(|units| row(units, None)));
            }
            // The problem is recorded.
            Err(_) => {}
        }
    }
}

impl RowReader for Inventory {
    fn properties(&self) -> Properties {
        Properties::new("shopify_inventory", "Shopify inventory", ImportKind::Stock)
    }

    fn read(&mut self, cells: &Cells<'_>, shelf: &mut Shelf) {
        if is_total(cells.text(self.handle)) && cells.are_empty(&[self.sku, self.option_values[0]]) {
            let message = "the row adds up the others: it is left out";
            shelf.problems.leave_out(&cells.place(self.handle), ProblemCode::NotSupported, message);
            return;
        }
        let variant = self.variant(cells, shelf);
        match self.new {
            Some(new) => self.read_cell(cells, (new, cells.text(self.location)), &variant, shelf),
            None => {
                for column in self.by_location.clone() {
                    self.read_cell(cells, (column, cells.columns.name(column)), &variant, shelf);
                }
            }
        }
    }

    fn finish(&mut self, shelf: &mut Shelf) {
        let (catalogue, unedited) = (&mut shelf.catalogue, std::mem::take(&mut self.unedited));
        if catalogue.stock.is_empty() {
            catalogue.unchanged -= unedited.len() as u64;
            (catalogue.stock, catalogue.is_opening_stock) = (unedited, true);
            return;
        }
        for row in unedited {
            *catalogue.unchanged_units.entry(row.sku_code).or_default() += row.quantity;
        }
    }
}
