//! Finds a further table below the first one. If its columns differ, its rows would be misread.

use std::collections::HashSet;

use agora_domain::Currency;

use crate::{
    amount::separate_currency,
    column_additions::{addition_words, counts_pieces, is_weight_unit, split_addition},
    delimited::Record,
    escape::trim_cell,
    fields::{ColumnField as Field, currency_in},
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
    first_row: u64,
    /// The currency of prices that name none.
    currency: Option<Currency>,
    /// The row of the latest header, if it has other columns.
    other_row: Option<u64>,
}

fn field_of(name: &str) -> Option<Field> {
    Field::named(name).map(|(field, _)| field)
}

/// Returns the words of an addition, except units that the field or the currency tell.
fn remarks(name: &str) -> impl Iterator<Item = &str> {
    let is_unit = |word: &str| {
        let written = separate_currency(word);
        counts_pieces(word) || is_weight_unit(word) || written.number.is_empty() && written.currency.is_some()
    };
    addition_words(split_addition(name).map_or("", |(_, addition)| addition)).filter(move |word| !is_unit(word))
}

/// Returns whether a cell is a number, perhaps with a unit or a currency.
fn is_number(cell: &str) -> bool {
    let is_digit = |letter: char| letter.is_ascii_digit();
    cell.starts_with(is_digit) && cell.is_ascii()
        || cell.contains(is_digit) && !separate_currency(cell).number.contains(char::is_alphabetic)
}

impl FurtherHeaders {
    pub fn new(columns: &Columns, first_row: u64, currency: Option<Currency>) -> Self {
        let keys = (0..columns.len()).map(|at| columns.key(at));
        let usual = [Field::Sku, Field::Title, Field::Price, Field::Stock, Field::Location, Field::Barcode];
        Self {
            own: keys.clone().filter(|name| !name.is_empty()).map(str::to_owned).collect(),
            usual: usual.into_iter().flat_map(Field::first_names).copied().collect(),
            fields: keys.map(field_of).collect(),
            first_row,
            currency,
            other_row: None,
        }
    }

    /// Returns the compared cells of a row that has no number, and mostly names of columns.
    fn names(&self, record: &Record) -> Option<Vec<String>> {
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
    fn differs(&self, cells: &Cells<'_>, at: usize, name: &str) -> bool {
        let above = cells.columns.key(at);
        if name == above || name.is_empty() {
            return false;
        }
        let [currency, currency_above] = [name, above].map(|name| currency_in(name).or(self.currency));
        let field = field_of(name);
        self.own.contains(name)
            || match self.fields.get(at).copied().flatten() {
                // Directly below the first header, an unknown name is its translation.
                Some(_) if field.is_none() => cells.record.row != self.first_row + 1,
                Some(first) => field != Some(first) || currency != currency_above || remarks(name).ne(remarks(above)),
                None => field.is_some() && self.fields.contains(&field),
            }
    }

    /// Returns whether a row belongs to the first header, and reports it if not.
    pub fn admit(&mut self, cells: &Cells<'_>, problems: &mut Problems) -> bool {
        let Cells { columns, record } = *cells;
        if columns.is_header(record) {
            self.other_row = None;
        } else if let Some(names) = self.names(record) {
            let is_other = names.iter().enumerate().any(|(at, name)| self.differs(cells, at, name));
            self.other_row = is_other.then_some(record.row);
        }
        let Some(row) = self.other_row else { return true };
        let message = format!("row {row} begins a table with other columns: save it as a file of its own");
        problems.skip(&cells.place(Some(0)), ProblemCode::NotSupported, message);
        false
    }
}
