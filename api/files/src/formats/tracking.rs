//! Tracking numbers, each with the number of its order.

use std::collections::HashMap;

use agora_domain::{
    command::CODE_CHARS_MAX,
    fulfilment::{CarrierCode, TrackingNo},
    typed::plain_code,
};

use super::{Properties, RowReader};
use crate::{
    contacts::{FieldColumns, FieldRow},
    fields::ColumnField,
    problem::ProblemCode,
    records::ImportedParcel,
    shelf::{Shelf, Skipped, is_placeholder, is_rounded},
    table::Cells,
};

/// Maximum number of tracking numbers in one cell.
const NUMBERS_MAX: usize = 50;
/// Number of digits that a spreadsheet keeps. It shows zeros for the others.
const DIGITS_KEPT: usize = 15;
/// From this number of zeros on, they are no coincidence.
const LOST_DIGITS_MIN: usize = 3;
const ROUNDED: &str = "a spreadsheet has rounded the number, and its digits are lost: use the original file, or format the column as text";

/// Returns the number of the order of a row.
///
/// # Errors
/// When it is missing or damaged.
pub fn order_number(row: &mut FieldRow<'_>) -> Result<String, Skipped> {
    let number = plain_code(row.raw(ColumnField::OrderNo));
    let (code, message) = if number.trim_start_matches('#').trim().is_empty() {
        (ProblemCode::MissingValue, "the row has no order number".to_owned())
    } else if is_rounded(&number) {
        (ProblemCode::CodeDamaged, ROUNDED.to_owned())
    } else if number.chars().count() > CODE_CHARS_MAX || number.contains(char::is_control) {
        (ProblemCode::TextTooLong, format!("an order number is one line of at most {CODE_CHARS_MAX} characters"))
    } else {
        return Ok(number);
    };
    Err(row.skip(ColumnField::OrderNo, code, message))
}

/// Returns the tracking numbers of a cell.
///
/// # Errors
/// The code and the message of a problem.
pub fn tracking_numbers(cell: &str) -> Result<Vec<String>, (ProblemCode, String)> {
    let mut numbers = Vec::new();
    for text in cell.split([',', ';', '|', '\n', '，', '；', '、']).map(str::trim).filter(|text| !text.is_empty()) {
        if is_placeholder(text) {
            continue;
        }
        let has_zeros = text.bytes().all(|byte| byte.is_ascii_digit())
            && text
                .get(DIGITS_KEPT..)
                .is_some_and(|rest| rest.len() >= LOST_DIGITS_MIN && rest.trim_matches('0').is_empty());
        if is_rounded(cell) || is_rounded(text) || has_zeros {
            return Err((ProblemCode::CodeDamaged, ROUNDED.to_owned()));
        }
        if numbers.len() == NUMBERS_MAX {
            return Err((ProblemCode::TooManyValues, format!("a cell has at most {NUMBERS_MAX} tracking numbers")));
        }
        let number = plain_code(text).parse::<TrackingNo>();
        let number = number.map_err(|cause| (ProblemCode::InvalidNumber, format!("a tracking number {cause}")))?;
        numbers.push(number.as_str().to_owned());
    }
    Ok(numbers)
}

pub struct Parcels {
    properties: Properties,
    fields: FieldColumns,
    /// The first row of each tracking number.
    numbers: HashMap<String, u64>,
    /// The row of each order with each of its tracking numbers.
    pairs: HashMap<(String, String), u64>,
}

impl Parcels {
    pub fn new(properties: Properties, fields: FieldColumns) -> Self {
        Self { properties, fields, numbers: HashMap::new(), pairs: HashMap::new() }
    }

    fn read_parcels(&mut self, cells: &Cells<'_>, shelf: &mut Shelf) -> Result<(), Skipped> {
        let mut row = FieldRow { cells: *cells, fields: &self.fields, shelf };
        let order_no = order_number(&mut row)?;
        let numbers = tracking_numbers(row.raw(ColumnField::TrackingNo));
        let numbers = numbers.map_err(|(code, message)| row.skip(ColumnField::TrackingNo, code, message))?;
        let place = row.place(ColumnField::TrackingNo);
        if numbers.is_empty() {
            row.shelf.problems.leave_out(&place, ProblemCode::MissingValue, "the row has no tracking number");
        }
        let carriers = row.text(ColumnField::Carrier);
        let carriers: Vec<&str> = carriers.split(';').map(str::trim).filter(|name| !name.is_empty()).collect();
        if let Some(cause) = carriers.iter().find_map(|name| name.parse::<CarrierCode>().err()) {
            return Err(row.skip(ColumnField::Carrier, ProblemCode::TextTooLong, format!("the cell {cause}")));
        }
        if carriers.len() > 1 && carriers.len() != numbers.len() {
            let message = "name one carrier, or one for each tracking number";
            return Err(row.skip(ColumnField::Carrier, ProblemCode::TooManyValues, message));
        }
        let shelf = row.shelf;
        for (at, tracking_no) in numbers.into_iter().enumerate() {
            let pair = (order_no.clone(), tracking_no.clone());
            if let Some(first) = self.pairs.get(&pair) {
                shelf.problems.leave_out(
                    &place,
                    ProblemCode::DuplicateParcel,
                    format!("row {first} is the same parcel"),
                );
                continue;
            }
            self.pairs.insert(pair, place.row);
            let first = *self.numbers.entry(tracking_no.clone()).or_insert(place.row);
            if first != place.row {
                let message = format!("row {first} has the same tracking number for another order");
                shelf.problems.keep(&place, ProblemCode::DuplicateParcel, message);
            }
            let carrier = carriers.get(at).or(carriers.first()).map(|name| (*name).to_owned());
            let (row, line, order_no) = (place.row, place.line, order_no.clone());
            shelf.catalogue.parcels.push(ImportedParcel { row, line, order_no, carrier, tracking_no });
        }
        Ok(())
    }
}

impl RowReader for Parcels {
    fn properties(&self) -> Properties {
        self.properties.clone()
    }

    fn read(&mut self, cells: &Cells<'_>, shelf: &mut Shelf) {
        // A problem is recorded already.
        let _ = self.read_parcels(cells, shelf);
    }

    fn finish(&mut self, _: &mut Shelf) {}
}
