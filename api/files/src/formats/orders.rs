//! Past orders, with one row for each item or for each order.
//!
//! The fields of an order are on one of its rows, or repeated on all. Its rows can be far apart. An
//! order is imported whole or not at all, because a second import would not complete it.

use std::collections::HashMap;

use agora_domain::{
    Currency, Money, buyers::PastPaymentStatus, money::AMOUNT_MINOR_MAX, sku::QUANTITY_UNITS_MAX, typed::plain_code,
};

use super::{
    Properties, RowReader,
    order_cells::{AMOUNTS, KEPT, OrderCells, add_parcels},
    order_status::order_status,
    packed_items,
    tracking::order_number,
};
use crate::{
    catalogue::PriceTag,
    contacts::{FieldColumns, FieldRow},
    delimited::Record,
    escape::unescape_code,
    fields::{ColumnField as Field, currency_in},
    problem::ProblemCode,
    record_columns::{OWN_PAST_ORDERS, PAYMENT_KEPT},
    records::{ImportedLine, ImportedOrder, ImportedStatus},
    shelf::{Shelf, Skipped},
    table::{Cells, ColumnIndex, Columns, is_total},
};

const BUYER: [Field; 3] = [Field::Email, Field::Name, Field::LastName];
/// Maximum number of rows of one order.
const ORDER_ROWS_MAX: usize = 500;

/// The rows of an order so far.
#[derive(Default)]
struct Draft {
    /// The order without its lines.
    order: Option<Box<ImportedOrder>>,
    /// The cells of the row with the fields of the order.
    head: OrderCells,
    /// The whole rows before that one.
    early: Vec<Record>,
    /// The items that have a cell each in that row.
    packed: Vec<Item>,
    /// The [`KEPT`] cells of each row.
    rows: Vec<Record>,
    /// Rows whose problem is recorded, in ascending order.
    failed: Vec<u64>,
}

pub struct Orders {
    properties: Properties,
    fields: FieldColumns,
    packed_columns: Vec<ColumnIndex>,
    kept_columns: Columns,
    kept_fields: FieldColumns,
    drafts: Vec<Draft>,
    /// Position in `drafts` by the source and the number of the order, without its `#` and in lower case.
    by_number: HashMap<String, usize>,
    /// The last row that was kept, and the position of its draft.
    previous: Option<(u64, usize)>,
    /// The [`BUYER`] cells of the last row with a number.
    buyer: [String; BUYER.len()],
    /// Messages that are reported for the first order only, because they would be true of most.
    told: Vec<&'static str>,
}

impl Orders {
    pub fn new(properties: Properties, fields: FieldColumns, columns: &Columns) -> Self {
        let kept: Vec<_> = fields.0.iter().filter(|(_, field)| KEPT.contains(field)).collect();
        let names: Vec<String> = kept.iter().map(|(at, _)| columns.name(*at).to_owned()).collect();
        let kept_fields = FieldColumns(kept.iter().map(|(_, field)| *field).enumerate().collect());
        let kept_columns = Columns::new(&names);
        Self {
            packed_columns: packed_items::columns(columns, &fields, properties.name),
            properties,
            fields,
            kept_columns,
            kept_fields,
            drafts: Vec::new(),
            by_number: HashMap::new(),
            previous: None,
            buyer: BUYER.map(|_| String::new()),
            told: Vec::new(),
        }
    }

    /// Returns the position of the draft of an order, which is added if it is new.
    fn draft(&mut self, cells: &Cells<'_>, number: &str) -> usize {
        let source = cells.text(self.fields.find(Field::Source));
        let key = format!("{source}\n{}", number.trim_start_matches('#').trim()).to_lowercase();
        let at = *self.by_number.entry(key).or_insert(self.drafts.len());
        if at == self.drafts.len() {
            self.drafts.push(Draft::default());
        }
        self.buyer = BUYER.map(|field| cells.text(self.fields.find(field)).to_owned());
        at
    }

    /// Returns the draft of the row directly above an item that has no number, no date and no other buyer.
    fn draft_above(&self, cells: &Cells<'_>) -> Option<usize> {
        let (row, at) = self.previous?;
        let text = |field: Field| cells.text(self.fields.find(field));
        let is_name = |name: &str| !name.is_empty() && !name.split([' ', '-']).any(is_total);
        let is_item = match [Field::Sku, Field::Title].map(text) {
            ["", name] | [name, ""] => is_name(name),
            both => !both.into_iter().any(is_total),
        };
        let is_same_buyer =
            BUYER.map(text).into_iter().zip(&self.buyer).all(|(cell, above)| cell.is_empty() || cell == above.as_str());
        let is_bare = cells.are_empty(&[Field::OrderNo, Field::Date].map(|field| self.fields.find(field)));
        (is_item && is_bare && is_same_buyer && row + 1 == cells.record.row).then_some(at)
    }

