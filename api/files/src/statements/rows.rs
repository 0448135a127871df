//! The parts that all providers' files share: the header, the values of cells, and the checks.

use agora_domain::{
    Currency, Money,
    order::PaymentMethod,
    payments::{STATEMENT_ROWS_MAX, Statement, StatementRow},
    time::Timestamp,
};

use super::error::StatementError;
use crate::{
    amount::{DecimalMark, parse_decimal},
    dates,
    delimited::{CELLS_MAX, Delimited, Record},
    escape::{shorten, trim_cell},
    source::{DELIMITERS, HEADER_ROWS_MAX},
    table::{Cells, ColumnIndex, Columns},
};

/// Offset of the times in the files of WeChat Pay and Alipay, in milliseconds.
pub const CHINA_OFFSET_MS: i64 = 8 * 3_600_000;
/// Maximum number of characters of a cell that a difference or an error repeats.
const CELL_CHARS_MAX: usize = 64;
/// Maximum number of currencies in a file. A reconciliation stores totals for each.
const CURRENCIES_MAX: usize = 50;

/// The file that a reconciliation needs.
#[derive(Clone, Copy)]
pub struct ExpectedStatement<'a> {
    pub provider: PaymentMethod,
    /// The day in the provider's time zone, such as `2026-11-20`.
    pub date: &'a str,
    /// The merchant's number at WeChat Pay, Alipay or UnionPay. Stripe's files contain none.
    pub merchant: &'a str,
    /// Converts a local time to UTC, both in milliseconds, for a file that does not name its zone.
    pub to_utc: Option<&'a dyn Fn(i64) -> i64>,
}

impl ExpectedStatement<'_> {
    pub(super) fn check_day(&self, found: &str) -> Result<(), StatementError> {
        if found == self.date {
            return Ok(());
        }
        Err(StatementError::WrongDay { found: shorten(found, CELL_CHARS_MAX), expected: self.date.into() })
    }

    pub(super) fn wrong_account(&self, found: &str) -> StatementError {
        StatementError::WrongAccount { found: shorten(found, CELL_CHARS_MAX), expected: self.merchant.into() }
    }
}

pub struct StatementHeader {
    pub columns: Columns,
    pub delimiter: u8,
    pub line: u64,
}

impl StatementHeader {
    /// Returns the first line with one of the names and more than one column.
    pub fn find(text: &str, names: &[&str]) -> Option<Self> {
        lines(text).take(HEADER_ROWS_MAX).find_map(|(line, text)| {
            let mut headers = DELIMITERS.into_iter().map(|delimiter| Self {
                columns: Columns::new(&split(line, text, delimiter).cells),
                delimiter,
                line,
            });
            headers.find(|header| header.columns.len() > 1 && header.columns.has_any(names))
        })
    }

    /// Returns the column with one of the names, in the form that [`Cells`] takes.
    pub fn require(&mut self, names: &[&str]) -> Result<Option<ColumnIndex>, StatementError> {
        let missing = || StatementError::Damaged(format!("the column {} is missing", names[0]));
        self.columns.take(names).map(Some).ok_or_else(missing)
    }

    /// Returns the lines below the header that are not blank, for files whose cells have no line
    /// breaks.
    pub fn records<'a>(&'a self, text: &'a str) -> impl Iterator<Item = Record> + 'a {
        let below = lines(text).filter(|(line, _)| *line > self.line);
        below.map(|(line, text)| split(line, text, self.delimiter)).filter(|record| !record.is_blank())
    }

    /// Returns the cells of a record that reaches the last column of `needed`.
    pub fn cells<'a>(
        &'a self,
        record: &'a Record,
        needed: &[Option<ColumnIndex>],
    ) -> Result<Cells<'a>, StatementError> {
        if needed.iter().flatten().any(|column| *column >= record.cells.len()) {
            return Err(StatementError::Incomplete(format!("line {} ends too early", record.line)));
        }
        Ok(Cells { columns: &self.columns, record })
    }
}

/// Returns the records below the header, for files that quote their cells.
pub fn quoted_records<'a>(
    text: &'a str,
    header: &'a StatementHeader,
) -> impl Iterator<Item = Result<Record, StatementError>> + 'a {
    let is_data =
        |record: &Record| record.line > header.line && !record.is_blank() && !header.columns.is_header(record);
    let records =
        Delimited::new(text.as_bytes(), header.delimiter).filter(move |record| record.as_ref().map_or(true, is_data));
    records.map(|record| record.map_err(|_| StatementError::Incomplete("a quotation mark is never closed".into())))
}

/// Returns the lines with their numbers.
pub fn lines(text: &str) -> impl Iterator<Item = (u64, &str)> {
    (1..).zip(text.lines().flat_map(|line| line.split('\r')))
}

