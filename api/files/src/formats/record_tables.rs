//! Recognises tables of customers, orders and tracking numbers, and chooses the reader of a table without goods.

use super::{
    CurrencyRule, ImportKind, Properties, RowReader,
    customers::Customers,
    gift_cards,
    order_cells::AMOUNTS,
    orders::Orders,
    own_customers::{self, OwnCustomers},
    packed_items, reviews, spreadsheet,
    tracking::Parcels,
};
use crate::{
    contacts::FieldColumns,
    field_cells::OwnFieldColumns,
    fields::{ColumnField, TableMode, currency_in},
    record_columns::{OWN_CUSTOMERS, PAYMENT_KEPT, RecordFormat, named},
    table::Columns,
};

/// Returns the preferred column of each field that has one with a usual name.
fn usual(columns: &Columns, mode: TableMode) -> FieldColumns {
    let mut fields = FieldColumns(Vec::new());
    for (at, field) in named(columns, mode) {
        if !fields.has(field) {
            fields.0.push((at, field));
        }
    }
    fields
}

/// Accepts the export of a program, and a plain table of orders or tracking numbers.
pub fn recognise(columns: &mut Columns) -> Option<Box<dyn RowReader>> {
    let Some(format) = RecordFormat::of(columns) else {
        let fields = usual(columns, TableMode::Orders);
        let modes = [TableMode::Orders, TableMode::Tracking];
        let is_known = modes.into_iter().any(|mode| mode.is_possible(|field| fields.has(field)));
        return is_known.then(|| spreadsheet::unassigned(columns));
    };
    let fields = usual(columns, format.mode);
    // Users choose the columns of some exports.
    if !format.mode.is_possible(|field| fields.has(field)) {
        return Some(spreadsheet::unassigned(columns));
    }
    let items = packed_items::columns(columns, &fields, format.name);
    columns.take_only(|at| items.contains(&at) || fields.0.iter().any(|(taken, _)| *taken == at));
    columns.take(&[PAYMENT_KEPT]);
    if format.name == OWN_CUSTOMERS {
        columns.take_all(|key, _| own_customers::IMPORTED.contains(&key).then_some(()));
        OwnFieldColumns::take(columns);
    }
    Some(reader(columns, fields, format.mode, Some(format)))
}

/// Accepts a plain table of customers. The letterhead of a price list can look like one, so this is
/// tried only in a file without any other table.
pub fn recognise_customers(columns: &mut Columns) -> Option<Box<dyn RowReader>> {
    let fields = usual(columns, TableMode::Customers);
    let is_value = |at| {
        columns.key(at).contains('@')
            || columns.key(at).starts_with(|first: char| first == '+' || first.is_ascii_digit())
    };
    let is_known = TableMode::Customers.is_possible(|field| fields.has(field)) && !(0..columns.len()).any(is_value);
    is_known.then(|| spreadsheet::unassigned(columns))
}

/// Returns the reader of a table that is not about goods. `format` is `None` for a plain table.
pub fn reader(
    columns: &Columns,
    fields: FieldColumns,
    mode: TableMode,
    format: Option<&RecordFormat>,
) -> Box<dyn RowReader> {
    let (name, title) = format.map_or((spreadsheet::NAME, "Spreadsheet"), |format| (format.name, format.title));
    let mut properties = Properties::new(name, title, ImportKind::Orders);
    properties.has_points = format.is_some_and(|format| format.has_points);
    properties.prices = fields.all(&AMOUNTS);
    properties.prices.extend(fields.find(ColumnField::Balance));
    properties.dates =
        fields.all(&[ColumnField::Date, ColumnField::PaidAt, ColumnField::ShippedAt, ColumnField::CancelledAt]);
    if fields.has(ColumnField::Currency) {
        properties.currency = CurrencyRule::InFile;
    } else if let Some(currency) = properties.prices.iter().find_map(|at| currency_in(columns.key(*at))) {
        properties.currency = CurrencyRule::Fixed(currency);
    }
    match mode {
        TableMode::Customers => {
            let own = (name == OWN_CUSTOMERS).then(|| OwnCustomers::new(columns));
            Box::new(Customers::new(Properties { kind: ImportKind::Customers, ..properties }, fields, own))
        }
        TableMode::Tracking => Box::new(Parcels::new(Properties { kind: ImportKind::Tracking, ..properties }, fields)),
        TableMode::Orders => Box::new(Orders::new(properties, fields, columns)),
        TableMode::Reviews => reviews::assigned(properties, fields),
        TableMode::GiftCards => gift_cards::assigned(properties, fields),
        TableMode::Products | TableMode::Changes => spreadsheet::unassigned(columns),
    }
}