    fn keep(&mut self, cells: &Cells<'_>, at: usize) {
        let kept = self.fields.0.iter().filter(|(_, field)| KEPT.contains(field));
        let kept = kept.map(|(at, _)| cells.text(Some(*at)).to_owned()).collect();
        self.drafts[at].rows.push(Record { row: cells.record.row, line: cells.record.line, cells: kept });
        self.previous = Some((cells.record.row, at));
    }

    fn row<'a>(&'a self, record: &'a Record, shelf: &'a mut Shelf) -> FieldRow<'a> {
        FieldRow { cells: Cells { columns: &self.kept_columns, record }, fields: &self.kept_fields, shelf }
    }

    /// The field that only a row with the fields of its order has.
    fn mark_of_head(&self) -> Field {
        if self.fields.has(Field::Total) { Field::Total } else { Field::Date }
    }

    /// Returns an order with its lines, or else the row whose problem it has recorded.
    fn complete(&mut self, draft: &mut Draft, shelf: &mut Shelf) -> Result<ImportedOrder, u64> {
        let fail = |row: &mut FieldRow<'_>, field: Field, code: ProblemCode, message: String| {
            row.skip(field, code, message);
            row.cells.record.row
        };
        let Some(mut order) = draft.order.take() else {
            let message =
                format!("no row of this order has its {}: its first row is missing", self.mark_of_head().name());
            return Err(fail(&mut self.row(&draft.rows[0], shelf), Field::OrderNo, ProblemCode::OrphanRow, message));
        };
        if let Some(record) = draft.rows.get(ORDER_ROWS_MAX) {
            let message = format!("an order has at most {ORDER_ROWS_MAX} rows");
            return Err(fail(&mut self.row(record, shelf), Field::OrderNo, ProblemCode::TooManyValues, message));
        }
        // Agora's own records are kept as they are: their prices can be missing, and need not add up.
        let is_record = self.properties.name == OWN_PAST_ORDERS;
        let mut items = Vec::new();
        for record in &draft.rows {
            let item = read_item(&mut self.row(record, shelf), order.total.0.currency, is_record);
            items.push(item.map_err(|Skipped| record.row)?);
        }
        items.append(&mut draft.packed);
        let sum = |part: fn(&Item) -> i64| items.iter().map(part).sum::<i64>();
        let (subtotal, line_discounts) = (sum(Item::line_total), sum(|item| item.discount));
        let has_prices = items.iter().any(|item| item.has_price);
        let mut sums = Sums { subtotal, line_discounts, tolerance: sum(|item| item.rounding) };
        let mut has_total = self.fields.has(Field::Total);
        // In many tables, `Total` is that of the row.
        if !is_record && items.len() > 1 && items.iter().all(|item| item.total == Some(item.line_total())) {
            has_total = items.iter().all(|item| item.total == items[0].total) && sums.explain(&order).is_some();
        }
        let differs = |item: &Item| has_total && item.total.is_some_and(|total| total != order.total.0.minor);
        if let Some(at) = items.iter().position(differs) {
            let message = format!(
                "row {} has another total for this order. If it is that of the row, assign line_total",
                order.row
            );
            return Err(fail(
                &mut self.row(&draft.rows[at], shelf),
                Field::Total,
                ProblemCode::DuplicateOrder,
                message,
            ));
        }
        for (record, _) in
            draft.rows.iter().zip(&items).filter(|(record, item)| item.is_empty && record.row != order.row)
        {
            let place = Cells { columns: &self.kept_columns, record }.place(self.kept_fields.find(Field::OrderNo));
            let message = format!("row {} has the same order, and this row has no item", order.row);
            shelf.problems.leave_out(&place, ProblemCode::DuplicateOrder, message);
        }
        if !has_prices {
            sums.subtotal = (order.total.0.minor - order.shipping.0.minor + order.discount.0.minor).max(0);
        }
        let head = draft.rows.iter().find(|record| record.row == order.row).unwrap_or(&draft.rows[0]);
        if sums.subtotal.max(line_discounts) > AMOUNT_MINOR_MAX {
            let message = "the sum of the items is too large".to_owned();
            return Err(fail(&mut self.row(head, shelf), Field::OrderNo, ProblemCode::InvalidAmount, message));
        }
        order.lines = items.into_iter().filter_map(|item| item.line).collect();
        order.rows = draft.rows.iter().map(|record| record.row).collect();
        if is_record {
            order.subtotal.0.minor = sums.subtotal;
            order.is_tax_included = sums.explain(&order).is_some_and(|(_, is_included)| is_included);
        } else {
            self.add_up(&mut order, &sums, has_total, head, shelf);
        }
        Ok(*order)
    }

    /// Sets the amounts that depend on the lines, and reports a total that they do not explain.
    fn add_up(&mut self, order: &mut ImportedOrder, sums: &Sums, has_total: bool, head: &Record, shelf: &mut Shelf) {
        let column = self.kept_fields.find(Field::Total).or(self.kept_fields.find(Field::OrderNo));
        let place = Cells { columns: &self.kept_columns, record: head }.place(column);
        let mut tell = |shelf: &mut Shelf, message: &'static str| {
            if !self.told.contains(&message) {
                self.told.push(message);
                shelf.problems.change(&place, ProblemCode::TotalDiffers, message);
            }
        };
        let stated = order.discount.0.minor;
        let explained = sums.explain(order).filter(|_| has_total);
        let (discount, is_tax_included) = explained.unwrap_or((stated.max(sums.line_discounts), false));
        (order.subtotal.0.minor, order.discount.0.minor, order.is_tax_included) =
            (sums.subtotal, discount, is_tax_included);
        let expected = (sums.subtotal - discount + order.shipping.0.minor + order.tax.0.minor).max(0);
        if !has_total {
            order.total.0.minor = expected;
            if order.tax.0.minor > 0 {
                tell(shelf, "the file has no totals of orders: here and below, the tax is added to the prices");
            }
        } else if explained.is_none() {
            let expected = Money::new(expected, order.total.0.currency);
            let message = format!("items, discount, shipping and tax add up to {expected}: the total is kept as it is");
            shelf.problems.keep(&place, ProblemCode::TotalDiffers, message);
        } else if discount == 0 && stated > 0 {
            tell(
                shelf,
                "here and in orders like it, the prices of the items contain the discount: it is not deducted again",
            );
        }
        if order.refunded.0.minor > order.total.0.minor {
            shelf.problems.change(
                &place,
                ProblemCode::TotalDiffers,
                "more than the total was refunded: the total is used",
            );
            order.refunded = order.total;
        } else if order.status == ImportedStatus::Refunded && order.refunded.0.minor == 0 {
            order.refunded = order.total;
        }
        if order.refunded.0.minor > 0 {
            let is_whole = order.refunded.0.minor == order.total.0.minor;
            order.payment_status =
                if is_whole { PastPaymentStatus::Refunded } else { PastPaymentStatus::PartiallyRefunded };
        }
    }
}

