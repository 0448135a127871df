//! Finds a further table below the first one. If its columns differ, its rows would be misread.

use std::collections::HashSet;

use crate::{
    column_additions::split_addition,
    delimited::Record,
    escape::trim_cell,
    fields::ColumnField as Field,
    problem::{ProblemCode, Problems},
    table::{Cells, Columns, key},
};

/// Follows the rows below a header.
pub struct FurtherHeaders {
    /// The names of the first header, as they are compared.
    own: HashSet<String>,
    usual: HashSet<&'static str>,
    /// The field that each column of the first header has by its name.
    fields: Vec<Option<Field>>,
    /// The row of the latest header, if it has other columns.
    other_row: Option<u64>,
}

fn field_of(name: &str) -> Option<Field> {
    Field::named(name).map(|(field, _)| field)
}

impl FurtherHeaders {
    pub fn new(columns: &Columns) -> Self {
        let keys = (0..columns.len()).map(|at| columns.key(at));
        let usual = [Field::Sku, Field::Title, Field::Price, Field::Stock, Field::Location, Field::Barcode];
        Self {
            own: keys.clone().filter(|name| !name.is_empty()).map(str::to_owned).collect(),
            usual: usual.into_iter().flat_map(|field| field.names().1).copied().collect(),
            fields: keys.map(field_of).collect(),
            other_row: None,
        }
    }

    /// Returns the compared cells of a row that has no number, and mostly names of columns.
    fn names(&self, record: &Record) -> Option<Vec<String>> {
        let is_number = |cell: &str| cell.starts_with(|first: char| first.is_ascii_digit()) && cell.is_ascii();
        if record.cells.iter().any(|cell| is_number(trim_cell(cell))) {
            return None;
        }
        let names: Vec<String> = record.cells.iter().map(|cell| key(trim_cell(cell))).collect();
        let is_known = |name: &str| {
            self.own.contains(name) || self.usual.contains(split_addition(name).map_or(name, |(base, _)| base))
        };
        let known = names.iter().filter(|name| is_known(name)).count();
        (known >= 2 && 2 * known >= names.iter().filter(|name| !name.is_empty()).count()).then_some(names)
    }

    /// Returns whether a name means something else than the column above it. A translation does not.
    fn differs(&self, columns: &Columns, at: usize, name: &str) -> bool {
        let above = columns.key(at);
        if name == above || name.is_empty() {
            return false;
        }
        let [addition, addition_above] = [name, above].map(|name| split_addition(name).map(|(_, addition)| addition));
        let field = field_of(name);
        self.own.contains(name)
            || match self.fields.get(at).copied().flatten() {
                Some(first) => field != Some(first) || addition != addition_above,
                None => field.is_some() && self.fields.contains(&field),
            }
    }

    /// Returns whether a row belongs to the first header, and reports it if not.
    pub fn admit(&mut self, cells: &Cells<'_>, problems: &mut Problems) -> bool {
        let Cells { columns, record } = *cells;
        if columns.is_header(record) {
            self.other_row = None;
        } else if let Some(names) = self.names(record) {
            let is_other = names.iter().enumerate().any(|(at, name)| self.differs(columns, at, name));
            self.other_row = is_other.then_some(record.row);
        }
        let Some(row) = self.other_row else { return true };
        let message = format!("row {row} begins a table with other columns: save it as a file of its own");
        problems.skip(&cells.place(Some(0)), ProblemCode::NotSupported, message);
        false
    }
}
