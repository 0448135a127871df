//! The fields of an order on its further rows: tracking numbers are collected, and other values that
//! differ are reported.

use agora_domain::buyers::{PAST_PARCELS_MAX, PastParcel};
use xxhash_rust::xxh3::xxh3_64;

use super::tracking::tracking_numbers;
use crate::{contacts::FieldRow, fields::ColumnField as Field, problem::ProblemCode, shelf::one_line};

pub const AMOUNTS: [Field; 8] = [
    Field::Total,
    Field::Price,
    Field::LineTotal,
    Field::LineDiscount,
    Field::Discount,
    Field::ShippingFee,
    Field::Tax,
    Field::Refunded,
];
/// The cells of a row that are kept until the end of the file, when the currency of its order is known.
pub const KEPT: [Field; 9] = [
    Field::OrderNo,
    Field::Sku,
    Field::Title,
    Field::Quantity,
    Field::Price,
    Field::LineTotal,
    Field::LineDiscount,
    Field::Total,
    Field::Currency,
];

/// Hashes of the other cells of a row, in the order of its fields. An empty cell has 0.
#[derive(Default)]
pub struct OrderCells(Vec<u32>);

impl OrderCells {
    pub fn of(row: &FieldRow<'_>) -> Self {
        let hash = |field: Field| {
            let text = row.raw(field);
            // Some programs fill the amounts of further rows with zeros.
            let is_zero = AMOUNTS.contains(&field) && !text.contains(|sign: char| ('1'..='9').contains(&sign));
            let is_of_each_row = KEPT.contains(&field) || matches!(field, Field::Carrier | Field::TrackingNo);
            if text.is_empty() || is_zero || is_of_each_row {
                return 0;
            }
            u32::try_from(xxh3_64(text.to_lowercase().as_bytes()) >> 32).unwrap_or_default().max(1)
        };
        Self(row.fields.0.iter().map(|(_, field)| hash(*field)).collect())
    }

    /// Reports each value of a further row that is not in these cells, which are those of row `head`.
    pub fn compare(&self, head: u64, row: &mut FieldRow<'_>) {
        let (fields, further) = (row.fields, Self::of(row));
        for (((_, field), own), other) in fields.0.iter().zip(&self.0).zip(&further.0) {
            if *other != 0 && other != own {
                let message = format!("the order gets this field from row {head}: this value is left out");
                row.change(*field, ProblemCode::CellDiffers, message);
            }
        }
    }
}

/// Adds the new tracking numbers of a row. It names one carrier, or one for each number.
pub fn add_parcels(row: &mut FieldRow<'_>, parcels: &mut Vec<PastParcel>) {
    let numbers = tracking_numbers(row.raw(Field::TrackingNo)).unwrap_or_else(|(code, message)| {
        row.change(Field::TrackingNo, code, message);
        Vec::new()
    });
    let carriers: Vec<&str> = row.raw(Field::Carrier).split([',', ';', '，']).collect();
    let has_one_each = numbers.len() > 1 && carriers.len() == numbers.len();
    for (at, tracking_no) in numbers.into_iter().enumerate() {
        // With one more than the maximum, the order is refused.
        if parcels.len() <= PAST_PARCELS_MAX && parcels.iter().all(|parcel| parcel.tracking_no != tracking_no) {
            let carrier = if has_one_each { one_line(carriers[at].trim()) } else { row.text(Field::Carrier) };
            parcels.push(PastParcel { carrier, tracking_no });
        }
    }
}