/// The sums of the items of an order, in minor units.
struct Sums {
    subtotal: i64,
    line_discounts: i64,
    /// What rounded prices of units can differ from the amounts that were charged.
    tolerance: i64,
}

impl Sums {
    /// Returns the discount with which the parts add up to the total, and whether they contain the tax.
    /// No format says so, nor whether the discounts of the lines are part of that of the order.
    fn explain(&self, order: &ImportedOrder) -> Option<(i64, bool)> {
        let (stated, tax) = (order.discount.0.minor, order.tax.0.minor);
        let discounts = [stated + self.line_discounts, stated, self.line_discounts, 0];
        let gap = |&(discount, is_included): &(i64, bool)| {
            let sum = self.subtotal - discount + order.shipping.0.minor + if is_included { 0 } else { tax };
            (sum - order.total.0.minor).abs()
        };
        let ways = discounts.into_iter().flat_map(|discount| [(discount, false), (discount, true)]);
        ways.min_by_key(gap).filter(|way| gap(way) <= self.tolerance)
    }
}

/// What one row adds to its order. Amounts are in minor units.
#[derive(Default)]
struct Item {
    line: Option<ImportedLine>,
    /// Whether the row names no item.
    is_empty: bool,
    has_price: bool,
    discount: i64,
    rounding: i64,
    /// The cell with the total of the order.
    total: Option<i64>,
}

impl Item {
    fn line_total(&self) -> i64 {
        self.line.as_ref().map_or(0, |line| line.total.0.minor)
    }
}

