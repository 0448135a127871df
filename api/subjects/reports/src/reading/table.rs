//! A report as a file.

use std::io::{self, Write};

use agora_api_base::response::time::ShopZone;
use agora_domain::{Currency, Money};
use agora_language::{Language, TextArea};
use agora_tables::{ColumnKind, TableColumn, TableFormat, TableWriter};

use crate::range::ReportInterval;

#[derive(Clone, Copy, Debug)]
pub struct ReportColumn {
    /// The name in NDJSON, which programs read.
    pub name: &'static str,
    pub english: &'static str,
    pub kind: ColumnKind,
}

impl ReportColumn {
    pub const CURRENCY: Self = Self::text("currency", "Currency");

    pub const fn new(kind: ColumnKind, name: &'static str, english: &'static str) -> Self {
        Self { name, english, kind }
    }

    pub const fn text(name: &'static str, english: &'static str) -> Self {
        Self::new(ColumnKind::Text, name, english)
    }

    pub const fn number(name: &'static str, english: &'static str) -> Self {
        Self::new(ColumnKind::Decimal, name, english)
    }
}

/// Returns the columns that [`period_cells`] fills.
pub fn period_columns(interval: Option<ReportInterval>) -> Vec<ReportColumn> {
    let mut columns =
        vec![ReportColumn::new(ColumnKind::Time, "from", "From"), ReportColumn::new(ColumnKind::Time, "to", "To")];
    if interval == Some(ReportInterval::Hour) {
        columns.push(ReportColumn::text("utc_offset", "UTC offset"));
    }
    columns
}

/// Returns the first and the last day of a period, or else its first and last second. An hour also has
/// its offset, because a day can repeat it and a spreadsheet's times have none.
pub fn period_cells(zone: &ShopZone, interval: Option<ReportInterval>, from_ms: i64, to_ms: i64) -> Vec<String> {
    let has_whole_days = [from_ms, to_ms].into_iter().all(|edge| zone.day_start(edge, 0) == edge);
    let write =
        |time_ms: i64| if has_whole_days { zone.written(time_ms, "%Y-%m-%d") } else { zone.local_text(time_ms) };
    let mut cells = vec![write(from_ms), write(to_ms - 1)];
    if interval == Some(ReportInterval::Hour) {
        cells.push(zone.written(from_ms, "UTC%:z"));
    }
    cells
}

/// Writes an amount for a column of numbers, such as `49.00`.
pub fn amount_text(minor: i64, currency: Currency) -> String {
    Money::new(minor, currency).major().to_string()
}

pub struct ReportTable {
    /// The name of the file without its ending, and of the sheet.
    pub(super) name: &'static str,
    columns: Vec<ReportColumn>,
    rows: Box<dyn Iterator<Item = Vec<String>> + Send>,
}

impl ReportTable {
    /// Each row has one cell for each column. Times are written with `ShopZone::local_text`.
    pub fn new(
        name: &'static str,
        columns: Vec<ReportColumn>,
        rows: impl IntoIterator<Item = Vec<String>, IntoIter: Send + 'static>,
    ) -> Self {
        Self { name, columns, rows: Box::new(rows.into_iter()) }
    }

    pub(super) fn write(self, output: impl Write, format: TableFormat, language: &Language) -> io::Result<()> {
        let headings: Vec<_> =
            self.columns.iter().map(|column| language.text(TextArea::Reports, column.english)).collect();
        let columns: Vec<_> =
            self.columns.iter().map(|column| TableColumn { name: column.name, kind: column.kind }).collect();
        let mut writer = TableWriter::with_headings(output, format, self.name, &columns, &headings)?;
        for mut row in self.rows {
            row.resize(columns.len(), String::new());
            writer.row(&row)?;
        }
        writer.finish()
    }
}