/// Splits a line. WeChat Pay begins each value with a backtick, and neither it nor Alipay quotes the
/// commas and quotation marks in a text.
fn split(line: u64, text: &str, delimiter: u8) -> Record {
    let separator = char::from(delimiter);
    let may_have_quotes = !text.starts_with('`') || text.contains("\"`");
    let quoted = may_have_quotes.then(|| Delimited::new(text.as_bytes(), delimiter).next());
    let pieces: Vec<String> = match quoted.flatten() {
        Some(Ok(record)) => record.cells,
        _ => text.split(separator).take(CELLS_MAX).map(str::to_owned).collect(),
    };
    let has_backticks = pieces.first().is_some_and(|first| trim_cell(first).starts_with('`'));
    let mut cells: Vec<String> = Vec::with_capacity(pieces.len());
    for piece in pieces.iter().map(|piece| trim_cell(piece)).filter(|piece| !has_backticks || !piece.is_empty()) {
        match (piece.strip_prefix('`'), cells.last_mut()) {
            (None, Some(last)) if has_backticks => last.extend(std::iter::once(separator).chain(piece.chars())),
            (value, _) => cells.push(value.unwrap_or(piece).to_owned()),
        }
    }
    Record { row: line, line, cells }
}

pub fn bad_cell(cells: &Cells<'_>, column: Option<ColumnIndex>, expected: &str) -> StatementError {
    let place = cells.place(column);
    let value = shorten(place.value, CELL_CHARS_MAX);
    StatementError::Damaged(format!("line {}: {} is \"{value}\", expected {expected}", place.line, place.column))
}

/// Reads a number that identifies something, unless a spreadsheet has rounded it.
pub fn reference(cells: &Cells<'_>, column: Option<ColumnIndex>) -> Result<String, StatementError> {
    let text = cells.text(column);
    if text.contains("E+") {
        return Err(bad_cell(cells, column, "a number with all its digits"));
    }
    Ok(shorten(text, CELL_CHARS_MAX))
}

pub fn currency(cells: &Cells<'_>, column: Option<ColumnIndex>) -> Result<Currency, StatementError> {
    cells.text(column).to_ascii_uppercase().parse().map_err(|_| bad_cell(cells, column, "a currency"))
}

pub fn money(
    cells: &Cells<'_>,
    column: Option<ColumnIndex>,
    mark: DecimalMark,
    currency: Currency,
) -> Result<Money, StatementError> {
    let minor = parse_decimal(cells.text(column), mark, currency.exponent());
    minor
        .map(|minor| Money::new(minor, currency))
        .map_err(|_| bad_cell(cells, column, &format!("an amount in {currency}")))
}

/// Reads a time as if it were UTC, in milliseconds.
pub fn local_time(cells: &Cells<'_>, column: Option<ColumnIndex>) -> Result<i64, StatementError> {
    parse_time(cells.text(column)).ok_or_else(|| bad_cell(cells, column, "a time such as 2026-11-20 08:53:20"))
}

pub fn parse_time(text: &str) -> Option<i64> {
    let (date, clock) = text.trim_end_matches('Z').split_once([' ', 'T'])?;
    let seconds = if clock.matches(':').count() == 1 { ":00" } else { "" };
    let time = format!("{}T{:0>8}.000Z", dates::day(date)?, format!("{clock}{seconds}"));
    time.parse().ok().map(Timestamp::ms)
}

pub fn day_of(time_ms: i64) -> String {
    Timestamp::from_ms(time_ms).map_or_else(String::new, |time| time.to_string()[.."2026-11-20".len()].to_owned())
}

/// Compares a sum that the file states with that of its rows.
pub fn check_total(name: &str, stated: &str, sum: i128, exponent: u32) -> Result<(), StatementError> {
    if parse_decimal(stated, DecimalMark::Point, exponent).is_ok_and(|stated| i128::from(stated).abs() == sum.abs()) {
        return Ok(());
    }
    let stated = shorten(stated, CELL_CHARS_MAX);
    Err(StatementError::Incomplete(format!("its rows do not add up to {name} \"{stated}\"")))
}

pub fn missing_totals() -> StatementError {
    StatementError::Incomplete("the totals at its end are missing".into())
}

pub fn add_row(statement: &mut Statement, row: StatementRow) -> Result<(), StatementError> {
    if statement.rows.len() + statement.holds.len() == STATEMENT_ROWS_MAX {
        return Err(StatementError::TooLarge { max: STATEMENT_ROWS_MAX, what: "rows" });
    }
    // The list of fees counts the currencies.
    add_fee(statement, Money::new(0, row.amount.currency))?;
    statement.rows.push(row);
    Ok(())
}

pub fn add_hold(statement: &mut Statement, row: StatementRow) -> Result<(), StatementError> {
    add_row(statement, row)?;
    statement.holds.extend(statement.rows.pop());
    Ok(())
}

pub fn add_fee(statement: &mut Statement, fee: Money) -> Result<(), StatementError> {
    let is_full = statement.fees.len() == CURRENCIES_MAX;
    match statement.fees.iter_mut().find(|sum| sum.currency == fee.currency) {
        Some(sum) => *sum = sum.plus(fee).ok_or_else(|| StatementError::Damaged("the fees are too large".into()))?,
        None if is_full => return Err(StatementError::TooLarge { max: CURRENCIES_MAX, what: "currencies" }),
        None => statement.fees.push(fee),
    }
    Ok(())
}