/// Returns an amount, or `None` for an empty cell. Some programs write discounts and refunds with a minus.
fn money(row: &mut FieldRow<'_>, field: Field, currency: Option<Currency>) -> Result<Option<Money>, Skipped> {
    let mut place = row.place(field);
    if matches!(field, Field::Discount | Field::LineDiscount | Field::Refunded) {
        place.value = row.raw(field).trim_start_matches(['-', '−']);
    }
    let of_column = row.fields.find(field).and_then(|at| currency_in(row.cells.columns.key(at)));
    Ok(row.shelf.price_at(&place, of_column.or(currency))?.map(|price| price.0))
}

/// Returns an amount in the currency of its order, in minor units.
fn amount(row: &mut FieldRow<'_>, field: Field, currency: Currency) -> Result<Option<i64>, Skipped> {
    match money(row, field, Some(currency))? {
        Some(money) if money.currency != currency => Err(other_currency(row, field, currency)),
        money => Ok(money.map(|money| money.minor)),
    }
}

/// Returns the sum of an order's refunds, or `None` for an empty cell.
fn refund(row: &mut FieldRow<'_>, currency: Currency) -> Result<Option<i64>, Skipped> {
    let mut place = row.place(Field::Refunded);
    let amounts = packed_items::parts(place.value, "amount:");
    if amounts.is_empty() {
        return amount(row, Field::Refunded, currency);
    }

    let mut sum: i64 = 0;
    for text in amounts {
        place.value = text;
        sum = sum.saturating_add(row.shelf.price_at(&place, Some(currency))?.map_or(0, |price| price.0.minor));
    }
    Ok(Some(sum.min(AMOUNT_MINOR_MAX)))
}

fn other_currency(row: &mut FieldRow<'_>, field: Field, currency: Currency) -> Skipped {
    row.skip(field, ProblemCode::UnknownCurrency, format!("the other amounts of the order are in {currency}"))
}

fn read_item(row: &mut FieldRow<'_>, currency: Currency, may_lack_price: bool) -> Result<Item, Skipped> {
    if row.shelf.currency(&row.cells, row.fields.find(Field::Currency))?.is_some_and(|own| own != currency) {
        return Err(other_currency(row, Field::Currency, currency));
    }
    let total = amount(row, Field::Total, currency)?;
    let (price, line_total) = (amount(row, Field::Price, currency)?, amount(row, Field::LineTotal, currency)?);
    let has_price = price.or(line_total).is_some();
    let sku_code = Some(row.shelf.code(&row.cells, row.fields.find(Field::Sku))).filter(|code| !code.is_empty());
    let Some(title) = row.filled(Field::Title).or_else(|| sku_code.clone()) else {
        if has_price {
            return Err(row.skip(Field::Title, ProblemCode::MissingTitle, "the item has neither a name nor a SKU"));
        }
        return Ok(Item { is_empty: true, total, ..Item::default() });
    };
    if !has_price && !may_lack_price && (row.fields.has(Field::Price) || row.fields.has(Field::LineTotal)) {
        let field = if row.fields.has(Field::Price) { Field::Price } else { Field::LineTotal };
        return Err(row.skip(field, ProblemCode::MissingPrice, "the item has no price"));
    }
    let units = if row.fields.has(Field::Quantity) { row.shelf.whole(row.raw(Field::Quantity)) } else { Ok(Some(1)) };
    let quantity = units.ok().flatten().and_then(|units| u32::try_from(units).ok());
    let Some(quantity) = quantity.filter(|quantity| *quantity <= QUANTITY_UNITS_MAX) else {
        let message = format!("not a whole number of up to {QUANTITY_UNITS_MAX} units");
        return Err(row.skip(Field::Quantity, ProblemCode::InvalidNumber, message));
    };
    if quantity == 0 {
        row.change(
            Field::Quantity,
            ProblemCode::InvalidNumber,
            "the item has no units: the order is imported without it",
        );
        return Ok(Item { total, ..Item::default() });
    }
    let units = i64::from(quantity);
    let all_units = line_total.or_else(|| price.unwrap_or(0).checked_mul(units));
    let Some(all_units) = all_units.filter(|minor| *minor <= AMOUNT_MINOR_MAX) else {
        return Err(row.skip(Field::Price, ProblemCode::InvalidAmount, "the price of all units is too large"));
    };
    let [unit_price, line_price] = [price.unwrap_or((all_units + units / 2) / units), all_units]
        .map(|minor| PriceTag(Money::new(minor, currency)));
    Ok(Item {
        line: Some(ImportedLine { sku_code, title, quantity, has_price, unit_price, total: line_price }),
        is_empty: false,
        has_price,
        discount: amount(row, Field::LineDiscount, currency)?.unwrap_or(0),
        rounding: if line_total.is_none() && has_price { units / 2 } else { 0 },
        total,
    })
}

/// Reads the items that have a cell each.
fn read_packed(row: &mut FieldRow<'_>, packed: &[ColumnIndex], currency: Currency) -> Result<Vec<Item>, Skipped> {
    let (whole, mut items) = (row.cells, Vec::new());
    for place in packed.iter().map(|at| whole.place(Some(*at))).filter(|place| !place.value.is_empty()) {
        let Some(unpacked) = packed_items::unpack(place.column, place.value) else {
            let message = "the cell is no item with a name, a quantity and a total: the order is imported without it";
            row.shelf.problems.change(&place, ProblemCode::NotSupported, message);
            continue;
        };
        let columns = Columns::new(&vec![place.column.to_owned(); packed_items::FIELDS.len()]);
        let fields = FieldColumns(packed_items::FIELDS.into_iter().enumerate().collect());
        for cells in unpacked {
            let record = Record { row: place.row, line: place.line, cells };
            let cells = Cells { columns: &columns, record: &record };
            items.push(read_item(&mut FieldRow { cells, fields: &fields, shelf: &mut *row.shelf }, currency, false)?);
        }
    }
    Ok(items)
}

/// Reads the fields of an order, without its lines and parcels.
fn read_head(row: &mut FieldRow<'_>, number: String) -> Result<ImportedOrder, Skipped> {
    let Some(created_at) = row.shelf.clock.read(row.raw(Field::Date)) else {
        return Err(row.skip(Field::Date, ProblemCode::InvalidDate, "write the time of the order as 2026-12-31 14:30"));
    };
    let named = row.shelf.currency(&row.cells, row.fields.find(Field::Currency))?;
    let first = AMOUNTS.into_iter().find(|field| !row.raw(*field).is_empty()).unwrap_or(Field::Total);
    let written = money(row, first, named)?.map(|money| money.currency);
    let Some(currency) = named.or(written).or(row.shelf.terms.currency) else {
        return Err(row.skip(Field::Currency, ProblemCode::MissingCurrency, "the order has no currency"));
    };
    let mut price = |field| Ok(PriceTag(Money::new(amount(row, field, currency)?.unwrap_or(0), currency)));
    let (total, discount, shipping) = (price(Field::Total)?, price(Field::Discount)?, price(Field::ShippingFee)?);
    let tax = price(Field::Tax)?;
    let refunded = refund(row, currency)?;
    // Agora's own export has a refund of 0 also if the old shop has stated none.
    let kept_column = (0..row.cells.columns.len()).find(|at| row.cells.columns.key(*at) == PAYMENT_KEPT);
    let is_kept = row.shelf.flag(&row.cells, kept_column);
    let coupons = packed_items::parts(row.raw(Field::Coupons), "code:");
    let email = row.email().unwrap_or_else(|Skipped| {
        row.change(Field::Email, ProblemCode::InvalidEmail, "the e-mail address cannot exist: it is left out");
        None
    });
    let person = row.person();
    let moments = [Field::PaidAt, Field::ShippedAt, Field::CancelledAt].map(|field| row.moment(field));
    let statuses = order_status(row, moments.map(|moment| moment.is_some()));
    let [paid_at, shipped_at, cancelled_at] = moments;
    Ok(ImportedOrder {
        row: row.cells.record.row,
        line: row.cells.record.line,
        rows: Vec::new(),
        source: row.filled(Field::Source),
        external_id: row.code(Field::Id).unwrap_or_else(|| number.clone()),
        number,
        status: statuses.order,
        payment_status: statuses.payment,
        shipping_status: statuses.shipping,
        is_cancelled: statuses.is_cancelled,
        is_status_assumed: statuses.is_assumed,
        created_at,
        paid_at,
        shipped_at,
        cancelled_at,
        email,
        phone: person.phone,
        name: person.name,
        shipping_address: person.shipping,
        billing_address: person.billing,
        lines: Vec::new(),
        subtotal: total,
        discount,
        shipping,
        tax,
        is_tax_included: false,
        total,
        refunded: PriceTag(Money::new(refunded.unwrap_or(0), currency)),
        is_refund_stated: refunded.is_some_and(|minor| minor > 0 || is_kept != Some(false)),
        coupons: if coupons.is_empty() {
            row.list(Field::Coupons)
        } else {
            coupons.into_iter().map(str::to_owned).collect()
        },
        payment_method: row.filled(Field::PaymentMethod),
        payment_reference: row.code(Field::PaymentReference),
        shipping_method: row.filled(Field::ShippingMethod),
        parcels: Vec::new(),
        note: row.note(),
    })
}

/// Reads the fields of an order on another row than its head.
fn read_further(
    row: &mut FieldRow<'_>,
    order: &mut ImportedOrder,
    head: &OrderCells,
    has_mark: bool,
) -> Result<(), Skipped> {
    if has_mark && row.shelf.clock.read(row.raw(Field::Date)).is_some_and(|time| time != order.created_at) {
        let message = format!("row {} has the same number with another time", order.row);
        return Err(row.skip(Field::Date, ProblemCode::DuplicateOrder, message));
    }
    head.compare(order.row, row);
    add_parcels(row, &mut order.parcels);
    Ok(())
}

impl Draft {
    /// Reads the row with the fields of the order, and the rows that have waited for it.
    fn begin(&mut self, row: &mut FieldRow<'_>, number: String, packed: &[ColumnIndex]) -> Result<(), Skipped> {
        let mut order = read_head(row, number)?;
        self.packed = read_packed(row, packed, order.total.0.currency)?;
        self.head = OrderCells::of(row);
        add_parcels(row, &mut order.parcels);
        for record in std::mem::take(&mut self.early) {
            let cells = Cells { columns: row.cells.columns, record: &record };
            let mut early = FieldRow { cells, fields: row.fields, shelf: &mut *row.shelf };
            read_further(&mut early, &mut order, &self.head, false)?;
        }
        self.order = Some(Box::new(order));
        Ok(())
    }
}

impl RowReader for Orders {
    fn properties(&self) -> Properties {
        self.properties.clone()
    }

    fn read(&mut self, cells: &Cells<'_>, shelf: &mut Shelf) {
        let mut row = FieldRow { cells: *cells, fields: &self.fields, shelf };
        if row.raw(Field::Date).is_empty() && is_total(row.raw(Field::OrderNo)) {
            let message = "the row adds up the others: it is left out";
            return row.shelf.problems.leave_out(&row.place(Field::OrderNo), ProblemCode::NotSupported, message);
        }
        let (at, number) = if let Some(at) = self.draft_above(cells) {
            let message = "here and below, an item without a number and a date belongs to the order above it";
            if !self.told.contains(&message) {
                self.told.push(message);
                row.change(Field::OrderNo, ProblemCode::OrderContinued, message);
            }
            (at, String::new())
        } else {
            let Ok(number) = order_number(&mut row) else { return };
            (self.draft(cells, &number), number)
        };
        self.keep(cells, at);
        let mark = self.mark_of_head();
        let (mut row, draft) = (FieldRow { cells: *cells, fields: &self.fields, shelf }, &mut self.drafts[at]);
        if !draft.failed.is_empty() || draft.rows.len() > ORDER_ROWS_MAX {
            return;
        }
        let has_mark = !row.raw(mark).is_empty();
        let read = match &mut draft.order {
            Some(order) => read_further(&mut row, order, &draft.head, has_mark),
            None if has_mark => draft.begin(&mut row, number, &self.packed_columns),
            None => {
                draft.early.push(Record { cells: cells.record.cells.clone(), ..*cells.record });
                Ok(())
            }
        };
        if read.is_err() {
            draft.failed.push(cells.record.row);
        }
    }

    fn note_rejected(&mut self, cells: &Cells<'_>) {
        let number = plain_code(unescape_code(cells.text(self.fields.find(Field::OrderNo))));
        let at = self.draft_above(cells).unwrap_or_else(|| self.draft(cells, &number));
        self.keep(cells, at);
        self.drafts[at].failed.push(cells.record.row);
    }

    fn finish(&mut self, shelf: &mut Shelf) {
        for mut draft in std::mem::take(&mut self.drafts) {
            if draft.failed.is_empty() {
                match self.complete(&mut draft, shelf) {
                    Ok(order) => shelf.catalogue.orders.push(order),
                    Err(row) => draft.failed.push(row),
                }
            }
            let Some(cause) = draft.failed.first() else { continue };
            // Each row is named, so that the file of failed rows has the whole order.
            for record in draft.rows.iter().filter(|record| draft.failed.binary_search(&record.row).is_err()) {
                let message = format!("row {cause} of the same order has a problem");
                self.row(record, shelf).skip(Field::OrderNo, ProblemCode::OrphanRow, message);
            }
        }
    }
}
